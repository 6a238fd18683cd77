package sql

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
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// activity is the part of a session that other goroutines use: the cancellation of its statements, and the state that
// pg_stat_activity, pg_locks and importers of snapshots see. Its methods are safe for concurrent use.
//
// Only the session's goroutine changes ctx and queryStart, so it may read them without the mutex.
type activity struct {
	// txn and catalog belong to the open transaction. txn is nil if there is none.
	txn     atomic.Pointer[txn.Txn]
	catalog atomic.Pointer[catalog.Transaction]
	// xid is the number that the open transaction has for pg_current_xact_id and xmin, or 0.
	xid atomic.Uint32
	// terminated is the reason why the session must end. It is changed under mu.
	terminated atomic.Pointer[pgerror.Error]
	// waits collects the lock waits of the running statement.
	waits querystats.Waits
	// awaitsAdmission is set while the running statement is in the queue of admission control.
	awaitsAdmission atomic.Bool
	// awaitsTicket is set while it waits because its role is running too many. meter charges its processor time.
	awaitsTicket atomic.Bool
	meter        rolebudget.Meter
	// admitted is the timestamptz at which the session's last wait for admission or for a ticket ended.
	admitted  atomic.Int64
	abandoned types.AbandonedCalls
	// serializableWriter and awaitedWriters are as in catalog.Activity. The latter is nil unless the session waits.
	serializableWriter atomic.Bool
	awaitedWriters     atomic.Pointer[[]int32]
	// progress belongs to the innermost running command that reports its progress. It is nil if there is none.
	progress atomic.Pointer[catalog.ProgressMeter]
	// transactionTimer enforces transaction_timeout, or is nil. Only the session's goroutine uses it.
	transactionTimer *time.Timer

	mu sync.Mutex // guards the fields below
	// ctx is the context of the running statement. It is reused for later statements until it is canceled.
	ctx     context.Context
	cancel  context.CancelCauseFunc
	running bool
	timeout *time.Timer // enforces statement_timeout; nil if none is running

	// These are columns of pg_stat_activity. The times are timestamptz values.
	state, query, applicationName                    string
	backendStart, xactStart, queryStart, stateChange int64

	// lastTxn is the session's previous transaction, so that an error can name a blocker that has just finished.
	lastTxn kvpb.TxnID
	// statements are those of the open transaction, for cairn.contention.
	statements querystats.StatementList
	// exported holds the snapshots that the open transaction has exported, by their identifiers.
	exported map[string]peer.ExportedSnapshot
	advisory *advisoryLocks // is never changed, and has its own mutex
}

// maxShownQuery is the length in bytes at which pg_stat_activity truncates a statement.
const maxShownQuery = 64 << 10

func (a *activity) init(now int64) {
	a.renewContext()
	a.state = "idle"
	a.backendStart, a.xactStart, a.queryStart, a.stateChange = now, monitor.NoTime, now, now
}

func (a *activity) renewContext() {
	observed := kvpb.WithContentionObserver(context.Background(), a.waits.Add)
	a.ctx, a.cancel = context.WithCancelCause(budget.WithMeter(observed, &a.meter))
}

// beginStatement marks the session as active and returns the statement's context, which is canceled after timeout
// unless that is 0.
func (a *activity) beginStatement(text string, now int64, timeout time.Duration) context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.running = true
	a.meter.Begin()
	a.state, a.query, a.queryStart, a.stateChange = "active", shownText(text), now, now
	if a.xactStart == monitor.NoTime {
		a.xactStart = now
	}
	a.setTimeoutLocked(timeout)
	return a.ctx
}

// beginCommit is like beginStatement, but for the commit that a Sync message of the extended query protocol causes.
// That commit can be canceled and can time out, but pg_stat_activity does not show it as a statement.
func (a *activity) beginCommit(timeout time.Duration) context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.running = true
	a.meter.Begin()
	a.setTimeoutLocked(timeout)
	return a.ctx
}

// endStatement marks the session as idle in the given transaction state, and returns the context for its next
// statement.
func (a *activity) endStatement(state transactionState, at int64) context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.setTimeoutLocked(0)
	a.running = false
	a.meter.End()
	a.stateChange = at
	switch state {
	case inBlock:
		a.state = "idle in transaction"
	case failedBlock:
		a.state = "idle in transaction (aborted)"
	default:
		a.state, a.xactStart = "idle", monitor.NoTime
	}
	if a.ctx.Err() != nil && a.terminated.Load() == nil {
		a.renewContext()
	}
	return a.ctx
}

// replaceQuery changes the text of the running statement in pg_stat_activity.
func (a *activity) replaceQuery(text string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.query = shownText(text)
}

// restartTimeout replaces the statement timeout that is running. Each statement of a query string gets its own
// timeout, whose length an earlier statement of the string may have changed.
func (a *activity) restartTimeout(after time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.setTimeoutLocked(after)
}

// setTimeoutLocked cancels the running statement after the given time, or never if that is 0.
func (a *activity) setTimeoutLocked(after time.Duration) {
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
			a.cancel(statementTimeout)
		}
	})
	a.timeout = timer
}

// cancelStatement cancels the running statement, if there is one.
func (a *activity) cancelStatement() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.running {
		a.cancel(userRequest)
	}
}

// describeForBackstop describes the running statement, without its charge. It returns false if there is none, or if
// that has not been admitted yet. now is a timestamptz.
func (a *activity) describeForBackstop(now int64) (s backstop.Statement, running bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.running || a.awaitsAdmission.Load() || a.awaitsTicket.Load() {
		return s, false
	}
	began := a.queryStart
	s.Age = time.Duration(now-max(began, a.admitted.Load())) * time.Microsecond
	if a.ctx.Err() == nil {
		s.Cancel = func() {
			a.mu.Lock()
			defer a.mu.Unlock()
			if a.running && a.queryStart == began {
				a.cancel(nodeOutOfMemory)
			}
		}
	}
	return s, true
}

