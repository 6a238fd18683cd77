package engine

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// compacting is a fake database with compactions to run. Like Pebble, it does not ask again while a compaction is
// waiting.
type compacting struct {
	scheduler pebble.CompactionScheduler
	allowed   atomic.Int64

	mu             sync.Mutex // held while TrySchedule is called
	todo, running  int
	waiting        bool
	most, finished int
	wait           sync.WaitGroup
}

func (d *compacting) GetAllowedWithoutPermission() int { return int(d.allowed.Load()) }

func (d *compacting) GetWaitingCompaction() (bool, pebble.WaitingCompaction) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.waiting = d.waiting && d.todo > 0
	return d.waiting, pebble.WaitingCompaction{}
}

func (d *compacting) Schedule(h pebble.CompactionGrantHandle) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.waiting || d.todo == 0 {
		d.waiting = false
		return false
	}
	d.runLocked(h)
	return true
}

func (d *compacting) runLocked(h pebble.CompactionGrantHandle) {
	d.todo--
	d.running++
	d.most = max(d.most, d.running)
	d.wait.Go(func() {
		time.Sleep(rand.N(3 * time.Second))
		d.mu.Lock()
		d.running--
		d.finished++
		d.mu.Unlock()
		h.Done()
		d.ask()
	})
}

// ask is called whenever there may be something to compact.
func (d *compacting) ask() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for d.todo > 0 && !d.waiting {
		ok, h := d.scheduler.TrySchedule()
		if !ok {
			d.waiting = true
			return
		}
		d.runLocked(h)
	}
}

// TestCompactionsAllRunAndNotTooMany checks that all compactions run, and never more than a changing limit allows.
func TestCompactionsAllRunAndNotTooMany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCompactions()
		d := &compacting{scheduler: c}
		c.Register(2, d)
		const flushes, most = 500, 4
		total := 0
		for range flushes {
			d.allowed.Store(1 + rand.Int64N(most))
			d.mu.Lock()
			n := rand.IntN(3)
			d.todo, total = d.todo+n, total+n
			d.mu.Unlock()
			c.UpdateGetAllowedWithoutPermission()
			d.ask()
			time.Sleep(rand.N(time.Second))
		}
		d.allowed.Store(1)
		time.Sleep(time.Hour)
		d.mu.Lock()
		if d.finished != total || d.most > most || d.most < 2 || d.running != 0 {
			t.Errorf("%d of %d have run, %d at a time", d.finished, total, d.most)
		}
		d.mu.Unlock()
		c.mu.Lock()
		if c.running != 0 || c.waits {
			t.Errorf("with nothing to do it believes that %d run and that others wait: %t", c.running, c.waits)
		}
		c.mu.Unlock()
		c.Unregister()
		d.wait.Wait()
		if ok, _ := c.TrySchedule(); ok {
			t.Error("a closed database may compact")
		}
	})
}

// TestWaitingCompactionRunsWhenMoreAreAllowed raises the limit without notifying the scheduler.
func TestWaitingCompactionRunsWhenMoreAreAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCompactions()
		d := &compacting{scheduler: c, todo: 1}
		c.Register(2, d)
		d.ask()
		time.Sleep(time.Minute)
		if d.most != 0 {
			t.Error("the compaction runs without permission")
		}
		d.allowed.Store(1)
		time.Sleep(2 * compactionPause)
		synctest.Wait()
		if d.most != 1 {
			t.Error("it does not run")
		}
		time.Sleep(time.Minute)
		c.Unregister()
		d.wait.Wait()
	})
}
