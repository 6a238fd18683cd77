package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
)

// The lock modes of schema changes follow section 13.3.1 of PostgreSQL's manual. docs/reference/isolation.md lists
// them.

// queue waits for concurrent schema changes of the tables that a statement names, and keeps later ones out. It must run
// before the statement resolves the names, which could otherwise deadlock with such a change (see
// catalog.Transaction.QueueForChange).
func (env *Env) queue(ctx context.Context, statement parser.Node) error {
	in := func(mode lock.Mode, related bool, tables ...parser.TableName) error {
		names := make([]catalog.Name, len(tables))
		for i, t := range tables {
			names[i] = nameOf(t)
		}
		return env.catalog.QueueForChange(ctx, mode, related, names...)
	}
	switch s := statement.(type) {
	case *parser.CreateTable:
		if s.PartitionOf != nil {
			if err := in(lock.AccessExclusive, false, *s.PartitionOf); err != nil {
				return err
			}
		}
		if err := in(lock.ShareRowExclusive, false, s.Inherits...); err != nil {
			return err
		}
		return in(lock.ShareRowExclusive, false, referencedTables(s.Constraints, s.Columns)...)
	case *parser.CreateIndex:
		if s.Concurrently {
			return in(lock.ShareUpdateExclusive, false, s.Table)
		}
		return in(lock.Share, false, s.Table)
	case *parser.Reindex:
		if isRelationKind(s.Kind) {
			return in(reindexMode(s), false, s.Name)
		}
	case *parser.Cluster:
		if s.Table != nil { // it moves no rows, so it need not exclude readers or writers
			return in(lock.ShareUpdateExclusive, false, *s.Table)
		}
	case *parser.CreateStatistics:
		return in(lock.ShareUpdateExclusive, false, s.Table)
	case *parser.Comment:
		if isRelationKind(s.Kind) && s.Kind != parser.ObjectIndex {
			return in(lock.ShareUpdateExclusive, false, s.Name)
		}
	case *parser.CreateTrigger:
		return in(lock.ShareRowExclusive, false, s.Table)
	case *parser.CreateRule:
		return in(lock.AccessExclusive, false, s.Table)
	case *parser.CreatePolicy:
		return in(lock.AccessExclusive, false, s.Table)
	case *parser.AlterPolicy:
		return in(lock.AccessExclusive, false, s.Table)
	case *parser.RefreshView:
		return in(refreshMode(s), false, s.Name)
	case *parser.Drop:
		if s.Concurrently {
			return in(lock.ShareUpdateExclusive, false, s.Names()...)
		}
		if isRelationKind(s.Kind) {
			return in(lock.AccessExclusive, s.Kind == parser.ObjectTable, s.Names()...)
		}
	case *parser.Truncate:
		return in(lock.AccessExclusive, s.Cascade, s.Tables...)
	case *parser.AlterTable:
		if err := in(alterMode(s.Commands), false, s.Table); err != nil {
			return err
		}
		if onlySetsFiring(s) {
			return env.lockFiringRun(ctx, s)
		}
		var constraints []*parser.Constraint
		var columns []*parser.ColumnDefinition
		for _, c := range s.Commands {
			if c.Constraint != nil {
				constraints = append(constraints, c.Constraint)
			}
			if c.Column != nil {
				columns = append(columns, c.Column)
			}
		}
		return in(lock.ShareRowExclusive, false, referencedTables(constraints, columns)...)
	case *parser.Rename:
		if s.Kind == parser.ObjectIndex {
			return in(lock.ShareRowExclusive, false, s.Name)
		}
		if isRelationKind(s.Kind) {
			return in(lock.AccessExclusive, false, s.Name)
		}
	case *parser.SetSchema:
		if isRelationKind(s.Kind) {
			return in(lock.AccessExclusive, false, s.Name)
		}
	}
	return nil
}

// onlySetsFiring reports whether a statement does nothing but enable or disable triggers.
func onlySetsFiring(s *parser.AlterTable) bool {
	return !slices.ContainsFunc(s.Commands, func(c parser.AlterCommand) bool {
		_, setsFiring := firings[c.Kind]
		return !setsFiring
	})
}

