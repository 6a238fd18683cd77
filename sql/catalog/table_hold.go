package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// tableHold records a transaction's use of one table or sequence. It is guarded by Transaction.mu.
//
// Registering a weak mode here acquires the lock. A schema change publishes its fence and then inspects the holds,
// while a statement registers its mode and then looks for a fence. At least one of them therefore sees the other.
type tableHold struct {
	id    ID
	modes modeSet
	// first is the table's version when the transaction began to use it, and written the version when it began to
	// write it. They are 0 before that. A schema change waits for the holds that are older than its step.
	first, written Version
	// table is the version in the node's cache that the transaction saw last.
	table Descriptor

	// named is set if the transaction may hold locks on the table's lock names (see table_lock.go). locked is the weak
	// mode that those locks cover, and outdated is the strength of the lock on the "outdated" name.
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

// usesOlder reports whether the hold is older than version v. If writers is set, only writing counts.
func (h *tableHold) usesOlder(v Version, writers bool) bool {
	return h.written != 0 && h.written < v || !writers && h.first != 0 && h.first < v
}

// outdatedLock returns the lock on the "outdated" name that the hold needs while the table has version v.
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
func (x *Transaction) Wrote(id ID) bool { return x.Owns(id) || x.holdsIn(id, RowExclusive) }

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

// Use locks the tables of a statement that is about to run: tables for reading, and those of uses in stronger weak
// modes. It returns false if one of tables is no longer the version that x sees, for example because a schema change
// committed while Use waited for it. The statement must then be planned again.
func (x *Transaction) Use(ctx context.Context, tables []*Table, uses []TableUse) (bool, error) {
	for _, u := range uses {
		if err := x.lockForStatement(ctx, u); err != nil {
			return false, err
		}
	}
	for _, t := range tables {
		d, err := x.get(ctx, t.ID)
		if err != nil || d == nil || d.Head().Version != t.Version || d.Head().Uncommitted != t.Uncommitted {
			return false, err
		}
	}
	return true, nil
}

// lockForStatement takes a weak lock. A statement that writes or locks rows works on their newest versions, so it
// cannot use a table whose rows were moved after its snapshot.
func (x *Transaction) lockForStatement(ctx context.Context, u TableUse) error {
	if virtualByID[u.ID] != nil || x.Created(u.ID) || x.private != nil {
		return nil
	}
	d, err := x.holdRelation(ctx, u)
	t, ok := d.(*Table)
	if err != nil || !ok || u.Mode == AccessShare || x.changed(u.ID) {
		return err
	}
	seen, err := x.atSnapshot(ctx, t)
	if err != nil || seen == t {
		return err
	}
	moved := seen.Primary.ID != t.Primary.ID
	if x.txn.Options().Isolation == kvpb.Serializable && (moved || seen.hasIndexAfterSnapshot()) {
		// The transaction's constraint checks read at its snapshot, where the new indexes are empty.
		return x.txn.MoveToPresent(ctx)
	}
	if moved {
		return x.Stale(u.ID)
	}
	return nil
}

func (t *Table) hasIndexAfterSnapshot() bool {
	return slices.ContainsFunc(t.Indexes, func(ix Index) bool { return ix.AfterSnapshot })
}

// RequireCurrentStorage returns a retryable error if a table was rewritten, or one of its indexes was built, after x's
// snapshot. The snapshot then lacks data that the newest descriptors of the table and its foreign keys describe.
func (x *Transaction) RequireCurrentStorage(ctx context.Context, id ID) error {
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
		return x.Stale(id)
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
	queued := false // x is queued on the table's "fence" name
	leaveQueue := func() {
		if _, own := x.fenced[u.ID]; queued && !own {
			x.txn.DowngradeNames(context.WithoutCancel(ctx), []txn.NameLock{nameLock(u.ID, fencePart, kvpb.LockNone)})
		}
		queued = false
	}
	defer leaveQueue()
	for {
		s := x.manager.current.Load()
		t, ok := s.byID[u.ID]
		h := x.copyHold(u.ID)
		if ok && h.table == t && h.modes.has(u.Mode) {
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
			// The owner of the fence is waiting for x, so x may continue in any weak mode.
		case fence.excludes(u.Mode):
			x.trimNames(ctx, u.ID) // otherwise the owner would wait for a lock on a table that x does not use
			queued = true
			if err := x.waitForFence(ctx, u, fence); err != nil {
				return nil, err
			}
			x.txn.Renew()
			continue
		case h.locked < u.Mode && (t.Head().Guarded || fence != nil):
			leaveQueue()
			if err := x.lockWeakly(ctx, u, fence != nil); err != nil {
				return nil, err
			}
			continue
		}
		if x.register(t, u.Mode) {
			return t, nil
		}
	}
}

// register records that x uses a table in a weak mode. It returns false if d is no longer the cached version.
func (x *Transaction) register(d Descriptor, mode TableMode) bool {
	t := d.Head()
	x.mu.Lock()
	defer x.mu.Unlock()
	// lockUses and drain take x.mu after a new version is published, so they see the hold if the check passes.
	if x.manager.current.Load().byID[t.ID] != d {
		return false
	}
	h := x.hold(t.ID)
	h.table, h.modes = d, h.modes.with(mode)
	if h.first == 0 {
		h.first = t.Version
	}
	if mode == RowExclusive && h.written == 0 {
		h.written = t.Version
	}
	return true
}

// lockWeakly takes a weak lock on the lock names of a marked table. If the statement has read nothing yet, it will then
// see the transactions that committed while it waited.
func (x *Transaction) lockWeakly(ctx context.Context, u TableUse, fenced bool) error {
	if err := x.lockNames(ctx, u, u.Mode.locks(u.ID, 0)...); err != nil {
		return err
	}
	x.mu.Lock()
	h := x.hold(u.ID)
	h.locked = max(h.locked, u.Mode)
	x.mu.Unlock()
	if fenced {
		// The owner of a shared fence may have excluded readers since, and committed.
		if err := x.manager.refresh(ctx); err != nil {
			return err
		}
	}
	x.txn.Renew()
	return nil
}

// atSnapshot returns the newest version of a table in the form in which x can use it at its read timestamp.
//
// As in PostgreSQL, a statement sees the newest schema whatever its snapshot is, so that every constraint is enforced.
// The rows of an older snapshot, however, are not in newer indexes and need not satisfy newer constraints. The
// result says so, which keeps the planner from relying on either. If the rows were moved to another primary index, by
// TRUNCATE or a table rewrite, the result is the version of the snapshot, which can only be read.
func (x *Transaction) atSnapshot(ctx context.Context, t *Table) (*Table, error) {
	if !x.txn.ReadTimestamp().Less(t.ModificationTime) {
		return t, nil
	}
	x.txn.Renew()
	at := x.txn.ReadTimestamp()
	if !at.Less(t.ModificationTime) {
		return t, nil
	}
	x.mu.Lock()
	seen, known := x.adapted[t.ID]
	x.mu.Unlock()
	if known && seen.at == at && seen.table.Version == t.Version {
		return seen.table, nil
	}
	old, err := x.readTable(ctx, t.ID, false)
	if err == nil && old != nil && old.Primary.ID != t.Primary.ID {
		// This read keeps the transaction from moving past the change while it reads the old rows.
		old, err = x.readTable(ctx, t.ID, true)
	}
	if err != nil {
		return nil, err
	}
	n := adaptTable(t, old)
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.adapted == nil {
		x.adapted = map[ID]adaptedTable{}
	}
	x.adapted[t.ID] = adaptedTable{n, at}
	return n, nil
}

// adaptTable computes the result of atSnapshot from the newest version of a table and the version in the snapshot. old
// is nil if the table did not exist then.
func adaptTable(newest, old *Table) *Table {
	n := Clone(newest)
	if old == nil {
		old = &Table{Primary: n.Primary}
	}
	if old.Primary.ID != n.Primary.ID {
		old.Header, old.Schema = n.Header, n.Schema // the name and the privileges are the current ones
		old.Uncommitted = true
		return old
	}
	n.Uncommitted = true
	for i := range n.Indexes {
		was := old.Index(n.Indexes[i].ID)
		n.Indexes[i].AfterSnapshot = was == nil || was.State != Public
	}
	for i := range n.Columns {
		c := &n.Columns[i]
		if was := old.Column(c.ID); c.NotNull && was != nil && !was.NeverNull() {
			c.NotNullState = WriteOnly
		}
	}
	for i := range n.ForeignKeys {
		f := &n.ForeignKeys[i]
		proven := func(was ForeignKey) bool { return was.OID == f.OID && !was.NotValid }
		f.NotValid = f.NotValid || !slices.ContainsFunc(old.ForeignKeys, proven)
	}
	return n
}

// readTable reads a table's descriptor at the transaction's snapshot, and returns nil if there is none. If tracked is
// set, the read is validated when the transaction refreshes.
func (x *Transaction) readTable(ctx context.Context, id ID, tracked bool) (*Table, error) {
	key := descriptorKey(id)
	responses, err := x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}},
		Untracked: !tracked})
	if err != nil || responses[0].Value == nil {
		return nil, err
	}
	d, err := x.decode(id, responses[0].Value, responses[0].Timestamp)
	t, _ := d.(*Table)
	return t, err
}
