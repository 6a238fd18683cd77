package types

import "math"

// Go's exp, log and pow are off by one unit in the last place more often than the C library's, and the difference is
// visible in the shortest decimal form. This file computes them in double-double arithmetic, with about 100 bits of
// precision, and rounds once (T. J. Dekker, "A floating-point technique for extending the available precision", 1971).

// doubleDouble is a double-double number: the sum of two floats, where low is the rounding error of high.
type doubleDouble struct{ high, low float64 }

var (
	doubledLn2  = doubleDouble{0.6931471805599453, 2.3190468138462996e-17}
	doubledLn10 = doubleDouble{2.302585092994046, -2.1707562233822494e-16}
)

func sumOf(a, b float64) doubleDouble {
	s := a + b
	t := s - a
	return doubleDouble{s, (a - (s - t)) + (b - t)}
}

// normalized is sumOf in half as many steps, for a low part whose exponent is not greater than that of the high one.
// That holds where it is used (Joldes, Muller and Popescu, "Tight and rigorous error bounds for basic building blocks
// of double-word arithmetic", 2017).
func normalized(high, low float64) doubleDouble {
	s := high + low
	return doubleDouble{s, low - (s - high)}
}

func productOf(a, b float64) doubleDouble {
	p := a * b
	return doubleDouble{p, math.FMA(a, b, -p)}
}

func (a doubleDouble) plus(b doubleDouble) doubleDouble {
	s := sumOf(a.high, b.high)
	t := sumOf(a.low, b.low)
	s = normalized(s.high, s.low+t.high)
	return normalized(s.high, s.low+t.low)
}

func (a doubleDouble) times(b doubleDouble) doubleDouble {
	p := productOf(a.high, b.high)
	return normalized(p.high, p.low+(a.high*b.low+a.low*b.high))
}

func (a doubleDouble) over(b doubleDouble) doubleDouble {
	q := a.high / b.high
	rest := a.plus(b.times(doubleDouble{-q, 0}))
	q2 := rest.high / b.high
	rest = rest.plus(b.times(doubleDouble{-q2, 0}))
	return sumOf(q, q2).plus(doubleDouble{rest.high / b.high, 0})
}

// steps is the number of parts into which exponential divides each power of two.
const steps = 256

// inverseFactorials has 1/n! for each n.
var inverseFactorials = func() (table [28]doubleDouble) {
	table[0] = doubleDouble{1, 0}
	for n := 1; n < len(table); n++ {
		table[n] = table[n-1].over(doubleDouble{float64(n), 0})
	}
	return table
}()

// stepPowers has 2^(j/steps) for each j.
var stepPowers = func() (table [steps]doubleDouble) {
	for j := range table {
		table[j] = doubledLn2.times(doubleDouble{float64(j) / steps, 0}).series(inverseFactorials[:], 0)
	}
	return table
}()

// series evaluates the polynomial in a with the given coefficients, followed by the coefficient rest.
func (a doubleDouble) series(coefficients []doubleDouble, rest float64) doubleDouble {
	sum := doubleDouble{rest, 0}
	for i := len(coefficients) - 1; i >= 0; i-- {
		sum = sum.times(a).plus(coefficients[i])
	}
	return sum
}

// exponential returns m and k such that e^a = m × 2^k.
func (a doubleDouble) exponential() (doubleDouble, int) {
	n := int(math.RoundToEven(a.high * (steps / math.Ln2)))
	r := a.plus(doubledLn2.times(doubleDouble{-float64(n) / steps, 0}))
	// r is below 2^-9, so a float is precise enough for the later terms of Taylor's series.
	x := r.high
	rest := 1.0/120 + x*(1.0/720+x*(1.0/5040+x*(1.0/40320+x/362880)))
	j := n & (steps - 1)
	return r.series(inverseFactorials[:5], rest).times(stepPowers[j]), (n - j) / steps
}

// logarithm returns ln x for a positive finite x. It refines math.Log with one step of Newton's method.
func logarithm(x float64) doubleDouble {
	m, e := math.Frexp(x)
	if m < math.Sqrt2/2 {
		m, e = m*2, e-1
	}
	y := math.Log(m)
	inverse, k := doubleDouble{-y, 0}.exponential()
	inverse = doubleDouble{math.Ldexp(inverse.high, k), math.Ldexp(inverse.low, k)}
	t := inverse.times(doubleDouble{m, 0}).plus(doubleDouble{-1, 0})
	t = t.plus(t.times(t).times(doubleDouble{-0.5, 0}))
	return doubleDouble{y, 0}.plus(t).plus(doubledLn2.times(doubleDouble{float64(e), 0}))
}

// FloatExp returns e^x, correctly rounded except in about one case in many millions.
func FloatExp(x float64) float64 {
	if math.IsNaN(x) || x > 709.8 || x < -745.2 {
		return math.Exp(x)
	}
	v, k := doubleDouble{x, 0}.exponential()
	return math.Ldexp(v.high, k)
}

// FloatLog returns ln x, with the accuracy of FloatExp.
func FloatLog(x float64) float64 {
	if !(x > 0) || math.IsInf(x, 0) {
		return math.Log(x)
	}
	return logarithm(x).high
}

// FloatLog10 returns the base-10 logarithm, with the accuracy of FloatExp.
func FloatLog10(x float64) float64 {
	if !(x > 0) || math.IsInf(x, 0) {
		return math.Log10(x)
	}
	return logarithm(x).over(doubledLn10).high
}

// floatPower is math.Pow with the accuracy of FloatExp.
func floatPower(x, y float64) float64 {
	rough := math.Pow(x, y)
	if rough == 0 || math.IsInf(rough, 0) || math.IsNaN(rough) || x == 0 || math.IsInf(x, 0) || math.IsInf(y, 0) ||
		y == 0 || y == 1 {
		return rough
	}
	product := logarithm(math.Abs(x)).times(doubleDouble{y, 0})
	if math.Abs(product.high) > 708 {
		return rough
	}
	v, k := product.exponential()
	return math.Copysign(math.Ldexp(v.high, k), rough)
}
