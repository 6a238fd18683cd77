package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// rowTriggers executes plan.RowTriggers.
type rowTriggers struct {
	Operator
	rt       *runtime
	triggers *triggerSet
	old, new *rowReader // each is nil if the event has no such row
	// locks and unmodified are set for UPDATE and DELETE of a table.
	locks      *targetLocks
	unmodified *unmodifiedRows
	// checks is set for a view. counts says that its rows count as affected.
	checks *constraints
	counts bool

	// batch is the last batch of the input, of which the first next rows have been handled.
	batch    *vector.Batch
	next     int
	ordinals []int // of the columns of results in the table
	results  []*vector.Vector
	row, out vector.Batch
}

func (b *builder) rowTriggers(n *plan.RowTriggers) (Operator, schema, error) {
	op, s, err := b.buildFor(nil, rowGoal{}, n.Input)
	if err != nil {
		return nil, nil, err
	}
	b.writes, b.rt.interleaving.applies = true, true
	t := n.Table
	r := &rowTriggers{Operator: op, rt: b.rt, triggers: b.triggerSet(t, n.Event, n.Assigned)}
	if n.Event != catalog.OnInsert {
		if r.old, err = newRowReader(t, n.Old, s); err != nil {
			return nil, nil, err
		}
	}
	if n.Event != catalog.OnDelete {
		if r.new, err = newRowReader(t, n.New, s); err != nil {
			return nil, nil, err
		}
	}
	if strength := n.LockStrength(); strength != kvpb.LockNone {
		r.locks = b.targetLocks(t, n.Input, strength, n.Event == catalog.OnDelete && !n.Merge)
		r.unmodified = newUnmodifiedRows(b.rt, r.locks.locker.primary, r.old, catalog.OnUpdate, n.Merge)
	}
	results, ids := tableSchema(t, n.Result)
	for _, id := range ids {
		r.ordinals = append(r.ordinals, int(id)-1)
	}
	r.results, s = newVectors(results.types()), s.plus(results)
	if t.View == nil {
		return r, s, nil
	}
	r.counts = b.depth == 0
	returned, err := newRowReader(t, n.Result, s)
	if err == nil {
		r.checks, err = b.constraints(t, returned, n.Checks, nil, s)
	}
	return r, s, err
}

func (r *rowTriggers) Open(ctx context.Context) error {
	r.batch = nil
	return r.Operator.Open(ctx)
}

func (r *rowTriggers) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		if r.batch == nil || r.next == r.batch.Length {
			b, err := r.Operator.Next(ctx)
			r.batch, r.next = b, 0
			if err != nil || b == nil {
				return nil, err
			}
			if r.locks != nil {
				if err := r.locks.take(ctx, r.old, b); err != nil {
					return nil, err
				}
			}
		}
		r.next++
		if passed, err := r.fire(ctx, isolateRow(&r.row, r.batch, r.batch.Row(r.next-1))); err != nil {
			return nil, err
		} else if passed {
			return &r.out, nil
		}
	}
}

// fire calls the triggers for a batch of one row. Unless they skip the row, it sets r.out and reports true.
func (r *rowTriggers) fire(ctx context.Context, b *vector.Batch) (bool, error) {
	r.rt.interleaving.rows++
	if r.unmodified != nil {
		if rest, err := r.unmodified.filter(ctx, b); err != nil || rest.Length == 0 {
			return false, err
		}
	}
	var old, row []types.Datum
	if r.old != nil {
		old = r.old.read(b.Columns, 0)
	}
	if r.new != nil {
		row = r.new.read(b.Columns, 0)
	}
	if r.triggers != nil {
		if passed, err := r.triggers.fireBefore(ctx, old, row); err != nil {
			return false, err
		} else if !passed {
			return false, r.skip(ctx, old)
		}
	}
	for i, v := range r.results {
		v.Prepare(v.Type, 1)
		v.Set(0, row[r.ordinals[i]])
	}
	r.out.Columns, r.out.Length = append(append(r.out.Columns[:0], b.Columns...), r.results...), 1
	if r.checks == nil {
		return true, nil
	}
	if r.counts {
		r.rt.affected++
	}
	return true, r.checks.test(ctx, &r.out)
}

// skip is called for a row that a trigger has skipped.
func (r *rowTriggers) skip(ctx context.Context, old []types.Datum) error {
	if r.locks == nil {
		return nil
	}
	key, err := r.locks.locker.primary.AppendKey(nil, old)
	if err != nil {
		return err
	}
	return r.rt.leaveUnchanged(ctx, key)
}

// interleaving decides whether the functions that change state below a rowTriggers, such as the nextval of a default,
// run for one row at a time. They must if a trigger observes them, but then each row costs a round trip. So they run
// for whole batches once the triggers have handled a number of rows without running a statement.
type interleaving struct {
	applies bool // the plan has a rowTriggers
	rows    int
}

// interleavedRows is that number of rows.
const interleavedRows = 32

func (rt *runtime) interleavesWithTriggers() bool {
	return rt.interleaving.applies && (rt.interleaving.rows < interleavedRows || rt.suspensions > 0)
}

// statementTriggers executes plan.StatementTriggers.
type statementTriggers struct {
	Operator
	sets []*triggerSet
	done bool
}

func (b *builder) statementTriggers(n *plan.StatementTriggers) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	t := &statementTriggers{Operator: op}
	for _, event := range n.Events {
		if set := b.triggerSet(n.Table, event, n.Assigned); set != nil {
			t.sets = append(t.sets, set)
		}
	}
	return t, s, err
}

func (t *statementTriggers) Open(ctx context.Context) error {
	t.done = false
	for _, s := range t.sets {
		if err := s.beginStatement(ctx); err != nil {
			return err
		}
	}
	return t.Operator.Open(ctx)
}

func (t *statementTriggers) Next(ctx context.Context) (*vector.Batch, error) {
	b, err := t.Operator.Next(ctx)
	if b != nil || err != nil || t.done {
		return b, err
	}
	t.done = true
	for _, s := range slices.Backward(t.sets) {
		if err := s.endStatement(ctx); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// transitionScan reads a transition table of the trigger whose function runs the statement.
type transitionScan struct {
	rt    *runtime
	name  string
	table *types.TransitionTable
	next  int
	out   *vector.Batch
}

func (s *transitionScan) Open(context.Context) error {
	s.next = 0
	for i := range s.rt.env.TransitionTables {
		s.table = &s.rt.env.TransitionTables[i]
		if s.table.Name == s.name {
			return nil
		}
	}
	return catalog.UndefinedTable(catalog.Name{Object: s.name})
}

func (s *transitionScan) Next(context.Context) (*vector.Batch, error) {
	rows := s.table.Rows.(*spool)
	if s.next >= rows.length() {
		return nil, nil
	}
	n, err := rows.emit(s.out, s.next)
	s.next += n
	return s.out, err
}

func (s *transitionScan) Close() error { return nil }
