package exec

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"math"
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Rows are spilled to disk in columnar chunks of at most vector.Size rows:
//
//	bytes, rows, checksum   4 bytes each, little endian; the checksum covers the rest
//	for each column
//	  NULLs                 0: none; 1: a bitmap follows, in 64-bit words
//	  integers              the minimum (varint), a width w in bytes, and for each row
//	                        its difference from the minimum in w bytes
//	  floats                8 bytes each
//	  strings               all lengths (uvarint), then all bytes
//	  numerics              1: coefficients and scales follow, as integers; 0: like other types
//	  other types           length and bytes of each value (appendRef)
//
// Fragment results are sent between nodes in the same format, so a change requires a new fragmentVersion.
const (
	chunkHeader = 12
	// chunkBytes is the approximate in-memory size of a chunk's rows.
	chunkBytes = 16 << 10
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// rowBytes returns the memory that a row uses.
func (s *rowStore) rowBytes(row int) int64 {
	bytes := s.slot
	for c := range s.columns {
		switch column := &s.columns[c]; column.kind {
		case stringKind:
			bytes += int64(len(column.strings[row]))
		case refKind:
			bytes += types.RefSize(column.refs[row])
		}
	}
	return bytes
}

// write appends rows of a store to the run.
func (r *run) write(s *rowStore, rows []int32) error {
	for len(rows) > 0 {
		n, bytes := 0, int64(0)
		for n < len(rows) && n < vector.Size && bytes < chunkBytes {
			bytes += s.rowBytes(int(rows[n]))
			n++
		}
		// Check that the budget has room for the encoded chunk. It can be much larger than the rows are in memory,
		// because several columns of a row may share one large value, which the chunk stores once for each column.
		if bytes > vector.MaxBytes {
			chunk := account{rt: s.account.rt}
			if err := chunk.grow(bytes); err != nil {
				return err
			}
			chunk.release()
		}
		raw := r.file.appendChunk(r.file.raw[:0], s, rows[:n])
		if len(raw) > math.MaxUint32 {
			return pgerror.New(pgerror.ProgramLimitExceeded, "a row is too large for a temporary file")
		}
		r.file.raw = raw
		if len(raw) > 4*chunkBytes {
			r.file.raw = nil
		}
		if r.indexed {
			r.chunks = append(r.chunks, chunkStart{r.length, r.rows})
		}
		if err := r.append(raw); err != nil {
			return err
		}
		s.account.rt.addWork(nil, len(raw)/spilledBytesPerPair)
		r.rows += int64(n)
		r.largest = max(r.largest, bytes)
		rows = rows[n:]
	}
	return nil
}

// appendChunk encodes at most vector.Size rows of a store as a chunk.
func (f *tempFile) appendChunk(b []byte, s *rowStore, rows []int32) []byte {
	start := len(b)
	b = append(b, make([]byte, chunkHeader)...)
	for c := range s.columns {
		b = f.appendColumn(b, &s.columns[c], rows)
	}
	header := b[start:]
	binary.LittleEndian.PutUint32(header, uint32(len(header)))
	binary.LittleEndian.PutUint32(header[4:], uint32(len(rows)))
	binary.LittleEndian.PutUint32(header[8:], crc32.Checksum(header[chunkHeader:], castagnoli))
	return b
}

// readChunk replaces the rows of s with the n rows of a chunk. raw excludes the chunk's header.
func (f *tempFile) readChunk(raw []byte, s *rowStore, n int, checksum uint32) (err error) {
	if crc32.Checksum(raw, castagnoli) != checksum {
		return damagedChunk()
	}
	s.length = n
	for c := range s.columns {
		if raw, err = f.readColumn(raw, &s.columns[c], n, &s.texts); err != nil {
			return err
		}
	}
	return nil
}

// read replaces the rows of s with those of the chunk at an offset, and returns the offset of the next chunk.
func (r *run) read(s *rowStore, at int64) (next int64, err error) {
	var header [chunkHeader]byte
	if err := r.readAt(header[:], at); err != nil {
		return 0, err
	}
	length := int(binary.LittleEndian.Uint32(header[:]))
	if length < chunkHeader || at+int64(length) > r.length {
		return 0, damagedChunk()
	}
	raw := r.file.raw
	if cap(raw) < length {
		raw = make([]byte, length)
	}
	raw = raw[:length-chunkHeader]
	if err := r.readAt(raw, at+chunkHeader); err != nil {
		return 0, err
	}
	r.file.raw = raw
	if length > 4*chunkBytes {
		r.file.raw = nil
	}
	err = r.file.readChunk(raw, s, int(binary.LittleEndian.Uint32(header[4:])), binary.LittleEndian.Uint32(header[8:]))
	return at + int64(length), err
}

func damagedChunk() error {
	return pgerror.New(pgerror.DataCorrupted, "a temporary file is corrupted").
		WithHint("The store's disk may be failing.")
}

func (f *tempFile) appendColumn(b []byte, c *storedColumn, rows []int32) []byte {
	b = c.appendNulls(b, rows)
	switch c.kind {
	case intKind:
		values := make([]int64, len(rows))
		for i, row := range rows {
			values[i] = c.ints[row]
		}
		return appendInts(b, values)
	case floatKind:
		for _, row := range rows {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(c.floats[row]))
		}
	case stringKind:
		for _, row := range rows {
			b = binary.AppendUvarint(b, uint64(len(c.strings[row])))
		}
		for _, row := range rows {
			b = append(b, c.strings[row]...)
		}
	case decimalKind:
		if coefficients, scales, ok := c.smallDecimals(rows); ok {
			return appendInts(appendInts(append(b, 1), coefficients), scales)
		}
		b = f.appendRefs(append(b, 0), c, rows)
	default:
		b = f.appendRefs(b, c, rows)
	}
	return b
}

