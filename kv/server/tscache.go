package server

import (
	"sync"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// timestampCache knows, for the leaseholder of a range, at which timestamps
// keys were read, so that no write lands below a read. It forgets by rounding
// up: what it has forgotten counts as read at its low water.
//
// Reads of single keys are with the store. Those of spans go into the younger of two
// generations. When that is full the older one is dropped, and the low water rises to the latest
// read in it: so a large transaction that reads what it writes does not push itself.
type timestampCache struct {
	points *pointReads

	mu       sync.Mutex
	latest   hlc.Timestamp      // guarded by mu; of all reads, and the low water
	lowWater read               // guarded by mu
	spans    [2]*readGeneration // guarded by mu; the younger first; nil: empty
}

// maxSpanBounds bounds a generation.
const maxSpanBounds = 8 << 10

// reader is the shortID of a transaction; zero for none, or several.
type reader uint64

// read is the latest read of something.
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

// readGeneration holds reads of spans as the bounds of adjoining intervals: a bound's read holds
// from its key to the next bound's.
type readGeneration struct {
	bounds btree.Map[string, read]
	latest read
}

// raise makes everything count as read at ts.
func (c *timestampCache) raise(ts hlc.Timestamp) {
	c.mu.Lock()
	c.lowWater, c.latest = c.lowWater.later(read{at: ts}), c.latest.Max(ts)
	c.mu.Unlock()
}

// trim drops generations without a read after ts.
func (c *timestampCache) trim(ts hlc.Timestamp) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, g := range c.spans {
		if g != nil && g.latest.at.Less(ts) {
			c.lowWater, c.spans[i] = c.lowWater.later(g.latest), nil
		}
	}
}

// handOn returns the latest timestamp in the cache.
func (c *timestampCache) handOn() hlc.Timestamp {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest
}

// rotateLocked makes room.
func (c *timestampCache) rotateLocked() {
	if old := c.spans[1]; old != nil {
		c.lowWater = c.lowWater.later(old.latest)
	}
	c.spans[0], c.spans[1] = nil, c.spans[0]
}

// add notes a read of span at ts by a transaction, a zero id for none.
func (c *timestampCache) add(span kvpb.Span, ts hlc.Timestamp, id kvpb.TxnID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := read{ts, reader(shortID(id))}
	if c.lowWater.later(r) == c.lowWater {
		return
	}
	c.latest = c.latest.Max(ts)
	if len(span.EndKey) == 0 {
		c.points.add(span.Key, r)
		return
	}
	if young := c.spans[0]; young != nil && young.bounds.Len() >= maxSpanBounds {
		c.rotateLocked()
	}
	if c.spans[0] == nil {
		c.spans[0] = &readGeneration{}
	}
	c.spans[0].add(string(span.Key), string(span.EndKey), r)
}

// boundAt returns what holds at key: the last bound at or before it.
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

// floor returns the timestamp that a write of key must be at or above, as far
// as reads go. A transaction may write at the timestamp of its own read.
func (c *timestampCache) floor(key []byte, id kvpb.TxnID) hlc.Timestamp {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.points.latest(key)
	if c.latest.Less(r.at) {
		r = read{at: c.latest} // what the store has forgotten was another range's
	}
	r = r.later(c.lowWater)
	for _, g := range c.spans {
		if g != nil {
			r = r.later(g.boundAt(string(key)))
		}
	}
	return r.floor(id)
}

func (r read) floor(id kvpb.TxnID) hlc.Timestamp {
	if r.at.IsEmpty() || r.by != 0 && r.by == reader(shortID(id)) {
		return r.at
	}
	return r.at.Next()
}

// spanFloor is floor for all keys of a span. Point reads count wherever they
// are: span writes are rare.
func (c *timestampCache) spanFloor(span kvpb.Span) hlc.Timestamp {
	return read{at: c.handOn()}.floor(kvpb.TxnID{})
}
