package lock

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// Fence is the mark with which a schema change keeps other transactions from using a relation. It stays valid as long
// as the lease of its process, so a crashed node cannot block a relation forever.
type Fence struct {
	Process
	Transaction uint64 `json:"transaction"` // unique within the process
	// Shared is set if the fence excludes only writers, as for CREATE INDEX. Readers may continue, but must take their
	// locks in the KV lock table. The owner can then block them later by upgrading its lock, without another fence.
	Shared bool `json:"shared,omitempty"`
}

// sameOwner reports whether two fences, either of which may be nil, belong to one transaction.
func (f *Fence) sameOwner(other *Fence) bool {
	return f != nil && other != nil && f.Process == other.Process && f.Transaction == other.Transaction
}

// excludes reports whether the fence, which may be nil, blocks a request for a weak mode.
func (f *Fence) excludes(mode Mode) bool { return f != nil && (!f.Shared || mode == RowExclusive) }

func (l *Locker) ownFence(shared bool) *Fence {
	return &Fence{Process: l.manager.process, Transaction: l.owner, Shared: shared}
}

// Owns reports whether a fence, which may be nil, belongs to the transaction.
func (l *Locker) Owns(f *Fence) bool { return l.owner != 0 && f.sameOwner(l.ownFence(false)) }

// Foreign returns a fence if it belongs to another transaction, and nil otherwise.
func (l *Locker) Foreign(f *Fence) *Fence {
	if l.Owns(f) {
		return nil
	}
	return f
}

// HasFenced reports whether the transaction has fenced a relation.
func (l *Locker) HasFenced(id ID) bool { return l.fenced[id] != 0 }

// HasFences reports whether the transaction has fenced any relation.
func (l *Locker) HasFences() bool { return len(l.fenced) > 0 }

// FencedVersion returns the version of a relation that carries the transaction's fence, or 0.
func (l *Locker) FencedVersion(id ID) Version { return l.fenced[id] }

// Fenced returns the relations that the transaction has fenced, in no particular order.
func (l *Locker) Fenced() iter.Seq[ID] { return maps.Keys(l.fenced) }

// Queue waits until no other transaction is changing some relations or has a conflicting strong lock on them, and
// blocks such transactions from then on. It is the first step of Fence, and does not affect queries or DML. If it has
// made a request, it refreshes the node's cache and renews the snapshot of a statement that has read nothing yet.
func (l *Locker) Queue(ctx context.Context, mode Mode, ids []ID) error {
	ids = slices.DeleteFunc(sortedSet(ids), func(id ID) bool {
		return l.Has(id, mode) || (mode >= Share && l.HasFenced(id) && l.Has(id, AccessExclusive))
	})
	if len(ids) == 0 {
		return nil
	}
	for _, id := range ids {
		if err := l.lockForChange(ctx, Request{id, mode}); err != nil {
			return err
		}
		if mode == ShareUpdateExclusive {
			l.grantStrong(Request{id, mode})
		}
	}
	err := l.manager.catalog.Refresh(ctx)
	l.txn.Renew()
	return err
}

// lockForChange takes the changeLocks of a request, unless the transaction has them.
func (l *Locker) lockForChange(ctx context.Context, r Request) error {
	if e := l.copyEntry(r.ID); e.queued == r.Mode && e.lapse == nil {
		return nil
	}
	err := l.lockKeys(ctx, r, r.Mode.changeLocks(r.ID)...)
	if err == nil {
		l.update(r.ID, func(e *entry) { e.queued = r.Mode })
	}
	return err
}

// sortedSet orders relations, so that two transactions lock them in the same order.
func sortedSet(ids []ID) []ID { return slices.Compact(slices.Sorted(slices.Values(ids))) }

// DowngradeQueue turns the place that Queue has taken into a lock in ShareUpdateExclusive, for a change that never
// fences the relation. That mode blocks other schema changes, but no queries or DML.
func (l *Locker) DowngradeQueue(ctx context.Context, id ID) error {
	if err := l.LockStrong(ctx, Request{id, ShareUpdateExclusive}); err != nil {
		return err
	}
	l.trimKeys(ctx, id)
	return nil
}

// DroppedError reports that a relation was dropped before it could be fenced.
type DroppedError struct{ ID ID }

func (e *DroppedError) Error() string { return fmt.Sprintf("relation %d has been dropped", e.ID) }

