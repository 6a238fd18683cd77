package exec

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/incremental"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// groupWriter writes the partial rows and the input rows of an incremental view with aggregates.
//
// It adds up the changes of each group in memory. It then locks those partial rows of the group that are neither in use
// nor newer than the snapshot, and merges them and the changes into one. If there is no such row, it takes an unused
// slot. So it never waits for another writer, and a group has about as many partial rows as concurrent writers.
type groupWriter struct {
	writer  *tableWriter
	shape   *incremental.Shape
	key     incremental.Key
	state   catalog.ColumnID
	stored  []catalog.ColumnID // the columns of a partial row that are not NULL
	decoder *rowenc.Decoder

	// pending maps the common prefix of the keys of a group's partial rows to its changes.
	pending map[string]*groupChange
	memory  account
	scratch []byte
	leading []types.Datum
}

// groupChange is the change of one variant of a group.
type groupChange struct {
	prefix []byte
	row    []types.Datum // a partial row without its slot and its state
	state  incremental.State
}

// groupsPerBatch is the number of groups whose partial rows one batch locks.
const groupsPerBatch = 256

func newGroupWriter(w *tableWriter, shape *incremental.Shape) (_ *groupWriter, err error) {
	g := &groupWriter{
		writer: w, shape: shape, key: incremental.KeyOf(w.table), state: w.table.Incremental.State,
		memory: account{rt: w.rt},
	}
	if len(g.key.Groups) != len(shape.Groups) {
		return nil, internalf("view %s has other groups than its query", w.table.Name)
	}
	g.stored = append(w.table.Primary.KeyColumnIDs(), g.state)
	g.decoder, err = rowenc.NewDecoder(w.primary, g.stored)
	return g, err
}

func (g *groupWriter) reset() {
	g.pending = nil
	clear(g.leading)
	g.memory.release()
}

// newRow returns a stored row with the given entry, no group, and the first slot.
func (g *groupWriter) newRow(entry []byte) []types.Datum {
	row := slices.Repeat([]types.Datum{types.DNull}, len(g.writer.table.Columns))
	row[g.key.Entry-1], row[g.key.Variant-1] = types.String(string(entry)), types.String("")
	row[g.key.Slot-1] = types.Int(0)
	return row
}

// change adds a row of the delta query if sign is 1, and removes it if sign is -1.
func (g *groupWriter) change(ctx context.Context, sign int64, identity []byte, values []types.Datum) error {
	group, inputs := values[:len(g.shape.Groups)], values[len(g.shape.Groups):]
	for i, a := range g.shape.Aggregates {
		if a.KeepsInputs() && a.Number == i+1 && !inputs[i].Null {
			if err := g.changeInput(ctx, sign, a, group, inputs[i], identity); err != nil {
				return err
			}
		}
	}
	c, err := g.changeOf(group)
	if err != nil {
		return err
	}
	before := c.state.Bytes()
	c.state.AddRow(sign, g.shape.Aggregates, inputs)
	if err := g.memory.grow(max(0, c.state.Bytes()-before)); err != nil || g.memory.used <= maxChangeBytes {
		return err
	}
	return g.flush(ctx)
}

// changeInput adds or removes an input row.
func (g *groupWriter) changeInput(
	ctx context.Context, sign int64, a incremental.Aggregate, group []types.Datum, input types.Datum, identity []byte,
) (err error) {
	if g.scratch, err = g.shape.AppendInputPrefix(g.scratch[:0], a, group); err != nil {
		return err
	}
	if g.scratch, err = rowenc.AppendKey(g.scratch, a.Input, input, false); err != nil {
		return err
	}
	g.scratch = append(g.scratch, identity...)
	row := g.newRow(g.scratch)
	if sign < 0 {
		return g.writer.delete(ctx, nil, row)
	}
	row[g.state-1] = a.EncodeInput(input)
	return g.writer.insert(ctx, row)
}

// changeOf returns the pending change of a group.
func (g *groupWriter) changeOf(group []types.Datum) (_ *groupChange, err error) {
	variant := types.String(string(g.shape.AppendVariant(nil, group)))
	g.leading = append(append(append(g.leading[:0], types.String("")), group...), variant)
	if g.scratch, _, err = g.writer.primary.AppendPartialKey(g.scratch[:0], g.leading); err != nil {
		return nil, err
	}
	if c := g.pending[string(g.scratch)]; c != nil {
		return c, nil
	}
	c := &groupChange{prefix: slices.Clone(g.scratch), row: g.newRow(nil)}
	c.row[g.key.Variant-1] = variant
	for i, t := range g.shape.Groups {
		if !group[i].Null { // The value is copied, because it may refer to the memory of a batch.
			if c.row[g.key.Groups[i]-1], err = rowenc.DecodeValue(rowenc.AppendValue(nil, t, group[i]), t); err != nil {
				return nil, err
			}
		}
	}
	if g.pending == nil {
		g.pending = map[string]*groupChange{}
	}
	g.pending[string(c.prefix)] = c
	return c, g.memory.grow(int64(changedRowBytes + 3*len(c.prefix) + 48*len(c.row)))
}

