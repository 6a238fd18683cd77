package exec

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// A tableWriter sends its pending writes when they reach one of these limits.
const (
	maxPendingWrites = 2048
	maxPendingBytes  = 1 << 20
)

// tableWriter writes rows to a table's primary index, and to each secondary index as its schema change state requires.
// It sends the writes in order and in batches, so the caller must call send at the end. As in rowenc, the column with
// ID n is at position n-1 of a row.
type tableWriter struct {
	rt      *runtime
	table   *catalog.Table
	primary *rowenc.Layout
	encoder *rowenc.Encoder
	// large is set if the table may have large values. unread is rowenc.Previous.Unread for updates.
	large      bool
	unread     []bool
	secondary  []*access.Index
	indexExprs *IndexEvaluator // nil if no index has expressions or a predicate
	recorded   recordedIndexes
	batch      txn.Batch
	bytes      int
	// checks describes the conditional writes in batch, and values holds their key values for error messages.
	checks []uniqueCheck
	values []types.Datum
	// sharedKeys describes some writes in batch, by their positions.
	sharedKeys map[int]sharedKey
	account    account
	oldKey     []byte
	newKey     []byte
	value      []byte
	xmin       uint32 // of the row that is being written
	// loaders, if set, bulk-ingest new entries outside the transaction. The first is for the primary index, the next
	// ones correspond to secondary, and the last is for large values.
	loaders []*txn.Loader
	packing packing
	// nestedWrites counts the batches that nested statements have written to the table.
	nestedWrites int
	// changes counts the row changes that have not yet been reported to Env.Changed.
	changes catalog.RowChanges
	// unindexed is set if the row that is being written has lost a term in an index that uses segments.
	unindexed bool
	// peers are the statement's other writers of the same table. contested is set if one of them updates or deletes
	// rows.
	peers     []*tableWriter
	modifies  bool
	contested bool
	// repeats is set if the input of the writer's own node can yield a row more than once.
	repeats bool
	// overwrites is set if the caller knows that the primary keys of new rows are unused, so they need no check.
	overwrites bool
	// keyColumns caches the result of referenceableColumns.
	keyColumns []catalog.ColumnID
	// requests counts the writes that have been queued.
	requests int
	// observe, if set, is called with each write before it is queued, and may change it.
	observe func(*kvpb.Request)
	// member is set if the table is a member of the hierarchy that the statement names.
	member *writeMember
	// expired is nil unless the table has a TTL. makingRoom is set while deleteExpiredDuplicates runs.
	expired    *expiredRows
	makingRoom bool
}

// uniqueCheck describes a write that fails if its key exists. request and values are positions in the writer's batch
// and values.
type uniqueCheck struct {
	request int
	layout  *rowenc.Layout
	values  int
}

func newTableWriter(rt *runtime, t *catalog.Table, computed []plan.ColumnValue) (*tableWriter, error) {
	return newIndexWriter(rt, t, t.MaintainedIndexes(), computed)
}

// newIndexWriter returns a writer for changes that affect only the given secondary indexes.
func newIndexWriter(
	rt *runtime, t *catalog.Table, indexes []*catalog.Index, computed []plan.ColumnValue,
) (*tableWriter, error) {
	w := &tableWriter{
		rt: rt, table: t, primary: rowenc.NewLayout(t, &t.Primary), account: account{rt: rt},
		changes: catalog.RowChanges{Table: t.ID}, large: t.MayHaveLargeValues(),
	}
	w.encoder = rowenc.NewEncoder(w.primary)
	var needed []catalog.ColumnID
	for _, ix := range indexes {
		w.secondary, needed = append(w.secondary, access.NewIndex(t, ix)), append(needed, t.ComputedColumnsOf(ix)...)
	}
	computed = slices.DeleteFunc(slices.Clone(computed), func(v plan.ColumnValue) bool {
		return !slices.Contains(needed, v.Column)
	})
	w.packing, w.recorded = newPacking(rt, w.secondary), newRecordedIndexes(t, w.secondary)
	var err error
	if w.expired, err = newExpiredRows(rt, t); err != nil {
		return nil, err
	}
	w.indexExprs, err = NewIndexEvaluator(rt.ctx, rt.env, t, computed)
	return w, err
}

