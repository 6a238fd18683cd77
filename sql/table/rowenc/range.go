package rowenc

import (
	"github.com/cairndb/cairn/sql/types"
)

// These markers encode range types in keys. Empty ranges sort first, and the others by their lower and then their upper
// bound. A bound consists of its kind, its value, and whether it is inclusive. A multirange is a sequence of ranges,
// each preceded by rangeNext, and ends with rangeEnd.
const (
	rangeEmpty = 0x40
	rangeFull  = 0x41
	rangeEnd   = 0x42
	rangeNext  = 0x43

	boundFirst  = 0x02 // no lower bound
	boundFinite = 0x03
	boundLast   = 0x04 // no upper bound
)

func (k keyEncoder) appendRangeKey(b []byte, subtype *types.T, r *types.Range) ([]byte, error) {
	if r.Empty {
		return append(b, rangeEmpty), nil
	}
	b = append(b, rangeFull)
	for _, bound := range []types.RangeBound{r.Lower, r.Upper} {
		switch {
		case bound.Infinite && bound.Upper:
			b = append(b, boundLast)
			continue
		case bound.Infinite:
			b = append(b, boundFirst)
			continue
		}
		var err error
		if b, err = k.append(append(b, boundFinite), subtype, bound.Value, false); err != nil {
			return nil, err
		}
		// The lower bound "[1" sorts before "(1", and the upper bound "1)" before "1]".
		if bound.Inclusive == bound.Upper {
			b = append(b, 1)
		} else {
			b = append(b, 0)
		}
	}
	return b, nil
}

func (k keyEncoder) appendMultirangeKey(b []byte, subtype *types.T, ranges []*types.Range) ([]byte, error) {
	var err error
	for _, r := range ranges {
		if b, err = k.appendRangeKey(append(b, rangeNext), subtype, r); err != nil {
			return nil, err
		}
	}
	return append(b, rangeEnd), nil
}

func skipRangeKey(b []byte, t *types.T) ([]byte, error) {
	if len(b) == 0 {
		return nil, damaged("malformed range in a key")
	}
	if t.Family == types.MultirangeFamily {
		for len(b) > 0 && b[0] == rangeNext {
			var err error
			if b, err = skipRangeKey(b[1:], t.Subtype); err != nil {
				return nil, err
			}
		}
		if len(b) == 0 || b[0] != rangeEnd {
			return nil, damaged("malformed multirange in a key")
		}
		return b[1:], nil
	}
	if b[0] == rangeEmpty {
		return b[1:], nil
	}
	b = b[1:]
	for range 2 {
		if len(b) == 0 {
			return nil, damaged("malformed range in a key")
		}
		kind := b[0]
		b = b[1:]
		if kind != boundFinite {
			continue
		}
		var err error
		if b, err = SkipKey(b, t.Subtype, false); err != nil {
			return nil, err
		}
		if len(b) == 0 {
			return nil, damaged("malformed range in a key")
		}
		b = b[1:]
	}
	return b, nil
}

// Bits of a stored range's first byte.
const (
	storedEmpty = 1 << iota
	storedLowerInclusive
	storedUpperInclusive
	storedLowerInfinite
	storedUpperInfinite
)

// appendRange writes the flags, followed by the finite bounds encoded as columns.
func appendRange(b []byte, subtype *types.T, r *types.Range) []byte {
	flags := byte(0)
	set := func(is bool, bit byte) {
		if is {
			flags |= bit
		}
	}
	set(r.Empty, storedEmpty)
	set(r.Lower.Inclusive, storedLowerInclusive)
	set(r.Upper.Inclusive, storedUpperInclusive)
	set(r.Lower.Infinite, storedLowerInfinite)
	set(r.Upper.Infinite, storedUpperInfinite)
	b = append(b, flags)
	for _, bound := range []types.RangeBound{r.Lower, r.Upper} {
		if !r.Empty && !bound.Infinite {
			b = appendColumn(b, 1, subtype, bound.Value)
		}
	}
	return b
}

// decodeRange decodes the range at the start of b, and returns the remaining bytes.
func decodeRange(b []byte, subtype *types.T) (*types.Range, []byte, error) {
	if len(b) == 0 {
		return nil, nil, damaged("malformed range")
	}
	flags, b := b[0], b[1:]
	if flags&storedEmpty != 0 {
		return &types.Range{Empty: true}, b, nil
	}
	r := &types.Range{
		Lower: types.RangeBound{Inclusive: flags&storedLowerInclusive != 0, Infinite: flags&storedLowerInfinite != 0},
		Upper: types.RangeBound{
			Inclusive: flags&storedUpperInclusive != 0, Infinite: flags&storedUpperInfinite != 0, Upper: true,
		},
	}
	for _, bound := range []*types.RangeBound{&r.Lower, &r.Upper} {
		if bound.Infinite {
			continue
		}
		_, _, raw, rest, err := nextColumn(b)
		if err != nil {
			return nil, nil, err
		}
		if raw == nil {
			return nil, nil, damaged("malformed range")
		}
		if bound.Value, err = DecodeValue(raw, subtype); err != nil {
			return nil, nil, err
		}
		b = rest
	}
	return r, b, nil
}

func decodeMultirange(b []byte, subtype *types.T) (types.Datum, error) {
	m := &types.Multirange{}
	for len(b) > 0 {
		r, rest, err := decodeRange(b, subtype)
		if err != nil {
			return types.Datum{}, err
		}
		m.Ranges, b = append(m.Ranges, r), rest
	}
	return types.MultirangeOf(m), nil
}
