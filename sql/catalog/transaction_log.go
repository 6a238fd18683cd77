package catalog

import (
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A snapshot of transaction IDs, as pg_current_snapshot returns it, promises that the reader sees the outcome of every
// transaction whose number is below xmax and is not listed. It is made in two steps:
//
//  1. Ceiling reads xmax from the cluster's counter.
//  2. Every node calls RaiseFloor, which discards its unused numbers below xmax, and lists those that it has given to
//     transactions that had not ended at the reader's timestamp.
//
// node_exclusion.go deals with the nodes that do not answer.

// maxEndedTransactions is the number of ended transactions that a node remembers.
const maxEndedTransactions = 1 << 17

// transactionLog records which transactions of a node are running, and when the most recent ones have ended.
type transactionLog struct {
	running map[uint64]bool
	// ended is a ring, whose oldest entry is at the index oldest once it is full. It has all transactions that have
	// ended after horizon.
	ended   []endedTransaction
	oldest  int
	horizon hlc.Timestamp
}

type endedTransaction struct {
	id uint64
	at hlc.Timestamp
}

// End records that the transaction with a number cannot commit at a later timestamp than at.
func (t *TransactionIDs) End(id uint64, at hlc.Timestamp) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := &t.log
	if !l.running[id] {
		return
	}
	delete(l.running, id)
	if len(l.ended) < maxEndedTransactions {
		l.ended = append(l.ended, endedTransaction{id, at})
		return
	}
	if l.horizon.Less(l.ended[l.oldest].at) {
		l.horizon = l.ended[l.oldest].at
	}
	l.ended[l.oldest], l.oldest = endedTransaction{id, at}, (l.oldest+1)%len(l.ended)
}

// Ceiling returns a number above all that any node has reserved, and not above those that it will reserve.
func (t *TransactionIDs) Ceiling(ctx context.Context) (uint64, error) {
	r := kvpb.IncrementRequest(keys.TransactionIDAllocator, FrozenTransactionID+1)
	response, err := advanceCounter(ctx, t.sender, r)
	if err != nil {
		return 0, err
	}
	return uint64(response.Int), nil
}

// RaiseFloor gives out no more numbers below floor, and returns those below it whose transactions had not ended at a
// timestamp. ok is false if the node no longer knows them.
func (t *TransactionIDs) RaiseFloor(floor uint64, at hlc.Timestamp) (running []uint64, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.floor = max(t.floor, floor)
	t.discardBelowFloor()
	running = slices.Collect(maps.Keys(t.log.running))
	for _, e := range t.log.ended {
		if at.Less(e.at) {
			running = append(running, e.id)
		}
	}
	return slices.DeleteFunc(running, func(id uint64) bool { return id >= floor }), !at.Less(t.log.horizon)
}

// SkipTo gives out no more numbers below least, and returns a floor for all later ones. Unlike RaiseFloor, it gets a
// new block before it discards the current one, so that only the caller waits for the counter.
func (t *TransactionIDs) SkipTo(ctx context.Context, least uint64) (floor uint64, _ error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.current.next < least {
		used := t.size - (t.current.end - t.current.next)
		t.request(min(max(minIDBlock, 2*used), maxIDBlock))
		if err := t.wait(ctx, emptyWait); err != nil {
			return 0, err
		}
	}
	t.floor = max(t.floor, t.current.next)
	t.discardBelowFloor()
	return t.floor, nil
}

// discardBelowFloor discards whole blocks, because the floor never lies within one. The caller must hold t.mu.
func (t *TransactionIDs) discardBelowFloor() {
	if invariants.Enabled && t.mu.TryLock() {
		invariants.Violated("transaction numbers are discarded without the mutex")
	}
	if t.current.next < t.floor {
		t.size -= t.current.end - t.current.next // Discarded numbers must not count as demand.
		t.current.next = t.current.end
	}
	t.spare = slices.DeleteFunc(t.spare, func(b idBlock) bool { return b.next < t.floor })
}
