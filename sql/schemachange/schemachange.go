// Package schemachange executes DDL statements. It validates a statement, changes descriptors through
// catalog.Transaction, backfills indexes and validates constraints as needed, and leaves cleanup to jobs.
//
//	parser.Node → Execute ─┬→ descriptors, in the statement's transaction
//	                       ├→ rows and index entries: in that transaction or, if there are many, in separate
//	                       │  transactions or as ingested SSTables
//	                       └→ jobs, which delete dropped data and undo failed index builds
//
// # Concurrency with DML
//
// A statement that changes a table first locks it in the mode that PostgreSQL uses (lock_mode.go). It waits for the
// running transactions that conflict with that mode, and new ones wait for it. Under the lock, the whole change happens
// in one step and can be rolled back.
//
// CREATE INDEX outside a transaction block does not block writers of a large table. Separate transactions move the
// index to DeleteOnly and then to WriteOnly, and wait after each step until no transaction writes with the previous
// version. The existing rows are then backfilled in chunks while writers continue, and the statement's transaction
// makes the index public. A job removes the index if that transaction never commits.
//
// # Files
//
// Execute (execute.go) dispatches a statement to a method of Env (env.go). Most files implement the statements that
// they are named after. The others are:
//
//	reporter.go, authorizer.go, binder.go,     the parts of Env
//	descriptors.go, dependencies.go,
//	statement_txn.go, cleanup.go
//	column.go, constraint.go, names.go         shared by CREATE TABLE and ALTER TABLE
//	backfill.go, rewrite.go, validate.go,      work on existing rows
//	row_scanner.go, bulk_load.go
//	removal.go                                 dependency tracking for DROP
//	stored_sql.go                              rewriting of stored SQL after a rename
//	jobs.go                                    the background jobs
//	mysql*.go                                  DDL that only MySQL's dialect has
package schemachange

