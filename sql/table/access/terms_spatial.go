package access

import (
	"math"
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/spatial"
	"github.com/cairndb/cairn/sql/types/extension/spatial/sphere"
	"github.com/cairndb/cairn/sql/types/geometry"
)

// geometryCodec serves the type geometry with the terms of shapeCodec. An empty geometry has none.
type geometryCodec struct{ *boxSearch }

func spatialSearch(t *types.T) *boxSearch {
	return &boxSearch{onlyPoints: spatial.ModifierOf(t.Typmod).Kind == spatial.Point}
}

func flatBox(b spatial.Box) geometry.Box {
	return geometry.Box{
		Low:  geometry.Point{X: b.Min.X, Y: b.Min.Y},
		High: geometry.Point{X: b.Max.X, Y: b.Max.Y},
	}
}

// singlePrecisionError is more than the relative amount by which spatial.Box.Rounded can bring two boxes closer.
const singlePrecisionError = 3e-7

func (geometryCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	b := spatial.BoundsOf(v.S)
	if !b.IsEmpty() {
		terms.add(boxTerm(flatBox(b)))
	}
	return nil
}

func (geometryCodec) supports(operator string, operand *types.T) bool {
	return operand.OID == types.GeometryOID &&
		strings.Contains(" && &&& ~ @ ~= << &< >> &> <<| &<| |>> |&> ", " "+operator+" ")
}

// window returns the box of a geometry, widened by a radius and by the rounding of the operators.
func (geometryCodec) window(b spatial.Box, radius float64) spatial.Box {
	margin := func(low, high float64) float64 { return radius + (max(-low, high)+radius)*singlePrecisionError }
	return b.Expand(spatial.Vertex{X: margin(b.Min.X, b.Max.X), Y: margin(b.Min.Y, b.Max.Y)})
}

func (c geometryCodec) query(_ *types.Context, operator string, _ *types.T, v types.Datum) (Query, error) {
	b := spatial.BoundsOf(v.S)
	switch {
	case b.IsEmpty() && operator == "&&":
		return nothing, nil
	case b.IsEmpty():
		return everything, nil
	}
	return c.overlapping(windowFor(operator, flatBox(c.window(b, 0))), 0), nil
}

func (geometryCodec) measures(operator string, operand *types.T) bool {
	return operand.OID == types.GeometryOID && (operator == "<->" || operator == "<#>")
}

func (c geometryCodec) within(_ *types.Context, _ *types.T, v types.Datum, radius float64) (Query, error) {
	b := spatial.BoundsOf(v.S)
	if b.IsEmpty() || radius < 0 {
		return everything, nil // The filter decides, or reports the error.
	}
	return c.overlapping(flatBox(c.window(b, radius)), 0), nil
}

func (c geometryCodec) leastDistance(from types.Datum) func(spatial.Box) float64 {
	return c.window(spatial.BoundsOf(from.S), 0).Distance
}

func (geometryCodec) widen(_ *types.T, v types.Datum, radius float64) float64 {
	return widenAround(flatBox(spatial.BoundsOf(v.S)), radius)
}

// geographyCodec serves the type geography with the terms of shapeCodec for its sphere.Windows. A value that crosses
// the antimeridian has two.
type geographyCodec struct{ *boxSearch }

func (geographyCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	b := sphere.BoundsOf(v.S)
	if !b.IsEmpty() {
		for _, w := range sphere.Windows(b, sphere.Exact) {
			terms.add(boxTerm(flatBox(w)))
		}
	}
	return nil
}

func (geographyCodec) supports(operator string, operand *types.T) bool {
	return operand.OID == types.GeographyOID && operator == "&&"
}

func (c geographyCodec) query(_ *types.Context, _ string, _ *types.T, v types.Datum) (Query, error) {
	const e = singlePrecisionError
	return c.around(sphere.BoundsOf(v.S).Expand(spatial.Vertex{X: e, Y: e, Z: e}), 0), nil
}

func (c geographyCodec) around(b spatial.Box, radius float64) Query {
	if b.IsEmpty() || math.IsNaN(radius) {
		return nothing
	}
	var parts []Query
	for _, w := range sphere.Windows(b, max(radius, 0)) {
		parts = append(parts, c.overlapping(flatBox(w), 0))
	}
	return Unite(parts...)
}

func (geographyCodec) measures(operator string, operand *types.T) bool {
	return operand.OID == types.GeographyOID && operator == "<->"
}

func (c geographyCodec) within(_ *types.Context, _ *types.T, v types.Datum, radius float64) (Query, error) {
	return c.around(sphere.BoundsOf(v.S), radius), nil
}

func (geographyCodec) leastDistance(from types.Datum) func(spatial.Box) float64 {
	windows := sphere.Windows(sphere.BoundsOf(from.S), 0)
	return func(b spatial.Box) float64 {
		least := math.Inf(1)
		for _, w := range windows {
			least = min(least, sphere.LeastDistance(w, b))
		}
		return least
	}
}

func (geographyCodec) widen(_ *types.T, _ types.Datum, radius float64) float64 {
	const firstRadius, antipode = 100, 2.1e7 // meters
	if radius > antipode {
		return math.Inf(1)
	}
	return grow(radius, firstRadius)
}
