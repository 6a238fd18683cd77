package txn

import (
	"cmp"
	"context"
	"errors"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// View is a read view: the snapshot of committed data and the transaction's own writes that one statement sees. A
// batch that carries a View reads the same data however many statements have run since the View was taken, so
// statements can nest and cursors can be suspended. It corresponds to a PostgreSQL snapshot with its command ID.
//
// A View stays valid until the transaction ends, restarts, rolls back to a savepoint that precedes the View, or calls
// ReleaseViews.
type View struct {
	// Sequence is the sequence number of the last own write that is visible.
	Sequence int32
	// snapshot is nil above ReadCommitted, where all statements have one snapshot, except in a result of AtPresent.
	snapshot *snapshot
	forCheck bool // set by AtPresent
}

// snapshot is the snapshot of a ReadCommitted statement. While it is the transaction's current snapshot its fields are
// unused, because the transaction holds them. They are filled in when the next statement takes a new snapshot.
// Txn.mu guards them.
type snapshot struct {
	timestamp        hlc.Timestamp
	uncertaintyLimit hlc.Timestamp
	observed         []kvpb.ObservedTimestamp
	reads            spanSet
}

// View returns the read view of the current statement, as established by the last Step or BeginStatement.
func (t *Txn) View() View {
	t.mu.Lock()
	defer t.mu.Unlock()
	// Raise readSequence even if Step has not been called yet, because the write buffer keeps old versions of a key
	// only up to that sequence number.
	t.readSequence = t.visibleLocked()
	if t.options.Isolation == kvpb.ReadCommitted && t.snapshot == nil {
		t.snapshot = &snapshot{}
	}
	return View{Sequence: t.readSequence, snapshot: t.snapshot}
}

// ReleaseViews declares that no existing view or savepoint will be used again, so that the transaction need not keep
// the values that it has overwritten. It begins a statement, except that the snapshot stays. A later use of such a view
// or savepoint fails if the transaction has written between its creation and this call.
func (t *Txn) ReleaseViews() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.horizon, t.readSequence = t.sequence, t.sequence
}

var errReleased = &kvpb.RequestError{Message: "the read view or savepoint has been released"}

// usableAtLocked is usableLocked for reads with a view, which may be nil.
func (t *Txn) usableAtLocked(view *View) error {
	if view != nil && view.Sequence < t.horizon {
		return errReleased
	}
	return t.usableLocked()
}

// ViewOfAllWrites is like View, but the result also sees the writes that the current statement has made so far.
func (t *Txn) ViewOfAllWrites() View {
	view := t.View()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.savepoint, view.Sequence = t.sequence, t.sequence // The write buffer then keeps these versions.
	return view
}

// AtPresent returns a view with the same own writes and a new snapshot, for the non-locking reads of a constraint
// check. A serializable transaction keeps its snapshot, because its commit validates the reads.
//
// The snapshot has no uncertainty interval, so reading it never fails. It contains the commits of all earlier holders
// of the transaction's locks. After CoverCommits, it contains all acknowledged commits.
func (t *Txn) AtPresent(view View) View {
	view.forCheck = true
	if !t.options.Isolation.IsWeak() {
		return view
	}
	t.CommitAfterPresent()
	t.mu.Lock()
	defer t.mu.Unlock()
	at := t.txn.WriteTimestamp
	view.snapshot, t.sent = &snapshot{timestamp: at, uncertaintyLimit: at}, true
	return view
}

// TimestampOf returns the timestamp of a view's snapshot, or of the current one if view is nil. A read may advance it.
func (t *Txn) TimestampOf(view *View) hlc.Timestamp {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := cmp.Or(t.backdated, t.earlierSnapshotLocked(view)); s != nil {
		return s.timestamp
	}
	return t.txn.ReadTimestamp
}

// PinSnapshot records that a statement will go on reading after later statements have begun, as a cursor does. From
// then on the transaction does not replace its snapshot merely because nothing has been read yet (see Renew).
func (t *Txn) PinSnapshot() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pinned = true
}

// nextSnapshotLocked gives a ReadCommitted transaction a new snapshot. Existing views keep the previous one.
func (t *Txn) nextSnapshotLocked() {
	if s := t.snapshot; s != nil {
		*s = snapshot{t.txn.ReadTimestamp, t.txn.UncertaintyLimit, t.txn.ObservedTimestamps, t.reads}
		t.snapshot = nil
		// The old snapshot now shares the observed timestamps. Setting sent makes renewLocked copy them instead of
		// modifying them in place.
		t.sent = true
	}
	t.pinned = false
	t.renewLocked()
}

// earlierSnapshotLocked returns the snapshot of a view, which may be nil, or nil if that is the current one.
func (t *Txn) earlierSnapshotLocked(view *View) *snapshot {
	if view == nil || view.snapshot == t.snapshot {
		return nil
	}
	return view.snapshot
}

