// Package auditor decides which actions of a session belong in the audit log, and writes their records.
package auditor

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// Auditor writes the audit records of a session. An action is recorded before it is taken, so that neither an error
// nor a crash can hide it. Later records with the same process ID say that it has failed, or how its transaction has
// ended. Package pgwire adds the logins.
type Auditor struct {
	Log      *audit.Log
	Manager  *catalog.Manager
	Request  *client.Request
	Types    *types.Context
	Activity *activity.Activity
	Scope    *scope.Scope
	Tx       *transaction.Transaction

	// Gateway is set in a delegate, whose records go to the log of its gateway.
	Gateway forward.Gateway

	// Changes counts the recorded changes of the transaction that have not been undone.
	Changes int
	// delegated is the same number for the session's delegate.
	delegated int
	// accessed holds the accesses that have been recorded for the client's statement, and text is that statement in the
	// form for those records, or "".
	accessed map[tableAccess]bool
	text     string
	// sql is that statement as the client has written it.
	sql    string
	syntax dialect.Syntax
}

type tableAccess struct {
	table catalog.ID
	kind  catalog.Access
	role  string
}

// BeginStatement sets the client's statement, and makes the next access to each table get a new record.
func (a *Auditor) BeginStatement(sql string, d dialect.Syntax) {
	a.accessed, a.text, a.sql, a.syntax = nil, "", sql, d
}

// EndRequest drops a large statement, so that an idle session does not retain it.
func (a *Auditor) EndRequest() {
	if len(a.sql) > activity.MaxShownQuery {
		a.sql = ""
	}
}

// record writes a record with the identity of the session. It returns error 58030 if that fails, unless a superuser has
// logged in, who may have to free disk space. The record is then in the node's log.
func (a *Auditor) record(kind audit.Kind, attributes ...any) error {
	return a.recordChanges(a.Changes, kind, attributes...)
}

// recordChanges is like record. open is the number of changes whose outcome has not been recorded afterwards.
func (a *Auditor) recordChanges(open int, kind audit.Kind, attributes ...any) error {
	identity := []any{
		"pid", a.Activity.PID, "user", a.Request.User, "role", a.Scope.CurrentUser(), "database", a.Request.Database,
	}
	if a.Request.ForJob {
		identity = append(identity, "job", true)
	}
	err := a.write(open, kind, append(identity, attributes...))
	if err != nil && a.Scope.LoggedInAsSuperuser() {
		return nil
	}
	return err
}

func (a *Auditor) write(open int, kind audit.Kind, attributes []any) error {
	if a.Gateway == nil || !a.Log.Wants(kind) {
		return a.Log.Record(kind, attributes...)
	}
	encoded, err := json.Marshal(attributes)
	if err == nil {
		c := &forward.Call{Kind: forward.Audit, Name: string(kind), Attributes: encoded, Count: int64(open)}
		_, err = a.Gateway(context.Background(), c)
	}
	if pgerror.Code(err) == pgerror.ConnectionFailure { // The record may be that of a commit, so it must be somewhere.
		return a.Log.Record(kind, attributes...)
	}
	return err
}

// Serve makes a delegate's call of the kind Audit. It returns error 58030 if the record cannot be written.
func (a *Auditor) Serve(c *forward.Call) error {
	decoder := json.NewDecoder(bytes.NewReader(c.Attributes))
	decoder.UseNumber()
	var attributes []any
	if err := decoder.Decode(&attributes); err != nil {
		return err
	}
	err := a.Log.Record(audit.Kind(c.Name), attributes...)
	if err == nil || audit.Kind(c.Name) == audit.Transaction { // Otherwise the change is refused.
		a.delegated = int(c.Count)
	}
	return err
}

// LoseDelegate records the outcome of the changes that a lost delegate has recorded.
func (a *Auditor) LoseDelegate(mayCommit bool) {
	a.Changes, a.delegated = a.delegated, 0
	if mayCommit {
		a.EndTransaction("unknown")
	} else {
		a.EndTransaction("rolled back")
	}
}

// HasRecorded reports whether there is a record of the running statement's accesses or of the transaction's changes.
func (a *Auditor) HasRecorded() bool { return len(a.accessed) > 0 || a.Changes > 0 }

