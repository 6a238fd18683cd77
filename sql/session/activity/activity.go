// Package activity holds the part of a session that other goroutines use: the cancellation and the timeouts of its
// statements, and what pg_stat_activity, pg_locks and importers of snapshots see. Its mutex is acquired before that of
// the advisory locks.
package activity

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/backstop"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/gateway/querystats"
	"github.com/cairndb/cairn/sql/gateway/rolebudget"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Activity is the shared state of one session. Its methods are safe for concurrent use, unless they say otherwise.
//
// Only the session's goroutine changes Ctx and QueryStart, so it may read them without the mutex.
type Activity struct {
	Types    *types.Context
	Node     kvpb.NodeID
	Client   client.Connection
	Request  *client.Request
	Advisory *advisory.Locks

	// PID is the process ID. It is set before other goroutines can see the session.
	PID int32

	// txn and Catalog belong to the open transaction. txn is nil if there is none.
	txn     atomic.Pointer[txn.Txn]
	Catalog atomic.Pointer[catalog.Transaction]
	// XID is the number that the open transaction has for pg_current_xact_id and xmin, or 0.
	XID atomic.Uint32
	// Terminated is the reason why the session must end. It is changed under mu.
	Terminated atomic.Pointer[pgerror.Error]
	// Waits collects the lock waits of the running statement.
	Waits   querystats.Waits
	savings savings
	// AwaitsAdmission is set while the running statement is in the queue of admission control.
	AwaitsAdmission atomic.Bool
	// AwaitsTicket is set while it waits because its role is running too many. Meter charges its processor time.
	AwaitsTicket atomic.Bool
	Meter        rolebudget.Meter
	// Admitted is the timestamptz at which the session's last wait for admission or for a ticket ended.
	Admitted  atomic.Int64
	Abandoned types.AbandonedCalls
	// SerializableWriter and AwaitedWriters are as in catalog.Activity. The latter is nil unless the session waits.
	SerializableWriter atomic.Bool
	AwaitedWriters     atomic.Pointer[[]int32]
	// progress belongs to the innermost running command that reports its progress. It is nil if there is none.
	progress atomic.Pointer[catalog.ProgressMeter]
	// transactionTimer is nil or enforces transactionLimit, which is transaction_timeout. Only the session's goroutine
	// uses these fields.
	transactionTimer *time.Timer
	transactionLimit time.Duration
	inTransaction    bool

	mu sync.Mutex // guards the fields below
	// Ctx is the context of the running statement. It is reused for later statements until it is canceled.
	Ctx     context.Context
	cancel  context.CancelCauseFunc
	running bool
	// owesCancel is set if the next statement is canceled as soon as it begins.
	owesCancel bool
	timeout    *time.Timer // enforces statement_timeout; nil if none is running

	// These are columns of pg_stat_activity. The times are timestamptz values.
	state, query, applicationName                    string
	backendStart, xactStart, QueryStart, stateChange int64

	// lastTxn is the session's previous transaction, so that an error can name a blocker that has just finished.
	lastTxn kvpb.TxnID
	// statements are those of the open transaction, for cairn.contention.
	statements querystats.StatementList
	// exported holds the snapshots that the open transaction has exported, by their identifiers.
	exported map[string]peer.ExportedSnapshot
}

// MaxShownQuery is the length in bytes at which pg_stat_activity truncates a statement.
const MaxShownQuery = 64 << 10

// Init must be called before any other method.
func (a *Activity) Init() {
	now := a.Now()
	a.renewContext()
	a.state = "idle"
	a.backendStart, a.xactStart, a.QueryStart, a.stateChange = now, catalog.NoTime, now, now
}

func (a *Activity) renewContext() {
	observed := kvpb.WithObserver(context.Background(), a)
	a.Ctx, a.cancel = context.WithCancelCause(budget.WithMeter(observed, &a.Meter))
}

