package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file locks the newest version of a row at READ COMMITTED, wherever other transactions have put it.

// These are the values of kvpb.Departure.Successor for a row that has no new key in its table.
var (
	rowDeleted       = []byte{}
	rowLeftPartition = []byte{0}
)

// lockedRow is the newest version of a row that a statement has read.
type lockedRow struct {
	locker *rowLocker
	// value is nil if the row has been deleted.
	key, value []byte
	// changed is set if the statement has read another version. lockNewest then sets read to its value.
	changed bool
	read    []byte
	// superseded is set if FOR KEY SHARE returns a version that another transaction has replaced.
	superseded bool
}

// lockNewest locks the newest versions of the rows that have the given keys in the snapshot. It calls visit with the
// position of each row that SKIP LOCKED does not omit. It fails with 40001 if a row has moved to another partition.
func (k *rowLocker) lockNewest(ctx context.Context, keys [][]byte, visit func(i int, v lockedRow) error) error {
	k.batch.Mode = kvpb.ModeFollow
	return k.get(ctx, keys, func(i int, r *kvpb.Response) error {
		read := lockedRow{locker: k, key: keys[i], value: r.Value}
		if len(r.Revisions) == 0 {
			return visit(i, read)
		}
		newest, skipped, err := k.follow(ctx, r.Revisions[0])
		if err != nil || skipped {
			return err
		}
		newest.read = r.Value
		// As in PostgreSQL, FOR KEY SHARE returns the version that it has read unless a key has changed.
		if k.lock.Strength == kvpb.LockKeyShare && newest.value != nil && bytes.Equal(newest.key, read.key) {
			if same, err := sameKeys(read, newest); err != nil {
				return err
			} else if same {
				newest = read
				newest.superseded = true
			}
		}
		return visit(i, newest)
	})
}

// follow locks the version to which a revision leads. That takes a request for each change of the row's key.
func (k *rowLocker) follow(ctx context.Context, r kvpb.Revision) (_ lockedRow, skipped bool, _ error) {
	for r.Value == nil && len(r.Successor) > 0 {
		if bytes.Equal(r.Successor, rowLeftPartition) {
			return lockedRow{}, false, pgerror.New(pgerror.SerializationFailure,
				"tuple to be locked was already moved to another partition due to concurrent update")
		}
		responses, err := k.rt.send(ctx, &txn.Batch{
			Requests: []kvpb.Request{kvpb.FollowRequest(r, k.lock.Strength)},
			Mode:     kvpb.ModeFollow, Wait: k.lock.Wait, LockTimeout: k.rt.env.LockTimeout,
		})
		if err != nil || len(responses[0].Revisions) == 0 {
			return lockedRow{}, true, lockError(err, k.table)
		}
		r = responses[0].Revisions[0]
	}
	return lockedRow{locker: k, key: r.Key, value: r.Value, changed: true}, false, nil
}

// sameKeys reports whether two versions of a row agree in all columns that a foreign key could reference.
func sameKeys(a, b lockedRow) (bool, error) {
	return sameValues(a, b, referenceableColumns(a.locker.table))
}

// referenceableColumns returns the columns of the keys that a foreign key could reference.
func referenceableColumns(t *catalog.Table) (columns []catalog.ColumnID) {
	for _, c := range t.StoredColumns() {
		if plan.AssignsKey(t, []catalog.ColumnID{c.ID}) {
			columns = append(columns, c.ID)
		}
	}
	return columns
}

// sameValues reports whether two versions of a row have equal values in some columns.
func sameValues(a, b lockedRow, columns []catalog.ColumnID) (bool, error) {
	first, err := a.decode(columns)
	if err != nil {
		return false, err
	}
	second, err := b.decode(columns)
	return err == nil && sameIn(a.locker.table, first, second, columns), err
}

// decode returns a row, in the layout that rowenc expects, in which only the given columns are set.
func (v lockedRow) decode(columns []catalog.ColumnID) ([]types.Datum, error) {
	k := v.locker
	row := make([]types.Datum, len(k.table.Columns))
	columns = slices.Compact(slices.Sorted(slices.Values(columns)))
	return row, k.rt.decodeColumns(k.primary, v.key, v.value, columns, row)
}

// decodeOne returns the value of a column of the row's own table, which may be a system column other than ctid.
func (v lockedRow) decodeOne(id catalog.ColumnID) (types.Datum, error) {
	k := v.locker
	if k.columns[id] == nil {
		d, err := k.rt.newDecoder(k.primary, []catalog.ColumnID{id})
		if err != nil {
			return types.DNull, err
		}
		if k.columns == nil {
			k.columns = map[catalog.ColumnID]*rowDecoder{}
		}
		k.columns[id] = d
	}
	defer k.columns[id].release()
	var out [1]types.Datum
	err := k.columns[id].Decode(v.key, v.value, out[:])
	return out[0], err
}

// column returns the value that a scan of t yields for the row. t is the row's table, or a hierarchy that includes it.
func (v lockedRow) column(t *catalog.Table, id catalog.ColumnID) (types.Datum, error) {
	own, h := v.locker.table, t.Hierarchy
	switch {
	case id == catalog.TIDColumn:
		row, err := v.decode(own.Primary.KeyColumnIDs())
		if err != nil {
			return types.DNull, err
		}
		return v.locker.primary.TID(row)
	case h == nil || id.IsSystem():
		return v.decodeOne(id)
	case id == h.TableOID:
		return types.Int(int64(own.ID)), nil
	case id == h.RowKey:
		return types.String(string(v.key)), nil
	case id == h.Remainder:
		var packed []byte
		for _, c := range h.RemainderOf(own) {
			d, err := v.decodeOne(c.ID)
			if err != nil {
				return types.DNull, err
			}
			packed = plan.AppendRemainder(packed, c.Type, d)
		}
		return types.String(string(packed)), nil
	}
	id = own.ColumnLike(t, id)
	if id == 0 {
		return types.DNull, nil
	}
	return v.decodeOne(id)
}
