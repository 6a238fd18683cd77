// Package pghash computes the same hashes as PostgreSQL's extended hash functions on a little-endian machine. They
// place rows in hash partitions and are visible in SQL, so the results must never change.
package pghash

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Seed selects a hash function. The low 32 bits of a hash with the seed 0 are the result of PostgreSQL's plain hash
// function for the type, such as hashtext.
type Seed uint64

// Check returns error 0A000 if PostgreSQL can hash the values of a type but Value would return other results.
// Otherwise it returns nil and, if PostgreSQL has no hash function for t or for one of its parts, that type.
func Check(t *types.T) (unhashable *types.T, err error) {
	switch {
	case t.OID == types.JSONBOID, t.OID == types.ACLItemOID, t.Family == types.MultirangeFamily,
		t.Base != nil && t.Base.Hash == types.UnsupportedHash:
		return nil, pgerror.Unsupported("hashing a value of type " + t.SQLName)
	case t.Family == types.RangeFamily:
		return Check(t.Subtype)
	case !t.HasEquality() && t.Elem == nil && t.Fields == nil, t.Category == 'V',
		slices.Contains([]string{"money", "tsvector", "tsquery"}, t.Name) && t.Schema == "",
		t.Base != nil && t.Base.Hash == types.NoHash:
		return t, nil
	case t.Family == types.ArrayFamily:
		return Check(t.Elem)
	}
	for _, f := range t.Fields {
		if part, err := Check(f.Type); part != nil || err != nil {
			return part, err
		}
	}
	return nil, nil
}

// Value returns the hash of a value of type t, and 0 for NULL. ctx may be nil if the value is short.
func (seed Seed) Value(ctx *types.Context, t *types.T, d types.Datum) (uint64, error) {
	if d.Null {
		return 0, nil
	}
	switch t.Family {
	case types.BoolFamily, types.IntFamily:
		if t.OID == types.DateOID { // PostgreSQL's infinite dates are the extremes of 32 bits.
			return seed.integer(min(max(d.I, math.MinInt32), math.MaxInt32), t.Size), nil
		}
		if t.OID != types.TimeTZOID {
			return seed.integer(d.I, t.Size), nil
		}
		b, err := types.AppendBinary(nil, t, d)
		if err != nil {
			return 0, err
		}
		micros, zone := binary.BigEndian.Uint64(b), binary.BigEndian.Uint32(b[8:])
		return seed.integer(int64(micros), 8) ^ seed.integer(int64(zone), 4), nil
	case types.FloatFamily:
		return seed.float(d.Float()), nil
	case types.DecimalFamily:
		return seed.numeric(d.Decimal()), nil
	case types.IntervalFamily:
		v := d.Interval()
		return seed.integer((int64(v.Months)*30+int64(v.Days))*86400e6+v.Micros, 8), nil
	case types.ArrayFamily:
		if t.OID == types.OIDVectorOID {
			var oids []byte
			for _, e := range d.Array().Elems {
				oids = binary.LittleEndian.AppendUint32(oids, uint32(e.I))
			}
			return seed.bytes(oids), nil
		}
		return seed.elements(ctx, 1, d.Array().Elems, func(int) *types.T { return t.Elem })
	case types.TupleFamily:
		return seed.elements(ctx, 0, d.Tuple().Elems, func(i int) *types.T { return d.Tuple().Types[i] })
	case types.RangeFamily:
		return seed.bounds(ctx, t.Subtype, d.Range())
	}
	return seed.text(ctx, t, d)
}

func (seed Seed) text(ctx *types.Context, t *types.T, d types.Datum) (uint64, error) {
	switch {
	case t.OID == types.InetOID, t.OID == types.CidrOID:
		b, err := types.AppendBinary(nil, t, d)
		if err != nil {
			return 0, err
		}
		return seed.bytes(append(b[:2], b[4:]...)), nil // The family, the mask's length and the address.
	case t.OID == types.BPCharOID && !t.Collation.IsNondeterministic():
		return seed.bytes([]byte(strings.TrimRight(d.S, " "))), nil
	case t.OID == types.TidOID:
		if narrow, wide := d.TID(); wide == "" {
			halves := binary.LittleEndian.AppendUint16(nil, uint16(narrow>>32)) // The block's high half comes first.
			halves = binary.LittleEndian.AppendUint16(halves, uint16(narrow>>16))
			return seed.bytes(binary.LittleEndian.AppendUint16(halves, uint16(narrow))), nil
		}
	case t.IsCaseInsensitive() && !t.Collation.IsNondeterministic():
		return seed.bytes([]byte(t.CollatedText(d.S))), nil
	case t.Name == "char":
		return seed.integer(int64(int8((d.S + "\x00")[0])), 4), nil
	case t.Collation.IsNondeterministic() && t.Collation.IsLinguistic():
		return seed.collated(ctx, t.Collation, t.CollatedText(d.S))
	case !t.IsEqualByBytes():
		return seed.bytes([]byte(t.SortKey(d.S))), nil
	}
	return seed.bytes([]byte(d.S)), nil
}

