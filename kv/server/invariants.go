package server

// This file asserts the rules of the package comment. It is used only if assertions are enabled.

import (
	"bytes"
	"sync"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
)

// recentReads holds the last reads that a store has served. Unlike the timestamp cache it is exact, and it does not
// depend on leases, splits or merges. It is safe for concurrent use.
type recentReads struct {
	mu    sync.Mutex
	reads []servedRead // guarded by mu; a ring of at most maxRecentReads
	next  int          // guarded by mu
}

type servedRead struct {
	span kvpb.Span
	at   hlc.Timestamp
	by   kvpb.TxnID
}

// maxRecentReads bounds recentReads, and maxCheckedRequests the requests of a batch that are compared with it.
const (
	maxRecentReads     = 256
	maxCheckedRequests = 32
)

func (r *recentReads) add(read servedRead) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.reads) < maxRecentReads {
		r.reads = append(r.reads, read)
		return
	}
	r.reads[r.next] = read
	r.next = (r.next + 1) % maxRecentReads
}

// above returns another transaction's read of span that is at or above a timestamp.
func (r *recentReads) above(span kvpb.Span, at hlc.Timestamp, id kvpb.TxnID) (servedRead, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.reads {
		read := &r.reads[i]
		isByOther := id.IsZero() || id != read.by
		if isByOther && at.LessEq(read.at) && touch(span, read.span) {
			return *read, true
		}
	}
	return servedRead{}, false
}

func (x *execution) checkedRequests() []kvpb.Request {
	return x.batch.Requests[:min(len(x.batch.Requests), maxCheckedRequests)]
}

// assertServed checks a batch that has been evaluated under the lease: it has latched its keys, and its timestamps are
// below the clock, at which the next lease would start.
func (x *execution) assertServed() {
	for _, r := range x.checkedRequests() {
		needsLatch := (isRead(r.Kind) && !r.Immutable) || isWrite(r.Kind)
		if needsLatch && !x.guard.Latches(spanOf(&r), isWrite(r.Kind)) {
			invariants.Violated("a request of kind %d was evaluated without a latch on %x", r.Kind, r.Key)
		}
	}
	if now := x.server.Clock.Now(); now.Less(x.readAt) || now.Less(x.writeAt) {
		invariants.Violated("a batch was served at %s and %s, above the clock %s", x.readAt, x.writeAt, now)
	}
}

// assertRead checks a batch without writes that has been evaluated, and remembers its reads.
func (x *execution) assertRead() {
	x.assertServed()
	if x.request.SkipsWriters {
		return // A SKIP LOCKED read passes over the keys that are being written, at whatever timestamp.
	}
	for i, r := range x.checkedRequests() {
		refreshes := r.Kind == kvpb.Refresh || r.Kind == kvpb.RefreshRange
		read := refreshes || (isRead(r.Kind) && !r.Immutable)
		if read && x.answers[i].Resume == nil && !readsNotifications(spanOf(&r)) {
			span := kvpb.Span{Key: bytes.Clone(r.Key), EndKey: bytes.Clone(r.EndKey)}
			x.server.recentReads.add(servedRead{span, x.readAt, x.id})
		}
	}
}

// assertWrite checks a batch whose command is about to be proposed. closed is the range's closed timestamp at a time at
// which the batch's lease was still current.
func (x *execution) assertWrite(closed hlc.Timestamp) {
	x.assertServed()
	if !x.info.txnWrites {
		return
	}
	d := x.replica.raft.Descriptor()
	if x.writeAt.LessEq(closed) {
		invariants.Violated("range %d writes at %s, but has closed %s", d.Range, x.writeAt, closed)
	}
	if l := x.replica.raft.Lease(x.writeAt); l.Sequence == x.lease.Sequence && x.writeAt.LessEq(l.Start) {
		invariants.Violated("range %d writes at %s, below the start of its lease at %s", d.Range, x.writeAt, l.Start)
	}
	for _, r := range x.checkedRequests() {
		if !isWrite(r.Kind) {
			continue
		}
		if !d.ContainsSpan(spanOf(&r)) {
			invariants.Violated("range %d writes %x, which it does not contain", d.Range, r.Key)
		}
		if read, found := x.server.recentReads.above(spanOf(&r), x.writeAt, x.id); found {
			invariants.Violated("a write of %x at %s lands below an earlier read at %s", r.Key, x.writeAt, read.at)
		}
	}
	if end := x.info.end; end != nil && end.Commit && !x.txn.Isolation.IsWeak() && x.readAt != x.writeAt {
		invariants.Violated("serializable transaction %s read at %s and commits at %s", x.id.Short(), x.readAt,
			x.writeAt)
	}
}

// assertApplied checks a batch whose command has been applied.
func (x *execution) assertApplied() {
	if x.guard == nil {
		invariants.Violated("a batch released its latches before its command was applied")
	}
	for _, t := range x.effects.ended {
		x.assertNotResurrected(t)
	}
}

// assertNotResurrected checks that the new state t of a transaction does not undo an outcome that the store knows.
func (x *execution) assertNotResurrected(t *kvpb.Transaction) {
	how, _ := x.server.ended.outcome(t.ID)
	undoesAbort := how == endedAborted && t.Status != kvpb.Aborted
	undoesCommit := how == endedCommitted && t.Status == kvpb.Pending
	if undoesAbort || undoesCommit {
		invariants.Violated("transaction %s has ended, but is resurrected with status %v", t.ID.Short(), t.Status)
	}
}
