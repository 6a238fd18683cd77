package exec

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/exec/scancache"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// Large scans of this node's ranges copy their entries into the scan cache, and later scans and lookups read them from
// there. A query still sends a Scan for each span that it reads, with a kvpb.Copy. That Scan takes latches, checks the
// lease, and is recorded in the timestamp cache and in the transaction's reads like any other. Only its rows are
// omitted as far as the copy is current, so the cache has no consistency protocol of its own.

const (
	// minCachedRows is the estimated number of rows per span from which a scan uses the cache.
	minCachedRows = 4 * vector.Size
	// minCachedLookups is the number of lookups from which they use the cache. Each segment that they touch then counts
	// as read, much as with txn.Batch.Coarse.
	minCachedLookups = 128
	// minCachedRepeats is the number of short scans of a whole index in one execution after which they use the cache.
	minCachedRepeats = 32
	// maxUnexpectedSpans limits the spans of a scan that uses the cache although its estimate is small, because each
	// span gets segments of its own.
	maxUnexpectedSpans = 4
	// A segment has at most segmentRows entries and about pageBytes bytes.
	segmentRows = 32 * vector.Size
	// maxChanges is the number of changed keys up to which a scan updates a segment.
	maxChanges = 2 * vector.Size
	// Up to fewChanges changes with fewChangedBytes are merged in by each reader. Updating a segment copies it, and
	// loses its decoded columns.
	fewChanges, fewChangedBytes = 256, 64 << 10
)

// cacheUse says how a fetcher uses the scan cache.
type cacheUse uint8

const (
	noCache cacheUse = iota
	// cacheScans makes the fetcher add segments, and return their entries in cacheReader.rows instead of a page.
	cacheScans
	// cacheLookups makes it fill pages from existing segments.
	cacheLookups
	// cacheLongScans is for a scan that may be short. It turns into cacheScans once cacheReader.isLong is set.
	cacheLongScans
)

// cacheReader is the part of a fetcher that reads the scan cache.
type cacheReader struct {
	use  cacheUse
	rows segmentRange
	// isLong is set once a span has filled a page of minCachedRows entries.
	isLong bool
	// following has the entries after rows, up to the key followingEnd, that the scan has been told about already. For
	// a scan in reverse they are taken from the back, and go down to that key.
	following    []segmentRange
	followingEnd []byte
	// changes has, for the lookups of one execution, the changes of each segment that they may use. unusable has the
	// other segments. Neither refers to the segments, which could then not be freed after their eviction.
	execution uint64
	changes   map[segmentID][]kvpb.KeyValue
	unusable  map[segmentID]bool
	// last is the segment of the previous lookup, and at the position of that lookup in it.
	last changedSegment
	at   int
}

// changedSegment is a segment with the differences that a query sees in it, in ascending order.
type changedSegment struct {
	*scancache.Segment
	changes []kvpb.KeyValue
}

// changesIn returns the changes in a span.
func (s changedSegment) changesIn(span keySpan) []kvpb.KeyValue {
	search := func(key []byte) (int, bool) {
		return slices.BinarySearchFunc(s.changes, key,
			func(c kvpb.KeyValue, key []byte) int { return bytes.Compare(c.Key, key) })
	}
	first, found := search(span.start)
	end := first
	if span.end != nil {
		end, _ = search(span.end)
	} else if found {
		end++
	}
	return s.changes[first:end]
}

// ranges returns the entries from first to before end with the changes, which must be among them.
func (s changedSegment) ranges(first, end int) (all []segmentRange) {
	present := slices.DeleteFunc(slices.Clone(s.changes), func(c kvpb.KeyValue) bool { return c.Value == nil })
	added, n := scancache.NewSegment(s.Span, s.At, present), 0
	s.Merge(first, end, s.changes, func(first, end int) { all = append(all, segmentRange{s.Segment, first, end}) },
		func(kvpb.KeyValue) {
			if last := len(all) - 1; last < 0 || all[last].Segment != added {
				all = append(all, segmentRange{added, n, n})
			}
			n++
			all[len(all)-1].end = n
		})
	return all
}

func idOf(s *scancache.Segment) segmentID {
	return segmentID{string(s.Span.Key), string(s.Span.EndKey), s.At}
}

type segmentID struct {
	start, end string
	at         hlc.Timestamp
}

// segmentRange stands for the entries of a segment from first to before end.
type segmentRange struct {
	*scancache.Segment
	first, end int
}

