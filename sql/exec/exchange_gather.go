package exec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// gather belongs to a plan node at which a distributed part of the plan can end. When the node's first row is needed,
// it either runs the node's subtree on several nodes, or leaves the work to the gateway's own operators. Gathers
// further down then get their turn.
type gather struct {
	rt         *runtime
	owner      *measured
	subqueries map[*plan.Subquery]*subquery
	// demand is nil if the node reads its whole input even for its first row.
	demand demand

	decided bool
	// inbox and result hold the rows if the distributed execution has succeeded. left counts those that a sort's limit
	// still allows, or is -1.
	inbox  *inbox
	result Operator
	left   int64
	lines  []string // for EXPLAIN ANALYZE
}

// gatherFor returns the gather for a node that has just been built, or nil if the node cannot have one.
func (b *builder) gatherFor(m *measured, before effects) *gather {
	n := m.node
	sort, isSort := n.(*plan.Sort)
	eligible, blocking := hasNoOrder(n)
	if isSort && sort.Presorted == 0 {
		eligible, blocking = true, true
	}
	if a, ok := n.(*plan.Aggregate); ok && isStreaming(a) {
		eligible, blocking = true, false // See stepBuilder.keepOrder.
	}
	if !eligible || b.effects.calls > before.calls || b.effects.lasting > before.lasting {
		return nil
	}
	g := &gather{rt: b.rt, owner: m, subqueries: b.subqueries, demand: b.demand}
	if blocking {
		g.demand = nil
	}
	return g
}

// hasNoOrder reports whether the optimizer assumes nothing about the order of a node's rows. blocking is set if the
// node also reads nearly all of its input for its first row.
func hasNoOrder(n plan.Node) (unordered, blocking bool) {
	switch n := n.(type) {
	case *plan.Aggregate:
		return !isStreaming(n), true
	case *plan.DistinctRows:
		return !n.Ordered, false
	case *plan.Join:
		return !n.KeepsOrder(), false
	case *plan.Filter, *plan.Project:
		return hasNoOrder(n.Inputs()[0])
	case *plan.LookupJoin, *plan.IndexJoin:
		unordered, _ = hasNoOrder(n.Inputs()[0])
	}
	return unordered, false
}

// reset discards the result. g may be nil.
func (g *gather) reset() {
	if g == nil {
		return
	}
	if g.inbox != nil {
		_ = g.result.Close() // It only frees memory.
		g.inbox.close()
	}
	g.decided, g.inbox, g.result, g.lines = false, nil, nil, nil
}

// next returns the node's next rows. local is the gateway's own operator, which has been opened.
func (g *gather) next(ctx context.Context, local Operator) (*vector.Batch, error) {
	if !g.decided {
		g.decided = true
		if err := g.decide(ctx, local); err != nil {
			return nil, err
		}
	}
	if g.result == nil {
		return local.Next(ctx)
	}
	if g.left == 0 {
		return nil, nil
	}
	b, err := g.result.Next(ctx)
	if b != nil && g.left > 0 {
		b.Length = int(min(int64(b.Length), g.left))
		g.left -= int64(b.Length)
	}
	return b, err
}

// decide sets g.result unless the gateway must do the work alone.
func (g *gather) decide(ctx context.Context, local Operator) error {
	if !g.hasPeers() || g.rt.distributionFailed || g.demand.rows() != allRows {
		return nil
	}
	if !g.rt.env.ForceParallel && !mayReadRemotely(g.owner) {
		return nil
	}
	root, b := g.steps(ctx)
	if root == nil || !evaluateSubqueries(root) {
		return nil
	}
	exchange := g.rt.env.Exchange
	for {
		view, err := b.txn.Share(ctx, g.rt.view)
		if err != nil {
			return err
		}
		s := &scheduler{
			rt: g.rt, exchange: exchange, view: view, nodes: b.participants(root), statement: ctx,
			measured: map[int][]measurement{},
			header:   message{Flow: flowID{exchange.config.Node, rand.Uint64()}, DiskLimit: g.rt.env.DiskLimit},
		}
		s.header.Role = budget.RoleOf(ctx)
		failure := g.run(ctx, s, root)
		if failure == nil {
			exchange.completed.Add(1)
			g.report(s, b.numbered)
			return b.txn.AddReads(ctx, view, s.reads)
		}
		if err := cmp.Or(ctx.Err(), s.gatewayFailure); err != nil {
			return err
		}
		if s.usedGateway {
			if err := local.Open(ctx); err != nil {
				return err
			}
		}
		again := false
		if errors.Is(failure, errUncertain) { // This happens at most once, because no uncertainty is left afterwards.
			if again, err = b.txn.TryRemovingUncertainty(ctx, g.rt.view); err != nil {
				return err
			}
		}
		if !again {
			exchange.failed.Add(1)
			exchange.config.Logger.Info("a distributed query has failed and continues on this node", "error", failure)
			g.rt.distributionFailed, g.lines = true, []string{"Distribution Failed: " + failure.Error()}
			return nil
		}
	}
}

