package planar

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestHullOfNearlyCollinearVertices(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		vertices := make([]Vertex, 3+random.IntN(4))
		for i := range vertices {
			x := random.Float64() * math.Pow10(random.IntN(20))
			vertices[i] = Vertex{X: x, Y: x / 3}
		}
		line := Geometry{}.NewLine(vertices...)
		hull, err := ConvexHull(line)
		if err != nil {
			t.Fatalf("%v: %v", vertices, err)
		}
		ring := hull.AllVertices()
		for i := 1; i < len(ring); i++ {
			if slices.ContainsFunc(vertices, func(v Vertex) bool { return edge{ring[i-1], ring[i]}.side(v) > 0 }) {
				t.Fatalf("the hull %v does not contain %v", ring, vertices)
			}
		}
		_, _ = OrientedEnvelope(line) // It may fail, but must return.
	}
}
