package raftstore

import (
	"context"
	"time"

	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

const (
	// negligibleLogBytes is the size up to which TruncateLogs keeps a log, which may spare a follower a snapshot.
	negligibleLogBytes = 64 << 10
	// checkpointPoll is how often TruncateLogs checks whether the journal's checkpoint has ended.
	checkpointPoll = 20 * time.Millisecond
)

// TruncateLogs flushes the state engine, and deletes the log entries that neither this store nor a follower needs.
func (s *Store) TruncateLogs(ctx context.Context) error {
	if !s.Engines.CanFlush() {
		return engine.ErrNoRoom
	}
	journal := &s.log.journal
	journal.requested.Store(true)
	for journal.requested.Load() || journal.checkpointing.Load() {
		if !s.Engines.CanFlush() {
			return engine.ErrNoRoom
		}
		if err := s.log.drain(); err != nil { // The writer considers a checkpoint after each write.
			return err
		}
		select {
		case <-time.After(checkpointPoll):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	for _, r := range s.Replicas() {
		if to := r.lastUnneeded(); to > 0 {
			r.truncate(to)
		}
	}
	s.sideloader.sweep()
	return nil
}

// lastUnneeded returns the index up to which TruncateLogs may truncate, or 0. A leader keeps the entries of all lagging
// followers, because a full store may have no room for a snapshot.
func (r *Replica) lastUnneeded() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.removed || r.mu.log.bytes <= negligibleLogBytes {
		return 0
	}
	to := r.mu.log.last
	r.eachProgressLocked(func(_ kvpb.ReplicaID, p tracker.Progress) { to = min(to, p.Match) })
	for _, pin := range r.flow.pins {
		to = min(to, pin)
	}
	return to
}
