package txn

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Commit commits the transaction. After a *kvpb.TransactionRetryError or *kvpb.TransactionAbortedError it can be
// restarted. A *kvpb.AmbiguousResultError means that the outcome cannot be determined. After any other error the
// transaction has not committed.
func (t *Txn) Commit(ctx context.Context) error {
	_, err := t.commitWith(ctx, &Batch{})
	return err
}

// commitWith commits the transaction together with a batch of point writes.
func (t *Txn) commitWith(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	defer t.releaseBuffer()
	t.mu.Lock()
	if err := t.usableLocked(); err != nil {
		t.mu.Unlock()
		return nil, err
	}
	if len(t.flushes) > 0 || t.buffer.dataBytes()+requestBytes(b.Requests) > maxCommitBytes {
		t.mu.Unlock()
		return t.commitLarge(ctx, b)
	}
	if invariants.Enabled {
		t.assertExclusiveLocked("commits")
	}
	start := t.sequence
	var responses []kvpb.Response
	if len(b.Requests) > 0 {
		responses = make([]kvpb.Response, len(b.Requests))
	}
	direct, places, ok := t.gatherLocked(b, responses)
	if !ok {
		t.undoLocked(start)
		t.mu.Unlock()
		// The batch has conditions on keys that it also writes, so buffer it first and commit afterwards.
		before := *b
		before.Commit = false
		responses, err := t.sendBuffered(ctx, &before)
		if err != nil {
			return nil, err
		}
		return responses, t.Commit(ctx)
	}
	t.dropCandidatesLocked()
	t.deferReadsLocked(direct, true)
	buffered := t.buffer.sorted()
	requests := buffered.appendRequests(direct)
	if len(requests) > 0 && len(t.held.reads) > 0 {
		t.held.checks().stamp(requests)
	}
	if len(requests) == 0 && !t.hasIntents {
		return responses, t.commitReads(ctx)
	}
	if t.backdater != nil {
		t.written.addWrites(requests[:len(direct)], buffered)
	}
	t.state = stateCommitting
	hadIntents, lastIntentSeq := t.hasIntents, t.lastIntentSeq
	if len(requests) > 0 {
		t.beginIntentsLocked(requests[0].Key)
		t.locks.addWrites(requests[:len(direct)], buffered)
		// beginIntentsLocked has set hasIntents, but the commit's writes have not been sent yet. Restore it, so that
		// exchange can still let the server move the read timestamp (a server-side refresh).
		t.hasIntents = hadIntents
	}
	end := kvpb.Request{Kind: kvpb.EndTxn, Key: t.txn.Key, Sequence: t.sequence, EndTxn: &kvpb.EndTxnArgs{
		Commit: true, LockSpans: mergeSpans(t.locks.spans), Parallel: true,
	}}
	header := kvpb.Header{Wait: b.Wait, LockTimeout: b.LockTimeout}
	t.mu.Unlock()

	began, sent := time.Now(), hlc.Timestamp{WallTime: t.db.config.Clock.PhysicalNow()}
	got, ended, err := t.finish(ctx, header, requests, end)
	if observe := t.db.config.OnCommit; observe != nil {
		observe(time.Since(began), err)
	}
	defer t.releaseLateNames()
	t.mu.Lock()
	if err != nil {
		t.hasIntents = true
		failure := commitFailure{
			err: err, start: start, lastIntentSeq: lastIntentSeq, directs: len(direct), places: places, sent: sent,
		}
		if !failure.mayHaveCommitted() {
			return nil, t.commitFailed(ctx, &failure)
		}
		t.mu.Unlock()
		if err := t.resolveAmbiguousCommit(ctx, &failure); err != nil {
			return nil, err
		}
		return responses, nil
	}
	if places == nil {
		copy(responses, got)
	}
	for i, at := range places {
		responses[at] = got[i]
	}
	if invariants.Enabled {
		t.assertCommitLocked(ended)
	}
	t.state, t.status = stateEnded, kvpb.Committed
	t.commit = ended.WriteTimestamp
	t.db.heartbeats.remove(t)
	c := *t.txn
	t.mu.Unlock()
	c.Status, c.ReadTimestamp, c.WriteTimestamp = kvpb.Committed, ended.ReadTimestamp, ended.WriteTimestamp
	inOnePhase := !hadIntents && end.EndTxn.Parallel && ended.Status != kvpb.Staging && len(ended.LockSpans) == 0
	if observe := t.db.config.OnDistributedCommit; observe != nil && !inOnePhase {
		observe()
	}
	switch {
	case ended.Status == kvpb.Staging:
		t.db.finishParallelCommit(&c, end.EndTxn.LockSpans)
	case len(ended.LockSpans) > 0:
		t.db.release(&c, ended.LockSpans)
	}
	return responses, nil
}

