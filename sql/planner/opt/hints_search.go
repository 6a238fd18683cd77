package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file adds the alternatives that the search considers only for the sake of a hint.

// lastResort lets add propose plans that are not worth their risk or their planning time otherwise. The best of them
// wins only if it has fewer violations.
func (c *candidates) lastResort(add func(*candidates)) {
	if c.violations == 0 {
		return
	}
	other := candidates{o: c.o, required: c.required, forced: true}
	add(&other)
	if other.plan != nil && other.violations < c.violations {
		c.plan, c.cost, c.violations = other.plan, other.cost, other.violations
	}
}

// addHintedScans adds further ways to read a table that has a scan hint.
func (o *optimizer) addHintedScans(c *candidates, g *group, scan *plan.Scan, constraints []*constraint) {
	if o.hints == nil || o.hints.scans[scan.Relation] == nil {
		return
	}
	h, allowed := o.hints.scans[scan.Relation], *scan
	whole := &path{index: &scan.Table.Primary, used: make([]bool, len(scan.Filter))}
	if c.violations > 0 { // An ordered scan of everything would also satisfy IndexScan, but must not replace spans.
		c.add(o.scanBy(g, scan, whole, false, &c.required))
	}
	for _, ix := range allIndexes(scan.Table)[1:] {
		if !o.allowsIndex(h, plan.Access{Origin: scan.Origin, Table: scan.Table}, ix) {
			allowed.IgnoredIndexes = append(slices.Clip(allowed.IgnoredIndexes), ix.ID)
		}
	}
	o.addSearch(c, g, &allowed)
	// Each arm of a union should use an index, even if the table seems so small that reading all of it is cheaper.
	disabled := o.options.Disabled
	o.options.Disabled = disabled&^(plan.IndexScans|plan.IndexOnlyScans) | plan.FullScans
	c.lastResort(func(c *candidates) { o.addMultiIndexScans(c, g, &allowed, constraints) })
	o.options.Disabled = disabled
	if h.Negated {
		o.addSingleBitmaps(c, g, scan, constraints)
	} else {
		c.lastResort(func(c *candidates) { o.addSingleBitmaps(c, g, &allowed, constraints) })
	}
}

// addSingleBitmaps adds index unions that have only one index.
func (o *optimizer) addSingleBitmaps(c *candidates, g *group, scan *plan.Scan, constraints []*constraint) {
	if scan.Table.StoresAggregateStates() { // See addMultiIndexScans.
		return
	}
	for _, ix := range o.indexesFor(scan, scan.Filter) {
		p := o.pathFor(scan, ix, scan.Filter, constraints)
		if p.spans == nil {
			continue
		}
		key, columns := o.primaryKey(scan.Table, nil)
		rows := o.spanRows(scan, ix, p.spans, o.tableRows(scan.Table))
		entries := &plan.Scan{Table: scan.Table, Index: ix, Spans: p.spans, Columns: columns}
		costed(entries, rows, startCost, startCost+float64(len(p.spans))+rows)
		keys := costed(&plan.DistinctRows{Input: entries, On: key}, rows, startCost, entries.Cost+rows*aggregateCost)
		var rest []plan.Scalar
		for i, condition := range scan.Filter {
			if !p.used[i] {
				rest = append(rest, condition)
			}
		}
		o.addFetch(c, g, scan, keys, key, cheapestFirst(rest))
	}
}

// addHintedJoins adds merge joins that sort both inputs and nested loops over equalities, in both directions.
func (o *optimizer) addHintedJoins(c *candidates, g *group) {
	for p := range c.pairsOf(g) {
		o.addMergeJoins(c, g, p)
		o.addNestedLoop(c, g, p)
		if p.kind == plan.Inner {
			o.addMergeJoins(c, g, p.swapped())
			o.addNestedLoop(c, g, p.swapped())
		}
	}
}

// wantsReduction reports whether a hint asks for addSemiJoinReduction.
func (o *optimizer) wantsReduction() bool {
	return o.hints != nil &&
		slices.ContainsFunc(o.hints.list, func(h *boundHint) bool { return h.Method == hint.ReducedJoin })
}

// leavesOf returns the relations that hints can name within a set.
func (g *joinGraph) leavesOf(set relationSet) (leaves leafSet) {
	for i := range g.leaves {
		if set&(1<<i) != 0 {
			leaves.Union(g.leaves[i])
		}
	}
	return leaves
}