// cacheUseFor returns use if the execution may use the scan cache for reads with the given lock, and otherwise noCache.
func (rt *runtime) cacheUseFor(use cacheUse, lock plan.Locking) cacheUse {
	if rt.env.ScanCache == nil || rt.writes || lock != (plan.Locking{}) {
		return noCache
	}
	return use
}

// cacheUse returns how the scan uses the cache. first is the number of rows after which it expects to stop, or 0.
func (s *scan) cacheUse(first int64) cacheUse {
	n := s.node
	small := n.Cost-n.Startup < float64(minCachedRows*max(len(s.spans), 1)) && !s.rt.env.ForceParallel
	s.uncached = kvpb.Span{}
	mayStop := first > 0 || s.left > 0 || n.Reverse
	switch {
	case s.source != nil || s.rt.cacheUseFor(cacheScans, n.Lock) == noCache:
		return noCache
	case small && len(s.ranges) > maxUnexpectedSpans:
		return noCache
	case mayStop && (small || !s.mayReadMany(first)):
		return cacheLongScans
	case !small:
		return cacheScans
	}
	if len(s.ranges) != 1 || s.ranges[0].end == nil {
		return cacheLongScans
	}
	if found, _ := s.rt.env.ScanCache.Find(s.ranges[0].start); found != nil &&
		bytes.Equal(found.Span.Key, s.ranges[0].start) && bytes.Compare(found.Span.EndKey, s.ranges[0].end) <= 0 {
		return cacheScans
	}
	s.uncached = kvpb.Span{Key: s.ranges[0].start, EndKey: s.ranges[0].end}
	return cacheLongScans
}

// mayReadMany reports whether a scan that may stop early is still worth a copy in the cache. That is so if it expects
// to read many entries first, or if a subplan keeps reading the same entries.
func (s *scan) mayReadMany(first int64) bool {
	if s.repeats.execution != s.rt.execution {
		s.repeats.execution, s.repeats.count = s.rt.execution, 0
	}
	s.repeats.count++
	return first >= minCachedRows/2 || (s.node.Spans == nil && s.repeats.count > minCachedRepeats)
}

// noteSparse makes the next scan of the same span use the cache if this one has stepped over many deleted keys.
func (s *scan) noteSparse() {
	if s.uncached.Key != nil && s.fetcher.dead >= minCachedRows && len(s.fetcher.spans) == 0 {
		s.rt.env.ScanCache.MarkSparse(s.uncached)
	}
	s.uncached = kvpb.Span{}
}

// fetchCached is like fetch, but reads from the cache. It returns false if the first remaining span is not there.
func (f *fetcher) fetchCached(ctx context.Context) (bool, error) {
	switch {
	case f.cache.use == cacheScans && f.spans[0].end != nil:
		if len(f.cache.following) == 0 {
			if ok, err := f.findFollowing(ctx); !ok || err != nil {
				return false, err
			}
		}
		if f.reverse {
			f.scanCachedInReverse()
		} else {
			f.scanCached()
		}
		return true, nil
	case f.cache.use == cacheLookups && (f.asked+len(f.spans) >= minCachedLookups || f.rt.env.ForceParallel):
		return f.lookUpCached(ctx)
	}
	return false, nil
}

// mayBeCached reports whether the next page is likely to come from the cache, so that it should not be prefetched.
func (f *fetcher) mayBeCached() bool {
	if f.cache.use == noCache || f.cache.use == cacheLongScans {
		return f.cache.use == cacheLongScans && f.cache.isLong
	}
	s, _ := f.segmentFor(kvpb.Span{Key: f.spans[0].start, EndKey: f.spans[0].end})
	return (s != nil && !s.Changed) || len(f.cache.following) > 0
}

// scanCached sets f.cache.rows to the first entries of the first remaining span.
func (f *fetcher) scanCached() {
	c := &f.cache
	next := c.followingEnd
	if len(c.following) > 0 {
		c.rows, c.following = c.following[0], c.following[1:]
	}
	if len(c.following) > 0 {
		next = c.following[0].Key(c.following[0].first)
	}
	f.spans[0].start = next
	if bytes.Equal(next, f.spans[0].end) {
		f.spans = f.spans[1:]
	}
}

