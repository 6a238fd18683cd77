package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// A writer normally finds a row's entries by evaluating the index's expressions again. That fails if a function that is
// marked IMMUTABLE is not, so an index that calls a user-defined function keeps a record of the results for each row
// (catalog.Index.Recorded), and writers read the record instead.

// recordedIndex is a tableWriter's state for an index with records.
type recordedIndex struct {
	position int                // in tableWriter.secondary
	computed []catalog.ColumnID // the index's expressions and predicate
	inputs   []catalog.ColumnID // the stored columns on which the entries depend, including the primary key
	// unchanged is set if the row that is being updated keeps its entries.
	unchanged bool
}

// recordedIndexes is a tableWriter's state for all indexes with records.
type recordedIndexes struct {
	indexes []recordedIndex
	// computed lists the computed columns of all of these indexes, and unchanged those of the unchanged ones.
	computed, unchanged []catalog.ColumnID
	// prefetched has the records of the rows that are about to be changed, by key. The value of a missing one is nil.
	prefetched map[string][]byte
}

func newRecordedIndexes(t *catalog.Table, secondary []*access.Index) (r recordedIndexes) {
	for i, x := range secondary {
		if x.Records == nil {
			continue
		}
		ix := recordedIndex{position: i, computed: t.ComputedColumnsOf(x.Index), inputs: t.Primary.KeyColumnIDs()}
		for _, c := range t.StoredColumns() {
			if t.UsesColumn(x.Index, c.ID) {
				ix.inputs = append(ix.inputs, c.ID)
			}
		}
		r.indexes, r.computed = append(r.indexes, ix), append(r.computed, ix.computed...)
	}
	return r
}

// findUnchanged marks the indexes whose entries stay as they are when old is updated to row. As in a heap-only update
// in PostgreSQL, their expressions are not evaluated.
func (r *recordedIndexes) findUnchanged(t *catalog.Table, old, row []types.Datum) {
	r.unchanged = r.unchanged[:0]
	for i := range r.indexes {
		ix := &r.indexes[i]
		ix.unchanged = identicalIn(t, old, row, ix.inputs)
		if ix.unchanged {
			r.unchanged = append(r.unchanged, ix.computed...)
		}
	}
}

// prefetchRecords reads the records for a batch of rows together, which saves a request for each row. The readers
// extract the two versions of a row, and updated is nil if the rows are to be deleted.
func (w *tableWriter) prefetchRecords(ctx context.Context, b *vector.Batch, stored, updated *rowReader) error {
	r := &w.recorded
	if len(r.indexes) == 0 {
		return nil
	}
	r.prefetched = map[string][]byte{}
	for _, ix := range r.indexes {
		x := w.secondary[ix.position]
		var keys [][]byte
		for n := range b.Length {
			old := stored.read(b.Columns, b.Row(n))
			if updated != nil && identicalIn(w.table, old, updated.read(b.Columns, b.Row(n)), ix.inputs) {
				continue
			}
			key, err := x.Records.Key(old)
			if err != nil {
				return err
			}
			keys = append(keys, key)
		}
		found, err := w.readRecords(ctx, x, keys)
		if err != nil {
			return err
		}
		for i := range found {
			if found[i].Resume == nil {
				r.prefetched[string(keys[i])] = found[i].Value
			}
		}
	}
	return nil
}

// readRecords reads as many records as fit in a page, and at least one. It reads the latest versions, because the index
// may be newer than the snapshot. The reads need no validation: if a record changes, so does its row, which the caller
// writes.
func (w *tableWriter) readRecords(ctx context.Context, x *access.Index, keys [][]byte) ([]kvpb.Response, error) {
	batch := &txn.Batch{
		Latest: true, Untracked: true, AllWrites: true, GetBytes: pageBytes, LockTimeout: w.rt.env.LockTimeout,
	}
	lock := kvpb.LockNone
	if x.Index.State != catalog.Public { // An online build must not add the record after it was found to be missing.
		lock, batch.Untracked = kvpb.LockUpdate, false
	}
	for _, key := range keys {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: key, Lock: lock})
	}
	found, err := w.rt.send(ctx, batch)
	return found, lockError(err, w.table)
}

