package sql

// The audit log records each schema change, GRANT and REVOKE after it has run, whether it succeeded or not. A later
// record with the same process ID says how its transaction ended. Package pgwire adds the logins.

// auditDDL records a statement that runDDL has run.
func (s *Session) auditDDL(p *prepared, err error) {
	if s.server.config.Audit != nil {
		s.audit("definition", p.syntax.redact(p.statement.Text), err)
	}
}

// audit records a statement, which must not contain secrets, and its outcome.
func (s *Session) audit(kind, statement string, err error) {
	if s.server.config.Audit == nil {
		return
	}
	outcome := "executed"
	if err != nil {
		// Only the SQLSTATE is logged, because the message may quote a value.
		outcome = "failed with " + string(clientError(err).Code)
	} else {
		s.tx.audited++
	}
	s.server.config.Audit.Info(kind, "pid", s.pid, "user", s.request.User, "role", s.CurrentUser(),
		"database", s.request.Database, "statement", statement, "outcome", outcome)
}

// auditUndo records a rollback to a savepoint. kept is the number of audited statements that remain in effect.
func (s *Session) auditUndo(kept int) {
	s.server.config.Audit.Info("transaction", "pid", s.pid, "user", s.request.User,
		"outcome", "rolled back to a savepoint", "statements", s.tx.audited-kept)
	s.tx.audited = kept
}

// auditEnd records how the transaction ended, if it has audited statements.
func (s *Session) auditEnd(outcome string) {
	if s.tx.audited > 0 {
		s.server.config.Audit.Info("transaction", "pid", s.pid, "user", s.request.User,
			"outcome", outcome, "statements", s.tx.audited)
		s.tx.audited = 0
	}
}
