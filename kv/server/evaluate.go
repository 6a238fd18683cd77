package server

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/closedts"
)

// answer combines a batch response and the response of a single request in one allocation.
type answer struct {
	response kvpb.BatchResponse
	one      [1]kvpb.Response
}

func (x *execution) newResponse() *kvpb.BatchResponse {
	n := len(x.batch.Requests)
	if n == 1 {
		a := &answer{}
		a.response.Responses = a.one[:]
		return &a.response
	}
	return &kvpb.BatchResponse{Responses: make([]kvpb.Response, n)}
}

// attempt evaluates the batch under its latches and replicates its writes. After success the caller may release the
// latches. After an ambiguous result, a background goroutine has taken over the guard (see detach).
func (x *execution) attempt(ctx context.Context) (*kvpb.BatchResponse, error) {
	x.effects.reset()
	response := x.newResponse()
	x.answers = response.Responses
	var err error
	if x.info.writes {
		err = x.write(ctx)
	} else {
		err = x.readOnly()
	}
	if err != nil {
		return nil, err
	}
	x.complete(response)
	x.guarantee(response)
	return response, nil
}

// complete fills in the batch-level fields of the response.
func (x *execution) complete(response *kvpb.BatchResponse) {
	response.Txn = x.txn
	if x.txn == nil {
		response.Timestamp = x.writeAt
	} else if x.txn.WriteTimestamp != x.writeAt || x.txn.ReadTimestamp != x.readAt {
		t := x.ownTxn()
		t.ReadTimestamp, t.WriteTimestamp = x.readAt, x.writeAt
		response.Txn = t
	}
	response.Now, response.LockWaitTime = x.server.Clock.Now(), x.guard.Waited()
	response.Contention = x.contention
	if d := x.replica.raft.Descriptor(); x.batch.Generation != 0 && x.batch.Generation < d.Generation {
		response.Ranges = []kvpb.RangeInfo{{Descriptor: *d, Leaseholder: x.replica.raft.Self()}}
	}
}

// manyWrites is the size from which a batch of writes is taken for a bulk write, most of whose keys are new.
const manyWrites = 64

// open pins the engine view that the batch reads, and then checks that the replica may still serve the batch.
func (x *execution) open(from pebble.Reader, hasLocks bool) error {
	r := x.replica
	var known bool
	x.ignoresIntents = false
	if hasLocks && !(x.info.overlaps && x.info.txnWrites) { // An overlapping batch must also see its own new intents.
		x.lockedKeys, known = r.intents.narrow(x.lockedKeys[:0], x, r.lockCount, x.ignoresIntentsOf)
	}
	x.reader = mvcc.NewReader(from, hasLocks)
	if known {
		x.reader.OnlyLocksAt(x.lockedKeys)
	}
	if x.info.txnWrites && len(x.batch.Requests) >= manyWrites {
		x.reader.ExpectAbsentKeys()
	}
	if last := x.info.lastKey; last != nil && !x.info.overlaps {
		x.reader.Sweep(last)
	}
	x.reader.ReadThrough(x.guard)
	if len(x.batch.Requests) == 1 && x.batch.Requests[0].Kind == kvpb.Get {
		return x.reader.OpenLazily(x)
	}
	if err := x.reader.Open(); err != nil {
		return err
	}
	return x.CheckView()
}

// CheckView implements mvcc.ViewChecker.
func (x *execution) CheckView() error {
	r := x.replica
	if err := x.checkLease(); err != nil {
		return err
	}
	if err := x.server.checkBounds(r.raft.Descriptor(), x.batch); err != nil {
		return err
	}
	if r.raft.Frozen() != nil {
		return errMerging
	}
	if threshold := *r.gcThreshold.Load(); !threshold.IsEmpty() && x.readAt.Less(threshold) && x.info.touchesKeys {
		return &kvpb.BatchTimestampBeforeGCError{Timestamp: x.readAt, Threshold: threshold}
	}
	if x.txn != nil && r.knowsAborted(x.id) && !faultinject.Broken(faultinject.AbortedStaysAborted) &&
		!(x.info.end != nil && !x.info.end.Commit) {
		return &kvpb.TransactionAbortedError{Reason: kvpb.AbortSpanRecord}
	}
	return nil
}

// checkLease checks that the batch's lease is still current and covers the batch's timestamps.
func (x *execution) checkLease() error {
	l := x.replica.raft.Lease(x.server.Clock.Now().Max(x.readAt).Max(x.writeAt))
	if faultinject.Broken(faultinject.LeaseCheckedTwice) {
		return nil
	}
	if !l.Mine || l.State != raftstore.LeaseUsable || l.Sequence != x.lease.Sequence {
		return &raftstore.RejectedError{Cause: "the lease has changed"}
	}
	return nil
}

func (x *execution) closeReader(err error) error {
	err = x.closeStored(err)
	if x.reader == nil {
		return err
	}
	closeErr := x.reader.Close()
	x.reader = nil
	if err == nil {
		err = closeErr
	}
	return err
}

