package timekeeper

import (
	"cmp"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
)

// Physical time follows no jump beyond latestStep, because it could never return, and LSNs end in 2061. A new cluster
// with such a clock begins at plausibleStart.
var (
	plausibleStart = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	latestStep     = time.Date(2050, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano()
)

// observation is the state of one node's clocks at the moment of a decision. Times are in nanoseconds.
type observation struct {
	// The system clock is between earliest and latest. They differ by the round trip of the measurement.
	earliest, latest int64
	// physical is a lower bound of the node's physical time, or 0 if it has none. It can be too low by uncertainty.
	physical, uncertainty int64
	confirmed             bool
}

// election is the input of a decision.
type election struct {
	self      observation
	peers     []observation
	majority  int  // the number of nodes that can change the time of day; at most len(peers)+1
	starting  bool // the node's time has never been confirmed
	calendar  hlc.Calendar
	maxOffset time.Duration
}

// decision says how a node sets its clock.
type decision struct {
	physical int64 // at least the current physical time
	// excess is how far physical is ahead of where it should be. The clock runs slowly until it has lost that much.
	excess      time.Duration
	corrections hlc.Calendar // at most one
}

// tolerance is the difference between two clocks that needs no action. It leaves a margin below the maximum offset.
func (e *election) tolerance() int64 { return int64(e.maxOffset) * 9 / 10 }

// decide moves physical time to the time of day of the majority, as far as it can without running backwards or falling
// behind another node. The calendar makes up for the rest.
func (e *election) decide() decision {
	// Smaller changes than this are not recorded.
	leap := 2 * int64(e.maxOffset)
	last := e.calendar.Last()
	own := max(e.self.physical, last.To)
	running, newest := e.physicalTimes()
	running = max(running, last.To)

	lead := int64(last.Lead)
	current := own
	if max(running-own, own-running) > e.tolerance() {
		current = running
	}
	timeOfDay := e.vote(current - lead)
	target := timeOfDay + lead
	switch {
	case max(target-running, running-target) <= leap:
	case timeOfDay > latestStep:
		target = cmp.Or(running, plausibleStart)
	default:
		target = max(timeOfDay, running) // Use up the lead before skipping ahead.
	}
	d := decision{physical: max(own, target)}
	if newest-d.physical > e.tolerance() {
		d.physical = newest
	}

	ahead := d.physical - timeOfDay
	switch {
	case max(ahead-lead, lead-ahead) <= leap:
	case max(ahead, -ahead) <= leap:
		lead = 0
	default:
		lead = int64(time.Duration(ahead).Truncate(time.Microsecond))
	}
	d.excess = time.Duration(max(ahead-lead, 0))
	isGap := running != 0 && d.physical-running > leap
	if isGap || lead != int64(last.Lead) {
		d.physical = max(d.physical, last.To+1)
		from := min(cmp.Or(running, d.physical), d.physical)
		d.corrections = hlc.Calendar{{From: from, To: d.physical, Lead: time.Duration(lead)}}
	}
	return d
}

// physicalTimes returns the time up to which the cluster is known to have run, and the latest time of any node.
func (e *election) physicalTimes() (running, newest int64) {
	var confirmed []int64
	for _, node := range e.nodes() {
		newest = max(newest, node.physical)
		if node.confirmed {
			confirmed = append(confirmed, min(max(e.self.physical, node.physical), node.physical+node.uncertainty))
		}
	}
	if len(confirmed) == 0 {
		return newest, newest
	}
	slices.Sort(confirmed)
	return confirmed[len(confirmed)/2], newest // The median disregards a monotonic clock that has jumped or stopped.
}

func (e *election) nodes() []observation { return append([]observation{e.self}, e.peers...) }

// vote returns the time of day. That is the node's own system clock if all agree. Otherwise it differs from current
// only as far as a majority of the system clocks certainly does.
func (e *election) vote(current int64) int64 {
	if !slices.ContainsFunc(e.peers, e.disagrees) || faultinject.Broken(faultinject.ClockJumpsAreConfirmed) {
		return e.self.earliest
	}
	var earliest, latest []int64
	for _, node := range e.nodes() {
		earliest, latest = append(earliest, node.earliest), append(latest, node.latest)
	}
	slices.Sort(earliest)
	slices.Sort(latest)
	return min(max(current, earliest[len(earliest)-e.majority]), latest[e.majority-1])
}

// disagrees reports whether a peer's system clock contradicts this node's. If the measurement is too slow to tell, a
// running node keeps its time, whereas a starting one has nothing better than its system clock.
func (e *election) disagrees(peer observation) bool {
	least, most := e.self.earliest-e.tolerance(), e.self.latest+e.tolerance()
	if e.starting {
		return peer.latest < least || most < peer.earliest
	}
	return peer.earliest < least || most < peer.latest
}
