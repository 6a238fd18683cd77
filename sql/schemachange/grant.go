package schemachange

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// grant runs GRANT and REVOKE on objects.
func (env *Env) grant(ctx context.Context, s *parser.Grant) (string, error) {
	if other, err := env.auth.isOtherGrantor(ctx, s.Grantor); err != nil {
		return "", err
	} else if other {
		return "", pgerror.New(pgerror.FeatureNotSupported, "grantor must be current user")
	}
	if !objectKinds[s.Kind].hasPrivileges {
		return "", pgerror.Unsupported("GRANT ON " + s.Kind.String())
	}
	if s.AllInSchema && s.Kind.IsRoutine() { // The privileges are checked even if there is no function.
		if _, _, err := env.wantedPrivileges(s, &catalog.Function{}); err != nil {
			return "", err
		}
	}
	var objects []catalog.Descriptor
	for _, name := range s.Objects {
		more, err := env.grantedObjects(ctx, s, name)
		if err != nil {
			return "", err
		}
		for _, d := range more {
			if !slices.ContainsFunc(objects, func(o catalog.Descriptor) bool { return o.Head().ID == d.Head().ID }) {
				objects = append(objects, d)
			}
		}
	}
	grantees, err := env.auth.grantees(ctx, s)
	if err != nil {
		return "", err
	}
	for _, d := range objects {
		if err := cmp.Or(env.grantOn(ctx, s, d, grantees), ctx.Err()); err != nil {
			return "", err
		}
	}
	if s.Revoke {
		return "REVOKE", nil
	}
	return "GRANT", nil
}

// grantedObjects returns the objects that a name in a GRANT stands for.
func (env *Env) grantedObjects(
	ctx context.Context, s *parser.Grant, n parser.ObjectName,
) ([]catalog.Descriptor, error) {
	if s.AllInSchema {
		if err := env.warnOfMembersIn(ctx, s, n.Name.Name); err != nil {
			return nil, err
		}
		return env.allInSchema(ctx, n.Name.Name, s.Kind)
	}
	if kind, ok := unqualifiedKinds[s.Kind]; ok {
		d, err := env.catalog.UnqualifiedObject(ctx, kind, n.Name.Name)
		if l, ok := d.(*catalog.SystemObject); ok && kind == catalog.LanguageKind && !l.Trusted {
			return nil, wrongObject("language %q is not trusted", l.Name).WithDetail("GRANT and REVOKE are not " +
				"allowed on untrusted languages, because only superusers can use untrusted languages.")
		}
		return []catalog.Descriptor{d}, err
	}
	o, err := env.lookUp(ctx, n)
	switch extension := types.OID(o.ID).Extension(); {
	case err != nil:
		return nil, err
	case o.holder == nil && extension != nil && s.Kind.IsRoutine():
		env.warnOfFixedPrivileges(s, extension)
		return nil, nil
	case o.holder == nil && s.Kind == parser.ObjectSchema:
		schema, err := env.objects.schemaNamed(ctx, n.Name.Name)
		return []catalog.Descriptor{schema}, err
	case o.holder == nil:
		return nil, o.refuseBuiltIn()
	case !o.isWhole():
		return nil, wrongObject("%q is an index", n.Name.Name)
	case s.Kind == parser.ObjectSequence && o.checkKind() != nil:
		return nil, o.checkKind()
	}
	return []catalog.Descriptor{o.holder}, nil
}

// allInSchema returns the objects of ALL TABLES, SEQUENCES or FUNCTIONS IN SCHEMA.
func (env *Env) allInSchema(ctx context.Context, name string, kind parser.ObjectKind) ([]catalog.Descriptor, error) {
	schema, err := env.objects.schemaNamed(ctx, name)
	if err != nil {
		return nil, err
	}
	if schema.Virtual {
		return nil, pgerror.Unsupported("changing the privileges of system catalogs")
	}
	if err := env.auth.rights.Require(schema, catalog.MayUse); err != nil {
		return nil, err
	}
	model, _ := modelOf(kind)
	all, err := env.catalog.Newest().EveryDescriptor(ctx)
	return slices.DeleteFunc(all, func(d catalog.Descriptor) bool {
		if f, ok := d.(*catalog.Function); ok && !isOfKind(f, kind) {
			return true
		}
		r, ok := d.(catalog.Relation)
		return !ok || r.SchemaOf() != schema.ID || catalog.ClassOf(d) != catalog.ClassOf(model)
	}), err
}

// modelOf returns an empty object of a kind that has default privileges, and the name of the kind in messages.
func modelOf(kind parser.ObjectKind) (catalog.Descriptor, string) {
	model := modelOfClass(map[parser.ObjectKind]byte{
		parser.ObjectSequence: 'S', parser.ObjectFunction: 'f', parser.ObjectType: 'T', parser.ObjectSchema: 'n',
		parser.ObjectProcedure: 'f', parser.ObjectRoutine: 'f',
	}[kind])
	if kind == parser.ObjectTable {
		return model, "relation"
	}
	return model, catalog.KindName(model)
}

