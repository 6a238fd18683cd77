package node

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rpc"
)

// These are the actions of a membershipRequest.
const (
	checkDecommission = "check" // fails if beginDecommission would
	beginDecommission = "decommission"
	endDecommission   = "decommissioned"
	recommission      = "recommission"
	showMembership    = "show"
)

// membershipRequest changes or queries the membership of nodes.
type membershipRequest struct {
	Action string        `json:"action"`
	Nodes  []kvpb.NodeID `json:"nodes"`
}

// MemberStatus describes the progress of a node's decommissioning.
type MemberStatus struct {
	ID         kvpb.NodeID        `json:"id"`
	Membership cluster.Membership `json:"membership"`
	Live       bool               `json:"live"`
	// Replicas is the number of the node's replicas according to the range directory. Stuck is how many of them belong
	// to ranges without a quorum.
	Replicas int `json:"replicas"`
	Stuck    int `json:"stuck,omitempty"`
}

type membershipResponse struct {
	Nodes []MemberStatus `json:"nodes"`
}

func (n *Node) handleMembership(ctx context.Context, r *membershipRequest) (*membershipResponse, error) {
	if err := n.checkServing(); err != nil {
		return nil, err
	}
	last, err := n.lastNodeID(ctx)
	if err != nil {
		return nil, err
	}
	exists := func(id kvpb.NodeID) bool { return id > 0 && id <= last }
	if r.Action == endDecommission {
		// A node is marked as decommissioned only if it has no replicas.
		left, err := n.memberships(ctx, r.Nodes)
		if err != nil {
			return nil, err
		}
		for _, m := range left {
			if m.Replicas > 0 {
				return &membershipResponse{left}, nil
			}
		}
		// The clients leave first, because the other nodes refuse a decommissioned one.
		if !n.dismissClientsOf(ctx, r.Nodes) {
			return &membershipResponse{left}, nil
		}
		n.forewarn(ctx, r.Nodes)
	}
	_, err = n.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		switch r.Action {
		case checkDecommission, beginDecommission:
			next, err := s.PlanDecommission(r.Nodes, n.directory.Nodes(), exists, allocator.DefaultReplicationFactor,
				n.kv.PolicyFactors())
			if r.Action == checkDecommission {
				return s, err
			}
			return next, err
		case endDecommission:
			return s.PlanDecommissioned(r.Nodes), nil
		case recommission:
			return s.PlanRecommission(r.Nodes, exists)
		}
		return s, nil
	})
	if err != nil {
		return nil, err
	}
	if r.Action != showMembership && r.Action != checkDecommission {
		n.config.Logger.Info("changed node membership", "action", r.Action, "nodes", r.Nodes)
	}
	all, err := n.memberships(ctx, r.Nodes)
	if err != nil {
		return nil, err
	}
	return &membershipResponse{all}, nil
}

// forewarn makes nodes read the cluster state, so that they expect their removal; see noteDecommissioned. One that
// misses this and all gossip keeps running without serving.
func (n *Node) forewarn(ctx context.Context, ids []kvpb.NodeID) {
	for _, id := range ids {
		if s, _ := n.directory.Status(id); s.Live && id != n.identity.Node {
			attempt, cancel := context.WithTimeout(ctx, silentAfter)
			_, _ = rpc.Call[membershipRequest, membershipResponse](attempt, n.dialer, s.RPCAddress, callMembership,
				&membershipRequest{Action: showMembership})
			cancel()
		}
	}
}

// metaPage is the number of range descriptors that one scan reads.
const metaPage = 10_000

// memberships returns the status of nodes. It counts their replicas in the range directory.
func (n *Node) memberships(ctx context.Context, ids []kvpb.NodeID) ([]MemberStatus, error) {
	all := make([]MemberStatus, len(ids))
	for i, id := range ids {
		s, _ := n.directory.Status(id)
		all[i] = MemberStatus{ID: id, Membership: n.directory.State().Membership(id), Live: s.Live}
	}
	live := map[kvpb.NodeID]bool{}
	for _, s := range n.directory.Nodes() {
		live[s.ID] = s.Live
	}
	err := n.eachRange(ctx, func(d *kvpb.RangeDescriptor) error {
		countReplicas(all, d, live)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// eachRange calls visit for each descriptor in the range directory, until visit returns an error.
func (n *Node) eachRange(ctx context.Context, visit func(*kvpb.RangeDescriptor) error) error {
	for span := (&kvpb.Span{Key: keys.MetaMin, EndKey: keys.MetaMax}); span != nil; {
		r, err := n.router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{MaxKeys: metaPage},
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}})
		if err != nil {
			return err
		}
		for _, row := range r.Responses[0].Rows {
			var d kvpb.RangeDescriptor
			if err := d.Unmarshal(row.Value); err != nil {
				return err
			}
			if err := visit(&d); err != nil {
				return err
			}
		}
		span = r.Responses[0].Resume
	}
	return nil
}

// countReplicas adds the replicas of one range to the counts in all.
func countReplicas(all []MemberStatus, d *kvpb.RangeDescriptor, live map[kvpb.NodeID]bool) {
	answering := 0
	for _, m := range d.Replicas {
		if live[m.Node] {
			answering++
		}
	}
	for _, m := range d.Replicas {
		if i := slices.IndexFunc(all, func(s MemberStatus) bool { return s.ID == m.Node }); i >= 0 {
			all[i].Replicas++
			if 2*answering <= len(d.Replicas) {
				all[i].Stuck++
			}
		}
	}
}
