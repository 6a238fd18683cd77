package control

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/session/transaction"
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

// reservation holds the tables that a piece of work may reserve.
type reservation struct {
	// tables are the locks that would have protected the failed attempts.
	tables []lock.Request
	// lapse is the end of the reservations for which the user has no privilege, in all attempts.
	lapse time.Time
}

// timeToCommit is how long the reservations of a block outlast their statement.
const timeToCommit = time.Second

// limitReservations makes the reservations end soon if the transaction continues as a block.
func (rt *Retrier) limitReservations(r *reservation) {
	ctl := rt.Control
	if !r.lapse.IsZero() && ctl.Tx.State == transaction.InBlock && ctl.Tx.Catalog != nil {
		ctl.Tx.Catalog.Locker().EndReservations(timeToCommit)
	}
}

// reserveTables replaces the KV transaction, which must have done no work, by one that has reserved the tables. If that
// does not succeed within the time limit, it returns false and leaves an ordinary transaction. With keepsLocks it
// uses the restarted transaction instead, which must be rolled back after a failure.
func (rt *Retrier) reserveTables(ctx context.Context, r *reservation, limit time.Duration, keepsLocks bool) bool {
	ctl := rt.Control
	tables := r.tables
	if r.lapse.IsZero() {
		r.lapse = time.Now().Add(ctl.Settings.Current.MaxReservationTime)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		if !keepsLocks {
			ctl.Tx.DiscardKV()
			ctl.Tx.Open()
		}
		ctl.Tx.KV.MakeExpendable()
		locked, err := rt.reserveInOrder(ctx, tables, r.lapse)
		if err == nil || keepsLocks {
			return err == nil
		}
		if !txn.IsDeadlock(err) || ctx.Err() != nil {
			ctl.Tx.DiscardKV()
			ctl.Tx.Open()
			return false
		}
		// A writer of this table may need one of the earlier ones, so follow its order.
		awaited := tables[locked]
		tables = slices.Insert(slices.Delete(tables, locked, locked+1), 0, awaited)
	}
}

// reserveInOrder returns the number of tables that it has dealt with.
func (rt *Retrier) reserveInOrder(ctx context.Context, tables []lock.Request, lapse time.Time) (int, error) {
	ctl := rt.Control
	if err := ctl.Tx.OpenSchema(ctx); err != nil {
		return 0, err
	}
	for i, u := range tables {
		privileged, err := rt.mayBlockWriters(ctx, catalog.ID(u.ID))
		switch {
		case err != nil:
		case privileged:
			err = ctl.Tx.Catalog.Locker().Reserve(ctx, u)
		case time.Now().Before(lapse):
			err = ctl.Tx.Catalog.Locker().ReserveUntil(ctx, u, lapse)
		}
		if err != nil {
			return i, err
		}
	}
	return len(tables), nil
}

// mayBlockWriters reports whether the current user may lock a table in a strong mode, directly or through an ancestor.
func (rt *Retrier) mayBlockWriters(ctx context.Context, id catalog.ID) (bool, error) {
	rights, err := rt.Guard.Rights(ctx)
	if err != nil {
		return false, err
	}
	t, err := rt.Control.Tx.Catalog.Unlocked().TableByID(ctx, id)
	if err != nil {
		return false, err
	}
	ancestors, err := catalog.Ancestors(ctx, rt.Control.Tx.Catalog.Unlocked(), t)
	mayLock := func(t *catalog.Table) bool { return rights.May(t, StrongLockPrivileges) }
	return mayLock(t) || slices.ContainsFunc(ancestors, mayLock), err
}

// StrongLockPrivileges each allow LOCK TABLE in the modes that block writers.
const StrongLockPrivileges = catalog.MayUpdate | catalog.MayDelete | catalog.MayTruncate | catalog.MayMaintain