// maxCommitBytes limits the writes that are sent with the EndTxn. A larger buffer is flushed as intents first.
const maxCommitBytes = 8 << 20

func requestBytes(requests []kvpb.Request) (sum int) {
	for i := range requests {
		sum += len(requests[i].Key) + len(requests[i].Value)
	}
	return sum
}

// commitLarge flushes all writes as intents and then commits.
func (t *Txn) commitLarge(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	var responses []kvpb.Response
	if len(b.Requests) > 0 {
		before := *b
		before.Commit = false
		var err error
		if responses, err = t.sendBuffered(ctx, &before); err != nil {
			return nil, err
		}
	}
	if err := t.Flush(ctx); err != nil {
		return nil, err
	}
	return responses, t.Commit(ctx)
}

// maxLinear is the largest batch in which duplicate keys are found by comparing all pairs.
const maxLinear = 16

// gatherLocked prepares a batch of writes for sending with the commit. Writes to keys that are already in the write
// buffer are applied to the buffer. The others can be sent unchanged and are returned as direct, with their indexes in
// the batch in places (nil if all writes are direct). ok is false if two writes have the same key or a condition on a
// buffered key fails.
func (t *Txn) gatherLocked(b *Batch, responses []kvpb.Response) (direct []kvpb.Request, places []int, ok bool) {
	if len(b.Requests) == 0 {
		return nil, nil, true
	}
	var seen map[string]struct{}
	if len(b.Requests) > maxLinear {
		seen = make(map[string]struct{}, len(b.Requests))
	}
	direct = make([]kvpb.Request, 0, len(b.Requests)+t.buffer.count+1) // The last slot is for the EndTxn.
	for i := range b.Requests {
		q := &b.Requests[i]
		if seen != nil {
			if _, again := seen[string(q.Key)]; again {
				return nil, nil, false
			}
			seen[string(q.Key)] = struct{}{}
		} else if slices.ContainsFunc(b.Requests[:i], func(other kvpb.Request) bool {
			return bytes.Equal(other.Key, q.Key)
		}) {
			return nil, nil, false
		}
		if t.buffer.get(q.Key) != nil {
			if places == nil {
				places = make([]int, 0, len(b.Requests))
				for at := range i {
					places = append(places, at)
				}
			}
			if err := t.writeLocked(q, &responses[i], nil); err != nil {
				return nil, nil, false
			}
			continue
		}
		t.sequence++
		q.Sequence = t.sequence
		direct = append(direct, *q)
		if places != nil {
			places = append(places, i)
		}
	}
	return direct, places, true
}

