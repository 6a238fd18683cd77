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

// finishUpgrade moves the cluster's version up once every node runs a binary for
// it; see state.go for the two steps. The live node with the lowest id does it.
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
		return // the next turn tries again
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
		n.config.Logger.Debug("an upgrade is not final yet", "error", err)
	}
}

// isFirstLive reports whether no live node has a lower id.
func (n *Node) isFirstLive() bool {
	for _, s := range n.directory.Nodes() {
		if s.Live && s.Membership != cluster.Decommissioned {
			return s.ID == n.identity.Node
		}
	}
	return false
}

// obstacle says which node keeps the version from rising to v, as far as memory
// tells; "" if none does.
func (n *Node) obstacle(s *cluster.State, v version.Version) string {
	for _, node := range n.directory.Nodes() {
		if s.Membership(node.ID) != cluster.Decommissioned && node.Binary.OrFirst().Own < v {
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
			return fmt.Sprintf("node %d has not noted the upgrade yet", id)
		}
	}
	return ""
}

// lastNodeID returns the highest id that a node was ever given.
func (n *Node) lastNodeID(ctx context.Context) (kvpb.NodeID, error) {
	r, err := n.router.Send(ctx, &kvpb.BatchRequest{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: keys.NodeIDAllocator}},
	})
	if err != nil {
		return 0, err
	}
	value := r.Responses[0].Value
	if len(value) != 8 {
		return 0, fmt.Errorf("the counter of node ids is damaged: %x", value)
	}
	return kvpb.NodeID(binary.BigEndian.Uint64(value)), nil
}

type upgradeRequest struct{}

// UpgradeStatus is how far an upgrade has come.
type UpgradeStatus struct {
	// Version is the cluster's, Binary what the asked node runs.
	Version version.Version `json:"version"`
	Binary  version.Binary  `json:"binary"`
	// Held: the version does not rise by itself.
	Held bool `json:"held,omitempty"`
	// Obstacle says what the upgrade waits for; "" if nothing.
	Obstacle string `json:"obstacle,omitempty"`
}

func (n *Node) handleUpgrade(ctx context.Context, _ *upgradeRequest) (*UpgradeStatus, error) {
	if err := n.waitServing(); err != nil {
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
