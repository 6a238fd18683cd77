package server

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file implements MVCC garbage collection, which deletes the versions that no read at or above the range's GC
// threshold can see. The threshold lags behind the clock by the TTL of the kv/retention policy, and stops at protected
// timestamps. Reads below it are refused.
//
// Once a protected timestamp has been verified, every later collection respects it. The range refuses a collection
// whose policy was loaded before the protection was written (replica.protectedAt). It also refuses one whose policy was
// loaded before the lease began, which covers the protections that earlier leaseholders verified.

// retentionPolicy is the node's cached retention policy.
type retentionPolicy struct {
	loading engine.Mutex // serializes loads
	policy  atomic.Pointer[retention.Policy]
}

// policyAge is how long a policy is cached, and thus how long a new TTL takes to apply.
const policyAge = 20 * time.Second

// policyLoad is the timeout for loading the policy.
const policyLoad = 10 * time.Second

// policyFor returns a policy that is recent enough to collect the range's garbage, and not older than since.
func (s *Server) policyFor(ctx context.Context, r *replica, since hlc.Timestamp) (*retention.Policy, error) {
	at := r.lastProtected().Max(r.raft.Lease(s.Clock.Now()).Start).Max(since)
	s.retention.loading.Lock()
	defer s.retention.loading.Unlock()
	now := s.Clock.Now()
	if p := s.retention.policy.Load(); p != nil && at.LessEq(p.ReadAt) &&
		now.WallTime-p.ReadAt.WallTime < int64(policyAge) {
		return p, nil
	}
	ctx, cancel := context.WithTimeout(ctx, policyLoad)
	defer cancel()
	policy, err := retention.Load(ctx, s.Router, s.Clock, s.GCTTL)
	if err != nil {
		return nil, err
	}
	s.retention.policy.Store(policy)
	return policy, nil
}

// ttl returns the shortest GC TTL of the range's tables according to the cached policy. It paces the collections.
func (s *Server) ttl(r *replica) time.Duration { return s.ttlOf(r.raft.Descriptor()) }

func (s *Server) ttlOf(d *kvpb.RangeDescriptor) time.Duration {
	policy := s.retention.policy.Load()
	if policy == nil {
		return s.GCTTL
	}
	return policy.ShortestTTL(d.Bounds())
}

func (r *replica) bounds() kvpb.Bounds { return r.raft.Descriptor().Bounds() }

// gcPause returns the time between two GC passes over a range.
func (s *Server) gcPause(r *replica) time.Duration { return min(gcPause, s.ttl(r)) }

// wantsGC reports whether a range has enough garbage to justify a pass, which may read the whole range.
func (s *Server) wantsGC(r *replica, now hlc.Timestamp) bool {
	if now.WallTime < r.gc.next.Load() {
		return false
	}
	stats := r.raft.Statistics()
	dead := stats.KeyBytes + stats.ValueBytes - stats.LiveBytes
	versions := stats.VersionCount - stats.LiveCount
	switch {
	case versions <= 0:
		return false
	case r.gc.index.Load() != 0 && r.gc.index.Load() == r.raft.AppliedIndex() && !r.gc.leftGarbage.Load():
		return false // The range has not changed since the last pass.
	case (dead < smallGarbage && versions < fewVersions) || dead < stats.LiveBytes/garbageShare:
		return now.WallTime >= max(r.gc.next.Load(), s.queues.started)+int64(s.ttl(r))
	default:
		return true
	}
}

// Collection is postponed if the garbage is below both smallGarbage bytes and fewVersions versions, or below
// 1/garbageShare of the live bytes.
const (
	smallGarbage = 1 << 20
	fewVersions  = 1000
	garbageShare = 100
)

// gcChunk is the number of versions examined at a time, and chunkPause is the pause between chunks. They leave
// processor time for clients, whose writes wait behind each deletion. skipChunk is the number of versions whose
// timestamps alone are read before a chunk.
const (
	gcChunk    = 2000
	skipChunk  = 10 * gcChunk
	chunkPause = 10 * time.Millisecond
)

// cleanVersions deletes the versions below the policy's threshold.
func (s *Server) cleanVersions(ctx context.Context, r *replica, now hlc.Timestamp) error {
	policy, err := s.policyFor(ctx, r, hlc.Timestamp{})
	if err != nil {
		return err
	}
	if err := s.splitOffGarbage(ctx, r, policy, now); err != nil {
		return err
	}
	return s.collectVersions(ctx, r, policy, now, chunkPause)
}

// sweep records that the keys of a range before end have no garbage below threshold. New garbage takes a version
// between that threshold and the next, so the next pass skips the keys that have none. A version that is written into
// the past can leave garbage there, which the next full pass finds.
type sweep struct {
	threshold hlc.Timestamp
	end       []byte
	full      hlc.Timestamp // the time of the last pass that skipped only keys above its threshold
}

