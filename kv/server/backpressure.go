package server

import (
	"context"
	"time"
)

// A range that grows faster than it can be split applies backpressure to its writers. Above backpressureFactor times
// the split size, a batch that adds data waits for a split. It waits up to backpressureDelay, and longer if the range
// is larger still. Clients see a delay but no error. Deletions, rollbacks, intent resolution and garbage collection are
// not delayed, and neither are writes to a range that cannot be split because it has only one key.
const (
	backpressureFactor = 2
	backpressureDelay  = 2 * time.Second
	backpressurePoll   = 10 * time.Millisecond
)

// overgrown returns the range's size as a multiple of the backpressure threshold, rounded down.
func (r *replica) overgrown() int64 {
	stats := r.raft.Statistics()
	return (stats.KeyBytes + stats.ValueBytes) / (backpressureFactor * r.server.MaxRangeBytes)
}

// applyBackpressure waits until the range has been split or the maximum delay has passed.
func (r *replica) applyBackpressure(ctx context.Context) {
	times := r.overgrown()
	if times == 0 {
		return
	}
	deadline := time.Now().Add(backpressureDelay * time.Duration(min(times, 5)))
	for r.overgrown() > 0 && time.Now().Before(deadline) {
		if r.server.Clock.PhysicalNow() < r.splitAfter.Load() || r.server.ctx.Err() != nil {
			return
		}
		r.server.queues.split.add(r.raft.Range())
		if sleep(ctx, backpressurePoll) != nil {
			return
		}
	}
}
