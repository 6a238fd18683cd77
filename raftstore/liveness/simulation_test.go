package liveness

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// This file simulates stores that share one range. Raft is reduced to what leases depend on: terms, votes, appends and
// their responses. Despite crashes, clock jumps and lost messages, every timestamp served in a term must be below the
// start of all leases of later terms.

const simulatedOffset = 500 * time.Millisecond

type simulation struct {
	random *rand.Rand
	// violated describes the first invariant violation.
	violated string
	now      time.Duration
	stores   []*simulatedStore
	wire     []wireMessage
	cut      map[[2]kvpb.StoreID]bool // one way
	// served and begun hold the highest timestamp served and the start of the lease in each term.
	served, begun map[uint64]hlc.Timestamp
	leases        int
	// On average, one step in this many heals all links, restarts a store, or injects a fault.
	heals, revives, fails int
	planned               []plannedEvent
}

func (s *simulation) violate(format string, arguments ...any) {
	if s.violated == "" {
		s.violated = fmt.Sprintf(format, arguments...)
	}
}

// plannedEvent is a later step of a fault.
type plannedEvent struct {
	at time.Duration
	do func()
}

func (s *simulation) later(most time.Duration, do func()) time.Duration {
	at := s.now + time.Duration(s.random.Int64N(int64(most)))
	s.planned = append(s.planned, plannedEvent{at, do})
	return at
}

type wireMessage struct {
	at       time.Duration
	from, to kvpb.StoreID
	clock    hlc.Timestamp
	support  *Message
	kind     wireKind
	term     uint64
	log      logEnd
	epoch    uint64 // of a fortification
	transfer bool
}

// logEnd is the last entry of a log.
type logEnd struct{ term, index uint64 }

func (e logEnd) isBehind(o logEnd) bool {
	return e.term < o.term || (e.term == o.term && e.index < o.index)
}

type wireKind int

const (
	wireSupport wireKind = iota
	wireVote
	wireVoted
	wireAppend
	wireAppended
	wireCampaign
)

type simulatedStore struct {
	s     *simulation
	id    kvpb.StoreID
	skew  time.Duration
	up    bool
	clock *hlc.Clock
	core  *Core
	view  *View
	// These fields survive a crash.
	disk            State
	term, votedTerm uint64
	votedFor        kvpb.StoreID
	log, synced     logEnd // synced is the part of a leader's log that survives a crash
	// These fields are lost in a crash.
	leads           bool
	fortification   Fortification
	leader          kvpb.StoreID
	votes           map[kvpb.StoreID]bool
	appended        map[kvpb.StoreID]bool
	leadership      Leadership
	holds           bool // has started a lease in its term
	nextAppend      time.Duration
	nextHorizon     time.Duration
	electionTimeout time.Duration
}

func (s *simulation) descriptor() *kvpb.RangeDescriptor {
	d := &kvpb.RangeDescriptor{}
	for _, n := range s.stores {
		d.Replicas = append(d.Replicas, kvpb.ReplicaDescriptor{
			Store: n.id, Replica: kvpb.ReplicaID(n.id), Type: kvpb.Voter,
		})
	}
	return d
}

func (s *simulation) quorum() int { return len(s.stores)/2 + 1 }

func (n *simulatedStore) open() {
	n.up = true
	n.clock = hlc.NewClock(func() int64 { return int64(time.Hour + n.s.now + n.skew) }, simulatedOffset)
	n.clock.Update(n.disk.Horizon.Now)
	n.core = New(n.id, copyState(n.disk), simulatedOffset)
	n.extendHorizon()
	n.view = n.core.View()
	n.leads, n.fortification, n.leader, n.leadership, n.holds = false, Fortification{}, 0, Leadership{}, false
	n.log = n.synced
	for _, o := range n.s.stores {
		n.core.Meet(n.clock.Now(), o.id)
	}
	n.wait()
}

func copyState(s State) State {
	c := State{Own: s.Own, Horizon: s.Horizon, Promised: map[kvpb.StoreID]Promise{}}
	for id, p := range s.Promised {
		c.Promised[id] = p
	}
	return c
}

