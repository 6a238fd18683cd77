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

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// Replica is this store's copy of a range. It is safe for concurrent use.
//
// Its state is divided into parts, each of which is defined next to the code that maintains it.
type Replica struct {
	store     *Store
	id        kvpb.RangeID
	replicaID kvpb.ReplicaID

	// descriptor and view are the applied state for readers that hold no lock. Raft processing replaces them.
	descriptor atomic.Pointer[kvpb.PackedDescriptor]
	view       atomic.Pointer[view]

	// replayTo is the last index of the log when the replica was loaded. The entries up to it predate the restart.
	replayTo uint64
	// witnessSince is the wall time at which the replica last obtained data other than by applying commands. See
	// recent_commits.go.
	witnessSince atomic.Int64

	// ObserverState is reserved for the store's Observer, which keeps its own state for the replica there and guards
	// it.
	ObserverState any

	raftMu applyState
	mu     raftState

	handoff    raftHandoff          // ready.go
	election   electionState        // election.go
	quiescence quiescenceState      // quiescence.go
	due        dueIndex             // progress.go
	leasing    leaseholderState     // leaseholder.go
	closed     rangeClosedTimestamp // closed_timestamp.go
	flow       flowControl          // flow_control.go
	membership membershipState      // membership.go
	totals     replicaTotals        // totals.go

	// indexed is the replica's key in Store.byStart. It is guarded by Store.mu.
	indexed string
}

// applyState is the mutex that serializes a replica's Raft processing, and the state that only its holder uses.
// Release it with Replica.unlockRaft.
type applyState struct {
	engine.Mutex
	applied appliedState
	// replayed is the sequence of the last lease of this replica that was requested before the restart and applied
	// after it. A crash may have lost such a lease from the state engine although it was in use.
	replayed int64
	// pendingSnapshots have been received, but Raft has not yet accepted or ignored their messages.
	pendingSnapshots []*receivedSnapshot
	// subsumed is the right-hand replica while a merge is being applied. Its raftMu is held.
	subsumed *Replica
}

// raftState is the mutex for short critical sections of a replica, and the Raft state that it guards. The mutex also
// guards the fields of the replica's other parts that say so.
type raftState struct {
	sync.Mutex
	// node is nil while the store is being opened .
	node *raft.RawNode
	// log is set once. Only its content needs the mutex.
	log   *raftLog
	inbox []Message
	// newcomers are the senders of messages that are newer than the descriptor. See noteSenderLocked.
	newcomers []kvpb.ReplicaDescriptor
	// written is the last index that was handed to the log writer.
	written   uint64
	hardState hardState
	commits   delayedCommits
	// leader and term are Raft's as of the last Ready. leader is 0 if it is unknown.
	leader    kvpb.ReplicaID
	term      uint64
	proposals proposalList
	// check is the consistency check that this replica has started, or nil.
	check *consistencyCheck
	// removed is set by retire. It changes only under raftMu as well, so either mutex suffices to read it.
	removed bool
	// replacing is set while a snapshot replaces the range's data, and while the applied state of a split is visible
	// but its descriptor is not.
	replacing bool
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
	return r, r.createRawNode()
}

