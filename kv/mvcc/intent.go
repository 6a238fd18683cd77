package mvcc

import (
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// provisional is an earlier value in an Intent. It is encoded as its zigzag sequence number, followed by a byte and the
// value unless it is a deletion. The byte is 2 if weak is set, and otherwise 1.
type provisional struct {
	sequence int32
	value    []byte // nil for a deletion
	weak     bool   // Intent.Weak as of this write
}

// Append appends the encoding of p to b.
func (p *provisional) Append(b []byte) []byte {
	b = binary.AppendVarint(b, int64(p.sequence))
	if p.value == nil {
		return b
	}
	if p.weak {
		return append(append(b, 2), p.value...)
	}
	return append(append(b, 1), p.value...)
}

// Unmarshal decodes b into p, which must be zero. The value aliases b.
func (p *provisional) Unmarshal(b []byte) error {
	sequence, n := binary.Varint(b)
	if n <= 0 {
		return errMalformed
	}
	if p.sequence = int32(sequence); n < len(b) {
		p.value, p.weak = b[n+1:], b[n] == 2
	}
	return nil
}

// decode replaces i with a stored intent. The result aliases b.
func (i *Intent) decode(b []byte) error {
	*i = Intent{}
	return i.Unmarshal(b)
}

// Strength returns the strength with which the intent locks its key.
func (i *Intent) Strength() kvpb.LockStrength {
	if i.Weak {
		return kvpb.LockNoKeyUpdate
	}
	return kvpb.LockUpdate
}

func notNil(b []byte) []byte {
	if b == nil {
		return []byte{}
	}
	return b
}

// at returns the value that the transaction sees at a sequence number: its latest write up to that number that was not
// rolled back to a savepoint. ok is false if there is no such write.
func (i *Intent) at(sequence int32, ignored []kvpb.SequenceRange) (value []byte, ok bool) {
	if i.Txn.Sequence <= sequence && !isIgnored(i.Txn.Sequence, ignored) {
		return i.Value, true
	}
	for n := len(i.earlier) - 1; n >= 0; n-- {
		if e := &i.earlier[n]; e.sequence <= sequence && !isIgnored(e.sequence, ignored) {
			return e.value, true
		}
	}
	return nil, false
}

// undo removes the writes with a sequence number of at least from, and reports whether any other is left.
func (i *Intent) undo(from int32) bool {
	for i.Txn.Sequence >= from {
		last := len(i.earlier) - 1
		if last < 0 {
			return false
		}
		e := i.earlier[last]
		i.Txn.Sequence, i.Value, i.Weak, i.earlier = e.sequence, e.value, e.weak, i.earlier[:last]
	}
	return true
}

// written returns the value that was written with exactly the given sequence number.
func (i *Intent) written(sequence int32) (value []byte, ok bool) {
	if i.Txn.Sequence == sequence {
		return i.Value, true
	}
	for n := range i.earlier {
		if i.earlier[n].sequence == sequence {
			return i.earlier[n].value, true
		}
	}
	return nil, false
}

// keptTrail returns the intent's trail without the departures that have been rolled back to a savepoint.
func (i *Intent) keptTrail(ignored []kvpb.SequenceRange) []byte {
	if len(ignored) == 0 {
		return slices.Clip(i.Trail)
	}
	return kvpb.FilterTrail(i.Trail, func(sequence int32) bool { return !isIgnored(sequence, ignored) })
}

func isIgnored(sequence int32, ignored []kvpb.SequenceRange) bool {
	for _, r := range ignored {
		if r.Start <= sequence && sequence <= r.End {
			return true
		}
	}
	return false
}

// Has reports whether the intent contains the write with exactly meta's transaction, epoch and sequence number, as its
// current or an earlier value, at or below meta's write timestamp.
func (i *Intent) Has(meta *kvpb.TxnMeta) bool {
	if i.Txn.ID != meta.ID || i.Txn.Epoch != meta.Epoch || meta.WriteTimestamp.Less(i.Txn.WriteTimestamp) {
		return false
	}
	_, ok := i.written(meta.Sequence)
	return ok
}
