package schemachange

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// splitAt implements SPLIT AT, which splits the ranges of a table or index at given values of its leading key columns.
// With s.Undo it implements UNSPLIT AT, after which small ranges are eventually merged at those keys. Both take effect
// immediately and are not transactional, except in the transaction that creates the table (see splitAtCommit).
func (env *Env) splitAt(ctx context.Context, s *parser.SplitAt) error {
	var t *catalog.Table
	var ix *catalog.Index
	var err error
	if s.Index {
		t, ix, err = env.catalog.Index(ctx, nameOf(s.Table))
		if err == nil && t == nil {
			err = env.report.at(catalog.UndefinedTable(nameOf(s.Table)), s.Table.Position)
		}
		if err != nil {
			return err
		}
		if err := env.auth.requireOwner(t); err != nil {
			return err
		}
	} else {
		if t, err = env.findTable(ctx, s.Table, false); err != nil {
			return err
		}
		ix = &t.Primary
	}
	if t.IsPartitioned() {
		return pgerror.Newf(pgerror.WrongObjectType, "cannot split partitioned table %q, which stores no rows", t.Name).
			WithHint("Split its partitions instead.")
	}
	if !s.Undo || t.IsColocated(ix) { // The split points of a colocated index are those of other owners' tables too.
		if err := env.session.RequireRanges("split ranges"); err != nil {
			return err
		}
	}
	layout := rowenc.NewLayout(t, ix)
	c := env.binder.planContext(ctx)
	keys := make([][]byte, 0, len(s.Rows))
	for _, row := range s.Rows {
		if len(row) == 0 || len(row) > len(ix.Columns) {
			return pgerror.Newf(pgerror.Syntax, "SPLIT AT needs between 1 and %d values", len(ix.Columns))
		}
		values := make([]types.Datum, len(row))
		for i, e := range row {
			value, _, err := bind.TableExpression(c, nil, e, t.Column(ix.Columns[i].Column).Type, "SPLIT AT")
			if err != nil {
				return err
			}
			if values[i], err = env.evaluate(ctx, value); err != nil {
				return err
			}
		}
		key, _, err := layout.AppendPartialKey(nil, values)
		if err != nil {
			return err
		}
		keys = append(keys, key)
	}
	kind := kvpb.AdminSplit
	if s.Undo {
		kind = kvpb.AdminUnsplit
	}
	if env.catalog.Created(t.ID) {
		env.splitAtCommit(t, *ix, kind, keys)
		return nil
	}
	return changeSplits(ctx, env.tx.db, kind, keys)
}

// splitAtCommit changes the split points of an index of a new table just before the transaction commits. Until then the
// table may be dropped again, and a load or a rewrite may move the index to other keys. If the commit fails, a job
// removes the split points.
func (env *Env) splitAtCommit(t *catalog.Table, ix catalog.Index, kind kvpb.Kind, keys [][]byte) {
	table, before := t.ID, t.IndexPrefix(&ix)
	x, cleanup, db := env.catalog, env.cleanup, env.tx.db
	x.OnBeforeCommit(func(ctx context.Context) error {
		t, err := x.TableByID(ctx, table)
		if pgerror.Code(err) == pgerror.UndefinedTable {
			return nil
		} else if err != nil {
			return err
		}
		indexes := append(t.PublicIndexes(), &t.Primary)
		i := slices.IndexFunc(indexes, func(now *catalog.Index) bool { return now.OID == ix.OID })
		if i < 0 {
			return nil
		}
		spans := clearPayload{NeverVisible: true}
		spans.addIndex(t, indexes[i].ID)
		keep, err := cleanup.clearUnlessKept(ctx, spans)
		if err != nil {
			return err
		}
		keep()
		return changeSplits(ctx, db, kind, moveKeys(keys, before, t.IndexPrefix(indexes[i])))
	})
}

// moveKeys replaces the prefix before of some keys with after.
func moveKeys(keys [][]byte, before, after []byte) (moved [][]byte) {
	for _, key := range keys {
		moved = append(moved, slices.Concat(after, key[len(before):]))
	}
	return moved
}

// manualSplits returns the keys within a span at which SPLIT AT has split ranges. It asks each range of the span.
func manualSplits(ctx context.Context, db *txn.DB, span clearSpan) (splits [][]byte, err error) {
	if kvpb.Span(span).InOneIndex() {
		return nil, nil // The split points belong to the group of colocated indexes.
	}
	for key := span.Key; bytes.Compare(key, span.EndKey) < 0; {
		d, err := db.Locate(ctx, key)
		if err != nil {
			return nil, err
		}
		if d.Sticky && bytes.Equal(d.Start, key) {
			splits = append(splits, key)
		}
		key = d.End
	}
	return splits, nil
}

// copySplits gives the indexes of t the manual split points of those that they replace. moved maps the old IDs to
// the new ones. The old split points are removed together with the old data.
func (env *Env) copySplits(ctx context.Context, t *catalog.Table, moved map[catalog.IndexID]catalog.IndexID) error {
	if env.catalog.Created(t.ID) {
		return nil
	}
	var copies [][]byte
	for before, after := range moved {
		if t.IsColocated(t.Index(after)) {
			continue // The split points of its group apply.
		}
		old := prefixSpan(keys.Index(uint32(t.ID), uint32(before)))
		splits, err := manualSplits(ctx, env.tx.db, clearSpan{Key: old.Key, EndKey: old.EndKey})
		if err != nil {
			return err
		}
		copies = append(copies, moveKeys(splits, old.Key, t.IndexPrefix(t.Index(after)))...)
	}
	return changeSplits(ctx, env.tx.db, kvpb.AdminSplit, copies)
}

// splitConcurrency is the number of split requests that a statement sends in parallel.
const splitConcurrency = 16

// changeSplits sends an AdminSplit or AdminUnsplit request for each key, several in parallel.
func changeSplits(ctx context.Context, db *txn.DB, kind kvpb.Kind, keys [][]byte) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	slices.SortFunc(keys, bytes.Compare)
	next := make(chan []byte, len(keys))
	for _, i := range bisectionOrder(len(keys)) {
		next <- keys[i]
	}
	close(next)
	var asking sync.WaitGroup
	for range min(splitConcurrency, len(keys)) {
		asking.Go(func() {
			for key := range next {
				if ctx.Err() != nil {
					return
				}
				_, err := db.NonTransactional().Send(ctx, &kvpb.BatchRequest{
					Requests: []kvpb.Request{{Kind: kind, Key: key, Admin: &kvpb.AdminArgs{SplitKey: key}}}})
				if err != nil {
					cancel(err)
				}
			}
		})
	}
	asking.Wait()
	return context.Cause(ctx)
}

// bisectionOrder returns the numbers below n in an order in which each one bisects an interval that the earlier ones
// have left. Consecutive splits in this order affect different ranges, so they can run in parallel.
func bisectionOrder(n int) []int {
	type part struct{ from, to int }
	order := make([]int, 0, n)
	for parts := []part{{0, n}}; len(parts) > 0; parts = parts[1:] {
		p := parts[0]
		if p.from == p.to {
			continue
		}
		middle := (p.from + p.to) / 2
		order = append(order, middle)
		parts = append(parts, part{p.from, middle}, part{middle + 1, p.to})
	}
	return order
}
