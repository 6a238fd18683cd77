package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file defines foreign-data wrappers, servers and foreign tables. A foreign table is a catalog.Table that never
// has rows, because catalog.RequireRows refuses every statement that would read or write them.

// findForeignObject finds a wrapper or a server.
func (env *Env) findForeignObject(ctx context.Context, n parser.ObjectName) (object, error) {
	d, err := env.catalog.UnqualifiedObject(ctx, unqualifiedKinds[n.Kind], n.Name.Name)
	if err != nil {
		return object{}, err
	}
	return object{Address: catalog.AddressOf(d), holder: d}, nil
}

// useForeignObject returns the ID of a wrapper or a server on which the user has USAGE.
func (env *Env) useForeignObject(ctx context.Context, kind catalog.Kind, name string) (catalog.ID, error) {
	d, err := env.catalog.UnqualifiedObject(ctx, kind, name)
	if err != nil {
		return 0, err
	}
	return d.Head().ID, env.auth.rights.Require(d, catalog.MayUse)
}

func (env *Env) requireOwnerOfForeignObject(_ context.Context, o object) error {
	if env.auth.rights.Owns(o.holder) {
		return nil
	}
	return notPermitted("must be owner of %s", catalog.Describe(o.holder))
}

func (env *Env) renameForeignObject(ctx context.Context, o object, s *parser.Rename) error {
	if s.NewName == o.holder.Head().Name {
		return pgerror.Newf(pgerror.DuplicateObject, "%s %q already exists", o.holder.Kind(), s.NewName)
	}
	d := catalog.Clone(o.holder)
	d.Head().Name = s.NewName
	return env.catalog.Write(ctx, d)
}

// changeForeignOptions returns a new list of options after an OPTIONS clause.
func changeForeignOptions(options []string, changes []parser.ForeignOption) ([]string, error) {
	options = slices.Clone(options)
	for _, c := range changes {
		i := slices.IndexFunc(options, func(o string) bool { return strings.HasPrefix(o, c.Name+"=") })
		switch {
		case strings.Contains(c.Name, "="):
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, `invalid option name %q: must not contain "="`,
				c.Name)
		case i < 0 && (c.Set || c.Drop):
			return nil, pgerror.Newf(pgerror.UndefinedObject, "option %q not found", c.Name)
		case i < 0:
			options = append(options, c.Name+"="+c.Value)
		case c.Set:
			options[i] = c.Name + "=" + c.Value
		case c.Drop:
			options = slices.Delete(options, i, i+1)
		default:
			return nil, pgerror.Newf(pgerror.DuplicateObject, "option %q provided more than once", c.Name)
		}
	}
	return options, nil
}

// wrapperDenied returns the error for an action on a wrapper that only superusers may take.
func wrapperDenied(action, name string) *pgerror.Error {
	return notPermitted("permission denied to %s foreign-data wrapper %q", action, name).
		WithHint("Must be superuser to %s a foreign-data wrapper.", action)
}

func (env *Env) createWrapper(ctx context.Context, s *parser.DefineWrapper) (err error) {
	if !env.auth.rights.Superuser() {
		return wrapperDenied("create", s.Name.Name)
	}
	d := &catalog.Wrapper{DefinitionHeader: env.newDefinition(s.Name.Name, catalog.PgCatalogSchemaID)}
	if d.Options, err = changeForeignOptions(nil, s.Options); err != nil {
		return err
	}
	return env.createDefinition(ctx, d)
}

func (env *Env) alterWrapper(ctx context.Context, s *parser.DefineWrapper) error {
	if !env.auth.rights.Superuser() {
		return wrapperDenied("alter", s.Name.Name)
	}
	d, err := owned[*catalog.Wrapper](ctx, env, simpleName(parser.ObjectForeignDataWrapper, s.Name.Name))
	if err != nil {
		return err
	}
	d = catalog.Clone(d)
	if d.Options, err = changeForeignOptions(d.Options, s.Options); err != nil {
		return err
	}
	return env.catalog.Write(ctx, d)
}

// checkWrapperOwner requires that both the user and the new owner of a wrapper are superusers.
func (auth *authorizer) checkWrapperOwner(ctx context.Context, d *catalog.Wrapper, owner string) error {
	denied := wrapperDenied("change owner of", d.Name)
	if !auth.rights.Superuser() {
		return denied
	}
	rights, err := auth.catalog.Rights(ctx, owner)
	if err != nil || rights.Superuser() {
		return err
	}
	return denied.WithHint("The owner of a foreign-data wrapper must be a superuser.")
}

