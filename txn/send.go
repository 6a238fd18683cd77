package txn

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Batch is a list of requests that a transaction executes together.
type Batch struct {
	// Requests may be of the kinds Get, Scan, ReverseScan, Put, ConditionalPut, Delete, DeleteRange and Increment. Send
	// sets their Sequence. Their keys and values are retained until the transaction ends and must not be modified.
	// Reads do not see the batch's own writes, but conditional writes and increments do. A Delete is blind, so its
	// response does not set Found. A Delete with a Value that is not nil removes a row that other transactions may have
	// to follow, and the Value is kvpb.Departure.Successor.
	Requests    []kvpb.Request
	Wait        kvpb.WaitPolicy
	LockTimeout time.Duration
	// View is the read view of the batch's reads. If it is nil, they use the view of the current statement.
	View *View
	// Candidates, if set, marks a batch of reads with which a SKIP LOCKED query searches for rows or locks them.
	Candidates *Candidates
	// AllWrites makes the batch's reads see all of the transaction's writes so far, including those after the view.
	AllWrites bool
	// Latest makes a read-only batch see all committed data, regardless of the snapshot of a transaction below
	// Serializable, or of any transaction if Untracked is set too. Constraint checks use it. At ReadCommitted it is
	// implied for locking reads without View or TryLock, unless their Mode is only for visible keys, so that a newer
	// version does not fail them.
	Latest bool
	// Untracked keeps the batch's reads from being validated when the transaction moves to a later timestamp. The
	// caller must read again what it relies on, or be able to tolerate a stale value. The batch must not write.
	Untracked bool
	// Validated makes the commit check the batch's reads at every isolation level, as it does at Serializable.
	Validated bool
	// Blind marks a batch of locking Gets from which the client learns only which keys exist. See blind_reads.go.
	Blind bool
	// TryLock marks a batch of locking reads for which any of several keys will do. It locks only keys that are
	// unlocked and unchanged since the snapshot, and only those count as read. With kvpb.WaitSkip, scans omit the other
	// keys. With kvpb.WaitError, Gets also lock keys that do not exist, and fail with ErrKeyInUse for the others.
	TryLock bool
	// Coarse marks a batch of lookups in one index that is one of very many. To save memory, its reads are tracked as
	// one span from its first to its last key instead of key by key. It has no effect once the transaction has written
	// or locked anything. See kvpb.ModeCoarse.
	Coarse bool
	// Mode selects a variant of locking reads. kvpb.ModeAwaitChanges differs from its description: it takes non-locking
	// Gets, which wait for the transactions that have locked the keys with Changes, and then see their outcome or fail
	// as a locking read would. Like GetBytes, it can leave the last Gets with a Resume.
	Mode kvpb.Mode
	// Changes marks the batches of a statement that writes. See kvpb.Header.
	Changes bool
	// MaxKeys and TargetBytes limit the results of scans, as in kvpb.Header.
	MaxKeys, TargetBytes int64
	// GetBytes bounds a batch of Gets, as in kvpb.Header. The Gets that have a Resume are always the last ones.
	GetBytes int64
	// DeferredChecks lists, in ascending order, the indexes of ConditionalPuts that expect no value and need not be
	// checked yet. If such a key exists, a later Send or Commit fails with a *kvpb.TransactionRetryError. The index
	// of a Put has no effect.
	DeferredChecks []int
	// NoReusedKeys fails the insertion that reused_keys.go describes, instead of the later reads of its table.
	NoReusedKeys bool
	// Commit commits the transaction with the batch. That takes one round trip if the batch only writes.
	Commit bool
}

