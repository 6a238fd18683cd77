package concurrency

import (
	"sync"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/kvpb"
)

// maxFinished bounds the transactions that are remembered to have ended.
const maxFinished = 4096

// Finished remembers transactions that have ended, so that a million intents of
// one of them cost one push. What is in it stays true: an end is final. The
// ranges of a store share one. It is safe for concurrent use.
//
// An aborted transaction in it may be one of which there was no record any more:
// then it has none of the intents left that it wrote, if it committed. So an
// intent may be taken for aborted only in a view of State that was fixed after
// that was learned: see Guard.Ended.
type Finished struct {
	count atomic.Uint64 // of all that were ever added

	mu   sync.Mutex
	byID map[kvpb.TxnID]finishedTxn // guarded by mu
	ring [maxFinished]kvpb.TxnID    // guarded by mu; in the order of arrival; the oldest is overwritten
}

type finishedTxn struct {
	txn    *kvpb.Transaction // immutable
	number uint64            // what count was when it was added
}

// NewFinished returns one that knows of no transaction.
func NewFinished() *Finished { return &Finished{byID: map[kvpb.TxnID]finishedTxn{}} }

// get returns the transaction if it has ended, nil where that is not known.
func (f *Finished) get(id kvpb.TxnID) *kvpb.Transaction { return f.getBefore(id, ^uint64(0)) }

// getBefore is get for what was known when count was lower than or at number.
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

// add remembers t and reports whether that is news: it has ended, and was not
// known to have. What was learned first stands: a record may be gone by the
// second time.
func (f *Finished) add(t *kvpb.Transaction) bool {
	if t.Status != kvpb.Committed && t.Status != kvpb.Aborted {
		return false
	}
	if len(t.LockSpans)+len(t.InFlightWrites) > 0 {
		t = &kvpb.Transaction{
			TxnMeta: t.TxnMeta, Status: t.Status, ReadTimestamp: t.ReadTimestamp, IgnoredSeqNums: t.IgnoredSeqNums,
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
