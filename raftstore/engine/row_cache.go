package engine

import (
	"bytes"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/batchrepr"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
)

// The row cache holds the newest version of recently read keys, or the fact that they have none. A lookup replaces a
// seek through the memtables and all levels.
//
// Invariant: unless a write to a key is in progress, its entry equals its newest version in the state engine.
//
// The cache mirrors the engine and knows nothing of ranges, leases or latches. Only the write methods of State maintain
// it, in three steps:
//
//	mark the keys' stripes as being written ─→ write to Pebble ─→ update the entries, and stamp and unmark the stripes
//
// A reader notes the cache's clock before it opens its iterator. It may use or add an entry only if the key's stripe
// has no mark and no later stamp. The key has then not changed since before the iterator was opened, so the cache and
// the iterator agree. A write whose keys are not known, such as an ingestion, treats all keys in this way and empties
// the cache.
type rowCache struct {
	seed   maphash.Seed
	clock  atomic.Uint64 // counts the completed writes
	shards [rowShards]rowShard
}

const rowShards, stripesPerShard = 64, 64

type rowShard struct {
	mu           sync.Mutex // guards all fields; never held during I/O
	table        rowTable
	hits, misses int64
	all          stripe // stands for all keys of the shard
	stripes      [stripesPerShard]stripe
}

// stripe tracks the writes to the keys whose hashes select it.
type stripe struct {
	writers int
	written uint64 // the cache's clock after the last write
}

func (s *stripe) unchangedSince(clock uint64) bool { return s.writers == 0 && s.written <= clock }

func (s *stripe) endWrite(clock uint64) { s.writers, s.written = s.writers-1, max(s.written, clock) }

// rowCacheBytes returns the part of a block cache that the row cache may take. It is small below 512 MiB, where the
// memtables can take more than half.
func rowCacheBytes(cacheBytes int64) int64 { return cacheBytes/16 + max(cacheBytes-512<<20, 0)/8 }

// newRowCache returns an empty cache. As it grows to limitBytes, it takes its memory from the block cache with reserve.
func newRowCache(limitBytes int64, reserve func(bytes int) (release func())) *rowCache {
	c := &rowCache{seed: maphash.MakeSeed()}
	for i := range c.shards {
		c.shards[i].table = newRowTable(limitBytes/rowShards, reserve)
	}
	return c
}

// lock locks the shard of a key. It also returns the key's stripe, and its hash within the shard.
func (c *rowCache) lock(key []byte) (*rowShard, *stripe, uint32) {
	hash := maphash.Bytes(c.seed, key)
	s := &c.shards[hash%rowShards]
	s.mu.Lock()
	return s, &s.stripes[hash/rowShards%stripesPerShard], uint32(hash >> 32)
}

func (c *rowCache) eachShard(visit func(*rowShard)) {
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.Lock()
		visit(s)
		s.mu.Unlock()
	}
}

// writeAny runs a write that may change any key.
func (c *rowCache) writeAny(write func() error) error {
	c.eachShard(func(s *rowShard) { s.all.writers++ })
	err := write()
	clock := c.clock.Add(1)
	c.eachShard(func(s *rowShard) {
		s.table.clear()
		s.all.endWrite(clock)
	})
	return err
}

// write runs the commit of a batch.
func (c *rowCache) write(b *pebble.Batch, commit func() error) (err error) {
	records := b.Reader() // Committing a large batch detaches its records, but does not change them.
	complete := eachRowWrite(records, func(key []byte, _ Row, _ bool) {
		s, stripe, _ := c.lock(key)
		stripe.writers++
		s.mu.Unlock()
	})
	if complete {
		err = commit()
	} else {
		err = c.writeAny(commit)
	}
	clock := c.clock.Add(1)
	eachRowWrite(records, func(key []byte, row Row, isSet bool) {
		s, stripe, hash := c.lock(key)
		defer s.mu.Unlock()
		stripe.endWrite(clock)
		// A key without an entry gets none, because a repair or a replay also writes versions that are not the newest.
		old, found := s.table.get(hash, key)
		switch {
		case !found || faultinject.Broken(faultinject.WritesUpdateCachedRows):
		case row.Exists() && row.Timestamp.Less(old.Timestamp):
		case row.Exists() && isSet && err == nil:
			s.table.put(hash, key, row)
		default:
			s.table.remove(hash)
		}
	})
	return err
}