// readOnly evaluates a batch without writes.
func (x *execution) readOnly() (err error) {
	defer func() { err = x.closeReader(err) }()
	if x.batch.Requests[0].Kind == kvpb.AnnounceCommit {
		return x.announceCommits()
	}
	dead, mark := x.replica.dead.Load(), uint64(0)
	if dead != nil {
		mark = dead.Mark()
	}
	// The latches are held, so any conflicting intent has been applied and counted.
	if err := x.open(x.server.Engines.State, x.replica.lockCount() != 0); err != nil {
		return err
	}
	if !x.ignoresIntents { // It would take a span for dead in which an intent may yet commit.
		x.reader.SkipDead(dead, mark)
	}
	x.keysLeft, x.bytesLeft = x.batch.MaxKeys, x.batch.TargetBytes
	for i, done := 0, x.getInKeyOrder(); !done && i < len(x.batch.Requests); i++ {
		if x.postponesGet(i) {
			continue
		}
		var err error
		if x.batch.Mode.IsVisibleOnly() {
			err = x.lockVisible(i)
		} else if err = x.read(i); x.bounded() && x.meetsLock(i, err) {
			err = errMetLock
		}
		if errors.Is(err, errMetLock) {
			return err
		}
		if err != nil {
			return cmp.Or[error](x.lockAfterWriteTooOld(i, err), &requestError{i, err})
		}
	}
	if err := x.meetOtherLocks(); err != nil {
		return err
	}
	if err := x.suspectSkipped(); err != nil {
		return err
	}
	if invariants.Enabled {
		x.assertRead()
	}
	x.noteReads()
	if !x.batch.Mode.IsProbe() {
		x.takeLocks()
	}
	return nil
}

// getInKeyOrder evaluates a large batch of Gets that are not sorted in the order of their keys, and reports whether
// that has succeeded. Otherwise the caller evaluates them in their own order, which decides the error.
func (x *execution) getInKeyOrder() bool {
	requests := x.batch.Requests
	if x.info.lastKey == nil || x.info.ascending || x.batch.Mode.IsVisibleOnly() || x.batch.Wait == kvpb.WaitSkip {
		return false
	}
	var gotBytes int64
	for _, p := range new(keys.Sorter).Sort(len(requests), func(i int) []byte { return requests[i].Key }) {
		failed := requests[p.Index].Kind != kvpb.Get || x.read(p.Index) != nil
		gotBytes += int64(len(x.answers[p.Index].Value))
		if failed || (x.batch.GetBytes > 0 && gotBytes >= x.batch.GetBytes) {
			x.effects.reset()
			clear(x.answers)
			return false
		}
	}
	return true
}

// postponesGet reports whether the batch's GetBytes limit was reached before request i, and if so gives it a resume
// span. It must be called for the requests in order.
func (x *execution) postponesGet(i int) bool {
	if x.batch.GetBytes == 0 {
		return false
	}
	if i == 0 {
		x.gotBytes = 0
	} else {
		x.gotBytes += int64(len(x.answers[i-1].Value))
	}
	x.answers[i] = kvpb.Response{}
	if x.gotBytes >= x.batch.GetBytes {
		x.answers[i].Resume = &kvpb.Span{Key: x.batch.Requests[i].Key}
	}
	return x.answers[i].Resume != nil
}

// errMetLock means that a limited read has reached a key that another transaction has locked.
var errMetLock = errors.New("a key that was read is locked")

// bounded reports whether the batch's scans may stop before the end of their spans. Such scans wait only for locks on
// the keys that they reach, while others wait for all locks in their spans up front. A SKIP LOCKED scan never waits,
// and must declare its whole span.
func (x *execution) bounded() bool {
	return x.batch.MaxKeys > 0 && !x.info.writes && x.batch.Wait != kvpb.WaitSkip
}

// meetsLocksLate reports whether a read declares only the locks that an earlier evaluation has met (x.met), instead
// of all the locks in its span.
func (x *execution) meetsLocksLate(r *kvpb.Request) bool {
	if x.batch.Mode.IsVisibleOnly() {
		return x.batch.Wait != kvpb.WaitSkip
	}
	return x.bounded() && len(r.EndKey) > 0
}

// scanned returns the part of a scan's span that its response covers.
func scanned(r *kvpb.Request, a *kvpb.Response) kvpb.Span {
	span := spanOf(r)
	if a.Resume != nil && r.Kind == kvpb.ReverseScan {
		span.Key = a.Resume.EndKey
	} else if a.Resume != nil {
		span.EndKey = a.Resume.Key
	}
	return span
}

// meetsLock reports whether a locking read in a bounded batch has reached an unreplicated lock that it must wait for.
// The read itself detects intents.
func (x *execution) meetsLock(i int, err error) bool {
	r, a := &x.batch.Requests[i], &x.answers[i]
	if len(r.EndKey) == 0 || r.Lock == kvpb.LockNone {
		return false
	}
	span := scanned(r, a)
	if old, ok := errors.AsType[*kvpb.WriteTooOldError](err); ok {
		span = kvpb.Span{Key: old.Key}
	} else if err != nil {
		return false
	}
	if string(span.Key) == string(span.EndKey) {
		return false // The request has read nothing.
	}
	key := x.guard.FirstConflict(concurrency.LockAccess{Span: span, Strength: r.Lock})
	if key != nil {
		x.met = append(x.met[:0], key)
	}
	return key != nil
}

