package schemachange

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/placement"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file implements the storage parameter colocate_by. See docs/design/colocation.md.

// changesTenant reports whether a subcommand sets or resets colocate_by.
func changesTenant(c *parser.AlterCommand) bool {
	return slices.ContainsFunc(inheritedOptions(c), func(o parser.Option) bool {
		return o.Name == catalog.ColocateParameter
	})
}

func errCannotColocate() error {
	return pgerror.Unsupported(catalog.ColocateParameter + " on a materialized view or a temporary table")
}

// resolveTenant checks colocate_by in a new or changed table, and sets catalog.Table.Tenant accordingly.
func (c *tableChange) resolveTenant() error {
	t := c.table
	name, found := t.Parameter(catalog.ColocateParameter)
	column := t.ColumnNamed(name)
	switch {
	case !found:
		t.Tenant = 0
		return nil
	case t.Query != "" || c.schema.IsTemporary():
		return errCannotColocate()
	case column == nil || column.Hidden:
		return pgerror.Newf(pgerror.UndefinedColumn, "column %q named in %s does not exist", name,
			catalog.ColocateParameter)
	case column.Type.Family != types.IntFamily && column.Type.Family != types.BytesFamily:
		return pgerror.Newf(pgerror.DatatypeMismatch, "tables cannot be colocated by a column of type %s",
			column.Type.SQLName).WithHint("Use an integer, a string or a UUID.")
	}
	changed := t.Tenant != column.ID
	t.Tenant = column.ID
	if t.IsColocated(&t.Primary) {
		return checkColocatedPlacement(t)
	}
	if slices.ContainsFunc(t.Keys(), func(ix *catalog.Index) bool { return ix.Primary }) {
		return pgerror.Newf(pgerror.InvalidTableDefinition,
			"the primary key of colocated table %q must begin with column %q", t.Name, name).
			WithDetail("It must also be neither deferrable nor sharded.")
	}
	if changed {
		c.env.report.notice(pgerror.SuccessfulCompletion,
			"the rows of table %q will be colocated once it has a primary key", t.Name)
	}
	return checkColocatedPlacement(t)
}

// checkColocatedPlacement returns error 42P16 if a colocated table has a placement of its own.
func checkColocatedPlacement(t *catalog.Table) error {
	for _, setting := range t.Parameters {
		if name, _, _ := strings.Cut(setting, "="); t.Tenant != 0 && placement.IsParameter(name) {
			return pgerror.Newf(pgerror.InvalidTableDefinition,
				"colocated table %q cannot have its own %s", t.Name, name).
				WithHint("The colocated tables of a database share their ranges. Set it with ALTER DATABASE.")
		}
	}
	return nil
}

// requireParentsTenant returns error 42P16 unless a partition is colocated like its parent.
func requireParentsTenant(parent, partition *catalog.Table) error {
	want, _ := parent.Parameter(catalog.ColocateParameter)
	if own, _ := partition.Parameter(catalog.ColocateParameter); own != want {
		return invalidTable("partition %q must have the same %s as its parent %q", partition.Name,
			catalog.ColocateParameter, parent.Name)
	}
	return nil
}

// moveToTenant schedules a rewrite if the statement has changed the tenant column, which determines the keys.
func (a *alteration) moveToTenant() {
	if a.table.Tenant != a.old.Tenant && !a.table.IsPartitioned() {
		a.rewrite = true
		a.clear.addPrefixes(a.old.ColocatedPrefixes()...)
	}
}

// checkTenantKept returns error 2BP01 if the statement has dropped the tenant column, but not colocate_by.
func (a *alteration) checkTenantKept() error {
	name, _ := a.table.Parameter(catalog.ColocateParameter)
	if before := a.old.Column(a.old.Tenant); before == nil || a.table.Column(before.ID) != nil || name != before.Name {
		return nil
	}
	return pgerror.Newf(pgerror.DependentObjectsStillExist,
		"cannot drop column %s of table %s because the table is colocated by it", quote(name), quote(a.old.Name)).
		WithHint("Use ALTER TABLE ... RESET (colocate_by) first.")
}
