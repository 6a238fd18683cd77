package raftstore

import (
	"sync"
	"sync/atomic"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore/closing"
	"github.com/cairndb/cairn/raftstore/liveness"
	"github.com/cairndb/cairn/txn/hlc"
)

// atRest drives package closing for the ranges at rest: those whose leases the store
// holds, and those that others have told it of.
type atRest struct {
	store *Store
	next  hlc.Timestamp // the supporter's; when there is to be told something again
	// examining: the ranges at rest are looked at after a break of support. Nothing is
	// closed meanwhile.
	examining atomic.Bool

	// mu is taken after replicas' mu and rangeClosing.mu.
	mu     sync.Mutex
	sender *closing.Sender // guarded by mu
	// view is who supported the store at seen. The leases of the ranges at rest stand
	// on them.
	view *liveness.View // guarded by mu; nil: nothing can rest yet
	seen hlc.Timestamp  // guarded by mu

	hearing  sync.RWMutex
	receiver *closing.Receiver // guarded by hearing
}

// newAtRest is called once the clock is past all that the store's earlier lives read
// from it.
func newAtRest(s *Store) *atRest {
	life := s.Clock.Now().WallTime
	return &atRest{store: s, sender: closing.NewSender(s.Config.Store, life), receiver: closing.NewReceiver(life)}
}

// closes reports whether timestamps are closed: all nodes write above them.
func (s *Store) closes() bool { return s.Version.Active(version.ClosedTimestamps) }

// closable returns up to when timestamps may be closed now.
func (s *Store) closable() hlc.Timestamp {
	lag := closing.DefaultLag
	if s.ClosedLag != nil {
		lag = s.ClosedLag()
	}
	return hlc.Timestamp{WallTime: max(s.Clock.PhysicalNow()-int64(lag), 0)}
}

// turn closes the ranges at rest. It is called by the supporter after the core's turn:
// whose support has ended by now is known.
func (c *atRest) turn() {
	s, now := c.store, c.store.Clock.Now()
	if now.Less(c.next) || !s.closes() || !s.leaderLeases() {
		return
	}
	view := s.support.view.Load()
	if !now.Less(view.Own()) {
		return // it asks for no support yet
	}
	if c.examining.Load() {
		c.next = now.Add(TickInterval)
		return
	}
	c.mu.Lock()
	unbroken := c.view == nil || view.Unbroken(c.view, c.seen, now)
	c.view, c.seen = view, now
	c.mu.Unlock()
	if !unbroken {
		// Not here: there may be very many ranges, and this goroutine keeps the store
		// supported. What breaks until they are examined is found by the next turn.
		c.examining.Store(true)
		s.spawn(func() {
			c.examine(view, now)
			c.examining.Store(false)
		})
		c.next = now.Add(TickInterval)
		return
	}
	c.next = now.Add(closing.Interval).Min(s.support.core.Next()) // in step with the beats: one waking for both
	c.mu.Lock()
	c.sender.Close(s.closable().Min(now))
	messages := c.sender.Messages(func(id kvpb.StoreID) bool { return view.Given(id) != 0 })
	c.mu.Unlock()
	for i := range messages {
		c.send(&messages[i])
	}
}

// examine has those ranges stir that no quorum supports any more. What rests meanwhile
// does so by the new view.
func (c *atRest) examine(view *liveness.View, now hlc.Timestamp) {
	for _, r := range c.store.Replicas() {
		r.mu.Lock()
		if !now.Less(r.leadership.Until(view, r.replicaID, r.Descriptor())) {
			r.stir()
		}
		r.mu.Unlock()
	}
}

func (c *atRest) send(m *closing.Message) {
	c.store.Transport.Send(m.To, []Message{{
		From: kvpb.ReplicaDescriptor{Store: m.From}, To: kvpb.ReplicaDescriptor{Store: m.To}, Raft: &raftpb.Message{},
		envelope: envelope{Clock: c.store.Clock.Now(), Closing: m}}})
}

// hear takes in a message of another store.
func (c *atRest) hear(m *closing.Message) {
	var reply closing.Message
	var ok bool
	if m.Answer {
		c.mu.Lock()
		reply, ok = c.sender.Step(*m)
		c.mu.Unlock()
	} else {
		c.hearing.Lock()
		reply, ok = c.receiver.Step(*m)
		c.hearing.Unlock()
	}
	if ok {
		c.send(&reply)
	}
}

