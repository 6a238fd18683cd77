package pgvector

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// search decides which partitions of a vector index one search reads, and interprets their entries. It is not
// safe for concurrent use.
//
// How well the order of the centroids predicts where the nearest rows are depends on the data, so the number of
// partitions is not fixed. If the last partition that had one of the nearest rows was the nth, the search reads about n
// more. It thus ends early on clustered data, and reads most of an index whose partitions mean little.
type search struct {
	index  *vectorIndex
	spanOf func(term string) *access.Span
	// target is the point that is searched for, and norm its length. value and bits are the encoded and packed forms
	// of a sparse vector and a bit string.
	target []float32
	norm   float64
	value  string
	bits   []byte
	// partitions begins with the outliers, followed by the most promising ones. The first read of them have been read.
	partitions []partition
	read       int
	// least is the smallest number of partitions to read, and effort scales the number of fruitless ones.
	least  int
	effort float64
	// best has the smallest upper bounds of the distances so far, in ascending order. Its length is fixed.
	best []float64
	// residual is the difference between target and the current centroid, and product is their inner product.
	residual []float32
	product  float64
}

type partition struct {
	number   int
	distance float64 // of the centroid
	// nearest is the smallest lower bound of the distances of its entries, or infinity if it has none.
	nearest float64
}

func (x *vectorIndex) Search(
	ctx *types.Context, v types.Datum, wanted int, spanOf func(term string) *access.Span,
) access.VectorSearch {
	const fewestWatched = 10 // Fewer rows would say too little about the partitions.
	p := x.indexedPoint(v)
	if p == nil {
		return nil
	}
	s := &search{
		index: x, spanOf: spanOf, target: p, norm: Dense(p).Norm(), value: v.S,
		best: slices.Repeat([]float64{math.Inf(1)}, max(wanted, fewestWatched)), effort: 1,
		partitions: append(make([]partition, 0, 1+x.partitions()), partition{number: outliers}),
	}
	if x.isBinary() {
		s.bits = AppendBits(nil, v.S)
	}
	add := func(i int, distance float64) {
		s.partitions = append(s.partitions, partition{number: i, distance: distance})
	}
	switch x.measure {
	case NegativeInnerProduct:
		x.products(p, func(i int, product float64) { add(i, -product) })
	case Taxicab:
		centered := x.residual(p, outliers)
		for i := range x.partitions() {
			add(i, x.offset(i).taxicabDistance(centered))
		}
	default:
		x.squaredDistances(p, add)
	}
	slices.SortFunc(s.partitions[1:], func(a, b partition) int { return cmp.Compare(a.distance, b.distance) })
	setting := func(name string, standard float64) float64 {
		text, _ := ctx.Setting(name)
		value, _ := strconv.ParseFloat(text, 64) // The setting has been validated.
		return cmp.Or(value, standard)
	}
	const defaultSearchList, defaultLists = 40, 100
	if x.descriptor.Method == "hnsw" {
		s.effort = setting("hnsw.ef_search", defaultSearchList) / defaultSearchList
	} else {
		share := setting("ivfflat.probes", 1) / numericParameter(x.descriptor.Parameters, "lists", defaultLists)
		s.least = int(math.Ceil(share * float64(len(s.partitions))))
	}
	return s
}

// numericParameter returns one of the validated storage parameters of an index, or standard if it is not set.
func numericParameter(parameters []string, name string, standard float64) float64 {
	for _, setting := range parameters {
		if text, ok := strings.CutPrefix(setting, name+"="); ok {
			value, _ := strconv.ParseFloat(text, 64)
			return cmp.Or(math.Round(value), standard)
		}
	}
	return standard
}

func (m method) CheckParameters(parameters []string) error {
	if m == "hnsw" &&
		numericParameter(parameters, "ef_construction", 64) < 2*numericParameter(parameters, "m", 16) {
		return pgerror.New(pgerror.InvalidParameterValue, "ef_construction must be greater than or equal to 2 * m")
	}
	return nil
}

func (s *search) IsExhausted() bool { return s.read == len(s.partitions) }

