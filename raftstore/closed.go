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

// sideTransport advances the closed timestamps of idle ranges, which have no Raft commands to carry them. It sends them
// for the ranges whose leases this store holds, and receives them for the others. See package closedts.
type atRest struct {
	store *Store
	next  hlc.Timestamp // when to publish next; owned by the supporter's goroutine
	// examining is set while the idle ranges are rechecked after an interruption of store support. No timestamp is
	// closed in the meantime.
	examining atomic.Bool

	// mu is acquired after Replica.mu and rangeClosedTimestamp.mu.
	mu     sync.Mutex
	sender *closing.Sender // guarded by mu
	// view is the store support as of seen. The leases of the idle ranges depend on that support.
	view *liveness.View // guarded by mu; no range can become idle while it is nil
	seen hlc.Timestamp  // guarded by mu

	hearing  sync.RWMutex
	receiver *closing.Receiver // guarded by receiverMu
}

// newSideTransport must be called after the clock has passed every reading from before the restart.
func newAtRest(s *Store) *atRest {
	life := s.Clock.Now().WallTime
	return &atRest{store: s, sender: closing.NewSender(s.Config.Store, life), receiver: closing.NewReceiver(life)}
}

// closesTimestamps reports whether the cluster version guarantees that all nodes respect closed timestamps.
func (s *Store) closes() bool { return s.Version.Active(version.ClosedTimestamps) }

// closeTarget returns the highest timestamp that may be closed now.
func (s *Store) closable() hlc.Timestamp {
	lag := closing.DefaultLag
	if s.ClosedLag != nil {
		lag = s.ClosedLag()
	}
	return hlc.Timestamp{WallTime: max(s.Clock.PhysicalNow()-int64(lag), 0)}
}

// publish advances the closed timestamp of the idle ranges and sends it to the other stores. The supporter calls it
// after each step of the liveness protocol, so any support that has expired by now is known.
func (c *atRest) turn() {
	s, now := c.store, c.store.Clock.Now()
	if now.Less(c.next) || !s.closes() || !s.leaderLeases() {
		return
	}
	view := s.support.view.Load()
	if !now.Less(view.Own()) {
		return // The store has not asked for support yet.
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
		// Check the ranges in the background, because there may be very many and this goroutine sends the store's
		// heartbeats. The next call notices any further interruption.
		c.examining.Store(true)
		s.spawn(func() {
			c.examine(view, now)
			c.examining.Store(false)
		})
		c.next = now.Add(TickInterval)
		return
	}
	// Align with the heartbeats, so that one wakeup serves both.
	c.next = now.Add(closing.Interval).Min(s.support.core.Next())
	c.mu.Lock()
	c.sender.Close(s.closable().Min(now))
	messages := c.sender.Messages(func(id kvpb.StoreID) bool { return view.Given(id) != 0 })
	c.mu.Unlock()
	for i := range messages {
		c.send(&messages[i])
	}
}

// examine removes the ranges that have lost the support of a quorum from the side transport. Ranges that become idle in
// the meantime are checked against the new view.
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

// receive handles a side transport message from another store.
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

// markIdle adds a range to the side transport if a quorum supports its leader, and reports whether it did. The caller
// holds r.mu.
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

// rangeClosedTimestamp is the closed timestamp state of a leaseholder.
type rangeClosing struct {
	mu            sync.Mutex // acquired after Replica.mu
	closing.Range            // guarded by mu
	// idle is the descriptor with which the range joined the side transport, or nil if the range is active. It is
	// guarded by mu.
	resting *kvpb.RangeDescriptor
}

// markActiveLocked removes the range from the side transport, so that its commands carry the closed timestamp again.
// The caller holds c.mu.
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

// BeginWrite registers a write at or above ts that is about to be evaluated under the range's lease. It returns the
// lowest timestamp that the write may use, which is above the closed timestamp. The caller must call EndWrite once the
// command has been proposed or abandoned.
func (r *Replica) BeginWrite(ts hlc.Timestamp) (hlc.Timestamp, closing.Write) {
	// Respect the timestamps that earlier leaseholders have closed.
	if closed := r.view.Load().closed; ts.LessEq(closed) {
		ts = closed.Next()
	}
	r.closing.mu.Lock()
	defer r.closing.mu.Unlock()
	r.closing.stirLocked(r.store)
	return r.closing.Begin(ts)
}

// EndWrite unregisters a write that BeginWrite has registered.
func (r *Replica) EndWrite(w closing.Write) {
	r.closing.mu.Lock()
	r.closing.End(w)
	r.closing.mu.Unlock()
}

// closedTimestampFor returns the closed timestamp for a command that is about to be proposed.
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

// markIdleLocked moves an inactive range to the side transport if this replica holds its lease. It returns false if the
// move is not possible yet and should be retried.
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

// Closed returns the replica's closed timestamp. The replica has every version and intent that the range will ever have
// at or below it. See package closedts.
func (r *Replica) Closed() hlc.Timestamp {
	v, c := r.view.Load(), r.store.atRest
	if v.index < r.replayTo && r.isAlone() {
		return hlc.Timestamp{} // The state engine may be ahead of the applied index; see recordApplied.
	}
	if r.holds(&v.lease) {
		return v.closed.Max(r.closedAtRest())
	}
	c.hearing.RLock()
	defer c.hearing.RUnlock()
	return v.closed.Max(c.receiver.Closed(v.lease.Holder.Store, r.id, v.index))
}

// idleClosedTimestamp returns the side transport's closed timestamp on the leaseholder's store. It is valid even if the
// lease has lost its support, because all writes were applied before the range became idle.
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

// IsIntact reports whether the state engine matches the replica's applied state, which is not the case while the
// replica is being removed, split or replaced by a snapshot. A follower read must load the descriptor, the closed
// timestamp, the statistics and its engine snapshot, in that order. It must then check IsIntact and that the descriptor
// is unchanged.
func (r *Replica) IsWhole() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.removed && !r.replacing
}
