package roster

import "slices"

// Lineage tells the copies of a store apart. It is a counter, whose values each belong to one run of the node. Two
// copies that have both been started assign the same value to different runs. A Lineage is immutable.
type Lineage struct {
	Tick int64 `json:"tick"`
	Runs []Run `json:"runs,omitempty"` // the latest ones, oldest first
}

// Run is the time from one start of a node to the next.
type Run struct {
	Token uint32 `json:"token"` // random
	First int64  `json:"first"` // the first tick
}

// These bound the runs that a lineage keeps. Older ticks cannot be compared, and count as shared.
const (
	minRuns = 16
	maxRuns = 1024
)

// withRun begins a run. It keeps the runs since the tick settled, because a member may have seen another copy since.
func (l Lineage) withRun(token uint32, settled int64) Lineage {
	kept := l.Runs
	for len(kept) >= maxRuns || (len(kept) >= minRuns && kept[1].First <= settled) {
		kept = kept[1:]
	}
	return Lineage{Tick: l.Tick + 1, Runs: append(slices.Clone(kept), Run{token, l.Tick + 1})}
}

func (l Lineage) runAt(tick int64) (run Run, known bool) {
	for _, r := range slices.Backward(l.Runs) {
		if r.First <= tick {
			return r, true
		}
	}
	return Run{}, false
}

// Current returns the last run.
func (l Lineage) Current() Run {
	run, _ := l.runAt(l.Tick)
	return run
}

// forks reports whether neither lineage is a continuation of the other.
func (l Lineage) forks(other Lineage) bool {
	shared := min(l.Tick, other.Tick)
	a, knowsA := l.runAt(shared)
	b, knowsB := other.runAt(shared)
	return knowsA && knowsB && a != b
}

// isSupersededBy reports whether a process with this lineage must not act for a store that has been seen with the other
// one. A lower tick of the same run proves nothing, because messages can overtake each other.
func (l Lineage) isSupersededBy(seen Lineage) bool {
	return l.forks(seen) || l.Tick < seen.Current().First
}
