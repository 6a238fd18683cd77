package txn

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// SessionLocks holds one client's session-level locks, from which advisory locks are built. They are independent of the
// client's transactions and outlast them.
//
// The locks are intents of a transaction that never commits. They are therefore replicated, survive the death of any
// node but the gateway, are released when the gateway dies, wait in the same queues as row locks, and leave no data
// behind. A key can have only one intent, so each shared lock uses its own key under the lock's name:
//
//	exclusive: an intent on name, and no other transaction's intent on name + id
//	shared:    an unreplicated lock on name, and an intent on name + id
//
// Each acquisition is one atomic batch on one range (see keys.SplitPoint). The unreplicated lock keeps the wait queue
// fair. If it is lost, the intent still excludes writers.
//
// Other transactions can take the locks once their transaction has missed its heartbeats. That time is therefore a
// deadline for the commits of the client's transactions; see Protect.
//
// The client must make its calls one at a time. Other goroutines may call Transaction.
type SessionLocks struct {
	db     *DB
	onLoss func()

	mu        sync.Mutex
	t         *Txn                  // guarded by mu; the transaction that holds the locks, or nil
	held      map[string]*lockModes // guarded by mu
	idleTimer *time.Timer           // guarded by mu; ends t after it has held nothing for a while
}

// lockModes records the modes in which a name is locked.
type lockModes struct{ exclusive, shared bool }

// sessionTxnLinger is how long the idle transaction is kept for the next lock, because creating its record costs a Raft
// command.
const sessionTxnLinger = 2 * time.Second

// SessionLockOptions specifies a lock's mode and how to wait for it.
type SessionLockOptions struct {
	Shared  bool
	Wait    kvpb.WaitPolicy // WaitBlock or WaitError
	Timeout time.Duration   // 0 for no timeout
	// Companions is Txn.AsCompanion of the client's open transaction. Other transactions may be waiting for that, which
	// matters for deadlock detection.
	Companions []kvpb.TxnMeta
}

// NewSessionLocks returns an empty set of locks for one client. onLoss, unless it is nil, is called on another
// goroutine if the locks are lost while the client makes no calls.
func (db *DB) NewSessionLocks(onLoss func()) *SessionLocks {
	return &SessionLocks{db: db, onLoss: onLoss, held: map[string]*lockModes{}}
}

// activeHolder returns the transaction that holds the locks, or nil if there are none. c may be nil.
func (c *SessionLocks) activeHolder() *Txn {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.held) == 0 {
		return nil
	}
	return c.t
}

// Confirm makes sure that the client still has its locks. It sends a request only if heartbeats are overdue. If the
// locks were lost, it returns an error for which IsLockLost is true, and does so until the client has released them.
func (c *SessionLocks) Confirm(ctx context.Context) error { return c.confirm(ctx, hlc.Timestamp{}) }

// confirm is Confirm, and also makes sure that the locks last until at.
func (c *SessionLocks) confirm(ctx context.Context, at hlc.Timestamp) error {
	switch t := c.activeHolder(); {
	case t == nil, faultinject.Broken(faultinject.CommitsWhileSessionLocksLast):
		return nil
	case t.Status() == kvpb.Aborted:
		return &kvpb.TransactionAbortedError{Reason: kvpb.AbortLockLost}
	default:
		return t.confirmAlive(ctx, at)
	}
}

// until returns the time until which the locks are guaranteed.
func (c *SessionLocks) until() hlc.Timestamp {
	if t := c.activeHolder(); t != nil && !faultinject.Broken(faultinject.CommitsWhileSessionLocksLast) {
		return t.aliveUntil()
	}
	return hlc.MaxTimestamp
}

// IsLockLost reports whether err says that a lock of a transaction or a session was lost.
func IsLockLost(err error) bool {
	aborted, ok := errors.AsType[*kvpb.TransactionAbortedError](err)
	return ok && aborted.Reason == kvpb.AbortLockLost
}

// Transaction returns the ID of the transaction that holds the locks, or zero if there is none.
func (c *SessionLocks) Transaction() kvpb.TxnID {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.t == nil {
		return kvpb.TxnID{}
	}
	return c.t.ID()
}

