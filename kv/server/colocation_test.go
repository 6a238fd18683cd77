package server

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/test/harness/tier"
)

const testIndexes = 3

func tenantKey(index, tenant, row int) string {
	key := keys.EncodeVarintAscending(keys.ColocatedIndex(5, 100, uint32(index)), int64(tenant))
	return string(keys.EncodeVarintAscending(key, int64(row)))
}

func indexSpan(index int) kvpb.Span {
	start, end := keys.ColocatedSpan(keys.ColocatedIndex(5, 100, uint32(index)))
	return kvpb.Span{Key: start, EndKey: end}
}

// fillTenant writes some rows of a tenant into each index.
func (c *testCluster) fillTenant(ctx context.Context, tenant, rows, valueBytes int) {
	c.t.Helper()
	for i := range testIndexes * rows {
		if err := c.put(ctx, tenantKey(1+i/rows, tenant, i%rows), strings.Repeat("x", valueBytes)); err != nil {
			c.t.Fatal(err)
		}
	}
}

func TestRangesSplitBetweenTenants(t *testing.T) {
	const tenants, huge = 30, 17
	configure := func(c *Config) { c.MaxRangeBytes = testPieceBytes }
	withRoutedStore(t, configure, func(c *testCluster, n *testNode, ctx context.Context) {
		c.fill(ctx, "k", 4, 1000)
		for tenant := range tenants {
			c.fillTenant(ctx, tenant, 5, 1500)
		}
		c.fillTenant(ctx, huge, 60, 1500)
		c.await("all ranges are small", 10*time.Minute, func() bool {
			return !slices.ContainsFunc(n.server.store.Replicas(), n.server.isLarge)
		})
		c.checkReplicas(ctx)
		for _, d := range c.ranges(ctx) {
			tenant := keys.TenantOf(d.Start)
			if !bytes.Equal(d.Start, tenant) && !bytes.Equal(tenant, keys.TenantOf([]byte(tenantKey(1, huge, 0)))) {
				c.t.Errorf("range %d begins within a small tenant, at %x", d.Range, d.Start)
			}
		}
		for _, kind := range []kvpb.Kind{kvpb.Scan, kvpb.ReverseScan} {
			scan := kvpb.Request{Kind: kind, Key: indexSpan(2).Key, EndKey: indexSpan(2).EndKey}
			response, err := n.server.Router.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{scan}})
			rows := must[*kvpb.BatchResponse](c.t)(response, err).Responses[0].Rows
			if kind == kvpb.ReverseScan {
				slices.Reverse(rows)
			}
			inOrder := slices.IsSortedFunc(rows, func(a, b kvpb.KeyValue) int { return bytes.Compare(a.Key, b.Key) })
			if len(rows) != 5*(tenants-1)+60 || !inOrder {
				c.t.Errorf("a scan of kind %d has %d rows; in order: %v", kind, len(rows), inOrder)
			}
		}
		everything := kvpb.Request{Kind: kvpb.Scan, Key: keys.TableMin, EndKey: keys.TableMax}
		_, err := n.server.Router.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{everything}})
		if !errors.As(err, new(*kvpb.RequestError)) {
			c.t.Errorf("a scan across the indexes of a divided group: %v", err)
		}
	})
}

// TestSnapshotReplacesOnlyItsTenants has a follower miss the purge of one index and the first rows of another.
func TestSnapshotReplacesOnlyItsTenants(t *testing.T) {
	tier.Integration(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		c, stop := routedCluster(t, ctx, nil)
		defer c.stopAll()
		defer stop()
		for tenant := range 3 {
			c.split(ctx, tenantKey(1, tenant, 0))
			c.fillTenant(ctx, tenant, 3, 100)
		}
		c.checkReplicas(ctx)
		absent := c.follower()
		disk := c.stop(absent, false)
		for rest := indexSpan(2); !bytes.Equal(rest.Key, rest.EndKey); {
			purge := kvpb.Request{Kind: kvpb.Purge, Key: rest.Key, Value: rest.EndKey}
			response, err := c.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{purge}})
			rest.Key = must[*kvpb.BatchResponse](t)(response, err).Responses[0].Value
		}
		for row := range 40 {
			if err := c.put(ctx, tenantKey(9, 1, row), strings.Repeat("x", 1<<20)); err != nil {
				t.Fatal(err)
			}
		}
		c.flush()
		c.work(ctx, tenantKey(1, 1, 0), time.Minute)
		absent = c.start(absent.id, disk)
		c.checkReplicas(ctx)
		if _, received := absent.server.store.SnapshotBytes(); received == 0 {
			t.Error("the follower needed no snapshot")
		}
	})
}

func TestProtectionOfAnIndexReachesAllItsRanges(t *testing.T) {
	configure := func(c *Config) { c.GCTTL = 30 * time.Second }
	withRoutedStore(t, configure, func(c *testCluster, n *testNode, ctx context.Context) {
		c.split(ctx, tenantKey(1, 1, 0))
		c.split(ctx, tenantKey(1, 2, 0))
		c.fillTenant(ctx, 1, 2, 1)
		past := n.clock.Now()
		protect := func() error {
			spans := []kvpb.Span{indexSpan(2)}
			return retention.Protect(ctx, n.server.Router, spans, past, "test", time.Now().Add(3*time.Minute))
		}
		if err := protect(); err != nil {
			c.t.Fatal(err)
		}
		c.fillTenant(ctx, 1, 2, 2)
		raft, _ := n.server.store.ReplicaFor([]byte(tenantKey(3, 1, 0)))
		c.await("the garbage is gone", 8*time.Minute, func() bool {
			c.get(ctx, tenantKey(3, 1, 0))
			return !hasGarbage(raft)
		})
		if kept := time.Since(past.Time()); kept < 3*time.Minute {
			c.t.Errorf("protected versions were collected after %s", kept)
		}
		if err := protect(); !errors.As(err, new(*kvpb.BatchTimestampBeforeGCError)) {
			c.t.Errorf("protecting collected versions: %v", err)
		}
	})
}

// TestLoadSplitsBetweenTenants samples requests that are spread evenly over indexes and rows.
func TestLoadSplitsBetweenTenants(t *testing.T) {
	for tenants, want := range map[int][]byte{1: nil, 2: keys.TenantOf([]byte(tenantKey(1, 1, 0)))} {
		sample := newSplitSample(1)
		for i := range 5000 {
			sample.add(kvpb.Span{Key: []byte(tenantKey(1+i%testIndexes, i%tenants, i%97))})
		}
		if got := sample.key(&kvpb.RangeDescriptor{Start: keys.Min, End: keys.Max}); !bytes.Equal(got, want) {
			t.Errorf("%d tenants are split at %x instead of %x", tenants, got, want)
		}
	}
}
