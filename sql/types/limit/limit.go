// Package limit accounts for memory, and lets any package stop a computation whose statement has been canceled, has run
// out of memory or has recursed too deeply.
//
// All charges end up in one tree of Memory budgets, whose root has the size --max-sql-memory:
//
//	Memory of the node ← Memory of a role ← Memory of a session or a job ← Account, Reservation
//
// Choose by how long the memory lives:
//
//   - For one call of a SQL function, call Reserve on its types.Context. A package below sql/types accepts that as a
//     Limiter, which also reports cancellation. The function releases nothing, because the charge goes to a
//     Reservation that its caller owns.
//   - For state that one goroutine keeps, such as a cache or a buffer, use an Account. It remembers its total, so that
//     Clear can release everything.
//   - For state that goroutines share, and in the layers below SQL, accept a budget.Pool and match each Grow with a
//     Shrink. Memory implements that interface.
//   - Create a Memory only for work that needs a limit of its own.
//
// Two packages add a policy. The planner charges Accounts through plan.Limits, which unwinds instead of returning an
// error. An operator of the executor charges a Memory through its account, which tells it when to spill.
package limit

// A Limiter bounds one call of a function. *types.Context implements it.
type Limiter interface {
	// Interrupted returns an error once the statement has been canceled. It is cheap enough for each step of a loop.
	Interrupted() error
	// Reserve announces that the call is about to use n bytes in total. It fails if they are not available.
	Reserve(n int64) error
}

// None is the Limiter of a computation that does not belong to a statement.
var None Limiter = none{}

type none struct{}

func (none) Interrupted() error  { return nil }
func (none) Reserve(int64) error { return nil }
