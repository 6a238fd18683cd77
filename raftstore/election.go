package raftstore

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// This file decides when a replica campaigns and for whom it votes. Raft's own election timer is not enough, because
// followers quiesce and because leader leases require fortification (see package liveness).

// electionState is a replica's state for elections. It is guarded by Replica.mu.
type electionState struct {
	// fortification is the promise to the leader that the replica followed last.
	fortification liveness.Fortification
	// leaderlessTicks counts the ticks since the replica last knew a leader.
	leaderlessTicks int32
	// campaignIn is the number of ticks until the next campaign. If it is 0, Raft's election timeout applies.
	campaignIn int32
	// campaigns counts the failed campaigns since the replica last knew a leader.
	campaigns int32
	// unsupportedTicks counts the ticks since the leader gave up its support for a leadership transfer.
	unsupportedTicks int32
}

// fortificationHoldsLocked reports whether the replica's promise to a leader is still binding. It is not if that leader
// is no longer a voter, because the leader gave up its support before it removed itself.
func (r *Replica) fortificationHoldsLocked() bool {
	return r.election.fortification.Holds(r.store.support.view.Load()) &&
		votesIn(r.Descriptor(), r.election.fortification.Replica)
}

func votesIn(d *kvpb.RangeDescriptor, id kvpb.ReplicaID) bool {
	m, ok := replicaByID(d, id)
	return ok && m.Type != kvpb.Learner
}

// fortifiesLeaderLocked reports whether the replica is bound by a promise to its current leader.
func (r *Replica) fortifiesLeaderLocked() bool {
	return r.election.fortification.Epoch != 0 && r.mu.leader == r.election.fortification.Replica &&
		r.fortificationHoldsLocked()
}

// tickRaftLocked advances Raft's logical clock, unless fortification or the store's restart wait forbids an election.
func (r *Replica) tickRaftLocked() {
	if r.mu.leader != 0 {
		r.election.leaderlessTicks = 0
	} else {
		r.election.leaderlessTicks++
	}
	if r.leads() {
		r.mu.node.Tick()
		if r.leasing.leadership.Ended() {
			r.election.unsupportedTicks++
			if r.election.unsupportedTicks > stepDownTicks {
				r.stepDownLocked()
			}
		}
		return
	}
	// Fortification binds even if Raft no longer knows the leader. A message with a later term makes Raft forget it,
	// but the old leader may still be counting on this replica.
	if r.fortificationHoldsLocked() || (r.store.inRestartWait() && !r.isAlone()) {
		return
	}
	if r.election.fortification.Epoch != 0 && r.mu.leader == r.election.fortification.Replica {
		// The leader's store has lost our support, so any candidate may have our vote.
		_ = r.mu.node.ForgetLeader()
		r.mu.leader = 0
		r.election.campaignIn = r.firstCampaignLocked()
	}
	if r.election.campaignIn > 0 && r.mu.leader == 0 {
		r.election.campaignIn--
		if r.election.campaignIn == 0 {
			// Back off exponentially. With many concurrent elections each one is slow, and a competing campaign would
			// restart it.
			pause := int32(campaignPause) << min(r.election.campaigns, maxCampaignDoublings)
			pause += r.store.electionDelayTicks()
			r.election.campaigns++
			r.election.campaignIn = pause + rand.Int32N(pause)
			r.campaignLocked()
			return
		}
	}
	r.mu.node.Tick()
}

// campaignLocked starts an election, unless fortification or the store's restart wait forbids it.
func (r *Replica) campaignLocked() {
	if r.fortificationHoldsLocked() || (r.store.inRestartWait() && !r.isAlone()) {
		return
	}
	// An error means that the replica is already a candidate or the leader.
	_ = r.mu.node.Campaign()
}

// delayVoteRequests moves the vote requests of a Ready into the responses of its storage write, so that they are sent
// once the candidate's term and vote are durable. It modifies messages.
//
// With asynchronous storage, Raft sends the requests at once and can win with the votes of the other replicas alone. A
// leader that crashes before its first sync then forgets its term. The same voters may elect it for that term again,
// and it would write different entries with the same index and term, which followers cannot tell apart.
func delayVoteRequests(messages []*raftpb.Message) []*raftpb.Message {
	isRequest := func(m *raftpb.Message) bool { return m.GetType() == raftpb.MsgVote }
	if !slices.ContainsFunc(messages, isRequest) || faultinject.Broken(faultinject.CandidatesSyncFirst) {
		return messages
	}
	// The write exists, because the candidate's vote for itself is one of its responses.
	write := messages[slices.IndexFunc(messages, func(m *raftpb.Message) bool {
		return m.GetTo() == raft.LocalAppendThread
	})]
	for _, m := range messages {
		if isRequest(m) {
			write.Responses = append(write.Responses, m)
		}
	}
	return slices.DeleteFunc(messages, isRequest)
}

// isAlone reports whether this is the range's only replica. No other replica then depends on its votes, so it may
// campaign during the restart wait. Its lease still waits.
func (r *Replica) isAlone() bool {
	d := r.Descriptor()
	return len(d.Replicas) == 1 && d.Replicas[0].Replica == r.replicaID
}

// inRestartWait reports whether promises that the store made before its restart may still be in force. See
// liveness.Core.RestartWaitEnd.
func (s *Store) inRestartWait() bool {
	return s.support.restartWaitEnd.WallTime > 0 && s.Clock.Now().Less(s.support.restartWaitEnd)
}

