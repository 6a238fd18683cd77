package kv

import (
	"bytes"
	"encoding/binary"
	"sync"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/kvpb"
)

// cachedRange is what the router knows of a range. It is immutable; news
// replace it.
type cachedRange struct {
	descriptor  kvpb.RangeDescriptor
	leaseholder kvpb.ReplicaDescriptor // zero: unknown
}

// rangeCache knows ranges by their keys, none overlapping another. All of it
// is a hint: the replica that is asked knows better, and says so. It is safe
// for concurrent use.
type rangeCache struct {
	mu     sync.RWMutex
	ranges *btree.BTreeG[cacheEntry] // guarded by mu; by end key
}

// cacheEntry is a range in the tree. Most comparisons are decided by head, the first bytes of end,
// without a look at other memory.
type cacheEntry struct {
	head  [2]uint64
	end   []byte
	known *cachedRange
}

// endingAt returns an entry to search by.
func endingAt(key []byte) cacheEntry {
	var head [16]byte
	copy(head[:], key)
	return cacheEntry{head: [2]uint64{binary.BigEndian.Uint64(head[:]), binary.BigEndian.Uint64(head[8:])}, end: key}
}

func (r *cachedRange) entry() cacheEntry {
	e := endingAt(r.descriptor.End)
	e.known = r
	return e
}

func newRangeCache() *rangeCache {
	return &rangeCache{ranges: btree.NewBTreeGOptions(func(a, b cacheEntry) bool {
		for i := range a.head {
			if a.head[i] != b.head[i] {
				return a.head[i] < b.head[i]
			}
		}
		return bytes.Compare(a.end, b.end) < 0
	}, btree.Options{NoLocks: true, Degree: 8})}
}

// lookup returns the range that holds key, nil if none is known.
func (c *rangeCache) lookup(key []byte) *cachedRange {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.lookupLocked(key)
}

func (c *rangeCache) lookupLocked(key []byte) *cachedRange {
	var found *cachedRange
	from := endingAt(key)
	c.ranges.Ascend(from, func(e cacheEntry) bool {
		if e.head == from.head && bytes.Equal(e.end, key) {
			return true // ends before key
		}
		found = e.known
		return false
	})
	if found == nil || bytes.Compare(key, found.descriptor.Start) < 0 {
		return nil
	}
	return found
}

// insert takes in news and returns what is known of the range afterwards; nil
// if something newer is known of its keys. A zero leaseholder leaves a known
// one of the same generation alone.
func (c *rangeCache) insert(info kvpb.RangeInfo) *cachedRange {
	d := &info.Descriptor
	if len(d.Replicas) == 0 || bytes.Compare(d.Start, d.End) >= 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	fresh := &cachedRange{descriptor: *d, leaseholder: info.Leaseholder}
	var overlapping []*cachedRange
	obsolete := false
	c.ranges.Ascend(endingAt(d.Start), func(e cacheEntry) bool {
		r := e.known
		if bytes.Equal(r.descriptor.End, d.Start) {
			return true
		}
		if bytes.Compare(r.descriptor.Start, d.End) >= 0 {
			return false
		}
		overlapping = append(overlapping, r)
		if r.descriptor.Range == d.Range && r.descriptor.Generation == d.Generation {
			if fresh.leaseholder == (kvpb.ReplicaDescriptor{}) {
				fresh.leaseholder = r.leaseholder
			}
		} else if r.descriptor.Generation >= d.Generation {
			obsolete = true
		}
		return !obsolete
	})
	if obsolete {
		return nil
	}
	for _, r := range overlapping {
		c.ranges.Delete(r.entry())
	}
	c.ranges.Set(fresh.entry())
	return fresh
}

// evict forgets what is known of a range, if it still is that.
func (c *rangeCache) evict(r *cachedRange) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now, ok := c.ranges.Get(r.entry()); ok && now.known == r {
		c.ranges.Delete(r.entry())
	}
}

// setLeaseholder notes who holds a range's lease (zero: unknown), if the range
// is still what it was, and returns what is known then.
func (c *rangeCache) setLeaseholder(r *cachedRange, leaseholder kvpb.ReplicaDescriptor) *cachedRange {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.ranges.Get(r.entry())
	now := e.known
	if !ok || now.descriptor.Range != r.descriptor.Range || now.descriptor.Generation != r.descriptor.Generation {
		return r
	}
	if now.leaseholder == leaseholder {
		return now
	}
	fresh := &cachedRange{descriptor: now.descriptor, leaseholder: leaseholder}
	c.ranges.Set(fresh.entry())
	return fresh
}
