package kvpb

import (
	"encoding/binary"
	"errors"
)

// AppendPair appends a key and its value to the Value of an AddSSTable or Backfill request.
func AppendPair(b, key, value []byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(key)))
	b = binary.AppendUvarint(b, uint64(len(value)))
	return append(append(b, key...), value...)
}

var errMalformedPairs = errors.New("kvpb: malformed pairs")

// NextPair decodes the first pair in b, which is a non-empty result of AppendPair. The results alias b. It fails if the
// pair is truncated.
func NextPair(b []byte) (key, value, rest []byte, err error) {
	keyBytes, n := binary.Uvarint(b)
	if n <= 0 {
		return nil, nil, nil, errMalformedPairs
	}
	valueBytes, m := binary.Uvarint(b[n:])
	if m <= 0 {
		return nil, nil, nil, errMalformedPairs
	}
	b = b[n+m:]
	if keyBytes > uint64(len(b)) || valueBytes > uint64(len(b))-keyBytes {
		return nil, nil, nil, errMalformedPairs
	}
	end := keyBytes + valueBytes
	return b[:keyBytes:keyBytes], b[keyBytes:end:end], b[end:], nil
}
