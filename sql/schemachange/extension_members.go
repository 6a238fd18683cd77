package schemachange

import (
	"cmp"
	"context"
	"embed"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// extensionScripts define the members of extensions that are not built in, such as domains.
//
//go:embed extensions/*.sql
var extensionScripts embed.FS

// createMembers runs the script of a new extension, if it has one.
func (env *Env) createMembers(ctx context.Context, f *catalog.Extension, schema *catalog.Schema) error {
	script, err := extensionScripts.ReadFile("extensions/" + f.Name + ".sql")
	if err != nil {
		return nil
	}
	statements, err := postgres.Parse(string(script))
	if err != nil {
		return err
	}
	names := env.catalog.Names()
	inner := names
	inner.SearchPath = []string{schema.Name}
	if required := types.ExtensionNamed(f.Name).Requires; required != "" {
		inner.SearchPath = append(inner.SearchPath,
			catalog.ExtensionSchemaName(ctx, env.catalog, types.ExtensionNamed(required)))
	}
	// As in PostgreSQL, the members belong to a superuser, so that the creator of a trusted extension cannot change
	// what other users call.
	asSuperuser := *env
	asSuperuser.binder.text, asSuperuser.extension = string(script), f.ID
	asSuperuser.session.SkipFunctionBodies = true // The session would check them under its own search path.
	if !env.auth.rights.Superuser() {
		roles, err := env.catalog.Roles(ctx)
		if err != nil {
			return err
		}
		asSuperuser.auth.user = roles[slices.IndexFunc(roles, func(r *catalog.Role) bool { return r.Superuser })].Name
		inner.User = asSuperuser.auth.user
	}
	env.catalog.SetNames(inner)
	defer env.catalog.SetNames(names)
	for _, s := range statements {
		if _, err := Execute(ctx, &asSuperuser, s.AST); err != nil {
			return err
		}
	}
	return nil
}

// objectsOfDatabase returns the newest descriptors of the objects in the schemas of the current database.
func (ds *descriptors) objectsOfDatabase(ctx context.Context) ([]catalog.Relation, error) {
	return catalog.Find[catalog.Relation](ctx, ds.catalog.Newest(),
		catalog.ContentsOf(ds.catalog.CurrentDatabase().ID)...)
}

// moveMembers moves the members of an extension that have descriptors to another schema.
func (env *Env) moveMembers(ctx context.Context, f *catalog.Extension, schema *catalog.Schema) error {
	objects, err := env.objects.objectsOfDatabase(ctx)
	for i := 0; i < len(objects) && err == nil; i++ {
		if objects[i].Head().MemberOf != f.ID {
			continue
		}
		var member catalog.Relation // Moving a type may have changed the later members.
		if member, err = env.catalog.RelationByID(ctx, objects[i].Head().ID); err != nil {
			break
		}
		switch m := member.(type) {
		case *catalog.Type:
			err = env.moveType(ctx, m, m.Name, schema)
		case *catalog.Cast: // It has no schema.
		case catalog.Definition:
			err = env.moveDefinition(ctx, m, m.Head().Name, schema.ID)
		default:
			err = env.moveRelation(ctx, m, schema)
		}
	}
	return err
}

// memberLike returns the built-in member of any extension that has the name and the parameters of d, or 0.
func memberLike(d catalog.Relation) types.OID {
	var members []*types.Overload
	switch name := d.Head().Name; d.Kind() {
	case catalog.FunctionKind:
		members = types.MemberFunctions(name)
	case catalog.OperatorKind:
		members = types.MemberOperators(name)
	case catalog.TypeKind, catalog.TableKind, catalog.ViewKind:
		if t, ok := types.MemberType(name); ok && t.Elem == nil {
			return t.OID
		}
	}
	for _, o := range members {
		if catalog.HasInputTypes(d.(catalog.Definition), o.Args) {
			return o.OID
		}
	}
	return 0
}

// duplicateOf returns the error for an object that would have the name of d in the same schema.
func duplicateOf(d catalog.Relation) *pgerror.Error {
	name := d.Head().Name
	switch d.Kind() {
	case catalog.OperatorKind:
		return pgerror.Newf(pgerror.DuplicateFunction, "operator %s already exists", name)
	case catalog.FunctionKind:
		return pgerror.Newf(pgerror.DuplicateFunction, "function %q already exists with same argument types", name)
	}
	return pgerror.Newf(pgerror.DuplicateObject, "type %q already exists", name)
}

// requireNoMemberLike returns an error if d has the name and parameters of a built-in member in its schema.
func (env *Env) requireNoMemberLike(ctx context.Context, d catalog.Relation) error {
	member := memberLike(d)
	if member == 0 {
		return nil
	}
	f, err := catalog.ExtensionNamed(ctx, env.catalog, member.Extension().Name)
	if f != nil && f.Schema == d.SchemaOf() {
		return duplicateOf(d)
	}
	return err
}

// checkExtensionSchema returns an error if the members of an extension cannot be created in a schema or moved there.
func (env *Env) checkExtensionSchema(
	ctx context.Context, e *types.Extension, schema *catalog.Schema, moving bool,
) error {
	if schema.IsTemporary() || schema.Virtual && schema.ID != catalog.PgCatalogSchemaID {
		return pgerror.Unsupported("an extension in the schema " + schema.Name)
	}
	// Only built-in relations can be found in pg_catalog.
	if script, _ := extensionScripts.ReadFile("extensions/" + e.Name + ".sql"); schema.Virtual &&
		strings.Contains(string(script), "CREATE VIEW") {
		return pgerror.Unsupported("an extension with views in the schema " + schema.Name).
			WithHint("Use another schema, such as public.")
	}
	objects, err := catalog.ObjectsIn(ctx, env.catalog.Newest(), schema)
	for _, d := range objects {
		if memberLike(d).Extension() != e {
			continue
		}
		duplicate := duplicateOf(d)
		if f, ok := d.(*catalog.Function); ok && moving {
			return pgerror.Newf(duplicate.Code, "%s %s already exists in schema %q", f.Form, f.Display(), schema.Name)
		} else if moving {
			return pgerror.Newf(duplicate.Code, "%s in schema %q", duplicate.Message, schema.Name)
		}
		return duplicate
	}
	return err
}

// warnOfFixedPrivileges reports that a GRANT or REVOKE leaves out the built-in functions of an extension. It is not an
// error, because dumps and migrations name them along with all other functions of a schema, and because they give
// access to nothing but their arguments.
func (env *Env) warnOfFixedPrivileges(s *parser.Grant, e *types.Extension) {
	code, outcome := pgerror.PrivilegeNotGranted, "were granted"
	if s.Revoke {
		code, outcome = pgerror.PrivilegeNotRevoked, "could be revoked"
	}
	env.report.warning(code, "no privileges %s for the functions of extension %q, which all roles can execute",
		outcome, e.Name)
}

// warnOfMembersIn calls warnOfFixedPrivileges for each extension whose functions REVOKE ON ALL FUNCTIONS IN SCHEMA
// should hide from PUBLIC. Any other such statement changes nobody's ability to call them.
func (env *Env) warnOfMembersIn(ctx context.Context, s *parser.Grant, schema string) error {
	if !s.Revoke || s.Kind != parser.ObjectFunction && s.Kind != parser.ObjectRoutine {
		return nil
	}
	grantees, err := env.auth.grantees(ctx, s)
	if err != nil || !slices.Contains(grantees, "") {
		return err
	}
	installed, err := catalog.InstalledExtensions(ctx, env.catalog)
	for _, f := range installed {
		if env.objects.schemaName(f.Schema) == schema {
			env.warnOfFixedPrivileges(s, types.ExtensionNamed(f.Name))
		}
	}
	return err
}

// alterMemberVolatility implements the only change that a built-in function allows: a STABLE member of an extension can
// be declared IMMUTABLE and back, as applications do to index unaccent(text). The error is 0A000 for any other change.
func (env *Env) alterMemberVolatility(ctx context.Context, o object, s parser.RoutineOptions) error {
	member := types.MemberByOID(types.OID(o.ID))
	if member == nil || len(s.Settings) > 0 || len(s.Options) != 1 || s.Options[0].Name != "volatility" {
		return o.refuseBuiltIn()
	}
	declared, wanted := member.Volatility, s.Options[0].Value[0]
	f, err := catalog.ExtensionNamed(ctx, env.catalog, member.OID.Extension().Name)
	if f == nil || f.Version == 0 || wanted != declared && (declared != 's' || wanted != 'i') {
		return cmp.Or(err, o.refuseBuiltIn())
	}
	f = catalog.Clone(f)
	f.Immutable = slices.DeleteFunc(slices.Clone(f.Immutable), func(oid uint32) bool { return oid == uint32(o.ID) })
	if wanted != declared {
		f.Immutable = append(f.Immutable, uint32(o.ID))
	}
	return env.catalog.Write(ctx, f)
}
