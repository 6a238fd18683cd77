package raftstore

import (
	"bytes"
	"math/rand/v2"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/liveness"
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
	sweptPerTick = 10
	// quiesceAfterTicks is how long a replica must be idle before it may quiesce.
	quietTicks = 5
	// campaignStaggerTicks separates the first campaigns of different followers of a dead leader. campaignPause is the
	// initial backoff between two campaigns of the same follower.
	turnTicks     = 2
	campaignPause = 2
	// maxCampaignDoublings limits the exponential backoff between campaigns.
	maxCampaignDoublings = 5
	// leaderlessYieldTicks is how long a leaderless replica keeps campaigning while other replicas are queued.
	vainTicks = 20
	// abandonProposalsTicks is how long a replica must be without a leader before it abandons its proposals.
	unheardTicks = 10
	// stepDownTicks is how long a leader that has given up its support for a leadership transfer waits before it steps
	// down. Raft aborts a transfer after one election timeout.
	endedTicks = electionTicks + 2
	// campaignTicks is the interval between the campaigns of a leaseholder whose range has no leader.
	campaignTicks = 4
)

// unquiesceLocked makes the store tick the replica and resets its idle time. It may be called on an active replica.
func (r *Replica) wakeLocked() {
	r.quiet = 0
	if !r.awake && !r.removed {
		r.awake = true
		r.store.addAwake(r)
	}
}

// leads reports whether the replica is the Raft leader as of the last Ready. The caller holds mu.
func (r *Replica) leads() bool { return r.leader == r.replicaID }

// fortificationHoldsLocked reports whether the replica's promise to a leader is still binding. It is not if that leader
// is no longer a voter, because the leader gave up its support before it removed itself.
func (r *Replica) pledgeHoldsLocked() bool {
	return r.pledge.Holds(r.store.support.view.Load()) && votesIn(r.Descriptor(), r.pledge.Replica)
}

func votesIn(d *kvpb.RangeDescriptor, id kvpb.ReplicaID) bool {
	m, ok := replicaByID(d, id)
	return ok && m.Type != kvpb.Learner
}

// fortifiesLeaderLocked reports whether the replica is bound by a promise to its current leader.
func (r *Replica) boundLocked() bool {
	return r.pledge.Epoch != 0 && r.leader == r.pledge.Replica && r.pledgeHoldsLocked()
}

// tick is called on each tick of an active replica. It reports whether the replica stays active and whether it is
// without a leader.
func (r *Replica) tick() (awake, electing bool) {
	r.mu.Lock()
	if r.removed {
		r.awake = false
		r.mu.Unlock()
		return false, false
	}
	r.tickRaftLocked()
	leads, leaderless := r.leads(), r.leaderless
	long := r.log.bytes > truncateBytes || r.backlogged.Load()
	watched := long || r.log.bytes > watchBytes
	if leaderless > unheardTicks && !r.proposals.empty() {
		r.giveUpLocked()
	}
	r.commits.due = len(r.commits.messages) > 0
	idle, ready := r.isIdleLocked(), r.commits.due || r.hasReadyLocked()
	if !ready && idle && r.restLocked() && !long && r.maySleepLocked() {
		r.awake = false
		r.inbox = nil // Free the empty slice, because a store has very many quiesced replicas.
		r.mu.Unlock()
		return false, false
	}
	r.mu.Unlock()
	if ready {
		r.store.sched.enqueue(r)
	}
	if watched {
		r.keepLogShort(leads)
	}
	switch {
	case leaderless%campaignTicks == 1:
		r.campaignForLease()
	case leads:
		r.followLease()
		r.settleUnfinished()
	}
	return true, leaderless > 0
}

// tickRaftLocked advances Raft's logical clock, unless fortification or the store's restart wait forbids an election.
func (r *Replica) tickRaftLocked() {
	if r.leader != 0 {
		r.leaderless = 0
	} else {
		r.leaderless++
	}
	if r.sole {
		return
	}
	if r.leads() {
		r.node.Tick()
		if r.leadership.Ended() && r.store.leaderLeases() {
			if r.endedTicks++; r.endedTicks > endedTicks {
				r.stepDownLocked()
			}
		}
		return
	}
	// Fortification binds even if Raft no longer knows the leader. A message with a later term makes Raft forget it,
	// but the old leader may still be counting on this replica.
	if r.pledgeHoldsLocked() || r.store.isQuiet() && !r.isAlone() {
		return
	}
	if r.pledge.Epoch != 0 && r.leader == r.pledge.Replica {
		// The leader's store has lost our support, so any candidate may have our vote.
		_ = r.node.ForgetLeader()
		r.leader = 0
		r.campaignIn = r.firstCampaignLocked()
	}
	if r.campaignIn > 0 && r.leader == 0 {
		if r.campaignIn--; r.campaignIn == 0 {
			// Back off exponentially. With many concurrent elections each one is slow, and a competing campaign would
			// restart it.
			pause := int32(campaignPause) << min(r.campaigns, maxCampaignDoublings)
			r.campaigns++
			r.campaignIn = pause + rand.Int32N(pause)
			r.campaignLocked()
			return
		}
	}
	r.node.Tick()
}

