package opt

import (
	"math"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// sameOrder reports whether values of two types can be compared with each other without conversion.
func sameOrder(a, b *types.T) bool {
	both := func(is func(*types.T) bool) bool { return is(a) && is(b) }
	isNetwork := func(t *types.T) bool { return t.OID == types.InetOID || t.OID == types.CidrOID }
	return a.OID == b.OID || both(plan.IsText) || both(plan.IsInteger) || both(isNetwork)
}

// predictedValue returns the value that an expression will probably have during execution, and false if that cannot be
// predicted.
func (o *optimizer) predictedValue(s plan.Scalar) (*plan.Constant, bool) {
	if k, ok := s.(*plan.Constant); ok {
		return k, true
	}
	if plan.AnyScalar(s, func(x plan.Scalar) bool {
		switch x.(type) {
		case *plan.Variable, *plan.Subquery:
			return true
		}
		return false
	}) {
		return nil, false
	}
	if hasParameter(s) {
		d, ok := valueOf(s).evaluate(o.logical.Types, o.options.Values)
		return &plan.Constant{Value: d, T: s.Type()}, ok
	}
	k, ok := o.predict(s).(*plan.Constant)
	return k, ok
}

// predict is constant folding for estimates. It also evaluates expressions whose value may change before the plan runs,
// such as now(). It leaves parameters alone, because an estimate that uses their values must record an assumption.
func (o *optimizer) predict(s plan.Scalar) plan.Scalar {
	x := o.binder.Fold(plan.MapChildren(s, o.predict, func(n plan.Node) plan.Node { return n }))
	mayBeKnown := false
	switch e := x.(type) {
	case *plan.Extremum, *plan.DomainValue:
		mayBeKnown = true
	case *plan.Call:
		mayBeKnown = e.Function.Volatility == 's' && plan.AllConstant(e.Arguments)
	case *plan.Cast:
		mayBeKnown = e.Cast.Volatility == 's' && plan.AllConstant([]plan.Scalar{e.Input})
	}
	if !mayBeKnown {
		return x
	}
	if d, ok := valueOf(x).evaluate(o.logical.Types, nil); ok {
		return &plan.Constant{Value: d, T: x.Type()}
	}
	return x
}

// valueFunc evaluates an expression for an estimate, given the values of the parameters. It returns false if the
// evaluation fails or a parameter has no value. It is safe for concurrent use.
type valueFunc func(*types.Context, []types.Datum) (types.Datum, bool)

// evaluate calls f, which may be nil.
func (f valueFunc) evaluate(c *types.Context, values []types.Datum) (types.Datum, bool) {
	if f == nil {
		return types.Datum{}, false
	}
	return f(c, values)
}

// valueOf returns the function that evaluates s, or nil if estimates cannot do that. It never runs a user's code, which
// must not see the values in the statistics of a table that row security or a view hides from that user.
func valueOf(s plan.Scalar) valueFunc {
	switch e := s.(type) {
	case *plan.Constant:
		return func(*types.Context, []types.Datum) (types.Datum, bool) { return e.Value, true }
	case *plan.Parameter:
		return func(_ *types.Context, values []types.Datum) (types.Datum, bool) {
			if e.Index > len(values) {
				return types.Datum{}, false
			}
			return values[e.Index-1], true
		}
	case *plan.Cast:
		return valueOfCast(e)
	case *plan.Call:
		return valueOfCall(e)
	case *plan.DomainValue: // The statement fails unless the value satisfies the constraints.
		return valueOf(e.Input)
	case *plan.Extremum:
		return valueOfExtremum(e)
	case *plan.Case:
		if unconverted := beforeKeyConversion(e); unconverted != nil {
			return valueOf(unconverted)
		}
	}
	return nil
}

func valueOfCast(e *plan.Cast) valueFunc {
	input, to := valueOf(e.Input), e.Cast.To
	mayRunCode := to.HasDomain() || (to.OID >= types.OID(catalog.FirstUserID) && to.Category != 'E')
	if input == nil || e.Cast.Relabel {
		return input
	}
	if mayRunCode || e.Cast.Volatility == 'v' {
		return nil
	}
	return func(c *types.Context, values []types.Datum) (types.Datum, bool) {
		d, ok := input(c, values)
		if !ok || d.Null {
			return d, ok
		}
		d, err := e.Cast.Eval(withoutWarnings(c), d)
		return d, err == nil
	}
}

func valueOfCall(e *plan.Call) valueFunc {
	f := e.Function
	isHarmless := f.Volatility == 'i' ||
		(f.Volatility == 's' && (f.IsOperator() || f.Meaning == types.Now || f.Has(types.ReadsOnlySettings)))
	if !isHarmless || f.Routine != nil || f.Eval == nil || f.Kind != types.ScalarFunction {
		return nil
	}
	return valueOfOperands(e.Arguments, func(c *types.Context, args []types.Datum) (types.Datum, bool) {
		d, err := f.Call(withoutWarnings(c), args)
		return d, err == nil
	})
}

// valueOfExtremum handles GREATEST and LEAST, which bound the comparison of a column without a time zone with now().
// See compareInKeyType.
func valueOfExtremum(e *plan.Extremum) valueFunc {
	return valueOfOperands(e.Arguments, func(_ *types.Context, args []types.Datum) (types.Datum, bool) {
		result := types.DNull
		for _, v := range args {
			if !v.Null && (result.Null || (types.Compare(e.T, v, result) < 0) == e.Least) {
				result = v
			}
		}
		return result, true
	})
}

// valueOfOperands returns the function that calls combine with the values of some expressions, or nil.
func valueOfOperands(list []plan.Scalar, combine valueFunc) valueFunc {
	operands := make([]valueFunc, len(list))
	for i, s := range list {
		operands[i] = valueOf(s)
		if operands[i] == nil {
			return nil
		}
	}
	return func(c *types.Context, values []types.Datum) (_ types.Datum, ok bool) {
		args := make([]types.Datum, len(operands))
		for i, operand := range operands {
			if args[i], ok = operand(c, values); !ok {
				return types.Datum{}, false
			}
		}
		return combine(c, args)
	}
}

// withoutWarnings returns a context in which a function fails instead of raising a warning.
func withoutWarnings(c *types.Context) *types.Context {
	if c.Warn == nil {
		return c
	}
	quiet := *c
	quiet.Warn = nil
	return &quiet
}

// beforeKeyConversion returns the integer that convertToKeyType or adaptBound has wrapped in e, or nil.
func beforeKeyConversion(e *plan.Case) plan.Scalar {
	result := e.Else
	if result == nil && len(e.Whens) == 1 {
		result = e.Whens[0].Result
	}
	if cast, ok := result.(*plan.Cast); ok && cast.Implicit && plan.IsInteger(cast.Input.Type()) {
		if plan.IsInteger(e.T) && cast.Input.Type().Size > e.T.Size {
			return cast.Input
		}
	}
	return nil
}

// sampledSelectivity estimates a condition on one column by evaluating it for the column's most common values and
// histogram bounds. It returns false if that is not possible.
func (o *optimizer) sampledSelectivity(c plan.Scalar) (selectivity float64, ok bool) {
	if selectivity, ok = o.sampled[c]; ok {
		return selectivity, true
	}
	if selectivity, ok = o.evaluateOnSample(c); ok {
		if o.sampled == nil {
			o.sampled = map[plan.Scalar]float64{}
		}
		o.sampled[c] = selectivity
	}
	return selectivity, ok
}

func (o *optimizer) evaluateOnSample(c plan.Scalar) (float64, bool) {
	used := plan.ColumnsOf(c)
	ids := used.IDs()
	if len(ids) != 1 || plan.HasSubquery(c) || plan.IsVolatile(c) {
		return 0, false
	}
	known := o.columnStatistics(ids[0], useBy(c))
	if known == nil || len(known.Common)+len(known.Bounds) == 0 {
		return 0, false
	}
	if hasParameter(c) {
		return o.sampleWithParameter(c, ids[0], known)
	}
	// The parts that do not depend on the column are evaluated only once.
	return shareOfSample(known, o.valueTest(o.predict(c), ids[0], known.Type))
}

// sampleWithParameter is evaluateOnSample for a condition with parameters. It handles only an operator between the
// column and a value, because the estimate must be repeated for other values without the optimizer.
func (o *optimizer) sampleWithParameter(c plan.Scalar, id plan.ColumnID, known *statistics.Column) (float64, bool) {
	call, column := operatorOnColumn(c)
	if call == nil {
		return 0, false
	}
	operand, guess := valueOf(call.Arguments[1-column]), o.callSelectivity(call)
	if operand == nil {
		return 0, false
	}
	share := func(c *types.Context, values []types.Datum) float64 {
		if d, ok := operand(c, values); ok {
			if share, ok := shareOfSample(known, operatorTest(c, call, column, d)); ok {
				return share
			}
		}
		return guess
	}
	o.assume(id, call, o.rowsOfColumn(id), guess, share)
	return share(o.logical.Types, o.options.Values), o.hasValues()
}

// shareOfSample returns the share of rows whose values pass a test, or false if it fails for one.
func shareOfSample(known *statistics.Column, meets func(types.Datum) (met, ok bool)) (float64, bool) {
	selectivity, rest := 0.0, 1-known.NullShare
	for i, v := range known.Common {
		met, ok := meets(v)
		if !ok {
			return 0, false
		}
		if met {
			selectivity += known.Shares[i]
		}
		rest -= known.Shares[i]
	}
	if len(known.Bounds) == 0 {
		return selectivity, true
	}
	hits := 0.0
	for _, v := range known.Bounds {
		met, ok := meets(v)
		if !ok {
			return 0, false
		}
		if met {
			hits++
		}
	}
	tried := float64(len(known.Bounds))
	// The sample is too small to justify an estimate of no rows or all rows.
	hits = math.Min(math.Max(hits, 0.25), tried-0.25)
	return selectivity + math.Max(0, rest)*hits/tried, true
}

// valueTest returns a function that evaluates a condition for one value of its only column. Its result ok is false if
// that is not possible during planning.
func (o *optimizer) valueTest(c plan.Scalar, id plan.ColumnID, t *types.T) func(types.Datum) (met, ok bool) {
	if call, column := operatorOnColumn(c); call != nil {
		if k, ok := call.Arguments[1-column].(*plan.Constant); ok {
			return operatorTest(o.logical.Types, call, column, k.Value)
		}
	}
	return func(v types.Datum) (met, ok bool) {
		k, ok := o.withValue(c, id, t, v).(*plan.Constant)
		return ok && !k.Value.Null && k.Value.Bool(), ok
	}
}

// operatorTest is valueTest for a result of operatorOnColumn, whose other operand is constant. It calls the operator
// directly, which is several times faster than folding a copy of the condition.
func operatorTest(
	c *types.Context, call *plan.Call, column int, constant types.Datum,
) func(types.Datum) (met, ok bool) {
	env, args := *c, make([]types.Datum, 2)
	env.Warn = func(*pgerror.Error) error { return nil }
	return func(v types.Datum) (met, ok bool) {
		args[column], args[1-column] = v, constant
		d, err := call.Function.Call(&env, args)
		return err == nil && !d.Null && d.Bool(), err == nil
	}
}

// operatorOnColumn returns c if it applies a built-in immutable operator to a column and a value, and otherwise nil.
// column is the position of the column among the arguments.
func operatorOnColumn(c plan.Scalar) (_ *plan.Call, column int) {
	call, ok := c.(*plan.Call)
	if !ok || len(call.Arguments) != 2 {
		return nil, 0
	}
	if f := call.Function; !f.IsOperator() || f.Volatility != 'i' || f.Eval == nil || f.Routine != nil {
		return nil, 0
	}
	for column, argument := range call.Arguments {
		if cast, ok := argument.(*plan.Cast); ok && cast.Cast.Relabel {
			argument = cast.Input
		}
		_, isColumn := argument.(*plan.Variable)
		if isColumn && plan.ColumnsOf(call.Arguments[1-column]).Empty() {
			return call, column
		}
	}
	return nil, 0
}

// withValue substitutes a value for a column in s, and evaluates the result as far as possible.
func (o *optimizer) withValue(s plan.Scalar, id plan.ColumnID, t *types.T, v types.Datum) plan.Scalar {
	return o.predict(plan.MapScalar(s, func(x plan.Scalar) plan.Scalar {
		if column, ok := x.(*plan.Variable); ok && column.ID == id {
			return &plan.Constant{Value: v, T: t}
		}
		return nil
	}))
}
