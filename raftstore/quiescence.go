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

// A replica that has nothing to do sleeps: it is not ticked, so that its group
// exchanges nothing. A store ticks those that are awake, and its work for the
// others is none.
//
//	follower: sleeps while it is bound by its pledge; Raft's election timer stands still
//	leader:   sleeps when all that are alive have all of the log, know that it is
//	          committed, and a quorum supports it; the range has come to rest before
//	          (closed.go)
//
// A leader wakes for a proposal, for a message, for a request that its support does not
// cover, and when a store comes back without which it went to sleep. A follower
// wakes when its store withdraws its support of the leader's, and then campaigns.
// When a store dies, or all are started, that would be many at once, and all stores
// would campaign for the same ranges. So those that somebody wants something of
// wake at once (Want). The others wait in a line, each in that of the store whose
// turn it is: of the one that held the lease, or of one that a hash of range and store
// chooses among those that are alive. So many elections go on at a time
// (maxElections). What has no leader when a store's line is empty is woken slowly,
// by whichever store finds it first.

// Pace of waking and sleeping, in ticks.
const (
	// maxElections is how many of a store's replicas may look for a leader before
	// it wakes others that nobody asks for.
	maxElections = 400
	// sweptPerTick is how many of those are woken in a tick whose turn it is not.
	sweptPerTick = 10
	// quietTicks is how long a replica has had nothing to do before it may sleep.
	quietTicks = 5
	// turnTicks is between the first campaigns of the followers of a dead leader,
	// campaignPause between the first two campaigns of one of them.
	turnTicks     = 2
	campaignPause = 2
	// maxCampaignDoublings bounds how often the pause is doubled.
	maxCampaignDoublings = 5
	// vainTicks is how long a replica without leader stays awake while others
	// wait to be woken.
	vainTicks = 20
	// unheardTicks is how long no leader is heard of before open proposals are
	// given up.
	unheardTicks = 10
	// endedTicks is how long a leader that has given up its support waits for what
	// it did that for. Raft gives a transfer up after its election timeout.
	endedTicks = electionTicks + 2
	// campaignTicks is how long a campaign for the lease's sake may take before the
	// next.
	campaignTicks = 4
)

// wakeLocked has the replica ticked from now on, for a while at least. Safe
// to call where it is awake.
func (r *Replica) wakeLocked() {
	r.quiet = 0
	if !r.awake && !r.removed {
		r.awake = true
		r.store.addAwake(r)
	}
}

// leads reports whether the replica leads its group, as of the last Ready; mu is
// held.
func (r *Replica) leads() bool { return r.leader == r.replicaID }

// pledgeHoldsLocked reports whether the replica's pledge binds it: not where the
// leader has lost its vote, which it gave up its support for.
func (r *Replica) pledgeHoldsLocked() bool {
	return r.pledge.Holds(r.store.support.view.Load()) && votesIn(r.Descriptor(), r.pledge.Replica)
}

func votesIn(d *kvpb.RangeDescriptor, id kvpb.ReplicaID) bool {
	m, ok := replicaByID(d, id)
	return ok && m.Type != kvpb.Learner
}

// boundLocked reports whether the replica's pledge to the leader that it follows
// binds it.
func (r *Replica) boundLocked() bool {
	return r.pledge.Epoch != 0 && r.leader == r.pledge.Replica && r.pledgeHoldsLocked()
}

// tick is called for each tick while the replica is awake. It returns whether it
// stays so, and whether it knows no leader.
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
		r.inbox = nil // it is empty; very many replicas sleep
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

