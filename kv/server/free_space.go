package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/raftstore"
)

// This file returns the space of deleted data to the file system. Pebble compacts as a side effect of writes, so a
// store that is idle or full would otherwise keep it.

// Collection is the result of CollectBefore.
type Collection struct {
	// Applied holds, for each range that has been dealt with, the index of the log from which its garbage is gone.
	Applied map[kvpb.RangeID]uint64
	// Protected holds the timestamps of the protections that keep earlier history, by their owners.
	Protected map[string]hlc.Timestamp
}

// CollectBefore garbage collects the tables whose leases this store has, without pauses. It gives up their history
// before cutoff regardless of TTLs. If a range fails, it continues with the others and returns the first error.
func (s *Server) CollectBefore(ctx context.Context, cutoff hlc.Timestamp) (c Collection, failure error) {
	serving := s.serving.Local()
	if !serving.TryRLock() {
		return c, errStopping
	}
	defer serving.RUnlock()
	if err := s.Clock.Update(cutoff); err != nil {
		return c, err
	}
	c = Collection{Applied: map[kvpb.RangeID]uint64{}, Protected: map[string]hlc.Timestamp{}}
	began := s.Clock.Now()
	for next := s.store.ReplicasFrom(nil, 1); len(next) > 0 && ctx.Err() == nil; {
		raft := next[0]
		err := s.collectRange(ctx, raft, cutoff, began, &c)
		if err != nil && !errors.As(err, new(*kvpb.NotLeaseholderError)) {
			failure = cmp.Or(failure, fmt.Errorf("range %d: %w", raft.Range(), err))
		}
		next = s.store.ReplicasFrom(keys.Next(raft.Descriptor().Start), 1) // This finds the result of a split too.
	}
	return c, cmp.Or(ctx.Err(), failure)
}

func hasGarbage(raft *raftstore.Replica) bool {
	stats := raft.Statistics()
	return stats.VersionCount > stats.LiveCount
}

func (s *Server) collectRange(
	ctx context.Context, raft *raftstore.Replica, cutoff, began hlc.Timestamp, c *Collection,
) error {
	if _, leads := raft.Leader(); !leads && !hasGarbage(raft) {
		return nil
	}
	r := s.acquire(raft)
	defer r.release()
	if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil {
		return err
	}
	if err := s.splitWithin(ctx, r, retention.FirstUserKey, boundary{}); err != nil {
		return err
	}
	policy, err := s.policyFor(ctx, r, began)
	if err != nil {
		return err
	}
	for _, p := range policy.Protecting(r.bounds(), began) {
		if p.Timestamp.Less(cutoff) {
			c.Protected[p.Owner] = p.Timestamp
		}
	}
	if hasGarbage(raft) {
		policy = policy.WithCutoff(cutoff)
		if err := s.splitOffExpired(ctx, r, policy.HeldBack(r.bounds(), began), policy, began); err != nil {
			return err
		}
		r.gc.due.Store(0)
		r.gc.swept.Store(nil)
		if err := s.collectVersions(ctx, r, policy, began, 0); err != nil {
			return err
		}
	}
	c.Applied[raft.Range()] = raft.AppliedIndex()
	return nil
}

// catchUpTimeout is how long Compact waits for replicas to apply the deletions of their leaseholders.
const catchUpTimeout = 5 * time.Second

// Compact returns as much space as possible to the file system. applied combines the results of CollectBefore on all
// stores. missed counts the replicas that may still have garbage, because they lag or no store has collected them. The
// error is engine.ErrNoRoom if the disk is too full for a compaction, and a *kvpb.UnavailableError if the node is
// stopping.
func (s *Server) Compact(ctx context.Context, applied map[kvpb.RangeID]uint64) (missed int, _ error) {
	serving := s.serving.Local()
	if !serving.TryRLock() {
		return 0, errStopping
	}
	defer serving.RUnlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.ctx, cancel)()
	deadline := time.Now().Add(catchUpTimeout)
	for _, raft := range s.store.Replicas() {
		index, collected := applied[raft.Range()]
		for raft.AppliedIndex() < index && time.Now().Before(deadline) {
			if err := hlc.Sleep(ctx, chunkPause); err != nil {
				return 0, err
			}
		}
		if raft.AppliedIndex() < index || (!collected && hasGarbage(raft)) {
			missed++
		}
	}
	return missed, s.Engines.ReclaimAtOnce(ctx, func() error {
		// Each step frees space of its own, so that it is worth trying after another has failed.
		dataErr := s.reclaim(ctx, math.MinInt64)
		logErr := s.Engines.CompactLog(ctx)
		localErr := s.Engines.CompactSpan(ctx, []byte{keys.LocalPrefix}, keys.Min)
		return cmp.Or(dataErr, logErr, localErr)
	})
}

