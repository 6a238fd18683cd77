package txn

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/commit"
)

// commitWrites performs commit.CommitWrites with a batch of point writes. It is called with t.mu held and unlocks it.
func (t *Txn) commitWrites(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	if invariants.Enabled {
		t.assertExclusiveLocked("commits")
	}
	f := commitFailure{start: t.sequence, lastIntentSeq: t.lastIntentSeq}
	responses := make([]kvpb.Response, len(b.Requests))
	direct, places := t.gatherLocked(b, responses)
	f.directs, f.places = len(direct), places
	hadIntents := t.hasIntents
	e := t.beginEndingLocked(direct)
	e.header = kvpb.Header{Wait: b.Wait, LockTimeout: b.LockTimeout}
	t.mu.Unlock()

	began := time.Now()
	f.sent = hlc.Timestamp{WallTime: t.db.config.Clock.PhysicalNow()}
	final := e.run(ctx, commit.ForWrites(t.options.Isolation.IsWeak(), len(e.writes) > 0))
	if observe := t.db.config.OnCommit; observe != nil {
		observe(time.Since(began), e.err)
	}
	defer t.releaseLateNames()
	t.mu.Lock()
	f.err = e.err
	switch final {
	case commit.Fail:
		t.hasIntents = true
		return nil, t.commitFailed(ctx, &f)
	case commit.Recover:
		t.hasIntents = true
		t.mu.Unlock()
		if err := t.resolveAmbiguousCommit(ctx, &f); err != nil {
			return nil, err
		}
		return responses, nil
	}
	if invariants.Enabled {
		t.assertCommitLocked(e.ended)
	}
	t.state, t.status, t.commit = stateEnded, kvpb.Committed, e.ended.WriteTimestamp
	t.db.heartbeats.remove(t)
	c := *t.txn
	t.mu.Unlock()

	c.Status, c.ReadTimestamp, c.WriteTimestamp = kvpb.Committed, e.ended.ReadTimestamp, e.ended.WriteTimestamp
	switch {
	case final == commit.Finalize:
		t.db.finishParallelCommit(&c, e.end.EndTxn.LockSpans)
	case len(e.ended.LockSpans) > 0:
		t.db.release(&c, e.ended.LockSpans)
	}
	leftNothing := final == commit.Release && len(e.ended.LockSpans) == 0
	inOnePhase := !hadIntents && e.end.EndTxn.Parallel && leftNothing
	if observe := t.db.config.OnDistributedCommit; observe != nil && !inOnePhase {
		observe()
	}
	if places == nil {
		copy(responses, e.responses)
	}
	for i, at := range places {
		responses[at] = e.responses[i]
	}
	return responses, nil
}

// gatherLocked prepares a batch of commit.PointWrites for sending with the commit. Writes to keys that are already in
// the write buffer are applied to the buffer. The others can be sent unchanged and are returned as direct, with their
// indexes in the batch in places (nil if all writes are direct).
func (t *Txn) gatherLocked(b *Batch, responses []kvpb.Response) (direct []kvpb.Request, places []int) {
	if len(b.Requests) == 0 {
		return nil, nil
	}
	direct = make([]kvpb.Request, 0, len(b.Requests)+t.buffer.count+1) // The last slot is for the EndTxn.
	for i := range b.Requests {
		q := &b.Requests[i]
		if t.buffer.get(q.Key) == nil {
			t.sequence++
			q.Sequence = t.sequence
			direct = append(direct, *q)
			if places != nil {
				places = append(places, i)
			}
			continue
		}
		if places == nil {
			places = make([]int, 0, len(b.Requests))
			for at := range i {
				places = append(places, at)
			}
		}
		if err := t.writeLocked(q, &responses[i], nil); err != nil {
			invariants.Violated("a write that failsOnBufferLocked has passed fails: %v", err)
		}
	}
	return direct, places
}

// beginEndingLocked marks the transaction as committing, and returns the requests of its commit: the direct writes,
// those of the write buffer, and the EndTxn.
func (t *Txn) beginEndingLocked(direct []kvpb.Request) ending {
	t.dropCandidatesLocked()
	t.deferReadsLocked(direct, true)
	t.state = stateCommitting
	buffered := t.buffer.sorted()
	writes := buffered.appendRequests(direct)
	if t.backdater != nil {
		t.written.addWrites(writes[:len(direct)], buffered)
	}
	if len(writes) > 0 {
		t.watched.checks().stamp(writes)
		// The writes have not been sent yet, so they must not keep the leaseholder from moving the read timestamp.
		hadIntents := t.hasIntents
		t.beginIntentsLocked(writes[0].Key)
		t.hasIntents = hadIntents
		t.locks.addWrites(writes[:len(direct)], buffered)
	}
	args := &kvpb.EndTxnArgs{Commit: true, LockSpans: mergeSpans(t.locks.spans), Parallel: true}
	end := kvpb.Request{Kind: kvpb.EndTxn, Key: t.txn.Key, Sequence: t.sequence, EndTxn: args}
	return ending{txn: t, writes: writes, end: end}
}

