package exec

import (
	"cmp"
	"context"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
)

// builder compiles the nodes of one plan into operators.
type builder struct {
	rt   *runtime
	plan *plan.Plan
	// charge is nil if the operators repeat ones that have been charged.
	charge *buildCharge
	// reads has the dependencies of the innermost nested plan that is being built. sources counts the row sources.
	reads   dependencies
	sources int
	// ctes and work map each CTE and each work table of a recursive query to the buffer that holds its rows, so that
	// the CTEScan and WorkScan nodes can find it.
	ctes  map[*plan.CTE]*materializedCTE
	work  map[*plan.WorkTable]*workTable
	stats map[plan.Node]*measured
	// subqueries holds the compiled subqueries that have no outer columns.
	subqueries map[*plan.Subquery]*subquery
	// revisions is set while the input of a LockRows with InScan is built, and rechecking while a Recheck is.
	revisions  revisions
	rechecking bool
	// writes is set once a data-modifying node has been built, and volatile once a volatile call has been compiled.
	writes, volatile bool
	// inlined is set within the body of an inlined function. See plan.Subquery.Inlined.
	inlined bool
	// triggers is set once a node has been built that can fire triggers.
	triggers bool
	// depth is the number of CTEs that enclose the node being built. Only rows that are modified at depth 0 count
	// toward the statement's number of affected rows.
	depth int
	// demand tells the node that is built next how many of its rows its consumer is certain to read. See demand.go.
	demand  demand
	goal    rowGoal
	effects effects
	// canRetryRowByRow is set while compiling the expressions of an operator that can retry a batch one row at a time.
	// Such expressions fail with errBatchTooLarge when their results for a whole batch take too much memory.
	canRetryRowByRow bool
	// operations, singles and columns count the vectors that the plan needs so far: for computed expressions, for
	// constants and parameters, and for operators' output columns. Vectors beyond a free allowance are charged to the
	// session (see memory_operators.go).
	operations, singles, columns int
	// member is set while the plan for one member of a hierarchy is built.
	member *writeMember
	// hedged is set while the first input of a plan.Hedge is built.
	hedged *hedge
	// part is the outcome of a correction under which the node that is built yields the result.
	part plan.Outcome
}

// use locates a column that a correlated subquery or the right side of a lateral join refers to. If the input schema s
// does not have the column, it comes from a query further out, and the result's position is -1.
func (b *builder) use(id plan.ColumnID, s schema) outerUse {
	i := s.find(id)
	if i < 0 {
		b.noteOuter(id)
	}
	return outerUse{id: id, position: i, t: b.typeOf(id)}
}

// typeOf returns the type of a column of the plan.
func (b *builder) typeOf(id plan.ColumnID) *types.T {
	if b.plan != nil && int(id) <= len(b.plan.Metadata) && id > 0 {
		return b.plan.Metadata[id-1].Type
	}
	return types.Unknown
}

// schemaOf returns the schema of some columns, with the types from the plan's metadata.
func (b *builder) schemaOf(ids []plan.ColumnID) schema {
	s := make(schema, len(ids))
	for i, id := range ids {
		s[i] = column{id, b.typeOf(id)}
	}
	return s
}

// build compiles a node and its inputs into operators.
func (b *builder) build(n plan.Node) (Operator, schema, error) {
	if err := limit.CheckStack(); err != nil {
		return nil, nil, err
	}
	demand, goal, bounded := b.demand, b.goal, b.canRetryRowByRow
	b.demand, b.goal, b.canRetryRowByRow = demandOnInputs(n, demand), goal.onInputs(n), false
	before := b.effects
	op, s, err := b.node(n)
	b.demand, b.goal, b.canRetryRowByRow = demand, goal, bounded
	if err != nil {
		return nil, nil, err
	}
	if err := b.chargeOperator(len(s)); err != nil {
		return nil, nil, err
	}
	if invariants.Enabled {
		b.checkCollations(n, s)
	}
	if b.stats == nil {
		b.stats = map[plan.Node]*measured{}
	}
	m := &measured{rt: b.rt, node: n, op: op, schema: s, repeats: !n.Properties().Has(plan.NoRepeatedValues)}
	for _, input := range n.Inputs() {
		if built := b.stats[input]; built != nil { // The members of an Append are built later.
			m.inputs = append(m.inputs, built)
		}
	}
	m.gather, m.part, m.hedged = b.gatherFor(m, before), b.part, b.hedged
	b.columns += len(s)
	m.meteredColumns = max(0, min(len(s), b.columns-freeColumns))
	b.stats[n] = m
	return m, s, nil
}