// lockAfterWriteTooOld locks a row for a locking read that failed because the row has a newer version. The transaction
// retries after refreshing its reads. Without the lock, it could find the row changed again on every retry. A Snapshot
// transaction cannot retry, so it gets no lock.
func (x *execution) lockAfterWriteTooOld(i int, err error) error {
	r := &x.batch.Requests[i]
	if x.txn == nil || x.txn.Isolation == kvpb.Snapshot || r.Lock == kvpb.LockNone || x.batch.Mode.IsProbe() ||
		x.batch.Wait == kvpb.WaitSkip {
		return nil
	}
	if len(r.EndKey) > 0 && x.batch.CanForwardReadTimestamp {
		// The scan is evaluated again here, and may then not return the row. The coordinator would never release it.
		return nil
	}
	if old, ok := errors.AsType[*kvpb.WriteTooOldError](err); ok && !(old.Deleted && x.batch.Mode.IsVisibleOnly()) {
		if old.Deleted || !r.IfAbsent {
			x.effects.locked = append(x.effects.locked, lockTaken{old.Key, r.Lock})
		}
		if err := x.meetPassedLocks(); err != nil {
			return err
		}
		if err := x.meetStoredLocks(); err != nil {
			return err
		}
		x.takeLocks()
	}
	return nil
}

func (x *execution) readOptions(r *kvpb.Request) *mvcc.ReadOptions {
	x.reads = mvcc.ReadOptions{
		Timestamp: x.readAt, UncertaintyLimit: x.limit, LocalLimit: x.localLimit,
		Txn: x.txn, Sequence: r.Sequence,
		Newest: r.Lock != kvpb.LockNone, KeyShare: r.Lock == kvpb.LockKeyShare, Existence: r.ReturnKeys,
	}
	if x.guard != nil { // A follower read has no guard.
		x.reads.Pusher = x.guard
	}
	switch {
	case x.batch.Wait != kvpb.WaitSkip || x.guard == nil:
	case r.Lock != kvpb.LockNone || x.batch.Mode.IsVisibleOnly():
		x.reads.Skip, x.reads.SkipIntent, x.reads.SkipAbove = x.skipper(), x.guard.NoteSkipped, x.batch.SkipAbove
	case x.request.SkipsWriters:
		x.reads.Skip = x.skipper()
	}
	return &x.reads
}

// read evaluates a read-only request.
func (x *execution) read(i int) error {
	r, a := &x.batch.Requests[i], &x.answers[i]
	var err error
	switch r.Kind {
	case kvpb.Get:
		if r.Immutable {
			a.Value, err = x.reader.GetImmutable(r.Key)
			a.Found = a.Value != nil
			return err
		}
		o := x.readOptions(r)
		a.Value, a.Timestamp, err = x.reader.Get(r.Key, o)
		a.Found = a.Value != nil
		if err == nil && r.Origins && !a.Timestamp.IsEmpty() {
			a.Origin, err = x.reader.Origin(mvcc.Version{Key: r.Key, Timestamp: a.Timestamp})
		}
		if err == nil && r.ReturnKeys && r.Lock == kvpb.LockNone {
			a.Int, err = x.reader.OwnSequence(r.Key, o.Txn)
		}
		if err == nil && r.IfAbsent && a.Found {
			return x.meetStoredChange(r.Key)
		}
		if err != nil || r.Lock == kvpb.LockNone {
			return err
		}
		mayBeSkipped := !a.Found && o.Skip != nil
		if !mayBeSkipped || (o.SkipAbove.IsEmpty() && !o.Skip(r.Key)) {
			x.effects.locked = append(x.effects.locked, lockTaken{r.Key, r.Lock})
		}
	case kvpb.Scan, kvpb.ReverseScan:
		err = x.scan(r, a)
	case kvpb.Refresh, kvpb.RefreshRange:
		err = x.refresh(r)
	case kvpb.QueryTxn:
		err = x.queryTxn(r, a)
	case kvpb.QueryIntent:
		err = x.queryIntent(r, a)
	case kvpb.QueryReads:
		x.writeAt = x.writeAt.Max(x.replica.reads.floor(r.Key, x.id))
		err = x.server.Clock.Update(x.writeAt) // Every served timestamp must be below the clock.
	case kvpb.PollChanges:
		err = x.poll(r, a)
	case kvpb.RenewLocks:
		err = x.renewLocks(r)
	case kvpb.VerifyProtection:
		err = x.verifyProtection(r)
	default:
		err = malformed(fmt.Sprintf("requests of kind %d are not supported", r.Kind))
	}
	return err
}

func (x *execution) refresh(r *kvpb.Request) error {
	switch {
	case r.RefreshFrom.Less(*x.replica.gcThreshold.Load()):
		// A tombstone written since then may have been garbage collected.
		return &kvpb.TransactionRetryError{Reason: kvpb.RetryRefreshFailed, Key: r.Key}
	case r.Kind == kvpb.Refresh:
		return x.reader.Refresh(r.Key, x.id, r.RefreshFrom, x.readAt)
	default:
		return x.reader.RefreshRange(spanOf(r), x.id, r.RefreshFrom, x.readAt)
	}
}