// finish sends the writes and the EndTxn. It first tries a single batch, which is a one-phase commit on one range and a
// parallel commit on several. If concurrent reads keep pushing the transaction, it writes the intents first, which
// stops the pushes, and then sends the EndTxn.
func (t *Txn) finish(
	ctx context.Context, header kvpb.Header, requests []kvpb.Request, end kvpb.Request,
) ([]kvpb.Response, *kvpb.Transaction, error) {
	if err := t.approachPresent(ctx); err != nil {
		return nil, nil, err
	}
	if err := t.refreshWrites(ctx); err != nil {
		return nil, nil, err
	}
	whole := append(requests, end)
	response, _, err := t.sendWithRefresh(ctx, &kvpb.BatchRequest{Header: header, Requests: whole}, 1)
	var got []kvpb.Response
	if err == nil {
		ended := endedTxn(response)
		if ended.Status != kvpb.Staging || response.Txn.WriteTimestamp.LessEq(ended.WriteTimestamp) {
			return response.Responses, ended, nil
		}
		// A write was pushed above the staging timestamp, so the transaction is not committed.
		got = response.Responses[:len(requests)]
	} else if e, ok := errors.AsType[*kvpb.Error](err); !ok {
		return nil, nil, err
	} else if at, missed := missedDeadline(e); missed {
		if err := t.commitLater(ctx, &end, at); err != nil {
			return nil, nil, err
		}
	} else if _, movable := retryTimestamp(e); !movable {
		return nil, nil, err
	}
	end.EndTxn.Parallel = false
	t.mu.Lock()
	t.hasIntents = t.hasIntents || len(requests) > 0
	t.mu.Unlock()
	if len(requests) > 0 && got == nil {
		writes := &kvpb.BatchRequest{Header: header, Requests: requests}
		written, _, err := t.sendWithRefresh(ctx, writes, t.maxRefreshes())
		if err != nil {
			return nil, nil, err
		}
		got = written.Responses
	}
	ended, err := t.end(ctx, &end)
	return got, ended, err
}

func endedTxn(response *kvpb.BatchResponse) *kvpb.Transaction {
	if t := response.Responses[len(response.Responses)-1].Txn; t != nil {
		return t
	}
	return response.Txn
}

// refreshWrites makes the transaction's reads and locks valid up to its write timestamp.
func (t *Txn) refreshWrites(ctx context.Context) (err error) {
	t.mu.Lock()
	to := t.txn.WriteTimestamp
	t.mu.Unlock()
	if t.options.Isolation.IsWeak() {
		err = t.validateHeldReads(ctx, to)
	} else {
		err = t.refreshOrBackdate(ctx, to)
	}
	if err != nil {
		return err
	}
	return t.confirmLocks(ctx, to)
}

// commitReads commits a transaction that has no writes. Its reads are all valid at its read timestamp, so no EndTxn is
// needed. Because no transaction record tells waiters that it has ended, it waits briefly for its locks to be released
// before it returns. It is called with t.mu held and unlocks it.
func (t *Txn) commitReads(ctx context.Context) error {
	at, locks := t.txn.ReadTimestamp, t.excludesOthersLocked()
	if locks || t.session != nil || (!t.deadline.IsEmpty() && t.deadline.Less(at)) {
		t.state = stateCommitting
		t.mu.Unlock()
		err := t.extendDeadline(ctx, at)
		if err == nil && !locks {
			err = t.session.confirm(ctx, at)
		} else if err == nil {
			err = t.confirmLocks(ctx, at)
			if err == nil {
				err = t.confirmPending(ctx)
			}
		}
		t.mu.Lock()
		t.state.stopCommitting()
		t.lateNames = nil // t.locks has them.
		if err != nil {
			t.failed = err
			t.mu.Unlock()
			return t.fail(err)
		}
	}
	t.state, t.status, t.commit = stateEnded, kvpb.Committed, at
	if t.locks.empty() {
		t.mu.Unlock()
		return nil
	}
	c := t.changeLocked()
	c.Status, c.WriteTimestamp = kvpb.Committed, c.ReadTimestamp
	t.db.heartbeats.remove(t)
	spans := mergeSpans(t.locks.spans)
	t.mu.Unlock()
	if c.PersistsLocks {
		// Deleting stored locks can take long, so the record must tell waiters that the transaction has ended.
		awaitRelease(ctx, t.db.abort(c, spans))
	} else {
		awaitRelease(ctx, t.db.release(c, spans))
	}
	return nil
}

// commitFailure describes a failed commit and its batch.
type commitFailure struct {
	err                  error
	start, lastIntentSeq int32 // the sequence numbers before the batch and of the last intent
	directs              int
	places               []int
	sent                 hlc.Timestamp // see kvpb.PushArgs.Sent
}

