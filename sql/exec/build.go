package exec

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// builder compiles the nodes of one plan into operators.
type builder struct {
	rt   *runtime
	plan *plan.Plan
	// frames is a stack with one entry for each nested plan being built. An entry lists the outer columns that the plan
	// uses.
	frames [][]plan.ColumnID
	// ctes and work resolve the sources of CTEScan and WorkScan nodes.
	ctes  map[*plan.CTE]*materializedCTE
	work  map[*plan.WorkTable]*workTable
	stats map[plan.Node]*measured
	// writes is set once a data-modifying node has been built, and volatile once a volatile call has been compiled.
	writes, volatile bool
	// depth is the number of enclosing CTEs. Rows that a CTE modifies do not count as affected rows.
	depth int
	// demand is the demand on the node that is built next.
	demand  demand
	effects effects
	// bounded is set while expressions are compiled that may fail with errBatchTooLarge.
	bounded bool
	// These fields count the vectors allocated so far. See memory_operators.go.
	operations, singles, columns int
}

// noteOuter records a reference to a column that the input does not have.
func (b *builder) noteOuter(id plan.ColumnID) {
	if len(b.frames) == 0 {
		b.frames = append(b.frames, nil)
	}
	top := &b.frames[len(b.frames)-1]
	if !slices.Contains(*top, id) {
		*top = append(*top, id)
	}
}

// allKnown returns an error if the plan refers to a column that no operator produces.
func (b *builder) allKnown() error {
	if len(b.frames) > 0 && len(b.frames[0]) > 0 {
		return internalf("no operator produces columns %v", b.frames[0])
	}
	return nil
}

// inner calls build to compile a nested plan, and returns the outer columns that this plan uses.
func (b *builder) inner(build func() error) ([]plan.ColumnID, error) {
	if len(b.frames) == 0 {
		b.frames = append(b.frames, nil)
	}
	b.frames = append(b.frames, nil)
	err := build()
	uses := b.frames[len(b.frames)-1]
	b.frames = b.frames[:len(b.frames)-1]
	return uses, err
}

// use locates a column that an inner plan refers to, either in s or in an enclosing query.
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
	demand, bounded := b.demand, b.bounded
	b.demand, b.bounded = demandOnInputs(n, demand), false
	op, s, err := b.node(n)
	b.demand, b.bounded = demand, bounded
	if err != nil {
		return nil, nil, err
	}
	if b.stats == nil {
		b.stats = map[plan.Node]*measured{}
	}
	m := &measured{rt: b.rt, op: op, repeats: repeatsValues(n)}
	b.columns += len(s)
	m.meteredColumns = max(0, min(len(s), b.columns-freeColumns))
	b.stats[n] = m
	return m, s, nil
}

func (b *builder) node(n plan.Node) (Operator, schema, error) {
	switch n := n.(type) {
	case *plan.Scan:
		return b.scan(n)
	case *plan.IndexJoin:
		return b.indexJoin(n)
	case *plan.LookupJoin:
		return b.lookupJoin(n)
	case *plan.VirtualScan:
		return b.virtualScan(n)
	case *plan.Values:
		return b.values(n)
	case *broadcastJoin:
		return b.broadcastJoin(n)
	case *plan.Input:
		s := make(schema, len(n.Columns))
		for i, id := range n.Columns {
			s[i] = column{id, n.Types[i]}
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
		return b.functionScan(n)
	case *plan.With:
		return b.with(n)
	case *plan.CTEScan:
		return b.cteScan(n)
	case *plan.RecursiveUnion:
		return b.recursiveUnion(n)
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
	}
	return nil, nil, internalf("unknown node %T", n)
}

// measured wraps each operator. It holds back a laterError, splits oversized batches, and counts the operator's rows if
// the execution asks for statistics.
type measured struct {
	plan.ActualStats
	rt        *runtime
	op        Operator
	execution uint64
	opened    time.Time
	started   bool
	failure   error // reported after the rows that were returned last
	// meteredColumns is the number of columns whose memory is charged to the vectors field.
	meteredColumns int
	vectors        valueMemory
	repeats        bool      // see repeatsValues
	split          *splitter // splits the last batch, if it was oversized
}

func (m *measured) Open(ctx context.Context) error {
	m.failure, m.split = nil, nil
	if !m.rt.env.Statistics {
		return m.op.Open(ctx)
	}
	if m.execution != m.rt.execution {
		m.ActualStats, m.execution = plan.ActualStats{}, m.rt.execution
	}
	m.Loops++
	m.started = false
	m.opened = time.Now()
	err := m.op.Open(ctx)
	m.Total += time.Since(m.opened)
	return err
}

func (m *measured) Next(ctx context.Context) (*vector.Batch, error) {
	if m.split != nil && m.split.whole != nil {
		return m.nextPart(ctx)
	}
	if m.split = nil; m.failure != nil {
		return nil, m.failure
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	b, err := m.next(ctx)
	if later, ok := err.(laterError); ok {
		m.failure, err = later.error, nil
	}
	if err == nil {
		err = m.chargeBatch(b)
	}
	if err == nil && b != nil && m.repeats && isOversized(b) {
		m.split = &splitter{whole: b}
		return m.nextPart(ctx)
	}
	return b, err
}

func (m *measured) nextPart(ctx context.Context) (*vector.Batch, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return m.split.nextPart(m.rt.env.Types)
}

func (m *measured) next(ctx context.Context) (*vector.Batch, error) {
	if !m.rt.env.Statistics {
		return m.op.Next(ctx)
	}
	begin := time.Now()
	b, err := m.op.Next(ctx)
	m.Total += time.Since(begin)
	if !m.started {
		m.started = true
		m.Startup += m.Total
	}
	if b != nil {
		m.Rows += int64(b.Length)
	}
	return b, err
}

func (m *measured) Close() error {
	m.split = nil
	if d, ok := m.op.(interface{ details() []string }); ok && m.rt.env.Statistics && m.started {
		m.Extra = d.details()
	}
	if r, ok := m.op.(interface{ reads() *plan.ReadStats }); ok && m.rt.env.Statistics && m.started {
		m.Reads = r.reads()
	}
	return m.op.Close()
}
