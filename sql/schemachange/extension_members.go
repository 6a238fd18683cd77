package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// moveMembers moves the members of an extension that have descriptors from its schema to another one.
func (env *Env) moveMembers(ctx context.Context, f *catalog.Extension, schema *catalog.Schema) error {
	members, err := catalog.Find[catalog.Relation](ctx, env.catalog.Newest(), catalog.Mentioning(f.ID))
	members = slices.DeleteFunc(members, func(m catalog.Relation) bool {
		return m.Head().MemberOf != f.ID || m.Kind().IsSchemaless()
	})
	for _, m := range members {
		if m.SchemaOf() != f.Schema {
			return notRelocatable(f).WithDetail("%s is not in the extension's schema %q",
				env.objects.describeAddress(ctx, m, catalog.AddressOf(m)), env.objects.schemaName(f.Schema))
		}
	}
	for i := 0; i < len(members) && err == nil; i++ {
		err = env.moveMember(ctx, members[i].Head().ID, schema)
	}
	return err
}

// moveMember takes an ID, because moving a type or a table may have changed the later members.
func (env *Env) moveMember(ctx context.Context, id catalog.ID, schema *catalog.Schema) error {
	member, err := env.catalog.RelationByID(ctx, id)
	if member == nil {
		if err != nil {
			return err
		}
		return env.catalog.StaleDescriptorError(id)
	}
	if err := env.auth.requireOwner(member); err != nil { // Those of a trusted extension belong to a superuser.
		return err
	}
	switch m := member.(type) {
	case *catalog.Type:
		return env.storeTypeAs(ctx, m, m.Name, schema)
	case catalog.Definition:
		return env.moveDefinition(ctx, m, m.Head().Name, schema.ID)
	case *catalog.Sequence:
		if m.OwnerTable != 0 { // It moves with its table.
			return nil
		}
	}
	if schema.Virtual {
		return errRelationInCatalog(member)
	}
	return env.moveRelation(ctx, member, schema)
}

func errRelationInCatalog(d catalog.Descriptor) error {
	return pgerror.Unsupported("an extension with " + catalog.KindName(d) + "s in the schema pg_catalog").
		WithHint("Use another schema, such as public.")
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
func (env *Env) checkExtensionSchema(ctx context.Context, name string, schema *catalog.Schema, moving bool) error {
	if schema.IsTemporary() || (schema.Virtual && schema.ID != catalog.PgCatalogSchemaID) {
		return pgerror.Unsupported("an extension in the schema " + schema.Name)
	}
	e := types.ExtensionNamed(name)
	if e == nil {
		return nil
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
	if !s.Revoke || (s.Kind != parser.ObjectFunction && s.Kind != parser.ObjectRoutine) {
		return nil
	}
	grantees, err := env.auth.grantees(ctx, s)
	if err != nil || !slices.Contains(grantees, "") {
		return err
	}
	installed, err := catalog.InstalledExtensions(ctx, env.catalog)
	for _, f := range installed {
		if env.objects.schemaName(f.Schema) == schema && types.ExtensionNamed(f.Name) != nil {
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
	if err != nil {
		return err
	}
	allowed := wanted == declared || (declared == 's' && wanted == 'i')
	if f == nil || f.Version == 0 || !allowed {
		return o.refuseBuiltIn()
	}
	f = catalog.Clone(f)
	f.Immutable = slices.DeleteFunc(slices.Clone(f.Immutable), func(oid uint32) bool { return oid == uint32(o.ID) })
	if wanted != declared {
		f.Immutable = append(f.Immutable, uint32(o.ID))
	}
	return env.catalog.Write(ctx, f)
}