// Send executes a batch and returns one response per request. An error is a *kvpb.Error whose Index identifies the
// request, and none of the batch's writes has then taken effect. After a *kvpb.TransactionRetryError or
// *kvpb.TransactionAbortedError (see IsRetryable), the transaction can only be restarted or rolled back. After other
// errors it can continue. With Commit, Send also returns the errors of Commit.
func (t *Txn) Send(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	if len(b.Requests) == 0 {
		if b.Commit {
			return nil, t.Commit(ctx)
		}
		return nil, nil
	}
	kinds := classify(b.Requests)
	if kinds.other {
		return nil, &kvpb.Error{
			Detail: &kvpb.RequestError{Message: "a transaction cannot contain this kind of request"}, Index: -1,
		}
	}
	if invariants.Enabled {
		b.assertOptions(kinds)
	}
	if t.options.ReadOnly && kinds.writes() {
		return nil, &kvpb.Error{Detail: errReadOnly, Index: -1}
	}
	if kinds.reads {
		if err := t.leaveWindows(ctx, b.Requests); err != nil {
			return nil, t.fail(err)
		}
	}
	if err := t.checkReads(ctx, b, kinds); err != nil {
		return nil, err
	}
	if kinds.locks || kinds.writes() {
		t.prepareAnchor(ctx, b.Requests[0].Key)
	}
	if b.Commit {
		return t.commitWith(ctx, b)
	}
	if b.Mode == kvpb.ModeAwaitChanges {
		return t.awaitChanges(ctx, b)
	}
	if kinds.ranges && len(b.Requests) > 1 {
		return t.sendEach(ctx, b)
	}
	if kinds.ranges {
		return t.deleteRange(ctx, b)
	}
	return t.sendBuffered(ctx, b)
}

// awaitChanges implements kvpb.ModeAwaitChanges. A probe holds no locks, so there may never be a moment at which none
// of its keys has a writer. It therefore answers only the keys before a busy one, and waits only for a single key.
func (t *Txn) awaitChanges(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	probe := *b
	probe.Requests = slices.Clone(b.Requests)
	probe.Untracked = b.Untracked || t.options.Isolation.IsWeak()
	for i := range probe.Requests {
		probe.Requests[i].Lock = kvpb.LockShare
	}
	for {
		probe.Wait = kvpb.WaitError
		if len(probe.Requests) == 1 {
			probe.Wait = b.Wait
		}
		responses, err := t.sendBuffered(ctx, &probe)
		if err == nil {
			return appendPostponed(responses, b.Requests[len(responses):]), nil
		}
		busy, refused := errors.AsType[*kvpb.LockNotAvailableError](err)
		if !refused || len(probe.Requests) == 1 {
			return nil, err
		}
		free := slices.IndexFunc(probe.Requests, func(q kvpb.Request) bool { return bytes.Equal(q.Key, busy.Key) })
		if free < 0 {
			free = len(probe.Requests) / 2
		}
		probe.Requests = probe.Requests[:max(free, 1)]
	}
}

// sendEach executes a batch that contains a DeleteRange one request at a time, so that each sees the effects of the
// earlier ones.
func (t *Txn) sendEach(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	t.mu.Lock()
	start := t.sequence
	t.mu.Unlock()
	var all []kvpb.Response
	for i := range b.Requests {
		one := *b
		one.Requests = b.Requests[i : i+1]
		responses, err := t.Send(ctx, &one)
		if err != nil {
			t.mu.Lock()
			t.undoLocked(start)
			t.mu.Unlock()
			return nil, withIndex(err, i)
		}
		all = append(all, responses...)
	}
	return all, nil
}

func withIndex(err error, i int) error {
	if e, ok := err.(*kvpb.Error); ok {
		moved := *e
		moved.Index = int32(i)
		return &moved
	}
	return err
}

// requestKinds records which kinds of requests a batch contains.
type requestKinds struct {
	reads, locks, puts, conditions, ranges, other bool
}

func (k requestKinds) writes() bool { return k.puts || k.conditions || k.ranges }

func classify(requests []kvpb.Request) requestKinds {
	var k requestKinds
	for i := range requests {
		switch requests[i].Kind {
		case kvpb.Get, kvpb.Scan, kvpb.ReverseScan:
			k.reads = true
			k.locks = k.locks || requests[i].Lock != kvpb.LockNone
		case kvpb.Put, kvpb.Delete:
			k.puts = true
		case kvpb.ConditionalPut, kvpb.Increment:
			k.conditions = true
		case kvpb.DeleteRange:
			k.ranges = true
		default:
			k.other = true
		}
	}
	return k
}

// header returns the header of the batch's KV requests.
func (b *Batch) header() kvpb.Header {
	return kvpb.Header{
		Mode: b.Mode, Changes: b.Changes && b.Mode.AllowsChanges(), Wait: b.Wait, LockTimeout: b.LockTimeout,
		MaxKeys: b.MaxKeys, TargetBytes: b.TargetBytes, GetBytes: b.GetBytes,
	}
}

