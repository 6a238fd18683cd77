package wire

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/txn/hlc"
)

// Some records had a positional encoding before version.ProtobufRecords, and both encodings can occur in one store or
// on one connection. The protobuf encoding of these records is therefore preceded by a marker. The marker is the number
// zero as a varint of two bytes. No positional encoding begins like that, because each begins with a varint of minimal
// length or with LegacyFormat.
const marker = "\x80\x00"

// AppendMarker appends the marker that distinguishes the protobuf encoding of a record from its legacy encoding.
func AppendMarker(b []byte) []byte { return append(b, marker...) }

// CutMarker returns b without its leading marker, and reports whether it had one.
func CutMarker(b []byte) (rest []byte, found bool) {
	if len(b) < len(marker) || string(b[:len(marker)]) != marker {
		return b, false
	}
	return b[len(marker):], true
}

// LegacyFormat is the first byte of those positional encodings that have a format version.
const LegacyFormat = 1

// AppendLegacyTimestamp appends a timestamp in the positional encoding.
func AppendLegacyTimestamp(b []byte, t hlc.Timestamp) []byte {
	return protowire.AppendVarint(protowire.AppendFixed64(b, uint64(t.WallTime)), uint64(uint32(t.Logical)))
}

// AppendLegacyBool appends a boolean in the positional encoding.
func AppendLegacyBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

// LegacyReader reads the consecutive values of a positional encoding. After the first error it returns zero values.
// Only the files named legacy_encoding.go use it.
type LegacyReader struct {
	rest []byte
	err  error
}

// NewLegacyReader returns a reader of b.
func NewLegacyReader(b []byte) LegacyReader { return LegacyReader{rest: b} }

// Err returns the first error, or nil.
func (r *LegacyReader) Err() error { return r.err }

// Check stops the reader with err unless err is nil.
func (r *LegacyReader) Check(err error) {
	if err != nil && r.err == nil {
		r.rest, r.err = nil, err
	}
}

// More reports whether there is unread input and no error.
func (r *LegacyReader) More() bool { return len(r.rest) > 0 }

// Rest returns the unread input.
func (r *LegacyReader) Rest() []byte { return r.rest }

// take consumes n bytes. It returns nil if there are fewer, or if n is the negative error code of package protowire.
func (r *LegacyReader) take(n int) []byte {
	if n < 0 || n > len(r.rest) {
		r.Check(ErrMalformed)
		return nil
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

// Byte reads one byte.
func (r *LegacyReader) Byte() byte {
	if b := r.take(1); b != nil {
		return b[0]
	}
	return 0
}

// Bool reads a boolean.
func (r *LegacyReader) Bool() bool { return r.Byte() == 1 }

// Format reads the format version, which must be LegacyFormat.
func (r *LegacyReader) Format() {
	if r.Byte() != LegacyFormat {
		r.Check(ErrMalformed)
	}
}

// Uint reads a varint.
func (r *LegacyReader) Uint() uint64 {
	v, n := protowire.ConsumeVarint(r.rest)
	r.take(n)
	return v
}

// Fixed reads an integer of 8 bytes.
func (r *LegacyReader) Fixed() uint64 {
	if b := r.take(8); b != nil {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

// Bytes reads a length-delimited value. The result aliases the input.
func (r *LegacyReader) Bytes() []byte {
	v, n := protowire.ConsumeBytes(r.rest)
	r.take(n)
	return v
}

// Message reads a length-delimited protobuf message into m.
func (r *LegacyReader) Message(m interface{ Unmarshal([]byte) error }) {
	r.Check(m.Unmarshal(r.Bytes()))
}

// Timestamp reads a timestamp.
func (r *LegacyReader) Timestamp() hlc.Timestamp {
	return hlc.Timestamp{WallTime: int64(r.Fixed()), Logical: int32(uint32(r.Uint()))}
}
