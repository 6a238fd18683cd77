package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// rowReader extracts table rows from batches, in the layout that rowenc expects.
type rowReader struct {
	positions []int // batch position of each table column, or -1 for NULL
	row       []types.Datum
	storedRow int // batch position of catalog.StoredRowColumn, or -1
	value     []byte
}

func newRowReader(t *catalog.Table, columns []plan.TableColumn, s schema) (*rowReader, error) {
	r := &rowReader{positions: make([]int, len(t.Columns)), row: make([]types.Datum, len(t.Columns))}
	for i := range r.positions {
		r.positions[i] = -1
		r.row[i] = types.DNull
	}
	r.storedRow = s.find(plan.FindColumn(columns, catalog.StoredRowColumn))
	for _, c := range columns {
		if c.Column.IsSystem() {
			continue
		}
		p := s.find(c.ID)
		if p < 0 {
			return nil, internalf("column %d of table %s is not in the input", c.Column, t.Name)
		}
		r.positions[c.Column-1] = p
	}
	return r, nil
}

// read returns the row at position i, valid until the next read.
func (r *rowReader) read(columns []*vector.Vector, i int) []types.Datum {
	for o, p := range r.positions {
		if p >= 0 {
			r.row[o] = columns[p].Datum(i)
		}
	}
	return r.row
}

// stored returns the stored value of the row at position i, or nil if the batch lacks it. It is valid until the next
// call.
func (r *rowReader) stored(columns []*vector.Vector, i int) []byte {
	if r.storedRow < 0 {
		return nil
	}
	r.value = append(r.value[:0], columns[r.storedRow].Strings[i]...)
	return r.value
}

// insert executes plan.Insert.
type insert struct {
	Operator
	rt          *runtime
	table       *catalog.Table
	writer      *tableWriter
	reader      *rowReader
	constraints *constraints
	triggers    *triggerSet
	counts      bool
}

func (b *builder) insert(n *plan.Insert) (Operator, schema, error) {
	if n.Table.Hierarchy != nil {
		return b.router(n, n.Table, nil, n.Row, n.Supplied)
	}
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	b.writes = true
	i := &insert{
		Operator: b.pacedWrite(op, false), rt: b.rt, table: n.Table, counts: b.depth == 0,
		triggers: b.triggerSet(n.Table, catalog.OnInsert, nil),
	}
	if i.writer, err = b.tableWriter(
		n.Table, n.Table.MaintainedIndexes(), n.IndexExpressions, n.OnConflict != nil && n.OnConflict.Update,
	); err != nil {
		return nil, nil, err
	}
	if i.reader, err = newRowReader(n.Table, n.Row, s); err != nil {
		return nil, nil, err
	}
	if i.constraints, err = b.constraints(n.Table, i.reader, n.Checks, n.Supplied, s); err != nil {
		return nil, nil, err
	}
	i.constraints.partition = b.insertedRowsCheck(n.Table)
	if n.OnConflict != nil {
		return b.upsert(n, i, s)
	}
	return i, s, nil
}

func (i *insert) Open(ctx context.Context) error {
	err := i.writer.audit()
	if err == nil && i.writer.modifies { // ON CONFLICT DO UPDATE sees the stored rows.
		err = i.rt.env.audit(i.table, catalog.ReadAccess)
	}
	if err != nil {
		return err
	}
	i.writer.reset()
	return i.Operator.Open(ctx)
}

func (i *insert) Next(ctx context.Context) (*vector.Batch, error) {
	b, err := i.Operator.Next(ctx)
	if err != nil {
		return nil, err
	}
	if b == nil {
		i.rt.deferredChecks = i.mayDeferChecks()
		return nil, i.writer.send(ctx)
	}
	if err := i.writer.flushPeers(ctx); err != nil {
		return nil, err
	}
	if err := i.constraints.test(ctx, b); err != nil {
		return nil, err
	}
	for n := range b.Length {
		if err := i.insertRow(ctx, i.reader.read(b.Columns, b.Row(n))); err != nil {
			return nil, err
		}
	}
	if i.counts {
		i.rt.affected += int64(b.Length)
	}
	return b, nil
}