func (n *simulatedStore) wait() {
	n.electionTimeout = n.s.now + time.Duration(n.s.random.Int64N(int64(time.Second)))
}

// flush handles the core's Ready. The store may crash before or after it persists the records.
func (n *simulatedStore) flush() {
	r := n.core.Ready()
	if r.Own == nil && len(r.Promised)+len(r.Messages) == 0 {
		return
	}
	if n.s.random.IntN(5000) == 0 {
		n.up = false
		return
	}
	if r.Own != nil {
		n.disk.Own = *r.Own
	}
	if r.Horizon != nil {
		n.disk.Horizon = *r.Horizon
	}
	for id, p := range r.Promised {
		n.disk.Promised[id] = p
	}
	if n.s.random.IntN(5000) == 0 {
		n.up = false
		return
	}
	n.view = n.core.View()
	for i := range r.Messages {
		n.s.post(n, wireMessage{to: r.Messages[i].To, support: &r.Messages[i]})
	}
}

func (s *simulation) post(from *simulatedStore, m wireMessage) {
	m.from, m.clock = from.id, from.clock.Now()
	copies := 1
	switch s.random.IntN(23) {
	case 0:
		copies = 0
	case 1:
		copies = 2
	}
	for range copies {
		m.at = s.now + time.Duration(s.random.Int64N(int64(20*time.Millisecond)))
		if s.random.IntN(50) == 0 {
			m.at += time.Duration(s.random.Int64N(int64(8 * time.Second)))
		}
		s.wire = append(s.wire, m)
	}
}

func (n *simulatedStore) broadcast(m wireMessage) {
	for _, o := range n.s.stores {
		if o != n {
			m.to = o.id
			n.s.post(n, m)
		}
	}
}

func (n *simulatedStore) follow(term uint64, leader kvpb.StoreID) {
	if term > n.term {
		n.term = term
		n.leads, n.holds = false, false
	}
	n.leader = leader
}

func (n *simulatedStore) campaign(transfer bool) {
	n.term++
	n.votedTerm, n.votedFor = n.term, n.id
	n.leads, n.holds, n.leader = false, false, 0
	n.votes = map[kvpb.StoreID]bool{n.id: true}
	n.broadcast(wireMessage{kind: wireVote, term: n.term, log: n.log, transfer: transfer})
	n.elect()
	n.wait()
}

func (n *simulatedStore) elect() {
	if n.leads || n.votedTerm != n.term || n.votedFor != n.id || len(n.votes) < n.s.quorum() {
		return
	}
	n.leads, n.leader, n.fortification = true, n.id, Fortification{}
	n.leadership.Begin(n.term)
	n.appended = map[kvpb.StoreID]bool{n.id: true}
	n.append()
}

// append replicates an entry. A leader whose followers are caught up may then quiesce, so that its lease depends on
// store support alone.
func (n *simulatedStore) append() {
	n.nextAppend = n.s.now + 300*time.Millisecond
	if len(n.appended) == len(n.s.stores) && n.s.random.IntN(4) == 0 {
		n.nextAppend += time.Duration(n.s.random.Int64N(int64(15 * time.Second)))
	}
	// Its own disk may be slower than the others'.
	if n.s.random.IntN(2) == 0 {
		n.synced = n.log
	}
	n.log = logEnd{n.term, n.log.index + 1}
	n.broadcast(wireMessage{kind: wireAppend, term: n.term, log: n.log})
}

func (n *simulatedStore) refuses(candidate kvpb.StoreID, transfer bool) bool {
	now := n.clock.Now()
	return now.Less(n.core.RestartWaitEnd()) ||
		(!transfer &&
			((n.fortification.Holds(n.view) && n.fortification.Store != candidate) || now.Less(n.leadership.Relied())))
}

