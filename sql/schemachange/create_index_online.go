package schemachange

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/txn"
)

// createIndexOnline builds an index while other transactions read and write the table.
//
//	separate transaction:    add the index as DeleteOnly, with a held undo job; wait for older writers
//	separate transaction:    make it WriteOnly; wait again, after which all writers maintain it
//	separate transactions:   backfill the existing rows, chunk by chunk
//	statement's transaction: make it Public, and delete the job
func (env *Env) createIndexOnline(ctx context.Context, s *parser.CreateIndex, t *catalog.Table) error {
	id := t.ID
	if err := env.catalog.DowngradeForOnlineChange(ctx, id); err != nil {
		return err
	}
	prepared, err := env.prepareIndex(ctx, s, id)
	if err == nil {
		err = env.deleteExpired(ctx, t)
	}
	if err != nil {
		return err
	}
	var ix catalog.Index
	job := int64(0)
	release := func(ctx context.Context) {
		if job != 0 {
			env.cleanup.jobs.Release(ctx, job)
			job = 0
		}
	}
	env.catalog.OnRollback(func(ctx context.Context) {
		if job != 0 {
			// Remove the index at once, because the statement may be retried. If this fails, the job removes it.
			_, _, _ = removeUnfinishedIndex(ctx, env.tx.manager, undoOf(t, ix.ID))
		}
		release(ctx)
	})
	version, err := env.tx.stepOnline(ctx, CreatingIndex, id,
		func(ctx context.Context, x *catalog.Transaction, n *catalog.Table) error {
			release(ctx) // releases the job of an earlier attempt
			var err error
			if ix, err = env.newIndex(ctx, n, s); err != nil {
				return err
			}
			ix.State, ix.Centroids = catalog.DeleteOnly, prepared.Centroids
			if job, err = env.cleanup.jobs.CreateHeld(ctx, x.Txn(), undoJob, undoOf(n, ix.ID)); err != nil {
				return err
			}
			ix.Job = job
			n.Indexes = append(n.Indexes, ix)
			return nil
		})
	if err != nil {
		return err
	}
	if err := env.backfillOnline(ctx, id, &ix, version); err != nil {
		return err
	}
	// From now on the transaction may read the index, so its timestamp must not be older than the entries.
	if err := env.tx.kv.MoveToPresent(ctx); err != nil {
		return err
	}
	err = env.catalog.Amend(ctx, id, func(n *catalog.Table) error {
		return changeJobIndex(n, ix.ID, job, func(ix *catalog.Index) { ix.State, ix.Job = catalog.Public, 0 })
	})
	if err != nil {
		return err
	}
	env.catalog.OnCommit(release)
	return env.cleanup.jobs.Finish(ctx, env.tx.kv, job)
}

// prepareIndex does the work that precedes an online build, and returns a preliminary descriptor of the index.
func (env *Env) prepareIndex(ctx context.Context, s *parser.CreateIndex, table catalog.ID) (*catalog.Index, error) {
	t, err := env.objects.cloneTable(ctx, table)
	if err != nil {
		return nil, err
	}
	ix, err := env.newIndex(ctx, t, s)
	if err != nil {
		return nil, err
	}
	t.Indexes = append(t.Indexes, ix)
	return &ix, env.train(ctx, t, &ix, true)
}

// backfillOnline performs the middle steps of an online index build. The index ix was added as DeleteOnly in the given
// version of its table. backfillOnline waits until all writers use that version, makes the index WriteOnly, waits for
// the writers again, and then writes the entries of the existing rows.
func (env *Env) backfillOnline(ctx context.Context, id catalog.ID, ix *catalog.Index, version catalog.Version) error {
	env.progress.Update(func(p *catalog.Progress) { p.Phase, p.Index = "waiting for writers before build", ix.OID })
	if err := env.catalog.WaitForWriters(ctx, id, version); err != nil {
		return err
	}
	if err := env.publishToWriters(ctx, id, ix); err != nil {
		return err
	}
	source, err := env.tx.committedTable(ctx, id)
	if err != nil {
		return err
	}
	target := source.Index(ix.ID)
	if target == nil {
		return indexGone(ix.Name)
	}
	small, err := env.tx.isSmall(ctx, source)
	if err != nil {
		return err
	}
	b := indexBuild{
		env: env, source: source, target: source, indexes: []*catalog.Index{target}, concurrent: true,
		separateTxns: true,
		ingest:       !small && !target.Recorded && env.tx.canLoad(),
	}
	if !target.Unique || target.Recorded {
		return b.run(ctx)
	}
	if b.ingest {
		if isComplete, err := b.ingestUnique(ctx); isComplete || err != nil {
			return err
		}
		b.ingest = false // Only transactions can tell a duplicate from a key that has moved to another row.
	}
	if err := b.run(ctx); err != nil {
		return err
	}
	found, wanted, err := b.count(ctx)
	if err == nil && found != wanted {
		return pgerror.Newf(pgerror.DataCorrupted, "new index %q has %d entries for %d rows", ix.Name, found, wanted).
			WithHint("The index has not been created. Try again, and report this error.")
	}
	return err
}

