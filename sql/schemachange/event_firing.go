package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/types"
)

// ExecuteWithEvents is Execute for a statement of the user, which fires the database's event triggers.
func ExecuteWithEvents(ctx context.Context, env *Env, statement parser.Node) (string, error) {
	database := env.catalog.CurrentDatabase()
	if database == nil || len(database.EventTriggers) == 0 {
		return Execute(ctx, env, statement)
	}
	env.eventTag = eventTag(statement)
	if env.eventTag == "" {
		return Execute(ctx, env, statement)
	}
	statement = env.shareTransaction(statement)
	if err := env.fireEvent(ctx, &types.DDLEvent{Name: catalog.DDLCommandStart}); err != nil {
		return "", err
	}
	before := env.catalog.Savepoint()
	tag, err := Execute(ctx, env, statement)
	if err != nil {
		return "", err
	}
	changes := env.catalog.ChangesSince(before)
	switch statement.(type) {
	case *parser.CreateExtension, *parser.UpdateExtension: // The statements of the scripts have fired their own events.
		changes.IDs = slices.DeleteFunc(changes.IDs, func(id catalog.ID) bool {
			return changes.After(id) == nil || changes.After(id).Kind() != catalog.ExtensionKind
		})
	}
	c := compareObjects(changes)
	commands, dropped := c.commands(statement, env.eventTag), c.dropped(statement)
	if env.eventTag == "REINDEX" {
		commands, dropped = env.reindexed, nil
	}
	for _, row := range commands {
		row[inExtensionColumn] = types.Bool(env.extension != 0)
	}
	if len(dropped) > 0 {
		err = env.fireEvent(ctx, &types.DDLEvent{Name: catalog.SQLDrop, Commands: commands, Dropped: dropped})
	}
	if err == nil {
		err = env.fireEvent(ctx, &types.DDLEvent{Name: catalog.DDLCommandEnd, Commands: commands})
	}
	return tag, err
}

// shareTransaction prepares for triggers that run in the statement's transaction, which is then no longer alone in it.
// An index can still be built online unless a trigger runs first, because the build would miss that trigger's writes.
// It returns the statement to run.
func (env *Env) shareTransaction(statement parser.Node) parser.Node {
	fires := func(event string) bool { return len(env.eventTriggers(event)) > 0 }
	switch s := statement.(type) {
	case *parser.CreateIndex:
		if !fires(catalog.DDLCommandStart) {
			return s
		}
		locking := *s
		locking.Concurrently, statement = false, &locking
	case *parser.Reindex:
		if !fires(catalog.DDLCommandStart) {
			return s
		}
		locking := *s
		locking.Concurrently, statement = false, &locking
	case *parser.Drop:
		if !fires(catalog.DDLCommandStart) && !fires(catalog.SQLDrop) && s.Concurrently {
			return s
		}
		if s.Concurrently && len(s.Objects) == 1 && !s.Cascade { // A trigger must be able to prevent the drop.
			locking := *s
			locking.Concurrently, statement = false, &locking
		}
	}
	env.tx.autoCommit = env.tx.autoCommit && !slices.ContainsFunc(eventNames, fires)
	return statement
}

// eventTriggers returns the triggers that an event of the running statement fires, in the order of their names.
func (env *Env) eventTriggers(event string) []catalog.EventTrigger {
	if env.eventTag == "" {
		return nil
	}
	return env.catalog.CurrentDatabase().TriggersOf(event, env.eventTag, env.session.Replica)
}

// fireEvent calls the triggers of an event. The statement sees their changes afterwards.
func (env *Env) fireEvent(ctx context.Context, e *types.DDLEvent) error {
	outer := env.types.DDLEvent
	env.types.DDLEvent, e.Tag = e, env.eventTag
	defer func() { env.types.DDLEvent = outer }()
	for _, g := range env.eventTriggers(e.Name) {
		env.tx.kv.Step()
		if err := env.session.CallEventTrigger(ctx, g.Function, e); err != nil {
			return err
		}
		env.tx.kv.Step()
	}
	return nil
}

// The reasons for rewriting a table, which pg_event_trigger_table_rewrite_reason combines.
const (
	rewriteForPersistence = 1
	rewriteForDefault     = 2
	rewriteForType        = 4
)

// fireRewrite fires table_rewrite if PostgreSQL would rewrite the table. Cairn also rewrites it for other reasons, such
// as a new primary key, but those fire nothing.
func (a *alteration) fireRewrite(ctx context.Context) error {
	if a.rewriteReason == 0 {
		return nil
	}
	return a.env.fireEvent(ctx,
		&types.DDLEvent{Name: catalog.TableRewrite, Table: types.OID(a.table.ID), Reason: a.rewriteReason})
}
