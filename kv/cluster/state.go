package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// Membership is what the cluster has decided about a node, whether or not it
// lives.
type Membership string

// Memberships. A node is Active from its first start. Decommissioning nodes lose
// their replicas and leases to others; Decommissioned ones have none, or have
// lost them, and are refused permanently.
const (
	Active          Membership = ""
	Decommissioning Membership = "decommissioning"
	Decommissioned  Membership = "decommissioned"
)

// Member is what the cluster keeps of a node.
type Member struct {
	Membership Membership `json:"membership,omitempty"`
	// Binary is what the node was last started with.
	Binary version.Binary `json:"binary"`
	// RPCAddress is where it listened then.
	RPCAddress string `json:"rpcAddress,omitempty"`
	// Store is the node's store, or 0 if an older binary wrote the record.
	Store kvpb.StoreID `json:"store,omitempty"`
}

// Settings hold for the whole cluster.
type Settings struct {
	// ReplicationFactor is how many voters a range has; 0: 3.
	ReplicationFactor int `json:"replicationFactor,omitempty"`
	// TimeUntilDead is how long a node is silent before its replicas are made
	// anew; 0: 5 minutes.
	TimeUntilDead time.Duration `json:"timeUntilDead,omitempty"`
	// FollowerReadLag is how old a moment must be for all replicas to answer reads of it;
	// 0: 3 s.
	FollowerReadLag time.Duration `json:"followerReadLag,omitempty"`
	// SnapshotRate is how many bytes a second a store sends of ranges that move; 0: 52 MiB.
	SnapshotRate int64 `json:"snapshotRate,omitempty"`
	// HoldVersion keeps the cluster's version from rising by itself.
	HoldVersion bool `json:"holdVersion,omitempty"`
}

// State is what all nodes of a cluster share and must not forget. It is one
// value under keys.ClusterState, which is replaced as a whole and only by the
// next generation: so changes that exclude each other (a node joins, another
// binary is refused) are ordered. Copies travel with the exchange between
// nodes. A State is immutable once it is shared.
type State struct {
	// Generation counts the changes; 0: a cluster of version.First, which has none.
	Generation int64           `json:"generation"`
	Version    version.Version `json:"version"`
	// Target is what the version is about to rise to: all nodes run a binary for
	// it, and none may go back to an older one.
	Target   version.Version        `json:"target,omitempty"`
	Members  map[kvpb.NodeID]Member `json:"members,omitempty"`
	Settings Settings               `json:"settings"`
	// Recovery is the ID of the last recovery from a loss of quorum.
	Recovery string `json:"recovery,omitempty"`
}

// ReadState reads the cluster's state from the key space. It also returns the stored bytes, which a conditional write
// of a changed state expects. They are nil if no state has been stored yet.
func ReadState(ctx context.Context, sender kv.Sender) (*State, []byte, error) {
	get := kvpb.Request{Kind: kvpb.Get, Key: keys.ClusterState}
	r, err := sender.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{get}})
	if err != nil {
		return nil, nil, err
	}
	s, err := decodeState(r.Responses[0].Value)
	return s, r.Responses[0].Value, err
}

// decodeState reads a state; no bytes are the state of a cluster that has none.
func decodeState(encoded []byte) (*State, error) {
	s := &State{}
	if len(encoded) > 0 {
		if err := json.Unmarshal(encoded, s); err != nil {
			return nil, fmt.Errorf("the cluster's state is damaged: %w", err)
		}
	}
	s.Version = max(s.Version, version.First)
	return s, nil
}

// Encode writes the state as decodeState reads it.
func (s *State) Encode() ([]byte, error) { return json.Marshal(s) }

// Next returns a copy of the state that may be changed, of the next generation.
func (s *State) Next() *State {
	next := *s
	next.Generation++
	if next.Members = maps.Clone(s.Members); next.Members == nil {
		next.Members = map[kvpb.NodeID]Member{}
	}
	return &next
}

// Membership returns what is decided about a node.
func (s *State) Membership(id kvpb.NodeID) Membership {
	if s == nil {
		return Active
	}
	return s.Members[id].Membership
}

