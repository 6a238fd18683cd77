package server

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// TestLeavingNodeGetsNoReplica checks that the stored state counts even if gossip has not brought it yet.
func TestLeavingNodeGetsNoReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, ctx := newTestCluster(t, nil), t.Context()
		if err := c.start(1, nil).server.Bootstrap(ctx); err != nil {
			t.Fatal(err)
		}
		store := func(m cluster.Membership) {
			state := cluster.State{Members: map[kvpb.NodeID]cluster.Member{2: {Membership: m}, 3: {Membership: m}}}
			encoded, err := state.Encode()
			if err == nil {
				err = c.put(ctx, string(keys.ClusterState), string(encoded))
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		store(cluster.Decommissioning)
		c.start(2, nil)
		c.start(3, nil)
		stop := c.gossip()
		time.Sleep(20 * time.Second) // of virtual time
		if !c.replicated(ctx, 1) {
			t.Errorf("a leaving node has got a replica: %v", c.ranges(ctx))
		}
		store(cluster.Active)
		c.await("the nodes that stay have replicas", time.Minute, func() bool { return c.replicated(ctx, 3) })
		stop()
		c.stopAll()
	})
}

// TestActionsAreNotCountedTwice checks that an action is added to the store statistics only until they reflect it.
func TestActionsAreNotCountedTwice(t *testing.T) {
	const second = int64(time.Second)
	move := allocator.Action{Kind: allocator.Change, Add: []kvpb.ReplicaTarget{{Store: 4}}, Remove: []kvpb.StoreID{1}}
	for _, test := range []struct {
		name            string
		done            int64 // 0 while in progress
		added, removed  int64 // when the stores' figures were taken
		now             int64
		counted, leaves int
	}{
		{"begun a moment ago", 0, 9 * second, 9 * second, 10 * second, 1, 1},
		{"its snapshot is coming in", 0, 12 * second, 12 * second, 13 * second, 0, 1},
		{"carried out, not heard of", 14 * second, 9 * second, 9 * second, 15 * second, 1, 1},
		{"the replica may still be there", 14 * second, 14 * second, 14 * second, 15 * second, 0, 1},
		{"heard of", 14 * second, 16 * second, 16 * second, 17 * second, 0, 0},
		{"stores that don't say when", 14 * second, 0, 0, 16 * second, 1, 1},
		{"the same later", 14 * second, 0, 0, 17 * second, 0, 0},
		{"a store that says no more", 14 * second, 9 * second, 9 * second, 20 * second, 0, 0},
	} {
		d := &doneAction{began: 10 * second, at: test.done, Action: move}
		left := d.unseen(map[kvpb.StoreID]int64{4: test.added, 1: test.removed}, test.now)
		if got, want := fmt.Sprint(
			len(left.Add), len(left.Remove),
		), fmt.Sprint(test.counted, test.leaves); got != want {
			t.Errorf("%s: counts %s, want %s", test.name, got, want)
		}
	}
}
