package archive

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/jobs/objectstore"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Segment is a part of a continuous archive, with the changes of a cluster in (Start, End]. It has the files of a
// backup, but no parent: it continues any backup or segment of its cluster that ends within [Start, End). Segments may
// therefore overlap, and two nodes that write them at once do no harm.
//
// The ID has all fields, so that listing an archive does not read its manifests. The exception is the head, a segment
// without changes whose manifest is replaced all the time. It begins where the last changes end. An idle cluster thus
// adds no files, and the loss of the newest segments shows as a hole.
type Segment struct {
	ID         string
	Start, End hlc.Timestamp // whole microseconds
	// Level is 0 at first. A segment that replaces others has a higher level than they do.
	Level int

	head *Manifest
}

// NewSegmentID returns an unused ID for a segment of a cluster.
func NewSegmentID(cluster string, start, end hlc.Timestamp, level int) string {
	return fmt.Sprintf("%s/%s-%s-%d-%s", cluster, end.Time().Format(idLayout), start.Time().Format(idLayout), level,
		strings.ToLower(rand.Text()[:8]))
}

func parseSegment(cluster, name string) (_ Segment, ok bool) {
	parts := strings.Split(name, "-")
	if len(parts) != 4 {
		return Segment{}, false
	}
	end, errEnd := time.Parse(idLayout, parts[0])
	start, errStart := time.Parse(idLayout, parts[1])
	level, errLevel := strconv.Atoi(parts[2])
	return Segment{
		ID: cluster + "/" + name, Level: level,
		Start: hlc.Timestamp{WallTime: start.UnixNano()}, End: hlc.Timestamp{WallTime: end.UnixNano()},
	}, cmp.Or(errEnd, errStart, errLevel) == nil
}

func headOf(cluster string) string { return cluster + "/head" }

// WriteHead records that nothing has changed in (m.Start, m.End], and that the archive is complete up to then.
func (a Archive) WriteHead(ctx context.Context, m Manifest) error {
	m.ID = headOf(m.Cluster)
	return a.Commit(ctx, &m)
}

// EnsureHead writes a head that covers no time, unless the cluster of m has one. It must precede the commit of a backup
// that is Continuous.
func (a Archive) EnsureHead(ctx context.Context, m *Manifest) error {
	_, err := a.ReadManifest(ctx, headOf(m.Cluster))
	if !objectstore.IsMissing(err) && !isProblem(err) {
		return err
	}
	return a.WriteHead(ctx, Manifest{Scope: m.Scope, Cluster: m.Cluster, Version: m.Version, Salt: m.Salt})
}

// KeepHead copies a cluster's head to an ordinary segment, so that its time stays covered when the archive skips ahead.
func (a Archive) KeepHead(ctx context.Context, cluster string) error {
	m, err := a.ReadManifest(ctx, headOf(cluster))
	switch {
	case err != nil && !objectstore.IsMissing(err) && !isProblem(err):
		return err
	case err != nil || m.Start == m.End || a.authenticate(m) != nil:
		return nil
	}
	m.ID = NewSegmentID(cluster, m.Start, m.End, 0)
	return a.Commit(ctx, m)
}

// Segments returns the complete segments of a cluster, without the head.
func (a Archive) Segments(ctx context.Context, cluster string) ([]Segment, error) {
	return a.segmentsIn(ctx, cluster, "manifests")
}

func (a Archive) segmentsIn(ctx context.Context, cluster, directory string) (all []Segment, _ error) {
	found, err := a.Store.List(ctx, "archive/"+cluster+"/"+directory)
	for _, e := range found {
		if s, ok := parseSegment(cluster, strings.TrimSuffix(e.Name, ".json")); ok {
			all = append(all, s)
		}
	}
	return all, err
}

