package exec

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/txn"
)

// This file finds and deletes the expired rows of tables with row TTL. expiry_constraints.go does so for the rows that
// are in the way of a write. See docs/design/row-ttl.md.

// expiredPageRows is the number of entries that FindExpired reads at once, and so the size of a deleting transaction.
const expiredPageRows = 500

// ExpiryIndex returns a B-tree that begins with the TTL column of a table, or nil if there is none.
func ExpiryIndex(t *catalog.Table, e *catalog.Expiry) *catalog.Index {
	for _, ix := range plan.ReadableIndexes(t) {
		if ix.Columns[0].Column == e.Column {
			return ix
		}
	}
	return nil
}

// FindExpired reads one page of a table's ExpiryIndex, or else of its primary index. It returns the primary keys of the
// rows there that have expired at env.Types.ExpiryTime, and the position of the next page, which is nil at the end.
// from is nil or an earlier result. If the table has another index by now, the search starts again.
func FindExpired(
	ctx context.Context, env *Env, t *catalog.Table, from []byte,
) (rowKeys [][]byte, next []byte, _ error) {
	rt := standaloneRuntime(ctx, env)
	x, err := newExpiredRows(rt, t)
	if x == nil {
		return nil, nil, err
	}
	l, spans, err := x.searchSpans()
	if err != nil {
		return nil, nil, err
	}
	if bytes.HasPrefix(from, l.Prefix()) {
		spans = slices.DeleteFunc(spans, func(s keySpan) bool { return bytes.Compare(s.end, from) <= 0 })
		if len(spans) > 0 && bytes.Compare(spans[0].start, from) < 0 {
			spans[0].start = from
		}
	}
	if len(spans) == 0 {
		return nil, nil, nil
	}
	responses, err := rt.send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: spans[0].start, EndKey: spans[0].end}},
		MaxKeys:  expiredPageRows, TargetBytes: pageBytes, LockTimeout: env.LockTimeout, AllWrites: true,
	})
	if err != nil {
		return nil, nil, lockError(err, t)
	}
	if resume := responses[0].Resume; resume != nil {
		next = resume.Key
	} else if len(spans) > 1 {
		next = spans[1].start
	}
	for _, entry := range responses[0].Rows {
		key, expired := entry.Key, true
		if l == x.locker.primary {
			expired, err = x.isExpired(entry.Key, entry.Value)
		} else {
			key, err = x.locker.primaryKeyOf(l, entry.Key, entry.Value)
		}
		if err != nil {
			return nil, nil, err
		}
		if expired {
			rowKeys = append(rowKeys, key)
		}
	}
	return rowKeys, next, nil
}

// DeleteExpired locks rows by their primary keys, deletes those that have expired at env.Types.ExpiryTime, and returns
// their number. It fires no triggers. The caller must hold a table lock that keeps t current, and must set
// env.BindExpression.
//
// With kvpb.WaitSkip, it omits the rows that others have locked, and fails with 55P03 if they have locked only an index
// entry. It then waits for no transaction, so it cannot make one the victim of a deadlock.
func DeleteExpired(
	ctx context.Context, env *Env, t *catalog.Table, rowKeys [][]byte, wait kvpb.WaitPolicy,
) (int, error) {
	x, err := newExpiredRows(standaloneRuntime(ctx, env), t)
	if x == nil {
		return 0, err
	}
	x.locker.lock.Wait = wait
	// TRUNCATE or a rewrite may have replaced the primary index since the keys were found.
	return x.delete(ctx, slices.DeleteFunc(slices.Clone(rowKeys), func(key []byte) bool {
		return !bytes.HasPrefix(key, x.locker.primary.Prefix())
	}))
}

// standaloneRuntime returns a runtime for work that has no plan.
func standaloneRuntime(ctx context.Context, env *Env) *runtime {
	return &runtime{env: env, ctx: ctx, execution: 1, view: env.Txn.View()}
}

