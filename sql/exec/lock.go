package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// rowLocker locks rows of a table by their primary keys.
type rowLocker struct {
	rt      *runtime
	table   *catalog.Table
	primary *rowenc.Layout
	lock    plan.Locking
	batch   txn.Batch
	row     []types.Datum
	decoder *rowenc.Decoder // decodes the entries of index
	index   *rowenc.Layout
	// columns has a decoder for each column that lockedRow.decodeOne has needed.
	columns map[catalog.ColumnID]*rowDecoder
}

func newRowLocker(rt *runtime, t *catalog.Table, l plan.Locking) *rowLocker {
	return &rowLocker{
		rt: rt, table: t, primary: rowenc.NewLayout(t, &t.Primary), lock: l, row: make([]types.Datum, len(t.Columns)),
	}
}

// send locks keys, and calls visit with the position and the value of each row that was neither deleted nor skipped.
func (k *rowLocker) send(ctx context.Context, keys [][]byte, visit func(i int, value []byte) error) error {
	k.batch.Mode = kvpb.ModePlain
	if lockIgnoresUpdates(k.table, k.lock.Strength) {
		k.batch.Mode = kvpb.ModeIgnoreUpdates
	}
	return k.get(ctx, keys, func(i int, r *kvpb.Response) error { return visit(i, r.Value) })
}

// get is send for a batch whose options the caller has set.
func (k *rowLocker) get(ctx context.Context, keys [][]byte, visit func(i int, r *kvpb.Response) error) error {
	k.batch.Requests = k.batch.Requests[:0]
	for _, key := range keys {
		k.batch.Requests = append(k.batch.Requests, kvpb.Request{Kind: kvpb.Get, Lock: k.lock.Strength, Key: key})
	}
	k.batch.Wait, k.batch.LockTimeout = k.lock.Wait, k.rt.env.LockTimeout
	err := k.rt.getEach(ctx, &k.batch, func(i int, r *kvpb.Response) error {
		if r.Value == nil {
			return nil
		}
		return visit(i, r)
	})
	return lockError(err, k.table)
}

// lockKeys locks keys, and reports for each whether it was locked.
func (k *rowLocker) lockKeys(ctx context.Context, keys [][]byte) ([]bool, error) {
	locked := make([]bool, len(keys))
	return locked, k.send(ctx, keys, func(i int, _ []byte) error { locked[i] = true; return nil })
}

// lockRows locks keys and returns their rows, with nil for those that were deleted or skipped. It fails with 53200 if
// the rows do not fit in memory together.
func (k *rowLocker) lockRows(ctx context.Context, keys [][]byte) ([][]byte, error) {
	values, memory := make([][]byte, len(keys)), account{rt: k.rt}
	defer memory.release()
	return values, k.send(ctx, keys, func(i int, value []byte) error {
		values[i] = value
		return memory.grow(int64(len(value)))
	})
}

// lockIgnoresUpdates reports whether a row lock of the given strength can ignore updates that were committed after the
// snapshot. FOR KEY SHARE conflicts only with deletions and key changes. If the table has no unique secondary index,
// the only key is the primary key, and changing that deletes the stored row. Any update that left the row in place is
// then harmless.
func lockIgnoresUpdates(t *catalog.Table, strength kvpb.LockStrength) bool {
	return strength == kvpb.LockKeyShare &&
		!slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return ix.Unique })
}

// primaryKeyOf returns the key of the row that an entry of an index belongs to.
func (k *rowLocker) primaryKeyOf(l *rowenc.Layout, key, value []byte) ([]byte, error) {
	if l.Index.ID == k.table.Primary.ID {
		return bytes.Clone(key), nil
	}
	if l.Index.Unique {
		return l.PrimaryKey(nil, k.primary, value)
	}
	if k.index != l {
		var wanted []catalog.ColumnID
		for _, c := range k.table.Primary.Columns {
			wanted = append(wanted, c.Column)
		}
		decoder, err := rowenc.NewDecoder(l, wanted)
		if err != nil {
			return nil, err
		}
		k.index, k.decoder = l, decoder
	}
	values := make([]types.Datum, len(k.table.Primary.Columns))
	if err := k.decoder.Decode(key, value, values); err != nil {
		return nil, err
	}
	primary, _, err := k.primary.AppendPartialKey(nil, values)
	return primary, err
}

