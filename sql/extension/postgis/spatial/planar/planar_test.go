package planar

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/peterstace/simplefeatures/geom"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/spatialtest"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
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
	if !tier.IsLong() {
		return 1000
	}
	return 30000
}

func TestRelationsAgreeWithLibrary(t *testing.T) {
	r := rand.New(rand.NewPCG(tier.Seed(t), 1))
	indexed := func(g Geometry) *Operand {
		o := NewOperand(g)
		o.size, o.uses = o.size+1000, 1000
		return o
	}
	for range rounds() {
		a, b := randomValid(r), randomValid(r)
		distance := must(withLibrary(noWork, func(in []geom.Geometry) (float64, error) {
			d, _ := geom.Distance(in[0], in[1])
			return d, nil
		}, a, b))
		for _, operand := range []func(Geometry) *Operand{NewOperand, indexed} {
			for relation := range Touches + 1 {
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
	r := rand.New(rand.NewPCG(tier.Seed(t), 3))
	for range 5 * rounds() {
		g := spatialtest.OnGrid(r)
		if g.Kind == spatial.MultiPolygon && r.IntN(2) == 0 {
			g = g.New(spatial.Polygon, linesOf(g)...)
		}
		validate := func(in []geom.Geometry) (bool, error) { return in[0].Validate() == nil, nil }
		want := must(withLibrary(noWork, validate, g))
		if want && g.Kind.Single() == spatial.LineString {
			simple := must(withLibrary(noWork, func(in []geom.Geometry) (bool, error) {
				simple, _ := in[0].IsSimple()
				return simple, nil
			}, g))
			if must(IsSimple(limit.None, g)) != simple {
				t.Errorf("%s: simple should be %t", wkt(g), simple)
			}
		}
		if isValid(g) != want {
			t.Errorf("%s: got %v", wkt(g), must(Validate(limit.None, g)))
		}
	}
}

func TestResultsAreValid(t *testing.T) {
	tier.Integration(t)
	r := rand.New(rand.NewPCG(tier.Seed(t), 2))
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
		if valid.Kind.Single() == spatial.Polygon {
			box := spatial.Box{Min: Vertex{X: -1.5, Y: -1}, Max: Vertex{X: 1, Y: 0.5}}
			got, want := must(Clip(limit.None, valid, box)),
				must(Intersection.Of(limit.None, valid, g.NewRectangle(box)))
			if math.Abs(Area(got, ClockwiseArea)-Area(want, ClockwiseArea)) > 1e-9 {
				t.Fatalf("%s is clipped to %s", wkt(valid), wkt(got))
			}
		}
		pieces := g.NewCollection(must(Subdivide(limit.None, valid, 5))...)
		if math.Abs(Area(pieces, ClockwiseArea)-Area(valid, ClockwiseArea)) > 1e-9 {
			t.Fatalf("%s is divided into %s", wkt(valid), wkt(pieces))
		}
	}
}

// smallBudget fails the reservations that quadratic work would need.
type smallBudget struct{ limit.Limiter }

func (smallBudget) Reserve(bytes int64) error {
	if bytes > 32<<20 {
		return errors.New("out of memory")
	}
	return nil
}

func TestCrowdedShapesNeedLittleMemory(t *testing.T) {
	tier.Integration(t)
	r, l := rand.New(rand.NewPCG(1, 4)), smallBudget{limit.None}
	points := Geometry{Kind: spatial.MultiPoint}
	for range 300 {
		points.Parts = append(points.Parts, points.NewPoint(Vertex{X: r.Float64(), Y: r.Float64()}))
	}
	widen := func(g Geometry) Geometry { return must(Buffer(l, g, 10, "")) }
	want := Area(widen(must(ConvexHull(limit.None, points))), ClockwiseArea)
	for i, g := range []Geometry{
		widen(points), widen(points.NewLine(points.AllVertices()...)), must(UnaryUnion(l, points.MapParts(widen))),
	} {
		if !isValid(g) || math.Abs(Area(g, ClockwiseArea)/want-1) > 0.01 {
			t.Errorf("result %d has the area %g instead of %g", i, Area(g, ClockwiseArea), want)
		}
	}
}
