package sql

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// advisoryLocks tracks a session's advisory locks. As in PostgreSQL, a lock can be acquired several times, for the
// session or for the transaction, and is held until every acquisition has been released. The locks themselves are held
// by kvLocks, outside the session's transaction.
type advisoryLocks struct {
	account *limit.Account
	bytes   int64 // the memory charged for held and recent
	// recent lists the acquisitions of the current transaction in the order of their serial numbers, except those of a
	// transaction-level lock that it already had.
	recent []advisoryHold
	serial int64 // the serial number of the latest acquisition

	// mu guards changes of the following fields, and reads by other goroutines than the session's.
	mu         sync.Mutex
	kvLocks    *txn.SessionLocks // nil before the first lock
	held       map[catalog.AdvisoryLock]advisoryCount
	forSession int64 // the sum of advisoryCount.session
}

// advisoryCount counts the acquisitions of an advisory lock.
type advisoryCount struct{ session, transaction int64 }

// advisoryHold is one acquisition of an advisory lock.
type advisoryHold struct {
	lock        catalog.AdvisoryLock
	transaction bool // released at the end of the transaction
	serial      int64
}

// advisoryHoldBytes is the memory of an advisoryHold, with the spare capacity of its slice.
const advisoryHoldBytes = 64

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
	if err := cmp.Or(ctx.Err(), s.account.Resize(&a.bytes, a.size()+advisoryLockBytes+advisoryHoldBytes)); err != nil {
		return false, err
	}
	count, held := a.held[lock]
	if !held {
		if acquired, err := s.acquireAdvisory(ctx, lock, request.Try); !acquired {
			return false, err
		}
	}
	if !request.Transaction || count.transaction == 0 {
		a.serial++
		a.recent = append(a.recent, advisoryHold{lock, request.Transaction, a.serial})
		a.add(ctx, lock, request.Transaction, 1)
	}
	return true, nil
}

// acquireAdvisory takes a lock that the session does not hold. If try is set, it returns false instead of waiting.
func (s *sessionFunctions) acquireAdvisory(ctx context.Context, lock catalog.AdvisoryLock, try bool) (bool, error) {
	a := &s.advisory
	if a.kvLocks == nil {
		a.mu.Lock()
		a.kvLocks = s.server.config.DB.NewSessionLocks(func() { _ = s.advisoryLocksLost() })
		a.held = map[catalog.AdvisoryLock]advisoryCount{}
		a.mu.Unlock()
	}
	o := txn.SessionLockOptions{Shared: lock.Shared, Timeout: s.settings.current.LockTimeout, ClientTxn: s.tx.kv}
	if try {
		o.Wait, o.Timeout = kvpb.WaitError, 0
	}
	err := a.kvLocks.Acquire(ctx, advisoryKey(lock), o)
	_, refused := errors.AsType[*kvpb.LockNotAvailableError](err)
	switch {
	case refused && try:
		return false, nil
	case txn.IsLockLost(err):
		return false, cmp.Or(s.advisoryLocksLost(), err)
	case err != nil && ctx.Err() != nil:
		return false, err
	case err != nil:
		// The error must not look retryable, because retrying the session's transaction would not help.
		e := clientError(err)
		s.functions.DescribeBlockers(ctx, err, e)
		return false, e
	}
	a.kvLocks.Protect(s.tx.kv)
	if !faultinject.Broken(faultinject.AdvisoryLocksOrderCommits) {
		s.tx.kv.CommitAfterPresent() // The grant has moved the clock past the commits of the earlier holders.
	}
	s.sequences.ReturnSpare(ctx)
	// The previous holder of the advisory lock may have committed after this transaction began. Renew moves the
	// snapshot to the present if nothing has been read at it yet, so that this transaction sees that holder's writes.
	// After a nextval, that would fail every holder in turn (see keepSequenceOrder).
	if s.tx.firstDraw.IsEmpty() || s.tx.kv.Options().Isolation.IsWeak() {
		s.tx.kv.Renew()
	}
	return true, nil
}

// AdvisoryUnlock implements types.SessionFunctions.
func (s *sessionFunctions) AdvisoryUnlock(ctx context.Context, request types.AdvisoryLock) (bool, error) {
	a, lock := &s.advisory, s.advisoryLock(request)
	if err := s.checkAdvisory(ctx); err != nil {
		return false, err
	}
	if a.held[lock].session == 0 {
		s.notice("WARNING",
			pgerror.Newf(pgerror.Warning, "you don't own a lock of type %s", monitor.AdvisoryMode(lock)))
		return false, nil
	}
	if last := len(a.recent) - 1; last >= 0 && a.recent[last].lock == lock && !a.recent[last].transaction {
		a.recent = a.recent[:last]
	}
	a.add(ctx, lock, false, -1)
	return true, nil
}

