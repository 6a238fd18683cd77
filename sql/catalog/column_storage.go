package catalog

import (
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/types"
)

// DefaultStorage returns the storage mode of a type, as in pg_type.typstorage.
func DefaultStorage(t *types.T) byte {
	switch {
	case t.Size > 0 || t.Size == -2,
		t.OID == types.Int2VectorOID, t.OID == types.OIDVectorOID, t.OID == types.TSQueryOID,
		t.Base != nil && t.Base.Inline:
		return 'p'
	case t.OID == types.NumericOID, t.OID == types.InetOID, t.OID == types.CidrOID:
		return 'm'
	default:
		return 'x'
	}
}

// MayBeLarge reports whether rows may store the column's values out of line. The type of a dropped column is unknown.
func (c *Column) MayBeLarge() bool {
	return c.Computed == "" && (c.Dropped || DefaultStorage(c.Type) == 'x')
}

// MayHaveLargeValues reports whether the table's rows may store values out of line. Those of an incremental view do
// not, because they are deleted without being read.
func (t *Table) MayHaveLargeValues() bool {
	if t.Incremental != nil || t.View != nil || t.IsVirtual() {
		return false
	}
	for i := range t.Columns {
		if t.Columns[i].MayBeLarge() {
			return true
		}
	}
	return false
}

// DataPrefixes returns the key prefixes of all data that readers of the table need, with the primary index first. The
// types of the columns need not be resolved.
func (t *Table) DataPrefixes() [][]byte {
	prefixes := [][]byte{t.IndexPrefix(&t.Primary)}
	for _, ix := range t.PublicIndexes() {
		prefixes = append(prefixes, t.IndexPrefix(ix))
	}
	return append(prefixes, keys.LargeValues(uint32(t.ID), uint32(t.Primary.ID)))
}

// RelationFile returns pg_class.relfilenode for a table. As in PostgreSQL, it changes when the table is rewritten.
func RelationFile(t *Table) ID {
	if t.Primary.ID <= 1 {
		return t.ID
	}
	return DerivedOID('f', t.ID, int64(t.Primary.ID))
}