// BeginStatement marks the session as active and returns the statement's context, which is canceled after timeout
// unless that is 0.
func (a *Activity) BeginStatement(text string, now int64, timeout time.Duration) context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.beginLocked()
	a.state, a.query, a.QueryStart, a.stateChange = "active", shownText(text), now, now
	if a.xactStart == catalog.NoTime {
		a.xactStart = now
	}
	a.setTimeoutLocked(timeout)
	return a.Ctx
}

func (a *Activity) beginLocked() {
	a.running = true
	a.Meter.Begin()
	if a.owesCancel {
		a.owesCancel = false
		a.cancel(client.ErrUserRequest)
	}
}

// BeginCommit is like BeginStatement, but for the commit that a Sync message of the extended query protocol causes.
// That commit can be canceled and can time out, but pg_stat_activity does not show it as a statement.
func (a *Activity) BeginCommit(timeout time.Duration) context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.beginLocked()
	a.setTimeoutLocked(timeout)
	return a.Ctx
}

// IdleState is the state that pg_stat_activity shows for a session that waits for its client.
type IdleState string

// These are the idle states.
const (
	IdleOutside IdleState = "idle"
	IdleInBlock IdleState = "idle in transaction"
	IdleAborted IdleState = "idle in transaction (aborted)"
)

// EndStatement marks the session as idle since a timestamptz, and returns the context for its next statement.
func (a *Activity) EndStatement(state IdleState, at int64) context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.setTimeoutLocked(0)
	a.running = false
	a.Meter.End()
	a.state, a.stateChange = string(state), at
	if state == IdleOutside {
		a.xactStart = catalog.NoTime
	}
	if a.Ctx.Err() != nil && a.Terminated.Load() == nil {
		a.renewContext()
	}
	return a.Ctx
}

// ReplaceQuery changes the text of the running statement in pg_stat_activity.
func (a *Activity) ReplaceQuery(text string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.query = shownText(text)
}

// RestartTimeout replaces the statement timeout that is running. Each statement of a query string gets its own
// timeout, whose length an earlier statement of the string may have changed.
func (a *Activity) RestartTimeout(after time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.setTimeoutLocked(after)
}

// setTimeoutLocked cancels the running statement after the given time, or never if that is 0.
func (a *Activity) setTimeoutLocked(after time.Duration) {
	if a.timeout != nil {
		a.timeout.Stop()
		a.timeout = nil
	}
	if after == 0 {
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(after, func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		// The timer may have been replaced while it was firing, because Stop does not wait for a timer that has already
		// fired. It must not cancel a later statement.
		if a.timeout == timer {
			a.cancel(client.ErrStatementTimeout)
		}
	})
	a.timeout = timer
}

// CancelStatement cancels the running statement, if there is one.
func (a *Activity) CancelStatement() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.running {
		a.cancel(client.ErrUserRequest)
	}
}

// CancelInput cancels the running statement of a delegate, or else the next one, because the request may have
// overtaken it. ForgetCancel ends that.
func (a *Activity) CancelInput() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.owesCancel = !a.running
	if a.running {
		a.cancel(client.ErrUserRequest)
	}
}

// ForgetCancel is called when a delegate receives new input.
func (a *Activity) ForgetCancel() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.owesCancel = false
}

// Query returns the text of the latest statement, as pg_stat_activity shows it.
func (a *Activity) Query() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.query
}

// nodeOutOfMemory is the cause with which the backstop cancels a statement.
var nodeOutOfMemory = pgerror.New(pgerror.OutOfMemory, "out of memory").
	WithDetail("The statement was canceled because its node was about to reach its memory limit.").
	WithHint("Try again, or use smaller values.")

// DescribeForBackstop describes the running statement, without its charge. It returns false if there is none, or if
// that has not been admitted yet. now is a timestamptz.
func (a *Activity) DescribeForBackstop(now int64) (s backstop.Statement, running bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.running || a.AwaitsAdmission.Load() || a.AwaitsTicket.Load() {
		return s, false
	}
	began := a.QueryStart
	s.Age = time.Duration(now-max(began, a.Admitted.Load())) * time.Microsecond
	if a.Ctx.Err() == nil {
		s.Cancel = func() {
			a.mu.Lock()
			defer a.mu.Unlock()
			if a.running && a.QueryStart == began {
				a.cancel(nodeOutOfMemory)
			}
		}
	}
	return s, true
}

