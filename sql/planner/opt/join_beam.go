package opt

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// A greedy search cannot see that a join is worth its cost because a selective one can follow it. For joins that are
// too large for the exhaustive search, a beam search therefore proposes further orders. It adds one relation at a time
// and keeps the best sets of each size, which is exhaustive for up to nine relations. Its estimates are plain
// arithmetic. Only its best orders enter the memo, where they compete with the greedy one at their real costs.

const (
	// beamWork is the number of sets of each size times the number of relations.
	beamWork = 1280
	// beamOrders is the number of orders that enter the memo.
	beamOrders = 3
)

// partialOrder is an order in which some relations can be joined.
type partialOrder struct {
	set        relationSet
	before     *partialOrder // without the last relation, or nil
	rows, cost float64
}

// beam is the state of a beam search.
type beam struct {
	o     *optimizer
	graph *joinGraph
	// neighbors has, for each relation, those that its edges mention.
	neighbors []relationSet
	steps     map[stepKey]joinStep
}

// stepKey identifies the join of a relation to a set by the relation's neighbors in that set.
type stepKey struct {
	relation  int
	neighbors relationSet
}

// joinStep has the estimates of a join for each row of its left input.
type joinStep struct {
	rows   float64
	lookup float64 // the cost of a lookup join, or +Inf
}

// searchBeam returns the best complete orders, of which there may be none.
func (g *joinGraph) searchBeam(o *optimizer) []*partialOrder {
	b := beam{o: o, graph: g, neighbors: make([]relationSet, len(g.relations)), steps: map[stepKey]joinStep{}}
	var kept []*partialOrder
	for i, r := range g.relations {
		for _, e := range g.edges {
			if e.eligible&(1<<i) != 0 {
				b.neighbors[i] |= e.eligible
			}
		}
		kept = append(kept, &partialOrder{set: 1 << i, rows: o.rowsOf(r), cost: b.costOf(i)})
	}
	for size := 2; size <= len(g.relations); size++ {
		var longer []*partialOrder
		positions := map[relationSet]int{}
		for _, p := range kept {
			o.Poll()
			for i := range g.relations {
				next := b.extend(p, i)
				if next == nil {
					continue
				}
				if at, known := positions[next.set]; !known || size == len(g.relations) {
					positions[next.set], longer = len(longer), append(longer, next)
				} else if next.cost < longer[at].cost {
					longer[at] = next
				}
			}
		}
		// Each row will cost something in each of the remaining joins.
		weight := float64(len(g.relations) - size)
		slices.SortStableFunc(longer, func(a, b *partialOrder) int {
			return cmp.Compare(a.cost+weight*a.rows, b.cost+weight*b.rows)
		})
		kept = longer[:min(len(longer), beamWork/len(g.relations))]
	}
	return kept[:min(len(kept), beamOrders)]
}

func (b *beam) costOf(relation int) float64 {
	return b.o.best(b.graph.relations[relation], allRowsAnyOrder).Estimated().Cost
}

// extend returns p followed by a relation, or nil if that join is not possible.
func (b *beam) extend(p *partialOrder, relation int) *partialOrder {
	own := relationSet(1) << relation
	if p.set&own != 0 || p.set&b.neighbors[relation] == 0 {
		return nil
	}
	edges, swapped, ok := b.graph.crossing(p.set, own)
	if !ok || swapped {
		return nil
	}
	key := stepKey{relation, p.set & b.neighbors[relation]}
	step, known := b.steps[key]
	if !known {
		step = b.estimate(b.graph.relations[relation], own, edges)
		b.steps[key] = step
	}
	right := b.o.rowsOf(b.graph.relations[relation])
	hash := b.costOf(relation) + min(p.rows, right)*hashCost + max(p.rows, right)*probeCost
	rows := p.rows * step.rows
	return &partialOrder{p.set | own, p, rows, p.cost + min(hash, startCost+max(p.rows, 1)*step.lookup) + rows*0.1}
}

func (b *beam) estimate(right *group, own relationSet, edges []*joinEdge) joinStep {
	var on []plan.Scalar
	scan, _ := right.node.(*plan.Scan)
	indexed := false
	for k, e := range edges {
		for _, c := range e.conditions {
			if !isImplied(edges, k) {
				on = append(on, c.value)
			}
			if c.ofB == own {
				c.a, c.ofA = c.b, own
			}
			indexed = indexed || (scan != nil && c.ofA == own && c.a != nil && b.o.indexBeginsWith(scan, c.a))
		}
	}
	selectivity := b.o.selectivity(on)
	step := joinStep{rows: b.o.rowsOf(right) * selectivity, lookup: math.Inf(1)}
	switch edges[0].kind {
	case plan.Semi, plan.Anti:
		step.rows = min(step.rows, 1)
	case plan.Left, plan.Full:
		step.rows = max(step.rows, 1)
	}
	if indexed {
		step.lookup = lookupCost * max(1, b.o.tableRows(scan.Table)*selectivity)
	}
	return step
}

// addOrders adds the sets of some orders to the memo, each with all ways to join it from two known sets. It updates
// known, which has the groups by their relations.
func (g *joinGraph) addOrders(o *optimizer, known map[relationSet]*group, orders []*partialOrder) {
	var sets []relationSet
	for _, p := range orders {
		for ; p.before != nil; p = p.before {
			sets = append(sets, p.set)
		}
	}
	slices.Sort(sets) // A set follows its subsets.
	parts := slices.Sorted(maps.Keys(known))
	for _, set := range slices.Compact(sets) {
		var joined *group
		for _, a := range parts {
			if b := set &^ a; a.within(set) && a&(set&-set) != 0 && known[b] != nil {
				joined = g.pair(o, joined, known[a], known[b], a, b)
			}
		}
		if known[set] == nil {
			parts = append(parts, set)
		}
		known[set] = joined
	}
}
