package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// materializedCTE is a CTE that runs only as far as its readers read. Its rows are kept in a spool, until the execution
// ends or one of its dependencies changes.
type materializedCTE struct {
	rowSource
	rt      *runtime
	uses    dependencies
	valid   validity // expires when a setting changes, within an inlined function that reads settings
	query   Operator
	columns []int // positions of the table's columns in the query's batches
	picked  []*vector.Vector
	rows    *spool
	opened  bool
	done    bool
	failure error  // ends the rows, for every reader that gets that far
	writes  bool   // the CTE modifies rows, so it always runs to completion
	demand  demand // how many rows the CTE scan that is currently reading is certain to need
	// eager is set for the parts of a MERGE or a multi-table statement, which run in order before the main query.
	eager bool
	// dispatch is the position of plan.CTE.Action in rows if plan.CTE.Dispatch is set, and otherwise -1. Scans then
	// read only the rows from first to end.
	dispatch   int
	first, end int
}

// newCTE returns a CTE that keeps the columns at some positions of a query with the schema s.
func (b *builder) newCTE(t *materializedCTE, s schema) *materializedCTE {
	var ts []*types.T
	for _, p := range t.columns {
		ts = append(ts, s[p].t)
	}
	t.rowSource, t.rt, t.rows = b.newRowSource(), b.rt, newSpool(b.rt, ts)
	b.rt.atEnd = append(b.rt.atEnd, func() { _ = t.discard() }) // The execution is over.
	return t
}

// refresh calls discard if the rows are no longer valid.
func (t *materializedCTE) refresh() error {
	if !t.uses.changed(t.rt) && t.valid.holds(t.rt) {
		return nil
	}
	t.valid.renew(t.rt)
	return t.discard()
}

// discard drops the rows, so that the next reader runs the query again.
func (t *materializedCTE) discard() (err error) {
	if t.opened && !t.done {
		err = t.query.Close()
	}
	t.opened, t.done, t.demand, t.failure = false, false, nil, nil
	t.rows.reset()
	t.change(t.rt)
	return err
}

// more reads another batch into the spool.
func (t *materializedCTE) more(ctx context.Context) error {
	if t.failure == nil {
		t.failure = t.read(ctx)
	}
	return t.failure
}

func (t *materializedCTE) read(ctx context.Context) error {
	if !t.opened {
		t.opened = true
		if err := t.query.Open(ctx); err != nil {
			return err
		}
	}
	b, err := t.query.Next(ctx)
	if err != nil {
		return err
	}
	if b == nil {
		t.done = true
		return t.query.Close()
	}
	t.picked = pick(t.picked, b, t.columns)
	return t.rows.add(t.picked, rowsOf(b))
}

// finish runs a data-modifying query to its end.
func (t *materializedCTE) finish(ctx context.Context) error {
	for t.writes && !t.done {
		if err := t.more(ctx); err != nil {
			return err
		}
	}
	return nil
}

// with executes a WITH clause. As in PostgreSQL, a data-modifying CTE runs as far as the main query reads it, and the
// remainder runs after the main query, last CTE first. The order decides which part of the statement modifies a row
// that several parts select.
type with struct {
	Operator
	tables []*materializedCTE
}

func (b *builder) with(n *plan.With) (Operator, schema, error) {
	w := &with{}
	if b.ctes == nil {
		b.ctes = map[*plan.CTE]*materializedCTE{}
	}
	for _, t := range n.CTEs {
		outside := b.writes
		b.writes = false
		if !t.SetsRowCount {
			b.depth++
		}
		c := &materializedCTE{dispatch: -1}
		if t.Dispatch {
			c.dispatch = slices.Index(t.Columns, t.Action)
		}
		var s schema
		var err error
		stable := b.effects.stable
		c.uses, err = b.inner(func() (err error) {
			c.query, s, err = b.buildFor(func() int { return c.demand.rows() }, rowGoal{}, t.Query)
			return err
		})
		if !t.SetsRowCount {
			b.depth--
		}
		if err != nil {
			return nil, nil, err
		}
		for _, id := range c.uses.columns {
			b.noteOuter(id)
		}
		c.writes, c.eager = b.writes, t.SetsRowCount
		c.valid.fixed = b.effects.stable == stable || !b.inlined
		b.writes = b.writes || outside
		if c.columns, err = s.positions(t.Columns); err != nil {
			return nil, nil, err
		}
		b.ctes[t.CTE] = b.newCTE(c, s)
		w.tables = append(w.tables, c)
	}
	var s schema
	var err error
	w.Operator, s, err = b.build(n.Input)
	return w, s, err
}

