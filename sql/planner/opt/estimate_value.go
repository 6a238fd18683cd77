package opt

import (
	"math"

	"github.com/cairndb/cairn/sql/catalog"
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
	k, ok := o.predict(s).(*plan.Constant)
	return k, ok
}

// predict is constant folding for estimates. It also evaluates expressions whose value may change before the plan runs,
// such as now() and parameters with known values. It never runs a user's code, which must not see the values in the
// statistics of a table that row security or a view hides from that user.
func (o *optimizer) predict(s plan.Scalar) plan.Scalar {
	x := o.binder.Fold(plan.MapChildren(s, o.predict, func(n plan.Node) plan.Node { return n }))
	switch e := x.(type) {
	case *plan.Parameter:
		if e.Index <= len(o.options.Values) {
			return &plan.Constant{Value: o.options.Values[e.Index-1], T: e.T}
		}
	case *plan.Extremum:
		return predictExtremum(e)
	case *plan.DomainValue: // The statement fails unless the value satisfies the constraints.
		return e.Input
	case *plan.Call:
		f := e.Function
		harmless := (f.IsOperator() && f.Routine == nil) || f.Meaning == types.Now || f.Has(types.ReadsOnlySettings)
		if f.Volatility != 's' || !harmless || !plan.AllConstant(e.Arguments) {
			return x
		}
		args := make([]types.Datum, len(e.Arguments))
		for i, a := range e.Arguments {
			args[i] = a.(*plan.Constant).Value
			if args[i].Null {
				return &plan.Constant{Value: types.DNull, T: f.Return}
			}
		}
		if d, err := f.Call(o.logical.Types, args); err == nil {
			return &plan.Constant{Value: d, T: f.Return}
		}
	case *plan.Cast:
		to := e.Cast.To
		mayRunCode := to.HasDomain() || (to.OID >= types.OID(catalog.FirstUserID) && to.Category != 'E')
		if k, ok := e.Input.(*plan.Constant); ok && e.Cast.Volatility == 's' && !k.Value.Null && !mayRunCode {
			if d, err := e.Cast.Eval(o.logical.Types, k.Value); err == nil {
				return &plan.Constant{Value: d, T: to}
			}
		}
	}
	return x
}

// predictExtremum evaluates GREATEST or LEAST if all arguments are constants. Such an expression is the bound for
// comparing a column without a time zone with now(). See compareInKeyType.
func predictExtremum(e *plan.Extremum) plan.Scalar {
	if !plan.AllConstant(e.Arguments) {
		return e
	}
	result := types.DNull
	for _, a := range e.Arguments {
		v := a.(*plan.Constant).Value
		if !v.Null && (result.Null || (types.Compare(e.T, v, result) < 0) == e.Least) {
			result = v
		}
	}
	return &plan.Constant{Value: result, T: e.T}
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
	// The parts that do not depend on the column are evaluated only once.
	meets := o.valueTest(o.predict(c), ids[0], known.Type)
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
	call, column := operatorOnColumn(c)
	if call == nil {
		return func(v types.Datum) (met, ok bool) {
			k, ok := o.withValue(c, id, t, v).(*plan.Constant)
			return ok && !k.Value.Null && k.Value.Bool(), ok
		}
	}
	// The operator is called directly, which is several times faster than folding a copy of the condition.
	env := *o.logical.Types
	env.Warn = func(*pgerror.Error) error { return nil }
	constant, args := call.Arguments[1-column].(*plan.Constant).Value, make([]types.Datum, 2)
	return func(v types.Datum) (met, ok bool) {
		args[column], args[1-column] = v, constant
		d, err := call.Function.Call(&env, args)
		return err == nil && !d.Null && d.Bool(), err == nil
	}
}

// operatorOnColumn returns c if it applies a built-in immutable operator to a column and a constant, and otherwise nil.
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
		if _, isConstant := call.Arguments[1-column].(*plan.Constant); isColumn && isConstant {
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
