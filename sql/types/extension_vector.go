package types

import (
	"encoding/binary"
	"math"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// maxDimensions is the maximum number of dimensions of a vector.
const maxDimensions = 16000

// VectorValue is a value of pgvector's vector type. A datum holds it in pgvector's binary form.
type VectorValue []float32

// NewVectorValue returns a vector datum. It returns 22000 for an empty vector or an element that is not finite, and
// 54000 for too many dimensions.
func NewVectorValue(v VectorValue) (Datum, error) {
	if err := checkDimensions(len(v)); err != nil {
		return DNull, err
	}
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 4+4*len(v)), uint32(len(v))<<16)
	for _, x := range v {
		switch {
		case x != x:
			return DNull, pgerror.New(pgerror.DataException, "NaN not allowed in vector")
		case math.IsInf(float64(x), 0):
			return DNull, pgerror.New(pgerror.DataException, "infinite value not allowed in vector")
		}
		b = binary.BigEndian.AppendUint32(b, math.Float32bits(x))
	}
	return String(string(b)), nil
}

func checkDimensions(n int) error {
	switch {
	case n < 1:
		return pgerror.New(pgerror.DataException, "vector must have at least 1 dimension")
	case n > maxDimensions:
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "vector cannot have more than %d dimensions", maxDimensions)
	}
	return nil
}

// dimension returns element i of an encoded vector.
func dimension(s string, i int) float32 {
	return math.Float32frombits(uint32(s[4*i+4])<<24 | uint32(s[4*i+5])<<16 | uint32(s[4*i+6])<<8 | uint32(s[4*i+7]))
}

func dimensions(s string) int { return len(s)/4 - 1 }

// Vector returns the value of a vector datum that is not NULL.
func (d Datum) Vector() VectorValue {
	v := make(VectorValue, dimensions(d.S))
	for i := range v {
		v[i] = dimension(d.S, i)
	}
	return v
}

func parseVectorValue(text string) (Datum, error) {
	bad := func(detail string) (Datum, error) {
		e := invalidInput(VectorType, text)
		e.Detail = detail
		return DNull, e
	}
	s, ok := strings.CutPrefix(trimSpace(text), "[")
	if !ok {
		return bad("Vector contents must start with \"[\".")
	}
	s, rest, ok := strings.Cut(s, "]")
	switch {
	case !ok:
		return bad("")
	case trimSpace(s) == "":
		return DNull, checkDimensions(0)
	case rest != "":
		return bad("Junk after closing right brace.")
	}
	var v VectorValue
	for part := range strings.SplitSeq(s, ",") {
		part = trimSpace(part)
		x, err := parseFloat(Float4, part)
		if pgerror.Code(err) == pgerror.NumericValueOutOfRange {
			tiny, _ := strconv.ParseFloat(part, 64)
			if math.Abs(tiny) > 1 {
				return DNull, pgerror.Newf(pgerror.NumericValueOutOfRange,
					"\"%s\" is out of range for type vector", part)
			}
			x, err = Float(math.Copysign(0, tiny)), nil
		}
		if err != nil {
			return bad("")
		}
		if v = append(v, float32(x.Float())); len(v) > maxDimensions {
			return DNull, checkDimensions(len(v))
		}
	}
	return NewVectorValue(v)
}

func appendVectorValue(b []byte, s string) []byte {
	b = append(b, '[')
	for i := range dimensions(s) {
		if i > 0 {
			b = append(b, ',')
		}
		b = appendFloat(b, nil, float64(dimension(s, i)), 32)
	}
	return append(b, ']')
}

