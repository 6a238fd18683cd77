// Package advisory counts the advisory locks of a session, and releases them at the end of their transaction or
// session. The locks themselves belong to a KV transaction of their own (txn.SessionLocks).
package advisory

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/txn"
)

// Locks tracks a session's advisory locks. As in PostgreSQL, a lock can be acquired several times, for the
// session or for the transaction, and is held until every acquisition has been released. The locks themselves are held
// by kvLocks, outside the session's transaction.
type Locks struct {
	DB      *txn.DB
	Account *limit.Account

	// Terminate ends the session. It is called, from any goroutine, if session-level locks have been lost.
	Terminate func(*pgerror.Error)

	// gateway is set in a delegate. The session there then holds the locks, and remote stands for them.
	gateway forward.Gateway
	remote  txn.RemoteLocks
	// promised is the time until which a delegate may rely on the locks.
	promised hlc.Timestamp

	bytes int64 // the memory charged for held and recent
	// recent lists the acquisitions of the current transaction in the order of their serial numbers, except those of a
	// transaction-level lock that it already had.
	recent []acquisition
	serial int64 // the serial number of the latest acquisition

	// mu guards changes of the following fields, and reads by other goroutines than the session's.
	mu         sync.Mutex
	kvLocks    *txn.SessionLocks // nil before the first lock
	held       map[catalog.AdvisoryLock]counts
	forSession int64 // the sum of counts.session
}

// counts counts the acquisitions of an advisory lock.
type counts struct{ session, transaction int64 }

// acquisition is one acquisition of an advisory lock.
type acquisition struct {
	lock        catalog.AdvisoryLock
	transaction bool // released at the end of the transaction
	serial      int64
}

// lockBytes estimates the size of an advisory lock.
const lockBytes = 1024

// acquisitionBytes is the memory of an acquisition, with the spare capacity of its slice.
const acquisitionBytes = 64

func keyOf(l catalog.AdvisoryLock) []byte {
	return keys.Advisory(uint32(l.Database), l.Form, l.Number)
}

// Confirm returns an error if the session has lost its advisory locks because its node was unreachable.
func (a *Locks) Confirm(ctx context.Context) error {
	if len(a.held) == 0 {
		return nil
	}
	if a.gateway != nil {
		return a.remote.Confirm(ctx)
	}
	err := a.kvLocks.Confirm(ctx)
	if txn.IsLockLost(err) {
		return a.explainLoss(err)
	}
	return err
}

// explainLoss terminates the session if any of its lost locks was a session-level one, because the client would go on
// as if it still held that. It then returns the reason, and otherwise err. It is safe for concurrent use.
func (a *Locks) explainLoss(err error) error {
	a.mu.Lock()
	lost := a.forSession
	a.mu.Unlock()
	if lost == 0 {
		return err
	}
	e := pgerror.New(pgerror.AdminShutdown, "terminating connection because its advisory locks were lost").
		WithDetail("The node was unreachable for so long that the locks expired.")
	a.Terminate(e)
	return e
}

// Acquire counts an acquisition of a lock, for the session or for the transaction, and reports whether the session did
// not hold the lock yet. The caller must then call Protect. It returns error 53200 without memory, and those of
// txn.SessionLocks.Acquire.
func (a *Locks) Acquire(
	ctx context.Context, lock catalog.AdvisoryLock, forTransaction bool, o txn.SessionLockOptions,
) (isNew bool, _ error) {
	if err := ctx.Err(); err != nil {
		return false, err
	}
	if err := a.Account.Resize(&a.bytes, a.size()+lockBytes+acquisitionBytes); err != nil {
		return false, err
	}
	count, held := a.held[lock]
	var err error
	switch {
	case forTransaction && count.transaction > 0:
		return false, nil
	case a.gateway != nil:
		err = a.lockAtGateway(ctx, lock, forTransaction, o)
	case !held:
		err = a.lock(ctx, lock, o)
	}
	if err != nil {
		return false, err
	}
	a.serial++
	a.recent = append(a.recent, acquisition{lock, forTransaction, a.serial})
	a.add(ctx, lock, forTransaction, 1)
	return !held, nil
}

func (a *Locks) lock(ctx context.Context, lock catalog.AdvisoryLock, o txn.SessionLockOptions) error {
	if a.kvLocks == nil {
		a.mu.Lock()
		a.kvLocks = a.DB.NewSessionLocks(func() { _ = a.explainLoss(nil) })
		a.mu.Unlock()
	}
	err := a.kvLocks.Acquire(ctx, keyOf(lock), o)
	if txn.IsLockLost(err) {
		return a.explainLoss(err)
	}
	return err
}

