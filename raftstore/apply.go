package raftstore

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/invariants"
)

// apply applies committed entries to the state engine. Consecutive writes share one Pebble batch. A command that
// changes the replica itself (a split, a merge or a membership change) ends its batch. An error is fatal for the
// replica, because the outcome of an entry must depend on the log alone.
func (r *Replica) apply(entries []*raftpb.Entry) error {
	if invariants.Enabled {
		r.assertProcessing()
	}
	// An entry can remove this replica. Those after it would write to a range that the store no longer has.
	for len(entries) > 0 && !r.mu.removed {
		n, err := r.applyBatch(entries)
		if err != nil {
			return err
		}
		entries = entries[n:]
	}
	return nil
}

// proposalResult is the outcome of a command that this replica proposed.
type proposalResult struct {
	id  uint64
	err error
}

func (r *Replica) applyBatch(entries []*raftpb.Entry) (n int, err error) {
	batch := r.store.Engines.State.NewBatch()
	defer batch.Close()
	defer r.unlockSubsumed() // Unlock the right-hand replica if a merge fails halfway.
	var results []proposalResult
	ingested := false
	var special *Command
	var change *raftpb.ConfChangeV2
	before, beforeTerm, beforeFrozen := r.raftMu.applied.lease, r.raftMu.applied.term, r.raftMu.applied.frozen
	for n < len(entries) && special == nil {
		e := entries[n]
		if e.GetIndex() != r.raftMu.applied.index+1 {
			return 0, fmt.Errorf("entry %d follows %d", e.GetIndex(), r.raftMu.applied.index)
		}
		data := e.GetData()
		if e.GetType() != raftpb.EntryNormal {
			if change, err = decodeConfChange(e); err != nil {
				return 0, err
			}
			data = change.GetContext()
		}
		var c *Command
		if len(data) > 0 {
			if c, err = decodeCommand(data); err != nil {
				return 0, err
			}
			if c.SSTable != nil && n > 0 {
				break // An SSTable is ingested immediately, so the preceding entries must be committed first.
			}
		}
		n++
		r.raftMu.applied.index, r.raftMu.applied.term = e.GetIndex(), e.GetTerm()
		if c == nil {
			if change != nil {
				special = &Command{} // Raft proposed this entry itself to leave a joint configuration.
			}
			continue // This is the empty entry of a new leader.
		}
		rejection := r.applyCommand(batch, c)
		if c.SSTable != nil && rejection == nil {
			// Ingest before committing the batch, because the batch records the entry as applied.
			if err := r.store.ingest(r.id, e, c.SSTable); err != nil {
				return 0, err
			}
			ingested = true
		}
		if c.proposer == r.replicaID {
			results = append(results, proposalResult{id: c.id, err: rejection})
		}
		if change != nil || (rejection == nil && c.endsBatch()) {
			if rejection != nil {
				c.change, c.Split, c.Merge, c.Amend = nil, nil, nil, nil
			}
			special = c
		}
	}
	if special != nil {
		if err := r.prepareTrigger(batch, special); err != nil {
			return 0, err
		}
	}
	if err := setReplica(batch, r.id, kindApplied, r.raftMu.applied.encode()); err != nil {
		return 0, err
	}
	r.store.Engines.NoteWritten(batch.Len())
	if err := r.store.Engines.State.Commit(batch); err != nil {
		return 0, err
	}
	// Damage costs more until these are flushed. A repair would not know the range's voters, and a replay would need
	// the log's copy of the SSTable, which shares its blocks with the ingested one.
	if ingested || change != nil {
		r.store.Engines.FlushSoon()
	}
	if special != nil && special.Split != nil {
		r.noteSplit(r.raftMu.applied.index)
		// The applied state of the left-hand range is published below, but its new bounds may follow much later.
		// Follower reads must not run in between.
		r.setReplacing(true)
		defer r.setReplacing(false)
	}
	r.mu.Lock()
	r.disownLocked(r.raftMu.replayed)
	r.publish()
	if special != nil || r.raftMu.applied.lease.Sequence != before.Sequence || r.raftMu.applied.frozen != beforeFrozen {
		r.mu.commits.due = len(r.mu.commits.messages) > 0
	}
	r.mu.Unlock()
	if r.raftMu.applied.lease.Sequence != before.Sequence {
		r.store.Observer.LeaseChanged(r, before, r.raftMu.applied.lease)
	}
	if special != nil {
		if err := r.finishTrigger(special, change); err != nil {
			return 0, err
		}
	}
	outdated := r.raftMu.applied.term != beforeTerm || r.raftMu.applied.lease.Sequence != before.Sequence
	if len(results) > 0 || outdated {
		r.mu.Lock()
		for _, f := range results {
			r.endProposalLocked(f.id, f.err)
		}
		if outdated {
			r.rejectOutdatedLocked()
		}
		r.mu.Unlock()
	}
	return n, nil
}