// DeleteSegments removes the segments of a cluster for which unneeded holds, including incomplete ones.
func (a Archive) DeleteSegments(ctx context.Context, cluster string, unneeded func(Segment) bool) error {
	for _, directory := range []string{"manifests", "data"} {
		found, err := a.segmentsIn(ctx, cluster, directory)
		for i := 0; err == nil && i < len(found); i++ {
			if unneeded(found[i]) {
				err = a.Delete(ctx, found[i].ID)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Cover returns the fewest segments that lead without a hole from one timestamp towards another, and how far they get.
func Cover(all []Segment, from, to hlc.Timestamp) (cover []Segment, reached hlc.Timestamp) {
	all = slices.SortedFunc(slices.Values(all), func(a, b Segment) int {
		return cmp.Or(a.Start.Compare(b.Start), b.Level-a.Level, strings.Compare(a.ID, b.ID))
	})
	for from.Less(to) {
		best := Segment{End: from}
		for ; len(all) > 0 && all[0].Start.LessEq(from); all = all[1:] {
			if best.End.Less(all[0].End) {
				best = all[0]
			}
		}
		if best.End == from {
			break
		}
		cover, from = append(cover, best), best.End
	}
	return cover, from.Min(to)
}

// ReadSegment returns the manifest of a segment. The error is 58P01 if it has been deleted since it was listed.
func (a Archive) ReadSegment(ctx context.Context, s Segment) (*Manifest, error) {
	if s.head != nil {
		return s.head, nil
	}
	return a.ReadManifest(ctx, s.ID)
}

// listSegments returns the segments and the readable head of each cluster. Writers store a segment before the head, and
// a backup before they delete its segments. The head must thus be read first and the backups last.
func (a Archive) listSegments(ctx context.Context) (map[string][]Segment, error) {
	clusters, err := a.Store.List(ctx, "archive")
	if err != nil {
		return nil, err
	}
	all := map[string][]Segment{}
	for _, c := range slices.DeleteFunc(clusters, func(e objectstore.Entry) bool { return !e.IsDirectory }) {
		head, err := a.ReadManifest(ctx, headOf(c.Name))
		if err != nil && !objectstore.IsMissing(err) && !isProblem(err) {
			return nil, err
		}
		if all[c.Name], err = a.Segments(ctx, c.Name); err != nil {
			return nil, err
		}
		if head != nil {
			all[c.Name] = append(all[c.Name], Segment{ID: head.ID, Start: head.Start, End: head.End, head: head})
		}
	}
	return all, nil
}

// uncoveredAfter returns the time between a usable backup and the next one of its cluster, which only segments can
// cover. ok is false if there is no such time.
func (l Listing) uncoveredAfter(i int) (_ Interval, ok bool) {
	if !l[i].IsUsableBackup() {
		return Interval{}, false
	}
	m, next := l[i].Manifest, hlc.MaxTimestamp
	for _, e := range l[i+1:] {
		if e.IsUsableBackup() && e.Manifest.Cluster == m.Cluster {
			next = next.Min(e.Manifest.Start)
		}
		if next.LessEq(m.End) {
			return Interval{}, false
		}
	}
	return Interval{m.End, next}, true
}

// Superseded returns a function that reports whether the backups of a cluster leave no use for one of its segments.
func (l Listing) Superseded(cluster string) func(Segment) bool {
	var open []Interval
	for i, e := range l {
		if uncovered, ok := l.uncoveredAfter(i); ok && e.Manifest.Cluster == cluster {
			open = append(open, uncovered)
		}
	}
	return func(s Segment) bool { return len(open) > 0 && !slices.ContainsFunc(open, s.overlaps) }
}

func (s Segment) overlaps(i Interval) bool { return i.From.Less(s.End) && s.Start.Less(i.To) }

// addArchives adds an entry for the segments that continue each backup, and another one if some of them are missing.
func (a Archive) addArchives(ctx context.Context, l Listing, byCluster map[string][]Segment) (all Listing, _ error) {
	for i, e := range l {
		all = append(all, e)
		open, ok := l.uncoveredAfter(i)
		if !ok {
			continue
		}
		segments := byCluster[e.Manifest.Cluster]
		cover, reached := Cover(segments, open.From, open.To)
		if len(cover) > 0 {
			run := e.continuation("archive", Interval{open.From, reached})
			run.Segments = cover
			all = append(all, run)
		}
		lost, resumes := Interval{reached, reached}, open.To
		for _, s := range segments {
			if s.overlaps(Interval{reached, open.To}) {
				lost.To, resumes = lost.To.Max(s.End.Min(open.To)), resumes.Min(s.Start)
			}
		}
		hole, head := e.continuation("missing", lost), headOf(e.Manifest.Cluster)
		if lost.From.Less(lost.To) {
			hole.Problem = a.damaged("archive",
				fmt.Sprintf("lacks the changes from %s to %s", FormatTime(reached), FormatTime(resumes)))
		} else if open.To == hlc.MaxTimestamp && (e.Manifest.Continuous || len(cover) > 0) {
			_, hole.Problem = a.ReadManifest(ctx, head)
		}
		if objectstore.IsMissing(hole.Problem) {
			hole.Problem = a.damaged(manifestOf(head), "is missing, so the end of the archive is unknown")
		}
		if isProblem(hole.Problem) {
			all = append(all, hole)
		} else if hole.Problem != nil {
			return nil, hole.Problem
		}
	}
	return all, nil
}

// continuation returns an entry for a part of the archive that follows a backup. Its ID sorts directly after e's.
func (e Entry) continuation(suffix string, i Interval) Entry {
	m := *e.Manifest
	m.ID, m.Parent, m.Start, m.End = e.ID+"+"+suffix, e.ID, i.From, i.To
	m.Bytes, m.Contents, m.Continuous, m.summarizes = 0, Trailer{}, true, true
	return Entry{ID: m.ID, Manifest: &m}
}

// verifySegments reads every byte of some segments. It skips those that have been replaced since they were listed.
func (a Archive) verifySegments(ctx context.Context, segments []Segment) error {
	for _, s := range segments {
		m, err := a.ReadSegment(ctx, s)
		if err == nil {
			err = a.verifyFiles(ctx, m, func(int64) error { return nil })
		}
		if err == nil {
			continue
		}
		if _, again := a.ReadSegment(ctx, s); !objectstore.IsMissing(again) {
			return err
		}
	}
	return nil
}

// RequireOwn returns error 55000 if a cluster would share the location with another one, and either archives to it. The
// newest state at such a location would be that of either cluster by turns.
func (l Listing) RequireOwn(cluster string, continuous bool) error {
	for _, e := range l {
		if e.Manifest != nil && e.Manifest.Cluster != cluster && (continuous || e.Manifest.Continuous) {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "backup %s is from another cluster", e.ID).
				WithDetail("A location with a continuous archive belongs to one cluster.").
				WithHint("Use a new location.")
		}
	}
	return nil
}
