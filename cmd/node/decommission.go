package node

import (
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// What a membershipRequest asks for.
const (
	beginDecommission = "decommission"
	endDecommission   = "decommissioned"
	recommission      = "recommission"
	showMembership    = "show"
)

// membershipRequest changes or shows what the cluster has decided about nodes.
type membershipRequest struct {
	Action string        `json:"action"`
	Nodes  []kvpb.NodeID `json:"nodes"`
}

// MemberStatus is how far a node's decommissioning has come.
type MemberStatus struct {
	ID         kvpb.NodeID        `json:"id"`
	Membership cluster.Membership `json:"membership"`
	Live       bool               `json:"live"`
	// Replicas that ranges have on the node, as the directory of ranges says; of
	// them Stuck are of ranges most of whose replicas are on nodes that don't
	// answer.
	Replicas int `json:"replicas"`
	Stuck    int `json:"stuck,omitempty"`
}

type membershipResponse struct {
	Nodes []MemberStatus `json:"nodes"`
}

// errOldCluster is what an older node could not understand yet.
var errOldCluster = errors.New(
	"the cluster's upgrade is not final yet, and older nodes don't know of this\n  see: cairn upgrade status")

func (n *Node) handleMembership(ctx context.Context, r *membershipRequest) (*membershipResponse, error) {
	if err := n.waitServing(); err != nil {
		return nil, err
	}
	if !n.version.Active(version.Memberships) {
		return nil, errOldCluster
	}
	last, err := n.lastNodeID(ctx)
	if err != nil {
		return nil, err
	}
	exists := func(id kvpb.NodeID) bool { return id > 0 && id <= last }
	if r.Action == endDecommission {
		// Only what has no replicas any more.
		left, err := n.memberships(ctx, r.Nodes)
		if err != nil {
			return nil, err
		}
		for _, m := range left {
			if m.Replicas > 0 {
				return &membershipResponse{left}, nil
			}
		}
	}
	_, err = n.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		switch r.Action {
		case beginDecommission:
			return s.PlanDecommission(r.Nodes, n.directory.Nodes(), exists, allocator.DefaultReplicationFactor)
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
	if r.Action != showMembership {
		n.config.Logger.Info("memberships", "action", r.Action, "nodes", r.Nodes)
	}
	all, err := n.memberships(ctx, r.Nodes)
	if err != nil {
		return nil, err
	}
	return &membershipResponse{all}, nil
}

// metaPage is how many descriptors are read at once.
const metaPage = 10_000

// memberships counts the nodes' replicas in the directory of ranges.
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

// eachRange calls visit with each descriptor in the directory of ranges, until it returns an error.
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

// countReplicas adds a range's replicas to the nodes that have them.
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