// expiredRows recognizes and deletes the rows of a table that have expired at the transaction's time.
type expiredRows struct {
	rt     *runtime
	table  *catalog.Table
	expiry *catalog.Expiry
	locker *rowLocker
	// timeDecoder decodes only the TTL column.
	timeDecoder *rowenc.Decoder
}

// newExpiredRows returns nil if the table has no TTL.
func newExpiredRows(rt *runtime, t *catalog.Table) (_ *expiredRows, err error) {
	expiry := t.Expiry()
	if expiry == nil {
		return nil, nil
	}
	x := &expiredRows{
		rt: rt, table: t, expiry: expiry, locker: newRowLocker(rt, t, plan.Locking{Strength: kvpb.LockUpdate}),
	}
	x.locker.batch.AllWrites, x.locker.batch.Latest = true, true
	if x.timeDecoder, err = rowenc.NewDecoder(x.locker.primary, []catalog.ColumnID{expiry.Column}); err != nil {
		return nil, err
	}
	return x, nil
}

// includes reports whether a row has expired. It accepts a nil receiver.
func (x *expiredRows) includes(row []types.Datum) bool {
	return x != nil && x.expiry.Expired(row[x.expiry.Column-1], x.rt.env.Types.ExpiryTime)
}

// includesForGood is like includes, but returns false if the row has expired only because of a recent jump of the
// clock.
func (x *expiredRows) includesForGood(row []types.Datum) bool {
	return x.includes(row) && x.expiry.Expired(row[x.expiry.Column-1], SettledExpiryTime(x.rt.env.Types))
}

// JumpProbation is how long the cluster must run after a jump of its clocks before it relies on that jump to discard
// rows.
const JumpProbation = time.Hour

// SettledExpiryTime returns c.ExpiryTime without the jumps of the clock within JumpProbation.
func SettledExpiryTime(c *types.Context) int64 {
	if c.Clock == nil {
		return c.ExpiryTime
	}
	return min(c.ExpiryTime, datetime.TimestampOf(c.Clock.Calendar().SettledTime(c.Clock.Now(), JumpProbation)))
}

// beforeUnsettledDeletion is called for a row that a statement must delete although it may not have expired for good.
// The statement cannot be refused instead, because each restart of a single node looks like a jump.
func (x *expiredRows) beforeUnsettledDeletion(row []types.Datum) error {
	env := x.rt.env
	if !x.expiry.Expired(row[x.expiry.Column-1], datetime.TimestampOf(env.Types.Clock.TimeOfDay())) {
		return pgerror.New(pgerror.SerializationFailure, "the clock has been set back since the transaction began")
	}
	if env.warnedOfJump {
		return nil
	}
	env.warnedOfJump = true
	skipped := time.Duration(env.Types.ExpiryTime-SettledExpiryTime(env.Types)) * time.Microsecond
	message := fmt.Sprintf("expired rows of table %q are deleted, and the clock has skipped %s; "+
		"if the clock is wrong, correct it and use cairn.flashback", x.table.Name, skipped.Round(time.Second))
	if session := env.Types.Session(); session != nil {
		session.Notice("WARNING", pgerror.Warning, message)
	}
	if env.Logger != nil {
		env.Logger.Warn(message)
	}
	return nil
}

// isExpired is includes for an entry of the primary index. It returns false if value is nil.
func (x *expiredRows) isExpired(key, value []byte) (bool, error) {
	if value == nil {
		return false, nil
	}
	var column [1]types.Datum
	err := x.timeDecoder.Decode(key, value, column[:])
	return err == nil && x.expiry.Expired(column[0], x.rt.env.Types.ExpiryTime), err
}

// searchSpans returns the index in which to search for expired rows, and its spans in key order. All entries in the
// spans of a secondary index belong to expired rows.
func (x *expiredRows) searchSpans() (*rowenc.Layout, []keySpan, error) {
	l, ix := x.locker.primary, ExpiryIndex(x.table, x.expiry)
	if ix == nil {
		return l, []keySpan{{l.Prefix(), keys.PrefixEnd(l.Prefix())}}, nil
	}
	if ix.ID != l.Index.ID {
		l = rowenc.NewLayout(x.table, ix)
	}
	cutoff := &plan.Constant{Value: types.Int(x.expiry.Cutoff(x.rt.env.Types.ExpiryTime)), T: types.TimestampTZ}
	compiled, err := (&builder{rt: x.rt}).spans([]plan.Span{{High: &plan.Bound{Value: cutoff, Inclusive: true}}})
	if err != nil {
		return nil, nil, err
	}
	spans, err := compiled[0].appendKeySpans(nil, l, new([]types.Datum))
	return l, mergeSpans(spans), err
}

