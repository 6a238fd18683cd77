package exec

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// keyChecks queues the foreign key work that is pending at the end of a statement: referenced keys that must exist, and
// removed keys that must no longer be referenced.
//
//	rows written ─→ added: the referenced key must exist
//	            └─→ removed: the constraint's action applies
//	run: Step; actions, which write and queue more keys, until none is left;
//	     NO ACTION checks; existence checks, which lock the referenced rows
type keyChecks struct {
	rt             *runtime
	referencedKeys []*keyList // in order of first use
	removedKeys    []*keyList
	unique         []*keyList // new keys of deferrable unique constraints, and new rows of exclusion constraints
	index          map[keyListID]*keyList
	scratch        []byte
}

type keyListID struct {
	fk      *catalog.ForeignKey
	removed bool
	unique  *catalog.Index
}

// keyList is a set of keys of one constraint.
type keyList struct {
	table   *catalog.Table // the written table: the referenced one if removed is set, else the referencing one
	fk      *catalog.ForeignKey
	removed bool
	// unique is set for a deferrable unique constraint or an exclusion constraint instead of fk. The keys of the latter
	// are the primary keys of the rows to check.
	unique *catalog.Index
	// keys are the values of the constraint's columns in table. For removed keys, replacements has the new values of an
	// updated row, and nil for a deleted row.
	keys         [][]types.Datum
	replacements [][]types.Datum
	seen         map[string]struct{}
}

func (k *keyChecks) reset() {
	if len(k.referencedKeys)+len(k.removedKeys)+len(k.unique) > 0 {
		k.referencedKeys, k.removedKeys, k.unique = nil, nil, nil
		clear(k.index)
	}
}

// enforced reports whether a foreign key applies to an update or, otherwise, to an insertion or deletion.
func (k *keyChecks) enforced(fk *catalog.ForeignKey, update bool) bool {
	firing := fk.Firing.Rows
	if update {
		firing = fk.Firing.Updates
	}
	isWritten := fk.State == catalog.Public || fk.State == catalog.WriteOnly
	isSkipped := fk.ChecksOptional && k.rt.env.SkipForeignKeyChecks
	return firing.Fires(k.rt.env.Replica) && isWritten && !isSkipped
}

func (k *keyChecks) list(t *catalog.Table, fk *catalog.ForeignKey, removed bool) *keyList {
	id := keyListID{fk: fk, removed: removed}
	if l := k.index[id]; l != nil {
		return l
	}
	l := &keyList{table: t, fk: fk, removed: removed, seen: map[string]struct{}{}}
	if k.index == nil {
		k.index = map[keyListID]*keyList{}
	}
	k.index[id] = l
	if removed {
		k.removedKeys = append(k.removedKeys, l)
	} else {
		k.referencedKeys = append(k.referencedKeys, l)
	}
	return l
}

// image returns a byte string that identifies a row's values of columns. It is valid until the next call.
func (k *keyChecks) image(t *catalog.Table, row []types.Datum, columns []catalog.ColumnID) []byte {
	k.scratch = k.scratch[:0]
	for _, c := range columns {
		k.scratch = appendExactEncoding(k.scratch, t.Columns[c-1].Type, row[c-1])
	}
	return k.scratch
}

// add adds a row's values of columns to the list, unless the list already has them.
func (k *keyChecks) add(l *keyList, row []types.Datum, columns []catalog.ColumnID) error {
	image := k.image(l.table, row, columns)
	if _, ok := l.seen[string(image)]; ok {
		return nil
	}
	if err := k.rt.memory.grow(int64(len(image)) + int64(len(columns))*64 + 64); err != nil {
		return err
	}
	l.seen[string(image)] = struct{}{}
	l.keys = append(l.keys, valuesOf(row, columns))
	return nil
}

