package sql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// advisoryLocks tracks a session's advisory locks. As in PostgreSQL, a lock can be acquired several times, for the
// session or for the transaction, and is held until every acquisition has been released. The locks themselves are held
// by kvLocks, outside the session's transaction.
type advisoryLocks struct {
	account  *types.Account
	activity *activity

	kvLocks *txn.SessionLocks // nil before the first lock
	holds   []advisoryHold    // in the order of their serial numbers
	serial  int64             // the serial number of the latest acquisition
	bytes   int64             // the memory charged for holds
}

// advisoryHold is one acquisition of an advisory lock.
type advisoryHold struct {
	lock        catalog.AdvisoryLock
	transaction bool // released at the end of the transaction
	serial      int64
}

// advisoryLock qualifies the key of an advisory lock function with the current database.
func (s *sessionFunctions) advisoryLock(l types.AdvisoryLock) catalog.AdvisoryLock {
	s.ensureTxn()
	named := catalog.AdvisoryLock{Form: l.Form, Number: l.Number, Shared: l.Shared}
	if d := s.tx.catalog.CurrentDatabase(); d != nil {
		named.Database = d.ID
	}
	return named
}

func advisoryKey(l catalog.AdvisoryLock) []byte {
	return keys.Advisory(uint32(l.Database), l.Form, l.Number)
}

// AdvisoryLock implements types.SessionFunctions.
func (s *sessionFunctions) AdvisoryLock(ctx context.Context, request types.AdvisoryLock) (bool, error) {
	a, lock := &s.advisory, s.advisoryLock(request)
	if err := cmp.Or(ctx.Err(), s.account.Resize(&a.bytes, int64(len(a.holds)+1)*advisoryLockBytes)); err != nil {
		return false, err
	}
	if !slices.ContainsFunc(a.holds, func(t advisoryHold) bool { return t.lock == lock }) {
		if a.kvLocks == nil {
			a.kvLocks = s.server.config.DB.NewSessionLocks()
			a.activity.setKVLocks(a.kvLocks)
		}
		o := txn.SessionLockOptions{Shared: lock.Shared, Timeout: s.settings.current.LockTimeout, ClientTxn: s.tx.kv}
		if request.Try {
			o.Wait, o.Timeout = kvpb.WaitError, 0
		}
		err := a.kvLocks.Acquire(ctx, advisoryKey(lock), o)
		if _, refused := errors.AsType[*kvpb.LockNotAvailableError](err); refused && request.Try {
			return false, nil
		}
		if err != nil {
			if ctx.Err() != nil {
				return false, err
			}
			// The error must not look retryable, because retrying the session's transaction would not help.
			e := clientError(err)
			s.describeBlockers(ctx, err, e)
			return false, e
		}
		a.kvLocks.LinkForDeadlockDetection(s.tx.kv)
		// The previous holder of the advisory lock may have committed after this transaction began. Renew moves the
		// snapshot to the present if nothing has been read at it yet, so that this transaction sees that holder's
		// writes.
		s.tx.kv.Renew()
	}
	if !request.Transaction {
		s.tx.replay.abandon()
	}
	a.serial++
	a.holds = append(a.holds, advisoryHold{lock, request.Transaction, a.serial})
	a.publish()
	return true, nil
}

// AdvisoryUnlock implements types.SessionFunctions.
func (s *sessionFunctions) AdvisoryUnlock(ctx context.Context, request types.AdvisoryLock) (bool, error) {
	lock := s.advisoryLock(request)
	s.tx.replay.abandon()
	for i, t := range slices.Backward(s.advisory.holds) {
		if t.lock == lock && !t.transaction {
			s.advisory.releaseIf(ctx, func(other advisoryHold) bool {
				return other.serial == s.advisory.holds[i].serial
			})
			return true, nil
		}
	}
	s.notice("WARNING", pgerror.Newf(pgerror.Warning, "you don't own a lock of type %s", advisoryMode(lock)))
	return false, nil
}

// AdvisoryUnlockAll implements types.SessionFunctions.
func (s *sessionFunctions) AdvisoryUnlockAll(ctx context.Context) {
	s.tx.replay.abandon()
	s.advisory.releaseIf(ctx, func(t advisoryHold) bool { return !t.transaction })
}

// checkAdvisory terminates the session if its advisory locks expired because its node was unreachable. The session must
// not continue as if it still held them.
func (s *Session) checkAdvisory() error {
	if s.advisory.kvLocks == nil || !s.advisory.kvLocks.Lost() {
		return nil
	}
	e := pgerror.New(pgerror.AdminShutdown, "terminating connection because its advisory locks were lost").
		WithDetail("The node was unreachable for so long that the locks expired.")
	s.Terminate(e)
	return e
}

func advisoryMode(l catalog.AdvisoryLock) string {
	if l.Shared {
		return "ShareLock"
	}
	return "ExclusiveLock"
}

// describeAdvisory formats the key of an advisory lock as PostgreSQL does: the database, the two halves of the number,
// and whether it was given as one or two integers. It returns "" for other keys.
func describeAdvisory(key []byte) string {
	database, form, number, ok := keys.DecodeAdvisory(key)
	if !ok {
		return ""
	}
	return fmt.Sprintf("advisory lock [%d,%d,%d,%d]", database, uint32(number>>32), uint32(number), form)
}

// releaseIf removes the acquisitions that match, and releases the locks that have none left.
func (a *advisoryLocks) releaseIf(ctx context.Context, which func(advisoryHold) bool) {
	if !slices.ContainsFunc(a.holds, which) {
		return
	}
	var kept, gone []advisoryHold
	for _, t := range a.holds {
		if which(t) {
			gone = append(gone, t)
		} else {
			kept = append(kept, t)
		}
	}
	a.holds = kept
	a.account.Trim(&a.bytes, int64(len(kept))*advisoryLockBytes)
	a.publish()
	held := make(map[catalog.AdvisoryLock]bool, len(kept)+len(gone))
	for _, t := range kept {
		held[t.lock] = true
	}
	for _, t := range gone {
		if !held[t.lock] {
			held[t.lock] = true
			a.kvLocks.Release(ctx, advisoryKey(t.lock), t.lock.Shared)
		}
	}
}

// releaseSince releases the transaction-level advisory locks that were acquired after the acquisition with the serial
// number since. If all is set, it also releases the session-level locks acquired after it. That is needed before a
// statement is retried, because the retry acquires them again.
func (a *advisoryLocks) releaseSince(since int64, all bool) {
	if len(a.holds) > 0 {
		a.releaseIf(context.Background(), func(t advisoryHold) bool {
			return t.serial > since && (all || t.transaction)
		})
	}
}

// close releases all locks.
func (a *advisoryLocks) close() {
	if a.kvLocks != nil {
		a.kvLocks.Close(context.Background())
		a.holds = nil
	}
}

// publish makes the current locks visible in pg_locks.
func (a *advisoryLocks) publish() {
	var shown []catalog.AdvisoryLock
	seen := map[catalog.AdvisoryLock]bool{}
	for _, h := range a.holds {
		if len(shown) == maxShownLocks {
			break
		}
		if !seen[h.lock] {
			seen[h.lock] = true
			shown = append(shown, h.lock)
		}
	}
	a.activity.setAdvisoryLocks(shown)
}
