package opt

import (
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// tidRange returns the conditions on the primary key that the bounds of ctid among the conditions of a scan imply. They
// may select more rows, so the original conditions must still be checked.
func (o *optimizer) tidRange(scan *plan.Scan, conditions []plan.Scalar) []plan.Scalar {
	var tid, low, high plan.Scalar
	for _, c := range conditions {
		call, ok := c.(*plan.Call)
		if !ok || len(call.Arguments) != 2 || call.Function.Comparison() == "" {
			continue
		}
		name, column, value := call.Function.Comparison(), call.Arguments[0], call.Arguments[1]
		if !plan.IsTIDOf(column) {
			name, column, value = name.Commuted(), value, column
		}
		if !plan.IsTIDOf(column) {
			continue
		}
		own := plan.ColumnSetOf(scan.Output()...)
		if !plan.ColumnsOf(column).SubsetOf(own) || !o.usableValue(value, own) {
			continue
		}
		switch name {
		case ">", ">=":
			tid, low = column, value
		case "<", "<=":
			tid, high = column, value
		}
	}
	if tid == nil {
		return nil
	}
	if low == nil {
		low = &plan.Constant{Value: types.NarrowTID(0), T: types.Tid}
	}
	if high == nil {
		high = &plan.Constant{Value: types.NarrowTID(1<<48 - 1), T: types.Tid}
	}
	key, ts := tid.(*plan.Call).Arguments, tid.(*plan.Call).Function.Overload.Args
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
