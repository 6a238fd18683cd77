package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// rowSorter is a stable external merge sort. When its rows exceed its share of memory, it sorts them and spills them as
// a run, and it merges the runs at the end (Knuth, The Art of Computer Programming 3, 5.4.1).
//
//	add, add, … → finish → next, next, … → reset
type rowSorter struct {
	rt    *runtime
	types []*types.T
	keys  []sortKey
	limit int64 // number of rows needed, or 0 for all
	// If nothing was spilled, store has all rows and order is their sorted order.
	store   *rowStore
	order   []int32
	emitted int
	runs    []*run
	merge   *merger
	out     *vector.Batch
	// peak is the largest amount of memory that the sorter has used, and disk is the total size of the runs that it has
	// spilled, not counting merge passes. Both are in bytes, for EXPLAIN ANALYZE.
	peak, disk int64
}

// maxHeap is the largest limit for which a top-N sort discards rows while it reads its input.
const maxHeap = 1 << 16

func newRowSorter(rt *runtime, ts []*types.T, keys []sortKey, limit int64) *rowSorter {
	s := &rowSorter{
		rt: rt, types: ts, keys: keys, limit: limit, store: newRowStore(rt, ts),
		out: &vector.Batch{Columns: newVectors(ts)},
	}
	s.store.slot += 4 + 16 // an element of order and a sortEntry
	return s
}

// reset discards all rows.
func (s *rowSorter) reset() {
	s.store.reset()
	s.order, s.emitted = s.order[:0], 0
	if s.merge != nil {
		s.merge.close()
		s.merge = nil
	}
	for _, r := range s.runs {
		r.release()
	}
	s.runs = nil
}

// add adds rows, and spills if they do not fit.
func (s *rowSorter) add(columns []*vector.Vector, r rows) error {
	s.store.appendVectors(columns, r)
	fits, err := s.store.fits()
	if err != nil {
		return err
	}
	rows := int64(s.store.length)
	hasSmallLimit := s.limit > 0 && s.limit <= maxHeap
	hasSurplus := rows > 2*s.limit+vector.Size || (!fits && rows > 2*s.limit)
	if hasSmallLimit && hasSurplus {
		if err := s.prune(); err != nil {
			return err
		}
		fits, err = s.store.fits()
	}
	if !fits {
		return s.spill()
	}
	return err
}

// sort sorts the rows in memory. It sets s.order to their row numbers in sorted order, cut off at s.limit if there is a
// limit.
func (s *rowSorter) sort() (err error) {
	s.peak = max(s.peak, s.store.account.used)
	s.order, err = s.store.sorted(s.keys, s.order, s.limit)
	if s.limit > 0 && int64(len(s.order)) > s.limit {
		s.order = s.order[:s.limit]
	}
	return err
}

// prune discards the rows in memory that cannot be part of a top-N result. It keeps the s.limit smallest rows, in their
// insertion order, so that the sort stays stable.
func (s *rowSorter) prune() error {
	if err := s.sort(); err != nil {
		return err
	}
	slices.Sort(s.order)
	return s.store.keep(s.order)
}

// spill sorts the rows in store and writes them to disk as a run.
func (s *rowSorter) spill() error {
	if s.store.length == 0 {
		return nil
	}
	if err := s.sort(); err != nil {
		return err
	}
	r := s.rt.newRun()
	s.runs = append(s.runs, r)
	if err := r.write(s.store, s.order); err != nil {
		return err
	}
	s.disk += r.length
	s.order = s.order[:0]
	if cap(s.order) > keptRows {
		s.order = nil
	}
	s.store.reset()
	return nil
}

// finish is called after the last row has been added. If nothing was spilled, it sorts the rows in memory. Otherwise it
// merges the spilled runs into longer ones, until few enough remain for next to merge them all at once.
func (s *rowSorter) finish(ctx context.Context) error {
	s.emitted = 0
	if len(s.runs) == 0 {
		return s.sort()
	}
	if err := s.spill(); err != nil {
		return err
	}
	for {
		m, err := newMerger(s.rt, s.keys, s.types, s.runs)
		if err != nil {
			return err
		}
		if len(m.readers) == len(s.runs) {
			s.merge = m
			return nil
		}
		if s.runs, err = s.mergePass(ctx, m); err != nil {
			return err
		}
	}
}

// mergePass makes one pass of the external merge sort: it merges each group of adjacent runs into one longer run, and
// returns the new list of runs. The parameter first is the merger that the caller has already opened for the first
// group. It holds as many runs as fit in memory, and later groups are limited to the same number. For example, with
// groups of 4, 10 runs become 3.
func (s *rowSorter) mergePass(ctx context.Context, first *merger) ([]*run, error) {
	var merged []*run
	width, left := len(first.readers), s.runs
	for m := first; ; {
		r := s.rt.newRun()
		merged = append(merged, r)
		err := s.mergeInto(ctx, m, r)
		m.close()
		left = left[len(m.readers):]
		if err != nil || len(left) < 2 {
			return append(merged, left...), err
		}
		if m, err = newMerger(s.rt, s.keys, s.types, left[:min(width, len(left))]); err != nil {
			return append(merged, left...), err
		}
	}
}

