package engine

import (
	"context"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/multicore"
)

// Pebble stalls all writes while level 0 has stallingSublevels. Bulk loads wait from crowdedSublevels on, for up to
// crowdedPatience each.
const (
	stallingSublevels = 12
	crowdedSublevels  = 8
	crowdedPatience   = 5 * time.Second
)

// AwaitCompactions delays an ingestion while level 0 is deep. Pebble does not limit ingestions, so a bulk load that is
// faster than the compactions would stall the writes of all other clients. The only error is that of ctx.
func (e *Engines) AwaitCompactions(ctx context.Context) error {
	for waited := time.Duration(0); waited < crowdedPatience && e.isCrowded(); waited += compactionPause {
		if err := hlc.Sleep(ctx, compactionPause); err != nil {
			return err
		}
	}
	return nil
}

func (e *Engines) isCrowded() bool { return e.State.Metrics().Levels[0].Sublevels >= crowdedSublevels }

// scheduleCompactions lets a database run one compaction at a time while that keeps up, and otherwise use up to half of
// the processors. Each may buffer an SSTable of a memtable's size, which together must fit in a quarter of the cache's
// size. Two are always allowed, so that a long compaction of a lower level cannot hold up level 0.
func (e *Engines) scheduleCompactions(p *pebble.Options) {
	const least = 2
	affordable := int(e.options.CacheBytes / 4 / e.Memory.StateMemtable)
	most := min(multicore.Workers(least, 2), max(affordable, least))
	p.CompactionConcurrencyRange = func() (lower, upper int) { return 1, most }
	// Pebble allows a further compaction for each GiB of backlog, and for each so many sublevels.
	p.Experimental.L0CompactionConcurrency = max(stallingSublevels/most, 2)
	p.L0StopWritesThreshold = stallingSublevels
	p.Experimental.CompactionScheduler = newCompactions()
}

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
