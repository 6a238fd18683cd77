package txn_test

import (
	"context"
	"errors"
	"testing"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/onestore"
	"github.com/cairndb/cairn/txn"
)

// releaseRecorder passes the batches that release locks to a channel as well.
type releaseRecorder struct {
	kv.Sender
	releases chan *kvpb.BatchRequest
}

func (r releaseRecorder) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if b.Requests[0].Kind == kvpb.ResolveIntent {
		own := *b
		r.releases <- &own
	}
	return r.Sender.Send(ctx, b)
}

func TestALateReleaseSparesANewLock(t *testing.T) {
	ctx, store := t.Context(), onestore.Open(t)
	recorder := releaseRecorder{store.Router, make(chan *kvpb.BatchRequest, 16)}
	db := txn.NewDB(txn.Config{Sender: recorder, Clock: store.Clock, Node: 1})
	defer db.Close()
	check := func(kind string, lock func(client int) error, release func()) {
		must(t, lock(0))
		release()
		must(t, lock(0))
		_, err := store.Router.Send(ctx, <-recorder.releases)
		must(t, err)
		if err := lock(1); !errors.As(err, new(*kvpb.LockNotAvailableError)) {
			t.Errorf("a second request for the %s lock returns %v", kind, err)
		}
	}
	name, sessions := keys.Advisory(1, 1, 7), []*txn.SessionLocks{db.NewSessionLocks(nil), db.NewSessionLocks(nil)}
	check("session", func(client int) error {
		return sessions[client].Acquire(ctx, name, txn.SessionLockOptions{Wait: kvpb.WaitError})
	}, func() { sessions[0].Release(ctx, name, false) })

	table, txns := keys.TableLock(100, 0), []*txn.Txn{db.Begin(txn.Options{}), db.Begin(txn.Options{})}
	check("name", func(client int) error {
		return txns[client].LockNames(ctx, []txn.NameLock{{Key: table, Strength: kvpb.LockUpdate}},
			txn.NameOptions{Wait: kvpb.WaitError})
	}, func() { txns[0].DowngradeNames(ctx, []txn.NameLock{{Key: table}}) })
	for _, s := range sessions {
		s.Close(ctx)
	}
}
