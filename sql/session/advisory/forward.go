package advisory

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/txn"
)

// A session's locks must survive the loss of its delegate, so the gateway holds them all. The delegate counts them too,
// and repeats each change of its counts at the gateway.

// UseGateway makes the locks those of a delegate.
func (a *Locks) UseGateway(gateway forward.Gateway) {
	a.gateway, a.remote.Clock = gateway, a.DB.Clock()
	a.remote.Renew = func(ctx context.Context, at hlc.Timestamp) (txn.LockPromise, error) {
		return a.call(ctx, &forward.Call{Kind: forward.ConfirmLocks, Until: at})
	}
}

func (a *Locks) call(ctx context.Context, c *forward.Call) (txn.LockPromise, error) {
	r, err := a.gateway(ctx, c)
	if err != nil {
		return txn.LockPromise{}, err
	}
	return promiseOf(r), nil
}

func promiseOf(r *forward.Result) txn.LockPromise {
	return txn.LockPromise{Holders: r.Holders, Until: r.Until}
}

func lockOf(c *forward.Call) catalog.AdvisoryLock {
	return catalog.AdvisoryLock{
		Database: catalog.ID(c.Database), Form: byte(c.Form), Number: c.Number, Shared: c.Shared,
	}
}

func callFor(kind forward.CallKind, lock catalog.AdvisoryLock, forTransaction bool) *forward.Call {
	return &forward.Call{
		Kind: kind, Database: int64(lock.Database), Form: int32(lock.Form), Number: lock.Number, Shared: lock.Shared,
		ForTransaction: forTransaction,
	}
}

func (a *Locks) lockAtGateway(
	ctx context.Context, lock catalog.AdvisoryLock, forTransaction bool, o txn.SessionLockOptions,
) error {
	c := callFor(forward.Lock, lock, forTransaction)
	c.Try, c.Timeout, c.Companions = o.Wait == kvpb.WaitError, o.Timeout, o.Companions
	promise, err := a.call(ctx, c)
	if err == nil {
		a.remote.Set(promise)
	}
	return err
}

func (a *Locks) unlockAtGateway(ctx context.Context, lock catalog.AdvisoryLock, forTransaction bool, n int64) {
	c := callFor(forward.Unlock, lock, forTransaction)
	c.Count = n
	// The call fails only if the session is ending, and then the last promise still limits its commits.
	if _, err := a.call(context.WithoutCancel(ctx), c); err == nil && len(a.held) == 0 {
		a.remote.Set(txn.LockPromise{})
	}
}

// maxLent is the number of locks above which describing them for each transaction would cost too much.
const maxLent = 100

// CanLend reports whether Lend may be called.
func (a *Locks) CanLend() bool { return len(a.held) <= maxLent }

// Lend describes the locks for a delegate. It returns the errors of Confirm. If the delegate accepts the transaction,
// LeaveToDelegate must follow.
func (a *Locks) Lend(ctx context.Context, b *forward.Begin) error {
	if !a.HoldsAny() {
		return nil
	}
	for lock, count := range a.held {
		for i, n := range []int64{count.session, count.transaction} {
			if n > 0 {
				c := callFor(forward.Lock, lock, i == 1)
				c.Count = n
				b.Advisory = append(b.Advisory, *c)
			}
		}
	}
	b.Promise = &forward.Result{}
	return a.promise(ctx, hlc.Timestamp{}, b.Promise)
}

// LeaveToDelegate lets the delegate decide when to release the locks of the transaction.
func (a *Locks) LeaveToDelegate() { a.recent = nil }

// Borrow makes a delegate count the locks of Lend. It returns error 53200 if there is no memory.
func (a *Locks) Borrow(ctx context.Context, b *forward.Begin) error {
	if b.Promise == nil {
		return nil
	}
	if err := a.Account.Resize(&a.bytes, int64(len(b.Advisory))*(lockBytes+acquisitionBytes)); err != nil {
		return err
	}
	for i := range b.Advisory {
		c := &b.Advisory[i]
		if c.ForTransaction {
			a.serial++
			a.recent = append(a.recent, acquisition{lockOf(c), true, a.serial})
		}
		a.add(ctx, lockOf(c), c.ForTransaction, c.Count)
	}
	a.remote.Set(promiseOf(b.Promise))
	return nil
}

// Forget makes a delegate forget the locks that the session goes on to hold at its gateway.
func (a *Locks) Forget() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.held) > 0 {
		a.held, a.forSession = nil, 0
		a.remote.Set(txn.LockPromise{})
		a.Account.Release(&a.bytes)
	}
}

// Serve makes a delegate's call of the kind Lock, Unlock or ConfirmLocks. It returns the errors of Acquire.
func (a *Locks) Serve(ctx context.Context, c *forward.Call, r *forward.Result) error {
	lock := lockOf(c)
	switch c.Kind {
	case forward.Unlock:
		a.add(ctx, lock, c.ForTransaction, -c.Count)
		return nil
	case forward.Lock:
		o := txn.SessionLockOptions{Shared: c.Shared, Timeout: c.Timeout, Companions: c.Companions}
		if c.Try {
			o.Wait = kvpb.WaitError
		}
		if _, err := a.Acquire(ctx, lock, c.ForTransaction, o); err != nil {
			return err
		}
		a.LeaveToDelegate()
		ctx = context.WithoutCancel(ctx)
	}
	err := a.promise(ctx, c.Until, r)
	if err != nil && c.Kind == forward.Lock {
		a.add(ctx, lock, c.ForTransaction, -1)
	}
	return err
}

// promise stores a promise in r that lasts beyond a time.
func (a *Locks) promise(ctx context.Context, until hlc.Timestamp, r *forward.Result) error {
	promise, err := a.kvLocks.Promise(ctx, until)
	if txn.IsLockLost(err) {
		err = a.explainLoss(err)
	}
	r.Holders, r.Until, a.promised = promise.Holders, promise.Until, a.promised.Max(promise.Until)
	return err
}

// LoseDelegate releases the transaction-level locks of a delegate that cannot be reached. If that may be committing,
// no lock may pass to another session before the commit's deadline, so LoseDelegate first waits for a few seconds.
func (a *Locks) LoseDelegate(mayCommit bool) {
	clock := a.DB.Clock()
	mayCommit = mayCommit && !faultinject.Broken(faultinject.LocksOutlastLostCommits)
	for mayCommit && a.HoldsAny() && clock.Now().LessEq(a.promised) {
		time.Sleep(time.Duration(a.promised.WallTime-clock.Now().WallTime) + time.Millisecond)
	}
	a.LeaveToDelegate()
	for lock, count := range a.held {
		a.add(context.Background(), lock, true, -count.transaction)
	}
}
