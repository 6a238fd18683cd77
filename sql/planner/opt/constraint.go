package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// constraint is a condition on one column, in a form that can be turned into index spans.
type constraint struct {
	column plan.ColumnID
	// equal lists the values that the column may have. If null is set, the column must be NULL.
	equal []plan.Scalar
	null  bool
	// low and high are the bounds of a range.
	low, high *plan.Bound
	// exact is true if the constraint is equivalent to its condition, so that a span can replace the condition.
	exact bool
}

// constrain derives from the condition c a constraint on a column of the scanned table, such as a range for a > 5. The
// parameter own is the set of that table's columns. It returns nil if c implies no such constraint.
func (o *optimizer) constrain(c plan.Scalar, own plan.ColumnSet) *constraint {
	o.Poll()
	switch x := c.(type) {
	case *plan.Call:
		return o.constrainCall(x, own)
	case *plan.InList:
		return o.constrainIn(x, own)
	case *plan.AnyAll:
		return o.constrainArray(x, own)
	case *plan.IsNull:
		// A column of a composite type is excluded, because IS NULL is also true for a non-NULL value whose fields are
		// all NULL, which a span for NULL would miss.
		if v, ok := x.Argument.(*plan.Variable); ok && !x.Negated && own.Has(v.ID) && v.T.Family != types.TupleFamily {
			return &constraint{column: v.ID, null: true, exact: true}
		}
	case *plan.Variable:
		if own.Has(x.ID) && x.T.OID == types.BooleanOID {
			return &constraint{column: x.ID, equal: []plan.Scalar{plan.BoolConstant(true)}, exact: true}
		}
	case *plan.IsTruth:
		if v, ok := x.Argument.(*plan.Variable); ok && !x.Negated && x.Value != plan.Unknown && own.Has(v.ID) &&
			v.T.OID == types.BooleanOID {
			return &constraint{column: v.ID, equal: []plan.Scalar{plan.BoolConstant(x.Value == plan.True)}, exact: true}
		}
	case *plan.Not:
		if v, ok := x.Argument.(*plan.Variable); ok && own.Has(v.ID) && v.T.OID == types.BooleanOID {
			return &constraint{column: v.ID, equal: []plan.Scalar{plan.BoolConstant(false)}, exact: true}
		}
		if opposite := o.negatedComparison(x.Argument); opposite != nil {
			return o.constrainCall(opposite, own)
		}
	case *plan.Distinct:
		if l := indexedColumn(x.Left, own); l != nil && x.Negated && o.usableValue(x.Right, own) &&
			l.T.OID == x.Right.Type().OID {
			if k, ok := x.Right.(*plan.Constant); ok && !k.Value.Null {
				return &constraint{column: l.ID, equal: []plan.Scalar{x.Right}, exact: true}
			}
		}
	}
	return nil
}

var negatedComparisons = map[types.Comparison]types.Comparison{"<": ">=", "<=": ">", ">": "<=", ">=": "<", "<>": "="}

// negatedComparison returns a comparison that is equivalent to NOT c, or nil.
func (o *optimizer) negatedComparison(c plan.Scalar) *plan.Call {
	call, ok := c.(*plan.Call)
	if !ok || negatedComparisons[call.Function.Comparison()] == "" {
		return nil
	}
	return o.comparedBy(negatedComparisons[call.Function.Comparison()], call)
}

// comparedBy returns another comparison of the operands of a comparison, or nil if their types lack it.
func (o *optimizer) comparedBy(name types.Comparison, call *plan.Call) *plan.Call {
	other, err := o.binder.Operator(string(name), call.Arguments[0], call.Arguments[1])
	if err != nil || other.Function.Comparison() != name {
		return nil
	}
	return other
}

// indexedColumn returns the column that s refers to, if it is in own, the set of the scanned table's columns. It looks
// through casts that preserve the index order, such as integer to bigint. It returns nil for any other expression.
func indexedColumn(s plan.Scalar, own plan.ColumnSet) *plan.Variable {
	switch x := s.(type) {
	case *plan.Variable:
		if own.Has(x.ID) {
			return x
		}
	case *plan.Cast:
		v, ok := x.Input.(*plan.Variable)
		if !ok || !own.Has(v.ID) {
			return nil
		}
		if plan.SameTextOrder(v.T, x.Cast.To) && x.Cast.To.Typmod == -1 {
			return v
		}
		if plan.IsInteger(v.T) && plan.IsInteger(x.Cast.To) && v.T.Size <= x.Cast.To.Size {
			return v
		}
		if v.T.OID == x.Cast.To.OID && x.Cast.To.Typmod == -1 && v.T.CollatesLike(x.Cast.To) {
			return v
		}
		if v.T.OID == types.CidrOID && x.Cast.To.OID == types.InetOID {
			return v
		}
		if x.Cast.Relabel && (v.T.OID == types.OIDTypeOID || x.Cast.To.OID == types.OIDTypeOID) {
			return v
		}
	}
	return nil
}

