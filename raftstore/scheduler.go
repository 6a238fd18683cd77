package raftstore

import (
	"sync"
)

// scheduler distributes the replicas that have Raft work over a fixed number of workers.
type scheduler struct {
	mu     sync.Mutex
	ready  sync.Cond
	queue  []*Replica // guarded by mu; contains a replica at most once (see raftHandoff.queued)
	closed bool       // guarded by mu
}

func newScheduler() *scheduler {
	s := &scheduler{}
	s.ready.L = &s.mu
	return s
}

func (s *scheduler) enqueue(r *Replica) {
	if r.handoff.queued.Swap(true) {
		return
	}
	s.mu.Lock()
	s.queue = append(s.queue, r)
	s.mu.Unlock()
	s.ready.Signal()
}

// waiting returns the number of replicas that are waiting for a worker.
func (s *scheduler) waiting() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.queue)
}

func (s *scheduler) close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.ready.Broadcast()
}

func (s *scheduler) work() {
	for {
		s.mu.Lock()
		for len(s.queue) == 0 && !s.closed {
			s.ready.Wait()
		}
		if s.closed {
			s.mu.Unlock()
			return
		}
		r := s.queue[0]
		s.queue = s.queue[1:]
		s.mu.Unlock()
		r.handoff.queued.Store(false)
		r.process()
	}
}
