package liveness

import (
	"math"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
	"github.com/cairndb/cairn/txn/hlc"
)

// How far ahead support is asked for, and how often. A store that dies is
// supported for at most Duration.
const (
	Duration = 2800 * time.Millisecond
	Interval = time.Second
)

// Promise is support in an epoch until a moment; Until is zero where there is
// none.
type Promise struct {
	Epoch uint64
	Until hlc.Timestamp
}

// Message is what stores tell each other.
type Message struct {
	From, To kvpb.StoreID
	// Answer: From tells what it has promised; otherwise From asks. A question
	// with a zero Until ends all earlier epochs.
	Answer bool
	Promise
	Now hlc.Timestamp // the sender's clock
}

// Own is what a store must remember of itself.
type Own struct {
	// Epoch is the highest that the store has asked for support in.
	Epoch uint64
	// Until is the latest moment that it has asked for: all that was served on
	// the strength of its support is below.
	Until hlc.Timestamp
	// Met: it has exchanged messages with other stores, so that its hybrid clock
	// may have been ahead of its physical one.
	Met bool
	// Now is a reading of the clock, never to be gone below.
	Now hlc.Timestamp
}

// State is what a store must remember: written by Ready's records, given to New.
type State struct {
	Own      Own
	Promised map[kvpb.StoreID]Promise
}

// Ready is what a Core wants done: Own (unless nil) and Promised are to be
// written and synced first, then Core.View holds and Messages may go out. Withdrawn
// and Regained are stores whose support by this one has ended or begun.
type Ready struct {
	Own       *Own
	Promised  map[kvpb.StoreID]Promise
	Messages  []Message
	Withdrawn []kvpb.StoreID
	Regained  []kvpb.StoreID
}

// Core is one store's side of the protocol. It is not safe for concurrent use.
// Its callers give it the store's hybrid clock, which never runs backwards and
// was moved past each message's.
type Core struct {
	self       kvpb.StoreID
	own        Own
	quietUntil hlc.Timestamp
	peers      map[kvpb.StoreID]*peer
	nextBeat   hlc.Timestamp
	out        Ready
	stopped    bool
}

// peer is what a store has to do with another one.
type peer struct {
	asked uint64  // the epoch to ask in
	from  Promise // what it has promised
	given Promise // what it was promised
	// restored: given is of an earlier life, and is not extended.
	restored bool
	// quiet: the other store's promise to this one is of that kind, as it said last.
	quiet bool
	// unheard: it has said nothing since it was asked last; pinged: what it was
	// asked for last was only a sign.
	unheard, pinged bool
}

// New returns the core of a store that remembers s.
func New(self kvpb.StoreID, s State) *Core {
	c := &Core{self: self, own: s.Own, peers: map[kvpb.StoreID]*peer{}}
	c.own.Epoch++
	if c.own.Met {
		c.quietUntil = c.own.Until
	}
	for id, p := range s.Promised {
		if rule.Broken(rule.PromisesPersist) {
			break
		}
		c.peers[id] = &peer{asked: c.own.Epoch, given: p, restored: !p.Until.IsEmpty()}
		c.quietUntil = c.quietUntil.Max(p.Until)
	}
	return c
}

// QuietUntil returns the moment before which no replica of the store may vote,
// campaign, or take a lease: what the store's earlier life did may still count.
// It never changes.
func (c *Core) QuietUntil() hlc.Timestamp {
	if rule.Broken(rule.QuietAfterRestart) {
		return hlc.Timestamp{}
	}
	return c.quietUntil
}

// Meet has the core ask another store for support, from now on.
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

