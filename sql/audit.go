package sql

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
)

// auditLog writes the audit records of a session. An action is recorded before it is taken, so that neither an error
// nor a crash can hide it. Later records with the same process ID say that it has failed, or how its transaction has
// ended. Package pgwire adds the logins.
type auditLog struct {
	session *Session
	// changes counts the recorded changes of the transaction that have not been undone.
	changes int
	// accessed holds the accesses that have been recorded for the client's statement, and text is that statement in the
	// form for those records, or "".
	accessed map[tableAccess]bool
	text     string
}

type tableAccess struct {
	table catalog.ID
	kind  catalog.Access
	role  string
}

// beginStatement makes the next access to each table get a new record.
func (a *auditLog) beginStatement() { a.accessed, a.text = nil, "" }

// record writes a record with the identity of the session. It returns error 58030 if that fails, unless a superuser has
// logged in, who may have to free disk space. The record is then in the node's log.
func (a *auditLog) record(kind audit.Kind, attributes ...any) error {
	s := a.session
	identity := []any{"pid", s.pid, "user", s.request.User, "role", s.CurrentUser(), "database", s.request.Database}
	if s.request.forJob {
		identity = append(identity, "job", true)
	}
	err := s.server.config.Audit.Record(kind, append(identity, attributes...)...)
	if err != nil && s.loggedInAsSuperuser() {
		return nil
	}
	return err
}

// loggedInAsSuperuser reports whether the role that has logged in is now a superuser, whatever role it has assumed.
func (s *Session) loggedInAsSuperuser() bool {
	role := s.server.config.Catalog.Role(s.identities.ids[s.request.User])
	return role != nil && role.Superuser && !s.request.forJob
}

// recordAction records an action and takes it. Its description must hold no secrets.
func (a *auditLog) recordAction(kind audit.Kind, describe func() string, action func() error) error {
	if !a.session.server.config.Audit.Wants(kind) {
		return action()
	}
	statement := describe()
	if err := a.record(kind, "statement", statement, "outcome", "started"); err != nil {
		return err
	}
	err := action()
	if err == nil {
		a.changes++
		return nil
	}
	// Only the SQLSTATE is recorded, because the message may quote a value.
	outcome := "failed with " + causeOfFailure(a.session.types.Ctx, err).Code
	_ = a.record(kind, "statement", abbreviate(statement, maxRecordedText), "outcome", outcome)
	return err
}

// statement returns the client's statement without its constants.
func (a *auditLog) statement() string {
	s := a.session
	if a.text == "" {
		text, syntax := s.frame.query, s.dialect.syntax()
		if s.observer.subject != nil {
			text, syntax = s.observer.subject.statement.Text, s.observer.subject.syntax
		}
		a.text = syntax.redactWith(postgres.Redactor{Text: text, MaxBytes: maxRecordedText, HidesNumbers: true})
	}
	return a.text
}

// recordDenial records a statement that has failed for lack of a privilege.
func (a *auditLog) recordDenial(e *pgerror.Error) {
	if e.Code == pgerror.InsufficientPrivilege && a.session.server.config.Audit.Wants(audit.Denial) {
		_ = a.record(audit.Denial, "statement", a.statement()) // The statement has failed already.
	}
}

func (s *Session) auditedMembers(t *catalog.Table, kind catalog.Access) []*catalog.Table {
	if s.tx.catalog == nil {
		return s.server.config.Catalog.AuditedMembers(t, kind)
	}
	return s.tx.catalog.AuditedMembers(t, kind)
}

// AuditAccess implements catalog.SessionState.
func (s *Session) AuditAccess(t *catalog.Table, kind catalog.Access) error {
	if kind == catalog.StatisticsAccess {
		for _, member := range s.auditedMembers(t, kind) {
			if err := s.audit.recordAccess(member, kind, false); err != nil {
				return err
			}
		}
	}
	return s.audit.recordAccess(t, kind, t.Past != nil || !s.tx.asOf.IsEmpty())
}

// auditsHistory reports whether a read of an earlier version of a table is recorded whatever the table's own level. The
// level at which a table was dropped is not known, and the rows of a former partition are part of its parent's history.
func (a *auditLog) auditsHistory(t *catalog.Table, kind catalog.Access) bool {
	x := a.session.tx.catalog
	if t.Past != nil {
		x = t.Past.Transaction
	}
	return a.session.server.config.Catalog.Table(t.ID) == nil || (x != nil && x.AuditedAncestors(t, kind) != nil)
}

// recordAccess records an access if the table is audited in the given version or in its newest one.
func (a *auditLog) recordAccess(t *catalog.Table, kind catalog.Access, historical bool) error {
	s := a.session
	schema := s.server.config.Catalog
	if !schema.Audits(t, kind) && !(historical && a.auditsHistory(t, kind)) {
		return nil
	}
	key := tableAccess{t.ID, kind, s.CurrentUser()}
	if a.accessed[key] {
		return nil
	}
	err := a.record(audit.Access, "access", kind, "schema", schema.NameOf(t.Schema), "table", t.Name, "oid", t.ID,
		"statement", a.statement())
	if err != nil {
		return err
	}
	if a.accessed == nil {
		a.accessed = map[tableAccess]bool{}
	}
	a.accessed[key] = true
	if kind == catalog.WriteAccess {
		a.changes++
	}
	return nil
}

// undo records a rollback to a savepoint. kept is the number of changes that remain in effect.
func (a *auditLog) undo(kept int) { a.conclude("rolled back to a savepoint", kept) }

// endTransaction records how the transaction has ended, if it has recorded changes.
func (a *auditLog) endTransaction(outcome string, attributes ...any) {
	a.conclude(outcome, 0, attributes...)
}

func (a *auditLog) conclude(outcome string, kept int, attributes ...any) {
	if a.changes > kept {
		all := append([]any{"outcome", outcome, "changes", a.changes - kept}, attributes...)
		_ = a.record(audit.Transaction, all...) // It is too late to refuse.
		a.changes, a.accessed = kept, nil
	}
}

// recordDecision calls finish, which commits or rolls back a prepared transaction, and records that if the transaction
// has recorded changes. The records name it by its ID, because its name is a constant.
func (a *auditLog) recordDecision(
	e *preparedEntry, command string, commit bool, finish func() (bool, error),
) (finished bool, err error) {
	if e.Audited == 0 {
		return finish()
	}
	record := func(outcome string) error {
		return a.record(audit.Transaction, "statement", command, "outcome", outcome, "changes", e.Audited, "xid", e.XID)
	}
	if err := record("started"); err != nil {
		return false, err
	}
	finished, err = finish()
	outcome := "rolled back"
	switch {
	case err != nil:
		outcome = "unknown"
	case !finished:
		outcome = "failed with " + pgerror.UndefinedObject
	case commit:
		outcome = "committed"
	}
	_ = record(outcome) // It is too late to refuse.
	return finished, err
}
