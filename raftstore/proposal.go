package raftstore

import (
	"context"
	"errors"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Proposal is a command on its way.
type Proposal struct {
	replica *Replica
	done    chan struct{}
	err     error // valid once done is closed
	// term and lease are those that it was proposed under: once an entry of a
	// later term is applied, or a later lease is in force, it takes effect no
	// more.
	term  uint64
	lease int64
	// sizeBytes is what it takes of the store's room for proposals.
	sizeBytes int64
	id        uint64 // the command's
	// onlyWrites: the command has a batch at most.
	onlyWrites bool
	next       *Proposal // in its replica's proposalList
}

// proposalList has the proposals that are not decided, in the order in which they came. That is
// the one in which they end, nearly always.
type proposalList struct{ first, last *Proposal }

func (l *proposalList) empty() bool { return l.first == nil }

func (l *proposalList) add(p *Proposal) {
	if l.empty() {
		l.first = p
	} else {
		l.last.next = p
	}
	l.last = p
}

// remove takes out the proposal of a command; nil where there is none.
func (l *proposalList) remove(id uint64) *Proposal {
	var before *Proposal
	for link := &l.first; *link != nil; before, link = *link, &(*link).next {
		if p := *link; p.id == id {
			if *link, p.next = p.next, nil; p == l.last {
				l.last = before
			}
			return p
		}
	}
	return nil
}

// all is an iter.Seq; the proposal that it yields may be removed.
func (l *proposalList) all(yield func(*Proposal) bool) {
	for p := l.first; p != nil; {
		next := p.next
		if !yield(p) {
			return
		}
		p = next
	}
}

// Decided reports whether Wait would return at once: the command's fate is
// known.
func (p *Proposal) Decided() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Wait returns when the command was applied here, or is known not to be. It
// returns nil, *RejectedError (not applied, and never will be), or
// *kvpb.AmbiguousResultError where the replica will not learn it: it was
// removed, the store stopped, or a snapshot took the place of the log. When ctx
// ends first the outcome is ambiguous too, and may still be waited for.
//
// Whoever waits drives the replica when there is something to do: no worker has to be
// woken that would wake him in turn.
func (p *Proposal) Wait(ctx context.Context) error {
	if p.Decided() {
		return p.err
	}
	r := p.replica
	defer r.store.failOnPanic()
	r.waiting.Add(1)
	defer r.stopWaiting()
	for {
		select {
		case <-p.done:
			return p.err
		case <-r.turn:
			r.tryDrive()
		case <-ctx.Done():
			return &kvpb.AmbiguousResultError{Cause: "the wait for replication ended: " + ctx.Err().Error()}
		}
	}
}

// RejectedError: the command was not applied because the lease that it was
// evaluated under is not the current one any more, or the replica does not
// lead its group. It may be evaluated again by the leaseholder.
type RejectedError struct{ Cause string }

func (e *RejectedError) Error() string { return "rejected: " + e.Cause }

// Propose sends a command through the log. LeaseSequence must be that of the
// lease under which it was evaluated. It fails with *RejectedError where the
// replica does not lead.
//
// It waits while too much is under way: see waitForRoom.
func (r *Replica) Propose(ctx context.Context, c *Command) (*Proposal, error) {
	if r.backlogged.Load() || r.store.tooMuchInFlight() {
		if err := r.waitForRoom(ctx); err != nil {
			return nil, err
		}
	}
	return r.propose(c, nil)
}

func (r *Replica) propose(c *Command, change *raftpb.ConfChangeV2) (*Proposal, error) {
	defer r.store.failOnPanic()
	p, data := r.newProposal(c)
	r.mu.Lock()
	if r.removed || r.store.isStopped() {
		r.mu.Unlock()
		return nil, &RejectedError{Cause: "the replica is stopped"}
	}
	if change != nil && !r.mayChangeLocked() {
		r.mu.Unlock()
		return nil, &RejectedError{Cause: "the range's replicas do not support its leader long enough yet"}
	}
	if change != nil && !votesIn(c.change, r.replicaID) {
		// Followers that have applied the change are not bound any more.
		r.leadership.End()
		r.relyLocked()
	}
	sole, err := r.sole, r.proposeLocked(p, data, change)
	r.mu.Unlock()
	if err != nil {
		return nil, &RejectedError{Cause: err.Error()}
	}
	if !sole {
		// The proposer drives the replica itself when nobody else does: one
		// hand-off less.
		r.tryDrive()
	}
	return p, nil
}

// newProposal names a command, and returns it as it goes into the log.
func (r *Replica) newProposal(c *Command) (p *Proposal, data []byte) {
	c.id, c.proposer, c.Closed = r.store.nextID.Add(1), r.replicaID, r.closeWith(c)
	data = c.append(make([]byte, 0, len(c.Batch)+len(c.Table)+256))
	return &Proposal{
		replica: r, done: make(chan struct{}), lease: c.LeaseSequence, sizeBytes: int64(len(data)), id: c.id,
		onlyWrites: c.onlyWrites(),
	}, data
}

// proposeLocked has a command appended to the log.
func (r *Replica) proposeLocked(p *Proposal, data []byte, change *raftpb.ConfChangeV2) (err error) {
	if r.sole && r.nodeWanted > 0 {
		return errors.New("the range is about to get other replicas")
	}
	if r.sole {
		r.store.log.enqueue(r.appendSoleLocked(p, data))
		return nil
	}
	r.wakeLocked()
	r.stir()
	if change != nil {
		change.Context = data
		err = r.node.ProposeConfChange(change)
	} else {
		err = r.node.Propose(data)
	}
	if err == nil {
		r.enterLocked(p)
	}
	return err
}

// enterLocked notes that a proposal is on its way.
func (r *Replica) enterLocked(p *Proposal) {
	if r.turn == nil {
		r.turn = make(chan struct{}, 1)
	}
	p.term = r.term
	r.proposals.add(p)
	r.store.inFlight.Add(p.sizeBytes)
}

// endProposalLocked tells a command's fate, if its proposal is still open.
func (r *Replica) endProposalLocked(id uint64, err error) {
	if p := r.proposals.remove(id); p != nil {
		p.err = err
		close(p.done)
		r.store.inFlight.Add(-p.sizeBytes)
	}
}

// rejectOutdatedLocked ends the proposals that can't take effect any more: what
// their leader appended is either applied by now or was replaced by a later
// leader's entries, or it finds another lease in force. They are not ambiguous.
func (r *Replica) rejectOutdatedLocked() {
	for p := range r.proposals.all {
		if p.term < r.applied.term || p.lease < r.applied.lease.Sequence {
			r.endProposalLocked(p.id, &RejectedError{Cause: "the range's leader or leaseholder changed"})
		}
	}
}

func (r *Replica) failProposals(cause string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failProposalsLocked(cause)
}

func (r *Replica) failProposalsLocked(cause string) {
	for p := range r.proposals.all {
		r.endProposalLocked(p.id, &kvpb.AmbiguousResultError{Cause: cause})
	}
}
