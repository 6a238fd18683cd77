package server

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/kvpb"
)

// split splits the range that has key, so that key starts one.
func (c *testCluster) split(ctx context.Context, key string) {
	c.t.Helper()
	must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
		{Kind: kvpb.AdminSplit, Key: []byte(key), Admin: &kvpb.AdminArgs{SplitKey: []byte(key)}}}}))
}

// locksAt returns how many intents are on key's range.
func (n *testNode) locksAt(key string) int64 {
	raft, _ := n.server.store.ReplicaFor([]byte(key))
	return raft.Statistics().LockCount
}

// TestEndedIntentsDoNotBlock checks requests against the many unresolved intents of a finished transaction.
func TestEndedIntentsDoNotBlock(t *testing.T) {
	for _, commit := range []bool{true, false} {
		t.Run(fmt.Sprint("commit=", commit), func(t *testing.T) {
			withOneStore(t, nil, endedIntentsDoNotBlock(commit))
		})
	}
}

func endedIntentsDoNotBlock(commit bool) func(c *testCluster, n *testNode, ctx context.Context) {
	return func(c *testCluster, n *testNode, ctx context.Context) {
		const keys = 700
		c.split(ctx, "\x04m")
		c.split(ctx, "\x04s")
		pairs := []string{}
		for i := range keys {
			pairs = append(pairs, fmt.Sprintf("\x04%c%03d", "ns"[i/(keys/2)], i), "x")
		}
		x := must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 1, "\x04a"), "\x04a", "1"))
		for at := 0; at < len(pairs); at += keys / 5 {
			x = must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, x, pairs[at:at+keys/5]...))
		}
		x.LockSpans = []kvpb.Span{
			{Key: []byte("\x04a")}, {Key: []byte("\x04n"), EndKey: []byte("\x04o")},
			{Key: []byte("\x04s"), EndKey: []byte("\x04t")},
		}
		ended := must[*kvpb.Transaction](c.t)(c.end(ctx, x, commit))
		want := 0
		if commit {
			want = keys
		}

		began := time.Now()
		scan := func(kind kvpb.Kind) int {
			sum := 0
			for _, span := range []kvpb.Span{
				{Key: []byte("\x04m"), EndKey: []byte("\x04s")}, {Key: []byte("\x04s"), EndKey: []byte("\x04z")},
			} {
				response := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{
					Requests: []kvpb.Request{{Kind: kind, Key: span.Key, EndKey: span.EndKey}},
				}))
				sum += len(response.Responses[0].Rows)
			}
			return sum
		}
		if got := scan(kvpb.Scan); got != want {
			c.t.Fatalf("a scan found %d rows, want %d", got, want)
		}
		if got := scan(kvpb.ReverseScan); got != want {
			c.t.Fatalf("a reverse scan found %d rows, want %d", got, want)
		}
		// One push must be enough for the whole store, rather than one per range or per key.
		if took := time.Since(began); took > 2*concurrency.PushDelay {
			c.t.Errorf("the scans took %s", took)
		}
		if left := n.locksAt("\x04n") + n.locksAt("\x04s"); left != keys {
			c.t.Errorf("%d intents are left of %d: readers have resolved some", left, keys)
		}

		// Writers replace the intents, and locking reads resolve them.
		y := newTxn(n, 2, "\x04n000")
		y.Sequence = 1000 // as read does
		value := must[string](c.t)(c.read(ctx, y, "\x04n002", func(b *kvpb.BatchRequest) {
			b.Requests[0].Lock = kvpb.LockUpdate
		}))
		if (value == "x") != commit {
			c.t.Errorf("a locking read found %q", value)
		}
		y = must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, y, "\x04n000", "y", "\x04n002", "y"))
		y.LockSpans = []kvpb.Span{{Key: []byte("\x04n000")}, {Key: []byte("\x04n002")}}
		must[*kvpb.Transaction](c.t)(c.end(ctx, y, true))
		if got := c.get(ctx, "\x04n000") + c.get(ctx, "\x04n002"); got != "yy" {
			c.t.Errorf("read %q after a write", got)
		}
		if left := n.locksAt("\x04n"); left != keys/2-2 {
			c.t.Errorf("%d intents are left on the range, want %d", left, keys/2-2)
		}

		// The final intent resolution must agree with what was read.
		for _, span := range x.LockSpans[1:] {
			if err := n.server.sendResolutions(
				ctx, appendResolutions(nil, []kvpb.Span{span}, ended, false),
			); err != nil {
				c.t.Fatal(err)
			}
		}
		if left := n.locksAt("\x04n") + n.locksAt("\x04s"); left != 0 {
			c.t.Errorf("%d intents are left", left)
		}
		if got := scan(kvpb.Scan); (commit && got != want) || (!commit && got != 2) {
			c.t.Errorf("in the end there are %d rows", got)
		}
	}
}