// rest has a range closed with the others that are at rest, if who supports its leader
// is known to do so; its mu is held.
func (c *atRest) rest(r *Replica, d *kvpb.RangeDescriptor, index uint64) bool {
	now := c.store.Clock.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.view == nil || !now.Less(r.leadership.Until(c.view, r.replicaID, d)) {
		return false
	}
	c.sender.Rest(d, index)
	return true
}

func (c *atRest) stir(d *kvpb.RangeDescriptor) hlc.Timestamp {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sender.Stir(d)
}

// rangeClosing is a replica's part, while it holds the lease.
type rangeClosing struct {
	mu            sync.Mutex // taken after Replica.mu
	closing.Range            // guarded by mu
	// resting is the range's descriptor since it came to rest; nil: it isn't. Guarded by
	// mu.
	resting *kvpb.RangeDescriptor
}

// stirLocked has the range closed by itself from now on; c.mu is held.
func (c *rangeClosing) stirLocked(s *Store) {
	if c.resting != nil {
		c.Close(s.atRest.stir(c.resting))
		c.resting = nil
	}
}

func (r *Replica) stir() {
	r.closing.mu.Lock()
	r.closing.stirLocked(r.store)
	r.closing.mu.Unlock()
}

// BeginWrite notes that a command is about to be evaluated under the range's lease that
// writes at or above a timestamp, and returns the one at or above which it must write:
// what is below is closed. EndWrite must follow once the command is proposed, or will
// not be.
func (r *Replica) BeginWrite(ts hlc.Timestamp) (hlc.Timestamp, closing.Write) {
	// What earlier leaseholders have closed.
	if closed := r.view.Load().closed; ts.LessEq(closed) {
		ts = closed.Next()
	}
	r.closing.mu.Lock()
	defer r.closing.mu.Unlock()
	r.closing.stirLocked(r.store)
	return r.closing.Begin(ts)
}

// EndWrite ends what BeginWrite has begun.
func (r *Replica) EndWrite(w closing.Write) {
	r.closing.mu.Lock()
	r.closing.End(w)
	r.closing.mu.Unlock()
}

// closeWith returns what a command closes that is about to be proposed.
func (r *Replica) closeWith(c *Command) hlc.Timestamp {
	v := r.view.Load()
	if c.lease != nil || c.LeaseSequence != v.lease.Sequence || !r.holds(&v.lease) || !r.store.closes() {
		return hlc.Timestamp{}
	}
	upTo := r.store.closable()
	r.closing.mu.Lock()
	defer r.closing.mu.Unlock()
	return r.closing.Close(upTo)
}

// restLocked brings the range to rest if its lease is here: it has had nothing to do
// for a while. False where that has to wait.
func (r *Replica) restLocked() bool {
	v, d := r.view.Load(), r.Descriptor()
	if !r.leads() || r.leadership.Ended() || !r.holds(&v.lease) || v.lease.Sequence <= r.revoked || v.term != r.term ||
		v.frozen != nil || len(d.Replicas) == 1 || !r.store.closes() {
		return true
	}
	c := &r.closing
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.resting != nil {
		return true
	}
	if c.Busy() || !r.store.atRest.rest(r, d, v.index) {
		return false
	}
	c.resting = d
	return true
}

// Closed returns the timestamp at and below which this replica has all versions and
// intents that the range will ever have there (package closing).
func (r *Replica) Closed() hlc.Timestamp {
	v, c := r.view.Load(), r.store.atRest
	if v.index < r.replayTo && r.isAlone() {
		return hlc.Timestamp{} // State may be ahead, see recordApplied
	}
	if r.holds(&v.lease) {
		return v.closed.Max(r.closedAtRest())
	}
	c.hearing.RLock()
	defer c.hearing.RUnlock()
	return v.closed.Max(c.receiver.Closed(v.lease.Holder.Store, r.id, v.index))
}

// closedAtRest is for the holder of a lease that may have lost its support: all that was
// written before the range came to rest is applied.
func (r *Replica) closedAtRest() (closed hlc.Timestamp) {
	r.closing.mu.Lock()
	defer r.closing.mu.Unlock()
	if r.closing.resting != nil {
		c := r.store.atRest
		c.mu.Lock()
		defer c.mu.Unlock()
		closed = c.sender.Closed()
	}
	return closed
}

// IsWhole reports whether State has what the replica has applied: it is neither being
// removed, nor split, nor replaced by a snapshot. Who reads without holding the lease takes, in
// this order, the descriptor, what is closed, the statistics and his view of State; then he asks
// this, and whether the descriptor is still the same.
func (r *Replica) IsWhole() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.removed && !r.replacing
}
