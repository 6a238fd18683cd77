// Package cube implements the type of PostgreSQL's extension cube: a box of up to 100 dimensions, given by two opposite
// corners.
//
// A datum holds PostgreSQL's binary form in Datum.S. Decode returns its corners, and Cube.Low and Cube.High its extent
// in each dimension. Most operations treat the dimensions that a cube lacks as the coordinate 0. Cubes are immutable
// and safe for concurrent use. Errors are *pgerror.Error.
package cube

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// MaxDimensions is the largest number of dimensions.
const MaxDimensions = 100

// Cube has two opposite corners with the same number of coordinates, in the order in which they were given.
type Cube struct {
	First, Second []float64
	// point is set if the cube was given as one corner, which may have a coordinate that is NaN.
	point bool
}

// Point returns the cube whose corners coincide.
func Point(corner []float64) Cube { return Cube{corner, corner, true} }

// Dimensions returns the number of dimensions.
func (c Cube) Dimensions() int { return len(c.First) }

// IsPoint reports whether the corners coincide.
func (c Cube) IsPoint() bool { return c.point || slices.Equal(c.First, c.Second) }

// Low returns the smaller coordinate in a dimension, counted from 0. It is 0 if the cube lacks the dimension.
func (c Cube) Low(dimension int) float64 {
	if dimension < 0 || dimension >= len(c.First) {
		return 0
	}
	return smaller(c.First[dimension], c.Second[dimension])
}

// High is like Low for the greater coordinate.
func (c Cube) High(dimension int) float64 {
	if dimension < 0 || dimension >= len(c.First) {
		return 0
	}
	return greater(c.First[dimension], c.Second[dimension])
}

// smaller and greater return b unless the comparison holds, so that they treat NaN and -0 as PostgreSQL does.
func smaller(a, b float64) float64 {
	if a < b {
		return a
	}
	return b
}

func greater(a, b float64) float64 {
	if a > b {
		return a
	}
	return b
}

// build returns the cube whose coordinates in each dimension a function computes.
func build(dimensions int, extent func(dimension int) (first, second float64)) Cube {
	both := make([]float64, 2*dimensions)
	c := Cube{First: both[:dimensions:dimensions], Second: both[dimensions:]}
	for i := range dimensions {
		c.First[i], c.Second[i] = extent(i)
	}
	return c
}

func commonDimensions(a, b Cube) int { return max(len(a.First), len(b.First)) }

// Union returns the smallest cube that contains two cubes.
func Union(a, b Cube) Cube {
	return build(commonDimensions(a, b), func(i int) (float64, float64) {
		return smaller(a.Low(i), b.Low(i)), greater(a.High(i), b.High(i))
	})
}

// Intersection returns the common part of two cubes. In a dimension in which they do not overlap, it spans the gap.
func Intersection(a, b Cube) Cube {
	return build(commonDimensions(a, b), func(i int) (float64, float64) {
		return greater(a.Low(i), b.Low(i)), smaller(a.High(i), b.High(i))
	})
}

// Overlaps reports whether two cubes have a common point.
func Overlaps(a, b Cube) bool {
	for i := range commonDimensions(a, b) {
		if a.Low(i) > b.High(i) || a.High(i) < b.Low(i) {
			return false
		}
	}
	return true
}

// Contains reports whether c contains other. As in PostgreSQL, it ignores the dimensions that only c has.
func (c Cube) Contains(other Cube) bool {
	for i := range other.First {
		if c.Low(i) > other.Low(i) || c.High(i) < other.High(i) {
			return false
		}
	}
	return true
}

// Volume returns the product of the lengths of the edges.
func (c Cube) Volume() float64 {
	if c.IsPoint() {
		return 0
	}
	volume := 1.0
	for i := range c.First {
		volume *= math.Abs(c.Second[i] - c.First[i])
	}
	return volume
}

// gap returns the distance between two cubes in one dimension.
func gap(a, b Cube, i int) float64 {
	switch {
	case a.High(i) <= b.Low(i):
		return b.Low(i) - a.High(i)
	case a.Low(i) > b.High(i):
		return a.Low(i) - b.High(i)
	}
	return 0
}

// Distance returns the Euclidean distance between the nearest points of two cubes.
func Distance(a, b Cube) (sum float64) {
	for i := range commonDimensions(a, b) {
		sum += float64(gap(a, b, i) * gap(a, b, i)) // The conversion prevents a fused multiply-add.
	}
	return math.Sqrt(sum)
}

