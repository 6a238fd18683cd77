package raftstore

import (
	"context"

	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// negligibleLogBytes is the size up to which a log is always kept, which may spare a follower a snapshot.
const negligibleLogBytes = 64 << 10

// TruncateLogs flushes the state engine, and deletes the log entries that neither this store nor a follower needs. It
// returns engine.ErrNoRoom if the disk is too full for the flush.
func (s *Store) TruncateLogs(ctx context.Context) error {
	if !s.Engines.CanFlush() {
		return engine.ErrNoRoom
	}
	if err := s.Engines.Flush(ctx); err != nil {
		return err
	}
	for _, r := range s.Replicas() {
		r.truncateUnneeded(negligibleLogBytes)
	}
	s.sideloader.sweep()
	return nil
}

// TrimLogs is like TruncateLogs, but forces no flush, and keeps the logs that are cheaper to send than a snapshot.
// Without it, every range would keep up to truncateBytes, however small it is.
func (s *Store) TrimLogs() {
	trimmed := false
	for _, r := range s.Replicas() {
		trimmed = r.truncateUnneeded(max(r.SizeBytes(), negligibleLogBytes)) || trimmed
	}
	if trimmed {
		s.sideloader.sweep()
	}
}

// truncateUnneeded reports whether it has deleted anything. It ignores a log of at most keptBytes.
func (r *Replica) truncateUnneeded(keptBytes int64) bool {
	to := r.lastUnneeded(keptBytes)
	return to > 0 && r.truncate(to)
}

// lastUnneeded returns the index up to which the log may be truncated, or 0. A leader keeps the entries of all lagging
// followers, because a full store may have no room for a snapshot.
func (r *Replica) lastUnneeded(keptBytes int64) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.removed || r.mu.log.bytes <= keptBytes {
		return 0
	}
	to := r.mu.log.last
	r.eachProgressLocked(func(_ kvpb.ReplicaID, p tracker.Progress) { to = min(to, p.Match) })
	if r.keepsLogLocked() && !r.store.Engines.Full() {
		to = min(to, r.replicatedLocked())
	}
	for _, pin := range r.flow.pins {
		to = min(to, pin)
	}
	return to
}
