package catalog

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/txn"
)

// This file has the table locks of schema changes. Once package lock has fenced a table, the transaction adopts the
// fenced descriptor and moves its timestamp past the table's earlier users.

// Lock locks tables for a schema change in ACCESS EXCLUSIVE mode, which blocks both readers and writers until the
// transaction ends. See LockForSchemaChange.
func (x *Transaction) Lock(ctx context.Context, relations ...Relation) error {
	return x.LockForSchemaChange(ctx, lock.AccessExclusive, relations...)
}

// LockForSchemaChange locks existing tables for a schema change until the transaction ends, in Share mode or a stronger
// one. It waits for the transactions on all nodes that use the tables in a conflicting mode, and makes later ones wait.
// Every such mode excludes writers, and only AccessExclusive excludes readers. A sequence can be locked in the modes
// below AccessExclusive, which block nextval and setval. A view is locked like a table. Other relations, and those
// that x has created, are not locked.
//
// The caller must resolve the relations again before it clones them, because lock.Locker.Fence has changed their
// versions. The errors are those of lock.Locker, 25006 in a read-only transaction, and 40001 if a relation is gone.
func (x *Transaction) LockForSchemaChange(ctx context.Context, mode lock.Mode, relations ...Relation) error {
	if x.txn.Options().ReadOnly {
		return errReadOnly
	}
	var ids []lock.ID
	for _, r := range relations {
		id := r.Head().ID
		// A sequence whose descriptor x has written is locked by that write.
		locksSequence := r.Kind() == SequenceKind && mode != lock.AccessExclusive && !x.changed(id)
		if (x.isLockable(r) || locksSequence) && virtualByID[id] == nil && !x.Created(id) {
			ids = append(ids, lock.ID(id))
		}
	}
	added, err := x.locks.Fence(ctx, mode, ids)
	var dropped *lock.DroppedError
	if errors.As(err, &dropped) {
		return x.StaleDescriptorError(ID(dropped.ID))
	}
	if err != nil || len(added) == 0 {
		return err
	}
	return x.adoptFenced(txn.OnBehalfOf(ctx, x.txn), descriptorIDs(added))
}

