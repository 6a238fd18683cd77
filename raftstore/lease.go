package raftstore

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// A lease names its holder in the range's log, and so who evaluates commands.
// It is worth something as long as one of two things holds:
//
//   - the holder leads its group, has applied an entry of its term, and a quorum
//     supports it (raftstore/liveness): a leader lease. It costs nothing to
//     keep, however many ranges there are.
//   - its expiration has not come: so a lease that was just given away, or that the right
//     part of a split has inherited, is good until its holder leads; and so are all
//     leases while the cluster has nodes that know no support (version.StoreSupport),
//     extended through the log while requests come in.
//
// The decisions are the pure functions of this file.
//
// What must hold: two replicas never both serve at the same moment of hybrid
// time. A lease is used only up to the clocks' maximum offset before its end. A
// new holder's lease starts after the old one's expiration and after the old
// leader's support (a leader's clock is past all that earlier leaders relied on, see
// liveness), or after the old holder gave it away and stopped serving; and a
// command takes effect only under the lease that it was evaluated under.

// Durations of leases that expire.
const (
	LeaseDuration = 3 * time.Second
	// leaseRenewal is how long before its end a lease in use is extended.
	leaseRenewal = 1500 * time.Millisecond
)

// Lease is the right to serve a range's reads and to evaluate its writes.
type Lease struct {
	Holder kvpb.ReplicaDescriptor
	// Start is when earlier leases ended: nothing was read, written or decided
	// at or above it before this one. It may lie well before the lease was
	// asked for; the first lease's is zero.
	Start hlc.Timestamp
	// Expiration is how long the lease is good even if its holder does not lead.
	// It never goes back within a Sequence.
	Expiration hlc.Timestamp
	// Sequence rises when the lease changes hands, and when its holder starts
	// anew after a restart; extensions keep it.
	Sequence int64
}

func (l *Lease) append(b []byte) []byte {
	b = protowire.AppendBytes(b, l.Holder.Append(nil))
	b = appendTime(b, l.Start)
	b = appendTime(b, l.Expiration)
	return protowire.AppendVarint(b, uint64(l.Sequence))
}

func (l *Lease) decode(b []byte, outer *cursor) {
	r := cursor{b: b}
	r.message(&l.Holder)
	l.Start, l.Expiration, l.Sequence = r.time(), r.time(), int64(r.uint())
	if r.err != nil {
		outer.fail()
	}
}

// LeaseState is what a lease is worth at a moment.
type LeaseState int

// A lease is Usable by its holder; in Stasis by nobody, since clocks differ;
// Expired for anyone to take who leads.
const (
	LeaseUsable LeaseState = iota
	LeaseStasis
	LeaseExpired
)

// LeaseStatus is a range's lease as a replica sees it at a moment.
type LeaseStatus struct {
	Lease
	State LeaseState
	// Mine: the replica that was asked holds it and may use it if it is Usable.
	Mine bool
}

// leaseState says what a lease that is good until the given moment is worth at
// now.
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

// nextLease returns the lease that the group's leader asks for at now, given the
// current one. disowned says that the current one is its own but must not be used any
// more: it was given away in vain, or is of an earlier life. expires says that the
// lease must do without support.
func nextLease(current Lease, asker kvpb.ReplicaDescriptor, now hlc.Timestamp, disowned, expires bool) (Lease, error) {
	next := Lease{Holder: asker, Start: now, Expiration: now, Sequence: current.Sequence + 1}
	if expires {
		next.Expiration = now.Add(LeaseDuration)
	}
	mine := current.Holder.Replica == asker.Replica && current.Holder.Store == asker.Store
	switch {
	case current.Sequence == 0:
		next.Start = hlc.Timestamp{}
	case mine && !disowned:
		// Even where it has run out: nobody else got one meanwhile, or the request
		// will not apply. So an idle range's reads stay known.
		next.Start, next.Sequence = current.Start, current.Sequence
		next.Expiration = next.Expiration.Max(current.Expiration)
	case mine:
		next.Start = now.Max(current.Start)
	case now.Less(current.Expiration):
		return Lease{}, fmt.Errorf("replica %d holds the lease until %s", current.Holder.Replica, current.Expiration)
	}
	return next, nil
}

// transferLease returns the lease that a holder gives to another replica; from
// now on the holder must not serve.
func transferLease(current Lease, to kvpb.ReplicaDescriptor, now hlc.Timestamp) Lease {
	return Lease{Holder: to, Start: now, Expiration: now.Add(LeaseDuration), Sequence: current.Sequence + 1}
}

// leaseApplies says whether a request for a lease takes effect, given the
// lease at that point of the log, who proposed it, and the sequence that it was
// made under. All replicas decide alike.
func leaseApplies(current, requested Lease, proposer kvpb.ReplicaID, madeUnder int64) bool {
	if madeUnder != current.Sequence {
		return false
	}
	byHolder := current.Sequence == 0 || proposer == current.Holder.Replica
	if requested.Sequence == current.Sequence {
		return byHolder && requested.Holder.Replica == current.Holder.Replica &&
			current.Expiration.LessEq(requested.Expiration)
	}
	// The holder may give its lease away early; anyone else must have seen the
	// last of its extensions.
	return requested.Sequence == current.Sequence+1 && (byHolder || current.Expiration.LessEq(requested.Start))
}
