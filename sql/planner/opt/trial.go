package opt

import "github.com/cairndb/cairn/sql/planner/plan"

// Findings correct only the estimates that an execution has tested. A corrected plan may rest on others that are as
// wrong, and be thousands of times slower than the original. If it can be abandoned, it therefore runs with a budget.
// Otherwise it must not contain any new loop, because only loops make work grow faster than the tables.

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
	original, known := o.search(tree, nil, 0), loopSet{}
	known.add(original, false)
	if known.includes(corrected) {
		return corrected
	}
	if corrected = o.search(tree, f, plan.NestedLoops); known.includes(corrected) {
		return corrected
	}
	return original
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

// loopSet has the accesses that may read many entries for each of many rows. A join that compares all pairs counts as
// one without a table.
type loopSet map[plan.AccessKey]bool

// includes reports whether a plan has no other loops.
func (s loopSet) includes(n plan.Node) bool {
	own := loopSet{}
	own.add(n, false)
	for key := range own {
		if !s[key] {
			return false
		}
	}
	return true
}

// add adds the loops of a physical tree. isRepeated says that the whole tree runs many times.
func (s loopSet) add(n plan.Node, isRepeated bool) {
	repeatsSecond := false
	switch x := n.(type) {
	case *plan.Scan:
		if isRepeated && !readsUniqueKey(x) {
			s[accessKeyOf(x)] = true
		}
	case *plan.Append:
		if isRepeated {
			s[plan.AccessKey{Table: x.Table.ID}] = true
		}
		return
	case *plan.LookupJoin:
		if !x.Unique {
			s[plan.AccessKey{Table: x.Table.ID, Index: x.Index.ID}] = true
		}
	case *plan.Join:
		repeatsSecond = x.Lateral && !x.BindsValues()
		if x.Method == plan.NestedLoop && !x.Lateral && !x.SingleRight {
			s[plan.AccessKey{Outer: relationsOf(x)}] = true
		}
	case *plan.RecursiveUnion:
		repeatsSecond = true
	}
	for i, in := range n.Inputs() {
		s.add(in, isRepeated || (repeatsSecond && i == 1))
	}
	visitSubqueries(n, func(q *plan.Subquery) { s.add(q.Query, isRepeated || len(q.Outer) > 0) })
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
