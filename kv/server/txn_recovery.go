package server

import (
	"context"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// This file implements parallel commits and their recovery. A multi-range commit takes one round of replication: the
// coordinator sends the writes and the EndTxn concurrently. The EndTxn lists the in-flight writes, which are those on
// other ranges than the record's.
//
//	EndTxn ── record: STAGING at ts, in flight {b, c} ──┐
//	Put b  ── intent at or below ts ────────────────────┼→ implicitly committed
//	Put c  ── intent at or below ts ────────────────────┘
//	AnnounceCommit ── the leaseholders release the locks, and read past the intents
//	later, for many transactions at once: FinalizeTxn (record: COMMITTED) ── ResolveIntent ── DeleteTxn
//
// The transaction is committed if and only if its record is COMMITTED, or its record is STAGING and every in-flight
// write has an intent with the record's epoch and the write's sequence number at or below the record's timestamp, or a
// receipt for it. It follows that:
//
//   - An intent that is resolved while the record is STAGING must leave a receipt, because it is the evidence of the
//     commit. That happens only after an announcement, when the next writer of the key arrives.
//   - Only the coordinator and recovery, which first queries the writes, may change a STAGING record. The coordinator
//     does so only if a write was refused for a permanent reason (a newer version or a later read), so that it can
//     never succeed at or below the timestamp. Otherwise it runs recovery too.
//   - A recovery that finds a write missing also prevents it. QueryIntent adds the key to the timestamp cache at the
//     record's timestamp, so a late write lands above it. Two recoveries of one attempt therefore cannot disagree. If
//     one finds all writes, the other can miss one only after intent resolution, when the record is already final.
//   - RecoverTxn names the epoch and timestamp that it has examined. It has no effect if the coordinator has staged
//     another attempt since.

// stagingError means that a staging transaction must be recovered before the batch can continue. It is never returned
// to a client.
type stagingError struct{ record *kvpb.Transaction }

func (e *stagingError) Error() string {
	return "transaction " + e.record.ID.Short() + " may or may not have committed"
}

// maxRecoveries limits the recoveries that one batch runs.
const maxRecoveries = 32

// queriesAtOnce is the number of in-flight writes that one batch queries.
const queriesAtOnce = 128

// stage writes the STAGING record of a parallel commit. That is no heartbeat, because the request may be old.
func (x *execution) stage(end *kvpb.EndTxnArgs, a *kvpb.Response) error {
	t := x.ownTxn()
	t.Status = kvpb.Staging
	t.LastHeartbeat = t.Heard()
	if x.record != nil {
		t.LastHeartbeat = t.LastHeartbeat.Max(x.record.LastHeartbeat)
	}
	record := t.Clone()
	record.LockSpans, record.InFlightWrites, record.ObservedTimestamps = end.LockSpans, end.InFlightWrites, nil
	a.Txn = t
	return x.putRecord(record)
}

// recoverStaging determines whether a staging transaction has committed and finalizes its record. Afterwards the record
// is either final or has been staged again by its coordinator.
func (s *Server) recoverStaging(ctx context.Context, record *kvpb.Transaction) error {
	decision := kvpb.RecoverCommit
	rest := record.InFlightWrites
	if faultinject.Broken(faultinject.RecoveryChecksWrites) {
		rest = nil
	}
	for len(rest) > 0 && decision == kvpb.RecoverCommit {
		n := min(len(rest), queriesAtOnce)
		b := &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node}, Requests: make([]kvpb.Request, n)}
		for i, w := range rest[:n] {
			want := record.TxnMeta
			want.Sequence = w.Sequence
			b.Requests[i] = kvpb.Request{Kind: kvpb.QueryIntent, Key: w.Key, Push: &kvpb.PushArgs{Pushee: want}}
		}
		response, err := s.Router.Send(ctx, b)
		if err != nil {
			return err
		}
		for i := range response.Responses {
			if !response.Responses[i].Found {
				decision = kvpb.RecoverAbort
			}
		}
		rest = rest[n:]
	}
	_, err := s.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node}, Requests: []kvpb.Request{
		{Kind: kvpb.RecoverTxn, Key: record.Key, Push: &kvpb.PushArgs{Pushee: record.TxnMeta, Recover: decision}}}})
	return err
}

// queryIntent reports whether a transaction's write exists. If it does not, the timestamp cache prevents it from ever
// being written at that timestamp.
func (x *execution) queryIntent(r *kvpb.Request, a *kvpb.Response) error {
	intent, err := x.reader.IntentAt(r.Key)
	if err != nil {
		return err
	}
	want := &r.Push.Pushee
	a.Found = intent != nil && intent.Has(want)
	if !a.Found {
		if a.Found, err = x.reader.HasReceipt(r.Key, want.ID); err != nil {
			return err
		}
	}
	if !a.Found {
		x.replica.reads.add(kvpb.Span{Key: r.Key}, want.WriteTimestamp, kvpb.TxnID{})
	}
	return nil
}

