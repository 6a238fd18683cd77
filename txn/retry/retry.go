// Package retry runs client transactions against Cairn, or PostgreSQL, again
// when the server says that they must be: with 40001 (serialization_failure) or
// 40P01 (deadlock_detected). It is for programs that use pgx or database/sql,
// and imports nothing of the server.
//
//	err := retry.Pgx(ctx, pool, retry.Options{}, func(tx pgx.Tx) error {
//		_, err := tx.Exec(ctx, "UPDATE accounts SET balance = balance - 10 WHERE id = 1")
//		return err
//	})
//
// What it does with a transaction's end:
//
//	the function returns nil     → COMMIT
//	the function returns an error
//	or panics                    → ROLLBACK; 40001, 40P01: again after a pause
//	COMMIT is refused            → nothing was committed; 40001, 40P01: again
//	COMMIT's answer is lost, or
//	is 40003                     → UnknownOutcomeError, and not again: it may have
//	                               been committed, and twice is worse than never
//
// The pauses grow exponentially with full jitter (M. Brooker, "Exponential
// Backoff and Jitter"), so that transactions that met once don't meet again. No
// savepoints are used: a retry is a new transaction with a new snapshot.
//
// The function must return the database's errors as they are or wrapped with
// %w, and must be ready to run several times: what it changes besides the
// transaction's rows stays changed. Everything here is safe for concurrent use.
package retry

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
)

// Isolation is a transaction's level.
type Isolation uint8

// Default is what the session or the database says; Cairn's is Serializable.
const (
	Default Isolation = iota
	ReadCommitted
	RepeatableRead
	Serializable
)

// Options say how a transaction is run. The zero value is right for most.
type Options struct {
	Isolation Isolation
	ReadOnly  bool
	// Attempts bounds how often the function runs; 0: as often as the context
	// allows, which then should have a deadline.
	Attempts int
	// FirstPause bounds the pause before the second attempt, and is doubled with
	// each one, up to LongestPause. The pause is a random part of that. 0: 2 ms
	// and 1 s.
	FirstPause, LongestPause time.Duration
	// Idempotent says that it does no harm if the transaction is committed twice:
	// then an unknown outcome is a reason to run it again, too.
	Idempotent bool
	// OnRetry, if it is set, is told of each attempt that failed and is going to
	// be made again: for logs and metrics.
	OnRetry func(Attempt)
}

// Attempt is an attempt that is followed by another one.
type Attempt struct {
	Number int // from 1
	Err    error
	Pause  time.Duration // before the next one
}

// ErrUnknownOutcome is what errors.Is finds in an UnknownOutcomeError.
var ErrUnknownOutcome = errors.New("it is not known whether the transaction was committed")

// UnknownOutcomeError says that the transaction may have been committed: look
// whether its changes are there before running it again.
type UnknownOutcomeError struct {
	Err error // what happened instead of an answer to COMMIT
}

func (e *UnknownOutcomeError) Error() string { return ErrUnknownOutcome.Error() + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *UnknownOutcomeError) Unwrap() error { return e.Err }

// Is reports whether target is ErrUnknownOutcome.
func (e *UnknownOutcomeError) Is(target error) bool { return target == ErrUnknownOutcome }

// SQLSTATEs that say what became of a transaction.
const (
	serializationFailure  = "40001"
	deadlockDetected      = "40P01"
	completionUnknown     = "40003"
	resolutionUnknown     = "08007"
	connectionExceptions  = "08"
	operatorInterventions = "57P" // the server goes down
	rollbackPatience      = 5 * time.Second
	defaultFirstPause     = 2 * time.Millisecond
	defaultLongestPause   = time.Second
	maxDoublings          = 30
)

// sqlState returns the SQLSTATE of a server's error, "" for other errors. pgx's
// and pq's errors have one.
func sqlState(err error) string {
	var e interface{ SQLState() string }
	if errors.As(err, &e) {
		return e.SQLState()
	}
	return ""
}

// IsRetryable reports whether err says that the transaction was not committed
// and may succeed if it is run again from its beginning.
func IsRetryable(err error) bool {
	if errors.Is(err, ErrUnknownOutcome) {
		return false
	}
	state := sqlState(err)
	return state == serializationFailure || state == deadlockDetected
}

// errLost is for a function that hid the loss of its connection.
var errLost = errors.New("the connection was lost before COMMIT: nothing was committed")

// commitOutcome judges the error of a COMMIT that was called for.
func commitOutcome(err error) error {
	switch state := sqlState(err); {
	case err == nil:
		return nil
	case state == completionUnknown, state == resolutionUnknown,
		len(state) == 5 && (state[:2] == connectionExceptions || state[:3] == operatorInterventions):
		return &UnknownOutcomeError{err}
	case state != "":
		return err // the server has refused it
	case errors.Is(err, sql.ErrTxDone), isRolledBack(err):
		return err // it was not sent, or the server has rolled back
	}
	// pgx calls errors safe to retry that come after COMMIT was sent ("conn
	// closed"), so that these don't tell either.
	return &UnknownOutcomeError{err}
}

// transaction is what the drivers' have in common.
type transaction interface {
	// lost reports whether the connection is known to be lost.
	lost() bool
	commit(context.Context) error
	rollback(context.Context) error
}

// run runs fn in transactions until one is committed or there is no sense in
// another one.
func run[T transaction](
	ctx context.Context, o Options, begin func(context.Context) (T, error), fn func(T) error,
) error {
	for number := 1; ; number++ {
		err := once(ctx, begin, fn)
		if err == nil || !IsRetryable(err) && !(o.Idempotent && errors.Is(err, ErrUnknownOutcome)) {
			return err
		}
		if o.Attempts > 0 && number >= o.Attempts {
			return fmt.Errorf("given up after %d attempts: %w", number, err)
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

// once runs fn in one transaction. It is rolled back however fn ends, unless it
// is committed.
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
		// The caller's context may have ended; locks must go all the same. If the
		// connection is lost, the server rolls back by itself.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rollbackPatience)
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
		return err // so that an error of the context below comes from COMMIT itself
	}
	if tx.lost() {
		return errLost
	}
	err = commitOutcome(tx.commit(ctx))
	ended = err == nil || errors.Is(err, ErrUnknownOutcome)
	return err
}
