package exec

import (
	"bytes"
	"context"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// Constraints hold for all stored rows, including the expired ones, which older transactions can still see. A write
// that would violate a constraint because of an expired row therefore deletes that row first. The checks themselves
// know nothing of expiry.

// probe reads the latest values of keys without locking them, and calls visit for those that exist.
func (x *expiredRows) probe(ctx context.Context, wanted [][]byte, visit func(i int, value []byte) error) error {
	batch := &txn.Batch{Latest: true, Untracked: true, AllWrites: true, LockTimeout: x.rt.env.LockTimeout}
	for _, key := range wanted {
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: key})
	}
	return lockError(x.rt.getEach(ctx, batch, func(i int, r *kvpb.Response) error {
		if r.Value == nil {
			return nil
		}
		return visit(i, r.Value)
	}), x.table)
}

// deleteAmong is like delete, but does not lock the rows that are live.
func (x *expiredRows) deleteAmong(ctx context.Context, rowKeys [][]byte) error {
	var expired [][]byte
	err := x.probe(ctx, rowKeys, func(i int, value []byte) error {
		is, err := x.isExpired(rowKeys[i], value)
		if is {
			expired = append(expired, rowKeys[i])
		}
		return err
	})
	if err == nil {
		_, err = x.delete(ctx, expired)
	}
	return err
}

// deleteExpiredDuplicates deletes the expired rows that have one of the unique keys which the pending writes add.
func (w *tableWriter) deleteExpiredDuplicates(ctx context.Context) error {
	w.makingRoom = true
	defer func() { w.makingRoom = false }()
	var added, owners [][]byte
	var layouts []*rowenc.Layout
	for _, c := range w.checks {
		// An upsert makes a write unconditional if it has found the key to be free.
		r := &w.batch.Requests[c.request]
		if r.Kind == kvpb.ConditionalPut && (c.layout != w.primary || !w.hasRowID()) {
			added, layouts = append(added, r.Key), append(layouts, c.layout)
		}
	}
	err := w.expired.probe(ctx, added, func(i int, value []byte) (err error) {
		owner := added[i]
		if layouts[i] != w.primary {
			owner, err = layouts[i].PrimaryKey(nil, w.primary, value)
		}
		owners = append(owners, owner)
		return err
	})
	if err != nil {
		return err
	}
	return w.expired.deleteAmong(ctx, owners)
}

// maxExpiryRounds bounds how often an upsert reads the conflicts of one batch because it has met expired rows.
const maxExpiryRounds = 10

// readLiveConflicts is readConflicts, but deletes the conflicting rows that have expired.
func (u *upsert) readLiveConflicts(ctx context.Context, b *vector.Batch) error {
	for range maxExpiryRounds {
		if err := u.readConflicts(ctx, b); err != nil || u.writer.expired == nil {
			return err
		}
		expired, err := u.expiredOwners(ctx)
		if err != nil || len(expired) == 0 {
			return err
		}
		// If a row has been deleted since the snapshot, this read moves the snapshot or fails, as for any conflict.
		if err := u.read(ctx, expired, kvpb.LockUpdate); err != nil {
			return err
		}
		if _, err := u.writer.expired.delete(ctx, expired); err != nil {
			return err
		}
	}
	return pgerror.New(pgerror.SerializationFailure, "could not serialize access due to concurrent update")
}

// expiredOwners returns the primary keys of the expired rows that the arbiters' cached entries belong to.
func (u *upsert) expiredOwners(ctx context.Context) (expired [][]byte, _ error) {
	owners, unread, err := u.owners()
	if err == nil {
		err = u.read(ctx, unread, kvpb.LockNone)
	}
	for i := 0; err == nil && i < len(owners); i++ {
		value := u.entries[string(owners[i])].value
		is := value == nil // DO NOTHING has not locked the entry, so its row may have been deleted meanwhile.
		if !is {
			is, err = u.writer.expired.isExpired(owners[i], value)
		}
		if is {
			expired = append(expired, owners[i])
		}
	}
	return expired, err
}

