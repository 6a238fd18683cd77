package exec

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// This file has the parts of upsert that only ON DUPLICATE KEY UPDATE, REPLACE and INSERT IGNORE use.

// tolerate turns a proposed row's violation of a check or foreign key into a warning under INSERT IGNORE. It returns
// any other error unchanged.
func (u *upsert) tolerate(err error, row []types.Datum) error {
	e, ok := errors.AsType[*pgerror.Error](err)
	isViolation := ok && (e.Code == pgerror.CheckViolation || e.Code == pgerror.ForeignKeyViolation)
	if !isViolation || !u.conflict.SkipViolations {
		return err
	}
	u.notInserted(row)
	return u.rt.env.Types.Warn(e)
}

// skipped warns, under INSERT IGNORE, that a proposed row was left out because it conflicts in an index.
func (u *upsert) skipped(ctx context.Context, ix *catalog.Index, row []types.Datum) error {
	if !u.conflict.InOrder {
		return nil
	}
	u.notInserted(row)
	if err := u.writer.indexExprs.Row(row); err != nil {
		return err
	}
	values := make([]types.Datum, len(ix.Columns))
	for j, c := range ix.Columns {
		values[j] = row[c.Column-1]
	}
	return u.rt.env.Types.Warn(uniqueViolation(ctx, u.rt, u.table, ix, values).(*pgerror.Error))
}

// notInserted reports the auto-increment value of a proposed row that was not inserted.
func (u *upsert) notInserted(row []types.Datum) {
	if !u.conflict.InOrder || u.rt.env.NotInserted == nil {
		return
	}
	for o := range u.table.Columns {
		if u.table.Columns[o].OwnedSequence == 0 {
			continue
		}
		n := row[o].I
		if row[o].Ref != nil {
			n, _ = row[o].Decimal().Int64()
		}
		u.rt.env.NotInserted(n)
	}
}

// unresolvedColumns remembers the columns of the last table's unresolved keys, which the descriptor has only by name.
type unresolvedColumns struct {
	table *catalog.Table
	keys  [][]catalog.ColumnID
}

// columnsOf returns, for each of t.UnresolvedKeys, those of its columns that exist.
func (u *unresolvedColumns) columnsOf(t *catalog.Table) [][]catalog.ColumnID {
	if u.table == t {
		return u.keys
	}
	u.table, u.keys = t, make([][]catalog.ColumnID, len(t.UnresolvedKeys))
	for i, k := range t.UnresolvedKeys {
		for _, name := range k.Columns {
			if c := t.ColumnNamed(name); c != nil {
				u.keys[i] = append(u.keys[i], c.ID)
			}
		}
	}
	return u.keys
}

// checkUnresolvedKeys returns 23503 if the change of old to row, either of which may be nil, sets a foreign key whose
// referenced table is missing to a value without a NULL.
func (rt *runtime) checkUnresolvedKeys(t *catalog.Table, old, row []types.Datum) error {
	if row == nil || !rt.env.CheckUnresolvedKeys || len(t.UnresolvedKeys) == 0 {
		return nil
	}
	isNull := func(id catalog.ColumnID) bool { return row[id-1].Null }
	for i, columns := range rt.unresolved.columnsOf(t) {
		k := &t.UnresolvedKeys[i]
		hasValue := len(columns) == len(k.Columns) && !slices.ContainsFunc(columns, isNull)
		if hasValue && (old == nil || !identicalIn(t, old, row, columns)) {
			return pgerror.Newf(pgerror.ForeignKeyViolation,
				"insert or update on table %q violates its foreign key to the missing table %q", t.Name, k.Table)
		}
	}
	return nil
}

// checkReferencesNow checks the foreign keys of a new row before it is written, because INSERT IGNORE must skip a
// violating row instead of failing at the end of the statement. It does nothing for other statements. The own parameter
// holds the row's keys in the table's unique indexes, so that a row may reference itself.
func (u *upsert) checkReferencesNow(ctx context.Context, row []types.Datum, own [][]byte) error {
	if !u.conflict.SkipViolations {
		return nil
	}
	if err := u.rt.checkUnresolvedKeys(u.table, nil, row); err != nil {
		return err
	}
	k := &u.rt.keyChecks
	for i := range u.table.ForeignKeys {
		fk := &u.table.ForeignKeys[i]
		values := valuesOf(row, fk.Columns)
		if !k.enforced(fk, false) || slices.ContainsFunc(values, func(d types.Datum) bool { return d.Null }) {
			continue
		}
		m, err := k.mapper(ctx, fk)
		if err != nil {
			return err
		}
		key, err := m.ReferencedKey(values)
		if err != nil {
			return err
		}
		isKey := func(other []byte) bool { return key != nil && bytes.Equal(other, key) }
		if u.entries[string(key)].value != nil || slices.ContainsFunc(own, isKey) {
			continue
		}
		err = k.lockReferenced(ctx, m, [][]byte{key}, func(_ int, value []byte) error {
			if value != nil {
				return nil
			}
			return missingKey(ctx, u.rt, u.table, m.referenced, fk, values)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// removeConflicting deletes the row with a primary key, for REPLACE.
func (u *upsert) removeConflicting(ctx context.Context, key []byte) error {
	row, err := u.existingRow(key)
	if err != nil {
		return err
	}
	if u.onConflict.hasBefore() {
		// If a trigger keeps the row, the new row violates the unique index.
		if passed, err := u.onConflict.fireBefore(ctx, row, nil); err != nil || !passed {
			return err
		}
	}
	if err := u.confirmCached(ctx, key); err != nil {
		return err
	}
	u.count(1)
	return u.writer.change(ctx, u.onConflict, u.update.stored, row, nil)
}

// affectedByUpdate returns how many affected rows MySQL counts for replacing old with row: 2, or 0 if nothing changes.
func (u *upsert) affectedByUpdate(old, row []types.Datum) int64 {
	for _, o := range u.update.ordinals {
		if !identical(u.table.Columns[o].Type, old[o], row[o]) {
			return 2
		}
	}
	return 0
}
