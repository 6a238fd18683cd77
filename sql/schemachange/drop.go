package schemachange

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) drop(ctx context.Context, s *parser.Drop) (string, error) {
	tag := "DROP " + kindName(s.Kind)
	switch s.Kind {
	case parser.ObjectTable, parser.ObjectView, parser.ObjectSequence, parser.ObjectMaterializedView:
		return tag, env.dropRelations(ctx, s)
	case parser.ObjectIndex:
		return tag, env.dropIndexes(ctx, s)
	case parser.ObjectSchema:
		return tag, env.dropSchemas(ctx, s)
	case parser.ObjectStatistics:
		return tag, env.dropStatistics(ctx, s)
	case parser.ObjectType, parser.ObjectDomain:
		return tag, env.dropTypes(ctx, s)
	case parser.ObjectExtension:
		return tag, env.dropExtensions(ctx, s)
	case parser.ObjectFunction, parser.ObjectProcedure, parser.ObjectRoutine, parser.ObjectAggregate,
		parser.ObjectOperator, parser.ObjectCollation, parser.ObjectCast, parser.ObjectConfiguration,
		parser.ObjectDictionary:
		return tag, env.dropFunctions(ctx, s)
	}
	return "", pgerror.Unsupported(tag)
}

// kindOf returns the kind of a relation as DDL statements name it.
func kindOf(r catalog.Relation) parser.ObjectKind {
	switch r := r.(type) {
	case *catalog.Table:
		if r.Query != "" {
			return parser.ObjectMaterializedView
		}
	case *catalog.View:
		return parser.ObjectView
	case *catalog.Sequence:
		return parser.ObjectSequence
	}
	return parser.ObjectTable
}

// wrongKind returns PostgreSQL's error for a DROP of the wrong kind, such as DROP TABLE of a view.
func wrongKind(wanted parser.ObjectKind, got parser.ObjectKind, name string) *pgerror.Error {
	article := map[parser.ObjectKind]string{
		parser.ObjectTable: "a table", parser.ObjectView: "a view", parser.ObjectSequence: "a sequence",
		parser.ObjectIndex: "an index", parser.ObjectMaterializedView: "a materialized view",
	}
	e := pgerror.Newf(pgerror.WrongObjectType, "%q is not %s", name, article[wanted])
	return e.WithHint("Use DROP %s to remove %s.", kindName(got), article[got])
}

func (env *Env) dropRelations(ctx context.Context, s *parser.Drop) error {
	var dropped []catalog.Address
	for _, name := range s.Names {
		relation, err := env.catalog.Relation(ctx, nameOf(name))
		if err != nil {
			return env.report.at(err, name.Position)
		}
		if relation == nil {
			if err := env.dropMissing(ctx, s, name); err != nil {
				return err
			}
			continue
		}
		if relation.Head().ID < catalog.FirstUserID {
			return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog",
				relation.Head().Name)
		}
		if got := kindOf(relation); got != s.Kind && s.KeepDependentViews && s.IfExists {
			env.report.notice(pgerror.SuccessfulCompletion, "%q is a %s, skipping", name.Name,
				catalog.KindName(relation))
			continue
		} else if got != s.Kind {
			err := wrongKind(s.Kind, got, relation.Head().Name)
			if catalog.IsGraph(relation) {
				err = err.WithHint("Use DROP PROPERTY GRAPH to remove a property graph.")
			}
			return err
		}
		if err := env.auth.requireMayDrop(ctx, relation); err != nil {
			return err
		}
		dropped = append(dropped, catalog.AddressOf(relation))
	}
	if s.KeepDependentViews {
		if err := env.orphanViews(ctx, dropped...); err != nil {
			return err
		}
	}
	return env.dropObjects(ctx, s.Cascade, dropped...)
}

// dropMissing reports a DROP of a relation that does not exist: with a notice for IF EXISTS, and otherwise with an
// error.
func (env *Env) dropMissing(ctx context.Context, s *parser.Drop, name parser.TableName) error {
	what := strings.ToLower(kindName(s.Kind))
	if name.Schema != "" {
		schema, err := env.catalog.SchemaNamed(ctx, name.Schema)
		if err != nil {
			return err
		}
		if schema == nil {
			if s.IfExists {
				env.report.notice(pgerror.SuccessfulCompletion, "schema %q does not exist, skipping", name.Schema)
				return nil
			}
			return catalog.UndefinedSchema(name.Schema)
		}
	}
	if s.Kind != parser.ObjectIndex {
		if t, ix, err := env.catalog.Index(ctx, nameOf(name)); err != nil {
			return err
		} else if t != nil {
			return wrongKind(s.Kind, parser.ObjectIndex, ix.Name)
		}
	}
	if s.IfExists {
		env.report.notice(pgerror.SuccessfulCompletion, "%s %q does not exist, skipping", what, name.Name)
		return nil
	}
	code := pgerror.UndefinedTable
	if s.Kind == parser.ObjectIndex {
		code = pgerror.UndefinedObject
	}
	return pgerror.Newf(code, "%s %q does not exist", what, name.Name)
}

func (env *Env) dropSchemas(ctx context.Context, s *parser.Drop) error {
	var dropped []catalog.Address
	for _, name := range s.Names {
		schema, err := env.catalog.SchemaNamed(ctx, name.Name)
		if err != nil {
			return err
		}
		if schema == nil {
			if s.IfExists {
				env.report.notice(pgerror.SuccessfulCompletion, "schema %q does not exist, skipping", name.Name)
				continue
			}
			return catalog.UndefinedSchema(name.Name)
		}
		if schema.Virtual {
			return pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot drop schema %s because it is required by the database system", schema.Name)
		}
		if err := env.auth.requireOwner(schema); err != nil {
			return err
		}
		dropped = append(dropped, catalog.AddressOf(schema))
	}
	return env.dropObjects(ctx, s.Cascade, dropped...)
}
