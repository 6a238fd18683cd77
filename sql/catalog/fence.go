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

// unseenWaitLimit is the timeout for the few waits that the deadlock detector cannot see, because the awaited
// transaction holds no lock in the KV lock table. That happens only after a failure, so the error is 40001.
const unseenWaitLimit = 15 * time.Second

// minNodeWait is the least time that a lock request waits for the other nodes to answer, however small its lock
// timeout is. That wait happens even if no other transaction uses the table.
const minNodeWait = time.Second

var (
	errUnseenWait = pgerror.New(pgerror.SerializationFailure, "could not lock a table after the failure of a node").
			WithDetail("The transaction waited %s for a node, or for a holder that lost its lock.", unseenWaitLimit)
	errLockTimeout = &kvpb.LockNotAvailableError{Timeout: minNodeWait}
)

// Lock locks tables for a schema change in ACCESS EXCLUSIVE mode, which blocks both readers and writers until the
// transaction ends. See LockForSchemaChange.
func (x *Transaction) Lock(ctx context.Context, relations ...Relation) error {
	return x.LockForSchemaChange(ctx, AccessExclusive, relations...)
}

// LockForSchemaChange locks existing tables for a schema change until the transaction ends, in Share mode or a stronger
// one. It waits for the transactions on all nodes that use the tables in a conflicting mode, and makes later ones wait.
// Every such mode excludes writers, and only AccessExclusive excludes readers. A sequence can be locked in the modes
// below AccessExclusive, which block nextval and setval. A view is locked like a table. Other relations, and those
// that x has created, are not locked.
//
// A table is locked in two ways. The first is a set of KV locks on special keys of the table, called its lock names
// (see table_lock.go). The second is a Fence: a mark in the table's descriptor that tells every node that a schema
// change has locked the table. For a table whose descriptor has version v:
//
//  1. x's transaction locks the keys on which schema changes of the table queue up.
//  2. A separate transaction commits version v+1, which has the Fence, so that other nodes can see it at once.
//  3. x waits for the table's conflicting users, until none of them uses version v or an older one.
//  4. x reads version v+1. It later writes v+2, without the Fence, so that its commit also unlocks the table.
//
// Transactions wait for each other on the KV locks, so that deadlocks are detected and lock_timeout applies. The Fence
// keeps other transactions out even if those locks are lost.
//
// The caller must resolve the relations again before it clones them, because their versions have changed.
func (x *Transaction) LockForSchemaChange(ctx context.Context, mode TableMode, relations ...Relation) error {
	if x.txn.Options().ReadOnly {
		return errReadOnly
	}
	var ids, unfenced []ID
	for _, r := range relations {
		id := r.Head().ID
		// A sequence whose descriptor x has written is locked by that write.
		lockable := x.isLockable(r) || (r.Kind() == SequenceKind && mode != AccessExclusive && !x.changed(id))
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
	for _, id := range ids {
		if err := x.lockNames(ctx, TableUse{id, mode}, mode.changeLocks(id)...); err != nil {
			return err
		}
	}
	shared := mode != AccessExclusive
	if err := x.putFences(ctx, unfenced, shared); err != nil {
		return err
	}
	for _, id := range ids {
		if err := x.lockMarked(ctx, TableUse{id, mode}); err != nil {
			return err
		}
	}
	return x.awaitUsersAndAdopt(ctx, unfenced, shared)
}

// isLockable reports whether d, which may be nil, is a table, or else a view that other sessions can use.
func (x *Transaction) isLockable(d Descriptor) bool {
	if _, isView := d.(*View); isView {
		return !x.IsTemporary(d)
	}
	return d != nil && d.Kind() == TableKind
}

// lockView locks a view that x is about to change or drop, and does nothing for other descriptors. It returns a
// retryable error if d does not derive from the version that it has locked.
func (x *Transaction) lockView(ctx context.Context, mode TableMode, d Descriptor) error {
	v, isView := d.(*View)
	if !isView || !x.isLockable(v) {
		return nil
	}
	wasLocked := x.HasSchemaLock(v.ID)
	if err := x.LockForSchemaChange(ctx, mode, v); err != nil {
		return err
	}
	if !wasLocked && x.fenced[v.ID] != v.Version+1 {
		return x.StaleDescriptorError(v.ID)
	}
	return nil
}

// putFences stores x's Fence in the descriptors of the tables, and returns when all nodes have seen it. If another
// transaction has fenced one of the tables, putFences first waits for that fence to be removed.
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
		// x got the table's KV locks, so the other fence's owner no longer holds them. Either it has ended and is about
		// to remove its fence, or its node is dead.
		if err := x.pollFence(ctx, blocker, fence); err != nil {
			return err
		}
	}
	return x.awaitNodes(ctx, m.waitForNodesToLock)
}

