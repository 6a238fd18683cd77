// Package timekeeper provides the physical time of a node's hybrid logical clock, so that a wrong system clock does no
// harm.
//
//	monotonic clock ─────────────────────→ physical time ─→ hlc.Clock
//	system clocks of all nodes ─→ vote ─→ Steer ─┴─ hlc.Calendar ─→ time of day
//
// Physical time advances with the machine's monotonic clock and never runs backwards. The system clock has only a vote
// in steering it (decide.go). A node that has started, or whose system clock has jumped, cannot know how much time has
// passed. Its time is unconfirmed, and it serves nothing, until it has heard from a majority.
//
// A Keeper performs no I/O. cmd/node carries its readings in gossip and stores its calendar. See
// docs/design/clocks.md.
package timekeeper

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

const (
	// surveyLifetime is how long after a survey has begun its measurements can justify a large change.
	surveyLifetime = 3 * time.Second
	// settleTime is how long a node that has not heard of a large step can go on serving, beyond the maximum offset. It
	// exceeds the longest support of raftstore/liveness.
	settleTime = 3 * time.Second
	// unknownTime is the physical time of a node that has neither a stored time nor a confirmed one. It is earlier than
	// any real time, but durations can be subtracted from it.
	unknownTime = int64(365 * 24 * time.Hour)
)

// Config holds a machine's clocks.
type Config struct {
	System hlc.PhysicalClock
	// Monotonic returns nanoseconds since any fixed moment. It may stand still while the machine is suspended.
	Monotonic func() int64
	MaxOffset time.Duration
}

// Keeper implements hlc.Source. It is safe for concurrent use, but only one goroutine at a time may call Advance and
// Steer.
type Keeper struct {
	config Config
	// slowdown is the time in which a clock that is ahead loses one unit of time.
	slowdown int64
	setting  atomic.Pointer[setting]
	alerts   chan struct{}

	mu       sync.Mutex
	samples  map[kvpb.NodeID]sample // guarded by mu
	heard    hlc.Calendar           // guarded by mu; the corrections that have arrived since the last decision
	surveyed int64                  // guarded by mu; the monotonic time at which the last survey began
}

// setting is the immutable state of the clock between two decisions.
type setting struct {
	since    int64 // a monotonic time
	physical int64 // the physical time at since
	excess   time.Duration
	calendar hlc.Calendar
	// systemBase is the system time minus the monotonic time. It changes only if the system clock jumps.
	systemBase int64
	known      bool // physical is not based on unknownTime
	confirmed  bool
	started    int64 // the first confirmed physical time, or 0
	// settled is the monotonic time until which other nodes may still serve at the time before the last large step.
	settled int64
}

// Reading is the state of a node's clocks as it tells another node. Times are in nanoseconds since the Unix epoch.
type Reading struct {
	System int64 `json:"system"`
	// Physical is 0 if the node does not know the time.
	Physical  int64        `json:"physical,omitempty"`
	Confirmed bool         `json:"confirmed,omitempty"`
	Calendar  hlc.Calendar `json:"calendar,omitempty"`
}

// sample is a peer's reading, which it took between two local monotonic times.
type sample struct {
	Reading
	asked, heard int64
}

// New returns a Keeper whose time is unknown and unconfirmed.
func New(c Config) *Keeper {
	k := &Keeper{config: c, alerts: make(chan struct{}, 1), samples: map[kvpb.NodeID]sample{}}
	// Nodes begin to slow down up to a gossip interval apart, and must stay well within the maximum offset meanwhile.
	k.slowdown = max(8, int64(4*time.Second/c.MaxOffset))
	now, system := k.readClocks()
	k.surveyed = now
	k.setting.Store(&setting{since: now, physical: unknownTime, systemBase: system - now, settled: now})
	return k
}

// readClocks returns simultaneous readings of both clocks. It takes the best of three, because a thread can be
// preempted between two readings.
func (k *Keeper) readClocks() (monotonic, system int64) {
	shortest := int64(-1)
	for range 3 {
		before, read, after := k.config.Monotonic(), k.config.System(), k.config.Monotonic()
		if shortest < 0 || after-before < shortest {
			shortest, monotonic, system = after-before, after, read
		}
	}
	return monotonic, system
}

