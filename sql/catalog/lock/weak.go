package lock

import (
	"context"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// SetProvisional determines whether new AccessShare locks are provisional, and returns the previous setting. It is for
// resolving the names of a statement, before their modes are known. A lock stays provisional until the relation is used
// in any other way, and is given up if the statement has to wait for its real mode. PostgreSQL asks for that mode at
// once, so the transaction that blocks it can still upgrade its own lock.
func (l *Locker) SetProvisional(provisional bool) (before bool) {
	before, l.provisional = l.provisional, provisional
	return before
}

// IsCurrent reports whether LockWeak has already returned a relation for a request, so that it has nothing more to do.
func (l *Locker) IsCurrent(r Request, relation Relation) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := l.entryLocked(r.ID)
	needsConfirming := e.provisional && !l.provisional
	return e.relation == relation && e.modes.has(r.Mode) && !needsConfirming
}

// LockWeak locks a relation in a weak mode, and returns its newest version in the node's cache, or nil if it does not
// exist. It waits for the schema changes and strong locks that conflict with the mode. Before each look at the cache it
// calls lease, which must ensure that the transaction may rely on the cache.
func (l *Locker) LockWeak(ctx context.Context, r Request, lease func(context.Context) error) (Relation, error) {
	if invariants.Enabled && !r.Mode.IsWeak() {
		invariants.Violated("%s on relation %d is not a weak lock", r.Mode, r.ID)
	}
	e := l.copyEntry(r.ID)
	onlyProvisional := e.provisional && e.modes == modeSet(0).with(AccessShare)
	if !onlyProvisional || l.wait != kvpb.WaitBlock {
		return l.lockWeak(ctx, r, lease)
	}
	var relation Relation
	err := l.withoutWaiting(func() (err error) {
		relation, err = l.lockWeak(ctx, r, lease)
		return err
	})
	if !IsNotAvailable(err) {
		return relation, err
	}
	l.update(r.ID, func(e *entry) { e.restrict(0) })
	l.trimKeys(ctx, r.ID)
	l.manager.signalRelease()
	return l.lockWeak(ctx, r, lease)
}

// lockWeak is LockWeak without the special case of provisional locks.
func (l *Locker) lockWeak(ctx context.Context, r Request, lease func(context.Context) error) (Relation, error) {
	queued := false // the transaction has a lock on "fence", from waiting for a Fence
	leaveQueue := func() {
		if queued && !l.HasFenced(r.ID) {
			l.update(r.ID, func(e *entry) { e.queued = 0 })
			l.txn.DowngradeNames(context.WithoutCancel(ctx), []txn.NameLock{keyLock(r.ID, fenceKey, kvpb.LockNone)})
		}
		queued = false
	}
	defer leaveQueue()
	for {
		if err := lease(ctx); err != nil {
			return nil, err
		}
		relation := l.manager.catalog.Cached(r.ID)
		if relation == nil {
			return nil, nil
		}
		state, e := relation.LockState(), l.copyEntry(r.ID)
		state.Fence = l.Foreign(state.Fence)
		granted := e.modes.weak()
		// The owner of a fence that conflicts with a granted mode waits for this transaction, which may therefore take
		// any weak mode.
		isAwaited := granted != 0 && state.Fence.excludes(granted)
		switch {
		case granted >= r.Mode, isAwaited:
		case state.Fence.excludes(r.Mode):
			// Release unneeded locks first, or the fence's owner and this transaction would wait for each other.
			l.trimKeys(ctx, r.ID)
			queued = true
			if err := l.awaitFence(ctx, r, state.Fence); err != nil {
				return nil, err
			}
			l.txn.Renew()
			continue
		case state.isMarked() && e.transferred < r.Mode:
			leaveQueue()
			if err := l.lockWeakKeys(ctx, r); err != nil {
				return nil, err
			}
			continue
		}
		if l.record(r, relation) {
			return relation, nil
		}
	}
}

// record grants a weak lock. It returns false if the relation is no longer the cached version.
func (l *Locker) record(r Request, relation Relation) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	// The Manager takes l.mu after a new version is published, so it sees the lock if this check passes.
	if l.manager.catalog.Cached(r.ID) != relation {
		return false
	}
	e, version := l.entryLocked(r.ID), relation.LockState().Version
	isConfirmed := e.modes != 0 && !e.provisional
	e.provisional = l.provisional && r.Mode == AccessShare && !isConfirmed
	e.relation, e.modes = relation, e.modes.with(r.Mode)
	if e.first == 0 {
		e.first = version
	}
	if r.Mode == RowExclusive && e.written == 0 {
		e.written = version
	}
	return true
}

// lockWeakKeys takes the KV locks of a weak mode on a marked relation. If the statement has read nothing yet, its
// snapshot is then renewed, so that it sees the transactions that committed while it waited.
func (l *Locker) lockWeakKeys(ctx context.Context, r Request) error {
	if err := l.lockKeys(ctx, r, r.Mode.locks(r.ID, 0)...); err != nil {
		return err
	}
	l.update(r.ID, func(e *entry) { e.transferred = max(e.transferred, r.Mode) })
	// The previous holder of a strong lock may have changed the schema. Even if there was no need to wait for it, this
	// node may have yet to learn of that.
	if err := l.manager.catalog.Refresh(ctx); err != nil {
		return err
	}
	l.txn.Renew()
	return nil
}
