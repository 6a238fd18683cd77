package consistency

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// invertedCheck is the indexChecker of an inverted index. It also checks the index's exclusion constraint.
type invertedCheck struct {
	*tableCheck
	index    *access.Index
	computed []plan.ColumnValue
	values   *exec.IndexValues
	// matched counts the single entries that rows were found to have.
	matched int
	// inSegments has the entries that the index's segments stand for. It is nil if there are none.
	inSegments *access.EntryFilter
}

// segmentFilterBits is the number of bits of invertedCheck.inSegments for each entry. A check then overlooks about one
// missing entry in 100,000.
const segmentFilterBits = 32

// prepare creates and fills x.inSegments, and reports the segments that are damaged.
func (x *invertedCheck) prepare(ctx context.Context) (err error) {
	if !access.UsesSegments(x.index.Index) {
		return nil
	}
	var entries int64
	err = x.eachSegment(ctx, func(e kvpb.KeyValue) error {
		if err := x.index.EachInSegment(e.Key, e.Value, func([]byte) { entries++ }); err != nil {
			return x.reportUnreadable(x.index.Layout, e.Key, err)
		}
		return nil
	})
	if err != nil || entries == 0 {
		return err
	}
	if x.inSegments, err = access.NewEntryFilter(entries, segmentFilterBits, x.Env.Types.Budget); err != nil {
		return err
	}
	return x.readSegments(ctx)
}

func (x *invertedCheck) close() {
	if x.inSegments != nil {
		x.inSegments.Close()
	}
}

func (x *invertedCheck) readSegments(ctx context.Context) error {
	return x.eachSegment(ctx, func(e kvpb.KeyValue) error {
		_ = x.index.EachInSegment(e.Key, e.Value, x.inSegments.Add) // prepare has reported any damage.
		return nil
	})
}

func (x *invertedCheck) isSegment(e kvpb.KeyValue) bool {
	return access.UsesSegments(x.index.Index) && access.IsSegment(e.Value)
}

func (x *invertedCheck) eachSegment(ctx context.Context, visit func(kvpb.KeyValue) error) error {
	return x.scan(ctx, x.index.Layout, func(pairs []kvpb.KeyValue) (err error) {
		for i := 0; i < len(pairs) && err == nil; i++ {
			if x.isSegment(pairs[i]) {
				err = visit(pairs[i])
			}
		}
		return err
	})
}

// checkOtherParts checks the rows again for each part of the entries that did not fit in x.inSegments.
func (x *invertedCheck) checkOtherParts(ctx context.Context) (err error) {
	for err == nil && x.inSegments != nil && x.inSegments.NextPart() {
		if err := x.readSegments(ctx); err != nil {
			return err
		}
		err = x.scan(ctx, x.primary, func(pairs []kvpb.KeyValue) error {
			var rows [][]types.Datum
			for _, pair := range pairs {
				// The first pass has reported the rows that cannot be read.
				if row, err := x.rows.decode(pair.Key, pair.Value); err == nil {
					rows = append(rows, row)
				}
			}
			return x.findMissing(ctx, rows, false)
		})
	}
	return err
}

// entriesOf fills in a row's index expressions, and visits the entries that it should have.
func (x *invertedCheck) entriesOf(ctx context.Context, row []types.Datum, visit func(key, value []byte) error) error {
	if err := x.values.Fill(ctx, x.Env.Txn, row); err != nil || !x.index.HasEntryFor(row) {
		return err
	}
	return x.index.Entries(x.Env.Types, row, visit)
}

func (x *invertedCheck) checkRows(ctx context.Context, rows [][]types.Datum) error {
	return x.findMissing(ctx, rows, true)
}

