package txn_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/onestore"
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

// firstReleaseLost fails the first batch that releases locks.
type firstReleaseLost struct {
	kv.Sender
	lost atomic.Bool
}

func (s *firstReleaseLost) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if b.Requests[0].Kind == kvpb.ResolveIntent && !s.lost.Swap(true) {
		return nil, &kvpb.Error{Detail: &kvpb.UnavailableError{}, Index: -1}
	}
	return s.Sender.Send(ctx, b)
}

func TestAFailedUnlockIsRepeated(t *testing.T) {
	ctx, store := t.Context(), onestore.Open(t)
	db := txn.NewDB(txn.Config{Sender: &firstReleaseLost{Sender: store.Router}, Clock: store.Clock, Node: 1})
	defer db.Close()
	holder, waiter := db.NewSessionLocks(nil), db.NewSessionLocks(nil)
	defer holder.Close(ctx)
	defer waiter.Close(ctx)
	// The second lock keeps the holder's transaction from ending, which would release the first too.
	released, kept := keys.Advisory(1, 1, 7), keys.Advisory(1, 1, 8)
	must(t, holder.Acquire(ctx, released, txn.SessionLockOptions{}))
	must(t, holder.Acquire(ctx, kept, txn.SessionLockOptions{}))
	holder.Release(ctx, released, false)
	must(t, waiter.Acquire(ctx, released, txn.SessionLockOptions{Timeout: time.Minute}))
}
