package txn

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/commit"
)

// This file implements the coordinator's part of a two-phase commit that an external transaction manager drives.
// Everything that the coordinator would need in order to commit moves into the ranges:
//
//	write buffer ─→ intents
//	locks ────────→ persisted locks, which survive the death of a leaseholder
//	read spans ───→ the transaction record (below Serializable, only those of Batch.Validated)
//
// Any node can then end the transaction with one request. kv/server/prepared.go describes the record.

// maxExistenceReads bounds Txn.existenceReads. Further ones count as ordinary reads.
const maxExistenceReads = 4096

// noteExistenceReads records the keys that a serializable transaction has found and locked without needing their
// values.
func (t *Txn) noteExistenceReads(requests []kvpb.Request, responses []kvpb.Response) {
	for i := range requests {
		if q := &requests[i]; lockedAsExisting(q, &responses[i]) {
			t.mu.Lock()
			if len(t.existenceReads) < maxExistenceReads {
				t.existenceReads = append(t.existenceReads, q.Key)
			}
			t.mu.Unlock()
		}
	}
}

// unprotectedReadsLocked returns the reads that the persisted locks do not keep valid. A change of one of them makes
// readers wait for the prepared transaction, so it leaves out the existence reads, which their locks protect, and the
// reads of the catalog, which the table locks protect.
func (t *Txn) unprotectedReadsLocked() []kvpb.Span {
	protected := map[string]int{}
	if t.reads.condensedBytes == 0 { // Condensing merges the reads of one key.
		for _, key := range t.existenceReads {
			protected[string(key)]++
		}
	}
	var kept []kvpb.Span
	for _, s := range t.reads.spans {
		if len(s.EndKey) == 0 && protected[string(s.Key)] > 0 {
			protected[string(s.Key)]-- // Another read of the same key may have used its value.
		} else if isTableKey(s.Key) || bytes.Compare(s.EndKey, keys.TableMin) > 0 {
			kept = append(kept, s)
		}
	}
	return joinClosest(mergeSpans(kept), maxSpanSetBytes)
}

// Anchor returns the transaction's identity for FinishPrepared and PreparedState. If the transaction has neither
// written nor locked a key yet, its record will be stored on the range of key.
func (t *Txn) Anchor(key []byte) kvpb.TxnMeta {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.anchorLocked(key)
	t.locks.add(kvpb.Span{Key: t.txn.Key})
	t.interrupted = true // A rollback must abort the record, even if there are no intents.
	return t.txn.TxnMeta
}

// Prepare ends the first phase of a two-phase commit. After it has succeeded, the transaction can commit whatever
// fails, and only FinishPrepared ends it; t is of no further use. The transaction keeps its locks, and also takes those
// in names. The caller must call Anchor first.
//
// After an error, the caller must roll the transaction back. A *kvpb.AmbiguousResultError means that the transaction
// may have been prepared. The other errors are those of Commit.
func (t *Txn) Prepare(ctx context.Context, names []NameLock) error {
	if err := t.Flush(ctx); err != nil {
		return err
	}
	t.mu.Lock()
	timeout := t.lockTimeout
	t.mu.Unlock()
	if err := t.LockNames(ctx, names, NameOptions{Timeout: timeout}); err != nil {
		return err
	}
	t.mu.Lock()
	err := t.usableLocked()
	if err == nil {
		t.state = stateCommitting
	}
	t.mu.Unlock()
	if err != nil {
		return err
	}
	if err = t.persistLocks(ctx); err == nil {
		err = t.prepareRecord(ctx)
	}
	t.mu.Lock()
	t.state.stopCommitting()
	t.lateNames = nil
	if err != nil {
		t.mu.Unlock()
		return t.fail(err)
	}
	t.state = statePrepared
	t.db.heartbeats.remove(t)
	t.mu.Unlock()
	return nil
}