const fullPassInterval = 24 * time.Hour

// collectVersions searches a range for garbage without latches, and sends a GarbageCollect request for each chunk, so
// that writes are blocked only briefly.
func (s *Server) collectVersions(
	ctx context.Context, r *replica, policy *retention.Policy, now hlc.Timestamp, pause time.Duration,
) error {
	bounds := r.bounds()
	threshold := policy.Threshold(bounds, now)
	if threshold.IsEmpty() {
		return nil
	}
	if threshold.WallTime < r.gc.due.Load() {
		// Keep the range in the queue even if no pass has counted its garbage.
		r.gc.leftGarbage.Store(true)
		return nil
	}
	last := r.gc.swept.Load()
	if last == nil || bytes.Compare(last.end, bounds.End) < 0 || last.full.Add(fullPassInterval).Less(now) {
		last = &sweep{full: now}
	}
	due, remaining, skips := now, int64(0), s.isLarge(r.raft)
	collect := func(rest kvpb.Span) (_ []byte, err error) {
		if skips {
			rest.Key, err = mvcc.SkipUnchanged(s.Engines.State, rest, last.threshold, threshold, skipChunk)
			if err != nil {
				return nil, err
			}
		}
		g, err := s.findGarbage(rest, threshold)
		if err == nil && g.First != nil {
			_, err = s.Send(ctx, &kvpb.BatchRequest{
				Header: kvpb.Header{Range: r.raft.Range(), Gateway: s.Node, Timestamp: policy.ReadAt},
				Requests: []kvpb.Request{
					{Kind: kvpb.GarbageCollect, Key: g.First, EndKey: keys.Next(g.Last), RefreshFrom: threshold}}})
		}
		due, remaining = due.Min(g.Due), remaining+g.Remaining
		return g.Resume, err
	}
	err := s.eachPart(r.raft, bounds, func(part kvpb.Bounds) error { return s.eachChunk(ctx, part, pause, collect) })
	if err != nil {
		return err
	}
	if skips { // The pass has not seen all of the recent garbage.
		stats := r.raft.Statistics()
		due, remaining = threshold, stats.VersionCount-stats.LiveCount
		r.gc.swept.Store(&sweep{threshold: threshold, end: bounds.End, full: last.full})
	}
	r.gc.due.Store(due.WallTime)
	r.gc.leftGarbage.Store(remaining > 0)
	return nil
}

// findGarbage describes the garbage in the first chunk of a span.
func (s *Server) findGarbage(span kvpb.Span, threshold hlc.Timestamp) (mvcc.Garbage, error) {
	w := mvcc.Writer{Reader: mvcc.NewReader(s.Engines.State, false)}
	g, err := w.CollectGarbage(span, threshold, gcChunk)
	return g, errors.Join(err, w.Close())
}

// splitOffGarbage gives tables a range of their own if they have many expired versions that the range must otherwise
// keep. A range has one GC threshold, which follows the longest TTL and the oldest protection of its data.
func (s *Server) splitOffGarbage(ctx context.Context, r *replica, policy *retention.Policy, now hlc.Timestamp) error {
	if err := s.splitOffExpired(ctx, r, policy.HeldBack(r.bounds(), now), policy, now); err != nil {
		return err
	}
	return s.splitOffExpired(ctx, r, policy.Overridden(r.bounds()), policy, now)
}

// splitOffExpired is splitOffGarbage for some sorted parts of a range.
func (s *Server) splitOffExpired(
	ctx context.Context, r *replica, parts []kvpb.Bounds, policy *retention.Policy, now hlc.Timestamp,
) error {
	common := policy.Threshold(r.bounds(), now) // Older garbage is collected without a split.
	// Going from right to left leaves the remaining parts in r.
	for _, table := range slices.Backward(parts) {
		threshold, expired := policy.Threshold(table, now), int64(0)
		err := s.eachChunk(ctx, table, 0, func(rest kvpb.Span) (_ []byte, err error) {
			if expired >= fewVersions {
				return nil, nil
			}
			rest.Key, err = mvcc.SkipUnchanged(s.Engines.State, rest, common, threshold, skipChunk)
			if err != nil {
				return nil, err
			}
			g, err := s.findGarbage(rest, threshold)
			if err == nil && g.Resume != nil {
				err = hlc.Sleep(ctx, chunkPause)
			}
			expired += g.Versions
			return g.Resume, err
		})
		if err != nil {
			return err
		}
		if expired < fewVersions {
			continue
		}
		for _, key := range [][]byte{table.End, table.Start} {
			if err := s.splitWithin(ctx, r, key, boundary{}); err != nil {
				return err
			}
		}
	}
	return nil
}

