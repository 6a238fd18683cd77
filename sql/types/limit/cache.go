package limit

import (
	"sync"
	"sync/atomic"
)

// maxCacheEntries bounds a cache, because statements can name millions of type modifiers, locales and pairs of types.
const maxCacheEntries = 10000

// A Cache is a map of small values that all sessions share. It is cleared after each maxCacheEntries additions. The
// zero value is empty. It is safe for concurrent use.
type Cache[K comparable, V any] struct {
	entries   sync.Map
	additions atomic.Int64
}

func (c *Cache[K, V]) Load(key K) (V, bool) {
	entry, _ := c.entries.Load(key)
	value, ok := entry.(V)
	return value, ok
}

func (c *Cache[K, V]) Store(key K, value V) {
	if c.additions.Add(1)%maxCacheEntries == 0 {
		c.entries.Clear()
	}
	c.entries.Store(key, value)
}
