package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// rowReader extracts table rows from batches, in the layout that rowenc expects.
type rowReader struct {
	positions []int // batch position of each table column, or -1 for NULL
	row       []types.Datum
}

func newRowReader(t *catalog.Table, columns []plan.TableColumn, s schema) (*rowReader, error) {
	r := &rowReader{positions: make([]int, len(t.Columns)), row: make([]types.Datum, len(t.Columns))}
	for i := range r.positions {
		r.positions[i] = -1
		r.row[i] = types.DNull
	}
	for _, c := range columns {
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

// constraints checks the single-row constraints on new rows: NOT NULL, CHECK and the check options of views.
type constraints struct {
	rt      *runtime
	table   *catalog.Table
	reader  *rowReader
	notNull []int // ordinals
	checks  []scalar
	sources []plan.Check       // the definition of each of checks
	given   []catalog.ColumnID // see plan.Insert
}

func (b *builder) constraints(
	t *catalog.Table, reader *rowReader, checks []plan.Check, given []catalog.ColumnID, s schema,
) (*constraints, error) {
	c := &constraints{rt: b.rt, table: t, reader: reader, given: given}
	for i := range t.Columns {
		if refusesNull(&t.Columns[i]) {
			c.notNull = append(c.notNull, i)
		}
	}
	for _, check := range checks {
		compiled, err := b.scalar(check.Expr, s)
		if err != nil {
			return nil, err
		}
		c.checks, c.sources = append(c.checks, compiled), append(c.sources, check)
	}
	return c, nil
}

// take moves some of c's checks to the result.
func (c *constraints) take(which func(*plan.Check) bool) *constraints {
	taken := &constraints{rt: c.rt, table: c.table, reader: c.reader, given: c.given}
	own := *c
	own.checks, own.sources = nil, nil
	for i, source := range c.sources {
		to := &own
		if which(&source) {
			to = taken
		}
		to.checks, to.sources = append(to.checks, c.checks[i]), append(to.sources, source)
	}
	*c = own
	return taken
}

// refusesNull reports whether a column's NOT NULL constraint is enforced for new rows.
func refusesNull(c *catalog.Column) bool {
	return c.NotNull && !c.Dropped && c.State == catalog.Public &&
		(c.NotNullState == catalog.Public || c.NotNullState == catalog.WriteOnly)
}

// test returns the violation of the first row that has one, for example error 23502 or 23514.
func (c *constraints) test(ctx context.Context, b *vector.Batch) error {
	failed, column := b.Length, 0
	for _, o := range c.notNull {
		p := c.reader.positions[o]
		if p >= 0 && !b.Columns[p].HasNulls {
			continue
		}
		for n := range failed {
			if p < 0 || b.Columns[p].Null(b.Row(n)) {
				failed, column = n, o
				break
			}
		}
	}
	for k, check := range c.checks {
		if failed == 0 {
			break
		}
		// Skip the rows from the first NULL violation on, because evaluating their checks might raise a different
		// error.
		v, err := check.eval(b, rows{b.Selection, failed})
		if err != nil {
			return err
		}
		for n := range failed {
			if i := b.Row(n); !v.Null(i) && v.Ints[i] == 0 {
				if err := c.earlier(ctx, b, k, n); err != nil {
					return err
				}
				return c.violation(ctx, &c.sources[k], c.reader.read(b.Columns, i))
			}
		}
	}
	if failed < b.Length {
		detail := failingRow(ctx, c.rt, c.table, c.reader.read(b.Columns, b.Row(failed)), c.given)
		return notNullViolation(ctx, c.rt, c.table, &c.table.Columns[column], detail)
	}
	return nil
}

// violation returns the error for a row that fails a check.
func (c *constraints) violation(ctx context.Context, k *plan.Check, row []types.Datum) error {
	detail := failingRow(ctx, c.rt, c.table, row, c.given)
	if !k.View {
		return checkViolation(ctx, c.rt, c.table, k.Name, detail)
	}
	e := pgerror.Newf(pgerror.WithCheckOptionViolation, "new row violates check option for view %q", k.Name)
	e.Detail = detail
	return e
}

// earlier returns the first violation of a check after number k by a row before number n, which takes precedence.
func (c *constraints) earlier(ctx context.Context, b *vector.Batch, k, n int) error {
	for m := range n {
		i := b.Row(m)
		for k2 := k + 1; k2 < len(c.checks); k2++ {
			v, err := c.checks[k2].eval(b, rows{[]int32{int32(i)}, 1})
			if err != nil {
				return err
			}
			if !v.Null(i) && v.Ints[i] == 0 {
				return c.violation(ctx, &c.sources[k2], c.reader.read(b.Columns, i))
			}
		}
	}
	return nil
}

// insert executes plan.Insert.
type insert struct {
	Operator
	rt          *runtime
	table       *catalog.Table
	writer      *tableWriter
	reader      *rowReader
	constraints *constraints
	counts      bool
}

func (b *builder) insert(n *plan.Insert) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	b.writes = true
	i := &insert{Operator: op, rt: b.rt, table: n.Table, counts: b.depth == 0}
	if i.writer, err = b.tableWriter(
		n.Table, n.IndexExpressions, n.OnConflict != nil && n.OnConflict.Update,
	); err != nil {
		return nil, nil, err
	}
	if i.reader, err = newRowReader(n.Table, n.Row, s); err != nil {
		return nil, nil, err
	}
	if i.constraints, err = b.constraints(n.Table, i.reader, n.Checks, n.Supplied, s); err != nil {
		return nil, nil, err
	}
	if n.OnConflict != nil {
		return b.upsert(n, i, s)
	}
	return i, s, nil
}

func (i *insert) Open(ctx context.Context) error {
	i.writer.reset()
	return i.Operator.Open(ctx)
}

func (i *insert) Next(ctx context.Context) (*vector.Batch, error) {
	b, err := i.Operator.Next(ctx)
	if err != nil {
		return nil, err
	}
	if b == nil {
		return nil, i.writer.send(ctx)
	}
	if err := i.writer.flushPeers(ctx); err != nil {
		return nil, err
	}
	if err := i.constraints.test(ctx, b); err != nil {
		return nil, err
	}
	for n := range b.Length {
		row := i.reader.read(b.Columns, b.Row(n))
		if err := i.rt.keyChecks.added(ctx, i.table, nil, row); err != nil {
			return nil, err
		}
		if err := i.writer.insert(ctx, row); err != nil {
			return nil, err
		}
	}
	if i.counts {
		i.rt.affected += int64(b.Length)
	}
	return b, nil
}

// update executes plan.Update.
type update struct {
	Operator
	rt          *runtime
	table       *catalog.Table
	writer      *tableWriter
	old, new    *rowReader
	constraints *constraints
	unmodified  unmodifiedRows
	locks       *targetLocks
	counts      bool
}

func (b *builder) update(n *plan.Update) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	b.writes = true
	u := &update{Operator: op, rt: b.rt, table: n.Table, counts: b.depth == 0}
	if u.writer, err = b.tableWriter(n.Table, n.IndexExpressions, true); err != nil {
		return nil, nil, err
	}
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
	u.locks = newTargetLocks(b.rt, n.Table, n.Input, kvpb.LockNoKeyUpdate)
	u.locks.keyColumns, u.locks.changed = n.AssignedKeys(), u.new
	u.unmodified = unmodifiedRows{writer: u.writer, reader: u.old, repeats: n.Dedupe || n.Merge, merge: n.Merge}
	return u, s, nil
}

