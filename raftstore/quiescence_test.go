package raftstore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

func isActive(m *machine, id kvpb.RangeID) bool {
	r, ok := m.store.Replica(id)
	if !ok {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.quiescence.active
}

// awaitQuiescence waits until all replicas of the range have quiesced.
func awaitQuiescence(t *testing.T, machines []*machine, id kvpb.RangeID) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for _, m := range machines {
		for isActive(m, id) {
			if time.Now().After(deadline) {
				t.Fatalf("the replica of store %d does not quiesce", m.id)
			}
			time.Sleep(TickInterval)
		}
	}
}

func others(machines []*machine, r *Replica) []*machine {
	var all []*machine
	for _, m := range machines {
		if m.store != r.store {
			all = append(all, m)
		}
	}
	return all
}

func TestQuiescedRangesKeepTheirLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(11)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		r := holder(t, machines, 1)
		if err := put(r, "a", "1"); err != nil {
			t.Fatal(err)
		}
		awaitQuiescence(t, machines, 1)
		r.mu.Lock()
		entries := r.mu.log.last
		r.mu.Unlock()
		before := r.Lease(r.store.Clock.Now())
		time.Sleep(tier.Pick(5*time.Minute, 5*time.Minute, time.Hour))
		if l := r.Lease(r.store.Clock.Now()); !l.Mine || l.State != LeaseUsable || l.Sequence != before.Sequence {
			t.Errorf("much later the lease is %+v", l)
		}
		for _, m := range machines {
			if isActive(m, 1) {
				t.Errorf("store %d's replica is not quiesced", m.id)
			}
		}
		waitEqual(t, machines, "a", "1")
		r.mu.Lock()
		if r.mu.log.last != entries {
			t.Errorf("the log has grown by %d entries", r.mu.log.last-entries)
		}
		r.mu.Unlock()
		if err := put(r, "a", "2"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "a", "2")
		stopMachines(machines, net)
	})
}

func TestQuiescenceWithLargeLogs(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(11)
		machines := newMachines(t, net, 3)
		defer stopMachines(machines, net)
		replicate(t, machines, 1)
		for range 5 {
			if err := put(holder(t, machines, 1), "a", string(make([]byte, truncateBytes/3))); err != nil {
				t.Fatal(err)
			}
			awaitQuiescence(t, machines, 1)
		}
	})
}

// TestQuiescedLeaderIsReplaced partitions or kills the store of a quiesced leader.
func TestQuiescedLeaderIsReplaced(t *testing.T) {
	for _, seed := range tier.Seeds(t, 10) {
		synctest.Test(t, func(t *testing.T) {
			net := newNetwork(seed)
			machines := newMachines(t, net, 3)
			replicate(t, machines, 1)
			r := holder(t, machines, 1)
			if err := put(r, "a", "1"); err != nil {
				t.Fatal(err)
			}
			awaitQuiescence(t, machines, 1)
			time.Sleep(time.Duration(seed) * 100 * time.Millisecond)
			begin := time.Now()
			setCut(net, r.store.Config.Store, true)
			left := others(machines, r)
			if err := put(holder(t, left, 1), "a", "2"); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(begin); took > 4*time.Second {
				t.Errorf("seed %d: it took %s", seed, took)
			}
			if l := r.Lease(r.store.Clock.Now()); l.State != LeaseExpired {
				t.Errorf("the old lease is %+v", l)
			}
			setCut(net, r.store.Config.Store, false)
			waitEqual(t, machines, "a", "2")
			awaitQuiescence(t, machines, 1)
			stopMachines(machines, net)
		})
	}
}

// TestQuiescenceWithADeadFollower checks that a range quiesces without one follower, and catches it up when it returns
// from a partition or a restart.
func TestQuiescenceWithADeadFollower(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			net := newNetwork(12)
			machines := newMachines(t, net, 3)
			replicate(t, machines, 1)
			r := holder(t, machines, 1)
			away := others(machines, r)[0]
			if restarts {
				away.crash()
			} else {
				setCut(net, away.id, true)
			}
			if err := put(r, "a", "1"); err != nil {
				t.Fatal(err)
			}
			up := make([]*machine, 0, 2)
			for _, m := range machines {
				if m != away {
					up = append(up, m)
				}
			}
			time.Sleep(5 * time.Second)
			awaitQuiescence(t, up, 1)
			time.Sleep(time.Minute)
			if restarts {
				away.start()
			} else {
				setCut(net, away.id, false)
			}
			waitEqual(t, machines, "a", "1")
			awaitQuiescence(t, machines, 1)
			if holder(t, machines, 1) != r {
				t.Error("the lease has moved")
			}
			stopMachines(machines, net)
		})
	}
}

// TestStoppingInOrderLetsOthersTakeOverAtOnce checks that a clean shutdown releases the store's supporters.
func TestStoppingInOrderLetsOthersTakeOverAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(13)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		r := holder(t, machines, 1)
		awaitQuiescence(t, machines, 1)
		left := others(machines, r)
		begin := time.Now()
		r.store.Close()
		if err := put(holder(t, left, 1), "a", "1"); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(begin); took > 1500*time.Millisecond {
			t.Errorf("it took %s", took)
		}
		r.store.Engines.Close()
		stopMachines(left, net)
	})
}

// TestBusyStoreWakesNoOthers checks that active replicas take priority over queued ones.
func TestBusyStoreWakesNoOthers(t *testing.T) {
	for _, c := range []struct{ elections, waiting, room int }{
		{0, 0, maxElections}, {100, maxElections, maxElections - 100}, {0, maxElections + 1, 0}, {maxElections, 0, 0},
	} {
		if room := wakeBudget(c.elections, c.waiting); room != c.room {
			t.Errorf("with %d elections and %d that wait %d are woken, not %d", c.elections, c.waiting, room, c.room)
		}
	}
}