// findMissing looks up the entries of some rows, except for those that a segment has or that belong to another part of
// x.inSegments.
func (x *invertedCheck) findMissing(ctx context.Context, rows [][]types.Datum, firstPass bool) error {
	if err := x.values.Prefetch(ctx, x.Env.Txn, rows...); err != nil {
		return err
	}
	var keys, values [][]byte
	var owners [][]types.Datum
	for i, row := range rows {
		err := x.entriesOf(ctx, row, func(key, value []byte) error {
			if x.inSegments == nil || x.inSegments.Lacks(key) {
				keys, values = append(keys, bytes.Clone(key)), append(values, bytes.Clone(value))
				owners = append(owners, row)
			}
			return nil
		})
		if err != nil && ctx.Err() == nil {
			cause := err
			if err = nil; firstPass {
				err = x.reportRow(x.index.Index.Name, Unreadable, row, "The row's entries cannot be computed: %v.",
					cause)
			}
		}
		if err == nil && (len(keys) >= batchPairs || (i == len(rows)-1 && len(keys) > 0)) {
			err = x.compareEntries(ctx, keys, values, owners)
			keys, values, owners = nil, nil, nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// compareEntries verifies that the index has the given values under the keys. owners has the row of each entry. It
// reports at most one problem for a row.
func (x *invertedCheck) compareEntries(ctx context.Context, keys, values [][]byte, owners [][]types.Datum) error {
	found, err := x.get(ctx, keys...)
	var reported *types.Datum
	for i := 0; i < len(found) && err == nil; i++ {
		kind, detail := MissingEntry, "The index lacks an entry of the row."
		if found[i].Value != nil {
			x.matched++
			kind, detail = WrongEntry, "An entry of the row has the wrong value."
		}
		if row := owners[i]; !bytes.Equal(found[i].Value, values[i]) && reported != &row[0] {
			reported, err = &row[0], x.reportRow(x.index.Index.Name, kind, row, "%s", detail)
		}
	}
	return err
}

func (x *invertedCheck) checkEntries(ctx context.Context) error {
	if err := x.checkOtherParts(ctx); err != nil {
		return err
	}
	count := 0 // of the single entries; a segment may have stale rows
	err := x.scan(ctx, x.index.Layout, func(pairs []kvpb.KeyValue) error {
		count += len(slices.DeleteFunc(pairs, x.isSegment))
		return nil
	})
	if err == nil && count != x.matched {
		atOnce := max(batchBytes/max(x.largestRow, 1), 1)
		err = x.scan(ctx, x.index.Layout, func(pairs []kvpb.KeyValue) error {
			for some := range slices.Chunk(slices.DeleteFunc(pairs, x.isSegment), atOnce) {
				if err := x.findDangling(ctx, some); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err != nil || x.index.Index.Exclusion == nil {
		return err
	}
	return x.checkExclusion(ctx)
}

// findDangling looks up the rows of some entries and reports the entries that do not belong to them.
func (x *invertedCheck) findDangling(ctx context.Context, pairs []kvpb.KeyValue) error {
	var entryKeys, rowKeys [][]byte
	for _, pair := range pairs {
		if rowKey, err := x.index.RowKey(pair.Key); err == nil {
			entryKeys, rowKeys = append(entryKeys, pair.Key), append(rowKeys, rowKey)
		} else if err := x.reportUnreadable(x.index.Layout, pair.Key, err); err != nil {
			return err
		}
	}
	found, err := x.get(ctx, rowKeys...)
	for i := 0; i < len(found) && err == nil; i++ {
		detail := "An entry points to a row that does not exist."
		if found[i].Value != nil {
			detail = "An entry does not match the row."
		}
		if !x.rowHasKey(ctx, rowKeys[i], found[i].Value, entryKeys[i]) {
			key, _ := rowenc.Describe(x.Env.Types, x.primary, rowKeys[i]) // A damaged key is left out.
			err = x.Report(Problem{Object: x.index.Index.Name, Kind: DanglingEntry, Key: key, Detail: detail})
		}
	}
	return err
}

// rowHasKey reports whether a stored row exists and should have an entry with the given key.
func (x *invertedCheck) rowHasKey(ctx context.Context, rowKey, rowValue, key []byte) (has bool) {
	if rowValue == nil {
		return false
	}
	row, err := x.rows.decode(rowKey, rowValue)
	return err == nil && x.entriesOf(ctx, row, func(wanted, _ []byte) error {
		has = has || bytes.Equal(wanted, key)
		return nil
	}) == nil && has
}

func (x *invertedCheck) checkExclusion(ctx context.Context) error {
	ix := x.index.Index
	checker, err := exec.NewExclusionChecker(ctx, x.Env, x.table, ix, x.computed, false)
	if err != nil {
		return x.reportDefinition(ix.Name, err)
	}
	return checker.EachViolation(ctx, func(row, other []types.Datum) error {
		return x.reportRow(ix.Name, Exclusion, row, "Key %s conflicts with key %s.", x.describe(row, ix.KeyColumnIDs()),
			x.describe(other, ix.KeyColumnIDs()))
	})
}