func (n *simulatedStore) receive(m wireMessage) {
	if n.clock.Update(m.clock) != nil {
		return
	}
	if m.kind == wireSupport {
		n.core.Step(n.clock.Now(), *m.support)
		return
	}
	switch m.kind {
	case wireVote:
		if n.leads {
			n.nextAppend = n.s.now // Unquiesce, because the candidate does not know of this leader.
		}
		if m.term < n.term || n.refuses(m.from, m.transfer) {
			return
		}
		if m.term > n.term {
			n.follow(m.term, 0)
		}
		if !m.log.isBehind(n.log) && (n.votedTerm < m.term || (n.votedTerm == m.term && n.votedFor == m.from)) {
			n.votedTerm, n.votedFor = m.term, m.from
			n.s.post(n, wireMessage{kind: wireVoted, to: m.from, term: m.term})
		}
	case wireVoted:
		if m.term == n.term && n.votedFor == n.id {
			n.votes[m.from] = true
			n.elect()
		}
	case wireAppend:
		if m.term < n.term {
			n.s.post(n, wireMessage{kind: wireAppended, to: m.from, term: n.term})
			return
		}
		n.follow(m.term, m.from)
		if n.log.isBehind(m.log) {
			n.log = m.log
		}
		n.synced = n.log
		n.wait()
		epoch := n.view.Given(m.from)
		n.fortification = Fortification{Store: m.from, Replica: kvpb.ReplicaID(m.from), Epoch: epoch}
		n.s.post(n, wireMessage{kind: wireAppended, to: m.from, term: m.term, epoch: epoch})
	case wireAppended:
		if m.term > n.term {
			n.follow(m.term, 0)
		} else if m.term == n.term && n.leads {
			n.leadership.Fortified(kvpb.ReplicaID(m.from), m.epoch)
			n.appended[m.from] = true
		}
	case wireCampaign:
		if m.term == n.term && n.clock.Now().Compare(n.core.RestartWaitEnd()) > 0 {
			n.campaign(true)
		}
	}
}

// serve acquires the lease if possible, and serves a request if the store holds it.
func (n *simulatedStore) serve() {
	now := n.clock.Now()
	if n.leads && !n.leadership.Ended() && len(n.appended) >= n.s.quorum() {
		n.leadership.Rely(n.view, kvpb.ReplicaID(n.id), n.s.descriptor())
		if !n.holds && now.Less(n.leadership.Relied()) {
			n.holds = true
			n.s.leases++
			n.s.begun[n.term] = now
			for term, served := range n.s.served {
				if term < n.term && now.LessEq(served) {
					n.s.violate("at %s: store %d's lease of term %d begins at %s; in term %d %s was served", n.s.now,
						n.id, n.term, now, term, served)
				}
			}
		}
	}
	if n.holds && now.Less(n.leadership.Relied()) {
		n.s.served[n.leadership.Term] = n.s.served[n.leadership.Term].Max(now)
		for term, begun := range n.s.begun {
			if term > n.leadership.Term && begun.LessEq(now) {
				n.s.violate("at %s: store %d serves at %s in term %d; the lease of term %d began at %s", n.s.now, n.id,
					now, n.leadership.Term, term, begun)
			}
		}
	}
}

// extendHorizon persists a new horizon. Sometimes the disk then stalls.
func (n *simulatedStore) extendHorizon() {
	n.disk.Horizon = n.core.NextHorizon(n.clock.Now())
	n.core.Extend(n.disk.Horizon)
	n.nextHorizon = n.s.now + HorizonInterval
	if n.s.random.IntN(10) == 0 {
		n.nextHorizon += time.Duration(n.s.random.Int64N(int64(8 * time.Second)))
	}
}

func (n *simulatedStore) turn() {
	if n.s.now >= n.nextHorizon {
		n.extendHorizon()
	}
	if now := n.clock.Now(); n.core.Next().LessEq(now) {
		n.core.Tick(now)
	}
	n.flush()
	if !n.up {
		return
	}
	if n.leads && n.s.now >= n.nextAppend {
		n.append()
	}
	quiet := n.clock.Now().Less(n.core.RestartWaitEnd())
	free := !n.fortification.Holds(n.view) && !n.clock.Now().Less(n.leadership.Relied())
	if !n.leads && !quiet && free && n.s.now > n.electionTimeout {
		n.campaign(false)
	}
	n.serve()
}

