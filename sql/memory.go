package sql

import (
	"time"

	"github.com/cairndb/cairn/sql/gateway/backstop"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Session.account covers everything that a client can make its session retain: messages, syntax trees, prepared
// statements, portals, savepoints, settings, variables and advisory locks. Each of these objects records how many bytes
// are charged for it. Running queries take their memory from the same budget, Session.memory.

const (
	// sessionAllowance is the memory that a session may use without charging the budget. It lets small statements, such
	// as ROLLBACK or pg_cancel_backend, run while other sessions have exhausted the node's memory.
	sessionAllowance = 1 << 20
	// cacheShare is the divisor of the node's memory that gives the limit for Session.caches of all sessions together.
	cacheShare = 4
	// statisticsShare is the divisor that gives the size of the cache of planner statistics, which is additional.
	statisticsShare = 8
)

// Memory returns the account to which the connection charges its buffers. Only the session's goroutine may use it.
func (s *Session) Memory() *limit.Account { return &s.account }

// schemaQuota implements catalog.Limits.Quota.
func (s *Session) schemaQuota() int64 {
	if quota := s.kept.Settings.Current.SchemaQuota; quota >= 0 {
		return quota
	}
	return s.server.config.MaxSQLMemory / 2
}

// NewBackstop returns a backstop for the server's statements, which the caller must run.
func (s *Server) NewBackstop(p backstop.Process) *backstop.Backstop {
	return &backstop.Backstop{Process: p, Budget: s.memory, Statements: s.runningStatements, Logger: s.config.Logger}
}

// runningStatements includes the stages of distributed queries, and the calls that canceled statements have left
// behind.
func (s *Server) runningStatements() (all []backstop.Statement) {
	now := s.now()
	for _, session := range s.openSessions() {
		statement, running := session.activity.DescribeForBackstop(now)
		statement.Charged = session.memory.Used()
		if running || session.activity.Abandoned.Any() {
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
