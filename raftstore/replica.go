package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/raftstore/liveness"
	"github.com/cairndb/cairn/txn/hlc"
)

// Replica is this store's copy of a range. It is safe for concurrent use.
type Replica struct {
	store      *Store
	id         kvpb.RangeID
	descriptor atomic.Pointer[kvpb.PackedDescriptor]
	view       atomic.Pointer[view]
	relied     atomic.Int64 // the wall time of leadership.Relied
	// Serving belongs to the store's Observer, which guards it: its own part of the replica.
	Serving   any
	replicaID kvpb.ReplicaID

	queued  atomic.Bool // stands in the scheduler's queue
	recount atomic.Bool // stands in tally.changed
	counted part        // guarded by tally.counting; what the totals have of it
	indexed string      // guarded by Store.mu; its key in Store.byStart

	// driving is held by the worker that drives the replica. What only it
	// touches: applied, unrecorded, replayed, pendingSnapshots.
	driving engine.Mutex
	// turn has a token where one of those who wait for a proposal shall drive, which
	// are waiting. It is made for the first proposal.
	turn    chan struct{}
	waiting atomic.Int32
	// wanted: somebody had something to do while driving was held, and left it to
	// whoever held it; see endDriving.
	wanted  atomic.Bool
	applied appliedState
	// unrecorded: State has effects that it does not count as applied; see recordApplied.
	unrecorded bool
	// replayed is the last lease of ours that was applied from an entry of an
	// earlier life: those up to replayTo, and those that ofEarlierLife tells. State
	// may have lost it in a crash, yet it was in use.
	replayed int64
	replayTo uint64
	// pendingSnapshots have arrived together with raft's messages of them, and
	// raft has not decided about them yet.
	pendingSnapshots []*receivedSnapshot
	// absorbing is the replica whose range is being subsumed; its driving is held.
	absorbing *Replica

	passedOn atomic.Pointer[passedOn] // with the present lease; nil: nothing, or it was taken

	mu        sync.Mutex
	node      *raft.RawNode  // guarded by mu; nil while the store is opened, and while it is sole
	log       *raftLog       // its content is guarded by mu
	inbox     []Message      // guarded by mu
	written   uint64         // guarded by mu; last index handed to the log writer
	hardState hardState      // guarded by mu
	commits   heldCommits    // guarded by mu
	leader    kvpb.ReplicaID // guarded by mu; 0: unknown
	proposals proposalList   // guarded by mu
	// sole: see sole.go. It is changed under both driving and mu.
	sole       bool
	nodeWanted int32 // guarded by mu; see wantNode
	// journaledUpTo is the number after that of the last record of the journal with an entry of
	// the replica. It belongs to the log's writer.
	journaledUpTo uint64
	// pins are the positions of snapshots that are being sent: the log behind them is
	// kept for those who get them.
	pins []uint64 // guarded by mu
	// introductions are of learners that have not caught up yet.
	introductions map[kvpb.ReplicaID]*introduction // guarded by mu
	// followers are watched while the log is not small; see watchFollowersLocked.
	followers map[kvpb.ReplicaID]*followerWatch // guarded by mu
	check     *consistencyCheck                 // guarded by mu; the one under way
	leaseFor  *leaseAttempt                     // guarded by mu; the request in flight
	removed   bool                              // guarded by mu
	// replacing: a snapshot takes the place of what State has of the range, or a split has been
	// published and its descriptor not yet.
	replacing bool // guarded by mu
	// askedUntil is the latest expiration of a lease that this replica asked for
	// for itself.
	askedUntil hlc.Timestamp // guarded by mu
	// leaderless counts the ticks since a leader was last known, quiet those since
	// there was last something to do; campaignIn is how many are left until the
	// replica campaigns, 0: it waits for raft's own timeout.
	leaderless, quiet, campaignIn int32 // guarded by mu
	campaigns                     int32 // guarded by mu; in vain, since a leader was known
	// endedTicks counts the ticks since the leader gave up its support.
	endedTicks int32 // guarded by mu
	// revoked is the sequence of a lease of ours that we gave away or held in an
	// earlier life: it must not be used.
	revoked int64 // guarded by mu

	// term is Raft's, as of the last Ready; ledSince is the first one that this
	// replica has led in this life, 0: none.
	term, ledSince uint64 // guarded by mu
	// pledge is to the leader that was last followed, leadership what is known of
	// the term that was last led, relied what it was relied on for.
	pledge     liveness.Pledge     // guarded by mu
	leadership liveness.Leadership // guarded by mu

	closing rangeClosing

	awake bool // guarded by mu; it is ticked
	// incomplete: the leader went to sleep while a store that has a replica was
	// away.
	incomplete bool // guarded by mu
	// appliedBy are the followers that are known to have applied the leader's log up
	// to appliedAt, which was its end.
	appliedAt uint64           // guarded by mu
	appliedBy []kvpb.ReplicaID // guarded by mu

	changing sync.Mutex // held by who changes the range's replicas
	// unsettled counts the ticks since a change of the replicas began that has
	// not ended; see settleUnfinished.
	unsettled atomic.Int32
	// backlogged: proposals wait for a follower that is behind.
	backlogged atomic.Bool
	truncating atomic.Bool // the log, in the background
	// rewriting is held by who truncates or replaces the log, from the change in
	// memory to that on disk. Taken before mu.
	rewriting engine.Mutex
}

