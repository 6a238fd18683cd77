package sql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/mysql"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
	"github.com/cairndb/cairn/txn"
)

// Session is one client's state: settings, prepared statements, portals and
// the transaction. See the package comment for who may call what.
type Session struct {
	server  *Server
	client  Client
	request ConnectRequest
	pid     int32
	secret  int32

	// current are the settings in force; lasting are those without SET LOCAL.
	current, lasting *settings
	initial          *settings // what RESET returns to
	// customSettings are the names, such as "app.user", that the session has ever set. As in PostgreSQL they stay
	// defined, with an empty value, after a rollback or RESET ALL.
	customSettings map[string]bool
	// appliedTo is what types was last filled from; reported what the client knows.
	appliedTo *settings
	reported  map[string]string
	checked   *settings // settings for which reported is up to date
	types     types.Context
	sequences *catalog.SequenceState
	memory    *exec.Memory
	// held is the part of memory that the session's own objects take. See memory.go.
	held types.Account
	// These are parts of held: the settings, the query string with its syntax trees, and the row of a COPY TO.
	settingsBytes, queryBytes, rowBytes int64
	customSettingBytes                  int64
	// idleBytes is the size of what trimIdle can drop.
	idleBytes int64

	tx       transaction
	advisory advisoryLocks
	// acting is whose rights a statement has that runs within another one, "" for the user's.
	acting     string
	identities identities
	// temporary is where its temporary relations are.
	temporary temporary
	prepared  map[string]*prepared // "" is the unnamed one
	portals   map[string]*portal
	free      *portal // the last unnamed portal, to be used again
	// portalSerial counts the portals made.
	portalSerial int64
	// preparing is the time that Parse, Bind and Describe have taken since the last Execute or Sync. As in PostgreSQL,
	// they share one statement_timeout with the Execute that follows.
	preparing time.Duration
	// These are method values for exec.Env, made once so that statements need not allocate them.
	changed        func(*catalog.Changes)
	actAsFunc      func(role string) (restore func())
	bindExpression func(ctx context.Context, table *catalog.Table, text string, want *types.T) (plan.Scalar, error)
	// appliedNames is where the session's names lead to at present.
	appliedNames planNames
	// texts are statements of the simple protocol; literals are those of the text that
	// runs, textKey is scratch.
	texts    map[string]sessionText
	literals postgres.Literals
	textKey  []byte
	rows     Rows // of the call to the client

	// What MySQL's dialect has; notInserted is that of inserts, made once.
	mysqlParser mysql.Parser
	variables   variables
	diagnostics diagnostics
	inserts     inserts
	notInserted func(int64)

	// query is the text that the client sent.
	query string
	// openTxn is the transaction that is open, for others to see.
	openTxn atomic.Pointer[txn.Txn]
	// openCatalog is its schema, likewise.
	openCatalog atomic.Pointer[catalog.Transaction]

	// terminated is why the session must end; changed under mu.
	terminated atomic.Pointer[pgerror.Error]

	mu         sync.Mutex // guards the fields below
	ctx        context.Context
	cancel     context.CancelCauseFunc
	running    bool
	timeout    *time.Timer // enforces statement_timeout; nil if none is running
	state      string      // of pg_stat_activity
	shownQuery string
	shownName  string // application_name
	lastTxn    kvpb.TxnID
	// exported are the snapshots that the open transaction has exported, by their identifiers.
	exported map[string]ExportedSnapshot
	// shownAdvisory are the advisory locks that the session holds.
	shownAdvisory []catalog.AdvisoryLock
	queryStart    int64
	xactStart     int64
	stateChange   int64
	backendStart  int64
}

func newSession(server *Server, r ConnectRequest, client Client) *Session {
	s := &Session{
		server: server, client: client, request: r, current: server.standard, lasting: server.standard,
		prepared: make(map[string]*prepared), portals: make(map[string]*portal), texts: make(map[string]sessionText),
		reported: make(map[string]string), memory: exec.NewMemory(server.config.MaxSQLMemory/2, server.memory),
		state: "idle",
	}
	s.sequences = catalog.NewSequenceState(server.config.DB.NonTransactional(), server.config.DB.CanAllocateSequences)
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	s.backendStart = server.now()
	s.stateChange, s.queryStart, s.xactStart = s.backendStart, s.backendStart, noTime
	s.bindExpression, s.changed, s.actAsFunc = s.boundExpression, s.countChanges, s.actAs
	s.customSettings, s.identities.ids = make(map[string]bool), make(map[string]catalog.ID)
	s.held = types.Account{Budget: s.memory, Allowance: sessionAllowance}
	s.notInserted = s.inserts.notInserted
	s.types.SetSession(s)
	s.types.Warn, s.types.Abandoned = s.diagnostics.warn, &types.AbandonedCalls{}
	s.types.Now, s.types.Ctx, s.types.Budget = server.now, s.ctx, s.memory
	return s
}

