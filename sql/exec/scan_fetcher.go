package exec

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/txn"
)

// These constants bound the size of one KV request batch.
const (
	firstPageRows = 256
	lastPageRows  = 8192
	pageBytes     = 4 << 20
	minPageBytes  = guaranteedBytes / 2 // a page may exceed its target by one row
	maxGets       = 1024
	maxScans      = 256
	maxDoublings  = 3
	maxKeptPage   = 256
	// throttledPageRows applies to a role with a share of the processors, because a request cannot pause.
	throttledPageRows = 1024
	// manyLookups is the number of lookups above which conflict detection treats them as one scan. See
	// txn.Batch.Coarse.
	manyLookups = 4096
)

// fetcher reads key spans in order, one page at a time. Its account is charged for the last page.
type fetcher struct {
	rt      *runtime
	table   *catalog.Table
	reverse bool
	// sequential is set if the statistics views count the rows as those of a sequential scan. uncounted is the number
	// of rows and index entries that they do not show yet.
	sequential bool
	uncounted  int64
	// view replaces the read view of the execution, unless it is nil.
	view *txn.View
	lock plan.Locking
	// statementRows is set if the fetcher reads the rows that the statement itself returns or changes, as opposed to
	// the rows of a constraint check. Below SERIALIZABLE only those rows may be locked, so the fetcher then ignores
	// keys that are not in the snapshot.
	//
	// filtered is set if a filter may still reject some of the fetched rows. In that case the fetcher takes no locks
	// below SERIALIZABLE, and targetLocks later locks the rows that passed.
	statementRows, filtered bool
	// firstOnly is set if only the first entry of each span is needed. The fetcher may still return more.
	firstOnly bool
	// blind is set for the result of counterScan.
	blind bool
	// revisions, if set, makes a locking read follow changed rows (see kvpb.ModeFollow), and receives them.
	revisions revisions
	// pace limits the size of a page in a locking read, so that the fetcher does not lock rows that the query's
	// consumer may never read.
	pace pace
	// most is the row limit of the next page. It grows from page to page.
	most int64
	// doublings is the number of times that the limits on requests per batch, maxGets and maxScans, have been doubled.
	// They grow while the lookups return little data, because each batch has a fixed cost: waking other processors
	// takes as long as dozens of lookups.
	doublings int
	spans     []keySpan // spans left to read, in reading order
	origins   []int32   // optional: a caller-defined tag for each span
	batch     txn.Batch
	page      []kvpb.KeyValue
	origin    []int32 // for each row of page, the tag of its span
	// borrowed is set if page is the slice of a response and not a copy.
	borrowed bool
	account  account
	peak     int64 // size of the largest page so far, in bytes; see footprint.pages
	// buffers alternate as the memory of pages: one is consumed while the other is filled.
	buffers [2]kvpb.Buffer
	turn    int
	dead    int64     // number of deleted keys that scans have stepped over since close
	asked   int       // number of spans requested since close
	call    uint64    // value of runtime.calls when the page was read
	ahead   *prefetch // in-flight request for the next page
	// fragment, if set, is pushed down to the leaseholders (see Leaseholder). A node that runs it responds with
	// fragmentResult instead of a page.
	fragment       []byte
	fragmentResult []byte
	cache          cacheReader
	// batched, if set, may have the responses already. served is a buffer for them.
	batched     *batchedReads
	served      []kvpb.Response
	hedged      *hedge // the hedge whose budget the reads count against, or nil
	ownStats    fetchStats
	sharedStats *fetchStats // if set, used instead of ownStats
}

// fetchStats counts a fetcher's reads in one execution. Only pairs and work are kept without Env.Statistics.
type fetchStats struct {
	execution                           uint64
	pairs, work, bytes, fragmentResults atomic.Int64
	bloomDropped                        atomic.Int64 // rows that Bloom filters dropped on this node
	kvpb.Meter
}

