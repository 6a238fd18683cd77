package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/types"
)

// This file has the table locks of statements. Package lock grants them. Here they are tied to the descriptors and the
// snapshot that the transaction sees.

// TableUse is a table, a view or a sequence, and the mode in which a statement locks it.
type TableUse struct {
	ID   ID
	Mode lock.Mode
}

func (u TableUse) request() lock.Request { return lock.Request{ID: lock.ID(u.ID), Mode: u.Mode} }

// Locker returns the transaction's table locks.
func (x *Transaction) Locker() *lock.Locker { return &x.locks }

// LockTable locks an existing table in any mode, until the transaction ends or rolls back to an earlier savepoint. It
// returns the errors of lock.Locker.
func (x *Transaction) LockTable(ctx context.Context, u TableUse) error {
	switch {
	case x.Created(u.ID):
		return nil
	case u.Mode.IsWeak():
		return x.lockForStatement(ctx, u)
	}
	return x.locks.LockStrong(ctx, u.request())
}

// ReleaseLocks gives up the table locks that x has taken since a savepoint of its Locker. See lock.Locker.RollbackTo.
func (x *Transaction) ReleaseLocks(ctx context.Context, s lock.Savepoint) error {
	unfenced, err := x.locks.RollbackTo(ctx, s)
	for _, id := range unfenced {
		x.txn.ForgetRead(descriptorKey(ID(id)))
		delete(x.stored, ID(id))
	}
	return err
}

// Wrote reports whether the transaction may have written rows of a table.
func (x *Transaction) Wrote(id ID) bool {
	return x.HasSchemaLock(id) || x.locks.Has(lock.ID(id), lock.RowExclusive)
}

// WhileBinding calls bind, which resolves the names of a statement but reads no rows. The locks that this takes are
// provisional (see lock.Locker.SetProvisional). LockStatementTables notices if a table changes while one is given up.
func (x *Transaction) WhileBinding(bind func()) {
	outer := x.locks.SetProvisional(true)
	defer x.locks.SetProvisional(outer)
	bind()
}

// NameMark is the moment at which a statement began to resolve its names.
type NameMark struct {
	schema *snapshot
	grants int
}

// MarkNames returns a mark for NamesMayHaveChanged.
func (x *Transaction) MarkNames() NameMark { return NameMark{x.base(), x.locks.Grants()} }

// NamesMayHaveChanged reports whether x has queued for a table lock since a mark, and the schema has changed. The
// statement must then resolve all its names again, because the previous holder may have given them other meanings.
func (x *Transaction) NamesMayHaveChanged(since NameMark) bool {
	return x.locks.Grants() != since.grants && x.base() != since.schema
}

// LockStatementTables takes the table locks for a statement that is about to run. It locks each of tables in
// AccessShare mode, and each entry of uses in the mode given there, such as RowExclusive for the target of an UPDATE.
// It returns false if a descriptor in tables is no longer the version that x sees, for example because a schema change
// committed during the wait. The statement must then be planned again.
func (x *Transaction) LockStatementTables(ctx context.Context, tables []*Table, uses []TableUse) (bool, error) {
	binding := x.locks.SetProvisional(false) // It is set if constant folding has called a routine.
	defer x.locks.SetProvisional(binding)
	mark := x.MarkNames()
	for _, u := range uses {
		if err := x.lockForStatement(ctx, u); err != nil {
			return false, err
		}
	}
	for _, t := range tables {
		d, err := x.get(ctx, t.ID)
		now, ok := d.(*Table)
		if !ok || now.Version != t.Version || now.Uncommitted != t.Uncommitted || now.adaptation != t.adaptation {
			return false, err
		}
	}
	return !x.NamesMayHaveChanged(mark), nil
}

// LockStatementViews is LockStatementTables for the views of a statement, which it must lock first.
func (x *Transaction) LockStatementViews(ctx context.Context, views []*View, uses []TableUse) (bool, error) {
	mark := x.MarkNames()
	for _, u := range uses {
		if err := x.lockForStatement(ctx, u); err != nil {
			return false, err
		}
	}
	for _, v := range views {
		d, err := x.get(ctx, v.ID)
		if err != nil || versionOf(d) != v.Version {
			return false, err
		}
	}
	return !x.NamesMayHaveChanged(mark), nil
}

// Relock takes a weak lock that the same session holds on another node. It fails with *kvpb.LockNotAvailableError
// instead of waiting, because the other party may be waiting for that session.
func (x *Transaction) Relock(ctx context.Context, u TableUse) error {
	wait, timeout := x.locks.Wait()
	x.locks.SetWait(kvpb.WaitError, timeout)
	defer x.locks.SetWait(wait, timeout)
	return x.lockForStatement(ctx, u)
}

// lockForStatement locks a table in one of the weak modes that queries and DML use. A statement that writes or locks
// rows must work on their newest versions. It therefore gets a retryable error if TRUNCATE or a table rewrite has
// replaced the table's primary index since the transaction's snapshot. At SERIALIZABLE, the transaction tries to
// advance its snapshot instead.
func (x *Transaction) lockForStatement(ctx context.Context, u TableUse) error {
	if virtualByID[u.ID] != nil || x.Created(u.ID) || x.private != nil {
		return nil
	}
	d, err := x.useRelation(ctx, u)
	t, ok := d.(*Table)
	if err != nil || !ok || u.Mode == lock.AccessShare || x.changed(u.ID) {
		return err
	}
	if u.Mode == lock.RowExclusive && len(t.Parents) > 0 {
		x.commitAfterSchema(t) // An ancestor may have changed since x began to write to t.
	}
	seen, err := x.atSnapshot(ctx, t)
	if err != nil || seen == t {
		return err
	}
	moved := seen.Primary.ID != t.Primary.ID
	if x.txn.Options().Isolation == kvpb.Serializable && (moved || seen.hasIndexAfterSnapshot()) {
		// The transaction's constraint checks read at its snapshot, where the new indexes are empty.
		return x.txn.RefreshToPresent(ctx)
	}
	if moved {
		return x.StaleDescriptorError(u.ID)
	}
	return nil
}

