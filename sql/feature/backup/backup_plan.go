package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
)

// backupPlan holds all decisions of a backup.
type backupPlan struct {
	Manifest  archive.Manifest `json:"manifest"`
	Key       archive.Key      `json:"key,omitempty"`
	Selection selection        `json:"selection"`
	Objects   *objects         `json:"objects,omitempty"` // those of the scope at the end
	Protected []kvpb.Span      `json:"protected"`         // for the next backup
	Indexes   []archive.Index  `json:"indexes"`
	Parts     []exportPart     `json:"parts"`
	Notes     []string         `json:"notes,omitempty"` // for the user
}

// maxChain is the length at which Auto begins a new chain. A restore reads from all backups of a chain at once.
const maxChain = 200

// lastChain returns the archive with its key, and the chain of the newest usable backup in this cluster's history. If
// there is none, it returns that of another history, for which isOwn is false, or else nil.
func (s *Service) lastChain(
	ctx context.Context, r *Request, a archive.Archive,
) (_ archive.Archive, chain []*archive.Manifest, isOwn bool, _ error) {
	inventory, own, err := s.survey(ctx, a, nil)
	if err != nil {
		return a, nil, false, err
	}
	if err := inventory.RequireOwn(own.Cluster, r.Continuous); err != nil {
		return a, nil, false, err
	}
	chain = inventory.Listing(own).NewestChain()
	isOwn = chain != nil
	if !isOwn || faultinject.Broken(faultinject.BackupsStayInTimeline) {
		chain = inventory.All().NewestChain()
	}
	if chain == nil {
		return a, nil, false, nil
	}
	last := chain[len(chain)-1]
	if wanted := r.Scope.String(); wanted != last.Scope.String() && wanted != last.RequestedScope().String() {
		return a, nil, false, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s holds backups of %s",
			a.Store, last.Scope).WithHint("Back up %s to a location of its own.", r.Scope)
	}
	a, err = a.Unlock(last, r.Passphrase)
	return a, chain, isOwn, err
}

func (s *Service) planBackup(ctx context.Context, job *jobs.Job, r *Request, a archive.Archive) (*backupPlan, error) {
	a, chain, isOwn, err := s.lastChain(ctx, r, a)
	if err != nil {
		return nil, err
	}
	planned, err := s.node.Timeline.Mark(ctx)
	if err != nil {
		return nil, err
	}
	end, err := s.presentTime(ctx)
	if err != nil {
		return nil, err
	}
	m := archive.Manifest{
		ID: archive.NewID(end, job.ID), Start: end, End: end, Scope: r.target(), Requested: &r.Scope,
		Schedule: r.Schedule, History: planned,
		Cluster: s.node.ClusterID, Version: s.node.DB.Version(), Continuous: r.Continuous,
	}
	var notes []string
	switch {
	case isOwn:
		last := chain[len(chain)-1]
		m.Salt, m.Scope, m.Requested = last.Salt, last.Scope, new(last.RequestedScope())
		if r.Schedule != "" && r.Scope.String() != m.Requested.String() { // A new schedule has given the new names.
			m.Requested = &archive.Scope{Database: last.Scope.Database, Tables: last.Scope.Tables}
		}
		plan, err := s.planContinuation(ctx, job, r, a, m, chain)
		if err == nil || r.Mode == Incremental || !needsFullBackup(err) {
			return plan, err
		}
		notes = append(notes, fmt.Sprintf("It does not continue the previous backup, because %v.", err))
	case r.Mode == Incremental:
		return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"%s has no backup of this cluster's history to continue", a.Store).WithHint("Take a full backup first.")
	case chain != nil:
		m.Salt = chain[0].Salt
		notes = append(notes, "It does not continue the previous backup, which is from another cluster or timeline.")
	case r.Passphrase != "":
		m.Salt = []byte(cmp.Or(string(r.Salt), rand.Text()))
		if a.Key, err = archive.DeriveKey(r.Passphrase, m.Salt); err != nil {
			return nil, err
		}
	}
	if r.Objects != nil && r.Objects.Databases[0] != 0 {
		present, err := s.node.Catalog.ImageAt(ctx, end)
		if err != nil {
			return nil, err
		}
		m.Scope, m.Requested = r.Objects.follow(r.target(), r.Scope, present), &r.Scope
	}
	plan := &backupPlan{Manifest: m, Key: a.Key, Notes: notes}
	return plan, s.planData(ctx, job, plan, nil, 0)
}

