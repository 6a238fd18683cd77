package exec

import (
	"sync/atomic"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Memory is a memory budget in bytes. A session's budget has the node's budget as its parent. It is safe for concurrent
// use.
//
// An operator that can spill asks whether more bytes fit (account.fits). At each level it may hold at most shareFactor
// times the memory that is still free (Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet
// Switches", 1998). One large query can therefore use most of the budget, while many concurrent queries each get less,
// without being counted. An operator above its share spills when it receives its next rows, and releases its memory.
//
//	0 ─────── spillable ─────── 3/4 ── required ── 15/16 ── guaranteed ── limit
//
// The last quarter is reserved for data that cannot be spilled, and for the guaranteedBytes that every operator gets so
// that it can make progress.
type Memory struct {
	limit  int64
	parent *Memory
	used   atomic.Int64
	peak   atomic.Int64
}

const (
	shareFactor = 4
	// Spillable data must leave 1/fitReserve of a budget free, and required data 1/needReserve.
	fitReserve  = 4
	needReserve = 16
	// guaranteedBytes is the memory that each operator may use even if the budget is exhausted.
	guaranteedBytes = 64 << 10
)

// NewMemory returns a budget of limit bytes, or one without a limit of its own if limit is 0. Allocations are also
// charged to parent, unless it is nil.
func NewMemory(limit int64, parent *Memory) *Memory {
	return &Memory{limit: limit, parent: parent}
}

// Used returns the number of bytes that are currently reserved.
func (m *Memory) Used() int64 { return m.used.Load() }

// Peak returns the largest number of bytes that were reserved at one time.
func (m *Memory) Peak() int64 { return m.peak.Load() }

// Grow reserves n bytes. If that would exceed a limit, it reserves nothing and fails with SQLSTATE 53200.
func (m *Memory) Grow(n int64) error {
	if full := m.take(n, needReserve); full != nil {
		return pgerror.New(pgerror.OutOfMemory, "out of memory").
			WithDetail("Queries need more than their budget of %d bytes (failed on a request of %d bytes).",
				full.limit, n).
			WithHint(
				"Raise --max-sql-memory, or use smaller values, smaller arrays or fewer columns in the query.")
	}
	return nil
}

// take reserves n bytes from m and from all its ancestors, and returns nil on success. The reserve parameter sets the
// headroom that must remain in each budget: 4 means a quarter of its limit, and 0 means none. If a budget lacks the
// room, take reserves nothing and returns that budget.
func (m *Memory) take(n, reserve int64) *Memory {
	for at := m; at != nil; at = at.parent {
		used := at.used.Add(n)
		most := at.limit
		if reserve > 0 {
			most -= at.limit / reserve
		}
		if n > 0 && at.limit > 0 && used > most {
			for back := m; back != at; back = back.parent {
				back.used.Add(-n)
			}
			at.used.Add(-n)
			return at
		}
		if used > at.peak.Load() {
			at.peak.Store(used) // a race may lose a peak, which is only for display
		}
	}
	return nil
}

// fits reports whether an operator stays within its share of every budget if it reserves n more bytes. The own
// parameter is the number of bytes that it already holds. The share is described at Memory.
func (m *Memory) fits(own, n int64) bool {
	for ; m != nil; m = m.parent {
		used := m.used.Load()
		if m.limit > 0 && own+n > shareFactor*(m.limit-m.limit/fitReserve-used-n) {
			return false
		}
		own = used
	}
	return true
}

// Shrink releases n bytes.
func (m *Memory) Shrink(n int64) {
	for ; m != nil; m = m.parent {
		m.used.Add(-n)
	}
}

// available returns the number of bytes that can still be reserved, but no more than the argument most.
func (m *Memory) available(most int64) int64 {
	for ; m != nil; m = m.parent {
		if m.limit > 0 {
			most = min(most, m.limit-m.limit/needReserve-m.used.Load())
		}
	}
	return max(most, 0)
}

// account tracks one operator's use of the query's memory budget.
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
		if memory.take(missing, 0) != nil {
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
	fits := memory.fits(a.held, missing+ahead) && memory.take(missing+ahead, fitReserve) == nil
	switch {
	case fits:
		missing += ahead
	case a.used+n <= guaranteedBytes && memory.take(missing, 0) == nil:
		fits = true
	case memory.take(missing, needReserve) != nil:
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
		if !memory.fits(a.held, missing) || memory.take(missing, fitReserve) != nil {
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
