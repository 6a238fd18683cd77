// Package cluster implements gossip and cluster membership. It tracks the addresses, liveness and store metrics of all
// nodes, and the location of the first range.
//
// Each node owns one record, increments its Heartbeat once per second, and exchanges records with a few peers: it sends
// a digest and receives the records that are newer (anti-entropy, as in Van Renesse et al., "Astrolabe", 2003). A peer
// is live while its heartbeat keeps increasing, as measured by the local clock. The wall clocks of different nodes are
// never compared.
//
//	cmd/node ticks ─→ Directory.Beat ─→ Exchange over kv/rpc ─→ peer's Directory.Answer
//	                          Directory.Learn  ←──────────────────────┘
//
// Gossip also carries the cluster's State: its version, members and settings. The authoritative copy is in the key
// space, and each node caches the newest copy that it has received.
//
// A Directory performs no I/O. It is safe for concurrent use.
package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/timekeeper"
	"github.com/cairndb/cairn/kv/version"
)

// UnsteadyFor is how long a node counts as unsteady after it returns from an outage. The allocator moves no replicas or
// leases to an unsteady node.
const UnsteadyFor = 30 * time.Second

// DeadAfter is how long a node remains live after its heartbeat last increased.
const DeadAfter = 4 * time.Second

// Store is a store's size and load as its node last reported it.
type Store struct {
	ID kvpb.StoreID `json:"id"`
	// At is the node's wall time in nanoseconds when the metrics were collected.
	At             int64 `json:"at,omitempty"`
	CapacityBytes  int64 `json:"capacityBytes"`
	AvailableBytes int64 `json:"availableBytes"`
	UsedBytes      int64 `json:"usedBytes"`
	Ranges         int   `json:"ranges"`
	Leases         int   `json:"leases"`
	// Reads and Writes are moving averages in requests per second.
	Reads  float64 `json:"reads,omitempty"`
	Writes float64 `json:"writes,omitempty"`
	// Scans is the work of large scans, as an equivalent number of requests per second.
	Scans float64 `json:"scans,omitempty"`
	// Unreplicated is set if the store has the only voter of some range.
	Unreplicated bool `json:"unreplicated,omitempty"`
}

// Node is a node's record. Only the node itself changes it.
type Node struct {
	ID kvpb.NodeID `json:"id"`
	// Incarnation is the node's wall time in nanoseconds when it started. Heartbeat increases within an incarnation.
	// Records are ordered by the pair.
	Incarnation int64  `json:"incarnation"`
	Heartbeat   int64  `json:"heartbeat"`
	RPCAddress  string `json:"rpcAddress"`
	SQLAddress  string `json:"sqlAddress"`
	HTTPAddress string `json:"httpAddress"`
	Locality    string `json:"locality,omitempty"`
	Version     string `json:"version"`
	// Binary is the range of cluster versions that the node supports.
	Binary version.Binary `json:"binary"`
	// Accepted is the version of the oldest binary that may still be started on the
	// node's store.
	Accepted version.Version `json:"accepted,omitempty"`
	// StartedAt is measured by the node's own clock, like the timestamps of its transactions.
	StartedAt time.Time `json:"startedAt"`
	Draining  bool      `json:"draining,omitempty"`
	Stores    []Store   `json:"stores"`

	Condition kvpb.Condition `json:"condition,omitempty"`
	Delays    Delays         `json:"delays,omitzero"`
	// ClockError is how far the system clock is ahead of the cluster's time, if that exceeds the maximum offset.
	ClockError time.Duration `json:"clockError,omitempty"`
	// BrokenLinks lists the nodes that this one reaches only through a third.
	BrokenLinks []kvpb.NodeID `json:"brokenLinks,omitempty"`
	// Lagging lists the nodes that lack data of a range that this one leads.
	Lagging []kvpb.NodeID `json:"lagging,omitempty"`
}

// Problem describes what is wrong with a running node, or returns "".
func (n *Node) Problem() string {
	switch {
	case n.Condition != kvpb.Healthy:
		return n.Condition.String()
	case n.ClockError > 0:
		return fmt.Sprintf("system clock is %s ahead", n.ClockError)
	case n.ClockError < 0:
		return fmt.Sprintf("system clock is %s behind", -n.ClockError)
	case len(n.BrokenLinks) > 0:
		return "no link to node " + strings.ReplaceAll(strings.Trim(fmt.Sprint(n.BrokenLinks), "[]"), " ", ", ")
	}
	return ""
}

func (n *Node) newerThan(incarnation, heartbeat int64) bool {
	return n.Incarnation > incarnation || (n.Incarnation == incarnation && n.Heartbeat > heartbeat)
}

