package sql

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/gateway/rolebudget"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/introspect"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Session is the state of one client connection. It coordinates parts that each own one kind of state, and has a
// method for each protocol message.
//
// A session belongs to the goroutine of its connection. Only Cancel, Terminate and Terminated are safe for concurrent
// use. The methods that handle messages return errors of type *pgerror.Error, and fail the transaction before they do.
type Session struct {
	// These fields do not change once the session has been registered.
	server   *Server
	client   Client
	request  ConnectRequest
	pid      int32
	secret   int32
	counters *monitor.Counters // set by login

	tx            transaction
	frame         statementFrame
	prepared      preparedStatements
	portals       portalSet
	settings      sessionSettings
	identities    identities
	advisory      advisoryLocks
	temporary     temporary
	notifications notifications
	features      featureState
	sequences     *catalog.SequenceState
	dialect       dialectHooks
	observer      observer
	audit         auditLog
	planner       sessionPlanner
	copier        copier
	activity      activity // the only part that other goroutines use

	// memory is the session's budget. Running queries draw from it directly, and the session's own objects through
	// account. See memory.go.
	memory  *limit.Memory
	account limit.Account
	// budget is shared by the sessions of the role that has logged in. It is nil for a job.
	budget *rolebudget.Role
	// caches covers the plans, operators and routines that the session can drop at any time.
	caches       limit.Account
	schemaLimits catalog.Limits

	// types is the context in which expressions are evaluated. Built-in functions reach the session through the field
	// functions, and the executor reaches it through callbacks.
	types     types.Context
	functions sessionFunctions
	callbacks execCallbacks
	// callers are the running statements. A routine must call callers.Suspend before it uses the transaction.
	callers exec.Callers
	// calls are the routine calls in progress, and routines holds the compiled routines.
	calls    callStack
	routines routineCache
	views    viewMaintainer
}

func newSession(server *Server, r ConnectRequest, client Client) *Session {
	config := &server.config
	s := &Session{server: server, client: client, request: r}
	s.memory = server.newMemory()
	s.account = limit.Account{Budget: s.memory, Allowance: sessionAllowance}
	s.caches = limit.Account{Budget: server.cacheMemory, Allowance: sessionAllowance}
	s.schemaLimits = catalog.Limits{Account: &s.account, Quota: s.schemaQuota, SessionUser: s.SessionUser}

	s.tx.account = &s.account
	s.tx.replay = replayLog{session: s, account: &s.account}
	s.routines = routineCache{session: s, account: &s.caches}
	s.calls = callStack{session: s, account: &s.account, rows: exec.RowEnv{Types: &s.types}}
	s.prepared = preparedStatements{
		session: s, account: &s.account, byName: map[string]*prepared{}, simple: map[string]cachedQuery{},
	}
	s.portals = portalSet{session: s, account: &s.account, byName: map[string]*portal{}}
	s.settings = newSessionSettings(s, server.defaults)
	s.identities.ids = map[string]catalog.ID{}
	s.advisory.account, s.activity.advisory = &s.account, &s.advisory
	s.notifications = notifications{session: s, account: &s.account}
	s.observer, s.audit, s.temporary = observer{session: s}, auditLog{session: s}, temporary{session: s}
	s.planner, s.copier, s.views = sessionPlanner{s}, copier{s}, viewMaintainer{session: s}
	s.sequences = catalog.NewSequenceState(config.DB)
	s.activity.init(server.now())

	s.functions = sessionFunctions{Session: s, Inspector: introspect.New(inspectedSession{s})}
	s.functions.Monitor = monitor.Monitor{Session: &s.functions, PreparedName: server.preparedName}
	s.dialect, s.functions.dialectFunctions = newDialect(s)
	s.frame.barred = r.forJob
	s.callbacks = execCallbacks{
		s.planner.boundExpression, s.planner.boundTriggerCondition, s.tx.countChanges, s.runReferentialAction,
		s.functions.TransactionID, s.mayDeferChecks,
	}
	s.types.SetSession(&s.functions)
	s.types.Clock, s.types.Ctx, s.types.Budget = server.config.Clock, s.activity.ctx, s.memory
	s.types.Meter = &s.activity.meter
	s.types.Abandoned, s.types.Irreversible = &s.activity.abandoned, &s.tx.irreversible
	return s
}