// mayVoteLocked reports whether a vote request may be passed to Raft.
func (r *Replica) mayVoteLocked(m *raftpb.Message) bool {
	switch candidate := kvpb.ReplicaID(m.GetFrom()); {
	case r.store.inRestartWait():
		return false
	case bytes.Equal(m.GetContext(), transferMark):
		r.unquiesceLocked()
		return true // The leader asked for this election; see transferLeadership.
	case r.store.Clock.Now().Less(r.leasing.leadership.Relied()):
		// The candidate may have lost contact with a quiesced group. Unquiesce, so that heartbeats tell it who the
		// leader is.
		r.unquiesceLocked()
		return false
	case r.fortificationHoldsLocked() && r.election.fortification.Replica != candidate:
		return false
	default:
		r.unquiesceLocked()
		if r.election.fortification.Epoch != 0 && r.mu.leader == r.election.fortification.Replica {
			// Raft ignores vote requests within an election timeout of the leader's last message, and its clock has
			// stood still while the replica was quiesced.
			_ = r.mu.node.ForgetLeader()
		}
		return true
	}
}

// transferMark is the context of a vote request that results from a leadership transfer.
var transferMark = []byte("CampaignTransfer")

// beginsElection reports whether a message asks for a vote, although the leader has not handed over.
func beginsElection(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgVote && !bytes.Equal(m.GetContext(), transferMark)
}

// Elections returns the number of elections that the store's replicas have begun, without transfers of leadership.
func (s *Store) Elections() int64 { return s.elections.Load() }

// fortifyLocked fortifies the leader if m is a response to it, and returns the support epoch to send with m. It returns
// zero for other messages and if the store does not support the leader's store.
func (r *Replica) fortifyLocked(m *raftpb.Message) uint64 {
	if t := m.GetType(); t != raftpb.MsgAppResp && t != raftpb.MsgHeartbeatResp {
		return 0
	}
	leader := kvpb.ReplicaID(m.GetTo())
	if m.GetTerm() != r.mu.term || leader != r.mu.leader || leader == r.replicaID {
		return 0
	}
	d, ok := replicaByID(r.Descriptor(), leader)
	if !ok {
		return 0
	}
	epoch := r.store.support.view.Load().Given(d.Store)
	// Even with a zero epoch, this ends the promise to an earlier leader.
	r.election.fortification = liveness.Fortification{Store: d.Store, Replica: leader, Epoch: epoch}
	return epoch
}

// abandonProposalsLocked fails the proposals of a partitioned former leader with an ambiguous result, because it cannot
// learn their outcome until the partition heals. It first waits until the lease has expired.
// Any later request on this replica then runs under a lease or term that follows those proposals in the log, and sees
// their effects if they applied.
func (r *Replica) abandonProposalsLocked() {
	if r.leaseHasEndedLocked() {
		r.failProposalsLocked("the range's other replicas are unreachable")
	}
}

// leaseHasEndedLocked reports whether both the lease's expiration and the replica's support as leader have passed.
func (r *Replica) leaseHasEndedLocked() bool {
	return r.view.Load().lease.Expiration.Max(r.relyLocked()).Less(r.store.Clock.Now())
}

// campaignForLease starts an election if this replica holds a usable lease but the range has no leader. The right-hand
// range of a split starts in that state, and its other replicas may not exist yet at the first campaign.
func (r *Replica) campaignForLease() {
	if l := r.Lease(r.store.Clock.Now()); !l.Mine || l.State != LeaseUsable {
		return
	}
	r.mu.Lock()
	r.campaignLocked()
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// Wake makes the replica look for a leader immediately if it has no live one. It is called when a request needs the
// range.
func (r *Replica) Wake() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leads() || r.fortifiesLeaderLocked() {
		return
	}
	if r.mu.leader == 0 && r.election.campaignIn == 0 {
		r.election.campaignIn = r.firstCampaignLocked()
	}
	r.unquiesceLocked()
}

// firstCampaignLocked returns the number of ticks until the replica's first campaign.
func (r *Replica) firstCampaignLocked() int32 {
	support := r.store.support.view.Load()
	rank := r.campaignRankLocked(func(id kvpb.StoreID) bool { return support.Given(id) != 0 })
	return 1 + max(campaignStaggerTicks, r.store.electionDelayTicks())*int32(rank)
}

// electionDelayTicks returns the duration of the two round trips of an election, which another campaign would disturb.
func (s *Store) electionDelayTicks() int32 {
	return int32(2 * s.support.view.Load().Delay() / TickInterval)
}

// campaignRankLocked returns the number of live voters that should campaign before this one. The last leaseholder comes
// first and sick stores last. The order of the others varies between ranges but is the same on all stores.
func (r *Replica) campaignRankLocked(alive func(kvpb.StoreID) bool) (before int) {
	holder := r.view.Load().lease.Holder.Replica
	place := func(m *kvpb.ReplicaDescriptor) uint64 {
		if r.store.PeerStatus(m.Store).Condition != kvpb.Healthy {
			return math.MaxUint64 - uint64(m.Store)
		}
		if m.Replica == holder {
			return 0
		}
		// Hash both IDs with the mixing step of splitmix64.
		h := uint64(r.id)*0x9e3779b97f4a7c15 + uint64(m.Store)*0xd1b54a32d192ed03
		h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
		h = (h ^ h>>27) * 0x94d049bb133111eb
		return h ^ h>>31 | 1
	}
	self := r.Self()
	own := place(&self)
	for i := range r.Descriptor().Replicas {
		m := &r.Descriptor().Replicas[i]
		if m.Replica != r.replicaID && m.Type != kvpb.Learner && alive(m.Store) && place(m) < own {
			before++
		}
	}
	return before
}
