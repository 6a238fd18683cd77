package catalog_test

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/test/harness/onestore"
	"github.com/cairndb/cairn/txn"
)

// requestCounter counts the requests that pass through it.
type requestCounter struct {
	kv.Sender
	requests atomic.Int64
}

func (c *requestCounter) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	c.requests.Add(int64(len(b.Requests)))
	return c.Sender.Send(ctx, b)
}

// A transaction sends no more requests to change a table after many others than after a few.
func TestChangesDoNotValidateEarlierOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tables = 20
		store, logger := onestore.Open(t), slog.New(slog.DiscardHandler)
		n := &node{t: t, db: store.DB(t, 1)}
		if err := n.db.Run(t.Context(), txn.Options{}, catalog.Initial{}.Bootstrap); err != nil {
			t.Fatal(err)
		}
		n.manager = catalog.NewManager(catalog.Config{DB: n.db, Node: 1, Logger: logger, LeaseDuration: time.Hour})
		if err := n.manager.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer n.manager.Close()
		for i := range tables {
			n.create(fmt.Sprint("t", i))
		}
		counter := &requestCounter{Sender: store.Router}
		n.db = txn.NewDB(txn.Config{Sender: counter, Clock: store.Clock, Node: 1, Logger: logger})
		defer n.db.Close()
		var sent [tables]int64
		n.run(func(x *catalog.Transaction) {
			for i := range tables {
				d := n.lockedClone(x, fmt.Sprint("t", i))
				if err := x.Rename(t.Context(), d, fmt.Sprint("u", i), 0); err != nil {
					t.Fatal(err)
				}
				sent[i] = counter.requests.Swap(0)
			}
		})
		if sent[tables-1] > sent[1]+tables/2 {
			t.Errorf("the requests for each table grow: %v", sent)
		}
	})
}
