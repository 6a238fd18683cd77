package txn

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// A buffer that is full becomes a flight: its writes are laid down as intents in
// the background, while the transaction goes on with an empty buffer.
//
//	buffer ──full──→ flight ─→ ranges: intents
//	                  └ requests that touch its keys wait for it; so does the commit
//
// There are at most maxFlights of them, so that a transaction keeps a bounded
// number of its writes in memory. Whatever one fails with ends the transaction:
// the next who asks is told, and only Restart and Rollback are left.

const (
	maxFlights = 2
	// maxFlightBatch bounds the bytes of one batch of a flight, but for a single
	// write that is larger, and maxFlightWrites its writes: each costs the range
	// some hundred bytes for as long as the batch is under way.
	maxFlightBatch  = 1 << 20
	maxFlightWrites = 2048
)

// flight is writes on their way. Its buffer is not changed any more.
type flight struct {
	buffer writeBuffer
	cancel context.CancelFunc
	done   chan struct{}
}

// launch lays the buffer down in the background. Each key's versions go with it
// as far as a savepoint or a read may still want them. It waits while there are
// too many flights, or where one has the same keys: a key's writes must arrive
// in order.
func (t *Txn) launch(ctx context.Context) error {
	if err := t.land(ctx, func(flights []*flight) bool {
		return len(flights) >= maxFlights ||
			slices.ContainsFunc(flights, func(f *flight) bool { return f.buffer.shares(&t.buffer) })
	}); err != nil {
		return err
	}
	t.mu.Lock()
	if t.buffer.empty() {
		t.mu.Unlock()
		return nil
	}
	first, _ := t.buffer.keys.Min()
	t.layLocked(first.key)
	t.locks.addBuffer(&t.buffer)
	checks := t.held.checks()
	t.held.forget(&t.buffer)
	f := &flight{buffer: t.buffer, done: make(chan struct{})}
	t.buffer.reset()
	// What the statement's end does to its context is not the writes' business.
	var flying context.Context
	flying, f.cancel = context.WithCancel(context.WithoutCancel(ctx))
	t.flights = append(t.flights, f)
	id, epoch := t.txn.ID, t.txn.Epoch
	t.mu.Unlock()
	stop := context.AfterFunc(t.db.resolver.ctx, f.cancel)
	t.db.flights.Go(func() {
		defer close(f.done)
		defer f.cancel()
		defer stop()
		if err := t.fly(flying, &f.buffer, checks); err != nil {
			t.crash(id, epoch, err)
		}
	})
	return nil
}

// fly sends the buffer's writes, in batches of a bounded size.
func (t *Txn) fly(ctx context.Context, b *writeBuffer, checks lockChecks) error {
	requests, next := b.part(nil)
	for {
		checks.stamp(requests)
		if _, _, err := t.exchange(ctx, &kvpb.BatchRequest{Requests: requests}, maxRefreshes); err != nil {
			return unambiguous(err)
		}
		if next == nil {
			return nil
		}
		requests, next = b.part(next)
	}
}

// crash ends the transaction's attempt for a flight's sake, unless it has ended
// by itself.
func (t *Txn) crash(id kvpb.TxnID, epoch int32, err error) {
	t.mu.Lock()
	over := t.ended || t.failed != nil || t.txn.ID != id || t.txn.Epoch != epoch
	t.mu.Unlock()
	if over {
		return
	}
	err = t.fail(err)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failed == nil && !t.ended {
		t.failed = err
	}
	if t.victim { // the lost writes may be older than any savepoint
		t.victim = false
		t.abandon()
		t.mu.Lock()
	}
}

// land waits until the flights are no longer as stated, the oldest first. It
// returns why the transaction has failed, if it has.
func (t *Txn) land(ctx context.Context, while func([]*flight) bool) error {
	for {
		t.mu.Lock()
		t.flights = slices.DeleteFunc(t.flights, func(f *flight) bool {
			select {
			case <-f.done:
				return true
			default:
				return false
			}
		})
		if t.failed != nil {
			defer t.mu.Unlock()
			return t.failed
		}
		if len(t.flights) == 0 || !while(t.flights) {
			t.mu.Unlock()
			return nil
		}
		oldest := t.flights[0]
		t.mu.Unlock()
		select {
		case <-oldest.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// landAll waits for all flights.
func (t *Txn) landAll(ctx context.Context) error {
	return t.land(ctx, func([]*flight) bool { return true })
}

// landTouched waits for the flights that have writes in what the requests work
// on: the ranges must have them before the requests come.
func (t *Txn) landTouched(ctx context.Context, requests []kvpb.Request) error {
	return t.land(ctx, func(flights []*flight) bool {
		for _, f := range flights {
			for i := range requests {
				q := &requests[i]
				if len(q.EndKey) > 0 && f.buffer.touches(kvpb.Span{Key: q.Key, EndKey: q.EndKey}) ||
					len(q.EndKey) == 0 && q.Kind != kvpb.Put && q.Kind != kvpb.Delete && f.buffer.get(q.Key) != nil {
					return true
				}
			}
		}
		return false
	})
}

// callOff cancels the flights and waits for their end: what they still lay
// would come after the transaction's end.
func (t *Txn) callOff() {
	t.mu.Lock()
	flights := t.flights
	t.flights = nil
	t.mu.Unlock()
	for _, f := range flights {
		f.cancel()
	}
	for _, f := range flights {
		<-f.done
	}
}

// shares reports whether two buffers have a key in common.
func (b *writeBuffer) shares(other *writeBuffer) bool {
	if b.empty() || other.empty() {
		return false
	}
	first, _ := b.keys.Min()
	last, _ := b.keys.Max()
	found := false
	other.keys.Ascend(first, func(k *bufferedKey) bool {
		if bytes.Compare(k.key, last.key) > 0 {
			return false
		}
		_, found = b.keys.Get(k)
		return !found
	})
	return found
}
