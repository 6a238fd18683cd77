package raftstore

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/wire"
	"github.com/cairndb/cairn/raftstore/engine"
)

// TestJournalOfTheFirstReleaseIsApplied opens a store that crashed with one applied and two unapplied entries in its
// journal.
func TestJournalOfTheFirstReleaseIsApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machines := newMachines(t, newNetwork(1), 1)
		m, r := machines[0], holder(t, machines, 1)
		if err := put(r, "a", "applied"); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if err := m.store.Engines.Flush(t.Context()); err != nil {
			t.Fatal(err)
		}
		applied := r.view.Load()
		var record []byte
		for i, key := range []string{"a", "b", "c"} {
			batch := m.store.Engines.State.NewBatch()
			defer batch.Close()
			_ = batch.Set(engine.AppendKey(nil, []byte("\x04"+key)), []byte("journaled"), nil)
			c := Command{Batch: batch.Repr(), LeaseSequence: applied.lease.Sequence}
			entry := journalEntry{rangeID: 1, index: applied.index + uint64(i), term: applied.term, data: c.Append(nil)}
			record = wire.AppendDelimited(record, entry.Append)
		}
		if err := m.store.Engines.Log.Set(journalKey(0), record, pebble.Sync); err != nil {
			t.Fatal(err)
		}
		for range 2 { // The second start finds the entries in the range's log.
			m.crash()
			m.start()
			holder(t, machines, 1)
			waitEqual(t, machines, "a", "applied")
			waitEqual(t, machines, "b", "journaled")
			waitEqual(t, machines, "c", "journaled")
		}
		err := m.store.eachJournaled(func(kvpb.RangeID, *raftpb.Entry) error { return errors.New("an entry is left") })
		if err != nil {
			t.Error(err)
		}
		m.stop()
	})
}

// TestNothingIsClosedWhileStateIsAhead covers the replay of the journal. The state engine may then hold writes above
// the applied index, which the replay briefly overwrites with older values.
func TestNothingIsClosedWhileStateIsAhead(t *testing.T) {
	self := kvpb.ReplicaDescriptor{Store: 1, Replica: 1}
	r := &Replica{store: &Store{Config: Config{Store: 1, Engines: &engine.Engines{}}}, replicaID: 1, replayTo: 20}
	r.storeDescriptor(&kvpb.RangeDescriptor{Replicas: []kvpb.ReplicaDescriptor{self}})
	for index, want := range map[uint64]hlc.Timestamp{19: {}, 20: at(time.Second)} {
		r.view.Store(&view{
			appliedState: appliedState{index: index, lease: Lease{Holder: self}, closed: at(time.Second)},
		})
		if got := r.Closed(); got != want {
			t.Errorf("at %d it is closed up to %s, not %s", index, got, want)
		}
	}
}