// usableValue reports whether s keeps the same value throughout a scan, so that it can be a bound of a span. That
// requires that s is not volatile and uses none of the scanned table's columns, which are given in own.
func (o *optimizer) usableValue(s plan.Scalar, own plan.ColumnSet) bool {
	o.Poll()
	return !plan.ColumnsOf(s).Intersects(own) && !plan.IsVolatile(s)
}

var bytewiseComparisons = map[types.Meaning]types.Comparison{
	types.BytesLess: "<", types.BytesLessOrEqual: "<=", types.BytesGreater: ">", types.BytesGreaterOrEqual: ">=",
}

// keyComparison returns the comparison in the order of index keys that a call makes, or "". That includes ~<~ and its
// relatives if the collation of the operands orders them by their bytes too.
func keyComparison(x *plan.Call) types.Comparison {
	isLinguistic := func(s plan.Scalar) bool { return s.Type().Collation.IsLinguistic() }
	if name := bytewiseComparisons[x.Function.Meaning]; name != "" && !slices.ContainsFunc(x.Arguments, isLinguistic) {
		return name
	}
	return x.Function.Comparison()
}

// booleanTest returns b or NOT b for a comparison such as b = true or b <> true, and nil for any other call.
func booleanTest(x *plan.Call) plan.Scalar {
	k, ok := x.Arguments[1].(*plan.Constant)
	name := x.Function.Comparison()
	if !ok || k.Value.Null || k.T.OID != types.BooleanOID || (name != types.Equal && name != types.NotEqual) {
		return nil
	}
	if plan.IsTrue(k) == (name == types.Equal) {
		return x.Arguments[0]
	}
	return &plan.Not{Argument: x.Arguments[0]}
}

func (o *optimizer) constrainCall(x *plan.Call, own plan.ColumnSet) *constraint {
	if len(x.Arguments) == 2 && x.Function.MatchBounds != nil {
		return matchBounds(x, own)
	}
	if len(x.Arguments) != 2 {
		return nil
	}
	if tested := booleanTest(x); tested != nil {
		if c := o.constrain(tested, own); c != nil {
			return c
		}
	}
	if m := x.Function.Meaning; m == types.Subnet || m == types.Supernet {
		return o.constrainSubnet(x, own)
	}
	name, column, value := keyComparison(x), indexedColumn(x.Arguments[0], own), x.Arguments[1]
	if column == nil {
		column, value = indexedColumn(x.Arguments[1], own), x.Arguments[0]
		if column == nil {
			return nil
		}
		if name == "" {
			return nil
		}
		name = name.Commuted()
	}
	if !o.usableValue(value, own) {
		return nil
	}
	if weaker := o.withKeyType(x, own); weaker != plan.Scalar(x) {
		return o.constrainInKeyType(weaker, own)
	}
	switch name {
	case "=":
		v, exact := o.convertToKeyType(value, column.T)
		if v == nil {
			return nil
		}
		return &constraint{column: column.ID, equal: []plan.Scalar{v}, exact: exact}
	case "<", "<=", ">", ">=":
		v, exact := o.adaptBound(value, column.T)
		if v == nil {
			return nil
		}
		bound := &plan.Bound{Value: v, Inclusive: !exact || name == "<=" || name == ">="}
		if name[0] == '<' {
			return &constraint{column: column.ID, high: bound, exact: exact}
		}
		return &constraint{column: column.ID, low: bound, exact: exact}
	}
	if isPattern(x) {
		return constrainPattern(x, column)
	}
	return nil
}

// constrainSubnet derives the range from the first to the last address of a network for address << network.
func (o *optimizer) constrainSubnet(x *plan.Call, own plan.ColumnSet) *constraint {
	address, network := x.Arguments[0], x.Arguments[1]
	if x.Function.Meaning == types.Supernet {
		address, network = network, address
	}
	column := indexedColumn(address, own)
	if column == nil || !o.usableValue(network, own) {
		return nil
	}
	first := o.relabel(o.builtInCall("network", network), network.Type())
	last := o.builtInCall("set_masklen", o.builtInCall("broadcast", network),
		&plan.Constant{Value: types.Int(-1), T: types.Int4})
	return &constraint{
		column: column.ID, low: &plan.Bound{Value: first, Inclusive: true},
		high: &plan.Bound{Value: last, Inclusive: true},
	}
}

