package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// A subquery that has become a join is computed for all rows. This file decides whether that is worth it for one in a
// conditional branch, which few rows may reach.

// isBranch reports whether the operand of s with the index i, in the order of plan.VisitChildren, is evaluated only
// for some results of the operands before it.
func isBranch(s plan.Scalar, i int) bool {
	switch s.(type) {
	case *plan.Case, *plan.Coalesce, *plan.And, *plan.Or:
		return i > 0
	}
	return false
}

// guard describes the branches that enclose an expression. The zero value stands for none.
type guard struct {
	// isConditional is set within any branch.
	isConditional bool
	// isInCase is set within CASE and COALESCE, whose branches are assumed to be rare.
	isInCase bool
	// conditions are true for the rows that reach the enclosing operands of AND and OR.
	conditions []plan.Scalar
}

// within returns the guard for the operand i of s, if g is that for s.
func (g guard) within(s plan.Scalar, i int) guard {
	if !isBranch(s, i) {
		return g
	}
	g.isConditional = true
	switch x := s.(type) {
	case *plan.And:
		g.conditions = append(slices.Clip(g.conditions), &plan.And{Arguments: x.Arguments[:i]})
	case *plan.Or:
		g.conditions = append(slices.Clip(g.conditions), &plan.Not{Argument: &plan.Or{Arguments: x.Arguments[:i]}})
	default:
		g.isInCase = true
	}
	return g
}

const (
	// commonShare is the share of the rows from which a branch of AND or OR is planned as if all rows reached it.
	commonShare = 0.25
	// maxMatchingShare is the share of a subquery's rows that each outer row may match if the join must compare them
	// one by one, because not all of its conditions are equalities.
	maxMatchingShare = 0.01
)

// joinsDespite reports whether the correlated subquery e should become a join although g may keep rows from reaching
// it. That requires an equality with the outer row, and that no part of it can fail. It is then so in two cases:
//
//   - Many rows are expected to reach it, and it has only equalities, so that a wrong estimate costs one scan at most.
//   - No index serves the equalities, so each run would scan all rows. The join costs about as much as one run, and a
//     wrong estimate of the number of runs could make the query quadratic.
func (o *optimizer) joinsDespite(e *plan.Subquery, g guard) bool {
	rows := o.normalizedQuery(e)
	if rareOverflow.isReachedIn(rows) || rareOverflow.isReachedBy(inlinedComparison(e)) {
		return false
	}
	if p, ok := rows.(*plan.Project); ok {
		rows = p.Input
	}
	if agg, ok := rows.(*plan.Aggregate); ok {
		rows = agg.Input
	}
	inner, on, ok := o.pullUp(rows, allRows)
	if !ok {
		return false
	}
	own, isIndexed := plan.ColumnSetOf(inner.Output()...), false
	var equalities []plan.Scalar
	for _, c := range on {
		if mine, _, _ := o.correlation(c, own); mine != nil {
			equalities = append(equalities, c)
			isIndexed = isIndexed || o.indexBeginsWith(inner, mine, on...)
		}
	}
	if len(equalities) == 0 {
		return false
	}
	if !g.isInCase && len(equalities) == len(on) && o.selectivity(g.conditions) >= commonShare {
		return true
	}
	return !isIndexed && (len(equalities) == len(on) || o.selectivity(equalities) <= maxMatchingShare)
}
