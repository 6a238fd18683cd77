package exec

import (
	"sync"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
)

// valueMemory accounts for the large values of one function call in a plan. They stay charged to the session until
// the expression is evaluated again or the query is closed.
type valueMemory struct {
	limit.Reservation
	// outer is the reservation that the types.Context had before begin, and that end restores.
	outer *limit.Reservation
	// listedIn is the number of the last execution in which the reservation was added to runtime.largeValues. It
	// prevents adding the reservation twice in one execution.
	listedIn uint64
}

// begin starts an evaluation. It releases the memory of the previous results, and makes m the reservation to which
// functions that are called with c charge their memory, until end is called.
func (m *valueMemory) begin(c *types.Context) {
	m.Release()
	m.outer, c.Reservation = c.Reservation, &m.Reservation
}

// end restores the reservation that c had before begin. If m still holds memory, end registers it for release when the
// query is closed, or releases it at once if the runtime has no Query.
func (m *valueMemory) end(rt *runtime, c *types.Context) {
	c.Reservation = m.outer
	switch {
	case m.IsEmpty():
	case rt.largeValues == nil:
		m.Release()
	case m.listedIn != rt.execution:
		m.listedIn = rt.execution
		rt.largeValues.add(&m.Reservation)
	}
}

// largeValues lists the reservations that an execution has used.
type largeValues struct {
	// mu guards the lists, because a scan evaluates expressions in several goroutines.
	mu           sync.Mutex
	reservations []*limit.Reservation
	decoders     []*rowDecoder // those that have fetched large values
}

func (l *largeValues) add(r *limit.Reservation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reservations = append(l.reservations, r)
}

// release releases the reservations and reports whether there were any. No expression may be running.
func (l *largeValues) release() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, d := range l.decoders {
		d.release()
	}
	l.decoders = nil
	used := l.reservations
	l.reservations = nil
	for _, r := range used {
		r.Release()
	}
	return len(used) > 0
}
