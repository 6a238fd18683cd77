package host

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// AdvisoryLocks implements types.AdvisoryFunctions, which documents the methods.
type AdvisoryLocks struct {
	Notices   *client.Notices
	Advisory  *advisory.Locks
	Settings  *scope.Settings
	Tx        *transaction.Transaction
	Monitor   *monitor.Monitor
	Sequences *catalog.SequenceState
}

// qualifiedLock adds the current database to the key of an advisory lock.
func (af *AdvisoryLocks) qualifiedLock(l types.AdvisoryLock) catalog.AdvisoryLock {
	af.Tx.Open()
	named := catalog.AdvisoryLock{Form: l.Form, Number: l.Number, Shared: l.Shared}
	if d := af.Tx.Catalog.CurrentDatabase(); d != nil {
		named.Database = d.ID
	}
	return named
}

func (af *AdvisoryLocks) AdvisoryLock(ctx context.Context, request types.AdvisoryLock) (bool, error) {
	if af.Tx.InRoutine() { // Forwarding the routine later would release the lock and acquire it again.
		if err := af.Tx.BeforeTie(); err != nil {
			return false, err
		}
	}
	lock := af.qualifiedLock(request)
	o := txn.SessionLockOptions{Shared: lock.Shared, Timeout: af.Settings.Current.LockTimeout}
	o.Companions = af.Tx.KV.AsCompanion()
	if request.Try {
		o.Wait, o.Timeout = kvpb.WaitError, 0
	}
	isNew, err := af.Advisory.Acquire(ctx, lock, request.Transaction, o)
	switch {
	case request.Try && errors.As(err, new(*kvpb.LockNotAvailableError)):
		return false, nil
	case err != nil && (ctx.Err() != nil || txn.IsLockLost(err)):
		return false, err
	case err != nil:
		// The error must not look retryable, because retrying the session's transaction would not help.
		e := client.Error(err)
		af.Monitor.DescribeBlockers(ctx, err, e)
		return false, e
	case isNew:
		af.Advisory.Protect(af.Tx.KV)
		af.followEarlierHolders(ctx)
	}
	return true, nil
}

// followEarlierHolders orders the transaction after those that have held an advisory lock which it has just acquired.
func (af *AdvisoryLocks) followEarlierHolders(ctx context.Context) {
	if !faultinject.Broken(faultinject.AdvisoryLocksOrderCommits) {
		af.Tx.KV.CommitAfterPresent() // The grant has moved the clock past the commits of the earlier holders.
	}
	af.Sequences.ReturnSpare(ctx)
	// The previous holder of the advisory lock may have committed after this transaction began. Renew moves the
	// snapshot to the present if nothing has been read at it yet, so that this transaction sees that holder's writes.
	// After a nextval, that would fail every holder in turn, because a commit checks the order of sequence values.
	if af.Tx.FirstDraw.IsEmpty() || af.Tx.KV.Options().Isolation.IsWeak() {
		af.Tx.KV.Renew()
	}
}

func (af *AdvisoryLocks) AdvisoryUnlock(ctx context.Context, request types.AdvisoryLock) (bool, error) {
	lock := af.qualifiedLock(request)
	if err := af.Advisory.Confirm(ctx); err != nil {
		return false, err
	}
	released := af.Advisory.Release(ctx, lock)
	if !released {
		af.Notices.Send("WARNING",
			pgerror.Newf(pgerror.Warning, "you don't own a lock of type %s", lock.Mode()))
	}
	return released, nil
}

func (af *AdvisoryLocks) AdvisoryUnlockAll(ctx context.Context) { af.Advisory.ReleaseAll(ctx) }
