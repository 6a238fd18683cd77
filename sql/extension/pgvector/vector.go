// Package pgvector implements the types vector, halfvec and sparsevec of pgvector 0.8, and its distances.
//
// An encoded vector is a string in the binary form of PostgreSQL's protocol, with big-endian numbers:
//
//	vector, halfvec   dimensions (2 bytes), zero (2), each element (4 or 2)
//	sparsevec         dimensions (4), number of elements (4), zero (4), each index (4), each element (4)
//
// Functions that take encoded vectors rely on the checks of Encode. All functions are safe for concurrent use.
package pgvector

import (
	"encoding/binary"
	"math"
	"strconv"

	"github.com/x448/float16"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Kind is one of the three types.
type Kind uint8

// The kinds are vector, halfvec and sparsevec.
const (
	Single Kind = iota
	Half
	Sparse
)

// String returns the name of the type.
func (k Kind) String() string { return [...]string{"vector", "halfvec", "sparsevec"}[k] }

// maxElements is the largest number of elements that a vector stores.
const maxElements = 16000

// The sizes in bytes of the headers of encoded vectors.
const denseHeader, sparseHeader = 4, 12

// Vector is a decoded vector of any kind.
type Vector struct {
	Dimensions int
	// Indices is nil if Values has every element. Otherwise it has the ascending positions of Values, from 0.
	Indices []int
	Values  []float32
}

// Dense returns the vector that has the given elements.
func Dense(values []float32) Vector { return Vector{Dimensions: len(values), Values: values} }

// Index returns the position of Values[i] in the vector.
func (v Vector) Index(i int) int {
	if v.Indices == nil {
		return i
	}
	return v.Indices[i]
}

// Norm returns the Euclidean length. The result is the same on all processors.
func (v Vector) Norm() float64 {
	sum := 0.0
	for _, x := range v.Values {
		sum += float64(float64(x) * float64(x))
	}
	return math.Sqrt(sum)
}

// Normalize scales Values in place to the length 1. It reports false for a zero vector, which it leaves unchanged.
func (v Vector) Normalize() bool {
	norm := v.Norm()
	for i := 0; norm > 0 && i < len(v.Values); i++ {
		v.Values[i] = float32(float64(v.Values[i]) / norm)
	}
	return norm > 0
}

// MaxDimensions returns the largest number of dimensions.
func (k Kind) MaxDimensions() int {
	if k == Sparse {
		return 1_000_000_000
	}
	return maxElements
}

// CheckDimensions returns 22000 if n is too few dimensions, and 54000 if it is too many.
func (k Kind) CheckDimensions(n int) error {
	switch {
	case n < 1:
		return pgerror.Newf(pgerror.DataException, "%s must have at least 1 dimension", k)
	case n > k.MaxDimensions():
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "%s cannot have more than %d dimensions", k,
			k.MaxDimensions())
	}
	return nil
}

// ExpectDimensions returns 22000 unless got is the number of dimensions that is wanted. -1 stands for any number.
func ExpectDimensions(want, got int) error {
	if want != -1 && want != got {
		return pgerror.Newf(pgerror.DataException, "expected %d dimensions, not %d", want, got)
	}
	return nil
}

// Round returns the nearest number that an element can hold, which may be infinite.
func (k Kind) Round(x float32) float32 {
	if k == Half {
		return float16.Fromfloat32(x).Float32()
	}
	return x
}

func isInfinite(x float32) bool { return math.IsInf(float64(x), 0) }

func (k Kind) outOfRange(number string) error {
	return pgerror.Newf(pgerror.NumericValueOutOfRange, "\"%s\" is out of range for type %s", number, k)
}

func (k Kind) checkElement(x float32) error {
	switch {
	case x != x:
		return pgerror.Newf(pgerror.DataException, "NaN not allowed in %s", k)
	case isInfinite(x):
		return pgerror.Newf(pgerror.DataException, "infinite value not allowed in %s", k)
	case isInfinite(k.Round(x)):
		return k.outOfRange(strconv.FormatFloat(float64(x), 'g', -1, 32))
	}
	return nil
}

// Encode converts a vector to this kind. It returns 22000 for an empty vector, a wrong index or an element that is not
// finite, 22003 for an element that is too large, and 54000 for too many dimensions or elements.
func (k Kind) Encode(v Vector) (string, error) {
	err := k.CheckDimensions(v.Dimensions)
	for i := 0; i < len(v.Values) && err == nil; i++ {
		err = k.checkElement(v.Values[i])
	}
	if err != nil {
		return "", err
	}
	if k == Sparse {
		return encodeSparse(v)
	}
	b := make([]byte, k.size(v.Dimensions))
	binary.BigEndian.PutUint16(b, uint16(v.Dimensions))
	for i, x := range v.Values {
		if k == Half {
			binary.BigEndian.PutUint16(b[denseHeader+2*v.Index(i):], float16.Fromfloat32(x).Bits())
		} else {
			binary.BigEndian.PutUint32(b[denseHeader+4*v.Index(i):], math.Float32bits(x))
		}
	}
	return string(b), nil
}

func tooManyElements() error {
	return pgerror.Newf(pgerror.ProgramLimitExceeded, "sparsevec cannot have more than %d non-zero elements",
		maxElements)
}