// meetOtherLocks fails if the batch conflicts with a lock that it has not waited for in the lock table.
func (x *execution) meetOtherLocks() error {
	if err := x.meetPassedLocks(); err != nil {
		return err
	}
	if err := x.scansMeetStoredLocks(); err != nil {
		return err
	}
	return x.meetStoredLocks()
}

// exhausted reports whether the batch has reached its limit on keys or bytes.
func (x *execution) exhausted() bool {
	hasAllKeys, hasAllBytes := x.batch.MaxKeys > 0 && x.keysLeft <= 0, x.batch.TargetBytes > 0 && x.bytesLeft <= 0
	return hasAllKeys || hasAllBytes
}

func (x *execution) bound(o *mvcc.ReadOptions) {
	if x.batch.MaxKeys > 0 {
		o.MaxKeys = x.keysLeft
	}
	if x.batch.TargetBytes > 0 {
		o.TargetBytes = x.bytesLeft
	}
}

func (x *execution) scan(r *kvpb.Request, a *kvpb.Response) error {
	span := spanOf(r)
	if x.exhausted() {
		a.Resume = &span
		return nil
	}
	o := x.readOptions(r)
	o.Buffer = r.Buffer
	if r.IsHistoryScan() {
		if x.txn != nil {
			return malformed("a history scan in a transaction")
		}
		if threshold := *x.replica.gcThreshold.Load(); r.RefreshFrom.Less(threshold) {
			return &kvpb.BatchTimestampBeforeGCError{Timestamp: r.RefreshFrom, Threshold: threshold}
		}
		o.Since, o.Origins = r.RefreshFrom, r.Origins
	}
	if r.Copy != nil {
		if err := x.checkCopy(r, a); a.Found || err != nil {
			return err
		}
	}
	x.bound(o)
	if limit := r.RowLimit(); limit > 0 {
		o.MaxKeys = min(cmp.Or(o.MaxKeys, limit), limit)
	}
	found, err := x.reader.Scan(span, r.Kind == kvpb.ReverseScan, o)
	if err != nil {
		return err
	}
	a.Rows, a.Resume, a.NumKeys, a.Int = found.Rows, found.Resume, int64(len(found.Rows)), found.Dead
	x.keysLeft -= a.NumKeys
	x.bytesLeft -= found.Bytes
	if a.NumKeys >= rowsPerRequest && x.txn != nil {
		x.replica.load.scanned.Add(a.NumKeys / rowsPerRequest)
	}
	if r.Lock != kvpb.LockNone {
		for i := range found.Rows {
			x.effects.locked = append(x.effects.locked, lockTaken{found.Rows[i].Key, r.Lock})
		}
	}
	return nil
}

// readsNotifications reports whether a span lies within the notification queue, whose readers must not push writers.
func readsNotifications(span kvpb.Span) bool {
	return keys.IsNotification(span.Key) && keys.IsNotification(span.EndKey)
}

// noteReads adds the batch's reads to the timestamp cache. A successful conditional write needs no entry, because it
// leaves an intent or a version.
func (x *execution) noteReads() {
	if faultinject.Broken(faultinject.WritesAboveReads) {
		return
	}
	if x.isCoarse() {
		x.replica.reads.add(kvpb.BoundingSpan(x.batch.Requests), x.readAt, x.id)
		return
	}
	for i := range x.batch.Requests {
		r := &x.batch.Requests[i]
		span := spanOf(r)
		switch r.Kind {
		case kvpb.Scan:
			// A history scan may have read some versions of the key at which it resumes.
			if resume := x.answers[i].Resume; resume != nil && !r.IsHistoryScan() {
				span.EndKey = resume.Key
			}
		case kvpb.ReverseScan:
			if resume := x.answers[i].Resume; resume != nil {
				span.Key = resume.EndKey
			}
		case kvpb.DeleteRange:
			if resume := x.answers[i].Resume; resume != nil {
				span.EndKey = resume.Key
			}
		case kvpb.Get, kvpb.Refresh, kvpb.RefreshRange:
		default:
			continue
		}
		if len(r.EndKey) > 0 && string(span.Key) >= string(span.EndKey) {
			continue // Nothing was scanned.
		}
		if readsNotifications(span) || r.Immutable {
			continue
		}
		x.replica.reads.add(span, x.readAt, x.id)
	}
}

// takeLocks adds the locks of locking reads to the lock table.
func (x *execution) takeLocks() {
	locked := x.effects.locked
	if faultinject.Broken(faultinject.LocksAreRecorded) && x.server.isCrowded() {
		return
	}
	if x.batch.Mode == kvpb.ModeUnchanged {
		for _, l := range locked {
			x.replica.locks.LeftUnchanged(x.id, l.key)
		}
		return
	}
	if len(locked) > 0 && !faultinject.Broken(faultinject.RowLocksOrderCommits) {
		x.writeAt = x.writeAt.Max(x.replica.reads.latestHolder(locked).Next())
		// Every served timestamp must be below the clock, which has accepted that of the holder already.
		_ = x.server.Clock.Update(x.writeAt)
	}
	keys.SortBy(locked, func(l *lockTaken) []byte { return l.key })
	for len(locked) > 0 {
		strength, n := locked[0].strength, 1
		for n < len(locked) && locked[n].strength == strength {
			n++
		}
		x.replica.locks.LocksAcquired(&x.txn.TxnMeta, n, func(i int) []byte { return locked[i].key }, strength,
			x.batch.LockMark, x.batch.Changes && strength >= kvpb.LockNoKeyUpdate)
		locked = locked[n:]
	}
}

