// Package peer defines the requests with which the SQL layer of one node asks the others about their sessions, locks
// and statistics, and sends them.
package peer

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/gateway/rolebudget"
	"github.com/cairndb/cairn/sql/stream/notify"
	"github.com/cairndb/cairn/txn"
)

// Transport sends requests to the SQL layers of the cluster's other nodes. It is safe for concurrent use.
type Transport interface {
	exec.ExchangePeers
	// Ask calls sql.Server.Answer on another node.
	Ask(context.Context, kvpb.NodeID, *Request) (*Answer, error)
}

// Request is a request from one node's SQL layer to another's. It is sent as JSON, and a node ignores fields that
// it does not know.
type Request struct {
	// Sessions asks for all sessions.
	Sessions bool `json:"sessions,omitempty"`
	// Transaction asks for the session that runs the transaction with this ID.
	Transaction string `json:"transaction,omitempty"`
	// Locks asks for up to this many locked keys of the node's ranges.
	Locks int `json:"locks,omitempty"`
	// LocksIn asks for the first of the granted locks in a span.
	LocksIn *kvpb.Span `json:"locksIn,omitempty"`
	// Schema asks the node to refresh its catalog cache now. If Announcement is set too, a node that knows that field
	// answers with an Acknowledgment instead.
	Schema       bool                  `json:"schema,omitempty"`
	Announcement *catalog.Announcement `json:"announcement,omitempty"`
	// Jobs asks the node to look for jobs now, so that it learns of a new one that it may have to take over.
	Jobs bool `json:"jobs,omitempty"`
	// Snapshot asks for the snapshot with this identifier that the session with process ID PID has exported.
	Snapshot string `json:"snapshot,omitempty"`
	// Progress asks the node to answer once its progress in committing notifications differs from this.
	Progress *notify.Progress `json:"progress,omitempty"`
	// QueueUsage asks for the fraction of its queue that the node's slowest listener has filled.
	QueueUsage bool `json:"queueUsage,omitempty"`
	// Budgets asks for the resources that each role uses.
	Budgets bool `json:"budgets,omitempty"`
	// Scans asks for the node's catalog.ScanCounts.
	Scans bool `json:"scans,omitempty"`
	// Floor asks the node to call catalog.TransactionIDs.RaiseFloor, whose results are Running and Found.
	Floor *Floor `json:"floor,omitempty"`
	// IsOpen asks the node to call outcome.Log.IsOpen for this transaction ID, whose result is Found.
	IsOpen uint64 `json:"isOpen,omitempty"`
	// Window asks the node to call txn.DB.CloseWindow, whose result is Found.
	Window *txn.Window `json:"window,omitempty"`
	// Statements asks for the node's statement statistics, and StatementsInfo only for their summary.
	Statements     bool `json:"statements,omitempty"`
	StatementsInfo bool `json:"statementsInfo,omitempty"`
	// ResetStatements asks the node to discard the statistics that match a key. See querystats.Store.Reset.
	ResetStatements *querystats.Key `json:"resetStatements,omitempty"`
	// StorePlans asks the node to store its buffer of the plan history. The answer has PlansStored if it could.
	StorePlans bool `json:"storePlans,omitempty"`
	// Contention asks for the recent lock waits of the node's sessions.
	Contention bool `json:"contention,omitempty"`
	// Blockers asks for the sessions and statements of open or recently ended transactions.
	Blockers []kvpb.TxnID `json:"blockers,omitempty"`
	// Signal is Cancel or Terminate, for the session with process ID PID. For a client's CancelRequest, By
	// is empty and Secret must be the session's secret key. For pg_cancel_backend and pg_terminate_backend, By is set,
	// and it must be the session's user unless Superuser is set.
	Signal    string `json:"signal,omitempty"`
	PID       int32  `json:"pid,omitempty"`
	Secret    int32  `json:"secret,omitempty"`
	By        string `json:"by,omitempty"` // a role whose privileges the sender has
	Superuser bool   `json:"superuser,omitempty"`
}

// Floor has the xmax and the timestamp of a snapshot of transaction IDs.
type Floor struct {
	ID uint64        `json:"id"`
	At hlc.Timestamp `json:"at"`
	// Skip asks for catalog.TransactionIDs.SkipTo instead, whose result is Answer.Floor.
	Skip bool `json:"skip,omitempty"`
}

