package server

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

func abandonedKey(i int) string { return fmt.Sprintf("\x04n%06d", i) }

// abandonIntents writes intents for a transaction that has no coordinator and is anchored on another range.
func (c *testCluster) abandonIntents(ctx context.Context, n *testNode, count int) *kvpb.Transaction {
	c.split(ctx, "\x04m")
	var pairs []string
	for i := range count {
		pairs = append(pairs, abandonedKey(i), "abandoned")
	}
	x := must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 1, "\x04a"), pairs...))
	x.LockSpans = []kvpb.Span{{Key: []byte("\x04n"), EndKey: []byte("\x04o")}}
	return x
}

func TestWritesResolveAbandonedIntentsByRange(t *testing.T) {
	const count = maxResolveRange + 500
	for name, order := range map[string][]int{"ascending": {0, maxResolveRange}, "descending": {count - 1, count - 2}} {
		t.Run(name, func(t *testing.T) {
			withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
				c.abandonIntents(ctx, n, count)
				must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 2, "\x04b"), abandonedKey(9)+"x", "other"))
				for _, i := range order {
					if err := c.put(ctx, abandonedKey(i), "new"); err != nil {
						c.t.Fatal(err)
					}
				}
				if left := n.locksAt("\x04n"); left != 1 {
					c.t.Errorf("%d intents are left, want only that of the other transaction", left)
				}
			})
		})
	}
}

func TestAbandonedIntentsAreSwept(t *testing.T) {
	for _, want := range []string{"", "abandoned"} {
		withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
			x := c.abandonIntents(ctx, n, maxResolveRange+1)
			if want != "" {
				must[*kvpb.Transaction](c.t)(c.end(ctx, x, true))
			}
			c.await("the intents are gone", time.Minute, func() bool { return n.locksAt("\x04n") == 0 })
			if got := c.get(ctx, abandonedKey(maxResolveRange)); got != want {
				c.t.Errorf("the last key has the value %q, want %q", got, want)
			}
		})
	}
}

func TestSweepSparesLiveTransactions(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		x := n.db.Begin(txn.Options{})
		must[[]kvpb.Response](c.t)(x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{put("\x04a", "1")}}))
		if err := x.Flush(ctx); err != nil {
			c.t.Fatal(err)
		}
		c.await("ten sweeps", 2*time.Minute, func() bool { return n.server.queues.intents.statistics().Done >= 10 })
		if err := x.Commit(ctx); err != nil || c.get(ctx, "\x04a") != "1" {
			c.t.Errorf("the write is lost: %v", err)
		}
	})
}
