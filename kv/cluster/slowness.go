package cluster

import (
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Delays says how long a node has to wait for its own hardware. It is zero if nothing has been measured.
type Delays struct {
	Sync      time.Duration `json:"sync,omitempty"`      // for a sync of the Raft log
	Processor time.Duration `json:"processor,omitempty"` // for a processor, when a goroutine has become runnable
	// Hang is the longest recent wait for the disk. It is not set in a single sample.
	Hang time.Duration `json:"hang,omitempty"`
}

// MinHang is the wait for the disk of which a single one makes a node slow, because such hangs tend to recur.
const MinHang = time.Second

// SevereDelay is the delay at which a node's requests can queue up for seconds.
const SevereDelay = 50 * time.Millisecond

const (
	// slowWindow is the number of samples of which a node reports the median, so that a brief disturbance is ignored.
	slowWindow = 11
	// A delay is slow if it is at least slowFactor times that of most peers, and long enough for clients to notice.
	slowFactor       = 4
	minSlowSync      = 2 * time.Millisecond
	minSlowProcessor = 8 * time.Millisecond
	// severeSamples in a row count without waiting for the median if they all reach SevereDelay, or all end one.
	severeSamples = 3
	// A hang counts after hangLag samples, by which time the peers have reported whether they had it too.
	hangLag = 2
	// waitsPerSync is how often a sync may have to wait for a processor while it is being timed.
	waitsPerSync = 8
	// A disk is idle in a second in which its syncs take less than busySyncTime in all. Those few syncs delay hardly
	// any commit, and they are untypical, because they may wake the device or coincide with those of its other users.
	busySyncTime = 20 * time.Millisecond
	// A node stays slow for minProbation after its delays have become normal, because they may be normal only for lack
	// of work. The time doubles up to maxProbation if the node relapses within maxProbation, unless the cause
	// was a disk that is now idle.
	minProbation = time.Minute
	maxProbation = 16 * time.Minute
)

// SlownessDetector decides whether a node is slow. No absolute threshold suits all hardware, and leases cannot move
// away from all nodes, so it compares the node with its peers, as in Panda et al., "IASO: A Fail-Slow Detection and
// Mitigation Framework for Distributed Storage Services" (2019). It performs no I/O. The zero value is ready for use.
type SlownessDetector struct {
	samples   []Delays
	evidence  []Delays // the samples, without the syncs of the seconds in which the disk was idle
	condition kvpb.Condition
	probation time.Duration
	until     time.Time // the end of the last probation
	busy      time.Time // when the disk was last not idle
}

// Observe takes the node's own delays and the total time of its syncs in the last second, and the delays that its live
// peers have reported. It returns the delays for the node to report, and its condition.
func (d *SlownessDetector) Observe(
	now time.Time, sample Delays, syncTime time.Duration, peers []Delays,
) (Delays, kvpb.Condition) {
	d.samples = append(d.samples, sample)
	if syncTime < busySyncTime {
		sample.Sync = 0
	} else {
		d.busy = now
	}
	d.evidence = append(d.evidence, sample)
	if len(d.samples) < slowWindow {
		return Delays{}, kvpb.Healthy
	}
	own := Delays{
		Sync:      lastingDelay(d.samples, func(s Delays) time.Duration { return s.Sync }),
		Processor: lastingDelay(d.samples, func(s Delays) time.Duration { return s.Processor }),
		Hang:      longestHang(d.evidence),
	}
	lasting := own
	lasting.Sync = lastingDelay(d.evidence, func(s Delays) time.Duration { return s.Sync })
	lasting.Hang = min(own.Hang, longestHang(d.evidence[:slowWindow-hangLag]))
	d.samples, d.evidence = slices.Delete(d.samples, 0, 1), slices.Delete(d.evidence, 0, 1)
	peers = slices.DeleteFunc(slices.Clone(peers), func(p Delays) bool { return p == Delays{} })
	verdict := judge(lasting, peers)
	rested := d.condition == kvpb.SlowDisk && now.Sub(d.busy) >= minProbation
	switch {
	case verdict == kvpb.Healthy && now.Before(d.until) && !rested:
		return own, d.condition
	case verdict == kvpb.Healthy:
	case d.condition != kvpb.Healthy:
		d.until = now.Add(d.probation)
	default:
		d.probation = min(2*d.probation, maxProbation)
		if now.Sub(d.until) > maxProbation {
			d.probation = minProbation
		}
		d.until = now.Add(d.probation)
	}
	d.condition = verdict
	return own, verdict
}

// longestHang returns the longest wait for the disk, less the longest pause of the process, which prolongs a sync too.
func longestHang(samples []Delays) time.Duration {
	var longest Delays
	for _, s := range samples {
		longest.Sync, longest.Processor = max(longest.Sync, s.Sync), max(longest.Processor, s.Processor)
	}
	return max(longest.Sync-longest.Processor, 0)
}

// lastingDelay returns the median of a delay, unless the latest samples show that a severe delay has begun or ended.
func lastingDelay(samples []Delays, delay func(Delays) time.Duration) time.Duration {
	least, most := delay(samples[len(samples)-1]), time.Duration(0)
	for _, s := range samples[len(samples)-severeSamples:] {
		least, most = min(least, delay(s)), max(most, delay(s))
	}
	usual := median(samples, delay)
	switch {
	case least >= SevereDelay:
		return max(usual, least)
	case usual >= SevereDelay && most < SevereDelay:
		return most
	}
	return usual
}

func judge(own Delays, peers []Delays) kvpb.Condition {
	if len(peers) == 0 {
		return kvpb.Healthy
	}
	usual := Delays{
		Sync:      median(peers, func(p Delays) time.Duration { return p.Sync }),
		Processor: median(peers, func(p Delays) time.Duration { return p.Processor }),
		Hang:      median(peers, func(p Delays) time.Duration { return p.Hang }),
	}
	sync := own.Sync - waitsPerSync*max(own.Processor-usual.Processor, 0)
	noise := 2 * own.Processor // On a busy machine, chance decides whose syncs wait for a processor.
	switch {
	case sync >= max(slowFactor*usual.Sync, minSlowSync, noise), own.Hang >= max(slowFactor*usual.Hang, MinHang):
		return kvpb.SlowDisk
	case own.Processor >= max(slowFactor*usual.Processor, minSlowProcessor):
		return kvpb.SlowProcessor
	}
	return kvpb.Healthy
}

// median returns the median of a delay. Of two middle values it takes the larger.
func median(all []Delays, delay func(Delays) time.Duration) time.Duration {
	var values []time.Duration
	for _, d := range all {
		values = append(values, delay(d))
	}
	slices.Sort(values)
	return values[len(all)/2]
}
