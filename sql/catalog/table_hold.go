package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// tableHold records, in memory, a transaction's use of one table or sequence. It is guarded by Transaction.mu.
//
// A statement normally takes a weak table lock (AccessShare, RowShare or RowExclusive) just by recording the mode here,
// without a KV request. That is safe because of the order of steps. A schema change first publishes its Fence and then
// inspects the holds, while a statement first records its mode and then looks for a Fence. At least one of them
// therefore sees the other.
type tableHold struct {
	id    ID
	modes modeSet
	// provisional is set if the transaction has used the table only to bind statements. See WhileBinding.
	provisional bool
	// upgrade is the strong mode for which LockTable is waiting, or 0.
	upgrade TableMode
	// reserved is the mode in modes that EndReservations releases, or 0.
	reserved TableMode
	// lapse is set for a reservation with a time limit. It ends the reservation, or waits until another call has.
	lapse func()
	// first is the descriptor's version when the transaction began to use the table, and written is its version when
	// the transaction began to write to it. Each is 0 until then. A schema change that has committed version v waits
	// for the transactions whose versions here are below v.
	first, written Version
	// table is the version in the node's cache that the transaction saw last.
	table Descriptor

	// named is set if the transaction may hold KV locks on the table's special lock keys (see table_lock.go). locked is
	// the strongest weak mode for which it holds those KV locks. outdated is the strength of its lock on the "outdated"
	// key, on which online index changes wait for the users of old versions.
	named    bool
	locked   TableMode
	outdated kvpb.LockStrength
}

// restrict drops the modes that are not in kept.
func (h *tableHold) restrict(kept modeSet) {
	h.modes &= kept
	if !h.modes.has(RowExclusive) {
		h.written = 0
	}
	if h.modes.weak() == 0 {
		h.first, h.table, h.outdated = 0, nil, kvpb.LockNone
	}
}

// usesOlder reports whether the transaction uses a version of the table below v. If the writers parameter is true, it
// reports only whether the transaction writes with such a version.
func (h *tableHold) usesOlder(v Version, writers bool) bool {
	return h.written != 0 && h.written < v || !writers && h.first != 0 && h.first < v
}

// outdatedLock returns the strength of the lock that the transaction must hold on the table's "outdated" lock key, now
// that the current version is v. It is Share for a writer of an older version, KeyShare for a reader of one, and none
// otherwise. An online index change can thus wait for the writers alone or for both.
func (h *tableHold) outdatedLock(v Version) kvpb.LockStrength {
	switch {
	case h.usesOlder(v, true):
		return kvpb.LockShare
	case h.usesOlder(v, false):
		return kvpb.LockKeyShare
	default:
		return kvpb.LockNone
	}
}

// hold returns the hold on a table, and adds it if there is none. The caller holds x.mu.
func (x *Transaction) hold(id ID) *tableHold {
	for i := range x.holds {
		if x.holds[i].id == id {
			return &x.holds[i]
		}
	}
	if x.holds == nil {
		x.holds = x.inlineHolds[:0]
	}
	x.holds = append(x.holds, tableHold{id: id})
	return &x.holds[len(x.holds)-1]
}

func (x *Transaction) copyHold(id ID) tableHold {
	x.mu.Lock()
	defer x.mu.Unlock()
	return *x.hold(id)
}

func (x *Transaction) copyHolds() []tableHold {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Clone(x.holds)
}

func (x *Transaction) holdsIn(id ID, mode TableMode) bool { return x.copyHold(id).modes.has(mode) }

// Wrote reports whether the transaction may have written rows of a table.
func (x *Transaction) Wrote(id ID) bool { return x.HasSchemaLock(id) || x.holdsIn(id, RowExclusive) }

// eachHold calls visit with every hold of the node's running transactions. The transaction's mutex is locked meanwhile.
func (m *Manager) eachHold(visit func(*Transaction, *tableHold)) {
	m.activeMu.Lock()
	defer m.activeMu.Unlock()
	for x := m.active; x != nil; x = x.next {
		x.mu.Lock()
		for i := range x.holds {
			visit(x, &x.holds[i])
		}
		x.mu.Unlock()
	}
}

// WhileBinding calls bind, which resolves the names of a statement but reads no rows. The AccessShare locks that this
// takes are provisional until the tables are used in any other way: one is given up if the statement has to wait for
// its real mode. PostgreSQL asks for that mode at once, so the transaction that blocks it can still upgrade its lock.
func (x *Transaction) WhileBinding(bind func()) {
	defer func(outer bool) { x.binding = outer }(x.binding)
	x.binding = true
	bind()
}

// upgradeHold is holdRelation for a table on which x may have a provisional lock, which it does not keep while it
// waits. LockStatementTables notices if the table changes meanwhile.
func (x *Transaction) upgradeHold(ctx context.Context, u TableUse) (Descriptor, error) {
	h := x.copyHold(u.ID)
	if !h.provisional || h.modes != modeSet(0).with(AccessShare) || x.wait != kvpb.WaitBlock {
		return x.holdRelation(ctx, u)
	}
	restore := x.forbidWaiting()
	d, err := x.holdRelation(ctx, u)
	restore()
	if !isLockNotAvailable(err) {
		return d, err
	}
	x.mu.Lock()
	x.hold(u.ID).restrict(0)
	x.mu.Unlock()
	x.trimNames(ctx, u.ID)
	x.manager.wakeDrains()
	return x.holdRelation(ctx, u)
}

