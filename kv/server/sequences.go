package server

import (
	"sync"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// counters caches the current values of sequences for the whole store. A sequence's stored value runs ahead of the
// values that have been allocated, so most allocations need no write. The cache needs no invalidation: each allocation
// reads the stored MVCC version under the key's latch, and a cache entry is valid only for that version. Any other
// leaseholder writes a new version before it allocates a value.
type counters struct {
	mu    sync.Mutex
	known map[string]mvcc.Counter // guarded by mu
}

// maxCounters limits the size of the cache. An evicted sequence skips some values.
const maxCounters = 100_000

func (c *counters) of(key []byte) mvcc.Counter {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.known[string(key)]
}

func (c *counters) keep(key []byte, now mvcc.Counter) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.known[string(key)]; !known && len(c.known) >= maxCounters {
		for other := range c.known {
			delete(c.known, other)
			break
		}
	}
	if c.known == nil {
		c.known = map[string]mvcc.Counter{}
	}
	c.known[string(key)] = now
}

// allocateSequence allocates sequence values. It may update the cache before its write is applied, because the entry
// refers to a version that does not exist until then.
func (x *execution) allocateSequence(r *kvpb.Request, a *kvpb.Response) error {
	now, taken, ahead, err := x.writer.Allocate(r.Key, r.Allocate, x.server.counters.of(r.Key))
	if err != nil {
		return err
	}
	a.Int, a.NumKeys = now.Last, taken
	if r.Allocate.Count == 0 {
		a.NumKeys = ahead
		return nil
	}
	a.Timestamp = now.Drawn
	x.server.counters.keep(r.Key, now)
	return nil
}