// prefetch is a request that was sent before its response was needed. responses and err are valid once done is closed.
type prefetch struct {
	done      chan struct{}
	cancel    context.CancelFunc
	responses []kvpb.Response
	err       error
}

// start begins to read spans, and takes ownership of the slice. first is the expected number of rows, or 0 if it is
// unknown.
func (f *fetcher) start(spans []keySpan, origins []int32, first int64) {
	f.spans, f.origins, f.cache.following, f.cache.isLong = spans, origins, nil, false
	f.most = firstPageRows
	if first > 0 {
		f.most = min(first, lastPageRows)
	}
}

// next returns the next page. The page is empty at the end, and also if f.fragmentResult or f.cache.rows is set
// instead. All are valid until the next call.
func (f *fetcher) next(ctx context.Context) ([]kvpb.KeyValue, error) {
	f.clearPage()
	for len(f.spans) > 0 && len(f.page) == 0 && f.fragmentResult == nil && f.cache.rows.Segment == nil {
		if err := budget.Check(ctx); err != nil {
			return nil, err
		}
		first := f.spans[0].start
		if err := f.fetch(ctx); err != nil {
			return nil, err
		}
		f.publishCount(first)
	}
	return f.page, nil
}

// publishCount adds the uncounted entries to the statistics views, for the index that contains a key.
func (f *fetcher) publishCount(key []byte) {
	if counts := f.rt.env.Scans; counts != nil && f.uncounted > 0 {
		_, index, _, _ := keys.DecodeIndex(key)
		counts.AddRows(f.table, catalog.IndexID(index), f.sequential, f.uncounted)
	}
	f.uncounted = 0
}

func (f *fetcher) clearPage() {
	if f.borrowed {
		f.page, f.borrowed = nil, false
	}
	f.page, f.origin, f.fragmentResult, f.cache.rows = f.page[:0], f.origin[:0], nil, segmentRange{}
}

// fetch sends one request batch for the next spans and collects its rows. A batch has either point lookups or scans but
// not both. In a mixed batch, a scan could stop at the row limit while a later lookup still returned its row, which
// would put the rows out of order.
func (f *fetcher) fetch(ctx context.Context) error {
	if f.hedged.isOverBudget() {
		return errOverBudget
	}
	if f.ahead != nil {
		select {
		case <-f.ahead.done:
		case <-ctx.Done():
			return ctx.Err()
		}
		responses, err := f.ahead.responses, f.ahead.err
		f.stopAhead()
		if err == nil {
			return f.take(responses)
		}
		// The prefetch failed. Send the request again, so that any error reflects the current state.
	}
	if f.cache.use == cacheLongScans && f.cache.isLong {
		f.cache.use = cacheScans
	}
	if found, err := f.fetchBatched(); found || err != nil {
		return err
	}
	if found, err := f.fetchCached(ctx); found || err != nil {
		return err
	}
	return f.request(ctx)
}

// request is fetch without the prefetched, batched and cached responses.
func (f *fetcher) request(ctx context.Context) error {
	f.prepare()
	responses, err := f.send(f.measured(ctx), &f.batch)
	if err != nil {
		return lockError(err, f.table)
	}
	return f.take(responses)
}

// readAhead requests the next page while the caller processes the current one. It does so only if the page is likely to
// be needed: many pages have been read, and the query has returned no rows since the last one. The caller must ensure
// that stopAhead is called before the query returns rows.
func (f *fetcher) readAhead(ctx context.Context) {
	if f.ahead != nil || f.call != f.rt.calls || f.rt.writes || f.most < lastPageRows ||
		f.lock.Strength != kvpb.LockNone || len(f.spans) == 0 || f.mayBeCached() || f.rt.isThrottled() {
		return
	}
	if f.account.resize(2*f.account.used) != nil {
		return
	}
	f.prepare()
	a := &prefetch{done: make(chan struct{})}
	ctx, a.cancel = context.WithCancel(f.measured(ctx))
	f.ahead = a
	go func() {
		defer close(a.done)
		a.err = pgerror.Guard(func() (err error) {
			a.responses, err = f.send(ctx, &f.batch)
			return err
		})
	}()
}

