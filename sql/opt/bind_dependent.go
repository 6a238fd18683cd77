package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

// determined returns the columns that have one value in each group of a lenient SELECT: by unique
// keys and by equalities, as in section 14.19.4 of MySQL's manual.
func (q *selection) determined(grouped []ColumnID) columnSet {
	known := columnSetOf(grouped...)
	var equalities []*Call
	var collect func(n Node)
	collect = func(n Node) {
		var conditions []Scalar
		switch x := n.(type) {
		case *Filter:
			conditions = x.Conditions
		case *Join:
			conditions = x.On
		}
		for _, c := range conditions {
			if call, ok := c.(*Call); ok && call.Function.Name == "=" {
				equalities = append(equalities, call)
			}
		}
		for _, in := range n.Inputs() {
			collect(in)
		}
	}
	collect(q.node)
	isKnown := func(ids []ColumnID) bool {
		return !slices.ContainsFunc(ids, func(id ColumnID) bool { return !known.has(id) })
	}
	for before := -1; before != len(known.ids()); {
		before = len(known.ids())
		for _, e := range equalities {
			for i, side := range e.Arguments {
				if v, ok := stripText(side).(*Variable); ok && isKnown(columnsOf(e.Arguments[1-i]).ids()) {
					known.add(v.ID)
				}
			}
		}
		for _, r := range q.s.mentioned {
			if r.scan != nil &&
				slices.ContainsFunc(r.table.Keys(), func(ix *catalog.Index) bool {
					return isKeyOf(r.scan, ix, known)
				}) {
				known.addAll(r.scan.Output())
			}
		}
	}
	return known
}

// isKeyOf reports whether some columns tell the rows of a scan apart by an index.
func isKeyOf(scan *Scan, ix *catalog.Index, columns columnSet) bool {
	return ix.Unique && ix.Predicate == 0 && !slices.ContainsFunc(ix.Columns, func(c catalog.IndexColumn) bool {
		return !scan.Table.Column(c.Column).NeverNull() || !columns.has(columnOf(scan.Columns, c.Column))
	})
}

// anyValue has an aggregation yield a column's value of any row of each group.
func (q *selection) anyValue(node *Aggregate, v *Variable) (Scalar, error) {
	f, err := types.ResolveFunction(mysqltypes.Prefix+"any_value", []*types.T{v.T}, nil, false)
	if err != nil {
		return nil, err
	}
	for _, a := range node.Aggregates {
		if a.Function.Overload == f.Overload && a.Arguments[0] == v.ID {
			return q.b.variable(a.ID), nil
		}
	}
	id := q.b.newColumn(q.b.metadata[v.ID-1].Name, v.T, columnLabel{space: q.s, aggregate: true})
	node.Aggregates = append(node.Aggregates, AggregateItem{ID: id, Function: f, Arguments: []ColumnID{v.ID}})
	return q.b.variable(id), nil
}
