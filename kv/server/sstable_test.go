package server

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

func addTable(since hlc.Timestamp, pairs ...string) *kvpb.BatchRequest {
	r := kvpb.Request{
		Kind: kvpb.AddSSTable, Key: []byte(pairs[0]), EndKey: append([]byte(pairs[len(pairs)-2]), 0),
		RefreshFrom: since,
	}
	for i := 0; i < len(pairs); i += 2 {
		r.Value = kvpb.AppendPair(r.Value, []byte(pairs[i]), []byte(pairs[i+1]))
	}
	return &kvpb.BatchRequest{Requests: []kvpb.Request{r}}
}

// TestTablesAreWrites checks that an ingested SSTable lands above earlier reads, counts in the statistics (withOneStore
// verifies them), refuses existing keys, and is idempotent.
func TestTablesAreWrites(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		send := func(b *kvpb.BatchRequest) error {
			_, err := c.Send(ctx, b)
			return err
		}
		before := n.clock.Now().Add(1)
		if rows := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{
			Header:   kvpb.Header{Timestamp: before},
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: []byte("\x04"), EndKey: []byte("\x05")}},
		})).Responses[0].Rows; len(rows) > 0 {
			c.t.Fatalf("%d rows", len(rows))
		}
		if err := send(addTable(hlc.Timestamp{}, "\x04a", "1", "\x04c", "2", "\x04e", "")); err != nil {
			c.t.Fatal(err)
		}
		for key, want := range map[string]string{"\x04a": "1", "\x04b": "", "\x04c": "2"} {
			if got := c.get(ctx, key); got != want {
				c.t.Errorf("%q at %q", got, key)
			}
		}
		found := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: before},
			Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte("\x04a")}}}))
		if v := found.Responses[0].Value; v != nil {
			c.t.Errorf("%q appeared below a read", v)
		}
		// Ingest between existing keys and on top of a deleted one.
		if err := send(&kvpb.BatchRequest{
			Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: []byte("\x04c")}},
		}); err != nil {
			c.t.Fatal(err)
		}
		since := n.clock.Now()
		again := addTable(since, "\x04b", "3", "\x04c", "4", "\x04d", "5")
		for range 2 {
			if err := send(again); err != nil {
				c.t.Fatal(err)
			}
		}
		later := addTable(n.clock.Now(), "\x04aa", "6", "\x04b", "3")
		failed := detail[*kvpb.ConditionFailedError](c.t, send(later))
		if string(failed.Key) != "\x04b" || string(failed.Actual) != "3" {
			c.t.Errorf("%v", failed)
		}
		got := ""
		for _, key := range []string{"a", "aa", "b", "c", "d", "e"} {
			got += c.get(ctx, "\x04"+key) + " "
		}
		if got != "1  3 4 5  " {
			c.t.Errorf("read %q", got)
		}
		for i, pairs := range [][]string{{"\x04y", "1", "\x04x", "2"}, {"\x04x", "1", "\x04x", "2"}} {
			b := addTable(hlc.Timestamp{}, pairs...)
			b.Requests[0].Key, b.Requests[0].EndKey = []byte("\x04x"), []byte("\x04z")
			detail[*kvpb.RequestError](c.t, fmt.Errorf("batch %d: %w", i, send(b)))
		}
	})
}

// TestBackfillsYield checks that writes and deletions after a backfill's timestamp take precedence over it, and older
// ones do not.
func TestBackfillsYield(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		send := func(requests ...kvpb.Request) error {
			_, err := c.Send(ctx, &kvpb.BatchRequest{Requests: requests})
			return err
		}
		remove := func(key string) {
			if err := errors.Join(c.put(ctx, key, "x"), send(kvpb.Request{
				Kind: kvpb.Delete, Key: []byte(key),
			})); err != nil {
				c.t.Fatal(err)
			}
		}
		remove("\x04a")
		if err := c.put(ctx, "\x04b", "older"); err != nil {
			c.t.Fatal(err)
		}
		at := n.clock.Now()
		remove("\x04c")
		if err := c.put(ctx, "\x04d", "newer"); err != nil {
			c.t.Fatal(err)
		}
		x := must[*kvpb.Transaction](c.t)(c.writeIntents(ctx, newTxn(n, 1, "\x04e"), "\x04e", "intent"))
		b := addTable(at, "\x04a", "1", "\x04b", "2", "\x04c", "3", "\x04d", "4", "\x04e", "5", "\x04f", "6")
		b.Requests[0].Kind = kvpb.Backfill
		for range 2 {
			if err := send(b.Requests...); err != nil {
				c.t.Fatal(err)
			}
		}
		end := &kvpb.EndTxnArgs{LockSpans: x.LockSpans}
		if _, err := c.Send(ctx, &kvpb.BatchRequest{
			Header: kvpb.Header{Txn: x}, Requests: []kvpb.Request{{Kind: kvpb.EndTxn, Key: x.Key, EndTxn: end}},
		}); err != nil {
			c.t.Fatal(err)
		}
		got := ""
		for _, key := range []string{"a", "b", "c", "d", "e", "f"} {
			got += c.get(ctx, "\x04"+key) + " "
		}
		if got != "1 2  newer 5 6 " {
			c.t.Errorf("read %q", got)
		}
	})
}
