package wire

import (
	"encoding/binary"
	"errors"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/hlc"
)

// ErrMalformed is returned for input that is not a valid encoding.
var ErrMalformed = errors.New("wire: malformed message")

// Decoder iterates over the fields of an encoded message. The first error ends the iteration, and Err returns it.
type Decoder struct {
	input []byte
	// The content of the current field is input[start:end], which is empty for a varint. The next field begins at end.
	// Offsets are faster than slices here, because storing them needs no write barrier.
	start, end int
	field      protowire.Number
	varint     uint64 // the value of the current field if it is a varint
	err        error
}

// NewDecoder returns a Decoder that is positioned before the first field of b.
func NewDecoder(b []byte) Decoder { return Decoder{input: b} }

// Next advances to the next field and reports whether there is one. A field that is neither a varint nor
// length-delimited appears to be empty, because no message of this version has such fields.
func (d *Decoder) Next() bool {
	b := d.input[d.end:]
	if len(b) == 0 {
		return false
	}
	// The tag and the varint or length that follows it usually take one byte each.
	tag, n := uint64(b[0]), 1
	if tag >= 0x80 {
		tag, n = protowire.ConsumeVarint(b)
	}
	field, kind := protowire.DecodeTag(tag)
	if n < 0 || field < protowire.MinValidNumber {
		return d.fail()
	}
	b = b[n:]
	var value, length uint64
	switch {
	case kind != protowire.VarintType && kind != protowire.BytesType:
		n = protowire.ConsumeFieldValue(field, kind, b)
	case len(b) > 0 && b[0] < 0x80:
		value, n = uint64(b[0]), 1
	default:
		value, n = protowire.ConsumeVarint(b)
	}
	if kind == protowire.BytesType {
		value, length = 0, value
	}
	if n < 0 || length > uint64(len(b)-n) {
		return d.fail()
	}
	d.start = len(d.input) - len(b) + n
	d.end, d.field, d.varint = d.start+int(length), field, value
	return true
}

func (d *Decoder) fail() bool {
	d.Check(ErrMalformed)
	return false
}

// Check ends the iteration with err unless err is nil.
func (d *Decoder) Check(err error) {
	if err != nil {
		d.end, d.err = len(d.input), err
	}
}

// Err returns the error that ended the iteration, or nil.
func (d *Decoder) Err() error { return d.err }

// Field returns the number of the current field.
func (d *Decoder) Field() protowire.Number { return d.field }

// Uint returns the current field as an unsigned integer.
func (d *Decoder) Uint() uint64 { return d.varint }

// Int returns the current field as a zigzag-encoded integer.
func (d *Decoder) Int() int64 { return protowire.DecodeZigZag(d.varint) }

// Bool returns the current field as a boolean.
func (d *Decoder) Bool() bool { return d.varint != 0 }

// Bytes returns the content of the current field. The result aliases the input.
func (d *Decoder) Bytes() []byte { return d.input[d.start:d.end] }

// Array copies the current field into array, which it must fill.
func (d *Decoder) Array(array []byte) {
	if copy(array, d.Bytes()) != len(array) {
		d.Check(ErrMalformed)
	}
}

// Timestamp returns the current field as a timestamp.
func (d *Decoder) Timestamp() (t hlc.Timestamp) {
	switch b := d.Bytes(); len(b) {
	case fullTimestampBytes:
		t.Logical = int32(binary.LittleEndian.Uint32(b[shortTimestampBytes:]))
		fallthrough
	case shortTimestampBytes:
		t.WallTime = int64(binary.LittleEndian.Uint64(b))
	default:
		d.Check(ErrMalformed)
	}
	return t
}

// Proto decodes the current field into a message of google.golang.org/protobuf, which does not alias the input.
func (d *Decoder) Proto(m proto.Message) { d.Check(proto.Unmarshal(d.Bytes(), m)) }