// isLocal reports whether a key or an engine key precedes all keys that have versions.
func isLocal(key []byte) bool { return len(key) == 0 || key[0] <= keys.LocalPrefix }

// eachRowWrite visits the versions that a batch sets or deletes. The row is empty if any version of the key may be
// affected. It stops and returns false at a record that may affect several keys with versions.
func eachRowWrite(records batchrepr.Reader, visit func(key []byte, row Row, isSet bool)) (complete bool) {
	for {
		kind, engineKey, value, ok, err := records.Next()
		if !ok {
			return err == nil
		}
		isSpan := kind == pebble.InternalKeyKindRangeDelete // Its value is its end.
		if isLocal(engineKey) && (!isSpan || isLocal(value)) {
			continue
		}
		key, at, err := DecodeKey(engineKey)
		switch {
		case err != nil:
			return false
		case !isSpan:
			visit(key, Row{at, value}, kind == pebble.InternalKeyKindSet)
		case bytes.Equal(value, AppendKey(nil, keys.Next(key))): // GC deletes many versions of one key in this way.
			visit(key, Row{}, false)
		default:
			return false
		}
	}
}

// Row is the newest version of a key, which may be a tombstone. The zero Row means that the key has no version.
type Row struct {
	Timestamp hlc.Timestamp
	Value     []byte // as the engine stores it
}

// Exists reports whether the key has a version.
func (r Row) Exists() bool { return !r.Timestamp.IsEmpty() }

// Rows is a reader's access to the row cache. The zero value finds and keeps nothing.
type Rows struct {
	cache *rowCache
	clock uint64
}

// RowsOf returns the cached rows for the iterators that are opened on from after this call. Only the state engine
// itself has any, and its snapshots and batches do not.
func RowsOf(from Reader) Rows {
	if s, ok := from.(*State); ok {
		return Rows{s.rows, s.rows.clock.Load()}
	}
	return Rows{}
}

// Get returns the newest version of key, if it is cached and has not changed since RowsOf. It appends the value to
// buffer.
func (r Rows) Get(key, buffer []byte) (row Row, found bool) {
	if r.cache == nil {
		return row, false
	}
	s, stripe, hash := r.cache.lock(key)
	defer s.mu.Unlock()
	if stripe.unchangedSince(r.clock) && s.all.unchangedSince(r.clock) {
		row, found = s.table.get(hash, key)
	}
	if !found {
		s.misses++
		return row, false
	}
	s.hits++
	return Row{row.Timestamp, append(buffer, row.Value...)}, true
}

// Add offers the cache the newest version of key, as an iterator has found it. The arguments are copied.
func (r Rows) Add(key []byte, row Row) {
	if r.cache == nil || isLocal(key) {
		return
	}
	s, stripe, hash := r.cache.lock(key)
	defer s.mu.Unlock()
	if stripe.unchangedSince(r.clock) && s.all.unchangedSince(r.clock) {
		s.table.put(hash, key, row)
	}
}

// RowCacheMetrics describes the row cache. Bytes is the memory that it has taken from the block cache.
type RowCacheMetrics struct{ Bytes, Hits, Misses int64 }

// RowCacheMetrics returns the current metrics.
func (s *State) RowCacheMetrics() (m RowCacheMetrics) {
	s.rows.eachShard(func(s *rowShard) {
		m.Bytes += s.table.reservedBytes()
		m.Hits += s.hits
		m.Misses += s.misses
	})
	return m
}
