package hlc

import (
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestClockNeverRunsBackwards(t *testing.T) {
	readings := []int64{10, 10, 5, 20}
	i := 0
	c := NewClock(func() int64 { r := readings[i]; i++; return r }, 0)
	want := []Timestamp{{10, 0}, {10, 1}, {10, 2}, {20, 0}}
	for _, w := range want {
		if got := c.Now(); got != w {
			t.Fatalf("got %v, want %v", got, w)
		}
	}
}

func TestUpdateMovesPastRemote(t *testing.T) {
	c := NewClock(func() int64 { return 10 }, 0)
	c.Update(Timestamp{WallTime: 100, Logical: 7})
	if got, want := c.Now(), (Timestamp{WallTime: 100, Logical: 8}); got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func TestUpdateRefusesClocksBeyondTheBound(t *testing.T) {
	c := NewClock(func() int64 { return int64(time.Second) }, 500*time.Millisecond)
	if err := c.Update(Timestamp{WallTime: int64(2000 * time.Millisecond)}); err != nil {
		t.Fatal(err)
	}
	err := c.Update(Timestamp{WallTime: int64(2001 * time.Millisecond)})
	var offset *OffsetError
	if !errors.As(err, &offset) || offset.Ahead != 1001*time.Millisecond {
		t.Fatalf("got %v", err)
	}
	if got := c.Now(); got.WallTime != int64(2000*time.Millisecond) {
		t.Fatalf("a refused reading moved the clock to %v", got)
	}
}

// TestConcurrentReadingsAreUniqueAndOrdered uses a physical clock that often stands still, and remote timestamps that
// are slightly ahead of it.
func TestConcurrentReadingsAreUniqueAndOrdered(t *testing.T) {
	var calls atomic.Int64
	c := NewClock(func() int64 { return calls.Add(1) / 4 }, 0)
	var latest atomic.Pointer[Timestamp] // one that some goroutine has obtained or passed on
	latest.Store(&Timestamp{})
	var seen sync.Map
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for i := range 20_000 {
				before := *latest.Load()
				bound, now := c.Bound(), c.Now()
				if _, repeated := seen.LoadOrStore(now, true); repeated || now.LessEq(before) || bound.Less(before) {
					t.Errorf("after %v, the bound is %v and the reading %v; repeated: %t", before, bound, now, repeated)
					return
				}
				if i%16 == 0 {
					now = Timestamp{WallTime: now.WallTime + int64(i%3), Logical: math.MaxInt32 - int32(i%5)}
					c.Update(now)
				}
				latest.Store(&now)
			}
		})
	}
	all.Wait()
}

func TestPrevAndNextAreInverse(t *testing.T) {
	for _, ts := range []Timestamp{{1, 0}, {1, 5}, {7, 1<<31 - 1}} {
		if got := ts.Next().Prev(); got != ts {
			t.Errorf("%v.Next().Prev() = %v", ts, got)
		}
	}
}

func TestInStep(t *testing.T) {
	for now, want := range map[int64]time.Duration{1000: 100, 1001: 99, 1049: 51, 1050: 150, 1099: 101} {
		if got := NewClock(func() int64 { return now }, 0).InStep(100); got != want {
			t.Errorf("at %d: a pause of %d, want %d", now, got, want)
		}
	}
}
