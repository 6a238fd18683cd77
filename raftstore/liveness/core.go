package liveness

import (
	"math"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// State is the persisted state of the protocol. Ready's records and the horizons update it, and New starts from it.
type State struct {
	Own      Own
	Horizon  Horizon
	Promised map[kvpb.StoreID]Promise
}

// Ready is the output of a Core. The caller must first persist and sync Own, Horizon and Promised, which are nil
// for an ordinary heartbeat. Only then may it call Core.View and send Messages. Withdrawn and Regained list the stores
// that this store has stopped or started supporting, and Changed those whose Reachability has changed.
type Ready struct {
	Own       *Own
	Horizon   *Horizon
	Promised  map[kvpb.StoreID]Promise
	Messages  []Message
	Withdrawn []kvpb.StoreID
	Regained  []kvpb.StoreID
	Changed   []kvpb.StoreID
}

// Core is one store's side of the protocol. It is not safe for concurrent use. Callers pass readings of the store's
// hybrid logical clock, which must not go backwards and must have been advanced past each message's clock.
type Core struct {
	self           kvpb.StoreID
	own            Own
	horizon        hlc.Timestamp // the Until of the persisted Horizon
	stasis         time.Duration // see link
	condition      kvpb.Condition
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
	// reviewAt is when to reconsider the promise to the peer. It is at or after the promise's end, and zero without a
	// promise. expired is set during the grace period that follows.
	reviewAt hlc.Timestamp
	expired  bool
	heard    hlc.Timestamp // when the last message arrived
	link     link
	status   Status // as of the last Ready
}

// New returns the Core of a store with the persisted state s. maxOffset is the bound on the offsets between clocks.
func New(self kvpb.StoreID, s State, maxOffset time.Duration) *Core {
	c := &Core{
		self: self, own: s.Own, horizon: s.Horizon.Until, stasis: max(maxOffset, minStasis),
		peers: map[kvpb.StoreID]*peer{},
	}
	c.own.Epoch++
	c.noteOwn()
	if c.own.Met {
		c.restartWaitEnd = c.horizon
	}
	for id, p := range s.Promised {
		if faultinject.Broken(faultinject.PromisesPersist) {
			break
		}
		restored := !p.Until.IsEmpty()
		if restored {
			p.Until = p.Until.Max(c.horizon)
		}
		c.peers[id] = &peer{
			asked: c.own.Epoch, given: p, restored: restored, reviewAt: p.Until, link: link{stasis: c.stasis},
		}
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

// NextHorizon returns the horizon that the store should persist at now. It must do so every HorizonInterval, and then
// call Extend. Unlike the other methods, NextHorizon is safe for concurrent use.
func (c *Core) NextHorizon(now hlc.Timestamp) Horizon {
	return Horizon{Until: now.Add(maxDuration(c.stasis)).Max(c.restartWaitEnd), Now: now}
}

// Extend records that a horizon is durable.
func (c *Core) Extend(h Horizon) { c.horizon = h.Until }

// SetCondition sets the condition that the store reports to its peers. A stalled store requests no support.
func (c *Core) SetCondition(condition kvpb.Condition) { c.condition = condition }

// Refused records that a message to a peer could not be sent.
func (c *Core) Refused(id kvpb.StoreID) { c.peers[id].link.refused = true }

// Meet starts requesting support from another store.
func (c *Core) Meet(now hlc.Timestamp, id kvpb.StoreID) {
	if id == c.self || c.peers[id] != nil || id == 0 {
		return
	}
	c.peers[id] = &peer{asked: c.own.Epoch, heard: now, link: link{stasis: c.stasis}}
	if !c.own.Met {
		c.own.Met = true
		c.noteOwn()
	}
	c.ask(now, id)
}

// ask sends a request for support to one peer, and reports whether it has.
//
// The support that it requests ends soon after the peer was last heard. Otherwise a store that can send but not receive
// would stay supported, and its followers would never elect another leader.
func (c *Core) ask(now hlc.Timestamp, id kvpb.StoreID) bool {
	if c.stopped || now.Less(c.restartWaitEnd) || c.horizon.LessEq(now) || c.condition == kvpb.DiskStalled {
		return false
	}
	p := c.peers[id]
	until := now.Min(p.heard.Add(Interval)).Add(p.link.duration()).Min(c.horizon)
	c.send(Message{To: id, Promise: Promise{p.asked, until}, Now: now})
	return true
}

func (c *Core) send(m Message) {
	m.From, m.Condition = c.self, c.condition
	c.out.Messages = append(c.out.Messages, m)
}

func (c *Core) noteOwn() {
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
	if !c.stopped && len(c.peers) > 0 {
		next = c.nextBeat
	}
	for _, p := range c.peers {
		if !p.reviewAt.IsEmpty() {
			next = next.Min(p.reviewAt)
		}
	}
	return next
}

// Tick withdraws expired promises and sends heartbeats. It must be called at Next or shortly afterwards.
func (c *Core) Tick(now hlc.Timestamp) {
	for id, p := range c.peers {
		switch {
		case p.reviewAt.IsEmpty():
		case faultinject.Broken(faultinject.PromisesLast) && p.reviewAt.Add(-2*Interval).LessEq(now):
			c.withdraw(id)
		case now.Less(p.reviewAt):
		case p.expired, p.restored, p.link.refused:
			c.withdraw(id)
		default:
			p.reviewAt, p.expired = now.Add(grace), true
		}
	}
	if c.stopped || now.Less(c.nextBeat) {
		return
	}
	c.nextBeat = now.Add(Interval)
	if now.Less(c.restartWaitEnd) {
		c.nextBeat = c.nextBeat.Min(c.restartWaitEnd)
	}
	for id, p := range c.peers {
		if c.ask(now, id) {
			p.link.missed++
		} else if p.restored {
			c.sendEmptyPromise(now, id)
		}
	}
}

// withdraw ends the epoch in which this store supports a peer.
func (c *Core) withdraw(id kvpb.StoreID) {
	p := c.peers[id]
	p.beginEpoch(p.given.Epoch + 1)
	p.link.withdrawn = true
	if faultinject.Broken(faultinject.EpochEnds) {
		p.given.Epoch--
	}
	c.notePromise(id)
	c.out.Withdrawn = append(c.out.Withdrawn, id)
}

func (p *peer) beginEpoch(epoch uint64) {
	p.given, p.restored, p.reviewAt, p.expired = Promise{Epoch: epoch}, false, hlc.Timestamp{}, false
}

// Step handles a message from another store.
func (c *Core) Step(now hlc.Timestamp, m Message) {
	if m.To != c.self || m.From == c.self || m.From == 0 || now.Less(m.Now) {
		return
	}
	c.Meet(now, m.From)
	p := c.peers[m.From]
	wasSilent := p.heard.Add(2 * Interval).Less(now)
	p.heard, p.status.Condition = now, m.Condition
	if m.Answer {
		c.handleResponse(now, m)
	} else {
		c.handleRequest(now, m)
	}
	if wasSilent {
		c.ask(now, m.From)
	}
}

// handleRequest responds to a request for support.
func (c *Core) handleRequest(now hlc.Timestamp, m Message) {
	p := c.peers[m.From]
	if m.Epoch > p.given.Epoch {
		// The peer has restarted or is shutting down. Everything that it served in earlier epochs is below its clock,
		// and therefore below this store's.
		if !p.given.Until.IsEmpty() {
			c.out.Withdrawn = append(c.out.Withdrawn, m.From)
		}
		p.beginEpoch(m.Epoch)
		c.notePromise(m.From)
	}
	switch {
	case m.Epoch < p.given.Epoch:
		// Support in that epoch was withdrawn. The response tells the peer the current epoch.
	case p.restored && !faultinject.Broken(faultinject.PromisesNotRenewed):
		c.sendEmptyPromise(now, m.From)
		return
	case now.Less(m.Until):
		c.promise(m.From, m.Until.Min(m.Now.Add(maxDuration(c.stasis))))
	}
	c.send(Message{To: m.From, Answer: true, Promise: p.given, Now: now, Asked: m.Now})
}

// promise extends the support for a peer as far toward until as the horizon allows. Only the first promise of an epoch
// is persisted, because a restart extends it to the horizon.
func (c *Core) promise(id kvpb.StoreID, until hlc.Timestamp) {
	p := c.peers[id]
	first := p.given.Until.IsEmpty()
	p.given.Until = p.given.Until.Max(until.Min(c.horizon))
	p.reviewAt, p.expired = p.reviewAt.Max(until), false
	if first {
		c.out.Regained = append(c.out.Regained, id)
		c.notePromise(id)
	}
}

// sendEmptyPromise tells a peer that this store is in its restart wait, during which it keeps its earlier promise but
// does not extend it.
func (c *Core) sendEmptyPromise(now hlc.Timestamp, id kvpb.StoreID) {
	c.send(Message{To: id, Answer: true, Promise: Promise{Epoch: c.peers[id].given.Epoch}, Now: now})
}

// handleResponse records a peer's promise.
func (c *Core) handleResponse(now hlc.Timestamp, m Message) {
	p := c.peers[m.From]
	p.link.answered(now, m.Asked)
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
			c.noteOwn()
		}
		c.ask(now, m.From)
	}
}

// Stop releases the store's supporters. The store must neither serve requests nor extend its horizon from now on. Its
// own promises remain in force.
func (c *Core) Stop(now hlc.Timestamp) {
	if c.stopped {
		return
	}
	c.stopped = true
	c.own.Epoch++
	c.horizon = now.Max(c.restartWaitEnd)
	c.out.Horizon = &Horizon{Until: c.horizon, Now: now}
	c.noteOwn()
	for id := range c.peers {
		c.notePromise(id) // The horizon no longer covers it.
		c.send(Message{To: id, Promise: Promise{Epoch: c.own.Epoch}, Now: now})
	}
}

// Ready returns and clears the pending output.
func (c *Core) Ready() (r Ready) {
	r, c.out = c.out, Ready{}
	for id, p := range c.peers {
		if p.status.Reachability != p.link.reachability() {
			p.status.Reachability = p.link.reachability()
			r.Changed = append(r.Changed, id)
		}
	}
	slices.SortStableFunc(r.Messages, func(a, b Message) int { return int(a.To) - int(b.To) })
	slices.Sort(r.Withdrawn)
	slices.Sort(r.Regained)
	slices.Sort(r.Changed)
	return r
}

// View returns the support that the store may rely on. It must not be called after Ready until Ready's records have
// been persisted.
func (c *Core) View() *View {
	v := &View{
		own: c.horizon, from: make(map[kvpb.StoreID]Promise, len(c.peers)),
		given: make(map[kvpb.StoreID]Promise, len(c.peers)), troubled: map[kvpb.StoreID]Status{},
	}
	if c.stopped {
		v.own = hlc.Timestamp{}
	}
	for id, p := range c.peers {
		v.from[id], v.given[id] = p.from, p.given
		if p.restarting {
			v.restarting = append(v.restarting, id)
		}
		if p.status != (Status{}) {
			v.troubled[id] = p.status
		}
		if p.status.Reachability == Reachable {
			v.delay = max(v.delay, p.link.delay)
		}
	}
	return v
}
