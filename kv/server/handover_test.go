package server

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// TestRowLocksFollowTheLease checks that unreplicated locks survive a lease transfer.
func TestRowLocksFollowTheLease(t *testing.T) {
	withRoutedCluster(t, func(t *testing.T, ctx context.Context, c *testCluster) {
		nodes := c.running()
		const key = "\x04k"
		if err := c.put(ctx, key, "1"); err != nil {
			t.Fatal(err)
		}
		lock := func(b *kvpb.BatchRequest) {
			b.Requests[0].Lock, b.Wait = kvpb.LockUpdate, kvpb.WaitError
		}
		for round, to := range []kvpb.StoreID{2, 3, 1, 2} {
			holder, other := newTxn(nodes[0], byte(10+round), key), newTxn(nodes[1], byte(20+round), key)
			must[string](t)(c.read(ctx, holder, key, lock))
			c.transferLease(ctx, key, to)
			held := new(kvpb.LockNotAvailableError)
			if _, err := c.read(ctx, other, key, lock); !errors.As(err, &held) {
				t.Fatalf("round %d: another transaction got a lock that is held: %v", round, err)
			}
			if served := c.leaseholder(key); served != to {
				t.Fatalf("round %d: store %d serves", round, served)
			}
			must[*kvpb.BatchResponse](t)(c.Send(ctx, commitBatch(holder, key, "2")))
			other = newTxn(nodes[1], byte(30+round), key)
			must[string](t)(c.read(ctx, other, key, lock))
			must[*kvpb.Transaction](t)(c.end(ctx, other, false))
		}
	})
}

// TestWaitingTransactionSurvivesTransfer covers a transaction that is still waiting for its first lock.
func TestWaitingTransactionSurvivesTransfer(t *testing.T) {
	withRoutedCluster(t, func(t *testing.T, ctx context.Context, c *testCluster) {
		const key = "\x04k"
		if err := c.put(ctx, key, "1"); err != nil {
			t.Fatal(err)
		}
		holder, waiter := newTxn(c.running()[0], 10, key), newTxn(c.running()[1], 20, key)
		lock := func(b *kvpb.BatchRequest) { b.Requests[0].Lock = kvpb.LockUpdate }
		must[string](t)(c.read(ctx, holder, key, lock))
		waited := make(chan error, 1)
		go func() {
			_, err := c.read(ctx, waiter, key, lock)
			waited <- err
		}()
		synctest.Wait()
		c.transferLease(ctx, key, 2)
		must[*kvpb.Transaction](t)(c.end(ctx, holder, false))
		if err := <-waited; err != nil {
			t.Fatal(err)
		}
		must[*kvpb.BatchResponse](t)(c.Send(ctx, commitBatch(waiter, key, "3")))
	})
}

// transferLease gives the lease of key's range to a store.
func (c *testCluster) transferLease(ctx context.Context, key string, to kvpb.StoreID) {
	c.t.Helper()
	must[*kvpb.BatchResponse](c.t)(c.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
		{Kind: kvpb.AdminTransferLease, Key: []byte(key), Admin: &kvpb.AdminArgs{Store: to}}}}))
}

// leaseholder returns the store that holds the lease for key, or 0.
func (c *testCluster) leaseholder(key string) kvpb.StoreID {
	for _, n := range c.running() {
		if raft, ok := n.server.store.ReplicaFor([]byte(key)); ok {
			if l := raft.Lease(n.server.Clock.Now()); l.Mine {
				return n.server.Store
			}
		}
	}
	return 0
}

// TestRecoveredCommitHasItsTimestamp covers a pushed commit whose response was lost. The coordinator must learn the
// actual commit timestamp, even from the next leaseholder.
func TestRecoveredCommitHasItsTimestamp(t *testing.T) {
	withRoutedCluster(t, func(t *testing.T, ctx context.Context, c *testCluster) {
		const key = "\x04k"
		if err := c.put(ctx, key, "0"); err != nil {
			t.Fatal(err)
		}
		c.transferLease(ctx, key, 1)
		x := newTxn(c.running()[0], 'x', key)
		if err := c.put(ctx, key, "1"); err != nil {
			t.Fatal(err)
		}
		commit := commitBatch(x, key, "2")
		commit.CanForwardReadTimestamp = true
		at := must[*kvpb.BatchResponse](t)(c.Send(ctx, commit)).Txn.WriteTimestamp
		if !x.WriteTimestamp.Less(at) {
			t.Fatalf("it has not moved from %s", at)
		}
		for _, store := range []kvpb.StoreID{1, 2, 3} {
			c.transferLease(ctx, key, store)
			settled := must[*kvpb.BatchResponse](t)(c.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
				{Kind: kvpb.RecoverTxn, Key: x.Key,
					Push: &kvpb.PushArgs{Pushee: x.TxnMeta, Recover: kvpb.RecoverSettle}}}})).Responses[0].Txn
			if settled.Status != kvpb.Committed || settled.WriteTimestamp != at {
				t.Errorf("store %d says %v at %s; it has committed at %s", store, settled.Status,
					settled.WriteTimestamp, at)
			}
		}
	})
}

