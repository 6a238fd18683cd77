package exec

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// nearestSearch is a compiled plan.Nearest. It feeds its scan with rows that are farther and farther away, and watches
// which of them pass the scan's filter. If the index runs out of rows first, the scan reads the rest of the table, so a
// LIMIT is always filled if the table has enough matching rows.
type nearestSearch struct {
	scan                           *scan
	node                           *plan.Nearest
	index                          *access.Index
	value, distance, count, offset scalar
	radius                         scalar // may be nil

	// The following fields describe one execution.
	reader *postingReader
	target types.Datum
	wanted int
	// distances has the distances of the rows that have passed the filter.
	distances []float64
	// returned has the rows that the scan was given.
	returned map[string]struct{}
	// candidates yields more rows, some of which may have been returned already. It reports false if only a scan of the
	// rest of the table can continue the search.
	candidates func(context.Context) (rows []string, ok bool, err error)
	// complete reports whether the rows so far include the wanted ones.
	complete func() bool
	done     bool
}

// maxNearestRows is the number of rows after which a nearest-neighbor search reads the rest of the table instead.
const maxNearestRows = 100_000

func (b *builder) nearestSearch(op *scan, s schema) (_ *nearestSearch, err error) {
	n := op.node.Nearest
	if n == nil {
		return nil, nil
	}
	x := &nearestSearch{scan: op, node: n, index: access.NewIndex(op.node.Table, n.Index)}
	if x.value, err = b.scalar(n.Value, nil); err != nil {
		return nil, err
	}
	if x.distance, err = b.scalar(n.Distance, s); err != nil {
		return nil, err
	}
	if n.Radius != nil {
		x.radius, err = b.scalar(n.Radius, nil)
		if err != nil {
			return nil, err
		}
	}
	if x.count, err = b.scalar(n.Count, nil); err == nil && n.Offset != nil {
		x.offset, err = b.scalar(n.Offset, nil)
	}
	return x, err
}

// begin returns the source of the scan's rows, or nil if the scan must read the whole table.
func (x *nearestSearch) begin() (pageSource, error) {
	count, err := evalOne(x.count)
	offset := types.DNull
	if err == nil && x.offset != nil {
		offset, err = evalOne(x.offset)
	}
	if err == nil {
		x.target, err = evalOne(x.value)
	}
	if err != nil || count.Null || x.target.Null || max(count.I, offset.I) > maxNearestRows {
		return nil, err
	}
	x.wanted = int(max(count.I, 1))
	if !offset.Null {
		x.wanted += int(max(offset.I, 0))
	}
	x.reader, x.distances, x.returned, x.done = newPostingReader(&x.scan.fetcher), nil, map[string]struct{}{}, false
	if access.MethodOf(x.node.Index).IsVector() {
		v := &vectorSearch{nearestSearch: x}
		v.partitions, err = x.index.SearchVectors(x.scan.rt.env.Types, x.target, x.wanted)
		if v.partitions == nil {
			return nil, err
		}
		x.candidates, x.complete = v.next, func() bool { return v.finished }
	} else {
		r := &radiusSearch{nearestSearch: x, rank: x.index.Ranker(x.node.Position, x.target), reach: x.reach()}
		x.candidates, x.complete = r.next, func() bool { return min(x.farthestWanted(), r.reach) < r.cleared() }
	}
	return &selectedRows{spans: x, fetcher: &x.scan.fetcher, reader: x.reader}, nil
}

// reach returns a distance beyond which no row passes the scan's filter.
func (x *nearestSearch) reach() float64 {
	if x.radius != nil {
		radius, err := evalOne(x.radius)
		if err == nil && !radius.Null && radius.Float() >= 0 { // Otherwise the filter decides, or reports the error.
			return 1.01*radius.Float() + 1e-6 // The filter may measure on a spheroid, and the order on a sphere.
		}
	}
	return math.Inf(1)
}

// found records the distances of rows that have passed the scan's filter.
func (x *nearestSearch) found(b *vector.Batch) error {
	if x.done {
		return nil
	}
	v, err := x.distance.eval(b, rowsOf(b))
	if err != nil {
		return err
	}
	for n := range b.Length {
		if d := distanceAsFloat(v.Type, v.Datum(b.Row(n))); !math.IsNaN(d) {
			x.distances = append(x.distances, d)
		}
	}
	return nil
}

// distanceAsFloat converts a distance to the unit of access.Index.Within. NULL becomes NaN.
func distanceAsFloat(t *types.T, d types.Datum) float64 {
	switch {
	case d.Null:
		return math.NaN()
	case t.Family == types.FloatFamily:
		return d.Float()
	case t.Family == types.IntervalFamily:
		const microsPerDay = 24 * 60 * 60 * 1e6
		return float64(d.Interval().Days)*microsPerDay + float64(d.Interval().Micros)
	}
	return float64(d.I)
}