// noTime represents an unknown timestamptz.
const noTime = -1 << 63

func (s *Session) names() catalog.Names {
	return catalog.Names{
		Database: s.request.Database, SearchPath: s.current.searchPath, User: s.CurrentUser(),
		Temporary: s.temporary.schema,
	}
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
func (s *Session) Cancel() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.running {
		s.cancel(userRequest)
	}
}

// Terminate cancels the running statement and makes the connection end the session with the given FATAL error. It is
// safe for concurrent use.
func (s *Session) Terminate(reason *pgerror.Error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.terminated.CompareAndSwap(nil, reason) {
		s.cancel(reason)
		s.client.Interrupt()
	}
}

// StatementContext returns a context that ends when the running statement is canceled, times out or is terminated.
func (s *Session) StatementContext() context.Context { return s.types.Ctx }

// Terminated returns the reason given to Terminate, or nil if the session has not been terminated.
func (s *Session) Terminated() *pgerror.Error { return s.terminated.Load() }

// Close ends the session. It rolls back the open transaction, and releases the session's locks, temporary tables and
// memory.
func (s *Session) Close() {
	s.closePortals(func(*portal) bool { return true })
	s.rollback()
	s.closeAdvisory()
	s.endTemporary()
	s.types.Abandoned.Wait()
	s.server.remove(s)
	s.held.Clear()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cancel(context.Canceled)
}

// IdleTimeout returns how long the session may wait for its client in its current state, or 0 if there is no limit, and
// the error to report when that time has passed.
func (s *Session) IdleTimeout() (time.Duration, *pgerror.Error) {
	if s.tx.state == inBlock || s.tx.state == failedBlock {
		return s.current.idleTransaction, idleInTransactionTimeout
	}
	return s.current.idleSession, idleSessionTimeout
}

// beginRequest begins the work for a protocol message. It sets the statement timestamp, updates pg_stat_activity and
// starts the statement timeout. Cancel requests cancel the returned context.
func (s *Session) begin(text string) context.Context {
	s.server.statements.Add(1)
	now := s.server.now()
	s.query = text
	s.types.StatementTime = now
	if s.tx.state == idle {
		s.types.TransactionTime = now
		s.tx.prepare(s)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running = true
	s.state, s.shownQuery, s.queryStart, s.stateChange = "active", shownText(text), now, now
	if s.xactStart == noTime {
		s.xactStart = now
	}
	s.setTimeoutLocked(s.remainingTimeout())
	s.types.Ctx = s.ctx
	return s.ctx
}

// remainingTimeout returns the part of a statement timeout that Parse, Bind and Describe have not used, or 0 if there
// is no timeout.
func (s *Session) remainingTimeout() time.Duration {
	if s.current.statementTimeout == 0 {
		return 0
	}
	return max(s.current.statementTimeout-s.preparing, time.Nanosecond)
}

// restartTimeout gives the next statement of a query string its own statement_timeout, which an earlier statement of
// the string may have changed.
func (s *Session) restartTimeout() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setTimeoutLocked(s.current.statementTimeout)
}

// setTimeoutLocked cancels the running statement after the given time, or never if that is 0.
func (s *Session) setTimeoutLocked(after time.Duration) {
	if s.timeout != nil {
		s.timeout.Stop()
		s.timeout = nil
	}
	if after == 0 {
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(after, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.timeout == timer { // Stop does not wait for a timer that has already fired.
			s.cancel(statementTimeout)
		}
	})
	s.timeout = timer
}

// endRequest ends the work that beginRequest began.
func (s *Session) end() {
	s.held.Release(&s.queryBytes)
	s.held.Release(&s.rowBytes)
	s.trimIdle()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setTimeoutLocked(0)
	s.running = false
	s.stateChange = s.types.StatementTime
	switch s.tx.state {
	case inBlock:
		s.state = "idle in transaction"
	case failedBlock:
		s.state = "idle in transaction (aborted)"
	default:
		s.state, s.xactStart = "idle", noTime
	}
	if s.ctx.Err() != nil && s.terminated.Load() == nil {
		s.ctx, s.cancel = context.WithCancelCause(context.Background())
	}
	s.types.Ctx = s.ctx
}

