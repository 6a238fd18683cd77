package rolebudget

import (
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types/limit"
)

// TestShare lets 32 goroutines compute in virtual time, which stands in for the clocks of their threads.
func TestShare(t *testing.T) {
	for _, c := range []struct{ processors, percent, mostAtOnce int }{{2, 5, 1}, {2, 25, 1}, {16, 50, 16}} {
		synctest.Test(t, func(t *testing.T) {
			stored := catalog.Settings{fmt.Sprint("budget_cpu_percent=", c.percent)}
			g := NewRegistry(Config{
				Memory:   limit.NewMemory(0, nil),
				Settings: func(catalog.ID) (catalog.Settings, bool) { return stored, true },
			})
			g.processors, g.threadTime = c.processors, func(int) time.Duration { return g.now() }
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			var workers sync.WaitGroup
			var running, crowded atomic.Int32
			turns := make([]int, 32)
			for i := range turns {
				workers.Go(func() {
					ctx, done := g.Serve(ctx, 1, true)
					defer done()
					for ; budget.Check(ctx) == nil; turns[i]++ {
						if int(running.Add(1)) > c.mostAtOnce && g.now() > time.Second {
							crowded.Add(1)
						}
						time.Sleep(time.Duration(500+10*i) * time.Microsecond)
						running.Add(-1)
					}
				})
			}
			workers.Wait()
			share := 100 * g.Usage()[0].Computed.Seconds() / 2 / float64(c.processors)
			if math.Abs(share/float64(c.percent)-1) > 0.03 || crowded.Load() > 0 ||
				4*slices.Min(turns) < 3*slices.Max(turns) || g.threads.Load() != 0 {
				t.Errorf("%+v: used %.1f%%, crowded %d times, turns %v", c, share, crowded.Load(), turns)
			}
		})
	}
}

func TestGate(t *testing.T) {
	g, tickets := gate{limit: 2}, make([]Ticket, 6)
	expect := func(want ...int32) {
		t.Helper()
		var got []int32
		for _, running := range g.running {
			got = append(got, running.PID)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Fatalf("%v run instead of %v", got, want)
		}
	}
	for i := range tickets {
		tickets[i].PID = int32(i)
		g.enter(&tickets[i], i >= 4)
	}
	g.setBlocked(nil)
	expect(0, 1)
	g.setBlocked([]int32{0})
	expect(0, 1, 4)
	g.setBlocked([]int32{0, 1, 4})
	expect(0, 1, 4, 5) // Only the urgent ones may hold locks.
	for _, i := range []int{2, 0, 5} {
		g.leave(&tickets[i])
	}
	expect(1, 4)
	g.leave(&tickets[1])
	expect(3, 4)
}

// TestLockHoldersPassBlockedStatements runs a long transaction whose role's only place is taken by a blocked statement.
func TestLockHoldersPassBlockedStatements(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := roleWith(settings.Budget{Statements: 1})
		waiter, holder := &Ticket{PID: 1}, &Ticket{PID: 2}
		r.Enter(waiter, true)
		began := time.Now()
		for range 100 {
			if !r.Enter(holder, true) {
				err := r.Await(t.Context(), holder, func(context.Context) []int32 { return []int32{1} })
				if err != nil {
					t.Fatal(err)
				}
			}
			r.Leave(holder)
		}
		if time.Since(began) != minPollInterval {
			t.Errorf("the transaction has waited for %s", time.Since(began))
		}
		time.Sleep(2 * maxPollInterval)
		if r.Enter(holder, true) {
			t.Fatal("a statement still counts as blocked, although it may be running again")
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*maxPollInterval)
		defer cancel()
		polls := 0
		err := r.Await(ctx, holder, func(context.Context) []int32 { polls++; return nil })
		if err == nil || polls > 20 {
			t.Errorf("behind a running statement, the wait ended with %v after %d polls", err, polls)
		}
	})
}

func TestUrgentRequestsPayEventually(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := roleWith(settings.Budget{ProcessorPercent: 1})
		r.bucket.credit(0, -time.Second)
		var m Meter
		m.Assign(r, nil)
		defer m.End()
		began, requests := time.Now(), 0
		for ; time.Since(began) == 0 && requests < 100; requests++ {
			m.Await(t.Context(), true)
		}
		if requests != maxExcused+1 {
			t.Errorf("request %d was the first to wait", requests)
		}
	})
}

func TestInterruptedWaitsEarnNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := roleWith(settings.Budget{ProcessorPercent: 1})
		r.bucket.credit(0, -time.Hour)
		var m Meter
		m.Assign(r, nil)
		defer m.End()
		for i := range 3 * maxExcused {
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			if err := m.Await(ctx, true); (err == nil) != (i < maxExcused) {
				t.Errorf("request %d: %v", i, err)
			}
			cancel()
		}
	})
}

func roleWith(b settings.Budget) *Role {
	none := func(catalog.ID) (s catalog.Settings, _ bool) { return s, true }
	r := NewRegistry(Config{Memory: limit.NewMemory(1<<20, nil), Settings: none}).Role(1)
	r.setBudget(b)
	return r
}
