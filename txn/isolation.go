package txn

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file implements the isolation levels below Serializable, which are called weak here.
//
// A weak transaction commits above its read timestamp without refreshing its reads. The results of its locking reads
// hold until then, because it commits only while it has its locks (guarantees.go). At Snapshot isolation, a few reads
// take no locks and must hold nevertheless. The coordinator remembers those with their timestamps:
//
//	read ─→ watched ─→ Refresh ─→ EndTxn with ReadsValidUntil

// watchedRead is a read that must still be valid at commit, although it is not among the transaction's read spans.
// Unless it is marked otherwise, it is a deferred read (deferred_reads.go).
type watchedRead struct {
	span kvpb.Span // a single key, except for system and validated reads
	at   hlc.Timestamp
	// system marks a non-locking read of the catalog. It is validated only if the transaction changes the catalog.
	system bool
	// validated marks a non-locking read of a batch with Validated.
	validated bool
	mark      int32 // the number of savepoints before the read
}

// maxWatchedBytes limits the memory for tracking individual keys. Beyond it, the keys are condensed to spans, and
// another transaction's write between them also fails the commit.
const maxWatchedBytes = 8 << 20

// watched lists the reads that a transaction below Serializable must validate at commit (see watchedRead), in the order
// in which they were made.
type watched struct {
	reads     []watchedRead
	sizeBytes int
	condensed spanSet
	at        hlc.Timestamp // the earliest read timestamp in condensed
	mark      int32         // counts savepoints
	// until is the timestamp up to which the watched keys that the transaction does not write are known to be
	// unchanged. It is zero if there are no such keys.
	until hlc.Timestamp
}

func (w *watched) add(r watchedRead) {
	r.mark = w.mark
	w.reads = append(w.reads, r)
	w.sizeBytes += spanSize(&r.span)
	if w.sizeBytes <= maxWatchedBytes {
		return
	}
	for i := range w.reads {
		w.condensed.add(w.reads[i].span)
		if w.at.IsEmpty() || w.reads[i].at.Less(w.at) {
			w.at = w.reads[i].at
		}
	}
	w.reads, w.sizeBytes = nil, 0
}

func (w *watched) addValidated(spans []kvpb.Span, at hlc.Timestamp) {
	for _, span := range spans {
		w.add(watchedRead{span: span, at: at, validated: true})
	}
}

// validatedSpans returns the spans of the reads that addValidated has added.
func (w *watched) validatedSpans() (spans []kvpb.Span) {
	for _, r := range w.reads {
		if r.validated {
			spans = append(spans, r.span)
		}
	}
	return spans
}

// rollback discards the reads after a savepoint.
func (w *watched) rollback(mark int32) {
	n := len(w.reads)
	for n > 0 && w.reads[n-1].mark >= mark {
		n--
		w.sizeBytes -= spanSize(&w.reads[n].span)
	}
	w.reads = w.reads[:n]
}

// lockChecks holds the watched reads sorted by key, so that a write can verify that its key has not changed.
type lockChecks []watchedRead

// checks returns a sorted copy of the watched reads.
func (w *watched) checks() lockChecks {
	if len(w.reads) < 2 {
		return slices.Clone(w.reads)
	}
	sorted := slices.Clone(w.reads)
	slices.SortStableFunc(sorted, func(a, b watchedRead) int { return bytes.Compare(a.span.Key, b.span.Key) })
	return sorted
}

// stamp sets RefreshFrom in each write whose key has a watched read, to the timestamp of that read. The range then
// fails the write if the key has changed since.
func (c lockChecks) stamp(requests []kvpb.Request) {
	if len(c) == 0 {
		return
	}
	for i := range requests {
		q := &requests[i]
		if q.Kind != kvpb.Put && q.Kind != kvpb.Delete {
			continue
		}
		at, _ := slices.BinarySearchFunc(c, q.Key, func(r watchedRead, key []byte) int {
			return bytes.Compare(r.span.Key, key)
		})
		for ; at < len(c) && bytes.Equal(c[at].span.Key, q.Key); at++ {
			r := &c[at]
			if !r.system && (q.RefreshFrom.IsEmpty() || r.at.Less(q.RefreshFrom)) {
				q.RefreshFrom = r.at
			}
		}
	}
}

