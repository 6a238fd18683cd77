package server

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
)

// Send implements kv.Sender for the ranges of this store. All requests of the batch must be on one range.
func (s *Server) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if len(b.Requests) == 0 { // The clock barrier asks for the clock.
		if err := s.store.AwaitEarlierClock(ctx); err != nil {
			return nil, s.wrap(b, err)
		}
		return &kvpb.BatchResponse{Txn: b.Txn, Now: s.Clock.Now()}, nil
	}
	response, err := s.send(ctx, b)
	if err != nil {
		return nil, s.wrap(b, err)
	}
	return response, nil
}

// ExpectWrites announces that batches with writes are about to be sent to n ranges at once, so that they can share an
// fsync.
func (s *Server) ExpectWrites(n int) { s.store.ExpectProposals(n) }

func (s *Server) send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	// After a suspension, the clock would show leases as valid that have long ended.
	if err := s.Clock.AwaitConfirmed(ctx); err != nil {
		return nil, &kvpb.UnavailableError{Cause: err.Error()}
	}
	serving := s.serving.Local()
	if !serving.TryRLock() {
		return nil, errStopping
	}
	defer serving.RUnlock()
	if s.ctx.Err() != nil {
		return nil, errStopping
	}
	r, err := s.find(b)
	if err != nil {
		return nil, err
	}
	defer r.release()
	if isAdmin(b.Requests[0].Kind) {
		return s.admin(ctx, r, b)
	}
	if b.Requests[0].Kind == kvpb.PollChanges {
		return s.pollChanges(ctx, r, b)
	}
	x := newExecution(s, r, b)
	defer x.release()
	response, err := x.run(ctx)
	if err != nil {
		return nil, x.refusal(err)
	}
	return response, nil
}

// refusal converts err to the batch's error, including any forwarding of the transaction's timestamps.
func (x *execution) refusal(err error) *kvpb.Error {
	e := *x.server.wrap(x.batch, err)
	e.Contention = x.contention
	if x.copied {
		e.Txn = x.txn.Clone()
		e.Txn.Status = x.batch.Txn.Status
	}
	return &e
}

var errStopping = &kvpb.UnavailableError{Cause: "the node is stopping"}

// requestError attributes an error to one request of a batch.
type requestError struct {
	index int
	err   error
}

func (e *requestError) Error() string { return e.err.Error() }
func (e *requestError) Unwrap() error { return e.err }

// wrap converts a batch's error to a *kvpb.Error.
func (s *Server) wrap(b *kvpb.BatchRequest, err error) *kvpb.Error {
	if e, ok := errors.AsType[*kvpb.Error](err); ok {
		return e
	}
	e := &kvpb.Error{Detail: err, Index: -1, Txn: b.Txn, Now: s.Clock.Now()}
	if at, ok := errors.AsType[*requestError](err); ok {
		e.Detail, e.Index = at.err, int32(at.index)
	}
	switch {
	case errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		// Nothing was proposed, or the error would be an AmbiguousResultError.
		e.Detail = &kvpb.UnavailableError{Cause: err.Error()}
	case errors.As(err, new(*hlc.OffsetError)):
		// The nodes are about to agree on the time again, so the router should retry.
		e.Detail = &kvpb.UnavailableError{Cause: err.Error()}
	default:
		if rejected, ok := errors.AsType[*raftstore.RejectedError](err); ok {
			e.Detail = &kvpb.UnavailableError{Cause: rejected.Cause}
		}
	}
	return e
}

// find acquires the replica to which a batch is addressed.
func (s *Server) find(b *kvpb.BatchRequest) (*replica, error) {
	if b.Range != 0 {
		raft, ok := s.store.Replica(b.Range)
		if !ok {
			return nil, s.gone(b)
		}
		return s.acquire(raft), nil
	}
	if len(b.Requests[0].Key) == 0 {
		return nil, &requestError{0, malformed("a request without a key")}
	}
	raft, ok := s.store.ReplicaFor(b.Requests[0].Key)
	if !ok {
		return nil, &kvpb.RangeKeyMismatchError{Requested: spanOf(&b.Requests[0])}
	}
	return s.acquire(raft), nil
}

