package rolebudget

import (
	"container/list"
	"time"
)

const (
	// burst is the period for which a role can save up its share.
	burst = 4 * time.Millisecond
	// maxAdvance limits the time that a goroutine pays for before it runs.
	maxAdvance = 4 * time.Millisecond
)

// A turn is the request of a goroutine for processor time.
type turn struct {
	granted chan struct{} // is closed when the goroutine may run
	advance time.Duration
	element *list.Element // nil once it has been granted
}

// bucket is a token bucket of processor time, whose balance may be negative. A goroutine pays in advance for more than
// it will probably use, and settles the difference afterwards. Waiters therefore continue one by one, although nothing
// is held that a goroutine would have to release when it blocks. Times are measured from an arbitrary start.
type bucket struct {
	// rate is the number of processors, or 0 for no limit.
	rate         float64
	now, balance time.Duration
	// typical is the moving average of the time between two payments.
	typical time.Duration
	waiters list.List // of *turn, oldest first
}

// setRate also forgives any debt.
func (b *bucket) setRate(rate float64, now time.Duration) {
	b.rate, b.balance, b.now = rate, 0, now
	b.grant()
}

// observe records the processor time of a turn.
func (b *bucket) observe(used time.Duration) { b.typical += (min(used, maxAdvance) - b.typical) / 8 }

// credit sets the time, and adds an amount, which may be negative.
func (b *bucket) credit(now, amount time.Duration) {
	earned := time.Duration(b.rate * float64(max(now-b.now, 0)))
	b.now, b.balance = max(now, b.now), min(b.balance+earned+amount, time.Duration(b.rate*float64(burst)))
	b.grant()
}

// isOpen reports whether a goroutine may run. The bucket has no waiters then.
func (b *bucket) isOpen() bool { return b.rate == 0 || b.balance >= 0 }

// take pays an advance and returns it.
func (b *bucket) take() time.Duration {
	advance := min(4*b.typical, maxAdvance)
	b.balance -= advance
	return advance
}

func (b *bucket) enqueue() *turn {
	t := &turn{granted: make(chan struct{})}
	t.element = b.waiters.PushBack(t)
	return t
}

// abandon removes a turn unless it has been granted.
func (b *bucket) abandon(t *turn) {
	if t.element != nil {
		b.waiters.Remove(t.element)
	}
}

func (b *bucket) grant() {
	for b.isOpen() && b.waiters.Len() > 0 {
		t := b.waiters.Remove(b.waiters.Front()).(*turn)
		t.element, t.advance = nil, b.take()
		close(t.granted)
	}
}

// untilOpen returns the time in which a closed bucket opens, unless a goroutine settles first.
func (b *bucket) untilOpen() time.Duration {
	return time.Duration(float64(-b.balance)/b.rate) + time.Microsecond
}