// tableWriter returns the writer for one node of the plan. modifies says that the node updates or deletes rows.
func (b *builder) tableWriter(
	t *catalog.Table, indexes []*catalog.Index, computed []plan.ColumnValue, modifies bool,
) (*tableWriter, error) {
	w, err := newIndexWriter(b.rt, t, indexes, computed)
	if err != nil {
		return nil, err
	}
	w.modifies = modifies
	b.rt.modifyingCTEs = b.rt.modifyingCTEs || (modifies && b.depth > 0)
	w.member = b.member
	if w.member != nil {
		w.member.writers = append(w.member.writers, w) // The router adds it to each execution that uses it.
	} else {
		b.rt.addWriter(w)
	}
	return w, nil
}

// addWriter adds the writer of a node to the statement's writers.
func (rt *runtime) addWriter(w *tableWriter) {
	w.peers, w.contested = nil, rt.mayShareMembers
	for _, peer := range rt.writers {
		if peer.table.ID == w.table.ID {
			w.peers, peer.peers = append(w.peers, peer), append(peer.peers, w)
			w.contested, peer.contested = w.contested || peer.modifies, peer.contested || w.modifies
		}
	}
	rt.writers = append(rt.writers, w)
}

// flushPeers sends the pending writes of the statement's other writers of the table. A node calls it before it writes
// a batch of rows, so that the writes to one table take effect in the order in which they were made.
func (w *tableWriter) flushPeers(ctx context.Context) error {
	for _, peer := range w.peers {
		if err := peer.send(ctx); err != nil {
			return err
		}
	}
	return nil
}

// peerRequests returns the number of writes that the statement's other writers of the table have queued so far.
func (w *tableWriter) peerRequests() (count int) {
	for _, peer := range w.peers {
		count += peer.requests
	}
	return count
}

// flush sends all of the statement's pending writes to the table.
func (w *tableWriter) flush(ctx context.Context) error {
	if err := w.flushPeers(ctx); err != nil {
		return err
	}
	return w.send(ctx)
}

// reset prepares the writer for an execution, and discards the writes that a failed one may have left.
func (w *tableWriter) reset() {
	w.discard()
	if w.indexExprs != nil {
		w.indexExprs.renew(w.rt)
	}
	if w.rt.env.NewLoader != nil {
		w.loaders = nil
		for range 2 + len(w.secondary) {
			w.loaders = append(w.loaders, w.rt.env.NewLoader(w.rt.env.Memory))
		}
		w.rt.atEnd = append(w.rt.atEnd, w.closeLoaders)
	}
}

// audit records the write. A statement's own node calls it early, because it can see rows without changing them.
func (w *tableWriter) audit() error { return w.rt.env.audit(w.table, catalog.WriteAccess) }

// discard drops the pending writes.
func (w *tableWriter) discard() {
	w.batch.Requests, w.checks, w.values, w.bytes = w.batch.Requests[:0], w.checks[:0], w.values[:0], 0
	w.changes = catalog.RowChanges{Table: w.table.ID}
	w.account.used, w.account.held = 0, 0
	clear(w.sharedKeys)
	w.packing.discard()
	w.recorded.prefetched = nil
}

func (w *tableWriter) closeLoaders() {
	for _, l := range w.loaders {
		l.Close()
	}
	w.loaders = nil
}

// load passes a new row's index entries to the loaders.
func (w *tableWriter) load(ctx context.Context, row []types.Datum) (err error) {
	if w.newKey, err = w.primary.AppendKey(w.newKey[:0], row); err != nil {
		return err
	}
	var chunks []rowenc.Chunk
	w.value, chunks, err = w.encoder.Append(w.rt.env.Types, w.value[:0], row, w.xmin, &rowenc.Previous{})
	if err != nil {
		return err
	}
	for _, c := range chunks {
		if err := w.loaders[len(w.loaders)-1].Add(ctx, c.Key, c.Value); err != nil {
			return err
		}
	}
	if err := w.loaders[0].Add(ctx, w.newKey, w.value); err != nil {
		return w.explainLoad(ctx, w.primary, err)
	}
	for i, x := range w.secondary {
		if !x.HasEntryFor(row) {
			continue
		}
		add := func(key, value []byte) error { return w.loaders[i+1].Add(ctx, key, value) }
		if packer := w.packing.packerFor(i); packer != nil {
			err = packer.Add(w.rt.env.Types, row)
		} else {
			err = x.Entries(w.rt.env.Types, row, add)
		}
		if err == nil {
			err = x.Record(row, add)
		}
		if err != nil {
			return w.explainLoad(ctx, x.Layout, err)
		}
	}
	if w.packing.isFull() {
		return w.flushPackers(ctx)
	}
	return nil
}

