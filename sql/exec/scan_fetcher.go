package exec

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/txn"
)

// Sizes of what is asked for at a time.
const (
	firstPageRows = 256
	lastPageRows  = 8192
	pageBytes     = 4 << 20
	minPageBytes  = promisedBytes / 2 // a page may be longer by a row
	maxGets       = 1024
	maxScans      = 256
	maxDoublings  = 3
	maxKeptPage   = 256
	// manyLookUps is from how many on they count as a scan, where others write: see txn.Batch.
	manyLookUps = 4096
)

// fetcher reads spans of keys in pages, in order. The account holds the last
// page's bytes.
type fetcher struct {
	rt      *runtime
	table   *catalog.Table // for messages
	reverse bool
	// latest: what is committed by now, whatever the snapshot is.
	latest bool
	lock   plan.Locking
	// Below SERIALIZABLE a statement locks only the rows that it returns or changes. If statementRows is set, the
	// fetcher therefore ignores the keys that are not in the snapshot. If filtered is set as well, a filter may still
	// reject rows, so the fetcher locks none and leaves that to targetLocks.
	statementRows, filtered bool
	// pace bounds the rows of a page if they are going to be locked.
	pace pace
	// most is how many rows the next page may have; it grows from page to page.
	most int64
	// doublings of maxGets and maxScans: while look-ups find little, more go together, for
	// waking other processors takes as long as dozens of them.
	doublings int
	spans     []keySpan // what is left to read, in the order of reading
	origins   []int32   // if set: for each span who wants it
	batch     txn.Batch
	page      []kvpb.KeyValue
	origin    []int32 // of the page's rows
	// borrowed: the page is a response's own slice.
	borrowed bool
	account  account
	peak     int64 // see footprint.pages
	// buffers are the pages' memory by turns: one is used while the next is filled.
	buffers [2]kvpb.Buffer
	turn    int
	asked   int    // spans, since close
	call    uint64 // of the query, in which the page was read
	ahead   *ahead // the request for the next page that is under way
	// program is what other nodes shall do with the rows (see Leaseholder); nil: nothing.
	// One that does it answers with block instead of a page.
	program []byte
	block   []byte
	done    work
	counts  *work // if set: counted there instead
}

// work is what a fetcher has done in an execution, for EXPLAIN ANALYZE.
type work struct {
	execution            uint64
	pairs, bytes, blocks atomic.Int64
	sieved               atomic.Int64 // rows that were dropped here
	kvpb.Meter
}

// ahead is a request that was sent before its answer was needed. Its fields are set
// when done is closed.
type ahead struct {
	done      chan struct{}
	cancel    context.CancelFunc
	responses []kvpb.Response
	err       error
}

// start makes the fetcher read spans, which it takes over; first is how many
// rows are probably wanted, 0 if unknown.
func (f *fetcher) start(spans []keySpan, origins []int32, first int64) {
	f.spans, f.origins = spans, origins
	f.most = firstPageRows
	if first > 0 {
		f.most = min(first, lastPageRows)
	}
}

// next returns the next page, nil at the end or where block is set. Both are valid until
// the next call.
func (f *fetcher) next(ctx context.Context) ([]kvpb.KeyValue, error) {
	if f.borrowed {
		f.page, f.borrowed = nil, false
	}
	f.page, f.origin, f.block = f.page[:0], f.origin[:0], nil
	for len(f.spans) > 0 && len(f.page) == 0 && f.block == nil {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if err := f.fetch(ctx); err != nil {
			return nil, err
		}
	}
	return f.page, nil
}

// fetch sends for the first spans: keys or ranges, which are not mixed so that
// a bound can't let a later one overtake.
func (f *fetcher) fetch(ctx context.Context) error {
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
		// It is sent again, for an error that belongs to this moment.
	}
	f.prepare()
	responses, err := f.rt.send(f.measured(ctx), &f.batch)
	if err != nil {
		return lockError(err, f.table)
	}
	return f.take(responses)
}

// readAhead sends for the next page while the caller works on this one, if it is
// likely to want it: many pages were read, and the rows don't leave the query. The
// caller sees to it that stopAhead is called before the query's rows are returned.
func (f *fetcher) readAhead(ctx context.Context) {
	if f.ahead != nil || f.call != f.rt.calls || f.rt.writes || f.most < lastPageRows ||
		f.lock.Strength != kvpb.LockNone || len(f.spans) == 0 {
		return
	}
	if f.account.resize(2*f.account.used) != nil {
		return
	}
	f.prepare()
	a := &ahead{done: make(chan struct{})}
	ctx, a.cancel = context.WithCancel(f.measured(ctx))
	f.ahead = a
	go func() {
		defer close(a.done)
		a.responses, a.err = f.rt.send(ctx, &f.batch)
	}()
}

// stopAhead ends the request that is under way, if there is one.
func (f *fetcher) stopAhead() {
	if f.ahead != nil {
		f.ahead.cancel()
		<-f.ahead.done
		f.ahead = nil
	}
}

// measured is ctx for a request whose way is to be measured, if any is.
func (f *fetcher) measured(ctx context.Context) context.Context {
	if !f.rt.env.Statistics {
		return ctx
	}
	return kvpb.WithMeter(ctx, &f.ofExecution().Meter)
}

