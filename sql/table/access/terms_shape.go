package access

import (
	"math"
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/geometry"
)

// shapeCodec serves points, boxes, polygons and circles by their bounding boxes. It is rangeCodec in two dimensions,
// with 32-bit coordinates. The only term of a value is
//
//	level, lower left corner in Z-order, upper right corner
//
// where the level is the number of base-4 digits in the longer side. The corners that lie in one cell of a quadtree are
// adjacent in Z-order, so a search covers its window with a few spans for each level.
type shapeCodec struct {
	*BoxSearch
	t *types.T
}

const (
	shapeLevelBits = 2
	// undefinedShapeTerm is the term of a shape with a coordinate that is NaN. Every search includes it.
	undefinedShapeTerm = "\xff"
	// shapeTolerance is more than the amount by which the geometric operators let equal coordinates differ.
	shapeTolerance = 1e-5
	// uniformGrid is the magnitude up to which the grid is uniform, as suits longitudes and latitudes. Its cells are
	// then smaller than shapeTolerance.
	uniformGrid = 256
)

// gridBox is a box in grid coordinates, with the x axis first.
type gridBox struct{ low, high [2]uint32 }

// gridCoordinate is floatCoordinate with 6 bits for the exponent and 25 for the fraction.
func gridCoordinate(f float64) uint32 {
	const limit = 1 << 63
	return uint32((floatCoordinate(max(-limit, min(f/uniformGrid, limit))) - 1<<63 + 1<<58) >> 27)
}

// gridBoxOf returns the grid coordinates of a box. It returns false if one of them is NaN.
func gridBoxOf(b geometry.Box) (gridBox, bool) {
	if slices.ContainsFunc([]float64{b.Low.X, b.Low.Y, b.High.X, b.High.Y}, math.IsNaN) {
		return gridBox{}, false
	}
	return gridBox{
		low:  [2]uint32{gridCoordinate(b.Low.X), gridCoordinate(b.Low.Y)},
		high: [2]uint32{gridCoordinate(b.High.X), gridCoordinate(b.High.Y)},
	}, true
}

// interleave returns the position of a corner in Z-order.
func interleave(x, y uint32) uint64 { return spreadBits(x)<<1 | spreadBits(y) }

// spreadBits moves bit n of v to position 2n.
func spreadBits(v uint32) uint64 {
	n := uint64(v)
	n = (n | n<<16) & 0x0000ffff0000ffff
	n = (n | n<<8) & 0x00ff00ff00ff00ff
	n = (n | n<<4) & 0x0f0f0f0f0f0f0f0f
	n = (n | n<<2) & 0x3333333333333333
	return (n | n<<1) & 0x5555555555555555
}

func (b gridBox) longerSide() uint32 { return max(b.high[0]-b.low[0], b.high[1]-b.low[1]) }

// BoxTerm returns the term of a bounding box, which a BoxSearch can find.
func BoxTerm(box geometry.Box) string {
	b, ok := gridBoxOf(box)
	if !ok {
		return undefinedShapeTerm
	}
	level := (bits.Len32(b.longerSide()) + shapeLevelBits - 1) / shapeLevelBits
	return levelTerm(level, interleave(b.low[0], b.low[1]), uint64(b.high[0])<<32|uint64(b.high[1]))
}

func (b gridBox) overlapsTerm(low, high uint64) bool {
	return uint32(high>>32) >= b.low[0] && uint32(high) >= b.low[1] &&
		low>>1&0x5555555555555555 <= spreadBits(b.high[0]) && low&0x5555555555555555 <= spreadBits(b.high[1])
}

func (c shapeCodec) AddTerms(_ *types.Context, terms *Terms, v types.Datum) error {
	terms.Add(BoxTerm(geometry.BoundingBox(c.t.Name, v.S)))
	return nil
}

func hasBoundingBox(t *types.T) bool {
	return t.IsGeometric() && slices.Contains([]string{"point", "box", "polygon", "circle"}, t.Name)
}

func (shapeCodec) Supports(operator *types.Overload, operand *types.T) bool {
	return hasBoundingBox(operand) && slices.Contains(
		[]string{"&&", "@>", "<@", "~=", "<<", "&<", ">>", "&>", "<<|", "&<|", "|>>", "|&>", "<^", ">^"}, operator.Name)
}

func (c shapeCodec) Query(_ *types.Context, operator string, operand *types.T, v types.Datum) (Query, error) {
	return c.Overlapping(WindowFor(operator, geometry.BoundingBox(operand.Name, v.S)), 0), nil
}

// WindowFor returns the window that a box overlaps if it has an operator's relation to b. That is b itself, or a
// half-plane beside it.
func WindowFor(operator string, b geometry.Box) geometry.Box {
	if _, ok := gridBoxOf(b); !ok {
		return b
	}
	infinity := math.Inf(1)
	window := geometry.Box{Low: geometry.Point{X: -infinity, Y: -infinity},
		High: geometry.Point{X: infinity, Y: infinity}}
	switch operator {
	case "<<", "&<":
		window.High.X = b.High.X
	case ">>", "&>":
		window.Low.X = b.Low.X
	case "<<|", "&<|", "<^":
		window.High.Y = b.High.Y
	case "|>>", "|&>", ">^":
		window.Low.Y = b.Low.Y
	default:
		window = b
	}
	return window
}

func (shapeCodec) Measures(operator string, operand *types.T) bool {
	return operator == "<->" && hasBoundingBox(operand)
}

func (c shapeCodec) Within(_ *types.Context, operand *types.T, v types.Datum, radius float64) (Query, error) {
	return c.Overlapping(geometry.BoundingBox(operand.Name, v.S), radius), nil
}

func (shapeCodec) Widen(operand *types.T, v types.Datum, radius float64) float64 {
	return WidenAround(geometry.BoundingBox(operand.Name, v.S), radius)
}

// WidenAround grows a radius from a first value that suits the magnitude of a box's coordinates.
func WidenAround(b geometry.Box, radius float64) float64 {
	magnitude := max(math.Abs(b.Low.X), math.Abs(b.Low.Y), 1)
	if math.IsNaN(magnitude) {
		return math.Inf(1)
	}
	return Grow(radius, magnitude/(1<<14))
}
