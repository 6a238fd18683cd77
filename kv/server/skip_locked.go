package server

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/kvpb"
)

// The locks of a transaction whose gateway has died last until a request pushes it. A SKIP LOCKED read never waits, so
// a job queue would skip such rows for ever. It therefore asks whether the old transactions that it has skipped are
// still alive, and then reads again.

const (
	// touchInterval is how often a store asks about one transaction, and how long a batch waits for the answers.
	touchInterval = time.Second
	// maxTouches limits the concurrent questions of one batch.
	maxTouches = 16
)

var errSkippedSuspects = errors.New("the holder of a skipped lock may be abandoned")

// touchedTransactions holds the transactions that a store has asked about in the current interval. It is safe for
// concurrent use.
type touchedTransactions struct {
	mu    sync.Mutex
	since time.Time           // guarded by mu
	ids   map[kvpb.TxnID]bool // guarded by mu
}

// add reports whether the transaction is new.
func (t *touchedTransactions) add(id kvpb.TxnID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.since) >= touchInterval {
		t.since, t.ids = time.Now(), map[kvpb.TxnID]bool{}
	}
	known := t.ids[id]
	t.ids[id] = true
	return !known
}

// suspectSkipped returns errSkippedSuspects if the batch should call touchSuspects, which it does at most once.
func (x *execution) suspectSkipped() (err error) {
	if x.suspects != nil {
		return nil
	}
	for id, holder := range x.guard.Skipped() {
		if x.server.touched.add(id) {
			x.suspects, err = append(x.suspects, holder), errSkippedSuspects
		}
	}
	return err
}

// touchSuspects aborts those of the suspects that are abandoned. One without an answer counts as alive.
func (x *execution) touchSuspects(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, touchInterval)
	defer cancel()
	var touches errgroup.Group
	touches.SetLimit(maxTouches)
	for _, suspect := range x.suspects {
		touches.Go(func() error {
			ended, err := x.server.push(ctx, kvpb.PushTxn, &kvpb.PushArgs{Pushee: suspect, Type: kvpb.PushTouch})
			if err == nil {
				x.replica.locks.TransactionUpdated(ended)
			}
			return err
		})
	}
	_ = touches.Wait()
}