// plan lists the requests of a batch that must be sent to the ranges.
type plan struct {
	requests []kvpb.Request
	source   []int // for each request of the batch, its index in requests or -1; nil if all are sent unchanged
	visible  int32
}

// planLocked decides which requests must be sent. Conditional writes and increments are sent as locking reads, which
// applyLocked then evaluates.
func (t *Txn) planLocked(b *Batch, kinds requestKinds) plan {
	p := plan{visible: t.visibleLocked()}
	switch {
	case b.AllWrites:
		p.visible = t.sequence
	case b.View != nil:
		p.visible = b.View.Sequence
	}
	if !kinds.writes() && t.buffer.empty() {
		for i := range b.Requests {
			b.Requests[i].Sequence = p.visible
		}
		p.requests = b.Requests
		return p
	}
	p.source = make([]int, len(b.Requests))
	for i := range b.Requests {
		q := &b.Requests[i]
		p.source[i] = -1
		send := kvpb.Request{Kind: kvpb.Get, Key: q.Key, Lock: kvpb.LockUpdate, Sequence: t.sequence}
		switch q.Kind {
		case kvpb.Put, kvpb.Delete:
			continue
		case kvpb.ConditionalPut, kvpb.Increment:
			if _, deferred := slices.BinarySearch(b.DeferredChecks, i); deferred || t.buffer.get(q.Key) != nil {
				continue
			}
			send.IfAbsent = b.Changes && q.Kind == kvpb.ConditionalPut && q.Expected == nil
		case kvpb.Get:
			if q.Lock == kvpb.LockNone {
				if k := t.buffer.get(q.Key); k != nil {
					if _, visible := k.readBy(q, p.visible); visible {
						continue
					}
				}
			}
			q.Sequence = p.visible
			send = *q
		default:
			q.Sequence = p.visible
			send = *q
			if (q.Fragment != nil || q.Copy != nil) && t.buffer.touches(kvpb.Span{Key: q.Key, EndKey: q.EndKey}) {
				send.Fragment, send.Copy = nil, nil // The gateway must merge the rows with the write buffer first.
			}
		}
		if p.requests == nil {
			p.requests = make([]kvpb.Request, 0, len(b.Requests)-i)
		}
		p.source[i] = len(p.requests)
		p.requests = append(p.requests, send)
	}
	return p
}

// prepareAnchor makes sure that the range of a key that may become the anchor has a lease. After a restart, a range
// gets its lease from its first request. That must not come from an anchored transaction, because a leaseholder aborts
// the transactions without a record that were anchored before its lease began. See kvpb.TxnMeta.Heard.
func (t *Txn) prepareAnchor(ctx context.Context, key []byte) {
	t.mu.Lock()
	anchored := t.txn.Key != nil
	t.mu.Unlock()
	if router, ok := t.db.config.Sender.(*kv.Router); ok && !anchored {
		router.LearnLeaseholder(ctx, key)
	}
}

// anchorLocked chooses the key of the transaction's record and starts its heartbeats. It must be called before the
// first lock is requested.
func (t *Txn) anchorLocked(key []byte) {
	if t.txn.Key == nil {
		c := t.changeLocked()
		c.Key, c.Anchored = bytes.Clone(key), t.db.config.Clock.Now()
	}
	t.db.heartbeats.add(t)
}

// lockBeforeLocked records the locks that the requests are about to take.
func (t *Txn) lockBeforeLocked(requests []kvpb.Request) {
	isOther := func(q kvpb.Request) bool { return q.Kind != kvpb.Get || q.Lock == kvpb.LockNone }
	if t.lockedKeys > maxLoggedLocks && len(requests) > maxLockedKeys && !slices.ContainsFunc(requests, isOther) {
		// The keys would be joined into spans anyway.
		t.anchorLocked(requests[0].Key)
		t.lockedKeys += len(requests)
		for _, span := range indexBounds(requests) {
			t.locks.add(span)
			t.lockLog.add(span)
		}
		return
	}
	for i := range requests {
		q := &requests[i]
		if q.Lock == kvpb.LockNone && q.Kind != kvpb.DeleteRange {
			continue
		}
		t.anchorLocked(q.Key)
		switch q.Kind {
		case kvpb.Get:
			t.lockedKeys++
			if !t.locks.endsWith(q.Key) {
				t.locks.add(kvpb.Span{Key: q.Key})
			}
			t.lockLog.add(kvpb.Span{Key: q.Key})
		case kvpb.DeleteRange:
			t.locks.add(kvpb.Span{Key: q.Key, EndKey: q.EndKey})
			t.lockLog.add(kvpb.Span{Key: q.Key, EndKey: q.EndKey})
		}
	}
}

