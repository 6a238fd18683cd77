package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// Findings correct only the estimates that an execution has tested. A corrected plan may rest on others that are as
// wrong, and be thousands of times slower than the original. If it can be abandoned, it therefore runs with a budget.
// Otherwise it must not contain any loop, because only loops make work grow faster than the tables.

// search returns the cheapest plan for a normalized tree, given some findings and further disabled methods.
func (o *optimizer) search(tree plan.Node, f *plan.Findings, disabled plan.Methods) plan.Node {
	options := o.options
	defer func() { o.options = options }()
	o.options.Findings, o.options.Disabled = f, options.Disabled|disabled
	clear(o.planned)
	return o.best(o.groupOf(tree), allRowsAnyOrder)
}

// searchSafely returns the plan for a normalized tree. It is the original if each correction would be too risky.
func (o *optimizer) searchSafely(tree plan.Node) plan.Node {
	f := o.options.Findings
	corrected := o.search(tree, f, 0)
	if f == nil || isRepeatable(corrected) {
		return corrected
	}
	if hasLoop(corrected, false) {
		corrected = o.search(tree, f, plan.NestedLoops)
	}
	if hasLoop(corrected, false) {
		return o.search(tree, nil, 0)
	}
	return corrected
}

// onTrial returns a result of searchSafely, with the original plan as its fallback if the findings have a budget.
func (o *optimizer) onTrial(tree, corrected plan.Node) plan.Node {
	f := o.options.Findings
	if f == nil || f.Budget == 0 || !isRepeatable(corrected) || !o.Apply(plan.HedgeLimit) {
		return corrected
	}
	h, e := newHedge(tree, corrected, o.search(tree, nil, 0), float64(f.Budget)), corrected.Estimated()
	h.Trial = true
	return costed(h, e.Rows, e.Startup, e.Cost)
}

// hasLoop reports whether a physical tree may read many entries, or compare many rows, for each of many rows.
// isRepeated says that the whole tree runs many times.
func hasLoop(n plan.Node, isRepeated bool) (found bool) {
	inputs := n.Inputs()
	switch x := n.(type) {
	case *plan.Scan:
		found = isRepeated && !readsUniqueKey(x)
	case *plan.Append, *plan.CTEScan, *plan.VirtualScan:
		found, inputs = isRepeated, nil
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