// finishLoad waits until all entries have been ingested.
func (w *tableWriter) finishLoad(ctx context.Context) error {
	for i, loader := range w.loaders {
		if err := loader.Finish(ctx); err != nil {
			l := w.primary
			if i > 0 && i <= len(w.secondary) {
				l = w.secondary[i-1].Layout
			}
			return w.explainLoad(ctx, l, err)
		}
	}
	return nil
}

// explainLoad translates a loader's duplicate key error into a unique violation.
func (w *tableWriter) explainLoad(ctx context.Context, l *rowenc.Layout, err error) error {
	failed, ok := errors.AsType[*kvpb.ConditionFailedError](err)
	if !ok {
		return err
	}
	columns := l.Index.KeyColumnIDs()
	values := make([]types.Datum, len(columns))
	decoder, err := rowenc.NewDecoder(l, columns)
	if err == nil {
		err = decoder.Decode(failed.Key, failed.Actual, values)
	}
	if err != nil {
		return err
	}
	return uniqueViolation(ctx, w.rt, w.table, l.Index, values)
}

// queue queues a write. It takes ownership of key and value.
func (w *tableWriter) queue(kind kvpb.Kind, key, value []byte) {
	w.batch.Requests = append(w.batch.Requests, kvpb.Request{Kind: kind, Key: key, Value: value})
	w.bytes += len(key) + len(value) + 64
	w.requests++
}

// request is queue for the entry of an index.
func (w *tableWriter) request(kind kvpb.Kind, key, value []byte) {
	w.queue(kind, key, value)
	if w.observe != nil {
		w.observe(&w.batch.Requests[len(w.batch.Requests)-1])
	}
}

// replace queues a new value for an existing entry. It locks the key FOR NO KEY UPDATE, so that foreign key checks need
// not wait for it.
func (w *tableWriter) replace(key, value []byte) {
	w.request(kvpb.Put, key, value)
	w.batch.Requests[len(w.batch.Requests)-1].Lock = kvpb.LockNoKeyUpdate
}

// encode returns a row's value in the primary index, and queues the writes of its large values.
func (w *tableWriter) encode(row []types.Datum, previous *rowenc.Previous) ([]byte, error) {
	value, chunks, err := w.encoder.Append(w.rt.env.Types, w.value[:0], row, w.xmin, previous)
	if err != nil {
		return nil, err
	}
	w.writeChunks(chunks...)
	return w.keep(&w.value, value), nil
}

// keep returns a copy of a key or a value that has been built in a buffer, and makes the buffer reusable unless it has
// become large.
func (w *tableWriter) keep(buffer *[]byte, built []byte) []byte {
	if cap(built) > guaranteedBytes {
		*buffer = nil
		return built
	}
	*buffer = built
	return bytes.Clone(built)
}

// addEntry queues a new entry of a secondary B-tree.
func (w *tableWriter) addEntry(l *rowenc.Layout, key []byte, row []types.Datum) error {
	value, err := l.AppendValue(w.value[:0], row)
	if err != nil {
		return err
	}
	return w.add(l, key, w.keep(&w.value, value), row)
}

// add queues a new entry of an index, with a uniqueness check if the index requires one.
func (w *tableWriter) add(l *rowenc.Layout, key, value []byte, row []types.Datum) error {
	if l.Index.Deferrable {
		if err := w.rt.keyChecks.addUnique(w.table, l, row); err != nil {
			return err
		}
	}
	if !l.MustBeUnique(row) || (w.overwrites && l == w.primary) || faultinject.Broken(faultinject.UniqueChecked) {
		w.request(kvpb.Put, key, value)
		return nil
	}
	w.checks = append(w.checks, uniqueCheck{len(w.batch.Requests), l, len(w.values)})
	for _, c := range l.Index.Columns {
		w.values = append(w.values, row[c.Column-1])
	}
	w.request(kvpb.ConditionalPut, key, value)
	return nil
}

// receivesNewEntries reports whether an index's state requires new entries to be written.
func receivesNewEntries(ix *catalog.Index) bool {
	return ix.State == catalog.Public ||
		(ix.State == catalog.WriteOnly && !faultinject.Broken(faultinject.WritersMaintainNewIndexes))
}

