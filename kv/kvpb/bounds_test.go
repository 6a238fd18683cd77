package kvpb

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"github.com/cairndb/cairn/kv/keys"
)

// keyUniverse returns sorted keys around every kind of edge of groups and indexes, and their addresses and indexes.
func keyUniverse() (all, addresses, indexes [][]byte) {
	all = [][]byte{keys.Min, keys.Index(7, 1), keys.ColocatedMin, keys.TableMax, keys.Max}
	for _, database := range []uint32{254, 255} {
		all = append(all, keys.Group(database))
		for _, ids := range [][2]uint32{{0, 0}, {9, 255}, {9, 256}, {math.MaxUint32, math.MaxUint32}} {
			index := keys.ColocatedIndex(database, ids[0], ids[1])
			all = append(all, keys.PrefixEnd(index))
			for _, columns := range []string{"", "\x00", "\x89", "\x89\x01", "\xff"} {
				all = append(all, slices.Concat(index, []byte(columns)))
			}
		}
	}
	for _, key := range all {
		addresses = append(addresses, keys.Address(key))
		if index := keys.ColocatedIndexOf(key); index != nil {
			indexes = append(indexes, index)
		}
	}
	sorted := func(list [][]byte) [][]byte {
		slices.SortFunc(list, bytes.Compare)
		return slices.CompactFunc(list, bytes.Equal)
	}
	return sorted(all), sorted(addresses), sorted(indexes)
}

func (s Span) has(key []byte) bool {
	return bytes.Compare(s.Key, key) <= 0 && bytes.Compare(key, s.EndKey) < 0
}

// TestSpansAreTheKeysOfTheBounds checks all bounds against all keys. Splits, merges and snapshots reason about
// addresses only, and this is what makes their conclusions hold for the stored keys.
func TestSpansAreTheKeysOfTheBounds(t *testing.T) {
	all, addresses, indexes := keyUniverse()
	for i, start := range addresses {
		for _, end := range addresses[i+1:] {
			b := Bounds{start, end}
			spans := b.Spans(indexes)
			for j, key := range all {
				owned := Span{start, end}.has(keys.Address(key))
				covering := slices.DeleteFunc(slices.Clone(spans), func(s Span) bool { return !s.has(key) })
				if b.Contains(key) != owned || (len(covering) > 0) != owned || len(covering) > 1 {
					t.Fatalf("%x: key %x is owned: %v, but its spans are %x", b, key, owned, covering)
				}
				if !owned {
					continue
				}
				run := Span{key, b.SpanEnd(key)}
				isForeign := func(other []byte) bool { return run.has(other) && !b.Contains(other) }
				if !b.Extent().has(key) || !run.has(key) || slices.ContainsFunc(all[j:], isForeign) {
					t.Fatalf("%x: key %x has the extent %x and the span %x", b, key, b.Extent(), run)
				}
			}
		}
	}
}

func TestBoundsOfASpanContainItsKeys(t *testing.T) {
	all, _, _ := keyUniverse()
	for i, start := range all {
		for j := i + 1; j < len(all); j++ {
			b := Span{start, all[j]}.Bounds()
			if !bytes.Equal(b.Start, keys.Address(b.Start)) || !bytes.Equal(b.End, keys.Address(b.End)) ||
				slices.ContainsFunc(all[i:j], func(key []byte) bool { return !b.Contains(key) }) {
				t.Fatalf("the span from %x to %x has the bounds %x", start, all[j], b)
			}
		}
	}
}
