package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// canEliminateLeftJoin reports whether a left join can be eliminated, because each left row has at most one match and
// no right column is needed.
func (o *optimizer) canEliminateLeftJoin(x *plan.Join, needed plan.ColumnSet) bool {
	if x.Kind != plan.Left || x.Lateral || plan.ColumnSetOf(x.Right.Output()...).Intersects(needed) ||
		slices.ContainsFunc(x.On, plan.IsVolatile) || plan.NodeIsVolatile(x.Right) {
		return false
	}
	return o.IsUnique(x.Right, plan.WithEqualColumns(plan.ColumnSetOf(x.Left.Output()...), x.On))
}

// neededGroups returns the GROUP BY columns of x that must be kept. A column is dropped if it is not in the set needed
// and the other grouping columns determine it. For example, GROUP BY id, name becomes GROUP BY id if id is the primary
// key and nothing above uses name.
func (o *optimizer) neededGroups(x *plan.Aggregate, needed plan.ColumnSet) []plan.ColumnID {
	groups := slices.Clone(x.GroupBy)
	for i := len(groups) - 1; i >= 0 && len(groups) > 1; i-- {
		if id := groups[i]; !needed.Has(id) {
			others := plan.ColumnSetOf(groups...)
			others.Remove(id)
			if o.Determines(x.Input, others, id) && o.Apply(plan.EliminateGroupColumns) {
				groups = slices.Delete(groups, i, i+1)
			}
		}
	}
	return groups
}
