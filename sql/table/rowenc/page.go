package rowenc

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Page decodes many entries of an index lazily, one column at a time. Locate finds the offsets of the wanted columns,
// and Column then decodes one column for selected entries, so that the columns of entries that a filter drops are never
// decoded. A Page is not safe for concurrent use.
type Page struct {
	decoder *Decoder
	// last is the highest ID of a wanted column that may be in an entry's value, or 0 if there is none.
	last    uint32
	columns []pageColumn
	entries []kvpb.KeyValue
}

// pageColumn is a wanted column.
type pageColumn struct {
	keyPosition     int // position in the index key, or -1
	primaryPosition int // position in the primary key within a unique index's value, or -1
	ranges          []byteRange
	// recent is a small cache of decoded strings, hashed by a few of their bytes, because flags and codes repeat often.
	recent []string
}

// byteRange locates a column within an entry's value. The zero range means that the column is absent, which is
// unambiguous because a value begins with its version. For a column of the kind wireElsewhere, the two ends are swapped
// and start is one higher, so that it is always greater than end.
type byteRange struct{ start, end uint32 }

// elsewhere returns the bytes of a column of the kind wireElsewhere, as nextColumn does.
func (r byteRange) elsewhere(value []byte) []byte {
	if r.start-1 == r.end {
		return nil
	}
	return value[r.end : r.start-1]
}

// NewPage returns a Page for a decoder's columns.
func (d *Decoder) NewPage() *Page {
	p := &Page{decoder: d, columns: make([]pageColumn, len(d.wanted))}
	l := d.layout
	for i, id := range d.wanted {
		c := &p.columns[i]
		c.keyPosition = slices.IndexFunc(l.key, func(k keyColumn) bool { return k.column == id })
		if at := slices.IndexFunc(l.suffix, func(k keyColumn) bool { return k.column == id }); at >= 0 &&
			!l.Index.Unique {
			c.keyPosition = len(l.key) + at
		}
		c.primaryPosition = slices.IndexFunc(l.primary, func(k keyColumn) bool { return k.column == id })
		if c.keyPosition >= 0 || !l.Index.Unique {
			c.primaryPosition = -1
		}
		if slices.ContainsFunc(l.value, func(v valueColumn) bool { return v.column == id }) {
			p.last = max(p.last, uint32(id))
		} else if id == catalog.XMinColumn {
			p.last = max(p.last, writerColumn+1)
		}
	}
	return p
}

// Locate finds the wanted columns in at most vector.Size entries, which must not change until the next call.
// Unless selection is nil, Column may be called only for the positions that it lists.
func (p *Page) Locate(entries []kvpb.KeyValue, selection []int32) error {
	p.entries = entries
	for i := range p.columns {
		c := &p.columns[i]
		if len(c.ranges) < len(entries) {
			c.ranges = make([]byteRange, vector.Size)
		} else {
			clear(c.ranges[:len(entries)])
		}
	}
	if p.last == 0 {
		return nil
	}
	for i := 0; selection == nil && i < len(entries); i++ {
		if err := p.locate(i, entries[i].Value); err != nil {
			return err
		}
	}
	for _, i := range selection {
		if err := p.locate(int(i), entries[i].Value); err != nil {
			return err
		}
	}
	return nil
}

func (p *Page) locate(entry int, value []byte) error {
	_, at, err := p.decoder.layout.primaryBytes(value)
	if err != nil {
		return err
	}
	slots, id := p.decoder.slots, uint32(0)
	for at < len(value) {
		header := uint64(value[at])
		at++
		if header >= 0x80 {
			var n int
			header, n = binary.Uvarint(value[at-1:])
			if n <= 0 || header/wireKinds > math.MaxUint32 {
				return damaged("invalid column header")
			}
			at += n - 1
		}
		var found byteRange
		switch kind := wireKind(header % wireKinds); kind {
		case wireVarint:
			start := at
			for at < len(value) && value[at] >= 0x80 {
				at++
			}
			at++
			found = byteRange{uint32(start), uint32(at)}
		case wireFixed64:
			found = byteRange{uint32(at), uint32(at + 8)}
			at += 8
		default:
			length, n := uint64(0), 1
			if at < len(value) && value[at] < 0x80 {
				length = uint64(value[at])
			} else {
				length, n = binary.Uvarint(value[at:])
				if n <= 0 || length > MaxRowBytes {
					return damaged("invalid column length")
				}
			}
			found = byteRange{uint32(at + n), uint32(at + n + int(length))}
			at += n + int(length)
			if kind == wireElsewhere {
				found = byteRange{found.end + 1, found.start}
			}
		}
		if at > len(value) {
			return damaged("truncated column")
		}
		id += uint32(header / wireKinds)
		if id < uint32(len(slots)) && slots[id] >= 0 {
			p.columns[slots[id]].ranges[entry] = found
		}
		if id >= p.last {
			break
		}
	}
	return nil
}