// Terminate cancels the running statement and all later ones, and wakes the client's connection. Only the first call
// has an effect.
func (a *Activity) Terminate(reason *pgerror.Error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.Terminated.CompareAndSwap(nil, reason) {
		a.cancel(reason)
		a.Client.Interrupt()
	}
}

// Close releases the context of a session that has ended.
func (a *Activity) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cancel(context.Canceled)
}

// SetTransaction publishes the session's open transaction. kv is nil when the transaction has ended, which also
// withdraws its exported snapshots.
func (a *Activity) SetTransaction(kv *txn.Txn) {
	before := a.txn.Swap(kv)
	if kv == nil && before != nil {
		id := before.ID()
		a.mu.Lock()
		a.lastTxn, a.exported = id, nil
		a.mu.Unlock()
	}
}

// BeginProgress shows a command in the pg_stat_progress_* views until end is called.
func (a *Activity) BeginProgress(initial catalog.Progress) (_ *catalog.ProgressMeter, end func()) {
	meter := &catalog.ProgressMeter{}
	meter.Update(func(p *catalog.Progress) { *p = initial })
	outer := a.progress.Swap(meter)
	return meter, func() { a.progress.Store(outer) }
}

// SetApplicationName sets the value of application_name that other sessions see.
func (a *Activity) SetApplicationName(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.applicationName = name
}

// A snapshot is a timestamp, so any node can read at it. The identifier of an exported snapshot nevertheless names only
// the exporting session, and the importing session asks that session's node for the timestamp. As in PostgreSQL, an
// identifier therefore stops working when the exporting transaction ends, and a client cannot forge one to read at a
// time of its choice.

// SnapshotIDFormat prints the process ID of the exporting session, a random number and a serial number.
const SnapshotIDFormat = "%08X-%08X-%d"

// maxExportedSnapshots limits the memory for a transaction's exported snapshots.
const maxExportedSnapshots = 1000

// ExportSnapshot publishes a snapshot and returns its identifier. It returns error 54000 if there are too many.
func (a *Activity) ExportSnapshot(snapshot peer.ExportedSnapshot) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.exported) == maxExportedSnapshots {
		return "", pgerror.Newf(pgerror.ProgramLimitExceeded,
			"cannot export more than %d snapshots from one transaction", maxExportedSnapshots)
	}
	if a.exported == nil {
		a.exported = map[string]peer.ExportedSnapshot{}
	}
	id := fmt.Sprintf(SnapshotIDFormat, a.PID, rand.Uint32(), len(a.exported)+1)
	a.exported[id] = snapshot
	return id, nil
}

// HasExported reports whether the open transaction has exported a snapshot.
func (a *Activity) HasExported() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.exported) > 0
}

// ForgetSnapshots ends the snapshots that were exported outside a transaction.
func (a *Activity) ForgetSnapshots() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.exported = nil
}

// ExportedSnapshot returns a snapshot that the open transaction has exported, or nil.
func (a *Activity) ExportedSnapshot(id string) *peer.ExportedSnapshot {
	a.mu.Lock()
	defer a.mu.Unlock()
	if snapshot, ok := a.exported[id]; ok {
		return &snapshot
	}
	return nil
}