// Answer is the response to a Request.
type Answer struct {
	// Silent is set by AskAll, and lists the live nodes that have not answered.
	Silent []kvpb.NodeID `json:"-"`

	Sessions []catalog.Activity `json:"sessions,omitempty"`
	Locks    []LockedKey        `json:"locks,omitempty"`
	Granted  *GrantedLocks      `json:"granted,omitempty"`
	Snapshot *ExportedSnapshot  `json:"snapshot,omitempty"`
	// Delegate is the node that must be asked for Snapshot instead, or 0.
	Delegate   kvpb.NodeID                      `json:"delegate,omitempty"`
	Progress   *notify.Progress                 `json:"progress,omitempty"`
	QueueUsage float64                          `json:"queueUsage,omitempty"`
	Scans      map[catalog.ID]catalog.ScanCount `json:"scans,omitempty"`
	Budgets    []rolebudget.Usage               `json:"budgets,omitempty"`
	Running    []uint64                         `json:"running,omitempty"`
	Floor      uint64                           `json:"floor,omitempty"`

	Acknowledgment *catalog.Acknowledgment `json:"acknowledgment,omitempty"`

	Statements     []querystats.Statement `json:"statements,omitempty"`
	StatementsInfo *querystats.Info       `json:"statementsInfo,omitempty"`
	Contention     []querystats.LockWait  `json:"contention,omitempty"`
	Blockers       []querystats.Party     `json:"blockers,omitempty"`
	PlansStored    bool                   `json:"plansStored,omitempty"`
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

// These are the values of Request.Signal.
const (
	Cancel    = "cancel"
	Terminate = "terminate"
)

const (
	// Timeout limits a request for information that a client has asked for.
	Timeout = 2 * time.Second
	// MaxLocks is the largest number of locks that a node reports.
	MaxLocks = 10_000
)

// ExportedSnapshot describes a snapshot of pg_export_snapshot and the transaction that exported it.
type ExportedSnapshot struct {
	Timestamp    hlc.Timestamp `json:"timestamp"`
	Database     string        `json:"database"`
	Serializable bool          `json:"serializable,omitempty"`
	ReadOnly     bool          `json:"readOnly,omitempty"`
	// Historical is set for a transaction AS OF SYSTEM TIME, whose importers also see the schema of that time.
	Historical bool `json:"historical,omitempty"`
	// ExpiryTime is the exporter's types.Context.ExpiryTime. It is 0 if the exporter's node does not know row TTL.
	ExpiryTime int64 `json:"expiryTime,omitempty"`
}

// Cluster sends requests to this node and the others. It is safe for concurrent use.
type Cluster struct {
	Node kvpb.NodeID
	// Local answers for this node. Transport is nil if there are no others.
	Local     func(context.Context, *Request) *Answer
	Transport Transport
	Logger    *slog.Logger
}

// Ask sends a request to one node. A request to the local node needs no RPC.
func (c *Cluster) Ask(ctx context.Context, node kvpb.NodeID, r *Request) (*Answer, error) {
	if node == c.Node || c.Transport == nil {
		return c.Local(ctx, r), nil
	}
	return c.Transport.Ask(ctx, node, r)
}

// AskAll sends a request to all nodes concurrently, and merges their answers. Nodes that do not answer in time are
// omitted.
func (c *Cluster) AskAll(ctx context.Context, r *Request) *Answer {
	all := c.Local(ctx, r)
	answers, silent := c.AskOthers(ctx, r)
	all.Silent = silent
	for _, a := range answers {
		all.Sessions, all.Locks = append(all.Sessions, a.Sessions...), append(all.Locks, a.Locks...)
		all.QueueUsage = max(all.QueueUsage, a.QueueUsage)
		for oid, count := range a.Scans {
			all.Scans[oid] = all.Scans[oid].Plus(count)
		}
	}
	all.Sessions = withDelegates(all.Sessions)
	return all
}

// withDelegates combines the row of each delegate with that of its gateway, which holds the advisory locks.
func withDelegates(rows []catalog.Activity) []catalog.Activity {
	delegates := map[int32]catalog.Activity{}
	for _, row := range rows {
		if row.Delegate {
			delegates[row.PID] = row
		}
	}
	rows = slices.DeleteFunc(rows, func(row catalog.Activity) bool { return row.Delegate })
	for i, own := range rows {
		if d, ok := delegates[own.PID]; ok {
			d.BackendStart, d.AdvisoryTransaction, d.Advisory = own.BackendStart, own.AdvisoryTransaction, own.Advisory
			if own.XactStart != catalog.NoTime && d.XactStart != catalog.NoTime {
				d.XactStart = own.XactStart
			}
			rows[i] = d
		}
	}
	return rows
}

// AskOthers sends a request to the other live nodes concurrently. silent lists those that did not answer in time.
func (c *Cluster) AskOthers(ctx context.Context, r *Request) (answers []*Answer, silent []kvpb.NodeID) {
	if c.Transport == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	var mu sync.Mutex // guards the results
	var asked sync.WaitGroup
	for _, node := range c.Transport.Nodes() {
		asked.Go(func() {
			a, err := c.Transport.Ask(ctx, node, r)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				c.Logger.Debug("a request to the SQL layer of another node failed", "node", node, "error", err)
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

// GrantedLocks lists all locks that a node knows from the start of a span up to End, unless Error is set. It can have
// duplicates, and the locks of transactions that have ended.
type GrantedLocks struct {
	Locks []GrantedLock `json:"locks,omitempty"`
	End   []byte        `json:"end,omitempty"`
	Error string        `json:"error,omitempty"`
}

// GrantedLock is the lock of one transaction on one key. Changes is set if the transaction changes the key.
type GrantedLock struct {
	Key         []byte            `json:"key"`
	Transaction string            `json:"transaction"`
	Strength    kvpb.LockStrength `json:"strength"`
	Changes     bool              `json:"changes,omitempty"`
}
