package types

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
)

// A bit string is stored as the characters '0' and '1'. That is also its text form, and it sorts as in PostgreSQL,
// where a prefix comes before the longer string.

// maxBits is the largest length that a bit type can declare.
const maxBits = 10 * 1024 * 1024 * 8

// parseBits parses binary digits with an optional prefix b, or hexadecimal digits with the prefix x.
func parseBits(text string) (Datum, error) {
	digits := text
	if text != "" {
		switch text[0] {
		case 'b', 'B':
			digits = text[1:]
		case 'x', 'X':
			return parseHexBits(text[1:])
		}
	}
	for i := range len(digits) {
		if digits[i] != '0' && digits[i] != '1' {
			return DNull, badDigit(digits[i:], "binary")
		}
	}
	return String(digits), nil
}

func parseHexBits(digits string) (Datum, error) {
	b := make([]byte, 0, 4*len(digits))
	for i := range len(digits) {
		v, ok := ascii.HexDigit(digits[i])
		if !ok {
			return DNull, badDigit(digits[i:], "hexadecimal")
		}
		b = append(b, '0'+v>>3, '0'+v>>2&1, '0'+v>>1&1, '0'+v&1)
	}
	return String(string(b)), nil
}

func badDigit(rest, kind string) error {
	end, _, _ := characterPrefix(rest, 1)
	return pgerror.Newf(pgerror.InvalidTextRepresentation, "\"%s\" is not a valid %s digit", rest[:end], kind)
}

// appendBitsBinary writes the number of bits, then the bits in bytes.
func appendBitsBinary(b []byte, digits string) []byte {
	b = binary.BigEndian.AppendUint32(b, uint32(len(digits)))
	for len(digits) > 0 {
		v := byte(0)
		n := min(len(digits), 8)
		for i := range n {
			v |= (digits[i] - '0') << (7 - i)
		}
		b, digits = append(b, v), digits[n:]
	}
	return b
}

func parseBitsBinary(b []byte) (Datum, error) {
	if len(b) < 4 {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	n := int32(binary.BigEndian.Uint32(b))
	b = b[4:]
	if n < 0 || n > math.MaxInt32-7 {
		return DNull, badBinary("invalid length in external bit string")
	}
	if len(b) != (int(n)+7)/8 {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	digits := make([]byte, n)
	for i := range digits {
		digits[i] = '0' + b[i/8]>>(7-i%8)&1
	}
	return String(string(digits)), nil
}

// bitCoercion coerces a bit string to bit(n). An explicit cast truncates it or pads it with zeros, whereas an
// assignment requires the exact length.
func bitCoercion(n int, explicit bool) func(*Context, Datum) (Datum, error) {
	return func(ctx *Context, d Datum) (Datum, error) {
		switch {
		case len(d.S) == n:
			return d, nil
		case !explicit:
			return DNull, pgerror.Newf(pgerror.StringDataLengthMismatch,
				"bit string length %d does not match type bit(%d)", len(d.S), n)
		case len(d.S) > n:
			return String(d.S[:n]), nil
		}
		if err := ctx.Reserve(2 * int64(n)); err != nil {
			return DNull, err
		}
		return String(d.S + strings.Repeat("0", n-len(d.S))), nil
	}
}

func varbitCoercion(n int, explicit bool) func(*Context, Datum) (Datum, error) {
	return func(_ *Context, d Datum) (Datum, error) {
		switch {
		case len(d.S) <= n:
			return d, nil
		case !explicit:
			return DNull, pgerror.Newf(pgerror.StringDataRightTruncation,
				"bit string too long for type bit varying(%d)", n)
		}
		return String(d.S[:n]), nil
	}
}

// CombineBits applies op to the corresponding bits of two bit strings. verb names the operation in the error for
// strings of different lengths, which is 22026.
func CombineBits(a, b, verb string, op func(x, y byte) byte) (Datum, error) {
	if len(a) != len(b) {
		return DNull, pgerror.Newf(pgerror.StringDataLengthMismatch, "cannot %s bit strings of different sizes", verb)
	}
	r := make([]byte, len(a))
	for i := range r {
		r[i] = '0' + op(a[i]-'0', b[i]-'0')
	}
	return String(string(r)), nil
}

// shiftBits shifts left, or right if by is negative.
func shiftBits(digits string, by int64) Datum {
	n := int64(len(digits))
	switch {
	case by >= n || by <= -n:
		return String(strings.Repeat("0", len(digits)))
	case by >= 0:
		return String(digits[by:] + strings.Repeat("0", int(by)))
	}
	return String(strings.Repeat("0", int(-by)) + digits[:n+by])
}

// integerToBits returns the low n bits of an integer, sign-extended if necessary.
func integerToBits(v, n int64) Datum {
	if n <= 0 || n > maxBits {
		n = 1
	}
	digits := make([]byte, n)
	for i := range digits {
		digits[i] = '0' + byte(v>>min(n-1-int64(i), 63)&1)
	}
	return String(string(digits))
}

func bitsToInteger(t *T, digits string) (Datum, error) {
	if len(digits) > int(t.Size)*8 {
		return DNull, typeOutOfRange(t)
	}
	v := uint64(0)
	for i := range len(digits) {
		v = v<<1 | uint64(digits[i]-'0')
	}
	if t.Size == 4 {
		return Int(int64(int32(v))), nil
	}
	return Int(int64(v)), nil
}

func defineBitStrings() {
	defineComparison("bit*", func(_ *Context, a, b Datum) int { return strings.Compare(a.S, b.S) })
	for name, op := range map[string]struct {
		verb string
		of   func(x, y byte) byte
	}{
		"bit_and": {"AND", func(x, y byte) byte { return x & y }},
		"bit_or":  {"OR", func(x, y byte) byte { return x | y }},
		"bitxor":  {"XOR", func(x, y byte) byte { return x ^ y }},
	} {
		define(name, func(_ *Context, a []Datum) (Datum, error) { return CombineBits(a[0].S, a[1].S, op.verb, op.of) })
	}
	define("bitnot", func(_ *Context, a []Datum) (Datum, error) {
		return CombineBits(a[0].S, a[0].S, "NOT", func(x, _ byte) byte { return 1 - x })
	})
	define("bitshiftleft", func(_ *Context, a []Datum) (Datum, error) { return shiftBits(a[0].S, a[1].I), nil })
	define("bitshiftright", func(_ *Context, a []Datum) (Datum, error) { return shiftBits(a[0].S, -a[1].I), nil })
	define("bitcat", func(_ *Context, a []Datum) (Datum, error) {
		if len(a[0].S)+len(a[1].S) > math.MaxInt32-7 {
			return DNull, pgerror.Newf(pgerror.ProgramLimitExceeded,
				"bit string length exceeds the maximum allowed (%d)", math.MaxInt32-7)
		}
		return String(a[0].S + a[1].S), nil
	})
	fromInteger := func(_ []*T, ret *T) EvalFunc {
		return func(_ *Context, a []Datum) (Datum, error) {
			if len(a) > 1 { // The function was called by name, with an explicit length.
				return integerToBits(a[0].I, a[1].I), nil
			}
			return integerToBits(a[0].I, int64(ret.Typmod)), nil
		}
	}
	defineBind("bitfromint4", fromInteger)
	defineBind("bitfromint8", fromInteger)
	define("bittoint4", func(_ *Context, a []Datum) (Datum, error) { return bitsToInteger(Int4, a[0].S) })
	define("bittoint8", func(_ *Context, a []Datum) (Datum, error) { return bitsToInteger(Int8, a[0].S) })
}