// Laggards returns the ids of the nodes, among those that were ever given one (up
// to last), that may still run a binary older than v: the cluster's version can't
// rise to v while there are any.
func (s *State) Laggards(last kvpb.NodeID, v version.Version) []kvpb.NodeID {
	var all []kvpb.NodeID
	for id := kvpb.NodeID(1); id <= last; id++ {
		if m := s.Members[id]; m.Membership != Decommissioned && m.Binary.OrFirst().Own < v {
			all = append(all, id)
		}
	}
	return all
}

// PlanDecommission checks whether nodes can be decommissioned in a cluster of
// those that are known, and returns the state afterwards; the same state if
// there is nothing to change. exists tells whether a node with the id was ever
// there.
func (s *State) PlanDecommission(
	ids []kvpb.NodeID, known []Status, exists func(kvpb.NodeID) bool, defaultFactor int,
) (*State, error) {
	if len(ids) == 0 {
		return nil, refused("no node is named", "name the nodes by their ids, which cairn node ls shows")
	}
	next, changed := s.Next(), false
	for _, id := range ids {
		if !exists(id) {
			return nil, refused(fmt.Sprintf("there is no node %d", id), "cairn node ls shows the cluster's nodes")
		}
		if next.Membership(id) == Active {
			m := next.Members[id]
			m.Membership = Decommissioning
			next.Members[id], changed = m, true
		}
	}
	if !changed {
		return s, nil
	}
	factor := s.Settings.ReplicationFactor
	if factor == 0 {
		factor = defaultFactor
	}
	left, before := 0, 0
	for _, n := range known {
		if n.Live {
			if s.Membership(n.ID) == Active {
				before++
			}
			if next.Membership(n.ID) == Active {
				left++
			}
		}
	}
	if before < factor && left == before {
		return next, nil // only nodes that are not there: nothing gets worse
	}
	if left < factor {
		return nil, refused(
			fmt.Sprintf("of %d live nodes %d would be left, and each range has %d replicas on as many nodes", before,
				left, factor),
			fmt.Sprintf("start %d more first (cairn start --join=…), then decommission again", factor-left),
		)
	}
	return next, nil
}

// PlanRecommission is the other way round: nodes that are being decommissioned
// stay.
func (s *State) PlanRecommission(ids []kvpb.NodeID, exists func(kvpb.NodeID) bool) (*State, error) {
	if len(ids) == 0 {
		return nil, refused("no node is named", "name the nodes by their ids, which cairn node ls shows")
	}
	next, changed := s.Next(), false
	for _, id := range ids {
		m := next.Members[id]
		switch {
		case !exists(id):
			return nil, refused(fmt.Sprintf("there is no node %d", id), "cairn node ls shows the cluster's nodes")
		case m.Membership == Decommissioned:
			return nil, refused(fmt.Sprintf("node %d was decommissioned: it is no part of the cluster any more", id),
				"to bring the machine back start it with an empty --store: it joins as a new node")
		case m.Membership == Decommissioning:
			m.Membership = Active
			next.Members[id], changed = m, true
		}
	}
	if !changed {
		return s, nil
	}
	return next, nil
}

// PlanDecommissioned ends the decommissioning of nodes without replicas.
func (s *State) PlanDecommissioned(ids []kvpb.NodeID) *State {
	next, changed := s.Next(), false
	for _, id := range ids {
		if m := next.Members[id]; m.Membership == Decommissioning {
			m.Membership = Decommissioned
			next.Members[id], changed = m, true
		}
	}
	if !changed {
		return s
	}
	return next
}

// PlanLost decommissions nodes whose data is permanently lost, whether or not ranges still have replicas on them. It
// returns the same state if there is nothing to change.
func (s *State) PlanLost(lost []kvpb.ReplicaTarget) *State {
	next, changed := s.Next(), false
	for _, t := range lost {
		if m := next.Members[t.Node]; m.Membership != Decommissioned || m.Store != t.Store {
			m.Membership, m.Store = Decommissioned, t.Store
			next.Members[t.Node], changed = m, true
		}
	}
	if !changed {
		return s
	}
	return next
}

