package client

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/txn"
)

// Error converts an error of any lower layer to an error with a SQLSTATE.
func Error(err error) *pgerror.Error {
	if e, ok := errors.AsType[*pgerror.Error](err); ok {
		return e
	}
	if e := transactionError(err); e != nil {
		return e
	}
	if e, ok := errors.AsType[*kvpb.LockNotAvailableError](err); ok {
		if e.Timeout > 0 {
			return pgerror.New(pgerror.LockNotAvailable, "canceling statement due to lock timeout")
		}
		return pgerror.New(pgerror.LockNotAvailable, "could not obtain lock on row")
	}
	if e, ok := errors.AsType[*kvpb.AmbiguousResultError](err); ok {
		return CompletionUnknown().WithDetail("%s", e.Cause)
	}
	if e, ok := errors.AsType[*kvpb.StoreFullError](err); ok {
		return pgerror.New(pgerror.DiskFull, "could not write: no space left on device").
			WithDetail("Store %d is full and accepts only deletions.", e.Store).
			WithHint("Drop or delete data and then run SELECT * FROM cairn.free_space() as a superuser, " +
				"or enlarge the disk, or add a node.")
	}
	if e, ok := errors.AsType[*kvpb.BatchTimestampBeforeGCError](err); ok {
		const layout = "2006-01-02 15:04:05.999999-07"
		return pgerror.New(pgerror.SnapshotTooOld, "snapshot too old").
			WithDetail("The snapshot is from %s, but row versions from before %s have been garbage-collected.",
				e.Timestamp.Time().Format(layout), e.Threshold.Time().Format(layout)).WithCause(err)
	}
	if e, ok := errors.AsType[*kvpb.RequestError](err); ok {
		if e.Clock {
			return pgerror.New(pgerror.SystemError, e.Message).WithHint("Synchronize the clocks of the nodes.")
		}
		if e.Limit {
			return pgerror.New(pgerror.ProgramLimitExceeded, e.Message).WithHint("Divide the work among transactions.")
		}
		return pgerror.New(pgerror.FeatureNotSupported, e.Message)
	}
	switch {
	case errors.Is(err, hlc.ErrUnconfirmed), errors.As(err, new(*hlc.OffsetError)):
		return pgerror.New(pgerror.CannotConnectNow, err.Error()).WithHint("Try again, or connect to another node.")
	case errors.Is(err, context.Canceled):
		return pgerror.New(pgerror.QueryCanceled, "canceling statement due to user request")
	case errors.Is(err, context.DeadlineExceeded):
		return ErrStatementTimeout
	}
	if e, ok := errors.AsType[*kvpb.UnavailableError](err); ok {
		return pgerror.New(pgerror.CannotConnectNow, "part of the data is unavailable").WithDetail("%s", e.Cause).
			WithHint("A majority of its replicas is down or unreachable. Try again later.")
	}
	return pgerror.New(pgerror.Internal, err.Error())
}

// These errors report that a statement or a session was ended by a timeout or a cancel request. The first two are
// passed as the cause when the statement's context is canceled.
var (
	ErrStatementTimeout = pgerror.New(pgerror.QueryCanceled, "canceling statement due to statement timeout")
	ErrUserRequest      = pgerror.New(pgerror.QueryCanceled, "canceling statement due to user request")

	ErrIdleSessionTimeout = pgerror.New(pgerror.IdleSessionTimeout,
		"terminating connection due to idle-session timeout")
	ErrTransactionTimeout = pgerror.New(pgerror.TransactionTimeout, "terminating connection due to transaction timeout")

	ErrIdleInTransactionTimeout = pgerror.New(pgerror.IdleInTransactionTimeout,
		"terminating connection due to idle-in-transaction timeout")
)

// RetryHint is the hint of the errors after which a client should retry its transaction.
const RetryHint = "The transaction might succeed if retried."

// ReadCommittedHint replaces RetryHint for a transaction that is SERIALIZABLE only because that is Cairn's default.
const ReadCommittedHint = RetryHint + " If the application does not retry, give new sessions PostgreSQL's default " +
	"level: ALTER ROLE ALL SET default_transaction_isolation = 'read committed'. A transaction can then act on rows " +
	"that another has changed since it read them, unless it locks them."

// transactionError converts the errors after which a transaction must be retried. It returns nil for other errors.
func transactionError(err error) *pgerror.Error {
	concurrentUpdate := func(format string, args ...any) *pgerror.Error {
		return pgerror.New(pgerror.SerializationFailure, "could not serialize access due to concurrent update").
			WithDetail(format, args...).
			WithHint(RetryHint)
	}
	if e, ok := errors.AsType[*kvpb.TransactionAbortedError](err); ok {
		if e.Reason == kvpb.AbortDeadlock {
			d := pgerror.New(pgerror.DeadlockDetected, "deadlock detected").WithHint(RetryHint)
			if !e.Blocker.ID.IsZero() {
				d = d.WithDetail("The transaction waited for transaction %s, which waited for it.",
					e.Blocker.ID.Short())
			}
			return d
		}
		return concurrentUpdate("Reason: %s.%s", e.Error(), conflicting(e.Blocker))
	}
	if e, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok {
		message := "could not serialize access due to concurrent update"
		switch e.Reason {
		case kvpb.RetrySerializable, kvpb.RetryRefreshFailed:
			message = "could not serialize access due to read/write dependencies among transactions"
		case kvpb.RetryDeleted:
			message = "could not serialize access due to concurrent delete"
		}
		return pgerror.New(pgerror.SerializationFailure, message).
			WithDetail("Reason: %s.%s", e.Error(), conflicting(e.Conflict)).WithHint(RetryHint)
	}
	if e, ok := errors.AsType[*kvpb.WriteTooOldError](err); ok {
		return concurrentUpdate("Reason: a row was changed at %s, after the transaction began.", e.Actual)
	}
	if e, ok := errors.AsType[*kvpb.UncertaintyError](err); ok {
		return concurrentUpdate("Reason: %s.", e.Error())
	}
	if txn.IsRetryable(err) || errors.Is(err, attempt.ErrEarlyOutput) {
		return concurrentUpdate("Reason: %s.", err)
	}
	return nil
}

func conflicting(t kvpb.TxnMeta) string {
	if t.ID.IsZero() {
		return ""
	}
	return fmt.Sprintf(" The conflicting transaction is %s on node %d.", t.ID.Short(), t.Gateway)
}

// CompletionUnknown returns the error for a commit whose outcome is unknown.
func CompletionUnknown() *pgerror.Error {
	return pgerror.New(pgerror.StatementCompletionUnknown, "it is not known whether the transaction was committed").
		WithHint("Before you retry it, pass its pg_current_xact_id() to pg_xact_status() on any node, " +
			"or check whether its changes are visible.")
}

// IsAmbiguous reports whether the outcome of a commit is unknown.
func IsAmbiguous(err error) bool {
	_, ok := errors.AsType[*kvpb.AmbiguousResultError](err)
	return ok
}

// Cause gives a statement's error its SQLSTATE. If ctx was canceled, its cause says whether that was due to a
// cancel request, a timeout or termination.
func Cause(ctx context.Context, err error) *pgerror.Error {
	if e, ok := errors.AsType[*pgerror.Error](err); ok && (e.Code != pgerror.QueryCanceled || e.Traced) {
		return e
	}
	if !IsAmbiguous(err) && ctx.Err() != nil {
		if e, ok := errors.AsType[*pgerror.Error](context.Cause(ctx)); ok {
			return e
		}
	}
	return Error(err)
}
