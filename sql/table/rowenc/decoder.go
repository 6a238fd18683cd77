package rowenc

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// needsValueCopy reports whether a key column's datum d must also be stored in the entry's value, because decoding the
// key would not restore it exactly. For example, the numeric 1.00 decodes from a key as 1. d must not be NULL, and
// KeyIsLossy must be true for its type.
func needsValueCopy(t *types.T, d types.Datum) bool {
	switch t.Family {
	case types.FloatFamily:
		return d.I == math.MinInt64 // -0
	case types.DecimalFamily:
		v := d.Decimal()
		if v.Form != apd.Finite {
			return false
		}
		if v.Coeff.Sign() == 0 {
			return v.Exponent != 0 || v.Negative
		}
		// The key decodes to the smallest non-negative scale that represents the value.
		if v.Exponent == 0 {
			return false
		}
		if v.Exponent > 0 {
			return true
		}
		if v.Coeff.IsUint64() {
			return v.Coeff.Uint64()%10 == 0
		}
		text := v.Coeff.String()
		return text[len(text)-1] == '0'
	case types.BytesFamily:
		if t.OID == oidBPChar && t.SortKey == nil {
			return padded([]byte(strings.TrimRight(d.S, " ")), int(t.Typmod)-4) != d.S
		}
	}
	return true
}

// Decoder decodes selected columns from the entries of one index. It is not safe for concurrent use.
type Decoder struct {
	// Chunks fetches the values that are stored out of line. It may be nil if no wanted column can have any.
	Chunks ChunkReader

	layout *Layout
	// slots maps a column ID to its position in the output, or to -1 if the column is not wanted.
	slots    []int32
	wanted   []catalog.ColumnID
	typs     []*types.T
	missing  []types.Datum
	someMiss bool
	// keyUpTo is the number of leading columns of an entry's key that must be read to reach all wanted ones.
	// fromPrimary is set if a wanted column must be read from the primary key that a unique index stores in the entry's
	// value.
	keyUpTo     int
	fromPrimary bool
	wantsValue  bool
	// storedRow is the position of catalog.StoredRowColumn in the output, or -1.
	storedRow int
	// wantsLarge is set if a wanted column may be stored out of line. fetched has the values that were fetched last.
	wantsLarge bool
	fetched    map[valueID]types.Datum

	// DecodeTo uses these fields to find the wanted columns that an entry lacks. It increments row for each entry, and
	// sets seen[i] to that number when it decodes wanted column i. That avoids clearing seen for each entry.
	seen []uint32
	row  uint32
	// texts allocates the decoded strings.
	texts vector.StringArena
}

// NewDecoder returns a Decoder whose output has column wanted[i] at position i. The columns must be distinct and
// present in the index (Layout.Contains).
func NewDecoder(l *Layout, wanted []catalog.ColumnID) (*Decoder, error) {
	d := &Decoder{layout: l, slots: make([]int32, len(l.Table.Columns)+1), wanted: wanted, storedRow: -1}
	for i := range d.slots {
		d.slots[i] = -1
	}
	d.missing = make([]types.Datum, len(wanted))
	for i, id := range wanted {
		if id.IsSystem() {
			if err := d.wantSystemColumn(i, id); err != nil {
				return nil, err
			}
			continue
		}
		c := &l.Table.Columns[id-1]
		d.slots[id] = int32(i)
		d.typs = append(d.typs, c.Type)
		d.missing[i] = types.DNull
		if c.Missing != nil && l.Index.Encoding == catalog.PrimaryEncoding {
			v, err := DecodeValue(c.Missing, c.Type)
			if err != nil {
				return nil, err
			}
			d.missing[i], d.someMiss = v, true
		}
		if !l.Contains(id) {
			return nil, damaged("index " + l.Index.Name + " lacks column " + c.Name)
		}
		inValue := true
		for j := range l.key {
			if l.key[j].column == id {
				d.keyUpTo = max(d.keyUpTo, j+1)
				inValue = KeyIsLossy(c.Type)
			}
		}
		for j := range l.suffix {
			if l.suffix[j].column != id {
				continue
			}
			inValue = KeyIsLossy(c.Type)
			if l.Index.Unique {
				d.fromPrimary = true
			} else {
				d.keyUpTo = max(d.keyUpTo, len(l.key)+j+1)
			}
		}
		d.wantsValue = d.wantsValue || inValue
		d.wantsLarge = d.wantsLarge || (inValue && l.primary == nil && kindOf(c.Type) == wireBytes)
	}
	return d, nil
}

