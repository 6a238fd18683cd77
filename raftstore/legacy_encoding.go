package raftstore

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/wire"
	"github.com/cairndb/cairn/raftstore/closedts"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// This file holds the positional encodings that clusters before version.ProtobufRecords use; see encoding.go. They must
// not change, and new fields do not belong here: a feature that needs a new field requires a later cluster version.
//
// The encoders can be deleted when version.This.Oldest reaches version.ProtobufRecords. The decoders of persisted
// records must stay until a migration has rewritten those records, because an idle range keeps its log and its applied
// state indefinitely.

func (c *Command) appendLegacy(b []byte) []byte {
	b = append(b, wire.LegacyFormat)
	b = protowire.AppendFixed64(b, c.id)
	b = protowire.AppendVarint(b, uint64(c.proposer))
	b = protowire.AppendVarint(b, uint64(c.LeaseSequence))
	b = protowire.AppendBytes(b, c.Batch)
	b = protowire.AppendBytes(b, c.Stats.Append(nil))
	b = protowire.AppendFixed64(b, uint64(c.Closed.WallTime))
	b = protowire.AppendVarint(b, uint64(uint32(c.Closed.Logical)))
	var flags byte
	if c.lease != nil {
		flags |= 1
	}
	if c.Split != nil {
		flags |= 2
	}
	if c.change != nil {
		flags |= 4
	}
	if c.Merge != nil {
		flags |= 8
	}
	if c.Freeze != nil {
		flags |= 16
	}
	if c.Thaw != 0 {
		flags |= 32
	}
	if c.Amend != nil {
		flags |= 64
	}
	if c.Check != 0 {
		flags |= 128
	}
	b = append(b, flags)
	if c.lease != nil {
		b = protowire.AppendBytes(b, c.lease.appendLegacy(nil))
	}
	if c.Split != nil {
		b = protowire.AppendBytes(b, c.Split.Left.Append(nil))
		b = protowire.AppendBytes(b, c.Split.Right.Append(nil))
		b = protowire.AppendBytes(b, c.Split.RightStats.Append(nil))
	}
	if c.change != nil {
		b = protowire.AppendBytes(b, c.change.Append(nil))
	}
	if c.Merge != nil {
		b = protowire.AppendBytes(b, c.Merge.appendLegacy(nil))
	}
	if c.Freeze != nil {
		b = protowire.AppendBytes(b, c.Freeze.appendLegacy(nil))
	}
	if c.Thaw != 0 {
		b = protowire.AppendVarint(b, c.Thaw)
	}
	if c.Amend != nil {
		b = protowire.AppendBytes(b, c.Amend.Append(nil))
	}
	if c.Check != 0 {
		b = protowire.AppendFixed64(b, c.Check)
	}
	if c.Split != nil && !c.Split.LeaseUntil.IsEmpty() {
		// These fields come last, because a cluster without version.StoreSupport does not know them.
		b = wire.AppendLegacyTimestamp(b, c.Split.LeaseUntil)
		if c.Split.RightLease != nil {
			b = protowire.AppendBytes(b, c.Split.RightLease.appendLegacy(nil))
		}
	}
	if len(c.handover) > 0 {
		b = protowire.AppendBytes(b, c.handover) // also version-gated
	}
	if c.SSTable != nil {
		b = protowire.AppendBytes(b, c.SSTable) // also version-gated, by version.SSTableIngestion
	}
	return b
}