// costPerJoin is the cost that a plan must have for each of its joins and sorts to make up for the round trips of their
// stages. An aggregate needs only one round trip, as a scan does.
const costPerJoin = 10_000

// hasPeers cheaply rules out small plans and clusters of one node.
func (g *gather) hasPeers() bool {
	env := g.rt.env
	return env.Exchange != nil && (g.owner.node.Estimated().Cost >= firstPageRows || env.ForceParallel) &&
		len(env.Exchange.config.Peers.Nodes()) > 0
}

// steps returns the steps for the subtree, or nil if distributing it is impossible or not worthwhile.
func (g *gather) steps(ctx context.Context) (*step, *stepBuilder) {
	env := g.rt.env
	t, ok := env.Txn.(*txn.Txn)
	if !ok {
		return nil, nil
	}
	config := &env.Exchange.config
	b := &stepBuilder{ctx: ctx, gather: g, txn: t, live: append([]kvpb.NodeID{config.Node}, config.Peers.Nodes()...)}
	root := b.build(g.owner, plan.ColumnSetOf(g.owner.schema.ids()...))
	if root == nil || root.atGateway || (!env.ForceParallel && !isWorthDistributing(root, config.Node)) {
		return nil, nil
	}
	return root, b
}

// mayReadRemotely cheaply rules out most subtrees that read only this node's ranges. They must have been opened.
func mayReadRemotely(m *measured) bool {
	switch op := m.op.(type) {
	case *scan:
		return op.pushDown
	case *lookupJoin, *indexJoin:
		if m.node.Estimated().Cost >= costPerJoin {
			return true
		}
	}
	return slices.ContainsFunc(m.inputs, mayReadRemotely)
}

// maxGrowth is the largest ratio of the result's rows to the rows of all scans.
const maxGrowth = 4

func isWorthDistributing(root *step, gateway kvpb.NodeID) bool {
	var remote, fromGateway, needed, inputRows float64 // in units of cost
	reduces := false
	root.each(func(s *step) {
		estimate := s.local.node.Estimated()
		if len(s.inputs) == 0 {
			inputRows += estimate.Rows
		}
		if s.atGateway {
			fromGateway += estimate.Rows
			return
		}
		own := estimate.Cost
		for _, input := range s.inputs {
			own -= input.local.node.Estimated().Cost
		}
		for _, part := range s.parts {
			if part.Node != gateway {
				remote += own / float64(len(s.parts))
			}
		}
		switch s.operator.Kind {
		case joinOperator, lookupOperator, indexJoinOperator:
			needed += costPerJoin
		case aggregateOperator, distinctOperator:
			reduces = reduces || 2*estimate.Rows <= s.inputs[0].local.node.Estimated().Rows
		case sortOperator:
			reduces = reduces || s.operator.Limit > 0
		}
	})
	if !reduces {
		needed += costPerJoin
	}
	// A join that multiplies its rows leaves most of the work to the gateway anyway, which would have to store them
	// all.
	result := root.local.node.Estimated()
	return remote > 0 && remote >= fromGateway && result.Cost >= needed && result.Rows <= maxGrowth*inputRows
}

// evaluateSubqueries replaces the uncorrelated subqueries of all steps with their values. It returns false if one
// fails. The subquery then reports its error again if the gateway turns out to need it.
func evaluateSubqueries(root *step) bool {
	ok := true
	root.each(func(s *step) {
		for _, q := range s.subqueries {
			ok = ok && q.evaluate() == nil
		}
	})
	return ok
}

// participants returns the gateway, followed by the nodes that serve any of the steps' ranges.
func (b *stepBuilder) participants(root *step) []kvpb.NodeID {
	if b.gather.rt.env.ForceParallel {
		return b.live
	}
	nodes := b.live[:1:1]
	root.each(func(s *step) {
		for _, part := range s.parts {
			if !slices.Contains(nodes, part.Node) {
				nodes = append(nodes, part.Node)
			}
		}
	})
	return nodes
}