func (w *with) Open(ctx context.Context) error {
	for _, t := range w.tables {
		if err := t.refresh(); err != nil {
			return err
		}
	}
	if len(w.tables) > 0 && w.tables[0].dispatch >= 0 {
		if err := w.takeTurns(ctx, w.tables[0], w.tables[1:]); err != nil {
			return err
		}
	}
	for _, t := range w.tables {
		if t.eager {
			if err := t.finish(ctx); err != nil {
				return err
			}
		}
	}
	return w.Operator.Open(ctx)
}

// takeTurns runs the actions of a MERGE once for each run of consecutive rows of source that have the same action.
func (w *with) takeTurns(ctx context.Context, source *materializedCTE, actions []*materializedCTE) error {
	source.first, source.end = 0, 0
	for !source.done || source.end < source.rows.length() {
		if source.end == source.rows.length() {
			if err := source.more(ctx); err != nil {
				return err
			}
			continue
		}
		rows, i, err := source.rows.at(source.end)
		if err != nil {
			return err
		}
		numbers, end := &rows.columns[source.dispatch], i+1
		for end < rows.length && numbers.datum(end).I == numbers.datum(i).I {
			end++
		}
		source.first, source.end = source.end, source.end+end-i
		source.change(source.rt)
		for _, t := range actions {
			t.opened, t.done = false, false
			if len(t.columns) == 0 { // Otherwise RETURNING reads the rows of all turns.
				t.rows.reset()
			}
			if err := t.finish(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *with) Next(ctx context.Context) (*vector.Batch, error) {
	b, err := w.Operator.Next(ctx)
	if b != nil || err != nil {
		return b, err
	}
	for _, t := range slices.Backward(w.tables) {
		if err := t.finish(ctx); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// cteScan reads a materializedCTE.
type cteScan struct {
	table  *materializedCTE
	demand demand
	next   int
	out    *vector.Batch
}

func (b *builder) cteScan(n *plan.CTEScan) (Operator, schema, error) {
	t := b.ctes[n.CTE]
	if t == nil {
		return nil, nil, internalf("CTE %q is read outside of its WITH", n.CTE.Name)
	}
	b.noteSource(&t.rowSource)
	s := make(schema, len(n.Columns))
	for i, id := range n.Columns {
		s[i] = column{id, t.rows.types[i]}
	}
	return &cteScan{table: t, demand: b.demand, out: &vector.Batch{Columns: newVectors(s.types())}}, s, nil
}

func (c *cteScan) Open(context.Context) error {
	c.next = c.table.first
	return nil
}

func (c *cteScan) Next(ctx context.Context) (*vector.Batch, error) {
	if t := c.table; t.dispatch >= 0 {
		if c.next >= t.end {
			return nil, nil
		}
		n, err := t.rows.emit(c.out, c.next)
		c.out.Length = min(n, t.end-c.next)
		c.next += n
		return c.out, err
	}
	for c.next == c.table.rows.length() {
		if c.table.done {
			return nil, nil
		}
		c.table.demand = c.demand
		if err := c.table.more(ctx); err != nil {
			return nil, err
		}
	}
	n, err := c.table.rows.emit(c.out, c.next)
	c.next += n
	return c.out, err
}

func (c *cteScan) Close() error { return nil }

// materialized keeps the rows of a query with volatile functions until one of its dependencies changes, so that they
// are not called again whenever the query is reopened.
func (b *builder) materialized(query Operator, s schema, uses dependencies) Operator {
	t := &materializedCTE{query: query, uses: uses, columns: firstNumbers(len(s)), dispatch: -1}
	t.valid.fixed = true
	scan := &cteScan{table: b.newCTE(t, s), out: &vector.Batch{Columns: newVectors(s.types())}}
	return &with{Operator: scan, tables: []*materializedCTE{t}}
}