func (f *tempFile) appendRefs(b []byte, c *storedColumn, rows []int32) []byte {
	for _, row := range rows {
		if !c.null(int(row)) {
			b = f.appendRef(b, c.t, c.datum(int(row)))
		}
	}
	return b
}

func (c *storedColumn) appendNulls(b []byte, rows []int32) []byte {
	var nulls [vector.Size / 64]uint64
	any := false
	for i, row := range rows {
		if c.null(int(row)) {
			nulls[i>>6] |= 1 << (i & 63)
			any = true
		}
	}
	if !any {
		return append(b, 0)
	}
	b = append(b, 1)
	for _, word := range nulls[:(len(rows)+63)/64] {
		b = binary.LittleEndian.AppendUint64(b, word)
	}
	return b
}

func appendInts(b []byte, values []int64) []byte {
	least, greatest := slices.Min(values), slices.Max(values)
	b = binary.AppendVarint(b, least)
	width := (bits.Len64(uint64(greatest)-uint64(least)) + 7) / 8
	switch {
	case width > 4:
		width = 8
	case width == 3:
		width = 4
	}
	b = append(b, byte(width))
	switch width {
	case 1:
		for _, v := range values {
			b = append(b, byte(v-least))
		}
	case 2:
		for _, v := range values {
			b = binary.LittleEndian.AppendUint16(b, uint16(v-least))
		}
	case 4:
		for _, v := range values {
			b = binary.LittleEndian.AppendUint32(b, uint32(v-least))
		}
	case 8:
		for _, v := range values {
			b = binary.LittleEndian.AppendUint64(b, uint64(v)-uint64(least))
		}
	}
	return b
}

// smallDecimals returns the numerics of some rows as coefficients and scales. It returns false if one does not fit in
// 64 bits.
func (c *storedColumn) smallDecimals(rows []int32) (coefficients, scales []int64, ok bool) {
	coefficients, scales = make([]int64, len(rows)), make([]int64, len(rows))
	for i, row := range rows {
		if c.null(int(row)) {
			continue
		}
		d := c.decimals[row]
		if d.Scale == vector.Large {
			return nil, nil, false
		}
		coefficients[i], scales[i] = d.Coefficient, int64(d.Scale)
	}
	return coefficients, scales, true
}

// withLength returns a slice of length n, reusing s if it has the capacity.
func withLength[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n)
	}
	return s[:n]
}

