package server

import (
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// A store may have very many ranges, of which only a few are active. The server keeps its in-memory state (replica)
// only for those. acquire creates it, and it is evicted activeFor after the last request.
//
// An evicted replica can be rebuilt. The intents, the abort span and the GC threshold are reloaded from the state
// engine, as for a new lease (prepare). That is complete because an unused replica has no command in flight. The
// timestamp cache and the other bounds are restored from evictedBounds, which holds one maximum for all evicted ranges.
// It is at least activeFor old, so it rounds up no more than the timestamp cache does anyway. Unreplicated locks cannot
// be rebuilt, so a replica that has any is not evicted.

// evictedBounds holds upper bounds for the in-memory state of all evicted replicas.
type evictedBounds struct {
	// These are the maximums of the latest read, replica.protectedAt, replica.inherited, and TxnMeta.Heard of the last
	// decided transaction.
	read, protected, inherited, decided hlc.Timestamp
}

// acquire returns the in-memory state of a replica, creating it if necessary. The caller must call release.
func (s *Server) acquire(raft *raftstore.Replica) *replica {
	if r := s.acquireIfActive(raft); r != nil {
		return r
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r, _ := raft.ObserverState.(*replica)
	if r == nil {
		if old := s.replicas[raft.Range()]; old != nil {
			s.dropLocked(old)
		}
		r = newReplica(s, raft, &s.evicted)
		s.replicas[raft.Range()], raft.ObserverState = r, r
	}
	r.users.Add(1)
	return r
}

// acquireIfActive is like acquire, but returns nil instead of creating the state.
func (s *Server) acquireIfActive(raft *raftstore.Replica) *replica {
	defer s.mu.RLock().RUnlock()
	r, _ := raft.ObserverState.(*replica)
	if r != nil {
		r.users.Add(1)
	}
	return r
}

func (s *Server) dropLocked(r *replica) {
	delete(s.replicas, r.raft.Range())
	r.raft.ObserverState = nil
}

// retain begins another use of a replica that the caller has acquired.
func (r *replica) retain() {
	defer r.server.mu.RLock().RUnlock()
	r.users.Add(1)
}

// release ends a use that acquire or retain has begun.
func (r *replica) release() { r.users.Add(-1) }

// activeReplicas returns the replicas that currently have in-memory state.
func (s *Server) activeReplicas() []*replica {
	defer s.mu.RLock().RUnlock()
	all := make([]*replica, 0, len(s.replicas))
	for _, r := range s.replicas {
		all = append(all, r)
	}
	return all
}

func (s *Server) countActive() int {
	defer s.mu.RLock().RUnlock()
	return len(s.replicas)
}

// evict drops a replica's in-memory state, unless it is in use or cannot be rebuilt.
func (s *Server) evict(r *replica) (gone bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.users.Load() != 0 || s.replicas[r.raft.Range()] != r || !r.locks.Empty() ||
		!r.intents.canReload(r.ready.Load()) {
		return false
	}
	s.dropLocked(r)
	s.evicted.read = s.evicted.read.Max(r.reads.maxTimestamp())
	s.evicted.protected = s.evicted.protected.Max(r.lastProtected())
	s.evicted.decided = s.evicted.decided.Max(r.decisions.heard())
	if inherited := r.inherited.Load(); inherited != nil {
		s.evicted.inherited = s.evicted.inherited.Max(*inherited)
	}
	return true
}

// forgetReplica drops the in-memory state of a removed replica and redirects the requests that wait for its locks.
func (s *Server) forgetReplica(raft *raftstore.Replica) {
	s.mu.Lock()
	r, _ := raft.ObserverState.(*replica)
	if r != nil {
		s.dropLocked(r)
	}
	s.mu.Unlock()
	s.queues.forget(raft.Range())
	if r != nil {
		r.locks.LeaseLost()
	}
}

// rate returns a range's load in requests per second, which is zero for an inactive range.
func (s *Server) rate(id kvpb.RangeID) float64 {
	reading := s.mu.RLock()
	r := s.replicas[id]
	reading.RUnlock()
	if r == nil {
		return 0
	}
	rates := r.load.rates()
	return rates.reads + rates.writes + rates.scans
}

// isScanned reports whether most of a range's load comes from large reads.
func (s *Server) isScanned(id kvpb.RangeID) bool {
	reading := s.mu.RLock()
	r := s.replicas[id]
	reading.RUnlock()
	return r != nil && r.load.rates().mostlyScans()
}
