package exec

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// stageRequest asks a node to run a stage.
type stageRequest struct {
	View      *txn.SharedView `json:"view"`
	Operators []stageOperator `json:"operators"` // the first reads a scan or an inbox
	Output    routing         `json:"output"`
	// Spans are those that this node is thought to serve: its part of the scan, or of the index in which the first
	// lookup searches. Rows gives the length of each of its inboxes.
	Spans      []kvpb.Span   `json:"spans,omitempty"`
	Rows       map[int]int64 `json:"rows,omitempty"`
	Statistics bool          `json:"statistics,omitempty"`
}

// stageResult is the answer to a stageRequest.
type stageResult struct {
	Error     string `json:"error,omitempty"`
	Uncertain bool   `json:"uncertain,omitempty"` // see txn.IsUncertain
	// Last describes the chunks that follow the result. Sent includes them.
	Last  *delivery               `json:"last,omitempty"`
	Sent  map[kvpb.NodeID]traffic `json:"sent,omitempty"`
	Reads []kvpb.Span             `json:"reads,omitempty"`
	// Elsewhere has a key of each range in stageRequest.Spans that another node has turned out to serve.
	Elsewhere [][]byte `json:"elsewhere,omitempty"`
	// Measured holds the figures for EXPLAIN ANALYZE by stageOperator.Number.
	Measured map[int]measurement `json:"measured,omitempty"`
}

type measurement struct {
	Rows  int64           `json:"rows"`
	Time  time.Duration   `json:"time"`
	Reads *plan.ReadStats `json:"reads,omitempty"`
}

// stageOperator is the wire form of a plan node. Its input is the previous operator of the stage. Kind says which of
// the other fields are used, and they mean what they do in the plan node.
type stageOperator struct {
	Kind     operatorKind  `json:"kind"`
	Estimate plan.Estimate `json:"estimate"`
	// Number identifies the node of the gateway's plan that has the same output, or is 0 if there is none.
	Number int `json:"number,omitempty"`

	Index      *indexRead    `json:"index,omitempty"`
	Inbox      *inboxScan    `json:"inbox,omitempty"` // also the right side of a join
	Conditions []*expression `json:"conditions,omitempty"`
	// Columns are the Keep of a Project or an IndexJoin, the GroupBy of an Aggregate, or the On of DistinctRows.
	Columns  []plan.ColumnID  `json:"columns,omitempty"`
	Computed []computedColumn `json:"computed,omitempty"`

	Join       plan.JoinKind   `json:"join,omitempty"`
	EqualLeft  []plan.ColumnID `json:"equalLeft,omitempty"` // also the PrimaryKey of an IndexJoin
	EqualRight []plan.ColumnID `json:"equalRight,omitempty"`
	NullEqual  bool            `json:"nullEqual,omitempty"`
	NullAware  bool            `json:"nullAware,omitempty"`
	Key        []*expression   `json:"key,omitempty"` // the values that a LookupJoin or an IndexJoin looks up
	Low        *keyBound       `json:"low,omitempty"`
	High       *keyBound       `json:"high,omitempty"`

	Sets []setFunctionCall `json:"sets,omitempty"` // Conditions apply to their results

	Aggregates []aggregateCall `json:"aggregates,omitempty"`
	Ordered    bool            `json:"ordered,omitempty"`
	SortKeys   []plan.OrderKey `json:"sortKeys,omitempty"`
	Limit      int64           `json:"limit,omitempty"`
}

// operatorKind identifies the plan node of an operator. Renumbering requires a new fragmentVersion.
type operatorKind uint8

const (
	scanOperator operatorKind = iota
	inboxOperator
	filterOperator
	projectOperator
	joinOperator
	lookupOperator
	indexJoinOperator
	aggregateOperator
	distinctOperator
	sortOperator
	projectSetOperator
)

// keyBound is the wire form of a plan.Bound.
type keyBound struct {
	Value     *expression `json:"value"`
	Inclusive bool        `json:"inclusive,omitempty"`
	Optional  bool        `json:"optional,omitempty"`
}

