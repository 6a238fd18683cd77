package types

import (
	"encoding/binary"
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/checked"
)

func parseInteger(t *T, text string) (Datum, error) {
	if v, err := strconv.ParseInt(text, 10, int(t.Size)*8); err == nil {
		return Int(v), nil
	}
	s, err := plainNumber(ascii.TrimSpace(text))
	if err != nil {
		return DNull, outOfRange(t, text)
	}
	digits := s
	if len(digits) > 0 && (digits[0] == '-' || digits[0] == '+') {
		digits = digits[1:]
	}
	if len(digits) == 0 {
		return DNull, invalidInput(t, text)
	}
	for i := range len(digits) {
		if digits[i] < '0' || digits[i] > '9' {
			return DNull, invalidInput(t, text)
		}
	}
	v, err := strconv.ParseInt(s, 10, int(t.Size)*8)
	if err != nil {
		return DNull, outOfRange(t, text)
	}
	return Int(v), nil
}

// parseOID parses an oid, which may also be written as a negative int4.
func parseOID(t *T, text string) (Datum, error) {
	s := ascii.TrimSpace(text)
	v, err := strconv.ParseInt(s, 10, 64)
	exceeds32Bits := err == nil && (v < math.MinInt32 || v > math.MaxUint32)
	if exceeds32Bits || (err != nil && isOutOfRange(err)) {
		return DNull, outOfRange(t, text)
	}
	if err != nil {
		return DNull, invalidInput(t, text)
	}
	return Int(int64(uint32(v))), nil
}

func isOutOfRange(err error) bool {
	e, ok := err.(*strconv.NumError)
	return ok && e.Err == strconv.ErrRange
}

// parseTransactionID reads an xid, a cid or an xid8 like C's strtoul: a prefix chooses the base, and a negative number
// wraps around.
func parseTransactionID(t *T, text string) (Datum, error) {
	s, negative := strings.CutPrefix(strings.Trim(text, " \t\n\v\f\r"), "-")
	if !negative {
		s = strings.TrimPrefix(s, "+")
	}
	v, err := strconv.ParseUint(s, 0, 8*int(t.Size))
	switch {
	case errors.Is(err, strconv.ErrRange):
		return DNull, pgerror.Newf(pgerror.NumericValueOutOfRange, "value \"%s\" is out of range for type %s",
			text, t.Name)
	case err != nil || strings.ContainsAny(s, "_oO"):
		return DNull, invalidInput(t, text)
	case negative && t.Size == 4:
		v = uint64(-uint32(v))
	case negative:
		v = -v
	}
	return Int(int64(v)), nil
}

var errDivisionByZero = pgerror.New(pgerror.DivisionByZero, "division by zero")

// errDivision returns a new error each time, because callers may set its position.
func errDivision() *pgerror.Error {
	e := *errDivisionByZero
	return &e
}

// intOf returns v as a datum of the integer type t, or 22003 if it does not fit.
func intOf(t *T, v int64) (Datum, error) {
	if (t.Size == 4 && v != int64(int32(v))) || (t.Size == 2 && v != int64(int16(v))) {
		return DNull, typeOutOfRange(t)
	}
	return Datum{I: v}, nil
}

// defineIntegers implements arithmetic for every combination of int2, int4 and int8, and their bitwise operators and
// casts.
func defineIntegers() {
	defineByteaCasts()
	for _, mix := range []struct {
		name string
		t    *T
	}{{"int2", Int2}, {"int4", Int4}, {"int24", Int4}, {"int42", Int4}, {"int8", Int8}, {"int84", Int8},
		{"int48", Int8}, {"int82", Int8}, {"int28", Int8}} {
		defineIntegerArithmetic(mix.name, mix.t)
	}
	for _, t := range []*T{Int2, Int4, Int8} {
		defineIntegerUnary(t)
		defineIntegerBits(t)
	}
	widen := func(_ *Context, a []Datum) (Datum, error) { return a[0], nil }
	for _, name := range []string{"i2toi4", "int48", "int28", "oidtoi8", "bool_int4"} {
		define(name, widen)
	}
	define("i4toi2", func(_ *Context, a []Datum) (Datum, error) { return intOf(Int2, a[0].I) })
	define("int84", func(_ *Context, a []Datum) (Datum, error) { return intOf(Int4, a[0].I) })
	define("int82", func(_ *Context, a []Datum) (Datum, error) { return intOf(Int2, a[0].I) })
	define("i8tooid", func(_ *Context, a []Datum) (Datum, error) {
		if a[0].I < 0 || a[0].I > math.MaxUint32 {
			return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "OID out of range")
		}
		return a[0], nil
	})
	define("int4_bool", func(_ *Context, a []Datum) (Datum, error) { return Bool(a[0].I != 0), nil })
	define("xid8toxid", func(_ *Context, a []Datum) (Datum, error) { return Int(int64(uint32(a[0].I))), nil })
}

