package cube

import (
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/geometry"
)

// cubeCodec serves cube. It indexes the first two dimensions with access.BoxTerm.
type cubeCodec struct{ *access.BoxSearch }

func boxOfCube(c Cube) geometry.Box {
	if c.Dimensions() == 0 || slices.ContainsFunc(slices.Concat(c.First, c.Second), math.IsNaN) {
		return geometry.Box{Low: geometry.Point{X: math.NaN()}}
	}
	return geometry.Box{Low: geometry.Point{X: c.Low(0), Y: c.Low(1)}, High: geometry.Point{X: c.High(0), Y: c.High(1)}}
}

func (cubeCodec) AddTerms(_ *types.Context, terms *access.Terms, v types.Datum) error {
	terms.Add(access.BoxTerm(boxOfCube(Decode(v.S))))
	return nil
}

func (cubeCodec) Supports(operator *types.Overload, _ *types.T) bool {
	return slices.Contains([]string{"&&", "@>", "<@", "="}, operator.Name)
}

func (c cubeCodec) Query(_ *types.Context, operator string, _ *types.T, v types.Datum) (access.Query, error) {
	operand := Decode(v.S)
	window := boxOfCube(operand)
	// Containment ignores the dimensions that only the containing cube has.
	if operator == "@>" && operand.Dimensions() == 1 {
		window.Low.Y, window.High.Y = math.Inf(-1), math.Inf(1)
	}
	q := c.Overlapping(window, 0)
	if operator == "<@" && (window.Low.Y > 0 || window.High.Y < 0) {
		window.Low.Y, window.High.Y = 0, 0
		q = access.Unite(q, c.Overlapping(window, 0))
	}
	return q, nil
}

func (cubeCodec) Measures(operator string, _ *types.T) bool {
	return operator == "<->" || operator == "<#>" || operator == "<=>"
}

func (c cubeCodec) Within(_ *types.Context, _ *types.T, v types.Datum, radius float64) (access.Query, error) {
	return c.Overlapping(boxOfCube(Decode(v.S)), radius), nil
}

func (cubeCodec) Widen(_ *types.T, v types.Datum, radius float64) float64 {
	return access.WidenAround(boxOfCube(Decode(v.S)), radius)
}
