package server

import (
	"context"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
)

// withRoutedStore is withOneStore with a router.
func withRoutedStore(t *testing.T, config func(*Config), test func(c *testCluster, n *testNode, ctx context.Context)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, config)
		c.routers = true
		n := c.start(1, nil)
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Hour)
		defer cancel()
		if err := n.server.Bootstrap(ctx); err != nil {
			t.Fatal(err)
		}
		test(c, n, ctx)
		c.checkReplicas(ctx)
		c.stopAll()
	})
}

// getAt reads a key as of a timestamp.
func (n *testNode) getAt(ctx context.Context, key string, at hlc.Timestamp) (string, error) {
	r, err := n.router.Send(ctx, &kvpb.BatchRequest{
		Header: kvpb.Header{Timestamp: at}, Requests: []kvpb.Request{{Kind: kvpb.Get, Key: []byte(key)}},
	})
	if err != nil {
		return "", err
	}
	return string(r.Responses[0].Value), nil
}

// work keeps a range active for the duration d.
func (c *testCluster) work(ctx context.Context, key string, d time.Duration) {
	c.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
		_ = c.get(ctx, key)
	}
}

func TestProtectedVersionsStay(t *testing.T) {
	withRoutedStore(t, func(c *Config) { c.GCTTL = 2 * time.Minute },
		func(c *testCluster, n *testNode, ctx context.Context) {
			write := func(from, to int) {
				for i := from; i < to; i++ {
					if err := c.put(ctx, "\x04hot", fmt.Sprint(i)); err != nil {
						c.t.Fatal(err)
					}
				}
			}
			write(0, 1500)
			at := n.clock.Now()
			span := []kvpb.Span{{Key: []byte("\x04a"), EndKey: []byte("\x04z")}}
			err := retention.Protect(ctx, n.router, span, at, "a test", time.Now().Add(time.Hour))
			if err != nil {
				c.t.Fatal(err)
			}
			write(1500, 3000)
			later := n.clock.Now()
			c.work(ctx, "\x04hot", 10*time.Minute)
			if got, err := n.getAt(ctx, "\x04hot", at); err != nil || got != "1499" {
				c.t.Fatalf("what is protected reads as %q, %v", got, err)
			}
			if got, err := n.getAt(ctx, "\x04hot", later); err != nil || got != "2999" {
				c.t.Fatalf("what came after it reads as %q, %v", got, err)
			}
			if err := retention.Release(ctx, n.router, "a test"); err != nil {
				c.t.Fatal(err)
			}
			c.work(ctx, "\x04hot", 10*time.Minute)
			_, err = n.getAt(ctx, "\x04hot", at)
			detail[*kvpb.BatchTimestampBeforeGCError](c.t, err)
			raft, _ := n.server.store.Replica(1)
			if versions := raft.Statistics().VersionCount; versions > 500 {
				c.t.Errorf("%d versions", versions)
			}
			// It is now too late to protect the timestamp.
			err = retention.Protect(ctx, n.router, span, at, "a test", time.Now().Add(time.Hour))
			detail[*kvpb.BatchTimestampBeforeGCError](c.t, err)
			if err := retention.Release(ctx, n.router, "a test"); err != nil {
				c.t.Fatal(err)
			}
			if p, err := retention.Load(ctx, n.router, n.clock, time.Hour); err != nil ||
				len(p.Protections) != 0 {
				c.t.Errorf("%v, %v", p, err)
			}
		})
}

// TestNoCollectionMissesAProtection checks that a collection whose policy predates a protection is refused, both after
// the range has verified the protection and after a lease change.
func TestNoCollectionMissesAProtection(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		for i := range 3 {
			if err := c.put(ctx, "\x04k", fmt.Sprint(i)); err != nil {
				c.t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		loaded := n.clock.Now()
		at := loaded.Add(-1500 * time.Millisecond) // between two writes
		time.Sleep(time.Second)
		collect := func(readAt hlc.Timestamp) error {
			_, err := n.server.Send(ctx,
				&kvpb.BatchRequest{Header: kvpb.Header{Timestamp: readAt}, Requests: []kvpb.Request{
					{Kind: kvpb.GarbageCollect, Key: []byte("\x04a"), EndKey: []byte("\x04z"), RefreshFrom: loaded}}})
			return err
		}
		if err := retention.Protect(
			ctx, n.router, []kvpb.Span{{Key: []byte("\x04a"), EndKey: []byte("\x04z")}}, at, "a test",
			time.Now().Add(time.Hour),
		); err != nil {
			c.t.Fatal(err)
		}
		detail[*kvpb.UnavailableError](c.t, collect(loaded))
		if got, err := n.getAt(ctx, "\x04k", at); err != nil || got != "1" {
			c.t.Errorf("%q, %v", got, err)
		}
		raft, _ := n.server.store.Replica(1)
		if n.server.acquire(raft).advanceGC(loaded, loaded, loaded.Next()) {
			c.t.Error("a policy from before the lease is taken")
		}
		// A newer policy is accepted, and is responsible for its own threshold.
		if err := collect(n.clock.Now()); err != nil {
			c.t.Error(err)
		}
	})
}

