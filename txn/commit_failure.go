package txn

import (
	"context"
	"errors"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// commitFailure describes a failed commit and its batch.
type commitFailure struct {
	err                  error
	start, lastIntentSeq int32 // the sequence numbers before the batch and of the last intent
	directs              int
	places               []int
	sent                 hlc.Timestamp // see kvpb.PushArgs.Sent
}

// mayHaveCommitted reports whether the transaction may have committed despite err, or may still commit. That is
// the case if the response was lost, or if the record of a parallel commit is STAGING and a write failed for a
// transient reason, because that write may yet be applied.
//
// Two kinds of failed write rule a commit out. A write that was too old can never succeed at the staging timestamp. A
// write whose condition failed can never appear either, because no later write reuses its sequence number. If it was
// sent twice, the router reports an ambiguous result instead.
func mayHaveCommitted(err error) bool {
	e, replied := errors.AsType[*kvpb.Error](err)
	if !replied {
		return !isDefiniteFailure(err)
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
