package server

import (
	"sync/atomic"
	"unsafe"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/prefetch"
	"github.com/cairndb/cairn/txn/hlc"
)

// A store may have very many ranges, of which few are used. The server has a
// replica (its part of one) for these only:
//
//	take ─→ used ─ leave ─→ activeFor later, nothing of its own left ─→ let go
//
// What goes can be had again. From State: the intents, the abort markers and the
// threshold of garbage collection, as for a new lease (prepare); nothing is in
// flight while nobody uses the replica, so State has all of it. From lettingGo: up
// to when the range was read, protected and merged into, and of whom it has decided. That is one bound for all
// ranges that were let go, at least activeFor old, which is the rounding up that the
// timestamp cache does anyway. Locks that only memory has can't be had again:
// a replica with any stays.

// lettingGo is what must stay known of the ranges that were let go, all together.
type lettingGo struct {
	// read is the latest moment at which one of them was read, protected that of a
	// protection, and inherited that of replica.inherited. decided is when the last
	// transaction was heard of about which one of them has decided something.
	read, protected, inherited, decided hlc.Timestamp
}

// take returns the server's part of a replica, for use until leave.
func (s *Server) take(raft *raftstore.Replica) *replica {
	if r := s.present(raft); r != nil {
		return r
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r, _ := raft.Serving.(*replica)
	if r == nil {
		if old := s.replicas[raft.Range()]; old != nil {
			s.dropLocked(old)
		}
		r = newReplica(s, raft, &s.letGo)
		s.replicas[raft.Range()], raft.Serving = r, r
	}
	r.users.Add(1)
	return r
}

// present is take where the range was used lately, otherwise nil.
func (s *Server) present(raft *raftstore.Replica) *replica {
	s.mu.RLock()
	defer s.mu.RUnlock()
	r, _ := raft.Serving.(*replica)
	if r != nil {
		r.users.Add(1)
	}
	return r
}

// recentRange is the shortest way to the range that was used last of those whose ids have one
// remainder. With thousands of ranges each step of a longer one reads memory that no cache of the
// processor has.
type recentRange struct {
	replica atomic.Pointer[replica] // may be nil, or outdated
	hints   raftstore.Hints
}

const recentRanges = 1 << 14

func (s *Server) recentOf(id kvpb.RangeID) *recentRange { return &s.recent[uint64(id)%recentRanges] }

var _ kv.Expecter = (*Server)(nil)

// Expect implements kv.Expecter: it asks for the memory that every request to the range uses.
func (s *Server) Expect(id kvpb.RangeID) {
	recent := s.recentOf(id)
	if r := recent.replica.Load(); r != nil {
		prefetch.Front(r, unsafe.Offsetof(r.load)+unsafe.Offsetof(r.load.mu))
		for i := range recent.hints {
			recent.hints[i].Follow()
		}
	}
}

// takeByID is take for the store's replica of a range; nil where it has none.
func (s *Server) takeByID(id kvpb.RangeID) *replica {
	recent := s.recentOf(id)
	r := recent.replica.Load()
	if r != nil && r.raft.Range() == id && !r.raft.Forgotten() {
		r = s.take(r.raft)
	} else if raft, ok := s.store.Replica(id); ok {
		r = s.take(raft)
		recent.replica.Store(r)
	} else {
		return nil
	}
	r.raft.NoteHints(&recent.hints)
	return r
}

func (s *Server) dropLocked(r *replica) {
	s.recentOf(r.raft.Range()).replica.CompareAndSwap(r, nil)
	delete(s.replicas, r.raft.Range())
	r.raft.Serving = nil
}

// leave ends a use.
func (r *replica) leave() { r.users.Add(-1) }

// used returns the replicas of the ranges that were used lately.
func (s *Server) used() []*replica {
	s.mu.RLock()
	defer s.mu.RUnlock()
	all := make([]*replica, 0, len(s.replicas))
	for _, r := range s.replicas {
		all = append(all, r)
	}
	return all
}

func (s *Server) countUsed() int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return len(s.replicas)
}

// letGoOf lets a replica go, unless it is in use or has what can't be had again.
func (s *Server) letGoOf(r *replica) (gone bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.users.Load() != 0 || s.replicas[r.raft.Range()] != r || !r.locks.Empty() ||
		!r.intents.canReload(r.ready.Load()) {
		return false
	}
	s.dropLocked(r)
	s.letGo.read = s.letGo.read.Max(r.reads.handOn())
	s.letGo.protected = s.letGo.protected.Max(r.lastProtected())
	s.letGo.decided = s.letGo.decided.Max(r.decisions.heard())
	if inherited := r.inherited.Load(); inherited != nil {
		s.letGo.inherited = s.letGo.inherited.Max(*inherited)
	}
	return true
}

// forgetReplica drops the server's part of a replica that is gone, and sends away
// who waits there.
func (s *Server) forgetReplica(raft *raftstore.Replica) {
	s.mu.Lock()
	r, _ := raft.Serving.(*replica)
	if r != nil {
		s.dropLocked(r)
	}
	s.mu.Unlock()
	s.queues.forget(raft.Range())
	if r != nil {
		r.locks.LeaseLost()
	}
}

// rate returns the requests a second of a range; those that nobody uses have none.
func (s *Server) rate(id kvpb.RangeID) float64 {
	s.mu.RLock()
	r := s.replicas[id]
	s.mu.RUnlock()
	if r == nil {
		return 0
	}
	reads, writes := r.load.rates()
	return reads + writes
}
