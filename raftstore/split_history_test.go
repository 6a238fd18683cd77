package raftstore

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
)

func TestSnapshotDoesNotSkipALoggedSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if !keepsLoggedSplit(t) {
			t.Error("the right-hand range has only one copy")
		}
	})
}

// keepsLoggedSplit sends a snapshot to a follower that has logged a split but has not heard of its commit. It reports
// whether the follower has the right-hand range afterwards, although that range sends no snapshots.
func keepsLoggedSplit(t *testing.T) bool {
	net := newNetwork(5)
	machines := newMachines(t, net, 3)
	defer stopMachines(machines, net)
	replicate(t, machines, 1)
	write := func(key, value string) {
		err := put(holder(t, machines, 1), key, value)
		if err != nil {
			t.Fatal(err)
		}
	}
	write("z", "before")
	waitEqual(t, machines, "z", "before")
	left := holder(t, machines, 1)
	split := func(key string, id kvpb.RangeID) {
		s, err := left.NewSplit([]byte(key), id, kvpb.RangeStatistics{}, 0)
		if err == nil {
			err = propose(left, &Command{Split: s})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	change := func(f func()) {
		net.mu.Lock()
		defer net.mu.Unlock()
		f()
	}
	followers := slices.DeleteFunc(slices.Clone(machines), func(m *machine) bool { return m.store == left.store })
	witness, absent := followers[0], followers[1]
	before, finished := left.AppliedIndex(), make(chan struct{})
	defer close(finished)
	snapshots := make(chan struct{}, 100)
	change(func() {
		net.cut[absent.id] = true
		net.drop = func(to kvpb.StoreID, m *raftpb.Message) bool { return to == witness.id && m.GetCommit() > before }
		net.onSnapshot = func(h SnapshotHeader) {
			if h.Descriptor.Range != 1 {
				<-finished
			}
			snapshots <- struct{}{}
		}
	})
	split("\x04m", 2)
	change(func() { net.cut[witness.id], net.cut[absent.id], net.drop = true, false, nil })
	time.Sleep(3 * time.Second) // Wait until the leader considers the store inactive.
	split("\x04g", 3)           // The history now has only this split, which the witness has not logged.
	for range 12 {
		write("a", strings.Repeat("x", 1<<20))
	}
	write("a", "after")
	err := left.store.Engines.State.Flush()
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second) // Let the leader truncate its log.
	// A new leader would not know the witness's log, so its heartbeats would commit nothing.
	change(func() {
		net.cut[witness.id] = false
		net.drop = func(to kvpb.StoreID, m *raftpb.Message) bool {
			if to == witness.id && m.GetType() == raftpb.MsgHeartbeat {
				m.Commit = nil
			}
			return false
		}
	})
	<-snapshots
	waitEqual(t, machines, "a", "after")
	history, err := readSplitHistory(witness.store.Engines.State, 1)
	if err != nil || len(history.Splits) != 1 || history.Splits[0].Index <= before+1 {
		t.Errorf("the snapshot left the history %v: %v", history, err)
	}
	_, kept := witness.store.Replica(2)
	return kept
}
