package raftstore

import (
	"errors"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/wire"
)

// This file frames the records that a store persists or sends. The .proto files define their encodings.

var errMalformed = errors.New("raftstore: malformed record")

// decodeCommand decodes a command. The result aliases b.
func decodeCommand(b []byte) (*Command, error) {
	c := new(Command)
	return c, c.Unmarshal(b)
}

// typicalAppliedStateBytes is a buffer size that is enough for most encoded applied states.
const typicalAppliedStateBytes = 128

func (s *appliedState) encode() []byte { return s.Append(make([]byte, 0, typicalAppliedStateBytes)) }

// decode replaces s with an encoded applied state. The result does not alias b.
func (s *appliedState) decode(b []byte) error {
	*s = appliedState{}
	return s.Unmarshal(b)
}

// Encode appends the message with its length, so that several messages can share a buffer.
func (m *Message) Encode(b []byte) []byte { return wire.AppendDelimited(b, m.Append) }

// DecodeMessage decodes the first message in b, which Encode has written, and returns the rest of b. The message's Raft
// field is never nil. It fails if the message is malformed.
func DecodeMessage(b []byte) (m Message, rest []byte, err error) {
	rest, err = unmarshalDelimited(b, m.Unmarshal)
	if m.Raft == nil {
		m.Raft = new(raftpb.Message)
	}
	return m, rest, err
}

// unmarshalDelimited decodes the length-delimited message at the start of b and returns the rest of b.
func unmarshalDelimited(b []byte, unmarshal func([]byte) error) (rest []byte, err error) {
	content, n := protowire.ConsumeBytes(b)
	if n < 0 {
		return nil, errMalformed
	}
	return b[n:], unmarshal(content)
}
