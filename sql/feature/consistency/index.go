package consistency

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// An indexChecker compares one secondary index with its table.
type indexChecker interface {
	// checkRows verifies that each row has its entries.
	checkRows(ctx context.Context, rows [][]types.Datum) error
	// checkEntries verifies that each entry belongs to a row. It must follow checkRows for all rows.
	checkEntries(ctx context.Context) error
	// close releases the checker's memory.
	close()
}

// indexCheck is the indexChecker of a B-tree.
type indexCheck struct {
	*tableCheck
	index   *catalog.Index
	layout  *rowenc.Layout
	entries *rowDecoder
	values  *exec.IndexValues
	// matched counts the entries that were found under the key of a row and point to that row.
	matched int
}

func (c *tableCheck) newIndexCheck(ctx context.Context, ix *catalog.Index) (indexChecker, error) {
	// Only this index's expressions are bound, because those of another may be damaged.
	alone := catalog.Clone(c.table)
	alone.RemoveIndexes(func(other *catalog.Index) bool { return other.ID != ix.ID })
	computed, err := bind.IndexExpressions(c.Binding, alone)
	if err != nil {
		return nil, err
	}
	expressions, err := exec.NewIndexEvaluator(ctx, c.Env, c.table, computed)
	if err != nil {
		return nil, err
	}
	index := access.NewIndex(c.table, ix)
	x := &indexCheck{tableCheck: c, index: ix, layout: index.Layout, values: exec.NewIndexValues(index, expressions)}
	if !ix.IsOrdered() {
		inverted := &invertedCheck{tableCheck: c, index: index, computed: computed, values: x.values}
		if err := inverted.prepare(ctx); err != nil {
			inverted.close()
			return nil, err
		}
		return inverted, nil
	}
	x.entries, err = newRowDecoder(x.layout)
	return x, err
}

func (x *indexCheck) close() {}

// keyOf fills in the row's index expressions and returns the key of its entry, or nil if a partial index omits it.
func (x *indexCheck) keyOf(ctx context.Context, row []types.Datum) ([]byte, error) {
	if err := x.values.Fill(ctx, x.Env.Txn, row); err != nil || !x.layout.HasEntryFor(row) {
		return nil, err
	}
	return x.layout.AppendKey(nil, row)
}

func (x *indexCheck) checkRows(ctx context.Context, rows [][]types.Datum) error {
	if err := x.values.Prefetch(ctx, x.Env.Txn, rows...); err != nil {
		return err
	}
	var indexed [][]types.Datum
	var wanted [][]byte
	for _, row := range rows {
		key, err := x.keyOf(ctx, row)
		if err != nil {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			err = x.reportRow(x.index.Name, Unreadable, row, "The row's entry cannot be computed: %v.", err)
			if err != nil {
				return err
			}
		} else if key != nil {
			indexed, wanted = append(indexed, row), append(wanted, key)
		}
	}
	found, err := x.get(ctx, wanted...)
	if err != nil {
		return err
	}
	for i, row := range indexed {
		if err := x.checkEntryOf(ctx, row, wanted[i], found[i].Value); err != nil {
			return err
		}
	}
	return nil
}

// checkEntryOf compares a row with the value that the index has under the row's key.
func (x *indexCheck) checkEntryOf(ctx context.Context, row []types.Datum, key, value []byte) error {
	if value == nil {
		return x.reportMissing(row)
	}
	if want, err := x.layout.AppendValue(nil, row); err == nil && bytes.Equal(want, value) {
		x.matched++
		return nil
	}
	entry, err := x.entries.decode(key, value)
	if err != nil {
		return nil // checkEntries reports it.
	}
	owner, err := x.primary.AppendKey(nil, entry)
	if err != nil {
		return err
	}
	if own, err := x.primary.AppendKey(nil, row); err != nil || !bytes.Equal(own, owner) {
		return x.reportTaken(ctx, row, key, owner)
	}
	x.matched++
	// A value may have more than one encoding, so different bytes alone prove nothing.
	differing := slices.DeleteFunc(slices.Clone(x.entries.columns), func(id catalog.ColumnID) bool {
		return row[id-1].Null == entry[id-1].Null && x.text(row, id) == x.text(entry, id)
	})
	if len(differing) == 0 {
		return nil
	}
	return x.reportRow(x.index.Name, WrongEntry, row, "The entry has %s, but the row has %s.",
		x.describe(entry, differing), x.describe(row, differing))
}

