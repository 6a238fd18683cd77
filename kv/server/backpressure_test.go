package server

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// TestOvergrownRangeHoldsWritesBack checks that writes, but not deletions, are delayed while splits fail, and that the
// delay ends after a split.
func TestOvergrownRangeHoldsWritesBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
		defer cancel()
		c := newTestCluster(t, func(c *Config) { c.MaxRangeBytes = 10 << 10 })
		c.routers = true
		n := c.start(1, nil)
		if err := n.server.Bootstrap(ctx); err != nil {
			t.Fatal(err)
		}
		stop := c.gossip()
		send := func(kind kvpb.Kind, key string) time.Duration {
			begin := time.Now()
			_, err := n.router.Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{Kind: kind, Key: []byte(key), Value: make([]byte, 1000)}},
			})
			if err != nil {
				t.Fatal(err)
			}
			return time.Since(begin)
		}
		raft, _ := n.server.store.ReplicaFor([]byte("\x04k"))
		r := n.server.acquire(raft)
		// Prevent splits.
		release := n.server.queues.split.block()
		for i := range 22 {
			send(kvpb.Put, fmt.Sprintf("\x04k%03d", i))
		}
		if took := send(kvpb.Put, "\x04k100"); took < backpressureDelay {
			t.Errorf("a write to a range of %d bytes took %s", r.raft.Statistics().ValueBytes, took)
		}
		if took := send(kvpb.Delete, "\x04k001"); took > 100*time.Millisecond {
			t.Errorf("a deletion took %s", took)
		}
		release()
		c.await("the range is split", time.Minute, func() bool { return r.overgrown() == 0 })
		if took := send(kvpb.Put, "\x04k101"); took > 100*time.Millisecond {
			t.Errorf("a write after the split took %s", took)
		}
		// A range with one huge key causes no backpressure.
		for range 50 {
			send(kvpb.Put, "\x04x")
		}
		c.await("the range can't be split", time.Minute, func() bool {
			return send(kvpb.Put, "\x04x") < 100*time.Millisecond
		})
		stop()
		c.stopAll()
	})
}

// block prevents a queue from starting any work until release is called.
func (q *workQueue) block() (release func()) {
	q.mu.Lock()
	q.next = time.Now().Add(time.Hour)
	q.mu.Unlock()
	return func() {
		q.mu.Lock()
		q.next = time.Time{}
		q.mu.Unlock()
		q.signal()
	}
}
