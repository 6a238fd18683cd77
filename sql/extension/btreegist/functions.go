package btreegist

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/functions"
)

// defineDistances defines the functions behind the operators <-> of btree_gist, which return the absolute value of a
// difference.
func defineDistances(d functions.Definitions) {
	for name, t := range map[string]*types.T{
		"cash": types.Money, "date": types.Date, "float4": types.Float4, "float8": types.Float8, "int2": types.Int2,
		"int4": types.Int4, "int8": types.Int8, "interval": types.Interval, "oid": types.OIDType, "time": types.Time,
		"ts": types.Timestamp, "tstz": types.TimestampTZ,
	} {
		operand := t
		if t == types.OIDType {
			operand = types.Int8 // The type has no subtraction of its own.
		}
		operators := types.Operators("-")
		subtract := operators[slices.IndexFunc(operators, func(o *types.Overload) bool {
			return slices.Equal(o.Args, []*types.T{operand, operand})
		})].Eval
		d.Scalar(name+"_dist("+t.Name+","+t.Name+")", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			isTimestamp := t == types.Timestamp || t == types.TimestampTZ
			if isTimestamp && (isInfinite(a[0]) || isInfinite(a[1])) {
				return types.IntervalOf(datetime.Interval{Months: 1<<31 - 1, Days: 1<<31 - 1, Micros: 1<<63 - 1}), nil
			}
			if types.Compare(t, a[0], a[1]) < 0 {
				a = []types.Datum{a[1], a[0]}
			}
			distance, err := subtract(ctx, a)
			if t.Family == types.FloatFamily { // -0 equals 0, but their difference is -0.
				distance = types.Float(math.Abs(distance.Float()))
			}
			return distance, err
		})
	}
}

func isInfinite(timestamp types.Datum) bool {
	return timestamp.I == datetime.Infinity || timestamp.I == datetime.NegativeInfinity
}
