package exec

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// scan reads spans of an index and decodes the wanted columns.
type scan struct {
	rt       *runtime
	node     *plan.Scan
	layout   *rowenc.Layout
	decoder  *rowenc.Decoder
	spans    []indexSpan
	filter   []scalar
	filterOn [][]int // the columns of each of filter
	entries  *rowenc.Page
	decoded  []bool // columns of the current entries
	fetcher  fetcher
	locker   *rowLocker // of a locking scan of a secondary index
	page     []kvpb.KeyValue
	left     int64  // rows that may still be returned, -1: no limit
	limit    *limit // that counts its rows, and is opened before; nil: none
	types    []*types.T
	scratch  []types.Datum
	ranges   []keySpan
	block    block
	// asksOthers: there are many rows to be read, and other nodes have some of them.
	asksOthers bool
	anyOrder   bool    // see inAnyOrder
	sieves     []sieve // of joins above; they come between Open and the first Next
	begun      bool    // Next was called since Open
	failure    error   // of the filter, for the row after those that were returned
	// For EXPLAIN: the aggregate that other nodes may group the rows for, whether they have, and how
	// many have read at the same time.
	above   *delegation
	grouped bool
	readers int
	batch   *scanned // that Next returns while nobody reads ahead
	ahead   scanAhead
	// projection is the node above, whose items those who read ahead compute as well; nil: none.
	projection *plan.Project
}

// scanned is a batch that a scan has made, with its memory.
type scanned struct {
	vector.Batch
	columns  []*vector.Vector
	selected []int32
	// items are those of the scan's projection, compiled for this batch, and computed their values.
	items    []scalar
	computed []*vector.Vector
}

func newScanned(ts []*types.T) *scanned { return &scanned{columns: newVectors(ts)} }

// tableSchema is the schema of some columns of a table, and their ids there.
func tableSchema(t *catalog.Table, columns []plan.TableColumn) (schema, []catalog.ColumnID) {
	s := make(schema, len(columns))
	ids := make([]catalog.ColumnID, len(columns))
	for i, c := range columns {
		s[i] = column{c.ID, t.Columns[c.Column-1].Type}
		ids[i] = c.Column
	}
	return s, ids
}

