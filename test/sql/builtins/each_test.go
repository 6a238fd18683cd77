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

// All choices of arguments are tried at firstSize, and repeated with longer ones up to lastSize if they are suspicious.
var firstSize, lastSize = tier.Pick(0, 1<<10, 4<<10), tier.Pick(0, 256<<10, 4<<20)

const (
	// sessionBytes is the budget of a session on the node of TestUnderLoad.
	sessionBytes = 128 << 20
	// A call may use chargeFactor times its charge, and freeBytes.
	chargeFactor = 3
)

// longestStretch is the processor time for which a call may ignore a cancellation. In the long tier, it is three times
// the work that the geometry library may be given.
var longestStretch = tier.Pick(0, 2*time.Second, 9*time.Second)

// freeBytes is for memory that has a fixed bound in place of a charge, such as a compiled pattern or a piece of a sort
// key.
var freeBytes = tier.Pick[int64](0, 3<<20, 8<<20)

// TestEachCall reports each call that does not stop when it is canceled, uses memory that it has not reserved, or
// fails with an internal error.
//
// The clock has no part in the check of memory. In the check of time it spares the calls that are too fast to reach the
// limit, so a disturbed measurement adds work, but does not make a correct call fail.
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
	var slow []cost
	for _, b := range append(allBuiltins(), allOperations()...) {
		if b.overload != nil && b.overload.IsOperator() && b.args[0].Size > 0 { // Its function is in the list too.
			continue
		}
		var costs []cost
		for _, c := range g.calls(b, tier.Pick(0, 8, 200), tier.Pick(0, 30, len(samples))) {
			first := m.measure(c, firstSize, counted(firstSize), watchAllocations)
			costs = append(costs, first)
			if first.maybeTooSlow() {
				slow = append(slow, first)
			}
			first.checkError(t)
		}
		for _, c := range hungriest(costs) {
			m.checkMemory(t, c)
		}
	}
	for _, first := range slow {
		m.checkTime(t, first)
	}
}

// A cost holds the time and memory that one call used.
type cost struct {
	call call
	size int
	// stretch is the longest processor time during which the call did not obey or look for a cancellation.
	stretch time.Duration
	// The charge of a call consists of its reservation and its arguments.
	used, reserved, arguments int64
	err                       error
}

func (c cost) allowed() int64 { return freeBytes + chargeFactor*(c.reserved+c.arguments) }

// isCovered reports whether the memory of a call would be allowed if it grew in proportion up to lastSize.
func (c cost) isCovered() bool {
	return c.used-chargeFactor*(c.reserved+c.arguments) <= freeBytes*int64(c.size)/int64(lastSize)
}

// maybeTooSlow reports whether a call would exceed its time if that grew with the square of the size up to lastSize.
func (c cost) maybeTooSlow() bool {
	growth := time.Duration(1)
	if c.call.isLong() {
		growth = time.Duration(lastSize / c.size)
	}
	return c.stretch*growth*growth > longestStretch
}

func (c cost) checkError(t *testing.T) {
	_, clientError := errors.AsType[*pgerror.Error](c.err)
	if c.err != nil && !errors.Is(c.err, context.Canceled) && (!clientError || pgerror.Code(c.err) == "XX000") {
		t.Errorf("%s: failed with %.200v", c.call, c.err)
	}
}

// hungriest returns the calls that have allocated too much, and those that come nearest to it and can grow.
func hungriest(costs []cost) (chosen []call) {
	slices.SortStableFunc(costs, func(a, b cost) int { return cmp.Compare(b.used-b.allowed(), a.used-a.allowed()) })
	growing := tier.Pick(0, 1, 8)
	for _, c := range costs {
		switch {
		case !c.call.isLong() && c.used > c.allowed():
			chosen = append(chosen, c.call)
		case c.call.isLong() && !c.isCovered() && growing > 0:
			chosen, growing = append(chosen, c.call), growing-1
		}
	}
	return chosen
}

// checkMemory repeats a call with longer and longer arguments, until its memory is covered by the charge.
func (m *meter) checkMemory(t *testing.T, c call) {
	mostCollections := tier.Pick[int64](0, 4, 64)
	size := 4 * firstSize
	if c.operation != nil && c.types[0].IsCollatable() { // No limit on nesting can hide the cost of a long string.
		size = lastSize
	}
	for ; size <= lastSize; size *= 4 {
		now := m.measure(c, size, counted(size), watchAllocations)
		if allowed := now.allowed(); now.used > allowed { // Much of it may have been garbage.
			watch := func() func() int64 { return watchLiveHeap(max(allowed/2, now.used/mostCollections)) }
			now = m.measure(c, size, counted(size), watch)
		}
		now.checkError(t)
		if now.used > now.allowed() {
			t.Errorf("%s: used %d KiB and reserved %d KiB for %d KiB",
				c, now.used>>10, now.reserved>>10, now.arguments>>10)
			return
		}
		if !c.isLong() || (now.isCovered() && size >= lastSize/16) {
			return
		}
	}
}

// checkTime repeats a call with longer and longer arguments, as long as it may turn out too slow.
func (m *meter) checkTime(t *testing.T, c cost) {
	for c.maybeTooSlow() && c.stretch <= longestStretch {
		before := c
		c = m.measure(c.call, 4*c.size, timed, watchNothing)
		if c.arguments <= before.arguments {
			break
		}
		if c.stretch < 7*before.stretch && c.stretch*time.Duration(lastSize/c.size) < longestStretch {
			return // It grows in proportion, and slowly enough.
		}
	}
	if c.stretch > longestStretch {
		t.Errorf("%s: could not be canceled for %v with %d KiB", c.call, c.stretch, c.arguments>>10)
	}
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
