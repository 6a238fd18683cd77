package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// maxParameterizedRows is the number of left rows up to which addSemiJoinReduction adds no candidate. For so few rows,
// it is simpler to run the right input once per left row (see addParameterizedJoin).
const maxParameterizedRows = 32

// addSemiJoinReduction is an alternative to addParameterizedJoin for many left rows. It runs the right input once,
// restricted to the rows that match any left row, so that the lookups are batched. See Seshadri et al., "Cost-Based
// Optimization for Magic" (SIGMOD 1996).
//
//	left ⋈ group(table)   →   WITH outer_rows AS left: outer_rows ⋈ group(table ⋉ outer_rows)
func (o *optimizer) addSemiJoinReduction(c *candidates, g *group, p *joinPair, left plan.Node) {
	l := left.Estimated()
	_, plain := p.right.node.(*plan.Scan)
	needsFewRows := c.fraction < 1 || l.Rows <= maxParameterizedRows
	if plain || p.kind == plan.Right || (needsFewRows && !o.wantsReduction()) {
		return
	}
	outer := &plan.CTE{Name: "outer_rows", Columns: plan.UniqueIDs(left.Output()), OuterRows: true}
	tables := []plan.WithQuery{o.plannedCTE(outer, left)}
	keys, copies := &plan.CTEScan{CTE: outer}, map[plan.ColumnID]plan.Scalar{}
	for _, id := range outer.Columns {
		m := o.Metadata[id-1]
		again := o.NewColumn(m.Name, m.Type)
		// Copy all metadata, including the source table, so that the new column has the same statistics as the
		// original.
		o.Metadata[again-1] = m
		keys.Columns, copies[id] = append(keys.Columns, again), o.Variable(again)
	}
	var on []plan.Scalar
	var compared plan.ColumnSet
	for _, condition := range p.on {
		if !slices.Contains(p.rest, condition) && !mayFail(condition) {
			on = append(on, plan.Substitute(condition, copies))
			used := plan.ColumnsOf(condition)
			compared.AddAll(slices.DeleteFunc(used.IDs(), func(id plan.ColumnID) bool { return copies[id] != nil }))
		}
	}
	reduced := rewriteSourceScan(p.rightTree, compared, func(table plan.Node) plan.Node {
		return &plan.Join{Kind: plan.Semi, Method: plan.NestedLoop, Left: table, Right: keys, On: on}
	})
	if reduced == nil || compared.Empty() || !o.Apply(plan.ReduceBySemiJoin) {
		return
	}
	pair, joined := *p, candidates{o: o, required: allRowsAnyOrder}
	pair.left, pair.right = o.groupOf(&plan.CTEScan{CTE: outer, Columns: outer.Columns}), o.groupOf(reduced)
	o.addHashJoin(&joined, g, &pair, p.kind)
	e := joined.plan.Estimated()
	c.add(costed(&plan.With{CTEs: tables, Input: joined.plan}, e.Rows, l.Cost+e.Startup, l.Cost+e.Cost))
}

// rewriteSourceScan finds the scan in the tree n that produces all the given columns, and returns a copy of the tree
// with that scan replaced by change(scan). It returns nil if there is no such scan, or if filtering on those columns at
// the scan would not be equivalent to filtering above n, as with a LIMIT in between.
func rewriteSourceScan(n plan.Node, columns plan.ColumnSet, change func(plan.Node) plan.Node) plan.Node {
	switch x := n.(type) {
	case *plan.Scan:
		if columns.SubsetOf(plan.ColumnSetOf(x.Output()...)) {
			return change(x)
		}
		return nil
	case *plan.Aggregate:
		if len(x.GroupingSets) > 0 {
			return nil
		}
	case *plan.Project, *plan.Filter, *plan.JoinGroup:
	default:
		return nil
	}
	found := false
	changed := plan.MapNode(n, func(in plan.Node) plan.Node {
		if below := rewriteSourceScan(in, columns, change); below != nil {
			found, in = true, below
		}
		return in
	}, keepScalar)
	if !found {
		return nil
	}
	return changed
}
