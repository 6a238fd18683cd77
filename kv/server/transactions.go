package server

import (
	"context"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// A transaction is abandoned if its record has had no heartbeat for recordExpiry. One without a record must be at least
// that old, and a pusher must have waited firstHeartbeat for it, because a transaction with locks sends its first
// heartbeat within a second. A transaction is abandoned immediately if its coordinator has restarted or is down
// according to store liveness, and after silentExpiry if gossip has not heard of its coordinator for that long.
const (
	recordExpiry   = 5 * time.Second
	firstHeartbeat = 2500 * time.Millisecond
	silentExpiry   = kvpb.MinExpiry
)

// heartbeatTransit is how long after it was sent a heartbeat still shows that its coordinator is alive. One that a
// partition has delayed must not prolong the locks of a transaction that has been given up since.
const heartbeatTransit = 2 * time.Second

func recordKey(t *kvpb.TxnMeta) []byte {
	return engine.AppendKey(nil, keys.TxnRecord(t.Key, t.ID))
}

// loadRecord is like Server.loadRecord. That does not use the batch's view, so a record may be missing only because the
// replica has been removed since the last check of the lease.
func (x *execution) loadRecord(t *kvpb.TxnMeta) (*kvpb.Transaction, error) {
	record, err := x.server.loadRecord(t)
	if record == nil && err == nil {
		err = x.checkLease()
	}
	return record, err
}

// loadRecord reads a transaction's record, or returns nil if there is none.
func (s *Server) loadRecord(t *kvpb.TxnMeta) (*kvpb.Transaction, error) {
	value, closer, err := s.Engines.State.Get(recordKey(t))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer closer.Close()
	record := new(kvpb.Transaction)
	return record, record.Unmarshal(append([]byte(nil), value...))
}

// recordFilter proves for most transactions that this store has not written their records, which saves a read at
// commit. It maps a hash of the transaction ID to the wall time of the last record written. It is safe for concurrent
// use.
type recordFilter [1 << 12]atomic.Int64

func (f *recordFilter) of(id kvpb.TxnID) *atomic.Int64 {
	return &f[maphash.Comparable(keySeed, id)%uint64(len(f))]
}

func (f *recordFilter) add(id kvpb.TxnID, now hlc.Timestamp) {
	last := f.of(id)
	for old := last.Load(); old < now.WallTime && !last.CompareAndSwap(old, now.WallTime); old = last.Load() {
	}
}

// ownRecord reads the record of the batch's transaction, or returns nil. It skips the read if the transaction began
// during this lease and the filter has no later write. That is safe because a record is written only after the clock,
// and hence the start of any later lease, has passed TxnMeta.Heard.
func (x *execution) ownRecord() (*kvpb.Transaction, error) {
	if heard := x.txn.Heard(); x.lease.Start.Less(heard) && x.server.recorded.of(x.id).Load() < heard.WallTime {
		return nil, nil
	}
	return x.loadRecord(&x.txn.TxnMeta)
}

func (x *execution) putRecord(t *kvpb.Transaction) error {
	if invariants.Enabled {
		x.assertNotResurrected(t)
	}
	x.server.recorded.add(t.ID, x.began.Max(t.Heard()))
	if len(t.Companions) > 0 {
		c := *t
		c.Companions = nil
		t = &c
	}
	return x.writer.Batch.Set(recordKey(&t.TxnMeta), t.Append(nil), nil)
}

// prepareEnd decides whether the transaction may end as requested and determines its commit timestamp. It runs before
// the batch's writes are evaluated.
func (x *execution) prepareEnd() error {
	end := x.info.end
	var err error
	if x.record, err = x.ownRecord(); err != nil {
		return err
	}
	if x.record != nil {
		switch x.record.Status {
		case kvpb.Committed:
			return &kvpb.TransactionStatusError{Status: kvpb.Committed}
		case kvpb.Staging:
			if !end.Commit && x.record.Epoch == x.txn.Epoch {
				// The transaction may be implicitly committed, depending on its in-flight writes.
				return &stagingError{x.record}
			}
			x.writeAt = x.writeAt.Max(x.record.WriteTimestamp)
		case kvpb.Aborted:
			if end.Commit && !faultinject.Broken(faultinject.AbortedStaysAborted) {
				return &kvpb.TransactionAbortedError{Reason: kvpb.AbortPushed}
			}
		default:
			if x.record.Prepared != nil && end.Prepare != nil {
				return nil // An earlier attempt has succeeded.
			}
			x.writeAt = x.writeAt.Max(x.record.WriteTimestamp)
		}
	} else {
		may, least := x.replica.mayRecord(&x.txn.TxnMeta, *x.since)
		if !may {
			if how, _ := x.server.ended.outcome(x.id); how == endedCommitted {
				return &kvpb.TransactionStatusError{Status: kvpb.Committed}
			}
			if end.Commit && !faultinject.Broken(faultinject.AbortedStaysAborted) {
				return &kvpb.TransactionAbortedError{Reason: kvpb.AbortPushed}
			}
		}
		x.writeAt = x.writeAt.Max(least)
	}
	if !end.Commit {
		return nil
	}
	if !end.Deadline.IsEmpty() && end.Deadline.Less(x.writeAt) {
		return &kvpb.TransactionRetryError{Reason: kvpb.RetryDeadline, At: x.writeAt}
	}
	if x.txn.Isolation.IsWeak() {
		if end.ReadsValidUntil.IsEmpty() || x.writeAt.LessEq(end.ReadsValidUntil) {
			return nil
		}
		return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable, At: x.writeAt}
	}
	if x.readAt == x.writeAt || faultinject.Broken(faultinject.CommitAtReadTimestamp) {
		return nil
	}
	if !x.batch.CanForwardReadTimestamp {
		return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable, At: x.writeAt}
	}
	if x.info.reads {
		return &forwardError{x.writeAt} // The reads need latches at the later timestamp.
	}
	x.readAt = x.writeAt
	t := x.ownTxn()
	t.ReadTimestamp, t.WriteTimestamp = x.readAt, x.writeAt
	return nil
}

