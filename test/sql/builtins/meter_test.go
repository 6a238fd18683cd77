//go:build integration

package builtins

import (
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/test/harness/tier"
)

// exactCollector is the value of GODEBUG that a meter needs. A concurrent collection would count all that is allocated
// meanwhile as live, which depends on the machine's load.
const exactCollector = "gcstoptheworld=2"

// patience says when a call is canceled: after some checks for that, allocated bytes or processor time.
type patience struct {
	checks int
	bytes  int64
	time   time.Duration
}

var (
	endless = patience{math.MaxInt, math.MaxInt64, math.MaxInt64}
	// timed is for the check of time.
	timed = patience{endless.checks, endless.bytes, tier.Pick(0, time.Millisecond, 200*time.Millisecond)}
)

// counted returns a patience for arguments of a size that does not depend on the machine.
func counted(size int) patience {
	return patience{size / tier.Pick(1, 64, 8), 64 * int64(size), endless.time}
}

type valueKey struct {
	oid    types.OID
	sample sample
	size   int
}

// A meter measures calls, in a process that does nothing else. It keeps recent arguments, and nil for those that the
// input function refuses.
type meter struct {
	values     map[valueKey]*types.Datum
	valueBytes int64
	// collected is the number of bytes that had been allocated at the last collection.
	collected int64
}

// newMeter takes over the garbage collector, so that its work does not count as that of a call.
func newMeter() *meter {
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(1 << 30)
	return &meter{values: map[valueKey]*types.Datum{}}
}

// value returns an argument, or nil.
func (m *meter) value(t *types.T, s sample, size int) *types.Datum {
	key := valueKey{t.OID, s, size}
	value, known := m.values[key]
	if known {
		return value
	}
	if m.valueBytes > 32<<20 {
		maps.DeleteFunc(m.values, func(_ valueKey, d *types.Datum) bool { return d != nil })
		m.valueBytes = 0
	}
	// Texts that expand enormously take long to read, so they are left to the long tier.
	b := &budget{most: tier.Pick(0, 512*int64(size), sessionBytes)}
	if d, err := types.Parse(newContext(context.Background(), b), t, s.text(size)); err == nil {
		value = &d
		m.valueBytes += d.Size()
	}
	m.values[key] = value
	return value
}

func newContext(ctx context.Context, b *budget) *types.Context {
	return &types.Context{
		Ctx: ctx, Budget: b, Reservation: &limit.Reservation{}, Warn: func(*pgerror.Error) error { return nil },
	}
}

// measure runs a call once, and cancels it at one of its checks. Its memory is its stack and what watch reports.
//
// It uses real time to name a call that never ends.
func (m *meter) measure(c call, size int, cancelAfter patience, watch func() func() int64) cost {
	defer time.AfterFunc(5*time.Minute, func() { panic(fmt.Sprintf("%s: does not end at %d bytes", c, size)) }).Stop()
	result, args := cost{call: c, size: size}, make([]types.Datum, len(c.values))
	for i, s := range c.values {
		value := m.value(c.types[i], s, size)
		if value == nil {
			return cost{call: c, size: size}
		}
		args[i] = *value
		if c.operation != nil && c.operation.prepare != nil {
			args[i] = c.operation.prepare(c.types[i], i, *value)
		}
		result.arguments += args[i].Size()
	}
	if total := readMetric(allocatedBytes); total > m.collected+256<<20 {
		m.collected = total
		runtime.GC()
	}
	var running sync.WaitGroup
	running.Go(func() { // A new goroutine has a small stack.
		heap, stack := watch(), readMetric(stackBytes)
		b, clock := &budget{most: sessionBytes}, newStopwatch(cancelAfter)
		result.err = c.evaluate(newContext(clock, b), args)
		clock.read()
		result.stretch, result.reserved = clock.longest, b.peak
		result.used = max(readMetric(stackBytes)-stack, 0) + heap()
	})
	running.Wait()
	runtime.KeepAlive(args)
	return result
}

// A stopwatch is a context that ends when its patience does. It records the longest processor time between two calls
// of Err, where those after its end do not count.
type stopwatch struct {
	context.Context
	left                 patience
	allocated            int64 // at the start
	start, last, longest time.Duration
	lastRead             time.Time
}

func newStopwatch(p patience) *stopwatch {
	now := processorTime()
	return &stopwatch{
		Context: context.Background(), left: p, allocated: readMetric(allocatedBytes), start: now, last: now,
	}
}

// Err uses real time to avoid a system call in each step of a loop.
func (s *stopwatch) Err() error {
	if s.left.checks == 0 {
		return context.Canceled
	}
	s.left.checks--
	if s.left.bytes != endless.bytes && readMetric(allocatedBytes)-s.allocated > s.left.bytes {
		s.left.checks = 0
	}
	if time.Since(s.lastRead) > 10*time.Microsecond {
		s.read()
		s.lastRead = time.Now()
	}
	return nil
}

// Done ends the context at once, because a call that waits for it uses no processor time.
func (s *stopwatch) Done() <-chan struct{} {
	s.read()
	s.left.checks = 0
	done := make(chan struct{})
	close(done)
	return done
}

func (s *stopwatch) read() {
	now := processorTime()
	if now-s.start > s.left.time {
		s.left.checks = 0
	}
	s.last, s.longest = now, max(s.longest, now-s.last)
}

// budget is a budget.Pool that remembers its peak.
type budget struct {
	mu               sync.Mutex
	most, used, peak int64
}

func (b *budget) Grow(n int64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.used+n > b.most {
		return pgerror.New(pgerror.OutOfMemory, "out of memory")
	}
	b.used += n
	b.peak = max(b.peak, b.used)
	return nil
}

func (b *budget) Shrink(n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= n
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		panic(os.NewSyscallError("getrusage", err))
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func readMetric(name string) int64 {
	values := []metrics.Sample{{Name: name}}
	metrics.Read(values)
	return int64(values[0].Value.Uint64())
}

const (
	allocatedBytes = "/gc/heap/allocs:bytes"
	liveBytes      = "/gc/heap/live:bytes"
	stackBytes     = "/memory/classes/heap/stacks:bytes"
)

// watchAllocations returns a function that reports how many bytes have been allocated since the call.
func watchAllocations() func() int64 {
	var stats runtime.MemStats // Unlike the metric, it is exact.
	runtime.ReadMemStats(&stats)
	before := stats.TotalAlloc
	return func() int64 {
		runtime.ReadMemStats(&stats)
		return int64(stats.TotalAlloc - before)
	}
}

func watchNothing() func() int64 { return func() int64 { return 0 } }

// watchLiveHeap collects garbage whenever about step bytes have been allocated. It returns a function that stops it and
// reports the peak growth of the live heap, which is never more than the truth.
func watchLiveHeap(step int64) func() int64 {
	runtime.GC()
	before := readMetric(liveBytes)
	var peak atomic.Int64
	var stopped atomic.Bool
	var record func(**int)
	record = func(sentinel **int) {
		if !stopped.Load() {
			peak.Store(max(peak.Load(), readMetric(liveBytes)))
			runtime.SetFinalizer(sentinel, record)
		}
	}
	record(new(*int))
	debug.SetGCPercent(int(1 + 100*step/before))
	return func() int64 {
		stopped.Store(true)
		debug.SetGCPercent(-1)
		return max(peak.Load(), readMetric(liveBytes)) - before
	}
}
