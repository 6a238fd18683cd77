package exec

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec/scancache"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// scan reads spans of an index, filters the entries and decodes the requested columns.
type scan struct {
	rt         *runtime
	node       *plan.Scan
	layout     *rowenc.Layout
	decoder    *rowDecoder
	spans      []indexSpan
	filter     []scalar
	gate       gate
	filterOn   [][]int // the columns that each condition of filter uses
	entries    *rowenc.Page
	decoded    []bool // which columns of the current entries have been decoded
	fetcher    fetcher
	page       []kvpb.KeyValue
	left       int64 // rows that may still be returned, or -1 for no limit
	goal       rowGoal
	offset     *rowLimit // a limit whose OFFSET the scan skips, or nil
	types      []*types.T
	scratch    []types.Datum
	ranges     []keySpan
	assigned   []keySpan // if set, this node's part of a distributed scan, which replaces the spans of node
	remoteRows resultReader
	wanted     []catalog.ColumnID
	// cached takes the place of page for entries in the scan cache. packed has their decoded columns, as far as those
	// are cached too, and cachedPage is a buffer for the entries from which the others are decoded.
	cached     segmentRange
	packed     []*scancache.Column
	cachedPage []kvpb.KeyValue
	cachedRows int                               // the size of the next batch of cached, which grows like a page
	uncached   kvpb.Span                         // the span of a scan that is too small for the cache, if any
	repeats    struct{ execution, count uint64 } // see mayReadMany
	// pushDown is set if the scan is large and other nodes serve some of its ranges.
	pushDown     bool
	anyOrder     bool          // see allowAnyOrder
	bloomFilters []bloomFilter // added by hash joins above, between Open and the first Next
	skipping     bool          // rows of the OFFSET may be left, which rules out read-ahead
	begun        bool          // Next was called since Open
	// error that the filter raised for a row; reported after the rows before it have been returned
	failure error
	readers int      // the number of parallel readers, for EXPLAIN
	batch   *scanned // the batch that Next returns without read-ahead
	ahead   scanAhead
	short   shortScan
	// projection is the Project directly above, if there is one. Read-ahead goroutines evaluate its items too.
	projection *plan.Project
	// search and nearest are the compiled forms of the node's fields, or nil.
	search  *searchCondition
	nearest *nearestSearch
	// source, if set, supplies the pages of this execution in place of fetcher.
	source pageSource
}

// A pageSource supplies the entries of a scan that does not simply read a list of spans in order.
type pageSource interface {
	// nextPage returns the next entries, which are valid until the next call. It returns none at the end.
	nextPage(ctx context.Context) ([]kvpb.KeyValue, error)
	close()
}

// scanned is an output batch of a scan, together with its buffers.
type scanned struct {
	vector.Batch
	columns  []*vector.Vector
	selected []int32
	// items are the expressions of the scan's projection, compiled for this batch. computed holds their values.
	items    []scalar
	computed []*vector.Vector
}

func newScanned(ts []*types.T) *scanned { return &scanned{columns: newVectors(ts)} }

// tableSchema returns the schema of some columns of a table, and their catalog IDs.
func tableSchema(t *catalog.Table, columns []plan.TableColumn) (schema, []catalog.ColumnID) {
	s := make(schema, len(columns))
	ids := make([]catalog.ColumnID, len(columns))
	for i, c := range columns {
		s[i] = column{c.ID, t.Column(c.Column).Type}
		ids[i] = c.Column
	}
	return s, ids
}

func (b *builder) scan(n *plan.Scan) (Operator, schema, error) {
	s, wanted := tableSchema(n.Table, n.Columns)
	op := &scan{rt: b.rt, node: n, goal: b.goal, layout: rowenc.NewLayout(n.Table, n.Index), types: s.types()}
	op.wanted = wanted
	var err error
	if op.decoder, err = b.rt.newDecoder(op.layout, wanted); err != nil {
		return nil, nil, err
	}
	if op.spans, err = b.spans(n.Spans); err != nil {
		return nil, nil, err
	}
	if op.filter, err = b.conditions(n.Filter, s); err != nil {
		return nil, nil, err
	}
	if op.gate, err = b.scanGate(n, op.filter, s); err != nil {
		return nil, nil, err
	}
	for _, condition := range n.Filter {
		var on []int
		for _, id := range plan.ColumnIDsOf(condition) {
			if i := s.find(id); i >= 0 {
				on = append(on, i)
			}
		}
		op.filterOn = append(op.filterOn, on)
	}
	if op.search, err = b.searchCondition(n.Table, n.Search); err != nil {
		return nil, nil, err
	}
	if op.nearest, err = b.nearestSearch(op, s); err != nil {
		return nil, nil, err
	}
	op.entries, op.decoded = op.decoder.NewPage(), make([]bool, len(s))
	op.batch = newScanned(op.types)
	op.remoteRows.page = newRowStore(b.rt, op.types)
	op.fetcher = fetcher{rt: b.rt, table: n.Table, reverse: n.Reverse, lock: n.Lock, account: account{rt: b.rt}}
	op.fetcher.sequential = isSequential(n)
	if n.Lock.Strength != kvpb.LockNone {
		op.fetcher.pace, op.fetcher.revisions = b.lockingPace(), b.revisions
	}
	op.fetcher.statementRows, op.fetcher.filtered, op.fetcher.hedged = true, len(n.Filter) > 0, b.hedged
	if n.Lock.Strength != kvpb.LockNone && n.Index.ID != n.Table.Primary.ID {
		return nil, nil, internalf("a scan of the secondary index %q cannot lock rows", n.Index.Name)
	}
	return op, s, nil
}