// lockFiringRun locks the tables of a run of statements that begins with s and only enables or disables triggers.
// Programs that load data send such a statement for every table in one query string. Locking is most of their cost,
// because it waits for all nodes, and it costs about the same for many tables as for one. The statements read no rows
// and rename nothing, so they would lock the same tables a moment later.
//
// The run ends before a statement that is going to fail, so that no table of another owner is locked.
func (env *Env) lockFiringRun(ctx context.Context, s *parser.AlterTable) error {
	var names []catalog.Name
	extend := func(n parser.Node) bool {
		s, ok := n.(*parser.AlterTable)
		if !ok || s.Kind != parser.ObjectTable || !onlySetsFiring(s) {
			return false
		}
		t := env.ownTable(ctx, nameOf(s.Table))
		if t == nil || env.catalog.HasSchemaLock(t.ID) {
			return false
		}
		names = append(names, nameOf(s.Table))
		return true
	}
	if env.following != nil && extend(s) {
		env.following(extend)
	}
	if len(names) < 2 {
		return nil
	}
	if err := env.catalog.QueueForChange(ctx, lock.ShareRowExclusive, false, names...); err != nil {
		return err
	}
	var tables []catalog.Relation
	for _, name := range names { // They may mean other tables after the wait.
		if t := env.ownTable(ctx, name); t != nil {
			tables = append(tables, t)
		}
	}
	return env.catalog.LockForSchemaChange(ctx, lock.ShareRowExclusive, tables...)
}

// ownTable returns the table of a name without locking it, or nil unless it exists and the user owns it. It drops
// errors, which the statement that has the name reports.
func (env *Env) ownTable(ctx context.Context, name catalog.Name) *catalog.Table {
	r, _ := env.catalog.Unlocked().Relation(ctx, name)
	if t, ok := r.(*catalog.Table); ok && !t.IsVirtual() && env.auth.rights.Owns(t) {
		return t
	}
	return nil
}

// isRelationKind reports whether the name of an object of this kind is that of a table, a view or an index.
func isRelationKind(k parser.ObjectKind) bool {
	return k == parser.ObjectTable || k == parser.ObjectIndex || k == parser.ObjectMaterializedView ||
		k == parser.ObjectForeignTable || k == parser.ObjectView || k.IsPartOfRelation()
}

// referencedTables returns the tables that new foreign keys reference.
func referencedTables(
	constraints []*parser.Constraint, columns []*parser.ColumnDefinition,
) (tables []parser.TableName) {
	add := func(all []*parser.Constraint) {
		for _, c := range all {
			if c.References != nil {
				tables = append(tables, *c.References)
			}
		}
	}
	add(constraints)
	for _, c := range columns {
		add(c.Constraints)
	}
	return tables
}

// alterMode returns the strongest mode that the subcommands of ALTER TABLE need.
func alterMode(commands []parser.AlterCommand) lock.Mode {
	mode := lock.ShareUpdateExclusive
	for _, c := range commands {
		switch _, setsFiring := firings[c.Kind]; {
		case changesExpiry(&c), changesTenant(&c), declares(&c),
			slices.ContainsFunc(inheritedOptions(&c), isAuditOption):
			return lock.AccessExclusive
		case c.Kind == parser.ValidateConstraint, c.Kind == parser.SetStatistics:
		case c.Kind == parser.SetColumnOptions, c.Kind == parser.ResetColumnOptions:
		case c.Kind == parser.SetStorageOptions, c.Kind == parser.ResetStorageOptions, c.Kind == parser.ClusterOn:
		case c.Concurrently, c.Kind == parser.FinalizeDetach:
		case c.Kind == parser.AddConstraint && c.Constraint.Kind == parser.ForeignKey, setsFiring,
			c.Kind == parser.AttachPartition:
			mode = lock.ShareRowExclusive
		default:
			return lock.AccessExclusive
		}
	}
	return mode
}

func refreshMode(s *parser.RefreshView) lock.Mode {
	if s.Concurrently {
		return lock.Exclusive
	}
	return lock.AccessExclusive
}

// reindexMode returns the lock mode of REINDEX. PostgreSQL locks the table in Share mode and the index in
// AccessExclusive mode, which blocks every query for which the planner considers the index.
func reindexMode(s *parser.Reindex) lock.Mode {
	if s.Concurrently {
		return lock.ShareUpdateExclusive
	}
	return lock.AccessExclusive
}