// Acquire locks a name, which must have the form of keys.Advisory. It does not wait if the client already holds the
// lock. It returns *kvpb.LockNotAvailableError, or *kvpb.TransactionAbortedError for a deadlock or if the locks were
// lost. Any other failure does not release the client's other locks.
func (c *SessionLocks) Acquire(ctx context.Context, name []byte, o SessionLockOptions) error {
	t, err := c.holder(ctx, name)
	if err != nil {
		return err
	}
	id := t.ID()
	own := append(slices.Clone(name), id[:]...)
	requests := []kvpb.Request{{Kind: kvpb.Put, Key: name, Value: []byte{}},
		{Kind: kvpb.Scan, Key: keys.Next(name), EndKey: keys.PrefixEnd(name), Lock: kvpb.LockUpdate}}
	if o.Shared {
		requests = []kvpb.Request{
			{Kind: kvpb.Get, Key: name, Lock: kvpb.LockShare}, {Kind: kvpb.Put, Key: own, Value: []byte{}},
		}
	}
	t.mu.Lock()
	t.renewLocked()
	t.sequence++
	for i := range requests {
		requests[i].Sequence = t.sequence
	}
	t.beginIntentsLocked(name)
	t.locks.add(kvpb.Span{Key: name})
	t.locks.add(kvpb.Span{Key: own})
	header := kvpb.Header{Wait: o.Wait, LockTimeout: o.Timeout, LockMark: t.sequence}
	t.mu.Unlock()
	t.setCompanions(o.Companions)
	defer t.setCompanions(nil)
	_, _, err = t.sendWithRefresh(ctx, &kvpb.BatchRequest{Header: header, Requests: requests}, t.maxRefreshes())
	if err != nil {
		if _, refused := errors.AsType[*kvpb.LockNotAvailableError](err); !refused {
			// The request failed, but its intent may have been written or may still be in flight, so remove it.
			c.giveUp(context.WithoutCancel(ctx), t, c.unneeded(name, own))
		}
		c.endWhenIdle()
		if errors.As(err, new(*kvpb.TransactionAbortedError)) && !IsDeadlock(err) {
			_ = t.fail(err) // The client must not use its other locks any more.
			return &kvpb.TransactionAbortedError{Reason: kvpb.AbortLockLost}
		}
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.held[string(name)]
	if h == nil {
		h = &lockModes{}
		c.held[string(name)] = h
	}
	h.shared, h.exclusive = h.shared || o.Shared, h.exclusive || !o.Shared
	return nil
}

// unneeded returns those of a lock's two keys on which the client should have no intent.
func (c *SessionLocks) unneeded(name, own []byte) (spans []kvpb.Span) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.held[string(name)]
	if h == nil || !h.exclusive {
		spans = append(spans, kvpb.Span{Key: name})
	}
	if h == nil || !h.shared {
		spans = append(spans, kvpb.Span{Key: own})
	}
	return spans
}

// holder returns the transaction that holds the locks. It creates the transaction's record first, because a transaction
// without one may be considered finished after a lease change.
func (c *SessionLocks) holder(ctx context.Context, name []byte) (*Txn, error) {
	c.mu.Lock()
	if c.idleTimer != nil {
		c.idleTimer.Stop()
		c.idleTimer = nil
	}
	t, idle := c.t, len(c.held) == 0
	c.mu.Unlock()
	if t != nil && t.Status() == kvpb.Pending {
		err := t.confirmAlive(ctx, hlc.Timestamp{})
		if !IsLockLost(err) {
			return t, err
		}
	}
	if !idle {
		return nil, &kvpb.TransactionAbortedError{Reason: kvpb.AbortLockLost}
	}
	if t != nil {
		c.end(ctx, t)
	}
	for {
		t = c.db.Begin(Options{Name: "session locks"})
		t.mu.Lock()
		t.onAbort = c.onLoss
		t.changeLocked().HoldsSessionLocks = true
		t.anchorLocked(name)
		t.mu.Unlock()
		record, err := t.beat(ctx)
		if err == nil && record.Status == kvpb.Pending {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.t = t
			return t, nil
		}
		c.db.heartbeats.remove(t)
		if err != nil {
			return nil, err
		}
		// The range's lease has changed, so try again with a new transaction.
	}
}

// Release releases a lock. It waits briefly until the range has applied that.
func (c *SessionLocks) Release(ctx context.Context, name []byte, shared bool) {
	c.mu.Lock()
	h, t := c.held[string(name)], c.t
	if h == nil {
		c.mu.Unlock()
		return
	}
	id := t.ID()
	var spans []kvpb.Span
	if shared && h.shared {
		h.shared = false
		spans = append(spans, kvpb.Span{Key: append(slices.Clone(name), id[:]...)})
	}
	endsExclusive, holdsNothing := !shared && h.exclusive, !h.shared && !h.exclusive
	if endsExclusive || holdsNothing {
		h.exclusive = false
		spans = append(spans, kvpb.Span{Key: name})
	}
	if !h.shared && !h.exclusive {
		delete(c.held, string(name))
	}
	c.mu.Unlock()
	c.giveUp(ctx, t, spans)
	c.endWhenIdle()
}

// giveUp removes the intents and locks that t has acquired on the spans so far. It may return before the range has
// applied that, so the request must not affect later acquisitions. It is repeated until it succeeds or t ends.
func (c *SessionLocks) giveUp(ctx context.Context, t *Txn, spans []kvpb.Span) {
	t.mu.Lock()
	soFar := kvpb.SequenceRange{Start: 1, End: t.sequence}
	args := &kvpb.ResolveArgs{Txn: t.txn.TxnMeta, Released: soFar, Undone: soFar}
	t.mu.Unlock()
	var send func() <-chan struct{}
	send = func() <-chan struct{} {
		w := &release{spans: spans, partial: args, onFailure: func() {
			if t.Status() == kvpb.Pending {
				time.AfterFunc(releaseTimeout, func() { send() })
			}
		}}
		c.db.resolver.add(w)
		return w.done
	}
	awaitRelease(ctx, send())
}

