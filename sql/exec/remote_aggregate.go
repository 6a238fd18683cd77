package exec

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// readsMany reports whether a scan is expected to read so many rows that a program is worth
// its own bytes.
func readsMany(n *plan.Scan) bool { return n.Cost-n.Startup >= firstPageRows }

// worthAsking reports whether there are many rows, and other nodes have some of them.
func (s *scan) worthAsking(ctx context.Context) bool {
	n := s.node
	return s.rt.env.Parts != nil && s.locker == nil && n.Lock.Strength == kvpb.LockNone && readsMany(n) &&
		slices.ContainsFunc(s.ranges, func(span keySpan) bool {
			return slices.ContainsFunc(s.parts(ctx, span), func(p Part) bool { return !p.Here })
		})
}

// parts divides a span by the nodes that serve it; single keys are read from here.
func (s *scan) parts(ctx context.Context, span keySpan) []Part {
	if span.end == nil {
		return []Part{{Span: kvpb.Span{Key: span.start}, Here: true}}
	}
	return s.rt.env.Parts(ctx, kvpb.Span{Key: span.start, EndKey: span.end})
}

// program returns what other nodes shall do with the rows that they find for the scan; nil:
// nothing, also where most columns of all rows are wanted.
func (s *scan) program() []byte {
	n := s.node
	if !s.asksOthers || len(n.Filter)+len(s.sieves) == 0 && 2*len(n.Columns) > len(n.Table.Columns) {
		return nil
	}
	return newProgram(s, nil).marshal()
}

// elsewhere says, for EXPLAIN, what other nodes do with the rows; grouped: for an aggregate.
func (s *scan) elsewhere(grouped bool) string {
	var steps []string
	if len(s.filter) > 0 {
		steps = append(steps, "Filter")
	}
	if grouped {
		steps = append(append(steps, slices.Repeat([]string{"Hash Join"}, len(s.above.joins))...), "Partial Aggregate")
	} else if slices.ContainsFunc(s.sieves, func(s sieve) bool { return len(s.Words) <= maxBroadcastBytes }) {
		steps = append(steps, "Join Keys")
	}
	return cmp.Or(strings.Join(steps, ", "), "Columns")
}

// Distribution says where the rows of a plan's node lie and what may be done with them there, as
// names and values for EXPLAIN (DISTSQL). The query must not have been opened.
func (q *Query) Distribution(ctx context.Context, n plan.Node) (lines [][2]string) {
	m := q.prepared.stats[n]
	if m == nil || m.rt.env.Parts == nil {
		return nil
	}
	var layout *rowenc.Layout
	switch op := m.op.(type) {
	case *lookupJoin:
		layout = op.layout
	case *indexJoin:
		layout = op.layout
	case *scan:
		layout = op.layout
		if readsMany(op.node) && op.node.Lock.Strength == kvpb.LockNone && newProgram(op, nil) != nil {
			groups := op.above != nil && op.above.isSmall() && newProgram(op, op.above) != nil
			lines = append(lines, [2]string{"Planned at Leaseholders", op.elsewhere(groups)})
		}
	default:
		return nil
	}
	ranges := map[kvpb.NodeID]int{}
	for _, p := range m.rt.env.Parts(ctx, kvpb.Span{Key: layout.Prefix(), EndKey: keys.PrefixEnd(layout.Prefix())}) {
		ranges[p.Node]++
	}
	var places []string
	for _, node := range slices.Sorted(maps.Keys(ranges)) {
		if node == 0 {
			places = append(places, fmt.Sprintf("%d not asked yet", ranges[node]))
		} else {
			places = append(places, fmt.Sprintf("%d on node %d", ranges[node], node))
		}
	}
	return slices.Insert(lines, 0, [2]string{"Ranges", strings.Join(places, ", ")})
}

// isSmall reports whether the joins' right sides are expected to be small enough to be sent.
func (d *delegation) isSmall() bool {
	return !slices.ContainsFunc(d.stages, func(n plan.Node) bool {
		j, ok := n.(*plan.Join)
		return ok && j.Right.Estimated().Rows > maxBroadcastRows
	})
}

// marshal returns the program as it is sent; nil for none.
func (p *program) marshal() []byte {
	if p == nil {
		return nil
	}
	raw, err := json.Marshal(p)
	if err != nil {
		return nil
	}
	return raw
}

// delegation has other nodes group the rows that they have for an aggregate, after joining them
// with what is small enough to be sent there, while this one does so with its own:
//
//	parts elsewhere → askers → arrived → merge
//	                              └ refused, or no memory for more groups → returned → scan
//
// What is returned is read as rows by the scan after all others. The askers work only while
// the aggregate reads its input.
type delegation struct {
	aggregate *aggregate
	node      *plan.Aggregate
	stages    []plan.Node // between the scan and it, from below
	joins     []*hashJoin // among them, from above
	scan      *scan
	below     []*measured      // the scan and what is above it
	partials  [][]*types.Bound // of each of the aggregate's items
	block     block
	out       *vector.Batch

	begun    bool
	arrived  chan delegated // nil: nobody was asked
	cancel   context.CancelFunc
	returned []keySpan
}

// delegated is what other nodes have made of the rows of a span; without a block it is to be
// read here.
type delegated struct {
	span  keySpan
	block []byte
}

// maxAskers is how many ranges an aggregate asks at the same time.
const maxAskers = 8

