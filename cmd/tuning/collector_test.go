package tuning

import "testing"

func TestCollectorPercent(t *testing.T) {
	for liveMiB, want := range map[int64]int{0: 100, 140: 100, 170: 200, 250: 300, 500: 200, 600: 100, 8000: 100} {
		if got := collectorPercent(liveMiB<<20, maxReserve, maxSlack); got != want {
			t.Errorf("%d MiB live: %d%%, want %d%%", liveMiB, got, want)
		}
	}
}

func TestHeapLimitFollowsLiveMemory(t *testing.T) {
	l := heapLimits{wanted: 900 << 20, machine: func() int64 { return 4000 << 20 }}
	for liveMiB, wantMiB := range map[int64]int64{0: 900, 500: 900, 1000: 1536, 3000: 4000} {
		if got := l.limit(liveMiB<<20) >> 20; got != wantMiB {
			t.Errorf("%d MiB live: got a limit of %d MiB, want %d", liveMiB, got, wantMiB)
		}
	}
}