// run runs all stages while it watches their nodes.
func (g *gather) run(outer context.Context, s *scheduler, root *step) (err error) {
	x := s.exchange
	ctx, cancel := context.WithCancelCause(outer)
	var watching sync.WaitGroup
	watching.Go(func() { cancel(s.sendHeartbeats(ctx)) })
	defer func() {
		if err != nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		cancel(nil)
		watching.Wait()
		if g.result == nil { // After a success, every inbox has been read.
			x.discard(s.header.Flow)
			discard := message{Flow: s.header.Flow, Discard: true}
			x.background.Go(func() { _ = x.notify(context.Background(), s.nodes[1:], discard) }) // Flows also expire.
		}
	}()
	p, err := s.pipeline(ctx, root)
	if err == nil {
		if root.operator.Kind == aggregateOperator && root.operator.SortKeys != nil {
			p.add(stageOperator{Kind: sortOperator, SortKeys: root.operator.SortKeys})
		}
		p, err = s.run(ctx, p, root.out, routing{Nodes: s.nodes[:1]})
	}
	if err != nil {
		return err
	}
	return g.collect(s, root, p)
}

// sendHeartbeats returns when ctx ends or a node does not answer.
func (s *scheduler) sendHeartbeats(ctx context.Context) error {
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if err := s.exchange.notify(ctx, s.nodes, s.header); err != nil {
			return err
		}
	}
}

// collect takes over the gateway's inbox that the pipeline p reads.
func (g *gather) collect(s *scheduler, root *step, p *pipeline) error {
	keys, err := sortKeys(root.operator.SortKeys, root.out)
	if err != nil {
		return err
	}
	f, done := s.exchange.use(&s.header)
	defer done()
	size, _ := p.stored()
	if g.inbox, err = s.exchange.take(s.header.Flow, f, p.operators[0].Inbox.Number, size.Rows); err != nil {
		return err
	}
	if senders := g.inbox.senders(); len(keys) > 0 && len(senders) > 1 {
		g.result = mergeSenders(g.rt, g.inbox, senders, root.out.types(), keys)
	} else {
		g.result = newInboxReader(g.rt, g.inbox, senders, root.out.types())
	}
	g.left = -1
	if root.operator.Limit > 0 {
		g.left = root.operator.Limit
	}
	return nil
}

// report adds the figures of all nodes to the gateway's operators, for EXPLAIN ANALYZE.
func (g *gather) report(s *scheduler, numbered []*measured) {
	if !g.rt.env.Statistics {
		return
	}
	g.lines = []string{
		fmt.Sprintf("Distributed: nodes=%d stages=%d", len(s.nodes), s.stages),
		fmt.Sprintf("Exchanged: rows=%d bytes=%d", s.moved.Rows, s.moved.Bytes),
	}
	for number, all := range s.measured {
		m, slowest := numbered[number-1], time.Duration(0)
		for _, one := range all {
			if m.gather != g { // The gather's own node counts its rows as it returns them.
				m.Rows, slowest = m.Rows+one.Rows, max(slowest, one.Time)
			}
			if one.Reads != nil {
				m.addReads(one.Reads)
			}
		}
		m.Total += slowest
	}
	for _, m := range numbered {
		if join, ok := m.node.(*plan.Join); ok && join.Lateral { // Its right side has run as a part of it.
			for right := m.inputs[1:]; len(right) > 0; right = right[0].inputs {
				right[0].Rows, right[0].Loops = m.Rows, 1
			}
		}
	}
}

func (m *measured) addReads(r *plan.ReadStats) {
	if m.Reads == nil {
		m.Reads = &plan.ReadStats{}
	}
	m.Reads.Pairs += r.Pairs
	m.Reads.Bytes += r.Bytes
	m.Reads.NetworkBytes += r.NetworkBytes
	m.Reads.LockWait += r.LockWait
}

// describe returns, for EXPLAIN (DISTSQL), the nodes on which the subtree would run now, or "" if it would not be
// distributed. The query must not be run afterwards.
func (g *gather) describe(ctx context.Context) string {
	if g.decided || !g.hasPeers() {
		return ""
	}
	root, b := g.steps(ctx)
	if root == nil {
		return ""
	}
	for _, m := range b.numbered {
		if m.gather != nil {
			m.gather.decided = true // The nodes below need not repeat it.
		}
	}
	nodes := slices.Sorted(slices.Values(b.participants(root)))
	return strings.Trim(strings.ReplaceAll(fmt.Sprint(nodes), " ", ", "), "[]")
}
