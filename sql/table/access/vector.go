package access

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// A vector index divides the vectors into partitions around centroids, which k-means has chosen from a sample of the
// table (vector_training.go). The term of a vector is the number of its nearest centroid. The value of its entry is its
// difference from that centroid, quantized to one byte per dimension, so a search ranks the vectors of a partition by
// reading one span. An index that has no centroids yet has no entries.
//
// All nodes must compute the same entry for a row. The code that does so therefore converts each product explicitly,
// which keeps the compiler from fusing it with an addition on some processors.

// MaxIndexedDimensions is the largest dimension of an indexed vector, as in pgvector.
const MaxIndexedDimensions = 2000

// metric is the distance that an operator class orders by.
type metric struct {
	operator string
	// normalized is set if only the direction of a vector matters. It is then scaled to length 1, after which the
	// Euclidean distance gives the same order.
	normalized bool
}

var metrics = map[string]metric{
	"vector_l2_ops": {operator: "<->"}, "vector_cosine_ops": {operator: "<=>", normalized: true},
	"vector_ip_ops": {operator: "<#>"}, "vector_l1_ops": {operator: "<+>"},
}

func metricOf(c *Class) metric { return metrics[c.Name] }

// point returns the coordinates under which a vector is indexed. It returns nil for a vector that has no direction.
func (m metric) point(v types.Datum) []float32 {
	p := v.Vector()
	if !m.normalized {
		return p
	}
	sum := 0.0
	for _, c := range p {
		sum += float64(float64(c) * float64(c))
	}
	if sum == 0 {
		return nil
	}
	length := math.Sqrt(sum)
	for i := range p {
		p[i] = float32(float64(p[i]) / length)
	}
	return p
}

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

// vectorIndex assigns vectors to the partitions of one index.
type vectorIndex struct {
	metric
	centroids *catalog.Centroids // nil if the index has not been trained
	// squares holds the squared length of each centroid, relative to the mean. It is computed on first use.
	squares []float64
}

func newVectorIndex(c *Class, centroids *catalog.Centroids) *vectorIndex {
	return &vectorIndex{metric: metricOf(c), centroids: centroids}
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
	offset, r := x.offset(i), make([]float32, len(p))
	scale := offset.scale()
	for d, digit := range offset.digits() {
		r[d] = float32(p[d]-x.centroids.Mean[d]) - float32(scale*float32(int8(digit)))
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

func (x *vectorIndex) nearestCentroid(p []float32) (nearest int) {
	least := math.Inf(1)
	x.squaredDistances(p, func(i int, distance float64) {
		if distance < least {
			nearest, least = i, distance
		}
	})
	return nearest
}

func partitionTerm(i int) string { return string([]byte{byte(i>>8) + 1, byte(i)}) }

// vectorEntry visits the entry of the row x.row in a vector index, if it has one.
func (x *Index) vectorEntry(row []types.Datum, visit func(key, value []byte) error) error {
	v := x.valueOf(0, row)
	if v.Null || x.vector.centroids == nil {
		return nil
	}
	p := x.vector.point(v)
	if len(p) != x.vector.dimensions() {
		return nil
	}
	partition := x.vector.nearestCentroid(p)
	x.key = x.appendList(x.key[:0], 0)
	x.value = appendQuantized(x.value[:0], x.vector.residual(p, partition))
	return visit(x.entryKey(len(x.key), []byte(partitionTerm(partition))), x.value)
}

// Partition is a partition of a vector index, as seen from the vector that is searched for.
type Partition struct {
	// Span holds the partition's entries.
	Span
	index    *vectorIndex
	number   int
	distance float64
	target   []float32
	residual []float32 // the difference between target and the centroid, once Distance has been called
}

// Partitions returns the partitions of a vector index, with the most promising for a search for v first, and the number
// of them that the search should read at least. It returns none if the index cannot help.
func (x *Index) Partitions(ctx *types.Context, v types.Datum) (partitions []Partition, probes int, err error) {
	if x.err != nil || v.Null || x.vector.centroids == nil {
		return nil, 0, x.err
	}
	p := x.vector.point(v)
	if len(p) != x.vector.dimensions() {
		return nil, 0, nil
	}
	list := string(x.appendList(nil, 0))
	partitions = make([]Partition, x.vector.partitions())
	rank := func(i int, distance float64) {
		partitions[i] = Partition{
			Span: Span{start: partitionTerm(i), list: list}, index: x.vector, number: i, distance: distance, target: p,
		}
	}
	if x.vector.operator == "<#>" {
		x.vector.products(p, func(i int, product float64) { rank(i, -product) })
	} else {
		x.vector.squaredDistances(p, rank)
	}
	slices.SortFunc(partitions, func(a, b Partition) int { return cmp.Compare(a.distance, b.distance) })
	return partitions, x.vector.probes(ctx, partitions), nil
}

// probes returns the number of partitions that a search reads at first. As in SPANN (Chen et al., 2021), that includes
// the partitions that are almost as near as the nearest one, because a cluster of vectors may have been split among
// them. pgvector's settings can raise the number.
func (x *vectorIndex) probes(ctx *types.Context, sorted []Partition) int {
	const almost = 1.3 // a ratio of squared distances
	least := int(math.Sqrt(float64(len(sorted)))/2) + 1
	n := least
	for n < min(4*least, len(sorted)) && (x.operator == "<#>" || sorted[n].distance <= almost*sorted[0].distance) {
		n++
	}
	setting := func(name string) int {
		text, _ := ctx.Setting(name)
		value, _ := strconv.ParseInt(text, 10, 32) // A setting that is absent or malformed has no effect.
		return int(value)
	}
	const defaultSearchList = 40
	return min(max(n, n*setting("hnsw.ef_search")/defaultSearchList, setting("ivfflat.probes")), len(sorted))
}

// Distance estimates how far the vector in the value of one of the partition's entries is from the vector that is
// searched for. The result is only good for comparing with others of the same search.
func (p *Partition) Distance(value []byte) (float32, error) {
	if len(value) != 4+len(p.target) {
		return 0, pgerror.New(pgerror.DataCorrupted, "an entry of a vector index has the wrong size")
	}
	scale, digits := quantized(value).scale(), quantized(value).digits()
	if p.residual == nil {
		p.residual = p.index.residual(p.target, p.number)
	}
	var sum float32
	switch residual := p.residual[:len(digits)]; p.index.operator {
	case "<#>":
		for d, digit := range digits {
			sum += p.target[d] * float32(int8(digit))
		}
		return float32(p.distance) - scale*sum, nil
	case "<+>":
		for d, digit := range digits {
			difference := residual[d] - scale*float32(int8(digit))
			sum += max(difference, -difference)
		}
	default:
		for d, digit := range digits {
			difference := residual[d] - scale*float32(int8(digit))
			sum += difference * difference
		}
	}
	return sum, nil
}
