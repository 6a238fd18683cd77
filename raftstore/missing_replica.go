package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file handles Raft messages for replicas that do not exist on this store.
//
// A split creates the right-hand replica on each store that applies it. A store that was offline and catches up through
// a snapshot of the left range skips the split, so it is a member of the right range without having a replica. It then
// asks for a snapshot in Raft's usual way, by rejecting the leader's appends as a replica with an empty log would.
//
// The range may need that store's vote to elect a leader at all. The store therefore asks a candidate for a snapshot
// too. Any replica's applied state is committed, and a replica that starts from it is merely a lagging follower that
// has never voted. Such a snapshot only creates a replica, and never replaces the state of one.
//
// More often the store is only slightly behind: the new range's first candidate requests votes as soon as it has
// applied the split, and the followers apply it a moment later. The store keeps the vote request until then, so that
// writers do not have to wait for a second campaign.
//
// A replica that was removed from its range must not be recreated in this way. It has forgotten its votes, and a leader
// that does not know of the removal would count it. A removed replica therefore leaves a permanent tombstone.

// kindTombstone is the key kind of a replica tombstone in the state engine. Its 4-byte value is a replica ID. All
// replicas of the range with a lower ID have been removed from this store.
const kindTombstone = 'g'

// missingReplicaDelay is how long the store ignores the messages for a missing replica, which gives the left
// range time to apply a split. missingReplicaInterval is how often it responds afterwards.
const (
	missingReplicaDelay    = 5 * time.Second
	missingReplicaInterval = 5 * time.Second
)

// missingReplicas tracks the ranges that send messages to a replica that this store does not have.
type missingReplicas struct {
	mu      sync.Mutex
	byRange map[kvpb.RangeID]*missingReplica // guarded by mu
	held    int                              // guarded by mu; the number of vote requests in byRange
}

// maxPostponedVotes limits the number of vote requests that are kept. Further ones are dropped.
const maxPostponedVotes = 1024

type missingReplica struct {
	replica kvpb.ReplicaID
	vote    *Message // the latest vote request, or nil
	// These are the physical times of the first message, the last response and the last message.
	since, answered, last int64
}

// shouldRespond reports whether the store should respond to a message for a missing replica. periodic is set for
// heartbeats and vote requests.
func (m *missingReplicas) shouldRespond(id kvpb.RangeID, replica kvpb.ReplicaID, periodic bool, now int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.entryLocked(id, replica, now)
	if now-r.since < int64(missingReplicaDelay) {
		return false
	}
	if !periodic {
		return true // Appends only follow a heartbeat response, which is rate limited.
	}
	if now-r.answered < int64(missingReplicaInterval) {
		return false
	}
	r.answered = now
	return true
}

// entryLocked returns the entry for a missing replica that has received a message at now, creating it if necessary.
func (m *missingReplicas) entryLocked(id kvpb.RangeID, replica kvpb.ReplicaID, now int64) *missingReplica {
	if m.byRange == nil {
		m.byRange = map[kvpb.RangeID]*missingReplica{}
	}
	r := m.byRange[id]
	if r == nil || r.replica != replica || now-r.last > int64(missingReplicaDelay) {
		m.forgetLocked(id)
		r = &missingReplica{replica: replica, since: now}
		m.byRange[id] = r
	}
	r.last = now
	return r
}

// postpone keeps a vote request until the replica has been created.
func (m *missingReplicas) postpone(request *Message, now int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.entryLocked(request.Range, request.To.Replica, now)
	if r.vote == nil {
		if m.held >= maxPostponedVotes {
			m.forgetOldLocked(now)
		}
		if m.held >= maxPostponedVotes {
			return
		}
		m.held++
	}
	r.vote = request
}

// forgetOldLocked drops the entries that have not received a message recently.
func (m *missingReplicas) forgetOldLocked(now int64) {
	for id, r := range m.byRange {
		if now-r.last > int64(missingReplicaDelay) {
			m.forgetLocked(id)
		}
	}
}

// found drops the entry of a range whose replica now exists, and returns the kept vote request or nil.
func (m *missingReplicas) found(id kvpb.RangeID) (vote *Message) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.forgetLocked(id)
}

