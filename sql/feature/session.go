package feature

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Session is a session during one of its statements. It is not safe for concurrent use.
type Session interface {
	Node() *Node
	// Transaction returns the session's transaction, with the schema that it sees.
	Transaction() *catalog.Transaction
	// OnTransactionEnd makes the session call a function when the transaction commits or is rolled back.
	OnTransactionEnd(func())
	// HasChangedSchema reports whether the transaction has run DDL.
	HasChangedSchema() bool
	// States returns what features keep in the session. See StateOf.
	States() *States
	ProcessID() int32
	CurrentUser() string
	// Invoker returns the role that has called the innermost SECURITY DEFINER routine, or "".
	Invoker() string
	CurrentDatabase() string
	// AuditAccess is as in catalog.SessionState.
	AuditAccess(*catalog.Table, catalog.Access) error
	// Rights returns the rights of the current user.
	Rights(context.Context) (*catalog.Rights, error)
	// Setting returns the value of a run-time parameter, and whether it exists.
	Setting(ctx context.Context, name string) (string, bool)
	// Evaluation returns the context in which the session converts values and evaluates expressions.
	Evaluation() *types.Context
	// Memory returns the account for what the session retains.
	Memory() *limit.Account
	// Notice sends a notice with a SQLSTATE, unless client_min_messages suppresses it.
	Notice(severity, code, message string)
	// ReportProgress sends a message to the client at once.
	ReportProgress(message string) error
	// Yield sends the rows so far to the client, and lets admission control admit another statement. A function calls
	// it before it waits for an unlimited time.
	Yield() error
	// BeginMaintenance keeps all routines from running until end is called, except under Maintenance.RestrictTo.
	BeginMaintenance() (_ Maintenance, end func())
}

// States holds what features keep for the life of a session. A retry does not rewind it. The zero value is empty.
type States struct{ list []any }

// StateOf returns a session's state of a type, which begins as the zero value. If it has a method Close without
// results, that is called when the session ends.
func StateOf[State any](s Session) *State {
	states := s.States()
	state := find[State](states.list)
	if state == nil {
		state = new(State)
		states.list = append(states.list, state)
	}
	return state
}

// IsEmpty reports whether there is no state.
func (s *States) IsEmpty() bool { return len(s.list) == 0 }

// Close closes the states and forgets them.
func (s *States) Close() {
	closeAll(s.list)
	s.list = nil
}

// Maintenance is a session while it works on tables whose owners it need not trust.
type Maintenance interface {
	Session
	// RestrictTo makes the session act as a role in a security-restricted operation, until restore is called.
	RestrictTo(role string) (restore func())
	// ValidateAs is like RestrictTo, but has the search path on which the functions of constraints may rely.
	ValidateAs(_ context.Context, role string) (restore func(), _ error)
	// AutoCommits reports whether the statement is the only one of its transaction.
	AutoCommits() bool
	// TakeSnapshot ensures that clock uncertainty cannot fail the statement's reads.
	TakeSnapshot(context.Context) error
	// TemporarySchema returns the name of the session's temporary schema, or "".
	TemporarySchema() string
	// BindContext and ExecEnv return the environments of the binder and the executor.
	BindContext(context.Context) *bind.Context
	ExecEnv() *exec.Env
	// BeginProgress shows a command in the pg_stat_progress_* views until end is called.
	BeginProgress(catalog.Progress) (end func())
	// CountAnalysis records that the statistics of a table include the rows that the transaction has changed so far.
	CountAnalysis(table catalog.ID)
	// VacuumIndexes removes the stale rows from a table's GIN indexes.
	VacuumIndexes(context.Context, *catalog.Table) error
	// Flashback calls schemachange.Env.Flashback from inside a query.
	Flashback(context.Context, *schemachange.FlashbackRequest) (*schemachange.FlashbackReport, error)
	// WriteDescriptor calls catalog.Transaction.Write from inside a query.
	WriteDescriptor(context.Context, catalog.Descriptor) error
	// ChangeSchemaAlone runs a schema change for the function with a name. The error is 25001 unless its statement is
	// alone in its transaction.
	ChangeSchemaAlone(ctx context.Context, name string, change SchemaChange) error
}

// Host is a Session with the methods that only this package calls, around each call of a Function.
type Host interface {
	Session
	// BeginOperation prepares for a function that may act outside the transaction. The error is 25006 if it writes and
	// the transaction is read-only.
	BeginOperation(name string, writes bool) error
	// AuditOperation records an operation in the audit log and runs it. It fails with 58030 if the log does.
	AuditOperation(name string, operation func() error) error
}
