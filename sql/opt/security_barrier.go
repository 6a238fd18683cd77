package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/plan"
)

// A security barrier separates rows that a user may not see from the user's own expressions. Without one, the optimizer
// could evaluate WHERE secret::int = 0 before the condition that hides the row, and the error would show the secret.
// See "Rules and Privileges" in the PostgreSQL manual.
//
// A barrier is a Limit without a count, because no rewrite moves work across that. Only leakproof conditions are pushed
// below it, so that they can still use indexes.

// exposure is the set of columns that a statement passes to expressions that are not leakproof.
//
// A barrier prevents lookup joins into its table. It can be removed if its conditions end up in the scan, which applies
// them before any join, and if none of its columns is exposed.
type exposure struct {
	columns plan.ColumnSet
	// stored are the output columns of scans. Any other column may have been computed from any table.
	stored plan.ColumnSet
	all    bool
}

// exposureOf returns the exposed columns of a bound statement.
func exposureOf(root plan.Node) *exposure {
	e := &exposure{}
	e.add(root, true)
	e.all = e.all || !e.columns.SubsetOf(e.stored)
	return e
}

// add records the exposed columns of a tree. final is true if n is above all conditions and joins, so that it sees only
// rows of the result.
func (e *exposure) add(n plan.Node, final bool) {
	switch x := n.(type) {
	case *plan.Scan:
		e.stored.AddAll(x.Output())
	case *plan.Limit:
		if x.InScan {
			e.stored.AddAll(x.Output())
			return
		}
	case *plan.Filter:
		final = final && !slices.ContainsFunc(x.Conditions, func(c plan.Scalar) bool {
			call, ok := c.(*plan.Call)
			return !ok || call.Function.Name != plan.RowSecurityCheck
		})
	case *plan.Project, *plan.Sort, *plan.Aggregate, *plan.Window, *plan.DistinctRows, *plan.LockRows, *plan.Insert,
		*plan.Update, *plan.Delete:
	default:
		final = false
	}
	plan.VisitNodeScalars(n, func(s plan.Scalar) {
		if !final && !plan.IsLeakproof(s) {
			e.columns.Union(plan.ColumnsOf(s))
		}
		e.addSubqueries(s)
	})
	for _, input := range n.Inputs() {
		e.add(input, final)
	}
}

func (e *exposure) addSubqueries(s plan.Scalar) {
	if q, ok := s.(*plan.Subquery); ok {
		e.all = e.all || q.Comparison != nil && !plan.IsLeakproof(q.Comparison)
		e.add(q.Query, false)
	}
	plan.VisitChildren(s, e.addSubqueries)
}

// needs reports whether a barrier must stay. e may be nil if no barrier has InScan set.
func (e *exposure) needs(barrier *plan.Limit) bool {
	return !barrier.InScan || e == nil || e.all || e.columns.Intersects(plan.ColumnSetOf(barrier.Output()...))
}
