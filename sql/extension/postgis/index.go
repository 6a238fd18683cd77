package postgis

import (
	"math"
	"strings"

	"github.com/cairndb/cairn/sql/extension/postgis/spatial"
	"github.com/cairndb/cairn/sql/extension/postgis/spatial/sphere"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/geometry"
)

// geometryCodec serves the type geometry with the terms of access.BoxTerm. An empty geometry has none.
type geometryCodec struct{ *access.BoxSearch }

func codecFor(c *access.Class, t *types.T) access.Codec {
	search := &access.BoxSearch{OnlyPoints: spatial.ModifierOf(t.Typmod).Kind == spatial.Point}
	if c.Input == geographyType.Name {
		return geographyCodec{search}
	}
	return geometryCodec{search}
}

func spatialBox(b geometry.Box) spatial.Box {
	return spatial.Box{Min: vertex{X: b.Low.X, Y: b.Low.Y}, Max: vertex{X: b.High.X, Y: b.High.Y}}
}

func flatBox(b spatial.Box) geometry.Box {
	return geometry.Box{
		Low:  geometry.Point{X: b.Min.X, Y: b.Min.Y},
		High: geometry.Point{X: b.Max.X, Y: b.Max.Y},
	}
}

// singlePrecisionError is more than the relative amount by which spatial.Box.Rounded can bring two boxes closer.
const singlePrecisionError = 3e-7

func (geometryCodec) AddTerms(_ *types.Context, terms *access.Terms, v types.Datum) error {
	b := spatial.BoundsOf(v.S)
	if !b.IsEmpty() {
		terms.Add(access.BoxTerm(flatBox(b)))
	}
	return nil
}

func (geometryCodec) Supports(operator *types.Overload, operand *types.T) bool {
	return operand.OID == geometryOID &&
		strings.Contains(" && &&& ~ @ ~= << &< >> &> <<| &<| |>> |&> ", " "+operator.Name+" ")
}

// window returns the box of a geometry, widened by a radius and by the rounding of the operators.
func (geometryCodec) window(b spatial.Box, radius float64) spatial.Box {
	margin := func(low, high float64) float64 { return radius + (max(-low, high)+radius)*singlePrecisionError }
	return b.Expand(spatial.Vertex{X: margin(b.Min.X, b.Max.X), Y: margin(b.Min.Y, b.Max.Y)})
}

func (c geometryCodec) Query(_ *types.Context, operator string, _ *types.T, v types.Datum) (access.Query, error) {
	b := spatial.BoundsOf(v.S)
	switch {
	case b.IsEmpty() && operator == "&&":
		return access.NoRows, nil
	case b.IsEmpty():
		return access.AllRows, nil
	}
	return c.Overlapping(access.WindowFor(operator, flatBox(c.window(b, 0))), 0), nil
}

func (geometryCodec) Measures(operator string, operand *types.T) bool {
	return operand.OID == geometryOID && (operator == "<->" || operator == "<#>")
}

func (c geometryCodec) Within(_ *types.Context, _ *types.T, v types.Datum, radius float64) (access.Query, error) {
	b := spatial.BoundsOf(v.S)
	if b.IsEmpty() || radius < 0 {
		return access.AllRows, nil // The filter decides, or reports the error.
	}
	return c.Overlapping(flatBox(c.window(b, radius)), 0), nil
}

func (c geometryCodec) LeastDistance(from types.Datum) func(geometry.Box) float64 {
	window := c.window(spatial.BoundsOf(from.S), 0)
	return func(b geometry.Box) float64 { return window.Distance(spatialBox(b)) }
}

func (geometryCodec) Widen(_ *types.T, v types.Datum, radius float64) float64 {
	return access.WidenAround(flatBox(spatial.BoundsOf(v.S)), radius)
}

// geographyCodec serves the type geography with the terms of access.BoxTerm for its sphere.Windows. A value that
// crosses the antimeridian has two.
type geographyCodec struct{ *access.BoxSearch }

func (geographyCodec) AddTerms(_ *types.Context, terms *access.Terms, v types.Datum) error {
	b := sphere.BoundsOf(v.S)
	if !b.IsEmpty() {
		for _, w := range sphere.Windows(b, sphere.Exact) {
			terms.Add(access.BoxTerm(flatBox(w)))
		}
	}
	return nil
}

func (geographyCodec) Supports(operator *types.Overload, operand *types.T) bool {
	return operand.OID == geographyOID && operator.Name == "&&"
}

func (c geographyCodec) Query(_ *types.Context, _ string, _ *types.T, v types.Datum) (access.Query, error) {
	const e = singlePrecisionError
	return c.around(sphere.BoundsOf(v.S).Expand(spatial.Vertex{X: e, Y: e, Z: e}), 0), nil
}

func (c geographyCodec) around(b spatial.Box, radius float64) access.Query {
	if b.IsEmpty() || math.IsNaN(radius) {
		return access.NoRows
	}
	var parts []access.Query
	for _, w := range sphere.Windows(b, max(radius, 0)) {
		parts = append(parts, c.Overlapping(flatBox(w), 0))
	}
	return access.Unite(parts...)
}

func (geographyCodec) Measures(operator string, operand *types.T) bool {
	return operand.OID == geographyOID && operator == "<->"
}

func (c geographyCodec) Within(_ *types.Context, _ *types.T, v types.Datum, radius float64) (access.Query, error) {
	return c.around(sphere.BoundsOf(v.S), radius), nil
}

func (geographyCodec) LeastDistance(from types.Datum) func(geometry.Box) float64 {
	windows := sphere.Windows(sphere.BoundsOf(from.S), 0)
	return func(b geometry.Box) float64 {
		least := math.Inf(1)
		for _, w := range windows {
			least = min(least, sphere.LeastDistance(w, spatialBox(b)))
		}
		return least
	}
}

func (geographyCodec) Widen(_ *types.T, _ types.Datum, radius float64) float64 {
	const firstRadius, antipode = 100, 2.1e7 // meters
	if radius > antipode {
		return math.Inf(1)
	}
	return access.Grow(radius, firstRadius)
}
