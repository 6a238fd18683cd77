package server

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file implements the records of prepared transactions. A prepared transaction has written its intents, persisted
// its locks (persisted_locks.go) and passed the checks of a commit. It has no coordinator, and must remain able to
// commit for any length of time.
//
//	PENDING ── EndTxn with Prepare ─→ PENDING, prepared ─┬─ RecoverTxn with CommitPrepared ───→ COMMITTED
//	                                   ↑ PushTimestamp ↓ └─ RecoverTxn with RollbackPrepared ─→ ABORTED
//
// No push aborts it, so writers wait. Readers push its timestamp as they do with any open transaction. A serializable
// transaction would normally refresh its reads when it commits, and might fail then. A prepared one must not fail, so
// the push refreshes the reads first, and the reader waits if that is impossible. This happens only if one transaction
// has overwritten what the prepared one read and another reads what it wrote, which is the "dangerous structure" for
// which PostgreSQL aborts one of the two (Ports and Grittner, VLDB 2012).

// prepareTxn writes the record of a prepared transaction. prepareEnd has found that it could commit.
func (x *execution) prepareTxn(end *kvpb.EndTxnArgs) error {
	if x.record != nil && x.record.Prepared != nil {
		return nil
	}
	record := x.txn.Clone()
	record.Status, record.Prepared, record.LastHeartbeat = kvpb.Pending, end.Prepare, x.began
	record.ReadTimestamp, record.WriteTimestamp = x.readAt, x.writeAt
	record.LockSpans, record.ObservedTimestamps = end.LockSpans, nil
	return x.putRecord(record)
}

// pushPrepared evaluates a push that the prepared transaction's current timestamp does not satisfy. A reader's push
// that fails does not wait in the transaction wait queue, so that the reader can apply its lock timeout.
func (x *execution) pushPrepared(p *kvpb.PushArgs, record *kvpb.Transaction, a *kvpb.Response) error {
	moved := false
	if p.Type == kvpb.PushTimestamp {
		var err error
		if moved, err = x.movePrepared(record, p.PushTo.Next(), 0); err != nil {
			return err
		}
	}
	brief := *record // The pusher has no use for the spans, which can be large.
	brief.Prepared, brief.LockSpans = &kvpb.Preparation{}, nil
	if !moved {
		return &kvpb.TransactionPushError{Pushee: brief}
	}
	a.Txn, x.effects.pushed = &brief, &brief
	return x.putRecord(record)
}

// commitRefreshTimeout limits the refresh before a prepared transaction commits. That refresh is optional, so an
// unavailable range must not delay the commit for long.
const commitRefreshTimeout = time.Second

// finishPrepared commits or aborts a prepared transaction. Found reports whether the returned record is final.
func (x *execution) finishPrepared(p *kvpb.PushArgs, record *kvpb.Transaction, a *kvpb.Response) error {
	if record == nil || record.Prepared == nil {
		return nil
	}
	a.Txn, a.Found = record, true
	if record.Status != kvpb.Pending {
		return nil
	}
	status := kvpb.Aborted
	if p.Recover == kvpb.CommitPrepared {
		// A late timestamp keeps the transaction out of the snapshots that were taken while it was prepared.
		if _, err := x.movePrepared(record, p.PushTo.Next(), commitRefreshTimeout); err != nil {
			return err
		}
		status = kvpb.Committed
	}
	record.Status, record.Prepared, record.LastHeartbeat = status, &kvpb.Preparation{}, x.began
	x.effects.ended = append(x.effects.ended, record)
	return x.putRecord(record)
}

// movePrepared forwards the timestamps in a prepared transaction's record, unless its reads have changed before to. It
// returns a *staleReadsError if the batch must refresh them first.
func (x *execution) movePrepared(record *kvpb.Transaction, to hlc.Timestamp, timeout time.Duration) (bool, error) {
	if len(record.Prepared.Reads) > 0 && record.ReadTimestamp.Less(to) &&
		!faultinject.Broken(faultinject.PreparedReadsAreRefreshed) {
		if x.refreshed.to != to {
			return false, &staleReadsError{record, to, timeout}
		}
		if !x.refreshed.succeeded {
			return false, nil
		}
	}
	if err := x.server.Clock.Update(to); err != nil { // Every served timestamp must be below the clock.
		return false, err
	}
	record.ReadTimestamp, record.WriteTimestamp = record.ReadTimestamp.Max(to), record.WriteTimestamp.Max(to)
	return true, nil
}

// staleReadsError means that the reads of a prepared transaction must be refreshed, with no latches held, before the
// batch can continue. It is never returned to a client.
type staleReadsError struct {
	record  *kvpb.Transaction
	to      hlc.Timestamp
	timeout time.Duration // 0 for none
}

func (e *staleReadsError) Error() string {
	return "the reads of transaction " + e.record.ID.Short() + " must be refreshed"
}

// preparedRefresh is the result of refreshPrepared.
type preparedRefresh struct {
	to        hlc.Timestamp
	succeeded bool
}

// refreshPrepared refreshes the reads of a prepared transaction. Any error counts as a change of the reads.
func (s *Server) refreshPrepared(ctx context.Context, e *staleReadsError) preparedRefresh {
	if e.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, e.timeout)
		defer cancel()
	}
	moved := &kvpb.Transaction{TxnMeta: e.record.TxnMeta, ReadTimestamp: e.to}
	moved.WriteTimestamp = e.to
	_, err := s.Router.Send(ctx, &kvpb.BatchRequest{
		Header:   kvpb.Header{Txn: moved, Gateway: s.Node},
		Requests: kvpb.RefreshRequests(e.record.Prepared.Reads, e.record.ReadTimestamp),
	})
	return preparedRefresh{e.to, err == nil}
}
