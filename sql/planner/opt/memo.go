package opt

import (
	"iter"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// group is a set of logically equivalent expressions in the memo, as in the Volcano and Cascades optimizers. It
// represents either a node of the normalized tree or all ways to join a set of relations. It caches the properties that
// its expressions share, and the cheapest plan for each set of required properties. The memo is the graph of all
// groups.
type group struct {
	// node is the node of the normalized tree. Plans are built from the groups in inputs, not from the node's own
	// children. For a join group, node is nil and pairs lists the alternatives.
	node   plan.Node
	inputs []*group
	pairs  []*joinPair
	output plan.ColumnSet
	// rows is the estimated row count. It is negative until rowsOf has computed it.
	rows    float64
	winners []winner
	// orders are the orders that the group can provide without sorting. They are valid if ordersKnown is set.
	orders      [][]plan.OrderKey
	ordersKnown bool
	// Most groups have one input and one winner. These arrays are the initial storage of the slices inputs and winners,
	// which saves two allocations per group.
	firstInput  [1]*group
	firstWinner [1]winner
}

// winner is the cheapest plan that provides some required properties.
type winner struct {
	required
	plan plan.Node
}

// required holds the physical properties that a parent requires: the sort order, and the fraction of the rows that it
// will read (0 < fraction ≤ 1). A small fraction favors plans with a low startup cost.
type required struct {
	order    []plan.OrderKey
	fraction float64
}

// allRowsAnyOrder asks for all rows in any order.
var allRowsAnyOrder = required{fraction: 1}

// fractionOf returns rows as a fraction of all, for required.fraction.
func fractionOf(rows, all float64) float64 {
	if rows >= all {
		return 1
	}
	return math.Max(rows, 1) / all
}

// groupOf adds a normalized tree to the memo and returns the group of its root.
func (o *optimizer) groupOf(n plan.Node) *group {
	o.Poll()
	switch x := n.(type) {
	case *plan.JoinGroup:
		o.locateJoinHints(n)
		return o.joinedGroup(n)
	case *plan.Join:
		o.locateJoinHints(n)
		if !x.Lateral {
			return o.joinedGroup(n)
		}
	case *plan.Filter:
		if o.filtersOuterJoin(x) && o.relationsIn(x, maxRelations+1) <= maxRelations {
			o.locateJoinHints(n)
			return o.joinedGroup(n)
		}
	case *plan.Scan:
		o.noteExpressions(x)
		return &group{node: n, rows: -1}
	case *plan.VirtualScan:
		return &group{node: n, rows: -1}
	case *plan.Aggregate:
		if len(x.GroupBy) > 0 && len(x.Aggregates)+len(x.GroupingSets) == 0 && o.hasOneGroup(x.Input, x.GroupBy) {
			return o.groupOf(firstRowOf(x.Input))
		}
	case *plan.DistinctRows:
		if o.hasOneGroup(x.Input, x.On) {
			return o.groupOf(firstRowOf(x.Input))
		}
	case *plan.With:
		// Plan the CTEs first, because the estimates of their scans need their row counts.
		with := &plan.With{CTEs: slices.Clone(x.CTEs), Input: x.Input}
		for i, t := range x.CTEs {
			with.CTEs[i] = o.plannedCTE(t.CTE, o.best(o.groupOf(t.Query), allRowsAnyOrder))
		}
		return &group{node: with, inputs: []*group{o.groupOf(x.Input)}, rows: -1}
	}
	g := &group{rows: -1}
	g.inputs = g.firstInput[:0]
	g.node = plan.MapNode(n, func(in plan.Node) plan.Node {
		g.inputs = append(g.inputs, o.groupOf(in))
		if x, ok := n.(*plan.RecursiveUnion); ok && len(g.inputs) == 1 {
			o.noteInitialRows(x, g.inputs[0])
		}
		return in
	}, o.planScalar)
	return g
}

// plannedCTE pairs a CTE with its planned query, and records the row count for the estimates of its scans.
func (o *optimizer) plannedCTE(t *plan.CTE, query plan.Node) plan.WithQuery {
	if o.cteRows == nil {
		o.cteRows = map[*plan.CTE]float64{}
	}
	o.cteRows[t] = query.Estimated().Rows
	return plan.WithQuery{CTE: t, Query: query}
}

// columns returns the columns that every plan of the group yields. A plan may yield more.
func (g *group) columns() plan.ColumnSet {
	if g.output.Empty() && g.node != nil {
		g.output = plan.ColumnSetOf(g.node.Output()...)
	}
	return g.output
}

// best returns the cheapest plan for a group that provides the required properties.
func (o *optimizer) best(g *group, r required) plan.Node {
	for i := range g.winners {
		if w := &g.winners[i]; w.fraction == r.fraction && slices.Equal(w.order, r.order) {
			return w.plan
		}
	}
	o.Charge(plan.NodeBytes / 4)
	c := candidates{o: o, required: r}
	if g.node == nil {
		o.addJoins(&c, g)
		c.lastResort(func(c *candidates) { o.addHintedJoins(c, g) })
	} else {
		o.addImplementations(&c, g)
	}
	if g.winners == nil {
		g.winners = g.firstWinner[:0]
	}
	g.winners = append(g.winners, winner{required: r, plan: c.plan})
	return c.plan
}

// candidates keeps the cheapest of the candidate plans for one group and one set of required properties.
type candidates struct {
	o *optimizer
	required
	plan plan.Node
	cost float64
	// violations is the result of optimizer.violations for plan. forced is set within lastResort.
	violations int
	forced     bool
	// after are conditions that add puts on top of each candidate.
	after []plan.Scalar
}

// pairsOf yields the ways to join the relations of g. The candidates for each get its joinPair.after on top.
func (c *candidates) pairsOf(g *group) iter.Seq[*joinPair] {
	return func(yield func(*joinPair) bool) {
		for _, p := range g.pairs {
			c.after = p.after
			if !yield(p) {
				break
			}
		}
		c.after = nil
	}
}

// costOf returns the cost of reading the required fraction of a plan's rows.
func (r *required) costOf(startup, total float64) float64 {
	return startup + (total-startup)*r.fraction
}

// cannotWin reports whether a plan with the given costs is no cheaper than the best candidate so far, so that it need
// not be built.
func (c *candidates) cannotWin(startup, total float64) bool {
	return c.plan != nil && c.violations == 0 && c.costOf(startup, total) >= c.cost
}

// add considers a candidate plan, with a sort on top if it lacks the required order, and keeps it if it is the cheapest
// so far.
func (c *candidates) add(n plan.Node) {
	c.o.Poll()
	if len(c.after) > 0 {
		e := n.Estimated()
		n = costed(&plan.Filter{Input: n, Conditions: c.after}, e.Rows, e.Startup,
			e.Cost+c.o.filterCost(c.after, e.Rows))
	}
	if len(c.order) > 0 {
		n = c.o.sorted(n, c.order, c.fraction)
	}
	e := n.Estimated()
	cost, violations := c.costOf(e.Startup, e.Cost), c.o.violations(n)
	if c.plan == nil || violations < c.violations || (violations == c.violations && cost < c.cost) {
		c.plan, c.cost, c.violations = n, cost, violations
	}
}

// sorted returns a plan that yields the rows of n in the given order. It adds no sort if n has that order, and an
// incremental sort if n has a prefix of it.
func (o *optimizer) sorted(n plan.Node, order []plan.OrderKey, fraction float64) plan.Node {
	keys, constants := o.provided(n)
	if o.ordered(keys, constants, order, n) {
		return n
	}
	s := &plan.Sort{Input: n, Keys: order}
	in := n.Estimated()
	penalty := o.penalty(plan.Sorts)
	if o.options.Disabled&plan.IncrementalSorts == 0 {
		for k := len(order) - 1; k > 0; k-- {
			if o.ordered(keys, constants, order[:k], n) {
				s.Presorted = k
				break
			}
		}
	}
	varying := slices.DeleteFunc(plan.KeyColumns(order[:s.Presorted]), constants.Has)
	if len(varying) == 0 { // All rows would be in one run.
		s.Presorted = 0
	} else {
		runs := math.Max(1, o.distinctAmong(varying, n, in.Rows))
		run := sortCost(in.Rows / runs)
		return costed(s, in.Rows, penalty+in.Startup+(in.Cost-in.Startup)/runs+run,
			penalty+in.Cost+runs*run+in.Rows*0.1)
	}
	kept := math.Max(1, in.Rows*fraction)
	work := in.Cost + in.Rows*math.Log2(kept+2)*0.1
	return costed(s, in.Rows, penalty+work, penalty+work+in.Rows*0.05)
}
