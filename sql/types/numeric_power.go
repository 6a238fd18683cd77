package types

import (
	"math"
	"math/big"
	"strconv"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/decimal"
)

// Logarithms are computed in binary floating point, because decimal arithmetic takes seconds for results with thousands
// of digits. Powers and exponentials round their intermediate results to the scales that PostgreSQL's numeric.c uses,
// because those decide the last digit of a result that is nearly a tie, as the powers of numbers near 1 often are.

// guardDigits is the number of digits that an intermediate result has beyond those of the final one.
const guardDigits = 8

// log10E is the decimal logarithm of e, as PostgreSQL rounds it.
const log10E = 0.434294481903252

// LogarithmWeight estimates the exponent of ln d in scientific notation. Callers use it to choose a scale that gives
// enough significant digits. d is finite.
func LogarithmWeight(d *apd.Decimal) int {
	if d.Sign() <= 0 {
		return 0
	}
	if d.Cmp(apd.New(9, -1)) >= 0 && d.Cmp(apd.New(11, -1)) <= 0 {
		scale := decimal.ScaleOf(d)
		var distance apd.BigInt
		if distance.Sub(&decimal.Rescale(d, scale).Coeff, decimal.PowerOfTen(scale)).Sign() == 0 {
			return 0
		}
		return int(apd.NumDigits(&distance) - 1 - scale)
	}
	// Approximate d by its first two base-10000 digits.
	exponent := d.NumDigits() + int64(d.Exponent) - 1
	weight, rest := datetime.FloorDivide(exponent, 4)
	value, _ := strconv.Atoi((d.Coeff.String() + "0000000")[:rest+5])
	return int(math.Log10(math.Abs(math.Log(float64(value)) + float64(weight*4-4)*math.Ln10)))
}

// powerByLogarithm returns a^b as exp(b × ln |a|). Both are finite, and a is not 0. If it is negative, b is an integer.
func powerByLogarithm(a, b *apd.Decimal) (*apd.Decimal, error) {
	base := new(apd.Decimal).Abs(a)
	baseWeight := int64(LogarithmWeight(base))
	logarithm := func(digits int64) *apd.Decimal {
		scale := max(digits+guardDigits-baseWeight, 0)
		product := LogarithmToScale(base, scale)
		product.Coeff.Mul(&product.Coeff, &b.Coeff)
		product.Exponent, product.Negative = product.Exponent+b.Exponent, product.Negative != b.Negative
		return decimal.Rescale(product, scale)
	}
	// PostgreSQL's limit on the natural logarithm of the result, which allows about 2,600 decimal digits
	const maxLogarithm = 2000 * 3
	estimate, _ := binaryOf(logarithm(0), 64).Float64()
	switch {
	case estimate > maxLogarithm+20: // The estimate has few digits.
		return nil, decimal.Overflow()
	case estimate <= -maxLogarithm:
		return &apd.Decimal{Exponent: -decimal.MaxDisplayScale}, nil
	}
	weight := int64(estimate * log10E)
	scale := min(max(decimal.MinSignificant-weight, decimal.ScaleOf(a), decimal.ScaleOf(b), 0), decimal.MaxDisplayScale)
	exponent := logarithm(max(scale+weight, 0))
	if exponent.Cmp(apd.New(maxLogarithm, 0)) >= 0 {
		return nil, decimal.Overflow()
	}
	result := ExponentialToScale(exponent, scale)
	result.Negative = a.Negative && !result.IsZero() && decimal.Round(b, 0).Coeff.Bit(0) == 1
	return result, nil
}

// LogarithmToScale returns ln x rounded to a scale. x is finite and positive.
func LogarithmToScale(x *apd.Decimal, scale int64) *apd.Decimal {
	return decimalOf(binaryLogarithm(binaryOf(x, bitsFor(scale))), scale)
}

