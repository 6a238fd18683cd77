package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/types"
)

// A foreign key from or to a partitioned table has the same copies as in PostgreSQL:
//
//   - Each partition of the referencing table has one that references the original's table. Writes to the partition
//     check it.
//   - The referencing table has one for each partition of the referenced table, which has ToPartition set. Writes to
//     that partition run its actions.

func keyWithOID(keys []catalog.ForeignKey, oid catalog.ID) *catalog.ForeignKey {
	if i := slices.IndexFunc(keys, func(f catalog.ForeignKey) bool { return f.OID == oid }); i >= 0 {
		return &keys[i]
	}
	return nil
}

func foreignKeyNamed(t *catalog.Table, name string) *catalog.ForeignKey {
	if i := slices.IndexFunc(t.ForeignKeys, func(f catalog.ForeignKey) bool { return f.Name == name }); i >= 0 {
		return &t.ForeignKeys[i]
	}
	return nil
}

// editForeignKey changes a foreign key in both its tables. If they do not have it yet, it adds f first.
func (ds *descriptors) editForeignKey(
	ctx context.Context, f catalog.ForeignKey, change func(*catalog.ForeignKey),
) error {
	edit := func(keys *[]catalog.ForeignKey) error {
		if keyWithOID(*keys, f.OID) == nil {
			*keys = append(*keys, f)
		}
		change(keyWithOID(*keys, f.OID))
		return nil
	}
	err := ds.edit(ctx, lock.ShareRowExclusive, f.Table, func(t *catalog.Table) error {
		return edit(&t.ForeignKeys)
	})
	if err != nil {
		return err
	}
	return ds.edit(ctx, lock.ShareRowExclusive, f.ReferencedTable, func(t *catalog.Table) error {
		return edit(&t.ReferencedBy)
	})
}

// addDerivedKey stores a copy of a key under a new OID. It keeps the name unless the referencing table t has it.
func (env *Env) addDerivedKey(ctx context.Context, t *catalog.Table, f *catalog.ForeignKey) (err error) {
	f.Parent, f.Comment, f.Firing = f.OID, "", catalog.KeyFiring{}
	if constraintNames(t)[f.Name] {
		if f.Name, err = env.newNamer(t.Schema).constraint(
			ctx, t.Name, columnPart(t.ColumnNames(f.Columns)), "fkey",
		); err != nil {
			return err
		}
	}
	if f.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	return env.objects.editForeignKey(ctx, *f, func(*catalog.ForeignKey) {})
}

// deriveForeignKey creates all copies of a new foreign key of t.
func (env *Env) deriveForeignKey(ctx context.Context, t *catalog.Table, f catalog.ForeignKey, only bool) error {
	if t.IsPartitioned() && only {
		return wrongObject("cannot use ONLY for foreign key on partitioned table %q referencing relation %q",
			t.Name, env.objects.tableName(ctx, f.ReferencedTable))
	}
	err := env.keyToAllPartitions(ctx, f)
	for i := 0; err == nil && t.IsPartitioned() && i < len(t.Children); i++ {
		err = env.inheritForeignKey(ctx, f, t.Children[i])
	}
	return err
}

// keyToAllPartitions creates the copies of f for the partitions of the table that it references, if there are any.
func (env *Env) keyToAllPartitions(ctx context.Context, f catalog.ForeignKey) error {
	t, err := env.catalog.TableByID(ctx, f.ReferencedTable)
	if err != nil || !t.IsPartitioned() {
		return err
	}
	ids, err := partition.Prune(t)
	for i := 0; err == nil && i < len(ids); i++ {
		err = env.keyToPartition(ctx, f, ids[i])
	}
	return err
}

// keyToPartition creates the copies of f for one partition of the table that it references.
func (env *Env) keyToPartition(ctx context.Context, f catalog.ForeignKey, id catalog.ID) error {
	tables, err := env.objects.tables(ctx, f.Table, f.ReferencedTable, id)
	if err != nil {
		return err
	}
	referencing, parent, child := tables[0], tables[1], tables[2]
	ix, err := catalog.IndexOfPartition(ctx, env.catalog, child, parent.ID, parent.Index(f.ReferencedIndex).OID)
	if err != nil {
		return err
	}
	f.ToPartition, f.ReferencedTable, f.ReferencedIndex = true, id, ix.ID
	f.ReferencedColumns = child.ColumnsLike(parent, f.ReferencedColumns)
	if err := env.addDerivedKey(ctx, referencing, &f); err != nil {
		return err
	}
	return env.keyToAllPartitions(ctx, f)
}

