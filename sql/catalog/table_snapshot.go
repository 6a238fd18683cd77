package catalog

import (
	"context"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/txn"
)

// A read view may read an index only if the descriptor that it sees has that index as a public one. The entries of any
// other index are missing from the view, in whole or in part.
//
// atSnapshot tells the planner which indexes to avoid. checkRead enforces the rule for all reads of the transaction, so
// a reader that ignores those marks, or uses another view than the one for which it got them, fails with 40001.

// Reader tells a Transaction for which read view it resolves tables.
type Reader interface {
	// ReadView returns the view of the statement that is being planned or executed, or nil for the current view of the
	// transaction. inherited is set within a STABLE or IMMUTABLE function, which has the view of its caller.
	ReadView() (view *txn.View, inherited bool)
}

// SetReader must be called if the transaction reads under other views than its current one.
func (x *Transaction) SetReader(r Reader) { x.reader = r }

func (x *Transaction) readView() (view *txn.View, inherited bool) {
	if x.reader == nil {
		return nil, false
	}
	return x.reader.ReadView()
}

// readViews is the part of a Transaction that adapts tables to read views.
type readViews struct {
	reader Reader // may be nil
	// began is at or below all snapshots of the transaction.
	began hlc.Timestamp
	// lastStored is the sequence number of the transaction's last write of a descriptor.
	lastStored int32
	adapted    map[ID]*adaptedTable
	// completeAt has the earliest time at which each index is known to have been complete. It lacks the tables that
	// have not changed since began. It is guarded by Transaction.mu.
	completeAt map[tableIndex]hlc.Timestamp
}

// tableIndex identifies the storage of an index.
type tableIndex struct {
	table ID
	index IndexID
}

// adaptedTable is a result of adapt, and the version and the view that it is for.
type adaptedTable struct {
	table, newest *Table
	at            hlc.Timestamp
	sequence      int32
	// isForbidden is set if the table has been rewritten, and its old version cannot stand in for the newest.
	isForbidden bool
}

// atSnapshot adapts t, the newest committed version of a table, to the reader's snapshot, which may be older.
//
// As in PostgreSQL, a statement sees the newest schema whatever its snapshot is, so that every constraint is enforced.
// But the rows in an older snapshot are missing from newer indexes, and need not satisfy newer constraints. atSnapshot
// therefore returns a copy in which those indexes are marked AfterSnapshot and those constraints are marked as not
// validated, so that the planner relies on neither. If TRUNCATE or a table rewrite has replaced the primary index since
// the snapshot, it returns the descriptor as of the snapshot instead, which can only be used for reading.
func (x *Transaction) atSnapshot(ctx context.Context, t *Table) (*Table, error) {
	if t.ModificationTime.LessEq(x.began) || faultinject.Broken(faultinject.SnapshotsAvoidNewerIndexes) {
		return t, nil
	}
	x.watchIndexes(t)
	view, _ := x.readView()
	if x.txn.TimestampOf(view).Less(t.ModificationTime) {
		x.txn.Renew()
	}
	if t.ModificationTime.LessEq(x.txn.TimestampOf(view)) {
		return t, nil
	}
	seen, err := x.adapt(ctx, t, view, 0)
	switch {
	case err != nil:
		return nil, err
	case seen.table.Primary.ID == t.Primary.ID:
	case x.txn.Options().Isolation == kvpb.ReadCommitted && x.locks.WeakMode(lock.ID(t.ID)) > lock.AccessShare:
		return t, nil // An insertion or a constraint check does not read the snapshot, and checkRead stops the rest.
	case seen.isForbidden:
		return nil, x.StaleDescriptorError(t.ID)
	}
	return seen.table, nil
}

// ownAtView is atSnapshot for x's own version of a descriptor, which may be nil.
func (x *Transaction) ownAtView(ctx context.Context, d Descriptor) (Descriptor, error) {
	t, isTable := d.(*Table)
	view, inherited := x.readView()
	if !isTable || !inherited || view == nil || view.Sequence >= x.lastStored {
		return x.ownAtSnapshot(d), nil
	}
	seen, err := x.adapt(ctx, t, view, view.Sequence)
	if err != nil {
		return nil, err
	}
	if seen.isForbidden {
		return nil, x.StaleDescriptorError(t.ID)
	}
	return x.ownAtSnapshot(seen.table), nil
}

// adapt returns the result of adaptTable for a view. sequence is that of the view if x has changed the table.
func (x *Transaction) adapt(ctx context.Context, t *Table, view *txn.View, sequence int32) (*adaptedTable, error) {
	at := x.txn.TimestampOf(view)
	if known := x.adapted[t.ID]; known != nil && known.newest == t && known.at == at && known.sequence == sequence {
		return known, nil
	}
	old, err := x.versionInView(ctx, t, view)
	if err != nil {
		return nil, err
	}
	isForbidden := old != nil && old.Primary.ID != t.Primary.ID && !mayStandIn(old, t)
	n := adaptTable(t, old)
	if n.Primary.ID != t.Primary.ID {
		if err := x.useSnapshotRowTypes(ctx, n); err != nil {
			return nil, err
		}
	}
	if x.adapted == nil {
		x.adapted = map[ID]*adaptedTable{}
	}
	n.adaptation = x.manager.changeSerial.Add(1)
	x.adapted[t.ID] = &adaptedTable{n, t, at, sequence, isForbidden}
	return x.adapted[t.ID], nil
}