// mayDeferChecks reports whether the uniqueness checks of the pending writes can be left to the commit, which saves a
// round trip. They can if the statement ends with these writes, so that nothing but its other checks can see them.
func (i *insert) mayDeferChecks() bool {
	rt := i.rt
	if rt.env.MayDeferChecks == nil || len(i.writer.checks) == 0 {
		return false
	}
	isOnlyWriter := i.writer.member == nil && len(rt.writers) == 1 && rt.routers == 0
	hasAfterTriggers := i.triggers != nil && len(i.triggers.after)+len(i.triggers.afterStatement) > 0
	endsStatement := i.counts && isOnlyWriter && !hasAfterTriggers
	return endsStatement && rt.affected <= maxPendingWrites && rt.env.MayDeferChecks()
}

func (i *insert) insertRow(ctx context.Context, row []types.Datum) error {
	if err := i.writer.insert(ctx, row); err != nil {
		return err
	}
	return i.rt.rowChanged(ctx, i.table, i.triggers, nil, row)
}

// update executes plan.Update.
type update struct {
	Operator
	rt          *runtime
	table       *catalog.Table
	writer      *tableWriter
	old, new    *rowReader
	constraints *constraints
	triggers    *triggerSet
	unmodified  *unmodifiedRows
	locks       *targetLocks
	movement    *rowMovement // may be nil
	counts      bool
}

func (b *builder) update(n *plan.Update) (Operator, schema, error) {
	if n.Table.Hierarchy != nil {
		return b.router(n, n.Table, n.Old, n.New, n.Supplied)
	}
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	b.writes = true
	u := &update{
		Operator: b.pacedWrite(op, false), rt: b.rt, table: n.Table, counts: b.depth == 0,
		triggers: b.triggerSet(n.Table, catalog.OnUpdate, n.Assigned), movement: b.rowMovement(n),
	}
	if u.writer, err = b.tableWriter(n.Table, n.ChangedIndexes(), n.IndexExpressions, true); err != nil {
		return nil, nil, err
	}
	u.writer.leaveUnread(n.Old)
	if u.old, err = newRowReader(n.Table, n.Old, s); err != nil {
		return nil, nil, err
	}
	if u.new, err = newRowReader(n.Table, n.New, s); err != nil {
		return nil, nil, err
	}
	if u.constraints, err = b.constraints(n.Table, u.new, n.Checks, n.Supplied, s); err != nil {
		return nil, nil, err
	}
	// Check NOT NULL only for assigned columns. The others were checked when they were written, or await validation.
	changed := u.constraints.notNull[:0]
	for _, o := range u.constraints.notNull {
		if u.old.positions[o] != u.new.positions[o] {
			changed = append(changed, o)
		}
	}
	u.constraints.notNull = changed
	u.constraints.complete = func(b *vector.Batch, i int, row []types.Datum) []types.Datum {
		return u.writer.withUnread(row, u.old.stored(b.Columns, i))
	}
	u.locks = b.targetLocks(n.Table, n.Input, kvpb.LockNoKeyUpdate, false)
	u.locks.keyColumns, u.locks.changed = n.AssignedKeys(), u.new
	u.locks.held = u.triggers.hasBefore()
	u.unmodified = newUnmodifiedRows(b.rt, u.writer.primary, u.old, catalog.OnUpdate, n.Merge)
	u.unmodified.writer, u.writer.repeats = u.writer, n.Dedupe || n.Merge
	return u, s, nil
}

func (u *update) Open(ctx context.Context) error {
	if err := u.writer.audit(); err != nil {
		return err
	}
	u.writer.reset()
	return u.Operator.Open(ctx)
}

