package schemachange

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// keepAccess gives d, the past version of a relation, the owner, privileges and policies of now, a clone of the present
// one, if it keeps those. The result must not let a role see what neither version has shown to it.
func (f *flashback) keepAccess(ctx context.Context, d, now catalog.Descriptor) (err error) {
	h := d.Head()
	if !f.keepsAccess(h.ID) {
		return nil
	}
	switch d := d.(type) {
	case *catalog.View:
		err = f.checkViewAccess(d, now.(*catalog.View))
	case *catalog.Table:
		now := now.(*catalog.Table)
		err = f.regainPolicies(ctx, d, now)
		if err == nil {
			err = f.checkPolicies(d, now)
		}
		if err == nil {
			err = f.omitRevoked(ctx, d, now)
		}
	}
	copyAccess(d, now)
	h.MemberOf, h.Initial = now.Head().MemberOf, now.Head().Initial
	return err
}

// checkFormerOwners returns error 55000 if an object that has been taken from an ordinary role would get back anything
// but its rows. Any part of a definition, such as a disabled rule or a link to a parent, could let that role act with
// the rights of the new owner. A whole database returns with its former owners instead, which gives a warning.
func (f *flashback) checkFormerOwners(ctx context.Context) error {
	var returning []string
	for _, id := range f.changedIDs() {
		d := f.changes[id]
		if d == nil || f.past.Get(id) == nil || d.Kind() == catalog.DatabaseKind {
			continue
		}
		switch former, isTaken, err := f.formerOwner(ctx, id); {
		case err != nil:
			return err
		case !isTaken:
		case f.isWhole():
			returning = append(returning, fmt.Sprintf("%s belonged to role %s", catalog.Describe(d), quote(former)))
		case f.redefines(id) || f.gainsReferences(id):
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"cannot flash back the definition of %s to a time at which role %q owned it",
				catalog.Describe(d), former).
				WithHint("Choose a time after the change of its owner, or copy the rows with FOR SYSTEM_TIME AS OF.")
		}
	}
	if len(returning) > 0 {
		f.env.warn(pgerror.New(pgerror.Warning, "the flashback brings back definitions of former owners").
			WithDetail("%s", joinLimited(returning)))
	}
	return nil
}

// formerOwner returns the role that owned a descriptor at the time, and whether that is an ordinary role which no
// longer owns it, or no longer did when the descriptor was dropped.
func (f *flashback) formerOwner(ctx context.Context, id catalog.ID) (former string, isTaken bool, err error) {
	former = f.past.Get(id).Head().Owner
	if former == catalog.DatabaseOwnerRoleName {
		former = f.past.database.Owner
	}
	// nameIn returns the name of that role in a later image, or "" if it has been dropped.
	nameIn := func(later catalog.Image) string {
		owned := &catalog.Schema{Header: catalog.Header{Owner: former}}
		if catalog.FollowRoles(owned, f.past.Image, later, "") != nil {
			return ""
		}
		return owned.Owner
	}
	last := f.present.Image
	if last.Get(id) == nil {
		if _, last, err = f.env.tx.manager.LastOwner(ctx, id, f.At, f.past.Image, f.present.Image); err != nil {
			return "", false, err
		}
	}
	owner := last.Get(id).Head().Owner
	if owner == catalog.DatabaseOwnerRoleName {
		owner, last = f.present.database.Owner, f.present.Image
	}
	return former, owner != nameIn(last) && !f.env.catalog.IsSuperuser(nameIn(f.present.Image)), nil
}

// gainsReferences reports whether an existing table would be referenced by a further foreign key.
func (f *flashback) gainsReferences(id catalog.ID) bool {
	t := f.table(id)
	return t != nil && slices.ContainsFunc(t.ReferencedBy,
		func(k catalog.ForeignKey) bool { return keyWithOID(f.present.table(id).ReferencedBy, k.OID) == nil })
}

// hasNoNewUsers reports whether a relation has the owner of an old version, and no further privileges.
func hasNoNewUsers(old, now catalog.Descriptor) bool {
	covers := func(before, after catalog.ACL) bool {
		return !slices.ContainsFunc(after,
			func(g catalog.Grant) bool { return g.Privileges&^grantedIn(before, g) != 0 })
	}
	fits := old.Head().Owner == now.Head().Owner && covers(catalog.GrantsOf(old), catalog.GrantsOf(now))
	for _, c := range catalog.RelationColumns(now) {
		was := cmp.Or(catalog.ColumnOf(old, c.ID), &catalog.Column{})
		fits = fits && covers(slices.Concat(catalog.GrantsOf(old), was.Grants), c.Grants)
	}
	return fits
}

// isNoMoreExposed is hasNoNewUsers for a relation and for all the views through which it can be read.
func (f *flashback) isNoMoreExposed(old, now catalog.Descriptor) bool {
	views, reached := catalog.Only[*catalog.View](f.present.contents), []catalog.ID{now.Head().ID}
	for i := 0; i < len(reached); i++ {
		reads := func(a catalog.Address) bool { return a.ID == reached[i] }
		for _, v := range views {
			if slices.Contains(reached, v.ID) || !slices.ContainsFunc(v.Query.Uses(), reads) {
				continue
			}
			before := &catalog.View{} // For a new view, each grant counts.
			was, existed := f.past.Get(v.ID).(*catalog.View)
			if existed && slices.ContainsFunc(was.Query.Uses(), reads) {
				before = catalog.Clone(was)
				catalog.FollowRoles(before, f.past.Image, f.present.Image, "")
			} else if f.scope[v.ID] {
				continue // It goes, or will no longer read the relation.
			} else {
				before.Header = catalog.Header{ID: v.ID, Owner: v.Owner}
			}
			if !hasNoNewUsers(before, v) {
				return false
			}
			reached = append(reached, v.ID)
		}
	}
	return hasNoNewUsers(old, now)
}

