package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

// queueLog records the ranges that a queue processes.
type queueLog struct {
	mu   sync.Mutex
	seen []kvpb.RangeID
}

func (l *queueLog) add(id kvpb.RangeID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seen = append(l.seen, id)
}

// all returns the ranges processed so far.
func (l *queueLog) all() []kvpb.RangeID {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.seen)
}

func (l *queueLog) count(id kvpb.RangeID) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, other := range l.seen {
		if other == id {
			n++
		}
	}
	return n
}

// runQueue runs a queue's workers in a bubble until test returns.
func runQueue(
	t *testing.T, workers int, pace time.Duration, process func(context.Context, kvpb.RangeID) (time.Duration, error),
	test func(*workQueue),
) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(context.Background())
		q := newWorkQueue("test", pace, process)
		var running sync.WaitGroup
		for range workers {
			running.Go(func() { q.work(ctx) })
		}
		test(q)
		cancel()
		running.Wait()
	})
}

func TestQueueWorksOnARangeOnceHoweverOftenItWasAdded(t *testing.T) {
	var l queueLog
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		ctx, cancel := context.WithCancel(context.Background())
		q := newWorkQueue("test", 0, func(_ context.Context, id kvpb.RangeID) (time.Duration, error) {
			l.add(id)
			if id == 1 {
				<-release
			}
			return 0, nil
		})
		var running sync.WaitGroup
		running.Go(func() { q.work(ctx) })
		q.add(1)
		synctest.Wait()
		for range 5 {
			q.add(2)
			q.add(1) // Range 1 is being processed, so it runs once more afterwards.
		}
		close(release)
		synctest.Wait()
		if l.count(1) != 2 || l.count(2) != 1 {
			t.Errorf("worked on %v", l.all())
		}
		if got := q.statistics(); got.Pending != 0 || got.Running != 0 || got.Done != 3 || got.Failed != 0 {
			t.Errorf("%+v", got)
		}
		cancel()
		running.Wait()
	})
}

func TestQueueTriesAgainWhatFailed(t *testing.T) {
	var l queueLog
	runQueue(t, 2, 0, func(_ context.Context, id kvpb.RangeID) (time.Duration, error) {
		l.add(id)
		if id == 1 && l.count(1) < 4 {
			return 0, errors.New("not yet")
		}
		return 0, nil
	}, func(q *workQueue) {
		q.add(1)
		q.add(2)
		synctest.Wait()
		if l.count(1) != 1 || l.count(2) != 1 {
			t.Errorf("worked on %v", l.all())
		}
		q.add(1) // The range keeps its backoff.
		synctest.Wait()
		if l.count(1) != 1 {
			t.Errorf("a failed range was worked on at once")
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if l.count(1) != 4 {
			t.Errorf("tried %d times", l.count(1))
		}
		if got := q.statistics(); got.Failed != 3 || got.Done != 2 || got.Pending != 0 {
			t.Errorf("%+v", got)
		}
	})
}

func TestQueueKeepsTimes(t *testing.T) {
	var l queueLog
	runQueue(t, 1, 0, func(_ context.Context, id kvpb.RangeID) (time.Duration, error) {
		l.add(id)
		if l.count(id) < 3 {
			return 10 * time.Second, nil
		}
		return 0, nil
	}, func(q *workQueue) {
		q.addAfter(1, 5*time.Second)
		q.addAfter(2, time.Hour)
		q.addAfter(2, 20*time.Second) // The earliest time applies.
		q.addAfter(2, time.Hour)
		synctest.Wait()
		if len(l.all()) != 0 {
			t.Errorf("too early: %v", l.all())
		}
		time.Sleep(6 * time.Second)
		synctest.Wait()
		if l.count(1) != 1 || l.count(2) != 0 {
			t.Errorf("after 6 s: %v", l.all())
		}
		q.remove(2)
		time.Sleep(time.Minute)
		synctest.Wait()
		if l.count(1) != 3 || l.count(2) != 0 {
			t.Errorf("in the end: %v", l.all())
		}
	})
}

func TestQueueKeepsItsPace(t *testing.T) {
	var l queueLog
	runQueue(t, 3, time.Second, func(_ context.Context, id kvpb.RangeID) (time.Duration, error) {
		l.add(id)
		return 0, nil
	}, func(q *workQueue) {
		for id := range kvpb.RangeID(10) {
			q.add(id)
		}
		time.Sleep(4500 * time.Millisecond)
		synctest.Wait()
		if len(l.all()) != 5 {
			t.Errorf("%d in 4.5 s", len(l.all()))
		}
	})
}
