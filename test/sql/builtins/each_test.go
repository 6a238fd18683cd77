//go:build integration

package builtins

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/harness/tier"
)

// All choices of arguments are tried at firstSize. Those that cost most are repeated with longer ones, up to lastSize
// if their cost grows suspiciously.
var firstSize, lastSize = tier.Pick(0, 1<<10, 4<<10), tier.Pick(0, 256<<10, 4<<20)

const (
	// sessionBytes is the budget of a session on the node of TestUnderLoad.
	sessionBytes = 128 << 20
	// longestStretch is the processor time for which a call may ignore a cancellation. It is three times the work that
	// the geometry library may be given.
	longestStretch = 9 * time.Second
	// A call may use freeBytes, and chargeFactor times its charge.
	freeBytes, chargeFactor = 8 << 20, 3
)

// TestEachCall reports each call that does not stop when it is canceled, uses memory that it has not reserved, or
// fails with an internal error.
func TestEachCall(t *testing.T) {
	if os.Getenv("GODEBUG") != exactCollector {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestEachCall$", "-test.v", "-only="+*only)
		child.Env = append(os.Environ(), "GODEBUG="+exactCollector, "GOMAXPROCS=1")
		if output, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return
	}
	debug.SetMaxStack(64 << 20)
	g, m := newGenerator(t), newMeter()
	for _, b := range append(allBuiltins(), allOperations()...) {
		if b.overload != nil && b.overload.IsOperator() && b.args[0].Size > 0 { // Its function is in the list too.
			continue
		}
		for _, c := range m.costliest(g.calls(b, tier.Pick(0, 8, 200), tier.Pick(0, 30, len(samples)))) {
			if problem := m.escalate(c); problem != "" {
				t.Errorf("%s: %s", c, problem)
				break
			}
		}
	}
}

// A cost holds the time and memory that one call used.
type cost struct {
	call call
	// stretch is the longest processor time during which the call did not obey or look for a cancellation.
	stretch time.Duration
	// The charge of a call consists of its reservation and its arguments.
	used, reserved, arguments int64
	err                       error
}

func (c cost) allowed() int64 { return freeBytes + chargeFactor*(c.reserved+c.arguments) }

// isCovered reports whether the memory of a call with arguments of a size would be allowed if it grew in proportion up
// to lastSize.
func (c cost) isCovered(size int) bool {
	return c.used-chargeFactor*(c.reserved+c.arguments) <= freeBytes*int64(size)/int64(lastSize)
}

func (c cost) problem() string {
	_, clientError := errors.AsType[*pgerror.Error](c.err)
	switch {
	case c.err != nil && !errors.Is(c.err, context.Canceled) && (!clientError || pgerror.Code(c.err) == "XX000"):
		return fmt.Sprintf("failed with %.200v", c.err)
	case c.stretch > longestStretch:
		return fmt.Sprintf("could not be canceled for %v with %d KiB", c.stretch, c.arguments>>10)
	case c.used > c.allowed():
		return fmt.Sprintf("used %d MiB and reserved %d MiB for %d KiB", c.used>>20, c.reserved>>20, c.arguments>>10)
	}
	return ""
}

// costliest returns the calls that take most time and most memory with short arguments.
func (m *meter) costliest(calls []call) (chosen []call) {
	var costs []cost
	for _, c := range calls {
		cost := m.measure(c, firstSize, patience/20, watchAllocations)
		switch {
		case cost.problem() != "" && (!c.isLong() || cost.used <= cost.allowed()):
			chosen = append(chosen, c)
		case c.isLong() && (cost.stretch > 100*time.Microsecond || !cost.isCovered(firstSize)):
			costs = append(costs, cost)
		}
	}
	for _, order := range []func(a, b cost) int{
		func(a, b cost) int { return cmp.Compare(b.used-b.allowed(), a.used-a.allowed()) },
		func(a, b cost) int { return cmp.Compare(b.stretch, a.stretch) },
	} {
		slices.SortStableFunc(costs, order)
		for range min(len(costs), tier.Pick(0, 1, 4)) {
			chosen, costs = append(chosen, costs[0].call), costs[1:]
		}
	}
	return chosen
}

// escalate repeats a call with longer and longer arguments, and returns the first problem. It stops once the memory is
// covered by the charge and the time grows no faster than the arguments.
func (m *meter) escalate(c call) string {
	var before cost
	for size := 4 << 10; size <= lastSize; size *= 4 {
		now := m.measure(c, size, patience, watchAllocations)
		if now.used > now.allowed() { // Much of it may have been garbage.
			live := m.measure(c, size, 4*patience, func() func() int64 { return watchLiveHeap(now.allowed() / 2) })
			now.used, now.reserved = live.used, live.reserved
		}
		if problem := now.problem(); problem != "" {
			return problem
		}
		isLinear := now.stretch < max(7*before.stretch, time.Millisecond)
		if now.arguments <= before.arguments || (now.isCovered(size) && isLinear && size >= lastSize/16) {
			break
		}
		before = now
	}
	return ""
}

// evaluate makes the call as the executor would, and turns a panic into an error.
func (c call) evaluate(ctx *types.Context, args []types.Datum) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v", r)
		}
	}()
	if c.operation != nil {
		return c.operation.run(ctx, c.types[0], args)
	}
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
	case f.Window != nil:
		_, err = f.Window(ctx, &partition{args: args}, 0)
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

// partition is a window partition of a few peers that all have these arguments.
type partition struct {
	args  []types.Datum
	state any
}

func (p *partition) Rows() int                     { return 3 }
func (p *partition) Argument(n, _ int) types.Datum { return p.args[n] }
func (p *partition) Peers(int) (start, end int)    { return 0, p.Rows() }
func (p *partition) PeerGroup(int) int             { return 0 }
func (p *partition) FrameRow(_, n int) (int, bool) { return n, n < p.Rows() }
func (p *partition) FrameRows(int) int             { return p.Rows() }
func (p *partition) State() *any                   { return &p.state }
