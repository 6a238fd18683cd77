package mvcc

import (
	"encoding/binary"
	"errors"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// The stored value of a version is empty for a tombstone. Otherwise it begins with one of these tags. plainValue is
// followed by the value. localValue is followed by a local timestamp of 12 bytes and the value. localDeletion is
// followed by a local timestamp only. originValue and originDeletion are like the previous two, but have an origin
// timestamp (kvpb.TxnMeta.Origin) after the local one, which may be zero. trailPrefix is followed by the length of a
// trail (kvpb.Departure), the trail, and one of the other encodings.
//
// The local timestamp is the leaseholder's clock reading before the intent was written. It is stored only if it is
// below the version's timestamp, which happens if the transaction was pushed or was committed by a node with a faster
// clock. Uncertainty checks need the time at which a version was actually written (cockroachdb/cockroach#36431).
const (
	plainValue     = 1
	localValue     = 2
	localDeletion  = 3
	originValue    = 4
	originDeletion = 5
	trailPrefix    = 6
)

const (
	timestampBytes = 12
	localHeader    = 1 + timestampBytes
	originHeader   = localHeader + timestampBytes
)

var errMalformed = errors.New("mvcc: malformed value")

// appendValue appends the encoded value of a version. A nil value is a tombstone. A zero local timestamp means that it
// equals the version's timestamp.
func appendValue(dst, value []byte, local, origin hlc.Timestamp) []byte {
	switch {
	case !origin.IsEmpty() && value == nil:
		dst = appendTimestamp(appendTimestamp(append(dst, originDeletion), local), origin)
	case !origin.IsEmpty():
		dst = appendTimestamp(appendTimestamp(append(dst, originValue), local), origin)
	case !local.IsEmpty() && value == nil:
		dst = appendTimestamp(append(dst, localDeletion), local)
	case !local.IsEmpty():
		dst = appendTimestamp(append(dst, localValue), local)
	case value != nil:
		dst = append(dst, plainValue)
	}
	return append(dst, value...)
}

// appendTrail appends the prefix for a version's trail. A tombstone needs none unless a row has gone to another key.
func appendTrail(dst, trail []byte, tombstone bool) []byte {
	for d := range kvpb.Departures(trail) {
		if !tombstone || len(d.Successor) > 0 {
			return append(binary.AppendUvarint(append(dst, trailPrefix), uint64(len(trail))), trail...)
		}
	}
	return dst
}

// splitTrail separates the trail from the rest of an encoded value. It leaves a malformed prefix in place.
func splitTrail(b []byte) (trail, rest []byte) {
	if len(b) == 0 || b[0] != trailPrefix {
		return nil, b
	}
	length, n := binary.Uvarint(b[1:])
	if n <= 0 || length > uint64(len(b)-1-n) {
		return nil, b
	}
	return b[1+n:][:length], b[1+n:][length:]
}

func appendTimestamp(dst []byte, ts hlc.Timestamp) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(dst, uint64(ts.WallTime)), uint32(ts.Logical))
}

func decodeTimestamp(b []byte) hlc.Timestamp {
	return hlc.Timestamp{WallTime: int64(binary.BigEndian.Uint64(b)), Logical: int32(binary.BigEndian.Uint32(b[8:]))}
}

// decodeValue decodes the value of a version. value is nil for a tombstone. Otherwise it aliases b.
func decodeValue(b []byte) (value []byte, local hlc.Timestamp, err error) {
	if len(b) == 0 {
		return nil, local, nil
	}
	if b[0] == plainValue {
		return b[1:len(b):len(b)], local, nil
	}
	if _, rest := splitTrail(b); len(rest) < len(b) && (len(rest) == 0 || rest[0] != trailPrefix) {
		return decodeValue(rest)
	}
	header := localHeader
	if b[0] >= originValue {
		header = originHeader
	}
	if b[0] > originDeletion || len(b) < header {
		return nil, local, errMalformed
	}
	if isLive(b) {
		value = b[header:len(b):len(b)]
	}
	return value, decodeTimestamp(b[1:]), nil
}

// DecodeVersion decodes a value that a history scan with ReadOptions.Origins has returned. value is nil for a
// tombstone, and otherwise aliases b. origin is empty unless the version was replicated from another database. It fails
// if the value is malformed.
func DecodeVersion(b []byte) (value []byte, origin hlc.Timestamp, err error) {
	value, _, err = decodeValue(b)
	_, b = splitTrail(b)
	if err == nil && len(b) > 0 && b[0] >= originValue {
		origin = decodeTimestamp(b[localHeader:])
	}
	return value, origin, err
}

// isLive reports whether an encoded value is not a tombstone.
func isLive(b []byte) bool {
	_, b = splitTrail(b)
	return len(b) > 0 && b[0] != localDeletion && b[0] != originDeletion
}
