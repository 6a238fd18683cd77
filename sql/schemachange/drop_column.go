package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func (a *alteration) dropColumn(ctx context.Context, c *parser.AlterCommand) error {
	t, env := a.table, a.env
	column := t.ColumnNamed(c.Name)
	if catalog.IsSystemColumn(c.Name) {
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot drop system column %q", c.Name)
	}
	if column == nil || column.Hidden {
		if c.IfExists {
			env.report.notice(pgerror.SuccessfulCompletion, "column %q of relation %q does not exist, skipping",
				c.Name, t.Name)
			return nil
		}
		return catalog.UndefinedColumn(t, c.Name)
	}
	id := column.ID
	if c.NarrowIndexes {
		if err := env.orphanViews(ctx, catalog.ColumnAddress(t.ID, id)); err != nil {
			return err
		}
		if err := a.shrinkIndexes(ctx, id); err != nil {
			return err
		}
	}
	return a.dropPart(ctx, c.Cascade, catalog.ColumnAddress(t.ID, id))
}
