package transaction

import (
	"context"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/txn"
)

// AllowBackdating lets the transaction commit although the results of its queries have changed (see txn.Backdater).
// That would be correct for any transaction. It is tried only for those with DDL and those that write only temporary
// tables, because it asks all nodes, and would seldom succeed for the others.
func (tx *Transaction) AllowBackdating() { tx.KV.AllowBackdating(backdater{tx.Cluster, tx.Catalog}) }

// AllowBackdatingOfReport calls AllowBackdating if the transaction has written only temporary tables.
func (tx *Transaction) AllowBackdatingOfReport() {
	if tx.Scope.TemporarySchema != "" && !tx.Catalog.WritesSharedTables() {
		tx.AllowBackdating()
	}
}

// backdater implements txn.Backdater.
type backdater struct {
	cluster *Cluster
	catalog *catalog.Transaction
}

func (b backdater) MayReadNewest(key []byte, inView bool) bool {
	return b.cluster.Manager.MayReadNewest(key, inView)
}

func (b backdater) Confirm(ctx context.Context, w txn.Window, readNewest []uint32) ([]kvpb.Span, bool, error) {
	if ok, err := b.catalog.CompleteWindow(ctx, &w); !ok {
		return nil, false, err
	}
	unchanged := b.catalog.PrecededByWriters(readNewest)
	if len(w.Spans) == 0 {
		return unchanged, true, nil
	}
	// No gateway learns of the refreshes of a prepared transaction, so there must have been none.
	if prepared, err := b.cluster.preparedAt(ctx, w.From); err != nil || len(prepared) > 0 {
		return nil, false, err
	}
	unchanged = append(unchanged, kvpb.Span{Key: keys.PreparedPrefix, EndKey: keys.PrefixEnd(keys.PreparedPrefix)})
	var asking errgroup.Group
	var refused atomic.Bool
	for _, node := range b.cluster.members() {
		own := w
		own.Spans = slices.Clone(w.Spans) // The local node sorts them.
		asking.Go(func() error {
			a, err := b.cluster.askOrExclude(ctx, node, &peer.Request{Window: &own}, w.From)
			if err != nil || !a.Found {
				refused.Store(true)
			}
			return err
		})
	}
	err := asking.Wait()
	return unchanged, !refused.Load(), err
}
