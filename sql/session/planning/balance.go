package planning

import "sync/atomic"

// maxBalance limits a Balance in both directions, and so the round trips that are wasted after a workload has changed.
const maxBalance = 32

// Balance is the sum of the round trips that forwarding has saved, or would have saved, the recent transactions that
// began with one plan. It is safe for concurrent use, but may then lose an update.
type Balance struct{ sum atomic.Int64 }

// Add records the result of a transaction.
func (b *Balance) Add(saved int64) {
	old := b.sum.Load()
	if sum := min(max(old+saved, -maxBalance), maxBalance); sum != old {
		b.sum.Store(sum)
	}
}

// FavorsForwarding reports whether the next transaction should be forwarded. That holds until forwarding has repeatedly
// lost, because it can save many round trips but costs at most one for each request.
func (b *Balance) FavorsForwarding() bool { return b.sum.Load() > -maxBalance/2 }
