package schemachange

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/txn"
)

// apply writes the rows and the descriptors of the plan. All its tables are locked.
func (f *flashback) apply(ctx context.Context) error {
	env, views := f.env, f.staleViews()
	for _, t := range f.InUse {
		if f.changesData(t.ID) || f.redefines(t.ID) || slices.Contains(views, t.ID) {
			return pgerror.Newf(pgerror.ObjectInUse,
				"cannot flash back %q because it is being used by active queries in this session", t.Name)
		}
	}
	if err := f.restoreLargeObjects(ctx); err != nil {
		return err
	}
	var replaced clearPayload
	for _, t := range f.tables() {
		if f.scope[t.ID] {
			if err := f.restoreTable(ctx, t, &replaced); err != nil {
				return err
			}
		}
	}
	f.linkKeys() // Indexes have got new IDs.
	var dropped, stored []catalog.Descriptor
	for _, id := range f.changedIDs() {
		if f.changes[id] == nil {
			dropped = append(dropped, f.present.Get(id))
		} else {
			stored = append(stored, f.changes[id])
		}
	}
	env.catalog.RelyOn(f.present.Image, f.changedIDs())
	if err := env.dropDescriptors(ctx, dropped, replaced); err != nil {
		return err
	}
	if err := env.catalog.ReplaceAll(ctx, f.present.Image, stored); err != nil {
		return err
	}
	if _, err := env.catalog.Overtake(ctx); err != nil { // The copies were loaded outside the transaction.
		return err
	}
	env.tx.kv.Step()
	if err := f.completeKeys(ctx); err != nil {
		return err
	}
	for t, ix := range f.staleIndexes {
		if _, err := env.rebuildLocked(ctx, t.ID, ix.OID); err != nil {
			return err
		}
	}
	return f.refreshViews(ctx, views)
}

// changesData reports whether the flashback changes the rows of a table, or the place where they are stored.
func (f *flashback) changesData(id catalog.ID) bool {
	t := f.target.table(id)
	return t != nil && f.scope[id] && (f.rows[id].Rows() > 0 || len(f.copiedIndexes(t)) > 0)
}

// writer returns chunks that are written in the transaction. A nil value deletes its key.
func (f *flashback) writer(ctx context.Context) *pairChunks {
	return &pairChunks{flush: func(pairs []kvpb.KeyValue) error {
		batch := &txn.Batch{}
		for _, pair := range pairs {
			r := kvpb.Request{Kind: kvpb.Put, Key: pair.Key, Value: pair.Value}
			if pair.Value == nil {
				r.Kind = kvpb.Delete
			}
			batch.Requests = append(batch.Requests, r)
		}
		_, err := f.env.tx.kv.Send(ctx, batch)
		return err
	}}
}

// restoreTable gives each index of a table of the target the entries that it had. It assigns new IDs to those that it
// copies, and adds the present indexes that t then lacks to replaced.
func (f *flashback) restoreTable(ctx context.Context, t *catalog.Table, replaced *clearPayload) error {
	env, now, sources := f.env, f.present.table(t.ID), t.DataPrefixes()
	moved := map[catalog.IndexID]catalog.IndexID{}
	for _, ix := range f.copiedIndexes(t) {
		id, err := env.catalog.NewID(ctx)
		if err != nil {
			return err
		}
		ix.ID = loadedIndex | catalog.IndexID(id)
		if now.IndexWithOID(ix.OID) != nil {
			moved[now.IndexWithOID(ix.OID).ID] = ix.ID
		}
	}
	if now != nil {
		for _, ix := range append([]catalog.Index{now.Primary}, now.Indexes...) {
			if t.Index(ix.ID) == nil {
				replaced.addIndex(now, ix.ID)
			}
		}
		if now.Primary.ID != t.Primary.ID {
			replaced.addLargeValues(t.ID, now.Primary.ID)
		}
	}
	if err := f.Progress("restoring " + catalog.Describe(t)); err != nil {
		return err
	}
	if err := env.copySplits(ctx, t, moved); err != nil {
		return err
	}
	if f.isComputed(t) {
		return nil
	}
	env.session.CountChanges(f.rows[t.ID])
	w := f.writer(ctx)
	for i, prefix := range t.DataPrefixes() {
		var err error
		switch {
		case !bytes.Equal(prefix, sources[i]):
			err = f.copyPrefix(ctx, sources[i], prefix, w)
		case i == 0 && t.Incremental == nil:
			err = f.restoreRows(ctx, t, w)
		default:
			err = f.eachChange(ctx, prefix, func(d difference) error { return w.add(d.key, d.past) })
		}
		if err != nil {
			return err
		}
	}
	return w.finish()
}

// restoreRows undoes the changes of a primary index. The rows get the transaction's xmin, because applications use
// that to detect changes.
func (f *flashback) restoreRows(ctx context.Context, t *catalog.Table, w *pairChunks) error {
	xmin, err := f.env.types.Session().TransactionID(ctx)
	if err != nil {
		return err
	}
	return f.eachChangedRow(ctx, t.ID, func(d difference) error {
		if d.past == nil {
			return w.add(d.key, nil)
		}
		return w.add(d.key, rowenc.WithWriter(d.past, uint32(xmin)))
	})
}

