package kv

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Committer is a node's own Sender where it can commit on several ranges in one phase, if it has
// their only replicas: a database on one node does not pay for being cut into ranges.
type Committer interface {
	// CommitTogether carries out a batch of Put and Delete that ends with the transaction's commit.
	// ranges has, for each request, the range that is thought to hold its key. Without a response
	// and without an error it has done nothing.
	CommitTogether(ctx context.Context, b *kvpb.BatchRequest, ranges []kvpb.RangeID) (*kvpb.BatchResponse, error)
}

// commitTogether sends a batch that ends a transaction to the node's Committer. Without a response
// and without an error it is still to be sent.
func (r *Router) commitTogether(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	last := len(b.Requests) - 1
	end, local := b.Requests[last].EndTxn, r.local.Load()
	if local == nil || end == nil || !end.Commit || !end.Parallel || len(end.InFlightWrites) > 0 {
		return nil, nil
	}
	committer, can := (*local).(Committer)
	known := r.cache.lookup(b.Requests[last].Key)
	if !can || !r.hasAlone(known) {
		return nil, nil
	}
	ranges := make([]kvpb.RangeID, len(b.Requests))
	ranges[last] = known.descriptor.Range
	for i := range b.Requests[:last] {
		q := &b.Requests[i]
		if q.Kind != kvpb.Put && q.Kind != kvpb.Delete {
			return nil, nil
		}
		if !known.descriptor.Contains(q.Key) {
			var err error
			if known, err = r.find(ctx, q.Key); err != nil || !r.hasAlone(known) {
				return nil, err
			}
		}
		ranges[i] = known.descriptor.Range
	}
	return committer.CommitTogether(ctx, b, ranges)
}

// hasAlone reports whether a range is known to have no replica but this node's.
func (r *Router) hasAlone(known *cachedRange) bool {
	return known != nil && len(known.descriptor.Replicas) == 1 && known.descriptor.Replicas[0].Node == r.config.Node
}
