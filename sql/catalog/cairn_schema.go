package catalog

import "hash/crc32"

// CairnSchemaName is the virtual schema of Cairn's own system views. The system catalogs list neither the schema nor
// its views, so that tools written for PostgreSQL do not mistake them for user objects.
//
// Queries normally say cairn.nodes, which means pg_cairn.nodes unless the database has a relation of that name. In
// the SQL of extensions it always does. Stored SQL and the console use pg_cairn, because users cannot create a schema
// with the prefix pg_.
const CairnSchemaName = "pg_cairn"

// cairnSchemaID is above all of PostgreSQL's built-in OIDs. The views have the IDs between it and FirstUserID.
const cairnSchemaID ID = 14000

// CairnViewID returns the OID for a view in CairnSchemaName. It depends only on the name, so all releases agree on it.
func CairnViewID(name string) ID {
	const first = cairnSchemaID + 1
	return first + ID(crc32.ChecksumIEEE([]byte(name)))%(FirstUserID-first)
}

// CairnView returns the view with a name in CairnSchemaName, or nil.
func CairnView(name string) *Table {
	t, _ := virtualByID[virtualNames[nameKey{cairnSchemaID, relationNames, name}]].(*Table)
	return t
}
