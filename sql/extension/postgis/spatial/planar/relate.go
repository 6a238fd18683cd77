package planar

import (
	"cmp"
	"math"
	"slices"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Operand is a geometry together with the indexes that speed up repeated tests of it, as in a join. They do not affect
// any result. An Operand is not safe for concurrent use.
type Operand struct {
	Geometry
	bounds spatial.Box
	size   int
	uses   int
	edges  *edgeIndex
	// polygons has the rings of each polygon once they are indexed, and polygonTree their boxes.
	polygons    [][]*edgeIndex
	polygonTree *boxTree
}

// NewOperand returns an Operand without indexes.
func NewOperand(g Geometry) *Operand {
	return &Operand{Geometry: g, bounds: g.Bounds(), size: g.NumVertices()}
}

// isWorthIndexing records some passes over the edges, and reports whether they have cost as much as an index would.
func (o *Operand) isWorthIndexing(passes int) bool {
	const passesPerIndex = 32
	o.uses += passes
	return o.size > 8*fewVertices && o.uses > passesPerIndex
}

type location int

const (
	exterior location = iota
	boundary
	interior
)

// ray locates a point in a ring by counting the edges to its right.
type ray struct {
	from Vertex
	location
}

func (r *ray) count(a, b *Vertex) {
	v, e := &r.from, edge{*a, *b}
	if r.location == boundary || e.has(*v) {
		r.location = boundary
	} else if (a.Y > v.Y) != (b.Y > v.Y) && (e.side(*v) > 0) == (b.Y > a.Y) {
		r.location = interior - r.location
	}
}

// inPolygon combines the locations of a point in the shell and in the holes.
func inPolygon(rings int, inRing func(int) location) (found location) {
	if rings > 0 {
		found = inRing(0)
	}
	for i := 1; i < rings && found == interior; i++ {
		found = interior - inRing(i)
	}
	return found
}

// locate says where v lies relative to the polygons in g.
func locate(g Geometry, v Vertex) (found location) {
	if g.Kind != spatial.Polygon {
		for _, p := range g.Parts {
			found = max(found, locate(p, v))
		}
		return found
	}
	return inPolygon(len(g.Parts), func(ring int) location {
		r, path, y := ray{from: v}, g.Parts[ring].Vertices, v.Y
		for i := 1; i < len(path); i++ {
			a, b := &path[i-1], &path[i]
			if (a.Y >= y || b.Y >= y) && (a.Y <= y || b.Y <= y) {
				r.count(a, b)
			}
		}
		return r.location
	})
}

func (o *Operand) locate(v Vertex) (found location) {
	if !o.bounds.Contains(spatial.Box{Min: v, Max: v}) {
		return exterior
	}
	if !o.isWorthIndexing(1) {
		return locate(o.Geometry, v)
	}
	if o.polygonTree == nil {
		polygons := o.Elements(spatial.Polygon)
		o.polygonTree = treeOf(polygons, boxOf)
		for _, p := range polygons {
			var rings []*edgeIndex
			for _, ring := range p.Parts {
				rings = append(rings, indexEdges(ring))
			}
			o.polygons = append(o.polygons, rings)
		}
	}
	o.polygonTree.search(edge{v, v}.box(), func(polygon int) bool {
		rings := o.polygons[polygon]
		found = max(found, inPolygon(len(rings), func(ring int) location {
			r, x := ray{from: v}, rings[ring]
			x.tree.search(edge{v, Vertex{X: math.Inf(1), Y: v.Y}}.box(), func(i int) bool {
				r.count(&x.edges[i].a, &x.edges[i].b)
				return true
			})
			return r.location
		}))
		return found != interior
	})
	return found
}

// index returns the index of the edges, or nil if it is cheaper to make some passes over all of them.
func (o *Operand) index(passes int) *edgeIndex {
	if o.edges == nil && o.isWorthIndexing(passes) {
		o.edges = indexEdges(o.Geometry)
	}
	return o.edges
}

// enclosed returns the first vertex of one of the paths of b that lies in a polygon of a. It finds none once it is
// interrupted, so its caller must check for that.
func enclosed(l limit.Limiter, a, b *Operand) (Vertex, bool) {
	if a.Dimension() == 2 {
		for path := range b.Paths() {
			if l.Interrupted() == nil && a.locate(path[0]) != exterior {
				return path[0], true
			}
		}
	}
	return Vertex{}, false
}

// Nearest returns the nearest points of two geometries that are not empty. It may stop at any pair that is no farther
// apart than enough.
func Nearest(l limit.Limiter, a, b *Operand, enough float64) (Pair, error) {
	v, inside := enclosed(l, b, a)
	if !inside {
		v, inside = enclosed(l, a, b)
	}
	if inside {
		return Pair{From: v, To: v}, nil
	}
	if a.size > max(b.size, fewVertices) {
		p, err := nearestEdges(l, b, a, enough)
		p.From, p.To = p.To, p.From
		return p, err
	}
	return nearestEdges(l, a, b, enough)
}

func nearestEdges(l limit.Limiter, a, b *Operand, enough float64) (Pair, error) {
	best, index := farApart(), b.index(a.size)
	var others []edge
	if index == nil {
		others = edgesOf(b.Geometry)
	}
	for _, e := range edgesOf(a.Geometry) {
		if index != nil {
			best = index.nearest(e, best)
		}
		for _, f := range others {
			best.consider(e, f)
		}
		if err := l.Interrupted(); err != nil || best.Distance <= enough {
			return best, err
		}
	}
	return best, nil
}

func (e edge) meets(f edge) bool {
	return e.has(f.a) || e.has(f.b) || f.has(e.a) || f.has(e.b) || e.crosses(f)
}

// anyEdges reports whether an edge or point of a and one of b pass a symmetric test that implies that they meet.
func anyEdges(l limit.Limiter, a, b *Operand, test func(e, f edge) bool) (met bool, err error) {
	if a.size > b.size {
		a, b = b, a
	}
	index := b.index(a.size)
	var others []edge
	if index == nil {
		others = edgesIn(b.Geometry, a.bounds)
		if len(others) == 0 {
			return false, l.Interrupted()
		}
	}
	for _, e := range edgesOf(a.Geometry) {
		meets := func(f edge) bool { return test(e, f) }
		met = slices.ContainsFunc(others, meets)
		if index != nil {
			index.tree.search(e.box(), func(i int) bool {
				met = meets(index.edges[i])
				return !met
			})
		}
		if err := l.Interrupted(); err != nil || met {
			return met, err
		}
	}
	return false, nil
}

// Relation is a named spatial relationship of the dimensionally extended nine-intersection model.
type Relation int

// The relations. The first three require the second geometry to lie within the first.
const (
	Contains Relation = iota
	ContainsProperly
	Covers
	Intersects
	Touches
	Crosses
	Overlaps
	Equals
)

// Holds reports whether a has the relation to b. That implies that their boxes overlap, or that both are empty. Indexes
// rely on this.
//
// The library converts both geometries for each test, which takes many times longer than reading a row. Holds therefore
// asks it only if the edges meet, and TestRelationsAgreeWithLibrary compares the other cases with it.
func (r Relation) Holds(l limit.Limiter, a, b *Operand) (bool, error) {
	switch {
	case !a.bounds.Overlaps(b.bounds) || (r <= Covers && !a.bounds.Contains(b.bounds)):
		return r == Equals && a.size+b.size == 0, nil
	case r == Intersects && a.Kind == spatial.Point:
		a, b = b, a
	}
	isArea := a.Kind.Single() == spatial.Polygon
	if isArea && b.Kind == spatial.Point && r <= Intersects {
		where := a.locate(b.Vertices[0])
		return where == interior || (where == boundary && r >= Covers), nil
	}
	if r == Intersects {
		if _, inside := enclosed(l, a, b); inside {
			return true, nil
		}
		if _, inside := enclosed(l, b, a); inside {
			return true, nil
		}
		return anyEdges(l, a, b, edge.meets)
	}
	if (isArea && r <= Covers) || r == Touches {
		met, err := anyEdges(l, a, b, edge.meets)
		if !met {
			return r != Touches && surrounds(l, a, b), cmp.Or(err, l.Interrupted())
		}
		if isArea && b.Kind.Single() == spatial.Polygon { // Areas overlap where their edges cross.
			crossed, err := anyEdges(l, a, b, edge.crosses)
			if crossed || err != nil {
				return false, err
			}
		}
		return r.byLibrary(l, near(a.Geometry, b.Geometry), b.Geometry)
	}
	return r.byLibrary(l, a.Geometry, b.Geometry)
}

// surrounds reports whether b lies within the area a, given that their edges do not meet.
func surrounds(l limit.Limiter, a, b *Operand) bool {
	for path := range b.Paths() {
		if l.Interrupted() != nil || a.locate(path[0]) == exterior {
			return false
		}
	}
	_, coversHole := enclosed(l, b, a)
	return !coversHole
}

func (r Relation) byLibrary(l limit.Limiter, a, b Geometry) (bool, error) {
	a, b = a.NewSimplest(a.Elements(spatial.AnyKind)...), b.NewSimplest(b.Elements(spatial.AnyKind)...)
	matrix, err := Relate(l, a, b)
	if err != nil {
		return false, err
	}
	is := func(patterns ...string) bool {
		return slices.ContainsFunc(patterns, func(pattern string) bool { return Matches(matrix, pattern) })
	}
	da, db, intersects := a.Dimension(), b.Dimension(), !is("FF*FF****")
	switch r {
	case Contains:
		return is("T*****FF*"), nil
	case ContainsProperly:
		return is("T**FF*FF*"), nil
	case Covers:
		return intersects && is("******FF*"), nil
	case Touches:
		return intersects && is("F********"), nil
	case Crosses:
		return (da < db && is("T*T******")) || (da > db && is("T*****T**")) || (da*db == 1 && is("0********")), nil
	case Overlaps:
		return da == db && is("T*T***T**") && (da != 1 || is("1********")), nil
	case Equals:
		return is("T*F**FFF*"), nil
	}
	return intersects, nil
}

// Relate returns the intersection matrix of two geometries, such as "0FFFFF212".
func Relate(l limit.Limiter, a, b Geometry) (string, error) {
	relate := func(in []geom.Geometry) (string, error) { return geom.Relate(in[0], in[1]) }
	return withLibrary(forecastRelation(l, a, b), relate, a, b)
}

// Matches reports whether an intersection matrix fits a pattern. Both must have nine characters.
func Matches(matrix, pattern string) bool {
	for i, want := range []byte(pattern) {
		if want != '*' && want != matrix[i] && (want != 'T' || matrix[i] == 'F') {
			return false
		}
	}
	return true
}
