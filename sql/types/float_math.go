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

func productOf(a, b float64) doubleDouble {
	p := a * b
	return doubleDouble{p, math.FMA(a, b, -p)}
}

func (a doubleDouble) plus(b doubleDouble) doubleDouble {
	s := sumOf(a.high, b.high)
	t := sumOf(a.low, b.low)
	s = sumOf(s.high, s.low+t.high)
	return sumOf(s.high, s.low+t.low)
}

func (a doubleDouble) times(b doubleDouble) doubleDouble {
	p := productOf(a.high, b.high)
	return sumOf(p.high, p.low+(a.high*b.low+a.low*b.high))
}

func (a doubleDouble) over(b doubleDouble) doubleDouble {
	q := a.high / b.high
	rest := a.plus(b.times(doubleDouble{-q, 0}))
	q2 := rest.high / b.high
	rest = rest.plus(b.times(doubleDouble{-q2, 0}))
	return sumOf(q, q2).plus(doubleDouble{rest.high / b.high, 0})
}

// exponential returns m and k such that e^a = m × 2^k.
func (a doubleDouble) exponential() (doubleDouble, int) {
	const halvings = 7
	k := math.RoundToEven(a.high / doubledLn2.high)
	r := a.plus(doubledLn2.times(doubleDouble{-k, 0}))
	r = doubleDouble{math.Ldexp(r.high, -halvings), math.Ldexp(r.low, -halvings)}
	term, sum := r, r // e^r - 1 by Taylor's series
	for n := 2.0; n <= 11; n++ {
		term = term.times(r).over(doubleDouble{n, 0})
		sum = sum.plus(term)
	}
	// Undo each halving of r by squaring e^r. sum holds s = e^r - 1, so the new value is (1+s)² - 1 = s² + 2s.
	for range halvings {
		sum = sum.times(sum).plus(doubleDouble{2 * sum.high, 2 * sum.low})
	}
	return sum.plus(doubleDouble{1, 0}), int(k)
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
