package raftstore

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file implements range merges, in which the left-hand range subsumes its right neighbor.
//
//	right log:  … ─ Freeze ─────────────────────────────── (Thaw) …
//	                  │ in the log of every right-hand replica
//	left log:   … ────┴─ Merge ─ on each store, the left replica takes over the right replica's data
//
// kv/server/merge.go coordinates the steps. This layer maintains the following invariants:
//
//  1. A frozen range serves no requests, and applies only lease requests and the Thaw for its Freeze. Its data,
//     statistics and bounds therefore do not change.
//  2. A Merge names the left range's generation and the right range's Freeze. It is proposed only when every right-hand
//     replica has the Freeze in its synced log and both ranges have voters on the same stores. Neither membership can
//     change: the right range is frozen, and any change of the left range increases its generation, which rejects the
//     Merge.
//  3. A store that applies the Merge thus has the right-hand log up to the Freeze and knows that it is committed. It
//     first applies any of those entries that are outstanding. One batch then removes the right-hand replica, writes
//     its tombstone, adds its statistics to the left range and extends the left range's bounds.
//  4. A crash can lose only a suffix of these batches. The replay of the left-hand log finds the right-hand log intact,
//     because that log is deleted only after the state engine has been flushed.
//  5. A Thaw is proposed only when the Merge can no longer apply: it was never proposed, it was rejected, or the left
//     range's generation has moved on without it (an Amend forces that). Whether a Merge has applied can always be
//     determined, because it leaves a marker in the left range's data (keys.MergeMark).
//  6. A store that was offline and receives the merged range as a snapshot still has a right-hand replica, possibly a
//     very old one. A range loses its start key only through a merge. So a replica whose start key lies in a range with
//     a higher generation has been subsumed, and it is removed when the snapshot is installed.

// index returns the log index of the freeze, or 0 if f is nil.
func (f *Freeze) index() uint64 {
	if f == nil {
		return 0
	}
	return f.Index
}

// Aligned reports whether two ranges have only voters, and have them on the same stores. Only aligned ranges can be
// merged.
func Aligned(left, right *kvpb.RangeDescriptor) bool {
	if len(left.Replicas) != len(right.Replicas) {
		return false
	}
	for _, m := range left.Replicas {
		other, ok := right.ReplicaOn(m.Store)
		if !ok || m.Type != kvpb.Voter || other.Type != kvpb.Voter {
			return false
		}
	}
	return true
}

// NewMerge returns the trigger with which the range subsumes its right neighbor, whose local replica is right. The
// caller must have checked with ReplicatedToAll that every right-hand replica has the freeze in its log. It proposes
// the trigger in a command and blocks all requests to the range until it has applied. It fails unless right is the next
// range, is frozen for this one, and has its replicas on the same stores and its lease here.
func (r *Replica) NewMerge(right *Replica, since hlc.Timestamp) (*MergeTrigger, error) {
	left, other, frozen := r.Descriptor(), right.Descriptor(), right.Frozen()
	switch {
	case string(left.End) != string(other.Start):
		return nil, fmt.Errorf("range %d does not follow range %d", right.id, r.id)
	case frozen == nil || frozen.Left != r.id || frozen.LeftGeneration != left.Generation:
		return nil, fmt.Errorf("range %d is not frozen for range %d", right.id, r.id)
	case !Aligned(left, other):
		return nil, fmt.Errorf("ranges %d and %d have replicas on different stores", r.id, right.id)
	}
	lease := right.Lease(r.store.Clock.Now())
	if !lease.Mine || lease.State != LeaseUsable {
		return nil, fmt.Errorf("this store has lost the lease of range %d", right.id)
	}
	merged := *left
	merged.End = other.End
	merged.Generation = max(left.Generation, other.Generation) + 1
	return &MergeTrigger{
		Generation: left.Generation, Left: merged, Right: *other, Frozen: frozen.Index, FrozenAt: frozen.At,
		Since: since, MemorySince: lease.MemorySince,
	}, nil
}

// Frozen returns the freeze that this replica has applied, or nil if the range is not frozen.
func (r *Replica) Frozen() *Freeze { return r.view.Load().frozen }