// endWhenIdle schedules the end of the transaction if it holds no locks.
func (c *SessionLocks) endWhenIdle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.held) > 0 || c.idleTimer != nil || c.t == nil {
		return
	}
	c.t.mu.Lock()
	c.t.locks.reset()
	c.t.locks.add(kvpb.Span{Key: c.t.txn.Key})
	c.t.mu.Unlock()
	var timer *time.Timer
	timer = time.AfterFunc(sessionTxnLinger, func() {
		c.mu.Lock()
		t, over := c.t, c.idleTimer == timer
		if over {
			c.t, c.idleTimer = nil, nil
		}
		c.mu.Unlock()
		if over {
			c.end(context.Background(), t)
		}
	})
	c.idleTimer = timer
}

// Close releases all locks.
func (c *SessionLocks) Close(ctx context.Context) {
	c.mu.Lock()
	t := c.t
	c.t = nil
	clear(c.held)
	if c.idleTimer != nil {
		c.idleTimer.Stop()
		c.idleTimer = nil
	}
	c.mu.Unlock()
	if t != nil {
		c.end(ctx, t)
	}
}

func (c *SessionLocks) end(ctx context.Context, t *Txn) {
	if err := t.Rollback(ctx); err != nil {
		c.db.config.Logger.Debug("session locks are still being released", "error", err)
	}
}

// AsCompanion returns the form in which another transaction of the same client names t, so that deadlock detection
// treats the two as one. It is empty if t is nil or holds no locks.
func (t *Txn) AsCompanion() []kvpb.TxnMeta {
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.txn.Key) == 0 || t.state.over() {
		return nil
	}
	return []kvpb.TxnMeta{t.txn.TxnMeta}
}

func (t *Txn) setCompanions(companions []kvpb.TxnMeta) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(companions)+len(t.txn.Companions) > 0 {
		t.changeLocked().Companions = companions
	}
}

// lockHolder holds locks on which the commits of a client's transactions depend.
type lockHolder interface {
	confirm(ctx context.Context, at hlc.Timestamp) error
	until() hlc.Timestamp
}

// sessionLocks returns t.session, or a holder without locks.
func (t *Txn) sessionLocks() lockHolder {
	if t.session == nil {
		return (*SessionLocks)(nil)
	}
	return t.session
}

func (t *Txn) dependOn(holder lockHolder, companions []kvpb.TxnMeta) {
	t.setCompanions(companions)
	if len(companions) > 0 {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.session = holder
	}
}

// Protect makes the client's transaction t depend on the locks: it can commit only while they last. Protect also tells
// deadlock detection that the holder of the locks waits whenever t waits. It must be called again after the client has
// acquired a lock.
func (c *SessionLocks) Protect(t *Txn) { t.dependOn(c, c.activeHolder().AsCompanion()) }

// LockPromise lets a transaction on another node depend on session locks. The zero value stands for no locks.
type LockPromise struct {
	// Holders has the transaction that holds the locks, and Until is the time before which they cannot expire.
	Holders []kvpb.TxnMeta
	Until   hlc.Timestamp
}

// Promise returns a promise that lasts beyond at and beyond the present. The errors are those of Confirm.
func (c *SessionLocks) Promise(ctx context.Context, at hlc.Timestamp) (LockPromise, error) {
	if err := c.confirm(ctx, at); err != nil || c.activeHolder() == nil {
		return LockPromise{}, err
	}
	holder := c.activeHolder()
	return LockPromise{Holders: holder.AsCompanion(), Until: holder.aliveUntil()}, nil
}

// RemoteLocks stands for the SessionLocks of another node. It is safe for concurrent use if Renew is.
type RemoteLocks struct {
	Clock *hlc.Clock
	// Renew calls SessionLocks.Promise there.
	Renew func(ctx context.Context, at hlc.Timestamp) (LockPromise, error)

	promise atomic.Pointer[LockPromise]
}

// Set records the latest promise.
func (c *RemoteLocks) Set(p LockPromise) { c.promise.Store(&p) }

// Protect is as in SessionLocks.
func (c *RemoteLocks) Protect(t *Txn) {
	if p := c.promise.Load(); p != nil {
		t.dependOn(c, p.Holders)
	}
}

// Confirm is as in SessionLocks.
func (c *RemoteLocks) Confirm(ctx context.Context) error { return c.confirm(ctx, hlc.Timestamp{}) }

func (c *RemoteLocks) confirm(ctx context.Context, at hlc.Timestamp) error {
	at = at.Max(c.Clock.Now().Add(c.Clock.MaxOffset()))
	if at.Less(c.until()) {
		return nil
	}
	p, err := c.Renew(ctx, at)
	if err == nil {
		c.Set(p)
	}
	return err
}

func (c *RemoteLocks) until() hlc.Timestamp {
	p := c.promise.Load()
	if p == nil || p.Until.IsEmpty() || faultinject.Broken(faultinject.CommitsWhileSessionLocksLast) {
		return hlc.MaxTimestamp
	}
	return p.Until
}
