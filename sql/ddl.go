package sql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/txn"
)

// runDDL runs a schema change and returns its command tag.
func (s *Session) runDDL(ctx context.Context, p *prepared) (string, error) {
	n := p.statement.AST
	s.hideConnectionString(p)
	s.sequences.ReturnSpare(ctx)
	if err := s.tx.checkWritable(ddlName(n)); err != nil {
		return "", err
	}
	switch n := n.(type) {
	case *parser.CreateDatabase, *parser.DropDatabase:
		if err := s.tx.forbidBlock(ddlName(n)); err != nil {
			return "", err
		}
	case *parser.CreateIndex:
		if n.Concurrently {
			if err := s.tx.forbidBlock("CREATE INDEX CONCURRENTLY"); err != nil {
				return "", err
			}
		}
	case *parser.Cluster:
		if n.Table == nil {
			if err := s.tx.forbidBlock("CLUSTER"); err != nil {
				return "", err
			}
		}
	case *parser.Reindex:
		if err := s.tx.forbidReindexInBlock(n); err != nil {
			return "", err
		}
	case *parser.Drop:
		if n.Concurrently {
			if err := s.tx.forbidBlock("DROP INDEX CONCURRENTLY"); err != nil {
				return "", err
			}
		}
	}
	if err := s.frame.checkJobDDL(n); err != nil {
		return "", err
	}
	if s.frame.changingSchema {
		return "", pgerror.Newf(pgerror.ObjectInUse, "cannot run %s while another schema change is calling a function",
			ddlName(n))
	}
	if err := s.beginStatement(ctx); err != nil {
		return "", err
	}
	if err := s.refuseTablesInUse(ctx, n); err != nil {
		return "", err
	}
	// The transaction may keep parts of the statement even after a later one has replaced the definition.
	if err := s.tx.catalog.Retain(2 * int64(len(p.statement.Text))); err != nil {
		return "", err
	}
	s.tx.statements++
	s.tx.ranDDL, p.isDDL = true, true
	// Any other statement that is alone reads only under its locks, and may have separate transactions write for it.
	if _, fills := n.(*parser.CreateTable); fills || !s.tx.autoCommits() {
		s.allowBackdating()
	}
	if t, ok := n.(*parser.CreateTable); ok && (t.OnCommit == "delete" || t.OnCommit == "drop") {
		s.temporary.onCommit = true
	}
	s.dialect.setStrict(true)
	text := p.text
	defer func(outer *prepared) { s.frame.filling = outer }(s.frame.filling)
	s.frame.filling = nil
	if t, ok := n.(*parser.CreateTable); ok {
		s.frame.filling = &prepared{statement: p.statement, syntax: p.syntax}
		if execute, ok := t.As.(*parser.Execute); ok {
			source, arguments, err := s.prepared.bindExecute(ctx, execute)
			if err != nil {
				return "", err
			}
			s.frame.filling.statement = source.statement
			resolved, outer := *t, s.frame.substitution
			resolved.As, n, text = source.statement.AST, &resolved, ""
			s.frame.substitution = &bind.Substitution{Variables: arguments, Inline: true}
			defer func() { s.frame.substitution = outer }()
		}
	}
	var tag string
	err := s.withSchemaRetry(ctx, func() (err error) {
		defer s.frame.setChangingSchema(true)()
		defer s.frame.setBarred(s.frame.barred || isMaintenance(n))()
		env, ctx := s.statementEnv(s.statementUser(), text, s.frame.following(p)), txn.OnBehalfOf(ctx, s.tx.kv)
		tag, err = schemachange.ExecuteWithEvents(ctx, env, n)
		return err
	})
	if err == nil {
		err = s.checkWritersUnaffected(ctx, n)
	}
	return tag, err
}

