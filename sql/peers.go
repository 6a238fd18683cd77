package sql

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/session/querystats"
	"github.com/cairndb/cairn/sql/stream/notify"
)

// Peers sends requests to the SQL layers of the cluster's other nodes. It is safe for concurrent use.
type Peers interface {
	exec.ExchangePeers
	// Ask calls Server.Answer on another node.
	Ask(context.Context, kvpb.NodeID, *PeerRequest) (*PeerAnswer, error)
}

// PeerRequest is a request from one node's SQL layer to another's. It is sent as JSON, and a node ignores fields that
// it does not know.
type PeerRequest struct {
	// Sessions asks for all sessions.
	Sessions bool `json:"sessions,omitempty"`
	// Transaction asks for the session that runs the transaction with this ID.
	Transaction string `json:"transaction,omitempty"`
	// Locks asks for up to this many locked keys of the node's ranges.
	Locks int `json:"locks,omitempty"`
	// Schema asks the node to refresh its catalog cache now, because a schema change is waiting for it.
	Schema bool `json:"schema,omitempty"`
	// Jobs asks the node to look for jobs now, so that it learns of a new one that it may have to take over.
	Jobs bool `json:"jobs,omitempty"`
	// Snapshot asks for the snapshot with this identifier that the session with process ID PID has exported.
	Snapshot string `json:"snapshot,omitempty"`
	// Progress asks the node to answer once its progress in committing notifications differs from this.
	Progress *notify.Progress `json:"progress,omitempty"`
	// QueueUsage asks for the fraction of its queue that the node's slowest listener has filled.
	QueueUsage bool `json:"queueUsage,omitempty"`
	// Scans asks for the node's catalog.ScanCounts.
	Scans bool `json:"scans,omitempty"`
	// Statements asks for the node's statement statistics, and StatementsInfo only for their summary.
	Statements     bool `json:"statements,omitempty"`
	StatementsInfo bool `json:"statementsInfo,omitempty"`
	// ResetStatements asks the node to discard the statistics that match a key. See querystats.Store.Reset.
	ResetStatements *querystats.Key `json:"resetStatements,omitempty"`
	// Contention asks for the recent lock waits of the node's sessions.
	Contention bool `json:"contention,omitempty"`
	// Blockers asks for the sessions and statements of open or recently ended transactions.
	Blockers []kvpb.TxnID `json:"blockers,omitempty"`
	// Signal is signalCancel or signalTerminate, for the session with process ID PID. For a client's CancelRequest, By
	// is empty and Secret must be the session's secret key. For pg_cancel_backend and pg_terminate_backend, By is set,
	// and it must be the session's user unless Superuser is set.
	Signal    string `json:"signal,omitempty"`
	PID       int32  `json:"pid,omitempty"`
	Secret    int32  `json:"secret,omitempty"`
	By        string `json:"by,omitempty"` // a role whose privileges the sender has
	Superuser bool   `json:"superuser,omitempty"`
}

// PeerAnswer is the response to a PeerRequest.
type PeerAnswer struct {
	// silent is set by askAll, and lists the live nodes that have not answered.
	silent []kvpb.NodeID

	Sessions   []catalog.Activity   `json:"sessions,omitempty"`
	Locks      []LockedKey          `json:"locks,omitempty"`
	Snapshot   *ExportedSnapshot    `json:"snapshot,omitempty"`
	Progress   *notify.Progress     `json:"progress,omitempty"`
	QueueUsage float64              `json:"queueUsage,omitempty"`
	Scans      map[catalog.ID]int64 `json:"scans,omitempty"`

	Statements     []querystats.Statement `json:"statements,omitempty"`
	StatementsInfo *querystats.Info       `json:"statementsInfo,omitempty"`
	Contention     []querystats.LockWait  `json:"contention,omitempty"`
	Blockers       []querystats.Party     `json:"blockers,omitempty"`
	// Found is set if the target of a signal exists, and Refused if the sender may not signal it.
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
	Since       int64             `json:"since"` // in nanoseconds since the Unix epoch
	// BlockedBy lists the conflicting transactions: first the holders, then the earlier waiters.
	BlockedBy []string `json:"blockedBy,omitempty"`
}

