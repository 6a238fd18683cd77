package opt

import (
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// collatedLikePrefix is like likePrefix for a call that satisfies isCollatedLike.
func collatedLikePrefix(x *plan.Call, own plan.ColumnSet) *constraint {
	column, isColumn := x.Arguments[0].(*plan.Variable)
	k, isConstant := x.Arguments[1].(*plan.Constant)
	if !isColumn || !isConstant || indexedColumn(column, own) == nil || !plan.IsText(column.T) || k.Value.Null ||
		mysqltypes.ClassOf(k.T) != mysqltypes.String || k.T.ExplicitCollation ||
		column.T.Collation.IsLinguistic() && column.T.Collation != types.Insensitive {
		return nil
	}
	low, high, ok := mysqltypes.LikeBounds(k.Value.S)
	if !ok {
		return nil
	}
	t := column.T.WithTypmod(-1)
	return &constraint{
		column: column.ID, low: &plan.Bound{Value: &plan.Constant{Value: types.String(low), T: t}, Inclusive: true},
		high: &plan.Bound{Value: &plan.Constant{Value: types.String(high), T: t}},
	}
}

// isCollatedLike reports whether x is MySQL's LIKE, which compares according to a collation and so may ignore case.
func isCollatedLike(x *plan.Call) bool {
	return len(x.Arguments) == 2 && x.Function.Meaning == types.DialectLike
}
