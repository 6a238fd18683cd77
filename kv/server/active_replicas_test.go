package server

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// isPresent reports whether the range that contains key has in-memory state.
func (n *testNode) isPresent(key string) bool {
	raft, _ := n.server.store.ReplicaFor([]byte(key))
	r := n.server.acquireIfActive(raft)
	if r != nil {
		r.release()
	}
	return r != nil
}

// TestReadsSurviveEviction checks that no write lands below a read after the range's in-memory state has been evicted.
func TestReadsSurviveEviction(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		if err := c.put(ctx, "\x04a", "1"); err != nil {
			c.t.Fatal(err)
		}
		c.split(ctx, "\x04m")
		x := newTxn(n, 'x', "\x04a")
		time.Sleep(time.Second)
		at := n.clock.Now()
		for _, key := range []string{"\x04a", "\x04z"} {
			if _, err := n.getAt(ctx, key, at); err != nil {
				c.t.Fatal(err)
			}
		}
		time.Sleep(activeFor + 5*time.Second)
		for _, key := range []string{"\x04a", "\x04z"} {
			if n.isPresent(key) {
				c.t.Fatalf("the replica of %q is still there", key)
			}
			response, err := n.router.Send(ctx,
				&kvpb.BatchRequest{Header: kvpb.Header{Txn: x}, Requests: []kvpb.Request{
					{Kind: kvpb.Put, Key: []byte(key), Value: []byte("2"), Sequence: 1}}})
			if err != nil {
				c.t.Fatal(err)
			}
			if wrote := response.Txn.WriteTimestamp; wrote.LessEq(at) {
				c.t.Errorf("%q was read at %s, then written at %s", key, at, wrote)
			}
		}
	})
}

// TestAReplicaWithLocksStays checks that a replica with unreplicated locks is not evicted.
func TestAReplicaWithLocksStays(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		if err := c.put(ctx, "\x04a", "1"); err != nil {
			c.t.Fatal(err)
		}
		_, err := n.router.Send(ctx, &kvpb.BatchRequest{
			Header:   kvpb.Header{Txn: newTxn(n, 'x', "\x04a")},
			Requests: []kvpb.Request{lockingGet("\x04a", kvpb.LockUpdate)},
		})
		if err != nil {
			c.t.Fatal(err)
		}
		time.Sleep(2 * activeFor)
		if !n.isPresent("\x04a") {
			c.t.Error("a lock went with its replica")
		}
	})
}

// TestEvictionDuringRequests checks that concurrent requests never use two different latch managers for one range.
func TestEvictionDuringRequests(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		const clients, increments = 4, 200
		var done atomic.Bool
		var letting, adding sync.WaitGroup
		letting.Go(func() {
			for !done.Load() {
				for _, r := range n.server.activeReplicas() {
					n.server.evict(r)
				}
				time.Sleep(time.Microsecond)
			}
		})
		for range clients {
			adding.Go(func() {
				for range increments {
					_, err := n.router.Send(ctx, &kvpb.BatchRequest{
						Requests: []kvpb.Request{kvpb.IncrementRequest([]byte("\x04n"), 1)},
					})
					if err != nil {
						c.t.Error(err)
					}
				}
			})
		}
		adding.Wait()
		done.Store(true)
		letting.Wait()
		response, err := n.router.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{kvpb.IncrementRequest([]byte("\x04n"), 1)},
		})
		if err != nil || response.Responses[0].Int != clients*increments+1 {
			c.t.Errorf("%+v, %v", response, err)
		}
	})
}