func decodeConfChange(e *raftpb.Entry) (*raftpb.ConfChangeV2, error) {
	if e.GetType() == raftpb.EntryConfChange {
		c := &raftpb.ConfChange{}
		if err := proto.Unmarshal(e.GetData(), c); err != nil {
			return nil, err
		}
		return c.AsV2(), nil
	}
	c := &raftpb.ConfChangeV2{}
	return c, proto.Unmarshal(e.GetData(), c)
}

// applyCommand adds a command's effects to the batch, or returns the reason for rejecting the command.
func (r *Replica) applyCommand(batch *pebble.Batch, c *Command) error {
	if c.lease != nil {
		if !leaseApplies(r.raftMu.applied.lease, *c.lease, c.proposer, c.LeaseSequence) {
			return &RejectedError{Cause: "another replica got the lease"}
		}
		since := r.raftMu.applied.lease.MemorySince // A merge may have raised it since the lease was requested.
		r.raftMu.applied.lease = *c.lease
		r.raftMu.applied.lease.MemorySince = c.lease.MemorySince.Max(since)
		r.leasing.handover.Store(nil)
		if len(c.handover) > 0 && r.holds(c.lease) {
			// Store the handover state before the new lease becomes visible.
			r.leasing.handover.Store(&handoverState{lease: c.lease.Sequence, state: bytes.Clone(c.handover)})
		}
		if r.holds(c.lease) &&
			(r.raftMu.applied.index <= r.replayTo || r.requestedBeforeRestart(c, r.raftMu.applied.term)) {
			r.raftMu.replayed = c.lease.Sequence
		}
		return nil
	}
	if c.LeaseSequence != r.raftMu.applied.lease.Sequence && !faultinject.Broken(faultinject.LeaseCheckedTwice) {
		return &RejectedError{Cause: "the lease has changed"}
	}
	if c.Follows != 0 && c.Follows != r.raftMu.applied.index-1 {
		return &RejectedError{Cause: "the range has changed since the command was evaluated"}
	}
	if err := r.descriptorRejection(c); err != nil {
		return err
	}
	changesData := len(c.Batch) > 0 || c.SSTable != nil || c.changesDescriptor()
	if invariants.Enabled && changesData && r.raftMu.applied.frozen != nil {
		invariants.Violated("range %d is frozen for a merge, but applies a command that changes it", r.id)
	}
	r.freezeOrThaw(c)
	if len(c.Batch) > 0 {
		// SetRepr aliases c.Batch, which belongs to the log entry. That is safe because Apply copies it.
		var effects pebble.Batch
		if err := effects.SetRepr(c.Batch); err != nil {
			return err
		}
		if err := batch.Apply(&effects, nil); err != nil {
			return err
		}
	}
	if len(c.commits) > 0 {
		r.store.commits.add(c.commits, r.store.Clock)
	}
	r.raftMu.applied.stats.Add(&c.Stats, 1)
	if r.raftMu.applied.closed.Less(c.Closed) {
		r.raftMu.applied.closed = c.Closed
	}
	return nil
}

// requestedBeforeRestart reports whether a command that gives this replica the lease, in an entry of the given term,
// was proposed before the store was opened. Such a lease may have been in use before the restart even though the entry
// was missing from the local log, because the followers' disks are enough to commit it.
func (r *Replica) requestedBeforeRestart(c *Command, term uint64) bool {
	if c.proposer == r.replicaID {
		// A replica never leads the same term twice, so everything that it has proposed since the restart is in a term
		// that it has led since the restart.
		return r.leasing.firstTermLed == 0 || term < r.leasing.firstTermLed
	}
	return r.store.mayHaveUsedBeforeRestart(c.lease)
}

// mayHaveUsedBeforeRestart reports whether the store may have used a transferred lease before it restarted. The lease's
// start was read from another node's clock, so the comparison allows for the maximum clock offset. A new store has used
// no lease, and must keep the locks that come with one that it receives at once.
func (s *Store) mayHaveUsedBeforeRestart(l *Lease) bool {
	return !s.isNew && l.Start.LessEq(s.opened.Add(s.Clock.MaxOffset()))
}

