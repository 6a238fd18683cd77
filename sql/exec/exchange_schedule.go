package exec

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// scheduler runs the steps of one distributed execution as stages. It belongs to the session's goroutine.
type scheduler struct {
	rt       *runtime
	exchange *Exchange
	header   message
	view     *txn.SharedView
	// nodes are the participants. The gateway is the first.
	nodes []kvpb.NodeID

	inboxes  int
	stages   int
	moved    traffic // between different nodes
	reads    []kvpb.Span
	measured map[int][]measurement // by stageOperator.Number
	// statement is the context for the gateway's own operators, which the failure of another node must not interrupt.
	// usedGateway is set once one of them has been read. Their error, gatewayFailure, fails the statement.
	statement      context.Context
	usedGateway    bool
	gatewayFailure error
}

// pipeline is a stage to which operators are still being added.
type pipeline struct {
	operators []stageOperator
	// nodes are those that have input rows. There is always at least one.
	nodes []kvpb.NodeID
	spans map[kvpb.NodeID][]kvpb.Span
	// received describes the inboxes that the operators read.
	received map[int]map[kvpb.NodeID]traffic
	// hashedBy lists the columns by whose hash the rows are divided among all participants, if there are any.
	hashedBy []plan.ColumnID
}

// Thresholds for moving rows. They are estimated numbers of rows, except for maxBroadcastBytes.
const (
	// maxBroadcastBytes limits the encoded right side that every node receives, if the join could be partitioned.
	maxBroadcastBytes = 32 << 20
	// minRoutedRows is the number of lookups from which they are moved to their leaseholders.
	minRoutedRows = 2000
	// maxGatewayGroups is the number of groups up to which the gateway alone combines partial results.
	maxGatewayGroups = 5000
)

// pipeline runs the stages on which a step depends, and returns the pipeline that ends with the step.
func (s *scheduler) pipeline(ctx context.Context, st *step) (*pipeline, error) {
	switch kind := st.operator.Kind; {
	case st.atGateway:
		return s.fromGateway(ctx, st)
	case kind == scanOperator:
		return s.scan(st), nil
	case kind == joinOperator:
		return s.join(ctx, st)
	}
	p, err := s.pipeline(ctx, st.inputs[0])
	if err != nil {
		return nil, err
	}
	switch st.operator.Kind {
	case lookupOperator, indexJoinOperator:
		p, err = s.toLeaseholders(ctx, p, st)
	case aggregateOperator, distinctOperator:
		return s.group(ctx, p, st)
	}
	if err != nil {
		return nil, err
	}
	return p.add(st.operator), nil
}

func (p *pipeline) add(operators ...stageOperator) *pipeline {
	p.operators = append(p.operators, operators...)
	return p
}

func (s *scheduler) scan(st *step) *pipeline {
	p := &pipeline{spans: spansByNode(st.parts), received: map[int]map[kvpb.NodeID]traffic{}}
	p.nodes = slices.Sorted(maps.Keys(p.spans))
	if len(p.nodes) == 0 {
		p.nodes = s.nodes[:1]
	}
	return p.add(st.operator)
}

func spansByNode(parts []RangeSpan) map[kvpb.NodeID][]kvpb.Span {
	spans := map[kvpb.NodeID][]kvpb.Span{}
	for _, part := range parts {
		spans[part.Node] = append(spans[part.Node], part.Span)
	}
	return spans
}

// fromGateway stores the rows of the gateway's own operator in an inbox.
func (s *scheduler) fromGateway(ctx context.Context, st *step) (*pipeline, error) {
	s.usedGateway = true
	r := s.newRouting(st.out, routing{})
	out, err := s.exchange.newOutbox(s.rt, s.header, &r, st.local.schema)
	if err != nil {
		return nil, err
	}
	defer out.close()
	last, chunks, err := out.drain(ctx, func(context.Context) (b *vector.Batch, _ error) {
		b, s.gatewayFailure = st.local.Next(s.statement)
		return b, s.gatewayFailure
	})
	if err == nil {
		err = s.deliverLast(last, chunks)
	}
	return s.reading(r, st.out, out.sent()), err
}

func (s *scheduler) deliverLast(last *delivery, chunks []byte) error {
	if last == nil {
		return nil
	}
	m := s.header
	m.Deliver = last
	return s.exchange.deliver(&m, chunks)
}

// newRouting completes a routing with a new inbox for the given columns.
func (s *scheduler) newRouting(columns schema, r routing) routing {
	s.inboxes++
	r.Inbox, r.Columns = s.inboxes, columns.ids()
	return r
}

