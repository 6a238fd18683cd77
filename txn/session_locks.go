package txn

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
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
// The client must make its calls one at a time. Other goroutines may call Transaction and Lost.
type SessionLocks struct {
	db *DB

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
	// ClientTxn is the client's open transaction, or nil. Other transactions may be waiting for it, which matters for
	// deadlock detection.
	ClientTxn *Txn
}

// NewSessionLocks returns an empty set of locks for one client.
func (db *DB) NewSessionLocks() *SessionLocks {
	return &SessionLocks{db: db, held: map[string]*lockModes{}}
}

// ErrSessionLocksLost reports that a client's locks were released because its gateway was unreachable for too long.
var ErrSessionLocksLost = errors.New("the client's locks were lost")

// Lost reports whether the locks that the client holds have been lost.
func (c *SessionLocks) Lost() bool {
	c.mu.Lock()
	t, any := c.t, len(c.held) > 0
	c.mu.Unlock()
	return any && t.Status() == kvpb.Aborted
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
// lock. It returns *kvpb.LockNotAvailableError, *kvpb.TransactionAbortedError for a deadlock, or ErrSessionLocksLost. A
// failure does not release the client's other locks.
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
	t.renewLocked(hlc.Timestamp{})
	t.sequence++
	for i := range requests {
		requests[i].Sequence = t.sequence
	}
	t.beginIntentsLocked(name)
	t.locks.add(kvpb.Span{Key: name})
	t.locks.add(kvpb.Span{Key: own})
	t.mu.Unlock()
	t.SetCompanion(o.ClientTxn)
	defer t.SetCompanion(nil)
	_, _, err = t.sendWithRefresh(ctx,
		&kvpb.BatchRequest{Header: kvpb.Header{Wait: o.Wait, LockTimeout: o.Timeout}, Requests: requests}, maxRefreshes)
	if err != nil {
		if _, refused := errors.AsType[*kvpb.LockNotAvailableError](err); !refused && !c.holds(name) {
			// The request failed, but its intent may have been written or may still be in flight, so remove it.
			c.giveUp(context.WithoutCancel(ctx), t, []kvpb.Span{{Key: name}, {Key: own}})
		}
		c.endWhenIdle()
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

func (c *SessionLocks) holds(name []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.held[string(name)] != nil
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
		return t, nil
	}
	if !idle {
		return nil, ErrSessionLocksLost
	}
	for {
		t = c.db.Begin(Options{Name: "session locks"})
		t.mu.Lock()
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
	if !shared && h.exclusive || !h.shared && !h.exclusive {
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

// giveUp removes the intents and locks of t on the spans.
func (c *SessionLocks) giveUp(ctx context.Context, t *Txn, spans []kvpb.Span) {
	t.mu.Lock()
	given := *t.txn
	t.mu.Unlock()
	given.Status = kvpb.Aborted
	awaitRelease(ctx, c.db.release(&given, spans))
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

// SetCompanion names another transaction that holds locks for the same client as t, so that deadlock detection treats
// the two as one. A nil argument clears it.
func (t *Txn) SetCompanion(other *Txn) {
	var companions []kvpb.TxnMeta
	if other != nil {
		other.mu.Lock()
		if len(other.txn.Key) > 0 && !other.ended {
			companions = []kvpb.TxnMeta{other.txn.TxnMeta}
		}
		other.mu.Unlock()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(companions)+len(t.txn.Companions) > 0 {
		t.changeLocked().Companions = companions
	}
}

// LinkForDeadlockDetection tells deadlock detection that t and the transaction that holds the session's locks belong to
// the same client (see SetCompanion), so that the lock holder counts as waiting whenever t waits. If the session holds
// no locks, it clears t's companion.
func (c *SessionLocks) LinkForDeadlockDetection(t *Txn) {
	c.mu.Lock()
	holder := c.t
	if len(c.held) == 0 {
		holder = nil
	}
	c.mu.Unlock()
	t.SetCompanion(holder)
}
