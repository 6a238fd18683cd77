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

// A leader that is its range's only replica is a quorum by itself: what is durable in its log is
// committed, and nobody can take its place. Raft's node would say so in two Readys and four
// messages an entry, from state that no cache of the processor has. So the replica is sole then:
// it lets the node go, and appends entries of its term by itself.
//
//	     ┌─ elected, alone, all of the log applied ─→┐
//	with a node                                     sole
//	     └←─ a new node, elected in the next term ───┘   for a change of replicas
//
// Its entries are those that the node would have made, and go into the journal. A store that opens
// begins with nodes.
//
// Sole replicas of one store can take commands together, all or none:
//
//  1. The entries go into Log in one batch, which a crash keeps or loses as a whole.
//  2. None of them is rejected where it is applied: that takes another lease or shape of its
//     range, and all that comes before them in the logs is known to change neither.

// becomeSoleLocked lets the node go if the replica can do without it. Driving is held, and the
// node has nothing ready.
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

// soleEntry is an entry and what it points to.
type soleEntry struct {
	raftpb.Entry
	index, term uint64
	alone       [1]*raftpb.Entry
}

// appendSoleLocked makes a proposal the next entry. The request must reach the log's writer before
// mu is let go.
func (r *Replica) appendSoleLocked(p *Proposal, data []byte) appendRequest {
	r.enterLocked(p)
	r.written++
	e := &soleEntry{index: r.written, term: r.term}
	e.Index, e.Term, e.Data, e.alone[0] = &e.index, &e.term, data, &e.Entry
	return appendRequest{replica: r, entries: e.alone[:], sole: true}
}

// applyDurable applies all that a sole replica has in the journal; driving is held. One that is
// removed was merged into another, by a batch that State has.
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

// driveSole is driveOnce for a sole replica.
func (r *Replica) driveSole() (more bool, err error) {
	if err := r.applyDurable(); err != nil {
		return false, err
	}
	r.mu.Lock()
	r.inbox = nil // of replicas that are none any more
	r.log.pass(r.applied.index)
	more = !r.removed && r.applied.index < r.log.last
	ends := !r.removed && r.nodeWanted > 0 && r.applied.index == r.written
	r.mu.Unlock()
	if ends {
		return true, r.endSole()
	}
	return more, nil
}

// endSole gives the replica a node again; driving is held.
func (r *Replica) endSole() error {
	// Before any entry that follows is written. It need not be durable sooner.
	begin := logBegin{index: r.applied.index, term: r.applied.term, atMost: true}
	r.rewriting.Lock()
	err := r.store.Engines.Log.Set(logKey(r.id, logTruncated), begin.encode(), pebble.NoSync)
	r.rewriting.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil || r.written != begin.index { // the node was not wanted for a moment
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

// wantNode keeps the replica from being sole until release is called. Where it is, this waits
// until it leads with a node again, and proposals are rejected meanwhile.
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

// Part is one range's command among several that are proposed together.
type Part struct {
	Replica *Replica
	Command Command
	// Proposal is set by ProposeTogether.
	Proposal *Proposal

	data []byte
}

// ProposeTogether proposes commands that only write, to different ranges, such that all take
// effect or none. It reports false, and has proposed nothing, where it can't promise that now.
// It never waits for room. It sorts the parts.
func (s *Store) ProposeTogether(parts []*Part) bool {
	defer s.failOnPanic()
	if s.tooMuchInFlight() {
		return false
	}
	// Replicas are locked from left to right, as merges do.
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

// isCertainLocked reports whether nothing but a crash before it is written could keep a proposal
// from taking effect.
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

// WaitTogether returns when the proposals of all parts are decided, or ctx ends; each one's Wait
// tells how. While it waits for one, no worker is woken to apply the others.
func WaitTogether(ctx context.Context, parts []*Part) {
	for _, p := range parts {
		p.Replica.waiting.Add(1)
	}
	for _, p := range parts {
		_ = p.Proposal.Wait(ctx)
		p.Replica.stopWaiting()
	}
}
