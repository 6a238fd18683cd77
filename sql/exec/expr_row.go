package exec

import (
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// RowExpression evaluates an expression over parameters for a single row, without vectors or a query. PL/pgSQL spends
// most of its time in such expressions, where starting a query would cost many times more than the computation.
//
// A RowExpression has no state of its own, so a function that it calls can evaluate the same expression recursively.
type RowExpression struct {
	eval rowFunc
	// Locals is the number of values that Eval needs: the parameters, followed by intermediate values.
	Locals int
}

// rowFunc computes one node of a RowExpression into out, which it may also use for intermediate values.
type rowFunc func(env *RowEnv, locals []types.Datum, out *types.Datum) error

// RowEnv is the environment in which a session evaluates RowExpressions. It is not safe for concurrent use.
type RowEnv struct {
	Types *types.Context
	// stack holds the arguments of the calls in progress, up to the index top.
	stack []types.Datum
	top   int
}

// Push returns space for n values, which stays valid until it is passed to Pop. Calls of Push and Pop must nest.
func (e *RowEnv) Push(n int) []types.Datum {
	if e.top+n > len(e.stack) {
		// The values below top need not be copied, because their users hold slices of the old array.
		e.stack = make([]types.Datum, 2*(e.top+n))
	}
	e.top += n
	return e.stack[e.top-n : e.top : e.top]
}

// Pop releases the space that the last Push returned.
func (e *RowEnv) Pop(values []types.Datum) {
	if invariants.Enabled && len(values) > e.top {
		invariants.Violated("%d values are popped from a stack of %d", len(values), e.top)
	}
	for i := range values {
		values[i].S, values[i].Ref = "", nil
	}
	e.top -= len(values)
}

// Height returns the number of values that have been pushed and not popped.
func (e *RowEnv) Height() int { return e.top }

// BytesAbove estimates the memory of the values that have been pushed since the stack had the given height.
func (e *RowEnv) BytesAbove(height int) (bytes int64) {
	for i := height; i < e.top; i++ {
		bytes += e.stack[i].Size()
	}
	return bytes
}

// Eval computes the expression into result. locals must have the length Locals, and begin with the values of the
// parameters.
func (x *RowExpression) Eval(env *RowEnv, locals []types.Datum, result *types.Datum) error {
	if invariants.Enabled && len(locals) != x.Locals {
		invariants.Violated("an expression with %d local values is given %d", x.Locals, len(locals))
	}
	return x.eval(env, locals, result)
}

// maxRowExpressionHeight bounds the stack that a RowExpression uses, which adds up in recursive routines.
const maxRowExpressionHeight = 64

// NewRowExpression compiles an expression with the given number of parameters. It returns nil if the expression is of a
// kind that only a query can evaluate.
func NewRowExpression(e plan.Scalar, parameters int) *RowExpression {
	if plan.HeightOf(e) > maxRowExpressionHeight {
		return nil
	}
	c := &rowCompiler{locals: parameters, columns: map[plan.ColumnID]int{}}
	eval := c.compile(e)
	if c.err != nil {
		return nil
	}
	return &RowExpression{eval: eval, Locals: c.locals}
}

// rowCompiler translates an expression into closures.
type rowCompiler struct {
	locals int
	// columns maps the columns that Let and DomainValue define to their indexes in the locals.
	columns map[plan.ColumnID]int
	err     error
}

func (c *rowCompiler) compile(e plan.Scalar) rowFunc {
	switch e := e.(type) {
	case *plan.Constant:
		return func(_ *RowEnv, _ []types.Datum, out *types.Datum) error {
			out.Set(&e.Value)
			return nil
		}
	case *plan.Parameter:
		return localValue(e.Index - 1)
	case *plan.Variable:
		if i, ok := c.columns[e.ID]; ok {
			return localValue(i)
		}
	case *plan.Call:
		if operation := operationOf(e.Function); operation != nil {
			compute := c.integerCall(e, operation)
			return func(env *RowEnv, locals []types.Datum, out *types.Datum) (err error) {
				out.S, out.Ref = "", nil
				out.I, out.Null, err = compute(env, locals)
				return err
			}
		}
		return c.call(e.Function.Eval, !e.Function.CalledOnNull, e.Arguments...)
	case *plan.Cast:
		return c.unary(e.Input, e.Cast.Eval)
	case *plan.And:
		return c.logic(e.Arguments, false)
	case *plan.Or:
		return c.logic(e.Arguments, true)
	case *plan.Not:
		return c.unary(e.Argument, func(_ *types.Context, d types.Datum) (types.Datum, error) {
			return types.Datum{I: bit(d.I == 0), Null: d.Null}, nil
		})
	case *plan.IsNull:
		return c.isNull(e)
	case *plan.IsTruth:
		return c.isTruth(e)
	case *plan.Distinct:
		return c.call(distinctValues(e), false, e.Left, e.Right)
	case *plan.NullIf:
		return c.call(nullIfEqual(e), false, e.Left, e.Right)
	case *plan.Let:
		return c.let(e.ID, e.Value, func() rowFunc { return c.compile(e.Body) })
	case *plan.Case:
		return c.caseOf(e)
	case *plan.Coalesce:
		return c.coalesce(e)
	case *plan.Extremum:
		return c.call(extremeValue(e), false, e.Arguments...)
	case *plan.InList:
		return c.call(inValues(e), false, slices.Concat([]plan.Scalar{e.Left}, e.Items)...)
	case *plan.AnyAll:
		return c.call(anyAllValues(e), false, e.Left, e.Array)
	case *plan.ArrayOf:
		return c.call(arrayOf(e), false, e.Elements...)
	case *plan.RowOf:
		return c.call(rowOf(e), false, e.Fields...)
	case *plan.Field:
		return c.call(fieldOf(e), false, e.Row)
	case *plan.Subscript:
		arguments, compute := subscriptOf(e)
		return c.call(compute, true, arguments...)
	case *plan.DomainValue:
		if e.Elements == nil && !slices.ContainsFunc(e.Fields, func(f plan.Scalar) bool { return f != nil }) {
			return c.let(plan.DomainColumn, e.Input, func() rowFunc { return c.domainChecks(e) })
		}
	}
	c.err = errors.ErrUnsupported
	return nil
}

func localValue(i int) rowFunc {
	return func(_ *RowEnv, locals []types.Datum, out *types.Datum) error {
		out.Set(&locals[i])
		return nil
	}
}

// newLocal returns the index of a new local.
func (c *rowCompiler) newLocal() int {
	c.locals++
	return c.locals - 1
}

func (c *rowCompiler) compileAll(list []plan.Scalar) []rowFunc {
	compiled := make([]rowFunc, len(list))
	for i, e := range list {
		compiled[i] = c.compile(e)
	}
	return compiled
}

// call evaluates all arguments and passes them to compute. If strict is set, a NULL argument makes the result NULL.
func (c *rowCompiler) call(compute types.EvalFunc, strict bool, arguments ...plan.Scalar) rowFunc {
	compiled := c.compileAll(arguments)
	return func(env *RowEnv, locals []types.Datum, out *types.Datum) (err error) {
		values, null := env.Push(len(compiled)), false
		for i := 0; i < len(compiled) && err == nil; i++ {
			err = compiled[i](env, locals, &values[i])
			null = null || values[i].Null
		}
		if err != nil || (null && strict) {
			out.Set(&types.DNull)
		} else {
			env.Types.Call = types.Call{First: true, Rows: 1}
			*out, err = compute(env.Types, values)
		}
		env.Pop(values)
		return err
	}
}

func (c *rowCompiler) unary(e plan.Scalar, compute func(*types.Context, types.Datum) (types.Datum, error)) rowFunc {
	argument := c.compile(e)
	return func(env *RowEnv, locals []types.Datum, out *types.Datum) (err error) {
		if err = argument(env, locals, out); err == nil {
			*out, err = compute(env.Types, *out)
		}
		return err
	}
}

// logic compiles AND or OR. Evaluation stops at the first argument that has the value decisive.
func (c *rowCompiler) logic(arguments []plan.Scalar, decisive bool) rowFunc {
	compiled := c.compileAll(arguments)
	return func(env *RowEnv, locals []types.Datum, out *types.Datum) error {
		null := false
		for _, argument := range compiled {
			if err := argument(env, locals, out); err != nil || (!out.Null && out.I != 0 == decisive) {
				return err
			}
			null = null || out.Null
		}
		out.I, out.Null = bit(!decisive), null
		return nil
	}
}

func (c *rowCompiler) isNull(e *plan.IsNull) rowFunc {
	isRow := e.Argument.Type().Family == types.TupleFamily
	return c.unary(e.Argument, func(_ *types.Context, d types.Datum) (types.Datum, error) {
		if isRow && !d.Null {
			return types.Bool(tupleNulls(d.Tuple(), !e.Negated)), nil
		}
		return types.Bool(d.Null != e.Negated), nil
	})
}

func (c *rowCompiler) isTruth(e *plan.IsTruth) rowFunc {
	return c.unary(e.Argument, func(_ *types.Context, d types.Datum) (types.Datum, error) {
		truth := plan.Truth(d.I)
		if d.Null {
			truth = plan.Unknown
		}
		return types.Bool((truth == e.Value) != e.Negated), nil
	})
}

// let stores a value in a new local, to which the expression that body compiles refers as the column id.
func (c *rowCompiler) let(id plan.ColumnID, value plan.Scalar, body func() rowFunc) rowFunc {
	compute, slot := c.compile(value), c.newLocal()
	outer, shadows := c.columns[id]
	c.columns[id] = slot
	rest := body()
	if delete(c.columns, id); shadows {
		c.columns[id] = outer
	}
	return func(env *RowEnv, locals []types.Datum, out *types.Datum) error {
		if err := compute(env, locals, &locals[slot]); err != nil {
			return err
		}
		return rest(env, locals, out)
	}
}

func (c *rowCompiler) caseOf(e *plan.Case) rowFunc {
	conditions, results := make([]rowFunc, len(e.Whens)), make([]rowFunc, len(e.Whens))
	for i, w := range e.Whens {
		conditions[i], results[i] = c.compile(w.Condition), c.compile(w.Result)
	}
	last := e.Else
	if last == nil {
		last = &plan.Constant{Value: types.DNull, T: e.T}
	}
	otherwise := c.compile(last)
	return func(env *RowEnv, locals []types.Datum, out *types.Datum) error {
		for i, condition := range conditions {
			if err := condition(env, locals, out); err != nil {
				return err
			}
			if !out.Null && out.I != 0 {
				return results[i](env, locals, out)
			}
		}
		return otherwise(env, locals, out)
	}
}

func (c *rowCompiler) coalesce(e *plan.Coalesce) rowFunc {
	compiled := c.compileAll(e.Arguments)
	return func(env *RowEnv, locals []types.Datum, out *types.Datum) error {
		for _, argument := range compiled {
			if err := argument(env, locals, out); err != nil || !out.Null {
				return err
			}
		}
		return nil
	}
}

// domainChecks compiles the constraints of a domain over the column plan.DomainColumn, whose value it returns.
func (c *rowCompiler) domainChecks(e *plan.DomainValue) rowFunc {
	slot, checks := c.columns[plan.DomainColumn], make([]rowFunc, len(e.Checks))
	for i, k := range e.Checks {
		checks[i] = c.compile(k.Expr)
	}
	return func(env *RowEnv, locals []types.Datum, out *types.Datum) error {
		if e.NotNull && locals[slot].Null {
			return errNullInDomain(e.T)
		}
		for i, check := range checks {
			if err := check(env, locals, out); err != nil {
				return err
			}
			if !out.Null && out.I == 0 {
				return errDomainCheck(e.T, e.Checks[i].Name)
			}
		}
		out.Set(&locals[slot])
		return nil
	}
}

func distinctValues(e *plan.Distinct) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].Null || a[1].Null {
			return types.Bool((a[0].Null != a[1].Null) != e.Negated), nil
		}
		equal, err := e.Equal.Eval(ctx, a)
		return types.Bool(!equal.Bool() != e.Negated), err
	}
}

func nullIfEqual(e *plan.NullIf) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		equal, err := e.Equal.Call(ctx, a)
		if err != nil || (!equal.Null && equal.Bool()) {
			return types.DNull, err
		}
		return a[0], nil
	}
}

func extremeValue(e *plan.Extremum) types.EvalFunc {
	return func(c *types.Context, a []types.Datum) (types.Datum, error) {
		best := types.DNull
		for _, d := range a {
			if d.Null {
				continue
			}
			if best.Null {
				best = d
				continue
			}
			order, err := c.Compare(e.T, d, best)
			if err != nil {
				return types.DNull, err
			}
			if order != 0 && order < 0 == e.Least {
				best = d
			}
		}
		return best, nil
	}
}

func inValues(e *plan.InList) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		// The first two arguments serve as scratch space for the operands of each comparison. The first item is
		// already in its place.
		found, err := compareWithEach(ctx, e.Equal, false, a[:2], a[0], a[1:])
		return types.Datum{I: bit(found.Bool() != e.Negated), Null: found.Null}, err
	}
}

func anyAllValues(e *plan.AnyAll) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if a[1].Null {
			return types.DNull, nil
		}
		return compareWithEach(ctx, e.Operator, e.All, a, a[0], a[1].Array().Elems)
	}
}