// exchangeAt is exchange for a batch of reads at an earlier statement's snapshot. If the batch meets an uncertain or
// newer value, that snapshot is refreshed, and the transaction's current snapshot is not affected.
func (t *Txn) exchangeAt(
	ctx context.Context, b *kvpb.BatchRequest, s *snapshot,
) (*kvpb.BatchResponse, hlc.Timestamp, error) {
	for refreshes := 0; ; {
		t.mu.Lock()
		c := *t.txn
		b.LockTimeout = cmp.Or(b.LockTimeout, t.lockTimeout)
		c.ReadTimestamp, c.UncertaintyLimit, c.ObservedTimestamps = s.timestamp, s.uncertaintyLimit, s.observed
		b.Txn, b.Gateway = t.certainIn.stateFor(&c, b.Requests), t.gateway()
		t.mu.Unlock()
		response, err := t.sendInOrder(ctx, b)
		if err == nil {
			spans := readSpans(b.Requests, response.Responses, b.Mode == kvpb.ModeCoarse)
			if t.recordAt(s, &c, spans, response) {
				return response, c.ReadTimestamp, t.logReads(spans, c.ReadTimestamp)
			}
			continue
		}
		e, ok := errors.AsType[*kvpb.Error](err)
		if !ok {
			return nil, hlc.Timestamp{}, err
		}
		to, movable := retryTimestamp(e)
		if !movable || refreshes == t.maxRefreshesOf(b) || t.IsBackdated() {
			return nil, hlc.Timestamp{}, err
		}
		refreshes++
		if err := t.refreshSnapshot(ctx, s, to); err != nil {
			if old, ok := e.Detail.(*kvpb.WriteTooOldError); ok && IsRetryable(err) {
				err = tooOldRetry(old)
			}
			return nil, hlc.Timestamp{}, err
		}
	}
}

// recordAt adds the spans that a batch has read to the snapshot s. c is the transaction state with which it was sent.
// It returns false if another goroutine has moved the snapshot in the meantime, in which case the batch must be sent
// again.
func (t *Txn) recordAt(s *snapshot, c *kvpb.Transaction, spans []kvpb.Span, response *kvpb.BatchResponse) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s.timestamp != c.ReadTimestamp {
		return false
	}
	if now := response.Txn; now != nil {
		if len(now.ObservedTimestamps) > len(s.observed) {
			s.observed = now.ObservedTimestamps
		}
		if t.txn.WriteTimestamp.Less(now.WriteTimestamp) { // The batch has followed a row to a newer version.
			t.changeLocked().WriteTimestamp = now.WriteTimestamp
		}
	}
	for _, span := range spans {
		s.reads.add(span)
	}
	return true
}

// refreshSnapshot moves an earlier snapshot forward, provided that nothing read at it has changed.
func (t *Txn) refreshSnapshot(ctx context.Context, s *snapshot, to hlc.Timestamp) error {
	for {
		t.mu.Lock()
		from, version := s.timestamp, s.reads.version
		spans := s.reads.spans[:len(s.reads.spans):len(s.reads.spans)]
		t.mu.Unlock()
		if to.LessEq(from) {
			return nil
		}
		if err := t.refreshSpans(ctx, spans, from, to); err != nil {
			return err
		}
		t.mu.Lock()
		if s.timestamp == from && s.reads.version == version {
			s.timestamp = to
			if t.txn.WriteTimestamp.Less(to) {
				t.changeLocked().WriteTimestamp = to
			}
		}
		t.mu.Unlock()
	}
}

// Modified reports, for each key, whether the transaction has written or deleted it since the view was taken. Writes
// that a savepoint has rolled back do not count. The result is nil if nothing at all has been written since. This is
// the equivalent of PostgreSQL's TM_SelfModified.
//
// The write buffer normally has the answer. Only if writes after the view have been flushed as intents does Modified
// ask the ranges, and then it can fail as Send does.
func (t *Txn) Modified(ctx context.Context, since View, keys [][]byte) ([]bool, error) {
	t.mu.Lock()
	if t.sequence <= since.Sequence {
		t.mu.Unlock()
		return nil, nil
	}
	modified := make([]bool, len(keys))
	ask := Batch{AllWrites: true, Latest: true, Untracked: true}
	var asked []int
	for i, key := range keys {
		if k := t.buffer.get(key); k != nil {
			modified[i] = k.newest().Sequence > since.Sequence
		} else if t.lastIntentSeq > since.Sequence {
			ask.Requests = append(ask.Requests, kvpb.Request{Kind: kvpb.Get, Key: key, ReturnKeys: true})
			asked = append(asked, i)
		}
	}
	t.mu.Unlock()
	responses, err := t.Send(ctx, &ask)
	if err != nil {
		return nil, err
	}
	for n, i := range asked {
		modified[i] = responses[n].Int > int64(since.Sequence)
	}
	return modified, nil
}
