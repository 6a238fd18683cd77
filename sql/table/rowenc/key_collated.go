package rowenc

import (
	"crypto/sha256"
	"hash"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/sortkey"
)

// A keyEncoder encodes one value. The key of a collated string can be 30 times as long as the string, and no session is
// charged for it, so the encoder either abbreviates long keys or passes them on in parts.
type keyEncoder struct {
	// start is the position in the buffer at which the value's encoding begins.
	start int
	// flush, unless it is nil, consumes the beginning of an ascending encoding, which then leaves the buffer.
	flush     func([]byte)
	statement *types.Context
}

// HashKey writes the ascending key of a value to a hash, without abbreviating it. ctx may be nil.
func HashKey(ctx *types.Context, h hash.Hash, t *types.T, d types.Datum) error {
	k := keyEncoder{statement: ctx, flush: func(part []byte) { h.Write(part) }}
	rest, err := k.append(make([]byte, 0, 32), t, d, false)
	h.Write(rest)
	return err
}

func (k keyEncoder) appendCollated(b []byte, c *types.Collation, s string, descending bool) ([]byte, error) {
	if k.flush != nil {
		k.flush(append(b, stringStart...))
		for part := range c.Rules.KeyParts(s) {
			if err := k.statement.Interrupted(); err != nil {
				return nil, err
			}
			k.flush(escaped(part))
		}
		return append(b[:0], stringEnd...), nil
	}
	key, room := "", sortkey.MaxKeyBytes-(len(b)-k.start)
	if room > 0 {
		key = c.Rules.KeyPrefix(s, room)
	}
	if len(key) >= room {
		if c.Nondeterministic {
			return nil, pgerror.Newf(pgerror.ProgramLimitExceeded, "value is too long for a key with collation %q", c).
				WithHint("Use a prefix of the value, or a deterministic collation.")
		}
		digest := sha256.Sum256([]byte(s))
		key += string(digest[:])
	}
	return AppendTextKey(b, key, descending), nil
}

// The ascending encoding of a string has its escaped bytes between stringStart and stringEnd.
var (
	emptyString            = keys.EncodeStringAscending(nil, "")
	stringStart, stringEnd = emptyString[:1], emptyString[1:]
)

func escaped(part []byte) []byte {
	b := keys.EncodeBytesAscending(make([]byte, 0, len(part)+len(emptyString)), part)
	return b[len(stringStart) : len(b)-len(stringEnd)]
}
