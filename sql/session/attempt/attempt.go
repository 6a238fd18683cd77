// Package attempt decides whether and how a session runs failed work again, and how a statement avoids the failures
// that clock uncertainty causes. It does no I/O and knows no session. The caller gathers the facts in a Situation, and
// carries out the Decision. The scripts in testdata have a line for each situation.
//
// Work is repeated only if the client cannot notice: everything that the failed attempt did can be undone, and none of
// the output that would change has been sent. A commit with an unknown outcome is never repeated.
package attempt

import (
	"errors"
	"time"
)

// ErrEarlyOutput ends an attempt whose output is about to be sent, although the attempt could still fail in a way that
// only a retry can hide. The next attempt takes precautions instead.
var ErrEarlyOutput = errors.New("the result does not fit in the connection's buffer")

// Work is the kind of work that a Decider is about.
type Work uint8

const (
	// FirstWork is everything that its transaction has done: an implicit transaction, or the first statement of a
	// block.
	FirstWork Work = iota
	// LaterWork is a statement or a commit that follows other statements of its transaction.
	LaterWork
	// LockingStatement is a statement that takes strong table locks, such as LOCK TABLE or ALTER TABLE.
	LockingStatement
	// SchemaChange is a LockingStatement that changes the schema at READ COMMITTED.
	SchemaChange
	// Login is the FirstWork of login triggers. It is repeated even after an effect that cannot be undone, because the
	// client could only connect again, which would repeat the effect too.
	Login
)

// Failure is the kind of error that has ended an attempt.
type Failure uint8

const (
	// Permanent is an error that would occur again, or a commit with an unknown outcome.
	Permanent Failure = iota
	// RowConflict means that another transaction has changed rows on which this one depends.
	RowConflict
	// OtherConflict is a conflict over something else, such as a definition or a deadline.
	OtherConflict
	// NewerValue means that the transaction has met a value that is uncertain or newer than its timestamp.
	NewerValue
	// EarlyOutput is ErrEarlyOutput.
	EarlyOutput
	// Aborted means that the transaction has been aborted, and so has lost its locks. The remaining kinds imply that.
	Aborted
	// Deadlock means that the transaction has been chosen to break a deadlock.
	Deadlock
	// QueueDeadlock is a Deadlock that may be due only to the transaction's place in the queue of a table lock.
	QueueDeadlock
)

// Situation holds the facts about a failed attempt. Apart from Failure, the zero value describes the simplest case.
type Situation struct {
	Failure Failure
	// Canceled is set if the statement has been canceled or has timed out.
	Canceled bool
	// Irreversible is set if the attempt has had an effect that cannot be undone, or has ended the transaction.
	Irreversible bool
	// Spent is the time since the first attempt began, and SinceFirstFailure the time since it failed.
	Spent, SinceFirstFailure time.Duration

	Transaction
	Locks
	Log
}

// Transaction holds the facts about the transaction of an attempt.
type Transaction struct {
	// InBlock is set in a transaction block. Alone is set if the statement is the only one of an implicit transaction.
	InBlock, Alone bool
	// StableSnapshot is set if the client has named the isolation level, and so expects PostgreSQL's failures.
	StableSnapshot bool
	// ChangedModes is set if the attempt has run SET TRANSACTION.
	ChangedModes bool
	// ChangedSchema is set after any schema change. Migration is set in a block that has changed a shared object.
	ChangedSchema, Migration bool
	// Slow is set if a statement of the block has taken long.
	Slow bool
}

// Locks holds the facts about the locks of a session.
type Locks struct {
	// LockedRows is set if the transaction has run a query with a locking clause.
	LockedRows bool
	// HoldsAdvisoryLock is set if the session has any advisory lock, and TookAdvisoryLock if the attempt acquired one.
	HoldsAdvisoryLock, TookAdvisoryLock bool
	// Reservable is set if the attempts have used tables that could be reserved.
	Reservable bool
	// Youngest is set if no transaction in the cycle of a deadlock is younger than this one.
	Youngest bool
}

// Log holds the facts about the statements before LaterWork.
type Log struct {
	// Logged is set if the session has recorded all of them, and still has the output that a replay would replace.
	Logged bool
	// Delivered is set if the client has received the result of one of them.
	Delivered bool
	// Verifiable is set if equal results in a replay would show that the client cannot tell the difference.
	Verifiable bool
}

// Action is what a session does after a failed attempt.
type Action uint8

const (
	// Report passes the error on.
	Report Action = iota
	// RepeatStatement undoes the statement alone, and runs it again.
	RepeatStatement
	// RestartTransaction begins the transaction again at the present time, and runs the work again.
	RestartTransaction
	// Replay is like RestartTransaction, but runs the logged statements first.
	Replay
)

// Decision is an Action with its details. The caller reports the error after all if it cannot carry the decision out.
type Decision struct {
	Action Action
	// MaxDelay is the limit for a random delay before the next attempt.
	MaxDelay time.Duration

	// UnlessHeld is set if the deadlock must be reported in case the transaction still has a lock on the awaited table
	// after the statement has been undone. Leaving the queue may then not break the cycle.
	UnlessHeld bool
	// NewSnapshot is set if the repeated statement must see the present schema.
	NewSnapshot bool

	// KeepsLocks is set if the client may rely on the transaction's locks, so that the restart must not release them.
	KeepsLocks bool
	// ReserveWithin is 0, or else the next attempt first reserves its tables, for which it waits at most this long.
	ReserveWithin time.Duration
}

