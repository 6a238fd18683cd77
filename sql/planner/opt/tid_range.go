package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// withTIDRange adds to the conditions of a scan those on the primary key that the bounds of ctid among them imply.
// These may select more rows, so the bounds are still checked.
func (o *optimizer) withTIDRange(scan *plan.Scan, conditions []plan.Scalar) []plan.Scalar {
	var tid, low, high plan.Scalar
	var rest, bounds []plan.Scalar
	var comparisons []types.Comparison
	for _, c := range conditions {
		column, name, value := o.tidBound(scan, c)
		switch name {
		case ">", ">=":
			low = value
		case "<", "<=":
			high = value
		default:
			rest = append(rest, c)
			continue
		}
		tid, bounds, comparisons = column, append(bounds, value), append(comparisons, name)
	}
	if tid == nil {
		return conditions
	}
	rest = append(rest, slices.DeleteFunc(o.keysOfTIDs(tid.(*plan.Call), low, high), plan.IsTrue)...)
	return append(rest, plan.TIDWithin(tid.(*plan.Call), comparisons, bounds))
}

// tidBound recognizes a comparison of the ctid of a scan with a value. name is empty for any other condition.
func (o *optimizer) tidBound(
	scan *plan.Scan, c plan.Scalar,
) (tid plan.Scalar, name types.Comparison, value plan.Scalar) {
	call, ok := c.(*plan.Call)
	if !ok || call.Function.Comparison() == "" || !slices.ContainsFunc(call.Arguments, plan.IsTIDOf) {
		return nil, "", nil
	}
	tid, name, value = call.Arguments[0], call.Function.Comparison(), call.Arguments[1]
	own := plan.ColumnSetOf(scan.Output()...)
	if !plan.ColumnsOf(tid).Intersects(own) {
		tid, name, value = value, name.Commuted(), tid
	}
	if !plan.IsTIDOf(tid) || !plan.ColumnsOf(tid).SubsetOf(own) || !o.usableValue(value, own) {
		return nil, "", nil
	}
	return tid, name, value
}

// keysOfTIDs returns conditions that hold for each row whose ctid is between two inclusive bounds, which may be nil.
func (o *optimizer) keysOfTIDs(tid *plan.Call, low, high plan.Scalar) []plan.Scalar {
	if low == nil {
		low = &plan.Constant{Value: types.NarrowTID(0), T: types.Tid}
	}
	if high == nil {
		high = &plan.Constant{Value: types.NarrowTID(1<<48 - 1), T: types.Tid}
	}
	key, ts := tid.Arguments, tid.Function.Overload.Args
	segments := rowenc.TIDSegments(ts)
	if segments == nil {
		return []plan.Scalar{o.binder.Fold(plan.MayHaveTIDs(ts, low, high))}
	}
	var ranges []plan.Scalar
	for _, s := range segments {
		first, last := plan.KeysOfTIDs(s, ts[0], low, high)
		first = o.binder.Fold(first)
		if k, ok := first.(*plan.Constant); ok && k.Value.Null {
			continue
		}
		from, err := o.binder.Operator(">=", key[0], first)
		if err != nil {
			return nil
		}
		to, err := o.binder.Operator("<=", key[0], o.binder.Fold(last))
		if err != nil {
			return nil
		}
		ranges = append(ranges, &plan.And{Arguments: []plan.Scalar{from, to}})
	}
	switch len(ranges) {
	case 0:
		return []plan.Scalar{plan.BoolConstant(false)}
	case 1:
		return plan.Conjuncts(ranges[0], nil)
	}
	return []plan.Scalar{&plan.Or{Arguments: ranges}}
}
