package concurrency

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// waitLimits enforces a request's lock timeout, which covers all of its waits together.
type waitLimits struct {
	timeout *time.Timer
}

func (l *waitLimits) start(g *Guard, strength kvpb.LockStrength) <-chan time.Time {
	if g.request.LockTimeout <= 0 || strength == kvpb.LockNone {
		return nil
	}
	if l.timeout == nil {
		l.timeout = time.NewTimer(g.request.LockTimeout)
	}
	return l.timeout.C
}

func (l *waitLimits) stop() {
	if l.timeout != nil {
		l.timeout.Stop()
	}
}

// waitState is a snapshot of a request's wait for a lock.
type waitState struct {
	over     bool
	key      []byte
	strength kvpb.LockStrength
	blocker  blocker
}

// currentWait returns the state of the request's wait.
func (m *Manager) currentWait(g *Guard) (waitState, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if g.failed != nil {
		err := g.failed
		g.failed = nil
		return waitState{}, err
	}
	if g.blocked == nil {
		return waitState{over: true}, nil
	}
	b, blocked := g.blocked.blocks(g, g.blockedStrength)
	if !blocked {
		m.table.stopWaiting(g)
		return waitState{over: true}, nil
	}
	if b.held && m.table.finished.get(b.txn.ID) != nil {
		// The holder has ended. The next scan decides whether the request must resolve its intent.
		m.table.stopWaiting(g)
		return waitState{over: true}, nil
	}
	return waitState{key: g.blocked.key, strength: g.blockedStrength, blocker: b}, nil
}

// waitForLock waits until the lock g.blocked no longer blocks the request.
func (m *Manager) waitForLock(ctx context.Context, g *Guard, limits *waitLimits) error {
	m.mu.Lock()
	if g.signal == nil {
		g.signal = make(chan struct{}, 1)
	}
	g.since = time.Now()
	m.mu.Unlock()
	state, err := m.currentWait(g)
	if err != nil || state.over {
		return err
	}
	defer g.noteContention(state)
	timeout := limits.start(g, state.strength)
	delay := time.NewTimer(m.pushDelay(g, state))
	defer delay.Stop()
	pushed := 0 // unsuccessful pushes of this blocker
	for {
		select {
		case <-g.signal:
		case <-ctx.Done():
			return ctx.Err()
		case <-timeout:
			return &kvpb.LockNotAvailableError{
				Key: state.key, Holder: state.blocker.txn, Timeout: g.request.LockTimeout,
			}
		case <-delay.C:
			next, err := m.currentWait(g)
			if err != nil || next.over {
				return err
			}
			if next.blocker.txn.ID != state.blocker.txn.ID {
				// The blocker has changed, so the delay starts again.
				state, pushed = next, 0
				delay.Reset(m.pushDelay(g, state))
				continue
			}
			state = next
			if err := m.push(ctx, g, state, timeout); err != nil {
				return err
			}
			pushed++
			delay.Reset(PushDelay * time.Duration(min(pushed, 10)))
		}
		next, err := m.currentWait(g)
		if err != nil || next.over {
			return err
		}
		if next.blocker.txn.ID != state.blocker.txn.ID {
			state, pushed = next, 0
			delay.Reset(m.pushDelay(g, state))
		}
	}
}

// maxContention limits the waits that one request reports. The time of further ones is added to the last.
const maxContention = 16

// noteContention reports a wait that began in state s and has just ended.
func (g *Guard) noteContention(s waitState) {
	list := g.request.Contention
	if list == nil {
		return
	}
	// A request can be woken and find the same lock still held, which counts as one wait.
	n := len(*list)
	continued := n > 0 && (*list)[n-1].Blocker == s.blocker.txn.ID && bytes.Equal((*list)[n-1].Key, s.key)
	if !continued && n < maxContention {
		*list = append(*list,
			kvpb.Contention{Key: bytes.Clone(s.key), Blocker: s.blocker.txn.ID, Gateway: s.blocker.txn.Gateway})
	}
	(*list)[len(*list)-1].Duration += time.Since(g.since)
}

// notificationPushDelay is how long a reader of the notification queue waits before it pushes. The intents there belong
// to transactions that are already committing, however old their timestamps are, and a push could make them fail.
const notificationPushDelay = 100 * time.Millisecond