// announceCommits evaluates a batch of AnnounceCommit requests.
func (x *execution) announceCommits() error {
	for i := range x.batch.Requests {
		r := &x.batch.Requests[i]
		if r.Kind != kvpb.AnnounceCommit {
			return &requestError{i, malformed("announcements cannot be mixed with other requests")}
		}
		x.replica.locks.CommitAnnounced(r.Resolve, r.Key)
	}
	return nil
}

// cleanUpRecord evaluates a FinalizeTxn or a DeleteTxn request.
func (x *execution) cleanUpRecord(r *kvpb.Request, a *kvpb.Response) error {
	meta := &r.Resolve.Txn
	if r.Kind == kvpb.DeleteTxn {
		return x.writer.Batch.Delete(recordKey(meta), nil)
	}
	record, err := x.loadRecord(meta)
	if err != nil || record == nil {
		return err
	}
	a.Found = record.Status == kvpb.Committed
	if record.Status != kvpb.Staging || record.Epoch != meta.Epoch || record.WriteTimestamp != meta.WriteTimestamp {
		return nil
	}
	a.Found = true
	return x.finalize(record, kvpb.Committed)
}

// finalize stores the final status of a staging or pending transaction.
func (x *execution) finalize(record *kvpb.Transaction, status kvpb.TxnStatus) error {
	record.Status, record.InFlightWrites = status, nil
	record.LastHeartbeat = x.began // Record when the transaction ended.
	x.effects.ended = append(x.effects.ended, record)
	return x.putRecord(record)
}

// recoverTxn evaluates a RecoverTxn request.
func (x *execution) recoverTxn(r *kvpb.Request, a *kvpb.Response) error {
	p := r.Push
	record, err := x.loadRecord(&p.Pushee)
	if err != nil {
		return err
	}
	switch {
	case p.Recover == kvpb.CommitPrepared, p.Recover == kvpb.RollbackPrepared:
		return x.finishPrepared(p, record, a)
	case record == nil && p.Recover == kvpb.RecoverSettle:
		return x.settleUnrecorded(&p.Pushee, p.Sent, a)
	case record == nil:
		a.Txn, _, err = x.pushee(&p.Pushee)
		return err
	case record.Status == kvpb.Committed, record.Status == kvpb.Aborted:
		a.Txn, a.Found = record, true
		return nil
	case p.Recover == kvpb.RecoverSettle && record.Status == kvpb.Staging:
		return &stagingError{record}
	case p.Recover == kvpb.RecoverSettle:
		record.Status = kvpb.Aborted
	case record.Status == kvpb.Pending || record.Epoch != p.Pushee.Epoch ||
		record.WriteTimestamp != p.Pushee.WriteTimestamp:
		a.Txn = record
		return nil
	case p.Recover == kvpb.RecoverCommit:
		faultinject.Reach(faultinject.RecoveryCommitted)
		record.Status = kvpb.Committed
	default:
		faultinject.Reach(faultinject.RecoveryAborted)
		record.Status = kvpb.Aborted
	}
	a.Txn, a.Found = record, true
	return x.finalize(record, record.Status)
}

// settleUnrecorded determines the outcome of a transaction without a record. If it has not committed yet, it is
// aborted.
func (x *execution) settleUnrecorded(meta *kvpb.TxnMeta, sent hlc.Timestamp, a *kvpb.Response) error {
	t := &kvpb.Transaction{TxnMeta: *meta, Status: kvpb.Aborted}
	a.Txn = t
	if may, _ := x.replica.mayRecord(meta, *x.since); may {
		a.Found = true
		x.effects.ended = append(x.effects.ended, t)
		return nil
	}
	switch how, at := x.server.ended.outcome(meta.ID); how {
	case endedCommitted:
		t.Status, t.WriteTimestamp, a.Found = kvpb.Committed, t.WriteTimestamp.Max(at), true
	case endedAborted:
		a.Found = true
	default: // The transaction can no longer commit, but it may have under an earlier lease.
		at, a.Found = x.replica.raft.RecentCommit(meta.ID, sent)
		if !at.IsEmpty() {
			faultinject.Reach(faultinject.CommitWitnessed)
			t.Status, t.WriteTimestamp = kvpb.Committed, at
		}
	}
	return nil
}

// declareCommits lists the transactions that the batch commits in its command, for settleUnrecorded on other replicas.
func (x *execution) declareCommits(c *raftstore.Command) {
	for _, t := range x.effects.ended {
		if t.Status == kvpb.Committed && !faultinject.Broken(faultinject.CommandsDeclareCommits) {
			c.AddCommit(t.ID, t.WriteTimestamp)
		}
	}
}
