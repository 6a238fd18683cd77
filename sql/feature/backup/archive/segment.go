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
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
)

// Segment is a part of a continuous archive, with the changes of a cluster in (Start, End]. It has the files of a
// backup, but no parent: it continues any backup or segment of its Lineage that ends within [Start, End). Segments may
// therefore overlap, and two nodes that write them at once do no harm.
//
// Each timeline has a head, a segment without changes whose manifest is replaced all the time. It begins where the last
// changes end. An idle cluster thus adds no files, and the loss of the newest segments shows as a hole.
type Segment struct {
	ID         string
	Start, End hlc.Timestamp // whole microseconds
	// Level is 0 at first. A segment that replaces others has a higher level than they do.
	Level int
	// Manifest is nil if the segment is incomplete.
	Manifest *Manifest
}

// NewSegmentID returns an unused ID for a segment of a cluster.
func NewSegmentID(cluster string, start, end hlc.Timestamp, level int) string {
	return fmt.Sprintf("%s/%s-%s-%d-%s", cluster, end.Time().Format(idLayout), start.Time().Format(idLayout), level,
		strings.ToLower(rand.Text()[:8]))
}

func parseSegment(id string) (_ Segment, ok bool) {
	_, name, _ := strings.Cut(id, "/")
	parts := strings.Split(name, "-")
	if len(parts) != 4 {
		return Segment{}, false
	}
	end, errEnd := time.Parse(idLayout, parts[0])
	start, errStart := time.Parse(idLayout, parts[1])
	level, errLevel := strconv.Atoi(parts[2])
	return Segment{
		ID: id, Level: level,
		Start: hlc.Timestamp{WallTime: start.UnixNano()}, End: hlc.Timestamp{WallTime: end.UnixNano()},
	}, cmp.Or(errEnd, errStart, errLevel) == nil
}

func isSegment(id string) bool {
	_, ok := parseSegment(id)
	return ok
}

func isHead(id string) bool { return strings.Contains(id, "/head") }

// HeadOf returns the ID of the head of the timeline in which m was written.
func HeadOf(m *Manifest) string { return m.Cluster + "/head-" + m.Timeline() }

// EnsureHead writes a head that covers no time, unless the timeline of m has one. It must precede the commit of a
// backup that is Continuous.
func (a Archive) EnsureHead(ctx context.Context, m *Manifest) error {
	_, err := a.ReadManifest(ctx, HeadOf(m))
	if !objectstore.IsMissing(err) && !isProblem(err) {
		return err
	}
	return a.Commit(ctx, &Manifest{
		ID: HeadOf(m), Scope: m.Scope, Cluster: m.Cluster, History: m.History, Version: m.Version, Salt: m.Salt,
		Calendar: m.Calendar,
	})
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

// uncoveredAfter returns the time between a usable backup and the next one, which only segments can
// cover. ok is false if there is no such time.
func (l Listing) uncoveredAfter(i int) (_ Interval, ok bool) {
	if !l[i].IsUsableBackup() {
		return Interval{}, false
	}
	m, next := l[i].Manifest, hlc.MaxTimestamp
	for _, e := range l[i+1:] {
		if e.IsUsableBackup() {
			next = next.Min(e.Manifest.Start)
		}
		if next.LessEq(m.End) {
			return Interval{}, false
		}
	}
	return Interval{m.End, next}, true
}

// Superseded returns a function that reports whether the backups leave no use for a segment.
func (l Listing) Superseded() func(Segment) bool {
	var open []Interval
	for i := range l {
		if uncovered, ok := l.uncoveredAfter(i); ok {
			open = append(open, uncovered)
		}
	}
	return func(s Segment) bool { return len(open) > 0 && !slices.ContainsFunc(open, s.overlaps) }
}

func (s Segment) overlaps(i Interval) bool { return i.From.Less(s.End) && s.Start.Less(i.To) }

// addArchives adds an entry for the segments that continue each backup, and another one if some of them are missing.
func (v *Inventory) addArchives(l Listing, of Lineage) (all Listing) {
	for i, e := range l {
		all = append(all, e)
		open, ok := l.uncoveredAfter(i)
		if !ok {
			continue
		}
		segments := v.Segments(of, e.Manifest)
		cover, reached := Cover(segments, open.From, open.To)
		if len(cover) > 0 {
			run := e.continuation(of, "archive", Interval{open.From, reached})
			run.Segments = cover
			all = append(all, run)
		}
		lost, resumes := Interval{reached, reached}, open.To
		for _, s := range segments {
			if s.overlaps(Interval{reached, open.To}) {
				lost.To, resumes = lost.To.Max(s.End.Min(open.To)), resumes.Min(s.Start)
			}
		}
		hole := e.continuation(of, "missing", lost)
		needsHead := open.To == hlc.MaxTimestamp && (e.Manifest.Continuous || len(cover) > 0)
		if lost.From.Less(lost.To) {
			hole.Problem = v.archive.damaged("archive", fmt.Sprintf("lacks the changes from %s to %s",
				FormatTime(of.Calendar, reached), FormatTime(of.Calendar, resumes)))
		} else if needsHead && !v.hasHead(of, e.Manifest) {
			hole.Problem = v.archive.damaged("archive", "has no readable head, so its end is unknown")
		}
		if hole.Problem != nil {
			all = append(all, hole)
		}
	}
	return all
}

// hasHead reports whether one of the timelines of a lineage has a head that may continue a backup.
func (v *Inventory) hasHead(of Lineage, base *Manifest) bool {
	return slices.ContainsFunc(v.segments, func(s Segment) bool {
		return isHead(s.ID) && s.Manifest.IsMarked() == base.IsMarked() && of.History.Includes(s.Manifest.Timeline())
	})
}

// continuation returns an entry for a part of the archive that follows a backup. Its ID sorts directly after e's.
func (e Entry) continuation(of Lineage, suffix string, i Interval) Entry {
	m := *e.Manifest
	m.History, m.Calendar = of.History, of.Calendar
	m.ID, m.Parent, m.Start, m.End = e.ID+"+"+suffix, e.ID, i.From, i.To
	m.Bytes, m.Contents, m.Continuous, m.summarizes = 0, Trailer{}, true, true
	return Entry{ID: m.ID, Manifest: &m}
}

// verifySegments reads every byte of some segments. It skips those that have been replaced since they were listed.
func (a Archive) verifySegments(ctx context.Context, segments []Segment) error {
	for _, s := range segments {
		err := a.verifyFiles(ctx, s.Manifest, func(int64) error { return nil })
		if err == nil {
			continue
		}
		if _, again := a.ReadManifest(ctx, s.ID); !objectstore.IsMissing(again) {
			return err
		}
	}
	return nil
}
