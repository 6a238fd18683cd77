package functions

import (
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

// defineTypeLimits defines the helper functions of information_schema, which take the OID of a type and a modifier.
func defineTypeLimits(d Definitions) {
	for name, limit := range map[string]func(*types.T) types.Datum{
		"char_max_length":         func(t *types.T) types.Datum { n, _ := CharacterLengths(t); return n },
		"char_octet_length":       func(t *types.T) types.Datum { _, n := CharacterLengths(t); return n },
		"numeric_precision":       func(t *types.T) types.Datum { n, _, _ := NumericPrecision(t); return n },
		"numeric_precision_radix": func(t *types.T) types.Datum { _, n, _ := NumericPrecision(t); return n },
		"numeric_scale":           func(t *types.T) types.Datum { _, _, n := NumericPrecision(t); return n },
		"datetime_precision":      DatetimePrecision,
		"interval_type":           IntervalFields,
	} {
		d.Scalar("_pg_"+name+"(oid,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			t, builtIn := types.ByOID(types.OID(a[0].I))
			if !builtIn {
				return types.DNull, nil
			}
			return limit(t.WithTypmod(int32(a[1].I))), nil
		})
	}
}

// maxOctets is the maximum length of a UTF-8 character in bytes.
const maxOctets = 4

// CharacterLengths returns the limits of a character type in characters and in bytes. A value that does not apply is
// NULL.
func CharacterLengths(t *types.T) (length, octets types.Datum) {
	switch t.OID {
	case types.VarcharOID, types.BPCharOID:
		if t.Typmod >= 4 {
			return types.Int(int64(t.Typmod - 4)), types.Int(int64(t.Typmod-4) * maxOctets)
		}
		return types.DNull, types.Int(1 << 30)
	case types.BitOID, types.VarbitOID:
		if t.Typmod >= 0 {
			return types.Int(int64(t.Typmod)), types.DNull
		}
	case types.TextOID:
		return types.DNull, types.Int(1 << 30)
	}
	return types.DNull, types.DNull
}

// NumericPrecision describes the digits of a number type. A value that does not apply is NULL.
func NumericPrecision(t *types.T) (precision, radix, scale types.Datum) {
	switch t.OID {
	case types.Int2OID:
		return types.Int(16), types.Int(2), types.Int(0)
	case types.Int4OID:
		return types.Int(32), types.Int(2), types.Int(0)
	case types.Int8OID:
		return types.Int(64), types.Int(2), types.Int(0)
	case types.Float4OID:
		return types.Int(24), types.Int(2), types.DNull
	case types.Float8OID:
		return types.Int(53), types.Int(2), types.DNull
	case types.NumericOID:
		if t.Typmod >= 4 {
			m := t.Typmod - 4
			return types.Int(int64(m >> 16 & 0xffff)), types.Int(10), types.Int(int64(m & 0x7ff))
		}
		return types.DNull, types.Int(10), types.DNull
	}
	return types.DNull, types.DNull, types.DNull
}

// DatetimePrecision returns the number of digits in the fractional seconds of a type. A value that does not apply is
// NULL.
func DatetimePrecision(t *types.T) types.Datum {
	switch t.OID {
	case types.DateOID:
		return types.Int(0)
	case types.TimeOID, types.TimeTZOID, types.TimestampOID, types.TimestampTZOID:
		if t.Typmod >= 0 {
			return types.Int(int64(t.Typmod))
		}
		return types.Int(6)
	case types.IntervalOID:
		if precision := t.Typmod & 0xffff; t.Typmod >= 0 && precision != 0xffff {
			return types.Int(int64(precision))
		}
		return types.Int(6)
	}
	return types.DNull
}

// IntervalFields returns the fields to which an interval type is restricted, such as "DAY TO SECOND(2)". It is NULL for
// other types.
func IntervalFields(t *types.T) types.Datum {
	if t.OID == types.IntervalOID {
		if _, fields, ok := strings.Cut(t.AsDomain(nil).String(), " "); ok {
			return types.String(strings.ToUpper(fields))
		}
	}
	return types.DNull
}
