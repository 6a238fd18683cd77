package control

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// Retrier runs the work of a session again after a failure. It gathers the facts, lets an attempt.Decider choose what
// to do, and does that.
type Retrier struct {
	Account   *limit.Account
	Client    client.Connection
	Types     *types.Context
	Notices   *client.Notices
	Activity  *activity.Activity
	Advisory  *advisory.Locks
	Settings  *scope.Settings
	Tx        *transaction.Transaction
	Guard     *privilege.Guard
	Portals   *portal.Set
	Control   *Control
	Dialect   dialect.Hooks
	Sequences *catalog.SequenceState

	// Rerun runs a logged statement in the middle of the statement that has failed.
	Rerun func(context.Context, *Step) error

	// start is the state from which a restart begins. Statements that do not use the KV transaction, such as SET, can
	// lie between the start of the transaction and this mark.
	start Mark
}

// work is the state of one piece of work across its attempts.
type work struct {
	decider attempt.Decider
	// from is the state that the next attempt begins in, and output is the client.Connection.Mark position of the
	// work's output.
	from   *Mark
	output int64
	// began is the timestamptz at which the first attempt began, and firstFailure is when it failed.
	began        int64
	firstFailure time.Time
	reservation  reservation
	replay       *replayState // nil unless the work follows logged statements, and has failed
}

// Run calls fn, which runs statements of the client. After a conflict it restarts the transaction, replays the logged
// statements if there are any, and calls fn again. It returns the error of the last attempt, or that of ctx.
func (rt *Retrier) Run(ctx context.Context, fn func() error) error {
	if !rt.Tx.HasWorked() {
		return rt.RunUnlogged(ctx, fn)
	}
	defer rt.Sequences.ReturnSpare(ctx)
	return rt.repeat(ctx, attempt.LaterWork, &rt.start, fn)
}

// RunUnlogged is like run for work that cannot follow a replay. It calls fn only once if the transaction has done work
// before it.
func (rt *Retrier) RunUnlogged(ctx context.Context, fn func() error) error {
	rt.Tx.BeginImplicit()
	defer rt.Sequences.ReturnSpare(ctx)
	if rt.Tx.HasWorked() {
		return fn()
	}
	rt.Control.mark(&rt.start, wholeTransaction|forRetry)
	rt.Control.replay.forget(rt.Account) // The mark includes the effects of the logged statements.
	return rt.repeat(ctx, attempt.FirstWork, &rt.start, fn)
}

// CommitOrReplay commits the transaction, and replays it after a conflict. The errors are as for Control.Commit.
func (rt *Retrier) CommitOrReplay(ctx context.Context) error {
	return rt.repeat(ctx, attempt.LaterWork, &rt.start, func() error { return rt.Control.Commit(ctx) })
}

// RunStatement calls fn, which is a statement of the given kind that can be undone and repeated by itself. The errors
// are as for run.
func (rt *Retrier) RunStatement(ctx context.Context, kind attempt.Work, fn func() error) error {
	var before Mark
	rt.Control.mark(&before, forRetry)
	return rt.repeat(ctx, kind, &before, fn)
}

// CanRestart reports whether a restart would undo everything that the transaction has done.
func (rt *Retrier) CanRestart() bool { return rt.Control.canRetryFrom(&rt.start) }

// repeat calls fn until it succeeds or its error is to be reported. It is the only loop that runs work again.
func (rt *Retrier) repeat(ctx context.Context, kind attempt.Work, from *Mark, fn func() error) error {
	output := rt.Client.Mark()
	err := fn()
	if err == nil {
		return nil
	}
	w := &work{decider: attempt.Decider{Work: kind}, from: from, output: output}
	rt.noteFirstFailure(w)
	defer rt.limitReservations(&w.reservation)
	for err != nil {
		var again bool
		switch next := w.decider.Decide(rt.situation(ctx, w, err)); next.Action {
		case attempt.Report:
			err = rt.endReplay(ctx, w, err)
		case attempt.RepeatStatement:
			again, err = rt.undoStatement(ctx, w, next, err)
		case attempt.RestartTransaction:
			again, err = rt.undoTransaction(ctx, w, next, err)
		case attempt.Replay:
			again, err = rt.replayTransaction(ctx, w, next, err)
		}
		if !again {
			return err
		}
		if err == nil { // Otherwise a replayed statement has failed.
			err = fn()
		}
	}
	return nil
}

