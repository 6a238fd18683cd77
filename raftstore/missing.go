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

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// A split makes the right range's replica on each store that applies it. A store
// that was away meanwhile, and got a snapshot of the left range for the time that
// it missed, has not applied it: it is a member of the right range, and has no
// replica of it. It asks for a snapshot then, in raft's own words: it refuses
// what the leader appends, as a replica with an empty log would.
//
// More often the store is just behind: the new range's first leader asks for votes as
// soon as it has applied the split, and followers apply it a moment later. What it
// asked is held until then, so that writers need not wait for its next campaign.
//
// A replica that its range has put out must not come back like that: it has
// forgotten its votes, and a leader that does not know of its removal would count
// it. So a removed replica leaves a grave behind, for good.

// kindGrave is the kind of a replica's own key in State that says which
// replicas of the range were removed from this store: those with an id below
// the value, 4 bytes.
const kindGrave = 'g'

// How long a leader's messages for a replica that is not here are ignored, for
// the left range to catch up with a split in the log, and how often the leader
// is answered then.
const (
	missingPatience = 5 * time.Second
	missingPause    = 5 * time.Second
)

// missingReplicas are ranges that count on a replica here that is not.
type missingReplicas struct {
	mu      sync.Mutex
	byRange map[kvpb.RangeID]*missingReplica // guarded by mu
	held    int                              // guarded by mu; votes in byRange
}

// maxHeldVotes bounds the requests for votes that are held; more are dropped.
const maxHeldVotes = 1024

type missingReplica struct {
	replica kvpb.ReplicaID
	vote    *Message // the last request for one; nil: none
	// since is when it was first written to, answered when its leader was last
	// answered, last when it was last written to, by the physical clock.
	since, answered, last int64
}

// answers reports whether a leader's message shall be answered.
func (m *missingReplicas) answers(id kvpb.RangeID, replica kvpb.ReplicaID, heartbeat bool, now int64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.entryLocked(id, replica, now)
	if now-r.since < int64(missingPatience) {
		return false
	}
	if !heartbeat {
		return true // they come after an answered heartbeat
	}
	if now-r.answered < int64(missingPause) {
		return false
	}
	r.answered = now
	return true
}

// entryLocked returns what is known of a replica that is written to at now.
func (m *missingReplicas) entryLocked(id kvpb.RangeID, replica kvpb.ReplicaID, now int64) *missingReplica {
	if m.byRange == nil {
		m.byRange = map[kvpb.RangeID]*missingReplica{}
	}
	r := m.byRange[id]
	if r == nil || r.replica != replica || now-r.last > int64(missingPatience) {
		m.forgetLocked(id)
		r = &missingReplica{replica: replica, since: now}
		m.byRange[id] = r
	}
	r.last = now
	return r
}

// hold keeps a request for a vote until the replica is found.
func (m *missingReplicas) hold(request *Message, now int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.entryLocked(request.Range, request.To.Replica, now)
	if r.vote == nil {
		if m.held >= maxHeldVotes {
			m.forgetOldLocked(now)
		}
		if m.held >= maxHeldVotes {
			return
		}
		m.held++
	}
	r.vote = request
}

// forgetOldLocked drops ranges that nobody writes to any more.
func (m *missingReplicas) forgetOldLocked(now int64) {
	for id, r := range m.byRange {
		if now-r.last > int64(missingPatience) {
			m.forgetLocked(id)
		}
	}
}

// found forgets a range whose replica is here, and returns what was held for it;
// nil for nothing.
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

// heardForMissing takes in a message for a replica that is not here.
func (s *Store) heardForMissing(m *Message) {
	kind := m.Raft.GetType()
	heartbeat := kind == raftpb.MsgHeartbeat
	if kind == raftpb.MsgPreVote || kind == raftpb.MsgVote {
		held := *m
		s.missing.hold(&held, s.Clock.PhysicalNow())
		if r, ok := s.Replica(m.Range); ok { // since a moment ago
			s.giveHeld(r)
		}
		return
	}
	if !heartbeat && kind != raftpb.MsgApp {
		return
	}
	if !s.missing.answers(m.Range, m.To.Replica, heartbeat, s.Clock.PhysicalNow()) {
		return
	}
	if buried, err := s.buried(m.Range, m.To.Replica); err != nil || buried {
		return
	}
	answer := &raftpb.Message{To: m.Raft.From, From: m.Raft.To, Term: m.Raft.Term}
	if heartbeat {
		answer.Type, answer.Context = raftpb.MsgHeartbeatResp.Enum(), m.Raft.Context
	} else {
		answer.Type, answer.Index = raftpb.MsgAppResp.Enum(), m.Raft.Index
		answer.Reject, answer.RejectHint = proto.Bool(true), proto.Uint64(0)
	}
	s.Transport.Send(m.From.Store, []Message{{Range: m.Range, From: m.To, To: m.From, Raft: answer}})
}

// giveHeld gives a replica what came before it was here.
func (s *Store) giveHeld(r *Replica) {
	if vote := s.missing.found(r.id); vote != nil && vote.To.Replica == r.replicaID {
		r.receive(*vote)
	}
}

// bury notes that a replica is removed.
func bury(w *pebble.Batch, id kvpb.RangeID, replica kvpb.ReplicaID) error {
	return setReplica(w, id, kindGrave, binary.BigEndian.AppendUint32(nil, uint32(replica)+1))
}

// buried reports whether a replica was removed from this store.
func (s *Store) buried(id kvpb.RangeID, replica kvpb.ReplicaID) (bool, error) {
	value, closer, err := s.Engines.State.Get(engine.AppendKey(nil, keys.Replica(int64(id), kindGrave)))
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

// admitMissing says whether a snapshot of raft's may make a replica that is not
// here, before it is read.
func (s *Store) admitMissing(h *SnapshotHeader) error {
	buried, err := s.buried(h.Descriptor.Range, h.To.Replica)
	if err != nil {
		return err
	}
	if buried {
		return fmt.Errorf("replica %d of range %d was removed from store %d", h.To.Replica, h.Descriptor.Range,
			s.Config.Store)
	}
	return s.checkOverlap(&h.Descriptor)
}
