// Package cache implements the bounded map behind the caches of syntax trees and plans.
package cache

import (
	"sync/atomic"

	"github.com/cairndb/cairn/kv/multicore"
)

// Cache is a map that all sessions of a node share, bounded by the number and the total size of its entries. When it is
// full, it evicts entries that were not used recently (second-chance eviction). It is safe for concurrent use.
type Cache[K, V comparable] struct {
	mu      multicore.RWMutex // guards the fields below
	entries map[K]*cacheEntry[V]
	bytes   int64
}

type cacheEntry[V any] struct {
	value V
	bytes int64
	used  atomic.Bool
}

const (
	maxCacheEntries = 4096
	maxCacheBytes   = 32 << 20
	// MaxEntryBytes is the size of the largest entry. It keeps a few large entries from displacing all others.
	MaxEntryBytes = maxCacheBytes / 16
)

// Get returns the value of a key, or the zero value.
func (c *Cache[K, V]) Get(key K) (value V) {
	defer c.mu.RLock().RUnlock()
	e := c.entries[key]
	if e == nil {
		return value
	}
	if !e.used.Load() { // A store would take the entry out of the caches of all other processors.
		e.used.Store(true)
	}
	return e.value
}

// Put stores a value, unless it is too large. bytes is the size of the value and its key.
func (c *Cache[K, V]) Put(key K, value V, bytes int64) {
	if bytes > MaxEntryBytes {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = make(map[K]*cacheEntry[V])
	}
	c.removeLocked(key)
	if len(c.entries) >= maxCacheEntries || c.bytes+bytes > maxCacheBytes {
		c.evictLocked()
	}
	c.entries[key] = &cacheEntry[V]{value: value, bytes: bytes}
	c.bytes += bytes
}

// Forget removes a key if it has the given value.
func (c *Cache[K, V]) Forget(key K, value V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[key]; e != nil && e.value == value {
		c.removeLocked(key)
	}
}

func (c *Cache[K, V]) removeLocked(key K) {
	if e := c.entries[key]; e != nil {
		c.bytes -= e.bytes
		delete(c.entries, key)
	}
}

// evictLocked evicts entries until the cache is an eighth below both limits. It visits them in random map order, and
// spares those that were used since its previous visit as long as there are others.
func (c *Cache[K, V]) evictLocked() {
	for range 2 {
		for key, e := range c.entries {
			if len(c.entries) <= maxCacheEntries*7/8 && c.bytes <= maxCacheBytes*7/8 {
				return
			}
			if !e.used.Swap(false) {
				c.removeLocked(key)
			}
		}
	}
}
