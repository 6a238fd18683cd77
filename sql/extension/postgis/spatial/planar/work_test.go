package planar

import (
	"cmp"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

var noWork = &forecast{Limiter: limit.None}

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
	err := cmp.Or(Union.forecast(limit.None, a, b).err, forecastRelation(limit.None, a, b).err,
		bufferStyle{}.forecast(limit.None, a, 0).err)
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
		"overlapping boxes":  Union.forecast(limit.None, diagonals, points.Parts[0]).err,
		"points among edges": Difference.forecast(limit.None, points, row).err,
		"points among paths": forecastRelation(limit.None, points, row).err,
		"mixed collection":   Intersection.forecast(limit.None, mixed, points).err,
		"outlines in a row":  bufferStyle{}.forecast(limit.None, row, 0).err,
	} {
		if pgerror.Code(err) != pgerror.ProgramLimitExceeded {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestTangledLinesAreRefused(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	line := func(n int, place func(x, y float64) Vertex) Geometry {
		vertices := make([]Vertex, n)
		for i := range vertices {
			vertices[i] = place(random.Float64(), random.Float64())
		}
		return Geometry{}.NewLine(vertices...)
	}
	anywhere := func(x, y float64) Vertex { return Vertex{X: x, Y: y} }
	collinear := func(x, _ float64) Vertex { return Vertex{X: x, Y: x / 3} }
	errorOf := func(_ Geometry, err error) error { return err }
	for name, err := range map[string]error{
		"crossing edges":    errorOf(UnaryUnion(limit.None, line(1000, anywhere))),
		"crossing outlines": errorOf(Buffer(limit.None, line(600, anywhere), 0.001, "join=mitre")),
		"nearly equal arcs": errorOf(Buffer(limit.None, line(60, anywhere), 1e7, "quad_segs=100")),
		"collinear edges":   errorOf(UnaryUnion(limit.None, line(300, collinear))),
	} {
		if pgerror.Code(err) != pgerror.ProgramLimitExceeded {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
