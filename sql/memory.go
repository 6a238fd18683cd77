package sql

import (
	"time"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/gateway/backstop"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Session.account covers everything that a client can make its session retain: messages, syntax trees, prepared
// statements, portals, savepoints, settings, variables and advisory locks. Each of these objects records how many bytes
// are charged for it. Running queries take their memory from the same budget, Session.memory.

const (
	// sessionAllowance is the memory that a session may use without charging the budget. It lets small statements, such
	// as ROLLBACK or pg_cancel_backend, run while other sessions have exhausted the node's memory.
	sessionAllowance = 1 << 20
	// maxIdleBytes limits the plans and operators that a session caches for later executions.
	maxIdleBytes = 8 << 20
	// cacheShare is the divisor of the node's memory that gives the limit for Session.caches of all sessions together.
	cacheShare = 4
	// statisticsShare is the divisor that gives the size of the cache of planner statistics, which is additional.
	statisticsShare = 8
)

// These are the estimated sizes of objects in bytes, excluding their strings and values.
const (
	statementBytes    = 512
	portalBytes       = 1024
	savepointBytes    = 768
	advisoryLockBytes = 1024
	channelBytes      = 512 // including the name
)

// Memory returns the account to which the connection charges its buffers. Only the session's goroutine may use it.
func (s *Session) Memory() *limit.Account { return &s.account }

// newRowList returns a list for rows of the given types, which spills to disk when the session's memory is exhausted.
func (s *Session) newRowList(columns []*types.T) *exec.RowList {
	env := &exec.Env{Memory: s.memory, Disk: s.disk(), DiskLimit: s.settings.current.TempFileLimit}
	return exec.NewRowList(env, columns)
}

// schemaQuota implements catalog.Limits.Quota.
func (s *Session) schemaQuota() int64 {
	if quota := s.settings.current.SchemaQuota; quota >= 0 {
		return quota
	}
	return s.server.config.MaxSQLMemory / 2
}

// nodeOutOfMemory is the cause with which the backstop cancels a statement.
var nodeOutOfMemory = pgerror.New(pgerror.OutOfMemory, "out of memory").
	WithDetail("The statement was canceled because its node was about to reach its memory limit.").
	WithHint("Try again, or use smaller values.")

// NewBackstop returns a backstop for the server's statements, which the caller must run.
func (s *Server) NewBackstop(p backstop.Process) *backstop.Backstop {
	return &backstop.Backstop{Process: p, Budget: s.memory, Statements: s.runningStatements, Logger: s.config.Logger}
}

// runningStatements includes the stages of distributed queries, and the calls that canceled statements have left
// behind.
func (s *Server) runningStatements() (all []backstop.Statement) {
	now := s.now()
	for _, session := range s.openSessions() {
		statement, running := session.activity.describeForBackstop(now)
		statement.Charged = session.memory.Used()
		if running || session.activity.abandoned.Any() {
			all = append(all, statement)
		}
	}
	if s.exchange != nil {
		s.exchange.Flows(func(charged int64, age time.Duration, cancel func()) {
			all = append(all, backstop.Statement{Charged: charged, Age: age, Cancel: cancel})
		})
	}
	return all
}