func newVectors(ts []*types.T) []*vector.Vector {
	vectors := make([]*vector.Vector, len(ts))
	slab := make([]vector.Vector, len(ts))
	for i, t := range ts {
		slab[i].Type = t
		vectors[i] = &slab[i]
	}
	return vectors
}

// prepareVectors prepares each vector to hold n values.
func prepareVectors(vectors []*vector.Vector, n int) {
	for _, v := range vectors {
		v.Prepare(v.Type, n)
	}
}

func (s *scan) Open(ctx context.Context) error {
	if err := s.rt.env.audit(s.node.Table, catalog.ReadAccess); err != nil {
		return err
	}
	s.endAhead()
	s.page, s.cached, s.remoteRows.chunks, s.failure = nil, segmentRange{}, nil, nil
	s.left = -1
	if s.node.Limit > 0 {
		s.left = s.node.Limit
	}
	s.closeSource()
	if isClosed, err := s.gate.isClosed(); isClosed || err != nil {
		s.left, s.begun, s.ranges = 0, true, s.ranges[:0]
		return err
	}
	var err error
	if s.ranges, err = s.appendSpans(s.ranges[:0]); err != nil {
		if isRowError(err) { // It is raised only if a row is needed, which an empty input of a join can prevent.
			s.failure, s.begun, s.ranges, err = err, true, s.ranges[:0], nil
		}
		return err
	}
	first := s.node.LimitHint
	if s.left > 0 && len(s.filter) == 0 {
		first = s.left
	} else if expected := s.goal.firstPage(s.node); expected > 0 {
		first = expected
	}
	if first > 0 && s.node.Lock == (plan.Locking{Wait: kvpb.WaitSkip}) {
		first += otherWorkers
	}
	if err := s.chooseSource(first); err != nil {
		return err
	}
	s.count()
	needsFew := s.fetcher.batched != nil && first > 0 && first <= batchedPageRows
	s.pushDown = !needsFew && s.shouldPushDown(ctx)
	s.bloomFilters, s.begun = nil, false
	s.skipping = s.offset != nil && s.source == nil && !s.pushDown
	s.fetcher.cache.use = s.cacheUse(first)
	page := first
	if s.goal.limit != nil {
		page = s.goal.atFirst(first)
	}
	s.fetcher.start(s.ranges, nil, page)
	s.cachedRows = int(min(cmp.Or(page, vector.Size), vector.Size))
	if s.short.sole {
		return s.openSole(ctx, first)
	}
	if batched := s.fetcher.batched; batched != nil && !s.pushDown && s.fetcher.cache.use != cacheScans {
		return batched.prepare(ctx, first)
	}
	return nil
}

// otherWorkers is the number of additional candidates that SKIP LOCKED fetches at first, because others have probably
// locked some.
const otherWorkers = 8

// isSequential reports whether a scan reads the whole primary index.
func isSequential(n *plan.Scan) bool {
	return n.Search == nil && n.Nearest == nil && n.Spans == nil && n.Index.ID == n.Table.Primary.ID
}

// count records the scan for the statistics views.
func (s *scan) count() {
	switch n, env := s.node, s.rt.env; {
	case s.assigned != nil: // The gateway has counted it.
	case n.Search != nil:
		countSearch(env, n.Search)
	case n.Nearest != nil:
		env.countScans(n.Nearest.Index.OID, 1)
	case isSequential(n):
		env.countScans(n.Table.ID, 1)
	default:
		env.countScans(n.Index.OID, 1)
	}
}

func countSearch(env *Env, s *plan.Search) {
	if s.Parts == nil {
		env.countScans(s.Index.OID, 1)
	}
	for _, part := range s.Parts {
		countSearch(env, part)
	}
}

