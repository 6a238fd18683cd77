package exec

import (
	"context"
	goruntime "runtime"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// A long scan whose row order does not matter reads several ranges, or parts of ranges, in parallel. Copies of the scan
// take spans from a shared queue, and all of them fill the batches of its scanAhead.

// allowAnyOrder tells the scans and lookups that feed a node that all of the node's rows will be read, and that their
// order does not matter.
func (b *builder) allowAnyOrder(n plan.Node) {
	switch n := n.(type) {
	case *plan.Scan:
		b.stats[n].op.(*scan).anyOrder = !b.volatile && n.Cost-n.Startup >= minBloomFilterRows
	case *plan.LookupJoin:
		b.stats[n].op.(*lookupJoin).anyOrder = !b.volatile
		b.allowAnyOrder(n.Input)
	case *plan.IndexJoin:
		b.stats[n].op.(*indexJoin).anyOrder = !b.volatile && n.Lock.Strength == kvpb.LockNone
		b.allowAnyOrder(n.Input)
	case *plan.Project, *plan.Filter:
		b.allowAnyOrder(n.Inputs()[0])
	case *plan.Join:
		if n.Method != plan.Merge { // Other joins may keep the order of their input, but do not need it.
			b.allowAnyOrder(n.Left)
		}
	}
}

// isOrderSensitive reports whether the order of the rows may affect an aggregate's result.
func isOrderSensitive(n plan.AggregateItem) bool { return partialsOf(n.Function) == nil }

const (
	// readerBytes is the memory that must be available for each parallel reader.
	readerBytes = 8 * pageBytes
	// A scan reads up to fewReaders spans concurrently, or one for every second processor if that is more.
	fewReaders = 8
)

// parallelize distributes the scan's spans among parallel readers, if that is worthwhile.
func (s *scan) parallelize(ctx context.Context) error {
	if !s.anyOrder || s.rt.env.RangeSpans == nil || len(s.fetcher.spans) > maxScans || !s.canReadAhead() {
		return nil
	}
	var parts []keySpan
	for _, span := range s.fetcher.spans {
		for _, p := range s.rt.rangeSpans(ctx, span) {
			parts = append(parts, keySpan{p.Key, p.EndKey})
		}
	}
	if !s.pushDown {
		parts = s.subdivide(parts)
	}
	wantedBytes := int64(multicore.Workers(fewReaders, 2)) * readerBytes
	readers := min(len(parts), int(s.rt.env.Memory.Available(wantedBytes)/readerBytes))
	if !s.pushDown {
		readers = min(readers, goruntime.GOMAXPROCS(0))
	}
	if readers < 2 || (len(parts) == len(s.ranges) && s.assigned == nil) {
		return nil
	}
	whole := *s.node
	whole.Spans, whole.Search, whole.Nearest = nil, nil, nil
	for range readers - 1 {
		op, _, err := (&builder{rt: s.rt}).scan(&whole)
		if err != nil {
			return err
		}
		helper := op.(*scan)
		helper.left, helper.bloomFilters = -1, slices.Clip(s.bloomFilters)
		helper.fetcher.fragment, helper.fetcher.sharedStats = s.fetcher.fragment, s.fetcher.stats()
		helper.fetcher.cache.use = s.fetcher.cache.use
		if helper.canReadAhead() {
			s.ahead.helpers = append(s.ahead.helpers, helper)
		}
	}
	s.ahead.parts, s.readers = queueOf(parts), 1+len(s.ahead.helpers)
	s.fetcher.start(nil, nil, 0)
	return nil
}

// A parallel scan that is expected to read at least minSubdivideRows rows splits its ranges into smaller spans, unless
// it already has spansPerReader spans for each processor. With only a few large spans, some readers would finish long
// before the others.
const (
	minSubdivideRows = 100 * vector.Size
	spansPerReader   = 4
)

// subdivide splits local spans at the keys that Env.SplitKeys suggests.
func (s *scan) subdivide(parts []keySpan) (smaller []keySpan) {
	if s.rt.env.SplitKeys == nil || s.node.Cost-s.node.Startup < minSubdivideRows ||
		len(parts) >= spansPerReader*goruntime.GOMAXPROCS(0) {
		return parts
	}
	for _, p := range parts {
		if p.end != nil {
			for _, at := range s.rt.env.SplitKeys(p.start, p.end) {
				smaller, p.start = append(smaller, keySpan{p.start, at}), at
			}
		}
		smaller = append(smaller, p)
	}
	return smaller
}

// queueOf returns a closed channel that contains the spans.
func queueOf(spans []keySpan) <-chan keySpan {
	queue := make(chan keySpan, len(spans))
	for _, span := range spans {
		queue <- span
	}
	close(queue)
	return queue
}

// readParts fills out with the next batch, like read. When the scan's current span is exhausted, it takes another from
// the queue parts, which the readers of a parallel scan share. parts is nil if the scan is not parallel.
func (s *scan) readParts(ctx context.Context, out *scanned, parts <-chan keySpan) (more bool, err error) {
	for {
		if more, err = s.read(ctx, out); more || err != nil || parts == nil {
			return more, err
		}
		next, ok := <-parts
		if !ok {
			return false, nil
		}
		s.fetcher.start([]keySpan{next}, nil, lastPageRows)
	}
}
