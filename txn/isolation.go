package txn

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// The levels below Serializable.
//
// A weak transaction commits above the timestamp that it read at without
// refreshing its reads. What its locking reads have found (rows to be updated,
// keys that must stay for a foreign key's sake, keys that must be free) has to
// hold until the commit all the same. The locks that see to that are in the
// leaseholder's memory and are lost when the lease moves. So each such key is
// remembered here with the timestamp at which it was read, and the commit checks
// that nothing came in between: for keys that are written too, the write itself
// does (Request.RefreshFrom), others are refreshed, just these keys. As long as
// no lock is lost that never fails.
//
//	locking read ─→ held ─┬─ key is written → Put with RefreshFrom
//	                      └─ otherwise ─────→ Refresh ─→ EndTxn with HoldUntil

// heldRead is what a locking read has found and must find again.
type heldRead struct {
	span kvpb.Span // a key; a span only of the system's keys
	at   hlc.Timestamp
	// existence: only that there is a value must stay so.
	existence bool
	// system: not locked, but of the schema; it must hold for those that change it.
	system bool
	mark   int32 // the savepoints taken before
}

// maxHeldBytes bounds the memory of what is held one by one. Beyond it, keys are
// condensed to spans: what others write between them makes the commit fail, too.
const maxHeldBytes = 8 << 20

// held is all that a weak transaction's locking reads have found, in the order
// of reading.
type held struct {
	reads     []heldRead
	sizeBytes int
	condensed spanSet
	at        hlc.Timestamp // of condensed
	mark      int32         // counts savepoints
	// until is up to when what is not written is known to hold; empty: there is
	// nothing of the sort.
	until hlc.Timestamp
}

func (h *held) add(r heldRead) {
	r.mark = h.mark
	h.reads = append(h.reads, r)
	if h.sizeBytes += spanSize(&r.span); h.sizeBytes <= maxHeldBytes {
		return
	}
	for i := range h.reads {
		h.condensed.add(h.reads[i].span)
		if h.at.IsEmpty() || h.reads[i].at.Less(h.at) {
			h.at = h.reads[i].at
		}
	}
	h.reads, h.sizeBytes = nil, 0
}

// rollback forgets what was read after a savepoint.
func (h *held) rollback(mark int32) {
	n := len(h.reads)
	for n > 0 && h.reads[n-1].mark >= mark {
		n--
		h.sizeBytes -= spanSize(&h.reads[n].span)
	}
	h.reads = h.reads[:n]
}

// lockChecks are held reads by key, for writes to check that the locks that were
// held on their keys were never lost.
type lockChecks []heldRead

// checks returns what is held now.
func (h *held) checks() lockChecks {
	if len(h.reads) < 2 {
		return slices.Clone(h.reads)
	}
	sorted := slices.Clone(h.reads)
	slices.SortStableFunc(sorted, func(a, b heldRead) int { return bytes.Compare(a.span.Key, b.span.Key) })
	return sorted
}

// stamp has the writes among requests check their keys.
func (c lockChecks) stamp(requests []kvpb.Request) {
	if len(c) == 0 {
		return
	}
	for i := range requests {
		q := &requests[i]
		if q.Kind != kvpb.Put && q.Kind != kvpb.Delete {
			continue
		}
		at, _ := slices.BinarySearchFunc(c, q.Key, func(r heldRead, key []byte) int {
			return bytes.Compare(r.span.Key, key)
		})
		for ; at < len(c) && bytes.Equal(c[at].span.Key, q.Key); at++ {
			r := &c[at]
			if !r.existence && !r.system && (q.RefreshFrom.IsEmpty() || r.at.Less(q.RefreshFrom)) {
				q.RefreshFrom = r.at
			}
		}
	}
}

// forget drops the keys that have become intents.
func (h *held) forget(written *writeBuffer) {
	kept := h.reads[:0]
	h.sizeBytes = 0
	for _, r := range h.reads {
		if written.get(r.span.Key) == nil || r.existence || r.system {
			kept = append(kept, r)
			h.sizeBytes += spanSize(&r.span)
		}
	}
	clear(h.reads[len(kept):])
	h.reads = kept
}

// unwritten returns what no write checks, as requests that refresh it, and the
// earliest time at which any of it was read.
func (h *held) unwritten(written *writeBuffer) (requests []kvpb.Request, least hlc.Timestamp) {
	add := func(span kvpb.Span, at hlc.Timestamp, existence bool) {
		q := kvpb.Request{
			Kind: kvpb.Refresh, Key: span.Key, EndKey: span.EndKey, RefreshFrom: at, ReturnKeys: existence,
		}
		if len(span.EndKey) > 0 {
			q.Kind = kvpb.RefreshRange
		}
		requests = append(requests, q)
		if least.IsEmpty() || at.Less(least) {
			least = at
		}
	}
	definesSchema := written.touches(kvpb.Span{Key: []byte{}, EndKey: keys.TableMin})
	for i := range h.reads {
		r := &h.reads[i]
		switch {
		case r.system && !definesSchema:
		case !r.system && !r.existence && written.get(r.span.Key) != nil:
		default:
			add(r.span, r.at, r.existence)
		}
	}
	for _, span := range h.condensed.spans {
		add(span, h.at, false)
	}
	return requests, least
}

