package server

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/raftstore"
)

func TestCommandWithoutLeaseMustBeTheNextEntry(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		c.fill(ctx, "k", 1, 1)
		raft, _ := n.server.store.Replica(1)
		for writes := range 2 {
			synctest.Wait() // No earlier entry may still be on its way.
			command := &raftstore.Command{Follows: raft.AppliedIndex()}
			command.LeaseSequence = raft.Lease(n.clock.Now()).Sequence
			c.fill(ctx, "k", writes, 1)
			p, err := raft.Propose(ctx, command)
			if err == nil {
				err = p.Wait(ctx)
			}
			if (err == nil) != (writes == 0) {
				c.t.Errorf("after %d writes: %v", writes, err)
			}
		}
	})
}
