package raftstore

import (
	"fmt"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file implements range splits. prepareTrigger writes their persistent state, and split_recovery.go makes
// them survive a crash.

// NewSplit returns the trigger that splits the range at key, which must be an address. The right-hand range gets the ID
// right and the given statistics.
//
// The caller proposes the trigger in a command and blocks all requests to the range until it has applied.
// If rightLeaseholder is not zero and that store can lead, it gets the right-hand lease as if by an immediate transfer.
// Otherwise the current leaseholder keeps both leases. It fails if the range cannot be split at the key.
func (r *Replica) NewSplit(
	key []byte, right kvpb.RangeID, rightStats kvpb.RangeStatistics, rightLeaseholder kvpb.StoreID,
) (*SplitTrigger, error) {
	d := r.Descriptor()
	if !d.Contains(key) || string(key) == string(d.Start) || string(key) != string(keys.Address(key)) {
		return nil, fmt.Errorf("range %d cannot be split at %x: its bounds are [%x, %x)", r.id, key, d.Start, d.End)
	}
	r.leasing.split.Store(&proposedSplit{d.Generation, r.view.Load().lease.Sequence})
	left := *d
	left.End = key
	left.Generation++
	rightDescriptor := *d
	rightDescriptor.Range, rightDescriptor.Start = right, key
	rightDescriptor.Generation++
	t := &SplitTrigger{Left: left, Right: rightDescriptor, RightStats: rightStats}
	now := r.store.Clock.Now()
	t.LeaseUntil = now.Add(LeaseDuration)
	if to, ok := d.ReplicaOn(rightLeaseholder); ok && to.Type.VotesNew() && to.Replica != r.replicaID &&
		r.canTakeOver(&to) {
		given := transferLease(r.view.Load().lease, to, now)
		t.RightLease = &given
	}
	return t, nil
}

func (r *Replica) finishSplit(s *SplitTrigger) error {
	right, err := r.createRightReplica(s)
	if err != nil {
		return err
	}
	r.store.Observer.DescriptorChanged(r)
	r.store.Observer.DescriptorChanged(right)
	return nil
}

// createRightReplica creates the right-hand replica from the state that the split has written. That state is not
// flushed; split_recovery.go explains why this is safe.
func (r *Replica) createRightReplica(s *SplitTrigger) (*Replica, error) {
	r.store.creating.Lock()
	defer r.store.creating.Unlock()
	r.storeDescriptor(&s.Left)
	if right, ok := r.store.Replica(s.Right.Range); ok {
		r.store.Observer.Split(r, right)
		return right, nil
	}
	if r.mu.node == nil { // The store is being opened.
		right, err := readReplica(r.store, s.Right.Range)
		if err == nil {
			r.store.add(right)
		}
		return right, err
	}
	if err := r.store.writeSplitRecord(splitRecord{
		id: s.Right.Range, parent: r.id, index: r.raftMu.applied.index,
	}); err != nil {
		return nil, err
	}
	right, err := loadReplica(r.store, s.Right.Range)
	if err != nil {
		return nil, err
	}
	right.witnessSince.Store(r.witnessSince.Load())
	// loadReplica assumes that a lease of its own store predates a restart and revokes it. This lease is still valid if
	// it was inherited from a valid lease of the left-hand range, or has just been given to this store.
	r.mu.Lock()
	first := r.leads() // The leader of the left-hand range campaigns first.
	current := r.leasing.revoked < r.raftMu.applied.lease.Sequence
	r.mu.Unlock()
	if s.RightLease != nil {
		first = right.holds(s.RightLease)
		current = r.raftMu.applied.index > r.replayTo && !r.store.mayHaveUsedBeforeRestart(s.RightLease)
	}
	if current {
		right.leasing.revoked = 0
		right.publish()
	}
	// Notify the observer before the replica can be looked up, because serving requests requires the state that the
	// left-hand range hands over.
	r.store.Observer.Split(r, right)
	r.store.add(right)
	right.startAfterSplit(first)
	r.store.deliverPostponedVote(right)
	return right, nil
}