// addRemoved records that the referenced key of old is removed, or replaced by that of row if row is not nil.
func (k *keyChecks) addRemoved(t *catalog.Table, fk *catalog.ForeignKey, old, row []types.Datum) error {
	l := k.list(t, fk, true)
	if _, ok := l.seen[string(k.image(t, old, fk.ReferencedColumns))]; ok {
		// The statement has already removed this key, or assigned it to another row. The referential actions for one
		// list run together, but the action for this key must see the effect of the earlier one, so start a new list.
		delete(k.index, keyListID{fk: fk, removed: true})
		l = k.list(t, fk, true)
	}
	if err := k.add(l, old, fk.ReferencedColumns); err != nil {
		return err
	}
	if row == nil {
		l.replacements = append(l.replacements, nil)
		return nil
	}
	image := k.image(t, row, fk.ReferencedColumns)
	l.seen[string(image)] = struct{}{}
	l.replacements = append(l.replacements, valuesOf(row, fk.ReferencedColumns))
	return k.rt.memory.grow(int64(len(image)) + int64(len(fk.ReferencedColumns))*64 + 64)
}

func valuesOf(row []types.Datum, columns []catalog.ColumnID) []types.Datum {
	values := make([]types.Datum, len(columns))
	for i, c := range columns {
		values[i] = row[c-1]
	}
	return values
}

// sameIn reports whether two rows have equal values in the given columns.
func sameIn(t *catalog.Table, a, b []types.Datum, columns []catalog.ColumnID) bool {
	for _, c := range columns {
		x, y := a[c-1], b[c-1]
		if x.Null != y.Null || (!x.Null && !equalDatums(nil, t.Columns[c-1].Type, x, y)) {
			return false
		}
	}
	return true
}

// identicalIn reports whether two rows have identical values in the given columns. Unlike sameIn it compares
// representations, so that 1.0 differs from 1.00, because PostgreSQL cascades even such a change of a referenced key.
func identicalIn(t *catalog.Table, a, b []types.Datum, columns []catalog.ColumnID) bool {
	return !slices.ContainsFunc(columns, func(c catalog.ColumnID) bool {
		return !identical(t.Columns[c-1].Type, a[c-1], b[c-1])
	})
}

// identical reports whether two values are both NULL or have the same representation.
func identical(t *types.T, a, b types.Datum) bool {
	switch {
	case a.Null || b.Null:
		return a.Null == b.Null
	case a.Ref == nil && b.Ref == nil:
		return a.I == b.I && a.S == b.S
	}
	return bytes.Equal(appendExactEncoding(nil, t, a), appendExactEncoding(nil, t, b))
}

// added queues the checks of the keys that a new row of t references. old is the row that it replaces, or nil.
func (k *keyChecks) added(ctx context.Context, t *catalog.Table, old, row []types.Datum) error {
	for i := range t.ForeignKeys {
		fk := &t.ForeignKeys[i]
		// Values that are equal in this table can differ in the type or collation of the referenced key.
		if !fk.IsChecked() || !k.enforced(fk, old != nil) || (old != nil && identicalIn(t, old, row, fk.Columns)) {
			continue
		}
		nulls := 0
		for _, c := range fk.Columns {
			if row[c-1].Null {
				nulls++
			}
		}
		if nulls > 0 {
			if fk.MatchFull && nulls < len(fk.Columns) {
				return mixedNulls(ctx, k.rt, t, fk)
			}
			continue
		}
		if err := k.add(k.list(t, fk, false), row, fk.Columns); err != nil {
			return err
		}
	}
	return nil
}

// removed queues the referenced keys that disappear when old is deleted, or replaced by row if row is not nil.
func (k *keyChecks) removed(_ context.Context, t *catalog.Table, old, row []types.Datum) error {
	for i := range t.ReferencedBy {
		if err := k.removedKey(t, &t.ReferencedBy[i], old, row); err != nil {
			return err
		}
	}
	return nil
}

