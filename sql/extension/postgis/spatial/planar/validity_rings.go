package planar

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// ringCheck tests the rules for polygons in section 6.1.11 of Simple Feature Access. It uses only exact predicates. The
// library's validation rounds, and so fails for some results of its own overlays.
type ringCheck struct {
	limit.Limiter
	rings []checkedRing
	// within says, for each pair of rings that touch, whether the first lies in the second.
	within map[[2]int]bool
	// touches has each place where a ring touches another of its polygon.
	touches []touch
}

type checkedRing struct {
	// path is counterclockwise, without repeated vertices and without the closing one.
	path []Vertex
	area *Operand
	// shell is the position of the polygon's first ring.
	shell int
}

type touch struct {
	ring int
	at   Vertex
}

// ringEdge is the edge that begins at a vertex of a ring.
type ringEdge struct{ ring, vertex int }

// checkRings returns a *Defect or the limiter's error. The rings must be closed and have three different vertices.
func checkRings(l limit.Limiter, g Geometry) error {
	c := &ringCheck{Limiter: l, within: map[[2]int]bool{}}
	var edges []ringEdge
	for _, polygon := range g.Map(Vertex.Flat).Elements(spatial.Polygon) {
		shell := len(c.rings)
		for path := range polygon.Paths() {
			path = slices.Compact(path)
			if !isCounterclockwise(path) {
				slices.Reverse(path)
			}
			for i := range path[1:] {
				edges = append(edges, ringEdge{len(c.rings), i})
			}
			area := NewOperand(g.New(spatial.Polygon, g.NewLine(path...)))
			c.rings = append(c.rings, checkedRing{path[:len(path)-1], area, shell})
		}
	}
	tree := treeOf(edges, func(e ringEdge) rectangle { return c.edge(e).box() })
	for i, e := range edges {
		var err error
		tree.search(c.edge(e).box(), func(j int) bool {
			if j > i {
				err = c.checkPair(e, edges[j])
			}
			return err == nil
		})
		if err := cmp.Or(err, l.Interrupted()); err != nil {
			return err
		}
	}
	if err := c.checkNesting(); err != nil {
		return err
	}
	return c.checkConnected()
}

// isCounterclockwise is exact for a simple ring without repeated vertices.
func isCounterclockwise(ring []Vertex) bool {
	ring = startAtLeast(ring, compareXY)
	return edge{ring[0], ring[1]}.side(ring[len(ring)-2]) > 0
}

func (c *ringCheck) vertex(e ringEdge, offset int) Vertex {
	path := c.rings[e.ring].path
	return path[(e.vertex+offset+len(path))%len(path)]
}

func (c *ringCheck) edge(e ringEdge) edge { return edge{c.vertex(e, 0), c.vertex(e, 1)} }

func (c *ringCheck) checkPair(first, second ringEdge) error {
	const crossing, touchBytes = "Self-intersection", 256
	e, f := c.edge(first), c.edge(second)
	if e.crosses(f) {
		return &Defect{crossing, e.crossing(f)}
	}
	common := e.common(f)
	switch {
	case len(common) > 1:
		return &Defect{crossing, common[0]}
	case len(common) == 0 || common[0] == e.b || common[0] == f.b: // An end belongs to the next edge.
		return nil
	case first.ring == second.ring:
		return &Defect{"Ring Self-intersection", common[0]}
	}
	at := common[0]
	for range 2 {
		inner, outer := c.corner(first, at), c.corner(second, at)
		if outer.encloses(inner.before) != outer.encloses(inner.after) {
			return &Defect{crossing, at}
		}
		c.within[[2]int{first.ring, second.ring}] = outer.encloses(inner.after)
		if c.rings[first.ring].shell == c.rings[second.ring].shell {
			c.touches = append(c.touches, touch{first.ring, at})
		}
		first, second = second, first
	}
	return c.Reserve(touchBytes * int64(len(c.within)+len(c.touches)))
}

// corner is the way of a counterclockwise ring through a point.
type corner struct{ before, at, after Vertex }

func (c *ringCheck) corner(e ringEdge, at Vertex) corner {
	if at == c.vertex(e, 0) {
		return corner{c.vertex(e, -1), at, c.vertex(e, 1)}
	}
	return corner{c.vertex(e, 0), at, c.vertex(e, 1)}
}

// encloses reports whether the direction toward v leads into the ring.
func (k corner) encloses(v Vertex) bool {
	in, out := edge{k.before, k.at}, edge{k.at, k.after}
	if in.side(k.after) > 0 {
		return in.side(v) > 0 && out.side(v) > 0
	}
	return in.side(v) > 0 || out.side(v) > 0
}

// checkNesting requires that no rings cross.
func (c *ringCheck) checkNesting() error {
	tree := treeOf(c.rings, func(r checkedRing) rectangle { return boxOf(r.area.Geometry) })
	for i, r := range c.rings {
		start, inShell, inHole, otherRings := r.path[0], i == r.shell, false, 0
		tree.search(edge{start, start}.box(), func(j int) bool {
			within, touches := c.within[[2]int{i, j}]
			switch {
			case i == j || (!within && (touches || c.rings[j].area.locate(start) != interior)):
			case j == r.shell:
				inShell = true
			case c.rings[j].shell == r.shell:
				inHole = i != r.shell
			default:
				otherRings++
			}
			return true
		})
		switch {
		case c.Interrupted() != nil:
			return c.Interrupted()
		case !inShell:
			return &Defect{"Hole lies outside shell", start}
		case inHole:
			return &Defect{"Holes are nested", start}
		case i == r.shell && otherRings%2 == 1:
			return &Defect{"Nested shells", start}
		}
	}
	return nil
}

// checkConnected looks for a cycle of rings that touch each other, which would cut off a part of the interior.
func (c *ringCheck) checkConnected() error {
	parents, firstRings, seen := make([]int, len(c.rings)), map[touch]int{}, map[touch]bool{}
	for i := range parents {
		parents[i] = i
	}
	root := func(i int) int {
		for ; parents[i] != i; i = parents[i] {
			parents[i] = parents[parents[i]]
		}
		return i
	}
	for _, t := range c.touches {
		place := touch{c.rings[t.ring].shell, t.at}
		switch other, known := firstRings[place]; {
		case !known:
			firstRings[place] = t.ring
		case seen[t]:
		case root(other) == root(t.ring):
			return &Defect{"Interior is disconnected", t.at}
		default:
			parents[root(t.ring)] = root(other)
		}
		seen[t] = true
	}
	return nil
}
