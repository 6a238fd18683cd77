package archive

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/objectstore"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Inventory has the backups and segments at a location. They can belong to several histories, so only the Listing of
// one history says what can be restored.
type Inventory struct {
	archive  Archive
	backups  []Entry   // in the order of their IDs
	segments []Segment // those whose manifests are readable, including the heads
}

// Survey reads all manifests at the location. It needs no key. earlier, which may be nil, supplies those that it has,
// if they still exist and cannot have changed.
func (a Archive) Survey(ctx context.Context, earlier *Inventory) (*Inventory, error) {
	known := map[string]*Manifest{}
	if earlier != nil {
		for _, m := range earlier.manifests() {
			known[m.ID] = m
		}
	}
	// Writers store a backup before they delete its segments, so the backups must be read last.
	clusters, err := a.Store.List(ctx, "archive")
	if err != nil {
		return nil, err
	}
	v := &Inventory{archive: a}
	for _, c := range slices.DeleteFunc(clusters, func(e objectstore.Entry) bool { return !e.IsDirectory }) {
		segments, err := a.readSegments(ctx, c.Name, known)
		if err != nil {
			return nil, err
		}
		v.segments = append(v.segments, segments...)
	}
	v.backups, err = a.readBackups(ctx, known)
	return v, err
}

// listIDs returns the wanted IDs in one of the two directories. prefix is empty for backups.
func (a Archive) listIDs(
	ctx context.Context, directory, prefix string, wanted func(id string) bool,
) (ids []string, _ error) {
	found, err := a.Store.List(ctx, strings.TrimSuffix(pathOf(directory, prefix), "/"))
	for _, e := range found {
		if id := prefix + strings.TrimSuffix(e.Name, ".json"); wanted(id) {
			ids = append(ids, id)
		}
	}
	return ids, err
}

// readEntries lists the wanted manifests, and reads those that are not known. The entry of one that has been deleted
// in between has only its ID.
func (a Archive) readEntries(
	ctx context.Context, prefix string, wanted func(id string) bool, known map[string]*Manifest,
) ([]Entry, error) {
	const concurrentReads = 8
	ids, err := a.listIDs(ctx, "manifests", prefix, wanted)
	if err != nil {
		return nil, err
	}
	all := make([]Entry, len(ids))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for i, id := range ids {
		all[i] = Entry{ID: id, Manifest: known[id]}
		if known[id] != nil {
			continue
		}
		group.Go(func() (err error) {
			all[i].Manifest, err = a.ReadManifest(ctx, id)
			if isProblem(err) {
				all[i].Problem = err
			} else if !objectstore.IsMissing(err) {
				return err
			}
			return nil
		})
	}
	return all, group.Wait()
}

func (a Archive) readBackups(ctx context.Context, known map[string]*Manifest) ([]Entry, error) {
	begun, err := a.listIDs(ctx, "data", "", isID)
	if err != nil {
		return nil, err
	}
	all, err := a.readEntries(ctx, "", isID, known)
	for _, id := range begun {
		all = append(all, Entry{ID: id})
	}
	slices.SortStableFunc(all, func(a, b Entry) int { return strings.Compare(a.ID, b.ID) })
	return slices.CompactFunc(all, func(a, b Entry) bool { return a.ID == b.ID }), err
}

// readSegments returns the segments and the heads of a cluster. Writers store a segment before the head, so the heads
// must be read first. It starts again if a segment is replaced meanwhile.
func (a Archive) readSegments(ctx context.Context, cluster string, known map[string]*Manifest) ([]Segment, error) {
	const attempts = 5
	for attempt := 1; ; attempt++ {
		heads, err := a.readEntries(ctx, cluster+"/", isHead, nil)
		if err != nil {
			return nil, err
		}
		others, err := a.readEntries(ctx, cluster+"/", isSegment, known)
		if err != nil {
			return nil, err
		}
		var all []Segment
		replaced := false
		for _, e := range slices.Concat(heads, others) {
			if m := e.Manifest; m != nil {
				named, _ := parseSegment(e.ID)
				all = append(all, Segment{ID: e.ID, Start: m.Start, End: m.End, Level: named.Level, Manifest: m})
				known[e.ID] = m
			} else if e.Problem == nil {
				replaced = true
			}
		}
		if !replaced || attempt == attempts {
			return all, nil
		}
	}
}

func (v *Inventory) manifests() (all []*Manifest) {
	for _, e := range v.backups {
		if e.Manifest != nil {
			all = append(all, e.Manifest)
		}
	}
	for _, s := range v.segments {
		all = append(all, s.Manifest)
	}
	return all
}

// RequireOwn returns error 55000 if a cluster would share the location with another one, and either archives to it. The
// newest state at such a location would be that of either cluster by turns.
func (v *Inventory) RequireOwn(cluster string, continuous bool) error {
	for _, e := range v.backups {
		if e.Manifest != nil && e.Manifest.Cluster != cluster && (continuous || e.Manifest.Continuous) {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "backup %s is from another cluster", e.ID).
				WithDetail("A location with a continuous archive belongs to one cluster.").
				WithHint("Use a new location.")
		}
	}
	return nil
}

// DeleteSegments removes the segments of a lineage for which unneeded holds, including incomplete ones, and the heads
// that it has left behind. It keeps those that another lineage shares, or may be writing.
func (v *Inventory) DeleteSegments(ctx context.Context, own Lineage, unneeded func(Segment) bool) error {
	incomplete, err := v.archive.listIDs(ctx, "data", own.Cluster+"/", isSegment)
	if err != nil {
		return err
	}
	var ownEnd, foreignEnd hlc.Timestamp
	for _, m := range v.manifests() {
		if !own.Has(m) {
			foreignEnd = foreignEnd.Max(m.End)
		} else if isHead(m.ID) {
			ownEnd = ownEnd.Max(m.End)
		}
	}
	// A marked backup cannot replace unmarked segments, which may be from another history.
	keepsUnmarked := slices.ContainsFunc(v.backups, func(e Entry) bool {
		return e.Manifest != nil && !e.Manifest.IsMarked()
	})
	var ids []string
	isExclusive, complete := v.ExclusiveTo(own), map[string]bool{}
	for _, s := range v.segments {
		complete[s.ID] = true
		obsolete := unneeded(s) && (s.Manifest.IsMarked() || !keepsUnmarked)
		if isHead(s.ID) { // Release 0.1.0 requires its own head, which has no timeline.
			name := s.Manifest.Timeline()
			obsolete = s.End.Less(ownEnd) && name != "" && name != own.Name()
		}
		if obsolete && isExclusive(s.Manifest) {
			ids = append(ids, s.ID)
		}
	}
	for _, id := range incomplete {
		if s, _ := parseSegment(id); !complete[id] && foreignEnd.Less(s.Start) && unneeded(s) {
			ids = append(ids, id)
		}
	}
	for _, id := range ids {
		if err := v.archive.Delete(ctx, id); err != nil {
			return err
		}
	}
	return nil
}
