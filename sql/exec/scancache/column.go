package scancache

import (
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Column holds the decoded values of one column for all entries of a segment. It is immutable.
//
// Each value is represented by an integer: a float by its bits, a numeric by its coefficient, and a string by its
// position in a dictionary. The integers are stored as differences from the smallest, in as few bytes as possible.
type Column struct {
	base int64
	// One of these slices holds the differences.
	narrow []uint8
	short  []uint16
	medium []uint32
	wide   []uint64

	nulls      []bool // nil if there are none
	scale      int32  // of all numerics
	dictionary []string
}

// columnKey has all that the decoded values of a column depend on, apart from the entries. The ID alone is not enough,
// because a schema change can alter a type without rewriting the table.
type columnKey struct {
	id      catalog.ColumnID
	oid     types.OID
	typmod  int32
	missing string
}

// Strings are packed only if there are at most maxDictionary different ones, of at most maxWordBytes each.
const (
	maxDictionary = 256
	maxWordBytes  = 64
)

// columnOverhead is roughly the size of an empty column in bytes.
const columnOverhead = 256

// Columns sets out[i] to the column ids[i] of a segment, which it decodes on first use. out[i] is nil if the column
// cannot be packed or does not fit in the cache. The caller must then decode it from the entries.
func (c *Cache) Columns(s *Segment, layout *rowenc.Layout, ids []catalog.ColumnID, out []*Column) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var absent []catalog.ColumnID
	for _, id := range ids {
		if _, known := s.columns[keyOf(layout, id)]; !known && isPackable(layout.Table.Column(id).Type) {
			absent = append(absent, id)
		}
	}
	if len(absent) > 0 && c.canGrow(s, int64(8*len(absent)*s.Len())) {
		packed, err := s.decode(layout, absent)
		if err != nil {
			return err
		}
		if s.columns == nil {
			s.columns = map[columnKey]*Column{}
		}
		for i, id := range absent {
			if c.grow(s, packed[i].size()) {
				s.columns[keyOf(layout, id)] = packed[i]
			}
		}
	}
	for i, id := range ids {
		out[i] = s.columns[keyOf(layout, id)]
	}
	return nil
}

func keyOf(layout *rowenc.Layout, id catalog.ColumnID) columnKey {
	c := layout.Table.Column(id)
	return columnKey{id, c.Type.OID, c.Type.Typmod, string(c.Missing)}
}

func isPackable(t *types.T) bool {
	switch t.Family {
	case types.BoolFamily, types.IntFamily, types.FloatFamily, types.DecimalFamily, types.BytesFamily:
		return true
	}
	return false
}

// decode returns the given columns, or nil for those whose values cannot be packed.
func (s *Segment) decode(layout *rowenc.Layout, ids []catalog.ColumnID) ([]*Column, error) {
	decoder, err := rowenc.NewDecoder(layout, ids)
	if err != nil {
		return nil, err
	}
	page, values := decoder.NewPage(), new(vector.Vector)
	builders := make([]*columnBuilder, len(ids))
	for i := range builders {
		builders[i] = &columnBuilder{values: make([]int64, 0, s.Len()), scale: -1}
	}
	var entries []kvpb.KeyValue
	for first := 0; first < s.Len(); first += vector.Size {
		entries = s.AppendEntries(entries[:0], first, min(first+vector.Size, s.Len()))
		if err := page.Locate(entries, nil); err != nil {
			return nil, err
		}
		for i, b := range builders {
			if b == nil {
				continue
			}
			values.Reset(decoder.Types()[i])
			err := page.Column(i, values, nil, len(entries))
			if err != nil && err != rowenc.ErrOutOfLine {
				return nil, err
			}
			if err != nil || !b.add(values, len(entries)) {
				builders[i] = nil
			}
		}
		if !slices.ContainsFunc(builders, func(b *columnBuilder) bool { return b != nil }) {
			break
		}
	}
	columns := make([]*Column, len(ids))
	for i, b := range builders {
		if b != nil {
			columns[i] = b.finish()
		}
	}
	return columns, nil
}

// columnBuilder collects the integers of a Column. The capacity of values is the number of entries.
type columnBuilder struct {
	values     []int64
	nulls      []bool
	scale      int32 // -1 before the first numeric
	dictionary []string
	codes      map[string]int64
}

