package server

import (
	"bytes"
	"fmt"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// batchInfo holds the properties of a batch that are known before it is evaluated.
type batchInfo struct {
	err       error // set if the batch is malformed
	writes    bool  // it may write to the state engine
	grows     bool  // it adds table data, and so may need disk space
	reads     bool  // it has non-locking reads
	overlaps  bool  // a request may touch a key that an earlier one wrote
	end       *kvpb.EndTxnArgs
	push      *kvpb.PushArgs // set if its only request is a PushTxn
	txnWrites bool           // it writes MVCC versions or intents
	// touchesKeys is set if it reads or writes keys at its timestamps.
	touchesKeys bool
	resolves    bool // it resolves intents
	// latest is the highest timestamp in its pushes and intent resolutions.
	latest hlc.Timestamp
	// ascending is set if each request, apart from an EndTxn, follows the keys of the one before.
	ascending bool
	// lastKey is the highest key of a batch that looks up many keys, and otherwise nil. See mvcc.Reader.Sweep.
	lastKey []byte
}

// sweptKeys is the number of requests from which a batch has a batchInfo.lastKey.
const sweptKeys = 32

// isWrite reports whether requests of the kind write MVCC keys.
func isWrite(k kvpb.Kind) bool {
	return (k >= kvpb.Put && k <= kvpb.Increment) || k == kvpb.AllocateSequence
}

func isResolution(k kvpb.Kind) bool { return k == kvpb.ResolveIntent || k == kvpb.ResolveIntentRange }

func isAdmin(k kvpb.Kind) bool {
	return (k >= kvpb.AdminSplit && k <= kvpb.AdminUnsplit) || k == kvpb.Sample || k == kvpb.Purge
}

func isRead(k kvpb.Kind) bool { return k >= kvpb.Get && k <= kvpb.ReverseScan }

// takesSpan reports whether the kind works on a span of keys.
func takesSpan(k kvpb.Kind) bool {
	switch k {
	case kvpb.Scan, kvpb.ReverseScan, kvpb.DeleteRange, kvpb.ResolveIntentRange, kvpb.RefreshRange, kvpb.GarbageCollect,
		kvpb.AddSSTable, kvpb.VerifyProtection, kvpb.Backfill, kvpb.PersistLocks, kvpb.RenewLocks:
		return true
	}
	return false
}

func malformed(message string) error { return &kvpb.RequestError{Message: message} }

func inspectBatch(b *kvpb.BatchRequest) batchInfo {
	var s batchInfo
	s.err = checkHeader(b)
	if s.err != nil {
		return s
	}
	for i := range b.Requests {
		r := &b.Requests[i]
		if err := s.add(b, r, i); err != nil {
			s.err = &requestError{i, err}
			return s
		}
	}
	s.ascending = ascend(b.Requests)
	changesKeys := s.txnWrites || s.resolves
	s.overlaps = changesKeys && !s.ascending && overlap(b.Requests)
	if len(b.Requests) >= sweptKeys || b.Requests[0].Kind == kvpb.ResolveIntentRange {
		s.lastKey = lastLookup(b.Requests)
	}
	return s
}

// checkHeader refuses a header whose options contradict each other or the batch's requests.
func checkHeader(b *kvpb.BatchRequest) error {
	switch {
	case b.Mode >= kvpb.ModeInvalid:
		return malformed("the options of the batch's reads contradict each other")
	case b.Changes && !b.Mode.AllowsChanges():
		return malformed(fmt.Sprintf("a batch in the mode %s cannot lock keys in order to change them", b.Mode))
	case b.Txn == nil && (b.CanForwardReadTimestamp || b.Changes || b.Opens):
		return malformed("a non-transactional batch has the options of a transaction")
	case b.AnyReplica && !b.IsNonLockingRead():
		return malformed("a follower read must consist of non-locking reads")
	}
	for i := range b.Requests {
		r := &b.Requests[i]
		if !fitsMode(r, b.Mode) {
			return &requestError{i, malformed(fmt.Sprintf("the request is not allowed in the mode %s", b.Mode))}
		}
		if b.InOrder && (r.Kind != kvpb.Get || r.Lock == kvpb.LockNone) {
			return &requestError{i, malformed("only locking Gets can be in order")}
		}
	}
	return nil
}

// fitsMode reports whether a batch in the given mode may contain r.
func fitsMode(r *kvpb.Request, mode kvpb.Mode) bool {
	switch {
	case r.IsFollow() && mode != kvpb.ModeFollow:
		return false
	case mode == kvpb.ModePlain:
		return true
	case mode == kvpb.ModeCoarse:
		return isRead(r.Kind) && r.Lock == kvpb.LockNone
	default:
		return isRead(r.Kind) && r.Lock != kvpb.LockNone
	}
}

// lastLookup returns the highest key whose versions the requests look up, or nil if there is none.
func lastLookup(requests []kvpb.Request) (last []byte) {
	for i := range requests {
		r, key := &requests[i], requests[i].Key
		if r.Kind == kvpb.ResolveIntentRange {
			key = r.EndKey
		}
		looksUp := r.Kind == kvpb.Get || isWrite(r.Kind) || isResolution(r.Kind)
		if looksUp && bytes.Compare(last, key) < 0 {
			last = key
		}
	}
	return last
}

func (s *batchInfo) add(b *kvpb.BatchRequest, r *kvpb.Request, i int) error {
	switch {
	case len(r.Key) == 0:
		return malformed("a request without a key")
	case takesSpan(r.Kind) && bytes.Compare(r.Key, r.EndKey) >= 0:
		return malformed("a request for an empty span")
	case !takesSpan(r.Kind) && len(r.EndKey) > 0:
		return malformed("a request for one key has an end key")
	}
	switch k := r.Kind; {
	case r.Immutable:
		if k != kvpb.Get || r.Lock != kvpb.LockNone {
			return malformed("only a non-locking Get can be immutable")
		}
	case isRead(k):
		s.touchesKeys, s.reads = true, s.reads || r.Lock == kvpb.LockNone
		if r.Lock != kvpb.LockNone && b.Txn == nil {
			return malformed("a locking read without a transaction")
		}
	case isWrite(k):
		s.writes, s.txnWrites, s.touchesKeys = true, true, true
		isAlone := len(b.Requests) == 1 && b.Txn == nil
		if k == kvpb.AllocateSequence && (r.Allocate == nil || !isAlone) {
			return malformed("a sequence allocation must be alone in a non-transactional batch")
		}
		deletes := k == kvpb.Delete || k == kvpb.DeleteRange || (k == kvpb.ConditionalPut && r.Value == nil)
		givesBack := k == kvpb.AllocateSequence && r.Allocate.Count <= 0
		// System keys are small and may use the disk's reserve. Without catalog leases, for example, even reads would
		// fail.
		addsRows := !deletes && !givesBack && r.Key[0] >= keys.TablePrefix
		s.grows = s.grows || addsRows
		if len(r.Earlier) > 0 && b.Txn == nil {
			return malformed("a write without a transaction has earlier values")
		}
		if b.Txn != nil && len(b.Txn.Key) == 0 {
			return malformed("a transaction writes without an anchor")
		}
	case k == kvpb.EndTxn:
		s.writes, s.end = true, r.EndTxn
		if b.Txn == nil || r.EndTxn == nil || i != len(b.Requests)-1 {
			return malformed("EndTxn must end a transaction's last batch")
		}
		if !r.EndTxn.Commit && s.txnWrites {
			return malformed("a rollback with writes")
		}
		if len(r.EndTxn.InFlightWrites) > 0 && !r.EndTxn.Commit {
			return malformed("a rollback with writes in flight")
		}
		if r.EndTxn.Prepare != nil && (!r.EndTxn.Commit || len(b.Requests) > 1) {
			return malformed("a preparation must be a commit that is alone in its batch")
		}
	case k == kvpb.PersistLocks:
		s.writes = true
		if b.Txn == nil || len(b.Txn.Key) == 0 {
			return malformed("PersistLocks needs a transaction with an anchor")
		}
	case k == kvpb.HeartbeatTxn:
		s.writes = true
		if b.Txn == nil || len(b.Requests) > 1 {
			return malformed("HeartbeatTxn must be alone in a transactional batch")
		}
	case k == kvpb.PushTxn, k == kvpb.QueryTxn, k == kvpb.QueryIntent, k == kvpb.RecoverTxn:
		s.writes = k == kvpb.PushTxn || k == kvpb.RecoverTxn
		if r.Push == nil || (len(b.Requests) > 1 && k != kvpb.QueryIntent) {
			return malformed("a push must be alone in its batch")
		}
		if k == kvpb.PushTxn {
			s.push = r.Push
		}
		s.latest = s.latest.Max(r.Push.PushTo).Max(r.Push.Pushee.WriteTimestamp).Max(r.Push.Pushee.Heard())
	case k == kvpb.ResolveIntent, k == kvpb.ResolveIntentRange:
		s.writes, s.resolves = true, true
		if r.Resolve == nil {
			return malformed("a resolution without arguments")
		}
		s.latest = s.latest.Max(r.Resolve.Txn.WriteTimestamp)
	case k == kvpb.AnnounceCommit, k == kvpb.FinalizeTxn, k == kvpb.DeleteTxn:
		s.writes = s.writes || k != kvpb.AnnounceCommit
		if r.Resolve == nil || r.Resolve.Status != kvpb.Committed {
			return malformed("the request needs a committed transaction")
		}
		s.latest = s.latest.Max(r.Resolve.Txn.WriteTimestamp)
	case k == kvpb.Refresh, k == kvpb.RefreshRange, k == kvpb.QueryReads, k == kvpb.RenewLocks:
		if b.Txn == nil {
			return malformed("a refresh without a transaction")
		}
	case k == kvpb.PollChanges:
		return checkPoll(b, r)
	case k == kvpb.VerifyProtection:
	case k == kvpb.GarbageCollect:
		s.writes = true
		if len(b.Requests) > 1 {
			return malformed("GarbageCollect must be alone in its batch")
		}
	case k == kvpb.AddSSTable, k == kvpb.Backfill:
		// A backfill may write below the closed timestamp, because no transaction reads the new index yet.
		s.writes, s.txnWrites, s.touchesKeys, s.grows = true, k == kvpb.AddSSTable, true, true
		if len(b.Requests) > 1 || b.Txn != nil {
			return malformed("an SSTable ingestion must be alone in a non-transactional batch")
		}
	case isAdmin(k):
		if len(b.Requests) > 1 {
			return malformed("an admin request must be alone in its batch")
		}
	default:
		return malformed("the request's kind is not supported")
	}
	return nil
}

// ascend computes batchInfo.ascending.
func ascend(requests []kvpb.Request) bool {
	rising := true
	for i := 1; i < len(requests) && rising; i++ {
		if requests[i].Kind == kvpb.EndTxn {
			continue
		}
		before := &requests[i-1]
		end := before.EndKey
		if len(end) == 0 {
			rising = precedes(before, &requests[i])
		} else {
			rising = bytes.Compare(end, requests[i].Key) <= 0
		}
	}
	return rising
}

// overlap reports whether a request touches a key that an earlier request wrote or resolved. Such a batch must read its
// own writes, for example so that an intent that is resolved twice is counted once.
func overlap(requests []kvpb.Request) bool {
	if len(requests) > 64 {
		return hashOverlap(requests)
	}
	for i := range requests {
		if !isWrite(requests[i].Kind) && !isResolution(requests[i].Kind) {
			continue
		}
		for j := i + 1; j < len(requests); j++ {
			if requests[j].Kind != kvpb.EndTxn && touch(spanOf(&requests[i]), spanOf(&requests[j])) {
				return true
			}
		}
	}
	return false
}

// precedes reports whether the point request a is ordered before b and cannot affect it. Resolutions of one key for
// different transactions are independent, because the key's intent belongs to only one of them.
func precedes(a, b *kvpb.Request) bool {
	order := bytes.Compare(a.Key, b.Key)
	if order == 0 && a.Kind == kvpb.ResolveIntent && b.Kind == kvpb.ResolveIntent {
		order = bytes.Compare(a.Resolve.Txn.ID[:], b.Resolve.Txn.ID[:])
	}
	return order < 0
}

// hashOverlap is overlap for large batches. It assumes that any span request overlaps.
func hashOverlap(requests []kvpb.Request) bool {
	seen := make(map[string]struct{}, len(requests))
	for i := range requests {
		r := &requests[i]
		if r.Kind == kvpb.EndTxn {
			continue
		}
		if len(r.EndKey) > 0 {
			return true
		}
		if _, again := seen[string(r.Key)]; again {
			return true
		}
		if isWrite(r.Kind) || isResolution(r.Kind) {
			seen[string(r.Key)] = struct{}{}
		}
	}
	return false
}

// touch reports whether two spans have a key in common.
func touch(a, b kvpb.Span) bool {
	if len(a.EndKey) == 0 {
		if len(b.EndKey) == 0 {
			return bytes.Equal(a.Key, b.Key)
		}
		return bytes.Compare(b.Key, a.Key) <= 0 && bytes.Compare(a.Key, b.EndKey) < 0
	}
	if len(b.EndKey) == 0 {
		return touch(b, a)
	}
	return bytes.Compare(a.Key, b.EndKey) < 0 && bytes.Compare(b.Key, a.EndKey) < 0
}

// declare computes the latches and locks that the batch needs.
func (x *execution) declare() {
	q := &x.request
	clear(q.Latches)
	clear(q.Locks)
	q.Latches = slices.Grow(q.Latches[:0], len(x.batch.Requests))
	q.Locks = slices.Grow(q.Locks[:0], len(x.batch.Requests))
	q.Txn, q.Wait, q.LockTimeout = x.txn, x.batch.Wait, x.batch.LockTimeout
	q.Yields, q.AwaitsChanges = x.batch.Mode == kvpb.ModeYield, x.batch.Mode == kvpb.ModeAwaitChanges
	q.ReadOnly, q.SkipsWriters = !x.info.writes, x.skipsWriters()
	q.Reserves = q.ReadOnly && !x.batch.Mode.IsProbe() && q.Wait == kvpb.WaitBlock
	// A pushed transaction must also be moved out of the uncertainty interval.
	q.Timestamp, q.UncertaintyLimit = x.readAt, x.limit
	for i := range x.batch.Requests {
		r := &x.batch.Requests[i]
		x.declareRequest(q, r, spanOf(r))
	}
	readsMany := len(q.Latches) >= manyLookups && !x.info.writes && !slices.ContainsFunc(q.Latches, isWriteLatch)
	if readsMany || x.isCoarse() {
		clear(q.Latches)
		q.Latches = append(q.Latches[:0], concurrency.Latch{
			Span: kvpb.BoundingSpan(x.batch.Requests), Timestamp: x.readAt,
		})
	}
	q.NoLockTable = len(q.Locks) == 0
}

// manyLookups is the number of reads from which a batch takes one latch for all of them. It may then wait for an
// unrelated write, which costs less than so many latches.
const manyLookups = 256

func isWriteLatch(l concurrency.Latch) bool { return l.Write || l.Timestamp.IsEmpty() }

// skipsWriters reports whether the batch is a SKIP LOCKED read for which every write in progress counts as a lock.
func (x *execution) skipsWriters() bool {
	return x.batch.Wait == kvpb.WaitSkip && !x.info.writes &&
		!slices.ContainsFunc(x.batch.Requests, func(r kvpb.Request) bool {
			return !isRead(r.Kind) || r.Lock == kvpb.LockKeyShare
		})
}

func (x *execution) isCoarse() bool {
	return x.batch.Mode == kvpb.ModeCoarse && x.batch.IsNonLockingRead()
}

func (x *execution) declareRequest(q *concurrency.Request, r *kvpb.Request, span kvpb.Span) {
	latch := func(span kvpb.Span, write bool, ts hlc.Timestamp) {
		q.Latches = append(q.Latches, concurrency.Latch{Span: span, Write: write, Timestamp: ts})
	}
	switch k := r.Kind; {
	case r.Immutable:
		// The write of the value has released its latches before any request could learn of the key.
	case isRead(k):
		latch(span, r.Lock != kvpb.LockNone, x.readAt)
		if faultinject.Broken(faultinject.ReadsWaitForIntents) && r.Lock == kvpb.LockNone {
			return
		}
		if !x.meetsLocksLate(r) {
			q.Locks = x.appendReadLocks(q.Locks, r, span)
			return
		}
		for _, key := range x.met {
			if s := (kvpb.Span{Key: key}); touch(s, span) {
				q.Locks = x.appendReadLocks(q.Locks, r, s)
			}
		}
	case isWrite(k):
		latch(span, true, x.writeAt)
		q.Latches[len(q.Latches)-1].Modifies = x.txn != nil && len(span.EndKey) == 0
		strength := kvpb.LockUpdate
		if r.Lock != kvpb.LockNone {
			strength = r.Lock
		}
		q.Locks = append(q.Locks, concurrency.LockAccess{Span: span, Strength: strength, IfAbsent: x.mayPassLocks(r)})
	case k == kvpb.EndTxn:
		latch(recordSpan(&x.txn.TxnMeta), true, hlc.Timestamp{})
		// The transaction's intents were applied before its EndTxn, so a range without intents has none to resolve. A
		// staging commit or a preparation resolves nothing yet.
		x.resolvesAtEnd = x.replica.lockCount() != 0 && len(r.EndTxn.InFlightWrites) == 0 && r.EndTxn.Prepare == nil
		if !x.resolvesAtEnd {
			return
		}
		d := x.replica.raft.Descriptor()
		for _, s := range r.EndTxn.LockSpans {
			if resolvesHere(d, s, len(r.EndTxn.LockSpans)) && !x.written(s.Key) {
				latch(s, true, x.txn.MinTimestamp)
			}
		}
	case k == kvpb.HeartbeatTxn:
		latch(recordSpan(&x.txn.TxnMeta), true, hlc.Timestamp{})
	case k == kvpb.PushTxn, k == kvpb.QueryTxn, k == kvpb.RecoverTxn:
		latch(recordSpan(&r.Push.Pushee), k != kvpb.QueryTxn, hlc.Timestamp{})
	case k == kvpb.FinalizeTxn, k == kvpb.DeleteTxn:
		latch(recordSpan(&r.Resolve.Txn), true, hlc.Timestamp{})
	case k == kvpb.PersistLocks:
		// A lock is stored before it leaves the lock table, so only splits, merges and lease transfers must wait.
		latch(span, false, hlc.Timestamp{Logical: 1})
	case k == kvpb.PollChanges:
		x.declarePoll(q, r)
	case k == kvpb.QueryIntent:
		latch(span, true, hlc.Timestamp{})
	case k == kvpb.ResolveIntent, k == kvpb.ResolveIntentRange:
		latch(span, true, r.Resolve.Txn.MinTimestamp)
	case k == kvpb.Refresh, k == kvpb.RefreshRange:
		latch(span, false, x.readAt)
	case k == kvpb.GarbageCollect:
		// This latch blocks writes but not reads, which cannot see the deleted versions.
		latch(span, true, hlc.MaxTimestamp)
	case k == kvpb.AddSSTable:
		latch(span, true, x.writeAt)
	case k == kvpb.Backfill:
		latch(span, true, r.RefreshFrom)
		q.Locks = append(q.Locks, concurrency.LockAccess{Span: span, Resolves: true})
	}
}

// appendReadLocks appends the lock table accesses of a read.
func (x *execution) appendReadLocks(
	locks []concurrency.LockAccess, r *kvpb.Request, span kvpb.Span,
) []concurrency.LockAccess {
	locks = append(locks, concurrency.LockAccess{Span: span, Strength: r.Lock, IfAbsent: x.mayPassLocks(r)})
	if r.Lock == kvpb.LockKeyShare && !r.ReturnKeys {
		// A KEY SHARE lock is compatible with a non-key update, but the read must still see that update.
		locks = append(locks, concurrency.LockAccess{Span: span})
	}
	return locks
}

// recordSpan returns the latch key of a transaction's record.
func recordSpan(t *kvpb.TxnMeta) kvpb.Span {
	return kvpb.Span{Key: keys.TxnRecord(t.Key, t.ID)}
}

// maxResolveAtEnd bounds the intents that EndTxn resolves in its own batch.
const maxResolveAtEnd = 512

// resolvesHere reports whether an EndTxn with count lock spans resolves the span s in its own batch. It does so for
// single keys on the record's range, if there are not too many.
func resolvesHere(d *kvpb.RangeDescriptor, s kvpb.Span, count int) bool {
	return len(s.EndKey) == 0 && count <= maxResolveAtEnd && d.Contains(s.Key)
}

// written reports whether the batch itself writes key.
func (x *execution) written(key []byte) bool {
	requests := x.batch.Requests
	if len(requests) > 32 && x.info.ascending {
		if x.info.end != nil {
			requests = requests[:len(requests)-1]
		}
		at := sort.Search(len(requests), func(i int) bool { return bytes.Compare(requests[i].Key, key) >= 0 })
		requests = requests[at:min(at+1, len(requests))]
	}
	if len(requests) > 32 && x.writtenKeys == nil {
		x.writtenKeys = make(map[string]struct{}, len(requests))
		for i := range requests {
			if r := &requests[i]; isWrite(r.Kind) && len(r.EndKey) == 0 {
				x.writtenKeys[string(r.Key)] = struct{}{}
			}
		}
	}
	if x.writtenKeys != nil {
		_, ok := x.writtenKeys[string(key)]
		return ok
	}
	for i := range requests {
		if r := &requests[i]; isWrite(r.Kind) && len(r.EndKey) == 0 && string(r.Key) == string(key) {
			return true
		}
	}
	return false
}