// terminate cancels the running statement and all later ones, and wakes the client's connection. Only the first call
// has an effect.
func (a *activity) terminate(reason *pgerror.Error, client Client) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.terminated.CompareAndSwap(nil, reason) {
		a.cancel(reason)
		client.Interrupt()
	}
}

func (a *activity) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.cancel(context.Canceled)
}

// setTransaction publishes the session's open transaction. kv is nil when the transaction has ended, which also
// withdraws its exported snapshots.
func (a *activity) setTransaction(kv *txn.Txn) {
	before := a.txn.Swap(kv)
	if kv == nil && before != nil {
		id := before.ID()
		a.mu.Lock()
		a.lastTxn, a.exported = id, nil
		a.mu.Unlock()
	}
}

// beginProgress shows a command in the pg_stat_progress_* views until end is called.
func (a *activity) beginProgress(initial catalog.Progress) (_ *catalog.ProgressMeter, end func()) {
	meter := &catalog.ProgressMeter{}
	meter.Update(func(p *catalog.Progress) { *p = initial })
	outer := a.progress.Swap(meter)
	return meter, func() { a.progress.Store(outer) }
}

func (a *activity) setApplicationName(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.applicationName = name
}

// exportSnapshot publishes a snapshot of the session with the given process ID, and returns its identifier.
func (a *activity) exportSnapshot(pid int32, snapshot peer.ExportedSnapshot) (string, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.exported) == maxExportedSnapshots {
		return "", pgerror.Newf(pgerror.ProgramLimitExceeded,
			"cannot export more than %d snapshots from one transaction", maxExportedSnapshots)
	}
	if a.exported == nil {
		a.exported = map[string]peer.ExportedSnapshot{}
	}
	id := fmt.Sprintf(snapshotIDFormat, pid, rand.Uint32(), len(a.exported)+1)
	a.exported[id] = snapshot
	return id, nil
}

// hasExported reports whether the open transaction has exported a snapshot.
func (a *activity) hasExported() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.exported) > 0
}

// forgetSnapshots ends the snapshots that were exported outside a transaction.
func (a *activity) forgetSnapshots() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.exported = nil
}

// exportedSnapshot returns a snapshot that the open transaction has exported, or nil.
func (a *activity) exportedSnapshot(id string) *peer.ExportedSnapshot {
	a.mu.Lock()
	defer a.mu.Unlock()
	if snapshot, ok := a.exported[id]; ok {
		return &snapshot
	}
	return nil
}

// row returns the row in pg_stat_activity of the session with the given process ID and client.
func (a *activity) row(pid int32, r *ConnectRequest) catalog.Activity {
	open := a.txn.Load()
	a.mu.Lock()
	defer a.mu.Unlock()
	row := catalog.Activity{
		PID: pid, Database: r.Database, User: r.User, ApplicationName: a.applicationName, State: a.state,
		Query: a.query, BackendStart: a.backendStart, QueryStart: a.queryStart, XactStart: a.xactStart,
		StateChange: a.stateChange, TLS: r.TLS, Progress: a.progress.Load().Read(),
	}
	if r.ClientAddress.IsValid() {
		row.ClientAddress, row.ClientPort = r.ClientAddress.Addr().String(), int32(r.ClientAddress.Port())
	}
	switch {
	case open != nil:
		row.Transaction, row.XID = open.ID().String(), a.xid.Load()
		row.SerializableWriter = a.serializableWriter.Load()
		if row.XID == 0 && open.HasLocks() {
			row.XID = catalog.TransactionNumber(row.Transaction)
		}
		if x := a.catalog.Load(); x != nil {
			row.Tables, row.Wanted = x.Locker().Status()
		}
	case !a.lastTxn.IsZero():
		row.Transaction, row.Ended = a.lastTxn.String(), true
	}
	if id, locks := a.advisory.describe(); !id.IsZero() {
		row.AdvisoryTransaction, row.Advisory = id.String(), locks
	}
	if a.state != "active" {
		row.WaitEventType, row.WaitEvent = "Client", "ClientRead"
	} else if a.awaitsAdmission.Load() {
		row.WaitEventType, row.WaitEvent = "IPC", "Admission"
	} else if a.awaitsTicket.Load() {
		row.WaitEventType, row.WaitEvent = "IPC", "StatementBudget"
	} else if a.meter.Paused() {
		row.WaitEventType, row.WaitEvent = "Timeout", "CPUBudget"
	} else if awaited := a.awaitedWriters.Load(); awaited != nil {
		row.WaitEventType, row.WaitEvent, row.AwaitedWriters = "IPC", "SafeSnapshot", *awaited
	}
	return row
}

// shownText returns the part of a statement that pg_stat_activity shows.
func shownText(text string) string {
	if len(text) <= maxShownQuery {
		return text
	}
	return strings.Clone(strings.ToValidUTF8(text[:maxShownQuery], ""))
}

func (a *activity) addStatement(k querystats.Key) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.statements.Add(k)
}

func (a *activity) forgetStatements() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.statements[:])
}

// lockHolders returns the transactions through which the session holds locks.
func (a *activity) lockHolders() (ids []kvpb.TxnID) {
	if open := a.txn.Load(); open != nil {
		ids = append(ids, open.ID())
	}
	a.advisory.mu.Lock()
	defer a.advisory.mu.Unlock()
	if locks := a.advisory.kvLocks; locks != nil {
		ids = append(ids, locks.Transaction())
	}
	return ids
}
