package bind

import (
	"reflect"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// This file keeps the declared types of columns (types.T.Dialect) in the views and tables that a query defines.

// declareViewColumn restores the declared type of a view's computed column, which its stored query does not have.
func (b *binder) declareViewColumn(id plan.ColumnID, stored *types.T) {
	t, m := stored.Dialect, &b.Metadata[id-1]
	if t != nil && m.Source == nil && m.Type.Dialect == nil {
		m.Type = m.Type.WithDialect(t)
	}
}

// findOriginals sets the field Original of the result columns of a query that defines a table or a view.
func (b *binder) findOriginals(root plan.Node, columns []plan.ResultColumn) {
	copyOf := map[plan.ColumnID]plan.ColumnID{}
	var padded plan.ColumnSet // the columns that an outer join or ROLLUP sets to NULL
	pad := func(ids []plan.ColumnID) {
		for _, id := range ids {
			padded.Add(id)
		}
	}
	unionOf := map[plan.ColumnID][2]plan.ColumnID{}
	var visit func(plan.Node)
	visit = func(node plan.Node) {
		switch n := node.(type) {
		case *plan.SetOperation:
			for i, id := range n.Columns {
				unionOf[id] = [2]plan.ColumnID{n.LeftColumns[i], n.RightColumns[i]}
			}
		case *plan.CTEScan:
			for i, id := range n.Columns {
				copyOf[id] = n.CTE.Columns[i]
			}
		case *plan.Project:
			for _, item := range n.Items {
				if v, ok := item.Value.(*plan.Variable); ok && v.ID != item.ID {
					copyOf[item.ID] = v.ID
				}
			}
		case *plan.Join:
			if n.Kind == plan.Left || n.Kind == plan.Full {
				pad(n.Right.Output())
			}
			if n.Kind == plan.Right || n.Kind == plan.Full {
				pad(n.Left.Output())
			}
		case *plan.Aggregate:
			if len(n.GroupingSets) > 0 {
				pad(n.GroupBy)
			}
		}
		for _, input := range node.Inputs() {
			visit(input)
		}
	}
	visit(root)
	found := map[plan.ColumnID]*catalog.Column{}
	var find func(plan.ColumnID) *plan.Original
	find = func(id plan.ColumnID) *plan.Original {
		original := &plan.Original{}
		for ; id != 0; id = copyOf[id] {
			original.Padded = original.Padded || padded.Has(id)
			if m := b.Metadata[id-1]; m.Source != nil {
				original.Table, original.Column = m.Source, m.Source.Column(m.Attribute)
			}
			if sides, ok := unionOf[id]; ok {
				original.Column = commonColumn(find(sides[0]), find(sides[1]))
				delete(unionOf, id) // A CTE can be on both sides, at each of many levels.
				found[id] = original.Column
			} else if found[id] != nil {
				original.Column = found[id]
			}
		}
		return original
	}
	for i := range columns {
		columns[i].Original = find(columns[i].ID)
	}
}

// commonColumn returns what a set operation keeps of two columns, or nil. That is their type if they have the same,
// unless it is an ENUM or a SET.
func commonColumn(left, right *plan.Original) *catalog.Column {
	l, r := left.Column, right.Column
	if l == nil || r == nil || l.Dialect == nil || r.Dialect == nil || l.Dialect.Type.HasMembers() ||
		!reflect.DeepEqual(l.Dialect.Type, r.Dialect.Type) {
		return nil
	}
	return &catalog.Column{
		NotNull: l.NotNull && r.NotNull && !left.Padded && !right.Padded,
		Dialect: &declaration.Column{Type: l.Dialect.Type},
	}
}
