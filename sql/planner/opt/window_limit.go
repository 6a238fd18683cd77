package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// limitWindow rewrites a Limit over window functions that do not look at later rows, such as a running total. If the
// query wants its rows in the window's order, the functions need only the first rows and their peers:
//
//	Limit(n) → Sort(k) → Window(ORDER BY k)   becomes   … → Window(ORDER BY k) → Limit(n, WITH TIES) → Sort(k)
func (o *optimizer) limitWindow(x *plan.Limit) plan.Node {
	count := x.Count
	if n, known := plan.ConstantLimit(x); known {
		count = &plan.Constant{Value: types.Int(n), T: types.Int8}
	} else if _, isParameter := count.(*plan.Parameter); !isParameter || x.Offset != nil {
		return x
	}
	if x.WithTies {
		return x
	}
	var rewrite func(n plan.Node, sort *plan.Sort) plan.Node
	rewrite = func(n plan.Node, sort *plan.Sort) plan.Node {
		switch y := n.(type) {
		case *plan.Sort:
			if sort != nil {
				return n
			}
			sort = y
		case *plan.Project:
			if slices.ContainsFunc(y.Items, func(i plan.Item) bool { return plan.IsVolatile(i.Value) }) {
				return n
			}
		case *plan.Window:
			if !canStopEarly(y) || (sort != nil && !o.hasWindowOrder(sort, y)) || !o.Apply(plan.LimitWindow) {
				return n
			}
			w := *y
			first := firstRowsOf(y, count)
			first.Approximate, w.Input = !slices.ContainsFunc(y.Functions, readsFrame), first
			return &w
		default:
			return n
		}
		return plan.MapNode(n, func(in plan.Node) plan.Node { return rewrite(in, sort) }, keepScalar)
	}
	return plan.MapNode(x, func(in plan.Node) plan.Node { return rewrite(in, nil) }, keepScalar)
}

// canStopEarly reports whether the first results of a Window depend only on its first rows and their peers.
func canStopEarly(w *plan.Window) bool {
	return len(w.PartitionBy) == 0 && len(w.OrderBy) > 0 && !slices.ContainsFunc(w.Functions, looksAhead)
}

// firstRowsOf returns the first count rows of the input of a Window in its order, and their peers.
func firstRowsOf(w *plan.Window, count plan.Scalar) *plan.Limit {
	sorted := &plan.Sort{Input: w.Input, Keys: w.OrderBy}
	return &plan.Limit{Input: sorted, Count: count, WithTies: true, Keys: w.OrderBy}
}

// limitByPosition returns the input of a Window without the rows that a condition such as row_number() OVER (…) <= 20
// excludes from the result, like a Run Condition in PostgreSQL. The conditions must still be checked.
func (o *optimizer) limitByPosition(w *plan.Window, conditions []plan.Scalar) plan.Node {
	var positions plan.ColumnSet
	for _, f := range w.Functions {
		if f.Function.Meaning == types.RowPosition {
			positions.Add(f.ID)
		}
	}
	if positions.Empty() || !canStopEarly(w) || plan.NodeIsVolatile(w) {
		return w.Input
	}
	for _, c := range conditions {
		var last plan.Scalar
		switch k := o.constrain(c, positions); {
		case k == nil:
			continue
		case k.high != nil:
			last = k.high.Value
		case len(k.equal) == 1:
			last = k.equal[0]
		}
		if last != nil && plan.IsConstant(last) && !plan.HasSubquery(last) && o.Apply(plan.LimitWindow) {
			none := &plan.Constant{Value: types.Int(0), T: types.Int8}
			return firstRowsOf(w, o.binder.Fold(&plan.Extremum{Arguments: []plan.Scalar{last, none}, T: types.Int8}))
		}
	}
	return w.Input
}

// hasWindowOrder reports whether a Sort above a Window has its order. Each may compute the keys for itself.
func (o *optimizer) hasWindowOrder(sort *plan.Sort, w *plan.Window) bool {
	return slices.EqualFunc(sort.Keys, w.OrderBy, func(a, b plan.OrderKey) bool {
		if a == b {
			return true
		}
		value := o.projectedValue(sort.Input, a.ID)
		sortsAlike := a.Descending == b.Descending && a.NullsFirst == b.NullsFirst &&
			o.TypeOf(a.ID).Collation == o.TypeOf(b.ID).Collation
		return sortsAlike && !plan.IsVolatile(value) && plan.EqualScalars(value, o.projectedValue(w.Input, b.ID))
	})
}

// projectedValue returns the expression of a column if the projections at the top of n compute it, or else the column.
func (o *optimizer) projectedValue(n plan.Node, id plan.ColumnID) plan.Scalar {
	p, ok := n.(*plan.Project)
	if !ok {
		return o.Variable(id)
	}
	for _, item := range p.Items {
		if item.ID == id {
			return item.Value
		}
	}
	return o.projectedValue(p.Input, id)
}

// readsFrame reports whether a function that does not look ahead is an aggregate, which may need all peers of a row.
func readsFrame(f plan.WindowItem) bool { return f.Function.Window == nil }

// looksAhead reports whether a window function's result may depend on rows after the peers of the current one.
func looksAhead(f plan.WindowItem) bool {
	if f.Function.Window == nil {
		// Subtracting an interval such as '1 month -30 days' can give a later time.
		end := f.Frame.End
		return end.Kind > plan.CurrentRow || (end.Offset != nil && end.Offset.Type().OID == types.IntervalOID)
	}
	return !f.Function.Has(types.LooksOnlyBack)
}
