package server

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file coordinates range merges. raftstore/merge.go states the invariants of the layer below. The left range's
// leaseholder performs these steps:
//
//	colocate  move the right range's replicas to the left range's stores, and its lease to this store
//	align     give both ranges the same GC threshold, unless one must keep history that the other has given up
//	freeze    freeze the right range under a latch on all of its keys
//	wait      until every right-hand replica has the freeze in its log
//	merge     propose the merge in the left range's log under a latch on all of its keys
//
// Because one store holds both leases, the right range's unreplicated locks and timestamp cache move in memory. Any
// decision of an earlier right-hand leaseholder predates this store's lease.
//
// If the coordinator dies, the right range stays frozen. After a while its leaseholder asks the left range for the
// outcome (resolveMerge). The left range looks for the merge marker. If there is none, it increments its generation, so
// that the merge can no longer apply, and the right range is thawed.
//
// The router retries requests to a frozen range, so clients see a merge as a pause of a few milliseconds.

// Timeouts of a merge.
const (
	// freezeTimeout is how long the coordinator waits for all replicas to have the freeze.
	freezeTimeout = time.Second
	freezePoll    = 5 * time.Millisecond
	// resolveMergeAfter is how long a range stays frozen before its leaseholder asks for the merge's outcome.
	resolveMergeAfter = 3 * time.Second
	// thawTries limits how often the coordinator of a failed merge tries to thaw the range.
	thawTries = 5
	// markAge is how long a merge marker is kept. It serves replicas of the subsumed range that missed the merge and
	// could still form a quorum.
	markAge = 7 * 24 * time.Hour
)

// errMerging refuses a request to a frozen range. The router retries it.
var errMerging = &kvpb.UnavailableError{Cause: "the range is being merged"}

// wholeRangeLatch returns a write latch on all keys of a range.
func wholeRangeLatch() []concurrency.Latch {
	return []concurrency.Latch{{Span: kvpb.Span{Key: []byte{keys.LocalPrefix}, EndKey: keys.Max}, Write: true}}
}

// adminMerge merges the range with its right neighbor if their boundary is at key.
func (s *Server) adminMerge(ctx context.Context, r *replica, key []byte) error {
	d := r.raft.Descriptor()
	switch {
	case d.Contains(key) && !bytes.Equal(d.Start, key):
		return nil
	case !bytes.Equal(d.End, key):
		return malformed("the range does not end at the boundary to be removed")
	case !mayMergeAt(key):
		return malformed("system ranges cannot be merged")
	}
	return s.merge(ctx, r)
}

// mayMergeAt reports whether a range boundary may be removed. The boundaries of the meta and system ranges are
// permanent.
func mayMergeAt(key []byte) bool {
	return bytes.Compare(keys.TableMin, key) < 0 && bytes.Compare(key, keys.Max) < 0
}

// merge makes the range subsume its right neighbor.
func (s *Server) merge(ctx context.Context, r *replica) error {
	if slices.ContainsFunc(r.raft.Descriptor().Replicas, s.cannotFollow) {
		return &kvpb.UnavailableError{Cause: "not all replicas could take part in a merge"}
	}
	release, ok := r.raft.LockDescriptor()
	if !ok {
		return unavailable(raftstore.ErrBusy)
	}
	defer release()
	right, err := s.colocate(ctx, r)
	if err != nil {
		return err
	}
	defer right.release()
	if r.raft.AwaitsSnapshot() || right.raft.AwaitsSnapshot() {
		return &kvpb.UnavailableError{Cause: "a replica of one of the ranges is waiting for a snapshot"}
	}
	if err := s.alignGCThresholds(ctx, r, right); err != nil {
		return err
	}
	frozen, since, err := s.freeze(ctx, r, right)
	if err != nil {
		return err
	}
	err = s.subsume(ctx, r, right, frozen, since)
	if err != nil {
		if _, unknown := errors.AsType[*kvpb.AmbiguousResultError](err); !unknown && s.ctx.Err() == nil {
			s.thaw(right, frozen.Index)
		}
		return err
	}
	s.Logger.Info("merged two ranges", "range", r.raft.Range(), "subsumed", right.raft.Range())
	return s.publish(ctx, r.raft)
}