func TestTablesHaveTheirOwnTTL(t *testing.T) {
	withRoutedStore(t, func(c *Config) { c.GCTTL = 5 * time.Minute },
		func(c *testCluster, n *testNode, ctx context.Context) {
			long, short := keys.Table(100), keys.Table(101)
			for _, key := range [][]byte{long, short, keys.Table(102)} {
				if _, err := c.Send(ctx, &kvpb.BatchRequest{
					Requests: []kvpb.Request{{Kind: kvpb.AdminSplit, Key: key, Admin: &kvpb.AdminArgs{SplitKey: key}}},
				}); err != nil {
					c.t.Fatal(err)
				}
			}
			for table, ttl := range map[uint32]time.Duration{100: time.Hour, 101: time.Minute} {
				if err := c.put(
					ctx, string(keys.Retention(table)), string(binary.AppendUvarint(nil, uint64(ttl/time.Second))),
				); err != nil {
					c.t.Fatal(err)
				}
			}
			key := func(table []byte) string { return string(append(table[:len(table):len(table)], 1)) }
			for i := range 1200 {
				for _, table := range [][]byte{long, short} {
					if err := c.put(ctx, key(table), fmt.Sprint(i)); err != nil {
						c.t.Fatal(err)
					}
				}
			}
			at := n.clock.Now()
			time.Sleep(time.Second)
			for _, table := range [][]byte{long, short} {
				if err := c.put(ctx, key(table), "new"); err != nil {
					c.t.Fatal(err)
				}
			}
			for range 240 {
				_, _ = c.get(ctx, key(long)), c.get(ctx, key(short))
				time.Sleep(time.Second)
			}
			if got, err := n.getAt(ctx, key(long), at); err != nil || got != "1199" {
				c.t.Errorf("the table with the longer TTL reads as %q, %v", got, err)
			}
			_, err := n.getAt(ctx, key(short), at)
			detail[*kvpb.BatchTimestampBeforeGCError](c.t, err)
		})
}

// TestShortTTLInASharedRange checks that a table's garbage is collected after its own TTL, although the table shares
// its range with data that has a longer one, and that the ranges are not merged again.
func TestShortTTLInASharedRange(t *testing.T) {
	withRoutedStore(t, func(c *Config) { c.GCTTL, c.MergeAfter = time.Hour, time.Minute },
		func(c *testCluster, n *testNode, ctx context.Context) {
			put := func(key []byte, value string) {
				if err := c.put(ctx, string(key), value); err != nil {
					c.t.Fatal(err)
				}
			}
			long, busy, quiet := append(keys.Table(100), 1), append(keys.Table(101), 1), append(keys.Table(102), 1)
			for _, table := range []uint32{101, 102} {
				put(keys.Retention(table), string(binary.AppendUvarint(nil, 60)))
			}
			put(long, "old")
			put(quiet, "old")
			at := n.clock.Now()
			put(long, "new")
			for i := range 3000 {
				put(busy, fmt.Sprint(i))
			}
			time.Sleep(30 * time.Minute)
			raft, _ := n.server.store.ReplicaFor(busy)
			if d, versions := raft.Descriptor(), raft.Statistics().VersionCount; versions != 1 || d.Contains(quiet) {
				c.t.Errorf("the range from %x to %x has %d versions", d.Start, d.End, versions)
			}
			if got, err := n.getAt(ctx, string(long), at); err != nil || got != "old" {
				c.t.Errorf("the table with the longer TTL reads as %q, %v", got, err)
			}
		})
}