func (s *simulation) fault() {
	n := s.stores[s.random.IntN(len(s.stores))]
	switch s.random.IntN(23) {
	case 0, 1:
		n.up = false
	case 2: // a power cut
		for _, o := range s.stores {
			if s.random.IntN(4) > 0 {
				o.up = false
			}
		}
	case 3:
		if n.up { // a clean shutdown
			n.core.Stop(n.clock.Now())
			n.holds, n.leads = false, false
			n.flush()
			n.up = false
		}
	case 4, 5:
		n.skew = time.Duration(s.random.Int64N(int64(simulatedOffset))) - simulatedOffset/2
	case 6:
		if s.random.IntN(30) == 0 { // beyond the maximum offset in either direction
			n.skew = time.Duration(s.random.Int64N(int64(20*time.Second))) - 10*time.Second
		}
	case 7, 8:
		o := s.stores[s.random.IntN(len(s.stores))]
		s.cut[[2]kvpb.StoreID{n.id, o.id}] = true
	case 9: // Partition one store in one or both directions.
		kind := s.random.IntN(3)
		for _, o := range s.stores {
			if kind != 0 {
				s.cut[[2]kvpb.StoreID{n.id, o.id}] = true
			}
			if kind != 1 {
				s.cut[[2]kvpb.StoreID{o.id, n.id}] = true
			}
		}
	case 10, 11, 12, 13:
		s.forsake()
	case 14, 15, 16:
		s.isolate()
	default:
		s.transfer(s.stores[s.random.IntN(len(s.stores))])
	}
}

// forsake leaves a leader with a bare quorum until other stores campaign. It then restarts the leader or its last
// supporters with a different clock while their links fail. If they forgot a promise, another store could be elected
// too early.
func (s *simulation) forsake() {
	leader := s.leader()
	if leader == nil {
		return
	}
	others := slices.DeleteFunc(slices.Clone(s.stores), func(n *simulatedStore) bool { return n == leader })
	s.random.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	faithful := others[:s.quorum()-1]
	clear(s.cut)
	for _, o := range others[s.quorum()-1:] {
		s.separate(leader, o)
	}
	s.planned = append(s.planned,
		plannedEvent{s.now + MinDuration + time.Duration(s.random.Int64N(int64(2*time.Second))), func() {
			if s.random.IntN(2) == 0 {
				s.restart(leader)
			}
			for _, o := range faithful {
				if s.random.IntN(3) > 0 {
					s.restart(o)
				}
				if s.random.IntN(3) > 0 {
					s.separate(leader, o)
				}
			}
			s.later(4*time.Second, func() { clear(s.cut) })
		}})
}

// isolate transfers the leadership back and forth, and then partitions the leader until another one has been elected.
// One of its links heals before the rest.
func (s *simulation) isolate() {
	end := s.now
	for range s.random.IntN(4) {
		end += time.Duration(s.random.Int64N(int64(200 * time.Millisecond)))
		s.planned = append(s.planned, plannedEvent{end, func() { s.transfer(s.stores[s.random.IntN(2)]) }})
	}
	end += time.Duration(s.random.Int64N(int64(200 * time.Millisecond)))
	s.planned = append(s.planned, plannedEvent{end, func() {
		leader := s.leader()
		if leader == nil {
			return
		}
		for _, o := range s.stores {
			s.separate(leader, o)
		}
		s.later(4*MinDuration, func() {
			o := s.stores[s.random.IntN(len(s.stores))]
			delete(s.cut, [2]kvpb.StoreID{leader.id, o.id})
			delete(s.cut, [2]kvpb.StoreID{o.id, leader.id})
			s.later(4*time.Second, func() { clear(s.cut) })
		})
	}})
}

// leader returns a store that considers itself the leader, or nil.
func (s *simulation) leader() *simulatedStore {
	at := slices.IndexFunc(s.stores, func(n *simulatedStore) bool { return n.up && n.leads })
	if at < 0 {
		return nil
	}
	return s.stores[at]
}

func (s *simulation) separate(a, b *simulatedStore) {
	s.cut[[2]kvpb.StoreID{a.id, b.id}], s.cut[[2]kvpb.StoreID{b.id, a.id}] = true, true
}