// ofExecution returns what was done in this execution.
func (f *fetcher) ofExecution() *work {
	w := &f.done
	if f.counts != nil {
		w = f.counts
	}
	if w.execution != f.rt.execution {
		w.execution = f.rt.execution
		for _, count := range []*atomic.Int64{
			&w.pairs, &w.bytes, &w.blocks, &w.sieved, &w.NetworkBytes, &w.LockWaitNanos,
		} {
			count.Store(0)
		}
	}
	return w
}

func (f *fetcher) reads() *plan.ReadStats {
	w := f.ofExecution()
	return &plan.ReadStats{
		Pairs: w.pairs.Load(), Bytes: w.bytes.Load(), NetworkBytes: w.NetworkBytes.Load(),
		LockWait: time.Duration(w.LockWaitNanos.Load()),
	}
}

// prepare makes the batch for the first spans.
func (f *fetcher) prepare() {
	f.batch.Requests = f.batch.Requests[:0]
	points := f.spans[0].end == nil
	limit := maxScans << f.doublings
	switch {
	case points:
		limit = maxGets << f.doublings
	case f.program != nil:
		limit = 1 // blocks and pages come one at a time
	}
	strength := f.lock.Strength
	f.batch.IgnoreUpdates = f.statementRows && passesUpdates(f.table, strength)
	f.batch.VisibleOnly = f.batch.IgnoreUpdates ||
		strength != kvpb.LockNone && f.statementRows && f.rt.env.Isolation.IsWeak()
	if f.batch.VisibleOnly && f.filtered {
		strength, f.batch.VisibleOnly = kvpb.LockNone, false
	}
	wanted := f.pace.rows()
	if points {
		limit = min(limit, wanted)
	}
	for i := 0; i < len(f.spans) && i < limit && (f.spans[i].end == nil) == points; i++ {
		s := f.spans[i]
		r := kvpb.Request{Kind: kvpb.Scan, Lock: strength, Key: s.start, EndKey: s.end, Fragment: f.program}
		switch {
		case points:
			r.Kind, r.Fragment = kvpb.Get, nil
		case f.reverse:
			r.Kind = kvpb.ReverseScan
		}
		f.batch.Requests = append(f.batch.Requests, r)
	}
	f.batch.Wait, f.batch.LockTimeout = f.lock.Wait, f.rt.env.LockTimeout
	f.asked += len(f.batch.Requests)
	f.batch.Latest, f.batch.Coarse = f.latest, f.asked > manyLookUps && !f.rt.writes
	f.batch.MaxKeys, f.batch.TargetBytes, f.batch.GetBytes = 0, 0, 0
	if !points || len(f.batch.Requests) > 1 {
		f.batch.TargetBytes = max(f.rt.env.Memory.available(4*pageBytes)/4, minPageBytes)
	}
	if points {
		f.batch.GetBytes = f.batch.TargetBytes
	} else {
		// What a program makes of a page is small, and each request takes the program along.
		if f.program == nil || f.most < lastPageRows {
			f.batch.MaxKeys = min(f.most, int64(wanted))
		}
		f.most = min(4*f.most, lastPageRows)
		if len(f.batch.Requests) == 1 && f.lock.Strength == kvpb.LockNone {
			f.turn ^= 1
			f.batch.Requests[0].Buffer = &f.buffers[f.turn]
		}
	}
}

// take collects the responses' rows and keeps what is left of their spans. Where there
// is no memory for the rows it changes nothing: an interrupted scan goes on from here.
func (f *fetcher) take(responses []kvpb.Response) error {
	if err := f.account.resize(f.bytesOf(responses)); err != nil {
		return err
	}
	raise(&f.rt.footprint.pages, &f.peak, f.account.used)
	if f.rt.env.Statistics {
		f.count(responses)
	}
	sent := len(responses)
	left := 0 // spans that are kept, moved to the end of those that were sent
	for i := range responses {
		r := &responses[i]
		span := f.spans[i]
		if r.Resume != nil {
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
		f.block = r.FragmentResult
		if sent == 1 && len(r.Rows) > maxKeptPage {
			f.page, f.borrowed = r.Rows, true
		} else {
			f.page = append(f.page, r.Rows...)
		}
		for range r.Rows {
			f.origin = append(f.origin, origin)
		}
	}
	// What is left comes before the spans that were not sent.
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

// bytesOf returns how many bytes the pairs of responses have, which are to the first
// spans.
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

// count notes what responses to the first spans have read.
func (f *fetcher) count(responses []kvpb.Response) {
	to := f.ofExecution()
	to.bytes.Add(f.bytesOf(responses))
	for i := range responses {
		r := &responses[i]
		to.pairs.Add(int64(len(r.Rows)))
		if r.Value != nil {
			to.pairs.Add(1)
		}
		if r.FragmentResult != nil {
			to.blocks.Add(1)
			to.pairs.Add(r.NumKeys)
			to.bytes.Add(r.Int - int64(len(r.FragmentResult)))
		}
	}
}

func (f *fetcher) close() {
	f.stopAhead()
	for i := range f.buffers {
		if b := &f.buffers[i]; cap(b.Rows) > maxKeptPage || len(b.Blocks) > 1 {
			*b = kvpb.Buffer{}
		}
	}
	f.spans, f.origins, f.asked, f.doublings = nil, nil, 0, 0
	// Values are let go, small buffers are kept for the next time.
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
		if err := ctx.Err(); err != nil {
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

// lockError words the failure to get a lock as PostgreSQL does.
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
