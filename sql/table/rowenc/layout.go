package rowenc

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// keyColumn is a column within a key.
type keyColumn struct {
	ordinal    int // position in the row
	column     catalog.ColumnID
	typ        *types.T
	descending bool
	nullsFirst bool
}

func (c *keyColumn) append(b []byte, d types.Datum) ([]byte, error) {
	if d.Null {
		return AppendNullKey(b, c.nullsFirst), nil
	}
	return AppendKey(b, c.typ, d, c.descending)
}

// valueColumn is a column within a pair's value.
type valueColumn struct {
	ordinal int
	column  catalog.ColumnID
	typ     *types.T
	// alsoInKey is set if the column is part of the key too. It is then written to the value only if the key does not
	// preserve it exactly, as for the numeric 1.00 (see needsValueCopy).
	alsoInKey bool
	// hasMissing is set if the column has a value for rows that are older than the column (catalog.Column.Missing). An
	// absent column then means that value, so a NULL must be written explicitly.
	hasMissing bool
}

// append appends a value of the column, unless its absence says the same. last is the ID of the last column that has
// been written, before and after.
func (c *valueColumn) append(b []byte, d types.Datum, last catalog.ColumnID) ([]byte, catalog.ColumnID) {
	switch {
	case d.Null && c.hasMissing:
		return (&storedColumn{id: c.column, kind: wireElsewhere}).append(b, last), c.column
	case d.Null || (c.alsoInKey && !needsValueCopy(c.typ, d)):
		return b, last
	}
	return appendColumn(b, uint32(c.column-last), c.typ, d), c.column
}

// These are the size limits of an index entry, without the values that are stored out of line. Exceeding one causes
// SQLSTATE 54000. An entry is one key-value pair in one Raft command, which each replica copies several times while its
// range can do nothing else. Keys are limited further because they are constantly compared, and copied into locks and
// caches.
const (
	MaxRowBytes = 16 << 20
	MaxKeyBytes = 64 << 10
)

// Layout describes how one index of a table is encoded in keys and values. It is immutable and safe for concurrent use.
type Layout struct {
	Table *catalog.Table
	Index *catalog.Index

	prefix, largePrefix []byte

	key     []keyColumn   // the index's key columns
	suffix  []keyColumn   // the primary key columns that are not in key
	primary []keyColumn   // all primary key columns; nil for PrimaryEncoding
	value   []valueColumn // sorted by column ID
}

// NewLayout returns the layout of ix, which must be an index of t.
func NewLayout(t *catalog.Table, ix *catalog.Index) *Layout {
	l := &Layout{Table: t, Index: ix, prefix: t.IndexPrefix(ix)}
	if ix.Recorded {
		l.prefix = append(l.prefix, entriesPart)
	}
	inKey := map[catalog.ColumnID]bool{}
	for _, c := range ix.Columns {
		l.key = append(l.key, newKeyColumn(t, c))
		inKey[c.Column] = true
	}
	var inValue []catalog.ColumnID
	if ix.Encoding == catalog.PrimaryEncoding {
		l.largePrefix = keys.LargeValues(uint32(t.ID), uint32(ix.ID))
		for i := range t.Columns {
			c := &t.Columns[i]
			isStored := !c.Dropped && c.Computed == ""
			if isStored && (!inKey[c.ID] || KeyIsLossy(c.Type)) {
				inValue = append(inValue, c.ID)
			}
		}
	} else {
		for _, c := range t.Primary.Columns {
			k := newKeyColumn(t, c)
			l.primary = append(l.primary, k)
			if !inKey[c.Column] {
				l.suffix = append(l.suffix, k)
				inKey[c.Column] = true
			}
		}
		for id := range inKey {
			if KeyIsLossy(t.Columns[id-1].Type) {
				inValue = append(inValue, id)
			}
		}
		for _, id := range ix.Stored {
			if !inKey[id] {
				inValue = append(inValue, id)
			}
		}
		slices.Sort(inValue)
		inValue = slices.Compact(inValue)
	}
	for _, id := range inValue {
		l.value = append(l.value, valueColumn{
			ordinal: int(id) - 1, column: id, typ: t.Columns[id-1].Type, alsoInKey: inKey[id],
			hasMissing: ix.Encoding == catalog.PrimaryEncoding && t.Columns[id-1].Missing != nil && !inKey[id],
		})
	}
	return l
}

