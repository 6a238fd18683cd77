package concurrency

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file implements the transaction wait queue and distributed deadlock detection. A push that cannot succeed waits
// on the range that stores the pushee's record until the pushee ends. Together, the queues of all ranges form the
// waits-for graph.
//
// Each waiting pusher searches for a cycle. It asks the range of its own record which transactions wait for it, then
// asks which transactions wait for those, and so on until it reaches its pushee. The youngest transaction on that path
// is the victim. If the pusher is the victim, it aborts itself, so that its client receives a deadlock error that lists
// the whole cycle. Otherwise it tells the victim to search, and the victim finds the same cycle. If the victim is the
// pushee and is still alive after forceAfter, the pusher aborts it with a forced push. A cycle is always completed by a
// new push, so a new pusher searches almost immediately. Pushers keep searching, at growing intervals, in case a
// notification was lost.
//
// A waiter that can yield (kvpb.CanYield) is preferred to the youngest transaction as the victim. Its client retries
// the request behind the requests that queued after it, so no transaction fails. PostgreSQL reorders the lock's queue
// in this situation.
//
// A client can hold locks through several transactions (kvpb.Transaction.Companions), only one of which waits at a
// time. Waiting for any of them counts as waiting for that one. A companion is never aborted by force, because it holds
// session-level locks that must outlive the client's transaction. The waiting transaction aborts itself instead.

// These constants time the search for cycles. pushAgain is how long a push waits before it checks the pushee's record
// again, because the record may have expired.
const (
	firstSearch    = 2 * time.Millisecond
	searchInterval = 50 * time.Millisecond
	fastSearches   = 10 // searches at searchInterval before slowing to maxInterval
	maxInterval    = 400 * time.Millisecond
	forceAfter     = 120 * time.Millisecond
	// selfAbortAfter is how long a pusher relies on another transaction to break a cycle. Pushers that have seen
	// different parts of the graph can disagree about the victim.
	selfAbortAfter = 900 * time.Millisecond
	pushAgain      = time.Second
)

// waitingPush is an entry in the transaction wait queue.
type waitingPush struct {
	pusher kvpb.TxnMeta
	push   *kvpb.PushArgs
	look   chan struct{} // capacity 1; requests an immediate search for a cycle
	done   chan struct{} // closed when pushee and err are set
	pushee *kvpb.Transaction
	err    error
}

// pushQueue is the transaction wait queue. It is guarded by Manager.mu.
type pushQueue struct {
	byPushee map[kvpb.TxnID][]*waitingPush
}

func (q *pushQueue) init() { q.byPushee = map[kvpb.TxnID][]*waitingPush{} }

func (q *pushQueue) add(p *waitingPush) {
	id := p.push.Pushee.ID
	q.byPushee[id] = append(q.byPushee[id], p)
}

func (q *pushQueue) remove(p *waitingPush) {
	id := p.push.Pushee.ID
	waiting := q.byPushee[id]
	for i, other := range waiting {
		if other == p {
			waiting = append(waiting[:i:i], waiting[i+1:]...)
			break
		}
	}
	if len(waiting) == 0 {
		delete(q.byPushee, id)
	} else {
		q.byPushee[id] = waiting
	}
}

func (p *waitingPush) finish(pushee *kvpb.Transaction, err error) {
	select {
	case <-p.done:
	default:
		p.pushee, p.err = pushee, err
		close(p.done)
	}
}

// satisfiedBy reports whether the push has succeeded, given that the pushee's record is now t.
func (p *waitingPush) satisfiedBy(t *kvpb.Transaction) bool {
	if t.Status == kvpb.Committed || t.Status == kvpb.Aborted {
		return true
	}
	return p.push.Type == kvpb.PushTimestamp && p.push.PushTo.Less(t.WriteTimestamp) &&
		!(t.Status == kvpb.Staging && p.push.Uncertain)
}

func (q *pushQueue) updated(t *kvpb.Transaction) {
	for _, p := range q.byPushee[t.ID] {
		if p.satisfiedBy(t) {
			p.finish(t, nil)
		}
	}
	if t.Status != kvpb.Aborted {
		return
	}
	for _, waiting := range q.byPushee {
		for _, p := range waiting {
			if p.pusher.ID == t.ID {
				p.finish(nil, abortError(p, t.Deadlocked))
			}
		}
	}
}

// clear ends the waits for all pushees whose records are at or after the key from. The waits fail with err. If err is
// nil, the pushes are evaluated again.
func (q *pushQueue) clear(from []byte, err error) {
	for _, waiting := range q.byPushee {
		for _, p := range waiting {
			if keys.CompareAddresses(p.push.Pushee.Key, from) >= 0 {
				p.finish(nil, err)
			}
		}
	}
}

