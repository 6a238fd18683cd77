package raftstore

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// Command is the payload of a Raft log entry. It holds effects that the leaseholder has already evaluated, and every
// replica applies them in the same way. A Command is immutable once it is proposed.
type Command struct {
	// Batch is the representation of a Pebble batch to apply to the state engine, or nil.
	Batch []byte
	// SSTable is an SSTable of MVCC versions to ingest into the state engine, or nil. A command with an SSTable has no
	// Batch and does not change the descriptor. The ingestion must be idempotent: a crash can keep the SSTable but lose
	// earlier entries from the memtable, and the replay then applies those entries and ingests the SSTable again.
	SSTable []byte
	// Stats is the change that Batch and SSTable make to the range's statistics.
	Stats kvpb.RangeStatistics
	// Closed is the closed timestamp: the range accepts no more writes at or below it. Propose sets it. See package
	// closedts.
	Closed hlc.Timestamp

	// Split splits the range in two. Batch is applied as part of the left-hand range.
	Split *SplitTrigger
	// Merge makes the range subsume its right neighbor. Freeze prepares a range for being subsumed, and Thaw undoes the
	// freeze with the given log index. See merge.go.
	Merge  *MergeTrigger
	Freeze *Freeze
	Thaw   uint64
	// Amend replaces the range's descriptor with one that has the same bounds and replicas and the next generation.
	Amend *kvpb.RangeDescriptor
	// Check is the ID of a consistency check. Each replica hashes its data at this log index. See consistency.go.
	Check uint64

	// LeaseSequence identifies the lease under which the command was evaluated. The command is applied only if that
	// lease is still the current one.
	LeaseSequence int64

	id       uint64 // together with proposer, identifies the proposal
	proposer kvpb.ReplicaID
	lease    *Lease                // a lease request, which applies if LeaseSequence is current
	handover []byte                // state for the new leaseholder; see Config.Handover
	change   *kvpb.RangeDescriptor // the descriptor after a membership change
}

// SplitTrigger describes a split. It holds the complete descriptors of both resulting ranges.
type SplitTrigger struct {
	Left, Right kvpb.RangeDescriptor
	// RightStats holds the statistics of the data that moves to Right.
	RightStats kvpb.RangeStatistics
	// RightLease is the lease of Right. If it is nil, Right inherits the lease of Left, so that the leaseholder serves
	// it without a pause. The inherited lease is valid at least until LeaseUntil, which covers the time before the
	// leaseholder has been elected in Right.
	RightLease *Lease
	LeaseUntil hlc.Timestamp
}

// changesDescriptor reports whether the command is a split, a merge or an amendment of the descriptor.
func (c *Command) changesDescriptor() bool { return c.Split != nil || c.Merge != nil || c.Amend != nil }

// endsBatch reports whether the command's effects must be committed to the state engine before the next command is
// applied, because it changes the descriptor or inspects the state at its index.
func (c *Command) endsBatch() bool { return c.changesDescriptor() || c.Check != 0 }

// onlyWrites reports whether the command has no effect other than its Batch.
func (c *Command) onlyWrites() bool {
	return !c.endsBatch() && c.lease == nil && c.change == nil && c.Freeze == nil && c.Thaw == 0 && c.SSTable == nil
}

var errMalformed = errors.New("raftstore: malformed record")

const commandVersion = 1

