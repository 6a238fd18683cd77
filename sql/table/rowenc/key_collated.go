package rowenc

import (
	"crypto/sha256"
	"errors"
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
	flush     func([]byte) error
	statement *types.Context
}

// visitKey visits the parts of the ascending key of a value, without abbreviating it.
func visitKey(ctx *types.Context, t *types.T, d types.Datum, visit func([]byte) error) error {
	rest, err := keyEncoder{statement: ctx, flush: visit}.append(make([]byte, 0, 32), t, d, false)
	if err != nil {
		return err
	}
	return visit(rest)
}

// HashKey writes the ascending key of a value to a hash, without abbreviating it. ctx may be nil.
func HashKey(ctx *types.Context, h hash.Hash, t *types.T, d types.Datum) error {
	return visitKey(ctx, t, d, func(part []byte) error {
		_, err := h.Write(part)
		return err
	})
}

// KeyPrefix returns at most n bytes from the start of the key that HashKey hashes.
func KeyPrefix(ctx *types.Context, t *types.T, d types.Datum, n int) (string, error) {
	if d.Size() <= ShortValueBytes {
		var buffer [32]byte
		key, err := AppendKey(buffer[:0], t, d, false)
		return string(key[:min(len(key), n)]), err
	}
	p := prefix{most: n}
	if err := visitKey(ctx, t, d, p.add); err != nil && !errors.Is(err, errLongKey) {
		return "", err
	}
	return string(p.key), nil
}

// ShortValueBytes is a size up to which AppendKey never abbreviates the key of a value.
const ShortValueBytes = 4 << 10

var errLongKey = errors.New("the key is too long")

// A prefix collects the first bytes of a key.
type prefix struct {
	key  []byte
	most int
}

// add fails with errLongKey once the prefix is complete.
func (p *prefix) add(part []byte) error {
	p.key = append(p.key, part[:min(len(part), p.most-len(p.key))]...)
	if len(p.key) == p.most {
		return errLongKey
	}
	return nil
}

// noStatement is a sortkey.Statement that has no memory.
type noStatement struct{}

func (noStatement) Interrupted() error         { return nil }
func (noStatement) Hold(int64) (func(), error) { return nil, errLongKey }

func (k keyEncoder) appendCollated(b []byte, c *types.Collation, s string, descending bool) ([]byte, error) {
	if k.flush != nil {
		if err := k.flush(append(b, stringStart...)); err != nil {
			return nil, err
		}
		err := c.Rules.ExactKey(k.statement, s, func(part []byte) error { return k.flush(escaped(part)) })
		return append(b[:0], stringEnd...), err
	}
	key, room := "", max(sortkey.MaxKeyBytes-(len(b)-k.start), 0)
	if c.Nondeterministic { // Even a long string can have a key that is short enough to be stored.
		p := prefix{most: room}
		if c.Rules.ExactKey(noStatement{}, s, p.add) != nil {
			return nil, pgerror.Newf(pgerror.ProgramLimitExceeded, "value is too long for a key with collation %q", c).
				WithHint("Use a prefix of the value, or a deterministic collation.")
		}
		return AppendTextKey(b, string(p.key), descending), nil
	}
	if room > 0 {
		key = c.Rules.KeyPrefix(s, room)
	}
	if len(key) == room {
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