// abortError returns the error for a pusher that was aborted while it waited. Only its record tells whether the reason
// was a deadlock, because a failure can also abort a transaction whose coordinator is alive.
func abortError(p *waitingPush, deadlocked bool) error {
	if deadlocked {
		return deadlockError(p, nil)
	}
	return &kvpb.TransactionAbortedError{Reason: kvpb.AbortPushed}
}

// deadlockError returns the error for a pusher that is the victim of a deadlock.
func deadlockError(p *waitingPush, cycle []kvpb.WaitEdge) error {
	if cycle == nil { // Another transaction found the cycle.
		cycle = []kvpb.WaitEdge{{Waiter: p.pusher, Holder: p.push.Pushee, Wait: p.push.Wait}}
	}
	return &kvpb.TransactionAbortedError{
		Reason: kvpb.AbortDeadlock, Blocker: p.push.Pushee, Key: p.push.Wait.Key, Cycle: cycle,
	}
}

// Waiter is a transaction that waits for another transaction, together with the lock that it needs.
type Waiter struct {
	Txn  kvpb.TxnMeta
	Wait kvpb.LockWait
}

// QueryTxn sends a QueryTxn request for a waiting push. It returns the record of args.Pushee, which is reported as
// pending if it does not exist yet, and the transactions that wait for args.Pushee. If args.Force is set, the request
// tells args.Pusher to search for a cycle, and the result is unused.
type QueryTxn = func(ctx context.Context, args *kvpb.PushArgs) (*kvpb.Transaction, []Waiter, error)

// WaitForPush queues a push that failed because the pushee is alive. It returns the pushee once that has ended or its
// timestamp has moved far enough. It returns nil and no error if the caller must evaluate the push again. In that case
// push.Force is set if the pushee is the victim of a deadlock.
//
// The error is a *kvpb.TransactionAbortedError if the pusher is the victim or was aborted, a *kvpb.NotLeaseholderError
// after LeaseLost, or the context's error.
func (m *Manager) WaitForPush(ctx context.Context, push *kvpb.PushArgs, query QueryTxn) (*kvpb.Transaction, error) {
	p := &waitingPush{pusher: push.Pusher, push: push, look: make(chan struct{}, 1), done: make(chan struct{})}
	m.mu.Lock()
	if t := m.table.finished.get(push.Pushee.ID); t != nil {
		m.mu.Unlock()
		return t, nil
	}
	m.pushes.add(p)
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		m.pushes.remove(p)
		m.mu.Unlock()
	}()
	again := time.NewTimer(pushAgain)
	defer again.Stop()
	search := time.NewTimer(firstSearch)
	var found time.Time // when a cycle with another victim was first found
	defer search.Stop()
	if push.Pusher.ID.IsZero() || (len(push.Pusher.Key) == 0 && len(push.Wait.Companions) == 0) {
		search.Stop() // No transaction can be waiting for the pusher.
	}
	for searches := 1; ; {
		select {
		case <-p.done:
			return p.pushee, p.err
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-again.C:
			return nil, nil
		case <-p.look:
			search.Reset(0)
			continue
		case <-search.C:
		}
		result, cycle, err := findCycle(ctx, push, query)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err != nil:
			m.logger.Debug("deadlock detection failed", "error", err)
		case result == pusherAborted:
			return nil, abortError(p, false)
		case result == pusherIsVictim:
			return nil, deadlockError(p, cycle)
		case result != noCycle && found.IsZero():
			found = time.Now()
		case result == otherIsVictim && time.Since(found) >= selfAbortAfter:
			return nil, deadlockError(p, nil)
		case result == pusheeIsVictim && time.Since(found) >= forceAfter:
			push.Force, push.Type = true, kvpb.PushAbort
			return nil, nil
		}
		if result == noCycle && err == nil {
			found = time.Time{}
		}
		interval := searchInterval
		searches++
		if searches > fastSearches && result == noCycle {
			interval = maxInterval
		}
		search.Reset(interval)
	}
}

// WaitersOf returns the transactions that wait in this range's queue for the transaction id.
func (m *Manager) WaitersOf(id kvpb.TxnID) []Waiter {
	m.mu.Lock()
	defer m.mu.Unlock()
	var waiters []Waiter
	for _, p := range m.pushes.byPushee[id] {
		if !p.pusher.ID.IsZero() {
			waiters = append(waiters, Waiter{p.pusher, p.push.Wait})
		}
	}
	return waiters
}

// LookForCycle makes pusher's waiting pushes of pushee search for a cycle immediately.
func (m *Manager) LookForCycle(pusher, pushee kvpb.TxnID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.pushes.byPushee[pushee] {
		if p.pusher.ID == pusher {
			select {
			case p.look <- struct{}{}:
			default:
			}
		}
	}
}

// searchResult is the outcome of a search for a cycle.
type searchResult int

const (
	noCycle searchResult = iota
	otherIsVictim
	pusherAborted
	pusherIsVictim
	pusheeIsVictim
)

