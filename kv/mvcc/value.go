package mvcc

import (
	"encoding/binary"
	"errors"

	"github.com/cairndb/cairn/txn/hlc"
)

// The stored value of a version is empty for a tombstone. Otherwise it begins with one of these tags. plainValue is
// followed by the value. localValue is followed by a local timestamp of 12 bytes and the value. localDeletion is
// followed by a local timestamp only.
//
// The local timestamp is the leaseholder's clock reading before the intent was written. It is stored only if it is
// below the version's timestamp, which happens if the transaction was pushed or was committed by a node with a faster
// clock. Uncertainty checks need the time at which a version was actually written (cockroachdb/cockroach#36431).
const (
	plainValue    = 1
	localValue    = 2
	localDeletion = 3
)

const localHeader = 1 + 12

var errMalformed = errors.New("mvcc: malformed value")

// appendValue appends the encoded value of a version. A nil value is a tombstone. A zero local timestamp means that it
// equals the version's timestamp.
func appendValue(dst, value []byte, local hlc.Timestamp) []byte {
	switch {
	case local.IsEmpty() && value == nil:
		return dst
	case local.IsEmpty():
		dst = append(dst, plainValue)
	case value == nil:
		dst = append(dst, localDeletion)
	default:
		dst = append(dst, localValue)
	}
	if !local.IsEmpty() {
		dst = binary.BigEndian.AppendUint64(dst, uint64(local.WallTime))
		dst = binary.BigEndian.AppendUint32(dst, uint32(local.Logical))
	}
	return append(dst, value...)
}

// decodeValue decodes the value of a version. value is nil for a tombstone. Otherwise it aliases b.
func decodeValue(b []byte) (value []byte, local hlc.Timestamp, err error) {
	if len(b) == 0 {
		return nil, local, nil
	}
	if b[0] == plainValue {
		return b[1:len(b):len(b)], local, nil
	}
	if b[0] > localDeletion || len(b) < localHeader {
		return nil, local, errMalformed
	}
	local.WallTime = int64(binary.BigEndian.Uint64(b[1:]))
	local.Logical = int32(binary.BigEndian.Uint32(b[9:]))
	if b[0] == localDeletion {
		return nil, local, nil
	}
	return b[localHeader:len(b):len(b)], local, nil
}

// isLive reports whether an encoded value is not a tombstone.
func isLive(b []byte) bool { return len(b) > 0 && b[0] != localDeletion }
