package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// BoolConstant returns the constant TRUE or FALSE.
func BoolConstant(v bool) Scalar { return &Constant{Value: types.Bool(v), T: types.Boolean} }

// NullBoolConstant returns a NULL of type boolean.
func NullBoolConstant() Scalar { return &Constant{Value: types.DNull, T: types.Boolean} }

// FoldArray turns a one-dimensional ARRAY[…] of constants into a constant. It returns any other array unchanged.
func FoldArray(e *ArrayOf) Scalar {
	if e.Nested || !AllConstant(e.Elements) || e.T.Elem == nil || e.T.IsVector() {
		return e
	}
	elements := make([]types.Datum, len(e.Elements))
	for i, x := range e.Elements {
		elements[i] = x.(*Constant).Value
	}
	return &Constant{Value: types.ArrayOf(types.NewArray(e.T.Elem, elements)), T: e.T}
}

// EmptyRow returns a node that yields one row without columns, which is the input of a SELECT without FROM.
func EmptyRow() Node { return &Values{Rows: [][]Scalar{{}}} }

// IsEmptyRow reports whether n is an EmptyRow. A cross join with it has no effect.
func IsEmptyRow(n Node) bool {
	v, ok := n.(*Values)
	return ok && len(v.Rows) == 1 && len(v.Columns) == 0
}

// WithFilter puts a Filter above n, unless there are no conditions.
func WithFilter(n Node, conditions []Scalar) Node {
	if len(conditions) == 0 {
		return n
	}
	return &Filter{Input: n, Conditions: conditions}
}

// NewJoin returns a logical join: a nested loop over all conditions, for which the optimizer later chooses a method.
// The join is lateral if right refers to columns of left.
func NewJoin(kind JoinKind, left, right Node, on []Scalar) *Join {
	lateral := FreeColumns(right)
	return &Join{
		Kind: kind, Method: NestedLoop, Left: left, Right: right, On: on,
		Lateral: lateral.Intersects(ColumnSetOf(left.Output()...)),
	}
}

// NewBarrier puts a security barrier above a node.
func NewBarrier(n Node) *Limit { return &Limit{Input: n, Barrier: true} }

// GuardByPredicates wraps each key expression of a partial index in CASE WHEN predicate THEN expression END, so that it
// is not evaluated for rows outside the index. For example, the key of an index on (1 / a) WHERE a <> 0 would otherwise
// fail for a = 0. The parameter computed lists the table's index expressions and predicates, each of which belongs to
// one index, and is modified in place.
func GuardByPredicates(t *catalog.Table, computed []ColumnValue) {
	for i := range t.Indexes {
		ix := &t.Indexes[i]
		predicate := slices.IndexFunc(computed, func(c ColumnValue) bool { return c.Column == ix.Predicate })
		for k, c := range computed {
			if predicate >= 0 && ix.IsKeyColumn(c.Column) {
				guard := When{Condition: computed[predicate].Value, Result: c.Value}
				computed[k].Value = &Case{Whens: []When{guard}, T: c.Value.Type()}
			}
		}
	}
}

// UniqueIDs returns ids without duplicates, in the order of their first occurrence.
func UniqueIDs(ids []ColumnID) []ColumnID {
	var out []ColumnID
	for _, id := range ids {
		if !slices.Contains(out, id) {
			out = append(out, id)
		}
	}
	return out
}

// TableColumnIDs returns the plan's IDs of columns, followed by more.
func TableColumnIDs(columns []TableColumn, more ...ColumnID) []ColumnID {
	ids := make([]ColumnID, 0, len(columns)+len(more))
	for _, c := range columns {
		ids = append(ids, c.ID)
	}
	return append(ids, more...)
}

// ConcatIDs returns a new slice with the elements of a followed by those of b.
func ConcatIDs(a, b []ColumnID) []ColumnID {
	ids := make([]ColumnID, 0, len(a)+len(b))
	return append(append(ids, a...), b...)
}

// KeyColumns returns the columns of sort keys.
func KeyColumns(keys []OrderKey) []ColumnID {
	ids := make([]ColumnID, len(keys))
	for i, k := range keys {
		ids[i] = k.ID
	}
	return ids
}

// UniqueKeys returns keys without those that repeat the column of an earlier key.
func UniqueKeys(keys []OrderKey) []OrderKey {
	var out []OrderKey
	for _, k := range keys {
		if !slices.ContainsFunc(out, func(o OrderKey) bool { return o.ID == k.ID }) {
			out = append(out, k)
		}
	}
	return out
}

// FindColumn returns the plan's ID for a column of a table, or 0 if that column is not in columns.
func FindColumn(columns []TableColumn, column catalog.ColumnID) ColumnID {
	for _, c := range columns {
		if c.Column == column {
			return c.ID
		}
	}
	return 0
}

// ContainsColumn reports whether one of columns has the given ID in the plan.
func ContainsColumn(columns []TableColumn, id ColumnID) bool {
	return slices.ContainsFunc(columns, func(c TableColumn) bool { return c.ID == id })
}