// targetLocks lock the rows that a statement is about to change, unless its scan has locked them already. The
// statement thus waits for other writers itself, as in PostgreSQL, and does not leave that to the commit.
type targetLocks struct {
	locker *rowLocker
	// scanned is set if the scan that produces the rows was planned with a row lock, and filtered if that scan has a
	// filter. Below SERIALIZABLE a filtered scan takes no locks after all (see fetcher.filtered), so the rows must be
	// locked here.
	scanned, filtered bool
	// held is set if a rowTriggers has locked the rows.
	held bool
	// granted is the lock that the LockRows of a plan for READ COMMITTED has taken on each row, at the least.
	granted kvpb.LockStrength
	// keyColumns lists the key columns that an UPDATE assigns to, and changed reads the new version of each row. A row
	// in which one of these columns really changes is locked FOR UPDATE. All other rows get the lock in the strength
	// field.
	keyColumns []catalog.ColumnID
	changed    *rowReader
	strength   kvpb.LockStrength
	keys       [][]byte
}

// targetLocks returns the locks for the rows of input. deletes is set for a DELETE, but not for that action of MERGE.
func (b *builder) targetLocks(
	t *catalog.Table, input plan.Node, strength kvpb.LockStrength, deletes bool,
) *targetLocks {
	l := &targetLocks{locker: newRowLocker(b.rt, t, plan.Locking{}), strength: strength}
	l.scanned, l.filtered = comesLocked(input)
	if b.plan.Rechecks {
		l.granted, l.locker.batch.Latest = kvpb.LockNoKeyUpdate, true
		if deletes {
			l.granted = kvpb.LockUpdate
		}
	}
	return l
}

// take locks the rows of a batch. Unless they were rechecked, it fails if one has changed since the snapshot.
func (l *targetLocks) take(ctx context.Context, r *rowReader, b *vector.Batch) error {
	if l.held {
		return nil
	}
	lockedByScan := l.scanned && !(l.filtered && l.locker.rt.env.Isolation.IsWeak())
	needsNoStronger := l.strength <= l.granted && len(l.keyColumns) == 0
	if lockedByScan || needsNoStronger {
		return nil
	}
	l.keys = l.keys[:0]
	for n := range b.Length {
		row, strength := r.read(b.Columns, b.Row(n)), l.strength
		if len(l.keyColumns) > 0 && !sameIn(l.locker.table, row, l.changed.read(b.Columns, b.Row(n)), l.keyColumns) {
			strength = kvpb.LockUpdate
		}
		if strength <= l.granted {
			continue
		}
		if strength != l.locker.lock.Strength {
			if _, err := l.locker.lockKeys(ctx, l.keys); err != nil {
				return err
			}
			l.keys, l.locker.lock.Strength = l.keys[:0], strength
		}
		key, err := l.locker.primary.AppendKey(nil, row)
		if err != nil {
			return err
		}
		l.keys = append(l.keys, key)
	}
	_, err := l.locker.lockKeys(ctx, l.keys)
	return err
}

// comesLocked reports whether the scan that yields the rows of a plan has a lock, and whether it has a filter.
func comesLocked(n plan.Node) (locked, filtered bool) {
	switch x := n.(type) {
	case *plan.Scan:
		return x.Lock.Strength != kvpb.LockNone, len(x.Filter) > 0
	case *plan.IndexJoin:
		return x.Lock.Strength != kvpb.LockNone, len(x.Filter) > 0
	case *plan.Project:
		return comesLocked(x.Input)
	default:
		return false, false
	}
}

// lockRows locks the base rows of its input's rows.
type lockRows struct {
	Operator
	tables    []lockedTable
	selection []int32
	out       vector.Batch
}

type lockedTable struct {
	locker *rowLocker
	keys   []int // positions of the primary key's columns
}

func (b *builder) lockRows(n *plan.LockRows) (Operator, schema, error) {
	if n.Rechecks {
		return b.recheckingLock(n)
	}
	return b.plainLock(n)
}

func (b *builder) plainLock(n *plan.LockRows) (*lockRows, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	l := &lockRows{Operator: op}
	if !n.InScan {
		pace := b.lockingPace()
		if n.Ordered && len(n.Tables) > 1 {
			pace.demand = nextRowOnly // A batch is locked table by table.
		}
		l.Operator = &paced{Operator: op, pace: pace}
	}
	for _, t := range n.Tables {
		positions, err := s.positions(t.Keys)
		if err != nil {
			return nil, nil, err
		}
		l.tables = append(l.tables, lockedTable{newRowLocker(b.rt, t.Table, t.Lock), positions})
	}
	return l, s, nil
}

func (l *lockRows) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := l.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		l.selection = l.selection[:0]
		for n := range b.Length {
			l.selection = append(l.selection, int32(b.Row(n)))
		}
		for i := range l.tables {
			if l.selection, err = l.tables[i].lock(ctx, b, l.selection); err != nil {
				return nil, err
			}
		}
		if len(l.selection) > 0 {
			l.out = vector.Batch{Columns: b.Columns, Length: len(l.selection), Selection: l.selection}
			return &l.out, nil
		}
	}
}

