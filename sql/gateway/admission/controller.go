// Package admission keeps a node productive when it is offered more work than its processors can do. It limits the
// number of statements that run at once, so that the excess waits here, where it costs nothing and can time out, and
// not in Go's scheduler, where it would slow down every statement and delay Raft and liveness heartbeats.
//
//	statement ─→ Admit ─→ queue ─→ slot ─→ Release        background job ─→ Pace
//	                        ▲                                                 ▲
//	                        └───────── runnable goroutines ───────────────────┘
//
// queue.go makes the decisions about statements, and controller.go connects it to the clock, the scheduler and the
// callers. A slot expires within a second, so no wait here can be part of a deadlock. docs/design/admission.md gives
// the reasons for the rules. remote.go applies them to the requests of other gateways.
package admission

import (
	"context"
	"runtime"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
)

const (
	// sampleInterval is the least time between two adjustments of the limit.
	sampleInterval = time.Millisecond
	// longStatement is the duration of a statement after which the next one yields its processor once. See Admit.
	longStatement = 500 * time.Microsecond
	// Background work may run in the first backgroundShare of each backgroundPeriod, however busy the node is.
	backgroundPeriod, backgroundShare = 100 * time.Millisecond, 20 * time.Millisecond
	// backgroundPoll is how often paused background work checks whether a processor has become free.
	backgroundPoll = 5 * time.Millisecond
	// On a node with clients, each processor begins at most one chunk of background work per chunkInterval.
	chunkInterval = 4 * time.Millisecond
	// A node has clients if it admits clientRate statements per second, as measured over at least rateInterval. A
	// session that watches the progress of a job stays below that rate.
	clientRate, rateInterval = 50, 250 * time.Millisecond
	// The processors are saturated if they have been busy for saturatedShare of at least usageInterval.
	saturatedShare, usageInterval = 0.9, 50 * time.Millisecond
)

// Controller admits the statements of a node. It is safe for concurrent use. It need not be closed, because its timer
// runs only while statements are waiting.
type Controller struct {
	// ProcessorTime, if it is set before the first call, returns the processor time that the process has used.
	ProcessorTime func() time.Duration

	start time.Time

	mu    sync.Mutex // guards the fields below
	queue *queue
	// load returns the numbers of goroutines that have a processor and that wait for one.
	load       func() (running, runnable int)
	sampled    time.Duration // when the limit was last adjusted
	busyUntil  time.Duration // until when the latest statement makes background work yield
	nextChunk  time.Duration // when the next chunk of background work may begin on a node with clients
	counted    time.Duration // since when arrivals has been counted
	arrivals   int
	hasClients bool
	ticking    bool
	yield      bool
	statistics Statistics
	usage      usage
}

// usage is the last measurement of the processors.
type usage struct {
	at, used    time.Duration
	isSaturated bool
}

// Statistics describes a Controller.
type Statistics struct {
	// Limit is the current number of slots, and Waiting the number of statements in the queue.
	Limit, Waiting int
	// Delayed counts the statements that have had to wait, and Abandoned those of them that were canceled meanwhile.
	Delayed, Abandoned int64
	// Waited and Paused are the total waiting times of statements and of background work.
	Waited, Paused time.Duration
}

// NewController returns a controller for the processors of this process.
func NewController() *Controller {
	samples := []metrics.Sample{
		{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"},
	}
	return &Controller{start: time.Now(), queue: newQueue(runtime.GOMAXPROCS(0)), load: func() (int, int) {
		metrics.Read(samples)
		return int(samples[0].Value.Uint64()), int(samples[1].Value.Uint64())
	}}
}

// Slot is the permission to run a statement. The zero value stands for none.
type Slot struct {
	// Delayed is set if the statement has had to wait.
	Delayed    bool
	generation generation
	taken      time.Duration
}

// Admit waits for a slot, which the caller must pass to Release. An urgent statement gets one at once. The only error
// is that of ctx. Admit allocates only if it has to wait, and meanwhile sets waiting unless that is nil.
func (c *Controller) Admit(ctx context.Context, urgent bool, waiting *atomic.Bool) (Slot, error) {
	now := time.Since(c.start)
	c.mu.Lock()
	c.advanceLocked(now)
	c.busyUntil = now + backgroundPeriod
	c.arrivals++
	c.measureRateLocked(now)
	if !urgent && c.queue.full() {
		admitted := make(chan struct{})
		w := c.queue.enqueue(func() { close(admitted) })
		c.scheduleTickLocked()
		c.mu.Unlock()
		if waiting != nil {
			waiting.Store(true)
			defer waiting.Store(false)
		}
		return c.await(ctx, w, admitted, now)
	}
	slot, yield := Slot{generation: c.queue.take(), taken: now}, c.yield && !urgent
	c.mu.Unlock()
	if yield {
		// Go does not preempt a statement of less than 10 ms. Such statements would never use more slots than there are
		// processors, and their backlog would stay in the scheduler. Yielding lets it advance to this queue.
		runtime.Gosched()
		slot.taken = time.Since(c.start)
	}
	return slot, nil
}

func (c *Controller) await(ctx context.Context, w *waiter, admitted chan struct{}, since time.Duration) (Slot, error) {
	select {
	case <-admitted:
	case <-ctx.Done():
	}
	now := time.Since(c.start)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.statistics.Delayed++
	c.statistics.Waited += now - since
	if err := ctx.Err(); err != nil {
		c.statistics.Abandoned++
		c.queue.abandon(w)
		return Slot{}, err
	}
	return Slot{Delayed: true, generation: w.slot, taken: now}, nil
}

// Release frees a slot.
func (c *Controller) Release(s Slot) {
	held := time.Since(c.start) - s.taken
	c.mu.Lock()
	defer c.mu.Unlock()
	c.yield = held >= longStatement
	c.queue.release(s.generation)
}

func (c *Controller) advanceLocked(now time.Duration) {
	c.queue.advance(now)
	if c.queue.used() >= c.queue.lowestLimit() && now-c.sampled >= sampleInterval {
		_, runnable := c.load()
		c.queue.adjust(runnable)
		c.sampled = now
	}
}

func (c *Controller) scheduleTickLocked() {
	if c.ticking || c.queue.waiters.Len() == 0 {
		return
	}
	c.ticking = true
	time.AfterFunc(sampleInterval, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.ticking = false
		c.advanceLocked(time.Since(c.start))
		c.scheduleTickLocked()
	})
}

