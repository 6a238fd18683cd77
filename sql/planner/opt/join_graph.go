package opt

import (
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
)

// maxRelations is the maximum number of relations in one joinGraph. Ordering them costs the cube of their number.
const maxRelations = 24

// relationSet is a bitmap of indexes into joinGraph.relations.
type relationSet uint64

func (s relationSet) within(t relationSet) bool { return s&^t == 0 }

// joinGraph is the hypergraph of a join tree, from which the join order is chosen. Each edge is a join, with the
// relations that must be on its two sides for a reordering to preserve the result. Each condition of an inner join is a
// separate edge.
//
// The algorithm is the conflict detector CD-C of Moerkotte, Fender and Eich, "On the Correct and Complete Enumeration
// of the Core Search Space" (SIGMOD 2013).
type joinGraph struct {
	relations []*group
	outputs   []plan.ColumnSet
	edges     []joinEdge
	filters   []joinFilter
	// leaves has the relations that hints can name within each of relations. It is nil without hints.
	leaves []leafSet
}

// joinEdge is a join, or a condition of an inner join.
type joinEdge struct {
	kind       plan.JoinKind
	nullAware  bool
	conditions []joinCondition
	// class is the number that optimizer.closedClass has for an inner join's condition, or else 0. The edges of a class
	// imply each other.
	class int
	// left and right are the relations on the two sides of the join in the normalized tree.
	left, right relationSet
	// rightTree is the right side in the normalized tree. It is nil for a condition of an inner join.
	rightTree plan.Node
	// eligible are the relations that the inputs of a join must contain for the edge to apply. The paper calls this the
	// total eligibility set (TES).
	eligible relationSet
	rules    []conflictRule
}

// joinFilter is a condition on the result of an outer join, such as WHERE b.deleted IS NULL after a LEFT JOIN b. It
// applies to the first join that has all the relations in needs.
type joinFilter struct {
	condition plan.Scalar
	needs     relationSet
}

// conflictRule restricts the join orders in which an edge can be applied. If the relations being joined include at
// least one of the set any, they must include the whole set all.
type conflictRule struct{ any, all relationSet }

// joinCondition is a condition of a join.
type joinCondition struct {
	value plan.Scalar
	// a and b are the operands of an equality that a hash or merge join can use, or nil for other conditions. ofA and
	// ofB are the relations that they refer to.
	a, b     plan.Scalar
	ofA, ofB relationSet
}

// relationsIn counts the relations in a join tree. It stops descending once the count reaches limit.
func (o *optimizer) relationsIn(n plan.Node, limit int) int {
	switch x := n.(type) {
	case *plan.Join:
		if !x.Lateral && limit > 0 {
			l := o.relationsIn(x.Left, limit-1)
			return l + o.relationsIn(x.Right, limit-l)
		}
	case *plan.Filter:
		if o.filtersOuterJoin(x) {
			return o.relationsIn(x.Input, limit)
		}
	case *plan.JoinGroup:
		total := 0
		for _, in := range x.Members {
			total += o.relationsIn(in, limit-total)
		}
		return total
	}
	return 1
}

// add adds the join tree n to the graph and returns the set of its relations. The parameter room is the maximum number
// of relations that it may add. A subtree with too many relations becomes a single relation, whose join order is
// planned separately. isKept is set if a condition on n could also be checked on the result of the whole graph.
func (g *joinGraph) add(o *optimizer, n plan.Node, room int, isKept bool) relationSet {
	fits := o.relationsIn(n, room+1) <= room
	switch x := n.(type) {
	case *plan.Join:
		if x.Lateral || (!fits && len(g.relations) > 0) {
			break
		}
		var left, right relationSet
		keepsLeft, keepsRight := isKept && x.Kind != plan.Full && x.Kind != plan.Right, isKept && x.Kind == plan.Inner
		switch {
		case fits:
			left, right = g.add(o, x.Left, room, keepsLeft), g.add(o, x.Right, room, keepsRight)
		case o.relationsIn(x.Left, room) > o.relationsIn(x.Right, room):
			left = g.addRelation(o, x.Left)
			right = g.add(o, x.Right, room-1, keepsRight)
		default:
			right = g.addRelation(o, x.Right)
			left = g.add(o, x.Left, room-1, keepsLeft)
		}
		g.connect(joinEdge{
			kind: x.Kind, nullAware: x.NullAware, conditions: g.conditions(o, x.On), left: left, right: right,
			rightTree: x.Right,
		})
		return left | right
	case *plan.JoinGroup:
		if fits || len(g.relations) == 0 {
			return g.addInner(o, x, fits, room, isKept)
		}
	case *plan.Filter:
		if fits && isKept && o.filtersOuterJoin(x) {
			set := g.add(o, x.Input, room, true)
			for _, c := range x.Conditions {
				g.addFilter(c, set)
			}
			return set
		}
	}
	return g.addRelation(o, n)
}

