package node

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/closedts"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/settings"
)

// settingsRequest changes a cluster setting. If Name is empty, it only lists the settings.
type settingsRequest struct {
	Name  string `json:"name,omitempty"`
	Value string `json:"value,omitempty"`
}

// Setting is a cluster setting with its current value.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

type settingsResponse struct {
	Settings []Setting `json:"settings"`
}

func (n *Node) handleSettings(ctx context.Context, r *settingsRequest) (*settingsResponse, error) {
	if err := n.checkServing(); err != nil {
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
		if next.Settings == s.Settings {
			return s, nil
		}
		return next, nil
	})
	if err != nil {
		return nil, err
	}
	if r.Name != "" {
		n.config.Logger.Info("changed a cluster setting", "name", r.Name, "value", r.Value)
		n.flushEvents(ctx)
	}
	var all []Setting
	for _, name := range cluster.SettingNames {
		all = append(all, Setting{name, s.Settings.Get(name, defaultSettings())})
	}
	return &settingsResponse{all}, nil
}

func defaultSettings() *cluster.Settings {
	return &cluster.Settings{
		ReplicationFactor: allocator.DefaultReplicationFactor, TimeUntilDead: allocator.DefaultTimeUntilDead,
		FollowerReadLag: closedts.DefaultLag, SnapshotRate: raftstore.DefaultSnapshotBytesPerSecond,
		ScrubInterval: raftstore.DefaultScrubInterval, ScrubRate: raftstore.DefaultScrubBytesPerSecond,
	}
}

// RestoreSettings implements feature.Topology. It leaves out hold_version, which belongs to an upgrade of the original.
func (t topology) RestoreSettings(ctx context.Context, restored []byte) error {
	_, err := t.node.changeState(ctx, func(s *cluster.State) (*cluster.State, error) {
		own, err := json.Marshal(s.Settings) // This omits the settings that have not been set.
		if err != nil {
			return nil, err
		}
		next := s.Next()
		for _, source := range [][]byte{restored, own} {
			if err := json.Unmarshal(source, &next.Settings); err != nil {
				return nil, err
			}
		}
		next.Settings.HoldVersion = s.Settings.HoldVersion
		if next.Settings == s.Settings {
			return s, nil
		}
		return next, nil
	})
	return err
}

// DefaultIsolation returns the isolation level of the sessions whose role, database and client have not chosen one.
func (n *Node) DefaultIsolation() string {
	p := settings.Builtin("default_transaction_isolation")
	if first := n.catalog.Role(catalog.BootstrapSuperuserID); first != nil {
		for _, setting := range first.CommonSettings {
			if level, ok := strings.CutPrefix(setting, p.Name+"="); ok {
				return level
			}
		}
	}
	return p.Default
}

// closedLag returns how far closed timestamps lag behind the clock. It costs one atomic load.
func (n *Node) closedLag() time.Duration {
	return cmp.Or(time.Duration(n.followerReadLag.Load()), closedts.DefaultLag)
}

// followerReadAge returns how old a timestamp must be for followers to serve reads at it under normal conditions. It
// includes the time for a closed timestamp to reach them.
func (n *Node) followerReadAge() time.Duration { return n.closedLag() + closedts.Slack }

// distance returns the diversity of this node's and another node's localities, from 0 to 1.
func (n *Node) distance(to kvpb.NodeID) float64 {
	other, known := n.directory.Status(to)
	if !known {
		return 1
	}
	// Each node validates its locality when it starts.
	here, _ := allocator.ParseLocality(n.config.Locality)
	there, _ := allocator.ParseLocality(other.Locality)
	return allocator.Diversity(here, there)
}
