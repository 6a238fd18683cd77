package types

import (
	"math"
	"math/big"

	"github.com/cockroachdb/apd/v3"
)

// Logarithms, exponentials and powers with a fractional exponent are computed in binary floating point, because
// decimal arithmetic takes seconds for results with thousands of digits.

// estimateLogarithm returns b * ln|a| with a relative error of about 1e-9. Neither a nor b need fit in a float64.
func estimateLogarithm(a, b *apd.Decimal) float64 {
	const precision = 64
	logarithm := binaryOf(new(apd.Decimal).Abs(a), uint(4*a.NumDigits())+precision)
	distance := new(big.Float).Sub(logarithm, big.NewFloat(1))
	if small, _ := distance.Float64(); math.Abs(small) < 1e-9 {
		logarithm = distance
	} else if math.Abs(small) < 0.5 {
		logarithm = big.NewFloat(math.Log1p(small))
	} else {
		logarithm = big.NewFloat(roughLogarithm(logarithm))
	}
	estimate, _ := logarithm.Mul(logarithm, binaryOf(b, precision)).Float64()
	return estimate
}

// powerToScale returns a^b rounded to a scale. The result has about weight digits before its decimal point. If a is
// negative, b must be an integer.
func powerToScale(a, b *apd.Decimal, scale, weight int64) *apd.Decimal {
	// The power is computed as exp(b × ln a), which multiplies any error in ln a by b. So add one digit of precision
	// for each integer digit of b.
	precision := bitsFor(max(scale+weight, 0) + max(b.NumDigits()+int64(b.Exponent), 0))
	if CompareNumeric(new(apd.Decimal).Abs(a), apd.New(1, 0)) == 0 {
		precision = bitsFor(scale) // |a| is 1, so ln |a| is exactly 0 and needs no extra precision, however large b is.
	}
	x := binaryLogarithm(binaryOf(new(apd.Decimal).Abs(a), precision))
	x = binaryExponential(x.Mul(x, binaryOf(b, precision)))
	result := decimalOf(x, scale)
	result.Negative = a.Negative && !result.IsZero() && RoundNumeric(b, 0).Coeff.Bit(0) == 1
	return result
}

// LogarithmToScale returns ln x rounded to a scale. x is finite and positive.
func LogarithmToScale(x *apd.Decimal, scale int64) *apd.Decimal {
	return decimalOf(binaryLogarithm(binaryOf(x, bitsFor(scale))), scale)
}

// ExponentialToScale returns e^x rounded to a scale. The result has about weight digits before its decimal point.
func ExponentialToScale(x *apd.Decimal, scale, weight int64) *apd.Decimal {
	return decimalOf(binaryExponential(binaryOf(x, bitsFor(scale+max(weight, 0)))), scale)
}

// bitsFor returns the binary precision to use for computing a result with the given number of decimal digits. It
// includes guard digits to absorb rounding errors.
func bitsFor(digits int64) uint {
	const guardDigits = 30
	return uint(float64(digits+guardDigits) * math.Log2(10))
}

// decimalOf rounds x to a scale, half away from zero. It overwrites x.
func decimalOf(x *big.Float, scale int64) *apd.Decimal {
	negative := x.Sign() < 0
	x.Abs(x).Mul(x, binaryOf(apd.New(1, int32(scale)), x.Prec()))
	// An exact tie, as in 0.25^11.5, must round away from zero whichever way the error of x has gone.
	coefficient, _ := x.Add(x, halfAndABit).Int(nil)
	result := &apd.Decimal{Exponent: int32(-scale), Negative: negative && coefficient.Sign() != 0}
	result.Coeff.SetMathBigInt(coefficient)
	return result
}

var halfAndABit = new(big.Float).SetPrec(128).Add(big.NewFloat(0.5), big.NewFloat(1e-20))

// binaryOf converts a finite numeric to a float with a precision in bits.
func binaryOf(d *apd.Decimal, precision uint) *big.Float {
	x := new(big.Float).SetPrec(precision).SetInt(d.Coeff.MathBigInt())
	power := new(big.Float).SetInt(PowerOfTen(int64(max(d.Exponent, -d.Exponent))).MathBigInt())
	if d.Exponent < 0 {
		x.Quo(x, power)
	} else {
		x.Mul(x, power)
	}
	if d.Negative {
		x.Neg(x)
	}
	return x
}

// roughLogarithm returns ln x for a positive x of any magnitude.
func roughLogarithm(x *big.Float) float64 {
	mantissa := new(big.Float)
	exponent := x.MantExp(mantissa)
	fraction, _ := mantissa.Float64()
	return math.Log(fraction) + float64(exponent)*math.Ln2
}

// binaryLogarithm returns ln x, with as many correct bits after the point as x has in all. With an estimate y, that is
// y + ln(1 - t) for the tiny t = 1 - x × e^-y, whose series converges quickly.
func binaryLogarithm(x *big.Float) *big.Float {
	bits := x.Prec() + 32
	y := new(big.Float).SetPrec(bits).SetFloat64(roughLogarithm(x))
	product := binaryExponential(new(big.Float).Neg(y))
	t := fixedPoint(product.Sub(big.NewFloat(1), product.Mul(product, x)), int(bits))
	var sum, power, term, divisor, scratch big.Int
	power.Set(t)
	for n := int64(1); power.BitLen() > 1; n++ {
		term.QuoRem(&power, divisor.SetInt64(n), &scratch)
		sum.Add(&sum, &term)
		power.Rsh(scratch.Mul(&power, t), bits)
	}
	correction := new(big.Float).SetInt(&sum)
	return y.Sub(y, correction.SetMantExp(correction, -int(bits)))
}

// fixedPoint returns x × 2^bits as an integer.
func fixedPoint(x *big.Float, bits int) *big.Int {
	n, _ := new(big.Float).SetMantExp(x, bits).Int(nil)
	return n
}

// binaryExponential returns e^x with the precision of x. It halves x until the Taylor series converges quickly, and
// then squares the result once for each halving.
func binaryExponential(x *big.Float) *big.Float {
	halvings := max(x.MantExp(nil)+int(math.Sqrt(float64(x.Prec()))), 0)
	bits := x.Prec() + uint(halvings) + 32
	small := fixedPoint(x, int(bits)-halvings)
	var sum, term, divisor, product, remainder big.Int
	sum.SetBit(&sum, int(bits), 1)
	term.Set(small)
	for n := int64(2); term.Sign() != 0; n++ {
		sum.Add(&sum, &term)
		term.QuoRem(product.Rsh(product.Mul(&term, small), bits), divisor.SetInt64(n), &remainder)
	}
	exponent := -int(bits) // The value is sum × 2^exponent.
	for range halvings {
		excess := product.Mul(&sum, &sum).BitLen() - int(bits)
		sum.Rsh(&product, uint(excess))
		exponent = 2*exponent + excess
	}
	result := new(big.Float).SetPrec(x.Prec()).SetInt(&sum)
	return result.SetMantExp(result, exponent)
}
