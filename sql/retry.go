package sql

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/txn"
)

// These limit the automatic retries of a transaction, and the delay before each retry. The first minRetries are made
// however long they take.
const (
	minRetries   = 3
	maxRetries   = 1000
	maxRetryTime = 10 * time.Second
	maxBackoff   = 50 * time.Millisecond
)

// withTransactionRetry calls fn. After a retryable error, it restarts the transaction and calls fn again. It retries
// only if the transaction had done no work before fn, because earlier work would be lost, and only if none of the
// output of fn has been sent to the client.
func (s *Session) withTransactionRetry(ctx context.Context, fn func() error) error {
	s.beginImplicit()
	defer s.sequences.ReturnSpare(ctx)
	if s.tx.statements > 0 || s.tx.state == failedBlock || len(s.tx.savepoints) > 0 ||
		s.tx.state == implicit && s.tx.pipelined {
		return fn()
	}
	s.mark(&s.tx.attempt, wholeTransaction|forRetry)
	s.tx.replay.forgetSteps() // The mark includes their effects.
	output, r := s.client.Mark(), retrier{s: s}
	for {
		err := fn()
		if err == nil || !r.mayRetry(ctx, err) || s.tx.expects(err) || !s.client.Rewind(output) {
			r.limitReservations()
			return err
		}
		if err := r.restart(ctx, err, false); err != nil {
			return err
		}
	}
}

// retrier decides whether and how a transaction is tried again from transaction.attempt.
type retrier struct {
	s        *Session
	failures int
	// began is the timestamptz at which the first attempt began, and firstFailure is when it failed.
	began        int64
	firstFailure time.Time
	// tables are the locks that would have protected the failed attempts, and reserved is set if this attempt has them.
	tables   []lock.Request
	reserved bool
	// lapse is the end of the reservations for which the user has no privilege, in all attempts.
	lapse time.Time
}

// mayRetry reports whether the transaction should be retried after err.
func (r *retrier) mayRetry(ctx context.Context, err error) bool {
	s := r.s
	if !txn.IsRetryable(err) || isAmbiguous(err) || ctx.Err() != nil || s.tx.state == idle ||
		!s.canRetryFrom(&s.tx.attempt) || s.deadlockPersists(err) && !r.reserved {
		return false
	}
	return r.failures < minRetries || r.failures < maxRetries && time.Since(r.firstFailure) < maxRetryTime
}

// restart prepares the next attempt after err. It fails if ctx ends. keepsLocks is set if the client relies on the
// transaction's locks, in which case it also fails if it cannot reserve the tables.
func (r *retrier) restart(ctx context.Context, err error, keepsLocks bool) error {
	s := r.s
	if r.failures == 0 {
		r.began, r.firstFailure = s.types.TransactionTime, time.Now()
		if s.tx.state == inBlock {
			r.began = s.types.StatementTime
		}
	}
	r.failures++
	if txn.IsDeadlock(err) {
		s.counters.Deadlocks.Add(1)
	}
	if s.tx.catalog != nil {
		r.tables = s.tx.catalog.AddReservations(r.tables)
	}
	spent := time.Duration(s.server.now()-r.began) * time.Microsecond
	keepsLocks = keepsLocks && !s.tx.ranDDL // See restartTransaction.
	reserve := (!keepsLocks || s.tx.slow) && r.needsReservation(err, spent)
	if r.reserved {
		s.rollbackKV() // A restart would keep the reservations.
	}
	if err := backoff(ctx, r.failures-1); err != nil {
		return err
	}
	_ = s.rewind(ctx, &s.tx.attempt, retried) // Only a return to a savepoint can fail.
	r.reserved = false
	if reserve {
		s.ensureTxn()
		r.reserved = r.reserveTables(ctx, min(max(spent, minReservationWait), maxReservationWait), keepsLocks)
		if keepsLocks && !r.reserved {
			return err
		}
		s.renewTimes()
	}
	return ctx.Err()
}

// limitReservations makes the reservations end soon if the transaction continues as a block.
func (r *retrier) limitReservations() {
	if tx := &r.s.tx; !r.lapse.IsZero() && tx.state == inBlock && tx.catalog != nil {
		tx.catalog.Locker().EndReservations(timeToCommit)
	}
}

// isRetrySafe reports whether a rewind undoes everything that a utility statement does by itself. Such a statement
// calls preventRetry in the cases that are exceptions.
func isRetrySafe(n parser.Node) bool {
	switch n := n.(type) {
	case *parser.Transaction:
		return n.Kind != parser.CommitPrepared && n.Kind != parser.RollbackPrepared
	case *parser.Discard:
		return n.Target != "sequences" // DISCARD ALL is alone in its transaction, and has the same effect twice.
	case *parser.Set, *parser.SetVariables, *parser.SetConstraints, *parser.Use, *parser.Show, *parser.Explain,
		*parser.Prepare, *parser.Execute, *parser.DeclareCursor, *parser.Fetch, *parser.CloseCursor, *parser.Copy,
		*parser.Vacuum, *parser.Maintenance, *parser.LockTable, *parser.LockTables, *parser.Listen, *parser.Do,
		*parser.CallProcedure:
		return true
	}
	return false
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

// attemptTookAdvisoryLock reports whether the transaction's current attempt has acquired an advisory lock.
func (s *Session) attemptTookAdvisoryLock() bool { return s.advisory.serial != s.tx.attempt.advisory }

// restartTransaction begins the transaction again at the present time, as if the client had. If it can, it restarts the
// KV transaction instead of replacing it, because the locks of the failed attempt help the next one to succeed.
func (s *Session) restartTransaction(to *transactionMark) {
	s.audit.endTransaction("rolled back for a retry")
	s.observer.execution.Retries++
	s.observer.rememberTransaction()
	// Keeping row locks while the advisory locks are released would invert the order in which the client takes them.
	if s.tx.ranDDL || s.tx.transactionModes != to.modes || s.attemptTookAdvisoryLock() {
		s.rollbackKV()
	}
	s.tx.state, s.tx.transactionModes, s.tx.retried = to.state, to.modes, true
	s.tx.truncateSavepoints(0)
	s.endTransactionID(0)
	s.tx.beginAttempt()
	s.activity.xid.Store(0)
	s.renewTimes()
	if s.tx.kv != nil {
		s.tx.catalog.RolledBack(context.Background())
		s.tx.kv.Restart()
		s.beginCatalog()
		s.publishLocks()
	}
}

// renewTimes sets now() and statement_timestamp() to the present, for a retry.
func (s *Session) renewTimes() {
	now := s.server.now()
	s.types.TransactionTime, s.types.StatementTime = now, now
	if s.tx.asOf.IsEmpty() {
		s.types.ExpiryTime = now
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
