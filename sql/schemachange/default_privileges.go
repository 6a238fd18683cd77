package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// create stores a new object with the default privileges of its owner.
func (env *Env) create(ctx context.Context, d catalog.Descriptor) error {
	var schema catalog.ID
	if r, ok := d.(catalog.Relation); ok {
		if err := env.requireNoMemberLike(ctx, r); err != nil {
			return err
		}
		schema = r.SchemaOf()
	}
	if schema == catalog.PgCatalogSchemaID && d.Kind().Catalog() == catalog.PgClass {
		// Only a script gets here, and only built-in relations can be found in that schema.
		return errRelationInCatalog(d)
	}
	h, database := d.Head(), env.catalog.CurrentDatabase()
	h.MemberOf = env.extension
	acl := catalog.GrantsOf(d)
	builtIn := acl
	if i := findDefaults(database, h.Owner, 0, catalog.ClassOf(d)); i >= 0 {
		acl = database.DefaultPrivileges[i].Grants
	}
	if i := findDefaults(database, h.Owner, schema, catalog.ClassOf(d)); i >= 0 {
		for _, g := range database.DefaultPrivileges[i].Grants {
			acl = acl.Add(g)
		}
	}
	acl, err := env.auth.sortedByRole(ctx, acl)
	if err != nil {
		return err
	}
	if !slices.Equal(acl, builtIn) {
		h.Grants, h.Granted = acl, true
	}
	return env.catalog.Create(ctx, d)
}

// findDefaults returns the index of an entry in a database's default privileges, or -1.
func findDefaults(d *catalog.Database, role string, schema catalog.ID, class byte) int {
	if d == nil {
		return -1
	}
	return slices.IndexFunc(d.DefaultPrivileges, func(p catalog.DefaultPrivileges) bool {
		return p.Role == role && p.Schema == schema && p.Class == class
	})
}

// alterDefaultPrivileges runs ALTER DEFAULT PRIVILEGES.
func (env *Env) alterDefaultPrivileges(ctx context.Context, s *parser.AlterDefaultPrivileges) error {
	grantees, err := env.auth.grantees(ctx, s.Action)
	if err != nil {
		return err
	}
	schemas := []catalog.ID{0}
	if len(s.Schemas) > 0 {
		if s.Action.Kind == parser.ObjectSchema {
			return pgerror.New(pgerror.InvalidGrantOperation,
				"cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS")
		}
		schemas = nil
	}
	for _, name := range s.Schemas {
		schema, err := env.objects.schemaNamed(ctx, name)
		if err != nil {
			return err
		}
		schemas = append(schemas, schema.ID)
	}
	roles := s.Roles
	if len(roles) == 0 {
		roles = []string{env.auth.user}
	}
	database := catalog.Clone(env.catalog.CurrentDatabase())
	for _, name := range roles {
		creator, err := env.auth.roleNamed(ctx, cmp.Or(name, env.auth.user))
		if err != nil {
			return err
		}
		role := creator.Name
		if !env.auth.rights.Has(role) {
			return notPermitted("permission denied to change default privileges")
		}
		for _, schema := range schemas {
			err := env.changeDefaults(ctx, database, role, schema, s.Action, grantees)
			if err := cmp.Or(err, ctx.Err()); err != nil {
				return err
			}
		}
	}
	return env.catalog.Write(ctx, database)
}

// changeDefaults applies the GRANT or REVOKE of ALTER DEFAULT PRIVILEGES to the entry in d.DefaultPrivileges for the
// given role, schema and kind of object. If the entry then grants nothing beyond the built-in defaults and revokes none
// of them, it is removed.
func (env *Env) changeDefaults(
	ctx context.Context, d *catalog.Database, role string, schema catalog.ID, s *parser.Grant, grantees []string,
) error {
	model, what := modelOf(s.Kind)
	model.Head().Owner = role
	wanted := catalog.AllPrivileges(model)
	if len(s.Privileges) > 0 {
		wanted = 0
	}
	for _, p := range s.Privileges {
		if len(p.Columns) > 0 {
			return pgerror.New(pgerror.InvalidGrantOperation, "default privileges cannot be set for columns")
		}
		privilege, err := privilegeFor(p.Name, catalog.AllPrivileges(model), what)
		if err != nil {
			return err
		}
		wanted |= privilege
	}
	var neutral catalog.ACL
	if schema == 0 {
		neutral = catalog.GrantsOf(model)
	}
	entry := catalog.DefaultPrivileges{Role: role, Schema: schema, Class: catalog.ClassOf(model), Grants: neutral}
	if i := findDefaults(d, role, schema, entry.Class); i >= 0 {
		entry = d.DefaultPrivileges[i]
		d.DefaultPrivileges = slices.Delete(d.DefaultPrivileges, i, i+1)
	}
	acl, err := changeACL(entry.Grants, s, grantees, role, role, wanted)
	if err != nil {
		return err
	}
	if entry.Grants, err = env.auth.sortedByRole(ctx, acl); err != nil || slices.Equal(entry.Grants, neutral) {
		return err
	}
	if entry.OID == 0 {
		if entry.OID, err = env.catalog.NewID(ctx); err != nil {
			return err
		}
	}
	d.DefaultPrivileges = append(d.DefaultPrivileges, entry)
	return nil
}

// dropDefaults removes entries from the default privileges of the current database.
func (env *Env) dropDefaults(ctx context.Context, remove func(catalog.DefaultPrivileges) bool) error {
	d := env.catalog.CurrentDatabase()
	if d == nil || !slices.ContainsFunc(d.DefaultPrivileges, remove) {
		return nil
	}
	d = catalog.Clone(d)
	d.DefaultPrivileges = slices.DeleteFunc(d.DefaultPrivileges, remove)
	return env.catalog.Write(ctx, d)
}