// prepareTrigger adds the metadata that a split, a merge or a descriptor change writes to the batch.
func (r *Replica) prepareTrigger(batch *pebble.Batch, c *Command) error {
	switch {
	case c.change != nil:
		return setReplica(batch, r.id, kindDescriptor, c.change.Append(nil))
	case c.Amend != nil:
		return setReplica(batch, r.id, kindDescriptor, c.Amend.Append(nil))
	case c.Merge != nil:
		return r.prepareMerge(batch, c.Merge)
	case c.Split == nil:
		return nil
	}
	left, right := &c.Split.Left, &c.Split.Right
	r.raftMu.applied.stats.Add(&c.Split.RightStats, -1)
	if err := setReplica(batch, r.id, kindDescriptor, left.Append(nil)); err != nil {
		return err
	}
	err := r.extendSplitHistory(batch)
	if err != nil {
		return err
	}
	self, ok := right.ReplicaOn(r.store.Config.Store)
	if !ok {
		return errors.New("the right-hand range of the split has no replica on this store")
	}
	lease := r.raftMu.applied.lease
	lease.Expiration = lease.Expiration.Max(c.Split.LeaseUntil)
	if c.Split.RightLease != nil {
		lease = *c.Split.RightLease
	}
	if holder, ok := right.ReplicaOn(lease.Holder.Store); ok {
		lease.Holder = holder
	}
	return writeReplica(batch, right, self.Replica, &appliedState{
		index: initialIndex, term: initialTerm, lease: lease, stats: c.Split.RightStats,
		closed: r.raftMu.applied.closed})
}

// finishTrigger updates the in-memory state for a split, a merge, a descriptor change or a consistency check after the
// batch has been committed.
func (r *Replica) finishTrigger(c *Command, change *raftpb.ConfChangeV2) error {
	switch {
	case change != nil:
		if c.change == nil && len(change.GetContext()) > 0 {
			return nil // The change was rejected, so Raft must not apply it.
		}
		if r.mu.node != nil { // A RawNode that is created later starts from the descriptor.
			r.mu.Lock()
			r.mu.node.ApplyConfChange(change)
			r.mu.Unlock()
		}
		if c.change == nil {
			return nil
		}
		r.setDescriptor(c.change)
		if _, still := replicaByID(c.change, r.replicaID); !still {
			return r.remove()
		}
		r.store.Observer.DescriptorChanged(r)
		return nil
	case c.Split != nil:
		return r.finishSplit(c.Split)
	case c.Merge != nil:
		return r.finishMerge(c.Merge)
	case c.Amend != nil:
		r.storeDescriptor(c.Amend)
		r.store.Observer.DescriptorChanged(r)
		return nil
	case c.Check != 0:
		r.beginCheck(c)
		return nil
	default:
		return nil
	}
}

// retire stops the replica before its data is deleted or taken over, and fails its proposals with a cause. The caller
// holds raftMu.
//
// The replica gives up any lease, because running requests trust what they read while it has one.
func (r *Replica) retire(cause string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disownLocked(r.raftMu.applied.lease.Sequence)
	r.publish()
	r.mu.removed = true
	r.failProposalsLocked(cause)
}

// IsRemoved reports whether the replica has been removed from its store or merged into another.
func (r *Replica) IsRemoved() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.mu.removed
}

// remove deletes the replica from the store after it has been removed from its range. The caller holds raftMu.
func (r *Replica) remove() error {
	d := r.Descriptor()
	r.store.creating.Lock()
	defer r.store.creating.Unlock()
	r.retire("the replica was removed")
	r.mu.Lock()
	r.markActive()
	r.mu.log.dropCache()
	r.mu.Unlock()
	r.store.mu.Lock()
	r.store.forgetLocked(r)
	r.store.mu.Unlock()
	large, err := r.store.largeSpans(d)
	if err != nil {
		return err
	}
	batch := r.store.Engines.State.NewBatch()
	defer batch.Close()
	if err := clearBounds(r.store.Engines.State, batch, d.Bounds()); err != nil {
		return err
	}
	if err := clearReplica(batch, r.id); err != nil {
		return err
	}
	if err := writeTombstone(batch, r.id, r.replicaID); err != nil {
		return err
	}
	if err := r.store.Engines.State.Commit(batch); err != nil {
		return err
	}
	if err := r.store.flusher.flush(); err != nil {
		return err
	}
	for _, data := range large {
		// The data is already deleted. Excising it saves compactions from reading all of it only to drop it.
		if err := r.store.Engines.State.Excise(r.store.ctx, data); err != nil {
			r.store.Logger.Warn("failed to excise the SSTables of a removed replica", "range", r.id, "error", err)
		}
	}
	if invariants.Enabled {
		r.assertDurablyRemoved()
	}
	if err := r.deleteLog(); err != nil {
		return err
	}
	r.store.Observer.Removed(r)
	return nil
}

// deleteLog waits for pending appends and then deletes the Raft log of a removed replica.
func (r *Replica) deleteLog() error {
	if err := r.store.log.drain(); err != nil {
		return err
	}
	defer r.store.sideloader.sweep()
	r.flow.rewriteMu.Lock()
	defer r.flow.rewriteMu.Unlock()
	return r.store.Engines.Log.DeleteRange(logKey(r.id, 0), logKey(r.id, 0xff), pebble.Sync)
}
