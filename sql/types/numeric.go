package types

import (
	"math"
	"strconv"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/decimal"
)

func parseNumeric(text string) (Datum, error) {
	s := ascii.TrimSpace(text)
	if f, ok := specialFloat(s); ok {
		if math.IsNaN(f) {
			if s[0] == '-' || s[0] == '+' {
				return DNull, invalidInput(Numeric, text)
			}
			return Decimal(&apd.Decimal{Form: apd.NaN}), nil
		}
		return Decimal(&apd.Decimal{Form: apd.Infinite, Negative: f < 0}), nil
	}
	s, err := plainNumber(s)
	if err != nil {
		return DNull, err
	}
	if !looksLikeNumber(s) {
		return DNull, invalidInput(Numeric, text)
	}
	d, err := decimal.FromText(s)
	if err != nil {
		return DNull, err
	}
	return Decimal(d), nil
}

// ShortNumeric is the fast path for parsing a short decimal number as the numeric type t. The value is coefficient /
// 10^scale. If ok is false, the caller must use Parse.
func ShortNumeric(t *T, text []byte) (coefficient int64, scale int32, ok bool) {
	const most = 18 // the decimal digits that always fit in an int64
	digits := text
	if len(digits) > 0 && digits[0] == '-' {
		digits = digits[1:]
	}
	if len(digits) == 0 || len(digits) > most {
		return 0, 0, false
	}
	point := -1
	for i, c := range digits {
		switch {
		case ascii.IsDigit(c):
			coefficient = coefficient*10 + int64(c-'0')
		case c == '.' && point < 0 && len(digits) > 1:
			point = i
		default:
			return 0, 0, false
		}
	}
	if point >= 0 {
		scale = int32(len(digits) - point - 1)
	}
	if t.Typmod >= 0 {
		precision, wanted := numericModifiers(t.Typmod)
		if precision > most || wanted < int64(scale) {
			return 0, 0, false
		}
		limit := int64(math.Pow10(int(precision)))
		for ; int64(scale) < wanted; scale++ {
			if coefficient >= limit/10 {
				return 0, 0, false
			}
			coefficient *= 10
		}
		if coefficient >= limit {
			return 0, 0, false
		}
	}
	if len(digits) < len(text) {
		coefficient = -coefficient
	}
	return coefficient, scale, true
}

func numericCoercion(typmod int32) func(*Context, Datum) (Datum, error) {
	precision, scale := numericModifiers(typmod)
	limit := precision - scale
	return func(_ *Context, v Datum) (Datum, error) {
		d := v.Decimal()
		if d.Form != apd.Finite {
			if d.Form == apd.Infinite {
				return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "numeric field overflow").
					WithDetail("A field with precision %d, scale %d cannot hold an infinite value.", precision, scale)
			}
			return v, nil
		}
		if decimal.ScaleOf(d) != max(scale, 0) || scale < 0 {
			d = decimal.Round(d, scale)
		}
		if d.Coeff.Sign() != 0 && d.NumDigits()+int64(d.Exponent) > limit {
			bound := "1"
			if limit != 0 {
				bound = "10^" + strconv.FormatInt(limit, 10)
			}
			return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "numeric field overflow").
				WithDetail("A field with precision %d, scale %d must round to an absolute value less than %s.",
					precision, scale, bound)
		}
		return Decimal(d), nil
	}
}

func numericModifiers(typmod int32) (precision, scale int64) {
	m := typmod - 4
	return int64(m>>16) & 0xffff, int64((m&0x7ff)^1024) - 1024
}