// withSchemaRetry runs a schema change. At READ COMMITTED, one that meets a concurrent change of the same objects is
// undone and run again with the new schema, as if it had waited for that change before it began.
func (s *Session) withSchemaRetry(ctx context.Context, change func() error) error {
	if s.tx.kv.Options().Isolation != kvpb.ReadCommitted {
		return s.withLockYield(ctx, change)
	}
	var before sessionMark
	s.mark(&before, forRetry)
	output := s.client.Mark()
	for attempt := 0; ; attempt++ {
		err := s.withLockYield(ctx, func() error { return s.tx.catalog.WithDependencyLocks(ctx, change) })
		// A statement that is alone may have committed steps, so its whole transaction is retried.
		if !errors.As(err, new(*kvpb.TransactionRetryError)) || s.tx.autoCommits() || attempt == maxRetries {
			return err
		}
		if !s.canRetryFrom(&before) || s.rewind(ctx, &before, retried) != nil {
			return err
		}
		s.client.Rewind(output) // Discard the attempt's notices, unless they have been sent.
		if err := cmp.Or(backoff(ctx, attempt), s.beginStatement(ctx)); err != nil {
			return err
		}
	}
}

// checkWritersUnaffected returns error 55006 if a schema change in a routine has changed how a table is stored while a
// statement that waits for the routine is writing to it. refuseTablesInUse catches the statements that name the table.
// This catches the others, such as DROP … CASCADE, REINDEX SCHEMA, and ALTER TYPE of a column's type.
func (s *Session) checkWritersUnaffected(ctx context.Context, n parser.Node) error {
	for _, used := range s.callers.TriggerTables() {
		r, err := s.tx.catalog.Unlocked().RelationByID(ctx, used.ID)
		if err != nil {
			return err
		}
		if used.View != nil && r != nil { // A view has no storage that could change.
			continue
		}
		sameIndex := func(a, b catalog.Index) bool { return a.ID == b.ID }
		if t, ok := r.(*catalog.Table); !ok || t.Primary.ID != used.Primary.ID ||
			!slices.EqualFunc(t.Indexes, used.Indexes, sameIndex) ||
			!slices.Equal(t.MaintainedViews, used.MaintainedViews) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot %s because %q is being used by active queries in this session", ddlName(n), used.Name)
		}
	}
	return nil
}

// ddlName derives an approximate command name, such as "CREATE TABLE", from the type of a DDL statement.
func ddlName(n parser.Node) string {
	if d, ok := n.(*parser.DDLBatch); ok {
		return d.Tag
	}
	switch n.(type) {
	case *parser.Drop, *parser.Rename, *parser.SetSchema, *parser.AlterOwner, *parser.RefreshVersion, *parser.MoveAll,
		*parser.LinkToExtension, *parser.CommentOnOID:
		return schemachange.Tag(n)
	}
	name := strings.TrimPrefix(fmt.Sprintf("%T", n), "*parser.")
	var b strings.Builder
	for i, c := range name {
		if i > 0 && c >= 'A' && c <= 'Z' {
			b.WriteByte(' ')
		}
		b.WriteRune(c)
	}
	return strings.ToUpper(b.String())
}

// forbidReindexInBlock refuses the forms of REINDEX that cannot run in a transaction block.
func (tx *transaction) forbidReindexInBlock(n *parser.Reindex) error {
	switch {
	case n.Concurrently && n.System:
		return pgerror.New(pgerror.FeatureNotSupported, "cannot reindex system catalogs concurrently")
	case n.Concurrently:
		return tx.forbidBlock("REINDEX CONCURRENTLY")
	case n.System:
		return tx.forbidBlock("REINDEX SYSTEM")
	case n.Kind == parser.ObjectSchema:
		return tx.forbidBlock("REINDEX SCHEMA")
	case n.Kind == parser.ObjectDatabase:
		return tx.forbidBlock("REINDEX DATABASE")
	}
	return nil
}

// schemaEnv returns the environment for a schema change that is not a statement.
func (s *Session) schemaEnv() *schemachange.Env { return s.statementEnv(s.CurrentUser(), "", nil) }

