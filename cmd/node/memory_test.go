package node

import "testing"

func TestGarbageFollowsTheHeapWithinItsSlack(t *testing.T) {
	for liveMiB, want := range map[int64]int{0: 100, 140: 100, 170: 200, 250: 300, 500: 200, 600: 100, 8000: 100} {
		if got := collectorPercent(liveMiB<<20, maxReserve, maxSlack); got != want {
			t.Errorf("%d MiB live: %d%%, want %d%%", liveMiB, got, want)
		}
	}
}
