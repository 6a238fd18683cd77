package server

import (
	"context"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// Rewrite replicates the current content of a span again, for a replica that has lost it; see raftstore/repair.go. It
// fails unless this store has or can acquire the range's lease.
func (s *Server) Rewrite(ctx context.Context, q *raftstore.RewriteRequest) (*raftstore.RewriteResponse, error) {
	if !s.serving.TryRLock() {
		return nil, errStopping
	}
	defer s.serving.RUnlock()
	if s.ctx.Err() != nil {
		return nil, errStopping
	}
	raft, ok := s.store.Replica(q.Range)
	if !ok {
		return nil, &kvpb.RangeNotFoundError{Range: q.Range, Store: s.Store}
	}
	r := s.acquire(raft)
	defer r.release()
	response := &raftstore.RewriteResponse{}
	err := r.commit(ctx, wholeRangeLatch(), func(batch *pebble.Batch, _ *raftstore.Command) (err error) {
		response.End, err = raft.NewRewrite(batch, q.Span)
		response.SizeBytes = batch.Len()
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
