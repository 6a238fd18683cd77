package server

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// TestCommitOnTwoRangesLandsAboveReads also checks that the commit leaves no intent or lock.
func TestCommitOnTwoRangesLandsAboveReads(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		const left, right = "\x04a", "\x04z"
		c.split(ctx, "\x04A")
		c.split(ctx, "\x04m")
		for _, key := range []string{left, right} {
			if err := c.put(ctx, key, "old"); err != nil {
				c.t.Fatal(err)
			}
		}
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
		for _, key := range []string{left, right} {
			if then, err := n.getAt(ctx, key, meanwhile); then != "old" || c.get(ctx, key) != "new" {
				c.t.Errorf("%q was %q and is %q: %v", key, then, c.get(ctx, key), err)
			}
		}
		n.checkNoLocks(c.t)
	})
}

// TestCommitOnTwoRangesChecksInserts checks that a duplicate key on either range, whose check was deferred, leaves both
// unchanged.
func TestCommitOnTwoRangesChecksInserts(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		c.split(ctx, "\x04A")
		c.split(ctx, "\x04m")
		for duplicate := -1; duplicate < 2; duplicate++ { // the index of the key that exists, if any
			for _, isolation := range []kvpb.Isolation{kvpb.Serializable, kvpb.ReadCommitted} {
				var keys []string
				batch := &txn.Batch{DeferredChecks: []int{0, 1}}
				for _, prefix := range []string{"\x04a", "\x04z"} {
					key := fmt.Sprint(prefix, isolation, duplicate)
					must[string](c.t)(n.getAt(ctx, key, n.server.Clock.Now())) // The router finds the range.
					keys = append(keys, key)
					batch.Requests = append(batch.Requests,
						kvpb.Request{Kind: kvpb.ConditionalPut, Key: []byte(key), Value: []byte("mine")})
				}
				x := n.db.Begin(txn.Options{Isolation: isolation})
				must[[]kvpb.Response](c.t)(x.Send(ctx, batch))
				want := [2]string{"mine", "mine"}
				if duplicate >= 0 {
					want = [2]string{}
					want[duplicate] = "other"
					if err := c.put(ctx, keys[duplicate], "other"); err != nil {
						c.t.Fatal(err)
					}
				}
				err := x.Commit(ctx)
				if duplicate < 0 && err != nil {
					c.t.Errorf("%v: the commit returned %v", isolation, err)
				} else if duplicate >= 0 && !txn.IsRetryable(err) {
					c.t.Errorf("%v: the commit of a duplicate key returned %v", isolation, err)
				}
				if err == nil {
					n.checkNoLocks(c.t)
				} else {
					_ = x.Rollback(ctx) // The values below show whether it has worked.
				}
				if got := [2]string{c.get(ctx, keys[0]), c.get(ctx, keys[1])}; got != want {
					c.t.Errorf("%v: got %q, want %q", isolation, got, want)
				}
			}
		}
	})
}

// checkNoLocks fails the test if a range has a lock or an intent after the cleanup of recent commits.
func (n *testNode) checkNoLocks(t testing.TB) {
	time.Sleep(time.Second)
	for _, r := range n.server.activeReplicas() {
		if !r.locks.Empty() || r.lockCount() != 0 {
			t.Errorf("range %d has locks", r.raft.Range())
		}
	}
}
