package raftstore

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
)

// This file implements the single-replica fast path.
//
// A leader that is its range's only replica is a quorum by itself: a durable entry is committed, and no other replica
// can be elected. A RawNode needs two Readys and four messages per entry to reach that conclusion. So the replica drops
// its RawNode and appends entries in its term directly:
//
//	   ┌─ elected, only replica, whole log applied ─→┐
//	RawNode                                      fast path
//	   └←─ new RawNode, elected in the next term ────┘   before a membership change
//
// The entries are the same as those that Raft would have created, and are written to the journal (journal.go). After a
// restart, every replica begins with a RawNode.
//
// Replicas on the fast path can also commit commands on several ranges of one store atomically (ProposeAtomically):
//
//  1. All entries are written to the log engine in one batch, which a crash keeps or loses as a whole.
//  2. None of them can be rejected when it is applied. That would require a change of its range's lease or descriptor,
//     and all preceding entries are known to change neither.

// fastPathState is a replica's state for the single-replica fast path.
type fastPathState struct {
	// active is set while the replica is on the fast path. Changing it requires both raftMu and mu.
	active bool
	// rawNodeWanted counts the unreleased calls of requireRawNode. It is guarded by Replica.mu.
	rawNodeWanted int32
	// journaledUpTo is one more than the number of the last journal record with an entry of this replica. Only the log
	// writer uses it.
	journaledUpTo uint64
}

// maybeEnterFastPathLocked drops the RawNode if the replica does not need it. The caller holds raftMu, and the RawNode
// has no Ready.
func (r *Replica) maybeEnterFastPathLocked() {
	settled := r.raftMu.applied.term == r.mu.term && r.raftMu.applied.index == r.mu.written && r.mu.proposals.empty()
	if !r.isAlone() || !r.leads() || !settled || r.fastPath.rawNodeWanted > 0 || r.leasing.leadership.Ended() {
		return
	}
	r.mu.log.dropCache()
	r.mu.log.dropApplied(r.raftMu.applied.index)
	r.fastPath.active, r.mu.node, r.mu.commits = true, nil, delayedCommits{}
}

// fastPathEntry combines an entry and the values that it points to in one allocation.
type fastPathEntry struct {
	raftpb.Entry
	index, term uint64
	alone       [1]*raftpb.Entry
}

// appendFastPathLocked turns a proposal into the next log entry. The caller must enqueue the request with the log
// writer before it releases mu.
func (r *Replica) appendFastPathLocked(p *Proposal, data []byte) appendRequest {
	r.trackProposalLocked(p)
	r.mu.written++
	e := &fastPathEntry{index: r.mu.written, term: r.mu.term}
	e.Index, e.Term, e.Data, e.alone[0] = &e.index, &e.term, data, &e.Entry
	a := appendRequest{replica: r, entries: e.alone[:], fastPath: true}
	if p.thin != nil {
		a.thin, p.thin = []*thinEntry{p.thin}, nil
	}
	return a
}

func (r *Replica) isOnFastPath() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fastPath.active
}

// applyDurable applies all durable entries of a replica on the fast path. The caller holds raftMu. A removed replica
// has nothing to apply, because the merge that removed it has already applied its log.
func (r *Replica) applyDurable() error {
	r.mu.Lock()
	last, removed := r.mu.log.last, r.mu.removed
	r.mu.Unlock()
	if removed {
		return nil
	}
	if err := r.catchUp(last); err != nil {
		return fmt.Errorf("applying: %w", err)
	}
	return nil
}

// processFastPath is processOnce for a replica on the fast path.
func (r *Replica) processFastPath() (more bool, err error) {
	if err := r.applyDurable(); err != nil {
		return false, err
	}
	r.mu.Lock()
	r.mu.inbox = nil // Any messages are from former members.
	r.mu.log.dropApplied(r.raftMu.applied.index)
	more = !r.mu.removed && r.raftMu.applied.index < r.mu.log.last
	ends := !r.mu.removed && r.fastPath.rawNodeWanted > 0 && r.raftMu.applied.index == r.mu.written
	r.mu.Unlock()
	if ends {
		return true, r.leaveFastPath()
	}
	return more, nil
}

