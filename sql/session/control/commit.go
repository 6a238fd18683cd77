package control

import (
	"context"
	"errors"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/listen"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/txn"
)

// maxSchemaCommitWait bounds each lock wait in the commit of a schema change. That commit has locked the schema epoch,
// so all other schema changes wait for it. It therefore fails with a retryable error instead of waiting longer.
const maxSchemaCommitWait = 2 * time.Second

// Commit commits the transaction. After an error the transaction is still open, and the caller must retry it or roll it
// back.
func (ctl *Control) Commit(ctx context.Context) error {
	if ctl.TakeFault != nil {
		return ctl.commitWithFaults(ctx)
	}
	return ctl.CommitBy(ctx, ctl.commitAndListen)
}

// CommitBy is Commit with a function that ends the KV transaction, which either commits or prepares it.
func (ctl *Control) CommitBy(ctx context.Context, end func(context.Context) error) error {
	if err := ctl.Portals.MaterializeHoldable(ctx, ctl.Gate.TakeTicket); err != nil {
		return err
	}
	impatient := false // set if maxSchemaCommitWait applies
	if ctl.Tx.KV != nil {
		if err := ctl.CheckDeferred(ctx, true); err != nil {
			return err
		}
		if err := ctl.keepSequenceOrder(ctx); err != nil {
			return err
		}
		ctl.Tx.AllowBackdatingOfReport()
		if err := ctl.EndTemporary(ctx); err != nil {
			return err
		}
		ctl.Portals.StopBeforeCommit()
		if err := ctl.Tx.Catalog.MarkRewrites(ctx, ctl.Tx.Changed); err != nil {
			return err
		}
		if err := ctl.Tx.Catalog.BeforeCommit(ctx); err != nil {
			return err
		}
		if err := ctl.announceCommit(ctx); err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		// The commit may wait for locks, so it honors lock_timeout and cancellation. If it is interrupted, Txn.Commit
		// finds out whether it took effect.
		timeout := ctl.Settings.Current.LockTimeout
		impatient = ctl.Tx.Catalog.Changed() && (timeout == 0 || timeout > maxSchemaCommitWait)
		if impatient {
			timeout = maxSchemaCommitWait
		}
		ctl.Tx.KV.SetLockTimeout(timeout)
	}
	if ctl.Announce != nil && (ctl.Notifications.HasPending() || (ctl.Tx.KV != nil && ctl.Tx.KV.HasWrites())) {
		if err := ctl.Announce(ctx); err != nil {
			return err
		}
	}
	if err := end(ctx); err != nil {
		if impatient && errors.As(err, new(*kvpb.LockNotAvailableError)) && !client.IsAmbiguous(err) {
			return ctl.Tx.Catalog.StaleDescriptorError(0)
		}
		if client.IsAmbiguous(err) {
			ctl.Audit.EndTransaction("unknown")
			ctl.Tx.EndTransactionID(transaction.UnknownOutcomeDelay)
		}
		return err
	}
	if ctl.Tx.KV != nil {
		ctl.Audit.EndTransaction("committed")
		ctl.Tx.Catalog.Committed(ctx)
		ctl.Counters.AddCommit(ctl.Tx.Changed)
		if len(ctl.Tx.Changed) > 0 {
			ctl.Vacuum.Add(ctl.Tx.Changed)
		}
	}
	ctl.Portals.AfterCommit()
	ctl.Settings.Commit()
	ctl.finishTransaction()
	return nil
}

// commitAndListen is commitKV with the effects of LISTEN and UNLISTEN.
func (ctl *Control) commitAndListen(ctx context.Context) error {
	err := ctl.Notifications.BeforeCommit(ctx)
	if err == nil {
		err = ctl.commitKV(ctx)
	}
	ctl.Notifications.AfterCommit(err == nil)
	return err
}

// commitKV commits the KV transaction, if there is one. The notifications and the record of the outcome, which
// pg_xact_status reads, are written as a part of the commit.
func (ctl *Control) commitKV(ctx context.Context) error {
	kv := ctl.Tx.KV
	addsWrites := ctl.Notifications.HasPending() || ctl.Tx.IsTracked()
	if kv != nil {
		if addsWrites && kv.HasWrites() {
			return ctl.addWritesAndCommit(ctx, kv)
		}
		if err := kv.Commit(ctx); err != nil {
			return err
		}
	}
	if !addsWrites {
		return nil
	}
	// They are the only writes. They get a KV transaction of their own, so that the transaction may be read-only, and
	// cannot fail because what it has read has changed.
	return ctl.Tx.Cluster.DB.Run(ctx, txn.Options{Name: "notify"}, ctl.addWritesAndCommit)
}

