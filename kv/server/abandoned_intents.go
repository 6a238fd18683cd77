package server

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/mvcc"
)

// This file removes the intents that a coordinator has left behind. No record lists those of a transaction whose
// gateway died before the commit, so each range finds its own: when a request meets one (widenResolution), and in the
// background (sweepIntents). One Raft command resolves up to maxResolveRange of them.

const (
	// A resolution is widened only if the range has manyIntents and the transaction is older than widenAge. The
	// conflicts of short transactions are frequent, and must neither search the range nor latch other keys.
	manyIntents = 8
	widenAge    = 250 * time.Millisecond
	// A range with intents is swept every sweepPause, or so rarely that this takes 1/sweepShare of the time.
	sweepPause = 5 * time.Second
	sweepShare = 20
)

// widenResolution extends the keys on which a request has met the intents of a finished transaction to the intents that
// follow them. The search wraps around in the range's span, so that requests in any order need few resolutions. It
// is limited, so that a small request does not wait for millions of intents.
func (s *Server) widenResolution(met []kvpb.Span, txn *kvpb.Transaction) ([]kvpb.Span, error) {
	finished := txn.Status == kvpb.Aborted || (txn.Status == kvpb.Committed && !txn.Implicit)
	if !finished || s.Clock.PhysicalNow() < txn.Heard().Add(widenAge).WallTime {
		return met, nil
	}
	first := met[0].Key
	raft, ok := s.store.ReplicaFor(first)
	if !ok || raft.Statistics().LockCount < manyIntents {
		return met, nil
	}
	var indexes [][]byte
	if index := keys.ColocatedIndexOf(first); index != nil {
		indexes = append(indexes, index)
	}
	own := raft.Descriptor().Bounds().Spans(indexes)
	at := slices.IndexFunc(own, func(s kvpb.Span) bool { return touch(s, kvpb.Span{Key: first}) })
	if at < 0 {
		return met, nil
	}
	spans := slices.Clone(met)
	for _, part := range []kvpb.Span{{Key: first, EndKey: own[at].EndKey}, {Key: own[at].Key, EndKey: first}} {
		groups, next, err := mvcc.GroupIntents(s.Engines.State, part, maxResolveRange)
		if err != nil {
			return nil, err
		}
		for _, g := range groups {
			if g.Txn.ID == txn.ID {
				spans = slices.DeleteFunc(spans, func(key kvpb.Span) bool { return touch(key, g.Span) })
				spans = slices.Insert(spans, 0, g.Span)
			}
		}
		if next != nil {
			break
		}
	}
	return spans, nil
}

// sweepIntents is the work of the intent queue. It resolves the intents of finished and abandoned transactions on a
// range that this store leads.
func (s *Server) sweepIntents(ctx context.Context, id kvpb.RangeID) (again time.Duration, err error) {
	raft, ok := s.store.Replica(id)
	if !ok {
		return 0, nil
	}
	if _, leads := raft.Leader(); !leads {
		return 0, nil
	}
	d, began := raft.Descriptor(), time.Now()
	if raft.Statistics().LockCount == 0 {
		hasStored, err := s.hasPersistedLocks(d)
		if err != nil || !hasStored {
			return 0, err
		}
		s.queues.clean.add(id) // That queue removes them, but would not visit a range without requests.
		return recordsPause, nil
	}
	err = s.eachChunk(ctx, d.Bounds(), chunkPause, func(rest kvpb.Span) ([]byte, error) {
		groups, next, err := mvcc.GroupIntents(s.Engines.State, rest, maxResolveRange)
		if err != nil {
			return nil, err
		}
		return next, s.resolveAbandoned(ctx, groups)
	})
	if err != nil {
		return 0, err
	}
	return max(sweepPause, sweepShare*time.Since(began)), nil
}

// resolveAbandoned resolves those groups whose transactions are old, and have ended or can be aborted.
func (s *Server) resolveAbandoned(ctx context.Context, groups []mvcc.IntentGroup) error {
	ctx, cancel := context.WithTimeout(ctx, queueTimeout)
	defer cancel()
	var requests []kvpb.Request
	var failure error // One unavailable record must not keep the intents of other transactions.
	for _, g := range groups {
		t, err := s.endIfAbandoned(ctx, &g.Txn)
		failure = cmp.Or(failure, err)
		if t != nil {
			requests = appendResolutions(requests, []kvpb.Span{g.Span}, t, t.Status == kvpb.Aborted)
		}
	}
	return cmp.Or(s.sendResolutions(ctx, requests), failure)
}

// endIfAbandoned returns the final state of a transaction, or nil if it is young or may be alive. No request is
// waiting, so its coordinator gets more time than a pusher would give it.
func (s *Server) endIfAbandoned(ctx context.Context, meta *kvpb.TxnMeta) (*kvpb.Transaction, error) {
	now := s.Clock.Now()
	if now.Less(meta.Heard().Add(recordExpiry)) {
		return nil, nil
	}
	t, err := s.push(ctx, kvpb.QueryTxn, &kvpb.PushArgs{Pushee: *meta})
	if err != nil {
		return nil, err
	}
	isOpen := t.Status == kvpb.Pending || t.Status == kvpb.Staging
	if isOpen && now.Less(t.LastHeartbeat.Max(t.Heard()).Add(recordAge)) {
		return nil, nil
	}
	return s.touchTxn(ctx, meta)
}

// touchTxn aborts a transaction if it has expired. It returns its final state, or nil if it is alive.
func (s *Server) touchTxn(ctx context.Context, meta *kvpb.TxnMeta) (*kvpb.Transaction, error) {
	t, err := s.push(ctx, kvpb.PushTxn, &kvpb.PushArgs{Pushee: *meta, Type: kvpb.PushTouch})
	if errors.As(err, new(*kvpb.TransactionPushError)) {
		return nil, nil
	}
	return t, err
}
