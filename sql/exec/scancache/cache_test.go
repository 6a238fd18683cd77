package scancache

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestSearch compares Search with a binary search, for keys that differ before, within and after their heads.
func TestSearch(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	key := func() []byte {
		k := []byte("index"[:4+random.IntN(2)])
		for range random.IntN(12) {
			k = append(k, byte(random.IntN(2)))
		}
		return k
	}
	for range 200 {
		keys := make([][]byte, random.IntN(60))
		for i := range keys {
			keys[i] = key()
		}
		slices.SortFunc(keys, bytes.Compare)
		keys = slices.CompactFunc(keys, bytes.Equal)
		var entries []kvpb.KeyValue
		for _, k := range keys {
			entries = append(entries, kvpb.KeyValue{Key: k, Value: []byte("value")})
		}
		s := NewSegment(kvpb.Span{}, hlc.Timestamp{}, entries)
		for range 50 {
			k := key()
			want, _ := slices.BinarySearchFunc(keys, k, bytes.Compare)
			if got := s.Search(k, random.IntN(want+1)); got != want {
				t.Fatalf("%q is at %d instead of %d in %q", k, got, want, keys)
			}
		}
	}
}

// TestEviction checks that the cache stays within its limit, evicts only idle segments, and returns its memory.
func TestEviction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const size = 100_000
		reserved := 0
		c := New(3*size, func(n int) func() {
			reserved += n
			return func() { reserved -= n }
		})
		add := func(start, end string) *Segment {
			s := NewSegment(kvpb.Span{Key: []byte(start), EndKey: []byte(end)}, hlc.Timestamp{},
				[]kvpb.KeyValue{{Key: []byte(start), Value: make([]byte, size)}})
			c.MakeRoom(size)
			c.Add(s)
			return s
		}
		expect := func(want string) {
			t.Helper()
			synctest.Wait()
			got := ""
			for _, s := range *c.segments.Load() {
				got += string(s.Span.Key)
			}
			if got != want || int64(reserved) != c.Bytes() {
				t.Fatalf("segments %q instead of %q, with %d bytes and %d reserved", got, want, c.Bytes(), reserved)
			}
		}
		used := add("c", "e")
		add("d", "f")
		add("a", "c")
		add("x", "y")
		expect("ac")
		time.Sleep(evictableAfter)
		used.Touch()
		changed := add("x", "y")
		expect("cx")
		c.MarkChanged(changed)
		expect("cx")
		time.Sleep(2 * changedFor)
		expect("c")
		time.Sleep(expiresAfter)
		expect("")
	})
}
