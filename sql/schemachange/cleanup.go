package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// cleanup creates the jobs that delete data after a statement's transaction has ended: the data of dropped objects if
// it commits, and the data of unfinished index builds and loads if it does not. jobs.go implements the jobs.
type cleanup struct {
	jobs    *jobs.Registry
	catalog *catalog.Transaction
	db      *txn.DB
	manager *catalog.Manager
}

// clearLater creates a job that deletes the data once the transaction has committed.
func (cl *cleanup) clearLater(ctx context.Context, p clearPayload) error {
	if len(p.Spans) == 0 {
		return nil
	}
	if cl.jobs == nil {
		return pgerror.New(pgerror.Internal, "there is no job registry")
	}
	if _, err := cl.jobs.Create(ctx, cl.catalog.Txn(), clearJob, p); err != nil {
		return err
	}
	cl.catalog.OnCommit(func(context.Context) { cl.jobs.Wake() })
	return nil
}

// retain keeps the data of a dropped descriptor under its database's GC TTL until the job for p has finished.
func (cl *cleanup) retain(ctx context.Context, p *clearPayload, d catalog.Descriptor) error {
	dropped, err := cl.catalog.RetainDropped(ctx, d)
	p.Retained = append(p.Retained, dropped)
	return err
}

// holdClear creates, in a separate transaction, a job that deletes the data in p's spans. The job is held (see
// jobs.Registry.CreateHeld), so it runs only after it is released or this node dies.
func (cl *cleanup) holdClear(ctx context.Context, p clearPayload) (job int64, err error) {
	err = cl.db.Run(ctx, txn.Options{Name: "begin load"}, func(ctx context.Context, t *txn.Txn) error {
		if job != 0 {
			cl.jobs.Release(ctx, job)
		}
		job, err = cl.jobs.CreateHeld(ctx, t, clearJob, p)
		return err
	})
	if err != nil && job != 0 {
		cl.jobs.Release(ctx, job)
	}
	return job, err
}

// reservation is a block of a table's index IDs, starting at first, that is set aside for one statement. Separate
// transactions write index entries under these IDs, so a rollback of the statement does not remove the entries. The
// held cleanup job deletes them in that case. If the statement commits, it deletes the job instead (see
// keepReservation).
type reservation struct {
	first catalog.IndexID
	job   int64
}

// reserve sets aside n index IDs of a table, and creates the job that deletes their data if the statement fails. It
// commits both in a separate transaction, so that the IDs are not reused after a rollback. The statement's transaction
// must not have locked the table yet.
func (cl *cleanup) reserve(ctx context.Context, t *catalog.Table, n int) (*reservation, error) {
	r := &reservation{}
	held := int64(0)
	err := cl.manager.Run(ctx, "reserve indexes", cl.catalog.Names(),
		func(ctx context.Context, x *catalog.Transaction) error {
			if held != 0 {
				cl.jobs.Release(ctx, held)
			}
			now, err := x.Reload(ctx, t.ID)
			if err != nil {
				return err
			}
			if now == nil {
				return catalog.UndefinedTable(catalog.Name{Object: t.Name})
			}
			now = catalog.Clone(now)
			r.first = now.NextIndex
			now.NextIndex += catalog.IndexID(n)
			if err := x.WriteKeepingFence(ctx, now); err != nil {
				return err
			}
			p := clearPayload{NeverVisible: true}
			for i := range n {
				id := r.first + catalog.IndexID(i)
				p.addPrefixes(undoPayload{t.ID, id, t.Database}.prefixes()...) // The statement may colocate the table.
				p.addLargeValues(t.ID, id)
			}
			held, err = cl.jobs.CreateHeld(ctx, x.Txn(), clearJob, p)
			return err
		})
	if err != nil {
		if held != 0 {
			cl.jobs.Release(ctx, held)
		}
		return nil, err
	}
	r.job = held
	release := func(ctx context.Context) { cl.jobs.Release(ctx, held) }
	cl.catalog.OnRollback(release)
	cl.catalog.OnCommit(release)
	return r, nil
}

// keepReservation makes the statement's commit delete the reservation's job, so that the data is kept.
func (cl *cleanup) keepReservation(ctx context.Context, r *reservation) error {
	if r == nil {
		return nil
	}
	return cl.jobs.Finish(ctx, cl.catalog.Txn(), r.job)
}

// loadedIndexes allocates count unused index IDs under which data for table t can be bulk-loaded. By default, a job
// deletes that data when the transaction ends. To retain the data, the caller calls the returned function keep. That
// takes effect only if the transaction commits, and a rollback to an earlier savepoint undoes it.
func (cl *cleanup) loadedIndexes(
	ctx context.Context, t *catalog.Table, count int,
) (ids []catalog.IndexID, keep func(), err error) {
	spans := clearPayload{NeverVisible: true}
	for range count {
		id, err := cl.catalog.NewID(ctx)
		if err != nil {
			return nil, nil, err
		}
		ids = append(ids, loadedIndex|catalog.IndexID(id))
		spans.addIndex(t, loadedIndex|catalog.IndexID(id))
	}
	spans.addLargeValues(t.ID, ids[0]) // The first ID is for the primary index.
	keep, err = cl.clearUnlessKept(ctx, spans)
	return ids, keep, err
}

// clearUnlessKept creates a job that deletes bulk-loaded data when the transaction ends. See loadedIndexes for keep.
func (cl *cleanup) clearUnlessKept(ctx context.Context, spans clearPayload) (keep func(), err error) {
	job, err := cl.holdClear(ctx, spans)
	if err != nil {
		return nil, err
	}
	cl.catalog.OnEnd(func(ctx context.Context) { cl.jobs.Release(ctx, job) })
	return func() {
		cl.catalog.OnBeforeCommit(func(ctx context.Context) error { return cl.jobs.Finish(ctx, cl.catalog.Txn(), job) })
	}, nil
}

// holdRetirement creates, in the separate transaction x, a job that removes the index in p unless it is public by then
// (see retireIndex). The job is held until the statement's transaction ends, so that it cleans up after a REINDEX
// CONCURRENTLY that fails.
func (cl *cleanup) holdRetirement(ctx context.Context, x *catalog.Transaction, p undoPayload) (int64, error) {
	job, err := cl.jobs.CreateHeld(ctx, x.Txn(), retireJob, p)
	if err == nil {
		cl.catalog.OnEnd(func(ctx context.Context) { cl.jobs.Release(ctx, job) })
	}
	return job, err
}

// loadedIndex is a bit that is set in the IDs of bulk-loaded indexes. The other bits come from the descriptor ID
// allocator, which never repeats an ID. A table's own index IDs cannot be used, because they are handed out again after
// a rollback, while the ingested data would still be there.
const loadedIndex = 1 << 31

// DiscardIndexes creates, in t, a job that deletes the data under key prefixes that no descriptor has ever had.
func DiscardIndexes(ctx context.Context, r *jobs.Registry, t *txn.Txn, prefixes [][]byte) error {
	p := clearPayload{NeverVisible: true}
	p.addPrefixes(prefixes...)
	_, err := r.Create(ctx, t, clearJob, p)
	return err
}
