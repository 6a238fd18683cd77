package server

import (
	"context"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/kvpb"
)

// sendAs sends requests for a transaction, which may be nil.
func (c *testCluster) sendAs(ctx context.Context, x *kvpb.Transaction, requests ...kvpb.Request) []kvpb.Response {
	c.t.Helper()
	b := &kvpb.BatchRequest{Header: kvpb.Header{Txn: x}, Requests: requests}
	return must[*kvpb.BatchResponse](c.t)(c.Send(ctx, b)).Responses
}

// cleanRecordsAfter cleans the records of the range of key as if some time had passed.
func (n *testNode) cleanRecordsAfter(ctx context.Context, t testing.TB, key []byte, passed time.Duration) {
	t.Helper()
	raft, _ := n.server.store.ReplicaFor(key)
	r := n.server.acquire(raft)
	defer r.release()
	if err := n.server.cleanRecords(ctx, r, n.clock.Now().Add(passed)); err != nil {
		t.Fatal(err)
	}
}

func TestAbortSpanEntriesExpire(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		x := must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 1, "\x04a"), "\x04a", "1"))
		c.sendAs(ctx, nil, kvpb.Request{
			Kind: kvpb.ResolveIntent, Key: x.Key,
			Resolve: &kvpb.ResolveArgs{Txn: x.TxnMeta, Status: kvpb.Aborted, Poison: true},
		})
		n.cleanRecordsAfter(ctx, c.t, x.Key, markerAge/2)
		_, err := c.read(ctx, x, "\x04a", nil)
		detail[*kvpb.TransactionAbortedError](c.t, err)

		n.cleanRecordsAfter(ctx, c.t, x.Key, 2*markerAge)
		if _, err := c.read(ctx, x, "\x04a", nil); err != nil {
			c.t.Errorf("the entry is still in memory: %v", err)
		}
		raft, _ := n.server.store.ReplicaFor(x.Key)
		if stored, err := loadAbortSpan(n.engines.State, raft.Descriptor().Start); err != nil || len(stored) > 0 {
			c.t.Errorf("the stored entries are %v (%v)", stored, err)
		}
	})
}

// TestAbandonedPersistedLocksAreRemoved stores locks as a preparation does, and then sends nothing more.
func TestAbandonedPersistedLocksAreRemoved(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		x := newTxn(n, 1, "\x04a")
		c.sendAs(ctx, x, kvpb.Request{Kind: kvpb.HeartbeatTxn, Key: x.Key})
		c.sendAs(ctx, x, kvpb.Request{Kind: kvpb.Get, Key: x.Key, Lock: kvpb.LockUpdate},
			kvpb.Request{Kind: kvpb.Get, Key: []byte("\x04b"), Lock: kvpb.LockShare})
		span := kvpb.Span{Key: x.Key, EndKey: []byte("\x04c")}
		c.sendAs(ctx, x, kvpb.Request{Kind: kvpb.PersistLocks, Key: span.Key, EndKey: span.EndKey})
		expect := func(want int) {
			c.t.Helper()
			n.cleanRecordsAfter(ctx, c.t, x.Key, 0)
			stored := 0
			iter := must[*pebble.Iterator](c.t)(n.server.newLockIterator())
			defer iter.Close()
			err := eachPersistedLock(iter, span, func(*kvpb.HeldLock) bool { stored++; return true })
			if err != nil || stored != want {
				c.t.Errorf("%d locks are stored (%v), want %d", stored, err, want)
			}
		}
		expect(2)
		time.Sleep(2 * recordExpiry)
		expect(0)
	})
}
