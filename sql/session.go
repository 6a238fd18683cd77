package sql

import (
	"context"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/host"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/routine"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/auditor"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/observer"
	"github.com/cairndb/cairn/sql/session/parameter"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/throttle"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/utility"
	"github.com/cairndb/cairn/sql/utility/copier"
	"github.com/cairndb/cairn/sql/utility/ddl"
)

// Session is one client connection. It has a method for each protocol message, and passes each statement through its
// parts, which newSession connects.
//
// A session belongs to the goroutine of its connection. Only Cancel, Terminate and Terminated are safe for concurrent
// use. The methods that handle messages return errors of type *pgerror.Error, and fail the transaction before they do.
type Session struct {
	// These fields do not change once the session has been registered.
	server  *Server
	client  client.Connection
	request client.Request
	secret  int32

	// memory is the session's budget. Running queries draw from it directly, and the session's own objects through
	// account. caches covers the plans, operators and routines that the session can drop at any time. See memory.go.
	memory          *limit.Memory
	account, caches limit.Account
	// types is the context in which expressions are evaluated.
	types types.Context
	// timeoutStart is when the statement_timeout of the extended protocol began, or zero. See continueTimeout.
	timeoutStart time.Time

	// kept is everything that outlives a transaction, and tx is the transaction.
	kept control.Retained
	tx   transaction.Transaction
	// activity is the only part that other goroutines use.
	activity activity.Activity

	// A statement passes through these parts, and through kept.Statements and kept.Portals.
	gate    throttle.Gate
	retrier control.Retrier
	planner planning.Planner
	env     execution.Environment
	utility utility.Runner
	control control.Control

	// These parts serve the others.
	notices    client.Notices
	guard      privilege.Guard
	parameters parameter.Editor
	routines   routine.Runner
	ddl        ddl.Changer
	copier     copier.Copier
	views      planning.ViewMaintainer
	audit      auditor.Auditor
	observer   observer.Observer
	host       host.Host

	forwarding
}

// forwarding is the part of a Session that concerns package forward.
type forwarding struct {
	// forwarder is nil unless the session may forward its transactions, and delegateNode is 0 unless it is doing so.
	forwarder    *Forwarder
	delegateNode atomic.Int32
	// isDelegate is set for the session of a Delegate, and isHidden while that has no transaction.
	isDelegate bool
	isHidden   atomic.Bool
	resumption resumption
	// usedDialect is set once the session may have the state of another dialect.
	usedDialect bool
}

// resumption says that the next Query or Execute has been begun before, here or at the gateway, and must now run here.
type resumption struct {
	isSet bool
	// skip is as in forward.Begin. output is the client.Connection.Mark position at the start of the Query.
	skip   int
	output int64
}

// ProcessID returns the session's process ID, as sent in BackendKeyData.
func (s *Session) ProcessID() int32 { return s.activity.PID }

// Secret returns the secret key that a cancel request must present.
func (s *Session) Secret() int32 { return s.secret }

// Status returns the transaction status for ReadyForQuery: 'I' (idle), 'T' (in a block) or 'E' (in a failed block).
func (s *Session) Status() byte {
	switch s.tx.State {
	case transaction.InBlock:
		return 'T'
	case transaction.FailedBlock:
		return 'E'
	default:
		return 'I'
	}
}

// Cancel cancels the running statement, if there is one. It is safe for concurrent use.
func (s *Session) Cancel() { s.activity.CancelStatement() }

// Terminate cancels the running statement and makes the connection end the session with the given FATAL error. It is
// safe for concurrent use.
func (s *Session) Terminate(reason *pgerror.Error) { s.activity.Terminate(reason) }

// StatementContext returns a context that ends when the running statement is canceled, times out or is terminated.
func (s *Session) StatementContext() context.Context { return s.types.Ctx }

// Terminated returns the reason given to Terminate, or nil if the session has not been terminated.
func (s *Session) Terminated() *pgerror.Error { return s.activity.Terminated.Load() }

// Close ends the session. It rolls back the open transaction, and releases the session's locks, temporary tables and
// memory.
func (s *Session) Close() {
	if s.forwarder != nil {
		s.forwarder.close()
	}
	s.control.Close()
	s.types.Abandoned.Wait()
	s.server.remove(s)
	s.account.Clear()
	s.caches.Clear()
	s.activity.Close()
}