// colocate moves the right neighbor's replicas and lease to the stores of this range. It returns the neighbor's local
// replica, which the caller must release.
func (s *Server) colocate(ctx context.Context, r *replica) (*replica, error) {
	left := r.raft.Descriptor()
	for range 4 {
		info, _, err := s.leaseInfo(ctx, left.End)
		if err != nil {
			return nil, err
		}
		d := &info.Descriptor
		if !bytes.Equal(d.Start, left.End) {
			return nil, &kvpb.UnavailableError{Cause: "the next range has changed"}
		}
		if !s.policyOf(left).continues || !s.policyOf(d).uniform {
			return nil, &kvpb.UnavailableError{Cause: "the ranges are not known to have the same placement policy"}
		}
		request := kvpb.Request{Key: left.End}
		switch {
		case !raftstore.Aligned(left, left):
			return nil, &kvpb.UnavailableError{Cause: "the range's replicas are being changed"}
		case !raftstore.Aligned(left, d):
			request.Kind, request.Admin = kvpb.AdminChangeReplicas, &kvpb.AdminArgs{}
			// The first target gets the lease if the current leaseholder is removed.
			request.Admin.Targets = []kvpb.ReplicaTarget{{Node: s.Node, Store: s.Store}}
			for _, m := range left.Replicas {
				if m.Store != s.Store {
					request.Admin.Targets = append(request.Admin.Targets,
						kvpb.ReplicaTarget{Node: m.Node, Store: m.Store})
				}
			}
		case info.Leaseholder.Store != s.Store:
			request.Kind, request.Admin = kvpb.AdminTransferLease, &kvpb.AdminArgs{Store: s.Store}
		default:
			raft, ok := s.store.Replica(d.Range)
			if !ok {
				return nil, &kvpb.UnavailableError{Cause: "the next range has no replica here yet"}
			}
			return s.acquire(raft), nil
		}
		_, err = s.Router.Send(ctx, &kvpb.BatchRequest{
			Header: kvpb.Header{Gateway: s.Node}, Requests: []kvpb.Request{request},
		})
		if err != nil {
			return nil, err
		}
	}
	return nil, &kvpb.UnavailableError{Cause: "the next range could not be moved to this store"}
}

// leaseInfo asks a range's leaseholder for its descriptor and statistics.
func (s *Server) leaseInfo(ctx context.Context, key []byte) (kvpb.RangeInfo, kvpb.RangeStatistics, error) {
	response, err := s.Router.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node},
		Requests: []kvpb.Request{{Kind: kvpb.LeaseInfo, Key: key}}})
	switch {
	case err != nil:
		return kvpb.RangeInfo{}, kvpb.RangeStatistics{}, err
	case len(response.Ranges) == 0 || response.Responses[0].Stats == nil:
		return kvpb.RangeInfo{}, kvpb.RangeStatistics{},
			&kvpb.UnavailableError{Cause: "the range did not return its descriptor and statistics"}
	}
	return response.Ranges[0], *response.Responses[0].Stats, nil
}

// freeze freezes the right-hand range. since is the time from which this node has been its only leaseholder.
func (s *Server) freeze(ctx context.Context, r, right *replica) (_ *raftstore.Freeze, since hlc.Timestamp, err error) {
	// Schedule the recovery first, so that the range is thawed even if this merge is interrupted.
	s.queues.merge.addAfter(right.raft.Range(), resolveMergeAfter)
	left := r.raft.Descriptor()
	err = right.commit(ctx, wholeRangeLatch(), func(_ *pebble.Batch, c *raftstore.Command) error {
		if !raftstore.Aligned(left, right.raft.Descriptor()) {
			return &kvpb.UnavailableError{Cause: "the next range's replicas are being changed"}
		}
		now := s.Clock.Now()
		since = right.decidesSince(right.raft.Lease(now).Start)
		c.Freeze = &raftstore.Freeze{Left: left.Range, LeftGeneration: left.Generation, LeftStart: left.Start, At: now}
		return nil
	})
	if err != nil {
		return nil, since, err
	}
	frozen := right.raft.Frozen()
	if frozen == nil || frozen.Left != left.Range || frozen.LeftGeneration != left.Generation {
		return nil, since, &kvpb.UnavailableError{Cause: "the next range has been thawed"}
	}
	return frozen, since, nil
}