func (c *Command) append(b []byte) []byte {
	b = append(b, commandVersion)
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
		b = protowire.AppendBytes(b, c.lease.append(nil))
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
		b = protowire.AppendBytes(b, c.Merge.append(nil))
	}
	if c.Freeze != nil {
		b = protowire.AppendBytes(b, c.Freeze.append(nil))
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
		b = appendTime(b, c.Split.LeaseUntil)
		if c.Split.RightLease != nil {
			b = protowire.AppendBytes(b, c.Split.RightLease.append(nil))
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

// cursor decodes the positional encoding. After the first error it returns zero values.
type cursor struct {
	b   []byte
	err error
}

func (c *cursor) fail() { c.b, c.err = nil, errMalformed }

func (c *cursor) byte() byte {
	if len(c.b) == 0 {
		c.fail()
		return 0
	}
	v := c.b[0]
	c.b = c.b[1:]
	return v
}

func (c *cursor) uint() uint64 {
	v, n := protowire.ConsumeVarint(c.b)
	if n < 0 {
		c.fail()
		return 0
	}
	c.b = c.b[n:]
	return v
}

func (c *cursor) fixed() uint64 {
	v, n := protowire.ConsumeFixed64(c.b)
	if n < 0 {
		c.fail()
		return 0
	}
	c.b = c.b[n:]
	return v
}

func (c *cursor) bytes() []byte {
	v, n := protowire.ConsumeBytes(c.b)
	if n < 0 {
		c.fail()
		return nil
	}
	c.b = c.b[n:]
	return v
}

func (c *cursor) message(m interface{ Unmarshal([]byte) error }) {
	if b := c.bytes(); c.err == nil {
		if err := m.Unmarshal(b); err != nil {
			c.fail()
		}
	}
}

func (c *cursor) time() hlc.Timestamp {
	wall := c.fixed()
	return hlc.Timestamp{WallTime: int64(wall), Logical: int32(uint32(c.uint()))}
}

func appendTime(b []byte, t hlc.Timestamp) []byte {
	b = protowire.AppendFixed64(b, uint64(t.WallTime))
	return protowire.AppendVarint(b, uint64(uint32(t.Logical)))
}

func decodeCommand(b []byte) (*Command, error) {
	r := cursor{b: b}
	if r.byte() != commandVersion {
		return nil, errMalformed
	}
	c := &Command{id: r.fixed(), proposer: kvpb.ReplicaID(r.uint()), LeaseSequence: int64(r.uint())}
	c.Batch = r.bytes()
	r.message(&c.Stats)
	c.Closed = r.time()
	flags := r.byte()
	if flags&1 != 0 {
		c.lease = new(Lease)
		c.lease.decode(r.bytes(), &r)
	}
	if flags&2 != 0 {
		c.Split = new(SplitTrigger)
		r.message(&c.Split.Left)
		r.message(&c.Split.Right)
		r.message(&c.Split.RightStats)
	}
	if flags&4 != 0 {
		c.change = new(kvpb.RangeDescriptor)
		r.message(c.change)
	}
	if flags&8 != 0 {
		c.Merge = new(MergeTrigger)
		c.Merge.decode(r.bytes(), &r)
	}
	if flags&16 != 0 {
		c.Freeze = new(Freeze)
		c.Freeze.decode(r.bytes(), &r)
	}
	if flags&32 != 0 {
		c.Thaw = r.uint()
	}
	if flags&64 != 0 {
		c.Amend = new(kvpb.RangeDescriptor)
		r.message(c.Amend)
	}
	if flags&128 != 0 {
		c.Check = r.fixed()
	}
	if c.Split != nil && r.err == nil && len(r.b) > 0 {
		c.Split.LeaseUntil = r.time()
		if len(r.b) > 0 {
			c.Split.RightLease = new(Lease)
			c.Split.RightLease.decode(r.bytes(), &r)
		}
	}
	if c.lease != nil && r.err == nil && len(r.b) > 0 {
		c.handover = r.bytes()
	}
	if c.Split == nil && c.lease == nil && r.err == nil && len(r.b) > 0 {
		c.SSTable = r.bytes()
	}
	if r.err == nil && len(r.b) > 0 {
		r.fail()
	}
	return c, r.err
}

// appliedState is the state of a replica as of an applied log index. It is written with each batch of applied commands.
type appliedState struct {
	index, term uint64
	lease       Lease
	stats       kvpb.RangeStatistics
	closed      hlc.Timestamp
	frozen      *Freeze // immutable; nil unless the range is frozen for a merge
}

func (s *appliedState) append(b []byte) []byte {
	b = append(b, 1)
	b = protowire.AppendVarint(b, s.index)
	b = protowire.AppendVarint(b, s.term)
	b = protowire.AppendBytes(b, s.lease.append(nil))
	b = protowire.AppendBytes(b, s.stats.Append(nil))
	b = appendTime(b, s.closed)
	if s.frozen != nil {
		b = protowire.AppendBytes(b, s.frozen.append(nil))
	}
	return b
}

func (s *appliedState) decode(b []byte) error {
	r := cursor{b: b}
	if r.byte() != 1 {
		return errMalformed
	}
	s.index, s.term = r.uint(), r.uint()
	s.lease.decode(r.bytes(), &r)
	r.message(&s.stats)
	s.closed = r.time()
	s.frozen = nil
	if r.err == nil && len(r.b) > 0 { // The first release ended the record here.
		s.frozen = new(Freeze)
		s.frozen.decode(r.bytes(), &r)
	}
	return r.err
}