func (m *missingReplicas) forgetLocked(id kvpb.RangeID) (vote *Message) {
	if r := m.byRange[id]; r != nil && r.vote != nil {
		vote = r.vote
		m.held--
	}
	delete(m.byRange, id)
	return vote
}

// handleMissingReplica handles a message for a replica that this store does not have.
func (s *Store) handleMissingReplica(m *Message) {
	kind := m.Raft.GetType()
	if kind == raftpb.MsgPreVote || kind == raftpb.MsgVote {
		held := *m
		s.missing.postpone(&held, s.Clock.PhysicalNow())
		if r, ok := s.Replica(m.Range); ok { // The replica has just been created.
			s.deliverPostponedVote(r)
			return
		}
	} else if kind != raftpb.MsgHeartbeat && kind != raftpb.MsgApp {
		return
	}
	if !s.missing.shouldRespond(m.Range, m.To.Replica, kind != raftpb.MsgApp, s.Clock.PhysicalNow()) {
		return
	}
	if removed, err := s.hasTombstone(m.Range, m.To.Replica); err != nil || removed {
		return
	}
	answer := &raftpb.Message{To: m.Raft.From, From: m.Raft.To, Term: m.Raft.Term}
	response := Message{Range: m.Range, From: m.To, To: m.From, Raft: answer}
	switch kind {
	case raftpb.MsgHeartbeat:
		answer.Type, answer.Context = raftpb.MsgHeartbeatResp.Enum(), m.Raft.Context
	case raftpb.MsgApp:
		answer.Type, answer.Index = raftpb.MsgAppResp.Enum(), m.Raft.Index
		answer.Reject, answer.RejectHint = proto.Bool(true), proto.Uint64(0)
	default:
		answer.Type, answer.Reject, response.Missing = raftpb.MsgPreVoteResp.Enum(), proto.Bool(true), true
	}
	s.Transport.Send(m.From.Store, []Message{response})
}

// supplyMissing starts sending a candidate's state to a voter whose response says that its replica is missing.
func (r *Replica) supplyMissing(to kvpb.ReplicaDescriptor, response *raftpb.Message) {
	leader, _ := r.Leader()
	if leader.Replica != 0 || faultinject.Broken(faultinject.CandidatesSupplyVoters) ||
		r.membership.supplying.Swap(true) {
		return
	}
	r.store.spawn(func() {
		defer r.membership.supplying.Store(false)
		_, unpin, err := r.sendSnapshot(r.store.ctx, to, response)
		if err != nil {
			r.store.Logger.Debug("failed to send a snapshot", "range", r.id, "to", to.Store, "error", err)
			return
		}
		faultinject.Reach(faultinject.CandidateSentSnapshot)
		unpin()
	})
}

// deliverPostponedVote delivers the vote request that arrived before the replica was created.
func (s *Store) deliverPostponedVote(r *Replica) {
	if vote := s.missing.found(r.id); vote != nil && vote.To.Replica == r.replicaID {
		r.receive(*vote)
	}
}

// writeTombstone records that a replica has been removed.
func writeTombstone(w *pebble.Batch, id kvpb.RangeID, replica kvpb.ReplicaID) error {
	return setReplica(w, id, kindTombstone, binary.BigEndian.AppendUint32(nil, uint32(replica)+1))
}

// hasTombstone reports whether a replica has been removed from this store.
func (s *Store) hasTombstone(id kvpb.RangeID, replica kvpb.ReplicaID) (bool, error) {
	value, closer, err := s.Engines.State.Get(engine.AppendKey(nil, keys.Replica(int64(id), kindTombstone)))
	if errors.Is(err, pebble.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer closer.Close()
	if len(value) != 4 {
		return false, errMalformed
	}
	return uint32(replica) < binary.BigEndian.Uint32(value), nil
}

// admitMissing checks whether a Raft snapshot may create a missing replica. It runs before the snapshot's content is
// read.
func (s *Store) admitMissing(h *SnapshotHeader) error {
	removed, err := s.hasTombstone(h.Descriptor.Range, h.To.Replica)
	if err != nil {
		return err
	}
	if removed {
		return fmt.Errorf("replica %d of range %d was removed from store %d", h.To.Replica, h.Descriptor.Range,
			s.Config.Store)
	}
	return s.checkOverlap(&h.Descriptor)
}
