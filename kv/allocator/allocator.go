// Package allocator decides which stores should hold a range's replicas and its lease. Its decisions are pure functions
// of the range and of a ClusterView, which holds the state, disk usage, replica counts and load of all stores. The
// package performs no I/O, starts no goroutines and reads no clock. Package kv/server carries out its decisions, and
// kv/allocator/simulator tests them with a thousand nodes and a million ranges.
//
//	gossiped stores ─→ NewClusterView ─→ ClusterView
//	range + ClusterView ─→ Plan      ─→ Action: add, remove or swap replicas, or first transfer the lease
//	range + ClusterView ─→ PlanLease ─→ Action: transfer the lease
//	completed Action ─→ ClusterView.Applied, until the stores report new metrics
//
// # Rules, in order of priority
//
//  1. A range without a quorum is not changed, because it cannot commit a change.
//  2. An unfinished change is completed before another begins.
//  3. Replicas on dead stores (unreachable for longer than TimeUntilDead) are replaced, and then those on
//     decommissioning stores.
//  4. Voters are added or removed to match the replication factor.
//  5. Replicas are moved off stores that the range's Policy excludes, one is moved to where the policy prefers the
//     lease, and replicas are moved off stores that are nearly full.
//  6. Replicas are spread over localities as widely as possible, so that a range survives the loss of one region, zone
//     or rack wherever the cluster allows it. No later rule reduces this diversity.
//  7. Replica counts, disk usage and load are balanced.
//  8. The lease moves off a sick store, and to the healthy voter that the policy prefers.
//  9. The lease moves to the range's main gateway, or away from the leases of neighboring ranges if those are scanned.
//     Lease counts and load are balanced last.
//
// A range never has two replicas on one node. No replica is added to a store that is suspect, draining, decommissioning
// or nearly full, or that the policy excludes.
//
// # Why it converges
//
// A rebalancing move requires a difference between its source and its target that exceeds both a fraction of the mean
// and the amount that the move could reverse. Each move therefore reduces the sum of squares of the quantity that it
// balances, and no move is undone. Where rules conflict, a later rule may not create an imbalance that an earlier rule
// would correct. Many stores decide at the same time from the same metrics, so decisions are sampled
// (ClusterView.sampled) to keep them from overloading a store that has just joined.
package allocator

import (
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Store is a store as its node last reported it.
type Store struct {
	ID       kvpb.StoreID
	Node     kvpb.NodeID
	Locality Locality
	// CapacityBytes and AvailableBytes describe the disk. If the capacity is 0, it is unknown and the store counts as
	// empty.
	CapacityBytes, AvailableBytes int64
	Ranges, Leases                int
	// Load is the number of requests per second on the ranges whose leases the store holds.
	Load float64

	Live bool
	// Silent is the time since the node's last heartbeat.
	Silent time.Duration
	// Unsteady is true if the node has recently returned from an outage.
	Unsteady        bool
	Draining        bool
	Decommissioning bool
	// Decommissioned is true if the node has been removed permanently.
	Decommissioned bool
	// Condition affects only leases. A sick store is still better than none for a replica.
	Condition kvpb.Condition
}

// State classifies a store for placement decisions.
type State uint8

// Only Healthy stores receive new replicas and leases.
const (
	Healthy State = iota
	// Suspect stores are unreachable, were recently unreachable, or are unknown. Their replicas are not moved.
	Suspect
	// Draining stores are about to stop temporarily. Their leases are moved.
	Draining
	// Decommissioning stores are about to be removed. Their leases and replicas are moved.
	Decommissioning
	// Dead stores have been unreachable for longer than TimeUntilDead. Their replicas are re-replicated.
	Dead
)

// String returns the state as a word.
func (s State) String() string {
	return [...]string{"healthy", "suspect", "draining", "decommissioning", "dead"}[s]
}

// Options holds the cluster settings that affect placement.
type Options struct {
	// ReplicationFactor is the number of voters that a range has if there are enough nodes. It must be odd. Zero
	// selects the default.
	ReplicationFactor int
	// TimeUntilDead is how long a node must be unreachable before its replicas are replaced. Zero selects the default.
	TimeUntilDead time.Duration
	// Round numbers the views. It seeds the sampling, so that a range that is skipped in one view can be chosen in the
	// next.
	Round uint64
}

// These are the defaults of Options.
const (
	DefaultReplicationFactor = 3
	DefaultTimeUntilDead     = 5 * time.Minute
)

// These thresholds define when stores are balanced and when they are full.
const (
	// The replica or lease counts of two stores may differ by evenShare of the mean, but at least by evenCount, before
	// anything moves.
	evenShare = 0.10
	evenCount = 3
	// safeGap is more replicas than a cluster can move to one store before its new count is known everywhere.
	safeGap = 200
	// The loads of two stores may differ by evenLoadShare of the mean. Loads below minLoad requests per second are not
	// rebalanced.
	evenLoadShare = 0.25
	minLoad       = 50.0
	// evenFullness is the tolerated difference between the used fractions of two disks.
	evenFullness = 0.10
	// A store above nearlyFull receives no new replicas, except up to repairLimit for a range that lacks one. A store
	// above overfull has its replicas moved away.
	nearlyFull  = 0.85
	overfull    = 0.90
	repairLimit = 0.97
)

// Range is a range as its leaseholder sees it.
type Range struct {
	ID       kvpb.RangeID
	Replicas []kvpb.ReplicaDescriptor
	// Leaseholder is the store that holds the lease.
	Leaseholder kvpb.StoreID
	Bytes       int64
	// Load is the number of requests per second.
	Load float64
	// Gateway is the node from which nearly all requests come, or 0.
	Gateway kvpb.NodeID
	// Unbalanced is set if other leases follow this one, so that moving it would not even out the stores.
	Unbalanced bool
	Policy     Policy
	// Before and After are set if most of the load comes from large reads. They list the leaseholders of the nearest
	// ranges on each side, up to Neighbors of them, as far as those have replicas on the same stores.
	Before, After []kvpb.StoreID
}

// Kind is the type of an Action.
type Kind uint8

// These are the kinds of actions.
const (
	// Nothing means that no action is needed or possible.
	Nothing Kind = iota
	// Finish completes an unfinished replica change.
	Finish
	// Change atomically adds the replicas in Add and removes those in Remove.
	Change
	// TransferLease transfers the lease to the store Lease.
	TransferLease
)

// String returns the kind as a word.
func (k Kind) String() string {
	return [...]string{"nothing", "finish", "change", "transfer lease"}[k]
}

// Urgency is the priority of an action. More urgent actions run first.
type Urgency uint8

// These are the urgencies in ascending order.
const (
	// Balance is for rebalancing, which can wait.
	Balance Urgency = iota
	// Evacuate is for draining and decommissioning, which an operator waits for, and for the leases of a sick store.
	Evacuate
	// Repair is for ranges that have the wrong number of healthy replicas.
	Repair
)

// Action is the next step for one range.
type Action struct {
	Kind    Kind
	Urgency Urgency
	Add     []kvpb.ReplicaTarget
	Remove  []kvpb.StoreID
	Lease   kvpb.StoreID
	// Deferred is set if the range has not been sampled for this action in the current round. The caller should plan
	// again later instead of starting it.
	Deferred bool
	// Reason explains the decision for logs and operators.
	Reason string
}

// None reports whether there is nothing to do.
func (a Action) None() bool { return a.Kind == Nothing }
