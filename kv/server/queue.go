package server

import (
	"container/heap"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// workQueue is the ranges that one kind of work waits for, each at most once. It
// costs what has to be done, whatever the number of ranges.
//
//	add ─→ due now ─┐
//	again, retry ───┴→ by time ─→ workers (a fixed number) ─→ process
//
// A range that is added while it is worked on is worked on once more afterwards.
// What fails is tried again after a pause that doubles. It is safe for
// concurrent use; process may add to the queue itself.
type workQueue struct {
	name string
	// process does the work for a range. A positive again puts the range back
	// for that long from now.
	process func(ctx context.Context, id kvpb.RangeID) (again time.Duration, err error)
	// pace is the least time between two beginnings of work; 0: none.
	pace time.Duration
	wake chan struct{} // holds at most one token

	mu      sync.Mutex
	entries map[kvpb.RangeID]*queued // guarded by mu
	order   queueOrder               // guarded by mu; those that wait
	next    time.Time                // guarded by mu; the earliest next beginning
	running int                      // guarded by mu
	done    int64                    // guarded by mu
	failed  int64                    // guarded by mu
}

// queued is a range in a workQueue.
type queued struct {
	id       kvpb.RangeID
	at       time.Time // when it is due
	index    int       // in order; -1: worked on
	again    bool      // was added while it was worked on
	failures int       // in a row
}

// Pauses of a range whose work failed.
const (
	firstRetry = 500 * time.Millisecond
	lastRetry  = 30 * time.Second
)

// QueueStatistics are a queue's totals since the start.
type QueueStatistics struct {
	Name string
	// Pending counts the ranges that wait, those for a later time among them.
	Pending int
	Running int
	// Done and Failed count pieces of work; what fails is tried again.
	Done, Failed int64
}

func newWorkQueue(
	name string, pace time.Duration, process func(context.Context, kvpb.RangeID) (time.Duration, error),
) *workQueue {
	return &workQueue{
		name: name, process: process, pace: pace, wake: make(chan struct{}, 1), entries: map[kvpb.RangeID]*queued{},
	}
}

// add makes a range due now.
func (q *workQueue) add(id kvpb.RangeID) { q.addAt(id, time.Time{}) }

// addAfter makes a range due in a while, or earlier where it is due earlier.
func (q *workQueue) addAfter(id kvpb.RangeID, wait time.Duration) { q.addAt(id, time.Now().Add(wait)) }

func (q *workQueue) addAt(id kvpb.RangeID, at time.Time) {
	q.mu.Lock()
	e := q.entries[id]
	switch {
	case e == nil:
		e = &queued{id: id, at: at}
		q.entries[id] = e
		heap.Push(&q.order, e)
	case e.index < 0:
		e.again = true
	case e.failures > 0:
		// It has its time already, and more of the same helps nothing.
	case at.Before(e.at):
		e.at = at
		heap.Fix(&q.order, e.index)
	}
	q.mu.Unlock()
	q.signal()
}

// addAbsent makes a range due in a while, unless it waits already.
func (q *workQueue) addAbsent(id kvpb.RangeID, wait time.Duration) {
	q.mu.Lock()
	_, present := q.entries[id]
	q.mu.Unlock()
	if !present {
		q.addAfter(id, wait)
	}
}

// remove forgets a range that is not here any more.
func (q *workQueue) remove(id kvpb.RangeID) {
	q.mu.Lock()
	defer q.mu.Unlock()
	e := q.entries[id]
	if e == nil || e.index < 0 {
		return
	}
	heap.Remove(&q.order, e.index)
	delete(q.entries, id)
}

func (q *workQueue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// take returns a range that is due, or how long it is until one is.
func (q *workQueue) take(now time.Time) (e *queued, wait time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.order) == 0 {
		return nil, -1
	}
	due := q.order[0].at
	if due.Before(q.next) {
		due = q.next
	}
	if due.After(now) {
		return nil, due.Sub(now)
	}
	e = heap.Pop(&q.order).(*queued)
	e.index, e.again = -1, false
	q.running++
	q.next = now.Add(q.pace)
	return e, 0
}

// finish takes in how the work on a range went.
func (q *workQueue) finish(e *queued, again time.Duration, failed bool, now time.Time) {
	q.mu.Lock()
	q.running--
	switch {
	case failed:
		q.failed++
		wait := min(firstRetry<<min(e.failures, 10), lastRetry)
		e.failures++
		// Spread, so that what failed together doesn't come back together.
		e.at = now.Add(wait/2 + rand.N(wait))
	case e.again:
		q.done++
		e.failures, e.at = 0, time.Time{}
	case again > 0:
		q.done++
		e.failures, e.at = 0, now.Add(again)
	default:
		q.done++
		delete(q.entries, e.id)
		q.mu.Unlock()
		return
	}
	heap.Push(&q.order, e)
	q.mu.Unlock()
	q.signal()
}

// work does what is due until ctx ends. Several may do so side by side.
func (q *workQueue) work(ctx context.Context) {
	for {
		e, wait := q.take(time.Now())
		if e != nil {
			q.signal() // another worker looks whether there is more
			again, err := q.process(ctx, e.id)
			q.finish(e, again, err != nil, time.Now())
			if ctx.Err() != nil {
				return
			}
			continue
		}
		var due <-chan time.Time
		var timer *time.Timer
		if wait >= 0 {
			timer = time.NewTimer(wait)
			due = timer.C
		}
		select {
		case <-ctx.Done():
		case <-q.wake:
		case <-due:
		}
		if timer != nil {
			timer.Stop()
		}
		if ctx.Err() != nil {
			return
		}
	}
}

func (q *workQueue) statistics() QueueStatistics {
	q.mu.Lock()
	defer q.mu.Unlock()
	return QueueStatistics{Name: q.name, Pending: len(q.order), Running: q.running, Done: q.done, Failed: q.failed}
}

// queueOrder is a heap of those that wait, the next one first.
type queueOrder []*queued

func (o queueOrder) Len() int           { return len(o) }
func (o queueOrder) Less(i, j int) bool { return o[i].at.Before(o[j].at) }
func (o queueOrder) Swap(i, j int) {
	o[i], o[j] = o[j], o[i]
	o[i].index, o[j].index = i, j
}
func (o *queueOrder) Push(x any) {
	e := x.(*queued)
	e.index = len(*o)
	*o = append(*o, e)
}
func (o *queueOrder) Pop() any {
	old := *o
	e := old[len(old)-1]
	old[len(old)-1] = nil
	*o = old[:len(old)-1]
	return e
}