// propose evaluates a batch with writes and proposes its effects. It returns nil if there are none.
func (x *execution) propose(ctx context.Context) (*raftstore.Proposal, error) {
	if x.info.txnWrites {
		defer x.replica.raft.EndWrite(x.beginWrite())
	}
	if err := x.raiseAboveReads(); err != nil {
		return nil, err
	}
	var command raftstore.Command
	err := x.evaluateWrites(&command)
	if err != nil {
		if _, failed := errors.AsType[*kvpb.ConditionFailedError](err); failed {
			x.noteFailedCondition(err)
		}
		return nil, err
	}
	if len(command.Batch) == 0 && len(command.SSTable) == 0 {
		return nil, nil
	}
	if err := x.underLease(&command); err != nil {
		return nil, err
	}
	x.replica.changes.add(x)
	x.replica.lastWrites.note(x)
	proposal, err := x.replica.raft.Propose(ctx, &command)
	if err != nil {
		x.replica.changes.discard()
	}
	return proposal, err
}

// beginWrite forwards the write timestamp above the closed timestamp, and holds the closed timestamp below it until
// EndWrite.
func (x *execution) beginWrite() closedts.Write {
	from, write := x.replica.raft.BeginWrite(x.writeAt)
	if x.writeAt.Less(from) {
		// Move to the current time rather than just above the closed timestamp. Otherwise the transaction would have to
		// refresh its reads again after its next write.
		x.writeAt = x.server.Clock.Now()
	}
	return write
}

// underLease binds a command to the lease. It fails if the write timestamp has been pushed beyond the lease's end.
func (x *execution) underLease(c *raftstore.Command) error {
	if err := x.server.Clock.Update(x.writeAt); err != nil { // Every served timestamp must be below the clock.
		return err
	}
	c.LeaseSequence = x.lease.Sequence
	if invariants.Enabled {
		if closed := x.replica.raft.Closed(); x.checkLease() == nil {
			x.assertWrite(closed)
		}
	}
	return x.checkLease()
}

// write evaluates a batch with writes and replicates it.
func (x *execution) write(ctx context.Context) error {
	proposal, err := x.propose(ctx)
	if err != nil {
		return x.closeWriter(err)
	}
	if proposal == nil {
		x.applied()
		return x.closeWriter(nil)
	}
	if err := x.closeWriter(nil); err != nil {
		x.detach(proposal)
		return &kvpb.AmbiguousResultError{Cause: err.Error()}
	}
	if faultinject.Broken(faultinject.LatchesUntilApplied) {
		x.finish()
	}
	return x.await(ctx, proposal)
}

// await waits until the batch's command has been applied, and then updates the in-memory state.
func (x *execution) await(ctx context.Context, proposal *raftstore.Proposal) error {
	err := proposal.Wait(ctx)
	if err != nil && ctx.Err() != nil {
		if !proposal.Decided() {
			// Keep the latches, because no request may be evaluated while the command might still apply.
			x.detach(proposal)
			return err
		}
		err = proposal.Wait(context.Background()) // This returns immediately.
	}
	if err != nil {
		x.failed(err)
		return err
	}
	x.applied()
	return nil
}

// failed handles a proposal that was rejected or is ambiguous.
func (x *execution) failed(err error) {
	x.replica.changes.discard()
	if _, rejected := errors.AsType[*raftstore.RejectedError](err); rejected {
		return
	}
	x.replica.intents.forget()
	x.replica.dead.Store(nil)
	for _, ended := range x.effects.ended {
		// The transaction may have ended without a record, and the lease may continue. A later request must not
		// conclude that it never ended here.
		x.replica.ended(&ended.TxnMeta, endedAmbiguous)
	}
}

// detach hands the guard and the batch's effects to a goroutine that waits for the proposal's outcome.
func (x *execution) detach(proposal *raftstore.Proposal) {
	s := x.server
	rest := &execution{server: x.server, replica: x.replica, txn: x.txn, id: x.id,
		batch: &kvpb.BatchRequest{Header: x.batch.Header}, readAt: x.readAt, writeAt: x.writeAt,
		lease: x.lease, guard: x.guard, effects: x.effects}
	rest.writer.IntentsWritten, rest.writer.IntentsRemoved, rest.writer.Strong = x.writer.IntentsWritten,
		x.writer.IntentsRemoved, x.writer.Strong
	x.guard, x.effects, x.writer.IntentsWritten, x.writer.IntentsRemoved, x.writer.Strong = nil, effects{},
		nil, nil, nil
	s.work.Add(1)
	rest.replica.users.Add(1)
	go func() {
		defer s.work.Done()
		defer rest.replica.release()
		defer rest.finish()
		if err := proposal.Wait(context.Background()); err == nil {
			rest.applied()
		} else {
			rest.failed(err)
		}
	}()
}

