package raftstore

import (
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// This file keeps work away from sick stores. Each store reports its condition with its liveness heartbeats.

// Condition returns the store's most severe problem. It never blocks.
func (s *Store) Condition() kvpb.Condition {
	switch {
	case s.stalled.Load():
		return kvpb.DiskStalled
	case s.Engines.Full():
		return kvpb.DiskFull
	case len(s.Engines.Gaps()) > 0:
		return kvpb.Damaged
	}
	return kvpb.Condition(s.slow.Load())
}

// SetSlow sets the store's condition while it has no worse problem. The store cannot tell by itself that it is
// slow, because that takes a comparison with other nodes.
func (s *Store) SetSlow(c kvpb.Condition) { s.slow.Store(int32(c)) }

// PeerStatus returns the status of this store or of one that shares ranges with it. It is zero for other stores.
func (s *Store) PeerStatus(id kvpb.StoreID) liveness.Status {
	if id == s.Config.Store {
		return liveness.Status{Condition: s.Condition()}
	}
	return s.support.view.Load().Status(id)
}

// FullVoter returns a store with a full disk without which the range has no quorum, or 0. The range must not grow then.
func (r *Replica) FullVoter() (full kvpb.StoreID) {
	hasRoom := func(m kvpb.ReplicaDescriptor) bool {
		status := r.store.PeerStatus(m.Store)
		if status.Reachability == liveness.Down {
			return false
		}
		if status.Condition == kvpb.DiskFull && m.Type != kvpb.Learner {
			full = m.Store
		}
		return status.Condition != kvpb.DiskFull
	}
	if r.Descriptor().HasQuorum(hasRoom) {
		return 0
	}
	return full
}

// SizeBytes returns the size of the keys and values of all versions in the range, as of the applied index.
func (r *Replica) SizeBytes() int64 {
	stats := r.Statistics()
	return stats.KeyBytes + stats.ValueBytes
}

// splitCatchUpBytes is how much of a full follower's reserve is worth spending on a split. A store that misses one
// cannot even vote in the new range.
const splitCatchUpBytes = 512 << 10

// pauseFullFollowerLocked reports whether a leader ignores a response because the follower's disk is full. Raft then
// sends that follower only heartbeats, so it keeps its reserve, and it catches up like any lagging follower once it has
// space. It is not paused if the quorum needs it, if the range has shrunk, so that catching up frees space, or if it is
// just behind a split.
func (r *Replica) pauseFullFollowerLocked(m *Message) bool {
	kind := m.Raft.GetType()
	if m.FullBytes == 0 || (kind != raftpb.MsgAppResp && kind != raftpb.MsgHeartbeatResp) {
		return false
	}
	progress, known := r.progressLocked(m.From.Replica)
	if !known || m.Raft.GetTerm() != r.mu.term || progress.Match == r.mu.log.last || r.SizeBytes() < m.FullBytes {
		return false
	}
	if r.mu.log.truncatedIndex <= progress.Match && progress.Match < r.flow.splitIndex.Load() &&
		r.mu.log.bytesBehind(progress.Match) <= splitCatchUpBytes {
		return false
	}
	replicates := func(other kvpb.ReplicaDescriptor) bool {
		p, _ := r.progressLocked(other.Replica)
		return other.Replica != m.From.Replica && p.State == tracker.StateReplicate && !r.store.Silent(other.Store) &&
			r.store.PeerStatus(other.Store).Condition < kvpb.DiskFull
	}
	if !r.Descriptor().HasQuorum(replicates) || r.view.Load().lease.Holder.Replica == m.From.Replica {
		return false
	}
	faultinject.Reach(faultinject.FullFollowerPaused)
	r.mu.node.ReportUnreachable(uint64(m.From.Replica))
	return true
}

// hasRoomFor reports whether the store may receive a snapshot. A full store takes no new replicas. But a leader sends a
// snapshot to a full voter only with good reason, so that may use half of the remaining space. The store may have no
// such replica yet, if it has missed a split.
func (s *Store) hasRoomFor(snapshot *SnapshotHeader) bool {
	if !s.Engines.Full() {
		return true
	}
	usage, err := s.Engines.FS.GetDiskUsage(s.Engines.Dir)
	return votesIn(&snapshot.Descriptor, snapshot.To.Replica) && err == nil &&
		snapshot.SizeBytes < int64(usage.AvailBytes/2)
}
