package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file implements typed tables, whose columns are the attributes of a composite type.

// tableType finds the type for CREATE TABLE OF or ALTER TABLE OF, and makes the table depend on it.
func (c *tableChange) tableType(ctx context.Context, name *parser.TypeName) (*catalog.Type, error) {
	named, err := c.env.columnType(ctx, name, "")
	if err != nil {
		return nil, err
	}
	var t *catalog.Type
	if catalog.IsUserDefined(named) && named.Domain == 0 {
		r, err := c.env.catalog.RelationByID(ctx, catalog.ID(named.OID))
		if err != nil {
			return nil, err
		}
		t, _ = r.(*catalog.Type)
	}
	if t == nil || t.Form != catalog.CompositeForm {
		return nil, wrongObject("type %s is not a composite type", named)
	}
	c.table.OfType = t.ID
	return t, nil
}

func attributesOf(t *catalog.Type) []catalog.Column {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c catalog.Column) bool { return c.Dropped })
}

// startFromType gives a new table the attributes of a type as its columns.
func (c *tableChange) startFromType(ctx context.Context, name *parser.TypeName) error {
	t, err := c.tableType(ctx, name)
	if err != nil {
		return err
	}
	for _, a := range attributesOf(t) {
		if _, err := c.newColumn(a.Name, a.Type, parser.NoPosition); err != nil {
			return err
		}
	}
	return nil
}

// setOfType implements ALTER TABLE OF.
func (a *alteration) setOfType(ctx context.Context, name *parser.TypeName) error {
	t, err := a.tableType(ctx, name)
	if err != nil {
		return err
	}
	if len(a.table.Parents) > 0 {
		return wrongObject("typed tables cannot inherit")
	}
	columns := a.table.VisibleColumns()
	for _, want := range attributesOf(t) {
		switch {
		case len(columns) == 0:
			return mismatch("table is missing column %q", want.Name)
		case columns[0].Name != want.Name:
			return mismatch("table has column %q where type requires %q", columns[0].Name, want.Name)
		case requireCompatible(a.table, columns[0], want.Type) != nil:
			return mismatch("table %q has different type for column %q", a.table.Name, want.Name)
		}
		columns = columns[1:]
	}
	if len(columns) > 0 {
		return mismatch("table has extra column %q", columns[0].Name)
	}
	return nil
}

// dropOfType implements ALTER TABLE NOT OF.
func (a *alteration) dropOfType() error {
	if a.table.OfType == 0 {
		return wrongObject("%q is not a typed table", a.table.Name)
	}
	a.table.OfType = 0
	return nil
}

// checkTyped refuses the subcommands that would make the columns of a typed table differ from its type.
func (a *alteration) checkTyped(c *parser.AlterCommand) error {
	action := map[parser.AlterCommandKind]string{
		parser.AddColumn: "add column to", parser.DropColumn: "drop column from",
		parser.AlterColumnType: "alter column type of",
	}[c.Kind]
	if a.table.OfType != 0 && !a.fromType && action != "" {
		return wrongObject("cannot %s typed table", action)
	}
	return nil
}

// typedTables returns the typed tables of a type whose attributes are about to change. The error is 2BP01 if there are
// any and cascade is not set.
func (env *Env) typedTables(ctx context.Context, t *catalog.Type, cascade bool) (tables []*catalog.Table, _ error) {
	users, err := env.objects.usersOf(ctx, t)
	if err != nil {
		return nil, err
	}
	for _, r := range users {
		if table, ok := r.(*catalog.Table); ok && table.OfType == t.ID {
			tables = append(tables, table)
		}
	}
	if len(tables) > 0 && !cascade {
		return nil, pgerror.Newf(pgerror.DependentObjectsStillExist,
			"cannot alter type %q because it is the type of a typed table", t.Name).
			WithHint("Use ALTER ... CASCADE to alter the typed tables too.")
	}
	return tables, nil
}

// alterTypedTables applies the subcommands of ALTER TYPE to the typed tables of t.
func (env *Env) alterTypedTables(ctx context.Context, t *catalog.Type, commands []parser.AlterCommand) error {
	commands = slices.DeleteFunc(slices.Clone(commands), func(c parser.AlterCommand) bool {
		return c.Kind == parser.ChangeOwner
	})
	if len(commands) == 0 {
		return nil
	}
	tables, err := env.typedTables(ctx, t,
		!slices.ContainsFunc(commands, func(c parser.AlterCommand) bool { return !c.Cascade }))
	for i := 0; err == nil && i < len(tables); i++ {
		if err = env.auth.requireOwner(tables[i]); err == nil {
			err = env.alterLocked(ctx, tables[i], commands, recursion{fromType: true})
		}
	}
	return err
}
