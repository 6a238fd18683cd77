// Package spatialtest generates geometries for tests.
package spatialtest

import (
	"math"
	"math/rand/v2"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
)

// OnGrid returns a well-formed geometry of any kind. Its coordinates are small integers, so that geometries often touch
// and share edges. A polygon is often not valid.
func OnGrid(r *rand.Rand) spatial.Geometry { return ofKind(r, spatial.Point+spatial.Kind(r.IntN(7))) }

func ofKind(r *rand.Rand, kind spatial.Kind) spatial.Geometry {
	g := spatial.Geometry{Kind: kind}
	vertex := func() spatial.Vertex { return spatial.Vertex{X: float64(r.IntN(7) - 3), Y: float64(r.IntN(7) - 3)} }
	switch kind {
	case spatial.Point:
		return g.NewPoint(vertex())
	case spatial.LineString:
		return g.NewLine([]spatial.Vertex{vertex(), vertex(), vertex(), vertex()}[r.IntN(3):]...)
	case spatial.Polygon:
		if r.IntN(3) == 0 {
			g = g.NewRectangle(spatial.BoxAround(vertex()).Expand(spatial.Vertex{X: 4, Y: 4}))
		}
		ring := append(ofKind(r, spatial.LineString).Vertices, vertex())
		return g.New(kind, append(g.Parts, g.NewLine(append(ring, ring[0])...))...)
	}
	for range 1 + r.IntN(3) {
		if kind == spatial.Collection {
			g.Parts = append(g.Parts, OnGrid(r))
		} else {
			g.Parts = append(g.Parts, ofKind(r, kind.Single()))
		}
	}
	return g
}

// Degenerate is like OnGrid, but returns anything that can be stored: empty parts, short and open rings, any layout,
// and coordinates that are not finite.
func Degenerate(r *rand.Rand) spatial.Geometry {
	g := OnGrid(r).MapPaths(func(path []spatial.Vertex) []spatial.Vertex {
		switch i := r.IntN(len(path)); r.IntN(16) {
		case 0:
			return nil
		case 1:
			return path[:i]
		case 2:
			path[i].X = []float64{math.NaN(), math.Inf(1), -1e300, 1e-300, 1e50}[r.IntN(5)]
		case 3:
			clear(path)
		case 4:
			path[i].Z = math.NaN()
		}
		return path
	})
	g.Layout = spatial.Layout(max(r.IntN(12)-8, 0))
	return spatial.Decode(g.Encode())
}
