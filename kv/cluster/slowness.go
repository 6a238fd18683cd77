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
}

const (
	// slowWindow is the number of samples of which a node reports the median, so that a brief disturbance is ignored.
	slowWindow = 11
	// A delay is slow if it is at least slowFactor times that of most peers, and long enough for clients to notice.
	slowFactor       = 4
	minSlowSync      = 2 * time.Millisecond
	minSlowProcessor = 8 * time.Millisecond
	// A node stays slow for minProbation after its delays have become normal, because they may be normal only for lack
	// of work. The time doubles up to maxProbation if the node relapses within maxProbation.
	minProbation = time.Minute
	maxProbation = 16 * time.Minute
)

// SlownessDetector decides whether a node is slow. No absolute threshold suits all hardware, and leases cannot move
// away from all nodes, so it compares the node with its peers, as in Panda et al., "IASO: A Fail-Slow Detection and
// Mitigation Framework for Distributed Storage Services" (2019). It performs no I/O. The zero value is ready for use.
type SlownessDetector struct {
	samples   []Delays
	condition kvpb.Condition
	probation time.Duration
	until     time.Time // the end of the last probation
}

// Observe takes the node's own delays in the last second and the delays that its live peers have reported. It returns
// the delays for the node to report, and its condition.
func (d *SlownessDetector) Observe(now time.Time, sample Delays, peers []Delays) (Delays, kvpb.Condition) {
	d.samples = append(d.samples, sample)
	if len(d.samples) < slowWindow {
		return Delays{}, kvpb.Healthy
	}
	own := median(d.samples)
	d.samples = slices.Delete(d.samples, 0, 1)
	peers = slices.DeleteFunc(slices.Clone(peers), func(p Delays) bool { return p == Delays{} })
	verdict := judge(own, peers)
	switch {
	case verdict == kvpb.Healthy && now.Before(d.until):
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

func judge(own Delays, peers []Delays) kvpb.Condition {
	if len(peers) == 0 {
		return kvpb.Healthy
	}
	usual := median(peers)
	// A sync also appears slow if its goroutine has to wait for a processor afterwards.
	sync := own.Sync - max(own.Processor-usual.Processor, 0)
	switch {
	case sync >= max(slowFactor*usual.Sync, minSlowSync):
		return kvpb.SlowDisk
	case own.Processor >= max(slowFactor*usual.Processor, minSlowProcessor):
		return kvpb.SlowProcessor
	}
	return kvpb.Healthy
}

// median returns the median of each delay. Of two middle values it takes the larger.
func median(all []Delays) Delays {
	var syncs, processors []time.Duration
	for _, d := range all {
		syncs, processors = append(syncs, d.Sync), append(processors, d.Processor)
	}
	slices.Sort(syncs)
	slices.Sort(processors)
	return Delays{Sync: syncs[len(all)/2], Processor: processors[len(all)/2]}
}