// flush writes the pending changes.
func (g *groupWriter) flush(ctx context.Context) error {
	var changes []*groupChange
	for _, prefix := range slices.Sorted(maps.Keys(g.pending)) {
		if c := g.pending[prefix]; !c.state.IsEmpty() {
			changes = append(changes, c)
		}
	}
	for part := range slices.Chunk(changes, groupsPerBatch) {
		if err := g.store(ctx, part); err != nil {
			return err
		}
	}
	g.reset()
	return g.writer.send(ctx) // The next flush must see these rows.
}

func (g *groupWriter) tryLock(ctx context.Context, wait kvpb.WaitPolicy, r []kvpb.Request) ([]kvpb.Response, error) {
	b := &txn.Batch{Requests: r, Wait: wait, TryLock: true, AllWrites: true}
	if faultinject.Broken(faultinject.PartialRowsAreLocked) {
		b.Wait, b.TryLock, b.Untracked = kvpb.WaitBlock, false, true
		for i := range r {
			r[i].Lock = kvpb.LockNone
		}
	}
	return g.writer.rt.env.Txn.Send(ctx, b)
}

// store merges each change with the available partial rows of its group.
func (g *groupWriter) store(ctx context.Context, changes []*groupChange) error {
	scans := make([]kvpb.Request, len(changes))
	for i, c := range changes {
		scans[i] = kvpb.Request{Kind: kvpb.Scan, Key: c.prefix, EndKey: keys.PrefixEnd(c.prefix), Lock: kvpb.LockUpdate}
	}
	found, err := g.tryLock(ctx, kvpb.WaitSkip, scans)
	if err != nil {
		return err
	}
	var unplaced []*groupChange
	for i, c := range changes {
		if len(found[i].Rows) == 0 {
			unplaced = append(unplaced, c)
		} else if err := g.merge(ctx, c, found[i].Rows); err != nil {
			return err
		}
	}
	if len(unplaced) == 0 {
		return nil
	}
	// Most such groups are new, so that their first slots are unused.
	if err := g.storeInSlot(ctx, unplaced, 0); !errors.Is(err, txn.ErrKeyInUse) {
		return err
	}
	for i := range unplaced {
		if err := g.storeInAnySlot(ctx, unplaced[i:i+1]); err != nil {
			return err
		}
	}
	return nil
}

// storeInAnySlot tries a random slot from ranges of doubling size. Small numbers are preferred so that keys are reused,
// because a reader must step over every key that has been deleted and not yet garbage collected.
func (g *groupWriter) storeInAnySlot(ctx context.Context, change []*groupChange) error {
	err := txn.ErrKeyInUse
	for first := int64(1); first > 0 && errors.Is(err, txn.ErrKeyInUse); first *= 2 {
		err = g.storeInSlot(ctx, change, first+rand.Int64N(first))
	}
	return err
}

// storeInSlot stores changes in one slot of their groups. It stores none if it returns txn.ErrKeyInUse.
func (g *groupWriter) storeInSlot(ctx context.Context, changes []*groupChange, slot int64) error {
	gets := make([]kvpb.Request, len(changes))
	for i, c := range changes {
		c.row[g.key.Slot-1] = types.Int(slot)
		key, err := g.writer.primary.AppendKey(nil, c.row)
		if err != nil {
			return err
		}
		gets[i] = kvpb.Request{Kind: kvpb.Get, Key: key, Lock: kvpb.LockUpdate}
	}
	found, err := g.tryLock(ctx, kvpb.WaitError, gets)
	for i := 0; i < len(changes) && err == nil; i++ {
		if c := changes[i]; found[i].Value != nil {
			err = g.merge(ctx, c, []kvpb.KeyValue{{Key: gets[i].Key, Value: found[i].Value}})
		} else {
			c.row[g.state-1] = types.String(c.state.Encode())
			err = g.writer.insert(ctx, c.row)
		}
	}
	return err
}

// merge replaces some locked partial rows by their sum with a change, which it stores in the first one.
func (g *groupWriter) merge(ctx context.Context, c *groupChange, entries []kvpb.KeyValue) error {
	old, values := g.newRow(nil), make([]types.Datum, len(g.stored))
	for i, e := range slices.Backward(entries) {
		if err := g.decoder.Decode(e.Key, e.Value, values); err != nil {
			return err
		}
		for j, id := range g.stored {
			old[id-1] = values[j]
		}
		if err := c.state.AddEncoded(old[g.state-1].S); err != nil {
			return err
		}
		if i == 0 && !c.state.IsEmpty() {
			c.row[g.key.Slot-1], c.row[g.state-1] = old[g.key.Slot-1], types.String(c.state.Encode())
			return g.writer.update(ctx, nil, old, c.row)
		}
		if err := g.writer.delete(ctx, nil, old); err != nil {
			return err
		}
	}
	return nil
}
