package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/txn"
)

// A long statement that reads a busy table would fail its validation in every attempt. After two conflicts, or one if
// it is slow, the session therefore reserves the statement's tables before it tries again: it takes table locks that
// make their writers wait. Nothing that the statement reads can change then, so it succeeds.
//
// The client has not asked for these locks, so they must not fail another transaction or block it indefinitely:
//
//   - The transaction has txn.Expendable priority, which makes it the victim of any deadlock.
//   - It waits only for a limited time, and holds nothing else meanwhile except in a replay. Without the locks, the
//     statement runs as before.
//   - In a block, the locks end shortly after the statement.
//   - If the user could not lock a table with LOCK TABLE, that lock ends after max_reservation_time. The statement
//     continues, because it is the validation of its reads that makes it serializable.

const (
	// conflictsBeforeReserving is the number of attempts that run without a reservation.
	conflictsBeforeReserving = 2
	// minTimeBeforeReserving exempts short statements, for which some more attempts cost less than the locks do.
	minTimeBeforeReserving = 200 * time.Millisecond
	// slowAttempt is the duration of a first attempt that is too costly to repeat without a reservation.
	slowAttempt = 2 * time.Second
	// A statement waits for its tables for as long as it has run, within these limits. Other writers wait behind it.
	minReservationWait, maxReservationWait = 2 * time.Second, 5 * time.Second
	// timeToCommit is how long the reservations of a block outlast their statement.
	timeToCommit = time.Second
	// slowStatement is the duration of a statement, without its lock waits, from which a replay may reserve tables.
	slowStatement = time.Second
	// closedAge is the age at which ranges have closed a transaction's timestamp, so that it cannot commit there.
	closedAge = 3 * time.Second
)

// validateIfSlow is called at the end of a client's statement, before its result is complete. If a serializable block
// will have to validate its reads at the commit, it does so now, while the statement can still be retried.
func (s *Session) validateIfSlow(ctx context.Context) error {
	tx := &s.tx
	if tx.state != inBlock || tx.kv == nil || tx.namedLevel || tx.kv.Options().Isolation != kvpb.Serializable {
		return nil
	}
	worked := time.Duration(s.server.now()-s.types.StatementTime)*time.Microsecond - s.activity.waits.Total()
	tx.slow = tx.slow || worked >= slowStatement
	if worked >= closedAge && tx.kv.HasWrites() {
		s.allowBackdatingOfReport()
		return tx.kv.MoveToPresent(ctx)
	}
	return nil
}

// isMigration reports whether the transaction is a block that changes the schema of other sessions.
func (tx *transaction) isMigration() bool {
	return tx.state == inBlock && tx.catalog != nil && tx.catalog.ChangesSharedSchema()
}

// needsReservation reports whether the attempt after the error err should reserve its tables. spent is the time since
// the first attempt began.
func (r *retrier) needsReservation(err error, spent time.Duration) bool {
	tx := &r.s.tx
	isWorthwhile := spent >= slowAttempt || tx.isMigration() ||
		(r.failures >= conflictsBeforeReserving && spent >= minTimeBeforeReserving)
	switch {
	case !isWorthwhile || len(r.tables) == 0:
		return false
	case r.s.attemptTookAdvisoryLock():
		return false // The wait for an advisory lock is not expendable, so it could fail another transaction.
	case tx.transactionModes != tx.attempt.transaction.modes:
		return false // SET TRANSACTION must run before the KV transaction begins.
	}
	return txn.IsRowConflict(err) || r.reserved
}

// reserveTables replaces the KV transaction, which must have done no work, by one that has reserved the tables. If that
// does not succeed within the time limit, it returns false and leaves an ordinary transaction. With keepsLocks it
// uses the restarted transaction instead, which must be rolled back after a failure.
func (r *retrier) reserveTables(ctx context.Context, limit time.Duration, keepsLocks bool) bool {
	s, tables := r.s, r.tables
	if r.lapse.IsZero() {
		r.lapse = time.Now().Add(s.settings.current.MaxReservationTime)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		if !keepsLocks {
			s.discardKV()
			s.ensureTxn()
		}
		s.tx.kv.MakeExpendable()
		locked, err := r.reserveInOrder(ctx, tables, r.lapse)
		if err == nil || keepsLocks {
			return err == nil
		}
		if !txn.IsDeadlock(err) || ctx.Err() != nil {
			s.discardKV()
			s.ensureTxn()
			return false
		}
		// A writer of this table may need one of the earlier ones, so follow its order.
		awaited := tables[locked]
		tables = slices.Insert(slices.Delete(tables, locked, locked+1), 0, awaited)
	}
}

// reserveInOrder returns the number of tables that it has dealt with.
func (r *retrier) reserveInOrder(ctx context.Context, tables []lock.Request, lapse time.Time) (int, error) {
	s := r.s
	if err := s.openSchema(ctx); err != nil {
		return 0, err
	}
	for i, u := range tables {
		privileged, err := r.mayBlockWriters(ctx, catalog.ID(u.ID))
		switch {
		case err != nil:
		case privileged:
			err = s.tx.catalog.Locker().Reserve(ctx, u)
		case time.Now().Before(lapse):
			err = s.tx.catalog.Locker().ReserveUntil(ctx, u, lapse)
		}
		if err != nil {
			return i, err
		}
	}
	return len(tables), nil
}

// mayBlockWriters reports whether the current user may lock a table in a strong mode, directly or through an ancestor.
func (r *retrier) mayBlockWriters(ctx context.Context, id catalog.ID) (bool, error) {
	s := r.s
	rights, err := s.Rights(ctx)
	if err != nil {
		return false, err
	}
	t, err := s.tx.catalog.Unlocked().TableByID(ctx, id)
	if err != nil {
		return false, err
	}
	ancestors, err := catalog.Ancestors(ctx, s.tx.catalog.Unlocked(), t)
	mayLock := func(t *catalog.Table) bool { return rights.May(t, strongLockPrivileges) }
	return mayLock(t) || slices.ContainsFunc(ancestors, mayLock), err
}
