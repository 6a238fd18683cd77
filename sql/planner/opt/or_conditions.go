package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// factorOr extracts the conjuncts that all disjuncts of an OR share: (a AND b) OR (a AND c) → a AND (b OR c).
func (o *optimizer) factorOr(c plan.Scalar) []plan.Scalar {
	o.Poll()
	or, ok := c.(*plan.Or)
	if !ok {
		return []plan.Scalar{c}
	}
	common := plan.Conjuncts(or.Arguments[0], nil)
	for _, arm := range or.Arguments[1:] {
		list := plan.Conjuncts(arm, nil)
		common, _ = plan.Partition(common, func(x plan.Scalar) bool {
			return slices.ContainsFunc(list, func(y plan.Scalar) bool { return plan.EqualScalars(x, y) })
		})
	}
	if len(common) == 0 || !o.Apply(plan.FactorOr) {
		return []plan.Scalar{c}
	}
	arms := make([]plan.Scalar, len(or.Arguments))
	for i, arm := range or.Arguments {
		_, rest := plan.Partition(plan.Conjuncts(arm, nil), func(x plan.Scalar) bool {
			return slices.ContainsFunc(common, func(y plan.Scalar) bool { return plan.EqualScalars(x, y) })
		})
		arms[i] = plan.Conjunction(rest)
		if arms[i] == nil {
			return common
		}
	}
	return append(common, o.binder.Fold(&plan.Or{Arguments: arms}))
}

// maxDerivedSelectivity is the highest selectivity at which a condition derived from an OR is worth checking.
const maxDerivedSelectivity = 0.9

// deriveFromOr returns conditions on one table that are implied by an OR over several tables, so that they can be
// pushed into that table's scan. The parameter own holds the table's columns. For example:
//
//	(a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4)   implies   a.x = 1 OR a.x = 3
//
// The OR itself must still be checked. Its selectivity is corrected for the rows that the derived conditions have
// already removed.
func (o *optimizer) deriveFromOr(or *plan.Or, own plan.ColumnSet) []plan.Scalar {
	o.Poll()
	about := impliedConditionOn(or, own)
	if about == nil {
		return nil
	}
	list := o.factorOr(about)
	selectivity := o.selectivity(list)
	if selectivity > maxDerivedSelectivity || !o.Apply(plan.DeriveFromOr) {
		return nil
	}
	if o.derivedSelectivity == nil {
		o.derivedSelectivity = map[*plan.Or]float64{}
	}
	if before, ok := o.derivedSelectivity[or]; ok {
		selectivity *= before
	}
	o.derivedSelectivity[or] = selectivity
	return list
}

// impliedConditionOn returns a condition that c implies and that uses only columns in the set own, or nil if there is
// none. It omits expressions that may raise an error, such as 1 / a.d > 0, because a condition that it drops could be
// their guard.
func impliedConditionOn(c plan.Scalar, own plan.ColumnSet) plan.Scalar {
	or, ok := c.(*plan.Or)
	if used := plan.ColumnsOf(c); used.SubsetOf(own) {
		if used.Empty() || plan.IsVolatile(c) || plan.HasSubquery(c) || mayFail(c) {
			return nil
		}
		return c
	}
	if !ok {
		return nil
	}
	var arms []plan.Scalar
	for _, arm := range or.Arguments {
		var parts []plan.Scalar
		for _, part := range plan.Conjuncts(arm, nil) {
			if about := impliedConditionOn(part, own); about != nil {
				parts = append(parts, about)
			}
		}
		switch about := plan.Conjunction(parts).(type) {
		case nil:
			return nil
		case *plan.Or:
			arms = append(arms, about.Arguments...)
		default:
			arms = append(arms, about)
		}
	}
	return &plan.Or{Arguments: arms}
}

// expandColumnList turns $1 IN (sender, recipient) into $1 = sender OR $1 = recipient, which can use an index on each
// column. It returns any other condition unchanged.
func (o *optimizer) expandColumnList(c plan.Scalar) plan.Scalar {
	in, ok := c.(*plan.InList)
	isColumn := func(s plan.Scalar) bool { return comparedColumn(plan.StripTextCast(s)) != 0 }
	if !ok || in.Negated || len(in.Items) < 2 || len(in.Items) > maxArms {
		return c
	}
	if slices.ContainsFunc(in.Items, func(s plan.Scalar) bool { return !isColumn(s) }) {
		return c
	}
	isRepeatable := isColumn(in.Left) ||
		(plan.IsConstant(in.Left) && !plan.HasSubquery(in.Left) && !plan.IsVolatile(in.Left))
	if !isRepeatable || !o.Apply(plan.ExpandColumnList) {
		return c
	}
	or := &plan.Or{}
	for _, item := range in.Items {
		or.Arguments = append(or.Arguments,
			&plan.Call{Function: in.Equal, Arguments: []plan.Scalar{in.Left, item}, Operator: "="})
	}
	return or
}
