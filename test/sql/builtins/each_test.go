//go:build integration

package builtins

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

const (
	// A call is tried with this many choices of short arguments. Those that cost most are repeated with longer ones.
	choices             = 200
	firstSize, lastSize = 4 << 10, 4 << 20
	// sessionBytes is the budget of a session on the node of TestUnderLoad.
	sessionBytes = 128 << 20
	// A call is canceled after callTimeout. It may use slowCall of processor time in total, including the work that
	// continues after the statement has abandoned it.
	callTimeout, slowCall = 20 * time.Millisecond, 600 * time.Millisecond
	// A call may use uncountedBytes, and uncountedFactor times its reservation and its arguments.
	uncountedBytes, uncountedFactor = 16 << 20, 3
)

// TestEachCall reports each call that does not stop when it is canceled, uses memory that it has not reserved, or
// fails with an internal error.
func TestEachCall(t *testing.T) {
	if !*each {
		t.Skip("run it with make random NAME=each-function")
	}
	defer debug.SetMaxStack(debug.SetMaxStack(64 << 20))
	g, m := newGenerator(t), &meter{values: map[valueKey]*types.Datum{}}
	for _, b := range allBuiltins() {
		if b.overload != nil && b.overload.IsOperator() { // Its function is in the list too.
			continue
		}
		for _, c := range m.costliest(g, b) {
			if problem := m.escalate(c); problem != "" {
				t.Errorf("%s: %s", c, problem)
				break
			}
		}
	}
}

// A cost holds the time and memory that one call used.
type cost struct {
	call                      call
	time                      time.Duration
	used, reserved, arguments int64
	err                       error
}

func (c cost) isLarge() bool { return c.used > uncountedBytes+uncountedFactor*(c.reserved+c.arguments) }

func (c cost) problem() string {
	_, clientError := errors.AsType[*pgerror.Error](c.err)
	switch {
	case c.err != nil && !errors.Is(c.err, context.DeadlineExceeded) &&
		(!clientError || pgerror.Code(c.err) == "XX000"):
		return fmt.Sprintf("failed with %.200v", c.err)
	case c.time > slowCall:
		return fmt.Sprintf("took %v for %d KiB", c.time.Round(time.Millisecond), c.arguments>>10)
	case c.isLarge():
		return fmt.Sprintf("used %d MiB and reserved %d MiB for %d KiB", c.used>>20, c.reserved>>20, c.arguments>>10)
	}
	return ""
}

type valueKey struct {
	oid    types.OID
	sample sample
	size   int
}

// A meter measures calls. It keeps the short arguments, and nil for those that the input function refuses.
type meter struct{ values map[valueKey]*types.Datum }

// costliest returns the choices of arguments with which a builtin takes most time and most memory.
func (m *meter) costliest(g *generator, b builtin) []call {
	var costs []cost
	seen := map[string]bool{}
	for range choices {
		if c, ok := g.call(b); ok && !seen[c.String()] {
			seen[c.String()] = true
			if costs = append(costs, m.measure(c, firstSize, false)); costs[len(costs)-1].problem() != "" {
				return []call{c}
			}
		}
	}
	// Calls that cost this little are not far from the cost of reading their arguments.
	costs = slices.DeleteFunc(costs, func(c cost) bool {
		return !c.call.isLong() || c.time < 30*time.Microsecond && c.used < 4*firstSize
	})
	if len(costs) == 0 {
		return nil
	}
	return []call{
		slices.MaxFunc(costs, func(a, b cost) int { return cmp.Compare(a.time, b.time) }).call,
		slices.MaxFunc(costs, func(a, b cost) int { return cmp.Compare(a.used, b.used) }).call,
	}
}

// escalate repeats a call with longer and longer arguments, and returns the first problem.
func (m *meter) escalate(c call) string {
	for size := firstSize; size <= lastSize; size *= 4 {
		cost := m.measure(c, size, false)
		if cost.isLarge() { // Much of it may have been garbage.
			cost.used = m.measure(c, size, true).used
		}
		if problem := cost.problem(); problem != "" {
			return problem
		}
	}
	return ""
}

