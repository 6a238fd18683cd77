// Package utility runs the statements that do not go through the planner. Runner.Run passes each to the part of the
// session that owns its state. Those without such a part, such as EXPLAIN and LOCK TABLE, are implemented here.
package utility

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/audit"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/routine"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/advisory"
	"github.com/cairndb/cairn/sql/session/auditor"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/listen"
	"github.com/cairndb/cairn/sql/session/parameter"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/utility/copier"
	"github.com/cairndb/cairn/sql/utility/ddl"
	"github.com/cairndb/cairn/sql/vacuum"
	"github.com/cairndb/cairn/txn"
)

// Runner runs the statements that do not go through the planner.
type Runner struct {
	Cluster       *transaction.Cluster
	DB            *txn.DB
	Request       *client.Request
	Types         *types.Context
	Notices       *client.Notices
	Activity      *activity.Activity
	Advisory      *advisory.Locks
	Settings      *scope.Settings
	Scope         *scope.Scope
	Tx            *transaction.Transaction
	Guard         *privilege.Guard
	Audit         *auditor.Auditor
	Notifications *listen.Channels
	Env           *execution.Environment
	Planner       *planning.Planner
	Statements    *statement.Set
	Portals       *portal.Set
	Control       *control.Control
	Retrier       *control.Retrier
	Parameters    *parameter.Editor
	Routines      *routine.Runner
	DDL           *ddl.Changer
	Copier        *copier.Copier
	Dialect       dialect.Hooks
	Features      feature.Session
	Sequences     *catalog.SequenceState
}

func named(name string, err error) (client.CommandTag, error) {
	return client.CommandTag{Name: name}, err
}

// Run runs a statement that does not go through the planner, and returns its command tag.
func (u *Runner) Run(
	ctx context.Context, p *statement.Prepared, parameters []types.Datum, out *execution.Output,
) (client.CommandTag, error) {
	u.Planner.ReportMisplacedHints(&p.Source)
	if u.Tx.HasBlock() && preparesForData(p.Statement.AST) {
		if err := u.Tx.BeforeTie(); err != nil {
			return client.CommandTag{}, err
		}
	}
	wasSettled := u.Tx.Settled
	u.Tx.Settled = wasSettled || !mayBeForwarded(p.Statement.AST)
	tag, err := u.runSessionStatement(ctx, p, parameters, out)
	if err != errSchemaChange {
		if !isRetrySafe(p.Statement.AST) {
			u.Tx.PreventRetry()
		}
		return tag, err
	}
	u.Tx.Settled = wasSettled
	if u.Tx.HasBlock() { // Otherwise it may be a long job, which should not depend on a second node.
		if err := u.Tx.BeforeTie(); err != nil {
			return tag, err
		}
	}
	u.Tx.Settled = true
	// The text is not cut, because padding could then hide the rest.
	describe := func() string { return p.Syntax.RedactWith(postgres.Redactor{Text: p.Statement.Text}) }
	var name string
	err = u.Audit.RecordAction(audit.Definition, describe, func() (err error) {
		name, err = u.DDL.Run(ctx, p)
		return err
	})
	if count, ok := strings.CutPrefix(name, "SELECT "); ok && err == nil { // CREATE TABLE AS reports its rows.
		rows, err := strconv.ParseInt(count, 10, 64)
		return client.CommandTag{Name: "SELECT", Rows: rows, Counted: true}, err
	}
	return named(name, err)
}

// mayBeForwarded reports whether another node can take over a transaction during or after a utility statement. All that
// such a statement does by itself must be a part of forward.Begin or forward.State.
func mayBeForwarded(n parser.Node) bool {
	switch n := n.(type) {
	case *parser.Transaction:
		return n.Kind == parser.Begin
	case *parser.DeclareCursor:
		return !n.Hold
	case *parser.Set, *parser.Show, *parser.Execute, *parser.CallProcedure, *parser.Do:
		return true
	}
	return false
}

// preparesForData reports whether a statement after which no other node can take over is likely to precede others that
// use tables.
func preparesForData(n parser.Node) bool {
	switch n := n.(type) {
	case *parser.Transaction:
		return n.Kind == parser.Savepoint
	case *parser.SetConstraints, *parser.LockTable:
		return true
	}
	return false
}

