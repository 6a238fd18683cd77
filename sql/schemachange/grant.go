package schemachange

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// grant is GRANT and REVOKE on objects.
func (env *Env) grant(ctx context.Context, s *parser.Grant) (string, error) {
	tag := "GRANT"
	if s.Revoke {
		tag = "REVOKE"
	}
	if s.Columns {
		return "", pgerror.Unsupported(tag + " of privileges on columns")
	}
	if s.Kind == parser.ObjectFunction {
		if err := checkFunctionGrant(s, tag); err != nil {
			return "", err
		}
	}
	if other, err := env.isOtherGrantor(ctx, s.Grantor); err != nil {
		return "", err
	} else if other {
		return "", pgerror.New(pgerror.FeatureNotSupported, "grantor must be current user")
	}
	objects, err := env.grantedObjects(ctx, s)
	if err != nil {
		return "", err
	}
	var grantees []string
	for _, name := range s.Roles {
		if name == "public" {
			if s.GrantOption && !s.Revoke {
				return "", pgerror.New(pgerror.InvalidGrantOperation, "grant options can only be granted to roles")
			}
			grantees = append(grantees, "")
			continue
		}
		r, err := env.roleNamed(ctx, name)
		if err != nil {
			return "", err
		}
		grantees = append(grantees, r.Name)
	}
	for _, d := range objects {
		if err := env.grantOn(ctx, s, d, grantees); err != nil {
			return "", err
		}
	}
	return tag, nil
}

// checkFunctionGrant refuses all privilege changes on functions but GRANT ON ALL FUNCTIONS IN SCHEMA. Setup scripts use
// that one, and it changes nothing because every role may execute every function.
func checkFunctionGrant(s *parser.Grant, tag string) error {
	if s.Revoke || s.GrantOption || !s.AllInSchema {
		return pgerror.Unsupported(tag + " ON FUNCTION")
	}
	for _, name := range s.Privileges {
		if name != "execute" {
			return pgerror.Newf(pgerror.InvalidGrantOperation, "invalid privilege type %s for function",
				strings.ToUpper(name))
		}
	}
	return nil
}

// isOtherGrantor reports whether a GRANTED BY clause, which may be empty, names a role other than the current user.
func (env *Env) isOtherGrantor(ctx context.Context, name string) (bool, error) {
	if name == "" {
		return false, nil
	}
	r, err := env.roleNamed(ctx, name)
	return err == nil && r.Name != env.User, err
}

// grantedObjects finds what a GRANT is about.
func (env *Env) grantedObjects(ctx context.Context, s *parser.Grant) (objects []catalog.Descriptor, err error) {
	add := func(d catalog.Descriptor, isNil bool, missing error) error {
		if isNil {
			return missing
		}
		objects = append(objects, d)
		return nil
	}
	for _, name := range s.Names {
		switch {
		case s.AllInSchema, s.Kind == parser.ObjectSchema:
			schema, err := env.Catalog.SchemaNamed(ctx, name.Name)
			if err != nil {
				return nil, err
			}
			if schema == nil {
				return nil, catalog.UndefinedSchema(name.Name)
			}
			if !s.AllInSchema {
				objects = append(objects, schema)
				continue
			}
			if s.Kind == parser.ObjectFunction {
				continue // See checkFunctionGrant.
			}
			relations, err := env.Catalog.Newest().Relations(ctx)
			if err != nil {
				return nil, err
			}
			for _, r := range relations {
				if _, sequence := r.(*catalog.Sequence); r.SchemaOf() == schema.ID && sequence == (s.Kind == parser.ObjectSequence) {
					objects = append(objects, r)
				}
			}
		case s.Kind == parser.ObjectTable, s.Kind == parser.ObjectSequence:
			r, err := env.Catalog.Relation(ctx, nameOf(name))
			if err != nil {
				return nil, err
			}
			if _, sequence := r.(*catalog.Sequence); r != nil && s.Kind == parser.ObjectSequence && !sequence {
				return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a sequence", r.Head().Name)
			}
			if err := add(r, r == nil, catalog.UndefinedTable(nameOf(name))); err != nil {
				return nil, err
			}
		case s.Kind == parser.ObjectDatabase:
			d, err := env.Catalog.DatabaseNamed(ctx, name.Name)
			if err != nil {
				return nil, err
			}
			if err := add(d, d == nil, pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", name.Name)); err != nil {
				return nil, err
			}
		case s.Kind == parser.ObjectType, s.Kind == parser.ObjectDomain:
			t, err := env.Catalog.Type(ctx, nameOf(name))
			if err != nil {
				return nil, err
			}
			if t != nil && s.Kind == parser.ObjectDomain && t.Form != catalog.DomainForm {
				return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a domain", t.Name)
			}
			if err := add(t, t == nil, pgerror.Newf(pgerror.UndefinedObject, "type %q does not exist", display(name))); err != nil {
				return nil, err
			}
		default:
			return nil, pgerror.Unsupported("GRANT ON " + kindName(s.Kind))
		}
	}
	return objects, nil
}