// scanCachedInReverse fills the page with the last entries of the first remaining span, in descending order.
func (f *fetcher) scanCachedInReverse() {
	c := &f.cache
	rest := c.followingEnd
	if last := len(c.following) - 1; last >= 0 {
		r := &c.following[last]
		taken := segmentRange{r.Segment, max(r.first, r.end-int(min(f.most, vector.Size))), r.end}
		f.most = min(4*f.most, lastPageRows)
		f.page = taken.AppendEntries(f.page, taken.first, taken.end)
		slices.Reverse(f.page)
		f.countCached(taken)
		r.end = taken.first
		if r.end == r.first {
			c.following = c.following[:last]
		}
		if len(c.following) > 0 {
			rest = taken.Key(taken.first)
		}
	}
	f.spans[0].end = rest
	if bytes.Equal(rest, f.spans[0].start) {
		f.spans, c.following = f.spans[1:], nil
	}
}

// segmentFor returns the segment in which a scan of a span begins, or nil. It also returns the part of the span that
// lies in that segment, or else before the next one in the scan's direction.
func (f *fetcher) segmentFor(span kvpb.Span) (*scancache.Segment, kvpb.Span) {
	if f.reverse && span.EndKey != nil {
		found, bound := f.rt.env.ScanCache.FindBefore(span.EndKey)
		if found != nil {
			bound = found.Span.Key
		}
		if bytes.Compare(span.Key, bound) < 0 {
			span.Key = bound
		}
		return found, span
	}
	found, bound := f.rt.env.ScanCache.Find(span.Key)
	if found != nil {
		bound = found.Span.EndKey
	}
	if bound != nil {
		span.EndKey = keys.Earlier(span.EndKey, bound)
	}
	return found, span
}

// findFollowing sets f.cache.following for the beginning of the first remaining span. It returns false if that is not
// in the cache and cannot be added.
func (f *fetcher) findFollowing(ctx context.Context) (ok bool, err error) {
	whole := kvpb.Span{Key: f.spans[0].start, EndKey: f.spans[0].end}
	found, span := f.segmentFor(whole)
	if found != nil && (found.Sparse || (found.Changed && f.rt.env.ForceParallel)) {
		f.rt.env.ScanCache.Remove(found)
		found, span = f.segmentFor(whole)
	}
	var s changedSegment
	if found != nil {
		s, err = f.current(ctx, found, span)
		if now, _ := f.segmentFor(whole); s.Segment == nil && err == nil && now == nil && f.cache.use == cacheScans {
			return f.findFollowing(ctx) // The segment has been removed, so the span may be copied again.
		}
	} else if s.Segment, err = f.copySegment(ctx, span); s.Segment != nil {
		span = s.Span
	}
	if s.Segment == nil || err != nil {
		return false, err
	}
	first := s.Search(span.Key, 0)
	f.cache.following, f.cache.followingEnd = s.ranges(first, s.Search(span.EndKey, first)), span.EndKey
	if f.reverse {
		f.cache.followingEnd = span.Key
	}
	return true, nil
}

// localRanges splits a span at range boundaries, and returns the parts up to the first one that another node serves.
func (rt *runtime) localRanges(ctx context.Context, span kvpb.Span) (local []kvpb.Span) {
	if rt.env.RangeSpans == nil {
		return []kvpb.Span{span}
	}
	for _, part := range rt.env.RangeSpans(ctx, span) {
		if !part.Local {
			break
		}
		local = append(local, part.Span)
	}
	return local
}

// sendCopy sends a Scan with a kvpb.Copy. If the leaseholder has ignored that, the fetcher stops using the cache.
func (f *fetcher) sendCopy(ctx context.Context, c *kvpb.Copy, maxKeys int64) (*kvpb.Response, error) {
	f.turn ^= 1
	kind := kvpb.Scan
	if f.reverse && c.At.IsEmpty() {
		kind = kvpb.ReverseScan
	}
	responses, err := f.send(f.measured(ctx), &txn.Batch{
		Requests: []kvpb.Request{
			{Kind: kind, Key: c.Span.Key, EndKey: c.Span.EndKey, Copy: c, Buffer: &f.buffers[f.turn]},
		},
		MaxKeys: maxKeys, TargetBytes: pageBytes, LockTimeout: f.rt.env.LockTimeout,
	})
	if err != nil {
		return nil, lockError(err, f.table)
	}
	if responses[0].Timestamp.IsEmpty() {
		f.cache.use = noCache
	}
	return &responses[0], nil
}

