package sql

// auditLog records each schema change, GRANT and REVOKE after it has run, whether it succeeded or not. A later
// record with the same process ID says how its transaction ended. Package pgwire adds the logins.
type auditLog struct {
	session *Session
	// statements counts those of the transaction that succeeded and have not been undone.
	statements int
}

// recordDDL records a statement that runDDL has run.
func (a *auditLog) recordDDL(p *prepared, err error) {
	if a.session.server.config.Audit != nil {
		a.record("definition", p.syntax.redact(p.statement.Text), err)
	}
}

// record logs a statement, which must not contain secrets, and its outcome.
func (a *auditLog) record(kind, statement string, err error) {
	s := a.session
	if s.server.config.Audit == nil {
		return
	}
	outcome := "executed"
	if err != nil {
		// Only the SQLSTATE is logged, because the message may quote a value.
		outcome = "failed with " + string(clientError(err).Code)
	} else {
		a.statements++
	}
	s.server.config.Audit.Info(kind, "pid", s.pid, "user", s.request.User, "role", s.CurrentUser(),
		"database", s.request.Database, "statement", statement, "outcome", outcome)
}

// undo records a rollback to a savepoint. kept is the number of audited statements that remain in effect.
func (a *auditLog) undo(kept int) {
	s := a.session
	s.server.config.Audit.Info("transaction", "pid", s.pid, "user", s.request.User,
		"outcome", "rolled back to a savepoint", "statements", a.statements-kept)
	a.statements = kept
}

// endTransaction records how the transaction ended, if it has audited statements.
func (a *auditLog) endTransaction(outcome string) {
	s := a.session
	if a.statements > 0 {
		s.server.config.Audit.Info("transaction", "pid", s.pid, "user", s.request.User,
			"outcome", outcome, "statements", a.statements)
		a.statements = 0
	}
}
