package sphere

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/golang/geo/s1"
	"github.com/golang/geo/s2"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/spatialtest"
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
		from, to, err := earth.Nearest(limit.None, ShapeOf(a), ShapeOf(b))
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

// TestNearestOnSpheroid compares the search with a measurement of every pair of arcs. The points of b surround a at
// almost equal distances, so the sphere would choose other ones.
func TestNearestOnSpheroid(t *testing.T) {
	r := rand.New(rand.NewPCG(tier.Seed(t), 2))
	for range 300 {
		inverse := []float64{298.257223563, 10, -50}[r.IntN(3)]
		surface := SurfaceOf(spatial.Spheroid{Radius: 6378137, InverseFlattening: inverse}, false)
		center := spatial.Vertex{X: r.Float64()*360 - 180, Y: r.Float64()*180 - 90}
		meters, sector := []float64{10, 1e3, 1e5, 5e6}[r.IntN(4)], []float64{0.001, 6.28}[r.IntN(2)]
		around := func(distance, spread float64) *Shape {
			s := &Shape{}
			for range 1 + r.IntN(20) {
				v := surface.Travel(center, distance+spread*r.Float64(), sector*r.Float64())
				end := surface.Travel(v, spread*float64(r.IntN(2)), r.Float64())
				s.arcs = append(s.arcs, arc{pointOf(v), pointOf(end)})
			}
			return s
		}
		a, b := around(0, meters/1000), around(meters, meters/500)
		want := math.Inf(1)
		all := pairSearch{reach: s1.InfAngle(), visit: func(from, to s2.Point) {
			want = min(want, surface.Between(vertexOf(from), vertexOf(to)))
		}}
		for _, e := range a.arcs {
			for _, f := range b.arcs {
				all.compare(e, f)
			}
		}
		from, to, err := surface.Nearest(limit.None, a, b)
		if got := surface.Between(from, to); err != nil || math.Abs(got-want) > 6e-5*want {
			t.Fatalf("around %v with flattening 1/%g: got %g, want %g: %v", center, inverse, got, want, err)
		}
	}
}

func TestEstimate(t *testing.T) {
	r := rand.New(rand.NewPCG(tier.Seed(t), 3))
	earth := SurfaceOf(spatial.Spheroid{Radius: 6378137, InverseFlattening: 298.257223563}, false)
	for range 20000 {
		a := spatial.Vertex{X: r.Float64()*360 - 180, Y: r.Float64()*180 - 90}
		b := earth.Travel(a, []float64{10, 1e5, 2e7}[r.IntN(3)]*(0.01+r.Float64()), 2*math.Pi*r.Float64())
		if got, want := earth.estimate(pointOf(a), pointOf(b)), earth.Between(a, b); !(math.Abs(got-want) < 3e-5*want) {
			t.Fatalf("from %v to %v: got %g, want %g", a, b, got, want)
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