// Fence locks relations for a schema change, in Share mode or a stronger one. It returns those that the transaction had
// not fenced before. For a relation whose descriptor has version v:
//
//  1. The transaction locks the keys on which schema changes queue up.
//  2. A separate transaction commits version v+1, which has the Fence, so that other nodes can see it at once.
//  3. The transaction waits for the conflicting users, until none of them uses version v or an older one.
//
// The caller must later write version v+2 without the fence, so that its commit also unlocks the relation, and then
// call FencesCommitted. If it does not commit, it must call RemoveFences. The error may be a *DroppedError.
func (l *Locker) Fence(ctx context.Context, mode Mode, ids []ID) (added []ID, _ error) {
	if invariants.Enabled && mode < Share {
		invariants.Violated("a fence cannot stand for %s", mode)
	}
	ids = slices.DeleteFunc(sortedSet(ids), func(id ID) bool {
		return l.HasFenced(id) && (l.Has(id, mode) || l.Has(id, AccessExclusive))
	})
	added = slices.DeleteFunc(slices.Clone(ids), l.HasFenced)
	ctx = txn.OnBehalfOf(ctx, l.txn)
	for _, id := range ids {
		if err := l.lockForChange(ctx, Request{id, mode}); err != nil {
			return nil, err
		}
	}
	excluded := Writers
	if mode == AccessExclusive {
		excluded = AllUsers
	}
	if err := l.publishFences(ctx, added, excluded); err != nil {
		return nil, err
	}
	for _, id := range ids {
		if err := l.lockMarked(ctx, Request{id, mode}); err != nil {
			return nil, err
		}
	}
	for _, id := range added {
		if err := l.awaitOldVersions(ctx, id, l.fenced[id], excluded); err != nil {
			return nil, err
		}
	}
	return added, nil
}

// publishFences stores the transaction's fence in some relations, and returns when all nodes have seen it.
func (l *Locker) publishFences(ctx context.Context, ids []ID, excluded Users) error {
	if len(ids) == 0 {
		return nil
	}
	if l.owner == 0 {
		l.owner = l.manager.owners.Add(1)
	}
	for {
		err := l.storeFences(ctx, ids, l.ownFence(excluded == Writers))
		if err == nil {
			return l.awaitNodes(ctx, l.manager.awaitTransfers)
		}
		var fenced *fencedError
		if !errors.As(err, &fenced) {
			return err
		}
		// This transaction has the KV locks, so the other fence's owner no longer has them. Either it has ended and is
		// about to remove its fence, or its node is dead.
		if err := l.pollFence(ctx, fenced.id, fenced.fence); err != nil {
			return err
		}
	}
}

// fencedError reports that a relation has the fence of another transaction.
type fencedError struct {
	id    ID
	fence *Fence
}

func (e *fencedError) Error() string { return fmt.Sprintf("relation %d is being changed", e.id) }

// storeFences stores a fence in all of some relations or in none. The error may be a *DroppedError or a *fencedError.
func (l *Locker) storeFences(ctx context.Context, ids []ID, own *Fence) error {
	versions := map[ID]Version{}
	err := l.manager.catalog.Edit(ctx, "lock tables", func(ctx context.Context, e Editor) error {
		newest, err := e.Read(ctx, ids...)
		if err != nil {
			return err
		}
		for i, r := range newest {
			if r == nil {
				return &DroppedError{ids[i]}
			}
			state := r.LockState()
			if other := l.Foreign(state.Fence); other != nil {
				return &fencedError{ids[i], other}
			}
			if err := e.SetFence(ctx, r, own); err != nil {
				return err
			}
			versions[ids[i]] = state.Version + 1
		}
		return nil
	})
	// If the outcome is unknown, the fences may be there, and must be removed after the rollback.
	if err != nil && !errors.As(err, new(*kvpb.AmbiguousResultError)) {
		return err
	}
	if l.unpin == nil && len(versions) > 0 {
		l.fenced, l.unpin = map[ID]Version{}, l.manager.catalog.PinLease()
	}
	maps.Copy(l.fenced, versions)
	return err
}

// awaitFence waits until another transaction's fence has been removed from a relation. It queues on "fence", and still
// has that lock when it returns, so that the next schema change cannot overtake the request.
func (l *Locker) awaitFence(ctx context.Context, r Request, f *Fence) error {
	if err := l.lockKeys(ctx, r, r.Mode.fenceLock(r.ID)); err != nil {
		return err
	}
	return l.pollFence(ctx, r.ID, f)
}

