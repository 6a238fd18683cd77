package server

import (
	"slices"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// rangeHealth is one replica's verdict on its range.
type rangeHealth struct {
	// underreplicated is set if a voter is missing, down, lagging or damaged, or if there is no leader to vouch for
	// the voters. unavailable is set if too few voters could acknowledge a write.
	underreplicated, unavailable bool
	// counts is set if the node's metric of underreplicated ranges covers the range. It normally does so only on the
	// leader, so that the nodes' values can be added. But a replica always counts a fault that only it may know of.
	counts bool
	// lagging lists the nodes whose voters lag or are damaged.
	lagging []kvpb.NodeID
}

// judge is the only source of a range's health, for the metrics, cairn.ranges, the nodes' statuses and drains.
func (s *Server) judge(d *kvpb.RangeDescriptor, p raftstore.Progress) (h rangeHealth) {
	if faultinject.Broken(faultinject.HealthFollowsProgress) {
		p.Lagging = nil
	}
	isUp := func(m kvpb.ReplicaDescriptor) bool {
		return s.isLive(m) && s.store.PeerStatus(m.Store).Reachability != liveness.Down
	}
	isCurrent := func(m kvpb.ReplicaDescriptor) bool { return isUp(m) && !slices.Contains(p.Lagging, m.Node) }
	led, votes := false, false
	for _, m := range d.Replicas {
		if m.Type == kvpb.Learner {
			continue
		}
		led = led || (m.Node == p.Leader && isUp(m))
		votes = votes || m.Node == s.Node
		if slices.Contains(p.Lagging, m.Node) || (p.Damaged && m.Node == s.Node) {
			h.lagging = append(h.lagging, m.Node)
		}
	}
	h.unavailable = !d.HasQuorum(isCurrent)
	h.underreplicated = h.unavailable || !led || len(h.lagging) > 0 || s.lacksVoters(d, isUp)
	standsIn := votes && (!led || p.Damaged)
	h.counts = p.Leader == s.Node || standsIn
	return h
}

// countUnhealthy sets Underreplicated, Unavailable and Lagging.
func (s *Server) countUnhealthy(t *Statistics) {
	for _, group := range s.store.ReplicaGroups() {
		h := s.judge(group.Example, group.Progress)
		if h.unavailable {
			t.Unavailable += group.Ranges
		}
		if h.underreplicated && h.counts {
			t.Underreplicated += group.Ranges
		}
		t.Lagging = append(t.Lagging, h.lagging...)
	}
	slices.Sort(t.Lagging)
	t.Lagging = slices.Compact(t.Lagging)
}

func (s *Server) isLive(r kvpb.ReplicaDescriptor) bool {
	return s.Directory == nil || s.Directory.HasLiveNode(r)
}

// lacksVoters reports whether a range has fewer live voters than it should.
func (s *Server) lacksVoters(d *kvpb.RangeDescriptor, isUp func(kvpb.ReplicaDescriptor) bool) bool {
	voters, liveVoters, wanted := 0, 0, 0
	for _, r := range d.Replicas {
		if r.Type != kvpb.Voter {
			continue
		}
		voters++
		if isUp(r) {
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
