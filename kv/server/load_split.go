package server

import (
	"bytes"
	"math/rand/v2"
	"runtime"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// This file implements load-based splitting. A busy range is split so that one part can move to another node, or so
// that the parts have their own Raft groups and mutexes. That has a cost, because a transaction on one range may then
// span two. The threshold (Config.SplitRate) is therefore high: by default a range must use about half a core. The
// split must also relieve something (see splitHelps).
//
// The split key comes from a sample of the requests (splitSample). Some of their keys become candidates, and for each
// one the sample counts the later requests that lie to its left, lie to its right, or span it. The best candidate
// balances the two sides and is spanned by few requests. A single hot key has all requests on one side of every
// candidate, so it causes no split. Nor does a single tenant of colocated indexes, whose transactions would all
// become distributed.
//
// Large scans span every candidate. If they saturate the leaseholder of a large range, that range is divided into its
// pieces (range_size.go), whose leases then spread.

// writeWeight is the number of reads that a write counts as, because writes are replicated.
const writeWeight = 4

// weightedLoad combines a range's read and write rates.
func weightedLoad(reads, writes float64) float64 { return reads + writeWeight*writes }

// Parameters of the sampling.
const (
	// splitCandidates is the number of candidate keys.
	splitCandidates = 20
	// sampleTime is how long a range is sampled before it is split. sampleAgain is the pause before the next sample.
	sampleTime  = 10 * time.Second
	sampleAgain = time.Minute
	// enoughRequests is the minimum number of requests counted for a candidate.
	enoughRequests = 100
	// A candidate is rejected if more than maxCut of the requests span it, or if its sides differ by more than
	// maxImbalance.
	maxCut       = 0.2
	maxImbalance = 0.6
)

// splitSample chooses a split key from a stream of requests. It is safe for concurrent use. A request is not counted if
// another one holds the mutex.
type splitSample struct {
	mu         sync.Mutex
	random     *rand.Rand       // guarded by mu
	seen       int              // guarded by mu
	candidates []splitCandidate // guarded by mu; at most splitCandidates
}

// splitCandidate is a key and the counts of the requests since it was chosen.
type splitCandidate struct {
	key              []byte
	left, right, cut int
}

func newSplitSample(seed uint64) *splitSample {
	return &splitSample{random: rand.New(rand.NewPCG(seed, 1))}
}

// add counts a request on a span.
func (s *splitSample) add(span kvpb.Span) {
	if !s.mu.TryLock() {
		return
	}
	defer s.mu.Unlock()
	var b kvpb.Bounds
	if len(span.EndKey) > 0 {
		b = span.Bounds()
	} else {
		b.Start = keys.Address(span.Key)
	}
	for i := range s.candidates {
		c := &s.candidates[i]
		switch before := bytes.Compare(b.Start, c.key) < 0; {
		case !before:
			c.right++
		case bytes.Compare(b.End, c.key) <= 0:
			c.left++
		default:
			c.cut++
		}
	}
	s.seen++
	// Reservoir sampling (Vitter's algorithm R) makes every request's key equally likely to be a candidate.
	at := len(s.candidates)
	if at < splitCandidates {
		s.candidates = append(s.candidates, splitCandidate{})
	} else {
		at = s.random.IntN(s.seen)
	}
	if at < splitCandidates {
		s.candidates[at] = splitCandidate{key: keys.TenantOf(keys.SplitPoint(span.Key))}
	}
}

// key returns the best candidate, or nil if none is acceptable.
func (s *splitSample) key(d *kvpb.RangeDescriptor) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var best []byte
	bestScore := 2.0
	for _, c := range s.candidates {
		total := float64(c.left + c.right + c.cut)
		if total < enoughRequests || !d.Contains(c.key) || bytes.Equal(c.key, d.Start) ||
			bytes.Compare(c.key, keys.SystemMin) < 0 {
			continue
		}
		cut, imbalance := float64(c.cut)/total, float64(max(c.left, c.right)-min(c.left, c.right))/total
		if cut > maxCut || imbalance > maxImbalance {
			continue
		}
		if score := cut + imbalance; score < bestScore {
			best, bestScore = c.key, score
		}
	}
	return bytes.Clone(best)
}

// loadSplit decides when a range is sampled and split. Only trackLoad uses it.
type loadSplit struct {
	began time.Time   // the start of the current sample, or zero
	after time.Time   // the earliest start of the next sample
	raft  utilization // of the range's Raft processing
	waits contention  // for the range's mutexes
	// scanning rises for each interval in which scans saturate the node, and falls for each other one.
	scanning int
}

// scanIntervals is the number of intervals of trackLoad after which scans divide a range. A short burst should not,
// because it would make the transactions after it distributed.
const scanIntervals = 60

// scansPersist takes whether scans saturate the node in this interval, and reports whether they have mostly done so for
// at least scanIntervals.
func (l *loadSplit) scansPersist(saturated bool) bool {
	if saturated {
		l.scanning = min(l.scanning+1, scanIntervals)
	} else {
		l.scanning = max(l.scanning-1, 0)
	}
	return l.scanning == scanIntervals
}

