package raftstore

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// TestAStoreThatMissedASplitGetsTheRightRange lets the left-hand replica skip a split by receiving a snapshot.
func TestAStoreThatMissedASplitGetsTheRightRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(5)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		if err := put(holder(t, machines, 1), "z", "before"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "z", "before")
		r := holder(t, machines, 1)
		var away *machine
		for _, m := range machines {
			if m.id != r.store.Config.Store {
				away = m
			}
		}
		net.mu.Lock()
		net.cut[away.id] = true
		net.mu.Unlock()
		time.Sleep(3 * time.Second) // Wait until the leader considers the store inactive.
		s, err := r.NewSplit([]byte("\x04m"), 2, kvpb.RangeStatistics{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		p, err := r.Propose(context.Background(), &Command{
			Split: s, LeaseSequence: r.Lease(r.store.Clock.Now()).Sequence,
		})
		if err != nil {
			t.Fatal(err)
		}
		if err := p.Wait(context.Background()); err != nil {
			t.Fatal(err)
		}
		for range 12 {
			if err := put(holder(t, machines, 1), "a", strings.Repeat("x", 1<<20)); err != nil {
				t.Fatal(err)
			}
		}
		if err := put(holder(t, machines, 1), "a", "after"); err != nil {
			t.Fatal(err)
		}
		if err := put(holder(t, machines, 2), "z", "after"); err != nil {
			t.Fatal(err)
		}
		for _, m := range machines {
			if err := m.store.Engines.State.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second) // Let the leader truncate its log.
		net.mu.Lock()
		net.cut[away.id] = false
		net.mu.Unlock()
		waitEqual(t, machines, "a", "after")
		waitEqual(t, machines, "z", "after")
		for _, m := range machines {
			if got, ok := m.store.ReplicaFor([]byte("\x04y")); !ok || got.Range() != 2 {
				t.Errorf("store %d has no right range", m.id)
			}
		}
		// The new replica must count towards the quorum.
		for _, m := range machines {
			if m != away && m.id != holder(t, machines, 2).store.Config.Store {
				net.mu.Lock()
				net.cut[m.id] = true
				net.mu.Unlock()
				break
			}
		}
		if err := put(holder(t, machines, 2), "z", "again"); err != nil {
			t.Fatal(err)
		}
		for _, m := range machines {
			m.stop()
		}
		net.wait.Wait()
	})
}

func TestARemovedReplicaStaysRemoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(6)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		r := holder(t, machines, 1)
		var gone *machine
		for _, m := range machines {
			if m.id != r.store.Config.Store {
				gone = m
			}
		}
		member, _ := r.Descriptor().ReplicaOn(gone.id)
		if err := r.ChangeReplicas(context.Background(), nil, []kvpb.StoreID{gone.id}); err != nil {
			t.Fatal(err)
		}
		if left, here := gone.store.Replica(1); here {
			if err := left.Outdated(r.Descriptor()); err != nil {
				t.Fatal(err)
			}
		}
		gone.crash()
		gone.start()
		removed, err := gone.store.hasTombstone(1, member.Replica)
		if _, here := gone.store.Replica(1); here || err != nil || !removed {
			t.Errorf("replica here: %t, buried: %t, %v", here, removed, err)
		}
		if removed, err := gone.store.hasTombstone(1, member.Replica+1); removed || err != nil {
			t.Errorf("the next replica is buried as well: %v", err)
		}
		if err := r.ChangeReplicas(
			context.Background(), []kvpb.ReplicaTarget{{Node: kvpb.NodeID(gone.id), Store: gone.id}}, nil,
		); err != nil {
			t.Fatal(err)
		}
		for _, m := range machines {
			m.stop()
		}
		net.wait.Wait()
	})
}

// TestNewRangesHaveALeaderAtOnce checks that a vote request is not lost if it arrives before the store has applied the
// split.
func TestNewRangesHaveALeaderAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(11)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		left := holder(t, machines, 1)
		for i := range 20 {
			id := kvpb.RangeID(i + 2)
			s, err := left.NewSplit(fmt.Appendf(nil, "\x04%02d", 50-i), id, kvpb.RangeStatistics{}, 0)
			if err != nil {
				t.Fatal(err)
			}
			if err := propose(left, &Command{Split: s}); err != nil {
				t.Fatal(err)
			}
			begin := time.Now()
			right, _ := left.store.Replica(id)
			for {
				if _, leads := right.Leader(); leads {
					break
				}
				time.Sleep(time.Millisecond)
			}
			if took := time.Since(begin); took > TickInterval/4 {
				t.Errorf("range %d has a leader after %s", id, took)
			}
		}
		stopMachines(machines, net)
	})
}
