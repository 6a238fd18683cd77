package keys

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cairndb/cairn/test/harness/tier"
)

// The keys have few different bytes, including zero, so that many are equal, prefixes of others, or equal once padded.
func TestSortByIsAStableSort(t *testing.T) {
	type item struct {
		key    []byte
		number int
	}
	for _, seed := range tier.Seeds(t, 200) {
		random := rand.New(rand.NewPCG(seed, 0))
		items := make([]item, random.IntN(1<<(seed%12)))
		for i := range items {
			items[i] = item{make([]byte, random.IntN(20)), i}
			for at := range items[i].key {
				items[i].key[at] = byte(random.IntN(40) / 38 * random.IntN(256))
			}
		}
		want := slices.Clone(items)
		slices.SortStableFunc(want, func(a, b item) int { return bytes.Compare(a.key, b.key) })
		SortBy(items, func(i *item) []byte { return i.key })
		if !slices.EqualFunc(items, want, func(a, b item) bool { return a.number == b.number }) {
			t.Fatalf("seed %d: %d keys are out of order", seed, len(items))
		}
	}
}
