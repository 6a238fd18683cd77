package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// A security barrier separates rows that a user may not see from the user's own expressions. Without one, the optimizer
// could evaluate WHERE secret::int = 0 before the condition that hides the row, and the error would show the secret.
// See "Rules and Privileges" in the PostgreSQL manual.
//
// A barrier is a Limit without a count, because no rewrite moves work across that. Only leakproof conditions are pushed
// below it, so that they can still use indexes.

// exposure is the set of columns that a statement passes to expressions that are not leakproof. Such an expression
// could reveal values from a row that row-level security hides.
//
// The optimizer uses it to remove unnecessary security barriers, which is worthwhile because a barrier prevents lookup
// joins into its table. A barrier can be removed if none of its columns is exposed and its conditions end up in the
// scan, which applies them before any join.
type exposure struct {
	columns plan.ColumnSet
	// stored are the columns that come directly from table scans. If any other column is exposed, it could have been
	// computed from any table, so the field all is set, and every barrier stays.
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

// add records the columns that the tree n passes to expressions that are not leakproof. The parameter final is true if
// n is above all conditions and joins. Its expressions are then harmless, because they see only rows that have passed
// the row-level security policies.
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
		final = final && !slices.ContainsFunc(x.Conditions, func(c plan.Scalar) bool { return !isRowSecurityCheck(c) })
	case *plan.Project, *plan.Sort, *plan.Aggregate, *plan.Window, *plan.DistinctRows, *plan.LockRows, *plan.Insert,
		*plan.Update, *plan.Delete, *plan.RowTriggers, *plan.StatementTriggers:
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

func isRowSecurityCheck(c plan.Scalar) bool {
	call, ok := c.(*plan.Call)
	return ok && call.Function.Meaning == types.RowSecurityCheck
}

func (e *exposure) addSubqueries(s plan.Scalar) {
	if q, ok := s.(*plan.Subquery); ok {
		e.all = e.all || (q.Comparison != nil && !plan.IsLeakproof(q.Comparison))
		e.add(q.Query, false)
	}
	plan.VisitChildren(s, e.addSubqueries)
}

// needs reports whether a security barrier must stay in the plan. The receiver is nil if the statement has no removable
// barriers (those with plan.Limit.InScan set), and every barrier then stays.
func (e *exposure) needs(barrier *plan.Limit) bool {
	return !barrier.InScan || e == nil || e.all || e.columns.Intersects(plan.ColumnSetOf(barrier.Output()...))
}
