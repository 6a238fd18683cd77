package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// pullUpProjections moves the projections of a join's inputs above the join, as PostgreSQL does. An expression then
// cannot fail for a row that the join discards, and joins below the projection can be reordered with this one.
func (o *optimizer) pullUpProjections(j *plan.Join) plan.Node {
	top := &plan.Project{}
	anything := func(plan.Scalar) bool { return true }
	var right plan.ColumnSet
	switch j.Kind {
	case plan.Inner:
		right = o.takeItems(j, &j.Right, top, anything)
	case plan.Left:
		// From the right side of a left join, only a plain column reference can move up. Any other expression, such as
		// the constant 1 or coalesce(b.x, 0), might not be NULL for a left row without a match if it were computed
		// above the join.
		var own plan.ColumnSet
		plan.AddProducedColumns(j.Right, &own)
		right = o.takeItems(j, &j.Right, top, func(s plan.Scalar) bool {
			v, ok := s.(*plan.Variable)
			return ok && own.Has(v.ID)
		})
	case plan.Semi, plan.Anti:
		o.takeItems(j, &j.Right, &plan.Project{}, anything)
	}
	left := o.takeItems(j, &j.Left, top, anything)
	if len(top.Items) == 0 {
		return j
	}
	left.Union(right)
	top.Input, top.Keep = j, left.IDs()
	return top
}

// takeItems pulls up the projection at *side, which is one input of the join j. It moves to the projection top those
// items that can be computed above the join and for which the callback may returns true. It returns the output columns
// that *side must still supply.
func (o *optimizer) takeItems(
	j *plan.Join, side *plan.Node, top *plan.Project, may func(plan.Scalar) bool,
) plan.ColumnSet {
	rest := plan.ColumnSetOf((*side).Output()...)
	p, ok := (*side).(*plan.Project)
	if !ok || j.Kind == plan.Full ||
		slices.ContainsFunc(p.Items, func(i plan.Item) bool { return plan.IsVolatile(i.Value) }) {
		return rest
	}
	for {
		in, ok := p.Input.(*plan.Project)
		if !ok {
			break
		}
		merged, ok := o.mergeProjects(p, in).(*plan.Project)
		if !ok {
			break
		}
		p = merged
	}
	var needed plan.ColumnSet // columns that must still be computed below the join
	if j.Lateral {
		needed = plan.FreeColumns(j.Right)
	}
	for _, c := range j.On {
		if j.NullAware || plan.IsVolatile(c) {
			needed.Union(plan.ColumnsOf(c))
		}
	}
	// used holds the columns that the join conditions or the items of top refer to. Moving such an item up copies its
	// expression into them.
	used := plan.ColumnsOf(j.On...)
	for _, i := range top.Items {
		plan.AddColumns(&used, i.Value)
	}
	values := map[plan.ColumnID]plan.Scalar{}
	var stay []plan.Item
	for _, i := range p.Items {
		wouldRepeat := isGrouped(p) && callsRoutine(i.Value)
		if needed.Has(i.ID) || !may(i.Value) || wouldRepeat || (used.Has(i.ID) && plan.HasSubquery(i.Value)) {
			stay = append(stay, i)
			continue
		}
		values[i.ID] = i.Value
		rest.Remove(i.ID)
	}
	grows := func(s plan.Scalar) bool { return growsTooMuch(s, values) }
	if len(values) == 0 || slices.ContainsFunc(j.On, grows) ||
		slices.ContainsFunc(top.Items, func(i plan.Item) bool { return grows(i.Value) }) ||
		!o.Apply(plan.PullUpProjections) {
		return plan.ColumnSetOf((*side).Output()...)
	}
	*side = p.Input
	if len(stay) > 0 {
		*side = &plan.Project{Input: p.Input, Keep: plan.UniqueIDs(p.Input.Output()), Items: stay}
	}
	moved := func(s plan.Scalar) plan.Scalar { return o.refold(plan.Substitute(s, values)) }
	j.On, _ = plan.MapList(j.On, moved)
	// If the right input is lateral, the items already taken from it can refer to the items that are being moved now.
	top.Items, _ = plan.MapItems(top.Items, moved)
	for _, i := range p.Items {
		if values[i.ID] != nil {
			top.Items = append(top.Items, i)
		}
	}
	return rest
}

// filterBelow applies conditions to n, below its projections where possible, so that those are not computed for
// discarded rows.
func (o *optimizer) filterBelow(n plan.Node, conditions []plan.Scalar) plan.Node {
	p, ok := n.(*plan.Project)
	if !ok || !o.Allows(plan.PushConditions) {
		return plan.WithFilter(n, conditions)
	}
	below, above := o.translate(p, conditions)
	if len(below) == 0 {
		return plan.WithFilter(n, above)
	}
	return plan.WithFilter(&plan.Project{Input: o.filterBelow(p.Input, below), Keep: p.Keep, Items: p.Items}, above)
}

// translate rewrites conditions on the output of the projection x as conditions on its input, and returns them in the
// result below. For example, y > 0 over the item y = a + 1 becomes a + 1 > 0. The result above has the conditions that
// must stay above the projection, for example because they are volatile or use an item that must be computed only once.
func (o *optimizer) translate(x *plan.Project, conditions []plan.Scalar) (below, above []plan.Scalar) {
	values := map[plan.ColumnID]plan.Scalar{}
	var opaque plan.ColumnSet
	for _, i := range x.Items {
		if plan.IsVolatile(i.Value) || plan.HasSubquery(i.Value) {
			opaque.Add(i.ID)
		} else {
			values[i.ID] = i.Value
		}
	}
	translatable, above := plan.Partition(conditions, func(c plan.Scalar) bool {
		return notVolatile(c) && !plan.ColumnsOf(c).Intersects(opaque) && !growsTooMuch(c, values)
	})
	for _, c := range translatable {
		below = plan.Conjuncts(o.refold(plan.Substitute(c, values)), below)
	}
	return below, above
}

// maxSubstitutionGrowth bounds the nodes that a rewrite may add by copying the expressions of a projection.
const maxSubstitutionGrowth = 1000

// growsTooMuch reports whether replacing the columns in s by their expressions in the map values would make s too large
// or too deep. An expression is copied for each reference to its column, so nested subqueries such as SELECT x + x AS x
// FROM (SELECT x + x AS x FROM …) would otherwise grow exponentially.
func growsTooMuch(s plan.Scalar, values map[plan.ColumnID]plan.Scalar) bool {
	var seen plan.ColumnSet
	growth := 0
	return plan.TooHighToSubstitute(s) || plan.AnyScalar(s, func(x plan.Scalar) bool {
		if v, ok := x.(*plan.Variable); ok && values[v.ID] != nil {
			if seen.Has(v.ID) {
				growth += plan.SizeOf(values[v.ID], maxSubstitutionGrowth+1) - 1
			}
			if !seen.Has(v.ID) && plan.TooHighToSubstitute(values[v.ID]) {
				return true
			}
			seen.Add(v.ID)
		}
		return growth > maxSubstitutionGrowth
	})
}
