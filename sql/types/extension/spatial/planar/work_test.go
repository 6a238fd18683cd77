package planar

import (
	"cmp"
	"math"
	"testing"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/extension/spatial"
	"github.com/cairndb/cairn/sql/types/limit"
)

// island returns a polygon with a wavy coast.
func island(x, y, radius float64, vertices int) (g Geometry) {
	ring := make([]Vertex, vertices+1)
	for i := range ring {
		sin, cos := math.Sincos(2 * math.Pi * float64(i%vertices) / float64(vertices))
		r := radius * (1 + 5*math.Sin(float64(i%vertices))/float64(vertices))
		ring[i] = Vertex{X: x + r*cos, Y: y + r*sin}
	}
	return g.New(spatial.Polygon, g.NewLine(ring...))
}

func collectionOf(n int, member func(i float64) Geometry) (g Geometry) {
	for i := range n {
		g.Parts = append(g.Parts, member(float64(i)))
	}
	return g.NewCollection(g.Parts...)
}

func TestCountriesAreAdmitted(t *testing.T) {
	country := func(x float64) Geometry {
		g := collectionOf(400, func(i float64) Geometry { return island(x+1100*math.Cos(i), 1100*math.Sin(i), 2, 50) })
		g.Parts = append(g.Parts, island(x, 0, 1000, 50000))
		return g
	}
	a, b := country(0), country(300)
	err := cmp.Or(Union.admit(limit.None, a, b), admitRelation(limit.None, a, b), bufferStyle{}.admit(limit.None, a, 0))
	if err != nil {
		t.Error(err)
	}
}

func TestQuadraticWorkIsRefused(t *testing.T) {
	var g Geometry
	points := collectionOf(8000, func(i float64) Geometry { return g.NewPoint(Vertex{X: i}) })
	row := collectionOf(4000, func(i float64) Geometry { return island(i+0.5, 0, 0.1, 6) })
	diagonals := collectionOf(4000, func(i float64) Geometry { return g.NewLine(Vertex{X: i}, Vertex{Y: i}) })
	mixed := g.New(spatial.Collection, append(row.Parts[:500:500], points.Parts[0])...)
	for name, err := range map[string]error{
		"overlapping boxes":  Union.admit(limit.None, diagonals, points.Parts[0]),
		"points among edges": Difference.admit(limit.None, points, row),
		"points among paths": admitRelation(limit.None, points, row),
		"mixed collection":   Intersection.admit(limit.None, mixed, points),
		"outlines in a row":  bufferStyle{}.admit(limit.None, row, 0),
	} {
		if pgerror.Code(err) != pgerror.ProgramLimitExceeded {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