// stopAhead cancels the in-flight prefetch, if there is one, and waits for it.
func (f *fetcher) stopAhead() {
	if f.ahead != nil {
		f.ahead.cancel()
		<-f.ahead.done
		f.ahead = nil
	}
}

// measured returns a context that measures a request's network traffic and lock waits, if statistics are enabled.
func (f *fetcher) measured(ctx context.Context) context.Context {
	if !f.rt.env.Statistics {
		return ctx
	}
	return kvpb.WithMeter(ctx, &f.stats().Meter)
}

// stats returns the statistics of the current execution. It resets those of an earlier one.
func (f *fetcher) stats() *fetchStats {
	w := &f.ownStats
	if f.sharedStats != nil {
		w = f.sharedStats
	}
	if w.execution != f.rt.execution {
		w.execution = f.rt.execution
		for _, count := range []*atomic.Int64{
			&w.pairs, &w.work, &w.bytes, &w.fragmentResults, &w.bloomDropped, &w.NetworkBytes, &w.LockWaitNanos,
		} {
			count.Store(0)
		}
	}
	return w
}

func (f *fetcher) reads() *plan.ReadStats {
	w := f.stats()
	return &plan.ReadStats{
		Pairs: w.pairs.Load(), Work: w.work.Load(), Bytes: w.bytes.Load(), NetworkBytes: w.NetworkBytes.Load(),
		LockWait: time.Duration(w.LockWaitNanos.Load()),
	}
}

// prepare builds the request batch for the first remaining spans.
func (f *fetcher) prepare() {
	f.batch.Requests = f.batch.Requests[:0]
	points := f.spans[0].end == nil
	limit := maxScans << f.doublings
	switch {
	case points:
		limit = maxGets << f.doublings
	case f.fragment != nil:
		limit = 1 // fragment results and pages must not be mixed
	}
	strength, mode := f.locking()
	f.batch.Mode, f.batch.Blind = mode, f.blind && f.rt.mayReadBlindly(f.table)
	wanted, throttled := f.pace.rows(), f.rt.isThrottled()
	if throttled {
		wanted = min(wanted, throttledPageRows)
	}
	if points {
		limit = min(limit, wanted)
	}
	for i := 0; i < len(f.spans) && i < limit && (f.spans[i].end == nil) == points; i++ {
		s := f.spans[i]
		r := kvpb.Request{Kind: kvpb.Scan, Lock: strength, Key: s.start, EndKey: s.end, Fragment: f.fragment}
		switch {
		case points:
			r.Kind, r.Fragment = kvpb.Get, nil
		case f.firstOnly:
			r = kvpb.LimitedScanRequest(kvpb.Span{Key: s.start, EndKey: s.end}, f.reverse, 1)
		case f.reverse:
			r.Kind = kvpb.ReverseScan
		}
		f.batch.Requests = append(f.batch.Requests, r)
	}
	f.batch.Wait, f.batch.LockTimeout = f.lock.Wait, f.rt.env.LockTimeout
	f.asked += len(f.batch.Requests)
	f.batch.View, f.batch.Coarse = f.view, f.asked > manyLookups && !f.rt.writes
	f.batch.MaxKeys, f.batch.TargetBytes, f.batch.GetBytes = 0, 0, 0
	if !points || len(f.batch.Requests) > 1 {
		f.batch.TargetBytes = max(f.rt.env.Memory.Available(4*pageBytes)/4, minPageBytes)
	}
	if points {
		f.batch.GetBytes = f.batch.TargetBytes
	} else {
		// Once pages have grown to their full size, a request with a fragment is limited only by bytes and not by rows.
		// Its result is small, and fewer requests mean that the fragment is sent less often.
		if f.fragment == nil || f.most < lastPageRows || throttled {
			f.batch.MaxKeys = min(f.most, int64(wanted))
		}
		f.most = min(4*f.most, lastPageRows)
		if len(f.batch.Requests) == 1 && f.lock.Strength == kvpb.LockNone {
			f.turn ^= 1
			f.batch.Requests[0].Buffer = &f.buffers[f.turn]
		}
	}
}

