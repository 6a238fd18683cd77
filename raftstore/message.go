package raftstore

import (
	"context"
	"io"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// Message is a Raft message between two replicas of a range. If Range is 0, it is a message between two stores.
type Message struct {
	Range    kvpb.RangeID
	From, To kvpb.ReplicaDescriptor
	Raft     *raftpb.Message
	// report replaces Raft in the response to a consistency check; see consistency.go.
	report *checkReport
	envelope
}

// Append appends the wire form of m to b.
func (m *Message) Append(b []byte) ([]byte, error) {
	b = protowire.AppendVarint(b, uint64(m.Range))
	b = protowire.AppendBytes(b, m.From.Append(nil))
	b = protowire.AppendBytes(b, m.To.Append(nil))
	if m.report != nil {
		b = protowire.AppendVarint(b, 0) // A Raft message is never empty.
		return protowire.AppendBytes(b, m.report.append(nil)), nil
	}
	b = protowire.AppendVarint(b, uint64(proto.Size(m.Raft)+m.size()))
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m.Raft)
	return m.append(b), err
}

// DecodeMessage decodes a message that Append has encoded, and returns the rest of b.
func DecodeMessage(b []byte) (Message, []byte, error) {
	r := cursor{b: b}
	m := Message{Range: kvpb.RangeID(r.uint()), Raft: new(raftpb.Message)}
	r.message(&m.From)
	r.message(&m.To)
	raw := r.bytes()
	switch {
	case r.err != nil:
	case len(raw) == 0:
		m.report = new(checkReport)
		if raw = r.bytes(); r.err == nil {
			r.err = m.report.decode(raw)
		}
	default:
		r.err = proto.Unmarshal(raw, m.Raft)
	}
	if r.err == nil {
		reflected := m.Raft.ProtoReflect()
		r.err = m.decode(reflected.GetUnknown())
		reflected.SetUnknown(nil)
	}
	return m, r.b, r.err
}

// Transport carries messages to other stores. Send must not block: it either takes ownership of the messages, or drops
// them and returns false. Snapshot blocks until the receiver has accepted the snapshot or has failed.
type Transport interface {
	Send(to kvpb.StoreID, messages []Message) bool
	Snapshot(ctx context.Context, header SnapshotHeader, content io.Reader) error
}

// SnapshotHeader precedes the content of a snapshot.
type SnapshotHeader struct {
	Descriptor kvpb.RangeDescriptor // as of Index
	From, To   kvpb.ReplicaDescriptor
	Index      uint64
	Term       uint64
	// Message is Raft's MsgSnap. It is nil for the initial snapshot of a learner.
	Message *raftpb.Message
	// Clock is the sender's clock reading. It is set only together with Message.
	Clock hlc.Timestamp
	// Checksummed is set if the content ends with a checksum.
	Checksummed bool
}

// Append appends the wire form of h to b.
func (h *SnapshotHeader) Append(b []byte) ([]byte, error) {
	b = protowire.AppendBytes(b, h.Descriptor.Append(nil))
	b = protowire.AppendBytes(b, h.From.Append(nil))
	b = protowire.AppendBytes(b, h.To.Append(nil))
	b = protowire.AppendVarint(b, h.Index)
	b = protowire.AppendVarint(b, h.Term)
	if h.Message == nil {
		b = append(b, 0)
	} else {
		raw, err := proto.Marshal(h.Message)
		if err != nil {
			return nil, err
		}
		raw = (&envelope{Clock: h.Clock}).append(raw)
		b = protowire.AppendBytes(append(b, 1), raw)
	}
	if h.Checksummed {
		b = append(b, 1)
	}
	return b, nil
}

// Unmarshal decodes the wire form into h, which must be zero.
func (h *SnapshotHeader) Unmarshal(b []byte) error {
	r := cursor{b: b}
	r.message(&h.Descriptor)
	r.message(&h.From)
	r.message(&h.To)
	h.Index, h.Term = r.uint(), r.uint()
	if r.byte() == 1 {
		raw := r.bytes()
		if r.err == nil {
			h.Message = new(raftpb.Message)
			r.err = proto.Unmarshal(raw, h.Message)
		}
		if r.err == nil {
			var e envelope
			reflected := h.Message.ProtoReflect()
			r.err = e.decode(reflected.GetUnknown())
			reflected.SetUnknown(nil)
			h.Clock = e.Clock
		}
	}
	if r.err == nil && len(r.b) > 0 { // The first release does not send this byte.
		h.Checksummed = r.byte() == 1
	}
	return r.err
}
