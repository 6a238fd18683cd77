package access

import (
	"math/rand/v2"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/extension/pgvector"
)

// metric is the distance that an operator class of a vector index orders by.
type metric struct {
	measure pgvector.Measure
	input   *types.T
}

// metrics is keyed by the name of the only operator of a class.
var metrics = map[string]metric{
	"<->": {measure: pgvector.Euclidean},
	"<=>": {measure: pgvector.Cosine},
	"<#>": {measure: pgvector.NegativeInnerProduct},
	"<+>": {measure: pgvector.Taxicab},
	"<~>": {measure: pgvector.Hamming},
	"<%>": {measure: pgvector.Jaccard},
}

func metricOf(c *Class) metric {
	operator, _, _ := strings.Cut(c.operators[0], "(")
	m := metrics[operator]
	m.input = c.InputType()
	return m
}

// The largest dimensions of indexed values, and the most elements of an indexed sparsevec, are those of pgvector.
var maxIndexedDimensions = map[types.OID]int32{
	types.VectorOID: 2000, types.HalfvecOID: 4000, types.BitOID: 64_000, types.SparsevecOID: 1_000_000_000,
}

const maxIndexedElements = 1000

// CheckVectorColumn returns 0A000, 22023 or 54000 if a vector method cannot index a column of type t.
func (m *Method) CheckVectorColumn(t *types.T) error {
	limit, ok := maxIndexedDimensions[t.OID]
	switch {
	case !ok:
		return pgerror.Newf(pgerror.FeatureNotSupported, "type not supported for %s index", m.Name)
	case t.Typmod < 0:
		return pgerror.New(pgerror.InvalidParameterValue, "column does not have dimensions")
	case t.Typmod > limit:
		return pgerror.Newf(pgerror.ProgramLimitExceeded, "column cannot have more than %d dimensions for %s index",
			limit, m.Name)
	}
	return nil
}

func (m metric) isBinary() bool { return m.input.OID == types.BitOID }

func (m metric) isSparse() bool { return m.input.OID == types.SparsevecOID }

func (m metric) dimensionsOf(v types.Datum) int {
	if m.isBinary() {
		return len(v.S)
	}
	return m.input.VectorKind().Dimensions(v.S)
}

// point returns the coordinates by which a value is assigned to a partition. If only its direction matters, it is
// scaled to the length 1, after which the Euclidean distance gives the same order. point returns nil for a value whose
// distances are all NaN.
func (m metric) point(d types.Datum) []float32 {
	var v pgvector.Vector
	if m.isBinary() {
		v = pgvector.Dense(make([]float32, len(d.S)))
		for i := range v.Values {
			v.Values[i] = float32(d.S[i] & 1)
		}
	} else {
		v = m.input.VectorKind().Decode(d.S)
	}
	switch {
	case m.measure == pgvector.Jaccard:
		v.Normalize()
	case m.measure == pgvector.Cosine && !v.Normalize():
		return nil
	}
	if m.isBinary() || m.isSparse() {
		return sketch(v)
	}
	return v.Values
}

// sketch reduces a vector to at most 1,024 dimensions by adding each later element, with a pseudorandom sign, to a
// pseudorandom one of those. That roughly preserves inner products ("feature hashing", Weinberger et al., 2009).
func sketch(v pgvector.Vector) []float32 {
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