// identifyWriter sets w.xmin to the ID of the current transaction.
func (w *tableWriter) identifyWriter(ctx context.Context) error {
	if w.rt.env.TransactionID == nil {
		return nil
	}
	id, err := w.rt.env.TransactionID(ctx)
	w.xmin = uint32(id)
	return err
}

// insert writes a new row, unless it has expired for good.
func (w *tableWriter) insert(ctx context.Context, row []types.Datum) error {
	if w.expired.includesForGood(row) {
		return nil
	}
	w.changes.Inserted++
	w.packing.rows++
	if err := w.identifyWriter(ctx); err != nil {
		return err
	}
	if err := w.indexExprs.Row(row); err != nil {
		return err
	}
	if err := w.recordChange(ctx, nil, row); err != nil {
		return err
	}
	if w.loaders != nil {
		return w.load(ctx, row)
	}
	key, err := w.primary.AppendKey(make([]byte, 0, 32), row)
	if err != nil {
		return err
	}
	value, err := w.encode(row, &rowenc.Previous{})
	if err != nil {
		return err
	}
	if err := w.add(w.primary, key, value, row); err != nil {
		return err
	}
	return w.changeSecondary(ctx, nil, row)
}

// changeSecondary updates the secondary indexes for the change of old to row, either of which may be nil.
func (w *tableWriter) changeSecondary(ctx context.Context, old, row []types.Datum) (err error) {
	if old != nil { // The packers may hold the entries that are about to be deleted.
		if err := w.flushPackers(ctx); err != nil {
			return err
		}
	}
	w.unindexed = false
	for i, x := range w.secondary {
		from, to := old, row
		if x.Records != nil {
			if from, to, err = w.changeRecord(ctx, i, old, row); err != nil {
				return err
			}
		}
		if x.Index.IsOrdered() {
			err = w.updateEntry(x.Layout, from, to)
		} else {
			err = w.updateInverted(i, from, to)
		}
		if err != nil {
			return err
		}
	}
	if w.unindexed {
		w.changes.Unindexed++
	}
	if w.packing.isFull() {
		return w.send(ctx)
	}
	return w.sendIfFull(ctx)
}

// change updates the row old to row, or deletes it if row is nil, and queues the work that follows from that. triggers
// may be nil. Here and below, stored is the value of old in the primary index, which may be nil unless the table may
// have large values.
func (w *tableWriter) change(
	ctx context.Context, triggers *triggerSet, stored []byte, old, row []types.Datum,
) (err error) {
	if row == nil {
		err = w.delete(ctx, stored, old)
	} else if err = triggers.lockIfKeyChanged(ctx, old, row); err == nil {
		err = w.update(ctx, stored, old, row)
	}
	if err != nil {
		return err
	}
	return w.rt.rowChanged(ctx, w.table, triggers, old, row)
}

// delete removes a row.
func (w *tableWriter) delete(ctx context.Context, stored []byte, row []types.Datum) error {
	return w.remove(ctx, stored, row, rowDeleted)
}

// remove is delete with the kvpb.Departure.Successor that tells concurrent statements what has become of the row.
func (w *tableWriter) remove(ctx context.Context, stored []byte, row []types.Datum, successor []byte) error {
	if err := w.requireStored(stored); err != nil {
		return err
	}
	w.changes.Deleted++
	if err := w.noteOwnRow(row); err != nil {
		return err
	}
	if err := w.indexExprs.storedRowExcept(row, w.recorded.computed); err != nil {
		return err
	}
	if err := w.recordChange(ctx, row, nil); err != nil {
		return err
	}
	key, err := w.primary.AppendKey(make([]byte, 0, 32), row)
	if err != nil {
		return err
	}
	w.request(kvpb.Delete, key, successor)
	if err := w.primary.EachChunk(stored, func(key []byte) { w.writeChunks(rowenc.Chunk{Key: key}) }); err != nil {
		return err
	}
	return w.changeSecondary(ctx, row, nil)
}

// requireStored fails if a row cannot be changed without leaving large values behind.
func (w *tableWriter) requireStored(stored []byte) error {
	if w.large && len(stored) == 0 {
		return internalf("a row of table %s is changed without its stored value", w.table.Name)
	}
	return nil
}

