package liveness

import (
	"time"

	"github.com/cairndb/cairn/kv/hlc"
)

const (
	// Interval is the time between two requests for support.
	Interval = 200 * time.Millisecond
	// MinDuration is how far ahead a store requests support from a peer that answers promptly.
	MinDuration = minStasis + 2*Interval
	// HorizonInterval is the time between two extensions of the horizon.
	HorizonInterval = time.Second

	// minStasis is the least allowance for the maximum clock offset, which is the last part of the support, when a
	// lease cannot be used. Better clocks do not make a pause of the process any shorter.
	minStasis = 500 * time.Millisecond
	// grace is how long a store waits before it withdraws support that it has found expired. Its own process may have
	// been paused, and the next request may be waiting to be read.
	grace = 300 * time.Millisecond
	// maxDelay limits the estimate of a peer's delay, and thus the time that a failover can take.
	maxDelay = 1050 * time.Millisecond
	// outageDelay is what an outage adds to the estimate, if the longest duration would have bridged it. A single
	// outage says nothing about round trips, but a series of them means that the estimate is too low.
	outageDelay = 50 * time.Millisecond
	// Each answer reduces the estimate by one part in delayDecay, which halves it in 18 s.
	delayDecay = 128
)

// Reachability says whether a peer answers this store's requests. It is only a hint, on which no lease depends.
type Reachability int

// A peer is Late when its answers are overdue, and Down from about the time at which it loses its leases. One that has
// never answered counts as Reachable.
const (
	Reachable Reachability = iota
	Late
	Down
)

// link derives the timeouts for one peer from its answers.
type link struct {
	stasis time.Duration // the maximum clock offset, but at least minStasis
	// delay is a decaying maximum of the time from when a request was due until its answer arrived. It includes the
	// round trip and the waits for a processor on both sides.
	delay time.Duration
	// measured is the time of the last request that the peer has answered.
	measured hlc.Timestamp
	// missed counts the heartbeats since the last answer. Unlike a clock, it stands still while this store is paused.
	missed int
	// refused is set if a message could not be sent since the last answer, as when the peer's process has died.
	refused bool
	// withdrawn is set if this store has withdrawn its support for the peer since the last answer.
	withdrawn bool
}

// duration returns how far ahead to request support, so that leases stay usable even if the delay doubles.
func (l *link) duration() time.Duration { return l.stasis + Interval + max(Interval, 2*l.delay) }

func maxDuration(stasis time.Duration) time.Duration { return stasis + Interval + 2*maxDelay }

// answered records an answer to the request that was made at asked.
func (l *link) answered(now, asked hlc.Timestamp) {
	l.missed, l.refused = 0, false
	if asked.LessEq(l.measured) {
		return
	}
	gap := time.Duration(now.WallTime - l.measured.WallTime)
	switch {
	case l.measured.IsEmpty():
		l.measured = now // The first requests have waited for a connection.
	case gap > maxDuration(l.stasis)+grace:
		l.measured = now // Ignore the backlog of the outage.
	case gap > l.duration()+grace, l.withdrawn:
		l.delay, l.measured = l.delay+outageDelay, now
	default:
		l.delay, l.measured = max(l.delay-l.delay/delayDecay, gap-Interval), asked
	}
	l.delay, l.withdrawn = min(l.delay, maxDelay), false
}

func (l *link) reachability() Reachability {
	overdue := time.Duration(l.missed-1) * Interval
	switch {
	case l.measured.IsEmpty():
		return Reachable
	case overdue >= l.duration(), l.refused && overdue+grace >= l.duration():
		return Down
	case overdue >= l.duration()-l.stasis, l.refused:
		return Late
	}
	return Reachable
}