// copyPrefix copies the past pairs of one prefix to an unused one. It writes the first chunk in the transaction, and
// loads the rest in bulk.
func (f *flashback) copyPrefix(ctx context.Context, from, to []byte, w *pairChunks) error {
	var loader *txn.Loader
	var key []byte
	size := 0
	for pair, err := range f.env.tx.db.Pairs(ctx, txn.Export{Span: prefixSpan(from), Until: f.At}) {
		if err != nil {
			return err
		}
		if size > chunkBytes && loader == nil {
			loaded := clearPayload{NeverVisible: true}
			loaded.addPrefixes(to)
			keep, err := f.env.cleanup.clearUnlessKept(ctx, loaded)
			if err != nil {
				return err
			}
			keep()
			loader = f.env.tx.db.NewLoader(nil)
			defer loader.Close()
		}
		key, size = append(append(key[:0], to...), pair.Key[len(from):]...), size+len(pair.Key)+len(pair.Value)
		if loader == nil {
			err = w.add(key, pair.Value)
		} else {
			err = loader.Add(ctx, key, pair.Value)
		}
		if err != nil {
			return err
		}
	}
	if loader == nil {
		return nil
	}
	return loader.Finish(ctx)
}

// restoreLargeObjects undoes the changes of the large objects of a whole database. They have no table to lock, so the
// transaction reads them, and cannot commit if another one has changed them meanwhile.
func (f *flashback) restoreLargeObjects(ctx context.Context) error {
	t := f.largeObjects()
	if !f.isWhole() {
		return nil
	}
	rest := prefixSpan(keys.Table(uint32(t.ID)))
	for span := &rest; span != nil && f.rows[t.ID].Rows() > 0; {
		found, err := f.env.tx.kv.Send(ctx, &txn.Batch{
			Requests:  []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}},
			Validated: true, TargetBytes: chunkBytes,
		})
		if err != nil {
			return err
		}
		span = found[0].Resume
	}
	existing := func(role catalog.ID) catalog.ID {
		if role >= catalog.FirstUserID && f.present.Get(role) == nil {
			return catalog.BootstrapSuperuserID
		}
		return role
	}
	w := f.writer(ctx)
	if err := f.eachChange(ctx, rest.Key, func(d difference) (err error) {
		if d.past != nil && bytes.HasPrefix(d.key, rowPrefix(t)) {
			d.past, err = catalog.MapLargeObjectRoles(d.past, existing)
		}
		if err != nil {
			return err
		}
		return w.add(d.key, d.past)
	}); err != nil {
		return err
	}
	return w.finish()
}

// completeKeys derives the copies of foreign keys that are missing because a key and a partition come from different
// times.
func (f *flashback) completeKeys(ctx context.Context) (err error) {
	type derivation struct{ original, table, referenced catalog.ID }
	var originals []catalog.ForeignKey
	derived := map[derivation]bool{}
	for _, t := range f.tables() {
		for _, k := range t.ForeignKeys {
			derived[derivation{k.Parent, k.Table, k.ReferencedTable}] = true
			if f.changes[k.Table] != nil || f.changes[k.ReferencedTable] != nil {
				originals = append(originals, k)
			}
		}
	}
	for _, k := range originals {
		t, referenced := f.table(k.Table), f.table(k.ReferencedTable)
		for _, id := range referenced.Children {
			if err == nil && referenced.IsPartitioned() && k.HasActions() && !derived[derivation{k.OID, t.ID, id}] {
				err = f.env.keyToPartition(ctx, k, id)
			}
		}
		for _, id := range t.Children {
			if err == nil && t.IsPartitioned() && k.IsChecked() && !derived[derivation{k.OID, id, referenced.ID}] {
				err = f.env.inheritForeignKey(ctx, k, id)
			}
		}
	}
	return err
}

// staleIndexes yields the indexes that get entries from the past, which the present functions might compute
// differently.
func (f *flashback) staleIndexes(yield func(*catalog.Table, *catalog.Index) bool) {
	if !f.past.RedefinesCode(f.past.database.ID, f.target.Get) {
		return
	}
	for _, t := range catalog.Only[*catalog.Table](f.target.contents) {
		for _, ix := range t.PublicIndexes() {
			if ix.Recorded && f.changesData(t.ID) && !f.isComputed(t) && !t.IsPartitioned() && !yield(t, ix) {
				return
			}
		}
	}
}

// staleViews returns the populated incremental views that must be computed again. In a whole database there are none,
// because they return to the past together with their tables.
func (f *flashback) staleViews() (ids []catalog.ID) {
	for _, t := range catalog.Only[*catalog.Table](f.target.contents) {
		if f.isComputed(t) && !t.Unpopulated &&
			(f.scope[t.ID] || slices.ContainsFunc(t.Incremental.Tables, f.changesData)) {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

func (f *flashback) refreshViews(ctx context.Context, ids []catalog.ID) error {
	for _, id := range ids {
		view, err := f.env.catalog.Unlocked().TableByID(ctx, id)
		if err != nil {
			return err
		}
		if err := f.Progress("refreshing " + catalog.Describe(view)); err != nil {
			return err
		}
		if err := f.env.rebuildView(ctx, view); err != nil {
			return err
		}
	}
	return nil
}
