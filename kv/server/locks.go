package server

import "github.com/cairndb/cairn/kv/concurrency"

// Locks returns up to limit entries of the lock tables of this store's leaseholders, with their waiters. They include
// unreplicated locks and the intents that a request has met. The result is meant for diagnostics and is not a
// consistent snapshot.
func (s *Server) Locks(limit int) []concurrency.WaitingLock {
	reading := s.mu.RLock()
	replicas := make([]*replica, 0, len(s.replicas))
	for _, r := range s.replicas {
		if !r.locks.Empty() {
			replicas = append(replicas, r)
		}
	}
	reading.RUnlock()
	var all []concurrency.WaitingLock
	for _, r := range replicas {
		all = append(all, r.locks.Waiting(limit-len(all))...)
		if len(all) >= limit {
			break
		}
	}
	return all
}
