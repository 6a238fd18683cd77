package control

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/txn"
)

// Retrier runs the work of a session again after a failure. It gathers the facts, lets an attempt.Decider choose what
// to do, and does that.
type Retrier struct {
	Control *Control
	Client  client.Connection
	Notices *client.Notices
	Guard   *privilege.Guard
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

// Run calls fn, which runs statements of the client. After a conflict it restarts the transaction, replays its earlier
// statements if there are any, and calls fn again. Those are the logged statements, which Record keeps in memory (see
// replay.go). It returns the error of the last attempt, or that of ctx.
func (rt *Retrier) Run(ctx context.Context, fn func() error) error {
	if !rt.Control.Tx.HasWorked() {
		return rt.RunFirst(ctx, attempt.FirstWork, fn)
	}
	defer rt.Control.Sequences.ReturnSpare(ctx)
	return rt.repeat(ctx, attempt.LaterWork, &rt.start, fn)
}

// RunFirst is Run for the first work of a transaction, which has nothing to replay. kind is attempt.FirstWork or
// attempt.Login. If the transaction has done work after all, fn is called only once.
func (rt *Retrier) RunFirst(ctx context.Context, kind attempt.Work, fn func() error) error {
	if !rt.Control.Tx.HasWorked() {
		return rt.RunFromHere(ctx, kind, fn)
	}
	defer rt.Control.Sequences.ReturnSpare(ctx)
	return fn()
}

// RunFromHere is like RunFirst, but a restart keeps all that the transaction has done so far. None of that may have
// used the KV transaction.
func (rt *Retrier) RunFromHere(ctx context.Context, kind attempt.Work, fn func() error) error {
	ctl := rt.Control
	ctl.Tx.BeginImplicit()
	defer ctl.Sequences.ReturnSpare(ctx)
	ctl.mark(&rt.start, wholeTransaction|forRetry)
	ctl.replay.forget(ctl.Account) // The mark includes the effects of the logged statements.
	return rt.repeat(ctx, kind, &rt.start, fn)
}

// CommitOrReplay commits the transaction, and replays it after a conflict. The errors are as for Control.Commit.
func (rt *Retrier) CommitOrReplay(ctx context.Context) error {
	return rt.repeat(ctx, attempt.LaterWork, &rt.start, func() error { return rt.Control.Commit(ctx) })
}

// RunStatement calls fn, which is a statement of the given kind that can be undone and repeated by itself. The errors
// are as for Run.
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
	ctl := rt.Control
	w.began, w.firstFailure = ctl.Types.TransactionTime, time.Now()
	if ctl.Tx.State == transaction.InBlock {
		w.began = ctl.Types.StatementTime
	}
	if w.decider.Work == attempt.LaterWork {
		w.replay = rt.planReplay(w.output)
	}
}

