package exec

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// referencing finds the rows that reference given keys through a foreign key. It uses an index that begins with the
// constraint's columns if there is one, and otherwise scans the table.
type referencing struct {
	rt      *runtime
	table   *catalog.Table
	fk      *catalog.ForeignKey
	mapper  *KeyMapper
	layout  *rowenc.Layout // of the index that is read
	order   []int          // result of keyOrder; nil if the whole table is scanned
	decoder *rowDecoder
	row     []types.Datum
	ids     []catalog.ColumnID
	values  []types.Datum
	stored  []byte // the value of row in the primary index
	// present is the one view of all reads that take no locks. It must be taken after the referenced keys have been
	// locked. Rows can still move, so a search that read at several times could miss one.
	present txn.View
}

// newReferencing returns a search that decodes the given columns, which must include those of the foreign key.
func newReferencing(ctx context.Context, rt *runtime, m *KeyMapper, columns []catalog.ColumnID) (*referencing, error) {
	t, fk := m.referencing, m.fk
	r := &referencing{rt: rt, table: t, fk: fk, mapper: m, row: make([]types.Datum, len(t.Columns))}
	for i := range r.row {
		r.row[i] = types.DNull
	}
	r.ids = slices.Compact(slices.Sorted(slices.Values(columns)))
	r.values = make([]types.Datum, len(r.ids))
	r.present = rt.env.Txn.AtPresent(rt.view)
	ix, order := &t.Primary, keyOrder(&t.Primary, fk.Columns)
	for _, candidate := range t.PublicIndexes() {
		if own := keyOrder(candidate, fk.Columns); order == nil && own != nil && r.hasAllReferences(ctx, candidate) {
			ix, order = candidate, own
		}
	}
	r.layout, r.order = rowenc.NewLayout(t, ix), order
	var err error
	r.decoder, err = rt.newDecoder(rowenc.NewLayout(t, &t.Primary), r.ids)
	return r, err
}

// hasAllReferences reports whether an index can find every row that references a key. A partial index can if it only
// omits rows with a NULL in the constraint's columns.
func (r *referencing) hasAllReferences(ctx context.Context, ix *catalog.Index) bool {
	if ix.AfterSnapshot || !ix.IsOrdered() {
		return false
	}
	if ix.Predicate == 0 || r.rt.env.BindExpression == nil {
		return ix.Predicate == 0
	}
	predicate, err := r.rt.env.BindExpression(ctx, r.table, r.table.Column(ix.Predicate).Computed, nil)
	return err == nil && !slices.ContainsFunc(plan.Conjuncts(predicate, nil), func(c plan.Scalar) bool {
		test, ok := c.(*plan.IsNull)
		if !ok || !test.Negated {
			return true
		}
		v, ok := test.Argument.(*plan.Variable)
		return !ok || v.T.Family == types.TupleFamily || !slices.Contains(r.fk.Columns, catalog.ColumnID(v.ID))
	})
}

// keyOrder returns the position in columns of each of the index's leading columns, or nil if the index does not begin
// with these columns.
func keyOrder(ix *catalog.Index, columns []catalog.ColumnID) []int {
	if len(ix.Columns) < len(columns) {
		return nil
	}
	var order []int
	for _, c := range ix.Columns[:len(columns)] {
		o := slices.Index(columns, c.Column)
		if o < 0 || slices.Contains(order, o) {
			return nil
		}
		order = append(order, o)
	}
	return order
}

// foundRow is the callback of a search for referencing rows. It receives a matching row, and as key the index of the
// matched entry in the list of wanted keys. The row is valid only during the call.
type foundRow func(key int, row []types.Datum) error

var errFirstFound = errors.New("a row was found for the first key")

// firstFound runs a search for the rows that match a list of keys, and returns the index of the first key that has a
// match, or -1 if none has. A foreign key violation reports that key, because PostgreSQL checks keys in the order in
// which the statement wrote them.
func firstFound(search func(foundRow) error) (int, error) {
	first := -1
	err := search(func(key int, _ []types.Datum) error {
		if first < 0 || key < first {
			first = key
		}
		if first == 0 {
			return errFirstFound
		}
		return nil
	})
	if errors.Is(err, errFirstFound) {
		err = nil
	}
	return first, err
}

