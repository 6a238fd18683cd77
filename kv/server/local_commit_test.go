package server

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// TestOneStoreCommitsInOnePhase checks that a local commit takes one entry per range, leaves no intent or lock, and
// lands above concurrent reads.
func TestOneStoreCommitsInOnePhase(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		const left, right = "\x04a", "\x04z"
		c.split(ctx, "\x04A")
		c.split(ctx, "\x04m")
		entries := func() (sum uint64) {
			synctest.Wait()
			for _, key := range []string{left, right} {
				raft, _ := n.server.store.ReplicaFor([]byte(key))
				sum += raft.AppliedIndex()
			}
			return sum
		}
		for _, key := range []string{left, right} {
			if err := c.put(ctx, key, "old"); err != nil {
				c.t.Fatal(err)
			}
			// The router may have to wait until the meta range has the new descriptor. If the transaction did that, its
			// heartbeat would add an entry.
			must[string](c.t)(n.getAt(ctx, key, n.server.Clock.Now()))
		}
		before := entries()
		x := n.db.Begin(txn.Options{})
		if _, err := x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{
			lockingGet(left, kvpb.LockUpdate), lockingGet(right, kvpb.LockUpdate), put(left, "new"),
			put(right, "new")}}); err != nil {
			c.t.Fatal(err)
		}
		meanwhile := n.server.Clock.Now()
		if _, err := n.getAt(ctx, right, meanwhile); err != nil {
			c.t.Fatal(err)
		}
		if err := x.Commit(ctx); err != nil {
			c.t.Fatal(err)
		}
		if took := entries() - before; took != 2 {
			c.t.Errorf("the commit took %d entries", took)
		}
		for _, key := range []string{left, right} {
			if then, err := n.getAt(ctx, key, meanwhile); then != "old" || c.get(ctx, key) != "new" {
				c.t.Errorf("%q was %q and is %q: %v", key, then, c.get(ctx, key), err)
			}
		}
		for _, r := range n.server.activeReplicas() {
			if !r.locks.Empty() || r.lockCount() != 0 {
				c.t.Errorf("range %d has locks", r.raft.Range())
			}
		}
	})
}
