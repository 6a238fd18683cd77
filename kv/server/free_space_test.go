package server

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
)

// TestPurgeObeysTheTablesTTL drops a table that shares its range with one that has a longer TTL.
func TestPurgeObeysTheTablesTTL(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		dropped, kept := string(keys.Index(100, 1)), string(keys.Index(101, 1))
		err := errors.Join(c.put(ctx, dropped, "1"), c.put(ctx, kept, "1"),
			c.put(ctx, string(keys.Retention(100)), string(binary.AppendUvarint(nil, 60))))
		if err != nil {
			c.t.Fatal(err)
		}
		before := n.clock.Now()
		purge := kvpb.Request{
			Kind: kvpb.Purge, Key: keys.Table(100), Value: keys.Table(101), RefreshFrom: n.clock.Now(),
		}
		c.await("the table is purged", 90*time.Second, func() bool {
			b := &kvpb.BatchRequest{Requests: []kvpb.Request{purge}}
			return must[*kvpb.BatchResponse](c.t)(n.router.Send(ctx, b)).Responses[0].Int == 0
		})
		if c.get(ctx, dropped) != "" || must[string](c.t)(n.getAt(ctx, kept, before)) != "1" {
			c.t.Error("the dropped table is still there, or its neighbor has lost its history")
		}
		c.await("a merge is refused", time.Second, func() bool {
			raft, _ := n.server.store.ReplicaFor([]byte(dropped))
			r := n.server.acquire(raft)
			defer r.release()
			return errors.Is(n.server.merge(ctx, r), errHistoryNeeded)
		})
	})
}

func TestFreeingSpaceKeepsProtectedAndSystemHistory(t *testing.T) {
	withRoutedStore(t, nil, func(c *testCluster, n *testNode, ctx context.Context) {
		const system = "\x03test"
		row, value := string(keys.Index(100, 1)), make([]byte, 1<<20)
		rand.Read(value)
		err := errors.Join(c.put(ctx, row, string(value)), c.put(ctx, system, "old"))
		before, spans := n.clock.Now(), []kvpb.Span{{Key: keys.Table(100), EndKey: keys.Table(101)}}
		err = errors.Join(err, c.put(ctx, row, "new"), c.put(ctx, system, "new"),
			retention.Protect(ctx, n.router, spans, before, "a test", time.Now().Add(time.Hour)))
		if err != nil {
			c.t.Fatal(err)
		}
		free := func() (protections, sizeBytes int) {
			collected := must[Collection](c.t)(n.server.CollectBefore(ctx, n.clock.Now()))
			if missed := must[int](c.t)(n.server.Compact(ctx, collected.Applied)); missed != 0 {
				c.t.Errorf("%d replicas were missed", missed)
			}
			return len(collected.Protected), int(n.engines.State.Metrics().Table.Local.LiveSize)
		}
		if protections, size := free(); protections != 1 || size < len(value) {
			c.t.Errorf("%d protections keep %d bytes", protections, size)
		}
		if err := retention.Release(ctx, n.router, "a test"); err != nil {
			c.t.Fatal(err)
		}
		if protections, size := free(); protections != 0 || size > len(value)/10 {
			c.t.Errorf("after the release, %d protections keep %d bytes", protections, size)
		}
		if c.get(ctx, row) != "new" || must[string](c.t)(n.getAt(ctx, system, before)) != "old" {
			c.t.Error("the row or the system's history is lost")
		}
	})
}
