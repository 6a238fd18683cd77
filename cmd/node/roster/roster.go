// Package roster decides which processes are the members of a node's cluster. An address does not tell, because it can
// be reused. Neither do the IDs of the cluster and the node, because a store can be copied or put back.
//
//	Record in the store ─→ New ─→ Roster.Greeting ─→ the peer's Roster.Admit ─→ Verdict
//	        ↑──────────────────── Roster.Unsaved
//
// Each store has a Lineage, and remembers those of the others. A node shows a tick only once that is durable, so a
// store that lacks a tick which a peer has seen is an old copy. Two nodes that remember different copies of a store may
// have diverged, and are strangers to each other. Nothing is learned from a peer that is not admitted.
// See docs/design/membership.md.
//
// A Roster performs no I/O. It is safe for concurrent use.
package roster

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Member is the last that a node has heard of a store.
type Member struct {
	Address string  `json:"address,omitempty"`
	Lineage Lineage `json:"lineage"` // empty for a node of release 0.1.0
}

// Recovery describes a recovery from the loss of quorum. The lost nodes may in fact live on as another cluster.
type Recovery struct {
	Survivors []kvpb.NodeID `json:"survivors,omitempty"`
	Lost      []kvpb.NodeID `json:"lost,omitempty"`
}

// Record is the durable part of a roster.
type Record struct {
	Lineage Lineage `json:"lineage"`
	// Settled is a tick of Lineage that all other members have acknowledged.
	Settled int64 `json:"settled,omitempty"`
	// Members has an entry for the node itself too, which says what the others have heard of it.
	Members map[kvpb.NodeID]Member `json:"members,omitempty"`
	// Gone lists the decommissioned nodes. They stay in Members, because their lineages may prove a fork.
	Gone     []kvpb.NodeID `json:"gone,omitempty"`
	Recovery Recovery      `json:"recovery,omitzero"` // the last one
	Join     []string      `json:"join,omitempty"`    // --join of the last start
}

// Process describes a running node.
type Process struct {
	ClusterID string        `json:"clusterId"`
	Node      kvpb.NodeID   `json:"node"`
	Address   string        `json:"address"`
	MaxOffset time.Duration `json:"maxOffset"`
	// Starting is set while the node does not yet claim to be a member.
	Starting bool `json:"starting,omitempty"`
}

// Greeting is what two nodes tell each other on each new connection and in each round of gossip.
type Greeting struct {
	Process
	Record
}

// Verdict says whether a peer is a member. Its value completes the sentence "The peer is ignored, because".
type Verdict string

// Only SelfGone, SelfLost and SelfOutdated say that something is wrong with the node itself.
const (
	Admitted       Verdict = ""
	Starting       Verdict = "it has not joined the cluster yet"
	Self           Verdict = "it is this node"
	OtherCluster   Verdict = "it belongs to another cluster"
	OtherRecovery  Verdict = "cairn recover has decommissioned the nodes on one side"
	OtherHistory   Verdict = "the two nodes have run with different copies of a store"
	OtherMaxOffset Verdict = "it has another --max-offset"
	Twin           Verdict = "it has a copy of this node's store"
	PeerGone       Verdict = "it was decommissioned"
	PeerOutdated   Verdict = "it has an old copy of a store"
	SelfGone       Verdict = "it says that this node was decommissioned"
	SelfLost       Verdict = "cairn recover has decommissioned this node there"
	SelfOutdated   Verdict = "it has seen a newer copy of this node's store"
)

// Roster is a node's knowledge of the members of its cluster.
type Roster struct {
	mu      sync.Mutex
	own     Greeting // guarded by mu
	changed bool     // guarded by mu; since the last call of Unsaved
	// acknowledged has the last tick of this store that each peer has shown in this run. It is guarded by mu.
	acknowledged map[kvpb.NodeID]int64
}

// New begins a run with a random token. The caller must store the result of Unsaved before it shows a greeting
// that is not Starting. A start that is refused before then leaves no trace.
//
// A store that has a new address and an entirely new join list forgets the addresses of its peers, so that a copy which
// is started for a rehearsal stays away from the original cluster.
func New(p Process, stored Record, join []string, token uint32) *Roster {
	r := &Roster{own: Greeting{p, stored}, changed: true, acknowledged: map[kvpb.NodeID]int64{}}
	known := append(r.Addresses(), stored.Join...)
	known = append(known, stored.Members[p.Node].Address)
	isKnown := func(address string) bool { return slices.Contains(known, address) }
	staysInCluster := stored.Members[p.Node].Address == p.Address || slices.ContainsFunc(join, isKnown)
	r.own.Members = map[kvpb.NodeID]Member{}
	for id, m := range stored.Members {
		if !staysInCluster {
			m.Address = ""
		}
		r.own.Members[id] = m
	}
	r.own.Join = join
	r.own.Lineage = stored.Lineage.withRun(token, stored.Settled)
	return r
}

// Greeting returns the node's greeting.
func (r *Roster) Greeting() *Greeting {
	r.mu.Lock()
	defer r.mu.Unlock()
	g := r.own
	g.Members, g.Join = maps.Clone(g.Members), nil
	return &g
}

// Unsaved returns the record with the next tick, or false if the node has not heard from a member since the last call.
// The caller stores the record and then calls Saved.
func (r *Roster) Unsaved() (next Record, changed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	changed, r.changed = r.changed, false
	next = r.own.Record
	next.Members = maps.Clone(next.Members)
	next.Lineage.Tick++
	return next, changed
}

// Saved records that a result of Unsaved is durable.
func (r *Roster) Saved(saved Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.own.Lineage = saved.Lineage
}

// Judge is like Admit, but learns nothing.
func (r *Roster) Judge(peer *Greeting) Verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	return judge(&r.own, peer)
}

