package server

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// loadMeter computes a moving average of a range's requests per second.
type loadMeter struct {
	reads   multicore.Counter // total requests without writes
	writes  atomic.Int64      // total requests with writes
	scanned atomic.Int64      // total work of large reads, as an equivalent number of requests
	// sample samples the requests for load-based splitting. It is nil unless the range is overloaded.
	sample   atomic.Pointer[splitSample]
	gateways gatewayMeter

	mu                   sync.Mutex
	at                   time.Time    // guarded by mu; the time of the last update
	used                 time.Time    // guarded by mu; the last update that found new requests
	wrote                time.Time    // guarded by mu; the last update that found new writes, inherited in a split
	average              requestRates // guarded by mu
	readTotal, writtenTo int64        // guarded by mu; the totals at the last update
	scanTotal            int64        // guarded by mu
}

// requestRates holds moving averages of requests per second.
type requestRates struct {
	reads, writes float64
	// scans is the work of large scans, as an equivalent number of requests. It counts when leases are balanced, but
	// does not split a range below Config.PieceBytes, because a scan would only have to visit more ranges.
	scans float64
}

// rowsPerRequest is the number of scanned rows that take about as much processor time as a small request.
const rowsPerRequest = 64

// A check of a cached copy stands for the scan of the copy, which takes about as long as requestsPerCopy requests. In a
// large batch, lookupsPerRequest lookups take as long as one request.
const (
	requestsPerCopy   = 32
	lookupsPerRequest = 8
)

// mostlyScans reports whether large reads cause most of a load that is not negligible.
func (r requestRates) mostlyScans() bool { return r.scans > max(r.reads+r.writes, 1) }

// loadMemory is the time constant of the moving averages.
const loadMemory = 30 * time.Second

// update brings the rates up to now and returns them.
func (m *loadMeter) update(now time.Time) requestRates {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.at.IsZero() {
		m.at, m.used = now, now
		return requestRates{}
	}
	elapsed := now.Sub(m.at).Seconds()
	if elapsed < 0.9 {
		return m.average
	}
	weight := min(elapsed/loadMemory.Seconds(), 1)
	r, w := m.reads.Load(), m.writes.Load()
	m.noteWritesLocked(now)
	if r != m.readTotal || w != m.writtenTo {
		m.used = now
	}
	m.average.reads += weight * (float64(r-m.readTotal)/elapsed - m.average.reads)
	m.average.writes += weight * (float64(w-m.writtenTo)/elapsed - m.average.writes)
	scanned := m.scanned.Load()
	m.average.scans += weight * (float64(scanned-m.scanTotal)/elapsed - m.average.scans)
	m.at, m.readTotal, m.writtenTo, m.scanTotal = now, r, w, scanned
	return m.average
}

func (m *loadMeter) noteWritesLocked(now time.Time) {
	if m.writes.Load() != m.writtenTo {
		m.wrote = now
	}
}

// unwritten returns the time since the last write, accurate to about a second.
func (m *loadMeter) unwritten(now time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.noteWritesLocked(now)
	return now.Sub(m.wrote)
}

// splitOff copies the time of the last write to the right-hand range of a split.
func (m *loadMeter) splitOff(left *loadMeter, now time.Time) {
	wrote := now.Add(-left.unwritten(now))
	m.mu.Lock()
	m.wrote = wrote
	m.mu.Unlock()
}

// rates returns the rates as of the last update.
func (m *loadMeter) rates() requestRates {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.average
}

// restart replaces the rates, which move with the lease. The previous leaseholder would otherwise appear overloaded for
// another loadMemory, and give away too many leases.
func (m *loadMeter) restart(rates requestRates) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.average = rates
}

// unused returns the time since the last request.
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
	r.server.batches.Add(1)
	r.load.gateways.note(b)
	if writes {
		r.load.writes.Add(1)
		return
	}
	r.load.reads.Add(1)
	if b.Requests[0].Copy != nil {
		r.load.scanned.Add(requestsPerCopy)
	} else if n := len(b.Requests); n >= largeBatch && b.IsNonLockingRead() {
		r.load.scanned.Add(int64(n / lookupsPerRequest))
	}
}

// activeFor is how long after its last request a range keeps its in-memory state.
const activeFor = 2 * readsAge

// maxLoadSlowdown is the largest factor by which trackLoad runs less often when very many ranges are active.
const maxLoadSlowdown = 10

// trackLoad updates the request rate of each active range, queues ranges for load-based splitting or garbage
// collection, and evicts the in-memory state of idle ranges. It runs once per second, and less often when many ranges
// are active.
func (s *Server) trackLoad(ctx context.Context) {
	ticker := time.NewTicker(queueInterval)
	defer ticker.Stop()
	var processors utilization
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		now := s.Clock.Now()
		node := nodeLoad{
			hasPeers: s.loadCanMove(), saturated: s.processorsSaturated(&processors, now.Time()),
			processors: runtime.GOMAXPROCS(0),
		}
		var served requestRates
		used := s.activeReplicas()
		ticker.Reset(s.Clock.InStep(queueInterval * time.Duration(min(1+len(used)/scanChunk, maxLoadSlowdown))))
		for _, r := range used {
			rates := r.load.update(now.Time())
			served = requestRates{served.reads + rates.reads, served.writes + rates.writes, served.scans + rates.scans}
			if r.load.unused(now.Time()) > activeFor {
				if s.evict(r) {
					s.queues.notice(r.raft.Range()) // The range may have garbage left.
				}
				continue
			}
			if r.load.reads.Load()+r.load.writes.Load() == 0 {
				continue // A split or a queue activated the range, not a request.
			}
			serves := isServed(r.raft, r.raft.Lease(now))
			r.load.gateways.advance()
			s.considerLoad(r, rates, now.Time(), node, serves)
			if serves && s.wantsCleaning(r, now) {
				s.queues.clean.add(r.raft.Range())
			}
		}
		s.served.Store(&served)
	}
}
