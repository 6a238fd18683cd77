package schemachange

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// loadedIndex marks the ids of indexes that a load stored rows under. They are of the
// allocator that never gives an id twice, while a table's own are given again after a
// rollback.
const loadedIndex = 1 << 31

// Load stores many new rows of a table past the transaction.
//
// They go under new ids of the table's indexes. As long as no descriptor with these has
// committed, nobody knows of what is stored there: so what becomes of the transaction,
// or of a savepoint in it, becomes of the rows. Those that nobody will know of are
// cleared by a job, which the transaction deletes last of all.
//
//	the transaction's own table:  descriptor with the new ids → rows
//	one that others may use:      rows → lock → rows of others → descriptor
//
// The latter keeps schema changes and other loads away from its beginning: they would
// wait for each other in the end.
type Load struct {
	// Table is as its rows are to be stored, by a txn.Loader for each index.
	Table *catalog.Table

	env    *Env
	before *catalog.Table
	beside bool // others may use the table
	keep   func()
}

// loadLockPatience is how long a load waits for those that use its table. Then its rows
// go through the transaction after all. It is short because new readers queue behind the load meanwhile.
const loadLockPatience = 50 * time.Millisecond

// BeginLoad begins a load of a table that has few rows, none if it is the transaction's
// own. nil: rows must go through the transaction.
func (env *Env) BeginLoad(ctx context.Context, t *catalog.Table) (*Load, error) {
	// Loaders tell of equal keys, which entries of a deferrable constraint never have.
	loadable := func(ix catalog.Index) bool { return ix.State == catalog.Public && !ix.Deferrable }
	own := env.Catalog.Exclusive(t.ID)
	// Below SERIALIZABLE the transaction can't read what others write meanwhile.
	alone := env.AutoCommit && !env.Txn.Options().Isolation.IsWeak()
	if !own && !alone || !env.canLoad() || len(t.ReferencedBy) > 0 ||
		slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return !loadable(ix) }) {
		return nil, nil
	}
	if own {
		span := prefixOf(t.ID, t.Primary.ID)
		found, err := env.Txn.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}, MaxKeys: 1,
		})
		if err != nil || len(found[0].Rows) > 0 {
			return nil, err
		}
	} else if small, err := env.isSmall(ctx, t); err != nil || !small {
		return nil, err
	} else if kept, err := env.Catalog.KeepChangesAway(ctx, t.ID); err != nil || !kept {
		return nil, err
	}
	ids, keep, err := env.loadedIndexes(ctx, t, 1+len(t.Indexes))
	if err != nil {
		return nil, err
	}
	l := &Load{env: env, before: t, beside: !own, keep: keep, Table: withIndexes(t, ids)}
	if own {
		return l, l.publish(ctx, t)
	}
	return l, nil
}

// withIndexes returns a clone of t whose indexes have other ids.
func withIndexes(t *catalog.Table, ids []catalog.IndexID) *catalog.Table {
	n := catalog.Clone(t)
	n.Primary.ID = ids[0]
	for i := range n.Indexes {
		n.Indexes[i].ID = ids[i+1]
	}
	return n
}

func indexIDs(t *catalog.Table) []catalog.IndexID {
	ids := []catalog.IndexID{t.Primary.ID}
	for i := range t.Indexes {
		ids = append(ids, t.Indexes[i].ID)
	}
	return ids
}

// publish makes the loaded rows those of the table, which is now as given.
func (l *Load) publish(ctx context.Context, now *catalog.Table) error {
	l.keep()
	if !l.env.Catalog.Created(now.ID) {
		var old clearPayload
		for _, id := range indexIDs(now) {
			old.addIndex(now.ID, id)
		}
		if err := l.env.clearLater(ctx, old); err != nil {
			return err
		}
	}
	return l.env.Catalog.Write(ctx, withIndexes(now, indexIDs(l.Table)))
}

// Finish ends a load, after the loaders have finished: the transaction sees the rows.
func (l *Load) Finish(ctx context.Context) error {
	env := l.env
	if err := env.Txn.MoveToPresent(ctx); err != nil || !l.beside {
		return err
	}
	if locked, err := env.Catalog.TryLock(ctx, l.before, loadLockPatience); err != nil {
		return err
	} else if !locked {
		return l.copying(l.Table, l.before).run(ctx)
	}
	now, err := env.Catalog.TableByID(ctx, l.before.ID)
	if err != nil {
		return err
	}
	if !slices.Equal(indexIDs(now), indexIDs(l.before)) || len(now.Columns) != len(l.before.Columns) ||
		len(now.ReferencedBy) > 0 {
		return pgerror.Newf(pgerror.SerializationFailure, "table %q was changed while rows were copied to it", now.Name)
	}
	// What others have written until they were locked out.
	if err := env.Txn.MoveToPresent(ctx); err != nil {
		return err
	}
	b := l.copying(now, l.Table)
	b.past = true
	if err := b.run(ctx); err != nil {
		return err
	}
	return l.publish(ctx, now)
}

// copying returns what copies all rows between two sets of the table's indexes.
func (l *Load) copying(from, to *catalog.Table) *build {
	b := &build{env: l.env, source: from, target: to, indexes: []*catalog.Index{&to.Primary}, inserts: true}
	for i := range to.Indexes {
		b.indexes = append(b.indexes, &to.Indexes[i])
	}
	return b
}

// loadedIndexes returns count ids for indexes of t that nobody knows of. What is stored
// under them is cleared when the transaction has ended, unless it commits after keep was
// called, and not rolled back to a savepoint before that.
func (env *Env) loadedIndexes(
	ctx context.Context, t *catalog.Table, count int,
) (ids []catalog.IndexID, keep func(), err error) {
	spans := clearPayload{Unseen: true}
	for range count {
		id, err := env.Catalog.NewID(ctx)
		if err != nil {
			return nil, nil, err
		}
		ids = append(ids, loadedIndex|catalog.IndexID(id))
		spans.addIndex(t.ID, loadedIndex|catalog.IndexID(id))
	}
	job, err := env.holdClear(ctx, spans)
	if err != nil {
		return nil, nil, err
	}
	env.Catalog.OnEnd(func(ctx context.Context) { env.Jobs.Release(ctx, job) })
	return ids, func() {
		env.Catalog.AtLast(func(ctx context.Context) error { return env.Jobs.Finish(ctx, env.Txn, job) })
	}, nil
}

// canLoad reports whether the transaction can take in what goes past it.
func (env *Env) canLoad() bool {
	return env.DB.CanLoad() && (env.AutoCommit || env.Txn.Options().Isolation != kvpb.Snapshot)
}

// holdClear stores a job, in a transaction of its own, that clears spans once it is
// released.
func (env *Env) holdClear(ctx context.Context, p clearPayload) (job int64, err error) {
	err = env.DB.Run(ctx, txn.Options{Name: "begin load"}, func(ctx context.Context, t *txn.Txn) error {
		if job != 0 {
			env.Jobs.Release(ctx, job)
		}
		job, err = env.Jobs.CreateHeld(ctx, t, clearJob, p)
		return err
	})
	if err != nil && job != 0 {
		env.Jobs.Release(ctx, job)
	}
	return job, err
}
