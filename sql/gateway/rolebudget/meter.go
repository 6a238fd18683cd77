package rolebudget

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/sql/types/limit"
)

// quantum is the time after which a goroutine pays for its work, and lets the role's others have their turn.
const quantum = 100 * time.Microsecond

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
	// excused counts the urgent requests since the last one that has waited for its turn.
	excused int
}

// worker is the work of one goroutine since its last turn. Only that goroutine changes it, except for charged.
type worker struct {
	running bool
	// thread is the thread to which the goroutine is bound, or 0.
	thread int
	// began and clock are the time and the thread's processor time at the start.
	began, clock, advance time.Duration
	// charged is the part of the work that has been paid for already. It is guarded by Role.mu.
	charged time.Duration
}

func (w *worker) start(r *Role, advance time.Duration) {
	g := r.registry
	*w = worker{running: true, began: g.now(), advance: advance}
	if g.threads.Load() < maxThreads {
		g.threads.Add(1)
		runtime.LockOSThread()
		w.thread = currentThread()
		w.clock = g.threadTime(w.thread)
	}
	r.watch(w)
}

// used returns the processor time of a running worker.
func (w *worker) used(g *Registry) time.Duration {
	if w.thread == 0 {
		return min(g.now()-w.began, maxAdvance)
	}
	return g.threadTime(w.thread) - w.clock
}

func (w *worker) stop(r *Role) {
	if !w.running {
		return
	}
	r.settle(w)
	w.running = false
	if w.thread != 0 {
		runtime.UnlockOSThread()
		r.registry.threads.Add(-1)
	}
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
		m.own.start(m.role.Load(), 0)
	}
}

// End pays for the owner's work.
func (m *Meter) End() {
	m.own.stop(m.role.Load())
	m.owner.Store(0)
}

// maxExcused covers the protocol messages of a few statements. A client cannot evade its share by repeating them.
const maxExcused = 16

// Await is Pause for the start of a request, which waits although the owner has not used its quantum. An urgent request
// does not wait, unless it follows many others. If ctx ends first, Await returns its error, and the request must not
// do its work.
func (m *Meter) Await(ctx context.Context, urgent bool) error {
	switch {
	case urgent && m.excused < maxExcused:
		m.excused++
	case m.Throttled():
		m.yield(ctx, &m.own)
		if err := ctx.Err(); err != nil {
			return err
		}
		m.excused = 0
	}
	return nil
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
		w.start(r, 0)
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
	r, waited := m.role.Load(), false
	w.stop(r)
	w.start(r, r.awaitTurn(ctx, func(begins bool) {
		if !begins {
			m.paused.Add(-1)
			waited = true
			return
		}
		m.paused.Add(1)
		if w == &m.own && m.pausing != nil {
			m.pausing()
		}
	}))
	if waited {
		yieldThread()
	}
}
