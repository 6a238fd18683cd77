// Package hlc implements a node's hybrid logical clock (HLC). It follows physical time, never runs backwards, and
// advances with every message received, so that causally related events have increasing timestamps (Kulkarni et al.,
// "Logical Physical Clocks and Consistent Snapshots in Globally Distributed Databases", 2014). Any package may import
// it.
package hlc

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
)

// PhysicalClock returns nanoseconds since the Unix epoch. It is injected, so that tests and simulations can control
// time.
type PhysicalClock func() int64

// SystemClock is the machine's wall clock.
func SystemClock() int64 { return time.Now().UnixNano() }

// Source provides physical time. A node uses package timekeeper. It must be safe for concurrent use.
type Source interface {
	// Now returns the physical time in nanoseconds.
	Now() int64
	// Confirmed reports whether the time can be trusted to be within the maximum offset of the other nodes'.
	Confirmed() bool
	Calendar() Calendar
	// Alert reports that another node's time is too far ahead. It must not block.
	Alert()
}

// trusted is the Source of a physical clock that is always right.
type trusted PhysicalClock

func (t trusted) Now() int64       { return t() }
func (trusted) Confirmed() bool    { return true }
func (trusted) Calendar() Calendar { return nil }
func (trusted) Alert()             {}

// Clock is a hybrid logical clock. It is safe for concurrent use.
type Clock struct {
	source    Source
	maxOffset time.Duration

	// wall is the wall time of the latest timestamp returned or received. That timestamp is last if last has the same
	// wall time, and otherwise has no logical part. The usual reading thus needs no mutex.
	wall atomic.Int64
	mu   sync.Mutex
	last Timestamp // guarded by mu
}

// NewClock returns a clock that is based on physical. maxOffset is the largest difference between two nodes' physical
// clocks at which reads stay linearizable. Zero disables the check of remote timestamps.
func NewClock(physical PhysicalClock, maxOffset time.Duration) *Clock {
	return NewClockFrom(trusted(physical), maxOffset)
}

// NewClockFrom is like NewClock for any Source.
func NewClockFrom(source Source, maxOffset time.Duration) *Clock {
	return &Clock{source: source, maxOffset: maxOffset}
}

// MaxOffset returns the bound on clock differences that NewClock was given.
func (c *Clock) MaxOffset() time.Duration { return c.maxOffset }

// PhysicalNow returns the physical time in nanoseconds. It can be compared with timestamps and across nodes, and suits
// leases and other deadlines. Use TimeOfDay for a time that users see or supply.
func (c *Clock) PhysicalNow() int64 { return c.source.Now() }

// Calendar returns the current relation between timestamps and the time of day. A nil Clock has no corrections.
func (c *Clock) Calendar() Calendar {
	if c == nil {
		return nil
	}
	return c.source.Calendar()
}

// TimeOfDay returns the current time, in UTC, on which the system clocks of most nodes agree. It can run backwards.
func (c *Clock) TimeOfDay() time.Time { return c.TimeOf(Timestamp{WallTime: c.source.Now()}) }

// TimeOf returns the time of day of a timestamp. See Calendar.Time.
func (c *Clock) TimeOf(t Timestamp) time.Time { return c.Calendar().Time(t) }

// HasPassed reports whether a deadline for keeping data has passed. See Calendar.HasPassed.
func (c *Clock) HasPassed(since Timestamp, deadline time.Time) bool {
	now := Timestamp{WallTime: c.source.Now()}
	return c.Calendar().HasPassed(since, deadline, now)
}

// Ago returns the timestamp since which the cluster has been running for d. See Calendar.Before.
func (c *Clock) Ago(d time.Duration) Timestamp {
	now := Timestamp{WallTime: c.source.Now()}
	return c.Calendar().Before(now, d)
}

// Confirmed reports whether the node knows the time. If not, it must neither use a lease nor take a snapshot.
func (c *Clock) Confirmed() bool { return c.source.Confirmed() }

// ErrUnconfirmed reports that the node does not know the time.
var ErrUnconfirmed = errors.New("the node has started or its clock has jumped, and too few other nodes have " +
	"answered to confirm the time")

// AwaitConfirmed waits until the node knows the time, which normally takes one round trip. It returns ErrUnconfirmed
// after ten seconds, or the error of ctx.
func (c *Clock) AwaitConfirmed(ctx context.Context) error {
	const patience, longestPause = 10 * time.Second, 50 * time.Millisecond
	for waited := time.Duration(0); !c.source.Confirmed(); {
		if waited >= patience {
			return ErrUnconfirmed
		}
		pause := min(waited+time.Millisecond, longestPause)
		if err := Sleep(ctx, pause); err != nil {
			return err
		}
		waited += pause
	}
	return nil
}

// InStep returns a delay of about one period that ends at a multiple of the period. Periodic tasks that use it share
// one wakeup, and wakeups are most of an idle node's processor time.
func (c *Clock) InStep(period time.Duration) time.Duration {
	return period + period/2 - (time.Duration(c.source.Now())+period/2)%period
}

// Now returns a timestamp later than every timestamp that the clock has returned or received.
func (c *Clock) Now() Timestamp {
	for {
		wall := c.wall.Load()
		if physical := c.source.Now(); physical > wall {
			if c.wall.CompareAndSwap(wall, physical) {
				return Timestamp{WallTime: physical}
			}
		} else if next, ok := c.tick(); ok {
			return next
		}
	}
}

// tick advances the logical part of the clock. It fails if the wall time changes meanwhile.
func (c *Clock) tick() (next Timestamp, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wall := c.wall.Load()
	next = c.last.Max(Timestamp{WallTime: wall}).Next()
	if !c.wall.CompareAndSwap(wall, next.WallTime) { // The logical part can overflow into it.
		return next, false
	}
	c.last = next
	return next, true
}

// Bound returns a timestamp that is not before the physical time or any timestamp that the clock has returned or
// received. Unlike Now, it does not advance the clock, so processors do not contend for it. It is only for checking
// that a deadline has not passed, because later readings can be below it.
func (c *Clock) Bound() Timestamp { return Timestamp{WallTime: max(c.source.Now(), c.wall.Load()+1)} }

// Update moves the clock past a timestamp, unless that is too far ahead of physical time. It then returns an
// *OffsetError, and the caller must not serve anything at that timestamp.
//
// The limit is twice the maximum offset, because a third node's clock may have raised the timestamp.
func (c *Clock) Update(remote Timestamp) error {
	wall := c.wall.Load()
	if remote.LessEq(Timestamp{WallTime: wall}) {
		return nil
	}
	if c.maxOffset > 0 && remote.WallTime > wall && !faultinject.Broken(faultinject.RemoteClocksAreBounded) {
		ahead := time.Duration(remote.WallTime - c.source.Now())
		if ahead > 2*c.maxOffset {
			c.source.Alert()
			return &OffsetError{Remote: remote, Ahead: ahead, Bound: c.maxOffset}
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = c.last.Max(remote)
	for wall < remote.WallTime && !c.wall.CompareAndSwap(wall, remote.WallTime) {
		wall = c.wall.Load()
	}
	return nil
}

// OffsetError reports that a timestamp is further ahead than the maximum offset allows.
type OffsetError struct {
	Remote Timestamp
	Ahead  time.Duration
	Bound  time.Duration
}

func (e *OffsetError) Error() string {
	return fmt.Sprintf("timestamp %s is %s ahead of this node's clock, and --max-offset is %s",
		e.Remote, e.Ahead, e.Bound)
}

// Sleep waits for d or until ctx ends, and returns the error of ctx.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err()
}