// checkViewAccess returns error 55000 if the old definition of a view would run for other roles or with other rights.
func (f *flashback) checkViewAccess(old, now *catalog.View) error {
	isSame := old.Query == now.Query && old.Orphaned == now.Orphaned && reflect.DeepEqual(old.Rules, now.Rules)
	sameSecurity := old.SecurityInvoker() == now.SecurityInvoker() && old.SecurityBarrier() == now.SecurityBarrier()
	if (isSame || f.isNoMoreExposed(old, now)) && sameSecurity {
		return nil
	}
	return errReveals(now)
}

// checkPolicies returns error 55000 unless a table's policies are as strict as the present ones, or let no role see
// more than it could in the past.
func (f *flashback) checkPolicies(past, result *catalog.Table) error {
	isAsStrict := func(other *catalog.Table) bool {
		hasOwn := func(t, than *catalog.Table, restrictive bool) bool {
			return slices.ContainsFunc(t.Policies, func(p catalog.Policy) bool {
				return p.Restrictive == restrictive && !reflect.DeepEqual(than.PolicyNamed(p.Name), &p)
			})
		}
		return !other.RowSecurity || (!hasOwn(result, other, false) && !hasOwn(other, result, true))
	}
	if isAsStrict(catalog.Clone(f.present.table(result.ID))) || (isAsStrict(past) && f.isNoMoreExposed(past, result)) {
		return nil
	}
	return errReveals(result)
}

func errReveals(d catalog.Descriptor) error {
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"cannot flash back %s because its old definition could reveal rows", catalog.Describe(d)).
		WithDetail("Its owner, privileges, policies or security options, or those of a view above it, have changed.").
		WithHint("Undo those changes first, or copy the old rows with FOR SYSTEM_TIME AS OF.")
}

// grantedIn returns the privileges that an ACL gives to the grantee of g.
func grantedIn(acl catalog.ACL, g catalog.Grant) (all catalog.Privileges) {
	for _, other := range acl {
		if other.Grantee == g.Grantee {
			all |= other.Privileges
		}
	}
	return all
}

// lastWith returns the last version of a table that had a part which it now lacks, and the time at which it lost that.
// The version has the present names of roles.
func (f *flashback) lastWith(
	ctx context.Context, id catalog.ID, has func(*catalog.Table) bool,
) (*catalog.Table, hlc.Timestamp, error) {
	m := f.env.tx.manager
	_, ended, err := m.LastVersionWith(ctx, id, f.At, f.present.at,
		func(d catalog.Descriptor) bool { return has(d.(*catalog.Table)) })
	if err != nil {
		return nil, ended, err
	}
	then, err := m.ImageAt(ctx, ended.Prev())
	if err != nil {
		return nil, ended, err
	}
	last := catalog.Clone(then.Get(id))
	catalog.FollowRoles(last, then, f.present.Image, "")
	return last.(*catalog.Table), ended, nil
}

// omitRevoked removes the privileges on the returning columns of t that were revoked before those were dropped.
func (f *flashback) omitRevoked(ctx context.Context, t, now *catalog.Table) error {
	for _, c := range t.VisibleColumns() {
		has := func(version *catalog.Table) bool { return catalog.ColumnOf(version, c.ID) != nil }
		if len(c.Grants) == 0 || has(now) {
			continue
		}
		last, _, err := f.lastWith(ctx, t.ID, has)
		if err != nil {
			return err
		}
		c.Grants = slices.DeleteFunc(slices.Clone(c.Grants),
			func(g catalog.Grant) bool { return !slices.Contains(last.Column(c.ID).Grants, g) })
	}
	return nil
}

// regainPolicies adds to now those policies of the past that were dropped with a column or a table of the scope. With
// Cascade, a policy that needs one which goes gets its old expressions, or goes too if it is new.
func (f *flashback) regainPolicies(ctx context.Context, past, now *catalog.Table) error {
	lacks := func(v *schemaVersion, p catalog.Policy) bool {
		return slices.ContainsFunc((p.Using + p.Check).Uses(), func(a catalog.Address) bool {
			return a.Catalog == catalog.PgClass && f.scope[a.ID] && !v.graph.Exists(a)
		})
	}
	for _, p := range past.Policies {
		find := func(t *catalog.Table) *catalog.Policy { return t.PolicyNamed(catalog.NameOfPart(t, p.OID)) }
		present := find(now)
		if present != nil && f.Cascade && lacks(&f.past, *present) {
			present.Using, present.Check = p.Using, p.Check
			continue
		}
		isTaken := present == nil && now.PolicyNamed(p.Name) != nil
		if isTaken && p.Restrictive && lacks(&f.present, p) {
			return errReveals(now)
		}
		if isTaken || !lacks(&f.present, p) {
			continue
		}
		last, ended, err := f.lastWith(ctx, now.ID, func(t *catalog.Table) bool {
			was := find(t)
			return was != nil && (present == nil || was.Using != present.Using || was.Check != present.Check)
		})
		if err != nil {
			return err
		}
		then, err := f.env.versionAt(ctx, ended)
		if err != nil {
			return err
		}
		wentAlong := lacks(&then, p) && reflect.DeepEqual(find(last), &p)
		if present != nil && wentAlong {
			present.Using, present.Check = p.Using, p.Check
		} else if present == nil && (wentAlong || p.Restrictive) {
			now.Policies = append(now.Policies, p)
		}
	}
	now.Policies = slices.DeleteFunc(now.Policies,
		func(p catalog.Policy) bool { return f.Cascade && lacks(&f.past, p) })
	return nil
}