// ReplicatedToAll reports whether every replica of the range has synced its log up to index. It returns false if this
// replica is not the leader.
func (r *Replica) ReplicatedToAll(index uint64) bool {
	d := r.Descriptor()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.mu.removed || r.mu.leader != r.replicaID {
		return false
	}
	for _, m := range d.Replicas {
		if p, ok := r.progressLocked(m.Replica); !ok || p.Match < index {
			return false
		}
	}
	return true
}

// AwaitsSnapshot reports whether this replica is the leader and is sending a snapshot, or trying to.
func (r *Replica) AwaitsSnapshot() (awaits bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.eachProgressLocked(func(_ kvpb.ReplicaID, p tracker.Progress) {
		awaits = awaits || p.State == tracker.StateSnapshot
	})
	return awaits
}

// LockDescriptor prevents other callers from splitting the range or changing its membership until release is called. It
// returns false if such a change is in progress.
func (r *Replica) LockDescriptor() (release func(), ok bool) {
	if !r.membership.mu.TryLock() {
		return nil, false
	}
	return r.membership.mu.Unlock, true
}

// descriptorRejection returns the reason for rejecting a command because the range is frozen or its descriptor has
// changed. It returns nil if the command can be applied.
func (r *Replica) descriptorRejection(c *Command) error {
	d := r.Descriptor()
	frozen := r.raftMu.applied.frozen.index()
	next := func(generation int64) error {
		if generation != d.Generation+1 {
			return errRangeChanged
		}
		return nil
	}
	switch {
	case frozen != 0 && c.Thaw != frozen:
		return &RejectedError{Cause: "the range is being merged"}
	case c.Thaw != 0 && frozen == 0:
		return &RejectedError{Cause: "the range is not frozen"}
	case c.change != nil:
		return next(c.change.Generation)
	case c.Split != nil:
		return next(c.Split.Left.Generation)
	case c.Amend != nil:
		return next(c.Amend.Generation)
	case c.Merge != nil && c.Merge.Generation != d.Generation:
		return errRangeChanged
	case c.Freeze != nil && !Aligned(d, d):
		return &RejectedError{Cause: "the range's replicas are being changed"}
	}
	return nil
}

var errRangeChanged = &RejectedError{Cause: "the range descriptor has changed"}

// freezeOrThaw applies the Freeze or Thaw of an accepted command.
func (r *Replica) freezeOrThaw(c *Command) {
	switch {
	case c.Freeze != nil:
		frozen := *c.Freeze
		frozen.Index = r.raftMu.applied.index
		r.raftMu.applied.frozen = &frozen
	case c.Thaw != 0:
		r.raftMu.applied.frozen = nil
	}
}

// prepareMerge applies the right-hand replica's log up to its freeze, and adds the removal of that replica to the
// batch. It acquires the right-hand replica's raftMu, which unlockSubsumed releases after the batch has been committed.
func (r *Replica) prepareMerge(batch *pebble.Batch, m *MergeTrigger) error {
	right, ok := r.store.Replica(m.Right.Range)
	if !ok {
		return fmt.Errorf("range %d, which is to be subsumed, has no replica on this store", m.Right.Range)
	}
	right.raftMu.Lock()
	r.raftMu.subsumed = right
	if err := right.catchUp(m.Frozen); err != nil {
		return fmt.Errorf("range %d, which is to be subsumed: %w", right.id, err)
	}
	if right.raftMu.applied.frozen.index() != m.Frozen {
		return fmt.Errorf("range %d, which is to be subsumed, is not frozen at %d", right.id, m.Frozen)
	}
	right.retire("the range was merged into another")
	if err := setReplica(batch, r.id, kindDescriptor, m.Left.Append(nil)); err != nil {
		return err
	}
	if err := clearReplica(batch, right.id); err != nil {
		return err
	}
	if err := writeTombstone(batch, right.id, right.replicaID); err != nil {
		return err
	}
	r.raftMu.applied.stats.Add(&right.raftMu.applied.stats, 1)
	lease := &r.raftMu.applied.lease
	lease.MemorySince = lease.MemorySince.Max(m.MemorySince)
	// The lease must outlast the guarantees of the right-hand range.
	lease.Expiration = lease.Expiration.Max(m.FrozenAt.Add(kvpb.GuaranteeDuration))
	return nil
}

