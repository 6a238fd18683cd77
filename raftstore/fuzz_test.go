package raftstore

import (
	"bytes"
	"testing"
	"testing/synctest"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// FuzzMessages checks that the decoders of Raft's messages, commands and records do not panic.
func FuzzMessages(f *testing.F) {
	f.Add((&Message{Raft: &raftpb.Message{Entries: []*raftpb.Entry{{Data: []byte("x")}}}}).Encode(nil))
	f.Add((&SnapshotHeader{Index: 1, Descriptor: kvpb.RangeDescriptor{Range: 1}}).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		_, _, _ = DecodeMessage(b)
		_, _, _, _ = decodeThinEntry(&raftpb.Entry{Data: b})
		_, _, _ = engine.DecodeKey(b)
		_ = decodeJournalRecord(b, func(journalEntry) error { return nil })
		_ = new(SnapshotHeader).Unmarshal(b)
		_ = new(envelope).Unmarshal(b)
		_ = new(checkReport).Unmarshal(b)
		_ = new(appliedState).decode(b)
		if c, err := decodeCommand(b); err == nil {
			if _, err := decodeCommand(c.Append(nil)); err != nil {
				t.Error(err)
			}
		}
	})
}

// FuzzSnapshot checks that a store refuses a snapshot without a checksum, and keeps nothing of it.
func FuzzSnapshot(f *testing.F) {
	f.Add([]byte("\x00\x03\x04a\x00\x01v\x03\x04b\x00\x01w"))
	f.Add([]byte("\x00\x00\x08\x00\x00\x00\x00\x00\x00\x00\x03\x03\x04a\x00\x03\x04b\x00sst"))
	f.Add([]byte("\x00\x03\x04a\x7f\x01v\x03\x04b\x7f\x01w"))
	f.Add([]byte("\x00\x00\x08\x00\x00\x00\x00\x00\x00\x00\x03\x03\x04a\x7f\x00sst"))
	f.Fuzz(func(t *testing.T, content []byte) {
		synctest.Test(t, func(t *testing.T) {
			network := newNetwork(4)
			machines := newMachines(t, network, 2)
			defer stopMachines(machines, network)
			r := holder(t, machines, 1)
			header := SnapshotHeader{
				Descriptor: *r.Descriptor(), From: r.Self(), Index: 100, Term: 100,
				To: kvpb.ReplicaDescriptor{Node: 2, Store: 2, Replica: 7, Type: kvpb.Learner},
			}
			err := machines[1].store.HandleSnapshot(t.Context(), header, bytes.NewReader(content))
			if err == nil || len(incomingFiles(t, machines[1])) > 0 {
				t.Errorf("the snapshot was accepted or has left files: %v", err)
			}
		})
	})
}