// ending performs the steps of a commit.Machine for a commit or a preparation.
type ending struct {
	txn    *Txn
	header kvpb.Header // of the batches with writes
	writes []kvpb.Request
	end    kvpb.Request

	responses []kvpb.Response   // to writes
	ended     *kvpb.Transaction // the transaction as the EndTxn has left it
	err       error             // of the last step
}

// run performs the machine's steps and returns the final one.
func (e *ending) run(ctx context.Context, m commit.Machine) commit.Step {
	for !m.Step().IsFinal() {
		m.Advance(e.perform(ctx, m.Step()))
	}
	return m.Step()
}

func (e *ending) perform(ctx context.Context, step commit.Step) commit.Outcome {
	t := e.txn
	switch step {
	case commit.Validate:
		e.err = e.validate(ctx)
	case commit.SendTogether:
		return e.sendTogether(ctx)
	case commit.WriteIntents:
		_, e.err = e.send(ctx, e.header, e.writes, t.maxRefreshes())
	case commit.SendEnd:
		_, e.err = e.send(ctx, kvpb.Header{}, []kvpb.Request{e.end}, 0)
	case commit.SendEndRefreshing:
		_, e.err = e.send(ctx, kvpb.Header{}, []kvpb.Request{e.end}, t.maxRefreshes())
	case commit.ResistPushes:
		e.err = t.resistPushes(ctx)
	case commit.ExtendDeadline:
		at, _ := missedDeadline(e.err)
		e.err = t.commitLater(ctx, &e.end, at)
	}
	return outcomeOf(e.err)
}

// outcomeOf classifies the error of a step, which may be nil.
func outcomeOf(err error) commit.Outcome {
	if err == nil {
		return commit.Succeeded
	}
	if _, missed := missedDeadline(err); missed {
		return commit.Late
	}
	if refusal, ok := errors.AsType[*kvpb.Error](err); ok {
		if _, movable := retryTimestamp(refusal); movable {
			return commit.Pushed
		}
	}
	if mayHaveCommitted(err) {
		return commit.Unknown
	}
	return commit.Refused
}

// validate performs commit.Validate.
func (e *ending) validate(ctx context.Context) error {
	if isFirstAttempt := e.end.EndTxn.Parallel; isFirstAttempt {
		if err := e.txn.approachPresent(ctx); err != nil {
			return err
		}
	}
	return e.txn.refreshWrites(ctx)
}

// refreshWrites makes the transaction's reads and locks valid up to its write timestamp.
func (t *Txn) refreshWrites(ctx context.Context) (err error) {
	t.mu.Lock()
	to := t.txn.WriteTimestamp
	t.mu.Unlock()
	if t.options.Isolation.IsWeak() {
		err = t.validateWatchedReads(ctx, to)
	} else {
		err = t.refreshOrBackdate(ctx, to)
	}
	if err != nil {
		return err
	}
	return t.confirmLocks(ctx, to)
}

// sendTogether performs commit.SendTogether.
func (e *ending) sendTogether(ctx context.Context) commit.Outcome {
	var response *kvpb.BatchResponse
	response, e.err = e.send(ctx, e.header, append(e.writes, e.end), 1)
	outcome := outcomeOf(e.err)
	if outcome == commit.Succeeded && e.ended.Status == kvpb.Staging {
		outcome = commit.Staged
		if e.ended.WriteTimestamp.Less(response.Txn.WriteTimestamp) {
			outcome = commit.StagedTooEarly
		}
	}
	if outcome != commit.Succeeded && outcome != commit.Staged {
		args := *e.end.EndTxn // The earlier request may still be in use.
		args.Parallel, e.end.EndTxn = false, &args
		e.txn.mu.Lock()
		defer e.txn.mu.Unlock()
		e.txn.hasIntents = e.txn.hasIntents || len(e.writes) > 0
	}
	return outcome
}

// send sends the writes, the EndTxn or both, and keeps their responses.
func (e *ending) send(
	ctx context.Context, header kvpb.Header, requests []kvpb.Request, refreshes int,
) (*kvpb.BatchResponse, error) {
	response, _, err := e.txn.sendWithRefresh(ctx, &kvpb.BatchRequest{Header: header, Requests: requests}, refreshes)
	if err != nil {
		return nil, err
	}
	if requests[0].Kind != kvpb.EndTxn {
		e.responses = response.Responses
	}
	if last := len(requests) - 1; requests[last].Kind == kvpb.EndTxn {
		e.ended = cmp.Or(response.Responses[last].Txn, response.Txn)
	}
	return response, nil
}
