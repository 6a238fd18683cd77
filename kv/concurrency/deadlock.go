package concurrency

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// The transaction wait queue: pushes that could not succeed wait here, on the
// range of the pushee's record, until the pushee ends. Together the queues of
// all ranges are the graph of who waits for whom.
//
// A cycle is searched for by those in it: a waiting pusher asks the range of
// its own record who waits for it, then asks for those who wait for them, and
// so on, until it meets its pushee. Of the transactions on that path the
// youngest must give way. If that is the pusher, it aborts itself, so that its
// client learns of a deadlock and of everyone in it. Otherwise the youngest is
// told to look, and finds the same cycle; if it is the pushee, and it has not
// given way after a while, the push is made again with force. A cycle closes
// with a push, and whoever makes it looks at once; the others look often at
// first, later at longer intervals, in case they were not told.
//
// A waiter that can yield (kvpb.CanYield) is chosen before the youngest. Its client retries the request behind those
// that queued after it, so no transaction fails. PostgreSQL reorders the lock's queue in this situation.
//
// A client may hold locks by several transactions (kvpb.Transaction.Companions),
// only one of which waits at a time: whoever waits for another of them waits for
// that one. Companions are never made to give way: the locks that outlast a
// transaction would go with them. The one that waits gives way by itself.

// Times of the search for cycles. pushAgain bounds how long a push waits
// before it looks at the pushee's record again, which may have expired.
const (
	firstSearch    = 2 * time.Millisecond
	searchInterval = 50 * time.Millisecond
	oftenSearches  = 10 // at searchInterval
	maxInterval    = 400 * time.Millisecond
	forceAfter     = 120 * time.Millisecond
	// giveWayAfter bounds how long a pusher relies on another one to break a cycle. Nodes of different releases may
	// disagree on which one that is.
	giveWayAfter = 900 * time.Millisecond
	pushAgain    = time.Second
	maxSearch    = 200 // transactions asked in one search
)

// waitingPush is a push that waits.
type waitingPush struct {
	pusher kvpb.TxnMeta
	push   *kvpb.PushArgs
	look   chan struct{} // capacity 1: look for a cycle now
	done   chan struct{} // closed when one of these is set
	pushee *kvpb.Transaction
	err    error
}

// pushQueue is the transaction wait queue; the Manager's mutex guards it.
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

// satisfiedBy reports whether the pushee as it stands gives the pusher what it
// wants.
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
				p.finish(nil, gaveWay(p, nil))
			}
		}
	}
}

// clear ends the waits for pushees anchored at or after from, with err, or, if
// that is nil, for another push.
func (q *pushQueue) clear(from []byte, err error) {
	for _, waiting := range q.byPushee {
		for _, p := range waiting {
			if string(p.push.Pushee.Key) >= string(from) {
				p.finish(nil, err)
			}
		}
	}
}

// gaveWay is the error of a pusher that was aborted while it waited. Its
// coordinator is alive, so that it was chosen to break a cycle.
func gaveWay(p *waitingPush, cycle []kvpb.WaitEdge) error {
	if cycle == nil { // found by another one
		cycle = []kvpb.WaitEdge{{Waiter: p.pusher, Holder: p.push.Pushee, Wait: p.push.Wait}}
	}
	return &kvpb.TransactionAbortedError{
		Reason: kvpb.AbortDeadlock, Blocker: p.push.Pushee, Key: p.push.Wait.Key, Cycle: cycle,
	}
}

// Waiter is a transaction that waits for another one, and the lock that it
// waits for.
type Waiter struct {
	Txn  kvpb.TxnMeta
	Wait kvpb.LockWait
}

// QueryTxn is how a waiting push learns of transactions elsewhere: it returns
// the record of args.Pushee (pending if there is none yet) and who waits for it,
// as the QueryTxn request does. With args.Force it is for telling args.Pusher,
// which waits for it, to look for a cycle; the answer does not matter.
type QueryTxn = func(ctx context.Context, args *kvpb.PushArgs) (*kvpb.Transaction, []Waiter, error)

// WaitForPush waits with a push that failed because the pushee is alive. It
// returns the pushee when it has ended or was moved far enough; nil when the
// push is to be evaluated again, which sets push.Force if the pushee must give
// way to break a deadlock; *kvpb.TransactionAbortedError when it is the pusher
// that must give way or was aborted; *kvpb.NotLeaseholderError after
// LeaseLost; or the context's error.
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
	var found time.Time // a cycle in which another transaction should give way
	defer search.Stop()
	if push.Pusher.ID.IsZero() || len(push.Pusher.Key) == 0 && len(push.Wait.Companions) == 0 {
		search.Stop() // nobody can be waiting for it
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
		verdict, cycle, err := findCycle(ctx, push, query)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err != nil:
			m.logger.Debug("a search for deadlocks could not be finished", "error", err)
		case verdict == pusherAborted || verdict == pusherGivesWay:
			return nil, gaveWay(p, cycle)
		case verdict != noCycle && found.IsZero():
			found = time.Now()
		case verdict == cycleElsewhereBroken && time.Since(found) >= giveWayAfter:
			return nil, gaveWay(p, nil)
		case verdict == pusheeGivesWay && time.Since(found) >= forceAfter:
			push.Force, push.Type = true, kvpb.PushAbort
			return nil, nil
		}
		if verdict == noCycle && err == nil {
			found = time.Time{}
		}
		interval := searchInterval
		if searches++; searches > oftenSearches && verdict == noCycle {
			interval = maxInterval
		}
		search.Reset(interval)
	}
}