// keyBound encodes a bound, which may be nil.
func (p *fragmentBuilder) keyBound(b *plan.Bound) *keyBound {
	if b == nil {
		return nil
	}
	return &keyBound{p.expression(b.Value), b.Inclusive, b.Optional}
}

// bound decodes a bound, which may be nil.
func (b *keyBound) bound() (*plan.Bound, error) {
	if b == nil {
		return nil, nil
	}
	value, err := b.Value.scalar()
	return &plan.Bound{Value: value, Inclusive: b.Inclusive, Optional: b.Optional}, err
}

// computedColumn is the wire form of a plan.Item.
type computedColumn struct {
	ID    plan.ColumnID `json:"id"`
	Value *expression   `json:"value"`
}

// setFunctionCall is the wire form of a plan.SetItem.
type setFunctionCall struct {
	Function  *overload     `json:"function"`
	Arguments []*expression `json:"arguments,omitempty"`
	Columns   []setResult   `json:"columns"`
}

type setResult struct {
	ID   plan.ColumnID      `json:"id"`
	Type catalog.StoredType `json:"type"`
}

// aggregateCall is the wire form of a plan.AggregateItem.
type aggregateCall struct {
	ID        plan.ColumnID   `json:"id"`
	Function  *overload       `json:"function"`
	Arguments []plan.ColumnID `json:"arguments,omitempty"`
	Distinct  bool            `json:"distinct,omitempty"`
	OrderBy   []plan.OrderKey `json:"orderBy,omitempty"`
	Filter    plan.ColumnID   `json:"filter,omitempty"`
}

// node converts the operator back into a node of p, whose input is p's current root.
func (o *stageOperator) node(p *plan.Plan) (plan.Node, error) {
	input := p.Root
	conditions, err := scalarsOf(o.Conditions)
	if err != nil {
		return nil, err
	}
	switch o.Kind {
	case scanOperator, lookupOperator, indexJoinOperator:
		return o.readingNode(input, conditions)
	case inboxOperator:
		return o.Inbox, nil
	case filterOperator:
		return &plan.Filter{Estimate: o.Estimate, Input: input, Conditions: conditions}, nil
	case projectOperator:
		n := &plan.Project{Estimate: o.Estimate, Input: input, Keep: o.Columns}
		for _, c := range o.Computed {
			value, err := c.Value.scalar()
			if err != nil {
				return nil, err
			}
			n.Items = append(n.Items, plan.Item{ID: c.ID, Value: value})
		}
		return n, nil
	case joinOperator:
		return &plan.Join{
			Estimate: o.Estimate, Kind: o.Join, Method: plan.Hash, Left: input, Right: o.Inbox, On: conditions,
			EqualLeft: o.EqualLeft, EqualRight: o.EqualRight, NullEqual: o.NullEqual, NullAware: o.NullAware,
		}, nil
	case aggregateOperator:
		n := &plan.Aggregate{Estimate: o.Estimate, Input: input, GroupBy: o.Columns, Ordered: o.Ordered}
		for _, c := range o.Aggregates {
			f, err := c.Function.bound()
			if err != nil {
				return nil, err
			}
			n.Aggregates = append(n.Aggregates, plan.AggregateItem{
				ID: c.ID, Function: f, Arguments: c.Arguments, Distinct: c.Distinct, OrderBy: c.OrderBy,
				Filter: c.Filter,
			})
		}
		return n, nil
	case distinctOperator:
		return &plan.DistinctRows{Estimate: o.Estimate, Input: input, On: o.Columns, Ordered: o.Ordered}, nil
	case sortOperator:
		return &plan.Sort{Estimate: o.Estimate, Input: input, Keys: o.SortKeys, Limit: o.Limit}, nil
	case projectSetOperator:
		return o.projectSetNode(p, conditions)
	}
	return nil, errMalformedFragment
}

