package server

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// TestCorruptedReplicasAreReplaced checks that a corrupted follower is replaced, and that a corrupted leaseholder stops
// its node and is replaced after the restart.
func TestCorruptedReplicasAreReplaced(t *testing.T) {
	for _, leaseholder := range []bool{false, true} {
		t.Run(fmt.Sprintf("leaseholder %t", leaseholder), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { corruptAndAwait(t, leaseholder) })
		})
	}
}

func corruptAndAwait(t *testing.T, leaseholder bool) {
	var failed atomic.Int64 // the store that stopped
	c := newTestCluster(t, func(c *Config) {
		c.CheckInterval = 5 * time.Second
		store := c.Store
		c.Failed = func(err error) {
			if !failed.CompareAndSwap(0, int64(store)) {
				t.Errorf("store %d failed: %v", store, err)
			}
		}
	})
	first := c.start(1, nil)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	if err := first.server.Bootstrap(ctx); err != nil {
		t.Fatal(err)
	}
	c.start(2, nil)
	c.start(3, nil)
	stop := c.gossip()
	c.await("the range has three replicas", time.Minute, func() bool { return c.replicated(ctx, 3) })
	for i := range 50 {
		if err := c.put(ctx, fmt.Sprintf("\x04k%02d", i), "1"); err != nil {
			t.Fatal(err)
		}
	}
	var victim *testNode
	for _, n := range c.running() {
		raft, _ := n.server.store.ReplicaFor([]byte("\x04k"))
		if raft.Lease(n.clock.Now()).Mine == leaseholder {
			victim = n
		}
	}
	raft, _ := victim.server.store.ReplicaFor([]byte("\x04k"))
	d, before := raft.Descriptor(), raft.Self().Replica
	if err := victim.engines.State.Set(
		engine.AppendKey(nil, []byte("\x04k07x")), []byte("corrupted"), pebble.NoSync,
	); err != nil {
		t.Fatal(err)
	}
	if leaseholder {
		c.await("the node has stopped", time.Minute, func() bool {
			_ = c.put(ctx, "\x04z", "0") // keeps the lease in use
			return failed.Load() == int64(victim.id)
		})
		victim = c.start(victim.id, c.stop(victim, false))
	}
	// Requests keep the range's lease in use.
	c.await("the replica is another one", 2*time.Minute, func() bool {
		if err := c.put(ctx, "\x04z", "1"); err != nil {
			t.Error(err)
		}
		raft, here := victim.server.store.Replica(d.Range)
		return here && raft.Self().Replica > before && raft.Self().Type == kvpb.Voter
	})
	c.await("all ranges have three replicas", time.Minute, func() bool { return c.replicated(ctx, 3) })
	if !leaseholder && failed.Load() != 0 {
		t.Errorf("store %d stopped", failed.Load())
	}
	stop()
	time.Sleep(2 * time.Second)
	c.checkReplicas(ctx)
	c.stopAll()
}

// TestDriftedStatisticsAreCorrected checks that the periodic consistency check corrects statistics that differ from the
// content of the range. The test compares them with a fresh count, because the node also writes keys in the background.
func TestDriftedStatisticsAreCorrected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, func(c *Config) { c.CheckInterval = 5 * time.Second })
		n := c.start(1, nil)
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
		defer cancel()
		if err := n.server.Bootstrap(ctx); err != nil {
			t.Fatal(err)
		}
		if err := c.put(ctx, "\x04a", "1"); err != nil {
			t.Fatal(err)
		}
		raft, _ := n.server.store.ReplicaFor([]byte("\x04a"))
		uncounted := func() int64 {
			synctest.Wait() // No write is being applied while the two figures are taken.
			measured, err := measure(n.engines.State, raft.Descriptor())
			if err != nil {
				t.Fatal(err)
			}
			return measured.LiveCount - raft.Statistics().LiveCount
		}
		if got := uncounted(); got != 0 {
			t.Fatalf("%d rows are not counted before the drift", got)
		}
		// A direct write to the engine bypasses the statistics.
		key := engine.AppendVersion(nil, []byte("\x04b"), n.clock.Now())
		if err := n.engines.State.Set(key, []byte("12345"), pebble.NoSync); err != nil {
			t.Fatal(err)
		}
		if got := uncounted(); got != 1 {
			t.Fatalf("%d rows are not counted after the drift, want 1", got)
		}
		c.await("the row is counted", time.Minute, func() bool {
			if err := c.put(ctx, "\x04a", "1"); err != nil { // keeps the lease in use
				t.Error(err)
			}
			return uncounted() == 0
		})
		c.stopAll()
	})
}
