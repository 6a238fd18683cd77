package schemachange

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// Load bulk-loads rows into a table by ingesting SSTables outside the transaction.
//
// The rows are stored under new index IDs, so they stay invisible until a descriptor with those IDs commits. The rows
// therefore commit or roll back with the descriptor, also to a savepoint. A cleanup job deletes the rows of a load that
// does not commit; the transaction deletes that job just before it commits.
//
// The order of the steps depends on whether other transactions can use the table:
//
//	exclusive table:  write the descriptor with the new IDs → load
//	shared table:     load → lock → copy the existing rows → write the descriptor
//
// A load of a shared table blocks schema changes and other loads from its start, because they would otherwise deadlock
// with it at its end.
type Load struct {
	// Table describes the indexes to load. The caller writes each of them with a txn.Loader.
	Table *catalog.Table

	env    *Env
	before *catalog.Table
	shared bool // other transactions may use the table
	keep   func()
}

// loadLockTimeout is how long a load waits for the other users of its table. After that it copies its rows through the
// transaction instead. It is short because new readers queue behind the load meanwhile.
const loadLockTimeout = 50 * time.Millisecond

// BeginLoad starts a bulk load. The table must be empty if the transaction has it exclusively, and small otherwise.
// BeginLoad returns nil if a bulk load is not possible; the caller must then write the rows through the transaction.
func (env *Env) BeginLoad(ctx context.Context, t *catalog.Table) (*Load, error) {
	// A Loader detects duplicates by equal keys, which the index of a deferrable or exclusion constraint never has.
	loadable := func(ix catalog.Index) bool {
		return ix.State == catalog.Public && !ix.Deferrable && ix.Exclusion == nil
	}
	exclusive := env.catalog.Exclusive(t.ID)
	// Loading a table that others may use requires a statement that is alone in a SERIALIZABLE transaction. At weaker
	// levels it could not read, and so could not copy, the rows that others write during the load.
	alone := env.tx.autoCommit && !env.tx.kv.Options().Isolation.IsWeak()
	if (!exclusive && !alone) || !env.tx.canLoad() {
		return nil, nil
	}
	if len(t.ReferencedBy) > 0 || slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool { return !loadable(ix) }) {
		return nil, nil
	}
	if !exclusive && t.Expiry() != nil && exec.SettledExpiryTime(env.types) < env.types.ExpiryTime {
		return nil, nil // Finish would delete the rows that the jump hides.
	}
	if exclusive {
		if hasRows, err := env.hasStoredRows(ctx, t); hasRows || err != nil {
			return nil, err
		}
	} else if small, err := env.tx.isSmall(ctx, t); err != nil || !small {
		return nil, err
	} else if kept, err := env.catalog.TryBlockSchemaChanges(ctx, t.ID); err != nil || !kept {
		return nil, err
	}
	ids, keep, err := env.cleanup.loadedIndexes(ctx, t, 1+len(t.Indexes))
	if err != nil {
		return nil, err
	}
	moved := map[catalog.IndexID]catalog.IndexID{}
	for i, before := range indexIDs(t) {
		moved[before] = ids[i]
	}
	l := &Load{env: env, before: t, shared: !exclusive, keep: keep, Table: withIndexes(t, ids)}
	if err := env.copySplits(ctx, l.Table, moved); err != nil {
		return nil, err
	}
	if exclusive {
		return l, l.publish(ctx, t)
	}
	return l, nil
}

// CanDelegate reports whether other transactions, on any node, may load rows on behalf of l's transaction. They end
// before it commits, so they could not keep the locks that the check of a foreign key takes.
//
// A row that two of them load is recognized as a duplicate, because its entry in the primary index includes the ID of
// the transaction that has written it (see txn.Loader).
func (l *Load) CanDelegate() bool {
	return l.shared && len(l.Table.ForeignKeys) == 0 &&
		!slices.ContainsFunc(l.Table.Indexes, func(ix catalog.Index) bool { return !ix.IsOrdered() })
}

// LoadTarget identifies the indexes of a Load for the transactions that load on its behalf.
type LoadTarget struct {
	Table   catalog.ID        `json:"table"`
	Indexes []catalog.IndexID `json:"indexes"`
}

