package types

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Every function, operator, aggregate, cast and input function is called through a guard, which protects the node from
// large arguments without any help from the function:
//
//   - It reserves the function's working memory, which it estimates from the arguments (see guard_cost.go).
//   - It runs the function in a goroutine of its own and abandons it if the statement is canceled, so that the
//     statement ends at once even inside a library. The memory stays reserved until the function returns.
//   - It copies the parts of an argument that the function returns, which would keep the whole argument alive.
//
// That is enough for a function whose time and memory are proportional to its arguments. Any other function must call
// Context.Reserve as its memory grows and Context.Interrupted in its loops, or an abandoned call would go on for long.

// unguardedBytes is the total argument size up to which a function is called directly.
const unguardedBytes = 512

// slowNumericBytes is the total argument size above which a call with a numeric argument counts as large, and so can be
// abandoned. Arithmetic on numerics of that size can take long even though it needs little memory.
const slowNumericBytes = 2 << 10

// A guard wraps the calls of one bound function, as described at the top of this file. costs has the memory estimate
// for each argument.
type guard struct {
	costs []Cost
	// volatile is set if the call must never be abandoned, because it has side effects.
	volatile bool
	// slow is set if an argument is a numeric, for which time grows much faster than size.
	slow bool
}

// guardOf returns the guard of a function for the given argument types, or nil if the function needs none.
func guardOf(name string, volatility byte, args []*T) *guard {
	if !slices.ContainsFunc(args, (*T).canBeLarge) || ignoresSize[name] {
		return nil
	}
	g := &guard{costs: make([]Cost, len(args)), volatile: volatility == 'v'}
	for i, t := range args {
		g.costs[i] = costOf(name, t)
		g.slow = g.slow || t.OID == NumericOID
	}
	return g
}

// canBeLarge reports whether values of the type have no fixed size.
func (t *T) canBeLarge() bool { return t.Size < 0 }

func totalSize(args []Datum) (size int64) {
	for i := range args {
		size += args[i].Size()
	}
	return size
}

// workingMemory estimates the memory that a call needs besides its arguments.
func (g *guard) workingMemory(args []Datum) (bytes int64) {
	for i := range min(len(args), len(g.costs)) {
		bytes += g.costs[i].of(args[i])
	}
	return bytes
}

func (g *guard) eval(eval EvalFunc) EvalFunc {
	return func(ctx *Context, args []Datum) (Datum, error) {
		if size := totalSize(args); size > unguardedBytes {
			d, _, err := runGuarded(ctx, g, size, args, eval)
			d.detach(args)
			return d, err
		}
		return eval(ctx, args)
	}
}

func (g *guard) cast(eval func(*Context, Datum) (Datum, error)) func(*Context, Datum) (Datum, error) {
	ofList := func(ctx *Context, args []Datum) (Datum, error) { return eval(ctx, args[0]) }
	return func(ctx *Context, d Datum) (Datum, error) {
		if size := d.Size(); size > unguardedBytes {
			d, _, err := runGuarded(ctx, g, size, []Datum{d}, ofList)
			return d, err
		}
		return eval(ctx, d)
	}
}

// rows wraps a set-returning function in the guard, as eval does for a scalar function. The function's working memory
// stays reserved while its rows are read.
func (g *guard) rows(rows RowsFunc) RowsFunc {
	start := func(ctx *Context, args []Datum) (*guardedRows, error) {
		source, err := rows(ctx, args)
		return &guardedRows{RowSource: source, inner: ctx, args: slices.Clone(args)}, err
	}
	return func(ctx *Context, args []Datum) (RowSource, error) {
		size := totalSize(args)
		if size <= unguardedBytes || ctx == nil {
			return rows(ctx, args)
		}
		source, reserved, err := runGuarded(ctx, g, size, args, start)
		if err != nil {
			return nil, err
		}
		source.outer = ctx
		return source, ctx.Reserve(reserved)
	}
}

// guardedRows is the RowSource of a guarded set-returning function. The function has captured inner, a copy of the
// caller's Context outer. Next refreshes that copy before each row, because a cursor can be read by later statements
// than the one that opened it.
type guardedRows struct {
	RowSource
	inner, outer *Context
	args         []Datum
}

func (r *guardedRows) Next() ([]Datum, bool, error) {
	if r.inner != r.outer {
		*r.inner = *r.outer
	}
	row, ok, err := r.RowSource.Next()
	for i := range row {
		row[i].detach(r.args)
	}
	return row, ok, err
}

// accumulators wraps an aggregate's constructor so that each call of Add goes through the guard. Add is never
// abandoned, because it modifies the aggregate's state. Aggregates that implement Merger have a state of fixed size,
// and are not wrapped.
func (g *guard) accumulators(newState func() Accumulator) func() Accumulator {
	if _, merges := newState().(Merger); merges {
		return newState
	}
	inPlace := &guard{costs: g.costs, volatile: true}
	return func() Accumulator { return &guardedAccumulator{newState(), inPlace} }
}

type guardedAccumulator struct {
	Accumulator
	guard *guard
}

func (a *guardedAccumulator) Add(ctx *Context, args []Datum) error {
	size := totalSize(args)
	if size <= unguardedBytes {
		return a.Accumulator.Add(ctx, args)
	}
	_, _, err := runGuarded(ctx, a.guard, size, args, func(ctx *Context, args []Datum) (struct{}, error) {
		return struct{}{}, a.Accumulator.Add(ctx, args)
	})
	return err
}