// removedKey is removed for one foreign key.
func (k *keyChecks) removedKey(t *catalog.Table, fk *catalog.ForeignKey, old, row []types.Datum) error {
	isUpdate := row != nil
	if !fk.HasActions() || !k.enforced(fk, isUpdate) {
		return nil
	}
	keepsKey := isUpdate && identicalIn(t, old, row, fk.ReferencedColumns)
	wasNull := func(c catalog.ColumnID) bool { return old[c-1].Null }
	if keepsKey || slices.ContainsFunc(fk.ReferencedColumns, wasNull) {
		return nil
	}
	return k.addRemoved(t, fk, old, row)
}

// removesKey reports whether the change of old to row, either of which may be nil, can remove a referenced key.
func removesKey(t *catalog.Table, old, row []types.Datum) bool {
	for i := 0; old != nil && i < len(t.ReferencedBy); i++ {
		if row == nil || !identicalIn(t, old, row, t.ReferencedBy[i].ReferencedColumns) {
			return true
		}
	}
	return false
}

// changed queues the foreign key work for a change of old to row: the checks of the keys that the row now references,
// and the actions for the referenced keys that it no longer has. old is nil for an insertion, and row for a deletion.
func (k *keyChecks) changed(ctx context.Context, t *catalog.Table, old, row []types.Datum) error {
	if row != nil && len(t.ForeignKeys) > 0 {
		if err := k.added(ctx, t, old, row); err != nil {
			return err
		}
	}
	if old != nil && len(t.ReferencedBy) > 0 {
		return k.removed(ctx, t, old, row)
	}
	return nil
}

// run executes the pending referential actions and checks.
func (k *keyChecks) run(ctx context.Context) error {
	if len(k.referencedKeys)+len(k.removedKeys)+len(k.unique) == 0 {
		return nil
	}
	if faultinject.Broken(faultinject.ForeignKeysChecked) {
		k.reset()
		return nil
	}
	k.rt.step()
	var checks []*keyList
	for len(k.removedKeys) > 0 {
		l := k.removedKeys[0]
		k.removedKeys = k.removedKeys[1:]
		// Keys that are removed while this list is processed go to a new list.
		if id := (keyListID{fk: l.fk, removed: true}); k.index[id] == l {
			delete(k.index, id)
		}
		if k.rt.env.Isolation.IsWeak() {
			if err := k.lockRemoved(ctx, l); err != nil {
				return err
			}
		}
		if err := k.deleteExpiredReferences(ctx, l); err != nil {
			return err
		}
		rest, err := k.runActions(ctx, l)
		if err != nil {
			return err
		}
		if rest != nil {
			checks = append(checks, rest)
		}
	}
	for _, l := range slices.Concat(k.unique, checks, k.referencedKeys) {
		if err := k.checkOrDefer(ctx, l); err != nil {
			return err
		}
	}
	k.reset()
	return nil
}

// mapper returns the KeyMapper of a foreign key.
func (k *keyChecks) mapper(ctx context.Context, fk *catalog.ForeignKey) (*KeyMapper, error) {
	referencing, err := k.rt.env.Resolver.TableByID(ctx, fk.Table)
	if err != nil {
		return nil, err
	}
	referenced, err := k.rt.env.Resolver.TableByID(ctx, fk.ReferencedTable)
	if err != nil {
		return nil, err
	}
	return NewKeyMapper(k.rt.env.Types, referencing, referenced, fk)
}

// foundKey is the callback of keyChecks.get. It receives a key's index i in the list that was looked up, and the KV
// value stored under the key, which is nil if the key does not exist.
type foundKey func(i int, value []byte) error

func ignoreKey(int, []byte) error { return nil }

