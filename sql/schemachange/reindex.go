package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/pgcatalog"
)

// REINDEX writes an index again from the rows of its table, under a new index ID, and has the old entries deleted
// afterwards. The index keeps its OID, name, comment and constraint. The primary index is not rebuilt, because it is
// where the rows are stored.

// reindexTarget is a table and the OIDs of its indexes to rebuild. OIDs are used because index IDs change.
type reindexTarget struct {
	table   *catalog.Table
	indexes []catalog.ID
}

func (env *Env) reindex(ctx context.Context, s *parser.Reindex) error {
	if err := checkTablespace(s.Tablespace); err != nil {
		return err
	}
	targets, err := env.reindexTargets(ctx, s)
	if err == nil && (s.Kind == parser.ObjectIndex || s.Kind == parser.ObjectTable) {
		targets, err = env.withPartitions(ctx, targets, s.Kind == parser.ObjectTable)
	}
	if err != nil {
		return err
	}
	return env.rebuildTargets(ctx, s, targets)
}

// RetrainIndex rebuilds a vector index online if its centroids no longer suit the table. It checks no privileges.
func (env *Env) RetrainIndex(ctx context.Context, t *catalog.Table, ix *catalog.Index) error {
	env.auth.rights = catalog.SuperuserRights()
	trainer, err := env.sampleVectors(ctx, t, ix, true)
	if err != nil {
		return err
	}
	stale, err := trainer.IsStale(env.types)
	if err != nil || !stale {
		return err
	}
	return env.RebuildIndex(ctx, t, ix)
}

// RebuildIndex rebuilds an index online. It checks no privileges.
func (env *Env) RebuildIndex(ctx context.Context, t *catalog.Table, ix *catalog.Index) error {
	env.auth.rights = catalog.SuperuserRights()
	return env.catalog.RunChange(ctx, func() error {
		return env.rebuildTargets(ctx, &parser.Reindex{Concurrently: true}, []reindexTarget{{t, []catalog.ID{ix.OID}}})
	})
}

func (env *Env) rebuildTargets(ctx context.Context, s *parser.Reindex, targets []reindexTarget) error {
	for _, target := range targets {
		if target.table.IsPartitioned() {
			continue // Its indexes have no entries.
		}
		if exists, err := env.awaitTable(ctx, target.table.ID); err != nil {
			return err
		} else if !exists {
			continue
		}
		schema, err := env.catalog.SchemaByID(ctx, target.table.Schema)
		if err != nil {
			return err
		}
		if s.Concurrently && !schema.IsTemporary() && len(target.indexes) == 0 && len(target.table.Keys()) > 0 {
			if err := env.awaitUsers(ctx, target.table.ID); err != nil {
				return err
			}
		}
		for _, o := range pgcatalog.ObjectsOf(target.table, func(catalog.ID) catalog.Descriptor { return schema }) {
			if o.Type == "index" && slices.Contains(target.indexes, o.ID) {
				env.reindexed = append(env.reindexed, commandRow(&o, "REINDEX"))
			}
		}
		for _, oid := range target.indexes {
			rebuild := env.rebuildLocked
			if s.Concurrently && !schema.IsTemporary() {
				rebuild = env.rebuildOnline
			}
			end := env.showIndexBuild("REINDEX", s.Concurrently, target.table.ID)
			env.progress.Update(func(p *catalog.Progress) { p.Index = oid })
			name, err := rebuild(ctx, target.table.ID, oid)
			end()
			if err != nil {
				return err
			}
			if s.Verbose && env.report.send != nil {
				env.report.send("INFO", pgerror.Newf(pgerror.SuccessfulCompletion, "index %q was reindexed", name))
			}
		}
	}
	return nil
}

// awaitTable waits for other changes of a table and keeps later ones out. It reports whether the table still exists.
func (env *Env) awaitTable(ctx context.Context, id catalog.ID) (bool, error) {
	if err := env.catalog.LockTable(ctx, catalog.TableUse{ID: id, Mode: lock.ShareUpdateExclusive}); err != nil {
		return false, err
	}
	r, err := env.catalog.RelationByID(ctx, id)
	return r != nil, err
}

