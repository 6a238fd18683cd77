package admission

import (
	"container/list"
	"time"
)

const (
	// slotsPerProcessor gives the lowest limit, and the number of runnable goroutines that counts as overload.
	slotsPerProcessor = 4
	// generationTime is the period of the generations. A slot expires with the generation after its own.
	generationTime = 500 * time.Millisecond
	// impatienceTime is how long the queue serves the newest waiter first after a waiter has given up.
	impatienceTime = time.Second
	// oldestTurn is the number of admissions among which one goes to the oldest waiter in any case.
	oldestTurn = 32
)

// generation identifies the period in which a slot was taken. It is never 0.
type generation int64

// waiter is a statement in the queue.
type waiter struct {
	admitted func()
	slot     generation // 0 while it waits
	element  *list.Element
}

// queue decides which statements run. It is a state machine without I/O, clock or locks. Times are measured from an
// arbitrary start.
type queue struct {
	processors, limit int
	now               time.Duration
	// current and previous count the slots in use that were taken in the last two generations.
	current, previous int
	waiters           list.List // of *waiter, oldest first
	impatientUntil    time.Duration
	turns             int
}

func newQueue(processors int) *queue {
	return &queue{processors: processors, limit: processors * slotsPerProcessor}
}

func (q *queue) generation() generation { return generation(q.now/generationTime) + 1 }

func (q *queue) used() int { return q.current + q.previous }

func (q *queue) impatient() bool { return q.now < q.impatientUntil }

// lowestLimit is halved while statements time out, because those that run then finish in half the time.
func (q *queue) lowestLimit() int {
	if q.impatient() {
		return q.processors * slotsPerProcessor / 2
	}
	return q.processors * slotsPerProcessor
}

func (q *queue) full() bool { return q.used() >= q.limit }

// advance sets the time, and passes expired slots on to waiters.
func (q *queue) advance(now time.Duration) {
	before := q.generation()
	q.now = max(q.now, now)
	for range min(q.generation()-before, 2) {
		q.current, q.previous = 0, q.current
	}
	q.limit = max(q.limit, q.lowestLimit())
	q.grant()
}

// take takes a slot, even if that exceeds the limit.
func (q *queue) take() generation {
	q.current++
	return q.generation()
}

// release frees a slot, unless it has expired.
func (q *queue) release(slot generation) {
	switch q.generation() - slot {
	case 0:
		q.current--
	case 1:
		q.previous--
	}
	q.grant()
}

// enqueue adds a waiter to a full queue. admitted is called when the waiter has been given a slot.
func (q *queue) enqueue(admitted func()) *waiter {
	w := &waiter{admitted: admitted}
	w.element = q.waiters.PushBack(w)
	return w
}

// abandon removes a waiter that has been canceled, and frees its slot if it has just been given one.
func (q *queue) abandon(w *waiter) {
	q.impatientUntil = q.now + impatienceTime
	if w.slot != 0 {
		q.release(w.slot)
	} else {
		q.waiters.Remove(w.element)
	}
}

// adjust adapts the limit to the number of goroutines that are waiting for a processor.
func (q *queue) adjust(runnable int) {
	step := max(q.limit/8, 1)
	switch {
	case runnable > q.lowestLimit(), q.impatient() && runnable > q.processors:
		q.limit = max(min(q.limit-step, q.used()), q.lowestLimit())
	case runnable < q.processors && q.full():
		// The holders of the slots are waiting for something else, such as locks, disks or other nodes.
		q.limit = q.used() + step
		q.grant()
	}
}

// grant gives the free slots to waiters.
func (q *queue) grant() {
	for !q.full() && q.waiters.Len() > 0 {
		next := q.waiters.Front()
		q.turns++
		if q.impatient() && q.turns%oldestTurn != 0 {
			next = q.waiters.Back()
		}
		w := q.waiters.Remove(next).(*waiter)
		w.slot = q.take()
		w.admitted()
	}
}
