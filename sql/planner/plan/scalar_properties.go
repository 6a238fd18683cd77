package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// UsesWholeRow reports whether an expression refers to the whole row of a relation.
func UsesWholeRow(s Scalar) bool {
	return AnyScalar(s, func(x Scalar) bool {
		r, ok := x.(*RowOf)
		return ok && r.WholeRowOf != nil
	})
}

// Volatility returns the highest volatility of the functions, operators and casts in s: 'i', 's' or 'v'. As in
// PostgreSQL, the constraints of a domain and the comparisons of GREATEST and LEAST count as immutable.
func Volatility(s Scalar) byte {
	highest := byte('i')
	AnyScalar(s, func(x Scalar) bool {
		highest = max(highest, ownVolatility(x))
		return highest == 'v'
	})
	return highest
}

// IsReproducible reports whether an immutable expression is certain to give the same result for the same columns in any
// session and at any later time. That is not so if it is immutable only by a user's declaration, or depends on an
// object that can be altered, such as a domain or a text search configuration.
func IsReproducible(s Scalar) bool {
	return !AnyScalar(s, func(x Scalar) bool {
		switch e := x.(type) {
		case *DomainValue:
			return true
		case *Call:
			member := types.MemberByOID(e.Function.OID)
			return e.Function.Routine != nil || ReadsCatalog(e.Arguments) || ConvertsFields(e) ||
				(member != nil && member.Volatility != 'i')
		}
		return false
	})
}

// ConvertsFields reports whether a call passes a row to a function of an extension. Functions such as hstore(record)
// are declared immutable, but the text of the fields depends on settings such as TimeZone.
func ConvertsFields(e *Call) bool {
	isRow := func(a Scalar) bool { return a.Type().Family == types.TupleFamily }
	return slices.ContainsFunc(e.Arguments, isRow) && types.MemberByOID(e.Function.OID) != nil
}

// ownVolatility returns the volatility of one node without its operands.
func ownVolatility(s Scalar) byte {
	switch e := s.(type) {
	case *Call:
		return callVolatility(e)
	case *Cast:
		return e.Cast.Volatility
	}
	if f := FunctionOf(s); f != nil {
		return f.Volatility
	}
	return 'i'
}

// FunctionOf returns the function or operator that the root of s applies, or nil.
func FunctionOf(s Scalar) *types.Bound {
	switch e := s.(type) {
	case *Call:
		return e.Function
	case *Distinct:
		return e.Equal
	case *NullIf:
		return e.Equal
	case *InList:
		return e.Equal
	case *AnyAll:
		return e.Operator
	}
	return nil
}

// NodeFunctions returns the aggregate, window and set-returning functions that n calls outside of its expressions.
func NodeFunctions(n Node) (functions []*types.Bound) {
	var sets []SetItem
	switch n := n.(type) {
	case *Aggregate:
		for _, a := range n.Aggregates {
			functions = append(functions, a.Function)
		}
	case *Window:
		for _, w := range n.Functions {
			functions = append(functions, w.Function)
		}
	case *FunctionScan:
		sets = n.Sets
	case *ProjectSet:
		sets = n.Sets
	}
	for _, s := range sets {
		if s.Function != nil {
			functions = append(functions, s.Function)
		}
	}
	return functions
}

// callVolatility returns the volatility of a call. A few functions, such as text || anynonarray and quote_literal, are
// declared stable only because they cast an argument of any type to text. PostgreSQL inlines them, so their real
// volatility is that of the cast. For example, name || id is immutable for an integer id.
func callVolatility(e *Call) byte {
	if e.Function.Has(types.CastsToText) {
		for _, a := range e.Arguments {
			if cast, ok := types.FindCast(a.Type(), types.Text, types.ExplicitCast); !ok || cast.Volatility != 'i' {
				return e.Function.Volatility
			}
		}
		return 'i'
	}
	return e.Function.Volatility
}

// IsVolatile reports whether s calls a volatile function, so that the number of its evaluations must not change. As in
// PostgreSQL, the constraints of a domain do not count.
func IsVolatile(s Scalar) bool {
	return AnyScalar(s, func(x Scalar) bool { return callsDirectly(x, isVolatileFunction) })
}

// AnyCall reports whether s, or a subquery or the constraint of a domain in it, calls a function for which test is
// true.
func AnyCall(s Scalar, test func(*types.Bound) bool) bool {
	return AnyScalar(s, func(x Scalar) bool {
		d, ok := x.(*DomainValue)
		if !ok {
			return callsDirectly(x, test)
		}
		return slices.ContainsFunc(d.Checks, func(c Check) bool { return AnyCall(c.Expr, test) }) ||
			slices.ContainsFunc(d.Fields, func(f Scalar) bool { return AnyCall(f, test) }) || AnyCall(d.Elements, test)
	})
}

// callsDirectly is AnyCall for the root of s, which includes the operators of a subquery but not their expressions.
func callsDirectly(s Scalar, test func(*types.Bound) bool) bool {
	if q, ok := s.(*Subquery); ok {
		return anyNodeFunction(q.Query, test)
	}
	f := FunctionOf(s)
	return f != nil && test(f)
}

