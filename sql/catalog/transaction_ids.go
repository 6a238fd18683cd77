package catalog

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

const (
	// A node asks for a new block when its block is half used or older than renewAge. If the block is older than
	// staleAge, a caller waits until staleWait after the request, and if it is used up, until emptyWait after it.
	renewAge  = time.Second
	staleAge  = 5 * time.Second
	staleWait = 100 * time.Millisecond
	emptyWait = time.Second
	// retryPause separates the attempts to reserve a block.
	retryPause = 250 * time.Millisecond

	minIDBlock = 32
	maxIDBlock = 1 << 20
	// firstSpareIDs is the size of the reserve with which a node starts, and maxSpareBlocks bounds its later additions.
	firstSpareIDs  = 1 << 16
	maxSpareBlocks = 1024
)

// TransactionIDs gives out the numbers that txid_current returns and xmin records. They are unique in the cluster, and
// have no role in concurrency control. It is safe for concurrent use.
//
// A node takes blocks from a cluster-wide counter in the background, about once a second while it is writing, so that
// the numbers of different nodes increase roughly with time. The unused rest of each block becomes a reserve, which
// lets the node go on writing while the counter's range is unavailable.
type TransactionIDs struct {
	sender  counterSender
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	// rejoinedIn is the last term that was passed to Rejoin.
	rejoinedIn atomic.Int64

	mu sync.Mutex // guards the fields below
	// current had size numbers when it arrived at the time received.
	current  idBlock
	size     uint64
	received time.Time
	spare    []idBlock // the reserve
	// floor is the least number that may still be given out. See RaiseFloor.
	floor uint64
	log   transactionLog
	// pending is closed when the request that was made at the time requested has succeeded. It is nil if there is none.
	pending   chan struct{}
	requested time.Time
}

// idBlock is the numbers in [next, end).
type idBlock struct{ next, end uint64 }

// take returns 0 if the block is used up. Like PostgreSQL, it skips the numbers that are special as an xid.
func (b *idBlock) take() uint64 {
	for b.next < b.end {
		b.next++
		if uint32(b.next-1) > FrozenTransactionID {
			return b.next - 1
		}
	}
	return 0
}

// NewTransactionIDs returns a TransactionIDs, which the caller must close. sender must not be transactional.
// started is the time at which the node has started.
func NewTransactionIDs(sender counterSender, started hlc.Timestamp) *TransactionIDs {
	t := &TransactionIDs{sender: sender, log: transactionLog{running: map[uint64]bool{}, horizon: started}}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	return t
}

// Close stops the background request, if there is one.
func (t *TransactionIDs) Close() {
	t.mu.Lock()
	t.cancel()
	t.mu.Unlock()
	t.running.Wait()
}

// Prepare requests the first block, unless that has been done, and does not wait for it.
func (t *TransactionIDs) Prepare() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.size == 0 {
		t.request(minIDBlock)
	}
}

// Next returns a new number, which the caller must pass to End. It waits for the counter without a limit only if the
// reserve is used up, and fails only if ctx ends or t is closed.
func (t *TransactionIDs) Next(ctx context.Context) (uint64, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for {
		age, left := time.Since(t.received), t.current.end-t.current.next
		if age > renewAge || left <= t.size/2 {
			// Ask for twice the numbers that are needed in renewAge at the present rate.
			wanted := 2 * float64(t.size-left) * float64(renewAge) / float64(max(age, 1))
			t.request(max(minIDBlock, uint64(min(wanted, float64(8*t.size), maxIDBlock))))
		}
		var patience time.Duration
		if left == 0 {
			patience = emptyWait - time.Since(t.requested)
		} else if age > staleAge {
			patience = staleWait - time.Since(t.requested)
		}
		if patience <= 0 {
			if id := t.take(); id != 0 {
				if invariants.Enabled && id < t.floor {
					invariants.Violated("transaction number %d is below the floor %d", id, t.floor)
				}
				t.log.running[id] = true
				return id, nil
			}
			patience = emptyWait
		}
		if err := t.wait(ctx, patience); err != nil {
			return 0, err
		}
	}
}

// take returns a number from the current block or else from the reserve, or 0 if there is none.
func (t *TransactionIDs) take() uint64 {
	id := t.current.take()
	for id == 0 && len(t.spare) > 0 {
		id = t.spare[len(t.spare)-1].take()
		if id == 0 {
			t.spare = t.spare[:len(t.spare)-1]
		}
	}
	return id
}

// wait releases t.mu until the pending request has succeeded or the limit has passed.
func (t *TransactionIDs) wait(ctx context.Context, limit time.Duration) error {
	pending := t.pending
	t.mu.Unlock()
	defer t.mu.Lock()
	select {
	case <-pending:
	case <-time.After(limit):
	case <-ctx.Done():
		return ctx.Err()
	case <-t.ctx.Done():
		return t.ctx.Err()
	}
	return nil
}

// request starts to reserve a block, unless a request is pending. The caller must hold t.mu.
func (t *TransactionIDs) request(size uint64) {
	if invariants.Enabled && t.mu.TryLock() {
		invariants.Violated("transaction numbers are requested without the mutex")
	}
	if t.pending != nil || t.ctx.Err() != nil {
		return
	}
	t.pending, t.requested = make(chan struct{}), time.Now()
	var spare uint64
	if len(t.spare) == 0 {
		spare = firstSpareIDs
		if t.floor > 0 { // Snapshots are in use, and each one discards the reserve.
			spare = size
		}
	}
	r := kvpb.IncrementRequest(keys.TransactionIDAllocator, int64(spare+size))
	t.running.Go(func() {
		for {
			if response, err := advanceCounter(t.ctx, t.sender, r); err == nil {
				end := uint64(response.Int)
				t.receive(idBlock{end - size, end}, idBlock{end - size - spare, end - size})
				return
			}
			if hlc.Sleep(t.ctx, retryPause) != nil {
				return
			}
		}
	})
}

// receive makes a block the current one, and adds the rest of the previous one and the block spare to the reserve.
func (t *TransactionIDs) receive(block, spare idBlock) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, b := range []idBlock{t.current, spare} {
		switch {
		case b.next == b.end:
		case len(t.spare) < maxSpareBlocks:
			t.spare = append(t.spare, b)
		default: // The smallest block gives way, so that a quiet time does not shrink the reserve.
			smallest := &t.spare[0]
			for i := range t.spare {
				if s := &t.spare[i]; s.end-s.next < smallest.end-smallest.next {
					smallest = s
				}
			}
			*smallest = b
		}
	}
	t.current, t.size, t.received = block, block.end-block.next, time.Now()
	t.discardBelowFloor()
	close(t.pending)
	t.pending = nil
}
