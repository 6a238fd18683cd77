// Package incremental defines what an incremental materialized view stores. The binder uses it to read such a view, and
// the executor to maintain it. docs/design/incremental-views.md gives the reasons for the design.
//
// A view without aggregates stores the rows of its query. Their key is their identity, which is the concatenation of
// the primary keys of the base rows that produce them. A view with aggregates stores two other kinds of rows:
//
//	               primary key                                                      value
//	               entry                             groups    variant   slot       state
//	partial row    empty                             values    bytes     0, 1, …    a State
//	input row      aggregate, group, input, identity NULL      empty     0          the input
//
// The sum of a group's partial rows gives its counts, sums and averages. Each concurrent writer uses another slot. The
// variant separates values that are equal but distinguishable, such as 1.0 and 1.00, so that the view never shows one
// that no base row has. There is an input row for each input of min or max, so the result is the first or the last one
// of its group.
package incremental

import (
	"encoding/binary"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// Shape describes the rows of a view's delta query, which is its query without the aggregation. Each row has the
// primary key of each of Sources. The key is followed by the view's columns or, if Grouped is set, by the value of each
// of Groups and the input of each of Aggregates. An input is NULL if the aggregate ignores the row.
type Shape struct {
	Sources    []Source
	Grouped    bool
	Groups     []*types.T
	Aggregates []Aggregate
}

// Source is a reference to a base table in the FROM clause.
type Source struct {
	Table *catalog.Table
	// Columns are the columns of the plan.Input that can stand for the table. The delta query reads those in Used.
	Columns, Used []catalog.ColumnID
}

// JoinLock describes how the writers of one source lock the keys of one join. Two transactions that each add one side
// of a joined row would both miss that row, unless one waits for the other.
type JoinLock struct {
	Source, Join int
	// Distance is the number of joins between the source and this one.
	Distance int
	// Exclusive is set for the writers on one side of the join. Those on the other side share their locks.
	Exclusive bool
}

// ChangedRows is the name of the plan.Input that supplies the changed rows of a Source.
const ChangedRows = "changed rows"

// Key locates the columns of the primary key of a view with aggregates.
type Key struct {
	Entry, Variant, Slot catalog.ColumnID
	Groups               []catalog.ColumnID
}

// KeyOf returns the key of a view for which catalog.Table.StoresAggregateStates is true.
func KeyOf(view *catalog.Table) Key {
	ids := view.Primary.KeyColumnIDs()
	n := len(ids)
	return Key{Entry: ids[0], Groups: ids[1 : n-2], Variant: ids[n-2], Slot: ids[n-1]}
}

// AppendKeys appends the order-preserving encoding of values that have the given types.
func AppendKeys(b []byte, ts []*types.T, values []types.Datum) (_ []byte, err error) {
	for i := 0; i < len(ts) && err == nil; i++ {
		b, err = rowenc.AppendKey(b, ts[i], values[i], false)
	}
	return b, err
}

// HasVariants reports whether values of a type may be equal and yet distinguishable.
func HasVariants(t *types.T) bool {
	return t.Family != types.IntFamily && (!plan.EqualityIsIdentity(t) || t.SortKey != nil)
}

// AppendVariant appends the variant of a group's values.
func (s *Shape) AppendVariant(b []byte, group []types.Datum) []byte {
	for i, t := range s.Groups {
		if HasVariants(t) && !group[i].Null {
			b = rowenc.AppendValue(b, t, group[i])
		}
	}
	return b
}

// AppendInputPrefix appends the prefix of the entries of a group's input rows for min or max.
func (s *Shape) AppendInputPrefix(b []byte, a Aggregate, group []types.Datum) ([]byte, error) {
	return AppendKeys(binary.AppendUvarint(b, uint64(a.Number)), s.Groups, group)
}
