package schemachange

import (
	"bytes"
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// VacuumIndexes removes the rows that no longer have a segment's term from the segments of a table's GIN indexes. It
// works in short transactions of its own and needs no lock, so it delays neither writers nor schema changes. About one
// stale row in a hundred is left for the next call.
//
// A row may be removed from a segment if it lacked the term at any time after the segment was written, because a writer
// that gives it the term again also writes a new entry. A flashback does not, so it ends the pruning.
func (env *Env) VacuumIndexes(ctx context.Context, t *catalog.Table) error {
	for _, ix := range t.PublicIndexes() {
		if !access.UsesSegments(ix) {
			continue
		}
		alone := catalog.Clone(t) // The expressions of the other indexes are not needed.
		alone.RemoveIndexes(func(other *catalog.Index) bool { return other.ID != ix.ID })
		v := indexVacuum{env: env, table: alone, index: access.NewIndex(alone, alone.Index(ix.ID))}
		if err := v.run(ctx); err != nil {
			return err
		}
	}
	return nil
}

// indexVacuum is the vacuum of one index.
type indexVacuum struct {
	env    *Env
	table  *catalog.Table
	index  *access.Index
	values *exec.IndexValues
	// current has the entries that the table's rows should have.
	current *access.EntryFilter
}

const (
	// vacuumFilterBits is the number of bits of the filter for each entry.
	vacuumFilterBits = 10
	// vacuumChunkEntries limits the entries that a vacuum rewrites in one transaction.
	vacuumChunkEntries = 512
)

func (v *indexVacuum) run(ctx context.Context) error {
	env := v.env
	entries, hasSegments, err := v.count(ctx)
	if err != nil || !hasSegments {
		return err
	}
	expressions, err := env.indexEvaluator(ctx, v.table)
	if err != nil {
		return err
	}
	v.values = exec.NewIndexValues(v.index, expressions)
	defer env.session.ActAs(v.table.Owner)()
	if v.current, err = access.NewEntryFilter(entries, vacuumFilterBits, env.types.Budget); err != nil {
		return err
	}
	defer v.current.Close()
	for more := true; more; more = v.current.NextPart() {
		began := env.tx.db.Clock().Now()
		err := v.readRows(ctx)
		// If the table has been rewritten meanwhile, its old rows may have been cleared before they were read. If the
		// index has been dropped, so may the functions that it calls.
		if current, err := v.isCurrent(ctx); !current {
			return err
		}
		if err != nil {
			return err
		}
		if err := v.prune(ctx, began); err != nil {
			return err
		}
	}
	return nil
}

// isCurrent reports whether the table still has the index, and the same primary index.
func (v *indexVacuum) isCurrent(ctx context.Context) (bool, error) {
	now, err := v.env.tx.committedTable(ctx, v.table.ID)
	if pgerror.Code(err) == pgerror.UndefinedTable {
		return false, nil
	}
	return err == nil && now.Primary.ID == v.table.Primary.ID && now.Index(v.index.Index.ID) != nil, err
}

// count returns the number of entries that the index would have without segments.
func (v *indexVacuum) count(ctx context.Context) (entries int64, hasSegments bool, err error) {
	err = v.eachChunk(ctx, func(chunk []kvpb.KeyValue) error {
		for _, e := range chunk {
			if !access.IsSegment(e.Value) {
				entries++
				continue
			}
			hasSegments = true
			if err := v.index.EachInSegment(e.Key, e.Value, func([]byte) { entries++ }); err != nil {
				return err
			}
		}
		return nil
	})
	return entries, hasSegments, err
}

// readRows fills v.current.
func (v *indexVacuum) readRows(ctx context.Context) error {
	columns := v.table.Primary.KeyColumnIDs()
	for _, c := range v.table.StoredColumns() {
		if v.table.UsesColumn(v.index.Index, c.ID) {
			columns = append(columns, c.ID)
		}
	}
	add := func(key, _ []byte) error {
		v.current.Add(key)
		return nil
	}
	return v.env.eachRow(ctx, v.table, true, columns, func(rows [][]types.Datum, t *txn.Txn) error {
		if err := v.values.Prefetch(ctx, t, rows...); err != nil {
			return err
		}
		for _, row := range rows {
			err := v.values.Fill(ctx, t, row)
			if err == nil && v.index.HasEntryFor(row) {
				err = v.index.Entries(v.env.types, row, add)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// prune rewrites the segments that have stale rows and were written before the rows were read.
func (v *indexVacuum) prune(ctx context.Context, rowsReadSince hlc.Timestamp) error {
	keep := func(entry []byte) bool { return !v.current.Lacks(entry) }
	return v.eachChunk(ctx, func(chunk []kvpb.KeyValue) error {
		var old, pruned []kvpb.KeyValue
		for _, e := range chunk {
			if !access.IsSegment(e.Value) || rowsReadSince.Less(e.Timestamp) {
				continue
			}
			key, value, err := v.index.PruneSegment(e.Key, e.Value, keep)
			if err != nil {
				return err
			}
			if !bytes.Equal(key, e.Key) || !bytes.Equal(value, e.Value) {
				old, pruned = append(old, e), append(pruned, kvpb.KeyValue{Key: key, Value: value})
			}
		}
		if len(old) == 0 {
			return nil
		}
		return v.env.tx.manager.Run(ctx, "vacuum", catalog.ClusterWide(),
			func(ctx context.Context, x *catalog.Transaction) error {
				now, err := x.ReadTableUnlocked(ctx, v.table.ID)
				if err != nil || now == nil || now.Fence != nil || now.Flashbacks != v.table.Flashbacks {
					return err
				}
				return replaceSegments(ctx, x.Txn(), old, pruned)
			})
	})
}

// replaceSegments replaces each of some segments with its pruned form, whose key is nil if it is empty. It skips those
// that another vacuum has changed, or that have been cleared with their index.
func replaceSegments(ctx context.Context, t *txn.Txn, old, pruned []kvpb.KeyValue) error {
	reads, writes := &txn.Batch{}, &txn.Batch{}
	for _, e := range old {
		reads.Requests = append(reads.Requests, kvpb.Request{Kind: kvpb.Get, Key: e.Key})
	}
	found, err := t.Send(ctx, reads)
	if err != nil {
		return err
	}
	for i, e := range pruned {
		if !bytes.Equal(found[i].Value, old[i].Value) {
			continue
		}
		if !bytes.Equal(e.Key, old[i].Key) {
			writes.Requests = append(writes.Requests, kvpb.Request{Kind: kvpb.Delete, Key: old[i].Key})
		}
		if e.Key != nil {
			writes.Requests = append(writes.Requests, kvpb.Request{Kind: kvpb.Put, Key: e.Key, Value: e.Value})
		}
	}
	if len(writes.Requests) > 0 {
		_, err = t.Send(ctx, writes)
	}
	return err
}

// eachChunk passes all entries of the index to visit. It reads each chunk in its own transaction.
func (v *indexVacuum) eachChunk(ctx context.Context, visit func([]kvpb.KeyValue) error) error {
	rest := entrySpan(v.index.Layout)
	for {
		var found []kvpb.Response
		err := v.env.tx.db.Run(ctx, txn.Options{Name: "vacuum", ReadOnly: true},
			func(ctx context.Context, t *txn.Txn) (err error) {
				found, err = t.Send(ctx, &txn.Batch{
					Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: rest.Key, EndKey: rest.EndKey}},
					MaxKeys:  vacuumChunkEntries,
				})
				return err
			})
		if err == nil {
			err = visit(found[0].Rows)
		}
		if err != nil || found[0].Resume == nil {
			return err
		}
		rest.Key = found[0].Resume.Key
	}
}
