package txn

import (
	"cmp"
	"context"
	"errors"
	"math"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
)

// maxRefreshes limits how often one batch is retried after a refresh. At ReadCommitted only the context limits
// that, because the statement cannot be retried instead. Each attempt of a locking read locks another key.
func (t *Txn) maxRefreshes() int {
	if t.options.Isolation == kvpb.ReadCommitted {
		return math.MaxInt
	}
	return 8
}

// maxRefreshesOf is maxRefreshes for a batch of reads, which may have to wait for the writer of each of its keys.
func (t *Txn) maxRefreshesOf(b *kvpb.BatchRequest) int {
	if b.Requests[0].Lock != kvpb.LockNone {
		return max(t.maxRefreshes(), 2*len(b.Requests))
	}
	return t.maxRefreshes()
}

// retryTimestamp returns the timestamp to which the transaction must move before the request that failed with e can be
// retried.
func retryTimestamp(e *kvpb.Error) (hlc.Timestamp, bool) {
	switch d := e.Detail.(type) {
	case *kvpb.UncertaintyError:
		return d.Existing.Max(d.Local), true
	case *kvpb.WriteTooOldError:
		return d.Actual, true
	case *kvpb.TransactionRetryError:
		if d.Reason != kvpb.RetrySerializable {
			return hlc.Timestamp{}, false
		}
		to := d.At
		if e.Txn != nil {
			to = to.Max(e.Txn.WriteTimestamp)
		}
		return to, !to.IsEmpty()
	default:
		return hlc.Timestamp{}, false
	}
}

// sendWithRefresh sends a batch with the transaction's current state. After a timestamp conflict it refreshes and
// retries, at most refreshes times. It returns the response and the timestamp of its reads. It returns the ranges'
// errors unchanged, and a TransactionRetryError if a refresh fails.
func (t *Txn) sendWithRefresh(
	ctx context.Context, b *kvpb.BatchRequest, refreshes int,
) (*kvpb.BatchResponse, hlc.Timestamp, error) {
	end := b.Requests[len(b.Requests)-1].EndTxn
	for {
		if end != nil && end.Commit {
			if err := t.confirmBackdating(ctx); err != nil {
				return nil, hlc.Timestamp{}, err
			}
		}
		t.mu.Lock()
		if invariants.Enabled {
			t.assertTimestampsLocked()
		}
		b.Txn = t.certainIn.stateFor(t.txn, b.Requests)
		b.Gateway, b.LockTimeout = t.gateway(), cmp.Or(b.LockTimeout, t.lockTimeout)
		b.CanForwardReadTimestamp = t.hasNoReadsLocked() && t.inFlight == 0 && !t.hasIntents &&
			t.options.AsOf.IsEmpty()
		if t.options.Isolation.IsWeak() {
			// The server may move the snapshot if nothing has been read at it, which at Snapshot is allowed only during
			// the first statement.
			mayMove := t.options.Isolation == kvpb.ReadCommitted || t.begun <= 1
			b.CanForwardReadTimestamp = mayMove && t.reads.empty() && t.inFlight == 0
			if end != nil {
				end.ReadsValidUntil = t.watched.until
			}
		}
		if end != nil && end.Commit && end.Prepare == nil {
			end.Deadline = t.commitDeadlineLocked()
		}
		// A scan in ModeFollow keeps the locks that it has taken before a wait, so it must return the same rows.
		if t.options.StableSnapshot || (b.Mode == kvpb.ModeFollow && b.MaxKeys > 0) {
			b.CanForwardReadTimestamp = false
		}
		b.Opens = !t.sent && len(b.Requests) == 1
		t.sent = true
		t.inFlight++
		t.mu.Unlock()
		response, err := t.sendInOrder(ctx, b)
		t.mu.Lock()
		t.inFlight--
		if err == nil {
			readAt := b.Txn.ReadTimestamp
			if response.Txn != nil {
				t.adoptLocked(response.Txn)
				readAt = readAt.Max(response.Txn.ReadTimestamp)
			}
			t.mu.Unlock()
			return response, readAt, nil
		}
		e, ok := errors.AsType[*kvpb.Error](err)
		if !ok {
			t.mu.Unlock()
			return nil, hlc.Timestamp{}, err
		}
		if e.Txn != nil {
			t.adoptLocked(e.Txn)
		}
		t.noteFailedScansLocked(b)
		t.mu.Unlock()
		to, movable := retryTimestamp(e)
		if !movable || refreshes == 0 || t.keepsSnapshot(b, e) {
			return nil, hlc.Timestamp{}, err
		}
		refreshes--
		if err := t.move(ctx, e, to); err != nil {
			return nil, hlc.Timestamp{}, err
		}
	}
}