// versionInView returns the version of t that a view sees, or nil if there is none.
func (x *Transaction) versionInView(ctx context.Context, t *Table, view *txn.View) (*Table, error) {
	if x.txn.IsBackdated() && !x.changed(t.ID) { // Its reads of the catalog have left the snapshot.
		old, err := x.manager.tableAsOf(ctx, t.ID, x.txn.TimestampOf(view))
		if old != nil && old.Primary.ID != t.Primary.ID {
			return nil, x.StaleDescriptorError(t.ID)
		}
		return old, err
	}
	old, err := x.readTable(ctx, t.ID, view, false)
	if err != nil || old == nil || old.Primary.ID == t.Primary.ID {
		return old, err
	}
	// Read the descriptor again, this time adding it to the read set. That keeps the transaction from refreshing its
	// timestamp past the rewrite after it has read rows from the old primary index.
	return x.readTable(ctx, t.ID, view, true)
}

// mayStandIn reports whether the rows and columns of an old version of a table may be read under the owner and the
// grants of the newest. They may if that allows nothing that either version would forbid by itself.
func mayStandIn(old, newest *Table) bool {
	before := GrantsOf(old)
	for _, g := range GrantsOf(newest) {
		if i := before.find(g.Grantee, g.Grantor); i < 0 || g.Privileges&^before[i].Privileges != 0 {
			return false
		}
	}
	for _, was := range old.VisibleColumns() {
		// A role may since have got its rights through a membership or through a parent table.
		if is := newest.Column(was.ID); is == nil || is.Dropped || !slices.Equal(was.Grants, is.Grants) {
			return false
		}
	}
	isMaintained := newest.Incremental == nil || !newest.Unpopulated
	isNewlyPopulated := old.Unpopulated && !newest.Unpopulated
	if !fitsFamily(old, newest) || !isMaintained || isNewlyPopulated {
		return false
	}
	hasSameTTL := (old.Expiry() == nil && newest.Expiry() == nil) || slices.Equal(old.Parameters, newest.Parameters)
	return hasSameTTL && differsOnlyIn(old, newest, standInFields)
}

// fitsFamily reports whether an old version of a table can be read together with the newest versions of its parents and
// children, whose columns are matched by their names.
func fitsFamily(old, newest *Table) bool {
	if !slices.Equal(old.Parents, newest.Parents) || !reflect.DeepEqual(old.Bound, newest.Bound) {
		return false
	}
	isSame := func(a, b *Column) bool { return a.Name == b.Name && reflect.DeepEqual(a.StoredType, b.StoredType) }
	return len(newest.Parents)+len(newest.Children)+len(old.Children) == 0 ||
		(slices.Equal(old.Children, newest.Children) &&
			slices.EqualFunc(old.VisibleColumns(), newest.VisibleColumns(), isSame))
}

// watchIndexes makes checkRead cover the indexes of a version of a table that has been committed since x began.
func (x *Transaction) watchIndexes(t *Table) {
	x.mu.Lock()
	isFirst := x.completeAt == nil
	if isFirst {
		x.completeAt = map[tableIndex]hlc.Timestamp{}
	}
	x.noteComplete(t)
	x.mu.Unlock()
	if isFirst {
		x.txn.SetReadCheck(x.checkRead)
	}
}

// noteComplete lowers x.completeAt for the public indexes of a committed version of a table. The caller holds x.mu.
func (x *Transaction) noteComplete(t *Table) {
	if invariants.Enabled && x.mu.TryLock() {
		invariants.Violated("the indexes of table %d are noted without the mutex", t.ID)
	}
	note := func(ix *Index) {
		key := tableIndex{t.ID, ix.ID}
		if at, known := x.completeAt[key]; ix.State == Public && (!known || t.ModificationTime.Less(at)) {
			x.completeAt[key] = t.ModificationTime
		}
	}
	note(&t.Primary)
	for i := range t.Indexes {
		note(&t.Indexes[i])
	}
}

// checkRead implements txn.ReadCheck. A serializable transaction first tries to move past the index.
func (x *Transaction) checkRead(ctx context.Context, key []byte, view *txn.View) error {
	table, index, _, isIndex := keys.DecodeIndex(key)
	id, at := tableIndex{ID(table), IndexID(index)}, x.txn.TimestampOf(view)
	isComplete := func() bool {
		x.mu.Lock()
		defer x.mu.Unlock()
		return x.completeAt[id].LessEq(at)
	}
	if !isIndex || isComplete() {
		return nil
	}
	old, err := x.manager.tableAsOf(ctx, id.table, at)
	if err != nil || old == nil { // A table is empty before its creation.
		return err
	}
	x.mu.Lock()
	x.noteComplete(old)
	x.mu.Unlock()
	switch {
	case isComplete():
		return nil
	case x.txn.Options().Isolation == kvpb.Serializable:
		return x.txn.RefreshToPresent(ctx)
	default:
		return x.StaleDescriptorError(id.table)
	}
}

