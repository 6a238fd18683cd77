package exec

import (
	"github.com/cairndb/cairn/sql/types/limit"
)

// guaranteedBytes is the memory that each operator may use even if the budget is exhausted.
const guaranteedBytes = 64 << 10

// account tracks one operator's use of the query's memory budget, and decides when the operator must spill.
type account struct {
	rt   *runtime
	used int64
	// held is the amount reserved from the budget. It usually exceeds used, so that small growth is free.
	held int64
}

// grow charges n bytes that cannot be spilled. It fails with 53200 if they are not available.
func (a *account) grow(n int64) error {
	if a.used+n > a.held {
		if err := a.take(n); err != nil {
			return err
		}
	}
	a.used += n
	return nil
}

// take reserves enough to cover n more bytes. Usage up to guaranteedBytes succeeds even if the budget is exhausted, and
// is then not charged to it.
func (a *account) take(n int64) error {
	memory := a.rt.env.Memory
	missing := a.used + n - a.held
	if err := memory.Grow(missing); err != nil {
		if a.used+n > guaranteedBytes {
			return err
		}
		if !memory.TryGrow(missing, limit.Guaranteed) {
			return nil
		}
	}
	a.held += missing
	return nil
}

// fits charges n bytes for rows that are already in memory and could be spilled. It returns false if the operator now
// exceeds its share of the budget, and the caller should then spill at once.
//
// The bytes are charged even if the result is false, unless the budget is completely exhausted. In that case at most
// one batch goes unaccounted until it is spilled. If the query has no Disk to spill to, fits never returns false, and
// fails with 53200 when the budget is exhausted.
func (a *account) fits(n int64) (bool, error) {
	if a.used+n <= a.held {
		a.used += n
		return true, nil
	}
	memory := a.rt.env.Memory
	if a.rt.env.Disk == nil {
		return true, a.grow(n)
	}
	// Reserve a little extra, so that rows that arrive one at a time do not each update the budget.
	missing := a.used + n - a.held
	ahead := min(a.used/8, 64<<10)
	fits := memory.WithinShare(a.held, missing+ahead) && memory.TryGrow(missing+ahead, limit.Spillable)
	switch {
	case fits:
		missing += ahead
	case a.used+n <= guaranteedBytes && memory.TryGrow(missing, limit.Guaranteed):
		fits = true
	case !memory.TryGrow(missing, limit.Required):
		return false, nil
	}
	a.held += missing
	a.used += n
	return fits, nil
}

// tryGrow charges n bytes if the account stays within its share, and reports whether it did. It is for optional data,
// such as caches.
func (a *account) tryGrow(n int64) bool {
	memory := a.rt.env.Memory
	if a.used+n > a.held {
		missing := a.used + n - a.held
		if !memory.WithinShare(a.held, missing) || !memory.TryGrow(missing, limit.Spillable) {
			return false
		}
		a.held += missing
	}
	a.used += n
	return true
}

// resize sets the account's usage to n bytes.
func (a *account) resize(n int64) error {
	if n > a.used {
		return a.grow(n - a.used)
	}
	a.used = n
	if a.held > n {
		a.rt.env.Memory.Shrink(a.held - n)
		a.held = n
	}
	return nil
}

// release returns all of the account's memory to the budget.
func (a *account) release() {
	if a.held != 0 {
		a.rt.env.Memory.Shrink(a.held)
	}
	a.used, a.held = 0, 0
}
