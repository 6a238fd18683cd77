package exec

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
)

// readsMany reports whether a scan is expected to read enough rows to justify sending a fragment.
func readsMany(n *plan.Scan) bool { return n.Cost-n.Startup >= firstPageRows }

// shouldPushDown reports whether the scan is large, takes no locks, and reads a range that another node serves.
func (s *scan) shouldPushDown(ctx context.Context) bool {
	n := s.node
	return s.rt.env.RangeSpans != nil && n.Lock.Strength == kvpb.LockNone && readsMany(n) &&
		slices.ContainsFunc(s.ranges, func(span keySpan) bool {
			return slices.ContainsFunc(s.rt.rangeSpans(ctx, span), func(p RangeSpan) bool { return !p.Local })
		})
}

// rangeSpans splits a span at range boundaries. A point lookup always counts as local.
func (rt *runtime) rangeSpans(ctx context.Context, span keySpan) []RangeSpan {
	if span.end == nil {
		return []RangeSpan{{Span: kvpb.Span{Key: span.start}, Local: true}}
	}
	return rt.env.RangeSpans(ctx, kvpb.Span{Key: span.start, EndKey: span.end})
}

// fragment returns the encoded fragment for the leaseholders to run on the scan's rows, or nil if there is none. A scan
// that has no filter and reads most columns gains nothing from pushdown.
func (s *scan) fragment() []byte {
	n := s.node
	if !s.pushDown || (len(n.Filter)+len(s.bloomFilters) == 0 && 2*len(n.Columns) > len(n.Table.Columns)) {
		return nil
	}
	return newFragment(s).marshal()
}

// describePushdown lists, for EXPLAIN, the steps that run on the leaseholders.
func (s *scan) describePushdown() string {
	fitsInFragment := func(f bloomFilter) bool { return len(f.Words) <= maxBloomFilterBytes }
	var steps []string
	if len(s.filter) > 0 {
		steps = append(steps, "Filter")
	}
	if slices.ContainsFunc(s.bloomFilters, fitsInFragment) {
		steps = append(steps, "Join Keys")
	}
	return cmp.Or(strings.Join(steps, ", "), "Columns")
}

// Distribution returns the name-value pairs that EXPLAIN (DISTSQL) shows for a plan node: which nodes serve its ranges,
// and what they can run. The query must not have been opened, and parents must be described before their inputs.
func (q *Query) Distribution(ctx context.Context, n plan.Node) (lines [][2]string) {
	m := q.prepared.stats[n]
	if m == nil || m.rt.env.RangeSpans == nil {
		return nil
	}
	if m.gather != nil {
		if nodes := m.gather.describe(ctx); nodes != "" {
			lines = append(lines, [2]string{"Planned on Nodes", nodes})
		}
	}
	var layout *rowenc.Layout
	switch op := m.op.(type) {
	case *lookupJoin:
		layout = op.layout
	case *indexJoin:
		layout = op.layout
	case *scan:
		layout = op.layout
		if readsMany(op.node) && op.node.Lock.Strength == kvpb.LockNone && newFragment(op) != nil {
			lines = append(lines, [2]string{"Planned at Leaseholders", op.describePushdown()})
		}
	default:
		return lines
	}
	ranges := map[kvpb.NodeID]int{}
	index := kvpb.Span{Key: layout.Prefix(), EndKey: keys.PrefixEnd(layout.Prefix())}
	for _, p := range m.rt.env.RangeSpans(ctx, index) {
		ranges[p.Node]++
	}
	var places []string
	for _, node := range slices.Sorted(maps.Keys(ranges)) {
		if node == 0 {
			places = append(places, fmt.Sprintf("%d with unknown leaseholder", ranges[node]))
		} else {
			places = append(places, fmt.Sprintf("%d on node %d", ranges[node], node))
		}
	}
	return slices.Insert(lines, 0, [2]string{"Ranges", strings.Join(places, ", ")})
}