// TestDecisionsFollowTheLease checks that a lease transfer neither changes nor decides the outcome of a transaction
// without a record.
func TestDecisionsFollowTheLease(t *testing.T) {
	withRoutedCluster(t, func(t *testing.T, ctx context.Context, c *testCluster) {
		node := c.running()[0]
		const key = "\x04k"
		if err := c.put(ctx, key, "0"); err != nil {
			t.Fatal(err)
		}
		push := func(x *kvpb.Transaction, how kvpb.PushType, to hlc.Timestamp) {
			t.Helper()
			pusher := newTxn(node, 'p', key)
			pusher.Priority = 10
			must[*kvpb.BatchResponse](t)(c.Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{
					Kind: kvpb.PushTxn, Key: x.Key,
					Push: &kvpb.PushArgs{Pushee: x.TxnMeta, Pusher: pusher.TxnMeta, Type: how, PushTo: to},
				}},
			}))
		}
		others := func() { // Commit more transactions than the range remembers.
			for i := range maxDecisions + 1 {
				must[*kvpb.BatchResponse](t)(
					c.Send(ctx, commitBatch(newTxn(node, 'o', key), key, fmt.Sprint("other", i))))
			}
		}
		for _, far := range []bool{false, true} { // If far is set, the lease moves twice.
			move := func() {
				c.transferLease(ctx, key, 2)
				if far {
					c.transferLease(ctx, key, 3)
				}
			}
			c.transferLease(ctx, key, 1)

			onItsWay := newTxn(node, 'a', key)
			move()
			must[*kvpb.BatchResponse](t)(c.Send(ctx, commitBatch(onItsWay, key, "a")))

			c.transferLease(ctx, key, 1)
			hasWritten := must[*kvpb.Transaction](t)(c.writeIntents(ctx, newTxn(node, 'b', key), key, "b"))
			move()
			must[*kvpb.Transaction](t)(c.end(ctx, hasWritten, true))

			c.transferLease(ctx, key, 1)
			committed := commitBatch(newTxn(node, 'c', key), key, "c")
			must[*kvpb.BatchResponse](t)(c.Send(ctx, committed))
			must[*kvpb.BatchResponse](t)(c.Send(ctx, commitBatch(newTxn(node, 'd', key), key, "d")))
			move()
			_, err := c.Send(ctx, committed)
			if e := detail[*kvpb.TransactionStatusError](t, err); e.Status != kvpb.Committed || c.get(ctx, key) != "d" {
				t.Errorf("a repeated commit: %v, the value is %q", err, c.get(ctx, key))
			}

			c.transferLease(ctx, key, 1)
			aborted := must[*kvpb.Transaction](t)(c.writeIntents(ctx, newTxn(node, 'e', key), key, "e"))
			push(aborted, kvpb.PushAbort, hlc.Timestamp{})
			move()
			_, err = c.end(ctx, aborted, true)
			detail[*kvpb.TransactionAbortedError](t, err)

			c.transferLease(ctx, key, 1)
			pushed := must[*kvpb.Transaction](t)(c.writeIntents(ctx, newTxn(node, 'f', key), key, "f"))
			to := pushed.WriteTimestamp.Add(time.Millisecond)
			push(pushed, kvpb.PushTimestamp, to)
			move()
			if at := must[*kvpb.Transaction](t)(c.end(ctx, pushed, true)).WriteTimestamp; at.LessEq(to) {
				t.Errorf("committed at %s after a push to %s", at, to)
			}

			c.transferLease(ctx, key, 1)
			forgotten := commitBatch(newTxn(node, 'g', key), key, "g")
			must[*kvpb.BatchResponse](t)(c.Send(ctx, forgotten))
			others()
			move()
			if _, err := c.Send(ctx, forgotten); err == nil || c.get(ctx, key) == "g" {
				t.Errorf("a repeated commit of long ago: %v, the value is %q", err, c.get(ctx, key))
			}
		}
	})
}