// Seen is an entry of a digest. It identifies the newest record that the sender has of one node.
type Seen struct {
	ID          kvpb.NodeID `json:"id"`
	Incarnation int64       `json:"incarnation"`
	Heartbeat   int64       `json:"heartbeat"`
}

// ExchangeRequest is a gossip request.
type ExchangeRequest struct {
	ClusterID string `json:"clusterId"`
	From      Node   `json:"from"`
	Digest    []Seen `json:"digest"`
	// FirstRange is the sender's newest descriptor of the range that holds the range directory, or nil.
	FirstRange *kvpb.RangeDescriptor `json:"firstRange,omitempty"`
	// StateGeneration is the generation of the sender's copy of the cluster state.
	StateGeneration int64 `json:"stateGeneration,omitempty"`
}

// ExchangeResponse has the records that are newer than the request's digest.
type ExchangeResponse struct {
	ClusterID string `json:"clusterId"`
	// From is the peer that answers. It is 0 in release 0.1.
	From kvpb.NodeID `json:"from,omitempty"`
	// Time is the state of the peer's clocks when it answered.
	Time timekeeper.Reading `json:"time,omitzero"`
	// Clock takes the place of Time in release 0.1. It is the peer's physical time in nanoseconds, or 0.
	Clock      int64                 `json:"clock,omitempty"`
	Nodes      []Node                `json:"nodes"`
	FirstRange *kvpb.RangeDescriptor `json:"firstRange,omitempty"`
	// Stalled is set if the peer's disk is stalled, so that requests to it may hang.
	Stalled bool `json:"stalled,omitempty"`
	// StateGeneration is always set. State is set only if the sender's copy is older.
	StateGeneration int64  `json:"stateGeneration,omitempty"`
	State           *State `json:"state,omitempty"`
	// Refused explains why the sender cannot be a member of the cluster. If it is set, the other fields are empty.
	Refused *RefusedError `json:"refused,omitempty"`
}

type entry struct {
	node Node
	// risen is the local time at which a newer record last arrived.
	risen time.Time
	// steady is the time at which the node stops being unsteady.
	steady time.Time
	// failed is the time of the last NoteOutage.
	failed time.Time
}

// Directory is a node's gossiped view of the cluster.
type Directory struct {
	clusterID string
	now       func() time.Time

	mu         sync.Mutex
	self       Node                         // guarded by mu
	peers      map[kvpb.NodeID]*entry       // guarded by mu; without self
	stores     map[kvpb.StoreID]kvpb.NodeID // guarded by mu
	firstRange *kvpb.RangeDescriptor        // guarded by mu; immutable once set
	state      *State                       // guarded by mu; immutable once set
	// lowered is when the replication factor last changed from factorBefore to 1. Both are guarded by mu.
	lowered      time.Time
	factorBefore int
}

// NewDirectory returns the directory of a node. now must not run backwards.
func NewDirectory(clusterID string, self Node, now func() time.Time) *Directory {
	d := &Directory{clusterID: clusterID, now: now, self: self,
		peers: map[kvpb.NodeID]*entry{}, stores: map[kvpb.StoreID]kvpb.NodeID{}, state: &State{Version: version.First}}
	for _, s := range self.Stores {
		d.stores[s.ID] = self.ID
	}
	return d
}

// ClusterID returns the cluster's ID as a string.
func (d *Directory) ClusterID() string { return d.clusterID }

// Beat applies change, if it is not nil, to the node's own record and increments the heartbeat.
func (d *Directory) Beat(change func(*Node)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.self.Stores = slices.Clone(d.self.Stores)
	if change != nil {
		change(&d.self)
	}
	d.self.Heartbeat++
}

// Request returns the next gossip request to send to a peer.
func (d *Directory) Request() *ExchangeRequest {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := &ExchangeRequest{
		ClusterID: d.clusterID, From: d.self, FirstRange: d.firstRange, StateGeneration: d.state.Generation,
	}
	for id, e := range d.peers {
		r.Digest = append(r.Digest, Seen{ID: id, Incarnation: e.node.Incarnation, Heartbeat: e.node.Heartbeat})
	}
	slices.SortFunc(r.Digest, func(a, b Seen) int { return int(a.ID - b.ID) })
	return r
}