// ask asks one peer for support up to what the store asks for at present.
//
// A peer that has said nothing since it was asked last is asked for a sign only, not
// for support: a store that can't hear must not go on to be supported, and so
// followed, by those who hear it.
func (c *Core) ask(now hlc.Timestamp, id kvpb.StoreID) {
	if c.stopped || now.Less(c.quietUntil) || c.own.Until.LessEq(now) {
		return
	}
	p := c.peers[id]
	m := Message{To: id, Promise: Promise{p.asked, c.own.Until}, Now: now}
	if p.pinged = p.unheard; p.pinged {
		m.Until = hlc.Timestamp{}
	}
	p.unheard = true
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

// Next returns from when on Tick has something to do, unless a message comes before.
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

// Tick is to be called soon after Next at the latest.
func (c *Core) Tick(now hlc.Timestamp) {
	for id, p := range c.peers {
		early := rule.Broken(rule.PromisesLast) && p.given.Until.Add(-Interval).LessEq(now)
		if !p.given.Until.IsEmpty() && (p.given.Until.LessEq(now) || early) {
			p.given = Promise{Epoch: p.given.Epoch + 1}
			if rule.Broken(rule.EpochEnds) {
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
	if now.Less(c.quietUntil) {
		c.nextBeat = now.Add(Interval).Min(c.quietUntil)
		for id, p := range c.peers {
			if p.restored {
				c.keeps(now, id)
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

// Step takes in a message of another store.
func (c *Core) Step(now hlc.Timestamp, m Message) {
	if m.To != c.self || m.From == c.self || m.From == 0 || now.Less(m.Now) {
		return
	}
	c.Meet(now, m.From)
	p := c.peers[m.From]
	p.unheard = false
	if m.Answer {
		c.heard(now, m)
	} else {
		c.asked(now, m)
	}
	if p.pinged && !p.unheard {
		c.ask(now, m.From) // it is heard again
	}
}

// asked answers a store that asks for support.
func (c *Core) asked(now hlc.Timestamp, m Message) {
	p := c.peers[m.From]
	until := m.Until.Min(m.Now.Add(Duration))
	switch {
	case m.Epoch < p.given.Epoch:
		// Withdrawn: it has to ask in a later one.
	case m.Epoch == p.given.Epoch && p.restored && !rule.Broken(rule.PromisesNotRenewed):
		c.keeps(now, m.From)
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
		// It has begun anew, or lets go: all that was served in earlier epochs is
		// below its clock, and so below this store's.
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

// keeps tells a store that the promise to it is of this store's earlier life: it is
// kept, not extended. It is an answer that promises nothing.
func (c *Core) keeps(now hlc.Timestamp, id kvpb.StoreID) {
	c.send(Message{To: id, Answer: true, Promise: Promise{Epoch: c.peers[id].given.Epoch}, Now: now})
}

// heard takes in what another store has promised.
func (c *Core) heard(now hlc.Timestamp, m Message) {
	p := c.peers[m.From]
	switch {
	case m.Epoch == p.asked && !m.Until.IsEmpty():
		if p.from.Epoch != m.Epoch {
			p.from = Promise{Epoch: m.Epoch}
		}
		p.from.Until = p.from.Until.Max(m.Until)
		p.quiet = false
	case m.Epoch == p.asked:
		p.quiet = true
	case m.Epoch > p.asked:
		p.asked, p.from = m.Epoch, Promise{}
		if p.asked > c.own.Epoch {
			c.own.Epoch = p.asked
			c.noteOwn(now)
		}
		c.ask(now, m.From)
	}
}

// Stop ends the store's part: it serves nothing any more, as of now, and lets
// its supporters go. Promises that it gave stay.
func (c *Core) Stop(now hlc.Timestamp) {
	if c.stopped {
		return
	}
	c.stopped = true
	c.own.Epoch++
	if c.quietUntil.LessEq(now) {
		c.own.Until = now
	}
	c.noteOwn(now)
	for id := range c.peers {
		c.send(Message{To: id, Promise: Promise{Epoch: c.own.Epoch}, Now: now})
	}
}

// Ready returns what is to be done, and that it was asked; ok is false where
// there is nothing.
func (c *Core) Ready() (r Ready, ok bool) {
	r, c.out = c.out, Ready{}
	slices.SortFunc(r.Messages, func(a, b Message) int { return int(a.To) - int(b.To) })
	slices.Sort(r.Withdrawn)
	slices.Sort(r.Regained)
	return r, r.Own != nil || r.Promised != nil || len(r.Messages)+len(r.Withdrawn)+len(r.Regained) > 0
}

// View returns what the store may rely on. It must not be called between Ready
// and the moment when Ready's records are written.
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
		if p.quiet {
			v.quiet = append(v.quiet, id)
		}
	}
	return v
}

// View is what a store relies on at a moment. It is immutable.
type View struct {
	own         hlc.Timestamp
	from, given map[kvpb.StoreID]Promise
	quiet       []kvpb.StoreID
}

// Own returns the moment up to which the store supports itself.
func (v *View) Own() hlc.Timestamp { return v.own }

// From returns the moment up to which another store supports this one in an
// epoch, zero if it does not.
func (v *View) From(id kvpb.StoreID, epoch uint64) hlc.Timestamp {
	if p := v.from[id]; p.Epoch == epoch || rule.Broken(rule.EpochsOfPledges) {
		return p.Until
	}
	return hlc.Timestamp{}
}

// Unbroken reports whether all stores that supported this one at a moment, by an earlier
// view, have done so without a break up to now.
func (v *View) Unbroken(before *View, at, now hlc.Timestamp) bool {
	for id, p := range before.from {
		if at.Less(p.Until) && !now.Less(v.From(id, p.Epoch)) {
			return false
		}
	}
	return true
}

// Silent reports whether another store that this one has met has no part in the
// protocol at present: it does not ask for support, or has said that it only keeps
// what its earlier life has promised.
func (v *View) Silent(id kvpb.StoreID) bool {
	_, met := v.from[id]
	return met && (v.Given(id) == 0 || slices.Contains(v.quiet, id))
}

// Given returns the epoch in which this store supports another one, zero if it
// does not.
func (v *View) Given(id kvpb.StoreID) uint64 {
	if p := v.given[id]; !p.Until.IsEmpty() {
		return p.Epoch
	}
	return 0
}