// awaitUsersAndAdopt is the last step of LockForSchemaChange. It waits until no conflicting transaction uses a version
// of the tables from before x's Fence. It then reads the fenced descriptors, and makes them the versions that x sees
// and may change.
func (x *Transaction) awaitUsersAndAdopt(ctx context.Context, ids []ID, shared bool) error {
	if len(ids) == 0 {
		return nil
	}
	for _, id := range ids {
		err := x.awaitNodes(ctx, func(ctx context.Context) error {
			return x.manager.waitForOldVersionUsers(ctx, id, x.fenced[id], shared, x)
		})
		if err != nil {
			return err
		}
	}
	if err := x.movePastUsers(ctx, ids); err != nil {
		return err
	}
	fenced, err := x.readAllLocked(ctx, ids)
	if err != nil {
		return err
	}
	for i, d := range fenced {
		id := ids[i]
		if d == nil || d.Head().Fence == nil || !x.owns(d.Head().Fence) {
			return x.StaleDescriptorError(id)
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

// movePastUsers moves x's timestamp past the transactions that it has just waited for. They may have written rows at
// timestamps later than the fence's, and the schema change must see those rows.
//
// A REPEATABLE READ transaction keeps its snapshot, and the schema change reads the newest rows instead (see
// ScansNewestRows). So does a serializable one that has to be backdated.
func (x *Transaction) movePastUsers(ctx context.Context, ids []ID) error {
	waited := x.manager.config.DB.Clock().Now()
	if x.txn.Renew(); !x.txn.ReadTimestamp().Less(waited) {
		return nil
	}
	switch x.txn.Options().Isolation {
	case kvpb.ReadCommitted:
		x.txn.Step()
		return nil
	case kvpb.Serializable:
		if err := x.txn.MoveToPresent(ctx); err != nil || !x.txn.IsBackdated() {
			return err
		}
	}
	if keeps, err := x.canKeepSnapshot(ctx, ids); err != nil || keeps {
		x.lockedAfterSnapshot = append(x.lockedAfterSnapshot, ids...)
		x.txn.CommitAfterPresent()
		return err
	}
	return x.txn.RefreshToPresent(ctx)
}

// canKeepSnapshot reports whether a change of some fenced tables works with x's snapshot. It does not if a statement
// deletes rows for it, as for a row TTL or a concurrent refresh. Nor does it if another transaction has since added
// something that the snapshot's rows contradict, because x's own descriptors do not pass through atSnapshot.
func (x *Transaction) canKeepSnapshot(ctx context.Context, ids []ID) (bool, error) {
	sameNulls := func(a, b Column) bool { return a.NeverNull() == b.NeverNull() }
	for _, id := range ids {
		t, ok := x.manager.current.Load().byID.get(id).(*Table)
		if !ok {
			continue
		}
		if t.Expiry() != nil || t.Query != "" && x.holdsIn(id, Exclusive) {
			return false, nil
		}
		seen, err := x.atSnapshot(ctx, t)
		if err != nil || seen.Primary.ID != t.Primary.ID || seen.hasIndexAfterSnapshot() ||
			(seen.Incremental != nil && seen.Incremental.AfterSnapshot) ||
			!slices.EqualFunc(seen.Columns, t.Columns, sameNulls) {
			return false, err
		}
	}
	return true, nil
}

// ScansNewestRows reports whether a schema change must ignore x's snapshot when it reads the rows of a table, because
// that snapshot can be older than x's lock on the table.
func (x *Transaction) ScansNewestRows(id ID) bool {
	return x.txn.Options().Isolation == kvpb.Snapshot && x.HasSchemaLock(id)
}

// awaitNodes calls the function wait, which waits for other nodes to catch up with a schema change, under a timeout.
// The timeout is the transaction's lock timeout or unseenWaitLimit, whichever is shorter. The wait is normally brief,
// because x has already waited for the nodes' conflicting transactions through their locks, and because the catalog
// lease of a dead node expires.
func (x *Transaction) awaitNodes(ctx context.Context, wait func(context.Context) error) error {
	limit, cause := unseenWaitLimit, error(errUnseenWait)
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
		newest, err := side.readAllLocked(ctx, ids)
		if err != nil {
			return err
		}
		for i, d := range newest {
			id := ids[i]
			if d == nil {
				blocker = id
				return errNotLockable
			}
			if f := d.Head().Fence; f != nil && !x.owns(f) {
				blocker, other = id, f
				return errNotLockable
			}
			if err := side.storeFence(ctx, d, x.ownFence(shared)); err != nil {
				return err
			}
			versions[id] = d.Head().Version
		}
		return nil
	})
	if other != nil {
		return blocker, other, nil
	} else if blocker != 0 { // The table has been dropped. It is x that must be retried, not the separate transaction.
		return 0, nil, x.StaleDescriptorError(blocker)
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

var errNotLockable = pgerror.New(pgerror.ObjectInUse, "the table is being changed or has been dropped")

// storeFence stores d, a result of readLocked, again with another fence, which may be nil. It increments d's version.
func (x *Transaction) storeFence(ctx context.Context, d Descriptor, f *Fence) error {
	if err := x.touch(d.Head().ID, d.Head().Version); err != nil {
		return err
	}
	d.Head().Version++
	if err := x.store(ctx, d, d, f); err != nil {
		return err
	}
	x.changes.descriptors.get(d.Head().ID).Head().entries = d.Head().entries // A fence changes none of them.
	return nil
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

// waitForFence waits until another transaction's Fence f, which blocks the lock mode u.Mode, has been removed from a
// table. It queues on the table's "fence" lock key (see table_lock.go), and still holds that lock when it returns, so
// that the next schema change cannot overtake x.
func (x *Transaction) waitForFence(ctx context.Context, u TableUse, f *Fence) error {
	if err := x.lockNames(ctx, u, u.Mode.fenceLock(u.ID)); err != nil {
		return err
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
		if d := m.current.Load().byID.get(id); d == nil || !f.sameOwner(d.Head().Fence) {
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
		case waited > unseenWaitLimit && x.mayBlockOthers():
			return errUnseenWait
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
		return l.Node == f.Node && l.Incarnation == f.Incarnation
	}), err
}

// liftFence removes x's Fence from a table while x keeps running, as after ROLLBACK TO. A separate transaction removes
// the fence. That is impossible if x's own write of the descriptor has already been flushed as an intent, which blocks
// the separate transaction. liftFence then returns false, and the fence stays until x ends.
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

// Reload reads and locks the newest version of a table's descriptor, advances x's timestamp past that version's commit,
// and makes it the version that x sees and may change. An online schema change calls it after separate transactions
// have changed the descriptor on x's behalf. It returns nil if the table has been dropped.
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
	x.setDescriptor(d.Head().ID, d)
}

// WaitForWriters waits until no other transaction that writes to a table uses a version of its descriptor below v. An
// online index build or drop calls it between its steps. It waits on locks that those transactions hold, so that the
// deadlock detector can see the wait.
func (x *Transaction) WaitForWriters(ctx context.Context, id ID, v Version) error {
	return x.waitForUsers(ctx, id, v, true)
}

// WaitForVersion is like WaitForWriters, but also waits for the transactions that only read the table.
func (x *Transaction) WaitForVersion(ctx context.Context, id ID, v Version) error {
	return x.waitForUsers(ctx, id, v, false)
}

func (x *Transaction) waitForUsers(ctx context.Context, id ID, v Version, writers bool) error {
	m := x.manager
	if err := m.refresh(ctx); err != nil {
		return err
	}
	if err := x.awaitNodes(ctx, m.waitForNodesToLock); err != nil {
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
	return x.awaitNodes(ctx, func(ctx context.Context) error {
		return m.waitForOldVersionUsers(ctx, id, v, writers, x)
	})
}

// ReadTableUnlocked reads the stored descriptor of a table through x's transaction, without waiting for a fence or
// taking a table lock. It returns nil if there is none.
func (x *Transaction) ReadTableUnlocked(ctx context.Context, id ID) (*Table, error) {
	return x.readTable(ctx, id, nil, true)
}
