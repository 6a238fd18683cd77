package bind

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// A pattern without a selector becomes the UNION ALL of inner joins, which the optimizer treats like any others. There
// is one join for each route: each way to choose a table for every element, a direction for every edge and a count for
// every quantifier, such that the edge tables connect the vertex tables. Most patterns have a single route.

// These constants limit the size of a pattern's plan, which can grow exponentially with the pattern's length.
const (
	// maxRouteScans limits the scans in one route, and maxPatternScans those in all routes together.
	maxRouteScans   = 129
	maxPatternScans = 4000
	// maxRouteAttempts limits the search for routes, including its dead ends.
	maxRouteAttempts = 1_000_000
)

// route is a choice of tables for the beginning of a pattern. Extending a route does not change it, but may overwrite
// its earlier extensions.
type route struct {
	// stops are the route's scans. The other fields refer to them by index.
	stops []stop
	hops  []hop
	// same are the pairs of vertices that are one, because a quantifier between them has the count 0.
	same [][2]int
}

// stop is the scan of a table for a variable, which is nil for a vertex between two repetitions of an edge.
type stop struct {
	element  *parser.GraphElement
	variable *elementVariable
}

// hop is the traversal of an edge.
type hop struct {
	orientation
	path, from, over, to int
	// skipsLoops is set for the second orientation of an edge pattern that has any direction. An edge from a vertex to
	// itself would otherwise match twice.
	skipsLoops bool
}

// routeFinder enumerates the routes of a pattern, depth first.
type routeFinder struct {
	*matcher
	branches        []branch
	scans, attempts int
}

// joins returns the matches of a pattern without a selector.
func (m *matcher) joins() plan.Node {
	f := &routeFinder{matcher: m}
	f.beginPath(route{}, 0)
	return m.union(m.outputs(), f.branches...)
}

// visit extends r with a scan of e for v, unless v has one already. It returns false if e cannot stand for v.
func (f *routeFinder) visit(r route, e *parser.GraphElement, v *elementVariable) (_ route, at int, ok bool) {
	f.b.Poll()
	f.attempts++
	if f.attempts > maxRouteAttempts || len(r.stops) > maxRouteScans {
		f.tooComplex()
	}
	if v != nil && !v.isGroup() {
		if at := slices.IndexFunc(r.stops, func(s stop) bool { return s.variable == v }); at >= 0 {
			return r, at, r.stops[at].element == e
		}
	}
	r.stops = append(r.stops, stop{e, v})
	return r, len(r.stops) - 1, v == nil || slices.Contains(v.elements, e)
}

func (f *routeFinder) tooComplex() {
	f.b.Check(f.b.fail(f.table.Position, pgerror.StatementTooComplex, "the graph pattern needs too many joins").
		WithHint("Add labels and directions, lower the bounds of the quantifiers, or use ANY SHORTEST."))
}

// beginPath continues a route at the first vertex of a path pattern, or finishes it after the last path pattern.
func (f *routeFinder) beginPath(r route, path int) {
	if path == len(f.table.Paths) {
		f.scans += len(r.stops)
		if f.scans > maxPatternScans {
			f.tooComplex()
		}
		f.branches = append(f.branches, f.join(r))
		return
	}
	f.b.Poll()
	elements := f.table.Paths[path].Elements
	v := f.variableOf[elements[0]]
	for _, e := range v.elements {
		if r, at, ok := f.visit(r, e, v); ok {
			f.follow(r, path, elements[1:], at, 0)
		}
	}
}

// follow continues a route from the vertex at with the rest of a path pattern. That begins with an edge pattern, which
// has been repeated count times so far.
func (f *routeFinder) follow(r route, path int, rest []*parser.ElementPattern, at, count int) {
	if len(rest) == 0 {
		f.beginPath(r, path+1)
		return
	}
	f.b.Poll()
	edge, next, here := rest[0], f.variableOf[rest[1]], r.stops[at].element
	bounds := cmp.Or(edge.Quantifier, &parser.Quantifier{Min: 1, Max: 1})
	if count == 0 && bounds.Min == 0 {
		if r, to, ok := f.visit(r, here, next); ok {
			r.same = append(r.same, [2]int{at, to})
			f.follow(r, path, rest[2:], to, 0)
		}
	}
	count++
	for _, o := range f.orientations(edge) {
		if o.near.Vertex != here.Alias {
			continue
		}
		r, over, ok := f.visit(r, o.edge, f.variableOf[edge])
		far := f.graph.Vertex(o.far.Vertex)
		skipsLoops := edge.Direction == parser.PointsAnyWay && o.near == o.edge.Destination && far == here
		arrive := func(v *elementVariable, rest []*parser.ElementPattern, count int) {
			if r, to, ok := f.visit(r, far, v); ok {
				r.hops = append(r.hops, hop{o, path, at, over, to, skipsLoops})
				f.follow(r, path, rest, to, count)
			}
		}
		if ok && count >= bounds.Min {
			arrive(next, rest[2:], 0)
		}
		if ok && count < bounds.Max {
			arrive(nil, rest, count)
		}
	}
}

// join returns the join for a complete route.
func (m *matcher) join(r route) (result branch) {
	scans, byVariable := make([]*elementScan, len(r.stops)), map[*elementVariable][]*elementScan{}
	for i, s := range r.stops {
		if s.variable != nil && s.variable.isGroup() {
			scans[i] = m.scanQuantified(s.element, s.variable)
		} else {
			scans[i] = m.scan(s.element)
		}
		byVariable[s.variable] = append(byVariable[s.variable], scans[i])
		if i == 0 {
			result.node = scans[i].node
		} else {
			result.node = plan.NewJoin(plan.Inner, result.node, scans[i].node, nil)
		}
	}
	key := func(stop int) []plan.Scalar { return m.columns(scans[stop], r.stops[stop].element.Key) }
	attach := func(edge int, end *parser.EdgeEnd, vertex int) []plan.Scalar {
		return m.equal(m.columns(scans[edge], end.Key), m.columns(scans[vertex], end.References))
	}
	var conditions []plan.Scalar
	lengths := make([]int, len(m.lengths))
	for _, h := range r.hops {
		conditions = slices.Concat(conditions, attach(h.over, h.near, h.from), attach(h.over, h.far, h.to))
		lengths[h.path]++
		if h.skipsLoops {
			conditions = append(conditions,
				&plan.Not{Argument: plan.Conjunction(m.notDistinct(key(h.from), key(h.to)))})
		}
	}
	for _, pair := range r.same {
		conditions = append(conditions, m.equal(key(pair[0]), key(pair[1]))...)
	}
	result.node = plan.WithFilter(result.node, conditions)
	for _, v := range m.variables {
		if v.isGroup() {
			result.values = append(result.values, m.lists(v, byVariable[v])...)
		} else {
			result.values = append(result.values, m.properties(byVariable[v][0], v)...)
		}
	}
	for i, id := range m.lengths {
		if id != 0 {
			result.values = append(result.values, integer(int64(lengths[i])))
		}
	}
	return result
}

// lists returns an array for each used property of a group variable, with its values in the given edges.
func (m *matcher) lists(v *elementVariable, edges []*elementScan) (arrays []plan.Scalar) {
	for i, property := range v.used {
		array := &plan.ArrayOf{T: m.b.TypeOf(v.outputs[i])}
		for _, edge := range edges {
			array.Elements = append(array.Elements, m.property(edge, property))
		}
		arrays = append(arrays, plan.FoldArray(array))
	}
	return arrays
}