func (s *search) HasReadEnough(farthest float64) bool {
	horizon := s.best[len(s.best)-1]
	if !math.IsInf(farthest, 1) {
		horizon = max(horizon, farthest)
	}
	var occupied, lastUseful float64
	for _, p := range s.partitions[:s.read] {
		if p.number == outliers || math.IsInf(p.nearest, 1) {
			continue
		}
		occupied++
		if p.nearest <= horizon {
			lastUseful = occupied
		}
	}
	patience := s.effort * (lastUseful + math.Sqrt(float64(len(s.partitions)))/4)
	return s.IsExhausted() || (s.read >= s.least && occupied >= lastUseful+patience)
}

func (s *search) NextPartition() *access.Span {
	p := &s.partitions[s.read]
	s.read++
	p.nearest, s.product = math.Inf(1), 0
	s.residual = s.index.residual(s.target, p.number)
	if s.index.measure == NegativeInnerProduct {
		for d, negated := range s.index.residual(make([]float32, len(s.target)), p.number) {
			s.product -= float64(s.target[d]) * float64(negated)
		}
	}
	return s.spanOf(partitionTerm(p.number))
}

func (s *search) Measure(value []byte) (float64, error) {
	low, high, ok := s.bounds(value)
	if !ok {
		return 0, pgerror.New(pgerror.DataCorrupted, "an entry of a vector index has the wrong size")
	}
	if math.IsNaN(low) || math.IsInf(low, 0) { // After an overflow, only the row can tell.
		low, high = math.Inf(-1), math.Inf(1)
	}
	p, last := &s.partitions[s.read-1], len(s.best)-1
	p.nearest = min(p.nearest, low)
	if high < s.best[last] {
		at, _ := slices.BinarySearch(s.best, high)
		s.best = slices.Insert(s.best[:last], at, high)
	}
	return low, nil
}

// bounds returns the range in which the distance of an entry's row lies, or false if the entry is malformed.
func (s *search) bounds(value []byte) (low, high float64, ok bool) {
	switch m := s.index.metric; {
	case m.isBinary():
		if len(value) == len(s.bits) {
			low, ok = m.measure.OfBits(value, s.bits), true
		}
		return low, low, ok
	case m.isSparse():
		encoded := string(value)
		if Sparse.CheckSize(encoded) == nil {
			low, ok = m.measure.Of(Sparse, encoded, s.value), true
		}
		return low, low, ok
	case len(value) != 8+len(s.target):
		return 0, 0, false
	}
	q, deviation := quantized(value[4:]), float64(math.Float32frombits(binary.BigEndian.Uint32(value)))
	var estimate float64
	switch s.index.measure {
	case NegativeInnerProduct:
		estimate, deviation = -s.product-q.product(s.target), deviation*s.norm
	case Taxicab:
		estimate = q.taxicabDistance(s.residual)
	default:
		estimate = q.distance(s.residual)
	}
	deviation += rounding * math.Abs(estimate)
	low, high = estimate-deviation, estimate+deviation
	if s.index.measure == Cosine {
		return low*max(low, 0)/2 - rounding, high*high/2 + rounding, true
	}
	return low, high, true
}

func (q quantized) product(p []float32) float64 {
	var sum float32
	for d, digit := range q.digits() {
		sum += p[d] * signed[digit]
	}
	return float64(sum) * float64(q.scale())
}

func (q quantized) taxicabDistance(p []float32) (sum float64) {
	scale := q.scale()
	for d, digit := range q.digits() {
		sum += math.Abs(float64(p[d] - scale*signed[digit]))
	}
	return sum
}

// distance returns the Euclidean distance. It takes four dimensions at a time, so that fewer additions wait for others.
func (q quantized) distance(p []float32) float64 {
	var sum float32
	scale, digits := q.scale(), q.digits()
	for ; len(p) >= 4 && len(digits) >= 4; p, digits = p[4:], digits[4:] {
		a, b := p[0]-scale*signed[digits[0]], p[1]-scale*signed[digits[1]]
		c, d := p[2]-scale*signed[digits[2]], p[3]-scale*signed[digits[3]]
		sum += (a*a + b*b) + (c*c + d*d)
	}
	for i, digit := range digits {
		a := p[i] - scale*signed[digit]
		sum += a * a
	}
	return math.Sqrt(float64(sum))
}

// signed has the value of each digit of a quantized vector.
var signed = func() (values [256]float32) {
	for digit := range values {
		values[digit] = float32(int8(digit))
	}
	return values
}()
