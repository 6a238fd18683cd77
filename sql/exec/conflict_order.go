package exec

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// upsertInOrder is an upsert whose rows each meet the table as those before them have left it:
// MySQL's ON DUPLICATE KEY UPDATE, REPLACE and INSERT IGNORE. Entries are looked up for a batch at once,
// at the statement's snapshot; what the statement has done since is in holders.
//
// It counts rows as MySQL does: 1 for one that is inserted or deleted, 2 for one that is changed.
type upsertInOrder struct {
	*upsert
	replace, tolerant bool
	// holders has, by the keys of arbiters, the rows that have them now; nil: none has any more. Where
	// rows are only left out their values are not kept.
	holders map[string][]types.Datum
}

func (u *upsertInOrder) Open(ctx context.Context) error {
	u.holders, u.selection = map[string][]types.Datum{}, nil
	return u.insert.Open(ctx)
}

func (u *upsertInOrder) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := u.Operator.Next(ctx)
		if err != nil {
			return nil, err
		}
		if b == nil {
			return nil, u.writer.send(ctx)
		}
		violated := u.constraints.test(ctx, b)
		if violated != nil && (!u.tolerant || pgerror.Code(violated) != pgerror.CheckViolation) {
			return nil, violated
		}
		if err := u.views.test(ctx, b); err != nil {
			return nil, err
		}
		if err := u.lookUp(ctx, b); err != nil {
			return nil, err
		}
		width := len(u.arbiters)
		for n := range b.Length {
			var err error
			if violated != nil { // by which rows?
				err = u.constraints.test(ctx, &vector.Batch{Columns: b.Columns, Length: 1, Selection: []int32{int32(b.Row(n))}})
			}
			if err == nil {
				err = u.place(ctx, b, b.Row(n), u.keys[n*width:(n+1)*width])
			}
			if code := pgerror.Code(err); err != nil && u.tolerant && (code == pgerror.CheckViolation || code == pgerror.ForeignKeyViolation) {
				u.notInserted(u.reader.read(b.Columns, b.Row(n)))
				err = u.rt.env.Types.Warn(err.(*pgerror.Error))
			}
			if err != nil {
				return nil, err
			}
		}
	}
}

// place deals with the row at position i, which has these keys.
func (u *upsertInOrder) place(ctx context.Context, b *vector.Batch, i int, keys [][]byte) error {
	row := slices.Clone(u.reader.read(b.Columns, i))
	for k, key := range keys {
		met, err := u.holder(ctx, k, key)
		switch {
		case err != nil:
			return err
		case met == nil:
			continue
		case u.replace:
			if err := u.remove(ctx, met); err != nil {
				return err
			}
			continue
		}
		u.notInserted(row)
		if u.update {
			return u.change(ctx, b, i, met)
		}
		ix := u.arbiters[k].Index
		if err := u.writer.derived.Row(row); err != nil {
			return err
		}
		values := make([]types.Datum, len(ix.Columns))
		for j, c := range ix.Columns {
			values[j] = row[c.Column-1]
		}
		return u.rt.env.Types.Warn(uniqueViolation(ctx, u.rt, u.table, ix, values).(*pgerror.Error))
	}
	if err := u.refer(ctx, row, keys); err != nil {
		return err
	}
	if err := u.writer.insert(ctx, row); err != nil {
		return err
	}
	u.rt.affected++
	return u.note(row, true)
}

// refer sees to the foreign keys of a new row, which has some keys of its own; at once if it may be left out.
func (u *upsertInOrder) refer(ctx context.Context, row []types.Datum, own [][]byte) error {
	k := &u.rt.keyChecks
	for i := 0; u.tolerant && i < len(u.table.ForeignKeys); i++ {
		fk := &u.table.ForeignKeys[i]
		values := valuesOf(row, fk.Columns)
		if !k.enforced(fk) || slices.ContainsFunc(values, func(d types.Datum) bool { return d.Null }) {
			continue
		}
		referenced, err := u.rt.env.Resolver.TableByID(ctx, fk.ReferencedTable)
		if err != nil {
			return err
		}
		keys, err := referencedKeys(u.rt, referenced, fk, u.table, fk.Columns, [][]types.Datum{values})
		if err != nil {
			return err
		}
		if referenced.ID == u.table.ID && (u.holders[string(keys[0])] != nil || slices.ContainsFunc(own, func(key []byte) bool { return bytes.Equal(key, keys[0]) })) {
			continue
		}
		err = k.get(ctx, referenced, keys, kvpb.LockKeyShare, func(_ int, found bool) error {
			if found {
				return nil
			}
			return missingKey(ctx, u.rt, u.table, referenced, fk, values)
		})
		if err != nil {
			return err
		}
	}
	return k.added(ctx, u.table, nil, row)
}

