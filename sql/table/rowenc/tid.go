package rowenc

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/types"
)

// The system column ctid is a one-to-one function of a row's primary key. The narrow tids, which fit PostgreSQL's
// format, are numbered from (0,1) in slots, so that the integer key 1 has the ctid (0,1):
//
//	one integer within ±2^45      slot (key-1) modulo 2^46
//	other keys of up to 5 bytes   slot 2^46 + the number whose bytes are 1 and the encoded key
//	longer keys                   a wide tid, whose offset is that number
const (
	// slotsPerBlock leaves out the offset 0, which is invalid in PostgreSQL, and the offset of wideTIDKey.
	slotsPerBlock  = math.MaxUint16 - 1
	integerSlots   = 1 << 46
	narrowKeyBytes = 5
)

// TID returns the ctid of the row whose primary key has the given types and values, none of which is NULL.
func TID(ts []*types.T, key []types.Datum) (_ types.Datum, err error) {
	if slot, ok := integerSlot(ts, key); ok {
		return slotTID(slot), nil
	}
	var scratch [48]byte
	b := append(scratch[:0], 1)
	for i, t := range ts {
		if isString(t) {
			b = AppendTextKey(b, key[i].S, false) // A collation's sort key could not be decoded.
		} else if b, err = AppendKey(b, t, key[i], false); err != nil {
			return types.DNull, err
		}
	}
	if len(b) > 1+narrowKeyBytes {
		return types.WideTID(b), nil
	}
	number := int64(0)
	for _, c := range b {
		number = number<<8 | int64(c)
	}
	return slotTID(integerSlots + number), nil
}

func isIntegerKey(ts []*types.T) bool { return len(ts) == 1 && ts[0].Family == types.IntFamily }

func isString(t *types.T) bool { return t.Family == types.BytesFamily && t.Category == 'S' }

// integerSlot returns the slot of a key that is one integer within ±2^45, and false for any other key.
func integerSlot(ts []*types.T, key []types.Datum) (int64, bool) {
	k := key[0].I
	return (k - 1) & (integerSlots - 1), isIntegerKey(ts) && -integerSlots/2 < k && k <= integerSlots/2
}

func slotTID(slot int64) types.Datum { return types.NarrowTID(slotNumber(slot)) }

// slotNumber returns the argument of types.NarrowTID for a slot.
func slotNumber(slot int64) int64 { return slot/slotsPerBlock<<16 | (slot%slotsPerBlock + 1) }

// TID returns the ctid of a row of the table whose primary index has the layout l.
func (l *Layout) TID(row []types.Datum) (types.Datum, error) {
	ts, key := make([]*types.T, len(l.key)), make([]types.Datum, len(l.key))
	for i, c := range l.key {
		ts[i], key[i] = l.Table.Columns[c.ordinal].Type, row[c.ordinal]
	}
	return TID(ts, key)
}

// CanDecodeTID reports whether KeyOfTID supports a primary key with the given types.
func CanDecodeTID(ts []*types.T) bool {
	for _, t := range ts {
		if KeyIsLossy(t) && !isString(t) && t.Family != types.DecimalFamily && t.Family != types.FloatFamily {
			return false
		}
	}
	return true
}

// KeyOfTID is the inverse of TID. It returns nil if no key with the given types has that ctid.
func KeyOfTID(ts []*types.T, tid types.Datum) []types.Datum {
	narrow, wide := tid.TID()
	slot := narrow>>16*slotsPerBlock + narrow&math.MaxUint16 - 1
	key := make([]types.Datum, len(ts))
	switch {
	case wide != "":
		key = decodeTIDKey(ts, []byte(wide), key)
	case slot > integerSlots:
		number := uint64(slot - integerSlots)
		key = decodeTIDKey(ts, binary.BigEndian.AppendUint64(nil, number)[bits.LeadingZeros64(number)/8:], key)
	case !isIntegerKey(ts):
		return nil
	case slot < integerSlots/2:
		key[0] = types.Int(slot + 1)
	default:
		key[0] = types.Int(slot + 1 - integerSlots)
	}
	if key == nil {
		return nil
	}
	// The decoders accept more than the encoders write, but a row must have only one ctid.
	if again, err := TID(ts, key); err != nil || again.S != tid.S {
		return nil
	}
	return key
}

// decodeTIDKey decodes the bytes that TID encodes into key and returns that, or nil if they are malformed.
func decodeTIDKey(ts []*types.T, b []byte, key []types.Datum) []types.Datum {
	b = b[1:]
	for i, t := range ts {
		if isString(t) {
			t = types.Text
		}
		var err error
		if b, key[i], err = DecodeKey(b, t, false); err != nil || key[i].Null {
			return nil
		}
	}
	return key
}

// A narrow tid is stored as an integer, in keys as well as in values. In a key, the last narrow tid of block 0 and the
// wide ones are stored as wideTIDKey followed by their bytes. In a value, a wide tid is stored as its bytes, which
// cannot be taken for a varint because they begin with a zero.
const wideTIDKey = math.MaxUint16

func appendTIDKey(b []byte, d types.Datum, descending bool) []byte {
	narrow, wide := d.TID()
	if wide != "" {
		narrow = wideTIDKey
	}
	if descending {
		b = keys.EncodeVarintDescending(b, narrow)
	} else {
		b = keys.EncodeVarintAscending(b, narrow)
	}
	if narrow == wideTIDKey {
		return AppendTextKey(b, d.S, descending)
	}
	return b
}

func decodeTIDColumnKey(b []byte, descending bool) ([]byte, types.Datum, error) {
	rest, narrow, err := decodeVarint(b, descending)
	if err == nil && narrow == wideTIDKey {
		return DecodeKey(rest, types.Bytea, descending)
	}
	return rest, types.NarrowTID(narrow), err
}

// storedTID returns the type and the datum as which a tid is stored in a value.
func storedTID(d types.Datum) (*types.T, types.Datum) {
	if narrow, wide := d.TID(); wide == "" {
		return types.Int8, types.Int(narrow)
	}
	return types.Bytea, d
}

func decodeTIDValue(b []byte) (types.Datum, error) {
	if len(b) > 1 && b[0] == 0 {
		return types.String(string(b)), nil
	}
	d, err := DecodeValue(b, types.Int8)
	return types.NarrowTID(d.I), err
}