// endTxn commits or aborts the transaction. It resolves a limited number of intents on this range in the same batch,
// and keeps a record only if other intents remain.
func (x *execution) endTxn(r *kvpb.Request, a *kvpb.Response) error {
	if r.EndTxn.Prepare != nil {
		return x.prepareTxn(r.EndTxn)
	}
	t := x.ownTxn()
	t.Status = kvpb.Aborted
	if r.EndTxn.Commit {
		t.Status = kvpb.Committed
	}
	t.ReadTimestamp, t.WriteTimestamp = x.readAt, x.writeAt
	if len(r.EndTxn.InFlightWrites) > 0 {
		return x.stage(r.EndTxn, a)
	}
	args := &kvpb.ResolveArgs{Txn: t.TxnMeta, Status: t.Status, IgnoredSeqNums: t.IgnoredSeqNums}
	d := x.replica.raft.Descriptor()
	spans := r.EndTxn.LockSpans
	var rest []kvpb.Span
	for _, span := range spans {
		here := d.ContainsSpan(span)
		switch {
		case t.PersistsLocks:
			rest = append(rest, span)
			continue
		case here && len(span.EndKey) == 0 && x.written(span.Key):
			// This batch has written the key as a committed version.
		case here && !x.hasLocks:
			// The span can have only an unreplicated lock.
		case here && x.resolvesAtEnd && resolvesHere(d, span, len(spans)):
			if _, err := x.writer.Resolve(span.Key, args); err != nil {
				return err
			}
		default:
			rest = append(rest, span)
			continue
		}
		x.effects.resolved = append(x.effects.resolved, resolution{args, span})
	}
	t.LockSpans, t.InFlightWrites = rest, nil
	x.effects.ended = append(x.effects.ended, t)
	a.Txn = t
	if t.Status == kvpb.Aborted {
		if err := x.updateAbortSpan(args, false); err != nil {
			return err
		}
	}
	switch {
	case len(rest) > 0:
		t.LastHeartbeat = x.began // Record when the transaction ended.
		return x.putRecord(t)
	case x.record != nil:
		return x.writer.Batch.Delete(recordKey(&t.TxnMeta), nil)
	}
	return nil
}

