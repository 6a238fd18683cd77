package vector

import (
	"github.com/cockroachdb/apd/v3"
)

// Decimal is the vector representation of a numeric, with the value Coefficient / 10^Scale. A numeric that does not fit
// has the Scale Large, and is stored in Vector.Refs.
type Decimal struct {
	Coefficient int64
	Scale       int32
}

// Large is the Scale of a Decimal whose value is stored in Vector.Refs.
const Large = -1

// MaxScale is the largest scale that a Decimal can represent.
const MaxScale = 1000

// DecimalOf converts a numeric to a Decimal. It returns false, and the Scale Large, if the value does not fit.
func DecimalOf(d *apd.Decimal) (Decimal, bool) {
	if d.Form != apd.Finite || d.Exponent > 0 || d.Exponent < -MaxScale || !d.Coeff.IsInt64() {
		return Decimal{Scale: Large}, false
	}
	v := Decimal{d.Coeff.Int64(), -d.Exponent}
	if d.Negative {
		v.Coefficient = -v.Coefficient
	}
	return v, true
}

// Numeric converts a Decimal that is not Large to the representation that datums use.
func (d Decimal) Numeric() *apd.Decimal {
	n := &apd.Decimal{Exponent: -d.Scale, Negative: d.Coefficient < 0}
	if n.Negative {
		n.Coeff.SetUint64(-uint64(d.Coefficient))
	} else {
		n.Coeff.SetUint64(uint64(d.Coefficient))
	}
	return n
}

// Numeric returns the non-NULL value i of a DecimalFamily vector. The caller must not modify it.
func (v *Vector) Numeric(i int) *apd.Decimal {
	if d := v.Decimals[i]; d.Scale >= 0 {
		return d.Numeric()
	}
	return v.Refs[i].(*apd.Decimal)
}

// SetNumeric sets value i of a DecimalFamily vector to d, which must not be modified afterwards.
func (v *Vector) SetNumeric(i int, d *apd.Decimal) {
	var ok bool
	if v.Decimals[i], ok = DecimalOf(d); !ok {
		v.setLarge(i, d)
	}
}

// setLarge stores a Large numeric. Refs is allocated on first use, because such values are rare.
func (v *Vector) setLarge(i int, ref any) {
	if len(v.Refs) < len(v.Decimals) {
		v.Refs = append(v.Refs, make([]any, len(v.Decimals)-len(v.Refs))...)
	}
	v.Refs[i] = ref
}