// get looks up KV keys in one of a table's indexes, locks them with the given strength, and calls the callback each for
// every key, in order. A nil key is not looked up and is reported as missing.
func (k *keyChecks) get(
	ctx context.Context, t *catalog.Table, keys [][]byte, lock kvpb.LockStrength, each foundKey,
) error {
	if err := k.rt.env.audit(t, catalog.ReadAccess); err != nil {
		return err
	}
	batch := txn.Batch{LockTimeout: k.rt.env.LockTimeout, Latest: true, AllWrites: true}
	batch.Blind = lock == kvpb.LockKeyShare && k.rt.mayReadBlindly(t)
	// As in PostgreSQL, a check does not wait for a referenced row that is still being inserted.
	if lock == kvpb.LockKeyShare && k.rt.env.Isolation.IsWeak() {
		batch.Mode = kvpb.ModeVisible
	}
	isStable := !k.rt.env.StableSnapshot.IsEmpty() && k.rt.env.Isolation.IsWeak() && !t.IsPartition()
	if lock == kvpb.LockKeyShare && (isStable || k.rt.env.Txn.IsBackdated()) && !inIndexAfterSnapshot(t, keys) {
		// A referenced row must be in the snapshot and must not have been deleted since. PostgreSQL makes an exception
		// for partitioned tables too, and the snapshot cannot read a newer index.
		batch.Latest, batch.Mode = false, kvpb.ModeIgnoreUpdates
	}
	for first := 0; first < len(keys); first += maxGets {
		part := keys[first:min(first+maxGets, len(keys))]
		batch.Requests = batch.Requests[:0]
		for _, key := range part {
			if key != nil {
				batch.Requests = append(batch.Requests, kvpb.Request{
					Kind: kvpb.Get, Lock: lock, Key: key, ReturnKeys: true,
				})
			}
		}
		responses, err := k.rt.send(ctx, &batch)
		if err != nil {
			return lockError(err, t)
		}
		for i, key := range part {
			var value []byte
			if key != nil {
				value, responses = responses[0].Value, responses[1:]
			}
			if err := each(first+i, value); err != nil {
				return err
			}
		}
	}
	return nil
}

// inIndexAfterSnapshot reports whether one of some keys is in an index of t that the snapshot cannot read.
func inIndexAfterSnapshot(t *catalog.Table, keys [][]byte) bool {
	for i := range t.Indexes {
		ix := &t.Indexes[i]
		isInside := func(key []byte) bool { return bytes.HasPrefix(key, t.IndexPrefix(ix)) }
		if ix.AfterSnapshot && slices.ContainsFunc(keys, isInside) {
			return true
		}
	}
	return false
}

// lockRemoved locks the keys that were removed from a referenced table, so that no other transaction can add a
// reference to them after the search for referencing rows. It then advances the read view, so that this search sees all
// references committed before the locks were granted.
func (k *keyChecks) lockRemoved(ctx context.Context, l *keyList) error {
	m, err := k.mapper(ctx, l.fk)
	if err != nil {
		return err
	}
	keys, err := mapKeys(m.ownKey, l.keys)
	if err != nil {
		return err
	}
	if err := k.get(ctx, l.table, keys, kvpb.LockUpdate, ignoreKey); err != nil {
		return err
	}
	k.rt.step()
	return nil
}

// lockReferenced looks up keys in the index that a foreign key references, calls the callback each for every key, and
// locks the rows FOR KEY SHARE. For a secondary index it locks the primary rows before the index entries. Writers lock
// in the same order, which avoids deadlocks.
func (k *keyChecks) lockReferenced(ctx context.Context, m *KeyMapper, keys [][]byte, each foundKey) error {
	t, rows := m.referenced, keys
	if m.layout.Index.ID != t.Primary.ID {
		primary := rowenc.NewLayout(t, &t.Primary)
		rows = make([][]byte, len(keys))
		err := k.get(ctx, t, keys, kvpb.LockNone, func(i int, entry []byte) (err error) {
			if entry != nil {
				rows[i], err = m.layout.PrimaryKey(nil, primary, entry)
			}
			return err
		})
		if err == nil {
			err = k.get(ctx, t, rows, kvpb.LockKeyShare, ignoreKey)
		}
		if err != nil {
			return err
		}
	}
	return k.get(ctx, t, keys, kvpb.LockKeyShare, func(i int, value []byte) error {
		if value == nil && rows[i] != nil && t.IsPartition() && k.rt.env.Isolation == kvpb.ReadCommitted {
			// As in PostgreSQL, a row that has just moved to another partition is a serialization failure.
			locker := newRowLocker(k.rt, t, plan.Locking{Strength: kvpb.LockKeyShare})
			if err := locker.lockNewest(ctx, rows[i:i+1], func(int, lockedRow) error { return nil }); err != nil {
				return err
			}
		}
		return each(i, value)
	})
}

