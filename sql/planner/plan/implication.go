package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// Operators resolves and evaluates operators for Implies. The binder implements it.
type Operators interface {
	// Operator returns a call of the named binary operator, with implicit casts of its operands.
	Operator(name string, left, right Scalar) (*Call, error)
	// Fold evaluates one node of an expression if it can. The node's operands must have been folded already.
	Fold(Scalar) Scalar
}

// Implies reports whether predicate is certain to be true for every row for which all conditions are true. It may
// answer false although the implication holds. Compare predicate_implied_by in PostgreSQL.
func (b *Builder) Implies(conditions []Scalar, predicate Scalar, operators Operators) bool {
	return prover{b, operators}.implied(predicate, conditions)
}

// prover holds the state of one call of Implies.
type prover struct {
	*Builder
	Operators
}

// implied reports whether the conjunction of conditions implies predicate.
func (r prover) implied(predicate Scalar, conditions []Scalar) bool {
	if IsTrue(predicate) {
		return true
	}
	switch x := predicate.(type) {
	case *And:
		return !slices.ContainsFunc(x.Arguments, func(p Scalar) bool { return !r.implied(p, conditions) })
	case *Or:
		if slices.ContainsFunc(x.Arguments, func(p Scalar) bool { return r.implied(p, conditions) }) {
			return true
		}
	}
	return slices.ContainsFunc(conditions, func(c Scalar) bool { return r.impliedBy(predicate, c) })
}

func (r prover) impliedBy(predicate, c Scalar) bool {
	r.Poll()
	if EqualScalars(predicate, c) {
		return true
	}
	switch x := c.(type) {
	case *And:
		return r.implied(predicate, x.Arguments)
	case *Or:
		return !slices.ContainsFunc(x.Arguments, func(arm Scalar) bool { return !r.implied(predicate, []Scalar{arm}) })
	}
	if equalities := ListEqualities(c); equalities != nil {
		return r.impliedBy(predicate, &Or{Arguments: equalities})
	}
	if p, ok := predicate.(*IsNull); ok {
		return p.Negated && p.Argument.Type().Family != types.TupleFamily && impliesNotNull(c, p.Argument)
	}
	if equalities := ListEqualities(predicate); equalities != nil { // x = 1 implies x IN (1, 2).
		return slices.ContainsFunc(equalities, func(equal Scalar) bool { return r.impliedBy(equal, c) })
	}
	return r.comparisonImplied(predicate, c)
}

// maxListedElements is the length of the longest array that ListEqualities takes apart.
const maxListedElements = 100

// ListEqualities returns the equalities whose disjunction is s, if that is x IN (…) or x = ANY (a constant array), and
// otherwise nil. The second is the form in which the first is stored, as in the predicate of an index.
func ListEqualities(s Scalar) (equalities []Scalar) {
	add := func(equal *types.Bound, left, item Scalar) {
		equalities = append(equalities, &Call{Function: equal, Arguments: []Scalar{left, item}, Operator: "="})
	}
	switch x := s.(type) {
	case *InList:
		if !x.Negated {
			for _, item := range x.Items {
				add(x.Equal, x.Left, item)
			}
		}
	case *AnyAll:
		array, ok := x.Array.(*Constant)
		if !ok || x.All || !x.Operator.IsEquality() || array.Value.Null || array.T.Family != types.ArrayFamily {
			return nil
		}
		t, elements := array.T.Elem, array.Value.Array().Elems
		if left := x.Left.Type(); left.OID == t.OID { // It has the collation of the comparison.
			t = left.WithTypmod(-1)
		}
		if len(elements) <= maxListedElements {
			for _, element := range elements {
				add(x.Operator, x.Left, &Constant{Value: element, T: t})
			}
		}
	}
	return equalities
}

// impliesNotNull reports whether the condition c implies that value is not NULL.
func impliesNotNull(c, value Scalar) bool {
	needs := func(s Scalar) bool { return impliesNotNull(s, value) }
	switch x := c.(type) {
	case *And:
		return slices.ContainsFunc(x.Arguments, needs)
	case *Or:
		return !slices.ContainsFunc(x.Arguments, func(s Scalar) bool { return !needs(s) })
	case *IsNull:
		return x.Negated && isNullWith(x.Argument, value)
	case *AnyAll:
		return !x.All && isNullWith(x.Left, value)
	}
	return isNullWith(c, value)
}

// isNullWith reports whether s is NULL whenever value is NULL.
func isNullWith(s, value Scalar) bool {
	if EqualScalars(s, value) {
		return true
	}
	switch x := s.(type) {
	case *Call:
		return IsStrict(x) && slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return isNullWith(a, value) })
	case *Cast:
		return isNullWith(x.Input, value)
	case *Not:
		return isNullWith(x.Argument, value)
	case *InList:
		return isNullWith(x.Left, value)
	}
	return false
}

// ConstantComparison recognizes a comparison with a non-NULL constant, and commutes it if the constant is on the left.
// A test of a boolean column, such as NOT done, counts as done = false. value is nil for any other expression.
func ConstantComparison(s Scalar) (value Scalar, operator types.Comparison, constant *Constant) {
	tested, truth := s, true
	switch x := s.(type) {
	case *Not:
		tested, truth = x.Argument, false
	case *IsTruth:
		if !x.Negated && (x.Value == True || x.Value == False) {
			tested, truth = x.Argument, x.Value == True
		}
	}
	if v, ok := tested.(*Variable); ok && v.T.OID == types.BooleanOID {
		return v, "=", &Constant{Value: types.Bool(truth), T: types.Boolean}
	}
	c, ok := s.(*Call)
	if !ok || c.Function.Comparison() == "" {
		return nil, "", nil
	}
	if k, ok := c.Arguments[1].(*Constant); ok && !k.Value.Null {
		return c.Arguments[0], c.Function.Comparison(), k
	}
	if k, ok := c.Arguments[0].(*Constant); ok && !k.Value.Null {
		return c.Arguments[1], c.Function.Comparison().Commuted(), k
	}
	return nil, "", nil
}

// ImplyingOperator returns the operator C for which "a C b" guarantees that "x A a" implies "x B b", if there is one.
// For example, x < a implies x < b if a <= b.
func ImplyingOperator(a, b types.Comparison) (string, bool) {
	needed, ok := implications[[2]types.Comparison{a, b}]
	return needed, ok
}

var implications = map[[2]types.Comparison]string{
	{"=", "="}: "=", {"=", "<>"}: "<>", {"=", "<"}: "<", {"=", "<="}: "<=", {"=", ">"}: ">", {"=", ">="}: ">=",
	{"<>", "<>"}: "=",
	{"<", "<"}:   "<=", {"<", "<="}: "<=", {"<", "<>"}: "<=",
	{"<=", "<"}: "<", {"<=", "<="}: "<=", {"<=", "<>"}: "<",
	{">", ">"}: ">=", {">", ">="}: ">=", {">", "<>"}: ">=",
	{">=", ">"}: ">", {">=", ">="}: ">=", {">=", "<>"}: ">",
}

func (r prover) comparisonImplied(predicate, c Scalar) bool {
	x, a, left := ConstantComparison(c)
	y, b, right := ConstantComparison(predicate)
	if x == nil || y == nil || !EqualScalars(x, y) {
		return false
	}
	needed, ok := ImplyingOperator(a, b)
	if !ok {
		return false
	}
	call, err := r.Operator(needed, left, right)
	if err != nil {
		return false
	}
	var fold func(Scalar) Scalar
	fold = func(s Scalar) Scalar { return r.Fold(MapChildren(s, fold, func(n Node) Node { return n })) }
	return IsTrue(fold(call))
}