func (u *update) Open(ctx context.Context) error {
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
		if err := u.constraints.test(ctx, b); err != nil {
			return nil, err
		}
		for n := range b.Length {
			i := b.Row(n)
			old, row := u.old.read(b.Columns, i), u.new.read(b.Columns, i)
			if err := u.rt.keyChecks.replaced(ctx, u.table, old, row); err != nil {
				return nil, err
			}
			if err := u.writer.update(ctx, old, row); err != nil {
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
	unmodified unmodifiedRows
	locks      *targetLocks
	counts     bool
}

func (b *builder) delete(n *plan.Delete) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	b.writes = true
	d := &remove{Operator: op, rt: b.rt, table: n.Table, counts: b.depth == 0}
	if d.writer, err = b.tableWriter(n.Table, n.IndexExpressions, true); err != nil {
		return nil, nil, err
	}
	if d.old, err = newRowReader(n.Table, n.Old, s); err != nil {
		return nil, nil, err
	}
	d.locks = newTargetLocks(b.rt, n.Table, n.Input, kvpb.LockUpdate)
	d.unmodified = unmodifiedRows{writer: d.writer, reader: d.old, repeats: n.Dedupe || n.Merge, merge: n.Merge}
	return d, s, nil
}

func (d *remove) Open(ctx context.Context) error {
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
		for n := range b.Length {
			row := d.old.read(b.Columns, b.Row(n))
			if err := d.rt.keyChecks.removed(ctx, d.table, row, nil); err != nil {
				return nil, err
			}
			if err := d.writer.delete(ctx, row); err != nil {
				return nil, err
			}
		}
		if d.counts {
			d.rt.affected += int64(b.Length)
		}
		return b, nil
	}
}
