package mysqltypes

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// Class groups the types that MySQL's conversion rules treat alike.
type Class uint8

// The type classes. The numeric classes come first, from narrowest to widest.
const (
	Integer Class = iota // includes booleans
	Decimal
	Double
	Bits // BIT columns and literals such as 0x1F, which are numbers or bytes depending on the context
	String
	Binary
	Date
	Datetime
	Time
	JSON
	Other // a type that MySQL lacks; it is converted to text when mixed with another
)

// ClassOf returns the class of a type. An untyped literal is a String.
func ClassOf(t *types.T) Class {
	switch t.OID {
	case types.BooleanOID, types.Int2OID, types.Int4OID, types.Int8OID:
		return Integer
	case types.NumericOID:
		return Decimal
	case types.Float4OID, types.Float8OID:
		return Double
	case types.BitOID, types.VarbitOID:
		return Bits
	case types.ByteaOID:
		return Binary
	case types.DateOID:
		return Date
	case types.TimestampOID, types.TimestampTZOID:
		return Datetime
	case types.IntervalOID, types.TimeOID:
		return Time
	case types.JSONOID, types.JSONBOID:
		return JSON
	}
	if t.Category == 'S' || t.OID == types.UnknownOID {
		return String
	}
	return Other
}

// IsNumber reports whether values of the class are numbers in every context.
func (c Class) IsNumber() bool { return c <= Double }

// IsTemporal reports whether values of the class are dates or times.
func (c Class) IsTemporal() bool { return c == Date || c == Datetime || c == Time }

// classTypes has the target type of each class, and converters the function that converts a value to it.
var (
	classTypes = [...]*types.T{
		Integer: types.Int8, Decimal: types.Numeric, Double: types.Float8, Bits: types.Varbit, String: types.Text,
		Binary: types.Bytea, Date: types.Date, Datetime: types.Timestamp, Time: types.Interval, JSON: types.JSONB,
		Other: types.Text,
	}
	converters = [...]string{
		Integer: "as_signed", Decimal: "as_decimal", Double: "as_double", Bits: "as_unsigned", String: "as_char",
		Binary: "as_binary", Date: "as_date", Datetime: "as_datetime", Time: "as_time", JSON: "json_of",
		Other: "as_char",
	}
)

// Type returns the type that can hold all values of the class.
func (c Class) Type() *types.T { return classTypes[c] }

// Converter returns the name of the function that converts any value to Type.
func (c Class) Converter() string { return Prefix + converters[c] }

// Text is the type of strings that do not come from a column. It has MySQL's default collation.
var Text = types.Text.WithCollation(types.Insensitive, false)

// NumberClass returns the class that a value is converted to in arithmetic (section 14.6.1).
func NumberClass(t *types.T) Class {
	switch c := ClassOf(t); {
	case c.IsNumber():
		return c
	case c == Bits, c == Date:
		return Integer
	case c.IsTemporal() && fractionDigits(t) == 0:
		return Integer
	case c.IsTemporal():
		return Decimal
	}
	return Double
}

// ComparedAs returns the class in which values of two classes are compared (section 14.3).
func ComparedAs(a, b Class) Class {
	a, b = min(a, b), max(a, b)
	switch {
	case a == b && a == Bits:
		return Decimal
	case a == b, b.IsNumber():
		return b
	case b == JSON || a == JSON:
		return JSON
	case b == Other:
		return ComparedAs(a, String)
	case b == Time && !a.IsTemporal():
		return Time
	case b.IsTemporal():
		return Datetime
	case b == Bits:
		return max(a, Decimal)
	case a.IsNumber():
		return Double
	}
	return Binary
}

// CommonClass returns the result class of a choice among several values, as in CASE and UNION (section 14.5).
func CommonClass(classes []Class) Class {
	low, high := slices.Min(classes), slices.Max(classes)
	switch {
	case low == high, high.IsNumber():
		return high
	case high == Bits:
		return Decimal
	case low.IsTemporal() && high.IsTemporal():
		return Datetime
	case slices.Contains(classes, Binary) || slices.Contains(classes, Bits):
		return Binary
	}
	return String
}

// The limits of DECIMAL, and the number of digits by which the scale of a quotient exceeds that of its dividend.
const (
	MaxPrecision      = 65
	MaxScale          = 30
	DivisionIncrement = 4
)

// DecimalOf returns numeric(precision, scale).
func DecimalOf(precision, scale int) *types.T {
	return types.Numeric.WithTypmod(int32(precision<<16|scale) + 4)
}

// ScaleOf returns the scale that all values of a type have, or false if it varies.
func ScaleOf(t *types.T) (int, bool) {
	switch c := ClassOf(t); {
	case c == Decimal && t.Typmod >= 4:
		return int(t.Typmod-4) & 0xffff, int(t.Typmod-4)&0xffff <= MaxScale
	case NumberClass(t) == Integer:
		return 0, true
	}
	return 0, false
}

// fractionDigits returns a type's fractional seconds precision, or -1 if it is unspecified.
func fractionDigits(t *types.T) int {
	if digits := t.Typmod & 0xffff; t.Typmod >= 0 && digits <= 6 {
		return int(digits)
	}
	return -1
}

// temporalOf returns the type of a temporal class with the given fractional seconds precision.
func temporalOf(c Class, digits int) *types.T {
	const allFields = 0x7fff << 16 // the field mask of an interval's typmod
	switch {
	case digits < 0 || c == Date:
		return c.Type()
	case c == Time:
		return types.Interval.WithTypmod(allFields | int32(digits))
	}
	return types.Timestamp.WithTypmod(int32(digits))
}
