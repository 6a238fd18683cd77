package rowenc

import (
	"encoding/binary"
	"math"
	"math/big"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// The first byte of a value is formatWithReferences if a column is stored out of line, and otherwise formatVersion.
const (
	formatVersion        = 1
	formatWithReferences = 2
)

func isKnownFormat(value []byte) bool {
	return len(value) > 0 && (value[0] == formatVersion || value[0] == formatWithReferences)
}

func errUnknownFormat() error { return damaged("unknown version of the row format") }

// wireKind tells a reader how to find the end of a column without knowing its type. The values are persisted and must
// never be renumbered.
type wireKind uint8

const (
	wireVarint wireKind = iota // zigzag
	wireFixed64
	wireBytes // length, bytes
	// wireElsewhere is followed by a length and a reference to a large value. The length 0 stands for an explicit NULL,
	// in a column that has a Missing value.
	wireElsewhere
	wireKinds = 4
)

// Classes of a stored numeric.
const (
	storedFinite = iota
	storedNegative
	storedNaN
	storedInf
	storedNegInf
)

func kindOf(t *types.T) wireKind {
	switch t.Family {
	case types.BoolFamily, types.IntFamily:
		return wireVarint
	case types.FloatFamily:
		return wireFixed64
	}
	return wireBytes
}

// appendColumn appends a column's header and bytes. d is not NULL.
func appendColumn(b []byte, delta uint32, t *types.T, d types.Datum) []byte {
	if t.OID == types.TidOID {
		t, d = storedTID(d)
	}
	kind := kindOf(t)
	b = binary.AppendUvarint(b, uint64(delta)*wireKinds+uint64(kind))
	switch kind {
	case wireVarint:
		return binary.AppendVarint(b, d.I)
	case wireFixed64:
		return appendFixed64(b, uint64(d.I))
	}
	if t.Family == types.BytesFamily || t.Family == types.UnknownFamily {
		b = binary.AppendUvarint(b, uint64(len(d.S)))
		return append(b, d.S...)
	}
	var scratch [64]byte
	v := appendPayload(scratch[:0], t, d)
	b = binary.AppendUvarint(b, uint64(len(v)))
	return append(b, v...)
}

// AppendValue appends the standalone encoding of a non-NULL value, which DecodeValue and catalog.Column.Missing use.
func AppendValue(b []byte, t *types.T, d types.Datum) []byte {
	if t.OID == types.TidOID {
		t, d = storedTID(d)
	}
	switch kindOf(t) {
	case wireVarint:
		return binary.AppendVarint(b, d.I)
	case wireFixed64:
		return appendFixed64(b, uint64(d.I))
	}
	return appendPayload(b, t, d)
}

// DecodeValue decodes the output of AppendValue, which must be all of b. The datum does not share memory with b.
func DecodeValue(b []byte, t *types.T) (types.Datum, error) {
	if t.OID == types.TidOID {
		return decodeTIDValue(b)
	}
	switch kindOf(t) {
	case wireVarint:
		v, n := binary.Varint(b)
		if n <= 0 {
			return types.Datum{}, damaged("truncated integer")
		}
		return types.Int(v), nil
	case wireFixed64:
		if len(b) < 8 {
			return types.Datum{}, damaged("truncated float")
		}
		return types.Datum{I: int64(binary.LittleEndian.Uint64(b))}, nil
	}
	return decodePayload(b, t)
}

// appendPayload writes a value of the kind wireBytes without its length.
func appendPayload(b []byte, t *types.T, d types.Datum) []byte {
	switch t.Family {
	case types.DecimalFamily:
		return appendDecimal(b, d.Decimal())
	case types.IntervalFamily:
		v := d.Interval()
		b = binary.AppendVarint(b, int64(v.Months))
		b = binary.AppendVarint(b, int64(v.Days))
		return binary.AppendVarint(b, v.Micros)
	case types.ArrayFamily:
		a := d.Array()
		b = binary.AppendUvarint(b, uint64(len(a.Dims)))
		for i := range a.Dims {
			b = binary.AppendVarint(b, int64(a.Dims[i]))
			b = binary.AppendVarint(b, int64(a.Bounds[i]))
		}
		b = binary.AppendUvarint(b, uint64(len(a.Elems)))
		for _, e := range a.Elems {
			// A NULL element is a single zero byte. Other elements are written with a column ID delta of 1, so their
			// header is never zero.
			if e.Null {
				b = append(b, 0)
			} else {
				b = appendColumn(b, 1, t.Elem, e)
			}
		}
		return b
	case types.TupleFamily:
		row := t.Conform(d.Tuple())
		b = binary.AppendUvarint(b, uint64(len(row.Elems)))
		for i, e := range row.Elems {
			if e.Null {
				b = append(b, 0)
			} else {
				b = appendColumn(b, 1, t.FieldType(row, i), e)
			}
		}
		return b
	case types.RangeFamily:
		return appendRange(b, t.Subtype, d.Range())
	case types.MultirangeFamily:
		for _, r := range d.Ranges() {
			b = appendRange(b, t.Subtype.Subtype, r)
		}
		return b
	}
	return append(b, d.S...)
}

func decodePayload(b []byte, t *types.T) (types.Datum, error) {
	switch t.Family {
	case types.DecimalFamily:
		d := new(apd.Decimal)
		if err := decodeDecimal(d, b); err != nil {
			return types.Datum{}, err
		}
		return types.Decimal(d), nil
	case types.IntervalFamily:
		v, err := decodeInterval(b)
		if err != nil {
			return types.Datum{}, err
		}
		return types.IntervalOf(v), nil
	case types.ArrayFamily:
		return decodeArray(b, t)
	case types.TupleFamily:
		return decodeTuple(b, t)
	case types.RangeFamily:
		r, _, err := decodeRange(b, t.Subtype)
		return types.RangeOf(r), err
	case types.MultirangeFamily:
		return decodeMultirange(b, t.Subtype.Subtype)
	}
	return types.String(string(b)), nil
}

func decodeInterval(b []byte) (datetime.Interval, error) {
	months, n := binary.Varint(b)
	if n <= 0 {
		return datetime.Interval{}, damaged("truncated interval")
	}
	days, m := binary.Varint(b[n:])
	if m <= 0 {
		return datetime.Interval{}, damaged("truncated interval")
	}
	micros, k := binary.Varint(b[n+m:])
	if k <= 0 {
		return datetime.Interval{}, damaged("truncated interval")
	}
	return datetime.Interval{Months: int32(months), Days: int32(days), Micros: micros}, nil
}

// appendDecimal writes class, exponent and coefficient (big endian).
func appendDecimal(b []byte, d *apd.Decimal) []byte {
	switch {
	case d.Form == apd.NaN || d.Form == apd.NaNSignaling:
		return append(b, storedNaN)
	case d.Form == apd.Infinite && d.Negative:
		return append(b, storedNegInf)
	case d.Form == apd.Infinite:
		return append(b, storedInf)
	case d.Negative:
		b = append(b, storedNegative)
	default:
		b = append(b, storedFinite)
	}
	b = binary.AppendVarint(b, int64(d.Exponent))
	if d.Coeff.IsUint64() {
		v := d.Coeff.Uint64()
		for shift := 56; shift >= 0; shift -= 8 {
			if v>>shift != 0 {
				b = append(b, byte(v>>shift))
			}
		}
		return b
	}
	return append(b, d.Coeff.Bytes()...)
}

// decodeDecimal sets d to what appendDecimal wrote.
func decodeDecimal(d *apd.Decimal, b []byte) error {
	if len(b) == 0 {
		return damaged("truncated numeric")
	}
	*d = apd.Decimal{}
	switch b[0] {
	case storedNaN:
		d.Form = apd.NaN
		return nil
	case storedInf, storedNegInf:
		d.Form, d.Negative = apd.Infinite, b[0] == storedNegInf
		return nil
	case storedNegative:
		d.Negative = true
	case storedFinite:
	default:
		return damaged("unknown class of numeric")
	}
	exponent, n := binary.Varint(b[1:])
	if n <= 0 || exponent < -maxStoredExponent || exponent > maxStoredExponent {
		return damaged("invalid exponent of a numeric")
	}
	d.Exponent = int32(exponent)
	coefficient := b[1+n:]
	if len(coefficient) <= 8 {
		var v uint64
		for _, c := range coefficient {
			v = v<<8 | uint64(c)
		}
		if v <= math.MaxInt64 {
			d.Coeff.SetInt64(int64(v))
		} else {
			d.Coeff.SetMathBigInt(new(big.Int).SetUint64(v))
		}
		return nil
	}
	d.Coeff.SetMathBigInt(new(big.Int).SetBytes(coefficient))
	return nil
}

// decodeTuple decodes a value of a composite type. A schema change that adds or drops a field of the type rewrites
// the tables that store its values.
func decodeTuple(b []byte, t *types.T) (types.Datum, error) {
	count, n := binary.Uvarint(b)
	if n <= 0 || count != uint64(len(t.Fields)) {
		return types.Datum{}, damaged("malformed row of type " + t.Name)
	}
	b = b[n:]
	row := &types.Tuple{Type: t}
	for _, f := range t.Fields {
		d := types.DNull
		if len(b) > 0 && b[0] == 0 {
			b = b[1:]
		} else {
			_, _, raw, rest, err := nextColumn(b)
			if err != nil {
				return types.Datum{}, err
			}
			if d, err = DecodeValue(raw, f.Type); err != nil {
				return types.Datum{}, err
			}
			b = rest
		}
		row.Types, row.Elems = append(row.Types, f.Type), append(row.Elems, d)
	}
	return types.TupleOf(row), nil
}

// nextColumn parses the first column in b. It returns the difference between its ID and the previous column's, and its
// bytes. Those are for DecodeValue unless the kind is wireElsewhere. They are then a reference, or nil for NULL.
func nextColumn(b []byte) (delta uint32, kind wireKind, raw, rest []byte, err error) {
	header, n := uint64(0), 1
	if len(b) > 0 && b[0] < 0x80 {
		header = uint64(b[0])
	} else {
		header, n = binary.Uvarint(b)
		if n <= 0 || header/wireKinds > math.MaxUint32 {
			return 0, 0, nil, nil, damaged("invalid column header")
		}
	}
	b = b[n:]
	delta, kind = uint32(header/wireKinds), wireKind(header%wireKinds)
	length := 0
	switch kind {
	case wireVarint:
		for length < len(b) && b[length] >= 0x80 {
			length++
		}
		length++
	case wireFixed64:
		length = 8
	default:
		v, n := binary.Uvarint(b)
		if n <= 0 || v > uint64(len(b)-n) {
			return 0, 0, nil, nil, damaged("invalid column length")
		}
		b, length = b[n:], int(v)
		if kind == wireElsewhere && length == 0 {
			return delta, kind, nil, b, nil
		}
	}
	if length > len(b) {
		return 0, 0, nil, nil, damaged("truncated column")
	}
	return delta, kind, b[:length], b[length:], nil
}

// FillsDimensions reports whether an array with some lengths has count elements. An empty array could be printed as
// gigabytes of braces, so its other lengths must be small.
func FillsDimensions(count uint64, lengths []int32) bool {
	const mostEmptyParts = 1 << 10
	product, isEmpty := uint64(1), len(lengths) == 0
	for _, length := range lengths {
		if length < 0 || product > math.MaxInt32 {
			return false
		}
		product, isEmpty = product*uint64(max(length, 1)), isEmpty || length == 0
	}
	if isEmpty {
		return count == 0 && product <= mostEmptyParts
	}
	return product == count
}

// maxStoredExponent is far beyond the range of numeric. It keeps a damaged value from being printed as gigabytes.
const maxStoredExponent = 1 << 20
