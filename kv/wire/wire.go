// Package wire is the runtime support of the code that is generated from Cairn's .proto files. It reads and writes the
// Protocol Buffers wire format without reflection.
//
// RPC messages, Raft commands and persisted records are defined in .proto files beside the packages that own them. The
// command in the subdirectory protogen turns each file into a .pb.go file with plain structs and two methods per
// message:
//
//	func (m *T) Append(b []byte) []byte    // appends the encoding of m to b
//	func (m *T) Unmarshal(b []byte) error  // decodes b into m, which must be zero
//
// The encoding follows these rules:
//
//   - It is deterministic. Fields are written in the order of their declaration.
//   - A scalar with its zero value is omitted. A nil byte slice is omitted, but an empty one is written, so the two
//     stay distinct.
//   - Unmarshal skips unknown fields, so nodes of different versions can communicate.
//   - Decoded byte slices alias the input, which the caller must not modify afterwards.
//
// To add a field, give it a number that the message has never used and run `make generate`. If an older node cannot
// safely ignore the field, gate its use with a cluster version; see package version.
package wire

import (
	"encoding/binary"
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/hlc"
)

// Encoded sizes of a timestamp without and with its logical part.
const (
	shortTimestampBytes = 8
	fullTimestampBytes  = 12
)

// AppendUint appends a varint field unless v is zero.
func AppendUint(b []byte, field protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return appendVarint(b, field, v)
}

// AppendInt appends a zigzag-encoded varint field unless v is zero.
func AppendInt(b []byte, field protowire.Number, v int64) []byte {
	if v == 0 {
		return b
	}
	return appendVarint(b, field, protowire.EncodeZigZag(v))
}

// AppendBool appends a boolean field unless v is false.
func AppendBool(b []byte, field protowire.Number, v bool) []byte {
	if !v {
		return b
	}
	return appendVarint(b, field, 1)
}

// AppendBytes appends a bytes field unless v is nil.
func AppendBytes(b []byte, field protowire.Number, v []byte) []byte {
	if v == nil {
		return b
	}
	return appendBytes(b, field, v)
}

// AppendString appends a string field unless v is empty.
func AppendString(b []byte, field protowire.Number, v string) []byte {
	if v == "" {
		return b
	}
	return append(appendLength(b, field, len(v)), v...)
}

// AppendTimestamp appends a timestamp field unless t is empty. It omits a logical part of zero.
func AppendTimestamp(b []byte, field protowire.Number, t hlc.Timestamp) []byte {
	if t.Logical != 0 {
		return AppendFullTimestamp(b, field, t)
	}
	if t.WallTime == 0 {
		return b
	}
	return binary.LittleEndian.AppendUint64(appendLength(b, field, shortTimestampBytes), uint64(t.WallTime))
}

// AppendFullTimestamp is like AppendTimestamp, but always writes the logical part.
func AppendFullTimestamp(b []byte, field protowire.Number, t hlc.Timestamp) []byte {
	if t.IsEmpty() {
		return b
	}
	b = binary.LittleEndian.AppendUint64(appendLength(b, field, fullTimestampBytes), uint64(t.WallTime))
	return binary.LittleEndian.AppendUint32(b, uint32(t.Logical))
}

// AppendMessage appends a message field whose content body appends, even if that content is empty.
func AppendMessage(b []byte, field protowire.Number, body func([]byte) []byte) []byte {
	return AppendDelimited(appendTag(b, field, protowire.BytesType), body)
}

// AppendDelimited appends the bytes that body appends, preceded by their length as a varint.
func AppendDelimited(b []byte, body func([]byte) []byte) []byte {
	// Reserve one byte for the length and move the content if it needs more. This avoids a pass that computes sizes.
	start := len(b)
	b = body(append(b, 0))
	n := len(b) - start - 1
	if n < 0x80 {
		b[start] = byte(n)
		return b
	}
	size := protowire.SizeVarint(uint64(n))
	for range size - 1 {
		b = append(b, 0)
	}
	copy(b[start+size:], b[start+1:start+1+n])
	binary.PutUvarint(b[start:], uint64(n))
	return b
}

// AppendProto appends a field that holds a message of google.golang.org/protobuf; see AppendProtoContent.
func AppendProto(b []byte, field protowire.Number, m proto.Message) []byte {
	return AppendMessage(b, field, func(b []byte) []byte { return AppendProtoContent(b, m) })
}

// AppendProtoContent appends the encoding of a message of google.golang.org/protobuf. The message type must have
// neither required fields nor proto3 strings, because only those can make its encoding fail.
func AppendProtoContent(b []byte, m proto.Message) []byte {
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m)
	if err != nil {
		panic(fmt.Sprintf("wire: encoding %T: %v", m, err))
	}
	return b
}

func appendTag(b []byte, field protowire.Number, kind protowire.Type) []byte {
	return binary.AppendUvarint(b, protowire.EncodeTag(field, kind))
}

func appendVarint(b []byte, field protowire.Number, v uint64) []byte {
	return binary.AppendUvarint(appendTag(b, field, protowire.VarintType), v)
}

func appendLength(b []byte, field protowire.Number, n int) []byte {
	return binary.AppendUvarint(appendTag(b, field, protowire.BytesType), uint64(n))
}

func appendBytes(b []byte, field protowire.Number, v []byte) []byte {
	return append(appendLength(b, field, len(v)), v...)
}