// gone returns the error for a range without a local replica. If the range was merged away, the error names the range
// that subsumed it.
func (s *Server) gone(b *kvpb.BatchRequest) error {
	if key := b.Requests[0].Key; len(key) > 0 {
		if raft, ok := s.store.ReplicaFor(key); ok && raft.Descriptor().Generation > b.Generation {
			return &kvpb.RangeKeyMismatchError{
				Requested: spanOf(&b.Requests[0]), Ranges: []kvpb.RangeInfo{{Descriptor: *raft.Descriptor()}},
			}
		}
	}
	return &kvpb.RangeNotFoundError{Range: b.Range, Store: s.Store}
}

func spanOf(r *kvpb.Request) kvpb.Span { return kvpb.Span{Key: r.Key, EndKey: r.EndKey} }

// checkBounds returns an error unless all of the batch's keys are in the range.
func (s *Server) checkBounds(d *kvpb.RangeDescriptor, b *kvpb.BatchRequest) error {
	for i := range b.Requests {
		if d.ContainsRequest(&b.Requests[i]) {
			continue
		}
		span := spanOf(&b.Requests[i])
		e := &kvpb.RangeKeyMismatchError{Requested: span, Ranges: []kvpb.RangeInfo{{Descriptor: *d}}}
		if raft, ok := s.store.ReplicaFor(span.Key); ok && raft.Range() != d.Range {
			e.Ranges = append(e.Ranges, kvpb.RangeInfo{Descriptor: *raft.Descriptor()})
		}
		return e
	}
	return nil
}

// execution is the state of one running batch. It is pooled.
type execution struct {
	server  *Server
	replica *replica
	batch   *kvpb.BatchRequest
	info    batchInfo

	// txn is the current state of the transaction, or nil for a non-transactional batch. It is the batch's own until
	// ownTxn copies it.
	txn    *kvpb.Transaction
	copied bool
	id     kvpb.TxnID // of txn
	// readAt and writeAt are the read and write timestamps. They are equal for a non-transactional batch.
	readAt, writeAt hlc.Timestamp
	limit           hlc.Timestamp // the transaction's uncertainty limit, or zero
	localLimit      hlc.Timestamp
	began           hlc.Timestamp // the clock reading at the start
	lease           raftstore.LeaseStatus
	since           *hlc.Timestamp // see replica.since
	guard           *concurrency.Guard
	request         concurrency.Request
	contention      []kvpb.Contention
	// met holds the locked keys that a limited read has reached. See bounded.
	met [][]byte
	// awaitsAll is set once the batch has passed a lock on a key that it needs. See mayPassLocks.
	awaitsAll bool
	// suspects are the transactions that suspectSkipped has chosen.
	suspects []kvpb.TxnMeta
	// stored iterates over the range's persisted locks. It is opened on demand.
	stored *pebble.Iterator

	// resolvesAtEnd is set if the EndTxn may resolve intents and has latched them.
	resolvesAtEnd  bool
	hasLocks       bool                // the range may have intents
	lockedKeys     [][]byte            // the batch's keys with intents; see intentKeys.narrow
	ignoresIntents bool                // lockedKeys may lack some; see ignoresIntentsOf
	writtenKeys    map[string]struct{} // built lazily by written

	reader     *mvcc.Reader
	writer     mvcc.Writer
	sstable    []byte // the SSTable that addSSTable has built
	answers    []kvpb.Response
	effects    effects
	record     *kvpb.Transaction // the transaction record that EndTxn found, or nil
	refreshed  preparedRefresh
	reads      mvcc.ReadOptions
	unresolved mvcc.Unresolved // the intents that hold back the resolved timestamp of a poll
	// These are the remainders of the batch's limits and of maxResolveRange.
	keysLeft, bytesLeft, intentsLeft, storedLeft int64
	gotBytes                                     int64 // see postponesGet
}

