package limit

import "github.com/cairndb/cairn/kv/budget"

// Account tracks the memory of one consumer. The first Allowance bytes are free, and only the excess is taken from the
// shared Budget. Small amounts therefore need no synchronization, and are available even when other sessions have
// exhausted the node's budget. It is not safe for concurrent use.
type Account struct {
	// Budget may be nil, which means that there is no limit.
	Budget budget.Pool
	// Allowance is in bytes. It must not change while the account is in use.
	Allowance int64

	used int64
}

// Used returns the bytes in the account, including those that the allowance covers.
func (a *Account) Used() int64 { return a.used }

// Grow adds n bytes, or adds nothing and fails with 53200.
func (a *Account) Grow(n int64) error {
	if excess := min(n, a.used+n-a.Allowance); excess > 0 && a.Budget != nil {
		if err := a.Budget.Grow(excess); err != nil {
			return err
		}
	}
	a.used += n
	return nil
}

// Shrink removes n bytes.
func (a *Account) Shrink(n int64) {
	if excess := min(n, a.used-a.Allowance); excess > 0 && a.Budget != nil {
		a.Budget.Shrink(excess)
	}
	a.used -= n
}

// Resize changes the size of one of the allocations that the account covers. part points to the caller's record of that
// allocation's size in bytes, which Resize sets to n. If it fails, nothing changes.
func (a *Account) Resize(part *int64, n int64) error {
	if n > *part {
		if err := a.Grow(n - *part); err != nil {
			return err
		}
		*part = n
	}
	a.Trim(part, n)
	return nil
}

// Trim is like Resize, but only shrinks: it does nothing if *part is already at most n.
func (a *Account) Trim(part *int64, n int64) {
	if n < *part {
		a.Shrink(*part - n)
		*part = n
	}
}

// Release removes the allocation of *part bytes from the account, and sets *part to zero.
func (a *Account) Release(part *int64) { a.Trim(part, 0) }

// Clear empties the account.
func (a *Account) Clear() { a.Shrink(a.used) }
