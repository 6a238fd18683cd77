package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// blockedSender counts its batches, and answers none before its context ends.
type blockedSender struct{ arrived atomic.Int64 }

func (s *blockedSender) Send(ctx context.Context, _ *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	s.arrived.Add(1)
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestOnlyRemoteReadsWithoutLocksWait(t *testing.T) {
	row, holder := keys.Index(100, 1), &kvpb.Transaction{TxnMeta: kvpb.TxnMeta{Key: []byte("anchor")}}
	lock := kvpb.Request{Kind: kvpb.Get, Key: row, Lock: kvpb.LockUpdate}
	for name, c := range map[string]struct {
		header  kvpb.Header
		request kvpb.Request
		waits   bool
	}{
		"a scan":          {request: kvpb.Request{Kind: kvpb.Scan, Key: row}, waits: true},
		"a lookup":        {request: kvpb.Request{Kind: kvpb.Get, Key: row}, waits: true},
		"the first lock":  {header: kvpb.Header{Txn: holder, Opens: true}, request: lock, waits: true},
		"a later lock":    {header: kvpb.Header{Txn: holder}, request: lock},
		"a holder's scan": {header: kvpb.Header{Txn: holder}, request: kvpb.Request{Kind: kvpb.Scan, Key: row}},
		"a system read":   {request: kvpb.Request{Kind: kvpb.Get, Key: keys.ClusterID}},
		"a commit":        {header: kvpb.Header{Opens: true}, request: kvpb.Request{Kind: kvpb.EndTxn, Key: row}},
		"a heartbeat":     {request: kvpb.Request{Kind: kvpb.HeartbeatTxn, Key: row}},
		"a push":          {request: kvpb.Request{Kind: kvpb.PushTxn, Key: row}},
		"a resolution":    {request: kvpb.Request{Kind: kvpb.ResolveIntent, Key: row}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var next blockedSender
			r := NewRemote(&next)
			ctx, cancel := context.WithCancel(t.Context())
			var senders sync.WaitGroup
			count := r.scans.Statistics().Limit + 1
			for range count {
				senders.Go(func() {
					_, _ = r.Send(ctx, &kvpb.BatchRequest{Header: c.header, Requests: []kvpb.Request{c.request}})
				})
			}
			synctest.Wait()
			if waits := int(next.arrived.Load()) < count; waits != c.waits {
				t.Errorf("%s waits: %t", name, waits)
			}
			cancel()
			senders.Wait()
		})
	}
}
