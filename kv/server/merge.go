package server

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/txn/hlc"
)

// The leaseholder of the left of two ranges merges them (raftstore/merge.go has
// what must hold below):
//
//	gather   the right range's replicas onto the left's stores, its lease here
//	freeze   the right range, under a latch on all of it: it serves nothing more
//	wait     until every replica of it has the freeze in its log
//	merge    in the left's log, under a latch on all of it
//
// It has both leases then, so that what only a leaseholder knows passes over in
// memory: the locks, and up to when the right range was read. What else the right
// range's leaseholder of before decided lies before the start of its lease here.
//
// When it dies in between, the right range stays frozen. Its leaseholder asks the
// left's after a while what has become of the merge (settle): that one looks for
// the mark that a merge leaves, and where there is none raises its generation, so
// that none can happen any more. Then the right range is thawed.
//
// A client's request to the frozen range is sent away and comes again: to it the
// merge is a pause of some milliseconds.

// Patiences of a merge.
const (
	// freezePatience is how long all replicas may need to have the freeze.
	freezePatience = time.Second
	freezePoll     = 5 * time.Millisecond
	// settleAfter is how long a range is frozen before its leaseholder asks.
	settleAfter = 3 * time.Second
	// thawTries bounds how often a merge that failed tries to thaw by itself.
	thawTries = 5
	// markAge is how long the mark of a merge is kept: for replicas of the
	// subsumed range that could still form a quorum and know nothing of it.
	markAge = 7 * 24 * time.Hour
)

// errMerging sends a request to a frozen range away; the router tries again.
var errMerging = &kvpb.UnavailableError{Cause: "the range is being merged"}

// everything is a latch on all keys of a range.
func everything() []concurrency.Latch {
	return []concurrency.Latch{{Span: kvpb.Span{Key: []byte{keys.LocalPrefix}, EndKey: keys.Max}, Write: true}}
}

// adminMerge takes the bound at key away, if the range ends there.
func (s *Server) adminMerge(ctx context.Context, r *replica, key []byte) error {
	d := r.raft.Descriptor()
	switch {
	case d.Contains(key) && !bytes.Equal(d.Start, key):
		return nil
	case !bytes.Equal(d.End, key):
		return malformed("the range does not end at the bound that shall go")
	case !mayMergeAt(key):
		return malformed("the ranges of the system's own keys can't be merged")
	case !s.Version.Active(version.Merges):
		return malformed("ranges can't be merged before all nodes are upgraded")
	}
	return s.merge(ctx, r)
}

// mayMergeAt reports whether a bound between ranges may ever go: those of the
// directory and of the system's keys stay.
func mayMergeAt(key []byte) bool {
	return bytes.Compare(keys.TableMin, key) < 0 && bytes.Compare(key, keys.Max) < 0
}

// merge has the range subsume the next one.
func (s *Server) merge(ctx context.Context, r *replica) error {
	release, ok := r.raft.Hold()
	if !ok {
		return unavailable(raftstore.ErrBusy)
	}
	defer release()
	right, err := s.gather(ctx, r)
	if err != nil {
		return err
	}
	defer right.leave()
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

// gather brings the next range's replicas and its lease to where the range's
// are, and returns its replica here, taken.
func (s *Server) gather(ctx context.Context, r *replica) (*replica, error) {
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
		request := kvpb.Request{Key: left.End}
		switch {
		case !raftstore.Aligned(left, left):
			return nil, &kvpb.UnavailableError{Cause: "the range's replicas are being changed"}
		case !raftstore.Aligned(left, d):
			request.Kind, request.Admin = kvpb.AdminChangeReplicas, &kvpb.AdminArgs{}
			// The first becomes the leaseholder where the present one goes.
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
			return s.take(raft), nil
		}
		_, err = s.Router.Send(ctx, &kvpb.BatchRequest{
			Header: kvpb.Header{Gateway: s.Node}, Requests: []kvpb.Request{request},
		})
		if err != nil {
			return nil, err
		}
	}
	return nil, &kvpb.UnavailableError{Cause: "the next range does not come to rest here"}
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
			&kvpb.UnavailableError{Cause: "a range does not say what it is"}
	}
	return response.Ranges[0], *response.Responses[0].Stats, nil
}

