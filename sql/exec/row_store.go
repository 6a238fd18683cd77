package exec

import (
	"math"
	"slices"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// kind identifies the Go type that stores the values of a type family.
type kind uint8

const (
	intKind kind = iota
	floatKind
	stringKind
	decimalKind
	refKind
)

func kindOf(t *types.T) kind {
	switch t.Family {
	case types.BoolFamily, types.IntFamily:
		return intKind
	case types.FloatFamily:
		return floatKind
	case types.DecimalFamily:
		return decimalKind
	case types.IntervalFamily, types.ArrayFamily, types.TupleFamily, types.RangeFamily, types.MultirangeFamily:
		return refKind
	default:
		return stringKind
	}
}

// storedColumn is a column of a rowStore. Unlike a vector, it can have any length.
type storedColumn struct {
	t        *types.T
	kind     kind
	nulls    []uint64 // one bit per row; may be shorter than the column
	ints     []int64
	floats   []float64
	strings  []string
	decimals []vector.Decimal
	refs     []any // for numerics, holds only those too large for decimals, and ends after the last of them
}

func (c *storedColumn) null(i int) bool {
	w := i >> 6
	return w < len(c.nulls) && c.nulls[w]&(1<<(i&63)) != 0
}

func (c *storedColumn) setNull(i int) {
	for i>>6 >= len(c.nulls) {
		c.nulls = append(c.nulls, 0)
	}
	c.nulls[i>>6] |= 1 << (i & 63)
}

// append appends value i of v. at must be the column's current length. It returns the size of the value's
// variable-length data, such as a string's bytes, which rowStore.slot does not include.
func (c *storedColumn) append(v *vector.Vector, i, at int) int64 {
	null := v.Null(i)
	if null {
		c.setNull(at)
	}
	switch c.kind {
	case intKind:
		c.ints = append(c.ints, v.Ints[i])
	case floatKind:
		c.floats = append(c.floats, v.Floats[i])
	case stringKind:
		if null {
			c.strings = append(c.strings, "")
			return 0
		}
		c.strings = append(c.strings, v.Strings[i])
		return int64(len(v.Strings[i]))
	case decimalKind:
		c.decimals = append(c.decimals, v.Decimals[i])
		if v.Decimals[i].Scale == vector.Large && !null {
			return c.setLarge(at, v.Refs[i])
		}
	default:
		if null {
			c.refs = append(c.refs, nil)
			return 0
		}
		c.refs = append(c.refs, v.Refs[i])
		return types.RefSize(v.Refs[i])
	}
	return 0
}

// setLarge stores a numeric that does not fit in decimals, and returns its size.
func (c *storedColumn) setLarge(at int, ref any) int64 {
	for len(c.refs) <= at {
		c.refs = append(c.refs, nil)
	}
	c.refs[at] = ref
	return types.RefSize(ref)
}

// setNumeric stores a numeric at an existing position. It returns the extra bytes that the value needs if it is too
// large for the 64-bit form, and otherwise 0.
func (c *storedColumn) setNumeric(at int, d *apd.Decimal) int64 {
	var ok bool
	if c.decimals[at], ok = vector.DecimalOf(d); !ok {
		return c.setLarge(at, d)
	}
	return 0
}

// numeric returns a numeric that is not NULL.
func (c *storedColumn) numeric(i int) *apd.Decimal {
	if c.decimals[i].Scale == vector.Large {
		return c.refs[i].(*apd.Decimal)
	}
	return c.decimals[i].Numeric()
}

// ownLast copies the last value if it is a string, so that it does not keep a shared buffer alive.
func (c *storedColumn) ownLast(texts *vector.StringArena) {
	if c.kind == stringKind {
		last := &c.strings[len(c.strings)-1]
		*last = texts.Copy(*last)
	}
}

// appendDatum appends d. at must be the column's current length. It returns the size of the value's variable-length
// data.
func (c *storedColumn) appendDatum(d types.Datum, at int) int64 {
	if d.Null {
		c.setNull(at)
	}
	switch c.kind {
	case intKind:
		c.ints = append(c.ints, d.I)
	case floatKind:
		c.floats = append(c.floats, math.Float64frombits(uint64(d.I)))
	case stringKind:
		c.strings = append(c.strings, d.S)
		return int64(len(d.S))
	case decimalKind:
		c.decimals = append(c.decimals, vector.Decimal{})
		if d.Ref != nil {
			return c.setNumeric(at, d.Decimal())
		}
	default:
		c.refs = append(c.refs, d.Ref)
		return types.RefSize(d.Ref)
	}
	return 0
}

// copyTo copies value i of the column to position to of v.
func (c *storedColumn) copyTo(v *vector.Vector, to, i int) {
	if c.null(i) {
		v.SetNull(to)
		return
	}
	if v.HasNulls {
		v.UnsetNull(to)
	}
	switch c.kind {
	case intKind:
		v.Ints[to] = c.ints[i]
	case floatKind:
		v.Floats[to] = c.floats[i]
	case stringKind:
		v.Strings[to] = c.strings[i]
	case decimalKind:
		v.Decimals[to] = c.decimals[i]
		if v.Decimals[to].Scale == vector.Large {
			v.SetRef(to, c.refs[i])
		}
	default:
		v.Refs[to] = c.refs[i]
	}
}

// gather copies value source[i] of the column to position i of v, for each i in r whose source is not -1.
func (c *storedColumn) gather(v *vector.Vector, source []int32, r rows) {
	if r.selection == nil && len(c.nulls) == 0 {
		source = source[:r.n]
		switch c.kind {
		case intKind:
			for i, row := range source {
				v.Ints[i] = c.ints[row]
			}
			return
		case floatKind:
			for i, row := range source {
				v.Floats[i] = c.floats[row]
			}
			return
		case stringKind:
			for i, row := range source {
				v.Strings[i] = c.strings[row]
			}
			return
		case decimalKind:
			if len(c.refs) == 0 {
				for i, row := range source {
					v.Decimals[i] = c.decimals[row]
				}
				return
			}
		}
	}
	for n := range r.n {
		if i := r.at(n); source[i] >= 0 {
			c.copyTo(v, i, int(source[i]))
		}
	}
}

func (c *storedColumn) datum(i int) types.Datum {
	if c.null(i) {
		return types.DNull
	}
	switch c.kind {
	case intKind:
		return types.Datum{I: c.ints[i]}
	case floatKind:
		return types.Float(c.floats[i])
	case stringKind:
		return types.Datum{S: c.strings[i]}
	case decimalKind:
		return types.Decimal(c.numeric(i))
	default:
		return types.Datum{Ref: c.refs[i]}
	}
}

func (c *storedColumn) reset() {
	clear(c.strings)
	clear(c.refs)
	c.nulls, c.ints, c.floats, c.strings, c.decimals, c.refs = c.nulls[:0], c.ints[:0], c.floats[:0], c.strings[:0],
		c.decimals[:0], c.refs[:0]
}

// keep compacts the column to the given rows, which must be in ascending order. It returns the total size of their
// variable-length data.
func (c *storedColumn) keep(rows []int32, texts *vector.StringArena) (bytes int64) {
	nulls := c.nulls
	c.nulls = nil
	old := *c
	old.nulls = nulls
	for to, from := range rows {
		if old.null(int(from)) {
			c.setNull(to)
		}
		switch c.kind {
		case intKind:
			c.ints[to] = c.ints[from]
		case floatKind:
			c.floats[to] = c.floats[from]
		case stringKind:
			c.strings[to] = texts.Copy(c.strings[from])
			bytes += int64(len(c.strings[to]))
		case decimalKind:
			c.decimals[to] = c.decimals[from]
			if c.decimals[to].Scale == vector.Large && !old.null(int(from)) {
				bytes += c.setLarge(to, c.refs[from])
			} else if to < len(c.refs) {
				c.refs[to] = nil
			}
		default:
			c.refs[to] = c.refs[from]
			bytes += types.RefSize(c.refs[to])
		}
	}
	switch n := len(rows); c.kind {
	case intKind:
		c.ints = c.ints[:n]
	case floatKind:
		c.floats = c.floats[:n]
	case stringKind:
		clear(c.strings[n:])
		c.strings = c.strings[:n]
	case decimalKind:
		c.decimals = c.decimals[:n]
		clear(c.refs[min(n, len(c.refs)):])
	default:
		clear(c.refs[n:])
		c.refs = c.refs[:n]
	}
	return bytes
}

// keptRows is the largest number of rows whose buffers a store retains for reuse.
const keptRows = 4096

// rowStore stores rows in memory by column. Rows are numbered from 0. Added rows are charged to the budget by the next
// call of fits or charge, normally once per batch.
type rowStore struct {
	columns   []storedColumn
	length    int
	slot      int64 // fixed size of a row, in bytes
	uncharged int64 // bytes added since the last charge
	texts     vector.StringArena
	account   account
}

func newRowStore(rt *runtime, ts []*types.T) *rowStore {
	s := &rowStore{columns: make([]storedColumn, len(ts)), account: account{rt: rt}}
	for i, t := range ts {
		s.columns[i] = storedColumn{t: t, kind: kindOf(t)}
		switch s.columns[i].kind {
		case intKind, floatKind:
			s.slot += 8
		default:
			s.slot += 16
		}
	}
	s.slot += s.slot / 4 // allow for the slices' spare capacity
	return s
}

// appendRow adds the row at position i of some vectors. It copies strings, because its callers keep only a few rows of
// each batch, and a shared string would keep the batch's whole buffer alive.
func (s *rowStore) appendRow(columns []*vector.Vector, i int) {
	s.uncharged += s.slot
	for c := range s.columns {
		s.uncharged += s.columns[c].append(columns[c], i, s.length)
		s.columns[c].ownLast(&s.texts)
	}
	s.length++
}

// appendDatums adds a row of datums.
func (s *rowStore) appendDatums(row []types.Datum) {
	s.uncharged += s.slot
	for c := range s.columns {
		s.uncharged += s.columns[c].appendDatum(row[c], s.length)
	}
	s.length++
}

// appendBatch adds all rows of a batch.
func (s *rowStore) appendBatch(b *vector.Batch) { s.appendVectors(b.Columns, rowsOf(b)) }

// appendVectors adds rows of vectors.
func (s *rowStore) appendVectors(columns []*vector.Vector, r rows) {
	few := 4*r.n < r.end()
	bytes := s.slot * int64(r.n)
	for c := range s.columns {
		column, v := &s.columns[c], columns[c]
		for n := range r.n {
			bytes += column.append(v, r.at(n), s.length+n)
			if few {
				column.ownLast(&s.texts)
			}
		}
	}
	s.length += r.n
	s.uncharged += bytes
}

// charge charges the added rows to the budget. It fails with 53200 if they do not fit.
func (s *rowStore) charge() error {
	n := s.uncharged
	s.uncharged = 0
	return s.account.grow(n)
}

// fits charges the added rows to the budget. It returns false if the caller should spill rows and release their memory.
func (s *rowStore) fits() (bool, error) {
	n := s.uncharged
	s.uncharged = 0
	fits, err := s.account.fits(n)
	return fits && !(s.account.rt.env.ForceSpill && s.length > 0), err
}

// emit fills a batch with the rows starting at first, and returns their number.
func (s *rowStore) emit(b *vector.Batch, first int) int {
	if invariants.Enabled && first > s.length {
		invariants.Violated("row %d is read from a store of %d rows", first, s.length)
	}
	n := min(s.length-first, vector.Size)
	b.Reset()
	for c := range s.columns {
		column := &s.columns[c]
		v := b.Columns[c]
		v.Prepare(column.t, n)
		switch column.kind {
		case intKind:
			copy(v.Ints, column.ints[first:first+n])
		case floatKind:
			copy(v.Floats, column.floats[first:first+n])
		case stringKind:
			copy(v.Strings, column.strings[first:first+n])
		case decimalKind:
			copy(v.Decimals, column.decimals[first:first+n])
			for i := first; i < min(first+n, len(column.refs)); i++ {
				if column.refs[i] != nil {
					v.SetRef(i-first, column.refs[i])
				}
			}
		default:
			copy(v.Refs, column.refs[first:first+n])
		}
		for i := 0; len(column.nulls) > 0 && i < n; i++ {
			if column.null(first + i) {
				v.SetNull(i)
			}
		}
	}
	b.Length = n
	return n
}

// emitOrdered fills a batch with the rows listed in order[first:], and returns their number.
func (s *rowStore) emitOrdered(b *vector.Batch, order []int32, first int) int {
	n := min(len(order)-first, vector.Size)
	b.Reset()
	for c := range s.columns {
		v := b.Columns[c]
		v.Prepare(s.columns[c].t, n)
		s.columns[c].gather(v, order[first:], rows{n: n})
	}
	b.Length = n
	return n
}

// keep compacts the store to the given rows, which must be in ascending order.
func (s *rowStore) keep(rows []int32) error {
	if invariants.Enabled && !slices.IsSorted(rows) {
		invariants.Violated("the rows that a store keeps are not in ascending order")
	}
	bytes := s.slot * int64(len(rows))
	for c := range s.columns {
		bytes += s.columns[c].keep(rows, &s.texts)
	}
	s.length, s.uncharged = len(rows), 0
	return s.account.resize(bytes)
}

// reset discards the rows, but retains small buffers for reuse.
func (s *rowStore) reset() {
	if s.length > keptRows {
		for c := range s.columns {
			s.columns[c] = storedColumn{t: s.columns[c].t, kind: s.columns[c].kind}
		}
	} else {
		for c := range s.columns {
			s.columns[c].reset()
		}
	}
	s.length, s.uncharged = 0, 0
	s.account.release()
}