// builtInCall returns the folded call of a function of pg_catalog that takes exactly the types of the arguments.
func (o *optimizer) builtInCall(name string, arguments ...plan.Scalar) plan.Scalar {
	ts := make([]*types.T, len(arguments))
	for i, a := range arguments {
		ts[i] = a.Type()
	}
	f, err := types.ResolveFunction(name, ts, nil, false)
	o.Check(err)
	return o.binder.Fold(&plan.Call{Function: f, Arguments: arguments})
}

func (o *optimizer) constrainIn(x *plan.InList, own plan.ColumnSet) *constraint {
	column := indexedColumn(x.Left, own)
	if column == nil || x.Negated {
		return nil
	}
	c := &constraint{column: column.ID, exact: true}
	for _, i := range x.Items {
		if k, ok := i.(*plan.Constant); ok && k.Value.Null {
			continue // A NULL item can only make the result unknown, which does not select the row.
		}
		if !o.usableValue(i, own) {
			return nil
		}
		v, exact := o.convertToKeyType(i, column.T)
		if v == nil {
			return nil
		}
		c.equal = append(c.equal, v)
		c.exact = c.exact && exact
	}
	return c
}

// constrainArray treats column = ANY (array) as an IN list if the array is a constant or an ARRAY constructor, and
// column < ANY (array) as a comparison with the greatest element.
func (o *optimizer) constrainArray(x *plan.AnyAll, own plan.ColumnSet) *constraint {
	column := indexedColumn(x.Left, own)
	if column == nil || x.All || !(x.Operator.IsEquality() || isInequality(x.Operator)) {
		return nil
	}
	var items []plan.Scalar
	switch a := x.Array.(type) {
	case *plan.Constant:
		if a.Value.Null {
			return nil
		}
		array := a.Value.Array()
		for _, d := range array.Elems {
			items = append(items, &plan.Constant{Value: d, T: a.T.Elem})
		}
	case *plan.ArrayOf:
		if a.Nested {
			return nil
		}
		items = a.Elements
	default:
		return nil
	}
	if x.Operator.IsEquality() || len(items) == 0 {
		return o.constrainIn(&plan.InList{Left: x.Left, Items: items}, own)
	}
	t := x.Array.Type().Elem
	if t.IsCollatable() && !t.CollatesLike(x.Left.Type()) {
		return nil
	}
	loosest := o.foldExtremum(&plan.Extremum{Arguments: items, Least: x.Operator.Comparison()[0] == '>', T: t})
	return o.constrainCall(&plan.Call{Function: x.Operator, Arguments: []plan.Scalar{x.Left, loosest}}, own)
}

// foldExtremum returns the value of GREATEST or LEAST if its arguments are constants, and otherwise e itself.
func (o *optimizer) foldExtremum(e *plan.Extremum) plan.Scalar {
	if !plan.AllConstant(e.Arguments) {
		return e
	}
	value, _ := valueOfExtremum(e)(o.logical.Types, nil)
	return &plan.Constant{Value: value, T: e.T}
}

// isInequality reports whether f is one of the comparisons <, <=, > and >=.
func isInequality(f *types.Bound) bool {
	name := f.Comparison()
	return name != "" && name != types.NotEqual && !f.IsEquality()
}

var integerLimits = map[types.OID][2]int64{
	types.Int2OID: {math.MinInt16, math.MaxInt16},
	types.Int4OID: {math.MinInt32, math.MaxInt32},
	types.Int8OID: {math.MinInt64, math.MaxInt64},
}