// catchPanic calls fn and turns a panic into an error. A panic also terminates the session, whose state may be
// inconsistent.
func (s *Session) guard(fn func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			s.server.config.Logger.Error("statement panicked", "panic", fmt.Sprint(r),
				"statement", s.dialect().redact(s.query), "stack", string(debug.Stack()))
			e := pgerror.Newf(pgerror.Internal, "internal error: %v", r).
				WithHint("The session is terminated. Please report this error with the statement that caused it.")
			s.Terminate(e)
			err = e
		}
	}()
	return fn()
}

// statementError converts a statement's error to the one that the client sees. If ctx was canceled, its cause says
// whether that was due to a cancel request, a timeout or termination.
func (s *Session) failure(ctx context.Context, err error) *pgerror.Error {
	if e, ok := errors.AsType[*pgerror.Error](err); ok && e.Code != pgerror.QueryCanceled {
		s.nameBlockers(ctx, err, e)
		return e
	}
	if !isAmbiguous(err) && ctx.Err() != nil {
		if e, ok := errors.AsType[*pgerror.Error](context.Cause(ctx)); ok {
			return e
		}
	}
	e := clientError(err)
	s.nameBlockers(ctx, err, e)
	return e
}

// Fail reports a protocol error to the session. It fails the transaction, unless the dialect lets a transaction block
// continue after errors.
func (s *Session) Fail() {
	if !s.current.mysql || s.tx.state != inBlock {
		s.fail()
	}
}

// failStatement ends a statement with an error, and returns the error in the form that the client sees.
func (s *Session) failed(e *pgerror.Error) error {
	numbered := s.current.mysql
	if !s.survives(e) {
		s.fail()
	}
	if !numbered {
		return e
	}
	s.diagnostics.clear()
	s.diagnostics.add(condition{level: "Error", Error: e})
	s.inserts.rowCount = -1
	return mysqltypes.Numbered(e)
}

// failTransaction rolls back an implicit transaction, or puts a transaction block into the failed state.
func (s *Session) fail() {
	switch s.tx.state {
	case implicit, idle:
		s.rollback()
	case inBlock:
		recoverable := s.abortSubtransaction()
		s.tx.state, s.tx.failedAt = failedBlock, s.portalSerial
		if !recoverable {
			// The settings are restored at once, so that ROLLBACK is not subject to a statement_timeout that it would
			// undo.
			s.current, s.lasting = s.tx.beforeCurrent, s.tx.beforeLasting
			s.applySettings()
			s.failPortals(0)
			// The transaction cannot recover, so other sessions need not wait for its locks until the client rolls
			// back.
			s.release()
		}
	}
}

// Query handles a Query message of the simple protocol. Consecutive statements outside a transaction block form one
// implicit transaction.
func (s *Session) Query(text string) error {
	s.preparing = 0
	ctx := s.begin(text)
	defer s.end()
	s.forgetStatement("")
	err := s.guard(func() error {
		s.startBoundQueries(ctx, s.portals[""])
		return s.runText(ctx, text)
	})
	if err == nil {
		return nil
	}
	return s.failed(s.failure(ctx, err))
}

