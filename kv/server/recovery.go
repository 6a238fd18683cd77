package server

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
)

// A commit that spans ranges takes one round of replication: the coordinator
// sends the writes to their ranges and, at the same time, EndTxn with the list
// of those on other ranges than the record's (the writes in flight).
//
//	EndTxn ── record: STAGING at ts, in flight {b, c} ──┐
//	Put b  ── intent at or below ts ────────────────────┼→ committed, from this moment on
//	Put c  ── intent at or below ts ────────────────────┘   (implicitly: nobody wrote it down)
//	EndTxn again, in the background ── record: COMMITTED (explicitly) ── intents resolved
//
// The transaction is committed if and only if its record is STAGING and each
// write in flight is an intent of the record's epoch, at its sequence number,
// at or below the record's timestamp; or the record is COMMITTED. So:
//
//   - No intent of a staging transaction is resolved before its record is
//     COMMITTED or ABORTED: the proof would be gone.
//   - Nobody but its coordinator changes a STAGING record, except through
//     recovery, which looks for the writes first. A coordinator does so only
//     where the attempt is known to have failed: one of the writes was refused
//     for a reason that stays (a newer version, a later read), so that it can't
//     be at or below the timestamp any more. Otherwise it has the fate settled
//     by recovery too.
//   - Whoever finds a write missing has seen to it that it stays so: the key
//     counts as read at the record's timestamp (QueryIntent), and a write that
//     comes late lands above. Two recoveries of one attempt can't disagree: one
//     that finds everything has looked before the other that finds a write
//     missing could, and then only because the intent was resolved, after the
//     record had been decided.
//   - A decision names the epoch and timestamp that it is about (RecoverTxn).
//     If the coordinator has staged anew meanwhile, the decision is void.

// stagingError asks for the recovery of a transaction's commit before the batch
// goes on. It never leaves the server.
type stagingError struct{ record *kvpb.Transaction }

func (e *stagingError) Error() string {
	return "transaction " + e.record.ID.Short() + " may or may not have committed"
}

// maxRecoveries bounds how often one batch has commits recovered.
const maxRecoveries = 32

// queriesAtOnce is how many writes in flight are looked for in one batch.
const queriesAtOnce = 128

// stage writes the record of a transaction that is committed once its writes in
// flight are all there.
func (x *execution) stage(end *kvpb.EndTxnArgs, a *kvpb.Response) error {
	t := x.ownTxn()
	t.Status = kvpb.Staging
	t.LastHeartbeat = x.began
	record := t.Clone()
	record.LockSpans, record.InFlightWrites, record.ObservedTimestamps = end.LockSpans, end.InFlightWrites, nil
	a.Txn = t
	return x.putRecord(record)
}

// recoverStaging learns whether a staging transaction has committed, and has
// that written into its record. Afterwards the record is another one: decided,
// or staged anew by its coordinator.
func (s *Server) recoverStaging(ctx context.Context, record *kvpb.Transaction) error {
	decision := kvpb.RecoverCommit
	rest := record.InFlightWrites
	if rule.Broken(rule.RecoveryLooks) {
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

// queryIntent looks for a transaction's write, and sees to it that it is never
// laid if it is not there.
func (x *execution) queryIntent(r *kvpb.Request, a *kvpb.Response) error {
	intent, err := x.reader.IntentAt(r.Key)
	if err != nil {
		return err
	}
	want := &r.Push.Pushee
	a.Found = intent != nil && intent.Has(want)
	if !a.Found {
		x.replica.reads.add(kvpb.Span{Key: r.Key}, want.WriteTimestamp, kvpb.TxnID{})
	}
	return nil
}

// recoverTxn carries out a RecoverTxn.
func (x *execution) recoverTxn(r *kvpb.Request, a *kvpb.Response) error {
	p := r.Push
	record, err := x.server.loadRecord(&p.Pushee)
	if err != nil {
		return err
	}
	switch {
	case record == nil && p.Recover == kvpb.RecoverSettle:
		return x.settleUnrecorded(&p.Pushee, a)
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
		record.Status = kvpb.Committed
	default:
		record.Status = kvpb.Aborted
	}
	record.InFlightWrites = nil
	record.LastHeartbeat = x.began // when it ended
	a.Txn, a.Found = record, true
	x.effects.ended = record
	return x.putRecord(record)
}

// settleUnrecorded settles a transaction that has no record: if its commit has
// not been carried out here, it never will be.
func (x *execution) settleUnrecorded(meta *kvpb.TxnMeta, a *kvpb.Response) error {
	t := &kvpb.Transaction{TxnMeta: *meta, Status: kvpb.Aborted}
	a.Txn = t
	if may, _ := x.replica.mayRecord(meta, *x.since); may {
		a.Found = true
		x.effects.ended = t
		return nil
	}
	switch how, at := x.server.ended.fate(meta.ID); how {
	case endedCommitted:
		t.Status, t.WriteTimestamp, a.Found = kvpb.Committed, t.WriteTimestamp.Max(at), true
	case endedAborted:
		a.Found = true
	}
	return nil
}
