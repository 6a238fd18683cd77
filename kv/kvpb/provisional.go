package kvpb

import (
	"encoding/binary"
	"errors"
	"slices"
)

// Provisional is one write of a key by a transaction that has not ended. It is encoded as its zigzag sequence number,
// followed by a byte and the value unless it is a deletion. The byte is 2 if Weak is set, and otherwise 1.
type Provisional struct {
	Sequence int32
	// Weak is set if this and every earlier write of the key is a non-key update (LockNoKeyUpdate).
	Weak  bool
	Value []byte // nil for a deletion
}

// Append appends the encoding of p to b.
func (p *Provisional) Append(b []byte) []byte {
	b = binary.AppendVarint(b, int64(p.Sequence))
	if p.Value == nil {
		return b
	}
	if p.Weak {
		return append(append(b, 2), p.Value...)
	}
	return append(append(b, 1), p.Value...)
}

// Unmarshal decodes b into p, which must be zero. The value aliases b.
func (p *Provisional) Unmarshal(b []byte) error {
	sequence, n := binary.Varint(b)
	if n <= 0 {
		return errors.New("malformed provisional value")
	}
	p.Sequence = int32(sequence)
	if n < len(b) {
		p.Value, p.Weak = b[n+1:], b[n] == 2
	}
	return nil
}

// DropHidden removes those of a key's writes, oldest first, that no read at or above the sequence number horizon sees.
// None of them may have been rolled back. It keeps the first one for Request.Immutable, and returns the others' size.
func DropHidden(writes []Provisional, horizon int32) (kept []Provisional, droppedBytes int) {
	seen := 1
	for ; seen+1 < len(writes) && writes[seen+1].Sequence <= horizon; seen++ {
		droppedBytes += len(writes[seen].Value)
	}
	return slices.Delete(writes, min(1, len(writes)), min(seen, len(writes))), droppedBytes
}
