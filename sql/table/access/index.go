package access

import (
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// Index computes the entries of one index of a table, and the queries that read them. It holds buffers, and is not safe
// for concurrent use. The methods of the embedded Layout that encode or decode an entry apply only to a B-tree.
type Index struct {
	*rowenc.Layout
	// Writer is the xmin that Entries records in the entries of a primary index, or 0.
	Writer uint32
	// Records is nil unless the index keeps a record for each row.
	Records *rowenc.Records
	primary *rowenc.Layout
	encoder *rowenc.Encoder // nil unless this is a primary index
	// codecs has the codec of each key column of an inverted index.
	codecs []Codec
	vector VectorIndex // nil unless this is a vector index
	group  group
	// err says why the index cannot be used, which only a damaged descriptor can cause.
	err error

	terms           Terms
	key, value, row []byte
}

// NewIndex returns the Index for ix, which must be an index of t.
func NewIndex(t *catalog.Table, ix *catalog.Index) *Index {
	x := &Index{Layout: rowenc.NewLayout(t, ix), Records: rowenc.NewRecords(t, ix)}
	if ix.Encoding == catalog.PrimaryEncoding {
		x.encoder = rowenc.NewEncoder(x.Layout)
	}
	if ix.IsOrdered() {
		return x
	}
	x.primary = rowenc.NewLayout(t, &t.Primary)
	for i, key := range ix.Columns {
		if MethodNamed(ix.MethodName()) == nil {
			x.err = pgerror.Newf(pgerror.FeatureNotSupported,
				"index %q has the access method %q, which this build of Cairn does not have", ix.Name, ix.MethodName())
			return x
		}
		class, columnType := ClassOf(t, ix, i), t.KeyType(key)
		if class == nil || !class.Accepts(columnType) {
			x.err = pgerror.Newf(pgerror.DataCorrupted, "index %q has no operator class for column %d", ix.Name, i+1)
			return x
		}
		if class.Method.IsVector() {
			x.vector = class.Method.Vector.Open(class, ix)
			return x
		}
		x.codecs = append(x.codecs, class.codecFor(columnType))
	}
	x.group = groupOf(ix, x.codecs)
	return x
}

// Record calls visit with the key and value of a row's record, if the index keeps records. The row must have its
// computed columns, and satisfy the predicate of a partial index.
func (x *Index) Record(row []types.Datum, visit func(key, value []byte) error) error {
	if x.Records == nil {
		return nil
	}
	key, value, err := x.Records.Record(row)
	if err != nil {
		return err
	}
	return visit(key, value)
}

// invertedValue is the value of an entry of an inverted index. It carries no information, but an empty value would be
// a tombstone.
var invertedValue = []byte{1}

// Entries calls visit with the key and value of each of a row's entries, in key order. They are valid only during the
// call. The row must have its computed columns. Entries does not consider the predicate of a partial index; see
// HasEntryFor. For a primary index, the chunks of the row's large values precede its entry.
func (x *Index) Entries(ctx *types.Context, row []types.Datum, visit func(key, value []byte) error) (err error) {
	if x.Index.IsOrdered() {
		if x.key, err = x.AppendKey(x.key[:0], row); err != nil {
			return err
		}
		if x.encoder != nil {
			return x.primaryEntries(ctx, row, visit)
		}
		if x.value, err = x.AppendValue(x.value[:0], row); err != nil {
			return err
		}
		return visit(x.key, x.value)
	}
	if x.err != nil {
		return x.err
	}
	if x.row, err = x.primary.AppendKey(x.row[:0], row); err != nil {
		return err
	}
	if x.vector != nil {
		return x.vectorEntry(row, visit)
	}
	if err := x.groupEntries(ctx, row, visit); err != nil {
		return err
	}
	for i := range x.codecs {
		x.key = x.appendList(x.key[:0], i)
		if err := x.columnEntries(ctx, i, row, visit); err != nil {
			return err
		}
	}
	return nil
}

// primaryEntries visits the chunks of a row's large values, and then its entry, whose key is x.key.
func (x *Index) primaryEntries(ctx *types.Context, row []types.Datum, visit func(key, value []byte) error) (err error) {
	var chunks []rowenc.Chunk
	if x.value, chunks, err = x.encoder.Append(ctx, x.value[:0], row, x.Writer, &rowenc.Previous{}); err != nil {
		return err
	}
	for _, c := range chunks {
		if err := visit(c.Key, c.Value); err != nil {
			return err
		}
	}
	return visit(x.key, x.value)
}

// columnEntries visits an entry for each term of the key column at a position. x.key must hold the prefix of the keys.
func (x *Index) columnEntries(
	ctx *types.Context, position int, row []types.Datum, visit func(key, value []byte) error,
) error {
	v := x.valueOf(position, row)
	if v.Null {
		return nil
	}
	defer x.terms.release()
	if err := x.terms.collect(ctx, x.codecs[position], v); err != nil {
		return err
	}
	list := len(x.key)
	for _, term := range x.terms.sorted() {
		if err := visit(x.entryKey(list, term), invertedValue); err != nil {
			return err
		}
	}
	return nil
}

// entryKey returns the key for a term of the row x.row, in the list whose prefix is the first n bytes of x.key.
func (x *Index) entryKey(n int, term []byte) []byte {
	x.key = append(keys.EncodeBytesAscending(x.key[:n], term), x.rowID()...)
	return x.key
}

// rowID returns the primary key in x.row without the primary index's prefix.
func (x *Index) rowID() []byte { return x.row[len(x.primary.Prefix()):] }

func (x *Index) valueOf(position int, row []types.Datum) types.Datum {
	return row[x.Index.Columns[position].Column-1]
}

// appendList appends the prefix of the keys of the column at a position.
func (x *Index) appendList(b []byte, position int) []byte {
	return append(append(b, x.Prefix()...), byte(position+1))
}

// RowKey returns the key in the primary index of the row that an entry of an inverted index belongs to. The entry must
// not be a segment.
func (x *Index) RowKey(key []byte) ([]byte, error) {
	row, err := x.afterTerm(key)
	if err != nil {
		return nil, err
	}
	return slices.Concat(x.primary.Prefix(), row), nil
}

// afterTerm returns the part of an entry's key that follows the term.
func (x *Index) afterTerm(key []byte) ([]byte, error) {
	start := len(x.Prefix()) + 1
	if len(key) >= start && key[start-1] == groupList {
		start += groupHashBytes
	}
	if len(key) > start {
		if row, err := keys.SkipBytes(key[start:]); err == nil && len(row) > 0 {
			return row, nil
		}
	}
	return nil, pgerror.Newf(pgerror.DataCorrupted, "an entry of index %q has no primary key", x.Index.Name)
}

// Query returns a query that selects at least the rows for which "column operator v" is true. The column is the key
// column at a position, and v has the type operand. The column's class must support the condition.
func (x *Index) Query(
	ctx *types.Context, position int, operator string, operand *types.T, v types.Datum,
) (Query, error) {
	if x.err != nil || v.Null {
		return NoRows, x.err
	}
	q, err := x.searching(position).Query(ctx, operator, operand, v)
	return q.inList(string(x.appendList(nil, position)), UsesSegments(x.Index)), err
}

// searching returns the codec of a key column for a new query.
func (x *Index) searching(position int) Codec {
	if l, ok := x.codecs[position].(learner); ok {
		l.countQuery()
	}
	return x.codecs[position]
}

// Within returns a query that selects at least the rows in which the key column at a position is no farther from v
// than radius. The column's class must support nearest-neighbor searches, and must not be that of a vector index.
func (x *Index) Within(
	ctx *types.Context, position int, operand *types.T, v types.Datum, radius float64,
) (Query, error) {
	if x.err != nil {
		return NoRows, x.err
	}
	q, err := x.searching(position).(Measurer).Within(ctx, operand, v, radius)
	return q.inList(string(x.appendList(nil, position)), UsesSegments(x.Index)), err
}

// Widen returns the radius for Within after a smaller one has selected too few rows. The first radius follows 0, and
// the last is infinite.
func (x *Index) Widen(position int, operand *types.T, v types.Datum, radius float64) float64 {
	return x.codecs[position].(Measurer).Widen(operand, v, radius)
}
