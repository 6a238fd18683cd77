package concurrency

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestLatchConflicts compares the latch set with a comparison of all pairs, for small requests and for bulk requests
// whose keys are in order entirely, in part or not at all.
func TestLatchConflicts(t *testing.T) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 2))
	key := func(n int) []byte { return fmt.Appendf(nil, "%05d", n) }
	var set latches
	var held []*Guard
	for arrival := range uint64(400) {
		g := &Guard{arrival: arrival + 1}
		for range []int{1, 5, 2 * minRun}[random.IntN(3)] {
			n := random.IntN(10_000)
			span := kvpb.Span{Key: key(n)}
			if random.IntN(100) == 0 {
				span.EndKey = key(n + 1 + random.IntN(100))
			}
			g.latches = append(g.latches, heldLatch{Latch: Latch{Span: span, Write: random.IntN(2) == 0}, guard: g})
		}
		sorted := g.latches[:len(g.latches)*random.IntN(3)/2]
		slices.SortFunc(sorted, func(a, b heldLatch) int { return bytes.Compare(a.Span.Key, b.Span.Key) })
		waits := set.insert(g, nil)
		for _, other := range held {
			want := slices.ContainsFunc(g.latches, func(a heldLatch) bool {
				return slices.ContainsFunc(other.latches, func(b heldLatch) bool {
					return a.conflictsWith(&b) && overlaps(a.Span, b.Span)
				})
			})
			if slices.Contains(waits, other) != want {
				t.Fatalf("request %d waits for request %d: want %t", g.arrival, other.arrival, want)
			}
		}
		if slices.ContainsFunc(waits, func(other *Guard) bool { return !slices.Contains(held, other) }) {
			t.Fatalf("request %d waits for a request that holds no latches", g.arrival)
		}
		held = append(held, g)
		if len(held) > 4 {
			at := random.IntN(len(held))
			set.remove(held[at])
			held = slices.Delete(held, at, at+1)
		}
	}
}
