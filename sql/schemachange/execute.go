package schemachange

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Handles reports whether Execute can run a statement.
func Handles(statement parser.Node) bool { return handlerOf(statement) != nil }

// Tag returns the command tag of a statement that Execute can run, or "" if it depends on the outcome.
func Tag(statement parser.Node) string { return handlerOf(statement).tag }

// Execute runs a DDL statement and returns its command tag. The error is 0A000 if Handles returns false for the
// statement, and 25006 in a read-only transaction. Other errors are either *pgerror.Error or retryable.
func Execute(ctx context.Context, env *Env, statement parser.Node) (tag string, err error) {
	f := handlerOf(statement)
	if f == nil {
		return "", pgerror.Unsupported("this statement")
	}
	if env.tx.kv.Options().ReadOnly {
		return "", pgerror.Newf(pgerror.ReadOnlySQLTransaction, "cannot execute %s in a read-only transaction",
			readOnlyName(statement))
	}
	if env.auth.rights, err = env.catalog.Rights(ctx, env.auth.user); err != nil {
		return "", err
	}
	env.binder.author = env.auth.rights
	if err := env.requireUsage(ctx, statement); err != nil {
		return "", err
	}
	if err := env.queue(ctx, statement); err != nil {
		return "", err
	}
	err = env.catalog.RunChange(ctx, func() (err error) {
		tag, err = f.run(ctx, env)
		return err
	})
	return tag, err
}

// handler runs a statement.
type handler struct {
	// tag is the command tag if it is known in advance. run returns it in any case.
	tag string
	run func(context.Context, *Env) (tag string, err error)
}

// withTag returns the handler for a statement whose command tag is known in advance.
func withTag[S any](tag string, run func(*Env, context.Context, S) error, s S) *handler {
	return &handler{tag, func(ctx context.Context, env *Env) (string, error) { return tag, run(env, ctx, s) }}
}

// withOwnTag returns the handler for a statement that computes its command tag.
func withOwnTag[S any](run func(*Env, context.Context, S) (string, error), s S) *handler {
	return &handler{run: func(ctx context.Context, env *Env) (string, error) { return run(env, ctx, s) }}
}