// filtersOuterJoin reports whether the input of x is an outer join, and its conditions may move among other joins.
func (o *optimizer) filtersOuterJoin(x *plan.Filter) bool {
	j, ok := x.Input.(*plan.Join)
	mustStay := func(c plan.Scalar) bool { return plan.HasSubquery(c) || plan.IsVolatile(c) || isRowSecurityCheck(c) }
	return ok && j.Kind == plan.Left && !j.Lateral && !slices.ContainsFunc(x.Conditions, mustStay) &&
		o.Apply(plan.PushConditions)
}

// addFilter adds a condition on the join of a set. It must wait for each outer join that can make its columns NULL.
func (g *joinGraph) addFilter(c plan.Scalar, set relationSet) {
	needs := g.relationsOf(c)
	for known := relationSet(0); known != needs; {
		known = needs
		for i := range g.edges {
			if e := &g.edges[i]; needs&e.extended() != 0 {
				needs |= e.eligible
			}
		}
	}
	if bits.OnesCount64(uint64(needs)) < 2 { // No join would be the first.
		needs = set
	}
	g.filters = append(g.filters, joinFilter{c, needs})
}

// filtersAfter returns the conditions that apply to the result of joining two sets.
func (g *joinGraph) filtersAfter(a, b relationSet) (conditions []plan.Scalar) {
	for _, f := range g.filters {
		if f.needs.within(a|b) && !f.needs.within(a) && !f.needs.within(b) {
			conditions = append(conditions, f.condition)
		}
	}
	return conditions
}

func (g *joinGraph) addRelation(o *optimizer, n plan.Node) relationSet {
	in := o.groupOf(n)
	g.relations = append(g.relations, in)
	g.outputs = append(g.outputs, plan.ColumnSetOf(n.Output()...))
	if o.hints != nil {
		g.leaves = append(g.leaves, o.shapeOf(n).leaves)
	}
	return 1 << (len(g.relations) - 1)
}

// relationsOf returns the relations whose columns s refers to.
func (g *joinGraph) relationsOf(s plan.Scalar) relationSet {
	var set relationSet
	used := plan.ColumnsOf(s)
	for i, out := range g.outputs {
		if used.Intersects(out) {
			set |= 1 << i
		}
	}
	return set
}

func (g *joinGraph) conditions(o *optimizer, on []plan.Scalar) []joinCondition {
	list := make([]joinCondition, len(on))
	for i, c := range on {
		list[i].value = o.planScalar(c)
		call, ok := c.(*plan.Call)
		if !ok || !call.Function.IsEquality() ||
			!call.Function.Hashable || plan.IsVolatile(c) || plan.HasSubquery(c) {
			continue
		}
		ofA, ofB := g.relationsOf(call.Arguments[0]), g.relationsOf(call.Arguments[1])
		if ofA == 0 || ofB == 0 || ofA&ofB != 0 {
			continue
		}
		if a, b, ok := o.comparedForms(call.Arguments[0], call.Arguments[1]); ok {
			list[i].a, list[i].b, list[i].ofA, list[i].ofB = a, b, ofA, ofB
		}
	}
	return list
}

// addInner adds a group of inner joins as if it were a left-deep tree. Each condition belongs to the first join at
// which all of its relations are available. One that connects no two members belongs to the last join.
func (g *joinGraph) addInner(o *optimizer, x *plan.JoinGroup, fits bool, room int, isKept bool) relationSet {
	sets := make([]relationSet, len(x.Members))
	for i, in := range x.Members {
		if fits {
			sets[i] = g.add(o, in, room, isKept)
		} else {
			sets[i] = g.addRelation(o, in)
		}
	}
	conditions := g.conditions(o, x.On)
	uses := make([]relationSet, len(conditions))
	for i, c := range x.On {
		uses[i] = g.relationsOf(c)
		if e := plan.ParseEquality(c); e != nil && e.Right != nil {
			o.equals.unite(e.Left.ID, e.Right.ID)
		}
	}
	done, placed := sets[0], make([]bool, len(sets))
	placed[0] = true
	applied := make([]bool, len(conditions))
	for remaining := len(sets) - 1; remaining > 0; remaining-- {
		next := g.nextInput(x, sets, uses, placed, done)
		placed[next] = true
		connected := false
		for i := range conditions {
			if uses[i]&sets[next] != 0 && uses[i]&done != 0 && uses[i].within(done|sets[next]) {
				g.connect(joinEdge{
					conditions: conditions[i : i+1], class: o.closedClass[x.On[i]], left: done, right: sets[next],
				})
				connected, applied[i] = true, true
			} else if remaining == 1 && !applied[i] {
				g.connect(joinEdge{conditions: conditions[i : i+1], left: done, right: sets[next]})
			}
		}
		for _, l := range x.Links {
			a, b := sets[l[0]], sets[l[1]]
			if (a == sets[next] && b.within(done)) || (b == sets[next] && a.within(done)) {
				g.connect(joinEdge{left: done, right: sets[next], eligible: a&-a | b&-b})
				connected = true
			}
		}
		if !connected {
			g.connect(joinEdge{left: done, right: sets[next]})
		}
		done |= sets[next]
	}
	return done
}

