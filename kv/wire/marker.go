package wire

// Some records had a positional encoding before version.ProtobufRecords, and both encodings can occur in one store or
// on one connection. The protobuf encoding of these records is therefore preceded by a marker. The marker is the number
// zero as a varint of two bytes. No positional encoding begins like that, because each begins with a varint of minimal
// length or with the format version 1.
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
