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
// adjacent in Z-order, so a search covers its window with a few cells per level and reads one span for each.
type shapeCodec struct{ t *types.T }

const (
	shapeLevelBits = 2
	// undefinedShapeTerm is the term of a shape with a coordinate that is NaN. Every search includes it.
	undefinedShapeTerm = "\xff"
	// shapeTolerance is more than the amount by which the geometric operators let equal coordinates differ.
	shapeTolerance = 1e-5
)

// gridBox is a box in grid coordinates, with the x axis first.
type gridBox struct{ low, high [2]uint32 }

// gridCoordinate is floatCoordinate with 6 bits for the exponent and 25 for the fraction.
func gridCoordinate(f float64) uint32 {
	const limit = 1 << 63
	return uint32((floatCoordinate(max(-limit, min(f, limit))) - 1<<63 + 1<<58) >> 27)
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

func boxTerm(box geometry.Box) string {
	b, ok := gridBoxOf(box)
	if !ok {
		return undefinedShapeTerm
	}
	level := (bits.Len32(b.longerSide()) + shapeLevelBits - 1) / shapeLevelBits
	return levelTerm(level, interleave(b.low[0], b.low[1]), uint64(b.high[0])<<32|uint64(b.high[1]))
}

// overlappingBoxes returns the query for the boxes that overlap a window, or come within a margin of it. If onlyPoints
// is set, all indexed boxes are points.
func overlappingBoxes(window geometry.Box, margin float64, onlyPoints bool) Query {
	margin += shapeTolerance + margin*1e-9
	window.Low.X, window.Low.Y = window.Low.X-margin, window.Low.Y-margin
	window.High.X, window.High.Y = window.High.X+margin, window.High.Y+margin
	w, ok := gridBoxOf(window)
	if !ok {
		return everything
	}
	for axis := range 2 { // One more grid unit covers the rounding errors of large coordinates.
		w.low[axis], w.high[axis] = w.low[axis]-1, w.high[axis]+1
	}
	// finer is the logarithm of the number of cells along the window's longer side. Smaller cells fit the window more
	// closely, but there are more of them.
	levels, finer := 32/shapeLevelBits+1, 0
	if onlyPoints {
		levels, finer = 1, 2
	}
	var spans []Span
	for level := range levels {
		corners := w
		for axis := range 2 {
			corners.low[axis] -= min(corners.low[axis], uint32(1<<(level*shapeLevelBits)-1))
		}
		shift := max(bits.Len32(corners.longerSide())-finer, 0)
		for x := corners.low[0] >> shift; x <= corners.high[0]>>shift; x++ {
			for y := corners.low[1] >> shift; y <= corners.high[1]>>shift; y++ {
				first := interleave(x<<shift, y<<shift)
				s := rangeSpan(levelTerm(level, first), prefixEnd(levelTerm(level, first|(1<<(2*shift)-1))))
				s.keep = w.overlapsTerm
				spans = append(spans, s)
			}
		}
	}
	return anyOf(append(spans, termSpan(undefinedShapeTerm))...)
}

func (b gridBox) overlapsTerm(low, high uint64) bool {
	return uint32(high>>32) >= b.low[0] && uint32(high) >= b.low[1] &&
		low>>1&0x5555555555555555 <= spreadBits(b.high[0]) && low&0x5555555555555555 <= spreadBits(b.high[1])
}

func (c shapeCodec) addTerms(_ *types.Context, terms *termList, v types.Datum) error {
	terms.add(boxTerm(geometry.BoundingBox(c.t.Name, v.S)))
	return nil
}

func hasBoundingBox(t *types.T) bool {
	return t.IsGeometric() && slices.Contains([]string{"point", "box", "polygon", "circle"}, t.Name)
}

func (shapeCodec) supports(operator string, operand *types.T) bool {
	return hasBoundingBox(operand) && slices.Contains(
		[]string{"&&", "@>", "<@", "~=", "<<", "&<", ">>", "&>", "<<|", "&<|", "|>>", "|&>", "<^", ">^"}, operator)
}

func (c shapeCodec) query(_ *types.Context, operator string, operand *types.T, v types.Datum) (Query, error) {
	return relatedBoxes(operator, geometry.BoundingBox(operand.Name, v.S), c.t.Name == "point"), nil
}

// relatedBoxes returns the query for the boxes that can have an operator's relation to b.
func relatedBoxes(operator string, b geometry.Box, onlyPoints bool) Query {
	if _, ok := gridBoxOf(b); !ok {
		return everything
	}
	// Each operator implies that the column overlaps the operand's box, or a half-plane beside it.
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
	return overlappingBoxes(window, 0, onlyPoints)
}

func (shapeCodec) measures(operator string, operand *types.T) bool {
	return operator == "<->" && hasBoundingBox(operand)
}

func (c shapeCodec) within(_ *types.Context, operand *types.T, v types.Datum, radius float64) (Query, error) {
	return overlappingBoxes(geometry.BoundingBox(operand.Name, v.S), radius, c.t.Name == "point"), nil
}

func (shapeCodec) widen(operand *types.T, v types.Datum, radius float64) float64 {
	return widenAround(geometry.BoundingBox(operand.Name, v.S), radius)
}

// widenAround grows a radius from a first value that suits the magnitude of a box's coordinates.
func widenAround(b geometry.Box, radius float64) float64 {
	magnitude := max(math.Abs(b.Low.X), math.Abs(b.Low.Y), 1)
	if math.IsNaN(magnitude) {
		return math.Inf(1)
	}
	return grow(radius, magnitude/(1<<14))
}
