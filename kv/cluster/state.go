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

// Membership is a node's administrative state. It is independent of liveness.
type Membership string

// A node is Active from its first start. A Decommissioning node is having its replicas and leases moved to other nodes.
// A Decommissioned node has no replicas, or has lost them, and can never rejoin.
const (
	Active          Membership = ""
	Decommissioning Membership = "decommissioning"
	Decommissioned  Membership = "decommissioned"
)

// Member is the cluster's durable record of a node.
type Member struct {
	Membership Membership `json:"membership,omitempty"`
	// Binary describes the binary that the node was last started with.
	Binary version.Binary `json:"binary"`
	// RPCAddress is the node's address at that start.
	RPCAddress string `json:"rpcAddress,omitempty"`
	// Store is the node's store.
	Store kvpb.StoreID `json:"store,omitempty"`
}

// Settings are the cluster-wide settings. A zero field selects the default.
type Settings struct {
	// ReplicationFactor is the number of voters of each range. The default is 3.
	ReplicationFactor int `json:"replicationFactor,omitempty"`
	// TimeUntilDead is how long a node must be unreachable before its replicas are re-replicated. The default is 5
	// minutes.
	TimeUntilDead time.Duration `json:"timeUntilDead,omitempty"`
	// FollowerReadLag is how far the closed timestamp lags behind the clock. The default is 3 s.
	FollowerReadLag time.Duration `json:"followerReadLag,omitempty"`
	// SnapshotRate limits the snapshots that a store sends, in bytes per second. The default is 52 MiB/s.
	SnapshotRate int64 `json:"snapshotRate,omitempty"`
	// ScrubInterval is the pause between two passes of a store's scrub. The default is 24 hours.
	ScrubInterval time.Duration `json:"scrubInterval,omitempty"`
	// ScrubRate limits the reads of a background scrub, in bytes per second. The default is 16 MiB/s.
	ScrubRate int64 `json:"scrubRate,omitempty"`
	// HoldVersion prevents the automatic finalization of an upgrade.
	HoldVersion bool `json:"holdVersion,omitempty"`
}

// State is the durable state that all nodes of a cluster share. It is a single value under keys.ClusterState that is
// only ever replaced by its next generation. That serializes conflicting changes, such as a node joining with an old
// binary while the cluster version is being raised. Copies are spread by gossip. A State is immutable once it is
// shared.
type State struct {
	// Generation counts the changes. It is 0 until the first node has stored the state.
	Generation int64           `json:"generation"`
	Version    version.Version `json:"version"`
	// Target is the version that the cluster is being upgraded to. All nodes run a binary that supports it, and no node
	// may be downgraded.
	Target   version.Version        `json:"target,omitempty"`
	Members  map[kvpb.NodeID]Member `json:"members,omitempty"`
	Settings Settings               `json:"settings"`
	// Recovery is the ID of the last recovery from a loss of quorum.
	Recovery string `json:"recovery,omitempty"`
}

// ReadState reads the cluster's state from the key space. It also returns the stored bytes, which a conditional write
// of a changed state expects. They are nil if no state has been stored yet. It fails if the read does, or if the stored
// state is malformed.
func ReadState(ctx context.Context, sender kv.Sender) (*State, []byte, error) {
	get := kvpb.Request{Kind: kvpb.Get, Key: keys.ClusterState}
	r, err := sender.Send(ctx, &kvpb.BatchRequest{Requests: []kvpb.Request{get}})
	if err != nil {
		return nil, nil, err
	}
	s, err := decodeState(r.Responses[0].Value)
	return s, r.Responses[0].Value, err
}

// decodeState decodes a state. Empty input yields the state of a cluster that has not stored one.
func decodeState(encoded []byte) (*State, error) {
	s := &State{Version: version.First}
	if len(encoded) > 0 {
		if err := json.Unmarshal(encoded, s); err != nil {
			return nil, fmt.Errorf("the stored cluster state is corrupt: %w", err)
		}
	}
	return s, nil
}

// Encode returns the stored form of the state.
func (s *State) Encode() ([]byte, error) { return json.Marshal(s) }

// Next returns a mutable copy of the state with the next generation.
func (s *State) Next() *State {
	next := *s
	next.Generation++
	next.Members = maps.Clone(s.Members)
	if next.Members == nil {
		next.Members = map[kvpb.NodeID]Member{}
	}
	return &next
}

// Membership returns a node's membership.
func (s *State) Membership(id kvpb.NodeID) Membership {
	if s == nil {
		return Active
	}
	return s.Members[id].Membership
}

// Laggards returns the nodes with IDs up to last that may still run a binary older than v. The cluster version cannot
// be raised to v while there are any.
func (s *State) Laggards(last kvpb.NodeID, v version.Version) []kvpb.NodeID {
	var all []kvpb.NodeID
	for id := kvpb.NodeID(1); id <= last; id++ {
		if m := s.Members[id]; m.Membership != Decommissioned && m.Binary.Own < v {
			all = append(all, id)
		}
	}
	return all
}

// PlanDecommission checks that the nodes ids can be decommissioned and returns the resulting state, or s itself if
// nothing changes. known lists the nodes that gossip knows. exists reports whether an ID was ever assigned.
// policyFactors are the replication factors of placement policies. The error is a *RefusedError.
func (s *State) PlanDecommission(
	ids []kvpb.NodeID, known []Status, exists func(kvpb.NodeID) bool, defaultFactor int, policyFactors []int,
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
		return next, nil // Only unreachable nodes are removed, so availability does not get worse.
	}
	for _, f := range policyFactors {
		if f <= before { // A policy that cannot be satisfied anyway is no obstacle.
			factor = max(factor, f)
		}
	}
	if left < factor {
		return nil, refused(
			fmt.Sprintf("only %d of %d live nodes would remain, but the replication factor is %d",
				left, before, factor),
			fmt.Sprintf("add nodes with cairn start --join=… (at least %d), and then try again", factor-left),
		)
	}
	return next, nil
}