// maxLockedKeys is the largest number of a locking scan's keys that are tracked individually instead of as a span.
const maxLockedKeys = 32

// lockAfterLocked records the locks that scans have taken, or may have taken if they failed.
func (t *Txn) lockAfterLocked(requests []kvpb.Request, responses []kvpb.Response) {
	for i := range requests {
		q := &requests[i]
		if q.Lock == kvpb.LockNone || (q.Kind != kvpb.Scan && q.Kind != kvpb.ReverseScan) {
			continue
		}
		if responses != nil {
			t.lockedKeys += len(responses[i].Rows)
		}
		if responses == nil || len(responses[i].Rows) > maxLockedKeys {
			t.locks.add(kvpb.Span{Key: q.Key, EndKey: q.EndKey})
			t.lockLog.add(kvpb.Span{Key: q.Key, EndKey: q.EndKey})
			continue
		}
		for _, row := range responses[i].Rows {
			t.locks.add(kvpb.Span{Key: row.Key})
			t.lockLog.add(kvpb.Span{Key: row.Key})
		}
	}
}

// noteLocks records the outcome of a batch of locking reads, and then moves the transaction's locks to storage if a
// range has asked for that. It returns err, or the error from that.
func (t *Txn) noteLocks(ctx context.Context, b *kvpb.BatchRequest, response *kvpb.BatchResponse, err error) error {
	t.mu.Lock()
	if err != nil {
		defer t.mu.Unlock()
		t.interrupted = t.interrupted || ctx.Err() != nil
		t.lockAfterLocked(b.Requests, nil)
		return err
	}
	t.lockAfterLocked(b.Requests, response.Responses)
	crowded := t.guarantees.add(response.Guarantees, b.LockMark)
	spills := crowded && t.guarantees.inMemory() >= t.db.config.SpillLocks
	t.mu.Unlock()
	if spills {
		return t.persistLocks(ctx)
	}
	return nil
}

// noteFailedScansLocked records the locks that the scans of a failed batch may have taken. A retry of the batch need
// not return the same rows, for example because one has been deleted.
func (t *Txn) noteFailedScansLocked(b *kvpb.BatchRequest) {
	if !b.Mode.IsProbe() {
		t.lockAfterLocked(b.Requests, nil)
	}
}

