package cache

import "testing"

func TestReplaceAndForget(t *testing.T) {
	var c Cache[string, int]
	c.Put("a", 1, 100)
	c.Put("a", 2, 10)
	c.Forget("a", 1)
	if got := c.Get("a"); got != 2 || c.bytes != 10 {
		t.Errorf("got the value %d with %d bytes, want the replacement", got, c.bytes)
	}
	c.Forget("a", 2)
	if got := c.Get("a"); got != 0 || c.bytes != 0 {
		t.Errorf("got the value %d with %d bytes, want an empty cache", got, c.bytes)
	}
	c.Put("large", 3, MaxEntryBytes+1)
	if c.Get("large") != 0 {
		t.Error("the cache has stored an entry that is too large")
	}
}

// TestBounds uses each entry, so that the eviction cannot spare all those that were used.
func TestBounds(t *testing.T) {
	for _, size := range []int64{1, MaxEntryBytes} {
		var c Cache[int, int]
		for key := 1; key <= 2*maxCacheEntries; key++ {
			c.Put(key, key, size)
			if c.Get(key) != key {
				t.Fatalf("the newest entry %d is missing", key)
			}
			if n := len(c.entries); n > maxCacheEntries || c.bytes > maxCacheBytes || c.bytes != int64(n)*size {
				t.Fatalf("%d entries of %d bytes count as %d bytes", n, size, c.bytes)
			}
		}
	}
}

func TestUsedEntriesGetASecondChance(t *testing.T) {
	const popular = 100
	var c Cache[int, bool]
	for key := range 3 * maxCacheEntries {
		c.Put(key, true, 1)
		for used := range min(key, popular) {
			if !c.Get(used) {
				t.Fatalf("entry %d was evicted for entry %d, although it is in use", used, key)
			}
		}
	}
}
