package planar

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Space has what linear referencing needs to know about edges, so that it also works on a sphere.
type Space struct {
	Metric
	// Toward returns the position at a fraction of the edge from a to b.
	Toward func(a, b Vertex, fraction float64) Vertex
	// Closest returns the position on that edge that is nearest to v.
	Closest func(a, b, v Vertex) Vertex
}

// Plane returns the space in which edges are straight.
func Plane() Space {
	return Space{Between, Vertex.Toward, func(a, b, v Vertex) Vertex { return edge{a, b}.closest(v) }}
}

// Route is a line that is not empty, with the distance of each vertex from its start.
type Route struct {
	space   Space
	path    []Vertex
	offsets []float64
}

// Route measures a path.
func (s Space) Route(path []Vertex) Route {
	r := Route{s, path, make([]float64, len(path))}
	for i := 1; i < len(path); i++ {
		r.offsets[i] = r.offsets[i-1] + s.Metric(path[i-1], path[i])
	}
	return r
}

// Length returns the length of the whole line.
func (r Route) Length() float64 { return r.offsets[len(r.offsets)-1] }

// At returns the position at a distance from the start, or the nearer end if the line has no such position.
func (r Route) At(offset float64) Vertex {
	i, exact := slices.BinarySearch(r.offsets, offset)
	if exact || i == 0 || i == len(r.path) {
		return r.path[min(i, len(r.path)-1)]
	}
	return r.space.Toward(r.path[i-1], r.path[i], (offset-r.offsets[i-1])/(r.offsets[i]-r.offsets[i-1]))
}

// Part returns the vertices between two distances from the start. There is only one if the part has no length.
func (r Route) Part(from, to float64) []Vertex {
	part := []Vertex{r.At(from)}
	for i, offset := range r.offsets {
		if from < offset && offset < to {
			part = append(part, r.path[i])
		}
	}
	return slices.Compact(append(part, r.At(to)))
}

// Locate returns the position that is nearest to v, and its distance from the start.
func (r Route) Locate(v Vertex) (nearest Vertex, offset float64) {
	nearest, least := r.path[0], math.Inf(1)
	for i, next := range r.path[1:] {
		p := r.space.Closest(r.path[i], next, v)
		d := r.space.Metric(p, v)
		if d < least {
			nearest, offset, least = p, r.offsets[i]+r.space.Metric(r.path[i], p), d
		}
	}
	return nearest, offset
}

// Divide splits each edge into the number of equal pieces that a function returns for its length.
func (s Space) Divide(l limit.Limiter, g Geometry, pieces func(length float64) float64) (_ Geometry, err error) {
	total := 0.0
	for _, e := range edgesOf(g) {
		total += pieces(s.Metric(e.a, e.b))
	}
	if !(total < math.MaxInt32) {
		return g, spatial.Invalid("Too many segments required (%e)", total)
	}
	err = l.Reserve(int64(total) * spatial.VertexBytes)
	g = g.MapPaths(func(path []Vertex) []Vertex {
		divided := []Vertex{path[0]}
		for i, next := range path[1:] {
			n := pieces(s.Metric(path[i], next))
			for k := 1.0; k < n && err == nil; k++ {
				divided, err = append(divided, s.Toward(path[i], next, k/n)), l.Interrupted()
			}
			if n > 0 || len(path) == 2 || next != path[i] {
				divided = append(divided, next)
			}
		}
		return divided
	})
	return g, err
}
