package control

import (
	"context"
	"math/rand/v2"
	"unsafe"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/listen"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/txn"
)

// This file has the only list of the session state that can be undone. ROLLBACK, errors, savepoints, exception blocks
// and retries all return to an earlier state with rewind.
//
// A retry undoes more than a rollback does, because the client has asked for each effect only once. An effect that
// rewind cannot undo must call transaction.Transaction.PreventRetry. That happens by default for volatile built-in
// functions (types.Overload.PreventsRetry) and for utility statements. TestSessionStateIsClassified in package sql
// fails for a field that has not been classified.

// markKind is a set of flags that say how a mark will be used. Without any, the mark is a savepoint.
type markKind uint8

const (
	// wholeTransaction is set if the KV transaction has done no work before the mark, so that a rewind ends or restarts
	// it. Otherwise the mark sets a savepoint.
	wholeTransaction markKind = 1 << iota
	// forRetry is set if the mark includes the state that is not transactional.
	forRetry
)

// rewindCause is the reason for a rewind.
type rewindCause uint8

const (
	rolledBack rewindCause = iota
	// failed is an error in a block. The portals keep their names until the client rolls back.
	failed
	// retried means that the work since the mark is about to run again. It needs a mark with forRetry.
	retried
)

// Mark is a state to which the session can return, any number of times.
type Mark struct {
	kind         markKind
	irreversible int64

	// A rollback restores these fields, as in PostgreSQL.
	portals       int64 // the serial number of the last portal created before the mark
	transaction   transactionMark
	advisory      int64 // the serial number of the last advisory lock acquired before the mark
	constraints   exec.DeferredSavepoint
	notifications listen.Mark
	largeObjects  transaction.OpenLargeObjects
	settings      scope.SettingsSnapshot

	// Only a retry restores these.
	cursors   portal.CursorsMark
	prepared  int64 // the serial number of the last PREPARE before the mark
	sequences catalog.SequenceMark
	random    rand.PCG
	seeded    bool
	dialect   dialect.Mark
}

// transactionMark holds the writes, schema changes, row and table locks and modes of the transaction.
type transactionMark struct {
	state transaction.State
	modes transaction.Modes
	// These fields are set only for a savepoint.
	kv         txn.Savepoint
	locks      txn.LockMark
	catalog    catalog.Savepoint
	tableLocks lock.Savepoint
	audited    int
}

func (m *Mark) isWhole() bool { return m.kind&wholeTransaction != 0 }

// SetMark stores a savepoint in m, to which UndoSince can return. The mark is not charged to the session.
func (ctl *Control) SetMark(m *Mark) { ctl.mark(m, 0) }

// MarkForWithdrawal stores the state in m to which Withdraw returns.
func (ctl *Control) MarkForWithdrawal(m *Mark) { ctl.mark(m, wholeTransaction|forRetry) }

// Withdraw undoes the statements since a mark as if they had not been sent, so that another node can run them.
// transaction.Transaction.CanMove must hold, so the KV transaction has nothing but table locks. It is left as it is if
// keepsKV is set, which requires that it had begun before the mark.
func (ctl *Control) Withdraw(m *Mark, keepsKV bool) {
	tx, began := ctl.Tx, ctl.Types.TransactionTime
	ctl.Portals.ResetForRetry()
	if tx.KV != nil && !keepsKV {
		tx.DiscardKV()
	}
	kv, schema := tx.KV, tx.Catalog
	tx.KV, tx.Catalog = nil, nil                     // The rewind would restart them.
	_ = ctl.rewind(context.Background(), m, retried) // Only a return to a savepoint can fail.
	tx.KV, tx.Catalog = kv, schema
	ctl.Observer.Withdraw()
	ctl.Types.TransactionTime, tx.Retried = began, false
}

// UndoSince rolls back to a savepoint. If it fails with an error of the KV layer, the transaction must be rolled back.
func (ctl *Control) UndoSince(ctx context.Context, m *Mark) error {
	return ctl.rewind(ctx, m, rolledBack)
}

// mark stores the session's state in m.
func (ctl *Control) mark(m *Mark, kind markKind) {
	m.kind, m.irreversible = kind, ctl.Tx.Irreversible.Load()
	m.portals = 0 // Bind can create a portal before the transaction begins.
	t := &m.transaction
	if !m.isWhole() {
		m.portals = ctl.Portals.Latest()
		ctl.Tx.Open()
		t.kv, t.locks, t.audited = ctl.Tx.KV.Savepoint(), ctl.Tx.KV.MarkLocks(), ctl.Audit.Changes
		t.catalog, t.tableLocks = ctl.Tx.Catalog.Savepoint(), ctl.Tx.Catalog.Locker().Savepoint()
	}
	t.state, t.modes = ctl.Tx.State, ctl.Tx.Modes
	m.advisory, m.notifications = ctl.Advisory.Latest(), ctl.Notifications.Mark()
	m.constraints = ctl.Tx.Deferred.Savepoint()
	m.largeObjects, m.settings = ctl.Tx.LargeObjects, ctl.Settings.Snapshot()
	if kind&forRetry == 0 {
		return
	}
	ctl.Portals.MarkCursors(&m.cursors, m.isWhole())
	m.prepared, m.sequences, m.dialect = ctl.Statements.Latest(), ctl.Sequences.Mark(), ctl.Dialect.Mark()
	m.seeded = ctl.Types.Random != nil
	if m.seeded {
		m.random = *ctl.Types.Random
	}
}

