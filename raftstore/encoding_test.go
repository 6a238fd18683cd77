package raftstore

import (
	"reflect"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/wire"
	"github.com/cairndb/cairn/raftstore/closedts"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// encodingFixtures returns a record of each kind.
func encodingFixtures() map[string]any {
	ts := func(n int64) hlc.Timestamp { return hlc.Timestamp{WallTime: n << 40, Logical: int32(n)} }
	from := kvpb.ReplicaDescriptor{Node: 1, Store: 2, Replica: 3}
	to := kvpb.ReplicaDescriptor{Node: 4, Store: 5, Replica: 6, Type: kvpb.Learner}
	left := kvpb.RangeDescriptor{
		Range: 7, Start: []byte("a"), End: []byte("m"), Replicas: []kvpb.ReplicaDescriptor{from},
	}
	right := kvpb.RangeDescriptor{Range: 8, Start: []byte("m"), End: []byte("z"), Generation: 9}
	stats := kvpb.RangeStatistics{LiveBytes: 300, KeyCount: -1}
	lease := Lease{Holder: from, Start: ts(1), Expiration: ts(2), Sequence: 10}
	freeze := &Freeze{Index: 11, Left: 7, LeftGeneration: 12, LeftStart: []byte("a"), At: ts(3)}
	raft := &raftpb.Message{
		Type: raftpb.MsgApp.Enum(), Term: proto.Uint64(5), Entries: []*raftpb.Entry{{Data: []byte("e")}},
	}
	promise := liveness.Promise{Epoch: 13, Until: ts(4)}
	command := func(c Command) *Command {
		c.id, c.proposer, c.LeaseSequence, c.Closed, c.Stats, c.Batch = 1<<60, 3, 10, ts(5), stats, []byte("batch")
		return &c
	}
	return map[string]any{
		"write":   command(Command{}),
		"sstable": command(Command{SSTable: []byte("sstable")}),
		"lease":   command(Command{lease: &lease, handover: []byte("handover")}),
		"change":  command(Command{change: &left}),
		"freeze":  command(Command{Freeze: freeze}),
		"thaw":    command(Command{Thaw: 11, Amend: &left, Check: 14}),
		"split":   command(Command{Split: &SplitTrigger{Left: left, Right: right, RightStats: stats}}),
		"split-with-lease": command(Command{
			Split: &SplitTrigger{Left: left, Right: right, RightLease: &lease, LeaseUntil: ts(6)},
		}),
		"merge": command(Command{
			Merge: &MergeTrigger{Generation: 12, Left: left, Right: right, Frozen: 11, FrozenAt: ts(3), Since: ts(7)},
		}),
		"applied":        &appliedState{index: 15, term: 5, lease: lease, stats: stats, closed: ts(5)},
		"applied-frozen": &appliedState{index: 15, term: 5, frozen: freeze},
		"raft": &Message{
			Range: 7, From: from, To: to, Raft: raft, envelope: envelope{Clock: ts(8), FortifyEpoch: 13, Applied: 15},
		},
		"report": &Message{
			Range: 128, From: from, To: to, Raft: &raftpb.Message{},
			report: &checkReport{check: 14, index: 15, sum: []byte("sum"), problem: "problem", kept: stats},
		},
		"support": &Message{Raft: &raftpb.Message{}, envelope: envelope{
			Support: &liveness.Message{From: 2, To: 5, Answer: true, Promise: promise, Now: ts(8)},
		}},
		"closed": &Message{Raft: &raftpb.Message{}, envelope: envelope{Closed: &closedts.Message{
			From: 2, To: 5, Stream: 16, Answer: true, Incarnation: 17, After: 18, Version: 19,
			Changes: []closedts.Change{{Range: 7, Index: 15}, {Range: 8}}, Closed: ts(5),
		}}},
		"initial-snapshot": &SnapshotHeader{Descriptor: left, From: from, To: to, Index: 15, Term: 5},
		"snapshot":         &SnapshotHeader{Descriptor: left, Message: raft, Clock: ts(8)},
		"own-support":      &liveness.Own{Epoch: 13, Met: true},
		"horizon":          &liveness.Horizon{Until: ts(4), Now: ts(8)},
		"promise":          &promise,
		"journal":          &journalEntry{rangeID: 7, index: 15, term: 5, data: []byte("e")},
	}
}

func encodeFixture(fixture any) []byte {
	switch f := fixture.(type) {
	case *Message:
		return f.Encode(nil)
	case *journalEntry:
		return wire.AppendDelimited(nil, f.Append)
	default:
		return f.(interface{ Append([]byte) []byte }).Append(nil)
	}
}

// decodeFixture decodes b as a record of the same type as the fixture.
func decodeFixture(fixture any, b []byte) (any, error) {
	switch fixture.(type) {
	case *Command:
		return decodeCommand(b)
	case *appliedState:
		s := new(appliedState)
		return s, s.decode(b)
	case *Message:
		m, _, err := DecodeMessage(b)
		return &m, err
	case *journalEntry:
		last := new(journalEntry)
		return last, decodeJournalRecord(b, func(e journalEntry) error { *last = e; return nil })
	default:
		record := reflect.New(reflect.TypeOf(fixture).Elem()).Interface()
		return record, record.(interface{ Unmarshal([]byte) error }).Unmarshal(b)
	}
}

// checkDecodes checks that b decodes to the fixture, and that no prefix of b makes the decoder panic.
func checkDecodes(t *testing.T, name string, fixture any, b []byte) {
	t.Helper()
	got, err := decodeFixture(fixture, b)
	// Raft's messages have internal state that reflect.DeepEqual must not see.
	if m, ok := got.(*Message); ok && proto.Equal(m.Raft, fixture.(*Message).Raft) {
		m.Raft = fixture.(*Message).Raft
	}
	if h, ok := got.(*SnapshotHeader); ok && proto.Equal(h.Message, fixture.(*SnapshotHeader).Message) {
		h.Message = fixture.(*SnapshotHeader).Message
	}
	if err != nil || !reflect.DeepEqual(got, fixture) {
		t.Errorf("%s is decoded as %+v, %v, want %+v", name, got, err, fixture)
	}
	for cut := range b {
		_, _ = decodeFixture(fixture, b[:cut])
	}
}

func TestEncodingsRoundTrip(t *testing.T) {
	for name, fixture := range encodingFixtures() {
		checkDecodes(t, name, fixture, encodeFixture(fixture))
	}
}

func TestEnvelopesRoundTrip(t *testing.T) {
	ts := func(n int64) hlc.Timestamp { return hlc.Timestamp{WallTime: n, Logical: int32(n) + 1} }
	kind := raftpb.MsgHeartbeatResp
	for _, e := range []envelope{
		{},
		{Clock: ts(7)},
		{Clock: ts(7), FortifyEpoch: 300, Applied: 1 << 40},
		{
			Clock:   ts(9),
			Support: &liveness.Message{From: 1, To: 2, Promise: liveness.Promise{Epoch: 3, Until: ts(10)}, Now: ts(9)},
		},
		{Support: &liveness.Message{From: 1, To: 2, Answer: true}},
	} {
		m := Message{Range: 4, From: kvpb.ReplicaDescriptor{Store: 1}, To: kvpb.ReplicaDescriptor{Store: 2},
			Raft: &raftpb.Message{Type: kind.Enum(), Term: pointer(5)}, envelope: e}
		b := m.Encode([]byte("before"))
		got, rest, err := DecodeMessage(append(b[len("before"):], "after"...))
		if err != nil || string(rest) != "after" || got.Clock != e.Clock || got.FortifyEpoch != e.FortifyEpoch ||
			got.Applied != e.Applied || got.Raft.GetTerm() != 5 || len(got.Raft.ProtoReflect().GetUnknown()) > 0 {
			t.Errorf("%+v came as %+v, %q, %v", e, got.envelope, rest, err)
		}
		if (e.Support == nil) != (got.Support == nil) || (e.Support != nil && *e.Support != *got.Support) {
			t.Errorf("%+v came as %+v", e.Support, got.Support)
		}
		for cut := range len(b) - len("before") {
			_, _, _ = DecodeMessage(b[len("before") : len("before")+cut]) // must not panic
		}
	}
}

func BenchmarkEncoding(b *testing.B) {
	fixtures := encodingFixtures()
	c, m := fixtures["write"].(*Command), fixtures["raft"].(*Message)
	c.Batch, m.Raft.Entries[0].Data = make([]byte, 300), make([]byte, 350)
	command, message := c.Append(nil), m.Encode(nil)
	run := func(name string, f func()) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				f()
			}
		})
	}
	run("command/encode", func() { command = c.Append(command[:0]) })
	run("command/decode", func() { _, _ = decodeCommand(command) })
	run("message/encode", func() { message = m.Encode(message[:0]) })
	run("message/decode", func() { _, _, _ = DecodeMessage(message) })
}
