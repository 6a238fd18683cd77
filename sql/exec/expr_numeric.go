package exec

import (
	"cmp"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/vector"
)

// The numeric kernels use 64-bit arithmetic if the exact result fits, and otherwise fall back to sql/types.
func init() {
	registerBinary("numeric_add", decimalKind, numericArithmetic(addDecimals, types.AddNumeric))
	registerBinary("numeric_sub", decimalKind, numericArithmetic(func(a, b vector.Decimal) (vector.Decimal, bool) {
		negative, ok := negateDecimal(b)
		if !ok {
			return negative, false
		}
		return addDecimals(a, negative)
	}, types.SubtractNumeric))
	registerBinary("numeric_mul", decimalKind, numericArithmetic(multiplyDecimals, types.MultiplyNumeric))
	registerUnary("numeric_uminus", decimalKind, func(out, a *vector.Vector, r rows) error {
		for n := range r.n {
			i := r.at(n)
			var ok bool
			if out.Decimals[i], ok = negateDecimal(a.Decimals[i]); !ok && !out.Null(i) {
				out.SetNumeric(i, types.NegateNumeric(a.Numeric(i)))
			}
		}
		return nil
	})
	registerUnary("cast int numeric", intKind, func(out, a *vector.Vector, r rows) error {
		for n := range r.n {
			i := r.at(n)
			out.Decimals[i] = vector.Decimal{Coefficient: a.Ints[i]}
		}
		return nil
	})
	for _, c := range comparisons {
		registerBinary("numeric_"+c.name, decimalKind, compareNumerics(c.equal, c.swap, c.negate))
	}
}

// tenTo lists the powers of ten that fit in an int64.
var tenTo = func() (powers [19]int64) {
	powers[0] = 1
	for i := 1; i < len(powers); i++ {
		powers[i] = 10 * powers[i-1]
	}
	return powers
}()

// coefficientAt returns the coefficient that d has at a scale at least as large as its own, and whether that
// coefficient fits in 64 bits. For example, 1.5 has the coefficient 1500 at scale 3. d must not be marked vector.Large.
func coefficientAt(d vector.Decimal, scale int32) (int64, bool) {
	switch by := int(scale - d.Scale); {
	case by == 0:
		return d.Coefficient, true
	case by < len(tenTo):
		return multiplied(d.Coefficient, tenTo[by])
	default:
		return 0, d.Coefficient == 0
	}
}

// sumOf returns x + y and whether it fits in 64 bits.
func sumOf(x, y int64) (int64, bool) {
	sum := x + y
	return sum, (sum^x)&(sum^y) >= 0
}

func addDecimals(a, b vector.Decimal) (vector.Decimal, bool) {
	if a.Scale|b.Scale < 0 {
		return vector.Decimal{}, false
	}
	if a.Scale == b.Scale {
		sum, ok := sumOf(a.Coefficient, b.Coefficient)
		return vector.Decimal{Coefficient: sum, Scale: a.Scale}, ok
	}
	scale := max(a.Scale, b.Scale)
	x, xFits := coefficientAt(a, scale)
	y, yFits := coefficientAt(b, scale)
	sum, ok := sumOf(x, y)
	return vector.Decimal{Coefficient: sum, Scale: scale}, ok && xFits && yFits
}

func multiplyDecimals(a, b vector.Decimal) (vector.Decimal, bool) {
	if a.Scale|b.Scale < 0 {
		return vector.Decimal{}, false
	}
	product, ok := multiplied(a.Coefficient, b.Coefficient)
	scale := a.Scale + b.Scale
	return vector.Decimal{Coefficient: product, Scale: scale}, ok && scale <= vector.MaxScale
}

func negateDecimal(d vector.Decimal) (vector.Decimal, bool) {
	negative := -d.Coefficient
	return vector.Decimal{Coefficient: negative, Scale: d.Scale}, d.Scale >= 0 &&
		(negative != d.Coefficient || negative == 0)
}

// compareDecimals compares two numerics in their 64-bit form. ok is false if one has no such form (vector.Large), or if
// bringing them to the same scale overflows. The caller must then use decimal.Compare.
func compareDecimals(a, b vector.Decimal) (order int, ok bool) {
	if a.Scale == b.Scale {
		return cmp.Compare(a.Coefficient, b.Coefficient), a.Scale >= 0
	}
	if a.Scale|b.Scale < 0 {
		return 0, false
	}
	scale := max(a.Scale, b.Scale)
	x, xFits := coefficientAt(a, scale)
	y, yFits := coefficientAt(b, scale)
	return cmp.Compare(x, y), xFits && yFits
}

func numericArithmetic(
	small func(a, b vector.Decimal) (vector.Decimal, bool), any func(a, b *apd.Decimal) (*apd.Decimal, error),
) binaryKernel {
	return func(out, a, b *vector.Vector, r rows) error {
		for n := range r.n {
			i := r.at(n)
			var ok bool
			if out.Decimals[i], ok = small(a.Decimals[i], b.Decimals[i]); ok || out.Null(i) {
				continue
			}
			v, err := any(a.Numeric(i), b.Numeric(i))
			if err != nil {
				return err
			}
			out.SetNumeric(i, v)
		}
		return nil
	}
}

func compareNumerics(equal, swap, negate bool) binaryKernel {
	flip := bit(negate)
	return func(out, a, b *vector.Vector, r rows) error {
		if swap {
			a, b = b, a
		}
		for n := range r.n {
			i := r.at(n)
			order, ok := compareDecimals(a.Decimals[i], b.Decimals[i])
			if !ok && !out.Null(i) {
				order = decimal.Compare(a.Numeric(i), b.Numeric(i))
			}
			if equal {
				out.Ints[i] = bit(order == 0) ^ flip
			} else {
				out.Ints[i] = bit(order < 0) ^ flip
			}
		}
		return nil
	}
}

// hashDecimal hashes a Decimal so that equal values have equal hashes regardless of their scales.
func hashDecimal(d vector.Decimal) uint64 {
	if d.Coefficient == 0 {
		return 0
	}
	for d.Coefficient%10 == 0 {
		d.Coefficient, d.Scale = d.Coefficient/10, d.Scale-1
	}
	return mix(uint64(d.Scale), uint64(d.Coefficient))
}

// hashNumeric hashes an arbitrary-precision numeric. If the value also has a 64-bit form, the hash equals that of
// hashDecimal.
func hashNumeric(n *apd.Decimal) uint64 {
	if n.Form != apd.Finite {
		return uint64(decimal.Compare(n, new(apd.Decimal)))
	}
	var reduced apd.Decimal
	reduced.Reduce(n)
	if !reduced.Coeff.IsUint64() {
		return hashText(reduced.Coeff.String())
	}
	// The magnitude is read as a uint64, because that of the minimum int64 needs all 64 bits.
	d := vector.Decimal{Coefficient: int64(reduced.Coeff.Uint64()), Scale: -reduced.Exponent}
	if reduced.Negative {
		d.Coefficient = -d.Coefficient
	}
	return hashDecimal(d)
}
