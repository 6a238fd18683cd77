package catalog_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/txn"
)

// beforeLeaseWrites is a sender that calls a function, once one is set, before each write of a catalog lease.
type beforeLeaseWrites struct {
	kv.Sender
	call atomic.Pointer[func(context.Context)]
}

func (s *beforeLeaseWrites) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if call := s.call.Load(); call != nil && b.Requests[0].Kind == kvpb.Put &&
		bytes.HasPrefix(b.Requests[0].Key, keys.LeasePrefix) {
		(*call)(ctx)
	}
	return s.Sender.Send(ctx, b)
}

// A node must be able to report a schema change although each of its attempts is overtaken by another change, and by a
// read of the leases.
func TestSchemaChangesDoNotStarveLeaseRenewal(t *testing.T) {
	store := onestore.Open(t)
	sender := &beforeLeaseWrites{Sender: store.Router}
	busy, slow := store.DB(t, 1), txn.NewDB(txn.Config{Sender: sender, Clock: store.Clock, Node: 2})
	t.Cleanup(slow.Close)
	if err := busy.Run(t.Context(), txn.Options{}, catalog.Bootstrap); err != nil {
		t.Fatal(err)
	}
	start := func(db *txn.DB, id kvpb.NodeID) *catalog.Manager {
		m := catalog.NewManager(catalog.Config{
			DB: db, Node: id, Logger: slog.New(slog.DiscardHandler), LeaseDuration: time.Hour,
		})
		if err := m.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(m.Close)
		return m
	}
	changer := start(busy, 1)
	changer.OnWaiting(start(slow, 2).PollNow)

	var tables atomic.Int32
	overtake := func(ctx context.Context) {
		// Both fail only when the test ends.
		_ = changer.Run(ctx, "create", postgres, func(ctx context.Context, x *catalog.Transaction) error {
			return x.Create(ctx, newTable(fmt.Sprint("t", tables.Add(1))))
		})
		_, _ = store.Router.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{
			{Kind: kvpb.Scan, Key: keys.LeasePrefix, EndKey: keys.PrefixEnd(keys.LeasePrefix)},
		}})
	}
	sender.call.Store(&overtake)
	defer sender.call.Store(nil)
	overtake(t.Context())

	ctx := wait.Context(t)
	if err := changer.WaitForVersion(ctx, catalog.FirstUserID, 1); err != nil {
		t.Fatalf("the other node has not renewed its lease after %d schema changes: %v", tables.Load(), err)
	}
}