func newKeyColumn(t *catalog.Table, c catalog.IndexColumn) keyColumn {
	return keyColumn{
		ordinal: int(c.Column) - 1, column: c.Column, typ: t.KeyType(c), descending: c.Descending,
		nullsFirst: c.NullsFirst,
	}
}

// Prefix returns the common prefix of the index's keys. The caller must not modify it.
func (l *Layout) Prefix() []byte { return l.prefix }

// AppendKey appends the key of a row's entry. The error is 54000 if the key is too long.
func (l *Layout) AppendKey(b []byte, row []types.Datum) ([]byte, error) {
	b, err := l.appendFirstColumn(b, row[l.key[0].ordinal])
	null := row[l.key[0].ordinal].Null
	// A key that is far too long is not completed, because each of its columns may be a copy of one large value.
	for i := 1; i < len(l.key) && err == nil && len(b) <= unchargedBytes; i++ {
		d := row[l.key[i].ordinal]
		null = null || d.Null
		b, err = l.key[i].append(b, d)
	}
	if err != nil {
		return nil, err
	}
	if !l.keyIsUnique(null) {
		if b, err = appendKeyColumns(b, l.suffix, row); err != nil {
			return nil, err
		}
	}
	if len(b) > MaxKeyBytes {
		return nil, pgerror.Newf(pgerror.ProgramLimitExceeded, "index row size %d exceeds maximum %d for index \"%s\"",
			len(b), MaxKeyBytes, l.Index.Name).
			WithHint("Index a hash of the value, in a column of its own.")
	}
	return b, nil
}

// keyIsUnique reports whether the index's key columns alone identify an entry, so that the primary key need not be
// appended. The null parameter says whether one of the entry's key columns is NULL, in which case a unique index
// normally allows duplicates.
func (l *Layout) keyIsUnique(null bool) bool {
	isDistinct := null && !l.Index.NullsNotDistinct
	return l.Index.Encoding == catalog.PrimaryEncoding || (l.Index.Unique && !isDistinct)
}

// HasEntryFor reports whether the index has an entry for a row. That is false if the row fails a partial index's
// predicate.
func (l *Layout) HasEntryFor(row []types.Datum) bool {
	p := l.Index.Predicate
	return p == 0 || (!row[p-1].Null && row[p-1].Bool())
}

// MustBeUnique reports whether a row's entry could have the same key as another row's. The writer must then check that
// the key does not exist.
func (l *Layout) MustBeUnique(row []types.Datum) bool {
	if l.Index.Encoding == catalog.PrimaryEncoding {
		return true
	}
	if !l.Index.Unique || !l.HasEntryFor(row) {
		return false
	}
	for i := range l.key {
		if row[l.key[i].ordinal].Null {
			return l.Index.NullsNotDistinct
		}
	}
	return true
}

