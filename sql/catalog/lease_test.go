package catalog_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"reflect"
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

// pollingPeer is a node that reports a schema change only through its lease.
type pollingPeer struct{ *catalog.Manager }

func (p pollingPeer) Remind() { p.PollNow() }

func (p pollingPeer) Announce(context.Context, kvpb.NodeID, *catalog.Announcement) *catalog.Acknowledgment {
	p.PollNow()
	return nil
}

// A node must be able to report a schema change although each of its attempts is overtaken by another change, and by a
// read of the leases.
func TestSchemaChangesDoNotStarveLeaseRenewal(t *testing.T) {
	store := onestore.Open(t)
	sender := &beforeLeaseWrites{Sender: store.Router}
	busy, slow := store.DB(t, 1), txn.NewDB(txn.Config{Sender: sender, Clock: store.Clock, Node: 2})
	t.Cleanup(slow.Close)
	if err := busy.Run(t.Context(), txn.Options{}, catalog.Initial{}.Bootstrap); err != nil {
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
	changer.SetPeers(pollingPeer{start(slow, 2)})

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

// announcedPeer is a node that never polls. It loses the descriptors of each second announcement.
type announcedPeer struct {
	*catalog.Manager
	received atomic.Int32
}

func (*announcedPeer) Remind() {}

func (p *announcedPeer) Announce(ctx context.Context, _ kvpb.NodeID, a *catalog.Announcement) *catalog.Acknowledgment {
	if p.received.Add(1)%2 == 0 {
		a = &catalog.Announcement{Since: a.Since, Epoch: a.Epoch, At: a.At}
	}
	return p.Acknowledge(ctx, a)
}

func TestAnnouncementsKeepTheCacheAsStored(t *testing.T) {
	store, ctx := onestore.Open(t), wait.Context(t)
	if err := store.DB(t, 1).Run(ctx, txn.Options{}, catalog.Initial{}.Bootstrap); err != nil {
		t.Fatal(err)
	}
	start := func(id kvpb.NodeID) *catalog.Manager {
		m := catalog.NewManager(catalog.Config{
			DB: store.DB(t, id), Node: id, LeaseDuration: time.Hour, PollInterval: time.Hour,
		})
		if err := m.Start(ctx); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(m.Close)
		return m
	}
	changer, peer := start(1), &announcedPeer{Manager: start(2)}
	changer.SetPeers(peer)
	var ids []catalog.ID
	for round := range 3 {
		for i := range 2 { // An announcement has several epochs.
			table := newTable(fmt.Sprint("t", round, i))
			err := changer.Run(ctx, "create", postgres, func(ctx context.Context, x *catalog.Transaction) error {
				return x.Create(ctx, table)
			})
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, table.ID)
		}
		for range 2 {
			if err := changer.WaitForVersion(ctx, ids[len(ids)-1], 1); err != nil {
				t.Fatal(err)
			}
		}
	}
	if n := peer.received.Load(); n != 3 {
		t.Errorf("three waits for new epochs have sent %d announcements", n)
	}
	reader := start(3)
	for _, id := range ids {
		if got, want := peer.Table(id), reader.Table(id); !reflect.DeepEqual(got, want) {
			t.Errorf("the cache has %+v instead of %+v", got, want)
		}
	}
}