// value returns an argument, or nil. It uses real time to leave out those that take long to parse.
func (m *meter) value(t *types.T, s sample, size int) *types.Datum {
	key := valueKey{t.OID, s, size}
	value, known := m.values[key]
	if known {
		return value
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	env := newContext(ctx, &budget{})
	if d, err := types.Parse(env, t, s.text(size)); err == nil {
		value = &d
	}
	env.Abandoned.Wait()
	if size == firstSize {
		m.values[key] = value
	}
	return value
}

func newContext(ctx context.Context, b *budget) *types.Context {
	return &types.Context{Ctx: ctx, Budget: b, Reservation: &limit.Reservation{}, Abandoned: &types.AbandonedCalls{},
		Warn: func(*pgerror.Error) error { return nil }}
}

// measure runs a call once. Its memory is the peak of the live heap if live is set, and else all that it allocates.
//
// It uses real time because TestEachCall is a measurement, which no tier runs.
func (m *meter) measure(c call, size int, live bool) cost {
	result := cost{call: c}
	defer time.AfterFunc(30*time.Second, func() { panic(fmt.Sprintf("%s: does not end at %d bytes", c, size)) }).Stop()
	args := make([]types.Datum, len(c.values))
	for i, s := range c.values {
		value := m.value(c.types[i], s, size)
		if value == nil {
			return result
		}
		args[i] = *value
		result.arguments += value.Size()
	}
	timeout, used := callTimeout, watchAllocations
	if live {
		timeout, used = slowCall, watchLiveHeap
	}
	stop := used()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	b, start := &budget{}, processorTime()
	env := newContext(ctx, b)
	result.err = c.evaluate(env, args)
	env.Abandoned.Wait()
	result.time, result.used, result.reserved = processorTime()-start, stop(), b.peak
	return result
}

// evaluate makes the call as the executor would, and turns a panic into an error.
func (c call) evaluate(ctx *types.Context, args []types.Datum) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	if c.overload == nil {
		if cast, ok := types.FindCast(c.types[0], c.castTo, types.ExplicitCast); ok {
			_, err = cast.Eval(ctx, args[0])
		}
		return err
	}
	f, err := types.ResolveAmong([]*types.Overload{c.overload}, "", c.types, nil, c.passesArray())
	switch {
	case err != nil:
	case f.Eval != nil:
		_, err = f.Call(ctx, args)
	case f.Rows != nil:
		var rows types.RowSource
		rows, err = f.Rows(ctx, args)
		for n, more := 0, true; n < 100 && more && err == nil; n++ {
			_, more, err = rows.Next()
		}
	case f.NewAccumulator != nil:
		err = accumulate(ctx, f.NewAccumulator(), args)
	}
	return err
}

func accumulate(ctx *types.Context, state types.Accumulator, args []types.Datum) error {
	for range 2 {
		if err := state.Add(ctx, args); err != nil {
			return err
		}
		if err := ctx.Reserve(state.MemoryBytes()); err != nil {
			return err
		}
	}
	_, err := state.Result(ctx)
	return err
}

// budget is a budget.Pool of sessionBytes that remembers its peak.
type budget struct {
	mu         sync.Mutex
	used, peak int64
}

func (b *budget) Grow(n int64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.used+n > sessionBytes {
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

// watchAllocations returns a function that reports how many bytes have been allocated since the call.
func watchAllocations() func() int64 {
	const allocated = "/gc/heap/allocs:bytes"
	before := readMetric(allocated)
	return func() int64 { return readMetric(allocated) - before }
}

// watchLiveHeap collects garbage continuously. It returns a function that stops it and reports the peak growth of the
// live heap and the stacks, in bytes.
func watchLiveHeap() func() int64 {
	live := func() int64 {
		runtime.GC()
		return readMetric("/gc/heap/live:bytes") + readMetric("/memory/classes/heap/stacks:bytes")
	}
	before, stop, growth := live(), make(chan struct{}), make(chan int64)
	go func() {
		for peak := before; ; peak = max(peak, live()) {
			select {
			case <-stop:
				growth <- peak - before
				return
			default:
			}
		}
	}()
	return func() int64 {
		close(stop)
		return <-growth
	}
}