// mayHaveCommitted reports whether the transaction may have committed despite the error, or may still commit. That is
// the case if the response was lost, or if the record of a parallel commit is STAGING and a write failed for a
// transient reason, because that write may yet be applied.
//
// Two kinds of failed write rule a commit out. A write that was too old can never succeed at the staging timestamp. A
// write whose condition failed can never appear either, because no later write reuses its sequence number. If it was
// sent twice, the router reports an ambiguous result instead.
func (f *commitFailure) mayHaveCommitted() bool {
	e, replied := errors.AsType[*kvpb.Error](f.err)
	if !replied {
		return !isDefiniteFailure(f.err)
	}
	switch e.Detail.(type) {
	case *kvpb.AmbiguousResultError:
		return true
	case *kvpb.TransactionRetryError, *kvpb.TransactionAbortedError, *kvpb.WriteTooOldError, *kvpb.UncertaintyError,
		*kvpb.ConditionFailedError:
		return false
	default:
		return e.Txn != nil && e.Txn.Status == kvpb.Staging
	}
}

// mapped returns the error with its index translated to the caller's batch.
func (f *commitFailure) mapped() error {
	e, replied := errors.AsType[*kvpb.Error](f.err)
	if !replied || e.Index < 0 {
		return f.err
	}
	index := -1
	if int(e.Index) < f.directs {
		index = int(e.Index)
		if f.places != nil {
			index = f.places[e.Index]
		}
	}
	return withIndex(e, index)
}

// settleTimeout limits how long a commit with an unknown outcome blocks its caller, even after its context has ended.
// It is long enough for another replica to take over the lease and report the outcome.
const settleTimeout = 6 * time.Second

// resolveAmbiguousCommit determines the outcome of an ambiguous commit, and aborts the transaction if it has not
// committed. It returns nil if it has, and *kvpb.AmbiguousResultError if the outcome cannot be determined.
func (t *Txn) resolveAmbiguousCommit(ctx context.Context, f *commitFailure) error {
	t.mu.Lock()
	present, spans := t.txn, mergeSpans(t.locks.spans)
	t.mu.Unlock()
	settleCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), settleTimeout)
	defer cancel()
	response, err := t.db.config.Sender.Send(settleCtx, &kvpb.BatchRequest{
		Header: kvpb.Header{Gateway: t.db.config.Node},
		Requests: []kvpb.Request{{Kind: kvpb.RecoverTxn, Key: present.Key,
			Push: &kvpb.PushArgs{Pushee: present.TxnMeta, Recover: kvpb.RecoverSettle, Sent: f.sent}}},
	})
	known := err == nil && response.Responses[0].Found && response.Responses[0].Txn != nil
	switch {
	case known && response.Responses[0].Txn.Status == kvpb.Committed:
		faultinject.Reach(faultinject.LostCommitSucceeded)
		record := response.Responses[0].Txn
		t.mu.Lock()
		t.state, t.status, t.commit = stateEnded, kvpb.Committed, record.WriteTimestamp
		t.db.heartbeats.remove(t)
		t.mu.Unlock()
		c := *present
		c.Status, c.ReadTimestamp, c.WriteTimestamp = kvpb.Committed, record.ReadTimestamp, record.WriteTimestamp
		t.db.release(&c, record.LockSpans)
		return nil
	case known:
		faultinject.Reach(faultinject.LostCommitFailed)
		err := f.mapped()
		aborted := &kvpb.Error{Detail: &kvpb.TransactionAbortedError{Reason: kvpb.AbortPushed}, Index: -1, Txn: present}
		if e, replied := errors.AsType[*kvpb.Error](err); !replied ||
			errors.As(e.Detail, new(*kvpb.AmbiguousResultError)) {
			err = aborted
		}
		t.mu.Lock()
		t.state.stopCommitting()
		t.failed = aborted
		t.abandon()
		return err
	}
	faultinject.Reach(faultinject.LostCommitUnknown)
	t.mu.Lock()
	t.state = stateEnded
	t.db.heartbeats.remove(t)
	t.mu.Unlock()
	// Abort the transaction in case it has not committed. This has no effect if it has.
	t.db.abort(present, spans)
	if e, replied := errors.AsType[*kvpb.Error](f.err); !replied ||
		!errors.As(e.Detail, new(*kvpb.AmbiguousResultError)) {
		return &kvpb.AmbiguousResultError{Cause: f.err.Error()}
	}
	return f.err
}

