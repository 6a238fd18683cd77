package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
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
	return env.create(ctx, t)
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
	t, err := env.ownedType(ctx, s.Table)
	if err != nil {
		return err
	}
	if t.Form == catalog.RowForm && s.Commands[0].Kind == parser.ChangeOwner {
		return refuseRowType(t)
	}
	if t.Form == catalog.RowForm {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a composite type", t.Name)
	}
	if t.Form != catalog.CompositeForm {
		return pgerror.Newf(pgerror.WrongObjectType, "%s is not a composite type", t.SQLName())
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
				attribute := []catalog.Address{catalog.ColumnAddress(t.RelationID, a.ID)}
				err = (&removal{env: env, roots: attribute, cascade: c.Cascade, keepsRoots: true}).run(ctx)
			default:
				if err = env.refuseRetyping(ctx, n, catalog.ColumnAddress(t.RelationID, a.ID)); err == nil {
					a.Type, err = env.collatedType(ctx, c.Type, c.Collation, c.Name)
				}
			}
		case parser.ChangeOwner:
			n.Owner, err = env.auth.ownerOf(ctx, c.Owner)
		default:
			err = env.report.at(pgerror.Unsupported("this subcommand of ALTER TYPE"), c.Position)
		}
		if err != nil {
			return err
		}
	}
	if err := env.storeComposite(ctx, fieldChange{old: t, changed: n}); err != nil {
		return err
	}
	return env.alterTypedTables(ctx, t, s.Commands)
}

// storeComposite stores a clone of a composite type whose attributes may have changed.
func (env *Env) storeComposite(ctx context.Context, c fieldChange) error {
	return env.changeFields(ctx, c, func() error { return env.catalog.Write(ctx, c.changed) })
}

func (env *Env) renameAttribute(ctx context.Context, t *catalog.Type, s *parser.Rename) error {
	n := catalog.Clone(t)
	a := n.Attribute(s.Part)
	switch {
	case a == nil:
		return pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", s.Part)
	case n.Attribute(s.NewName) != nil:
		return pgerror.Newf(pgerror.DuplicateColumn, "column %q of relation %q already exists", s.NewName, t.Name)
	}
	tables, err := env.typedTables(ctx, t, s.Cascade)
	for i := 0; err == nil && i < len(tables); i++ {
		err = env.renameTableColumn(ctx, tables[i], s)
	}
	if err != nil {
		return err
	}
	a.Name = s.NewName
	return env.catalog.Write(ctx, n)
}