// holdLocked notes what the locking reads among requests have found at readAt. locksAbsent says that a key
// without a value was locked as well.
func (t *Txn) holdLocked(requests []kvpb.Request, responses []kvpb.Response, locksAbsent bool, readAt hlc.Timestamp) {
	for i := range requests {
		q, a := &requests[i], &responses[i]
		switch {
		case q.Lock == kvpb.LockNone:
			if bytes.Compare(q.Key, keys.TableMin) < 0 {
				t.held.add(heldRead{span: scanned(q, a), at: readAt, system: true})
			}
		case q.Kind == kvpb.Get:
			shared := q.Lock == kvpb.LockKeyShare
			if a.Value != nil || !shared && locksAbsent && a.Resume == nil {
				t.held.add(heldRead{span: kvpb.Span{Key: q.Key}, at: readAt, existence: shared})
			}
		default:
			for _, row := range a.Rows {
				t.held.add(heldRead{span: kvpb.Span{Key: row.Key}, at: readAt, existence: q.Lock == kvpb.LockKeyShare})
			}
		}
	}
}

// maxHeldRequests bounds one batch of refreshes.
const maxHeldRequests = 4096

// holdTo makes sure that what the locking reads have found holds up to a
// timestamp, and moves the writes there.
func (t *Txn) holdTo(ctx context.Context, to hlc.Timestamp) error {
	t.mu.Lock()
	requests, least := t.held.unwritten(&t.buffer)
	t.held.until = least
	c := *t.txn
	t.mu.Unlock()
	if len(requests) > 0 && least.Less(to) {
		requests = slices.DeleteFunc(requests, func(q kvpb.Request) bool { return !q.RefreshFrom.Less(to) })
		c.ReadTimestamp, c.WriteTimestamp = to, c.WriteTimestamp.Max(to)
		for part := range slices.Chunk(requests, maxHeldRequests) {
			b := &kvpb.BatchRequest{Header: kvpb.Header{Txn: &c, Gateway: t.db.config.Node}, Requests: part}
			response, err := t.db.config.Sender.Send(ctx, b)
			if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok {
				lost := *retry
				lost.Reason = kvpb.RetryLockLost
				return &lost
			}
			if err != nil {
				return err
			}
			if response.Txn != nil {
				t.mu.Lock()
				t.adoptLocked(response.Txn)
				t.mu.Unlock()
			}
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !least.IsEmpty() {
		t.held.until = least.Max(to)
	}
	if t.txn.WriteTimestamp.Less(to) {
		t.changeLocked().WriteTimestamp = to
	}
	return nil
}

// move moves the transaction to where what failed with e can be tried again, if
// its level and what it has read allow that.
func (t *Txn) move(ctx context.Context, e *kvpb.Error, to hlc.Timestamp) error {
	old, tooOld := e.Detail.(*kvpb.WriteTooOldError)
	switch {
	case !t.options.Isolation.IsWeak():
	case tooOld && t.options.Isolation == kvpb.Snapshot && !t.followsSchema(old.Key):
		return e // its snapshot stays where it is
	case !tooOld && !errors.As(e.Detail, new(*kvpb.UncertaintyError)):
		return t.holdTo(ctx, to)
	}
	err := t.refreshTo(ctx, to)
	if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok && tooOld {
		// It wanted to lock a row that was changed: that is what to tell.
		told := tooOldRetry(old)
		told.Conflict = retry.Conflict
		return told
	}
	return err
}

// followsSchema reports whether a Snapshot transaction that wants to lock key may
// move its snapshot, if it has read nothing that changed: where it changes the
// schema, the steps of that are transactions of their own, which it must see.
func (t *Txn) followsSchema(key []byte) bool {
	if bytes.Compare(key, keys.TableMin) < 0 {
		return true
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.buffer.touches(kvpb.Span{Key: []byte{}, EndKey: keys.TableMin})
}

// tooOldRetry is the error of a transaction that may not lock what it has not
// seen.
func tooOldRetry(e *kvpb.WriteTooOldError) *kvpb.TransactionRetryError {
	reason := kvpb.RetryUpdated
	if e.Deleted {
		reason = kvpb.RetryDeleted
	}
	return &kvpb.TransactionRetryError{Reason: reason, Key: e.Key, At: e.Actual}
}

// exchangeLatest sends a batch of reads that must see what is committed by now,
// whatever the transaction's snapshot is.
func (t *Txn) exchangeLatest(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, hlc.Timestamp, error) {
	var to hlc.Timestamp
	for attempt := 0; ; attempt++ {
		now := t.db.config.Clock.Now()
		t.mu.Lock()
		c := *t.txn
		c.ReadTimestamp = c.ReadTimestamp.Max(now).Max(to)
		c.WriteTimestamp = c.WriteTimestamp.Max(c.ReadTimestamp)
		t.sees(&c, now)
		b.LockTimeout = cmp.Or(b.LockTimeout, t.lockTimeout)
		t.sent = true
		t.inFlight++
		t.mu.Unlock()
		b.Txn, b.Gateway, b.CanForwardReadTimestamp = &c, t.db.config.Node, true
		response, err := t.db.config.Sender.Send(ctx, b)
		t.mu.Lock()
		t.inFlight--
		if err == nil {
			readAt := c.ReadTimestamp
			if response.Txn != nil {
				t.adoptLocked(response.Txn)
				readAt = readAt.Max(response.Txn.ReadTimestamp)
			}
			// What was found must not be newer than the commit.
			if t.txn.WriteTimestamp.Less(readAt) {
				t.changeLocked().WriteTimestamp = readAt
			}
			t.mu.Unlock()
			return response, readAt, nil
		}
		t.mu.Unlock()
		e, ok := errors.AsType[*kvpb.Error](err)
		if !ok {
			return nil, hlc.Timestamp{}, err
		}
		var movable bool
		if to, movable = movesTo(e); !movable || attempt == maxRefreshes {
			return nil, hlc.Timestamp{}, err
		}
	}
}

// sees gives c the limits of uncertainty of one that begins to read now.
func (t *Txn) sees(c *kvpb.Transaction, now hlc.Timestamp) {
	c.UncertaintyLimit = c.ReadTimestamp.Max(now).Add(t.db.config.Clock.MaxOffset())
	c.ObservedTimestamps = nil
	if node := t.db.config.Node; node != 0 {
		c.ObservedTimestamps = []kvpb.ObservedTimestamp{{Node: node, Timestamp: now}}
	}
}

// BeginStatement is Step for a statement of the client. It gives a ReadCommitted
// transaction a new snapshot, and a Snapshot one its only one.
func (t *Txn) BeginStatement() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stepping, t.readSequence = true, t.sequence
	if !t.options.Isolation.IsWeak() {
		return
	}
	t.begun++
	if t.options.Isolation == kvpb.ReadCommitted {
		t.nextSnapshotLocked(hlc.Timestamp{})
	} else if t.begun == 1 && !t.sent && !t.pinned {
		t.renewLocked(hlc.Timestamp{})
	}
}

// renewLocked takes a new snapshot, at or above a timestamp.
func (t *Txn) renewLocked(least hlc.Timestamp) {
	now := t.db.config.Clock.Now()
	c := t.txn
	observed := c.ObservedTimestamps
	if t.sent {
		c = t.changeLocked()
	}
	c.ReadTimestamp = c.ReadTimestamp.Max(now).Max(least)
	c.WriteTimestamp = c.WriteTimestamp.Max(c.ReadTimestamp)
	if !t.sent && len(observed) == 1 {
		observed[0].Timestamp = now
		c.UncertaintyLimit = c.ReadTimestamp.Add(t.db.config.Clock.MaxOffset())
	} else {
		t.sees(c, now)
	}
	t.reads.reset()
}

// Renew moves the snapshot to the present if that cannot be observed: the transaction has read and written nothing
// yet or, at ReadCommitted, its current statement has read nothing yet. The first statement of a Snapshot transaction
// fixes the snapshot even if it reads nothing.
func (t *Txn) Renew() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.usableLocked() != nil || t.pinned || !t.options.AsOf.IsEmpty() || !t.reads.empty() ||
		t.inFlight > len(t.flights) {
		return
	}
	untouched := t.buffer.empty() && !t.laid && len(t.held.reads) == 0 && t.begun <= 1
	if untouched || t.options.Isolation == kvpb.ReadCommitted {
		t.renewLocked(hlc.Timestamp{})
	}
}

// CanRestartStatement reports whether a ReadCommitted statement that failed with
// err may succeed after RestartStatement.
func (t *Txn) CanRestartStatement(err error) bool {
	if t.options.Isolation != kvpb.ReadCommitted || !IsRetryable(err) ||
		errors.As(err, new(*kvpb.TransactionAbortedError)) {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.usableLocked() == nil
}

// RestartStatement undoes what a statement has written since s, which was taken
// after its BeginStatement, and takes a new snapshot for it. Its locks stay, so
// that it gets further than before.
func (t *Txn) RestartStatement(s Savepoint) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.undoLocked(s.sequence)
	t.held.rollback(s.mark)
	t.readSequence = t.sequence
	t.nextSnapshotLocked(t.restartAt)
	t.restartAt = hlc.Timestamp{}
}
