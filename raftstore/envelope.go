package raftstore

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/closedts"
	"github.com/cairndb/cairn/raftstore/liveness"
	"github.com/cairndb/cairn/txn/hlc"
)

// The envelope of a Message is encoded as extra fields of Raft's protobuf message. An older node ignores the unknown
// fields. It also drops store-to-store messages, because they are addressed to range 0, which has no replica.
const (
	fieldClock        = 1000
	fieldFortifyEpoch = 1001
	fieldSupport      = 1002
	fieldApplied      = 1003
	fieldClosed       = 1004
)

// envelope holds the fields that a Message carries in addition to the Raft message.
type envelope struct {
	// Clock is the sender's clock reading at the time of sending.
	Clock hlc.Timestamp
	// FortifyEpoch is set in a response to a leader. It is the support epoch in which the sender fortifies that leader,
	// or zero if it does not.
	FortifyEpoch uint64
	// Applied is the sender's applied index in a heartbeat response.
	Applied uint64
	// Support is set in a store liveness message, which belongs to no range.
	Support *liveness.Message
	// Closed is set in a closed timestamp side transport message, which belongs to no range.
	Closed *closedts.Message
}

func (e *envelope) append(b []byte) []byte {
	if !e.Clock.IsEmpty() {
		b = protowire.AppendTag(b, fieldClock, protowire.BytesType)
		b = protowire.AppendBytes(b, appendTime(make([]byte, 0, 16), e.Clock))
	}
	if e.FortifyEpoch != 0 {
		b = protowire.AppendTag(b, fieldFortifyEpoch, protowire.VarintType)
		b = protowire.AppendVarint(b, e.FortifyEpoch)
	}
	if e.Applied != 0 {
		b = protowire.AppendTag(b, fieldApplied, protowire.VarintType)
		b = protowire.AppendVarint(b, e.Applied)
	}
	if s := e.Support; s != nil {
		b = protowire.AppendTag(b, fieldSupport, protowire.BytesType)
		b = protowire.AppendBytes(b, appendSupport(nil, s))
	}
	if c := e.Closed; c != nil {
		b = protowire.AppendTag(b, fieldClosed, protowire.BytesType)
		b = protowire.AppendBytes(b, appendClosing(nil, c))
	}
	return b
}

// size returns the encoded length of the envelope.
func (e *envelope) size() int { return len(e.append(make([]byte, 0, 64))) }

// decode reads the envelope from the unknown fields of a Raft message.
func (e *envelope) decode(unknown []byte) error {
	for len(unknown) > 0 {
		number, kind, n := protowire.ConsumeTag(unknown)
		if n < 0 {
			return errMalformed
		}
		length := protowire.ConsumeFieldValue(number, kind, unknown[n:])
		if length < 0 {
			return errMalformed
		}
		r := cursor{b: unknown[n : n+length]}
		unknown = unknown[n+length:]
		switch {
		case number == fieldClock && kind == protowire.BytesType:
			r = cursor{b: r.bytes()}
			e.Clock = r.time()
		case number == fieldFortifyEpoch && kind == protowire.VarintType:
			e.FortifyEpoch = r.uint()
		case number == fieldApplied && kind == protowire.VarintType:
			e.Applied = r.uint()
		case number == fieldSupport && kind == protowire.BytesType:
			r = cursor{b: r.bytes()}
			e.Support = r.support()
		case number == fieldClosed && kind == protowire.BytesType:
			r = cursor{b: r.bytes()}
			e.Closed = r.closing()
		}
		if r.err != nil {
			return r.err
		}
	}
	return nil
}

func appendSupport(b []byte, m *liveness.Message) []byte {
	var kind byte
	if m.Answer {
		kind = 1
	}
	b = append(b, kind)
	b = protowire.AppendVarint(b, uint64(m.From))
	b = protowire.AppendVarint(b, uint64(m.To))
	b = protowire.AppendVarint(b, m.Epoch)
	b = appendTime(b, m.Until)
	return appendTime(b, m.Now)
}

func (c *cursor) support() *liveness.Message {
	m := &liveness.Message{Answer: c.byte() == 1, From: kvpb.StoreID(c.uint()), To: kvpb.StoreID(c.uint())}
	m.Epoch, m.Until = c.uint(), c.time()
	m.Now = c.time()
	return m
}

func appendClosing(b []byte, m *closedts.Message) []byte {
	var kind byte
	if m.Answer {
		kind = 1
	}
	b = append(b, kind)
	b = protowire.AppendVarint(b, uint64(m.From))
	b = protowire.AppendVarint(b, uint64(m.To))
	b = protowire.AppendFixed64(b, uint64(m.Stream))
	b = protowire.AppendFixed64(b, uint64(m.Incarnation))
	b = protowire.AppendVarint(b, m.After)
	b = protowire.AppendVarint(b, m.Version)
	b = appendTime(b, m.Closed)
	b = protowire.AppendVarint(b, uint64(len(m.Changes)))
	for _, c := range m.Changes {
		b = protowire.AppendVarint(b, uint64(c.Range))
		b = protowire.AppendVarint(b, c.Index)
	}
	return b
}

func (c *cursor) closing() *closedts.Message {
	m := &closedts.Message{Answer: c.byte() == 1, From: kvpb.StoreID(c.uint()), To: kvpb.StoreID(c.uint())}
	m.Stream, m.Incarnation = int64(c.fixed()), int64(c.fixed())
	m.After, m.Version = c.uint(), c.uint()
	m.Closed = c.time()
	for n := c.uint(); n > 0 && c.err == nil; n-- {
		m.Changes = append(m.Changes, closedts.Change{Range: kvpb.RangeID(c.uint()), Index: c.uint()})
	}
	return m
}