// PlanRecommission returns the state in which the decommissioning of the nodes is canceled, or s itself if nothing
// changes. The error is a *RefusedError.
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
			return nil, refused(fmt.Sprintf("node %d was decommissioned and cannot rejoin the cluster", id),
				"to let the machine join as a new node, name a new directory with --store")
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

// PlanDecommissioned returns the state in which the nodes, which have no replicas left, are decommissioned.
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

// RefusedError rejects an operator's request or a node's attempt to join. Hint says what to do instead.
type RefusedError struct {
	Message string `json:"message"`
	Hint    string `json:"hint"`
	// Gone is true if the reason is that the node has been decommissioned.
	Gone bool `json:"gone,omitempty"`
}

func refused(message, hint string) *RefusedError { return &RefusedError{Message: message, Hint: hint} }

// Error implements error.
func (e *RefusedError) Error() string { return e.Message + "\n  " + e.Hint }

// These constants limit the values of settings.
const (
	maxReplicationFactor = 7
	minTimeUntilDead     = 10 * time.Second
	minFollowerReadLag   = 100 * time.Millisecond
	maxFollowerReadLag   = time.Hour
	minScrubInterval     = 10 * time.Second
	maxRateMiB           = 10_000
)

// SettingNames lists the names that Settings.Set and Settings.Get accept.
var SettingNames = []string{
	"follower_read_lag", "hold_version", "replication_factor", "scrub_interval", "scrub_rate", "snapshot_rate",
	"time_until_dead",
}

// Set parses and changes the named setting. It returns a *RefusedError for an invalid name or value.
func (s *Settings) Set(name, value string) error {
	switch name {
	case "replication_factor":
		var n int
		if _, err := fmt.Sscanf(value, "%d", &n); err != nil || fmt.Sprint(n) != value || n < 1 ||
			n > maxReplicationFactor || n%2 == 0 {
			return refused(fmt.Sprintf("replication_factor can't be %q", value),
				"use an odd number from 1 to 7; a range stays available while more than half of its replicas are")
		}
		s.ReplicationFactor = n
	case "time_until_dead":
		d, err := time.ParseDuration(value)
		if err != nil || d < minTimeUntilDead {
			return refused(fmt.Sprintf("time_until_dead can't be %q", value),
				fmt.Sprintf("use a duration of at least %s, such as 5m or 90s", minTimeUntilDead))
		}
		s.TimeUntilDead = d
	case "follower_read_lag":
		d, err := time.ParseDuration(value)
		if err != nil || d < minFollowerReadLag || d > maxFollowerReadLag {
			return refused(fmt.Sprintf("follower_read_lag can't be %q", value),
				fmt.Sprintf(
					"use a duration from %s to %s, such as 3s; transactions that run longer must refresh their "+
						"reads when they commit",
					minFollowerReadLag, maxFollowerReadLag,
				))
		}
		s.FollowerReadLag = d
	case "scrub_interval":
		d, err := time.ParseDuration(value)
		if err != nil || d < minScrubInterval {
			return refused(fmt.Sprintf("scrub_interval can't be %q", value),
				fmt.Sprintf("use a duration of at least %s, such as 24h", minScrubInterval))
		}
		s.ScrubInterval = d
	case "scrub_rate":
		return setRate(&s.ScrubRate, name, value)
	case "snapshot_rate":
		return setRate(&s.SnapshotRate, name, value)
	case "hold_version":
		switch value {
		case "on", "true":
			s.HoldVersion = true
		case "off", "false":
			s.HoldVersion = false
		default:
			return refused(fmt.Sprintf("hold_version cannot be %q", value), "use on or off")
		}
	default:
		return refused(fmt.Sprintf("there is no setting %q", name),
			fmt.Sprintf("the cluster's settings are %s", words(SettingNames)))
	}
	return nil
}

func setRate(bytesPerSecond *int64, name, value string) error {
	number, hasUnit := strings.CutSuffix(strings.TrimSuffix(value, "/s"), "MiB")
	n, err := strconv.ParseInt(number, 10, 64)
	if !hasUnit || err != nil || n < 1 || n > maxRateMiB {
		return refused(fmt.Sprintf("%s can't be %q", name, value),
			fmt.Sprintf("use a rate from 1MiB/s to %dMiB/s, such as 100MiB/s", maxRateMiB))
	}
	*bytesPerSecond = n << 20
	return nil
}

// Get returns the named setting as a string. If it is not set, Get returns the value from defaults.
func (s *Settings) Get(name string, defaults *Settings) string {
	switch name {
	case "replication_factor":
		return fmt.Sprint(cmp.Or(s.ReplicationFactor, defaults.ReplicationFactor))
	case "time_until_dead":
		return cmp.Or(s.TimeUntilDead, defaults.TimeUntilDead).String()
	case "follower_read_lag":
		return cmp.Or(s.FollowerReadLag, defaults.FollowerReadLag).String()
	case "scrub_interval":
		return cmp.Or(s.ScrubInterval, defaults.ScrubInterval).String()
	case "scrub_rate":
		return fmt.Sprintf("%dMiB/s", cmp.Or(s.ScrubRate, defaults.ScrubRate)>>20)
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
