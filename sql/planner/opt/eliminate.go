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
	constants := o.constantColumns(n)
	for _, id := range columns {
		if _, ok := constants[id]; !ok {
			return false
		}
	}
	return !plan.NodeIsVolatile(n) && o.Apply(plan.PushLimit)
}

// constantColumns returns columns that conditions in a normalized tree make equal in all of its rows. Each has its
// equality with a constant, or nil if there is none, as for a column that equals a value of an outer row.
func (o *optimizer) constantColumns(n plan.Node) map[plan.ColumnID]*plan.Equality {
	set := map[plan.ColumnID]*plan.Equality{}
	o.addConstantColumns(set, n)
	return set
}

func (o *optimizer) addConstantColumns(set map[plan.ColumnID]*plan.Equality, n plan.Node) {
	o.Poll()
	var conditions []plan.Scalar
	switch x := n.(type) {
	case *plan.Scan:
		for _, k := range o.constraintsOf(x.Columns, x.Filter) {
			if k != nil && k.exact && len(k.equal) == 1 {
				set[k.column] = nil
			}
		}
		conditions = x.Filter
	case *plan.Filter:
		o.addConstantColumns(set, x.Input)
		conditions = x.Conditions
	case *plan.Sort, *plan.JoinGroup:
		for _, in := range n.Inputs() {
			o.addConstantColumns(set, in)
		}
	case *plan.Project:
		o.addConstantColumns(set, x.Input)
		for _, i := range x.Items {
			v, ok := i.Value.(*plan.Variable)
			if !ok {
				continue
			}
			if e, ok := set[v.ID]; e != nil {
				renamed := map[plan.ColumnID]plan.Scalar{v.ID: o.Variable(i.ID)}
				conditions = append(conditions, plan.Substitute(e.Call, renamed))
			} else if ok {
				set[i.ID] = nil
			}
		}
	case *plan.Join:
		if x.Kind != plan.Right && x.Kind != plan.Full {
			o.addConstantColumns(set, x.Left)
		}
	}
	_, _, constants := parseEqualities(conditions)
	for _, e := range constants {
		set[e.Left.ID] = e
	}
}

func firstRowOf(n plan.Node) *plan.Limit { return &plan.Limit{Input: n, Count: bigint(1)} }