// restart crashes a store and restarts it immediately with a new clock skew.
func (s *simulation) restart(n *simulatedStore) {
	n.up = false
	s.later(50*time.Millisecond, func() {
		if n.up {
			return
		}
		n.skew = time.Duration(s.random.Int64N(int64(simulatedOffset))) - simulatedOffset/2
		n.open()
	})
}

// transfer makes the leader transfer its leadership.
func (s *simulation) transfer(to *simulatedStore) {
	for _, n := range s.stores {
		if n == to || !n.up || !n.leads {
			continue
		}
		n.leadership.End()
		n.holds = false
		s.post(n, wireMessage{kind: wireCampaign, to: to.id, term: n.term})
		term := n.term
		s.later(2*time.Second, func() { // The leader steps down if the transfer fails.
			if n.up && n.term == term && n.leads {
				n.follow(term+1, 0)
			}
		})
	}
}

func (s *simulation) step() {
	s.now += 10 * time.Millisecond
	planned := s.planned
	s.planned = nil
	for _, e := range planned {
		if e.at > s.now {
			s.planned = append(s.planned, e)
		} else {
			e.do()
		}
	}
	if s.random.IntN(s.fails) == 0 {
		s.fault()
	}
	if s.random.IntN(s.heals) == 0 {
		clear(s.cut)
	}
	for _, n := range s.stores {
		if !n.up && s.random.IntN(s.revives) == 0 {
			n.open()
		}
	}
	wire := s.wire
	s.wire = nil
	for _, m := range wire {
		if m.at > s.now {
			s.wire = append(s.wire, m)
			continue
		}
		if n := s.stores[m.to-1]; n.up && !s.cut[[2]kvpb.StoreID{m.from, m.to}] {
			n.receive(m)
			n.flush()
			n.view = n.core.View()
		}
	}
	for _, n := range s.stores {
		if n.up {
			n.turn()
		}
	}
}

// settle ends all faults and checks that some store soon holds the lease.
func (s *simulation) settle() {
	s.fails, s.heals, s.revives = 1<<40, 1, 1
	for _, n := range s.stores {
		n.skew = 0
	}
	for end := s.now + settleTime; s.now < end; s.step() {
		for _, n := range s.stores {
			if n.up && n.holds && n.clock.Now().Less(n.leadership.Relied()) {
				return
			}
		}
	}
	s.violate("no store has the lease %s after the faults ended", settleTime)
}

// settleTime is how long a healthy group may be without a lease. It lets the clocks catch up with one that had jumped
// beyond the maximum offset.
const settleTime = time.Minute

// simulate runs one simulation and returns its final state, including any violation.
func simulate(seed uint64) *simulation {
	s := &simulation{random: rand.New(rand.NewPCG(seed, 1)), cut: map[[2]kvpb.StoreID]bool{},
		served: map[uint64]hlc.Timestamp{}, begun: map[uint64]hlc.Timestamp{},
		heals: []int{150, 1000}[seed%2], revives: []int{100, 3}[seed/2%2], fails: []int{80, 160}[seed/4%2]}
	for i := range []int{3, 3, 5}[seed%3] {
		s.stores = append(s.stores, &simulatedStore{
			s: s, id: kvpb.StoreID(i + 1), disk: State{Promised: map[kvpb.StoreID]Promise{}},
		})
	}
	for _, n := range s.stores {
		n.open()
	}
	for range 10_000 {
		if s.step(); s.violated != "" {
			return s
		}
	}
	s.settle()
	return s
}

func TestLeasesNeverOverlap(t *testing.T) {
	seeds := uint64(100)
	if !tier.IsLong() {
		seeds = 10
	}
	leases := 0
	for _, seed := range tier.Seeds(t, seeds) {
		s := simulate(seed)
		if s.violated != "" {
			t.Errorf("seed %d: %s", seed, s.violated)
		}
		leases += s.leases
	}
	if leases < 10*int(seeds) {
		t.Errorf("%d leases", leases)
	}
	t.Logf("%d leases", leases)
}
