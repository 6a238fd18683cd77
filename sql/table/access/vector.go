package access

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// A VectorMethod is an access method for approximate nearest-neighbor searches. Its indexes divide the values into
// partitions around catalog.Centroids. A row has at most one entry, whose term names its partition and whose value
// tells its distance approximately.
type VectorMethod interface {
	// CheckColumn returns 0A000, 22023 or 54000 if the method cannot index a column of type t.
	CheckColumn(t *types.T) error
	// CheckParameters returns 22023 if the storage parameters of a new index contradict each other.
	CheckParameters(parameters []string) error
	// Open returns the VectorIndex of ix, whose column has the class c.
	Open(c *Class, ix *catalog.Index) VectorIndex
}

// A VectorIndex interprets the values and the entries of one index. It is not safe for concurrent use.
type VectorIndex interface {
	// Entry returns the term and the value of the entry for v, which is not NULL, or an empty term if it has none. It
	// may overwrite buffer. The error is 54000 if v is too large.
	Entry(buffer []byte, v types.Datum) (term string, value []byte, err error)
	// Search begins a search for the wanted number of rows that are nearest to v, which is not NULL. spanOf returns
	// the span of a term. Search returns nil if the index cannot help.
	Search(ctx *types.Context, v types.Datum, wanted int, spanOf func(term string) *Span) VectorSearch
	// NewTrainer returns a Trainer, whose results depend only on the rows and their order. valueOf returns the value
	// that the index has for a row, or NULL.
	NewTrainer(valueOf func(row []types.Datum) types.Datum) Trainer
}

// A VectorSearch decides which partitions one search reads, and interprets their entries.
type VectorSearch interface {
	// IsExhausted reports whether all partitions have been read.
	IsExhausted() bool
	// HasReadEnough reports whether the remaining partitions are unlikely to have any of the nearest rows. farthest is
	// the distance of the last wanted row so far, which a filter can make larger than the entries suggest, or infinity.
	HasReadEnough(farthest float64) bool
	// NextPartition returns the span of the next partition, whose entries the caller must pass to Measure. The search
	// must not be exhausted.
	NextPartition() *Span
	// Measure returns a lower bound of the distance of the row whose entry has a value, in the unit of the operator. It
	// returns XX001 for a damaged entry.
	Measure(value []byte) (float64, error)
}

// A Trainer chooses the centroids of a vector index from a sample of the table's rows.
type Trainer interface {
	// Add offers a row, which must have its computed columns, for the sample. It fails with 53200 if the sample does
	// not fit in memory.
	Add(ctx *types.Context, row []types.Datum) error
	// Centroids returns new centroids, or nil if there are fewer than MinTrainingRows vectors.
	Centroids(ctx *types.Context) (*catalog.Centroids, error)
	// IsStale reports whether the index should be rebuilt, because its centroids do not suit the rows.
	IsStale(ctx *types.Context) (bool, error)
}

// MinTrainingRows is the number of vectors below which an index gets no centroids. A scan of so few is fast.
const MinTrainingRows = 1000

// MayBeStale reports whether ix is a vector index whose table has changed enough since it was last checked with
// Trainer.IsStale.
func MayBeStale(ix *catalog.Index, counters *catalog.RowCounters) bool {
	return MethodOf(ix).IsVector() && counters.Live >= MinTrainingRows && counters.Unchecked > counters.Live/10
}

// CheckParameters returns 22023 if the storage parameters of a new index contradict each other.
func (m *Method) CheckParameters(parameters []string) error {
	if !m.IsVector() {
		return nil
	}
	return m.Vector.CheckParameters(parameters)
}

// vectorEntry visits the entry of the row x.row in a vector index, if it has one.
func (x *Index) vectorEntry(row []types.Datum, visit func(key, value []byte) error) error {
	v := x.valueOf(0, row)
	if v.Null {
		return nil
	}
	term, value, err := x.vector.Entry(x.value, v)
	if err != nil || term == "" {
		return err
	}
	x.key, x.value = x.appendList(x.key[:0], 0), value
	return visit(x.entryKey(len(x.key), []byte(term)), value)
}

// SearchVectors begins a search of a vector index for the wanted number of rows that are nearest to v. It returns nil
// if the index cannot help.
func (x *Index) SearchVectors(ctx *types.Context, v types.Datum, wanted int) (VectorSearch, error) {
	if x.err != nil || v.Null {
		return nil, x.err
	}
	list := string(x.appendList(nil, 0))
	return x.vector.Search(ctx, v, wanted, func(term string) *Span { return &Span{start: term, list: list} }), nil
}

// NewTrainer returns a Trainer for a vector index.
func (x *Index) NewTrainer() (Trainer, error) {
	if x.err != nil {
		return nil, x.err
	}
	return x.vector.NewTrainer(func(row []types.Datum) types.Datum {
		if !x.HasEntryFor(row) {
			return types.DNull
		}
		return x.valueOf(0, row)
	}), nil
}
