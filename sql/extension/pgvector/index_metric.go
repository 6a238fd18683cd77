package pgvector

import (
	"math/rand/v2"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// metric is the distance that an operator class of a vector index orders by.
type metric struct {
	measure Measure
	input   *types.T
}

// metrics is keyed by the name of the only operator of a class.
var metrics = map[string]metric{
	"<->": {measure: Euclidean},
	"<=>": {measure: Cosine},
	"<#>": {measure: NegativeInnerProduct},
	"<+>": {measure: Taxicab},
	"<~>": {measure: Hamming},
	"<%>": {measure: Jaccard},
}

func metricOf(c *access.Class) metric {
	m := metrics[c.FirstOperator()]
	m.input = c.InputType()
	return m
}

// The largest dimensions of indexed values, and the most elements of an indexed sparsevec, are those of pgvector.
var maxIndexedDimensions = map[types.OID]int32{
	vectorOID: 2000, halfvecOID: 4000, types.BitOID: 64_000, sparsevecOID: 1_000_000_000,
}

const maxIndexedElements = 1000

func (m method) CheckColumn(t *types.T) error {
	limit, ok := maxIndexedDimensions[t.OID]
	switch {
	case !ok:
		return pgerror.Newf(pgerror.FeatureNotSupported, "type not supported for %s index", m)
	case t.Typmod < 0:
		return pgerror.New(pgerror.InvalidParameterValue, "column does not have dimensions")
	case t.Typmod > limit:
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "column cannot have more than %d dimensions for %s index",
			limit, m)
	}
	return nil
}

func (m metric) isBinary() bool { return m.input.OID == types.BitOID }

func (m metric) isSparse() bool { return m.input.OID == sparsevecOID }

func (m metric) dimensionsOf(v types.Datum) int {
	if m.isBinary() {
		return len(v.S)
	}
	return kindOf(m.input).Dimensions(v.S)
}

// point returns the coordinates by which a value is assigned to a partition. If only its direction matters, it is
// scaled to the length 1, after which the Euclidean distance gives the same order. point returns nil for a value whose
// distances are all NaN.
func (m metric) point(d types.Datum) []float32 {
	var v Vector
	if m.isBinary() {
		v = Dense(make([]float32, len(d.S)))
		for i := range v.Values {
			v.Values[i] = float32(d.S[i] & 1)
		}
	} else {
		v = kindOf(m.input).Decode(d.S)
	}
	switch {
	case m.measure == Jaccard:
		v.Normalize()
	case m.measure == Cosine && !v.Normalize():
		return nil
	}
	if m.isBinary() || m.isSparse() {
		return sketch(v)
	}
	return v.Values
}

// sketch reduces a vector to at most 1,024 dimensions by adding each later element, with a pseudorandom sign, to a
// pseudorandom one of those. That roughly preserves inner products ("feature hashing", Weinberger et al., 2009).
func sketch(v Vector) []float32 {
	const width = 1024
	p := make([]float32, min(v.Dimensions, width))
	for i, x := range v.Values {
		at := uint64(v.Index(i))
		if at >= width {
			at = rand.NewPCG(at, at).Uint64()
		}
		if at&width != 0 {
			x = -x
		}
		p[at%width] += x
	}
	return p
}
