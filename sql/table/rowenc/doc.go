// Package rowenc encodes table rows as key-value pairs, and decodes them.
//
//	primary index    /table/<id>/<index>/<key columns>                      → all other columns
//	unique index     /table/<id>/<index>/<key columns>                      → primary key, stored columns
//	  with a NULL    /table/<id>/<index>/<key columns><rest of primary key> → primary key, stored columns
//	other index      /table/<id>/<index>/<key columns><rest of primary key> → stored columns
//
// The "rest of primary key", or suffix, consists of the primary key columns that are not among the index's key columns.
//
// In a hash-sharded index, the number of the shard precedes the key columns (shard.go). An index whose expressions
// are not reliably immutable also has a record for each row, and one more byte tells entries from records (records.go).
//
// Key columns use an order-preserving encoding, whose bytes sort as PostgreSQL sorts the values (key.go). In some
// types, equal values have different representations, such as 1.0 and 1.00. If the key loses the representation, the
// column is also stored in the pair's value, which takes precedence when the row is read.
//
// A pair's value is a version byte followed by the non-NULL columns in order of their IDs (value.go). Each has a
// header, with the difference from the previous column ID and the wire kind, followed by its bytes. A reader skips
// unknown columns by their wire kind. An absent column is NULL, or has the column's Missing value if the row is older
// than the column. In the primary index, the column with ID 0 is the system column xmin. The system column ctid is
// computed from the primary key (tid.go).
//
// The largest values of a long row are stored out of line, and the primary index has references to them (large.go). A
// Decoder fetches those that are in its wanted columns (large_fetch.go).
//
// A row is a slice of datums with the column of ID n at position n-1, as in catalog.Table.Columns. Dropped columns keep
// their position and are ignored.
//
// A Layout describes the encoding of one index. It is immutable and may be shared. Decoders and Pages hold buffers and
// are not safe for concurrent use.
//
// Each function that decodes a key or a value returns error XX001 if that is damaged.
package rowenc
