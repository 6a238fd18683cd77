package txn

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// This file releases locks before the end of a transaction. As in PostgreSQL, ROLLBACK TO releases the locks that were
// taken since the savepoint. A range identifies a lock by the sequence number of the read that took it, so it can
// release a stronger lock and keep an earlier, weaker one. Intents stay until the transaction ends.

// LockMark is a point in a transaction to which ReleaseLocks can return.
type LockMark struct {
	sequence int32
	epoch    int32
	id       kvpb.TxnID
}

// lockLog lists the locks that were taken since the first mark.
type lockLog struct {
	on      bool
	entries []loggedLock
}

type loggedLock struct {
	span     kvpb.Span
	sequence int32
}

// maxLoggedLocks bounds the log. Locks beyond it last until the transaction's
// end.
const maxLoggedLocks = 4096

func (l *lockLog) add(span kvpb.Span, sequence int32) {
	if l.on && len(l.entries) < maxLoggedLocks {
		l.entries = append(l.entries, loggedLock{span, sequence})
	}
}

// MarkLocks returns a mark for ReleaseLocks.
func (t *Txn) MarkLocks() LockMark {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lockLog.on = true
	if t.sequence <= maxSequence {
		t.sequence++ // Earlier locks must have lower sequence numbers.
	}
	return LockMark{sequence: t.sequence, epoch: t.txn.Epoch, id: t.txn.ID}
}

// ReleaseLocks releases the locks that reads have taken since a mark, and begins a statement. It waits briefly for the
// ranges to release them. The reads themselves are still validated at commit.
func (t *Txn) ReleaseLocks(ctx context.Context, m LockMark) {
	t.mu.Lock()
	if t.ended || m.id != t.txn.ID || m.epoch != t.txn.Epoch {
		t.mu.Unlock()
		return
	}
	// The log is not ordered by sequence number, because a cursor locks rows under the view of its DECLARE.
	var spans []kvpb.Span
	t.lockLog.entries = slices.DeleteFunc(t.lockLog.entries, func(l loggedLock) bool {
		if l.sequence >= m.sequence {
			spans = append(spans, l.span)
		}
		return l.sequence >= m.sequence
	})
	released := kvpb.SequenceRange{Start: m.sequence, End: t.sequence}
	t.sequence++ // Later locks must have higher sequence numbers.
	if t.stepping {
		t.readSequence = t.sequence
	}
	present := t.txn
	t.mu.Unlock()
	t.sendRelease(ctx, present, released, spans)
}

// sendRelease releases the locks in spans that were taken by reads with the given sequence numbers.
func (t *Txn) sendRelease(
	ctx context.Context, present *kvpb.Transaction, released kvpb.SequenceRange, spans []kvpb.Span,
) {
	if len(spans) == 0 {
		return
	}
	args := &kvpb.ResolveArgs{Txn: present.TxnMeta, Status: kvpb.Pending, Released: released}
	var requests []kvpb.Request
	for _, s := range mergeSpans(spans) {
		kind := kvpb.ResolveIntent
		if len(s.EndKey) > 0 {
			kind = kvpb.ResolveIntentRange
		}
		requests = append(requests, kvpb.Request{Kind: kind, Key: s.Key, EndKey: s.EndKey, Resolve: args})
	}
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	for len(requests) > 0 {
		n := min(len(requests), resolverBatch)
		b := &kvpb.BatchRequest{Header: kvpb.Header{Gateway: t.db.config.Node}, Requests: requests[:n:n]}
		if _, err := t.db.config.Sender.Send(ctx, b); err != nil {
			// The locks then last until the transaction ends.
			t.db.config.Logger.Debug("locks could not be released", "error", err)
			break
		}
		requests = requests[n:]
	}
}

// WithSnapshotReads runs fn and then removes its reads from what a refresh checks. They all see one snapshot, but the
// transaction can commit even if the data has changed since, as it could at snapshot isolation. No other goroutine may
// use the transaction meanwhile.
func (t *Txn) WithSnapshotReads(fn func() error) error {
	t.mu.Lock()
	before := t.reads
	before.spans = slices.Clone(before.spans)
	t.mu.Unlock()
	if err := fn(); err != nil || t.options.Isolation != kvpb.Serializable {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	before.version = t.reads.version + 1
	t.reads = before
	return nil
}

// ForgetRead removes the point reads of a key from what a refresh checks. The caller must have undone everything that
// depended on the value.
func (t *Txn) ForgetRead(key []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	// A refresh in progress may share the slice.
	t.reads.spans = slices.DeleteFunc(slices.Clone(t.reads.spans), func(s kvpb.Span) bool {
		return len(s.EndKey) == 0 && bytes.Equal(s.Key, key)
	})
	t.reads.version++
}