func (u *update) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := u.Operator.Next(ctx)
		if err != nil {
			return nil, err
		}
		if b == nil {
			return nil, u.writer.send(ctx)
		}
		if b, err = u.unmodified.filter(ctx, b); err != nil {
			return nil, err
		}
		if b.Length == 0 {
			continue
		}
		if err := u.locks.take(ctx, u.old, b); err != nil {
			return nil, err
		}
		if left, err := u.leavePartition(ctx, b); err != nil {
			return nil, err
		} else if left && u.movement.router.moved {
			return b, nil
		} else if left {
			continue
		}
		if err := u.constraints.test(ctx, b); err != nil {
			return nil, err
		}
		if err := u.writer.prefetchRecords(ctx, b, u.old, u.new); err != nil {
			return nil, err
		}
		for n := range b.Length {
			i := b.Row(n)
			old, row := u.old.read(b.Columns, i), u.new.read(b.Columns, i)
			if err := u.unmodified.confirm(ctx, old); err != nil {
				return nil, err
			}
			if err := u.writer.change(ctx, u.triggers, u.old.stored(b.Columns, i), old, row); err != nil {
				return nil, err
			}
		}
		if u.counts {
			u.rt.affected += int64(b.Length)
		}
		return b, nil
	}
}

// remove executes plan.Delete.
type remove struct {
	Operator
	rt         *runtime
	table      *catalog.Table
	writer     *tableWriter
	old        *rowReader
	triggers   *triggerSet
	unmodified *unmodifiedRows
	locks      *targetLocks
	counts     bool
}

func (b *builder) delete(n *plan.Delete) (Operator, schema, error) {
	if n.Table.Hierarchy != nil {
		return b.router(n, n.Table, n.Old, nil, nil)
	}
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	b.writes = true
	d := &remove{
		Operator: b.pacedWrite(op, false), rt: b.rt, table: n.Table, counts: b.depth == 0,
		triggers: b.triggerSet(n.Table, catalog.OnDelete, nil),
	}
	if d.writer, err = b.tableWriter(n.Table, n.Table.MaintainedIndexes(), n.IndexExpressions, true); err != nil {
		return nil, nil, err
	}
	if d.old, err = newRowReader(n.Table, n.Old, s); err != nil {
		return nil, nil, err
	}
	d.locks = b.targetLocks(n.Table, n.Input, kvpb.LockUpdate, !n.Merge)
	d.locks.held = d.triggers.hasBefore()
	d.unmodified = newUnmodifiedRows(b.rt, d.writer.primary, d.old, catalog.OnDelete, n.Merge)
	d.unmodified.writer, d.writer.repeats = d.writer, n.Dedupe || n.Merge
	return d, s, nil
}

func (d *remove) Open(ctx context.Context) error {
	if err := d.writer.audit(); err != nil {
		return err
	}
	d.writer.reset()
	return d.Operator.Open(ctx)
}

func (d *remove) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := d.Operator.Next(ctx)
		if err != nil {
			return nil, err
		}
		if b == nil {
			return nil, d.writer.send(ctx)
		}
		if b, err = d.unmodified.filter(ctx, b); err != nil {
			return nil, err
		}
		if b.Length == 0 {
			continue
		}
		if err := d.locks.take(ctx, d.old, b); err != nil {
			return nil, err
		}
		if err := d.writer.prefetchRecords(ctx, b, d.old, nil); err != nil {
			return nil, err
		}
		for n := range b.Length {
			row := d.old.read(b.Columns, b.Row(n))
			if err := d.unmodified.confirm(ctx, row); err != nil {
				return nil, err
			}
			if err := d.writer.change(ctx, d.triggers, d.old.stored(b.Columns, b.Row(n)), row, nil); err != nil {
				return nil, err
			}
		}
		if d.counts {
			d.rt.affected += int64(b.Length)
		}
		return b, nil
	}
}
