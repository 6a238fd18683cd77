package server

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// isLocked reports whether another transaction would have to wait for a lock on key.
func isLocked(t testing.TB, ctx context.Context, n *testNode, key string, lock kvpb.LockStrength) bool {
	t.Helper()
	x := n.db.Begin(txn.Options{})
	_, err := x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{lockingGet(key, lock)}, Wait: kvpb.WaitError})
	if err != nil && !errors.As(err, new(*kvpb.LockNotAvailableError)) {
		t.Fatal(err)
	}
	if err := x.Rollback(ctx); err != nil {
		t.Fatal(err)
	}
	return err != nil
}

// TestCommitNeedsUninterruptedLocks has a long transaction hold a lock while its range moves, splits and merges, which
// loses no lock, and while the leaseholder dies.
func TestCommitNeedsUninterruptedLocks(t *testing.T) {
	const anchor, key = "\x04a", "\x04m"
	for _, writes := range []bool{false, true} {
		for _, crash := range []bool{false, true} {
			t.Run(fmt.Sprintf("writes=%t,crash=%t", writes, crash), func(t *testing.T) {
				withRoutedCluster(t, func(t *testing.T, ctx context.Context, c *testCluster) {
					nodes := c.running()
					c.split(ctx, "\x04k")
					x := nodes[0].db.Begin(txn.Options{Isolation: kvpb.ReadCommitted})
					for _, k := range []string{anchor, key} {
						c.transferLease(ctx, k, 1)
						must[[]kvpb.Response](t)(x.Send(ctx,
							&txn.Batch{Requests: []kvpb.Request{lockingGet(k, kvpb.LockUpdate)}}))
					}
					time.Sleep(2 * kvpb.GuaranteeDuration)
					c.split(ctx, "\x04l")
					c.transferLease(ctx, key, 2)
					must[*kvpb.BatchResponse](t)(c.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
						{Kind: kvpb.AdminMerge, Key: []byte("\x04k"),
							Admin: &kvpb.AdminArgs{SplitKey: []byte("\x04l")}}}}))
					c.transferLease(ctx, key, 3)
					if crash {
						c.stop(nodes[2], true)
					}
					if isLocked(t, ctx, nodes[1], key, kvpb.LockKeyShare) == crash {
						t.Errorf("the key is locked: %t", crash)
					}
					if writes {
						must[[]kvpb.Response](t)(x.Send(ctx, &txn.Batch{Requests: []kvpb.Request{put(anchor, "1")}}))
					}
					if err := x.Commit(ctx); (crash && !txn.IsLockLost(err)) || (!crash && err != nil) {
						t.Errorf("the commit returns %v", err)
					}
				})
			})
		}
	}
}

// TestLocksMoveToStorage locks more keys than fit in memory, before and after a savepoint.
func TestLocksMoveToStorage(t *testing.T) {
	const count, limit = 3 * maxResolveRange, 100 << 10
	key := func(i int) string { return fmt.Sprintf("\x04%06d", i) }
	withRoutedStore(t, func(c *Config) { c.LockBytes = limit }, func(c *testCluster, n *testNode, ctx context.Context) {
		x := n.db.Begin(txn.Options{Isolation: kvpb.ReadCommitted})
		lockEven := func(strength kvpb.LockStrength) {
			for first := 0; first < count; first += 200 {
				var b txn.Batch
				for i := first; i < first+200; i += 2 {
					b.Requests = append(b.Requests, lockingGet(key(i), strength))
				}
				must[[]kvpb.Response](c.t)(x.Send(ctx, &b))
				if used := n.server.lockBytes.Load(); used > 2*limit {
					c.t.Fatalf("the locks take %d bytes", used)
				}
			}
		}
		expect := func(lock kvpb.LockStrength, want bool) {
			c.t.Helper()
			for _, i := range []int{0, count / 2, count - 2} {
				if isLocked(c.t, ctx, n, key(i), lock) != want || isLocked(c.t, ctx, n, key(i+1), lock) {
					c.t.Errorf("at strength %d, key %d should be locked: %t, and the next one not", lock, i, want)
				}
			}
		}
		lockEven(kvpb.LockKeyShare)
		mark := x.MarkLocks()
		lockEven(kvpb.LockUpdate)
		expect(kvpb.LockShare, true)
		x.ReleaseLocks(ctx, mark)
		expect(kvpb.LockShare, false)
		expect(kvpb.LockUpdate, true)
		waiter := n.db.Begin(txn.Options{}) // The keys have no values, and a scan must still find their locks.
		err := waiter.LockNames(ctx, []txn.NameLock{{Key: []byte(key(0)), Strength: kvpb.LockUpdate}},
			txn.NameOptions{Wait: kvpb.WaitError, Await: true})
		if !errors.As(err, new(*kvpb.LockNotAvailableError)) {
			c.t.Errorf("waiting for a stored lock returns %v", err)
		}
		if err := x.Commit(ctx); err != nil {
			c.t.Fatal(err)
		}
		expect(kvpb.LockUpdate, false)
		c.await("the memory is free", time.Minute, func() bool { return n.server.lockBytes.Load() == 0 })
	})
}

