package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

var weakLevels = map[string]kvpb.Isolation{"snapshot": kvpb.Snapshot, "read committed": kvpb.ReadCommitted}

// weakTest is the fixture for a transaction below Serializable and concurrent requests.
type weakTest struct {
	t     *testing.T
	c     *testCluster
	n     *testNode
	ctx   context.Context
	level kvpb.Isolation
}

// atWeakLevels runs a test at each level below Serializable.
func atWeakLevels(t *testing.T, test func(w *weakTest)) {
	for name, level := range weakLevels {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newTestCluster(t, nil)
				c.routers = true
				n := c.start(1, nil)
				ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
				defer cancel()
				if err := n.server.Bootstrap(ctx); err != nil {
					t.Fatal(err)
				}
				test(&weakTest{t: t, c: c, n: n, ctx: ctx, level: level})
				c.stopAll()
			})
		})
	}
}

func (w *weakTest) begin() *txn.Txn {
	x := w.n.db.Begin(txn.Options{Name: "weak", Isolation: w.level})
	x.BeginStatement()
	return x
}

func (w *weakTest) send(x *txn.Txn, requests ...kvpb.Request) []kvpb.Response {
	w.t.Helper()
	return must[[]kvpb.Response](w.t)(x.Send(w.ctx, &txn.Batch{Requests: requests}))
}

func lockingGet(key string, lock kvpb.LockStrength) kvpb.Request {
	return kvpb.Request{Kind: kvpb.Get, Key: []byte(key), Lock: lock}
}

func put(key, value string) kvpb.Request {
	return kvpb.Request{Kind: kvpb.Put, Key: []byte(key), Value: []byte(value)}
}

func (w *weakTest) write(key, value string) {
	w.t.Helper()
	if err := w.c.put(w.ctx, key, value); err != nil {
		w.t.Fatal(err)
	}
}

// TestWeakTransactionsCommitAboveTheirReads checks that such a transaction commits although keys that it only read have
// changed and other reads have pushed it.
func TestWeakTransactionsCommitAboveTheirReads(t *testing.T) {
	atWeakLevels(t, func(w *weakTest) {
		w.write("\x04a", "1")
		w.write("\x04b", "1")
		x := w.begin()
		w.send(x, lockingGet("\x04a", kvpb.LockNone))
		w.write("\x04a", "2")
		w.send(x, lockingGet("\x04b", kvpb.LockUpdate), put("\x04b", "2"))
		if got := w.c.get(w.ctx, "\x04b"); got != "1" { // This read pushes x.
			w.t.Errorf("a reader finds %q", got)
		}
		if err := x.Commit(w.ctx); err != nil {
			w.t.Error(err)
		}
		if got := w.c.get(w.ctx, "\x04b"); got != "2" {
			w.t.Errorf("after the commit: %q", got)
		}
	})
}

// TestReadersPushWeakWriters checks that readers neither wait for nor abort a writer below Serializable.
func TestReadersPushWeakWriters(t *testing.T) {
	atWeakLevels(t, func(w *weakTest) {
		w.write("\x04a", "1")
		x := w.begin()
		large := put("\x04large", string(make([]byte, 5<<20))) // large enough to flush the write buffer
		w.send(x, put("\x04a", "2"), large)
		began := time.Now()
		if got := w.c.get(w.ctx, "\x04a"); got != "1" {
			w.t.Errorf("a reader finds %q", got)
		}
		if waited := time.Since(began); waited > 10*time.Millisecond {
			w.t.Errorf("the reader waited %s", waited)
		}
		if err := x.Commit(w.ctx); err != nil {
			w.t.Error(err)
		}
		if got := w.c.get(w.ctx, "\x04a"); got != "2" {
			w.t.Errorf("after the commit: %q", got)
		}
	})
}

// TestLockingAChangedRow locks a row that has changed since the snapshot. That fails, unless the batch follows the row
// to its newest version.
func TestLockingAChangedRow(t *testing.T) {
	atWeakLevels(t, func(w *weakTest) {
		w.write("\x04a", "1")
		w.write("\x04b", "1")
		x := w.begin()
		w.send(x, lockingGet("\x04b", kvpb.LockNone))
		w.write("\x04b", "2") // Prevent a refresh of the statement's reads.
		w.write("\x04a", "2")
		follows := w.level == kvpb.ReadCommitted
		b := &txn.Batch{Requests: []kvpb.Request{lockingGet("\x04a", kvpb.LockUpdate)}, Mode: kvpb.ModeVisible}
		if follows {
			b.Mode = kvpb.ModeFollow
		}
		got, err := x.Send(w.ctx, b)
		if !follows {
			if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); !ok || retry.Reason != kvpb.RetryUpdated {
				w.t.Fatalf("got %v", err)
			}
			if err := x.Rollback(w.ctx); err != nil {
				w.t.Error(err)
			}
			return
		}
		if err != nil || string(got[0].Value) != "1" || len(got[0].Revisions) != 1 ||
			string(got[0].Revisions[0].Value) != "2" {
			w.t.Fatalf("got %+v, %v", got, err)
		}
		w.send(x, put("\x04a", "3"))
		if err := x.Commit(w.ctx); err != nil {
			w.t.Error(err)
		}
		if got := w.c.get(w.ctx, "\x04a"); got != "3" {
			w.t.Errorf("after the commit: %q", got)
		}
	})
}