func decodeLegacyCommand(b []byte) (*Command, error) {
	r := wire.NewLegacyReader(b)
	r.Format()
	c := &Command{id: r.Fixed(), proposer: kvpb.ReplicaID(r.Uint()), LeaseSequence: int64(r.Uint())}
	c.Batch = r.Bytes()
	r.Message(&c.Stats)
	c.Closed = r.Timestamp()
	flags := r.Byte()
	if flags&1 != 0 {
		c.lease = new(Lease)
		r.Check(c.lease.decodeLegacy(r.Bytes()))
	}
	if flags&2 != 0 {
		c.Split = new(SplitTrigger)
		r.Message(&c.Split.Left)
		r.Message(&c.Split.Right)
		r.Message(&c.Split.RightStats)
	}
	if flags&4 != 0 {
		c.change = new(kvpb.RangeDescriptor)
		r.Message(c.change)
	}
	if flags&8 != 0 {
		c.Merge = new(MergeTrigger)
		r.Check(c.Merge.decodeLegacy(r.Bytes()))
	}
	if flags&16 != 0 {
		c.Freeze = new(Freeze)
		r.Check(c.Freeze.decodeLegacy(r.Bytes()))
	}
	if flags&32 != 0 {
		c.Thaw = r.Uint()
	}
	if flags&64 != 0 {
		c.Amend = new(kvpb.RangeDescriptor)
		r.Message(c.Amend)
	}
	if flags&128 != 0 {
		c.Check = r.Fixed()
	}
	if c.Split != nil && r.More() {
		c.Split.LeaseUntil = r.Timestamp()
		if r.More() {
			c.Split.RightLease = new(Lease)
			r.Check(c.Split.RightLease.decodeLegacy(r.Bytes()))
		}
	}
	if c.lease != nil && r.More() {
		c.handover = r.Bytes()
	}
	if c.Split == nil && c.lease == nil && r.More() {
		c.SSTable = r.Bytes()
	}
	if r.More() {
		r.Check(errMalformed)
	}
	return c, r.Err()
}

func (l *Lease) appendLegacy(b []byte) []byte {
	b = protowire.AppendBytes(b, l.Holder.Append(nil))
	b = wire.AppendLegacyTimestamp(b, l.Start)
	b = wire.AppendLegacyTimestamp(b, l.Expiration)
	return protowire.AppendVarint(b, uint64(l.Sequence))
}

func (l *Lease) decodeLegacy(b []byte) error {
	r := wire.NewLegacyReader(b)
	r.Message(&l.Holder)
	l.Start, l.Expiration, l.Sequence = r.Timestamp(), r.Timestamp(), int64(r.Uint())
	return r.Err()
}

func (f *Freeze) appendLegacy(b []byte) []byte {
	b = protowire.AppendVarint(b, f.Index)
	b = protowire.AppendVarint(b, uint64(f.Left))
	b = protowire.AppendVarint(b, uint64(f.LeftGeneration))
	b = protowire.AppendBytes(b, f.LeftStart)
	return wire.AppendLegacyTimestamp(b, f.At)
}

func (f *Freeze) decodeLegacy(b []byte) error {
	r := wire.NewLegacyReader(b)
	f.Index, f.Left, f.LeftGeneration = r.Uint(), kvpb.RangeID(r.Uint()), int64(r.Uint())
	f.LeftStart = append([]byte(nil), r.Bytes()...)
	f.At = r.Timestamp()
	return r.Err()
}

func (m *MergeTrigger) appendLegacy(b []byte) []byte {
	b = protowire.AppendVarint(b, uint64(m.Generation))
	b = protowire.AppendBytes(b, m.Left.Append(nil))
	b = protowire.AppendBytes(b, m.Right.Append(nil))
	b = protowire.AppendVarint(b, m.Frozen)
	b = wire.AppendLegacyTimestamp(b, m.FrozenAt)
	return wire.AppendLegacyTimestamp(b, m.Since)
}

func (m *MergeTrigger) decodeLegacy(b []byte) error {
	r := wire.NewLegacyReader(b)
	m.Generation = int64(r.Uint())
	r.Message(&m.Left)
	r.Message(&m.Right)
	m.Frozen = r.Uint()
	m.FrozenAt, m.Since = r.Timestamp(), r.Timestamp()
	return r.Err()
}