// modelOfClass returns an empty object for a result of catalog.ClassOf.
func modelOfClass(class byte) catalog.Descriptor {
	switch class {
	case 'S':
		return &catalog.Sequence{}
	case 'f':
		return &catalog.Function{}
	case 'T':
		return &catalog.Type{}
	case 'n':
		return &catalog.Schema{}
	}
	return &catalog.Table{}
}

// privilegeFor returns the privilege with the given name. It fails if the name is unknown or the privilege is not in
// the set valid. The parameter what names the kind of object in the error message.
func privilegeFor(name string, valid catalog.Privileges, what string) (catalog.Privileges, error) {
	p := catalog.PrivilegeNamed(strings.ToUpper(name))
	if p == 0 {
		return 0, pgerror.Newf(pgerror.Syntax, "unrecognized privilege type %q", name)
	}
	if p&valid == 0 {
		return 0, pgerror.Newf(pgerror.InvalidGrantOperation, "invalid privilege type %s for %s",
			strings.Replace(p.Names()[0], "TEMPORARY", "TEMP", 1), what)
	}
	return p, nil
}

// wantedPrivileges returns the privileges that a statement names for an object as a whole and for its columns.
func (env *Env) wantedPrivileges(
	s *parser.Grant, d catalog.Descriptor,
) (whole catalog.Privileges, columns map[catalog.ColumnID]catalog.Privileges, _ error) {
	if len(s.Privileges) == 0 {
		return catalog.AllPrivileges(d), nil, nil
	}
	valid, what := catalog.AllPrivileges(d), catalog.KindName(d)
	if s.Kind == parser.ObjectTable {
		valid, what = catalog.AllPrivileges(&catalog.Table{})|catalog.MayUse, "relation"
	} else if s.Kind == parser.ObjectGraph {
		valid = catalog.MaySelect
	}
	columns = map[catalog.ColumnID]catalog.Privileges{}
	for _, p := range s.Privileges {
		if len(p.Columns) > 0 {
			if err := env.addColumnPrivilege(columns, s, d, p); err != nil {
				return 0, nil, err
			}
			continue
		}
		privilege, err := privilegeFor(p.Name, valid, what)
		if err != nil {
			return 0, nil, err
		}
		whole |= privilege
	}
	if extra := whole &^ catalog.AllPrivileges(d); extra != 0 && d.Kind() == catalog.SequenceKind {
		env.report.warning(pgerror.InvalidGrantOperation,
			"sequence %q only supports USAGE, SELECT, and UPDATE privileges", d.Head().Name)
		whole &^= extra
	} else if extra != 0 {
		return 0, nil, pgerror.New(pgerror.InvalidGrantOperation, "invalid privilege type USAGE for table")
	}
	return whole, columns, nil
}

func (env *Env) addColumnPrivilege(
	to map[catalog.ColumnID]catalog.Privileges, s *parser.Grant, d catalog.Descriptor, p parser.Privilege,
) (err error) {
	if s.Kind != parser.ObjectTable {
		return pgerror.New(pgerror.InvalidGrantOperation, "column privileges are only valid for relations")
	}
	if d.Kind() == catalog.SequenceKind {
		return pgerror.Unsupported("a privilege on a column of a sequence")
	}
	privilege := catalog.ColumnPrivileges
	if p.Name != "" {
		if privilege, err = privilegeFor(p.Name, catalog.ColumnPrivileges, "column"); err != nil {
			return err
		}
	}
	columns := catalog.RelationColumns(d)
	for _, name := range p.Columns {
		i := slices.IndexFunc(columns, func(c catalog.Column) bool {
			return c.Name == name && !c.Dropped && !c.Hidden && c.State == catalog.Public
		})
		if i < 0 {
			return pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", name, d.Head().Name)
		}
		to[columns[i].ID] |= privilege
	}
	return nil
}

// maxGrantWork allows 5,000 grantees, or 125 for each of 1,600 columns.
const maxGrantWork = 25_000_000