// grantOn changes who may do what with an object.
func (env *Env) grantOn(ctx context.Context, s *parser.Grant, d catalog.Descriptor, grantees []string) error {
	if d.Head().ID < catalog.FirstUserID && d.Head().ID != catalog.PublicSchemaID && d.Head().ID != catalog.PostgresDatabaseID {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog", d.Head().Name)
	}
	all := catalog.AllPrivileges(d)
	wanted := all
	if len(s.Privileges) > 0 {
		wanted = 0
	}
	for _, name := range s.Privileges {
		p := catalog.PrivilegeNamed(strings.ToUpper(name))
		if p == 0 {
			return pgerror.Newf(pgerror.Syntax, "unrecognized privilege type %q", name)
		}
		if _, sequence := d.(*catalog.Sequence); sequence && s.Kind == parser.ObjectTable && p&all == 0 && p&catalog.AllPrivileges(&catalog.Table{}) != 0 {
			env.warning("01007", "sequence %q only supports USAGE, SELECT, and UPDATE privileges", d.Head().Name)
			continue
		}
		if p&all == 0 {
			what := catalog.KindName(d)
			if s.Kind == parser.ObjectTable {
				what = "table"
				if p&catalog.MayUse == 0 {
					what = "relation"
				}
			}
			return pgerror.Newf(pgerror.InvalidGrantOperation, "invalid privilege type %s for %s", strings.ToUpper(name), what)
		}
		wanted |= p
	}
	may, mayGrant, err := catalog.Allowed(ctx, env.Catalog, env.User, d)
	if err != nil {
		return err
	}
	grantor := env.User
	if owner, err := catalog.Owns(ctx, env.Catalog, env.User, d); err != nil {
		return err
	} else if owner {
		grantor = d.Head().Owner
	}
	granted := wanted & mayGrant
	verb := "were granted"
	if s.Revoke {
		verb = "could be revoked"
	}
	switch {
	case mayGrant == 0 && may == 0:
		return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for %s %s", catalog.KindName(d), d.Head().Name)
	case granted == 0:
		env.warning("01007", "no privileges %s for %q", verb, d.Head().Name)
		return nil
	case granted != wanted && len(s.Privileges) > 0:
		env.warning("01007", "not all privileges %s for %q", verb, d.Head().Name)
	}
	change := func(d catalog.Descriptor) error {
		h := d.Head()
		h.Grants, h.Granted = slices.Clone(catalog.GrantsOf(d)), true
		for _, grantee := range grantees {
			if s.Revoke {
				if err := revoke(h, grantee, grantor, granted, s.GrantOption, s.Cascade); err != nil {
					return err
				}
				continue
			}
			i := slices.IndexFunc(h.Grants, func(g catalog.Grant) bool { return g.Grantee == grantee && g.Grantor == grantor })
			if i < 0 {
				i = len(h.Grants)
				h.Grants = append(h.Grants, catalog.Grant{Grantee: grantee, Grantor: grantor})
			}
			h.Grants[i].Privileges |= granted
			if s.GrantOption {
				h.Grants[i].Grantable |= granted
			}
		}
		return nil
	}
	if r, ok := d.(catalog.Relation); ok {
		return env.commentRelation(ctx, r, change)
	}
	n := catalog.Clone(d)
	if err := change(n); err != nil {
		return err
	}
	return env.Catalog.Write(ctx, n)
}

// revoke takes privileges back that a role granted, and with cascade those that the grantee
// has granted by them.
func revoke(h *catalog.Header, grantee, grantor string, privileges catalog.Privileges, onlyOption, cascade bool) error {
	i := slices.IndexFunc(h.Grants, func(g catalog.Grant) bool { return g.Grantee == grantee && g.Grantor == grantor })
	if i < 0 {
		return nil
	}
	lost := h.Grants[i].Grantable & privileges
	h.Grants[i].Grantable &^= privileges
	if !onlyOption {
		h.Grants[i].Privileges &^= privileges
	}
	if h.Grants[i].Privileges == 0 {
		h.Grants = slices.Delete(h.Grants, i, i+1)
	}
	// Others may have granted it the same.
	for _, g := range h.Grants {
		if g.Grantee == grantee {
			lost &^= g.Grantable
		}
	}
	if lost == 0 || grantee == h.Owner {
		return nil
	}
	for _, g := range slices.Clone(h.Grants) {
		if g.Grantor != grantee || g.Privileges&lost == 0 {
			continue
		}
		if !cascade {
			return pgerror.New(pgerror.DependentObjectsStillExist, "dependent privileges exist").WithHint("Use CASCADE to revoke them too.")
		}
		if err := revoke(h, g.Grantee, grantee, lost, false, true); err != nil {
			return err
		}
	}
	return nil
}

// requireUsage fails with 42501 where a statement names something in a schema that the user
// may not look into.
func (env *Env) requireUsage(ctx context.Context, statement parser.Node) (err error) {
	check := func(name string, at parser.Position) {
		if name == "" || err != nil {
			return
		}
		schema, missing := env.Catalog.SchemaNamed(ctx, name)
		if missing == nil && schema != nil && !schema.IsTemporary() {
			err = env.at(env.requirePrivilege(ctx, schema, catalog.MayUse), at)
		}
	}
	visit(reflect.ValueOf(statement), func(n any) {
		switch n := n.(type) {
		case *parser.CreateTable:
			check(n.Name.Schema, n.Name.Position)
		case *parser.CreateView:
			check(n.Name.Schema, n.Name.Position)
		case *parser.CreateSequence:
			check(n.Name.Schema, n.Name.Position)
		case *parser.TableReference:
			check(n.Schema, n.Position)
		case *parser.LikeTable:
			check(n.Table.Schema, n.Table.Position)
		case *parser.TypeName:
			if len(n.Names) == 2 {
				check(n.Names[0], n.Position)
			}
		case *parser.TableName:
			check(n.Schema, parser.NoPosition)
		}
	})
	return err
}

// requirePrivilege fails with 42501 unless the user may do something with an object.
func (env *Env) requirePrivilege(ctx context.Context, d catalog.Descriptor, need catalog.Privileges) error {
	may, _, err := catalog.Allowed(ctx, env.Catalog, env.User, d)
	if err == nil && may&need != need {
		name := d.Head().Name
		if t, ok := d.(*catalog.Type); ok {
			name = t.SQLName()
		}
		err = pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for %s %s", catalog.KindName(d), name)
	}
	return err
}