// collated hashes the sort key of a string. It needs all weights at once, so it measures the key and pays for them
// first.
func (seed Seed) collated(ctx *types.Context, c *types.Collation, s string) (uint64, error) {
	const costPerByte = 16
	var key []byte
	release := func() {}
	defer func() { release() }()
	err := c.Rules.ExactKey(ctx, s, func(part []byte) (err error) {
		release()
		key = append(key, part...)
		release, err = ctx.Hold(costPerByte * int64(len(s)+len(key)))
		return err
	})
	if err != nil {
		return 0, err
	}
	if c.IsUserDefined() {
		key = icuKey(c.Rules.Weights(s), key)
	}
	return seed.bytes(key), nil
}

// integer folds a value of 8 bytes so that it has the same hash as an equal value of a smaller type.
func (seed Seed) integer(v int64, size int16) uint64 {
	folded := uint32(v)
	if size == 8 {
		folded ^= uint32(v>>32) ^ uint32(v>>63)
	}
	return seed.bytes(binary.LittleEndian.AppendUint32(make([]byte, 0, 4), folded))
}

func (seed Seed) float(f float64) uint64 {
	pattern := math.Float64bits(f)
	switch {
	case f == 0:
		return uint64(seed)
	case math.IsNaN(f):
		pattern = 0x7ff8 << 48
	}
	return seed.bytes(binary.LittleEndian.AppendUint64(nil, pattern))
}

// numeric hashes the digits in base 10000, without leading and trailing zeros, and the weight of the first. The
// sign does not contribute.
func (seed Seed) numeric(d *apd.Decimal) uint64 {
	if d.Form != apd.Finite {
		return uint64(seed)
	}
	if d.IsZero() {
		return uint64(seed) - 1
	}
	padding := (int(d.Exponent)%4 + 4) % 4
	text := append(d.Coeff.Append(append(make([]byte, 0, 64), "000"...), 10), "000"[:padding]...)
	text = text[len(text)%4:]
	weight := len(text)/4 - 1 + (int(d.Exponent)-padding)/4
	for string(text[len(text)-4:]) == "0000" {
		text = text[:len(text)-4]
	}
	digits := make([]byte, 0, 32)
	for ; len(text) > 0; text = text[4:] {
		digit, _ := strconv.Atoi(string(text[:4]))
		digits = binary.LittleEndian.AppendUint16(digits, uint16(digit))
	}
	return seed.bytes(digits) ^ uint64(int64(weight))
}

func (seed Seed) elements(
	ctx *types.Context, hash uint64, elements []types.Datum, typeOf func(int) *types.T,
) (uint64, error) {
	for i, e := range elements {
		h, err := seed.Value(ctx, typeOf(i), e)
		if err != nil {
			return 0, err
		}
		hash = hash*31 + h
	}
	return hash, nil
}

func (seed Seed) bounds(ctx *types.Context, subtype *types.T, r *types.Range) (_ uint64, err error) {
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
			if ends[i], err = seed.Value(ctx, subtype, b.Value); err != nil {
				return 0, err
			}
		}
	}
	h := seed.integer(flags, 4) ^ ends[0]
	return (uint64(bits.RotateLeft32(uint32(h>>32), 1))<<32 | uint64(bits.RotateLeft32(uint32(h), 1))) ^ ends[1], nil
}

// bytes is Bob Jenkins's lookup3 with PostgreSQL's initial state, seeding and treatment of the last block.
func (seed Seed) bytes(key []byte) uint64 {
	start := 0x9e3779b9 + uint32(len(key)) + 3923095
	s := jenkins{start + uint32(seed>>32), start + uint32(seed&math.MaxUint32), start}
	if seed != 0 {
		s.mix()
	}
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
