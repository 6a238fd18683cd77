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

// Claims are one client's locks on names: they have nothing to do with what its
// transactions read and write, and outlast them. Advisory locks are made of them.
//
// They are intents of a transaction that never commits. So they are replicated
// and survive every node but the client's own, are given up when that one dies,
// wait in the same queues as rows do, and leave nothing behind. A key has one
// intent only, so each shared claim has a key of its own behind the name's:
//
//	exclusive: intent on name, and nobody else's on name + id
//	shared:    lock in memory on name, intent on name + id
//
// Each is one batch on one range (keys.SplitPoint), which has all or nothing. The
// lock in memory keeps the queue fair; where it is lost the intent is found.
//
// A Claims belongs to one client, which makes one call after the other; others may
// call Transaction and Lost.
type Claims struct {
	db *DB

	mu   sync.Mutex
	t    *Txn              // holds them; nil before the first; guarded by mu
	held map[string]*claim // guarded by mu
	rest *time.Timer       // ends t, which holds nothing; guarded by mu
}

// claim is how a name is held.
type claim struct{ exclusive, shared bool }

// claimsRest is how long the transaction is kept for the next claim. Its record
// costs a command, as the claim does.
const claimsRest = 2 * time.Second

// ClaimOptions say how to wait for a claim.
type ClaimOptions struct {
	Shared  bool
	Wait    kvpb.WaitPolicy // WaitBlock or WaitError
	Timeout time.Duration   // 0: none
	// Beside is the client's open transaction, which others may be waiting for; may
	// be nil.
	Beside *Txn
}

// NewClaims returns a client that has claimed nothing.
func (db *DB) NewClaims() *Claims { return &Claims{db: db, held: map[string]*claim{}} }

// ErrClaimsLost says that the claims of a client that could not be heard of for a
// while were given up.
var ErrClaimsLost = errors.New("the client's locks were lost")

// Lost reports whether the claims were given up since the first was made.
func (c *Claims) Lost() bool {
	c.mu.Lock()
	t, any := c.t, len(c.held) > 0
	c.mu.Unlock()
	return any && t.Status() == kvpb.Aborted
}

// Transaction names the transaction that holds the claims; zero: there is none.
func (c *Claims) Transaction() kvpb.TxnID {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.t == nil {
		return kvpb.TxnID{}
	}
	return c.t.ID()
}

// Acquire claims a name; what is claimed already it has at once. Names have the
// form of keys.Advisory. Errors: *kvpb.LockNotAvailableError,
// *kvpb.TransactionAbortedError where the claim would close a circle of waiting
// clients, and ErrClaimsLost. All other claims stay.
func (c *Claims) Acquire(ctx context.Context, name []byte, o ClaimOptions) error {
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
	t.layLocked(name)
	t.locks.add(kvpb.Span{Key: name})
	t.locks.add(kvpb.Span{Key: own})
	t.mu.Unlock()
	t.SetCompanion(o.Beside)
	defer t.SetCompanion(nil)
	_, _, err = t.exchange(ctx,
		&kvpb.BatchRequest{Header: kvpb.Header{Wait: o.Wait, LockTimeout: o.Timeout}, Requests: requests}, maxRefreshes)
	if err != nil {
		if _, refused := errors.AsType[*kvpb.LockNotAvailableError](err); !refused && !c.holds(name) {
			// It may be there all the same, or come.
			c.giveUp(context.WithoutCancel(ctx), t, []kvpb.Span{{Key: name}, {Key: own}})
		}
		c.takeRest()
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	h := c.held[string(name)]
	if h == nil {
		h = &claim{}
		c.held[string(name)] = h
	}
	h.shared, h.exclusive = h.shared || o.Shared, h.exclusive || !o.Shared
	return nil
}

func (c *Claims) holds(name []byte) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.held[string(name)] != nil
}

// holder returns the transaction that holds the claims, which has a record.
// Without one it would count as ended once the range's lease has moved.
func (c *Claims) holder(ctx context.Context, name []byte) (*Txn, error) {
	c.mu.Lock()
	if c.rest != nil {
		c.rest.Stop()
		c.rest = nil
	}
	t, idle := c.t, len(c.held) == 0
	c.mu.Unlock()
	if t != nil && t.Status() == kvpb.Pending {
		return t, nil
	}
	if !idle {
		return nil, ErrClaimsLost
	}
	for {
		t = c.db.Begin(Options{Name: "claims"})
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
		// The range's lease has moved meanwhile.
	}
}

// Release gives a claim up. It waits a moment for the range to know.
func (c *Claims) Release(ctx context.Context, name []byte, shared bool) {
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
	c.takeRest()
}

// giveUp removes the intents and locks of t on spans.
func (c *Claims) giveUp(ctx context.Context, t *Txn, spans []kvpb.Span) {
	t.mu.Lock()
	given := *t.txn
	t.mu.Unlock()
	given.Status = kvpb.Aborted
	awaitRelease(ctx, c.db.release(&given, spans))
}

// takeRest has the transaction end in a while if it holds nothing.
func (c *Claims) takeRest() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.held) > 0 || c.rest != nil || c.t == nil {
		return
	}
	c.t.mu.Lock()
	c.t.locks.reset()
	c.t.locks.add(kvpb.Span{Key: c.t.txn.Key})
	c.t.mu.Unlock()
	var timer *time.Timer
	timer = time.AfterFunc(claimsRest, func() {
		c.mu.Lock()
		t, over := c.t, c.rest == timer
		if over {
			c.t, c.rest = nil, nil
		}
		c.mu.Unlock()
		if over {
			c.end(context.Background(), t)
		}
	})
	c.rest = timer
}

// Close gives everything up.
func (c *Claims) Close(ctx context.Context) {
	c.mu.Lock()
	t := c.t
	c.t = nil
	clear(c.held)
	if c.rest != nil {
		c.rest.Stop()
		c.rest = nil
	}
	c.mu.Unlock()
	if t != nil {
		c.end(ctx, t)
	}
}

func (c *Claims) end(ctx context.Context, t *Txn) {
	if err := t.Rollback(ctx); err != nil {
		c.db.config.Logger.Debug("claims are still being given up", "error", err)
	}
}

// SetCompanion says which other transaction holds locks for the same client as t:
// deadlocks through it are found. nil: none does.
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

// Accompany has t know of the claims of its client.
func (c *Claims) Accompany(t *Txn) {
	c.mu.Lock()
	holder := c.t
	if len(c.held) == 0 {
		holder = nil
	}
	c.mu.Unlock()
	t.SetCompanion(holder)
}
