package schemachange

import (
	"bytes"
	"cmp"
	"context"
	"iter"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/txn"
)

// storedIndexes returns the primary index of a table, even if it is hidden, and its public secondary indexes.
func storedIndexes(t *catalog.Table) []*catalog.Index {
	return append([]*catalog.Index{&t.Primary}, t.PublicIndexes()...)
}

// isComputed reports whether t is an incremental view that is filled from its tables instead of from its history.
func (f *flashback) isComputed(t *catalog.Table) bool { return t.Incremental != nil && !f.isWhole() }

// copiedIndexes returns the indexes of a table of the target that are copied under new IDs, because the present table
// lacks them. That applies to all if a column comes back or changes its type, because change streams and old snapshots
// assume that a row of an index keeps its values until it is written.
func (f *flashback) copiedIndexes(t *catalog.Table) []*catalog.Index {
	now := f.present.table(t.ID)
	switch {
	case !f.scope[t.ID]:
		return nil
	case now == nil || now.Primary.ID != t.Primary.ID || f.isComputed(t):
		return storedIndexes(t)
	}
	for _, c := range t.StoredColumns() {
		other := now.Column(c.ID)
		if other == nil || other.StoredType != c.StoredType || !bytes.Equal(other.Missing, c.Missing) ||
			(f.isWhole() && catalog.LosesLabels(other.Type, c.Type)) {
			return storedIndexes(t)
		}
	}
	return slices.DeleteFunc(t.PublicIndexes(), func(ix *catalog.Index) bool {
		return now.Index(ix.ID) != nil && now.Index(ix.ID).State == catalog.Public
	})
}

// difference is a key whose past and present values differ. A value is nil if the key is absent. The key has the past
// prefix, unless it is only in the present.
type difference struct{ key, past, present []byte }

// eachDifference compares the past contents of one key prefix with the present contents of another, and visits the
// differences in order. Either prefix is nil if it has no keys. If they are the same, the cost is that of the changes.
func (f *flashback) eachDifference(ctx context.Context, past, present []byte, visit func(difference) error) error {
	if past != nil && bytes.Equal(past, present) {
		return f.eachChange(ctx, past, visit)
	}
	read := func(prefix []byte, v *schemaVersion) iter.Seq2[kvpb.KeyValue, error] {
		if prefix == nil {
			return f.env.tx.db.Pairs(ctx, txn.Export{})
		}
		return f.env.tx.db.Pairs(ctx, txn.Export{Span: prefixSpan(prefix), Until: v.at})
	}
	nextPast, stopPast := budget.Pull(ctx, read(past, &f.past))
	defer stopPast()
	nextPresent, stopPresent := budget.Pull(ctx, read(present, &f.present))
	defer stopPresent()
	then, pastErr, hasPast := nextPast()
	now, presentErr, hasPresent := nextPresent()
	for (hasPast || hasPresent) && pastErr == nil && presentErr == nil {
		var d difference
		order := -1
		if !hasPast {
			order = 1
		} else if hasPresent {
			order = bytes.Compare(then.Key[len(past):], now.Key[len(present):])
		}
		if order >= 0 {
			d.key, d.present = now.Key, now.Value
			now, presentErr, hasPresent = nextPresent()
		}
		if order <= 0 {
			d.key, d.past = then.Key, then.Value
			then, pastErr, hasPast = nextPast()
		}
		if err := d.report(visit); err != nil {
			return err
		}
	}
	return cmp.Or(pastErr, presentErr)
}

func (d difference) report(visit func(difference) error) error {
	if (d.past == nil) == (d.present == nil) && bytes.Equal(d.past, d.present) {
		return nil
	}
	return visit(d)
}