// update replaces a row, or deletes it if the new version has expired for good.
func (w *tableWriter) update(ctx context.Context, stored []byte, old, row []types.Datum) error {
	if w.expired.includesForGood(row) {
		return w.delete(ctx, stored, old)
	}
	if err := w.requireStored(stored); err != nil {
		return err
	}
	w.changes.Updated++
	if err := w.identifyWriter(ctx); err != nil {
		return err
	}
	if err := w.noteOwnRow(old); err != nil {
		return err
	}
	if w.indexExprs != nil {
		if err := w.indexExprs.storedRowExcept(old, w.recorded.computed); err != nil {
			return err
		}
		w.recorded.findUnchanged(w.table, old, row)
		if err := w.indexExprs.rowExcept(row, w.recorded.unchanged); err != nil {
			return err
		}
	}
	if err := w.recordChange(ctx, old, row); err != nil {
		return err
	}
	if err := w.updatePrimary(&rowenc.Previous{Value: stored, Row: old, Unread: w.unread}, row); err != nil {
		return err
	}
	return w.changeSecondary(ctx, old, row)
}

// updatePrimary updates the primary index.
func (w *tableWriter) updatePrimary(previous *rowenc.Previous, row []types.Datum) (err error) {
	l, old := w.primary, previous.Row
	if w.oldKey, err = l.AppendKey(w.oldKey[:0], old); err != nil {
		return err
	}
	if w.newKey, err = l.AppendKey(w.newKey[:0], row); err != nil {
		return err
	}
	key := bytes.Clone(w.newKey)
	value, err := w.encode(row, previous)
	if err != nil {
		return err
	}
	if !bytes.Equal(w.oldKey, key) {
		w.changes.Rekeyed++
		w.request(kvpb.Delete, bytes.Clone(w.oldKey), key)
		return w.add(l, key, value, row)
	}
	if w.keyColumns == nil {
		w.keyColumns = referenceableColumns(w.table)
	}
	if sameIn(w.table, old, row, w.keyColumns) {
		w.replace(key, value)
	} else { // FOR KEY SHARE must not ignore the intent, which can outlast the row's lock.
		w.request(kvpb.Put, key, value)
	}
	return nil
}

// updateEntry updates a secondary B-tree for the change of old to row, either of which may be nil.
func (w *tableWriter) updateEntry(l *rowenc.Layout, old, row []types.Datum) error {
	var err error
	if was, is := old != nil && w.indexExprs.hasEntry(l, old), row != nil && l.HasEntryFor(row); !was || !is {
		return w.updatePartialEntry(l, old, row, was, is)
	}
	if w.oldKey, err = l.AppendKey(w.oldKey[:0], old); err != nil {
		return err
	}
	if w.newKey, err = l.AppendKey(w.newKey[:0], row); err != nil {
		return err
	}
	if bytes.Equal(w.oldKey, w.newKey) && receivesNewEntries(l.Index) {
		before, err := l.AppendValue(nil, old)
		if err != nil {
			return err
		}
		after, err := l.AppendValue(make([]byte, 0, 64), row)
		if err != nil {
			return err
		}
		if bytes.Equal(before, after) {
			return nil
		}
		return w.changeEntry(l, old, bytes.Clone(w.newKey), after)
	}
	if err := w.changeEntry(l, old, bytes.Clone(w.oldKey), nil); err != nil {
		return err
	}
	if !receivesNewEntries(l.Index) {
		return nil
	}
	return w.addEntry(l, bytes.Clone(w.newKey), row)
}

// updatePartialEntry updates a B-tree that has no entry for the old row, the new row, or both, because it is a partial
// index or that row does not exist. The parameter was says whether the old row has an entry, which is deleted. The
// parameter is says whether the new row needs one, which is added.
func (w *tableWriter) updatePartialEntry(l *rowenc.Layout, old, row []types.Datum, was, is bool) error {
	if was {
		key, err := l.AppendKey(make([]byte, 0, 48), old)
		if err != nil {
			return err
		}
		if err := w.changeEntry(l, old, key, nil); err != nil {
			return err
		}
	}
	if !is || !receivesNewEntries(l.Index) {
		return nil
	}
	key, err := l.AppendKey(make([]byte, 0, 48), row)
	if err != nil {
		return err
	}
	return w.addEntry(l, key, row)
}

