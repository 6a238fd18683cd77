package server

import (
	"container/heap"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// workQueue is a queue of ranges that need one kind of background work. It holds each range at most once, and its cost
// depends only on the queued work.
//
//	add ─→ due now ─┐
//	again, retry ───┴→ ordered by time ─→ a fixed number of workers ─→ process
//
// A range that is added while it is being processed is processed again afterwards. Failed work is retried with
// exponential backoff. The queue is safe for concurrent use, and process may add to it.
type workQueue struct {
	name string
	// process does the work for a range. If again is positive, the range is queued again with that delay.
	process func(ctx context.Context, id kvpb.RangeID) (again time.Duration, err error)
	// pace is the minimum time between the starts of two items, or 0.
	pace time.Duration
	wake chan struct{} // holds at most one token

	mu      sync.Mutex
	entries map[kvpb.RangeID]*queued // guarded by mu
	order   queueOrder               // guarded by mu; the waiting items
	next    time.Time                // guarded by mu; the earliest start of the next item
	running int                      // guarded by mu
	done    int64                    // guarded by mu
	failed  int64                    // guarded by mu
}

// queued is an item of a workQueue.
type queued struct {
	id       kvpb.RangeID
	at       time.Time // when it is due
	index    int       // the position in order, or -1 while it is being processed
	again    bool      // it was added while being processed
	failures int       // consecutive failures
}

// firstRetry and lastRetry are the initial and the maximum backoff after a failure.
const (
	firstRetry = 500 * time.Millisecond
	lastRetry  = 30 * time.Second
)

// QueueStatistics holds a queue's current size and its totals since the store was opened.
type QueueStatistics struct {
	Name string
	// Pending counts the waiting ranges, including those that are not due yet.
	Pending int
	Running int
	// Done and Failed count attempts. A failed one is retried.
	Done, Failed int64
}

func newWorkQueue(
	name string, pace time.Duration, process func(context.Context, kvpb.RangeID) (time.Duration, error),
) *workQueue {
	return &workQueue{
		name: name, process: process, pace: pace, wake: make(chan struct{}, 1), entries: map[kvpb.RangeID]*queued{},
	}
}

// add queues a range for immediate processing.
func (q *workQueue) add(id kvpb.RangeID) { q.addAt(id, time.Time{}) }

// addAfter queues a range with a delay. If it is already queued, the earlier time applies.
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
		// The range is backing off after a failure, so keep its time.
	case at.Before(e.at):
		e.at = at
		heap.Fix(&q.order, e.index)
	}
	q.mu.Unlock()
	q.signal()
}

// addAbsent queues a range with a delay unless it is already queued.
func (q *workQueue) addAbsent(id kvpb.RangeID, wait time.Duration) {
	q.mu.Lock()
	_, present := q.entries[id]
	q.mu.Unlock()
	if !present {
		q.addAfter(id, wait)
	}
}

// remove removes a waiting range from the queue.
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

// take returns the next item if one is due. Otherwise it returns the time until one is, or -1 if the queue is empty.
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

// finish records the result of processing an item.
func (q *workQueue) finish(e *queued, again time.Duration, failed bool, now time.Time) {
	q.mu.Lock()
	q.running--
	switch {
	case failed:
		q.failed++
		wait := min(firstRetry<<min(e.failures, 10), lastRetry)
		e.failures++
		// Add jitter, so that items that failed together are not retried together.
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

// work processes items until ctx ends. Several goroutines may call it.
func (q *workQueue) work(ctx context.Context) {
	for {
		e, wait := q.take(time.Now())
		if e != nil {
			q.signal() // Let another worker check for more items.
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

// queueOrder is a heap of the waiting items, ordered by due time.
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
