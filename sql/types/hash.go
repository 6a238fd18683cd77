package types

import (
	"math"
	"math/bits"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/sql/types/decimal"
	"github.com/cairndb/cairn/sql/types/json"
)

// The hash constants, from wyhash.
const (
	hashPrime1 = 0xa0761d6478bd642f
	hashPrime2 = 0xe7037ed1a0b428db
	hashNull   = 0x8ebc6af09c88c6e3
)

func mixHash(h, v uint64) uint64 {
	hi, lo := bits.Mul64(h^hashPrime1, v^hashPrime2)
	return hi ^ lo
}

func hashString(h uint64, s string) uint64 {
	h = mixHash(h, uint64(len(s)))
	for len(s) >= 8 {
		h = mixHash(h, uint64(s[0])|uint64(s[1])<<8|uint64(s[2])<<16|uint64(s[3])<<24|
			uint64(s[4])<<32|uint64(s[5])<<40|uint64(s[6])<<48|uint64(s[7])<<56)
		s = s[8:]
	}
	tail := uint64(0)
	for i := range len(s) {
		tail |= uint64(s[i]) << (8 * i)
	}
	return mixHash(h, tail)
}

// HashTo mixes a value into a hash. Values that are equal under Compare have the same hash, for example 1.0 and 1.00,
// or 1 month and 30 days. All NULLs have the same hash.
func HashTo(h uint64, t *T, d Datum) uint64 {
	if d.Null {
		return mixHash(h, hashNull)
	}
	switch t.Family {
	case BoolFamily, IntFamily:
		return mixHash(h, uint64(d.I))
	case FloatFamily:
		f := d.Float()
		switch {
		case f == 0:
			f = 0
		case math.IsNaN(f):
			f = math.NaN()
		}
		return mixHash(h, math.Float64bits(f+0))
	case DecimalFamily:
		return hashNumeric(h, d.Decimal())
	case IntervalFamily:
		days, micros := datetime.IntervalSpan(d.Interval())
		return mixHash(mixHash(h, uint64(days)), uint64(micros))
	case ArrayFamily:
		a := d.Array()
		h = mixHash(h, uint64(len(a.Elems)))
		for _, e := range a.Elems {
			h = HashTo(h, a.Elem, e)
		}
		return h
	case TupleFamily:
		row := d.Tuple()
		for i, e := range row.Elems {
			h = HashTo(h, row.Types[i], e)
		}
		return h
	case RangeFamily:
		return d.Range().hash(h, t.Subtype)
	case MultirangeFamily:
		for _, r := range d.Ranges() {
			h = r.hash(h, t.Subtype.Subtype)
		}
		return h
	case VoidFamily:
		return h
	}
	switch {
	case t.OID == BPCharOID && !t.Collation.IsNondeterministic():
		return hashString(h, trimBPChar(d.S))
	case t.OID == JSONBOID:
		return hashJSON(h, d.S)
	case !t.IsEqualByBytes():
		return hashString(h, t.SortKey(d.S))
	}
	return hashString(h, d.S)
}

// hashNumeric hashes a numeric without its trailing zeros.
func hashNumeric(h uint64, d *apd.Decimal) uint64 {
	if d.Form != apd.Finite {
		return mixHash(h, uint64(int64(decimal.Rank(d)))+hashPrime2)
	}
	if d.Coeff.IsUint64() {
		c, exponent := d.Coeff.Uint64(), int64(d.Exponent)
		if c == 0 {
			return mixHash(h, 0)
		}
		for c%10 == 0 {
			c /= 10
			exponent++
		}
		return mixHash(mixHash(h, c), uint64(exponent)<<1|bit(d.Negative))
	}
	var buffer [64]byte
	digits := d.Coeff.Append(buffer[:0], 10)
	exponent := int64(d.Exponent)
	for digits[len(digits)-1] == '0' {
		digits = digits[:len(digits)-1]
		exponent++
	}
	// Without its trailing zeros, the coefficient fits in a uint64. Hash it as the fast path above does, because an
	// equal value with fewer zeros takes that path.
	if len(digits) <= 19 {
		c := uint64(0)
		for _, digit := range digits {
			c = c*10 + uint64(digit-'0')
		}
		return mixHash(mixHash(h, c), uint64(exponent)<<1|bit(d.Negative))
	}
	c := uint64(len(digits))
	for _, digit := range digits {
		c = c*0x100000001b3 ^ uint64(digit)
	}
	return mixHash(mixHash(h, c), uint64(exponent)<<1|bit(d.Negative))
}

// hashJSON hashes numbers by value, and everything else by its text.
func hashJSON(h uint64, text string) uint64 {
	for text != "" {
		if c := text[0]; (c != '"' && json.Structure[c]) || c == ' ' {
			h, text = mixHash(h, uint64(c)), text[1:]
			continue
		}
		rest := json.Skip(text)
		scalar := text[:len(text)-len(rest)]
		if json.IsNumber(scalar) {
			scalar = json.WithoutTrailingZeros(scalar)
		}
		h, text = hashString(h, scalar), rest
	}
	return h
}
