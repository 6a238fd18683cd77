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
	var bounds []plan.Scalar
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
			tid, low, bounds = column, value, append(bounds, c)
		case "<", "<=":
			tid, high, bounds = column, value, append(bounds, c)
		}
	}
	if tid == nil {
		return conditions
	}
	shared := &plan.Variable{ID: o.NewColumn("ctid", types.Tid), T: types.Tid} // The ctid is computed only once.
	check := plan.MapScalar(plan.Conjunction(bounds), func(s plan.Scalar) plan.Scalar {
		if plan.EqualScalars(s, tid) {
			return shared
		}
		return nil
	})
	rest := slices.DeleteFunc(slices.Clone(conditions), func(c plan.Scalar) bool { return slices.Contains(bounds, c) })
	rest = append(rest, slices.DeleteFunc(o.keysOfTIDs(tid.(*plan.Call), low, high), plan.IsTrue)...)
	return append(rest, &plan.Let{ID: shared.ID, Value: tid, Body: check})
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
