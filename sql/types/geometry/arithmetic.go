package geometry

import (
	"math"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// tolerance is the largest difference between numbers that count as equal.
const tolerance = 1e-6

func isZero(a float64) bool { return math.Abs(a) <= tolerance }

func same(a, b float64) bool { return a == b || math.Abs(a-b) <= tolerance }

func less(a, b float64) bool { return a+tolerance < b }

func lessOrSame(a, b float64) bool { return a <= b+tolerance }

// before reports whether a < b in PostgreSQL's order of float8, in which NaN is greater than every number.
func before(a, b float64) bool { return a < b || (b != b && a == a) }

func minimum(a, b float64) float64 {
	if before(b, a) {
		return b
	}
	return a
}

func maximum(a, b float64) float64 {
	if before(a, b) {
		return b
	}
	return a
}

// arithmetic performs checked floating-point arithmetic and keeps the first error: 22003 for overflow or underflow, and
// 22012 for division by zero.
type arithmetic struct {
	limiter limit.Limiter
	err     error
}

// stops reports whether a loop must end, because the computation has failed or the statement is canceled.
func (c *arithmetic) stops() bool {
	if c.err == nil {
		c.err = c.limiter.Interrupted()
	}
	return c.err != nil
}

func (c *arithmetic) fail(code, message string) {
	if c.err == nil {
		c.err = pgerror.New(code, message)
	}
}

// checked returns the result v of an operation. It records an overflow error if v is infinite and the parameter
// infinite is false, and an underflow error if v is zero and the parameter zero is false. Callers set these parameters
// when the operands justify such a result.
func (c *arithmetic) checked(v float64, infinite, zero bool) float64 {
	switch {
	case math.IsInf(v, 0) && !infinite:
		c.fail(pgerror.NumericValueOutOfRange, "value out of range: overflow")
	case v == 0 && !zero:
		c.fail(pgerror.NumericValueOutOfRange, "value out of range: underflow")
	}
	return v
}

func (c *arithmetic) plus(a, b float64) float64 {
	return c.checked(a+b, math.IsInf(a, 0) || math.IsInf(b, 0), true)
}

func (c *arithmetic) minus(a, b float64) float64 { return c.plus(a, -b) }

func (c *arithmetic) times(a, b float64) float64 {
	return c.checked(a*b, math.IsInf(a, 0) || math.IsInf(b, 0), a == 0 || b == 0)
}

func (c *arithmetic) over(a, b float64) float64 {
	if b == 0 && a == a {
		c.fail(pgerror.DivisionByZero, "division by zero")
	}
	return c.checked(a/b, math.IsInf(a, 0) || b == 0, a == 0 || math.IsInf(b, 0))
}

// hypotenuse uses PostgreSQL's algorithm, so that results match to the last digit.
func (c *arithmetic) hypotenuse(x, y float64) float64 {
	switch {
	case math.IsInf(x, 0) || math.IsInf(y, 0):
		return math.Inf(1)
	case x != x || y != y:
		return math.NaN()
	}
	x, y = math.Abs(x), math.Abs(y)
	if x < y {
		x, y = y, x
	}
	if y == 0 {
		return x
	}
	ratio := y / x
	square := ratio * ratio
	return c.checked(x*math.Sqrt(1+square), false, false)
}

// withoutSign turns -0 into 0.
func withoutSign(v float64) float64 {
	if v == 0 {
		return 0
	}
	return v
}
