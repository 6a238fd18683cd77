package plan

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// Unexpired returns the condition that hides the expired rows of a table with row TTL. column is the TTL column.
//
// The condition is (column <= ttl_cutoff(ttl)) IS NOT TRUE. That form passes NULLs, and does not tempt the optimizer to
// read all live rows through an index on the column.
func Unexpired(t *catalog.Table, column Scalar) (Scalar, error) {
	e := t.Expiry()
	atMost, err := types.ResolveOperator("<=", types.TimestampTZ, types.TimestampTZ)
	if err != nil {
		return nil, err
	}
	// The argument serves EXPLAIN, and the comparison of conditions.
	ttl := &Constant{Value: types.IntervalOf(datetime.Interval{Micros: e.TTL.Microseconds()}), T: types.Interval}
	f := types.Overload{
		Name: "ttl_cutoff", Volatility: 's', Return: types.TimestampTZ, Meaning: types.ExpiryCutoff,
		Traits: types.FixedInStatement,
	}
	cutoff := DeclaredCall(f, []Scalar{ttl},
		func(ctx *types.Context, _ []types.Datum) (types.Datum, error) {
			if t.Past != nil {
				return types.Int(e.Cutoff(datetime.TimestampOf(ctx.Clock.TimeOf(t.Past.At)))), nil
			}
			return types.Int(e.Cutoff(ctx.ExpiryTime)), nil
		})
	expired := &Call{Function: atMost, Arguments: []Scalar{column, cutoff}, Operator: "<="}
	return &IsTruth{Argument: expired, Value: True, Negated: true}, nil
}

// IsUnexpired reports whether a condition is a result of Unexpired.
func IsUnexpired(condition Scalar) bool {
	test, ok := condition.(*IsTruth)
	if !ok {
		return false
	}
	expired, ok := test.Argument.(*Call)
	if !ok || len(expired.Arguments) != 2 {
		return false
	}
	cutoff, ok := expired.Arguments[1].(*Call)
	return ok && cutoff.Function.Meaning == types.ExpiryCutoff
}
