package backup

import (
	"bytes"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
)

// backupSet is what a restore reads: a chain of backups, followed by the segments that lead on to the restored time.
type backupSet struct {
	archive.Archive
	chain    []*archive.Manifest
	segments []archive.Segment

	// open sets the remaining fields. contents are those of the last backup and of the segments.
	contents      []*archive.Contents
	layers        []archive.Layer
	indexes       map[string]archive.Index // by prefix
	transactionID int64
}

// findSet chooses the backups and segments for a restore. The choice can differ between attempts, because an archive
// replaces its segments, but the data at the restored time cannot.
func (p *restorePayload) findSet(ctx context.Context, a archive.Archive) (*backupSet, error) {
	inventory, err := a.Survey(ctx, nil)
	if err != nil {
		return nil, err
	}
	lineage, err := p.lineageIn(inventory)
	if err != nil {
		return nil, err
	}
	listing := inventory.Listing(lineage)
	m, err := listing.Covering(p.At)
	if err != nil {
		return nil, err
	}
	set := &backupSet{Archive: a}
	set.chain, set.segments = listing.Sources(m, p.At)
	return set, nil
}

// lineageIn returns the lineage that the restore has chosen or, if that has grown since, the longer one. Its newer
// files may have replaced the others, and have the same data at the restored time.
func (p *restorePayload) lineageIn(inventory *archive.Inventory) (archive.Lineage, error) {
	chosen := archive.Lineage{Cluster: p.Cluster, History: p.History}
	_, err := inventory.Listing(chosen).Covering(p.At)
	if err == nil {
		return chosen, nil
	}
	for _, l := range inventory.Lineages() {
		if l.Cluster == p.Cluster && l.History.Contains(p.History.Last()) {
			return l, nil
		}
	}
	return chosen, err
}

// last returns the newest backup of the set.
func (set *backupSet) last() *archive.Manifest { return set.chain[len(set.chain)-1] }

// isReplaced reports whether a restore would now read other segments than those of a set.
func (p *restorePayload) isReplaced(ctx context.Context, set *backupSet) bool {
	now, err := p.findSet(ctx, set.Archive)
	return err == nil && !slices.EqualFunc(set.segments, now.segments, func(a, b archive.Segment) bool {
		return a.ID == b.ID
	})
}

// openSet reads the contents of a set, and checks that its files are present.
func (s *Service) openSet(ctx context.Context, set *backupSet, r *RestoreRequest) (err error) {
	if set.Archive, err = set.Unlock(set.chain[0], r.Passphrase); err != nil {
		return err
	}
	all, err := set.ReadChain(ctx, set.chain)
	if err != nil {
		return err
	}
	archived, err := s.readSegments(ctx, set)
	if err != nil {
		return err
	}
	last := len(all) - 1
	all = append(all, archived...)
	set.contents, set.indexes = all[last:], map[string]archive.Index{}
	for position, c := range all {
		set.transactionID = max(set.transactionID, c.TransactionID)
		for _, f := range c.Files {
			set.layers = append(set.layers, archive.Layer{File: f, Position: position})
		}
		for _, ix := range c.Indexes {
			if position > last {
				ix.Base = position
			}
			if len(archived) > 0 { // Segments follow an index for as long as it is readable and in their scope.
				ix.To = hlc.MaxTimestamp
			}
			if position >= last && ix.From.LessEq(r.At) && r.At.LessEq(ix.To) {
				set.indexes[string(ix.Prefix)] = ix
			}
		}
	}
	return nil
}

func (s *Service) readSegments(ctx context.Context, set *backupSet) ([]*archive.Contents, error) {
	const concurrentReads = 8
	all := make([]*archive.Contents, len(set.segments))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentReads)
	for i, segment := range set.segments {
		read := func() (err error) {
			m := segment.Manifest
			if err := m.CheckVersion(s.node.DB.Version()); err != nil {
				return err
			}
			all[i], err = set.ReadContents(ctx, m)
			return err
		}
		group.Go(func() error { return s.node.Jobs.Guard(read) })
	}
	return all, group.Wait()
}

// readCatalog fills an empty history with the catalogs of the last backup and of the segments.
func (set *backupSet) readCatalog(ctx context.Context, h *history) error {
	for _, c := range set.contents {
		if c.WholeCatalog {
			h.versions = nil
		}
		if c.Catalog.Name == "" {
			continue
		}
		if err := set.Each(ctx, c.Catalog, h.add); err != nil {
			return err
		}
	}
	sortVersions(h.versions)
	if len(set.segments) > 0 { // A sequence may have advanced since the backup without writing its counter.
		return nil
	}
	for _, exact := range set.contents[0].Counters {
		all := h.in(spanOf(exact.Key))
		if len(all) > 0 && bytes.Equal(all[0].Key, exact.Key) {
			all[0].Value = exact.Value
		}
	}
	return nil
}
