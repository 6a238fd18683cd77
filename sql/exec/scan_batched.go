package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// batchedReads serves the first scan of a correlated subquery or of the right side of a lateral join. When that scan
// needs a request, it also asks for the first pages of the following outer rows, and for the table rows that an index
// join will fetch for them. The plan still runs once for each outer row, but finds the responses here.
type batchedReads struct {
	scan *scan
	// primary and primaryKey find the row of an entry. They are nil unless an index join fetches all of the scan's
	// rows.
	primary    *rowenc.Layout
	primaryKey *rowenc.Decoder

	// outer are the columns of the outer rows, which are those of batch from position next of rows on.
	outer []outerUse
	batch *vector.Batch
	rows  rows
	next  int

	// responses are valid for one execution and one read view.
	responses map[spanName]*kvpb.Response
	execution uint64
	view      txn.View
	account   account
	// window is the number of outer rows in the last request, and hits how many runs have needed no request since.
	window, hits int
}

type spanName struct{ start, end string }

const (
	maxBatchedRows = 512
	// batchedPageRows is the size of a first page if the scan expects no particular number of rows.
	batchedPageRows = 64
)

// batchReads makes the first scan of a nested plan that has been built batch its reads. It returns nil if it cannot.
func (b *builder) batchReads(n plan.Node, outer []outerUse) (_ *batchedReads, err error) {
	var parent plan.Node
	for {
		switch n.(type) {
		case *plan.Limit, *plan.Project, *plan.Filter, *plan.Sort, *plan.Aggregate, *plan.DistinctRows, *plan.Fetch,
			*plan.IndexJoin, *plan.LookupJoin, *plan.Join, *plan.Hedge:
			parent, n = n, n.Inputs()[0]
			continue
		}
		break
	}
	s, _ := b.operatorOf(n).(*scan)
	if s == nil || !canBatch(s.node, outer) {
		return nil, nil
	}
	r := &batchedReads{scan: s, outer: outer, account: account{rt: b.rt}}
	s.fetcher.batched, b.rt.atEnd = r, append(b.rt.atEnd, r.forget)
	if j, ok := b.operatorOf(parent).(*indexJoin); ok && len(s.filter) == 0 && j.node.Lock == (plan.Locking{}) {
		j.fetcher.batched, r.primary = r, j.layout
		r.primaryKey, err = rowenc.NewDecoder(s.layout, s.node.Table.Primary.KeyColumnIDs())
	}
	return r, err
}

// operatorOf returns the operator that has been built for a node, or nil.
func (b *builder) operatorOf(n plan.Node) Operator {
	if m := b.stats[n]; m != nil {
		return m.op
	}
	return nil
}

// canBatch reports whether a scan's spans depend on the outer row, and can be computed early without any effect.
func canBatch(n *plan.Scan, outer []outerUse) bool {
	if n.Lock != (plan.Locking{}) || n.Search != nil || n.Nearest != nil || n.Index.Shards > 0 {
		return false
	}
	bounds := plan.Scan{Table: n.Table, Index: n.Index, Spans: n.Spans}
	var used plan.ColumnSet
	pure := true
	plan.VisitNodeScalars(&bounds, func(s plan.Scalar) {
		plan.AddColumns(&used, s)
		pure = pure && !plan.HasSubquery(s) && !plan.IsVolatile(s) && !hasEffects(s)
	})
	return pure && slices.ContainsFunc(outer, func(u outerUse) bool { return u.position >= 0 && used.Has(u.id) })
}

// follow declares the outer rows after the current one. r may be nil.
func (r *batchedReads) follow(b *vector.Batch, all rows, next int) {
	if r != nil {
		r.batch, r.rows, r.next = b, all, next
	}
}

func (r *batchedReads) forget() {
	r.responses, r.batch = nil, nil
	r.account.release()
}

func (r *batchedReads) find(s keySpan) *kvpb.Response {
	if rt := r.scan.rt; r.execution != rt.execution || r.view != rt.view {
		return nil
	}
	return r.responses[spanName{string(s.start), string(s.end)}]
}

