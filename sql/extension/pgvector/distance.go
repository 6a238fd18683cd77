package pgvector

import (
	"math"
	"math/bits"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Measure is a function of two vectors.
type Measure uint8

// Hamming and Jaccard apply to bit strings, and the other measures to vectors.
const (
	Euclidean Measure = iota
	SquaredEuclidean
	InnerProduct
	NegativeInnerProduct
	Cosine
	Spherical
	Taxicab
	Hamming
	Jaccard
)

// SameDimensions returns 22000 unless two encoded vectors have the same number of dimensions.
func (k Kind) SameDimensions(a, b string) error {
	n, m := k.Dimensions(a), k.Dimensions(b)
	if n != m {
		return pgerror.Newf(pgerror.DataException, "different %s dimensions %d and %d", k, n, m)
	}
	return nil
}

// pairs reads the corresponding elements of two encoded vectors a block at a time, so that nothing is allocated.
type pairs struct {
	kind Kind
	a, b string
	i, j int // the numbers of the next stored elements of a and b
	x, y [64]float32
}

// next fills x and y, and returns the number of pairs. It skips the positions that neither vector stores.
func (p *pairs) next() (n int) {
	if p.kind != Sparse {
		n = min(len(p.x), p.kind.Dimensions(p.a)-p.i)
		p.kind.read(p.x[:n], p.a, p.i)
		p.kind.read(p.y[:n], p.b, p.i)
		p.i += n
		return n
	}
	for ; n < len(p.x); n++ {
		left, right := sparseIndex(p.a, p.i), sparseIndex(p.b, p.j)
		if min(left, right) == math.MaxInt {
			break
		}
		p.x[n], p.y[n] = 0, 0
		if left <= right {
			Sparse.read(p.x[n:n+1], p.a, p.i)
			p.i++
		}
		if right <= left {
			Sparse.read(p.y[n:n+1], p.b, p.j)
			p.j++
		}
	}
	return n
}

// Of returns the measure of two encoded vectors that have the same dimensions. Like pgvector, it adds in single
// precision. The cosine distance of a zero vector is NaN.
func (m Measure) Of(k Kind, a, b string) float64 {
	var sum, left, right float32
	p := pairs{kind: k, a: a, b: b}
	for n := p.next(); n > 0; n = p.next() {
		switch x, y := p.x[:n], p.y[:n]; m {
		case Euclidean, SquaredEuclidean:
			for i := range x {
				sum += (x[i] - y[i]) * (x[i] - y[i])
			}
		case Taxicab:
			for i := range x {
				sum += float32(math.Abs(float64(x[i] - y[i])))
			}
		default:
			for i := range x {
				sum, left, right = sum+x[i]*y[i], left+x[i]*x[i], right+y[i]*y[i]
			}
		}
	}
	switch m {
	case Euclidean:
		return math.Sqrt(float64(sum))
	case NegativeInnerProduct:
		return float64(-sum)
	case Spherical:
		return math.Acos(max(-1, min(1, float64(sum)))) / math.Pi
	case Cosine:
		return 1 - max(-1, min(1, float64(sum)/math.Sqrt(float64(left)*float64(right))))
	}
	return float64(sum)
}

// AppendBits packs a string of the characters 0 and 1 into bytes, and appends those.
func AppendBits(b []byte, digits string) []byte {
	for ; digits != ""; digits = digits[min(8, len(digits)):] {
		var packed byte
		for i := range min(8, len(digits)) {
			packed = packed<<1 | digits[i]&1
		}
		b = append(b, packed)
	}
	return b
}

// OfBits returns the Hamming or Jaccard distance of two results of AppendBits that have the same length.
func (m Measure) OfBits(a, b []byte) float64 {
	both, either := 0, 0
	for i := range a {
		both += bits.OnesCount8(a[i] & b[i])
		either += bits.OnesCount8(a[i] | b[i])
	}
	if m == Hamming {
		return float64(either - both)
	}
	return 1 - float64(both)/float64(max(either, 1))
}

// Combine applies the operator '+', '-' or '*' to the corresponding elements of two encoded vectors that are not
// sparse. It returns 22000 if their dimensions differ, and 22003 for an overflow or underflow.
func (k Kind) Combine(operator byte, a, b string) (string, error) {
	if err := k.SameDimensions(a, b); err != nil {
		return "", err
	}
	v := k.Decode(a)
	for i, y := range k.Decode(b).Values {
		x := v.Values[i]
		switch operator {
		case '+':
			v.Values[i] = k.Round(x + y)
		case '-':
			v.Values[i] = k.Round(x - y)
		default:
			v.Values[i] = k.Round(x * y)
		}
		switch {
		case isInfinite(v.Values[i]):
			return "", pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: overflow")
		case operator == '*' && v.Values[i] == 0 && x != 0 && y != 0:
			return "", pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: underflow")
		}
	}
	return k.Encode(v)
}
