package limit

import (
	"sync/atomic"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Memory is a memory budget in bytes. A session's budget lies within those of its role and its node. It is safe for
// concurrent use.
//
// An operator that can spill asks whether more bytes fit (WithinShare). At each level it may hold at most shareFactor
// times the memory that is still free (Choudhury and Hahne, "Dynamic Queue Length Thresholds for Shared-Memory Packet
// Switches", 1998). One large query can therefore use most of the budget, while many concurrent queries each get less,
// without being counted. An operator above its share spills when it receives its next rows, and releases its memory.
//
//	0 ─────── spillable ─────── 3/4 ── required ── 15/16 ── guaranteed ── limit
//
// The last quarter is reserved for data that cannot be spilled, and for the small amount that every operator gets so
// that it can make progress.
type Memory struct {
	limit  atomic.Int64
	ofRole bool
	parent *Memory
	used   atomic.Int64
	peak   atomic.Int64
	// withheld lowers the ceilings of all priorities.
	withheld atomic.Int64
}

const (
	shareFactor = 4
	// unlimited is the ceiling of a budget without a limit. It leaves room for arithmetic.
	unlimited = 1 << 60
)

// Priority determines how much of a Memory a request must leave free: 1/Priority of its limit, or nothing for 0.
type Priority int64

// The priorities, in ascending order.
const (
	Spillable  Priority = 4
	Required   Priority = 16
	Guaranteed Priority = 0
)

// ceiling returns the number of bytes up to which requests of the priority p may fill m.
func (m *Memory) ceiling(p Priority) int64 {
	limit := m.Limit()
	switch {
	case limit == 0:
		return unlimited
	case p == Guaranteed:
		return limit - m.withheld.Load()
	}
	return limit - limit/int64(p) - m.withheld.Load()
}

// NewMemory returns a budget of limit bytes, or one without a limit of its own if limit is 0. Allocations are also
// charged to parent, unless it is nil.
func NewMemory(limit int64, parent *Memory) *Memory {
	m := &Memory{parent: parent}
	m.SetLimit(limit)
	return m
}

// ForRole returns the part of m for the sessions of a role. It has no limit of its own yet.
func (m *Memory) ForRole() *Memory { return &Memory{parent: m, ofRole: true} }

// MoveTo gives m another parent, whatever that has left. No other goroutine may be using m.
func (m *Memory) MoveTo(parent *Memory) {
	m.parent.Shrink(m.Used())
	m.parent = parent
	parent.Shrink(-m.Used())
}

// SetLimit changes the limit for later requests.
func (m *Memory) SetLimit(limit int64) { m.limit.Store(limit) }

// Withhold makes n more bytes of the limit unavailable without counting them as used. A negative n gives them back.
func (m *Memory) Withhold(n int64) { m.withheld.Add(n) }

// Limit returns the limit in bytes, or 0 if there is none.
func (m *Memory) Limit() int64 { return m.limit.Load() }

// Used returns the number of bytes that are currently reserved.
func (m *Memory) Used() int64 { return m.used.Load() }

// Peak returns the largest number of bytes that were reserved at one time.
func (m *Memory) Peak() int64 { return m.peak.Load() }

// Grow reserves n bytes. If that would exceed a limit, it reserves nothing and fails with SQLSTATE 53200.
func (m *Memory) Grow(n int64) error {
	full := m.take(n, Required)
	if full == nil {
		return nil
	}
	users, setting := "Queries", "--max-sql-memory"
	if full.ofRole {
		users, setting = "The queries of the role", "the role's budget_memory"
	}
	return pgerror.New(pgerror.OutOfMemory, "out of memory").
		WithDetail("%s need more than their budget of %d bytes (failed on a request of %d bytes).",
			users, full.Limit(), n).
		WithHint("Raise %s, or use smaller values, smaller arrays or fewer columns in the query.", setting)
}

// TryGrow reserves n bytes if they are available at the priority p, and reports whether it did.
func (m *Memory) TryGrow(n int64, p Priority) bool { return m.take(n, p) == nil }

// take reserves n bytes from m and from all its ancestors, and returns nil on success. If a budget lacks the room, take
// reserves nothing and returns that budget.
func (m *Memory) take(n int64, p Priority) *Memory {
	for at := m; at != nil; at = at.parent {
		used := at.used.Add(n)
		if n > 0 && used > at.ceiling(p) {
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

// WithinShare reports whether an operator that holds own bytes stays within its share of every budget if it reserves n
// more. The share is described at Memory.
func (m *Memory) WithinShare(own, n int64) bool {
	for ; m != nil; m = m.parent {
		used := m.used.Load()
		if own+n > shareFactor*(m.ceiling(Spillable)-used-n) {
			return false
		}
		if !m.ofRole { // The sessions of a role compete for the node's memory one by one.
			own = used
		}
	}
	return true
}

// Shrink releases n bytes.
func (m *Memory) Shrink(n int64) {
	for ; m != nil; m = m.parent {
		m.used.Add(-n)
	}
}

// Available returns the number of bytes that can still be reserved, but no more than the argument most.
func (m *Memory) Available(most int64) int64 {
	for ; m != nil; m = m.parent {
		if m.Limit() > 0 {
			most = min(most, m.ceiling(Required)-m.used.Load())
		}
	}
	return max(most, 0)
}
