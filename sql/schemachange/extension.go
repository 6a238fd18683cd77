package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// extensionTypes are the types that come with an extension.
var extensionTypes = map[string]*types.T{"citext": types.Citext, "vector": types.VectorType}

// plpgsqlExtension is installed in every database.
const plpgsqlExtension = "plpgsql"

// createExtension records an extension in the database's descriptor. Nothing else is needed, because the types and
// functions of the supported extensions are built in.
func (env *Env) createExtension(ctx context.Context, s *parser.CreateExtension) error {
	database := env.catalog.CurrentDatabase()
	if slices.Contains(database.Extensions, s.Name) || s.Name == plpgsqlExtension {
		if s.IfNotExists {
			env.report.notice(pgerror.DuplicateObject, "extension %q already exists, skipping", s.Name)
			return nil
		}
		return pgerror.Newf(pgerror.DuplicateObject, "extension %q already exists", s.Name)
	}
	if err := env.auth.rights.Require(database, catalog.MayCreate); err != nil {
		return err
	}
	i := slices.IndexFunc(types.Extensions, func(e types.Extension) bool { return e.Name == s.Name })
	if i < 0 {
		return pgerror.Newf(pgerror.FeatureNotSupported, "extension %q is not available", s.Name)
	}
	for _, o := range s.Options {
		switch {
		case o.Name == "schema" && o.Value != catalog.PublicSchemaName && o.Value != catalog.PgCatalogSchemaName:
			return pgerror.Unsupported("CREATE EXTENSION … SCHEMA " + o.Value)
		case o.Name == "new_version" && o.Value != types.Extensions[i].Version:
			return pgerror.Newf(pgerror.InvalidParameterValue,
				"extension %q has no installation script nor update path for version %q", s.Name, o.Value)
		}
	}
	d := catalog.Clone(database)
	d.Extensions = append(d.Extensions, s.Name)
	return env.catalog.Write(ctx, d)
}

func (env *Env) commentOnExtension(ctx context.Context, name, text string) error {
	d := catalog.Clone(env.catalog.CurrentDatabase())
	if !slices.Contains(d.Extensions, name) && name != plpgsqlExtension {
		return pgerror.Newf(pgerror.UndefinedObject, "extension %q does not exist", name)
	}
	// Any role that may create an extension may restore its comment, which follows it in a dump.
	if err := env.auth.rights.Require(d, catalog.MayCreate); err != nil {
		return err
	}
	if d.ExtensionComments == nil {
		d.ExtensionComments = map[string]string{}
	}
	d.ExtensionComments[name] = text
	return env.catalog.Write(ctx, d)
}

func (env *Env) dropExtensions(ctx context.Context, s *parser.Drop) error {
	d := catalog.Clone(env.catalog.CurrentDatabase())
	for _, name := range s.Names {
		if name.Name == plpgsqlExtension {
			return pgerror.Unsupported("DROP EXTENSION plpgsql")
		}
		i := slices.Index(d.Extensions, name.Name)
		if i < 0 {
			if !s.IfExists {
				return pgerror.Newf(pgerror.UndefinedObject, "extension %q does not exist", name.Name)
			}
			env.report.notice(pgerror.SuccessfulCompletion, "extension %q does not exist, skipping", name.Name)
			continue
		}
		if err := env.auth.requireOwner(d); err != nil {
			return err
		}
		if err := env.checkExtensionUnused(ctx, name.Name, s.Cascade); err != nil {
			return err
		}
		d.Extensions = slices.Delete(d.Extensions, i, i+1)
		delete(d.ExtensionComments, name.Name)
	}
	return env.catalog.Write(ctx, d)
}

// checkExtensionUnused returns an error if a column has a type of the extension.
func (env *Env) checkExtensionUnused(ctx context.Context, name string, cascade bool) error {
	t := extensionTypes[name]
	if t == nil {
		return nil
	}
	relations, err := env.catalog.Newest().Relations(ctx)
	if err != nil {
		return err
	}
	var dependents []string
	for _, r := range relations {
		table, ok := r.(*catalog.Table)
		if !ok {
			continue
		}
		for _, c := range table.Columns {
			if !c.Dropped && (c.Type.OID == t.OID || c.Type.Elem != nil && c.Type.Elem.OID == t.OID) {
				dependents = append(dependents,
					"column "+quote(c.Name)+" of "+env.objects.describe(ctx, table)+" depends on type "+t.Name)
			}
		}
	}
	switch {
	case len(dependents) == 0:
		return nil
	case cascade:
		return pgerror.Unsupported("DROP EXTENSION … CASCADE with columns of its types")
	}
	return pgerror.Newf(pgerror.DependentObjectsStillExist,
		"cannot drop extension %s because other objects depend on it", name).
		WithDetail("%s", joinLimited(dependents)).
		WithHint("Drop them first.")
}