// pushDelay is how long the request waits before it pushes.
func (m *Manager) pushDelay(g *Guard, s waitState) time.Duration {
	if s.strength != kvpb.LockNone && g.request.Wait == kvpb.WaitError {
		return 0
	}
	if g.request.Txn != nil && g.request.Txn.Priority > max(s.blocker.txn.Priority, 0) {
		return 0
	}
	if s.strength == kvpb.LockNone && keys.IsNotification(s.key) {
		return notificationPushDelay
	}
	if s.strength == kvpb.LockNone && s.blocker.txn.Isolation.IsWeak() {
		return 0 // A push does not make a transaction with weak isolation fail.
	}
	if s.strength == kvpb.LockNone {
		// The delay lets a short transaction commit without a refresh. An old intent has had that time already.
		age := time.Duration(m.clock.PhysicalNow() - s.blocker.txn.WriteTimestamp.WallTime)
		return PushDelay - min(max(age, 0), PushDelay)
	}
	return PushDelay
}

// push pushes the blocker. If the blocker stays alive at a later timestamp, push moves its intent to that timestamp.
// push also returns nil if the state of the wait changes during the push.
func (m *Manager) push(ctx context.Context, g *Guard, s waitState, timeout <-chan time.Time) error {
	kind, timestamp := kvpb.PushAbort, hlc.Timestamp{}
	uncertain := s.strength == kvpb.LockNone && g.request.Timestamp.Less(g.request.UncertaintyLimit)
	var now hlc.Timestamp
	if s.strength == kvpb.LockNone {
		kind, timestamp = kvpb.PushTimestamp, g.request.Timestamp
	}
	if uncertain {
		// Finding the transaction pending now, after the reader began, is enough to take it out of the uncertainty
		// interval. Pushing it to the end of the interval would make it commit ahead of all clocks and advance them,
		// and each such push would then start where the previous one ended.
		now = m.clock.Now()
		timestamp = timestamp.Max(g.request.UncertaintyLimit.Min(now))
	}
	if s.strength != kvpb.LockNone && g.request.Wait == kvpb.WaitError {
		kind = kvpb.PushTouch
		if !s.blocker.held {
			return &kvpb.LockNotAvailableError{Key: s.key, Holder: s.blocker.txn}
		}
	}
	if !s.blocker.held && len(s.blocker.txn.Key) == 0 {
		// A request without a transaction record is ahead in the queue. It holds no locks and has no other positions.
		return nil
	}
	args := &kvpb.PushArgs{
		Pusher: g.txnMeta(), Pushee: s.blocker.txn, PushTo: timestamp, Type: kind, Uncertain: uncertain,
		Wait: kvpb.LockWait{Key: s.key, Strength: s.strength, Yields: g.request.Yields},
	}
	if g.request.Txn != nil {
		args.Wait.Companions = g.request.Txn.Companions
	}
	pushee, err := m.pushInterruptibly(ctx, g, s, args, timeout)
	var alive *kvpb.TransactionPushError
	switch {
	case errors.As(err, &alive):
		if kind == kvpb.PushTouch {
			return &kvpb.LockNotAvailableError{Key: s.key, Holder: s.blocker.txn}
		}
		// A read normally has no lock timeout, because it waits only briefly. A prepared transaction can block it for
		// any length of time.
		if limit := g.request.LockTimeout; alive.Pushee.Prepared != nil && limit > 0 && time.Since(g.since) >= limit {
			return &kvpb.LockNotAvailableError{Key: s.key, Holder: s.blocker.txn, Timeout: limit}
		}
		return nil
	case err != nil || pushee == nil:
		return err
	}
	m.mu.Lock()
	m.table.ended(pushee)
	m.mu.Unlock()
	if !s.blocker.held || pushee.Status == kvpb.Committed || pushee.Status == kvpb.Aborted {
		return nil // The next scan finds the transaction in the Finished cache.
	}
	if err := m.resolveSpans(ctx, []kvpb.Span{{Key: s.key}}, pushee, s.blocker.durable, now); err != nil {
		return err
	}
	if kind == kvpb.PushTimestamp && pushee.Status == kvpb.Pending {
		m.mu.Lock()
		defer m.mu.Unlock()
		g.pushed = append(g.pushed, pushee.TxnMeta)
	}
	return nil
}

// pushInterruptibly pushes until the push succeeds or is no longer needed. In the second case it returns nil and no
// error.
func (m *Manager) pushInterruptibly(
	ctx context.Context, g *Guard, s waitState, args *kvpb.PushArgs, timeout <-chan time.Time,
) (*kvpb.Transaction, error) {
	m.mu.Lock()
	g.pushing, g.pushingHeld = s.blocker.txn.ID, s.blocker.held
	m.mu.Unlock()
	pushContext, cancel := context.WithCancel(ctx)
	others := m.pushOtherBlockers(pushContext, g, *args)
	type result struct {
		pushee *kvpb.Transaction
		err    error
	}
	results := make(chan result, 1)
	go func() {
		pushee, err := m.pusher.Push(pushContext, args)
		results <- result{pushee, err}
	}()
	var r result
	var interrupted error
	select {
	case r = <-results:
	case <-g.signal:
		cancel()
		r = <-results
		// Signal again, so that the caller sees the change.
		g.wake()
		if r.err != nil && !errors.As(r.err, new(*kvpb.TransactionAbortedError)) {
			r = result{}
		}
	case <-timeout:
		cancel()
		<-results
		interrupted = &kvpb.LockNotAvailableError{Key: s.key, Holder: s.blocker.txn, Timeout: g.request.LockTimeout}
	case interrupted = <-others:
		cancel()
		r = <-results
	}
	cancel()
	for range others { // Wait for its goroutines to exit.
	}
	m.mu.Lock()
	g.pushing = kvpb.TxnID{}
	m.mu.Unlock()
	if interrupted != nil {
		return nil, interrupted
	}
	return r.pushee, r.err
}

