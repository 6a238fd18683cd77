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

// hasOneGroup reports whether all rows of n are equal in some columns, so that the first can stand for them.
func (o *optimizer) hasOneGroup(n plan.Node, columns []plan.ColumnID) bool {
	return plan.ColumnSetOf(columns...).SubsetOf(o.constantColumns(n)) && !plan.NodeIsVolatile(n) &&
		o.Apply(plan.PushLimit)
}

// constantColumns returns columns that conditions in a normalized tree make equal in all of its rows.
func (o *optimizer) constantColumns(n plan.Node) (set plan.ColumnSet) {
	switch x := n.(type) {
	case *plan.Scan:
		for _, k := range o.constraintsOf(x.Columns, x.Filter) { // Values of an outer row count too.
			if k != nil && k.exact && len(k.equal) == 1 {
				set.Add(k.column)
			}
		}
	case *plan.Filter:
		return plan.WithConstantColumns(o.constantColumns(x.Input), x.Conditions)
	case *plan.Sort:
		return o.constantColumns(x.Input)
	case *plan.Project:
		set = o.constantColumns(x.Input)
		for _, i := range x.Items {
			if v, ok := i.Value.(*plan.Variable); ok && set.Has(v.ID) {
				set.Add(i.ID)
			}
		}
	case *plan.JoinGroup:
		for _, in := range x.Members {
			set.Union(o.constantColumns(in))
		}
	case *plan.Join:
		if x.Kind != plan.Right && x.Kind != plan.Full {
			return o.constantColumns(x.Left)
		}
	}
	return set
}

func firstRowOf(n plan.Node) *plan.Limit { return &plan.Limit{Input: n, Count: bigint(1)} }
