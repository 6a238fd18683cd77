package raftstore

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/kvpb"
)

// This file implements quiescence and the pacing of elections. A store does not tick a quiesced replica, so an idle
// Raft group exchanges no messages and costs no processor time.
//
//   - A follower quiesces while it fortifies its leader. Its election timer stands still.
//   - A leader quiesces when all live followers have applied the whole log, a quorum supports it, and the range has
//     moved to the closed timestamp side transport (closed_timestamp.go).
//
// A leader unquiesces for a proposal, a message, a request that its support does not cover, or the return of a store
// that was offline when it quiesced. A follower unquiesces and campaigns when its store withdraws support from the
// leader's store.
//
// When a store dies or the whole cluster starts, that would wake very many replicas, and all stores would campaign for
// the same ranges. So only the replicas that a request needs unquiesce immediately (see Wake). The others wait in a
// queue, which limits concurrent elections to maxElections. Each range has a preferred candidate: the last leaseholder,
// or else a live store chosen by a hash of range and store. A store first wakes the replicas for which it is the
// preferred candidate, and then, slowly, any others that still have no leader.

// These constants pace quiescence and elections. Durations are in ticks.
const (
	// maxElections is the number of leaderless replicas above which the store wakes no more queued replicas.
	maxElections = 400
	// nonPreferredPerTick is how many queued replicas are woken per tick if they are not the preferred candidate.
	nonPreferredPerTick = 10
	// quiesceAfterTicks is how long a replica must be idle before it may quiesce.
	quiesceAfterTicks = 5
	// campaignStaggerTicks separates the first campaigns of different followers of a dead leader. campaignPause is the
	// initial backoff between two campaigns of the same follower.
	campaignStaggerTicks = 2
	campaignPause        = 2
	// maxCampaignDoublings limits the exponential backoff between campaigns.
	maxCampaignDoublings = 5
	// leaderlessYieldTicks is how long a leaderless replica keeps campaigning while other replicas are queued.
	leaderlessYieldTicks = 20
	// abandonProposalsTicks is how long a replica must be without a leader before it abandons its proposals.
	abandonProposalsTicks = 10
	// stepDownTicks is how long a leader that has given up its support for a leadership transfer waits before it steps
	// down. Raft aborts a transfer after one election timeout.
	stepDownTicks = electionTicks + 2
	// campaignTicks is the interval between the campaigns of a leaseholder whose range has no leader.
	campaignTicks = 4
)

// quiescenceState is a replica's state for quiescence. It is guarded by Replica.mu.
type quiescenceState struct {
	// active is set while the store ticks the replica.
	active bool
	// needsWakeup is set if the leader quiesced while the store of one of its followers was offline, or if its support
	// has lapsed since.
	needsWakeup bool
	// idleTicks counts the ticks since the replica last had work.
	idleTicks int32
	// appliedBy lists the followers that have applied the log up to appliedAt, which was its last index.
	appliedAt uint64
	appliedBy []kvpb.ReplicaID
}

// unquiesceLocked makes the store tick the replica and resets its idle time. It may be called on an active replica.
func (r *Replica) unquiesceLocked() {
	r.quiescence.idleTicks = 0
	if !r.quiescence.active && !r.mu.removed {
		r.quiescence.active = true
		r.store.addActive(r)
	}
}

// leads reports whether the replica is the Raft leader as of the last Ready. The caller holds mu.
func (r *Replica) leads() bool { return r.mu.leader == r.replicaID }

// tick is called on each tick of an active replica. It reports whether the replica stays active and whether it is
// without a leader.
func (r *Replica) tick() (active, electing bool) {
	r.mu.Lock()
	if r.mu.removed {
		r.quiescence.active = false
		r.mu.Unlock()
		return false, false
	}
	r.tickRaftLocked()
	applied := r.view.Load().index
	r.due.tick(applied)
	r.noteChanged() // The progress of followers changes only while their leader is active.
	leads, leaderless := r.leads(), r.election.leaderlessTicks
	long := r.mu.log.bytes > r.logLimit(truncateBytes) || r.flow.backlogged.Load()
	watched := long || r.mu.log.bytes > r.logLimit(watchBytes)
	if leaderless > abandonProposalsTicks && !r.mu.proposals.empty() {
		r.abandonProposalsLocked()
	}
	r.mu.commits.due = len(r.mu.commits.messages) > 0
	idle, ready := r.isIdleLocked(), r.mu.commits.due || r.mu.node.HasReady()
	if !ready && idle && r.markIdleLocked() && !long && r.mayQuiesceLocked() {
		r.quiescence.active = false
		r.due = dueIndex{index: applied, next: applied}
		r.mu.inbox = nil // Free the empty slice, because a store has very many quiesced replicas.
		r.mu.Unlock()
		return false, false
	}
	r.mu.Unlock()
	if ready {
		r.store.sched.enqueue(r)
	}
	if watched {
		r.maybeTruncateLog(leads)
	}
	switch {
	case leaderless%campaignTicks == 1:
		r.campaignForLease()
	case leads:
		r.followLease()
		r.maybeFinishAbandonedChange()
	}
	return true, leaderless > 0
}

