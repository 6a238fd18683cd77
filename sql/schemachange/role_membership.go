package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// membershipOptions maps "admin", "inherit" and "set" to the values that a statement gives them.
type membershipOptions map[string]bool

func (o membershipOptions) applyTo(g *catalog.RoleGrant) {
	fields := map[string]*bool{"admin": &g.Admin, "inherit": &g.Inherit, "set": &g.Set}
	for name, value := range o {
		*fields[name] = value
	}
}

// grantRole runs GRANT and REVOKE of role memberships.
func (env *Env) grantRole(ctx context.Context, s *parser.GrantRole) (string, error) {
	options := membershipOptions{}
	for _, o := range s.Options {
		if !slices.Contains([]string{"admin", "inherit", "set"}, o.Name) {
			return "", env.report.at(pgerror.Newf(pgerror.Syntax, "unrecognized role option %q", o.Name), o.Position)
		}
		options[o.Name], _ = o.Boolean() // The grammar allows no other value.
	}
	verb := "grant"
	if s.Revoke {
		verb = "revoke"
	}
	for _, name := range s.Granted {
		role, err := env.auth.roleNamed(ctx, name)
		if err == nil {
			err = env.auth.requireAdmin(ctx, role, verb)
		}
		if err != nil {
			return "", err
		}
		g := catalog.RoleGrant{Role: role.Name}
		g.Grantor, err = env.auth.roleGrantor(ctx, role.Name, s.Grantor, s.Revoke)
		for i := 0; i < len(s.Roles) && err == nil; i++ {
			if s.Revoke {
				err = env.revokeMembership(ctx, s.Roles[i], g, options, s.Cascade)
			} else {
				err = env.grantMembership(ctx, s.Roles[i], g, options)
			}
		}
		if err != nil {
			return "", err
		}
	}
	return strings.ToUpper(verb) + " ROLE", nil
}

// addFirstMembers adds the members of a new role. A creator that is not a superuser gets the admin option, which it
// cannot revoke, and the options in createrole_self_grant.
func (env *Env) addFirstMembers(ctx context.Context, role string, members, admins []string) (err error) {
	g := catalog.RoleGrant{Role: role, Grantor: catalog.DefaultSuperuserName}
	add := func(options membershipOptions, names ...string) {
		for i := 0; i < len(names) && err == nil; i++ {
			err = env.grantMembership(ctx, names[i], g, options)
		}
	}
	if !env.auth.rights.Superuser() {
		add(membershipOptions{"admin": true, "inherit": false, "set": false}, env.auth.user)
		g.Grantor = env.auth.user
		own, _ := env.types.Setting("createrole_self_grant")
		has := func(option string) bool { return strings.Contains(strings.ToLower(own), option) }
		if own != "" {
			add(membershipOptions{"inherit": has("inherit"), "set": has("set")}, env.auth.user)
		}
	}
	add(nil, members...)
	add(membershipOptions{"admin": true}, admins...)
	return err
}

// findGrant returns the position of the membership with the role and the grantor of g, or -1.
func findGrant(member *catalog.Role, g catalog.RoleGrant) int {
	return slices.IndexFunc(member.MemberOf, func(own catalog.RoleGrant) bool {
		return own.Role == g.Role && own.Grantor == g.Grantor
	})
}

// grantMembership adds or changes the membership with the role and the grantor of g.
func (env *Env) grantMembership(ctx context.Context, name string, g catalog.RoleGrant, o membershipOptions) error {
	member, err := env.auth.roleNamed(ctx, name)
	if err == nil {
		err = env.checkMembership(ctx, member, g, o["admin"])
	}
	if err != nil {
		return err
	}
	n, i := catalog.Clone(member), findGrant(member, g)
	if i < 0 {
		g.Inherit, g.Set = member.Inherit, true
		g.OID, err = env.catalog.NewID(ctx)
		if err != nil {
			return err
		}
		n.MemberOf, i = append(n.MemberOf, g), len(n.MemberOf)
	}
	o.applyTo(&n.MemberOf[i])
	switch {
	case slices.Equal(n.MemberOf, member.MemberOf):
		env.report.notice(pgerror.SuccessfulCompletion,
			"role %q has already been granted membership in role %q by role %q", member.Name, g.Role, g.Grantor)
		return nil
	case member.IsPredefined():
		return pgerror.Unsupported("granting a role to a predefined role")
	}
	if err := env.catalog.Write(ctx, n); err != nil || g.Grantor == catalog.DefaultSuperuserName {
		return err
	}
	// The membership depends on the grantor's admin option, so it must conflict with a concurrent REVOKE of that.
	grantor, err := env.auth.roleNamed(ctx, g.Grantor)
	if err != nil {
		return err
	}
	return env.catalog.Write(ctx, catalog.Clone(grantor))
}