func defineIntegerArithmetic(name string, t *T) {
	orOverflow := func(op func(a, b int64) (int64, bool)) EvalFunc {
		return func(_ *Context, a []Datum) (Datum, error) {
			v, ok := op(a[0].I, a[1].I)
			if !ok {
				return DNull, typeOutOfRange(t)
			}
			return intOf(t, v)
		}
	}
	define(name+"pl", orOverflow(checked.Add))
	define(name+"mi", orOverflow(checked.Subtract))
	define(name+"mul", orOverflow(checked.Multiply))
	define(name+"div", func(_ *Context, a []Datum) (Datum, error) {
		switch a[1].I {
		case 0:
			return DNull, errDivision()
		case -1:
			if a[0].I == math.MinInt64 {
				return DNull, typeOutOfRange(t)
			}
			return intOf(t, -a[0].I)
		}
		return Datum{I: a[0].I / a[1].I}, nil
	})
	define(name+"mod", func(_ *Context, a []Datum) (Datum, error) {
		switch a[1].I {
		case 0:
			return DNull, errDivision()
		case -1:
			return Datum{}, nil
		}
		return Datum{I: a[0].I % a[1].I}, nil
	})
}

func defineIntegerUnary(t *T) {
	negate := func(_ *Context, a []Datum) (Datum, error) {
		if a[0].I == math.MinInt64 {
			return DNull, typeOutOfRange(t)
		}
		return intOf(t, -a[0].I)
	}
	define(t.Name+"um", negate)
	define(t.Name+"up", func(_ *Context, a []Datum) (Datum, error) { return a[0], nil })
	define(t.Name+"abs", func(ctx *Context, a []Datum) (Datum, error) {
		if a[0].I < 0 {
			return negate(ctx, a)
		}
		return a[0], nil
	})
}

func defineIntegerBits(t *T) {
	define(t.Name+"and", func(_ *Context, a []Datum) (Datum, error) { return Datum{I: a[0].I & a[1].I}, nil })
	define(t.Name+"or", func(_ *Context, a []Datum) (Datum, error) { return Datum{I: a[0].I | a[1].I}, nil })
	define(t.Name+"xor", func(_ *Context, a []Datum) (Datum, error) { return Datum{I: a[0].I ^ a[1].I}, nil })
	define(t.Name+"not", func(_ *Context, a []Datum) (Datum, error) { return Datum{I: ^a[0].I}, nil })
	mask := int64(31) // Shift counts wrap around, as they do in hardware and therefore in PostgreSQL.
	if t.Size == 8 {
		mask = 63
	}
	narrow := func(v int64) Datum {
		switch t.Size {
		case 2:
			return Datum{I: int64(int16(v))}
		case 4:
			return Datum{I: int64(int32(v))}
		}
		return Datum{I: v}
	}
	define(t.Name+"shl", func(_ *Context, a []Datum) (Datum, error) { return narrow(a[0].I << (a[1].I & mask)), nil })
	define(t.Name+"shr", func(_ *Context, a []Datum) (Datum, error) { return narrow(a[0].I >> (a[1].I & mask)), nil })
}

// defineByteaCasts defines the casts between integers and their big-endian two's complement.
func defineByteaCasts() {
	for _, t := range []*T{Int2, Int4, Int8} {
		unusedBytes := 8 - int(t.Size)
		define(t.Name+"_bytea", func(_ *Context, a []Datum) (Datum, error) {
			return String(string(binary.BigEndian.AppendUint64(nil, uint64(a[0].I))[unusedBytes:])), nil
		})
		define("bytea_"+t.Name, func(_ *Context, a []Datum) (Datum, error) {
			if len(a[0].S) > int(t.Size) {
				return DNull, pgerror.Newf(pgerror.NumericValueOutOfRange, "%s out of range", t.SQLName)
			}
			var n int64
			for _, b := range []byte(a[0].S) {
				n = n<<8 | int64(b)
			}
			return Int(n << (8 * unusedBytes) >> (8 * unusedBytes)), nil
		})
	}
}