const (
	// The first minRetries are made however long they take. A replay that keeps locks gets no more than those.
	minRetries   = 3
	maxRetries   = 1000
	maxRetryTime = 10 * time.Second
	maxDelay     = 50 * time.Millisecond

	// conflictsBeforeReserving is the number of attempts that run without a reservation.
	conflictsBeforeReserving = 2
	// minTimeBeforeReserving exempts short statements, for which some more attempts cost less than the locks do.
	minTimeBeforeReserving = 200 * time.Millisecond
	// slowAttempt is the duration of a first attempt that is too costly to repeat without a reservation.
	slowAttempt = 2 * time.Second
	// A statement waits for its tables for as long as it has run, within these limits. Other writers wait behind it.
	minReservationWait, maxReservationWait = 2 * time.Second, 5 * time.Second
)

// Decider follows one piece of work through its attempts. It is not safe for concurrent use.
type Decider struct {
	Work Work
	// Reserved is set by the caller while the current attempt has reserved its tables.
	Reserved bool

	retries int // the attempts so far, without the first one and those that yields counts
	yields  int // the attempts since the last other retry that have gone to the back of a lock queue
}

// Decide chooses what to do after an attempt has failed, and counts the next attempt if there is to be one.
func (d *Decider) Decide(s Situation) Decision {
	switch {
	case s.Failure == Permanent, s.Canceled:
		return Decision{Action: Report}
	case s.Irreversible && d.Work != Login:
		return Decision{Action: Report}
	case d.Work == LockingStatement, d.Work == SchemaChange:
		return d.afterStatement(&s)
	case !d.mayRestart(&s):
		return Decision{Action: Report}
	case d.Work == FirstWork, d.Work == Login:
		return d.afterFirstWork(&s)
	}
	return d.afterLaterWork(&s)
}

func (d *Decider) afterStatement(s *Situation) Decision {
	// While a request for a strong lock waits, other sessions queue behind it, and that alone can complete a cycle of
	// waits. Running the statement again puts it behind them. PostgreSQL reorders the queue instead, with the same
	// effect.
	if s.Failure == QueueDeadlock {
		d.yields++
		return Decision{Action: RepeatStatement, MaxDelay: delay(d.yields), UnlessHeld: s.Youngest || d.yields > 1}
	}
	// A schema change runs again as if it had waited for the concurrent one. But a statement that is alone may have
	// committed steps, so its whole transaction must be restarted.
	isConflict := s.Failure == RowConflict || s.Failure == OtherConflict
	if d.Work != SchemaChange || !isConflict || s.Alone || d.retries == maxRetries {
		return Decision{Action: Report}
	}
	d.retries, d.yields = d.retries+1, 0
	return Decision{Action: RepeatStatement, MaxDelay: delay(d.retries), NewSnapshot: true}
}

// mayRestart reports whether another attempt of the whole transaction has a chance that is worth its time.
func (d *Decider) mayRestart(s *Situation) bool {
	// The advisory locks of the session outlast a restart, so the deadlock could form again, unless it was due to a
	// reservation.
	isDeadlock := s.Failure == Deadlock || s.Failure == QueueDeadlock
	if isDeadlock && s.HoldsAdvisoryLock && !d.Reserved {
		return false
	}
	withinLimits := d.retries < maxRetries && s.SinceFirstFailure < maxRetryTime
	return d.retries < minRetries || withinLimits
}

func (d *Decider) afterFirstWork(s *Situation) Decision {
	if s.StableSnapshot && s.Failure == RowConflict {
		return Decision{Action: Report}
	}
	return d.restart(RestartTransaction, s, false)
}

func (d *Decider) afterLaterWork(s *Situation) Decision {
	switch {
	case !s.Logged:
		return Decision{Action: Report}
	case !s.InBlock && !s.Delivered:
		return d.restart(Replay, s, false) // The client has seen nothing of this pipeline.
	case !s.Verifiable:
		return Decision{Action: Report}
	}
	// The client may rely on its locks outside the database. An aborted transaction has lost them, a restart releases
	// the advisory ones, and after a schema change it releases all. Other transactions wait, so the attempts are few.
	losesLocks := s.Failure >= Aborted || s.TookAdvisoryLock || (s.ChangedSchema && s.LockedRows)
	schemaMayDiffer := s.ChangedSchema && s.Failure != RowConflict
	if losesLocks || schemaMayDiffer || d.Reserved || d.retries >= minRetries {
		return Decision{Action: Report}
	}
	return d.restart(Replay, s, !s.ChangedSchema)
}

func (d *Decider) restart(action Action, s *Situation, keepsLocks bool) Decision {
	d.retries++
	next := Decision{Action: action, MaxDelay: delay(d.retries), KeepsLocks: keepsLocks}
	if (!keepsLocks || s.Slow) && d.needsReservation(s) {
		next.ReserveWithin = min(max(s.Spent, minReservationWait), maxReservationWait)
	}
	return next
}

// needsReservation reports whether the next attempt should make the writers of its tables wait. A long statement that
// reads a busy table would otherwise fail in every attempt.
func (d *Decider) needsReservation(s *Situation) bool {
	keepsFailing := d.retries >= conflictsBeforeReserving && s.Spent >= minTimeBeforeReserving
	isWorthwhile := keepsFailing || s.Spent >= slowAttempt || s.Migration
	switch {
	case !isWorthwhile || !s.Reservable:
		return false
	case s.TookAdvisoryLock:
		return false // The wait for an advisory lock is not expendable, so it could fail another transaction.
	case s.ChangedModes:
		return false // SET TRANSACTION must run before the KV transaction begins.
	}
	return s.Failure == RowConflict || d.Reserved
}

// delay returns the limit for the delay before a retry, counted from 1. It grows exponentially after the first.
func delay(retry int) time.Duration {
	if retry == 1 {
		return 0
	}
	return min(time.Millisecond<<min(retry-1, 10), maxDelay)
}