// TaxicabDistance is like Distance for the L1 metric.
func TaxicabDistance(a, b Cube) (sum float64) {
	for i := range commonDimensions(a, b) {
		sum += gap(a, b, i)
	}
	return sum
}

// ChebyshevDistance is like Distance for the L∞ metric.
func ChebyshevDistance(a, b Cube) (largest float64) {
	for i := range commonDimensions(a, b) {
		largest = greater(gap(a, b, i), largest)
	}
	return largest
}

// Enlarge moves each face outward by a radius, but not inward past the center. A positive radius also extends the cube
// to the given number of dimensions.
func (c Cube) Enlarge(radius float64, dimensions int) Cube {
	if !(radius > 0) {
		dimensions = 0
	}
	return build(max(min(dimensions, MaxDimensions), len(c.First)), func(i int) (float64, float64) {
		low, high := c.Low(i)-radius, c.High(i)+radius
		if low > high {
			return (low + high) / 2, (low + high) / 2
		}
		return low, high
	})
}

const pointFlag = 1 << 31

// Encode returns the binary form: the number of dimensions with a flag for a point, and the one or two corners.
func (c Cube) Encode() string {
	header, corners := uint32(len(c.First)), [][]float64{c.First, c.Second}
	if c.IsPoint() {
		header, corners = header|pointFlag, corners[:1]
	}
	b := binary.BigEndian.AppendUint32(make([]byte, 0, 128), header)
	for _, corner := range corners {
		for _, x := range corner {
			b = binary.BigEndian.AppendUint64(b, math.Float64bits(x))
		}
	}
	return string(b)
}

// Decode returns the cube of a datum.
func Decode(encoded string) Cube {
	c, _ := Receive(encoded)
	return c
}

// Receive checks a binary form that a client has sent.
func Receive(encoded string) (Cube, error) {
	malformed := func() (Cube, error) {
		return Cube{}, pgerror.New(pgerror.InvalidBinaryRepresentation, "incorrect binary data format")
	}
	if len(encoded) < 4 {
		return malformed()
	}
	header := binary.BigEndian.Uint32([]byte(encoded[:4]))
	dimensions, corners := int(header&^pointFlag), 2-int(header>>31)
	if dimensions > MaxDimensions {
		return Cube{}, TooManyDimensions("cube dimension is too large")
	}
	if len(encoded) != 4+8*corners*dimensions {
		return malformed()
	}
	coordinates := make([]float64, corners*dimensions)
	for i := range coordinates {
		coordinates[i] = math.Float64frombits(binary.BigEndian.Uint64([]byte(encoded[4+8*i:][:8])))
	}
	return Cube{coordinates[:dimensions:dimensions], coordinates[len(coordinates)-dimensions:], corners == 1}, nil
}

// TooManyDimensions returns error 54000 with a message.
func TooManyDimensions(message string) *pgerror.Error {
	return pgerror.New(pgerror.ProgramLimitExceeded, message).
		WithDetail("A cube cannot have more than %d dimensions.", MaxDimensions)
}

// SortKey returns a key whose bytewise order is that of cubes: by the low coordinates, then by the high ones, and then
// by the number of dimensions.
//
// Missing coordinates count as 0, so the key lists only those that are not 0, each with its sign and its dimension. A
// negative coordinate in an earlier dimension makes a cube smaller, and a positive one makes it greater.
func SortKey(encoded string) string {
	const negative, end, positive = 1, 2, 3
	c := Decode(encoded)
	key := make([]byte, 0, 128)
	for _, bound := range [...]func(a, b float64) float64{smaller, greater} {
		for i := range c.First {
			switch x := bound(c.First[i], c.Second[i]); {
			case x < 0:
				key = binary.BigEndian.AppendUint64(append(key, negative, byte(i)), ^math.Float64bits(x))
			case x > 0:
				key = binary.BigEndian.AppendUint64(append(key, positive, ^byte(i)), math.Float64bits(x))
			case x != 0:
				key = binary.BigEndian.AppendUint64(append(key, positive, ^byte(i)), math.MaxUint64) // NaN
			}
		}
		key = append(key, end)
	}
	return string(append(key, byte(len(c.First))))
}
