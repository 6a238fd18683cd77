package opt

import (
	"math"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// nearestRows returns a plan that yields at least those rows of n that a Limit takes after a sort by a distance. It
// returns n unless an index makes that cheaper.
func (o *optimizer) nearestRows(n plan.Node, distance plan.Scalar, limit *plan.Limit) plan.Node {
	switch x := n.(type) {
	case *plan.Scan:
		return o.nearestScan(x, distance, limit)
	case *plan.Append:
		return o.nearestAppend(x, distance, limit)
	case *plan.Project: // It adds the hidden columns of a member.
		for _, item := range x.Items {
			if plan.ColumnsOf(distance).Intersects(plan.ColumnSetOf(item.ID)) {
				return n
			}
		}
		return withInput(n, o.nearestRows(x.Input, distance, limit))
	}
	return n
}

// nearestAppend is nearestRows for a hierarchy. Its nearest rows are among the nearest ones of each member.
func (o *optimizer) nearestAppend(n *plan.Append, distance plan.Scalar, limit *plan.Limit) plan.Node {
	if len(n.Order) > 0 {
		return n
	}
	c := *n
	c.Nearest = &plan.NearestRows{Distance: distance, Count: limit.Count, Offset: limit.Offset}
	c.Members, c.MemberIDs = nil, nil
	_, members := o.candidateMembers(n)
	o.costAppend(&c, math.Min(n.Rows, members*o.limitOf(limit, n.Rows)))
	if !o.prefers(&c, n) {
		return n
	}
	return &c
}
