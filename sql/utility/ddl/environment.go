package ddl

import (
	"cmp"
	"context"
	"iter"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// SchemaEnv returns the environment for a schema change that is not a statement.
func (ch *Changer) SchemaEnv() *schemachange.Env {
	return ch.statementEnv(ch.Scope.CurrentUser(), "", nil)
}

// statementEnv returns the environment for a schema change of a user. text is the query string to which error positions
// refer, and following yields its later statements. Both are optional.
func (ch *Changer) statementEnv(user, text string, following iter.Seq[parser.Node]) *schemachange.Env {
	return schemachange.NewEnv(schemachange.Config{
		Txn: ch.Tx.KV, Catalog: ch.Tx.Catalog, Manager: ch.Manager, DB: ch.DB,
		Jobs: ch.Jobs, Types: ch.Types, Text: text, AutoCommit: ch.Tx.AutoCommits(),
		User: user, SessionUser: ch.Scope.SessionUser(), Notice: ch.Notices.Send,
		Restricted:   ch.Scope.RestrictedTo != "",
		Substitution: ch.Planner.Substitution, Trigger: ch.Planner.TriggerOfStatement(), Logger: ch.Logger,
		SkipForeignKeyChecks: ch.Dialect.Rules().SkipsForeignKeys, Following: following, Extension: ch.Scope.Extension,
		Session: schemachange.Session{
			FillNewTable: ch.fillNewTable,
			Internal:     ch.SealedQuery, InternalAs: ch.internalQueryAs, ChangeSettings: ch.Parameters.ChangeDefaults,
			FireTruncateTriggers: ch.fireTruncateTriggers, FillIncrementalView: ch.Views.Fill,
			AllowHistory:     ch.Planner.AllowHistory,
			CallEventTrigger: ch.Routines.CallEventTrigger, Replica: ch.Settings.Current.Replica,
			RunScript:      ch.Routines.RunExtensionScript,
			BeginTemporary: ch.Temporary.Begin, Holder: ch.Temporary.Holder, VacateDatabase: ch.vacateDatabase,
			ActAs: ch.Guard.MaintainAs, LoadAs: ch.Guard.RestrictTo, ValidateAs: ch.Guard.ValidateAs,
			ForbidBlock: ch.Tx.ForbidBlock, Subscriptions: feature.ServiceOf[subscription.Service](ch.Services),
			RequireRanges: func(action string) error {
				return ch.Guard.RequireAllowed(ch.Types.Ctx, settings.AllowRanges, action)
			},
			Pace:               ch.Admission.Pace,
			HasClients:         ch.Admission.HasClients,
			ReleaseSlot:        ch.Gate.ReleaseSlot,
			AuditAccess:        ch.Audit.RecordAccess,
			BeginProgress:      ch.Activity.BeginProgress,
			HasPendingEvents:   func(table catalog.ID) bool { return ch.Tx.Deferred.HasPending(table) },
			CountChanges:       ch.Tx.CountChanges,
			Scanning:           ch.Tx.BeginScan,
			CheckFunctionBody:  ch.Routines.CheckFunctionBody,
			HandlesErrors:      ch.Routines.HandlesErrors(),
			SkipFunctionBodies: ch.Settings.Current.Get(settings.Builtin("check_function_bodies")) == "off",
		},
	})
}

// internalQueryAs is internalQuery with the privileges of the owner of a materialized view.
func (ch *Changer) internalQueryAs(ctx context.Context, role string, n parser.Node) (affected int64, err error) {
	defer ch.Guard.MaintainAs(role)()
	_, affected, err = ch.internalQuery(ctx, n, &planning.Source{})
	return affected, err
}

// fillNewTable is internalQuery for CREATE TABLE AS. The table is complete by then, so the query's functions may change
// the schema.
func (ch *Changer) fillNewTable(ctx context.Context, n parser.Node) (int64, error) {
	defer ch.Tx.SetChangingSchema(false)()
	_, affected, err := ch.internalQuery(ctx, n, cmp.Or(ch.filling, &planning.Source{}))
	return affected, err
}

// SealedQuery is internalQuery for a statement that the server has composed. It returns the errors of that statement.
func (ch *Changer) SealedQuery(ctx context.Context, n parser.Node) ([][]types.Datum, int64, error) {
	defer ch.Scope.SetSeal(scope.InternalSeal)()
	return ch.internalQuery(ctx, n, &planning.Source{})
}

// internalQuery runs a statement in the session's transaction on behalf of a schema change, and returns its rows.
// source supplies its hints.
func (ch *Changer) internalQuery(
	ctx context.Context, n parser.Node, source *planning.Source,
) (rows [][]types.Datum, affected int64, err error) {
	if !bind.IsPlanned(n) {
		return nil, 0, pgerror.New(pgerror.Internal, "an internal statement that is not a query")
	}
	c, err := ch.Planner.PlanOnce(ctx, n, source, nil, nil)
	if err != nil {
		return nil, 0, err
	}
	ch.Planner.ReportHints(&c.Plan.Hinting)
	return ch.Env.Collect(ctx, c.Plan, nil)
}

// fireTruncateTriggers calls the BEFORE or the AFTER triggers of a table for TRUNCATE.
func (ch *Changer) fireTruncateTriggers(ctx context.Context, t *catalog.Table, timing catalog.TriggerTiming) error {
	defer ch.Tx.SetChangingSchema(false)()
	var env exec.Env
	ch.Env.Fill(&env)
	return exec.FireTruncateTriggers(ctx, &env, t, timing)
}

// CommitTemporary runs the ON COMMIT actions of temporary tables.
func (ch *Changer) CommitTemporary(ctx context.Context) error {
	if !ch.Temporary.OnCommit || !ch.Tx.KV.HasWrites() {
		return nil
	}
	return ch.SchemaEnv().EndTemporary(ctx)
}

// DiscardTemporary runs DISCARD TEMP. Like DROP TABLE, it is undone by a rollback. It returns error 55006 if the
// session is using a temporary table.
func (ch *Changer) DiscardTemporary(ctx context.Context) error {
	if ch.Scope.TemporarySchema == "" {
		return nil
	}
	inUse, _ := ch.Portals.TablesInUse()
	for _, t := range inUse {
		if ch.Tx.Catalog != nil && ch.Tx.Catalog.IsTemporary(t) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot DROP TABLE %q because it is being used by active queries in this session", t.Name)
		}
	}
	if ch.Tx.ReadOnly {
		// A read-only transaction cannot write descriptors, so a job drops the relations.
		ch.Tx.PreventRetry()
		ch.Temporary.End()
		return nil
	}
	if err := ch.Tx.BeginStatement(ctx); err != nil {
		return err
	}
	ch.Tx.Statements++
	ch.Tx.RanDDL = true
	return ch.SchemaEnv().DiscardTemporary(txn.OnBehalfOf(ctx, ch.Tx.KV))
}
