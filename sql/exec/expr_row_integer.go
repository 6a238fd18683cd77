package exec

import (
	"math"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Loop counters and conditions make up most of the expressions in PL/pgSQL. A RowExpression therefore computes integer
// arithmetic and comparisons on plain numbers, which stay in registers, instead of on datums. That makes an arithmetic
// loop several times faster.

// integerFunc computes a node of an integer type or of the type boolean.
type integerFunc func(env *RowEnv, locals []types.Datum) (value int64, null bool, err error)

// An integerOperation reports false if its result may be wrong.
type integerOperation func(a, b int64) (result int64, ok bool)

// operationOf returns the operation that integerCall can use for a function, or nil.
func operationOf(f *types.Bound) integerOperation {
	switch {
	case len(f.Overload.Args) != 2 || !plan.IsInteger(f.Overload.Args[0]) || !plan.IsInteger(f.Overload.Args[1]):
		return nil
	case f.Compares != "":
		return integerComparisons[f.Compares]
	}
	return integerArithmetic[f.Meaning]
}

// integer compiles an expression whose value is in Datum.I.
func (c *rowCompiler) integer(e plan.Scalar) integerFunc {
	switch e := e.(type) {
	case *plan.Constant:
		value, null := e.Value.I, e.Value.Null
		return func(*RowEnv, []types.Datum) (int64, bool, error) { return value, null, nil }
	case *plan.Parameter:
		i := e.Index - 1
		return func(_ *RowEnv, locals []types.Datum) (int64, bool, error) { return locals[i].I, locals[i].Null, nil }
	case *plan.Cast:
		if widens(e.Cast.From, e.Cast.To) {
			return c.integer(e.Input)
		}
	case *plan.Call:
		if operation := operationOf(e.Function); operation != nil {
			return c.integerCall(e, operation)
		}
	}
	general, slot := c.compile(e), c.newLocal()
	return func(env *RowEnv, locals []types.Datum) (int64, bool, error) {
		d := &locals[slot]
		err := general(env, locals, d)
		return d.I, d.Null, err
	}
}

// integerCall compiles an operator. If the result may be out of range or undefined, it leaves the computation, and so
// the error, to the operator's own function.
func (c *rowCompiler) integerCall(e *plan.Call, compute integerOperation) integerFunc {
	left, right := c.integer(e.Arguments[0]), c.integer(e.Arguments[1])
	limit := int64(math.MaxInt64)
	if size := e.Function.Return.Size; size == 2 || size == 4 {
		limit = 1<<(8*size-1) - 1
	}
	return func(env *RowEnv, locals []types.Datum) (int64, bool, error) {
		a, leftNull, err := left(env, locals)
		if err != nil {
			return 0, false, err
		}
		b, rightNull, err := right(env, locals)
		if err != nil || leftNull || rightNull {
			return 0, true, err
		}
		if result, ok := compute(a, b); ok && result <= limit && result >= -limit {
			return result, false, nil
		}
		d, err := e.Function.Eval(env.Types, []types.Datum{types.Int(a), types.Int(b)})
		return d.I, false, err
	}
}

var integerArithmetic = map[types.Meaning]integerOperation{
	types.Add:      func(a, b int64) (int64, bool) { return a + b, a+b > a == (b > 0) },
	types.Subtract: func(a, b int64) (int64, bool) { return a - b, a-b < a == (b > 0) },
	types.Multiply: func(a, b int64) (int64, bool) { return a * b, a == int64(int32(a)) && b == int64(int32(b)) },
	types.Divide:   func(a, b int64) (int64, bool) { return a / max(b, 1), b > 0 },
	types.Modulo:   func(a, b int64) (int64, bool) { return a % max(b, 1), b > 0 },
}

var integerComparisons = map[types.Comparison]integerOperation{
	types.Equal:          func(a, b int64) (int64, bool) { return bit(a == b), true },
	types.NotEqual:       func(a, b int64) (int64, bool) { return bit(a != b), true },
	types.Less:           func(a, b int64) (int64, bool) { return bit(a < b), true },
	types.LessOrEqual:    func(a, b int64) (int64, bool) { return bit(a <= b), true },
	types.Greater:        func(a, b int64) (int64, bool) { return bit(a > b), true },
	types.GreaterOrEqual: func(a, b int64) (int64, bool) { return bit(a >= b), true },
}
