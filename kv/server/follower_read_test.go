package server

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/closedts"
	"github.com/cairndb/cairn/txn"
)

// threeNodes is a cluster whose first ranges have replicas on three nodes, the first of
// which holds the leases.
func threeNodes(t *testing.T) (c *testCluster, stop func()) {
	c, beats := routedCluster(t, testContext(t), nil)
	return c, func() { beats(); c.stopAll() }
}

// followed returns the total number of follower reads.
func (c *testCluster) followed() (n int64) {
	for _, node := range c.running() {
		n += node.server.followerReads.Load()
	}
	return n
}

func (n *testNode) getAsOf(t *testing.T, key string, at hlc.Timestamp) string {
	t.Helper()
	past := n.db.Begin(txn.Options{AsOf: at})
	got, err := past.Send(testContext(t), &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte(key)}}})
	if err != nil {
		t.Fatal(err)
	}
	return string(got[0].Value)
}

// expectAsOf reads a key on all nodes and checks how many of the reads followers served.
func (c *testCluster) expectAsOf(t *testing.T, what, key string, at hlc.Timestamp, want string, byFollowers int64) {
	t.Helper()
	before := c.followed()
	for _, n := range c.running() {
		if got := n.getAsOf(t, key, at); got != want {
			t.Errorf("%s: node %d reads %q, not %q", what, n.id, got, want)
		}
	}
	if got := c.followed() - before; got != byFollowers {
		t.Errorf("%s: %d reads were answered by followers, not %d", what, got, byFollowers)
	}
}

// TestFollowerReads checks that each node serves reads at a closed timestamp locally, even without a quorum.
func TestFollowerReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, stop := threeNodes(t)
		ctx := testContext(t)
		n := c.running()
		if err := c.put(ctx, "\x04a", "old"); err != nil {
			t.Fatal(err)
		}
		old := n[0].clock.Now()
		time.Sleep(10 * time.Millisecond)
		if err := c.put(ctx, "\x04a", "new"); err != nil {
			t.Fatal(err)
		}
		fresh := n[0].clock.Now()
		c.expectAsOf(t, "not closed yet", "\x04a", fresh, "new", 0)
		time.Sleep(closedts.DefaultLag + closedts.Slack)
		c.expectAsOf(t, "closed", "\x04a", fresh, "new", 2)
		c.expectAsOf(t, "closed long ago", "\x04a", old, "old", 2)
		for _, node := range n[:2] {
			c.stop(node, true)
		}
		time.Sleep(10 * time.Second)
		c.expectAsOf(t, "without a quorum", "\x04a", fresh, "new", 1)
		c.expectAsOf(t, "without a quorum, long ago", "\x04a", old, "old", 1)
		stop()
	})
}

// TestFollowersLeaveIntentsToTheLeaseholder covers intents whose outcome is not in the followers' log.
func TestFollowersLeaveIntentsToTheLeaseholder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, stop := threeNodes(t)
		ctx := testContext(t)
		n := c.running()[0]
		writer := newTxn(n, 7, "\x04a")
		send := func(q kvpb.Request) {
			t.Helper()
			if _, err := n.router.Send(ctx, &kvpb.BatchRequest{
				Header: kvpb.Header{Txn: writer}, Requests: []kvpb.Request{q},
			}); err != nil {
				t.Fatal(err)
			}
		}
		send(kvpb.Request{Kind: kvpb.Put, Key: []byte("\x04a"), Value: []byte("laid"), Sequence: 1})
		written := n.clock.Now()
		time.Sleep(closedts.DefaultLag + closedts.Slack)
		c.expectAsOf(t, "beside an intent", "\x04b", written, "", 2)
		c.expectAsOf(t, "before an intent", "\x04a", writer.MinTimestamp.Prev(), "", 2)
		// Anchor the transaction on another key, so that the commit leaves the intent unresolved.
		writer.Key = []byte("\x04c")
		send(kvpb.Request{
			Kind: kvpb.EndTxn, Key: writer.Key,
			EndTxn: &kvpb.EndTxnArgs{
				Commit: true, LockSpans: []kvpb.Span{{Key: []byte("\x04a"), EndKey: []byte("\x04b")}},
			},
		})
		c.expectAsOf(t, "a committed intent", "\x04a", written, "laid", 0)
		stop()
	})
}