// view is an immutable copy of the applied state that readers load without a lock.
type view struct {
	appliedState
	// revoked is a copy of leaseholderState.revoked.
	revoked int64
}

// loadReplica loads a replica from the state and log engines and creates its RawNode.
func loadReplica(s *Store, id kvpb.RangeID) (*Replica, error) {
	r, err := readReplica(s, id)
	if err != nil {
		return nil, err
	}
	return r, r.makeNode()
}

// readReplica loads a replica without creating its RawNode. The replica can apply its log but sends no messages.
func readReplica(s *Store, id kvpb.RangeID) (*Replica, error) {
	r := &Replica{store: s, id: id}
	d := &kvpb.RangeDescriptor{}
	if err := readState(s.Engines.State, r.id, kindDescriptor, d.Unmarshal); err != nil {
		return nil, err
	}
	if err := readState(s.Engines.State, r.id, kindApplied, r.applied.decode); err != nil {
		return nil, err
	}
	if err := readState(s.Engines.State, r.id, kindReplica, func(b []byte) error {
		if len(b) != 4 {
			return errMalformed
		}
		r.replicaID = kvpb.ReplicaID(binary.BigEndian.Uint32(b))
		return nil
	}); err != nil {
		return nil, err
	}
	r.describe(d)
	if r.holds(&r.applied.lease) {
		r.disownLocked(r.applied.lease.Sequence) // No lock is needed, because the replica is not shared yet.
	}
	r.publish()
	s.support.meetAll(d)
	var err error
	if r.log, err = loadLog(s.Engines.Log, id, r.applied.index, r.applied.term); err != nil {
		return nil, err
	}
	r.log.caches, r.log.owner = &s.entries, r
	r.written, r.replayTo = r.log.last, r.log.last
	return r, nil
}

// maxUncommittedBytes limits the size of the uncommitted proposals that Raft accepts for one range.
const maxUncommittedBytes = 64 << 20

// createRawNode creates the replica's Raft state machine at the applied index.
func (r *Replica) makeNode() (err error) {
	r.log.reached(r.applied.index, r.applied.term)
	r.term = r.log.hardState.GetTerm()
	r.node, err = raft.NewRawNode(&raft.Config{
		ID:                        uint64(r.replicaID),
		ElectionTick:              electionTicks,
		HeartbeatTick:             heartbeatTicks,
		Storage:                   r.log,
		Applied:                   r.applied.index,
		AsyncStorageWrites:        true,
		MaxSizePerMsg:             1 << 20,
		MaxCommittedSizePerReady:  8 << 20,
		MaxUncommittedEntriesSize: maxUncommittedBytes,
		MaxInflightMsgs:           256,
		MaxInflightBytes:          16 << 20,
		CheckQuorum:               true,
		PreVote:                   true,
		DisableProposalForwarding: true,
		StepDownOnRemoval:         true,
		// A membership change names the generation that it is based on, which is stricter than Raft's check. Raft would
		// also silently replace a change that it considers premature with an empty entry, and the proposer would wait
		// forever.
		DisableConfChangeValidation: true,
		Logger:                      raftLogger{r.store.Logger},
	})
	r.log.hardState = nil
	return err
}

