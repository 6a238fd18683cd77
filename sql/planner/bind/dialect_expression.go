package bind

import (
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file has the steps of binding an expression that depend on whether its node has LooseCoercion set.

// coerceComparison converts the operands of a comparison.
func (b *binder) coerceComparison(loose bool, left, right plan.Scalar) (_, _ plan.Scalar, _ error) {
	if !loose {
		return left, right, nil
	}
	return b.coercions().Comparands(left, right)
}

// coerceComparisons converts the operands of the comparisons of one value with each item of a list.
func (b *binder) coerceComparisons(left plan.Scalar, items []plan.Scalar) (l, r []plan.Scalar, err error) {
	l, r = make([]plan.Scalar, len(items)), make([]plan.Scalar, len(items))
	for i, item := range items {
		if l[i], r[i], err = b.coercions().Comparands(left, item); err != nil {
			return nil, nil, err
		}
	}
	return l, r, nil
}

// alternatives converts the branches of a construct to a common type.
func (b *binder) alternatives(loose bool, what string, list []plan.Scalar, at []parser.Position) (Choice, error) {
	if loose {
		return b.coercions().Choose(what, list, at)
	}
	list, t, err := b.unify(what, list, at)
	if err != nil {
		return Choice{}, err
	}
	unchanged := func(x plan.Scalar) (plan.Scalar, error) { return x, nil }
	return Choice{List: list, Type: t.WithDialect(nil), Finish: unchanged}, nil
}

// callArguments binds the arguments of a call and returns their positions.
func (b *binder) callArguments(s *scope, e *parser.Call) ([]plan.Scalar, []parser.Position, error) {
	values, at, err := b.scalars(s, e.Arguments)
	if err != nil || !e.LooseCoercion {
		return values, at, err
	}
	return values, at, b.coercions().Arguments(e, values)
}

// callResult finishes x, which is the result of a call.
func (b *binder) callResult(e *parser.Call, x plan.Scalar) (plan.Scalar, error) {
	if e.LooseCoercion {
		return b.coercions().Result(e, x)
	}
	if c, ok := x.(*plan.Call); ok && len(c.Arguments) > 0 && c.Arguments[0].Type().Dialect != nil {
		return b.coercions().Rebind(c)
	}
	return x, nil
}

// subqueryType returns the type of a scalar subquery from that of its column.
func (b *binder) subqueryType(column *types.T) *types.T {
	if column.Dialect == nil {
		return column
	}
	return b.coercions().SubqueryType(column)
}

// orderValue binds the expression of an ORDER BY item. In MySQL mode, ENUM and SET columns sort by their numeric
// values.
func (b *binder) orderValue(s *scope, o parser.OrderItem) (plan.Scalar, error) {
	v, err := b.scalar(s, o.Expression)
	if err != nil || !o.EnumOrder {
		return v, err
	}
	return b.coercions().MemberNumber(v)
}

// nullPropagatingExtremum makes GREATEST or LEAST return NULL if any argument is NULL, as in MySQL.
func (b *binder) nullPropagatingExtremum(e *plan.Extremum) (plan.Scalar, error) {
	shared, nulls := sharedOperands{b: b}, make([]plan.Scalar, len(e.Arguments))
	for i, a := range e.Arguments {
		b.chargeCopy(a)
		if plan.IsVolatile(a) { // Others are copied, so that the expression can match that of an index.
			e.Arguments[i] = shared.operand(a)
		}
		nulls[i] = b.fold(&plan.IsNull{Argument: e.Arguments[i]})
	}
	return shared.finish(b.fold(&plan.Case{
		Whens: []plan.When{
			{Condition: b.fold(&plan.Or{Arguments: nulls}), Result: &plan.Constant{Value: types.DNull, T: e.T}},
		},
		Else: e, T: e.T,
	}), nil)
}