func appendKeyColumns(b []byte, columns []keyColumn, row []types.Datum) ([]byte, error) {
	var err error
	for i := range columns {
		c := &columns[i]
		if b, err = c.append(b, row[c.ordinal]); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// AppendPartialKey appends the index's prefix and the encoding of values, which belong to the first len(values) of
// KeyColumns. The result is the prefix of all entries with these values. exact is true if it is the complete key of the
// only possible entry.
func (l *Layout) AppendPartialKey(b []byte, values []types.Datum) (key []byte, exact bool, err error) {
	if len(values) == 0 {
		return append(b, l.prefix...), false, nil
	}
	b, err = l.appendFirstColumn(b, values[0])
	null := values[0].Null
	for i := 1; i < len(values) && err == nil; i++ {
		null = null || (values[i].Null && i < len(l.key))
		b, err = l.keyColumnAt(i).append(b, values[i])
	}
	if err != nil {
		return nil, false, err
	}
	columns := len(l.key)
	if !l.keyIsUnique(null) {
		columns += len(l.suffix)
	}
	return b, len(values) == columns, nil
}

// KeyColumns returns the index's key columns, followed for a non-unique index by the remaining primary key columns.
// They define the scan order, and the values that AppendPartialKey accepts.
func (l *Layout) KeyColumns() []catalog.IndexColumn {
	columns := slices.Clone(l.Index.Columns)
	if l.keyIsUnique(false) {
		return columns
	}
	for _, c := range l.suffix {
		columns = append(columns, catalog.IndexColumn{
			Column: c.column, Descending: c.descending, NullsFirst: c.nullsFirst,
		})
	}
	return columns
}

// KeyColumn returns the type of the column at a position of KeyColumns, and
// whether it is descending.
func (l *Layout) KeyColumn(i int) (*types.T, bool) {
	c := l.keyColumnAt(i)
	return c.typ, c.descending
}

func (l *Layout) keyColumnAt(i int) *keyColumn {
	if i < len(l.key) {
		return &l.key[i]
	}
	return &l.suffix[i-len(l.key)]
}

// Contains reports whether the index's entries hold the column.
func (l *Layout) Contains(column catalog.ColumnID) bool {
	if column.IsSystem() {
		return column != catalog.TIDColumn && l.Index.Encoding == catalog.PrimaryEncoding
	}
	has := func(c keyColumn) bool { return c.column == column }
	_, inValue := slices.BinarySearchFunc(l.value, column, func(c valueColumn, id catalog.ColumnID) int {
		return cmp.Compare(c.column, id)
	})
	return inValue || slices.ContainsFunc(l.key, has) || slices.ContainsFunc(l.primary, has)
}

// writerColumn is the ID under which a value of the primary index stores xmin. No other column has it, so it comes
// first.
const writerColumn = 0

// appendWriter appends xmin, unless it is 0.
func appendWriter(b []byte, writer uint32) []byte {
	if writer == 0 {
		return b
	}
	return binary.AppendVarint(append(b, writerColumn*wireKinds+byte(wireVarint)), int64(writer))
}

// AppendValue appends the value of a row's entry, with all columns inline and without xmin. The rows that are stored in
// a primary index need an Encoder instead. The error is 54000 if the value is too long.
func (l *Layout) AppendValue(b []byte, row []types.Datum) ([]byte, error) {
	return l.appendValue(b, row, MaxRowBytes)
}

func (l *Layout) appendValue(b []byte, row []types.Datum, mostBytes int) ([]byte, error) {
	start := len(b)
	b = append(b, formatVersion)
	if l.primary != nil && l.Index.Unique {
		var scratch [64]byte
		pk, err := appendKeyColumns(scratch[:0], l.primary, row)
		if err != nil {
			return nil, err
		}
		b = binary.AppendUvarint(b, uint64(len(pk)))
		b = append(b, pk...)
	}
	last := catalog.ColumnID(0)
	for i := range l.value {
		b, last = l.value[i].append(b, row[l.value[i].ordinal], last)
		if len(b)-start > mostBytes {
			return nil, pgerror.Newf(pgerror.ProgramLimitExceeded,
				"index row size %d exceeds maximum %d for index \"%s\"", len(b)-start, mostBytes, l.Index.Name).
				WithHint("Do not include large columns in the index.")
		}
	}
	return b, nil
}

// Entry returns a row's key and value in newly allocated memory.
func (l *Layout) Entry(row []types.Datum) (key, value []byte, err error) {
	if key, err = l.AppendKey(nil, row); err != nil {
		return nil, nil, err
	}
	value, err = l.AppendValue(nil, row)
	return key, value, err
}

// afterWriter returns the columns of a value of a primary index that follow xmin.
func afterWriter(value []byte) []byte {
	columns := value[min(1, len(value)):]
	if len(columns) == 0 || columns[0] != writerColumn*wireKinds+byte(wireVarint) {
		return columns
	}
	_, n := binary.Varint(columns[1:])
	return columns[1+max(n, 0):]
}

// SameColumns reports whether two values of a primary index differ at most in xmin.
func SameColumns(a, b []byte) bool { return bytes.Equal(afterWriter(a), afterWriter(b)) }

// WithWriter returns a copy of a value of a primary index with another xmin.
func WithWriter(value []byte, writer uint32) []byte {
	return append(appendWriter(slices.Clone(value[:min(1, len(value))]), writer), afterWriter(value)...)
}
