package partition

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The functions in this file give the same results as PostgreSQL's extended hash functions on a little-endian machine,
// because a dump loads each partition's rows directly into that partition. The results must never change.

// seed is the seed with which PostgreSQL hashes partition keys.
const seed uint64 = 0x7A5B22367996DCFD

// HashKey returns the hash of the values of t's partition key. NULLs do not contribute to it.
func HashKey(t *catalog.Table, values []types.Datum) (hash uint64, _ error) {
	for i, d := range values {
		if d.Null {
			continue
		}
		h, err := hashValue(KeyType(t, i), d)
		if err != nil {
			return 0, err
		}
		hash ^= h + 0x49a0f4dd15e5a8e3 + hash<<54 + hash>>7
	}
	return hash, nil
}

// CanHash returns an error unless a type can be part of the key for hash partitioning.
func CanHash(t *types.T) error {
	switch {
	case t.OID == types.JSONBOID, t.Family == types.MultirangeFamily:
		return pgerror.Unsupported("hash partitioning by a value of type " + t.SQLName)
	case t.OID == types.MoneyOID, t.Category == 'V', t.Name == "tsvector", t.Name == "tsquery":
		return NoOperatorClass(t, "hash")
	case t.Family == types.ArrayFamily:
		return CanHash(t.Elem)
	}
	for _, f := range t.Fields {
		if err := CanHash(f.Type); err != nil {
			return err
		}
	}
	return nil
}

// NoOperatorClass returns the error for a type that the access method of a partitioning strategy does not support.
func NoOperatorClass(t *types.T, method string) error {
	return pgerror.Newf(pgerror.UndefinedObject, "data type %s has no default operator class for access method %q",
		t.SQLName, method).
		WithHint("You must specify a %s operator class or define a default %s operator class for the data type.",
			method, method)
}

func hashValue(t *types.T, d types.Datum) (uint64, error) {
	if d.Null {
		return 0, nil
	}
	switch t.Family {
	case types.BoolFamily, types.IntFamily:
		if t.OID != types.TimeTZOID {
			return hashInteger(d.I, t.Size), nil
		}
		b, err := types.AppendBinary(nil, t, d)
		if err != nil {
			return 0, err
		}
		micros, zone := binary.BigEndian.Uint64(b), binary.BigEndian.Uint32(b[8:])
		return hashInteger(int64(micros), 8) ^ hashInteger(int64(zone), 4), nil
	case types.FloatFamily:
		return hashFloat(d.Float()), nil
	case types.DecimalFamily:
		return hashNumeric(d.Decimal()), nil
	case types.IntervalFamily:
		v := d.Interval()
		return hashInteger((int64(v.Months)*30+int64(v.Days))*86400e6+v.Micros, 8), nil
	case types.ArrayFamily:
		return hashElements(1, d.Array().Elems, func(int) *types.T { return t.Elem })
	case types.TupleFamily:
		return hashElements(0, d.Tuple().Elems, func(i int) *types.T { return d.Tuple().Types[i] })
	case types.RangeFamily:
		return hashRange(t.Subtype, d.Range())
	}
	return hashString(t, d)
}

func hashString(t *types.T, d types.Datum) (uint64, error) {
	switch {
	case t.OID == types.InetOID, t.OID == types.CidrOID:
		b, err := types.AppendBinary(nil, t, d)
		if err != nil {
			return 0, err
		}
		return hashBytes(append(b[:2], b[4:]...)), nil // The family, the mask's length and the address.
	case t.OID == types.BPCharOID && !t.Collation.IsNondeterministic():
		return hashBytes([]byte(strings.TrimRight(d.S, " "))), nil
	case t.OID == types.TidOID:
		if narrow, wide := d.TID(); wide == "" {
			return hashInteger(narrow, t.Size), nil
		}
	case t.Name == "char":
		return hashInteger(int64(int8((d.S + "\x00")[0])), 4), nil
	case !t.IsEqualByBytes():
		return hashBytes([]byte(t.SortKey(d.S))), nil
	}
	return hashBytes([]byte(d.S)), nil
}