// ExponentialToScale returns e^x rounded to a scale. |x| is at most 6000. It halves x until the Taylor series converges
// quickly, and then squares the result once for each halving.
func ExponentialToScale(x *apd.Decimal, scale int64) *apd.Decimal {
	estimate, _ := binaryOf(x, 64).Float64()
	weight, halvings := int64(estimate*log10E), int64(0)
	for ; math.Abs(estimate) > 0.01; estimate /= 2 {
		halvings++
	}
	digits := max(1+weight+scale+int64(float64(halvings)*math.Log10(2)), 0) + guardDigits
	// small is the halved |x| in units of 10^-smallScale, and term is in units of 10^-termScale.
	smallScale, termScale := decimal.ScaleOf(x)+halvings, digits-1
	sumScale := max(smallScale, termScale)
	ten := func(exponent int64) *big.Int { return decimal.PowerOfTen(exponent).MathBigInt() }
	var term, series, n, remainder big.Int
	// divide rounds z / divisor, which is not negative, half up.
	divide := func(z, divisor *big.Int) {
		z.QuoRem(z, divisor, &remainder)
		if remainder.Lsh(&remainder, 1).Cmp(divisor) >= 0 {
			z.Add(z, remainder.SetInt64(1))
		}
	}
	small, unit := decimal.Rescale(x, smallScale).Coeff.MathBigInt(), ten(smallScale)
	small.Rsh(small, uint(halvings))
	add := func(sum, z *big.Int, power int64) {
		if x.Negative && power%2 == 1 {
			sum.Sub(sum, z)
		} else {
			sum.Add(sum, z)
		}
	}
	divide(term.Mul(term.Mul(small, small), ten(termScale)), new(big.Int).Mul(unit, unit))
	for power := int64(2); term.Sign() != 0; power++ {
		divide(&term, n.SetInt64(power))
		add(&series, &term, power)
		divide(term.Mul(&term, small), unit)
	}
	add(unit, small, 1)
	series.Add(series.Mul(&series, ten(sumScale-termScale)), unit.Mul(unit, ten(sumScale-smallScale)))
	result := &apd.Decimal{Exponent: int32(-sumScale)}
	result.Coeff.SetMathBigInt(&series)
	for range halvings {
		weight, _ := datetime.FloorDivide(result.NumDigits()+int64(result.Exponent)-1, 4) // in base 10000
		result.Coeff.Mul(&result.Coeff, &result.Coeff)
		result.Exponent *= 2
		result = decimal.Rescale(result, max(digits-8*weight, 0))
	}
	return decimal.Rescale(result, scale)
}

// bitsFor returns the binary precision to use for computing a result with the given number of decimal digits. It
// includes guard digits to absorb rounding errors.
func bitsFor(digits int64) uint {
	const spareDigits = 30
	return uint(float64(digits+spareDigits) * math.Log2(10))
}

// decimalOf rounds x to a scale, half away from zero. It overwrites x.
func decimalOf(x *big.Float, scale int64) *apd.Decimal {
	negative := x.Sign() < 0
	x.Abs(x).Mul(x, binaryOf(apd.New(1, int32(scale)), x.Prec()))
	// The logarithm of a number near 1 can exceed a tie by less than the error of x.
	coefficient, _ := x.Add(x, halfAndABit).Int(nil)
	result := &apd.Decimal{Exponent: int32(-scale), Negative: negative && coefficient.Sign() != 0}
	result.Coeff.SetMathBigInt(coefficient)
	return result
}

var halfAndABit = new(big.Float).SetPrec(128).Add(big.NewFloat(0.5), big.NewFloat(1e-20))

// binaryOf converts a finite numeric to a float with a precision in bits.
func binaryOf(d *apd.Decimal, precision uint) *big.Float {
	x := new(big.Float).SetPrec(precision).SetInt(d.Coeff.MathBigInt())
	power := new(big.Float).SetInt(decimal.PowerOfTen(int64(max(d.Exponent, -d.Exponent))).MathBigInt())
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