func (w *tableWriter) sendIfFull(ctx context.Context) error {
	if len(w.batch.Requests) >= maxPendingWrites || w.bytes >= maxPendingBytes {
		return w.sendBatch(ctx)
	}
	return nil
}

// send sends the pending writes. It fails with 23505 if one conflicts with another row's entry.
func (w *tableWriter) send(ctx context.Context) error {
	if w.makingRoom { // An index expression of an expired row has called a routine, which suspends the statement.
		return nil
	}
	if err := w.flushPackers(ctx); err != nil {
		return err
	}
	return w.sendBatch(ctx)
}

// sendBatch is like send, but leaves the entries in the packers.
func (w *tableWriter) sendBatch(ctx context.Context) error {
	if w.rt.env.Changed != nil && w.changes.Rows()+w.changes.Unindexed > 0 {
		w.rt.env.Changed(&w.changes)
		w.changes = catalog.RowChanges{Table: w.table.ID}
	}
	if w.loaders != nil {
		return w.finishLoad(ctx)
	}
	if len(w.batch.Requests) == 0 {
		return nil
	}
	if err := w.audit(); err != nil {
		return err
	}
	if err := w.account.resize(int64(w.bytes)); err != nil {
		return err
	}
	if w.expired != nil && len(w.checks) > 0 {
		if err := w.deleteExpiredDuplicates(ctx); err != nil {
			return err
		}
	}
	w.batch.LockTimeout, w.batch.DeferredChecks = w.rt.env.LockTimeout, w.batch.DeferredChecks[:0]
	for _, c := range w.checks {
		// A generated row ID can repeat only after a clock has been set back, and a retry then draws another one.
		if w.rt.deferredChecks || (c.layout == w.primary && w.hasRowID()) {
			w.batch.DeferredChecks = append(w.batch.DeferredChecks, c.request)
		}
	}
	w.batch.NoReusedKeys = len(w.table.MaintainedViews) > 0 // The views would have both rows too.
	err := w.keepOthersEntries(ctx)
	if err == nil {
		err = w.sendChecked(ctx)
	}
	w.rt.env.Callers.noteWrite(w.rt, w.table.ID)
	clear(w.batch.Requests) // They may refer to large values.
	w.batch.Requests, w.checks, w.values, w.bytes = w.batch.Requests[:0], w.checks[:0], w.values[:0], 0
	w.account.release()
	return err
}

// hasRowID reports whether the table's primary key is a generated row ID.
func (w *tableWriter) hasRowID() bool {
	c := &w.table.Columns[w.table.Primary.Columns[0].Column-1]
	return c.Hidden && c.Default == catalog.RowIDDefault
}

// sendChecked sends w.batch, and translates the failure of a conditional write into a unique violation. A transaction
// that is removing an entry of a secondary index has locked only the row, so sendChecked waits for that first.
func (w *tableWriter) sendChecked(ctx context.Context) error {
	for awaited := []byte(nil); ; {
		_, err := w.rt.send(ctx, &w.batch)
		failed, ok := errors.AsType[*kvpb.ConditionFailedError](err)
		if !ok {
			return lockError(err, w.table)
		}
		i := slices.IndexFunc(w.checks, func(c uniqueCheck) bool {
			return bytes.Equal(w.batch.Requests[c.request].Key, failed.Key)
		})
		if i < 0 {
			return err
		}
		l, values, owner := w.checks[i].layout, w.values[w.checks[i].values:], awaited
		if l != w.primary {
			if owner, err = l.PrimaryKey(nil, w.primary, failed.Actual); err != nil {
				return err
			}
		}
		if bytes.Equal(owner, awaited) {
			return uniqueViolation(ctx, w.rt, w.table, l.Index, values[:len(l.Index.Columns)])
		}
		if err := w.awaitChanges(ctx, owner); err != nil {
			return err
		}
		awaited = owner
	}
}

// awaitChanges waits for the other transactions that are changing the rows with the given primary keys.
func (w *tableWriter) awaitChanges(ctx context.Context, rowKeys ...[]byte) error {
	b := txn.Batch{Mode: kvpb.ModeAwaitChanges, Latest: true, Untracked: true, LockTimeout: w.rt.env.LockTimeout}
	for _, key := range rowKeys {
		b.Requests = append(b.Requests, kvpb.Request{Kind: kvpb.Get, Key: key})
	}
	return lockError(w.rt.getEach(ctx, &b, func(int, *kvpb.Response) error { return nil }), w.table)
}