// hashInteger folds a value of 8 bytes so that it has the same hash as an equal value of a smaller type.
func hashInteger(v int64, size int16) uint64 {
	folded := uint32(v)
	if size == 8 {
		folded ^= uint32(v>>32) ^ uint32(v>>63)
	}
	return hashBytes(binary.LittleEndian.AppendUint32(make([]byte, 0, 4), folded))
}

func hashFloat(f float64) uint64 {
	pattern := math.Float64bits(f)
	switch {
	case f == 0:
		return seed
	case math.IsNaN(f):
		pattern = 0x7ff8 << 48
	}
	return hashBytes(binary.LittleEndian.AppendUint64(nil, pattern))
}

// hashNumeric hashes the digits in base 10000, without leading and trailing zeros, and the weight of the first. The
// sign does not contribute.
func hashNumeric(d *apd.Decimal) uint64 {
	if d.Form != apd.Finite {
		return seed
	}
	if d.IsZero() {
		return seed - 1
	}
	padding := (int(d.Exponent)%4 + 4) % 4
	text := d.Coeff.String() + "000"[:padding]
	text = "000"[:(4-len(text)%4)%4] + text
	weight := len(text)/4 - 1 + (int(d.Exponent)-padding)/4
	for strings.HasSuffix(text, "0000") {
		text = text[:len(text)-4]
	}
	var digits []byte
	for ; text != ""; text = text[4:] {
		digit, _ := strconv.Atoi(text[:4])
		digits = binary.LittleEndian.AppendUint16(digits, uint16(digit))
	}
	return hashBytes(digits) ^ uint64(int64(weight))
}

func hashElements(hash uint64, elements []types.Datum, typeOf func(int) *types.T) (uint64, error) {
	for i, e := range elements {
		h, err := hashValue(typeOf(i), e)
		if err != nil {
			return 0, err
		}
		hash = hash*31 + h
	}
	return hash, nil
}

func hashRange(subtype *types.T, r *types.Range) (_ uint64, err error) {
	var flags int64
	var ends [2]uint64
	for i, b := range []types.RangeBound{r.Lower, r.Upper} {
		switch {
		case r.Empty:
			flags = 1
		case b.Infinite:
			flags |= 8 << i
		default:
			if b.Inclusive {
				flags |= 2 << i
			}
			if ends[i], err = hashValue(subtype, b.Value); err != nil {
				return 0, err
			}
		}
	}
	h := hashInteger(flags, 4) ^ ends[0]
	return (uint64(bits.RotateLeft32(uint32(h>>32), 1))<<32 | uint64(bits.RotateLeft32(uint32(h), 1))) ^ ends[1], nil
}

// hashBytes is Bob Jenkins's lookup3 with PostgreSQL's initial state, seeding and treatment of the last block.
func hashBytes(key []byte) uint64 {
	start := 0x9e3779b9 + uint32(len(key)) + 3923095
	s := jenkins{start + uint32(seed>>32), start + uint32(seed&math.MaxUint32), start}
	s.mix()
	for ; len(key) >= 12; key = key[12:] {
		s.add(key)
		s.mix()
	}
	var last [12]byte
	copy(last[9:], key[copy(last[:8], key):]) // The lowest byte of the third word stays 0.
	s.add(last[:])
	for i, rotation := range [...]int{14, 11, 25, 16, 4, 14, 24} {
		x, y := &s[(i+2)%3], s[(i+1)%3]
		*x = (*x ^ y) - bits.RotateLeft32(y, rotation)
	}
	return uint64(s[1])<<32 | uint64(s[2])
}

// jenkins is the state of lookup3.
type jenkins [3]uint32

func (s *jenkins) add(block []byte) {
	for i := range s {
		s[i] += binary.LittleEndian.Uint32(block[4*i:])
	}
}

func (s *jenkins) mix() {
	for i, rotation := range [...]int{4, 6, 8, 16, 19, 4} {
		x, y, z := &s[i%3], s[(i+1)%3], &s[(i+2)%3]
		*x = (*x - *z) ^ bits.RotateLeft32(*z, rotation)
		*z += y
	}
}