// checkServerOwner requires that the new owner of a server may use its wrapper.
func (auth *authorizer) checkServerOwner(ctx context.Context, d *catalog.Server, owner string) error {
	wrapper, err := catalog.DefinitionByOID[*catalog.Wrapper](ctx, auth.catalog, types.OID(d.Wrapper))
	if err != nil {
		return err
	}
	rights, err := auth.catalog.Rights(ctx, owner)
	if err != nil {
		return err
	}
	return rights.Require(wrapper, catalog.MayUse)
}

func (env *Env) createServer(ctx context.Context, s *parser.CreateServer) error {
	old, err := catalog.DefinitionTaking(ctx, env.catalog, catalog.ServerKind, nameOf(s.Name))
	switch {
	case err != nil:
		return err
	case old != nil && s.IfNotExists:
		env.report.notice(pgerror.DuplicateObject, "server %q already exists, skipping", s.Name.Name)
		return env.checkSkipped(ctx, old)
	case old != nil:
		return pgerror.Newf(pgerror.DuplicateObject, "server %q already exists", s.Name.Name)
	}
	d := &catalog.Server{
		DefinitionHeader: env.newDefinition(s.Name.Name, catalog.PgCatalogSchemaID), Type: s.Type, Release: s.Version,
	}
	if d.Wrapper, err = env.useForeignObject(ctx, catalog.WrapperKind, s.Wrapper); err != nil {
		return err
	}
	if d.Options, err = changeForeignOptions(nil, s.Options); err != nil {
		return err
	}
	return env.createDefinition(ctx, d)
}

func (env *Env) alterServer(ctx context.Context, s *parser.AlterServer) error {
	d, err := owned[*catalog.Server](ctx, env, simpleName(parser.ObjectServer, s.Name.Name))
	if err != nil {
		return err
	}
	d = catalog.Clone(d)
	if s.Version != nil {
		d.Release = *s.Version
	}
	if d.Options, err = changeForeignOptions(d.Options, s.Options); err != nil {
		return err
	}
	return env.catalog.Write(ctx, d)
}

// setServer makes a new table a foreign one if its statement says so.
func (c *tableChange) setServer(ctx context.Context, s *parser.CreateTable) error {
	switch {
	case s.Foreign == nil:
		return nil
	case len(s.Like) > 0:
		return pgerror.New(pgerror.FeatureNotSupported, "LIKE is not supported for creating foreign tables")
	case len(s.Inherits) > 0 || s.PartitionOf != nil:
		return errForeignHierarchy()
	}
	server, err := c.env.useForeignObject(ctx, catalog.ServerKind, s.Foreign.Server)
	if err != nil {
		return err
	}
	c.table.Foreign = &catalog.Foreign{Server: server}
	return c.setForeignOptions(s.Foreign.Options)
}

func (c *tableChange) setForeignOptions(changes []parser.ForeignOption) error {
	options, err := changeForeignOptions(c.table.Foreign.Options, changes)
	c.table.Foreign = &catalog.Foreign{Server: c.table.Foreign.Server, Options: options}
	return err
}

func errForeignHierarchy() error {
	return pgerror.Unsupported("a foreign table as a parent, a child or a partition")
}

// localConstraints has the names of the constraints that a foreign table cannot have.
var localConstraints = map[parser.ConstraintKind]string{
	parser.PrimaryKey: "primary key", parser.Unique: "unique", parser.ForeignKey: "foreign key",
	parser.Exclusion: "exclusion",
}

func (c *tableChange) refuseLocalConstraint(k *parser.Constraint) error {
	if c.table.Foreign == nil || localConstraints[k.Kind] == "" {
		return nil
	}
	return c.env.report.at(pgerror.Newf(pgerror.FeatureNotSupported,
		"%s constraints are not supported on foreign tables", localConstraints[k.Kind]), k.Position)
}

// checkForeignCommand refuses the subcommands of ALTER TABLE that do not apply to a foreign table.
func checkForeignCommand(t *catalog.Table, c *parser.AlterCommand) error {
	switch c.Kind {
	case parser.AddParent, parser.DropParent:
		return errForeignHierarchy()
	case parser.AlterColumnType:
		if c.Using != nil {
			return wrongObject("%q is not a table", t.Name)
		}
	case parser.AddColumn, parser.AddColumnConstraints, parser.DropColumn, parser.SetColumnDefault,
		parser.DropColumnDefault, parser.SetNotNull, parser.DropNotNull, parser.AddConstraint, parser.DropConstraint,
		parser.ValidateConstraint, parser.ChangeOwner, parser.AddIdentity, parser.SetIdentity, parser.DropIdentity,
		parser.DropExpression, parser.SetExpression, parser.SetStatistics, parser.SetColumnStorage,
		parser.SetColumnOptions, parser.ResetColumnOptions, parser.SetForeignOptions, parser.EnableTrigger,
		parser.DisableTrigger, parser.AlterNothing, parser.OtherAlter:
	default:
		return cannotPerform(c, t)
	}
	return nil
}