// Release undoes one session-level acquisition of a lock. It returns false if there is none.
func (a *Locks) Release(ctx context.Context, lock catalog.AdvisoryLock) bool {
	if a.held[lock].session == 0 {
		return false
	}
	if last := len(a.recent) - 1; last >= 0 && a.recent[last].lock == lock && !a.recent[last].transaction {
		a.recent = a.recent[:last]
	}
	a.add(ctx, lock, false, -1)
	return true
}

// ReleaseAll undoes all session-level acquisitions.
func (a *Locks) ReleaseAll(ctx context.Context) {
	_ = a.Confirm(ctx) // If it finds the locks lost, it terminates the session.
	for lock, count := range a.held {
		a.add(ctx, lock, false, -count.session)
	}
}

// Protect lets a transaction commit only while the session's locks last.
func (a *Locks) Protect(t *txn.Txn) {
	if a.kvLocks != nil {
		a.kvLocks.Protect(t)
	} else if a.gateway != nil {
		a.remote.Protect(t)
	}
}

// HoldsAny reports whether the session holds a lock.
func (a *Locks) HoldsAny() bool { return len(a.held) > 0 }

// HoldsForTransaction reports whether the session holds a transaction-level lock.
func (a *Locks) HoldsForTransaction() bool {
	return slices.ContainsFunc(a.recent, func(h acquisition) bool { return h.transaction })
}

// Latest returns the serial number of the latest acquisition, for ReleaseSince.
func (a *Locks) Latest() int64 { return a.serial }

// Holder returns the ID of the transaction that holds the locks, or zero. It is safe for concurrent use.
func (a *Locks) Holder() kvpb.TxnID {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.kvLocks == nil {
		return kvpb.TxnID{}
	}
	return a.kvLocks.Transaction()
}

func (a *Locks) size() int64 {
	return int64(len(a.held))*lockBytes + int64(len(a.recent))*acquisitionBytes
}

// add changes the number of acquisitions of a lock, and releases it if none is left.
func (a *Locks) add(ctx context.Context, lock catalog.AdvisoryLock, transaction bool, n int64) {
	a.mu.Lock()
	count := a.held[lock]
	if transaction {
		count.transaction += n
	} else {
		n = max(n, -count.session)
		count.session, a.forSession = count.session+n, a.forSession+n
	}
	if a.held == nil {
		a.held = map[catalog.AdvisoryLock]counts{}
	}
	a.held[lock] = count
	if count == (counts{}) {
		delete(a.held, lock)
	}
	a.mu.Unlock()
	if a.gateway != nil && n < 0 {
		a.unlockAtGateway(ctx, lock, transaction, -n)
	} else if a.gateway == nil && count == (counts{}) {
		a.kvLocks.Release(ctx, keyOf(lock), lock.Shared)
	}
	if count == (counts{}) {
		a.Account.Trim(&a.bytes, a.size())
	}
}

// ReleaseSince releases the transaction-level advisory locks that were acquired after the acquisition with the serial
// number since. If all is set, it also releases the session-level locks acquired after it. That is needed before a
// statement is retried, because the retry acquires them again. Zero stands for the start of the transaction.
func (a *Locks) ReleaseSince(since int64, all bool) {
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
	a.Account.Trim(&a.bytes, a.size())
}

// EndTransaction releases the transaction-level locks, and forgets when the others were acquired.
func (a *Locks) EndTransaction() {
	if a.recent != nil {
		a.ReleaseSince(0, false)
		a.recent = nil
		a.Account.Trim(&a.bytes, a.size())
	}
}

// Close releases all locks.
func (a *Locks) Close() {
	if a.kvLocks != nil {
		a.kvLocks.Close(context.Background())
		a.mu.Lock()
		defer a.mu.Unlock()
		a.held, a.forSession = nil, 0
	}
}

// Describe returns the ID of the transaction that holds the locks, and as many of them as pg_locks shows. The ID is
// zero if there is none. It is safe for concurrent use.
func (a *Locks) Describe() (holder kvpb.TxnID, locks []catalog.AdvisoryLock) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.kvLocks == nil {
		return holder, nil
	}
	for lock := range a.held {
		locks = append(locks, lock)
		if len(locks) == peer.MaxLocks {
			break
		}
	}
	slices.SortFunc(locks, func(x, y catalog.AdvisoryLock) int {
		return cmp.Or(bytes.Compare(keyOf(x), keyOf(y)), cmp.Compare(x.Mode(), y.Mode()))
	})
	return a.kvLocks.Transaction(), locks
}
