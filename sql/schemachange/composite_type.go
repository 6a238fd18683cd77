package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func (env *Env) createComposite(ctx context.Context, s *parser.CreateComposite) error {
	env = env.withoutPositions()
	t, err := env.newType(ctx, s.Name, catalog.CompositeForm)
	if err != nil {
		return err
	}
	if t.RelationID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	for _, a := range s.Attributes {
		if err := env.addAttribute(ctx, t, a); err != nil {
			return err
		}
	}
	return env.createType(ctx, t)
}

func (env *Env) addAttribute(ctx context.Context, t *catalog.Type, a *parser.ColumnDefinition) error {
	if t.Attribute(a.Name) != nil {
		return pgerror.Newf(pgerror.DuplicateColumn, "column %q specified more than once", a.Name)
	}
	columnType, err := env.collatedType(ctx, a.Type, a.Collation, a.Name)
	if err != nil {
		return err
	}
	t.Columns = append(t.Columns, catalog.Column{
		ID: catalog.ColumnID(len(t.Columns) + 1), Name: a.Name, Type: columnType,
	})
	return nil
}

// alterComposite implements the subcommands of ALTER TYPE that change a composite type.
func (env *Env) alterComposite(ctx context.Context, s *parser.AlterTable) error {
	t, err := env.typeToChange(ctx, s.Table)
	if err != nil {
		return err
	}
	if t.Form != catalog.CompositeForm {
		return pgerror.Newf(pgerror.WrongObjectType, "%s is not a composite type", t.SQLName())
	}
	if err := env.requireNoValues(ctx, t, t.Name); err != nil {
		return err
	}
	n := catalog.Clone(t)
	for i := range s.Commands {
		c := &s.Commands[i]
		switch c.Kind {
		case parser.AddColumn:
			if n.Attribute(c.Column.Name) != nil {
				return pgerror.Newf(pgerror.DuplicateColumn, "column %q of relation %q already exists",
					c.Column.Name, n.Name)
			}
			err = env.addAttribute(ctx, n, c.Column)
		case parser.DropColumn, parser.AlterColumnType:
			a := n.Attribute(c.Name)
			switch {
			case a == nil && c.IfExists:
				env.report.notice(pgerror.SuccessfulCompletion, "column %q of relation %q does not exist, skipping",
					c.Name, n.Name)
			case a == nil:
				err = pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", c.Name, n.Name)
			case c.Kind == parser.DropColumn:
				a.Dropped = true
			default:
				a.Type, err = env.collatedType(ctx, c.Type, c.Collation, c.Name)
			}
		case parser.ChangeOwner:
			n.Owner, err = env.auth.ownerOf(ctx, c.Owner)
		default:
			err = env.report.at(pgerror.Unsupported("this subcommand of ALTER TYPE"), c.Position)
		}
		if err != nil {
			return err
		}
		if c.Kind != parser.ChangeOwner && (c.Kind == parser.AddColumn || t.Attribute(c.Name) != nil) {
			if err := env.requireNoStoredUse(ctx, t, t, t.Attribute(c.Name)); err != nil {
				return err
			}
		}
	}
	if err := env.catalog.Write(ctx, n); err != nil {
		return err
	}
	return env.deps.registerUses(ctx, n)
}

// requireNoStoredUse returns error 0A000 if a change to the type composite would break stored SQL, such as a view or
// default. The parameter attribute is the attribute that is being dropped or changed, or nil if one is being added.
//
// Stored SQL lists the fields of a composite value by position, so any mention of the type would break. The one
// exception is a NULL of the type when an attribute is added. The parameter within is the type whose dependents are
// searched. Callers pass composite itself, and the function recurses into the types that contain it.
func (env *Env) requireNoStoredUse(
	ctx context.Context, composite, within *catalog.Type, attribute *catalog.Column,
) error {
	breaks := func(s catalog.StoredSQL) bool {
		if attribute == nil {
			return catalog.MentionsType(strings.ReplaceAll(*s.Text, "NULL::", "NULL "), within)
		}
		return catalog.MentionsType(*s.Text, within) ||
			catalog.IndexOfName(*s.Text, ")."+types.QuoteIdentifier(attribute.Name), 0) >= 0
	}
	for _, id := range within.Dependents {
		d, err := env.catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(catalog.StoredSQLOf(d), breaks) {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot alter type %q because the definition of %s uses it", composite.Name,
				env.objects.describe(ctx, d)).
				WithHint("Drop the view, default or constraint, and create it again after the change.")
		}
		if outer, ok := d.(*catalog.Type); ok {
			if err := env.requireNoStoredUse(ctx, composite, outer, attribute); err != nil {
				return err
			}
		}
	}
	return nil
}

// requireNoValues returns error 0A000 if a table or index has a column of type t, or of a type that contains t. The
// parameter name is the name of the type being altered, for the message.
func (env *Env) requireNoValues(ctx context.Context, t *catalog.Type, name string) error {
	for _, id := range t.Dependents {
		r, err := env.catalog.RelationByID(ctx, id)
		if err != nil {
			return err
		}
		switch r := r.(type) {
		case *catalog.Type:
			if err := env.requireNoValues(ctx, r, name); err != nil {
				return err
			}
		case *catalog.Table:
			for _, c := range r.StoredColumns() {
				if c.UsesType(t.ID) {
					return typeInUse(name, r.Name, c.Name)
				}
			}
			for _, ix := range r.Indexes {
				for _, key := range ix.Columns {
					if r.Column(key.Column).UsesType(t.ID) {
						return typeInUse(name, ix.Name, key.Name)
					}
				}
			}
		}
	}
	return nil
}

func typeInUse(name, relation, column string) error {
	return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter type %q because column \"%s.%s\" uses it",
		name, relation, column)
}

func (env *Env) renameAttribute(ctx context.Context, s *parser.Rename) error {
	t, err := env.typeToChange(ctx, s.Table)
	if err != nil {
		return err
	}
	n := catalog.Clone(t)
	a := n.Attribute(s.Name)
	switch {
	case a == nil:
		return pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", s.Name)
	case n.Attribute(s.NewName) != nil:
		return pgerror.Newf(pgerror.DuplicateColumn, "column %q of relation %q already exists", s.NewName, t.Name)
	}
	a.Name = s.NewName
	return env.renameInType(ctx, n)
}
