package rolebudget

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairndb/cairn/sql/types/limit"
)

const (
	// quantum is the time after which a goroutine pays for its work, and lets the role's others have their turn.
	quantum = 250 * time.Microsecond
	// maxThreads limits the goroutines that are bound to threads, because a blocked one keeps its thread. The others
	// are charged for elapsed time, but for at most maxAdvance between two payments.
	maxThreads = 2048
)

// Meter implements budget.Meter. Go does not count the processor time of a goroutine, so Meter binds each one to its
// thread while the role is throttled, and reads the thread's clock. The zero value charges nothing.
//
// Only the goroutine of the session or request, which is the Meter's owner, may call Assign, Begin, Await and End.
type Meter struct {
	role    atomic.Pointer[Role]
	pausing func()
	// owner identifies the owner between Begin and End, and is otherwise 0.
	owner   atomic.Uintptr
	own     worker
	helpers sync.Map // of *worker, by goroutine
	paused  atomic.Int32
}

// worker is the work of one goroutine since its last payment. Only that goroutine uses it.
type worker struct {
	running, bound bool
	// began and clock are the time and the thread's processor time at the start.
	began, clock, advance time.Duration
}

func threadTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // It fails only for an unknown clock.
	return time.Duration(t.Nano())
}

func (w *worker) start(g *Registry, advance time.Duration) {
	*w = worker{running: true, bound: g.threads.Load() < maxThreads, began: g.now(), advance: advance}
	if w.bound {
		g.threads.Add(1)
		runtime.LockOSThread()
		w.clock = g.threadTime()
	}
}

func (w *worker) stop(r *Role) {
	if !w.running {
		return
	}
	g := r.registry
	used := min(g.now()-w.began, maxAdvance)
	if w.bound {
		used = g.threadTime() - w.clock
		runtime.UnlockOSThread()
		g.threads.Add(-1)
	}
	w.running = false
	r.settle(used, w.advance)
}

// Assign sets the role, once. The owner will call pausing, unless that is nil, before each of its waits.
func (m *Meter) Assign(r *Role, pausing func()) {
	m.pausing = pausing
	m.role.Store(r)
}

// Role implements budget.Meter.
func (m *Meter) Role() uint32 {
	r := m.role.Load()
	if r == nil || !r.limited.Load() {
		return 0
	}
	return uint32(r.id)
}

// Throttled implements budget.Meter.
func (m *Meter) Throttled() bool {
	r := m.role.Load()
	return r != nil && r.throttled.Load()
}

// Paused reports whether a goroutine is waiting for the role's share.
func (m *Meter) Paused() bool { return m.paused.Load() > 0 }

// Begin charges the owner's work until End. If the role is throttled only later, that starts at the next Pause.
func (m *Meter) Begin() {
	m.owner.Store(limit.Goroutine())
	if m.Throttled() && !m.own.running {
		m.own.start(m.role.Load().registry, 0)
	}
}

// End pays for the owner's work.
func (m *Meter) End() {
	m.own.stop(m.role.Load())
	m.owner.Store(0)
}

// Await is Pause for the start of a statement, which waits although the owner has not used its quantum.
func (m *Meter) Await(ctx context.Context) {
	if m.Throttled() {
		m.yield(ctx, &m.own)
	}
}

// Join implements budget.Meter.
func (m *Meter) Join() (leave func()) {
	r := m.role.Load()
	if r == nil {
		return func() {}
	}
	w, goroutine := &worker{}, limit.Goroutine()
	m.helpers.Store(goroutine, w)
	if m.Throttled() {
		w.start(r.registry, 0)
	}
	return func() {
		m.helpers.Delete(goroutine)
		w.stop(r)
	}
}

// Pause implements budget.Meter.
func (m *Meter) Pause(ctx context.Context) {
	if !m.Throttled() {
		return
	}
	w, goroutine := &m.own, limit.Goroutine()
	if goroutine != m.owner.Load() {
		helper, ok := m.helpers.Load(goroutine)
		if !ok {
			return
		}
		w = helper.(*worker)
	}
	if !w.running || m.role.Load().registry.now()-w.began >= quantum {
		m.yield(ctx, w)
	}
}

func (m *Meter) yield(ctx context.Context, w *worker) {
	r := m.role.Load()
	w.stop(r)
	w.start(r.registry, r.awaitTurn(ctx, func(begins bool) {
		if !begins {
			m.paused.Add(-1)
			return
		}
		m.paused.Add(1)
		if w == &m.own && m.pausing != nil {
			m.pausing()
		}
	}))
}
