package feature

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/copyio"
	"github.com/cairndb/cairn/sql/types"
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
	CurrentUser() string
	CurrentDatabase() string
	// Rights returns the rights of the current user.
	Rights(context.Context) (*catalog.Rights, error)
	// Setting returns the value of a run-time parameter, and whether it exists.
	Setting(ctx context.Context, name string) (string, bool)
	// Evaluation returns the context in which the session converts values and evaluates expressions.
	Evaluation() *types.Context
	// ReportProgress sends a message to the client at once.
	ReportProgress(message string) error
	// Yield sends the rows so far to the client, and lets admission control admit another statement. A function calls
	// it before it waits for an unlimited time.
	Yield() error
}

// Host is a Session with the methods that only this package calls, around each call of a Function.
type Host interface {
	Session
	// BeginOperation prepares for a function that may act outside the transaction. The error is 25006 if it writes and
	// the transaction is read-only.
	BeginOperation(name string, writes bool) error
	// AuditOperation logs the outcome of a function.
	AuditOperation(name string, err error)
}

// Login describes the session of a job.
type Login struct {
	Database string
	// User, Application and Activity are shown in pg_stat_activity. The defaults are the first superuser and "job".
	User, Application, Activity string
	Settings                    map[string]string
	// AsOf is the timestamp of a historical transaction, or empty.
	AsOf hlc.Timestamp
	// Once leaves it to the job to retry the transaction.
	Once bool
}

// JobSession is the session of a job. No role has logged in, so it has only the privileges of PUBLIC and can run no
// routine until WorkFor is called.
type JobSession interface {
	Session
	// WorkFor gives the rest of the transaction the rights of a role.
	WorkFor(role string)
	// LockTable locks a table as a statement does, and returns it.
	LockTable(context.Context, catalog.TableUse) (*catalog.Table, error)
	// ExecEnv and CopyEnv return the environments of the executor and of the formats of COPY.
	ExecEnv() *exec.Env
	CopyEnv() copyio.Env
	// ChangeSchema runs a schema change.
	ChangeSchema(context.Context, SchemaChange) error
	// OpenQuery opens a query, which the caller must close.
	OpenQuery(ctx context.Context, text string) (*exec.Query, []plan.ResultColumn, error)
	// CopyFrom runs COPY with the rows of a source, and returns their number.
	CopyFrom(context.Context, *parser.Copy, copyio.OpenSource) (int64, error)
	// Load adds the rows of a source to the bulk load of another session as the table's owner, and counts them.
	Load(ctx context.Context, target schemachange.LoadTarget, columns []string, open copyio.OpenSource) (int64, error)
}

// SchemaChange changes the schema. It returns the numbers of rows that it has added, so that their tables are analyzed.
type SchemaChange func(context.Context, *catalog.Transaction, *schemachange.Env) ([]catalog.RowChanges, error)
