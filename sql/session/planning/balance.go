package planning

import "sync/atomic"

// A Balance normally stays within maxBalance of 0, which limits the round trips that are wasted after a workload has
// changed. A transaction that needs forwarding sets it to fullBalance, so that cheap ones cannot prevent that.
const maxBalance, fullBalance = 32, 1024

// Balance is the sum of the round trips that forwarding has saved, or would have saved, the recent transactions that
// began with one plan. It is safe for concurrent use, but may then lose an update.
type Balance struct{ sum atomic.Int64 }

// Add records a transaction for which forwarding saves some round trips and costs others.
func (b *Balance) Add(saved, cost int64) {
	old := b.sum.Load()
	sum := min(max(old+saved-cost, -maxBalance), max(old, maxBalance))
	if saved > 2*cost {
		sum = fullBalance
	}
	if sum != old {
		b.sum.Store(sum)
	}
}

// FavorsForwarding reports whether the next transaction should be forwarded. That holds until forwarding has repeatedly
// lost, because it can save many round trips but costs at most one for each request.
func (b *Balance) FavorsForwarding() bool { return b.sum.Load() > -maxBalance/2 }
