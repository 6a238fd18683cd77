package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
)

// shareIdentity gives the column of a partition the identity of its parent's column, or removes the one that it has
// shared.
func shareIdentity(column, parent *catalog.Column) {
	if parent.Identity != catalog.NoIdentity {
		column.Identity, column.Default, column.SharedSequence = parent.Identity, parent.Default, parent.Sequence()
	} else if column.SharedSequence != 0 {
		column.Identity, column.Default, column.SharedSequence = catalog.NoIdentity, "", 0
	}
}

// passOnIdentities applies shareIdentity to the partitions of t at all levels, if its identities differ from those of
// its version old.
func (env *Env) passOnIdentities(ctx context.Context, old, t *catalog.Table) error {
	isChanged := func(c *catalog.Column) bool {
		was := cmp.Or(old.Column(c.ID), &catalog.Column{})
		return c.Identity != was.Identity || (c.Identity != catalog.NoIdentity && c.Sequence() != was.Sequence())
	}
	if !t.IsPartitioned() || !slices.ContainsFunc(t.VisibleColumns(), isChanged) {
		return nil
	}
	for _, id := range t.Children {
		before, err := env.catalog.TableByID(ctx, id)
		if err != nil {
			return err
		}
		child, err := env.objects.lockTable(ctx, before)
		if err != nil {
			return err
		}
		for _, c := range t.VisibleColumns() {
			shareIdentity(child.ColumnNamed(c.Name), c)
		}
		err = env.catalog.Write(ctx, child)
		if err == nil {
			err = env.passOnIdentities(ctx, before, child)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkIdentityCommand refuses to change the identity of only a part of a partitioned table.
func (a *alteration) checkIdentityCommand(kind parser.AlterCommandKind) error {
	action := "drop identity from a column"
	switch kind {
	case parser.AddIdentity:
		action = "add identity to a column"
	case parser.SetIdentity:
		action = "change identity column"
	}
	switch {
	case a.table.IsPartitioned() && a.only:
		return invalidTable("cannot %s of only the partitioned table", action).
			WithHint("Do not specify the ONLY keyword.")
	case a.table.IsPartition():
		return invalidTable("cannot %s of a partition", action)
	}
	return nil
}
