package raftstore

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
)

// apply carries out committed entries, in one batch as far as they are plain.
// What changes the replica itself (split, membership, removal) ends a batch.
// An error means that the replica can't go on: what replicas do here depends
// on nothing but the log.
func (r *Replica) apply(entries []*raftpb.Entry) error {
	for len(entries) > 0 {
		n, err := r.applySome(entries)
		if err != nil {
			return err
		}
		entries = entries[n:]
	}
	return nil
}

// finished is a proposal of ours whose fate is decided.
type finished struct {
	id  uint64
	err error
}

func (r *Replica) applySome(entries []*raftpb.Entry) (n int, err error) {
	batch := r.store.Engines.State.NewBatch()
	defer batch.Close()
	defer r.release() // where a merge fails half-way
	var results []finished
	onlyWrites := true
	var special *Command
	var change *raftpb.ConfChangeV2
	before, beforeTerm, beforeFrozen := r.applied.lease, r.applied.term, r.applied.frozen
	for n < len(entries) && special == nil {
		e := entries[n]
		if e.GetIndex() != r.applied.index+1 {
			return 0, fmt.Errorf("entry %d follows %d", e.GetIndex(), r.applied.index)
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
			if c.Table != nil && n > 0 {
				break // a table goes into State at once: after what came before it
			}
		}
		n++
		r.applied.index, r.applied.term = e.GetIndex(), e.GetTerm()
		onlyWrites = onlyWrites && c != nil && c.onlyWrites()
		if c == nil {
			if change != nil {
				special = &Command{} // raft's own leaving of a joint configuration
			}
			continue // a new leader's empty entry
		}
		rejection := r.applyCommand(batch, c)
		if c.Table != nil && rejection == nil {
			// Before the batch, which says that it is there.
			if err := r.store.ingest(r.id, c.Table); err != nil {
				return 0, err
			}
		}
		if c.proposer == r.replicaID {
			results = append(results, finished{id: c.id, err: rejection})
		}
		if change != nil || rejection == nil && c.stands() {
			if rejection != nil {
				c.change, c.Split, c.Merge, c.Amend = nil, nil, nil, nil
			}
			special = c
		}
	}
	if special != nil {
		if err := r.prepareSpecial(batch, special); err != nil {
			return 0, err
		}
	}
	if err := r.recordApplied(batch, onlyWrites); err != nil {
		return 0, err
	}
	r.store.Engines.NoteWritten(batch.Len())
	if err := batch.Commit(pebble.NoSync); err != nil {
		return 0, err
	}
	if special != nil && special.Split != nil {
		// The view is about to be the left part's. The bounds follow, maybe after a long wait.
		r.setReplacing(true)
		defer r.setReplacing(false)
	}
	r.mu.Lock()
	r.disownLocked(r.replayed)
	r.publish()
	if special != nil || r.applied.lease.Sequence != before.Sequence || r.applied.frozen != beforeFrozen {
		r.commits.due = len(r.commits.messages) > 0
	}
	r.mu.Unlock()
	if r.applied.lease.Sequence != before.Sequence {
		r.store.Observer.LeaseChanged(r, before, r.applied.lease)
	}
	if special != nil {
		if err := r.finishSpecial(special, change); err != nil {
			return 0, err
		}
	}
	outdated := r.applied.term != beforeTerm || r.applied.lease.Sequence != before.Sequence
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

// recordApplied adds the applied state to a batch that has the effects of entries.
//
// That is a second search in the memtable, at a place that each range has for itself, and a sole
// replica leaves it to the journal's next checkpoint where the entries only write. After a crash it
// applies them again then, over what they and later ones have written. They only set and delete, so
// that it comes to the same in the end; before that the replica has no lease, nothing is closed
// (Closed), and nobody is there to be sent a snapshot.
func (r *Replica) recordApplied(batch *pebble.Batch, onlyWrites bool) error {
	if r.unrecorded = r.sole && onlyWrites; r.unrecorded {
		return nil
	}
	return setReplica(batch, r.id, kindApplied, r.applied.append(nil))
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

// applyCommand adds a command's effects to the batch, or says why it has none.
func (r *Replica) applyCommand(batch *pebble.Batch, c *Command) error {
	if c.lease != nil {
		if !leaseApplies(r.applied.lease, *c.lease, c.proposer, c.LeaseSequence) {
			return &RejectedError{Cause: "another replica got the lease"}
		}
		r.applied.lease = *c.lease
		r.passedOn.Store(nil)
		if len(c.passedOn) > 0 && r.holds(c.lease) {
			// Before the lease can be seen.
			r.passedOn.Store(&passedOn{lease: c.lease.Sequence, state: bytes.Clone(c.passedOn)})
		}
		if r.holds(c.lease) && (r.applied.index <= r.replayTo || r.ofEarlierLife(c, r.applied.term)) {
			r.replayed = c.lease.Sequence
		}
		return nil
	}
	if c.LeaseSequence != r.applied.lease.Sequence && !rule.Broken(rule.LeaseCheckedTwice) {
		return &RejectedError{Cause: "the lease changed hands"}
	}
	if err := r.shapeRejection(c); err != nil {
		return err
	}
	r.freezeOrThaw(c)
	if len(c.Batch) > 0 {
		// SetRepr shares c.Batch, which belongs to the entry: Apply copies it.
		var effects pebble.Batch
		if err := effects.SetRepr(c.Batch); err != nil {
			return err
		}
		if err := batch.Apply(&effects, nil); err != nil {
			return err
		}
	}
	addStatistics(&r.applied.stats, &c.Stats, 1)
	if r.applied.closed.Less(c.Closed) {
		r.applied.closed = c.Closed
	}
	return nil
}

// ofEarlierLife reports whether a lease of ours, of an entry of a term, was asked
// for before the store was opened. It may have been in use then, though our log
// had not got it when we crashed: followers' disks are enough to commit.
func (r *Replica) ofEarlierLife(c *Command, term uint64) bool {
	if c.proposer == r.replicaID {
		// Nobody leads a term twice: what we have proposed in this life is of terms
		// that we have led in it.
		return r.ledSince == 0 || term < r.ledSince
	}
	return r.store.mayHaveUsed(c.lease)
}

// mayHaveUsed reports whether an earlier life of the store may have used a lease that was
// given to it, by another clock.
func (s *Store) mayHaveUsed(l *Lease) bool {
	return l.Start.LessEq(s.opened.Add(s.Clock.MaxOffset()))
}

func addStatistics(to, delta *kvpb.RangeStatistics, sign int64) {
	to.LiveBytes += sign * delta.LiveBytes
	to.LiveCount += sign * delta.LiveCount
	to.KeyBytes += sign * delta.KeyBytes
	to.ValueBytes += sign * delta.ValueBytes
	to.KeyCount += sign * delta.KeyCount
	to.VersionCount += sign * delta.VersionCount
	to.LockCount += sign * delta.LockCount
}

// prepareSpecial adds to the batch what a split, a merge or a change of replicas
// writes besides the command's own effects.
func (r *Replica) prepareSpecial(batch *pebble.Batch, c *Command) error {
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
	addStatistics(&r.applied.stats, &c.Split.RightStats, -1)
	if err := setReplica(batch, r.id, kindDescriptor, left.Append(nil)); err != nil {
		return err
	}
	self, ok := right.ReplicaOn(r.store.Config.Store)
	if !ok {
		return errors.New("a split leaves no right replica on this store")
	}
	lease := r.applied.lease
	lease.Expiration = lease.Expiration.Max(c.Split.LeaseUntil)
	if c.Split.RightLease != nil {
		lease = *c.Split.RightLease
	}
	if holder, ok := right.ReplicaOn(lease.Holder.Store); ok {
		lease.Holder = holder
	}
	return writeReplica(batch, right, self.Replica, &appliedState{
		index: initialIndex, term: initialTerm, lease: lease, stats: c.Split.RightStats, closed: r.applied.closed})
}

// finishSpecial makes a split, a merge or a change of replicas known, after its
// batch is committed.
func (r *Replica) finishSpecial(c *Command, change *raftpb.ConfChangeV2) error {
	switch {
	case change != nil:
		if c.change == nil && len(change.GetContext()) > 0 {
			return nil // rejected: raft must not be told
		}
		if r.node != nil { // one that is made later starts from the descriptor
			r.mu.Lock()
			r.node.ApplyConfChange(change)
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
		r.describe(c.Amend)
		r.store.Observer.DescriptorChanged(r)
		return nil
	case c.Check != 0:
		r.beginCheck(c)
		return nil
	default:
		return nil
	}
}

func (r *Replica) finishSplit(s *SplitTrigger) error {
	right, err := r.makeRight(s)
	if err != nil {
		return err
	}
	r.store.Observer.DescriptorChanged(r)
	r.store.Observer.DescriptorChanged(right)
	return nil
}

// makeRight makes the right range's replica of what the split has written. That is
// not flushed, see birth.go.
func (r *Replica) makeRight(s *SplitTrigger) (*Replica, error) {
	r.store.creating.Lock()
	defer r.store.creating.Unlock()
	r.describe(&s.Left)
	if right, ok := r.store.Replica(s.Right.Range); ok {
		r.store.Observer.Split(r, right)
		return right, nil
	}
	if r.node == nil && !r.sole { // the store is being opened
		right, err := readReplica(r.store, s.Right.Range)
		if err == nil {
			r.store.add(right)
		}
		return right, err
	}
	if err := r.store.noteBirth(birth{id: s.Right.Range, parent: r.id, index: r.applied.index}); err != nil {
		return nil, err
	}
	right, err := loadReplica(r.store, s.Right.Range)
	if err != nil {
		return nil, err
	}
	// Loading takes a lease of its own store for one of an earlier life; this
	// one was just inherited from a life that goes on, unless the left's is
	// revoked as well, or just given to this store.
	r.mu.Lock()
	first := r.leads() // who campaigns
	current := r.revoked < r.applied.lease.Sequence
	r.mu.Unlock()
	if s.RightLease != nil {
		first = right.holds(s.RightLease)
		current = r.applied.index > r.replayTo && !r.store.mayHaveUsed(s.RightLease)
	}
	if current {
		right.revoked = 0
		right.publish()
	}
	// Before it can be found: whoever serves from it needs what the left hands on.
	r.store.Observer.Split(r, right)
	r.store.add(right)
	right.startSplitOff(first)
	r.store.giveHeld(right)
	return right, nil
}

// remove deletes the replica from the store; its range has put it out.
func (r *Replica) remove() error {
	d := r.Descriptor()
	r.store.creating.Lock()
	defer r.store.creating.Unlock()
	r.mu.Lock()
	r.removed = true
	r.stir()
	r.log.dropCache()
	r.failProposalsLocked("the replica was removed")
	r.mu.Unlock()
	r.store.mu.Lock()
	r.store.forgetLocked(r)
	r.store.mu.Unlock()
	large := r.store.isLarge(d)
	batch := r.store.Engines.State.NewBatch()
	defer batch.Close()
	if err := clearRange(batch, d); err != nil {
		return err
	}
	if err := clearReplica(batch, r.id); err != nil {
		return err
	}
	if err := bury(batch, r.id, r.replicaID); err != nil {
		return err
	}
	if err := batch.Commit(pebble.NoSync); err != nil {
		return err
	}
	if err := r.store.flusher.flush(); err != nil {
		return err
	}
	if data := spansOf(d)[dataSpan]; large {
		// It is deleted already, but compactions would read it all to find that out.
		if err := r.store.Engines.State.Excise(r.store.ctx, pebble.KeyRange{
			Start: data.from, End: data.to,
		}); err != nil {
			r.store.Logger.Warn("a removed replica's tables are left to compactions", "range", r.id, "error", err)
		}
	}
	if err := r.deleteLog(); err != nil {
		return err
	}
	r.store.Observer.Removed(r)
	return nil
}

// deleteLog removes the log of a replica that is removed, once nobody writes to
// it any more.
func (r *Replica) deleteLog() error {
	if err := r.store.log.drain(); err != nil {
		return err
	}
	r.rewriting.Lock()
	defer r.rewriting.Unlock()
	return r.store.Engines.Log.DeleteRange(logKey(r.id, 0), logKey(r.id, 0xff), pebble.Sync)
}
