package server

import (
	"bytes"
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/test/harness/tier"
)

const testPieceBytes = 128 << 10

func smallPieces(c *Config) { c.PieceBytes, c.MergeAfter = testPieceBytes, 20*time.Second }

// withLargeRange runs a test on three nodes whose only range has eight times the size of a piece.
func withLargeRange(t *testing.T, config func(*Config), test func(t *testing.T, ctx context.Context, c *testCluster)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
		defer cancel()
		c, stop := routedCluster(t, ctx, config)
		defer c.stopAll()
		defer stop()
		c.fill(ctx, "k", 64, int(c.running()[0].server.PieceBytes/8))
		c.work(ctx, "\x04k", 5*time.Second)
		if n := len(c.ranges(ctx)); n != 1 {
			t.Fatalf("three nodes have %d ranges", n)
		}
		test(t, ctx, c)
	})
}

// fill writes count keys with a prefix, each with a value of the given number of bytes.
func (c *testCluster) fill(ctx context.Context, prefix string, count, valueBytes int) {
	c.t.Helper()
	for i := range count {
		if err := c.put(ctx, fmt.Sprintf("\x04%s%04d", prefix, i), strings.Repeat("x", valueBytes)); err != nil {
			c.t.Fatal(err)
		}
	}
}

// follower returns a node that does not have the lease of the first table key.
func (c *testCluster) follower() *testNode {
	all := c.running()
	if all[0].id == c.leaseholder("\x04k") {
		return all[1]
	}
	return all[0]
}

// dataBytes returns the size of a node's replicas.
func (n *testNode) dataBytes() (total int64) {
	for _, raft := range n.server.store.Replicas() {
		total += raft.SizeBytes()
	}
	return total
}

func (c *testCluster) expectOnlyPieces(pieceBytes int64) {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.largestSnapshot > pieceBytes {
		c.t.Errorf("a snapshot had %d bytes", c.largestSnapshot)
	}
}

func TestFourthNodeGetsPiecesOfALargeRange(t *testing.T) {
	tier.Integration(t)
	withLargeRange(t, smallPieces, func(t *testing.T, ctx context.Context, c *testCluster) {
		total := c.running()[0].dataBytes()
		fourth := c.start(4, nil)
		c.await("the fourth node has its share", 5*time.Minute, func() bool { return fourth.dataBytes() > total/2 })
		c.expectOnlyPieces(testPieceBytes)
		time.Sleep(2 * time.Minute)
		if n := len(c.ranges(ctx)); n < 8 {
			t.Errorf("four nodes have merged the pieces into %d ranges", n)
		}
	})
}

func TestLargeRangeIsReplicatedInPiecesAndMerged(t *testing.T) {
	withRoutedStore(t, smallPieces, func(c *testCluster, n *testNode, ctx context.Context) {
		c.fill(ctx, "k", 64, testPieceBytes/8)
		c.start(2, nil)
		c.start(3, nil)
		defer c.gossip()()
		c.await("the data has three replicas", time.Minute, func() bool { return c.replicated(ctx, 3) })
		c.expectOnlyPieces(testPieceBytes)
		c.await("the pieces are merged", 10*time.Minute, func() bool { return len(c.ranges(ctx)) == 1 })
	})
}

// TestShortOutageCausesNoSnapshot writes more than a small range keeps in its log, and moves the lease, while a
// follower is down.
func TestShortOutageCausesNoSnapshot(t *testing.T) {
	tier.Integration(t)
	withLargeRange(t, smallPieces, func(t *testing.T, ctx context.Context, c *testCluster) {
		absent := c.follower()
		disk := c.stop(absent, false)
		c.fill(ctx, "m", 12, 1<<20)
		c.flush()
		c.work(ctx, "\x04k", 20*time.Second)
		c.transferLease(ctx, "\x04k", c.follower().id)
		c.work(ctx, "\x04k", 20*time.Second)
		absent = c.start(absent.id, disk)
		c.checkReplicas(ctx)
		if _, received := absent.server.store.SnapshotBytes(); received > 0 || len(c.ranges(ctx)) > 1 {
			t.Errorf("the follower needed snapshots of %d bytes", received)
		}
		c.await("the logs are truncated", time.Minute, func() bool {
			return c.running()[0].server.store.ActiveReplicas()+c.running()[1].server.store.ActiveReplicas() == 0
		})
	})
}

