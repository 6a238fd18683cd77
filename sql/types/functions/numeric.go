package functions

import (
	"encoding/binary"
	"math"
	"math/big"
	"math/bits"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/decimal"
)

// PostgreSQL's limits for numeric (numeric.h, numeric.c). As in PostgreSQL, the scale of a result is derived from the
// weight of the first base-10000 digit, following select_div_scale and its callers.
const (
	numericMinimumDigits = 16
	numericMaximumScale  = 1000
	numericMaximumResult = 2000
)

func errNumericOverflow() error {
	return pgerror.New(pgerror.NumericValueOutOfRange, "value overflows numeric format")
}

func isNaN(d *apd.Decimal) bool { return d.Form == apd.NaN || d.Form == apd.NaNSignaling }

var (
	numericNaN  = &apd.Decimal{Form: apd.NaN}
	numericZero = apd.New(0, 0)
	numericOne  = apd.New(1, 0)
)

// scaleOf returns a numeric's display scale.
func scaleOf(d *apd.Decimal) int32 { return max(0, -d.Exponent) }

func powerOfTen(n int32) *apd.BigInt {
	return decimal.PowerOfTen(int64(n))
}

// rescale returns d with a scale, rounded half away from zero.
func rescale(d *apd.Decimal, scale int32) *apd.Decimal {
	return quantize(d, scale, true)
}

func quantize(d *apd.Decimal, scale int32, round bool) *apd.Decimal {
	if d.Form != apd.Finite || d.Exponent == -scale {
		return d
	}
	out := &apd.Decimal{Negative: d.Negative, Exponent: -scale}
	if d.IsZero() {
		return out
	}
	if shift := d.Exponent + scale; shift > 0 {
		out.Coeff.Mul(&d.Coeff, powerOfTen(shift))
	} else {
		if d.NumDigits() < int64(-shift)-1 {
			out.Negative = false
			return out
		}
		divisor := powerOfTen(-shift)
		var remainder apd.BigInt
		out.Coeff.QuoRem(&d.Coeff, divisor, &remainder)
		remainder.Add(&remainder, &remainder)
		if round && remainder.Cmp(divisor) >= 0 {
			out.Coeff.Add(&out.Coeff, &numericOne.Coeff)
		}
	}
	if out.Coeff.Sign() == 0 {
		out.Negative = false
	}
	return out
}

// roundTo rounds or truncates to a scale, which may be negative. The result's display scale is never negative.
func roundTo(d *apd.Decimal, scale int32, round bool) *apd.Decimal {
	if d.Form != apd.Finite {
		return d
	}
	out := quantize(d, scale, round)
	if scale < 0 {
		out = quantize(out, 0, false)
	}
	return out
}

// exact is a context in which addition and multiplication do not round.
var exact = apd.Context{Precision: 0, MaxExponent: apd.MaxExponent, MinExponent: apd.MinExponent}

func add(a, b *apd.Decimal) *apd.Decimal {
	if a.Form != apd.Finite || b.Form != apd.Finite {
		switch {
		case isNaN(a) || isNaN(b) || (a.Form == apd.Infinite && b.Form == apd.Infinite && a.Negative != b.Negative):
			return numericNaN
		case a.Form == apd.Infinite:
			return a
		}
		return b
	}
	out := new(apd.Decimal)
	_, _ = exact.Add(out, a, b) // Exact addition of finite values cannot fail.
	return fixZero(out)
}

func subtract(a, b *apd.Decimal) *apd.Decimal { return add(a, types.NegateNumeric(b)) }

// multiply multiplies finite numerics. The result's scale is the sum of their scales.
func multiply(a, b *apd.Decimal) *apd.Decimal {
	out := &apd.Decimal{Exponent: a.Exponent + b.Exponent, Negative: a.Negative != b.Negative}
	out.Coeff.Mul(&a.Coeff, &b.Coeff)
	return fixZero(out)
}

func fixZero(d *apd.Decimal) *apd.Decimal {
	if d.Form == apd.Finite && d.Coeff.Sign() == 0 {
		d.Negative = false
	}
	if d.Exponent > 0 {
		return quantize(d, 0, false)
	}
	return d
}

// divide divides finite numerics to a scale, rounded half away from zero; b is
// not zero.
func divide(a, b *apd.Decimal, scale int32) *apd.Decimal {
	return types.DivideToScale(a, b, int64(scale))
}