import (
	"context"
	"log/slog"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Env is the environment of a statement.
type Env struct {
	Txn     *txn.Txn
	Catalog *catalog.Transaction
	Manager *catalog.Manager
	DB      *txn.DB
	Jobs    *jobs.Registry
	Types   *types.Context
	// Text is the query string to which the positions in the syntax tree refer.
	Text string
	// AutoCommit is set if the statement is alone in its transaction.
	AutoCommit bool
	// Internal runs a *parser.Select, Insert, Update or Delete in the same transaction, where it sees the transaction's
	// changes so far. It returns the result rows or the number of affected rows.
	Internal func(ctx context.Context, statement parser.Node) (rows [][]types.Datum, affected int64, err error)
	// InternalAs is like Internal, but runs the statement with the privileges of a role.
	InternalAs func(ctx context.Context, role string, statement parser.Node) (affected int64, err error)
	// Notice sends a message of the given severity, such as NOTICE or WARNING, to the client. It may be nil.
	Notice func(severity string, e *pgerror.Error)
	// WaiveKeys: foreign keys that are Waivable need not hold, nor their tables be there.
	WaiveKeys bool
	// User is the current user, whose privileges count and who owns new objects. SessionUser is the session's.
	User, SessionUser string
	// ChangeSettings applies SET or RESET to the defaults of a role or database, with the checks of a session's SET.
	ChangeSettings func(context.Context, catalog.Settings, *parser.Set) (catalog.Settings, error)
	// BeginTemporary gives the session the name of its new temporary schema, and the job that it must release when it
	// ends.
	BeginTemporary func(schema string, job int64)

	// VacateDatabase waits for the other sessions of a database to end, and returns 55006 if they do not. If force is
	// set, it terminates them.
	VacateDatabase func(ctx context.Context, name string, force bool) error
	// SkipFunctionBodies is set if check_function_bodies is off.
	SkipFunctionBodies bool

	// rights are those of User when the statement began.
	rights *catalog.Rights
	// orphans are the views that the statement has taken something from.
	orphans []catalog.ID
	// typesAtStart are the types from before the statement resolved any name or waited for any lock.
	typesAtStart *catalog.TypeSet
}

// Services are the background services that DDL needs on each node.
type Services struct {
	Catalog *catalog.Manager
	Jobs    *jobs.Registry
}

// NewServices returns the node's catalog and its job registry with the jobs of
// this package.
func NewServices(db *txn.DB, node kvpb.NodeID, logger *slog.Logger) *Services {
	s := &Services{Catalog: catalog.NewManager(catalog.Config{DB: db, Node: node, Logger: logger})}
	kinds := jobKinds(db, s.Catalog)
	kinds[temporaryJob] = func(ctx context.Context, j *jobs.Job) error { return s.dropTemporary(ctx, db, j) }
	s.Jobs = jobs.NewRegistry(jobs.Config{DB: db, Node: node, Logger: logger}, kinds)
	return s
}

// Start starts the services. The catalog must have been bootstrapped.
func (s *Services) Start(ctx context.Context) error {
	if err := s.Catalog.Start(ctx); err != nil {
		return err
	}
	return s.Jobs.Start(ctx)
}

// Close stops the services. All sessions must have ended.
func (s *Services) Close() {
	s.Jobs.Close()
	s.Catalog.Close()
}

// Handles reports whether Execute can run a statement.
func Handles(statement parser.Node) bool { return handlerOf(statement) != nil }

// Execute runs a DDL statement and returns its command tag. The error is 0A000 if Handles returns false for the
// statement, and 25006 in a read-only transaction. Other errors are either *pgerror.Error or retryable.
func Execute(ctx context.Context, env *Env, statement parser.Node) (tag string, err error) {
	f := handlerOf(statement)
	if f == nil {
		return "", pgerror.Unsupported("this statement")
	}
	if env.Txn.Options().ReadOnly {
		return "", pgerror.Newf(pgerror.ReadOnlySQLTransaction, "cannot execute %s in a read-only transaction",
			readOnlyName(statement))
	}
	env.typesAtStart = env.Catalog.TypeSet()
	if env.rights, err = env.Catalog.Rights(ctx, env.User); err != nil {
		return "", err
	}
	if err := env.requireUsage(ctx, statement); err != nil {
		return "", err
	}
	if err := env.queue(ctx, statement); err != nil {
		return "", err
	}
	err = env.Catalog.RunChange(ctx, func() (err error) {
		tag, err = f(ctx, env)
		return err
	})
	return tag, err
}

// handlerOf returns the function that runs a statement, or nil if the statement is not DDL.
func handlerOf(statement parser.Node) func(context.Context, *Env) (string, error) {
	with := func(tag string, f func(context.Context, *Env) error) func(context.Context, *Env) (string, error) {
		return func(ctx context.Context, env *Env) (string, error) { return tag, f(ctx, env) }
	}
	switch s := statement.(type) {
	case *parser.DDLBatch:
		return func(ctx context.Context, env *Env) (string, error) { return env.runMySQLDDL(ctx, s) }
	case *parser.CreateTable:
		return func(ctx context.Context, env *Env) (string, error) { return env.createTable(ctx, s) }
	case *parser.CreateIndex:
		return with("CREATE INDEX", func(ctx context.Context, env *Env) error { return env.createIndex(ctx, s) })
	case *parser.Cluster:
		return with("CLUSTER", func(ctx context.Context, env *Env) error { return env.cluster(ctx, s) })
	case *parser.Reindex:
		return with("REINDEX", func(ctx context.Context, env *Env) error { return env.reindex(ctx, s) })
	case *parser.CreateStatistics:
		return with("CREATE STATISTICS", func(ctx context.Context, env *Env) error {
			return env.createStatistics(ctx, s)
		})
	case *parser.CreateSchema:
		return with("CREATE SCHEMA", func(ctx context.Context, env *Env) error { return env.createSchema(ctx, s) })
	case *parser.CreateExtension:
		return with("CREATE EXTENSION", func(ctx context.Context, env *Env) error {
			return env.createExtension(ctx, s)
		})
	case *parser.CreateDatabase:
		return with("CREATE DATABASE", func(ctx context.Context, env *Env) error { return env.createDatabase(ctx, s) })
	case *parser.DropDatabase:
		return with("DROP DATABASE", func(ctx context.Context, env *Env) error { return env.dropDatabase(ctx, s) })
	case *parser.AlterDatabase:
		return with("ALTER DATABASE", func(ctx context.Context, env *Env) error { return env.alterDatabase(ctx, s) })
	case *parser.RefreshView:
		return with("REFRESH MATERIALIZED VIEW",
			func(ctx context.Context, env *Env) error { return env.refresh(ctx, s) })
	case *parser.CreateView:
		if s.Materialized {
			return func(ctx context.Context, env *Env) (string, error) { return env.createMaterialized(ctx, s) }
		}
		return with("CREATE VIEW", func(ctx context.Context, env *Env) error { return env.createView(ctx, s) })
	case *parser.CreateEnum:
		return with("CREATE TYPE", func(ctx context.Context, env *Env) error { return env.createEnum(ctx, s) })
	case *parser.CreateComposite:
		return with("CREATE TYPE", func(ctx context.Context, env *Env) error { return env.createComposite(ctx, s) })
	case *parser.CreateDomain:
		return with("CREATE DOMAIN", func(ctx context.Context, env *Env) error { return env.createDomain(ctx, s) })
	case *parser.CreateFunction:
		return with("CREATE FUNCTION", func(ctx context.Context, env *Env) error { return env.createFunction(ctx, s) })
	case *parser.AlterEnum:
		return with("ALTER TYPE", func(ctx context.Context, env *Env) error { return env.alterEnum(ctx, s) })
	case *parser.AlterDomain:
		return with("ALTER DOMAIN", func(ctx context.Context, env *Env) error { return env.alterDomain(ctx, s) })
	case *parser.CreateSequence:
		return with("CREATE SEQUENCE", func(ctx context.Context, env *Env) error { return env.createSequence(ctx, s) })
	case *parser.AlterSequence:
		return with("ALTER SEQUENCE", func(ctx context.Context, env *Env) error { return env.alterSequence(ctx, s) })
	case *parser.Drop:
		return func(ctx context.Context, env *Env) (string, error) { return env.drop(ctx, s) }
	case *parser.Truncate:
		return with("TRUNCATE TABLE", func(ctx context.Context, env *Env) error { return env.truncate(ctx, s) })
	case *parser.AlterTable:
		return with("ALTER "+kindName(s.Kind), func(ctx context.Context, env *Env) error {
			return env.alterTable(ctx, s)
		})
	case *parser.Rename:
		return with("ALTER "+renameTag(s), func(ctx context.Context, env *Env) error { return env.rename(ctx, s) })
	case *parser.SetSchema:
		return with("ALTER "+kindName(s.Kind), func(ctx context.Context, env *Env) error {
			return env.setSchema(ctx, s)
		})
	case *parser.AlterOwner:
		return with("ALTER "+kindName(s.Kind), func(ctx context.Context, env *Env) error {
			return env.changeOwnerOf(ctx, s)
		})
	case *parser.Comment:
		return with("COMMENT", func(ctx context.Context, env *Env) error { return env.comment(ctx, s) })
	case *parser.CreateRole:
		return with("CREATE ROLE", func(ctx context.Context, env *Env) error { return env.createRole(ctx, s) })
	case *parser.AlterRole:
		return with("ALTER ROLE", func(ctx context.Context, env *Env) error { return env.alterRole(ctx, s) })
	case *parser.DropRole:
		return with("DROP ROLE", func(ctx context.Context, env *Env) error { return env.dropRoles(ctx, s) })
	case *parser.CreatePolicy:
		return with("CREATE POLICY", func(ctx context.Context, env *Env) error { return env.createPolicy(ctx, s) })
	case *parser.AlterPolicy:
		return with("ALTER POLICY", func(ctx context.Context, env *Env) error { return env.alterPolicy(ctx, s) })
	case *parser.DropPolicy:
		return with("DROP POLICY", func(ctx context.Context, env *Env) error { return env.dropPolicy(ctx, s) })
	case *parser.DropOwned:
		return with("DROP OWNED", func(ctx context.Context, env *Env) error { return env.dropOwned(ctx, s) })
	case *parser.ReassignOwned:
		return with("REASSIGN OWNED", func(ctx context.Context, env *Env) error { return env.reassignOwned(ctx, s) })
	case *parser.AlterDefaultPrivileges:
		return with("ALTER DEFAULT PRIVILEGES", func(ctx context.Context, env *Env) error {
			return env.alterDefaultPrivileges(ctx, s)
		})
	case *parser.Grant:
		return func(ctx context.Context, env *Env) (string, error) { return env.grant(ctx, s) }
	case *parser.GrantRole:
		return func(ctx context.Context, env *Env) (string, error) { return env.grantRole(ctx, s) }
	case *parser.SplitAt:
		return with("ALTER TABLE", func(ctx context.Context, env *Env) error { return env.splitAt(ctx, s) })
	}
	return nil
}

// kindName returns the upper-case name of an object kind, for command tags and messages.
func kindName(k parser.ObjectKind) string {
	switch k {
	case parser.ObjectTable:
		return "TABLE"
	case parser.ObjectIndex:
		return "INDEX"
	case parser.ObjectView:
		return "VIEW"
	case parser.ObjectSequence:
		return "SEQUENCE"
	case parser.ObjectSchema:
		return "SCHEMA"
	case parser.ObjectDatabase:
		return "DATABASE"
	case parser.ObjectRole:
		return "ROLE"
	case parser.ObjectType, parser.ObjectAttribute:
		return "TYPE"
	case parser.ObjectFunction:
		return "FUNCTION"
	case parser.ObjectMaterializedView:
		return "MATERIALIZED VIEW"
	case parser.ObjectExtension:
		return "EXTENSION"
	case parser.ObjectDomain, parser.ObjectDomainConstraint:
		return "DOMAIN"
	case parser.ObjectStatistics:
		return "STATISTICS"
	case parser.ObjectColumn, parser.ObjectConstraint:
		return "TABLE"
	}
	return "OBJECT"
}

func renameTag(s *parser.Rename) string {
	if s.Kind == parser.ObjectConstraint {
		return "TABLE" // the grammar does not record the relation's kind
	}
	if s.Kind == parser.ObjectColumn {
		return kindName(s.RelationKind)
	}
	return kindName(s.Kind)
}

// readOnlyName returns the name of a statement in PostgreSQL's error 25006.
func readOnlyName(statement parser.Node) string {
	switch s := statement.(type) {
	case *parser.CreateTable:
		if s.As != nil {
			return "CREATE TABLE AS"
		}
		return "CREATE TABLE"
	case *parser.CreateIndex:
		return "CREATE INDEX"
	case *parser.CreateStatistics:
		return "CREATE STATISTICS"
	case *parser.CreateSchema:
		return "CREATE SCHEMA"
	case *parser.CreateExtension:
		return "CREATE EXTENSION"
	case *parser.CreateDatabase:
		return "CREATE DATABASE"
	case *parser.DropDatabase:
		return "DROP DATABASE"
	case *parser.RefreshView:
		return "REFRESH MATERIALIZED VIEW"
	case *parser.CreateView:
		return "CREATE VIEW"
	case *parser.CreateEnum, *parser.CreateComposite:
		return "CREATE TYPE"
	case *parser.CreateDomain:
		return "CREATE DOMAIN"
	case *parser.CreateFunction:
		return "CREATE FUNCTION"
	case *parser.AlterEnum:
		return "ALTER TYPE"
	case *parser.AlterDomain:
		return "ALTER DOMAIN"
	case *parser.CreateSequence:
		return "CREATE SEQUENCE"
	case *parser.AlterSequence:
		return "ALTER SEQUENCE"
	case *parser.Drop:
		return "DROP " + kindName(s.Kind)
	case *parser.Truncate:
		return "TRUNCATE TABLE"
	case *parser.AlterTable:
		return "ALTER " + kindName(s.Kind)
	case *parser.Rename:
		return "ALTER " + renameTag(s)
	case *parser.Comment:
		return "COMMENT"
	case *parser.CreateRole:
		return "CREATE ROLE"
	case *parser.AlterRole:
		return "ALTER ROLE"
	case *parser.DropRole:
		return "DROP ROLE"
	case *parser.Grant:
		return "GRANT"
	case *parser.GrantRole:
		return "GRANT ROLE"
	}
	return "this statement"
}
