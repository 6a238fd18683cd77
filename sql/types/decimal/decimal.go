// Package decimal reads, prints, compares and rounds the values of the type numeric, such as the numbers of jsonb.
// A value is an *apd.Decimal whose negated exponent is its display scale, or NaN or an infinity. Functions that return
// a value do not modify their arguments. The operators are in sql/types.
package decimal

import (
	"math"
	"math/big"
	"math/bits"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
)

// A numeric is an apd.Decimal whose exponent is zero or negative. The negated exponent is PostgreSQL's display scale.
// Zero is never negative.

// Limits of PostgreSQL's numeric.
const (
	MaxPrecision    = 1000
	MaxDisplayScale = 1000
	MinSignificant  = 16
	MaxScale        = 16383
	MaxIntegral     = 131072 // digits before the point
)

// Overflow returns error 22003 for a value beyond the limits of the type.
func Overflow() *pgerror.Error {
	return pgerror.New(pgerror.NumericValueOutOfRange, "value overflows numeric format")
}

// FromText parses a string that looksLikeNumber accepts.
func FromText(s string) (*apd.Decimal, error) {
	d := new(apd.Decimal)
	if s[0] == '+' || s[0] == '-' {
		d.Negative = s[0] == '-'
		s = s[1:]
	}
	exponent := int64(0)
	if i := strings.IndexAny(s, "eE"); i >= 0 {
		e, err := strconv.ParseInt(s[i+1:], 10, 64)
		if err != nil || e >= math.MaxInt32/2 || e <= -math.MaxInt32/2 {
			return nil, Overflow()
		}
		exponent, s = e, s[:i]
	}
	whole, fraction, _ := strings.Cut(s, ".")
	if err := SetCoefficient(d, whole, fraction); err != nil {
		return nil, err
	}
	exponent -= int64(len(fraction))
	if exponent < -MaxScale {
		return nil, Overflow()
	}
	if d.Coeff.Sign() == 0 {
		d.Negative = false
		d.Exponent = int32(min(exponent, 0))
		return d, nil
	}
	if exponent > 0 {
		if exponent > MaxIntegral {
			return nil, Overflow()
		}
		ScaleUp(&d.Coeff, exponent)
		exponent = 0
	}
	d.Exponent = int32(exponent)
	if d.NumDigits()+int64(d.Exponent) > MaxIntegral {
		return nil, Overflow()
	}
	return d, nil
}

// SetCoefficient sets the coefficient of d to the digits before and after a point. The error is 22P02 if there are
// other characters.
func SetCoefficient(d *apd.Decimal, whole, fraction string) error {
	if len(whole)+len(fraction) <= 18 {
		v := int64(0)
		for i := range len(whole) {
			v = v*10 + int64(whole[i]-'0')
		}
		for i := range len(fraction) {
			v = v*10 + int64(fraction[i]-'0')
		}
		d.Coeff.SetInt64(v)
		return nil
	}
	if len(whole)+len(fraction) > 2*(MaxIntegral+MaxScale) {
		return Overflow()
	}
	if _, ok := d.Coeff.SetString(whole+fraction, 10); !ok {
		return pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for type numeric: \"%s\"", whole)
	}
	return nil
}

var powersOfTen = func() (table [40]apd.BigInt) {
	v := big.NewInt(1)
	for i := range table {
		table[i].SetMathBigInt(v)
		v = new(big.Int).Mul(v, big.NewInt(10))
	}
	return table
}()

// PowerOfTen returns 10^n for n ≥ 0. The result must not be changed.
func PowerOfTen(n int64) *apd.BigInt {
	if n < int64(len(powersOfTen)) {
		return &powersOfTen[n]
	}
	p := new(apd.BigInt).SetInt64(10)
	return p.Exp(p, new(apd.BigInt).SetInt64(n), nil)
}

// ScaleUp multiplies c by 10 to the power of n, if n is positive.
func ScaleUp(c *apd.BigInt, n int64) {
	if n > 0 {
		c.Mul(c, PowerOfTen(n))
	}
}