// appendSpans appends the keys to read, in reading order, to an empty slice.
func (s *scan) appendSpans(spans []keySpan) (_ []keySpan, err error) {
	if s.assigned != nil {
		return append(spans, s.assigned...), nil
	}
	if s.node.Spans == nil {
		spans, err = new(indexSpan).appendKeySpans(spans, s.layout, &s.scratch)
	}
	for i := 0; i < len(s.spans) && err == nil; i++ {
		spans, err = s.spans[i].appendKeySpans(spans, s.layout, &s.scratch)
	}
	spans = mergeSpans(spans)
	if s.node.Reverse {
		slices.Reverse(spans)
	}
	return spans, err
}

// chooseSource sets s.source and empties s.ranges if the scan searches an inverted index or merges shards. first is the
// expected number of rows, or 0.
func (s *scan) chooseSource(first int64) (err error) {
	switch {
	case s.search != nil:
		s.source, err = s.beginSearch()
	case s.nearest != nil:
		s.source, err = s.nearest.begin()
	case s.node.Index.Shards > 0 && !s.anyOrder && s.assigned == nil:
		s.source = s.mergeShards(first)
	}
	if s.source != nil {
		s.ranges = s.ranges[:0]
	}
	return err
}

func (s *scan) closeSource() {
	if s.source != nil {
		s.source.close()
		s.source = nil
	}
}

func (s *scan) nextPage(ctx context.Context) ([]kvpb.KeyValue, error) {
	if s.source != nil {
		return s.source.nextPage(ctx)
	}
	return s.fetcher.next(ctx)
}

// fewEntries is the number of entries up to which rows are decoded whole, because lazy decoding would not pay off.
const fewEntries = 8

// decode decodes and filters the next n entries of the page into a batch. If the filter fails, the batch ends before
// the failing entry and s.failure is set.
func (s *scan) decode(out *scanned, n int) error {
	if n > fewEntries || (len(s.filter) > 0 && s.decoder.HasLarge(s.page[:n])) {
		prepareVectors(out.columns, n)
		out.Batch = vector.Batch{Columns: out.columns, Length: n}
		r, err := rows{n: n}, s.entries.Locate(s.page[:n], nil)
		if err == nil {
			r, err = s.decodeSelected(out, r, func(i int, r rows) error {
				return s.entries.Column(i, out.columns[i], r.selection, r.n)
			})
		}
		if err == nil || !isRowError(err) {
			out.Length, out.Selection = r.n, r.selection
			return err
		}
	}
	return s.decodeEach(out, s.page[:n])
}

// decodeEach is like decode, but decodes all columns of all entries before it filters them.
func (s *scan) decodeEach(out *scanned, entries []kvpb.KeyValue) error {
	n := len(entries)
	prepareVectors(out.columns, n)
	out.Batch = vector.Batch{Columns: out.columns, Length: n}
	for i := range entries {
		if err := s.decoder.Prefetch(entries[i:]); err != nil {
			return err
		}
		if err := s.decoder.DecodeTo(entries[i].Key, entries[i].Value, out.columns, i); err != nil {
			return err
		}
	}
	var r rows
	r, out.selected, s.failure = selectUntilError(s.filter, &out.Batch, rows{n: n}, out.selected)
	out.Length, out.Selection = r.n, r.selection
	return nil
}

// decodeSelected filters the index entries r and decodes their columns lazily. It decodes a column just before the
// first condition or Bloom filter that needs it, and only for the entries that have passed so far. The remaining
// columns are decoded last, for the entries that passed everything. decode decodes column i for some entries.
func (s *scan) decodeSelected(out *scanned, r rows, decode func(i int, r rows) error) (rows, error) {
	clear(s.decoded)
	column := func(i int) error {
		if s.decoded[i] || r.n == 0 {
			return nil
		}
		s.decoded[i] = true
		return decode(i, r)
	}
	for k := range s.filter {
		for _, i := range s.filterOn[k] {
			if err := column(i); err != nil {
				return r, err
			}
		}
		var err error
		if r, out.selected, err = selectTrue(s.filter[k:k+1], &out.Batch, r, out.selected); err != nil {
			return r, err
		}
	}
	for k := range s.bloomFilters {
		bloom, before := &s.bloomFilters[k], r.n
		if err := column(bloom.Column); err != nil {
			return r, err
		}
		r, out.selected = bloom.apply(out.columns[bloom.Column], r, out.selected)
		if s.rt.env.Statistics {
			s.fetcher.stats().bloomDropped.Add(int64(before - r.n))
		}
	}
	passed := r.n
	if s.skipping && r.selection != nil {
		r.selection = r.selection[min(int64(r.n), s.offset.skip):r.n]
		r.n = len(r.selection)
	}
	for i := range out.columns {
		if err := column(i); err != nil {
			return r, err
		}
	}
	if s.skipping && r.selection != nil { // Only now, because an error makes the caller decode the entries again.
		s.skip(passed)
	}
	return r, nil
}