// freeze stops the next range. since is from when on this node has decided
// alone about what it holds.
func (s *Server) freeze(ctx context.Context, r, right *replica) (_ *raftstore.Freeze, since hlc.Timestamp, err error) {
	// Whatever happens to this merge, somebody looks after the range.
	s.queues.merge.addAfter(right.raft.Range(), settleAfter)
	left := r.raft.Descriptor()
	err = right.commit(ctx, everything(), func(_ *pebble.Batch, c *raftstore.Command) error {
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
		return nil, since, &kvpb.UnavailableError{Cause: "the next range was thawed meanwhile"}
	}
	return frozen, since, nil
}

// subsume waits until the right range's replicas are ready and proposes the
// merge.
func (s *Server) subsume(ctx context.Context, r, right *replica, frozen *raftstore.Freeze, since hlc.Timestamp) error {
	deadline := time.Now().Add(freezePatience)
	for !right.raft.HaveAll(frozen.Index) {
		if time.Now().After(deadline) {
			return &kvpb.UnavailableError{Cause: "not all replicas of the next range can be reached"}
		}
		if err := sleep(ctx, freezePoll); err != nil {
			return &kvpb.UnavailableError{Cause: err.Error()}
		}
	}
	return r.commit(ctx, everything(), func(batch *pebble.Batch, c *raftstore.Command) (err error) {
		if c.Merge, err = r.raft.NewMerge(right.raft, since); err != nil {
			return &kvpb.UnavailableError{Cause: err.Error()}
		}
		if now := right.raft.Frozen(); now == nil || now.Index != frozen.Index {
			return &kvpb.UnavailableError{Cause: "the next range was thawed meanwhile"}
		}
		return s.joinRangeState(batch, &c.Merge.Left, &c.Merge.Right, c.Merge.FrozenAt)
	})
}

// thaw takes a freeze back whose merge can't happen any more. Where it fails,
// the queue tries on.
func (s *Server) thaw(right *replica, index uint64) {
	for range thawTries {
		err := right.commit(s.ctx, nil, func(_ *pebble.Batch, c *raftstore.Command) error {
			if f := right.raft.Frozen(); f != nil && f.Index == index {
				c.Thaw = index
			}
			return nil
		})
		if err == nil || sleep(s.ctx, leaseBackoff) != nil {
			return
		}
	}
}

// joinRangeState gives the merged range what is kept under the right range's
// start, and leaves the mark of the merge.
func (s *Server) joinRangeState(batch *pebble.Batch, left, right *kvpb.RangeDescriptor, at hlc.Timestamp) error {
	state := s.Engines.State
	err := eachAbortMarker(state, right.Start, func(id kvpb.TxnID, value []byte) error {
		return batch.Set(engine.AppendKey(nil, keys.AbortMarker(left.Start, id)), bytes.Clone(value), nil)
	})
	if err != nil {
		return err
	}
	from, to := keys.AbortMarkers(right.Start)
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

// dropOldMarks removes the marks of merges long ago.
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

// merged reports whether the range has subsumed another one, by the mark.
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
		left, right := s.take(leftRaft), s.take(rightRaft)
		defer left.leave()
		defer right.leave()
		// Nothing is evaluated on either range now: the merge holds a latch on the
		// left one, and the right one is frozen.
		left.reads.add(kvpb.Span{Key: m.Right.Start, EndKey: m.Right.End}, m.FrozenAt, kvpb.TxnID{})
		left.inherit(m.Since, m.Left.End)
		left.spare(right)
		left.decisions.join(&right.decisions)
		left.protect(s.Clock.Now()) // whatever the right one has promised is older
		right.locks.Split(m.Right.Start, &left.locks)
		left.intents.forget()
		left.ready.Store(0)
		if err := left.prepare(&l.Lease, &m.Left); err != nil {
			s.Failed(fmt.Errorf("range %d: taking range %d over: %w", m.Left.Range, m.Right.Range, err))
		}
	}
	s.forgetReplica(rightRaft)
	s.queues.notice(leftRaft.Range())
}

// decidesSince returns from when on this leaseholder has decided alone about
// all that the range holds, given the start of its lease: parts of the range may
// have come under it by a merge later.
func (r *replica) decidesSince(start hlc.Timestamp) hlc.Timestamp {
	if inherited := r.inherited.Load(); inherited != nil {
		return start.Max(*inherited)
	}
	return start
}

// inherit notes that the range goes up to end now, and that this leaseholder has decided
// alone about what is new since a moment.
func (r *replica) inherit(since hlc.Timestamp, end []byte) {
	since = r.decidesSince(since)
	r.inherited.Store(&since)
	r.mu.Lock()
	r.decidedUpTo = end
	r.mu.Unlock()
}