// bytesKeptBy estimates the memory that a new savepoint keeps alive in addition to the previous one, which is empty if
// there is none. It does not include the fields of the mark themselves.
func (ctl *Control) bytesKeptBy(m, previous *Mark) int64 {
	bytes := m.transaction.tableLocks.Bytes() + ctl.Tx.Catalog.BytesSince(previous.transaction.catalog) +
		m.constraints.Bytes() + int64(cap(m.largeObjects))*int64(unsafe.Sizeof(transaction.OpenLargeObject{}))
	if m.settings.Current != previous.settings.Current {
		bytes += ctl.Settings.Size()
	}
	return bytes
}

// canRetryFrom reports whether a rewind would undo everything that the session has done since a mark.
func (ctl *Control) canRetryFrom(m *Mark) bool {
	repeatsCommittedWork := m.isWhole() && ctl.Tx.Continued
	hasLastingEffect := ctl.Tx.Irreversible.Load() != m.irreversible
	return !hasLastingEffect && !repeatsCommittedWork && ctl.Portals.CanRewindCursors(&m.cursors)
}

// rewindToStart undoes the whole transaction. At its start, everything that a rollback restores was empty, except for
// the settings.
func (ctl *Control) rewindToStart(why rewindCause) {
	start := Mark{kind: wholeTransaction, settings: ctl.Tx.StartSettings}
	_ = ctl.rewind(context.Background(), &start, why) // Only a return to a savepoint can fail.
}

// rewind returns the session to a mark. It fails only if the mark is a savepoint to which the KV transaction cannot
// return. The transaction must then be rolled back.
func (ctl *Control) rewind(ctx context.Context, m *Mark, why rewindCause) error {
	if invariants.Enabled && why == retried && m.kind&forRetry == 0 {
		invariants.Violated("a retry returns to a mark that has only the transactional state")
	}
	// The portals are stopped first, because they read in the transaction.
	switch {
	case why == failed:
		ctl.Portals.Fail(m.portals)
	case why == retried && m.isWhole():
		ctl.Portals.ResetForRetry()
	default:
		ctl.Portals.CloseSince(m.portals)
	}
	switch {
	case !m.isWhole():
		if err := ctl.rewindToSavepoint(ctx, &m.transaction); err != nil {
			return err
		}
	case why == retried:
		ctl.restartTransaction(m)
	default:
		ctl.RollbackKV()
	}
	// A retry also releases the session-level locks, because it acquires them again.
	ctl.Advisory.ReleaseSince(m.advisory, why == retried)
	if m.isWhole() {
		ctl.Tx.Deferred.Reset() // This also frees the rows of pending triggers.
	}
	ctl.Tx.Deferred.RollbackTo(m.constraints)
	ctl.Notifications.RollbackTo(m.notifications)
	if why == retried {
		ctl.rewindForRetry(m)
	} else {
		ctl.Tx.LargeObjects = ctl.Tx.LargeObjects.OpenedBefore(m.largeObjects)
		ctl.Settings.Restore(m.settings)
	}
	ctl.Settings.Apply()
	return nil
}

func (ctl *Control) rewindToSavepoint(ctx context.Context, t *transactionMark) error {
	if err := ctl.Tx.KV.RollbackTo(ctx, t.kv); err != nil {
		return err
	}
	ctl.Audit.Undo(t.audited)
	ctl.Tx.KV.ReleaseLocks(ctx, t.locks)
	ctl.Tx.Catalog.RollbackTo(t.catalog)
	ctl.Tx.ReadOnly = t.modes.ReadOnly
	return ctl.Tx.Catalog.ReleaseLocks(ctx, t.tableLocks)
}

// restartTransaction begins the transaction again, as if the client had.
func (ctl *Control) restartTransaction(to *Mark) {
	ctl.Audit.EndTransaction(endedByRetry)
	ctl.Observer.CountRetry()
	// Keeping row locks while the advisory locks are released would invert the order in which the client takes them.
	if ctl.Tx.RanDDL || ctl.Tx.Modes != to.transaction.modes || ctl.tookAdvisoryLock(to) {
		ctl.RollbackKV()
	}
	ctl.truncateSavepoints(0)
	ctl.Tx.Restart(to.transaction.state, to.transaction.modes)
}

// endedByRetry is the outcome in the audit log of a transaction that runs again.
const endedByRetry = "rolled back for a retry"

func (ctl *Control) tookAdvisoryLock(since *Mark) bool {
	return ctl.Advisory.Latest() != since.advisory
}

// rewindForRetry restores what a rollback would leave as it is, such as the positions in large objects and the names of
// custom settings. Removing or replacing a prepared statement prevents a retry instead.
func (ctl *Control) rewindForRetry(m *Mark) {
	ctl.Tx.LargeObjects = m.largeObjects
	ctl.Settings.Rewind(m.settings)
	ctl.Portals.RewindCursors(&m.cursors)
	ctl.Statements.RemoveSince(m.prepared)
	// The retry draws new sequence values, like one by the client. But an INSERT that has deferred its checks runs
	// again only to report a duplicate key. PostgreSQL would have run it once, so it should not leave a larger gap.
	ctl.Sequences.Rewind(m.sequences, ctl.Tx.DeferredChecks)
	ctl.Tx.DeferredChecks = false
	ctl.Types.Random = nil
	if m.seeded {
		ctl.Types.Random = new(m.random)
	}
	ctl.Dialect.Rewind(m.dialect)
}