// projectSetNode is node for set-returning functions. It adds the types of their columns to p's metadata.
func (o *stageOperator) projectSetNode(p *plan.Plan, conditions []plan.Scalar) (_ plan.Node, err error) {
	n := &plan.ProjectSet{Estimate: o.Estimate, Input: p.Root, Sets: make([]plan.SetItem, len(o.Sets))}
	for i, call := range o.Sets {
		item := &n.Sets[i]
		if item.Function, err = call.Function.bound(); err != nil {
			return nil, err
		}
		if item.Arguments, err = scalarsOf(call.Arguments); err != nil {
			return nil, err
		}
		for _, c := range call.Columns {
			if c.ID < 1 || c.ID > maxColumnID {
				return nil, errMalformedFragment
			}
			for len(p.Metadata) < int(c.ID) {
				p.Metadata = append(p.Metadata, plan.ColumnMetadata{Type: types.Unknown})
			}
			if p.Metadata[c.ID-1].Type, err = typeOfStored(&c.Type); err != nil {
				return nil, err
			}
			item.Columns = append(item.Columns, c.ID)
		}
	}
	if len(conditions) == 0 {
		return n, nil
	}
	return &plan.Filter{Estimate: o.Estimate, Input: n, Conditions: conditions}, nil
}

// readingNode is node for the operators that read an index.
func (o *stageOperator) readingNode(input plan.Node, conditions []plan.Scalar) (plan.Node, error) {
	table, err := o.Index.table()
	if err != nil {
		return nil, err
	}
	index, columns := &o.Index.Index, o.Index.Reads
	switch o.Kind {
	case scanOperator:
		return &plan.Scan{Estimate: o.Estimate, Table: table, Index: index, Columns: columns, Filter: conditions}, nil
	case indexJoinOperator:
		table.Primary = *index
		return &plan.IndexJoin{
			Estimate: o.Estimate, Input: input, Table: table, PrimaryKey: o.EqualLeft, Columns: columns,
			Keep: o.Columns, Filter: conditions,
		}, nil
	}
	n := &plan.LookupJoin{
		Estimate: o.Estimate, Kind: o.Join, Input: input, Table: table, Index: index, Columns: columns, On: conditions,
	}
	if n.Equal, err = scalarsOf(o.Key); err != nil {
		return nil, err
	}
	if n.Low, err = o.Low.bound(); err != nil {
		return nil, err
	}
	n.High, err = o.High.bound()
	return n, err
}

// sharedReads is the Transaction under which a stage runs.
type sharedReads struct {
	Transaction // nil, because a stage neither writes nor locks
	reader      *txn.Reader
}

func (sharedReads) View() txn.View { return txn.View{} }

func (s sharedReads) Send(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error) {
	return s.reader.Send(ctx, b)
}

