package opt

import (
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// The work of binding and planning is not proportional to the statement's text: views, functions and * expand, and some
// rewrites compare everything with everything. The binder and the optimizer therefore call poll in their loops, charge
// for the parts that they make, and count how deeply they recurse.
//
// When a limit is exceeded, they unwind with a panic that withBinder turns into an error, as encoding/json does. Most
// functions of the optimizer cannot fail otherwise, and some callers in the binder discard errors to try an
// alternative.

// The memory that a part of a plan takes, including the copies that the optimizer makes of it.
const (
	scalarBytes = 160
	columnBytes = 400
	nodeBytes   = 1000
	// groupingSetBytes does not include the keys and the aggregates of the set.
	groupingSetBytes = 4000
)

const (
	// planningAllowance is the memory that a statement may use without asking the session's budget.
	planningAllowance = 1 << 20
	// maxDepth bounds the nesting of expressions and plan nodes after views and functions have been expanded. The
	// functions that walk a plan are recursive, and a stack overflow would end the process.
	maxDepth = 6000
	// maxTargets is the number of entries in a select list or a row constructor that PostgreSQL allows.
	maxTargets = 1664
)

// limitExceeded is the value of the panic that ends planning.
type limitExceeded struct{ err error }

// withBinder calls bind with a new binder. It returns 53200, 54001 or the context's error if a limit is exceeded.
func withBinder[T any](c *Context, bind func(*binder) (T, error)) (_ T, err error) {
	b := newBinder(c)
	b.memory = types.Account{Budget: b.types.Budget, Allowance: planningAllowance}
	defer func() {
		b.memory.Clear()
		switch r := recover().(type) {
		case nil:
		case limitExceeded:
			err = r.err
		default:
			panic(r)
		}
	}()
	return bind(b)
}

// poll ends planning if the statement has been canceled.
func (b *binder) poll() {
	if err := b.ctx.Err(); err != nil {
		panic(limitExceeded{err})
	}
}

// charge is poll for a step that adds bytes to the plan.
func (b *binder) charge(bytes int64) {
	b.poll()
	if err := b.memory.Grow(bytes); err != nil {
		panic(limitExceeded{err})
	}
}

// descend is charge for a step that goes one level down in a tree. The caller must call ascend afterwards.
func (b *binder) descend(bytes int64) {
	b.charge(bytes)
	if b.depth++; b.depth > maxDepth {
		panic(limitExceeded{pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded").
			WithDetail("The statement is nested more than %d levels deep.", maxDepth)})
	}
}

func (b *binder) ascend() { b.depth-- }

// parse parses a text from the catalog.
func (b *binder) parse(g parser.Grammar, text string) ([]parser.Statement, error) {
	b.charge(int64(len(text)))
	return g.ParseWithin(b.ctx, b.types.Budget, text)
}