// add appends the first n values of v. It returns false if the column cannot be packed.
func (b *columnBuilder) add(v *vector.Vector, n int) bool {
	for i := range n {
		value := int64(0)
		switch {
		case v.Null(i):
			if b.nulls == nil {
				b.nulls = make([]bool, cap(b.values))
			}
			b.nulls[len(b.values)] = true
		case v.Type.Family == types.FloatFamily:
			value = int64(math.Float64bits(v.Floats[i]))
		case v.Type.Family == types.DecimalFamily:
			d := v.Decimals[i]
			if d.Scale == vector.Large || (b.scale >= 0 && d.Scale != b.scale) {
				return false
			}
			value, b.scale = d.Coefficient, d.Scale
		case v.Type.Family == types.BytesFamily:
			value = b.code(v.Strings[i])
			if value < 0 {
				return false
			}
		default:
			value = v.Ints[i]
		}
		b.values = append(b.values, value)
	}
	return true
}

// code returns the position of a string in the dictionary, or -1 if it cannot be added.
func (b *columnBuilder) code(s string) int64 {
	code, known := b.codes[s]
	switch {
	case known:
		return code
	case len(b.dictionary) == maxDictionary || len(s) > maxWordBytes:
		return -1
	case b.codes == nil:
		b.codes = map[string]int64{}
	}
	code, s = int64(len(b.dictionary)), strings.Clone(s)
	b.codes[s], b.dictionary = code, append(b.dictionary, s)
	return code
}

func (b *columnBuilder) finish() *Column {
	c := &Column{nulls: b.nulls, scale: max(b.scale, 0), dictionary: b.dictionary}
	if len(b.values) == 0 {
		return c
	}
	if c.dictionary == nil {
		c.dictionary = []string{""} // for a column of strings that has only NULLs
	}
	c.base = slices.Min(b.values)
	switch spread := uint64(slices.Max(b.values) - c.base); {
	case spread <= math.MaxUint8:
		c.narrow = pack[uint8](b.values, c.base)
	case spread <= math.MaxUint16:
		c.short = pack[uint16](b.values, c.base)
	case spread <= math.MaxUint32:
		c.medium = pack[uint32](b.values, c.base)
	default:
		c.wide = pack[uint64](b.values, c.base)
	}
	return c
}

type difference interface {
	uint8 | uint16 | uint32 | uint64
}

func pack[D difference](values []int64, base int64) []D {
	packed := make([]D, len(values))
	for i, value := range values {
		packed[i] = D(value - base)
	}
	return packed
}

// size returns the memory of the column in bytes. c may be nil.
func (c *Column) size() int64 {
	size := columnOverhead
	if c != nil {
		size += len(c.narrow) + 2*len(c.short) + 4*len(c.medium) + 8*len(c.wide) + len(c.nulls)
		for _, word := range c.dictionary {
			size += 16 + len(word)
		}
	}
	return int64(size)
}

// Read sets position i of v to the value of entry first+i, for the first n positions in selection, or for 0 to n-1 if
// selection is nil. v must have the column's type, enough capacity, and no NULLs at those positions.
func (c *Column) Read(v *vector.Vector, first int, selection []int32, n int) {
	switch {
	case c.narrow != nil:
		unpack(c, c.narrow[first:], v, selection, n)
	case c.short != nil:
		unpack(c, c.short[first:], v, selection, n)
	case c.medium != nil:
		unpack(c, c.medium[first:], v, selection, n)
	default:
		unpack(c, c.wide[first:], v, selection, n)
	}
	if c.nulls == nil {
		return
	}
	for _, i := range positions(selection, n) {
		if c.nulls[first+int(i)] {
			v.SetNull(int(i))
		}
	}
}

func unpack[D difference](c *Column, packed []D, v *vector.Vector, selection []int32, n int) {
	base := c.base
	switch at := positions(selection, n); v.Type.Family {
	case types.FloatFamily:
		for _, i := range at {
			v.Floats[i] = math.Float64frombits(uint64(base + int64(packed[i])))
		}
	case types.DecimalFamily:
		to, scale := v.Decimals, c.scale
		for _, i := range at {
			to[i] = vector.Decimal{Coefficient: base + int64(packed[i]), Scale: scale}
		}
	case types.BytesFamily:
		to, words := v.Strings, c.dictionary[base:]
		for _, i := range at {
			to[i] = words[packed[i]]
		}
	default:
		to := v.Ints
		for _, i := range at {
			to[i] = base + int64(packed[i])
		}
	}
}

// allPositions is the selection of a whole batch.
var allPositions = func() (all [vector.Size]int32) {
	for i := range all {
		all[i] = int32(i)
	}
	return all
}()

func positions(selection []int32, n int) []int32 {
	if selection == nil {
		return allPositions[:n]
	}
	return selection[:n]
}
