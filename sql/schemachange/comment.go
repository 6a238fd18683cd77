package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (env *Env) comment(ctx context.Context, s *parser.Comment) error {
	switch s.Kind {
	case parser.ObjectTable, parser.ObjectView, parser.ObjectSequence, parser.ObjectMaterializedView:
		r, err := env.findRelation(ctx, s.Table, false)
		if err != nil {
			return err
		}
		if got := kindOf(r); got != s.Kind {
			return pgerror.Newf(pgerror.WrongObjectType, "%q is not a %s", r.Head().Name,
				strings.ToLower(kindName(s.Kind)))
		}
		return env.objects.amend(ctx, r, func(d catalog.Descriptor) error { d.Head().Comment = s.Text; return nil })
	case parser.ObjectLargeObject:
		return env.commentOnLargeObject(ctx, s)
	case parser.ObjectIndex:
		return env.commentOnIndex(ctx, s)
	case parser.ObjectColumn, parser.ObjectConstraint:
		if t, err := env.catalog.Type(ctx, nameOf(s.Table)); err != nil {
			return err
		} else if t != nil && t.Form == catalog.CompositeForm && s.Kind == parser.ObjectColumn {
			return env.commentInType(ctx, s)
		}
		r, err := env.findRelation(ctx, s.Table, false)
		if err != nil {
			return err
		}
		if s.Kind == parser.ObjectColumn {
			return env.objects.amend(ctx, r, func(d catalog.Descriptor) error { return commentColumn(d, s) })
		}
		return env.objects.amend(ctx, r, func(d catalog.Descriptor) error { return commentConstraint(d, s) })
	case parser.ObjectType, parser.ObjectDomain:
		t, err := env.ownedType(ctx, s.Table)
		if err != nil {
			return env.commentOnBuiltIn(ctx, s, err)
		}
		if s.Kind == parser.ObjectDomain && t.Form != catalog.DomainForm {
			return wrongObject("%q is not a domain", display(s.Table))
		}
		return env.commentOn(ctx, t, s.Text)
	case parser.ObjectDomainConstraint:
		return env.commentInType(ctx, s)
	case parser.ObjectFunction, parser.ObjectProcedure, parser.ObjectRoutine, parser.ObjectAggregate,
		parser.ObjectOperator, parser.ObjectCollation, parser.ObjectCast, parser.ObjectConfiguration,
		parser.ObjectDictionary:
		f, err := env.ownedFunction(ctx, routineName{s.Kind, s.Table, s.Parameters})
		if err != nil {
			return env.commentOnBuiltIn(ctx, s, err)
		}
		return env.objects.amend(ctx, f, func(d catalog.Descriptor) error { d.Head().Comment = s.Text; return nil })
	case parser.ObjectExtension:
		return env.commentOnExtension(ctx, s.Table.Name, s.Text)
	case parser.ObjectStatistics:
		return env.changeStatistics(ctx, s.Table, func(o *catalog.StatisticsObject) { o.Comment = s.Text })
	case parser.ObjectSchema:
		schema, err := env.catalog.SchemaNamed(ctx, s.Table.Name)
		if err == nil && schema == nil {
			err = catalog.UndefinedSchema(s.Table.Name)
		}
		if err != nil {
			return err
		}
		if schema.Virtual {
			return pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of schema %s", schema.Name)
		}
		return env.commentOn(ctx, schema, s.Text)
	case parser.ObjectDatabase:
		d, err := env.catalog.DatabaseNamed(ctx, s.Table.Name)
		if err != nil {
			return err
		}
		if d == nil {
			return pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", s.Table.Name)
		}
		return env.commentOn(ctx, d, s.Text)
	case parser.ObjectRole:
		return env.commentOnRole(ctx, s)
	}
	return pgerror.Unsupported("COMMENT ON " + kindName(s.Kind))
}