// reading returns the pipeline that reads the inbox of a routing.
func (s *scheduler) reading(r routing, columns schema, received map[kvpb.NodeID]traffic) *pipeline {
	scan := &inboxScan{Number: r.Inbox, Columns: r.Columns}
	for _, c := range columns {
		scan.Types = append(scan.Types, transportedType(c.t))
	}
	p := &pipeline{received: map[int]map[kvpb.NodeID]traffic{r.Inbox: received}, hashedBy: r.Hash}
	for _, node := range s.nodes {
		if received[node].Rows > 0 {
			p.nodes = append(p.nodes, node)
			scan.Rows += float64(received[node].Rows)
		}
	}
	if len(p.nodes) == 0 {
		p.nodes = s.nodes[:1]
	}
	return p.add(stageOperator{Kind: inboxOperator, Inbox: scan})
}

// stored returns the size of a pipeline's rows if it only reads an inbox.
func (p *pipeline) stored() (total traffic, known bool) {
	if len(p.operators) > 1 || p.operators[0].Kind != inboxOperator {
		return total, false
	}
	for _, t := range p.received[p.operators[0].Inbox.Number] {
		total = total.plus(t)
	}
	return total, true
}

// join broadcasts the right side to the nodes that have left rows, or partitions both sides if that moves fewer rows.
func (s *scheduler) join(ctx context.Context, st *step) (*pipeline, error) {
	o, leftStep, rightStep := st.operator, st.inputs[0], st.inputs[1]
	right, err := s.pipeline(ctx, rightStep)
	if err != nil {
		return nil, err
	}
	size, known := right.stored()
	if !known && canBroadcast(&o) && canPartition(&o) { // Estimates of joins are often far off, so measure.
		if right, err = s.run(ctx, right, rightStep.out, routing{}); err != nil {
			return nil, err
		}
		size, known = right.stored()
	}
	needsRightRows := o.Join == plan.Inner || o.Join == plan.Semi || o.Join == plan.Right
	if known && size.Rows == 0 && needsRightRows {
		return s.reading(s.newRouting(st.out, routing{}), st.out, nil), nil
	}
	left, err := s.pipeline(ctx, leftStep)
	if err != nil {
		return nil, err
	}
	copies, leftRows := float64(size.Rows)*float64(len(s.nodes)-1), leftStep.local.node.Estimated().Rows
	if exact, known := left.stored(); known {
		leftRows = float64(exact.Rows)
	}
	broadcastIsCheaper := copies <= leftRows && size.Bytes <= maxBroadcastBytes
	if canBroadcast(&o) && (!canPartition(&o) || broadcastIsCheaper) {
		right, err = s.run(ctx, right, rightStep.out, routing{Nodes: left.nodes})
	} else if left, err = s.partition(ctx, left, leftStep.out, o.EqualLeft); err == nil {
		right, err = s.run(ctx, right, rightStep.out, routing{Nodes: s.nodes, Hash: o.EqualRight})
		left.nodes = s.nodes
		if !canBroadcast(&o) {
			left.hashedBy = nil // An unmatched right row has NULL in those columns, on any node.
		}
	}
	if err != nil {
		return nil, err
	}
	o.Inbox = right.operators[0].Inbox
	maps.Copy(left.received, right.received)
	return left.add(o), nil
}

// partition divides rows among all participants by the hash of some columns.
func (s *scheduler) partition(ctx context.Context, p *pipeline, columns schema, by []plan.ColumnID) (*pipeline, error) {
	if slices.Equal(p.hashedBy, by) {
		return p, nil
	}
	return s.run(ctx, p, columns, routing{Nodes: s.nodes, Hash: by})
}

// toLeaseholders moves the input rows of a lookup to the nodes that serve their keys, if that is worthwhile.
func (s *scheduler) toLeaseholders(ctx context.Context, p *pipeline, st *step) (*pipeline, error) {
	lookup := &lookupRouting{Index: *st.operator.Index, Key: st.operator.Key}
	inPlace := len(p.nodes) == 1
	for _, part := range st.parts {
		lookup.Starts = append(lookup.Starts, part.Key)
		lookup.Owners = append(lookup.Owners, slices.Index(s.nodes, part.Node))
		inPlace = inPlace && part.Node == p.nodes[0]
	}
	input := st.inputs[0]
	if inPlace || (input.local.node.Estimated().Rows < minRoutedRows && !s.rt.env.ForceParallel) {
		return p, nil
	}
	p, err := s.run(ctx, p, input.out, routing{Nodes: s.nodes, Lookup: lookup})
	if err == nil {
		p.spans = spansByNode(st.parts)
	}
	return p, err
}