// DivisibleSource is a copyio.Source whose rows other sessions can read.
type DivisibleSource interface {
	// IsDivisible reports whether LoadInTasks would run several tasks at once.
	IsDivisible() bool
	// LoadInTasks replaces the calls of Next. It adds all rows to a bulk load, and returns their number. Afterwards the
	// node's clock is above their timestamps.
	LoadInTasks(context.Context, LoadTarget) (int64, error)
}

// Target returns the indexes that l fills.
func (l *Load) Target() LoadTarget { return LoadTarget{l.Table.ID, indexIDs(l.Table)} }

// Resolve returns the equivalent of Load.Table in another transaction. It takes no lock, because it could otherwise
// queue behind a schema change that waits for the Load. It fails with 40001 if the table's indexes have changed, which
// is possible only if the Load has ended.
func (target LoadTarget) Resolve(ctx context.Context, x *catalog.Transaction) (*catalog.Table, error) {
	t, err := x.Unlocked().TableByID(ctx, target.Table)
	if err != nil {
		return nil, err
	}
	if len(target.Indexes) != 1+len(t.Indexes) {
		return nil, changedDuringLoad(t)
	}
	return withIndexes(t, target.Indexes), nil
}

func changedDuringLoad(t *catalog.Table) error {
	return pgerror.Newf(pgerror.SerializationFailure, "table %q was changed while rows were copied to it", t.Name)
}

// withIndexes returns a clone of t whose indexes have the given IDs, starting with the primary index.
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

// publish switches the table to the loaded indexes. now is the table's current descriptor.
func (l *Load) publish(ctx context.Context, now *catalog.Table) error {
	l.keep()
	if !l.env.catalog.Created(now.ID) {
		var old clearPayload
		old.addLargeValues(now.ID, now.Primary.ID)
		for _, id := range indexIDs(now) {
			old.addIndex(now, id)
		}
		if err := l.env.cleanup.clearLater(ctx, old); err != nil {
			return err
		}
	}
	return l.env.catalog.Write(ctx, withIndexes(now, indexIDs(l.Table)))
}

// Finish completes a load, after which the transaction sees the rows. All loaders must have finished.
func (l *Load) Finish(ctx context.Context) error {
	env := l.env
	if err := env.tx.kv.MoveToPresent(ctx); err != nil || !l.shared {
		return err
	}
	locked, err := env.catalog.TryLock(ctx, l.before, loadLockTimeout)
	if err == nil {
		err = env.deleteExpired(ctx, l.before)
	}
	if err != nil {
		return err
	}
	if !locked {
		return l.copying(l.Table, l.before).run(ctx)
	}
	now, err := env.catalog.TableByID(ctx, l.before.ID)
	if err != nil {
		return err
	}
	if !slices.Equal(indexIDs(now), indexIDs(l.before)) || len(now.Columns) != len(l.before.Columns) ||
		len(now.ReferencedBy)+len(now.MaintainedViews) > 0 {
		return changedDuringLoad(now)
	}
	// Copy the existing rows, including those that other transactions wrote before the lock was granted.
	if err := env.tx.kv.MoveToPresent(ctx); err != nil {
		return err
	}
	b := l.copying(now, l.Table)
	b.ingest = true
	if err := b.run(ctx); err != nil {
		return err
	}
	return l.publish(ctx, now)
}

// copying returns a build that copies all rows from one set of the table's indexes to another.
func (l *Load) copying(from, to *catalog.Table) *indexBuild {
	b := &indexBuild{env: l.env, source: from, target: to, indexes: []*catalog.Index{&to.Primary}, inserts: true}
	for i := range to.Indexes {
		b.indexes = append(b.indexes, &to.Indexes[i])
	}
	return b
}

// hasStoredRows reports whether a table has rows of its own, including those that a policy or a TTL hides.
func (env *Env) hasStoredRows(ctx context.Context, t *catalog.Table) (bool, error) {
	span := indexSpan(t, &t.Primary)
	found, err := env.tx.kv.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}, MaxKeys: 1,
	})
	return err == nil && len(found[0].Rows) > 0, err
}
