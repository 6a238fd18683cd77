package server

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/test/harness/tier"
)

// reshaper splits and merges the ranges of a bank at random.
type reshaper struct{ splits, merges int }

func (s *reshaper) turn(ctx context.Context, n *testNode, random *rand.Rand) {
	time.Sleep(100 * time.Millisecond)
	bounds := [][]byte{account(2), account(4), account(8), counter(0), counter(5)}
	key := bounds[random.IntN(len(bounds))]
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	if random.IntN(2) == 0 {
		if splitAt(ctx, n, key) == nil {
			s.splits++
		}
	} else if mergeAt(ctx, n, key) == nil {
		s.merges++
	}
}

func splitAt(ctx context.Context, n *testNode, key []byte) error {
	_, err := n.router.Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.AdminSplit, Key: key, Admin: &kvpb.AdminArgs{SplitKey: key}}},
	})
	return err
}

// mergeAt removes the range boundary at key.
func mergeAt(ctx context.Context, n *testNode, key []byte) error {
	before := append([]byte(nil), key...)
	before[len(before)-1]-- // No other boundary lies in between.
	_, err := n.router.Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.AdminMerge, Key: before, Admin: &kvpb.AdminArgs{SplitKey: key}}},
	})
	return err
}

// routedCluster is three nodes with routers of their own.
func routedCluster(t *testing.T, ctx context.Context, config func(*Config)) (c *testCluster, stop func()) {
	c = newTestCluster(t, config)
	c.routers = true
	first := c.start(1, nil)
	if err := first.server.Bootstrap(ctx); err != nil {
		t.Fatal(err)
	}
	c.start(2, nil)
	c.start(3, nil)
	stop = c.gossip()
	c.await("the range has three replicas", time.Minute, func() bool { return c.replicated(ctx, 3) })
	return c, stop
}

// withRoutedCluster runs a test on a routedCluster under virtual time.
func withRoutedCluster(t *testing.T, test func(t *testing.T, ctx context.Context, c *testCluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
		defer cancel()
		c, stop := routedCluster(t, ctx, nil)
		defer c.stopAll()
		defer stop()
		test(t, ctx, c)
	})
}

func TestMergeWhileClientsWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
		defer cancel()
		c, stop := routedCluster(t, ctx, nil)
		first := c.running()[0]
		var done atomic.Bool
		var workers sync.WaitGroup
		var writes atomic.Int64
		for w := range 4 {
			workers.Go(func() {
				n := c.running()[w%3]
				for i := 0; !done.Load(); i++ {
					key := fmt.Appendf(nil, "\x04%c%05d", "aeim"[i%4], w*10000+i)
					_, err := n.router.Send(ctx, &kvpb.BatchRequest{
						Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: []byte("v")}},
					})
					if err != nil {
						t.Errorf("a write failed: %v", err)
					}
					writes.Add(1)
					time.Sleep(time.Millisecond)
				}
			})
		}
		for range 10 {
			for _, key := range []string{"\x04d", "\x04h", "\x04k"} {
				if err := splitAt(ctx, first, []byte(key)); err != nil {
					t.Fatal(err)
				}
			}
			c.await("four ranges are in the directory", time.Minute, func() bool { return len(c.ranges(ctx)) == 4 })
			for _, key := range []string{"\x04h", "\x04k", "\x04d"} {
				if err := mergeAt(ctx, first, []byte(key)); err != nil {
					t.Fatal(err)
				}
			}
			c.await("one range is in the directory", time.Minute, func() bool { return len(c.ranges(ctx)) == 1 })
		}
		done.Store(true)
		workers.Wait()
		if err := mergeAt(ctx, first, []byte("\x04d")); err != nil {
			t.Errorf("merging at what is no bound: %v", err)
		}
		t.Logf("%d writes", writes.Load())
		rows := 0
		response, err := first.router.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: keys.TableMin, EndKey: keys.TableMax}},
		})
		if err != nil {
			t.Fatal(err)
		}
		rows = len(response.Responses[0].Rows)
		if int64(rows) != writes.Load() {
			t.Errorf("%d rows of %d writes", rows, writes.Load())
		}
		stop()
		time.Sleep(2 * time.Second)
		c.checkReplicas(ctx)
		c.stopAll()
	})
}