// heartbeat creates the transaction's record or updates its heartbeat.
func (x *execution) heartbeat(a *kvpb.Response) error {
	record, err := x.loadRecord(&x.txn.TxnMeta)
	if err != nil {
		return err
	}
	if record == nil {
		may, least := x.replica.mayRecord(&x.txn.TxnMeta, *x.since)
		record = x.txn.Clone()
		record.LockSpans, record.InFlightWrites, record.ObservedTimestamps = nil, nil, nil
		if !may {
			record.Status = kvpb.Aborted
			if how, at := x.server.ended.outcome(x.id); how == endedCommitted {
				record.Status, record.WriteTimestamp = kvpb.Committed, record.WriteTimestamp.Max(at)
			}
			a.Txn = record
			return nil
		}
		record.Status, record.LastHeartbeat = kvpb.Pending, hlc.Timestamp{}
		record.WriteTimestamp = record.WriteTimestamp.Max(least)
	}
	a.Txn = record
	if record.Status != kvpb.Pending && record.Status != kvpb.Staging {
		return nil
	}
	if record.Epoch < x.txn.Epoch {
		// The coordinator has restarted the transaction, so any commit staged by the previous epoch has failed.
		record.Status, record.LockSpans, record.InFlightWrites = kvpb.Pending, nil, nil
		record.Epoch, record.ReadTimestamp = x.txn.Epoch, x.txn.ReadTimestamp
		record.WriteTimestamp = record.WriteTimestamp.Max(x.txn.WriteTimestamp)
	}
	alive := x.began.Min(x.txn.LastHeartbeat.Add(heartbeatTransit))
	record.LastHeartbeat, record.Priority = record.LastHeartbeat.Max(alive), x.txn.Priority
	return x.putRecord(record)
}

// pushee returns the state of a transaction from its record, or infers it if there is none.
func (x *execution) pushee(meta *kvpb.TxnMeta) (t *kvpb.Transaction, recorded bool, err error) {
	record, err := x.loadRecord(meta)
	if err != nil {
		return nil, false, err
	}
	if record != nil {
		if record.Epoch < meta.Epoch && (record.Status == kvpb.Pending || record.Status == kvpb.Staging) {
			record.Status, record.LockSpans, record.InFlightWrites = kvpb.Pending, nil, nil
			record.Epoch = meta.Epoch
			record.WriteTimestamp = record.WriteTimestamp.Max(meta.WriteTimestamp)
		}
		return record, true, nil
	}
	t = &kvpb.Transaction{TxnMeta: *meta}
	may, least := x.replica.mayRecord(meta, *x.since)
	if !may {
		// The transaction has finished. If it committed, all of its intents have been resolved, so any remaining one
		// can be removed.
		t.Status = kvpb.Aborted
	}
	t.WriteTimestamp = t.WriteTimestamp.Max(least)
	return t, false, nil
}

// abandoned reports whether the transaction's coordinator is presumed dead.
func (x *execution) abandoned(t *kvpb.Transaction, recorded bool) bool {
	if faultinject.Broken(faultinject.LiveTxnsAreNotAborted) {
		return true
	}
	if !t.HoldsSessionLocks && x.server.isDown(t.Gateway) {
		faultinject.Reach(faultinject.GatewayDown)
		return true
	}
	now := x.began.WallTime
	if restarted, silent := x.server.coordinator(&t.TxnMeta); restarted ||
		(silent && t.LastHeartbeat.Max(t.MinTimestamp).WallTime+int64(silentExpiry) < now) {
		return true
	}
	if recorded {
		return t.LastHeartbeat.Max(t.MinTimestamp).WallTime+int64(recordExpiry) < now
	}
	if t.Heard().WallTime+int64(recordExpiry) >= now {
		return false
	}
	wall := time.Unix(0, now)
	return wall.Sub(x.server.ended.firstWait(t.ID, wall)) > firstHeartbeat
}

// coordinator reports whether the transaction's gateway node has restarted since the transaction began, and whether it
// has been unreachable for silentExpiry.
func (s *Server) coordinator(t *kvpb.TxnMeta) (restarted, silent bool) {
	if s.Directory == nil || t.Gateway == 0 {
		return false, false
	}
	node, known := s.Directory.Status(t.Gateway)
	if !known {
		return false, false
	}
	restarted = !node.StartedAt.IsZero() && t.MinTimestamp.WallTime < node.StartedAt.UnixNano()
	return restarted, node.Silent > silentExpiry
}