// RecordAction records an action and takes it. Its description must hold no secrets. It returns the error of the
// action, or 58030 if the record cannot be written.
func (a *Auditor) RecordAction(kind audit.Kind, describe func() string, action func() error) error {
	if !a.Log.Wants(kind) {
		return action()
	}
	statement := describe()
	if err := a.recordChanges(a.Changes+1, kind, "statement", statement, "outcome", "started"); err != nil {
		return err
	}
	err := action()
	if err == nil {
		a.Changes++
		return nil
	}
	// Only the SQLSTATE is recorded, because the message may quote a value.
	outcome := "failed with " + client.Cause(a.Types.Ctx, err).Code
	_ = a.record(kind, "statement", client.Abbreviate(statement, dialect.MaxRecordedText), "outcome", outcome)
	return err
}

// statement returns the client's statement without its constants.
func (a *Auditor) statement() string {
	if a.text == "" {
		a.text = a.syntax.RedactWith(
			postgres.Redactor{Text: a.sql, MaxBytes: dialect.MaxRecordedText, HidesNumbers: true})
	}
	return a.text
}

// RecordDenial records a statement that has failed for lack of a privilege.
func (a *Auditor) RecordDenial(e *pgerror.Error) {
	if e.Code == pgerror.InsufficientPrivilege && a.Log.Wants(audit.Denial) {
		_ = a.record(audit.Denial, "statement", a.statement()) // The statement has failed already.
	}
}

// AuditedMembers returns the partitions and children of a table whose accesses of a kind are recorded.
func (a *Auditor) AuditedMembers(t *catalog.Table, kind catalog.Access) []*catalog.Table {
	if a.Tx.Catalog == nil {
		return a.Manager.AuditedMembers(t, kind)
	}
	return a.Tx.Catalog.AuditedMembers(t, kind)
}

// AuditAccess is RecordAccess for the running statement. An access to statistics also counts for the table's members.
func (a *Auditor) AuditAccess(t *catalog.Table, kind catalog.Access) error {
	if kind == catalog.StatisticsAccess {
		for _, member := range a.AuditedMembers(t, kind) {
			if err := a.RecordAccess(member, kind, false); err != nil {
				return err
			}
		}
	}
	return a.RecordAccess(t, kind, t.Past != nil || !a.Tx.AsOf.IsEmpty())
}

// auditsHistory reports whether a read of an earlier version of a table is recorded whatever the table's own level. The
// level at which a table was dropped is not known, and the rows of a former partition are part of its parent's history.
func (a *Auditor) auditsHistory(t *catalog.Table, kind catalog.Access) bool {
	x := a.Tx.Catalog
	if t.Past != nil {
		x = t.Past.Transaction
	}
	return a.Manager.Table(t.ID) == nil || (x != nil && x.AuditedAncestors(t, kind) != nil)
}

// RecordAccess records an access if the table is audited in the given version or in its newest one. It returns error
// 58030 if the record cannot be written.
func (a *Auditor) RecordAccess(t *catalog.Table, kind catalog.Access, historical bool) error {
	schema := a.Manager
	if !schema.Audits(t, kind) && !(historical && a.auditsHistory(t, kind)) {
		return nil
	}
	key := tableAccess{t.ID, kind, a.Scope.CurrentUser()}
	if a.accessed[key] {
		return nil
	}
	changes := a.Changes
	if kind == catalog.WriteAccess {
		changes++
	}
	err := a.recordChanges(changes, audit.Access, "access", kind, "schema", schema.NameOf(t.Schema), "table", t.Name,
		"oid", t.ID, "statement", a.statement())
	if err != nil {
		return err
	}
	if a.accessed == nil {
		a.accessed = map[tableAccess]bool{}
	}
	a.accessed[key], a.Changes = true, changes
	return nil
}

// Undo records a rollback to a savepoint. kept is the number of changes that remain in effect.
func (a *Auditor) Undo(kept int) { a.conclude("rolled back to a savepoint", kept) }

// EndTransaction records how the transaction has ended, if it has recorded changes.
func (a *Auditor) EndTransaction(outcome string, attributes ...any) {
	a.conclude(outcome, 0, attributes...)
}

func (a *Auditor) conclude(outcome string, kept int, attributes ...any) {
	if a.Changes > kept {
		all := append([]any{"outcome", outcome, "changes", a.Changes - kept}, attributes...)
		_ = a.recordChanges(kept, audit.Transaction, all...) // It is too late to refuse.
		a.Changes, a.accessed = kept, nil
	}
}

// RecordDecision calls finish, which commits or rolls back a prepared transaction, and records that if the transaction
// has recorded changes. The records name it by its ID, because its name is a constant. It returns the error of finish,
// or 58030 if the first record cannot be written.
func (a *Auditor) RecordDecision(
	e *transaction.PreparedEntry, command string, commit bool, finish func() (bool, error),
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