// adoptLocked takes a later write timestamp and new observed timestamps from a range's response. The read timestamp
// moves only in record and refreshTo.
func (t *Txn) adoptLocked(now *kvpb.Transaction) {
	if now == t.txn || now.ID != t.txn.ID || now.Epoch != t.txn.Epoch {
		return
	}
	later := t.txn.WriteTimestamp.Less(now.WriteTimestamp)
	more := len(now.ObservedTimestamps) > len(t.txn.ObservedTimestamps)
	if !later && !more {
		return
	}
	c := t.changeLocked()
	c.WriteTimestamp = c.WriteTimestamp.Max(now.WriteTimestamp)
	if more {
		c.ObservedTimestamps = now.ObservedTimestamps
	}
}

// readKind describes the reads that record adds. The zero value is the one that is validated most strictly.
type readKind struct {
	// candidates, if set, receives the spans instead of the transaction.
	candidates *Candidates
	// isQuery is Batch.isQuery, and isDirect is set for a batch without a View.
	isQuery, isDirect bool
}

// record adds spans that were read at readAt to the refresh spans. If another goroutine's refresh has moved the
// transaction since, it first refreshes the spans up to there.
func (t *Txn) record(ctx context.Context, spans []kvpb.Span, readAt hlc.Timestamp, kind readKind) error {
	if !t.options.AsOf.IsEmpty() {
		return nil // A historical transaction never refreshes.
	}
	if t.options.Isolation == kvpb.Serializable {
		if err := t.noteRead(ctx, spans, readAt, kind); err != nil {
			return err
		}
	}
	for {
		t.mu.Lock()
		present := t.txn.ReadTimestamp
		if present.Less(readAt) && t.hasNoReadsLocked() {
			c := t.changeLocked()
			c.ReadTimestamp, c.WriteTimestamp = readAt, c.WriteTimestamp.Max(readAt)
			present = readAt
		}
		if present == readAt {
			if kind.candidates == nil || !t.addCandidatesLocked(kind.candidates, spans) {
				for _, s := range spans {
					t.reads.add(s)
				}
			}
			t.mu.Unlock()
			return nil
		}
		t.mu.Unlock()
		if present.Less(readAt) {
			if err := t.refreshTo(ctx, readAt); err != nil {
				return err
			}
			continue
		}
		if err := t.refreshSpans(ctx, spans, readAt, present); err != nil {
			return err
		}
		readAt = present
	}
}

// refreshTo moves the read timestamp forward if none of the transaction's reads has changed.
func (t *Txn) refreshTo(ctx context.Context, to hlc.Timestamp) error {
	for {
		t.mu.Lock()
		if t.txn.ReadTimestamp.Less(to) {
			t.deferReadsLocked(nil, false)
		}
		from, version, spans := t.txn.ReadTimestamp, t.reads.version, t.refreshSpansLocked()
		if !t.options.AsOf.IsEmpty() {
			t.mu.Unlock()
			return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable, At: to}
		}
		t.mu.Unlock()
		if to.LessEq(from) {
			return nil
		}
		if err := t.refreshSpans(ctx, spans, from, to); err != nil {
			return err
		}
		t.mu.Lock()
		if t.txn.ReadTimestamp == from && t.reads.version == version {
			c := t.changeLocked()
			c.ReadTimestamp, c.WriteTimestamp = to, c.WriteTimestamp.Max(to)
			t.mu.Unlock()
			return nil
		}
		t.mu.Unlock() // Another goroutine has read or refreshed in the meantime, so try again.
	}
}