// runGuarded calls f(ctx, args) under the guard g. size is the total size of the arguments in bytes. If the call is
// large, runGuarded reserves its estimated working memory first and, where possible, runs it in a goroutine that can be
// abandoned. The result reserved is the peak reservation of the call, all of which has been released on return.
func runGuarded[R any](ctx *Context, g *guard, size int64, args []Datum, f func(*Context, []Datum) (R, error)) (
	result R, reserved int64, err error,
) {
	memory := g.workingMemory(args)
	large := max(size, memory) > SmallValueBytes || (g.slow && size > slowNumericBytes)
	if ctx == nil || (!large && ctx.Reservation != nil) {
		result, err = f(ctx, args)
		return result, 0, err
	}
	inner, own := *ctx, &limit.Reservation{}
	inner.Reservation = own
	if large {
		if err := inner.reserve(memory); err != nil {
			return result, 0, err
		}
		own.KeepAll() // Keep the estimate reserved, so that whatever f reserves itself comes on top of it.
	}
	if large && !g.volatile && ctx.Abandoned != nil {
		return runAbandonable(&inner, slices.Clone(args), f)
	}
	defer own.Release()
	result, err = f(&inner, args)
	return result, own.Held(), err
}

// runAbandonable calls f in a new goroutine, which takes over ctx and releases its Reservation.
func runAbandonable[R any](ctx *Context, args []Datum, f func(*Context, []Datum) (R, error)) (R, int64, error) {
	var outcome struct {
		result   R
		reserved int64
		err      error
		panicked string
	}
	statement, abandoned := ctx.Statement(), ctx.Abandoned
	call := newBackgroundCall(ctx)
	go func() {
		defer close(call.done)
		defer budget.Join(statement)()
		defer ctx.Reservation.Release()
		defer func() {
			if r := recover(); r != nil {
				outcome.panicked = fmt.Sprintf("%v\n%s", r, debug.Stack())
			}
		}()
		outcome.result, outcome.err = f(ctx, args)
		outcome.reserved = ctx.Reservation.Held()
	}()
	select {
	case <-call.done:
	case <-statement.Done():
		if call.abandon() {
			abandoned.add(call.done)
			var nothing R
			return nothing, 0, statement.Err()
		}
		<-call.done
	}
	if outcome.panicked != "" {
		// Raise the panic again in the statement's goroutine, where the session recovers from panics.
		panic(outcome.panicked)
	}
	// Cancellation takes precedence over a result. A function that cannot return an error, such as an output function,
	// stops early when it is canceled, so its result may be incomplete.
	return outcome.result, outcome.reserved, cmp.Or(statement.Err(), outcome.err)
}

// A backgroundCall is a call that runs in its own goroutine while the statement waits for it.
type backgroundCall struct {
	done chan struct{}
	// mu guards attached and abandoned, at most one of which is ever set. attached means that the call has obtained the
	// session through Context.Session, so a canceled statement must wait for it. abandoned means that the statement has
	// stopped waiting, so the call can no longer obtain the session.
	mu                  sync.Mutex
	attached, abandoned bool
}

// newBackgroundCall creates a background call and makes ctx, which must be a private copy, its Context. It clears
// ctx.Abandoned, so that nested calls run in the same goroutine instead of starting further ones.
func newBackgroundCall(ctx *Context) *backgroundCall {
	call := &backgroundCall{done: make(chan struct{})}
	ctx.background, ctx.Abandoned = call, nil
	if warn := ctx.Warn; warn != nil {
		ctx.Warn = func(e *pgerror.Error) error {
			err := context.Canceled
			call.unlessAbandoned(func() { err = warn(e) })
			return err
		}
	}
	return call
}

// unlessAbandoned runs f unless the call has been abandoned, and prevents it from being abandoned while f runs. b is
// nil for a call that does not run in the background, in which case f always runs.
func (b *backgroundCall) unlessAbandoned(f func()) {
	if b == nil {
		f()
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.abandoned {
		f()
	}
}

// attach marks the call as using the session, so that it can no longer be abandoned. It returns false if the call has
// already been abandoned.
func (b *backgroundCall) attach() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.attached = !b.abandoned
	return b.attached
}

// abandon marks the call as abandoned, so that the statement can end without waiting for it. It returns false if the
// call is using the session, in which case the statement must wait.
func (b *backgroundCall) abandon() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.abandoned = !b.attached
	return b.abandoned
}

// AbandonedCalls lists the function calls that are still running in the background after their statements were
// canceled. The session waits for them before it reserves memory for another large value, so that a client cannot pile
// up such calls by canceling repeatedly. It also waits for them before it closes. The zero value is empty. It is safe
// for concurrent use.
type AbandonedCalls struct {
	mu   sync.Mutex
	done []chan struct{}
}

func (a *AbandonedCalls) add(done chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.done = append(a.done, done)
}

// Any reports whether one of the calls is still running.
func (a *AbandonedCalls) Any() bool { return a.running() != nil }

// Wait returns when all the calls have returned and released their memory.
func (a *AbandonedCalls) Wait() { _ = a.wait(context.Background()) }

func (a *AbandonedCalls) wait(ctx context.Context) error {
	for done := a.running(); done != nil; done = a.running() {
		select {
		case <-done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// running drops the calls that have returned, and returns the done channel of one that has not, or nil.
func (a *AbandonedCalls) running() chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	for ; len(a.done) > 0; a.done = a.done[1:] {
		select {
		case <-a.done[0]:
		default:
			return a.done[0]
		}
	}
	return nil
}
