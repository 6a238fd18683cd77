// Package backstop fails statements before the kernel would kill their node for lack of memory. Budgets rely on
// estimates, so it watches the real memory of the process:
//
//	0 ─────────── Target ─────── high ─────── critical ─────────────── limit
//	              12/16          13/16        14/16
//
// The garbage collector aims at Target. Above the high level, the backstop collects the garbage. If that does not help,
// or at the critical level, it withholds the rest of the node's budget, so that large allocations spill or fail on all
// paths, and it cancels statements. Go does not attribute memory to goroutines, so those are only the likely ones; see
// policy.go.
package backstop

import (
	"context"
	"log/slog"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Process is the memory of a process. Sizes are in bytes. It must be safe for concurrent use.
type Process interface {
	Limit() int64
	Resident() int64
	// Reclaim collects the garbage and returns its memory to the system.
	Reclaim()
}

// Backstop guards one node. The exported fields must be set before Run is called.
type Backstop struct {
	Process    Process
	Budget     *limit.Memory
	Statements func() []Statement
	Logger     *slog.Logger

	canceled atomic.Int64
	warnAt   time.Time
}

// Canceled returns the number of statements that have been canceled. It is safe for concurrent use.
func (b *Backstop) Canceled() int64 { return b.canceled.Load() }

const (
	// fillRate is about the most memory that one processor can newly touch in a millisecond.
	fillRate = 2 << 20
	// minPause and maxPause bound the time between two measurements.
	minPause, maxPause = 5 * time.Millisecond, time.Second
	warnInterval       = 10 * time.Second
)

// Run watches the memory until ctx ends. It measures more often the less room is left.
func (b *Backstop) Run(ctx context.Context) {
	for pause := minPause; hlc.Sleep(ctx, pause) == nil; {
		room := high(b.Process.Limit()) - b.Process.Resident()
		if room <= 0 {
			b.relieve(ctx)
		}
		untilFull := time.Duration(room/fillRate/int64(runtime.GOMAXPROCS(0))) * time.Millisecond
		pause = min(max(untilFull, minPause), maxPause)
	}
}

// relieve returns when the memory is below the high level again.
func (b *Backstop) relieve(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	var reclaiming sync.WaitGroup
	var reclaimed atomic.Bool
	reclaiming.Go(func() { b.reclaim(ctx, &reclaimed) })
	var state shortage
	var withheld int64
	for err := ctx.Err(); err == nil; err = hlc.Sleep(ctx, minPause) {
		m := sample{reclaimed: reclaimed.Swap(false), resident: b.Process.Resident(), limit: b.Process.Limit()}
		if m.resident < high(m.limit) {
			break
		}
		for _, s := range state.victims(m, b.Statements) {
			b.canceled.Add(1)
			s.Cancel()
		}
		if state.confirmed {
			withheld += b.withhold()
			b.warn(m)
		}
	}
	cancel()
	reclaiming.Wait()
	b.Budget.Withhold(-withheld)
}

// reclaim collects the garbage until ctx ends, and sets done each time. It slows down in a lasting shortage.
func (b *Backstop) reclaim(ctx context.Context, done *atomic.Bool) {
	for pause := 4 * minPause; ctx.Err() == nil; pause = min(2*pause, warnInterval) {
		b.Process.Reclaim()
		done.Store(true)
		_ = hlc.Sleep(ctx, pause) // The loop checks ctx.
	}
}

// withhold takes the free part of the budget and returns its size. It leaves enough for small statements.
func (b *Backstop) withhold() int64 {
	free := b.Budget.Available(math.MaxInt64) - 4*largeCharge
	if b.Budget.Limit() == 0 || free <= 0 {
		return 0
	}
	b.Budget.Withhold(free)
	return free
}

func (b *Backstop) warn(m sample) {
	if now := time.Now(); now.After(b.warnAt) {
		b.warnAt = now.Add(warnInterval)
		b.Logger.Warn("the node is short of memory, so large statements fail", "residentBytes", m.resident,
			"limitBytes", m.limit, "hint", "if this persists, lower --cache or --max-sql-memory, or add memory")
	}
}