// isIdleLocked reports whether the replica has been idle long enough to quiesce. It must be called exactly once per
// tick.
func (r *Replica) isIdleLocked() bool {
	if !r.mu.proposals.empty() || len(r.mu.inbox) > 0 || r.leasing.attempt != nil || len(r.flow.pins) > 0 ||
		r.mu.written != r.mu.log.last || r.view.Load().index != r.mu.log.last {
		r.quiescence.idleTicks = 0
		return false
	}
	r.quiescence.idleTicks++
	// A range's only replica quiesces immediately, because unquiescing it wakes no other replica.
	return r.quiescence.idleTicks >= quiesceAfterTicks || r.isAlone()
}

// mayQuiesceLocked reports whether an idle replica can quiesce without leaving a reachable peer behind.
func (r *Replica) mayQuiesceLocked() bool {
	switch {
	case r.leads():
		return r.leaderMayQuiesceLocked()
	case r.fortifiesLeaderLocked():
		return true
	case r.mu.leader == 0 && r.election.leaderlessTicks > leaderlessYieldTicks && r.store.hasQueuedWakeups():
		r.store.queueWakeup(r, false) // Let the queued replicas campaign first.
		return true
	}
	return false
}

// leaderMayQuiesceLocked is mayQuiesceLocked for the leader. Followers report their applied indexes in heartbeat
// responses.
func (r *Replica) leaderMayQuiesceLocked() bool {
	support, d := r.store.support.view.Load(), r.Descriptor()
	now := r.store.Clock.Now()
	if !hasOnlyVoters(d) || r.leasing.leadership.Ended() ||
		!now.Less(r.leasing.leadership.Until(support, r.replicaID, d)) {
		return false
	}
	incomplete, caughtUp := false, true
	r.eachProgressLocked(func(id kvpb.ReplicaID, p tracker.Progress) {
		m, ok := replicaByID(d, id)
		switch {
		case !ok:
			caughtUp = false
		case m.Replica == r.replicaID:
		case support.Given(m.Store) == 0:
			incomplete = true
		case p.Match != r.mu.log.last || p.State != tracker.StateReplicate ||
			!now.Less(support.From(m.Store, r.leasing.leadership.Of(m.Replica))):
			caughtUp = false
		}
	})
	if !caughtUp || (r.quiescence.appliedAt != r.mu.log.last && len(d.Replicas) > 1) {
		return false
	}
	for _, m := range d.Replicas {
		if m.Replica != r.replicaID && support.Given(m.Store) != 0 &&
			!slices.Contains(r.quiescence.appliedBy, m.Replica) {
			return false
		}
	}
	r.quiescence.needsWakeup, r.quiescence.appliedAt, r.quiescence.appliedBy = incomplete, 0, nil
	return true
}

// hasAppliedLocked records that a follower has applied the log up to index.
func (r *Replica) hasAppliedLocked(by kvpb.ReplicaID, index uint64) {
	if index != r.mu.log.last || !r.leads() {
		return
	}
	if r.quiescence.appliedAt != index {
		r.quiescence.appliedAt, r.quiescence.appliedBy = index, r.quiescence.appliedBy[:0]
	}
	if !slices.Contains(r.quiescence.appliedBy, by) {
		r.quiescence.appliedBy = append(r.quiescence.appliedBy, by)
	}
}

// filterMessageLocked handles quiescence and fortification for an incoming message, and reports whether to pass the
// message to Raft.
func (r *Replica) filterMessageLocked(m *Message) bool {
	switch m.Raft.GetType() {
	case raftpb.MsgVote, raftpb.MsgPreVote:
		return r.mayVoteLocked(m.Raft)
	case raftpb.MsgTimeoutNow:
		r.unquiesceLocked()
		return !r.store.inRestartWait()
	case raftpb.MsgHeartbeatResp:
		if m.Raft.GetTerm() == r.mu.term {
			r.hasAppliedLocked(m.From.Replica, m.Applied)
		}
	case raftpb.MsgHeartbeat:
		r.flow.replicated = m.Replicated
		// A follower that fortifies the sender responds without unquiescing.
		if m.Raft.GetTerm() != r.mu.term || !r.fortifiesLeaderLocked() {
			r.unquiesceLocked()
		}
	default:
		r.unquiesceLocked()
	}
	if m.FortifyEpoch != 0 && r.leads() && r.leasing.leadership.Term == r.mu.term && m.Raft.GetTerm() == r.mu.term {
		r.leasing.leadership.Fortified(kvpb.ReplicaID(m.Raft.GetFrom()), m.FortifyEpoch)
	}
	return !r.pauseFullFollowerLocked(m)
}

// wakeQueues holds the replicas that the store's tick loop has yet to pick up. It is guarded by Store.wakeMu, which is
// acquired after Replica.mu.
type wakeQueues struct {
	woken []*Replica // unquiesced since the last tick
	// preferred holds the quiesced replicas that are their range's preferred candidate. others are woken after them if
	// they still have no leader.
	preferred, others []*Replica
}