// take collects the rows of the responses and keeps the resume spans. If the rows do not fit in memory it changes
// nothing, so that an interrupted scan can continue from the same point.
func (f *fetcher) take(responses []kvpb.Response) error {
	if f.firstOnly {
		responses = firstEntries(responses)
	}
	if err := f.account.resize(f.bytesOf(responses)); err != nil {
		return err
	}
	raise(&f.rt.footprint.pages, &f.peak, f.account.used)
	f.count(responses)
	sent := len(responses)
	left := 0 // number of resume spans
	for i := range responses {
		r := &responses[i]
		span := f.spans[i]
		for _, revision := range r.Revisions {
			f.revisions[string(revision.Key)] = revision
		}
		if r.Resume != nil {
			f.cache.isLong = f.cache.isLong || len(r.Rows) >= minCachedRows
			rest := keySpan{start: r.Resume.Key}
			if len(r.Resume.EndKey) > 0 {
				rest.end = r.Resume.EndKey
			}
			f.spans[left] = rest
			if f.origins != nil {
				f.origins[left] = f.origins[i]
			}
			left++
		}
		origin := int32(i)
		if f.origins != nil {
			origin = f.origins[i]
		}
		if span.end == nil {
			if r.Value != nil {
				f.page = append(f.page, kvpb.KeyValue{Key: span.start, Value: r.Value, Timestamp: r.Timestamp})
				f.origin = append(f.origin, origin)
			}
			continue
		}
		f.fragmentResult = r.FragmentResult
		if r.FragmentResult == nil {
			f.dead += r.Int
		}
		if sent == 1 && len(r.Rows) > maxKeptPage {
			f.page, f.borrowed = r.Rows, true
		} else {
			f.page = append(f.page, r.Rows...)
		}
		for range r.Rows {
			f.origin = append(f.origin, origin)
		}
	}
	// Move the resume spans directly before the spans that were not sent.
	copy(f.spans[sent-left:], f.spans[:left])
	f.spans = f.spans[sent-left:]
	if f.origins != nil {
		copy(f.origins[sent-left:], f.origins[:left])
		f.origins = f.origins[sent-left:]
	}
	switch small := 3*len(f.page) < lastPageRows && 4*f.account.used < f.batch.TargetBytes; {
	case left > 0 || f.account.used > f.batch.TargetBytes:
		f.doublings = 0
	case small && sent >= maxScans && len(f.spans) > 0 && f.lock.Strength == kvpb.LockNone:
		f.doublings = min(f.doublings+1, maxDoublings)
	}
	f.call = f.rt.calls
	return nil
}

// firstEntries ends each span at its first entry. It drops the responses after a scan that has stopped before finding
// one, for example at the end of a range, because the entries must stay in the order of their spans.
func firstEntries(responses []kvpb.Response) []kvpb.Response {
	for i := range responses {
		if r := &responses[i]; len(r.Rows) > 0 {
			r.Resume = nil
		} else if r.Resume != nil {
			return responses[:i+1]
		}
	}
	return responses
}

// bytesOf returns the size of the data in the responses to the first remaining spans.
func (f *fetcher) bytesOf(responses []kvpb.Response) int64 {
	bytes := 0
	for i := range responses {
		r := &responses[i]
		if r.Value != nil {
			bytes += len(f.spans[i].start) + len(r.Value)
		}
		for k := range r.Rows {
			bytes += len(r.Rows[k].Key) + len(r.Rows[k].Value)
		}
		bytes += len(r.FragmentResult)
	}
	return int64(bytes)
}

