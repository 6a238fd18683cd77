package server

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// loadMeter smooths a range's requests a second.
type loadMeter struct {
	reads, writes atomic.Int64 // in all
	// sample gets the requests while the range has too many; nil: it has not.
	sample atomic.Pointer[splitSample]

	mu                   sync.Mutex
	at                   time.Time // guarded by mu; of the last turn
	used                 time.Time // guarded by mu; when requests were last found
	wrote                time.Time // guarded by mu; when writes were last found, also where it was split off
	readRate, writeRate  float64   // guarded by mu
	readTotal, writtenTo int64     // guarded by mu; at the last turn
}

// requestRates are requests a second, smoothed.
type requestRates struct{ reads, writes float64 }

// loadMemory is the time constant of the rates.
const loadMemory = 30 * time.Second

// turn returns the rates, brought up to now.
func (m *loadMeter) turn(now time.Time) (reads, writes float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.at.IsZero() {
		m.at, m.used = now, now
		return 0, 0
	}
	elapsed := now.Sub(m.at).Seconds()
	if elapsed < 0.9 {
		return m.readRate, m.writeRate
	}
	weight := min(elapsed/loadMemory.Seconds(), 1)
	r, w := m.reads.Load(), m.writes.Load()
	m.noteWritesLocked(now)
	if r != m.readTotal || w != m.writtenTo {
		m.used = now
	}
	m.readRate += weight * (float64(r-m.readTotal)/elapsed - m.readRate)
	m.writeRate += weight * (float64(w-m.writtenTo)/elapsed - m.writeRate)
	m.at, m.readTotal, m.writtenTo = now, r, w
	return m.readRate, m.writeRate
}

func (m *loadMeter) noteWritesLocked(now time.Time) {
	if m.writes.Load() != m.writtenTo {
		m.wrote = now
	}
}

// unwritten returns for how long nothing was written, to a second.
func (m *loadMeter) unwritten(now time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.noteWritesLocked(now)
	return now.Sub(m.wrote)
}

// splitOff has the right part of a split know when its keys were written to.
func (m *loadMeter) splitOff(left *loadMeter, now time.Time) {
	wrote := now.Add(-left.unwritten(now))
	m.mu.Lock()
	m.wrote = wrote
	m.mu.Unlock()
}

// rates returns the rates as of the last turn.
func (m *loadMeter) rates() (reads, writes float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.readRate, m.writeRate
}

// unused is how long ago the last request was found.
func (m *loadMeter) unused(now time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return now.Sub(m.used)
}

// noteRequest counts a batch.
func (r *replica) noteRequest(b *kvpb.BatchRequest, writes bool) {
	if sample := r.load.sample.Load(); sample != nil {
		sample.add(spanOf(&b.Requests[0]))
	}
	if writes {
		r.load.writes.Add(1)
	} else {
		r.load.reads.Add(1)
	}
}

// activeFor is how long after its last request a range is looked at, and has a
// replica here.
const activeFor = 2 * readsAge

// slowestPulse is by how many times less often very many ranges are looked at.
const slowestPulse = 10

// pulse looks once a second, if they are few, at the ranges that have requests: their load, and
// what those leave behind. It lets go of those that have none any more.
func (s *Server) pulse(ctx context.Context) {
	ticker := time.NewTicker(queueInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		now, helps := s.Clock.Now(), s.loadCanMove()
		var served requestRates
		used := s.used()
		ticker.Reset(s.Clock.InStep(queueInterval * time.Duration(min(1+len(used)/sweepChunk, slowestPulse))))
		for _, r := range used {
			reads, writes := r.load.turn(now.Time())
			served.reads, served.writes = served.reads+reads, served.writes+writes
			if r.load.unused(now.Time()) > activeFor {
				if s.letGoOf(r) {
					s.queues.notice(r.raft.Range()) // for the garbage that it leaves
				}
				continue
			}
			if r.load.reads.Load()+r.load.writes.Load() == 0 {
				continue // a split or a queue has made it
			}
			serves := isServed(r.raft, r.raft.Lease(now))
			s.considerLoad(r, reads, writes, now.Time(), serves && helps)
			if serves && s.wantsCleaning(r, now) {
				s.queues.clean.add(r.raft.Range())
			}
		}
		s.served.Store(&served)
	}
}
