package plan

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/types/limit"
)

// The work of binding and planning is not proportional to the length of the statement: views, functions and * expand,
// and some rewrites compare all pairs of expressions. The binder and the optimizer therefore call Poll in their loops
// and recursions, and Charge for the nodes that they create.
//
// When a limit is exceeded, they unwind with a panic that End turns into an error, as encoding/json does. Most
// functions of the optimizer cannot fail otherwise, and some callers in the binder discard errors to try an
// alternative.

// The estimated memory of each part of a plan, including the copies that the optimizer makes of it.
const (
	ScalarBytes = 160
	ColumnBytes = 400
	NodeBytes   = 1000
	// GroupingSetBytes does not include the keys and the aggregates of the set.
	GroupingSetBytes = 4000
)

// planningAllowance is the number of bytes that a statement may use without charging the session's budget, once for its
// plan and once for its stack.
const planningAllowance = 1 << 20

// limitExceeded is the value of the panic that ends planning.
type limitExceeded struct{ err error }

// Limits bounds the time, the memory and the recursion depth of binding, optimizing or explaining one statement. It is
// used by one goroutine, between Begin and End, and must not be copied after Begin.
type Limits struct {
	ctx    context.Context
	meter  budget.Meter // the meter of ctx, or nil
	memory limit.Account
	// stack is charged for the deepest point of the recursion so far, which lies at deepest bytes.
	stack   limit.Account
	deepest int64
	// outermost is set by Nest.
	outermost *Limits
}

// Begin starts to enforce the limits. pool may be nil for unlimited memory. The caller must defer End.
func (l *Limits) Begin(ctx context.Context, pool budget.Pool) {
	l.meter = budget.MeterOf(ctx)
	l.ctx, l.memory = ctx, limit.Account{Budget: pool, Allowance: planningAllowance}
	l.stack, l.deepest = l.memory, limit.StackUsed()
}

// End returns the charged memory to the budget. If a limit was exceeded, it recovers from the panic and sets *err to
// error 53200, error 54001 or the context's error. It must be deferred directly.
func (l *Limits) End(err *error) {
	l.memory.Clear()
	l.stack.Clear()
	switch r := recover().(type) {
	case nil:
	case limitExceeded:
		*err = r.err
	default:
		panic(r)
	}
}

// Nest makes l share the limits of outer, for work that is part of the same statement, such as binding a check
// constraint with a separate binder. l draws its memory from the accounts of outer. It must not have
// been charged yet, and the caller must call Unnest afterwards.
func (l *Limits) Nest(outer *Limits) {
	l.outermost = cmp.Or(outer.outermost, outer) // A chain of accounts would make deep nesting slow.
	l.memory, l.stack = limit.Account{Budget: &l.outermost.memory}, limit.Account{Budget: &l.outermost.stack}
}

// Unnest ends the sharing that Nest began. It moves the memory charged to l over to outer, so that the charge remains
// after l has ended.
func (l *Limits) Unnest(outer *Limits) {
	used := l.memory.Used()
	l.memory.Clear()
	outer.Charge(used)
}

// Context returns the context that was passed to Begin.
func (l *Limits) Context() context.Context { return l.ctx }

// Charged returns the number of bytes charged so far.
func (l *Limits) Charged() int64 { return l.memory.Used() }

// Poll ends planning if the statement has been canceled, or if its stack is too deep or does not fit into the budget.
func (l *Limits) Poll() {
	if l.meter != nil {
		l.meter.Pause(l.ctx)
	}
	l.Check(l.ctx.Err())
	if used := limit.StackUsed(); used > l.deepest {
		if used > limit.MaxStackBytes || l.stack.Grow(used-l.deepest) != nil {
			l.Check(limit.TooDeep())
		}
		l.deepest = used
	}
}

// Charge calls Poll and accounts for memory added to the plan. It ends planning if the budget is exhausted.
func (l *Limits) Charge(bytes int64) {
	l.Poll()
	if err := l.memory.Grow(bytes); err != nil {
		panic(limitExceeded{err})
	}
}

// Check ends planning with err, as exceeding a limit does, unless err is nil.
func (l *Limits) Check(err error) {
	if err != nil {
		panic(limitExceeded{err})
	}
}