// statementEnv returns the environment for a schema change of a user. text is the query string to which error positions
// refer, and following yields its later statements. Both are optional.
func (s *Session) statementEnv(user, text string, following iter.Seq[parser.Node]) *schemachange.Env {
	return schemachange.NewEnv(schemachange.Config{
		Txn: s.tx.kv, Catalog: s.tx.catalog, Manager: s.server.config.Catalog, DB: s.server.config.DB,
		Jobs: s.server.config.Jobs, Types: &s.types, Text: text, AutoCommit: s.tx.autoCommits(),
		User: user, SessionUser: s.SessionUser(), Notice: s.notice, Restricted: s.frame.restrictedTo != "",
		Substitution: s.frame.substitution, Trigger: s.calls.triggerOfStatement(), Logger: s.server.config.Logger,
		SkipForeignKeyChecks: s.dialect.skipsForeignKeyChecks(), Following: following, Extension: s.frame.extension,
		Session: schemachange.Session{
			FillNewTable: s.fillNewTable,
			Internal:     s.sealedQuery, InternalAs: s.internalQueryAs, ChangeSettings: s.settings.changeDefaults,
			FireTruncateTriggers: s.fireTruncateTriggers, FillIncrementalView: s.views.fill,
			AllowHistory:     s.allowHistory,
			CallEventTrigger: s.callEventTrigger, Replica: s.settings.current.Replica, RunScript: s.runExtensionScript,
			BeginTemporary: s.temporary.begin, VacateDatabase: s.vacateDatabase,
			ActAs: s.maintainAs, LoadAs: s.restrictTo, ValidateAs: s.validateAs,
			ForbidBlock: s.tx.forbidBlock, Subscriptions: feature.ServiceOf[subscription.Service](s.server.features),
			RequireRanges: func(action string) error {
				return s.requireAllowed(s.types.Ctx, settings.AllowRanges, action)
			},
			Pace:               s.server.config.Admission.Pace,
			HasClients:         s.server.config.Admission.HasClients,
			ReleaseSlot:        s.releaseSlot,
			AuditAccess:        s.audit.recordAccess,
			BeginProgress:      s.activity.beginProgress,
			HasPendingEvents:   func(table catalog.ID) bool { return s.tx.deferred.HasPending(table) },
			CountChanges:       s.tx.countChanges,
			Scanning:           s.frame.beginScan,
			CheckFunctionBody:  s.routines.checkFunctionBody,
			HandlesErrors:      len(s.calls.subtransactions) > 0,
			SkipFunctionBodies: s.settings.current.Get(settings.Builtin("check_function_bodies")) == "off",
		},
	})
}

// tablesInUse returns the tables and the plans of the running statements, open cursors and portals of the session.
func (s *Session) tablesInUse() (read []*catalog.Table, plans []*plan.Plan) {
	read = s.callers.TriggerTables()
	plans = s.callers.Plans()
	for _, p := range s.portals.byName {
		// As in PostgreSQL, a query's portal uses its tables until it is closed, even after its last row.
		if c := p.prepared.cached; c != nil && (p.query != nil || p.done && !p.held && !p.failed && c.plan.ReadOnly) {
			read, plans = append(read, c.tables...), append(plans, c.plan)
		}
	}
	for _, p := range plans {
		for _, column := range p.Metadata {
			if column.Source != nil && !slices.Contains(read, column.Source) {
				read = append(read, column.Source)
			}
		}
		read = slices.Concat(read, p.Changed, p.Locked)
	}
	return read, plans
}

// refuseTablesInUse returns error 55006 if a schema change would alter a table that a running statement, an open cursor
// or a portal of the session uses, or that has pending constraint checks.
func (s *Session) refuseTablesInUse(ctx context.Context, n parser.Node) error {
	read, plans := s.tablesInUse()
	if s.tx.deferred.IsEmpty() && len(read) == 0 {
		// Nothing can be in use, so return before resolving the table names. Resolving them would register this
		// transaction as a user of the tables before the schema change has queued for its locks on them.
		return nil
	}
	var tables []parser.TableName
	what := ""
	switch n := n.(type) {
	case *parser.AlterTable:
		tables, what = []parser.TableName{n.Table}, "ALTER TABLE"
	case *parser.CreateIndex:
		tables, what = []parser.TableName{n.Table}, "CREATE INDEX"
	case *parser.CreateTable:
		if n.PartitionOf != nil {
			tables, what = []parser.TableName{*n.PartitionOf}, "CREATE TABLE .. PARTITION OF"
		}
	case *parser.Truncate:
		tables, what = n.Tables, "TRUNCATE"
	case *parser.RefreshView:
		tables, what = []parser.TableName{n.Name}, "REFRESH MATERIALIZED VIEW"
	case *parser.Cluster:
		if n.Table != nil {
			tables, what = []parser.TableName{*n.Table}, "CLUSTER"
		}
	case *parser.Reindex:
		if n.Kind == parser.ObjectIndex {
			return s.tx.refuseIndexesInUse(ctx, plans, "REINDEX INDEX", n.Name)
		}
	case *parser.Drop:
		switch n.Kind {
		case parser.ObjectTable, parser.ObjectMaterializedView:
			tables, what = n.Names(), "DROP TABLE"
		case parser.ObjectIndex:
			return s.tx.refuseIndexesInUse(ctx, plans, "DROP INDEX", n.Names()...)
		}
	}
	var changed []catalog.Relation
	for _, name := range tables {
		r, err := s.tx.catalog.Relation(ctx, catalog.Name{
			Database: name.Database, Schema: name.Schema, Object: name.Name,
		})
		if err != nil {
			return err
		}
		if r == nil {
			continue
		}
		referenced, err := s.tx.referencedByDroppedKeys(ctx, r, n)
		if err != nil {
			return err
		}
		members, err := s.tx.changedWith(ctx, r, n)
		if err != nil {
			return err
		}
		changed = slices.Concat(changed, []catalog.Relation{r}, referenced, members)
	}
	read, err := s.tx.withMembers(ctx, read)
	if err != nil {
		return err
	}
	for _, r := range changed {
		if slices.ContainsFunc(read, func(t *catalog.Table) bool { return t.ID == r.Head().ID }) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot %s %q because it is being used by active queries in this session", what, r.Head().Name)
		}
		if s.tx.deferred.HasPending(r.Head().ID) {
			return pgerror.Newf(pgerror.ObjectInUse, "cannot %s %q because it has pending trigger events", what,
				r.Head().Name)
		}
	}
	return nil
}