// prepare is called when the scan is opened. first is the number of rows that it expects to need, or 0.
func (r *batchedReads) prepare(ctx context.Context, first int64) error {
	s, rt := r.scan, r.scan.rt
	if len(s.ranges) == 0 || r.find(s.ranges[0]) != nil {
		r.hits++
		return nil
	}
	if r.execution != rt.execution {
		r.execution, r.window = rt.execution, 0
	}
	// The window grows while it is used. That bounds the needless reads below a LIMIT, or if most results are cached.
	if 2*(r.hits+1) >= r.window {
		r.window = min(max(4*r.window, 1), maxBatchedRows)
	} else {
		r.window /= 4
	}
	r.hits, r.view, r.responses = 0, rt.view, nil
	r.account.release()
	if r.batch == nil || r.window <= 1 || r.next >= r.rows.n || first > firstPageRows {
		return nil
	}
	if first == 0 {
		first = batchedPageRows
	}
	r.responses = map[spanName]*kvpb.Response{}
	spans, responses, err := r.read(ctx, r.upcomingSpans(), first)
	if err != nil || r.primary == nil {
		return err
	}
	rowKeys, err := r.rowsOf(spans, responses)
	if err == nil {
		_, _, err = r.read(ctx, rowKeys, 0)
	}
	return err
}

// upcomingSpans returns the spans of the current and the following outer rows.
func (r *batchedReads) upcomingSpans() []keySpan {
	s, rt := r.scan, r.scan.rt
	moveTo := func(n int) {
		for _, u := range r.outer {
			if u.position >= 0 {
				rt.setOuter(u.id, r.batch.Columns[u.position].Datum(r.rows.at(n)))
			}
		}
	}
	defer moveTo(r.next - 1)
	spans := slices.Clone(s.ranges)
	for n := r.next; n < min(r.next+r.window-1, r.rows.n) && len(spans) < maxGets; n++ {
		moveTo(n)
		if own, err := s.appendSpans(nil); err == nil { // The row's own run reports the error.
			spans = append(spans, own...)
		}
	}
	return spans
}

// read stores the responses for some spans, as far as they fit in memory, and returns them with the sorted spans.
func (r *batchedReads) read(ctx context.Context, spans []keySpan, limit int64) ([]keySpan, []kvpb.Response, error) {
	f := &r.scan.fetcher
	keys.SortBy(spans, func(s *keySpan) []byte { return s.start })
	spans = slices.CompactFunc(spans, func(a, b keySpan) bool {
		return string(a.start) == string(b.start) && string(a.end) == string(b.end)
	})
	most := max(f.rt.env.Memory.Available(4*pageBytes)/4, minPageBytes)
	b := &txn.Batch{Requests: make([]kvpb.Request, len(spans)), TargetBytes: most, LockTimeout: f.rt.env.LockTimeout}
	for i, s := range spans {
		q := &b.Requests[i]
		switch q.Kind, q.Key = kvpb.Get, s.start; {
		case (s.end == nil) != (spans[0].end == nil):
			return nil, nil, nil // The limits of a batch apply either to Gets or to scans.
		case s.end == nil:
			b.GetBytes = most
		default:
			*q = kvpb.LimitedScanRequest(kvpb.Span{Key: s.start, EndKey: s.end}, f.reverse, limit)
		}
	}
	responses, err := f.send(f.measured(ctx), b)
	if err != nil {
		return nil, nil, lockError(err, f.table)
	}
	if !r.account.tryGrow((&fetcher{spans: spans}).bytesOf(responses) + int64(len(spans))*4*lookupBytes) {
		return nil, nil, nil
	}
	for i := range responses {
		if a := &responses[i]; a.Resume == nil || len(a.Rows) > 0 {
			r.responses[spanName{string(spans[i].start), string(spans[i].end)}] = a
		}
	}
	return spans, responses, nil
}

// rowsOf returns the keys of the rows to which the entries in some responses belong.
func (r *batchedReads) rowsOf(spans []keySpan, responses []kvpb.Response) (rowKeys []keySpan, _ error) {
	values := make([]types.Datum, len(r.primaryKey.Types()))
	for i := 0; i < len(responses) && len(rowKeys) < lastPageRows; i++ {
		entries := responses[i].Rows
		if value := responses[i].Value; value != nil {
			entries = []kvpb.KeyValue{{Key: spans[i].start, Value: value}}
		}
		for _, e := range entries {
			if err := r.primaryKey.Decode(e.Key, e.Value, values); err != nil {
				return nil, err
			}
			if key, exact, err := r.primary.AppendPartialKey(nil, values); err == nil && exact {
				rowKeys = append(rowKeys, keySpan{start: key})
			}
		}
	}
	return rowKeys, nil
}

// fetchBatched is like fetch, but uses batched reads. It returns false if they lack the first remaining span.
func (f *fetcher) fetchBatched() (bool, error) {
	if f.batched == nil || f.fragment != nil {
		return false, nil
	}
	f.served = f.served[:0]
	for _, s := range f.spans {
		a := f.batched.find(s)
		if a == nil {
			break
		}
		f.served = append(f.served, *a)
		if a.Resume != nil {
			break
		}
	}
	if len(f.served) == 0 {
		return false, nil
	}
	defer clear(f.served)
	return true, f.take(f.served)
}
