package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/txn"
)

// A long statement that reads a busy table would fail its validation in every attempt. After two conflicts, or one if
// it is slow, the session therefore reserves the statement's tables before it tries again: it takes table locks that
// make their writers wait. Nothing that the statement reads can change then, so it succeeds.
//
// The client has not asked for these locks, so they must not fail another transaction or block it indefinitely:
//
//   - The transaction has txn.Expendable priority, which makes it the victim of any deadlock.
//   - It holds nothing else while it waits for the locks, and it waits only for a limited time. Without them, the
//     statement runs as before.
//   - In a block, the locks end with the statement.

const (
	// conflictsBeforeReserving is the number of attempts that run without a reservation.
	conflictsBeforeReserving = 2
	// minTimeBeforeReserving exempts short statements, for which some more attempts cost less than the locks do.
	minTimeBeforeReserving = 200 * time.Millisecond
	// slowAttempt is the duration of a first attempt that is too costly to repeat without a reservation.
	slowAttempt = 2 * time.Second
	// minReservationWait is the least time for which a statement waits for its tables. It otherwise waits for as long
	// as it has run, so that the limit doubles with each failure.
	minReservationWait = 2 * time.Second
)

// needsReservation reports whether the attempt after the error err should reserve its tables. spent is the time since
// the first attempt began.
func (r *retrier) needsReservation(err error, spent time.Duration) bool {
	tx := &r.s.tx
	switch {
	case r.failures < conflictsBeforeReserving && spent < slowAttempt:
		return false
	case spent < minTimeBeforeReserving || len(r.tables) == 0:
		return false
	case r.s.advisory.serial != tx.attempt.advisory:
		return false // The wait for an advisory lock is not expendable, so it could fail another transaction.
	case tx.transactionModes != tx.attempt.transaction.modes:
		return false // SET TRANSACTION must run before the KV transaction begins.
	}
	return txn.IsRowConflict(err) || r.reserved
}

// reserveTables replaces the KV transaction, which must have done no work, by one that has reserved the tables. If that
// does not succeed within the time limit, it returns false and leaves an ordinary transaction. It may reorder tables.
func (s *Session) reserveTables(ctx context.Context, tables []catalog.TableUse, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		s.discardKV()
		s.beginTxn(txn.Expendable)
		locked, err := s.reserveInOrder(ctx, tables)
		if err == nil {
			return true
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

// reserveInOrder returns the number of tables that it has reserved.
func (s *Session) reserveInOrder(ctx context.Context, tables []catalog.TableUse) (int, error) {
	if err := s.openSchema(ctx); err != nil {
		return 0, err
	}
	for i, u := range tables {
		if err := s.tx.catalog.Reserve(ctx, u); err != nil {
			return i, err
		}
	}
	return len(tables), nil
}
