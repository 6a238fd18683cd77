package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// authorizer resolves role names and checks the privileges of the user who runs a statement.
type authorizer struct {
	restricted bool // see Config.Restricted
	catalog    *catalog.Transaction
	// user is the current user, whose privileges apply and who owns new objects.
	user        string
	sessionUser string
	// rights are the privileges of user when the statement began. Work that the system does on its own behalf replaces
	// them with catalog.SuperuserRights.
	rights *catalog.Rights
}

// requireOwner returns error 42501 unless the user has the privileges of an object's owner.
func (auth *authorizer) requireOwner(d catalog.Descriptor) error {
	if auth.rights.Owns(d) {
		return nil
	}
	return notPermitted("must be owner of %s", catalog.Describe(d))
}

func (auth *authorizer) requireCreate(s *catalog.Schema) error {
	denied := pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for schema %s", s.Name)
	if s.Virtual {
		if s.Name == catalog.PgCatalogSchemaName {
			return pgerror.New(pgerror.InsufficientPrivilege, "permission denied to create in schema \"pg_catalog\"").
				WithDetail("System catalog modifications are currently disallowed.")
		}
		return denied
	}
	return auth.rights.Require(s, catalog.MayCreate)
}

// requireCreateInSchemaOf returns error 42501 unless the user may create objects in the schema of a relation.
func (auth *authorizer) requireCreateInSchemaOf(ctx context.Context, r catalog.Relation) error {
	schema, err := auth.catalog.SchemaByID(ctx, r.SchemaOf())
	if err != nil || schema == nil {
		return err
	}
	return auth.requireCreate(schema)
}

// requireTypeUsage returns error 42501 unless the user has the USAGE privilege on a type.
func (auth *authorizer) requireTypeUsage(ctx context.Context, t *types.T) error {
	for t.Elem != nil {
		t = t.Elem
	}
	if t.Family == types.MultirangeFamily && t.Subtype != nil && t.Domain == 0 { // Its range type counts too.
		if err := auth.requireTypeUsage(ctx, t.Subtype); err != nil {
			return err
		}
	}
	id := catalog.ID(t.OID)
	if t.Domain != 0 {
		id = catalog.ID(t.Domain)
	}
	if id < catalog.FirstUserID {
		return nil
	}
	d, err := auth.catalog.RelationByID(ctx, id)
	if err != nil || d == nil {
		return err
	}
	return auth.rights.Require(d, catalog.MayUse)
}

// checkNewOwner returns error 42501 if changing an object's owner would bypass the privilege to create such an object.
// For example, a table's new owner needs CREATE on the table's schema. A superuser is exempt.
func (auth *authorizer) checkNewOwner(ctx context.Context, d catalog.Descriptor, owner string) error {
	if wrapper, ok := d.(*catalog.Wrapper); ok {
		return auth.checkWrapperOwner(ctx, wrapper, owner)
	}
	if auth.rights.Superuser() || owner == d.Head().Owner {
		return nil
	}
	switch d := d.(type) {
	case *catalog.Database:
		if !auth.rights.MayCreateDatabases() {
			return notPermitted("permission denied to change owner of database")
		}
	case *catalog.Schema:
		return auth.rights.Require(auth.catalog.CurrentDatabase(), catalog.MayCreate)
	case *catalog.Server:
		return auth.checkServerOwner(ctx, d, owner)
	case catalog.Relation:
		schema, err := auth.catalog.SchemaByID(ctx, d.SchemaOf())
		if err != nil || schema == nil {
			return err
		}
		rights, err := auth.catalog.Rights(ctx, owner)
		if err != nil {
			return err
		}
		return rights.Require(schema, catalog.MayCreate)
	}
	return nil
}

const onlySuperusers = "Only roles with the SUPERUSER attribute may %s roles with the SUPERUSER attribute."

// requireAdmin returns error 42501 unless the user may change the members of a role. verb is "grant" or "revoke".
func (auth *authorizer) requireAdmin(ctx context.Context, r *catalog.Role, verb string) error {
	admin, err := catalog.IsAdmin(ctx, auth.catalog, auth.user, r.Name)
	denied := notPermitted("permission denied to %s role %q", verb, r.Name)
	switch {
	case err != nil || auth.rights.Superuser():
		return err
	case r.ID == catalog.DatabaseOwnerRoleID:
		return errDatabaseOwnerMember()
	case r.Superuser:
		return denied.WithDetail(onlySuperusers, verb)
	case !admin:
		return denied.WithDetail("Only roles with the ADMIN option on role %q may %s this role.", r.Name, verb)
	}
	return nil
}

// requireManager returns error 42501 unless the user may alter, rename or drop a role, as verb says.
func (auth *authorizer) requireManager(ctx context.Context, r *catalog.Role, verb string) error {
	admin, err := catalog.IsAdmin(ctx, auth.catalog, auth.user, r.Name)
	denied := notPermitted("permission denied to %s role", verb)
	switch {
	case err != nil || auth.rights.Superuser():
		return err
	case r.Superuser:
		return denied.WithDetail(onlySuperusers, verb)
	case !admin || !auth.rights.MayCreateRoles():
		return denied.WithDetail(
			"Only roles with the CREATEROLE attribute and the ADMIN option on role %q may %s this role.", r.Name, verb)
	}
	return nil
}

