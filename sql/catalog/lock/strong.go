package lock

import (
	"context"
	"math/rand/v2"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// LockStrong locks an existing relation in a strong mode, as LOCK TABLE does.
func (l *Locker) LockStrong(ctx context.Context, r Request) error {
	if invariants.Enabled && r.Mode.IsWeak() {
		invariants.Violated("%s on relation %d is not a strong lock", r.Mode, r.ID)
	}
	if err := l.checkUpgrade(r); err != nil {
		return err
	}
	l.update(r.ID, func(e *entry) { e.upgrade = r.Mode })
	defer l.update(r.ID, func(e *entry) { e.upgrade = 0 })
	if err := l.lockKeys(ctx, r, r.Mode.queueLock(r.ID)); err != nil {
		return err
	}
	if r.Mode >= Share && !l.HasFenced(r.ID) {
		if err := l.manager.guard(txn.OnBehalfOf(ctx, l.txn), r.ID); err != nil {
			return err
		}
		if err := l.awaitNodes(ctx, l.manager.awaitTransfers); err != nil {
			return err
		}
	}
	if err := l.lockMarked(ctx, r); err != nil {
		return err
	}
	return l.txn.CatchUp(ctx)
}

// TryLockStrong is like LockStrong, but returns false instead of waiting for another transaction.
func (l *Locker) TryLockStrong(ctx context.Context, r Request) (bool, error) {
	err := l.withoutWaiting(func() error { return l.LockStrong(ctx, r) })
	if IsNotAvailable(err) {
		return false, nil
	}
	return err == nil, err
}

// checkUpgrade reports a deadlock without waiting, as PostgreSQL does, if this transaction and another of the same node
// would each wait for the other's weak lock. The KV lock table finds all other deadlocks.
func (l *Locker) checkUpgrade(r Request) (err error) {
	granted := l.WeakMode(r.ID)
	if granted == 0 {
		return nil
	}
	l.manager.eachEntry(func(other *Locker, e *entry) {
		if other != l && e.id == r.ID && e.upgrade.blocks(granted) && r.Mode.blocks(e.modes.weak()) {
			err = pgerror.New(pgerror.DeadlockDetected, "deadlock detected").WithDetail(
				"The transaction wants %s on relation %d, and blocks another holder that waits for %s.",
				r.Mode, r.ID, e.upgrade)
		}
	})
	return err
}

// lockMarked completes a strong lock by locking "users" or "writers", which is where it waits for conflicting queries
// and DML. All nodes must have seen the relation's mark, so that their transactions have KV locks to wait for.
func (l *Locker) lockMarked(ctx context.Context, r Request) error {
	slot, err := l.lockSlot(ctx, r)
	if err != nil {
		return err
	}
	if locks := r.Mode.locks(r.ID, slot); len(locks) > 0 {
		if err := l.lockKeys(ctx, r, locks...); err != nil {
			return err
		}
	}
	l.grantStrong(r)
	return nil
}

func (l *Locker) grantStrong(r Request) {
	l.update(r.ID, func(e *entry) { e.modes, e.reserved = e.modes.with(r.Mode), 0 })
}

// lockSlot returns one of the "writers" that no other strong request uses. It waits if there is none.
func (l *Locker) lockSlot(ctx context.Context, r Request) (int, error) {
	if r.Mode != Share {
		return 0, nil
	}
	for slot := range slots {
		err := l.txn.LockNames(ctx, []txn.NameLock{slotLock(r.ID, slot)}, txn.NameOptions{Wait: kvpb.WaitError})
		if !IsNotAvailable(err) {
			return slot, err
		}
	}
	slot := rand.IntN(slots)
	return slot, l.lockKeys(ctx, r, slotLock(r.ID, slot))
}

// guard sets a relation's guard, which is in the node's cache afterwards. The caller must have locked "strong".
func (m *Manager) guard(ctx context.Context, id ID) error {
	if err := m.catalog.Refresh(ctx); err != nil {
		return err
	}
	if r := m.catalog.Cached(id); r == nil || r.LockState().Guarded {
		return nil
	}
	err := m.catalog.Edit(ctx, "mark a table", func(ctx context.Context, e Editor) error {
		return setGuarded(ctx, e, id, true)
	})
	if err != nil {
		return err
	}
	// Another request for Share may have set the guard first, in which case no commit has updated the cache.
	return m.catalog.Refresh(ctx)
}

// Unguard removes a relation's guard, so that weak locks on it need no requests again. It does nothing while a
// transaction has a strong lock on the relation.
func (m *Manager) Unguard(ctx context.Context, id ID) error {
	err := m.catalog.Edit(ctx, "mark a table", func(ctx context.Context, e Editor) error {
		queue := []txn.NameLock{AccessExclusive.queueLock(id)}
		if err := e.Txn().LockNames(ctx, queue, txn.NameOptions{Wait: kvpb.WaitError}); err != nil {
			return err
		}
		return setGuarded(ctx, e, id, false)
	})
	if IsNotAvailable(err) {
		return nil
	}
	return err
}

func setGuarded(ctx context.Context, e Editor, id ID, guarded bool) error {
	newest, err := e.Read(ctx, id)
	if err != nil || newest[0] == nil || newest[0].LockState().Guarded == guarded {
		return err
	}
	return e.SetGuarded(ctx, newest[0], guarded)
}