// anyNodeFunction reports whether test is true for one of the NodeFunctions of any node of a tree.
func anyNodeFunction(n Node, test func(*types.Bound) bool) bool {
	return slices.ContainsFunc(NodeFunctions(n), test) ||
		slices.ContainsFunc(n.Inputs(), func(input Node) bool { return anyNodeFunction(input, test) })
}

func isVolatileFunction(f *types.Bound) bool { return f.Volatility == 'v' }

// HasSubquery reports whether s contains a subquery.
func HasSubquery(s Scalar) bool {
	return AnyScalar(s, func(x Scalar) bool { _, ok := x.(*Subquery); return ok })
}

// IsConstant reports whether s has the same value for all rows of a statement, because it uses no columns and is not
// volatile.
func IsConstant(s Scalar) bool { return ColumnsOf(s).Empty() && !IsVolatile(s) }

// AllConstant reports whether every expression in list is a *Constant.
func AllConstant(list []Scalar) bool {
	for _, s := range list {
		if _, ok := s.(*Constant); !ok {
			return false
		}
	}
	return true
}

// IsTrue reports whether s is the constant TRUE.
func IsTrue(s Scalar) bool {
	c, ok := s.(*Constant)
	return ok && !c.Value.Null && c.T.Family == types.BoolFamily && c.Value.Bool()
}

// IsNeverTrue reports whether s is the constant FALSE or NULL.
func IsNeverTrue(s Scalar) bool {
	c, ok := s.(*Constant)
	return ok && (c.Value.Null || (c.T.Family == types.BoolFamily && !c.Value.Bool()))
}

// IsStrict reports whether a call returns NULL whenever one of its arguments is NULL.
func IsStrict(c *Call) bool {
	return !c.Function.CalledOnNull && c.Function.Kind == types.ScalarFunction
}

// SizeOf returns the number of nodes in s, including those of subqueries. It stops counting above limit.
func SizeOf(s Scalar, limit int) (size int) {
	AnyScalar(s, func(Scalar) bool {
		size++
		return size > limit
	})
	return size
}

// HeightOf returns the number of levels in s, not counting those in the queries of subqueries.
func HeightOf(s Scalar) (height int) {
	VisitChildren(s, func(x Scalar) { height = max(height, HeightOf(x)) })
	return height + 1
}

// TooHighToSubstitute reports whether the expression tree s is too deeply nested to be substituted into another
// expression. Without this limit, repeated substitution could build a tree deep enough to overflow the stack.
func TooHighToSubstitute(s Scalar) bool { return HeightOf(s) > maxSubstitutedHeight }

// The costs of a subquery and of an expensive function in EvaluationCost.
const (
	subqueryEvaluationCost  = 1000
	expensiveEvaluationCost = 100
)

func isExpensive(f *types.Bound) bool { return f.Routine != nil || f.Has(types.Expensive) }

// ExpensiveCost returns the part of the EvaluationCost of s that is due to expensive functions of the row's columns.
func ExpensiveCost(s Scalar) int {
	n := 0
	if call, ok := s.(*Call); ok && isExpensive(call.Function) && !ColumnsOf(s).Empty() {
		n = expensiveEvaluationCost
	}
	VisitChildren(s, func(x Scalar) { n += ExpensiveCost(x) })
	return n
}

// EvaluationCost roughly estimates the cost of evaluating s once, as a number of function calls.
func EvaluationCost(s Scalar) int {
	n := 0
	switch x := s.(type) {
	case *Call:
		n = 1
		if isExpensive(x.Function) {
			n = expensiveEvaluationCost
		}
	case *Distinct, *NullIf:
		n = 1
	case *Cast:
		if !x.Cast.Relabel {
			n = 1
		}
	case *InList:
		n = max(1, len(x.Items)/2)
	case *AnyAll:
		n = 5
	case *Subquery:
		n = subqueryEvaluationCost
	}
	VisitChildren(s, func(x Scalar) { n += EvaluationCost(x) })
	return n
}

// IsLeakproof reports whether evaluating a condition reveals nothing about a row but the condition's result. That holds
// for comparisons of columns with each other and with values that do not depend on the row.
func IsLeakproof(s Scalar) bool {
	all := func(list ...Scalar) bool {
		return !slices.ContainsFunc(list, func(x Scalar) bool { return !IsLeakproof(x) })
	}
	switch e := s.(type) {
	case *Variable:
		return true
	case *And:
		return all(e.Arguments...)
	case *Or:
		return all(e.Arguments...)
	case *Not:
		return all(e.Argument)
	case *IsNull:
		return all(e.Argument)
	case *IsTruth:
		return all(e.Argument)
	}
	if used := ColumnsOf(s); used.Empty() {
		return !IsVolatile(s) && !HasSubquery(s)
	}
	switch e := s.(type) {
	case *Cast:
		from, to := e.Input.Type(), e.Cast.To
		widens := from.Family == types.IntFamily && to.Family == types.IntFamily && from.Size <= to.Size &&
			from.Category == 'N' && to.Category == 'N'
		return ((e.Cast.Relabel && to.Typmod < 0) || widens) && all(e.Input)
	case *Call:
		return (e.Function.Leakproof || comparesSafely(e.Function)) && all(e.Arguments...)
	case *InList:
		return comparesSafely(e.Equal) && all(e.Left) && all(e.Items...)
	case *AnyAll:
		return comparesSafely(e.Operator) && all(e.Left, e.Array)
	}
	return false
}

