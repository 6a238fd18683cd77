package kvpb

import (
	"encoding/binary"
	"iter"
)

// Departure records that a transaction has removed a row from its key. The versions of a key alone do not identify a
// row, because a transaction can give the row another key and put a different row in its place. A version therefore
// carries a trail, which is the encoded list of its transaction's departures from the key in the order of their
// sequence numbers. A trail serves the purpose of the pointer t_ctid in PostgreSQL's heap.
type Departure struct {
	Sequence int32
	// Successor is the row's new key. It is empty if the row was deleted.
	Successor []byte
}

// AppendTo appends d to a trail.
func (d Departure) AppendTo(trail []byte) []byte {
	trail = binary.AppendUvarint(trail, uint64(d.Sequence))
	return append(binary.AppendUvarint(trail, uint64(len(d.Successor))), d.Successor...)
}

// Departures iterates over a trail, up to its end or to the first malformed entry. The successors alias the trail.
func Departures(trail []byte) iter.Seq[Departure] {
	return func(yield func(Departure) bool) {
		for rest := trail; len(rest) > 0; {
			sequence, n := binary.Uvarint(rest)
			if n <= 0 {
				return
			}
			length, m := binary.Uvarint(rest[n:])
			if m <= 0 || length > uint64(len(rest)-n-m) {
				return
			}
			rest = rest[n+m:]
			if !yield(Departure{int32(sequence), rest[:length]}) {
				return
			}
			rest = rest[length:]
		}
	}
}

// HasMoved reports whether the first row that has left a key in a trail has received another one.
func HasMoved(trail []byte) bool {
	for d := range Departures(trail) {
		return len(d.Successor) > 0
	}
	return false
}

// FilterTrail returns a new trail with the departures whose sequence numbers keep accepts.
func FilterTrail(trail []byte, keep func(sequence int32) bool) (kept []byte) {
	for d := range Departures(trail) {
		if keep(d.Sequence) {
			kept = d.AppendTo(kept)
		}
	}
	return kept
}
