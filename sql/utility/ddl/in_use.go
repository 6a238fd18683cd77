package ddl

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/dialect"
)

// checkWritersUnaffected returns error 55006 if a schema change in a routine has changed how a table is stored while a
// statement that waits for the routine is writing to it. refuseTablesInUse catches the statements that name the table.
// This catches the others, such as DROP … CASCADE, REINDEX SCHEMA, and ALTER TYPE of a column's type.
func (ch *Changer) checkWritersUnaffected(ctx context.Context, n parser.Node) error {
	for _, used := range ch.Tx.Callers.TriggerTables() {
		r, err := ch.Tx.Catalog.Unlocked().RelationByID(ctx, used.ID)
		if err != nil {
			return err
		}
		if used.View != nil && r != nil { // A view has no storage that could change.
			continue
		}
		sameIndex := func(a, b catalog.Index) bool { return a.ID == b.ID }
		if t, ok := r.(*catalog.Table); !ok || t.Primary.ID != used.Primary.ID ||
			!slices.EqualFunc(t.Indexes, used.Indexes, sameIndex) ||
			!slices.Equal(t.MaintainedViews, used.MaintainedViews) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot %s because %q is being used by active queries in this session", dialect.DDLName(n), used.Name)
		}
	}
	return nil
}

// refuseTablesInUse returns error 55006 if a schema change would alter a table that a running statement, an open cursor
// or a portal of the session uses, or that has pending constraint checks.
func (ch *Changer) refuseTablesInUse(ctx context.Context, n parser.Node) error {
	read, plans := ch.Portals.TablesInUse()
	if ch.Tx.Deferred.IsEmpty() && len(read) == 0 {
		// Nothing can be in use, so return before resolving the table names. Resolving them would register this
		// transaction as a user of the tables before the schema change has queued for its locks on them.
		return nil
	}
	var tables []parser.TableName
	what := ""
	switch n := n.(type) {
	case *parser.AlterTable:
		tables, what = []parser.TableName{n.Table}, "ALTER TABLE"
	case *parser.CreateIndex:
		tables, what = []parser.TableName{n.Table}, "CREATE INDEX"
	case *parser.CreateTable:
		if n.PartitionOf != nil {
			tables, what = []parser.TableName{*n.PartitionOf}, "CREATE TABLE .. PARTITION OF"
		}
	case *parser.Truncate:
		tables, what = n.Tables, "TRUNCATE"
	case *parser.RefreshView:
		tables, what = []parser.TableName{n.Name}, "REFRESH MATERIALIZED VIEW"
	case *parser.Cluster:
		if n.Table != nil {
			tables, what = []parser.TableName{*n.Table}, "CLUSTER"
		}
	case *parser.Reindex:
		if n.Kind == parser.ObjectIndex {
			return ch.refuseIndexesInUse(ctx, plans, "REINDEX INDEX", n.Name)
		}
	case *parser.Drop:
		switch n.Kind {
		case parser.ObjectTable, parser.ObjectMaterializedView:
			tables, what = n.Names(), "DROP TABLE"
		case parser.ObjectIndex:
			return ch.refuseIndexesInUse(ctx, plans, "DROP INDEX", n.Names()...)
		}
	}
	var changed []catalog.Relation
	for _, name := range tables {
		r, err := ch.Tx.Catalog.Relation(ctx, catalog.Name{
			Database: name.Database, Schema: name.Schema, Object: name.Name,
		})
		if err != nil {
			return err
		}
		if r == nil {
			continue
		}
		referenced, err := ch.referencedByDroppedKeys(ctx, r, n)
		if err != nil {
			return err
		}
		members, err := ch.changedWith(ctx, r, n)
		if err != nil {
			return err
		}
		changed = slices.Concat(changed, []catalog.Relation{r}, referenced, members)
	}
	read, err := ch.WithMembers(ctx, read)
	if err != nil {
		return err
	}
	for _, r := range changed {
		if slices.ContainsFunc(read, func(t *catalog.Table) bool { return t.ID == r.Head().ID }) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot %s %q because it is being used by active queries in this session", what, r.Head().Name)
		}
		if ch.Tx.Deferred.HasPending(r.Head().ID) {
			return pgerror.Newf(pgerror.ObjectInUse, "cannot %s %q because it has pending trigger events", what,
				r.Head().Name)
		}
	}
	return nil
}

