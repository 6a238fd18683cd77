package server

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// A range with a high load is split, so that a part of it can move to another
// node. A split is not free: what was one range's transaction may then span two.
// So the bound is high (Config.SplitRate): at the default a range takes half a
// core or more. Where there is no other node to move a part to, nothing is split
// by load.
//
// Where to split is found from a sample of the requests (splitSample): some of
// their keys are candidates, and for each the requests that come after are
// counted: those wholly to its left, those to its right, and those that it would
// cut. A key that divides the requests well and cuts few is taken. One key that
// gets all of them has all to one side, whatever the candidate, and is left alone.

// writeWeight is how many reads a write counts as: it is replicated.
const writeWeight = 4

// weightedLoad is what a range's rates come to.
func weightedLoad(reads, writes float64) float64 { return reads + writeWeight*writes }

// Bounds of sampling.
const (
	// splitCandidates is how many keys are considered at a time.
	splitCandidates = 20
	// sampleTime is how long a range is sampled before it is split, and
	// sampleAgain how long until it is sampled anew where no key was found.
	sampleTime  = 10 * time.Second
	sampleAgain = time.Minute
	// enoughRequests must have been counted for a candidate.
	enoughRequests = 100
	// A candidate with a larger part of the requests cut, or with a larger
	// difference between its sides, is no good.
	maxCut       = 0.2
	maxImbalance = 0.6
)

// splitSample finds a key to split a range at from the requests that it is
// shown. It is safe for concurrent use; a request that finds it busy is not
// counted.
type splitSample struct {
	mu         sync.Mutex
	random     *rand.Rand       // guarded by mu
	seen       int              // guarded by mu
	candidates []splitCandidate // guarded by mu; at most splitCandidates
}

// splitCandidate is a key with the requests since it was chosen.
type splitCandidate struct {
	key              []byte
	left, right, cut int
}

func newSplitSample(seed uint64) *splitSample {
	return &splitSample{random: rand.New(rand.NewPCG(seed, 1))}
}

// add shows it a request on a span.
func (s *splitSample) add(span kvpb.Span) {
	if !s.mu.TryLock() {
		return
	}
	defer s.mu.Unlock()
	for i := range s.candidates {
		c := &s.candidates[i]
		switch before := bytes.Compare(span.Key, c.key) < 0; {
		case !before:
			c.right++
		case len(span.EndKey) == 0 || bytes.Compare(span.EndKey, c.key) <= 0:
			c.left++
		default:
			c.cut++
		}
	}
	s.seen++
	// Each request's key is a candidate with the same probability (Vitter's
	// algorithm R).
	c := splitCandidate{key: keys.SplitPoint(span.Key)}
	if len(s.candidates) < splitCandidates {
		s.candidates = append(s.candidates, c)
	} else if at := s.random.IntN(s.seen); at < splitCandidates {
		s.candidates[at] = c
	}
}

// key returns the best key, nil if none is good.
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

// loadSplit decides when a range is sampled and split. It is used by pulse only.
type loadSplit struct {
	began time.Time // of the sample, zero: there is none
	after time.Time // no earlier than that is a sample taken
}

// turn takes in the range's load, and whether splitting it would help. It says
// whether the requests shall be sampled from now on, and whether the sample is
// ripe: then the range is split at its key, or sampled anew later.
func (l *loadSplit) turn(now time.Time, load, bound float64, helps bool) (sample, ripe bool) {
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

// considerLoad samples a range's requests where it has too many, and has it
// split at the key that the sample gives.
func (s *Server) considerLoad(r *replica, reads, writes float64, now time.Time, helps bool) {
	sample, ripe := r.loadSplit.turn(now, weightedLoad(reads, writes), s.SplitRate, helps)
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

// loadCanMove reports whether there is another node that a part of a range could
// move to.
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

// isServed reports whether requests are served from here.
func isServed(raft *raftstore.Replica, l raftstore.LeaseStatus) bool {
	return l.Mine && l.State == raftstore.LeaseUsable && raft.Frozen() == nil
}