// runStage serves a message with a stageRequest. It returns the result and the chunks that follow it.
func (x *Exchange) runStage(ctx context.Context, m *message) (*stageResult, []byte) {
	x.stages.Add(1)
	f, done := x.use(m)
	defer done()
	if f.ctx.Err() != nil {
		return &stageResult{Error: errFlowEnded.Error()}, nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(f.ctx, cancel)()
	throttled := false
	if m.Role != 0 {
		var served func()
		ctx, served = x.config.Budgets.Serve(ctx, m.Role, true)
		defer served()
		throttled = budget.MeterOf(ctx).Throttled() // Its pauses must not occupy a slot.
	}
	// The gateway has admitted its own statement, and a transaction with locks must not be delayed.
	if x.config.Admit != nil && m.Flow.Gateway != x.config.Node && m.Run.View.Untouched && !throttled {
		release, err := x.config.Admit(ctx)
		if err != nil {
			return &stageResult{Error: err.Error()}, nil
		}
		defer release()
	}
	e := &stageExecution{exchange: x, flow: f, header: *m, request: m.Run}
	e.header.Run = nil
	defer e.closeInboxes()
	chunks, err := e.run(ctx)
	if err != nil {
		return &stageResult{Error: err.Error(), Uncertain: txn.IsUncertain(err)}, nil
	}
	return &e.result, chunks
}

// stageExecution is one stage on one node.
type stageExecution struct {
	exchange *Exchange
	flow     *flow
	header   message
	request  *stageRequest
	inboxes  []*inbox
	nodes    []plan.Node // one for each operator
	result   stageResult
}

func (e *stageExecution) closeInboxes() {
	for _, in := range e.inboxes {
		in.close()
	}
}

// prepare takes the stage's inboxes and compiles its operators.
func (e *stageExecution) prepare(ctx context.Context) (_ *Prepared, err error) {
	stage := &plan.Plan{ReadOnly: true}
	for i := range e.request.Operators {
		o := &e.request.Operators[i]
		if in := o.Inbox; in != nil {
			in.inbox, err = e.exchange.take(e.header.Flow, e.flow, in.Number, e.request.Rows[in.Number])
			if err != nil {
				return nil, err
			}
			e.inboxes = append(e.inboxes, in.inbox)
		}
		if stage.Root, err = o.node(stage); err != nil {
			return nil, err
		}
		e.nodes = append(e.nodes, stage.Root)
	}
	p, err := Prepare(ctx, nil, stage)
	if err != nil {
		return nil, err
	}
	if s, ok := p.stats[e.nodes[0]].op.(*scan); ok {
		s.assigned = make([]keySpan, len(e.request.Spans))
		for i, span := range e.request.Spans {
			s.assigned[i] = keySpan{span.Key, span.EndKey}
		}
	}
	b := &builder{stats: p.stats}
	b.allowAnyOrder(stage.Root)
	for _, n := range e.nodes {
		if d, ok := n.(*plan.DistinctRows); ok && !d.Ordered {
			b.allowAnyOrder(d.Input)
		}
	}
	return p, nil
}

func (e *stageExecution) run(ctx context.Context) (chunks []byte, err error) {
	p, err := e.prepare(ctx)
	if err != nil {
		return nil, err
	}
	config, env := &e.exchange.config, e.flow.env
	reader, err := config.DB.NewReader(e.request.View)
	if err != nil {
		return nil, err
	}
	env.Txn = sharedReads{reader: reader}
	env.Types = &types.Context{Ctx: ctx, Budget: env.Memory, Meter: budget.MeterOf(ctx)}
	env.RangeSpans, env.SplitKeys, env.Scans = config.RangeSpans, config.SplitKeys, config.Scans
	env.ScanCache, env.Statistics = config.ScanCache, e.request.Statistics
	q, err := p.Start(ctx, &env)
	if err != nil {
		return nil, err
	}
	if chunks, err = e.drain(ctx, q); err != nil {
		return nil, err
	}
	e.result.Reads = reader.Reads()
	for _, span := range e.request.Spans {
		for _, part := range p.rt.rangeSpans(ctx, keySpan{span.Key, span.EndKey}) {
			if !part.Local && part.Node != 0 {
				e.result.Elsewhere = append(e.result.Elsewhere, part.Key)
			}
		}
	}
	e.result.Measured = map[int]measurement{}
	for i, n := range e.nodes {
		if actual, number := q.Actual(n), e.request.Operators[i].Number; actual != nil && number != 0 {
			e.result.Measured[number] = measurement{Rows: actual.Rows, Time: actual.Total, Reads: actual.Reads}
		}
	}
	return chunks, nil
}

// drain runs a query into an outbox. It bypasses Query.Next, which would stop the scan's read-ahead after each batch.
func (e *stageExecution) drain(ctx context.Context, q *Query) (chunks []byte, err error) {
	p := q.prepared
	out, err := e.exchange.newOutbox(p.rt, e.header, &e.request.Output, p.stats[p.plan.Root].schema)
	if err != nil {
		return nil, err
	}
	defer func() { _ = q.Close() }()
	defer out.close()
	defer p.rt.endCall()
	q.Expect(0)
	if err := q.Open(ctx); err != nil {
		return nil, err
	}
	e.result.Last, chunks, err = out.drain(ctx, p.root.Next)
	e.result.Sent = out.sent()
	return chunks, err
}