// TestSplitDuringOutageKeepsTheLog leaves the log of a large range with a small one.
func TestSplitDuringOutageKeepsTheLog(t *testing.T) {
	tier.Integration(t)
	withLargeRange(t, smallPieces, func(t *testing.T, ctx context.Context, c *testCluster) {
		absent, at := c.follower(), []byte("\x04k")
		disk := c.stop(absent, false)
		c.fill(ctx, "m", 12, 1<<20)
		c.sendAs(ctx, nil, kvpb.Request{Kind: kvpb.AdminSplit, Key: at, Admin: &kvpb.AdminArgs{SplitKey: at}})
		c.flush()
		c.work(ctx, "\x04a", 20*time.Second)
		absent = c.start(absent.id, disk)
		c.checkReplicas(ctx)
		if _, received := absent.server.store.SnapshotBytes(); received > 0 {
			t.Errorf("the follower needed snapshots of %d bytes", received)
		}
	})
}

// TestCatchUpOutlivesItsSender kills the leaseholder while a follower lacks pieces, whose elections then need its vote.
func TestCatchUpOutlivesItsSender(t *testing.T) {
	withOutrunFollower(t, func(t *testing.T, ctx context.Context, c *testCluster, absent *testNode, total int64) {
		var sender *testNode
		for _, n := range c.running() {
			raft, ok := n.server.store.ReplicaFor([]byte("\x04z"))
			if ok && slices.Equal(raft.Progress().Lagging, []kvpb.NodeID{absent.server.Node}) {
				sender = n
			}
		}
		if sender == nil {
			t.Fatal("no leader reports that the follower lacks the last piece")
		}
		c.stop(sender, true)
		c.await("the two remaining nodes agree", time.Minute, func() bool { return absent.dataBytes() >= total })
		c.fill(ctx, "m", 70, 1)
	})
}

func (c *testCluster) flush() {
	for _, n := range c.running() {
		if err := n.engines.State.Flush(); err != nil {
			c.t.Fatal(err)
		}
	}
}

const outrunPieceBytes = 768 << 10

// withOutrunFollower outruns the log of a follower, and runs a test when that has received half of the total bytes.
func withOutrunFollower(t *testing.T, test func(*testing.T, context.Context, *testCluster, *testNode, int64)) {
	configure := func(c *Config) { c.PieceBytes, c.MergeAfter, c.TinyLogs = outrunPieceBytes, time.Minute, true }
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		c, stop := routedCluster(t, ctx, configure)
		defer c.stopAll()
		defer stop()
		c.fill(ctx, "k", 1, 1)
		absent := c.follower()
		disk := c.stop(absent, false)
		c.fill(ctx, "m", 70, 64<<10)
		c.flush()
		c.work(ctx, "\x04k", 10*time.Second)
		total := c.running()[0].dataBytes()
		absent = c.start(absent.id, disk)
		for absent.dataBytes() < total/2 {
			time.Sleep(time.Millisecond)
		}
		test(t, ctx, c, absent, total)
	})
}

func TestInterruptedCatchUpResumes(t *testing.T) {
	tier.Integration(t)
	withOutrunFollower(t, func(t *testing.T, ctx context.Context, c *testCluster, absent *testNode, total int64) {
		absent = c.start(absent.id, c.stop(absent, true))
		kept := absent.dataBytes()
		if kept < total/3 || kept >= total {
			t.Errorf("the follower has %d of %d bytes after its crash", kept, total)
		}
		c.await("the follower has all data", time.Minute, func() bool { return absent.dataBytes() >= total })
		c.expectOnlyPieces(outrunPieceBytes)
		if _, received := absent.server.store.SnapshotBytes(); received > total-kept+outrunPieceBytes {
			t.Errorf("the follower lacked %d bytes, and has received %d", total-kept, received)
		}
		c.await("the pieces are merged", 20*time.Minute, func() bool { return len(c.ranges(ctx)) == 1 })
	})
}

// spreadOverSSTables writes count SSTables of more than 1 MiB each.
func (c *testCluster) spreadOverSSTables(ctx context.Context, count int) {
	value := make([]byte, 1200<<10)
	for i := range count {
		for j := range value {
			value[j] = byte(c.noise.Uint32())
		}
		if err := c.put(ctx, fmt.Sprintf("\x04p%d", i), string(value)); err != nil {
			c.t.Fatal(err)
		}
		time.Sleep(time.Second)
		c.flush()
	}
}

