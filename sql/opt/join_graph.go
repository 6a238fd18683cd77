package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/plan"
)

// maxRelations bounds how many relations one joinGraph has.
const maxRelations = 62

// relationSet is a set of a joinGraph's relations.
type relationSet uint64

func (s relationSet) within(t relationSet) bool { return s&^t == 0 }

// joinGraph is a tree of joins before their order is chosen. Its edges are the
// joins, each with what must be on its sides for the result to be the same:
// conflict detection CD-C of Moerkotte, Fender and Eich, On the correct and complete
// enumeration of the core search space (SIGMOD 2013). Conditions of inner joins are
// edges of their own.
type joinGraph struct {
	relations []*group
	outputs   []plan.ColumnSet
	edges     []joinEdge
	classes   int // how many classes of equal columns there are
}

// joinEdge is a join, or a condition of an inner join.
type joinEdge struct {
	kind       plan.JoinKind
	nullAware  bool
	conditions []joinCondition
	// class numbers the equalities of inner joins that follow from each other, of which
	// there is one for each pair of columns; 0: it is none.
	class int
	// left and right are what stands on both sides in the normalized tree.
	left, right relationSet
	// eligible must have been joined, or be joined right now, for the edge to apply.
	eligible relationSet
	rules    []conflictRule
}

// conflictRule: where a relation of one set has been joined, all of the other must
// have been.
type conflictRule struct{ any, all relationSet }

// joinCondition is a condition of a join.
type joinCondition struct {
	value plan.Scalar
	// a and b are the sides of an equality that hash tables and sorted rows can
	// find, over relations ofA and ofB; else nil.
	a, b     plan.Scalar
	ofA, ofB relationSet
}

// relationsIn counts the relations that a tree of joins has, up to a limit.
func relationsIn(n plan.Node, limit int) int {
	switch x := n.(type) {
	case *plan.Join:
		if !x.Lateral && limit > 0 {
			l := relationsIn(x.Left, limit-1)
			return l + relationsIn(x.Right, limit-l)
		}
	case *plan.JoinGroup:
		total := 0
		for _, in := range x.Members {
			total += relationsIn(in, limit-total)
		}
		return total
	}
	return 1
}

// add puts a tree into the graph that may take room relations, and returns those
// that it has. What doesn't fit is planned by itself.
func (g *joinGraph) add(o *optimizer, n plan.Node, room int) relationSet {
	fits := relationsIn(n, room+1) <= room
	switch x := n.(type) {
	case *plan.Join:
		if x.Lateral || !fits && len(g.relations) > 0 {
			break
		}
		var left, right relationSet
		switch {
		case fits:
			left, right = g.add(o, x.Left, room), g.add(o, x.Right, room)
		case relationsIn(x.Left, room) > relationsIn(x.Right, room):
			left = g.addRelation(o, x.Left)
			right = g.add(o, x.Right, room-1)
		default:
			right = g.addRelation(o, x.Right)
			left = g.add(o, x.Left, room-1)
		}
		g.connect(joinEdge{
			kind: x.Kind, nullAware: x.NullAware, conditions: g.conditions(o, x.On), left: left, right: right,
		})
		return left | right
	case *plan.JoinGroup:
		if fits || len(g.relations) == 0 {
			return g.addInner(o, x, fits, room)
		}
	}
	return g.addRelation(o, n)
}

func (g *joinGraph) addRelation(o *optimizer, n plan.Node) relationSet {
	in := o.groupOf(n)
	g.relations = append(g.relations, in)
	g.outputs = append(g.outputs, plan.ColumnSetOf(n.Output()...))
	return 1 << (len(g.relations) - 1)
}

// relationsOf are those whose columns an expression uses.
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
		if !ok || len(call.Arguments) != 2 || call.Function.Name != "=" || !call.Function.IsOperator() ||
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