// Admit judges a peer, and learns what it knows if it is Admitted.
func (r *Roster) Admit(peer *Greeting) Verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	if verdict := judge(&r.own, peer); verdict != Admitted {
		return verdict
	}
	if len(r.own.Recovery.Lost) == 0 {
		r.own.Recovery = peer.Recovery
	}
	r.learnLocked(peer.Node, Member{peer.Address, peer.Lineage})
	for id, m := range peer.Members {
		r.learnLocked(id, m)
	}
	for _, id := range peer.Gone {
		r.removeLocked(id)
	}
	r.acknowledged[peer.Node] = peer.Members[r.own.Node].Lineage.Tick
	r.settleLocked()
	r.changed = true
	return Admitted
}

func (r *Roster) settleLocked() {
	oldest := r.own.Lineage.Tick
	for _, id := range r.peersLocked() {
		oldest = min(oldest, r.acknowledged[id])
	}
	r.own.Settled = max(r.own.Settled, oldest)
}

func (r *Roster) learnLocked(id kvpb.NodeID, m Member) {
	if m.Lineage.Tick > r.own.Members[id].Lineage.Tick {
		r.own.Members[id] = m
	}
}

// judge first rules out that the peer is a stranger, because only a member is believed about the node itself.
func judge(own, peer *Greeting) Verdict {
	refusesOld := !faultinject.Broken(faultinject.OldStoresAreRefused)
	seen := peer.Members[own.Node].Lineage
	switch {
	case peer.ClusterID == "":
		return Starting
	case peer.ClusterID != own.ClusterID:
		return OtherCluster
	case peer.Recovery.excludes(own) && !own.Recovery.excludes(peer) && !own.knowsOriginalOf(peer):
		return SelfLost
	case own.Recovery.excludes(peer), peer.Recovery.excludes(own):
		return OtherRecovery
	case peer.Node == own.Node && peer.Lineage.Current() == own.Lineage.Current():
		return Self
	case peer.Node == own.Node:
		return Twin
	case refusesOld && own.contradicts(&peer.Record):
		return OtherHistory
	case own.hasRemoved(peer.Node):
		return PeerGone
	case refusesOld && peer.Lineage.isSupersededBy(own.Members[peer.Node].Lineage):
		return PeerOutdated
	case refusesOld && (own.Lineage.forks(seen) || own.Lineage.Tick < seen.Tick):
		return SelfOutdated // This precedes SelfGone, so that an interrupted rebuild continues.
	case peer.hasRemoved(own.Node):
		return SelfGone
	case peer.MaxOffset != own.MaxOffset:
		return OtherMaxOffset
	case peer.Starting:
		return Starting
	}
	return Admitted
}

// AreFellows reports whether two nodes belong to the same copy of a cluster.
func AreFellows(a, b *Greeting) bool {
	return !slices.Contains([]Verdict{OtherCluster, OtherRecovery, SelfLost, OtherHistory, Twin}, judge(a, b))
}

// HasGivenUp reports whether a recovery has separated another node from this one. Either greeting may be nil.
func (g *Greeting) HasGivenUp(other *Greeting) bool {
	return g != nil && other != nil && g.ClusterID == other.ClusterID && g.Recovery.excludes(other)
}

// knowsOriginalOf reports whether a peer has the copy of a store that has gone on at another address.
func (r *Record) knowsOriginalOf(peer *Greeting) bool {
	original := r.Members[peer.Node]
	return original.Address != peer.Address && peer.Lineage.isSupersededBy(original.Lineage)
}

func (r *Record) hasRemoved(id kvpb.NodeID) bool {
	return slices.Contains(r.Gone, id) || slices.Contains(r.Recovery.Lost, id)
}

func (r *Record) contradicts(other *Record) bool {
	for id, m := range r.Members {
		if m.Lineage.forks(other.Members[id].Lineage) {
			return true
		}
	}
	return false
}

// excludes reports whether a node is one of the lost nodes, or has joined their side.
func (r Recovery) excludes(g *Greeting) bool {
	return !slices.Contains(r.Survivors, g.Node) && slices.ContainsFunc(r.Lost, func(id kvpb.NodeID) bool {
		_, isMember := g.Members[id]
		return id == g.Node || (isMember && !g.hasRemoved(id))
	})
}

// NoteAddress records the address of a member that sends no greetings.
func (r *Roster) NoteAddress(id kvpb.NodeID, address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m := r.own.Members[id]; m.Lineage.Tick == 0 && m.Address != address && !r.own.hasRemoved(id) {
		r.own.Members[id], r.changed = Member{Address: address}, true
	}
}

// Remove records that a node has been decommissioned.
func (r *Roster) Remove(id kvpb.NodeID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.removeLocked(id)
}

func (r *Roster) removeLocked(id kvpb.NodeID) {
	if !slices.Contains(r.own.Gone, id) {
		r.own.Gone, r.changed = append(slices.Clone(r.own.Gone), id), true
	}
}

// Member returns the last that the node has heard of a store. It is empty for an unknown one.
func (r *Roster) Member(id kvpb.NodeID) Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.own.Members[id]
}

// Peers returns the IDs of the other members in order.
func (r *Roster) Peers() []kvpb.NodeID {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.peersLocked()
}

func (r *Roster) peersLocked() []kvpb.NodeID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.own.Members)), func(id kvpb.NodeID) bool {
		return id == r.own.Node || r.own.hasRemoved(id)
	})
}

// Addresses returns the last addresses of Peers.
func (r *Roster) Addresses() (addresses []string) {
	for _, id := range r.Peers() {
		if address := r.Member(id).Address; address != "" && !faultinject.Broken(faultinject.PeersAreRemembered) {
			addresses = append(addresses, address)
		}
	}
	return addresses
}
