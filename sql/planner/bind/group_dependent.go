package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// dependentColumns returns the columns that are functionally dependent on the grouping columns through unique keys and
// equalities. MySQL allows them in the select list. See section 14.19.4 of its manual.
func (q *selectBinder) dependentColumns(grouped []plan.ColumnID) plan.ColumnSet {
	known := plan.ColumnSetOf(grouped...)
	var equalities []*plan.Call
	var collect func(n plan.Node)
	collect = func(n plan.Node) {
		var conditions []plan.Scalar
		switch x := n.(type) {
		case *plan.Filter:
			conditions = x.Conditions
		case *plan.Join:
			conditions = x.On
		}
		for _, c := range conditions {
			if call, ok := c.(*plan.Call); ok && call.Function.IsEquality() {
				equalities = append(equalities, call)
			}
		}
		for _, in := range n.Inputs() {
			collect(in)
		}
	}
	collect(q.node)
	isKnown := func(ids []plan.ColumnID) bool {
		return !slices.ContainsFunc(ids, func(id plan.ColumnID) bool { return !known.Has(id) })
	}
	for before := -1; before != len(known.IDs()); {
		before = len(known.IDs())
		for _, e := range equalities {
			for i, side := range e.Arguments {
				if v, ok := plan.StripTextCast(side).(*plan.Variable); ok &&
					isKnown(plan.ColumnsOf(e.Arguments[1-i]).IDs()) {
					known.Add(v.ID)
				}
			}
		}
		for _, r := range q.s.mentioned {
			if r.scan != nil &&
				slices.ContainsFunc(r.table.Keys(), func(ix *catalog.Index) bool {
					return isKeyOf(r.scan, ix, known)
				}) {
				known.AddAll(r.scan.Output())
			}
		}
	}
	return known
}

// isKeyOf reports whether ix is a unique index whose key columns are NOT NULL and all contained in columns.
func isKeyOf(scan *plan.Scan, ix *catalog.Index, columns plan.ColumnSet) bool {
	return ix.Unique && ix.Predicate == 0 && !slices.ContainsFunc(ix.Columns, func(c catalog.IndexColumn) bool {
		return !scan.Table.Column(c.Column).NeverNull() || !columns.Has(plan.FindColumn(scan.Columns, c.Column))
	})
}

// anyValue adds the aggregate ANY_VALUE(v) to node, unless it is there already, and returns its result.
func (q *selectBinder) anyValue(node *plan.Aggregate, v *plan.Variable) (plan.Scalar, error) {
	f, err := types.ResolveFunction(q.rules().AnyValue, []*types.T{v.T}, nil, false)
	if err != nil {
		return nil, err
	}
	if q.b.trace != nil {
		q.b.trace.anyValues = append(q.b.trace.anyValues, v)
	}
	for _, a := range node.Aggregates {
		if a.Function.Overload == f.Overload && a.Arguments[0] == v.ID {
			return q.b.Variable(a.ID), nil
		}
	}
	id := q.b.newColumn(q.b.Metadata[v.ID-1].Name, v.T, columnLabel{scope: q.s, aggregate: true})
	node.Aggregates = append(node.Aggregates, plan.AggregateItem{ID: id, Function: f, Arguments: []plan.ColumnID{v.ID}})
	return q.b.Variable(id), nil
}