// changeRecord updates the record of the index w.secondary[i] for the change of old to row, either of which may be nil.
// It returns the versions between which the entries must change: old with the recorded values, or nil if it has no
// entries, and row. Both are nil if the entries stay as they are.
func (w *tableWriter) changeRecord(
	ctx context.Context, i int, old, row []types.Datum,
) (from, to []types.Datum, err error) {
	x, r := w.secondary[i], &w.recorded
	isUnchanged := func(ix recordedIndex) bool { return ix.position == i && ix.unchanged }
	if old != nil && row != nil && slices.ContainsFunc(r.indexes, isUnchanged) {
		return nil, nil, nil
	}
	var oldKey, oldValue, key, value []byte
	if old != nil {
		if oldKey, oldValue, err = w.takeRecord(ctx, x, old); err != nil {
			return nil, nil, err
		}
	}
	if row != nil && x.HasEntryFor(row) && receivesNewEntries(x.Index) {
		if key, value, err = x.Records.Record(row); err != nil {
			return nil, nil, err
		}
	}
	sameKey := bytes.Equal(oldKey, key)
	// Deleting even a missing record makes an online build that has read the old row try again.
	if oldKey != nil && !sameKey && (oldValue != nil || x.Index.State != catalog.Public) {
		w.request(kvpb.Delete, oldKey, nil)
	}
	if key != nil && !(sameKey && bytes.Equal(oldValue, value)) {
		w.request(kvpb.Put, key, value)
	}
	if oldValue == nil {
		return nil, row, nil
	}
	return old, row, x.Records.Decode(oldKey, oldValue, old)
}

// takeRecord returns the record of a stored row, whose value is nil if there is none.
func (w *tableWriter) takeRecord(ctx context.Context, x *access.Index, row []types.Datum) (key, value []byte, _ error) {
	key, err := x.Records.Key(row)
	if err != nil {
		return nil, nil, err
	}
	if value, ok := w.recorded.prefetched[string(key)]; ok {
		delete(w.recorded.prefetched, string(key))
		return key, value, nil
	}
	found, err := w.readRecords(ctx, x, [][]byte{key})
	if err != nil {
		return nil, nil, err
	}
	return key, found[0].Value, nil
}

// IndexValues gives stored rows the values from which their entries in one public index were made. It is not safe for
// concurrent use.
type IndexValues struct {
	index       *access.Index
	expressions *IndexEvaluator
	prefetched  map[string][]byte
}

// NewIndexValues returns the IndexValues of x. The evaluator of the index's expressions is nil if it has none.
func NewIndexValues(x *access.Index, expressions *IndexEvaluator) *IndexValues {
	return &IndexValues{index: x, expressions: expressions}
}

// Prefetch reads through t the records that Fill needs for some rows, and forgets those that it has read before.
func (v *IndexValues) Prefetch(ctx context.Context, t Transaction, rows ...[]types.Datum) error {
	if v.index.Records == nil {
		return nil
	}
	v.prefetched = map[string][]byte{}
	batch := &txn.Batch{Coarse: true, GetBytes: pageBytes}
	for _, row := range rows {
		key, err := v.index.Records.Key(row)
		if err != nil {
			return err
		}
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: key})
	}
	found, err := t.Send(ctx, batch)
	for i := range found {
		if found[i].Resume == nil {
			v.prefetched[string(batch.Requests[i].Key)] = found[i].Value
		}
	}
	return err
}

// Fill sets the index's computed columns in a row that was read through t. It returns error XX001 if the row lacks a
// record that it must have, and the errors of IndexEvaluator.StoredRow.
func (v *IndexValues) Fill(ctx context.Context, t Transaction, row []types.Datum) error {
	records := v.index.Records
	if records == nil {
		return v.expressions.StoredRow(row)
	}
	key, err := records.Key(row)
	if err != nil {
		return err
	}
	if _, ok := v.prefetched[string(key)]; !ok {
		if err := v.Prefetch(ctx, t, row); err != nil {
			return err
		}
	}
	value := v.prefetched[string(key)]
	if value == nil && v.index.Index.Predicate == 0 {
		return pgerror.Newf(pgerror.DataCorrupted, "index %q has no record of the row", v.index.Index.Name)
	}
	return records.Decode(key, value, row)
}
