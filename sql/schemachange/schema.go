package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) createSchema(ctx context.Context, s *parser.CreateSchema) error {
	owner, err := env.auth.ownerOf(ctx, s.Authorization)
	if err != nil {
		return err
	}
	if s.Name == "" {
		s = &parser.CreateSchema{Name: owner, IfNotExists: s.IfNotExists, Authorization: s.Authorization,
			Elements: s.Elements}
	}
	database := env.catalog.CurrentDatabase()
	if err := env.auth.rights.Require(database, catalog.MayCreate); err != nil {
		return err
	}
	if reservedSchema(s.Name) {
		return pgerror.Newf(pgerror.ReservedName, "unacceptable schema name %q", s.Name).
			WithDetail("The prefix \"pg_\" is reserved for system schemas.")
	}
	old, err := env.catalog.SchemaNamed(ctx, s.Name)
	if err != nil {
		return err
	}
	if old != nil {
		if s.IfNotExists {
			env.report.notice(pgerror.DuplicateSchema, "schema %q already exists, skipping", s.Name)
			return env.checkSkipped(ctx, old)
		}
		return pgerror.Newf(pgerror.DuplicateSchema, "schema %q already exists", s.Name)
	}
	schema := &catalog.Schema{Header: catalog.Header{Owner: owner}, Database: database.ID}
	schema.PinDefaultGrants(s.Name)
	schema.Name = s.Name
	if err := env.create(ctx, schema); err != nil {
		return err
	}
	if len(s.Elements) == 0 {
		return nil
	}
	return env.createSchemaElements(ctx, s, owner)
}

// createSchemaElements runs the statements within CREATE SCHEMA, as the owner of the new schema. They run in the order
// sequences, tables, views, indexes, triggers and grants, so that they can be written in any order.
func (env *Env) createSchemaElements(ctx context.Context, s *parser.CreateSchema, owner string) error {
	var sequences, tables, views, indexes, triggers, others []parser.Node
	for _, element := range s.Elements {
		var name *parser.TableName
		switch e := element.(type) {
		case *parser.CreateSequence:
			n := *e
			sequences, name = append(sequences, &n), &n.Name
		case *parser.CreateTable:
			n := *e
			tables, name = append(tables, &n), &n.Name
		case *parser.CreateView:
			n := *e
			views, name = append(views, &n), &n.Name
		case *parser.CreateIndex:
			n := *e
			indexes, name = append(indexes, &n), &n.Table
		case *parser.CreateTrigger:
			n := *e
			triggers, name = append(triggers, &n), &n.Table
		default:
			others = append(others, e)
			continue
		}
		if name.Schema != "" && name.Schema != s.Name {
			return pgerror.Newf(pgerror.InvalidSchemaDefinition,
				"CREATE specifies a schema (%s) different from the one being created (%s)", name.Schema, s.Name)
		}
		name.Schema = s.Name
	}
	names := env.catalog.Names()
	inner := names
	inner.SearchPath = append([]string{s.Name}, names.SearchPath...)
	env.catalog.SetNames(inner)
	defer env.catalog.SetNames(names)
	asOwner := *env
	asOwner.auth.user = owner
	for _, e := range slices.Concat(sequences, tables, views, indexes, triggers, others) {
		if _, err := Execute(ctx, &asOwner, e); err != nil {
			return err
		}
	}
	return nil
}

func reservedSchema(name string) bool {
	return strings.HasPrefix(name, "pg_") || name == catalog.InformationSchemaName
}
