package mysqlbind

import (
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file implements MySQL's arithmetic: the types of results, and the scale with which decimals are displayed.

// unrounded removes the rounding for display from a decimal result, because MySQL computes with more digits than it
// shows.
func unrounded(x plan.Scalar) plan.Scalar {
	if c, ok := x.(*plan.Call); ok && c.Function.Name == rescale {
		return c.Arguments[0]
	}
	return x
}

// shownScale returns the number of fractional digits that a number is displayed with, and false if that is not fixed.
func shownScale(x plan.Scalar) (int, bool) {
	switch e := x.(type) {
	case *plan.Constant:
		if e.Value.Null {
			return 0, true
		}
		if e.T.Family == types.DecimalFamily {
			return min(max(int(-e.Value.Decimal().Exponent), 0), mysqltypes.MaxScale), true
		}
	case *plan.Cast:
		if e.Cast.To.Typmod < 0 && e.Cast.From.Family == types.IntFamily {
			return 0, true
		}
	}
	return mysqltypes.ScaleOf(x.Type())
}

// widestScale returns the largest shownScale in list.
func widestScale(list ...plan.Scalar) (widest int, known bool) {
	for _, x := range list {
		scale, ok := shownScale(x)
		if !ok {
			return 0, false
		}
		widest = max(widest, scale)
	}
	return widest, true
}

// withScale returns a decimal call with the given scale recorded in its result type.
func withScale(x plan.Scalar, scale int) plan.Scalar {
	c, ok := x.(*plan.Call)
	if !ok || c.Type().Family != types.DecimalFamily {
		return x
	}
	typed, f := *c, *c.Function
	f.Return, typed.Function = mysqltypes.DecimalOf(mysqltypes.MaxPrecision, scale), &f
	return &typed
}

// rescaled rounds a decimal to the scale with which it is displayed. The call is not folded, so that unrounded can
// remove it.
func (b *binder) rescaled(x plan.Scalar, scale int) (plan.Scalar, error) {
	if x.Type().Family != types.DecimalFamily {
		return x, nil
	}
	scale = min(scale, mysqltypes.MaxScale)
	if own, ok := shownScale(x); ok && own == scale && scale < mysqltypes.MaxScale {
		return x, nil
	}
	call, err := b.Call(rescale, x, integer(int64(scale)))
	return withScale(call, scale), err
}

// Arithmetic implements bind.Coercions.
func (b *binder) Arithmetic(operator string, left, right plan.Scalar, e *parser.Binary) (plan.Scalar, error) {
	result, err := b.arithmetic(operator, left, right, e.Position)
	if err != nil || left == nil || e.Signed {
		return result, err
	}
	return b.declareOperation(operator, result, left, right)
}

// arithmetic binds +, -, * or /. left is nil for a unary operator.
func (b *binder) arithmetic(operator string, left, right plan.Scalar, at parser.Position) (_ plan.Scalar, err error) {
	operands := []plan.Scalar{right}
	if left != nil {
		operands = []plan.Scalar{left, right}
	}
	scale, known := widestScale(operands...)
	leftScale, leftKnown := shownScale(operands[0])
	switch operator {
	case "*":
		rightScale, _ := shownScale(right)
		scale = leftScale + rightScale
	case "/":
		scale, known = leftScale+mysqltypes.DivisionIncrement, leftKnown
	}
	class, exact, err := b.convertOperands(operator, operands)
	if err != nil {
		return nil, err
	}
	var result plan.Scalar
	switch {
	case operator == "/" && !known && class == mysqltypes.Decimal:
		return b.callFolded(mysqltypes.Prefix+"quotient", operands...)
	case operator == "/":
		result, err = b.callFolded(mysqltypes.Prefix+"divide", operands...)
	case left == nil:
		result, err = b.Operator(operator, nil, operands[0], at)
	default:
		result, err = b.Operator(operator, operands[0], operands[1], at)
	}
	switch {
	case err != nil:
		return nil, err
	case !known || class != mysqltypes.Decimal:
		return b.Fold(result), nil
	case exact && operator != "/" && scale <= mysqltypes.MaxScale:
		return withScale(b.Fold(result), scale), nil
	}
	return b.rescaled(b.Fold(result), scale)
}

// convertOperands converts the operands of an arithmetic operator, in place, to a common type class: integer, decimal
// or double. The result exact is false if an operand has more fractional digits than MySQL displays for it, as the
// result of a division does.
func (b *binder) convertOperands(
	operator string, operands []plan.Scalar,
) (class mysqltypes.Class, exact bool, err error) {
	for _, x := range operands {
		if _, parameter := x.(*plan.Parameter); !bind.IsTypeless(x) {
			class = max(class, mysqltypes.NumberClass(x.Type()))
		} else if parameter && operator == "*" {
			// Treat an untyped parameter in a multiplication, as in price * ?, as a decimal, because clients often pass
			// a fraction there.
			class = max(class, mysqltypes.Decimal)
		}
	}
	if operator == "/" {
		class = max(class, mysqltypes.Decimal)
	}
	exact = true
	for i, x := range operands {
		exact = exact && unrounded(x) == x
		if operands[i], err = b.convert(unrounded(x), class); err != nil {
			return class, exact, err
		}
	}
	// MySQL computes with 64-bit integers and doubles. Casting the last operand to that type is enough to select an
	// operator with a 64-bit result.
	if last := len(operands) - 1; (class == mysqltypes.Integer && operands[0].Type().OID != types.Int8OID) ||
		operands[last].Type().OID == types.Float4OID {
		operands[last], err = b.Cast(operands[last], class.Type(), types.ExplicitCast, parser.NoPosition)
	}
	return class, exact, err
}
