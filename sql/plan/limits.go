package plan

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The work of binding and planning is not proportional to the length of the statement: views, functions and * expand,
// and some rewrites compare all pairs of expressions. The binder and the optimizer therefore call Poll in their loops,
// Charge for the nodes that they create, and count how deeply they recurse.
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

const (
	// planningAllowance is the number of bytes that a statement may use without charging the session's budget.
	planningAllowance = 1 << 20
	// maxDepth bounds the nesting of expressions and plan nodes after views and functions have been expanded. The
	// functions that walk a plan are recursive, and a stack overflow would end the process.
	maxDepth = 6000
)

// limitExceeded is the value of the panic that ends planning.
type limitExceeded struct{ err error }

// Limits bounds the time, the memory and the recursion depth of binding, optimizing or explaining one statement. It is
// used by one goroutine, between Begin and End, and must not be copied after Begin.
type Limits struct {
	ctx    context.Context
	memory types.Account
	// Depth is the current nesting depth. A caller may save it and restore it instead of calling Ascend.
	Depth int
}

// Begin starts to enforce the limits. budget may be nil for unlimited memory. The caller must defer End.
func (l *Limits) Begin(ctx context.Context, budget types.Budget) {
	l.ctx, l.memory = ctx, types.Account{Budget: budget, Allowance: planningAllowance}
}

// End returns the charged memory to the budget. If a limit was exceeded, it recovers from the panic and sets *err to
// error 53200, error 54001 or the context's error. It must be deferred directly.
func (l *Limits) End(err *error) {
	l.memory.Clear()
	switch r := recover().(type) {
	case nil:
	case limitExceeded:
		*err = r.err
	default:
		panic(r)
	}
}

// Nest makes l share the limits of outer, for work that is part of the same statement, such as binding a check
// constraint with a separate binder. l continues from the depth of outer and draws its memory from the account of
// outer. It must not have been charged yet, and the caller must call Unnest afterwards.
func (l *Limits) Nest(outer *Limits) {
	l.Depth, l.memory = outer.Depth, types.Account{Budget: &outer.memory}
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

// Poll ends planning if the statement has been canceled.
func (l *Limits) Poll() {
	if err := l.ctx.Err(); err != nil {
		panic(limitExceeded{err})
	}
}

// Charge calls Poll and accounts for memory added to the plan. It ends planning if the budget is exhausted.
func (l *Limits) Charge(bytes int64) {
	l.Poll()
	if err := l.memory.Grow(bytes); err != nil {
		panic(limitExceeded{err})
	}
}

// Descend calls Charge and records one more level of recursion. The caller must call Ascend afterwards.
func (l *Limits) Descend(bytes int64) {
	l.Charge(bytes)
	if l.Depth++; l.Depth > maxDepth {
		panic(limitExceeded{pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded").
			WithDetail("The statement is nested more than %d levels deep.", maxDepth)})
	}
}

// Ascend leaves the level of recursion that Descend entered.
func (l *Limits) Ascend() { l.Depth-- }

// Check ends planning with err, as exceeding a limit does, unless err is nil.
func (l *Limits) Check(err error) {
	if err != nil {
		panic(limitExceeded{err})
	}
}