// primaryBytes returns the primary key in an entry's value, or nil if it has none, and the offset of the first column.
func (l *Layout) primaryBytes(value []byte) (pk []byte, at int, err error) {
	if !isKnownFormat(value) {
		return nil, 0, errUnknownFormat()
	}
	if l.primary == nil || !l.Index.Unique {
		return nil, 1, nil
	}
	length, n := binary.Uvarint(value[1:])
	if n <= 0 || length > uint64(len(value)-1-n) {
		return nil, 0, damaged("invalid primary key in an index entry")
	}
	at = 1 + n + int(length)
	return value[1+n : at], at, nil
}

// Column decodes wanted column i into v, for the first n positions in selection, or for 0 to n-1 if selection is nil. v
// must have the column's type and enough capacity. Its values do not share memory with the entries. It fetches the
// large values together, so the entries should have passed Decoder.Fit.
func (p *Page) Column(i int, v *vector.Vector, selection []int32, n int) error {
	c := &p.columns[i]
	var large []wantedValue
	var largeRows []int
	for k := range n {
		row := k
		if selection != nil {
			row = int(selection[k])
		}
		at := c.ranges[row]
		if at.end == 0 {
			if err := p.decodeAbsent(i, v, row); err != nil {
				return err
			}
			continue
		}
		if at.start > at.end {
			raw := at.elsewhere(p.entries[row].Value)
			if raw == nil {
				v.SetNull(row)
				continue
			}
			r, err := decodeReference(raw)
			if err != nil {
				return err
			}
			large, largeRows = append(large, wantedValue{r, int32(i)}), append(largeRows, row)
			continue
		}
		raw := p.entries[row].Value[at.start:at.end]
		switch v.Type.Family {
		case types.BoolFamily, types.IntFamily:
			if len(raw) == 1 {
				v.Ints[row] = int64(raw[0]>>1) ^ -int64(raw[0]&1)
				continue
			}
			value, size := binary.Varint(raw)
			if size <= 0 {
				return damaged("truncated integer")
			}
			v.Ints[row] = value
		case types.BytesFamily:
			if v.Type.OID != types.TidOID {
				v.Strings[row] = c.text(p.decoder, raw)
			} else if err := p.decoder.columnTo(v, row, raw); err != nil {
				return err
			}
		case types.DecimalFamily:
			if err := decimalTo(v, row, raw); err != nil {
				return err
			}
		default:
			if err := p.decoder.columnTo(v, row, raw); err != nil {
				return err
			}
		}
	}
	if large == nil {
		return nil
	}
	return p.fetchInto(v, largeRows, large)
}

// fetchInto sets some rows of v to large values.
func (p *Page) fetchInto(v *vector.Vector, rows []int, values []wantedValue) error {
	if err := p.decoder.fetch(values); err != nil {
		return err
	}
	for k, row := range rows {
		v.Set(row, p.decoder.fetched[values[k].id])
	}
	return nil
}

// text returns raw as a string, from the cache of recent strings if possible.
func (c *pageColumn) text(d *Decoder, raw []byte) string {
	const most = 32
	if len(raw) == 0 || len(raw) > most {
		return d.texts.Make(raw)
	}
	if c.recent == nil {
		c.recent = make([]string, 64)
	}
	last := len(raw) - 1
	recent := &c.recent[(uint(raw[0])+3*uint(raw[last/4])+5*uint(raw[last/2])+7*uint(raw[last])+uint(last))%64]
	if *recent != string(raw) {
		*recent = d.texts.Make(raw)
	}
	return *recent
}

// decodeAbsent sets wanted column i of an entry whose value does not contain that column. The column is decoded from
// the index key or the stored primary key if it is part of one. Otherwise it is NULL or, if the row is older than the
// column, has the column's Missing value.
func (p *Page) decodeAbsent(i int, v *vector.Vector, row int) error {
	c, l := &p.columns[i], p.decoder.layout
	switch {
	case i == p.decoder.storedRow:
		v.Set(row, types.String(p.decoder.texts.Make(p.entries[row].Value)))
		return nil
	case c.keyPosition >= 0:
		columns, err := l.keyColumnBytes(p.entries[row].Key)
		if err != nil {
			return err
		}
		return keyColumnTo(v, row, columns, l.keyColumnAt, c.keyPosition)
	case c.primaryPosition >= 0:
		pk, _, err := l.primaryBytes(p.entries[row].Value)
		if err != nil {
			return err
		}
		return keyColumnTo(v, row, pk, func(i int) *keyColumn { return &l.primary[i] }, c.primaryPosition)
	default:
		v.Set(row, p.decoder.missing[i])
		return nil
	}
}

// keyColumnTo decodes the column at a position of a key into a row of v.
func keyColumnTo(v *vector.Vector, row int, key []byte, column func(int) *keyColumn, position int) (err error) {
	for i := range position {
		c := column(i)
		if key, err = SkipKey(key, c.typ, c.descending); err != nil {
			return err
		}
	}
	c := column(position)
	_, d, err := DecodeKey(key, c.typ, c.descending)
	if err == nil {
		v.Set(row, d)
	}
	return err
}

// Release drops the references to the entries and to the cached strings.
func (p *Page) Release() {
	p.entries = nil
	for i := range p.columns {
		clear(p.columns[i].recent)
	}
}
