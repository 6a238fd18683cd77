package raftstore

import (
	"bytes"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"

	"github.com/cairndb/cairn/kv/rule"
)

// Ranges that have no replica but this store's can take commands together, all or none:
//
//  1. An entry in the log of a range's only replica is committed sooner or later: there is
//     nobody whose log could replace it.
//  2. The entries go into Log in one batch, which a crash keeps or loses as a whole.
//  3. None of them is rejected where it is applied: that takes another lease or shape of its
//     range, and all that comes before them in the logs is known to change neither.

// Part is one range's command among several that are proposed together.
type Part struct {
	Replica *Replica
	Command *Command
	// Proposal is set by ProposeTogether.
	Proposal *Proposal

	data []byte
}

// ProposeTogether proposes commands that only write, to different ranges, such that all take
// effect or none. It reports false, and has proposed nothing, where it can't promise that now.
// It never waits for room.
func (s *Store) ProposeTogether(parts []*Part) bool {
	defer s.failOnPanic()
	if s.tooMuchInFlight() {
		return false
	}
	// Replicas are locked from left to right, as merges do.
	parts = slices.Clone(parts)
	slices.SortFunc(parts, func(a, b *Part) int {
		return bytes.Compare(a.Replica.Descriptor().Start, b.Replica.Descriptor().Start)
	})
	for _, p := range parts {
		p.Proposal, p.data = p.Replica.newProposal(p.Command)
		p.Replica.driving.Lock() // nobody else hands its entries to the log's writer
		defer p.Replica.endDriving()
	}
	if !s.proposeAll(parts) {
		return false
	}
	appends := make([]appendRequest, 0, len(parts))
	for _, p := range parts {
		if p.Replica.driveInto(func(a appendRequest) { appends = append(appends, a) }) {
			p.Replica.wanted.Store(true)
		}
	}
	if rule.Broken(rule.TogetherIsOneWrite) && len(appends) > 0 {
		s.log.enqueue(appends[0])
		_, appends = s.log.drain(), appends[1:]
	}
	if !s.isStopped() { // or some are missing; the proposals end as ambiguous
		s.log.enqueue(appends...)
	}
	return true
}

// proposeAll gives Raft all commands, or none; their replicas' driving is held.
func (s *Store) proposeAll(parts []*Part) bool {
	for _, p := range parts {
		p.Replica.mu.Lock()
		defer p.Replica.mu.Unlock()
		if !p.Replica.isCertainLocked(p.Proposal) {
			return false
		}
	}
	if s.isStopped() {
		return false
	}
	for _, p := range parts {
		if err := p.Replica.proposeLocked(p.Proposal, p.data, nil); err != nil {
			panic(fmt.Sprintf("range %d refuses what was to be proposed together: %v", p.Replica.id, err))
		}
	}
	return true
}

// isCertainLocked reports whether Raft would take a proposal, and nothing but a crash before it
// is written could keep it from taking effect; driving is held too.
func (r *Replica) isCertainLocked(p *Proposal) bool {
	status := r.node.BasicStatus()
	leads := status.RaftState == raft.StateLeader && status.LeadTransferee == 0 && status.GetTerm() == r.applied.term
	if r.removed || !r.isAlone() || !leads || !p.onlyWrites || p.lease != r.applied.lease.Sequence || r.applied.frozen != nil {
		return false
	}
	underWay := p.sizeBytes
	for _, before := range r.proposals {
		if underWay += before.sizeBytes; !before.onlyWrites {
			return false
		}
	}
	return underWay < maxUncommittedBytes
}