func (s *appliedState) appendLegacy(b []byte) []byte {
	b = append(b, wire.LegacyFormat)
	b = protowire.AppendVarint(b, s.index)
	b = protowire.AppendVarint(b, s.term)
	b = protowire.AppendBytes(b, s.lease.appendLegacy(nil))
	b = protowire.AppendBytes(b, s.stats.Append(nil))
	b = wire.AppendLegacyTimestamp(b, s.closed)
	if s.frozen != nil {
		b = protowire.AppendBytes(b, s.frozen.appendLegacy(nil))
	}
	return b
}

func (s *appliedState) decodeLegacy(b []byte) error {
	r := wire.NewLegacyReader(b)
	r.Format()
	s.index, s.term = r.Uint(), r.Uint()
	r.Check(s.lease.decodeLegacy(r.Bytes()))
	r.Message(&s.stats)
	s.closed = r.Timestamp()
	if r.More() { // The first release ended the record here.
		s.frozen = new(Freeze)
		r.Check(s.frozen.decodeLegacy(r.Bytes()))
	}
	return r.Err()
}

func (c *checkReport) appendLegacy(b []byte) []byte {
	b = protowire.AppendFixed64(b, c.check)
	b = protowire.AppendVarint(b, c.index)
	b = protowire.AppendBytes(b, c.sum)
	b = protowire.AppendString(b, c.problem)
	return protowire.AppendBytes(b, c.kept.Append(nil))
}

func (c *checkReport) decodeLegacy(b []byte) error {
	r := wire.NewLegacyReader(b)
	c.check, c.index = r.Fixed(), r.Uint()
	c.sum = slices.Clone(r.Bytes())
	c.problem = string(r.Bytes())
	r.Message(&c.kept)
	return r.Err()
}

func (m *Message) appendLegacy(b []byte) []byte {
	b = protowire.AppendVarint(b, uint64(m.Range))
	b = protowire.AppendBytes(b, m.From.Append(nil))
	b = protowire.AppendBytes(b, m.To.Append(nil))
	if m.report != nil {
		b = protowire.AppendVarint(b, 0) // A Raft message is never empty.
		return protowire.AppendBytes(b, m.report.appendLegacy(nil))
	}
	return wire.AppendDelimited(b, func(b []byte) []byte {
		return m.envelope.appendLegacy(wire.AppendProtoContent(b, m.Raft))
	})
}

func decodeLegacyMessage(b []byte) (Message, []byte, error) {
	r := wire.NewLegacyReader(b)
	m := Message{Range: kvpb.RangeID(r.Uint()), Raft: new(raftpb.Message)}
	r.Message(&m.From)
	r.Message(&m.To)
	raw := r.Bytes()
	switch {
	case r.Err() != nil:
	case len(raw) == 0:
		m.report = new(checkReport)
		if raw = r.Bytes(); r.Err() == nil {
			r.Check(m.report.decodeLegacy(raw))
		}
	default:
		r.Check(proto.Unmarshal(raw, m.Raft))
	}
	if r.Err() == nil {
		reflected := m.Raft.ProtoReflect()
		r.Check(m.envelope.decodeLegacy(reflected.GetUnknown()))
		reflected.SetUnknown(nil)
	}
	return m, r.Rest(), r.Err()
}

func (h *SnapshotHeader) appendLegacy(b []byte) []byte {
	b = protowire.AppendBytes(b, h.Descriptor.Append(nil))
	b = protowire.AppendBytes(b, h.From.Append(nil))
	b = protowire.AppendBytes(b, h.To.Append(nil))
	b = protowire.AppendVarint(b, h.Index)
	b = protowire.AppendVarint(b, h.Term)
	if h.Message == nil {
		b = append(b, 0)
	} else {
		raw := (&envelope{Clock: h.Clock}).appendLegacy(wire.AppendProtoContent(nil, h.Message))
		b = protowire.AppendBytes(append(b, 1), raw)
	}
	if h.Checksummed {
		b = append(b, 1)
	}
	return b
}