func (rt *Retrier) noteFirstFailure(w *work) {
	w.began, w.firstFailure = rt.Types.TransactionTime, time.Now()
	if rt.Tx.State == transaction.InBlock {
		w.began = rt.Types.StatementTime
	}
	if w.decider.Work == attempt.LaterWork {
		w.replay = rt.planReplay(w.output)
	}
}

// situation gathers the facts about an attempt that has failed with err.
func (rt *Retrier) situation(ctx context.Context, w *work, err error) attempt.Situation {
	failure := failureOf(err)
	if failure == attempt.Permanent {
		return attempt.Situation{Failure: failure}
	}
	restarts := w.from.isWhole()
	if restarts && rt.Tx.Catalog != nil {
		w.reservation.tables = rt.Tx.Catalog.AddReservations(w.reservation.tables)
	}
	facts := attempt.Situation{
		Failure: failure, Canceled: ctx.Err() != nil,
		Irreversible:      rt.Tx.State == transaction.Idle || !rt.Control.canRetryFrom(w.from),
		Spent:             time.Duration(rt.Activity.Now()-w.began) * time.Microsecond,
		SinceFirstFailure: time.Since(w.firstFailure),
		Transaction: attempt.Transaction{
			InBlock: rt.Tx.State == transaction.InBlock, Alone: rt.Tx.AutoCommits(), Slow: rt.Tx.Slow,
			StableSnapshot: rt.Tx.HasStableSnapshot(),
			ChangedModes:   rt.Tx.Modes != w.from.transaction.modes,
			ChangedSchema:  rt.Tx.RanDDL, Migration: rt.Tx.IsMigration(),
		},
		Locks: attempt.Locks{
			LockedRows: rt.Tx.LockedRows, Reservable: len(w.reservation.tables) > 0, Youngest: isYoungest(err),
			HoldsAdvisoryLock: rt.Advisory.HoldsAny(), TookAdvisoryLock: rt.Advisory.Latest() != w.from.advisory,
		},
	}
	if w.replay != nil {
		_, buffered := rt.Client.Output(w.replay.first, w.replay.first)
		facts.Logged, facts.Delivered = buffered && !rt.Tx.Unreplayable, w.replay.delivered > 0
		facts.Verifiable = rt.mayVerifyResults() && !rt.Portals.AnyCursor() // A function may have moved the cursor.
	}
	return facts
}

// failureOf classifies the error of an attempt.
func failureOf(err error) attempt.Failure {
	aborted, isAborted := errors.AsType[*kvpb.TransactionAbortedError](err)
	switch {
	case client.IsAmbiguous(err):
		return attempt.Permanent
	case errors.Is(err, attempt.ErrEarlyOutput):
		return attempt.EarlyOutput
	case isAborted && len(aborted.Cycle) > 0 && kvpb.CanYield(aborted.Cycle, 0):
		return attempt.QueueDeadlock
	case txn.IsDeadlock(err):
		return attempt.Deadlock
	case isAborted:
		return attempt.Aborted
	case txn.IsRowConflict(err):
		return attempt.RowConflict
	case errors.As(err, new(*kvpb.TransactionRetryError)):
		return attempt.OtherConflict
	case txn.IsRetryable(err):
		return attempt.NewerValue
	}
	return attempt.Permanent
}

// isYoungest reports whether err is a deadlock whose cycle has no younger transaction than the one that has failed.
func isYoungest(err error) bool {
	deadlock, ok := errors.AsType[*kvpb.TransactionAbortedError](err)
	return ok && len(deadlock.Cycle) > 0 && !slices.ContainsFunc(deadlock.Cycle, func(e kvpb.WaitEdge) bool {
		return deadlock.Cycle[0].Waiter.MinTimestamp.Less(e.Waiter.MinTimestamp)
	})
}