// AdvisoryUnlockAll implements types.SessionFunctions.
func (s *sessionFunctions) AdvisoryUnlockAll(ctx context.Context) {
	_ = s.checkAdvisory(ctx) // If it finds the locks lost, it terminates the session.
	for lock, count := range s.advisory.held {
		s.advisory.add(ctx, lock, false, -count.session)
	}
}

// checkAdvisory returns an error if the session has lost its advisory locks because its node was unreachable.
func (s *Session) checkAdvisory(ctx context.Context) error {
	if len(s.advisory.held) == 0 {
		return nil
	}
	err := s.advisory.kvLocks.Confirm(ctx)
	if txn.IsLockLost(err) {
		return cmp.Or(s.advisoryLocksLost(), err)
	}
	return err
}

// advisoryLocksLost terminates the session if any of its lost locks was a session-level one, because the client would
// go on as if it still held that. It returns the reason, or nil. It is safe for concurrent use.
func (s *Session) advisoryLocksLost() error {
	s.advisory.mu.Lock()
	lost := s.advisory.forSession
	s.advisory.mu.Unlock()
	if lost == 0 {
		return nil
	}
	e := pgerror.New(pgerror.AdminShutdown, "terminating connection because its advisory locks were lost").
		WithDetail("The node was unreachable for so long that the locks expired.")
	s.Terminate(e)
	return e
}

func (a *advisoryLocks) size() int64 {
	return int64(len(a.held))*advisoryLockBytes + int64(len(a.recent))*advisoryHoldBytes
}

// add changes the number of acquisitions of a lock, and releases it if none is left.
func (a *advisoryLocks) add(ctx context.Context, lock catalog.AdvisoryLock, transaction bool, n int64) {
	a.mu.Lock()
	count := a.held[lock]
	if transaction {
		count.transaction += n
	} else {
		n = max(n, -count.session)
		count.session, a.forSession = count.session+n, a.forSession+n
	}
	a.held[lock] = count
	if count == (advisoryCount{}) {
		delete(a.held, lock)
	}
	a.mu.Unlock()
	if count == (advisoryCount{}) {
		a.kvLocks.Release(ctx, advisoryKey(lock), lock.Shared)
		a.account.Trim(&a.bytes, a.size())
	}
}

// releaseSince releases the transaction-level advisory locks that were acquired after the acquisition with the serial
// number since. If all is set, it also releases the session-level locks acquired after it. That is needed before a
// statement is retried, because the retry acquires them again. Zero stands for the start of the transaction.
func (a *advisoryLocks) releaseSince(since int64, all bool) {
	first := len(a.recent)
	for first > 0 && a.recent[first-1].serial > since {
		first--
	}
	if first == len(a.recent) {
		return
	}
	kept := a.recent[:first] // A later retry must still find the session-level acquisitions.
	for _, h := range a.recent[first:] {
		if all || h.transaction {
			a.add(context.Background(), h.lock, h.transaction, -1)
		} else {
			kept = append(kept, h)
		}
	}
	a.recent = kept
	a.account.Trim(&a.bytes, a.size())
}

// endTransaction releases the transaction-level locks, and forgets when the others were acquired.
func (a *advisoryLocks) endTransaction() {
	if a.recent != nil {
		a.releaseSince(0, false)
		a.recent = nil
		a.account.Trim(&a.bytes, a.size())
	}
}

// close releases all locks.
func (a *advisoryLocks) close() {
	if a.kvLocks != nil {
		a.kvLocks.Close(context.Background())
		a.mu.Lock()
		defer a.mu.Unlock()
		a.held, a.forSession = nil, 0
	}
}

// describe returns the ID of the transaction that holds the locks, and as many of them as pg_locks shows. The ID is
// zero if there is none. It is safe for concurrent use.
func (a *advisoryLocks) describe() (holder kvpb.TxnID, locks []catalog.AdvisoryLock) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.kvLocks == nil {
		return holder, nil
	}
	for lock := range a.held {
		if locks = append(locks, lock); len(locks) == peer.MaxLocks {
			break
		}
	}
	slices.SortFunc(locks, func(x, y catalog.AdvisoryLock) int {
		return cmp.Or(bytes.Compare(advisoryKey(x), advisoryKey(y)),
			cmp.Compare(monitor.AdvisoryMode(x), monitor.AdvisoryMode(y)))
	})
	return a.kvLocks.Transaction(), locks
}
