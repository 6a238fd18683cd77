package archive

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/stream/timeline"
)

func (v *Inventory) addBackup(l Lineage, end int) {
	m := &Manifest{
		ID: NewID(second(end), 0), Start: second(end), End: second(end), Version: version.First,
		Cluster: l.Cluster, History: l.History, Calendar: l.Calendar,
	}
	v.backups = append(v.backups, Entry{ID: m.ID, Manifest: m})
}

func (v *Inventory) addHead(l Lineage, start, end int) {
	m := &Manifest{Start: second(start), End: second(end), Cluster: l.Cluster, History: l.History}
	v.segments = append(v.segments, Segment{ID: HeadOf(m), Start: m.Start, End: m.End, Manifest: m})
}

func TestMarkedAndUnmarkedFilesStayApart(t *testing.T) {
	original := Lineage{Cluster: "c"}
	clone := Lineage{Cluster: "c", History: timeline.History{{Timeline: "a", Number: 1}}}
	v := &Inventory{archive: newArchive(t)}
	v.addBackup(original, 1)
	v.addHead(original, 1, 9)
	v.addBackup(clone, 3)
	v.addHead(clone, 3, 6)
	for name, end := range map[string]int{"a": 6, unmarkedName: 9} {
		l, err := v.Choose(Lineage{}, name, hlc.Timestamp{})
		check(t, err)
		if newest := v.Listing(l).Newest(); newest.Problem != nil || newest.Manifest.End != second(end) {
			t.Errorf("timeline %s ends at %v with the problem %v", name, newest.Manifest.End, newest.Problem)
		}
	}
	if _, err := v.Choose(Lineage{}, "", hlc.Timestamp{}); err == nil {
		t.Error("the newest state omits the later changes of release 0.1.0")
	}
}

func TestOwnTimelineDoesNotLeadIntoAClone(t *testing.T) {
	shared := timeline.Mark{Timeline: "a", Number: 1}
	original := Lineage{Cluster: "c", History: timeline.History{shared}}
	restarted := Lineage{Cluster: "c", History: timeline.History{shared, {Timeline: "b", Number: 2}}}
	v := &Inventory{archive: newArchive(t)}
	v.addBackup(original, 1)
	v.addBackup(Lineage{Cluster: "c", History: timeline.History{shared, {Timeline: "clone", Number: 2}}}, 2)
	for _, own := range []Lineage{original, restarted} {
		if l, err := v.Choose(own, "a", hlc.Timestamp{}); err != nil || l.Name() != own.Name() {
			t.Errorf("timeline %s has chosen %q, %v", own.Name(), l.Name(), err)
		}
	}
}

func TestChoiceOfClusterIgnoresTheLead(t *testing.T) {
	v := &Inventory{}
	v.addBackup(Lineage{Cluster: "new"}, 20)
	v.addBackup(Lineage{Cluster: "old", Calendar: hlc.Calendar{{Lead: 100 * time.Second}}}, 110)
	for _, c := range []struct {
		own  string
		at   int
		want string
	}{{"new", 0, "new"}, {"old", 0, "new"}, {"third", 0, "new"}, {"new", 10, "old"}, {"old", 20, "new"}} {
		if l, err := v.Choose(Lineage{Cluster: c.own}, "", second(c.at)); err != nil || l.Cluster != c.want {
			t.Errorf("%+v: got %q, %v", c, l.Cluster, err)
		}
	}
}

func TestTimeAfterACorrectionIsNotRestoredFromBeforeTheJump(t *testing.T) {
	jump := hlc.Correction{From: second(10).WallTime, To: second(1010).WallTime}
	correction := hlc.Correction{From: second(1030).WallTime, To: second(1030).WallTime, Lead: 1000 * time.Second}
	restart := hlc.Correction{From: second(1012).WallTime, To: second(1015).WallTime}
	v, writer := &Inventory{}, Lineage{Cluster: "a", Calendar: hlc.Calendar{jump, restart}}
	v.addBackup(writer, 1020)
	corrected := Lineage{Cluster: "a", Calendar: hlc.Calendar{jump, restart, correction}}
	for _, c := range []struct {
		own       Lineage
		at, now   int
		isRefused bool
	}{
		{corrected, 5, 1050, false}, {corrected, 40, 1050, true}, {corrected, 40, 9000, true},
		{Lineage{Cluster: "b"}, 5, 50, false}, {Lineage{Cluster: "b"}, 40, 50, true},
		{writer, 40, 1050, false}, // No node was running then.
	} {
		if err := v.Listing(writer).CheckResolved(second(c.at), c.own, second(c.now)); (err != nil) != c.isRefused {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
