package opt

import (
	"math"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// maxExhaustive is the largest number of relations for which all join orders are considered. Larger joins are ordered
// greedily and by a beam search.
const maxExhaustive = 8

// joinPair is one way to compute a set of relations by joining two subsets.
type joinPair struct {
	kind        plan.JoinKind
	nullAware   bool
	left, right *group
	on          []plan.Scalar
	// rightTree is the normalized tree that right stands for. It is nil if right is a set of relations that only the
	// search has put together.
	rightTree plan.Node
	// equalLeft and equalRight are the operands of the equalities in on that a hash or merge join can use. rest are the
	// other conditions.
	equalLeft, equalRight, rest []plan.Scalar
	// after are the conditions on the result of the join. See candidates.pairsOf.
	after []plan.Scalar
}

// joinedGroup adds a join tree to the memo, with a group for each subset of its relations that the search considers. It
// returns the group of the whole tree.
func (o *optimizer) joinedGroup(n plan.Node) *group {
	g := &joinGraph{}
	all := g.add(o, n, maxRelations, true)
	if len(g.relations) == 1 {
		return g.relations[0]
	}
	top := g.searchLeading(o, all)
	if top != nil {
		return top
	}
	if len(g.relations) <= maxExhaustive {
		top = g.searchAll(o, g.components())
	} else {
		known := g.searchGreedily(o, g.components())
		g.addOrders(o, known, g.searchBeam(o))
		top = known[all]
	}
	if top == nil {
		top = g.asWritten(o)
	}
	return top
}

// pair records one way to compute a set of relations: joining the groups left and right, which contain the relations a
// and b. It adds that alternative to the memo group in the parameter to, which it creates if it is nil, and returns
// that group. If joining a and b would be invalid, it returns the parameter unchanged.
func (g *joinGraph) pair(o *optimizer, to, left, right *group, a, b relationSet) *group {
	edges, swapped, ok := g.crossing(a, b)
	if !ok {
		return to
	}
	if swapped {
		left, right, a, b = right, left, b, a
	}
	return g.join(o, to, left, right, a, b, edges)
}

// join is like pair, but applies the given edges without checking them.
func (g *joinGraph) join(o *optimizer, to, left, right *group, a, b relationSet, edges []*joinEdge) *group {
	p := &joinPair{kind: edges[0].kind, nullAware: edges[0].nullAware, left: left, right: right}
	p.rightTree, p.after = right.node, cheapestFirst(g.filtersAfter(a, b))
	if right.node == nil && p.kind != plan.Inner && edges[0].right == b {
		p.rightTree = edges[0].rightTree
	}
	for k, e := range edges {
		if isImplied(edges, k) {
			continue
		}
		for i := range e.conditions {
			c := &e.conditions[i]
			p.on = append(p.on, c.value)
			switch {
			case c.a != nil && c.ofA.within(a) && c.ofB.within(b):
				p.equalLeft, p.equalRight = append(p.equalLeft, c.a), append(p.equalRight, c.b)
			case c.a != nil && c.ofA.within(b) && c.ofB.within(a):
				p.equalLeft, p.equalRight = append(p.equalLeft, c.b), append(p.equalRight, c.a)
			default:
				p.rest = append(p.rest, c.value)
			}
		}
	}
	p.on, p.rest = cheapestFirst(p.on), cheapestFirst(p.rest)
	// Findings about a part of the set are visible only from the pairs that have that part as an input.
	if to != nil && o.options.Findings != nil {
		to.rows = max(to.rows, g.rowsOf(o, p, a|b))
	}
	if to == nil {
		to = &group{rows: g.rowsOf(o, p, a|b), output: left.columns().Clone()}
		if p.kind != plan.Semi && p.kind != plan.Anti {
			to.output.Union(right.columns())
		}
	}
	to.pairs = append(to.pairs, p)
	return to
}

// rowsOf estimates the rows of a set of relations from one way to join them.
func (g *joinGraph) rowsOf(o *optimizer, p *joinPair, set relationSet) float64 {
	rows := o.joinRows(p.kind, o.counted(p.left), o.counted(p.right), p.on) * o.selectivityAfter(p)
	return g.correctRows(o, set, o.withFoundRows(rows, p.left, p.right))
}

// isImplied reports whether edges[k], one of the equalities that connect the two inputs of a join, is made redundant by
// another in the same equivalence class. For example, if one input has already applied a = b, the join needs only one
// of a = c and b = c. The one that is kept belongs to the pair of relations with the most edges between them, so that
// the columns of a composite key are estimated together.
func isImplied(edges []*joinEdge, k int) bool {
	e := edges[k]
	if e.class == 0 || len(edges) == 1 {
		return false
	}
	between := func(set relationSet) int {
		n := 0
		for _, x := range edges {
			if x.eligible == set {
				n++
			}
		}
		return n
	}
	own := between(e.eligible)
	for i, x := range edges {
		if i != k && x.class == e.class {
			if n := between(x.eligible); n > own || (n == own && i < k) {
				return true
			}
		}
	}
	return false
}

// searchAll creates a group for every connected subset of the parts by dynamic programming, subsets before their
// supersets. It returns the group of all parts, or nil.
func (g *joinGraph) searchAll(o *optimizer, parts []component) *group {
	subsets := make([]component, 1<<len(parts))
	for i, p := range parts {
		subsets[1<<i] = p
	}
	for set := 3; set < len(subsets); set++ {
		lowest, whole := set&-set, &subsets[set]
		for a := (set - 1) & set; a > 0; a = (a - 1) & set {
			l, r := subsets[a], subsets[set&^a]
			if a&lowest != 0 && l.group != nil && r.group != nil {
				*whole = component{l.set | r.set, g.pair(o, whole.group, l.group, r.group, l.set, r.set)}
			}
		}
	}
	return subsets[len(subsets)-1].group
}

// components returns a component for each relation.
func (g *joinGraph) components() []component {
	parts := make([]component, len(g.relations))
	for i, r := range g.relations {
		parts[i] = component{1 << i, r}
	}
	return parts
}

// component is a set of relations that has been joined.
type component struct {
	set   relationSet
	group *group
}

// searchGreedily repeatedly joins the two components that add the least cost and rows, until one remains or no two
// can be joined. It returns all groups that it has considered.
func (g *joinGraph) searchGreedily(o *optimizer, parts []component) map[relationSet]*group {
	joined := map[relationSet]*group{}
	for _, p := range parts {
		joined[p.set] = p.group
	}
	costOf := func(g *group) float64 {
		best := o.best(g, allRowsAnyOrder)
		return best.Estimated().Cost + disabledCost*float64(o.violations(best))/violation
	}
	price := map[relationSet]float64{}
	for len(parts) > 1 {
		first, second, least := -1, -1, math.Inf(1)
		for i := range parts {
			for j := i + 1; j < len(parts); j++ {
				a, b := parts[i], parts[j]
				set := a.set | b.set
				cost, seen := price[set]
				if !seen {
					cost = math.Inf(1)
					if n := g.pair(o, nil, a.group, b.group, a.set, b.set); n != nil {
						joined[set] = n
						cost = costOf(n) + o.rowsOf(n) - costOf(a.group) - costOf(b.group)
					}
					price[set] = cost
				}
				if cost < least {
					first, second, least = i, j, cost
				}
			}
		}
		if first < 0 {
			break
		}
		set := parts[first].set | parts[second].set
		parts[first] = component{set, joined[set]}
		parts = append(parts[:second], parts[second+1:]...)
	}
	return joined
}

// asWritten joins the relations in the order of the normalized tree.
func (g *joinGraph) asWritten(o *optimizer) *group {
	groups := map[relationSet]*group{}
	for i, r := range g.relations {
		groups[1<<i] = r
	}
	var top *group
	for i := 0; i < len(g.edges); {
		a, b := g.edges[i].left, g.edges[i].right
		var edges []*joinEdge
		for ; i < len(g.edges) && g.edges[i].left == a && g.edges[i].right == b; i++ {
			edges = append(edges, &g.edges[i])
		}
		top = g.join(o, nil, groups[a], groups[b], a, b, edges)
		groups[a|b] = top
	}
	return top
}
