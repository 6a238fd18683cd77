package exec

import (
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Prepared is a compiled plan. It can be executed any number of times, and is not safe for concurrent use.
type Prepared struct {
	plan  *plan.Plan
	rt    *runtime
	root  Operator
	stats map[plan.Node]*measured
	query Query
	// positions locates the plan's result columns in the batches of root.
	positions []int
	types     []*types.T
	writes    bool // the plan modifies rows
	// steps are the compiled statements of plan.Rewritten.
	steps []*Prepared
}

// Prepare compiles a plan. The plan is not changed and may be shared. Large operators are charged to pool, which may be
// nil, while they are built (53200), and to the Env's budget during each execution.
func Prepare(ctx context.Context, pool budget.Pool, p *plan.Plan) (*Prepared, error) {
	rt := &runtime{largeValues: &largeValues{}}
	rt.memory.rt = rt
	charge := newBuildCharge(ctx, pool, freePlanBytes)
	defer charge.Clear()
	b := &builder{rt: rt, plan: p, demand: func() int { return rt.expected }, charge: charge}
	root, s, err := b.build(p.Root)
	b.charge = nil
	if err != nil {
		return nil, err
	}
	rt.footprint.operators = charge.Used()
	prepared := &Prepared{plan: p, rt: rt, root: root, writes: b.writes, stats: b.stats}
	if err := b.allKnown(); err != nil {
		return nil, err
	}
	if n := counterScan(p); n != nil {
		b.stats[n].op.(*scan).fetcher.blind = true
	}
	if n := soleScan(p); n != nil {
		b.stats[n].op.(*scan).short.sole = true
	}
	rt.keyChecks.rt, rt.writes, rt.rowByRow = rt, b.writes, b.effects.ordered
	rt.mayShareMembers = rt.routers > 0 && rt.routers+len(rt.writers) > 1
	if rt.mayShareMembers {
		for _, w := range rt.writers {
			w.contested = true
		}
	}
	rt.tracksOwnRows = (b.triggers || p.CallsVolatileRoutines) &&
		slices.ContainsFunc(rt.writers, (*tableWriter).revisits)
	for _, c := range p.Columns {
		i := s.find(c.ID)
		if i < 0 {
			return nil, internalf("result column %d is not in the plan's output", c.ID)
		}
		prepared.positions = append(prepared.positions, i)
	}
	prepared.types = s.types()
	rt.footprint.vectors = int64(b.operations + b.columns)
	if p.Rewritten != nil {
		return prepared, prepared.prepareRewritten(ctx, pool)
	}
	return prepared, nil
}

// Plan returns the plan.
func (p *Prepared) Plan() *plan.Plan { return p.plan }

// Start begins an execution. The caller opens, reads and closes the Query, which is valid until the next Start. If the
// previous Query is still open, for example in a suspended portal, the new one gets its own operators. The query reads
// under the transaction's current view, regardless of the statements that run before it finishes.
func (p *Prepared) Start(ctx context.Context, env *Env) (*Query, error) {
	if env.Types == nil {
		return nil, internalf("an execution without a types.Context")
	}
	if p.plan.AwaitsValues {
		return nil, internalf("an execution of a plan whose times are not known")
	}
	if p.query.opened {
		another, err := Prepare(ctx, env.Types.Budget, p.plan)
		if err != nil {
			return nil, err
		}
		return another.Start(ctx, env)
	}
	if p.root == nil {
		fresh, err := Prepare(ctx, env.Types.Budget, p.plan)
		if err != nil {
			return nil, err
		}
		p.rt, p.root, p.stats = fresh.rt, fresh.root, fresh.stats
	}
	rt := p.rt
	rt.env, rt.ctx = env, ctx
	if env.View != nil {
		rt.view = *env.View
	} else {
		rt.view = env.Txn.View()
	}
	rt.execution++
	rt.work.Store(0)
	rt.correction = plan.Completed
	rt.interrupted.Store(false)
	rt.outerVersion++
	rt.affected, rt.expected, rt.suspensions, rt.failure = 0, 1, 0, nil
	if p.writes {
		rt.expected = allRows
	}
	rt.distributionFailed, rt.deferredChecks = false, false
	rt.keyChecks.reset()
	rt.after.stats, rt.interleaving.rows = nil, 0
	for _, w := range rt.writers {
		// Discard writes that a failed execution left pending. Otherwise another writer of the same table could flush
		// them before this writer is opened and reset.
		w.discard()
	}
	p.query = Query{prepared: p, Columns: p.positions}
	return &p.query, nil
}

// Build calls Prepare and Start, for a plan that is run once.
func Build(ctx context.Context, env *Env, p *plan.Plan) (*Query, error) {
	prepared, err := Prepare(ctx, env.Types.Budget, p)
	if err != nil {
		return nil, err
	}
	return prepared.Start(ctx, env)
}

// Query is one execution of a plan. It implements Operator, and is not safe for concurrent use.
type Query struct {
	// Columns are the positions of the plan's result columns in the batches.
	Columns []int

	prepared *Prepared
	opened   bool
	finished bool
	failed   bool
	// buffered holds the result rows of a plan that writes, such as those of RETURNING.
	buffered *spool
	out      *vector.Batch
	emitted  int
}

var _ Operator = (*Query)(nil)

// Writes reports whether the plan modifies rows. The first call of Next then does all of its work.
func (q *Query) Writes() bool { return q.prepared.writes }

// Open begins the execution.
func (q *Query) Open(ctx context.Context) error {
	q.prepared.rt.ctx = ctx
	q.opened = true
	if bytes := q.prepared.plan.Bytes + q.prepared.rt.footprint.operators; bytes > freePlanBytes {
		if err := q.prepared.rt.memory.grow(bytes); err != nil {
			return err
		}
	}
	rt := q.prepared.rt
	rt.env.Callers.enter(q.prepared)
	defer rt.env.Callers.leave()
	err := rt.outcome(q.prepared.root.Open(ctx))
	q.failed = err != nil
	return err
}

// Expect promises that the caller will read the given number of further rows, or all rows if it is 0. The query
// locks rows and calls volatile functions only for rows that are certain to be read: without a promise it does so
// for one row in each call of Next. The promise holds until it is replaced.
func (q *Query) Expect(rows int64) {
	q.prepared.rt.expected = int(rows)
	if rows == 0 || q.prepared.writes {
		q.prepared.rt.expected = allRows
	}
}

// Next returns the next batch of rows, or nil at the end. For a plan that writes, the first call performs all writes
// and constraint checks before it returns any rows.
func (q *Query) Next(ctx context.Context) (*vector.Batch, error) {
	b, err := q.nextResult(ctx)
	q.failed = q.failed || err != nil
	return b, err
}

func (q *Query) nextResult(ctx context.Context) (*vector.Batch, error) {
	p := q.prepared
	p.rt.ctx = ctx
	if !p.writes {
		return q.next(ctx)
	}
	if !q.finished {
		if err := p.rt.outcome(q.runToEnd(ctx)); err != nil {
			return nil, err
		}
		q.finished = true
	}
	if q.buffered == nil || q.emitted == q.buffered.length() {
		return nil, nil
	}
	return q.emit(q.buffered, &q.emitted)
}

// emit returns buffered rows starting at *next, and advances *next.
func (q *Query) emit(rows *spool, next *int) (*vector.Batch, error) {
	if q.out == nil {
		q.out = &vector.Batch{Columns: newVectors(q.prepared.types)}
	}
	n, err := rows.emit(q.out, *next)
	*next += n
	return q.out, err
}

// next returns the next rows of a plan that doesn't write.
func (q *Query) next(ctx context.Context) (*vector.Batch, error) {
	p := q.prepared
	p.rt.env.Callers.enter(p)
	defer p.rt.env.Callers.leave()
	b, err := p.root.Next(ctx)
	p.rt.endCall()
	if err != nil {
		return nil, lockedRowGone(err)
	}
	return b, nil
}

// lockedRowGone adjusts the error for locking a row that was deleted after the snapshot. PostgreSQL reports that as a
// concurrent update, except in a statement that would have modified the row.
func lockedRowGone(err error) error {
	if retry, ok := errors.AsType[*kvpb.TransactionRetryError](err); ok && retry.Reason == kvpb.RetryDeleted {
		updated := *retry
		updated.Reason = kvpb.RetryUpdated
		return &updated
	}
	return err
}

func (q *Query) runToEnd(ctx context.Context) error {
	p := q.prepared
	if len(p.positions) > 0 {
		q.buffered = newSpool(p.rt, p.types)
	}
	if p.plan.Rewritten != nil {
		return q.runRewritten(ctx)
	}
	p.rt.env.Callers.enter(p)
	defer p.rt.env.Callers.leave()
	for {
		b, err := p.root.Next(ctx)
		if err != nil {
			return err
		}
		if b == nil {
			break
		}
		if q.buffered != nil {
			if err := q.buffered.add(b.Columns, rowsOf(b)); err != nil {
				return err
			}
		}
	}
	err := p.rt.finishStatement(ctx)
	if err == nil {
		err = p.rt.maintainViews(ctx)
	}
	if p.rt.deferredChecks {
		return AfterDeferredChecks(err)
	}
	return err
}

// AfterDeferredChecks replaces the violation of a constraint by a retryable error, for a statement that has left its
// uniqueness checks to the commit. PostgreSQL would report a duplicate key first, so the statement must run again.
func AfterDeferredChecks(err error) error {
	if e, ok := errors.AsType[*pgerror.Error](err); ok && e.Constraint != "" {
		return &kvpb.TransactionRetryError{Reason: kvpb.RetrySerializable}
	}
	return err
}

// ReadsOnce reports whether a plan reads its snapshot with at most one request, which is a lookup by primary key. The
// transaction can then always move that snapshot past an uncertain value.
func ReadsOnce(p *plan.Plan) bool {
	if p.Root == nil || p.CallsRoutines || p.Rewritten != nil || plan.AnyNodeScalar(p.Root, plan.HasSubquery) {
		return false
	}
	for n := p.Root; ; n = n.Inputs()[0] {
		switch x := n.(type) {
		case *plan.Values, *plan.FunctionScan:
			return true
		case *plan.Scan:
			return len(x.Spans) == 1 && x.Index.ID == x.Table.Primary.ID &&
				len(x.Spans[0].Equal) == len(x.Index.Columns)
		case *plan.LockRows:
			if !x.InScan {
				return false
			}
		case *plan.Project, *plan.Filter, *plan.Limit, *plan.Sort, *plan.Aggregate, *plan.Insert, *plan.Update,
			*plan.Delete:
		default:
			return false
		}
	}
}

// HasDeferredChecks reports whether the execution has left uniqueness checks to the commit. See Env.MayDeferChecks.
func (q *Query) HasDeferredChecks() bool { return q.prepared.rt.deferredChecks }

// Close ends the execution.
func (q *Query) Close() error {
	if !q.opened {
		return nil
	}
	q.opened = false
	err := q.prepared.root.Close()
	if q.buffered != nil {
		q.buffered.reset()
		q.buffered = nil
	}
	rt := q.prepared.rt
	rt.keyChecks.reset()
	rt.after.reset()
	rt.viewChanges.reset()
	rt.candidates.Release()
	rt.ownRows, rt.unchanged = nil, nil
	for _, release := range rt.atEnd {
		release()
	}
	rt.memory.release()
	rt.closeTemporary()
	// EXPLAIN ANALYZE reads the measurements of the operators after Close.
	if rt.largeValues.release() && !rt.env.Statistics && err == nil {
		q.out = nil
		q.prepared.discardOperators()
	}
	return err
}

// discardOperators lets the next Start compile the plan again. The vectors of the old operators still refer to large
// values, which would otherwise stay in memory for as long as the session keeps the plan.
func (p *Prepared) discardOperators() {
	p.rt, p.root, p.stats = &runtime{affected: p.rt.affected}, nil, nil
}

// Run opens the query, reads it to the end while discarding its rows, and returns the number of affected rows.
func (q *Query) Run(ctx context.Context) (int64, error) {
	q.Expect(0)
	if err := q.Open(ctx); err != nil {
		return 0, err
	}
	for {
		b, err := q.Next(ctx)
		if err != nil {
			return 0, err
		}
		if b == nil {
			return q.RowsAffected(), nil
		}
	}
}

// RowsAffected returns the number of rows that the statement has inserted, updated or deleted so far, excluding those
// of data-modifying CTEs.
func (q *Query) RowsAffected() int64 { return q.prepared.rt.affected }

// Failed reports whether the execution has ended in an error.
func (q *Query) Failed() bool { return q.failed }

// Outcome says what has become of a corrected plan.
func (q *Query) Outcome() plan.Outcome { return q.prepared.rt.correction }

// Work returns the cost of the execution so far, in the optimizer's unit, which is one row of a scan. It omits writes
// and the stages of a distributed query.
func (q *Query) Work() int64 { return q.prepared.rt.work.Load() }

// Observed returns what the nodes that have run have done so far, in no particular order. Those of a corrected
// plan come without its fallback and its lead, unless the latter has made it unneeded. The query must be open.
func (q *Query) Observed() (list []plan.Observed) {
	part := plan.Completed
	if q.Outcome() == plan.Unneeded {
		part = plan.Unneeded
	}
	for n, m := range q.prepared.stats {
		if m.execution != q.prepared.rt.execution || m.part != part {
			continue
		}
		one := plan.Observed{Node: n, Rows: m.Rows, Loops: m.Loops}
		if r, ok := m.op.(interface{ reads() *plan.ReadStats }); ok {
			reads := r.reads()
			one.Pairs, one.Work = reads.Pairs, max(reads.Work, reads.Pairs) // Estimates do not count on the scan cache.
		}
		list = append(list, one)
	}
	return list
}

// Actual returns the measurements of a node if Env.Statistics is set. It returns nil if the node never ran.
func (q *Query) Actual(n plan.Node) *plan.ActualStats {
	m := q.prepared.stats[n]
	for i := 0; m == nil && i < len(q.prepared.steps); i++ {
		m = q.prepared.steps[i].stats[n]
	}
	if m == nil || m.Loops == 0 {
		return nil
	}
	return &m.ActualStats
}
