package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// compareDates rewrites a comparison of a date with a constant timestamp at midnight as a comparison of two dates,
// which can use indexes and statistics. Such a timestamp results from adding an interval to a date:
//
//	day < date '2026-01-01' + interval '1 month'   →   day < date '2026-02-01'
func (o *optimizer) compareDates(c plan.Scalar) plan.Scalar {
	call, ok := c.(*plan.Call)
	if !ok || len(call.Arguments) != 2 || !call.Function.IsOperator() ||
		!slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, call.Function.Name) {
		return c
	}
	for side, argument := range call.Arguments {
		timestamp, ok := argument.(*plan.Constant)
		if !ok || timestamp.T.OID != types.TimestampOID || call.Arguments[1-side].Type().OID != types.DateOID {
			continue
		}
		day := o.castConstant(timestamp, types.Date)
		f, err := types.ResolveOperator(call.Function.Name, types.Date, types.Date)
		if midnight := o.castConstant(day, timestamp.T); err == nil && !midnight.Value.Null &&
			midnight.Value.I == timestamp.Value.I && o.Apply(plan.CompareDates) {
			dates := *call
			dates.Function, dates.Arguments = f, slices.Clone(call.Arguments)
			dates.Arguments[side] = day
			return &dates
		}
	}
	return c
}

// castConstant casts a constant to another type. The result is NULL if the cast fails.
func (o *optimizer) castConstant(k *plan.Constant, to *types.T) *plan.Constant {
	if cast, ok := types.FindCast(k.T, to, types.ExplicitCast); ok {
		if d, err := cast.Eval(o.logical.Types, k.Value); err == nil {
			return &plan.Constant{Value: d, T: to}
		}
	}
	return &plan.Constant{Value: types.DNull, T: to}
}