// readReplica loads a replica without creating its RawNode. The replica can apply its log but sends no messages.
func readReplica(s *Store, id kvpb.RangeID) (*Replica, error) {
	r := &Replica{store: s, id: id}
	r.beginWitnessing()
	d := &kvpb.RangeDescriptor{}
	if err := readState(s.Engines.State, r.id, kindDescriptor, d.Unmarshal); err != nil {
		return nil, err
	}
	if err := readState(s.Engines.State, r.id, kindApplied, r.raftMu.applied.decode); err != nil {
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
	r.storeDescriptor(d)
	if r.holds(&r.raftMu.applied.lease) {
		r.disownLocked(r.raftMu.applied.lease.Sequence) // No lock is needed, because the replica is not shared yet.
	}
	r.publish()
	s.support.meetAll(d)
	var err error
	if r.mu.log, err = loadLog(s.Engines.Log, id, r.raftMu.applied.index, r.raftMu.applied.term); err != nil {
		return nil, err
	}
	r.mu.log.caches, r.mu.log.owner, r.mu.log.sideloader = &s.entries, r, &s.sideloader
	r.mu.log.bytes += s.sideloader.bytesOf(id)
	r.mu.written, r.replayTo = r.mu.log.last, r.mu.log.last
	return r, nil
}

// maxUncommittedBytes limits the size of the uncommitted proposals that Raft accepts for one range.
const maxUncommittedBytes = 64 << 20

// createRawNode creates the replica's Raft state machine at the applied index.
func (r *Replica) createRawNode() (err error) {
	r.mu.log.reached(r.raftMu.applied.index, r.raftMu.applied.term)
	r.mu.term = r.mu.log.hardState.GetTerm()
	r.mu.node, err = raft.NewRawNode(&raft.Config{
		ID:                        uint64(r.replicaID),
		ElectionTick:              electionTicks,
		HeartbeatTick:             heartbeatTicks,
		Storage:                   r.mu.log,
		Applied:                   r.raftMu.applied.index,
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
	r.mu.log.hardState = nil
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
	if invariants.Enabled {
		r.assertAdvances()
	}
	r.view.Store(&view{r.raftMu.applied, r.leasing.revoked})
	r.noteChanged()
}

// disownLocked prevents the replica from using a lease that it held before a restart or its removal, or that it learned
// of through a snapshot. The replica must request a new one.
func (r *Replica) disownLocked(sequence int64) {
	r.leasing.revoked = max(r.leasing.revoked, sequence)
}

// holds reports whether this replica is the holder of a lease.
func (r *Replica) holds(l *Lease) bool {
	return l.Holder.Replica == r.replicaID && l.Holder.Store == r.store.Config.Store
}

// start starts Raft processing. A range's only replica elects itself immediately. Other replicas wait in the wake
// queues until they hear from a leader or it is their turn to campaign.
func (r *Replica) start() {
	if !r.isAlone() {
		first := r.campaignRankLocked(func(kvpb.StoreID) bool { return true }) == 0
		r.store.queueWakeup(r, first)
		return
	}
	r.mu.Lock()
	r.campaignLocked()
	r.unquiesceLocked()
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// startAfterSplit starts the right-hand replica of a split. The leader of the left range, or the store that was given
// the lease, campaigns immediately. The others wait for Raft's election timeout, because a leader without the lease
// cannot serve and would have to transfer its leadership.
func (r *Replica) startAfterSplit(first bool) {
	r.mu.Lock()
	if first || r.isAlone() {
		r.campaignLocked()
		r.election.leaderlessTicks = 1 // Keep campaignForLease from campaigning again on the next tick.
	}
	r.unquiesceLocked()
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// setDescriptor publishes an applied descriptor and starts requesting support from any new stores in it.
func (r *Replica) setDescriptor(d *kvpb.RangeDescriptor) {
	r.storeDescriptor(d)
	r.store.support.meetAll(d)
	r.noteChanged()
}

// storeDescriptor makes Descriptor return a copy of d.
func (r *Replica) storeDescriptor(d *kvpb.RangeDescriptor) {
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
	id := r.mu.leader
	r.mu.Unlock()
	for _, d := range r.Descriptor().Replicas {
		if d.Replica == id {
			return d, id == r.replicaID
		}
	}
	return kvpb.ReplicaDescriptor{}, false
}

// eachProgressLocked calls visit with the leader's view of each replica's progress. It does nothing on a follower .
func (r *Replica) eachProgressLocked(visit func(kvpb.ReplicaID, tracker.Progress)) {
	if r.leads() {
		r.mu.node.WithProgress(
			func(id uint64, _ raft.ProgressType, p tracker.Progress) { visit(kvpb.ReplicaID(id), p) })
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
	if err := r.mu.node.Step(m); err != nil && !errors.Is(err, raft.ErrProposalDropped) &&
		!errors.Is(err, raft.ErrStepPeerNotFound) {
		r.store.Logger.Debug("Raft ignored a message", "range", r.id, "type", m.GetType(), "error", err)
	}
}

// appendOutgoingLocked addresses a Raft message, fills in its envelope and appends it to out.
func (r *Replica) appendOutgoingLocked(out []Message, m *raftpb.Message) []Message {
	if to, ok := r.addressLocked(kvpb.ReplicaID(m.GetTo())); ok {
		e := envelope{FortifyEpoch: r.fortifyLocked(m)}
		if m.GetType() == raftpb.MsgHeartbeatResp {
			e.Applied = r.view.Load().index
		}
		if m.GetType() == raftpb.MsgHeartbeat && r.keepsLogLocked() {
			e.Replicated = r.replicatedLocked()
		}
		if r.store.Engines.Full() {
			e.FullBytes = max(r.SizeBytes(), 1)
		}
		out = append(out, Message{Range: r.id, To: to, Raft: m, envelope: e})
	}
	return out
}

// addressLocked returns the store of another replica, or false if it is unknown or has been removed.
func (r *Replica) addressLocked(id kvpb.ReplicaID) (kvpb.ReplicaDescriptor, bool) {
	if m, ok := replicaByID(r.Descriptor(), id); ok {
		return m, true
	}
	for _, m := range r.mu.newcomers {
		if m.Replica == id {
			return m, true
		}
	}
	return kvpb.ReplicaDescriptor{}, false
}

// noteSenderLocked remembers the sender of a message if it joined the range in a change that this replica has not
// applied yet. The replica must be able to respond to it, because it may be the leader that brings that change, or a
// candidate that needs this replica's vote.
func (r *Replica) noteSenderLocked(from kvpb.ReplicaDescriptor) {
	next := r.Descriptor().NextReplicaID
	r.mu.newcomers = slices.DeleteFunc(r.mu.newcomers, func(m kvpb.ReplicaDescriptor) bool {
		return m.Replica < next || m.Replica == from.Replica
	})
	if from.Replica >= next {
		r.mu.newcomers = append(r.mu.newcomers, from)
	}
}

// leaderChangedLocked records a change of leader that a Ready has reported.
func (r *Replica) leaderChangedLocked(s *raft.SoftState) {
	r.mu.leader = kvpb.ReplicaID(s.Lead)
	if s.RaftState == raft.StateLeader && r.leasing.leadership.Term != r.mu.term {
		r.leasing.leadership.Begin(r.mu.term)
		r.election.unsupportedTicks = 0
		// The voters that elected this replica no longer fortify the previous leader.
		r.election.fortification = liveness.Fortification{}
		if r.leasing.firstTermLed == 0 {
			r.leasing.firstTermLed = r.mu.term
		}
	}
	if r.mu.leader != 0 {
		r.election.campaignIn, r.election.campaigns = 0, 0
	}
	if !r.leads() {
		r.markActive()
	}
	r.noteChanged()
	r.unquiesceLocked()
}

// mayChangeLocked reports whether a membership change may be proposed now. The current configuration must support the
// leader at least as long as any support that it has relied on. That guarantees that a leader elected in the next
// configuration has a clock beyond that support (see package liveness).
func (r *Replica) mayChangeLocked() bool {
	return !r.store.Clock.Now().Less(r.leasing.leadership.Relied()) ||
		r.leasing.leadership.Relied().LessEq(
			r.leasing.leadership.Until(r.store.support.view.Load(), r.replicaID, r.Descriptor()))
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
		r.store.group.send(r, messages[i:i+1:i+1])
	}
}

// reportUnreachable tells Raft that the transport has dropped a message.
func (r *Replica) reportUnreachable(m *Message) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.mu.node.ReportUnreachable(m.Raft.GetTo())
}

func replicaByID(d *kvpb.RangeDescriptor, id kvpb.ReplicaID) (kvpb.ReplicaDescriptor, bool) {
	for _, m := range d.Replicas {
		if m.Replica == id {
			return m, true
		}
	}
	return kvpb.ReplicaDescriptor{}, false
}
