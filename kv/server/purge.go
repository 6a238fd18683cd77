package server

import (
	"bytes"
	"context"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/raftstore"
)

// purgeBytes limits the data that one Purge request removes. It must read that data to keep the range statistics exact.
const purgeBytes = 2 << 20

// purge evaluates a Purge request, which deletes a part of a dropped table or index with a range tombstone. It obeys
// the same retention policy as garbage collection.
func (s *Server) purge(ctx context.Context, r *replica, b *kvpb.BatchRequest, a *kvpb.Response) error {
	q, now := &b.Requests[0], s.Clock.Now()
	if bytes.Compare(q.Key, q.Value) >= 0 {
		return malformed("a purge of an empty span")
	}
	part := kvpb.Span{Key: q.Key, EndKey: keys.Earlier(q.Value, r.bounds().SpanEnd(q.Key))}
	// A colocated index cannot be separated from its group, so the history of the whole group counts.
	extent := part.Bounds().Extent()
	separable := kvpb.Bounds{Start: extent.Key, End: extent.EndKey}
	if err := s.checkBounds(r.raft.Descriptor(), b); err != nil {
		return err
	}
	negligible, err := mvcc.HasAtMost(s.Engines.State, part, q.NegligibleBytes())
	if err != nil {
		return err
	}
	policy, err := s.purgePolicy(ctx, r, q, now)
	if err != nil {
		return err
	}
	// Garbage collection can take care of a little data, but it applies the default TTL once the caller is done.
	threshold := policy.Threshold(separable, now)
	if threshold.Less(q.RefreshFrom) && (!negligible || policy.TTL(separable) > policy.Default) {
		a.Value, a.Int = q.Key, q.RefreshFrom.WallTime-threshold.WallTime+int64(time.Second)
		return nil
	}
	if negligible {
		a.Value = part.EndKey
		return nil
	}
	if policy.Threshold(r.bounds(), now).Less(q.RefreshFrom) {
		// A range has one GC threshold, and its other data must keep its history. The router follows the split.
		for _, key := range [][]byte{separable.End, separable.Start} {
			if err := s.splitWithin(ctx, r, key, boundary{}); err != nil {
				return err
			}
		}
	}
	// A purge does not report to a pending split, which would have to begin again.
	if err := r.excludeSplits(ctx); err != nil {
		return err
	}
	defer r.allowSplits()
	writers := []concurrency.Latch{
		{Span: kvpb.Span{Key: q.Key, EndKey: q.Value}, Write: true, Timestamp: hlc.MaxTimestamp},
	}
	return r.commit(ctx, writers, func(batch *pebble.Batch, c *raftstore.Command) error {
		d := r.raft.Descriptor()
		if err := s.checkBounds(d, b); err != nil {
			return err
		}
		if policy.Threshold(r.bounds(), now).Less(q.RefreshFrom) {
			return &kvpb.UnavailableError{Cause: "the range was merged during a purge"}
		}
		if !r.advanceGC(q.RefreshFrom, policy.ReadAt, r.raft.Lease(now).Start) {
			return errPolicyOutdated
		}
		span := kvpb.Span{Key: q.Key, EndKey: keys.Earlier(q.Value, d.Bounds().SpanEnd(q.Key))}
		if a.Value, c.Stats, err = mvcc.Purge(s.Engines.State, batch, span, purgeBytes); err != nil {
			return err
		}
		return r.writeGCThreshold(batch)
	})
}

func (s *Server) purgePolicy(
	ctx context.Context, r *replica, q *kvpb.Request, now hlc.Timestamp,
) (*retention.Policy, error) {
	if !q.Urgent {
		return s.policyFor(ctx, r, hlc.Timestamp{})
	}
	policy, err := s.policyFor(ctx, r, now) // The operator may just have released a protection.
	if err != nil {
		return nil, err
	}
	return policy.WithCutoff(q.RefreshFrom), nil
}
