package rowenc

import (
	"math"
	"testing"

	"github.com/cairndb/cairn/sql/types"
)

// TestRangesOfTIDs checks for the keys at all boundaries that no range of ctids loses a key, and that an ordered
// segment adds none.
func TestRangesOfTIDs(t *testing.T) {
	var keys []int64
	for _, k := range []int64{
		0, slotsPerBlock, 2 * slotsPerBlock, math.MaxInt16, math.MaxInt32, integerSlots / 2, 1 << 48, 1 << 56,
		math.MaxInt64 - 1,
	} {
		keys = append(keys, k-1, k, k+1, -k-2, -k-1, -k, -k+1)
	}
	tidOf := func(t *types.T, key types.Datum) types.Datum {
		tid, _ := TID([]*types.T{t}, []types.Datum{key})
		return tid
	}
	texts := []string{"", "a", "abc", "abcd", "a long key"}
	bounds := []types.Datum{
		types.NarrowTID(0), types.NarrowTID(wideTIDKey), types.NarrowTID(1 << 16), types.NarrowTID(1<<48 - 1),
	}
	for _, k := range keys {
		bounds = append(bounds, tidOf(types.Int8, types.Int(k)))
	}
	for _, text := range texts {
		bounds = append(bounds, tidOf(types.Text, types.String(text)))
	}
	for _, low := range bounds {
		for _, high := range bounds {
			within := func(tid types.Datum) bool { return low.S <= tid.S && tid.S <= high.S }
			for _, s := range TIDSegments([]*types.T{types.Int8}) {
				first, last, ok := s.Keys(low, high)
				for _, k := range keys {
					got, want := ok && first <= k && k <= last, within(tidOf(types.Int8, types.Int(k)))
					if s.first <= k && k <= s.last && got != want && (want || !s.unordered) {
						t.Fatalf("the key %d is in the range from %q to %q: %t, want %t", k, low.S, high.S, got, want)
					}
				}
			}
			for _, text := range texts {
				if within(tidOf(types.Text, types.String(text))) && !MayHaveTIDs([]*types.T{types.Text}, low, high) {
					t.Fatalf("the range from %q to %q loses the key %q", low.S, high.S, text)
				}
			}
		}
	}
}