func (h *SnapshotHeader) decodeLegacy(b []byte) error {
	r := wire.NewLegacyReader(b)
	r.Message(&h.Descriptor)
	r.Message(&h.From)
	r.Message(&h.To)
	h.Index, h.Term = r.Uint(), r.Uint()
	if r.Bool() {
		raw := r.Bytes()
		if r.Err() == nil {
			h.Message = new(raftpb.Message)
			r.Check(proto.Unmarshal(raw, h.Message))
		}
		if r.Err() == nil {
			var e envelope
			reflected := h.Message.ProtoReflect()
			r.Check(e.decodeLegacy(reflected.GetUnknown()))
			reflected.SetUnknown(nil)
			h.Clock = e.Clock
		}
	}
	if r.More() { // The first release does not send this byte.
		h.Checksummed = r.Bool()
	}
	return r.Err()
}

// The envelope of a Message is encoded as extra fields of Raft's protobuf message. An older node ignores the unknown
// fields. It also drops store-to-store messages, because they are addressed to range 0, which has no replica.
const (
	legacyClock        = 1000
	legacyFortifyEpoch = 1001
	legacySupport      = 1002
	legacyApplied      = 1003
	legacyClosed       = 1004
)

func (e *envelope) appendLegacy(b []byte) []byte {
	if !e.Clock.IsEmpty() {
		b = protowire.AppendTag(b, legacyClock, protowire.BytesType)
		b = protowire.AppendBytes(b, wire.AppendLegacyTimestamp(make([]byte, 0, 16), e.Clock))
	}
	if e.FortifyEpoch != 0 {
		b = protowire.AppendTag(b, legacyFortifyEpoch, protowire.VarintType)
		b = protowire.AppendVarint(b, e.FortifyEpoch)
	}
	if e.Applied != 0 {
		b = protowire.AppendTag(b, legacyApplied, protowire.VarintType)
		b = protowire.AppendVarint(b, e.Applied)
	}
	if s := e.Support; s != nil {
		b = protowire.AppendTag(b, legacySupport, protowire.BytesType)
		b = protowire.AppendBytes(b, appendLegacySupport(nil, s))
	}
	if c := e.Closed; c != nil {
		b = protowire.AppendTag(b, legacyClosed, protowire.BytesType)
		b = protowire.AppendBytes(b, appendLegacyClosed(nil, c))
	}
	return b
}

// decodeLegacy reads the envelope from the unknown fields of a Raft message.
func (e *envelope) decodeLegacy(unknown []byte) error {
	for len(unknown) > 0 {
		number, kind, n := protowire.ConsumeTag(unknown)
		if n < 0 {
			return errMalformed
		}
		length := protowire.ConsumeFieldValue(number, kind, unknown[n:])
		if length < 0 {
			return errMalformed
		}
		r := wire.NewLegacyReader(unknown[n : n+length])
		unknown = unknown[n+length:]
		switch {
		case number == legacyClock && kind == protowire.BytesType:
			r = wire.NewLegacyReader(r.Bytes())
			e.Clock = r.Timestamp()
		case number == legacyFortifyEpoch && kind == protowire.VarintType:
			e.FortifyEpoch = r.Uint()
		case number == legacyApplied && kind == protowire.VarintType:
			e.Applied = r.Uint()
		case number == legacySupport && kind == protowire.BytesType:
			r = wire.NewLegacyReader(r.Bytes())
			e.Support = readLegacySupport(&r)
		case number == legacyClosed && kind == protowire.BytesType:
			r = wire.NewLegacyReader(r.Bytes())
			e.Closed = readLegacyClosed(&r)
		}
		if r.Err() != nil {
			return r.Err()
		}
	}
	return nil
}

func appendLegacySupport(b []byte, m *liveness.Message) []byte {
	b = wire.AppendLegacyBool(b, m.Answer)
	b = protowire.AppendVarint(b, uint64(m.From))
	b = protowire.AppendVarint(b, uint64(m.To))
	b = protowire.AppendVarint(b, m.Epoch)
	b = wire.AppendLegacyTimestamp(b, m.Until)
	return wire.AppendLegacyTimestamp(b, m.Now)
}