// LockStatementTables takes the table locks for a statement that is about to run. It locks each of tables in
// AccessShare mode, and each entry of uses in the mode given there, such as RowExclusive for the target of an UPDATE.
// It returns false if a descriptor in tables is no longer the version that x sees, for example because a schema change
// committed during the wait. The statement must then be planned again.
func (x *Transaction) LockStatementTables(ctx context.Context, tables []*Table, uses []TableUse) (bool, error) {
	if x.binding { // Constant folding has called a routine.
		x.binding = false
		defer func() { x.binding = true }()
	}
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

// lockForStatement locks a table in one of the weak modes that queries and DML use. A statement that writes or locks
// rows must work on their newest versions. It therefore gets a retryable error if TRUNCATE or a table rewrite has
// replaced the table's primary index since the transaction's snapshot. At SERIALIZABLE, the transaction tries to
// advance its snapshot instead.
func (x *Transaction) lockForStatement(ctx context.Context, u TableUse) error {
	if virtualByID[u.ID] != nil || x.Created(u.ID) || x.private != nil {
		return nil
	}
	d, err := x.upgradeHold(ctx, u)
	t, ok := d.(*Table)
	if err != nil || !ok || u.Mode == AccessShare || x.changed(u.ID) {
		return err
	}
	if u.Mode == RowExclusive && len(t.Parents) > 0 {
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
	d, err := x.holdRelation(ctx, TableUse{id, AccessShare})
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
	d, err := x.holdRelation(ctx, TableUse{q.ID, RowExclusive})
	q, _ = d.(*Sequence)
	return q, err
}

// holdRelation takes a weak lock on a table or sequence and returns its newest version in the node's cache, or nil if
// it does not exist. It waits for schema changes and strong locks that conflict with the mode.
func (x *Transaction) holdRelation(ctx context.Context, u TableUse) (Descriptor, error) {
	queued := false // x has a lock on the table's "fence" lock key, from waiting for a Fence
	leaveQueue := func() {
		if _, own := x.fenced[u.ID]; queued && !own {
			x.txn.DowngradeNames(context.WithoutCancel(ctx), []txn.NameLock{nameLock(u.ID, fencePart, kvpb.LockNone)})
		}
		queued = false
	}
	defer leaveQueue()
	for {
		s := x.manager.current.Load()
		t, ok := s.byID.lookUp(u.ID)
		h := x.copyHold(u.ID)
		if ok && h.table == t && h.modes.has(u.Mode) && (x.binding || !h.provisional) {
			return t, nil
		}
		if err := x.ensureLease(ctx); err != nil {
			return nil, err
		}
		if x.manager.current.Load() != s {
			continue
		}
		if !ok {
			return nil, nil
		}
		fence, held := x.foreignFence(t), h.modes.weak()
		switch {
		case held != 0 && fence.excludes(held), held >= u.Mode:
			// No need to wait. Either x already holds the table in this mode or a stronger one, or it holds a mode that
			// conflicts with the fence. In the latter case the fence's owner is waiting for x to end, so x may take any
			// weak mode.
		case fence.excludes(u.Mode):
			// Release unneeded locks first, or the fence's owner would wait for x while x waits for it.
			x.trimNames(ctx, u.ID)
			queued = true
			if err := x.waitForFence(ctx, u, fence); err != nil {
				return nil, err
			}
			x.txn.Renew()
			continue
		case h.locked < u.Mode && (t.Head().Guarded || fence != nil):
			leaveQueue()
			if err := x.lockWeakly(ctx, u); err != nil {
				return nil, err
			}
			continue
		}
		if !x.register(t, u.Mode) {
			continue
		}
		if table, ok := t.(*Table); ok && max(held, u.Mode) == RowExclusive {
			x.commitAfterSchema(table)
		}
		return t, nil
	}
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

// register records that x uses a table in a weak mode. It returns false if d is no longer the cached version.
func (x *Transaction) register(d Descriptor, mode TableMode) bool {
	t := d.Head()
	x.mu.Lock()
	defer x.mu.Unlock()
	// lockUses and drain take x.mu after a new version is published, so they see the hold if the check passes.
	if x.manager.current.Load().byID.get(t.ID) != d {
		return false
	}
	h := x.hold(t.ID)
	h.provisional = x.binding && mode == AccessShare && (h.modes == 0 || h.provisional)
	h.table, h.modes = d, h.modes.with(mode)
	if h.first == 0 {
		h.first = t.Version
	}
	if mode == RowExclusive && h.written == 0 {
		h.written = t.Version
	}
	return true
}

// lockWeakly takes the KV locks for a weak lock mode. They are needed only if the table is Guarded or has a Fence,
// which means that another transaction may want a strong lock (see table_lock.go). If the statement has read nothing
// yet, its snapshot is then renewed, so that it sees the transactions that committed while it waited.
func (x *Transaction) lockWeakly(ctx context.Context, u TableUse) error {
	if err := x.lockNames(ctx, u, u.Mode.locks(u.ID, 0)...); err != nil {
		return err
	}
	x.mu.Lock()
	h := x.hold(u.ID)
	h.locked = max(h.locked, u.Mode)
	x.mu.Unlock()
	// The previous holder of a strong lock may have changed the schema. Even if x has not had to wait for it, this node
	// may have yet to learn of that.
	if err := x.manager.refresh(ctx); err != nil {
		return err
	}
	x.txn.Renew()
	return nil
}
