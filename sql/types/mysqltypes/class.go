package mysqltypes

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// Class is what MySQL's rules of conversion tell types apart by.
type Class uint8

// The classes. Those of numbers come first, each wider than the one before.
const (
	Integer Class = iota // booleans too
	Decimal
	Double
	Bits // BIT columns and literals like 0x1F: a number or bytes, as the context wants it
	String
	Binary
	Date
	Datetime
	Time
	JSON
	Other // a type that MySQL lacks; it is its text where it meets another
)

// ClassOf returns the class of a type; an untyped literal is a String.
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

// IsNumber reports whether values of the class are numbers wherever they stand.
func (c Class) IsNumber() bool { return c <= Double }

// IsTemporal reports whether they are dates or times.
func (c Class) IsTemporal() bool { return c == Date || c == Datetime || c == Time }

// classTypes are the types that values are converted to, converters the functions that do it.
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

// Type returns the type that holds all values of the class.
func (c Class) Type() *types.T { return classTypes[c] }

// Converter returns the name of the function that makes a value of Type of any other.
func (c Class) Converter() string { return Prefix + converters[c] }

// Text is the type of strings that come from no column.
var Text = types.Text.WithCollation(types.Insensitive, false)

// NumberClass returns what a value is in arithmetic (section 14.6.1).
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

// ComparedAs returns what values of two classes are compared as (section 14.3).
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

// CommonClass returns the class of what is one of several values, as in CASE and UNION (section 14.5).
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

// The bounds of DECIMAL, and how many digits a quotient has more than its dividend.
const (
	MaxPrecision      = 65
	MaxScale          = 30
	DivisionIncrement = 4
)

// DecimalOf returns numeric(precision, scale).
func DecimalOf(precision, scale int) *types.T {
	return types.Numeric.WithTypmod(int32(precision<<16|scale) + 4)
}

// ScaleOf returns how many digits all values of a type have behind the point; false: they differ.
func ScaleOf(t *types.T) (int, bool) {
	switch c := ClassOf(t); {
	case c == Decimal && t.Typmod >= 4:
		return int(t.Typmod-4) & 0xffff, int(t.Typmod-4)&0xffff <= MaxScale
	case NumberClass(t) == Integer:
		return 0, true
	}
	return 0, false
}

// fractionDigits returns how many digits of a second's parts a type has; -1: as many as needed.
func fractionDigits(t *types.T) int {
	if digits := t.Typmod & 0xffff; t.Typmod >= 0 && digits <= 6 {
		return int(digits)
	}
	return -1
}

// temporalOf returns the type of a class with so many digits of a second's parts.
func temporalOf(c Class, digits int) *types.T {
	const allFields = 0x7fff << 16 // of an interval's modifier
	switch {
	case digits < 0 || c == Date:
		return c.Type()
	case c == Time:
		return types.Interval.WithTypmod(allFields | int32(digits))
	}
	return types.Timestamp.WithTypmod(int32(digits))
}