// reclaim truncates the Raft logs, and compacts the parts of ranges that take at least minExcess bytes more on disk
// than their data has. It begins with the largest excess, because a compaction needs room before it frees any.
func (s *Server) reclaim(ctx context.Context, minExcess int64) (failure error) {
	if err := s.store.TruncateLogs(ctx); err != nil {
		return err
	}
	var candidates []oversizedPart
	for _, raft := range s.store.Replicas() {
		found, err := s.oversizedParts(ctx, raft, minExcess)
		if err != nil {
			return err
		}
		candidates = append(candidates, found...)
	}
	slices.SortFunc(candidates, func(a, b oversizedPart) int { return cmp.Compare(b.excess, a.excess) })
	for _, c := range candidates {
		err := s.eachChunk(ctx, c.Bounds, 0, func(span kvpb.Span) ([]byte, error) {
			return nil, s.Engines.CompactSpan(ctx, span.Key, span.EndKey)
		})
		failure = cmp.Or(failure, err) // A later part may fit even if this one did not.
	}
	return failure
}

// oversizedPart is a part of a range that takes excess bytes more on disk than its data has.
type oversizedPart struct {
	kvpb.Bounds
	excess int64
}

// oversizedParts reads a large range, because its statistics do not say where data has been deleted.
func (s *Server) oversizedParts(
	ctx context.Context, raft *raftstore.Replica, minExcess int64,
) (found []oversizedPart, _ error) {
	parts, err := s.parts(raft)
	if err != nil {
		return nil, err
	}
	for _, part := range parts {
		stats := raft.Statistics()
		if len(parts) > 1 {
			if stats, err = mvcc.Statistics(s.Engines.State, part); err != nil {
				return nil, err
			}
		}
		onDisk, err := s.Engines.State.DiskUsage(part)
		if err != nil || ctx.Err() != nil {
			return nil, cmp.Or(err, ctx.Err())
		}
		// Data that cannot be compressed takes slightly more than its size.
		if excess := onDisk - (stats.KeyBytes+stats.ValueBytes)*9/8; onDisk > 0 && excess >= minExcess {
			found = append(found, oversizedPart{part, excess})
		}
	}
	return found, nil
}

// trimInterval is the time between two calls of TrimLogs.
const trimInterval = time.Minute

func (s *Server) trimLogs(ctx context.Context) {
	for hlc.Sleep(ctx, s.Clock.InStep(trimInterval)) == nil {
		s.store.TrimLogs()
	}
}

// A store reclaims space by itself if its data has shrunk by shrunkBytes and by 1/shrunkShare, and has stopped
// shrinking for shrinkInterval. It then compacts the ranges with an excess of excessBytes.
const (
	shrunkBytes    = 4 << 20
	shrunkShare    = 20
	shrinkInterval = 5 * time.Second
	excessBytes    = 256 << 10
)

// reclaimAfterShrinking watches the size of the store's data until ctx ends.
func (s *Server) reclaimAfterShrinking(ctx context.Context) {
	var peak, previous int64
	for hlc.Sleep(ctx, s.Clock.InStep(shrinkInterval)) == nil {
		size := s.store.Totals().TotalBytes
		enough := max(shrunkBytes, peak/shrunkShare)
		if s.Engines.Full() {
			enough = shrunkBytes
		}
		if peak-size >= enough && size >= previous {
			peak = size
			reclaimErr := s.reclaim(ctx, excessBytes)
			flushErr := s.Engines.FlushLog() // This frees space even if a compaction has failed.
			if err := cmp.Or(reclaimErr, flushErr); err != nil && ctx.Err() == nil {
				s.Logger.Warn("failed to free the space of deleted data; try cairn.free_space()", "error", err)
			}
		}
		peak, previous = max(peak, size), size
	}
}
