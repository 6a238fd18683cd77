package access

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Method is an index access method, with the properties that it has in PostgreSQL.
type Method struct {
	// OID and Handler are the columns oid and amhandler of pg_am.
	OID, Handler types.OID
	Name         string
	// Extension is the extension that provides the method, or "".
	Extension string
	// The following fields say which clauses an index may have, as pg_indexam_has_property does.
	CanOrder, CanUnique, CanMultiColumn, CanExclude, CanInclude bool
	// Clusterable says whether CLUSTER accepts an index.
	Clusterable bool
	// BitmapOnly and SearchesNulls are only shown by pg_index_has_property and pg_index_column_has_property.
	BitmapOnly, SearchesNulls bool
	// Parameters are the storage parameters of a method of an extension.
	Parameters Parameters
	// Vector is set if the method indexes vectors for approximate nearest-neighbor search.
	Vector VectorMethod
}

// Methods lists the index access methods. Only Register changes it.
var Methods = []*Method{
	{OID: 403, Handler: 330, Name: catalog.BTree, CanOrder: true, CanUnique: true, CanMultiColumn: true,
		CanExclude: true, CanInclude: true, Clusterable: true, SearchesNulls: true},
	{OID: 405, Handler: 331, Name: "hash", CanExclude: true},
	{OID: 783, Handler: 332, Name: "gist", CanMultiColumn: true, CanExclude: true, CanInclude: true, Clusterable: true,
		SearchesNulls: true},
	{OID: 2742, Handler: 333, Name: "gin", CanMultiColumn: true, BitmapOnly: true},
	{OID: 4000, Handler: 334, Name: "spgist", CanExclude: true, CanInclude: true, SearchesNulls: true},
	{OID: 3580, Handler: 335, Name: "brin", CanMultiColumn: true, BitmapOnly: true, SearchesNulls: true},
}

// MethodNamed returns the method with a name, or nil.
func MethodNamed(name string) *Method {
	for _, m := range Methods {
		if m.Name == name {
			return m
		}
	}
	return nil
}

// MethodOf returns the method of an index. If that belongs to an extension that this build lacks, the result has no
// operator classes, and the index cannot be read or written.
func MethodOf(ix *catalog.Index) *Method {
	if m := MethodNamed(ix.MethodName()); m != nil {
		return m
	}
	return &Method{Name: ix.MethodName()}
}

// IsVector reports whether the method indexes vectors for approximate nearest-neighbor search.
func (m *Method) IsVector() bool { return m.Vector != nil }