func (x *indexCheck) reportMissing(row []types.Datum) error {
	return x.reportRow(x.index.Name, MissingEntry, row, "The index has no entry %s for the row.", x.describeKey(row))
}

func (x *indexCheck) reportDuplicate(row []types.Datum) error {
	return x.reportRow(x.index.Name, Unique, row, "Key %s is duplicated.", x.describeKey(row))
}

func (x *indexCheck) describeKey(row []types.Datum) string {
	return x.describe(row, x.index.KeyColumnIDs())
}

// reportTaken reports a row whose key in a unique index points to the row with the primary key owner. That is a
// duplicate if the other row really has the same key.
func (x *indexCheck) reportTaken(ctx context.Context, row []types.Datum, key, owner []byte) error {
	found, err := x.get(ctx, owner)
	if err != nil {
		return err
	}
	if x.rowHasKey(ctx, owner, found[0].Value, key) {
		return x.reportDuplicate(row)
	}
	return x.reportMissing(row)
}

// rowHasKey reports whether a stored row exists and should have an entry with the given key.
func (x *indexCheck) rowHasKey(ctx context.Context, rowKey, rowValue, key []byte) bool {
	if rowValue == nil {
		return false
	}
	row, err := x.rows.decode(rowKey, rowValue)
	if err != nil {
		return false
	}
	want, err := x.keyOf(ctx, row)
	return err == nil && bytes.Equal(want, key)
}

func (x *indexCheck) checkEntries(ctx context.Context) error {
	count := 0
	var previous []byte
	err := x.scan(ctx, x.layout, func(pairs []kvpb.KeyValue) (err error) {
		count += len(pairs)
		if x.index.Deferrable {
			previous, err = x.checkAdjacent(previous, pairs)
		}
		return err
	})
	if err != nil || count == x.matched {
		return err
	}
	atOnce := max(batchBytes/max(x.largestRow, 1), 1)
	return x.scan(ctx, x.layout, func(pairs []kvpb.KeyValue) error {
		for some := range slices.Chunk(pairs, atOnce) {
			if err := x.findDangling(ctx, some); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkAdjacent finds duplicates in the index of a deferrable constraint, which stores them as neighboring entries.
// previous is the key of the entry before the batch, without its primary key. It returns that of the last entry.
func (x *indexCheck) checkAdjacent(previous []byte, pairs []kvpb.KeyValue) ([]byte, error) {
	values := make([]types.Datum, len(x.index.Columns))
	for _, pair := range pairs {
		entry, err := x.entries.decode(pair.Key, pair.Value)
		if err != nil {
			continue // findDangling reports it.
		}
		for i, column := range x.index.Columns {
			values[i] = entry[column.Column-1]
		}
		if !x.index.NullsNotDistinct && slices.ContainsFunc(values, func(d types.Datum) bool { return d.Null }) {
			continue
		}
		key, _, err := x.layout.AppendPartialKey(nil, values)
		if err == nil && bytes.Equal(key, previous) {
			err = x.reportDuplicate(entry)
		}
		if err != nil {
			return nil, err
		}
		previous = key
	}
	return previous, nil
}

// findDangling looks up the rows of some entries and reports the entries that do not belong to them.
func (x *indexCheck) findDangling(ctx context.Context, pairs []kvpb.KeyValue) error {
	var entries [][]types.Datum
	var entryKeys, rowKeys [][]byte
	for _, pair := range pairs {
		var rowKey []byte
		entry, err := x.entries.decode(pair.Key, pair.Value)
		if err == nil {
			rowKey, err = x.primary.AppendKey(nil, entry)
		}
		if err == nil {
			entries, entryKeys, rowKeys = append(entries, entry), append(entryKeys, pair.Key), append(rowKeys, rowKey)
		} else if err := x.reportUnreadable(x.layout, pair.Key, err); err != nil {
			return err
		}
	}
	found, err := x.get(ctx, rowKeys...)
	if err != nil {
		return err
	}
	for i, entry := range entries {
		if x.rowHasKey(ctx, rowKeys[i], found[i].Value, entryKeys[i]) {
			continue
		}
		reason := "does not match the row"
		if found[i].Value == nil {
			reason = "points to a row that does not exist"
		}
		err := x.reportRow(x.index.Name, DanglingEntry, entry, "The entry %s %s.", x.describeKey(entry), reason)
		if err != nil {
			return err
		}
	}
	return nil
}
