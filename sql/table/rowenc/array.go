package rowenc

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// A lazyArray is a types.LazyArray of integers, floats or strings. Its elements are checked when it is made, so that
// decoding them cannot fail. A query that needs only its length or one element saves a datum for each of the others,
// which is more than ten times their stored size.
type lazyArray struct {
	array    types.Array // Its Elems are set by decoded.
	decoded  sync.Once
	shape    [2]int32 // holds the Dims and Bounds of one dimension
	elements []byte
	count    int
	kind     wireKind
	// dense is set if each element consists of two varints, its header and its value.
	dense bool
	// skipped counts the elements that Element has passed over.
	skipped atomic.Int64
}

// longestLazyArray limits the bytes that a lazyArray keeps in addition to its decoded elements.
const longestLazyArray = 128 << 10

func decodeArray(b []byte, t *types.T) (types.Datum, error) {
	a := &lazyArray{array: types.Array{Elem: t.Elem}, kind: kindOf(t.Elem)}
	b, ok := a.readShape(b)
	if !ok {
		return types.Datum{}, damaged("malformed array")
	}
	isPlain := t.Elem.OID != types.TidOID && (a.kind != wireBytes || t.Elem.Family == types.BytesFamily)
	if isPlain && len(b) <= longestLazyArray {
		if a.kind == wireVarint {
			_, a.dense = skipVarints(b, 2*a.count)
		}
		if a.dense || a.offsetOf(b, a.count) >= 0 {
			a.elements = bytes.Clone(b)
			return types.Datum{Ref: a}, nil
		}
	}
	var err error
	a.array.Elems, err = decodeElements(b, t.Elem, a.count)
	return types.ArrayOf(&a.array), err
}

// readShape reads the dimensions and the number of the elements, and returns the bytes of those.
func (a *lazyArray) readShape(b []byte) (_ []byte, ok bool) {
	dims, n := binary.Uvarint(b)
	if n <= 0 || dims > uint64(len(b)) {
		return nil, false
	}
	b = b[n:]
	if dims > 0 {
		a.array.Dims, a.array.Bounds = a.shape[:0:1], a.shape[1:1]
	}
	for range dims {
		length, n := binary.Varint(b)
		if n <= 0 {
			return nil, false
		}
		bound, m := binary.Varint(b[n:])
		if m <= 0 {
			return nil, false
		}
		b = b[n+m:]
		a.array.Dims, a.array.Bounds = append(a.array.Dims, int32(length)), append(a.array.Bounds, int32(bound))
	}
	count, n := binary.Uvarint(b)
	if n <= 0 || count > uint64(len(b)) || !FillsDimensions(count, a.array.Dims) {
		return nil, false
	}
	a.count = int(count)
	return b[n:], true
}

func decodeElements(b []byte, t *types.T, count int) ([]types.Datum, error) {
	elements := make([]types.Datum, count)
	for i := range elements {
		if len(b) > 0 && b[0] == 0 {
			elements[i].Null, b = true, b[1:]
			continue
		}
		_, kind, raw, rest, err := nextColumn(b)
		if err != nil {
			return nil, err
		}
		if kind == wireElsewhere {
			return nil, damaged("malformed array")
		}
		if elements[i], err = DecodeValue(raw, t); err != nil {
			return nil, err
		}
		b = rest
	}
	return elements, nil
}

// skipVarints returns the offset that follows the first n varints in b, or false if it has fewer.
func skipVarints(b []byte, n int) (at int, ok bool) {
	const highBits = 0x8080808080808080
	for ; n > 8 && at+8 <= len(b); at += 8 {
		n -= bits.OnesCount64(^binary.LittleEndian.Uint64(b[at:]) & highBits)
	}
	for ; n > 0 && at < len(b); at++ {
		n -= int(^b[at] >> 7)
	}
	return at, n == 0
}

// offsetOf returns the offset that follows the first n elements in b, or -1 if they are malformed.
func (a *lazyArray) offsetOf(b []byte, n int) (at int) {
	header := byte(wireKinds + a.kind)
	for range n {
		if at < len(b) && b[at] == 0 {
			at++
			continue
		}
		if at+1 >= len(b) || b[at] != header {
			return -1
		}
		at++
		switch {
		case a.kind == wireFixed64:
			at += 8
		case a.kind == wireBytes && b[at] < 0x80:
			at += 1 + int(b[at])
		default:
			v, size := binary.Uvarint(b[at:])
			if size <= 0 || (a.kind == wireBytes && v > uint64(len(b))) {
				return -1
			}
			at += size
			if a.kind == wireBytes {
				at += int(v)
			}
		}
	}
	if at > len(b) {
		return -1
	}
	return at
}

// decodeTo decodes as many elements as out has, beginning at an offset. It ignores the bits that exceed 64 in a varint.
func (a *lazyArray) decodeTo(out []types.Datum, at int) {
	var texts vector.StringArena
	b := a.elements
	for i := range out {
		at++
		if b[at-1] == 0 {
			out[i].Null = true
			continue
		}
		if a.kind == wireFixed64 {
			out[i].I, at = int64(binary.LittleEndian.Uint64(b[at:])), at+8
			continue
		}
		v := uint64(b[at] & 0x7f)
		for shift := uint(7); b[at] >= 0x80; shift += 7 {
			at++
			v |= uint64(b[at]&0x7f) << shift
		}
		at++
		if a.kind == wireVarint {
			out[i].I = int64(v>>1) ^ -int64(v&1)
		} else {
			out[i].S, at = texts.Make(b[at:at+int(v)]), at+int(v)
		}
	}
}

func (a *lazyArray) Decode() *types.Array {
	a.decoded.Do(func() {
		a.array.Elems = make([]types.Datum, a.count)
		a.decodeTo(a.array.Elems, 0)
	})
	return &a.array
}

func (a *lazyArray) Shape() (dims, bounds []int32) { return a.array.Dims, a.array.Bounds }

// Element decodes the whole array once that is cheaper than further searches, so that a loop over all subscripts takes
// linear time.
func (a *lazyArray) Element(i int) types.Datum {
	const passes = 4
	if a.skipped.Add(int64(i)) > passes*int64(a.count) {
		return a.Decode().Elems[i]
	}
	var at int
	if a.dense {
		at, _ = skipVarints(a.elements, 2*i)
	} else {
		at = a.offsetOf(a.elements, i)
	}
	var element [1]types.Datum
	a.decodeTo(element[:], at)
	return element[0]
}

func (a *lazyArray) Size() int64 {
	size := types.DatumBytes*int64(a.count) + int64(len(a.elements))
	if a.kind == wireBytes {
		size += int64(len(a.elements))
	}
	return size
}
