package schemachange

import (
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// member is a table or a schema with the membership that a statement asks for.
type member struct {
	catalog.Descriptor
	catalog.Membership
}

// membersOf returns the tables and schemas that a publication lists.
func (env *Env) membersOf(ctx context.Context, p *catalog.Publication) ([]catalog.Descriptor, error) {
	found, err := env.catalog.Find(ctx, catalog.Mentioning(p.OID))
	return slices.DeleteFunc(found, func(d catalog.Descriptor) bool {
		memberships := catalog.MembershipsOf(d)
		return memberships == nil || memberships.In(p.OID) == nil
	}), err
}

// changePublished runs the action ADD, SET or DROP of ALTER PUBLICATION.
func (env *Env) changePublished(
	ctx context.Context, p *catalog.Publication, action string, objects []parser.PublishedObject,
) error {
	wanted, err := env.resolveMembers(ctx, p, action, objects)
	if err != nil {
		return err
	}
	if action == "SET" {
		present, err := env.membersOf(ctx, p)
		for _, d := range present {
			if err == nil {
				err = env.setMembership(ctx, d, p, nil)
			}
		}
		if err != nil {
			return err
		}
	}
	for _, m := range wanted {
		kind, name := "relation", m.Head().Name
		if _, isSchema := m.Descriptor.(*catalog.Schema); isSchema {
			kind = "schema"
		}
		switch present := catalog.MembershipsOf(m.Descriptor).In(p.OID) != nil; {
		case action == "ADD" && present:
			err = pgerror.Newf(pgerror.DuplicateObject, "%s %q is already member of publication %q", kind, name, p.Name)
		case action != "DROP":
			if m.OID, err = env.catalog.NewID(ctx); err == nil {
				err = env.setMembership(ctx, m.Descriptor, p, &m.Membership)
			}
		case present:
			err = env.setMembership(ctx, m.Descriptor, p, nil)
		case kind == "schema":
			err = pgerror.Newf(pgerror.UndefinedObject, "tables from schema %q are not part of the publication", name)
		default:
			err = pgerror.Newf(pgerror.UndefinedObject, "relation %q is not part of the publication", name)
		}
		if err != nil {
			return err
		}
	}
	return env.checkMembers(ctx, p)
}

// setMembership replaces the membership of a table or a schema in a publication. A nil membership removes it.
func (env *Env) setMembership(
	ctx context.Context, d catalog.Descriptor, p *catalog.Publication, m *catalog.Membership,
) error {
	publication := p.OID // The change may be applied again after p has been removed from its list.
	return env.objects.amend(ctx, d, func(d catalog.Descriptor) error {
		list := catalog.MembershipsOf(d)
		*list = slices.DeleteFunc(*list, func(old catalog.Membership) bool { return old.Publication == publication })
		if m != nil {
			*list = append(*list, *m)
		}
		return nil
	})
}

// resolveMembers returns the distinct tables and schemas that a list names, including the tables that inherit from
// them.
func (env *Env) resolveMembers(
	ctx context.Context, p *catalog.Publication, action string, objects []parser.PublishedObject,
) (members []member, _ error) {
	for _, o := range objects {
		switch {
		case action == "DROP" && o.Where != nil:
			return nil, pgerror.New(pgerror.Syntax,
				"cannot use a WHERE clause when removing a table from a publication")
		case action == "DROP" && o.Columns != nil:
			return nil, pgerror.New(pgerror.Syntax, "column list must not be specified in ALTER PUBLICATION ... DROP")
		}
		found, err := env.publishedDescriptors(ctx, o, action != "DROP")
		if err != nil {
			return nil, err
		}
		for _, d := range found {
			m := member{d, catalog.Membership{Publication: p.OID}}
			if t, ok := d.(*catalog.Table); ok {
				if m.Columns, err = publishedColumns(t, o.Columns); err != nil {
					return nil, err
				}
				if m.Filter, err = env.rowFilter(ctx, t, o.Where); err != nil {
					return nil, err
				}
			}
			switch i := slices.IndexFunc(members, func(e member) bool { return e.Head().ID == d.Head().ID }); {
			case i < 0:
				members = append(members, m)
			case m.Filter != "" || members[i].Filter != "":
				return nil, pgerror.Newf(pgerror.DuplicateObject,
					"conflicting or redundant WHERE clauses for table %q", d.Head().Name)
			case m.Columns != nil || members[i].Columns != nil:
				return nil, pgerror.Newf(pgerror.DuplicateObject,
					"conflicting or redundant column lists for table %q", d.Head().Name)
			}
		}
	}
	return members, nil
}

// publishedDescriptors resolves one element of a publication's list. If adds is set, it checks that the user may add
// the objects.
func (env *Env) publishedDescriptors(
	ctx context.Context, o parser.PublishedObject, adds bool,
) (found []catalog.Descriptor, err error) {
	if o.IsSchema {
		schema, err := env.publishedSchema(ctx, o.Schema)
		return []catalog.Descriptor{schema}, err
	}
	r, err := env.catalog.Relation(ctx, catalog.Name{Schema: o.Table.Schema, Object: o.Table.Name})
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, pgerror.Newf(pgerror.UndefinedTable, "relation %q does not exist", display(o.Table))
	}
	t, _ := r.(*catalog.Table)
	if problem := env.whyUnpublishable(r); problem != "" {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot add relation %q to publication", o.Table.Name).
			WithDetail("This operation is not supported for %s.", problem)
	}
	family := []*catalog.Table{t}
	if !o.Table.Only && !t.IsPartitioned() {
		if family, err = catalog.Family(ctx, env.catalog, t); err != nil {
			return nil, err
		}
	}
	for _, t := range family {
		if adds {
			if err := env.auth.requireOwner(t); err != nil {
				return nil, err
			}
		}
		found = append(found, t)
	}
	return found, nil
}

