package rowenc

import (
	"encoding/binary"
	"math"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// DecodeTo sets position row of columns[i] to the entry's wanted column i. The vectors must have the types that Types
// returns. Their values do not share memory with key or value.
func (d *Decoder) DecodeTo(key, value []byte, columns []*vector.Vector, row int) error {
	if d.seen == nil {
		d.seen = make([]uint32, len(d.wanted))
	}
	d.row++
	if d.row == 0 { // The counter has wrapped around, so old entries of seen could match it again.
		clear(d.seen)
		d.row = 1
	}
	if d.storedRow >= 0 {
		columns[d.storedRow].Set(row, types.String(d.texts.Make(value)))
		d.seen[d.storedRow] = d.row
	}
	if err := d.fetchFor(value); err != nil {
		return err
	}
	if d.keyUpTo > 0 {
		if err := d.keyTo(key, columns, row); err != nil {
			return err
		}
	}
	if d.NeedsValue() {
		if err := d.valueTo(value, columns, row); err != nil {
			return err
		}
	}
	for i, seen := range d.seen {
		if seen != d.row {
			columns[i].Set(row, d.missing[i])
		}
	}
	return nil
}

func (d *Decoder) keyTo(key []byte, columns []*vector.Vector, row int) error {
	l := d.layout
	rest, err := l.keyColumnBytes(key)
	if err != nil {
		return err
	}
	for i := 0; i < d.keyUpTo; i++ {
		c := l.keyColumnAt(i)
		slot := d.slots[c.column]
		if slot < 0 {
			if rest, err = SkipKey(rest, c.typ, c.descending); err != nil {
				return err
			}
			continue
		}
		var v types.Datum
		if rest, v, err = DecodeKey(rest, c.typ, c.descending); err != nil {
			return err
		}
		columns[slot].Set(row, v)
		d.seen[slot] = d.row
	}
	return nil
}

func (d *Decoder) valueTo(value []byte, columns []*vector.Vector, row int) error {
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
		if d.fromPrimary {
			if err := d.primaryTo(rest[n:n+int(length)], columns, row); err != nil {
				return err
			}
		}
		rest = rest[n+int(length):]
	}
	id := uint32(0)
	for len(rest) > 0 {
		delta, kind, raw, after, err := nextColumn(rest)
		if err != nil {
			return err
		}
		rest = after
		id += delta
		if id >= uint32(len(d.slots)) || d.slots[id] < 0 {
			continue
		}
		slot := d.slots[id]
		d.seen[slot] = d.row
		if kind == wireElsewhere {
			v, err := d.elsewhere(raw)
			if err != nil {
				return err
			}
			columns[slot].Set(row, v)
		} else if err := d.columnTo(columns[slot], row, raw); err != nil {
			return err
		}
	}
	return nil
}

// primaryTo decodes the wanted columns of the primary key in a unique index's entry.
func (d *Decoder) primaryTo(pk []byte, columns []*vector.Vector, row int) error {
	for i := range d.layout.primary {
		c := &d.layout.primary[i]
		var v types.Datum
		var err error
		if pk, v, err = DecodeKey(pk, c.typ, c.descending); err != nil {
			return err
		}
		if slot := d.slots[c.column]; slot >= 0 {
			columns[slot].Set(row, v)
			d.seen[slot] = d.row
		}
	}
	return nil
}

// columnTo decodes a column's bytes into a row of v.
func (d *Decoder) columnTo(v *vector.Vector, row int, raw []byte) error {
	switch v.Type.Family {
	case types.BoolFamily, types.IntFamily:
		i, n := binary.Varint(raw)
		if n <= 0 {
			return damaged("truncated integer")
		}
		v.Ints[row] = i
	case types.FloatFamily:
		if len(raw) < 8 {
			return damaged("truncated float")
		}
		v.Floats[row] = math.Float64frombits(binary.LittleEndian.Uint64(raw))
	case types.BytesFamily, types.UnknownFamily, types.VoidFamily:
		if v.Type.OID == types.TidOID {
			tid, err := decodeTIDValue(raw)
			v.Set(row, tid)
			return err
		}
		v.Strings[row] = d.texts.Make(raw)
	case types.DecimalFamily:
		if err := decimalTo(v, row, raw); err != nil {
			return err
		}
	default:
		value, err := DecodeValue(raw, v.Type)
		if err != nil {
			return err
		}
		v.Refs[row] = value.Ref
	}
	if v.HasNulls {
		v.UnsetNull(row)
	}
	return nil
}

// decimalTo decodes a numeric into a row of v, without allocating if it is small.
func decimalTo(v *vector.Vector, row int, raw []byte) error {
	if len(raw) >= 2 && len(raw) <= 2+7 && raw[0] <= storedNegative && raw[1] < 0x80 {
		if exponent := int32(raw[1]>>1) ^ -int32(raw[1]&1); exponent <= 0 {
			coefficient := int64(0)
			for _, c := range raw[2:] {
				coefficient = coefficient<<8 | int64(c)
			}
			if raw[0] == storedNegative {
				coefficient = -coefficient
			}
			v.Decimals[row] = vector.Decimal{Coefficient: coefficient, Scale: -exponent}
			return nil
		}
	}
	d := new(apd.Decimal)
	if err := decodeDecimal(d, raw); err != nil {
		return err
	}
	v.SetNumeric(row, d)
	return nil
}