func parseVectorBinary(b []byte) (Datum, error) {
	if len(b) < 4 || len(b) < 4+4*int(binary.BigEndian.Uint16(b)) {
		return DNull, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	if unused := binary.BigEndian.Uint16(b[2:]); unused != 0 {
		return DNull, pgerror.Newf(pgerror.DataException, "expected unused to be 0, not %d", unused)
	}
	if len(b) > 4+4*int(binary.BigEndian.Uint16(b)) {
		return DNull, wrongLength(VectorType)
	}
	return NewVectorValue(String(string(b)).Vector())
}

// vectorSortKey returns a key that orders vectors element by element, and then by length.
func vectorSortKey(s string) string {
	b := make([]byte, 0, len(s))
	for i := range dimensions(s) {
		bits := math.Float32bits(dimension(s, i) + 0) // Adding zero turns -0 into 0.
		if bits>>31 != 0 {
			bits = ^bits
		} else {
			bits |= 1 << 31
		}
		b = binary.BigEndian.AppendUint32(b, bits)
	}
	return string(b)
}

// vectorCoercion checks the dimensions of vector(n).
func vectorCoercion(n int32) func(*Context, Datum) (Datum, error) {
	return func(_ *Context, d Datum) (Datum, error) {
		if got := dimensions(d.S); got != int(n) {
			return DNull, pgerror.Newf(pgerror.DataException, "expected %d dimensions, not %d", n, got)
		}
		return d, nil
	}
}

// vectorPair defines a function of two vectors that must have the same number of dimensions.
func vectorPair(name string, f func(a, b string, n int) (Datum, error)) {
	define(name, func(_ *Context, a []Datum) (Datum, error) {
		n, m := dimensions(a[0].S), dimensions(a[1].S)
		if n != m {
			return DNull, pgerror.Newf(pgerror.DataException, "different vector dimensions %d and %d", n, m)
		}
		return f(a[0].S, a[1].S, n)
	})
}

func innerProduct(a, b string, n int) float32 {
	sum := float32(0)
	for i := range n {
		sum += dimension(a, i) * dimension(b, i)
	}
	return sum
}

func squaredDistance(a, b string, n int) float32 {
	sum := float32(0)
	for i := range n {
		difference := dimension(a, i) - dimension(b, i)
		sum += difference * difference
	}
	return sum
}

func defineVectorDistances() {
	for name, distance := range map[string]func(a, b string, n int) float64{
		"l2_distance": func(a, b string, n int) float64 {
			return math.Sqrt(float64(squaredDistance(a, b, n)))
		},
		"vector_l2_squared_distance":    func(a, b string, n int) float64 { return float64(squaredDistance(a, b, n)) },
		"inner_product":                 func(a, b string, n int) float64 { return float64(innerProduct(a, b, n)) },
		"vector_negative_inner_product": func(a, b string, n int) float64 { return float64(-innerProduct(a, b, n)) },
		"vector_spherical_distance": func(a, b string, n int) float64 {
			return math.Acos(max(-1, min(1, float64(innerProduct(a, b, n))))) / math.Pi
		},
		"cosine_distance": func(a, b string, n int) float64 {
			lengths := math.Sqrt(float64(innerProduct(a, a, n)) * float64(innerProduct(b, b, n)))
			return 1 - max(-1, min(1, float64(innerProduct(a, b, n))/lengths))
		},
		"l1_distance": func(a, b string, n int) float64 {
			sum := float32(0)
			for i := range n {
				sum += float32(math.Abs(float64(dimension(a, i) - dimension(b, i))))
			}
			return float64(sum)
		},
	} {
		vectorPair(name, func(a, b string, n int) (Datum, error) { return Float(distance(a, b, n)), nil })
	}
}

// defineVectors implements pgvector's functions and operators.
func defineVectors() {
	defineVectorDistances()
	defineComparison("vector_*", func(_ *Context, a, b Datum) int { return Compare(VectorType, a, b) })
	define("vector_cmp", func(_ *Context, a []Datum) (Datum, error) {
		return Int(int64(Compare(VectorType, a[0], a[1]))), nil
	})
	for name, f := range map[string]func(a, b float32) float32{
		"vector_add": func(a, b float32) float32 { return a + b },
		"vector_sub": func(a, b float32) float32 { return a - b },
		"vector_mul": func(a, b float32) float32 { return a * b },
	} {
		vectorPair(name, func(a, b string, n int) (Datum, error) {
			v := make(VectorValue, n)
			for i := range v {
				x, y := dimension(a, i), dimension(b, i)
				if v[i] = f(x, y); math.IsInf(float64(v[i]), 0) {
					return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: overflow")
				} else if name == "vector_mul" && v[i] == 0 && x != 0 && y != 0 {
					return DNull, pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: underflow")
				}
			}
			return NewVectorValue(v)
		})
	}
	define("vector_concat", func(_ *Context, a []Datum) (Datum, error) {
		return NewVectorValue(append(a[0].Vector(), a[1].Vector()...))
	})
	define("vector_dims", func(_ *Context, a []Datum) (Datum, error) { return Int(int64(dimensions(a[0].S))), nil })
	define("vector_norm", func(_ *Context, a []Datum) (Datum, error) { return Float(vectorNorm(a[0].Vector())), nil })
	define("l2_normalize", func(_ *Context, a []Datum) (Datum, error) {
		v := a[0].Vector()
		if norm := vectorNorm(v); norm > 0 {
			for i := range v {
				v[i] = float32(float64(v[i]) / norm)
			}
		}
		return NewVectorValue(v)
	})
	define("binary_quantize", func(_ *Context, a []Datum) (Datum, error) {
		var bits strings.Builder
		for _, x := range a[0].Vector() {
			bits.WriteByte(byte('0' + bit(x > 0)))
		}
		return parseBits(bits.String())
	})
	define("subvector", func(_ *Context, a []Datum) (Datum, error) {
		v := a[0].Vector()
		start, end := max(a[1].I, 1), min(a[1].I+a[2].I, int64(len(v))+1)
		if a[2].I < 1 || start >= end {
			return DNull, checkDimensions(0)
		}
		return NewVectorValue(v[start-1 : end-1])
	})
	defineBind("array_to_vector", func(args []*T, _ *T) EvalFunc {
		toFloat, _ := FindCast(args[0].Elem, Float4, ExplicitCast)
		return func(ctx *Context, a []Datum) (Datum, error) { return arrayToVector(ctx, a[0].Array(), toFloat) }
	})
	define("vector_to_float4", func(_ *Context, a []Datum) (Datum, error) {
		var elements []Datum
		for _, x := range a[0].Vector() {
			elements = append(elements, Float(float64(x)))
		}
		return ArrayOf(NewArray(Float4, elements)), nil
	})
}

func vectorNorm(v VectorValue) float64 {
	sum := 0.0
	for _, x := range v {
		sum += float64(x) * float64(x)
	}
	return math.Sqrt(sum)
}

func arrayToVector(ctx *Context, a *Array, toFloat *BoundCast) (Datum, error) {
	if len(a.Dims) > 1 {
		return DNull, pgerror.New(pgerror.DataException, "array must be 1-D")
	}
	var v VectorValue
	for _, e := range a.Elems {
		if e.Null {
			return DNull, pgerror.New(pgerror.NullValueNotAllowed, "array must not contain nulls")
		}
		// Elements of other types are cast to float4. A float8 is narrowed directly, because the cast would raise its
		// own range errors. This way a value that is too large becomes infinity, which NewVectorValue rejects, and one
		// that is too small becomes 0.
		if a.Elem.OID != Float8OID {
			var err error
			if e, err = toFloat.Eval(ctx, e); err != nil {
				return DNull, err
			}
		}
		v = append(v, float32(e.Float()))
	}
	return NewVectorValue(v)
}