// TestAbandonedMergeIsSettled checks that a range that a dead coordinator has frozen is thawed.
func TestAbandonedMergeIsSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
		defer cancel()
		c, stop := routedCluster(t, ctx, nil)
		first := c.running()[0]
		if err := splitAt(ctx, first, []byte("\x04m")); err != nil {
			t.Fatal(err)
		}
		c.await("two ranges have three replicas", time.Minute, func() bool {
			return c.replicated(ctx, 3) && len(c.ranges(ctx)) == 2
		})
		_, err := first.router.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{
				{Kind: kvpb.AdminTransferLease, Key: []byte("\x04a"), Admin: &kvpb.AdminArgs{Store: 1}},
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		raft, _ := first.server.store.ReplicaFor([]byte("\x04a"))
		left := first.server.acquire(raft)
		right, err := first.server.colocate(ctx, left)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := first.server.freeze(ctx, left, right); err != nil {
			t.Fatal(err)
		}
		short, cancelShort := context.WithTimeout(ctx, 500*time.Millisecond)
		if err := c.put(short, "\x04z", "early"); err == nil {
			t.Error("a frozen range takes a write")
		}
		cancelShort()
		fs := c.stop(first, true)
		begin := time.Now()
		if _, err := c.running()[0].router.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{{Kind: kvpb.Put, Key: []byte("\x04z"), Value: []byte("late")}},
		}); err != nil {
			t.Fatal(err)
		}
		t.Logf("a write to the frozen range succeeded %s after the crash", time.Since(begin))
		c.start(1, fs)
		if err := mergeAt(ctx, c.running()[1], []byte("\x04m")); err != nil {
			t.Fatal(err)
		}
		if got := c.get(ctx, "\x04z"); got != "late" {
			t.Errorf("z is %q", got)
		}
		stop()
		time.Sleep(2 * time.Second)
		c.checkReplicas(ctx)
		c.stopAll()
	})
}

// TestCommitThatWaitsForAMerge checks that a commit that was blocked by a merge is evaluated with the merged range's
// transaction history. A push may already have aborted the transaction by that history and removed its other intents.
func TestCommitThatWaitsForAMerge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, nil)
		c.routers = true
		n := c.start(1, nil)
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := n.server.Bootstrap(ctx); err != nil {
			t.Fatal(err)
		}
		c.beat()
		if err := splitAt(ctx, n, []byte("\x04m")); err != nil {
			t.Fatal(err)
		}
		x := newTxn(n, 'x', "\x04a")
		raft, _ := n.server.store.ReplicaFor([]byte("\x04a"))
		left := n.server.acquire(raft)
		right, err := n.server.colocate(ctx, left)
		if err != nil {
			t.Fatal(err)
		}
		frozen, _, err := n.server.freeze(ctx, left, right)
		if err != nil {
			t.Fatal(err)
		}
		// The right range came to this node without a handover, after the transaction had begun.
		since := n.clock.Now()
		right.since.Store(&since)
		guard, err := left.locks.Sequence(ctx, nil, concurrency.Request{Latches: wholeRangeLatch(), NoLockTable: true})
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() {
			_, err := n.router.Send(ctx, commitBatch(x, "\x04a", "1", "\x04b", "1"))
			ended <- err
		}()
		synctest.Wait() // The commit now waits for latches.
		err = left.commit(ctx, nil, func(batch *pebble.Batch, command *raftstore.Command) (err error) {
			if command.Merge, err = left.raft.NewMerge(right.raft, since); err != nil {
				return err
			}
			return n.server.joinRangeState(batch, &command.Merge.Left, &command.Merge.Right, frozen.At)
		})
		if err != nil {
			t.Fatal(err)
		}
		left.locks.Finish(guard)
		detail[*kvpb.TransactionAbortedError](t, <-ended)
		if _, err := right.serve(ctx, since); !errors.As(err, new(*kvpb.RangeNotFoundError)) {
			t.Errorf("a request that has waited at the subsumed range got %v", err)
		}
		pushed, err := n.router.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{{Kind: kvpb.PushTxn, Key: x.Key,
			Push: &kvpb.PushArgs{Pushee: x.TxnMeta, Type: kvpb.PushAbort}}}})
		if err != nil {
			t.Fatal(err)
		}
		if status := pushed.Responses[0].Txn.Status; status != kvpb.Aborted {
			t.Errorf("a push finds %v", status)
		}
		c.stopAll()
	})
}