// TestNoHandoverForADeadHolder checks that a leader that transfers a dead store's lease claims no knowledge of that
// store's in-memory decisions.
func TestNoHandoverForADeadHolder(t *testing.T) {
	withRoutedCluster(t, func(t *testing.T, ctx context.Context, c *testCluster) {
		const key = "\x04k"
		c.transferLease(ctx, key, 1)
		aborted := must[*kvpb.Transaction](t)(c.writeIntents(ctx, newTxn(c.running()[0], 'a', key), key, "a"))
		c.transferLease(ctx, key, 2)
		time.Sleep(raftstore.LeaseDuration) // Let the transferred lease's expiration pass.
		pusher := newTxn(c.running()[0], 'p', key)
		pusher.Priority = 10
		must[*kvpb.BatchResponse](t)(c.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{{
				Kind: kvpb.PushTxn, Key: aborted.Key,
				Push: &kvpb.PushArgs{Pushee: aborted.TxnMeta, Pusher: pusher.TxnMeta, Type: kvpb.PushAbort},
			}},
		}))
		c.stop(c.running()[1], true)
		given := false
		c.await("a leader gives the lease away", time.Minute, func() bool {
			left := c.running()
			for i, n := range left {
				raft, _ := n.server.store.ReplicaFor([]byte(key))
				if _, leads := raft.Leader(); leads {
					given = !raft.Lease(n.clock.Now()).Mine
					return raft.TransferLease(ctx, left[1-i].id) == nil
				}
			}
			return false
		})
		if !given {
			t.Error("the leader had the lease already")
		}
		_, err := c.end(ctx, aborted, true)
		detail[*kvpb.TransactionAbortedError](t, err)
	})
}

// TestEvictedOutcomesSurviveTransfer checks that the next leaseholder applies the same bounds to evicted transactions.
func TestEvictedOutcomesSurviveTransfer(t *testing.T) {
	withRoutedCluster(t, func(t *testing.T, ctx context.Context, c *testCluster) {
		first := c.running()[0]
		const key = "\x04k"
		ended := &first.server.ended
		push := func(x *kvpb.Transaction, to hlc.Timestamp) *kvpb.Transaction {
			t.Helper()
			return must[*kvpb.BatchResponse](t)(c.Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{
					Kind: kvpb.PushTxn, Key: x.Key,
					Push: &kvpb.PushArgs{Pushee: x.TxnMeta, Type: kvpb.PushTimestamp, PushTo: to},
				}},
			})).Responses[0].Txn
		}

		c.transferLease(ctx, key, 1)
		aborted := must[*kvpb.Transaction](t)(c.writeIntents(ctx, newTxn(first, 'a', key), key, "a"))
		ended.mu.Lock()
		ended.forgotten = first.clock.Now()
		ended.mu.Unlock()
		if got := push(aborted, aborted.WriteTimestamp).Status; got != kvpb.Aborted {
			t.Fatalf("its status is %d", got)
		}
		c.transferLease(ctx, key, 2)
		_, err := c.end(ctx, aborted, true)
		detail[*kvpb.TransactionAbortedError](t, err)

		c.transferLease(ctx, key, 1)
		pushed := must[*kvpb.Transaction](t)(c.writeIntents(ctx, newTxn(first, 'b', key), key, "b"))
		bound := pushed.WriteTimestamp.Add(time.Millisecond)
		ended.mu.Lock()
		ended.pushedTo = bound
		ended.mu.Unlock()
		if got := push(pushed, pushed.WriteTimestamp); got.Status != kvpb.Pending || got.WriteTimestamp.Less(bound) {
			t.Fatalf("its status is %d, at %s", got.Status, got.WriteTimestamp)
		}
		c.transferLease(ctx, key, 2)
		if at := must[*kvpb.Transaction](t)(c.end(ctx, pushed, true)).WriteTimestamp; at.Less(bound) {
			t.Errorf("committed at %s, below %s", at, bound)
		}
	})
}

// TestSurvivorsOfAnEarlierLeaseAreDropped covers the cases in which another leaseholder may have made decisions since,
// for this range or for one that was merged into it.
func TestSurvivorsOfAnEarlierLeaseAreDropped(t *testing.T) {
	withOneStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		if err := c.put(ctx, "\x04k", "1"); err != nil {
			c.t.Fatal(err)
		}
		x := newTxn(n, 'a', "\x04k")
		raft, _ := n.server.store.ReplicaFor(x.Key)
		r := newReplica(n.server, raft, &evictedBounds{})
		r.decidedUnder, r.decidedUpTo = 1, []byte("\x04m")
		for _, step := range []struct {
			sequence int64
			end      string
			may      bool
		}{{2, "\x04m", true}, {3, "\x04l", true}, {4, "\x04m", false}, {5, "\x04m", true}, {7, "\x04m", false}} {
			// Another store held lease 6.
			r.survivors.Store(&survivors{x.ID: {}})
			d := &kvpb.RangeDescriptor{End: []byte(step.end)}
			if err := r.prepareDecisions(
				&raftstore.Lease{Sequence: step.sequence, Start: n.clock.Now()}, d,
			); err != nil {
				c.t.Fatal(err)
			}
			if may, _ := r.mayRecord(&x.TxnMeta, *r.since.Load()); may != step.may {
				c.t.Errorf("under lease %d: may go on: %t", step.sequence, may)
			}
		}
	})
}