// checkMembership refuses cycles of members, and cycles of grantors, which REVOKE … CASCADE could not remove.
func (env *Env) checkMembership(ctx context.Context, member *catalog.Role, g catalog.RoleGrant, admin bool) error {
	cycle, err := catalog.IsMember(ctx, env.catalog, g.Role, member.Name)
	switch {
	case err != nil:
		return err
	case g.Role == catalog.DatabaseOwnerRoleName:
		return errDatabaseOwnerMember()
	case member.ID == catalog.DatabaseOwnerRoleID:
		return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q cannot be a member of any role", member.Name)
	case cycle:
		return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q is a member of role %q", g.Role, member.Name)
	case !admin:
		return nil
	}
	// Follow the grantors of the admin option back to the bootstrap superuser, avoiding the member.
	grantors := []string{g.Grantor}
	for i := 0; i < len(grantors); i++ {
		if grantors[i] == catalog.DefaultSuperuserName && (i == 0 || grantors[i] != member.Name) {
			return nil
		}
		r, err := env.auth.roleNamed(ctx, grantors[i])
		if err != nil {
			return err
		}
		for _, own := range r.MemberOf {
			if r.ID != member.ID && own.Role == g.Role && own.Admin && !slices.Contains(grantors, own.Grantor) {
				grantors = append(grantors, own.Grantor)
			}
		}
	}
	return pgerror.New(pgerror.InvalidGrantOperation, "ADMIN option cannot be granted back to your own grantor")
}

// revokeMembership removes the membership with the role and the grantor of g, or only the given options of it.
func (env *Env) revokeMembership(
	ctx context.Context, name string, g catalog.RoleGrant, o membershipOptions, cascade bool,
) error {
	member, err := env.auth.roleNamed(ctx, name)
	if err != nil {
		return err
	}
	n, i := catalog.Clone(member), findGrant(member, g)
	switch {
	case i < 0:
		env.report.warning(pgerror.Warning, "role %q has not been granted membership in role %q by role %q",
			member.Name, g.Role, g.Grantor)
		return nil
	case member.IsPredefined():
		return pgerror.Unsupported("revoking a role from a predefined role")
	case len(o) > 0:
		o.applyTo(&n.MemberOf[i])
	default:
		n.MemberOf = slices.Delete(n.MemberOf, i, i+1)
	}
	err = env.catalog.Write(ctx, n)
	if err != nil || !member.IsAdminOf(g.Role) || n.IsAdminOf(g.Role) || n.ID == catalog.BootstrapSuperuserID {
		return err
	}
	return env.revokeDependents(ctx, catalog.RoleGrant{Role: g.Role, Grantor: n.Name}, cascade)
}

// revokeDependents revokes the memberships with the role and the grantor of g, who has lost the admin option.
func (env *Env) revokeDependents(ctx context.Context, g catalog.RoleGrant, cascade bool) error {
	roles, err := catalog.Find[*catalog.Role](ctx, env.catalog.Newest(), catalog.Roles())
	for i := 0; i < len(roles) && err == nil; i++ {
		if findGrant(roles[i], g) < 0 {
			continue
		}
		if !cascade {
			return pgerror.New(pgerror.DependentObjectsStillExist, "dependent privileges exist").
				WithHint("Use CASCADE to revoke them too.")
		}
		err = env.revokeMembership(ctx, roles[i].Name, g, nil, true)
	}
	return err
}

// removeMemberships removes the chosen memberships of all roles.
func (env *Env) removeMemberships(ctx context.Context, chosen func(member string, g catalog.RoleGrant) bool) error {
	roles, err := catalog.Find[*catalog.Role](ctx, env.catalog.Newest(), catalog.Roles())
	for i := 0; i < len(roles) && err == nil; i++ {
		n := catalog.Clone(roles[i])
		n.MemberOf = slices.DeleteFunc(n.MemberOf, func(g catalog.RoleGrant) bool { return chosen(n.Name, g) })
		if len(n.MemberOf) < len(roles[i].MemberOf) {
			err = env.catalog.Write(ctx, n)
		}
	}
	return err
}

// membershipsGrantedBy describes the memberships of a role that keep their grantor from being dropped.
func membershipsGrantedBy(member *catalog.Role, grantor string) (lines []string) {
	for _, g := range member.MemberOf {
		if g.Grantor == grantor {
			lines = append(lines, "privileges for membership of role "+member.Name+" in role "+g.Role)
		}
	}
	return lines
}

func errDatabaseOwnerMember() error {
	return pgerror.Newf(pgerror.InvalidGrantOperation, "role %q cannot have explicit members",
		catalog.DatabaseOwnerRoleName)
}