func readState(from engine.Reader, id kvpb.RangeID, kind byte, decode func([]byte) error) error {
	value, closer, err := from.Get(engine.AppendKey(nil, keys.Replica(int64(id), kind)))
	if err != nil {
		return fmt.Errorf("state %q: %w", kind, err)
	}
	defer closer.Close()
	return decode(append([]byte(nil), value...))
}

// confStateOf returns the Raft configuration that corresponds to a descriptor.
func confStateOf(d *kvpb.RangeDescriptor) *raftpb.ConfState {
	c := &raftpb.ConfState{}
	joint := d.IsJoint()
	for _, m := range d.Replicas {
		id := uint64(m.Replica)
		if m.Type.VotesNew() {
			c.Voters = append(c.Voters, id)
		}
		if joint && m.Type.VotesOld() {
			c.VotersOutgoing = append(c.VotersOutgoing, id)
		}
		switch m.Type {
		case kvpb.Learner:
			c.Learners = append(c.Learners, id)
		case kvpb.Outgoing:
			c.LearnersNext = append(c.LearnersNext, id)
		}
	}
	return c
}

// publish makes the applied state visible to readers. The caller holds raftMu, or the replica is not shared yet.
func (r *Replica) publish() {
	r.view.Store(&view{r.applied, r.revoked})
	r.noteChanged()
}

// disownLocked prevents the replica from using a lease that it held before a restart or learned of through a snapshot.
// The replica must request a new one.
func (r *Replica) disownLocked(sequence int64) {
	r.revoked = max(r.revoked, sequence)
}

// holds reports whether this replica is the holder of a lease.
func (r *Replica) holds(l *Lease) bool {
	return l.Holder.Replica == r.replicaID && l.Holder.Store == r.store.Config.Store
}

