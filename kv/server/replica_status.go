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
	Serves                       bool `json:",omitempty"`
	Underreplicated, Unavailable bool `json:",omitempty"`
	// Lagging is the result of raftstore.Replica.Lagging, and also has Node while the replica waits for its repair.
	Lagging []kvpb.NodeID `json:",omitempty"`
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
		d, stats := raft.Descriptor(), raft.Statistics()
		status := ReplicaStatus{
			Descriptor: *d, Node: s.Node, Unavailable: !d.HasQuorum(s.isLive), Underreplicated: s.lacksVoters(d),
			LiveBytes: stats.LiveBytes, TotalBytes: stats.KeyBytes + stats.ValueBytes, Lagging: raft.Lagging(),
		}
		if lease := raft.Lease(now); lease.State == raftstore.LeaseExpired {
			_, status.Serves = raft.Leader()
		} else {
			status.Serves = lease.Mine
		}
		if raft.HasGaps() {
			status.Serves, status.Lagging = false, append(status.Lagging, s.Node)
		}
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