// TestLargeIntentsAreResolvedInSteps checks that a batch stops resolving single intents at its limit of bytes, and
// that the sender resolves the rest.
func TestLargeIntentsAreResolvedInSteps(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		const keys = 5
		c.split(ctx, "\x04m")
		value := string(make([]byte, maxResolveRangeBytes/2))
		x := must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 1, "\x04a"), "\x04a", "1"))
		var spans []kvpb.Span
		for i := range keys {
			spans = append(spans, kvpb.Span{Key: fmt.Appendf(nil, "\x04n%d", i)})
			x = must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, x, string(spans[i].Key), value))
		}
		x.LockSpans = []kvpb.Span{{Key: []byte("\x04a")}, {Key: []byte("\x04n"), EndKey: []byte("\x04o")}}
		requests := appendResolutions(nil, spans, must[*kvpb.Transaction](c.t)(c.end(ctx, x, true)), false)

		response := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{Requests: requests}))
		postponed := int64(0)
		for _, a := range response.Responses {
			if a.Resume != nil {
				postponed++
			}
		}
		if left := n.locksAt("\x04n"); postponed != keys-2 || left != postponed {
			c.t.Errorf("%d requests were postponed and %d intents are left, want %d", postponed, left, keys-2)
		}
		if err := n.server.sendResolutions(ctx, requests); err != nil {
			c.t.Fatal(err)
		}
		if left := n.locksAt("\x04n"); left != 0 {
			c.t.Errorf("%d intents are left", left)
		}
		for _, span := range spans {
			if c.get(ctx, string(span.Key)) != value {
				c.t.Errorf("%q has lost its value", span.Key)
			}
		}
	})
}

// TestDeletionsOverLargeIntents deletes keys whose committed intents are too large for the batch to resolve itself.
func TestDeletionsOverLargeIntents(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		const keys = 12
		c.split(ctx, "\x04m")
		x := must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 1, "\x04a"), "\x04a", "1"))
		var deletions []kvpb.Request
		for i := range keys {
			key := fmt.Sprintf("\x04n%02d", i)
			x = must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, x, key, string(make([]byte, 1<<20))))
			deletions = append(deletions, kvpb.Request{Kind: kvpb.Delete, Key: []byte(key)})
		}
		x.LockSpans = []kvpb.Span{{Key: []byte("\x04a")}, {Key: []byte("\x04n"), EndKey: []byte("\x04o")}}
		must[*kvpb.Transaction](c.t)(c.end(ctx, x, true))
		response := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{Requests: deletions}))
		for i, a := range response.Responses {
			if !a.Found || c.get(ctx, string(deletions[i].Key)) != "" {
				c.t.Errorf("%q was not found, or is still there", deletions[i].Key)
			}
		}
	})
}

// TestWaitersLearnOfTheEndAtOnce checks that all waiters for a transaction's locks proceed as soon as one request on
// the store learns that it has finished.
func TestWaitersLearnOfTheEndAtOnce(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		c.split(ctx, "\x04m")
		x := must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 1, "\x04a"), "\x04a", "1"))
		x = must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, x, "\x04n", "2", "\x04o", "3"))
		done := make(chan string, 2)
		for _, key := range []string{"\x04n", "\x04o"} {
			go func() { done <- c.get(ctx, key) }()
		}
		synctest.Wait()
		x.LockSpans = []kvpb.Span{{Key: []byte("\x04a")}, {Key: []byte("\x04n")}, {Key: []byte("\x04o")}}
		began := time.Now()
		must[*kvpb.Transaction](c.t)(c.end(ctx, x, true))
		if got := <-done + <-done; got != "23" && got != "32" {
			c.t.Errorf("read %q", got)
		}
		if took := time.Since(began); took > concurrency.PushDelay {
			c.t.Errorf("the waiters waited for %s after the end", took)
		}
	})
}