// WaitersOf returns the transactions whose pushes of a transaction wait here.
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

// LookForCycle makes the waiting pushes of pushee by pusher look for a cycle.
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

// verdict is what a search for a cycle found.
type verdict int

const (
	noCycle verdict = iota
	cycleElsewhereBroken
	pusherAborted
	pusherGivesWay
	pusheeGivesWay
)

// findCycle walks from the pusher along the edges "is waited for by", breadth
// first, and judges the first cycle that it finds. The cycle's edges begin with
// the one who gives way; if that is not the pusher, it is told to look.
func findCycle(ctx context.Context, push *kvpb.PushArgs, query QueryTxn) (verdict, []kvpb.WaitEdge, error) {
	type step struct {
		Waiter
		from   int          // the step whose transaction it waits for
		holder kvpb.TxnMeta // that one, or its companion
	}
	path := []step{{Waiter: Waiter{push.Pusher, push.Wait}, from: -1}}
	if path[0].is(push.Pushee.ID) {
		// The pusher waits for its own companion, which cannot end before the pusher does.
		return pusherGivesWay, []kvpb.WaitEdge{{Waiter: push.Pusher, Holder: push.Pushee, Wait: push.Wait}}, nil
	}
	seen := map[kvpb.TxnID]bool{push.Pusher.ID: true}
	for i := 0; i < len(path) && i < maxSearch; i++ {
		for n, holder := range path[i].holders() {
			if len(holder.Key) == 0 {
				continue
			}
			record, waiters, err := query(ctx, &kvpb.PushArgs{Pushee: holder})
			if err != nil {
				return noCycle, nil, err
			}
			if record != nil && record.Status != kvpb.Pending && record.Status != kvpb.Staging {
				if i+n == 0 && record.Status == kvpb.Aborted {
					return pusherAborted, nil, nil
				}
				continue // it no longer holds anything up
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
				verdict, cycle := judge(cycle, push)
				if verdict != pusherGivesWay {
					_, _, err := query(ctx, &kvpb.PushArgs{
						Pusher: cycle[0].Waiter, Pushee: cycle[0].Holder, Force: true,
					})
					return verdict, cycle, err
				}
				return verdict, cycle, nil
			}
		}
	}
	return noCycle, nil, nil
}

// holders returns the waiting transaction and its companions.
func (w *Waiter) holders() []kvpb.TxnMeta {
	return append([]kvpb.TxnMeta{w.Txn}, w.Wait.Companions...)
}

// is reports whether a transaction is the waiting one or a companion.
func (w *Waiter) is(id kvpb.TxnID) bool {
	return w.Txn.ID == id || slices.ContainsFunc(w.Wait.Companions, func(t kvpb.TxnMeta) bool { return t.ID == id })
}

// judge says who must give way in a cycle, and has its edges begin with him.
func judge(cycle []kvpb.WaitEdge, push *kvpb.PushArgs) (verdict, []kvpb.WaitEdge) {
	youngest := 0
	for i := range cycle {
		yields, chosenYields := kvpb.CanYield(cycle, i), kvpb.CanYield(cycle, youngest)
		if yields && !chosenYields || yields == chosenYields && younger(&cycle[i], &cycle[youngest]) {
			youngest = i
		}
	}
	cycle = slices.Concat(cycle[youngest:], cycle[:youngest])
	switch {
	case cycle[0].Waiter.ID == push.Pusher.ID:
		return pusherGivesWay, cycle
	case cycle[0].Waiter.ID == push.Pushee.ID && len(cycle[0].Wait.Companions) == 0 && !kvpb.CanYield(cycle, 0):
		return pusheeGivesWay, cycle
	default:
		return cycleElsewhereBroken, cycle
	}
}

// younger reports whether the waiter of a began after that of b: less work is
// lost with it.
func younger(a, b *kvpb.WaitEdge) bool {
	if a.Waiter.Priority != b.Waiter.Priority {
		return a.Waiter.Priority < b.Waiter.Priority
	}
	if c := began(a).Compare(began(b)); c != 0 {
		return c > 0
	}
	return a.Waiter.ID.String() > b.Waiter.ID.String()
}

// began is when the client's present transaction began: the last of those that
// hold locks for it.
func began(e *kvpb.WaitEdge) hlc.Timestamp {
	last := e.Waiter.MinTimestamp
	for i := range e.Wait.Companions {
		last = last.Max(e.Wait.Companions[i].MinTimestamp)
	}
	return last
}