// grantOn applies a GRANT or REVOKE to one object.
func (env *Env) grantOn(ctx context.Context, s *parser.Grant, d catalog.Descriptor, grantees []string) error {
	h := d.Head()
	schema, isSchema := d.(*catalog.Schema)
	_, inSchema := d.(catalog.Relation)
	if (isSchema && schema.Virtual) || (inSchema && h.ID < catalog.FirstUserID) {
		return pgerror.Unsupported("changing the privileges of system catalogs")
	}
	whole, columns, err := env.wantedPrivileges(s, d)
	if err != nil {
		return err
	}
	// changes maps a column ID, or 0 for the whole object, to the privileges that the user can grant on it and the
	// grantor to record.
	changes := map[catalog.ColumnID]catalog.Grant{}
	if whole != 0 {
		if may, mayGrant := env.auth.rights.On(d); may|mayGrant == 0 {
			return catalog.Denied(d)
		}
		changes[0] = env.grantable(s, d, catalog.GrantsOf(d), whole, strconv.Quote(h.Name), len(s.Privileges) == 0)
	}
	for _, c := range catalog.RelationColumns(d) {
		acl := slices.Concat(catalog.GrantsOf(d), c.Grants)
		if implied := whole & catalog.ColumnPrivileges; s.Revoke && implied != 0 && columns[c.ID] == 0 {
			// Revoking a privilege on a relation revokes it on each column too.
			grantor, privileges := env.auth.rights.Grantor(d, acl, implied)
			changes[c.ID] = catalog.Grant{Grantor: grantor, Privileges: privileges}
		} else if wanted := columns[c.ID]; wanted != 0 {
			what := fmt.Sprintf("column %q of relation %q", c.Name, h.Name)
			if may, mayGrant := env.auth.rights.OnColumn(d, c.ID); may|mayGrant == 0 {
				return notPermitted("permission denied for %s", what)
			}
			if s.Revoke {
				wanted |= implied
			}
			changes[c.ID] = env.grantable(s, d, acl, wanted, what, wanted == catalog.ColumnPrivileges)
		}
	}
	maps.DeleteFunc(changes, func(_ catalog.ColumnID, g catalog.Grant) bool { return g.Privileges == 0 })
	if len(changes) == 0 {
		return nil
	}
	// The change cannot be canceled, because the commit repeats it, and it takes time in the square of the grantees.
	if len(changes)*len(grantees)*len(grantees) > maxGrantWork {
		return pgerror.New(pgerror.ProgramLimitExceeded, "the statement names too many roles and columns").
			WithHint("Grant the privileges to one role, and make the others its members.")
	}
	return env.objects.amend(ctx, d, func(n catalog.Descriptor) (err error) {
		for column, g := range changes {
			acl := &n.Head().Grants
			if column == 0 {
				*acl, n.Head().Granted = catalog.GrantsOf(n), true
			} else {
				acl = &catalog.RelationColumns(n)[column-1].Grants
			}
			if *acl, err = changeACL(*acl, s, grantees, g.Grantor, n.Head().Owner, g.Privileges); err != nil {
				return err
			}
		}
		return nil
	})
}

// grantable returns the grantor to record, and the subset of the wanted privileges that the user may grant or revoke.
// As in PostgreSQL, it warns if that subset is empty. It also warns if the subset is incomplete, unless the parameter
// all says that the statement asked for ALL PRIVILEGES. The parameter what names the object in the warning.
func (env *Env) grantable(
	s *parser.Grant, d catalog.Descriptor, acl catalog.ACL, wanted catalog.Privileges, what string, all bool,
) catalog.Grant {
	grantor, privileges := env.auth.rights.Grantor(d, acl, wanted)
	code, verb := pgerror.PrivilegeNotGranted, "were granted"
	if s.Revoke {
		code, verb = pgerror.PrivilegeNotRevoked, "could be revoked"
	}
	if privileges == 0 {
		env.report.warning(code, "no privileges %s for %s", verb, what)
	} else if privileges != wanted && !all {
		env.report.warning(code, "not all privileges %s for %s", verb, what)
	}
	return catalog.Grant{Grantor: grantor, Privileges: privileges}
}

// changeACL returns an ACL after a GRANT or REVOKE of some privileges.
func changeACL(
	acl catalog.ACL, s *parser.Grant, grantees []string, grantor, owner string, privileges catalog.Privileges,
) (_ catalog.ACL, err error) {
	for _, grantee := range grantees {
		g := catalog.Grant{Grantee: grantee, Grantor: grantor, Privileges: privileges}
		if s.GrantOption {
			g.Grantable = privileges
		}
		if s.Revoke && s.GrantOption {
			g.Privileges = 0
		}
		if s.Revoke {
			acl, err = acl.Revoke(g, owner, s.Cascade)
		} else if err = checkCircularity(acl, g, owner); err == nil {
			acl = acl.Add(g)
		}
		if err != nil {
			return nil, err
		}
	}
	return acl, nil
}

// checkCircularity refuses a grant WITH GRANT OPTION if the grantor got that option from the grantee, directly or
// indirectly. The two roles could otherwise keep each other's grant options alive after the owner has revoked them.
func checkCircularity(acl catalog.ACL, g catalog.Grant, owner string) error {
	if g.Grantable == 0 || g.Grantor == owner {
		return nil
	}
	options := func() (held catalog.Privileges) {
		for _, o := range acl {
			if o.Grantee == g.Grantor {
				held |= o.Grantable & g.Grantable
			}
		}
		return held
	}
	before := options()
	for _, o := range acl {
		if o.Grantee == g.Grantee {
			acl, _ = acl.Revoke(o, owner, true) // A cascading revocation cannot fail.
		}
	}
	if options() != before {
		return pgerror.New(pgerror.InvalidGrantOperation, "grant options cannot be granted back to your own grantor")
	}
	return nil
}
