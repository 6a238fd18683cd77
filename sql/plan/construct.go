package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

func BoolConstant(v bool) Scalar { return &Constant{Value: types.Bool(v), T: types.Boolean} }

func NullBoolConstant() Scalar { return &Constant{Value: types.DNull, T: types.Boolean} }

// FoldArray makes ARRAY[…] of constants a constant.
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

// EmptyRow is the input of a SELECT without FROM.
func EmptyRow() Node { return &Values{Rows: [][]Scalar{{}}} }

// IsEmptyRow reports whether a node is one row without columns, as what is joined with
// all others.
func IsEmptyRow(n Node) bool {
	v, ok := n.(*Values)
	return ok && len(v.Rows) == 1 && len(v.Columns) == 0
}

// WithFilter puts conditions above a node.
func WithFilter(n Node, conditions []Scalar) Node {
	if len(conditions) == 0 {
		return n
	}
	return &Filter{Input: n, Conditions: conditions}
}

// NewJoin makes the logical join: nested loops over all conditions.
func NewJoin(kind JoinKind, left, right Node, on []Scalar) *Join {
	lateral := FreeColumns(right)
	return &Join{
		Kind: kind, Method: NestedLoop, Left: left, Right: right, On: on,
		Lateral: lateral.Intersects(ColumnSetOf(left.Output()...)),
	}
}

// NewBarrier puts a security barrier above a node.
func NewBarrier(n Node) *Limit { return &Limit{Input: n, Barrier: true} }

// GuardByPredicates makes the key expressions of a partial index NULL for rows that are not in the index, because
// they may fail for those rows. Each computed column belongs to one index.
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

func UniqueIDs(ids []ColumnID) []ColumnID {
	var out []ColumnID
	for _, id := range ids {
		if !slices.Contains(out, id) {
			out = append(out, id)
		}
	}
	return out
}

func UniqueKeys(keys []OrderKey) []OrderKey {
	var out []OrderKey
	for _, k := range keys {
		if !slices.ContainsFunc(out, func(o OrderKey) bool { return o.ID == k.ID }) {
			out = append(out, k)
		}
	}
	return out
}

// FindColumn is the id under which a table's column is read, 0 if it isn't.
func FindColumn(columns []TableColumn, column catalog.ColumnID) ColumnID {
	for _, c := range columns {
		if c.Column == column {
			return c.ID
		}
	}
	return 0
}

func ContainsColumn(columns []TableColumn, id ColumnID) bool {
	return slices.ContainsFunc(columns, func(c TableColumn) bool { return c.ID == id })
}
