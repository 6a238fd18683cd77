package kvpb

import (
	"encoding/binary"
	"errors"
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