// AppendText appends the text form of d, which has no exponent.
func AppendText(b []byte, d *apd.Decimal) []byte {
	switch d.Form {
	case apd.NaN, apd.NaNSignaling:
		return append(b, "NaN"...)
	case apd.Infinite:
		if d.Negative {
			b = append(b, '-')
		}
		return append(b, "Infinity"...)
	}
	if d.Negative && d.Coeff.Sign() != 0 {
		b = append(b, '-')
	}
	start := len(b)
	if d.Coeff.IsInt64() {
		b = strconv.AppendInt(b, d.Coeff.Int64(), 10)
	} else {
		b = d.Coeff.Append(b, 10)
	}
	if d.Exponent >= 0 {
		if d.Coeff.Sign() != 0 {
			for range d.Exponent {
				b = append(b, '0')
			}
		}
		return b
	}
	scale := int(-d.Exponent)
	digits := len(b) - start
	if digits <= scale { // Add leading zeros, as in 0.00ddd.
		missing := scale - digits + 1
		for range missing {
			b = append(b, '0')
		}
		copy(b[start+missing:], b[start:start+digits])
		for i := range missing {
			b[start+i] = '0'
		}
		digits += missing
	}
	b = append(b, 0)
	point := start + digits - scale
	copy(b[point+1:], b[point:])
	b[point] = '.'
	return b
}

// ScaleOf returns the number of digits after the point.
func ScaleOf(d *apd.Decimal) int64 { return int64(-d.Exponent) }

// Rescale returns d with the given scale, rounded half away from zero.
func Rescale(d *apd.Decimal, scale int64) *apd.Decimal {
	r := &apd.Decimal{Negative: d.Negative, Exponent: int32(-scale)}
	if have := ScaleOf(d); scale >= have {
		r.Coeff.Set(&d.Coeff)
		ScaleUp(&r.Coeff, scale-have)
		return r
	} else if have-scale > d.NumDigits() {
		r.Negative = false
		return r
	} else {
		DivideRounded(&r.Coeff, &d.Coeff, PowerOfTen(have-scale))
	}
	if r.Coeff.Sign() == 0 {
		r.Negative = false
	}
	return r
}

// Round rounds a number to a scale, half away from zero. The scale may be negative, in which case the result's
// display scale is 0.
func Round(d *apd.Decimal, scale int64) *apd.Decimal {
	if d.Form != apd.Finite {
		return d
	}
	r := Rescale(d, scale)
	if r.Exponent > 0 {
		ScaleUp(&r.Coeff, int64(r.Exponent))
		r.Exponent = 0
	}
	return r
}

// DivideRounded sets z to a / b, rounded half up. Neither operand may be negative.
func DivideRounded(z, a, b *apd.BigInt) {
	var remainder apd.BigInt
	z.QuoRem(a, b, &remainder)
	remainder.Add(&remainder, &remainder)
	if remainder.Cmp(b) >= 0 {
		z.Add(z, bigOne)
	}
}

var bigOne = apd.NewBigInt(1)

// Compare compares two numerics. NaN equals NaN and is greater than any number.
func Compare(a, b *apd.Decimal) int {
	if a.Form != apd.Finite || b.Form != apd.Finite {
		return Rank(a) - Rank(b)
	}
	signA, signB := SignOf(a), SignOf(b)
	if signA != signB {
		if signA < signB {
			return -1
		}
		return 1
	}
	if signA == 0 {
		return 0
	}
	return signA * compareMagnitude(a, b)
}

// Rank orders the classes of values: -Infinity, finite values (0), Infinity and NaN.
func Rank(d *apd.Decimal) int {
	switch {
	case d.Form == apd.Finite:
		return 0
	case d.Form != apd.Infinite:
		return 2
	case d.Negative:
		return -1
	}
	return 1
}

// SignOf returns -1, 0 or 1.
func SignOf(d *apd.Decimal) int {
	switch {
	case d.Coeff.Sign() == 0:
		return 0
	case d.Negative:
		return -1
	}
	return 1
}

func compareMagnitude(a, b *apd.Decimal) int {
	if a.Exponent == b.Exponent {
		return a.Coeff.Cmp(&b.Coeff)
	}
	if a.Exponent < b.Exponent {
		return -compareMagnitude(b, a)
	}
	shift := int64(a.Exponent) - int64(b.Exponent)
	if a.Coeff.IsUint64() && b.Coeff.IsUint64() && shift < 20 {
		hi, lo := bits.Mul64(a.Coeff.Uint64(), Uint64Powers[shift])
		switch c := b.Coeff.Uint64(); {
		case hi > 0 || lo > c:
			return 1
		case lo < c:
			return -1
		}
		return 0
	}
	if digitsA, digitsB := a.NumDigits()+int64(a.Exponent), b.NumDigits()+int64(b.Exponent); digitsA != digitsB {
		if digitsA < digitsB {
			return -1
		}
		return 1
	}
	var scaled apd.BigInt
	scaled.Set(&a.Coeff)
	ScaleUp(&scaled, shift)
	return scaled.Cmp(&b.Coeff)
}

// Uint64Powers has the powers of ten that fit in a uint64.
var Uint64Powers = func() (table [20]uint64) {
	table[0] = 1
	for i := 1; i < len(table); i++ {
		table[i] = table[i-1] * 10
	}
	return table
}()
