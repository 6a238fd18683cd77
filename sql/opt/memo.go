package opt

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/plan"
)

// group is a set of expressions that yield the same rows: a node of the normalized
// tree with what it can be run as, or all ways to join a set of relations. What its
// expressions have in common is found out once, and so is the cheapest plan for
// each requirement. All groups together are the memo.
type group struct {
	// node is the expression of the normalized tree. Its inputs are inputs, not the
	// nodes below it. Nil: the group joins relations, in one of pairs.
	node   plan.Node
	inputs []*group
	pairs  []*joinPair
	output plan.ColumnSet
	// rows is how many there probably are, less than zero until somebody asks.
	rows    float64
	winners []winner
	// orders are those that it may have without sorting, once ordersKnown.
	orders      [][]plan.OrderKey
	ordersKnown bool
	// Most groups have one input and one requirement: these are their places.
	firstInput  [1]*group
	firstWinner [1]winner
}

// winner is the cheapest plan for a requirement.
type winner struct {
	required
	plan plan.Node
}

// required is what the node above wants: rows sorted by order, and how large a
// part of them it will read (0 < fraction ≤ 1): a plan that yields its first rows
// soon may be better then than one that has all of them first.
type required struct {
	order    []plan.OrderKey
	fraction float64
}

// everything asks for all rows in any order.
var everything = required{fraction: 1}

// part is the fraction that some rows are of all.
func part(rows, all float64) float64 {
	if rows >= all {
		return 1
	}
	return math.Max(rows, 1) / all
}

// groupOf puts a normalized tree into the memo.
func (o *optimizer) groupOf(n plan.Node) *group {
	o.Poll()
	switch x := n.(type) {
	case *plan.JoinGroup:
		return o.joinedGroup(n)
	case *plan.Join:
		if !x.Lateral {
			return o.joinedGroup(n)
		}
	case *plan.Scan, *plan.VirtualScan:
		return &group{node: n, rows: -1}
	case *plan.With:
		// Who reads the tables asks for their sizes.
		for _, t := range x.CTEs {
			t.Query = o.best(o.groupOf(t.Query), everything)
		}
		return &group{node: x, inputs: []*group{o.groupOf(x.Input)}, rows: -1}
	}
	g := &group{rows: -1}
	g.inputs = g.firstInput[:0]
	g.node = plan.MapNode(n, func(in plan.Node) plan.Node {
		g.inputs = append(g.inputs, o.groupOf(in))
		return in
	}, o.planScalar)
	return g
}

// columns are what all plans of the group yield; they may yield more.
func (g *group) columns() plan.ColumnSet {
	if g.output.Empty() && g.node != nil {
		g.output = plan.ColumnSetOf(g.node.Output()...)
	}
	return g.output
}

// best returns the cheapest plan of a group that meets a requirement.
func (o *optimizer) best(g *group, r required) plan.Node {
	for i := range g.winners {
		if w := &g.winners[i]; w.fraction == r.fraction && slices.Equal(w.order, r.order) {
			return w.plan
		}
	}
	o.Charge(plan.NodeBytes / 4)
	c := choice{o: o, required: r}
	if g.node == nil {
		o.offerJoins(&c, g)
	} else {
		o.offerNode(&c, g)
	}
	if g.winners == nil {
		g.winners = g.firstWinner[:0]
	}
	g.winners = append(g.winners, winner{required: r, plan: c.plan})
	return c.plan
}

// choice finds the cheapest of the plans that are offered for a requirement.
type choice struct {
	o *optimizer
	required
	plan plan.Node
	cost float64
}

// costOf is what a plan costs for the part of its rows that is wanted.
func (r *required) costOf(startup, total float64) float64 {
	return startup + (total-startup)*r.fraction
}

// hopeless reports whether a plan of some cost needn't be made: a better one is
// there.
func (c *choice) hopeless(startup, total float64) bool {
	return c.plan != nil && c.costOf(startup, total) >= c.cost
}

// offer takes a plan, sorted if need be, where it is the cheapest so far.
func (c *choice) offer(n plan.Node) {
	c.o.Poll()
	if len(c.order) > 0 {
		n = c.o.sorted(n, c.order, c.fraction)
	}
	e := n.Estimated()
	if cost := c.costOf(e.Startup, e.Cost); c.plan == nil || cost < c.cost {
		c.plan, c.cost = n, cost
	}
}

// sorted returns the rows of a plan in an order, sorting them only as far as they
// aren't.
func (o *optimizer) sorted(n plan.Node, order []plan.OrderKey, fraction float64) plan.Node {
	keys, constants := o.provided(n)
	if o.ordered(keys, constants, order, n) {
		return n
	}
	s := &plan.Sort{Input: n, Keys: order}
	in := n.Estimated()
	off := o.penalty(plan.Sorts)
	if o.options.Disabled&plan.IncrementalSorts == 0 {
		for k := len(order) - 1; k > 0; k-- {
			if o.ordered(keys, constants, order[:k], n) {
				s.Presorted = k
				break
			}
		}
	}
	if s.Presorted > 0 {
		runs := math.Max(1, o.distinctAmong(keyColumns(order[:s.Presorted]), n, in.Rows))
		run := sortCost(in.Rows / runs)
		return costed(s, in.Rows, off+in.Startup+(in.Cost-in.Startup)/runs+run, off+in.Cost+runs*run+in.Rows*0.1)
	}
	kept := math.Max(1, in.Rows*fraction)
	work := in.Cost + in.Rows*math.Log2(kept+2)*0.1
	return costed(s, in.Rows, off+work, off+work+in.Rows*0.05)
}

func keyColumns(keys []plan.OrderKey) []plan.ColumnID {
	ids := make([]plan.ColumnID, len(keys))
	for i, k := range keys {
		ids[i] = k.ID
	}
	return ids
}

// costed sets what the planner expects of a node: startup is the cost until its
// first row.
func costed(n plan.Node, rows, startup, total float64) plan.Node {
	*n.Estimated() = plan.Estimate{Rows: rows, Startup: startup, Cost: total}
	return n
}

// disabledCost is what a method costs on top that is turned off.
const disabledCost = 1e10

// penalty is what methods cost on top for being turned off.
func (o *optimizer) penalty(m plan.Methods) float64 {
	cost := 0.0
	for off := o.options.Disabled & m; off != 0; off &= off - 1 {
		cost += disabledCost
	}
	return cost
}