// start starts Raft processing. A range's only replica elects itself immediately. Other replicas wait in the wake
// queues until they hear from a leader or it is their turn to campaign.
func (r *Replica) start() {
	if !r.isAlone() {
		first := r.turnLocked(func(kvpb.StoreID) bool { return true }) == 0
		r.store.forsake(r, first)
		return
	}
	r.mu.Lock()
	r.campaignLocked()
	r.wakeLocked()
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// startAfterSplit starts the right-hand replica of a split. The leader of the left range, or the store that was given
// the lease, campaigns immediately. The others wait for Raft's election timeout, because a leader without the lease
// cannot serve and would have to transfer its leadership.
func (r *Replica) startSplitOff(first bool) {
	r.mu.Lock()
	if first || r.isAlone() {
		r.campaignLocked()
		r.leaderless = 1 // Keep campaignForLease from campaigning again on the next tick.
	}
	r.wakeLocked()
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// setDescriptor publishes an applied descriptor and starts requesting support from any new stores in it.
func (r *Replica) setDescriptor(d *kvpb.RangeDescriptor) {
	r.describe(d)
	r.store.support.meetAll(d)
	r.noteChanged()
}

// storeDescriptor makes Descriptor return a copy of d.
func (r *Replica) describe(d *kvpb.RangeDescriptor) {
	packed := new(kvpb.PackedDescriptor)
	packed.Pack(d)
	r.descriptor.Store(packed)
}

// Range returns the range's ID.
func (r *Replica) Range() kvpb.RangeID { return r.id }

// Descriptor returns the descriptor that this replica has applied. The caller must not modify it.
func (r *Replica) Descriptor() *kvpb.RangeDescriptor { return &r.descriptor.Load().RangeDescriptor }

// Self returns this replica's entry in the descriptor.
func (r *Replica) Self() kvpb.ReplicaDescriptor {
	if d, ok := r.Descriptor().ReplicaOn(r.store.Config.Store); ok {
		return d
	}
	return kvpb.ReplicaDescriptor{Node: r.store.Node, Store: r.store.Config.Store, Replica: r.replicaID}
}

// Statistics returns the range statistics as of the applied index.
func (r *Replica) Statistics() kvpb.RangeStatistics { return r.view.Load().stats }

// AppliedIndex returns the index of the last log entry that this replica has applied.
func (r *Replica) AppliedIndex() uint64 { return r.view.Load().index }

// Leader returns the Raft leader as far as this replica knows, and whether that is this replica.
func (r *Replica) Leader() (leader kvpb.ReplicaDescriptor, mine bool) {
	r.mu.Lock()
	id := r.leader
	r.mu.Unlock()
	for _, d := range r.Descriptor().Replicas {
		if d.Replica == id {
			return d, id == r.replicaID
		}
	}
	return kvpb.ReplicaDescriptor{}, false
}

// receive queues a message from another replica. It drops the message if the inbox is full.
func (r *Replica) receive(m Message) {
	r.mu.Lock()
	full := len(r.inbox) > 4096
	if !full {
		r.inbox = append(r.inbox, m)
	}
	r.mu.Unlock()
	if !full {
		r.passTurn()
	}
}

// persisted is called by the log writer when entries have become durable. It delivers the responses that were waiting
// for that.
func (r *Replica) persisted(entries []*raftpb.Entry, answers []*raftpb.Message) {
	var out []Message
	r.mu.Lock()
	if r.sole && len(entries) > 0 {
		r.log.journaled(entries)
	} else {
		r.log.appended(entries)
	}
	if r.log.bytes > watchBytes {
		r.wakeLocked()
	}
	for _, answer := range answers {
		if answer.GetTo() == uint64(r.replicaID) {
			r.step(answer)
		} else {
			out = r.appendOutgoingLocked(out, answer)
		}
	}
	ready := r.hasReadyLocked()
	r.mu.Unlock()
	r.send(out)
	if ready {
		r.passTurn()
	}
}

// hasReadyLocked reports whether the replica has anything to write, send or apply.
func (r *Replica) hasReadyLocked() bool {
	if r.sole {
		return r.view.Load().index < r.log.last
	}
	return r.node.HasReady()
}

// eachProgressLocked calls visit with the leader's view of each replica's progress. It does nothing on a follower or on
// the single-replica fast path.
func (r *Replica) eachProgressLocked(visit func(kvpb.ReplicaID, tracker.Progress)) {
	if !r.sole && r.leads() {
		r.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) { visit(kvpb.ReplicaID(id), p) })
	}
}

// progressLocked returns the leader's view of one replica's progress.
func (r *Replica) progressLocked(of kvpb.ReplicaID) (progress tracker.Progress, known bool) {
	r.eachProgressLocked(func(id kvpb.ReplicaID, p tracker.Progress) {
		if id == of {
			progress, known = p, true
		}
	})
	return progress, known
}

// step passes a message to Raft. The caller holds mu. Raft returns errors only for messages that it ignores.
func (r *Replica) step(m *raftpb.Message) {
	if r.sole {
		return
	}
	if err := r.node.Step(m); err != nil && !errors.Is(err, raft.ErrProposalDropped) &&
		!errors.Is(err, raft.ErrStepPeerNotFound) {
		r.store.Logger.Debug("Raft ignored a message", "range", r.id, "type", m.GetType(), "error", err)
	}
}

// appendOutgoingLocked addresses a Raft message, fills in its envelope and appends it to out.
func (r *Replica) appendOutgoingLocked(out []Message, m *raftpb.Message) []Message {
	if to, ok := replicaByID(r.Descriptor(), kvpb.ReplicaID(m.GetTo())); ok {
		e := envelope{Pledge: r.pledgeLocked(m)}
		if m.GetType() == raftpb.MsgHeartbeatResp {
			e.Applied = r.view.Load().index
		}
		out = append(out, Message{Range: r.id, To: to, Raft: m, envelope: e})
	}
	return out
}