// divideTruncated returns the integer part of the quotient of finite numerics.
func divideTruncated(a, b *apd.Decimal) *apd.Decimal {
	var numerator, denominator apd.BigInt
	numerator.Set(&a.Coeff)
	denominator.Set(&b.Coeff)
	if shift := a.Exponent - b.Exponent; shift >= 0 {
		numerator.Mul(&numerator, powerOfTen(shift))
	} else {
		denominator.Mul(&denominator, powerOfTen(-shift))
	}
	out := &apd.Decimal{Negative: a.Negative != b.Negative}
	out.Coeff.Quo(&numerator, &denominator)
	return fixZero(out)
}

// leading returns the first digit of d in base 10000, which is how PostgreSQL stores numerics, and that digit's weight
// (its power of 10000). For example, 123456 has the digit 12 and the weight 1.
func leading(d *apd.Decimal) (weight int, digit int) {
	w, group := types.LeadingGroup(d)
	return int(w), int(group)
}

// limitScale returns the scale for a function's result: the proposed scale or the largest scale of the inputs,
// whichever is greater, but at most numericMaximumScale.
func limitScale(scale int, inputs ...*apd.Decimal) int32 {
	for _, d := range inputs {
		scale = max(scale, int(scaleOf(d)))
	}
	return int32(min(max(scale, 0), numericMaximumScale))
}

// adjusted returns the exponent that d has in scientific notation, for example 2 for 123.4.
func adjusted(d *apd.Decimal) int { return int(d.NumDigits()) + int(d.Exponent) - 1 }

func numericSquareRoot(d *apd.Decimal, scale int32) *apd.Decimal {
	// Take the integer square root at twice the scale, with two guard digits.
	scaled := quantize(d, 2*(scale+2), false)
	out := &apd.Decimal{Exponent: -(scale + 2)}
	integerSquareRoot(&out.Coeff, &scaled.Coeff)
	return rescale(out, scale)
}

// integerSquareRoot sets root to the square root of n, rounded down. It starts Newton's method from the root of the
// leading bits, and so needs far fewer steps than big.Int.Sqrt.
func integerSquareRoot(root, n *apd.BigInt) {
	if n.Sign() == 0 {
		root.SetInt64(0)
		return
	}
	const wordBits = 126
	if n.BitLen() <= wordBits {
		root.SetUint64(wordSquareRoot(n))
		return
	}
	var next apd.BigInt
	shift := uint(n.BitLen()-wordBits+1) / 2
	root.SetUint64(wordSquareRoot(next.Rsh(n, 2*shift)) + 1)
	for root.Lsh(root, shift); ; root.Set(&next) {
		next.Quo(n, root)
		if next.Rsh(next.Add(&next, root), 1).Cmp(root) >= 0 {
			return
		}
	}
}

// wordSquareRoot is integerSquareRoot for a positive number of at most 126 bits.
func wordSquareRoot(n *apd.BigInt) uint64 {
	var b [16]byte
	n.FillBytes(b[:])
	high, low := binary.BigEndian.Uint64(b[:]), binary.BigEndian.Uint64(b[8:])
	const above = 1 + 0x1p-50 // makes up for the rounding errors
	root := uint64(math.Sqrt(float64(high)*0x1p64+float64(low))*above) + 1
	for {
		quotient, _ := bits.Div64(high, low, root)
		if quotient >= root {
			return root
		}
		root = quotient + (root-quotient)/2
	}
}

func squareRootScale(d *apd.Decimal) int32 {
	weight, _ := leading(d)
	// Estimate the decimal exponent of the square root, which has about half as many digits as d (2 for each base-10000
	// digit), as PostgreSQL's numeric_sqrt does.
	decimal := (weight+1)*2 - 1
	return limitScale(numericMinimumDigits-decimal, d)
}

// naturalLog returns ln(d) rounded to a scale. d must be positive and finite.
func naturalLog(d *apd.Decimal, scale int32) *apd.Decimal {
	return types.LogarithmToScale(d, int64(scale))
}

func numericLog(base, d *apd.Decimal) *apd.Decimal {
	baseWeight, weight := types.LogarithmWeight(base), types.LogarithmWeight(d)
	scale := limitScale(numericMinimumDigits-(weight-baseWeight), base, d)
	// Both logarithms get 8 more significant digits than the result. The divisor needs some even if that rounds to 0.
	digits := scale + int32(weight-baseWeight) + 8
	dividend := naturalLog(d, max(digits-int32(weight), 0))
	return divide(dividend, naturalLog(base, max(max(digits, 8)-int32(baseWeight), 0)), scale)
}