// farthestWanted returns the largest distance among the nearest rows so far, or infinity if there are too few.
func (x *nearestSearch) farthestWanted() float64 {
	if len(x.distances) < x.wanted {
		return math.Inf(1)
	}
	slices.Sort(x.distances)
	x.distances = x.distances[:x.wanted]
	return x.distances[x.wanted-1]
}

func (x *nearestSearch) nextSpans(ctx context.Context) ([]keySpan, error) {
	prefix := x.scan.layout.Prefix()
	for !x.done && !x.complete() {
		rows, ok, err := x.candidates(ctx)
		if err != nil {
			return nil, err
		}
		rows = slices.DeleteFunc(rows, func(row string) bool { _, seen := x.returned[row]; return seen })
		if !ok || len(x.returned)+len(rows) > maxNearestRows ||
			!x.reader.account.tryGrow(int64(len(rows))*2*postingOverhead) {
			x.done = true
			return spansExcept(prefix, slices.Sorted(maps.Keys(x.returned))), nil
		}
		for _, row := range rows {
			x.returned[row] = struct{}{}
		}
		if len(rows) > 0 {
			return pointSpans(prefix, rows), nil
		}
	}
	return nil, nil
}

// spansExcept returns spans that cover a primary index, except for some rows, which must be sorted.
func spansExcept(prefix []byte, rows []string) (spans []keySpan) {
	if invariants.Enabled && !slices.IsSorted(rows) {
		invariants.Violated("the rows that a scan omits are not sorted")
	}
	start := prefix
	for _, row := range pointSpans(prefix, rows) {
		spans, start = append(spans, keySpan{start, row.start}), keys.Next(row.start)
	}
	return append(spans, keySpan{start, keys.PrefixEnd(prefix)})
}

// radiusSearch finds the nearest rows exactly, by searching within a growing radius. If the entries bound the distances
// of their rows, it fetches the most promising rows first, and most others not at all.
type radiusSearch struct {
	*nearestSearch
	rank func(key []byte) float64 // may be nil
	// All rows within the radius searched have been returned, or are in pool, which is sorted.
	searched, reach float64
	pool            []rankedRow
}

// cleared returns the distance below which all rows have been returned.
func (s *radiusSearch) cleared() float64 {
	if len(s.pool) > 0 {
		return min(s.searched, s.pool[0].distance)
	}
	return s.searched
}

func (s *radiusSearch) next(ctx context.Context) (rows []string, ok bool, err error) {
	farthest := s.farthestWanted()
	n := sort.Search(len(s.pool), func(i int) bool { return s.pool[i].distance > min(farthest, s.reach) })
	if n > 0 && (n+len(s.distances) >= s.wanted || s.searched > s.reach) {
		n = min(n, max(s.wanted+2, len(s.returned)))
		for _, r := range s.pool[:n] {
			rows = append(rows, r.row)
		}
		s.pool = s.pool[n:]
		slices.Sort(rows)
		return slices.Compact(rows), true, nil
	}
	// Once there are enough rows, one more search up to the farthest of them finds any that are nearer or as near.
	position, operand := s.node.Position, s.node.Value.Type()
	if math.IsInf(farthest, 1) {
		farthest = s.index.Widen(position, operand, s.target, s.searched)
	}
	s.searched = math.Nextafter(min(farthest, s.reach), math.Inf(1))
	if math.IsInf(s.searched, 1) {
		return nil, false, nil
	}
	q, err := s.index.Within(s.scan.rt.env.Types, position, operand, s.target, s.searched)
	if err != nil || q.Kind == access.Everything {
		return nil, false, err
	}
	if s.rank != nil {
		ok, err = s.fillPool(ctx, postingSpansOf(q.Spans))
		return nil, ok, err
	}
	p := s.reader.postingsOf(q)
	list := p.buffer()
	for list.horizon != endOfRows && !list.abandoned && err == nil {
		err = p.advance(ctx, "", lastPageRows)
	}
	return list.rows, !list.abandoned, err
}

// fillPool replaces the pool with the rows of some spans. It reports false if they do not fit in memory.
func (s *radiusSearch) fillPool(ctx context.Context, spans []postingSpan) (fits bool, err error) {
	s.pool, fits = s.pool[:0], true
	for batch := 4 * firstPostings; len(spans) > 0 && fits && err == nil; batch = min(4*batch, lastPageRows) {
		bytes := 0
		spans, err = s.reader.read(ctx, spans, batch, func(_ int, row, _ []byte) error {
			if _, seen := s.returned[string(row)]; !seen {
				s.pool = append(s.pool, rankedRow{s.reader.strings.Make(row), s.rank(s.reader.key)})
				bytes += len(row) + 2*postingOverhead
			}
			return nil
		})
		fits = s.reader.account.tryGrow(int64(bytes))
	}
	slices.SortFunc(s.pool, func(a, b rankedRow) int { return cmp.Compare(a.distance, b.distance) })
	return fits, err
}
