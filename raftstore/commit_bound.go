package raftstore

import (
	"context"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file tells when a store's clock is above the timestamps of all commits on some keys, so that a snapshot of those
// keys needs no other node's clock (txn/barrier.go). test/sim/models/barrier.pml is the model.
//
// A leaseholder raises its clock above each timestamp at which it decides a commit or resolves an intent, and its lease
// starts above all that earlier holders have served. The only commits on its range that can lie above its clock are
// therefore those that still have an intent there, and that were pushed and decided on another range.

// maxBoundRanges limits the work of one call of BoundsCommits, which must cost less than asking other nodes.
const maxBoundRanges = 128

// proposedSplit identifies the descriptor and the lease under which a replica has last prepared a split.
type proposedSplit struct{ generation, lease int64 }

// BoundsCommits reports whether the store's clock is now above all commits that were decided before the call and have
// written to some spans of addresses. Nil stands for all keys. It sends no message.
func (s *Store) BoundsCommits(spans []kvpb.Span) bool {
	if !s.Clock.Confirmed() {
		return false
	}
	// If the store holds all leases, it also decides the commits of the intents.
	allowsIntents := spans == nil || faultinject.Broken(faultinject.IntentsNeedAllLeases)
	if spans == nil {
		spans = []kvpb.Span{{Key: keys.Min, EndKey: keys.Max}}
	}
	now, left := s.Clock.Now(), maxBoundRanges
	for _, span := range spans {
		for key := span.Key; string(key) < string(span.EndKey); left-- {
			r, found := s.ReplicaFor(key)
			if !found || left == 0 {
				return false
			}
			d := r.Descriptor()
			if !d.Contains(key) || !r.boundsCommits(d, now, allowsIntents) {
				return false
			}
			key = d.End
		}
	}
	return true
}

// boundsCommits is BoundsCommits for the keys of d, which the caller has just loaded from the replica.
func (r *Replica) boundsCommits(d *kvpb.RangeDescriptor, now hlc.Timestamp, allowsIntents bool) bool {
	if faultinject.Broken(faultinject.OnlyLeaseholdersBoundCommits) {
		return true
	}
	l := r.Lease(now)
	if !l.Mine || l.State != LeaseUsable || now.Less(l.Start) {
		return false
	}
	// Other stores can apply a split or a merge before this one does, and then serve some of the keys under another
	// lease.
	v, split := r.view.Load(), r.leasing.split.Load()
	isSplitting := split != nil && *split == proposedSplit{d.Generation, l.Sequence}
	mayHandOver := isSplitting || v.frozen != nil
	if mayHandOver && !faultinject.Broken(faultinject.SplitsAndMergesSuspendBounds) {
		return false
	}
	isUnchanged := v.lease.Sequence == l.Sequence && r.Descriptor() == d
	return isUnchanged && (allowsIntents || v.stats.LockCount == 0)
}

// AwaitEarlierClock waits until the store's clock is above all timestamps that it had received before a restart. It
// fails only if ctx ends.
func (s *Store) AwaitEarlierClock(ctx context.Context) error {
	if s.support.restartWaitEnd.IsEmpty() || faultinject.Broken(faultinject.RestartedClocksWait) {
		return nil
	}
	return s.waitUntil(ctx, s.opened.Add(s.Clock.MaxOffset()))
}