// refuseIndexesInUse returns error 55006 if one of the plans of the session's open portals reads one of the indexes.
func (tx *transaction) refuseIndexesInUse(
	ctx context.Context, plans []*plan.Plan, what string, names ...parser.TableName,
) error {
	for _, n := range names {
		name := catalog.Name{Database: n.Database, Schema: n.Schema, Object: n.Name, MySQL: n.MySQL}
		t, ix, err := tx.catalog.Unlocked().Index(ctx, name)
		if err != nil {
			return err
		}
		if t != nil && slices.ContainsFunc(plans, func(p *plan.Plan) bool { return readsIndex(p.Root, t, ix) }) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot %s %q because it is being used by active queries in this session", what, ix.Name)
		}
	}
	return nil
}

// readsIndex reports whether a plan reads a secondary index.
func readsIndex(n plan.Node, t *catalog.Table, ix *catalog.Index) bool {
	reads := false
	switch n := n.(type) {
	case *plan.Scan:
		reads = n.Table.ID == t.ID && n.Index.ID == ix.ID
	case *plan.Append:
		reads = slices.Contains(t.Parents, n.Table.ID) || t.ID == n.Table.ID
	case *plan.LookupJoin:
		reads = n.Table.ID == t.ID && n.Index.ID == ix.ID
	}
	return reads && ix.ID != t.Primary.ID ||
		slices.ContainsFunc(n.Inputs(), func(input plan.Node) bool { return readsIndex(input, t, ix) })
}

// referencedByDroppedKeys handles the case that n is an ALTER TABLE … DROP CONSTRAINT that drops foreign keys of r. It
// returns the tables that those foreign keys reference, and nil for any other statement.
func (tx *transaction) referencedByDroppedKeys(
	ctx context.Context, r catalog.Relation, n parser.Node,
) (referenced []catalog.Relation, _ error) {
	alter, isAlter := n.(*parser.AlterTable)
	t, isTable := r.(*catalog.Table)
	if !isAlter || !isTable {
		return nil, nil
	}
	for _, f := range t.ForeignKeys {
		drops := func(c parser.AlterCommand) bool { return c.Kind == parser.DropConstraint && c.Name == f.Name }
		if slices.ContainsFunc(alter.Commands, drops) {
			other, err := tx.catalog.TableByID(ctx, f.ReferencedTable)
			if err != nil {
				return nil, err
			}
			referenced = append(referenced, other)
		}
	}
	return referenced, nil
}

// hideConnectionString keeps the password in a statement about a subscription out of pg_stat_activity.
func (s *Session) hideConnectionString(p *prepared) {
	alter, _ := p.statement.AST.(*parser.AlterSubscription)
	_, create := p.statement.AST.(*parser.CreateSubscription)
	if create || alter != nil && alter.Action == parser.SetSubscriptionConnection {
		s.activity.replaceQuery(p.syntax.redact(p.statement.Text))
	}
}