// readColumn decodes n rows that appendColumn wrote, and returns the remaining bytes.
func (f *tempFile) readColumn(b []byte, c *storedColumn, n int, texts *vector.StringArena) ([]byte, error) {
	if len(b) == 0 {
		return nil, damagedChunk()
	}
	c.nulls = c.nulls[:0]
	some := b[0] != 0
	b = b[1:]
	if some {
		for range (n + 63) / 64 {
			c.nulls = append(c.nulls, binary.LittleEndian.Uint64(b))
			b = b[8:]
		}
	}
	switch c.kind {
	case intKind:
		c.ints = withLength(c.ints, n)
		return readInts(b, c.ints), nil
	case floatKind:
		c.floats = withLength(c.floats, n)
		for i := range c.floats {
			c.floats[i] = math.Float64frombits(binary.LittleEndian.Uint64(b[8*i:]))
		}
		return b[8*n:], nil
	case stringKind:
		c.strings = withLength(c.strings, n)
		var lengths [vector.Size]int
		for i := range n {
			length, read := binary.Uvarint(b)
			lengths[i], b = int(length), b[read:]
		}
		for i := range n {
			c.strings[i], b = texts.Make(b[:lengths[i]]), b[lengths[i]:]
		}
		return b, nil
	case decimalKind:
		c.decimals = withLength(c.decimals, n)
		clear(c.refs)
		small := b[0] != 0
		b = b[1:]
		if small {
			values := make([]int64, n)
			b = readInts(b, values)
			for i, v := range values {
				c.decimals[i].Coefficient = v
			}
			b = readInts(b, values)
			for i, v := range values {
				c.decimals[i].Scale = int32(v)
			}
			return b, nil
		}
	default:
		c.refs = withLength(c.refs, n)
		clear(c.refs)
	}
	for i := range n {
		if c.null(i) {
			continue
		}
		var d types.Datum
		var err error
		if d, b, err = f.readRef(b, c.t); err != nil {
			return nil, err
		}
		if c.kind == decimalKind {
			c.setNumeric(i, d.Decimal())
		} else {
			c.refs[i] = d.Ref
		}
	}
	return b, nil
}

func readInts(b []byte, out []int64) []byte {
	least, read := binary.Varint(b)
	width := int(b[read])
	b = b[read+1:]
	switch width {
	case 0:
		for i := range out {
			out[i] = least
		}
	case 1:
		for i := range out {
			out[i] = least + int64(b[i])
		}
	case 2:
		for i := range out {
			out[i] = least + int64(binary.LittleEndian.Uint16(b[2*i:]))
		}
	case 4:
		for i := range out {
			out[i] = least + int64(binary.LittleEndian.Uint32(b[4*i:]))
		}
	default:
		for i := range out {
			out[i] = int64(uint64(least) + binary.LittleEndian.Uint64(b[8*i:]))
		}
	}
	return b[width*len(out):]
}

// appendRef appends a length-prefixed value. rowenc cannot encode anonymous records, so their field types are written
// as indexes into f.tuples, which is valid only in this execution.
func (f *tempFile) appendRef(b []byte, t *types.T, d types.Datum) []byte {
	start := len(b)
	b = append(b, 0, 0, 0, 0)
	switch {
	case t.Family == types.TupleFamily:
		tuple := d.Tuple()
		b = binary.AppendUvarint(b, uint64(len(tuple.Elems)))
		b = binary.AppendUvarint(b, uint64(f.numberOf(tuple.Type)))
		for i, e := range tuple.Elems {
			b = binary.AppendUvarint(b, uint64(f.numberOf(tuple.Types[i])))
			b = f.appendElement(b, tuple.Types[i], e)
		}
	case carriesElementTypes(t):
		array := d.Array()
		elem := cmp.Or(t.Elem, array.Elem)
		b = binary.AppendUvarint(b, uint64(f.numberOf(elem)))
		b = binary.AppendUvarint(b, uint64(len(array.Dims)))
		for i := range array.Dims {
			b = binary.AppendVarint(b, int64(array.Dims[i]))
			b = binary.AppendVarint(b, int64(array.Bounds[i]))
		}
		b = binary.AppendUvarint(b, uint64(len(array.Elems)))
		for _, e := range array.Elems {
			b = f.appendElement(b, elem, e)
		}
	default:
		b = rowenc.AppendValue(b, t, d)
	}
	binary.LittleEndian.PutUint32(b[start:], uint32(len(b)-start-4))
	return b
}