// TestSmallColdRangesAreMerged also checks that sticky boundaries are kept.
func TestSmallColdRangesAreMerged(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
		defer cancel()
		c, stop := routedCluster(t, ctx, func(c *Config) {
			c.MaxRangeBytes, c.GCTTL, c.MergeAfter = 64<<10, 10*time.Second, time.Minute
		})
		first := c.running()[0]
		for i := range 300 {
			if err := c.put(ctx, fmt.Sprintf("\x04k%04d", i), string(make([]byte, 1000))); err != nil {
				t.Fatal(err)
			}
		}
		if err := splitAt(ctx, first, []byte("\x04p")); err != nil {
			t.Fatal(err)
		}
		c.await("ranges were split by size", time.Minute, func() bool { return len(c.ranges(ctx)) > 5 })
		// Delete most rows. The ranges shrink once the garbage is collected.
		for i := range 300 {
			if _, err := c.Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{Kind: kvpb.Delete, Key: fmt.Appendf(nil, "\x04k%04d", i)}},
			}); err != nil {
				t.Fatal(err)
			}
		}
		c.await("two ranges are left", 20*time.Minute, func() bool {
			for i := 0; i < 300; i += 20 {
				c.get(ctx, fmt.Sprintf("\x04k%04d", i)) // keeps the leases, so that garbage is collected
			}
			return len(c.ranges(ctx)) == 2
		})
		if all := c.ranges(ctx); !all[1].Sticky || string(all[1].Start) != "\x04p" {
			t.Errorf("ranges %+v", all)
		}
		if _, err := first.router.Send(ctx, &kvpb.BatchRequest{
			Requests: []kvpb.Request{{Kind: kvpb.AdminUnsplit, Key: []byte("\x04p")}},
		}); err != nil {
			t.Fatal(err)
		}
		c.await("one range is left", 20*time.Minute, func() bool { return len(c.ranges(ctx)) == 1 })
		stop()
		time.Sleep(2 * time.Second)
		c.checkReplicas(ctx)
		c.stopAll()
	})
}

func TestMergeRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, nil)
		c.routers = true
		n := c.start(1, nil)
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := n.server.Bootstrap(ctx); err != nil {
			t.Fatal(err)
		}
		c.beat()
		if err := splitAt(ctx, n, keys.TableMin); err != nil {
			t.Fatal(err)
		}
		for what, r := range map[string]kvpb.Request{
			"a bound of the system": {Key: []byte("\x03z"), Admin: &kvpb.AdminArgs{SplitKey: keys.TableMin}},
			"the end of all keys":   {Key: []byte("\x04z"), Admin: &kvpb.AdminArgs{SplitKey: keys.Max}},
			"no bound":              {Key: []byte("\x03z"), Admin: &kvpb.AdminArgs{SplitKey: []byte("\x04x")}},
			"no arguments":          {Key: []byte("\x03z")},
		} {
			r.Kind = kvpb.AdminMerge
			_, err := n.router.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{r}})
			if _, refused := errors.AsType[*kvpb.RequestError](err); !refused {
				t.Errorf("%s: %v", what, err)
			}
		}
		c.stopAll()
	})
}

func TestMayMerge(t *testing.T) {
	at := func(start, end string) *kvpb.RangeDescriptor {
		return &kvpb.RangeDescriptor{Start: []byte(start), End: []byte(end)}
	}
	sticky := at("\x04m", "\x04z")
	sticky.Sticky = true
	forLoad := at("\x04m", "\x04z")
	forLoad.ForLoad = true
	for _, x := range []struct {
		what        string
		left, right *kvpb.RangeDescriptor
		bytes       int64
		rate        float64
		want        bool
	}{
		{"small and cold", at("\x04a", "\x04m"), at("\x04m", "\x04z"), 49, 20, true},
		{"too large", at("\x04a", "\x04m"), at("\x04m", "\x04z"), 50, 0, false},
		{"busy, and split by size", at("\x04a", "\x04m"), at("\x04m", "\x04z"), 10, 25, true},
		{"busy, and split by load", at("\x04a", "\x04m"), forLoad, 10, 25, false},
		{"cold again", at("\x04a", "\x04m"), forLoad, 10, 24, true},
		{"asked for", at("\x04a", "\x04m"), sticky, 10, 0, false},
		{"not neighbours", at("\x04a", "\x04l"), at("\x04m", "\x04z"), 10, 0, false},
		{"directory", at("\x02", "\x03"), at("\x03", "\x04"), 10, 0, false},
		{"system", at("\x03", "\x04"), at("\x04", "\x04z"), 10, 0, false},
	} {
		if got := mayMerge(x.left, x.right, x.bytes, x.rate, 100, 100); got != x.want {
			t.Errorf("%s: %t", x.what, got)
		}
	}
}
