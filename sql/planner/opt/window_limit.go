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
	var rewrite func(n plan.Node, order []plan.OrderKey, sorted bool) plan.Node
	rewrite = func(n plan.Node, order []plan.OrderKey, sorted bool) plan.Node {
		switch y := n.(type) {
		case *plan.Sort:
			if sorted {
				return n
			}
			order, sorted = y.Keys, true
		case *plan.Project:
			if slices.ContainsFunc(y.Items, func(i plan.Item) bool { return plan.IsVolatile(i.Value) }) {
				return n
			}
		case *plan.Window:
			if len(y.PartitionBy) > 0 || len(y.OrderBy) == 0 || sorted && !slices.Equal(order, y.OrderBy) ||
				slices.ContainsFunc(y.Functions, looksAhead) || !o.Apply(plan.LimitWindow) {
				return n
			}
			w := *y
			w.Input = &plan.Limit{
				Input: &plan.Sort{Input: y.Input, Keys: y.OrderBy}, Count: count, WithTies: true, Keys: y.OrderBy,
			}
			return &w
		default:
			return n
		}
		return plan.MapNode(n, func(in plan.Node) plan.Node { return rewrite(in, order, sorted) }, keepScalar)
	}
	return plan.MapNode(x, func(in plan.Node) plan.Node { return rewrite(in, nil, false) }, keepScalar)
}

// looksAhead reports whether a window function's result may depend on rows after the peers of the current one.
func looksAhead(f plan.WindowItem) bool {
	if f.Function.Window == nil {
		// Subtracting an interval such as '1 month -30 days' can give a later time.
		end := f.Frame.End
		return end.Kind > plan.CurrentRow || end.Offset != nil && end.Offset.Type().OID == types.IntervalOID
	}
	switch f.Function.Name {
	case "row_number", "rank", "dense_rank":
		return false
	case "lag":
		return len(f.Arguments) > 1 // The offset may be negative.
	}
	return true
}
