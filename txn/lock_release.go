package txn

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// This file releases locks before the end of a transaction. As in PostgreSQL, ROLLBACK TO releases the locks that were
// taken since the savepoint, and so also removes the intents of the writes since then. Each lock carries a mark
// (kvpb.Header.LockMark) that counts the savepoints before it, so a range can release a stronger lock and keep an
// earlier, weaker one.

// LockMark is a point in a transaction to which ReleaseLocks can return.
type LockMark struct {
	mark     int32
	sequence int32
	epoch    int32
	id       kvpb.TxnID
}

// lockLog lists the spans in which locks were taken or intents written since the first LockMark. They may cover other
// keys too, because the ranges decide by marks and sequence numbers what they release.
type lockLog struct {
	on      bool
	marks   int32        // counts the calls that mark or release locks
	saved   int32        // the value of marks after the last MarkLocks
	entries []loggedLock // in the order of their marks
	// older covers the entries that have been evicted, whose highest mark is olderMark.
	older     spanSet
	olderMark int32
}

type loggedLock struct {
	span kvpb.Span
	mark int32
}

// maxLoggedLocks bounds lockLog.entries.
const maxLoggedLocks = 4096

// mark returns the mark of the row locks that are taken now.
func (l *lockLog) mark() int32 { return 1 + l.marks }

// exclusiveMark returns a mark that no other request has, so that releasing it affects only the caller's locks.
func (l *lockLog) exclusiveMark() int32 {
	l.marks += 2
	return l.mark() - 1
}

// writeMark returns the mark for intents, which replace the locks that were taken since the last savepoint.
func (l *lockLog) writeMark() int32 { return 1 + l.saved }

func (l *lockLog) add(span kvpb.Span) {
	if !l.on {
		return
	}
	if len(l.entries) == maxLoggedLocks {
		const evicted = maxLoggedLocks / 2
		for _, e := range l.entries[:evicted] {
			l.older.add(e.span)
		}
		l.olderMark = l.entries[evicted-1].mark
		l.entries = slices.Delete(l.entries, 0, evicted)
	}
	l.entries = append(l.entries, loggedLock{span, l.mark()})
}

// since returns spans that cover the entries with at least the given mark.
func (l *lockLog) since(mark int32) (spans []kvpb.Span) {
	for n := len(l.entries); n > 0 && l.entries[n-1].mark >= mark; n-- {
		spans = append(spans, l.entries[n-1].span)
	}
	if l.olderMark >= mark {
		spans = append(spans, l.older.spans...)
	}
	return spans
}

// lower records that the entries with at least the given mark have been released. They stay in the log with the mark
// before, because a flush after a savepoint also writes the intents of earlier writes.
func (l *lockLog) lower(mark int32) {
	for n := len(l.entries); n > 0 && l.entries[n-1].mark >= mark; n-- {
		l.entries[n-1].mark = mark - 1
	}
	l.olderMark = min(l.olderMark, mark-1)
}

// MarkLocks returns a mark for ReleaseLocks.
func (t *Txn) MarkLocks() LockMark {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lockLog.on = true
	if t.lockLog.marks <= maxSequence {
		t.lockLog.marks++
	}
	t.lockLog.saved = t.lockLog.marks
	return LockMark{mark: t.lockLog.mark(), sequence: t.sequence, epoch: t.txn.Epoch, id: t.txn.ID}
}

