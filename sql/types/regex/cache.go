package regex

import (
	"strings"
	"sync"
)

// A Cache holds compiled patterns, and is cleared when their total size exceeds a limit. The zero value is empty. It is
// safe for concurrent use.
type Cache[K comparable, V any] struct {
	// mu guards all fields.
	mu      sync.Mutex
	entries map[K]V
	size    int
}

// maxCacheSize is the total size at which the cache is cleared. Sizes are in the units of Put (pattern bytes plus
// instructions), and the limit corresponds to some tens of megabytes of memory. entrySize is a fixed overhead that is
// added to the size of every entry.
const maxCacheSize, entrySize = 1 << 17, 256

// Get returns the value of a key, if it has one.
func (c *Cache[K, V]) Get(key K) (V, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	value, ok := c.entries[key]
	return value, ok
}

// Put adds a value, whose size is the length of its pattern plus the number of its instructions.
func (c *Cache[K, V]) Put(key K, value V, size int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.size+size > maxCacheSize || c.entries == nil {
		c.entries, c.size = map[K]V{}, 0
	}
	c.entries[key] = value
	c.size += entrySize + size
}

// Cached returns the value of a short text from a cache, or else from parse. Errors are not cached.
func Cached[V any](c *Cache[string, V], text string, parse func(string) (V, error)) (V, error) {
	const longestKept = 1 << 10
	if len(text) > longestKept {
		return parse(text)
	}
	if value, ok := c.Get(text); ok {
		return value, nil
	}
	text = strings.Clone(text) // It may be a part of a large buffer.
	value, err := parse(text)
	if err == nil {
		c.Put(text, value, len(text))
	}
	return value, err
}
