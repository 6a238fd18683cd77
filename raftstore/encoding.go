package raftstore

import (
	"errors"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/kv/wire"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// This file chooses between the two encodings of the records that a store persists or sends. Once
// version.ProtobufRecords is active, a record is written as wire.AppendMarker followed by the protobuf encoding that
// the .proto files define. Before that, it is written in the positional encoding of legacy_encoding.go. Both are always
// readable.

var errMalformed = errors.New("raftstore: malformed record")

// encode appends the command in the encoding that the cluster version allows.
func (c *Command) encode(b []byte, v *version.Cluster) []byte {
	if !v.Active(version.ProtobufRecords) {
		return c.appendLegacy(b)
	}
	return c.Append(wire.AppendMarker(b))
}

// decodeCommand decodes a command in either encoding. The result aliases b.
func decodeCommand(b []byte) (*Command, error) {
	b, marked := wire.CutMarker(b)
	if !marked {
		return decodeLegacyCommand(b)
	}
	c := new(Command)
	return c, c.Unmarshal(b)
}

// typicalAppliedStateBytes is a buffer size that is enough for most encoded applied states.
const typicalAppliedStateBytes = 128

// encode returns the applied state in the encoding that the cluster version allows.
func (s *appliedState) encode(v *version.Cluster) []byte {
	b := make([]byte, 0, typicalAppliedStateBytes)
	if !v.Active(version.ProtobufRecords) {
		return s.appendLegacy(b)
	}
	return s.Append(wire.AppendMarker(b))
}

// decode replaces s with an applied state in either encoding. The result does not alias b.
func (s *appliedState) decode(b []byte) error {
	*s = appliedState{}
	b, marked := wire.CutMarker(b)
	if !marked {
		return s.decodeLegacy(b)
	}
	return s.Unmarshal(b)
}

// Encode appends the message in the encoding that the cluster version allows. The encoding includes its length, so
// several messages can share a buffer.
func (m *Message) Encode(b []byte, v *version.Cluster) []byte {
	if !v.Active(version.ProtobufRecords) {
		return m.appendLegacy(b)
	}
	return wire.AppendDelimited(wire.AppendMarker(b), m.Append)
}

// DecodeMessage decodes the first message in b, which Encode has written, and returns the rest of b. The message's Raft
// field is never nil.
func DecodeMessage(b []byte) (m Message, rest []byte, err error) {
	b, marked := wire.CutMarker(b)
	if !marked {
		return decodeLegacyMessage(b)
	}
	rest, err = unmarshalDelimited(b, m.Unmarshal)
	if m.Raft == nil {
		m.Raft = new(raftpb.Message)
	}
	return m, rest, err
}

// Encode appends the header in the encoding that the cluster version allows.
func (h *SnapshotHeader) Encode(b []byte, v *version.Cluster) []byte {
	if !v.Active(version.ProtobufRecords) {
		return h.appendLegacy(b)
	}
	return h.Append(wire.AppendMarker(b))
}

// DecodeSnapshotHeader decodes a header that Encode has written. The result aliases b.
func DecodeSnapshotHeader(b []byte) (h SnapshotHeader, err error) {
	if b, marked := wire.CutMarker(b); marked {
		err = h.Unmarshal(b)
	} else {
		err = h.decodeLegacy(b)
	}
	return h, err
}

// encodeOwnSupport returns a store's own liveness record in the encoding that the cluster version allows.
func encodeOwnSupport(o *liveness.Own, v *version.Cluster) []byte {
	if !v.Active(version.ProtobufRecords) {
		return encodeLegacyOwnSupport(o)
	}
	return o.Append(wire.AppendMarker(nil))
}

// decodeOwnSupport decodes a store's own liveness record in either encoding.
func decodeOwnSupport(b []byte) (o liveness.Own, err error) {
	b, marked := wire.CutMarker(b)
	if !marked {
		return decodeLegacyOwnSupport(b)
	}
	err = o.Unmarshal(b)
	return o, err
}

// encodePromise returns a promise of support in the encoding that the cluster version allows.
func encodePromise(p liveness.Promise, v *version.Cluster) []byte {
	if !v.Active(version.ProtobufRecords) {
		return encodeLegacyPromise(p)
	}
	return p.Append(wire.AppendMarker(nil))
}

// decodePromise decodes a promise of support in either encoding.
func decodePromise(b []byte) (p liveness.Promise, err error) {
	b, marked := wire.CutMarker(b)
	if !marked {
		return decodeLegacyPromise(b)
	}
	err = p.Unmarshal(b)
	return p, err
}

// appendTo appends the entry to a journal record, which is a sequence of length-delimited entries. The cluster version
// determines the encoding of an empty record, and a record that has been started keeps its encoding.
func (e *journalEntry) appendTo(record []byte, v *version.Cluster) []byte {
	if len(record) == 0 && v.Active(version.ProtobufRecords) {
		record = wire.AppendMarker(record)
	}
	if _, marked := wire.CutMarker(record); !marked {
		return e.appendLegacy(record)
	}
	return wire.AppendDelimited(record, e.Append)
}

// decodeJournalRecord calls visit for each entry of a journal record in either encoding. The entries alias the record.
func decodeJournalRecord(record []byte, visit func(journalEntry) error) (err error) {
	record, marked := wire.CutMarker(record)
	if !marked {
		return decodeLegacyJournalRecord(record, visit)
	}
	for len(record) > 0 && err == nil {
		var e journalEntry
		if record, err = unmarshalDelimited(record, e.Unmarshal); err == nil {
			err = visit(e)
		}
	}
	return err
}

// unmarshalDelimited decodes the length-delimited message at the start of b and returns the rest of b.
func unmarshalDelimited(b []byte, unmarshal func([]byte) error) (rest []byte, err error) {
	content, n := protowire.ConsumeBytes(b)
	if n < 0 {
		return nil, errMalformed
	}
	return b[n:], unmarshal(content)
}