// situation gathers the facts about an attempt that has failed with err.
func (rt *Retrier) situation(ctx context.Context, w *work, err error) attempt.Situation {
	ctl := rt.Control
	failure := failureOf(err)
	if failure == attempt.Permanent {
		return attempt.Situation{Failure: failure}
	}
	restarts := w.from.isWhole()
	if restarts && ctl.Tx.Catalog != nil {
		w.reservation.tables = ctl.Tx.Catalog.AddReservations(w.reservation.tables)
	}
	facts := attempt.Situation{
		Failure: failure, Canceled: ctx.Err() != nil,
		Irreversible:      ctl.Tx.State == transaction.Idle || !ctl.canRetryFrom(w.from),
		Spent:             time.Duration(datetime.TimestampOf(ctl.Types.Clock.TimeOfDay())-w.began) * time.Microsecond,
		SinceFirstFailure: time.Since(w.firstFailure),
		Transaction: attempt.Transaction{
			InBlock: ctl.Tx.State == transaction.InBlock, Alone: ctl.Tx.AutoCommits(), Slow: ctl.Tx.Slow,
			StableSnapshot: ctl.Tx.HasStableSnapshot(),
			ChangedModes:   ctl.Tx.Modes != w.from.transaction.modes,
			ChangedSchema:  ctl.Tx.RanDDL, Migration: ctl.Tx.IsMigration(),
		},
		Locks: attempt.Locks{
			LockedRows: ctl.Tx.LockedRows, Reservable: len(w.reservation.tables) > 0, Youngest: isYoungest(err),
			HoldsAdvisoryLock: ctl.Advisory.HoldsAny(), TookAdvisoryLock: ctl.tookAdvisoryLock(w.from),
		},
	}
	if w.replay != nil {
		_, buffered := rt.Client.Output(w.replay.first, w.replay.first)
		facts.Logged, facts.Delivered = buffered && !ctl.Tx.Unreplayable, w.replay.delivered > 0
		facts.Verifiable = rt.mayVerifyResults() && !ctl.Portals.AnyCursor() // A function may have moved the cursor.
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
	ctl := rt.Control
	if ctl.rewind(ctx, w.from, retried) != nil {
		return false, cause
	}
	if deadlock, ok := errors.AsType[*kvpb.TransactionAbortedError](cause); ok && next.UnlessHeld {
		table, _, _, _ := keys.DecodeIndex(deadlock.Cycle[0].Wait.Key)
		if ctl.Tx.Catalog.Locker().HasAny(lock.ID(table)) {
			return false, cause
		}
	}
	rt.Client.Rewind(w.output) // Discard the attempt's notices, unless they have been sent.
	if err := backOff(ctx, next.MaxDelay); err != nil {
		return false, err
	}
	if next.NewSnapshot {
		if err := ctl.Tx.BeginStatement(ctx); err != nil {
			return false, err
		}
		ctl.mark(w.from, forRetry)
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
	ctl := rt.Control
	if txn.IsDeadlock(cause) {
		ctl.Counters.Deadlocks.Add(1)
	}
	// A restart would keep the reservations. After an advisory lock it releases the row locks, and other transactions
	// should not have to wait for that until the end of the pause.
	if w.decider.Reserved || ctl.tookAdvisoryLock(w.from) {
		ctl.Audit.EndTransaction(endedByRetry)
		ctl.RollbackKV()
		ctl.Advisory.ReleaseSince(w.from.advisory, false)
	}
	if err := backOff(ctx, next.MaxDelay); err != nil {
		return err
	}
	_ = ctl.rewind(ctx, w.from, retried) // Only a return to a savepoint can fail.
	w.decider.Reserved = false
	if next.ReserveWithin > 0 {
		ctl.Tx.Open()
		w.decider.Reserved = rt.reserveTables(ctx, &w.reservation, next.ReserveWithin, next.KeepsLocks)
		if next.KeepsLocks && !w.decider.Reserved {
			return cause
		}
		ctl.Tx.RenewTimes()
	}
	return ctx.Err()
}

// backOff sleeps for a random time below limit, which may be 0.
func backOff(ctx context.Context, limit time.Duration) error {
	if limit == 0 {
		return nil
	}
	return hlc.Sleep(ctx, rand.N(limit))
}

// RunEnd runs COMMIT and ROLLBACK. It returns error 25P01 for AND CHAIN outside a block, and the errors of
// Control.Commit.
func (rt *Retrier) RunEnd(ctx context.Context, t *parser.Transaction) (string, error) {
	ctl := rt.Control
	tag := "COMMIT"
	if t.Kind == parser.Rollback {
		tag = "ROLLBACK"
	}
	state := ctl.Tx.State
	if state == transaction.Idle || state == transaction.Implicit {
		if t.Chain {
			return "", pgerror.Newf(pgerror.NoActiveSQLTransaction,
				"%s AND CHAIN can only be used in transaction blocks", tag)
		}
		if !ctl.Dialect.Rules().QuietEnd {
			rt.Notices.Send("WARNING",
				pgerror.New(pgerror.NoActiveSQLTransaction, "there is no transaction in progress"))
		}
	}
	modes := ctl.Tx.Modes
	switch {
	case tag == "ROLLBACK":
		ctl.Rollback()
	case state == transaction.FailedBlock:
		tag = "ROLLBACK"
		ctl.Rollback()
	default:
		if err := rt.runCommit(ctx); err != nil {
			return "", err
		}
	}
	if t.Chain {
		ctl.Types.TransactionTime = ctl.Types.StatementTime
		ctl.Tx.Init()
		ctl.Tx.Isolation, ctl.Tx.NamedLevel = modes.Isolation, modes.NamedLevel
		ctl.Tx.ReadOnly, ctl.Tx.Deferrable = modes.ReadOnly, modes.Deferrable
		ctl.Tx.State = transaction.InBlock
	}
	return tag, nil
}

// runCommit commits the transaction for a COMMIT statement. If that fails, it ends a transaction block.
func (rt *Retrier) runCommit(ctx context.Context) error {
	ctl := rt.Control
	if ctl.Tx.State != transaction.InBlock {
		return ctl.Commit(ctx)
	}
	err := rt.CommitOrReplay(ctx)
	if err == nil {
		return nil
	}
	e := ctl.ClientError(ctx, err)
	ctl.Rollback()
	return e
}