// tickRaftLocked moves Raft's clock, as far as the replica's pledge and the
// store's let it.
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
	// The pledge binds whether or not Raft still knows who leads: a message of a later
	// term makes it forget, and yet the leader may count on this replica.
	if r.pledgeHoldsLocked() || r.store.isQuiet() && !r.isAlone() {
		return
	}
	if r.pledge.Epoch != 0 && r.leader == r.pledge.Replica {
		// The leader's store is dead: whoever campaigns may have our vote.
		_ = r.node.ForgetLeader()
		r.leader = 0
		r.campaignIn = r.firstCampaignLocked()
	}
	if r.campaignIn > 0 && r.leader == 0 {
		if r.campaignIn--; r.campaignIn == 0 {
			// Longer each time: where many elections go on at once each of them
			// takes its time, and others' campaigns take it back to the start.
			pause := int32(campaignPause) << min(r.campaigns, maxCampaignDoublings)
			r.campaigns++
			r.campaignIn = pause + rand.Int32N(pause)
			r.campaignLocked()
			return
		}
	}
	r.node.Tick()
}

// campaignLocked stands for election, unless the store's earlier life or a
// pledge forbids it.
func (r *Replica) campaignLocked() {
	if r.sole || r.pledgeHoldsLocked() || r.store.isQuiet() && !r.isAlone() {
		return
	}
	// An error says that it campaigns or leads already.
	_ = r.node.Campaign()
}

// isAlone reports whether the replica is the range's only one: then nobody
// counts on its votes, and its lease waits for the store.
func (r *Replica) isAlone() bool {
	d := r.Descriptor()
	return len(d.Replicas) == 1 && d.Replicas[0].Replica == r.replicaID
}

// isQuiet reports whether the store's earlier life may still count.
func (s *Store) isQuiet() bool {
	return s.support.quietUntil.WallTime > 0 && s.Clock.Now().Less(s.support.quietUntil)
}

// isIdleLocked reports whether the replica has had nothing to do for a while. It is
// called once a tick.
func (r *Replica) isIdleLocked() bool {
	if !r.proposals.empty() || len(r.inbox) > 0 || r.leaseFor != nil || len(r.pins) > 0 ||
		r.written != r.log.last || r.view.Load().index != r.log.last {
		r.quiet = 0
		return false
	}
	r.quiet++
	// One that is alone wakes nobody else when it is wanted again.
	return (r.quiet >= quietTicks || r.isAlone()) && r.store.leaderLeases()
}

// maySleepLocked reports whether nobody whom an idle replica can reach lacks
// anything of it.
func (r *Replica) maySleepLocked() bool {
	switch {
	case r.leads():
		return r.leaderMaySleepLocked()
	case r.boundLocked():
		return true
	case r.leader == 0 && r.leaderless > vainTicks && r.store.hasForsaken():
		r.store.forsake(r, false) // others first
		return true
	}
	return false
}

// leaderMaySleepLocked is the leader's part of maySleepLocked. Followers say in their
// answers to heartbeats how much of the log they have applied.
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

// hasAppliedLocked notes that a follower has applied the log up to an index.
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

// takeInLocked does with a message what must be done before raft gets it, and
// reports whether raft shall.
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
		// Who follows the sender answers, and has nothing else to do.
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

// mayVoteLocked reports whether raft may be asked for a vote.
func (r *Replica) mayVoteLocked(m *raftpb.Message) bool {
	switch candidate := kvpb.ReplicaID(m.GetFrom()); {
	case r.store.isQuiet():
		return false
	case bytes.Equal(m.GetContext(), transferMark):
		r.wakeLocked()
		return true // with the leader's leave, see transferLeadership
	case r.store.Clock.Now().Less(r.leadership.Relied()):
		// The candidate may have lost touch with a group that sleeps: heartbeats tell
		// it who leads.
		r.wakeLocked()
		return false
	case r.pledgeHoldsLocked() && r.pledge.Replica != candidate:
		return false
	default:
		r.wakeLocked()
		if r.pledge.Epoch != 0 && r.leader == r.pledge.Replica {
			// Raft takes a leader that it heard of within its election timeout to be
			// alive, and its clock has stood still.
			_ = r.node.ForgetLeader()
		}
		return true
	}
}