// catchUp applies the replica's log up to an index that is known to be committed. The caller holds raftMu.
func (r *Replica) catchUp(to uint64) error {
	for r.raftMu.applied.index < to {
		r.mu.Lock()
		entries, err := r.mu.log.Entries(r.raftMu.applied.index+1, to+1, catchUpBytes)
		r.mu.Unlock()
		if err != nil {
			return err
		}
		if len(entries) == 0 || r.mu.removed {
			return fmt.Errorf("its log ends before %d", to)
		}
		if err := r.apply(entries); err != nil {
			return err
		}
	}
	return nil
}

// catchUpBytes limits how much of a log is read at a time.
const catchUpBytes = 4 << 20

// finishMerge updates the in-memory state for a merge after its batch has been committed.
func (r *Replica) finishMerge(m *MergeTrigger) error {
	right := r.raftMu.subsumed
	r.witnessSince.Store(max(r.witnessSince.Load(), right.witnessSince.Load()))
	// Notify the observer before the new bounds are visible, because serving them requires the right range's state.
	r.store.Observer.Merged(r, right, m)
	r.store.creating.Lock()
	r.store.mu.Lock()
	r.store.forgetLocked(right)
	r.storeDescriptor(&m.Left)
	r.store.mu.Unlock()
	r.store.creating.Unlock()
	r.unlockSubsumed()
	r.store.Observer.DescriptorChanged(r)
	// The right-hand log is needed until the merge has been flushed.
	r.store.spawn(func() { r.store.deleteLogs([]*Replica{right}) })
	return nil
}

// unlockSubsumed releases the raftMu of the replica that is being subsumed, if there is one.
func (r *Replica) unlockSubsumed() {
	if r.raftMu.subsumed != nil {
		r.raftMu.subsumed.unlockRaft()
		r.raftMu.subsumed = nil
	}
}

// Subsumed tells the replica that another range now contains its start key, which means that its range has been merged
// away. If the store has a replica of the left neighbor, this replica is removed when that one applies the merge.
// Otherwise it is removed immediately.
func (r *Replica) Subsumed(by *kvpb.RangeDescriptor) error {
	d := r.Descriptor()
	if by.Range == r.id || by.Generation <= d.Generation || !by.Contains(d.Start) {
		return nil
	}
	for _, other := range r.store.Replicas() {
		if string(other.Descriptor().End) == string(d.Start) {
			return nil
		}
	}
	return r.discard()
}

// subsumes reports whether d proves that the range other has been merged away. That is the case if d is a different
// range with a higher generation that contains the start key of other.
func subsumes(d, other *kvpb.RangeDescriptor) bool {
	return d.Range != other.Range && d.Generation > other.Generation && d.Contains(other.Start)
}

// takeSubsumed stops the replicas that a snapshot with the descriptor d subsumes, and returns them with their raftMu
// held. The caller must pass them to dropSubsumed or resumeSubsumed.
func (s *Store) takeSubsumed(d *kvpb.RangeDescriptor) (taken []*Replica) {
	for _, r := range s.Replicas() {
		if !subsumes(d, r.Descriptor()) {
			continue
		}
		r.raftMu.Lock()
		if r.mu.removed {
			r.unlockRaft()
			continue
		}
		r.retire("the range was merged into another")
		taken = append(taken, r)
	}
	return taken
}

// resumeSubsumed restarts the replicas from takeSubsumed if the snapshot was not installed.
func (s *Store) resumeSubsumed(taken []*Replica) {
	for _, r := range taken {
		r.mu.Lock()
		r.mu.removed = false
		r.mu.Unlock()
		r.raftMu.Unlock()
		s.sched.enqueue(r)
	}
}

