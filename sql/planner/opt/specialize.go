package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// Some conditions can use an index only once the values of their parameters are known:
//
//	$1 IS NULL OR author = $1        an optional filter, also written with COALESCE or CASE
//	email LIKE $1                    the pattern may begin with a fixed prefix
//	state = $1                       the value may imply the predicate of a partial index
//
// A generic plan with such a condition is parameter-sensitive. A custom plan replaces the parameters in it by their
// values, as PostgreSQL does for all parameters, and is then valid only for those.

// specialize returns the conditions with the values of the parameters substituted where that may enable an index.
func (o *optimizer) specialize(conditions []plan.Scalar) []plan.Scalar {
	if !slices.ContainsFunc(conditions, o.dependsOnValues) || !o.Apply(plan.SpecializeParameters) {
		return conditions
	}
	if len(o.options.Values) == 0 {
		o.parameterSensitive = true
		return conditions
	}
	o.logical.Plan.Specialized = true
	var specialized []plan.Scalar
	for _, c := range conditions {
		if o.dependsOnValues(c) {
			c = o.withValues(c)
		}
		if !plan.IsTrue(c) {
			specialized = plan.Conjuncts(c, specialized)
		}
	}
	return specialized
}

// withValues substitutes the parameters in s, except those in the queries of subqueries, and folds the result.
func (o *optimizer) withValues(s plan.Scalar) plan.Scalar {
	switch x := s.(type) {
	case *plan.Subquery:
		return s
	case *plan.Parameter:
		if x.Index <= len(o.options.Values) {
			return &plan.Constant{Value: o.options.Values[x.Index-1], T: x.T}
		}
	}
	o.Poll()
	return o.binder.Fold(plan.MapChildren(s, o.withValues, func(n plan.Node) plan.Node { return n }))
}

// dependsOnValues reports whether a condition is one of those that specialize rewrites.
func (o *optimizer) dependsOnValues(c plan.Scalar) bool {
	if !hasParameter(c) || plan.IsVolatile(c) {
		return false
	}
	used := plan.ColumnsOf(c)
	anyIndex := func(test func(*catalog.Table, *catalog.Index, catalog.ColumnID) bool) bool {
		return slices.ContainsFunc(used.IDs(), func(id plan.ColumnID) bool {
			m := &o.Metadata[id-1]
			t := o.logical.Tables[m.Table]
			return t != nil && !t.IsVirtual() && o.tableRows(t) >= customPlanRows &&
				slices.ContainsFunc(t.PublicIndexes(), func(ix *catalog.Index) bool {
					return test(t, ix, m.Attribute)
				})
		})
	}
	hasFixedPattern := isPattern(c) && plan.ColumnsOf(c.(*plan.Call).Arguments[1]).Empty()
	if (hasFixedPattern || choosesByParameter(c)) && anyIndex(isKey) {
		return true
	}
	return anyIndex(func(t *catalog.Table, ix *catalog.Index, column catalog.ColumnID) bool {
		return ix.Predicate != 0 && slices.Contains(t.Column(ix.Predicate).Uses, column)
	})
}

// isKey reports whether a column is a key column of an index, or is used by one of its key expressions.
func isKey(t *catalog.Table, ix *catalog.Index, column catalog.ColumnID) bool {
	return slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
		key := t.Column(k.Column)
		return k.Column == column || (key != nil && slices.Contains(key.Uses, column))
	})
}

func hasParameter(s plan.Scalar) bool {
	return plan.AnyScalar(s, func(x plan.Scalar) bool {
		_, ok := x.(*plan.Parameter)
		return ok
	})
}

// choosesByParameter reports whether parameters alone decide if a part of a condition that uses columns is evaluated.
func choosesByParameter(c plan.Scalar) bool {
	decides := func(s plan.Scalar) bool { return hasParameter(s) && plan.IsConstant(s) && !plan.HasSubquery(s) }
	return plan.AnyScalar(c, func(s plan.Scalar) bool {
		var tests []plan.Scalar
		switch x := s.(type) {
		case *plan.Or:
			for _, arm := range x.Arguments {
				tests = plan.Conjuncts(arm, tests)
			}
		case *plan.Coalesce:
			tests = x.Arguments[:1]
		case *plan.Case:
			tests = []plan.Scalar{x.Whens[0].Condition}
		}
		return slices.ContainsFunc(tests, decides) && !plan.ColumnsOf(s).Empty()
	})
}