func (t *Table) hasIndexAfterSnapshot() bool {
	return slices.ContainsFunc(t.Indexes, func(ix Index) bool { return ix.AfterSnapshot })
}

// RequireCurrentStorage returns a retryable error if a table was rewritten, or one of its indexes was built, after x's
// snapshot. The snapshot then lacks data that the newest descriptors of the table and its foreign keys describe.
func (x *Transaction) RequireCurrentStorage(ctx context.Context, id ID) error {
	if x.private == nil && slices.Contains(x.lockedAfterSnapshot, id) {
		return x.StaleDescriptorError(id)
	}
	if x.private != nil || x.changed(id) {
		return nil
	}
	d, err := x.useRelation(ctx, TableUse{id, lock.AccessShare})
	t, ok := d.(*Table)
	if err != nil || !ok {
		return err
	}
	seen, err := x.atSnapshot(ctx, t)
	if err == nil && (seen.Primary.ID != t.Primary.ID || seen.hasIndexAfterSnapshot()) {
		return x.StaleDescriptorError(id)
	}
	return err
}

// UseSequence locks a sequence for nextval or setval, which conflict with ALTER SEQUENCE. It returns the sequence as it
// is once the lock is held, or nil if it was dropped meanwhile.
func (x *Transaction) UseSequence(ctx context.Context, q *Sequence) (*Sequence, error) {
	if x.changed(q.ID) {
		return q, nil
	}
	d, err := x.useRelation(ctx, TableUse{q.ID, lock.RowExclusive})
	q, _ = d.(*Sequence)
	return q, err
}

// useRelation takes a weak lock on a relation and returns its newest version in the node's cache, or nil if it does not
// exist.
func (x *Transaction) useRelation(ctx context.Context, u TableUse) (Descriptor, error) {
	r := u.request()
	if d := x.manager.current.Load().byID.get(u.ID); d != nil && x.locks.IsCurrent(r, d) {
		return d, nil
	}
	relation, err := x.locks.LockWeak(ctx, r, x.ensureLease)
	if relation == nil {
		return nil, err
	}
	if t, isTable := relation.(*Table); isTable && x.locks.Has(r.ID, lock.RowExclusive) {
		x.commitAfterSchema(t)
	}
	return relation.(Descriptor), nil
}

// commitAfterSchema keeps the rows that x writes to t out of the snapshots with an older version of t, of its types or
// of its ancestors. A historical query or a backup would otherwise find them missing from a dropped index, in violation
// of a dropped constraint, or in the wrong partition.
func (x *Transaction) commitAfterSchema(t *Table) {
	s, at := x.manager.current.Load(), t.ModificationTime
	if t.types != nil && x.txn.ReadTimestamp().LessEq(s.asOf) {
		at = at.Max(s.typesModified(t, map[types.OID]bool{}))
	}
	for len(t.Parents) == 1 { // Only a partition is constrained by its ancestors, and it has one parent.
		parent, ok := s.byID.get(t.Parents[0]).(*Table)
		if !ok {
			break
		}
		t, at = parent, at.Max(parent.ModificationTime)
	}
	x.txn.CommitAfter(at)
}

// typesModified returns the time of the last change of a type that d stores, directly or within another. It skips the
// types in seen, and adds the others.
func (s *snapshot) typesModified(d Descriptor, seen map[types.OID]bool) (at hlc.Timestamp) {
	for _, stored := range storedTypesOf(d) {
		for _, oid := range []types.OID{stored.OID, stored.Domain, stored.ElementDomain} {
			if ID(oid) < FirstUserID || seen[oid] {
				continue
			}
			seen[oid] = true
			search := WithOID(ID(oid))
			search.database = DatabaseOf(d)
			for holder := range s.byID.search(search) {
				at = at.Max(holder.Head().ModificationTime).Max(s.typesModified(holder, seen))
			}
		}
	}
	return at
}

// AddReservations returns list with the locks that would protect what x has done so far (see lock.Locker.Reserve). A
// table that x has only read needs Share. One in which it has changed or locked rows needs Exclusive, so that x never
// waits for a row whose holder waits for the table. The list has one entry for each table.
func (x *Transaction) AddReservations(list []lock.Request) []lock.Request {
	for id, weak := range x.locks.Attempted() {
		t := x.manager.Table(ID(id))
		if t == nil || t.ID < FirstUserID || x.IsTemporary(t) {
			continue
		}
		mode := lock.Share
		if weak >= lock.RowShare {
			mode = lock.Exclusive
		}
		i := slices.IndexFunc(list, func(r lock.Request) bool { return r.ID == id })
		if i < 0 {
			list = append(list, lock.Request{ID: id, Mode: mode})
		} else {
			list[i].Mode = max(list[i].Mode, mode)
		}
	}
	return list
}
