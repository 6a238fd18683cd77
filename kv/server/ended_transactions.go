package server

import (
	"encoding/binary"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// endedTransactions remembers the outcomes and pushes of transactions that have no record, for all leaseholders of a
// store. It prevents a late request from resurrecting a finished transaction, and a retried commit from being applied
// twice. Outcomes from earlier leases are known only if they were handed over (handover.go). A transaction without a
// record that began before the known history (replica.since) can no longer create one.
//
// Entries are evicted a generation at a time. A transaction that began no later than the last evicted one is treated as
// finished.
type endedTransactions struct {
	mu         sync.Mutex
	young, old endedGeneration // guarded by mu
	// forgotten is the latest TxnMeta.Heard of an evicted outcome, and pushedTo the latest timestamp of an evicted
	// push.
	forgotten, pushedTo hlc.Timestamp // guarded by mu
	// waited holds the time of the first push of each transaction that has no record.
	waited map[kvpb.TxnID]time.Time // guarded by mu
}

// maxEnded limits the outcomes in a generation, and maxPushed the pushes and the waits.
const (
	maxEnded  = 512 << 10
	maxPushed = 16 << 10
)

// endKind is the known outcome of a transaction.
type endKind int8

const (
	endedAborted endKind = iota + 1
	endedCommitted
	// endedAmbiguous means that the command that ends the transaction had an ambiguous result.
	endedAmbiguous
)

// outcome is a transaction's endKind and final timestamp, laid out without padding. The timestamp is needed because a
// commit may have been pushed and its response lost.
type outcome struct {
	wallTime int64
	logical  int32
	how      endKind
}

type endedGeneration struct {
	// ended is keyed by the first 8 bytes of the transaction ID, which are random.
	ended  map[uint64]outcome
	heard  hlc.Timestamp // the latest TxnMeta.Heard in ended
	pushed map[kvpb.TxnID]hlc.Timestamp
	push   hlc.Timestamp // the latest timestamp in pushed
}

func shortID(id kvpb.TxnID) uint64 { return binary.BigEndian.Uint64(id[:]) }

func (e *endedTransactions) roomLocked() *endedGeneration {
	g := &e.young
	if len(g.ended) >= maxEnded || len(g.pushed) >= maxPushed {
		e.forgotten = e.forgotten.Max(e.old.heard)
		e.pushedTo = e.pushedTo.Max(e.old.push)
		e.old, e.young = e.young, endedGeneration{}
	}
	if g.ended == nil {
		g.ended, g.pushed = map[uint64]outcome{}, map[kvpb.TxnID]hlc.Timestamp{}
	}
	return g
}

// end records the outcome of a transaction.
func (e *endedTransactions) end(t *kvpb.TxnMeta, how endKind) {
	e.mu.Lock()
	defer e.mu.Unlock()
	g := e.roomLocked()
	if g.ended[shortID(t.ID)].how == 0 {
		g.ended[shortID(t.ID)] = outcome{t.WriteTimestamp.WallTime, t.WriteTimestamp.Logical, how}
	}
	g.heard = g.heard.Max(t.Heard())
	delete(e.waited, t.ID)
}

// push records that a transaction must commit at or above ts.
func (e *endedTransactions) push(t *kvpb.TxnMeta, ts hlc.Timestamp) {
	e.mu.Lock()
	defer e.mu.Unlock()
	g := e.roomLocked()
	g.pushed[t.ID] = g.pushed[t.ID].Max(ts)
	g.push = g.push.Max(ts)
}

// outcome returns how a transaction without a record has ended, or 0 if that is unknown. For a committed one it also
// returns the commit timestamp.
func (e *endedTransactions) outcome(id kvpb.TxnID) (endKind, hlc.Timestamp) {
	e.mu.Lock()
	defer e.mu.Unlock()
	end := e.young.ended[shortID(id)]
	if end.how == 0 {
		end = e.old.ended[shortID(id)]
	}
	return end.how, hlc.Timestamp{WallTime: end.wallTime, Logical: end.logical}
}

// mayRecord reports whether a transaction without a record may still create one, and its minimum commit timestamp.
// since is replica.since of the transaction's anchor range.
func (e *endedTransactions) mayRecord(t *kvpb.TxnMeta, since hlc.Timestamp) (may bool, least hlc.Timestamp) {
	e.mu.Lock()
	defer e.mu.Unlock()
	id := shortID(t.ID)
	_, young := e.young.ended[id]
	_, old := e.old.ended[id]
	heard := t.Heard()
	if young || old || heard.LessEq(e.forgotten) || heard.LessEq(since) {
		return false, least
	}
	least = e.young.pushed[t.ID].Max(e.old.pushed[t.ID])
	if t.MinTimestamp.LessEq(e.pushedTo) {
		// Its push may have been evicted.
		least = least.Max(e.pushedTo)
	}
	return true, least
}

// evictedThrough returns the time up to which outcomes may have been evicted. A transaction that began at or before it
// is treated as finished.
func (e *endedTransactions) evictedThrough() hlc.Timestamp {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.forgotten
}

// firstWait returns the time at which a pusher first waited for a transaction without a record.
func (e *endedTransactions) firstWait(id kvpb.TxnID, now time.Time) time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()
	if since, ok := e.waited[id]; ok {
		return since
	}
	if e.waited == nil || len(e.waited) >= maxPushed {
		e.waited = map[kvpb.TxnID]time.Time{}
	}
	e.waited[id] = now
	return now
}
