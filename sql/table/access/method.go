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
}

// Methods lists the index access methods.
var Methods = []*Method{
	{OID: 403, Handler: 330, Name: catalog.BTree, CanOrder: true, CanUnique: true, CanMultiColumn: true,
		CanExclude: true, CanInclude: true, Clusterable: true},
	{OID: 405, Handler: 331, Name: "hash", CanExclude: true},
	{OID: 783, Handler: 332, Name: "gist", CanMultiColumn: true, CanExclude: true, CanInclude: true, Clusterable: true},
	{OID: 2742, Handler: 333, Name: "gin", CanMultiColumn: true},
	{OID: 4000, Handler: 334, Name: "spgist", CanExclude: true, CanInclude: true},
	{OID: 3580, Handler: 335, Name: "brin", CanMultiColumn: true},
	{OID: 9001, Name: "ivfflat", Extension: "vector"},
	{OID: 9002, Name: "hnsw", Extension: "vector"},
	{OID: 9003, Name: "bloom", Extension: "bloom", CanMultiColumn: true},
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

// MethodOf returns the method of an index.
func MethodOf(ix *catalog.Index) *Method { return MethodNamed(ix.MethodName()) }

// IsVector reports whether the method indexes vectors for approximate nearest-neighbor search.
func (m *Method) IsVector() bool { return m.Extension == "vector" }
