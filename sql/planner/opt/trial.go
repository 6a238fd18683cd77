package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// Findings correct only the estimates that an execution has tested. A corrected plan may rest on others that are as
// wrong, and be thousands of times slower than the original. It may also evaluate a condition for a row that makes it
// fail. It therefore always runs with a budget and a fallback, unless it has neither of these risks.

// search returns the cheapest plan for a normalized tree, given some findings and further disabled methods.
func (o *optimizer) search(tree plan.Node, f *plan.Findings, disabled plan.Methods) plan.Node {
	options := o.options
	defer func() { o.options = options }()
	if f.IsEmpty() {
		f = nil
	}
	o.options.Findings, o.options.Disabled = f, options.Disabled|disabled
	clear(o.planned)
	return o.best(o.groupOf(tree), allRowsAnyOrder)
}

// searchCorrected returns the plan for a normalized tree and some findings, which may be nil. main is the part of it
// that is expected to yield the result.
func (o *optimizer) searchCorrected(tree plan.Node, f *plan.Findings) (whole, main plan.Node) {
	main = o.search(tree, f, 0)
	switch {
	case f == nil:
		return main, main
	case isRepeatable(main) && o.Apply(plan.HedgeLimit):
		whole, main = o.withFallback(tree, main, f)
		return o.withLead(tree, whole, f), main
	case f.Guess || f.Lead > 0:
		return o.searchCorrected(tree, f.Fallback)
	case f.IsEmpty():
		return main, main
	}
	if hasLoop(main, false) {
		main = o.search(tree, f, plan.NestedLoops)
	}
	if isRisky(main) {
		return o.searchCorrected(tree, f.Fallback)
	}
	return main, main
}

// withFallback implements Findings.Budget. Its results are those of searchCorrected.
func (o *optimizer) withFallback(tree, corrected plan.Node, f *plan.Findings) (whole, main plan.Node) {
	fallback, main := o.searchCorrected(tree, f.Fallback)
	if fallback == main && o.outlineOf(fallback) == o.outlineOf(corrected) {
		return main, main
	}
	if !f.Guess {
		main = corrected
	}
	h := newHedge(tree, corrected, fallback, float64(f.Budget))
	h.Estimate, h.Role, h.Risky = *corrected.Estimated(), plan.CorrectionFirst, isRisky(corrected)
	return h, main
}

// withLead implements Findings.Lead, if the original plan can be abandoned.
func (o *optimizer) withLead(tree, corrected plan.Node, f *plan.Findings) plan.Node {
	if f.Lead == 0 {
		return corrected
	}
	original := o.search(tree, nil, 0)
	if !isRepeatable(original) || o.outlineOf(original) == o.outlineOf(corrected) {
		return corrected
	}
	h := newHedge(tree, original, corrected, float64(f.Lead))
	h.Estimate, h.Role = *corrected.Estimated(), plan.OriginalFirst
	return h
}

// triedID returns Hinting.TriedID for a result of searchCorrected.
func (o *optimizer) triedID(whole plan.Node) int64 {
	if h, ok := whole.(*plan.Hedge); ok && h.Role == plan.OriginalFirst {
		return 0
	}
	return plan.IDOfOutline(o.outlineOf(whole))
}

// outlineOf returns the outline of a physical tree, or of the first plan that it runs.
func (o *optimizer) outlineOf(n plan.Node) string {
	for h, ok := n.(*plan.Hedge); ok && h.Role != plan.NoCorrection; h, ok = n.(*plan.Hedge) {
		n = h.Input
	}
	var d description
	o.describe(n, &d)
	return o.outline(&d)
}

// isRisky reports whether a physical tree may be far slower than another plan, or fail where that does not.
func isRisky(n plan.Node) bool { return hasLoop(n, false) || mayFailInSearch(n) }

// mayFailInSearch reports whether a physical tree has an operation that may fail, and that another plan may apply to
// other rows. That is so for all but the nodes above those that select the rows.
func mayFailInSearch(n plan.Node) (found bool) {
	switch n.(type) {
	case *plan.Insert, *plan.Update, *plan.Delete, *plan.RowTriggers, *plan.StatementTriggers, *plan.Project,
		*plan.Sort, *plan.Aggregate, *plan.With:
		visitSubqueries(n, func(q *plan.Subquery) { found = found || mayFailInSearch(q.Query) })
		return found || slices.ContainsFunc(n.Inputs(), mayFailInSearch)
	}
	return rareOverflow.isReachedIn(n)
}

// hasLoop reports whether a physical tree may read many entries, or compare many rows, for each of many rows. Only
// that makes work grow faster than the tables. isRepeated says that the whole tree runs many times.
func hasLoop(n plan.Node, isRepeated bool) (found bool) {
	inputs := n.Inputs()
	switch x := n.(type) {
	case *plan.Scan:
		found = isRepeated && !readsUniqueKey(x)
	case *plan.Append:
		found, inputs = isRepeated, nil
	case *plan.FunctionScan, *plan.VirtualScan, *plan.CTEScan, *plan.Input:
		found = isRepeated
	case *plan.ProjectSet:
		found = isRepeated || !plan.IsEmptyRow(x.Input)
	case *plan.LookupJoin:
		found = !x.Unique
	case *plan.Join:
		if x.Lateral {
			found, inputs = hasLoop(x.Right, isRepeated || !x.BindsValues()), inputs[:1]
		} else {
			found = x.Method == plan.NestedLoop && !x.SingleRight
		}
	case *plan.RecursiveUnion:
		found, inputs = hasLoop(x.Step, true), inputs[:1]
	case *plan.Values, *plan.WorkScan, *plan.Filter, *plan.Project, *plan.IndexJoin, *plan.Fetch, *plan.Sort,
		*plan.Limit, *plan.Aggregate, *plan.DistinctRows, *plan.Window, *plan.SetOperation, *plan.Hedge, *plan.With,
		*plan.LockRows, *plan.Insert, *plan.Update, *plan.Delete, *plan.RowTriggers, *plan.StatementTriggers:
	default:
		found = true
	}
	visitSubqueries(n, func(q *plan.Subquery) { found = found || hasLoop(q.Query, isRepeated || len(q.Outer) > 0) })
	return found || slices.ContainsFunc(inputs, func(in plan.Node) bool { return hasLoop(in, isRepeated) })
}

func readsUniqueKey(n *plan.Scan) bool {
	return n.Index.Unique && len(n.Spans) == 1 && len(n.Spans[0].Equal) == len(n.Index.Columns) &&
		!hasNullEqual(n.Spans)
}

// visitSubqueries calls visit for the subqueries in the expressions of n, but not for those within them.
func visitSubqueries(n plan.Node, visit func(*plan.Subquery)) {
	plan.VisitNodeScalars(n, func(s plan.Scalar) {
		plan.Walk(s, func(s plan.Scalar) {
			if q, ok := s.(*plan.Subquery); ok {
				visit(q)
			}
		})
	})
}
