package server

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestWritersBesideManySplits checks that a write takes only a few round trips while the surrounding ranges are being
// split. It must not wait for an election, a meta update or a retry backoff. A message takes up to 1 ms of virtual
// time.
func TestWritersBesideManySplits(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
		defer cancel()
		c, stop := routedCluster(t, ctx, nil)
		nodes := c.running()
		const keys, writers, splits = 10000, 6, 300
		var longest atomic.Int64
		var done atomic.Bool
		var writing, splitting sync.WaitGroup
		write := func(i int) {
			random := rand.New(rand.NewPCG(uint64(i), 1))
			for !done.Load() {
				begin := time.Now()
				_, err := nodes[i%3].router.Send(ctx, &kvpb.BatchRequest{
					Requests: []kvpb.Request{put(fmt.Sprintf("\x04%05d", random.IntN(keys)), "x")},
				})
				if err != nil {
					t.Error(err)
				}
				longest.Store(max(longest.Load(), int64(time.Since(begin))))
				time.Sleep(time.Millisecond)
			}
		}
		for i := range writers {
			writing.Go(func() { write(i) })
		}
		time.Sleep(2 * time.Second)
		longest.Store(0)
		points := rand.New(rand.NewPCG(5, 1)).Perm(keys)[:splits]
		for i, n := range nodes {
			splitting.Go(func() {
				for at := i; at < splits; at += len(nodes) {
					if err := splitAt(ctx, n, fmt.Appendf(nil, "\x04%05d", points[at])); err != nil {
						t.Error(err)
					}
				}
			})
		}
		splitting.Wait()
		time.Sleep(time.Second)
		done.Store(true)
		writing.Wait()
		if longest := time.Duration(longest.Load()); longest > 50*time.Millisecond {
			t.Errorf("a write took %s", longest)
		}
		c.checkReplicas(ctx)
		stop()
		c.stopAll()
	})
}

// TestSplitsUpdateMeta checks that the meta range is current immediately after one split, and soon after many
// concurrent ones.
func TestSplitsUpdateMeta(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Minute)
		defer cancel()
		c, stop := routedCluster(t, ctx, nil)
		nodes := c.running()
		whole := func() string {
			end := []byte(nil)
			for _, d := range c.ranges(ctx) {
				if !bytes.Equal(d.Start, end) && end != nil {
					return fmt.Sprintf("range %d begins at %q, the one before it ends at %q", d.Range, d.Start, end)
				}
				if raft, ok := nodes[0].server.store.ReplicaFor(d.Start); !ok ||
					raft.Descriptor().Generation != d.Generation || raft.Range() != d.Range {
					return fmt.Sprintf("range %d is not what the directory says", d.Range)
				}
				end = d.End
			}
			return ""
		}
		c.await("the first ranges are published", time.Minute, func() bool { return whole() == "" })
		before := len(c.ranges(ctx))
		if err := splitAt(ctx, nodes[1], []byte("\x04m")); err != nil {
			t.Fatal(err)
		}
		if n := len(c.ranges(ctx)); n != before+1 {
			t.Errorf("%d ranges in the directory after a split of %d", n, before)
		}
		const splits = 60
		var splitting sync.WaitGroup
		for i := range splits {
			splitting.Go(func() {
				if err := splitAt(ctx, nodes[i%3], fmt.Appendf(nil, "\x04a%02d", i)); err != nil {
					t.Error(err)
				}
			})
		}
		splitting.Wait()
		c.await("the directory has all ranges", time.Minute, func() bool {
			return whole() == "" && len(c.ranges(ctx)) == before+1+splits
		})
		stop()
		c.stopAll()
	})
}

// TestSplitsSpreadLeases checks that the leases of an idle range's splits are spread from the start, and that a range
// with locks keeps its leaseholder.
func TestSplitsSpreadLeases(t *testing.T) {
	withRoutedCluster(t, func(t *testing.T, ctx context.Context, c *testCluster) {
		c.split(ctx, "\x04a") // Split off the meta range, which every split writes to.
		time.Sleep(2 * splitLeaseIdle)
		const pieces = 60
		key := func(i int) string { return fmt.Sprintf("\x04k%02d", i) }
		held := map[kvpb.StoreID]int{}
		for i := pieces - 1; i >= 0; i-- { // Always split the leftmost range, whose lease stays.
			c.split(ctx, key(i))
			response := must[*kvpb.BatchResponse](t)(c.Send(ctx, &kvpb.BatchRequest{
				Requests: []kvpb.Request{{Kind: kvpb.LeaseInfo, Key: []byte(key(i))}},
			}))
			held[response.Ranges[0].Leaseholder.Store]++
			time.Sleep(100 * time.Millisecond) // too short for the lease rebalancer
		}
		// The left leaseholder must not claim to know the decisions of the right-hand ranges.
		first := c.running()[c.leaseholder("\x04a")-1].server
		raft, _ := first.store.ReplicaFor([]byte("\x04a"))
		left := first.acquire(raft)
		left.mu.Lock()
		if upTo := string(left.decidedUpTo); upTo > key(0) {
			t.Errorf("its holder vouches for all up to %q", upTo)
		}
		left.mu.Unlock()
		left.release()
		for _, n := range c.running() {
			if held[n.id] < pieces/6 {
				t.Errorf("store %d was given %d of %d ranges", n.id, held[n.id], pieces)
			}
		}

		last := key(pieces)
		holder := newTxn(c.running()[0], 'h', last)
		before := c.leaseholder(last)
		must[string](t)(c.read(ctx, holder, last, func(b *kvpb.BatchRequest) { b.Requests[0].Lock = kvpb.LockUpdate }))
		c.split(ctx, last)
		if now := c.leaseholder(last); now != before {
			t.Errorf("the lease of a locked key went from store %d to store %d", before, now)
		}
		must[*kvpb.BatchResponse](t)(c.Send(ctx, commitBatch(holder, last, "3")))
	})
}

func TestSplitCountsConcurrentWrites(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		write := func(requests ...kvpb.Request) {
			must[*kvpb.BatchResponse](c.t)(n.router.Send(ctx, &kvpb.BatchRequest{Requests: requests}))
		}
		write(put("\x04a", "old"), put("\x04z", "old"))
		synctest.Wait() // A new store writes to the range in the background, which would make the split try again.
		key := []byte("\x04m")
		raft, _ := n.server.store.ReplicaFor(key)
		r := n.server.acquire(raft)
		defer r.release()
		p := must[*pendingSplit](c.t)(n.server.prepareSplit(ctx, r, key))
		write(put("\x04a", "newer"), put("\x04b", "x"), put("\x04m", "first"), put("\x04b", "again"))
		write(kvpb.Request{Kind: kvpb.Delete, Key: []byte("\x04a")}, put("\x04z", "newer"))
		want := must[kvpb.RangeStatistics](c.t)(mvcc.Statistics(n.engines.State, p.rightBounds))
		if got, err := n.server.rightStatistics(r, p, p.leaseSequence); err != nil || got != want {
			c.t.Errorf("the right side is counted as %+v, %v; want %+v", got, err, want)
		}

		r.pendingSplit.Store(nil)
		write(put("\x04c", "unreported"))
		if _, err := n.server.rightStatistics(r, p, p.leaseSequence); err != errSplitOutdated {
			c.t.Errorf("after a write that the split has missed: %v", err)
		}
	})
}