func TestConsistencyCheckCoversAllParts(t *testing.T) {
	tier.Integration(t)
	configure := func(c *Config) { c.PieceBytes, c.CheckInterval = testPieceBytes, -1 }
	withLargeRange(t, configure, func(t *testing.T, ctx context.Context, c *testCluster) {
		c.spreadOverSSTables(ctx, 6)
		victim := c.follower()
		s := c.nodes[c.leaseholder("\x04k")].server
		raft, _ := s.store.Replica(1)
		parts, err := s.parts(raft)
		if err != nil || len(parts) < 2 {
			t.Fatalf("%d parts, %v", len(parts), err)
		}
		end := keys.Min
		for _, part := range parts {
			if !bytes.Equal(part.Start, end) {
				t.Errorf("a part begins at %q instead of %q", part.Start, end)
			}
			end = part.End
		}
		for _, divergent := range []int64{0, 1} {
			if _, err := s.checkRange(ctx, 1); err != nil || s.divergent.Load() != divergent {
				t.Fatalf("the check has found %d divergent replicas, want %d: %v", s.divergent.Load(), divergent, err)
			}
			if err := victim.engines.State.Set(engine.AppendKey(nil, []byte("\x04z")), nil, pebble.NoSync); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestCollectionSkipsWhatIsUnchanged(t *testing.T) {
	configure := func(c *Config) { c.PieceBytes, c.GCTTL = testPieceBytes, 30*time.Second }
	withRoutedStore(t, configure, func(c *testCluster, n *testNode, ctx context.Context) {
		c.fill(ctx, "k", 64, testPieceBytes/8)
		raft, _ := n.server.store.Replica(1)
		r := n.server.acquire(raft)
		defer r.release()
		for _, prefix := range []string{"z", "a", "z"} {
			for range 3 {
				c.fill(ctx, prefix, 5, 10)
			}
			c.flush()
			c.await("the garbage is gone", 10*time.Minute, func() bool {
				c.get(ctx, "\x04k")
				return !hasGarbage(raft) && r.gc.swept.Load() != nil
			})
		}
		since := n.clock.Now()
		time.Sleep(time.Second)
		c.fill(ctx, "z", 1, 10)
		c.flush()
		span := r.bounds().Extent()
		span.Key = []byte("\x04k")
		until := n.clock.Now()
		time.Sleep(time.Second)
		c.fill(ctx, "k", 5, 10) // These versions are too recent, and in the memtable.
		for limit, want := range map[int]string{skipChunk: "\x04z0000", 0: "\x04k0000"} {
			key, err := mvcc.SkipUnchanged(n.engines.State, span, since, until, limit)
			if err != nil || string(key) != want {
				c.t.Errorf("with a limit of %d, a pass would begin at %q, want %q: %v", limit, key, want, err)
			}
		}
	})
}

func TestSaturatingScansDivideALargeRange(t *testing.T) {
	tier.Integration(t)
	var busy atomic.Int64
	configure := func(c *Config) {
		smallPieces(c)
		c.ProcessorTime = func() time.Duration { return time.Duration(busy.Load()) }
	}
	withLargeRange(t, configure, func(t *testing.T, ctx context.Context, c *testCluster) {
		n, all := c.running()[0], kvpb.Request{Kind: kvpb.Scan, Key: []byte("\x04k"), EndKey: []byte("\x04l")}
		var rows []kvpb.Request
		for i := range 2560 {
			key := fmt.Appendf(nil, "\x04k%04d/%02d", i/40, i%40)
			rows = append(rows, kvpb.Request{Kind: kvpb.Put, Key: key, Value: []byte("v")})
		}
		c.sendAs(ctx, nil, rows...)
		// scan runs scans that seem to keep some processors busy.
		scan := func(seconds, processors int) {
			for range seconds {
				b := &kvpb.BatchRequest{Requests: []kvpb.Request{all}}
				b.Txn = newTxn(n, 1, "\x04k")
				if _, err := n.router.Send(ctx, b); err != nil {
					t.Fatal(err)
				}
				busy.Add(int64(processors) * int64(time.Second))
				time.Sleep(time.Second)
			}
		}
		scan(70, 0)
		scan(40, runtime.GOMAXPROCS(0))
		if len(c.ranges(ctx)) > 1 {
			t.Fatal("light scans and a short burst have divided the range")
		}
		scan(40, runtime.GOMAXPROCS(0))
		scan(90, 0)
		holders := map[kvpb.StoreID]bool{}
		for _, raft := range n.server.store.Replicas() {
			holders[raft.Lease(n.clock.Now()).Holder.Store] = true
		}
		if len(holders) < 3 || len(c.ranges(ctx)) < 8 {
			t.Errorf("%d nodes serve the scans of %d ranges", len(holders), len(c.ranges(ctx)))
		}
		c.await("the pieces are merged", 20*time.Minute, func() bool { return len(c.ranges(ctx)) == 1 })
	})
}