func (u *upsertInOrder) notInserted(row []types.Datum) {
	for o := range u.table.Columns {
		if c := &u.table.Columns[o]; c.OwnedSequence != 0 && u.rt.env.NotInserted != nil {
			if row[o].Ref != nil {
				n, _ := row[o].Decimal().Int64()
				u.rt.env.NotInserted(n)
			} else {
				u.rt.env.NotInserted(row[o].I)
			}
		}
	}
}

// holder returns the row that has a key of an arbiter, nil if none has.
func (u *upsertInOrder) holder(ctx context.Context, arbiter int, key []byte) ([]types.Datum, error) {
	if row, known := u.holders[string(key)]; known || key == nil {
		return row, nil
	}
	value, found := u.found[string(key)]
	if !found {
		return nil, nil
	}
	if u.decoder == nil {
		return []types.Datum{}, nil
	}
	if l := u.arbiters[arbiter]; l.Index.ID != u.table.Primary.ID {
		owner, err := u.locker.primaryKeyOf(l, key, value)
		if err != nil {
			return nil, err
		}
		responses, err := u.locker.send(ctx, [][]byte{owner})
		if err != nil || responses[0].Value == nil {
			return nil, err
		}
		key, value = owner, responses[0].Value
	}
	values := make([]types.Datum, len(u.ordinals))
	if err := u.decoder.Decode(key, value, values); err != nil {
		return nil, err
	}
	row := slices.Repeat([]types.Datum{types.DNull}, len(u.table.Columns))
	for k, o := range u.ordinals {
		row[o] = values[k]
	}
	return row, nil
}

// note says that a row, which the writer has seen, has its keys from now on, or has them no more.
func (u *upsertInOrder) note(row []types.Datum, holds bool) error {
	var holder []types.Datum
	sizeBytes := int64(0)
	if holds {
		holder = []types.Datum{}
	}
	if holds && u.decoder != nil {
		holder = row
		for i := range row {
			row[i].S = strings.Clone(row[i].S) // not the batch's
			sizeBytes += int64(len(row[i].S)) + 64
		}
	}
	for _, l := range u.arbiters {
		if !l.MustBeUnique(row) {
			continue
		}
		key, err := l.AppendKey(nil, row)
		if err != nil {
			return err
		}
		u.holders[string(key)] = holder
		sizeBytes += int64(len(key)) + 64
	}
	return u.rt.memory.grow(sizeBytes)
}

func (u *upsertInOrder) remove(ctx context.Context, row []types.Datum) error {
	if err := u.rt.keyChecks.removed(ctx, u.table, row, nil); err != nil {
		return err
	}
	if err := u.writer.delete(ctx, row); err != nil {
		return err
	}
	u.rt.affected++
	return u.note(row, false)
}

// change updates the row that the one at position i has met.
func (u *upsertInOrder) change(ctx context.Context, b *vector.Batch, i int, old []types.Datum) error {
	prepareVectors(u.existing, b.End())
	for k, o := range u.ordinals {
		u.existing[k].Set(i, old[o])
	}
	one := []int32{int32(i)}
	u.combined = vector.Batch{Columns: append(append(u.combined.Columns[:0], b.Columns...), u.existing...), Length: 1, Selection: one}
	if err := u.finalRows(b, rowsOf(&u.combined)); err != nil {
		return err
	}
	u.out.Length, u.out.Selection = 1, one
	row := slices.Clone(u.reader.read(u.out.Columns, i))
	if !slices.ContainsFunc(u.ordinals, func(o int) bool {
		t := u.table.Columns[o].Type
		return !bytes.Equal(appendImage(nil, t, old[o]), appendImage(nil, t, row[o]))
	}) {
		return nil
	}
	for _, c := range []*constraints{u.constraints, u.views} {
		if err := c.test(ctx, &u.out); err != nil {
			return err
		}
	}
	if err := u.rt.keyChecks.replaced(ctx, u.table, old, row); err != nil {
		return err
	}
	if err := u.writer.update(ctx, old, row); err != nil {
		return err
	}
	u.rt.affected += 2
	if err := u.note(old, false); err != nil {
		return err
	}
	return u.note(row, true)
}