// whyUnpublishable names the kind of a relation that cannot be published, and returns "" for any other.
func (env *Env) whyUnpublishable(r catalog.Relation) string {
	switch r := r.(type) {
	case *catalog.Sequence:
		return "sequences"
	case *catalog.Table:
		switch {
		case r.IsVirtual():
			return "system tables"
		case r.Foreign != nil:
			return "foreign tables"
		case r.Query != "":
			return "materialized views"
		case env.catalog.IsTemporary(r):
			return "temporary tables"
		case r.Unlogged:
			return "unlogged tables"
		}
		return ""
	}
	return "views"
}

func (env *Env) publishedSchema(ctx context.Context, name string) (*catalog.Schema, error) {
	if name == "" {
		path, err := env.catalog.CreationSchema(ctx)
		if path == nil || err != nil {
			return nil, pgerror.New(pgerror.InvalidSchemaName, "no schema has been selected for CURRENT_SCHEMA")
		}
		name = path.Name
	}
	schema, err := env.objects.schemaNamed(ctx, name)
	if err == nil && (schema.Virtual || schema.IsTemporary()) {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot add schema %q to publication", name).
			WithDetail("This operation is not supported for system schemas.")
	}
	return schema, err
}

// publishedColumns resolves a column list.
func publishedColumns(t *catalog.Table, names []string) (ids []catalog.ColumnID, _ error) {
	for _, name := range names {
		c := t.ColumnNamed(name)
		switch {
		case c == nil || c.Hidden:
			return nil, pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", name, t.Name)
		case c.Generated != "":
			return nil, pgerror.Newf(pgerror.InvalidColumnReference,
				"cannot use generated column %q in publication column list", name)
		case slices.Contains(ids, c.ID):
			return nil, pgerror.Newf(pgerror.DuplicateObject, "duplicate column %q in publication column list", name)
		}
		ids = append(ids, c.ID)
	}
	slices.Sort(ids)
	return ids, nil
}

// rowFilter returns the stored form of a row filter, which may be nil.
func (env *Env) rowFilter(ctx context.Context, t *catalog.Table, where parser.Expression) (catalog.StoredSQL, error) {
	if where == nil {
		return "", nil
	}
	filter, text, err := bind.RowFilter(env.binder.planContext(ctx), t, where)
	// RowFilter accepts domains and collations, because the filters that release 0.1.0 has stored can have them.
	if err == nil && plan.AnyScalar(filter, func(x plan.Scalar) bool { return x.Type().Domain != 0 }) {
		err = &bind.FilterError{Reason: "User-defined types are not allowed."}
	}
	if err == nil && plan.AnyScalar(filter, func(x plan.Scalar) bool { return x.Type().Collation.IsUserDefined() }) {
		err = &bind.FilterError{Reason: "User-defined collations are not allowed."}
	}
	if e, ok := errors.AsType[*bind.FilterError](err); ok {
		return "", pgerror.New(pgerror.FeatureNotSupported, "invalid publication WHERE expression").
			WithDetail("%s", e.Reason)
	}
	return text, err
}

// checkMembers checks the rules that involve a publication's options or several of its members.
func (env *Env) checkMembers(ctx context.Context, p *catalog.Publication) error {
	members, err := env.membersOf(ctx, p)
	hasSchemas := len(catalog.Only[*catalog.Schema](members)) > 0
	for _, t := range catalog.Only[*catalog.Table](members) {
		m, name := t.Publications.In(p.OID), env.objects.schemaName(t.Schema)+"."+t.Name
		switch byLeaf := t.IsPartitioned() && !p.ViaRoot; {
		case m.Filter != "" && byLeaf:
			return pgerror.Newf(pgerror.InvalidParameterValue, "cannot use publication WHERE clause for relation %q",
				t.Name).WithDetail("WHERE clause cannot be used for a partitioned table when %s is false.",
				"publish_via_partition_root")
		case m.Columns != nil && (byLeaf || hasSchemas):
			e := pgerror.Newf(pgerror.InvalidParameterValue, "cannot use column list for relation %q in publication %q",
				name, p.Name)
			if byLeaf {
				return e.WithDetail("Column lists cannot be specified for partitioned tables when %s is false.",
					"publish_via_partition_root")
			}
			return e.WithDetail(
				"Column lists cannot be specified in publications containing FOR TABLES IN SCHEMA elements.")
		}
	}
	return err
}
