package server

import (
	"slices"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// Replication counts the store's ranges that are short of live replicas.
//
// A range is underreplicated if one of its voters is not live, or if it has fewer voters than the cluster's size
// allows for. Only one node counts it, so that the counts of all nodes can be added: the leader, or the first live
// replica if there is no quorum. A range without a quorum is also unavailable, which every replica counts.
func (s *Server) Replication() (underreplicated, unavailable int) {
	for _, group := range s.store.ReplicaGroups() {
		d := group.Example
		if !d.HasQuorum(s.isLive) {
			unavailable += group.Ranges
			if first := slices.IndexFunc(d.Replicas, s.isLive); first >= 0 && d.Replicas[first].Node == s.Node {
				underreplicated += group.Ranges
			}
		} else if s.lacksVoters(d) {
			underreplicated += group.Led
		}
	}
	return underreplicated, unavailable
}

func (s *Server) isLive(r kvpb.ReplicaDescriptor) bool {
	return s.Directory == nil || s.Directory.HasLiveNode(r)
}

// lacksVoters reports whether a range has fewer live voters than it should.
func (s *Server) lacksVoters(d *kvpb.RangeDescriptor) bool {
	voters, liveVoters, wanted := 0, 0, 0
	for _, r := range d.Replicas {
		if r.Type != kvpb.Voter {
			continue
		}
		voters++
		if s.isLive(r) {
			liveVoters++
		}
	}
	// Falling short of a policy's higher factor is reported as a violation instead, because d may stand for a group of
	// ranges with different policies.
	s.withClusterView(func(p *allocator.ClusterView) {
		wanted = min(p.Wanted(voters, allocator.Policy{}), p.Wanted(voters, s.policyOf(d).Policy))
	})
	return liveVoters < max(voters, wanted)
}

// hasOnlyVoter reports whether the store can commit to one of its ranges without any other store.
func (s *Server) hasOnlyVoter() bool {
	return slices.ContainsFunc(s.store.ReplicaGroups(), func(g raftstore.ReplicaGroup) bool {
		return g.Example.HasQuorum(func(m kvpb.ReplicaDescriptor) bool { return m.Store == s.Store })
	})
}