// eachChange is eachDifference for one prefix. It looks up the past values of the keys that have newer versions.
func (f *flashback) eachChange(ctx context.Context, prefix []byte, visit func(difference) error) error {
	reader, end := f.reader(ctx, &f.past)
	defer end()
	chunks := pairChunks{flush: func(changed []kvpb.KeyValue) error {
		for len(changed) > 0 {
			batch := &txn.Batch{GetBytes: chunkBytes}
			for _, pair := range changed {
				batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: pair.Key})
			}
			found, err := reader.Send(ctx, batch)
			for i := 0; err == nil && i < len(found) && found[i].Resume == nil; i++ {
				err, changed = difference{changed[0].Key, found[i].Value, changed[0].Value}.report(visit), changed[1:]
			}
			if err != nil {
				return err
			}
		}
		return nil
	}}
	for pair, err := range f.env.tx.db.Changes(ctx, prefixSpan(prefix), f.At, f.present.at) {
		if err == nil {
			err = chunks.add(pair.Key, pair.Value)
		}
		if err != nil {
			return err
		}
	}
	return chunks.finish()
}

// reader returns a transaction that reads at the timestamp of a version until end is called.
func (f *flashback) reader(ctx context.Context, v *schemaVersion) (_ *txn.Txn, end func()) {
	t := f.env.tx.db.Begin(txn.Options{Name: "flashback", ReadOnly: true, AsOf: v.at})
	return t, func() { _ = t.Rollback(context.WithoutCancel(ctx)) } // It has written nothing.
}

// pairChunks collects pairs, and passes them to flush in chunks.
type pairChunks struct {
	flush func([]kvpb.KeyValue) error
	pairs []kvpb.KeyValue
	bytes int
}

// add copies a pair, so that it does not keep the page from which it comes in memory.
func (c *pairChunks) add(key, value []byte) error {
	c.pairs = append(c.pairs, kvpb.KeyValue{Key: bytes.Clone(key), Value: bytes.Clone(value)})
	c.bytes += len(key) + len(value)
	if len(c.pairs) < chunkRows && c.bytes < chunkBytes {
		return nil
	}
	return c.finish()
}

func (c *pairChunks) finish() error {
	pairs := c.pairs
	if len(pairs) == 0 {
		return nil
	}
	c.pairs, c.bytes = nil, 0
	return c.flush(pairs)
}

// rowPrefix returns the prefix of the rows of a table, or nil if t is nil.
func rowPrefix(t *catalog.Table) []byte {
	if t == nil {
		return nil
	}
	return t.IndexPrefix(&t.Primary)
}

// eachChangedRow is eachDifference for the rows of a table of the scope. It ignores xmin.
func (f *flashback) eachChangedRow(ctx context.Context, id catalog.ID, visit func(difference) error) error {
	return f.eachDifference(ctx, rowPrefix(f.past.table(id)), rowPrefix(f.present.table(id)), func(d difference) error {
		if d.past != nil && d.present != nil && rowenc.SameColumns(d.past, d.present) {
			return nil
		}
		return visit(d)
	})
}

// countInto returns a function that counts the differences that a flashback undoes.
func countInto(c *catalog.RowChanges) func(difference) error {
	return func(d difference) error {
		switch {
		case d.past == nil:
			c.Deleted++
		case d.present == nil:
			c.Inserted++
		default:
			c.Updated++
		}
		return nil
	}
}

// countRows fills f.rows, and checks that the user may change those rows.
func (f *flashback) countRows(ctx context.Context) error {
	for _, id := range f.changedIDs() {
		t := cmp.Or(f.table(id), f.present.table(id))
		if t == nil || !f.scope[id] {
			continue
		}
		c := &catalog.RowChanges{Table: id}
		f.rows[id] = c
		if f.isComputed(t) {
			continue
		}
		if err := f.Progress("comparing " + catalog.Describe(t)); err != nil {
			return err
		}
		if err := f.eachChangedRow(ctx, id, countInto(c)); err != nil {
			return err
		}
		if err := f.env.auth.requireOwner(t); err != nil && c.Rows() > 0 {
			return err
		}
	}
	if !f.isWhole() {
		return nil
	}
	t, c := f.largeObjects(), &catalog.RowChanges{}
	f.rows[t.ID] = c
	for _, prefix := range t.DataPrefixes() {
		if err := f.eachChange(ctx, prefix, countInto(c)); err != nil {
			return err
		}
	}
	if c.Rows() > 0 && !f.env.auth.rights.Superuser() {
		return needsSuperuser(f.present.database, "Its large objects have changed, and may belong to other roles.")
	}
	return nil
}

func (f *flashback) largeObjects() *catalog.Table {
	return catalog.LargeObjectTable(f.present.database.ID)
}
