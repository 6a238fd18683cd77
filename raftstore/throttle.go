package raftstore

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
)

// pacer is a rate limiter for bytes that is shared by all of its callers. It allows short bursts.
type pacer struct {
	bytesPerSecond func() int64 // nil for no limit

	passed atomic.Int64 // total bytes requested

	mu   sync.Mutex
	next time.Time // guarded by mu; the time at which the bytes so far are within the rate
}

// pacerBurst is the burst that is allowed after a pause, as a duration at the full rate.
const pacerBurst = 10 * time.Millisecond

// wait blocks until the given number of bytes is within the rate, or ctx ends.
func (p *pacer) wait(ctx context.Context, bytes int) error {
	p.passed.Add(int64(bytes))
	if p.bytesPerSecond == nil {
		return ctx.Err()
	}
	now := time.Now()
	rate := float64(p.bytesPerSecond())
	p.mu.Lock()
	if earliest := now.Add(-pacerBurst); p.next.Before(earliest) {
		p.next = earliest
	}
	p.next = p.next.Add(time.Duration(float64(bytes) / rate * float64(time.Second)))
	ahead := p.next.Sub(now)
	p.mu.Unlock()
	if ahead <= 0 {
		// Yield to foreground work.
		runtime.Gosched()
		return ctx.Err()
	}
	return hlc.Sleep(ctx, ahead)
}

// pacedBytes is the number of bytes read between two calls of the pacer, which is well under a millisecond of work.
const pacedBytes = 128 << 10

// reader returns a reader that is limited by the pacer and fails when ctx ends.
func (p *pacer) reader(ctx context.Context, from io.Reader) io.Reader {
	return &pacedReader{ctx: ctx, pacer: p, from: from}
}

type pacedReader struct {
	ctx    context.Context
	pacer  *pacer
	from   io.Reader
	unpaid int // bytes not yet reported to the pacer
}

func (r *pacedReader) Read(b []byte) (int, error) {
	if r.unpaid >= pacedBytes {
		if err := r.pacer.wait(r.ctx, r.unpaid); err != nil {
			return 0, err
		}
		r.unpaid = 0
	}
	n, err := r.from.Read(b)
	r.unpaid += n
	return n, err
}

// poll checks a condition at each interval and reports whether it became true. It gives up after about timeout, or, if
// timeout is zero, when ctx ends.
func poll(ctx context.Context, interval, timeout time.Duration, condition func() bool) (bool, error) {
	if condition() {
		return true, nil
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for waited := time.Duration(0); timeout == 0 || waited < timeout; waited += interval {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return false, ctx.Err()
		}
		if condition() {
			return true, nil
		}
	}
	return false, nil
}

// semaphore limits the number of concurrent operations.
type semaphore chan struct{}

var errQueueTimeout = errors.New("timed out waiting in the queue")

// acquire waits up to timeout for a free slot.
func (s semaphore) acquire(ctx context.Context, timeout time.Duration) error {
	select {
	case s <- struct{}{}:
		return nil
	default:
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case s <- struct{}{}:
		return nil
	case <-timer.C:
		return errQueueTimeout
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s semaphore) release() { <-s }

// flusher coalesces flushes of the state engine. One flush serves all callers that arrived before it began.
type flusher struct {
	now func() error // performs a flush

	mu      sync.Mutex
	running bool             // guarded by mu
	waiting []*waitsForFlush // guarded by mu; callers that need the next flush
}

type waitsForFlush struct {
	served chan error    // receives the result of the flush
	lead   chan struct{} // signaled if this caller must run the next flush for all waiters
}

// flush returns when everything written before the call is durable.
func (f *flusher) flush() error {
	f.mu.Lock()
	if f.running {
		w := &waitsForFlush{served: make(chan error, 1), lead: make(chan struct{}, 1)}
		f.waiting = append(f.waiting, w)
		f.mu.Unlock()
		select {
		case err := <-w.served:
			return err
		case <-w.lead:
		}
		f.mu.Lock()
	}
	f.running = true
	followers := f.waiting
	f.waiting = nil
	f.mu.Unlock()
	err := f.now()
	for _, w := range followers {
		w.served <- err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.waiting) == 0 {
		f.running = false
		return err
	}
	next := f.waiting[0]
	f.waiting = f.waiting[1:]
	next.lead <- struct{}{}
	return err
}
