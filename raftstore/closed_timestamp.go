package raftstore

import (
	"sync"
	"sync/atomic"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/closedts"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// sideTransport advances the closed timestamps of idle ranges, which have no Raft commands to carry them. It sends them
// for the ranges whose leases this store holds, and receives them for the others. See package closedts.
type sideTransport struct {
	store *Store
	next  hlc.Timestamp // when to publish next; owned by the supporter's goroutine
	// examining is set while the idle ranges are rechecked after an interruption of store support. No timestamp is
	// closed in the meantime.
	examining atomic.Bool

	// mu is acquired after Replica.mu and rangeClosedTimestamp.mu.
	mu     sync.Mutex
	sender *closedts.Sender // guarded by mu
	// view is the store support as of seen. The leases of the idle ranges depend on that support.
	view *liveness.View // guarded by mu; no range can become idle while it is nil
	seen hlc.Timestamp  // guarded by mu

	receiverMu sync.RWMutex
	receiver   *closedts.Receiver // guarded by receiverMu
}

// newSideTransport must be called after the clock has passed every reading from before the restart.
func newSideTransport(s *Store) *sideTransport {
	incarnation := s.Clock.Now().WallTime
	return &sideTransport{
		store: s, sender: closedts.NewSender(s.Config.Store, incarnation), receiver: closedts.NewReceiver(incarnation),
	}
}

// closeTarget returns the highest timestamp that may be closed now.
func (s *Store) closeTarget() hlc.Timestamp {
	lag := closedts.DefaultLag
	if s.ClosedLag != nil {
		lag = s.ClosedLag()
	}
	return hlc.Timestamp{WallTime: max(s.Clock.PhysicalNow()-int64(lag), 0)}
}

// publish advances the closed timestamp of the idle ranges and sends it to the other stores. The supporter calls it
// after each step of the liveness protocol, so any support that has expired by now is known.
func (c *sideTransport) publish() {
	s, now := c.store, c.store.Clock.Now()
	if now.Less(c.next) {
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
	c.next = now.Add(closedts.Interval - liveness.Interval/2) // A heartbeat wakes the supporter for it.
	c.mu.Lock()
	c.sender.Close(s.closeTarget().Min(now))
	messages := c.sender.Messages(func(id kvpb.StoreID) bool { return view.Given(id) != 0 })
	c.mu.Unlock()
	for i := range messages {
		c.send(&messages[i])
	}
}

// examine removes the ranges that have lost the support of a quorum from the side transport. Ranges that become idle in
// the meantime are checked against the new view.
func (c *sideTransport) examine(view *liveness.View, now hlc.Timestamp) {
	for _, r := range c.store.Replicas() {
		r.mu.Lock()
		if !now.Less(r.leasing.leadership.Until(view, r.replicaID, r.Descriptor())) {
			r.markActive()
			if r.leads() && !r.quiescence.active {
				r.quiescence.needsWakeup = true // It rejoins the side transport if the support was only late.
				c.store.queueWakeup(r, true)
			}
		}
		r.mu.Unlock()
	}
}

func (c *sideTransport) send(m *closedts.Message) {
	c.store.Transport.Send(m.To, []Message{{
		From: kvpb.ReplicaDescriptor{Store: m.From}, To: kvpb.ReplicaDescriptor{Store: m.To}, Raft: &raftpb.Message{},
		envelope: envelope{Clock: c.store.Clock.Now(), Closed: m}}})
}

// receive handles a side transport message from another store.
func (c *sideTransport) receive(m *closedts.Message) {
	var reply closedts.Message
	var ok bool
	if m.Answer {
		c.mu.Lock()
		reply, ok = c.sender.Step(*m)
		c.mu.Unlock()
	} else {
		c.receiverMu.Lock()
		reply, ok = c.receiver.Step(*m)
		c.receiverMu.Unlock()
	}
	if ok {
		c.send(&reply)
	}
}

// markIdle adds a range to the side transport if a quorum supports its leader, and reports whether it did. The caller
// holds r.mu.
func (c *sideTransport) markIdle(r *Replica, d *kvpb.RangeDescriptor, index uint64) bool {
	now := c.store.Clock.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.view == nil || !now.Less(r.leasing.leadership.Until(c.view, r.replicaID, d)) {
		return false
	}
	c.sender.MarkIdle(d, index)
	return true
}

func (c *sideTransport) markActive(d *kvpb.RangeDescriptor) hlc.Timestamp {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sender.MarkActive(d)
}

// rangeClosedTimestamp is the closed timestamp state of a leaseholder.
type rangeClosedTimestamp struct {
	mu             sync.Mutex // acquired after Replica.mu
	closedts.Range            // guarded by mu
	// idle is the descriptor with which the range joined the side transport, or nil if the range is active. It is
	// guarded by mu.
	idle *kvpb.RangeDescriptor
}

// markActiveLocked removes the range from the side transport, so that its commands carry the closed timestamp again.
// The caller holds c.mu.
func (c *rangeClosedTimestamp) markActiveLocked(s *Store) {
	if c.idle != nil {
		c.Close(s.sideTransport.markActive(c.idle))
		c.idle = nil
	}
}

func (r *Replica) markActive() {
	r.closed.mu.Lock()
	r.closed.markActiveLocked(r.store)
	r.closed.mu.Unlock()
}

// BeginWrite registers a write at or above ts that is about to be evaluated under the range's lease. It returns the
// lowest timestamp that the write may use, which is above the closed timestamp. The caller must call EndWrite once the
// command has been proposed or abandoned.
func (r *Replica) BeginWrite(ts hlc.Timestamp) (hlc.Timestamp, closedts.Write) {
	// Respect the timestamps that earlier leaseholders have closed.
	if closed := r.view.Load().closed; ts.LessEq(closed) {
		ts = closed.Next()
	}
	r.closed.mu.Lock()
	defer r.closed.mu.Unlock()
	r.closed.markActiveLocked(r.store)
	return r.closed.Begin(ts)
}

// EndWrite unregisters a write that BeginWrite has registered.
func (r *Replica) EndWrite(w closedts.Write) {
	r.closed.mu.Lock()
	r.closed.End(w)
	r.closed.mu.Unlock()
}

// closedTimestampFor returns the closed timestamp for a command that is about to be proposed.
func (r *Replica) closedTimestampFor(c *Command) hlc.Timestamp {
	v := r.view.Load()
	if c.lease != nil || c.LeaseSequence != v.lease.Sequence || !r.holds(&v.lease) {
		return hlc.Timestamp{}
	}
	upTo := r.store.closeTarget()
	r.closed.mu.Lock()
	defer r.closed.mu.Unlock()
	return r.closed.Close(upTo)
}

// markIdleLocked moves an inactive range to the side transport if this replica holds its lease. It returns false if the
// move is not possible yet and should be retried.
func (r *Replica) markIdleLocked() bool {
	v, d := r.view.Load(), r.Descriptor()
	if !r.leads() || r.leasing.leadership.Ended() || !r.holds(&v.lease) || v.lease.Sequence <= r.leasing.revoked ||
		v.term != r.mu.term || v.frozen != nil || len(d.Replicas) == 1 {
		return true
	}
	c := &r.closed
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle != nil {
		return true
	}
	if c.Busy() || !r.store.sideTransport.markIdle(r, d, v.index) {
		return false
	}
	c.idle = d
	return true
}

// Closed returns the replica's closed timestamp. The replica has every version and intent that the range will ever have
// at or below it. See package closedts.
func (r *Replica) Closed() hlc.Timestamp {
	v, c := r.view.Load(), r.store.sideTransport
	if r.HasGaps() {
		return hlc.Timestamp{}
	}
	if v.index < r.replayTo && r.isAlone() {
		return hlc.Timestamp{} // The state engine may be ahead of the applied index; see journal.go.
	}
	if r.holds(&v.lease) {
		return v.closed.Max(r.idleClosedTimestamp())
	}
	c.receiverMu.RLock()
	defer c.receiverMu.RUnlock()
	return v.closed.Max(c.receiver.Closed(v.lease.Holder.Store, r.id, v.index))
}

// idleClosedTimestamp returns the side transport's closed timestamp on the leaseholder's store. It is valid even if the
// lease has lost its support, because all writes were applied before the range became idle.
func (r *Replica) idleClosedTimestamp() (closed hlc.Timestamp) {
	r.closed.mu.Lock()
	defer r.closed.mu.Unlock()
	if r.closed.idle != nil {
		c := r.store.sideTransport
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
func (r *Replica) IsIntact() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.mu.removed && !r.mu.replacing
}
