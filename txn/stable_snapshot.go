package txn

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A transaction normally fails as rarely as its isolation level allows. It moves its snapshot whenever that
// cannot be observed, and learns of most conflicts when it commits. Options.StableSnapshot gives up some of these
// liberties in order to behave as PostgreSQL's manual describes (sections 13.2.2 and 13.2.3):
//
//   - The first statement fixes the snapshot, even if it reads nothing or waits for a lock.
//   - It cannot take a shared lock on a row that has been deleted since the snapshot (keepsSnapshot).
//   - A serializable transaction fails at the statement after which it can no longer commit (CheckCanCommit).
//
// Options.LateCommit complements this, by keeping a transaction out of the snapshots that others take while it runs.
// None of this is needed for isolation, which the commit ensures in either case.

// maxCheckedWrites is the largest number of buffered keys that CheckCanCommit asks about. It bounds the cost for each
// statement of a large transaction.
const maxCheckedWrites = 128

// CheckCanCommit returns a retryable error if the commit of a serializable transaction with a stable snapshot is bound
// to fail: a later transaction has read a key that it writes, and one of its own reads has changed before that. It does
// nothing for other transactions. No read may be in progress.
func (t *Txn) CheckCanCommit(ctx context.Context) error {
	if o := t.options; !o.StableSnapshot || o.Isolation.IsWeak() {
		return nil
	}
	var requests []kvpb.Request
	t.mu.Lock()
	if t.usableLocked() == nil && !t.reads.empty() && t.buffer.count <= maxCheckedWrites {
		for _, k := range t.buffer.sorted() {
			requests = append(requests, kvpb.Request{Kind: kvpb.QueryReads, Key: k.key})
		}
	}
	t.mu.Unlock()
	if len(requests) == 0 {
		return nil
	}
	_, _, err := t.sendWithRefresh(ctx, &kvpb.BatchRequest{Requests: requests}, 0)
	if err == nil {
		err = t.refreshWrites(ctx)
	}
	if err != nil {
		return t.fail(err)
	}
	return nil
}

// CommitLate gives the transaction the behavior of Options.LateCommit from now on.
func (t *Txn) CommitLate() { t.late.Store(true) }

// approachPresent implements Options.LateCommit for a transaction that is about to commit. A serializable transaction
// stays where it is if one of its reads has changed, because it may still be able to commit there.
func (t *Txn) approachPresent(ctx context.Context) error {
	if !t.options.LateCommit && !t.late.Load() {
		return nil
	}
	now := t.db.config.Clock.Now()
	if t.options.Isolation.IsWeak() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.changeLocked().WriteTimestamp = t.txn.WriteTimestamp.Max(now)
		return nil
	}
	return t.tryRefreshing(ctx, now)
}

// CatchUp is like Renew, but also moves a serializable transaction whose reads have not changed, unless its snapshot is
// stable or pinned.
func (t *Txn) CatchUp(ctx context.Context) error {
	t.Renew()
	t.mu.Lock()
	isFixed := t.pinned || t.options.StableSnapshot
	t.mu.Unlock()
	if isFixed || t.options.Isolation.IsWeak() {
		return nil
	}
	return t.tryRefreshing(ctx, t.db.config.Clock.Now())
}

func (t *Txn) tryRefreshing(ctx context.Context, to hlc.Timestamp) error {
	if err := t.refreshTo(ctx, to); !errors.As(err, new(*kvpb.TransactionRetryError)) {
		return err
	}
	return nil
}

// keepsSnapshot reports whether a transaction with a stable snapshot must not move past the error e of batch b. That is
// the case if it wants a shared lock on a row that its snapshot may show, but that has since been deleted.
func (t *Txn) keepsSnapshot(b *kvpb.BatchRequest, e *kvpb.Error) bool {
	old, ok := e.Detail.(*kvpb.WriteTooOldError)
	return ok && old.Deleted && t.options.StableSnapshot && isShared(b.Requests[0].Lock) && !b.Mode.IsProbe()
}

func isShared(s kvpb.LockStrength) bool { return s == kvpb.LockKeyShare || s == kvpb.LockShare }

// IsRowConflict reports whether err is a retryable error that another transaction has caused by changing table rows, as
// opposed to one caused by a schema change, a clock, a deadlock or a failure.
func IsRowConflict(err error) bool {
	e, ok := errors.AsType[*kvpb.TransactionRetryError](err)
	if !ok || !isTableKey(e.Key) {
		return false
	}
	return e.Reason == kvpb.RetryUpdated || e.Reason == kvpb.RetryDeleted || e.Reason == kvpb.RetryRefreshFailed
}