func (env *Env) commentOnIndex(ctx context.Context, s *parser.Comment) error {
	t, ix, err := env.ownedIndex(ctx, s.Table)
	if err != nil {
		return err
	}
	id := ix.ID
	return env.objects.amend(ctx, t, func(d catalog.Descriptor) error {
		if ix := d.(*catalog.Table).Index(id); ix != nil {
			ix.Comment = s.Text
		}
		return nil
	})
}

func (env *Env) commentOnRole(ctx context.Context, s *parser.Comment) error {
	r, err := env.auth.roleToAlter(ctx, s.Table.Name)
	switch {
	case err != nil:
		return err
	case r.Superuser && !env.auth.rights.Superuser():
		return notPermitted("must be superuser")
	case !env.auth.rights.MayCreateRoles():
		return notPermitted("must have CREATEROLE privilege")
	}
	n := catalog.Clone(r)
	n.Comment = s.Text
	return env.catalog.Write(ctx, n)
}

func (env *Env) commentOn(ctx context.Context, d catalog.Descriptor, text string) error {
	if err := env.auth.requireOwner(d); err != nil {
		return err
	}
	n := catalog.Clone(d)
	n.Head().Comment = text
	return env.catalog.Write(ctx, n)
}

// commentInType sets the comment of an attribute of a composite type or of a constraint of a domain.
func (env *Env) commentInType(ctx context.Context, s *parser.Comment) error {
	t, err := env.ownedType(ctx, s.Table)
	if err != nil {
		return err
	}
	n := catalog.Clone(t)
	if s.Kind == parser.ObjectColumn {
		a := n.Attribute(s.Name)
		if a == nil {
			return pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", s.Name, t.Name)
		}
		a.Comment = s.Text
		return env.catalog.Write(ctx, n)
	}
	i := slices.IndexFunc(n.Checks, func(k catalog.Check) bool { return k.Name == s.Name })
	if i < 0 {
		return pgerror.Newf(pgerror.UndefinedObject, "constraint %q for domain %s does not exist", s.Name, t.SQLName())
	}
	n.Checks[i].Comment = s.Text
	return env.catalog.Write(ctx, n)
}

func commentColumn(d catalog.Descriptor, s *parser.Comment) error {
	undefined := pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", s.Name, d.Head().Name)
	switch d := d.(type) {
	case *catalog.Table:
		c := d.ColumnNamed(s.Name)
		if c == nil || c.Hidden {
			return undefined
		}
		c.Comment = s.Text
	case *catalog.View:
		for i := range d.Columns {
			if d.Columns[i].Name == s.Name {
				d.Columns[i].Comment = s.Text
				return nil
			}
		}
		return undefined
	default:
		return pgerror.Newf(pgerror.WrongObjectType, "cannot set comment on relation %q", d.Head().Name).
			WithDetail("This operation is not supported for sequences.")
	}
	return nil
}

func commentConstraint(d catalog.Descriptor, s *parser.Comment) error {
	if t, ok := d.(*catalog.Table); ok {
		if g := t.Triggers.ConstraintNamed(s.Name); g != nil {
			g.Constraint.Comment = s.Text
			return nil
		}
		for i := range t.Checks {
			if t.Checks[i].Name == s.Name {
				t.Checks[i].Comment = s.Text
				return nil
			}
		}
		for i := range t.ForeignKeys {
			if t.ForeignKeys[i].Name == s.Name {
				t.ForeignKeys[i].Comment = s.Text
				return nil
			}
		}
		if t.Primary.Constraint && t.Primary.Name == s.Name {
			t.Primary.ConstraintComment = s.Text
			return nil
		}
		for i := range t.Indexes {
			if t.Indexes[i].Constraint && t.Indexes[i].Name == s.Name {
				t.Indexes[i].ConstraintComment = s.Text
				return nil
			}
		}
	}
	return pgerror.Newf(pgerror.UndefinedObject, "constraint %q for table %q does not exist", s.Name, d.Head().Name)
}
