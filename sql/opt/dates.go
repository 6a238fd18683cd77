package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// compareDates makes the comparison of a date with a constant midnight one of two dates, which
// indexes and statistics can answer. Adding an interval to a date gives such a timestamp:
//
//	day < date '2026-01-01' + interval '1 month'   →   day < date '2026-02-01'
func (o *optimizer) compareDates(c plan.Scalar) plan.Scalar {
	call, ok := c.(*plan.Call)
	if !ok || len(call.Arguments) != 2 || !call.Function.IsOperator() ||
		!slices.Contains([]string{"=", "<>", "<", "<=", ">", ">="}, call.Function.Name) {
		return c
	}
	for side, argument := range call.Arguments {
		moment, ok := argument.(*plan.Constant)
		if !ok || moment.T.OID != types.TimestampOID || call.Arguments[1-side].Type().OID != types.DateOID {
			continue
		}
		day := o.castConstant(moment, types.Date)
		f, err := types.ResolveOperator(call.Function.Name, types.Date, types.Date)
		if midnight := o.castConstant(day, moment.T); err == nil && !midnight.Value.Null &&
			midnight.Value.I == moment.Value.I {
			dates := *call
			dates.Function, dates.Arguments = f, slices.Clone(call.Arguments)
			dates.Arguments[side] = day
			return &dates
		}
	}
	return c
}

// castConstant returns a constant as one of another type: NULL where it can't be.
func (o *optimizer) castConstant(k *plan.Constant, to *types.T) *plan.Constant {
	if cast, ok := types.FindCast(k.T, to, types.ExplicitCast); ok {
		if d, err := cast.Eval(o.logical.Types, k.Value); err == nil {
			return &plan.Constant{Value: d, T: to}
		}
	}
	return &plan.Constant{Value: types.DNull, T: to}
}