// campaignLocked starts an election, unless fortification or the store's restart wait forbids it.
func (r *Replica) campaignLocked() {
	if r.sole || r.pledgeHoldsLocked() || r.store.isQuiet() && !r.isAlone() {
		return
	}
	// An error means that the replica is already a candidate or the leader.
	_ = r.node.Campaign()
}

// isAlone reports whether this is the range's only replica. No other replica then depends on its votes, so it may
// campaign during the restart wait. Its lease still waits.
func (r *Replica) isAlone() bool {
	d := r.Descriptor()
	return len(d.Replicas) == 1 && d.Replicas[0].Replica == r.replicaID
}

// inRestartWait reports whether promises that the store made before its restart may still be in force. See
// liveness.Core.RestartWaitEnd.
func (s *Store) isQuiet() bool {
	return s.support.quietUntil.WallTime > 0 && s.Clock.Now().Less(s.support.quietUntil)
}

// isIdleLocked reports whether the replica has been idle long enough to quiesce. It must be called exactly once per
// tick.
func (r *Replica) isIdleLocked() bool {
	if !r.proposals.empty() || len(r.inbox) > 0 || r.leaseFor != nil || len(r.pins) > 0 ||
		r.written != r.log.last || r.view.Load().index != r.log.last {
		r.quiet = 0
		return false
	}
	r.quiet++
	// A range's only replica quiesces immediately, because unquiescing it wakes no other replica.
	return (r.quiet >= quietTicks || r.isAlone()) && r.store.leaderLeases()
}

// mayQuiesceLocked reports whether an idle replica can quiesce without leaving a reachable peer behind.
func (r *Replica) maySleepLocked() bool {
	switch {
	case r.leads():
		return r.leaderMaySleepLocked()
	case r.boundLocked():
		return true
	case r.leader == 0 && r.leaderless > vainTicks && r.store.hasForsaken():
		r.store.forsake(r, false) // Let the queued replicas campaign first.
		return true
	}
	return false
}

// leaderMayQuiesceLocked is mayQuiesceLocked for the leader. Followers report their applied indexes in heartbeat
// responses.
func (r *Replica) leaderMaySleepLocked() bool {
	support, d := r.store.support.view.Load(), r.Descriptor()
	now := r.store.Clock.Now()
	if !isSettled(d) || r.leadership.Ended() || !now.Less(r.leadership.Until(support, r.replicaID, d)) {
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
		case p.Match != r.log.last || p.State != tracker.StateReplicate ||
			!now.Less(support.From(m.Store, r.leadership.Of(m.Replica))):
			caughtUp = false
		}
	})
	if !caughtUp || r.appliedAt != r.log.last && len(d.Replicas) > 1 {
		return false
	}
	for _, m := range d.Replicas {
		if m.Replica != r.replicaID && support.Given(m.Store) != 0 && !slices.Contains(r.appliedBy, m.Replica) {
			return false
		}
	}
	r.incomplete, r.appliedAt, r.appliedBy = incomplete, 0, nil
	return true
}

// hasAppliedLocked records that a follower has applied the log up to index.
func (r *Replica) hasAppliedLocked(by kvpb.ReplicaID, index uint64) {
	if index != r.log.last || !r.leads() {
		return
	}
	if r.appliedAt != index {
		r.appliedAt, r.appliedBy = index, r.appliedBy[:0]
	}
	if !slices.Contains(r.appliedBy, by) {
		r.appliedBy = append(r.appliedBy, by)
	}
}