func (s *scan) Next(ctx context.Context) (*vector.Batch, error) {
	if !s.begun {
		s.begun, s.fetcher.fragment = true, s.fragment()
		if err := s.parallelize(ctx); err != nil {
			return nil, err
		}
	}
	out, err := s.next(ctx)
	if out == nil || err != nil {
		return nil, err
	}
	return &out.Batch, nil
}

// read fills out with the next batch. It returns false at the end.
func (s *scan) read(ctx context.Context, out *scanned) (more bool, err error) {
	for s.left != 0 {
		if s.failure != nil {
			return false, s.failure
		}
		if len(s.remoteRows.chunks) > 0 {
			return true, s.readFragmentResult(ctx, out)
		}
		if s.cached.first < s.cached.end {
			if s.fetcher.hedged.isOverBudget() {
				return false, errOverBudget
			}
			if err := s.decodeCached(out); err != nil || out.Length > 0 {
				s.applyLimit(out)
				return err == nil, err
			}
			continue
		}
		if len(s.page) == 0 {
			if s.page, err = s.nextPage(ctx); err != nil {
				return false, err
			}
			if s.fetcher.cache.rows.Segment != nil {
				if err := s.beginCached(); err != nil {
					return false, err
				}
				continue
			}
			if s.fetcher.fragmentResult != nil {
				s.remoteRows.chunks = s.fetcher.fragmentResult[1:] // see runFragment
				continue
			}
			if len(s.page) == 0 {
				return false, nil
			}
		} else if s.source == nil {
			s.fetcher.readAhead(ctx)
		}
		if s.skipping && len(s.filter) == 0 {
			s.page = s.page[s.skip(len(s.page)):]
			if s.skipping {
				continue
			}
		}
		n := s.decoder.Fit(s.page[:s.batchRows(len(s.page))])
		if err := s.decode(out, n); err != nil {
			return false, err
		}
		s.page = s.page[n:]
		if out.Length == 0 {
			continue
		}
		if s.nearest != nil && s.source != nil {
			if err := s.nearest.found(&out.Batch); err != nil {
				return false, err
			}
		}
		s.applyLimit(out)
		return true, nil
	}
	return false, nil
}

// skip returns how many of the next n entries belong to the OFFSET, and counts them as skipped.
func (s *scan) skip(n int) int {
	skipped := s.offset.discard(n)
	if s.left > 0 {
		s.left -= int64(skipped)
	}
	s.skipping = skipped == n
	return skipped
}

// batchRows returns how many of the next n entries to decode.
func (s *scan) batchRows(n int) int {
	if s.left > 0 && len(s.filter) == 0 {
		n = int(min(int64(n), s.left))
	}
	return min(n, vector.Size)
}

// applyLimit drops the rows of a batch that exceed the scan's limit.
func (s *scan) applyLimit(out *scanned) {
	if s.left > 0 && int64(out.Length) > s.left { // only with a filter, so there is a selection
		out.Length = int(s.left)
		out.Selection = out.Selection[:out.Length]
	}
	if s.left > 0 {
		s.left -= int64(out.Length)
	}
}

// readFragmentResult fills out with the next rows that a leaseholder has already filtered.
func (s *scan) readFragmentResult(ctx context.Context, out *scanned) error {
	s.fetcher.readAhead(ctx)
	out.Batch = vector.Batch{Columns: out.columns}
	if err := s.remoteRows.next(&out.Batch); err != nil {
		return err
	}
	if s.left > 0 {
		out.Length = int(min(int64(out.Length), s.left))
		s.left -= int64(out.Length)
	}
	return nil
}

func (s *scan) reads() *plan.ReadStats {
	r := s.fetcher.reads()
	if s.fetcher.ownStats.fragmentResults.Load() > 0 {
		r.Remote = s.describePushdown()
	}
	return r
}

func (s *scan) details() (lines []string) {
	if dropped := s.fetcher.stats().bloomDropped.Load(); dropped > 0 {
		lines = append(lines, fmt.Sprint("Rows Removed by Join Keys: ", dropped))
	}
	if s.readers > 1 {
		lines = append(lines, fmt.Sprint("Parallel Readers: ", s.readers))
	}
	return lines
}

func (s *scan) Close() error {
	s.endAhead()
	s.noteSparse()
	s.page, s.remoteRows.chunks = nil, nil
	s.cached, s.packed, s.cachedPage = segmentRange{}, nil, nil
	s.bloomFilters = nil
	s.remoteRows.page.reset()
	s.entries.Release()
	s.closeSource()
	s.fetcher.close()
	return nil
}
