package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// hypotheticalSet returns the hypothetical-set aggregate with a name, such as rank(…) WITHIN GROUP, or nil if there is
// none.
func hypotheticalSet(name string) *types.Overload {
	overloads := types.Functions(name)
	if i := slices.IndexFunc(overloads, func(o *types.Overload) bool { return o.Hypothetical != nil }); i >= 0 {
		return overloads[i]
	}
	return nil
}

// matchHypothetical coerces each direct argument of a hypothetical-set aggregate and the corresponding ORDER BY
// expression to a common type, for example 1 and x in rank(1) WITHIN GROUP (ORDER BY x). values[:direct] are the direct
// arguments, and values[direct:] are the ORDER BY expressions.
func (b *binder) matchHypothetical(
	name string, e *parser.Call, values []plan.Scalar, direct int, at []parser.Position,
) error {
	if direct != len(values)-direct {
		return b.fail(e.Position, pgerror.UndefinedFunction, "function %s(%s) does not exist", name,
			types.ArgumentList(typesOfScalars(values), nil)).
			WithHint(
				"To use the hypothetical-set aggregate %s, the number of hypothetical direct arguments (here %d) "+
					"must match the number of ordering columns (here %d).",
				name, direct, len(values)-direct,
			)
	}
	for i := range direct {
		t, err := types.UnifyTypes("WITHIN GROUP", []*types.T{values[direct+i].Type(), values[i].Type()})
		if err != nil {
			return b.positioned(err, at[i])
		}
		for _, n := range []int{i, direct + i} {
			if values[n], err = b.mustCoerce(values[n], t.WithTypmod(-1), types.ImplicitCast, at[n]); err != nil {
				return err
			}
		}
	}
	return nil
}

// accumulatingHypothetical returns a copy of a hypothetical-set aggregate whose accumulators use the given sort order.
func accumulatingHypothetical(bound *types.Bound, direct int, order []sortKey) *types.Bound {
	if bound.Hypothetical == nil {
		return bound
	}
	directions := make([]types.Direction, len(order))
	for i, k := range order {
		directions[i] = types.Direction{Descending: k.descending, NullsFirst: k.nullsFirst}
	}
	own := *bound
	own.NewAccumulator = bound.Hypothetical(bound.Args[:direct], directions)
	return &own
}