// delegation returns how an aggregate can be divided; nil: it can't.
func (b *builder) delegation(n *plan.Aggregate, a *aggregate) *delegation {
	if a.ordered || len(n.GroupingSets) > 0 {
		return nil
	}
	d, input := &delegation{aggregate: a, node: n}, n.Input
	for ; isStage(input); input = input.Inputs()[0] {
		d.stages, d.below = slices.Insert(d.stages, 0, input), slices.Insert(d.below, 0, b.stats[input])
		switch op := b.stats[input].op.(type) {
		case *hashJoin:
			d.joins = append(d.joins, op)
		case *lateralJoin:
			return nil
		}
	}
	leaf, ok := input.(*plan.Scan)
	if !ok || !readsMany(leaf) || leaf.Limit > 0 || len(n.GroupBy) > 0 && 2*n.Rows > leaf.Rows {
		return nil
	}
	d.scan, d.below = b.stats[leaf].op.(*scan), slices.Insert(d.below, 0, b.stats[leaf])
	var ts []*types.T
	for i := range a.groupBy {
		ts = append(ts, a.out.Columns[i].Type)
	}
	for i, item := range a.sets[0].items {
		partials := partialsOf(n.Aggregates[i].Function)
		if _, merges := item.aggregator.(partialAggregator); !merges || partials == nil ||
			len(n.Aggregates[i].Direct) > 0 {
			return nil
		}
		d.partials = append(d.partials, partials)
		for _, f := range partials {
			ts = append(ts, f.Return)
		}
	}
	d.block.page, d.out = newRowStore(b.rt, ts), &vector.Batch{Columns: newVectors(ts)}
	d.scan.above = d
	return d
}

// begin asks the other nodes, once after each Open.
func (d *delegation) begin(ctx context.Context) error {
	s := d.scan
	if d.begun || !s.asksOthers {
		return nil
	}
	d.begun = true
	for _, j := range d.joins {
		if err := j.prepare(ctx); err != nil || j.spilled || j.drained {
			return err
		}
	}
	program := newProgram(s, d).marshal()
	if program == nil {
		return nil
	}
	var here, elsewhere []keySpan
	for _, span := range s.ranges {
		for _, p := range s.parts(ctx, span) {
			if p.Here {
				here = append(here, keySpan{p.Key, p.EndKey})
			} else {
				elsewhere = append(elsewhere, keySpan{p.Key, p.EndKey})
			}
		}
	}
	s.fetcher.start(here, nil, lastPageRows)
	s.fetcher.ofExecution() // the askers count there, too
	ctx, d.cancel = context.WithCancel(ctx)
	spans := queueOf(elsewhere)
	d.arrived = make(chan delegated)
	var askers sync.WaitGroup
	for range min(maxAskers, len(elsewhere)) {
		askers.Go(func() { d.ask(ctx, program, spans) })
	}
	go func() {
		askers.Wait()
		close(d.arrived)
	}()
	return nil
}

// ask has spans grouped elsewhere. After a refusal or an error it asks no more: the scan
// finds out what is the matter.
func (d *delegation) ask(ctx context.Context, program []byte, spans <-chan keySpan) {
	rt := d.scan.rt
	f := fetcher{
		rt: rt, table: d.scan.node.Table, account: account{rt: rt}, program: program,
		counts: d.scan.fetcher.ofExecution(),
	}
	defer f.close()
	send := func(a delegated) bool {
		select {
		case d.arrived <- a:
			return true
		case <-ctx.Done():
			return false
		}
	}
	refused := false
	for span := range spans {
		f.start([]keySpan{span}, nil, lastPageRows)
		for len(f.spans) > 0 {
			asked := f.spans[0]
			if !refused {
				page, err := f.next(ctx)
				refused = err != nil || len(page) > 0
			}
			if refused {
				if !send(delegated{span: asked}) {
					return
				}
				break
			}
			if len(f.spans) > 0 {
				asked.end = f.spans[0].start
			}
			if f.block != nil && !send(delegated{asked, f.block}) {
				return
			}
		}
	}
}

// mergeArrived merges what others have grouped, with wait until they are done.
func (d *delegation) mergeArrived(ctx context.Context, wait bool) error {
	for d.arrived != nil {
		var next delegated
		var more bool
		if wait {
			next, more = <-d.arrived
		} else {
			select {
			case next, more = <-d.arrived:
			default:
				return nil
			}
		}
		if !more {
			d.arrived = nil
			d.cancel()
			return ctx.Err()
		}
		if next.block == nil || d.aggregate.sets[0].rest.active {
			d.returned = append(d.returned, next.span)
			continue
		}
		if err := d.merge(next.block); err != nil {
			return err
		}
	}
	return nil
}

func (d *delegation) merge(raw []byte) error {
	if err := d.block.start(raw); err != nil {
		return err
	}
	if len(d.block.yielded) != len(d.below) {
		return damagedBlock()
	}
	for i, m := range d.below {
		m.Rows += d.block.yielded[i]
	}
	d.scan.grouped = true
	for len(d.block.chunks) > 0 {
		if err := d.block.next(d.out); err != nil {
			return err
		}
		if err := d.aggregate.merge(d.out); err != nil {
			return err
		}
	}
	return nil
}

// readReturned has the scan read the rows that others have not grouped; false: there are
// none.
func (d *delegation) readReturned() bool {
	if len(d.returned) == 0 {
		return false
	}
	slices.SortFunc(d.returned, func(a, b keySpan) int { return bytes.Compare(a.start, b.start) })
	d.scan.fetcher.start(d.returned, nil, lastPageRows)
	for _, j := range d.joins {
		j.drained = false
	}
	d.returned = nil
	return true
}

// stop ends what others do for an aggregate that doesn't go on, and forgets it.
func (d *delegation) stop() {
	if d == nil {
		return
	}
	if d.arrived != nil {
		d.cancel()
		for range d.arrived {
		}
	}
	d.begun, d.arrived, d.returned = false, nil, nil
}