// copySegment reads the beginning of a span, or its end for a scan in reverse, into a new segment. It returns nil if
// that could not be cached.
func (f *fetcher) copySegment(ctx context.Context, span kvpb.Span) (*scancache.Segment, error) {
	cache, local := f.rt.env.ScanCache, f.rt.localRanges(ctx, span)
	if len(local) == 0 || !cache.MakeRoom(2*pageBytes) || f.rt.env.Memory.Available(readerBytes) < readerBytes ||
		f.account.resize(3*pageBytes) != nil {
		return nil, nil
	}
	if f.reverse && !bytes.Equal(local[len(local)-1].EndKey, span.EndKey) {
		return nil, nil
	}
	span = local[0]
	if f.reverse {
		span = local[len(local)-1]
	}
	r, err := f.sendCopy(ctx, &kvpb.Copy{Span: span}, segmentRows)
	if err != nil {
		return nil, err
	}
	if f.reverse {
		slices.Reverse(r.Rows)
	}
	if r.Resume != nil && f.reverse {
		span.Key = r.Resume.EndKey
	} else if r.Resume != nil {
		span.EndKey = r.Resume.Key
	}
	s := scancache.NewSegment(span, r.Timestamp, r.Rows)
	if !s.At.IsEmpty() {
		cache.Add(s)
	}
	raise(&f.rt.footprint.pages, &f.peak, f.account.used)
	return s, nil
}

// current returns the entries that the query would read in a part of the span of s. The transaction has then read that
// part. The result has no segment if too many keys have changed.
func (f *fetcher) current(ctx context.Context, s *scancache.Segment, span kvpb.Span) (none changedSegment, _ error) {
	if s.Changed {
		return none, nil
	}
	cache, local := f.rt.env.ScanCache, f.rt.localRanges(ctx, span)
	if len(local) == 0 || !bytes.Equal(local[len(local)-1].EndKey, span.EndKey) {
		return none, nil
	}
	var changes []kvpb.KeyValue
	at, confirmed, size := hlc.Timestamp{}, s.Confirmed(), 0
	for _, part := range local {
		r, err := f.sendCopy(ctx, &kvpb.Copy{Span: part, At: s.At, Confirmed: confirmed, MaxChanges: maxChanges}, 1)
		if err != nil {
			return none, err
		}
		if !r.Found {
			// A snapshot that is older than the segment says nothing about it. A later scan may still update it.
			if s.At.LessEq(r.Timestamp) && f.cache.use == cacheScans {
				cache.MarkChanged(s)
			}
			return none, nil
		}
		changes, at = append(changes, r.Rows...), cmp.Or(at, r.Timestamp)
	}
	if s.Touch(); !bytes.Equal(span.Key, s.Span.Key) || !bytes.Equal(span.EndKey, s.Span.EndKey) {
		return changedSegment{s, changes}, nil
	}
	changes = s.Differences(at, changes)
	for _, c := range changes {
		size += len(c.Key) + len(c.Value)
	}
	if len(changes) <= fewChanges && size <= fewChangedBytes {
		return changedSegment{s, changes}, nil
	}
	if f.account.resize(3*pageBytes) != nil {
		return none, nil
	}
	updated := s.With(at, changes)
	if cache.Remove(s); updated.Len() <= 2*segmentRows && updated.Bytes(0, updated.Len()) <= 2*pageBytes {
		cache.Add(updated)
	}
	return changedSegment{Segment: updated}, nil
}

// lookUpCached fills the page with the entries of the first remaining spans, as far as they are in the cache.
func (f *fetcher) lookUpCached(ctx context.Context) (ok bool, err error) {
	most := int(f.most)
	f.most = min(4*f.most, lastPageRows)
	for size := 0; len(f.spans) > 0 && len(f.page) < most && size < pageBytes; ok = true {
		span, c := &f.spans[0], &f.cache
		s, err := f.segmentAt(ctx, span.start)
		if err != nil && len(f.page) > 0 {
			return true, nil // The next call meets the error again, and the page is not lost.
		}
		if s.Segment == nil {
			return ok, err
		}
		if c.at > 0 && bytes.Compare(span.start, s.Key(c.at-1)) <= 0 {
			c.at = 0
		}
		first, changes, done := s.Search(span.start, c.at), s.changesIn(*span), true
		end := first
		if span.end != nil {
			end = s.Search(span.end, first)
			done = bytes.Compare(span.end, s.Span.EndKey) <= 0
			if !done {
				span.start = s.Span.EndKey
			}
		} else if first < s.Len() && bytes.Equal(s.Key(first), span.start) {
			end++
		}
		if f.firstOnly && first < end && len(changes) == 0 {
			end, done = first+1, true
		}
		if end-first > most {
			end, done = first+most, false
			span.start = s.Key(end)
			changes = changes[:len(changes)-len(changedSegment{changes: changes}.changesIn(*span))]
		}
		c.at, size, f.page = first, size+s.Bytes(first, end), s.AppendMerged(f.page, first, end, changes)
		for len(f.origin) < len(f.page) {
			f.origin = append(f.origin, f.origins[0])
		}
		f.countCached(segmentRange{s.Segment, first, end})
		if done {
			f.spans, f.origins, f.asked = f.spans[1:], f.origins[1:], f.asked+1
		}
	}
	return ok, nil
}

