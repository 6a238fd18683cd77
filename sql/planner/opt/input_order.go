package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// PostgreSQL runs a correlated subquery once for each row, so the rows keep their order. Applications rely on that, as
// in SELECT json_agg(… (SELECT …)) FROM (SELECT … ORDER BY name). A join can reorder its input, so a subquery is not
// decorrelated above rows whose order the query has chosen, unless a node further up discards that order.

// mustKeepOrder reports whether the order of the rows of n, a node that has not been normalized yet, can be observed
// and is defined.
func (o *optimizer) mustKeepOrder(n plan.Node) bool { return !o.reordered[n] && o.hasDefinedOrder(n) }

// hasDefinedOrder reports whether the rows of n come in an order that does not depend on the plan.
func (o *optimizer) hasDefinedOrder(n plan.Node) bool {
	switch x := n.(type) {
	case *plan.Sort, *plan.FunctionScan, *plan.ProjectSet, *plan.RecursiveUnion:
		return true
	case *plan.Values:
		return len(x.Rows) > 1
	case *plan.SetOperation:
		return x.Operator == plan.Union && x.All && slices.ContainsFunc(x.Inputs(), o.hasDefinedOrder)
	case *plan.Window:
		return len(x.OrderBy) > 0 || o.hasDefinedOrder(x.Input)
	case *plan.CTEScan:
		return o.orderedCTEs[x.CTE]
	case *plan.With:
		o.noteOrderedCTEs(x)
		return o.hasDefinedOrder(x.Input)
	case *plan.Join:
		return x.Lateral && o.hasDefinedOrder(x.Left)
	case *plan.DistinctRows:
		return x.Ordered
	case *plan.Project, *plan.Filter, *plan.Limit, *plan.Hedge, *plan.LockRows, *plan.Insert,
		*plan.RowTriggers, *plan.StatementTriggers:
		return o.hasDefinedOrder(n.Inputs()[0])
	}
	return false
}

func (o *optimizer) noteOrderedCTEs(x *plan.With) {
	if o.orderedCTEs == nil {
		o.orderedCTEs = map[*plan.CTE]bool{}
	}
	for _, t := range x.CTEs {
		o.orderedCTEs[t.CTE] = o.hasDefinedOrder(t.Query)
	}
}

// noteReordered records the nodes below n whose order does not matter, because n sorts their rows or aggregates them in
// a way that does not depend on their order.
func (o *optimizer) noteReordered(n plan.Node) {
	if x, ok := n.(*plan.Aggregate); ok && slices.ContainsFunc(x.Aggregates, dependsOnOrder) {
		return
	}
	if o.reordered == nil {
		o.reordered = map[plan.Node]bool{}
	}
	for {
		n = n.Inputs()[0]
		o.reordered[n] = true
		switch n.(type) {
		case *plan.Project, *plan.Filter, *plan.Join:
		default:
			return
		}
	}
}

func dependsOnOrder(a plan.AggregateItem) bool {
	return len(a.OrderBy) == 0 && !a.Function.Has(types.IgnoresOrder)
}

// isJoinInPostgres reports whether PostgreSQL too turns a condition into a join, as it does with [NOT] EXISTS and IN.
func isJoinInPostgres(c plan.Scalar) bool {
	not, negated := c.(*plan.Not)
	if negated {
		c = not.Argument
	}
	sub, ok := c.(*plan.Subquery)
	if !ok || sub.Nested {
		return false
	}
	isUncorrelatedIn := sub.Kind == plan.Any && !negated && len(sub.Outer) == 0
	return sub.Kind == plan.Exists || isUncorrelatedIn
}

// isPlainJoinInput reports whether a lateral subquery only filters, projects and joins. PostgreSQL too turns such a
// subquery into a join.
func isPlainJoinInput(n plan.Node) bool {
	switch n.(type) {
	case *plan.Scan, *plan.VirtualScan, *plan.Project, *plan.Filter, *plan.Join:
		return !slices.ContainsFunc(n.Inputs(), func(in plan.Node) bool { return !isPlainJoinInput(in) })
	}
	return false
}