// leaderChangedLocked records a change of leader that a Ready has reported.
func (r *Replica) leaderChangedLocked(s *raft.SoftState) {
	r.leader = kvpb.ReplicaID(s.Lead)
	if s.RaftState == raft.StateLeader && r.leadership.Term != r.term {
		r.leadership.Begin(r.term)
		r.endedTicks = 0
		r.pledge = liveness.Pledge{} // The voters that elected this replica no longer fortify the previous leader.
		if r.ledSince == 0 {
			r.ledSince = r.term
		}
	}
	if r.leader != 0 {
		r.campaignIn, r.campaigns = 0, 0
	}
	if !r.leads() {
		r.stir()
	}
	r.noteChanged()
	r.wakeLocked()
}

// mayChangeLocked reports whether a membership change may be proposed now. The current configuration must support the
// leader at least as long as any support that it has relied on. That guarantees that a leader elected in the next
// configuration has a clock beyond that support (see package liveness).
func (r *Replica) mayChangeLocked() bool {
	return !r.store.Clock.Now().Less(r.leadership.Relied()) ||
		r.leadership.Relied().LessEq(r.leadership.Until(r.store.support.view.Load(), r.replicaID, r.Descriptor()))
}

// send hands messages to the transport.
func (r *Replica) send(messages []Message) {
	if len(messages) == 0 {
		return
	}
	self, now := r.Self(), r.store.Clock.Now()
	for i := range messages {
		m := &messages[i]
		if m.Raft.GetType() == raftpb.MsgSnap {
			r.store.spawn(func() { r.sendRaftSnapshot(m.To, m.Raft) })
			continue
		}
		m.From, m.Clock = self, now
		if !r.store.Transport.Send(m.To.Store, messages[i:i+1:i+1]) {
			r.mu.Lock()
			if !r.sole {
				r.node.ReportUnreachable(m.Raft.GetTo())
			}
			r.mu.Unlock()
		}
	}
}

func replicaByID(d *kvpb.RangeDescriptor, id kvpb.ReplicaID) (kvpb.ReplicaDescriptor, bool) {
	for _, m := range d.Replicas {
		if m.Replica == id {
			return m, true
		}
	}
	return kvpb.ReplicaDescriptor{}, false
}

// process handles all of the replica's pending Raft work.
func (r *Replica) drive() {
	r.driving.Lock()
	defer r.endDriving()
	for r.driveOnce() {
	}
}

// unlockRaft releases raftMu and schedules the replica if another goroutine found it locked in the meantime.
func (r *Replica) endDriving() {
	r.driving.Unlock()
	if r.wanted.Load() {
		r.store.sched.enqueue(r)
	}
}

// maxInlineRounds limits how many Readys a client's goroutine handles before it hands over to a worker.
const driveTurns = 3

// tryProcess is like process but does not block. If raftMu is held, its holder does the work. Any work left after
// maxInlineRounds goes to a worker.
func (r *Replica) tryDrive() {
	for range driveTurns {
		r.wanted.Store(true)
		if !r.driving.TryLock() {
			return
		}
		more := r.driveOnce()
		r.driving.Unlock()
		if !more && !r.wanted.Load() {
			return
		}
	}
	r.store.sched.enqueue(r)
}

// scheduleProcessing hands the replica's pending work to a goroutine that is waiting for a proposal, or else to a
// worker.
func (r *Replica) passTurn() {
	if r.waiting.Load() > 0 {
		select {
		case r.turn <- struct{}{}:
		default: // A waiter has already been signaled.
		}
		if r.waiting.Load() > 0 {
			return
		}
		// All waiters have left in the meantime. The last one may or may not have consumed the signal.
		select {
		case <-r.turn:
		default:
			return
		}
	}
	r.store.sched.enqueue(r)
}

// stopWaiting unregisters a goroutine that was waiting for a proposal. The last one hands any unconsumed signal to a
// worker.
func (r *Replica) stopWaiting() {
	if r.waiting.Add(-1) > 0 {
		return
	}
	select {
	case <-r.turn:
		r.store.sched.enqueue(r)
	default:
	}
}