// forget drops the watched reads of the keys in written, a buffer that is being flushed. Those writes validate the
// reads, and their intents protect the keys from then on. Non-locking reads are kept.
func (w *watched) forget(written *writeBuffer) {
	kept := w.reads[:0]
	w.sizeBytes = 0
	for _, r := range w.reads {
		if written.get(r.span.Key) == nil || r.system || r.validated {
			kept = append(kept, r)
			w.sizeBytes += spanSize(&r.span)
		}
	}
	clear(w.reads[len(kept):])
	w.reads = kept
}

// unwritten returns refresh requests for the watched reads that no write validates, and their earliest read timestamp.
func (w *watched) unwritten(written *writeBuffer) (requests []kvpb.Request, least hlc.Timestamp) {
	add := func(span kvpb.Span, at hlc.Timestamp) {
		q := kvpb.Request{Kind: kvpb.Refresh, Key: span.Key, EndKey: span.EndKey, RefreshFrom: at}
		if len(span.EndKey) > 0 {
			q.Kind = kvpb.RefreshRange
		}
		requests = append(requests, q)
		if least.IsEmpty() || at.Less(least) {
			least = at
		}
	}
	definesSchema := written.touches(kvpb.Span{Key: []byte{}, EndKey: keys.TableMin})
	for _, r := range w.reads {
		if !r.system || definesSchema {
			add(r.span, r.at)
		}
	}
	for _, span := range w.condensed.spans {
		add(span, w.at)
	}
	return requests, least
}

// watchSystemReadsLocked records the non-locking reads of the catalog among requests, which were made at readAt. It
// records none at ReadCommitted, where the caller must lock what it relies on.
func (t *Txn) watchSystemReadsLocked(requests []kvpb.Request, responses []kvpb.Response, readAt hlc.Timestamp) {
	if t.options.Isolation == kvpb.ReadCommitted {
		return
	}
	for i := range requests {
		if q := &requests[i]; q.Lock == kvpb.LockNone && !isTableKey(q.Key) {
			t.watched.add(watchedRead{span: scanned(q, &responses[i]), at: readAt, system: true})
		}
	}
}

// maxWatchedRequests limits the size of one refresh batch.
const maxWatchedRequests = 4096

