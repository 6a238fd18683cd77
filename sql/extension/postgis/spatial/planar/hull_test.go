package planar

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
)

func TestHullOfNearlyCollinearVertices(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	for range 2000 {
		vertices := make([]Vertex, 3+random.IntN(4))
		for i := range vertices {
			x := random.Float64() * math.Pow10(random.IntN(20))
			vertices[i] = Vertex{X: x, Y: x / 3}
		}
		line := Geometry{}.NewLine(vertices...)
		hull, err := ConvexHull(limit.None, line)
		if err != nil {
			t.Fatalf("%v: %v", vertices, err)
		}
		ring := hull.AllVertices()
		for i := 1; i < len(ring); i++ {
			if slices.ContainsFunc(vertices, func(v Vertex) bool { return edge{ring[i-1], ring[i]}.side(v) > 0 }) {
				t.Fatalf("the hull %v does not contain %v", ring, vertices)
			}
		}
		envelope, err := OrientedEnvelope(limit.None, line)
		margin := slices.MaxFunc(vertices, compareXY).X * 1e-9
		if err != nil || !envelope.Bounds().Expand(Vertex{X: margin, Y: margin}).Contains(line.Bounds()) {
			t.Fatalf("the envelope of %v is %v, %v", vertices, envelope.AllVertices(), err)
		}
	}
}

// The library is the oracle, because it is reliable for small integers.
func TestOrientedEnvelopeIsTheSmallest(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 1))
	for range 2000 {
		vertices := make([]Vertex, 6+random.IntN(20))
		for i := range vertices {
			vertices[i] = Vertex{X: float64(random.IntN(12)), Y: float64(random.IntN(12))}
		}
		line := Geometry{}.NewLine(vertices...)
		envelope, err := OrientedEnvelope(limit.None, line)
		if err != nil {
			t.Fatal(err)
		}
		deviation, err := withLibrary(noWork, func(in []geom.Geometry) (float64, error) {
			sum := math.Abs(in[1].Area() - geom.RotatedMinimumAreaBoundingRectangle(in[0]).Area())
			for _, v := range vertices {
				outside, _ := geom.Distance(geom.NewPointXY(v.X, v.Y).AsGeometry(), in[1])
				sum += outside
			}
			return sum, nil
		}, line, envelope)
		if err != nil || deviation > 1e-9 {
			t.Fatalf("the envelope of %v is %v, %v", vertices, envelope.AllVertices(), err)
		}
	}
}