// TryLock is like Lock for one table that x has not changed. If the table's current users do not finish within the
// timeout, it releases its locks and returns false.
func (x *Transaction) TryLock(ctx context.Context, t *Table, limit time.Duration) (bool, error) {
	mark := x.locks.Savepoint()
	wait, timeout := x.locks.Wait()
	x.locks.SetWait(kvpb.WaitBlock, limit)
	err := x.Lock(ctx, t)
	x.locks.SetWait(wait, timeout)
	if !lock.IsNotAvailable(err) {
		return err == nil, err
	}
	return false, x.ReleaseLocks(ctx, mark)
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
func (x *Transaction) lockView(ctx context.Context, mode lock.Mode, d Descriptor) error {
	v, isView := d.(*View)
	if !isView || !x.isLockable(v) {
		return nil
	}
	wasLocked := x.HasSchemaLock(v.ID)
	if err := x.LockForSchemaChange(ctx, mode, v); err != nil {
		return err
	}
	if !wasLocked && x.fencedVersion(v.ID) != v.Version+1 {
		return x.StaleDescriptorError(v.ID)
	}
	return nil
}

// adoptFenced reads the descriptors that x has just fenced, and makes them the versions that x sees and may change.
func (x *Transaction) adoptFenced(ctx context.Context, ids []ID) error {
	if err := x.movePastUsers(ctx, ids); err != nil {
		return err
	}
	fenced, err := x.readAllLocked(ctx, ids)
	if err != nil {
		return err
	}
	for i, d := range fenced {
		id := ids[i]
		if d == nil || !x.locks.Owns(d.Head().Fence) {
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
		if t.Expiry() != nil || (t.Query != "" && x.locks.Has(lock.ID(id), lock.Exclusive)) {
			return false, nil
		}
		seen, err := x.atSnapshot(ctx, t)
		if err != nil {
			return false, err
		}
		isRefreshed := seen.Incremental != nil && seen.Incremental.AfterSnapshot
		hasNewerData := seen.Primary.ID != t.Primary.ID || seen.hasIndexAfterSnapshot() || isRefreshed
		if hasNewerData || !slices.EqualFunc(seen.Columns, t.Columns, sameNulls) {
			return false, nil
		}
	}
	return true, nil
}

// ScansNewestRows reports whether a schema change must ignore x's snapshot when it reads the rows of a table, because
// that snapshot can be older than x's lock on the table.
func (x *Transaction) ScansNewestRows(id ID) bool {
	return x.txn.Options().Isolation == kvpb.Snapshot && x.HasSchemaLock(id)
}

// QueueForChange waits until no other transaction is changing the named tables or holds a conflicting strong lock on
// them, and blocks such transactions until x ends. A DDL statement calls it before it resolves the names. Resolving a
// table takes a weak lock on it, so x would otherwise deadlock with a running schema change: that change would wait for
// x's weak lock, and x for the change.
//
// A name may be that of an index, and unknown names are ignored. If the related parameter is true, the tables connected
// to the named ones by foreign keys are included.
func (x *Transaction) QueueForChange(ctx context.Context, mode lock.Mode, related bool, names ...Name) error {
	if x.txn.Options().ReadOnly {
		return nil
	}
	var ids []ID
	for _, name := range names {
		d, err := x.peekRelation(ctx, name)
		if err != nil {
			return err
		}
		if !x.isLockable(d) || virtualByID[d.Head().ID] != nil {
			continue
		}
		ids = append(ids, d.Head().ID)
		if t, isTable := d.(*Table); isTable && related {
			for _, f := range t.ForeignKeys {
				ids = append(ids, f.ReferencedTable)
			}
			for _, f := range t.ReferencedBy {
				ids = append(ids, f.Table)
			}
		}
	}
	var existing []lock.ID
	for _, id := range ids {
		if !x.Created(id) {
			existing = append(existing, lock.ID(id))
		}
	}
	return x.locks.Queue(ctx, mode, existing)
}

// peekRelation returns the relation that has the given name, or an index of that name, without locking it. It returns
// nil if there is none.
func (x *Transaction) peekRelation(ctx context.Context, name Name) (Descriptor, error) {
	schemas, err := x.schemasFor(ctx, name)
	if err != nil {
		return nil, err
	}
	for _, s := range schemas {
		if id := x.named(nameKey{s.ID, relationNames, name.Object}); id != 0 {
			return x.peek(id), nil
		}
	}
	return nil, nil
}

// DowngradeForOnlineChange reduces the lock that QueueForChange took. See lock.Locker.DowngradeQueue.
func (x *Transaction) DowngradeForOnlineChange(ctx context.Context, id ID) error {
	if x.Created(id) {
		return nil
	}
	return x.locks.DowngradeQueue(ctx, lock.ID(id))
}

// TryBlockSchemaChanges takes ShareUpdateExclusive on a table without waiting. It returns false if another transaction
// is changing the table or holds a strong lock on it.
func (x *Transaction) TryBlockSchemaChanges(ctx context.Context, id ID) (bool, error) {
	if x.Created(id) {
		return true, nil
	}
	return x.locks.TryLockStrong(ctx, lock.Request{ID: lock.ID(id), Mode: lock.ShareUpdateExclusive})
}

// WaitForWriters waits until no other transaction that writes to a table uses a version of its descriptor below v. An
// online index build or drop calls it between its steps. It waits on locks that those transactions hold, so that the
// deadlock detector can see the wait.
func (x *Transaction) WaitForWriters(ctx context.Context, id ID, v Version) error {
	return x.locks.AwaitVersion(ctx, lock.ID(id), lock.Version(v), lock.Writers)
}

// WaitForVersion is like WaitForWriters, but also waits for the transactions that only read the table.
func (x *Transaction) WaitForVersion(ctx context.Context, id ID, v Version) error {
	return x.locks.AwaitVersion(ctx, lock.ID(id), lock.Version(v), lock.AllUsers)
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

// ReadTableUnlocked reads the stored descriptor of a table through x's transaction, without waiting for a fence or
// taking a table lock. It returns nil if there is none.
func (x *Transaction) ReadTableUnlocked(ctx context.Context, id ID) (*Table, error) {
	return x.readTable(ctx, id, nil, true)
}

// fencedVersion returns the version of a relation that carries x's fence, or 0.
func (x *Transaction) fencedVersion(id ID) Version {
	return Version(x.locks.FencedVersion(lock.ID(id)))
}
