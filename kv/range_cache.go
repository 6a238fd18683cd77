package kv

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/multicore"
)

// cachedRange is an immutable entry of the range cache.
type cachedRange struct {
	leaseholder kvpb.ReplicaDescriptor // zero if unknown
	descriptor  kvpb.PackedDescriptor
}

func newCachedRange(d *kvpb.RangeDescriptor, leaseholder kvpb.ReplicaDescriptor) *cachedRange {
	r := &cachedRange{leaseholder: leaseholder}
	r.descriptor.Pack(d)
	return r
}

// hasDescriptorOf reports whether two entries have the same generation of the same range. other may be nil.
func (r *cachedRange) hasDescriptorOf(other *cachedRange) bool {
	return other != nil && other.descriptor.Range == r.descriptor.Range &&
		other.descriptor.Generation == r.descriptor.Generation
}

// keyHead is the first 16 bytes of a key, padded with zeroes. If the heads of two keys differ, they sort as the keys
// do.
type keyHead struct{ high, low uint64 }

func headOf(key []byte) keyHead {
	var head [16]byte
	copy(head[:], key)
	return keyHead{binary.BigEndian.Uint64(head[:]), binary.BigEndian.Uint64(head[8:])}
}

func (h keyHead) less(o keyHead) bool { return h.high < o.high || (h.high == o.high && h.low < o.low) }

// rangeCache maps keys to range descriptors and leaseholders. Its entries do not overlap. They are only hints, because
// the replica that receives a request corrects an outdated one. It is safe for concurrent use.
//
// With thousands of ranges, CPU cache misses dominate a lookup. The entries are therefore kept in a sorted array
// instead of a tree, although that makes updates slower, and a search starts in an index that is small enough to stay
// in the CPU cache.
type rangeCache struct {
	mu     multicore.RWMutex
	ranges []rangeEntry // guarded by mu; in key order
	index  []keyHead    // guarded by mu; the end key of every indexStep-th range
}

const indexStep = 16

type rangeEntry struct {
	end keyHead // of descriptor.End
	*cachedRange
}

// afterLocked returns the position of the first range that ends after key.
func (c *rangeCache) afterLocked(key []byte) int {
	head := headOf(key)
	step := sort.Search(len(c.index), func(i int) bool { return !c.index[i].less(head) })
	low, high := step*indexStep, len(c.ranges)
	if step < len(c.index) && c.index[step] != head {
		// Search linearly, because the processor can issue these independent loads in parallel.
		high = low + indexStep - 1
		for low < high && c.ranges[low].end.less(head) {
			low++
		}
		if c.ranges[low].end != head {
			return low
		}
	}
	for low < high {
		middle := (low + high) / 2
		if end := c.ranges[middle].end; head.less(end) ||
			(head == end && bytes.Compare(key, c.ranges[middle].descriptor.End) < 0) {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low
}

// lookup returns the cached range that contains key, or nil.
func (c *rangeCache) lookup(key []byte) *cachedRange {
	key = keys.Address(key)
	defer c.mu.RLock().RUnlock()
	_, found := c.lookupLocked(key)
	return found
}

func (c *rangeCache) lookupLocked(key []byte) (place int, found *cachedRange) {
	place = c.afterLocked(key)
	if place == len(c.ranges) {
		return place, nil
	}
	r := &c.ranges[place]
	if bytes.Compare(r.descriptor.Start, key) <= 0 {
		return place, r.cachedRange
	}
	return place, nil
}

// insert adds a range to the cache and returns its entry. It returns nil if the cache has a newer descriptor for any of
// its keys. A zero leaseholder keeps the cached leaseholder of the same generation.
func (c *rangeCache) insert(info kvpb.RangeInfo) *cachedRange {
	d := &info.Descriptor
	if len(d.Replicas) == 0 || bytes.Compare(d.Start, d.End) >= 0 {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	fresh := newCachedRange(d, info.Leaseholder)
	from := c.afterLocked(d.Start)
	to := from
	for ; to < len(c.ranges) && bytes.Compare(c.ranges[to].descriptor.Start, d.End) < 0; to++ {
		if r := c.ranges[to]; r.descriptor.Range == d.Range && r.descriptor.Generation == d.Generation {
			if fresh.leaseholder == (kvpb.ReplicaDescriptor{}) {
				fresh.leaseholder = r.leaseholder
			}
		} else if r.descriptor.Generation >= d.Generation {
			return nil
		}
	}
	c.replaceLocked(from, to, rangeEntry{headOf(d.End), fresh})
	return fresh
}

// replaceLocked is slices.Replace on ranges. It also updates the index.
func (c *rangeCache) replaceLocked(from, to int, with ...rangeEntry) {
	moved := len(with) != to-from
	c.ranges = slices.Replace(c.ranges, from, to, with...)
	to = from + len(with)
	if moved {
		to = len(c.ranges)
		c.index = slices.Grow(c.index, 1)[:to/indexStep]
	}
	for step := from / indexStep; step < to/indexStep; step++ {
		c.index[step] = c.ranges[(step+1)*indexStep-1].end
	}
}

// evict removes an entry unless another descriptor has replaced it in the meantime. A change of the leaseholder does
// not count, because an outdated replica that keeps naming one would otherwise keep its descriptor in the cache.
func (c *rangeCache) evict(r *cachedRange) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i, now := c.lookupLocked(r.descriptor.Start); r.hasDescriptorOf(now) {
		c.replaceLocked(i, i+1)
	}
}

// setLeaseholder updates a range's leaseholder (zero for unknown) if its descriptor is unchanged, and returns the
// current entry.
func (c *rangeCache) setLeaseholder(r *cachedRange, leaseholder kvpb.ReplicaDescriptor) *cachedRange {
	c.mu.Lock()
	defer c.mu.Unlock()
	i, now := c.lookupLocked(r.descriptor.Start)
	if !r.hasDescriptorOf(now) {
		return r
	}
	if now.leaseholder != leaseholder {
		c.ranges[i].cachedRange = newCachedRange(&now.descriptor.RangeDescriptor, leaseholder)
	}
	return c.ranges[i].cachedRange
}
