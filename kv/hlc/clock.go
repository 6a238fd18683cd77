// Package hlc implements a node's hybrid logical clock (HLC). It follows physical time, never runs backwards, and
// advances with every message received, so that causally related events have increasing timestamps (Kulkarni et al.,
// "Logical Physical Clocks and Consistent Snapshots in Globally Distributed Databases", 2014). Any package may import
// it.
package hlc

import (
	"fmt"
	"sync"
	"time"
)

// PhysicalClock returns nanoseconds since the Unix epoch. It is injected, so that tests and simulations can control
// time.
type PhysicalClock func() int64

// SystemClock is the machine's wall clock.
func SystemClock() int64 { return time.Now().UnixNano() }

// Clock is a hybrid logical clock. It is safe for concurrent use.
type Clock struct {
	physical  PhysicalClock
	maxOffset time.Duration

	mu   sync.Mutex
	last Timestamp // guarded by mu; the latest timestamp returned or received
}

// NewClock returns a clock that is based on physical. maxOffset is the largest difference between two nodes' physical
// clocks at which reads stay linearizable. Zero disables the check of remote timestamps.
func NewClock(physical PhysicalClock, maxOffset time.Duration) *Clock {
	return &Clock{physical: physical, maxOffset: maxOffset}
}

// MaxOffset returns the bound on clock differences that NewClock was given.
func (c *Clock) MaxOffset() time.Duration { return c.maxOffset }

// PhysicalNow returns the physical clock's reading in nanoseconds.
func (c *Clock) PhysicalNow() int64 { return c.physical() }

// InStep returns a delay of about one period that ends at a multiple of the period. Periodic tasks that use it share
// one wakeup, and wakeups are most of an idle node's processor time.
func (c *Clock) InStep(period time.Duration) time.Duration {
	return period + period/2 - (time.Duration(c.physical())+period/2)%period
}

// Now returns a timestamp later than every timestamp that the clock has returned or received.
func (c *Clock) Now() Timestamp {
	wall := c.physical()
	c.mu.Lock()
	defer c.mu.Unlock()
	if wall > c.last.WallTime {
		c.last = Timestamp{WallTime: wall}
	} else {
		c.last = c.last.Next()
	}
	return c.last
}

// Update moves the clock past a timestamp received from another node, however
// far ahead it is. Use UpdateAndCheck for timestamps that come from a clock.
func (c *Clock) Update(remote Timestamp) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last.Less(remote) {
		c.last = remote
	}
}

// OffsetError reports that a remote clock is further ahead than the maximum offset.
type OffsetError struct {
	Remote Timestamp
	Ahead  time.Duration
	Bound  time.Duration
}

func (e *OffsetError) Error() string {
	return fmt.Sprintf(
		"remote clock reads %s, %s ahead of this node's; the bound (--max-offset) is %s: check the time "+
			"synchronization of both machines",
		e.Remote, e.Ahead, e.Bound,
	)
}

// UpdateAndCheck is Update for a remote clock's reading: it refuses, with an
// *OffsetError and without moving the clock, a reading that is more than the
// maximum offset ahead of the physical clock.
func (c *Clock) UpdateAndCheck(remote Timestamp) error {
	if c.maxOffset > 0 {
		if ahead := time.Duration(remote.WallTime - c.physical()); ahead > c.maxOffset {
			return &OffsetError{Remote: remote, Ahead: ahead, Bound: c.maxOffset}
		}
	}
	c.Update(remote)
	return nil
}