func (b *builder) node(n plan.Node) (Operator, schema, error) {
	switch n := n.(type) {
	case *plan.Scan:
		return b.scan(n)
	case *plan.Append:
		return b.append(n)
	case *plan.IndexJoin:
		return b.indexJoin(n)
	case *plan.LookupJoin:
		return b.lookupJoin(n)
	case *plan.Hedge:
		return b.hedge(n)
	case *plan.Fetch:
		return b.fetch(n)
	case *plan.VirtualScan:
		return b.virtualScan(n)
	case *plan.Values:
		return b.values(n)
	case *inboxScan:
		return b.inboxScan(n)
	case *plan.Input:
		s := make(schema, len(n.Columns))
		for i, id := range n.Columns {
			s[i] = column{id, n.Types[i]}
		}
		if n.Name != "" {
			return &transitionScan{rt: b.rt, name: n.Name, out: &vector.Batch{Columns: newVectors(n.Types)}}, s, nil
		}
		if b.member != nil {
			return &b.member.feed, s, nil
		}
		return &input{rt: b.rt}, s, nil
	case *plan.Filter:
		return b.filter(n)
	case *plan.Project:
		return b.project(n)
	case *plan.Join:
		return b.join(n)
	case *plan.Aggregate:
		return b.aggregate(n)
	case *plan.DistinctRows:
		return b.distinctRows(n)
	case *plan.Sort:
		return b.sort(n)
	case *plan.Limit:
		return b.limit(n)
	case *plan.SetOperation:
		return b.setOperation(n)
	case *plan.Window:
		return b.window(n)
	case *plan.ProjectSet:
		return b.projectSet(n)
	case *plan.FunctionScan:
		return b.rowsFrom(n)
	case *plan.With:
		return b.with(n)
	case *plan.CTEScan:
		return b.cteScan(n)
	case *plan.RecursiveUnion:
		return b.recursiveUnion(n)
	case *plan.BidirectionalSearch:
		return b.bidirectionalSearch(n)
	case *plan.WorkScan:
		return b.workScan(n)
	case *plan.LockRows:
		return b.lockRows(n)
	case *plan.Insert:
		return b.insert(n)
	case *plan.Update:
		return b.update(n)
	case *plan.Delete:
		return b.delete(n)
	case *plan.RowTriggers:
		return b.rowTriggers(n)
	case *plan.StatementTriggers:
		return b.statementTriggers(n)
	}
	return nil, nil, internalf("unknown node %T", n)
}

// measured wraps each operator and does four things for it. If the operator returns rows together with an error
// (laterError), it passes on the rows and reports the error in the next call. It splits batches whose values are too
// large. It lets other nodes produce the rows instead (gather). And it counts rows, and time for EXPLAIN ANALYZE.
// The rows count against the budget of a hedge, so no operator can yield them without end.
type measured struct {
	part   plan.Outcome // see builder.part
	hedged *hedge       // see builder.hedged
	plan.ActualStats
	rt        *runtime
	node      plan.Node
	op        Operator
	schema    schema
	inputs    []*measured
	gather    *gather // nil if a distributed part of the plan cannot end here
	execution uint64
	earlier   time.Duration // Total before the current loop
	started   bool
	failure   error // reported after the rows that were returned last
	// meteredColumns is the number of the operator's output columns that exceed the plan's free allowance
	// (freeColumns). The memory of their vectors is charged to the session through the vectors field.
	meteredColumns int
	vectors        valueMemory
	repeats        bool      // the operator can repeat one large value in many rows; see splitter
	split          *splitter // splits the last batch, if it was oversized
	// begun is set once Next has been called since Open. isEmpty and first are the result of that call if peek made it.
	begun, isEmpty bool
	first          *vector.Batch
}

