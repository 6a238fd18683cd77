package server

import (
	"sync"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// timestampCache records the latest timestamp at which each key of a range was read, so that the leaseholder can push
// writes above earlier reads. Evicted reads raise a low-water mark that applies to all keys.
//
// Point reads go to the store-wide pointReads. Span reads go to the younger of two generations. When that is full, the
// older one is evicted. Keeping two prevents a large transaction that reads what it writes from pushing itself.
type timestampCache struct {
	points, holders *pointReads // lock_history.go describes the latter

	// latestPoints has the maximum of the range's point reads, by the tags of their keys. A point read needs no more.
	latestPoints multicore.Striped[latestRead]

	mu       multicore.TimedMutex
	latest   read               // guarded by mu; the maximum of all span reads and the low-water mark
	lowWater read               // guarded by mu
	spans    [2]*readGeneration // guarded by mu; the younger first; nil if empty
	// unknownHolders is at or above the commit timestamps that holders lacks. It is guarded by mu.
	unknownHolders hlc.Timestamp
}

// maxSpanBounds limits the size of a generation.
const maxSpanBounds = 8 << 10

// reader is the shortID of the reading transaction, or zero if there is none or several.
type reader uint64

// read is the timestamp and the transaction of a read.
type read struct {
	at hlc.Timestamp
	by reader
}

// later returns the later of two reads.
func (r read) later(s read) read {
	switch r.at.Compare(s.at) {
	case -1:
		return s
	case 1:
		return r
	}
	if r.by != s.by {
		r.by = 0
	}
	return r
}

// latestRead is the maximum of some reads. It is safe for concurrent use.
type latestRead struct {
	mu   sync.Mutex
	read read // guarded by mu
}

func (l *latestRead) load() read {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.read
}

func (l *latestRead) raise(r read) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.read = l.read.later(r)
}

// readGeneration stores span reads as the start keys of adjacent intervals. Each read applies from its key up to the
// next key.
type readGeneration struct {
	bounds btree.Map[string, read]
	latest read
}

// raise raises the low-water mark to ts.
func (c *timestampCache) raise(ts hlc.Timestamp) {
	c.mu.Lock()
	c.lowWater, c.latest = c.lowWater.later(read{at: ts}), c.latest.later(read{at: ts})
	c.unknownHolders = c.unknownHolders.Max(ts)
	c.mu.Unlock()
}

// trim evicts the generations whose reads are all before ts.
func (c *timestampCache) trim(ts hlc.Timestamp) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, g := range c.spans {
		if g != nil && g.latest.at.Less(ts) {
			c.lowWater, c.spans[i] = c.lowWater.later(g.latest), nil
		}
	}
}

// maximums yields reads whose maximum is that of the whole cache.
func (c *timestampCache) maximums(yield func(read) bool) {
	for stripe := range c.latestPoints.All() {
		if !yield(stripe.load()) {
			return
		}
	}
	c.mu.Lock()
	latest := c.latest
	c.mu.Unlock()
	yield(latest)
}

// maxTimestamp returns the highest timestamp in the cache.
func (c *timestampCache) maxTimestamp() (latest hlc.Timestamp) {
	for r := range c.maximums {
		latest = latest.Max(r.at)
	}
	return latest
}

// allows reports whether the transaction id may write any key at ts.
func (c *timestampCache) allows(ts hlc.Timestamp, id kvpb.TxnID) bool {
	for r := range c.maximums {
		if ts.Less(r.floor(id)) {
			return false
		}
	}
	return true
}

// rotateLocked evicts the older generation and starts a new one.
func (c *timestampCache) rotateLocked() {
	if old := c.spans[1]; old != nil {
		c.lowWater = c.lowWater.later(old.latest)
	}
	c.spans[0], c.spans[1] = nil, c.spans[0]
}

// add records a read of span at ts. id is the reading transaction, or zero.
func (c *timestampCache) add(span kvpb.Span, ts hlc.Timestamp, id kvpb.TxnID) {
	r := read{ts, reader(shortID(id))}
	if len(span.EndKey) == 0 {
		set, tag := c.points.place(span.Key)
		c.latestPoints.At(tag).raise(r)
		set.add(tag, r)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lowWater.later(r) == c.lowWater {
		return
	}
	c.latest = c.latest.later(r)
	if young := c.spans[0]; young != nil && young.bounds.Len() >= maxSpanBounds {
		c.rotateLocked()
	}
	if c.spans[0] == nil {
		c.spans[0] = &readGeneration{}
	}
	c.spans[0].add(string(span.Key), string(span.EndKey), r)
}

// boundAt returns the read of the interval that contains key.
func (g *readGeneration) boundAt(key string) (r read) {
	g.bounds.Descend(key, func(_ string, held read) bool {
		r = held
		return false
	})
	return r
}

func (g *readGeneration) add(start, end string, r read) {
	g.latest = g.latest.later(r)
	if _, ok := g.bounds.Get(end); !ok {
		g.bounds.Set(end, g.boundAt(end))
	}
	atStart := g.boundAt(start).later(r)
	type bound struct {
		key string
		r   read
	}
	var inner []bound
	g.bounds.Ascend(start, func(key string, held read) bool {
		if key >= end {
			return false
		}
		if key > start {
			inner = append(inner, bound{key, held})
		}
		return true
	})
	g.bounds.Set(start, atStart)
	before := atStart
	for _, b := range inner {
		now := b.r.later(r)
		if now == before {
			g.bounds.Delete(b.key)
		} else {
			g.bounds.Set(b.key, now)
		}
		before = now
	}
}

// floor returns the lowest timestamp at which the earlier reads allow a write of key. A transaction may write at the
// timestamp of its own read.
func (c *timestampCache) floor(key []byte, id kvpb.TxnID) hlc.Timestamp {
	set, tag := c.points.place(key)
	r := set.latest(tag)
	if own := c.latestPoints.At(tag).load(); own.at.Less(r.at) {
		r = read{at: own.at} // The shared table's floor comes from the read of another key.
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	r = r.later(c.lowWater)
	for _, g := range c.spans {
		if g != nil && r.at.LessEq(g.latest.at) {
			r = r.later(g.boundAt(string(key)))
		}
	}
	return r.floor(id)
}

func (r read) floor(id kvpb.TxnID) hlc.Timestamp {
	if r.at.IsEmpty() || (r.by != 0 && r.by == reader(shortID(id))) {
		return r.at
	}
	return r.at.Next()
}

// spanFloor is floor for a span. It conservatively uses the range's latest read, because span writes are rare.
func (c *timestampCache) spanFloor(span kvpb.Span) hlc.Timestamp {
	return read{at: c.maxTimestamp()}.floor(kvpb.TxnID{})
}