func (k *Keeper) physicalAt(s *setting, monotonic int64) int64 {
	elapsed := monotonic - s.since
	return s.physical + elapsed - min(elapsed/k.slowdown, int64(s.excess))
}

// Now implements hlc.Source.
func (k *Keeper) Now() int64 { return k.physicalAt(k.setting.Load(), k.config.Monotonic()) }

// Calendar implements hlc.Source.
func (k *Keeper) Calendar() hlc.Calendar { return k.setting.Load().calendar }

// Confirmed implements hlc.Source. It reads the system clock, so that it is false from the moment at which a suspended
// machine resumes.
func (k *Keeper) Confirmed() bool {
	s := k.setting.Load()
	if !s.confirmed || !k.hasJumped(s, k.config.Monotonic(), k.config.System()) {
		return s.confirmed
	}
	now, system := k.readClocks()
	if k.hasJumped(s, now, system) {
		k.Alert()
		return false
	}
	return true
}

func (k *Keeper) hasJumped(s *setting, monotonic, system int64) bool {
	return time.Duration(system-monotonic-s.systemBase).Abs() > k.config.MaxOffset/10
}

// Alert implements hlc.Source.
func (k *Keeper) Alert() {
	select {
	case k.alerts <- struct{}{}:
	default:
	}
}

// Alerts returns a channel that receives a value when the node should call Steer and measure its peers without delay.
func (k *Keeper) Alerts() <-chan struct{} { return k.alerts }

// Started returns the first confirmed physical time, or else the current one.
func (k *Keeper) Started() time.Time {
	s := k.setting.Load()
	if s.started == 0 {
		return time.Unix(0, k.Now())
	}
	return time.Unix(0, s.started)
}

// SystemError returns how far the system clock is ahead of the cluster's time of day, or 0 if that is unconfirmed.
func (k *Keeper) SystemError() time.Duration {
	s := k.setting.Load()
	if !s.confirmed {
		return 0
	}
	return time.Duration(s.since+s.systemBase-s.physical) + s.calendar.Last().Lead + s.excess
}

// Advance raises the physical time of a starting node to at least a time from its store, and adds its stored calendar.
func (k *Keeper) Advance(stored int64, calendar hlc.Calendar) {
	s, now := *k.setting.Load(), k.config.Monotonic()
	s.calendar = s.calendar.Merge(calendar)
	stored = max(stored, s.calendar.Last().To)
	s.since, s.physical, s.known = now, max(k.physicalAt(&s, now), stored), s.known || stored != 0
	k.setting.Store(&s)
}

// Read returns the node's reading for a peer.
func (k *Keeper) Read() Reading {
	s := k.setting.Load()
	now, system := k.readClocks()
	r := Reading{System: system, Confirmed: s.confirmed && !k.hasJumped(s, now, system), Calendar: s.calendar}
	if s.known {
		r.Physical = k.physicalAt(s, now)
	}
	return r
}

// Measure must be called just before a peer is asked for its reading. The result records the answer.
func (k *Keeper) Measure() func(peer kvpb.NodeID, r Reading) {
	asked := k.config.Monotonic()
	return func(peer kvpb.NodeID, r Reading) {
		heard := k.config.Monotonic()
		k.mu.Lock()
		defer k.mu.Unlock()
		if asked >= max(k.surveyed, k.samples[peer].asked) {
			k.samples[peer], k.heard = sample{r, asked, heard}, k.heard.Merge(r.Calendar)
		}
	}
}

// Electorate describes the nodes that can vote on the time.
type Electorate struct {
	// Peers lists the other nodes that are alive. Complete is set if the cluster has no further members.
	Peers    []kvpb.NodeID
	Complete bool
	// HasQuorum reports whether this node and some of its peers could serve without the others.
	HasQuorum func(peers []kvpb.NodeID) bool
}

