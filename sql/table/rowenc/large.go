package rowenc

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file stores large values out of line, as PostgreSQL's TOAST does. The row keeps a reference, which consists of
// the value's ID and its length, and the value is divided into chunks under keys of its own:
//
//	<keys.LargeValues><ID><chunk number> → up to chunkBytes of the value
//
// Two invariants hold. An ID is never used for another value, so any version of a chunk has the right bytes, and
// fetching it needs no snapshot (large_fetch.go). And a value belongs to exactly one row: the transaction that removes
// the last reference also deletes the chunks, so both have the same history and are garbage collected alike.

const (
	// inlineRowBytes is the size to which an Encoder tries to reduce a row. It is about PostgreSQL's.
	inlineRowBytes = 2000
	// A value stays in its row if it has fewer bytes than minLargeBytes, or minMainBytes with STORAGE MAIN.
	minLargeBytes = 512
	minMainBytes  = 8000
	chunkBytes    = 256 << 10
	// unchargedBytes is the size up to which the copies of a row's columns are free.
	unchargedBytes = 4 << 20
)

// valueID identifies a large value within its table. It begins with the time, so that the values of consecutive
// insertions are adjacent, and ends with random bytes.
type valueID [16]byte

func newValueID() (id valueID) {
	binary.BigEndian.PutUint64(id[:], uint64(time.Now().UnixNano()))
	binary.BigEndian.PutUint64(id[8:], rand.Uint64())
	return id
}

// reference stands for a value that is stored out of line.
type reference struct {
	id    valueID
	bytes int
}

// maxValueBytes is PostgreSQL's limit on the size of a value.
const maxValueBytes = 1 << 30

func (r reference) append(b []byte) []byte {
	return binary.AppendUvarint(append(b, r.id[:]...), uint64(r.bytes))
}

func decodeReference(raw []byte) (r reference, _ error) {
	size, n := binary.Uvarint(raw[copy(r.id[:], raw):])
	if n <= 0 || size == 0 || size > maxValueBytes {
		return r, damaged("invalid reference to a large value")
	}
	r.bytes = int(size)
	return r, nil
}

func (r reference) chunks() int { return (r.bytes + chunkBytes - 1) / chunkBytes }

// chunkKey returns the key of a chunk in newly allocated memory.
func (l *Layout) chunkKey(id valueID, chunk int) []byte {
	key := append(append(make([]byte, 0, len(l.largePrefix)+len(id)+2), l.largePrefix...), id[:]...)
	return binary.BigEndian.AppendUint16(key, uint16(chunk))
}

// LargePrefix returns the common prefix of the keys of the large values that the rows of a primary index refer to. The
// caller must not modify it.
func (l *Layout) LargePrefix() []byte { return l.largePrefix }

// HasReferences reports whether an entry's value has a column that is stored out of line.
func HasReferences(value []byte) bool { return len(value) > 0 && value[0] == formatWithReferences }

// storedColumn is a column in the value of a primary index.
type storedColumn struct {
	id   catalog.ColumnID
	kind wireKind
	raw  []byte // see nextColumn
}

func (c *storedColumn) isReference() bool { return c.kind == wireElsewhere && c.raw != nil }

// append appends the column to a value whose last column has the given ID.
func (c *storedColumn) append(b []byte, last catalog.ColumnID) []byte {
	b = binary.AppendUvarint(b, uint64(c.id-last)*wireKinds+uint64(c.kind))
	if c.kind == wireBytes || c.kind == wireElsewhere {
		b = binary.AppendUvarint(b, uint64(len(c.raw)))
	}
	return append(b, c.raw...)
}

// appendColumns appends the columns of a value of a primary index, which they alias.
func appendColumns(columns []storedColumn, value []byte) (_ []storedColumn, err error) {
	if !isKnownFormat(value) {
		return nil, errUnknownFormat()
	}
	var c storedColumn
	for rest := value[1:]; len(rest) > 0; {
		var delta uint32
		if delta, c.kind, c.raw, rest, err = nextColumn(rest); err != nil {
			return nil, err
		}
		c.id += catalog.ColumnID(delta)
		columns = append(columns, c)
	}
	return columns, nil
}