// lock locks this table's rows for the selected rows of b, and returns those that were not skipped or deleted. Rows
// that an outer join has NULL-extended are kept.
func (t *lockedTable) lock(ctx context.Context, b *vector.Batch, selection []int32) ([]int32, error) {
	var lost [vector.Size]bool
	err := t.eachTable(ctx, b, selection, func(locker *rowLocker, keys [][]byte, rows []int32) error {
		locked, err := locker.lockKeys(ctx, keys)
		for k, i := range rows {
			lost[i] = !locked[k]
		}
		return err
	})
	return slices.DeleteFunc(selection, func(i int32) bool { return lost[i] }), err
}

// eachTable calls visit for each run of the selected rows of b that one table stores, with a locker for that table and
// the keys of the rows. There are several runs only for a hierarchy. It omits rows that an outer join has
// NULL-extended.
func (t *lockedTable) eachTable(
	ctx context.Context, b *vector.Batch, selection []int32,
	visit func(locker *rowLocker, keys [][]byte, rows []int32) error,
) error {
	var rowKeys [][]byte
	var rows []int32
	values := make([]types.Datum, len(t.keys))
	for _, i := range selection {
		for k, p := range t.keys {
			values[k] = b.Columns[p].Datum(int(i))
		}
		if values[0].Null {
			continue
		}
		key, err := t.key(values)
		if err != nil {
			return err
		}
		rowKeys, rows = append(rowKeys, key), append(rows, i)
	}
	for len(rows) > 0 {
		locker, n, err := t.lockerFor(ctx, rowKeys)
		if err != nil {
			return err
		}
		if err := visit(locker, rowKeys[:n], rows[:n]); err != nil {
			return err
		}
		rowKeys, rows = rowKeys[n:], rows[n:]
	}
	return nil
}

// key returns the key of the row with the given primary key. That of a hierarchy is the encoded key of the member's
// row.
func (t *lockedTable) key(primaryKey []types.Datum) ([]byte, error) {
	if t.locker.table.Hierarchy != nil {
		return []byte(primaryKey[0].S), nil
	}
	key, _, err := t.locker.primary.AppendPartialKey(nil, primaryKey)
	return key, err
}

// lockerFor returns the locker for the first of some keys, and the number of leading keys that belong to its table.
func (t *lockedTable) lockerFor(ctx context.Context, rowKeys [][]byte) (*rowLocker, int, error) {
	if t.locker.table.Hierarchy == nil {
		return t.locker, len(rowKeys), nil
	}
	tableOf := func(key []byte) catalog.ID {
		table, _, _, _ := keys.DecodeIndex(key)
		return catalog.ID(table)
	}
	id, n := tableOf(rowKeys[0]), 1
	for n < len(rowKeys) && tableOf(rowKeys[n]) == id {
		n++
	}
	member, err := t.locker.rt.env.Members.Lock(ctx, catalog.TableUse{ID: id, Mode: lock.RowShare})
	if err != nil {
		return nil, 0, err
	}
	return newRowLocker(t.locker.rt, member, t.locker.lock), n, nil
}

// leaveUnchanged notes that the statement has locked a row in order to change it, and has then decided not to. The
// checks of unique keys in other transactions need not wait for such a row. It takes ownership of key.
func (rt *runtime) leaveUnchanged(ctx context.Context, key []byte) error {
	if !rt.env.InBlock {
		return nil // The lock ends with the statement.
	}
	rt.unchanged = append(rt.unchanged, key)
	if len(rt.unchanged) < maxGets {
		return nil
	}
	return rt.sendUnchanged(ctx)
}

// sendUnchanged tells the leaseholders of the rows of leaveUnchanged, unless the transaction has written them.
func (rt *runtime) sendUnchanged(ctx context.Context) error {
	rowKeys := rt.unchanged
	rt.unchanged = nil
	if len(rowKeys) == 0 {
		return nil
	}
	written, err := rt.env.Txn.Modified(ctx, txn.View{}, rowKeys)
	if err != nil {
		return err
	}
	b := txn.Batch{Mode: kvpb.ModeUnchanged, Latest: rt.env.Isolation.IsWeak(), Untracked: true}
	for i, key := range rowKeys {
		if written == nil || !written[i] {
			b.Requests = append(b.Requests, kvpb.Request{Kind: kvpb.Get, Lock: kvpb.LockNoKeyUpdate, Key: key})
		}
	}
	return rt.getEach(ctx, &b, func(int, *kvpb.Response) error { return nil })
}
