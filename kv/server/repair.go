package server

import (
	"context"
	"errors"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Rewrite replicates the current content of a span again, for a replica that has lost it; see raftstore/repair.go. It
// fails unless this store leads the range.
func (s *Server) Rewrite(ctx context.Context, q *raftstore.RewriteRequest) (*raftstore.RewriteResponse, error) {
	serving := s.serving.Local()
	if !serving.TryRLock() {
		return nil, errStopping
	}
	defer serving.RUnlock()
	if s.ctx.Err() != nil {
		return nil, errStopping
	}
	raft, ok := s.store.Replica(q.Range)
	if !ok {
		return nil, &kvpb.RangeNotFoundError{Range: q.Range, Store: s.Store}
	}
	if raft.HasGaps() {
		return raft.RewriteWithoutLease(ctx, *q)
	}
	r := s.acquire(raft)
	defer r.release()
	var response *raftstore.RewriteResponse
	err := r.commit(ctx, wholeRangeLatch(), func(batch *pebble.Batch, _ *raftstore.Command) (err error) {
		response, err = raft.NewRewrite(batch, q)
		return err
	})
	if err != nil {
		return nil, err
	}
	response.Index = raft.AppliedIndex()
	return response, nil
}

// FillGaps calls raftstore.Store.FillGaps.
func (s *Server) FillGaps(ctx context.Context, rewrite raftstore.RewriteFunc) error {
	return s.store.FillGaps(ctx, rewrite)
}

// NewScrubber calls raftstore.Store.NewScrubber.
func (s *Server) NewScrubber(settings func() raftstore.ScrubSettings) (*raftstore.Scrubber, error) {
	return s.store.NewScrubber(settings)
}

// ResetRanges calls raftstore.ResetReplicas on a store that is not running, and empties the range directory. The store
// gives up its history, because the GC thresholds of the former ranges may be lost.
func ResetRanges(c raftstore.Config) error {
	state := c.Engines.State
	newest, err := newestVersion(state)
	if err != nil {
		return err
	}
	if err := raftstore.ResetReplicas(c, newest); err != nil {
		return err
	}
	return errors.Join(
		state.DeleteRange(engine.AppendKey(nil, keys.MetaMin), engine.AppendKey(nil, keys.MetaMax), pebble.NoSync),
		state.Set(engine.AppendKey(nil, keys.GCThreshold(keys.Min)), appendTimestamp(nil, newest), pebble.NoSync))
}

func newestVersion(state engine.Reader) (newest hlc.Timestamp, _ error) {
	iter, err := state.NewIter(&pebble.IterOptions{LowerBound: engine.AppendKey(nil, keys.Min)})
	if err != nil {
		return newest, err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		_, at, err := engine.DecodeKey(iter.Key())
		if err != nil {
			return newest, err
		}
		newest = newest.Max(at)
	}
	return newest, iter.Error()
}
