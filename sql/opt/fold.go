package opt

import (
	"errors"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// ConstantFold evaluates what in s depends on nothing but constants. It returns s itself if that exceeds a limit.
func ConstantFold(c *Context, s Scalar) Scalar {
	folded, err := withBinder(c, func(b *binder) (Scalar, error) {
		var all func(Scalar) Scalar
		all = func(x Scalar) Scalar {
			return b.fold(mapChildren(x, all, func(n Node) Node { return n }))
		}
		return all(s), nil
	})
	if err != nil {
		return s
	}
	return folded
}

func allConstant(list []Scalar) bool {
	for _, s := range list {
		if _, ok := s.(*Constant); !ok {
			return false
		}
	}
	return true
}

// fold evaluates one node whose children are folded already. What fails is left as
// it is, and noted: it may be part of a branch that falls away.
func (b *binder) fold(s Scalar) Scalar {
	if b.keep {
		return s
	}
	b.poll()
	folded := b.foldNode(s)
	if k, ok := folded.(*Constant); ok && folded != s {
		b.charge(k.Value.Size())
	}
	if folded != s && dropsOperands(s, folded) {
		b.discarded = append(b.discarded, s)
	}
	return folded
}

// dropsOperands reports whether folding s may have dropped an operand that is not a constant.
func dropsOperands(s, folded Scalar) bool {
	switch e := s.(type) {
	case *Case, *Coalesce:
		return true
	case *Call:
		return !allConstant(e.Arguments)
	case *And, *Or:
		_, constant := folded.(*Constant)
		return constant
	}
	return false
}

func (b *binder) foldNode(s Scalar) Scalar {
	switch e := s.(type) {
	case *Call:
		return b.foldCall(e)
	case *Cast:
		k, ok := e.Input.(*Constant)
		if !ok || e.Cast.Volatility != 'i' && e.Cast.Volatility != 0 || k.T.OID == types.UnknownOID && !k.Value.Null {
			return s
		}
		env := *b.types
		env.Budget, env.Reservation = foldingBudget{}, nil
		d, err := e.Cast.Eval(&env, k.Value)
		if err != nil {
			if err != errTooLargeToFold {
				b.noteFailure(s, err)
			}
			return s
		}
		b.noteOutputSettings(k.T, e.Cast.To)
		return &Constant{Value: d, T: e.Cast.To, Position: k.Position}
	case *And:
		return foldAnd(e)
	case *Or:
		return foldOr(e)
	case *Not:
		if k, ok := e.Argument.(*Constant); ok {
			if k.Value.Null {
				return nullBoolean()
			}
			return boolean(!k.Value.Bool())
		}
	case *IsNull:
		if k, ok := e.Argument.(*Constant); ok && k.T.Family != types.TupleFamily {
			return boolean(k.Value.Null != e.Negated)
		}
	case *ArrayOf:
		return foldArray(e)
	case *Coalesce:
		return foldCoalesce(e)
	case *Case:
		return foldCase(e)
	}
	return s
}

func boolean(v bool) Scalar { return &Constant{Value: types.Bool(v), T: types.Boolean} }

func nullBoolean() Scalar { return &Constant{Value: types.DNull, T: types.Boolean} }

func (b *binder) foldCall(e *Call) Scalar {
	f := e.Function
	if f.Kind != types.ScalarFunction || f.Volatility == 'v' || f.Volatility == 's' || f.Eval == nil {
		return e
	}
	if !f.CalledOnNull {
		for _, a := range e.Arguments {
			if k, ok := a.(*Constant); ok && k.Value.Null {
				return &Constant{Value: types.DNull, T: f.Return}
			}
		}
	}
	if !allConstant(e.Arguments) {
		return e
	}
	args := make([]types.Datum, len(e.Arguments))
	for i, a := range e.Arguments {
		args[i] = a.(*Constant).Value
	}
	env := *b.types
	env.Warn = func(*pgerror.Error) error { return errWarns }
	env.Budget, env.Reservation = foldingBudget{}, nil
	d, err := f.Call(&env, args)
	if err != nil {
		if err != errWarns && err != errTooLargeToFold {
			b.noteFailure(e, err)
		}
		return e
	}
	if d.Size() > types.SmallValueBytes {
		return e
	}
	if f.Return.OID == types.CstringOID && len(e.Arguments) == 1 {
		b.noteOutputSettings(e.Arguments[0].Type(), types.Text)
	}
	return &Constant{Value: d, T: f.Return}
}

// noteOutputSettings records the setting on which a folded conversion depends although it is declared immutable,
// because sessions share plans.
func (b *binder) noteOutputSettings(from, to *types.T) {
	if from.Family == types.ArrayFamily && to.Family == types.ArrayFamily {
		from, to = from.Elem, to.Elem
	}
	switch {
	case to.Category != 'S':
	case from.Family == types.FloatFamily, from.Category == 'G':
		b.sensitive("extra_float_digits")
	case from.OID == types.ByteaOID:
		b.sensitive("bytea_output")
	}
}

// errWarns keeps a call from being folded that has something to say each time that it runs.
var errWarns = errors.New("the call has a warning")

// errTooLargeToFold leaves a call that needs much memory to the executor, which charges it to the session. A constant
// would stay in the plan cache, where its size is not accounted for.
var errTooLargeToFold = errors.New("the call needs too much memory to be folded")

// foldingBudget is a types.Budget that refuses every large value.
type foldingBudget struct{}

func (foldingBudget) Grow(int64) error { return errTooLargeToFold }
func (foldingBudget) Shrink(int64)     {}

func (b *binder) noteFailure(s Scalar, err error) {
	if b.failures == nil {
		b.failures = map[Scalar]error{}
	}
	b.failures[s] = err
}

// failureIn returns the error of the first expression of constants that failed while
// the statement was bound and is still in the tree. It is the statement's, even if
// no row would come to it: PostgreSQL's planner works constants out as well.
func failureIn(n Node, failures map[Scalar]error) (err error) {
	if len(failures) == 0 {
		return nil
	}
	var visit func(Scalar)
	visit = func(s Scalar) {
		if err == nil {
			err = failures[s]
		}
		scalarChildren(s, visit)
	}
	nodeScalars(n, visit)
	for _, in := range n.Inputs() {
		if err == nil {
			err = failureIn(in, failures)
		}
	}
	return err
}

// openConstants appends what fold would have worked out if it had known the open
// literals.
func openConstants(n Node, found []Scalar) []Scalar {
	var visit func(Scalar)
	visit = func(s Scalar) {
		switch e := s.(type) {
		case *Case, *Coalesce, *Subquery, *Let:
			return // they may not come to their parts
		case *Cast:
			if !e.Cast.Relabel && e.Cast.Volatility != 's' && e.Cast.Volatility != 'v' && isOpen(e.Input) {
				found = append(found, s)
				return
			}
		case *Call:
			if e.Function.Volatility == 'i' && isOpen(s) {
				found = append(found, s)
				return
			}
		}
		scalarChildren(s, visit)
	}
	nodeScalars(n, visit)
	for _, in := range n.Inputs() {
		found = openConstants(in, found)
	}
	return found
}

// isOpen reports whether s is made of constants and at least one open literal.
func isOpen(s Scalar) bool {
	open := anyScalar(s, func(x Scalar) bool { _, ok := x.(*Parameter); return ok })
	return open && isConstant(s) && !HasSubquery(s)
}

func foldAnd(e *And) Scalar {
	var rest []Scalar
	for _, a := range e.Arguments {
		k, ok := a.(*Constant)
		switch {
		case ok && !k.Value.Null && !k.Value.Bool():
			return boolean(false)
		case ok && !k.Value.Null:
		default:
			if inner, ok := a.(*And); ok {
				rest = append(rest, inner.Arguments...)
			} else {
				rest = append(rest, a)
			}
		}
	}
	switch len(rest) {
	case 0:
		return boolean(true)
	case 1:
		return rest[0]
	}
	return &And{Arguments: rest}
}

func foldOr(e *Or) Scalar {
	var rest []Scalar
	for _, a := range e.Arguments {
		k, ok := a.(*Constant)
		switch {
		case ok && !k.Value.Null && k.Value.Bool():
			return boolean(true)
		case ok && !k.Value.Null:
		default:
			if inner, ok := a.(*Or); ok {
				rest = append(rest, inner.Arguments...)
			} else {
				rest = append(rest, a)
			}
		}
	}
	switch len(rest) {
	case 0:
		return boolean(false)
	case 1:
		return rest[0]
	}
	return &Or{Arguments: rest}
}

// foldArray makes ARRAY[…] of constants a constant.
func foldArray(e *ArrayOf) Scalar {
	if e.Nested || !allConstant(e.Elements) || e.T.Elem == nil || e.T.IsVector() {
		return e
	}
	elements := make([]types.Datum, len(e.Elements))
	for i, x := range e.Elements {
		elements[i] = x.(*Constant).Value
	}
	return &Constant{Value: types.ArrayOf(types.NewArray(e.T.Elem, elements)), T: e.T}
}

func foldCoalesce(e *Coalesce) Scalar {
	var rest []Scalar
	for _, a := range e.Arguments {
		k, ok := a.(*Constant)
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
		return &Constant{Value: types.DNull, T: e.T}
	case 1:
		return rest[0]
	case len(e.Arguments):
		return e
	}
	return &Coalesce{Arguments: rest, T: e.T}
}

func foldCase(e *Case) Scalar {
	var whens []When
	last := e.Else
	for _, w := range e.Whens {
		if isNeverTrue(w.Condition) {
			continue
		}
		if isTrue(w.Condition) {
			last = w.Result
			break
		}
		whens = append(whens, w)
	}
	if len(whens) == 0 {
		if last == nil {
			return &Constant{Value: types.DNull, T: e.T}
		}
		return last
	}
	if len(whens) == len(e.Whens) {
		return e
	}
	return &Case{Whens: whens, Else: last, T: e.T}
}