func (s *Store) addActive(r *Replica) {
	s.wakeMu.Lock()
	s.wakeQueues.woken = append(s.wakeQueues.woken, r)
	s.wakeMu.Unlock()
	s.resumeTicks()
}

// resumeTicks restarts the store's tick loop if it is paused.
func (s *Store) resumeTicks() {
	select {
	case s.ticksResumed <- struct{}{}:
	default:
	}
}

// wakeQueuesEmpty reports whether no replica is waiting to be picked up by the tick loop.
func (s *Store) wakeQueuesEmpty() bool {
	s.wakeMu.Lock()
	defer s.wakeMu.Unlock()
	return len(s.wakeQueues.woken)+len(s.wakeQueues.preferred)+len(s.wakeQueues.others) == 0
}

func (s *Store) hasQueuedWakeups() bool {
	s.wakeMu.Lock()
	defer s.wakeMu.Unlock()
	return len(s.wakeQueues.preferred)+len(s.wakeQueues.others) > 0
}

// queueWakeup queues a quiesced replica to be woken. If first is set, it joins the queue of preferred candidates.
func (s *Store) queueWakeup(r *Replica, first bool) {
	s.wakeMu.Lock()
	if first {
		s.wakeQueues.preferred = append(s.wakeQueues.preferred, r)
	} else {
		s.wakeQueues.others = append(s.wakeQueues.others, r)
	}
	s.wakeMu.Unlock()
	s.resumeTicks()
}

// queueLeaderless queues the followers whose leader's store has lost this store's support.
func (s *Store) queueLeaderless() {
	support := s.support.view.Load()
	alive := func(id kvpb.StoreID) bool { return support.Given(id) != 0 }
	for _, r := range s.Replicas() {
		r.mu.Lock()
		if !r.quiescence.active && !r.mu.removed && !r.leads() && !r.fortifiesLeaderLocked() {
			s.queueWakeup(r, r.campaignRankLocked(alive) == 0)
		}
		r.mu.Unlock()
	}
}

// queueLaggingLeaders queues the leaders that quiesced while one of the stores in back was offline.
func (s *Store) queueLaggingLeaders(back []kvpb.StoreID) {
	for _, r := range s.Replicas() {
		r.mu.Lock()
		if r.quiescence.needsWakeup && !r.quiescence.active && !r.mu.removed {
			for _, id := range back {
				if _, member := r.Descriptor().ReplicaOn(id); member {
					s.queueWakeup(r, true)
					break
				}
			}
		}
		r.mu.Unlock()
	}
}

// takeWoken returns the replicas that have unquiesced since the last call.
func (s *Store) takeWoken() (woken []*Replica) {
	s.wakeMu.Lock()
	defer s.wakeMu.Unlock()
	woken, s.wakeQueues.woken = s.wakeQueues.woken, nil
	return woken
}

// tickActive ticks the active replicas, wakes queued ones, and returns those that stay active.
func (s *Store) tickActive(active []*Replica) []*Replica {
	waiting := s.sched.waiting()
	kept, elections := active[:0], 0
	for _, r := range active {
		stays, leaderless := r.tick()
		if stays {
			kept = append(kept, r)
		}
		if stays && leaderless {
			elections++
		}
	}
	clear(active[len(kept):])
	s.active.Store(int64(len(kept)))
	if !s.inRestartWait() {
		s.wakeQueued(wakeBudget(elections, waiting))
	}
	return kept
}

// wakeBudget returns how many queued replicas may be woken, given the number of replicas without a leader and the
// number still waiting for a worker since the last tick. A store that cannot keep up with its active replicas would
// never get them to quiesce again.
func wakeBudget(elections, waiting int) int {
	if waiting > maxElections {
		return 0
	}
	return maxElections - elections
}

// wakeQueued wakes up to room queued replicas.
func (s *Store) wakeQueued(room int) {
	swept := 0
	for room > 0 && swept < nonPreferredPerTick {
		r, first := s.nextWakeup()
		if r == nil {
			return
		}
		r.mu.Lock()
		isQuiescent := !r.quiescence.active && !r.mu.removed
		lacksLeader := isQuiescent && !r.leads() && !r.fortifiesLeaderLocked()
		if lacksLeader || (isQuiescent && r.quiescence.needsWakeup) {
			r.quiescence.needsWakeup = false
			if r.mu.leader == 0 && r.election.campaignIn == 0 {
				r.election.campaignIn = 1
			}
			r.unquiesceLocked()
			room--
			if !first {
				swept++
			}
		}
		r.mu.Unlock()
	}
}

// nextWakeup removes and returns the next queued replica, or nil. first reports whether it is the preferred candidate.
func (s *Store) nextWakeup() (r *Replica, first bool) {
	s.wakeMu.Lock()
	defer s.wakeMu.Unlock()
	line := &s.wakeQueues.preferred
	first = len(*line) > 0
	if !first {
		line = &s.wakeQueues.others
	}
	if len(*line) == 0 {
		return nil, false
	}
	r = (*line)[0]
	(*line)[0] = nil
	*line = (*line)[1:]
	if len(*line) == 0 {
		*line = nil
	}
	return r, first
}