// ingestUnique ingests the entries of a unique index that others write, and reports whether each row has one now.
//
// An ingested entry yields to any write of its key, so no entry is left without its row. The index is therefore correct
// if it has as many entries as rows. But ingestion conflicts with no reader, so a writer that has found a key free can
// still replace its entry. The count waits until those writers have ended.
func (b *indexBuild) ingestUnique(ctx context.Context) (isComplete bool, _ error) {
	env, table, ix := b.env, b.target.ID, b.indexes[0]
	loadErr := b.run(ctx)
	if loadErr != nil && pgerror.Code(loadErr) != pgerror.UniqueViolation {
		return false, loadErr
	}
	env.progress.Update(func(p *catalog.Progress) { p.Phase = "waiting for writers before validation" })
	if err := env.publishToWriters(ctx, table, ix); err != nil || loadErr != nil {
		return false, err
	}
	if err := env.tx.db.PassBarrier(ctx); err != nil { // The count must include their commits.
		return false, err
	}
	found, wanted, err := b.count(ctx)
	return found == wanted && err == nil, err
}

// publishToWriters commits a version of a table in which ix is WriteOnly, and waits for the writers of older ones.
func (env *Env) publishToWriters(ctx context.Context, table catalog.ID, ix *catalog.Index) error {
	version, err := env.tx.stepOnline(ctx, CreatingIndex, table,
		func(_ context.Context, _ *catalog.Transaction, n *catalog.Table) error {
			return changeJobIndex(n, ix.ID, ix.Job, func(ix *catalog.Index) { ix.State = catalog.WriteOnly })
		})
	if err != nil {
		return err
	}
	return env.catalog.WaitForWriters(ctx, table, version)
}

// count returns the number of entries that a unique index has now, and the number that it should have. Only in such an
// index can the writer of one row remove the entry of another, and a missing entry would admit duplicates.
func (b *indexBuild) count(ctx context.Context) (found, wanted int, _ error) {
	env, layout := b.env, rowenc.NewLayout(b.target, b.indexes[0])
	env.progress.Update(func(p *catalog.Progress) { p.Phase = "index validation: scanning table" })
	t := env.tx.db.Begin(txn.Options{Name: "verify index", AsOf: env.tx.db.Clock().Now()})
	isPartial := layout.Index.Predicate != 0
	s, err := env.newRowScanner(b.source, func(catalog.ColumnID) bool { return isPartial })
	if err != nil {
		return 0, 0, err
	}
	defer env.session.ActAs(b.target.Owner)()
	defer env.session.Scanning(b.source)()
	for !s.done() {
		rows, next, err := s.chunk(ctx, t)
		if err != nil {
			return 0, 0, err
		}
		for _, row := range rows {
			if isPartial {
				if err := b.convert(row); err != nil {
					return 0, 0, err
				}
			}
			if layout.HasEntryFor(row) {
				wanted++
			}
		}
		s.advance(next)
	}
	for span := new(entrySpan(layout)); span != nil; {
		responses, err := t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}, TargetBytes: chunkBytes,
		})
		if err != nil {
			return 0, 0, err
		}
		found, span = found+len(responses[0].Rows), responses[0].Resume
	}
	return found, wanted, nil
}

// changeJobIndex changes the index that belongs to a job. It fails if another transaction has dropped the index.
func changeJobIndex(t *catalog.Table, id catalog.IndexID, job int64, change func(*catalog.Index)) error {
	for i := range t.Indexes {
		if ix := &t.Indexes[i]; ix.ID == id && ix.Job == job {
			change(ix)
			return nil
		}
	}
	return indexGone("")
}

func indexGone(name string) error {
	return pgerror.Newf(pgerror.SerializationFailure, "the table was changed while index %q was built", name)
}
