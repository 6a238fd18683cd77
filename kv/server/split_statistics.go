package server

import (
	"bytes"
	"context"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// pendingSplit divides the statistics of a range exactly, although requests do not wait while its data is read. One
// side is measured in a snapshot, and each later write reports its share of the left side before it releases its
// latches. The writes also report their whole change, so the split can verify that it has missed none.
type pendingSplit struct {
	leftBounds, rightBounds kvpb.Bounds
	leaseSequence           int64

	mu          sync.Mutex
	total, left kvpb.RangeStatistics // guarded by mu
}

// splitChange is what a command adds to a pending split if it is applied.
type splitChange struct {
	split       *pendingSplit
	total, left kvpb.RangeStatistics
}

// apply does nothing if c is nil.
func (c *splitChange) apply() {
	if c == nil {
		return
	}
	c.split.mu.Lock()
	defer c.split.mu.Unlock()
	c.split.total.Add(&c.total, 1)
	c.split.left.Add(&c.left, 1)
}

// errSplitOutdated follows a change that a pending split was not told of, such as a merge or a new lease.
var errSplitOutdated error = &kvpb.UnavailableError{Cause: "the range changed while its split was being prepared"}

const maxSplitAttempts = 3

// excludeSplits waits until no split is pending, and keeps others from beginning until allowSplits is called.
func (r *replica) excludeSplits(ctx context.Context) error {
	select {
	case r.splitting <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *replica) allowSplits() { <-r.splitting }

// commitSplit is replica.commit for a split at key. It gives evaluate the statistics of the right-hand range.
func (s *Server) commitSplit(
	ctx context.Context, r *replica, key []byte,
	evaluate func(*pebble.Batch, *raftstore.Command, kvpb.RangeStatistics) error,
) error {
	if err := r.excludeSplits(ctx); err != nil {
		return err
	}
	defer r.allowSplits()
	defer r.pendingSplit.Store(nil)
	for attempt := 1; ; attempt++ {
		p, err := s.prepareSplit(ctx, r, key)
		if err != nil {
			return err
		}
		err = r.commit(ctx, wholeRangeLatch(), func(batch *pebble.Batch, c *raftstore.Command) error {
			right, err := s.rightStatistics(r, p, c.LeaseSequence)
			if err != nil {
				return err
			}
			return evaluate(batch, c, right)
		})
		if err != errSplitOutdated || attempt == maxSplitAttempts {
			return err
		}
	}
}

// prepareSplit begins a pending split while no write is in flight, and measures the data of that moment.
func (s *Server) prepareSplit(ctx context.Context, r *replica, key []byte) (*pendingSplit, error) {
	var snapshot *pebble.Snapshot
	var initial splitChange
	err := r.commit(ctx, wholeRangeLatch(), func(_ *pebble.Batch, c *raftstore.Command) error {
		d := r.raft.Descriptor()
		if !d.Contains(key) {
			return &kvpb.UnavailableError{Cause: "the range no longer contains the key of its split"}
		}
		snapshot, initial.total = s.Engines.State.NewSnapshot(), r.raft.Statistics()
		initial.split = &pendingSplit{
			leftBounds: kvpb.Bounds{Start: d.Start, End: key}, rightBounds: kvpb.Bounds{Start: key, End: d.End},
			leaseSequence: c.LeaseSequence,
		}
		r.pendingSplit.Store(initial.split)
		return nil
	})
	if err != nil {
		return nil, err
	}
	defer snapshot.Close()
	initial.left, err = s.leftStatistics(snapshot, initial.split, initial.total)
	initial.apply()
	return initial.split, err
}

// leftStatistics measures the left side of a split. Of a large range, it reads the smaller side.
func (s *Server) leftStatistics(
	from engine.Reader, p *pendingSplit, total kvpb.RangeStatistics,
) (kvpb.RangeStatistics, error) {
	if total.KeyBytes+total.ValueBytes > s.PieceBytes {
		before, beforeErr := s.Engines.State.DiskUsage(p.leftBounds)
		after, afterErr := s.Engines.State.DiskUsage(p.rightBounds)
		if beforeErr == nil && afterErr == nil && after < before {
			right, err := mvcc.Statistics(from, p.rightBounds)
			total.Add(&right, -1)
			return total, err
		}
	}
	return mvcc.Statistics(from, p.leftBounds)
}

// rightStatistics returns the statistics of the right-hand range. The caller must hold a latch on the whole range.
func (s *Server) rightStatistics(r *replica, p *pendingSplit, lease int64) (right kvpb.RangeStatistics, err error) {
	p.mu.Lock()
	right, left := p.total, p.left
	p.mu.Unlock()
	if right != r.raft.Statistics() || lease != p.leaseSequence || !bytes.Equal(r.bounds().End, p.rightBounds.End) {
		return right, errSplitOutdated
	}
	right.Add(&left, -1)
	// Writes do not report the side of their intents, and reads skip the intent lookup if the count is zero.
	right.LockCount, err = mvcc.CountLocks(s.Engines.State, p.rightBounds)
	if faultinject.Broken(faultinject.SplitKeepsIntents) {
		right.LockCount = 0
	}
	return right, err
}