// deleteExpiredWithKeys deletes the expired rows that have entries with one of the prefixes in the index of a
// deferrable unique constraint, unless such an entry is the only one.
func (k *keyChecks) deleteExpiredWithKeys(ctx context.Context, l *rowenc.Layout, prefixes [][]byte) error {
	x, err := newExpiredRows(k.rt, l.Table)
	if x == nil {
		return err
	}
	for _, prefix := range prefixes {
		// The constraint holds for the rows of other transactions, so a key has at most one expired row. A key with
		// more than two entries thus has two live ones.
		responses, err := k.rt.send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: prefix, EndKey: keys.PrefixEnd(prefix)}},
			MaxKeys:  2, Latest: true, AllWrites: true, LockTimeout: k.rt.env.LockTimeout,
		})
		if err != nil {
			return lockError(err, l.Table)
		}
		entries := responses[0].Rows
		if len(entries) < 2 {
			continue
		}
		owners := make([][]byte, len(entries))
		for i, entry := range entries {
			if owners[i], err = x.locker.primaryKeyOf(l, entry.Key, entry.Value); err != nil {
				return err
			}
		}
		if _, err := x.delete(ctx, owners); err != nil {
			return err
		}
	}
	return nil
}

// findLiveConflict is findConflict, but first deletes the conflicting rows that have expired.
func (c *ExclusionChecker) findLiveConflict(
	ctx context.Context, row []types.Datum, ignore func(key []byte) bool,
) (storedRow, error) {
	for locked := []byte(nil); ; {
		other, err := c.findConflict(ctx, row, ignore)
		if err != nil || other.key == nil || !c.expired.includes(other.values) {
			return other, err
		}
		if bytes.Equal(other.key, locked) { // Once a row is locked, it is either deleted or known to be live.
			return storedRow{}, internalf("an expired row of table %s was not deleted", c.table.Name)
		}
		locked = other.key
		if _, err := c.expired.delete(ctx, [][]byte{locked}); err != nil {
			return storedRow{}, err
		}
	}
}

// deleteExpiredReferences deletes the expired rows that reference one of a list's removed keys, so that the foreign
// key neither fails nor runs its action because of them.
func (k *keyChecks) deleteExpiredReferences(ctx context.Context, l *keyList) error {
	t, err := k.rt.env.Resolver.TableByID(ctx, l.fk.Table)
	if err != nil || (!t.IsPartitioned() && t.Expiry() == nil) {
		return err
	}
	m, err := k.mapper(ctx, l.fk)
	if err != nil {
		return err
	}
	return k.eachReferencing(ctx, m, func(m *KeyMapper) error {
		x, err := newExpiredRows(k.rt, m.referencing)
		if x == nil {
			return err
		}
		r, err := newReferencing(ctx, k.rt, m, readColumns(m.referencing))
		if err != nil {
			return err
		}
		var expired [][]byte
		err = r.findReferencing(ctx, l.keys, kvpb.LockNone, func(i int, row []types.Datum) error {
			if !x.includes(row) {
				return nil
			}
			if l.keepsReferencingRows(i) && !x.includesForGood(row) {
				return errUnsettledReference(x.table)
			}
			key, err := x.locker.primary.AppendKey(nil, row)
			expired = append(expired, key)
			if err != nil || len(expired) < expiredPageRows {
				return err
			}
			page := expired
			expired = nil
			return x.lockTableAndDelete(ctx, page)
		})
		if err == nil && len(expired) > 0 {
			err = x.lockTableAndDelete(ctx, expired)
		}
		k.rt.step()
		return err
	})
}

// keepsReferencingRows reports whether the action for a removed key changes the rows that reference it.
func (l *keyList) keepsReferencingRows(key int) bool {
	isUpdate, action := l.replacements[key] != nil, l.fk.OnDelete
	if isUpdate {
		action = l.fk.OnUpdate
	}
	return action == catalog.SetNull || action == catalog.SetDefault || (isUpdate && action == catalog.Cascade)
}

// errUnsettledReference is the error for a row that an action cannot change, because it is hidden, and must not delete,
// because it may come back.
func errUnsettledReference(t *catalog.Table) error {
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"the key is referenced by a row of table %q that has expired in a recent jump of the clock", t.Name).
		WithHint("Correct the clock if it is wrong. Otherwise try again an hour after the jump or the restart.")
}

// lockTableAndDelete is delete for a table that the statement may have locked only for reading.
func (x *expiredRows) lockTableAndDelete(ctx context.Context, rowKeys [][]byte) error {
	t, err := x.rt.env.Members.Lock(ctx, catalog.TableUse{ID: x.table.ID, Mode: lock.RowExclusive})
	if err != nil {
		return err
	}
	current, err := newExpiredRows(x.rt, t) // An index may have been built during the wait.
	if current != nil {
		_, err = current.delete(ctx, rowKeys)
	}
	return err
}