// wantSystemColumn makes xmin, xmax or the stored row the output at position i. A visible row has no deleter, so xmax
// is always 0.
func (d *Decoder) wantSystemColumn(i int, id catalog.ColumnID) error {
	if !d.layout.Contains(id) {
		return damaged("index " + d.layout.Index.Name + " lacks column " + d.layout.Table.Column(id).Name)
	}
	d.typs, d.missing[i] = append(d.typs, d.layout.Table.Column(id).Type), types.Int(0)
	switch id {
	case catalog.StoredRowColumn:
		d.storedRow = i
	case catalog.XMinColumn:
		d.slots[writerColumn], d.missing[i], d.wantsValue = int32(i), types.Int(catalog.FrozenTransactionID), true
	}
	return nil
}

// Types returns the types of the output's columns.
func (d *Decoder) Types() []*types.T { return d.typs }

// NeedsValue reports whether any wanted column may be in the pair's value.
func (d *Decoder) NeedsValue() bool { return d.wantsValue || d.fromPrimary }

// Decode sets out[i] to the entry's wanted column i. The datums do not share memory with key or value. A malformed
// entry causes SQLSTATE XX001.
func (d *Decoder) Decode(key, value []byte, out []types.Datum) error {
	if err := d.fetchFor(value); err != nil {
		return err
	}
	return d.decode(key, value, out)
}

// decode is Decode for an entry whose large values have been fetched.
func (d *Decoder) decode(key, value []byte, out []types.Datum) error {
	copy(out, d.missing)
	if d.storedRow >= 0 {
		out[d.storedRow] = types.String(string(value))
	}
	if d.keyUpTo > 0 {
		if err := d.decodeKey(key, func(slot int32, v types.Datum) { out[slot] = v }); err != nil {
			return err
		}
	}
	if !d.NeedsValue() {
		return nil
	}
	return d.eachColumn(value,
		func(slot int32, v types.Datum) { out[slot] = v },
		func(slot int32, raw []byte) (err error) {
			out[slot], err = DecodeValue(raw, d.typs[slot])
			return err
		})
}

// decodeKey calls set for each wanted column in the key.
func (d *Decoder) decodeKey(key []byte, set func(slot int32, v types.Datum)) error {
	l := d.layout
	rest, err := l.keyColumnBytes(key)
	if err != nil {
		return err
	}
	for i := 0; i < d.keyUpTo; i++ {
		c := l.keyColumnAt(i)
		slot := d.slots[c.column]
		if slot < 0 {
			rest, err = SkipKey(rest, c.typ, c.descending)
		} else {
			var v types.Datum
			rest, v, err = DecodeKey(rest, c.typ, c.descending)
			set(slot, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// eachColumn visits the wanted columns in an entry's value, and passes each one's output position (slot) to a callback.
// The callback set receives the primary key columns that a unique index stores, explicit NULLs and large values. The
// callback raw receives the encoded bytes of every other column.
func (d *Decoder) eachColumn(
	value []byte, set func(slot int32, v types.Datum), raw func(slot int32, raw []byte) error,
) error {
	l := d.layout
	if !isKnownFormat(value) {
		return errUnknownFormat()
	}
	rest := value[1:]
	if l.primary != nil && l.Index.Unique {
		length, n := binary.Uvarint(rest)
		if n <= 0 || length > uint64(len(rest)-n) {
			return damaged("invalid primary key in an index entry")
		}
		pk := rest[n : n+int(length)]
		rest = rest[n+int(length):]
		for i := 0; d.fromPrimary && i < len(l.primary); i++ {
			c := &l.primary[i]
			slot := d.slots[c.column]
			var v types.Datum
			var err error
			if pk, v, err = DecodeKey(pk, c.typ, c.descending); err != nil {
				return err
			}
			if slot >= 0 {
				set(slot, v)
			}
		}
	}
	id := uint32(0)
	for len(rest) > 0 {
		delta, kind, column, after, err := nextColumn(rest)
		if err != nil {
			return err
		}
		rest = after
		id += delta
		if id >= uint32(len(d.slots)) || d.slots[id] < 0 {
			continue
		}
		if kind == wireElsewhere {
			var v types.Datum
			v, err = d.elsewhere(column)
			set(d.slots[id], v)
		} else {
			err = raw(d.slots[id], column)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// PrimaryKey returns, for an entry of a unique secondary index, the key of its
// row in the primary index.
func (l *Layout) PrimaryKey(b []byte, primary *Layout, value []byte) ([]byte, error) {
	if l.primary == nil || !l.Index.Unique || len(value) == 0 || value[0] != formatVersion {
		return nil, damaged("index entry has no primary key")
	}
	length, n := binary.Uvarint(value[1:])
	if n <= 0 || length > uint64(len(value)-1-n) {
		return nil, damaged("invalid primary key in an index entry")
	}
	return primary.appendEncodedKey(b, value[1+n:1+n+int(length)])
}

// DefaultBytes returns the size of the values that the decoder holds for rows that are older than a column.
func (d *Decoder) DefaultBytes() (bytes int64) {
	for i := 0; d.someMiss && i < len(d.missing); i++ {
		bytes += d.missing[i].Size()
	}
	return bytes
}