// effects holds the changes to in-memory state that follow once a batch has been applied.
type effects struct {
	ended    []*kvpb.Transaction // finished by EndTxn, a push or a recovery
	written  []kvpb.Span         // the keys that may have received versions or intents
	pushed   *kvpb.Transaction   // pushed but still pending
	resolved []resolution
	locked   []lockTaken
	aborted  []abortChange
	// persisted holds the locks that PersistLocks has stored.
	persisted []kvpb.HeldLock
	split     *splitChange // nil unless a split is pending
}

type resolution struct {
	args *kvpb.ResolveArgs
	span kvpb.Span
}

type lockTaken struct {
	key      []byte
	strength kvpb.LockStrength
}

type abortChange struct {
	id  kvpb.TxnID
	set bool
}

func (e *effects) reset() {
	clear(e.resolved)
	clear(e.locked)
	clear(e.ended)
	clear(e.written)
	*e = effects{
		ended: e.ended[:0], written: e.written[:0], resolved: e.resolved[:0], locked: e.locked[:0],
		aborted: e.aborted[:0],
	}
}

var executions = sync.Pool{New: func() any { return new(execution) }}

func newExecution(s *Server, r *replica, b *kvpb.BatchRequest) *execution {
	x := executions.Get().(*execution)
	x.server, x.replica, x.batch = s, r, b
	x.info = inspectBatch(b)
	return x
}

// maxPooledRequests is the size of a batch above which its buffers are not reused, so that their memory is freed.
const maxPooledRequests = 16 << 10

func (x *execution) release() {
	if len(x.batch.Requests) > maxPooledRequests {
		return
	}
	x.effects.reset()
	clear(x.request.Latches)
	clear(x.request.Locks)
	clear(x.lockedKeys)
	x.writer.Reset()
	*x = execution{
		effects: x.effects, writer: x.writer, lockedKeys: x.lockedKeys[:0],
		request: concurrency.Request{Latches: x.request.Latches[:0], Locks: x.request.Locks[:0]},
	}
	executions.Put(x)
}

// maxForwards limits how often one batch forwards its own timestamp.
const maxForwards = 50

