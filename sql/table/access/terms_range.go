package access

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// rangeCodec serves ranges and multiranges. It maps the bounds to 64-bit coordinates, preserving their order. The only
// term of a value is
//
//	level, lower coordinate, upper coordinate
//
// where the level is the number of hexadecimal digits in the length. A range of level n that overlaps [a, b] begins
// between a - 16^n and b, so a search reads one span per level. The upper coordinate then rejects the ranges that end
// before a without reading their rows.
type rangeCodec struct{ subtype *types.T }

const (
	rangeLevelBits = 4
	emptyRangeTerm = "\xff"
)

// coordinate returns the coordinate of a bound. For integers and times it is exact, so that [1,2) does not overlap
// [2,3). That matters for exclusion constraints, whose writers wait for each other if their terms overlap.
func (c rangeCodec) coordinate(ctx *types.Context, b types.RangeBound) (uint64, error) {
	switch family := c.subtype.Family; {
	case b.Infinite && b.Upper:
		return math.MaxUint64, nil
	case b.Infinite:
		return 0, nil
	case family == types.IntFamily && !c.subtype.IsUnsigned():
		const limit = 1<<62 - 1
		if b.Value.I >= limit || b.Value.I <= -limit {
			return uint64(2*max(-limit, min(b.Value.I, limit))) ^ 1<<63, nil
		}
		n := 2 * b.Value.I
		if !b.Inclusive && b.Upper {
			n--
		} else if !b.Inclusive {
			n++
		}
		return uint64(n) ^ 1<<63, nil
	case family == types.FloatFamily:
		return floatCoordinate(b.Value.Float()), nil
	case family == types.DecimalFamily:
		f, _ := b.Value.Decimal().Float64() // The result is infinite or zero if the number is out of range.
		return floatCoordinate(f), nil
	}
	key, err := keyOf(ctx, c.subtype, b.Value)
	var first [8]byte
	copy(first[:], key)
	return binary.BigEndian.Uint64(first[:]), err
}

// floatCoordinate maps a number to a coordinate, preserving order. The scale is linear between -1 and 1 and logarithmic
// beyond, so that an interval around zero is short. NaN sorts last, as in PostgreSQL.
func floatCoordinate(f float64) uint64 {
	if math.IsNaN(f) {
		return math.MaxUint64
	}
	magnitude := math.Float64bits(math.Abs(f)+1) - math.Float64bits(1)
	if f < 0 {
		return 1<<63 - magnitude
	}
	return 1<<63 + magnitude
}

// extent returns the coordinates of a range, or of the range that encloses a multirange. ranges must not be empty.
func (c rangeCodec) extent(ctx *types.Context, ranges []*types.Range) (low, high uint64, err error) {
	if low, err = c.coordinate(ctx, ranges[0].Lower); err != nil {
		return 0, 0, err
	}
	high, err = c.coordinate(ctx, ranges[len(ranges)-1].Upper)
	return low, high, err
}

// levelTermBytes is the size of a level and two numbers.
const levelTermBytes = 17

// levelTerm returns a level followed by 64-bit numbers.
func levelTerm(level int, numbers ...uint64) string {
	term := append(make([]byte, 0, levelTermBytes), byte(level+1))
	for _, n := range numbers {
		term = binary.BigEndian.AppendUint64(term, n)
	}
	return string(term)
}

func (c rangeCodec) AddTerms(ctx *types.Context, terms *Terms, v types.Datum) error {
	ranges := v.Ranges()
	if len(ranges) == 0 {
		terms.Add(emptyRangeTerm)
		return nil
	}
	low, high, err := c.extent(ctx, ranges)
	terms.Add(levelTerm((bits.Len64(high-low)+rangeLevelBits-1)/rangeLevelBits, low, high))
	return err
}

func (c rangeCodec) Supports(operator *types.Overload, operand *types.T) bool {
	if operand.OID == c.subtype.OID {
		return operator.Name == "@>"
	}
	return (operand.Family == types.RangeFamily || operand.Family == types.MultirangeFamily) &&
		slices.Contains([]string{"&&", "@>", "<@", "=", "<<", ">>", "&<", "&>", "-|-"}, operator.Name)
}

func (c rangeCodec) Query(ctx *types.Context, operator string, operand *types.T, v types.Datum) (Query, error) {
	if operand.OID == c.subtype.OID {
		at, err := c.coordinate(ctx, types.RangeBound{Value: v, Inclusive: true})
		return AnyOf(overlappingRanges(at, at)...), err
	}
	ranges := v.Ranges()
	if len(ranges) == 0 {
		switch operator {
		case "@>":
			return AllRows, nil
		case "<@", "=":
			return AnyOf(TermSpan(emptyRangeTerm)), nil
		}
		return NoRows, nil
	}
	low, high, err := c.extent(ctx, ranges)
	// Each operator implies that the column overlaps some interval.
	switch operator {
	case "@>", "=":
		high = low
	case "<@":
		return AnyOf(append(overlappingRanges(low, high), TermSpan(emptyRangeTerm))...), err
	case "<<":
		low, high = 0, low
	case "&<":
		low = 0
	case ">>":
		low, high = high, math.MaxUint64
	case "&>":
		high = math.MaxUint64
	case "-|-":
		const step = 2 // the distance between neighboring integers
		low, high = low-min(low, step), high+min(math.MaxUint64-high, step)
	}
	return AnyOf(overlappingRanges(low, high)...), err
}

// overlappingRanges returns the spans of the ranges that overlap [low, high].
func overlappingRanges(low, high uint64) []Span {
	reaches := func(_, end uint64) bool { return end >= low }
	spans := make([]Span, 0, 64/rangeLevelBits+2)
	for level := range 64/rangeLevelBits + 1 {
		longest := uint64(1)<<(level*rangeLevelBits) - 1
		s := rangeSpan(levelTerm(level, low-min(low, longest)), prefixEnd(levelTerm(level, high)))
		s.keep = reaches
		spans = append(spans, s)
	}
	return spans
}