const (
	signalCancel    = "cancel"
	signalTerminate = "terminate"
)

// These are the timeouts of the requests that nodes send each other about sessions, and the maximum number of locks
// that a node reports.
const (
	peerTimeout     = 2 * time.Second        // for information that the client has asked for
	blockerTimeout  = 250 * time.Millisecond // for the detail of an error
	snapshotTimeout = 10 * time.Second       // for an exported snapshot, without which a dump fails
	maxShownLocks   = 10_000
)

// Answer serves a request from another node. It is safe for concurrent use.
func (s *Server) Answer(ctx context.Context, r *PeerRequest) *PeerAnswer {
	a := &PeerAnswer{}
	if r.Sessions || r.Transaction != "" {
		for _, session := range s.allSessions() {
			shown := session.activity.row(session.pid, &session.request)
			holds := r.Transaction != "" && shown.AdvisoryTransaction == r.Transaction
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
		select {
		case <-s.config.Catalog.PollNow():
		case <-ctx.Done():
		case <-time.After(catchUpTimeout):
		}
	}
	if r.Jobs {
		s.config.Jobs.Wake()
	}
	if r.Snapshot != "" {
		a.Snapshot = s.exportedSnapshot(r.PID, r.Snapshot)
	}
	if r.Progress != nil {
		a.Progress = new(s.queue.Await(ctx, *r.Progress))
	}
	if r.QueueUsage {
		ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
		defer cancel()
		a.QueueUsage = s.queue.Usage(ctx)
	}
	if r.Scans {
		a.Scans = s.scans.All()
	}
	s.answerMonitoring(ctx, r, a)
	if r.Signal != "" {
		s.signal(r, a)
	}
	return a
}

// notifyPeers asks the other nodes, in the background, to refresh their catalog caches. The result is closed when they
// have answered. It does nothing and returns nil if an earlier call is still in progress.
func (s *Server) notifyPeers() <-chan struct{} {
	if s.config.Peers == nil || !s.notifying.CompareAndSwap(false, true) {
		return nil
	}
	answered := make(chan struct{})
	s.notifiers.Go(func() {
		defer close(answered)
		defer s.notifying.Store(false)
		s.askAll(context.Background(), &PeerRequest{Schema: true})
	})
	return answered
}

// ask sends a request to one node. A request to the local node needs no RPC.
func (s *Server) ask(ctx context.Context, node kvpb.NodeID, r *PeerRequest) (*PeerAnswer, error) {
	if node == s.config.Node || s.config.Peers == nil {
		return s.Answer(ctx, r), nil
	}
	return s.config.Peers.Ask(ctx, node, r)
}

// askAll sends a request to all nodes concurrently, and merges their answers. Nodes that do not answer in time are
// omitted.
func (s *Server) askAll(ctx context.Context, r *PeerRequest) *PeerAnswer {
	local := *r
	local.Schema = false // This node has made the change.
	all := s.Answer(ctx, &local)
	answers, silent := s.askOthers(ctx, r)
	all.silent = silent
	for _, a := range answers {
		all.Sessions, all.Locks = append(all.Sessions, a.Sessions...), append(all.Locks, a.Locks...)
		all.QueueUsage = max(all.QueueUsage, a.QueueUsage)
		for oid, count := range a.Scans {
			all.Scans[oid] += count
		}
	}
	return all
}

// askOthers sends a request to the other live nodes concurrently. silent lists those that did not answer in time.
func (s *Server) askOthers(ctx context.Context, r *PeerRequest) (answers []*PeerAnswer, silent []kvpb.NodeID) {
	if s.config.Peers == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	var mu sync.Mutex // guards the results
	var asked sync.WaitGroup
	for _, node := range s.config.Peers.Nodes() {
		asked.Go(func() {
			a, err := s.config.Peers.Ask(ctx, node, r)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				s.config.Logger.Debug("a request to the SQL layer of another node failed", "node", node, "error", err)
				silent = append(silent, node)
				return
			}
			answers = append(answers, a)
		})
	}
	asked.Wait()
	slices.Sort(silent)
	return answers, silent
}
