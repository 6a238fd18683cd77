package catalog

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/txn"
)

// LockState implements lock.Relation for every type that embeds Header.
func (h *Header) LockState() lock.State {
	return lock.State{Version: lock.Version(h.Version), Fence: h.Fence, Guarded: h.Guarded}
}

func descriptorIDs(ids []lock.ID) []ID {
	converted := make([]ID, len(ids))
	for i, id := range ids {
		converted[i] = ID(id)
	}
	return converted
}

// lockCatalog implements lock.Catalog, which documents the methods, with the node's cache and its lease.
type lockCatalog struct{ m *Manager }

func (c lockCatalog) Cached(id lock.ID) lock.Relation { return c.m.current.Load().byID.get(ID(id)) }

func (c lockCatalog) Refresh(ctx context.Context) error { return c.m.refresh(ctx) }

// changesOnline reports whether an index is being built or dropped online, or a partition is being detached
// concurrently.
func (t *Table) changesOnline() bool {
	return t.Detaching() != 0 || t.Reindexing ||
		slices.ContainsFunc(t.Indexes, func(ix Index) bool { return ix.State != Public })
}

// ChangesOnline reports whether a table or one that it references changes online.
func (c lockCatalog) ChangesOnline(id lock.ID) bool {
	t := c.m.Table(ID(id))
	if t == nil {
		return false
	}
	return t.changesOnline() || slices.ContainsFunc(t.ForeignKeys, func(f ForeignKey) bool {
		referenced := c.m.Table(f.ReferencedTable)
		return referenced != nil && referenced.changesOnline()
	})
}

func (c lockCatalog) HasOnlineChanges() bool {
	for range c.m.current.Load().byID.search(ofClass(onlineClass)) {
		return true
	}
	return false
}

func (c lockCatalog) Edit(ctx context.Context, name string, edit func(context.Context, lock.Editor) error) error {
	return c.m.Run(ctx, name, Names{}, func(ctx context.Context, x *Transaction) error {
		return edit(ctx, markEditor{x})
	})
}

func (c lockCatalog) AwaitLeases(ctx context.Context, blocks func(lock.OldVersion) bool) error {
	return c.m.awaitLeases(ctx, c.m.Epoch(), blocks)
}

func (c lockCatalog) HasLease(ctx context.Context, p lock.Process) (bool, error) {
	all, err := c.m.leases(ctx)
	return slices.ContainsFunc(all, func(l lease) bool { return l.Process == p }), err
}

func (c lockCatalog) PinLease() (unpin func()) {
	c.m.leasePins.Add(1)
	c.m.resumePoll()
	return func() { c.m.leasePins.Add(-1) }
}

// markEditor implements lock.Editor.
type markEditor struct{ x *Transaction }

func (e markEditor) Txn() *txn.Txn { return e.x.txn }

func (e markEditor) Read(ctx context.Context, ids ...lock.ID) ([]lock.Relation, error) {
	all, err := e.x.readAllLocked(ctx, descriptorIDs(ids))
	relations := make([]lock.Relation, len(all))
	for i, d := range all {
		relations[i] = d
	}
	return relations, err
}

func (e markEditor) SetFence(ctx context.Context, r lock.Relation, f *lock.Fence) error {
	d := r.(Descriptor)
	if err := e.x.touch(d.Head().ID, d.Head().Version); err != nil {
		return err
	}
	d.Head().Version++
	if err := e.x.store(ctx, d, d, f); err != nil {
		return err
	}
	e.x.changes.descriptors.get(d.Head().ID).Head().entries = d.Head().entries // A fence changes none of them.
	return nil
}

func (e markEditor) SetGuarded(ctx context.Context, r lock.Relation, guarded bool) error {
	d := r.(Descriptor)
	if err := e.x.touch(d.Head().ID, d.Head().Version); err != nil {
		return err
	}
	n := Clone(d)
	n.Head().Version++
	n.Head().Guarded = guarded
	return e.x.store(ctx, n, d, d.Head().Fence)
}

// unguard removes the guards that are older than GuardDuration. Node 1 normally does this. The other nodes wait longer
// and take over if it is gone.
func (m *Manager) unguard(ctx context.Context) {
	after := m.config.GuardDuration
	if m.config.Node != 1 {
		after += m.config.GuardDuration * time.Duration(1+m.config.Node%8)
	}
	for d := range m.current.Load().byID.search(ofClass(guardedClass)) {
		t := d.Head()
		if !t.Guarded || t.Fence != nil || m.now()-t.ModificationTime.WallTime < int64(after) {
			continue
		}
		if err := m.locks.Unguard(ctx, lock.ID(t.ID)); err != nil {
			m.config.Logger.Debug("failed to clear the LOCK TABLE mark of a table", "table", t.Name, "error", err)
		}
	}
}