// leaveFastPath gives the replica a RawNode again. The caller holds raftMu.
func (r *Replica) leaveFastPath() error {
	// Write the log's start before any later entry. It needs no sync of its own.
	begin := logBegin{index: r.raftMu.applied.index, term: r.raftMu.applied.term, atMost: true}
	r.flow.rewriteMu.Lock()
	err := r.store.Engines.Log.Set(logKey(r.id, logTruncated), begin.encode(), pebble.NoSync)
	r.flow.rewriteMu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	// The request for a RawNode was withdrawn briefly, and a proposal got in.
	if err != nil || r.mu.written != begin.index {
		return err
	}
	r.mu.log.hardState = &raftpb.HardState{Term: pointer(r.mu.term), Vote: pointer(uint64(r.replicaID))}
	if err := r.createRawNode(); err != nil {
		return err
	}
	r.fastPath.active, r.mu.leader = false, 0
	r.campaignLocked()
	r.unquiesceLocked()
	return nil
}

// requireRawNode keeps the replica off the fast path until release is called. If the replica is on the fast path, it
// waits until a new RawNode has been elected. Proposals are rejected in the meantime.
func (r *Replica) requireRawNode(ctx context.Context) (release func(), err error) {
	r.mu.Lock()
	r.fastPath.rawNodeWanted++
	fastPath, term := r.fastPath.active, r.mu.term
	r.mu.Unlock()
	release = func() {
		r.mu.Lock()
		r.fastPath.rawNodeWanted--
		r.mu.Unlock()
	}
	if !fastPath {
		return release, nil
	}
	r.store.sched.enqueue(r)
	_, err = poll(ctx, supportPollInterval, 0, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.view.Load().term > term || r.mu.removed || r.store.isStopped()
	})
	return release, err
}

// RangeCommand is one range's command in a call of ProposeAtomically.
type RangeCommand struct {
	Replica *Replica
	Command Command
	// Proposal is set by ProposeAtomically.
	Proposal *Proposal

	data []byte
}

// ProposeAtomically proposes write-only commands on different ranges so that either all or none of them apply. If it
// cannot guarantee that now, it proposes nothing and returns false. It never waits for backpressure. It sorts parts.
func (s *Store) ProposeAtomically(parts []*RangeCommand) bool {
	defer s.failOnPanic()
	if s.tooMuchInFlight() {
		return false
	}
	// Lock the replicas in key order, as merges do.
	slices.SortFunc(parts, func(a, b *RangeCommand) int {
		return bytes.Compare(a.Replica.Descriptor().Start, b.Replica.Descriptor().Start)
	})
	for _, p := range parts {
		p.Proposal, p.data = p.Replica.newProposal(&p.Command)
	}
	for _, p := range parts {
		p.Replica.mu.Lock()
	}
	defer func() {
		for _, p := range parts {
			p.Replica.mu.Unlock()
		}
	}()
	if s.isStopped() ||
		slices.ContainsFunc(parts, func(p *RangeCommand) bool {
			return !p.Replica.cannotBeRejectedLocked(p.Proposal)
		}) {
		return false
	}
	appends := make([]appendRequest, 0, 4)
	for _, p := range parts {
		appends = append(appends, p.Replica.appendFastPathLocked(p.Proposal, p.data))
	}
	s.log.enqueue(appends...)
	return true
}

// cannotBeRejectedLocked reports whether a proposal is certain to apply once it is durable.
func (r *Replica) cannotBeRejectedLocked(p *Proposal) bool {
	v := r.view.Load()
	if r.mu.removed || !r.fastPath.active || r.fastPath.rawNodeWanted > 0 || !p.onlyWrites ||
		p.lease != v.lease.Sequence || v.frozen != nil {
		return false
	}
	for before := range r.mu.proposals.all {
		if !before.onlyWrites {
			return false
		}
	}
	return true
}

// WaitAll blocks until all proposals are decided or ctx ends. The caller gets each outcome from Proposal.Wait. The
// caller's goroutine applies all of the commands, so no worker is woken.
func WaitAll(ctx context.Context, parts []*RangeCommand) {
	for _, p := range parts {
		p.Replica.handoff.waiters.Add(1)
	}
	for _, p := range parts {
		_ = p.Proposal.Wait(ctx)
		p.Replica.stopWaiting()
	}
}