// group adds an aggregate or a DISTINCT, which needs all rows of a group on one node.
func (s *scheduler) group(ctx context.Context, p *pipeline, st *step) (_ *pipeline, err error) {
	o, input := st.operator, st.inputs[0]
	if st.aligned {
		return p.add(o), nil
	}
	keys, columns, rest := o.Columns, input.out, []stageOperator{o}
	rest[0].Ordered = false
	isKey := func(id plan.ColumnID) bool { return slices.Contains(keys, id) }
	together := len(p.nodes) == 1 ||
		(len(p.hashedBy) > 0 && !slices.ContainsFunc(p.hashedBy, func(id plan.ColumnID) bool { return !isKey(id) }))
	if together && !(isStreaming(st.local.node) && st.split != nil) {
		return p.add(rest...), nil
	}
	groups := st.local.node.Estimated().Rows
	reduces := len(keys) == 0 || 2*groups <= input.local.node.Estimated().Rows || isStreaming(st.local.node)
	switch {
	case reduces && o.Kind == distinctOperator:
		o.Number = 0
		p.add(o)
	case reduces && st.split != nil:
		p.add(st.split.first)
		columns, rest = st.split.between, slices.Clone(st.split.second)
		rest[len(rest)-1].Number = o.Number
	default:
		reduces = false
	}
	few := groups <= maxGatewayGroups && reduces && !s.rt.env.ForceParallel &&
		(o.Kind == distinctOperator || st.split.first.Kind == aggregateOperator)
	switch {
	case together:
	case len(keys) == 0 || few:
		p, err = s.run(ctx, p, columns, routing{Nodes: s.nodes[:1]})
	default:
		p, err = s.partition(ctx, p, columns, keys)
	}
	if err != nil {
		return nil, err
	}
	return p.add(rest...), nil
}

// isStreaming reports whether a node groups adjacent rows. That needs no hash table, so it is always worth doing first.
func isStreaming(n plan.Node) bool {
	switch n := n.(type) {
	case *plan.Aggregate:
		return n.Ordered && len(n.GroupBy) > 0
	case *plan.DistinctRows:
		return n.Ordered
	}
	return false
}

// errUncertain reports that a stage has met a value in the transaction's uncertainty interval.
var errUncertain = errors.New("a row was written at about the time of the snapshot")

// run runs a pipeline as a stage that sends the given columns, and returns the pipeline that reads them.
func (s *scheduler) run(ctx context.Context, p *pipeline, columns schema, r routing) (*pipeline, error) {
	r = s.newRouting(columns, r)
	s.stages++
	results := make([]stageResult, len(p.nodes))
	running, ctx := errgroup.WithContext(ctx)
	for i, node := range p.nodes {
		m := s.header
		m.Run = &stageRequest{
			View: s.view, Operators: p.operators, Output: r, Spans: p.spans[node], Rows: map[int]int64{},
			Statistics: s.rt.env.Statistics,
		}
		for number, received := range p.received {
			m.Run.Rows[number] = received[node].Rows
		}
		running.Go(func() error { return pgerror.Guard(func() error { return s.runOn(ctx, node, m, &results[i]) }) })
	}
	if err := running.Wait(); err != nil {
		return nil, err
	}
	received := map[kvpb.NodeID]traffic{}
	for i, result := range results {
		for to, t := range result.Sent {
			received[to] = received[to].plus(t)
			if to != p.nodes[i] {
				s.moved = s.moved.plus(t)
			}
		}
		s.reads = append(s.reads, result.Reads...)
		if p.nodes[i] != s.nodes[0] {
			s.exchange.relocate(result.Elsewhere)
		}
		for number, m := range result.Measured {
			s.measured[number] = append(s.measured[number], m)
		}
	}
	return s.reading(r, columns, received), nil
}

func (t traffic) plus(more traffic) traffic { return traffic{t.Rows + more.Rows, t.Bytes + more.Bytes} }

// runOn runs a stage on one node. It may be called concurrently.
func (s *scheduler) runOn(ctx context.Context, node kvpb.NodeID, m message, result *stageResult) error {
	response, err := s.exchange.send(ctx, node, m, nil)
	if err != nil {
		return err
	}
	chunks, err := decodeEnvelope(response, result)
	switch {
	case err != nil:
		return err
	case result.Uncertain:
		return errUncertain
	case result.Error != "":
		return fmt.Errorf("node %d: %s", node, result.Error)
	}
	return s.deliverLast(result.Last, chunks)
}