var errSchemaChange = errors.New("the statement is a schema change")

// runSessionStatement runs a utility statement other than a schema change, for which it returns errSchemaChange.
func (u *Runner) runSessionStatement(
	ctx context.Context, p *statement.Prepared, parameters []types.Datum, out *execution.Output,
) (client.CommandTag, error) {
	switch n := p.Statement.AST.(type) {
	case *parser.Transaction:
		return named(u.runTransaction(ctx, n))
	case *parser.Set:
		return named(u.Parameters.RunSet(n))
	case *parser.SetVariables, *parser.Use, *parser.LockTables:
		return named(u.Dialect.RunStatement(ctx, n, u.queryWithin(ctx, p, parameters)))
	case *parser.Show:
		return named("SHOW", u.Parameters.RunShow(n, out))
	case *parser.Explain:
		return named("EXPLAIN", u.runExplain(ctx, n, p, parameters, out))
	case *parser.Prepare:
		return named("PREPARE", u.runPrepare(ctx, p, n))
	case *parser.Execute:
		return u.runExecute(ctx, n, out)
	case *parser.Deallocate:
		return named(u.Statements.RunDeallocate(n))
	case *parser.Discard:
		return named(u.runDiscard(ctx, n.Target))
	case *parser.DeclareCursor:
		return named("DECLARE CURSOR", u.Portals.RunDeclare(ctx, n, p, parameters))
	case *parser.Fetch:
		return u.Portals.RunFetch(ctx, n, out)
	case *parser.CloseCursor:
		return named(u.Portals.RunCloseCursor(n))
	case *parser.Copy:
		return u.Copier.Run(ctx, n, p)
	case *parser.Vacuum:
		return named(u.runVacuum(ctx, n))
	case *parser.Maintenance:
		return named(n.Tag, u.checkMaintenance(ctx, n))
	case *parser.LockTable:
		return named("LOCK TABLE", u.RunLock(ctx, n))
	case *parser.Listen:
		return named(u.Notifications.Run(n))
	case *parser.Do:
		return named("DO", u.Routines.RunDo(ctx, n, p))
	case *parser.CallProcedure:
		return named("CALL", u.Routines.RunCall(ctx, p, parameters, out))
	case *parser.SetConstraints:
		return named("SET CONSTRAINTS", u.runSetConstraints(ctx, n))
	default:
		return client.CommandTag{}, errSchemaChange
	}
}

// checkMaintenance runs a maintenance statement that needs no work in Cairn. It only checks that the named relations
// exist, or the privilege for CHECKPOINT.
func (u *Runner) checkMaintenance(ctx context.Context, n *parser.Maintenance) error {
	if n.Tag == "CHECKPOINT" {
		rights, err := u.Guard.Rights(ctx)
		if err != nil || rights.Has(catalog.Checkpoint) {
			return err
		}
		return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to execute CHECKPOINT command").
			WithDetail("Only roles with privileges of the %q role may execute this command.", catalog.Checkpoint)
	}
	for i := range n.Tables {
		if _, err := u.Guard.RelationOf(ctx, &n.Tables[i]); err != nil {
			return err
		}
	}
	return nil
}

// runVacuum runs ANALYZE and VACUUM.
func (u *Runner) runVacuum(ctx context.Context, n *parser.Vacuum) (string, error) {
	// Like the setting, the option is only validated, because Cairn has no shared buffers.
	if _, err := settings.Builtin("vacuum_buffer_usage_limit").Canonical(cmp.Or(n.BufferLimit, "0")); err != nil {
		return "", err
	}
	tag := "VACUUM"
	if n.Analyze {
		tag = "ANALYZE"
	} else if err := u.Tx.ForbidBlock("VACUUM"); err != nil {
		return "", err
	}
	if err := u.Tx.OpenSchema(ctx); err != nil {
		return "", err
	}
	return tag, vacuum.Run(ctx, u.Features, n, func(name *parser.TableName) (catalog.Relation, error) {
		return u.Guard.ResolveRelation(ctx, name, u.Tx.Catalog.Unlocked().Relation)
	})
}