// segmentAt returns the segment that contains key, if lookups may use it.
func (f *fetcher) segmentAt(ctx context.Context, key []byte) (s changedSegment, err error) {
	c := &f.cache
	if c.execution != f.rt.execution || c.changes == nil {
		c.execution, c.last = f.rt.execution, changedSegment{}
		c.changes, c.unusable = map[segmentID][]kvpb.KeyValue{}, map[segmentID]bool{}
	}
	if s := c.last; s.Segment != nil && bytes.Compare(key, s.Span.EndKey) < 0 && bytes.Compare(s.Span.Key, key) <= 0 {
		return s, nil
	}
	found, _ := f.rt.env.ScanCache.Find(key)
	if found == nil || c.unusable[idOf(found)] {
		return s, nil
	}
	if changes, known := c.changes[idOf(found)]; known {
		s = changedSegment{found, changes}
	} else if s, err = f.current(ctx, found, found.Span); s.Segment == nil {
		c.unusable[idOf(found)] = err == nil
		return s, err
	}
	c.changes[idOf(s.Segment)], c.last, c.at = s.changes, s, 0
	return s, nil
}

// countCached counts entries as read.
func (f *fetcher) countCached(r segmentRange) {
	f.countPairs(int64(r.end-r.first), 1+int64(r.end-r.first)/rowsPerPair)
	if f.rt.env.Statistics {
		f.stats().bytes.Add(int64(r.Bytes(r.first, r.end)))
	}
}

// countCached counts entries of s.cached, and publishes the count, because no further fetch may follow.
func (s *scan) countCached(r segmentRange) {
	s.fetcher.countCached(r)
	s.fetcher.publishCount(r.Key(r.first))
}

// beginCached makes the rows that the fetcher has found in the cache the next ones to be decoded.
func (s *scan) beginCached() error {
	s.cached, s.fetcher.cache.rows = s.fetcher.cache.rows, segmentRange{}
	if s.packed == nil {
		s.packed = make([]*scancache.Column, len(s.wanted))
	}
	if s.skipping && len(s.filter) == 0 { // Decoding whole columns would cost more than the few rows after the OFFSET.
		skipped := segmentRange{s.cached.Segment, s.cached.first, s.cached.first + s.skip(s.cached.end-s.cached.first)}
		s.countCached(skipped)
		s.cached.first = skipped.end
		clear(s.packed)
		return nil
	}
	return s.rt.env.ScanCache.Columns(s.cached.Segment, s.layout, s.wanted, s.packed)
}

// decodeCached is like decode for the next entries of s.cached.
func (s *scan) decodeCached(out *scanned) error {
	c := &s.cached
	n := s.batchRows(min(c.end-c.first, cmp.Or(s.cachedRows, vector.Size)))
	s.cachedRows = min(4*s.cachedRows, vector.Size)
	if c.HasLargeValues {
		s.cachedPage = c.AppendEntries(s.cachedPage[:0], c.first, c.first+n)
		n = s.decoder.Fit(s.cachedPage)
	}
	prepareVectors(out.columns, n)
	out.Batch = vector.Batch{Columns: out.columns, Length: n}
	located := false
	r, err := s.decodeSelected(out, rows{n: n}, func(i int, r rows) error {
		if packed := s.packed[i]; packed != nil {
			packed.Read(out.columns[i], c.first, r.selection, r.n)
			return nil
		}
		if !located {
			located, s.cachedPage = true, c.AppendEntries(s.cachedPage[:0], c.first, c.first+n)
			if err := s.entries.Locate(s.cachedPage, r.selection); err != nil {
				return err
			}
		}
		return s.entries.Column(i, out.columns[i], r.selection, r.n)
	})
	out.Length, out.Selection = r.n, r.selection
	if err != nil && isRowError(err) {
		err = s.decodeEach(out, c.AppendEntries(s.cachedPage[:0], c.first, c.first+n))
	}
	s.countCached(segmentRange{c.Segment, c.first, c.first + n})
	c.first += n
	return err
}
