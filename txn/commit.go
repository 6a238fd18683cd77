package txn

import (
	"bytes"
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/commit"
)

// Commit commits the transaction. After a *kvpb.TransactionRetryError or *kvpb.TransactionAbortedError it can be
// restarted. A *kvpb.AmbiguousResultError means that the outcome cannot be determined. After any other error the
// transaction has not committed.
func (t *Txn) Commit(ctx context.Context) error {
	_, err := t.commitWith(ctx, &Batch{})
	return err
}

// commitWith commits the transaction together with a batch. Package commit chooses the protocol.
func (t *Txn) commitWith(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	defer t.releaseBuffer()
	var responses []kvpb.Response
	for {
		t.mu.Lock()
		err := t.usableLocked()
		if err != nil {
			t.mu.Unlock()
			return nil, err
		}
		switch start := commit.Begin(t.situationLocked(b.Requests)); start {
		case commit.SendBatch:
			t.mu.Unlock()
			alone := *b
			alone.Commit, b = false, &Batch{}
			responses, err = t.Send(ctx, &alone)
		case commit.Flush:
			t.mu.Unlock()
			err = t.Flush(ctx)
		case commit.ReadOnce:
			return t.readOnce(ctx, b)
		case commit.EndReads, commit.ConfirmReads:
			return responses, t.commitReads(ctx, start)
		case commit.CommitWrites:
			own, err := t.commitWrites(ctx, b)
			if len(b.Requests) > 0 {
				responses = own
			}
			return responses, err
		}
		if err != nil {
			return nil, err
		}
	}
}

// situationLocked describes the transaction for a commit with the given requests.
func (t *Txn) situationLocked(requests []kvpb.Request) commit.Situation {
	s := commit.Situation{
		HasWrites:     !t.buffer.empty() || t.hasIntents,
		Flushing:      len(t.flushes) > 0,
		Bytes:         t.buffer.dataBytes() + requestBytes(requests),
		ReliesOnLocks: t.excludesOthersLocked() || t.session != nil,
		PastDeadline:  !t.deadline.IsEmpty() && t.deadline.Less(t.txn.ReadTimestamp),
	}
	hasNoDeadline := t.deadline.IsEmpty() && t.session == nil
	s.Untouched = t.hasNoReadsLocked() && t.buffer.empty() && t.locks.empty() && hasNoDeadline
	switch kinds := classify(requests); {
	case len(requests) == 0:
		s.Batch = commit.NoRequests
	case kinds == requestKinds{reads: true}:
		s.Batch = commit.PlainReads
	case kinds.reads, kinds.ranges, repeatsKey(requests), t.failsOnBufferLocked(requests):
		s.Batch = commit.OtherRequests
	default:
		s.Batch = commit.PointWrites
	}
	return s
}

// maxLinear is the largest batch in which duplicate keys are found by comparing all pairs.
const maxLinear = 16

// repeatsKey reports whether two of the requests have the same key.
func repeatsKey(requests []kvpb.Request) bool {
	if len(requests) > maxLinear {
		distinct := make(map[string]struct{}, len(requests))
		for i := range requests {
			distinct[string(requests[i].Key)] = struct{}{}
		}
		return len(distinct) < len(requests)
	}
	for i := range requests {
		for j := range i {
			if bytes.Equal(requests[i].Key, requests[j].Key) {
				return true
			}
		}
	}
	return false
}

// failsOnBufferLocked reports whether a conditional write or an increment would fail on a value in the write buffer.
func (t *Txn) failsOnBufferLocked(requests []kvpb.Request) bool {
	for i := range requests {
		q := &requests[i]
		if q.Kind != kvpb.ConditionalPut && q.Kind != kvpb.Increment {
			continue
		}
		if k := t.buffer.get(q.Key); k != nil {
			if _, err := valueAfter(q, k.newest().Value); err != nil {
				return true
			}
		}
	}
	return false
}

// readOnce performs commit.ReadOnce. It is called with t.mu held and unlocks it.
func (t *Txn) readOnce(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	for i := range b.Requests {
		b.Requests[i].Sequence = t.sequence
	}
	t.mu.Unlock()
	response, readAt, err := t.sendWithRefresh(ctx,
		&kvpb.BatchRequest{Header: b.header(), Requests: b.Requests}, t.maxRefreshes())
	if err != nil {
		return nil, t.fail(err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.state, t.status, t.commit = stateEnded, kvpb.Committed, readAt
	return response.Responses, nil
}

func requestBytes(requests []kvpb.Request) (sum int) {
	for i := range requests {
		sum += len(requests[i].Key) + len(requests[i].Value)
	}
	return sum
}

// commitReads performs commit.EndReads or commit.ConfirmReads. Because no transaction record tells waiters that the
// transaction has ended, it waits briefly for its locks to be released. It is called with t.mu held and unlocks it.
func (t *Txn) commitReads(ctx context.Context, start commit.Start) error {
	if invariants.Enabled {
		t.assertExclusiveLocked("commits")
	}
	t.dropCandidatesLocked()
	at := t.txn.ReadTimestamp
	if start == commit.ConfirmReads {
		excludesOthers := t.excludesOthersLocked()
		t.state = stateCommitting
		t.mu.Unlock()
		err := t.confirmReads(ctx, at, excludesOthers)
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

// confirmReads checks that the transaction's deadline and the locks that it relies on have lasted until a timestamp.
func (t *Txn) confirmReads(ctx context.Context, at hlc.Timestamp, excludesOthers bool) error {
	if err := t.extendDeadline(ctx, at); err != nil {
		return err
	}
	if !excludesOthers {
		return t.sessionLocks().confirm(ctx, at)
	}
	if err := t.confirmLocks(ctx, at); err != nil {
		return err
	}
	return t.confirmPending(ctx)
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