// sendBuffered executes reads and point writes.
func (t *Txn) sendBuffered(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	skipAbove, candidates := t.beginSkipping(b)
	t.mu.Lock()
	if err := t.usableAtLocked(b.View); err != nil {
		t.mu.Unlock()
		return nil, err
	}
	if len(t.flushes) > 0 {
		t.mu.Unlock()
		if err := t.awaitOverlappingFlushes(ctx, b.Requests); err != nil {
			return nil, err
		}
		t.mu.Lock()
	}
	kinds := classify(b.Requests)
	t.shown.noteRequests(b)
	p := t.planLocked(b, kinds)
	checksConditions := kinds.conditions && len(p.requests) > 0
	locking := checksConditions || (kinds.locks && !b.Mode.IsProbe())
	if locking {
		if len(t.reads.spans) <= fewDeferred {
			t.deferReadsLocked(nil, false)
		}
		t.lockBeforeLocked(p.requests)
	}
	untouched := t.buffer.empty() && t.locks.empty()
	coarse := b.Coarse && len(p.requests) > 1 && kinds == requestKinds{reads: true} && untouched
	earlier, mark := t.snapshotForLocked(b, kinds), t.lockLog.mark()
	// A lock does not protect its read if a savepoint can release it, nor in the time since a backdated snapshot.
	locksSuffice := !t.lockLog.on && t.backdated == nil
	t.mu.Unlock()
	var got []kvpb.Response
	if len(p.requests) > 0 {
		request := &kvpb.BatchRequest{Header: b.header(), Requests: p.requests}
		request.SkipAbove, request.LockMark = skipAbove, mark
		if coarse {
			request.Mode, request.Changes = kvpb.ModeCoarse, false
		}
		weak, latest := t.options.Isolation.IsWeak(), t.readsLatest(b, kinds)
		var response *kvpb.BatchResponse
		var readAt hlc.Timestamp
		var err error
		switch {
		case b.TryLock:
			response, readAt, err = t.exchangeTryLock(ctx, request)
		case latest:
			response, readAt, err = t.exchangeLatest(ctx, request)
		case earlier != nil:
			response, readAt, err = t.exchangeAt(ctx, request, earlier)
		default:
			response, readAt, err = t.sendWithRefresh(ctx, request, t.maxRefreshesOf(request))
		}
		if locking {
			err = t.noteLocks(ctx, request, response, err)
		}
		if err != nil {
			return nil, t.failBatch(b, kinds, p.mapIndex(err))
		}
		got = response.Responses
		if b.Mode != kvpb.ModeProbe { // The client learns nothing from a constraint check that succeeds.
			t.noteSeen(p.requests, got, readAt, b.Blind)
		}
		tracked := p.requests
		staysAbsent := locksSuffice && !kinds.reads && lockedAllAsAbsent(tracked, got)
		staysPresent := locksSuffice && b.Blind && lockedAllAsExisting(tracked, got)
		if b.Untracked || staysAbsent || staysPresent {
			tracked = nil
		}
		if !latest && earlier == nil {
			var spans []kvpb.Span
			if b.TryLock && b.Wait == kvpb.WaitSkip {
				spans = lockedKeys(tracked, got)
			} else {
				spans = readSpans(tracked, got, coarse)
			}
			err := t.record(ctx, spans, readAt, readKind{candidates, b.isQuery(kinds), b.View == nil})
			if err == nil && candidates != nil && locking {
				err = t.record(ctx, lockedKeys(tracked, got), readAt, readKind{})
			}
			if err != nil {
				return nil, t.fail(err)
			}
		}
		if weak {
			t.mu.Lock()
			t.watchSystemReadsLocked(tracked, got, readAt)
			if b.Validated {
				t.watched.addValidated(readSpans(tracked, got, coarse), readAt)
			}
			t.mu.Unlock()
		} else if locking {
			t.noteExistenceReads(tracked, got)
		}
	}
	if p.source == nil {
		return b.inOrder(got), nil
	}
	if kinds.conditions && t.options.Isolation == kvpb.Snapshot {
		if err := t.noteReusedKeys(ctx, b, p.requests, got); err != nil {
			return nil, err
		}
	}
	t.mu.Lock()
	responses, err := t.applyLocked(b, &p, got)
	full := t.mustFlushLocked()
	t.mu.Unlock()
	if err != nil {
		return nil, err
	}
	if full {
		err = t.startFlush(ctx)
	}
	return b.inOrder(responses), err
}

// lockedAllAsAbsent reports whether the requests are successful checks of unique keys. Unless a savepoint can release
// their locks, such reads hold until the commit and need no refresh. Condensing many of them into spans would make
// a bulk insertion conflict with the insertion of any key in between.
func lockedAllAsAbsent(requests []kvpb.Request, responses []kvpb.Response) bool {
	for i := range requests {
		if !requests[i].IfAbsent || responses[i].Found {
			return false
		}
	}
	return true
}