// raiseAboveReads forwards the write timestamp above the timestamp cache entries of the written keys. It returns
// errMetLock if one of them has a stored lock, whose end will be such an entry.
func (x *execution) raiseAboveReads() error {
	if err := x.writesMeetStoredLocks(); err != nil {
		return err
	}
	if x.replica.reads.allows(x.writeAt, x.id) {
		return x.forwardReads() // No key of the range was read that late.
	}
	for i := range x.batch.Requests {
		r := &x.batch.Requests[i]
		switch {
		case r.Kind == kvpb.DeleteRange, r.Kind == kvpb.AddSSTable:
			x.writeAt = x.writeAt.Max(x.replica.reads.spanFloor(spanOf(r)))
		case isWrite(r.Kind):
			x.writeAt = x.writeAt.Max(x.replica.reads.floor(r.Key, x.id))
		}
	}
	return x.forwardReads()
}

// forwardReads moves the reads of a non-transactional batch to the timestamp of its writes.
func (x *execution) forwardReads() error {
	if x.txn == nil && x.readAt.Less(x.writeAt) {
		if x.info.reads {
			return &forwardError{x.writeAt} // The reads need latches at the later timestamp.
		}
		x.readAt = x.writeAt
	}
	return nil
}

// noteFailedCondition adds a failed conditional write to the timestamp cache, because it acts as a read.
func (x *execution) noteFailedCondition(err error) {
	if at, ok := errors.AsType[*requestError](err); ok {
		x.replica.reads.add(spanOf(&x.batch.Requests[at.index]), x.readAt, x.id)
	}
}

// maxEvaluations limits how often a batch is reevaluated because its write timestamp was forwarded.
const maxEvaluations = 100

// evaluateWrites evaluates the batch, repeatedly if necessary, until all writes succeed at one timestamp.
func (x *execution) evaluateWrites(c *raftstore.Command) error {
	split := x.replica.pendingSplit.Load()
	for range maxEvaluations {
		if err := x.closeWriter(nil); err != nil {
			return err
		}
		err := x.openWriter()
		if split != nil {
			x.writer.SplitKey = split.leftBounds.End
		}
		if err == nil {
			err = x.evaluateOnce()
		}
		if err == nil {
			err = x.meetOtherLocks()
		}
		if err == nil {
			for _, s := range x.writer.Settled {
				x.effects.resolved = append(x.effects.resolved, resolution{s.Args, kvpb.Span{Key: s.Key}})
			}
			*c = raftstore.Command{Batch: nonEmpty(x.writer.Batch), SSTable: x.sstable, Stats: x.writer.Stats}
			if split != nil {
				x.effects.split = &splitChange{split, c.Stats, x.writer.LeftStats}
			}
			x.declareCommits(c)
			x.noteReads()
			return nil
		}
		old, ok := errors.AsType[*kvpb.WriteTooOldError](err)
		if !ok || !x.canRaise(err) {
			return err
		}
		x.writeAt = x.writeAt.Max(old.Actual)
		x.effects.reset()
		clear(x.answers)
		if x.txn == nil && x.info.reads {
			return &forwardError{x.writeAt} // The reads need latches at the later timestamp.
		}
		if x.txn == nil {
			x.readAt = x.writeAt
		}
	}
	return &kvpb.UnavailableError{Cause: "the batch's timestamp was pushed too many times"}
}

// canRaise reports whether a write that is too old can simply be retried at a later timestamp, because it does not
// depend on a read. The transaction's earlier reads are refreshed at commit.
func (x *execution) canRaise(err error) bool {
	if x.txn == nil {
		return true
	}
	at, ok := errors.AsType[*requestError](err)
	if !ok {
		return false
	}
	switch x.batch.Requests[at.index].Kind {
	case kvpb.Put, kvpb.Delete:
		return true
	case kvpb.ConditionalPut, kvpb.Increment:
		return x.txn.Isolation.IsWeak()
	default:
		return false
	}
}

func nonEmpty(b *pebble.Batch) []byte {
	if b.Empty() {
		return nil
	}
	return b.Repr()
}

func (x *execution) openWriter() error {
	w := &x.writer
	w.Reset()
	state := x.server.Engines.State
	hasLocks := x.replica.lockCount() != 0
	x.hasLocks = hasLocks
	var from pebble.Reader = state
	if x.info.overlaps {
		w.Batch = state.NewIndexedBatch()
		from, hasLocks = w.Batch, true
	} else {
		w.Batch = state.NewBatch()
	}
	if err := x.open(from, hasLocks); err != nil {
		return err
	}
	w.Reader, w.Txn, w.Timestamp, w.ReadTimestamp, w.Clock = x.reader, x.txn, x.writeAt, x.conditionsAt(), x.began
	return nil
}

// conditionsAt returns the timestamp at which conditions are evaluated. That is the read timestamp for a serializable
// transaction, and the write timestamp at weaker levels, because constraints must hold at that time.
func (x *execution) conditionsAt() hlc.Timestamp {
	if x.txn != nil && x.txn.Isolation.IsWeak() {
		return x.writeAt
	}
	return x.readAt
}

func (x *execution) closeWriter(err error) error {
	err = x.closeReader(err)
	x.writer.Reader = nil
	if x.writer.Batch != nil {
		closeErr := x.writer.Batch.Close()
		x.writer.Batch = nil
		if err == nil {
			err = closeErr
		}
	}
	return err
}