// checkReferenced verifies that the referenced keys exist, and locks them against removal.
func (k *keyChecks) checkReferenced(ctx context.Context, l *keyList) error {
	m, err := k.mapper(ctx, l.fk)
	if err != nil {
		return err
	}

	// A missing key is no violation if the rows that referenced it have been deleted or changed again.
	missing, err := k.lockReferencedRows(ctx, m, l.keys)
	if err != nil || len(missing) == 0 {
		return err
	}
	r, err := newReferencing(ctx, k.rt, m, m.fk.Columns)
	if err != nil {
		return err
	}
	first, err := firstFound(func(each foundRow) error { return r.findEqual(ctx, missing, kvpb.LockNone, each) })
	if err != nil || first < 0 {
		return err
	}
	return missingKey(ctx, k.rt, l.table, m.referenced, l.fk, missing[first])
}

// checkRemoved fails if rows still reference keys that no longer exist.
func (k *keyChecks) checkRemoved(ctx context.Context, l *keyList) error {
	m, err := k.mapper(ctx, l.fk)
	if err != nil {
		return err
	}
	keys, err := mapKeys(m.ownKey, l.keys)
	if err != nil {
		return err
	}
	var removed [][]types.Datum
	if err := k.get(ctx, l.table, keys, kvpb.LockNone, func(i int, value []byte) error {
		if value == nil {
			removed = append(removed, l.keys[i])
		}
		return nil
	}); err != nil || len(removed) == 0 {
		return err
	}
	return k.checkUnreferenced(ctx, m, removed)
}

// checkUnreferenced fails if a row references one of the keys, which are values of the referenced columns.
func (k *keyChecks) checkUnreferenced(ctx context.Context, m *KeyMapper, keys [][]types.Datum) error {
	first, err := k.firstReferenced(ctx, m, keys, kvpb.LockNone)
	if err != nil || first < 0 {
		return err
	}
	if k.rt.env.Isolation == kvpb.ReadCommitted { // Wait for the transactions that are deleting the referencing rows.
		k.rt.step()
		if _, err := k.firstReferenced(ctx, m, keys, kvpb.LockKeyShare); err != nil {
			return err
		}
	}
	if k.rt.env.Isolation.IsWeak() { // A node with a faster clock may have deleted them too.
		if err := k.rt.env.Txn.CoverCommits(ctx); err != nil {
			return err
		}
		first, err = k.firstReferenced(ctx, m, keys, kvpb.LockNone)
		if err != nil || first < 0 {
			return err
		}
	}
	return stillReferenced(ctx, k.rt, m.referenced, m.referencing, m.fk, keys[first])
}

// firstReferenced is firstFound for the rows of all partitions that reference some keys.
func (k *keyChecks) firstReferenced(
	ctx context.Context, m *KeyMapper, keys [][]types.Datum, lock kvpb.LockStrength,
) (int, error) {
	var searches []*referencing
	err := k.eachReferencing(ctx, m, func(m *KeyMapper) error {
		r, err := newReferencing(ctx, k.rt, m, m.fk.Columns)
		searches = append(searches, r)
		return err
	})
	if err != nil {
		return -1, err
	}
	return firstFound(func(each foundRow) error {
		for _, r := range searches {
			r.present = searches[len(searches)-1].present
			if err := r.findReferencing(ctx, keys, lock, each); err != nil {
				return err
			}
		}
		return nil
	})
}
