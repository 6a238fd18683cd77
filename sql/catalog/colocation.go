package catalog

import "github.com/cairndb/cairn/kv/keys"

// ColocateParameter is the storage parameter that names a table's tenant column. See docs/design/colocation.md.
const ColocateParameter = "colocate_by"

// IsColocated reports whether an index of the table belongs to the group of its database. That is the case if its keys
// begin with the tenant.
func (t *Table) IsColocated(ix *Index) bool {
	return t.Tenant != 0 && ix.IsOrdered() && ix.Shards == 0 && !ix.Recorded && len(ix.Columns) > 0 &&
		ix.Columns[0].Column == t.Tenant && !ix.Columns[0].Descending
}

// IndexPrefix returns the prefix of all keys of an index of the table.
func (t *Table) IndexPrefix(ix *Index) []byte {
	if t.IsColocated(ix) {
		return keys.ColocatedIndex(uint32(t.Database), uint32(t.ID), uint32(ix.ID))
	}
	return keys.Index(uint32(t.ID), uint32(ix.ID))
}

// ColocatedPrefixes returns the prefixes of the table's colocated indexes, in any state. All its other keys begin with
// keys.Table.
func (t *Table) ColocatedPrefixes() (prefixes [][]byte) {
	for _, ix := range append([]Index{t.Primary}, t.Indexes...) {
		if t.IsColocated(&ix) {
			prefixes = append(prefixes, t.IndexPrefix(&ix))
		}
	}
	return prefixes
}