// undoStatement carries out attempt.RepeatStatement after the error cause. If that is not possible after all, it
// returns false and the error to report.
func (rt *Retrier) undoStatement(
	ctx context.Context, w *work, next attempt.Decision, cause error,
) (again bool, _ error) {
	if rt.Control.rewind(ctx, w.from, retried) != nil {
		return false, cause
	}
	if deadlock, ok := errors.AsType[*kvpb.TransactionAbortedError](cause); ok && next.UnlessHeld {
		table, _, _, _ := keys.DecodeIndex(deadlock.Cycle[0].Wait.Key)
		if rt.Tx.Catalog.Locker().HasAny(lock.ID(table)) {
			return false, cause
		}
	}
	rt.Client.Rewind(w.output) // Discard the attempt's notices, unless they have been sent.
	if err := backOff(ctx, next.MaxDelay); err != nil {
		return false, err
	}
	if next.NewSnapshot {
		if err := rt.Tx.BeginStatement(ctx); err != nil {
			return false, err
		}
		rt.Control.mark(w.from, forRetry)
	}
	return true, nil
}

// undoTransaction is like undoStatement for attempt.RestartTransaction.
func (rt *Retrier) undoTransaction(
	ctx context.Context, w *work, next attempt.Decision, cause error,
) (again bool, _ error) {
	if !rt.Client.Rewind(w.output) {
		return false, cause
	}
	err := rt.restart(ctx, w, next, cause)
	return err == nil, err
}

// restart returns the session to the start of the transaction. It fails if ctx ends. It fails with cause if the
// decision was to keep the locks and reserve the tables, and that is not possible.
func (rt *Retrier) restart(ctx context.Context, w *work, next attempt.Decision, cause error) error {
	if txn.IsDeadlock(cause) {
		rt.Control.Counters.Deadlocks.Add(1)
	}
	if w.decider.Reserved {
		rt.Control.RollbackKV() // A restart would keep the reservations.
	}
	if err := backOff(ctx, next.MaxDelay); err != nil {
		return err
	}
	_ = rt.Control.rewind(ctx, w.from, retried) // Only a return to a savepoint can fail.
	w.decider.Reserved = false
	if next.ReserveWithin > 0 {
		rt.Tx.Open()
		w.decider.Reserved = rt.reserveTables(ctx, &w.reservation, next.ReserveWithin, next.KeepsLocks)
		if next.KeepsLocks && !w.decider.Reserved {
			return cause
		}
		rt.Tx.RenewTimes()
	}
	return ctx.Err()
}

// backOff sleeps for a random time below limit, which may be 0.
func backOff(ctx context.Context, limit time.Duration) error {
	if limit == 0 {
		return nil
	}
	timer := time.NewTimer(rand.N(limit))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// RunEnd runs COMMIT and ROLLBACK.
func (rt *Retrier) RunEnd(ctx context.Context, t *parser.Transaction) (string, error) {
	tag := "COMMIT"
	if t.Kind == parser.Rollback {
		tag = "ROLLBACK"
	}
	state := rt.Tx.State
	if state == transaction.Idle || state == transaction.Implicit {
		if t.Chain {
			return "", pgerror.Newf(pgerror.NoActiveSQLTransaction,
				"%s AND CHAIN can only be used in transaction blocks", tag)
		}
		if !rt.Dialect.Rules().QuietEnd {
			rt.Notices.Send("WARNING",
				pgerror.New(pgerror.NoActiveSQLTransaction, "there is no transaction in progress"))
		}
	}
	modes := rt.Tx.Modes
	switch {
	case tag == "ROLLBACK":
		rt.Control.Rollback()
	case state == transaction.FailedBlock:
		tag = "ROLLBACK"
		rt.Control.Rollback()
	default:
		if err := rt.runCommit(ctx); err != nil {
			return "", err
		}
	}
	if t.Chain {
		rt.Types.TransactionTime = rt.Types.StatementTime
		rt.Tx.Init()
		rt.Tx.Isolation, rt.Tx.NamedLevel = modes.Isolation, modes.NamedLevel
		rt.Tx.ReadOnly, rt.Tx.Deferrable = modes.ReadOnly, modes.Deferrable
		rt.Tx.State = transaction.InBlock
	}
	return tag, nil
}

// runCommit commits the transaction for a COMMIT statement. If that fails, it ends a transaction block.
func (rt *Retrier) runCommit(ctx context.Context) error {
	if rt.Tx.State != transaction.InBlock {
		return rt.Control.Commit(ctx)
	}
	err := rt.CommitOrReplay(ctx)
	if err == nil {
		return nil
	}
	e := rt.Control.Explain(ctx, err)
	rt.Control.Rollback()
	return e
}
