package node

import (
	"context"
	"encoding/binary"
	"fmt"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// finishUpgrade raises the cluster version once every node runs a binary that supports it. state.go describes the two
// steps. Only the live node with the lowest ID does this.
func (n *Node) finishUpgrade(ctx context.Context) {
	s := n.directory.State()
	own := n.config.Binary.Own
	if s.Version >= own || s.Settings.HoldVersion || !n.isFirstLive() || n.obstacle(s, own) != "" {
		return
	}
	attempt, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	last, err := n.lastNodeID(attempt)
	if err != nil {
		return // The next round tries again.
	}
	_, err = n.changeState(attempt, func(s *cluster.State) (*cluster.State, error) {
		switch {
		case s.Version >= own || s.Settings.HoldVersion || len(s.Laggards(last, own)) > 0:
			return s, nil
		case s.Target < own:
			next := s.Next()
			next.Target = own
			return next, nil
		case n.obstacle(s, own) != "":
			return s, nil
		}
		next := s.Next()
		next.Version = own
		return next, nil
	})
	if err != nil && ctx.Err() == nil {
		n.config.Logger.Debug("failed to finalize the upgrade", "error", err)
	}
}

// isFirstLive reports whether this node has the lowest ID of all live nodes.
func (n *Node) isFirstLive() bool {
	for _, s := range n.directory.Nodes() {
		if s.Live && s.Membership != cluster.Decommissioned {
			return s.ID == n.identity.Node
		}
	}
	return false
}

// obstacle describes a node that prevents raising the cluster version to v, according to gossip. It returns "" if there
// is none.
func (n *Node) obstacle(s *cluster.State, v version.Version) string {
	for _, node := range n.directory.Nodes() {
		if s.Membership(node.ID) != cluster.Decommissioned && node.Binary.Own < v {
			return fmt.Sprintf("node %d runs an older binary (%s)", node.ID, node.Version)
		}
	}
	if s.Target < v {
		return ""
	}
	for id, m := range s.Members {
		if m.Membership == cluster.Decommissioned {
			continue
		}
		node, known := n.directory.Status(id)
		switch {
		case !known || !node.Live:
			return fmt.Sprintf("node %d does not answer: start it, or decommission it", id)
		case id == n.identity.Node && version.Version(n.accepted.Load()) < v, id != n.identity.Node &&
			node.Accepted < v:
			return fmt.Sprintf("node %d has not acknowledged the upgrade yet", id)
		}
	}
	return ""
}

// lastNodeID returns the highest node ID that has been assigned.
func (n *Node) lastNodeID(ctx context.Context) (kvpb.NodeID, error) {
	r, err := n.router.Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: keys.NodeIDAllocator}},
	})
	if err != nil {
		return 0, err
	}
	value := r.Responses[0].Value
	if len(value) != 8 {
		return 0, fmt.Errorf("the node ID counter is corrupt: %x", value)
	}
	return kvpb.NodeID(binary.BigEndian.Uint64(value)), nil
}

type upgradeRequest struct{}

// UpgradeStatus describes the progress of an upgrade.
type UpgradeStatus struct {
	// Version is the cluster version. Binary describes the binary of the node that responded.
	Version version.Version `json:"version"`
	Binary  version.Binary  `json:"binary"`
	// Held is true if hold_version prevents automatic finalization.
	Held bool `json:"held,omitempty"`
	// Obstacle explains what prevents finalization, or is empty.
	Obstacle string `json:"obstacle,omitempty"`
}

func (n *Node) handleUpgrade(ctx context.Context, _ *upgradeRequest) (*UpgradeStatus, error) {
	if err := n.checkServing(); err != nil {
		return nil, err
	}
	s, _, err := cluster.ReadState(ctx, n.router)
	if err != nil {
		return nil, err
	}
	n.directory.LearnState(s)
	status := &UpgradeStatus{Version: s.Version, Binary: n.config.Binary, Held: s.Settings.HoldVersion}
	if s.Version >= n.config.Binary.Own {
		return status, nil
	}
	status.Obstacle = n.obstacle(s, n.config.Binary.Own)
	if status.Obstacle == "" {
		last, err := n.lastNodeID(ctx)
		if err != nil {
			return nil, err
		}
		if behind := s.Laggards(last, n.config.Binary.Own); len(behind) > 0 {
			status.Obstacle = fmt.Sprintf(
				"node %d was not started with the new binary yet: start it, or decommission it", behind[0])
		}
	}
	return status, nil
}
