package feature

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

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
	// WorkFor gives the rest of the transaction the rights of a role. Those of a superuser reach only the objects that
	// the job's statements and the SQL of superusers name.
	WorkFor(role string)
	// LockTable locks a table as a statement does, and returns it.
	LockTable(context.Context, catalog.TableUse) (*catalog.Table, error)
	// ExecEnv and CopyEnv return the environments of the executor and of the formats of COPY.
	ExecEnv() *exec.Env
	CopyEnv() copyio.Env
	// ChangeSchema runs a schema change.
	ChangeSchema(context.Context, SchemaChange) error
	// Query runs one query or DML statement of the job itself, whose result must be small.
	Query(ctx context.Context, text string) ([][]types.Datum, error)
	// OpenQuery opens a query, which the caller must close.
	OpenQuery(ctx context.Context, text string) (*exec.Query, []plan.ResultColumn, error)
	// CopyFrom runs COPY with the rows of a source, and returns their number.
	CopyFrom(context.Context, *parser.Copy, copyio.OpenSource) (int64, error)
	// Load adds the rows of a source to the bulk load of another session as the table's owner, and counts them.
	Load(ctx context.Context, target schemachange.LoadTarget, columns []string, open copyio.OpenSource) (int64, error)
}

// Command is a query string that a role has left for later. Unlike a JobSession, its session is like that of a client:
// the role must be allowed to log in, and has its default settings and its limits.
type Command struct {
	User, Database, Application, SQL string
	// Connected receives the process ID of the session before the command begins.
	Connected func(pid int32)
	// BeforeCommit is the last step of each transaction that has written, and can keep it from committing. last is set
	// if it is certain that nothing of the command follows.
	BeforeCommit func(ctx context.Context, t *txn.Txn, last bool) error
}

// SchemaChange changes the schema. It returns the numbers of rows that it has added, so that their tables are analyzed.
type SchemaChange func(context.Context, *catalog.Transaction, *schemachange.Env) ([]catalog.RowChanges, error)

// Connection is the session of a job that applies changes from elsewhere. It never retries a transaction, and is not
// safe for concurrent use. Its errors have a SQLSTATE, and leave the transaction to be ended by Rollback or Close.
type Connection interface {
	ProcessID() int32
	// Begin starts a block whose writes have an origin timestamp. It defers all constraints that can be deferred,
	// because the rows of one original statement may violate them until all have been applied.
	Begin(origin hlc.Timestamp, serializable bool) error
	// Do calls a function as a statement of the block.
	Do(func(context.Context, *catalog.Transaction, *types.Context) error) error
	// Exec runs a statement in the block, and returns the number of rows that it has changed.
	Exec(*Statement) (int64, error)
	Commit() error
	Rollback()
	// Run calls fn as the only statement of a transaction, and commits. activity is shown in pg_stat_activity.
	Run(activity string, origin hlc.Timestamp, fn func(context.Context, JobSession) error) error
	// CopyFrom may be called during Run. Unlike JobSession.CopyFrom, it checks privileges and policies.
	CopyFrom(context.Context, *parser.Copy, copyio.OpenSource) (int64, error)
	Close()
}

// Statement is a statement with its parameters, which are given as in a Bind message.
type Statement = subscription.Statement