func (b *builder) scan(n *plan.Scan) (Operator, schema, error) {
	s, wanted := tableSchema(n.Table, n.Columns)
	op := &scan{rt: b.rt, node: n, layout: rowenc.NewLayout(n.Table, n.Index), types: s.types()}
	var err error
	if op.decoder, err = rowenc.NewDecoder(op.layout, wanted); err != nil {
		return nil, nil, err
	}
	if op.spans, err = b.spans(n.Spans); err != nil {
		return nil, nil, err
	}
	if op.filter, err = b.conditions(n.Filter, s); err != nil {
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
	op.entries, op.decoded = op.decoder.NewPage(), make([]bool, len(s))
	op.batch = newScanned(op.types)
	op.block.page = newRowStore(b.rt, op.types)
	op.fetcher = fetcher{rt: b.rt, table: n.Table, reverse: n.Reverse, lock: n.Lock, account: account{rt: b.rt}}
	if n.Lock.Strength != kvpb.LockNone {
		op.fetcher.pace = b.lockingPace()
	}
	op.fetcher.statementRows, op.fetcher.filtered = true, len(n.Filter) > 0
	if n.Lock.Strength != kvpb.LockNone && n.Index.ID != n.Table.Primary.ID {
		// The row is locked, not the index's entry.
		op.locker = newRowLocker(b.rt, n.Table, n.Lock)
		op.fetcher.lock = plan.Locking{}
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

// prepareVectors makes room for n values in each.
func prepareVectors(vectors []*vector.Vector, n int) {
	for _, v := range vectors {
		v.Prepare(v.Type, n)
	}
}

func (s *scan) Open(ctx context.Context) error {
	s.endAhead()
	s.page, s.block.chunks, s.failure = nil, nil, nil
	s.left = -1
	if s.node.Limit > 0 {
		s.left = s.node.Limit
	}
	s.ranges = s.ranges[:0]
	if s.node.Spans == nil {
		prefix := s.layout.Prefix()
		s.ranges = append(s.ranges, keySpan{prefix, keys.PrefixEnd(prefix)})
	}
	for i := range s.spans {
		span, ok, scratch, err := s.spans[i].keySpan(s.layout, s.scratch)
		s.scratch = scratch
		if err != nil {
			return err
		}
		if ok {
			s.ranges = append(s.ranges, span)
		}
	}
	s.ranges = mergeSpans(s.ranges)
	if s.node.Reverse {
		slices.Reverse(s.ranges)
	}
	first := s.node.LimitHint
	if s.left > 0 && len(s.filter) == 0 {
		first = s.left
	} else if l := s.limit; l != nil && l.left > 0 && len(s.filter) == 0 {
		first = min(l.skip, lastPageRows) + min(l.left, lastPageRows) // parameters, which the plan does not know
	}
	s.asksOthers = s.worthAsking(ctx)
	s.sieves, s.begun = nil, false
	s.fetcher.start(s.ranges, nil, first)
	return nil
}

// fewEntries is up to how many entries are decoded as a whole: finding their
// columns first doesn't pay.
const fewEntries = 8

// decode makes the next n entries of the page a batch, without those that the
// filter doesn't let through. If the filter fails, the batch ends before the failing entry and s.failure is set.
func (s *scan) decode(out *scanned, n int) error {
	prepareVectors(out.columns, n)
	out.Batch = vector.Batch{Columns: out.columns, Length: n}
	if n > fewEntries {
		r, err := s.decodeSelected(out, rows{n: n})
		if err == nil || !dependsOnRows(err) {
			out.Length, out.Selection = r.n, r.selection
			return err
		}
		prepareVectors(out.columns, n)
	}
	for i := range n {
		if err := s.decoder.DecodeTo(s.page[i].Key, s.page[i].Value, out.columns, i); err != nil {
			return err
		}
	}
	var r rows
	r, out.selected, s.failure = selectUntilError(s.filter, &out.Batch, rows{n: n}, out.selected)
	out.Length, out.Selection = r.n, r.selection
	return nil
}

// decodeSelected decodes columns only where the conditions before let an entry
// through.
func (s *scan) decodeSelected(out *scanned, r rows) (rows, error) {
	if err := s.entries.Locate(s.page[:r.n]); err != nil {
		return r, err
	}
	clear(s.decoded)
	column := func(i int) error {
		if s.decoded[i] || r.n == 0 {
			return nil
		}
		s.decoded[i] = true
		return s.entries.Column(i, out.columns[i], r.selection, r.n)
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
	for k := range s.sieves {
		sieve, before := &s.sieves[k], r.n
		if err := column(sieve.Column); err != nil {
			return r, err
		}
		if r, out.selected = sieve.sift(out.columns[sieve.Column], r, out.selected); s.rt.env.Statistics {
			s.fetcher.ofExecution().sieved.Add(int64(before - r.n))
		}
	}
	for i := range out.columns {
		if err := column(i); err != nil {
			return r, err
		}
	}
	return r, nil
}

func (s *scan) Next(ctx context.Context) (*vector.Batch, error) {
	if !s.begun {
		s.begun, s.fetcher.program = true, s.program()
		if err := s.share(ctx); err != nil {
			return nil, err
		}
	}
	out, err := s.next(ctx)
	if out == nil || err != nil {
		return nil, err
	}
	return &out.Batch, nil
}

// read makes the next batch out; false: there are no more.
func (s *scan) read(ctx context.Context, out *scanned) (more bool, err error) {
	for s.left != 0 {
		if s.failure != nil {
			return false, s.failure
		}
		if len(s.block.chunks) > 0 {
			return true, s.readBlock(ctx, out)
		}
		if len(s.page) == 0 {
			if s.page, err = s.fetcher.next(ctx); err != nil {
				return false, err
			}
			if s.fetcher.block != nil {
				if err := s.block.start(s.fetcher.block); err != nil {
					return false, err
				}
				continue
			}
			if len(s.page) == 0 {
				return false, nil
			}
			if s.locker != nil {
				if s.page, err = s.locker.lockEntries(ctx, s.layout, s.page); err != nil {
					return false, err
				}
				if len(s.page) == 0 {
					continue
				}
			}
		} else {
			s.fetcher.readAhead(ctx)
		}
		n := min(len(s.page), vector.Size)
		if s.left > 0 && len(s.filter) == 0 {
			n = int(min(int64(n), s.left))
		}
		if err := s.decode(out, n); err != nil {
			return false, err
		}
		s.page = s.page[n:]
		if out.Length == 0 {
			continue
		}
		if s.left > 0 && int64(out.Length) > s.left { // then there is a selection
			out.Length = int(s.left)
			out.Selection = out.Selection[:out.Length]
		}
		if s.left > 0 {
			s.left -= int64(out.Length)
		}
		return true, nil
	}
	return false, nil
}

// readBlock makes the next rows of a block, which another node has filtered, out.
func (s *scan) readBlock(ctx context.Context, out *scanned) error {
	s.fetcher.readAhead(ctx)
	out.Batch = vector.Batch{Columns: out.columns}
	if err := s.block.next(&out.Batch); err != nil {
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
	if s.fetcher.done.blocks.Load() > 0 {
		r.Remote = s.elsewhere(s.grouped)
	}
	return r
}

func (s *scan) details() (lines []string) {
	if sieved := s.fetcher.ofExecution().sieved.Load(); sieved > 0 {
		lines = append(lines, fmt.Sprint("Rows Removed by Join Keys: ", sieved))
	}
	if s.readers > 1 {
		lines = append(lines, fmt.Sprint("Parallel Readers: ", s.readers))
	}
	return lines
}

func (s *scan) Close() error {
	s.endAhead()
	s.page, s.block.chunks = nil, nil
	s.sieves = nil
	s.block.page.reset()
	s.entries.Release()
	s.fetcher.close()
	return nil
}
