package concurrency

import (
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/kvpb"
)

// maxFinished is the capacity of a Finished cache.
const maxFinished = 4096

// Finished is a cache of committed and aborted transactions. It lets a million intents of one transaction cost a single
// push. Entries never become stale, because a final status does not change. The ranges of a store share one Finished.
// It is safe for concurrent use.
//
// A transaction whose record no longer exists is cached as aborted, although it may have committed and had all of its
// intents resolved. An intent may therefore be treated as aborted only in a view of the state engine that was opened
// after the entry was added. See Guard.Ended.
type Finished struct {
	count atomic.Uint64 // number of entries ever added

	mu   sync.Mutex
	byID map[kvpb.TxnID]finishedTxn // guarded by mu
	ring [maxFinished]kvpb.TxnID    // guarded by mu; in insertion order; the oldest is overwritten
}

type finishedTxn struct {
	txn    *kvpb.Transaction // immutable
	number uint64            // value of count after this entry was added
}

// NewFinished returns an empty cache.
func NewFinished() *Finished { return &Finished{byID: map[kvpb.TxnID]finishedTxn{}} }

// get returns the transaction if it is known to have ended, and nil otherwise.
func (f *Finished) get(id kvpb.TxnID) *kvpb.Transaction { return f.getBefore(id, ^uint64(0)) }

// getBefore is like get, but it ignores entries that were added after count reached number.
func (f *Finished) getBefore(id kvpb.TxnID, number uint64) *kvpb.Transaction {
	if f.count.Load() == 0 {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if found, ok := f.byID[id]; ok && found.number <= number {
		return found.txn
	}
	return nil
}

// add caches t if it has ended and is not cached yet, and reports whether it did. An existing entry is never replaced,
// because the record of a committed transaction may have been removed by the time of a later lookup.
func (f *Finished) add(t *kvpb.Transaction) bool {
	if t.Status != kvpb.Committed && t.Status != kvpb.Aborted {
		return false
	}
	if len(t.LockSpans)+len(t.InFlightWrites) > 0 {
		t = &kvpb.Transaction{
			TxnMeta: t.TxnMeta, Status: t.Status, ReadTimestamp: t.ReadTimestamp, IgnoredSeqNums: t.IgnoredSeqNums,
			Implicit: t.Implicit,
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, known := f.byID[t.ID]; known {
		return false
	}
	number := f.count.Load() + 1
	oldest := &f.ring[number%maxFinished]
	delete(f.byID, *oldest)
	*oldest = t.ID
	f.byID[t.ID] = finishedTxn{t, number}
	f.count.Store(number)
	return true
}
