package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// createExtension runs CREATE EXTENSION.
func (env *Env) createExtension(ctx context.Context, s *parser.CreateExtension) error {
	if old, err := env.installedExtension(ctx, s.Name); err != nil {
		return err
	} else if old != nil && s.IfNotExists {
		env.report.notice(pgerror.DuplicateObject, "extension %q already exists, skipping", s.Name)
		return nil
	} else if old != nil {
		return pgerror.Newf(pgerror.DuplicateObject, "extension %q already exists", s.Name)
	}
	options, err := env.extensionOptions(s.Options)
	if err != nil {
		return err
	}
	e := types.ExtensionNamed(s.Name)
	if e == nil {
		return pgerror.Newf(pgerror.FeatureNotSupported, "extension %q is not available", s.Name).
			WithHint("The view pg_available_extensions lists the extensions that are built into Cairn.")
	}
	wanted := cmp.Or(options["new_version"], e.DefaultVersion())
	if !slices.Contains(e.Versions, wanted) {
		return pgerror.Newf(pgerror.InvalidParameterValue,
			"extension %q has no installation script nor update path for version %q", s.Name, wanted)
	}
	var schema *catalog.Schema
	if name, ok := options["schema"]; ok {
		schema, err = env.objects.schemaNamed(ctx, name)
	} else {
		schema, err = env.catalog.CreationSchema(ctx)
	}
	if err != nil {
		return err
	}
	_, cascade := options["cascade"]
	return env.installExtension(ctx, e, wanted, schema, cascade)
}

func (env *Env) extensionOptions(list []parser.Option) (map[string]string, error) {
	options := map[string]string{}
	for _, o := range list {
		if _, again := options[o.Name]; again {
			return nil, env.report.at(pgerror.New(pgerror.Syntax, "conflicting or redundant options"), o.Position)
		}
		options[o.Name] = o.Value
	}
	return options, nil
}

func (env *Env) installExtension(
	ctx context.Context, e *types.Extension, version string, schema *catalog.Schema, cascade bool,
) error {
	if e.Requires != "" {
		if err := env.requireExtension(ctx, types.ExtensionNamed(e.Requires), schema, cascade); err != nil {
			return err
		}
	}
	database := env.catalog.CurrentDatabase()
	denied := notPermitted("permission denied to create extension %q", e.Name)
	switch {
	case env.auth.rights.Superuser():
	case e.Untrusted:
		return denied.WithHint("Must be superuser to create this extension.")
	case !env.auth.rights.May(database, catalog.MayCreate):
		return denied.WithHint("Must have CREATE privilege on current database to create this extension.")
	}
	if err := env.checkExtensionSchema(ctx, e, schema, false); err != nil {
		return err
	}
	f := &catalog.Extension{DefinitionHeader: env.newDefinition(e.Name, schema.ID), Release: version}
	f.Comment = e.Comment
	if e.Requires != "" {
		required, err := env.installedExtension(ctx, e.Requires)
		if err != nil {
			return err
		}
		f.Requires = required.ID
	}
	if err := env.catalog.Create(ctx, f); err != nil {
		return err
	}
	return env.createMembers(ctx, f, schema)
}

// requireExtension makes sure that an extension on which another one depends is installed.
func (env *Env) requireExtension(ctx context.Context, e *types.Extension, schema *catalog.Schema, cascade bool) error {
	switch f, err := env.installedExtension(ctx, e.Name); {
	case err != nil:
		return err
	case f != nil:
		return nil
	case !cascade:
		return pgerror.Newf(pgerror.UndefinedObject, "required extension %q is not installed", e.Name).
			WithHint("Use CREATE EXTENSION ... CASCADE to install required extensions too.")
	}
	env.report.notice(pgerror.SuccessfulCompletion, "installing required extension %q", e.Name)
	return env.installExtension(ctx, e, e.DefaultVersion(), schema, cascade)
}

// installedExtension returns the descriptor of an extension, or nil if the newest schema has none.
func (env *Env) installedExtension(ctx context.Context, name string) (*catalog.Extension, error) {
	for {
		f, err := catalog.ExtensionNamed(ctx, env.catalog, name)
		if f != nil || err != nil {
			return f, err
		}
		if again, err := env.catalog.RefreshAfterMiss(ctx); err != nil || !again {
			return nil, err
		}
	}
}

// findExtension returns an object whose descriptor is a stored one unless the extension is plpgsql.
func (env *Env) findExtension(ctx context.Context, n parser.ObjectName) (object, error) {
	f, err := env.installedExtension(ctx, n.Name.Name)
	if f == nil {
		return object{}, cmp.Or[error](err,
			pgerror.Newf(pgerror.UndefinedObject, "extension %q does not exist", n.Name.Name))
	}
	return object{Address: catalog.AddressOf(f), holder: f}, nil // It does not belong to the schema of its members.
}

// updateExtension runs ALTER EXTENSION … UPDATE.
func (env *Env) updateExtension(ctx context.Context, s *parser.UpdateExtension) error {
	f, err := owned[*catalog.Extension](ctx, env, simpleName(parser.ObjectExtension, s.Name))
	if err != nil {
		return err
	}
	options, err := env.extensionOptions(s.Options)
	if err != nil {
		return err
	}
	e := types.ExtensionNamed(s.Name)
	from, to := f.Release, cmp.Or(options["new_version"], e.DefaultVersion())
	if from == to {
		env.report.notice(pgerror.SuccessfulCompletion, "version %q of extension %q is already installed", to, s.Name)
		return nil
	}
	if slices.Index(e.Versions, to) < slices.Index(e.Versions, from) {
		return pgerror.Newf(pgerror.InvalidParameterValue,
			"extension %q has no update path from version %q to version %q", s.Name, from, to)
	}
	f = catalog.Clone(f)
	f.Release = to
	return env.catalog.Write(ctx, f)
}

// moveExtension runs ALTER EXTENSION … SET SCHEMA.
func (env *Env) moveExtension(ctx context.Context, o object, schema *catalog.Schema) error {
	f := o.holder.(*catalog.Extension)
	switch {
	case schema.ID == f.Schema:
		return nil
	case f.ID == catalog.PLpgSQLExtensionID:
		return pgerror.Newf(pgerror.FeatureNotSupported, "extension %q does not support SET SCHEMA", f.Name)
	}
	if err := env.checkExtensionSchema(ctx, types.ExtensionNamed(f.Name), schema, true); err != nil {
		return err
	}
	if err := env.catalog.Rename(ctx, catalog.Clone(f), f.Name, schema.ID); err != nil {
		return err
	}
	return env.moveMembers(ctx, f, schema)
}

func (env *Env) dropExtensions(ctx context.Context, s *parser.Drop, objects []object) error {
	if slices.ContainsFunc(objects, func(o object) bool { return o.ID == catalog.PLpgSQLExtensionID }) {
		return pgerror.Unsupported("DROP EXTENSION plpgsql")
	}
	return env.dropWithDependents(ctx, s, objects)
}
