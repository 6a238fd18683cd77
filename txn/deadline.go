package txn

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// DeadlineKeeper can extend a transaction's commit deadline, for example by renewing a catalog lease.
type DeadlineKeeper interface {
	// ExtendDeadline returns a deadline at or after the given time, or an error if the transaction cannot commit that
	// late. It is called on the committing goroutine.
	ExtendDeadline(ctx context.Context, past hlc.Timestamp) (hlc.Timestamp, error)
}

// missedDeadline returns the timestamp at which a commit was refused for exceeding its deadline.
func missedDeadline(err error) (at hlc.Timestamp, missed bool) {
	e, ok := errors.AsType[*kvpb.Error](err)
	if !ok {
		return at, false
	}
	retry, ok := e.Detail.(*kvpb.TransactionRetryError)
	if !ok || retry.Reason != kvpb.RetryDeadline {
		return at, false
	}
	at = retry.At
	if e.Txn != nil {
		at = at.Max(e.Txn.WriteTimestamp)
	}
	return at, true
}

// extendDeadline extends the deadline of SetDeadline to at least at. If that is not possible, it returns a
// *kvpb.TransactionRetryError.
func (t *Txn) extendDeadline(ctx context.Context, at hlc.Timestamp) error {
	t.mu.Lock()
	deadline, keeper := t.deadline, t.keeper
	t.mu.Unlock()
	if deadline.IsEmpty() || at.LessEq(deadline) {
		return nil
	}
	missed := &kvpb.TransactionRetryError{Reason: kvpb.RetryDeadline, At: at}
	if keeper == nil {
		return missed
	}
	deadline, err := keeper.ExtendDeadline(ctx, at)
	if err != nil || deadline.Less(at) {
		return missed
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.deadline = deadline
	return nil
}

// resistPushes raises the priority in the transaction's record, so that readers wait for the commit instead of pushing
// it again. Otherwise a steady stream of readers could starve a transaction whose refresh takes long. The transaction
// takes no more locks, so the higher priority aborts no other transaction.
func (t *Txn) resistPushes(ctx context.Context) error {
	t.mu.Lock()
	t.changeLocked().Priority = max(t.options.Priority, 0) + 1
	t.mu.Unlock()
	record, err := t.beat(ctx)
	if err != nil || record == nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.changeLocked()
	c.WriteTimestamp = c.WriteTimestamp.Max(record.WriteTimestamp)
	return nil
}

// Preempting calls send, whose locking requests then abort the transactions that they would have to wait for, except
// prepared ones and those that are preempting with at least the same rank, which is positive. No other request of the
// transaction may run meanwhile. It returns the error of send.
func (t *Txn) Preempting(rank int, send func() error) error {
	setPriority := func(p int32) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.changeLocked().Priority = p
	}
	setPriority(max(t.options.Priority, 0) + 1 + int32(rank)) // This exceeds the priority of resistPushes.
	defer setPriority(t.options.Priority)
	return send()
}

// commitLater prepares another attempt of an EndTxn that could only have committed at at, beyond its deadline. The
// attempt renews the transaction's guarantees itself.
func (t *Txn) commitLater(ctx context.Context, end *kvpb.Request, at hlc.Timestamp) error {
	if err := t.extendDeadline(ctx, at); err != nil {
		return err
	}
	// Copy the arguments, because the earlier request may still be in use.
	args := *end.EndTxn
	end.EndTxn = &args
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.txn.WriteTimestamp.Less(at) {
		t.changeLocked().WriteTimestamp = at
	}
	return nil
}