// TestWritesGoAboveWhatIsClosed checks that an old transaction commits above the closed timestamp.
func TestWritesGoAboveWhatIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, stop := threeNodes(t)
		ctx := testContext(t)
		n := c.running()
		slow := n[1].db.Begin(txn.Options{Name: "slow"})
		if _, err := slow.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte("\x04other")}},
		}); err != nil {
			t.Fatal(err)
		}
		began := slow.ReadTimestamp()
		time.Sleep(closedts.DefaultLag + 2*closedts.Slack)
		for _, node := range n {
			if got := node.getAsOf(t, "\x04a", began); got != "" {
				t.Errorf("node %d reads %q", node.id, got)
			}
		}
		if c.followed() == 0 {
			t.Error("no follower has answered")
		}
		if _, err := slow.Send(ctx, &txn.Batch{
			Commit: true, Requests: []kvpb.Request{{Kind: kvpb.Put, Key: []byte("\x04a"), Value: []byte("late")}},
		}); err != nil {
			t.Fatal(err)
		}
		if at := slow.CommitTimestamp(); at.Less(began.Add(closedts.Slack)) {
			t.Errorf("it has committed at %s, below what was read", at)
		}
		for _, node := range n {
			if got := node.getAsOf(t, "\x04a", began); got != "" {
				t.Errorf("node %d reads %q in a past in which there was nothing", node.id, got)
			}
		}
		stop()
	})
}

// TestFollowersKeepToTheGCThreshold checks that follower reads below the GC threshold fail.
func TestFollowersKeepToTheGCThreshold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, stop := threeNodes(t)
		ctx := testContext(t)
		n := c.running()
		for i := range 3 {
			if err := c.put(ctx, "\x04a", fmt.Sprint(i)); err != nil {
				t.Fatal(err)
			}
		}
		old := n[0].clock.Now()
		time.Sleep(time.Second)
		if err := c.put(ctx, "\x04a", "newest"); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		now := n[0].clock.Now()
		if _, err := c.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Timestamp: now}, Requests: []kvpb.Request{
			{Kind: kvpb.GarbageCollect, Key: []byte("\x04"), EndKey: []byte("\x05"),
				RefreshFrom: now.Add(-5 * time.Second)}}}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		for _, node := range n {
			past := node.db.Begin(txn.Options{AsOf: old})
			got, err := past.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte("\x04a")}}})
			if !errors.As(err, new(*kvpb.BatchTimestampBeforeGCError)) {
				t.Errorf("node %d reads %v, %v where versions were removed", node.id, got, err)
			}
		}
		stop()
	})
}

// refreshCounter counts refresh batches and advances the time with each.
type refreshCounter struct {
	kv.Sender
	pass      func()
	refreshes int
}

func (c *refreshCounter) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if k := b.Requests[0].Kind; k == kvpb.Refresh || k == kvpb.RefreshRange {
		c.refreshes++
		c.pass()
	}
	return c.Sender.Send(ctx, b)
}

// TestLongTransactionsRefreshOnce checks that one refresh is enough although the closed timestamp keeps advancing.
func TestLongTransactionsRefreshOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, stop := threeNodes(t)
		ctx := testContext(t)
		n := c.running()[0]
		closeMore := func() {
			time.Sleep(100 * time.Millisecond)
			if err := c.put(ctx, "\x04other", "closes"); err != nil {
				t.Error(err)
			}
		}
		sender := &refreshCounter{Sender: n.router, pass: closeMore}
		db := txn.NewDB(txn.Config{Sender: sender, Clock: n.clock, Node: 1})
		long := db.Begin(txn.Options{Name: "long"})
		if _, err := long.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte("\x04read")}},
		}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(closedts.DefaultLag + time.Second)
		closeMore()
		write := kvpb.Request{Kind: kvpb.Put, Key: []byte("\x04a"), Value: []byte("late")}
		if _, err := long.Send(ctx, &txn.Batch{Requests: []kvpb.Request{write}, Commit: true}); err != nil {
			t.Fatal(err)
		}
		if sender.refreshes != 1 {
			t.Errorf("it has looked at its reads %d times", sender.refreshes)
		}
		db.Close()
		stop()
	})
}
