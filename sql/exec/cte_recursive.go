package exec

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// workTable holds the rows that the previous iteration of a recursive query produced.
type workTable struct {
	rowSource
	rows *spool
}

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
	work := &workTable{rowSource: b.newRowSource(), rows: newSpool(b.rt, s.types())}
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
	r.seen = newSeenRows(b.rt, s.types(), cmp.Or(n.Keys, len(s)))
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
	if err := budget.Check(ctx); err != nil {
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
	if r.seen.known != nil {
		// A whole partition of the seen rows must now fit in memory, so the other rows make room.
		r.work.rows.reset()
		if err := r.next.spill(); err != nil {
			return nil, err
		}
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
	r.work.change(r.rt)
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
	b.noteSource(&w.rowSource)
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