// findReferencing finds and locks the rows that reference one of wanted, which are values of the referenced columns.
func (r *referencing) findReferencing(
	ctx context.Context, wanted [][]types.Datum, lock kvpb.LockStrength, each foundRow,
) error {
	m := r.mapper
	if !m.invertible() {
		return r.findInAll(ctx, wanted, m.ownKey, m.ReferencedKey, lock, each)
	}
	var values [][]types.Datum
	var positions []int
	for i, key := range wanted {
		if v := m.referencingValues(key); v != nil {
			values, positions = append(values, v), append(positions, i)
		}
	}
	if len(values) == 0 {
		return nil
	}
	return r.findEqual(ctx, values, lock, func(i int, row []types.Datum) error { return each(positions[i], row) })
}

// findEqual finds and locks the rows whose values of the constraint's columns equal one of wanted.
func (r *referencing) findEqual(
	ctx context.Context, wanted [][]types.Datum, lock kvpb.LockStrength, each foundRow,
) error {
	if r.order == nil {
		return r.findInAll(ctx, wanted, r.encode, r.encode, lock, each)
	}
	if err := r.rt.env.audit(r.table, catalog.ReadAccess); err != nil {
		return err
	}
	r.rt.env.countScans(r.layout.Index.OID, len(wanted))
	isPrimary := r.layout.Index.ID == r.table.Primary.ID
	locks := isPrimary && !r.rechecks(lock)
	// Rows that were committed after the snapshot must be found too, so read the present. One exception is a
	// locking read of the primary index, where taking the locks already detects such rows.
	f := fetcher{rt: r.rt, table: r.table, account: account{rt: r.rt}}
	if lock == kvpb.LockNone || (!isPrimary && !r.rechecks(lock)) {
		f.view = &r.present
	}
	defer f.close()
	if locks {
		f.lock.Strength = lock
	}
	spans, origins := make([]keySpan, len(wanted)), make([]int32, len(wanted))
	values := make([]types.Datum, len(r.order))
	for n, key := range wanted {
		for i, o := range r.order {
			values[i] = key[o]
		}
		start, exact, err := r.layout.AppendPartialKey(nil, values)
		if err != nil {
			return err
		}
		spans[n] = (keySpan{start: start})
		if !exact {
			spans[n].end = keys.PrefixEnd(start)
		}
		origins[n] = int32(n)
	}
	f.start(spans, origins, 0)
	for {
		page, err := f.next(ctx)
		if err != nil || len(page) == 0 {
			return err
		}
		if locks {
			for i := range page {
				if err := r.call(page[i], int(f.origin[i]), each); err != nil {
					return err
				}
			}
			continue
		}
		if err := r.throughIndex(ctx, page, f.origin, lock, each); err != nil {
			return err
		}
	}
}

// rechecks reports whether a search with the given lock reads a snapshot and follows the rows that have changed since.
// At READ COMMITTED, that snapshot is taken after the referenced keys were locked, so no reference is newer.
func (r *referencing) rechecks(lock kvpb.LockStrength) bool {
	return lock != kvpb.LockNone && r.rt.env.Isolation == kvpb.ReadCommitted
}

// throughIndex reads the rows of an index's entries.
func (r *referencing) throughIndex(
	ctx context.Context, page []kvpb.KeyValue, origin []int32, lock kvpb.LockStrength, each foundRow,
) error {
	locker := newRowLocker(r.rt, r.table, plan.Locking{Strength: lock})
	primary := make([][]byte, len(page))
	for i := range page {
		var err error
		if primary[i], err = locker.primaryKeyOf(r.layout, page[i].Key, page[i].Value); err != nil {
			return err
		}
	}
	return r.readRows(ctx, locker, primary, origin, each)
}

// readRows reads, and possibly locks, the rows with some primary keys.
func (r *referencing) readRows(
	ctx context.Context, locker *rowLocker, primary [][]byte, origin []int32, each foundRow,
) error {
	if r.rechecks(locker.lock.Strength) {
		return r.recheckRows(ctx, locker, primary, origin, each)
	}
	if locker.lock.Strength == kvpb.LockNone {
		locker.batch.View = &r.present
	}
	values, err := locker.lockRows(ctx, primary)
	if err != nil {
		return err
	}
	for i := range values {
		if values[i] == nil {
			continue
		}
		if err := r.call(kvpb.KeyValue{Key: primary[i], Value: values[i]}, int(origin[i]), each); err != nil {
			return err
		}
	}
	return nil
}