// transferMark is in the context of a vote that a leader has asked its successor to
// campaign for.
var transferMark = []byte("CampaignTransfer")

// pledgeLocked returns the epoch in which the replica pledges itself to the
// leader that a message is an answer to, zero where it is none or can't.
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
	// Whatever it is worth, it ends the pledge to an earlier leader.
	r.pledge = liveness.Pledge{Store: d.Store, Replica: leader, Epoch: epoch}
	return epoch
}

// giveUpLocked ends the proposals of a replica that was cut off: it leads no
// more, and hears from nobody what became of them. They are ambiguous; waiting
// for them would take as long as the cut. But not before the lease has run out,
// and all that were asked for: whatever this replica evaluates next, it does under
// a lease or in a term that comes after them in the log, so that it sees them if they
// took effect.
func (r *Replica) giveUpLocked() {
	until := r.view.Load().lease.Expiration.Max(r.askedUntil).Max(r.leadership.Relied())
	if until.Less(r.store.Clock.Now()) {
		r.failProposalsLocked("the range's other replicas can't be heard")
	}
}

// campaignForLease stands for election where nobody leads and the lease is
// ours: the right range of a split begins like that, and its other replicas may
// come to be after its first campaign.
func (r *Replica) campaignForLease() {
	if l := r.Lease(r.store.Clock.Now()); !l.Mine || l.State != LeaseUsable {
		return
	}
	r.mu.Lock()
	r.campaignLocked()
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// Want has the replica look for a leader at once where it has none that is alive:
// somebody wants something of its range.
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

// firstCampaignLocked returns in how many ticks the replica campaigns.
func (r *Replica) firstCampaignLocked() int32 {
	support := r.store.support.view.Load()
	return 1 + turnTicks*int32(r.turnLocked(func(id kvpb.StoreID) bool { return support.Given(id) != 0 }))
}

// turnLocked returns how many other voters shall campaign before this one: of those
// whose stores are alive the last leaseholder is the first, the others follow in an
// order that differs from range to range and is the same on all stores.
func (r *Replica) turnLocked(alive func(kvpb.StoreID) bool) (before int) {
	holder := r.view.Load().lease.Holder.Replica
	place := func(m *kvpb.ReplicaDescriptor) uint64 {
		if m.Replica == holder {
			return 0
		}
		// The mixing step of splitmix64, over both ids.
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

// sleepers are a store's replicas by whether they are ticked; guarded by
// Store.sleeping, which is taken after replicas' mu.
type sleepers struct {
	woken []*Replica // since the last tick
	// forsaken are to be woken in turn, others after them where they still have
	// no leader.
	forsaken, others []*Replica
}

func (s *Store) addAwake(r *Replica) {
	s.sleeping.Lock()
	s.sleepers.woken = append(s.sleepers.woken, r)
	s.sleeping.Unlock()
	s.rouse()
}

// rouse has the store's ticks go on.
func (s *Store) rouse() {
	select {
	case s.roused <- struct{}{}:
	default:
	}
}

// allSleep reports whether no replica is to be ticked, besides those of which the ticks
// know.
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

// forsake puts a sleeping replica in a line of those that are to be woken: in that of
// those whose turn it is, or in the other.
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

// rouseForsaken has the followers woken whose leader's store is not supported
// any more.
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

// rouseIncomplete has the leaders woken that went to sleep without a store that
// is back.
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

// tickAwake ticks the replicas that are awake, and wakes some more.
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

// roomToWake returns how many replicas may be woken that nobody asks for, given how many
// look for a leader, and how many still wait for a worker since the last tick. A store
// that can't keep up with those that are awake would never get them to sleep again.
func roomToWake(elections, waiting int) int {
	if waiting > maxElections {
		return 0
	}
	return maxElections - elections
}

// wakeForsaken wakes up to the given number of those that wait to be.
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

// nextForsaken takes the first of the lines, nil where there is none; first tells
// that it is its turn.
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
