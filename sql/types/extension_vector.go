package types

import "github.com/cairndb/cairn/sql/types/extension/pgvector"

// The OIDs of the types of pgvector.
const (
	VectorOID    OID = 13903
	HalfvecOID   OID = 8600
	SparsevecOID OID = 8602
)

// VectorTypes has the type of each pgvector.Kind. Their datums are encoded vectors.
var VectorTypes = [...]*T{
	pgvector.Single: keyedType(VectorOID, pgvector.Single.SortKey),
	pgvector.Half:   keyedType(HalfvecOID, pgvector.Half.SortKey),
	pgvector.Sparse: keyedType(SparsevecOID, pgvector.Sparse.SortKey),
}

// VectorKind returns the kind of one of the VectorTypes.
func (t *T) VectorKind() pgvector.Kind {
	switch t.OID {
	case HalfvecOID:
		return pgvector.Half
	case SparsevecOID:
		return pgvector.Sparse
	}
	return pgvector.Single
}

func appendVectorElement(b []byte, x float32) []byte { return appendFloat(b, nil, float64(x), 32) }

// vectorCoercion checks the dimensions of a type such as vector(3).
func vectorCoercion(t *T) func(*Context, Datum) (Datum, error) {
	return func(_ *Context, d Datum) (Datum, error) {
		return d, pgvector.ExpectDimensions(int(t.Typmod), t.VectorKind().Dimensions(d.S))
	}
}
