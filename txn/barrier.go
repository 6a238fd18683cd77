package txn

import (
	"context"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A snapshot must contain every commit that was acknowledged before it was taken. Because clocks differ, such a commit
// can have a timestamp up to the maximum clock offset above the snapshot. A read that finds a version in this
// uncertainty interval moves the snapshot up, and fails if an earlier read has changed meanwhile.
//
// The clock barrier removes the interval beforehand. The gateway asks the other nodes for their clocks and moves its
// own past all answers. Every acknowledged commit lies below the clock of the leaseholder that evaluated it, and so
// below the new snapshot. This is a fact about timestamps and not about nodes, so it stays true when leases move. If a
// node does not answer, the gateway waits for the maximum clock offset instead, which has the same effect.

// ClockPeers returns the other nodes whose clocks, together with this node's, bound all acknowledged commits. complete
// is false if no such set is known to be alive.
type ClockPeers func() (peers []kv.Sender, complete bool)

// barrier lets concurrent transactions share their requests for the other nodes' clocks. At most one round of requests
// is under way. A transaction joins the next one, because the current one may have begun before it did.
type barrier struct {
	mu      sync.Mutex
	next    *barrierRound // guarded by mu; nil if no transaction waits for another round
	running bool          // guarded by mu
	rounds  sync.WaitGroup
}

type barrierRound struct {
	// passed is closed when all peers have answered. It stays open if one does not.
	passed chan struct{}
}

// alone reports whether this node is the only one of its cluster.
func (db *DB) alone() bool {
	if db.config.ClockPeers == nil {
		return false
	}
	peers, complete := db.config.ClockPeers()
	return complete && len(peers) == 0
}

// PassBarrier returns when the node's clock is above the timestamps of all commits that were acknowledged before the
// call. That takes one round trip to the other nodes, and at most the maximum clock offset. It fails only if ctx ends.
func (db *DB) PassBarrier(ctx context.Context) error {
	clock := db.config.Clock
	limit := clock.PhysicalNow() + int64(clock.MaxOffset())
	round := db.joinRound()
	for left := clock.MaxOffset(); left > 0; left = time.Duration(limit - clock.PhysicalNow()) {
		timer := time.NewTimer(left)
		select {
		case <-round.passed:
			timer.Stop()
			return nil
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		case <-timer.C:
		}
	}
	return nil
}

// PassBarrier calls DB.PassBarrier. It does not move the snapshot. It fails only if ctx ends.
func (t *Txn) PassBarrier(ctx context.Context) error { return t.db.PassBarrier(ctx) }

func (db *DB) joinRound() *barrierRound {
	b := &db.barrier
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = &barrierRound{passed: make(chan struct{})}
	}
	if !b.running {
		b.running = true
		b.rounds.Go(db.runRounds)
	}
	return b.next
}

// runRounds runs rounds for as long as transactions wait for one.
func (db *DB) runRounds() {
	b := &db.barrier
	for {
		b.mu.Lock()
		round := b.next
		b.next, b.running = nil, round != nil
		b.mu.Unlock()
		if round == nil {
			return
		}
		if db.readClocks() {
			close(round.passed)
		}
	}
}

// readClocks moves the node's clock past those of its peers, and reports whether all of them have answered.
func (db *DB) readClocks() bool {
	if db.config.ClockPeers == nil {
		return false
	}
	peers, complete := db.config.ClockPeers()
	if !complete {
		return false
	}
	ctx, cancel := context.WithTimeout(db.resolver.ctx, db.config.Clock.MaxOffset())
	defer cancel()
	answers := make(chan bool, len(peers))
	for _, peer := range peers {
		db.barrier.rounds.Go(func() {
			// An empty batch serves as the request, because a node of any software version answers it with its clock
			// reading.
			response, err := peer.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: db.config.Node}})
			answers <- err == nil && db.config.Clock.Update(response.Now) == nil
		})
	}
	for range peers {
		complete = <-answers && complete
	}
	return complete
}

// HasNoUncertainty reports whether the current snapshot has no uncertainty interval.
func (t *Txn) HasNoUncertainty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.txn.UncertaintyLimit.LessEq(t.txn.ReadTimestamp)
}

// CanTakeSnapshot reports whether nothing depends on the current snapshot yet, so that RemoveUncertainty cannot fail
// with a retryable error.
func (t *Txn) CanTakeSnapshot() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	hasNoWrites := t.buffer.empty() && !t.hasIntents
	return t.hasNoReadsLocked() && !t.pinned && (hasNoWrites || t.options.Isolation == kvpb.ReadCommitted)
}

// DiscardReads forgets the reads at the current snapshot. CanTakeSnapshot must have held before them, they must have
// taken no locks, and the caller must not use their results.
func (t *Txn) DiscardReads() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reads.reset()
}

// RemoveUncertainty passes the clock barrier and moves the snapshot above it. From then on no non-locking read at this
// snapshot fails because of other transactions, and a transaction that neither writes nor locks always commits. If the
// transaction has read at the snapshot already, those reads are refreshed, which can fail with a retryable error. No
// read may be in progress.
func (t *Txn) RemoveUncertainty(ctx context.Context) error {
	if t.HasNoUncertainty() || t.RemoveUncertaintyIfAlone() {
		return nil
	}
	if err := t.db.PassBarrier(ctx); err != nil {
		return err
	}
	if err := t.refreshTo(ctx, t.db.config.Clock.Now()); err != nil {
		return t.fail(err)
	}
	t.endUncertainty()
	return nil
}

// RemoveUncertaintyIfAlone removes the uncertainty interval if this node is the only one in the cluster, where no other
// clock exists, and returns false otherwise. Unlike RemoveUncertainty it does not move the snapshot, so reads may be in
// progress.
func (t *Txn) RemoveUncertaintyIfAlone() bool {
	if !t.db.alone() {
		return false
	}
	t.endUncertainty()
	return true
}

func (t *Txn) endUncertainty() {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.changeLocked()
	c.UncertaintyLimit = c.ReadTimestamp
	t.certain = t.options.Isolation == kvpb.ReadCommitted
}
