package pgvector

import (
	"encoding/binary"
	"math"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// A vector index divides the vectors into partitions around centroids, which k-means has chosen from a sample of the
// table (index_training.go). The term of a vector is the number of its nearest centroid, unless it is an outlier. An
// index that has no centroids yet has no entries. The value of an entry lets a search rank it without reading its row:
//
//	vector, halfvec   the error of quantization as a float32, and the quantized difference from the centroid
//	sparsevec, bit    the whole value
//
// All nodes must compute the same entry for a row. The code that does so therefore converts each product explicitly,
// which keeps the compiler from fusing it with an addition on some processors.

// outliers is the number of the partition for the vectors that lie beyond the radius of their nearest centroid. The
// centroids say little about where such a vector's neighbors are, so every search reads it. Its centroid is the mean.
const outliers = -1

// rounding is an allowance for the relative error of a sum in single precision.
const rounding = 4e-6

// quantized is a vector in compact form: a scale as a float32, followed by one signed byte per dimension.
type quantized []byte

func appendQuantized(b []byte, p []float32) []byte {
	scale := largestMagnitude(p) / math.MaxInt8
	b = binary.BigEndian.AppendUint32(b, math.Float32bits(scale))
	for _, c := range p {
		b = append(b, byte(roundQuotient(c, scale, math.MaxInt8)))
	}
	return b
}

func largestMagnitude(p []float32) (largest float32) {
	for _, c := range p {
		largest = max(largest, c, -c)
	}
	return largest
}

// roundQuotient returns the integer nearest to c / scale, or 0 if that is undefined or exceeds limit.
func roundQuotient(c, scale float32, limit float64) int32 {
	if n := math.Round(float64(c) / float64(scale)); math.Abs(n) <= limit {
		return int32(n)
	}
	return 0
}

func (q quantized) scale() float32 { return math.Float32frombits(binary.BigEndian.Uint32(q)) }

func (q quantized) digits() []byte { return q[4:] }

func (q quantized) subtractFrom(p []float32) {
	scale := q.scale()
	for d, digit := range q.digits() {
		p[d] -= float32(scale * signed[digit])
	}
}

// vectorIndex assigns vectors to the partitions of one index.
type vectorIndex struct {
	metric
	descriptor *catalog.Index
	centroids  *catalog.Centroids // nil if the index has not been trained
	// squares holds the squared length of each centroid, relative to the mean. It is computed on first use.
	squares []float64
}

// method implements access.VectorMethod for the method that it names. Both methods build the same index.
type method string

func (method) Open(c *access.Class, ix *catalog.Index) access.VectorIndex {
	return &vectorIndex{metric: metricOf(c), descriptor: ix, centroids: ix.Centroids}
}

func (x *vectorIndex) dimensions() int { return len(x.centroids.Mean) }

func (x *vectorIndex) partitions() int { return len(x.centroids.Offsets) / (4 + x.dimensions()) }

// offset returns the difference between centroid i and the mean.
func (x *vectorIndex) offset(i int) quantized {
	size := 4 + x.dimensions()
	return x.centroids.Offsets[i*size : (i+1)*size]
}

// residual returns the difference between p and centroid i.
func (x *vectorIndex) residual(p []float32, i int) []float32 {
	r := make([]float32, len(p))
	for d := range r {
		r[d] = p[d] - x.centroids.Mean[d]
	}
	if i != outliers {
		x.offset(i).subtractFrom(r)
	}
	return r
}

// products calls visit with the inner product of p and each centroid's offset. It multiplies integers, for speed.
func (x *vectorIndex) products(p []float32, visit func(i int, product float64)) {
	scale, digits := largestMagnitude(p)/math.MaxInt16, make([]int32, len(p))
	for d, c := range p {
		digits[d] = roundQuotient(c, scale, math.MaxInt16)
	}
	for i := range x.partitions() {
		offset := x.offset(i)
		scales := float64(float64(scale) * float64(offset.scale()))
		visit(i, float64(float64(integerProduct(digits, offset.digits()))*scales))
	}
}

func integerProduct(a []int32, b []byte) (sum int64) {
	for ; len(a) >= 4 && len(b) >= 4; a, b = a[4:], b[4:] {
		sum += int64(a[0]*int32(int8(b[0])) + a[1]*int32(int8(b[1])) + a[2]*int32(int8(b[2])) + a[3]*int32(int8(b[3])))
	}
	for i := range a {
		sum += int64(a[i] * int32(int8(b[i])))
	}
	return sum
}

// squaredDistances calls visit with the squared Euclidean distance from p to each centroid.
func (x *vectorIndex) squaredDistances(p []float32, visit func(i int, distance float64)) {
	for i := len(x.squares); i < x.partitions(); i++ {
		sum, scale := 0, float64(x.offset(i).scale())
		for _, digit := range x.offset(i).digits() {
			sum += int(int8(digit)) * int(int8(digit))
		}
		x.squares = append(x.squares, float64(float64(sum)*float64(scale*scale)))
	}
	centered, square := make([]float32, len(p)), 0.0
	for d := range p {
		centered[d] = p[d] - x.centroids.Mean[d]
		square += float64(float64(centered[d]) * float64(centered[d]))
	}
	x.products(centered, func(i int, product float64) { visit(i, square+x.squares[i]-float64(2*product)) })
}

// nearestCentroid also returns the squared distance.
func (x *vectorIndex) nearestCentroid(p []float32) (nearest int, least float64) {
	least = math.Inf(1)
	x.squaredDistances(p, func(i int, distance float64) {
		if distance < least {
			nearest, least = i, distance
		}
	})
	return nearest, least
}

func (x *vectorIndex) partitionOf(p []float32) int {
	i, distance := x.nearestCentroid(p)
	if distance > x.centroids.SquaredRadii[i] {
		return outliers
	}
	return i
}

func partitionTerm(i int) string { return string([]byte{byte(i>>8) + 1, byte(i)}) }

// indexedPoint is like point, but returns nil for any value that has no entry.
func (x *vectorIndex) indexedPoint(v types.Datum) []float32 {
	if x.centroids == nil || x.dimensionsOf(v) != x.centroids.Dimensions {
		return nil
	}
	return x.point(v)
}

func (x *vectorIndex) Entry(buffer []byte, v types.Datum) (term string, value []byte, err error) {
	if x.isSparse() && Sparse.Elements(v.S) > maxIndexedElements {
		return "", nil, pgerror.Newf(pgerror.ProgramLimitExceeded,
			"sparsevec cannot have more than %d non-zero elements for hnsw index", maxIndexedElements)
	}
	p := x.indexedPoint(v)
	if p == nil {
		return "", nil, nil
	}
	partition := x.partitionOf(p)
	switch {
	case x.isBinary():
		value = AppendBits(buffer[:0], v.S)
	case x.isSparse():
		value = append(buffer[:0], v.S...)
	default:
		value = x.denseValue(buffer, p, partition)
	}
	return partitionTerm(partition), value, nil
}

// denseValue returns the value of the entry for p in a partition. It overwrites buffer.
func (x *vectorIndex) denseValue(buffer []byte, p []float32, partition int) []byte {
	r := x.residual(p, partition)
	value := appendQuantized(append(buffer[:0], 0, 0, 0, 0), r)
	quantized(value[4:]).subtractFrom(r)
	deviation := x.length(r) + float64(rounding*(x.length(p)+x.length(x.centroids.Mean)))
	binary.BigEndian.PutUint32(value, math.Float32bits(float32(deviation)))
	return value
}

// length returns the norm that bounds how much a change by p can alter a distance.
func (x *vectorIndex) length(p []float32) (sum float64) {
	if x.measure != Taxicab {
		return Dense(p).Norm()
	}
	for _, c := range p {
		sum += math.Abs(float64(c))
	}
	return sum
}