func (m *measured) Open(ctx context.Context) error {
	m.failure, m.split, m.begun, m.isEmpty, m.first = nil, nil, false, false, nil
	m.gather.reset()
	if m.execution != m.rt.execution {
		m.ActualStats, m.execution = plan.ActualStats{}, m.rt.execution
	}
	m.Loops++
	if !m.rt.env.Statistics {
		return m.op.Open(ctx)
	}
	m.started, m.earlier = false, m.Total
	begin := time.Now()
	err := m.op.Open(ctx)
	m.Total += time.Since(begin)
	return err
}

// peek reports whether the operator is known to have no rows at all. It leaves any that it reads to the consumer, and
// also the error of a row, which may never be needed.
func (m *measured) peek(ctx context.Context) (isEmpty bool, err error) {
	if !m.begun {
		m.first, err = m.Next(ctx)
		m.isEmpty = m.first == nil && err == nil
	}
	if isRowError(err) {
		m.failure, err = err, nil
	}
	return m.isEmpty, err
}

func (m *measured) Next(ctx context.Context) (*vector.Batch, error) {
	if b := m.first; b != nil || m.isEmpty {
		m.first = nil
		return b, nil
	}
	m.begun = true
	if m.split != nil && m.split.whole != nil {
		return m.nextPart(ctx)
	}
	m.split = nil
	if m.failure != nil {
		return nil, m.failure
	}
	if err := budget.Check(ctx); err != nil {
		return nil, err
	}
	if m.Rows >= vector.Size && m.hedged.isOverBudget() { // With fewer rows, the result may be complete already.
		return nil, errOverBudget
	}
	b, err := m.next(ctx)
	if b != nil {
		m.rt.addWork(m.hedged, (int(m.Rows%yieldedPerPair)+b.Length)/yieldedPerPair)
		m.Rows += int64(b.Length)
	}
	if m.rt.interrupted.Load() {
		return nil, cmp.Or(ctx.Err(), context.Canceled)
	}
	if later, ok := err.(laterError); ok {
		m.failure, err = later.error, nil
	}
	if err == nil {
		err = m.chargeBatch(b)
	}
	if err != nil || b == nil {
		return b, err
	}
	most := cmp.Or(m.rt.env.BatchRows, vector.Size)
	if (m.repeats && isOversized(b)) || b.Length > most {
		m.split = &splitter{whole: b, most: most}
		return m.nextPart(ctx)
	}
	return b, nil
}

func (m *measured) nextPart(ctx context.Context) (*vector.Batch, error) {
	if err := budget.Check(ctx); err != nil {
		return nil, err
	}
	return m.split.nextPart(m.rt.env.Types)
}

func (m *measured) next(ctx context.Context) (*vector.Batch, error) {
	if !m.rt.env.Statistics {
		return m.pull(ctx)
	}
	begin := time.Now()
	b, err := m.pull(ctx)
	m.Total += time.Since(begin)
	if !m.started {
		m.started = true
		m.Startup += m.Total - m.earlier
	}
	return b, err
}

func (m *measured) pull(ctx context.Context) (*vector.Batch, error) {
	if m.gather != nil {
		return m.gather.next(ctx, m.op)
	}
	return m.op.Next(ctx)
}

func (m *measured) Close() error {
	m.split, m.first = nil, nil
	if m.rt.env.Statistics && m.started {
		m.collectDetails()
	}
	m.gather.reset()
	return m.op.Close()
}

// collectDetails completes the measurements before the operator is closed.
func (m *measured) collectDetails() {
	m.started = false
	if m.gather != nil && m.gather.result != nil {
		m.Extra = m.gather.lines
		return
	}
	m.Extra = nil
	if d, ok := m.op.(interface{ details() []string }); ok {
		m.Extra = d.details()
	}
	if r, ok := m.op.(interface{ reads() *plan.ReadStats }); ok {
		m.Reads = r.reads()
	}
	if m.gather != nil {
		m.Extra = append(m.Extra, m.gather.lines...)
	}
}

// checkCollations asserts that an operator's columns sort as the planner assumes, on which a merge join relies.
func (b *builder) checkCollations(n plan.Node, s schema) {
	for _, c := range s {
		planned := b.typeOf(c.id)
		if planned != nil && c.t != nil && planned.OID == c.t.OID && !planned.CollatesLike(c.t) {
			invariants.Violated("%T yields column %d of type %s in another order than planned", n, c.id, c.t)
		}
	}
}
