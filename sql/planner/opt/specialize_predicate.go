package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Most values of a parameter do not imply the predicate of a partial index, and can share the plan that does without
// it. The tests in this file recognize them. A wrong answer can cause a slow plan, but never a wrong result.

// valuesTest reports whether the values of the parameters may imply a predicate. Like a valueFunc, it outlives the
// optimizer and runs none of a user's code.
type valuesTest func(*types.Context, []types.Datum) bool

func alwaysMayImply(*types.Context, []types.Datum) bool { return true }

// implicationTest returns the test of whether conditions may imply all parts of a predicate once they have values.
func (o *optimizer) implicationTest(conditions, parts []plan.Scalar) valuesTest {
	given := slices.DeleteFunc(comparisonsIn(&plan.And{Arguments: conditions}, nil), func(c plan.Scalar) bool {
		return !hasParameter(c)
	})
	tests := make([][]valuesTest, len(parts))
	for i, part := range parts {
		for _, wanted := range comparisonsIn(part, nil) {
			for _, c := range given {
				o.Poll()
				if test := comparisonTest(c, wanted); test != nil {
					o.Charge(plan.ScalarBytes)
					tests[i] = append(tests[i], test)
				}
			}
		}
	}
	return func(c *types.Context, values []types.Datum) bool {
		for _, alternatives := range tests {
			if !slices.ContainsFunc(alternatives, func(test valuesTest) bool { return test(c, values) }) {
				return false
			}
		}
		return true
	}
}

// comparisonsIn appends the conditions that s combines by AND, OR and IN to list.
func comparisonsIn(s plan.Scalar, list []plan.Scalar) []plan.Scalar {
	switch s.(type) {
	case *plan.And, *plan.Or:
		plan.VisitChildren(s, func(operand plan.Scalar) { list = comparisonsIn(operand, list) })
		return list
	}
	if equalities := plan.ListEqualities(s); equalities != nil {
		return append(list, equalities...)
	}
	return append(list, s)
}

// comparisonTest returns the test of whether the condition c may imply wanted, or nil if no values make it do so.
func comparisonTest(c, wanted plan.Scalar) valuesTest {
	if !plan.ColumnsOf(c).Intersects(plan.ColumnsOf(wanted)) {
		return nil
	}
	compared, operator, operand := parameterComparison(c)
	if compared == nil {
		return alwaysMayImply
	}
	tested, wantedOperator, bound := plan.ConstantComparison(wanted)
	needed, ok := plan.ImplyingOperator(operator, wantedOperator)
	if !ok || !plan.EqualScalars(compared, tested) {
		return nil
	}
	value, t := valueOf(operand), operand.Type()
	_, isArray := c.(*plan.AnyAll)
	if isArray {
		t = t.Elem
	}
	if value == nil || t == nil || !sameOrder(t, bound.T) {
		return alwaysMayImply
	}
	implies := func(d types.Datum) bool {
		return !d.Null && satisfies(types.Compare(bound.T, d, bound.Value), types.Comparison(needed))
	}
	return func(c *types.Context, values []types.Datum) bool {
		d, ok := value(c, values)
		if ok && isArray && !d.Null {
			return slices.ContainsFunc(d.Array().Elems, implies)
		}
		return !ok || implies(d)
	}
}

// parameterComparison recognizes a comparison of an expression without parameters with an operand without columns, or
// with any element of one. compared is nil for any other condition.
func parameterComparison(c plan.Scalar) (compared plan.Scalar, operator types.Comparison, operand plan.Scalar) {
	switch x := c.(type) {
	case *plan.AnyAll:
		if !x.All {
			compared, operator, operand = x.Left, x.Operator.Comparison(), x.Array
		}
	case *plan.Call:
		operator = x.Function.Comparison()
		if operator != "" {
			compared, operand = x.Arguments[0], x.Arguments[1]
			if hasParameter(compared) {
				compared, operator, operand = operand, operator.Commuted(), compared
			}
		}
	}
	if operator == "" || hasParameter(compared) || !plan.ColumnsOf(operand).Empty() {
		return nil, "", nil
	}
	return compared, operator, operand
}

// satisfies reports whether an operator is true for two values, given the result of types.Compare for them.
func satisfies(order int, operator types.Comparison) bool {
	switch {
	case order == 0:
		return operator == types.Equal || operator == types.LessOrEqual || operator == types.GreaterOrEqual
	case order < 0:
		return operator == types.NotEqual || operator == types.LessOrEqual || operator == types.Less
	}
	return operator == types.NotEqual || operator == types.GreaterOrEqual || operator == types.Greater
}
