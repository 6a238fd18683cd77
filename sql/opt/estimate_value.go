package opt

import (
	"math"

	"github.com/cairndb/cairn/sql/types"
)

// sameOrder: values of the two types compare as they are.
func sameOrder(a, b *types.T) bool {
	return a.OID == b.OID || isText(a) && isText(b) || isInteger(a) && isInteger(b)
}

// foreseen returns the value that an expression will most probably have, if that can be
// told now.
func (o *optimizer) foreseen(s Scalar) (*Constant, bool) {
	if k, ok := s.(*Constant); ok {
		return k, true
	}
	if anyScalar(s, func(x Scalar) bool {
		switch x.(type) {
		case *Variable, *Subquery:
			return true
		}
		return false
	}) {
		return nil, false
	}
	k, ok := o.foresee(s).(*Constant)
	return k, ok
}

// foresee evaluates what depends on constants only, as fold does, but also what may
// change until the plan is run, as now() does.
func (o *optimizer) foresee(s Scalar) Scalar {
	x := o.fold(mapChildren(s, o.foresee, func(n Node) Node { return n }))
	switch e := x.(type) {
	case *Parameter:
		if e.Index <= len(o.c.Values) {
			return &Constant{Value: o.c.Values[e.Index-1], T: e.T}
		}
	case *Call:
		f := e.Function
		if f.Volatility != 's' || f.Eval == nil || f.Kind != types.ScalarFunction || !allConstant(e.Arguments) ||
			!f.IsOperator() && !isClock(f.Name) {
			return x
		}
		args := make([]types.Datum, len(e.Arguments))
		for i, a := range e.Arguments {
			args[i] = a.(*Constant).Value
			if args[i].Null {
				return &Constant{Value: types.DNull, T: f.Return}
			}
		}
		if d, err := f.Call(o.types, args); err == nil {
			return &Constant{Value: d, T: f.Return}
		}
	case *Cast:
		if k, ok := e.Input.(*Constant); ok && e.Cast.Volatility == 's' && !k.Value.Null {
			if d, err := e.Cast.Eval(o.types, k.Value); err == nil {
				return &Constant{Value: d, T: e.Cast.To}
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
func (o *optimizer) triedShare(c Scalar) (float64, bool) {
	used := columnsOf(c)
	ids := used.ids()
	if len(ids) != 1 || HasSubquery(c) || isVolatile(c) {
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
func (o *optimizer) meets(c Scalar, id ColumnID, t *types.T, v types.Datum) (met, ok bool) {
	k, ok := o.withValue(c, id, t, v).(*Constant)
	return ok && !k.Value.Null && k.Value.Bool(), ok
}

// withValue evaluates an expression for a value of a column.
func (o *optimizer) withValue(s Scalar, id ColumnID, t *types.T, v types.Datum) Scalar {
	return o.foresee(mapScalar(s, func(x Scalar) Scalar {
		if column, ok := x.(*Variable); ok && column.ID == id {
			return &Constant{Value: v, T: t}
		}
		return nil
	}))
}
