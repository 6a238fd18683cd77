package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/extension"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// createExtension runs CREATE EXTENSION.
func (env *Env) createExtension(ctx context.Context, s *parser.CreateExtension) error {
	if err := extension.CheckName(s.Name); err != nil {
		return err
	}
	if old, err := env.installedExtension(ctx, s.Name); err != nil {
		return err
	} else if old != nil && s.IfNotExists {
		env.report.notice(pgerror.DuplicateObject, "extension %q already exists, skipping", s.Name)
		return nil
	} else if old != nil {
		return pgerror.Newf(pgerror.DuplicateObject, "extension %q already exists", s.Name)
	}
	if env.extension != 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "nested CREATE EXTENSION is not supported")
	}
	options, err := env.extensionOptions(s.Options)
	if err != nil {
		return err
	}
	_, cascade := options["cascade"]
	return env.installExtension(ctx, s.Name, options, installation{schema: options["schema"], cascade: cascade})
}

// installation is what CREATE EXTENSION passes on to the required extensions. It is zero for ALTER EXTENSION.
type installation struct {
	// schema is the option SCHEMA, or "".
	schema  string
	cascade bool
	// pending has the extensions that are being created, each of which requires the next.
	pending []string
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

// lockPackage returns the package of an extension, and the version that the options of a statement ask for.
func (env *Env) lockPackage(
	ctx context.Context, name string, options map[string]string,
) (_ *extension.Package, version string, _ error) {
	p, err := env.catalog.Package(ctx, name, kvpb.LockShare)
	if err != nil {
		return nil, "", err
	}
	if p == nil {
		return nil, "", catalog.UnavailableExtension(name)
	}
	version, given := options["new_version"]
	if !given {
		version = p.Control.DefaultVersion
	}
	if !given && version == "" {
		return nil, "", pgerror.New(pgerror.InvalidParameterValue, "version to install must be specified")
	}
	return p, version, extension.CheckVersion(version)
}

func (env *Env) installExtension(ctx context.Context, name string, options map[string]string, in installation) error {
	p, version, err := env.lockPackage(ctx, name, options)
	if err != nil {
		return err
	}
	path, err := p.InstallPath(version)
	if err != nil {
		return err
	}
	control := p.ControlOf(path[0].To)
	schema, err := env.extensionSchema(ctx, name, control.Schema, in)
	if err != nil {
		return err
	}
	if err := env.checkExtensionSchema(ctx, name, schema, false); err != nil {
		return err
	}
	f := &catalog.Extension{DefinitionHeader: env.newDefinition(name, schema.ID)}
	f.Comment, in.pending = control.Comment, append(slices.Clip(in.pending), name)
	return env.followPath(ctx, f, p, path, in)
}

// extensionSchema returns the schema of a new extension. fixed is the one that its control file demands, or "". That
// one is created if necessary, but does not become a member.
func (env *Env) extensionSchema(ctx context.Context, name, fixed string, in installation) (*catalog.Schema, error) {
	if in.schema != "" {
		schema, err := env.objects.schemaNamed(ctx, in.schema)
		if err != nil || fixed == "" {
			return schema, err
		}
		if fixed != in.schema && !in.cascade {
			return nil, pgerror.Newf(pgerror.FeatureNotSupported, "extension %q must be installed in schema %q",
				name, fixed)
		}
	}
	if fixed == "" {
		return env.catalog.CreationSchema(ctx)
	}
	if schema, err := env.catalog.SchemaNamed(ctx, fixed); err != nil || schema != nil {
		return schema, err
	}
	if err := env.createSchema(ctx, &parser.CreateSchema{Name: fixed}); err != nil {
		return nil, err
	}
	return env.objects.schemaNamed(ctx, fixed)
}

// followPath runs scripts of an extension. Before each one, it stores the descriptor of the version to which it leads.
func (env *Env) followPath(
	ctx context.Context, f *catalog.Extension, p *extension.Package, path []extension.Script, in installation,
) (err error) {
	for _, s := range path {
		control, store := p.ControlOf(s.To), env.catalog.Write
		f = catalog.Clone(f)
		f.Release, f.Relocatable, f.NoRelocate, f.Requires = s.To, control.Relocatable, control.NoRelocate, nil
		for _, name := range control.Requires {
			required, err := env.requireExtension(ctx, name, in)
			if err != nil {
				return err
			}
			f.Requires = append(f.Requires, required.ID)
		}
		if s.From == "" {
			store = env.catalog.Create
		}
		if err := store(ctx, f); err != nil {
			return err
		}
		if err := env.runScript(ctx, f, p, s, path[0].From == ""); err != nil {
			return err
		}
		if f, err = env.extensionByID(ctx, f.ID); err != nil { // The script may have changed it.
			return err
		}
	}
	return nil
}

func (env *Env) extensionByID(ctx context.Context, id catalog.ID) (*catalog.Extension, error) {
	if id == catalog.PLpgSQLExtensionID {
		return catalog.ExtensionNamed(ctx, env.catalog, types.PLpgSQL.Name)
	}
	return catalog.DefinitionByOID[*catalog.Extension](ctx, env.catalog, types.OID(id))
}

// requireExtension returns an extension on which another one depends, which it creates if CASCADE allows that.
func (env *Env) requireExtension(ctx context.Context, name string, in installation) (*catalog.Extension, error) {
	missing := pgerror.Newf(pgerror.UndefinedObject, "required extension %q is not installed", name)
	switch f, err := env.installedExtension(ctx, name); {
	case err != nil || f != nil:
		return f, err
	case len(in.pending) == 0:
		return nil, missing
	case !in.cascade:
		return nil, missing.WithHint("Use CREATE EXTENSION ... CASCADE to install required extensions too.")
	case slices.Contains(in.pending, name):
		return nil, pgerror.Newf(pgerror.InvalidRecursion, "cyclic dependency detected between extensions %q and %q",
			name, in.pending[len(in.pending)-1])
	}
	env.report.notice(pgerror.SuccessfulCompletion, "installing required extension %q", name)
	if err := env.installExtension(ctx, name, nil, in); err != nil {
		return nil, err
	}
	return env.installedExtension(ctx, name)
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
	if env.extension != 0 {
		return pgerror.New(pgerror.FeatureNotSupported, "nested ALTER EXTENSION is not supported")
	}
	f, err := owned[*catalog.Extension](ctx, env, simpleName(parser.ObjectExtension, s.Name))
	if err != nil {
		return err
	}
	options, err := env.extensionOptions(s.Options)
	if err != nil {
		return err
	}
	p, to, err := env.lockPackage(ctx, s.Name, options)
	if err != nil {
		return err
	}
	if f.Release == to {
		env.report.notice(pgerror.SuccessfulCompletion, "version %q of extension %q is already installed", to, s.Name)
		return nil
	}
	path, err := p.UpdatePath(f.Release, to)
	if err != nil {
		return err
	}
	return env.followPath(ctx, f, p, path, installation{})
}

func notRelocatable(f *catalog.Extension) *pgerror.Error {
	return pgerror.Newf(pgerror.FeatureNotSupported, "extension %q does not support SET SCHEMA", f.Name)
}

// moveExtension runs ALTER EXTENSION … SET SCHEMA.
func (env *Env) moveExtension(ctx context.Context, o object, schema *catalog.Schema) error {
	f := o.holder.(*catalog.Extension)
	switch {
	case schema.ID == f.Schema:
		return nil
	case schema.MemberOf == f.ID:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"cannot move extension %q into schema %q because the extension contains the schema", f.Name, schema.Name)
	case !f.Relocatable:
		return notRelocatable(f)
	}
	users, err := env.objects.usersOf(ctx, f)
	if err != nil {
		return err
	}
	for _, other := range catalog.Only[*catalog.Extension](users) {
		if slices.Contains(other.NoRelocate, f.Name) {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot SET SCHEMA of extension %q because other extensions prevent it", f.Name).
				WithDetail("Extension %q requests no relocation of extension %q.", other.Name, f.Name)
		}
	}
	if err := env.checkExtensionSchema(ctx, f.Name, schema, true); err != nil {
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
