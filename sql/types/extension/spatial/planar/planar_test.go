package planar

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/cairndb/cairn/sql/types/extension/spatial"
	"github.com/cairndb/cairn/sql/types/extension/spatial/spatialtest"
	"github.com/cairndb/cairn/sql/types/limit"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(fmt.Sprintf("%#v", err))
	}
	return value
}

func wkt(g Geometry) string { return spatial.WKT{Digits: 20}.Format(g) }

func isValid(g Geometry) bool { return must(Validate(limit.None, g)) == nil }

func randomValid(r *rand.Rand) Geometry {
	for {
		g := spatialtest.OnGrid(r)
		if g.Kind != spatial.Collection && isValid(g) {
			return g
		}
	}
}

func rounds() int {
	if testing.Short() {
		return 1000
	}
	return 30000
}

func TestRelationsAgreeWithLibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	indexed := func(g Geometry) *Operand {
		o := NewOperand(g)
		o.size, o.uses = o.size+1000, 1000
		return o
	}
	for range rounds() {
		a, b := randomValid(r), randomValid(r)
		distance := must(withLibrary(func(in []geom.Geometry) (float64, error) {
			d, _ := geom.Distance(in[0], in[1])
			return d, nil
		}, a, b))
		for _, operand := range []func(Geometry) *Operand{NewOperand, indexed} {
			for relation := range Intersects + 1 {
				got := must(relation.Holds(limit.None, operand(a), operand(b)))
				if got != must(relation.byLibrary(limit.None, a, b)) {
					t.Fatalf("relation %d of %s and %s: got %t", relation, wkt(a), wkt(b), got)
				}
			}
			got := must(Nearest(limit.None, operand(a), operand(b), 0)).Distance
			if math.Abs(got-distance) > 1e-12 {
				t.Fatalf("distance of %s and %s: got %g, want %g", wkt(a), wkt(b), got, distance)
			}
		}
	}
}

// The library's validation is reliable for small integers.
func TestValidityAgreesWithLibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 3))
	for range 5 * rounds() {
		g := spatialtest.OnGrid(r)
		if g.Kind == spatial.MultiPolygon && r.IntN(2) == 0 {
			g = g.New(spatial.Polygon, linesOf(g)...)
		}
		want := must(withLibrary(func(in []geom.Geometry) (bool, error) { return in[0].Validate() == nil, nil }, g))
		if isValid(g) != want {
			t.Errorf("%s: got %v", wkt(g), must(Validate(limit.None, g)))
		}
	}
}

func TestResultsAreValid(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range rounds() {
		g := spatialtest.OnGrid(r)
		valid, err := MakeValid(limit.None, g)
		if err != nil {
			t.Fatalf("%s: %#v", wkt(g), err)
		}
		for name, result := range map[string]Geometry{
			"repaired":   valid,
			"simplified": must(SimplifyPreservingTopology(limit.None, valid, 3)),
			"snapped": must(ReducePrecision(limit.None, g, func(g Geometry) Geometry {
				return SnapToGrid(g, Vertex{}, Vertex{X: 1, Y: 1})
			})),
		} {
			if !isValid(result) {
				t.Fatalf("%s is %s to %s", wkt(g), name, wkt(result))
			}
		}
		for _, v := range g.AllVertices() {
			if must(Nearest(limit.None, NewOperand(valid), NewOperand(g.NewPoint(v)), 0)).Distance > 1e-9 {
				t.Fatalf("%s is repaired to %s, which lacks %v", wkt(g), wkt(valid), v)
			}
		}
		pieces := g.NewCollection(must(Subdivide(limit.None, valid, 5))...)
		if math.Abs(Area(pieces, ClockwiseArea)-Area(valid, ClockwiseArea)) > 1e-9 {
			t.Fatalf("%s is divided into %s", wkt(valid), wkt(pieces))
		}
	}
}