const (
	// otherBlockersDelay is how long a request pushes its first blocker before it pushes the others as well.
	otherBlockersDelay = 250 * time.Millisecond
	// maxOtherBlockers limits the concurrent pushes of one request. If it has more blockers, they take turns at random,
	// for otherBlockersTurn each.
	maxOtherBlockers  = 32
	otherBlockersTurn = 2 * time.Second
)

// pushOtherBlockers adds an edge to the waits-for graph for every transaction that blocks the request, not only for
// first.Pushee. A shared lock can have several holders, and a cycle through the second one must be detected while the
// first one is still open. The channel delivers an error if the request is the victim of a deadlock. It is closed once
// ctx has ended and all pushes have returned.
func (m *Manager) pushOtherBlockers(ctx context.Context, g *Guard, first kvpb.PushArgs) <-chan error {
	deadlock := make(chan error, 1)
	go func() {
		defer close(deadlock)
		for ctx.Err() == nil {
			m.pushSomeBlockers(ctx, g, first, deadlock)
		}
	}()
	return deadlock
}

// pushSomeBlockers is one turn of pushOtherBlockers. It lasts until ctx ends, unless some blockers have to wait for the
// next turn.
func (m *Manager) pushSomeBlockers(ctx context.Context, g *Guard, first kvpb.PushArgs, deadlock chan<- error) {
	var pushes sync.WaitGroup
	defer pushes.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ticker := time.NewTicker(otherBlockersDelay)
	defer ticker.Stop()
	pushed := map[kvpb.TxnID]bool{first.Pushee.ID: true}
	for began := time.Now(); len(pushed) <= maxOtherBlockers || time.Since(began) < otherBlockersTurn; {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		blockers := m.blockersOf(g)
		rand.Shuffle(len(blockers), func(i, j int) { blockers[i], blockers[j] = blockers[j], blockers[i] })
		for _, blocker := range blockers {
			if first.Type != kvpb.PushAbort || pushed[blocker.ID] || len(pushed) > maxOtherBlockers {
				continue
			}
			pushed[blocker.ID] = true
			args := first
			args.Pushee = blocker
			pushes.Go(func() {
				if _, err := m.pusher.Push(ctx, &args); errors.As(err, new(*kvpb.TransactionAbortedError)) {
					select {
					case deadlock <- err:
					default:
					}
				}
			})
		}
	}
}

// blockersOf returns the transactions that hold, in a conflicting strength, the lock that a request waits for.
func (m *Manager) blockersOf(g *Guard) (holders []kvpb.TxnMeta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if g.blocked == nil {
		return nil
	}
	for _, h := range g.blocked.holders {
		if h.txn.ID != g.txnID() && h.conflicts(g, g.blockedStrength) {
			holders = append(holders, h.txn)
		}
	}
	return holders
}

// resolveFinished resolves the intents of finished transactions that scan found.
func (m *Manager) resolveFinished(ctx context.Context, g *Guard) error {
	for _, f := range g.toResolve {
		if err := m.resolveSpans(ctx, f.spans, f.txn, true, hlc.Timestamp{}); err != nil {
			return err
		}
	}
	g.toResolve = nil
	return nil
}

// resolveSpans resolves a transaction's locks and then updates the lock table directly. The update is needed if the
// range has split in the meantime, because the resolution is then reported to another range's manager.
func (m *Manager) resolveSpans(
	ctx context.Context, spans []kvpb.Span, txn *kvpb.Transaction, durable bool, pendingAt hlc.Timestamp,
) error {
	if durable {
		if err := m.pusher.Resolve(ctx, spans, txn, pendingAt); err != nil {
			return err
		}
	} else if txn.Status != kvpb.Committed && txn.Status != kvpb.Aborted {
		return nil
	}
	r := kvpb.ResolveArgs{Txn: txn.TxnMeta, Status: txn.Status, IgnoredSeqNums: txn.IgnoredSeqNums}
	for _, s := range spans {
		m.LocksResolved(&r, s)
	}
	return nil
}