func readLegacySupport(r *wire.LegacyReader) *liveness.Message {
	m := &liveness.Message{Answer: r.Bool(), From: kvpb.StoreID(r.Uint()), To: kvpb.StoreID(r.Uint())}
	m.Epoch, m.Until = r.Uint(), r.Timestamp()
	m.Now = r.Timestamp()
	return m
}

func appendLegacyClosed(b []byte, m *closedts.Message) []byte {
	b = wire.AppendLegacyBool(b, m.Answer)
	b = protowire.AppendVarint(b, uint64(m.From))
	b = protowire.AppendVarint(b, uint64(m.To))
	b = protowire.AppendFixed64(b, uint64(m.Stream))
	b = protowire.AppendFixed64(b, uint64(m.Incarnation))
	b = protowire.AppendVarint(b, m.After)
	b = protowire.AppendVarint(b, m.Version)
	b = wire.AppendLegacyTimestamp(b, m.Closed)
	b = protowire.AppendVarint(b, uint64(len(m.Changes)))
	for _, c := range m.Changes {
		b = protowire.AppendVarint(b, uint64(c.Range))
		b = protowire.AppendVarint(b, c.Index)
	}
	return b
}

func readLegacyClosed(r *wire.LegacyReader) *closedts.Message {
	m := &closedts.Message{Answer: r.Bool(), From: kvpb.StoreID(r.Uint()), To: kvpb.StoreID(r.Uint())}
	m.Stream, m.Incarnation = int64(r.Fixed()), int64(r.Fixed())
	m.After, m.Version = r.Uint(), r.Uint()
	m.Closed = r.Timestamp()
	for n := r.Uint(); n > 0 && r.Err() == nil; n-- {
		m.Changes = append(m.Changes, closedts.Change{Range: kvpb.RangeID(r.Uint()), Index: r.Uint()})
	}
	return m
}

func encodeLegacyOwnSupport(o *liveness.Own) []byte {
	b := protowire.AppendVarint([]byte{wire.LegacyFormat}, o.Epoch)
	b = wire.AppendLegacyTimestamp(wire.AppendLegacyTimestamp(b, o.Until), o.Now)
	return wire.AppendLegacyBool(b, o.Met)
}

func decodeLegacyOwnSupport(b []byte) (liveness.Own, error) {
	r := wire.NewLegacyReader(b)
	r.Format()
	o := liveness.Own{Epoch: r.Uint(), Until: r.Timestamp(), Now: r.Timestamp(), Met: r.Bool()}
	return o, r.Err()
}

func encodeLegacyPromise(p liveness.Promise) []byte {
	return wire.AppendLegacyTimestamp(protowire.AppendVarint([]byte{wire.LegacyFormat}, p.Epoch), p.Until)
}

func decodeLegacyPromise(b []byte) (liveness.Promise, error) {
	r := wire.NewLegacyReader(b)
	r.Format()
	p := liveness.Promise{Epoch: r.Uint(), Until: r.Timestamp()}
	return p, r.Err()
}

func (e *journalEntry) appendLegacy(record []byte) []byte {
	if len(record) == 0 {
		record = append(record, wire.LegacyFormat)
	}
	record = protowire.AppendVarint(record, uint64(e.rangeID))
	record = protowire.AppendVarint(record, e.index)
	record = protowire.AppendVarint(record, e.term)
	return protowire.AppendBytes(record, e.data)
}

func decodeLegacyJournalRecord(record []byte, visit func(journalEntry) error) error {
	r := wire.NewLegacyReader(record)
	for r.Format(); r.More(); {
		e := journalEntry{rangeID: kvpb.RangeID(r.Uint()), index: r.Uint(), term: r.Uint(), data: r.Bytes()}
		if r.Err() == nil {
			r.Check(visit(e))
		}
	}
	return r.Err()
}
