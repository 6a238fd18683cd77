package exec

import (
	"context"
	goruntime "runtime"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/vector"
)

// A long scan whose rows may come in any order reads several ranges, or parts of them, at the same
// time: copies of it take one after the other, and all fill the batches of its scanAhead.

// inAnyOrder tells the scan and the look-ups that feed a node that all rows of the node are going to
// be read, and that their order doesn't matter.
func (b *builder) inAnyOrder(n plan.Node) {
	switch n := n.(type) {
	case *plan.Scan:
		b.stats[n].op.(*scan).anyOrder = !b.volatile && n.Cost-n.Startup >= minSievedRows
	case *plan.LookupJoin:
		b.stats[n].op.(*lookupJoin).anyOrder = !b.volatile && n.Lock.Strength == kvpb.LockNone
		b.inAnyOrder(n.Input)
	case *plan.IndexJoin:
		b.stats[n].op.(*indexJoin).anyOrder = !b.volatile && n.Lock.Strength == kvpb.LockNone
		b.inAnyOrder(n.Input)
	case *plan.Project, *plan.Filter:
		b.inAnyOrder(n.Inputs()[0])
	case *plan.Join:
		if n.Method != plan.Merge {
			b.inAnyOrder(n.Left)
		}
	}
}

// mindsOrder reports whether the order of its rows may show in an aggregate's result.
func mindsOrder(n plan.AggregateItem) bool { return partialsOf(n.Function) == nil }

// readerBytes is the memory that must be there for each reader.
const readerBytes = 8 * pageBytes

// share divides what the scan is to read among it and copies of it, if that is worth it.
func (s *scan) share(ctx context.Context) error {
	if !s.anyOrder || s.rt.env.Parts == nil || len(s.fetcher.spans) > maxScans || !s.canReadAhead() {
		return nil
	}
	var parts []keySpan
	for _, span := range s.fetcher.spans {
		for _, p := range s.parts(ctx, span) {
			parts = append(parts, keySpan{p.Key, p.EndKey})
		}
	}
	if !s.asksOthers {
		parts = s.cut(parts)
	}
	readers := min(len(parts), int(s.rt.env.Memory.available(maxAskers*readerBytes)/readerBytes))
	if !s.asksOthers {
		readers = min(readers, goruntime.GOMAXPROCS(0))
	}
	if readers < 2 || len(parts) == len(s.ranges) {
		return nil
	}
	whole := *s.node
	whole.Spans = nil
	for range readers - 1 {
		op, _, err := (&builder{rt: s.rt}).scan(&whole)
		if err != nil {
			return err
		}
		helper := op.(*scan)
		helper.left, helper.sieves = -1, slices.Clip(s.sieves)
		helper.fetcher.program, helper.fetcher.counts = s.fetcher.program, s.fetcher.ofExecution()
		if helper.canReadAhead() {
			s.ahead.helpers = append(s.ahead.helpers, helper)
		}
	}
	s.ahead.parts, s.readers = queueOf(parts), 1+len(s.ahead.helpers)
	s.fetcher.start(nil, nil, 0)
	return nil
}

// A scan of minCutRows and more cuts ranges where it has fewer than partsAReader: else some readers
// would be done long before the others.
const (
	minCutRows   = 100 * vector.Size
	partsAReader = 4
)

// cut divides parts that this node serves further.
func (s *scan) cut(parts []keySpan) (smaller []keySpan) {
	if s.rt.env.Cuts == nil || s.node.Cost-s.node.Startup < minCutRows ||
		len(parts) >= partsAReader*goruntime.GOMAXPROCS(0) {
		return parts
	}
	for _, p := range parts {
		if p.end != nil {
			for _, at := range s.rt.env.Cuts(p.start, p.end) {
				smaller, p.start = append(smaller, keySpan{p.start, at}), at
			}
		}
		smaller = append(smaller, p)
	}
	return smaller
}

// queueOf returns a closed channel that has the spans.
func queueOf(spans []keySpan) <-chan keySpan {
	queue := make(chan keySpan, len(spans))
	for _, span := range spans {
		queue <- span
	}
	close(queue)
	return queue
}

// readParts is read that goes on with the next of some parts; nil: there are none.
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