// addInner adds inner joins: their conditions, each where all that it needs is
// there for the first time, as in a tree that joins one input after the other.
func (g *joinGraph) addInner(o *optimizer, x *plan.JoinGroup, fits bool, room int) relationSet {
	sets := make([]relationSet, len(x.Members))
	for i, in := range x.Members {
		if fits {
			sets[i] = g.add(o, in, room)
		} else {
			sets[i] = g.addRelation(o, in)
		}
	}
	conditions, classes := g.conditions(o, x.On), g.classesOf(o, x.On)
	uses := make([]relationSet, len(conditions))
	for i, c := range x.On {
		uses[i] = g.relationsOf(c)
	}
	done, placed := sets[0], make([]bool, len(sets))
	placed[0] = true
	for range len(sets) - 1 {
		next := g.nextInput(x, sets, uses, placed, done)
		placed[next] = true
		connected := false
		for i := range conditions {
			if uses[i]&sets[next] != 0 && uses[i]&done != 0 && uses[i].within(done|sets[next]) {
				g.connect(joinEdge{conditions: conditions[i : i+1], class: classes[i], left: done, right: sets[next]})
				connected = true
			}
		}
		for _, l := range x.Links {
			if a, b := sets[l[0]], sets[l[1]]; a == sets[next] && b.within(done) || b == sets[next] && a.within(done) {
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

// classesOf returns the class of each condition of a JoinGroup.
func (g *joinGraph) classesOf(o *optimizer, on []plan.Scalar) []int {
	numbers := make([]int, len(on))
	equalities := make([]*plan.Equality, len(on))
	var equal equalColumns
	for i, c := range on {
		if e := plan.ParseEquality(c); e != nil && e.Right != nil {
			equalities[i] = e
			equal.unite(e.Left.ID, e.Right.ID)
			o.equals.unite(e.Left.ID, e.Right.ID)
		}
	}
	members := map[plan.ColumnID]*plan.ColumnSet{}
	for _, e := range equalities {
		if e != nil {
			class := equal.find(e.Left.ID)
			if members[class] == nil {
				members[class] = &plan.ColumnSet{}
			}
			members[class].Add(e.Left.ID)
			members[class].Add(e.Right.ID)
		}
	}
	known := map[plan.ColumnID]int{}
	for i, e := range equalities {
		if e == nil {
			continue
		}
		class := equal.find(e.Left.ID)
		if known[class] == 0 && len(members[class].IDs()) <= maxClass {
			g.classes++
			known[class] = g.classes
		}
		numbers[i] = known[class]
	}
	return numbers
}

// nextInput is one that a condition connects with what is there, if there is one.
func (g *joinGraph) nextInput(x *plan.JoinGroup, sets, uses []relationSet, placed []bool, done relationSet) int {
	for i, set := range sets {
		if placed[i] {
			continue
		}
		if slices.ContainsFunc(uses, func(u relationSet) bool {
			return u&set != 0 && u&done != 0 && u.within(done|set)
		}) ||
			slices.ContainsFunc(x.Links, func(l [2]int) bool {
				return l[0] == i && placed[l[1]] || l[1] == i && placed[l[0]]
			}) {
			return i
		}
	}
	return slices.Index(placed, false)
}

// connect adds an edge above those that are there.
func (g *joinGraph) connect(e joinEdge) {
	for _, c := range e.conditions {
		e.eligible |= g.relationsOf(c.value) & (e.left | e.right)
	}
	// What nothing connects is joined as a whole.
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
	// Rules about what must be there anyway are part of that.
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

// associative: (1 a 2) b 3 = 1 a (2 b 3), where a compares 1 with 2 and b 2 with 3.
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
		return slices.ContainsFunc(b.conditions, func(c joinCondition) bool { return rejectsNulls(c.value, middle) })
	}
	return false
}

// holds reports whether the edge's rules hold once a set is joined.
func (e *joinEdge) holds(set relationSet) bool {
	return !slices.ContainsFunc(e.rules, func(r conflictRule) bool { return r.any&set != 0 && !r.all.within(set) })
}

// crossing returns the edges that a join of two sets carries out, and whether the
// sides have to be exchanged. ok is false where that can't give the right rows, or
// where nothing connects the sets.
func (g *joinGraph) crossing(left, right relationSet) (edges []*joinEdge, exchanged, ok bool) {
	set := left | right
	for i := range g.edges {
		e := &g.edges[i]
		if !e.eligible.within(set) || e.eligible.within(left) || e.eligible.within(right) {
			continue
		}
		if !e.holds(set) || len(edges) > 0 && (e.kind != plan.Inner || edges[0].kind != plan.Inner) {
			return nil, false, false
		}
		if e.kind != plan.Inner {
			l, r := e.eligible&e.left, e.eligible&e.right
			switch {
			case l.within(left) && r.within(right):
			case l.within(right) && r.within(left):
				exchanged = true
			default:
				return nil, false, false
			}
		}
		edges = append(edges, e)
	}
	return edges, exchanged, len(edges) > 0
}
