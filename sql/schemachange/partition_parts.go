package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// A partition has its own copy of each index, foreign key and row-level trigger of its parent, whose field Parent has
// the OID of the original. This file creates and drops the copies for a table as a whole, and handles triggers.
// partition_index.go and partition_foreign_key.go handle the others.

// inheritParts gives a new partition the parts of its parent.
func (env *Env) inheritParts(ctx context.Context, parent *catalog.Table, id catalog.ID) error {
	for _, ix := range parent.Keys() {
		if err := env.inheritIndex(ctx, parent, ix, id, false); err != nil {
			return err
		}
	}
	for _, g := range parent.Triggers {
		if err := env.inheritTrigger(ctx, parent, g, id, false); err != nil {
			return err
		}
	}
	for _, f := range parent.ReferencedBy {
		if f.HasActions() {
			if err := env.keyToPartition(ctx, f, id); err != nil {
				return err
			}
		}
	}
	for _, f := range parent.ForeignKeys {
		if f.IsChecked() {
			if err := env.inheritForeignKey(ctx, f, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// releaseParts is called for a table that has been detached from parent. It keeps its foreign keys as its own, and
// loses the parent's triggers and the keys that reference the parent. If check is set, no row may use those.
func (env *Env) releaseParts(ctx context.Context, parent, t *catalog.Table, check bool) error {
	if check {
		if err := env.checkUnreferenced(ctx, parent, t); err != nil {
			return err
		}
	}
	for _, g := range t.Triggers {
		if g.Parent != 0 {
			if err := env.objects.removeTriggerCopy(ctx, t.ID, g.OID); err != nil {
				return err
			}
		}
	}
	for _, f := range t.ReferencedBy {
		if f.ToPartition && keyWithOID(parent.ReferencedBy, f.Parent) != nil {
			if err := env.objects.removeForeignKey(ctx, f); err != nil {
				return err
			}
		}
	}
	for _, f := range t.ForeignKeys {
		if f.Parent == 0 || f.ToPartition {
			continue
		}
		f.Parent = 0
		if err := env.objects.editForeignKey(ctx, f, func(k *catalog.ForeignKey) { k.Parent = 0 }); err != nil {
			return err
		}
		if err := env.keyToAllPartitions(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

// deriveParts creates the copies of the indexes and foreign keys that t has gained since its version old. With only,
// the partitions get no indexes.
func (env *Env) deriveParts(ctx context.Context, old, t *catalog.Table, only bool) error {
	for _, ix := range t.Keys() {
		if t.IsPartitioned() && old.IndexWithOID(ix.OID) == nil {
			if err := env.indexPartitions(ctx, t, ix, only); err != nil {
				return err
			}
		}
	}
	for _, f := range t.ForeignKeys {
		var err error
		was := keyWithOID(old.ForeignKeys, f.OID)
		switch {
		case was == nil:
			err = env.deriveForeignKey(ctx, t, f, only)
		case was.Deferrable != f.Deferrable || was.InitiallyDeferred != f.InitiallyDeferred:
			err = env.passOnDeferral(ctx, t, f)
		}
		if err == nil && was != nil && was.NotValid && !f.NotValid {
			err = env.validateInPartitions(ctx, t, f.OID)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkTriggerInHierarchy refuses the triggers that a table's place in a hierarchy rules out.
func checkTriggerInHierarchy(_ context.Context, s *parser.CreateTrigger, t *catalog.Table, g *catalog.Trigger) error {
	if old := t.Triggers.Named(s.Name); old != nil && old.Parent != 0 && s.Replace {
		return pgerror.Newf(pgerror.DuplicateObject, "trigger %q for relation %q is an internal or a child trigger",
			s.Name, t.Name)
	}
	switch {
	case !g.ForEachRow || len(s.Transitions) == 0:
	case t.IsPartitioned():
		return pgerror.Newf(pgerror.FeatureNotSupported, "%q is a partitioned table", t.Name).
			WithDetail("ROW triggers with transition tables are not supported on partitioned tables.")
	case t.IsPartition():
		return pgerror.New(pgerror.FeatureNotSupported,
			"ROW triggers with transition tables are not supported on partitions")
	case len(t.Parents) > 0:
		return pgerror.New(pgerror.FeatureNotSupported,
			"ROW triggers with transition tables are not supported on inheritance children")
	}
	return nil
}

// triggerPartitions copies a trigger of t to its partitions, if it has any. replace is set for OR REPLACE.
func (env *Env) triggerPartitions(ctx context.Context, t *catalog.Table, g catalog.Trigger, replace bool) error {
	for i := 0; t.IsPartitioned() && i < len(t.Children); i++ {
		if err := env.inheritTrigger(ctx, t, g, t.Children[i], replace); err != nil {
			return err
		}
	}
	return nil
}

// inheritTrigger copies a trigger of parent to one partition, unless it is a statement-level trigger.
func (env *Env) inheritTrigger(
	ctx context.Context, parent *catalog.Table, g catalog.Trigger, id catalog.ID, replace bool,
) error {
	if !g.ForEachRow {
		return nil
	}
	var child *catalog.Table
	err := env.objects.edit(ctx, lock.ShareRowExclusive, id, func(t *catalog.Table) (err error) {
		if err := env.auth.rights.Require(t, catalog.MayTrigger); err != nil {
			return err
		}
		child, g.Parent, g.Comment, g.Columns = t, g.OID, "", t.ColumnsLike(parent, g.Columns)
		if err := env.setTriggerOID(ctx, &parser.CreateTrigger{Name: g.Name, Replace: replace}, t, &g); err != nil {
			return err
		}
		if g.Constraint.OID != 0 {
			g.Constraint.OID, err = env.catalog.NewID(ctx)
		}
		g.When = g.When.For(t, parent)
		t.Triggers.Put(g)
		return err
	})
	if err != nil {
		return err
	}
	return env.triggerPartitions(ctx, child, g, replace)
}

// editTriggerCopies calls change for each copy of a trigger of r in its partitions, at all levels.
func (ds *descriptors) editTriggerCopies(
	ctx context.Context, r catalog.Relation, oid catalog.ID, change func(*catalog.Table, catalog.Trigger) error,
) error {
	parent, ok := r.(*catalog.Table)
	for i := 0; ok && parent.IsPartitioned() && i < len(parent.Children); i++ {
		child, err := ds.catalog.TableByID(ctx, parent.Children[i])
		if err != nil {
			return err
		}
		at := slices.IndexFunc(child.Triggers, func(g catalog.Trigger) bool { return g.Parent == oid })
		if at < 0 {
			continue
		}
		g := child.Triggers[at]
		err = ds.edit(ctx, lock.AccessExclusive, child.ID, func(t *catalog.Table) error { return change(t, g) })
		if err == nil {
			err = ds.editTriggerCopies(ctx, child, g.OID, change)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// passOnFiring applies a subcommand that enables or disables triggers to their copies in the partitions.
func (a *alteration) passOnFiring(c *parser.AlterCommand) {
	if c.Name == "" && !c.UserTriggers { // ALL includes the triggers of foreign keys.
		a.toChildren(func(ctx context.Context, child *alteration) error {
			for _, k := range child.table.KeyTriggers() {
				if k.Key.Parent != 0 {
					*k.Firing = firings[c.Kind]
				}
			}
			if child.table.IsPartitioned() {
				child.passOnFiring(c)
			}
			return nil
		})
	}
	for _, g := range a.table.Triggers {
		if g.ForEachRow && (c.Name == "" || c.Name == g.Name) {
			a.toChildren(func(ctx context.Context, child *alteration) error {
				return child.hierarchyCommand(ctx, &parser.AlterCommand{Kind: c.Kind, Name: g.Name})
			})
		}
	}
}

// removeTriggerCopy removes a trigger that a table has got from its former parent, together with its own copies.
func (ds *descriptors) removeTriggerCopy(ctx context.Context, table, trigger catalog.ID) error {
	return ds.edit(ctx, lock.AccessExclusive, table, func(t *catalog.Table) error {
		t.Triggers.Remove(trigger)
		return ds.editTriggerCopies(ctx, t, trigger, func(partition *catalog.Table, copied catalog.Trigger) error {
			partition.Triggers.Remove(copied.OID)
			return nil
		})
	})
}