// run executes the batch. It retries after lock conflicts, timestamp changes, lease changes and pushes.
func (x *execution) run(ctx context.Context) (*kvpb.BatchResponse, error) {
	if err := x.begin(); err != nil {
		return nil, err
	}
	if x.info.grows {
		if err := x.replica.checkRoom(ctx); err != nil {
			return nil, err
		}
	}
	if k := x.batch.Requests[0].Kind; k == kvpb.AddSSTable || k == kvpb.Backfill {
		if err := x.server.Engines.AwaitCompactions(ctx); err != nil {
			return nil, err
		}
	}
	if x.batch.AnyReplica {
		if response, err := x.followerRead(); response != nil || err != nil {
			return response, err
		}
	}
	var deadline time.Time
	backoff := leaseBackoff
	recoveries := 0
	for forwards := 0; ; {
		err := x.sequence(ctx)
		if err != nil {
			return nil, err
		}
		response, err := x.attempt(ctx)
		if err == nil {
			x.finish()
			return response, nil
		}
		if errors.Is(err, errMetLock) {
			continue // The guard keeps its positions in the lock wait queues.
		}
		if conflict, ok := errors.AsType[*kvpb.LockConflictError](err); ok {
			x.met = x.met[:0]
			for i := range conflict.Locks {
				x.met = append(x.met, conflict.Locks[i].Key)
			}
			x.guard, err = x.replica.locks.HandleConflict(ctx, x.guard, conflict)
			if err != nil {
				return nil, err
			}
			continue
		}
		if forwards < maxForwards && x.forward(err) {
			// The guard keeps its positions in the lock wait queues.
			forwards++
			continue
		}
		x.finish()
		if errors.Is(err, errSkippedSuspects) {
			x.touchSuspects(ctx)
			continue
		}
		if rejected, ok := errors.AsType[*raftstore.RejectedError](err); ok {
			if x.info.end != nil && x.info.end.Commit {
				faultinject.Reach(faultinject.LeaseChangedDuringCommit)
			}
			// The command was not applied, so evaluate the batch again under the current lease.
			if deadline.IsZero() {
				deadline = time.Now().Add(leaseTimeout)
			} else if time.Now().After(deadline) || x.server.ctx.Err() != nil {
				return nil, &kvpb.UnavailableError{Cause: rejected.Cause}
			}
			if err := hlc.Sleep(ctx, backoff); err != nil {
				return nil, err
			}
			backoff = min(2*backoff, maxLeaseBackoff)
			continue
		}
		if staging, ok := errors.AsType[*stagingError](err); ok {
			if err := x.server.recoverStaging(ctx, staging.record); err != nil {
				return nil, err
			}
			recoveries++
			if recoveries > maxRecoveries {
				return nil, &kvpb.UnavailableError{Cause: "the transaction's commit could not be recovered"}
			}
			x.began = x.server.Clock.Now()
			continue
		}
		if stale, ok := errors.AsType[*staleReadsError](err); ok {
			x.refreshed = x.server.refreshPrepared(ctx, stale)
			continue
		}
		if alive, ok := errors.AsType[*kvpb.TransactionPushError](err); ok && waitsFor(x.info.push, alive) {
			response, err := x.waitForPush(ctx, alive)
			if response != nil || err != nil {
				return response, err
			}
			continue
		}
		return nil, err
	}
}

// waitsFor reports whether a push, which may be nil, waits for a transaction that it has failed to push.
func waitsFor(push *kvpb.PushArgs, alive *kvpb.TransactionPushError) bool {
	if push == nil || push.Type == kvpb.PushTouch {
		return false
	}
	return alive.Pushee.Prepared == nil || push.Type == kvpb.PushAbort
}

func (x *execution) finish() {
	x.replica.locks.Finish(x.guard)
	x.guard = nil
}

// begin initializes the batch's timestamps and advances the clock past them.
func (x *execution) begin() error {
	s, b := x.server, x.batch
	if err := x.info.err; err != nil {
		return err
	}
	// Every served timestamp must be below the clock.
	if err := s.Clock.Update(x.info.latest); err != nil {
		return err
	}
	x.txn = b.Txn
	if b.Txn == nil {
		x.readAt = b.Timestamp
		if err := s.Clock.Update(x.readAt); err != nil {
			return err
		}
		x.began = s.Clock.Now()
		if x.readAt.IsEmpty() {
			x.readAt = x.began
		}
		x.writeAt = x.readAt
	} else {
		x.id = b.Txn.ID
		x.readAt, x.writeAt = b.Txn.ReadTimestamp, b.Txn.WriteTimestamp.Max(b.Txn.ReadTimestamp)
		// The next lease must start after every decision about this transaction. See endedTransactions.
		if err := s.Clock.Update(x.writeAt.Max(b.Txn.Anchored)); err != nil {
			return err
		}
		x.began = s.Clock.Now()
	}
	if b.Requests[0].Kind != kvpb.PollChanges { // A feed must neither split a range nor attract its lease.
		x.replica.noteRequest(b, x.info.writes)
	}
	return nil
}