// mergeKeepsGarbage reports whether merging two ranges would undo splitOffGarbage, according to the cached policy.
func (s *Server) mergeKeepsGarbage(left, right *kvpb.RangeDescriptor) bool {
	p := s.retention.policy.Load()
	if p == nil {
		return false
	}
	now := s.Clock.Now()
	if p.Threshold(left.Bounds(), now) != p.Threshold(right.Bounds(), now) &&
		len(p.HeldBack(kvpb.Bounds{Start: left.Start, End: right.End}, now)) > 0 {
		return true
	}
	ttl := func(start, end []byte) time.Duration { return p.TTL(kvpb.Bounds{Start: start, End: end}) }
	shorter := min(ttl(left.Start, left.End), ttl(right.Start, right.End))
	return shorter < p.Default && shorter < ttl(left.Start, right.End)
}

// alignGCThresholds prepares a merge by raising the lower of two GC thresholds to the higher. That obeys TTLs and
// protected timestamps as a collection does, even in an empty range, which may be a table that is being read. This
// store must hold both leases.
func (s *Server) alignGCThresholds(ctx context.Context, left, right *replica) error {
	both := []*replica{left, right}
	for _, r := range both {
		if _, err := r.serve(ctx, hlc.Timestamp{}); err != nil { // This loads the threshold.
			return &kvpb.UnavailableError{Cause: err.Error()}
		}
	}
	threshold := left.gcThreshold.Load().Max(*right.gcThreshold.Load())
	for _, r := range both {
		if !r.gcThreshold.Load().Less(threshold) {
			continue
		}
		policy, err := s.policyFor(ctx, r, hlc.Timestamp{})
		if err != nil {
			return err
		}
		now := s.Clock.Now()
		if policy.Threshold(r.bounds(), now).Less(threshold) {
			return errHistoryNeeded
		}
		if !r.advanceGC(threshold, policy.ReadAt, r.raft.Lease(now).Start) {
			return errPolicyOutdated
		}
	}
	return nil
}

var errHistoryNeeded = &kvpb.UnavailableError{Cause: "one range must keep history that the other has given up"}

// maxGarbage limits the versions that one GarbageCollect request examines.
const maxGarbage = 10_000

func (x *execution) collectGarbage(r *kvpb.Request, a *kvpb.Response) error {
	threshold := r.RefreshFrom
	if !threshold.Less(x.began) {
		return malformed("the GC threshold must be in the past")
	}
	// Raise the threshold before deleting. A read checks it after pinning its view, so it cannot miss a deleted
	// version.
	if !x.replica.advanceGC(threshold, x.readAt, x.lease.Start) {
		return errPolicyOutdated
	}
	g, err := x.writer.CollectGarbage(spanOf(r), threshold, maxGarbage)
	if err != nil || g.Versions == 0 {
		return err
	}
	a.NumKeys = g.Versions
	if g.Resume != nil {
		a.Resume = &kvpb.Span{Key: g.Resume, EndKey: r.EndKey}
	}
	return x.replica.writeGCThreshold(x.writer.Batch)
}

var errPolicyOutdated = &kvpb.UnavailableError{Cause: "the retention policy is outdated and must be reloaded"}

func (r *replica) writeGCThreshold(w engine.Writer) error {
	return w.Set(engine.AppendKey(nil, keys.GCThreshold(r.raft.Descriptor().Start)),
		appendTimestamp(nil, *r.gcThreshold.Load()), nil)
}

// advanceGC raises the GC threshold for a collection whose policy was loaded at loadedAt. It returns false if that
// policy may have missed a protected timestamp.
func (r *replica) advanceGC(threshold, loadedAt, leaseStart hlc.Timestamp) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if loadedAt.Less(r.protectedAt.Max(leaseStart)) {
		return false
	}
	r.raiseGCThreshold(threshold)
	return true
}

// protect makes later collections use a policy that was loaded after written. It returns the current GC threshold.
func (r *replica) protect(written hlc.Timestamp) hlc.Timestamp {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.protectedAt = r.protectedAt.Max(written)
	return *r.gcThreshold.Load()
}

func (r *replica) lastProtected() hlc.Timestamp {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.protectedAt
}

// verifyProtection evaluates a VerifyProtection request.
func (x *execution) verifyProtection(r *kvpb.Request) error {
	if threshold := x.replica.protect(x.readAt); r.RefreshFrom.Less(threshold) {
		return &kvpb.BatchTimestampBeforeGCError{Timestamp: r.RefreshFrom, Threshold: threshold}
	}
	// The guarantee holds only if the next lease starts later.
	return x.checkLease()
}