func needsFullBackup(err error) bool {
	code := pgerror.Code(err)
	return code == pgerror.SnapshotTooOld || code == pgerror.DataCorrupted ||
		code == pgerror.ObjectNotInPrerequisiteState
}

// presentTime returns a timestamp above those of all acknowledged commits. It is a whole number of microseconds, so
// that a timestamptz can name it.
func (s *Service) presentTime(ctx context.Context) (hlc.Timestamp, error) {
	err := s.node.DB.PassBarrier(ctx)
	clock := s.node.DB.Clock()
	now := hlc.Timestamp{WallTime: clock.Now().Time().Truncate(time.Microsecond).Add(time.Microsecond).UnixNano()}
	if err != nil {
		return now, err
	}
	return now, clock.Update(now)
}

// planContinuation plans a backup that starts where a chain ends. Even a full backup does so if it can, because the
// time between the two could not be restored otherwise.
func (s *Service) planContinuation(
	ctx context.Context, job *jobs.Job, r *Request, a archive.Archive, m archive.Manifest, chain []*archive.Manifest,
) (*backupPlan, error) {
	last := chain[len(chain)-1]
	if m.End.LessEq(last.End) {
		return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "backup %s ends in the future", last.ID).
			WithHint("Take a full backup.")
	}
	m.Start = last.End
	plan := &backupPlan{Manifest: m, Key: a.Key}
	if !last.IsMarked() {
		if r.Mode == Incremental {
			return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"backup %s is from a release without timelines", last.ID).WithHint("Take a full backup.")
		}
		plan.Notes = append(plan.Notes, "It is a full backup, because the previous one has no timeline.")
		return plan, s.planData(ctx, job, plan, nil, 0)
	}
	old := r.FullEvery > 0 && chain[0].End.Add(r.FullEvery).LessEq(m.End)
	if r.Mode == Full || (r.Mode == Auto && (old || len(chain) >= maxChain)) {
		return plan, s.planData(ctx, job, plan, nil, 0)
	}
	contents, err := a.ReadChain(ctx, chain)
	if err != nil {
		return nil, err
	}
	plan.Manifest.Parent = last.ID
	return plan, s.planData(ctx, job, plan, contents[len(chain)-1].Indexes, len(chain))
}

// planData decides which versions a backup reads, and protects them from garbage collection. previous has the indexes
// of its parent, and position is its own in the chain.
func (s *Service) planData(
	ctx context.Context, job *jobs.Job, plan *backupPlan, previous []archive.Index, position int,
) error {
	m, h := &plan.Manifest, s.newHistory(ctx)
	defer h.release()
	if err := h.read(ctx, catalog.DescriptorSpan(), m.Start, m.End, nil); err != nil {
		return err
	}
	first, err := h.image(m.Start)
	if err != nil {
		return err
	}
	last, err := h.image(m.End)
	if err != nil {
		return err
	}
	if err := plan.selectObjects(h, first, last); err != nil {
		return err
	}
	plan.Protected = protectedSpans(last, m.Scope, plan.Selection)
	sender, expires := s.node.DB.NonTransactional(), s.now().Add(jobProtection)
	needed := protectedSpans(first, m.Scope, plan.Selection)
	if err := retention.Protect(ctx, sender, needed, m.Start, protectorOf(job), expires); err != nil {
		return explainCollected(err)
	}
	if err := h.narrow(plan.Selection, nil); err != nil {
		return err
	}
	if plan.Indexes, err = h.lifetimes(plan.Selection, m.Start, m.End); err != nil {
		return err
	}
	for i := range plan.Indexes {
		ix := &plan.Indexes[i]
		ix.Base = position
		if before := findIndex(previous, ix.Prefix); before != nil && before.To.Min(m.Start) == ix.From {
			ix.Base = before.Base
		}
	}
	plan.Parts, err = s.planExports(ctx, plan.Indexes, position)
	return err
}

