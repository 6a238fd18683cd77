package functions

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func defineEnums(d Definitions) {
	d.Scalar("enum_cmp(anyenum,anyenum)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(int64(types.Compare(types.Int8, a[0], a[1]))), nil
	})
	d.Scalar("enum_smaller(anyenum,anyenum)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(min(a[0].I, a[1].I)), nil
	})
	d.Scalar("enum_larger(anyenum,anyenum)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return types.Int(max(a[0].I, a[1].I)), nil
	})
	d.Bind("enum_first(anyenum)", func(args []*types.T, _ *types.T) types.EvalFunc { return enumEnd(args[0], false) })
	d.Bind("enum_last(anyenum)", func(args []*types.T, _ *types.T) types.EvalFunc { return enumEnd(args[0], true) })
	d.Bind("enum_range(anyenum)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(*types.Context, []types.Datum) (types.Datum, error) {
			return enumRange(args[0], types.DNull, types.DNull)
		}
	})
	d.Bind("enum_range(anyenum,anyenum)", func(args []*types.T, _ *types.T) types.EvalFunc {
		return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return enumRange(args[0], a[0], a[1])
		}
	})
	for aggregate, sign := range map[string]int{"min": -1, "max": 1} {
		d.Aggregate(aggregate+"(anyenum)", func(args []*types.T, _ *types.T) func() types.Accumulator {
			return func() types.Accumulator { return &extremum{t: args[0], sign: sign} }
		})
	}
}

func enumEnd(t *types.T, last bool) types.EvalFunc {
	return func(*types.Context, []types.Datum) (types.Datum, error) {
		labels := t.Enum.Labels
		if len(labels) == 0 {
			return types.DNull, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"enum %s contains no values", t.SQLName)
		}
		if last {
			return types.EnumValue(t, labels[len(labels)-1])
		}
		return types.EnumValue(t, labels[0])
	}
}

// enumRange returns the array of labels from low to high. A NULL bound means no limit.
func enumRange(t *types.T, low, high types.Datum) (types.Datum, error) {
	var elements []types.Datum
	for _, l := range t.Enum.Labels {
		if (low.Null || l.Rank >= low.I) && (high.Null || l.Rank <= high.I) {
			d, err := types.EnumValue(t, l)
			if err != nil {
				return d, err
			}
			elements = append(elements, d)
		}
	}
	return types.ArrayOf(types.NewArray(t, elements)), nil
}
