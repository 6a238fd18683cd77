package kv

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Committer is a node's own Sender where it can commit on several ranges in one phase, if it has
// their only replicas: a database on one node does not pay for being cut into ranges.
type Committer interface {
	// CommitTogether carries out batches of Put and Delete, one a range, of which the first ends
	// with the transaction's commit. Without responses and without an error it has done nothing.
	CommitTogether(context.Context, []*kvpb.BatchRequest) ([]*kvpb.BatchResponse, error)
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
	if !can || !r.hasAlone(r.cache.lookup(b.Requests[last].Key)) ||
		slices.ContainsFunc(b.Requests[:last], func(q kvpb.Request) bool { return q.Kind != kvpb.Put && q.Kind != kvpb.Delete }) {
		return nil, nil
	}
	parts, err := r.divide(ctx, b)
	if err != nil || slices.ContainsFunc(parts, func(p *part) bool { return !r.hasAlone(p.known) }) {
		return nil, err
	}
	anchor := slices.IndexFunc(parts, func(p *part) bool { return p.indexes[len(p.indexes)-1] == last })
	parts[0], parts[anchor] = parts[anchor], parts[0]
	parts[0].requests[len(parts[0].requests)-1].EndTxn = withoutLocksOf(end, parts[1:])
	batches := make([]*kvpb.BatchRequest, len(parts))
	for i, p := range parts {
		batches[i] = &kvpb.BatchRequest{Header: b.Header, Requests: p.requests}
		batches[i].Range, batches[i].Generation = p.known.descriptor.Range, p.known.descriptor.Generation
	}
	responses, err := committer.CommitTogether(ctx, batches)
	if responses == nil {
		return nil, err
	}
	all := make([]kvpb.Response, len(b.Requests))
	for i, p := range parts {
		r.Learn(responses[i].Ranges...)
		for k, at := range p.indexes {
			all[at] = responses[i].Responses[k]
		}
	}
	responses[0].Responses = all
	return responses[0], nil
}

// hasAlone reports whether a range is known to have no replica but this node's.
func (r *Router) hasAlone(known *cachedRange) bool {
	return known != nil && len(known.descriptor.Replicas) == 1 && known.descriptor.Replicas[0].Node == r.config.Node
}

// withoutLocksOf returns a commit that leaves the locks on the keys that some parts write to them.
func withoutLocksOf(end *kvpb.EndTxnArgs, parts []*part) *kvpb.EndTxnArgs {
	written := make([][]byte, 0, 8)
	for _, p := range parts {
		for i := range p.requests {
			written = append(written, p.requests[i].Key)
		}
	}
	slices.SortFunc(written, bytes.Compare)
	rest := *end
	rest.LockSpans = slices.DeleteFunc(slices.Clone(end.LockSpans), func(s kvpb.Span) bool {
		_, found := slices.BinarySearchFunc(written, s.Key, bytes.Compare)
		return found && len(s.EndKey) == 0
	})
	return &rest
}