// noteSeen raises newestSeen for reads at readAt. A scan does not tell which deletions it has seen.
func (t *Txn) noteSeen(requests []kvpb.Request, responses []kvpb.Response, readAt hlc.Timestamp, blind bool) {
	var newest hlc.Timestamp
	for i := range requests {
		switch q := &requests[i]; {
		case !isTableKey(q.Key):
		case q.Kind == kvpb.Get:
			newest = newest.Max(responses[i].Timestamp)
		default:
			newest = newest.Max(readAt)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.newestSeen = t.newestSeen.Max(newest)
	t.shown.noteResponses(requests, responses, newest, blind)
}

// failBatch is fail for an error of the batch b. It gives a conflict the reason that PostgreSQL reports.
func (t *Txn) failBatch(b *Batch, kinds requestKinds, err error) error {
	err = t.fail(err)
	switch retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); {
	case !ok:
	case retry.Reason == kvpb.RetryUpdated && !kinds.locks && !t.options.Isolation.IsWeak():
		// The batch has no locking reads, so the conflict comes from a conditional write: another transaction inserted
		// a key that this one had read as absent.
		retry.Reason = kvpb.RetryRefreshFailed
	case retry.Reason == kvpb.RetryDeleted && isShared(b.Requests[0].Lock):
		retry.Reason = kvpb.RetryUpdated // Only a statement that changes the row tells a deletion from an update.
	}
	return err
}

// inOrder ensures that the Gets that GetBytes left unanswered (those with a Resume span) are a suffix of the batch. It
// discards any answers after the first unanswered Get, which other ranges or the write buffer may have supplied, and
// marks those Gets for resumption too.
func (b *Batch) inOrder(responses []kvpb.Response) []kvpb.Response {
	if b.GetBytes == 0 {
		return responses
	}
	postponed := false
	for i := range responses {
		postponed = postponed || responses[i].Resume != nil
		if postponed {
			responses[i] = kvpb.Response{Resume: &kvpb.Span{Key: b.Requests[i].Key}}
		}
	}
	return responses
}

// mapIndex translates an error's request index to the caller's batch.
func (p *plan) mapIndex(err error) error {
	e, ok := err.(*kvpb.Error)
	if !ok || p.source == nil || e.Index < 0 {
		return err
	}
	for i, at := range p.source {
		if at == int(e.Index) {
			return withIndex(err, i)
		}
	}
	return err
}

// readSpans returns the spans that the requests have actually read. If coarse is set, it returns one span that covers
// them all.
func readSpans(requests []kvpb.Request, responses []kvpb.Response, coarse bool) []kvpb.Span {
	isApart := func(q kvpb.Request) bool { return !keys.MayShareSpan(requests[0].Key, q.Key) }
	if coarse && len(requests) > 0 && !slices.ContainsFunc(requests, isApart) {
		return []kvpb.Span{kvpb.BoundingSpan(requests)}
	}
	spans := make([]kvpb.Span, 0, len(requests))
	for i := range requests {
		q, a := &requests[i], &responses[i]
		s := kvpb.Span{Key: q.Key, EndKey: q.EndKey}
		if q.Kind == kvpb.Get {
			s.EndKey = nil
			spans = append(spans, s)
			continue
		}
		s = scanned(q, a)
		if bytes.Compare(s.Key, s.EndKey) < 0 {
			spans = append(spans, s)
		}
	}
	return spans
}

// scanned returns the part of a scan's span that its response covers, which is empty if the scan did not run.
func scanned(q *kvpb.Request, a *kvpb.Response) kvpb.Span {
	s := kvpb.Span{Key: q.Key, EndKey: q.EndKey}
	if a.Resume != nil {
		if q.Kind == kvpb.ReverseScan {
			s.Key = a.Resume.EndKey
		} else {
			s.EndKey = a.Resume.Key
		}
	}
	return s
}

// applyLocked merges the ranges' responses with the write buffer, and buffers the batch's writes. After an error, none
// of them is buffered.
func (t *Txn) applyLocked(b *Batch, p *plan, got []kvpb.Response) ([]kvpb.Response, error) {
	start := t.sequence
	if b.Changes {
		t.savepoint = start // A statement may send a failed batch again, so the buffer must keep the earlier writes.
	}
	responses := make([]kvpb.Response, len(b.Requests))
	left := b.MaxKeys
	for i := range b.Requests {
		q, a := &b.Requests[i], &responses[i]
		var from *kvpb.Response
		if p.source[i] >= 0 {
			from = &got[p.source[i]]
		}
		var err error
		switch q.Kind {
		case kvpb.Get:
			t.readLocked(b, q, a, from, p.visible)
		case kvpb.Scan, kvpb.ReverseScan:
			*a = *from
			left = t.overlayLocked(b, q, a, p.visible, left)
		default:
			err = t.writeLocked(q, a, from)
		}
		if err != nil {
			t.undoLocked(start)
			return nil, &kvpb.Error{Detail: err, Index: int32(i), Txn: t.txn}
		}
	}
	return responses, nil
}

// maySkipOwnRows reports whether a range may skip a row that the transaction has updated, because another holds it FOR
// KEY SHARE. The write buffer must not supply that row, which has not been locked.
func (b *Batch) maySkipOwnRows(q *kvpb.Request) bool {
	return b.Wait == kvpb.WaitSkip && q.Lock == kvpb.LockUpdate
}

func (t *Txn) readLocked(b *Batch, q *kvpb.Request, a, from *kvpb.Response, visible int32) {
	if from != nil {
		*a = *from
	}
	if k := t.buffer.get(q.Key); k != nil {
		skipped := a.Value == nil && b.maySkipOwnRows(q) && k.updatesStoredRow()
		if v, ok := k.readBy(q, visible); ok && !skipped {
			a.Value, a.Found, a.Timestamp = v.Value, v.Value != nil, hlc.Timestamp{}
		}
	}
}

// overlayLocked overlays the write buffer on a scan's rows, and returns the remainder of the key limit.
func (t *Txn) overlayLocked(b *Batch, q *kvpb.Request, a *kvpb.Response, visible int32, left int64) int64 {
	reverse, bounded := q.Kind == kvpb.ReverseScan, b.MaxKeys > 0
	if bounded && left <= 0 {
		a.Rows, a.NumKeys, a.Resume = nil, 0, &kvpb.Span{Key: q.Key, EndKey: q.EndKey}
		return 0
	}
	if a.FragmentResult != nil {
		// The range ran the pushed-down fragment, which is only sent if the write buffer has no keys in the span, so
		// there is nothing to merge.
		return left - a.NumKeys
	}
	limit := int64(math.MaxInt64)
	if bounded {
		limit = left
	}
	a.Rows = t.buffer.merge(a.Rows, scanned(q, a), reverse, b.maySkipOwnRows(q), visible, limit)
	if int64(len(a.Rows)) > limit {
		first := a.Rows[left].Key // the first row beyond the limit
		a.Resume = &kvpb.Span{Key: q.Key, EndKey: q.EndKey}
		if reverse {
			a.Resume.EndKey = append(bytes.Clone(first), 0)
		} else {
			a.Resume.Key = bytes.Clone(first)
		}
		a.Rows = a.Rows[:left]
	}
	a.NumKeys = int64(len(a.Rows))
	return left - a.NumKeys
}

// writeLocked buffers one write. from is the response of the locking read for a condition or an increment. It is nil if
// the key is already buffered, or if the check is deferred.
func (t *Txn) writeLocked(q *kvpb.Request, a, from *kvpb.Response) error {
	value, unchecked := q.Value, false
	switch q.Kind {
	case kvpb.Put:
		if value == nil {
			value = []byte{}
		}
	case kvpb.Delete:
		value = nil
	default:
		var present []byte
		if k := t.buffer.get(q.Key); k != nil {
			present = k.newest().Value
		} else if from != nil {
			present = from.Value
		} else {
			unchecked = true
		}
		var err error
		if value, err = valueAfter(q, present); err != nil {
			return err
		}
		if q.Kind == kvpb.Increment {
			a.Int = int64(binary.BigEndian.Uint64(value))
		}
	}
	t.sequence++
	q.Sequence = t.sequence
	k := t.buffer.put(q.Key, value, t.sequence, max(t.savepoint, t.readSequence),
		q.Kind == kvpb.Put && q.Lock == kvpb.LockNoKeyUpdate)
	t.buffer.dropHidden(k, t.horizon)
	if q.Kind == kvpb.Delete && q.Value != nil {
		t.buffer.depart(k, kvpb.Departure{Sequence: t.sequence, Successor: q.Value})
	}
	k.unchecked = k.unchecked || unchecked
	return nil
}

// valueAfter returns the value that a ConditionalPut or an Increment writes to a key whose value is present.
func valueAfter(q *kvpb.Request, present []byte) ([]byte, error) {
	if q.Kind == kvpb.Increment {
		sum, err := increment(q, present)
		return binary.BigEndian.AppendUint64(nil, uint64(sum)), err
	}
	if (present == nil) != (q.Expected == nil) || !bytes.Equal(present, q.Expected) {
		return nil, &kvpb.ConditionFailedError{Key: q.Key, Actual: present}
	}
	return q.Value, nil
}

func increment(q *kvpb.Request, present []byte) (int64, error) {
	var now int64
	switch {
	case present == nil:
	case len(present) != 8:
		return 0, &kvpb.RequestError{Message: "the value is not a counter"}
	default:
		now = int64(binary.BigEndian.Uint64(present))
	}
	delta := q.Delta()
	overflows, underflows := delta > 0 && now > math.MaxInt64-delta, delta < 0 && now < math.MinInt64-delta
	if overflows || underflows {
		return 0, &kvpb.RequestError{Message: "counter overflow"}
	}
	return now + delta, nil
}

// deleteRange executes a DeleteRange on the ranges, so the keys need not be sent to the gateway. Buffered writes in its
// span are flushed first.
func (t *Txn) deleteRange(ctx context.Context, b *Batch) ([]kvpb.Response, error) {
	q := &b.Requests[0]
	t.mu.Lock()
	err := t.usableLocked()
	overlap := t.buffer.touches(kvpb.Span{Key: q.Key, EndKey: q.EndKey})
	t.mu.Unlock()
	if err != nil {
		return nil, err
	}
	if err := t.awaitOverlappingFlushes(ctx, b.Requests); err != nil {
		return nil, err
	}
	if overlap {
		if err := t.Flush(ctx); err != nil {
			return nil, err
		}
	}
	response := &kvpb.Response{}
	first := int32(0)
	for left := *q; ; {
		t.mu.Lock()
		t.sequence++
		if first == 0 {
			first = t.sequence
		}
		left.Sequence = t.sequence
		one := *b
		one.Requests = []kvpb.Request{left}
		t.lockBeforeLocked(one.Requests)
		t.written.add(kvpb.Span{Key: left.Key, EndKey: left.EndKey})
		t.hasIntents, t.lastIntentSeq = true, t.sequence
		t.changeLocked().Sequence = t.sequence
		t.mu.Unlock()
		got, err := t.deletePart(ctx, &one)
		if err != nil {
			t.mu.Lock()
			t.undoLocked(first - 1)
			t.mu.Unlock()
			return nil, t.fail(unambiguous(err))
		}
		response.NumKeys += got.NumKeys
		response.Rows = append(response.Rows, got.Rows...)
		response.Resume = got.Resume
		if got.Resume == nil || b.MaxKeys > 0 || b.TargetBytes > 0 {
			return []kvpb.Response{*response}, nil
		}
		left.Key = got.Resume.Key
	}
}

// deletePart sends one DeleteRange request, which may return a resume span.
func (t *Txn) deletePart(ctx context.Context, b *Batch) (*kvpb.Response, error) {
	request := &kvpb.BatchRequest{Header: b.header(), Requests: b.Requests}
	t.mu.Lock()
	request.LockMark = t.lockLog.writeMark()
	t.mu.Unlock()
	response, readAt, err := t.sendWithRefresh(ctx, request, t.maxRefreshes())
	if err != nil {
		return nil, err
	}
	if err := t.record(ctx, readSpans(b.Requests, response.Responses, false), readAt, readKind{}); err != nil {
		return nil, err
	}
	return &response.Responses[0], nil
}

// Flush writes the buffer as intents and waits for them. Other transactions that read the keys then wait for this one.
// The errors are those of Send.
func (t *Txn) Flush(ctx context.Context) error {
	if err := t.startFlush(ctx); err != nil {
		return err
	}
	return t.awaitAllFlushes(ctx)
}

// beginIntentsLocked records that intents are about to be written. first becomes the anchor key if there is none.
func (t *Txn) beginIntentsLocked(first []byte) {
	if t.txn.Key == nil || t.txn.Sequence != t.sequence || t.txn.Horizon != t.horizon {
		c := t.changeLocked()
		c.Sequence, c.Horizon = t.sequence, t.horizon
		if c.Key == nil {
			c.Key, c.Anchored = bytes.Clone(first), t.db.config.Clock.Now()
		}
	}
	t.db.heartbeats.add(t)
	t.hasIntents, t.lastIntentSeq = true, t.sequence
}

// unambiguous turns an ambiguous result of writes before the commit into a plain failure, because the writes take
// effect only if the transaction commits.
func unambiguous(err error) error {
	if e, ok := err.(*kvpb.Error); ok {
		if a, ok := e.Detail.(*kvpb.AmbiguousResultError); ok {
			clear := *e
			clear.Detail = &kvpb.UnavailableError{Cause: a.Cause}
			return &clear
		}
	}
	return err
}
