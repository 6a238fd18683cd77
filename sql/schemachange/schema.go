package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) createSchema(ctx context.Context, s *parser.CreateSchema) error {
	owner, err := env.ownerOf(ctx, s.Authorization)
	if err != nil {
		return err
	}
	if s.Name == "" {
		s = &parser.CreateSchema{Name: owner, IfNotExists: s.IfNotExists, Authorization: s.Authorization,
			Elements: s.Elements}
	}
	database := env.Catalog.CurrentDatabase()
	if err := env.rights.Require(database, catalog.MayCreate); err != nil {
		return err
	}
	if reservedSchema(s.Name) {
		return pgerror.Newf(pgerror.ReservedName, "unacceptable schema name %q", s.Name).
			WithDetail("The prefix \"pg_\" is reserved for system schemas.")
	}
	old, err := env.Catalog.SchemaNamed(ctx, s.Name)
	if err != nil {
		return err
	}
	if old != nil {
		if s.IfNotExists {
			env.notice(pgerror.DuplicateSchema, "schema %q already exists, skipping", s.Name)
			return nil
		}
		return pgerror.Newf(pgerror.DuplicateSchema, "schema %q already exists", s.Name)
	}
	schema := &catalog.Schema{Header: catalog.Header{Owner: owner}, Database: database.ID}
	schema.FixGrants(s.Name)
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
// sequences, tables, views, indexes and grants, so that they can be written in any order.
func (env *Env) createSchemaElements(ctx context.Context, s *parser.CreateSchema, owner string) error {
	var sequences, tables, views, indexes, others []parser.Node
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
	names := env.Catalog.Names()
	inner := names
	inner.SearchPath = append([]string{s.Name}, names.SearchPath...)
	env.Catalog.SetNames(inner)
	defer env.Catalog.SetNames(names)
	asOwner := *env
	asOwner.User = owner
	for _, e := range slices.Concat(sequences, tables, views, indexes, others) {
		if _, err := Execute(ctx, &asOwner, e); err != nil {
			return err
		}
	}
	return nil
}

func reservedSchema(name string) bool {
	return strings.HasPrefix(name, "pg_") || name == catalog.InformationSchemaName
}

// ownerOf returns the role that is to own an object, which is the user if name is empty. The user must be a member.
func (env *Env) ownerOf(ctx context.Context, name string) (string, error) {
	r, err := env.roleNamed(ctx, cmp.Or(name, env.User))
	if err != nil {
		return "", err
	}
	member, err := catalog.IsMember(ctx, env.Catalog, env.User, r.Name)
	if err == nil && !member && !env.rights.Superuser() {
		err = notPermitted("must be member of role %q", r.Name)
	}
	return r.Name, err
}

func (env *Env) createDatabase(ctx context.Context, s *parser.CreateDatabase) error {
	if !env.AutoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction, "CREATE DATABASE cannot run inside a transaction block")
	}
	if !env.rights.MayCreateDatabases() {
		return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to create database")
	}
	d := &catalog.Database{Header: catalog.Header{Name: s.Name, Owner: env.User}}
	var err error
	for _, o := range s.Options {
		value := o.Value
		switch o.Name {
		case "owner":
			if d.Owner, err = env.ownerOf(ctx, value); err != nil {
				return err
			}
		case "encoding":
			if e := strings.ToLower(strings.ReplaceAll(value, "-", "")); e != "utf8" && e != "unicode" && e != "6" &&
				e != "1" {
				return env.at(pgerror.Unsupported("database encoding "+value), o.Position)
			}
		case "template":
			if value != "template0" && value != "template1" && value != "default" && value != "" {
				return env.at(pgerror.Unsupported("CREATE DATABASE … TEMPLATE "+value), o.Position)
			}
		case "lc_collate", "lc_ctype", "locale":
			if value != "C" && value != "POSIX" && !strings.HasPrefix(value, "C.") {
				return env.at(pgerror.Unsupported("locale \""+value+"\""), o.Position)
			}
		case "locale_provider":
			if !strings.EqualFold(value, "libc") {
				return env.at(pgerror.Unsupported("locale provider "+value), o.Position)
			}
		case "connection_limit":
			if err := env.limitConnections(d, o); err != nil {
				return err
			}
		case "tablespace":
			if err := checkTablespace(value); err != nil {
				return err
			}
		default:
			return env.at(pgerror.Unsupported("CREATE DATABASE … "+strings.ToUpper(o.Name)), o.Position)
		}
	}
	old, err := env.Catalog.DatabaseNamed(ctx, s.Name)
	if err != nil {
		return err
	}
	if old != nil {
		return pgerror.Newf(pgerror.DuplicateDatabase, "database %q already exists", s.Name)
	}
	if err := env.Catalog.Create(ctx, d); err != nil {
		return err
	}
	return env.Catalog.Create(ctx, &catalog.Schema{
		Header: catalog.Header{
			Name: catalog.PublicSchemaName, Owner: catalog.DatabaseOwnerRoleName, Comment: "standard public schema",
		},
		Database: d.ID,
	})
}

func (env *Env) dropDatabase(ctx context.Context, s *parser.DropDatabase) error {
	if !env.AutoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction, "DROP DATABASE cannot run inside a transaction block")
	}
	d, err := env.Catalog.DatabaseNamed(ctx, s.Name)
	if err != nil {
		return err
	}
	if d == nil {
		if s.IfExists {
			env.notice(pgerror.SuccessfulCompletion, "database %q does not exist, skipping", s.Name)
			return nil
		}
		return pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", s.Name)
	}
	if err := env.requireOwner(d); err != nil {
		return err
	}
	if d.Name == env.Catalog.Names().Database {
		return pgerror.New(pgerror.ObjectInUse, "cannot drop the currently open database")
	}
	if err := env.VacateDatabase(ctx, d.Name, s.Force); err != nil {
		return err
	}
	all, err := env.Catalog.Newest().EveryDescriptor(ctx)
	if err != nil {
		return err
	}
	r := env.newRemoval()
	for _, descriptor := range all {
		switch o := descriptor.(type) {
		case *catalog.Schema:
			if o.Database == d.ID {
				r.schemas = append(r.schemas, o)
			}
		case catalog.Relation:
			if catalog.DatabaseOf(o) == d.ID {
				r.add(o)
			}
		case *catalog.Role:
			if o.Settings[d.ID] != nil {
				n := catalog.Clone(o)
				delete(n.Settings, d.ID)
				if err := env.Catalog.Write(ctx, n); err != nil {
					return err
				}
			}
		}
	}
	if err := r.remove(ctx); err != nil {
		return err
	}
	return env.Catalog.Drop(ctx, d)
}
