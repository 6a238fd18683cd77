package bind

import (
	"errors"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// fold evaluates one node whose operands have already been folded. If the evaluation fails, it leaves the node as it is
// and records the error, because the node may be in a branch that is later eliminated.
func (b *binder) fold(s plan.Scalar) plan.Scalar {
	if b.asWritten || b.keepsForm {
		return s
	}
	b.Poll()
	folded := b.foldNode(s)
	if k, ok := folded.(*plan.Constant); ok && folded != s {
		b.Charge(k.Value.Size())
	}
	if folded != s && dropsOperands(s, folded) {
		b.foldedAwayOperands = append(b.foldedAwayOperands, s)
	}
	return folded
}

// dropsOperands reports whether folding s may have dropped an operand that is not a constant.
func dropsOperands(s, folded plan.Scalar) bool {
	switch e := s.(type) {
	case *plan.Case, *plan.Coalesce:
		return true
	case *plan.Call:
		return !plan.AllConstant(e.Arguments)
	case *plan.And, *plan.Or:
		_, constant := folded.(*plan.Constant)
		return constant
	}
	return false
}

func (b *binder) foldNode(s plan.Scalar) plan.Scalar {
	switch e := s.(type) {
	case *plan.Call:
		return b.foldCall(e)
	case *plan.Cast:
		k, ok := e.Input.(*plan.Constant)
		if !ok {
			return s
		}
		immutable := e.Cast.Volatility == 'i' || e.Cast.Volatility == 0
		untyped := k.T.OID == types.UnknownOID && !k.Value.Null
		if !immutable || untyped {
			return s
		}
		env := *b.types
		env.Budget, env.Reservation = foldingBudget{}, nil
		d, err := e.Cast.Eval(&env, k.Value)
		if err != nil {
			if err != errTooLargeToFold {
				b.noteFoldError(s, err)
			}
			return s
		}
		b.noteOutputSettings(k.T, e.Cast.To)
		return &plan.Constant{Value: d, T: e.Cast.To, Position: k.Position}
	case *plan.And:
		return foldAnd(e)
	case *plan.Or:
		return foldOr(e)
	case *plan.Not:
		if k, ok := e.Argument.(*plan.Constant); ok {
			if k.Value.Null {
				return plan.NullBoolConstant()
			}
			return plan.BoolConstant(!k.Value.Bool())
		}
	case *plan.IsNull:
		if k, ok := e.Argument.(*plan.Constant); ok && k.T.Family != types.TupleFamily {
			return plan.BoolConstant(k.Value.Null != e.Negated)
		}
	case *plan.ArrayOf:
		return plan.FoldArray(e)
	case *plan.Coalesce:
		return withTypeOf(e, foldCoalesce(e))
	case *plan.Case:
		return withTypeOf(e, foldCase(e))
	}
	return s
}

// withTypeOf removes the type modifier or the domain of the only remaining alternative of s, if s does not have it.
func withTypeOf(s, alternative plan.Scalar) plan.Scalar {
	from, to := alternative.Type(), s.Type()
	if (from.Typmod == to.Typmod && from.Domain == to.Domain) || to.Typmod != -1 || to.Domain != 0 {
		return alternative
	}
	return relabel(alternative, to)
}

// relabel gives an expression a type that differs from its own only in its modifier, domain or collation.
func relabel(s plan.Scalar, to *types.T) plan.Scalar {
	if k, ok := s.(*plan.Constant); ok {
		return &plan.Constant{Value: k.Value, T: to, Position: k.Position}
	}
	cast, _ := types.FindCast(s.Type(), to, types.ImplicitCast)
	return &plan.Cast{Input: s, Cast: cast, Implicit: true}
}

func (b *binder) foldCall(e *plan.Call) plan.Scalar {
	f := e.Function
	if f.Kind != types.ScalarFunction || f.Volatility == 'v' || f.Volatility == 's' || f.Eval == nil {
		return e
	}
	if !f.CalledOnNull {
		for _, a := range e.Arguments {
			if k, ok := a.(*plan.Constant); ok && k.Value.Null {
				return &plan.Constant{Value: types.DNull, T: f.Return}
			}
		}
	}
	// The executor calls a function whose result could differ in a later execution, such as a user-defined one.
	if !plan.AllConstant(e.Arguments) || f.Routine != nil || plan.ConvertsFields(e) {
		return e
	}
	args := make([]types.Datum, len(e.Arguments))
	for i, a := range e.Arguments {
		args[i] = a.(*plan.Constant).Value
	}
	env := *b.types
	env.Warn = func(*pgerror.Error) error { return errWarns }
	env.Budget, env.Reservation = foldingBudget{}, nil
	d, err := f.Call(&env, args)
	if err != nil {
		if err != errWarns && err != errTooLargeToFold {
			b.noteFoldError(e, err)
		}
		return e
	}
	if d.Size() > types.SmallValueBytes {
		return e
	}
	if f.Return.OID == types.CstringOID && len(e.Arguments) == 1 {
		b.noteOutputSettings(e.Arguments[0].Type(), types.Text)
	}
	return &plan.Constant{Value: d, T: f.Return}
}

// noteOutputSettings records the session settings that can affect a constant-folded conversion to a string. For
// example, 0.1::float8::text depends on extra_float_digits although the cast is declared immutable. Without the record,
// a session with a different setting could reuse the cached plan.
func (b *binder) noteOutputSettings(from, to *types.T) {
	if from.Family == types.ArrayFamily && to.Family == types.ArrayFamily {
		from, to = from.Elem, to.Elem
	}
	if to.Category == 'S' && from.Category != 'S' && from.Family != types.IntFamily {
		b.dependOnSetting("extra_float_digits")
		b.dependOnSetting("bytea_output")
	}
}

// errWarns prevents the folding of a call that raises a warning, because every execution must raise it.
var errWarns = errors.New("the call has a warning")

// errTooLargeToFold stops the constant folding of a call that needs a lot of memory, such as repeat('x', 100000000).
// The executor evaluates the call instead and charges the memory to the session. A folded constant would stay in the
// plan cache, where its size is not accounted for.
var errTooLargeToFold = errors.New("the call needs too much memory to be folded")

// foldingBudget is a budget.Pool that refuses every large value.
type foldingBudget struct{}

func (foldingBudget) Grow(int64) error { return errTooLargeToFold }
func (foldingBudget) Shrink(int64)     {}

func (b *binder) noteFoldError(s plan.Scalar, err error) {
	if b.foldErrors == nil {
		b.foldErrors = map[plan.Scalar]error{}
	}
	b.foldErrors[s] = err
}

func foldAnd(e *plan.And) plan.Scalar {
	var rest []plan.Scalar
	for _, a := range e.Arguments {
		k, ok := a.(*plan.Constant)
		switch {
		case ok && !k.Value.Null && !k.Value.Bool():
			return plan.BoolConstant(false)
		case ok && !k.Value.Null:
		default:
			if inner, ok := a.(*plan.And); ok {
				rest = append(rest, inner.Arguments...)
			} else {
				rest = append(rest, a)
			}
		}
	}
	switch len(rest) {
	case 0:
		return plan.BoolConstant(true)
	case 1:
		return rest[0]
	}
	return &plan.And{Arguments: rest}
}

func foldOr(e *plan.Or) plan.Scalar {
	var rest []plan.Scalar
	for _, a := range e.Arguments {
		k, ok := a.(*plan.Constant)
		switch {
		case ok && !k.Value.Null && k.Value.Bool():
			return plan.BoolConstant(true)
		case ok && !k.Value.Null:
		default:
			if inner, ok := a.(*plan.Or); ok {
				rest = append(rest, inner.Arguments...)
			} else {
				rest = append(rest, a)
			}
		}
	}
	switch len(rest) {
	case 0:
		return plan.BoolConstant(false)
	case 1:
		return rest[0]
	}
	return &plan.Or{Arguments: rest}
}

func foldCoalesce(e *plan.Coalesce) plan.Scalar {
	var rest []plan.Scalar
	for _, a := range e.Arguments {
		k, ok := a.(*plan.Constant)
		if ok && k.Value.Null {
			continue
		}
		rest = append(rest, a)
		if ok {
			break
		}
	}
	switch len(rest) {
	case 0:
		return &plan.Constant{Value: types.DNull, T: e.T}
	case 1:
		return rest[0]
	case len(e.Arguments):
		return e
	}
	return &plan.Coalesce{Arguments: rest, T: e.T}
}

func foldCase(e *plan.Case) plan.Scalar {
	var whens []plan.When
	last := e.Else
	for _, w := range e.Whens {
		if plan.IsNeverTrue(w.Condition) {
			continue
		}
		if plan.IsTrue(w.Condition) {
			last = w.Result
			break
		}
		whens = append(whens, w)
	}
	if len(whens) == 0 {
		if last == nil {
			return &plan.Constant{Value: types.DNull, T: e.T}
		}
		return last
	}
	if len(whens) == len(e.Whens) {
		return e
	}
	return &plan.Case{Whens: whens, Else: last, T: e.T}
}
