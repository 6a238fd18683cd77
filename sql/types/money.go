package types

import (
	"math"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/checked"
)

// Money is stored in cents, and formatted as in the C locale: -$1,234.56.

const centDigits = 2

// parseMoney parses an amount. The currency symbol and the sign may come before or after it, and parentheses mean that
// it is negative.
func parseMoney(text string) (Datum, error) {
	s := strings.TrimLeft(text, " \t\n\r\v\f")
	symbol := func() {
		s = strings.TrimLeft(strings.TrimPrefix(s, "$"), " \t\n\r\v\f")
	}
	symbol()
	negative := strings.HasPrefix(s, "-") || strings.HasPrefix(s, "(")
	if negative || strings.HasPrefix(s, "+") {
		s = strings.TrimLeft(s[1:], " \t\n\r\v\f")
	}
	symbol()
	value, decimals, overflow := int64(0), -1, false
	// The amount accumulates as a negative number, because int64 has one more negative value than positive ones.
	grow := func(factor, digit int64) {
		product, ok := checked.Multiply(value, factor)
		sum, ok2 := checked.Subtract(product, digit)
		value, overflow = sum, overflow || !ok || !ok2
	}
scan:
	for ; s != ""; s = s[1:] {
		switch {
		case ascii.IsDigit(s[0]) && decimals < centDigits:
			if grow(10, int64(s[0]-'0')); decimals >= 0 {
				decimals++
			}
		case s[0] == '.' && decimals < 0:
			decimals = 0
		case s[0] == ',':
		default:
			break scan
		}
	}
	if s != "" && s[0] >= '5' && ascii.IsDigit(s[0]) {
		grow(1, 1)
	}
	for n := max(decimals, 0); n < centDigits; n++ {
		grow(10, 0)
	}
	for s = strings.TrimLeft(s, "0123456789"); s != ""; s = s[1:] {
		switch {
		case s[0] == '-':
			negative = true
		case !ascii.IsSpace(s[0]) && strings.IndexByte(")+$", s[0]) < 0:
			return DNull, invalidInput(Money, text)
		}
	}
	if !negative {
		overflow = overflow || value == math.MinInt64
		value = -value
	}
	if overflow {
		return DNull, outOfRange(Money, text)
	}
	return Int(value), nil
}

func appendMoney(b []byte, v int64) []byte {
	amount := uint64(v)
	if v < 0 {
		b, amount = append(b, '-'), -amount
	}
	whole := strconv.FormatUint(amount/100, 10)
	b = append(b, '$')
	for i := range len(whole) {
		if i > 0 && (len(whole)-i)%3 == 0 {
			b = append(b, ',')
		}
		b = append(b, whole[i])
	}
	return append(b, '.', byte('0'+amount/10%10), byte('0'+amount%10))
}

// cents returns an amount in cents, or 22003 if ok is false.
func cents(v int64, ok bool) (Datum, error) {
	if !ok {
		return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "money out of range")
	}
	return Int(v), nil
}

// roundedCents rounds a fractional number of cents, or returns 22003 if it is out of range.
func roundedCents(v float64) (Datum, error) {
	v = math.RoundToEven(v)
	return cents(int64(v), v >= -1<<63 && v < 1<<63)
}

func moneyOver(v int64, by float64) (Datum, error) {
	if by == 0 {
		return DNull, errDivision()
	}
	return roundedCents(float64(v) / by)
}

func defineMoney() {
	defineComparison("cash_*", func(_ *Context, a, b Datum) int { return compareInts(a.I, b.I) })
	define("cash_pl", func(_ *Context, a []Datum) (Datum, error) { return cents(checked.Add(a[0].I, a[1].I)) })
	define("cash_mi", func(_ *Context, a []Datum) (Datum, error) { return cents(checked.Subtract(a[0].I, a[1].I)) })
	define("cash_div_cash", func(_ *Context, a []Datum) (Datum, error) {
		if a[1].I == 0 {
			return DNull, errDivision()
		}
		return Float(float64(a[0].I) / float64(a[1].I)), nil
	})
	for _, name := range []string{"flt4", "flt8"} {
		define("cash_mul_"+name, func(_ *Context, a []Datum) (Datum, error) {
			return roundedCents(float64(a[0].I) * a[1].Float())
		})
		define(name+"_mul_cash", func(_ *Context, a []Datum) (Datum, error) {
			return roundedCents(float64(a[1].I) * a[0].Float())
		})
		define("cash_div_"+name, func(_ *Context, a []Datum) (Datum, error) { return moneyOver(a[0].I, a[1].Float()) })
	}
	for _, name := range []string{"int2", "int4", "int8"} {
		times := func(_ *Context, a []Datum) (Datum, error) { return cents(checked.Multiply(a[0].I, a[1].I)) }
		define("cash_mul_"+name, times)
		define(name+"_mul_cash", times)
		define("cash_div_"+name, func(_ *Context, a []Datum) (Datum, error) {
			if a[1].I == 0 {
				return DNull, errDivision()
			}
			return cents(a[0].I/a[1].I, a[0].I != math.MinInt64 || a[1].I != -1)
		})
	}
	define("cash_numeric", func(_ *Context, a []Datum) (Datum, error) {
		return Decimal(apd.New(a[0].I, -centDigits)), nil
	})
	define("numeric_cash", func(_ *Context, a []Datum) (Datum, error) {
		amount, err := MultiplyNumeric(a[0].Decimal(), apd.New(100, 0))
		if err != nil {
			return DNull, err
		}
		v, err := NumericToInt(Int8, amount)
		return Int(v), err
	})
	fromInteger := func(_ *Context, a []Datum) (Datum, error) {
		v, ok := checked.Multiply(a[0].I, 100)
		if !ok {
			return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "bigint out of range")
		}
		return Int(v), nil
	}
	define("int4_cash", fromInteger)
	define("int8_cash", fromInteger)
}