// subsume waits until all right-hand replicas have the freeze, and then proposes the merge.
func (s *Server) subsume(ctx context.Context, r, right *replica, frozen *raftstore.Freeze, since hlc.Timestamp) error {
	deadline := time.Now().Add(freezeTimeout)
	for !right.raft.ReplicatedToAll(frozen.Index) {
		if time.Now().After(deadline) {
			return &kvpb.UnavailableError{Cause: "not all replicas of the next range can be reached"}
		}
		if err := hlc.Sleep(ctx, freezePoll); err != nil {
			return &kvpb.UnavailableError{Cause: err.Error()}
		}
	}
	return r.commit(ctx, wholeRangeLatch(), func(batch *pebble.Batch, c *raftstore.Command) (err error) {
		if c.Merge, err = r.raft.NewMerge(right.raft, since); err != nil {
			return &kvpb.UnavailableError{Cause: err.Error()}
		}
		if now := right.raft.Frozen(); now == nil || now.Index != frozen.Index {
			return &kvpb.UnavailableError{Cause: "the next range has been thawed"}
		}
		if *r.gcThreshold.Load() != *right.gcThreshold.Load() {
			return &kvpb.UnavailableError{Cause: "garbage has been collected during the merge"}
		}
		return s.joinRangeState(batch, &c.Merge.Left, &c.Merge.Right, c.Merge.FrozenAt)
	})
}

// thaw undoes a freeze whose merge can no longer apply. If it fails, the merge queue retries.
func (s *Server) thaw(right *replica, index uint64) {
	for range thawTries {
		err := right.commit(s.ctx, nil, func(_ *pebble.Batch, c *raftstore.Command) error {
			if f := right.raft.Frozen(); f != nil && f.Index == index {
				c.Thaw = index
			}
			return nil
		})
		if err == nil || hlc.Sleep(s.ctx, leaseBackoff) != nil {
			return
		}
	}
}

// joinRangeState moves the right range's abort span and GC threshold to the merged range, and writes the merge marker.
func (s *Server) joinRangeState(batch *pebble.Batch, left, right *kvpb.RangeDescriptor, at hlc.Timestamp) error {
	state := s.Engines.State
	err := eachAbortSpanEntry(state, right.Start, func(id kvpb.TxnID, value []byte) error {
		return batch.Set(engine.AppendKey(nil, keys.AbortSpanKey(left.Start, id)), bytes.Clone(value), nil)
	})
	if err != nil {
		return err
	}
	from, to := keys.AbortSpan(right.Start)
	if err := batch.DeleteRange(engine.AppendKey(nil, from), engine.AppendKey(nil, to), nil); err != nil {
		return err
	}
	mine, err := loadGCThreshold(state, left.Start)
	if err != nil {
		return err
	}
	threshold, err := loadGCThreshold(state, right.Start)
	if err != nil {
		return err
	}
	if mine.Less(threshold) {
		if err := batch.Set(
			engine.AppendKey(nil, keys.GCThreshold(left.Start)), appendTimestamp(nil, threshold), nil,
		); err != nil {
			return err
		}
	}
	if err := batch.Delete(engine.AppendKey(nil, keys.GCThreshold(right.Start)), nil); err != nil {
		return err
	}
	if err := s.dropOldMarks(batch, left.Start, at); err != nil {
		return err
	}
	return batch.Set(engine.AppendKey(nil, keys.MergeMark(left.Start, int64(right.Range))),
		binary.BigEndian.AppendUint64(nil, uint64(at.WallTime)), nil)
}

// dropOldMarks deletes the merge markers that are older than markAge.
func (s *Server) dropOldMarks(batch *pebble.Batch, start []byte, now hlc.Timestamp) error {
	from, to := keys.MergeMarks(start)
	iter, err := s.Engines.State.NewIter(&pebble.IterOptions{KeyTypes: pebble.IterKeyTypePointsOnly,
		LowerBound: engine.AppendKey(nil, from), UpperBound: engine.AppendKey(nil, to)})
	if err != nil {
		return err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		if value := iter.Value(); len(value) != 8 ||
			int64(binary.BigEndian.Uint64(value))+int64(markAge) > now.WallTime {
			continue
		}
		if err := batch.Delete(bytes.Clone(iter.Key()), nil); err != nil {
			return err
		}
	}
	return iter.Error()
}

