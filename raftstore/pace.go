package raftstore

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// pacer bounds how many bytes a second go through it, all users together. Short
// bursts go through at once.
type pacer struct {
	bytesPerSecond func() int64 // nil: no bound

	passed atomic.Int64 // bytes that have asked to go through

	mu   sync.Mutex
	next time.Time // guarded by mu; when what has gone through is paid for
}

// pacerBurst is how much may go through at once after a pause.
const pacerBurst = 10 * time.Millisecond

// wait waits until bytes may go through, or ctx ends.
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
		// Whoever waits for a processor goes first.
		runtime.Gosched()
		return ctx.Err()
	}
	timer := time.NewTimer(ahead)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// pacedBytes is how much is read between two questions to the pacer: a fraction of a
// millisecond's work.
const pacedBytes = 128 << 10

// reader returns what reads from another at the pacer's pace, until ctx ends.
func (p *pacer) reader(ctx context.Context, from io.Reader) io.Reader {
	return &pacedReader{ctx: ctx, pacer: p, from: from}
}

type pacedReader struct {
	ctx    context.Context
	pacer  *pacer
	from   io.Reader
	unpaid int // bytes that the pacer has not been asked for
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

// poll looks every pause whether a condition holds, which it returns: until it does,
// or for about as long as patience; without patience, for as long as ctx.
func poll(ctx context.Context, pause, patience time.Duration, condition func() bool) (bool, error) {
	if condition() {
		return true, nil
	}
	ticker := time.NewTicker(pause)
	defer ticker.Stop()
	for waited := time.Duration(0); patience == 0 || waited < patience; waited += pause {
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

// slots bound how many do something at the same time; the others wait in line.
type slots chan struct{}

var errCrowded = errors.New("too many others are waiting")

// acquire waits for a slot for at most patience.
func (s slots) acquire(ctx context.Context, patience time.Duration) error {
	select {
	case s <- struct{}{}:
		return nil
	default:
	}
	timer := time.NewTimer(patience)
	defer timer.Stop()
	select {
	case s <- struct{}{}:
		return nil
	case <-timer.C:
		return errCrowded
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s slots) release() { <-s }

// flusher flushes State for those who wait until what they wrote is durable:
// one flush serves all who asked before it began.
type flusher struct {
	now func() error // flushes

	mu      sync.Mutex
	running bool             // guarded by mu
	waiting []*waitsForFlush // guarded by mu; for the flush after the running one
}

type waitsForFlush struct {
	served chan error    // the flush is done
	lead   chan struct{} // or: do it yourself, for all who wait
}

// flush returns when all that was written before its call is durable.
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
