package schemachange

import (
	"cmp"
	"context"
	"iter"
	"log/slog"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Config describes the transaction and the session in which a statement runs.
type Config struct {
	// Restricted is set in a security-restricted operation, which cannot create temporary objects.
	Restricted bool
	// Substitution and Trigger supply the variables and transition tables that the query of CREATE TABLE AS can use
	// inside a routine. They are nil elsewhere.
	Substitution *bind.Substitution
	Trigger      *types.TriggerEvent
	Txn          *txn.Txn
	Catalog      *catalog.Transaction // must belong to Txn
	Manager      *catalog.Manager
	DB           *txn.DB
	Jobs         *jobs.Registry
	Types        *types.Context
	Logger       *slog.Logger // may be nil

	// Text is the query string to which the positions in the syntax tree refer.
	Text string
	// AutoCommit is set if the statement is alone in its transaction.
	AutoCommit bool
	// Following yields the statements that come after this one in its query string. It may be nil.
	Following iter.Seq[parser.Node]
	// Extension is the extension whose script is running, or 0. New objects become its members.
	Extension catalog.ID
	// User is the current user, whose privileges apply and who owns new objects. SessionUser is the session user.
	User, SessionUser string
	// Notice sends a message of the given severity, such as NOTICE or WARNING, to the client. It may be nil.
	Notice func(severity string, e *pgerror.Error)
	// SkipForeignKeyChecks lets the statement ignore the foreign keys that have ChecksOptional set. They need not
	// hold, and their referenced tables need not exist.
	SkipForeignKeyChecks bool

	Session Session
}

// Session holds the callbacks and settings that some statements need from their session.
type Session struct {
	// Internal runs a *parser.Select, Insert, Update or Delete in the same transaction, where it sees the transaction's
	// changes so far. It returns the result rows or the number of affected rows. It applies
	// catalog.InternalSeal.
	Internal func(ctx context.Context, statement parser.Node) (rows [][]types.Datum, affected int64, err error)
	// AllowHistory lets a query that is not stored read tables at earlier times.
	AllowHistory func(*bind.Context)
	// InternalAs is like Internal, but runs the statement with the privileges of a role.
	InternalAs func(ctx context.Context, role string, statement parser.Node) (affected int64, err error)
	// FillNewTable runs the INSERT of CREATE TABLE AS, and returns the number of its rows.
	FillNewTable func(context.Context, parser.Node) (int64, error)
	// FillIncrementalView stores the result of an empty incremental view's query. Its tables must be locked.
	FillIncrementalView func(context.Context, *catalog.Table) error
	// RequireRanges returns error 42501 unless the user may do something that creates or moves ranges, each of which
	// costs every node that stores it memory and time. action completes "permission denied to".
	RequireRanges func(action string) error
	// Pace pauses an online index build while the node is busy with other statements.
	Pace func(context.Context) error
	// HasClients reports whether the node is serving a steady stream of statements. Like Pace, it is safe for
	// concurrent use.
	HasClients func() bool
	// AuditAccess is as in catalog.SessionState. historical is set if the table may have been dropped.
	AuditAccess func(_ *catalog.Table, _ catalog.Access, historical bool) error
	// ReleaseSlot turns the statement into background work for admission control.
	ReleaseSlot func()
	// FireTruncateTriggers calls the BEFORE or the AFTER triggers of a table for TRUNCATE.
	FireTruncateTriggers func(context.Context, *catalog.Table, catalog.TriggerTiming) error
	// CallEventTrigger calls the function of an event trigger. Replica is set if session_replication_role is replica.
	CallEventTrigger func(ctx context.Context, function catalog.ID, e *types.DDLEvent) error
	Replica          bool
	// RunScript runs the script of an extension in the transaction.
	RunScript func(context.Context, Script) error
	// CountChanges adds to the row modification counts of the transaction.
	CountChanges func(*catalog.RowChanges)
	// ActAs makes a role the current user for the functions that expressions call, until restore is called.
	// It has the search path of maintenance commands, whereas LoadAs may keep that of a COPY or an ALTER TABLE.
	ActAs, LoadAs func(role string) (restore func())
	// ValidateAs is like ActAs, but has the search path on which the functions of constraints may rely.
	ValidateAs func(_ context.Context, role string) (restore func(), _ error)
	// Scanning forbids writes to a table by the statements of functions, until done is called. The scan would miss
	// their rows.
	Scanning func(*catalog.Table) (done func())
	// BeginProgress shows a command in the pg_stat_progress_* views until end is called.
	BeginProgress func(catalog.Progress) (_ *catalog.ProgressMeter, end func())
	// HasPendingEvents reports whether the transaction has deferred triggers or checks for rows of a table.
	HasPendingEvents func(table catalog.ID) bool
	// ChangeSettings applies SET or RESET to the settings of a role, database or routine, with the checks of a
	// session's SET.
	ChangeSettings func(context.Context, catalog.Settings, *parser.Set) (catalog.Settings, error)
	// BeginTemporary gives the session the name of its new temporary schema, and the job that it must hold until it
	// ends. That job is created for Holder.
	BeginTemporary func(schema string, job int64)
	Holder         jobs.Holder
	// VacateDatabase waits for the other sessions of a database to end, and returns 55006 if they do not. If force is
	// set, it terminates them. what is the term for the database in the error.
	VacateDatabase func(ctx context.Context, what, name string, force bool) error
	// ForbidBlock returns 25001 unless the statement, which what names, is alone in its transaction.
	ForbidBlock func(what string) error
	// Subscriptions starts and stops the workers of subscriptions.
	Subscriptions *subscription.Service
	// CheckFunctionBody validates the Body of a routine that the transaction has just stored. The Position of an error
	// counts characters in that body, and CREATE FUNCTION translates it into a position in its own text.
	CheckFunctionBody func(ctx context.Context, f *catalog.Function) error
	// SkipFunctionBodies is set if check_function_bodies is off.
	SkipFunctionBodies bool
	// HandlesErrors is set inside a block of PL/pgSQL that has exception handlers.
	HandlesErrors bool
}

// Env runs one statement. Its methods implement the statements by coordinating parts that each own one kind of state.
// No part refers to Env or to another part.
//
// The parts are held by value, so a statement can run a step in a modified copy of its Env, for example with other
// privileges or without notices. An Env is not safe for concurrent use.
type Env struct {
	catalog *catalog.Transaction
	types   *types.Context
	session Session
	logger  *slog.Logger

	tx      statementTxn
	report  reporter
	auth    authorizer
	objects descriptors
	binder  binder
	cleanup cleanup
	dialect dialectState
	// following is Config.Following.
	following iter.Seq[parser.Node]
	// eventTag is the tag under which the statement fires event triggers, or "" if it fires none.
	eventTag string
	// reindexed has the rows of pg_event_trigger_ddl_commands for a REINDEX, which changes no definition.
	reindexed [][]types.Datum
	// extension is Config.Extension.
	extension catalog.ID
	// progress belongs to the running index build, or is nil.
	progress *catalog.ProgressMeter
}

// NewEnv returns the environment for one statement.
func NewEnv(c Config) *Env {
	if c.Session.ActAs == nil { // A job has no session, so its expressions cannot call routines.
		c.Session.ActAs = func(string) func() { return func() {} }
		c.Session.LoadAs = c.Session.ActAs
		c.Session.Scanning = func(*catalog.Table) func() { return func() {} }
		c.Session.BeginProgress = func(catalog.Progress) (*catalog.ProgressMeter, func()) { return nil, func() {} }
	}
	return &Env{
		catalog: c.Catalog,
		types:   c.Types,
		session: c.Session,
		logger:  cmp.Or(c.Logger, slog.Default()),
		tx:      statementTxn{kv: c.Txn, catalog: c.Catalog, autoCommit: c.AutoCommit, db: c.DB, manager: c.Manager},
		report:  reporter{text: c.Text, send: c.Notice},
		auth:    authorizer{catalog: c.Catalog, user: c.User, sessionUser: c.SessionUser, restricted: c.Restricted},
		objects: descriptors{catalog: c.Catalog},
		binder: binder{
			catalog: c.Catalog, types: c.Types, text: c.Text, substitution: c.Substitution, trigger: c.Trigger,
		},
		cleanup: cleanup{jobs: c.Jobs, catalog: c.Catalog, db: c.DB, manager: c.Manager},
		dialect: dialectState{skipForeignKeyChecks: c.SkipForeignKeyChecks},

		following: c.Following,
		extension: c.Extension,
	}
}

// evaluate computes an expression that refers to no columns. The value is charged to the transaction at once, because a
// statement can collect many before it stores a descriptor.
func (env *Env) evaluate(ctx context.Context, s plan.Scalar) (types.Datum, error) {
	const copies = 4 // the value, and its encodings
	d, err := exec.EvalScalar(ctx, env.execution(), s)
	if err != nil {
		return d, err
	}
	return d, env.catalog.Retain(copies * d.Size())
}

func (env *Env) execution() *exec.Env {
	return &exec.Env{Txn: env.tx.kv, Types: env.types, Resolver: env.catalog}
}

// withoutPositions returns a copy of env whose errors have no positions, for statements where PostgreSQL's have none.
func (env *Env) withoutPositions() *Env {
	c := *env
	c.report.text, c.binder.text = "", ""
	return &c
}