// inheritForeignKey attaches a foreign key of a partition to the key f of its parent. If none fits, it creates one and
// checks the partition's rows, unless f is NOT VALID.
func (env *Env) inheritForeignKey(ctx context.Context, f catalog.ForeignKey, id catalog.ID) error {
	tables, err := env.objects.tables(ctx, f.Table, id)
	if err != nil {
		return err
	}
	t := tables[1]
	f.Table, f.Columns = id, t.ColumnsLike(tables[0], f.Columns)
	for _, own := range t.ForeignKeys {
		if own.Parent != 0 || (own.NotValid && !f.NotValid) || !sameForeignKey(&own, &f) {
			continue
		}
		for _, o := range t.ForeignKeys { // From now on, the actions of the parent's key cover this table.
			if o.Parent == own.OID && err == nil {
				err = env.objects.removeForeignKey(ctx, o)
			}
		}
		if err != nil {
			return err
		}
		return env.objects.editForeignKey(ctx, own, func(k *catalog.ForeignKey) { k.Parent = f.OID })
	}
	if err := env.addDerivedKey(ctx, t, &f); err != nil {
		return err
	}
	if tables, err = env.objects.tables(ctx, id, f.ReferencedTable); err != nil {
		return err
	}
	t = tables[0]
	if !t.IsPartitioned() {
		if f.NotValid {
			return nil
		}
		return env.checkForeignKey(ctx, t, env.tx.canUseSeparateTxns(t) &&
			env.tx.canUseSeparateTxns(tables[1]), tables[1], &f)
	}
	for i := 0; err == nil && i < len(t.Children); i++ {
		err = env.inheritForeignKey(ctx, f, t.Children[i])
	}
	return err
}