// validateWatchedReads is the refresh of a transaction below Serializable. It checks that its watched reads have
// not changed up to the timestamp to, and moves the write timestamp there. The read timestamp stays where it is.
func (t *Txn) validateWatchedReads(ctx context.Context, to hlc.Timestamp) error {
	t.mu.Lock()
	requests, least := t.watched.unwritten(&t.buffer)
	t.watched.until = least
	c := *t.txn
	t.mu.Unlock()
	if len(requests) > 0 && least.Less(to) {
		requests = slices.DeleteFunc(requests, func(q kvpb.Request) bool { return !q.RefreshFrom.Less(to) })
		c.ReadTimestamp, c.WriteTimestamp = to, c.WriteTimestamp.Max(to)
		for part := range slices.Chunk(requests, maxWatchedRequests) {
			b := &kvpb.BatchRequest{Header: kvpb.Header{Txn: &c, Gateway: t.gateway()}, Requests: part}
			response, err := t.db.config.Sender.Send(ctx, b)
			if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok {
				lost := *retry
				lost.Reason = kvpb.RetryLockLost
				return &lost
			}
			if err != nil {
				return err
			}
			if response.Txn != nil {
				t.mu.Lock()
				t.adoptLocked(response.Txn)
				t.mu.Unlock()
			}
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !least.IsEmpty() {
		t.watched.until = least.Max(to)
	}
	if t.txn.WriteTimestamp.Less(to) {
		t.changeLocked().WriteTimestamp = to
	}
	return nil
}

// move forwards the transaction to a timestamp at which the request that failed with e can be retried, if the isolation
// level and the earlier reads allow it.
func (t *Txn) move(ctx context.Context, e *kvpb.Error, to hlc.Timestamp) error {
	old, tooOld := e.Detail.(*kvpb.WriteTooOldError)
	refresh := t.refreshTo
	switch {
	case !t.options.Isolation.IsWeak():
		if !meetsNewerRow(e) {
			refresh = t.refreshOrBackdate
		}
	case tooOld && t.options.Isolation == kvpb.Snapshot && !t.isSchemaChange(old.Key):
		return e // A Snapshot transaction cannot move its snapshot.
	case !tooOld && !errors.As(e.Detail, new(*kvpb.UncertaintyError)):
		return t.validateWatchedReads(ctx, to)
	}
	err := refresh(ctx, to)
	retry, refreshFailed := errors.AsType[*kvpb.TransactionRetryError](err)
	isBetterCause := tooOld && (isTableKey(old.Key) || !IsRowConflict(err))
	if refreshFailed && isBetterCause {
		// Report the concurrent update of the row, rather than the failed refresh.
		told := tooOldRetry(old)
		told.Conflict = retry.Conflict
		return told
	}
	return err
}

// meetsNewerRow reports whether a request has failed with e because it must see a newer version of a row.
func meetsNewerRow(e *kvpb.Error) bool {
	switch d := e.Detail.(type) {
	case *kvpb.WriteTooOldError:
		return isTableKey(d.Key)
	case *kvpb.UncertaintyError:
		return isTableKey(d.Key)
	}
	return false
}

// isSchemaChange reports whether a transaction at Snapshot isolation may refresh its snapshot after a write conflict on
// key, instead of failing. It may if key is a system key or the transaction has written one, that is, if it is a schema
// change. The steps of a schema change run in separate transactions, whose results it must see.
func (t *Txn) isSchemaChange(key []byte) bool {
	if !isTableKey(key) {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.buffer.touches(kvpb.Span{Key: []byte{}, EndKey: keys.TableMin})
}

// tooOldRetry returns the error for locking a row that has changed since the snapshot.
func tooOldRetry(e *kvpb.WriteTooOldError) *kvpb.TransactionRetryError {
	reason := kvpb.RetryUpdated
	if e.Deleted && !e.Moved {
		reason = kvpb.RetryDeleted
	}
	return &kvpb.TransactionRetryError{Reason: reason, Key: e.Key, At: e.Actual}
}

// exchangeLatest sends a batch of reads that must see all committed data, regardless of the transaction's snapshot.
func (t *Txn) exchangeLatest(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, hlc.Timestamp, error) {
	var to hlc.Timestamp
	for attempt := 0; ; attempt++ {
		now := t.db.config.Clock.Now()
		t.mu.Lock()
		c := *t.txn
		c.ReadTimestamp = c.ReadTimestamp.Max(now).Max(to)
		c.WriteTimestamp = c.WriteTimestamp.Max(c.ReadTimestamp)
		t.resetUncertainty(&c, now)
		b.LockTimeout = cmp.Or(b.LockTimeout, t.lockTimeout)
		t.sent = true
		t.inFlight++
		t.mu.Unlock()
		b.Txn, b.Gateway, b.CanForwardReadTimestamp = &c, t.gateway(), true
		response, err := t.sendInOrder(ctx, b)
		t.mu.Lock()
		t.inFlight--
		if err == nil {
			readAt := c.ReadTimestamp
			if response.Txn != nil {
				t.adoptLocked(response.Txn)
				readAt = readAt.Max(response.Txn.ReadTimestamp)
			}
			// The transaction must not commit below the data that it has seen.
			if t.txn.WriteTimestamp.Less(readAt) {
				t.changeLocked().WriteTimestamp = readAt
			}
			t.mu.Unlock()
			return response, readAt, nil
		}
		t.noteFailedScansLocked(b)
		t.mu.Unlock()
		e, ok := errors.AsType[*kvpb.Error](err)
		if !ok {
			return nil, hlc.Timestamp{}, err
		}
		var movable bool
		to, movable = retryTimestamp(e)
		if movable && attempt > 0 && b.Mode == kvpb.ModeAwaitChanges && b.Wait == kvpb.WaitError {
			// The keys change too often to be read together. See awaitChanges.
			return nil, hlc.Timestamp{}, &kvpb.Error{Detail: &kvpb.LockNotAvailableError{}, Index: -1}
		}
		if !movable || attempt >= t.maxRefreshesOf(b) || ctx.Err() != nil {
			return nil, hlc.Timestamp{}, err
		}
	}
}

// resetUncertainty gives c the uncertainty interval of a snapshot that is taken now.
func (t *Txn) resetUncertainty(c *kvpb.Transaction, now hlc.Timestamp) {
	c.UncertaintyLimit = c.ReadTimestamp.Max(now).Add(t.db.config.Clock.MaxOffset())
	c.ObservedTimestamps = nil
	if node := t.db.config.Node; node != 0 {
		c.ObservedTimestamps = []kvpb.ObservedTimestamp{{Node: node, Timestamp: now}}
	}
}

// BeginStatement is like Step, but marks the start of a client's statement. At ReadCommitted it takes a new snapshot
// for every statement. At Snapshot isolation, and with Options.StableSnapshot, it takes one only for the first
// statement, which the whole transaction then uses.
func (t *Txn) BeginStatement() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stepping, t.readSequence = true, t.sequence
	if !t.options.Isolation.IsWeak() && !t.options.StableSnapshot {
		t.statementBegan = t.db.config.Clock.Now()
		return
	}
	t.begun++
	if t.options.Isolation == kvpb.ReadCommitted {
		t.certain, t.certainIn = false, certainSpans{}
		t.nextSnapshotLocked()
	} else if t.begun == 1 && !t.sent && !t.pinned {
		t.renewLocked()
	}
}

// renewLocked takes a new snapshot.
func (t *Txn) renewLocked() {
	now := t.db.config.Clock.Now()
	c := t.txn
	observed := c.ObservedTimestamps
	shared := t.sent || c.Key != nil // A transaction that has only locked names is sent with its heartbeats.
	if shared {
		c = t.changeLocked()
	}
	c.ReadTimestamp = c.ReadTimestamp.Max(now)
	c.WriteTimestamp = c.WriteTimestamp.Max(c.ReadTimestamp)
	if !shared && len(observed) == 1 {
		observed[0].Timestamp = now
		c.UncertaintyLimit = c.ReadTimestamp.Add(t.db.config.Clock.MaxOffset())
	} else {
		t.resetUncertainty(c, now)
	}
	if t.certain {
		c.UncertaintyLimit = c.ReadTimestamp
	}
	t.reads.reset()
}

// Renew moves the snapshot to the present if that cannot be observed: the transaction has read and written nothing
// yet or, at ReadCommitted, its current statement has read nothing yet. The first statement of a Snapshot transaction
// fixes the snapshot even if it reads nothing.
func (t *Txn) Renew() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.usableLocked() != nil || t.pinned || !t.options.AsOf.IsEmpty() || !t.hasNoReadsLocked() ||
		t.inFlight > len(t.flushes) {
		return
	}
	untouched := t.buffer.empty() && !t.hasIntents && len(t.watched.reads) == 0 && t.begun <= 1
	if untouched || t.options.Isolation == kvpb.ReadCommitted {
		t.renewLocked()
	}
}

// readsLatest reports whether a batch reads all committed data instead of a snapshot. See Batch.Latest.
func (t *Txn) readsLatest(b *Batch, kinds requestKinds) bool {
	switch level := t.options.Isolation; {
	case !level.IsWeak():
		return b.Latest && b.Untracked
	case b.Latest, kinds.conditions && !kinds.reads:
		return true
	default:
		return level == kvpb.ReadCommitted && kinds.locks && b.View == nil && !b.Mode.IsVisibleOnly() && !b.TryLock
	}
}
