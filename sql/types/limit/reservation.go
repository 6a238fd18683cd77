package limit

import (
	"github.com/cairndb/cairn/kv/budget"
)

// Reservation is the part of a budget that one expression holds: the results that it keeps, and the memory that its
// running call has reserved. The caller of a function owns it, puts it in its types.Context for the call, and must
// release it. The zero value holds nothing. It is not safe for concurrent use.
type Reservation struct {
	budget     budget.Pool
	kept, held int64
}

// Reserve makes r hold at least n bytes for the running call, in addition to those that it keeps. It fails with 53200
// if the budget, which may be nil for no limit, does not have them.
func (r *Reservation) Reserve(budget budget.Pool, n int64) error { return r.hold(budget, r.kept+n) }

// hold raises the reservation to n bytes.
func (r *Reservation) hold(budget budget.Pool, n int64) error {
	if n <= r.held || budget == nil {
		return nil
	}
	if err := budget.Grow(n - r.held); err != nil {
		return err
	}
	r.budget, r.held = budget, n
	return nil
}

// Keep records that the results of the calls so far take n bytes in all. It fails with 53200 if the budget does not
// have them.
func (r *Reservation) Keep(budget budget.Pool, n int64) error {
	r.kept = n
	return r.hold(budget, n)
}

// KeepAll keeps the bytes that r holds, so that later calls of Reserve add to them.
func (r *Reservation) KeepAll() { r.kept = r.held }

// Held returns the bytes that r has taken from the budget.
func (r *Reservation) Held() int64 { return r.held }

// IsEmpty reports whether the reservation holds nothing.
func (r *Reservation) IsEmpty() bool { return r.held == 0 }

// Trim releases the working memory of finished calls, but keeps the memory of their results.
func (r *Reservation) Trim() {
	if r.held > r.kept {
		r.budget.Shrink(r.held - r.kept)
		r.held = r.kept
	}
}

// Release releases all memory.
func (r *Reservation) Release() {
	r.kept = 0
	r.Trim()
}