// StoredLength returns the length of a column of variable size in a value of a primary index, without fetching it. The
// result is NULL if the column is NULL or absent.
func StoredLength(value []byte, column catalog.ColumnID) (types.Datum, error) {
	var few [16]storedColumn
	columns, err := appendColumns(few[:0], value)
	switch i := slices.IndexFunc(columns, func(c storedColumn) bool { return c.id == column }); {
	case i < 0 || (columns[i].kind == wireElsewhere && columns[i].raw == nil):
		return types.DNull, err
	case columns[i].isReference():
		r, err := decodeReference(columns[i].raw)
		return types.Int(int64(r.bytes)), err
	default:
		return types.Int(int64(len(columns[i].raw))), nil
	}
}

// EachChunk calls visit with the key of each chunk that a row refers to, given its value in the primary index.
func (l *Layout) EachChunk(value []byte, visit func(key []byte)) error {
	if !HasReferences(value) {
		return nil
	}
	columns, err := appendColumns(nil, value)
	for i := 0; err == nil && i < len(columns); i++ {
		err = l.eachChunkOf(&columns[i], visit)
	}
	return err
}

func (l *Layout) eachChunkOf(c *storedColumn, visit func(key []byte)) error {
	if !c.isReference() {
		return nil
	}
	r, err := decodeReference(c.raw)
	for chunk := 0; err == nil && chunk < r.chunks(); chunk++ {
		visit(l.chunkKey(r.id, chunk))
	}
	return err
}

// Previous is the version of a row that a write replaces. Its zero value stands for none.
type Previous struct {
	// Value is the row's value in the primary index. It may be nil unless catalog.Table.MayHaveLargeValues.
	Value []byte
	// Row has the decoded columns, except for those that are set in Unread, which may be nil. The new version takes
	// those from Value as they are.
	Row    []types.Datum
	Unread []bool
}

// Chunk is the write of a part of a large value. Value is nil for a deletion.
type Chunk struct{ Key, Value []byte }

// Encoder encodes the values of a primary index, and moves large columns out of line. It is not safe for concurrent
// use.
type Encoder struct {
	layout  *Layout
	columns []storedColumn
	chunks  []Chunk
}

// NewEncoder returns an Encoder for the layout of a primary index.
func NewEncoder(l *Layout) *Encoder { return &Encoder{layout: l} }

// Append appends a row's value to b, with writer as its xmin unless that is 0. The caller must also write the chunks,
// in the same transaction. It owns their keys and values, but the slice is valid only until the next call. A large
// value that is the same in the previous version is not written again. The error is 54000 if the row is too large, and
// 53200 if the budget of ctx has no room for its encoding.
func (e *Encoder) Append(
	ctx *types.Context, b []byte, row []types.Datum, writer uint32, previous *Previous,
) (_ []byte, _ []Chunk, err error) {
	clear(e.chunks)
	e.chunks = e.chunks[:0]
	defer func() { clear(e.columns) }()
	e.columns = e.columns[:0]
	if previous.Unread != nil || HasReferences(previous.Value) {
		if e.columns, err = appendColumns(e.columns, previous.Value); err != nil {
			return nil, nil, err
		}
	}
	size, release, err := e.charge(ctx, row)
	if err != nil {
		return nil, nil, err
	}
	defer release()
	start, inline := len(b), b
	if size > inlineRowBytes { // The chunks will alias this buffer.
		inline, start = make([]byte, 0, size+len(previous.Value)+16*len(e.layout.value)), 0
	}
	if inline, err = e.appendInline(inline, row, writer, previous); err != nil {
		return nil, nil, err
	}
	switch {
	case size > inlineRowBytes:
		b, err = e.appendReduced(b, inline)
	case len(inline)-start > inlineRowBytes:
		b, err = e.appendReduced(b, bytes.Clone(inline[start:]))
	default:
		b = inline
	}
	return b, e.chunks, err
}

// Inline returns a row's value with all its columns in line, which is not fit for storage. The error is 53200.
func (e *Encoder) Inline(ctx *types.Context, row []types.Datum) ([]byte, error) {
	_, release, err := e.charge(ctx, row)
	if err != nil {
		return nil, err
	}
	defer release()
	return e.layout.appendValue(nil, row, math.MaxInt)
}

// charge pays for encoding a row, and returns the length of its strings. The session has been charged for the largest
// column, but the others may all share its memory until they are encoded.
func (e *Encoder) charge(ctx *types.Context, row []types.Datum) (length int, release func(), err error) {
	var largest, copies int64
	for i := range e.layout.value {
		d := &row[e.layout.value[i].ordinal]
		size := d.Size()
		length += len(d.S)
		copies, largest = copies+min(size, largest), max(size, largest)
	}
	release, err = ctx.Hold(copies - unchargedBytes)
	return length, release, err
}

