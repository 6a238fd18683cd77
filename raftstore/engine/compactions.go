package engine

import (
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// compactions is a pebble.CompactionScheduler that grants as many concurrent compactions as the database allows. That
// limit can rise without notice, so a waiting compaction is reconsidered after compactionPause. Pebble's own scheduler
// polls even when no compaction is waiting, which wakes an idle process ten times a second per database.
type compactions struct {
	db pebble.DBForCompaction // set once, by Register

	mu      sync.Mutex // acquired after the database's mutex; not held during calls that take that mutex
	idle    sync.Cond  // signaled when granting ends
	running int        // guarded by mu; granted compactions that have not called Done
	// waits is set if the database may have a compaction that was not granted. It is guarded by mu.
	waits    bool
	granting bool        // guarded by mu
	closed   bool        // guarded by mu
	look     *time.Timer // guarded by mu; calls grant
}

// compactionPause is the time after which a waiting compaction is reconsidered.
const compactionPause = 100 * time.Millisecond

var _ pebble.CompactionScheduler = (*compactions)(nil)
var _ pebble.CompactionGrantHandle = (*compactions)(nil)

func newCompactions() *compactions {
	c := &compactions{}
	c.idle.L = &c.mu
	return c
}

// Register implements pebble.CompactionScheduler.
func (c *compactions) Register(_ int, db pebble.DBForCompaction) { c.db = db }

// Unregister implements pebble.CompactionScheduler.
func (c *compactions) Unregister() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	if c.look != nil {
		c.look.Stop()
	}
	for c.granting {
		c.idle.Wait()
	}
}

// TrySchedule implements pebble.CompactionScheduler.
func (c *compactions) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false, nil
	}
	if c.db.GetAllowedWithoutPermission() > c.running {
		c.running++
		return true, c
	}
	c.waits = true
	c.lookLocked(compactionPause)
	return false, nil
}

// UpdateGetAllowedWithoutPermission implements pebble.CompactionScheduler.
func (c *compactions) UpdateGetAllowedWithoutPermission() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.waits && !c.closed {
		c.lookLocked(0)
	}
}

// lookLocked schedules a call of grant on another goroutine.
func (c *compactions) lookLocked(pause time.Duration) {
	if c.look == nil {
		c.look = time.AfterFunc(pause, c.grant)
	} else {
		c.look.Reset(pause)
	}
}

// grant starts as many waiting compactions as the limit allows.
func (c *compactions) grant() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.granting {
		return // The goroutine that is granting rechecks the limit.
	}
	c.granting = true
	for c.waits && !c.closed && c.db.GetAllowedWithoutPermission() > c.running {
		c.running++
		c.waits = false // TrySchedule may set it again.
		c.mu.Unlock()
		waiting, _ := c.db.GetWaitingCompaction()
		runs := waiting && c.db.Schedule(c)
		c.mu.Lock()
		if runs {
			c.waits = true // More compactions may be waiting.
		} else {
			c.running--
		}
	}
	c.granting = false
	c.idle.Broadcast()
	if c.waits && !c.closed {
		c.lookLocked(compactionPause)
	}
}

// Done implements pebble.CompactionGrantHandle.
func (c *compactions) Done() {
	c.mu.Lock()
	c.running--
	c.mu.Unlock()
	c.grant()
}

// Started implements pebble.CompactionGrantHandle.
func (c *compactions) Started() {}

// MeasureCPU implements pebble.CompactionGrantHandle.
func (c *compactions) MeasureCPU(pebble.CompactionGoroutineKind) {}

// CumulativeStats implements pebble.CompactionGrantHandle.
func (c *compactions) CumulativeStats(pebble.CompactionGrantHandleStats) {}