// Steer sets the clock according to the measurements. It must be called about once a second, and after measurements
// and alerts. It passes a changed calendar to save before that takes effect. If the result is true, the caller must
// survey its peers: it measures all of them without delay.
func (k *Keeper) Steer(voters Electorate, save func(hlc.Calendar)) (survey bool) {
	k.mu.Lock()
	next, survey := k.steerLocked(voters)
	k.mu.Unlock()
	if !slices.Equal(next.calendar, k.Calendar()) {
		save(next.calendar)
	}
	// The clock has run on since the decision, and must not be set back.
	now := k.config.Monotonic()
	next.since, next.physical = now, max(k.physicalAt(&next, now), k.physicalAt(k.setting.Load(), now))
	k.setting.Store(&next)
	return survey
}

func (k *Keeper) steerLocked(voters Electorate) (s setting, survey bool) {
	s = *k.setting.Load()
	now, system := k.readClocks()
	if k.hasJumped(&s, now, system) {
		s.confirmed = false
		k.beginSurveyLocked(now)
	}
	s.since, s.physical, s.systemBase, s.excess = now, k.physicalAt(&s, now), system-now, 0
	e, valid := k.electionLocked(&s, voters)
	if !valid {
		return s, !s.confirmed
	}
	d := e.decide()
	isLarge := len(d.corrections) > 0 || d.physical-s.physical > int64(k.config.MaxOffset)
	if isLarge && len(e.peers) > 0 && now-k.surveyed > int64(surveyLifetime) {
		// Old measurements could make a majority of clocks that were never wrong at the same time.
		k.beginSurveyLocked(now)
		return s, true
	}

	isBehind := func(peer observation) bool { return d.physical-peer.physical > int64(k.config.MaxOffset) }
	servesBehind := slices.ContainsFunc(e.peers, func(p observation) bool { return p.confirmed && isBehind(p) })
	servesHere := slices.ContainsFunc(e.peers, func(p observation) bool { return p.confirmed && !isBehind(p) })
	allHere := voters.Complete && len(e.peers) == len(voters.Peers) && !slices.ContainsFunc(e.peers, isBehind)
	switch {
	case allHere, servesHere:
		s.settled = now
	case isLarge && (servesBehind || !e.starting):
		// The step ends the leases of other nodes early, although they may not know.
		s.settled = now + int64(settleTime+k.config.MaxOffset)
	}
	s.physical, s.excess, s.calendar, k.heard = d.physical, d.excess, e.calendar.Merge(d.corrections), nil
	s.known, s.confirmed = true, now >= s.settled
	if s.confirmed && s.started == 0 {
		s.started = s.physical
	}
	return s, !s.confirmed
}

func (k *Keeper) beginSurveyLocked(now int64) {
	k.surveyed = now
	clear(k.samples)
}

// electionLocked projects the measurements to the time s.since. It returns false if they are too few for a decision.
func (k *Keeper) electionLocked(s *setting, voters Electorate) (election, bool) {
	system := s.since + s.systemBase
	e := election{
		self: observation{earliest: system, latest: system, confirmed: s.confirmed}, starting: s.started == 0,
		majority: (len(voters.Peers)+1)/2 + 1, calendar: s.calendar.Merge(k.heard), maxOffset: k.config.MaxOffset,
	}
	if s.known {
		e.self.physical = s.physical
	}
	var answered []kvpb.NodeID
	for _, peer := range voters.Peers {
		m, found := k.samples[peer]
		if !found {
			continue
		}
		age := s.since - m.heard
		o := observation{earliest: m.System + age, latest: m.System + s.since - m.asked, confirmed: m.Confirmed}
		if m.Physical != 0 {
			o.physical, o.uncertainty = m.Physical+age-age/k.slowdown, m.heard-m.asked+age/k.slowdown
		}
		e.peers, answered = append(e.peers, o), append(answered, peer)
	}
	return e, len(answered)+1 >= e.majority && voters.HasQuorum(answered)
}
