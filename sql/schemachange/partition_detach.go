package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/partition"
)

// DETACH PARTITION CONCURRENTLY takes two steps, as in PostgreSQL, and blocks no statement on the parent. A separate
// transaction marks the partition as being detached, which hides it from new statements. When the transactions that
// used the parent before have ended, the statement's own transaction locks the partition and removes the link. If that
// does not happen, the mark stays until DETACH PARTITION FINALIZE.

// detachPartition implements all forms of DETACH PARTITION.
func (env *Env) detachPartition(ctx context.Context, parent *catalog.Table, c *parser.AlterCommand) (err error) {
	online := c.Concurrently || c.Kind == parser.FinalizeDetach
	if !online {
		if parent, err = env.objects.lockTable(ctx, parent); err != nil {
			return err
		}
	}
	r, err := env.catalog.Unlocked().Relation(ctx, nameOf(c.Other))
	if err == nil && r == nil {
		_, err = env.existingRelation(ctx, c.Other)
		return cmp.Or(err, error(catalog.UndefinedTable(nameOf(c.Other))))
	}
	if err != nil {
		return err
	}
	child, _ := r.(*catalog.Table)
	switch {
	case !slices.Contains(parent.Children, r.Head().ID):
		return pgerror.Newf(pgerror.UndefinedTable, "relation %q is not a partition of relation %q", r.Head().Name,
			parent.Name)
	case c.Kind == parser.FinalizeDetach && parent.Detaching() != child.ID:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "cannot complete detaching partition %q", child.Name).
			WithDetail("There's no pending concurrent detach.")
	case c.Concurrently:
		err = env.beginDetach(ctx, parent, child)
	}
	if err != nil {
		return err
	}
	if child, err = env.objects.lockTable(ctx, child); err != nil {
		return err
	}
	if online && parent.Partitioning.Strategy != catalog.ByHash {
		if child, err = env.keepBoundsAsCheck(ctx, child); err != nil {
			return err
		}
	}
	attached := catalog.Clone(child)
	authors, err := env.catalog.AuthorsOf(ctx, env.catalog.Unlocked(), parent)
	if err != nil {
		return err
	}
	Disown(catalog.Clone(parent), child, authors)
	if err := env.passOnIdentities(ctx, attached, child); err != nil {
		return err
	}
	for _, ix := range child.Keys() {
		ix.Parent = 0
	}
	if err := env.catalog.Write(ctx, child); err != nil {
		return err
	}
	if err := env.catalog.Amend(ctx, parent.ID, func(n *catalog.Table) error {
		removeChild(n, child.ID)
		return nil
	}); err != nil {
		return err
	}
	return env.releaseParts(ctx, parent, child, !online)
}

// beginDetach marks a partition as being detached, and waits for the transactions that may still use it.
func (env *Env) beginDetach(ctx context.Context, parent, child *catalog.Table) error {
	if parent.Partitioning.Default != 0 {
		return pgerror.New(pgerror.ObjectNotInPrerequisiteState,
			"cannot detach partitions concurrently when a default partition exists")
	}
	if other := parent.Detaching(); other != 0 {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"partition %q already pending detach in partitioned table \"%s.%s\"", env.objects.tableName(ctx, other),
			env.objects.schemaName(parent.Schema), parent.Name).
			WithHint("Use ALTER TABLE ... DETACH PARTITION ... FINALIZE to complete the pending detach operation.")
	}
	unlocked := env.catalog.Locker().Savepoint()
	if err := env.awaitReferencingWriters(ctx, child); err != nil {
		return err
	}
	version, err := env.tx.stepOnline(ctx, DetachingPartition, parent.ID,
		func(ctx context.Context, x *catalog.Transaction, n *catalog.Table) error {
			n.SetDetaching(child.ID)
			if err := x.WriteKeepingFence(ctx, n); err != nil {
				return err
			}
			// Once this transaction has committed, no new row can reference the partition.
			side := NewEnv(Config{Txn: x.Txn(), Catalog: x, Manager: env.tx.manager, DB: env.tx.db, Types: env.types})
			return side.checkUnreferenced(ctx, n, child)
		})
	if err == nil {
		err = env.catalog.ReleaseLocks(ctx, unlocked)
	}
	if err == nil {
		err = env.catalog.WaitForVersion(ctx, parent.ID, version)
	}
	if err != nil {
		return err
	}
	return env.tx.kv.MoveToPresent(ctx)
}

// awaitReferencingWriters locks the tables that reference a partition in Share mode. The separate transaction that
// checks their rows then need not wait, which neither deadlock detection nor pg_locks would attribute to the session.
func (env *Env) awaitReferencingWriters(ctx context.Context, t *catalog.Table) error {
	for _, f := range t.ReferencedBy {
		root, err := env.catalog.Unlocked().TableByID(ctx, f.Table)
		if err != nil {
			return err
		}
		family, err := catalog.Family(ctx, env.catalog.Unlocked(), root)
		for i := 0; i < len(family) && err == nil; i++ {
			err = env.catalog.LockTable(ctx, catalog.TableUse{ID: family[i].ID, Mode: lock.Share})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keepBoundsAsCheck adds a check constraint for the bounds of a locked partition, and returns a clone of the result.
func (env *Env) keepBoundsAsCheck(ctx context.Context, t *catalog.Table) (*catalog.Table, error) {
	text, err := partition.Constraint(ctx, env.catalog.Unlocked(), t, bind.StoreConstant)
	if err != nil || text == "" {
		return t, err
	}
	add := []parser.AlterCommand{{Kind: parser.AddConstraint,
		Constraint: &parser.Constraint{Kind: parser.Check, Expression: bind.StoredNode(text)}}}
	if err := env.withoutPositions().alterChild(ctx, t, add, func(ctx context.Context, a *alteration) error {
		err := a.hierarchyCommand(ctx, &add[0])
		a.checksToValidate = nil // The partition constraint guarantees it.
		return err
	}); err != nil {
		return nil, err
	}
	return env.objects.cloneTable(ctx, t.ID)
}

// refuseDetaching returns error 55000 if t is a partition that is being detached.
func (env *Env) refuseDetaching(ctx context.Context, t *catalog.Table) error {
	if !t.IsPartition() {
		return nil
	}
	parent, err := env.catalog.Unlocked().TableByID(ctx, t.Parents[0])
	if err == nil && parent.Detaching() == t.ID {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "cannot alter partition %q with an incomplete detach",
			t.Name).
			WithHint("Use ALTER TABLE ... DETACH PARTITION ... FINALIZE to complete the pending detach operation.")
	}
	return err
}
