package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// In MySQL a temporary table belongs to a database. Here it is in the session's temporary schema, and has the name of
// that database in catalog.Table.Home.

// temporaryTable returns the session's temporary table with a name, or nil.
func (env *Env) temporaryTable(ctx context.Context, name string) (*catalog.Table, error) {
	r, err := env.catalog.Relation(ctx, catalog.Name{Schema: catalog.TemporarySchemaAlias, Object: name})
	t, _ := r.(*catalog.Table)
	return t, err
}

// homeOf returns the Home of a temporary table that is about to be created. It fails with 0A000 if another database
// has one of that name, because one schema holds them all.
func (env *Env) homeOf(ctx context.Context, name parser.TableName) (_ string, err error) {
	var schema *catalog.Schema
	if name.Schema == "" {
		schema, err = env.catalog.CreationSchema(ctx)
	} else {
		schema, err = env.objects.schemaNamed(ctx, name.Schema)
	}
	if err != nil {
		return "", err
	}
	other, err := env.temporaryTable(ctx, name.Name)
	if other != nil && other.Home != "" && other.Home != schema.Name {
		return "", pgerror.Unsupported("a temporary table with the name of one in another database").
			WithHint("Drop the temporary table %s.%s first, or choose another name.", other.Home, other.Name)
	}
	return schema.Name, err
}

// setHome sets the Home of a new temporary table.
func (env *Env) setHome(ctx context.Context, name, home string) error {
	t, err := env.temporaryTable(ctx, name)
	if t == nil {
		return err
	}
	t = catalog.Clone(t)
	t.Home = home
	defer env.tx.kv.Step()
	return env.catalog.Write(ctx, t)
}

// onlyTemporary returns the statement for DROP TEMPORARY TABLE, to which all other tables are missing.
func (env *Env) onlyTemporary(ctx context.Context, s *parser.Drop) (*parser.Drop, error) {
	drop := *s
	drop.Objects = nil
	for _, o := range s.Objects {
		r, err := env.catalog.Unlocked().Relation(ctx, nameOf(o.Name))
		switch {
		case err != nil:
			return nil, err
		case r != nil && env.catalog.IsTemporary(r):
			drop.Objects = append(drop.Objects, o)
		case s.IfExists:
			env.report.notice(pgerror.SuccessfulCompletion, "table %q does not exist, skipping", display(o.Name))
		default:
			return nil, pgerror.Newf(pgerror.UndefinedTable, "table %q does not exist", display(o.Name))
		}
	}
	return &drop, nil
}

// withoutTemporary hides the session's temporary relations until restore is called.
func (env *Env) withoutTemporary() (restore func()) {
	before := env.catalog.Names()
	names := before
	names.Temporary = ""
	env.catalog.SetNames(names)
	return func() { env.catalog.SetNames(before) }
}
