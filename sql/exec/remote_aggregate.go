package exec

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// remoteAggregate pushes partial aggregation down to the leaseholders of remote ranges, together with the filters,
// projections and small hash joins below the aggregate. The gateway aggregates its own ranges meanwhile.
//
//	remote spans → workers → results → merge
//	                            └ not pushed down, or no memory for more groups → fallbackSpans → scan
//
// The scan reads the fallback spans as ordinary rows, after all others. The workers run only while the aggregate is
// reading its input.
type remoteAggregate struct {
	aggregate *aggregate
	node      *plan.Aggregate
	nodes     []plan.Node // nodes between the scan and the aggregate, bottom up
	joins     []*hashJoin // the hash joins among them, top down
	scan      *scan
	below     []*measured      // the scan, followed by the operators of nodes
	partials  [][]*types.Bound // partial aggregates of each aggregate item
	reader    resultReader
	out       *vector.Batch

	begun         bool
	results       chan remoteResult // nil if no workers are running
	cancel        context.CancelFunc
	fallbackSpans []keySpan
}

// remoteResult is the result of the fragment for a span. If encoded is nil, the gateway must scan the span itself.
type remoteResult struct {
	span    keySpan
	encoded []byte
}

// maxRemoteWorkers is the number of ranges that an aggregate queries concurrently.
const maxRemoteWorkers = 8

// remoteAggregate prepares the pushdown of an aggregate. It returns nil if the aggregate cannot or should not be pushed
// down.
func (b *builder) remoteAggregate(n *plan.Aggregate, a *aggregate) *remoteAggregate {
	if a.ordered || len(n.GroupingSets) > 0 {
		return nil
	}
	d, input := &remoteAggregate{aggregate: a, node: n}, n.Input
	for ; canPushDown(input); input = input.Inputs()[0] {
		d.nodes, d.below = slices.Insert(d.nodes, 0, input), slices.Insert(d.below, 0, b.stats[input])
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
	d.reader.page, d.out = newRowStore(b.rt, ts), &vector.Batch{Columns: newVectors(ts)}
	d.scan.remoteAggregate = d
	return d
}

// isSmall reports whether the build sides of the joins are estimated to be small enough to broadcast.
func (d *remoteAggregate) isSmall() bool {
	return !slices.ContainsFunc(d.nodes, func(n plan.Node) bool {
		j, ok := n.(*plan.Join)
		return ok && j.Right.Estimated().Rows > maxBroadcastRows
	})
}

// begin starts the workers. It does so at most once after each Open.
func (d *remoteAggregate) begin(ctx context.Context) error {
	s := d.scan
	if d.begun || !s.pushDown {
		return nil
	}
	d.begun = true
	for _, j := range d.joins {
		if err := j.prepare(ctx); err != nil || j.spilled || j.drained {
			return err
		}
	}
	encoded := newFragment(s, d).marshal()
	if encoded == nil {
		return nil
	}
	var here, remote []keySpan
	for _, span := range s.ranges {
		for _, p := range s.rangeSpans(ctx, span) {
			if p.Local {
				here = append(here, keySpan{p.Key, p.EndKey})
			} else {
				remote = append(remote, keySpan{p.Key, p.EndKey})
			}
		}
	}
	s.fetcher.start(here, nil, lastPageRows)
	s.fetcher.stats() // reset the statistics before the workers share them
	ctx, d.cancel = context.WithCancel(ctx)
	spans := queueOf(remote)
	d.results = make(chan remoteResult)
	var workers sync.WaitGroup
	for range min(maxRemoteWorkers, len(remote)) {
		workers.Go(func() { d.runWorker(ctx, encoded, spans) })
	}
	go func() {
		workers.Wait()
		close(d.results)
	}()
	return nil
}

// runWorker takes spans from the queue, sends the encoded fragment to each span's leaseholder, and delivers the
// results. If a request fails, or the leaseholder returns plain rows instead of running the fragment, the worker gives
// up on pushdown. It then hands this span and all its later ones back to the gateway's scan, which runs into any
// lasting error itself and reports it.
func (d *remoteAggregate) runWorker(ctx context.Context, encoded []byte, spans <-chan keySpan) {
	rt := d.scan.rt
	f := fetcher{
		rt: rt, table: d.scan.node.Table, account: account{rt: rt}, fragment: encoded,
		sharedStats: d.scan.fetcher.stats(),
	}
	defer f.close()
	send := func(a remoteResult) bool {
		select {
		case d.results <- a:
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
				if !send(remoteResult{span: asked}) {
					return
				}
				break
			}
			if len(f.spans) > 0 {
				asked.end = f.spans[0].start
			}
			if f.fragmentResult != nil && !send(remoteResult{asked, f.fragmentResult}) {
				return
			}
		}
	}
}

// mergeResults merges the results that have arrived. If wait is set, it continues until all workers have finished.
func (d *remoteAggregate) mergeResults(ctx context.Context, wait bool) error {
	for d.results != nil {
		var next remoteResult
		var more bool
		if wait {
			next, more = <-d.results
		} else {
			select {
			case next, more = <-d.results:
			default:
				return nil
			}
		}
		if !more {
			d.results = nil
			d.cancel()
			return ctx.Err()
		}
		if next.encoded == nil || d.aggregate.sets[0].spill.active {
			d.fallbackSpans = append(d.fallbackSpans, next.span)
			continue
		}
		if err := d.merge(next.encoded); err != nil {
			return err
		}
	}
	return nil
}

func (d *remoteAggregate) merge(raw []byte) error {
	if err := d.reader.start(raw); err != nil {
		return err
	}
	if len(d.reader.rowCounts) != len(d.below) {
		return damagedResult()
	}
	for i, m := range d.below {
		m.Rows += d.reader.rowCounts[i]
	}
	d.scan.grouped = true
	for len(d.reader.chunks) > 0 {
		if err := d.reader.next(d.out); err != nil {
			return err
		}
		if err := d.aggregate.merge(d.out); err != nil {
			return err
		}
	}
	return nil
}

// scanFallbackSpans restarts the scan on the spans that were not aggregated remotely. It returns false if there are
// none.
func (d *remoteAggregate) scanFallbackSpans() bool {
	if len(d.fallbackSpans) == 0 {
		return false
	}
	slices.SortFunc(d.fallbackSpans, func(a, b keySpan) int { return bytes.Compare(a.start, b.start) })
	d.scan.fetcher.start(d.fallbackSpans, nil, lastPageRows)
	for _, j := range d.joins {
		j.drained = false
	}
	d.fallbackSpans = nil
	return true
}

// stop cancels the workers, waits for them, and discards their results.
func (d *remoteAggregate) stop() {
	if d == nil {
		return
	}
	if d.results != nil {
		d.cancel()
		for range d.results {
		}
	}
	d.begun, d.results, d.fallbackSpans = false, nil, nil
}
