// Package retry runs a client's transaction against Cairn or PostgreSQL, and retries it if the server returns 40001
// (serialization_failure) or 40P01 (deadlock_detected). It is meant for applications that use pgx or database/sql, and
// imports no server code.
//
//	err := retry.Pgx(ctx, pool, retry.Options{}, func(tx pgx.Tx) error {
//		_, err := tx.Exec(ctx, "UPDATE accounts SET balance = balance - 10 WHERE id = 1")
//		return err
//	})
//
// A transaction ends as follows:
//
//   - If the function returns nil, the transaction is committed.
//   - If it returns an error or panics, the transaction is rolled back. After 40001 or 40P01 it is retried.
//   - If the server refuses the COMMIT, nothing was committed. After 40001 or 40P01 the transaction is retried.
//   - If the response to COMMIT is lost or is 40003, the result is an UnknownOutcomeError. The transaction is not
//     retried, because it may have committed, unless Options.Idempotent is set.
//   - If the connection is lost before COMMIT, nothing was committed. Options.Reconnect retries the transaction.
//
// Retries use exponential backoff with full jitter (M. Brooker, "Exponential Backoff and Jitter"), so that conflicting
// transactions do not collide again. No savepoints are used: each retry is a new transaction with a new snapshot.
//
// The function must return database errors unchanged or wrapped with %w. It must be safe to run several times, because
// its effects outside the database are not rolled back. The package is safe for concurrent use.
package retry

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"time"
)

// Isolation is a transaction isolation level.
type Isolation uint8

// Default uses the session's default level, which in Cairn is Serializable unless it has been changed.
const (
	Default Isolation = iota
	ReadCommitted
	RepeatableRead
	Serializable
)

// Options configures a transaction and its retries. The zero value suits most uses.
type Options struct {
	Isolation Isolation
	ReadOnly  bool
	// Attempts limits how often the function runs. If it is 0, only the context limits the retries, so it should have a
	// deadline.
	Attempts int
	// FirstPause is the maximum backoff before the second attempt. It doubles with each attempt up to LongestPause, and
	// the actual pause is a random fraction of it. The defaults are 2 ms and 1 s.
	FirstPause, LongestPause time.Duration
	// Idempotent declares that committing the transaction twice is harmless, so that it is also retried after an
	// unknown outcome. If no later attempt succeeds, the outcome is still unknown.
	Idempotent bool
	// Reconnect also retries if no connection can be made, or if it is lost before COMMIT. Use it with a pool, which
	// replaces the connection. A network error or timeout that the function itself returns is retried as well.
	Reconnect bool
	// OnRetry, if set, is called before each retry, for example for logging or metrics.
	OnRetry func(Attempt)
}

// Attempt describes a failed attempt that will be retried.
type Attempt struct {
	Number int // starting at 1
	Err    error
	Pause  time.Duration // before the next one
}

// ErrUnknownOutcome matches an UnknownOutcomeError in errors.Is.
var ErrUnknownOutcome = errors.New("it is not known whether the transaction was committed")

// UnknownOutcomeError reports that the transaction may have committed. Check whether its changes are visible before
// running it again.
type UnknownOutcomeError struct {
	Err error // the error of the last attempt
}

func (e *UnknownOutcomeError) Error() string { return ErrUnknownOutcome.Error() + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *UnknownOutcomeError) Unwrap() error { return e.Err }

// Is reports whether target is ErrUnknownOutcome.
func (e *UnknownOutcomeError) Is(target error) bool { return target == ErrUnknownOutcome }

// These SQLSTATEs describe the outcome of a transaction.
const (
	serializationFailure  = "40001"
	deadlockDetected      = "40P01"
	completionUnknown     = "40003"
	resolutionUnknown     = "08007"
	connectionExceptions  = "08"
	operatorInterventions = "57P" // the server is shutting down
	protocolViolation     = "08P01"
	databaseDropped       = "57P04"
	tooManyConnections    = "53300"
	rollbackTimeout       = 5 * time.Second
	defaultFirstPause     = 2 * time.Millisecond
	defaultLongestPause   = time.Second
	maxDoublings          = 30
)

// sqlState returns the SQLSTATE of a server error from pgx or pq, and "" for other errors.
func sqlState(err error) string {
	var e interface{ SQLState() string }
	if errors.As(err, &e) {
		return e.SQLState()
	}
	return ""
}

// IsRetryable reports whether err means that the transaction did not commit and may succeed if it is retried from the
// start.
func IsRetryable(err error) bool {
	if errors.Is(err, ErrUnknownOutcome) {
		return false
	}
	state := sqlState(err)
	return state == serializationFailure || state == deadlockDetected
}

// errLost is returned if the function ignored the loss of its connection.
var errLost = errors.New("the connection was lost before COMMIT: nothing was committed")

// isConnectionFailure reports whether err means that a connection could not be made or was lost.
func isConnectionFailure(err error) bool {
	if state := sqlState(err); state != "" {
		isBroken := strings.HasPrefix(state, connectionExceptions) && state != protocolViolation
		isShutDown := strings.HasPrefix(state, operatorInterventions) && state != databaseDropped
		return isBroken || isShutDown || (state == tooManyConnections && failedToConnect(err))
	}
	_, isNetwork := errors.AsType[*net.OpError](err)
	_, isLookup := errors.AsType[*net.DNSError](err)
	return isNetwork || isLookup || errors.Is(err, errLost) || errors.Is(err, context.DeadlineExceeded) ||
		errors.Is(err, io.ErrUnexpectedEOF) || isClosed(err)
}