// evaluateOnce evaluates all requests at the current timestamps.
func (x *execution) evaluateOnce() error {
	x.keysLeft, x.bytesLeft, x.intentsLeft = x.batch.MaxKeys, x.batch.TargetBytes, maxResolveRange
	x.storedLeft, x.writer.Direct = maxResolveRange, false
	if x.info.end != nil {
		if err := x.prepareEnd(); err != nil {
			return err
		}
		x.writer.Txn, x.writer.Timestamp, x.writer.ReadTimestamp = x.txn, x.writeAt, x.conditionsAt()
		// The writes of a staging commit must be intents, like its in-flight writes.
		x.writer.Direct = x.info.end.Commit && len(x.info.end.InFlightWrites) == 0
	}
	x.effects.written = slices.Grow(x.effects.written, len(x.batch.Requests))
	for i := range x.batch.Requests {
		if err := x.evaluate(i); err != nil {
			return &requestError{i, x.withAllCommitted(err)}
		}
		if x.info.overlaps {
			if err := x.reader.Renew(); err != nil {
				return err
			}
		}
	}
	return nil
}

// withAllCommitted is called when a write has failed. If the batch has met too many large intents of committed
// transactions to resolve them itself, it adds all of them to the conflict, so that one more attempt suffices.
func (x *execution) withAllCommitted(failure error) (err error) {
	conflict, ok := errors.AsType[*kvpb.LockConflictError](failure)
	if !ok || !x.writer.HasSettledEnough() {
		return failure
	}
	met := conflict.Locks[0].Key
	for i := 0; err == nil && i < len(x.batch.Requests); i++ {
		if r := &x.batch.Requests[i]; isWrite(r.Kind) && len(r.EndKey) == 0 && !bytes.Equal(r.Key, met) {
			conflict.Locks, err = x.writer.AppendCommitted(conflict.Locks, r.Key)
		}
	}
	return cmp.Or(err, failure)
}

// evaluate evaluates one request of a batch with writes.
func (x *execution) evaluate(i int) (err error) {
	r, a, w := &x.batch.Requests[i], &x.answers[i], &x.writer
	w.Weak, w.Trail, w.Earlier = r.Lock == kvpb.LockNoKeyUpdate, r.Trail, r.Earlier
	w.MaxEarlierBytes = x.server.MaxEarlierBytes
	w.Floor = r.RefreshFrom
	if isWrite(r.Kind) || r.Kind == kvpb.AddSSTable || r.Kind == kvpb.Backfill {
		x.effects.written = append(x.effects.written, spanOf(r))
	}
	switch r.Kind {
	case kvpb.Put:
		return w.Put(r.Key, r.Value, r.Sequence)
	case kvpb.ConditionalPut:
		return w.ConditionalPut(r.Key, r.Value, r.Expected, r.Sequence)
	case kvpb.Delete:
		a.Found, err = w.Delete(r.Key, r.Sequence)
		return err
	case kvpb.Increment:
		a.Int, err = w.Increment(r.Key, r.Delta(), r.Sequence)
		return err
	case kvpb.AllocateSequence:
		return x.allocateSequence(r, a)
	case kvpb.DeleteRange:
		return x.deleteRange(r, a)
	case kvpb.EndTxn:
		return x.endTxn(r, a)
	case kvpb.HeartbeatTxn:
		return x.heartbeat(a)
	case kvpb.PushTxn:
		return x.pushTxn(r, a)
	case kvpb.RecoverTxn:
		return x.recoverTxn(r, a)
	case kvpb.ResolveIntent, kvpb.ResolveIntentRange:
		return x.resolveIntents(r, a)
	case kvpb.FinalizeTxn, kvpb.DeleteTxn:
		return x.cleanUpRecord(r, a)
	case kvpb.PersistLocks:
		return x.persistLocks(r, a)
	case kvpb.GarbageCollect:
		return x.collectGarbage(r, a)
	case kvpb.AddSSTable, kvpb.Backfill:
		return x.addSSTable(r, a)
	default:
		return x.read(i)
	}
}

// addSSTable evaluates an SSTable ingestion or an index backfill into the SSTable that the command carries.
func (x *execution) addSSTable(r *kvpb.Request, a *kvpb.Response) error {
	x.sstable = nil
	table := x.server.Engines.NewMemorySSTable()
	add := x.writer.AddSSTable
	if r.Kind == kvpb.Backfill {
		add = x.writer.Backfill
	}
	n, err := add(table.Set, r.Value, spanOf(r), r.RefreshFrom)
	if err != nil || n == 0 {
		_ = table.Close() // Close can only repeat the error from add.
		return err
	}
	a.NumKeys = n
	x.sstable, err = table.Finish()
	return err
}

// These constants limit the keys and bytes that one DeleteRange processes. It returns a resume span for the rest.
const (
	maxDeleteRange      = 10_000
	maxDeleteRangeBytes = 8 << 20
)

