package schemachange

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// reassignOwned runs REASSIGN OWNED.
func (env *Env) reassignOwned(ctx context.Context, s *parser.ReassignOwned) error {
	owners, err := env.auth.ownersToActFor(ctx, s.Roles, "reassign")
	if err != nil {
		return err
	}
	to, err := env.auth.roleNamed(ctx, s.Owner)
	if err != nil {
		return err
	}
	if !env.auth.rights.Has(to.Name) {
		return notPermitted("permission denied to reassign objects").
			WithDetail("Only roles with privileges of role %q may reassign objects to it.", to.Name)
	}
	if err := env.disownParts(ctx, owners, to.Name); err != nil {
		return err
	}
	if err := env.reassignLargeObjects(ctx, owners, to.Name); err != nil {
		return err
	}
	objects, err := env.objects.reachableObjects(ctx)
	if err != nil {
		return err
	}
	for _, d := range objects {
		owned := slices.Contains(owners, d.Head().Owner)
		if !owned && relationPartsOwnedBy(d, owners...) == nil {
			continue
		}
		if err := env.auth.checkNewOwner(ctx, d, to.Name); err != nil {
			return err
		}
		err := env.objects.amend(ctx, d, func(n catalog.Descriptor) error {
			if owned {
				catalog.ChangeOwner(n, to.Name)
			}
			for _, p := range relationPartsOwnedBy(n, owners...) {
				*p.Owner = to.Name
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// relationPartsOwnedBy returns the parts of a relation, such as statistics objects, that belong to one of some roles.
// It returns none for a database, whose parts disownParts handles.
func relationPartsOwnedBy(d catalog.Descriptor, roles ...string) (owned []catalog.Part) {
	if d.Kind() == catalog.DatabaseKind {
		return nil
	}
	for p := range catalog.Parts(d) {
		if p.Owner != nil && slices.Contains(roles, *p.Owner) {
			owned = append(owned, p)
		}
	}
	return owned
}

// dropOwned runs DROP OWNED. It drops the roles' objects in the current database, and revokes their privileges on the
// other objects there and on all databases and tablespaces.
func (env *Env) dropOwned(ctx context.Context, s *parser.DropOwned) error {
	owners, err := env.auth.ownersToActFor(ctx, s.Roles, "drop")
	if err != nil {
		return err
	}
	if err := env.disownParts(ctx, owners, ""); err != nil {
		return err
	}
	err = env.removeMemberships(ctx, func(_ string, g catalog.RoleGrant) bool {
		return slices.Contains(owners, g.Grantor)
	})
	if err != nil {
		return err
	}
	if err := env.dropOwnedLargeObjects(ctx, owners); err != nil {
		return err
	}
	objects, err := env.objects.reachableObjects(ctx)
	if err != nil {
		return err
	}
	objects = slices.DeleteFunc(objects, func(d catalog.Descriptor) bool {
		schema, isSchema := d.(*catalog.Schema)
		return !slices.Contains(owners, d.Head().Owner) || catalog.DatabaseOf(d) == 0 ||
			(isSchema && schema.IsTemporary())
	})
	if err := env.dropObjects(ctx, s.Cascade, addressesOf(objects)...); err != nil {
		return err
	}
	if objects, err = env.objects.reachableObjects(ctx); err != nil {
		return err
	}
	roles, err := env.catalog.Newest().Find(ctx, catalog.Roles())
	if err != nil {
		return err
	}
	objects = append(objects, slices.DeleteFunc(roles, func(d catalog.Descriptor) bool {
		return len(*catalog.SystemGrantsOf(d)) == 0
	})...)
	current := env.catalog.CurrentDatabase().ID
	for _, d := range objects {
		mentioned := func(role string) bool { return catalog.NamesRole(d, role) }
		if !slices.ContainsFunc(owners, mentioned) {
			continue
		}
		t, isTable := d.(*catalog.Table)
		owns := env.auth.rights.Owns(d)
		if isTable && !owns {
			env.warnOfPolicies(t, owners)
		}
		if err := env.objects.amend(ctx, d, func(n catalog.Descriptor) error {
			if isTable && owns { // Otherwise a role could free itself from a restrictive policy.
				removeFromPolicies(n.(*catalog.Table), owners)
			}
			return revokeAll(n, owners, current)
		}); err != nil {
			return err
		}
	}
	return nil
}

func removeFromPolicies(t *catalog.Table, roles []string) {
	for i := range t.Policies {
		p := &t.Policies[i]
		p.Roles = slices.DeleteFunc(p.Roles, func(role string) bool { return slices.Contains(roles, role) })
	}
	t.Policies = slices.DeleteFunc(t.Policies, func(p catalog.Policy) bool { return len(p.Roles) == 0 })
}

func (env *Env) warnOfPolicies(t *catalog.Table, roles []string) {
	for _, p := range t.Policies {
		for _, role := range roles {
			if slices.Contains(p.Roles, role) {
				env.report.warning(pgerror.Warning, "role %q could not be removed from policy %q for table %q", role,
					p.Name, t.Name)
			}
		}
	}
}

// revokeAll revokes all privileges that the roles have in a descriptor, and drops their parts of a relation.
// Default privileges and those on languages are changed only in the current database.
func revokeAll(d catalog.Descriptor, roles []string, currentDatabase catalog.ID) (err error) {
	for _, p := range relationPartsOwnedBy(d, roles...) {
		catalog.RemovePart(d, p.Address)
	}
	acls := catalog.ACLsOf(d)
	database, isDatabase := d.(*catalog.Database)
	if isDatabase && database.ID != currentDatabase {
		acls = acls[:1]
	}
	for _, acl := range acls {
		owner := d.Head().Owner
		if isDatabase && acl != acls[0] { // It is about another object.
			owner = ""
		}
		for _, g := range *acl {
			if !slices.Contains(roles, g.Grantee) || (acl == acls[0] && g.Grantee == owner) {
				continue
			}
			if *acl, err = acl.Revoke(g, owner, true); err != nil {
				return err
			}
		}
	}
	if isDatabase && database.ID == currentDatabase {
		database.DefaultPrivileges = slices.DeleteFunc(database.DefaultPrivileges,
			func(p catalog.DefaultPrivileges) bool {
				model := modelOfClass(p.Class)
				model.Head().Owner = p.Role
				neutral := (p.Schema != 0 && len(p.Grants) == 0) ||
					(p.Schema == 0 && slices.Equal(p.Grants, catalog.GrantsOf(model)))
				return neutral || slices.Contains(roles, p.Role)
			})
	}
	return nil
}

// dependenciesOnRole describes the objects that keep a role from being dropped. As in PostgreSQL, those of other
// databases are only counted.
func (env *Env) dependenciesOnRole(ctx context.Context, role string) (lines []string, _ error) {
	all, err := env.catalog.Newest().EveryDescriptor(ctx)
	if err != nil {
		return nil, err
	}
	defer env.catalog.ReachAllDatabases()()
	current, elsewhere := env.catalog.CurrentDatabase().ID, map[catalog.ID]int{}
	add := func(database catalog.ID, found []string) {
		if database == 0 || database == current {
			lines = append(lines, found...)
		} else {
			elsewhere[database] += len(found)
		}
	}
	for _, d := range all {
		add(catalog.DatabaseOf(d), env.mentionsOfRole(ctx, d, role))
		if database, ok := d.(*catalog.Database); ok {
			parts, err := env.databasePartsOfRole(ctx, database, role)
			if err != nil {
				return nil, err
			}
			add(database.ID, parts)
		}
	}
	for _, d := range catalog.Only[*catalog.Database](all) {
		switch n := elsewhere[d.ID]; {
		case n == 1:
			lines = append(lines, "1 object in database "+d.Name)
		case n > 1:
			lines = append(lines, fmt.Sprintf("%d objects in database %s", n, d.Name))
		}
	}
	return lines, nil
}

// mentionsOfRole describes the ways in which an object depends on a role.
func (env *Env) mentionsOfRole(ctx context.Context, d catalog.Descriptor, role string) (lines []string) {
	h := d.Head()
	if h.Owner == role {
		lines = append(lines, "owner of "+env.objects.describe(ctx, d))
	} else if h.Grants.Mentions(role) {
		lines = append(lines, "privileges for "+env.objects.describe(ctx, d))
	}
	if h.Owner != role &&
		slices.ContainsFunc(h.Initial, func(g catalog.InitialGrants) bool { return g.Grants.Mentions(role) }) {
		lines = append(lines, "initial privileges for "+env.objects.describe(ctx, d))
	}
	for _, g := range *catalog.SystemGrantsOf(d) {
		if g.Grants.Mentions(role) {
			lines = append(lines, "privileges for "+g.Kind.String()+" "+g.Name)
		}
	}
	if member, ok := d.(*catalog.Role); ok {
		lines = append(lines, membershipsGrantedBy(member, role)...)
	}
	for _, p := range relationPartsOwnedBy(d, role) {
		lines = append(lines, "owner of "+p.Noun+" "+quote(*p.Name))
	}
	for _, c := range catalog.RelationColumns(d) {
		if !c.Dropped && h.Owner != role && c.Grants.Mentions(role) {
			lines = append(lines, "privileges for column "+quote(c.Name)+" of "+env.objects.describe(ctx, d))
		}
	}
	if t, ok := d.(*catalog.Table); ok {
		for _, p := range t.Policies {
			if slices.Contains(p.Roles, role) {
				policy := catalog.Address{Catalog: catalog.PgPolicy, ID: p.OID}
				lines = append(lines, "target of "+env.objects.describeAddress(ctx, t, policy))
			}
		}
	}
	return lines
}

// databasePartsOfRole is like mentionsOfRole for the objects in a database that have no descriptor of their own.
func (env *Env) databasePartsOfRole(ctx context.Context, database *catalog.Database, role string) ([]string, error) {
	lines, err := env.largeObjectsOfRole(ctx, database.ID, role)
	if err != nil {
		return nil, err
	}
	for p := range catalog.Parts(database) {
		if *p.Owner == role {
			lines = append(lines, "owner of "+p.Noun+" "+*p.Name)
		}
	}
	for _, p := range database.DefaultPrivileges {
		if p.Role == role {
			lines = append(lines, "owner of "+env.objects.describeDefaults(p))
		} else if p.Grants.Mentions(role) {
			lines = append(lines, "privileges for "+env.objects.describeDefaults(p))
		}
	}
	return lines, nil
}
