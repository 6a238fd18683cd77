// Package control commits, rolls back and retries the transactions of a session.
//
// Retained lists what a session keeps between transactions, and Mark what it can undo. Control returns all parts to a
// Mark, for a rollback, a savepoint or a retry. Retrier has the one loop that runs work again, and package attempt
// makes its decisions.
package control

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/auditor"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/listen"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/session/observer"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/throttle"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/vacuum"
)

// Retained is everything that a session keeps between transactions. Beside it, types.Context has only copies of
// settings and the generator of setseed. All other parts of a session are caches, or are empty between transactions.
type Retained struct {
	Settings      scope.Settings
	Scope         scope.Scope
	Temporary     scope.Temporary
	Statements    statement.Set
	Portals       portal.Set // the cursors WITH HOLD
	Advisory      advisory.Locks
	Notifications listen.Channels // the channels of LISTEN
	Sequences     *catalog.SequenceState
	Dialect       dialect.Hooks
	States        feature.States
}

// Control ends a session's transactions, and returns all parts of the session to earlier states.
type Control struct {
	*Retained
	Manager  *catalog.Manager
	Vacuum   *vacuum.Service
	Account  *limit.Account
	Request  *client.Request
	Types    *types.Context
	Tx       *transaction.Transaction
	Audit    *auditor.Auditor
	Gate     *throttle.Gate
	Env      *execution.Environment
	Planner  *planning.Planner
	Observer *observer.Observer
	Monitor  *monitor.Monitor

	// EndTemporary runs the ON COMMIT actions of temporary tables.
	EndTemporary func(context.Context) error
	// Announce is called before writes or notifications are committed, and before a statement outside a block. It is
	// nil except in a delegate.
	Announce func(context.Context) error
	// TakeFault reports whether a commit must fail with the given fault. It is nil except in tests.
	TakeFault func(CommitFault) bool

	// Counters are those of the session's database.
	Counters *monitor.Counters
	// Command is the command of a job that the session is running, or nil.
	Command *feature.Command

	savepoints []Savepoint
	// undoErr is set if a failed block could not return to its last savepoint. ROLLBACK TO then reports it.
	undoErr error
	// FailedAt is the serial number of the last portal that was created before the block failed.
	FailedAt int64
	replay   replayLog
}

// Discard does the part of DISCARD ALL that needs no privileges and no transaction. It returns error 53200 if
// there is no memory.
func (ctl *Control) Discard(ctx context.Context) error {
	ctl.Settings.ResetAll()
	ctl.Settings.Apply()
	ctl.Dialect.Discard()
	ctl.Statements.DiscardAll()
	if err := ctl.Notifications.UnlistenAll(); err != nil {
		return err
	}
	ctl.Sequences.Discard(ctx)
	ctl.Advisory.ReleaseAll(context.Background())
	return nil
}

// Close rolls back the open transaction, and releases everything that the session has retained.
func (ctl *Control) Close() {
	ctl.Portals.CloseAll()
	ctl.Rollback()
	ctl.Temporary.Close()
	ctl.Advisory.Close()
	ctl.Notifications.Close()
	ctl.States.Close()
}

// BeginClientStatement prepares the session for a statement of the client, in either protocol. It returns the errors of
// StatementAsOf.
func (ctl *Control) BeginClientStatement(ctx context.Context, p *statement.Prepared) error {
	if err := ctl.StatementAsOf(ctx, p); err != nil {
		return err
	}
	ctl.Dialect.MarkStatement(&p.Statement)
	if ctl.Tx.KV != nil && !ctl.looksBack() {
		ctl.Tx.KV.ReleaseViews()
	}
	return nil
}

// looksBack reports, between two statements of the client, whether the session may still read or restore an earlier
// state of its transaction. An omission here makes that use fail; see txn.Txn.ReleaseViews.
func (ctl *Control) looksBack() bool {
	if ctl.Tx.HasSavepoints || len(ctl.Tx.LargeObjects) > 0 || !ctl.Tx.Deferred.IsEmpty() {
		return true
	}
	return ctl.Portals.AnyReading()
}

// Fail rolls back an implicit transaction, or puts a transaction block into the failed state.
func (ctl *Control) Fail() {
	switch ctl.Tx.State {
	case transaction.Implicit, transaction.Idle:
		ctl.Rollback()
	case transaction.InBlock:
		ctl.Tx.PreventReplay()
		recoverable := ctl.abortSubtransaction()
		ctl.Tx.State, ctl.FailedAt = transaction.FailedBlock, ctl.Portals.Latest()
		if !recoverable {
			// Undo the block now instead of at ROLLBACK. Other sessions then need not wait for its locks, and a short
			// statement_timeout that it has set does not apply to the ROLLBACK itself.
			ctl.rewindToStart(failed)
			ctl.Tx.EndTransactionID(0)
		}
	}
}

// Follow gives a session the state of the transaction that its delegate runs. That has closed all portals here.
func (ctl *Control) Follow(state transaction.State) {
	ctl.Portals.CloseAll()
	switch {
	case state == transaction.Idle:
		ctl.finishTransaction()
	case ctl.Tx.State == transaction.Idle:
		ctl.Tx.Init()
	}
	ctl.Tx.State = state
}

// FailWithoutSavepoints fails a block whose savepoints have been lost with its delegate. ROLLBACK TO then reports e.
func (ctl *Control) FailWithoutSavepoints(e *pgerror.Error) {
	ctl.Follow(transaction.InBlock)
	ctl.Fail()
	ctl.undoErr = e
}

// ClientError converts a statement's error to the one that the client sees.
func (ctl *Control) ClientError(ctx context.Context, err error) *pgerror.Error {
	e := client.Cause(ctx, err)
	if e.Code == pgerror.SnapshotTooOld {
		names := catalog.Names{Database: ctl.Request.Database, User: ctl.Scope.CurrentUser()}
		explained, hinted := client.Error(ctl.Manager.ExplainLostHistory(ctx, e, names)), *e
		hinted.Detail, hinted.Hint = explained.Detail, explained.Hint
		return &hinted
	}
	if e != context.Cause(ctx) {
		ctl.Monitor.DescribeBlockers(ctx, err, e)
	}
	_, isChosen := ctl.Settings.Current.Lookup("default_transaction_isolation")
	isDefaultLevel := ctl.Tx.Isolation == "serializable" && !ctl.Tx.NamedLevel && !isChosen
	if e.Code == pgerror.SerializationFailure && e.Hint == client.RetryHint && isDefaultLevel {
		hinted := *e
		hinted.Hint = client.ReadCommittedHint
		return &hinted
	}
	return e
}
