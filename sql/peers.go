package sql

import (
	"context"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Peers reaches the SQL layers of the cluster's other nodes. It is safe for
// concurrent use.
type Peers interface {
	// Nodes returns the other nodes that seem to be alive.
	Nodes() []kvpb.NodeID
	// Ask has a node answer (Server.Answer).
	Ask(context.Context, kvpb.NodeID, *PeerRequest) (*PeerAnswer, error)
}

// PeerRequest is what one node's SQL layer asks another's. It travels as JSON;
// fields that a node doesn't know are ignored.
type PeerRequest struct {
	// Sessions asks for all sessions.
	Sessions bool `json:"sessions,omitempty"`
	// Transaction asks for the session of one transaction.
	Transaction string `json:"transaction,omitempty"`
	// Locks asks for at most so many locked keys of the node's ranges.
	Locks int `json:"locks,omitempty"`
	// Schema asks the node to look for changes of the schema: somebody waits for that.
	Schema bool `json:"schema,omitempty"`
	// Snapshot asks for the snapshot with this identifier that the session with process id PID has exported.
	Snapshot string `json:"snapshot,omitempty"`
	// Signal is to be sent to the session with process id PID: signalCancel or
	// signalTerminate, if Secret is its secret, or By may do that.
	Signal    string `json:"signal,omitempty"`
	PID       int32  `json:"pid,omitempty"`
	Secret    int32  `json:"secret,omitempty"`
	By        string `json:"by,omitempty"` // a role that the sender may act for
	Superuser bool   `json:"superuser,omitempty"`
}

// PeerAnswer answers a PeerRequest.
type PeerAnswer struct {
	Sessions []catalog.Activity `json:"sessions,omitempty"`
	Locks    []LockedKey        `json:"locks,omitempty"`
	Snapshot *ExportedSnapshot  `json:"snapshot,omitempty"`
	// Found: the signal's session is there. Refused: By may not send it.
	Found   bool `json:"found,omitempty"`
	Refused bool `json:"refused,omitempty"`
}

// LockedKey is a key with the transactions that hold locks on it and those that
// wait for one.
type LockedKey struct {
	Key     []byte        `json:"key"`
	Holders []LockHolder  `json:"holders,omitempty"`
	Waiters []WaitingLock `json:"waiters,omitempty"`
}

// LockHolder is a transaction that holds a lock.
type LockHolder struct {
	Transaction string            `json:"transaction"`
	Strength    kvpb.LockStrength `json:"strength"`
}

// WaitingLock is a transaction that waits for a lock.
type WaitingLock struct {
	Transaction string            `json:"transaction"`
	Strength    kvpb.LockStrength `json:"strength"`
	Since       int64             `json:"since"` // Unix time, ns
	// BlockedBy are the transactions in its way: holders, then those before it.
	BlockedBy []string `json:"blockedBy,omitempty"`
}

const (
	signalCancel    = "cancel"
	signalTerminate = "terminate"
)

// Bounds of what nodes tell each other about sessions.
const (
	peerTimeout     = 2 * time.Second        // for what was asked for
	blockerPatience = 250 * time.Millisecond // for details of an error
	snapshotTimeout = 10 * time.Second       // for an exported snapshot, without which a dump fails
	maxShownLocks   = 10_000
)

// Answer answers another node.
func (s *Server) Answer(r *PeerRequest) *PeerAnswer {
	a := &PeerAnswer{}
	if r.Sessions || r.Transaction != "" {
		for _, session := range s.allSessions() {
			shown := session.activity()
			holds := r.Transaction != "" && shown.Claims == r.Transaction
			if r.Sessions || holds || shown.Transaction == r.Transaction {
				shown.Ended = shown.Ended && !holds
				a.Sessions = append(a.Sessions, shown)
			}
		}
	}
	if r.Locks > 0 && s.config.Locks != nil {
		a.Locks = s.config.Locks(min(r.Locks, maxShownLocks))
	}
	if r.Schema {
		s.config.Catalog.Hurry()
	}
	if r.Snapshot != "" {
		a.Snapshot = s.exportedSnapshot(r.PID, r.Snapshot)
	}
	if r.Signal != "" {
		s.signal(r, a)
	}
	return a
}

// remindPeers has the other nodes look for changes of the schema. One call at a time
// is under way.
func (s *Server) remindPeers() {
	if s.config.Peers == nil || !s.reminding.CompareAndSwap(false, true) {
		return
	}
	s.reminders.Go(func() {
		defer s.reminding.Store(false)
		s.askAll(context.Background(), &PeerRequest{Schema: true})
	})
}

// signal carries out the signal of a request.
func (s *Server) signal(r *PeerRequest, a *PeerAnswer) {
	session := s.session(r.PID)
	if session == nil {
		return
	}
	a.Found = true
	switch {
	case r.By == "":
		if session.secret != r.Secret {
			a.Refused = true
			return
		}
	case !r.Superuser && session.request.User != r.By:
		a.Refused = true
		return
	}
	if r.Signal == signalTerminate {
		session.Terminate(pgerror.New(pgerror.AdminShutdown, "terminating connection due to administrator command"))
		return
	}
	session.Cancel()
}

// nodeOf returns the node of a session's process id.
func nodeOf(pid int32) kvpb.NodeID { return kvpb.NodeID(pid >> 20 & 0x7ff) }

// ask has the node of some id answer; the own one without a call.
func (s *Server) ask(ctx context.Context, node kvpb.NodeID, r *PeerRequest) (*PeerAnswer, error) {
	if node == s.config.Node || s.config.Peers == nil {
		return s.Answer(r), nil
	}
	return s.config.Peers.Ask(ctx, node, r)
}

// askAll has all nodes answer at once and puts together what comes. Nodes that
// don't answer in time are left out.
func (s *Server) askAll(ctx context.Context, r *PeerRequest) *PeerAnswer {
	all := s.Answer(r)
	if s.config.Peers == nil {
		return all
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	var mu sync.Mutex // guards all
	var asked sync.WaitGroup
	for _, node := range s.config.Peers.Nodes() {
		asked.Go(func() {
			a, err := s.config.Peers.Ask(ctx, node, r)
			if err != nil {
				s.config.Logger.Debug("a node did not tell of its sessions", "node", node, "error", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			all.Sessions, all.Locks = append(all.Sessions, a.Sessions...), append(all.Locks, a.Locks...)
		})
	}
	asked.Wait()
	return all
}

// Cancel cancels the running statement of the session with the process id and
// secret, if there is one, on whichever node it is.
func (s *Server) Cancel(pid, secret int32) {
	ctx, cancel := context.WithTimeout(context.Background(), peerTimeout)
	defer cancel()
	if _, err := s.ask(ctx, nodeOf(pid), &PeerRequest{Signal: signalCancel, PID: pid, Secret: secret}); err != nil {
		s.config.Logger.Debug("a cancel request could not be passed on", "node", nodeOf(pid), "error", err)
	}
}
