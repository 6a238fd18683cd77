package kv

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestRangeCacheFindsWhatItHas compares lookups with a linear search during splits, merges and evictions. Half of the
// keys differ only after their first 16 bytes.
func TestRangeCacheFindsWhatItHas(t *testing.T) {
	tier.Integration(t)
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	key := func(n int) []byte {
		if n < 1000 {
			return fmt.Appendf(nil, "a%04d", n)
		}
		return fmt.Appendf(nil, "b, and more than a head has room for, %04d", n)
	}
	c, most := &rangeCache{}, 0
	for generation := range int64(20_000) {
		start, width := random.IntN(2000), 1+random.IntN(3)
		if generation%500 == 0 {
			width = 100
		}
		known := c.insert(kvpb.RangeInfo{
			Descriptor: kvpb.RangeDescriptor{
				Range: kvpb.RangeID(start), Generation: generation, Start: key(start), End: key(start + width),
				Replicas: make([]kvpb.ReplicaDescriptor, 1+random.IntN(5)),
			},
		})
		if random.IntN(10) == 0 {
			c.evict(known)
		}
		most = max(most, len(c.ranges))
		for _, k := range [][]byte{key(start), key(start + width), key(random.IntN(2000))} {
			var want *cachedRange
			if i := slices.IndexFunc(c.ranges, func(r rangeEntry) bool { return r.descriptor.Contains(k) }); i >= 0 {
				want = c.ranges[i].cachedRange
			}
			if got := c.lookup(k); got != want {
				t.Fatalf("%s is in %v, not in %v", k, want, got)
			}
		}
	}
	if most < 10*indexStep {
		t.Errorf("there were %d ranges at most", most)
	}
}

func BenchmarkRangeCacheLookup(b *testing.B) {
	c, keys := &rangeCache{}, make([][]byte, 10_001)
	for i := range keys {
		keys[i] = fmt.Appendf(nil, "\x04%05d", i)
	}
	for i := range len(keys) - 1 {
		c.insert(kvpb.RangeInfo{
			Descriptor: kvpb.RangeDescriptor{
				Start: keys[i], End: keys[i+1], Replicas: make([]kvpb.ReplicaDescriptor, 1),
			},
		})
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i += 7919 {
		if c.lookup(keys[i%(len(keys)-1)]) == nil {
			b.Fatal("no range")
		}
	}
}
