// Package scancache keeps copies of the index entries that large scans have read on this node, together with their
// decoded columns. Later scans and lookups use a copy instead of iterating over the storage engine and decoding each
// row again.
//
// The cache knows nothing about transactions and is never told about writes. A Segment records the timestamp at which
// it was read, and a query must have the leaseholder tell it what has changed since then before it uses one.
// See kvpb.Copy and sql/exec/scan_cache.go.
//
// Lock order: Segment.mu before Cache.mu.
package scancache

import (
	"bytes"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Cache is a set of disjoint segments of bounded total size. It is safe for concurrent use.
//
// A segment is evicted only after it has been idle for some time. A repeated scan of a table that is larger than the
// cache therefore finds the same part of it each time, whereas LRU would evict each segment just before it is needed.
type Cache struct {
	limit   int64
	reserve func(bytes int) (release func())
	// segments is sorted by key. The slice is immutable, and is replaced under mu.
	segments atomic.Pointer[[]*Segment]
	used     atomic.Int64 // in bytes; changed under mu

	mu     sync.Mutex
	expiry *time.Timer // guarded by mu; nil while the cache is empty
}

const (
	// A segment that has not been used for evictableAfter makes room for a new one, and one that has not been used for
	// expiresAfter is removed in any case.
	evictableAfter = time.Minute
	expiresAfter   = 10 * time.Minute
	// changedFor is how long a span is not copied again after it was found changed, because making a copy costs more
	// than an ordinary scan.
	changedFor = 30 * time.Second
	// Entries must leave 1/columnReserve of the limit free for decoded columns.
	columnReserve = 4
)

// New returns a cache of at most limit bytes, which the caller must eventually clear. The cache calls reserve for the
// memory that it takes, so that another cache can shrink by as much.
func New(limit int64, reserve func(bytes int) (release func())) *Cache {
	c := &Cache{limit: limit, reserve: reserve}
	c.segments.Store(new([]*Segment))
	return c
}

// Bytes returns the size of the cache.
func (c *Cache) Bytes() int64 { return c.used.Load() }

// Clear empties the cache.
func (c *Cache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.removeLocked(func(*Segment) bool { return true })
}

// position returns the index of the first segment that ends after key.
func position(all []*Segment, key []byte) int {
	return sort.Search(len(all), func(i int) bool { return bytes.Compare(key, all[i].Span.EndKey) < 0 })
}

// Find returns the segment that contains key. If there is none, it returns the key at which the next segment begins,
// or nil if none follows.
func (c *Cache) Find(key []byte) (found *Segment, next []byte) {
	all := *c.segments.Load()
	switch i := position(all, key); {
	case i == len(all):
		return nil, nil
	case bytes.Compare(key, all[i].Span.Key) < 0:
		return nil, all[i].Span.Key
	default:
		return all[i], nil
	}
}

// FindBefore is like Find for a scan in reverse that ends before key. It returns the segment that contains the last
// keys before key, or else the key at which the previous segment ends, or nil.
func (c *Cache) FindBefore(key []byte) (found *Segment, previous []byte) {
	all := *c.segments.Load()
	switch i := sort.Search(len(all), func(i int) bool { return bytes.Compare(key, all[i].Span.Key) <= 0 }); {
	case i == 0:
		return nil, nil
	case bytes.Compare(all[i-1].Span.EndKey, key) < 0:
		return nil, all[i-1].Span.EndKey
	default:
		return all[i-1], nil
	}
}

// MakeRoom evicts idle segments if a new one of the given size would not fit, and reports whether it fits now.
func (c *Cache) MakeRoom(bytes int64) bool {
	if !c.admits(bytes) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.removeLocked(func(s *Segment) bool { return !c.admits(bytes) && s.idle() >= evictableAfter })
	}
	return c.admits(bytes)
}

func (c *Cache) admits(bytes int64) bool { return c.used.Load()+bytes <= c.limit-c.limit/columnReserve }

// Add adds a new segment, unless it does not fit or overlaps another one.
func (c *Cache) Add(s *Segment) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := *c.segments.Load()
	i := position(all, s.Span.Key)
	if (i < len(all) && bytes.Compare(all[i].Span.Key, s.Span.EndKey) < 0) || !c.admits(s.size()) {
		return
	}
	s.Touch()
	c.chargeLocked(s, s.size())
	all = slices.Concat(all[:i], []*Segment{s}, all[i:])
	byKey := func(a, b *Segment) int { return bytes.Compare(a.Span.Key, b.Span.Key) }
	if invariants.Enabled && !slices.IsSortedFunc(all, byKey) {
		invariants.Violated("the segment at %q leaves the cache unsorted", s.Span.Key)
	}
	c.segments.Store(&all)
	if c.expiry == nil {
		c.expiry = time.AfterFunc(changedFor, c.expire)
	}
}

// Remove removes a segment if it is in the cache.
func (c *Cache) Remove(s *Segment) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.removeLocked(func(other *Segment) bool { return other == s })
}

// MarkChanged removes an outdated segment. If no scan has found it current since it was copied, a placeholder without
// entries keeps scans from copying its span again for a while.
func (c *Cache) MarkChanged(s *Segment) {
	c.Remove(s)
	if s.Confirmed().IsEmpty() {
		c.Add(&Segment{Span: s.Span, Changed: true})
	}
}

// MarkSparse adds a placeholder for a span in which most keys are deleted. A copy is then worthwhile even if it is
// small.
func (c *Cache) MarkSparse(span kvpb.Span) {
	s := NewSegment(span, hlc.Timestamp{}, nil)
	s.Changed, s.Sparse = true, true
	c.Add(s)
}

func (c *Cache) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.removeLocked(func(s *Segment) bool { return s.idle() >= expiresAfter || (s.Changed && s.idle() >= changedFor) })
	if c.expiry != nil {
		c.expiry.Reset(changedFor)
	}
}

// removeLocked removes the segments that remove selects. Queries that are reading one may go on doing so.
func (c *Cache) removeLocked(remove func(*Segment) bool) {
	kept := slices.DeleteFunc(slices.Clone(*c.segments.Load()), func(s *Segment) bool {
		if !remove(s) {
			return false
		}
		for _, release := range s.releases {
			release()
		}
		c.used.Add(-s.charged)
		s.releases, s.charged = nil, 0
		return true
	})
	c.segments.Store(&kept)
	if len(kept) == 0 && c.expiry != nil {
		c.expiry.Stop()
		c.expiry = nil
	}
}

func (c *Cache) chargeLocked(s *Segment, bytes int64) {
	c.used.Add(bytes)
	s.charged, s.releases = s.charged+bytes, append(s.releases, c.reserve(int(bytes)))
}

// canGrow reports whether s is in the cache and may grow by the given number of bytes.
func (c *Cache) canGrow(s *Segment, bytes int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.canGrowLocked(s, bytes)
}

func (c *Cache) canGrowLocked(s *Segment, bytes int64) bool {
	return s.charged > 0 && c.used.Load()+bytes <= c.limit
}

// grow charges more bytes to s if canGrow allows it, and reports whether it did.
func (c *Cache) grow(s *Segment, bytes int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.canGrowLocked(s, bytes) {
		return false
	}
	c.chargeLocked(s, bytes)
	return true
}