// IdleTimeout returns how long the session may wait for its client in its current state, or 0 if there is no limit, and
// the error to report when that time has passed.
func (s *Session) IdleTimeout() (time.Duration, *pgerror.Error) {
	if s.tx.HasBlock() {
		return s.kept.Settings.Current.IdleInTransactionTimeout, client.ErrIdleInTransactionTimeout
	}
	return s.kept.Settings.Current.IdleSessionTimeout, client.ErrIdleSessionTimeout
}

// beginRequest begins the work for a protocol message. It sets the statement timestamp, updates pg_stat_activity and
// starts the statement timeout. Cancel requests cancel the returned context. A client's request must call
// throttle.Gate.AwaitTurn before it does any work.
func (s *Session) beginRequest(text string) context.Context {
	s.server.statements.Add(1)
	now := s.activity.Now()
	s.kept.Statements.Query = text
	s.audit.BeginStatement(text, s.kept.Dialect.Syntax())
	s.types.StatementTime = now
	if s.tx.State == transaction.Idle {
		s.types.TransactionTime = now
		s.tx.Init()
	}
	s.types.Ctx = s.activity.BeginStatement(text, now, s.remainingTimeout())
	return s.types.Ctx
}

// endRequest ends the work that beginRequest began.
func (s *Session) endRequest() {
	if invariants.Enabled && s.Terminated() == nil { // A panic terminates the session, and may leave it in any state.
		s.assertAtRest()
	}
	s.gate.ReleaseSlot()
	s.gate.ReleaseTicket()
	s.observer.RecordUnattributed()
	s.kept.Statements.EndQuery()
	s.kept.Portals.EndRequest()
	s.audit.EndRequest()
	s.routines.Trim()
	s.activity.TimeTransaction(s.tx.State != transaction.Idle)
	s.types.Ctx = s.activity.EndStatement(s.tx.IdleState(), s.types.StatementTime)
}

// catchPanic calls fn and turns a panic into an error. A panic also terminates the session, whose state may be
// inconsistent.
func (s *Session) catchPanic(fn func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			s.server.config.Logger.Error("statement panicked", "panic", fmt.Sprint(r),
				"statement", s.kept.Dialect.Syntax().Redact(s.kept.Statements.Query), "stack", string(debug.Stack()))
			e := pgerror.Newf(pgerror.Internal, "internal error: %v", r).
				WithHint("The session is terminated. Please report this error with the statement that caused it.")
			s.Terminate(e)
			err = e
		}
	}()
	return fn()
}

// Fail reports a protocol error to the session. It fails the transaction, unless the dialect lets a transaction block
// continue after errors.
func (s *Session) Fail() {
	if s.forwarder.IsActive() { // The delegate cannot be told.
		_ = s.forwarder.Lose(s.forwarder.Outlook(), false, nil)
	}
	if !s.kept.Dialect.Rules().BlockSurvivesErrors || s.tx.State != transaction.InBlock {
		s.control.Fail()
	}
}

// failStatement ends a statement with an error, and returns the error in the form that the client sees.
func (s *Session) failStatement(e *pgerror.Error) error {
	s.audit.RecordDenial(e)
	if e.Code == pgerror.DeadlockDetected {
		s.control.Counters.Deadlocks.Add(1)
	}
	if e.Hint == client.ReadCommittedHint {
		s.server.conflicts.Add(1)
	}
	numbered := s.kept.Dialect.Rules().NumberedErrors
	if !s.kept.Dialect.UndoStatement(e) {
		s.control.Fail()
	}
	if !numbered {
		return e
	}
	return s.kept.Dialect.RecordError(e)
}

// remainingTimeout returns the part of statement_timeout that Parse, Bind and Describe have not used, or 0 if there is
// no timeout.
func (s *Session) remainingTimeout() time.Duration {
	timeout := s.kept.Settings.Current.StatementTimeout
	if timeout == 0 || s.timeoutStart.IsZero() {
		return timeout
	}
	return max(timeout-time.Since(s.timeoutStart), time.Nanosecond)
}

// assertAtRest checks that a message has left no routine or schema change behind, and no borrowed rights.
func (s *Session) assertAtRest() {
	if s.tx.InRoutine() || s.tx.ChangingSchema || s.planner.Substitution != nil || s.kept.Scope.Extension != 0 {
		invariants.Violated("a routine, a schema change or a script has outlasted its statement")
	}
	if !s.request.ForJob && s.kept.Scope.Authority != (scope.Authority{}) {
		invariants.Violated("a statement has left the session with the authority %+v", s.kept.Scope.Authority)
	}
	if s.tx.State == transaction.Idle && s.tx.KV != nil {
		invariants.Violated("an idle session has an open KV transaction")
	}
}
