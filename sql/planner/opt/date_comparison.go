package opt

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// compareDates rewrites a comparison of a date with a constant timestamp at midnight as a comparison of two dates,
// which can use indexes and statistics. Such a timestamp results from adding an interval to a date:
//
//	day < date '2026-01-01' + interval '1 month'   →   day < date '2026-02-01'
func (o *optimizer) compareDates(c plan.Scalar) plan.Scalar {
	call, ok := c.(*plan.Call)
	if !ok || call.Function.Comparison() == "" {
		return c
	}
	for side, argument := range call.Arguments {
		timestamp, ok := argument.(*plan.Constant)
		if !ok || timestamp.T.OID != types.TimestampOID || call.Arguments[1-side].Type().OID != types.DateOID {
			continue
		}
		day := o.castConstant(timestamp, types.Date)
		f, err := types.ResolveOperator(string(call.Function.Compares), types.Date, types.Date)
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

var inclusiveComparisons = map[types.Comparison]types.Comparison{
	types.Equal: types.Equal, types.Less: types.LessOrEqual, types.LessOrEqual: types.LessOrEqual,
	types.Greater: types.GreaterOrEqual, types.GreaterOrEqual: types.GreaterOrEqual,
}

// withKeyType turns a comparison of a date or timestamp column with a value of another of these types into a weaker
// condition within the column's type, which can select spans and partitions. For example, day < now() becomes
// day <= now()::date.
func (o *optimizer) withKeyType(c plan.Scalar, own plan.ColumnSet) plan.Scalar {
	isTime := func(s plan.Scalar) bool {
		return slices.Contains([]types.OID{types.DateOID, types.TimestampOID, types.TimestampTZOID}, s.Type().OID)
	}
	switch x := c.(type) {
	case *plan.And, *plan.Or:
		return plan.MapChildren(c, func(s plan.Scalar) plan.Scalar { return o.withKeyType(s, own) }, nil)
	case *plan.Call:
		weaker := inclusiveComparisons[x.Function.Comparison()]
		if weaker == "" || !isTime(x.Arguments[0]) || !isTime(x.Arguments[1]) ||
			x.Arguments[0].Type().OID == x.Arguments[1].Type().OID {
			return c
		}
		for side, operator := range []types.Comparison{weaker, weaker.Commuted()} {
			if value := x.Arguments[1-side]; o.usableValue(value, own) {
				return o.compareInKeyType(x.Arguments[side], string(operator), value)
			}
		}
	}
	return c
}

// compareInKeyType returns a condition within the type of key that follows from "key operator value". The operator is
// =, <= or >=.
func (o *optimizer) compareInKeyType(key plan.Scalar, operator string, value plan.Scalar) plan.Scalar {
	apply := func(operator string, left, right plan.Scalar) plan.Scalar {
		call, err := o.binder.Operator(operator, left, right)
		o.Check(err)
		return call
	}
	convert := func(s plan.Scalar, to *types.T) plan.Scalar {
		if s.Type().OID == to.OID {
			return s
		}
		cast, _ := types.FindCast(s.Type(), to.WithTypmod(-1), types.ExplicitCast)
		return o.binder.Fold(&plan.Cast{Input: s, Cast: cast})
	}
	converted := convert(value, key.Type())
	if value.Type().OID != types.TimestampTZOID || operator == "<=" {
		return apply(operator, key, converted)
	}
	// A local time that a change of clocks skips or repeats is read with the smaller of the two offsets, so it can
	// stand for a later instant than the local times after it. The lower bound therefore uses the smallest offset
	// within a day, which is the largest change that a zone has made.
	day := &plan.Constant{Value: types.IntervalOf(datetime.Interval{Micros: 24 * 3600e6}), T: types.Interval}
	local := &plan.Extremum{Least: true, T: types.Timestamp, Arguments: []plan.Scalar{
		convert(value, types.Timestamp),
		apply("+", convert(apply("-", value, day), types.Timestamp), day),
		apply("-", convert(apply("+", value, day), types.Timestamp), day),
	}}
	low := apply(">=", key, convert(local, key.Type()))
	if operator == ">=" {
		return low
	}
	return &plan.And{Arguments: []plan.Scalar{low, apply("<=", key, converted)}}
}

// constrainInKeyType returns the constraint for a result of withKeyType, which is one comparison or a pair of bounds.
func (o *optimizer) constrainInKeyType(weaker plan.Scalar, own plan.ColumnSet) *constraint {
	all := &constraint{}
	for _, comparison := range plan.Conjuncts(weaker, nil) {
		c := o.constrain(comparison, own)
		if c == nil {
			return nil
		}
		if c.equal != nil { // Unlike a key, a bound can be outside the range of the column's type.
			bound := &plan.Bound{Value: c.equal[0], Inclusive: true}
			c.low, c.high = bound, bound
		}
		all.column = c.column
		all.low, all.high = cmp.Or(c.low, all.low), cmp.Or(c.high, all.high)
	}
	for _, b := range []*plan.Bound{all.low, all.high} {
		if b != nil {
			b.Optional = true
		}
	}
	return all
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
