package server

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

func (c *testCluster) putAll(ctx context.Context, names string) {
	c.t.Helper()
	for _, name := range names {
		if err := c.put(ctx, "\x04"+string(name), "1"); err != nil {
			c.t.Fatal(err)
		}
	}
}

func rowNames(rows []kvpb.KeyValue) (names string) {
	for _, row := range rows {
		names += string(row.Key[1:])
	}
	return names
}

func TestALimitedLockingScanWaitsOnlyForTheRowsThatItReaches(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		c.putAll(ctx, "abc")
		c.sendAs(ctx, newTxn(n, 1, "\x04b"), kvpb.Request{Kind: kvpb.Get, Key: []byte("\x04b"), Lock: kvpb.LockUpdate})
		x := newTxn(n, 2, "\x04a")
		for kind, first := range map[kvpb.Kind]string{kvpb.Scan: "a", kvpb.ReverseScan: "c"} {
			b := &kvpb.BatchRequest{
				Header:   kvpb.Header{Txn: x, MaxKeys: 1, Wait: kvpb.WaitError},
				Requests: []kvpb.Request{{Kind: kind, Key: x.Key, EndKey: []byte("\x04z"), Lock: kvpb.LockUpdate}},
			}
			if got := rowNames(must[*kvpb.BatchResponse](c.t)(c.Send(ctx, b)).Responses[0].Rows); got != first {
				c.t.Errorf("the scan returned %q, want %q", got, first)
			}
			b.MaxKeys = 2
			_, err := c.Send(ctx, b)
			detail[*kvpb.LockNotAvailableError](c.t, err)
		}
	})
}

// TestABatchWithoutATransactionIsAtomic sends a batch at a timestamp at which it cannot write. Its read must move with
// its write.
func TestABatchWithoutATransactionIsAtomic(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		for _, obstacle := range []kvpb.Kind{kvpb.Get, kvpb.Put} {
			read, written := fmt.Append(nil, "\x04r", obstacle), fmt.Append(nil, "\x04w", obstacle)
			past := n.clock.Now()
			c.sendAs(ctx, nil, kvpb.Request{Kind: kvpb.Put, Key: read, Value: []byte("new")})
			c.sendAs(ctx, nil, kvpb.Request{Kind: obstacle, Key: written})
			response := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{
				Header:   kvpb.Header{Timestamp: past},
				Requests: []kvpb.Request{{Kind: kvpb.Get, Key: read}, {Kind: kvpb.Put, Key: written}},
			}))
			if got := string(response.Responses[0].Value); got != "new" || response.Timestamp.LessEq(past) {
				c.t.Errorf("the batch has read %q and written at %s", got, response.Timestamp)
			}
		}
	})
}

func TestABatchOverwritesItsOwnVersions(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		key := []byte("\x04a")
		statistics := func() kvpb.RangeStatistics {
			return *c.sendAs(ctx, nil, kvpb.Request{Kind: kvpb.RangeStats, Key: key})[0].Stats
		}
		c.putAll(ctx, "a")
		synctest.Wait() // The background work of the new store also writes to this range.
		before := statistics()
		c.sendAs(ctx, nil, kvpb.Request{Kind: kvpb.Put, Key: key, Value: []byte("long")},
			kvpb.Request{Kind: kvpb.Delete, Key: key}, kvpb.Request{Kind: kvpb.Put, Key: key, Value: []byte("2")})
		after := statistics()
		if got := c.get(ctx, "\x04a"); got != "2" || after.VersionCount != before.VersionCount+1 ||
			after.LiveBytes != before.LiveBytes {
			c.t.Errorf("the value is %q, and the statistics went from %+v to %+v", got, before, after)
		}
	})
}

func TestDeleteRangeStopsAtItsLimit(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		c.putAll(ctx, "abcx")
		a, m, z := []byte("\x04a"), []byte("\x04m"), []byte("\x04z")
		got := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{
			Header: kvpb.Header{MaxKeys: 2},
			Requests: []kvpb.Request{
				{Kind: kvpb.DeleteRange, Key: a, EndKey: m, ReturnKeys: true},
				{Kind: kvpb.DeleteRange, Key: m, EndKey: z},
			},
		})).Responses
		left := rowNames(c.sendAs(ctx, nil, kvpb.Request{Kind: kvpb.Scan, Key: a, EndKey: z})[0].Rows)
		if rowNames(got[0].Rows) != "ab" || got[0].Resume == nil || got[1].Resume == nil || left != "cx" {
			c.t.Errorf("the responses are %+v, and %q is left", got, left)
		}
	})
}

// TestAPollPushesEveryOpenIntent uses more intents than a reader looks up one by one.
func TestAPollPushesEveryOpenIntent(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		args := kvpb.PollArgs{Spans: []kvpb.Span{{Key: []byte("\x04a"), EndKey: []byte("\x04z")}}}
		poll := func() *kvpb.Changes {
			sent := args
			changes := c.sendAs(ctx, nil, kvpb.Request{Kind: kvpb.PollChanges, Key: sent.Spans[0].Key, Poll: &sent})
			args.Cursor = changes[0].Changes.Cursor
			return changes[0].Changes
		}
		poll()
		var pairs []string
		for i := range 2 * maxNarrowed {
			pairs = append(pairs, fmt.Sprintf("\x04k%03d", i), "1")
		}
		x := must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 1, pairs[0]), pairs...))
		time.Sleep(100 * time.Millisecond)
		args.Lag = time.Millisecond
		var resolved hlc.Timestamp
		for range 3 {
			resolved = resolved.Max(poll().Resolved)
		}
		committed := must[*kvpb.Transaction](c.t)(c.end(ctx, x, true))
		if resolved.LessEq(x.WriteTimestamp) || committed.WriteTimestamp.LessEq(resolved) {
			c.t.Errorf("intents at %s have committed at %s, and %s was resolved", x.WriteTimestamp,
				committed.WriteTimestamp, resolved)
		}
		if changes := poll(); changes.Gap || len(changes.Versions) != 2*maxNarrowed {
			c.t.Errorf("the poll returned %d versions (gap: %t)", len(changes.Versions), changes.Gap)
		}
	})
}