// tableAsOf reads the version of a table at a timestamp, without its user-defined types. It returns nil if there is
// none.
func (m *Manager) tableAsOf(ctx context.Context, id ID, at hlc.Timestamp) (*Table, error) {
	key := descriptorKey(id)
	get := &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}}, Commit: true}
	responses, err := m.config.DB.Begin(txn.Options{Name: "read table", AsOf: at}).Send(ctx, get)
	if err != nil || responses[0].Value == nil {
		return nil, err
	}
	d, err := decode(kvpb.KeyValue{Key: key, Value: responses[0].Value, Timestamp: responses[0].Timestamp})
	t, _ := d.(*Table)
	return t, err
}

// adaptTable computes the result of atSnapshot from the newest version of a table and the version in the snapshot. old
// is nil if the table did not exist then.
func adaptTable(newest, old *Table) *Table {
	n := Clone(newest)
	if old == nil {
		old = &Table{Primary: n.Primary}
		if n.Incremental != nil {
			n.Incremental = &Incremental{Tables: n.Incremental.Tables, State: n.Incremental.State, AfterSnapshot: true}
		}
	}
	if old.Primary.ID != n.Primary.ID {
		// The name, the privileges and the auditing are the current ones.
		old.Header, old.Schema = n.Header, n.Schema
		old.Parameters = n.Parameters
		old.Uncommitted = true
		return old
	}
	n.Uncommitted = true
	if n.Detaching() != 0 && old.Detaching() != n.Detaching() {
		n.SetDetaching(0) // The snapshot still sees the partition.
	}
	for i := range n.Indexes {
		was := old.Index(n.Indexes[i].ID)
		n.Indexes[i].AfterSnapshot = was == nil || was.State != Public
	}
	for i := range n.Columns {
		c := &n.Columns[i]
		if was := old.Column(c.ID); c.NotNull && was != nil && !was.NeverNull() {
			c.NotNullAfterSnapshot = true
		}
	}
	for i := range n.ForeignKeys {
		f := &n.ForeignKeys[i]
		proven := func(was ForeignKey) bool { return was.OID == f.OID && !was.NotValid }
		f.NotValid = f.NotValid || !slices.ContainsFunc(old.ForeignKeys, proven)
	}
	return n
}

// ownAtSnapshot is the counterpart of atSnapshot for x's own version of a descriptor, which may be nil. If x has built
// an index, filled an incremental view or validated NOT NULL from rows that are newer than its snapshot, it returns a
// copy in which these are marked AfterSnapshot. Storing a descriptor removes the marks.
func (x *Transaction) ownAtSnapshot(d Descriptor) Descriptor {
	isNewer := func(id ID) bool { return slices.Contains(x.lockedAfterSnapshot, id) }
	t, ok := d.(*Table)
	if !ok || len(x.lockedAfterSnapshot) == 0 {
		return d
	}
	n := cloneIndexed(t).(*Table)
	n.Uncommitted = t.Uncommitted
	if v := t.Incremental; v != nil && slices.ContainsFunc(v.Tables, isNewer) {
		n.Incremental = &Incremental{Tables: v.Tables, State: v.State, AfterSnapshot: true}
	}
	old, _ := x.base().byID.get(t.ID).(*Table)
	if old == nil || old.Primary.ID != t.Primary.ID || !isNewer(t.ID) { // After a rewrite, x sees the newest rows.
		return n
	}
	for i := range n.Indexes {
		n.Indexes[i].AfterSnapshot = t.Indexes[i].AfterSnapshot || old.Index(n.Indexes[i].ID) == nil
	}
	for i := range n.Columns {
		was := old.Column(n.Columns[i].ID)
		n.Columns[i].NotNullAfterSnapshot = was != nil && !was.NeverNull()
	}
	return n
}

// removeSnapshotMarks undoes the effect of ownAtSnapshot on a clone.
func (t *Table) removeSnapshotMarks() {
	if v := t.Incremental; v != nil {
		t.Incremental = &Incremental{Tables: v.Tables, State: v.State}
	}
	for i := range t.Indexes {
		t.Indexes[i].AfterSnapshot = false
	}
	for i := range t.Columns {
		t.Columns[i].NotNullAfterSnapshot = false
	}
}

// readTable is readDescriptor for a table.
func (x *Transaction) readTable(ctx context.Context, id ID, view *txn.View, tracked bool) (*Table, error) {
	d, err := x.readDescriptor(ctx, id, view, tracked)
	t, _ := d.(*Table)
	return t, err
}

// readDescriptor reads a descriptor under a view, which may be nil, and returns nil if there is none. If tracked is
// set, the read is validated when the transaction refreshes.
func (x *Transaction) readDescriptor(ctx context.Context, id ID, view *txn.View, tracked bool) (Descriptor, error) {
	key := descriptorKey(id)
	responses, err := x.txn.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}},
		View: view, Untracked: !tracked})
	if err != nil || responses[0].Value == nil {
		return nil, err
	}
	return x.decode(id, responses[0].Value, responses[0].Timestamp)
}
