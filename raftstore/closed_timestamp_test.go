package raftstore

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/closedts"
)

// putNow writes a key as kv/server would, and returns the write's timestamp.
func putNow(t *testing.T, r *Replica, key, value string) hlc.Timestamp {
	t.Helper()
	at, w := r.BeginWrite(r.store.Clock.Now())
	defer r.EndWrite(w)
	if err := put(r, key, value); err != nil {
		t.Fatal(err)
	}
	return at
}

func closedOn(t *testing.T, m *machine, id kvpb.RangeID) hlc.Timestamp {
	t.Helper()
	r, ok := m.store.Replica(id)
	if !ok {
		t.Fatalf("store %d has no replica of range %d", m.id, id)
	}
	return r.Closed()
}

// awaitClosed waits until all machines have closed a timestamp. It fails if that takes longer than the lag and the
// slack.
func awaitClosed(t *testing.T, machines []*machine, id kvpb.RangeID, up hlc.Timestamp) {
	t.Helper()
	deadline := up.Add(closedts.DefaultLag + closedts.Slack)
	for _, m := range machines {
		for closedOn(t, m, id).Less(up) {
			if deadline.Less(m.store.Clock.Now()) {
				t.Fatalf("store %d: %s is not closed at %s, but %s", m.id, up, m.store.Clock.Now(), closedOn(t, m, id))
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// TestIdleRangesAreClosed checks that the closed timestamp of a quiesced range advances on all stores without waking
// it. A store that has missed a write must not accept later closed timestamps.
func TestIdleRangesAreClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(21)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		r := holder(t, machines, 1)
		awaitClosed(t, machines, 1, putNow(t, r, "a", "1"))
		awaitQuiescence(t, machines, 1)
		for range 5 {
			time.Sleep(time.Minute)
			awaitClosed(t, machines, 1, r.store.Clock.Now())
			for _, m := range machines {
				if isActive(m, 1) {
					t.Errorf("store %d's replica is awake", m.id)
				}
			}
		}
		cut := others(machines, r)[0]
		setCut(net, cut.id, true)
		second := putNow(t, r, "a", "2")
		time.Sleep(closedts.DefaultLag + closedts.Slack)
		if closed := closedOn(t, cut, 1); second.LessEq(closed) {
			t.Errorf("store %d has not heard of a write at %s, and believes that %s is closed", cut.id, second, closed)
		}
		setCut(net, cut.id, false)
		waitEqual(t, machines, "a", "2")
		awaitClosed(t, machines, 1, r.store.Clock.Now())
		stopMachines(machines, net)
	})
}

// TestASuccessorWritesAboveWhatIsClosed partitions the leaseholder of an idle range from one follower, transfers its
// lease, or kills it. The next leaseholder must write above every closed timestamp.
func TestASuccessorWritesAboveWhatIsClosed(t *testing.T) {
	for _, how := range []string{"transfer", "cut", "crash"} {
		synctest.Test(t, func(t *testing.T) {
			net := newNetwork(22)
			machines := newMachines(t, net, 3)
			replicate(t, machines, 1)
			r := holder(t, machines, 1)
			putNow(t, r, "a", "1")
			awaitQuiescence(t, machines, 1)
			left := others(machines, r)
			switch how {
			case "transfer":
				if err := r.TransferLease(t.Context(), left[0].id); err != nil {
					t.Fatal(err)
				}
			case "cut":
				setCut(net, r.store.Config.Store, true)
			case "crash":
				for _, m := range machines {
					if m.store == r.store {
						m.crash()
					}
				}
			}
			at := putNow(t, holder(t, left, 1), "a", "2")
			highest := hlc.Timestamp{}
			for _, m := range left {
				highest = highest.Max(closedOn(t, m, 1))
			}
			if at.LessEq(highest) {
				t.Errorf("%s: it is written at %s, and %s is closed", how, at, highest)
			}
			// The old leaseholder must not close timestamps beyond its lease.
			for range 100 {
				if closed := closedOn(t, left[0], 1); at.LessEq(closed) && read(left[0], "a") != "2" {
					t.Fatalf("%s: %s is closed without the write at %s", how, closed, at)
				}
				time.Sleep(100 * time.Millisecond)
			}
			for _, m := range machines {
				if how == "crash" && m.store == r.store {
					m.start()
				}
			}
			setCut(net, r.store.Config.Store, false)
			waitEqual(t, machines, "a", "2")
			stopMachines(machines, net)
		})
	}
}

// TestSplittingFollowerIsNotIntact blocks a follower after it has applied a split and before it creates the right-hand
// replica. Its closed timestamp and intent count then describe only the left range, while its bounds still include the
// right range, which accepts writes.
func TestSplittingFollowerIsNotIntact(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(23)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		slow := others(machines, holder(t, machines, 1))[0]
		follower, _ := slow.store.Replica(1)
		slow.store.creating.Lock()
		release := sync.OnceFunc(slow.store.creating.Unlock)
		defer release()
		splitRange(t, machines)
		for split := holder(t, machines, 1).view.Load().index; follower.view.Load().index < split; {
			time.Sleep(TickInterval)
		}
		if follower.IsIntact() {
			t.Errorf("it would answer for all up to %q by what it knows of the left part", follower.Descriptor().End)
		}
		release()
		synctest.Wait()
		if end := string(follower.Descriptor().End); !follower.IsIntact() || end != "\x04m" {
			t.Errorf("after the split it ends at %q, and is whole: %t", end, follower.IsIntact())
		}
		stopMachines(machines, net)
	})
}