// queryWithin returns a function that runs the queries within a statement of another dialect.
func (u *Runner) queryWithin(ctx context.Context, p *statement.Prepared, parameters []types.Datum) dialect.QueryFunc {
	return func(query parser.Query) ([]plan.ResultColumn, [][]types.Datum, error) {
		c, err := u.Planner.PlanOnce(ctx, query, &p.Source, p.Parameters, parameters)
		if err != nil {
			return nil, nil, err
		}
		rows, _, err := u.Env.Collect(ctx, c.Plan, parameters)
		return c.Plan.Columns, rows, err
	}
}

// isRetrySafe reports whether a rewind undoes everything that a utility statement does by itself. Such a statement
// calls transaction.Transaction.PreventRetry in the cases that are exceptions.
func isRetrySafe(n parser.Node) bool {
	switch n := n.(type) {
	case *parser.Transaction:
		return n.Kind != parser.CommitPrepared && n.Kind != parser.RollbackPrepared
	case *parser.Discard:
		return n.Target != "sequences" // DISCARD ALL is alone in its transaction, and has the same effect twice.
	case *parser.Set, *parser.SetVariables, *parser.SetConstraints, *parser.Use, *parser.Show, *parser.Explain,
		*parser.Prepare, *parser.Execute, *parser.DeclareCursor, *parser.Fetch, *parser.CloseCursor, *parser.Copy,
		*parser.Vacuum, *parser.Maintenance, *parser.LockTable, *parser.LockTables, *parser.Listen, *parser.Do,
		*parser.CallProcedure:
		return true
	}
	return false
}

// Describe determines a statement's parameter types and result columns. It returns the errors of binding, and 42704 for
// SHOW of an unknown parameter.
func (u *Runner) Describe(ctx context.Context, p *statement.Prepared) (err error) {
	switch {
	case p.Statement.AST == nil:
		return nil
	case p.Planned():
		return u.Statements.DescribePlanned(ctx, p)
	}
	if p.Columns, p.Parameters, err = u.describeUtility(ctx, p); err == nil {
		p.SetDescribed()
	}
	return err
}

// describeUtility returns the columns and parameter types of a utility statement.
func (u *Runner) describeUtility(
	ctx context.Context, p *statement.Prepared,
) (columns []plan.ResultColumn, parameters []*types.T, err error) {
	var query parser.Node // the part of the statement that gives its parameters their types
	count := p.Statement.Parameters
	switch n := p.Statement.AST.(type) {
	case *parser.Prepare:
		count = 0 // They belong to the statement that it prepares.
	case *parser.Show:
		columns, err = u.Parameters.ShowColumns(n.Name)
	case *parser.Explain:
		columns, query = explainColumns(n), n.Statement
	case *parser.DeclareCursor:
		query = n.Query
	case *parser.CallProcedure:
		err = u.Statements.EnsurePlan(ctx, p)
		return p.Columns, p.Parameters, err
	default:
		columns = u.Portals.IndirectColumns(p)
	}
	if bind.IsPlanned(query) {
		_, parameters, err = u.Planner.Describe(ctx, query, p.Text, p.Declared)
		return columns, parameters, err
	}
	parameters = make([]*types.T, max(count, len(p.Declared)))
	copy(parameters, p.Declared)
	for i, t := range parameters {
		parameters[i] = cmp.Or(t, types.Text)
	}
	return columns, parameters, err
}

// runDiscard runs DISCARD.
func (u *Runner) runDiscard(ctx context.Context, target string) (string, error) {
	switch target {
	case "all":
		if err := u.Tx.ForbidBlock("DISCARD ALL"); err != nil {
			return "", err
		}
		u.Portals.CloseAll()
		for _, name := range []string{"session_authorization", "role"} {
			if err := u.Parameters.Reset(settings.Builtin(name), false); err != nil {
				return "", err
			}
		}
		if err := u.Control.Discard(ctx); err != nil {
			return "", err
		}
		return "DISCARD ALL", u.DDL.DiscardTemporary(ctx)
	case "plans":
		u.Statements.DiscardPlans()
		u.Routines.Reset()
		return "DISCARD PLANS", nil
	case "sequences":
		u.Sequences.Discard(ctx)
		return "DISCARD SEQUENCES", nil
	default:
		return "DISCARD TEMP", u.DDL.DiscardTemporary(ctx)
	}
}