// count adds the responses to the first remaining spans to the statistics.
func (f *fetcher) count(responses []kvpb.Response) {
	var pairs, fragmentResults, fragmentBytes int64
	for i := range responses {
		r := &responses[i]
		pairs += int64(len(r.Rows))
		if r.Value != nil {
			pairs++
		}
		if r.FragmentResult != nil {
			fragmentResults++
			pairs += r.NumKeys
			fragmentBytes += r.Int - int64(len(r.FragmentResult))
		}
	}
	f.countPairs(pairs, pairs+lookupPairs*int64(len(responses)))
	if f.rt.env.Statistics {
		to := f.stats()
		to.bytes.Add(f.bytesOf(responses) + fragmentBytes)
		to.fragmentResults.Add(fragmentResults)
	}
}

// countPairs counts rows or index entries that the fetcher has read, and their share of Query.Work.
func (f *fetcher) countPairs(pairs, work int64) {
	f.stats().pairs.Add(pairs)
	f.stats().work.Add(work)
	f.rt.work.Add(work)
	f.hedged.spend(pairs, work)
	f.uncounted += pairs
}

func (f *fetcher) close() {
	f.stopAhead()
	for i := range f.buffers {
		if b := &f.buffers[i]; cap(b.Rows) > maxKeptPage || len(b.Blocks) > 1 {
			*b = kvpb.Buffer{}
		}
	}
	f.spans, f.origins, f.asked, f.dead, f.doublings, f.cache = nil, nil, 0, 0, 0, cacheReader{}
	// Drop references to values, but keep small buffers for reuse.
	if f.borrowed || cap(f.page) > maxKeptPage {
		f.borrowed = false
		f.page, f.origin, f.batch.Requests = nil, nil, nil
	}
	clear(f.page)
	clear(f.batch.Requests)
	f.page = f.page[:0]
	f.account.release()
}

// getEach sends a batch of Gets, and calls visit with the index and the response of each. It asks for a page of bytes
// at a time, because a thousand large rows do not fit in memory.
func (rt *runtime) getEach(ctx context.Context, b *txn.Batch, visit func(int, *kvpb.Response) error) error {
	requests := b.Requests
	defer func() { b.Requests = requests }()
	b.GetBytes = pageBytes
	for done := 0; done < len(requests); {
		if err := budget.Check(ctx); err != nil {
			return err
		}
		b.Requests = requests[done:]
		responses, err := rt.send(ctx, b)
		if err != nil {
			return err
		}
		for i := 0; i < len(responses) && responses[i].Resume == nil; i++ {
			if err := visit(done, &responses[i]); err != nil {
				return err
			}
			done++
		}
	}
	return nil
}

// lockError translates a failure to acquire a lock into PostgreSQL's error.
func lockError(err error, t *catalog.Table) error {
	unavailable, ok := errors.AsType[*kvpb.LockNotAvailableError](err)
	if !ok {
		return err
	}
	if unavailable.Timeout > 0 {
		return pgerror.New(pgerror.LockNotAvailable, "canceling statement due to lock timeout").WithCause(err)
	}
	return pgerror.Newf(pgerror.LockNotAvailable, "could not obtain lock on row in relation %q", t.Name).WithCause(err)
}

// locking returns the lock strength and the mode of the fetcher's requests.
func (f *fetcher) locking() (kvpb.LockStrength, kvpb.Mode) {
	strength := f.lock.Strength
	if strength == kvpb.LockNone || !f.statementRows {
		return strength, kvpb.ModePlain
	}
	ignoresUpdates := lockIgnoresUpdates(f.table, strength)
	switch {
	case !ignoresUpdates && !f.rt.env.Isolation.IsWeak():
		return strength, kvpb.ModePlain
	case f.filtered:
		return kvpb.LockNone, kvpb.ModePlain
	case f.revisions != nil:
		return strength, kvpb.ModeFollow
	case ignoresUpdates:
		return strength, kvpb.ModeIgnoreUpdates
	default:
		return strength, kvpb.ModeVisible
	}
}
