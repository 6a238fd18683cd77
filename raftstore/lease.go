package raftstore

import (
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file holds the pure functions that make decisions about range leases.
//
// A lease is recorded in the range's log and names the replica that evaluates commands. It is valid in either of two
// cases:
//
//   - Leader lease: the holder is the Raft leader, has applied an entry of its term, and has the support of a quorum
//     (see package liveness). Maintaining it costs nothing per range.
//   - Expiration-based lease: its expiration has not passed. This covers a lease that has just been transferred or
//     inherited in a split, until its holder is elected.
//
// The invariant is that two replicas never serve at the same hybrid logical time. A holder stops using its lease the
// maximum clock offset before the lease ends. A new lease starts either after the old holder has transferred it and
// stopped serving, or after both the old expiration and the end of the old leader's support (a new leader's clock is
// past all support that earlier leaders relied on). Finally, a command applies only under the lease that it was
// evaluated under.
//
// A holder promises its locks to transactions for up to kvpb.GuaranteeDuration, but never beyond the end of its lease.
// A lease that begins without the previous holder's locks must not be used before those promises have ended. That
// follows from the invariant unless the previous lease ended early; see Replica.outlastGuarantees.

// LeaseDuration is the duration of an expiration-based lease.
const LeaseDuration = 3 * time.Second

// LeaseState is the validity of a lease at a given time.
type LeaseState int

// The holder may serve under a usable lease. In stasis, the last maximum clock offset before the end, no replica may
// serve. An expired lease can be taken by the Raft leader.
const (
	LeaseUsable LeaseState = iota
	LeaseStasis
	LeaseExpired
)

// LeaseStatus is a replica's view of the range's lease at a given time.
type LeaseStatus struct {
	Lease
	State LeaseState
	// Mine is set if this replica holds the lease and may serve under it while State is LeaseUsable.
	Mine bool
}

// leaseState returns the state at now of a lease that is valid until the given time.
func leaseState(until, now hlc.Timestamp, maxOffset time.Duration) LeaseState {
	switch {
	case until.LessEq(now):
		return LeaseExpired
	case until.Add(-maxOffset).LessEq(now):
		return LeaseStasis
	default:
		return LeaseUsable
	}
}

// nextLease returns the lease that the Raft leader should request at now. The leader either does not hold the current
// lease, or must not use it because a transfer failed or the lease predates a restart. remembers is set in the case of
// the failed transfer.
func nextLease(current Lease, asker kvpb.ReplicaDescriptor, now hlc.Timestamp, remembers bool) (Lease, error) {
	next := Lease{Holder: asker, Start: now, Expiration: now, Sequence: current.Sequence + 1}
	mine := current.Holder.Replica == asker.Replica && current.Holder.Store == asker.Store
	switch {
	case current.Sequence == 0:
		next.Start = hlc.Timestamp{}
	case mine:
		next.Start = now.Max(current.Start)
	case now.Less(current.Expiration):
		return Lease{}, fmt.Errorf("replica %d holds the lease until %s", current.Holder.Replica, current.Expiration)
	}
	next.MemorySince = next.Start
	if mine && remembers {
		next.MemorySince, next.Expiration = current.MemorySince, now.Max(current.Expiration)
	}
	return next, nil
}

// transferLease returns the lease that the holder gives to another replica. The old holder must not serve from now on.
func transferLease(current Lease, to kvpb.ReplicaDescriptor, now hlc.Timestamp) Lease {
	return Lease{
		Holder: to, Start: now, Expiration: now.Add(LeaseDuration), Sequence: current.Sequence + 1,
		MemorySince: current.MemorySince,
	}
}

// leaseApplies decides whether a lease request takes effect. Its inputs are the current lease at that log index, the
// proposer, and the lease sequence under which the request was made, so all replicas reach the same decision.
func leaseApplies(current, requested Lease, proposer kvpb.ReplicaID, madeUnder int64) bool {
	if madeUnder != current.Sequence {
		return false
	}
	byHolder := current.Sequence == 0 || proposer == current.Holder.Replica
	// The holder may transfer its lease early. Any other replica must start after the latest expiration.
	return requested.Sequence == current.Sequence+1 && (byHolder || current.Expiration.LessEq(requested.Start))
}
