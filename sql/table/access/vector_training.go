package access

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

const (
	// minTrainingRows is the number of vectors below which an index gets no centroids. A scan of so few is fast.
	minTrainingRows = 1000
	// retrainingGrowth is the factor by which a table must grow before its vector index is trained again.
	retrainingGrowth = 3
	// maxCentroidBytes bounds the size of the centroids, which are part of the table's descriptor.
	maxCentroidBytes = 1 << 20
	// maxSampleBytes bounds the size of the sample, and samplePerCentroid is the most of it that k-means uses.
	maxSampleBytes    = 32 << 20
	samplePerCentroid = 40
	kMeansRounds      = 5
)

// NeedsTraining reports whether ix is a vector index that should be rebuilt because its table has grown to the given
// number of rows.
func NeedsTraining(ix *catalog.Index, rows int64) bool {
	return MethodOf(ix).IsVector() && rows >= max(minTrainingRows, retrainingGrowth*ix.TrainedRows)
}

// Trainer chooses the centroids of a vector index from a uniform sample of the table's rows.
type Trainer struct {
	index   *Index
	random  *rand.Rand
	sample  [][]float32
	vectors int // the number of vectors that were offered for the sample
}

// NewTrainer returns a Trainer for a vector index. Its results depend only on the rows and their order.
func NewTrainer(x *Index) (*Trainer, error) {
	return &Trainer{index: x, random: rand.New(rand.NewPCG(1, 2))}, x.err
}

// Add offers a row, which must have its computed columns, for the sample. It fails with 53200 if the sample does not
// fit in memory.
func (t *Trainer) Add(ctx *types.Context, row []types.Datum) error {
	v := t.index.valueOf(0, row)
	if v.Null || !t.index.HasEntryFor(row) {
		return nil
	}
	p := t.index.vector.point(v)
	if p == nil || len(t.sample) > 0 && len(p) != len(t.sample[0]) {
		return nil
	}
	t.vectors++
	if bytes := len(t.sample) * (4*len(p) + 24); bytes < maxSampleBytes {
		t.sample = append(t.sample, p)
		return ctx.Reserve(int64(bytes))
	}
	if i := t.random.IntN(t.vectors); i < len(t.sample) {
		t.sample[i] = p
	}
	return nil
}

// Centroids runs k-means on the sample. It returns nil if there are too few vectors, or if they are so long that their
// distances overflow.
func (t *Trainer) Centroids(ctx *types.Context) (*catalog.Centroids, error) {
	if t.vectors < minTrainingRows {
		return nil, nil
	}
	k := min(int(math.Sqrt(float64(t.vectors))), maxCentroidBytes/(4+len(t.sample[0])))
	t.random.Shuffle(len(t.sample), func(i, j int) { t.sample[i], t.sample[j] = t.sample[j], t.sample[i] })
	sample := t.sample[:min(len(t.sample), k*samplePerCentroid)]
	if slices.ContainsFunc(sample, func(p []float32) bool { return largestMagnitude(p) > 1e17 }) {
		return nil, nil
	}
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
			i := x.nearestCentroid(p)
			members[i] = append(members[i], p)
		}
		centers = centers[:0]
		for _, m := range members {
			if len(m) > 0 {
				centers = append(centers, meanOf(m))
			}
		}
	}
	return encodeCentroids(mean, centers), nil
}

// seeds chooses up to k initial centroids by k-means++ (Arthur and Vassilvitskii, 2007): each is a vector of the
// sample, drawn with a probability proportional to its squared distance from those chosen before.
func (t *Trainer) seeds(ctx *types.Context, sample [][]float32, k int) ([][]float32, error) {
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
