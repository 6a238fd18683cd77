package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// materializedCTE is a CTE that runs at most once, and only as far as its readers read. Its rows are kept in a spool.
type materializedCTE struct {
	query   Operator
	columns []int // positions of the table's columns in the query's batches
	picked  []*vector.Vector
	rows    *spool
	opened  bool
	done    bool
	writes  bool   // the CTE modifies rows, so it always runs to completion
	demand  demand // of the reader that is asking for rows
	// eager is set for the parts of a MERGE or a multi-table statement, which run in order before the main query.
	eager bool
}

// more reads another batch into the spool.
func (t *materializedCTE) more(ctx context.Context) error {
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
		c := &materializedCTE{}
		query, s, err := b.buildFor(func() int { return c.demand.rows() }, t.Query)
		if !t.SetsRowCount {
			b.depth--
		}
		if err != nil {
			return nil, nil, err
		}
		c.query, c.writes, c.eager = query, b.writes, t.SetsRowCount
		b.writes = b.writes || outside
		if c.columns, err = s.positions(t.Columns); err != nil {
			return nil, nil, err
		}
		var ts []*types.T
		for _, p := range c.columns {
			ts = append(ts, s[p].t)
		}
		c.rows = newSpool(b.rt, ts)
		b.ctes[t] = c
		w.tables = append(w.tables, c)
	}
	var s schema
	var err error
	w.Operator, s, err = b.build(n.Input)
	return w, s, err
}

func (w *with) Open(ctx context.Context) error {
	for _, t := range w.tables {
		t.opened, t.done, t.demand = false, false, nil
		t.rows.reset()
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

func (w *with) Close() error {
	err := w.Operator.Close()
	for _, t := range w.tables {
		if t.opened {
			if e := t.query.Close(); err == nil {
				err = e
			}
		}
		t.opened = false
		t.rows.reset()
	}
	return err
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
	s := make(schema, len(n.Columns))
	for i, id := range n.Columns {
		s[i] = column{id, t.rows.types[i]}
	}
	return &cteScan{table: t, demand: b.demand, out: &vector.Batch{Columns: newVectors(s.types())}}, s, nil
}

func (c *cteScan) Open(context.Context) error {
	c.next = 0
	return nil
}

func (c *cteScan) Next(ctx context.Context) (*vector.Batch, error) {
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

// materialized keeps the rows of an uncorrelated subquery, so that its volatile functions are not called again for
// each outer row.
func (b *builder) materialized(query Operator, s schema) Operator {
	t := &materializedCTE{query: query, columns: firstNumbers(len(s)), rows: newSpool(b.rt, s.types())}
	b.rt.atEnd = append(b.rt.atEnd, func() {
		_ = t.query.Close() // The execution is over.
		t.opened, t.done = false, false
		t.rows.reset()
	})
	return &cteScan{table: t, out: &vector.Batch{Columns: newVectors(s.types())}}
}

// workTable holds the rows that the previous iteration of a recursive query produced.
type workTable struct{ rows *spool }

// recursiveUnion executes WITH RECURSIVE. Each iteration, or round, runs step over the rows of the previous one.
type recursiveUnion struct {
	rt            *runtime
	initial, step Operator
	all           bool
	fromInitial   []int
	fromStep      []int
	work          *workTable
	next          *spool    // rows of the current iteration
	seen          *seenRows // for UNION without ALL
	inStep, done  bool
	ended         bool // the current iteration's input is exhausted
	running       Operator
	columns       []*vector.Vector
	out           vector.Batch
}

func (b *builder) recursiveUnion(n *plan.RecursiveUnion) (Operator, schema, error) {
	s := b.schemaOf(n.Columns)
	work := &workTable{newSpool(b.rt, s.types())}
	if b.work == nil {
		b.work = map[*plan.WorkTable]*workTable{}
	}
	b.work[n.Work] = work
	initial, initialSchema, err := b.build(n.Initial)
	if err != nil {
		return nil, nil, err
	}
	step, stepSchema, err := b.build(n.Step)
	if err != nil {
		return nil, nil, err
	}
	r := &recursiveUnion{
		rt: b.rt, initial: initial, step: step, all: n.All, work: work, next: newSpool(b.rt, s.types()),
	}
	if r.fromInitial, err = initialSchema.positions(n.InitialColumns); err != nil {
		return nil, nil, err
	}
	if r.fromStep, err = stepSchema.positions(n.StepColumns); err != nil {
		return nil, nil, err
	}
	r.seen = newSeenRows(b.rt, s.types())
	return r, s, nil
}

func (r *recursiveUnion) Open(ctx context.Context) error {
	r.work.rows.reset()
	r.next.reset()
	r.seen.reset()
	r.inStep, r.done, r.ended = false, false, false
	r.running = r.initial
	return r.initial.Open(ctx)
}

func (r *recursiveUnion) Next(ctx context.Context) (*vector.Batch, error) {
	for !r.done {
		b, err := r.read(ctx)
		if err != nil {
			return nil, err
		}
		if b == nil {
			if err := r.nextRound(ctx); err != nil {
				return nil, err
			}
			continue
		}
		if b.Length > 0 {
			return b, r.next.add(b.Columns, rowsOf(b))
		}
	}
	return nil, nil
}

// read returns the next rows of the current iteration, or nil at its end.
func (r *recursiveUnion) read(ctx context.Context) (*vector.Batch, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if !r.ended {
		b, err := r.running.Next(ctx)
		if err != nil {
			return nil, err
		}
		if b != nil {
			from := r.fromInitial
			if r.inStep {
				from = r.fromStep
			}
			r.columns = pick(r.columns, b, from)
			r.out = vector.Batch{Columns: r.columns, Length: b.Length, Selection: b.Selection}
			if !r.all {
				new, err := r.seen.filter(&r.out)
				r.out.Selection, r.out.Length = new.selection, new.n
				return &r.out, err
			}
			return &r.out, nil
		}
		r.ended = true
	}
	return r.seen.endRound(ctx)
}

// nextRound makes the last iteration's rows the work table, and starts the next iteration.
func (r *recursiveUnion) nextRound(ctx context.Context) error {
	if err := r.running.Close(); err != nil {
		return err
	}
	if r.next.length() == 0 {
		r.done = true
		return nil
	}
	r.work.rows, r.next = r.next, r.work.rows
	r.next.reset()
	r.inStep, r.ended, r.running = true, false, r.step
	return r.step.Open(ctx)
}

func (r *recursiveUnion) Close() error {
	r.work.rows.reset()
	r.next.reset()
	r.seen.reset()
	err := r.initial.Close()
	if e := r.step.Close(); err == nil {
		err = e
	}
	return err
}

// workScan reads a workTable.
type workScan struct {
	work *workTable
	next int
	out  *vector.Batch
}

func (b *builder) workScan(n *plan.WorkScan) (Operator, schema, error) {
	w := b.work[n.Work]
	if w == nil {
		return nil, nil, internalf("work table %q is read outside of its query", n.Work.Name)
	}
	s := make(schema, len(n.Columns))
	for i, id := range n.Columns {
		s[i] = column{id, w.rows.types[i]}
	}
	return &workScan{work: w, out: &vector.Batch{Columns: newVectors(w.rows.types)}}, s, nil
}

func (w *workScan) Open(context.Context) error {
	w.next = 0
	return nil
}

func (w *workScan) Next(context.Context) (*vector.Batch, error) {
	if w.next >= w.work.rows.length() {
		return nil, nil
	}
	n, err := w.work.rows.emit(w.out, w.next)
	w.next += n
	return w.out, err
}

func (w *workScan) Close() error { return nil }
