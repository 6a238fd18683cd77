package server

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/txn/hlc"
)

// Garbage collection removes versions that no read at or above a range's
// threshold can see. The threshold follows the clock at the distance that
// kv/retention's policy asks for, and stops at protected timestamps. Reads below
// it are refused.
//
// A protection is seen by every collection after it was verified: the range
// then refuses collections by a policy that was loaded before the record was
// written (replica.protectedAt), and those by a policy that was loaded before
// its lease began: what an earlier leaseholder has promised is older.

// retentionPolicy is the policy as the node knows it, for all its ranges.
type retentionPolicy struct {
	loading sync.Mutex // held while it is loaded: one at a time
	policy  atomic.Pointer[retention.Policy]
}

// policyAge is how old a policy may be: how long a new TTL takes to show.
const policyAge = 20 * time.Second

// policyLoad bounds a load.
const policyLoad = 10 * time.Second

// policyFor returns a policy that is new enough for collecting a range's garbage.
func (s *Server) policyFor(ctx context.Context, r *replica) (*retention.Policy, error) {
	at := r.lastProtected().Max(r.raft.Lease(s.Clock.Now()).Start)
	s.retention.loading.Lock()
	defer s.retention.loading.Unlock()
	now := s.Clock.Now()
	if p := s.retention.policy.Load(); p != nil && at.LessEq(p.ReadAt) &&
		now.WallTime-p.ReadAt.WallTime < int64(policyAge) {
		return p, nil
	}
	ctx, cancel := context.WithTimeout(ctx, policyLoad)
	defer cancel()
	policy, err := retention.Load(ctx, s.Router, now, s.GCTTL)
	if err != nil {
		return nil, err
	}
	s.retention.policy.Store(policy)
	return policy, nil
}

// ttl returns how long the range's versions are kept, as last heard.
func (s *Server) ttl(r *replica) time.Duration { return s.ttlOf(r.raft.Descriptor()) }

func (s *Server) ttlOf(d *kvpb.RangeDescriptor) time.Duration {
	policy := s.retention.policy.Load()
	if policy == nil {
		return s.GCTTL
	}
	return policy.TTL(kvpb.Span{Key: d.Start, EndKey: d.End})
}

func rangeSpan(r *replica) kvpb.Span {
	d := r.raft.Descriptor()
	return kvpb.Span{Key: d.Start, EndKey: d.End}
}

// gcPause is the time between two turns on a range.
func (s *Server) gcPause(r *replica) time.Duration { return min(gcPause, s.ttl(r)) }

// wantsGC reports whether a range has so much garbage that a pass is worth it:
// a pass reads all of it.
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
	case r.gc.index.Load() != 0 && r.gc.index.Load() == r.raft.AppliedIndex() && r.gc.remaining.Load() == 0:
		return false // nothing has happened since the last pass
	case dead < smallGarbage && versions < fewVersions || dead < stats.LiveBytes/garbageShare:
		return now.WallTime >= max(r.gc.next.Load(), s.queues.started)+int64(s.ttl(r))
	default:
		return true
	}
}

// Garbage below the first two, or that part of what lives, is left alone for longer.
const (
	smallGarbage = 1 << 20
	fewVersions  = 1000
	garbageShare = 100
)

// gcChunk is how many versions are looked at in one go, and chunkPause the time
// between two: clients want the processor, and their writes wait behind what is removed.
const (
	gcChunk    = 2000
	chunkPause = 10 * time.Millisecond
)

// cleanVersions removes the versions that are older than is asked for. It finds
// them without latches and then has each stretch of keys collected by a request,
// so that writes wait for short stretches only.
func (s *Server) cleanVersions(ctx context.Context, r *replica, now hlc.Timestamp) error {
	policy, err := s.policyFor(ctx, r)
	if err != nil {
		return err
	}
	span := rangeSpan(r)
	threshold := policy.Threshold(span, now)
	if threshold.IsEmpty() {
		return nil
	}
	if threshold.WallTime < r.gc.due.Load() {
		r.gc.remaining.Store(max(r.gc.remaining.Load(), 1)) // or nobody had asked
		return nil
	}
	due, remaining := now, int64(0)
	for {
		w := mvcc.Writer{Reader: mvcc.NewReader(s.Engines.State, false)}
		g, err := w.CollectGarbage(span, threshold, gcChunk)
		if closeErr := w.Close(); err == nil {
			err = closeErr
		}
		if err != nil {
			return err
		}
		if g.First != nil {
			_, err := s.Send(ctx, &kvpb.BatchRequest{
				Header: kvpb.Header{Range: r.raft.Range(), Gateway: s.Node, Timestamp: policy.ReadAt},
				Requests: []kvpb.Request{
					{Kind: kvpb.GarbageCollect, Key: g.First, EndKey: keys.Next(g.Last), RefreshFrom: threshold}}})
			if err != nil {
				return err
			}
		}
		due, remaining = due.Min(g.Due), remaining+g.Remaining
		if g.Resume == nil {
			r.gc.due.Store(due.WallTime)
			r.gc.remaining.Store(remaining)
			return sleep(ctx, chunkPause) // the next range follows
		}
		span.Key = g.Resume
		if err := sleep(ctx, chunkPause); err != nil {
			return err
		}
	}
}

// maxGarbage bounds the versions that one GarbageCollect looks at.
const maxGarbage = 10_000

func (x *execution) collectGarbage(r *kvpb.Request, a *kvpb.Response) error {
	threshold := r.RefreshFrom
	if !threshold.Less(x.began) {
		return malformed("garbage is collected in the past only")
	}
	// Reads check the threshold after their view is fixed, so that none misses
	// what is removed from now on.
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

var errPolicyOutdated = &kvpb.UnavailableError{Cause: "what must be kept has to be read anew"}

func (r *replica) writeGCThreshold(w engine.Writer) error {
	return w.Set(engine.AppendKey(nil, keys.GCThreshold(r.raft.Descriptor().Start)),
		appendTimestamp(nil, *r.gcThreshold.Load()), nil)
}

// advanceGC raises the threshold for a collection by a policy that was loaded
// at loadedAt, unless there may be a protection that it has not seen.
func (r *replica) advanceGC(threshold, loadedAt, leaseStart hlc.Timestamp) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if loadedAt.Less(r.protectedAt.Max(leaseStart)) {
		return false
	}
	r.raiseGCThreshold(threshold)
	return true
}

// protect makes sure that collections from now on know of what was written at a
// timestamp, and returns up to where there were some.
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

// verifyProtection carries out a VerifyProtection.
func (x *execution) verifyProtection(r *kvpb.Request) error {
	if threshold := x.replica.protect(x.readAt); r.RefreshFrom.Less(threshold) {
		return &kvpb.BatchTimestampBeforeGCError{Timestamp: r.RefreshFrom, Threshold: threshold}
	}
	// The promise counts if a lease that follows begins later.
	return x.checkLease()
}