// merged reports whether the range that starts at start has a merge marker for the range id.
func (s *Server) merged(start []byte, id kvpb.RangeID) (bool, error) {
	_, closer, err := s.Engines.State.Get(engine.AppendKey(nil, keys.MergeMark(start, int64(id))))
	if errors.Is(err, pebble.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, closer.Close()
}

// Merged implements raftstore.Observer.
func (s *Server) Merged(leftRaft, rightRaft *raftstore.Replica, m *raftstore.MergeTrigger) {
	s.queues.noteReshaped(s.Clock.PhysicalNow(), leftRaft.Range())
	if l := leftRaft.Lease(s.Clock.Now()); l.Mine {
		left, right := s.acquire(leftRaft), s.acquire(rightRaft)
		defer left.release()
		defer right.release()
		// Neither range is evaluating requests, because the merge latches the left one and the right one is frozen.
		left.reads.addHolder(m.Right.Bounds().Extent(), kvpb.LockUpdate, kvpb.TxnMeta{WriteTimestamp: m.FrozenAt})
		left.inherit(right, m.Since, m.Left.End)
		left.addSurvivors(right)
		left.decisions.join(&right.decisions)
		left.protect(s.Clock.Now()) // This covers every protected timestamp that the right range has verified.
		right.locks.Split(m.Right.Start, &left.locks)
		left.intents.forget()
		left.ready.Store(0)
		if err := left.prepare(&l.Lease, &m.Left); err != nil {
			s.Failed(fmt.Errorf("range %d: subsuming range %d: %w", m.Left.Range, m.Right.Range, err))
		}
	}
	s.forgetReplica(rightRaft)
	s.queues.notice(leftRaft.Range())
}

// decidesSince returns the time from which this store has been the only leaseholder of all the range's keys. That is
// the lease's start, or later if a merge has added keys.
func (r *replica) decidesSince(start hlc.Timestamp) hlc.Timestamp {
	if inherited := r.inherited.Load(); inherited != nil {
		return start.Max(*inherited)
	}
	return start
}

// inherit records that a merge with right has extended the range to end, and that this store has served the new keys
// since the given time. It may know the decisions of earlier leaseholders too, if they were handed over.
func (r *replica) inherit(right *replica, since hlc.Timestamp, end []byte) {
	decided := since
	if right.ready.Load() != 0 {
		decided = *right.since.Load()
	}
	since = r.decidesSince(since)
	r.inherited.Store(&since)
	r.mu.Lock()
	defer r.mu.Unlock()
	decided = decided.Max(*r.since.Load())
	r.since.Store(&decided)
	r.decidedUpTo = end
}

// adminSettleMerge tells the leaseholder of a frozen range whether the range that contains key has subsumed it. If it
// has not, it never will under that freeze.
func (s *Server) adminSettleMerge(
	ctx context.Context, r *replica, key []byte, args *kvpb.AdminArgs,
) (merged bool, err error) {
	for {
		d := r.raft.Descriptor()
		if !d.Contains(key) {
			return false, &kvpb.RangeKeyMismatchError{
				Requested: kvpb.Span{Key: key}, Ranges: []kvpb.RangeInfo{{Descriptor: *d}},
			}
		}
		if merged, err = s.merged(key, args.Range); merged || err != nil {
			return merged, err
		}
		if d.Range != args.Left || d.Generation != args.Generation {
			// A merge for that generation can no longer apply, so the marker is final.
			merged, err = s.merged(key, args.Range)
			return merged, err
		}
		err = r.commit(ctx, nil, func(_ *pebble.Batch, c *raftstore.Command) error {
			d = r.raft.Descriptor()
			if d.Range == args.Left && d.Generation == args.Generation {
				c.Amend = amended(d)
			}
			return nil
		})
		if _, rejected := errors.AsType[*raftstore.RejectedError](err); err != nil && !rejected {
			return false, err
		}
		if err := hlc.Sleep(ctx, leaseBackoff); err != nil {
			return false, &kvpb.UnavailableError{Cause: err.Error()}
		}
	}
}

// amended returns a copy of the descriptor with the next generation.
func amended(d *kvpb.RangeDescriptor) *kvpb.RangeDescriptor {
	next := *d
	next.Generation++
	return &next
}

// resolveMerge determines the outcome of the merge for which a range is frozen, and then removes or thaws the range.
func (s *Server) resolveMerge(ctx context.Context, r *replica) (again time.Duration, err error) {
	frozen := r.raft.Frozen()
	if frozen == nil {
		return 0, nil
	}
	if age := time.Duration(s.Clock.PhysicalNow() - frozen.At.WallTime); age < resolveMergeAfter {
		return resolveMergeAfter - age, nil
	}
	if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
		return 0, err
	}
	response, err := s.Router.Send(ctx,
		&kvpb.BatchRequest{Header: kvpb.Header{Gateway: s.Node}, Requests: []kvpb.Request{
			{Kind: kvpb.AdminSettleMerge, Key: frozen.LeftStart,
				Admin: &kvpb.AdminArgs{Range: r.raft.Range(), Left: frozen.Left, Generation: frozen.LeftGeneration}}}})
	if err != nil {
		return 0, err
	}
	if response.Responses[0].Found {
		if len(response.Ranges) > 0 {
			err = r.raft.Subsumed(&response.Ranges[0].Descriptor)
		}
		return resolveMergeAfter, err // The replica is removed when the local left-hand replica applies the merge.
	}
	s.thaw(r, frozen.Index)
	return resolveMergeAfter, nil
}