// nextInput chooses the member of x that addInner joins next, and returns its index. Among the members that have not
// been joined yet (placed[i] is false), it prefers one that a condition or an entry of x.Links connects with those that
// have, which avoids a cross join. Otherwise it takes the first.
func (g *joinGraph) nextInput(x *plan.JoinGroup, sets, uses []relationSet, placed []bool, done relationSet) int {
	for i, set := range sets {
		if placed[i] {
			continue
		}
		if slices.ContainsFunc(uses, func(u relationSet) bool {
			return u&set != 0 && u&done != 0 && u.within(done|set)
		}) ||
			slices.ContainsFunc(x.Links, func(l [2]int) bool {
				return (l[0] == i && placed[l[1]]) || (l[1] == i && placed[l[0]])
			}) {
			return i
		}
	}
	return slices.Index(placed, false)
}

// connect adds an edge above the existing edges, and derives its conflict rules from them.
func (g *joinGraph) connect(e joinEdge) {
	for _, c := range e.conditions {
		e.eligible |= g.relationsOf(c.value) & (e.left | e.right)
	}
	// If the conditions mention no relation of one side, as in a cross join, the edge can be applied only after all
	// relations of that side have been joined.
	if e.eligible&e.left == 0 {
		e.eligible |= e.left
	}
	if e.eligible&e.right == 0 {
		e.eligible |= e.right
	}
	for i := range g.edges {
		below := &g.edges[i]
		switch all := below.left | below.right; {
		case all.within(e.left):
			if !g.associative(below, &e) {
				e.rules = append(e.rules, conflictRule{any: below.right, all: below.left})
			}
			if below.kind == plan.Full || e.kind == plan.Full {
				e.rules = append(e.rules, conflictRule{any: below.left, all: below.right})
			}
		case all.within(e.right):
			if !g.associative(&e, below) {
				e.rules = append(e.rules, conflictRule{any: below.left, all: below.right})
			}
			if below.kind != plan.Inner || e.kind != plan.Inner {
				e.rules = append(e.rules, conflictRule{any: below.right, all: below.left})
			}
		}
	}
	// Every join that applies this edge includes the relations in e.eligible. If those already trigger a rule, the
	// relations that the rule requires are always needed too, so add them to e.eligible and drop the rule.
	for changed := true; changed; {
		changed = false
		for _, r := range e.rules {
			if r.any&e.eligible != 0 && !r.all.within(e.eligible) {
				e.eligible |= r.all
				changed = true
			}
		}
	}
	e.rules = slices.DeleteFunc(e.rules, func(r conflictRule) bool { return r.all.within(e.eligible) })
	g.edges = append(g.edges, e)
}

// associative reports whether (R1 a R2) b R3 equals R1 a (R2 b R3), where a compares R1 with R2 and b compares R2 with
// R3.
func (g *joinGraph) associative(a, b *joinEdge) bool {
	switch a.kind {
	case plan.Inner:
		return b.kind != plan.Full && b.kind != plan.Right
	case plan.Left:
		if b.kind != plan.Left {
			return false
		}
		var middle plan.ColumnSet
		for i, out := range g.outputs {
			if a.right&b.left&(1<<i) != 0 {
				middle.Union(out)
			}
		}
		return slices.ContainsFunc(b.conditions, func(c joinCondition) bool {
			return plan.RejectsNulls(c.value, middle)
		})
	}
	return false
}

// extended returns the relations whose columns the join makes NULL for a row without a match.
func (e *joinEdge) extended() (set relationSet) {
	if e.kind == plan.Left || e.kind == plan.Full {
		set |= e.right
	}
	if e.kind == plan.Right || e.kind == plan.Full {
		set |= e.left
	}
	return set
}

// holds reports whether a set of joined relations satisfies the edge's conflict rules.
func (e *joinEdge) holds(set relationSet) bool {
	return !slices.ContainsFunc(e.rules, func(r conflictRule) bool { return r.any&set != 0 && !r.all.within(set) })
}

// crossing returns the edges that a join of left and right applies, and whether the two sides must be swapped. ok is
// false if that join would change the result, or if no edge connects the sets.
func (g *joinGraph) crossing(left, right relationSet) (edges []*joinEdge, swapped, ok bool) {
	set := left | right
	for i := range g.edges {
		e := &g.edges[i]
		if !e.eligible.within(set) || e.eligible.within(left) || e.eligible.within(right) {
			continue
		}
		if !e.holds(set) || (len(edges) > 0 && (e.kind != plan.Inner || edges[0].kind != plan.Inner)) {
			return nil, false, false
		}
		if e.kind != plan.Inner {
			l, r := e.eligible&e.left, e.eligible&e.right
			switch {
			case l.within(left) && r.within(right):
			case l.within(right) && r.within(left):
				swapped = true
			default:
				return nil, false, false
			}
		}
		edges = append(edges, e)
	}
	return edges, swapped, len(edges) > 0
}