// ProcessID returns the session's process ID, as sent in BackendKeyData.
func (s *Session) ProcessID() int32 { return s.pid }

// Secret returns the secret key that a cancel request must present.
func (s *Session) Secret() int32 { return s.secret }

// Status returns the transaction status for ReadyForQuery: 'I' (idle), 'T' (in a block) or 'E' (in a failed block).
func (s *Session) Status() byte {
	switch s.tx.state {
	case inBlock:
		return 'T'
	case failedBlock:
		return 'E'
	default:
		return 'I'
	}
}

// Cancel cancels the running statement, if there is one. It is safe for concurrent use.
func (s *Session) Cancel() { s.activity.cancelStatement() }

// Terminate cancels the running statement and makes the connection end the session with the given FATAL error. It is
// safe for concurrent use.
func (s *Session) Terminate(reason *pgerror.Error) { s.activity.terminate(reason, s.client) }

// StatementContext returns a context that ends when the running statement is canceled, times out or is terminated.
func (s *Session) StatementContext() context.Context { return s.types.Ctx }

// Terminated returns the reason given to Terminate, or nil if the session has not been terminated.
func (s *Session) Terminated() *pgerror.Error { return s.activity.terminated.Load() }

// Close ends the session. It rolls back the open transaction, and releases the session's locks, temporary tables and
// memory.
func (s *Session) Close() {
	s.portals.closeIf(func(*portal) bool { return true })
	s.rollback()
	s.temporary.close()
	s.advisory.close()
	s.notifications.close()
	s.features.endTransaction()
	s.features.Close()
	s.types.Abandoned.Wait()
	s.server.remove(s)
	s.account.Clear()
	s.caches.Clear()
	s.activity.close()
}

// IdleTimeout returns how long the session may wait for its client in its current state, or 0 if there is no limit, and
// the error to report when that time has passed.
func (s *Session) IdleTimeout() (time.Duration, *pgerror.Error) {
	if s.tx.state == inBlock || s.tx.state == failedBlock {
		return s.settings.current.IdleInTransactionTimeout, idleInTransactionTimeout
	}
	return s.settings.current.IdleSessionTimeout, idleSessionTimeout
}

// timeTransaction starts or stops the timer of transaction_timeout. As in PostgreSQL, a timer that is running ignores
// any new value except 0.
func (s *Session) timeTransaction(inTransaction bool) {
	timeout, timer := s.settings.current.TransactionTimeout, &s.activity.transactionTimer
	switch wanted := inTransaction && timeout > 0; {
	case wanted && *timer == nil:
		*timer = time.AfterFunc(timeout, func() { s.Terminate(transactionTimeout) })
	case !wanted && *timer != nil:
		(*timer).Stop()
		*timer = nil
	}
}

// beginRequest begins the work for a protocol message. It sets the statement timestamp, updates pg_stat_activity and
// starts the statement timeout. Cancel requests cancel the returned context. A client's request must call awaitTurn
// before it does any work.
func (s *Session) beginRequest(text string) context.Context {
	s.server.statements.Add(1)
	now := s.server.now()
	s.frame.query = text
	s.audit.beginStatement()
	s.types.StatementTime = now
	if s.tx.state == idle {
		s.types.TransactionTime = now
		s.initTransaction()
	}
	s.types.Ctx = s.activity.beginStatement(text, now, s.frame.remainingTimeout(s.settings.current.StatementTimeout))
	return s.types.Ctx
}

// awaitClock waits until the node knows the time, and corrects the timestamps of the request if it did not.
func (s *Session) awaitClock(ctx context.Context) error {
	clock := s.server.config.Clock
	if clock.Confirmed() {
		return nil
	}
	if err := clock.AwaitConfirmed(ctx); err != nil {
		return err
	}
	s.types.StatementTime = s.server.now()
	if s.tx.state == idle {
		s.types.TransactionTime = s.types.StatementTime
	}
	return nil
}