// sequence checks the lease, acquires the latches and waits for conflicting locks. A split or a merge may apply while
// the batch waits. That changes the range's bounds and its known transaction history, so sequence then starts again.
// Two batches must never judge one transaction by different histories.
func (x *execution) sequence(ctx context.Context) error {
	for {
		// Load the descriptor first. A request that sees a merge's new bounds then also sees the state that the merge
		// inherited.
		d := x.replica.raft.Descriptor()
		lease, err := x.replica.serve(ctx, x.readAt.Max(x.writeAt))
		if err != nil {
			x.finish()
			return err
		}
		lease.Start = x.replica.decidesSince(lease.Start)
		x.lease, x.since = lease, x.replica.since.Load()
		if err := x.server.checkBounds(d, x.batch); err != nil {
			x.finish()
			return err
		}
		x.observe()
		x.declare()
		x.request.Contention = &x.contention
		x.guard, err = x.replica.locks.Sequence(ctx, x.guard, x.request)
		if err != nil {
			x.guard = nil
			return err
		}
		if x.replica.raft.Descriptor() == d {
			return nil
		}
	}
}

// observe computes the uncertainty limits. A value that was written under this lease after the transaction first
// observed this node's clock is not uncertain.
func (x *execution) observe() {
	x.limit, x.localLimit = hlc.Timestamp{}, hlc.Timestamp{}
	if x.txn == nil || x.txn.UncertaintyLimit.LessEq(x.readAt) ||
		faultinject.Broken(faultinject.ReadsCheckUncertainty) {
		return
	}
	x.limit = x.txn.UncertaintyLimit
	node := x.server.Node
	for _, o := range x.txn.ObservedTimestamps {
		if o.Node == node {
			x.localLimit = o.Timestamp.Max(x.lease.Start).Min(x.limit)
			return
		}
	}
	x.ownTxn().ObservedTimestamps = insertObserved(x.txn.ObservedTimestamps, kvpb.ObservedTimestamp{
		Node: node, Timestamp: x.began,
	})
	x.localLimit = x.began.Max(x.lease.Start).Min(x.limit)
}

func insertObserved(all []kvpb.ObservedTimestamp, o kvpb.ObservedTimestamp) []kvpb.ObservedTimestamp {
	at := 0
	for at < len(all) && all[at].Node < o.Node {
		at++
	}
	all = append(all, kvpb.ObservedTimestamp{})
	copy(all[at+1:], all[at:])
	all[at] = o
	return all
}

// ownTxn returns a private copy of the transaction that may be modified.
func (x *execution) ownTxn() *kvpb.Transaction {
	if !x.copied {
		x.txn, x.copied = x.txn.Clone(), true
	}
	return x.txn
}

// forward reports whether the batch can be retried at a later timestamp after err, and if so forwards its timestamps.
func (x *execution) forward(err error) bool {
	var to hlc.Timestamp
	if e, ok := errors.AsType[*kvpb.WriteTooOldError](err); ok {
		to = e.Actual
	} else if e, ok := errors.AsType[*kvpb.UncertaintyError](err); ok {
		to = e.Existing.Max(e.Local)
	} else if e, ok := errors.AsType[*forwardError](err); ok {
		to = e.to
	} else {
		return false
	}
	// Every served timestamp must be below the clock, because a transferred lease starts at the clock's reading.
	if x.server.Clock.Update(to) != nil {
		return false
	}
	if x.txn == nil {
		if !x.batch.Timestamp.IsEmpty() && !x.info.writes {
			return false
		}
		x.readAt = x.readAt.Max(to)
		x.writeAt = x.writeAt.Max(to)
		return true
	}
	if !x.batch.CanForwardReadTimestamp {
		return false
	}
	x.readAt = x.readAt.Max(to)
	x.writeAt = x.writeAt.Max(x.readAt)
	t := x.ownTxn()
	t.ReadTimestamp, t.WriteTimestamp = x.readAt, x.writeAt
	return true
}

// forwardError means that the batch must be evaluated again at a later timestamp. It is never returned to a client.
type forwardError struct{ to hlc.Timestamp }

func (e *forwardError) Error() string { return "the batch must move to " + e.to.String() }