// ReleaseLocks releases the locks that the transaction has taken since a mark, and removes the intents of its writes
// since then. The caller must have undone those with RollbackTo. The reads are still validated at commit.
//
// If a range cannot be reached or ctx ends, some of the locks last until the transaction ends.
func (t *Txn) ReleaseLocks(ctx context.Context, m LockMark) {
	t.mu.Lock()
	flushed := t.lastIntentSeq > m.sequence
	t.mu.Unlock()
	if flushed && t.awaitAllFlushes(ctx) != nil {
		return
	}
	t.mu.Lock()
	if t.state.over() || m.id != t.txn.ID || m.epoch != t.txn.Epoch {
		t.mu.Unlock()
		return
	}
	spans := t.lockLog.since(m.mark)
	if len(spans) == 0 {
		t.mu.Unlock()
		return
	}
	args := &kvpb.ResolveArgs{
		Txn: t.txn.TxnMeta, Persisted: t.txn.PersistsLocks,
		Released: kvpb.SequenceRange{Start: m.mark, End: t.lockLog.mark()},
		Undone:   kvpb.SequenceRange{Start: m.sequence + 1, End: t.sequence},
	}
	t.lockLog.lower(m.mark)
	t.lockLog.marks++ // A delayed request must not release later locks.
	t.guarantees.release(m.mark)
	t.mu.Unlock()
	t.sendRelease(ctx, args, spans)
}

// LockTentatively calls lock, which must not write, and then releases the locks that it has added on the keys
// that it returns. Earlier locks on them are kept. No other goroutine may lock rows for the transaction meanwhile.
func (t *Txn) LockTentatively(ctx context.Context, lock func() (unwanted [][]byte, err error)) error {
	t.mu.Lock()
	t.lockLog.marks++
	mark := t.lockLog.mark()
	t.mu.Unlock()
	unwanted, err := lock()
	if err != nil || len(unwanted) == 0 {
		return err
	}
	t.mu.Lock()
	marks := kvpb.SequenceRange{Start: mark, End: t.lockLog.mark()}
	t.lockLog.marks++ // A delayed request must not release later locks.
	t.mu.Unlock()
	t.releaseKeys(ctx, unwanted, marks)
	return nil
}

// releaseKeys releases the locks on keys that were taken with the given marks.
func (t *Txn) releaseKeys(ctx context.Context, keys [][]byte, marks kvpb.SequenceRange) {
	if len(keys) == 0 {
		return
	}
	spans := make([]kvpb.Span, len(keys))
	for i, key := range keys {
		spans[i].Key = key
	}
	t.mu.Lock()
	args := &kvpb.ResolveArgs{Txn: t.txn.TxnMeta, Persisted: t.txn.PersistsLocks, Released: marks}
	t.mu.Unlock()
	t.sendRelease(ctx, args, spans)
}

// sendRelease sends a resolution with Released for the spans.
func (t *Txn) sendRelease(ctx context.Context, args *kvpb.ResolveArgs, spans []kvpb.Span) {
	var requests []kvpb.Request
	for _, s := range mergeSpans(spans) {
		kind := kvpb.ResolveIntent
		if len(s.EndKey) > 0 {
			kind = kvpb.ResolveIntentRange
		}
		requests = append(requests, kvpb.Request{Kind: kind, Key: s.Key, EndKey: s.EndKey, Resolve: args})
	}
	err := sendResumable(requests, func(batch []kvpb.Request) (*kvpb.BatchResponse, error) {
		ctx, cancel := context.WithTimeout(ctx, resolverTimeout)
		defer cancel()
		return t.db.config.Sender.Send(ctx,
			&kvpb.BatchRequest{Header: kvpb.Header{Gateway: t.db.config.Node}, Requests: batch})
	})
	if err != nil {
		t.db.config.Logger.Debug("locks could not be released", "error", err)
	}
}

// WithSnapshotReads runs fn and then removes its reads from what a refresh checks. They all see one snapshot, but the
// transaction can commit even if the data has changed since, as it could at snapshot isolation. No other goroutine may
// use the transaction meanwhile.
func (t *Txn) WithSnapshotReads(fn func() error) error {
	t.mu.Lock()
	before, backdated := t.reads, t.backdated
	before.spans = slices.Clone(before.spans)
	t.mu.Unlock()
	if err := fn(); err != nil || t.options.Isolation != kvpb.Serializable {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.backdated == backdated { // Otherwise the reads have been set aside already.
		before.version = t.reads.version + 1
		t.reads = before
	}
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