func numericExp(d *apd.Decimal) (*apd.Decimal, error) {
	f, _ := d.Float64()
	if f >= 3*numericMaximumResult {
		return nil, errNumericOverflow()
	}
	weight := min(max(f*0.434294481903252, -numericMaximumResult), numericMaximumResult)
	scale := limitScale(numericMinimumDigits-int(weight), d)
	if f < -3*numericMaximumScale {
		return rescale(numericZero, scale), nil
	}
	return types.ExponentialToScale(d, int64(scale)), nil
}

func decimal1(f func(*apd.Decimal) (*apd.Decimal, error)) types.EvalFunc {
	return func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		out, err := f(a[0].Decimal())
		if err != nil {
			return types.DNull, err
		}
		return types.Decimal(out), nil
	}
}

func defineNumeric(d Definitions) {
	d.Scalar("abs(numeric)", decimal1(func(x *apd.Decimal) (*apd.Decimal, error) {
		if x.Negative {
			return types.NegateNumeric(x), nil
		}
		return x, nil
	}))
	d.Scalar("sign(numeric)", decimal1(func(x *apd.Decimal) (*apd.Decimal, error) {
		if isNaN(x) {
			return x, nil
		}
		return apd.New(int64(x.Sign()), 0), nil
	}))
	ceiling := decimal1(func(x *apd.Decimal) (*apd.Decimal, error) {
		out := roundTo(x, 0, false)
		if x.Form == apd.Finite && !x.Negative && out.Cmp(x) != 0 {
			out = add(out, numericOne)
		}
		return out, nil
	})
	d.Scalar("ceil(numeric)", ceiling)
	d.Scalar("ceiling(numeric)", ceiling)
	d.Scalar("floor(numeric)", decimal1(func(x *apd.Decimal) (*apd.Decimal, error) {
		out := roundTo(x, 0, false)
		if x.Form == apd.Finite && x.Negative && out.Cmp(x) != 0 {
			out = subtract(out, numericOne)
		}
		return out, nil
	}))
	d.Scalar("round(numeric)", decimal1(func(x *apd.Decimal) (*apd.Decimal, error) { return roundTo(x, 0, true), nil }))
	d.Scalar("trunc(numeric)", decimal1(func(x *apd.Decimal) (*apd.Decimal, error) {
		return roundTo(x, 0, false), nil
	}))
	for name, round := range map[string]bool{"round": true, "trunc": false} {
		d.Scalar(name+"(numeric,int4)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			// A numeric has at most this many digits before and after its decimal point.
			const maxWholeDigits, maxScale = 131072, 16383
			rounded := roundTo(a[0].Decimal(), int32(min(max(a[1].I, -maxWholeDigits-1), maxScale)), round)
			if a[1].I < 0 && rounded.NumDigits() > maxWholeDigits {
				return types.DNull, pgerror.New(pgerror.NumericValueOutOfRange, "value overflows numeric format")
			}
			return types.Decimal(rounded), nil
		})
	}
	d.Scalar("scale(numeric)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].Decimal().Form != apd.Finite {
			return types.DNull, nil
		}
		return types.Int(int64(scaleOf(a[0].Decimal()))), nil
	})
	d.Scalar("min_scale(numeric)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if a[0].Decimal().Form != apd.Finite {
			return types.DNull, nil
		}
		return types.Int(int64(scaleOf(trimScale(a[0].Decimal())))), nil
	})
	d.Scalar("trim_scale(numeric)", decimal1(func(x *apd.Decimal) (*apd.Decimal, error) { return trimScale(x), nil }))
	defineNumericPowers(d)
	defineNumericDivision(d)
}

func trimScale(d *apd.Decimal) *apd.Decimal {
	if d.Form != apd.Finite {
		return d
	}
	if d.IsZero() {
		return numericZero
	}
	digits := d.Coeff.String()
	zeros := int32(len(digits) - len(strings.TrimRight(digits, "0")))
	return quantize(d, max(scaleOf(d)-zeros, 0), false)
}