func encodeSparse(v Vector) (string, error) {
	b, values := make([]byte, sparseHeader), []byte(nil)
	for i, x := range v.Values {
		switch index := v.Index(i); {
		case index < 0 || index >= v.Dimensions:
			return "", pgerror.New(pgerror.DataException, "sparsevec index out of bounds")
		case i > 0 && index < v.Index(i-1):
			return "", pgerror.New(pgerror.DataException, "sparsevec indices must be in ascending order")
		case i > 0 && index == v.Index(i-1):
			return "", pgerror.New(pgerror.DataException, "sparsevec indices must not contain duplicates")
		case x == 0:
		case len(values) == 4*maxElements:
			return "", tooManyElements()
		default:
			b = binary.BigEndian.AppendUint32(b, uint32(index))
			values = binary.BigEndian.AppendUint32(values, math.Float32bits(x))
		}
	}
	binary.BigEndian.PutUint32(b, uint32(v.Dimensions))
	binary.BigEndian.PutUint32(b[4:], uint32(len(values)/4))
	return string(b) + string(values), nil
}

// size returns the length in bytes of an encoded vector that stores n elements.
func (k Kind) size(n int) int {
	return [...]int{denseHeader + 4*n, denseHeader + 2*n, sparseHeader + 8*n}[k]
}

func uint16At(s string, at int) uint16 { return uint16(s[at])<<8 | uint16(s[at+1]) }

func uint32At(s string, at int) uint32 {
	s = s[at : at+4]
	return uint32(s[0])<<24 | uint32(s[1])<<16 | uint32(s[2])<<8 | uint32(s[3])
}

// Dimensions returns the number of dimensions of an encoded vector.
func (k Kind) Dimensions(s string) int {
	if k == Sparse {
		return int(int32(uint32At(s, 0)))
	}
	return int(uint16At(s, 0))
}

// Elements returns the number of elements that an encoded vector stores.
func (k Kind) Elements(s string) int {
	if k == Sparse {
		return int(uint32At(s, 4))
	}
	return k.Dimensions(s)
}

// read fills values with the stored elements of an encoded vector, beginning with the one numbered first.
func (k Kind) read(values []float32, s string, first int) {
	start := denseHeader
	switch k {
	case Half:
		for i := range values {
			values[i] = float16.Frombits(uint16At(s, start+2*(first+i))).Float32()
		}
		return
	case Sparse:
		start = sparseHeader + 4*k.Elements(s)
	}
	for i := range values {
		values[i] = math.Float32frombits(uint32At(s, start+4*(first+i)))
	}
}

// sparseIndex returns the position of the stored element i of an encoded sparsevec, or math.MaxInt after the last.
func sparseIndex(s string, i int) int {
	if i >= int(uint32At(s, 4)) {
		return math.MaxInt
	}
	return int(uint32At(s, sparseHeader+4*i))
}

// Decode is the inverse of Encode.
func (k Kind) Decode(s string) Vector {
	v := Vector{Dimensions: k.Dimensions(s), Values: make([]float32, k.Elements(s))}
	k.read(v.Values, s, 0)
	if k == Sparse {
		v.Indices = make([]int, len(v.Values))
		for i := range v.Indices {
			v.Indices[i] = sparseIndex(s, i)
		}
	}
	return v
}

// CheckSize returns 08P01 if s is shorter than its header says, and 22P03 if it is longer.
func (k Kind) CheckSize(s string) error {
	switch {
	case len(s) < k.size(0) || len(s) < k.size(k.Elements(s)):
		return pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	case len(s) > k.size(k.Elements(s)):
		return pgerror.New(pgerror.InvalidBinaryRepresentation, "incorrect binary data format")
	}
	return nil
}

// Receive checks the binary form that a client has sent. Its errors are those of CheckSize and Encode.
func (k Kind) Receive(s string) (string, error) {
	if err := k.CheckSize(s); err != nil {
		return "", err
	}
	unused := uint32(uint16At(s, 2))
	if k == Sparse {
		unused = uint32At(s, 8)
	}
	if unused != 0 {
		return "", pgerror.Newf(pgerror.DataException, "expected unused to be 0, not %d", unused)
	}
	encoded, err := k.Encode(k.Decode(s))
	if err == nil && len(encoded) != len(s) {
		err = pgerror.New(pgerror.DataException, "binary representation of sparsevec cannot contain zero values")
	}
	return encoded, err
}

// SortKey returns a key that orders encoded vectors element by element, and then by their dimensions.
func (k Kind) SortKey(s string) string {
	v, b := k.Decode(s), make([]byte, 0, len(s))
	for i, x := range v.Values {
		// Of two sparse vectors, the one that first has a positive element is larger, and the one that first has a
		// negative element or ends is smaller.
		if k == Sparse && x > 0 {
			b = binary.BigEndian.AppendUint32(b, ^uint32(v.Indices[i]))
		} else if k == Sparse {
			b = binary.BigEndian.AppendUint32(b, uint32(v.Indices[i]))
		}
		bits := math.Float32bits(x) | 1<<31 // This is the same for 0 and -0.
		if x < 0 {
			bits = ^bits
		}
		b = binary.BigEndian.AppendUint32(b, bits)
	}
	if k == Sparse {
		b = binary.BigEndian.AppendUint32(b, uint32(v.Dimensions))
	}
	return string(b)
}
