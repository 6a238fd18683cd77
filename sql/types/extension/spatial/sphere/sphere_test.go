package sphere

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cairndb/cairn/sql/types/extension/spatial"
	"github.com/cairndb/cairn/sql/types/extension/spatial/spatialtest"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestWindows checks the promise on which indexes rely, mostly near the poles and the antimeridian.
func TestWindows(t *testing.T) {
	r := rand.New(rand.NewPCG(tier.Seed(t), 1))
	earth := SurfaceOf(spatial.Spheroid{Radius: 6378137, InverseFlattening: 298.257223563}, false)
	for range 3000 {
		center := spatial.Vertex{X: float64(r.IntN(5)*90 - 180), Y: float64(r.IntN(5)*45 - 90)}
		meters := []float64{0.1, 1e3, 1e5, 1e6}[r.IntN(4)]
		place := func(v spatial.Vertex) spatial.Vertex { return earth.Travel(center, v.X*meters, v.Y) }
		a, b := spatialtest.OnGrid(r).Map(place), spatialtest.OnGrid(r).Map(place)
		from, to, err := Nearest(limit.None, ShapeOf(a), ShapeOf(b))
		distance := earth.Between(from, to)
		if err != nil || !earth.Within(from, to, distance) || earth.Within(from, to, distance*0.999-1e-9) {
			t.Fatalf("%v and %v are %g apart: %v", from, to, distance, err)
		}
		stored := Windows(BoundsOf(b.Encode()), Exact)
		if !slices.ContainsFunc(Windows(BoundsOf(a.Encode()), distance), func(w spatial.Box) bool {
			return slices.ContainsFunc(stored, w.Overlaps)
		}) {
			t.Fatalf("a search within %g of %x misses %x", distance, a.Encode(), b.Encode())
		}
	}
}

func TestCentroidOfRingWithLoop(t *testing.T) {
	for _, ring := range []string{
		"13.1 52, 13.1 52.1, 12.999 52.1, 13 52.101", "13 52.101, 12.999 52.1, 13.1 52.1, 13.1 52",
	} {
		g, err := spatial.ParseWKT("POLYGON((13 52, " + ring + ", 13 52))")
		if err != nil {
			t.Fatal(err)
		}
		if v := Centroid(g); int(v.X) != 13 || int(v.Y) != 52 {
			t.Errorf("%s: got %v", ring, v)
		}
	}
}
