// Package checked has the arithmetic of int64 that detects an overflow.
package checked

import (
	"math"
	"math/bits"
)

// Add returns a + b, and whether that is in range.
func Add(a, b int64) (int64, bool) {
	c := a + b
	return c, (c > a) == (b > 0)
}

// Subtract returns a - b, and whether that is in range.
func Subtract(a, b int64) (int64, bool) {
	c := a - b
	return c, (c < a) == (b > 0)
}

// Multiply returns a * b, and whether that is in range.
func Multiply(a, b int64) (int64, bool) {
	if a == 0 || b == 0 {
		return 0, true
	}
	negative := (a < 0) != (b < 0)
	hi, lo := bits.Mul64(Magnitude(a), Magnitude(b))
	if hi != 0 {
		return 0, false
	}
	if negative {
		return -int64(lo), lo <= 1<<63
	}
	return int64(lo), lo <= math.MaxInt64
}

// Magnitude returns the absolute value of v, which cannot overflow.
func Magnitude(v int64) uint64 {
	if v < 0 {
		return uint64(-v)
	}
	return uint64(v)
}