// Answer processes a peer's request and returns the records that the peer lacks. The caller must have checked the
// cluster ID.
func (d *Directory) Answer(r *ExchangeRequest) *ExchangeResponse {
	d.Learn([]Node{r.From}, r.FirstRange)
	d.mu.Lock()
	defer d.mu.Unlock()
	seen := map[kvpb.NodeID]Seen{
		r.From.ID: {ID: r.From.ID, Incarnation: r.From.Incarnation, Heartbeat: r.From.Heartbeat},
	}
	for _, s := range r.Digest {
		seen[s.ID] = s
	}
	response := &ExchangeResponse{
		ClusterID: d.clusterID, Nodes: []Node{d.self}, FirstRange: d.firstRange, StateGeneration: d.state.Generation,
		From: d.self.ID,
	}
	if d.state.Generation > r.StateGeneration {
		response.State = d.state
	}
	for id, e := range d.peers {
		if s := seen[id]; e.node.newerThan(s.Incarnation, s.Heartbeat) {
			response.Nodes = append(response.Nodes, e.node)
		}
	}
	slices.SortFunc(response.Nodes, func(a, b Node) int { return int(a.ID - b.ID) })
	return response
}

// Learn merges node records and a descriptor of the first range into the directory. It ignores those that are older
// than the ones it has.
func (d *Directory) Learn(nodes []Node, firstRange *kvpb.RangeDescriptor) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.now()
	for _, n := range nodes {
		if n.ID == d.self.ID {
			if n.newerThan(d.self.Incarnation, d.self.Heartbeat) {
				// The record is from before a restart, when this node's clock was ahead of its current time. Continue
				// from that record, because peers would otherwise ignore all new ones.
				d.self.Incarnation, d.self.Heartbeat = n.Incarnation, n.Heartbeat+1
			}
			continue
		}
		e := d.peers[n.ID]
		switch {
		case e == nil:
			// A node that was learned of indirectly counts as live until its heartbeat has had time to increase.
			d.peers[n.ID] = &entry{node: n, risen: now}
		case n.newerThan(e.node.Incarnation, e.node.Heartbeat):
			if now.Sub(e.risen) >= DeadAfter {
				e.steady = now.Add(UnsteadyFor)
			}
			e.node, e.risen = n, now
		default:
			continue
		}
		for _, s := range n.Stores {
			d.stores[s.ID] = n.ID
		}
	}
	d.setFirstRangeLocked(firstRange)
}

// LearnState caches s if it is newer than the cached cluster state, and reports whether it was. The caller must not
// modify s afterwards.
func (d *Directory) LearnState(s *State) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if s == nil || s.Generation <= d.state.Generation {
		return false
	}
	before := d.state.Settings.ReplicationFactor
	if s.Settings.ReplicationFactor == 1 && before != 1 && d.state.Generation > 0 {
		d.lowered, d.factorBefore = d.now(), before
	}
	d.state = s
	return true
}

// State returns the cached cluster state.
func (d *Directory) State() *State {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.state
}

// SetFirstRange records the first range's descriptor, unless a newer generation is already known.
func (d *Directory) SetFirstRange(descriptor *kvpb.RangeDescriptor) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.setFirstRangeLocked(descriptor)
}

func (d *Directory) setFirstRangeLocked(descriptor *kvpb.RangeDescriptor) {
	if descriptor != nil && (d.firstRange == nil || descriptor.Generation > d.firstRange.Generation) {
		d.firstRange = descriptor
	}
}

// FirstRange returns the best known descriptor of the first range.
func (d *Directory) FirstRange() (kvpb.RangeDescriptor, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.firstRange == nil {
		return kvpb.RangeDescriptor{}, false
	}
	return *d.firstRange, true
}

// Status is a node's record together with this node's assessment of it.
type Status struct {
	Node
	Live bool `json:"live"`
	// Silent is the time since the heartbeat last increased.
	Silent time.Duration `json:"silent"`
	// Unsteady is true if the node returned from an outage less than UnsteadyFor ago.
	Unsteady bool `json:"unsteady,omitempty"`
	// Membership is the node's membership according to the cluster state.
	Membership Membership `json:"membership,omitempty"`
}

func (d *Directory) statusLocked(e *entry, now time.Time) Status {
	silent := now.Sub(e.risen)
	return Status{
		Node: e.node, Live: silent < DeadAfter, Silent: silent, Unsteady: now.Before(e.steady),
		Membership: d.state.Membership(e.node.ID),
	}
}

// NoteOutage records that a node has stopped answering, perhaps too briefly for gossip to notice. The second time
// within UnsteadyFor makes it unsteady.
func (d *Directory) NoteOutage(id kvpb.NodeID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e, now := d.peers[id], d.now()
	if e == nil {
		return
	}
	if now.Sub(e.failed) < UnsteadyFor {
		e.steady = now.Add(UnsteadyFor)
	}
	e.failed = now
}

// Nodes returns all known nodes, including this one, ordered by ID.
func (d *Directory) Nodes() []Status {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.now()
	all := []Status{{Node: d.self, Live: true, Membership: d.state.Membership(d.self.ID)}}
	for _, e := range d.peers {
		all = append(all, d.statusLocked(e, now))
	}
	slices.SortFunc(all, func(a, b Status) int { return int(a.ID - b.ID) })
	return all
}