// commitFailed restores the transaction's state after a commit that has certainly failed, and returns the error for the
// caller. It is called with t.mu held and unlocks it.
func (t *Txn) commitFailed(ctx context.Context, f *commitFailure) error {
	t.state.stopCommitting()
	// The transaction may continue after this error, so roll back the writes of the failed batch, some of which may
	// have become intents. Writes that were buffered before the batch stay in the buffer and are sent again by the next
	// commit.
	t.lastIntentSeq = max(f.lastIntentSeq, t.sequence)
	t.undoLocked(f.start)
	if retry := deferredCheckFailed(f.err, t.buffer.get); retry != nil {
		defer t.mu.Unlock()
		t.failed = retry
		return retry
	}
	readAt := t.txn.ReadTimestamp
	t.mu.Unlock()
	if !IsRetryable(f.err) {
		if err := t.resumeDeferredReads(ctx); err != nil {
			t.mu.Lock()
			t.failed = f.mapped() // The reads are no longer protected, so the transaction must not commit.
			t.mu.Unlock()
		}
	}
	if condition, ok := errors.AsType[*kvpb.ConditionFailedError](f.err); ok {
		// A failed condition has revealed the key's value, so record it as a read. Use the read timestamp in the error,
		// because the range may have moved it forward.
		if e, ok := errors.AsType[*kvpb.Error](f.err); ok && e.Txn != nil {
			readAt = readAt.Max(e.Txn.ReadTimestamp)
		}
		if err := t.record(ctx, []kvpb.Span{{Key: condition.Key}}, readAt, readKind{}); err != nil {
			return t.fail(err)
		}
	}
	return t.fail(f.mapped())
}

// isDefiniteFailure reports whether an error that the coordinator produced proves that the transaction has not
// committed.
func isDefiniteFailure(err error) bool {
	return errors.As(err, new(*kvpb.TransactionRetryError)) || errors.As(err, new(*kvpb.TransactionAbortedError))
}

// releaseTimeout limits how long a caller waits for its locks to be released.
const releaseTimeout = time.Second

// awaitRelease waits up to releaseTimeout for locks to be released.
func awaitRelease(ctx context.Context, done <-chan struct{}) {
	select {
	case <-done:
		return
	default:
	}
	timer := time.NewTimer(releaseTimeout)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
	case <-ctx.Done():
	}
}

// Rollback aborts the transaction. It waits briefly for its locks to be released, which otherwise continues in the
// background. It returns nil unless ctx has ended.
func (t *Txn) Rollback(ctx context.Context) error {
	defer t.releaseBuffer()
	t.mu.Lock()
	if t.state.over() {
		t.mu.Unlock()
		return nil
	}
	if len(t.flushes) > 0 {
		t.mu.Unlock()
		t.cancelFlushes()
		t.mu.Lock()
	}
	wasAborted := t.status == kvpb.Aborted
	t.state, t.status = stateEnded, kvpb.Aborted
	c := t.changeLocked()
	c.Status = kvpb.Aborted
	t.buffer.reset()
	t.reads.reset()
	t.db.heartbeats.remove(t)
	spans := mergeSpans(t.locks.spans)
	needsAbort := t.hasIntents || t.interrupted || c.PersistsLocks
	t.mu.Unlock()
	if wasAborted || len(spans) == 0 {
		return nil
	}
	var done <-chan struct{}
	if needsAbort {
		done = t.db.abort(c, spans)
	} else {
		done = t.db.release(c, spans)
	}
	awaitRelease(ctx, done)
	return ctx.Err()
}