// adminSettleMerge answers the leaseholder of a frozen range: whether the range
// that holds the key of the request has subsumed it. If not, it never will under
// the freeze that is asked about.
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
			// What was proposed under that generation has no effect any more: it had
			// its effect before, or never.
			merged, err = s.merged(key, args.Range)
			return merged, err
		}
		err = r.commit(ctx, nil, func(_ *pebble.Batch, c *raftstore.Command) error {
			if d = r.raft.Descriptor(); d.Range == args.Left && d.Generation == args.Generation {
				c.Amend = amended(d)
			}
			return nil
		})
		if _, rejected := errors.AsType[*raftstore.RejectedError](err); err != nil && !rejected {
			return false, err
		}
		if err := sleep(ctx, leaseBackoff); err != nil {
			return false, &kvpb.UnavailableError{Cause: err.Error()}
		}
	}
}

// amended returns the descriptor's next generation.
func amended(d *kvpb.RangeDescriptor) *kvpb.RangeDescriptor {
	next := *d
	next.Generation++
	return &next
}

// settle finds out what has become of the merge that a range is frozen for.
func (s *Server) settle(ctx context.Context, r *replica) (again time.Duration, err error) {
	frozen := r.raft.Frozen()
	if frozen == nil {
		return 0, nil
	}
	if age := time.Duration(s.Clock.PhysicalNow() - frozen.At.WallTime); age < settleAfter {
		return settleAfter - age, nil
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
		return settleAfter, err // it goes when the left range's replica here gets there
	}
	s.thaw(r, frozen.Index)
	return settleAfter, nil
}

// adminUnsplit takes back that the range's first key was asked for.
func (s *Server) adminUnsplit(ctx context.Context, r *replica, key []byte) error {
	if !s.Version.Active(version.Merges) {
		return malformed("bounds of ranges can't be given up before all nodes are upgraded")
	}
	return s.stick(ctx, r, key, false)
}

// stick notes whether a bound was asked for; a key that is no range's first is
// passed over.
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

// Merges are for ranges that stay small: together below a part of the size at
// which they would be split, and with a load far below that at which they would
// be.
const (
	mergeSizePart = 2
	mergeLoadPart = 4
)

// mayMerge reports whether a range may be merged with the next one, by what is
// known of both: sizes in bytes, the load as weightedLoad gives it.
func mayMerge(left, right *kvpb.RangeDescriptor, bytes int64, load float64, maxBytes int64, splitRate float64) bool {
	return string(left.End) == string(right.Start) && mayMergeAt(right.Start) && !right.Sticky &&
		bytes < maxBytes/mergeSizePart && (splitRate <= 0 || load < splitRate/mergeLoadPart)
}

// considerMerge has a range looked at that might subsume the next one.
func (s *Server) considerMerge(raft *raftstore.Replica) {
	switch d, stats := raft.Descriptor(), raft.Statistics(); {
	case raft.Frozen() != nil:
		s.queues.merge.addAfter(d.Range, settleAfter)
	case s.MergeAfter < 0 || !mayMergeAt(d.End) || stats.KeyBytes+stats.ValueBytes >= s.MaxRangeBytes/mergeSizePart ||
		!s.Version.Active(version.Merges):
	default:
		if right, ok := s.store.ReplicaFor(d.End); ok {
			other := right.Statistics()
			if !mayMerge(
				d, right.Descriptor(), stats.KeyBytes+stats.ValueBytes+other.KeyBytes+other.ValueBytes, 0,
				s.MaxRangeBytes, 0,
			) {
				return
			}
		}
		s.queues.merge.addAfter(d.Range, s.MergeAfter)
	}
}

// keepMerged merges a range with the next one where both are small and cold,
// and settles what a merge has left behind.
func (s *Server) keepMerged(ctx context.Context, id kvpb.RangeID) (again time.Duration, err error) {
	process := s.ledRange(func(ctx context.Context, r *replica) (err error) {
		if r.raft.Frozen() != nil {
			again, err = s.settle(ctx, r)
			return err
		}
		if s.MergeAfter < 0 {
			return nil
		}
		if again = s.queues.unsettledFor(id, s.Clock.PhysicalNow(), s.MergeAfter); again > 0 {
			return nil
		}
		mine := r.statistics()
		info, other, err := s.leaseInfo(ctx, r.raft.Descriptor().End)
		if err != nil {
			return err
		}
		bytes := mine.KeyBytes + mine.ValueBytes + other.KeyBytes + other.ValueBytes
		if !mayMerge(
			r.raft.Descriptor(), &info.Descriptor, bytes,
			weightedLoad(mine.Reads+other.Reads, mine.Writes+other.Writes), s.MaxRangeBytes, s.SplitRate,
		) {
			return nil
		}
		if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
			return err
		}
		return s.merge(ctx, r)
	})
	_, err = process(ctx, id)
	return again, err
}