// adminUnsplit clears the sticky flag of the range's start key, so that the range may be merged.
func (s *Server) adminUnsplit(ctx context.Context, r *replica, key []byte) error {
	return s.stick(ctx, r, key, false)
}

// stick sets or clears the sticky flag. It does nothing if key is not the range's start key.
func (s *Server) stick(ctx context.Context, r *replica, key []byte, sticky bool) error {
	err := r.commit(ctx, nil, func(_ *pebble.Batch, c *raftstore.Command) error {
		if d := r.raft.Descriptor(); bytes.Equal(d.Start, key) && d.Sticky != sticky {
			c.Amend = amended(d)
			c.Amend.Sticky = sticky
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.publish(ctx, r.raft)
}

// Two ranges are merged only if their combined size is below 1/mergeSizePart of the split size. If they were split by
// load, their combined load must also be below 1/mergeLoadPart of the split threshold.
const (
	mergeSizePart = 2
	mergeLoadPart = 4
)

// mayMerge reports whether two adjacent ranges may be merged, given their combined size in bytes and their combined
// weightedLoad.
func mayMerge(left, right *kvpb.RangeDescriptor, bytes int64, load float64, maxBytes int64, splitRate float64) bool {
	mayJoin := string(left.End) == string(right.Start) && mayMergeAt(right.Start) && !right.Sticky
	isCalm := !right.ForLoad || splitRate <= 0 || load < splitRate/mergeLoadPart
	return mayJoin && isCalm && bytes < maxBytes/mergeSizePart
}

// mergeLimit returns the split size that applies to a merge of a range with its right neighbor. The pieces of a large
// range stay apart until both have reached all their replicas, and while several nodes can share the scans of either.
func (s *Server) mergeLimit(left *raftstore.Replica, right *kvpb.RangeDescriptor, scanned bool) int64 {
	if scanned && s.loadCanMove() {
		return s.PieceBytes
	}
	d := left.Descriptor()
	if !raftstore.Aligned(d, right) || !s.isEverywhere(d) || !s.planReplicas(left).None() {
		return s.PieceBytes
	}
	return s.MaxRangeBytes
}

// considerMerge adds a range to the merge queue if it is frozen or might subsume its right neighbor.
func (s *Server) considerMerge(raft *raftstore.Replica) {
	switch d := raft.Descriptor(); {
	case raft.Frozen() != nil:
		s.queues.merge.addAfter(d.Range, resolveMergeAfter)
	case s.MergeAfter < 0 || !mayMergeAt(d.End) || !s.policyOf(d).continues:
	default:
		limit := s.sizeLimit(d)
		right, isLocal := s.store.ReplicaFor(d.End)
		if raft.SizeBytes() < limit/mergeSizePart &&
			(!isLocal || mayMerge(d, right.Descriptor(), raft.SizeBytes()+right.SizeBytes(), 0, limit, 0)) {
			s.queues.merge.addAfter(d.Range, s.MergeAfter)
		}
	}
}

// processMerge is the merge queue's work. It merges a small, cold range with its right neighbor, or resolves an
// interrupted merge.
func (s *Server) processMerge(ctx context.Context, id kvpb.RangeID) (again time.Duration, err error) {
	process := s.onLeaderReplica(func(ctx context.Context, r *replica) (err error) {
		if r.raft.Frozen() != nil {
			again, err = s.resolveMerge(ctx, r)
			return err
		}
		if s.MergeAfter < 0 || !s.policyOf(r.raft.Descriptor()).continues {
			return nil
		}
		again = s.queues.mergeDelay(id, s.Clock.PhysicalNow(), s.MergeAfter)
		if again > 0 {
			return nil
		}
		mine := r.statistics()
		info, other, err := s.leaseInfo(ctx, r.raft.Descriptor().End)
		if err != nil {
			return err
		}
		bytes := mine.KeyBytes + mine.ValueBytes + other.KeyBytes + other.ValueBytes
		left, right := r.raft.Descriptor(), &info.Descriptor
		load := weightedLoad(mine.Reads+other.Reads, mine.Writes+other.Writes)
		limit := s.mergeLimit(r.raft, right, mine.MostlyScans || other.MostlyScans)
		if !mayMerge(left, right, bytes, load, limit, s.SplitRate) || s.mergeKeepsGarbage(left, right) {
			return nil
		}
		if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
			return err
		}
		err = s.merge(ctx, r)
		if errors.Is(err, errHistoryNeeded) {
			again, err = s.MergeAfter, nil
		}
		return err
	})
	_, err = process(ctx, id)
	return again, err
}
