package catalog

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// suspectedDeadlock bounds a wait for another transaction that is not an edge in the deadlock graph. Such waits are
// rare. They occur only if a lock was lost when its range's lease moved, or if a node predates table locks.
const suspectedDeadlock = 15 * time.Second

// minNodeWait is the least time that a lock request waits for the other nodes to answer, however small its lock
// timeout is. That wait happens even if no other transaction uses the table.
const minNodeWait = time.Second

var (
	errDeadlock = pgerror.New(pgerror.DeadlockDetected, "deadlock detected").
			WithDetail("The transaction waited %s for another one whose table lock is not registered.",
			suspectedDeadlock)
	errLockTimeout = &kvpb.LockNotAvailableError{Timeout: minNodeWait}
)

// Lock is LockIn for PostgreSQL's ACCESS EXCLUSIVE mode.
func (x *Transaction) Lock(ctx context.Context, relations ...Relation) error {
	return x.LockIn(ctx, AccessExclusive, relations...)
}

// LockIn locks existing tables for a schema change until the transaction ends, in Share mode or a stronger one. It
// waits for the transactions on all nodes that use the tables in a conflicting mode, and makes later ones wait. Every
// such mode excludes writers, and only AccessExclusive excludes readers. A sequence can be locked in the modes below
// AccessExclusive, which block nextval and setval. Other relations, and those that x has created, are not locked.
//
//	x.txn:                 locks the table's lock names (table_lock.go)
//	separate transaction:  writes version v+1 with a Fence; waits until no node uses a version ≤ v
//	x.txn:                 reads v+1, later writes v+2 without the Fence, and commits
//
// All waiting happens on the lock names, so that deadlocks are detected and lock_timeout applies. The fence excludes
// other transactions even if those locks are lost.
//
// The caller must resolve the relations again before it clones them.
func (x *Transaction) LockIn(ctx context.Context, mode TableMode, relations ...Relation) error {
	if x.txn.Options().ReadOnly {
		return errReadOnly
	}
	named := x.manager.locksTables()
	if !named {
		mode = AccessExclusive
	}
	var ids, unfenced []ID
	for _, r := range relations {
		id := r.Head().ID
		// A sequence whose descriptor x has written is locked by that write.
		lockable := r.Kind() == TableKind || r.Kind() == SequenceKind && mode != AccessExclusive && !x.changed(id)
		if lockable && virtualByID[id] == nil && !x.Created(id) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	ids = slices.DeleteFunc(slices.Compact(ids), func(id ID) bool {
		_, fenced := x.fenced[id]
		if !fenced {
			unfenced = append(unfenced, id)
		}
		return fenced && (x.holdsIn(id, mode) || x.holdsIn(id, AccessExclusive))
	})
	ctx = txn.OnBehalfOf(ctx, x.txn)
	for i := 0; named && i < len(ids); i++ {
		if err := x.lockNames(ctx, TableUse{ids[i], mode}, mode.changeLocks(ids[i])...); err != nil {
			return err
		}
	}
	shared := mode != AccessExclusive
	if err := x.putFences(ctx, unfenced, shared); err != nil {
		return err
	}
	for _, id := range ids {
		if !named {
			x.granted(TableUse{id, mode})
		} else if err := x.lockMarked(ctx, TableUse{id, mode}); err != nil {
			return err
		}
	}
	return x.takeFenced(ctx, unfenced, shared)
}

// putFences stores x's fence in the tables, and returns when all nodes have seen it.
func (x *Transaction) putFences(ctx context.Context, ids []ID, shared bool) error {
	if len(ids) == 0 {
		return nil
	}
	m := x.manager
	if x.number == 0 {
		x.number = m.numbers.Add(1)
	}
	for {
		blocker, fence, err := x.fence(ctx, ids, shared)
		if err != nil {
			return err
		}
		if fence == nil {
			break
		}
		if !m.locksTables() && x.copyHold(blocker).first != 0 {
			return errDeadlock // the owner of the fence is waiting for x to end
		}
		// The owner has released its locks and is about to remove the fence, or its node is dead.
		if err := x.pollFence(ctx, blocker, fence); err != nil {
			return err
		}
	}
	if !m.locksTables() {
		return nil
	}
	return x.awaitNodes(ctx, m.settleMarks)
}

// takeFenced waits until the transactions that x's new fences exclude have ended, and then adds the fenced versions to
// x's changes.
func (x *Transaction) takeFenced(ctx context.Context, ids []ID, shared bool) error {
	if len(ids) == 0 {
		return nil
	}
	for _, id := range ids {
		err := x.awaitNodes(ctx, func(ctx context.Context) error {
			return x.manager.drain(ctx, id, x.fenced[id], shared, x)
		})
		if err != nil {
			return err
		}
	}
	// The previous users of the tables may have written at timestamps after the fence, and x must read above those
	// writes. Storing the fence again moves x past them.
	if _, _, err := x.fence(ctx, ids, shared); err != nil {
		return err
	}
	for _, id := range ids {
		d, err := x.readLocked(ctx, id)
		if err != nil {
			return err
		}
		if d == nil || d.Head().Fence == nil || !x.owns(d.Head().Fence) {
			return x.Stale(id)
		}
		if err := x.touch(id, d.Head().Version); err != nil {
			return err
		}
		x.adopt(d)
		if err := x.storeAmendments(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

// awaitNodes runs a wait for the schema leases of the nodes. It is normally short, because the transactions that the
// leases cover were waited for through their locks, and because the lease of a dead node expires. The lock timeout
// applies, and suspectedDeadlock bounds it in any case.
func (x *Transaction) awaitNodes(ctx context.Context, wait func(context.Context) error) error {
	limit, cause := suspectedDeadlock, error(errDeadlock)
	if x.lockTimeout > 0 && x.lockTimeout < limit {
		limit, cause = max(x.lockTimeout, minNodeWait), errLockTimeout
	}
	bounded, cancel := context.WithTimeoutCause(ctx, limit, cause)
	defer cancel()
	err := wait(bounded)
	if err != nil && ctx.Err() == nil && bounded.Err() != nil {
		return cause
	}
	return err
}

// TryLock is like Lock for one table that x has not changed. If the table's current users do not finish within the
// timeout, it releases its locks and returns false.
func (x *Transaction) TryLock(ctx context.Context, t *Table, limit time.Duration) (bool, error) {
	mark := x.MarkLocks()
	wait, timeout := x.wait, x.lockTimeout
	x.SetLockWait(kvpb.WaitBlock, limit)
	err := x.Lock(ctx, t)
	x.SetLockWait(wait, timeout)
	if !isLockNotAvailable(err) {
		return err == nil, err
	}
	return false, x.ReleaseLocks(ctx, mark)
}

// fence stores x's fence in the descriptors of the tables, using a separate transaction. If another transaction has
// fenced one of them, it stores nothing and returns that table and its fence.
func (x *Transaction) fence(ctx context.Context, ids []ID, shared bool) (blocker ID, other *Fence, err error) {
	m := x.manager
	versions := map[ID]Version{}
	err = m.Run(ctx, "lock tables", x.names, func(ctx context.Context, side *Transaction) error {
		blocker, other = 0, nil
		for _, id := range ids {
			d, err := side.readLocked(ctx, id)
			if err != nil {
				return err
			}
			if d == nil {
				return x.Stale(id)
			}
			if f := d.Head().Fence; f != nil && !x.owns(f) {
				blocker, other = id, f
				return errFenced
			}
			if err := side.storeFence(ctx, d, x.ownFence(shared)); err != nil {
				return err
			}
			versions[id] = d.Head().Version + 1
		}
		return nil
	})
	if other != nil {
		return blocker, other, nil
	}
	// If the outcome is unknown, the fences may be there, and x must remove them when it is rolled back.
	if err != nil && !errors.As(err, new(*kvpb.AmbiguousResultError)) {
		return 0, nil, err
	}
	if x.fenced == nil {
		x.fenced = map[ID]Version{}
	}
	for id, v := range versions {
		if _, again := x.fenced[id]; !again {
			m.countFences(1)
		}
		x.fenced[id] = v
	}
	return 0, nil, err
}

var errFenced = pgerror.New(pgerror.ObjectInUse, "the table is being changed")

// storeFence stores d again with another fence, which may be nil.
func (x *Transaction) storeFence(ctx context.Context, d Descriptor, f *Fence) error {
	if err := x.touch(d.Head().ID, d.Head().Version); err != nil {
		return err
	}
	n := Clone(d)
	n.Head().Version++
	return x.store(ctx, n, d, f)
}

func (x *Transaction) ownFence(shared bool) *Fence {
	m := x.manager
	return &Fence{Node: int32(m.config.Node), Incarnation: m.incarnation, Transaction: x.number, Shared: shared}
}

func (x *Transaction) owns(f *Fence) bool {
	return x.number != 0 && f.Transaction == x.number && x.manager.isOwn(f)
}

func (m *Manager) isOwn(f *Fence) bool {
	return f.Node == int32(m.config.Node) && f.Incarnation == m.incarnation
}

func (m *Manager) countFences(n int) {
	m.mu.Lock()
	m.fences += n
	m.mu.Unlock()
	m.resumePoll()
}

// waitForFence waits until another transaction's fence, which excludes u.Mode, has been removed from a table. When it
// returns, x holds a lock on the table's "fence" name.
func (x *Transaction) waitForFence(ctx context.Context, u TableUse, f *Fence) error {
	if x.manager.locksTables() {
		if err := x.lockNames(ctx, u, u.Mode.fenceLock(u.ID)); err != nil {
			return err
		}
	}
	return x.pollFence(ctx, u.ID, f)
}

// pollFence waits until a fence has disappeared from the node's cache. It is for a fence whose owner holds no lock that
// x could wait for. If the owner's node is dead, pollFence removes the fence.
func (x *Transaction) pollFence(ctx context.Context, id ID, f *Fence) error {
	m := x.manager
	began := time.Now()
	for pause := 2 * time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		if err := m.refresh(ctx); err != nil {
			return err
		}
		if d := m.current.Load().byID[id]; d == nil || !f.sameOwner(d.Head().Fence) {
			return nil
		}
		if dead, err := m.ownerIsDead(ctx, f); err != nil {
			return err
		} else if dead {
			if err := m.dropFences(ctx, []ID{id}, f); err != nil {
				return err
			}
			continue
		}
		switch waited := time.Since(began); {
		case x.wait == kvpb.WaitError && waited > minNodeWait:
			return &kvpb.LockNotAvailableError{}
		case x.lockTimeout > 0 && waited > max(x.lockTimeout, minNodeWait):
			return errLockTimeout
		case waited > suspectedDeadlock && x.mayBlockOthers():
			return errDeadlock
		}
		if err := pauseFor(ctx, pause); err != nil {
			return err
		}
	}
}

// mayBlockOthers reports whether another transaction may be waiting for x.
func (x *Transaction) mayBlockOthers() bool {
	return x.txn.HasWrites() || slices.ContainsFunc(x.copyHolds(), func(h tableHold) bool { return h.modes != 0 })
}

// ownerIsDead reports whether the schema lease of the node that stored a fence has expired.
func (m *Manager) ownerIsDead(ctx context.Context, f *Fence) (bool, error) {
	if m.isOwn(f) {
		return false, nil
	}
	rows, err := m.leases(ctx)
	return !slices.ContainsFunc(rows, func(l lease) bool {
		return l.Node == f.Node && l.Incarnation == f.Incarnation && m.valid(l)
	}), err
}

// liftFence removes x's fence from a table while x keeps running. It returns false if x still has the descriptor
// locked, which happens if its write has become an intent. The fence then stays until x ends.
func (x *Transaction) liftFence(ctx context.Context, id ID) (bool, error) {
	x.txn.SetLockTimeout(0)
	err := x.awaitNodes(txn.OnBehalfOf(ctx, x.txn), func(ctx context.Context) error {
		return x.manager.dropFences(ctx, []ID{id}, x.ownFence(false))
	})
	x.txn.SetLockTimeout(x.lockTimeout)
	if txn.IsDeadlock(err) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	x.txn.ForgetRead(descriptorKey(id))
	delete(x.fenced, id)
	delete(x.stored, id)
	x.manager.countFences(-1)
	return true, nil
}

// unfence removes x's fences after x has ended without committing. If that fails, it retries in the background.
func (m *Manager) unfence(ctx context.Context, x *Transaction) {
	ids := make([]ID, 0, len(x.fenced))
	for id := range x.fenced {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	f := x.ownFence(false)
	bounded, cancel := context.WithTimeout(ctx, 5*time.Second)
	err := m.dropFences(bounded, ids, f)
	cancel()
	if err == nil {
		m.countFences(-len(ids))
		return
	}
	m.done.Go(func() {
		for m.dropFences(m.ctx, ids, f) != nil {
			if pauseFor(m.ctx, time.Second) != nil {
				return
			}
		}
		m.countFences(-len(ids))
	})
}

// dropFences removes fence f from those of the tables that have it.
func (m *Manager) dropFences(ctx context.Context, ids []ID, f *Fence) error {
	return m.Run(ctx, "unlock tables", Names{}, func(ctx context.Context, side *Transaction) error {
		for _, id := range ids {
			d, err := side.readLocked(ctx, id)
			if err != nil {
				return err
			}
			if d == nil || !f.sameOwner(d.Head().Fence) {
				continue
			}
			if err := side.storeFence(ctx, d, nil); err != nil {
				return err
			}
		}
		return nil
	})
}

// Reload reads and locks the newest version of a table, moves x past its commit, and makes it the version that x sees
// and may change. An online schema change calls it after separate transactions have taken steps on x's behalf. It
// returns nil if the table has been dropped.
func (x *Transaction) Reload(ctx context.Context, id ID) (*Table, error) {
	d, err := x.readLocked(ctx, id)
	t, ok := d.(*Table)
	if err != nil || !ok {
		return nil, err
	}
	if err := x.touch(id, t.Version); err != nil {
		return nil, err
	}
	x.adopt(t)
	return t, nil
}

// adopt adds an unmodified descriptor to x's changes, so that x sees that version.
func (x *Transaction) adopt(d Descriptor) {
	d.Head().Uncommitted = true
	x.changes.descriptors[d.Head().ID] = d
}

// WaitForWriters returns when no other transaction writes a table in a version below v, for a step of an online index
// change. It waits for their locks, so that a deadlock ends the wait.
func (x *Transaction) WaitForWriters(ctx context.Context, id ID, v Version) error {
	return x.waitForUsers(ctx, id, v, true)
}

// WaitForVersion is like WaitForWriters, but also waits for the transactions that only read the table.
func (x *Transaction) WaitForVersion(ctx context.Context, id ID, v Version) error {
	return x.waitForUsers(ctx, id, v, false)
}

func (x *Transaction) waitForUsers(ctx context.Context, id ID, v Version, writers bool) error {
	m := x.manager
	if m.locksTables() {
		if err := m.refresh(ctx); err != nil {
			return err
		}
		if err := x.awaitNodes(ctx, m.settleMarks); err != nil {
			return err
		}
		lock := nameLock(id, outdatedPart, kvpb.LockUpdate)
		if writers {
			lock.Strength = kvpb.LockNoKeyUpdate
		}
		o := txn.NameOptions{Await: true, Timeout: x.lockTimeout}
		if err := x.txn.LockNames(ctx, []txn.NameLock{lock}, o); err != nil {
			return err
		}
	}
	return x.awaitNodes(ctx, func(ctx context.Context) error { return m.drain(ctx, id, v, writers, x) })
}

// Peek reads the stored descriptor of a table through x's transaction, without waiting for a fence or taking a table
// lock. It returns nil if there is none.
func (x *Transaction) Peek(ctx context.Context, id ID) (*Table, error) {
	return x.readTable(ctx, id, true)
}