func defineNumericPowers(d Definitions) {
	sqrt := decimal1(func(x *apd.Decimal) (*apd.Decimal, error) {
		switch {
		case isNaN(x):
			return x, nil
		case x.Negative:
			return nil, pgerror.New(invalidPower, "cannot take square root of a negative number")
		case x.Form == apd.Infinite:
			return x, nil
		}
		return numericSquareRoot(x, squareRootScale(x)), nil
	})
	exp := decimal1(func(x *apd.Decimal) (*apd.Decimal, error) {
		switch {
		case isNaN(x) || (x.Form == apd.Infinite && !x.Negative):
			return x, nil
		case x.Form == apd.Infinite:
			return numericZero, nil
		}
		return numericExp(x)
	})
	ln := decimal1(func(x *apd.Decimal) (*apd.Decimal, error) {
		if isNaN(x) {
			return x, nil
		}
		if err := checkLogarithm(x.Sign()); err != nil {
			return nil, err
		}
		if x.Form == apd.Infinite {
			return x, nil
		}
		return naturalLog(x, limitScale(numericMinimumDigits-types.LogarithmWeight(x), x)), nil
	})
	log := func(base, x *apd.Decimal) (*apd.Decimal, error) {
		if isNaN(x) || isNaN(base) {
			return numericNaN, nil
		}
		if err := checkLogarithm(base.Sign()); err != nil {
			return nil, err
		}
		if err := checkLogarithm(x.Sign()); err != nil {
			return nil, err
		}
		switch {
		case base.Form == apd.Infinite && x.Form == apd.Infinite:
			return numericNaN, nil
		case base.Form == apd.Infinite:
			return numericZero, nil
		case x.Form == apd.Infinite:
			return x, nil
		case base.Cmp(numericOne) == 0:
			return nil, errDivisionByZero()
		}
		return numericLog(base, x), nil
	}
	log10 := decimal1(func(x *apd.Decimal) (*apd.Decimal, error) { return log(apd.New(10, 0), x) })
	power := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		out, err := types.PowerNumeric(ctx, a[0].Decimal(), a[1].Decimal())
		if err != nil {
			return types.DNull, err
		}
		return types.Decimal(out), nil
	}
	d.Scalar("sqrt(numeric)", sqrt)
	d.Scalar("numeric_sqrt(numeric)", sqrt)
	d.Scalar("exp(numeric)", exp)
	d.Scalar("numeric_exp(numeric)", exp)
	d.Scalar("ln(numeric)", ln)
	d.Scalar("numeric_ln(numeric)", ln)
	d.Scalar("log(numeric)", log10)
	d.Scalar("log10(numeric)", log10)
	d.Scalar("power(numeric,numeric)", power)
	d.Scalar("pow(numeric,numeric)", power)
	d.Scalar("log(numeric,numeric)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		out, err := log(a[0].Decimal(), a[1].Decimal())
		if err != nil {
			return types.DNull, err
		}
		return types.Decimal(out), nil
	})
}

func defineNumericDivision(d Definitions) {
	div := func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		x, y := a[0].Decimal(), a[1].Decimal()
		switch {
		case isNaN(x) || isNaN(y) || (x.Form == apd.Infinite && y.Form == apd.Infinite):
			return types.Decimal(numericNaN), nil
		case y.IsZero():
			return types.DNull, errDivisionByZero()
		case x.Form == apd.Infinite:
			return types.Decimal(&apd.Decimal{Form: apd.Infinite, Negative: x.Negative != y.Negative}), nil
		case y.Form == apd.Infinite:
			return types.Decimal(numericZero), nil
		}
		return types.Decimal(divideTruncated(x, y)), nil
	}
	d.Scalar("div(numeric,numeric)", div)
	d.Scalar("numeric_div_trunc(numeric,numeric)", div)
	d.Scalar("mod(numeric,numeric)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		out, err := types.ModuloNumeric(a[0].Decimal(), a[1].Decimal())
		if err != nil {
			return types.DNull, err
		}
		return types.Decimal(out), nil
	})
	d.Scalar("gcd(numeric,numeric)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		x, y := a[0].Decimal(), a[1].Decimal()
		if x.Form != apd.Finite || y.Form != apd.Finite {
			return types.Decimal(numericNaN), nil
		}
		return types.Decimal(numericGCD(x, y)), nil
	})
	d.Scalar("lcm(numeric,numeric)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		x, y := a[0].Decimal(), a[1].Decimal()
		if x.Form != apd.Finite || y.Form != apd.Finite {
			return types.Decimal(numericNaN), nil
		}
		scale := max(scaleOf(x), scaleOf(y))
		if x.IsZero() || y.IsZero() {
			return types.Decimal(rescale(numericZero, scale)), nil
		}
		out := multiply(divideTruncated(x, numericGCD(x, y)), y)
		out.Negative = false
		return types.Decimal(rescale(out, scale)), nil
	})
}

func numericGCD(x, y *apd.Decimal) *apd.Decimal {
	scale := max(scaleOf(x), scaleOf(y))
	out := &apd.Decimal{Exponent: -scale}
	out.Coeff.SetMathBigInt(new(big.Int).GCD(nil, nil, rescale(x, scale).Coeff.MathBigInt(),
		rescale(y, scale).Coeff.MathBigInt()))
	return out
}
