package server

import (
	"bytes"
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"sort"
	"time"

	"github.com/cairndb/cairn/kv/allocator"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file decides how large ranges are. A transaction that writes to two ranges costs about twice as much as one that
// writes to one, so a range is split by size only in order to be copied, or to share its scans (load_split.go):
//
//   - If there are more nodes than replicas, ranges move all the time, and they are kept below Config.PieceBytes.
//   - Otherwise every node has all the data, and a range grows up to Config.MaxRangeBytes. It is divided into pieces of
//     PieceBytes when a new or an outdated replica needs a snapshot. An interrupted copy thus loses only one piece, and
//     the receiver needs no room for a second copy of the whole range. The merge queue joins the pieces afterwards.
//
// A range above PieceBytes is called large. Background work visits it part by part; see Server.parts.

func (s *Server) isLarge(raft *raftstore.Replica) bool { return raft.SizeBytes() > s.PieceBytes }

// isEverywhere reports whether a range belongs on every node.
func (s *Server) isEverywhere(d *kvpb.RangeDescriptor) (everywhere bool) {
	policy := s.policyOf(d).Policy
	s.withClusterView(func(p *allocator.ClusterView) { everywhere = p.FillsCluster(policy) })
	return everywhere
}

// sizeLimit returns the size in bytes above which a range is split even if no replica needs a snapshot.
func (s *Server) sizeLimit(d *kvpb.RangeDescriptor) int64 {
	if s.isEverywhere(d) {
		return s.MaxRangeBytes
	}
	return s.PieceBytes
}

// wantsSplit reports whether splitBySize has work on a range.
func (s *Server) wantsSplit(raft *raftstore.Replica) bool {
	if !s.isLarge(raft) {
		return false
	}
	if r := s.acquireIfActive(raft); r != nil {
		defer r.release()
		if r.dividing.Load() {
			return true
		}
	}
	return raft.SizeBytes() > s.sizeLimit(raft.Descriptor())
}

// noticeSize queues a range that has just become large. The replica scanner watches it from then on.
func (s *Server) noticeSize(r *replica) {
	if s.isLarge(r.raft) && !r.noticed.Swap(true) {
		s.queues.split.add(r.raft.Range())
	}
}

// divide has a large range split into pieces. It returns false if the range is as small as it can be.
func (s *Server) divide(r *replica) bool {
	if !s.isLarge(r.raft) || s.Clock.PhysicalNow() < r.splitAfter.Load() ||
		faultinject.Broken(faultinject.SnapshotsArePieces) {
		return false
	}
	if !r.dividing.Swap(true) {
		faultinject.Reach(faultinject.LargeRangeDivided)
		s.queues.split.add(r.raft.Range())
	}
	return true
}

// divideTimeout is how long a snapshot waits for its range to be divided. The whole range is sent afterwards, because
// the split may depend on a range that is unavailable.
const (
	divideTimeout = time.Minute
	dividePoll    = 50 * time.Millisecond
)

// divideForSnapshot implements raftstore.Config.BeforeSnapshot.
func (s *Server) divideForSnapshot(ctx context.Context, raft *raftstore.Replica) {
	if !s.isLarge(raft) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, divideTimeout)
	defer cancel()
	r := s.acquire(raft)
	defer r.release()
	for s.divide(r) {
		if _, leads := raft.Leader(); !leads || hlc.Sleep(ctx, dividePoll) != nil {
			return
		}
	}
}

// splitPause is the backoff for a range that could not be split.
const splitPause = 2 * time.Minute

// splitBySize splits a range until it is within its limit. Each split reads the data to its left, so a range that is
// far too large loses three quarters of the limit at a time, and the new range continues with the rest.
func (s *Server) splitBySize(ctx context.Context, r *replica) error {
	for s.Clock.PhysicalNow() >= r.splitAfter.Load() {
		d, size, limit := r.raft.Descriptor(), r.raft.SizeBytes(), s.PieceBytes
		if size > limit && !r.dividing.Load() {
			limit = s.sizeLimit(d)
		}
		if size <= limit {
			break
		}
		if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
			return err
		}
		key, err := mvcc.SplitKey(ctx, s.Engines.State, d.Bounds(), keys.SystemMin, min(size, limit*3/2))
		if err != nil {
			return err
		}
		if key == nil {
			// A range with a single huge key cannot be split, and each attempt reads all of it.
			r.splitAfter.Store(s.Clock.PhysicalNow() + int64(splitPause))
			break
		}
		if err := s.splitAt(ctx, r, key, boundary{}); err != nil {
			return err
		}
		if err := s.publish(ctx, r.raft); err != nil {
			return err
		}
	}
	r.dividing.Store(false)
	r.noticed.Store(s.isLarge(r.raft))
	return nil
}

// parts divides a range into bounds that each hold about PieceBytes or less. It scans no data.
func (s *Server) parts(raft *raftstore.Replica) (parts []kvpb.Bounds, _ error) {
	rest := raft.Descriptor().Bounds()
	if !s.isLarge(raft) {
		return []kvpb.Bounds{rest}, nil
	}
	total, err := s.Engines.State.DiskUsage(rest)
	share := max(total/(raft.SizeBytes()/s.PieceBytes+1), 1)
	var ends [][]byte
	for _, key := range s.Engines.State.SplitKeys(rest.Extent().Key, rest.Extent().EndKey) {
		if rest.Contains(key) {
			ends = append(ends, keys.Address(key))
		}
	}
	slices.SortFunc(ends, bytes.Compare)
	for err == nil {
		ends = ends[sort.Search(len(ends), func(i int) bool {
			used, failure := s.Engines.State.DiskUsage(kvpb.Bounds{Start: rest.Start, End: ends[i]})
			err = cmp.Or(err, failure)
			return used >= share
		}):]
		if len(ends) == 0 {
			break
		}
		parts, rest.Start = append(parts, kvpb.Bounds{Start: rest.Start, End: ends[0]}), ends[0]
	}
	if faultinject.Broken(faultinject.PartsCoverTheRange) {
		return parts, err
	}
	return append(parts, rest), err
}

// eachPart visits the parts of a range within some bounds. The order is random, because a pass over a large range can
// take an hour, and one that lease transfers keep interrupting must not always miss the same parts.
func (s *Server) eachPart(raft *raftstore.Replica, within kvpb.Bounds, visit func(kvpb.Bounds) error) error {
	parts, err := s.parts(raft)
	for _, i := range rand.Perm(len(parts)) {
		if err == nil && parts[i].Overlaps(within) {
			err = visit(parts[i].Intersect(within))
		}
	}
	return err
}

// eachChunk passes over the keys within some bounds. work processes the beginning of a span, and returns the key at
// which to continue, or nil. There is a pause before a span is continued, and one at the end.
func (s *Server) eachChunk(
	ctx context.Context, b kvpb.Bounds, pause time.Duration, work func(rest kvpb.Span) (next []byte, _ error),
) error {
	spans, err := engine.Spans(s.Engines.State, b)
	for err == nil && len(spans) > 0 {
		spans[0].Key, err = work(spans[0])
		continues := spans[0].Key != nil
		if !continues {
			spans = spans[1:]
		}
		if err == nil && (continues || len(spans) == 0) {
			err = hlc.Sleep(ctx, pause)
		}
	}
	return err
}