// validateInPartitions validates the copies that the partitions of t have of one of its foreign keys.
func (env *Env) validateInPartitions(ctx context.Context, t *catalog.Table, key catalog.ID) error {
	if !t.IsPartitioned() {
		return nil
	}
	for _, id := range t.Children {
		if _, err := env.awaitTable(ctx, id); err != nil {
			return err
		}
		child, err := env.objects.cloneTable(ctx, id)
		if err != nil {
			return err
		}
		for _, f := range child.ForeignKeys {
			if f.Parent == key && err == nil {
				err = env.validateOnline(ctx, id, f.Name)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func sameForeignKey(a, b *catalog.ForeignKey) bool {
	return a.ReferencedTable == b.ReferencedTable && slices.Equal(a.Columns, b.Columns) &&
		slices.Equal(a.ReferencedColumns, b.ReferencedColumns) && a.OnDelete == b.OnDelete &&
		a.OnUpdate == b.OnUpdate &&
		a.MatchFull == b.MatchFull && a.Deferrable == b.Deferrable && a.InitiallyDeferred == b.InitiallyDeferred
}

// derivedKeys returns the direct copies of a foreign key, whose own tables may have been dropped.
func (ds *descriptors) derivedKeys(ctx context.Context, f catalog.ForeignKey) (keys []catalog.ForeignKey, _ error) {
	for _, id := range slices.Compact([]catalog.ID{f.Table, f.ReferencedTable}) {
		r, err := ds.catalog.RelationByID(ctx, id)
		if err != nil {
			return nil, err
		}
		if t, ok := r.(*catalog.Table); ok {
			for _, k := range slices.Concat(t.ForeignKeys, t.ReferencedBy) {
				if k.Parent == f.OID && keyWithOID(keys, k.OID) == nil {
					keys = append(keys, k)
				}
			}
		}
	}
	return keys, nil
}

// removeDerivedKeys removes all copies of a foreign key.
func (ds *descriptors) removeDerivedKeys(ctx context.Context, f catalog.ForeignKey) error {
	keys, err := ds.derivedKeys(ctx, f)
	for i := 0; err == nil && i < len(keys); i++ {
		err = ds.removeForeignKey(ctx, keys[i])
	}
	return err
}

// passOnDeferral applies ALTER CONSTRAINT to the copies of a foreign key of t.
func (env *Env) passOnDeferral(ctx context.Context, t *catalog.Table, f catalog.ForeignKey) error {
	if t != nil && f.Parent != 0 {
		return env.cannotAlterDerivedKey(ctx, t, f)
	}
	keys, err := env.objects.derivedKeys(ctx, f)
	for i := 0; err == nil && i < len(keys); i++ {
		k := &keys[i]
		k.Deferrable, k.InitiallyDeferred = f.Deferrable, f.InitiallyDeferred
		err = env.objects.editForeignKey(ctx, *k, func(n *catalog.ForeignKey) {
			n.Deferrable, n.InitiallyDeferred = f.Deferrable, f.InitiallyDeferred
		})
		if err == nil {
			err = env.passOnDeferral(ctx, nil, *k)
		}
	}
	return err
}

func (env *Env) cannotAlterDerivedKey(ctx context.Context, t *catalog.Table, f catalog.ForeignKey) error {
	ancestors, err := catalog.Ancestors(ctx, env.catalog, t)
	if err != nil {
		return err
	}
	original, owner := &f, t
	for _, a := range append([]*catalog.Table{t}, ancestors...) {
		for k := keyWithOID(a.ForeignKeys, original.Parent); k != nil; k = keyWithOID(a.ForeignKeys, original.Parent) {
			original, owner = k, a
		}
	}
	return pgerror.Newf(pgerror.Internal, "cannot alter constraint %q on relation %q", f.Name, t.Name).
		WithDetail("Constraint %q is derived from constraint %q of relation %q.", f.Name, original.Name, owner.Name).
		WithHint("You may alter the constraint it derives from, instead.")
}

// checkUnreferenced verifies that no row references the partition t through its parent.
func (env *Env) checkUnreferenced(ctx context.Context, parent, t *catalog.Table) error {
	for _, f := range t.ReferencedBy {
		if f.ToPartition && keyWithOID(parent.ReferencedBy, f.Parent) != nil {
			if err := env.checkKeyUnused(ctx, parent, t, f); err != nil {
				return err
			}
		}
	}
	return nil
}

func (env *Env) checkKeyUnused(ctx context.Context, parent, t *catalog.Table, f catalog.ForeignKey) error {
	tables, err := env.objects.tables(ctx, f.Table, t.ID)
	if err != nil {
		return err
	}
	root, storing := tables[0], tables[:1:1]
	if root.IsPartitioned() {
		if storing, err = catalog.Family(ctx, env.catalog, root); err != nil {
			return err
		}
	}
	has := func(id catalog.ID) bool {
		return slices.ContainsFunc(storing, func(s *catalog.Table) bool { return s.ID == id })
	}
	if has(parent.ID) && !has(t.ID) {
		// The detached table keeps the key, so its rows must not reference each other either.
		detached, err := catalog.Family(ctx, env.catalog, t)
		if err != nil {
			return err
		}
		storing = append(storing, detached...)
	}
	for _, referencing := range storing {
		if referencing.IsPartitioned() {
			continue
		}
		if referencing, err = env.objects.lockTableIn(ctx, lock.Share, referencing); err != nil {
			return err
		}
		if err := env.deleteExpired(ctx, referencing); err != nil {
			return err
		}
		key := f
		key.Columns = referencing.ColumnsLike(root, key.Columns)
		match, err := env.newKeyMatcher(referencing, tables[1], &key, true, func(row []types.Datum) error {
			e := pgerror.Newf(pgerror.ForeignKeyViolation, "removing partition %q violates foreign key constraint %q",
				t.Name, f.Name).
				WithDetail("Key %s is still referenced from table %q.",
					env.keyText(referencing, key.Columns, row, false), root.Name)
			e.Schema, e.Table, e.Constraint = env.objects.schemaName(root.Schema), root.Name, f.Name
			return e
		})
		if err == nil {
			err = env.matchRows(ctx, referencing, false, &key, match)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
