package pgvector

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

const (
	// retrainingGrowth is the factor by which a table must grow before its vector index is trained again.
	retrainingGrowth = 3
	// maxCentroidBytes bounds the size of the centroids, which are part of the table's descriptor.
	maxCentroidBytes = 1 << 20
	// maxSampleBytes bounds the size of the sample, and samplePerCentroid is the most of it that k-means uses.
	maxSampleBytes    = 32 << 20
	samplePerCentroid = 40
	kMeansRounds      = 5
)

// trainer chooses the centroids of a vector index from a uniform sample of the table's rows.
type trainer struct {
	index   *vectorIndex
	valueOf func(row []types.Datum) types.Datum
	random  *rand.Rand
	sample  [][]float32
	vectors int // the number of vectors that were offered for the sample
	// dimensions is that of the values, which can exceed that of their points.
	dimensions int
}

func (x *vectorIndex) NewTrainer(valueOf func(row []types.Datum) types.Datum) access.Trainer {
	return &trainer{index: x, valueOf: valueOf, random: rand.New(rand.NewPCG(1, 2))}
}

func (t *trainer) Add(ctx *types.Context, row []types.Datum) error {
	v := t.valueOf(row)
	if v.Null {
		return nil
	}
	p := t.index.point(v)
	const longest = 1e17 // Beyond it, distances could overflow.
	if p == nil || largestMagnitude(p) > longest || (len(t.sample) > 0 && len(p) != len(t.sample[0])) {
		return nil
	}
	t.vectors++
	t.dimensions = t.index.dimensionsOf(v)
	if bytes := len(t.sample) * (4*len(p) + 24); bytes < maxSampleBytes {
		t.sample = append(t.sample, p)
		return ctx.Reserve(int64(bytes))
	}
	if i := t.random.IntN(t.vectors); i < len(t.sample) {
		t.sample[i] = p
	}
	return nil
}

// Centroids runs k-means on the sample. It returns nil if there are too few vectors.
func (t *trainer) Centroids(ctx *types.Context) (*catalog.Centroids, error) {
	if t.vectors < access.MinTrainingRows {
		return nil, nil
	}
	k := min(int(math.Sqrt(float64(t.vectors))), maxCentroidBytes/(4+len(t.sample[0])))
	t.shuffle()
	sample := t.sample[:min(len(t.sample), k*samplePerCentroid)]
	centers, err := t.seeds(ctx, sample, k)
	if err != nil {
		return nil, err
	}
	mean := meanOf(sample)
	for range kMeansRounds {
		x := &vectorIndex{centroids: encodeCentroids(mean, centers)}
		members := make([][][]float32, len(centers))
		for _, p := range sample {
			if err := ctx.Interrupted(); err != nil {
				return nil, err
			}
			i, _ := x.nearestCentroid(p)
			members[i] = append(members[i], p)
		}
		centers = centers[:0]
		for _, m := range members {
			if len(m) > 0 {
				centers = append(centers, meanOf(m))
			}
		}
	}
	c := encodeCentroids(mean, centers)
	c.Dimensions, c.Vectors = t.dimensions, t.vectors
	c.SquaredRadii, err = squaredRadii(ctx, c, t.sample[:min(len(t.sample), 2*len(sample))])
	if err == nil {
		c.Share, err = t.searchedShare(ctx, c)
	}
	return c, err
}

func (t *trainer) shuffle() {
	t.random.Shuffle(len(t.sample), func(i, j int) { t.sample[i], t.sample[j] = t.sample[j], t.sample[i] })
}

// squaredRadii returns, for each centroid, a squared distance that its members in a sample stay well within. It is at
// least the median of all, because a few members would underestimate it.
func squaredRadii(ctx *types.Context, c *catalog.Centroids, sample [][]float32) ([]float64, error) {
	const margin = 1.2
	x := &vectorIndex{centroids: c}
	radii := make([]float64, x.partitions())
	for _, p := range sample {
		if err := ctx.Interrupted(); err != nil {
			return nil, err
		}
		i, distance := x.nearestCentroid(p)
		radii[i] = max(radii[i], margin*distance)
	}
	median := slices.Sorted(slices.Values(radii))[len(radii)/2]
	for i := range radii {
		radii[i] = max(radii[i], median)
	}
	return radii, nil
}

// searchedShare estimates the fraction of the vectors that are outliers or in the same partition as a random one, which
// is the least that a search reads. It uses the end of the shuffled sample, which has had the least part in training.
func (t *trainer) searchedShare(ctx *types.Context, c *catalog.Centroids) (share float64, _ error) {
	x, sample := &vectorIndex{centroids: c}, t.sample[max(0, len(t.sample)-2*access.MinTrainingRows):]
	sizes, n := make([]float64, x.partitions()), float64(len(sample))
	for _, p := range sample {
		if err := ctx.Interrupted(); err != nil {
			return 0, err
		}
		switch i := x.partitionOf(p); i {
		case outliers:
			share += 1 / n
		default:
			share += 2 * sizes[i] / (n * n)
			sizes[i]++
		}
	}
	return share, nil
}

// IsStale reports whether the index should be rebuilt, because its centroids are too few for the rows that have been
// added, or divide them much worse than the rows from which they were chosen.
func (t *trainer) IsStale(ctx *types.Context) (bool, error) {
	const worse, noise = 2, 0.01
	c := t.index.centroids
	switch {
	case t.vectors < access.MinTrainingRows:
		return false, nil
	case c == nil || t.vectors >= retrainingGrowth*c.Vectors || t.dimensions != c.Dimensions:
		return true, nil
	}
	t.shuffle()
	share, err := t.searchedShare(ctx, c)
	return share > worse*c.Share+noise, err
}

// seeds chooses up to k initial centroids by k-means++ (Arthur and Vassilvitskii, 2007): each is a vector of the
// sample, drawn with a probability proportional to its squared distance from those chosen before.
func (t *trainer) seeds(ctx *types.Context, sample [][]float32, k int) ([][]float32, error) {
	centers := [][]float32{sample[0]}
	nearest := slices.Repeat([]float64{math.Inf(1)}, len(sample))
	for len(centers) < k {
		if err := ctx.Interrupted(); err != nil {
			return nil, err
		}
		total, last := 0.0, centers[len(centers)-1]
		for i, p := range sample {
			var sum float32
			for d, c := range p {
				sum += (c - last[d]) * (c - last[d])
			}
			nearest[i] = min(nearest[i], float64(sum))
			total += nearest[i]
		}
		if total == 0 {
			break // The sample has no more distinct vectors.
		}
		chosen := 0
		for rest := t.random.Float64() * total; chosen < len(sample)-1 && rest >= nearest[chosen]; chosen++ {
			rest -= nearest[chosen]
		}
		centers = append(centers, sample[chosen])
	}
	return centers, nil
}

func meanOf(points [][]float32) []float32 {
	sums, mean := make([]float64, len(points[0])), make([]float32, len(points[0]))
	for _, p := range points {
		for d, c := range p {
			sums[d] += float64(c)
		}
	}
	for d := range mean {
		mean[d] = float32(sums[d] / float64(len(points)))
	}
	return mean
}

func encodeCentroids(mean []float32, centers [][]float32) *catalog.Centroids {
	encoded, offset := &catalog.Centroids{Mean: mean}, make([]float32, len(mean))
	for _, center := range centers {
		for d := range offset {
			offset[d] = center[d] - mean[d]
		}
		encoded.Offsets = appendQuantized(encoded.Offsets, offset)
	}
	return encoded
}
