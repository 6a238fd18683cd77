package cluster

import (
	"sync"
	"time"
)

// Clock is a machine's system clock and monotonic clock. It is safe for concurrent use.
type Clock struct {
	booted time.Time

	mu     sync.Mutex
	offset time.Duration // guarded by mu; of the system clock from true time
	usual  time.Duration // guarded by mu; the offset that Settle restores
	asleep time.Time     // guarded by mu; since when the monotonic clock has stood still, or zero
	slept  time.Duration // guarded by mu; how long it has stood still before
}

func (c *Clock) now() int64 { return time.Now().Add(c.Offset()).UnixNano() }

func (c *Clock) monotonic() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.asleep
	if now.IsZero() {
		now = time.Now()
	}
	return int64(now.Sub(c.booted) - c.slept)
}

// set sets the clock's normal offset.
func (c *Clock) set(offset time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.offset, c.usual = offset, offset
}

// Jump sets the system clock's offset from true time.
func (c *Clock) Jump(to time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.offset = to
}

// Offset returns the system clock's offset from true time.
func (c *Clock) Offset() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.offset
}

// Sleep stops the monotonic clock until Settle is called, as the suspension of a machine does.
func (c *Clock) Sleep() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asleep = time.Now()
}

// Settle ends Jump and Sleep.
func (c *Clock) Settle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.asleep.IsZero() {
		c.slept += time.Since(c.asleep)
	}
	c.offset, c.asleep = c.usual, time.Time{}
}