// carriesElementTypes reports whether t is an array type whose values say more about their elements than t does. These
// are anyarray and the arrays of rows.
func carriesElementTypes(t *types.T) bool {
	return t.Family == types.ArrayFamily && (t.Elem == nil || t.Elem.Family == types.TupleFamily)
}

// appendElement appends a value that may be NULL.
func (f *tempFile) appendElement(b []byte, t *types.T, d types.Datum) []byte {
	if d.Null {
		return append(b, 0)
	}
	return f.appendRef(append(b, 1), t, d)
}

func (f *tempFile) numberOf(t *types.T) int {
	number, ok := f.numbers[t]
	if !ok {
		if f.numbers == nil {
			f.numbers = map[*types.T]int{}
		}
		number = len(f.tuples)
		f.numbers[t] = number
		f.tuples = append(f.tuples, t)
	}
	return number
}

// readRef decodes a value that appendRef wrote.
func (f *tempFile) readRef(b []byte, t *types.T) (d types.Datum, rest []byte, err error) {
	length := binary.LittleEndian.Uint32(b)
	b, rest = b[4:4+length], b[4+length:]
	count := func() int {
		n, read := binary.Uvarint(b)
		b = b[read:]
		return int(n)
	}
	element := func(t *types.T) (e types.Datum, err error) {
		null := b[0] == 0
		b = b[1:]
		if null {
			return types.DNull, nil
		}
		e, b, err = f.readRef(b, t)
		return e, err
	}
	switch {
	case t.Family == types.TupleFamily:
		n := count()
		if n > len(b) {
			return d, nil, damagedChunk()
		}
		tuple := &types.Tuple{Type: f.tuples[count()], Types: make([]*types.T, n), Elems: make([]types.Datum, n)}
		for i := range n {
			tuple.Types[i] = f.tuples[count()]
			if tuple.Elems[i], err = element(tuple.Types[i]); err != nil {
				return d, nil, err
			}
		}
		return types.Datum{Ref: tuple}, rest, nil
	case carriesElementTypes(t):
		array := &types.Array{Elem: f.tuples[count()]}
		for range count() {
			length, n := binary.Varint(b)
			bound, m := binary.Varint(b[n:])
			if n <= 0 || m <= 0 {
				return d, nil, damagedChunk()
			}
			b = b[n+m:]
			array.Dims, array.Bounds = append(array.Dims, int32(length)), append(array.Bounds, int32(bound))
		}
		n := count()
		if n > len(b) {
			return d, nil, damagedChunk()
		}
		array.Elems = make([]types.Datum, n)
		for i := range array.Elems {
			if array.Elems[i], err = element(array.Elem); err != nil {
				return d, nil, err
			}
		}
		return types.ArrayOf(array), rest, nil
	}
	d, err = rowenc.DecodeValue(b, t)
	return d, rest, err
}

// runReader reads the rows of a run sequentially.
type runReader struct {
	run  *run
	at   int64
	page *rowStore // the last chunk that was read
	row  int       // next row of page
	// once is set if the run is read only once, so that its disk space can be freed as it is read.
	once bool
}

func newRunReader(rt *runtime, r *run, ts []*types.T, once bool) *runReader {
	return &runReader{run: r, page: newRowStore(rt, ts), once: once}
}

// more reads the next chunk if the current one is exhausted. It returns false at the end of the run.
func (r *runReader) more() (bool, error) {
	if r.row < r.page.length {
		return true, nil
	}
	if r.at == r.run.length {
		r.close()
		return false, nil
	}
	at, err := r.run.read(r.page, r.at)
	if err != nil {
		return false, err
	}
	r.at, r.row = at, 0
	if r.once {
		r.run.drop(at)
	}
	return true, nil
}

// next fills a batch with the next rows. The batch is empty at the end of the run.
func (r *runReader) next(b *vector.Batch) error {
	b.Length = 0
	more, err := r.more()
	if more {
		r.row += r.page.emit(b, r.row)
	}
	return err
}

// close frees the reader's memory, and the run's disk space if once is set.
func (r *runReader) close() {
	r.page.reset()
	r.row = 0
	if r.once {
		r.run.release()
		r.at = 0
	}
}
