package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// The cheapest plan below a LIMIT often reads an index in order and discards rows until it has enough. Its estimate
// assumes that the matches are spread evenly, but they may all be at the other end. The plan for all rows has no such
// risk, and is much slower if the assumption holds. A plan.Hedge has both, and costs about twice the better at most.

const (
	// minHedgedCost is the cost of reading all rows from which a plan is hedged.
	minHedgedCost = 10_000
	// hedgeGain is how many times cheaper the fallback must be than that.
	hedgeGain = 4
)

// hedged returns limit, the plan of the group g, with a fallback if it needs one. limitOver plans g for another input.
func (o *optimizer) hedged(g *group, limit *plan.Limit, limitOver func(plan.Node) *plan.Limit) plan.Node {
	hinted := o.hintedHedge(g, limit, limitOver)
	if hinted != nil {
		return hinted
	}
	bet, forced := limit.Input.Estimated(), o.options.Disabled&plan.UnhedgedLimits != 0
	// Once an execution has been misestimated, the expectation that most entries match is not trusted.
	mostMatch := entriesRead(limit.Input) < 2*bet.Rows && o.options.Findings == nil
	risksLittle := !forced && (bet.Cost-bet.Startup < minHedgedCost || mostMatch)
	if risksLittle || !isRepeatable(limit) {
		return limit
	}
	safe := o.best(g.inputs[0], allRowsAnyOrder)
	cost := safe.Estimated().Cost
	gainsLittle := !forced && hedgeGain*cost > bet.Cost
	if gainsLittle || o.violations(safe) > o.violations(limit) || !o.Apply(plan.HedgeLimit) {
		return limit
	}
	if !forced && cost <= 2*limit.Cost && !queryMayFail(safe) { // The bet would gain too little.
		return limitOver(safe)
	}
	h := newHedge(g, limit, limitOver(safe), cost)
	if forced {
		h.Budget = 0
	}
	return costed(h, limit.Rows, limit.Cost, limit.Cost)
}

// newHedge combines two plans of a group. Either may lack a column that only a condition uses, because the predicate of
// a partial index can make that condition unnecessary.
func newHedge(g plan.Node, input, fallback plan.Node, budget float64) *plan.Hedge {
	first, second := plan.ColumnSetOf(input.Output()...), plan.ColumnSetOf(fallback.Output()...)
	columns := slices.DeleteFunc(plan.UniqueIDs(slices.Clone(g.Output())), func(id plan.ColumnID) bool {
		return !first.Has(id) || !second.Has(id)
	})
	return &plan.Hedge{Input: input, Fallback: fallback, Budget: budget, Columns: columns}
}

// entriesRead estimates how many entries the scan that drives a plan reads if it runs to its end.
func entriesRead(n plan.Node) float64 {
	if inputs := n.Inputs(); len(inputs) > 0 {
		return entriesRead(inputs[0])
	}
	return n.Estimated().Cost - n.Estimated().Startup
}

// isRepeatable reports whether a physical plan can be abandoned at any point without any effect.
func isRepeatable(n plan.Node) bool {
	hasEffects := func(f *types.Bound) bool { return f.Volatility == 'v' || f.Routine != nil || f.UserDefined }
	pure := n.Properties().Has(plan.Abandonable) && !slices.ContainsFunc(plan.NodeFunctions(n), hasEffects)
	plan.VisitNodeScalars(n, func(s plan.Scalar) { pure = pure && !plan.AnyCall(s, hasEffects) })
	visitSubqueries(n, func(q *plan.Subquery) { pure = pure && isRepeatable(q.Query) })
	return pure && !slices.ContainsFunc(n.Inputs(), func(in plan.Node) bool { return !isRepeatable(in) })
}
