package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// grantRole runs GRANT and REVOKE of role memberships.
func (env *Env) grantRole(ctx context.Context, s *parser.GrantRole) (string, error) {
	if !s.Revoke {
		if err := env.auth.checkRoleGrantor(ctx, s.Grantor); err != nil {
			return "", err
		}
	}
	grantor := cmp.Or(s.Grantor, env.auth.user)
	for _, granted := range s.Granted {
		if err := env.changeMembers(ctx, grantor, granted, s.Roles, s.Revoke, s.Admin); err != nil {
			return "", err
		}
	}
	if s.Revoke {
		return "REVOKE ROLE", nil
	}
	return "GRANT ROLE", nil
}

// changeMembers adds members to a role or removes them. If admin is set, it grants the admin option as well, or revokes
// only that.
func (env *Env) changeMembers(ctx context.Context, grantor, role string, members []string, revoke, admin bool) error {
	if len(members) == 0 {
		return nil
	}
	of, err := env.auth.roleNamed(ctx, role)
	if err != nil {
		return err
	}
	if err := env.auth.requireAdmin(ctx, of); err != nil {
		return err
	}
	for _, name := range members {
		member, err := env.auth.roleNamed(ctx, name)
		if err == nil && revoke {
			err = env.removeMember(ctx, of, member, admin)
		} else if err == nil {
			err = env.addMember(ctx, grantor, of, member, admin)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (env *Env) addMember(ctx context.Context, grantor string, of, member *catalog.Role, admin bool) error {
	switch {
	case of.ID == catalog.DatabaseOwnerRoleID:
		return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q cannot have explicit members", of.Name)
	case member.ID == catalog.DatabaseOwnerRoleID:
		return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q cannot be a member of any role", member.Name)
	}
	if cycle, err := catalog.IsMember(ctx, env.catalog, of.Name, member.Name); err != nil {
		return err
	} else if cycle {
		return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q is a member of role %q", of.Name, member.Name)
	}
	isMember := slices.Contains(member.MemberOf, of.Name)
	if isMember && (!admin || slices.Contains(member.AdminOf, of.Name)) {
		env.report.notice(pgerror.SuccessfulCompletion, "role %q is already a member of role %q", member.Name, of.Name)
		return nil
	}
	if member.IsPredefined() {
		return pgerror.Unsupported("granting a role to a predefined role")
	}
	by, err := env.auth.roleNamed(ctx, grantor)
	if err != nil {
		return err
	}
	n := catalog.Clone(member)
	if n.Grantors == nil {
		n.Grantors = map[catalog.ID]catalog.ID{}
	}
	n.Grantors[of.ID] = by.ID
	if !isMember {
		n.MemberOf = append(n.MemberOf, of.Name)
	}
	if admin {
		n.AdminOf = append(n.AdminOf, of.Name)
	}
	return env.catalog.Write(ctx, n)
}

func (env *Env) removeMember(ctx context.Context, of, member *catalog.Role, adminOnly bool) error {
	if !slices.Contains(member.MemberOf, of.Name) {
		env.report.warning(pgerror.Warning, "role %q is not a member of role %q", member.Name, of.Name)
		return nil
	}
	if member.IsPredefined() {
		return pgerror.Unsupported("revoking a role from a predefined role")
	}
	n, isRevoked := catalog.Clone(member), func(name string) bool { return name == of.Name }
	if n.AdminOf = slices.DeleteFunc(n.AdminOf, isRevoked); !adminOnly {
		n.MemberOf = slices.DeleteFunc(n.MemberOf, isRevoked)
		delete(n.Grantors, of.ID)
	}
	return env.catalog.Write(ctx, n)
}