// filterMessageLocked handles quiescence and fortification for an incoming message, and reports whether to pass the
// message to Raft.
func (r *Replica) takeInLocked(m *Message) bool {
	switch m.Raft.GetType() {
	case raftpb.MsgVote, raftpb.MsgPreVote:
		return r.mayVoteLocked(m.Raft)
	case raftpb.MsgTimeoutNow:
		r.wakeLocked()
		return !r.store.isQuiet()
	case raftpb.MsgHeartbeatResp:
		if m.Raft.GetTerm() == r.term {
			r.hasAppliedLocked(m.From.Replica, m.Applied)
		}
	case raftpb.MsgHeartbeat:
		// A follower that fortifies the sender responds without unquiescing.
		if m.Raft.GetTerm() != r.term || !r.boundLocked() {
			r.wakeLocked()
		}
	default:
		r.wakeLocked()
	}
	if m.Pledge != 0 && r.leads() && r.leadership.Term == r.term && m.Raft.GetTerm() == r.term {
		r.leadership.Pledged(kvpb.ReplicaID(m.Raft.GetFrom()), m.Pledge)
	}
	return true
}

// mayVoteLocked reports whether a vote request may be passed to Raft.
func (r *Replica) mayVoteLocked(m *raftpb.Message) bool {
	switch candidate := kvpb.ReplicaID(m.GetFrom()); {
	case r.store.isQuiet():
		return false
	case bytes.Equal(m.GetContext(), transferMark):
		r.wakeLocked()
		return true // The leader asked for this election; see transferLeadership.
	case r.store.Clock.Now().Less(r.leadership.Relied()):
		// The candidate may have lost contact with a quiesced group. Unquiesce, so that heartbeats tell it who the
		// leader is.
		r.wakeLocked()
		return false
	case r.pledgeHoldsLocked() && r.pledge.Replica != candidate:
		return false
	default:
		r.wakeLocked()
		if r.pledge.Epoch != 0 && r.leader == r.pledge.Replica {
			// Raft ignores vote requests within an election timeout of the leader's last message, and its clock has
			// stood still while the replica was quiesced.
			_ = r.node.ForgetLeader()
		}
		return true
	}
}

// transferMark is the context of a vote request that results from a leadership transfer.
var transferMark = []byte("CampaignTransfer")

// fortifyLocked fortifies the leader if m is a response to it, and returns the support epoch to send with m. It returns
// zero for other messages and if the store does not support the leader's store.
func (r *Replica) pledgeLocked(m *raftpb.Message) uint64 {
	if t := m.GetType(); t != raftpb.MsgAppResp && t != raftpb.MsgHeartbeatResp {
		return 0
	}
	leader := kvpb.ReplicaID(m.GetTo())
	if m.GetTerm() != r.term || leader != r.leader || leader == r.replicaID || !r.store.leaderLeases() {
		return 0
	}
	d, ok := replicaByID(r.Descriptor(), leader)
	if !ok {
		return 0
	}
	epoch := r.store.support.view.Load().Given(d.Store)
	// Even with a zero epoch, this ends the promise to an earlier leader.
	r.pledge = liveness.Pledge{Store: d.Store, Replica: leader, Epoch: epoch}
	return epoch
}

// abandonProposalsLocked fails the proposals of a partitioned former leader with an ambiguous result, because it cannot
// learn their outcome until the partition heals. It first waits until the lease and all requested leases have expired.
// Any later request on this replica then runs under a lease or term that follows those proposals in the log, and sees
// their effects if they applied.
func (r *Replica) giveUpLocked() {
	until := r.view.Load().lease.Expiration.Max(r.askedUntil).Max(r.leadership.Relied())
	if until.Less(r.store.Clock.Now()) {
		r.failProposalsLocked("the range's other replicas are unreachable")
	}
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
func (r *Replica) Want() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leads() || r.boundLocked() {
		return
	}
	if r.leader == 0 && r.campaignIn == 0 {
		r.campaignIn = r.firstCampaignLocked()
	}
	r.wakeLocked()
}

// firstCampaignLocked returns the number of ticks until the replica's first campaign.
func (r *Replica) firstCampaignLocked() int32 {
	support := r.store.support.view.Load()
	return 1 + turnTicks*int32(r.turnLocked(func(id kvpb.StoreID) bool { return support.Given(id) != 0 }))
}