// refuseIndexesInUse returns error 55006 if one of the plans of the session's open portals reads one of the indexes.
func (ch *Changer) refuseIndexesInUse(
	ctx context.Context, plans []*plan.Plan, what string, names ...parser.TableName,
) error {
	for _, n := range names {
		name := catalog.Name{Database: n.Database, Schema: n.Schema, Object: n.Name, MySQL: n.MySQL}
		t, ix, err := ch.Tx.Catalog.Unlocked().Index(ctx, name)
		if err != nil {
			return err
		}
		if t != nil && slices.ContainsFunc(plans, func(p *plan.Plan) bool { return readsIndex(p.Root, t, ix) }) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot %s %q because it is being used by active queries in this session", what, ix.Name)
		}
	}
	return nil
}

// readsIndex reports whether a plan reads a secondary index.
func readsIndex(n plan.Node, t *catalog.Table, ix *catalog.Index) bool {
	reads := false
	switch n := n.(type) {
	case *plan.Scan:
		reads = n.Table.ID == t.ID && n.Index.ID == ix.ID
	case *plan.Append:
		reads = slices.Contains(t.Parents, n.Table.ID) || t.ID == n.Table.ID
	case *plan.LookupJoin:
		reads = n.Table.ID == t.ID && n.Index.ID == ix.ID
	}
	return (reads && ix.ID != t.Primary.ID) ||
		slices.ContainsFunc(n.Inputs(), func(input plan.Node) bool { return readsIndex(input, t, ix) })
}

// referencedByDroppedKeys handles the case that n is an ALTER TABLE … DROP CONSTRAINT that drops foreign keys of r. It
// returns the tables that those foreign keys reference, and nil for any other statement.
func (ch *Changer) referencedByDroppedKeys(
	ctx context.Context, r catalog.Relation, n parser.Node,
) (referenced []catalog.Relation, _ error) {
	alter, isAlter := n.(*parser.AlterTable)
	t, isTable := r.(*catalog.Table)
	if !isAlter || !isTable {
		return nil, nil
	}
	for _, f := range t.ForeignKeys {
		drops := func(c parser.AlterCommand) bool { return c.Kind == parser.DropConstraint && c.Name == f.Name }
		if slices.ContainsFunc(alter.Commands, drops) {
			other, err := ch.Tx.Catalog.TableByID(ctx, f.ReferencedTable)
			if err != nil {
				return nil, err
			}
			referenced = append(referenced, other)
		}
	}
	return referenced, nil
}

// changedWith returns the tables whose rows or indexes a schema change of r may alter along with those of r: the
// descendants, or the partition that ALTER TABLE attaches or detaches.
func (ch *Changer) changedWith(ctx context.Context, r catalog.Relation, n parser.Node) ([]catalog.Relation, error) {
	if alter, ok := n.(*parser.AlterTable); ok && len(alter.Commands) > 0 && alter.Commands[0].Other.Name != "" {
		name := alter.Commands[0].Other
		var err error
		if r, err = ch.Tx.Catalog.Unlocked().Relation(ctx,
			catalog.Name{Schema: name.Schema, Object: name.Name}); err != nil {
			return nil, err
		}
	}
	t, ok := r.(*catalog.Table)
	if _, creates := n.(*parser.CreateTable); !ok || creates {
		return nil, nil
	}
	family, err := catalog.Family(ctx, ch.Tx.Catalog.Unlocked(), t)
	changed := make([]catalog.Relation, len(family))
	for i, member := range family {
		changed[i] = member
	}
	return changed, err
}

// WithMembers adds the members of the hierarchies among tables, any of which the statements that use them may open.
func (ch *Changer) WithMembers(ctx context.Context, tables []*catalog.Table) ([]*catalog.Table, error) {
	for _, t := range tables {
		if t.Hierarchy != nil {
			family, err := catalog.Family(ctx, ch.Tx.Catalog.Unlocked(), t.Named())
			if err != nil {
				return nil, err
			}
			tables = append(tables, family[1:]...)
		}
	}
	return tables, nil
}