// commitOutcome classifies the error of a COMMIT.
func commitOutcome(err error) error {
	switch state := sqlState(err); {
	case err == nil:
		return nil
	case state == completionUnknown, state == resolutionUnknown,
		len(state) == 5 && (state[:2] == connectionExceptions || state[:3] == operatorInterventions):
		return &UnknownOutcomeError{err}
	case state != "":
		return err // The server has refused the commit.
	case errors.Is(err, sql.ErrTxDone), isRolledBack(err):
		return err // COMMIT was not sent, or the server has rolled back.
	}
	// pgx marks some errors as safe to retry although COMMIT was already sent ("conn closed"), so those are ambiguous
	// too.
	return &UnknownOutcomeError{err}
}

// transaction abstracts the transactions of the two drivers.
type transaction interface {
	// lost reports whether the connection is known to be lost.
	lost() bool
	commit(context.Context) error
	rollback(context.Context) error
}

// run runs fn in new transactions until one commits or fails with an error that is not retryable.
func run[T transaction](
	ctx context.Context, o Options, begin func(context.Context) (T, error), fn func(T) error,
) error {
	return o.repeat(ctx, func() error { return once(ctx, begin, fn) })
}

// Statement is like Pgx for a function that runs one statement outside a transaction block, which saves the round
// trips of BEGIN and COMMIT. Such a statement commits by itself, so its outcome is unknown if the connection is lost
// at any time. Set Options.Idempotent for a query. Options.Isolation and Options.ReadOnly must not be set.
func Statement(ctx context.Context, o Options, fn func() error) error {
	if o.Isolation != Default || o.ReadOnly {
		return errors.New("a statement outside a transaction block cannot have an isolation level or be read-only")
	}
	return o.repeat(ctx, func() error {
		err := fn()
		isInterrupted := isConnectionFailure(err) || errors.Is(err, context.Canceled)
		if sqlState(err) == completionUnknown || (isInterrupted && !failedToConnect(err)) {
			return &UnknownOutcomeError{err}
		}
		return err
	})
}

// allowsRetry reports whether another attempt may follow one that has failed with err.
func (o *Options) allowsRetry(err error) bool {
	if errors.Is(err, ErrUnknownOutcome) {
		return o.Idempotent
	}
	return IsRetryable(err) || (o.Reconnect && isConnectionFailure(err))
}

// repeat calls attempt until it succeeds or fails with an error that is not retryable.
func (o *Options) repeat(ctx context.Context, attempt func() error) (err error) {
	mayHaveCommitted := false
	defer func() {
		if err != nil && mayHaveCommitted && !errors.Is(err, ErrUnknownOutcome) {
			err = &UnknownOutcomeError{err} // The failure of a later attempt says nothing about the earlier one.
		}
	}()
	for number := 1; ; number++ {
		err := attempt()
		if err == nil || !o.allowsRetry(err) {
			return err
		}
		mayHaveCommitted = mayHaveCommitted || errors.Is(err, ErrUnknownOutcome)
		if o.Attempts > 0 && number >= o.Attempts {
			return fmt.Errorf("gave up after %d attempts: %w", number, err)
		}
		pause := o.pause(number)
		if o.OnRetry != nil {
			o.OnRetry(Attempt{Number: number, Err: err, Pause: pause})
		}
		timer := time.NewTimer(pause)
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return fmt.Errorf("%w after %d attempts, the last of which failed with: %w", context.Cause(ctx),
				number, err)
		}
	}
}

// pause returns how long to wait after an attempt.
func (o *Options) pause(number int) time.Duration {
	first, longest := o.FirstPause, o.LongestPause
	if first <= 0 {
		first = defaultFirstPause
	}
	if longest <= 0 {
		longest = defaultLongestPause
	}
	bound := longest
	if doublings := number - 1; doublings < maxDoublings && first < longest>>doublings {
		bound = first << doublings
	}
	return rand.N(bound + 1)
}

// once runs fn in one transaction, and rolls it back unless it commits.
func once[T transaction](ctx context.Context, begin func(context.Context) (T, error), fn func(T) error) error {
	tx, err := begin(ctx)
	if err != nil {
		return err
	}
	ended := false
	defer func() {
		if ended {
			return
		}
		// Release the locks even if the caller's context has ended. If the connection is lost, the server rolls back by
		// itself.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rollbackTimeout)
		defer cancel()
		_ = tx.rollback(ctx)
	}()
	if err := fn(tx); err != nil {
		if state := sqlState(err); state == completionUnknown || state == resolutionUnknown {
			return &UnknownOutcomeError{err}
		}
		return err
	}
	if err := ctx.Err(); err != nil {
		// Check the context before COMMIT, when it is still certain that nothing was committed. A context error from
		// the COMMIT itself is ambiguous.
		return err
	}
	if tx.lost() {
		return errLost
	}
	err = commitOutcome(tx.commit(ctx))
	ended = err == nil || errors.Is(err, ErrUnknownOutcome)
	return err
}
