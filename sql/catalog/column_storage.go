package catalog

import "github.com/cairndb/cairn/sql/types"

// DefaultStorage returns the storage mode of a type, as in pg_type.typstorage.
func DefaultStorage(t *types.T) byte {
	switch {
	case t.Size > 0 || t.Size == -2,
		t.OID == types.Int2VectorOID, t.OID == types.OIDVectorOID, t.OID == types.TSQueryOID,
		t.OID == types.CubeOID:
		return 'p'
	case t.OID == types.NumericOID, t.OID == types.InetOID, t.OID == types.CidrOID:
		return 'm'
	default:
		return 'x'
	}
}

// RelationFile returns pg_class.relfilenode for a table. As in PostgreSQL, it changes when the table is rewritten.
func RelationFile(t *Table) ID {
	if t.Primary.ID <= 1 {
		return t.ID
	}
	return DerivedOID('f', t.ID, int64(t.Primary.ID))
}