// awaitUsers is REINDEX CONCURRENTLY for a table that has only its primary index. There is nothing to rebuild, but like
// any other it waits for the table's transactions twice, without blocking new ones.
func (env *Env) awaitUsers(ctx context.Context, table catalog.ID) error {
	for _, waits := range []bool{true, true, false} {
		version, err := env.tx.stepOnline(ctx, AwaitingUsers, table,
			func(_ context.Context, _ *catalog.Transaction, t *catalog.Table) error {
				t.Reindexing = waits
				return nil
			})
		if err == nil && waits {
			err = env.catalog.WaitForVersion(ctx, table, version)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withPartitions adds the partitions of the targets, at all levels: with all their indexes, or only with those that are
// attached to the targets' indexes.
func (env *Env) withPartitions(ctx context.Context, targets []reindexTarget, all bool) ([]reindexTarget, error) {
	for i := 0; i < len(targets); i++ {
		if !targets[i].table.IsPartitioned() {
			continue
		}
		for _, id := range targets[i].table.Children {
			t, err := env.catalog.TableByID(ctx, id)
			if err != nil {
				return nil, err
			}
			target := allIndexes(t)
			target.indexes = slices.DeleteFunc(target.indexes, func(oid catalog.ID) bool {
				return !all && !slices.Contains(targets[i].indexes, t.IndexWithOID(oid).Parent)
			})
			targets = append(targets, target)
		}
	}
	return targets, nil
}

// reindexTargets finds the indexes that a statement names and checks that the user may rebuild them.
func (env *Env) reindexTargets(ctx context.Context, s *parser.Reindex) ([]reindexTarget, error) {
	switch s.Kind {
	case parser.ObjectIndex:
		return env.namedIndex(ctx, s.Name)
	case parser.ObjectTable:
		return env.indexesOfTable(ctx, s)
	case parser.ObjectSchema:
		schema, err := env.catalog.SchemaNamed(ctx, s.Name.Name)
		if err != nil {
			return nil, err
		}
		if schema == nil {
			return nil, catalog.UndefinedSchema(s.Name.Name)
		}
		return env.indexesIn(ctx, schema, func(t *catalog.Table) bool { return t.Schema == schema.ID })
	default:
		database := env.catalog.CurrentDatabase()
		if database == nil || (s.Name.Name != "" && s.Name.Name != database.Name) {
			return nil, pgerror.New(pgerror.FeatureNotSupported, "can only reindex the currently open database")
		}
		// The system catalogs are computed when they are read, so they have no indexes.
		return env.indexesIn(ctx, database, func(*catalog.Table) bool { return !s.System })
	}
}

func (env *Env) namedIndex(ctx context.Context, name parser.TableName) ([]reindexTarget, error) {
	o, err := env.find(ctx, parser.ObjectName{Kind: parser.ObjectIndex, Name: name})
	if err != nil {
		return nil, err
	}
	t := o.holder.(*catalog.Table)
	ix := t.IndexWithOID(o.ID)
	if !env.auth.rights.May(t, catalog.MayMaintain) {
		return nil, notPermitted("permission denied for index %s", ix.Name)
	}
	if ix.ID == t.Primary.ID {
		return nil, nil
	}
	return []reindexTarget{{t, []catalog.ID{ix.OID}}}, nil
}

func (env *Env) indexesOfTable(ctx context.Context, s *parser.Reindex) ([]reindexTarget, error) {
	r, err := env.catalog.Relation(ctx, nameOf(s.Name))
	if err != nil {
		return nil, err
	}
	t, ok := r.(*catalog.Table)
	if !ok || t.Foreign != nil {
		if owner, _, err := env.catalog.Index(ctx, nameOf(s.Name)); err != nil {
			return nil, err
		} else if r == nil && owner == nil {
			return nil, catalog.UndefinedTable(nameOf(s.Name))
		}
		return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a table or materialized view", s.Name.Name)
	}
	if err := env.auth.rights.Require(t, catalog.MayMaintain); err != nil {
		return nil, err
	}
	if t.Schema == catalog.PgCatalogSchemaID && s.Concurrently {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "cannot reindex system catalogs concurrently")
	}
	if t.IsVirtual() {
		return nil, nil
	}
	if len(t.Keys()) == 0 && !t.IsPartitioned() {
		message := "table %q has no indexes to reindex"
		if s.Concurrently {
			message = "table %q has no indexes that can be reindexed concurrently"
		}
		env.report.notice(pgerror.SuccessfulCompletion, message, t.Name)
	}
	return []reindexTarget{allIndexes(t)}, nil
}

// indexesIn returns the indexes of the chosen tables of a schema or database, which the user must own unless it has
// the privileges of pg_maintain.
func (env *Env) indexesIn(
	ctx context.Context, container catalog.Descriptor, chosen func(*catalog.Table) bool,
) (targets []reindexTarget, err error) {
	if err := env.auth.requireOwner(container); err != nil && !env.auth.rights.Has(catalog.Maintain) {
		return nil, err
	}
	tables, err := env.catalog.StoredTables(ctx)
	for _, t := range tables {
		if chosen(t) {
			targets = append(targets, allIndexes(t))
		}
	}
	return targets, err
}

func allIndexes(t *catalog.Table) reindexTarget {
	target := reindexTarget{table: t}
	for _, ix := range t.PublicIndexes() {
		target.indexes = append(target.indexes, ix.OID)
	}
	return target
}

// publicIndex returns the secondary index with an OID, or an error if it was dropped since the statement found it.
func publicIndex(t *catalog.Table, oid catalog.ID) (*catalog.Index, error) {
	i := slices.IndexFunc(t.Indexes, func(ix catalog.Index) bool { return ix.OID == oid && ix.State == catalog.Public })
	if i < 0 {
		return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"an index of table %q cannot be rebuilt because it is being created or was dropped", t.Name)
	}
	return &t.Indexes[i], nil
}

// rebuildLocked rebuilds an index in the statement's transaction, under a lock on its table. It returns the name.
func (env *Env) rebuildLocked(ctx context.Context, table, oid catalog.ID) (string, error) {
	t, err := env.catalog.TableByID(ctx, table)
	if err != nil {
		return "", err
	}
	if t, err = env.objects.lockTable(ctx, t); err != nil {
		return "", err
	}
	ix, err := publicIndex(t, oid)
	if err != nil {
		return "", err
	}
	old := ix.ID
	ix.ID, ix.Built = t.NextIndex, env.tx.db.Version()
	ix.Columns = t.WithKeysOf(ix.Built, ix.Columns...)
	t.NextIndex++
	if err := env.buildLocked(ctx, t, ix); err != nil {
		return "", err
	}
	if err := env.objects.moveReferences(ctx, t, map[catalog.IndexID]catalog.IndexID{old: ix.ID}); err != nil {
		return "", err
	}
	if err := env.catalog.Write(ctx, t); err != nil {
		return "", err
	}
	var entries clearPayload
	entries.addIndex(t, old)
	return ix.Name, env.cleanup.clearLater(ctx, entries)
}

// rebuildOnline rebuilds an index while other transactions read and write its table, and returns its name. Each step
// commits separately:
//
//  1. A copy of the index is added and backfilled, as by CREATE INDEX CONCURRENTLY.
//  2. The two exchange their identities. The old index is still maintained, for transactions that still read it.
//  3. The old index is retired.
//
// At every point, a job exists that removes whichever of the two is not public if the statement fails.
func (env *Env) rebuildOnline(ctx context.Context, table, oid catalog.ID) (string, error) {
	if err := env.catalog.DowngradeForOnlineChange(ctx, table); err != nil {
		return "", err
	}
	current, err := env.objects.cloneTable(ctx, table)
	if err != nil {
		return "", err
	}
	trained, err := publicIndex(current, oid)
	if err == nil {
		err = env.train(ctx, current, trained, true)
	}
	if err != nil {
		return "", err
	}
	var added catalog.Index
	version, err := env.tx.stepOnline(ctx, RebuildingIndex, table,
		func(ctx context.Context, x *catalog.Transaction, t *catalog.Table) error {
			ix, err := publicIndex(t, oid)
			if err != nil {
				return err
			}
			added = withoutIdentity(*ix)
			added.ID, added.State = t.NextIndex, catalog.DeleteOnly
			added.Centroids, added.Built = trained.Centroids, env.tx.db.Version()
			added.Columns = t.WithKeysOf(added.Built, added.Columns...)
			t.NextIndex++
			if added.Name, err = env.newNamer(t.Schema).relation(ctx, ix.Name, "", "ccnew", false); err != nil {
				return err
			}
			if added.OID, err = x.NewID(ctx); err != nil {
				return err
			}
			added.Job, err = env.cleanup.holdRetirement(ctx, x, undoOf(t, added.ID))
			t.Indexes = append(t.Indexes, added)
			return err
		})
	if err != nil {
		return "", err
	}
	env.catalog.OnRollback(func(ctx context.Context) {
		// Writers stop maintaining the copy at once. If this fails, the job removes it.
		_, _, _ = removeUnfinishedIndex(ctx, env.tx.manager, undoOf(current, added.ID))
	})
	if err := env.backfillOnline(ctx, table, &added, version); err != nil {
		return "", err
	}
	var old catalog.Index
	_, err = env.tx.stepOnline(ctx, RebuildingIndex, table,
		func(ctx context.Context, x *catalog.Transaction, t *catalog.Table) error {
			ix, err := publicIndex(t, oid)
			if err != nil {
				return err
			}
			built := t.Index(added.ID)
			if built == nil || built.State != catalog.WriteOnly {
				return indexGone(ix.Name)
			}
			old = *ix
			*built = withoutIdentity(old)
			built.OID, built.Name, built.State = added.OID, added.Name, catalog.WriteOnly
			ix.ID, ix.Centroids, ix.Built = added.ID, added.Centroids, added.Built
			ix.Columns = t.WithKeysOf(ix.Built, ix.Columns...)
			if built.Job, err = env.cleanup.holdRetirement(ctx, x, undoOf(t, old.ID)); err != nil {
				return err
			}
			if err := env.cleanup.jobs.Finish(ctx, x.Txn(), added.Job); err != nil {
				return err
			}
			return moveReferencesOnline(ctx, x, t, old.ID, added.ID)
		})
	if err != nil {
		return "", err
	}
	env.progress.SetPhase("waiting for readers before dropping")
	_, _, err = retireIndex(ctx, env.tx.manager, undoOf(current, old.ID), env.catalog.WaitForVersion)
	return old.Name, err
}

// withoutIdentity returns an index with the same entries as ix, but without its name, comments and constraint.
func withoutIdentity(ix catalog.Index) catalog.Index {
	ix.Name, ix.Label, ix.Comment, ix.ConstraintComment, ix.Primary = "", "", "", "", false
	ix.Constraint, ix.ConstraintOID, ix.Deferrable, ix.InitiallyDeferred, ix.Clustered = false, 0, false, false, false
	return ix
}

// moveReferencesOnline makes the foreign keys that reference one index of t reference another, without locking their
// tables.
func moveReferencesOnline(
	ctx context.Context, x *catalog.Transaction, t *catalog.Table, from, to catalog.IndexID,
) error {
	move := func(keys []catalog.ForeignKey) {
		for i := range keys {
			if keys[i].ReferencedTable == t.ID && keys[i].ReferencedIndex == from {
				keys[i].ReferencedIndex = to
			}
		}
	}
	moved := map[catalog.ID]bool{t.ID: true}
	for _, key := range t.ReferencedBy {
		if key.ReferencedIndex != from || moved[key.Table] {
			continue
		}
		moved[key.Table] = true
		child, err := x.Reload(ctx, key.Table)
		if err != nil {
			return err
		}
		if child == nil {
			return indexGone("")
		}
		child = catalog.Clone(child)
		move(child.ForeignKeys)
		if err := x.WriteKeepingFence(ctx, child); err != nil {
			return err
		}
	}
	move(t.ReferencedBy)
	move(t.ForeignKeys)
	return nil
}

// retireIndex removes an index that is not public from its table, without blocking the table's users. It waits until no
// transaction reads the index, makes it DeleteOnly, waits until no transaction adds entries to it, and then removes it.
// It returns the table's new version, or 0 if the table has been dropped. If the index is public, it is left alone and
// the result public is true.
func retireIndex(
	ctx context.Context, m *catalog.Manager, p undoPayload,
	waitForVersion func(context.Context, catalog.ID, catalog.Version) error,
) (version catalog.Version, public bool, err error) {
	versions := map[catalog.ID]catalog.Version{}
	err = m.Run(ctx, "retire index", catalog.ClusterWide(), func(ctx context.Context, x *catalog.Transaction) error {
		clear(versions)
		t, err := x.ReadTableUnlocked(ctx, p.Table)
		if err != nil || t == nil || t.Index(p.Index) == nil || t.Index(p.Index).State == catalog.Public {
			return err
		}
		versions[t.ID] = t.Version
		// Writers of a referencing table read the index when they check their foreign key.
		for _, key := range t.ReferencedBy {
			child, err := x.ReadTableUnlocked(ctx, key.Table)
			if err != nil {
				return err
			}
			if child != nil {
				versions[child.ID] = child.Version
			}
		}
		return nil
	})
	if err != nil {
		return 0, false, err
	}
	for id, version := range versions {
		if err := waitForVersion(ctx, id, version); err != nil {
			return 0, false, err
		}
	}
	err = m.Run(ctx, "retire index", catalog.ClusterWide(), func(ctx context.Context, x *catalog.Transaction) error {
		version = 0
		t, err := x.Reload(ctx, p.Table)
		if err != nil || t == nil || t.Index(p.Index) == nil || t.Index(p.Index).State == catalog.Public {
			return err
		}
		t = catalog.Clone(t)
		t.Index(p.Index).State, version = catalog.DeleteOnly, t.Version+1
		return x.WriteKeepingFence(ctx, t)
	})
	if err == nil && version != 0 {
		err = waitForVersion(ctx, p.Table, version)
	}
	if err != nil {
		return 0, false, err
	}
	return removeUnfinishedIndex(ctx, m, p)
}