// comparesSafely reports whether a function is a comparison that cannot fail. A comparison of arrays or rows can fail,
// and so can a comparison that converts an operand, such as that of a date with a timestamp.
func comparesSafely(f *types.Bound) bool {
	if f.Comparison() == "" {
		return false
	}
	left, right := f.Args[0], f.Args[1]
	if left.Family == types.ArrayFamily || left.Family == types.TupleFamily {
		return false
	}
	return left.OID == right.OID || (left.Category == right.Category && (left.Category == 'N' || left.Category == 'S'))
}

// maxSubstitutedHeight is the maximum height of an expression tree that takes part in a substitution.
const maxSubstitutedHeight = 500

// ReadsCatalog reports whether a call with some arguments may use a text search configuration or dictionary that is not
// built in. Only the session can evaluate such a call, even if its function is immutable.
func ReadsCatalog(arguments []Scalar) bool {
	return slices.ContainsFunc(arguments, func(a Scalar) bool {
		if oid := a.Type().OID; oid != types.RegconfigOID && oid != types.RegdictionaryOID {
			return false
		}
		k, ok := a.(*Constant)
		return !ok || k.Value.I >= int64(catalog.FirstUserID)
	})
}

// RowEqualities returns the operands of (a, b) = ANY (SELECT x, y …) if each pair can be compared by its key encoding:
// left over the subquery's placeholders, and right over its columns. Otherwise it returns nil. There may be one pair.
func RowEqualities(e *Subquery) (left, right []Scalar) {
	if e.Kind != Any {
		return nil, nil
	}
	placeholders, columns := ColumnSetOf(e.Placeholders...), ColumnSetOf(e.Columns...)
	for _, c := range Conjuncts(e.Comparison, nil) {
		call, ok := c.(*Call)
		if !ok || !call.Function.IsEquality() || !call.Function.Hashable ||
			len(call.Arguments) != 2 || !ColumnsOf(call.Arguments[0]).SubsetOf(placeholders) ||
			!ColumnsOf(call.Arguments[1]).SubsetOf(columns) {
			return nil, nil
		}
		l, r := call.Arguments[0].Type(), call.Arguments[1].Type()
		areIntegers := IsInteger(l) && IsInteger(r)
		sameType := l.OID == r.OID && l.Collation == r.Collation
		isContainer := l.Family == types.TupleFamily || l.Family == types.ArrayFamily
		if !areIntegers && (!sameType || isContainer) {
			return nil, nil
		}
		left, right = append(left, call.Arguments[0]), append(right, call.Arguments[1])
	}
	return left, right
}

// ReadsSettings reports whether the result of a function may change during a statement although it is not volatile.
// That is so for nearly all stable functions, because a volatile function, a trigger or a SET between two fetches from
// a cursor can change a setting.
func ReadsSettings(f *types.Bound) bool {
	return f.Volatility == 's' && !f.Has(types.FixedInStatement)
}

// DependsOnSettings reports whether s, or a subquery in it, has a call for which ReadsSettings is true or a stable
// cast.
func DependsOnSettings(s Scalar) bool {
	return AnyScalar(s, func(x Scalar) bool {
		if call, ok := x.(*Call); ok {
			return ReadsSettings(call.Function)
		}
		return ownVolatility(x) == 's'
	})
}

// RejectsNulls reports whether a condition cannot be true if all of columns are NULL.
func RejectsNulls(c Scalar, columns ColumnSet) bool {
	switch x := c.(type) {
	case *And:
		return slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return RejectsNulls(a, columns) })
	case *Or:
		return !slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return !RejectsNulls(a, columns) })
	case *IsNull:
		return x.Negated && nullWith(x.Argument, columns)
	case *InList:
		return nullWith(x.Left, columns)
	case *AnyAll:
		return !x.All && nullWith(x.Left, columns)
	case *IsTruth:
		return (x.Value == Unknown) == x.Negated && nullWith(x.Argument, columns)
	}
	return nullWith(c, columns)
}

// nullWith reports whether s is NULL if all of columns are NULL.
func nullWith(s Scalar, columns ColumnSet) bool {
	switch x := s.(type) {
	case *Variable:
		return columns.Has(x.ID)
	case *Cast:
		return nullWith(x.Input, columns)
	case *Not:
		return nullWith(x.Argument, columns)
	case *Call:
		return IsStrict(x) &&
			slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return nullWith(a, columns) })
	}
	return false
}
