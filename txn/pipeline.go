package txn

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// This file pipelines large transactions. A full write buffer is flushed as intents in the background, while the
// transaction continues with an empty one.
//
//	buffer ──full──→ pipelined flush ─→ intents on the ranges
//	                  └ the commit, and requests that touch its keys, wait for it
//
// At most maxFlushes run at a time, which bounds the transaction's memory. If a flush fails, the next call returns the
// error, and the transaction can only be restarted or rolled back.

const (
	maxFlushes = 2
	// maxFlushBatch limits the bytes in one batch of a flush, unless a single write is larger. maxFlushWrites limits
	// the writes, each of which costs the range a few hundred bytes while the batch runs.
	maxFlushBatch  = 1 << 20
	maxFlushWrites = 2048
)

// pipelinedFlush is a write buffer that is being flushed. The buffer is immutable.
type pipelinedFlush struct {
	buffer sortedKeys
	cancel context.CancelFunc
	done   chan struct{}
}

// startFlush flushes the buffer in the background, including the older writes of each key that a savepoint or a read
// view may need. It first waits if there are too many flushes, or if one has the same keys, because the writes of a key
// must arrive in order.
func (t *Txn) startFlush(ctx context.Context) error {
	if err := t.awaitFlushes(ctx, func(flushes []*pipelinedFlush) bool {
		return len(flushes) >= maxFlushes ||
			slices.ContainsFunc(flushes, func(f *pipelinedFlush) bool { return f.buffer.shares(&t.buffer) })
	}); err != nil {
		return err
	}
	t.mu.Lock()
	if t.buffer.empty() {
		t.mu.Unlock()
		return nil
	}
	f := &pipelinedFlush{buffer: t.buffer.sorted(), done: make(chan struct{})}
	t.beginIntentsLocked(f.buffer[0].key)
	f.buffer.eachSpan(func(span kvpb.Span) {
		t.locks.add(span)
		t.lockLog.add(span)
		t.written.add(span)
	})
	checks, mark := t.watched.checks(), t.lockLog.writeMark()
	t.watched.forget(&t.buffer)
	t.buffer.reset()
	// The flush must outlive the statement's context.
	var flushCtx context.Context
	flushCtx, f.cancel = context.WithCancel(context.WithoutCancel(ctx))
	t.flushes = append(t.flushes, f)
	id, epoch := t.txn.ID, t.txn.Epoch
	t.mu.Unlock()
	stop := context.AfterFunc(t.db.resolver.ctx, f.cancel)
	t.db.flushes.Go(func() {
		defer close(f.done)
		defer f.cancel()
		defer t.releaseBuffer()
		defer stop()
		if err := t.sendFlush(flushCtx, f.buffer, checks, mark); err != nil {
			t.flushFailed(id, epoch, err)
		}
	})
	return nil
}

// sendFlush sends a buffer's writes in batches of limited size.
func (t *Txn) sendFlush(ctx context.Context, b sortedKeys, checks lockChecks, mark int32) error {
	for len(b) > 0 {
		requests := b.nextFlushBatch()
		checks.stamp(requests)
		batch := &kvpb.BatchRequest{Header: kvpb.Header{LockMark: mark}, Requests: requests}
		if _, _, err := t.sendWithRefresh(ctx, batch, t.maxRefreshes()); err != nil {
			if err := deferredCheckFailed(err, b.get); err != nil {
				return err
			}
			return unambiguous(err)
		}
		b = b[len(requests):]
	}
	return nil
}

// flushFailed fails the transaction after a failed flush, unless that attempt has already ended.
func (t *Txn) flushFailed(id kvpb.TxnID, epoch int32, err error) {
	t.mu.Lock()
	over := t.state.over() || t.failed != nil || t.txn.ID != id || t.txn.Epoch != epoch
	t.mu.Unlock()
	if over {
		return
	}
	err = t.fail(err)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.failed == nil && !t.state.over() {
		t.failed = err
	}
	// A deadlock victim can normally recover by rolling back to a savepoint. That is impossible here, because the
	// writes of the failed flush may predate every savepoint, so abort the transaction.
	if t.victim {
		t.victim = false
		t.abandon()
		t.mu.Lock()
	}
}

// awaitFlushes waits for flushes, oldest first, until while returns false. It returns the transaction's error if it has
// failed.
func (t *Txn) awaitFlushes(ctx context.Context, while func([]*pipelinedFlush) bool) error {
	for {
		t.mu.Lock()
		t.flushes = slices.DeleteFunc(t.flushes, func(f *pipelinedFlush) bool {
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
		if len(t.flushes) == 0 || !while(t.flushes) {
			t.mu.Unlock()
			return nil
		}
		oldest := t.flushes[0]
		t.mu.Unlock()
		select {
		case <-oldest.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// awaitAllFlushes waits for all flushes.
func (t *Txn) awaitAllFlushes(ctx context.Context) error {
	return t.awaitFlushes(ctx, func([]*pipelinedFlush) bool { return true })
}

// awaitOverlappingFlushes waits for the flushes that write keys that the requests access, because the ranges must have
// those writes first.
func (t *Txn) awaitOverlappingFlushes(ctx context.Context, requests []kvpb.Request) error {
	return t.awaitFlushes(ctx, func(flushes []*pipelinedFlush) bool {
		for _, f := range flushes {
			for i := range requests {
				q := &requests[i]
				isSpan, isBlind := len(q.EndKey) > 0, q.Kind == kvpb.Put || q.Kind == kvpb.Delete
				if isSpan && f.buffer.touches(kvpb.Span{Key: q.Key, EndKey: q.EndKey}) {
					return true
				}
				if !isSpan && !isBlind && f.buffer.get(q.Key) != nil {
					return true
				}
			}
		}
		return false
	})
}

// cancelFlushes cancels the flushes and waits for them, so that no intent is written after the transaction has ended.
func (t *Txn) cancelFlushes() {
	t.mu.Lock()
	flushes := t.flushes
	t.flushes = nil
	t.mu.Unlock()
	for _, f := range flushes {
		f.cancel()
	}
	for _, f := range flushes {
		<-f.done
	}
}

// shares reports whether two buffers have a key in common.
func (s sortedKeys) shares(other *writeBuffer) bool {
	return slices.ContainsFunc(s, func(k *bufferedKey) bool { return other.get(k.key) != nil })
}