// prepareRecord validates the transaction as a commit does, and marks its record as prepared.
func (t *Txn) prepareRecord(ctx context.Context) error {
	// The persisted locks protect the transaction from now on. Its deadline and its locks must have held until now.
	now := t.db.config.Clock.Now()
	if err := t.extendDeadline(ctx, now); err != nil {
		return err
	}
	if err := t.confirmLocks(ctx, now); err != nil {
		return err
	}
	var reads []kvpb.Span
	t.mu.Lock()
	t.guarantees = guarantees{}
	switch {
	case !t.hasIntents:
		// The commit timestamp of a transaction without writes has no effect, so any one will do.
		t.reads.reset()
		t.watched, t.options.AsOf = watched{}, hlc.Timestamp{}
	case t.options.Isolation.IsWeak():
		t.changeLocked().WriteTimestamp = t.txn.WriteTimestamp.Max(now)
		if spans := t.watched.validatedSpans(); len(spans) > 0 {
			reads = joinClosest(mergeSpans(spans), maxSpanSetBytes)
		}
	default:
		reads = t.unprotectedReadsLocked()
	}
	e := ending{txn: t}
	e.end = kvpb.Request{Kind: kvpb.EndTxn, Key: t.txn.Key, Sequence: t.sequence, EndTxn: &kvpb.EndTxnArgs{
		Commit: true, LockSpans: mergeSpans(t.locks.spans), Prepare: &kvpb.Preparation{Reads: reads},
	}}
	t.mu.Unlock()
	ctx, cancel := settling(ctx)
	defer cancel()
	e.run(ctx, commit.ForPrepare(t.options.Isolation.IsWeak()))
	if e.err != nil && !isDefiniteFailure(e.err) {
		return &kvpb.AmbiguousResultError{Cause: e.err.Error()}
	}
	return e.err
}

// settling returns a context that ends settleTimeout after ctx, so that canceling a statement does not leave the
// outcome of a request unknown.
func settling(ctx context.Context) (context.Context, context.CancelFunc) {
	later, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		select {
		case <-time.After(settleTimeout):
			cancel()
		case <-later.Done():
		}
	})
	return later, func() {
		stop()
		cancel()
	}
}

// PreparedState is the progress of a transaction through a two-phase commit.
type PreparedState uint8

// The states. A transaction whose coordinator died before it was prepared becomes Finished within seconds.
const (
	Preparing PreparedState = iota
	Prepared
	Finished
)

// PreparedState returns the state of a transaction that Anchor has described. The errors are those of kv.Router.Send.
func (db *DB) PreparedState(ctx context.Context, meta kvpb.TxnMeta) (PreparedState, error) {
	_, err := db.sendPush(ctx, kvpb.PushTxn, &kvpb.PushArgs{Pushee: meta, Type: kvpb.PushTouch})
	switch alive, ok := errors.AsType[*kvpb.TransactionPushError](err); {
	case !ok:
		return Finished, err
	case alive.Pushee.Prepared != nil:
		return Prepared, nil
	default:
		return Preparing, nil
	}
}

// FinishPrepared commits or rolls back a transaction that PreparedState has reported as Prepared. It returns false if
// another caller has given it the opposite outcome first. Its only error is *kvpb.AmbiguousResultError.
func (db *DB) FinishPrepared(ctx context.Context, meta kvpb.TxnMeta, commits bool) (bool, error) {
	args := &kvpb.PushArgs{Pushee: meta, PushTo: db.config.Clock.Now(), Recover: kvpb.RollbackPrepared}
	if commits {
		args.Recover = kvpb.CommitPrepared
	}
	ctx, cancel := settling(ctx)
	defer cancel()
	response, err := db.sendPush(ctx, kvpb.RecoverTxn, args)
	if err != nil {
		return false, &kvpb.AmbiguousResultError{Cause: err.Error()}
	}
	if !response.Found {
		return false, &kvpb.AmbiguousResultError{Cause: "the transaction has ended and its record has been removed"}
	}
	awaitRelease(ctx, db.release(response.Txn, response.Txn.LockSpans))
	return commits == (response.Txn.Status == kvpb.Committed), nil
}

func (db *DB) sendPush(ctx context.Context, kind kvpb.Kind, args *kvpb.PushArgs) (*kvpb.Response, error) {
	response, err := db.config.Sender.Send(ctx, &kvpb.BatchRequest{
		Header:   kvpb.Header{Gateway: db.config.Node},
		Requests: []kvpb.Request{{Kind: kind, Key: args.Pushee.Key, Push: args}},
	})
	if err != nil {
		return nil, err
	}
	return &response.Responses[0], nil
}