// roleNamed resolves a role name as the parser returns it, including CURRENT_USER and SESSION_USER. It returns error
// 42704 if there is no such role.
func (auth *authorizer) roleNamed(ctx context.Context, name string) (*catalog.Role, error) {
	switch name {
	case "current_user":
		name = auth.user
	case "session_user":
		name = auth.sessionUser
	}
	r, err := auth.catalog.RoleNamed(ctx, name)
	if err == nil && r == nil {
		err = pgerror.Newf(pgerror.UndefinedObject, "role %q does not exist", name)
	}
	return r, err
}

// roleToAlter is roleNamed for a role that is about to be changed.
func (auth *authorizer) roleToAlter(ctx context.Context, name string) (*catalog.Role, error) {
	if strings.HasPrefix(name, "pg_") {
		return nil, reservedRoleName(name).WithDetail("Cannot alter reserved roles.")
	}
	return auth.roleNamed(ctx, name)
}

// ownerOf resolves the name of the role that is to own an object. An empty name means the current user. The error is
// 42501 unless the current user may use SET ROLE to become that role.
func (auth *authorizer) ownerOf(ctx context.Context, name string) (string, error) {
	r, err := auth.roleNamed(ctx, cmp.Or(name, auth.user))
	if err != nil {
		return "", err
	}
	member, err := catalog.MaySetRole(ctx, auth.catalog, auth.user, r.Name)
	if err == nil && !member && !auth.rights.Superuser() {
		err = notPermitted("must be able to SET ROLE %q", r.Name)
	}
	return r.Name, err
}

// ownersToActFor resolves the roles of DROP OWNED or REASSIGN OWNED, whose privileges the user must have. verb is
// "drop" or "reassign".
func (auth *authorizer) ownersToActFor(ctx context.Context, names []string, verb string) (owners []string, _ error) {
	for _, name := range names {
		r, err := auth.roleNamed(ctx, name)
		if err != nil {
			return nil, err
		}
		if !auth.rights.Has(r.Name) {
			return nil, notPermitted("permission denied to %s objects", verb).
				WithDetail("Only roles with privileges of role %q may %s objects owned by it.", r.Name, verb)
		}
		if r.ID < catalog.FirstUserID {
			action := map[string]string{"drop": "drop", "reassign": "reassign ownership of"}[verb]
			return nil, pgerror.Newf(pgerror.DependentObjectsStillExist,
				"cannot %s objects owned by role %s because they are required by the database system", action, r.Name)
		}
		owners = append(owners, r.Name)
	}
	return owners, nil
}

// grantees resolves the roles of a GRANT or REVOKE. PUBLIC becomes "".
func (auth *authorizer) grantees(ctx context.Context, s *parser.Grant) (grantees []string, _ error) {
	seen := map[string]bool{}
	for _, name := range s.Roles {
		if seen[name] {
			continue
		}
		seen[name] = true
		if name == "public" {
			if s.GrantOption && !s.Revoke {
				return nil, pgerror.New(pgerror.InvalidGrantOperation, "grant options can only be granted to roles")
			}
			grantees = append(grantees, "")
			continue
		}
		r, err := auth.roleNamed(ctx, name)
		if err != nil {
			return nil, err
		}
		grantees = append(grantees, r.Name)
	}
	return grantees, nil
}

// isOtherGrantor reports whether a GRANTED BY clause, which may be empty, names a role other than the current user.
func (auth *authorizer) isOtherGrantor(ctx context.Context, name string) (bool, error) {
	if name == "" {
		return false, nil
	}
	r, err := auth.roleNamed(ctx, name)
	return err == nil && r.Name != auth.user, err
}

// roleGrantor returns the grantor of a membership in a role. name is that of GRANTED BY, or empty.
func (auth *authorizer) roleGrantor(ctx context.Context, role, name string, revoke bool) (string, error) {
	name = cmp.Or(name, auth.rights.RoleGrantor(role))
	if name == "" {
		return "", notPermitted("permission denied to grant role %q", role).
			WithDetail("The current user does not inherit from a role with the ADMIN option on it.")
	}
	r, err := auth.roleNamed(ctx, name)
	switch {
	case err != nil:
		return "", err
	case !auth.rights.Has(r.Name) && revoke:
		return "", notPermitted("permission denied to revoke privileges granted by role %q", r.Name).
			WithDetail("Only roles with privileges of role %q may revoke privileges granted by this role.", r.Name)
	case !auth.rights.Has(r.Name):
		return "", notPermitted("permission denied to grant privileges as role %q", r.Name).
			WithDetail("Only roles with privileges of role %q may grant privileges as this role.", r.Name)
	case !revoke && r.ID != catalog.BootstrapSuperuserID && !r.IsAdminOf(role):
		return "", notPermitted("permission denied to grant privileges as role %q", r.Name).
			WithDetail("The grantor must have the ADMIN option on role %q.", role)
	}
	return r.Name, nil
}

// sortedByRole returns an ACL in the order of its grantees' OIDs, in which PostgreSQL keeps default privileges.
func (auth *authorizer) sortedByRole(ctx context.Context, acl catalog.ACL) (catalog.ACL, error) {
	ids := map[string]catalog.ID{}
	for _, g := range acl {
		if g.Grantee == "" {
			continue
		}
		r, err := auth.roleNamed(ctx, g.Grantee)
		if err != nil {
			return nil, err
		}
		ids[g.Grantee] = r.ID
	}
	byID := func(a, b catalog.Grant) int { return cmp.Compare(ids[a.Grantee], ids[b.Grantee]) }
	return slices.SortedStableFunc(slices.Values(acl), byID), nil
}

// notPermitted returns error 42501.
func notPermitted(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.InsufficientPrivilege, format, args...)
}
