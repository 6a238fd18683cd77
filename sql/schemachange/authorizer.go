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

// requireAdmin returns error 42501 unless the user may change the members of a role.
func (auth *authorizer) requireAdmin(ctx context.Context, r *catalog.Role) error {
	if r.Superuser && !auth.rights.Superuser() {
		return notPermitted("must be superuser to alter superusers")
	}
	if auth.rights.MayCreateRoles() {
		return nil
	}
	admin, err := catalog.IsAdmin(ctx, auth.catalog, auth.user, r.Name)
	if err == nil && !admin {
		err = notPermitted("must have admin option on role %q", r.Name)
	}
	return err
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
// 42501 unless the current user is a member of that role or a superuser.
func (auth *authorizer) ownerOf(ctx context.Context, name string) (string, error) {
	r, err := auth.roleNamed(ctx, cmp.Or(name, auth.user))
	if err != nil {
		return "", err
	}
	member, err := catalog.IsMember(ctx, auth.catalog, auth.user, r.Name)
	if err == nil && !member && !auth.rights.Superuser() {
		err = notPermitted("must be member of role %q", r.Name)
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
			return nil, notPermitted("permission denied to %s objects", verb)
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
	for _, name := range s.Roles {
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

// checkRoleGrantor checks GRANTED BY of a role membership, in which only a superuser may name another role.
func (auth *authorizer) checkRoleGrantor(ctx context.Context, name string) error {
	other, err := auth.isOtherGrantor(ctx, name)
	if err == nil && other && !auth.rights.Superuser() {
		err = notPermitted("must be superuser to set grantor")
	}
	return err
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
