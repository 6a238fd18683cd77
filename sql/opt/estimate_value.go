package opt

import (
	"math"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// sameOrder: values of the two types compare as they are.
func sameOrder(a, b *types.T) bool {
	return a.OID == b.OID || plan.IsText(a) && plan.IsText(b) || plan.IsInteger(a) && plan.IsInteger(b)
}

// foreseen returns the value that an expression will most probably have, if that can be
// told now.
func (o *optimizer) foreseen(s plan.Scalar) (*plan.Constant, bool) {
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
	k, ok := o.foresee(s).(*plan.Constant)
	return k, ok
}

// foresee evaluates what depends on constants only, as fold does, but also what may
// change until the plan is run, as now() does.
func (o *optimizer) foresee(s plan.Scalar) plan.Scalar {
	x := o.binder.Fold(plan.MapChildren(s, o.foresee, func(n plan.Node) plan.Node { return n }))
	switch e := x.(type) {
	case *plan.Parameter:
		if e.Index <= len(o.options.Values) {
			return &plan.Constant{Value: o.options.Values[e.Index-1], T: e.T}
		}
	case *plan.Call:
		f := e.Function
		if f.Volatility != 's' || f.Eval == nil || f.Kind != types.ScalarFunction || !plan.AllConstant(e.Arguments) ||
			!f.IsOperator() && !isClock(f.Name) {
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
		if k, ok := e.Input.(*plan.Constant); ok && e.Cast.Volatility == 's' && !k.Value.Null {
			if d, err := e.Cast.Eval(o.logical.Types, k.Value); err == nil {
				return &plan.Constant{Value: d, T: e.Cast.To}
			}
		}
	}
	return x
}

// isClock: a stable function that tells the time.
func isClock(name string) bool {
	switch name {
	case "now", "transaction_timestamp", "statement_timestamp", "date_trunc", "date_part", "extract":
		return true
	}
	return false
}

// triedShare estimates a condition on one column by trying it on the values that are
// known; false if it can't be tried.
func (o *optimizer) triedShare(c plan.Scalar) (float64, bool) {
	used := plan.ColumnsOf(c)
	ids := used.IDs()
	if len(ids) != 1 || plan.HasSubquery(c) || plan.IsVolatile(c) {
		return 0, false
	}
	known := o.known(ids[0])
	if known == nil || len(known.Common)+len(known.Bounds) == 0 {
		return 0, false
	}
	share, rest := 0.0, 1-known.NullShare
	for i, v := range known.Common {
		met, ok := o.meets(c, ids[0], known.Type, v)
		if !ok {
			return 0, false
		}
		if met {
			share += known.Shares[i]
		}
		rest -= known.Shares[i]
	}
	if len(known.Bounds) == 0 {
		return share, true
	}
	hits := 0.0
	for _, v := range known.Bounds {
		met, ok := o.meets(c, ids[0], known.Type, v)
		if !ok {
			return 0, false
		}
		if met {
			hits++
		}
	}
	tried := float64(len(known.Bounds))
	// So few values can't tell nothing from little, nor all from most.
	hits = math.Min(math.Max(hits, 0.25), tried-0.25)
	return share + math.Max(0, rest)*hits/tried, true
}

// meets tries a condition on a value of its only column; ok is false if that can't be
// told now.
func (o *optimizer) meets(c plan.Scalar, id plan.ColumnID, t *types.T, v types.Datum) (met, ok bool) {
	k, ok := o.withValue(c, id, t, v).(*plan.Constant)
	return ok && !k.Value.Null && k.Value.Bool(), ok
}

// withValue evaluates an expression for a value of a column.
func (o *optimizer) withValue(s plan.Scalar, id plan.ColumnID, t *types.T, v types.Datum) plan.Scalar {
	return o.foresee(plan.MapScalar(s, func(x plan.Scalar) plan.Scalar {
		if column, ok := x.(*plan.Variable); ok && column.ID == id {
			return &plan.Constant{Value: v, T: t}
		}
		return nil
	}))
}