// dropSubsumed removes the replicas whose data a snapshot has replaced. The caller holds creating. If the store crashes
// before the removal is durable, load repeats it.
func (s *Store) dropSubsumed(d *kvpb.RangeDescriptor, taken []*Replica) error {
	if len(taken) == 0 {
		return nil
	}
	batch := s.Engines.State.NewBatch()
	defer batch.Close()
	for _, r := range taken {
		if err := s.clearSubsumed(batch, d, r.Descriptor(), r.replicaID); err != nil {
			return err
		}
	}
	if err := s.Engines.State.Commit(batch); err != nil {
		return err
	}
	s.mu.Lock()
	for _, r := range taken {
		s.forgetLocked(r)
	}
	s.mu.Unlock()
	for _, r := range taken {
		r.unlockRaft()
		s.Observer.Removed(r)
	}
	s.spawn(func() { s.deleteLogs(taken) })
	return nil
}

// clearSubsumed adds the removal of a subsumed replica to the batch. It deletes the replica's metadata and any data
// beyond the end of the subsuming range.
func (s *Store) clearSubsumed(batch *pebble.Batch, by, d *kvpb.RangeDescriptor, id kvpb.ReplicaID) error {
	if err := clearBounds(s.Engines.State, batch, kvpb.Bounds{Start: by.End, End: d.End}); err != nil {
		return err
	}
	if err := clearReplica(batch, d.Range); err != nil {
		return err
	}
	return writeTombstone(batch, d.Range, id)
}

// deleteLogs flushes the state engine and then deletes the logs of removed replicas. If the store stops first,
// dropDeadLogs deletes them at the next start.
func (s *Store) deleteLogs(gone []*Replica) {
	if err := s.flusher.flush(); err != nil {
		s.Logger.Warn("failed to flush the state engine", "error", err)
		return
	}
	for _, r := range gone {
		if err := r.deleteLog(); err != nil && !s.isStopped() {
			s.Logger.Warn("failed to delete a Raft log", "range", r.id, "error", err)
		}
	}
}

// dropSubsumedReplicas runs when the store opens and completes a dropSubsumed that a crash has interrupted. Of two
// overlapping replicas, it removes the one that the other subsumes.
func (s *Store) dropSubsumedReplicas() error {
	batch := s.Engines.State.NewBatch()
	defer batch.Close()
	var dead []kvpb.RangeID
	// No lock is needed, because the store is not shared yet.
	sorted := slices.SortedFunc(maps.Values(s.replicas), func(a, b *Replica) int {
		return bytes.Compare(a.Descriptor().Start, b.Descriptor().Start)
	})
	for i, r := range sorted {
		by := r.Descriptor()
		for _, other := range sorted[i+1:] {
			over, gone := by, other
			if string(other.Descriptor().Start) >= string(by.End) {
				break
			}
			if subsumes(other.Descriptor(), by) { // Both have the same start key.
				over, gone = other.Descriptor(), r
			}
			if !subsumes(over, gone.Descriptor()) || slices.Contains(dead, gone.id) {
				continue
			}
			if err := s.clearSubsumed(batch, over, gone.Descriptor(), gone.replicaID); err != nil {
				return err
			}
			dead = append(dead, gone.id)
		}
	}
	if len(dead) == 0 {
		return nil
	}
	if err := s.Engines.State.Commit(batch); err != nil {
		return err
	}
	if err := s.Engines.State.Flush(); err != nil {
		return err
	}
	for _, id := range dead {
		delete(s.replicas, id)
	}
	return s.dropDeadLogs(dead)
}

// dropDeadLogs deletes the logs that a crash has left behind for the ranges in dead, which have a tombstone but no
// replica.
func (s *Store) dropDeadLogs(dead []kvpb.RangeID) error {
	for _, id := range dead {
		iter, err := s.Engines.Log.NewIter(&pebble.IterOptions{LowerBound: logKey(id, 0), UpperBound: logKey(id, 0xff)})
		if err != nil {
			return err
		}
		some := iter.First()
		if err := errors.Join(iter.Error(), iter.Close()); err != nil {
			return err
		}
		if !some {
			continue
		}
		if err := s.Engines.Log.DeleteRange(logKey(id, 0), logKey(id, 0xff), pebble.NoSync); err != nil {
			return err
		}
	}
	return nil
}
