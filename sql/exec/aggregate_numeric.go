package exec

import (
	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// numericSum implements sum and avg of numerics, and of integers if the result is a numeric.
type numericSum struct {
	position          int
	integers, average bool
	groups            []numericTotal
}

// numericTotal is the running sum of one group. Most values are added to a 128-bit integer (high and low) that has
// scale decimal places. Values that do not fit there are summed in rest, and the result is the sum of both parts.
type numericTotal struct {
	count int64
	high  int64
	low   uint64
	scale int32
	rest  *apd.Decimal // sum of the values that did not fit, or nil
}

func (s *numericSum) grow(n int) {
	for len(s.groups) < n {
		s.groups = append(s.groups, numericTotal{})
	}
}

func (s *numericSum) add(b *vector.Batch, r rows, groups []int32) error {
	v := b.Columns[s.position]
	for n := range r.n {
		i := r.at(n)
		if v.Null(i) {
			continue
		}
		total := &s.groups[groups[n]]
		total.count++
		if s.integers {
			total.addCoefficient(v.Ints[i])
		} else if d := v.Decimals[i]; d.Scale == total.scale {
			total.addCoefficient(d.Coefficient)
		} else if err := total.add(v, i); err != nil {
			return err
		}
	}
	return nil
}

func (t *numericTotal) addCoefficient(v int64) {
	var carry uint64
	t.low += uint64(v)
	if t.low < uint64(v) {
		carry = 1
	}
	t.high += v>>63 + int64(carry)
}

// add adds value i of v on the slow path, where the value's scale differs from the total's, or the value has no 64-bit
// form (vector.Large).
func (t *numericTotal) add(v *vector.Vector, i int) error {
	if d := v.Decimals[i]; d.Scale >= 0 {
		if d.Scale < t.scale {
			if c, ok := coefficientAt(d, t.scale); ok {
				t.addCoefficient(c)
				return nil
			}
		} else if c, ok := coefficientAt(vector.Decimal{Coefficient: int64(t.low), Scale: t.scale}, d.Scale); ok &&
			t.high == int64(t.low)>>63 {
			t.low, t.high, t.scale = uint64(c), c>>63, d.Scale
			t.addCoefficient(d.Coefficient)
			return nil
		}
	}
	return t.addRest(v.Numeric(i))
}

func (t *numericTotal) addRest(d *apd.Decimal) (err error) {
	if t.rest != nil {
		d, err = types.AddNumeric(t.rest, d)
	}
	t.rest = d
	return err
}

// value returns the 128-bit part of the sum as a numeric.
func (t *numericTotal) value() *apd.Decimal {
	if t.high == int64(t.low)>>63 {
		return vector.Decimal{Coefficient: int64(t.low), Scale: t.scale}.Numeric()
	}
	high, low, negative := uint64(t.high), t.low, t.high < 0
	if negative {
		low = -low
		high = ^high
		if low == 0 {
			high++
		}
	}
	d := &apd.Decimal{Exponent: -t.scale, Negative: negative}
	var part apd.BigInt
	d.Coeff.Lsh(part.SetUint64(high), 64)
	d.Coeff.Add(&d.Coeff, part.SetUint64(low))
	return d
}

func (s *numericSum) finish() error { return nil }

func (s *numericSum) result(g int, v *vector.Vector, to int) error {
	total := &s.groups[g]
	if total.count == 0 {
		v.SetNull(to)
		return nil
	}
	if v.HasNulls {
		v.UnsetNull(to)
	}
	if !s.average && total.rest == nil && total.high == int64(total.low)>>63 {
		v.Decimals[to] = vector.Decimal{Coefficient: int64(total.low), Scale: total.scale}
		return nil
	}
	sum := total.value()
	var err error
	if total.rest != nil {
		if sum, err = types.AddNumeric(sum, total.rest); err != nil {
			return err
		}
	}
	if s.average {
		if sum, err = types.DivideNumeric(sum, types.NumericFromInt(total.count)); err != nil {
			return err
		}
	}
	v.SetNumeric(to, sum)
	return nil
}

func (s *numericSum) keepLast() {
	s.groups[0] = s.groups[len(s.groups)-1]
	s.groups = s.groups[:1]
}

func (s *numericSum) reset() {
	clear(s.groups)
	s.groups = s.groups[:0]
}
