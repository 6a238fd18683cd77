package server

import (
	"bytes"
	"context"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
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
	policy, err := s.policyFor(ctx, r)
	if err != nil {
		return err
	}
	writers := []concurrency.Latch{
		{Span: kvpb.Span{Key: q.Key, EndKey: q.Value}, Write: true, Timestamp: hlc.MaxTimestamp},
	}
	return r.commit(ctx, writers, func(batch *pebble.Batch, c *raftstore.Command) error {
		d := r.raft.Descriptor()
		if err := s.checkBounds(d, b); err != nil {
			return err
		}
		*a = kvpb.Response{Value: q.Key}
		if threshold := policy.Threshold(rangeSpan(r), now); threshold.Less(q.RefreshFrom) {
			a.Int = int64(min(time.Duration(q.RefreshFrom.WallTime-threshold.WallTime)+time.Second, s.ttl(r)))
			return nil
		}
		if !r.advanceGC(q.RefreshFrom, policy.ReadAt, r.raft.Lease(now).Start) {
			return errPolicyOutdated
		}
		span := kvpb.Span{Key: q.Key, EndKey: q.Value}
		if bytes.Compare(d.End, span.EndKey) < 0 {
			span.EndKey = d.End
		}
		if a.Value, c.Stats, err = mvcc.Purge(s.Engines.State, batch, span, purgeBytes); err != nil {
			return err
		}
		return r.writeGCThreshold(batch)
	})
}
