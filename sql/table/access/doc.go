// Package access implements the index access methods. An access method maps a row to the keys of its index entries,
// and a condition to the spans of keys that can match it. The package does no I/O: sql/exec writes and reads the
// entries, sql/schemachange backfills them, and sql/feature/consistency verifies them.
//
// There are three ways to store an index, whichever Method was declared:
//
//	B-tree     btree                                 one entry per row, in the order of its columns; see rowenc
//	inverted   gin, gist, spgist, hash, brin, bloom  one entry per row, column and term
//	vector     hnsw, ivfflat                         an inverted index whose term is the nearest centroid
//
// A term is a byte string that a column's operator class extracts from a value, such as a lexeme of a tsvector or the
// grid cell of a box. An entry of an inverted index has the key
//
//	/table/<id>/<index>/<column number><term><primary key>
//
// so the rows that have one term, its posting list, are in primary key order. A GIN index can also have segments, which
// are entries for many rows.
//
// A condition becomes a Query, which is a tree of unions and intersections of spans of terms. A Query may match more
// rows than its condition, but never fewer, so the executor always checks the condition again on the row. NULL has no
// terms, because no indexable operator is true for it.
//
// An extension adds methods, operator classes and their codecs with Register.
//
// The terms are stored, so a change to how they are computed requires a new cluster version and REINDEX.
//
//	method.go, class.go     the methods and operator classes
//	index.go                the entries of a row, and the Query for a condition
//	query.go                Query and its spans
//	segment.go              the segments of GIN indexes
//	entry_filter.go         a Bloom filter for comparing segments with rows
//	exclusion.go            the posting list that an exclusion constraint searches
//	terms_*.go              the terms of each kind of value
//	vector.go               the interfaces of vector indexes
//
// docs/design/indexes.md explains the design.
//
// Each function that decodes an entry returns error XX001 if that is damaged.
package access