func (s *rowSorter) mergeInto(ctx context.Context, m *merger, r *run) error {
	defer s.store.reset()
	left := s.limit
	for {
		if err := budget.Check(ctx); err != nil {
			return err
		}
		if err := m.next(s.out); err != nil || s.out.Length == 0 {
			return err
		}
		if s.limit > 0 {
			s.out.Length = int(min(int64(s.out.Length), left))
			left -= int64(s.out.Length)
			if s.out.Length == 0 {
				return nil
			}
		}
		s.store.reset()
		s.store.appendBatch(s.out)
		s.order = s.order[:0]
		for row := range s.store.length {
			s.order = append(s.order, int32(row))
		}
		if err := r.write(s.store, s.order); err != nil {
			return err
		}
	}
}

// next returns the next rows in order, nil at the end.
func (s *rowSorter) next(ctx context.Context) (*vector.Batch, error) {
	if s.merge == nil {
		if s.emitted == len(s.order) {
			return nil, nil
		}
		s.emitted += s.store.emitOrdered(s.out, s.order, s.emitted)
		return s.out, nil
	}
	if err := budget.Check(ctx); err != nil {
		return nil, err
	}
	if err := s.merge.next(s.out); err != nil || s.out.Length == 0 {
		return nil, err
	}
	if s.limit > 0 {
		s.out.Length = int(min(int64(s.out.Length), s.limit-int64(s.emitted)))
		if s.out.Length == 0 {
			return nil, nil
		}
	}
	s.emitted += s.out.Length
	return s.out, nil
}

// merger merges sorted runs. Among equal rows, those of earlier runs come first.
type merger struct {
	keys    []sortKey
	readers []*runReader
	heap    []int32 // min-heap of the non-empty readers, by their next row
	account account
}

// newMerger starts to merge as many leading runs as fit in memory, but at least two.
func newMerger(rt *runtime, keys []sortKey, ts []*types.T, runs []*run) (*merger, error) {
	m := &merger{keys: keys, account: account{rt: rt}}
	for i, run := range runs {
		fits, err := m.account.fits(run.largest)
		if err != nil {
			m.account.release()
			return nil, err
		}
		if i >= 2 && !fits {
			break
		}
		m.readers = append(m.readers, newRunReader(rt, run, ts, true))
	}
	for i, r := range m.readers {
		more, err := r.more()
		if err != nil {
			m.close()
			return nil, err
		}
		if more {
			m.heap = append(m.heap, int32(i))
		}
	}
	for i := len(m.heap)/2 - 1; i >= 0; i-- {
		m.sink(i)
	}
	return m, nil
}

func (m *merger) less(a, b int32) bool {
	x, y := m.readers[a], m.readers[b]
	if order := compareStores(m.account.rt, m.keys, x.page, x.row, y.page, y.row); order != 0 {
		return order < 0
	}
	return a < b
}

// sink sifts down the reader at position i of the heap.
func (m *merger) sink(i int) {
	for {
		least := 2*i + 1
		if least >= len(m.heap) {
			return
		}
		if least+1 < len(m.heap) && m.less(m.heap[least+1], m.heap[least]) {
			least++
		}
		if !m.less(m.heap[least], m.heap[i]) {
			return
		}
		m.heap[i], m.heap[least] = m.heap[least], m.heap[i]
		i = least
	}
}

// next fills a batch with the next rows. The batch is empty at the end.
func (m *merger) next(b *vector.Batch) error {
	const most = 1 << 20 // bounds the bytes of a batch of large values
	b.Selection = nil
	prepareVectors(b.Columns, vector.Size)
	n := 0
	for bytes := int64(0); n < vector.Size && bytes < most && len(m.heap) > 0; n++ {
		r := m.readers[m.heap[0]]
		for c := range r.page.columns {
			r.page.columns[c].copyTo(b.Columns[c], n, r.row)
		}
		if r.run.largest > 4*chunkBytes {
			bytes += r.page.rowBytes(r.row)
		}
		r.row++
		if r.row == r.page.length {
			more, err := r.more()
			if err != nil {
				return err
			}
			if !more {
				m.heap[0] = m.heap[len(m.heap)-1]
				m.heap = m.heap[:len(m.heap)-1]
			}
		}
		m.sink(0)
	}
	b.Length = n
	return m.account.rt.statement().Interrupted()
}

func (m *merger) close() {
	for _, r := range m.readers {
		r.close()
	}
	m.heap = nil
	m.account.release()
}