// campaignRankLocked returns the number of live voters that should campaign before this one. The last leaseholder comes
// first. The others follow in an order that varies between ranges but is the same on all stores.
func (r *Replica) turnLocked(alive func(kvpb.StoreID) bool) (before int) {
	holder := r.view.Load().lease.Holder.Replica
	place := func(m *kvpb.ReplicaDescriptor) uint64 {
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

// wakeQueues holds the replicas that the store's tick loop has yet to pick up. It is guarded by Store.wakeMu, which is
// acquired after Replica.mu.
type sleepers struct {
	woken []*Replica // unquiesced since the last tick
	// preferred holds the quiesced replicas that are their range's preferred candidate. others are woken after them if
	// they still have no leader.
	forsaken, others []*Replica
}

func (s *Store) addAwake(r *Replica) {
	s.sleeping.Lock()
	s.sleepers.woken = append(s.sleepers.woken, r)
	s.sleeping.Unlock()
	s.rouse()
}

// resumeTicks restarts the store's tick loop if it is paused.
func (s *Store) rouse() {
	select {
	case s.roused <- struct{}{}:
	default:
	}
}

// wakeQueuesEmpty reports whether no replica is waiting to be picked up by the tick loop.
func (s *Store) allSleep() bool {
	s.sleeping.Lock()
	defer s.sleeping.Unlock()
	return len(s.sleepers.woken)+len(s.sleepers.forsaken)+len(s.sleepers.others) == 0
}

func (s *Store) hasForsaken() bool {
	s.sleeping.Lock()
	defer s.sleeping.Unlock()
	return len(s.sleepers.forsaken)+len(s.sleepers.others) > 0
}

// queueWakeup queues a quiesced replica to be woken. If first is set, it joins the queue of preferred candidates.
func (s *Store) forsake(r *Replica, first bool) {
	s.sleeping.Lock()
	if first {
		s.sleepers.forsaken = append(s.sleepers.forsaken, r)
	} else {
		s.sleepers.others = append(s.sleepers.others, r)
	}
	s.sleeping.Unlock()
	s.rouse()
}

// queueLeaderless queues the followers whose leader's store has lost this store's support.
func (s *Store) rouseForsaken() {
	support := s.support.view.Load()
	alive := func(id kvpb.StoreID) bool { return support.Given(id) != 0 }
	for _, r := range s.Replicas() {
		r.mu.Lock()
		if !r.awake && !r.removed && !r.leads() && !r.boundLocked() {
			s.forsake(r, r.turnLocked(alive) == 0)
		}
		r.mu.Unlock()
	}
}

// queueLaggingLeaders queues the leaders that quiesced while one of the stores in back was offline.
func (s *Store) rouseIncomplete(back []kvpb.StoreID) {
	for _, r := range s.Replicas() {
		r.mu.Lock()
		if r.incomplete && !r.awake && !r.removed {
			for _, id := range back {
				if _, member := r.Descriptor().ReplicaOn(id); member {
					s.forsake(r, true)
					break
				}
			}
		}
		r.mu.Unlock()
	}
}

// tickActive ticks the active replicas, wakes queued ones, and returns those that stay active.
func (s *Store) tickAwake(awake []*Replica) []*Replica {
	s.sleeping.Lock()
	awake = append(awake, s.sleepers.woken...)
	s.sleepers.woken = nil
	s.sleeping.Unlock()
	waiting := s.sched.waiting()
	kept, elections := awake[:0], 0
	for _, r := range awake {
		stays, leaderless := r.tick()
		if stays {
			kept = append(kept, r)
		}
		if stays && leaderless {
			elections++
		}
	}
	clear(awake[len(kept):])
	s.awake.Store(int64(len(kept)))
	if !s.isQuiet() {
		s.wakeForsaken(roomToWake(elections, waiting))
	}
	return kept
}

// wakeBudget returns how many queued replicas may be woken, given the number of replicas without a leader and the
// number still waiting for a worker since the last tick. A store that cannot keep up with its active replicas would
// never get them to quiesce again.
func roomToWake(elections, waiting int) int {
	if waiting > maxElections {
		return 0
	}
	return maxElections - elections
}

// wakeQueued wakes up to room queued replicas.
func (s *Store) wakeForsaken(room int) {
	swept := 0
	for room > 0 && swept < sweptPerTick {
		r, first := s.nextForsaken()
		if r == nil {
			return
		}
		r.mu.Lock()
		if !r.awake && !r.removed && (r.incomplete || !r.leads() && !r.boundLocked()) {
			r.incomplete = false
			if r.leader == 0 && r.campaignIn == 0 {
				r.campaignIn = 1
			}
			r.wakeLocked()
			room--
			if !first {
				swept++
			}
		}
		r.mu.Unlock()
	}
}

// nextWakeup removes and returns the next queued replica, or nil. first reports whether it is the preferred candidate.
func (s *Store) nextForsaken() (r *Replica, first bool) {
	s.sleeping.Lock()
	defer s.sleeping.Unlock()
	line := &s.sleepers.forsaken
	if first = len(*line) > 0; !first {
		line = &s.sleepers.others
	}
	if len(*line) == 0 {
		return nil, false
	}
	r = (*line)[0]
	(*line)[0] = nil
	if *line = (*line)[1:]; len(*line) == 0 {
		*line = nil
	}
	return r, first
}
