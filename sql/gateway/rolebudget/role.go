package rolebudget

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types/limit"
)

// While urgent statements are queued, one of them polls for the running ones that wait for locks. These bound the
// interval, which doubles after each poll that lets none of them run. An answer is valid for maxPollInterval.
const minPollInterval, maxPollInterval = time.Millisecond, 250 * time.Millisecond

// sampleSpacing bounds the average rate at which the clocks of a role's other threads are read.
const sampleSpacing = 20 * time.Microsecond

// Role is what the sessions and requests of a role share on one node. It is safe for concurrent use.
type Role struct {
	// Memory is the parent of the sessions' budgets, and Disk holds their temporary files.
	Memory *limit.Memory
	Disk   *exec.Disk

	registry *Registry
	id       catalog.ID
	// limited is set if there is any budget, and throttled if there is one of processor time.
	limited, throttled atomic.Bool
	// poller is held by the one queued statement that polls for blocked statements.
	poller chan struct{}

	mu               sync.Mutex // guards the fields below
	budget           settings.Budget
	gate             gate
	bucket           bucket
	timer            *time.Timer // opens the bucket for its waiters
	computed, paused time.Duration
	// workers are running or blocked. Their clocks were last read at the time sampled.
	workers map[*worker]bool
	sampled time.Duration
	// polled is when the last poll for blocked statements ended.
	polled, pollInterval time.Duration
}

func (r *Role) setBudget(b settings.Budget) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if b.ProcessorPercent != r.budget.ProcessorPercent {
		r.bucket.setRate(float64(r.registry.processors)*float64(b.ProcessorPercent)/100, r.registry.now())
		r.scheduleLocked()
	}
	r.budget, r.gate.limit = b, int(b.Statements)
	r.gate.admit()
	r.limited.Store(b != settings.Budget{})
	r.throttled.Store(b.ProcessorPercent > 0)
	r.Memory.SetLimit(b.MemoryBytes)
	if r.Disk != nil {
		r.Disk.SetLimit(b.DiskBytes)
	}
}

func (r *Role) usage() Usage {
	r.mu.Lock()
	defer r.mu.Unlock()
	u := Usage{
		Node: r.registry.config.Node, Role: r.id, Budget: r.budget, Running: int64(len(r.gate.running)),
		Queued: int64(len(r.gate.waiting)), MemoryBytes: r.Memory.Used(), Computed: r.computed, Paused: r.paused,
	}
	if r.Disk != nil {
		u.DiskBytes = r.Disk.Used()
	}
	return u
}

// IsLimited reports whether the role has any budget.
func (r *Role) IsLimited() bool { return r.limited.Load() }

// Enter reports whether a statement may run. Otherwise it has been queued, and the caller must call Await. A statement
// is urgent if its session may hold locks. In any case the caller must eventually call Leave.
func (r *Role) Enter(t *Ticket, urgent bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expireBlockedLocked()
	return r.gate.enter(t, urgent)
}

// Await waits until a queued statement may run. blocked returns the sessions that wait for locks. The only error is
// that of ctx.
func (r *Role) Await(ctx context.Context, t *Ticket, blocked func(context.Context) []int32) error {
	var due <-chan time.Time
	var poller chan struct{}
	if t.urgent {
		poller = r.poller
	}
	for {
		select {
		case <-t.admitted:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case poller <- struct{}{}:
			defer func() { <-r.poller }()
			poller, due = nil, time.After(minPollInterval)
		case <-due:
			due = time.After(r.pollBlocked(ctx, blocked))
		}
	}
}

// pollBlocked tells the gate which statements are blocked, if that is due, and returns the present interval.
func (r *Role) pollBlocked(ctx context.Context, blocked func(context.Context) []int32) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	began := r.registry.now()
	if began-r.polled < r.pollInterval {
		return r.pollInterval
	}
	pids := func() []int32 {
		r.mu.Unlock()
		defer r.mu.Lock()
		return blocked(ctx)
	}()
	r.polled = r.registry.now()
	queued := len(r.gate.waiting)
	r.gate.setBlocked(pids)
	if len(r.gate.waiting) < queued {
		r.pollInterval = r.polled - began // A poll asks all nodes, so it must not run all the time.
	}
	r.pollInterval = min(max(2*r.pollInterval, minPollInterval), maxPollInterval)
	return r.pollInterval
}

func (r *Role) expireBlockedLocked() {
	if r.gate.blocked > 0 && r.registry.now()-r.polled > maxPollInterval {
		r.gate.setBlocked(nil)
	}
}

// Leave ends the statement of a ticket.
func (r *Role) Leave(t *Ticket) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.expireBlockedLocked()
	r.gate.leave(t)
}

func (r *Role) watch(w *worker) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.workers[w] = true
}

// settle pays for the rest of a worker's turn.
func (r *Role) settle(w *worker) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.workers, w)
	used := w.used(r.registry)
	r.computed += used
	r.bucket.observe(used)
	r.creditLocked(w.advance + w.charged - used)
}

// creditLocked is bucket.credit. It also charges the workers that are overdue, because one that computes for long
// without pausing would otherwise be joined by more and more others.
func (r *Role) creditLocked(amount time.Duration) {
	now := r.registry.now()
	if now-r.sampled >= quantum+time.Duration(len(r.workers))*sampleSpacing {
		r.sampled = now
		for w := range r.workers {
			if now-w.began >= quantum {
				used := w.used(r.registry)
				amount, w.charged = amount-(used-w.charged), used
			}
		}
	}
	r.bucket.credit(now, amount)
	r.scheduleLocked()
}

// awaitTurn waits until the role is within its share or ctx ends, and returns the advance that it has paid. It calls
// pausing before and after a wait.
func (r *Role) awaitTurn(ctx context.Context, pausing func(bool)) (advance time.Duration) {
	began := r.registry.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.creditLocked(0)
	if r.bucket.isOpen() {
		return r.bucket.take()
	}
	t := r.bucket.enqueue()
	r.scheduleLocked()
	r.mu.Unlock()
	pausing(true)
	select {
	case <-t.granted:
	case <-ctx.Done():
	}
	pausing(false)
	r.mu.Lock()
	r.bucket.abandon(t)
	r.paused += r.registry.now() - began
	return t.advance
}

func (r *Role) scheduleLocked() {
	switch {
	case r.bucket.waiters.Len() == 0:
	case r.timer != nil:
		r.timer.Reset(r.bucket.untilOpen())
	default:
		r.timer = time.AfterFunc(r.bucket.untilOpen(), func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.creditLocked(0)
		})
	}
}
