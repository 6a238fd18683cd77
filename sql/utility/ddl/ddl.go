// Package ddl runs a schema change within a session. It checks that the transaction may change the schema now and that
// the session is not using the tables, and connects package schemachange to the session's rights, routines and queries.
package ddl

import (
	"context"
	"log/slog"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/admission"
	"github.com/cairndb/cairn/sql/gateway/peer"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/routine"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/auditor"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/monitor"
	"github.com/cairndb/cairn/sql/session/parameter"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/throttle"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Changer runs the schema changes of a session.
type Changer struct {
	Cluster    *transaction.Cluster
	Admission  *admission.Controller
	DB         *txn.DB
	Jobs       *jobs.Registry
	Logger     *slog.Logger
	Manager    *catalog.Manager
	Peers      *peer.Cluster
	Services   *feature.Node
	Types      *types.Context
	Notices    *client.Notices
	Activity   *activity.Activity
	Settings   *scope.Settings
	Scope      *scope.Scope
	Temporary  *scope.Temporary
	Tx         *transaction.Transaction
	Guard      *privilege.Guard
	Audit      *auditor.Auditor
	Gate       *throttle.Gate
	Env        *execution.Environment
	Planner    *planning.Planner
	Views      *planning.ViewMaintainer
	Statements *statement.Set
	Portals    *portal.Set
	Retrier    *control.Retrier
	Parameters *parameter.Editor
	Routines   *routine.Runner
	Dialect    dialect.Hooks
	Monitor    *monitor.Monitor
	Sequences  *catalog.SequenceState

	// filling is the statement whose hints apply to the query of the running CREATE TABLE AS, or nil.
	filling *planning.Source
}

// Run runs a schema change and returns its command tag. It returns error 25006 in a read-only transaction, 25001 if the
// statement needs a transaction of its own, 55006 if the session is using an affected table, and the errors of package
// schemachange.
func (ch *Changer) Run(ctx context.Context, p *statement.Prepared) (string, error) {
	n := p.Statement.AST
	ch.hideConnectionString(p)
	ch.Sequences.ReturnSpare(ctx)
	if err := ch.Tx.CheckWritable(dialect.DDLName(n)); err != nil {
		return "", err
	}
	switch n := n.(type) {
	case *parser.CreateDatabase, *parser.DropDatabase:
		if err := ch.Tx.ForbidBlock(dialect.DDLName(n)); err != nil {
			return "", err
		}
	case *parser.CreateIndex:
		if n.Concurrently {
			if err := ch.Tx.ForbidBlock("CREATE INDEX CONCURRENTLY"); err != nil {
				return "", err
			}
		}
	case *parser.Cluster:
		if n.Table == nil {
			if err := ch.Tx.ForbidBlock("CLUSTER"); err != nil {
				return "", err
			}
		}
	case *parser.Reindex:
		if err := ch.forbidReindexInBlock(n); err != nil {
			return "", err
		}
	case *parser.Drop:
		if n.Concurrently {
			if err := ch.Tx.ForbidBlock("DROP INDEX CONCURRENTLY"); err != nil {
				return "", err
			}
		}
	}
	if err := checkJobDDL(&ch.Scope.Authority, n); err != nil {
		return "", err
	}
	if ch.Tx.ChangingSchema {
		return "", pgerror.Newf(pgerror.ObjectInUse, "cannot run %s while another schema change is calling a function",
			dialect.DDLName(n))
	}
	if err := ch.Tx.BeginStatement(ctx); err != nil {
		return "", err
	}
	if err := ch.refuseTablesInUse(ctx, n); err != nil {
		return "", err
	}
	// The transaction may keep parts of the statement even after a later one has replaced the definition.
	if err := ch.Tx.Catalog.Retain(2 * int64(len(p.Statement.Text))); err != nil {
		return "", err
	}
	ch.Tx.Statements++
	ch.Tx.RanDDL, p.IsDDL = true, true
	// Any other statement that is alone reads only under its locks, and may have separate transactions write for it.
	if _, fills := n.(*parser.CreateTable); fills || !ch.Tx.AutoCommits() {
		ch.Tx.AllowBackdating()
	}
	if t, ok := n.(*parser.CreateTable); ok && (t.OnCommit == "delete" || t.OnCommit == "drop") {
		ch.Temporary.OnCommit = true
	}
	ch.Dialect.SetStrict(true)
	text := p.Text
	defer func(outer *planning.Source) { ch.filling = outer }(ch.filling)
	ch.filling = nil
	if t, ok := n.(*parser.CreateTable); ok {
		ch.filling = &planning.Source{Statement: p.Statement, Syntax: p.Syntax}
		if execute, ok := t.As.(*parser.Execute); ok {
			source, arguments, err := ch.Statements.BindExecute(ctx, execute)
			if err != nil {
				return "", err
			}
			ch.filling.Statement = source.Statement
			resolved, outer := *t, ch.Planner.Substitution
			resolved.As, n, text = source.Statement.AST, &resolved, ""
			ch.Planner.Substitution = &bind.Substitution{Variables: arguments, Inline: true}
			defer func() { ch.Planner.Substitution = outer }()
		}
	}
	var tag string
	err := ch.runRepeatably(ctx, func() (err error) {
		defer ch.Tx.SetChangingSchema(true)()
		defer ch.Scope.SetBarred(ch.Scope.Barred || isMaintenance(n))()
		env := ch.statementEnv(ch.Scope.StatementUser(), text, ch.Statements.Following(p))
		tag, err = schemachange.ExecuteWithEvents(txn.OnBehalfOf(ctx, ch.Tx.KV), env, n)
		return err
	})
	if err == nil {
		err = ch.checkWritersUnaffected(ctx, n)
	}
	return tag, err
}

// runRepeatably runs a schema change. At READ COMMITTED, one that meets a concurrent change of the same objects is
// undone and run again with the new schema, as if it had waited for that change before it began.
func (ch *Changer) runRepeatably(ctx context.Context, change func() error) error {
	if !ch.Tx.Rechecks() {
		return ch.Retrier.RunStatement(ctx, attempt.LockingStatement, change)
	}
	return ch.Retrier.RunStatement(ctx, attempt.SchemaChange,
		func() error { return ch.Tx.Catalog.WithDependencyLocks(ctx, change) })
}

// StopView ends the maintenance of an incremental view.
func (ch *Changer) StopView(ctx context.Context, view *catalog.Table) error {
	ch.Tx.RanDDL = true
	return ch.SchemaEnv().StopView(txn.OnBehalfOf(ctx, ch.Tx.KV), view)
}

// forbidReindexInBlock refuses the forms of REINDEX that cannot run in a transaction block.
func (ch *Changer) forbidReindexInBlock(n *parser.Reindex) error {
	switch {
	case n.Concurrently && n.System:
		return pgerror.New(pgerror.FeatureNotSupported, "cannot reindex system catalogs concurrently")
	case n.Concurrently:
		return ch.Tx.ForbidBlock("REINDEX CONCURRENTLY")
	case n.System:
		return ch.Tx.ForbidBlock("REINDEX SYSTEM")
	case n.Kind == parser.ObjectSchema:
		return ch.Tx.ForbidBlock("REINDEX SCHEMA")
	case n.Kind == parser.ObjectDatabase:
		return ch.Tx.ForbidBlock("REINDEX DATABASE")
	}
	return nil
}

// hideConnectionString keeps the password in a statement about a subscription out of pg_stat_activity.
func (ch *Changer) hideConnectionString(p *statement.Prepared) {
	alter, _ := p.Statement.AST.(*parser.AlterSubscription)
	_, create := p.Statement.AST.(*parser.CreateSubscription)
	if create || (alter != nil && alter.Action == parser.SetSubscriptionConnection) {
		ch.Activity.ReplaceQuery(p.Syntax.Redact(p.Statement.Text))
	}
}

// isMaintenance reports whether a statement evaluates the expressions of a table only as its owner. As in PostgreSQL,
// other schema changes, such as ALTER TABLE, evaluate all but those of indexes as the current user.
func isMaintenance(n parser.Node) bool {
	switch n.(type) {
	case *parser.CreateIndex, *parser.Reindex, *parser.Cluster, *parser.RefreshView:
		return true
	}
	return false
}

// checkJobDDL returns error 42501 if the code that a job runs as catalog.JobRole tries to change a definition.
func checkJobDDL(a *scope.Authority, n parser.Node) error {
	switch n.(type) {
	case *parser.Truncate, *parser.RefreshView:
		return nil
	}
	if a.Acting != catalog.JobRole || a.Barred {
		return nil
	}
	return scope.NotForJob("run " + dialect.DDLName(n))
}
