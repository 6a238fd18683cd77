package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// A security barrier separates rows that a user may not see from the user's own expressions. Without one, the optimizer
// could evaluate WHERE secret::int = 0 before the condition that hides the row, and the error would show the secret.
// See "Rules and Privileges" in the PostgreSQL manual.
//
// A barrier is a Limit without a count, because no rewrite moves work across that. Only leakproof conditions are pushed
// below it, so that they can still use indexes.

// barrier puts a security barrier above a node.
func barrier(n Node) *Limit { return &Limit{Input: n, Barrier: true} }

// isLeakproof reports whether evaluating a condition reveals nothing about a row but the condition's result. That holds
// for comparisons of columns with each other and with values that do not depend on the row.
func isLeakproof(s Scalar) bool {
	all := func(list ...Scalar) bool {
		return !slices.ContainsFunc(list, func(x Scalar) bool { return !isLeakproof(x) })
	}
	switch e := s.(type) {
	case *Variable:
		return true
	case *And:
		return all(e.Arguments...)
	case *Or:
		return all(e.Arguments...)
	case *Not:
		return all(e.Argument)
	case *IsNull:
		return all(e.Argument)
	case *IsTruth:
		return all(e.Argument)
	}
	if used := columnsOf(s); used.empty() {
		return !isVolatile(s) && !HasSubquery(s)
	}
	switch e := s.(type) {
	case *Cast:
		from, to := e.Input.Type(), e.Cast.To
		widens := from.Family == types.IntFamily && to.Family == types.IntFamily && from.Size <= to.Size &&
			from.Category == 'N' && to.Category == 'N'
		return (e.Cast.Relabel && to.Typmod < 0 || widens) && all(e.Input)
	case *Call:
		return comparesSafely(e.Function) && all(e.Arguments...)
	case *InList:
		return comparesSafely(e.Equal) && all(e.Left) && all(e.Items...)
	case *AnyAll:
		return comparesSafely(e.Operator) && all(e.Left, e.Array)
	}
	return false
}

// comparesSafely reports whether a function is a comparison that cannot fail. One of arrays or rows can, and so can one
// that converts an operand, as that of a date with a timestamp does.
func comparesSafely(f *types.Bound) bool {
	if !slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, f.Name) || len(f.Args) != 2 {
		return false
	}
	left, right := f.Args[0], f.Args[1]
	if left.Family == types.ArrayFamily || left.Family == types.TupleFamily {
		return false
	}
	return left.OID == right.OID || left.Category == right.Category && (left.Category == 'N' || left.Category == 'S')
}

// exposure is the set of columns that a statement passes to expressions that are not leakproof.
//
// A barrier prevents lookup joins into its table. It can be removed if its conditions end up in the scan, which applies
// them before any join, and if none of its columns is exposed.
type exposure struct {
	columns columnSet
	// stored are the columns of scans. Any other column may have been computed from any table.
	stored columnSet
	all    bool
}

// exposureOf examines a bound statement.
func exposureOf(root Node) *exposure {
	e := &exposure{}
	e.add(root, true)
	e.all = e.all || !e.columns.within(e.stored)
	return e
}

// add examines a tree. final says that n is above all conditions and joins, so that it sees only the result's rows.
func (e *exposure) add(n Node, final bool) {
	switch x := n.(type) {
	case *Scan:
		e.stored.addAll(x.Output())
	case *Limit:
		if x.inScan {
			e.stored.addAll(x.Output())
			return
		}
	case *Filter:
		final = final && !slices.ContainsFunc(x.Conditions, func(c Scalar) bool {
			call, ok := c.(*Call)
			return !ok || call.Function.Name != RowSecurityCheck
		})
	case *Project, *Sort, *Aggregate, *Window, *DistinctRows, *LockRows, *Insert, *Update, *Delete:
	default:
		final = false
	}
	nodeScalars(n, func(s Scalar) {
		if !final && !isLeakproof(s) {
			e.columns.union(columnsOf(s))
		}
		e.addSubqueries(s)
	})
	for _, input := range n.Inputs() {
		e.add(input, final)
	}
}

func (e *exposure) addSubqueries(s Scalar) {
	if q, ok := s.(*Subquery); ok {
		e.all = e.all || q.Comparison != nil && !isLeakproof(q.Comparison)
		e.add(q.Query, false)
	}
	scalarChildren(s, e.addSubqueries)
}

// needs reports whether a barrier must stay. e may be nil if no barrier has inScan set.
func (e *exposure) needs(barrier *Limit) bool {
	return !barrier.inScan || e == nil || e.all || e.columns.intersects(columnSetOf(barrier.Output()...))
}
