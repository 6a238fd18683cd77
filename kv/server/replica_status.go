package server

import (
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// ReplicaStatus describes a range as one of its replicas sees it. It is sent between nodes as JSON.
type ReplicaStatus struct {
	Descriptor kvpb.RangeDescriptor
	Node       kvpb.NodeID
	// Serves is set if the replica holds the lease, or leads an idle range and will acquire it for the next request.
	Serves bool `json:",omitempty"`
	// Follows is set unless the replica is the Raft leader, which alone knows the progress of the others.
	Follows bool `json:",omitempty"`
	// Underreplicated, Unavailable and Lagging are as in rangeHealth.
	Underreplicated, Unavailable bool          `json:",omitempty"`
	Lagging                      []kvpb.NodeID `json:",omitempty"`
	// Violation describes how the range departs from its placement policy, if it does.
	Violation string `json:",omitempty"`
	// LiveBytes and TotalBytes are the logical sizes without and with old MVCC versions.
	LiveBytes, TotalBytes int64
	// Reads and Writes are moving averages of the requests per second.
	Reads, Writes float64 `json:",omitempty"`
}

// ReplicaStatuses describes up to limit replicas in key order, beginning at the key from. It wakes no idle range.
func (s *Server) ReplicaStatuses(from []byte, limit int) (all []ReplicaStatus) {
	now := s.Clock.Now()
	for _, raft := range s.store.ReplicasFrom(from, limit) {
		d, stats, progress := raft.Descriptor(), raft.Statistics(), raft.Progress()
		health := s.judge(d, progress)
		status := ReplicaStatus{
			Descriptor: *d, Node: s.Node, Follows: progress.Leader != s.Node,
			Unavailable: health.unavailable, Underreplicated: health.underreplicated, Lagging: health.lagging,
			LiveBytes: stats.LiveBytes, TotalBytes: stats.KeyBytes + stats.ValueBytes,
		}
		if lease := raft.Lease(now); lease.State == raftstore.LeaseExpired {
			_, status.Serves = raft.Leader()
		} else {
			status.Serves = lease.Mine
		}
		status.Serves = status.Serves && !progress.Damaged
		status.Violation = s.violation(raft, status.Serves)
		if r := s.acquireIfActive(raft); r != nil {
			rates := r.load.rates()
			status.Reads, status.Writes = rates.reads, rates.writes
			r.release()
		}
		all = append(all, status)
	}
	return all
}
