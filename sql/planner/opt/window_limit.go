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
			hasOneOrder := len(y.PartitionBy) == 0 && len(y.OrderBy) > 0 && (sort == nil || o.hasWindowOrder(sort, y))
			if !hasOneOrder || slices.ContainsFunc(y.Functions, looksAhead) || !o.Apply(plan.LimitWindow) {
				return n
			}
			w := *y
			w.Input = &plan.Limit{
				Input: &plan.Sort{Input: y.Input, Keys: y.OrderBy}, Count: count, WithTies: true, Keys: y.OrderBy,
				Approximate: !slices.ContainsFunc(y.Functions, readsFrame),
			}
			return &w
		default:
			return n
		}
		return plan.MapNode(n, func(in plan.Node) plan.Node { return rewrite(in, sort) }, keepScalar)
	}
	return plan.MapNode(x, func(in plan.Node) plan.Node { return rewrite(in, nil) }, keepScalar)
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