// Row returns the session's row in pg_stat_activity.
func (a *Activity) Row() catalog.Activity {
	open, r := a.txn.Load(), a.Request
	a.mu.Lock()
	defer a.mu.Unlock()
	row := catalog.Activity{
		PID: a.PID, Database: r.Database, User: r.User, ApplicationName: a.applicationName, State: a.state,
		Query: a.query, BackendStart: a.backendStart, QueryStart: a.QueryStart, XactStart: a.xactStart,
		StateChange: a.stateChange, TLS: r.TLS, Progress: a.progress.Load().Read(),
	}
	if r.ClientAddress.IsValid() {
		row.ClientAddress, row.ClientPort = r.ClientAddress.Addr().String(), int32(r.ClientAddress.Port())
	}
	switch {
	case open != nil:
		row.Transaction, row.XID = open.ID().String(), a.XID.Load()
		row.SerializableWriter = a.SerializableWriter.Load()
		if row.XID == 0 && open.HasLocks() {
			row.XID = catalog.TransactionNumber(row.Transaction)
		}
		if x := a.Catalog.Load(); x != nil {
			row.Tables, row.Wanted = x.Locker().Status()
		}
	case !a.lastTxn.IsZero():
		row.Transaction, row.Ended = a.lastTxn.String(), true
	}
	if id, locks := a.Advisory.Describe(); !id.IsZero() {
		row.AdvisoryTransaction, row.Advisory = id.String(), locks
	}
	if a.state != "active" {
		row.WaitEventType, row.WaitEvent = "Client", "ClientRead"
	} else if a.AwaitsAdmission.Load() {
		row.WaitEventType, row.WaitEvent = "IPC", "Admission"
	} else if a.AwaitsTicket.Load() {
		row.WaitEventType, row.WaitEvent = "IPC", "StatementBudget"
	} else if a.Meter.Paused() {
		row.WaitEventType, row.WaitEvent = "Timeout", "CPUBudget"
	} else if awaited := a.AwaitedWriters.Load(); awaited != nil {
		row.WaitEventType, row.WaitEvent, row.AwaitedWriters = "IPC", "SafeSnapshot", *awaited
	}
	return row
}

// shownText returns the part of a statement that pg_stat_activity shows.
func shownText(text string) string {
	if len(text) <= MaxShownQuery {
		return text
	}
	return strings.Clone(strings.ToValidUTF8(text[:MaxShownQuery], ""))
}

// AddStatement adds a statement to those of the open transaction.
func (a *Activity) AddStatement(k querystats.Key) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.statements.Add(k)
}

// ForgetStatements empties the list of the transaction's statements.
func (a *Activity) ForgetStatements() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.statements[:])
}

// LockHolders returns the transactions through which the session holds locks.
func (a *Activity) LockHolders() (ids []kvpb.TxnID) {
	if open := a.txn.Load(); open != nil {
		ids = append(ids, open.ID())
	}
	if id := a.Advisory.Holder(); !id.IsZero() {
		ids = append(ids, id)
	}
	return ids
}

// DescribeTransaction describes the session with one of its transactions, for cairn.contention.
func (a *Activity) DescribeTransaction(id kvpb.TxnID) querystats.Transaction {
	a.mu.Lock()
	defer a.mu.Unlock()
	return querystats.Transaction{Statements: a.statements, Party: querystats.Party{
		Transaction: id, Node: a.Node, PID: a.PID, User: a.Request.User,
		Application: a.applicationName,
	}}
}

// TimeTransaction starts or stops the timer of transaction_timeout. Only the session's goroutine may call it.
func (a *Activity) TimeTransaction(inTransaction bool) {
	a.inTransaction = inTransaction
	switch wanted := inTransaction && a.transactionLimit > 0; {
	case wanted && a.transactionTimer == nil:
		a.transactionTimer = time.AfterFunc(a.transactionLimit, func() { a.Terminate(client.ErrTransactionTimeout) })
	case !wanted && a.transactionTimer != nil:
		a.transactionTimer.Stop()
		a.transactionTimer = nil
	}
}

// BackdateTransaction makes the timer of transaction_timeout count from a timestamptz, if it is running. Only the
// session's goroutine may call it.
func (a *Activity) BackdateTransaction(began int64) {
	if a.transactionTimer != nil {
		a.transactionTimer.Reset(a.transactionLimit - time.Duration(a.Now()-began)*time.Microsecond)
	}
}

// LimitTransactions sets transaction_timeout. As in PostgreSQL, a timer that is running ignores any new value except 0.
// Only the session's goroutine may call it.
func (a *Activity) LimitTransactions(limit time.Duration) {
	a.transactionLimit = limit
	a.TimeTransaction(a.inTransaction)
}

// Now returns the present time as a timestamptz. Only the session's goroutine may call it.
func (a *Activity) Now() int64 { return a.Types.ClockTime() }
