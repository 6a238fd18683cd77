package concurrency

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// waitLimits is how long a request has left to wait for locks, all together.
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

// waitState is what a waiting request sees of its wait.
type waitState struct {
	over     bool
	key      []byte
	strength kvpb.LockStrength
	blocker  blocker
}

// look returns where the request's wait stands.
func (m *Manager) look(g *Guard) (waitState, error) {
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
		// What that means for the request is for scan to say.
		m.table.stopWaiting(g)
		return waitState{over: true}, nil
	}
	return waitState{key: g.blocked.key, strength: g.blockedStrength, blocker: b}, nil
}

// waitForLock waits until the lock that blocks the request no longer does.
func (m *Manager) waitForLock(ctx context.Context, g *Guard, limits *waitLimits) error {
	m.mu.Lock()
	if g.signal == nil {
		g.signal = make(chan struct{}, 1)
	}
	g.since = time.Now()
	m.mu.Unlock()
	state, err := m.look(g)
	if err != nil || state.over {
		return err
	}
	timeout := limits.start(g, state.strength)
	delay := time.NewTimer(m.pushDelay(g, state))
	defer delay.Stop()
	pushed := 0 // how often we have pushed this blocker in vain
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
			next, err := m.look(g)
			if err != nil || next.over {
				return err
			}
			if next.blocker.txn.ID != state.blocker.txn.ID {
				// A new one: he gets his time too.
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
		next, err := m.look(g)
		if err != nil || next.over {
			return err
		}
		if next.blocker.txn.ID != state.blocker.txn.ID {
			state, pushed = next, 0
			delay.Reset(m.pushDelay(g, state))
		}
	}
}

// pushDelay is how long the request waits before it pushes.
func (m *Manager) pushDelay(g *Guard, s waitState) time.Duration {
	if s.strength != kvpb.LockNone && g.request.Wait == kvpb.WaitError {
		return 0
	}
	if g.request.Txn != nil && g.request.Txn.Priority > s.blocker.txn.Priority {
		return 0
	}
	if s.strength == kvpb.LockNone && s.blocker.txn.Isolation.IsWeak() {
		return 0 // it lets itself be pushed
	}
	if s.strength == kvpb.LockNone {
		// The delay lets a short transaction commit without a refresh. An old intent has had that time already.
		age := time.Duration(m.clock.PhysicalNow() - s.blocker.txn.WriteTimestamp.WallTime)
		return PushDelay - min(max(age, 0), PushDelay)
	}
	return PushDelay
}

// push pushes the blocker and, if it is to live on, moves its lock. It returns
// nil too when the wait's circumstances have changed meanwhile.
func (m *Manager) push(ctx context.Context, g *Guard, s waitState, timeout <-chan time.Time) error {
	kind, timestamp := kvpb.PushAbort, hlc.Timestamp{}
	uncertain := s.strength == kvpb.LockNone && g.request.Timestamp.Less(g.request.UncertaintyLimit)
	var now hlc.Timestamp
	if s.strength == kvpb.LockNone {
		kind, timestamp = kvpb.PushTimestamp, g.request.Timestamp
	}
	if uncertain {
		// Out of the uncertainty interval it is pushed by being found pending now, after
		// the reader has begun. Pushed to the interval's end it would commit ahead of all
		// clocks, and take them along: each such push would begin where the last ended.
		now = m.clock.Now()
		timestamp = timestamp.Max(g.request.UncertaintyLimit.Min(now))
	}
	if s.strength != kvpb.LockNone && g.request.Wait == kvpb.WaitError {
		kind = kvpb.PushTouch
		if !s.blocker.held {
			return &kvpb.LockNotAvailableError{Key: s.key, Holder: s.blocker.txn}
		}
	}
	if s.blocker.txn.ID.IsZero() {
		// A non-transactional request stands before us: it holds nothing that
		// we could be in the way of.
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
		return nil
	case err != nil || pushee == nil:
		return err
	}
	m.mu.Lock()
	m.table.ended(pushee)
	m.mu.Unlock()
	if !s.blocker.held || pushee.Status == kvpb.Committed || pushee.Status == kvpb.Aborted {
		return nil // scan finds it among the ended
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

// pushInterruptibly pushes until the push is through or there is no need for it
// any more (no transaction, no error).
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
		// What has changed is for the caller to see.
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
	for range others { // until its goroutines have ended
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
	// maxOtherBlockers bounds the pushes that one request has under way.
	maxOtherBlockers = 32
)

// pushOtherBlockers makes the request an edge in the deadlock graph for every transaction in its way, not only for
// first.Pushee. A shared lock can have several holders, and a cycle through the second one must not go unnoticed for
// as long as the first one stays open. The channel yields an error if the request must give way. It is closed once ctx
// has ended and all pushes have returned.
func (m *Manager) pushOtherBlockers(ctx context.Context, g *Guard, first kvpb.PushArgs) <-chan error {
	deadlock := make(chan error, 1)
	go func() {
		defer close(deadlock)
		var pushes sync.WaitGroup
		defer pushes.Wait()
		ticker := time.NewTicker(otherBlockersDelay)
		defer ticker.Stop()
		pushed := map[kvpb.TxnID]bool{first.Pushee.ID: true}
		for {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
			}
			for _, blocker := range m.blockersOf(g) {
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
	}()
	return deadlock
}

// blockersOf returns the transactions that hold, in a conflicting strength, the lock that a request waits for.
func (m *Manager) blockersOf(g *Guard) (holders []kvpb.TxnMeta) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if g.blocked == nil {
		return nil
	}
	for _, h := range g.blocked.holders {
		if h.txn.ID != g.txnID() && lockConflicts[g.blockedStrength][h.strength] {
			holders = append(holders, h.txn)
		}
	}
	return holders
}

// resolveFinished resolves what scan found of ended transactions.
func (m *Manager) resolveFinished(ctx context.Context, g *Guard) error {
	for _, f := range g.toResolve {
		if err := m.resolveSpans(ctx, f.spans, f.txn, true, hlc.Timestamp{}); err != nil {
			return err
		}
	}
	g.toResolve = nil
	return nil
}

// resolveSpans resolves a transaction's locks, and notes it: should the news
// not come from the range itself (it was split meanwhile), we still go on.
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