// TestIdleRangesAreCleaned checks garbage collection of a range without recent requests.
func TestIdleRangesAreCleaned(t *testing.T) {
	withRoutedStore(t, func(c *Config) { c.GCTTL = 5 * time.Minute },
		func(c *testCluster, n *testNode, ctx context.Context) {
			for i := range 3000 {
				if err := c.put(ctx, "\x04hot", fmt.Sprint(i)); err != nil {
					c.t.Fatal(err)
				}
			}
			raft, _ := n.server.store.Replica(1)
			time.Sleep(time.Hour)
			if versions := raft.Statistics().VersionCount; versions > 100 {
				c.t.Errorf("%d versions", versions)
			}
		})
}

func TestPurgeWaitsForTheTTL(t *testing.T) {
	withRoutedStore(t, func(c *Config) { c.GCTTL = 2 * time.Minute },
		func(c *testCluster, n *testNode, ctx context.Context) {
			for _, key := range []string{"a", "b1", "b1", "b2", "b3", "b4", "b5", "c"} {
				if err := c.put(ctx, "\x04"+key, strings.Repeat("v", purgeBytes/2)); err != nil {
					c.t.Fatal(err)
				}
			}
			if err := splitAt(ctx, n, []byte("\x04b5")); err != nil {
				c.t.Fatal(err)
			}
			before, dropped := n.clock.Now(), n.clock.Now()
			span := kvpb.Span{Key: []byte("\x04b"), EndKey: []byte("\x04c")}
			purge := func() (wait time.Duration) {
				a := must[*kvpb.BatchResponse](c.t)(n.router.Send(ctx, &kvpb.BatchRequest{
					Requests: []kvpb.Request{{Kind: kvpb.Purge, Key: span.Key, Value: span.EndKey,
						RefreshFrom: dropped}}})).Responses[0]
				span.Key = a.Value
				return time.Duration(a.Int)
			}
			if wait := purge(); wait < time.Minute {
				c.t.Fatalf("right after the drop the purge waits %s", wait)
			}
			expires := time.Now().Add(time.Hour)
			if err := retention.Protect(ctx, n.router, []kvpb.Span{span}, before, "a test", expires); err != nil {
				c.t.Fatal(err)
			}
			time.Sleep(3 * time.Minute)
			if purge() == 0 || must[string](c.t)(n.getAt(ctx, "\x04b1", before)) == "" {
				c.t.Fatal("what is protected was purged")
			}
			if err := retention.Release(ctx, n.router, "a test"); err != nil {
				c.t.Fatal(err)
			}
			for string(span.Key) != string(span.EndKey) {
				time.Sleep(purge())
			}
			for key, stays := range map[string]bool{"a": true, "b1": false, "b4": false, "b5": false, "c": true} {
				if there := must[string](c.t)(n.getAt(ctx, "\x04"+key, n.clock.Now())) != ""; there != stays {
					c.t.Errorf("%s is there: %v", key, there)
				}
			}
			_, err := n.getAt(ctx, "\x04b5", before)
			detail[*kvpb.BatchTimestampBeforeGCError](c.t, err)
		})
}

func TestProtectionInASharedRange(t *testing.T) {
	configure := func(c *Config) { c.GCTTL, c.MergeAfter = time.Minute, time.Minute }
	withRoutedStore(t, configure, func(c *testCluster, n *testNode, ctx context.Context) {
		put := func(key []byte, value string) {
			c.sendAs(ctx, nil, kvpb.Request{Kind: kvpb.Put, Key: key, Value: []byte(value)})
		}
		protected, busy := append(keys.Table(100), 1), append(keys.Table(101), 1)
		put(protected, "old")
		at := n.clock.Now()
		spans := []kvpb.Span{
			{Key: keys.Table(100), EndKey: keys.Table(101)}, {Key: keys.Group(5), EndKey: keys.Group(6)},
		}
		if err := retention.Protect(ctx, n.router, spans, at, "a test", time.Now().Add(time.Hour)); err != nil {
			c.t.Fatal(err)
		}
		put(protected, "new")
		for i := range 1500 {
			put(busy, fmt.Sprint(i))
		}
		c.await("the other table is collected", 20*time.Minute, func() bool {
			raft, _ := n.server.store.ReplicaFor(busy)
			return raft.Statistics().VersionCount == 1
		})
		if got, err := n.getAt(ctx, string(protected), at); err != nil || got != "old" {
			c.t.Errorf("the protected table reads as %q, %v", got, err)
		}
		c.sendAs(ctx, nil, retention.ReleaseRequest("a test"))
		c.await("the ranges are merged", 30*time.Minute, func() bool { return len(c.ranges(ctx)) == 1 })
	})
}
