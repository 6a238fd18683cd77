package planar

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// ConvexHull returns the smallest convex geometry that contains g. A polygon is clockwise from its lowest vertex.
//
// It uses Andrew's monotone chain (1979) with exact tests. The library's version fails for nearly collinear vertices.
func ConvexHull(l limit.Limiter, g Geometry) (Geometry, error) {
	if err := CheckCoordinates(g); err != nil || g.IsEmpty() {
		return g, err
	}
	flat := g.Flat()
	vertices := slices.Clone(flat.AllVertices())
	first := vertices[0]
	slices.SortFunc(vertices, compareXY)
	vertices = slices.CompactFunc(vertices, Vertex.At)
	upper := clockwiseChain(vertices)
	slices.Reverse(vertices)
	ring := slices.Concat(upper, clockwiseChain(vertices)[1:])
	var hull Geometry
	switch {
	case len(ring) == 1:
		hull = flat.NewPoint(first)
	case len(ring) > 3:
		hull = flat.New(spatial.Polygon, flat.NewLine(startAtLeast(ring, compareYX)...))
	case ring[1].At(first):
		hull = flat.NewLine(ring[1:]...)
	default:
		hull = flat.NewLine(ring[:2]...)
	}
	return withElevations(l, hull, g)
}

// clockwiseChain returns the part of the hull that leads clockwise from the first to the last of the sorted vertices.
func clockwiseChain(vertices []Vertex) (chain []Vertex) {
	for _, v := range vertices {
		n := len(chain)
		for n >= 2 && (edge{chain[n-2], chain[n-1]}).side(v) >= 0 {
			n--
		}
		chain = append(chain[:n], v)
	}
	return chain
}

// OrientedEnvelope returns the rectangle of the least area that contains g, or its hull if that has no area.
//
// One side of the rectangle lies on an edge of the hull. As in Toussaint's rotating calipers (1983), the vertices that
// touch the other three sides only move forward from one edge to the next.
func OrientedEnvelope(l limit.Limiter, g Geometry) (Geometry, error) {
	if g.IsEmpty() {
		return g.New(spatial.Polygon), nil
	}
	hull, err := ConvexHull(l, g.Flat())
	if err != nil || hull.Kind != spatial.Polygon {
		return hull, err
	}
	ring := hull.AllVertices()
	n := len(ring) - 1
	// progress returns how far vertex j lies beyond vertex i, in multiples of the vector (x, y).
	progress := func(i, j int, x, y float64) float64 {
		return ((ring[j%n].X-ring[i%n].X)*x + (ring[j%n].Y-ring[i%n].Y)*y) / (x*x + y*y)
	}
	farthest := func(j, limit int, x, y float64) int {
		for j < limit && progress(j, j+1, x, y) >= 0 {
			j++
		}
		return j
	}
	var corners []Vertex
	var least float64
	var ahead, opposite, behind int
	for i, origin := range ring[:n] {
		x, y := ring[i+1].X-origin.X, ring[i+1].Y-origin.Y
		scale := max(math.Abs(x), math.Abs(y))
		x, y = x/scale, y/scale
		ahead = farthest(max(ahead, i+1), i+n, x, y)
		behind = farthest(max(behind, ahead), i+n, -x, -y)
		opposite = farthest(max(opposite, ahead), behind, y, -x)
		front, back, height := progress(i, ahead, x, y), progress(i, behind, x, y), progress(i, opposite, y, -x)
		area := (front - back) * height * (x*x + y*y)
		if i == 0 || area < least {
			at := func(along, across float64) Vertex {
				return Vertex{X: origin.X + along*x + across*y, Y: origin.Y + along*y - across*x}
			}
			least, corners = area, []Vertex{at(back, 0), at(front, 0), at(front, height), at(back, height), at(back, 0)}
		}
	}
	return hull.New(spatial.Polygon, hull.NewLine(corners...)), nil
}
