package portal

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// CurrentKey returns the primary key of a cursor's current row in a table, for WHERE CURRENT OF. It returns error 34000
// if there is no such cursor, 24000 if that is not positioned on a row of the table, and 0A000 if the key may have
// changed.
func (ps *Set) CurrentKey(ctx context.Context, name string, table *catalog.Table) ([]types.Datum, error) {
	p := ps.byName[name]
	if p == nil {
		return nil, pgerror.Newf(pgerror.InvalidCursorName, "cursor \"%s\" does not exist", name)
	}
	if p.cursor == nil || !p.cursor.declared {
		return nil, pgerror.Unsupported("WHERE CURRENT OF a portal that was not made by DECLARE CURSOR")
	}
	c := p.Prepared.Cached
	if c == nil {
		return nil, pgerror.Newf(pgerror.InvalidCursorState, "cursor \"%s\" is not a SELECT query", name)
	}
	at := slices.IndexFunc(c.Plan.Columns[len(p.Columns):], func(c plan.ResultColumn) bool {
		return c.Table == table.ID
	})
	switch {
	case p.Held:
		return nil, pgerror.Newf(pgerror.InvalidCursorState, "cursor \"%s\" is held from a previous transaction", name)
	case at < 0 && !c.Plan.ReadOnly:
		return nil, pgerror.Newf(pgerror.InvalidCursorState,
			"cursor \"%s\" does not have a FOR UPDATE/SHARE reference to table \"%s\"", name, table.Name)
	case at < 0, !slices.ContainsFunc(c.Tables, func(t *catalog.Table) bool {
		return t.ID == table.ID && t.Primary.ID == table.Primary.ID
	}), (c.Plan.Metadata[c.Plan.Columns[len(p.Columns)+at].ID-1].Source.Hierarchy == nil) != (table.Hierarchy == nil):
		return nil, pgerror.Newf(pgerror.InvalidCursorState,
			"cursor \"%s\" is not a simply updatable scan of table \"%s\"", name, table.Name)
	case p.cursor.current == nil:
		return nil, pgerror.Newf(pgerror.InvalidCursorState, "cursor \"%s\" is not positioned on a row", name)
	}
	values := p.cursor.current[len(p.Columns)+at:][:len(table.Primary.Columns)]
	var key []byte
	var err error
	switch {
	case table.Hierarchy != nil:
		key = []byte(values[0].S)
	case table.HasPrimaryKey():
		key, _, err = rowenc.NewLayout(table, &table.Primary).AppendPartialKey(nil, values)
	default:
		return values, nil // A hidden row ID never changes and is not reused.
	}
	if err == nil && c.Plan.ReadOnly && ps.Tx.KV.Options().Isolation == kvpb.ReadCommitted {
		var deleted bool
		if deleted, err = ps.lockCursorRow(ctx, p.cursor, key); deleted {
			return slices.Repeat([]types.Datum{types.DNull}, len(values)), nil // No row has this key.
		}
	}
	if err != nil {
		return nil, err
	}
	return values, ps.refuseMovedKey(ctx, p.cursor, key)
}

// lockCursorRow locks a row that a READ COMMITTED cursor has read without a lock, so that it keeps its key. It reports
// whether another transaction has deleted the row since, and returns error 0A000 if that has changed its key.
func (ps *Set) lockCursorRow(ctx context.Context, c *cursor, key []byte) (deleted bool, _ error) {
	responses, err := ps.Tx.KV.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: kvpb.LockKeyShare}},
		View:     &c.view, Mode: kvpb.ModeFollow,
	})
	if err != nil || len(responses[0].Revisions) == 0 {
		return false, err
	}
	newest := &responses[0].Revisions[0]
	if len(newest.Successor) > 0 {
		return false, errMovedKey()
	}
	return newest.Value == nil, nil
}

// refuseMovedKey returns error 0A000 if the row that a cursor has read under a primary key may have another key by now,
// or another row may have that key. That needs a write of the key since the cursor was opened, and a change of some
// key or both a deletion and an insertion in the table.
func (ps *Set) refuseMovedKey(ctx context.Context, c *cursor, key []byte) error {
	table, _ := keys.TableOf(key)
	before, now := changesOf(c.changed, catalog.ID(table)), changesOf(ps.Tx.Changed, catalog.ID(table))
	if now.Rekeyed == before.Rekeyed && (now.Deleted == before.Deleted || now.Inserted == before.Inserted) {
		return nil
	}
	modified, err := ps.Tx.KV.Modified(ctx, c.view, [][]byte{key})
	if err != nil || modified == nil || !modified[0] {
		return err
	}
	return errMovedKey()
}

func errMovedKey() error {
	return pgerror.Unsupported("WHERE CURRENT OF a row whose primary key may have been changed or reused").
		WithHint("Select the row by its present key.")
}

func changesOf(all []catalog.RowChanges, table catalog.ID) catalog.RowChanges {
	if i := slices.IndexFunc(all, func(c catalog.RowChanges) bool { return c.Table == table }); i >= 0 {
		return all[i]
	}
	return catalog.RowChanges{}
}
