package raftstore

import (
	"context"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Proposal is a proposed command whose outcome can be waited for.
type Proposal struct {
	replica *Replica
	done    chan struct{}
	err     error // valid once done is closed
	// term and lease are the Raft term and the lease sequence at the time of the proposal. The command can no longer
	// apply once an entry of a later term or a later lease has been applied.
	term  uint64
	lease int64
	// sizeBytes counts against the store's budget for proposals in flight.
	sizeBytes int64
	id        uint64 // the command's ID
	began     time.Time
	next      *Proposal // in its replica's proposalList
}

// proposalList holds the undecided proposals in the order in which they were made. They nearly always finish in that
// order.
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

// remove removes and returns the proposal with the given command ID, or returns nil.
func (l *proposalList) remove(id uint64) *Proposal {
	var before *Proposal
	for link := &l.first; *link != nil; before, link = *link, &(*link).next {
		if p := *link; p.id == id {
			*link, p.next = p.next, nil
			if p == l.last {
				l.last = before
			}
			return p
		}
	}
	return nil
}

// all is an iter.Seq. The loop body may remove the current proposal.
func (l *proposalList) all(yield func(*Proposal) bool) {
	for p := l.first; p != nil; {
		next := p.next
		if !yield(p) {
			return
		}
		p = next
	}
}

// Decided reports whether the outcome is known, so that Wait would return immediately.
func (p *Proposal) Decided() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Wait blocks until the outcome of the command is known. It returns nil if the command was applied on this replica, and
// *RejectedError if it never will be. It returns *kvpb.AmbiguousResultError if this replica cannot learn the outcome,
// because it was removed, the store stopped, or a snapshot replaced its log. The result is also ambiguous if ctx ends
// first, and Wait can then be called again.
//
// The waiting goroutine does the replica's Raft processing itself. That saves waking a worker, which would then have to
// wake the waiter.
func (p *Proposal) Wait(ctx context.Context) error {
	if p.Decided() {
		return p.err
	}
	r := p.replica
	defer r.store.failOnPanic()
	r.handoff.waiters.Add(1)
	defer r.stopWaiting()
	for {
		select {
		case <-p.done:
			return p.err
		case <-r.handoff.signal:
			r.tryProcess()
		case <-ctx.Done():
			return &kvpb.AmbiguousResultError{Cause: "the wait for replication ended: " + ctx.Err().Error()}
		}
	}
}

// RejectedError reports that a command was not applied and never will be, for example because the lease has changed or
// the replica is not the Raft leader. The current leaseholder can safely evaluate the request again.
type RejectedError struct{ Cause string }

func (e *RejectedError) Error() string { return "rejected: " + e.Cause }

// Propose proposes a command to Raft. The command's LeaseSequence must be that of the lease under which it was
// evaluated. Propose returns *RejectedError if the replica is not the leader. It blocks under backpressure; see
// waitForBackpressure.
func (r *Replica) Propose(ctx context.Context, c *Command) (*Proposal, error) {
	if r.flow.backlogged.Load() || r.store.tooMuchInFlight() {
		if err := r.waitForBackpressure(ctx); err != nil {
			return nil, err
		}
	}
	return r.propose(c, nil)
}

func (r *Replica) propose(c *Command, change *raftpb.ConfChangeV2) (*Proposal, error) {
	defer r.store.failOnPanic()
	p, data := r.newProposal(c)
	r.mu.Lock()
	if r.mu.removed || r.store.isStopped() {
		r.mu.Unlock()
		return nil, &RejectedError{Cause: "the replica is stopped"}
	}
	if change != nil && !r.mayChangeLocked() {
		r.mu.Unlock()
		return nil, &RejectedError{Cause: "the leader's support is too short for a membership change"}
	}
	if change != nil && !votesIn(c.change, r.replicaID) {
		// The leader is removing its own vote. Followers stop fortifying it once they have applied the change.
		r.leasing.leadership.End()
		r.relyLocked()
	}
	err := r.proposeLocked(p, data, change)
	r.mu.Unlock()
	if err != nil {
		return nil, &RejectedError{Cause: err.Error()}
	}
	// Process the replica on this goroutine if no other one is doing so, which saves a handoff.
	r.tryProcess()
	return p, nil
}

// newProposal assigns the command its ID and closed timestamp, and returns its proposal and its encoding.
func (r *Replica) newProposal(c *Command) (p *Proposal, data []byte) {
	c.id, c.proposer = r.store.nextID.Add(1), r.replicaID
	if c.Follows == 0 {
		c.Closed = r.closedTimestampFor(c)
	}
	data = c.Append(make([]byte, 0, len(c.Batch)+len(c.SSTable)+256))
	return &Proposal{
		replica: r, done: make(chan struct{}), lease: c.LeaseSequence, sizeBytes: int64(len(data)), id: c.id,
		began: time.Now(),
	}, data
}

// proposeLocked hands a command to Raft.
func (r *Replica) proposeLocked(p *Proposal, data []byte, change *raftpb.ConfChangeV2) (err error) {
	r.unquiesceLocked()
	r.markActive()
	if change != nil {
		change.Context = data
		err = r.mu.node.ProposeConfChange(change)
	} else {
		err = r.mu.node.Propose(data)
	}
	if err == nil {
		r.trackProposalLocked(p)
	}
	return err
}

// trackProposalLocked registers a proposal as in flight.
func (r *Replica) trackProposalLocked(p *Proposal) {
	if r.handoff.signal == nil {
		r.handoff.signal = make(chan struct{}, 1)
	}
	p.term = r.mu.term
	r.mu.proposals.add(p)
	r.store.inFlight.Add(p.sizeBytes)
}

// endProposalLocked delivers the outcome of a proposal if it is still undecided.
func (r *Replica) endProposalLocked(id uint64, err error) {
	if p := r.mu.proposals.remove(id); p != nil {
		p.err = err
		close(p.done)
		r.store.inFlight.Add(-p.sizeBytes)
		if r.store.OnProposalEnd != nil {
			r.store.OnProposalEnd(time.Since(p.began), err)
		}
	}
}

// rejectOutdatedLocked rejects the proposals that can no longer apply. An entry of an earlier term has by now been
// either applied or overwritten by a later leader, and a command under an earlier lease will be rejected. These
// outcomes are not ambiguous.
func (r *Replica) rejectOutdatedLocked() {
	for p := range r.mu.proposals.all {
		if p.term < r.raftMu.applied.term || p.lease < r.raftMu.applied.lease.Sequence {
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
	for p := range r.mu.proposals.all {
		r.endProposalLocked(p.id, &kvpb.AmbiguousResultError{Cause: cause})
	}
}