// ClockPeers describes the other nodes whose clocks, together with this node's, bound all acknowledged commits.
type ClockPeers struct {
	Addresses []string // for RPCs
	// Complete is false if no such set of nodes is known to be alive.
	Complete bool
	// HasSpare is set if any one of the nodes can be left out.
	HasSpare bool
}

// ClockPeers returns the other nodes that are alive.
//
// They are complete if no member is missing. They are also complete if one is missing and ranges have at least three
// replicas: a commit is acknowledged only after a second replica has received it, and Raft messages carry the sender's
// clock. For the same reason, one node that is slow or unresponsive is left out if no other is missing, and otherwise
// the caller may leave out any one.
func (d *Directory) ClockPeers(unresponsive func(address string) bool) ClockPeers {
	d.mu.Lock()
	defer d.mu.Unlock()
	var addresses []string
	now, missing, spared, allReplicate := d.now(), 0, -1, true
	for id, e := range d.peers {
		switch {
		case d.state.Membership(id) == Decommissioned:
		case d.statusLocked(e, now).Live:
			slow := (e.node.Condition == kvpb.SlowProcessor && spared < 0) || unresponsive(e.node.RPCAddress)
			commitsAlone := slices.ContainsFunc(e.node.Stores, func(s Store) bool { return s.Unreplicated })
			if slow && !commitsAlone {
				spared = len(addresses)
			}
			hasReported := slices.ContainsFunc(e.node.Stores, func(s Store) bool { return s.At != 0 })
			waitsAfterRestart := e.node.Binary.Own > version.First
			allReplicate = allReplicate && hasReported && !commitsAlone && waitsAfterRestart
			addresses = append(addresses, e.node.RPCAddress)
		default:
			missing++
		}
	}
	for id, m := range d.state.Members {
		if d.peers[id] == nil && id != d.self.ID && m.Membership != Decommissioned {
			missing++
		}
	}
	replicated := len(addresses) > 0 && d.state.Settings.ReplicationFactor != 1
	mayLeaveOut := missing == 0 && replicated && len(addresses) > 1
	if mayLeaveOut && spared >= 0 {
		return ClockPeers{Addresses: slices.Delete(addresses, spared, spared+1), Complete: true}
	}
	return ClockPeers{
		Addresses: addresses, Complete: missing == 0 || (missing == 1 && replicated),
		HasSpare: mayLeaveOut && allReplicate,
	}
}

// ReplicationFactor returns the cluster setting of that name, or 0 for the default. A change to 1 takes effect after
// DeadAfter, because ClockPeers on all nodes must know of it before a range can commit on one node.
func (d *Directory) ReplicationFactor() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	if factor := d.state.Settings.ReplicationFactor; factor != 1 || !d.now().Before(d.lowered.Add(DeadAfter)) {
		return factor
	}
	return d.factorBefore
}

// Status returns the status of one node, or false if the node is unknown.
func (d *Directory) Status(id kvpb.NodeID) (Status, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if id == d.self.ID {
		return Status{Node: d.self, Live: true, Membership: d.state.Membership(id)}, true
	}
	e := d.peers[id]
	if e == nil {
		return Status{}, false
	}
	return d.statusLocked(e, d.now()), true
}

// Self returns the node's own record.
func (d *Directory) Self() Node {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.self
}

// Address returns the RPC address of a node.
func (d *Directory) Address(id kvpb.NodeID) (string, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if id == d.self.ID {
		return d.self.RPCAddress, true
	}
	if e := d.peers[id]; e != nil {
		return e.node.RPCAddress, true
	}
	return "", false
}

// NodeOf returns the node that a store is on.
func (d *Directory) NodeOf(store kvpb.StoreID) (kvpb.NodeID, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	id, ok := d.stores[store]
	return id, ok
}

// Live reports whether a node's heartbeat has increased within DeadAfter. An unknown node is not live.
func (d *Directory) Live(id kvpb.NodeID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if id == d.self.ID {
		return true
	}
	e := d.peers[id]
	return e != nil && d.now().Sub(e.risen) < DeadAfter
}

// HasLiveNode reports whether a replica's node is live.
func (d *Directory) HasLiveNode(r kvpb.ReplicaDescriptor) bool { return d.Live(r.Node) }

// ProblemAmong is like Problem, but it also considers what the live nodes report about this one.
func (n *Node) ProblemAmong(all []Status) string {
	awaitsNode := func(s Status) bool { return s.Live && slices.Contains(s.Lagging, n.ID) }
	problem := n.Problem()
	if problem == "" && slices.ContainsFunc(all, awaitsNode) {
		return "catching up"
	}
	return problem
}