// recheckRows is readRows for the newest versions of the rows. It omits those that reference another key by now.
func (r *referencing) recheckRows(
	ctx context.Context, locker *rowLocker, primary [][]byte, origin []int32, each foundRow,
) error {
	rows, memory := make([]lockedRow, len(primary)), account{rt: r.rt}
	defer memory.release()
	err := locker.lockNewest(ctx, primary, func(i int, v lockedRow) error {
		if v.changed && v.value != nil {
			read := lockedRow{locker: locker, key: primary[i], value: v.read}
			if same, err := sameValues(read, v, r.fk.Columns); err != nil || !same {
				return err
			}
		}
		rows[i] = v
		return memory.grow(int64(len(v.value) + len(v.read)))
	})
	for i := 0; err == nil && i < len(rows); i++ {
		if v := rows[i]; v.value != nil {
			err = r.call(kvpb.KeyValue{Key: v.key, Value: v.value}, int(origin[i]), each)
		}
	}
	return err
}

func (r *referencing) call(kv kvpb.KeyValue, key int, each foundRow) error {
	r.stored = kv.Value
	if err := r.decoder.Decode(kv.Key, kv.Value, r.values); err != nil {
		return err
	}
	for i, id := range r.ids {
		r.row[id-1] = r.values[i]
	}
	return each(key, r.row)
}

// encode returns a byte string that is the same for equal values of the referencing columns.
func (r *referencing) encode(values []types.Datum) (key []byte, err error) {
	for i, c := range r.fk.Columns {
		if key, err = rowenc.AppendKey(key, r.table.Columns[c-1].Type, values[i], false); err != nil {
			return nil, err
		}
	}
	return key, nil
}

// findInAll scans the whole referencing table, for the case that no index can be used. It encodes each entry of wanted
// with the function wantedKey, and each row's foreign key columns with the function rowKey. A row matches if the
// encodings are equal. Only the matching rows are locked.
func (r *referencing) findInAll(ctx context.Context, wanted [][]types.Datum,
	wantedKey, rowKey func([]types.Datum) ([]byte, error),
	lock kvpb.LockStrength, each foundRow) error {
	encoded, err := mapKeys(wantedKey, wanted)
	if err != nil {
		return err
	}
	positions := make(map[string]int, len(wanted))
	for n, key := range slices.Backward(encoded) {
		positions[string(key)] = n
	}
	locker := newRowLocker(r.rt, r.table, plan.Locking{Strength: lock})
	if err := r.rt.env.audit(r.table, catalog.ReadAccess); err != nil {
		return err
	}
	r.rt.env.countScans(r.table.ID, 1)
	prefix := locker.primary.Prefix()
	f := fetcher{rt: r.rt, table: r.table, sequential: true, account: account{rt: r.rt}}
	if !r.rechecks(lock) {
		f.view = &r.present
	}
	defer f.close()
	f.start([]keySpan{{prefix, keys.PrefixEnd(prefix)}}, nil, 0)
	for {
		page, err := f.next(ctx)
		if err != nil || len(page) == 0 {
			return err
		}
		var matches [][]byte
		var origins []int32
		for _, kv := range page {
			err := r.call(kv, 0, func(_ int, row []types.Datum) error {
				values := valuesOf(row, r.fk.Columns)
				if slices.ContainsFunc(values, func(d types.Datum) bool { return d.Null }) {
					return nil
				}
				key, err := rowKey(values)
				n, ok := positions[string(key)]
				switch {
				case err != nil || !ok:
					return err
				case lock == kvpb.LockNone:
					return each(n, row)
				}
				matches, origins = append(matches, bytes.Clone(kv.Key)), append(origins, int32(n))
				return nil
			})
			if err != nil {
				return err
			}
		}
		if len(matches) > 0 {
			if err := r.readRows(ctx, locker, matches, origins, each); err != nil {
				return err
			}
		}
	}
}