// runQueryString runs all statements of a query string. If a statement changes the dialect, the rest of the string is
// parsed in the new one.
func (s *Session) runText(ctx context.Context, text string) error {
	for {
		part := text
		if n := dialectSwitch(text); n > 0 {
			part = text[:n]
		}
		end, err := s.runPart(ctx, part)
		if err != nil || end == len(text) {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		// The padding keeps error positions relative to the original string.
		text = strings.Repeat(" ", utf8.RuneCountInString(text[:end])) + text[end:]
		s.query = text
		s.restartTimeout()
	}
}

// runInDialect runs the statements of a query string until the dialect changes, and returns the offset of the first
// statement that it did not run.
func (s *Session) runPart(ctx context.Context, text string) (end int, _ error) {
	list, err := s.statementsOf(text)
	if err != nil {
		return 0, err
	}
	if len(list) == 0 {
		if err := s.endImplicit(ctx); err != nil {
			return 0, err
		}
		s.client.Empty()
	} else {
		s.ClosePortal(nil) // The statements replace the unnamed portal.
	}
	for begin := 0; begin < len(list); {
		if begin > 0 {
			s.restartTimeout()
		}
		if begin > 0 && s.current.mysql {
			if s.types.StatementTime = s.server.now(); s.tx.state == idle {
				s.types.TransactionTime = s.types.StatementTime
			}
		}
		if list[begin].dialect != s.dialect() {
			return list[begin].statement.Offset, nil
		}
		n, err := s.runUnit(ctx, list[begin:], len(list) > 1 && !s.current.mysql)
		if err != nil {
			return 0, err
		}
		begin += n
	}
	return len(text), nil
}

// runRetryUnit runs the leading statements of list that fail and are retried together: all up to the end of an implicit
// transaction, or one statement of a transaction block. It returns their number. several says whether their query
// string has more than one statement.
func (s *Session) runUnit(ctx context.Context, list []*prepared, several bool) (n int, err error) {
	if s.current.mysql {
		list = list[:1]
		if err := s.admit(ctx, list[0]); err != nil {
			return 0, err
		}
	}
	timed := 0 // the statement whose timeout is running; retrying that statement does not restart it
	err = s.retrying(ctx, func() error {
		for n = 0; ; {
			if n > 0 {
				s.types.StatementTime = s.server.now()
			}
			if n != timed {
				timed = n
				s.restartTimeout()
			}
			tag, err := s.runSimple(ctx, list[n], several)
			if err != nil {
				return err
			}
			n++
			// The last statement is complete only when its transaction has committed.
			if s.tx.state == implicit && (n == len(list) || s.current.mysql) {
				if err := s.commit(ctx); err != nil {
					return err
				}
			}
			s.client.Complete(tag)
			if s.tx.state != implicit {
				// A block has begun or ended, so the statements so far must not be retried with later ones.
				return nil
			}
		}
	})
	if err == nil && list[0].dialect.mysql {
		s.conclude(list[0])
	}
	return n, err
}

// runSimple runs one statement of a query string and returns its command tag.
func (s *Session) runSimple(ctx context.Context, p *prepared, several bool) (CommandTag, error) {
	if err := cmp.Or(ctx.Err(), s.checkFailed(p.statement.AST)); err != nil {
		return CommandTag{}, err
	}
	if s.tx.state == idle {
		s.tx.prepare(s) // An earlier transaction of the query string may have had other modes.
		s.tx.state = implicit
	}
	s.tx.several, s.tx.followed = several && s.tx.state == implicit, false
	if err := s.statementAsOf(ctx, p); err != nil {
		return CommandTag{}, err
	}
	s.markStatement(p)
	if !p.planned() {
		return s.runUtility(ctx, p, nil, &output{session: s, describe: true})
	}
	p.checked = false // The client has not been told the columns yet, so they may change.
	portal := s.newPortal("", p, nil, nil)
	portal.simple = true
	defer func() {
		s.closePortal(portal)
		if !p.kept { // A query string may have any number of statements, so their plans must not accumulate.
			p.cached, p.executable = nil, nil
		}
	}()
	err := s.repeating(ctx, func() { s.resetPortal(portal) }, func() error {
		if err := s.startAnnounced(ctx, portal, func(c []plan.ResultColumn) { s.client.Columns(c, nil) }); err != nil {
			return err
		}
		_, err := s.runPortal(ctx, portal, 0)
		return err
	})
	if err != nil {
		return CommandTag{}, err
	}
	return portal.tag(), s.endAsOf(ctx, p)
}

// checkFailed returns error 25P02 in a failed block, unless the statement ends the block or rolls back to a savepoint.
func (s *Session) checkFailed(ast parser.Node) error {
	if s.tx.state != failedBlock {
		return nil
	}
	if t, ok := ast.(*parser.Transaction); ok {
		switch t.Kind {
		case parser.Commit, parser.Rollback, parser.RollbackTo, parser.PrepareTransaction:
			return nil
		}
	}
	return errInFailedBlock()
}

func errInFailedBlock() error {
	return pgerror.New(pgerror.InFailedSQLTransaction,
		"current transaction is aborted, commands ignored until end of transaction block")
}

// ResultsBuffer returns the value of results_buffer_size in bytes, which is how much output the connection should
// buffer before it sends any.
func (s *Session) ResultsBuffer() int { return s.current.resultsBuffer }

// Changed calls report for each ParameterStatus setting whose value has changed since the previous call.
func (s *Session) Changed(report func(name, value string)) {
	if s.checked == s.current {
		return
	}
	s.checked = s.current
	for _, name := range reportedSettings {
		g := settingTable[lower(name)]
		value := s.show(g)
		if old, ok := s.reported[name]; !ok || old != value {
			s.reported[name] = value
			report(name, value)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shownName = s.current.applicationName
}

// notice sends a notice to the client, unless client_min_messages suppresses it.
func (s *Session) notice(severity string, e *pgerror.Error) {
	level := slices.Index(messageLevels, lower(severity))
	if severity != "INFO" && level >= 0 && level < s.current.minMessages {
		return
	}
	s.client.Notice(severity, e)
}
