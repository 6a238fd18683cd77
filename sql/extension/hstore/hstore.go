// Package hstore implements the type of PostgreSQL's extension hstore: a set of text keys, each with a text value or
// NULL.
//
// A datum holds PostgreSQL's binary form in Datum.S. Decode splits it into its pairs, Lookup finds one key without
// allocating, and Store.Encode is the inverse of Decode. Stores are immutable and safe for concurrent use. Errors are
// *pgerror.Error.
package hstore

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Pair is a key with its value. Value is empty if Null is set.
type Pair struct {
	Key, Value string
	Null       bool
}

// Store is a value of the type hstore. Its keys are distinct, and are ordered by length and then by their bytes.
type Store []Pair

func compareKeys(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) }

// New returns the store of some pairs, which it reorders in place. Of several pairs with one key, it keeps the first.
func New(pairs []Pair) Store {
	slices.SortStableFunc(pairs, func(a, b Pair) int { return compareKeys(a.Key, b.Key) })
	return slices.CompactFunc(pairs, func(a, b Pair) bool { return a.Key == b.Key })
}

// Find returns the pair with a key.
func (s Store) Find(key string) (Pair, bool) {
	i, found := slices.BinarySearchFunc(s, key, func(p Pair, key string) int { return compareKeys(p.Key, key) })
	if !found {
		return Pair{}, false
	}
	return s[i], true
}

// Has reports whether the store has the key of p with the same value.
func (s Store) Has(p Pair) bool {
	own, found := s.Find(p.Key)
	return found && own == p
}

// Contains reports whether s has all pairs of other.
func (s Store) Contains(other Store) bool {
	return !slices.ContainsFunc(other, func(p Pair) bool { return !s.Has(p) })
}

const nullLength = math.MaxUint32

// Encode returns the binary form: the number of pairs, and then each key and value, preceded by its length.
func (s Store) Encode() string {
	b := binary.BigEndian.AppendUint32(nil, uint32(len(s)))
	for _, p := range s {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(p.Key))), p.Key...)
		if p.Null {
			b = binary.BigEndian.AppendUint32(b, nullLength)
		} else {
			b = append(binary.BigEndian.AppendUint32(b, uint32(len(p.Value))), p.Value...)
		}
	}
	return string(b)
}

// cutString removes a length and that many bytes from the front of a binary form. ok is false if it is too short.
func cutString(encoded string) (s, rest string, null, ok bool) {
	if len(encoded) < 4 {
		return "", "", false, false
	}
	n, rest := binary.BigEndian.Uint32([]byte(encoded[:4])), encoded[4:]
	if n > math.MaxInt32 {
		return "", rest, true, true
	}
	if int(n) > len(rest) {
		return "", "", false, false
	}
	return rest[:n], rest[n:], false, true
}

func cutPair(encoded string) (p Pair, rest string) {
	p.Key, rest, _, _ = cutString(encoded)
	p.Value, rest, p.Null, _ = cutString(rest)
	return p, rest
}

// Count returns the number of pairs in a datum.
func Count(encoded string) int {
	if len(encoded) < 4 {
		return 0
	}
	return int(binary.BigEndian.Uint32([]byte(encoded[:4])))
}

// Decode returns the pairs of a datum. They share its memory.
func Decode(encoded string) Store {
	s := make(Store, 0, min(Count(encoded), len(encoded)/8))
	for rest := encoded[min(4, len(encoded)):]; rest != ""; {
		var p Pair
		p, rest = cutPair(rest)
		s = append(s, p)
	}
	return s
}

// Lookup is Decode followed by Find.
func Lookup(encoded, key string) (p Pair, found bool) {
	for rest := encoded[min(4, len(encoded)):]; rest != "" && len(p.Key) <= len(key); {
		p, rest = cutPair(rest)
		if p.Key == key {
			return p, true
		}
	}
	return Pair{}, false
}

// Receive checks a binary form that a client has sent, whose pairs may be in any order.
func Receive(encoded string) (Store, error) {
	short := pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	if len(encoded) < 4 {
		return nil, short
	}
	var pairs []Pair
	rest := encoded[4:]
	for range Count(encoded) {
		key, after, nullKey, ok := cutString(rest)
		if nullKey {
			return nil, NullKeyError()
		}
		value, after, null, complete := cutString(after)
		if !ok || !complete {
			return nil, short
		}
		if !isText(key) || !isText(value) {
			return nil, pgerror.New(pgerror.CharacterNotInRepertoire, `invalid byte sequence for encoding "UTF8"`)
		}
		pairs, rest = append(pairs, Pair{key, value, null}), after
	}
	if rest != "" {
		return nil, pgerror.New(pgerror.InvalidBinaryRepresentation, "incorrect binary data format")
	}
	return New(pairs), nil
}

func isText(s string) bool { return utf8.ValidString(s) && !strings.Contains(s, "\x00") }

// NullKeyError returns error 22004 for a key that is NULL.
func NullKeyError() error {
	return pgerror.New(pgerror.NullValueNotAllowed, "null value not allowed for hstore key")
}

// SortKey returns a key whose bytewise order is PostgreSQL's order of stores: by the concatenation of all keys and
// values, then by the number of pairs, and then by the boundaries between the strings.
func SortKey(encoded string) string {
	s := Decode(encoded)
	var text, boundaries []byte
	for _, p := range s {
		text = append(text, p.Key...)
		boundaries = binary.BigEndian.AppendUint32(boundaries, uint32(len(text)))
		text = append(text, p.Value...)
		end := uint32(len(text)) << 1
		if p.Null {
			end |= 1
		}
		boundaries = binary.BigEndian.AppendUint32(boundaries, end)
	}
	return string(append(binary.BigEndian.AppendUint32(append(text, 0), uint32(len(s))), boundaries...))
}