func (ctl *Control) addWritesAndCommit(ctx context.Context, t *txn.Txn) error {
	if err := ctl.Tx.RecordCommit(ctx, t); err != nil {
		return err
	}
	var err error
	if ctl.Notifications.HasPending() {
		err = ctl.Notifications.CommitPending(ctx, t)
	} else {
		err = t.Commit(ctx)
	}
	if err == nil {
		ctl.Tx.EndTransactionIDAt(t.CommitTimestamp())
	}
	return err
}

// Rollback rolls back the transaction, closes its portals and restores the settings.
func (ctl *Control) Rollback() {
	if ctl.Tx.State == transaction.Idle {
		ctl.Tx.StartSettings = ctl.Settings.Snapshot() // There is nothing to undo except portals.
	}
	ctl.rewindToStart(rolledBack)
	ctl.finishTransaction()
}

// RollbackKV rolls back the KV transaction and releases its locks, without changing the SQL transaction state.
func (ctl *Control) RollbackKV() {
	ctl.Audit.EndTransaction("rolled back")
	if ctl.Tx.KV == nil {
		return
	}
	ctl.Counters.Rollbacks.Add(1)
	ctl.Observer.EndTransaction()
	ctl.Tx.DiscardKV()
}

// finishTransaction returns the session to the idle state after a commit or a rollback.
func (ctl *Control) finishTransaction() {
	ctl.Notifications.RollbackTo(listen.Mark{})
	if ctl.Tx.KV != nil {
		ctl.Observer.EndTransaction()
	}
	ctl.Tx.End()
	ctl.Dialect.AfterTransaction()
	ctl.truncateSavepoints(0)
	ctl.undoErr = nil
	ctl.replay.forget(ctl.Account)
	ctl.Sequences.EndTransaction()
	ctl.Advisory.EndTransaction()
	ctl.Settings.Apply()
}

// SetModes sets the modes of the current transaction, for BEGIN and SET TRANSACTION. It returns the errors of
// transaction.Transaction.ChangeModes and of the operand of AS OF SYSTEM TIME.
func (ctl *Control) SetModes(ctx context.Context, m *parser.TransactionModes) error {
	if err := ctl.Tx.ChangeModes(m); err != nil || m.AsOf == nil {
		return err
	}
	return ctl.setAsOf(ctx, m.AsOf)
}

// keepSequenceOrder is called before a commit. In PostgreSQL a serializable transaction sees only transactions that
// drew their sequence values before it drew its own, because they had committed before its snapshot. An application can
// therefore take the row with the highest ID for the newest. Two of Cairn's liberties would break that order:
//
//   - The snapshot can move, for example after a wait for a row. If the transaction has then read rows from after its
//     first draw, and another session has drawn since, it fails with a retryable error. Merely adding to a counter
//     does not count as reading it.
//   - The commit timestamp can precede the draws. A transaction of several statements avoids that if it can.
func (ctl *Control) keepSequenceOrder(ctx context.Context) error {
	ctl.Sequences.ReturnSpare(ctx)
	kv := ctl.Tx.KV
	if ctl.Tx.FirstDraw.IsEmpty() || kv.Options().Isolation != kvpb.Serializable || !kv.HasWrites() {
		return nil
	}
	if !ctl.Tx.AutoCommits() {
		kv.CommitLate()
	}
	// Constraint checks look beyond the snapshot, but do not show the client what they find.
	if kv.NewestShown().Min(kv.TimestampOf(nil)).LessEq(ctl.Tx.FirstDraw) {
		return nil
	}
	overtaken, err := ctl.Sequences.Overtaken(ctx)
	if err == nil && overtaken {
		return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}
	}
	return err
}

// announceCommit calls feature.Command.BeforeCommit if the session runs a command and the commit has an effect.
func (ctl *Control) announceCommit(ctx context.Context) error {
	c := ctl.Command
	if c == nil || ctl.Tx.KV.Options().ReadOnly {
		return nil
	}
	if !ctl.Tx.KV.HasWrites() && !ctl.Notifications.HasPending() {
		return nil
	}
	// Statements remain only during an explicit COMMIT, unless the dialect has divided the query string.
	undivided := !ctl.Dialect.Rules().SeparateStatements && dialect.SwitchLength(c.SQL) == 0
	return c.BeforeCommit(ctx, ctl.Tx.KV, undivided && !ctl.Tx.InRoutine() && len(ctl.Statements.Remaining) <= 1)
}

// CheckDeferred runs the pending checks of the constraints that are now immediate, or of all constraints if atEnd is
// set. It returns the errors of the constraints and their triggers.
func (ctl *Control) CheckDeferred(ctx context.Context, atEnd bool) error {
	if ctl.Tx.Deferred.IsEmpty() {
		return nil
	}
	if err := ctl.Gate.TakeTicket(ctx); err != nil {
		return err
	}
	var env exec.Env
	ctl.Env.Fill(&env)
	err := ctl.Tx.Deferred.Check(ctx, &env, atEnd)
	if ctl.Tx.DeferredChecks {
		return exec.AfterDeferredChecks(err)
	}
	return err
}