// RefusedError: what was asked for can't be, and what can.
type RefusedError struct {
	Message string `json:"message"`
	Hint    string `json:"hint"`
	// Gone: because the node was decommissioned.
	Gone bool `json:"gone,omitempty"`
}

func refused(message, hint string) *RefusedError { return &RefusedError{Message: message, Hint: hint} }

// Error implements error.
func (e *RefusedError) Error() string { return e.Message + "\n  " + e.Hint }

// Bounds of settings.
const (
	maxReplicationFactor = 7
	minTimeUntilDead     = 10 * time.Second
	minFollowerReadLag   = 100 * time.Millisecond
	maxFollowerReadLag   = time.Hour
	maxSnapshotMiB       = 10_000
)

// SettingNames are the names that Settings.Set and Get take.
var SettingNames = []string{
	"follower_read_lag", "hold_version", "replication_factor", "snapshot_rate", "time_until_dead",
}

// Set changes one setting, by its name.
func (s *Settings) Set(name, value string) error {
	switch name {
	case "replication_factor":
		var n int
		if _, err := fmt.Sscanf(value, "%d", &n); err != nil || fmt.Sprint(n) != value || n < 1 ||
			n > maxReplicationFactor || n%2 == 0 {
			return refused(fmt.Sprintf("replication_factor can't be %q", value),
				"it is an odd number up to 7: of n replicas fewer than half may be lost")
		}
		s.ReplicationFactor = n
	case "time_until_dead":
		d, err := time.ParseDuration(value)
		if err != nil || d < minTimeUntilDead {
			return refused(fmt.Sprintf("time_until_dead can't be %q", value),
				fmt.Sprintf("it is a time of %s or more, as in 5m or 90s", minTimeUntilDead))
		}
		s.TimeUntilDead = d
	case "follower_read_lag":
		d, err := time.ParseDuration(value)
		if err != nil || d < minFollowerReadLag || d > maxFollowerReadLag {
			return refused(fmt.Sprintf("follower_read_lag can't be %q", value),
				fmt.Sprintf(
					"it is a time from %s to %s, as in 3s: transactions that take longer check at their end what "+
						"they have read",
					minFollowerReadLag, maxFollowerReadLag,
				))
		}
		s.FollowerReadLag = d
	case "snapshot_rate":
		number, hasUnit := strings.CutSuffix(strings.TrimSuffix(value, "/s"), "MiB")
		n, err := strconv.ParseInt(number, 10, 64)
		if !hasUnit || err != nil || n < 1 || n > maxSnapshotMiB {
			return refused(fmt.Sprintf("snapshot_rate can't be %q", value),
				fmt.Sprintf("it is a rate from 1MiB/s to %dMiB/s, as in 100MiB/s", maxSnapshotMiB))
		}
		s.SnapshotRate = n << 20
	case "hold_version":
		switch value {
		case "on", "true":
			s.HoldVersion = true
		case "off", "false":
			s.HoldVersion = false
		default:
			return refused(fmt.Sprintf("hold_version can't be %q", value), "it is on or off")
		}
	default:
		return refused(fmt.Sprintf("there is no setting %q", name),
			fmt.Sprintf("the cluster's settings are %s", words(SettingNames)))
	}
	return nil
}

// Get returns a setting as text; defaults stand in for what is not set.
func (s *Settings) Get(name string, defaults *Settings) string {
	switch name {
	case "replication_factor":
		return fmt.Sprint(cmp.Or(s.ReplicationFactor, defaults.ReplicationFactor))
	case "time_until_dead":
		return cmp.Or(s.TimeUntilDead, defaults.TimeUntilDead).String()
	case "follower_read_lag":
		return cmp.Or(s.FollowerReadLag, defaults.FollowerReadLag).String()
	case "snapshot_rate":
		return fmt.Sprintf("%dMiB/s", cmp.Or(s.SnapshotRate, defaults.SnapshotRate)>>20)
	case "hold_version":
		if s.HoldVersion {
			return "on"
		}
		return "off"
	}
	return ""
}

func words(names []string) string {
	names = slices.Clone(names)
	text := ""
	for i, n := range names {
		switch {
		case i == 0:
		case i == len(names)-1:
			text += " and "
		default:
			text += ", "
		}
		text += n
	}
	return text
}