// delete locks the rows with some primary keys, which it sorts, and deletes those that have expired. Another
// transaction may have deleted or renewed a row since the caller has seen it.
func (x *expiredRows) delete(ctx context.Context, rowKeys [][]byte) (deleted int, _ error) {
	if len(rowKeys) == 0 {
		return 0, nil
	}
	slices.SortFunc(rowKeys, bytes.Compare)
	rowKeys = slices.CompactFunc(rowKeys, bytes.Equal)
	d, err := x.newDeleter(ctx)
	if err != nil {
		return 0, err
	}
	defer d.writer.account.release()
	err = x.locker.send(ctx, rowKeys, func(i int, value []byte) error {
		return d.deleteIfExpired(ctx, rowKeys[i], value)
	})
	if err == nil && x.locker.lock.Wait == kvpb.WaitSkip {
		err = d.lockEntriesWithoutWaiting(ctx)
	}
	if err != nil {
		return 0, err
	}
	return d.deleted, d.writer.send(ctx)
}

// expiredDeleter deletes rows with a writer of its own, so that its writes precede those that the statement has queued.
type expiredDeleter struct {
	*expiredRows
	writer      *tableWriter
	decoder     *rowDecoder
	stored      []catalog.ColumnID // the columns that decoder yields
	values, row []types.Datum
	deleted     int
}

func (x *expiredRows) newDeleter(ctx context.Context) (*expiredDeleter, error) {
	t := x.table
	d := &expiredDeleter{expiredRows: x, row: slices.Repeat([]types.Datum{types.DNull}, len(t.Columns))}
	d.stored = readColumns(t)
	d.values = make([]types.Datum, len(d.stored))
	computed, err := (&keyChecks{rt: x.rt}).computedColumns(ctx, t)
	if err != nil {
		return nil, err
	}
	if d.writer, err = newTableWriter(x.rt, t, computed); err != nil {
		return nil, err
	}
	d.decoder, err = x.rt.newDecoder(d.writer.primary, d.stored)
	return d, err
}

// deleteIfExpired queues the deletion of a locked row and its index entries if it has expired.
func (d *expiredDeleter) deleteIfExpired(ctx context.Context, key, value []byte) error {
	if err := d.decoder.Decode(key, value, d.values); err != nil {
		return err
	}
	for i, id := range d.stored {
		d.row[id-1] = d.values[i]
	}
	if !d.includes(d.row) {
		return nil
	}
	if !d.includesForGood(d.row) {
		if err := d.beforeUnsettledDeletion(d.row); err != nil {
			return err
		}
	}
	// The index expressions get a row that the current user may never have been allowed to see.
	if roles := d.rt.env.Roles; roles != nil && len(d.table.ComputedColumns()) > 0 {
		defer roles.RestrictTo(d.table.Owner)()
	}
	d.deleted++
	return d.writer.delete(ctx, value, d.row)
}

// lockEntriesWithoutWaiting locks the entries of unique indexes whose deletion is pending. An upsert locks such an
// entry before its row.
func (d *expiredDeleter) lockEntriesWithoutWaiting(ctx context.Context) error {
	batch := &txn.Batch{Wait: kvpb.WaitError, AllWrites: true}
	for _, x := range d.writer.secondary {
		for _, r := range d.writer.batch.Requests {
			if x.Index.Unique && bytes.HasPrefix(r.Key, x.Prefix()) {
				batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: r.Key, Lock: kvpb.LockUpdate})
			}
		}
	}
	_, err := d.rt.send(ctx, batch)
	return lockError(err, d.table)
}