// findCycle searches the waits-for graph backwards from the pusher, breadth first, and chooses the victim of the first
// cycle that it finds. The returned edges start at the victim. If the victim is not the pusher, findCycle tells the
// victim to search too.
func findCycle(ctx context.Context, push *kvpb.PushArgs, query QueryTxn) (searchResult, []kvpb.WaitEdge, error) {
	type step struct {
		Waiter
		from   int          // index of the step whose transaction this one waits for
		holder kvpb.TxnMeta // that step's transaction, or one of its companions
	}
	path := []step{{Waiter: Waiter{push.Pusher, push.Wait}, from: -1}}
	if path[0].is(push.Pushee.ID) {
		// The pusher waits for its own companion, which cannot end before the pusher does.
		return pusherIsVictim, []kvpb.WaitEdge{{Waiter: push.Pusher, Holder: push.Pushee, Wait: push.Wait}}, nil
	}
	seen := map[kvpb.TxnID]bool{push.Pusher.ID: true}
	for i := 0; i < len(path); i++ {
		for n, holder := range path[i].holders() {
			if len(holder.Key) == 0 {
				continue
			}
			record, waiters, err := query(ctx, &kvpb.PushArgs{Pushee: holder})
			if err != nil {
				return noCycle, nil, err
			}
			if record != nil && record.Status != kvpb.Pending && record.Status != kvpb.Staging {
				if i+n == 0 && record.Deadlocked {
					return pusherIsVictim, nil, nil
				} else if i+n == 0 && record.Status == kvpb.Aborted {
					return pusherAborted, nil, nil
				}
				continue // The transaction has ended and blocks no one.
			}
			for _, w := range waiters {
				if seen[w.Txn.ID] {
					continue
				}
				seen[w.Txn.ID] = true
				path = append(path, step{w, i, holder})
				if !w.is(push.Pushee.ID) {
					continue
				}
				cycle := []kvpb.WaitEdge{{Waiter: push.Pusher, Holder: push.Pushee, Wait: push.Wait}}
				for at := len(path) - 1; at > 0; at = path[at].from {
					cycle = append(cycle, kvpb.WaitEdge{
						Waiter: path[at].Txn, Holder: path[at].holder, Wait: path[at].Wait,
					})
				}
				result, cycle := chooseVictim(cycle, push)
				if result != pusherIsVictim {
					_, _, err := query(ctx, &kvpb.PushArgs{
						Pusher: cycle[0].Waiter, Pushee: cycle[0].Holder, Force: true,
					})
					return result, cycle, err
				}
				return result, cycle, nil
			}
		}
	}
	return noCycle, nil, nil
}

// holders returns the waiting transaction and its companions.
func (w *Waiter) holders() []kvpb.TxnMeta {
	return append([]kvpb.TxnMeta{w.Txn}, w.Wait.Companions...)
}

// is reports whether id identifies the waiting transaction or one of its companions.
func (w *Waiter) is(id kvpb.TxnID) bool {
	return w.Txn.ID == id || slices.ContainsFunc(w.Wait.Companions, func(t kvpb.TxnMeta) bool { return t.ID == id })
}

// chooseVictim chooses the transaction that must abort or yield, and rotates the cycle so that it comes first.
func chooseVictim(cycle []kvpb.WaitEdge, push *kvpb.PushArgs) (searchResult, []kvpb.WaitEdge) {
	youngest := 0
	for i := range cycle {
		yields, chosenYields := kvpb.CanYield(cycle, i), kvpb.CanYield(cycle, youngest)
		winsTie := yields == chosenYields && younger(&cycle[i], &cycle[youngest])
		if winsTie || (yields && !chosenYields) {
			youngest = i
		}
	}
	cycle = slices.Concat(cycle[youngest:], cycle[:youngest])
	switch {
	case cycle[0].Waiter.ID == push.Pusher.ID:
		return pusherIsVictim, cycle
	case cycle[0].Waiter.ID == push.Pushee.ID && len(cycle[0].Wait.Companions) == 0 && !kvpb.CanYield(cycle, 0):
		return pusheeIsVictim, cycle
	default:
		return otherIsVictim, cycle
	}
}

// younger reports whether a's waiter is a better victim than b's: it has a lower priority, or it began later and so
// loses less work.
func younger(a, b *kvpb.WaitEdge) bool {
	if a.Waiter.Priority != b.Waiter.Priority {
		return a.Waiter.Priority < b.Waiter.Priority
	}
	if c := began(a).Compare(began(b)); c != 0 {
		return c > 0
	}
	return a.Waiter.ID.String() > b.Waiter.ID.String()
}

// began returns when the client's current transaction began, which is the latest start among the waiter and its
// companions.
func began(e *kvpb.WaitEdge) hlc.Timestamp {
	last := e.Waiter.MinTimestamp
	for i := range e.Wait.Companions {
		last = last.Max(e.Wait.Companions[i].MinTimestamp)
	}
	return last
}