// pollFence waits until a fence has disappeared from the node's cache. It is for a fence whose owner has no lock to
// wait for. If the owner's node is dead, pollFence removes the fence.
func (l *Locker) pollFence(ctx context.Context, id ID, f *Fence) error {
	m := l.manager
	began := time.Now()
	for pause := 2 * time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		if err := m.catalog.Refresh(ctx); err != nil {
			return err
		}
		if r := m.catalog.Cached(id); r == nil || !f.sameOwner(r.LockState().Fence) {
			return nil
		}
		removed, err := m.removeIfOrphaned(ctx, id, f)
		if err != nil {
			return err
		}
		if removed {
			continue
		}
		switch waited := time.Since(began); {
		case l.wait == kvpb.WaitError && waited > minNodeWait:
			return &kvpb.LockNotAvailableError{}
		case l.timeout > 0 && waited > max(l.timeout, minNodeWait):
			return errTimeout
		case waited > unseenWaitLimit && l.mayBlockOthers():
			return errUnseenWait
		}
		if err := hlc.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// mayBlockOthers reports whether another transaction may be waiting for this one.
func (l *Locker) mayBlockOthers() bool {
	return l.txn.HasWrites() || slices.ContainsFunc(l.copyEntries(), func(e entry) bool { return e.modes != 0 })
}

// removeIfOrphaned removes a fence if the lease of its process has expired.
func (m *Manager) removeIfOrphaned(ctx context.Context, id ID, f *Fence) (removed bool, _ error) {
	if f.Process == m.process {
		return false, nil
	}
	alive, err := m.catalog.HasLease(ctx, f.Process)
	if err != nil || alive {
		return false, err
	}
	return true, m.removeFence(ctx, []ID{id}, f)
}

// removeFence removes a fence from those of some relations that have it.
func (m *Manager) removeFence(ctx context.Context, ids []ID, f *Fence) error {
	return m.catalog.Edit(ctx, "unlock tables", func(ctx context.Context, e Editor) error {
		for _, id := range ids {
			newest, err := e.Read(ctx, id)
			if err != nil {
				return err
			}
			if newest[0] == nil || !f.sameOwner(newest[0].LockState().Fence) {
				continue
			}
			if err := e.SetFence(ctx, newest[0], nil); err != nil {
				return err
			}
		}
		return nil
	})
}

// liftFence removes the transaction's fence from a relation while the transaction keeps running. That is impossible if
// its own write of the descriptor has already been flushed as an intent, which blocks the separate transaction.
// liftFence then returns false, and the fence stays until the end.
func (l *Locker) liftFence(ctx context.Context, id ID) (bool, error) {
	l.txn.SetLockTimeout(0)
	err := l.awaitNodes(txn.OnBehalfOf(ctx, l.txn), func(ctx context.Context) error {
		return l.manager.removeFence(ctx, []ID{id}, l.ownFence(false))
	})
	l.txn.SetLockTimeout(l.timeout)
	if txn.IsDeadlock(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	delete(l.fenced, id)
	if len(l.fenced) == 0 {
		l.unpinLease()
	}
	return true, nil
}

func (l *Locker) unpinLease() {
	if l.unpin != nil {
		l.unpin()
		l.unpin = nil
	}
}

// FencesCommitted must be called once the transaction has committed versions without its fences.
func (l *Locker) FencesCommitted() { l.unpinLease() }

// RemoveFences removes the fences of a transaction that has been rolled back. If that fails, the Manager retries in the
// background.
func (l *Locker) RemoveFences(ctx context.Context) {
	if l.unpin == nil {
		return
	}
	m, ids, f, unpin := l.manager, slices.Sorted(l.Fenced()), l.ownFence(false), l.unpin
	l.unpin = nil
	bounded, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if m.removeFence(bounded, ids, f) == nil {
		unpin()
		return
	}
	m.cleaners.Go(func() {
		defer unpin()
		for m.removeFence(m.ctx, ids, f) != nil {
			if hlc.Sleep(m.ctx, time.Second) != nil {
				return
			}
		}
	})
}

// AwaitVersion waits until none of some users of a table, except this transaction, uses a version below v. An online
// change calls it between its steps. It waits on their locks, so that the deadlock detector can see the wait.
func (l *Locker) AwaitVersion(ctx context.Context, id ID, v Version, users Users) error {
	if err := l.manager.catalog.Refresh(ctx); err != nil {
		return err
	}
	if err := l.awaitNodes(ctx, l.manager.awaitTransfers); err != nil {
		return err
	}
	outdated := keyLock(id, outdatedKey, kvpb.LockUpdate)
	if users == Writers {
		outdated.Strength = kvpb.LockNoKeyUpdate
	}
	options := txn.NameOptions{Await: true, Timeout: l.timeout}
	if err := l.txn.LockNames(ctx, []txn.NameLock{outdated}, options); err != nil {
		return err
	}
	return l.awaitOldVersions(ctx, id, v, users)
}

func (l *Locker) awaitOldVersions(ctx context.Context, id ID, v Version, users Users) error {
	return l.awaitNodes(ctx, func(ctx context.Context) error {
		return l.manager.awaitOldVersions(ctx, id, v, users, l)
	})
}