func (c *Controller) measureRateLocked(now time.Duration) {
	if elapsed := now - c.counted; elapsed >= rateInterval {
		c.hasClients = float64(c.arrivals) >= clientRate*elapsed.Seconds()
		c.counted, c.arrivals = now, 0
	}
}

// HasClients reports whether the node is serving a steady stream of statements.
func (c *Controller) HasClients() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.measureRateLocked(time.Since(c.start))
	return c.hasClients
}

// Pace pauses background work in favor of statements. A job calls it between chunks of work, ideally of about a
// millisecond. The only error is that of ctx.
//
// On a node with clients, Pace spaces the chunks of all jobs so that a processor is usually idle. That matters even
// if few statements run, because Go looks for network input only every 10 ms while all processors are busy. If
// statements do need all processors, Pace also pauses for up to 80 ms, which still lets jobs finish under any load.
func (c *Controller) Pace(ctx context.Context) error {
	if pause := c.reserveChunk(); pause <= 0 {
		runtime.Gosched() // Go would otherwise let the job keep its processor for 10 ms.
	} else if err := hlc.Sleep(ctx, pause); err != nil {
		return err
	}
	now := time.Since(c.start)
	period := now.Truncate(backgroundPeriod)
	for now >= period+backgroundShare && now < period+backgroundPeriod && c.mustPause(now) {
		if err := hlc.Sleep(ctx, backgroundPoll); err != nil {
			return err
		}
		now = time.Since(c.start)
	}
	return budget.Check(ctx)
}

// reserveChunk returns how long a chunk of background work must wait for its turn, and counts that pause.
func (c *Controller) reserveChunk() time.Duration {
	now := time.Since(c.start)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.measureRateLocked(now); !c.hasClients {
		return 0
	}
	pause := max(c.nextChunk-now, 0)
	c.nextChunk = now + pause + chunkInterval/time.Duration(c.queue.processors)
	c.statistics.Paused += pause
	return pause
}

// mustPause reports whether background work must pause for backgroundPoll, and counts that pause.
func (c *Controller) mustPause(now time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	busy := c.queue.waiters.Len() > 0
	if c.queue.advance(now); !busy && (now < c.busyUntil || c.queue.used() > 0) {
		running, runnable := c.load()
		busy = running+runnable > c.queue.processors
	}
	if busy {
		c.statistics.Paused += backgroundPoll
	}
	return busy
}

// IsOverloaded reports whether the node should get less work, because more statements wait than run or because its
// processors are saturated.
func (c *Controller) IsOverloaded() bool {
	now := time.Since(c.start)
	c.mu.Lock()
	defer c.mu.Unlock()
	if elapsed := now - c.usage.at; elapsed >= usageInterval && c.ProcessorTime != nil {
		used := c.ProcessorTime()
		share := float64(used-c.usage.used) / float64(elapsed) / float64(c.queue.processors)
		c.usage = usage{at: now, used: used, isSaturated: share >= saturatedShare}
	}
	return c.usage.isSaturated || c.queue.waiters.Len() > c.queue.limit
}

// Statistics returns the current figures.
func (c *Controller) Statistics() Statistics {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.statistics
	s.Limit, s.Waiting = c.queue.limit, c.queue.waiters.Len()
	return s
}
