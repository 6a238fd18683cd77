package server

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// This file evaluates reads, and records them in the timestamp cache and the lock table.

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
