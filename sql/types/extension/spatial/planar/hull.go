package planar

import (
	"slices"

	"github.com/cairndb/cairn/sql/types/extension/spatial"
)

// ConvexHull returns the smallest convex geometry that contains g. A polygon is clockwise from its lowest vertex.
//
// It uses Andrew's monotone chain (1979) with exact tests. The library's version fails for nearly collinear vertices.
func ConvexHull(g Geometry) (Geometry, error) {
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
	return withElevations(hull, g), nil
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
