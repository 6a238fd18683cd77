package raftstore

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/version"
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

// maybeEnterFastPathLocked drops the RawNode if the replica does not need it. The caller holds raftMu, and the RawNode
// has no Ready.
func (r *Replica) becomeSoleLocked() {
	settled := r.applied.term == r.term && r.applied.index == r.written && r.proposals.empty()
	if !r.isAlone() || !r.leads() || !settled || r.nodeWanted > 0 || r.leadership.Ended() ||
		!r.store.Version.Active(version.Journal) {
		return
	}
	r.log.dropCache()
	r.log.pass(r.applied.index)
	r.sole, r.node, r.commits = true, nil, heldCommits{}
}

// fastPathEntry combines an entry and the values that it points to in one allocation.
type soleEntry struct {
	raftpb.Entry
	index, term uint64
	alone       [1]*raftpb.Entry
}

// appendFastPathLocked turns a proposal into the next log entry. The caller must enqueue the request with the log
// writer before it releases mu.
func (r *Replica) appendSoleLocked(p *Proposal, data []byte) appendRequest {
	r.enterLocked(p)
	r.written++
	e := &soleEntry{index: r.written, term: r.term}
	e.Index, e.Term, e.Data, e.alone[0] = &e.index, &e.term, data, &e.Entry
	return appendRequest{replica: r, entries: e.alone[:], sole: true}
}

// applyDurable applies all durable entries of a replica on the fast path. The caller holds raftMu. A removed replica
// has nothing to apply, because the merge that removed it has already applied its log.
func (r *Replica) applyDurable() error {
	r.mu.Lock()
	last, removed := r.log.last, r.removed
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
func (r *Replica) driveSole() (more bool, err error) {
	if err := r.applyDurable(); err != nil {
		return false, err
	}
	r.mu.Lock()
	r.inbox = nil // Any messages are from former members.
	r.log.pass(r.applied.index)
	more = !r.removed && r.applied.index < r.log.last
	ends := !r.removed && r.nodeWanted > 0 && r.applied.index == r.written
	r.mu.Unlock()
	if ends {
		return true, r.endSole()
	}
	return more, nil
}

// leaveFastPath gives the replica a RawNode again. The caller holds raftMu.
func (r *Replica) endSole() error {
	// Write the log's start before any later entry. It needs no sync of its own.
	begin := logBegin{index: r.applied.index, term: r.applied.term, atMost: true}
	r.rewriting.Lock()
	err := r.store.Engines.Log.Set(logKey(r.id, logTruncated), begin.encode(), pebble.NoSync)
	r.rewriting.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	// The request for a RawNode was withdrawn briefly, and a proposal got in.
	if err != nil || r.written != begin.index {
		return err
	}
	r.log.hardState = &raftpb.HardState{Term: pointer(r.term), Vote: pointer(uint64(r.replicaID))}
	if err := r.makeNode(); err != nil {
		return err
	}
	r.sole, r.leader = false, 0
	r.campaignLocked()
	r.wakeLocked()
	return nil
}

// requireRawNode keeps the replica off the fast path until release is called. If the replica is on the fast path, it
// waits until a new RawNode has been elected. Proposals are rejected in the meantime.
func (r *Replica) wantNode(ctx context.Context) (release func(), err error) {
	r.mu.Lock()
	r.nodeWanted++
	sole, term := r.sole, r.term
	r.mu.Unlock()
	release = func() {
		r.mu.Lock()
		r.nodeWanted--
		r.mu.Unlock()
	}
	if !sole {
		return release, nil
	}
	r.store.sched.enqueue(r)
	_, err = poll(ctx, supportPause, 0, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.view.Load().term > term || r.removed || r.store.isStopped()
	})
	return release, err
}

// RangeCommand is one range's command in a call of ProposeAtomically.
type Part struct {
	Replica *Replica
	Command Command
	// Proposal is set by ProposeAtomically.
	Proposal *Proposal

	data []byte
}

// ProposeAtomically proposes write-only commands on different ranges so that either all or none of them apply. If it
// cannot guarantee that now, it proposes nothing and returns false. It never waits for backpressure. It sorts parts.
func (s *Store) ProposeTogether(parts []*Part) bool {
	defer s.failOnPanic()
	if s.tooMuchInFlight() {
		return false
	}
	// Lock the replicas in key order, as merges do.
	slices.SortFunc(parts, func(a, b *Part) int {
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
		slices.ContainsFunc(parts, func(p *Part) bool { return !p.Replica.isCertainLocked(p.Proposal) }) {
		return false
	}
	appends := make([]appendRequest, 0, 4)
	for _, p := range parts {
		appends = append(appends, p.Replica.appendSoleLocked(p.Proposal, p.data))
	}
	s.log.enqueue(appends...)
	return true
}

// cannotBeRejectedLocked reports whether a proposal is certain to apply once it is durable.
func (r *Replica) isCertainLocked(p *Proposal) bool {
	v := r.view.Load()
	if r.removed || !r.sole || r.nodeWanted > 0 || !p.onlyWrites || p.lease != v.lease.Sequence || v.frozen != nil {
		return false
	}
	for before := range r.proposals.all {
		if !before.onlyWrites {
			return false
		}
	}
	return true
}

// WaitAll blocks until all proposals are decided or ctx ends. The caller gets each outcome from Proposal.Wait. The
// caller's goroutine applies all of the commands, so no worker is woken.
func WaitTogether(ctx context.Context, parts []*Part) {
	for _, p := range parts {
		p.Replica.waiting.Add(1)
	}
	for _, p := range parts {
		_ = p.Proposal.Wait(ctx)
		p.Replica.stopWaiting()
	}
}
