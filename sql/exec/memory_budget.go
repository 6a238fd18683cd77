package exec

import (
	"sync/atomic"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Memory is a budget in bytes: of a session, with that of its node above it. It
// is safe for concurrent use.
//
// Who can write to disk instead asks whether bytes fit (account.fits). It gets
// at most shareFactor times what the others have left, on each level (Choudhury
// and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet
// Switches", 1998): one large query may take most of the budget, and the more
// there are the less each of them gets, without anybody counting them. Who has
// more than that writes to disk with the next row and gives its memory back.
//
//	0 ─────── what fits ─────── 3/4 ── what is needed ── 15/16 ── what is promised ── limit
//
// The rest is for rows that can't be anywhere else, and for promisedBytes that
// every operator gets however little there is, so that it goes on.
type Memory struct {
	limit  int64
	parent *Memory
	used   atomic.Int64
	peak   atomic.Int64
}

const (
	shareFactor = 4
	// fitReserve and needReserve are the parts of a budget that are kept for those
	// who can't do without, and for what is promised.
	fitReserve  = 4
	needReserve = 16
	// promisedBytes is how much each operator may keep in any case.
	promisedBytes = 64 << 10
)

// NewMemory returns a budget of limit bytes (0: no limit of its own) that is
// also taken from parent, unless that is nil.
func NewMemory(limit int64, parent *Memory) *Memory {
	return &Memory{limit: limit, parent: parent}
}

// Used returns how many bytes are taken, Peak how many were at most.
func (m *Memory) Used() int64 { return m.used.Load() }

// Peak returns the most bytes that were taken at a time.
func (m *Memory) Peak() int64 { return m.peak.Load() }

// Grow takes n bytes; 53200 where a limit forbids it, and then none is taken.
func (m *Memory) Grow(n int64) error {
	if full := m.take(n, needReserve); full != nil {
		return pgerror.New(pgerror.OutOfMemory, "out of memory").
			WithDetail("Queries need more than their budget of %d bytes (failed on a request of %d bytes).",
				full.limit, n).
			WithHint(
				"Raise --max-sql-memory, or make the query keep less: smaller values, smaller arrays, fewer columns.")
	}
	return nil
}

// take takes n bytes unless a budget has fewer than its reserve left, which is the
// nth part of it (0: none); then it returns that budget.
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
			at.peak.Store(used) // a race may lose a peak: it is for display
		}
	}
	return nil
}

// fits reports whether an operator that has own bytes may take n more and leave
// enough to others.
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

// Shrink gives n bytes back.
func (m *Memory) Shrink(n int64) {
	for ; m != nil; m = m.parent {
		m.used.Add(-n)
	}
}

// available returns how much more can be taken, or most if that is less.
func (m *Memory) available(most int64) int64 {
	for ; m != nil; m = m.parent {
		if m.limit > 0 {
			most = min(most, m.limit-m.limit/needReserve-m.used.Load())
		}
	}
	return max(most, 0)
}

// account is an operator's part of a query's memory.
type account struct {
	rt   *runtime
	used int64
	// held is what was taken for the account, more than used mostly, so that small
	// growth costs nothing.
	held int64
}

// grow takes bytes that can't be done without; 53200 if there are none.
func (a *account) grow(n int64) error {
	if a.used+n > a.held {
		if err := a.take(n); err != nil {
			return err
		}
	}
	a.used += n
	return nil
}

// take takes what is missing for n more bytes. What is promised is given even where
// there is nothing left: nobody counts it then.
func (a *account) take(n int64) error {
	memory := a.rt.env.Memory
	missing := a.used + n - a.held
	if err := memory.Grow(missing); err != nil {
		if a.used+n > promisedBytes {
			return err
		}
		if memory.take(missing, 0) != nil {
			return nil
		}
	}
	a.held += missing
	return nil
}

// fits takes n bytes for rows that are there already, and could be written to disk.
// Where it returns false, they should be, now: the account has more than its share.
// They are counted all the same, unless there is nothing left; then it is a batch at
// most that nobody knows of. A query that may not write to disk gets 53200 instead.
func (a *account) fits(n int64) (bool, error) {
	if a.used+n <= a.held {
		a.used += n
		return true, nil
	}
	memory := a.rt.env.Memory
	if a.rt.env.Disk == nil {
		return true, a.grow(n)
	}
	// A little more, so that rows that come one by one don't ask each time.
	missing := a.used + n - a.held
	ahead := min(a.used/8, 64<<10)
	fits := memory.fits(a.held, missing+ahead) && memory.take(missing+ahead, fitReserve) == nil
	switch {
	case fits:
		missing += ahead
	case a.used+n <= promisedBytes && memory.take(missing, 0) == nil:
		fits = true
	case memory.take(missing, needReserve) != nil:
		return false, nil
	}
	a.held += missing
	a.used += n
	return fits, nil
}

// wish takes n bytes if the account has less than its share, and reports whether it
// did: for what need not be kept.
func (a *account) wish(n int64) bool {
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

// resize makes the account hold n bytes.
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

// release gives all back.
func (a *account) release() {
	if a.held != 0 {
		a.rt.env.Memory.Shrink(a.held)
	}
	a.used, a.held = 0, 0
}