// pushTxn evaluates a PushTxn request. It returns *kvpb.TransactionPushError if the pusher must wait.
func (x *execution) pushTxn(r *kvpb.Request, a *kvpb.Response) error {
	p := r.Push
	t, recorded, err := x.pushee(&p.Pushee)
	if err != nil {
		return err
	}
	a.Txn = t
	staging := t.Status == kvpb.Staging
	switch {
	case t.Status == kvpb.Committed, t.Status == kvpb.Aborted:
		return nil
	case p.Type == kvpb.PushTimestamp && p.PushTo.Less(t.WriteTimestamp) && !(staging && p.Uncertain):
		// The transaction can only commit above the pusher, so the push has already succeeded.
		if !recorded && p.Pushee.WriteTimestamp.Less(t.WriteTimestamp) {
			// Its timestamp may be high only because pushes were evicted. Record it, so that it is binding.
			x.replica.pushed(&t.TxnMeta, t.WriteTimestamp)
		}
		t.Status = kvpb.Pending
		return nil
	}
	if t.Prepared != nil && !faultinject.Broken(faultinject.PreparedIsNotAbandoned) {
		return x.pushPrepared(p, t, a)
	}
	abort := p.Type != kvpb.PushTimestamp
	switch {
	case x.abandoned(t, recorded):
		abort = true
	case p.Force, p.Type != kvpb.PushTouch && p.Pusher.Priority > max(t.Priority, 0):
	case !abort && !staging && t.Isolation.IsWeak():
		// At a weak isolation level, a later commit timestamp requires no refresh.
	case !abort && !staging && t.Priority <= max(p.Pusher.Priority, 0):
		// Readers do not wait for an open transaction. The writer refreshes its reads when it commits, as it would
		// if its writes were still buffered. It raises its priority if readers keep it from committing.
	default:
		return &kvpb.TransactionPushError{Pushee: *t}
	}
	if staging {
		return &stagingError{t}
	}
	if abort {
		t.Status, t.Deadlocked = kvpb.Aborted, p.Force
		x.effects.ended = append(x.effects.ended, t)
		if recorded || t.Deadlocked {
			return x.putRecord(t)
		}
		return nil // The abort is recorded only in memory; see endedTransactions.
	}
	t.WriteTimestamp = p.PushTo.Next()
	if recorded {
		x.effects.pushed = t
		return x.putRecord(t)
	}
	x.replica.pushed(&t.TxnMeta, t.WriteTimestamp)
	x.effects.pushed = t
	return nil
}

// waitForPush waits in the range's transaction wait queue. If it returns neither a response nor an error, the caller
// must push again.
func (x *execution) waitForPush(ctx context.Context, _ *kvpb.TransactionPushError) (*kvpb.BatchResponse, error) {
	query := func(ctx context.Context, args *kvpb.PushArgs) (*kvpb.Transaction, []concurrency.Waiter, error) {
		response, err := x.server.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: x.server.Node},
			Requests: []kvpb.Request{{Kind: kvpb.QueryTxn, Key: args.Pushee.Key, Push: args}}})
		if err != nil {
			return nil, nil, err
		}
		a := &response.Responses[0]
		waiters := make([]concurrency.Waiter, len(a.Waiting))
		for i := range a.Waiting {
			waiters[i].Txn = a.Waiting[i]
			if i < len(a.Waits) {
				waiters[i].Wait = a.Waits[i]
			}
		}
		return a.Txn, waiters, nil
	}
	t, err := x.replica.locks.WaitForPush(ctx, x.info.push, query)
	if err != nil || t == nil {
		x.began = x.server.Clock.Now()
		return nil, err
	}
	return &kvpb.BatchResponse{Now: x.server.Clock.Now(), Responses: []kvpb.Response{{Txn: t}}}, nil
}

// queryTxn returns a transaction's state and the transactions that wait for it, for deadlock detection.
func (x *execution) queryTxn(r *kvpb.Request, a *kvpb.Response) error {
	t, _, err := x.pushee(&r.Push.Pushee)
	a.Txn = t
	for _, w := range x.replica.locks.WaitersOf(r.Push.Pushee.ID) {
		a.Waiting, a.Waits = append(a.Waiting, w.Txn), append(a.Waits, w.Wait)
	}
	if r.Push.Force {
		x.replica.locks.LookForCycle(r.Push.Pusher.ID, r.Push.Pushee.ID)
	}
	return err
}

// updateAbortSpan adds a transaction to the range's abort span or removes it. It is added if args.Poison is set and
// intents were removed, because the transaction would otherwise no longer see its own writes.
func (x *execution) updateAbortSpan(args *kvpb.ResolveArgs, removed bool) error {
	id := args.Txn.ID
	known := x.replica.knowsAborted(id)
	if args.Poison == known || (args.Poison && !removed) {
		return nil
	}
	key := engine.AppendKey(nil, keys.AbortSpanKey(x.replica.raft.Descriptor().Start, id))
	x.effects.aborted = append(x.effects.aborted, abortChange{id, args.Poison})
	if !args.Poison {
		return x.writer.Batch.Delete(key, nil)
	}
	return x.writer.Batch.Set(key, binary.BigEndian.AppendUint64(nil, uint64(x.began.WallTime)), nil)
}

func appendTimestamp(b []byte, ts hlc.Timestamp) []byte {
	b = binary.BigEndian.AppendUint64(b, uint64(ts.WallTime))
	return binary.BigEndian.AppendUint32(b, uint32(ts.Logical))
}