// TestRollbackRemovesIntents rolls back flushed writes, and must keep the locks and writes from before the savepoint.
func TestRollbackRemovesIntents(t *testing.T) {
	atWeakLevels(t, func(w *weakTest) {
		const locked, updated, fresh = "\x04a", "\x04b", "\x04c"
		x, update := w.begin(), put(updated, "1")
		update.Lock = kvpb.LockNoKeyUpdate
		w.send(x, lockingGet(locked, kvpb.LockUpdate), update)
		savepoint, mark := x.Savepoint(), x.MarkLocks()
		w.send(x, put(locked, "2"), put(updated, "2"), put(fresh, "2"))
		if err := errors.Join(x.Flush(w.ctx), x.RollbackTo(w.ctx, savepoint)); err != nil {
			w.t.Fatal(err)
		}
		x.ReleaseLocks(w.ctx, mark)
		waits := func(key string, lock kvpb.LockStrength) bool { return isLocked(w.t, w.ctx, w.n, key, lock) }
		if !waits(locked, kvpb.LockKeyShare) || !waits(updated, kvpb.LockShare) || waits(fresh, kvpb.LockUpdate) ||
			waits(updated, kvpb.LockKeyShare) {
			w.t.Error("the locks are not those of the savepoint")
		}
		if err := x.Commit(w.ctx); err != nil || w.c.get(w.ctx, updated) != "1" || w.c.get(w.ctx, locked) != "" {
			w.t.Errorf("the writes are not those of the savepoint: %v", err)
		}
	})
}

// TestWriterCommitsAfterLockHolder checks that the lock of a weak transaction orders the next writer after its commit.
func TestWriterCommitsAfterLockHolder(t *testing.T) {
	atWeakLevels(t, func(w *weakTest) {
		const parent, child = "\x04a", "\x04b"
		inserter := w.begin()
		w.send(inserter, lockingGet(parent, kvpb.LockKeyShare), put(child, "1"))
		deleter := w.n.db.Begin(txn.Options{})
		w.send(deleter, lockingGet(child, kvpb.LockNone)) // This read pushes the inserter above the deleter.
		if err := inserter.Commit(w.ctx); err != nil {
			w.t.Fatal(err)
		}
		w.send(deleter, put(parent, ""))
		if err := deleter.Commit(w.ctx); !txn.IsRetryable(err) {
			w.t.Errorf("the deleter has missed the child, and its commit returns %v", err)
		}
	})
}

// TestDeadlockAmongManyHolders has a cycle through the last of many holders of a shared lock.
func TestDeadlockAmongManyHolders(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		lock := func(x *txn.Txn, key string, strength kvpb.LockStrength) error {
			requests := []kvpb.Request{lockingGet(key, strength)}
			_, err := x.Send(ctx, &txn.Batch{Requests: requests, LockTimeout: time.Minute})
			return err
		}
		writer, reader := n.db.Begin(txn.Options{}), (*txn.Txn)(nil)
		err := lock(writer, "\x04a", kvpb.LockUpdate)
		for i := 0; i < 50 && err == nil; i++ {
			reader = n.db.Begin(txn.Options{})
			err = lock(reader, "\x04b", kvpb.LockShare)
		}
		if err != nil {
			c.t.Fatal(err)
		}
		var wait sync.WaitGroup
		wait.Go(func() { _ = lock(writer, "\x04b", kvpb.LockUpdate) }) // The other readers make it time out.
		if err := lock(reader, "\x04a", kvpb.LockUpdate); !txn.IsDeadlock(err) {
			c.t.Errorf("the youngest transaction of the cycle gets %v", err)
		}
		wait.Wait()
	})
}

func TestSkipLockedNoticesAnAbandonedHolder(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		c.sendAs(ctx, nil, put("\x04a", "1"), put("\x04b", "1"))
		c.sendAs(ctx, newTxn(n, 1, "\x04a"), lockingGet("\x04a", kvpb.LockUpdate))
		c.sendAs(ctx, newTxn(n, 2, "\x04b"), put("\x04b", "2"))
		for _, want := range []int{0, 0, 2} { // A transaction without a record is given time after the first push.
			response := must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{
				Header: kvpb.Header{Txn: newTxn(n, 3, "\x04a"), Wait: kvpb.WaitSkip},
				Requests: []kvpb.Request{
					{Kind: kvpb.Scan, Key: []byte("\x04a"), EndKey: []byte("\x04c"), Lock: kvpb.LockUpdate},
				},
			}))
			if got := len(response.Responses[0].Rows); got != want {
				c.t.Errorf("the scan returns %d rows, want %d", got, want)
			}
			time.Sleep(2 * recordExpiry)
		}
	})
}