// handlerOf returns the function that runs a statement, or nil if the statement is not DDL.
func handlerOf(statement parser.Node) *handler {
	switch s := statement.(type) {
	case *parser.DDLBatch:
		return withOwnTag((*Env).runBatch, s)
	case *parser.CreateTable:
		return withOwnTag((*Env).createTable, s)
	case *parser.CreateIndex:
		return withTag("CREATE INDEX", (*Env).createIndex, s)
	case *parser.Cluster:
		return withTag("CLUSTER", (*Env).cluster, s)
	case *parser.Reindex:
		return withTag("REINDEX", (*Env).reindex, s)
	case *parser.CreateStatistics:
		return withTag("CREATE STATISTICS", (*Env).createStatistics, s)
	case *parser.AlterStatistics:
		return withTag("ALTER STATISTICS", (*Env).alterStatistics, s)
	case *parser.CreateSchema:
		return withTag("CREATE SCHEMA", (*Env).createSchema, s)
	case *parser.CreateExtension:
		return withTag("CREATE EXTENSION", (*Env).createExtension, s)
	case *parser.UpdateExtension:
		return withTag("ALTER EXTENSION", (*Env).updateExtension, s)
	case *parser.CreateDatabase:
		return withTag("CREATE DATABASE", (*Env).createDatabase, s)
	case *parser.DropDatabase:
		return withTag("DROP DATABASE", (*Env).dropDatabase, s)
	case *parser.AlterDatabase:
		return withTag("ALTER DATABASE", (*Env).alterDatabase, s)
	case *parser.RefreshView:
		return withTag("REFRESH MATERIALIZED VIEW", (*Env).refresh, s)
	case *parser.CreateView:
		if s.Materialized {
			return withOwnTag((*Env).createMaterialized, s)
		}
		return withTag("CREATE VIEW", (*Env).createView, s)
	case *parser.CreateGraph:
		return withTag("CREATE PROPERTY GRAPH", (*Env).createGraph, s)
	case *parser.AlterGraph:
		return withTag("ALTER PROPERTY GRAPH", (*Env).alterGraph, s)
	case *parser.CreateEnum:
		return withTag("CREATE TYPE", (*Env).createEnum, s)
	case *parser.CreateComposite:
		return withTag("CREATE TYPE", (*Env).createComposite, s)
	case *parser.CreateDomain:
		return withTag("CREATE DOMAIN", (*Env).createDomain, s)
	case *parser.CreateFunction:
		return withTag(createFunctionTag(s), (*Env).createFunction, s)
	case *parser.AlterFunction:
		return withTag("ALTER "+s.Kind.String(), (*Env).alterFunction, s)
	case *parser.Define:
		return withTag("CREATE "+s.Kind.String(), (*Env).define, s)
	case *parser.DefineWrapper:
		if s.Alter {
			return withTag("ALTER FOREIGN DATA WRAPPER", (*Env).alterWrapper, s)
		}
		return withTag("CREATE FOREIGN DATA WRAPPER", (*Env).createWrapper, s)
	case *parser.CreateServer:
		return withTag("CREATE SERVER", (*Env).createServer, s)
	case *parser.AlterServer:
		return withTag("ALTER SERVER", (*Env).alterServer, s)
	case *parser.CreateCast:
		return withTag("CREATE CAST", (*Env).createCast, s)
	case *parser.AlterDictionary:
		return withTag("ALTER TEXT SEARCH DICTIONARY", (*Env).alterDictionary, s)
	case *parser.AlterMapping:
		return withTag("ALTER TEXT SEARCH CONFIGURATION", (*Env).alterMapping, s)
	case *parser.AlterOperator:
		return withTag("ALTER OPERATOR", (*Env).alterOperator, s)
	case *parser.AlterEnum:
		return withTag("ALTER TYPE", (*Env).alterEnum, s)
	case *parser.AlterDomain:
		return withTag("ALTER DOMAIN", (*Env).alterDomain, s)
	case *parser.CreateSequence:
		return withTag("CREATE SEQUENCE", (*Env).createSequence, s)
	case *parser.AlterSequence:
		return withTag("ALTER SEQUENCE", (*Env).alterSequence, s)
	case *parser.Drop:
		return withTag("DROP "+s.Kind.String(), (*Env).drop, s)
	case *parser.Truncate:
		return withTag("TRUNCATE TABLE", (*Env).truncate, s)
	case *parser.AlterTable:
		return withTag("ALTER "+s.Kind.String(), (*Env).alterTable, s)
	case *parser.Rename:
		return withTag("ALTER "+s.Altered.String(), (*Env).rename, s)
	case *parser.SetSchema:
		return withTag("ALTER "+s.Kind.String(), (*Env).setSchema, s)
	case *parser.AlterOwner:
		return withTag("ALTER "+s.Kind.String(), (*Env).changeOwnerOf, s)
	case *parser.Comment:
		return withTag("COMMENT", (*Env).comment, s)
	case *parser.CommentOnOID:
		return withTag("COMMENT", (*Env).commentOnOID, s)
	case *parser.RefreshVersion:
		return withTag("ALTER "+s.Kind.String(), (*Env).refreshVersion, s)
	case *parser.MoveAll:
		return withTag("ALTER "+s.Kind.String(), (*Env).moveAll, s)
	case *parser.LinkToExtension:
		return withTag(linkTag(s), (*Env).linkToExtension, s)
	case *parser.CreateRole:
		return withTag("CREATE ROLE", (*Env).createRole, s)
	case *parser.AlterRole:
		return withTag("ALTER ROLE", (*Env).alterRole, s)
	case *parser.DropRole:
		return withTag("DROP ROLE", (*Env).dropRoles, s)
	case *parser.CreateTrigger:
		return withTag("CREATE TRIGGER", (*Env).createTrigger, s)
	case *parser.CreatePublication:
		return withTag("CREATE PUBLICATION", (*Env).createPublication, s)
	case *parser.AlterPublication:
		return withTag("ALTER PUBLICATION", (*Env).alterPublication, s)
	case *parser.CreateEventTrigger:
		return withTag("CREATE EVENT TRIGGER", (*Env).createEventTrigger, s)
	case *parser.AlterEventTrigger:
		return withTag("ALTER EVENT TRIGGER", (*Env).alterEventTrigger, s)
	case *parser.CreateSubscription:
		return withTag("CREATE SUBSCRIPTION", (*Env).createSubscription, s)
	case *parser.AlterSubscription:
		return withTag("ALTER SUBSCRIPTION", (*Env).alterSubscription, s)
	case *parser.CreateRule:
		return withTag("CREATE RULE", (*Env).createRule, s)
	case *parser.CreatePolicy:
		return withTag("CREATE POLICY", (*Env).createPolicy, s)
	case *parser.AlterPolicy:
		return withTag("ALTER POLICY", (*Env).alterPolicy, s)
	case *parser.DropOwned:
		return withTag("DROP OWNED", (*Env).dropOwned, s)
	case *parser.ReassignOwned:
		return withTag("REASSIGN OWNED", (*Env).reassignOwned, s)
	case *parser.AlterDefaultPrivileges:
		return withTag("ALTER DEFAULT PRIVILEGES", (*Env).alterDefaultPrivileges, s)
	case *parser.Grant:
		return withOwnTag((*Env).grantInitially, s)
	case *parser.GrantRole:
		return withOwnTag((*Env).grantRole, s)
	case *parser.SplitAt:
		return withTag("ALTER TABLE", (*Env).splitAt, s)
	}
	return nil
}

// readOnlyName returns the name of a statement in PostgreSQL's error 25006.
func readOnlyName(statement parser.Node) string {
	switch s := statement.(type) {
	case *parser.CreateTable:
		return createTableTag(s)
	case *parser.CreateView:
		return "CREATE VIEW"
	case *parser.Grant:
		return "GRANT"
	case *parser.GrantRole:
		return "GRANT ROLE"
	}
	return cmp.Or(Tag(statement), "this statement")
}