// refreshSpans checks that nothing in the spans has changed between two
// timestamps.
func (t *Txn) refreshSpans(ctx context.Context, spans []kvpb.Span, from, to hlc.Timestamp) error {
	if len(spans) == 0 || faultinject.Broken(faultinject.RefreshChecksReads) {
		return nil
	}
	spans = mergeSpans(spans)
	if err := t.logReads(spans, to); err != nil {
		return err
	}
	t.mu.Lock()
	c := *t.txn
	t.mu.Unlock()
	c.ReadTimestamp, c.WriteTimestamp = to, c.WriteTimestamp.Max(to)
	b := &kvpb.BatchRequest{
		Header: kvpb.Header{Txn: &c, Gateway: t.gateway()}, Requests: kvpb.RefreshRequests(spans, from),
	}
	response, err := t.db.config.Sender.Send(ctx, b)
	for pushes := 0; err != nil && pushes < maxRefreshPushes && t.db.pushPast(ctx, err, &c, spans); pushes++ {
		response, err = t.db.config.Sender.Send(ctx, b)
	}
	if err != nil {
		return err
	}
	if response.Txn != nil {
		t.mu.Lock()
		t.adoptLocked(response.Txn)
		t.mu.Unlock()
	}
	return nil
}

const (
	// maxRefreshPushes limits the transactions that one refresh pushes.
	maxRefreshPushes = 16
	// refreshPushTimeout limits the wait for a transaction that is committing, which no deadlock search observes.
	refreshPushTimeout = time.Second
)

// pushPast reports whether a refresh of the spans that failed with err is worth repeating. That is the case if it met
// an intent, whose transaction has now been moved above the read timestamp of refresher.
//
// A first attempt pushes only a prepared transaction, because the others normally end soon. A restarted transaction
// pushes all. It has kept its locks, so the owner of the intent may be waiting for it, and every further attempt would
// fail in the same way.
func (db *DB) pushPast(ctx context.Context, err error, refresher *kvpb.Transaction, spans []kvpb.Span) bool {
	failed, ok := errors.AsType[*kvpb.TransactionRetryError](err)
	if !ok || failed.Conflict.ID.IsZero() {
		return false
	}
	if refresher.Epoch > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, refreshPushTimeout)
		defer cancel()
	} else if state, err := db.PreparedState(ctx, failed.Conflict); err != nil || state != Prepared {
		return false
	}
	pushed, err := db.sendPush(ctx, kvpb.PushTxn,
		&kvpb.PushArgs{Pushee: failed.Conflict, Type: kvpb.PushTimestamp, PushTo: refresher.ReadTimestamp})
	if err != nil {
		return false
	}
	awaitRelease(ctx, db.release(pushed.Txn, spans))
	return true
}

// fail processes an error that Send or Commit is about to return. After a retryable error, the transaction can only be
// restarted or rolled back.
func (t *Txn) fail(err error) error {
	e, ok := errors.AsType[*kvpb.Error](err)
	detail := err
	if ok {
		detail = e.Detail
	}
	switch d := detail.(type) {
	case *kvpb.TransactionAbortedError:
		t.mu.Lock()
		t.failed = err
		t.victim = d.Reason == kvpb.AbortDeadlock && t.lockLog.on
		if t.victim {
			t.mu.Unlock()
		} else {
			t.abandon()
		}
		return err
	case *kvpb.TransactionRetryError:
	case *kvpb.UncertaintyError:
		err = &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable, Key: d.Key, At: d.Existing}
	case *kvpb.WriteTooOldError:
		err = tooOldRetry(d)
	default:
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	retry, ok := errors.AsType[*kvpb.TransactionRetryError](err)
	if ok && t.options.Isolation == kvpb.ReadCommitted && retry.Reason != kvpb.RetryLockLost {
		return err // Only the statement fails, because no other has used its snapshot.
	}
	t.failed = err
	if ok && t.txn.WriteTimestamp.Less(retry.At) {
		t.changeLocked().WriteTimestamp = retry.At // Restart begins at this timestamp.
	}
	return err
}
