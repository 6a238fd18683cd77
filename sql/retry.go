package sql

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn"
)

// These limit the automatic retries of a transaction, and the delay before each retry.
const (
	maxRetries   = 1000
	maxRetryTime = 10 * time.Second
	maxBackoff   = 50 * time.Millisecond
)

// withTransactionRetry calls fn. After a retryable error, it restarts the transaction and calls fn again. It retries
// only if the transaction had done no work before fn, because earlier work would be lost, and only if none of the
// output of fn has been sent to the client.
func (s *Session) withTransactionRetry(ctx context.Context, fn func() error) error {
	alone := s.tx.statements == 0 && s.tx.state != failedBlock && len(s.tx.savepoints) == 0 &&
		!(s.tx.state == implicit && s.tx.pipelined)
	state := s.tx.state
	mark, advisory, constraints := s.client.Mark(), s.advisory.serial, s.tx.deferred.Savepoint()
	notifications := s.notifications.mark()
	var began time.Time
	for attempt := 0; ; attempt++ {
		err := fn()
		if err == nil || !alone || !txn.IsRetryable(err) || isAmbiguous(err) || s.tx.irreversible > 0 ||
			s.tx.continued || ctx.Err() != nil || s.deadlockPersists(err) || s.tx.expects(err) {
			return err
		}
		if attempt == 0 {
			began = time.Now()
		}
		if attempt == maxRetries || time.Since(began) > maxRetryTime || !s.client.Rewind(mark) {
			return err
		}
		if err := backoff(ctx, attempt); err != nil {
			return err
		}
		s.advisory.releaseSince(advisory, true)
		s.notifications.rollbackTo(notifications)
		s.restartTransaction(state)
		s.tx.deferred.RollbackTo(constraints)
	}
}

// expects reports whether err is a conflict that the client must see, because it has asked for a stable snapshot.
func (tx *transaction) expects(err error) bool {
	return tx.kv != nil && tx.kv.Options().StableSnapshot && txn.IsRowConflict(err)
}

// deadlockPersists reports whether err is a deadlock that a retry could run into again, because the session holds
// advisory locks that outlast the transaction.
func (s *Session) deadlockPersists(err error) bool {
	return txn.IsDeadlock(err) && len(s.advisory.held) > 0
}

// restartTransaction returns the transaction to its state before the first statement, for a retry.
func (s *Session) restartTransaction(state transactionState) {
	s.auditEnd("rolled back for a retry")
	s.observer.execution.Retries++
	s.rememberTransaction()
	s.portals.resetForRetry()
	s.tx.state, s.tx.retried = state, true
	s.tx.truncateSavepoints(0)
	s.tx.statements, s.tx.changed = 0, s.tx.changed[:0]
	s.tx.deferred.Reset()
	s.tx.largeObjects = nil
	s.sequences.Rewind()
	if s.tx.kv == nil {
		return
	}
	if s.tx.state == idle || s.tx.state == implicit {
		s.tx.state = implicit
		s.settings.rewind(s.tx.settingsBefore)
		s.applySettings()
	}
	if s.tx.ranDDL {
		s.tx.ranDDL = false
		s.rollbackKV()
		s.ensureTxn()
		return
	}
	s.tx.catalog.RolledBack(context.Background())
	s.tx.kv.Restart()
	s.beginCatalog()
	s.publishLocks()
}

// maxStatementRetries limits the retries of one READ COMMITTED statement.
const maxStatementRetries = 10_000

// withStatementRetry runs a statement. At READ COMMITTED it retries the statement if a row that it wants to change or
// lock has changed since its snapshot, provided that none of its output has been sent. A retry takes a new snapshot and
// keeps the locks acquired so far. This replaces PostgreSQL's re-evaluation of single rows (EvalPlanQual). stop is
// called to clean up after each attempt that is retried.
func (s *Session) withStatementRetry(ctx context.Context, stop func(), run func() error) error {
	defer func(outer int64) { s.frame.earlierPortals = outer }(s.frame.earlierPortals)
	s.frame.earlierPortals = s.portals.serial
	if isolationLevel(s.tx.isolation) != kvpb.ReadCommitted || s.tx.state == failedBlock {
		return run()
	}
	s.ensureTxn()
	mark, statements, advisory := s.client.Mark(), s.tx.statements, s.advisory.serial
	before, notifications := s.tx.kv.Savepoint(), s.notifications.mark()
	schema, constraints := s.tx.catalog.Savepoint(), s.tx.deferred.Savepoint()
	settings, portals, largeObjects := s.settings.snapshot(), s.portals.serial, s.tx.largeObjects
	irreversible := s.tx.irreversible
	for attempt := 0; ; attempt++ {
		err := run()
		if err == nil || ctx.Err() != nil || attempt == maxStatementRetries || s.tx.kv == nil ||
			s.tx.irreversible > irreversible || !s.tx.kv.CanRestartStatement(err) || !s.client.Rewind(mark) {
			return err
		}
		stop()
		s.observer.execution.Retries++
		if err := backoff(ctx, attempt); err != nil {
			return err
		}
		s.advisory.releaseSince(advisory, true)
		s.tx.statements, s.tx.retried, s.tx.largeObjects = statements, true, largeObjects
		// The functions that the statement has called may have opened cursors and changed settings.
		s.portals.closeIf(func(p *portal) bool { return p.serial > portals })
		s.settings.rewind(settings)
		s.applySettings()
		s.tx.kv.RestartStatement(before)
		s.tx.catalog.RollbackTo(schema)
		s.notifications.rollbackTo(notifications)
		s.tx.deferred.RollbackTo(constraints)
	}
}

// backoff sleeps before a retry, with exponential backoff and random jitter. The first retry is immediate.
func backoff(ctx context.Context, attempt int) error {
	if attempt == 0 {
		return nil
	}
	limit := min(time.Millisecond<<min(attempt, 10), maxBackoff)
	timer := time.NewTimer(rand.N(limit))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// noteCursorUse is called before a statement moves or closes a portal. A retry of the surrounding statement could not
// restore the portal if it is older than that.
func (s *Session) noteCursorUse(p *portal) {
	if s.calls.depth > 0 && (p.held || p.serial <= s.frame.earlierPortals) {
		s.tx.irreversible++
	}
}

// notePreparedChange is called before PREPARE or DEALLOCATE, which a retry of a surrounding statement cannot undo.
func (s *Session) notePreparedChange() {
	if s.calls.depth > 0 {
		s.tx.irreversible++
	}
}
