package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// withLoad returns a controller for one processor, for which the given number of goroutines are always waiting.
func withLoad(runnable int) *Controller {
	c := NewController()
	c.queue, c.load = newQueue(1), func() (int, int) { return 1, runnable }
	return c
}

// TestGoodputUnderOverload offers ten times the capacity in virtual time. A few statements have a long timeout.
func TestGoodputUnderOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const offered, work = 10_000, slotsPerProcessor * 10 * time.Millisecond
		c := withLoad(1)
		var good atomic.Int64
		var clients sync.WaitGroup
		for i := range offered {
			time.Sleep(time.Millisecond)
			clients.Go(func() {
				timeout := 200 * time.Millisecond
				if i%1000 == 500 {
					timeout = time.Second
				}
				ctx, cancel := context.WithTimeout(t.Context(), timeout)
				defer cancel()
				slot, err := c.Admit(ctx, false, nil)
				if err == nil {
					defer c.Release(slot)
					if time.Sleep(work); ctx.Err() == nil {
						good.Add(1)
					}
				} else if timeout == time.Second {
					t.Error("a patient statement has starved")
				}
			})
		}
		clients.Wait()
		if good.Load() < 900 || good.Load() > 1100 || c.queue.used() != 0 {
			t.Errorf("%d statements succeeded, want about 1000; %d slots are still used", good.Load(), c.queue.used())
		}
	})
}

func TestBlockedStatementsDoNotBlockOthers(t *testing.T) {
	for runnable, limit := range map[int]time.Duration{0: 100 * time.Millisecond, 9: 25 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			c := withLoad(runnable)
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			for i := range 100 {
				if _, err := c.Admit(ctx, false, nil); err != nil {
					t.Fatalf("statement %d with %d runnable goroutines: %v", i, runnable, err)
				}
			}
			cancel()
			if _, err := c.Admit(ctx, true, nil); err != nil {
				t.Error("an urgent statement has waited")
			}
		})
	}
}

func TestBackgroundWorkYields(t *testing.T) {
	for _, x := range []struct {
		runnable   int
		foreground bool
		chunks     int
	}{{0, true, 500}, {1, false, 500}, {1, true, 101}} {
		synctest.Test(t, func(t *testing.T) {
			c, chunks := withLoad(x.runnable), 0
			if x.foreground {
				_, _ = c.Admit(t.Context(), false, nil)
			}
			for ; time.Since(c.start) < 500*time.Millisecond && c.Pace(t.Context()) == nil; chunks++ {
				time.Sleep(time.Millisecond)
			}
			if chunks != x.chunks {
				t.Errorf("%+v: got %d chunks", x, chunks)
			}
		})
	}
}

func TestBackgroundWorkLeavesGapsForClients(t *testing.T) {
	for interval, want := range map[time.Duration]int{10 * time.Millisecond: 250, 100 * time.Millisecond: 1000} {
		synctest.Test(t, func(t *testing.T) {
			c, chunks := withLoad(0), 0
			var client sync.WaitGroup
			client.Go(func() {
				for ; time.Since(c.start) < 3*time.Second; time.Sleep(interval) {
					slot, _ := c.Admit(t.Context(), false, nil)
					c.Release(slot)
				}
			})
			time.Sleep(time.Second)
			for ; c.Pace(t.Context()) == nil && time.Since(c.start) < 2*time.Second; chunks++ {
				time.Sleep(time.Millisecond)
			}
			if client.Wait(); chunks != want {
				t.Errorf("with a statement every %s: got %d chunks in a second, want %d", interval, chunks, want)
			}
		})
	}
}
