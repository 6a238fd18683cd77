package kv

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Committer is implemented by a local Sender that can commit a transaction on several ranges in one phase if it has
// their only replicas. A single-node database then pays nothing for being split into ranges.
type Committer interface {
	// CommitLocal executes a batch of Put, ConditionalPut and Delete requests that ends with the transaction's commit.
	// ranges holds the presumed range of each request. If it returns neither a response nor an error, it has done
	// nothing. That is also its answer to a failed condition, which the general commit protocol then reports.
	CommitLocal(ctx context.Context, b *kvpb.BatchRequest, ranges []kvpb.RangeID) (*kvpb.BatchResponse, error)
	// ExpectWrites announces that batches with writes are about to be sent to n of the node's ranges at once. It is a
	// hint that lets them share an fsync.
	ExpectWrites(n int)
}

// expectWrites calls Committer.ExpectWrites if the requests are for several ranges whose leases are on this node.
func (r *Router) expectWrites(requests []kvpb.Request) {
	local := r.local.Load()
	if local == nil {
		return
	}
	ranges := make([]kvpb.RangeID, 0, 16)
	var known *cachedRange
	for i := range requests {
		if key := requests[i].Key; known == nil || !known.descriptor.Contains(key) {
			known = r.cache.lookup(key)
			if known != nil && known.leaseholder.Node == r.config.Node && len(known.descriptor.Replicas) > 1 &&
				len(ranges) < cap(ranges) && !slices.Contains(ranges, known.descriptor.Range) {
				ranges = append(ranges, known.descriptor.Range)
			}
		}
	}
	if committer, can := (*local).(Committer); can && len(ranges) > 1 {
		committer.ExpectWrites(len(ranges))
	}
}

// commitLocal tries to commit a batch through the local Committer. If it returns neither a response nor an error, the
// batch must be sent in the usual way.
func (r *Router) commitLocal(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	last := len(b.Requests) - 1
	end, local := b.Requests[last].EndTxn, r.local.Load()
	if local == nil || end == nil || !end.Commit || !end.Parallel || len(end.InFlightWrites) > 0 {
		return nil, nil
	}
	committer, can := (*local).(Committer)
	known := r.cache.lookup(b.Requests[last].Key)
	if !can || !r.isLocalOnly(known) {
		return nil, nil
	}
	ranges := make([]kvpb.RangeID, len(b.Requests))
	ranges[last] = known.descriptor.Range
	for i := range b.Requests[:last] {
		q := &b.Requests[i]
		if q.Kind != kvpb.Put && q.Kind != kvpb.ConditionalPut && q.Kind != kvpb.Delete {
			return nil, nil
		}
		if !known.descriptor.Contains(q.Key) {
			var err error
			if known, err = r.find(ctx, q.Key); err != nil || !r.isLocalOnly(known) {
				return nil, err
			}
		}
		ranges[i] = known.descriptor.Range
	}
	return committer.CommitLocal(ctx, b, ranges)
}

// CommitsInOnePhase reports whether writes from the key first to the key last are likely to commit in one phase,
// because one range has both keys or this node has the only replicas of both.
func (r *Router) CommitsInOnePhase(first, last []byte) bool {
	known := r.cache.lookup(first)
	return (known != nil && known.descriptor.Contains(last)) ||
		(r.isLocalOnly(known) && r.isLocalOnly(r.cache.lookup(last)))
}

// isLocalOnly reports whether the cached descriptor shows that a range's only replica is on this node.
func (r *Router) isLocalOnly(known *cachedRange) bool {
	return known != nil && len(known.descriptor.Replicas) == 1 && known.descriptor.Replicas[0].Node == r.config.Node
}
