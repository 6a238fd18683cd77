package exec

import (
	"bytes"
	"context"
	"encoding/binary"
	"math/bits"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// lookupReader finds, for each input row, the index entries that begin with the row's lookup key:
//
//	nextBatch → peek, advance, peek, advance, … until the batch has no more entries → nextBatch
//
// If there are many input rows and their order does not matter, it buffers tens of thousands and looks them up in index
// order (batched key access). Each lookup then lands in the same SSTable as the previous one, and often in the same
// block. The next entries are prefetched while the current ones are consumed.
type lookupReader struct {
	input    paced
	rt       *runtime
	layout   *rowenc.Layout
	key      []scalar // a row with a NULL in its key matches nothing, unless nullKeys is set
	nullKeys bool
	bounds   indexSpan // the range of the next key column
	// required are conditions without which an input row has no match, and passed is a buffer for their result.
	required []scalar
	passed   []int32
	fetcher  fetcher
	anyOrder bool      // see allowAnyOrder
	offset   *rowLimit // a limit whose OFFSET is skipped without lookups, or nil
	counted  bool      // each lookup counts as an index scan in the statistics views
	// Under a goal, the rows that are looked up together and the pages of their entries start small, and then grow.
	// inputRows is the estimate for the input, and pageRows the size of the next batch's first page.
	goal          rowGoal
	inputRows     float64
	pageRows      int64
	wantedAtFirst int64 // see rowGoal.after

	taken int  // input rows read since Open
	ended bool // the input is exhausted
	// runtime.calls + 1 at the time when the reader was last added to runtime.reading, to add it only once per call
	call uint64
	// gathered buffers input rows so that they can be looked up in index order. order lists their row numbers sorted by
	// lookup key, and out is the batch in which they are returned in that order.
	gathered *rowStore
	order    []int32
	out      vector.Batch
	// The current batch consists of the rows [first, end) of those passed to the fetcher, which tags each index entry
	// with the number of its row (fetcher.origin).
	first, end int
	page       []kvpb.KeyValue
	at         int

	wanted  []keySpan // span to read for each row; start is nil if there is none
	spans   []keySpan
	origins []int32
	vectors []*vector.Vector
	values  []types.Datum
}

const (
	// gatherAfter is the number of input rows after which buffering begins, and gatherBytes bounds the buffer.
	gatherAfter = vector.Size / 4
	gatherBytes = 16 << 20
	// lookupBytes is the memory of a lookup in addition to its key and row.
	lookupBytes = 112
)

func (b *builder) lookupReader(
	input plan.Node, key []plan.Scalar, t *catalog.Table, ix *catalog.Index, lock plan.Locking,
) (*lookupReader, schema, error) {
	op, s, err := b.build(input)
	if err != nil {
		return nil, nil, err
	}
	l := &lookupReader{input: paced{Operator: op}, rt: b.rt, layout: rowenc.NewLayout(t, ix),
		gathered: newRowStore(b.rt, s.types()), out: vector.Batch{Columns: newVectors(s.types())}}
	l.goal, l.inputRows = b.goal, input.Estimated().Rows
	l.fetcher = fetcher{rt: b.rt, table: t, lock: lock, account: account{rt: b.rt}, hedged: b.hedged}
	if lock.Strength != kvpb.LockNone {
		l.input.pace, l.fetcher.revisions = b.lockingPace(), b.revisions
	}
	l.key, err = b.scalars(key, s)
	return l, s, err
}

func (l *lookupReader) Open(ctx context.Context) error {
	l.pause()
	l.taken, l.ended, l.order = 0, false, nil
	l.input.most, l.pageRows, l.wantedAtFirst = 0, lastPageRows, l.goal.wanted()
	if needed := l.goal.needed(l.inputRows); needed > 0 {
		first := l.goal.atFirst(needed)
		l.input.most, l.pageRows = int(max(minGoalRows, first)), max(firstPageRows, first)
	}
	l.fetcher.cache.use = l.rt.cacheUseFor(cacheLookups, l.fetcher.lock)
	return l.input.Open(ctx)
}

// nextBatch returns the next rows of the input, nil at the end.
func (l *lookupReader) nextBatch(ctx context.Context) (*vector.Batch, error) {
	if !l.anyOrder || l.taken < gatherAfter {
		l.wanted = l.wanted[:0]
		b, _, err := l.take(ctx)
		l.start()
		l.end = len(l.wanted)
		return b, err
	}
	if l.end >= len(l.order) {
		if err := l.gather(ctx); err != nil || len(l.order) == 0 {
			return nil, err
		}
	}
	l.first, l.end = l.end, l.end+l.gathered.emitOrdered(&l.out, l.order, l.end)
	return &l.out, nil
}

// gather buffers as many input rows as the memory budget allows, and starts their lookups.
func (l *lookupReader) gather(ctx context.Context) error {
	rows := l.gathered
	rows.reset()
	l.wanted, l.order = l.wanted[:0], l.order[:0]
	most := l.rt.env.Memory.Available(8*gatherBytes) / 8
	for room := true; room; {
		b, keyBytes, err := l.take(ctx)
		if err != nil {
			return err
		}
		if b == nil {
			break
		}
		rows.appendBatch(b)
		room = rows.account.tryGrow(rows.uncharged+int64(keyBytes+b.Length*lookupBytes)) && rows.account.used < most
		rows.uncharged = 0
	}
	l.sort()
	l.start()
	return nil
}

// sort sets l.order to the buffered rows in approximate key order. It skips the prefix that all keys share, packs the
// next few bytes of each key and the row number into one uint64, and sorts these integers, which is much faster than
// comparing whole keys.
func (l *lookupReader) sort() {
	var shared []byte
	for _, w := range l.wanted {
		if shared == nil {
			shared = w.start
		}
		for w.start != nil && !bytes.HasPrefix(w.start, shared) {
			shared = shared[:len(shared)-1]
		}
	}
	rowMask := uint64(1)<<bits.Len(uint(len(l.wanted))) - 1
	heads := make([]uint64, len(l.wanted))
	for row, w := range l.wanted {
		var head [8]byte
		copy(head[:], bytes.TrimPrefix(w.start, shared))
		heads[row] = binary.BigEndian.Uint64(head[:])&^rowMask | uint64(row)
	}
	slices.Sort(heads)
	for _, head := range heads {
		l.order = append(l.order, int32(head&rowMask))
	}
}

// take returns the next input batch, and appends the spans of its rows to wanted.
func (l *lookupReader) take(ctx context.Context) (b *vector.Batch, keyBytes int, err error) {
	if l.input.most > 0 && l.taken >= l.input.most {
		l.input.most = l.goal.after(l.taken, l.wantedAtFirst)
	}
	for b == nil {
		if !l.ended {
			b, err = l.input.Next(ctx)
		}
		if err != nil || b == nil {
			l.ended = err == nil
			return nil, 0, err
		}
		b = l.afterOffset(b)
	}
	if l.vectors, err = appendValues(l.vectors[:0], l.key, b); err != nil {
		if l.input.retrySingly(err) {
			return l.take(ctx)
		}
		return nil, 0, err
	}
	if err := l.rt.env.audit(l.fetcher.table, catalog.ReadAccess); err != nil {
		return nil, 0, err
	}
	l.taken += b.Length
	if l.counted {
		l.rt.env.countScans(l.layout.Index.OID, b.Length)
	}
	if free := cap(l.wanted) - len(l.wanted); free < b.Length {
		l.wanted = slices.Grow(l.wanted, max(b.Length, len(l.wanted)))
	}
	keyBytes, err = l.addWanted(b)
	return b, keyBytes, err
}

// addWanted appends a span to wanted for each row of a batch, whose keys are in l.vectors.
func (l *lookupReader) addWanted(b *vector.Batch) (keyBytes int, err error) {
	passing, err := l.mayMatch(b)
	if err != nil {
		return 0, err
	}
	all := make([]byte, 0, 24*b.Length) // never reused, because the transaction retains keys
	next := 0                           // the next row of passing
	for n := range b.Length {
		var w [1]keySpan
		i := b.Row(n)
		passes := next < passing.n && passing.at(next) == i
		if passes {
			next++
		}
		if passes && (l.nullKeys || !anyNull(l.vectors, i)) {
			l.values = l.values[:0]
			for _, v := range l.vectors {
				l.values = append(l.values, v.Datum(i))
			}
			key, exact, err := l.layout.AppendPartialKey(all, l.values)
			if err != nil {
				return 0, err
			}
			all = key[len(key):]
			if exact {
				w[0].start = slices.Clip(key)
			} else if _, err := l.bounds.appendRange(w[:0], l.layout, slices.Clip(key), len(l.values)); err != nil {
				return 0, err
			}
		}
		l.wanted, keyBytes = append(l.wanted, w[0]), keyBytes+len(w[0].start)+len(w[0].end)
	}
	return keyBytes, nil
}

// mayMatch returns the rows of a batch that satisfy l.required. It leaves an error to the first match that has it.
func (l *lookupReader) mayMatch(b *vector.Batch) (r rows, err error) {
	r, l.passed, err = selectTrue(l.required, b, rowsOf(b), l.passed)
	if err != nil && isRowError(err) {
		return rowsOf(b), nil
	}
	return r, err
}

// afterOffset returns the rows of a batch that the OFFSET does not skip, or nil if there are none.
func (l *lookupReader) afterOffset(b *vector.Batch) *vector.Batch {
	switch skipped := l.offset.discard(b.Length); skipped {
	case 0:
		return b
	case b.Length:
		return nil
	default:
		rest := &vector.Batch{Columns: b.Columns, Length: b.Length - skipped}
		for n := skipped; n < b.Length; n++ {
			rest.Selection = append(rest.Selection, int32(b.Row(n)))
		}
		return rest
	}
}

// start passes the wanted spans to the fetcher.
func (l *lookupReader) start() {
	l.spans, l.origins = slices.Grow(l.spans[:0], len(l.wanted)), slices.Grow(l.origins[:0], len(l.wanted))
	for i, w := range l.wanted {
		if len(l.order) > 0 {
			w = l.wanted[l.order[i]]
		}
		if w.start != nil {
			l.spans, l.origins = append(l.spans, w), append(l.origins, int32(i))
		}
	}
	l.fetcher.start(l.spans, l.origins, max(l.pageRows, 2*int64(len(l.spans))))
	l.pageRows = min(2*l.pageRows, lastPageRows)
	l.first, l.end, l.page, l.at = 0, 0, nil, 0
}

// peek returns the next entry and the row of the current batch that it belongs to. If the batch has no more entries, it
// returns nil and the number of rows in the batch.
func (l *lookupReader) peek(ctx context.Context) (entry *kvpb.KeyValue, n int, err error) {
	for l.at == len(l.page) && len(l.fetcher.spans) > 0 {
		if err := l.nextPage(ctx); err != nil {
			return nil, 0, err
		}
	}
	if l.at == len(l.page) || int(l.fetcher.origin[l.at]) >= l.end {
		return nil, l.end - l.first, nil
	}
	return &l.page[l.at], int(l.fetcher.origin[l.at]) - l.first, nil
}

// advance moves past the entry that peek returned.
func (l *lookupReader) advance() { l.at++ }

// skipRow discards the remaining entries of row n of the current batch, including those that have not been read.
func (l *lookupReader) skipRow(n int) {
	f, row := &l.fetcher, int32(l.first+n)
	for l.at < len(l.page) && f.origin[l.at] == row {
		l.at++
	}
	if len(f.spans) > 0 && f.origins[0] == row {
		f.stopAhead()
		// The following rows may have as many entries, so the pages start small again.
		f.spans, f.origins, f.most = f.spans[1:], f.origins[1:], firstTested
	}
}

func (l *lookupReader) nextPage(ctx context.Context) (err error) {
	l.at = 0
	if l.page, err = l.fetcher.next(ctx); err != nil {
		return err
	}
	if l.anyOrder {
		if l.call != l.rt.calls+1 {
			l.call, l.rt.reading = l.rt.calls+1, append(l.rt.reading, l)
		}
		l.fetcher.readAhead(ctx)
	}
	return nil
}

func (l *lookupReader) pause() { l.fetcher.stopAhead() }

func (l *lookupReader) reads() *plan.ReadStats { return l.fetcher.reads() }

func (l *lookupReader) Close() error {
	l.fetcher.close()
	l.gathered.reset()
	l.page, l.order = nil, nil
	if cap(l.wanted) > vector.Size {
		l.wanted, l.spans, l.origins = nil, nil, nil
	}
	return l.input.Close()
}
