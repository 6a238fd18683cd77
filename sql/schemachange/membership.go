package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// grantRole runs GRANT and REVOKE of role memberships.
func (env *Env) grantRole(ctx context.Context, s *parser.GrantRole) (string, error) {
	if !s.Revoke {
		if err := env.checkRoleGrantor(ctx, s.Grantor); err != nil {
			return "", err
		}
	}
	for _, granted := range s.Granted {
		if err := env.changeMembers(ctx, granted, s.Roles, s.Revoke, s.Admin); err != nil {
			return "", err
		}
	}
	if s.Revoke {
		return "REVOKE ROLE", nil
	}
	return "GRANT ROLE", nil
}

// checkRoleGrantor checks GRANTED BY of a role membership, in which only a superuser may name another role.
func (env *Env) checkRoleGrantor(ctx context.Context, name string) error {
	other, err := env.isOtherGrantor(ctx, name)
	if err == nil && other && !env.rights.Superuser() {
		err = notPermitted("must be superuser to set grantor")
	}
	return err
}

// changeMembers adds members to a role or removes them. If admin is set, it grants the admin option as well, or revokes
// only that.
func (env *Env) changeMembers(ctx context.Context, role string, members []string, revoke, admin bool) error {
	if len(members) == 0 {
		return nil
	}
	of, err := env.roleNamed(ctx, role)
	if err != nil {
		return err
	}
	if err := env.requireAdmin(ctx, of); err != nil {
		return err
	}
	if admin {
		if err := env.requireAccessControl("WITH ADMIN OPTION"); err != nil {
			return err
		}
	}
	for _, name := range members {
		member, err := env.roleNamed(ctx, name)
		if err == nil && revoke {
			err = env.removeMember(ctx, of, member, admin)
		} else if err == nil {
			err = env.addMember(ctx, of, member, admin)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// requireAdmin returns error 42501 unless the user may change the members of a role.
func (env *Env) requireAdmin(ctx context.Context, r *catalog.Role) error {
	if r.Superuser && !env.rights.Superuser() {
		return notPermitted("must be superuser to alter superusers")
	}
	if env.rights.MayCreateRoles() {
		return nil
	}
	admin, err := catalog.IsAdmin(ctx, env.Catalog, env.User, r.Name)
	if err == nil && !admin {
		err = notPermitted("must have admin option on role %q", r.Name)
	}
	return err
}

func (env *Env) addMember(ctx context.Context, of, member *catalog.Role, admin bool) error {
	switch {
	case of.ID == catalog.DatabaseOwnerRoleID:
		return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q cannot have explicit members", of.Name)
	case member.ID == catalog.DatabaseOwnerRoleID:
		return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q cannot be a member of any role", member.Name)
	}
	if cycle, err := catalog.IsMember(ctx, env.Catalog, of.Name, member.Name); err != nil {
		return err
	} else if cycle {
		return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q is a member of role %q", of.Name, member.Name)
	}
	isMember := slices.Contains(member.MemberOf, of.Name)
	if isMember && (!admin || slices.Contains(member.AdminOf, of.Name)) {
		env.notice(pgerror.SuccessfulCompletion, "role %q is already a member of role %q", member.Name, of.Name)
		return nil
	}
	if member.IsPredefined() {
		return pgerror.Unsupported("granting a role to a predefined role")
	}
	n := catalog.Clone(member)
	if !isMember {
		n.MemberOf = append(n.MemberOf, of.Name)
	}
	if admin {
		n.AdminOf = append(n.AdminOf, of.Name)
	}
	return env.Catalog.Write(ctx, n)
}

func (env *Env) removeMember(ctx context.Context, of, member *catalog.Role, adminOnly bool) error {
	if !slices.Contains(member.MemberOf, of.Name) {
		env.warning(pgerror.Warning, "role %q is not a member of role %q", member.Name, of.Name)
		return nil
	}
	if member.IsPredefined() {
		return pgerror.Unsupported("revoking a role from a predefined role")
	}
	n, isRevoked := catalog.Clone(member), func(name string) bool { return name == of.Name }
	if n.AdminOf = slices.DeleteFunc(n.AdminOf, isRevoked); !adminOnly {
		n.MemberOf = slices.DeleteFunc(n.MemberOf, isRevoked)
	}
	return env.Catalog.Write(ctx, n)
}
