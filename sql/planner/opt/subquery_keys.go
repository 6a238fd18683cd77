package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file lets a statement look up the rows whose keys a subquery selects, as job queues and batch deletions do:
//
//	DELETE FROM job WHERE id IN (SELECT id FROM job LIMIT 10 FOR UPDATE SKIP LOCKED)
//	DELETE FROM log WHERE ctid = ANY (ARRAY(SELECT ctid FROM log LIMIT 1000))

// materializeKeys rewrites n, the input of an UPDATE or DELETE. A subquery that locks rows or is otherwise volatile
// cannot become a join, which might run it several times. If it is uncorrelated and is compared with an indexed column
// in WHERE, it moves into a CTE, which runs once and can be joined.
func (o *optimizer) materializeKeys(n plan.Node) plan.Node {
	switch n.(type) {
	case *plan.Project, *plan.RowTriggers:
		return plan.MapNode(n, o.materializeKeys, keepScalar)
	}
	var tables []plan.WithQuery
	n = o.extractKeys(n, &tables)
	if tables != nil {
		return &plan.With{CTEs: tables, Input: n}
	}
	return n
}

// extractKeys adds the CTEs of materializeKeys to tables. They must be defined above a LockRows, whose recheck reads
// them too.
func (o *optimizer) extractKeys(n plan.Node, tables *[]plan.WithQuery) plan.Node {
	switch x := n.(type) {
	case *plan.Project, *plan.LockRows:
		return plan.MapNode(n, func(in plan.Node) plan.Node { return o.extractKeys(in, tables) }, keepScalar)
	case *plan.Filter:
		conditions := slices.Clone(x.Conditions)
		for i, c := range conditions {
			sub := o.keySubquery(c, x.Input)
			if sub == nil || !plan.NodeIsVolatile(sub.Query) || !o.Apply(plan.MaterializeKeys) {
				continue
			}
			table := &plan.CTE{Name: "keys", Columns: plan.UniqueIDs(sub.Columns)}
			*tables = append(*tables, plan.WithQuery{CTE: table, Query: sub.Query})
			conditions[i] = plan.MapScalar(c, func(s plan.Scalar) plan.Scalar {
				if s == plan.Scalar(sub) {
					return o.readingCTE(sub, table)
				}
				return nil
			})
		}
		return &plan.Filter{Input: x.Input, Conditions: conditions}
	}
	return n
}

// keySubquery returns the uncorrelated subquery whose result the condition c compares with an indexed column of input,
// or nil.
func (o *optimizer) keySubquery(c plan.Scalar, input plan.Node) *plan.Subquery {
	var columns []plan.Scalar
	var sub *plan.Subquery
	switch x := c.(type) {
	case *plan.Subquery:
		columns, sub = x.Left, x
	case *plan.AnyAll:
		if x.Operator.IsEquality() && !x.All {
			columns = []plan.Scalar{x.Left}
			sub, _ = x.Array.(*plan.Subquery)
		}
	case *plan.Call:
		if x.Function.IsEquality() {
			columns = x.Arguments[:1]
			sub, _ = x.Arguments[1].(*plan.Subquery)
		}
	}
	if sub == nil || len(sub.Outer) > 0 || !slices.ContainsFunc(columns, func(s plan.Scalar) bool {
		return !plan.IsVolatile(s) && !plan.HasSubquery(s) && o.mayBeSearched(s, input)
	}) {
		return nil
	}
	return sub
}

// readingCTE returns a copy of a subquery that reads its rows from a CTE.
func (o *optimizer) readingCTE(sub *plan.Subquery, table *plan.CTE) *plan.Subquery {
	c, scan := *sub, &plan.CTEScan{CTE: table}
	scan.Relation = o.enclosingRelation(o.shapeOf(sub.Query).leaves) // Hints can thus name the join with the scan.
	values := map[plan.ColumnID]plan.Scalar{}
	for _, id := range table.Columns {
		own := o.NewColumn(o.Metadata[id-1].Name, o.TypeOf(id))
		scan.Columns, values[id] = append(scan.Columns, own), o.Variable(own)
	}
	c.Query, c.Columns = scan, nil
	for _, id := range sub.Columns {
		c.Columns = append(c.Columns, values[id].(*plan.Variable).ID)
	}
	if sub.Comparison != nil {
		c.Comparison = plan.Substitute(sub.Comparison, values)
	}
	if o.IsUnique(sub.Query, plan.ColumnSet{}) { // joinValue needs to see that there is at most one row.
		c.Query = firstRowOf(scan)
	}
	return &c
}

// enclosingRelation returns the innermost subquery that contains some relations, or 0.
func (o *optimizer) enclosingRelation(leaves leafSet) plan.RelationID {
	ids := leaves.IDs()
	if len(ids) == 0 {
		return 0
	}
	for i := int(ids[len(ids)-1]); i < len(o.Relations); i++ {
		if o.Relations[i].First <= plan.RelationID(ids[0]) {
			return plan.RelationID(i + 1)
		}
	}
	return plan.RelationID(ids[0]) // The subquery is its own only relation, as with VALUES.
}

// joinElements turns column = ANY (array) into a semi join if the column is indexed and the array is an uncorrelated
// subquery. It does so for any array, and for an IN list, if the column is ctid, which cannot be the key of a span.
func (o *optimizer) joinElements(c plan.Scalar, input plan.Node) (*plan.Join, bool) {
	if in, ok := c.(*plan.InList); ok && !in.Negated && o.isTID(in.Left) && isTIDEquality(in.Equal) {
		array := &plan.ArrayOf{Elements: in.Items, T: types.ArrayTypeOf(types.Tid)}
		c = &plan.AnyAll{Left: in.Left, Operator: in.Equal, Array: array}
	}
	x, ok := c.(*plan.AnyAll)
	if !ok || x.All {
		return nil, false
	}
	j := &plan.Join{Kind: plan.Semi, Method: plan.NestedLoop, Left: input}
	var element plan.ColumnID
	if sub := o.keySubquery(x, input); sub != nil {
		element = sub.Columns[0]
		if sub.Kind != plan.Rows || plan.NodeIsVolatile(sub.Query) || !o.TypeOf(element).Equal(x.Array.Type().Elem) {
			return nil, false
		}
		j.Right = sub.Query
	} else {
		used := plan.ColumnsOf(x.Array)
		if !o.isTID(x.Left) || !isTIDEquality(x.Operator) || !used.Empty() || plan.IsVolatile(x.Array) ||
			plan.HasSubquery(x.Array) {
			return nil, false
		}
		unnest := builtIn(types.ResolveFunction("unnest", []*types.T{x.Array.Type()}, nil, false))
		element = o.NewColumn("unnest", types.Tid)
		j.Right = &plan.FunctionScan{Sets: []plan.SetItem{
			{Function: unnest, Arguments: []plan.Scalar{x.Array}, Columns: []plan.ColumnID{element}},
		}}
	}
	j.On = []plan.Scalar{
		&plan.Call{Function: x.Operator, Arguments: []plan.Scalar{x.Left, o.Variable(element)}, Operator: "="},
	}
	return j, o.Apply(plan.JoinElements)
}