// convertToKeyType converts a value that is compared with a column to the column's type t, and reports whether the
// conversion is exact. A value outside the range of t becomes NULL, which matches no key. It returns nil if it cannot
// convert the value.
func (o *optimizer) convertToKeyType(value plan.Scalar, t *types.T) (plan.Scalar, bool) {
	o.Poll()
	from, plain := value.Type(), t.WithTypmod(-1)
	integersOfOneExtension := from.Base != nil && t.Base != nil && from.Base.Integer && t.Base.Integer &&
		from.OID.Extension() == t.OID.Extension()
	switch {
	case from.OID == t.OID:
		return value, true
	case integersOfOneExtension, from.OID == types.InetOID && t.OID == types.CidrOID:
		// They have the same keys, whereas a cast could fail or change the value.
		return value, true
	case plan.IsText(from) && plan.IsText(t):
		return o.relabel(value, plain), true
	case t.OID == types.OIDTypeOID && from.Family == types.IntFamily && isRegType(from), isRegType(t) &&
		from.OID == types.OIDTypeOID:
		return o.relabel(value, plain), true
	case plan.IsInteger(from) && plan.IsInteger(t):
		limits := integerLimits[t.OID]
		if from.Size <= t.Size {
			return o.relabel(value, plain), true
		}
		if k, ok := value.(*plan.Constant); ok {
			if k.Value.Null || k.Value.I < limits[0] || k.Value.I > limits[1] {
				return &plan.Constant{Value: types.DNull, T: plain}, true
			}
			return &plan.Constant{Value: k.Value, T: plain}, true
		}
		within := &plan.And{
			Arguments: []plan.Scalar{
				o.compareInteger(">=", value, limits[0]), o.compareInteger("<=", value, limits[1]),
			},
		}
		return &plan.Case{Whens: []plan.When{{Condition: within, Result: o.relabel(value, plain)}}, T: plain}, true
	}
	return nil, false
}

func isRegType(t *types.T) bool {
	switch t.OID {
	case types.RegclassOID, types.RegtypeOID, types.RegprocOID, types.RegprocedureOID, types.RegnamespaceOID,
		types.RegroleOID, types.RegoperOID, types.RegoperatorOID:
		return true
	}
	return false
}

// adaptBound is like convertToKeyType, but for the bound of a range. An integer outside the range of the column's type
// t is clamped instead of becoming NULL: for a smallint column, a < 100000 gets the bound 32767. The second result is
// false if the value may have been clamped, in which case the original condition must still be checked.
func (o *optimizer) adaptBound(value plan.Scalar, t *types.T) (plan.Scalar, bool) {
	from := value.Type()
	if !plan.IsInteger(from) || !plan.IsInteger(t) || from.Size <= t.Size {
		return o.convertToKeyType(value, t)
	}
	plain := t.WithTypmod(-1)
	limits := integerLimits[t.OID]
	if k, ok := value.(*plan.Constant); ok && !k.Value.Null {
		v := min(max(k.Value.I, limits[0]), limits[1])
		return &plan.Constant{Value: types.Int(v), T: plain}, v == k.Value.I
	}
	limit := func(v int64) plan.Scalar { return &plan.Constant{Value: types.Int(v), T: plain} }
	return &plan.Case{Whens: []plan.When{
		{Condition: o.compareInteger("<", value, limits[0]), Result: limit(limits[0])},
		{Condition: o.compareInteger(">", value, limits[1]), Result: limit(limits[1])},
	}, Else: o.relabel(value, plain), T: plain}, false
}

func (o *optimizer) compareInteger(operator string, value plan.Scalar, limit int64) plan.Scalar {
	call, err := o.binder.Operator(operator, value, &plan.Constant{Value: types.Int(limit), T: types.Int8})
	if err != nil {
		return plan.NullBoolConstant()
	}
	return call
}

// relabel casts a value to a type that has the same representation.
func (o *optimizer) relabel(value plan.Scalar, t *types.T) plan.Scalar {
	if k, ok := value.(*plan.Constant); ok {
		return &plan.Constant{Value: k.Value, T: t}
	}
	cast, ok := types.FindCast(value.Type(), t, types.ExplicitCast)
	if !ok {
		return value
	}
	return &plan.Cast{Input: value, Cast: cast, Implicit: true}
}

// matchBounds is like likePrefix for a call of a function that has MatchBounds.
func matchBounds(x *plan.Call, own plan.ColumnSet) *constraint {
	column, isColumn := x.Arguments[0].(*plan.Variable)
	k, isConstant := x.Arguments[1].(*plan.Constant)
	if !isColumn || !isConstant || indexedColumn(column, own) == nil || !plan.IsText(column.T) || k.Value.Null {
		return nil
	}
	low, high, ok := x.Function.MatchBounds(column.T, k.T, k.Value.S)
	if !ok {
		return nil
	}
	t := column.T.WithTypmod(-1)
	return &constraint{
		column: column.ID, low: &plan.Bound{Value: &plan.Constant{Value: types.String(low), T: t}, Inclusive: true},
		high: &plan.Bound{Value: &plan.Constant{Value: types.String(high), T: t}},
	}
}
