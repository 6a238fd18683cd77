package server

import (
	"encoding/binary"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// endedTransactions remembers, for a store's leaseholders, what they decided
// about transactions without leaving a record: which of them ended, so that a
// late request does not bring one back and a repeated commit is not carried out
// twice, and how far pushers moved the timestamps of others. What was decided
// under earlier leases is known as far as it was passed on (handover.go); a
// transaction that was heard of before that (replica.since) and has no record
// can't get one.
//
// It forgets by generations: a transaction that was anchored before the last of
// what was dropped counts as ended.
type endedTransactions struct {
	mu         sync.Mutex
	young, old endedGeneration // guarded by mu
	// forgotten is the latest time of TxnMeta.Heard of a dropped end, pushedTo the
	// latest of a dropped push.
	forgotten, pushedTo hlc.Timestamp // guarded by mu
	// waited is when a push first met a transaction without a record.
	waited map[kvpb.TxnID]time.Time // guarded by mu
}

// maxEnded bounds a generation of ends, maxPushed one of pushes and waits.
const (
	maxEnded  = 512 << 10
	maxPushed = 16 << 10
)

// endKind is how a transaction ended, as far as is known.
type endKind int8

const (
	endedAborted endKind = iota + 1
	endedCommitted
	// endedSomehow: a command that ends it may have taken effect or not, and
	// nobody will be told.
	endedSomehow
)

// ending is how a transaction ended and, without padding, its timestamp then. A commit may have
// moved that up, and its coordinator may not have heard the answer.
type ending struct {
	wallTime int64
	logical  int32
	how      endKind
}

type endedGeneration struct {
	// ended has the first 8 bytes of ids, which are random.
	ended  map[uint64]ending
	heard  hlc.Timestamp // the latest time of TxnMeta.Heard in ended
	pushed map[kvpb.TxnID]hlc.Timestamp
	push   hlc.Timestamp // the latest in pushed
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
		g.ended, g.pushed = map[uint64]ending{}, map[kvpb.TxnID]hlc.Timestamp{}
	}
	return g
}

// end notes that the transaction has ended.
func (e *endedTransactions) end(t *kvpb.TxnMeta, how endKind) {
	e.mu.Lock()
	defer e.mu.Unlock()
	g := e.roomLocked()
	if g.ended[shortID(t.ID)].how == 0 {
		g.ended[shortID(t.ID)] = ending{t.WriteTimestamp.WallTime, t.WriteTimestamp.Logical, how}
	}
	g.heard = g.heard.Max(t.Heard())
	delete(e.waited, t.ID)
}

// push notes that the transaction must commit at or above ts.
func (e *endedTransactions) push(t *kvpb.TxnMeta, ts hlc.Timestamp) {
	e.mu.Lock()
	defer e.mu.Unlock()
	g := e.roomLocked()
	g.pushed[t.ID] = g.pushed[t.ID].Max(ts)
	g.push = g.push.Max(ts)
}

// fate returns how a transaction has ended that left no record, 0 where it is not known to have,
// and where it has committed, when.
func (e *endedTransactions) fate(id kvpb.TxnID) (endKind, hlc.Timestamp) {
	e.mu.Lock()
	defer e.mu.Unlock()
	end := e.young.ended[shortID(id)]
	if end.how == 0 {
		end = e.old.ended[shortID(id)]
	}
	return end.how, hlc.Timestamp{WallTime: end.wallTime, Logical: end.logical}
}

// mayRecord reports whether a transaction that has no record may still get one,
// and the least timestamp that it may commit at. since is that of the range
// that it is anchored in.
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
		// It may have been among those that are forgotten.
		least = least.Max(e.pushedTo)
	}
	return true, least
}

// forgets returns a moment: what was decided of a transaction that was heard of at or
// before it may be forgotten, so that it counts as ended.
func (e *endedTransactions) forgets() hlc.Timestamp {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.forgotten
}

// firstWait returns since when pushers have waited for a transaction that has
// no record.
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