func (x *execution) deleteRange(r *kvpb.Request, a *kvpb.Response) error {
	span := spanOf(r)
	if x.exhausted() {
		a.Resume = &span
		return nil
	}
	o := x.readOptions(r)
	// Read below the request's own sequence number, so that a retry finds the keys that its first attempt deleted.
	o.Newest, o.Sequence = true, r.Sequence-1
	x.bound(o)
	if o.MaxKeys <= 0 || o.MaxKeys > maxDeleteRange {
		o.MaxKeys = maxDeleteRange
	}
	if o.TargetBytes <= 0 || o.TargetBytes > maxDeleteRangeBytes {
		o.TargetBytes = maxDeleteRangeBytes
	}
	found, err := x.writer.DeleteRange(span, o, r.Sequence)
	if err != nil {
		return err
	}
	a.NumKeys, a.Resume = int64(len(found.Rows)), found.Resume
	if r.ReturnKeys {
		a.Rows = found.Rows
	}
	x.keysLeft -= a.NumKeys
	x.bytesLeft -= found.Bytes
	return nil
}

// These constants limit the intents that the ResolveIntentRange requests of one batch resolve, and the bytes that they
// write. They return resume spans for the rest.
const (
	maxResolveRange      = 4000
	maxResolveRangeBytes = 4 << 20
)

// resolveIntents performs intent resolution: it commits, aborts or pushes a transaction's intents on a key or a span.
func (x *execution) resolveIntents(r *kvpb.Request, a *kvpb.Response) error {
	var err error
	args := r.Resolve
	if node := args.PendingAt.Node; node != 0 && node != x.server.Node {
		// A reading of another node's clock means nothing here.
		own := *args
		own.PendingAt = kvpb.ObservedTimestamp{}
		args = &own
	}
	if r.Kind == kvpb.ResolveIntent {
		if x.writer.Batch.Len() >= maxResolveRangeBytes && args.Status == kvpb.Committed {
			// The values of committed intents are copied into the batch, and each can have many megabytes.
			a.Resume = &kvpb.Span{Key: r.Key}
			return nil
		}
		a.Found, err = x.writer.Resolve(r.Key, args)
	} else {
		a.NumKeys, a.Resume, err = x.writer.ResolveRange(spanOf(r), args, x.intentsLeft, maxResolveRangeBytes)
		x.intentsLeft -= a.NumKeys
	}
	if err != nil {
		return err
	}
	span := spanOf(r)
	if a.Resume != nil {
		span.EndKey = a.Resume.Key
		if bytes.Equal(span.Key, span.EndKey) {
			return nil // Earlier requests have used up the limits.
		}
	}
	if args.Persisted {
		next, err := x.deletePersistedLocks(args, span)
		if err != nil {
			return err
		}
		if next != nil { // The intents beyond next have been resolved, which the lock table must learn.
			a.Resume = &kvpb.Span{Key: next, EndKey: r.EndKey}
		}
	}
	x.effects.resolved = append(x.effects.resolved, resolution{r.Resolve, span})
	if r.Resolve.Status == kvpb.Aborted {
		return x.updateAbortSpan(r.Resolve, a.Found || a.NumKeys > 0)
	}
	return nil
}

// applied updates the intent set, the lock table and the transaction outcomes after a batch has been applied. The
// batch's latches are still held.
func (x *execution) applied() {
	if invariants.Enabled {
		x.assertApplied()
	}
	r := x.replica
	r.intents.applied(x.lease.Sequence, x.id, x.writer.IntentsWritten, x.writer.IntentsRemoved)
	if dead := r.dead.Load(); dead != nil && len(x.effects.written) > 0 {
		dead.Written(x.effects.written) // A scan that counts this write must find its intents in the set above.
	}
	if len(x.writer.IntentsWritten) > 0 {
		meta := x.txn.TxnMeta
		meta.WriteTimestamp = x.writeAt
		for i, key := range x.writer.IntentsWritten {
			strength := kvpb.LockNoKeyUpdate
			if x.writer.Strong[i] {
				strength = kvpb.LockUpdate
			}
			r.locks.LockAcquired(&meta, key, strength, x.batch.LockMark, true)
		}
	}
	x.takeLocks()
	e := &x.effects
	e.split.apply()
	if len(e.persisted) > 0 {
		r.noteStored(e.persisted)
		r.locks.LocksPersisted(e.persisted)
	}
	for _, change := range e.aborted {
		r.setAborted(change.id, change.set)
	}
	for _, ended := range e.ended {
		how := endedAborted
		if ended.Status == kvpb.Committed {
			how = endedCommitted
		}
		r.ended(&ended.TxnMeta, how)
		r.locks.TransactionUpdated(ended)
	}
	if e.pushed != nil {
		r.locks.TransactionUpdated(e.pushed)
	}
	for _, resolved := range e.resolved {
		r.locks.LocksResolved(resolved.args, resolved.span)
	}
	r.changes.wake()
	x.server.noticeSize(r)
}

// decodeTimestamp reads 8 bytes of wall time and 4 of logical time.
func decodeTimestamp(b []byte) (hlc.Timestamp, error) {
	if len(b) != 12 {
		return hlc.Timestamp{}, errors.New("malformed timestamp")
	}
	return hlc.Timestamp{
		WallTime: int64(binary.BigEndian.Uint64(b)), Logical: int32(binary.BigEndian.Uint32(b[8:])),
	}, nil
}