// correctRows applies the Rows hints to the estimate for a join.
func (g *joinGraph) correctRows(o *optimizer, set relationSet, rows float64) float64 {
	if o.hints == nil {
		return rows
	}
	isThis := func(j hintedJoin) bool { return sameLeaves(j.all, g.leavesOf(set)) }
	for _, h := range o.hints.list {
		if h.Kind == hint.Rows && slices.ContainsFunc(h.joins, isThis) {
			rows, h.applied = h.Correct(rows), true
		}
	}
	return rows
}

// searchLeading makes the joins that Leading hints ask for, as far as they are valid, and then orders the rest. It
// returns nil if there are no such joins, or if they lead to no complete order.
func (g *joinGraph) searchLeading(o *optimizer, all relationSet) *group {
	// A relation without a name may belong between the named ones, which the exhaustive search can find out.
	if o.hints == nil || (len(g.relations) <= maxExhaustive && slices.ContainsFunc(g.leaves, leafSet.Empty)) {
		return nil
	}
	parts := g.components()
	find := func(leaves leafSet) int {
		return slices.IndexFunc(parts, func(p component) bool { return sameLeaves(g.leavesOf(p.set), leaves) })
	}
	for _, h := range slices.Backward(o.hints.list) {
		for _, j := range h.joins {
			o.Poll()
			outer, inner := find(j.outer), find(j.inner)
			if outer < 0 || inner < 0 || outer == inner {
				continue
			}
			a, b := parts[outer], parts[inner]
			joined := g.pair(o, nil, a.group, b.group, a.set, b.set)
			if joined == nil && g.allowsProduct(a.set, b.set) {
				joined = g.join(o, nil, a.group, b.group, a.set, b.set, []*joinEdge{{}})
			}
			if joined != nil {
				parts[outer] = component{a.set | b.set, joined}
				parts = slices.Delete(parts, inner, inner+1)
			}
		}
	}
	switch {
	case len(parts) == len(g.relations):
		return nil
	case len(parts) <= maxExhaustive:
		return g.searchAll(o, parts)
	}
	return g.searchGreedily(o, parts)[all]
}

// allowsProduct reports whether no edge connects two sets, and they can be joined nevertheless because no outer, semi
// or anti join that is still to come has one of their relations on its inner side.
func (g *joinGraph) allowsProduct(a, b relationSet) bool {
	return !slices.ContainsFunc(g.edges, func(e joinEdge) bool {
		switch {
		case e.eligible.within(a) || e.eligible.within(b):
			return false
		case e.kind == plan.Inner:
			return e.eligible.within(a | b)
		case e.kind == plan.Full || e.kind == plan.Right:
			return (e.left|e.right)&(a|b) != 0
		}
		return e.right&(a|b) != 0
	})
}

// leadingFirst reorders a group that boundedGroup is about to split, so that the splits suit the hinted joins.
func (o *optimizer) leadingFirst(g *plan.JoinGroup) *plan.JoinGroup {
	if o.hints == nil {
		return g
	}
	o.locateJoinHints(g)
	first := o.shapeOf(&plan.JoinGroup{Members: g.Members[:maxGroup]}).leaves
	var joins []hintedJoin
	for _, h := range o.hints.list {
		if h.Kind != hint.Rows && !h.Negated {
			joins = append(joins, h.joins...)
		}
	}
	if !slices.ContainsFunc(joins, func(j hintedJoin) bool { return j.splitBy(first) }) {
		return g
	}
	depth := map[plan.Node]int{}
	for _, member := range g.Members {
		o.Poll()
		for _, j := range joins {
			if j.all.Intersects(o.shapeOf(member).leaves) {
				depth[member]++
			}
		}
	}
	members := slices.Clone(g.Members)
	slices.SortStableFunc(members, func(a, b plan.Node) int { return depth[b] - depth[a] })
	return &plan.JoinGroup{Members: members, On: g.On}
}

// hintedHedge returns the Hedge that a Fallback hint asks for, or nil. The other hints do not apply to its fallback.
// The arguments are those of hedged.
func (o *optimizer) hintedHedge(g *group, limit *plan.Limit, limitOver func(plan.Node) *plan.Limit) plan.Node {
	hints := o.hints
	if hints == nil || !slices.ContainsFunc(hints.list, func(h *boundHint) bool {
		return h.Kind == hint.Fallback && h.isAboutOneOf(o.shapeOf(limit).leaves)
	}) || !isRepeatable(limit) || !o.Apply(plan.HedgeLimit) {
		return nil
	}
	o.hints = nil
	defer func() { o.hints = hints }()
	safe := o.best(o.groupOf(g.node.(*plan.Limit).Input), allRowsAnyOrder)
	h := newHedge(g, limit, limitOver(safe), safe.Estimated().Cost)
	return costed(h, limit.Rows, limit.Cost, limit.Cost)
}
