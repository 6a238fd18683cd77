package node

import (
	"cmp"
	"context"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/closedts"
)

// settingsRequest changes a setting of the cluster, or shows all: without a name.
type settingsRequest struct {
	Name  string `json:"name,omitempty"`
	Value string `json:"value,omitempty"`
}

// Setting is a setting of the cluster with its present value.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

type settingsResponse struct {
	Settings []Setting `json:"settings"`
}

func (n *Node) handleSettings(ctx context.Context, r *settingsRequest) (*settingsResponse, error) {
	if err := n.waitServing(); err != nil {
		return nil, err
	}
	s, err := n.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		if r.Name == "" {
			return s, nil
		}
		next := s.Next()
		if err := next.Settings.Set(r.Name, r.Value); err != nil {
			return nil, err
		}
		// Older nodes know nothing of settings and would work against them, except
		// for the one that is about the upgrade itself.
		if r.Name != "hold_version" && !n.version.Active(version.Memberships) {
			return nil, errOldCluster
		}
		if next.Settings == s.Settings {
			return s, nil
		}
		return next, nil
	})
	if err != nil {
		return nil, err
	}
	if r.Name != "" {
		n.config.Logger.Info("a setting of the cluster", "name", r.Name, "value", r.Value)
	}
	defaults := cluster.Settings{
		ReplicationFactor: allocator.DefaultReplicationFactor, TimeUntilDead: allocator.DefaultTimeUntilDead,
		FollowerReadLag: closedts.DefaultLag, SnapshotRate: raftstore.DefaultSnapshotBytesPerSecond,
	}
	var all []Setting
	for _, name := range cluster.SettingNames {
		all = append(all, Setting{name, s.Settings.Get(name, &defaults)})
	}
	return &settingsResponse{all}, nil
}

// closedLag is how old a moment must be for all replicas to answer reads of it. It costs
// an atomic load.
func (n *Node) closedLag() time.Duration {
	return cmp.Or(time.Duration(n.followerReadLag.Load()), closedts.DefaultLag)
}

// followerReadAge is how old a moment must be for all replicas to know that they can
// answer reads of it, where nothing goes wrong.
func (n *Node) followerReadAge() time.Duration { return n.closedLag() + closedts.Slack }

// distance says how far another node is away, by both localities.
func (n *Node) distance(to kvpb.NodeID) float64 {
	other, known := n.directory.Status(to)
	if !known {
		return 1
	}
	// What a node says of its locality was checked when it started.
	here, _ := allocator.ParseLocality(n.config.Locality)
	there, _ := allocator.ParseLocality(other.Locality)
	return allocator.Diversity(here, there)
}