// step advances the state machine with the range's load and whether a split would help. sample reports whether requests
// should be sampled, and ripe whether the sample is complete.
func (l *loadSplit) step(now time.Time, load, bound float64, helps bool) (sample, ripe bool) {
	switch {
	case bound <= 0 || load < bound || !helps:
		l.began = time.Time{}
		return false, false
	case now.Before(l.after):
		return false, false
	case l.began.IsZero():
		l.began = now
		return true, false
	case now.Sub(l.began) < sampleTime:
		return true, false
	default:
		l.began, l.after = time.Time{}, now.Add(sampleAgain)
		return false, true
	}
}

// considerLoad starts sampling an overloaded range, and queues a split when the sample yields a key.
func (s *Server) considerLoad(r *replica, rates requestRates, now time.Time, node nodeLoad, serves bool) {
	if r.loadSplit.scansPersist(serves && node.hasPeers && node.saturated && rates.mostlyScans()) {
		s.divide(r)
	}
	load := weightedLoad(rates.reads, rates.writes)
	helps := serves && load >= s.SplitRate && s.splitHelps(r, node, now)
	sample, ripe := r.loadSplit.step(now, load, s.SplitRate, helps)
	present := r.load.sample.Load()
	switch {
	case ripe && present != nil:
		if key := present.key(r.raft.Descriptor()); key != nil {
			r.splitKey.Store(&key)
			s.queues.split.add(r.raft.Range())
		}
		r.load.sample.Store(nil)
	case sample && present == nil:
		r.load.sample.Store(newSplitSample(rand.Uint64()))
	case !sample && present != nil:
		r.load.sample.Store(nil)
	}
}

// utilization measures the share of time for which something is busy.
type utilization struct {
	at   time.Time
	busy time.Duration
}

// saturatedShare is the utilization from which a resource limits the throughput.
const saturatedShare = 0.75

// saturated takes the total busy time of a resource, and reports whether it has been saturated since the last call.
func (u *utilization) saturated(now time.Time, busy time.Duration) bool {
	last := *u
	*u = utilization{now, busy}
	return !last.at.IsZero() && (busy-last.busy).Seconds() > saturatedShare*now.Sub(last.at).Seconds()
}

// contention measures the waits of a range's requests.
type contention struct {
	at                 time.Time
	mutexes, conflicts time.Duration
}

// minContendingProcessors is the number of processors below which no mutex can limit a range, because none is held for
// a tenth of a request's processor time. Long waits then mean that holders have been preempted.
const minContendingProcessors = 8

// limits takes the total waits for a range's mutexes and for conflicting requests, and reports whether the mutexes have
// limited the range since the last call. The waiting requests must have been enough for the idle processors, because a
// split makes transactions more expensive. Waits for conflicts must have been shorter, because the queue of a hot row
// also keeps mutexes busy and cannot be divided.
func (c *contention) limits(now time.Time, mutexes, conflicts time.Duration, node nodeLoad) bool {
	last := *c
	*c = contention{now, mutexes, conflicts}
	if last.at.IsZero() || node.saturated || node.processors < minContendingProcessors {
		return false
	}
	idle := time.Duration((1 - saturatedShare) * float64(node.processors) * float64(now.Sub(last.at)))
	return mutexes-last.mutexes > max(idle, conflicts-last.conflicts)
}

// waited returns the total time for which requests have waited for the range's mutexes, and for conflicts.
func (r *replica) waited() (mutexes, conflicts time.Duration) {
	mutexes, conflicts = r.locks.Waited()
	return mutexes + r.reads.mu.Waited() + r.intents.mu.Waited(), conflicts
}

// processorsSaturated measures the process with u.
func (s *Server) processorsSaturated(u *utilization, now time.Time) bool {
	return s.ProcessorTime == nil || u.saturated(now, s.ProcessorTime()/time.Duration(runtime.GOMAXPROCS(0)))
}

// nodeLoad holds the facts about the node that decide whether a split by load helps.
type nodeLoad struct {
	hasPeers   bool // see loadCanMove
	saturated  bool // the node's processors are saturated
	processors int
}

// splitHelps reports whether two ranges could serve more requests than one.
func (s *Server) splitHelps(r *replica, node nodeLoad, now time.Time) bool {
	mutexes, conflicts := r.waited()
	isContended := r.loadSplit.waits.limits(now, mutexes, conflicts, node)
	// One goroutine at a time processes a range's Raft group and applies its entries.
	isRaftBusy := r.loadSplit.raft.saturated(now, r.raft.ProcessingTime())
	if isContended || (isRaftBusy && (node.hasPeers || !node.saturated)) {
		return true
	}
	// The parts of a range that one gateway uses would stay together. If every node has all the data, a split moves
	// only the work of the leaseholder, and that is worth its cost only if this node has no time left.
	partsCouldMove := node.hasPeers && r.load.gateways.steady() == 0
	return partsCouldMove && (node.saturated || !s.isEverywhere(r.raft.Descriptor()))
}

// loadCanMove reports whether there is another node that a part of a range could move to.
func (s *Server) loadCanMove() bool {
	if s.Directory == nil || s.SplitRate <= 0 {
		return false
	}
	live := 0
	for _, n := range s.Directory.Nodes() {
		if n.Live && !n.Draining {
			live++
		}
	}
	return live > 1
}

// isServed reports whether this replica currently serves the range's requests.
func isServed(raft *raftstore.Replica, l raftstore.LeaseStatus) bool {
	return l.Mine && l.State == raftstore.LeaseUsable && raft.Frozen() == nil
}
