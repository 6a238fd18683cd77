package liveness

import (
	"math"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A store requests support for Duration ahead, once per Interval. A dead store is supported for at most Duration.
const (
	Duration = 2800 * time.Millisecond
	Interval = time.Second
)

// State is the persisted state of the protocol. Ready's records update it, and New starts from it.
type State struct {
	Own      Own
	Promised map[kvpb.StoreID]Promise
}

// Ready is the output of a Core. The caller must first persist and sync Own (unless it is nil) and Promised. Only then
// may it call Core.View and send Messages. Withdrawn and Regained list the stores that this store has stopped or
// started supporting.
type Ready struct {
	Own       *Own
	Promised  map[kvpb.StoreID]Promise
	Messages  []Message
	Withdrawn []kvpb.StoreID
	Regained  []kvpb.StoreID
}

// Core is one store's side of the protocol. It is not safe for concurrent use. Callers pass readings of the store's
// hybrid logical clock, which must not go backwards and must have been advanced past each message's clock.
type Core struct {
	self           kvpb.StoreID
	own            Own
	restartWaitEnd hlc.Timestamp
	peers          map[kvpb.StoreID]*peer
	nextBeat       hlc.Timestamp
	out            Ready
	stopped        bool
}

// peer is the protocol state for one other store.
type peer struct {
	asked uint64  // the epoch in which to request support
	from  Promise // the peer's promise to this store
	given Promise // this store's promise to the peer
	// restored is set if given predates this store's restart. Such a promise is not extended.
	restored bool
	// restarting is set if the peer's last response showed that it is in its restart wait.
	restarting bool
	// unanswered is set if the peer has sent nothing since the last request. pinged is set if that request was only a
	// ping.
	unanswered, pinged bool
}

// New returns the Core of a store with the persisted state s.
func New(self kvpb.StoreID, s State) *Core {
	c := &Core{self: self, own: s.Own, peers: map[kvpb.StoreID]*peer{}}
	c.own.Epoch++
	if c.own.Met {
		c.restartWaitEnd = c.own.Until
	}
	for id, p := range s.Promised {
		if faultinject.Broken(faultinject.PromisesPersist) {
			break
		}
		c.peers[id] = &peer{asked: c.own.Epoch, given: p, restored: !p.Until.IsEmpty()}
		c.restartWaitEnd = c.restartWaitEnd.Max(p.Until)
	}
	return c
}

// ExtendRestartWait makes the restart wait last at least until end. It must be called before any other method. It has
// no effect on a store without a restart wait, such as a new one.
func (c *Core) ExtendRestartWait(end hlc.Timestamp) {
	if !c.restartWaitEnd.IsEmpty() {
		c.restartWaitEnd = c.restartWaitEnd.Max(end)
	}
}

// RestartWaitEnd returns the time before which the store's replicas must not vote, campaign or acquire a lease, because
// promises and leases from before the restart may still be in force. The result never changes.
func (c *Core) RestartWaitEnd() hlc.Timestamp {
	if faultinject.Broken(faultinject.WaitAfterRestart) {
		return hlc.Timestamp{}
	}
	return c.restartWaitEnd
}

// Meet starts requesting support from another store.
func (c *Core) Meet(now hlc.Timestamp, id kvpb.StoreID) {
	if id == c.self || c.peers[id] != nil || id == 0 {
		return
	}
	c.peers[id] = &peer{asked: c.own.Epoch}
	if !c.own.Met {
		c.own.Met = true
		c.noteOwn(now)
	}
	c.ask(now, id)
}

// ask sends a request for support to one peer.
//
// A peer that has not answered the previous request is only pinged. Otherwise a store that can send but not receive
// would stay supported, and its followers would never elect another leader.
func (c *Core) ask(now hlc.Timestamp, id kvpb.StoreID) {
	if c.stopped || now.Less(c.restartWaitEnd) || c.own.Until.LessEq(now) {
		return
	}
	p := c.peers[id]
	m := Message{To: id, Promise: Promise{p.asked, c.own.Until}, Now: now}
	if p.pinged = p.unanswered; p.pinged {
		m.Until = hlc.Timestamp{}
	}
	p.unanswered = true
	c.send(m)
}

func (c *Core) send(m Message) {
	m.From = c.self
	c.out.Messages = append(c.out.Messages, m)
}

func (c *Core) noteOwn(now hlc.Timestamp) {
	c.own.Now = c.own.Now.Max(now)
	own := c.own
	c.out.Own = &own
}

func (c *Core) notePromise(id kvpb.StoreID) {
	if c.out.Promised == nil {
		c.out.Promised = map[kvpb.StoreID]Promise{}
	}
	c.out.Promised[id] = c.peers[id].given
}

// Next returns the time at which Tick next has work to do, unless a message arrives first.
func (c *Core) Next() hlc.Timestamp {
	next := hlc.Timestamp{WallTime: math.MaxInt64}
	if !c.stopped {
		next = c.nextBeat
	}
	for _, p := range c.peers {
		if !p.given.Until.IsEmpty() {
			next = next.Min(p.given.Until)
		}
	}
	return next
}

// Tick withdraws expired promises and sends heartbeats. It must be called at Next or shortly afterwards.
func (c *Core) Tick(now hlc.Timestamp) {
	for id, p := range c.peers {
		early := faultinject.Broken(faultinject.PromisesLast) && p.given.Until.Add(-Interval).LessEq(now)
		if !p.given.Until.IsEmpty() && (p.given.Until.LessEq(now) || early) {
			p.given = Promise{Epoch: p.given.Epoch + 1}
			if faultinject.Broken(faultinject.EpochEnds) {
				p.given.Epoch--
			}
			p.restored = false
			c.notePromise(id)
			c.out.Withdrawn = append(c.out.Withdrawn, id)
		}
	}
	if c.stopped || now.Less(c.nextBeat) {
		return
	}
	if now.Less(c.restartWaitEnd) {
		c.nextBeat = now.Add(Interval).Min(c.restartWaitEnd)
		for id, p := range c.peers {
			if p.restored {
				c.sendEmptyPromise(now, id)
			}
		}
		return
	}
	c.nextBeat = now.Add(Interval)
	c.own.Until = c.own.Until.Max(now.Add(Duration))
	c.noteOwn(now)
	for id := range c.peers {
		c.ask(now, id)
	}
}

// Step handles a message from another store.
func (c *Core) Step(now hlc.Timestamp, m Message) {
	if m.To != c.self || m.From == c.self || m.From == 0 || now.Less(m.Now) {
		return
	}
	c.Meet(now, m.From)
	p := c.peers[m.From]
	p.unanswered = false
	if m.Answer {
		c.handleResponse(now, m)
	} else {
		c.handleRequest(now, m)
	}
	if p.pinged && !p.unanswered {
		c.ask(now, m.From) // The peer is reachable again.
	}
}

// handleRequest responds to a request for support.
func (c *Core) handleRequest(now hlc.Timestamp, m Message) {
	p := c.peers[m.From]
	until := m.Until.Min(m.Now.Add(Duration))
	switch {
	case m.Epoch < p.given.Epoch:
		// Support in that epoch was withdrawn. The response tells the peer the current epoch.
	case m.Epoch == p.given.Epoch && p.restored && !faultinject.Broken(faultinject.PromisesNotRenewed):
		c.sendEmptyPromise(now, m.From)
		return
	case m.Epoch == p.given.Epoch:
		if until.LessEq(now.Max(p.given.Until)) {
			break
		}
		if p.given.Until.IsEmpty() {
			c.out.Regained = append(c.out.Regained, m.From)
		}
		p.given.Until = until
		c.notePromise(m.From)
	default:
		// The peer has restarted or is shutting down. Everything that it served in earlier epochs is below its clock,
		// and therefore below this store's.
		if !p.given.Until.IsEmpty() {
			c.out.Withdrawn = append(c.out.Withdrawn, m.From)
		}
		p.given, p.restored = Promise{Epoch: m.Epoch}, false
		if now.Less(until) {
			p.given.Until = until
			c.out.Regained = append(c.out.Regained, m.From)
		}
		c.notePromise(m.From)
	}
	c.send(Message{To: m.From, Answer: true, Promise: p.given, Now: now})
}

// sendEmptyPromise tells a peer that this store is in its restart wait, during which it keeps its earlier promise but
// does not extend it.
func (c *Core) sendEmptyPromise(now hlc.Timestamp, id kvpb.StoreID) {
	c.send(Message{To: id, Answer: true, Promise: Promise{Epoch: c.peers[id].given.Epoch}, Now: now})
}

// handleResponse records a peer's promise.
func (c *Core) handleResponse(now hlc.Timestamp, m Message) {
	p := c.peers[m.From]
	switch {
	case m.Epoch == p.asked && !m.Until.IsEmpty():
		if p.from.Epoch != m.Epoch {
			p.from = Promise{Epoch: m.Epoch}
		}
		p.from.Until = p.from.Until.Max(m.Until)
		p.restarting = false
	case m.Epoch == p.asked:
		p.restarting = true
	case m.Epoch > p.asked:
		p.asked, p.from = m.Epoch, Promise{}
		if p.asked > c.own.Epoch {
			c.own.Epoch = p.asked
			c.noteOwn(now)
		}
		c.ask(now, m.From)
	}
}

// Stop releases the store's supporters. The store must not serve requests from now on. Its own promises remain in
// force.
func (c *Core) Stop(now hlc.Timestamp) {
	if c.stopped {
		return
	}
	c.stopped = true
	c.own.Epoch++
	if c.restartWaitEnd.LessEq(now) {
		c.own.Until = now
	}
	c.noteOwn(now)
	for id := range c.peers {
		c.send(Message{To: id, Promise: Promise{Epoch: c.own.Epoch}, Now: now})
	}
}

// Ready returns and clears the pending output. ok is false if there is none.
func (c *Core) Ready() (r Ready, ok bool) {
	r, c.out = c.out, Ready{}
	slices.SortFunc(r.Messages, func(a, b Message) int { return int(a.To) - int(b.To) })
	slices.Sort(r.Withdrawn)
	slices.Sort(r.Regained)
	return r, r.Own != nil || r.Promised != nil || len(r.Messages)+len(r.Withdrawn)+len(r.Regained) > 0
}

// View returns the support that the store may rely on. It must not be called after Ready until Ready's records have
// been persisted.
func (c *Core) View() *View {
	v := &View{
		own: c.own.Until, from: make(map[kvpb.StoreID]Promise, len(c.peers)),
		given: make(map[kvpb.StoreID]Promise, len(c.peers)),
	}
	if c.stopped {
		v.own = hlc.Timestamp{}
	}
	for id, p := range c.peers {
		v.from[id], v.given[id] = p.from, p.given
		if p.restarting {
			v.restarting = append(v.restarting, id)
		}
	}
	return v
}

// View is an immutable snapshot of the support that a store gives and receives.
type View struct {
	own         hlc.Timestamp
	from, given map[kvpb.StoreID]Promise
	restarting  []kvpb.StoreID
}

// Own returns the time until which the store supports itself.
func (v *View) Own() hlc.Timestamp { return v.own }

// From returns the time until which another store supports this one in an epoch, or zero if it does not.
func (v *View) From(id kvpb.StoreID, epoch uint64) hlc.Timestamp {
	if p := v.from[id]; p.Epoch == epoch || faultinject.Broken(faultinject.FortificationHasEpoch) {
		return p.Until
	}
	return hlc.Timestamp{}
}

// Unbroken reports whether every store that supported this one at the time at, according to the view before, has
// continued to do so until now.
func (v *View) Unbroken(before *View, at, now hlc.Timestamp) bool {
	for id, p := range before.from {
		if at.Less(p.Until) && !now.Less(v.From(id, p.Epoch)) {
			return false
		}
	}
	return true
}

// Silent reports whether a known peer is not taking part in the protocol, because it is not requesting support or is in
// its restart wait.
func (v *View) Silent(id kvpb.StoreID) bool {
	_, met := v.from[id]
	return met && (v.Given(id) == 0 || slices.Contains(v.restarting, id))
}

// Given returns the epoch in which this store supports another one, or zero if it does not.
func (v *View) Given(id kvpb.StoreID) uint64 {
	if p := v.given[id]; !p.Until.IsEmpty() {
		return p.Epoch
	}
	return 0
}