// endRequest ends the work that beginRequest began.
func (s *Session) endRequest() {
	s.releaseSlot()
	s.releaseTicket()
	s.observer.recordUnattributed()
	s.frame.finish(&s.account)
	s.prepared.trimIdle(&s.caches)
	s.routines.trim()
	s.timeTransaction(s.tx.state != idle)
	s.types.Ctx = s.activity.endStatement(s.tx.state, s.types.StatementTime)
}

// catchPanic calls fn and turns a panic into an error. A panic also terminates the session, whose state may be
// inconsistent.
func (s *Session) catchPanic(fn func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			s.server.config.Logger.Error("statement panicked", "panic", fmt.Sprint(r),
				"statement", s.dialect.syntax().redact(s.frame.query), "stack", string(debug.Stack()))
			e := pgerror.Newf(pgerror.Internal, "internal error: %v", r).
				WithHint("The session is terminated. Please report this error with the statement that caused it.")
			s.Terminate(e)
			err = e
		}
	}()
	return fn()
}

// statementError converts a statement's error to the one that the client sees.
func (s *Session) statementError(ctx context.Context, err error) *pgerror.Error {
	e := causeOfFailure(ctx, err)
	if e.Code == pgerror.SnapshotTooOld {
		names := catalog.Names{Database: s.request.Database, User: s.CurrentUser()}
		explained, hinted := clientError(s.server.config.Catalog.ExplainLostHistory(ctx, e, names)), *e
		hinted.Detail, hinted.Hint = explained.Detail, explained.Hint
		return &hinted
	}
	if e != context.Cause(ctx) {
		s.functions.DescribeBlockers(ctx, err, e)
	}
	if e.Code == pgerror.SerializationFailure && e.Hint == retryHint && s.tx.isolation == "serializable" {
		hinted := *e
		hinted.Hint += " " + readCommittedHint
		return &hinted
	}
	return e
}

// causeOfFailure gives a statement's error its SQLSTATE. If ctx was canceled, its cause says whether that was due to a
// cancel request, a timeout or termination.
func causeOfFailure(ctx context.Context, err error) *pgerror.Error {
	if e, ok := errors.AsType[*pgerror.Error](err); ok && (e.Code != pgerror.QueryCanceled || e.Traced) {
		return e
	}
	if !isAmbiguous(err) && ctx.Err() != nil {
		if e, ok := errors.AsType[*pgerror.Error](context.Cause(ctx)); ok {
			return e
		}
	}
	return clientError(err)
}

// Fail reports a protocol error to the session. It fails the transaction, unless the dialect lets a transaction block
// continue after errors.
func (s *Session) Fail() {
	if !s.dialect.rules().blockSurvivesErrors || s.tx.state != inBlock {
		s.failTransaction()
	}
}

// failStatement ends a statement with an error, and returns the error in the form that the client sees.
func (s *Session) failStatement(e *pgerror.Error) error {
	s.audit.recordDenial(e)
	if e.Code == pgerror.DeadlockDetected {
		s.counters.Deadlocks.Add(1)
	}
	numbered := s.dialect.rules().numberedErrors
	if !s.dialect.undoStatement(e) {
		s.failTransaction()
	}
	if !numbered {
		return e
	}
	return s.dialect.recordError(e)
}

// notice sends a notice to the client, unless client_min_messages suppresses it.
func (s *Session) notice(severity string, e *pgerror.Error) {
	if !s.wantsNotice(severity) {
		return
	}
	if s.tx.inRoutine {
		traced := *e
		traced.Position = 0
		traced.AddContext(s.calls.backtrace())
		e = &traced
	}
	s.client.Notice(severity, e)
}

// wantsNotice reports whether client_min_messages lets messages of a severity pass.
func (s *Session) wantsNotice(severity string) bool {
	if severity == "DEBUG" {
		severity = "DEBUG1"
	}
	level := slices.Index(settings.MessageLevels, strings.ToLower(severity))
	return severity == "INFO" || level < 0 || level >= s.settings.current.MinMessages
}
