package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// skipsIndex reports whether the creation of an index with a MySQL-style name, which is unique only within its table,
// can be skipped. That is so if the name exists and the statement has IF NOT EXISTS, or if the index is implied by a
// foreign key (IfNotCovered) and an existing index already begins with the same columns. Any other duplicate name is an
// error.
func (env *Env) skipsIndex(t *catalog.Table, s *parser.CreateIndex) (bool, error) {
	serves := func(ix *catalog.Index) bool {
		return ix.Predicate == 0 && len(ix.Columns) >= len(s.Elements) &&
			slices.EqualFunc(ix.Columns[:len(s.Elements)], s.Elements,
				func(c catalog.IndexColumn, e parser.IndexElement) bool { return t.Column(c.Column).Name == e.Column })
	}
	switch {
	case s.IfNotCovered && slices.ContainsFunc(t.Keys(), serves):
		return true, nil
	case s.IfNotCovered || s.Name == "" ||
		(t.KeyNamed(s.Name) == nil && !strings.EqualFold(s.Name, catalog.PrimaryKeyName)):
		return false, nil
	case s.IfNotExists:
		env.report.notice(pgerror.DuplicateTable, "key %q already exists, skipping", s.Name)
		return true, nil
	}
	return false, duplicateKeyName(s.Name)
}

func duplicateKeyName(name string) error {
	return pgerror.Newf(pgerror.DuplicateTable, "Duplicate key name '%s'", name)
}

// nameIndexInTable gives an index its table-local name (Label), and derives from that a name that is unique in the
// schema.
func (c *tableChange) nameIndexInTable(ctx context.Context, ix *catalog.Index, wanted string) (err error) {
	if first := c.table.Column(ix.Columns[0].Column); wanted == "" && first.Computed == "" {
		wanted = first.Spelling()
	}
	wanted = cmp.Or(wanted, "functional_index")
	ix.Label = wanted
	for n := 2; c.table.KeyNamed(ix.Label) != nil || strings.EqualFold(ix.Label, catalog.PrimaryKeyName); n++ {
		ix.Label = wanted + "_" + strconv.Itoa(n)
	}
	ix.Name, err = c.names.relation(ctx, c.table.Name, strings.ToLower(ix.Label), "idx", false)
	return err
}

func (a *alteration) dropKey(ctx context.Context, c *parser.AlterCommand) error {
	t := a.table
	ix := t.KeyNamed(c.Name)
	switch {
	case ix == nil && c.IfExists:
		a.env.report.notice(pgerror.SuccessfulCompletion, "key %q of relation %q does not exist, skipping",
			c.Name, t.Name)
		return nil
	case ix == nil:
		return pgerror.Newf(pgerror.UndefinedObject, "Can't DROP '%s'; check that column/key exists", c.Name)
	case ix.Constraint:
		return a.dropConstraint(ctx, &parser.AlterCommand{Name: ix.Name})
	}
	return a.dropPart(ctx, false, catalog.RelationAddress(ix.OID))
}

func (a *alteration) renameKey(c *parser.AlterCommand) error {
	ix := a.table.KeyNamed(c.Name)
	if ix == nil || ix.Primary {
		return pgerror.Newf(pgerror.UndefinedObject, "Key '%s' doesn't exist in table '%s'",
			c.Name, a.table.Name)
	}
	if other := a.table.KeyNamed(c.NewName); (other != nil && other != ix) ||
		strings.EqualFold(c.NewName, catalog.PrimaryKeyName) {
		return duplicateKeyName(c.NewName)
	}
	ix.Label = c.NewName
	return nil
}

// shrinkIndexes adds, for each multi-column index on a column that is being dropped, a copy without that column. MySQL
// keeps such indexes, whereas PostgreSQL drops them.
func (a *alteration) shrinkIndexes(ctx context.Context, id catalog.ColumnID) error {
	t := a.table
	if t.Primary.IsKeyColumn(id) && len(t.Primary.Columns) > 1 {
		return pgerror.Unsupported("dropping one of the columns of a primary key").
			WithHint("Add DROP PRIMARY KEY and ADD PRIMARY KEY to the same statement.")
	}
	for _, ix := range slices.Clone(t.Indexes) {
		left := slices.DeleteFunc(slices.Clone(ix.Columns), func(c catalog.IndexColumn) bool { return c.Column == id })
		if len(left) == 0 || len(left) == len(ix.Columns) || ix.State != catalog.Public {
			continue
		}
		ix.Columns = left
		if err := a.assignIDs(ctx, &ix); err != nil {
			return err
		}
		t.Indexes, a.built = append(t.Indexes, ix), append(a.built, ix.ID)
	}
	return nil
}