// processOnce handles one Ready and reports whether there is more work. The caller holds raftMu.
func (r *Replica) driveOnce() bool {
	r.wanted.Store(false)
	if r.store.isStopped() {
		return false
	}
	// Raft now accepts or ignores each pending snapshot. An accepted one is installed below, and the rest are dropped.
	defer r.dropSnapshots()
	drive := r.driveNode
	if r.sole {
		drive = r.driveSole
	}
	more, err := drive()
	if err != nil {
		r.store.fail(fmt.Errorf("range %d: %w", r.id, err))
	}
	return more
}

// checkAcknowledgedLocked returns an error if a message proves that the replica has lost log entries, for example
// because the whole store was replaced with an older copy. A leader's heartbeat commits only entries that this replica
// has acknowledged.
func (r *Replica) checkAcknowledgedLocked(m *raftpb.Message) error {
	if m.GetType() != raftpb.MsgHeartbeat || m.GetTerm() < r.term || m.GetCommit() <= r.written {
		return nil
	}
	return fmt.Errorf("the Raft log of range %d ends at index %d, but the store has acknowledged index %d",
		r.id, r.written, m.GetCommit())
}

// processRawNode is processOnce for a replica that is not on the single-replica fast path.
func (r *Replica) driveNode() (more bool, err error) {
	r.mu.Lock()
	if r.removed {
		r.mu.Unlock()
		return false, nil
	}
	for i := range r.inbox {
		m := &r.inbox[i]
		if lost := r.checkAcknowledgedLocked(m.Raft); lost != nil {
			r.mu.Unlock()
			return false, r.store.Engines.MarkDamaged(lost)
		}
		if r.takeInLocked(m) {
			r.step(m.Raft)
		}
	}
	clear(r.inbox)
	r.inbox = r.inbox[:0]
	out := r.releaseLocked()
	if !r.node.HasReady() {
		r.becomeSoleLocked()
		r.mu.Unlock()
		r.send(out)
		return false, nil
	}
	ready := r.node.Ready()
	if !raft.IsEmptyHardState(ready.HardState) {
		r.term = ready.HardState.GetTerm()
	}
	if ready.SoftState != nil {
		r.leaderChangedLocked(ready.SoftState)
	}
	var toApply *raftpb.Message
	var toAppend []appendRequest
	// Send the commit index before applying a membership change, because a removed replica cannot be addressed
	// afterwards.
	changes := slices.ContainsFunc(ready.CommittedEntries, func(e *raftpb.Entry) bool {
		return e.GetType() != raftpb.EntryNormal
	})
	if changes {
		r.commits.due = true
		out = append(out, r.releaseLocked()...)
	}
	for _, m := range ready.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			a := appendRequest{
				replica: r, message: m, entries: m.GetEntries(), previousLast: r.written,
				hardState: r.hardState.toWrite(m, r.isAlone()),
			}
			if n := len(m.GetEntries()); n > 0 {
				r.written = m.GetEntries()[n-1].GetIndex()
			}
			if !a.isEmpty() {
				toAppend = append(toAppend, a)
			}
		case raft.LocalApplyThread:
			toApply = m
		default:
			if changes || !r.holdLocked(m) {
				out = r.appendOutgoingLocked(out, m)
			}
		}
	}
	if changes && r.hardState.unsaid {
		toAppend = append(toAppend, appendRequest{replica: r, hardState: r.hardState.say()})
	}
	r.mu.Unlock()

	r.send(out)
	for _, a := range toAppend {
		if a.message.GetSnapshot() != nil && !raft.IsEmptySnap(a.message.GetSnapshot()) {
			if err := r.installSnapshot(a.message); err != nil {
				return false, fmt.Errorf("installing a snapshot: %w", err)
			}
			continue
		}
		r.store.log.enqueue(a)
	}
	if toApply != nil {
		if err := r.apply(toApply.GetEntries()); err != nil {
			return false, fmt.Errorf("applying: %w", err)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, answer := range toApply.GetResponses() {
		if answer.GetTo() == uint64(r.replicaID) {
			r.step(answer)
		}
	}
	if more = len(r.inbox) > 0 || r.commits.due || r.node.HasReady(); !more {
		r.becomeSoleLocked()
	}
	return more, nil
}
