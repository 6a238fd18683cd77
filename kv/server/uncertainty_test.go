package server

import (
	"strconv"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// TestReadersDontPushAheadOfTheClocks pushes a writer whose intents are in a reader's uncertainty interval. The reader
// sees the old values. Neither the writer nor the node's clock may move ahead of real time, or each reader's interval
// would start where the previous one ended.
func TestReadersDontPushAheadOfTheClocks(t *testing.T) {
	atWeakLevels(t, func(w *weakTest) {
		w.write("\x04a", "1")
		w.write("\x04b", "1")
		before := "1"
		for i := range 10 {
			after := strconv.Itoa(i + 2)
			reader := w.n.db.Begin(txn.Options{Name: "reader", Isolation: kvpb.Snapshot})
			reader.BeginStatement()
			w.send(reader, lockingGet("\x04c", kvpb.LockNone))
			time.Sleep(time.Millisecond)
			writer := newTxn(w.n, 0, "\x04a")
			writer.Isolation = w.level
			for _, key := range []string{"\x04a", "\x04b"} {
				writer.Sequence++
				if _, err := w.n.router.Send(w.ctx, &kvpb.BatchRequest{
					Header: kvpb.Header{Txn: writer}, Requests: []kvpb.Request{put(key, after)},
				}); err != nil {
					w.t.Fatal(err)
				}
			}
			look := func() {
				began := time.Now()
				found := w.send(reader, kvpb.Request{Kind: kvpb.Scan, Key: []byte("\x04a"), EndKey: []byte("\x04c")})
				if rows := found[0].Rows; len(rows) != 2 || string(rows[0].Value) != before ||
					string(rows[1].Value) != before {
					w.t.Errorf("the reader finds %v", rows)
				}
				if took := time.Since(began); took > time.Millisecond {
					w.t.Errorf("the reader waited for %s", took)
				}
			}
			look()
			if ahead := time.Duration(w.n.clock.Now().WallTime - w.n.clock.PhysicalNow()); ahead > time.Millisecond {
				w.t.Errorf("the clock is ahead of the time by %s", ahead)
			}
			if _, err := w.n.router.Send(w.ctx, &kvpb.BatchRequest{
				Header: kvpb.Header{Txn: writer},
				Requests: []kvpb.Request{{
					Kind: kvpb.EndTxn, Key: writer.Key,
					EndTxn: &kvpb.EndTxnArgs{
						Commit: true, LockSpans: []kvpb.Span{{Key: []byte("\x04a")}, {Key: []byte("\x04b")}},
					},
				}},
			}); err != nil {
				w.t.Fatal(err)
			}
			look() // The commit began after the reader did, so it is not uncertain.
			before = after
			if err := reader.Commit(w.ctx); err != nil {
				w.t.Error(err)
			}
		}
	})
}
