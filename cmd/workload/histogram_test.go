//go:build integration

package workload

import (
	"math"
	"testing"
	"time"
)

func TestQuantiles(t *testing.T) {
	var all, odd Histogram
	if all.Quantile(0.5) != 0 {
		t.Error("an empty histogram has a median")
	}
	for i := 1; i <= 1000; i++ {
		h := &all
		if i%2 == 1 {
			h = &odd
		}
		h.Add(time.Duration(i)*time.Millisecond, 3)
	}
	all.Merge(&odd)
	for share, want := range map[float64]time.Duration{
		0: time.Millisecond, 0.5: 500 * time.Millisecond, 0.99: 990 * time.Millisecond, 1: time.Second,
	} {
		if got := all.Quantile(share); math.Abs(float64(got-want)) > 0.011*float64(want) {
			t.Errorf("%v: %v, not %v", share, got, want)
		}
	}
	if all.Count() != 3000 {
		t.Errorf("%d durations", all.Count())
	}
}

func TestBucketsAreNarrow(t *testing.T) {
	for _, d := range []time.Duration{0, 1, 63, 64, 127, 128, 129, 12345, time.Second, time.Hour, math.MaxInt64} {
		if m := middle(bucketOf(d)); math.Abs(float64(m)-float64(d)) > float64(d)/100 {
			t.Errorf("%d is taken for %d", d, m)
		}
	}
	if bucketOf(-1) != 0 {
		t.Error("a clock that was set back")
	}
}