// appendInline appends a value in which only the columns that e.columns already has out of line are references. It adds
// the deletions of the other references to e.chunks.
func (e *Encoder) appendInline(b []byte, row []types.Datum, writer uint32, previous *Previous) ([]byte, error) {
	start, stored, last := len(b), e.columns, catalog.ColumnID(0)
	b = appendWriter(append(b, formatVersion), writer)
	for i := range e.layout.value {
		c := &e.layout.value[i]
		for len(stored) > 0 && stored[0].id < c.column { // This is xmin or a dropped column.
			if err := e.release(&stored[0]); err != nil {
				return nil, err
			}
			stored = stored[1:]
		}
		d, unread := row[c.ordinal], previous.Unread != nil && previous.Unread[c.ordinal]
		if len(stored) > 0 && stored[0].id == c.column {
			old := &stored[0]
			stored = stored[1:]
			if unread || (old.isReference() && isIdentical(c.typ, previous.Row[c.ordinal], d)) {
				if old.isReference() {
					b[start] = formatWithReferences
				}
				b, last = old.append(b, last), c.column
				continue
			}
			if err := e.release(old); err != nil {
				return nil, err
			}
		}
		if !unread {
			b, last = c.append(b, d, last)
		}
	}
	for i := range stored {
		if err := e.release(&stored[i]); err != nil {
			return nil, err
		}
	}
	return b, nil
}

func (e *Encoder) release(c *storedColumn) error {
	return e.layout.eachChunkOf(c, func(key []byte) { e.chunks = append(e.chunks, Chunk{Key: key}) })
}

// isIdentical reports whether two values are not NULL and have the same encoding.
func isIdentical(t *types.T, a, b types.Datum) bool {
	switch {
	case a.Null || b.Null:
		return false
	case t.Family == types.BytesFamily:
		return a.S == b.S
	}
	return bytes.Equal(AppendValue(nil, t, a), AppendValue(nil, t, b))
}

// appendReduced appends a value after moving its largest columns out of line, until it is small enough or has no more
// that can be moved. The chunks alias value.
func (e *Encoder) appendReduced(b, value []byte) (_ []byte, err error) {
	clear(e.columns)
	if e.columns, err = appendColumns(e.columns[:0], value); err != nil {
		return nil, err
	}
	var movable []*storedColumn
	for i := range e.columns {
		if c := &e.columns[i]; c.kind == wireBytes && e.layout.mayMove(c) {
			movable = append(movable, c)
		}
	}
	slices.SortStableFunc(movable, func(a, b *storedColumn) int { return cmp.Compare(len(b.raw), len(a.raw)) })
	format, size := value[0], len(value)
	for _, c := range movable {
		if size <= inlineRowBytes {
			break
		}
		if len(c.raw) > maxValueBytes {
			return nil, e.tooBig(len(c.raw), maxValueBytes)
		}
		r, number := reference{newValueID(), len(c.raw)}, 0
		for chunk := range slices.Chunk(c.raw, chunkBytes) {
			e.chunks = append(e.chunks, Chunk{e.layout.chunkKey(r.id, number), chunk})
			number++
		}
		c.kind, c.raw = wireElsewhere, r.append(nil)
		format, size = formatWithReferences, size-r.bytes+len(c.raw)
	}
	if size > MaxRowBytes {
		return nil, e.tooBig(size, MaxRowBytes).
			WithHint("Use ALTER TABLE ... SET STORAGE EXTENDED, or split large values across several rows.")
	}
	b, last := append(b, format), catalog.ColumnID(0)
	for i := range e.columns {
		b, last = e.columns[i].append(b, last), e.columns[i].id
	}
	return b, nil
}

func (e *Encoder) tooBig(size, limit int) *pgerror.Error {
	return pgerror.Newf(pgerror.ProgramLimitExceeded, "row is too big: size %d, maximum size %d", size, limit).
		WithDetail("The row belongs to table \"%s\".", e.layout.Table.Name)
}

// mayMove reports whether an inline column may be stored out of line.
func (l *Layout) mayMove(stored *storedColumn) bool {
	if len(stored.raw) < minLargeBytes || !l.Table.MayHaveLargeValues() || l.Index.IsKeyColumn(stored.id) {
		return false
	}
	c := l.Table.Column(stored.id)
	staysInRow := c.Storage == 'p' || (c.Storage == 'm' && len(stored.raw) < minMainBytes)
	return c.MayBeLarge() && !staysInRow
}