// selectObjects moves the scope of a plan from the schema at its start to that at its end, and selects the objects
// that were in the scope at any time in between.
func (plan *backupPlan) selectObjects(h *history, first, last catalog.Image) (err error) {
	m, initial := &plan.Manifest, plan.Manifest.Scope
	m.Scope, err = h.followRenames(initial, m.RequestedScope(), first, m.Start)
	if err != nil {
		return err
	}
	plan.Objects = identify(m.Scope, last)
	plan.Selection, err = selectScope(m.Scope, last, first)
	if err != nil { // An object may have been renamed and then dropped.
		plan.Selection, err = selectScope(initial, last, first)
	}
	if err != nil {
		return err
	}
	if _, err := selectScope(m.Scope, last); err != nil {
		plan.Notes = append(plan.Notes, fmt.Sprintf("At that time, %v. Earlier times can be restored.", err))
	}
	for _, name := range m.Scope.Displaced {
		plan.Notes = append(plan.Notes, fmt.Sprintf("It also has database %s, which had that name before.", name))
	}
	return plan.Selection.addTransient(h, initial, m.Scope, m.RequestedScope())
}

// findIndex returns the element of a sorted list that has a prefix, or nil.
func findIndex(all []archive.Index, prefix []byte) *archive.Index {
	if i, found := slices.BinarySearchFunc(all, prefix, func(ix archive.Index, prefix []byte) int {
		return bytes.Compare(ix.Prefix, prefix)
	}); found {
		return &all[i]
	}
	return nil
}

// lifetimes returns, in key order, each selected index with the part of [start, end] in which it was readable.
//
// An index that becomes readable needs a snapshot at that time, because its entries may be older than the previous
// backup: a backfill writes into the past, and a bulk load can take longer than the interval between two backups.
func (h *history) lifetimes(s selection, start, end hlc.Timestamp) ([]archive.Index, error) {
	byPrefix := map[string]archive.Index{}
	err := h.eachDescriptor(func(d catalog.Descriptor, v *kvpb.KeyValue, until hlc.Timestamp) error {
		if !s.hasData(d) {
			return nil
		}
		for _, prefix := range prefixesOf(storageOf(d)) { // The newest version comes first.
			to := byPrefix[string(prefix)].To.Max(until.Min(end))
			byPrefix[string(prefix)] = archive.Index{Prefix: prefix, From: v.Timestamp.Max(start), To: to}
		}
		return nil
	})
	return slices.SortedFunc(maps.Values(byPrefix), func(a, b archive.Index) int {
		return bytes.Compare(a.Prefix, b.Prefix)
	}), err
}

// maxProtectedSpans bounds the size of a protected timestamp record.
const maxProtectedSpans = 1000

// protectedSpans returns the keys that a backup may read if it starts at a schema. A table that is created later can
// have any unused ID, so these are all keys except for those of the tables and databases that are not selected.
func protectedSpans(im catalog.Image, scope archive.Scope, s selection) []kvpb.Span {
	var omitted [][]byte
	for _, d := range im.All() {
		switch id := uint32(d.Head().ID); {
		case d.Kind() == catalog.TableKind && !s.hasData(d):
			omitted = append(omitted, keys.Table(id))
		case d.Kind() == catalog.DatabaseKind && !s.hasDefinition(d):
			omitted = append(omitted, keys.Group(id))
		}
	}
	slices.SortFunc(omitted, bytes.Compare)
	spans, from := []kvpb.Span{catalog.DescriptorSpan(), catalog.PackageSpan()}, keys.TableMin
	for _, d := range definitionSpans(scope) {
		spans = append(spans, d.Span)
	}
	for i := 0; i < len(omitted) && len(spans) < maxProtectedSpans; i++ {
		if bytes.Compare(from, omitted[i]) < 0 {
			spans = append(spans, kvpb.Span{Key: from, EndKey: omitted[i]})
		}
		from = keys.PrefixEnd(omitted[i])
	}
	return append(spans, kvpb.Span{Key: from, EndKey: keys.TableMax})
}
