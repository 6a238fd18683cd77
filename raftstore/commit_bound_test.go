package raftstore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// suspendsBound reports whether a store stops bounding the commits of a range that it may be handing over.
func suspendsBound(t *testing.T) bool {
	net := newNetwork(1)
	machines := newMachines(t, net, 1)
	defer stopMachines(machines, net)
	store := machines[0].store
	splitRange(t, machines)
	left, right := holder(t, machines, 1), holder(t, machines, 2)
	if !store.BoundsCommits(nil) {
		t.Fatal("the holder of all leases does not bound the commits")
	}
	freezeRange(t, left, right)
	whileFrozen := store.BoundsCommits(nil)
	span := []kvpb.Span{{Key: []byte("\x04a"), EndKey: []byte("\x04b")}}
	if !store.BoundsCommits(span) {
		t.Fatal("the holder of a lease does not bound the commits of its range")
	}
	if _, err := left.NewSplit([]byte("\x04a"), 3, kvpb.RangeStatistics{}, 0); err != nil {
		t.Fatal(err)
	}
	return !whileFrozen && !store.BoundsCommits(span)
}

// outlastsEarlierClock reports whether a store that has crashed waits for a timestamp that it had received.
func outlastsEarlierClock(t *testing.T) bool {
	net := newNetwork(1)
	machines := newMachines(t, net, 3)
	defer stopMachines(machines, net)
	replicate(t, machines, 1)
	m := machines[1]
	received := m.store.Clock.Now().Add(m.store.Clock.MaxOffset() - time.Millisecond)
	if err := m.store.Clock.Update(received); err != nil {
		t.Fatal(err)
	}
	m.crash()
	m.start()
	if err := m.store.AwaitEarlierClock(t.Context()); err != nil {
		t.Fatal(err)
	}
	return received.Less(m.store.Clock.Now())
}

func TestCommitBound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if !suspendsBound(t) {
			t.Error("a store bounds the commits of a range that is being split or merged")
		}
		if !outlastsEarlierClock(t) {
			t.Error("a restarted store reports a clock below an earlier reading")
		}
	})
}
